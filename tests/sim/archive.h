/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The whole ledger of a run, for the checkers. At the end a client lists it through the shards
 * that serve, each of which also returns its share of its ancestors' movements. Where retention
 * deletes movements, they are copied here as they are applied, and the listing may lack only
 * those that are past the retention.
 */
#ifndef SOUK_TESTS_SIM_ARCHIVE_H
#define SOUK_TESTS_SIM_ARCHIVE_H

#include "shard/base/arena.h"
#include "tests/sim/node.h"

struct archive_row;

struct sim_archive {
    struct arena arena;
    struct archive_row *rows;
    size_t count, capacity;
    uint64_t copied[SIM_SHARDS_MAX]; /* log index, by place */
};

void archive_init(struct sim_archive *archive);
void archive_close(struct sim_archive *archive);
/* The rows of a split child up to this index were copied from its parent. */
void archive_born(struct sim_world *world, unsigned place, uint64_t index);
/* After whatever may have applied entries on the node: a write, a message or a turn. */
void archive_follow(struct sim_node *node);
/* A page of the final listing. */
void archive_list(struct sim_world *world, const struct inventory_movement *movements,
                  uint32_t count);
/* The replicas of the shard have applied the same, so their ledgers must be equal. */
void archive_compare(struct sim_world *world, unsigned place);
/* Passes all movements to the history. */
void archive_finish(struct sim_world *world);

#endif
