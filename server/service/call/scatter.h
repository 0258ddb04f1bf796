/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rounds of shard requests that run at once. A round ends when its last part has. The results of all
 * rounds live as long as the edge's arena, or until scatter_reset.
 *
 * If a shard is split under a part that scatter_group or scatter_all made, parts for its children
 * take that part's place. The other parts are not sent again.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_SCATTER_H
#define SOUK_SERVER_SERVICE_CALL_SCATTER_H

#include <stdatomic.h>

#include "server/service/call/shard_request.h"

struct scatter;
typedef void scatter_finish(struct scatter *scatter);
/* Builds a part from its `items` or its `range`. It may run again after a split, on any thread. */
typedef enum status scatter_fill(struct shard_request *part, void *user);

struct scatter {
    const struct edge *edge;
    struct arena *arena;          /* without a limit; not for use while a round runs */
    size_t answer_bytes_max;      /* of each read */
    struct shard_request **parts; /* of the round, in the order of adding */
    unsigned part_count;

    unsigned part_capacity;
    bool ran;
    _Atomic unsigned open;
    scatter_finish *finish;
};

/* On the thread that owns the edge's arena. The edge outlives the scatter. */
void scatter_init(struct scatter *scatter, const struct edge *edge);
/* Frees all rounds, and whatever else is in the scatter's arena. */
void scatter_reset(struct scatter *scatter);

/* Each of these adds to the round or, if that has run, begins the next. */
struct shard_request *scatter_add(struct scatter *scatter, struct shard_address to);
/* Adds a part for each shard that owns some of the keys, which must outlive the round. Returns the
 * first failure of `fill`, which that part has too. */
enum status scatter_group(struct scatter *scatter, enum shard_map_table table,
                          const uint64_t *keys, uint32_t count, scatter_fill *fill,
                          void *user);
/* The same for every shard of a table. */
enum status scatter_all(struct scatter *scatter, enum shard_map_table table,
                        scatter_fill *fill, void *user);

/* `finish` runs once, on any thread, perhaps before this returns. */
void scatter_run(struct scatter *scatter, scatter_finish *finish);
/* The status of the first part that failed. */
enum status scatter_status(const struct scatter *scatter);
/* Writes the stamps of the parts that were delivered, and returns their number. */
unsigned scatter_stamps(const struct scatter *scatter,
                        struct replica_stamp out[static SESSION_TOKEN_SHARDS_MAX]);

#endif
