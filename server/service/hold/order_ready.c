/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/order_ready.h"

#include <stdlib.h>

#include "server/service/call/service_private.h"

enum {
    /* A shard returns each SKU of a round at each of its locations, so at most the square of this. */
    READY_LEVELS_PER_ROUND = 64,
};

struct ready_level {
    uint64_t sku_hash;
    struct slice sku_id;
    struct slice location_id;
    int64_t sound;  /* units that may ship; without a level nothing limits them */
    int64_t needed; /* by the order that is being judged */
};

struct ready {
    struct scatter scatter;
    struct edge_list *list;
    struct ready_level *levels; /* distinct and sorted */
    size_t count;
    size_t first; /* of the round */
};

/* The units that the line takes from a level, if the search is about that location. */
static int64_t line_needs(const struct edge_list *list,
                          const struct inventory_hold_line *line)
{
    const struct inventory_query *query = &list->listing.query;
    bool counts = query->location_count > 0
                      ? slice_equal(line->location_id, query->location_ids[0])
                      : line->location_id.size > 0;
    return counts ? line->granted - line->shipped - line->cancelled : 0;
}

static struct ready_level level_key(const struct edge_list *list, struct slice sku_id,
                                    struct slice location_id)
{
    return (struct ready_level){hash64(sku_id, list->edge.service->map->hash_seed),
                                sku_id, location_id, INT64_MAX, 0};
}

/* By hash first, so that a round asks few shards. */
static int level_compare(const void *left, const void *right)
{
    const struct ready_level *a = left, *b = right;
    if (a->sku_hash != b->sku_hash) {
        return a->sku_hash < b->sku_hash ? -1 : 1;
    }
    int order = slice_compare(a->sku_id, b->sku_id);
    return order != 0 ? order : slice_compare(a->location_id, b->location_id);
}

static struct ready_level *level_find(const struct ready *ready, struct slice sku_id,
                                      struct slice location_id)
{
    const struct ready_level key = level_key(ready->list, sku_id, location_id);
    return bsearch(&key, ready->levels, ready->count, sizeof key, level_compare);
}

/* False: past the arena's limit. */
static bool ready_gather(struct ready *ready)
{
    const struct edge_list *list = ready->list;
    struct buffer all = {0};
    for (const struct edge_page *page = list->first; page != NULL; page = page->next) {
        for (uint32_t h = 0; h < page->count; h++) {
            const struct inventory_hold *hold = &page->answer.inventory.holds[h];
            for (uint32_t i = 0; i < hold->line_count; i++) {
                const struct inventory_hold_line *line = &hold->lines[i];
                if (line_needs(list, line) > 0) {
                    const struct ready_level level =
                        level_key(list, line->sku_id, line->location_id);
                    buffer_append(&all, &level, sizeof level);
                }
            }
        }
    }
    size_t count = all.size / sizeof *ready->levels;
    struct ready_level *levels = ready->levels =
        count > 0 ? arena_copy(list->edge.arena, all.data, all.size) : NULL;
    buffer_close(&all);
    if (levels == NULL) {
        return count == 0;
    }
    qsort(levels, count, sizeof *levels, level_compare);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || level_compare(&levels[ready->count - 1], &levels[i]) != 0) {
            levels[ready->count++] = levels[i];
        }
    }
    return true;
}

static void ids_add(struct slice *ids, uint32_t *count, struct slice id)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (slice_equal(ids[i], id)) {
            return;
        }
    }
    ids[(*count)++] = id;
}

static enum status ready_fill(struct shard_request *part, void *user)
{
    const struct ready *ready = user;
    struct slice *skus = arena_alloc(part->arena, part->item_count * sizeof *skus);
    struct slice *locations = arena_alloc(part->arena, part->item_count * sizeof *skus);
    struct inventory_query query = {
        .kind = INVENTORY_QUERY_LEVEL_BATCH, .sku_ids = skus, .location_ids = locations};
    if (skus == NULL || locations == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < part->item_count; i++) {
        const struct ready_level *level = &ready->levels[ready->first + part->items[i]];
        ids_add(skus, &query.sku_count, level->sku_id);
        ids_add(locations, &query.location_count, level->location_id);
    }
    part->query =
        (struct replica_query){.kind = REPLICA_QUERY_INVENTORY, .inventory = query};
    return STATUS_OK;
}

static void ready_take(struct ready *ready, const struct inventory_level *read)
{
    struct ready_level *level = level_find(ready, read->sku_id, read->location_id);
    const int64_t *buckets = read->buckets;
    int64_t sound = buckets[STOCK_BUCKET_ON_HAND];
    sound = sound > 0 ? sound - buckets[STOCK_BUCKET_DAMAGED] : 0;
    sound = sound > 0 ? sound - buckets[STOCK_BUCKET_QUALITY_CONTROL] : 0;
    if (level != NULL) {
        level->sound = sound > 0 ? sound : 0;
    }
}

static void ready_ask(void *user);

static void ready_answered(struct scatter *scatter)
{
    struct ready *ready = CONTAINER_OF(scatter, struct ready, scatter);
    if (scatter_status(scatter) != STATUS_OK) {
        edge_fail_status(&ready->list->edge, scatter_status(scatter));
        return;
    }
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct inventory_answer *answer = &scatter->parts[p]->answer.inventory;
        for (uint32_t i = 0; i < answer->level_count; i++) {
            ready_take(ready, &answer->levels[i]);
        }
    }
    ready->first += READY_LEVELS_PER_ROUND;
    edge_continue(&ready->list->edge, true, ready_ask, ready);
}

static void ready_ask(void *user)
{
    struct ready *ready = user;
    uint32_t count = 0;
    if (ready->first >= ready->count) {
        edge_list_reply(ready->list);
        return;
    }
    scatter_reset(&ready->scatter);
    uint64_t *keys =
        arena_alloc(ready->scatter.arena, READY_LEVELS_PER_ROUND * sizeof *keys);
    for (; count < READY_LEVELS_PER_ROUND && ready->first + count < ready->count;
         count++) {
        keys[count] = ready->levels[ready->first + count].sku_hash;
    }
    (void)scatter_group(&ready->scatter, SHARD_MAP_SKU, keys, count, ready_fill, ready);
    scatter_run(&ready->scatter, ready_answered);
}

void order_ready_finish(struct edge_list *list)
{
    struct ready *ready = arena_zalloc(list->edge.arena, sizeof *ready);
    if (ready != NULL) {
        ready->list = list;
    }
    if (ready == NULL || !ready_gather(ready)) {
        edge_fail_memory(&list->edge);
        return;
    }
    list->listing.user = ready;
    scatter_init(&ready->scatter, &list->edge);
    ready_ask(ready);
}

bool order_ready(const struct edge_list *list, const struct inventory_hold *hold)
{
    bool fits = true;
    /* Several lines may share a level. The second pass clears the sums. */
    for (uint32_t turn = 0; turn < 2 * hold->line_count; turn++) {
        const struct inventory_hold_line *line = &hold->lines[turn % hold->line_count];
        int64_t units = line_needs(list, line);
        if (units > 0) {
            struct ready_level *level =
                level_find(list->listing.user, line->sku_id, line->location_id);
            bool sums = fits && turn < hold->line_count;
            fits = sums ? units <= level->sound - level->needed : fits;
            level->needed = sums && fits ? level->needed + units : 0;
        }
    }
    return fits;
}
