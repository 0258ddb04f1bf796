/* SPDX-License-Identifier: Apache-2.0 */
/* Every SKU shard has a row of every location, so one survivor of a recovery knows them all. */
#include "shard/inventory/heritage.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

/* The newest row of a location on any shard. */
struct newest_location {
    struct map_node node; /* its hash */
    struct slice id;
    uint64_t version;
    struct slice row;
};

struct newest_locations {
    struct map map;
    struct arena arena;
    uint64_t hash_seed;
};

static bool spread_equal(const struct map_node *node, const void *id)
{
    return slice_equal(CONTAINER_OF(node, const struct newest_location, node)->id,
                       *(const struct slice *)id);
}

static enum status spread_offer(struct newest_locations *all, struct slice id,
                                struct slice row)
{
    uint64_t hash = key_hash(id, all->hash_seed);
    struct inventory_location location;
    TRY(rows_location_decode(row, &all->arena, &location));
    struct map_node *node = map_find(&all->map, hash, spread_equal, &id);
    struct newest_location *newest =
        node != NULL ? CONTAINER_OF(node, struct newest_location, node)
                     : arena_zalloc(&all->arena, sizeof *newest);
    ASSERT(newest != NULL); /* the arena has no limit */
    if (node == NULL) {
        newest->id = arena_slice(&all->arena, id);
        map_insert(&all->map, &newest->node, hash);
    }
    if (node == NULL || location.version > newest->version) {
        newest->version = location.version;
        newest->row = arena_slice(&all->arena, row);
    }
    return STATUS_OK;
}

/* Reads the whole table, because a location's own row lies under its hash. */
static enum status spread_gather(struct store *store, struct newest_locations *all)
{
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    key_bounds_range(KEY_TABLE_SKU, (struct key_range){0, 0}, &start, &end);
    const struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .uncached = true};
    enum status status = store_cursor_open(store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        struct key_state key;
        if (!key_parse_state(cursor->key, &key)) {
            status = STATUS_CHECKSUM;
        } else if (key.kind == ROW_LOCATION || key.kind == ROW_LOCATION_COPY) {
            status = spread_offer(all, key.id, cursor->value);
        }
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

static void spread_put(const struct newest_locations *all, struct key_range range,
                       struct store_batch *batch)
{
    struct buffer key = {0};
    for (const struct map_node *node = map_next(&all->map, NULL); node != NULL;
         node = map_next(&all->map, node)) {
        const struct newest_location *newest =
            CONTAINER_OF(node, const struct newest_location, node);
        bool home = key_range_contains(range, node->hash);
        buffer_clear(&key);
        key_append_state(
            &key, &(struct key_state){.table = KEY_TABLE_SKU,
                                      .kind = home ? ROW_LOCATION : ROW_LOCATION_COPY,
                                      .hash = home ? node->hash : range.start,
                                      .id = newest->id});
        store_batch_put(batch, buffer_slice(&key), newest->row);
    }
    buffer_close(&key);
}

enum status inventory_spread_locations(struct store *store,
                                       const struct restored_shard *shards, size_t count,
                                       uint64_t hash_seed, struct store_batch *batch)
{
    struct newest_locations all = {.hash_seed = hash_seed};
    bool behind = false;
    for (size_t i = 0; i < count; i++) {
        behind = behind || shards[i].behind;
    }
    map_init(&all.map);
    arena_init(&all.arena, NULL, 0, 0);
    enum status status = behind ? spread_gather(store, &all) : STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < count; i++) {
        if (shards[i].behind) {
            spread_put(&all, shards[i].range, batch);
        }
    }
    map_close(&all.map);
    arena_close(&all.arena);
    return status;
}
