/* SPDX-License-Identifier: Apache-2.0 */
/* The archivist's backup and files, and the restore that checks them. */
#ifndef SOUK_TESTS_SIM_RESTORER_H
#define SOUK_TESTS_SIM_RESTORER_H

#include "shard/backup/archive_file.h"
#include "tests/sim/node.h"

enum {
    SIM_LIVE_STATES = 64, /* the latest of a shard's leader */
};

struct sim_live {
    uint64_t index;
    uint64_t digest;
};

struct sim_file {
    char *bytes;
    size_t size;
};

/* Zeroed, but for the first two. */
struct restorer {
    struct sim_world *world;
    struct rng *rng;
    struct backup_header backup;        /* without shards: there is none */
    struct buffer rows[SIM_SHARDS_MAX]; /* of each of those shards */
    struct archive_cut start;
    struct sim_file *files; /* from `start` on */
    size_t file_count;
    size_t file_capacity;
};

void restorer_clear(struct restorer *restorer);
/* Unless there is a backup, copies each shard's rows from a node that has stored the cut. Their indexes lie
 * anywhere after it. */
void restorer_back_up(struct restorer *restorer, const struct archive_cut *cut);
/* Takes the bytes. */
void restorer_add(struct restorer *restorer, struct sim_file file);
/* Restores some or all shards to the newest file's cut, and compares them. The result may become the backup. */
void restorer_check(struct restorer *restorer, const struct archive_cut *cut,
                    struct sim_live live[SIM_SHARDS_MAX][SIM_LIVE_STATES]);

#endif
