/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/scatter.h"

#include <string.h>

#include "server/coordinator/fan_out.h"
#include "server/service/service_state.h"
#include "shard/base/assert.h"

enum {
    SCATTER_ANSWER_BYTES_MAX = 16 << 20,
};

/* How the parts of one scatter_group or scatter_all are made. */
struct scatter_spread {
    enum shard_map_table table;
    const uint64_t *keys; /* NULL: every shard */
    scatter_fill *fill;
    void *user;
};

void scatter_init(struct scatter *scatter, const struct edge *edge)
{
    *scatter = (struct scatter){.edge = edge,
                                .arena = arena_child(edge->arena, 0),
                                .answer_bytes_max = SCATTER_ANSWER_BYTES_MAX};
    arena_charge(scatter->arena, edge->arena->request);
}

static void scatter_clear(struct scatter *scatter)
{
    scatter->parts = NULL;
    scatter->part_count = scatter->part_capacity = 0;
    scatter->ran = false;
}

void scatter_reset(struct scatter *scatter)
{
    scatter_clear(scatter);
    arena_reset(scatter->arena);
}

static void scatter_begin(struct scatter *scatter)
{
    if (scatter->ran) {
        scatter_clear(scatter);
    }
}

static void scatter_append(struct scatter *scatter, struct shard_request *part)
{
    if (scatter->part_count == scatter->part_capacity) {
        scatter->part_capacity = 2 * scatter->part_capacity + 8;
        void *parts =
            arena_alloc(scatter->arena, scatter->part_capacity * sizeof(void *));
        if (scatter->part_count > 0) {
            memcpy(parts, (const void *)scatter->parts,
                   scatter->part_count * sizeof(void *));
        }
        scatter->parts = (struct shard_request **)parts;
    }
    scatter->parts[scatter->part_count++] = part;
}

struct shard_request *scatter_add(struct scatter *scatter, struct shard_address to)
{
    struct shard_request *part = arena_alloc(scatter->arena, sizeof *part);
    scatter_begin(scatter);
    shard_request_init(part, scatter->edge, to);
    part->scatter = scatter;
    part->arena = arena_child(scatter->arena, 0); /* parts end on different loops */
    scatter_append(scatter, part);
    return part;
}

/* --- Parts by key range ---------------------------------------------------------------- */

static enum status spread_add(struct scatter *scatter,
                              const struct scatter_spread *spread,
                              const struct shard_range *range, const uint32_t *items,
                              uint32_t item_count)
{
    struct shard_request *part = scatter_add(scatter, to_shard(range->shard_id));
    part->spread = spread;
    part->range = range;
    part->items = items;
    part->item_count = item_count;
    enum status status = spread->fill(part, spread->user);
    part->status = status != STATUS_OK ? status : part->status;
    return part->status;
}

/* `items` NULL: the first `count` keys. */
static enum status spread_keys(struct scatter *scatter,
                               const struct scatter_spread *spread, const uint32_t *items,
                               uint32_t count)
{
    const struct shard_map *map = shard_map_newest(scatter->edge->service->map);
    unsigned *shards = arena_alloc(scatter->arena, (count + 1) * sizeof *shards);
    struct fan_groups groups;
    for (uint32_t i = 0; i < count; i++) {
        shards[i] =
            shard_map_find(map, spread->table, spread->keys[items ? items[i] : i]);
    }
    enum status failed = fan_groups_make(scatter->arena, shards, count,
                                         shard_map_count(map, spread->table), &groups);
    ASSERT(failed == STATUS_OK); /* the arena has no limit */
    for (unsigned g = 0; g < groups.count; g++) {
        struct fan_group group = groups.groups[g];
        if (items != NULL) {
            uint32_t *chosen = arena_alloc(scatter->arena, group.count * sizeof *chosen);
            for (unsigned i = 0; i < group.count; i++) {
                chosen[i] = items[group.items[i]];
            }
            group.items = chosen;
        }
        enum status status =
            spread_add(scatter, spread, shard_map_range(map, spread->table, group.shard),
                       group.items, group.count);
        failed = failed != STATUS_OK ? failed : status;
    }
    return failed;
}

static enum status spread_range(struct scatter *scatter,
                                const struct scatter_spread *spread, uint64_t first,
                                uint64_t last)
{
    const struct shard_map *map = shard_map_newest(scatter->edge->service->map);
    enum status failed = STATUS_OK;
    unsigned end = shard_map_find(map, spread->table, last) + 1;
    for (unsigned s = shard_map_find(map, spread->table, first); s < end; s++) {
        enum status status =
            spread_add(scatter, spread, shard_map_range(map, spread->table, s), NULL, 0);
        failed = failed != STATUS_OK ? failed : status;
    }
    return failed;
}

enum status scatter_group(struct scatter *scatter, enum shard_map_table table,
                          const uint64_t *keys, uint32_t count, scatter_fill *fill,
                          void *user)
{
    const struct scatter_spread spread = {table, keys, fill, user};
    scatter_begin(scatter);
    return spread_keys(scatter, arena_copy(scatter->arena, &spread, sizeof spread), NULL,
                       count);
}

enum status scatter_all(struct scatter *scatter, enum shard_map_table table,
                        scatter_fill *fill, void *user)
{
    const struct scatter_spread spread = {table, NULL, fill, user};
    return spread_range(scatter, arena_copy(scatter->arena, &spread, sizeof spread), 0,
                        UINT64_MAX);
}

static bool part_is_outdated(const struct shard_request *part)
{
    return part->spread != NULL && shard_request_met_split(part);
}

/* Replaces the parts of shards that were split. False if there are none. */
static bool scatter_regroup(struct scatter *scatter)
{
    struct shard_request **parts = scatter->parts;
    unsigned count = scatter->part_count, first = 0;
    while (first < count && !part_is_outdated(parts[first])) {
        first++;
    }
    if (first == count) {
        return false;
    }
    scatter_clear(scatter);
    for (unsigned p = 0; p < count; p++) {
        const struct shard_request *part = parts[p];
        if (!part_is_outdated(part)) {
            scatter_append(scatter, parts[p]);
        } else if (part->items != NULL) {
            (void)spread_keys(scatter, part->spread, part->items, part->item_count);
        } else {
            (void)spread_range(scatter, part->spread, part->range->start,
                               part->range->end - 1);
        }
    }
    return true;
}

/* --- Running --------------------------------------------------------------------------- */

static void scatter_send(struct scatter *scatter);

/* NOLINTNEXTLINE(misc-no-recursion): once per split that the map has gained */
static void scatter_leave(struct scatter *scatter)
{
    if (atomic_fetch_sub_explicit(&scatter->open, 1, memory_order_acq_rel) != 1) {
        return;
    }
    if (scatter_regroup(scatter)) {
        scatter_send(scatter);
    } else {
        scatter->finish(scatter);
    }
}

static void scatter_part_done(struct shard_request *part)
{
    scatter_leave(part->scatter);
}

/* Sends the parts that have not been sent. */
/* NOLINTNEXTLINE(misc-no-recursion): once per split that the map has gained */
static void scatter_send(struct scatter *scatter)
{
    scatter->ran = true;
    atomic_store(&scatter->open, 1); /* so that it cannot end before all are sent */
    for (unsigned p = 0; p < scatter->part_count; p++) {
        struct shard_request *part = scatter->parts[p];
        if (part->done != NULL) {
            continue;
        }
        if (part->kind != SHARD_CALL_PROPOSE) {
            part->arena->limit_bytes = scatter->answer_bytes_max;
        }
        atomic_fetch_add_explicit(&scatter->open, 1, memory_order_relaxed);
        shard_request_send(part, scatter_part_done);
    }
    scatter_leave(scatter);
}

void scatter_run(struct scatter *scatter, scatter_finish *finish)
{
    scatter_begin(scatter);
    scatter->finish = finish;
    scatter_send(scatter);
}

enum status scatter_status(const struct scatter *scatter)
{
    for (unsigned p = 0; p < scatter->part_count; p++) {
        TRY(scatter->parts[p]->status);
    }
    return STATUS_OK;
}

unsigned scatter_stamps(const struct scatter *scatter,
                        struct replica_stamp out[static SESSION_TOKEN_SHARDS_MAX])
{
    unsigned count = 0;
    for (unsigned p = 0; p < scatter->part_count && count < SESSION_TOKEN_SHARDS_MAX;
         p++) {
        if (scatter->parts[p]->call.status == STATUS_OK) {
            out[count++] = scatter->parts[p]->call.stamp;
        }
    }
    return count;
}
