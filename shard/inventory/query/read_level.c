/* SPDX-License-Identifier: Apache-2.0 */
/* Queries about levels, and what of a SKU can be had. */
#include "shard/base/slicing.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/query/location_set.h"
#include "shard/inventory/state/rows.h"

enum {
    READ_EXPIRIES_MAX = 32,
    READ_BRIEF_BYTES = 2048, /* a smaller SKU is copied faster than it is shortened */
    READ_LEVEL_BYTES = 64,   /* of a SKU, that cost as much to copy as a level to read */
    READ_GROUP_SKUS = 64,    /* that are looked up together */
    READ_SKUS_AHEAD = 8,     /* whose levels are asked of the memory, */
    READ_LEVELS_AHEAD = 2,   /* the first of each */
};

static void read_level_for(const struct inventory_query *query,
                           const struct level_row *level, struct arena *arena,
                           struct inventory_level *out)
{
    const struct slice channel = query->demand.channel;
    view_level(level, arena, out);
    if (query->wanted.end_ms != 0) {
        const struct inventory *inventory = level->location->inventory;
        wide early = delivery_units(inventory, level, 0) -
                     delivery_units(inventory, level, query->wanted.start_ms);
        wide late = delivery_units(inventory, level, query->wanted.end_ms);
        out->buckets[STOCK_BUCKET_INCOMING] -= (int64_t)(early + late);
        /* Backorders that wait for a later delivery must not be ordered again. */
        const wide waiting = level_waiting(level);
        if (waiting > out->buckets[STOCK_BUCKET_INCOMING]) {
            out->buckets[STOCK_BUCKET_INCOMING] +=
                (int64_t)(waiting < late ? waiting : late);
        }
        lots_view_expiries(inventory, level, arena, out);
    }
    if (channel.size > 0) {
        out->available = read_channel_served(level->location->view, channel)
                             ? level_clip(allot_available(level, channel))
                             : 0;
    }
}

/* --- Levels -------------------------------------------------------------------------------- */

/* A level never written is all 0. */
enum status read_level(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out)
{
    const struct sku_row *sku =
        query->sku_count > 0 ? state_sku_find(inventory, query->sku_ids[0]) : NULL;
    const struct location_row *location =
        query->location_count > 0 ? state_location_find(inventory, query->location_ids[0])
                                  : NULL;
    struct inventory_level *view = arena_zalloc(arena, sizeof *view);
    const struct level_row *level;
    if (sku == NULL || location == NULL) {
        out->missing_location = sku != NULL;
        return STATUS_NOT_FOUND;
    }
    if (view == NULL) {
        return STATUS_TOO_LARGE;
    }
    level = state_level_find(sku, location->node.id);
    if (level != NULL) {
        read_level_for(query, level, arena, view);
    } else {
        view->sku_id = arena_slice(arena, sku->node.id);
        view->location_id = arena_slice(arena, location->node.id);
    }
    out->levels = view;
    out->level_count = 1;
    return STATUS_OK;
}

bool read_location_wanted(const struct inventory_query *query,
                          const struct level_row *level)
{
    return query->location_count == 0 ||
           location_set_has(query, level->location->node.id);
}

bool read_location_sells(const struct inventory_query *query,
                         const struct level_row *level)
{
    return read_location_wanted(query, level) &&
           location_sells(level->location, query->demand.channel,
                          query->location_count > 0);
}

static void read_prefetch(const struct sku_row *row)
{
    for (uint32_t i = 0; row != NULL && i < row->level_count && i < READ_LEVELS_AHEAD;
         i++) {
        memory_prefetch(row->levels[i]);
        memory_prefetch(&row->levels[i]->buckets[STOCK_BUCKET_COUNT - 1]);
        memory_prefetch(&row->levels[i]->allotments);
    }
}

/* Each step from an id to its levels misses the cache, so a group of SKUs takes one step before
 * any takes the next. `ids` is NULL if only the hashes are known. */
static void read_find_group(const struct inventory *inventory, const struct slice *ids,
                            const uint64_t *hashes, uint32_t count,
                            const struct sku_row **rows)
{
    for (uint32_t i = 0; i < count; i++) {
        table_prefetch(&inventory->skus, hashes[i]);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct table_node *node = state_owns(inventory, hashes[i])
                                            ? table_find_hash(&inventory->skus, hashes[i])
                                            : NULL;
        rows[i] = node != NULL ? CONTAINER_OF(node, const struct sku_row, node) : NULL;
        if (node != NULL) {
            memory_prefetch(node->id.data);
            memory_prefetch(&rows[i]->levels);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (ids != NULL && rows[i] != NULL && !slice_equal(rows[i]->node.id, ids[i])) {
            rows[i] = state_sku_find(inventory, ids[i]);
        }
        if (rows[i] != NULL) {
            memory_prefetch(rows[i]->levels);
        }
    }
}

/* Answers how many levels the rows have. */
static size_t read_batch_rows(const struct inventory *inventory,
                              const struct inventory_query *query,
                              const struct sku_row **rows)
{
    uint64_t hashes[READ_GROUP_SKUS];
    size_t levels = 0;
    for (uint32_t first = 0, count; first < query->sku_count; first += count) {
        for (count = 0; count < READ_GROUP_SKUS && first + count < query->sku_count;
             count++) {
            hashes[count] = state_hash(inventory, query->sku_ids[first + count]);
        }
        read_find_group(inventory, query->sku_ids + first, hashes, count, rows + first);
    }
    for (uint32_t i = 0; i < query->sku_count; i++) {
        uint32_t most = rows[i] != NULL ? rows[i]->level_count : 0,
                 named = query->location_count;
        levels += named > 0 && named < most ? named : most;
        read_prefetch(i < READ_SKUS_AHEAD ? rows[i] : NULL);
    }
    return levels;
}

enum status read_level_batch(const struct inventory *inventory,
                             const struct inventory_query *query, struct arena *arena,
                             struct inventory_answer *out)
{
    struct slice *missing = arena_zalloc(arena, (query->sku_count + 1) * sizeof *missing);
    const struct sku_row **rows =
        arena_alloc(arena, (query->sku_count + 1) * sizeof *rows);
    struct inventory_level *levels;
    size_t count_max, bytes_before = arena->used_bytes;
    if (missing == NULL || rows == NULL) {
        return STATUS_TOO_LARGE;
    }
    count_max = read_batch_rows(inventory, query, rows);
    if (count_max * sizeof *levels > READ_ANSWER_BYTES_MAX) {
        return STATUS_TOO_LARGE;
    }
    levels = arena_zalloc(arena, (count_max + 1) * sizeof *levels);
    if (levels == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->levels = levels;
    out->missing = missing;
    for (uint32_t i = 0; i < query->sku_count; i++) {
        const struct sku_row *sku = rows[i];
        read_prefetch(i + READ_SKUS_AHEAD < query->sku_count ? rows[i + READ_SKUS_AHEAD]
                                                             : NULL);
        if (sku == NULL) {
            missing[out->missing_count++] = arena_slice(arena, query->sku_ids[i]);
            continue;
        }
        struct level_list list;
        level_list_init(&list, sku, query->location_ids, query->location_count);
        for (uint32_t j = 0; j < list.count; j++) {
            if (read_location_wanted(query, list.levels[j])) {
                read_level_for(query, list.levels[j], arena, &levels[out->level_count++]);
            }
        }
    }
    return arena->used_bytes - bytes_before > 2 * READ_ANSWER_BYTES_MAX ? STATUS_TOO_LARGE
                                                                        : STATUS_OK;
}

/* The token names the first level of the next page. */
enum status read_level_list(struct read_page *page)
{
    const struct table *table = &page->inventory->skus;
    struct inventory_level *levels =
        read_page_items(page, (size_t)page->inventory->level_count, sizeof *levels);
    bool one = page->query->sku_count > 0;
    struct table_node *node = read_page_start(page, table);
    uint32_t count = 0;
    if (levels == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (one) {
        const struct sku_row *only =
            state_sku_find(page->inventory, page->query->sku_ids[0]);
        if (only == NULL) {
            return STATUS_NOT_FOUND;
        }
        node = table_find(table, only->node.hash, only->node.id);
    }
    for (; node != NULL; node = one ? NULL : table_next(table, node)) {
        const struct sku_row *sku = CONTAINER_OF(node, struct sku_row, node);
        bool resumed = slice_equal(node->id, page->token.id);
        for (uint32_t i = resumed ? state_level_place(sku, page->token.sub_id) : 0;
             i < sku->level_count; i++) {
            const struct level_row *level = sku->levels[i];
            if (read_page_full(page, count)) {
                read_page_end(page,
                              &(struct page_token){.kind = page->query->kind,
                                                   .first = node->hash,
                                                   .id = node->id,
                                                   .sub_id = level->location->node.id});
                node = NULL;
                break;
            }
            read_level_for(page->query, level, page->arena, &levels[count++]);
        }
        if (node == NULL) {
            break;
        }
    }
    page->out->levels = levels;
    page->out->level_count = count;
    return STATUS_OK;
}

/* --- Availability ---------------------------------------------------------------------------- */

bool read_channel_served(const struct inventory_location *location, struct slice channel)
{
    if (channel.size == 0 || location->channel_count == 0) {
        return true;
    }
    for (uint32_t i = 0; i < location->channel_count; i++) {
        if (slice_equal(location->channels[i], channel)) {
            return true;
        }
    }
    return false;
}

/* As view_sku, but a large SKU comes without its attributes and embedding. */
static enum status read_sku_brief(const struct sku_row *row, struct arena *arena,
                                  struct inventory_sku *out)
{
    if (row->document_size <= READ_BRIEF_BYTES) {
        return view_sku(row, arena, out);
    }
    const struct arena mark = *arena;
    struct buffer brief = {0};
    TRY(rows_sku_decode(slice_of(row->document, row->document_size), arena, out));
    out->attribute_count = 0;
    out->attribute_list_count = 0;
    out->embedding = slice_of(NULL, 0);
    rows_sku_encode(&brief, out);
    arena_rewind(arena, &mark);
    struct slice document = arena_slice(arena, buffer_slice(&brief));
    buffer_close(&brief);
    TRY(document.size > 0 ? rows_sku_decode(document, arena, out) : STATUS_TOO_LARGE);
    out->sku_id = arena_slice(arena, row->node.id);
    return STATUS_OK;
}

/* The units that one cart holds at the level. */
static wide read_cart_units(const struct inventory *inventory,
                            struct inventory_hold_id id, const struct level_row *level)
{
    const struct hold_row *hold = state_hold_find(inventory, id);
    const struct part_row *part = state_part_find(inventory, id, level->sku->node.hash);
    wide units = 0;
    /* Whoever knows a hold's id knows that it was decided. */
    bool held = hold != NULL && hold_may_be_held(hold);
    for (uint32_t i = 0; held && i < hold->line_count; i++) {
        units += hold->lines[i].level == level ? hold_line_open(&hold->lines[i]) : 0;
    }
    for (uint32_t i = 0;
         part != NULL && part->state != HOLD_STATE_COMMITTED && i < part->line_count;
         i++) {
        units += part->lines[i].level == level ? part->lines[i].quantity : 0;
    }
    return units;
}

/* The held units of the level that count as available to the query. */
static wide read_own_units(const struct inventory_query *query,
                           const struct level_row *level)
{
    wide units = query->with_held ? level->buckets[STOCK_BUCKET_HELD] : 0;
    for (uint32_t i = 0; i < query->hold_id_count; i++) {
        bool repeated = false;
        for (uint32_t k = 0; k < i; k++) {
            repeated = repeated || order_id_equal(query->hold_ids[k], query->hold_ids[i]);
        }
        units += repeated ? 0
                          : read_cart_units(level->location->inventory,
                                            query->hold_ids[i], level);
    }
    return units;
}

/* The units of earlier holds and orders, which get those that expire first. Negative if the level cannot supply the line. */
static wide read_units_ahead(const struct inventory_query *query,
                             const struct level_row *level, int64_t quantity)
{
    const wide own = read_own_units(query, level);
    return read_location_sells(query, level) &&
                   level_room(level, query->demand.channel, false) + own >= quantity
               ? level->buckets[STOCK_BUCKET_HELD] - own +
                     level->buckets[STOCK_BUCKET_COMMITTED]
               : -1;
}

int64_t read_expiry(const struct sku_row *sku, const struct inventory_query *query,
                    int64_t quantity, int64_t units)
{
    int64_t latest_ms = 0;
    for (uint32_t i = 0; i < sku->level_count; i++) {
        const wide ahead = read_units_ahead(query, sku->levels[i], quantity);
        if (ahead < 0) {
            continue;
        }
        int64_t expire_ms = lots_unit_expiry(sku->levels[i], ahead + units);
        if (expire_ms == 0) {
            return 0;
        }
        latest_ms = expire_ms > latest_ms ? expire_ms : latest_ms;
    }
    return latest_ms;
}

static struct slice read_expiries(const struct sku_row *sku,
                                  const struct inventory_query *query, int64_t quantity,
                                  struct arena *arena)
{
    struct buffer steps = {0};
    struct expiry_step step = {0};
    for (unsigned count = 0; count < READ_EXPIRIES_MAX; count++) {
        step = (struct expiry_step){quantity,
                                    read_expiry(sku, query, quantity, step.units + 1)};
        for (uint32_t i = 0; step.expire_ms != 0 && i < sku->level_count; i++) {
            const wide ahead = read_units_ahead(query, sku->levels[i], quantity);
            const wide units =
                lots_expiring_units(sku->levels[i], step.expire_ms) - ahead;
            step.units = ahead >= 0 && units < step.units ? (int64_t)units : step.units;
        }
        if (step.units == quantity) {
            break;
        }
        expiry_step_append(&steps, step);
    }
    const struct slice copy = arena_slice(arena, buffer_slice(&steps));
    buffer_close(&steps);
    return copy;
}

struct stock_total read_total(const struct sku_row *sku,
                              const struct inventory_query *query, uint64_t *levels_read)
{
    const struct inventory_demand *demand = &query->demand;
    struct stock_total total = {0};
    struct level_list list;
    wide sum = 0;
    if (sku->untracked) {
        return (struct stock_total){.available = INT64_MAX, .best_available = INT64_MAX};
    }
    if (stock_cache_get_total(sku, query, &total)) {
        return total;
    }
    level_list_init(&list, sku, query->location_ids, query->location_count);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct level_row *level = level_list_at(&list, i);
        if (!read_location_sells(query, level)) {
            continue;
        }
        const int64_t room =
            level_clip(level_room(level, demand->channel, demand->allow_backorder) +
                       read_own_units(query, level));
        sum += room;
        if (room > total.best_available) {
            total.best_available = room;
            total.best = level->location;
        }
    }
    *levels_read += list.count;
    total.available = level_clip(sum);
    stock_cache_put_total(sku, query, total);
    return total;
}

static enum status read_availability_of(const struct sku_row *sku,
                                        const struct inventory_query *query,
                                        uint32_t index, struct arena *arena,
                                        uint64_t *levels_read,
                                        struct inventory_availability *out)
{
    const struct inventory_demand *demand = &query->demand;
    int64_t wanted = demand->quantity > 0 ? demand->quantity : 1;
    struct inventory_sku *view = arena_zalloc(arena, sizeof *view);
    if (view == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->found = true;
    out->sku_hash = sku->node.hash;
    const struct stock_total total = read_total(sku, query, levels_read);
    out->available = total.available;
    out->best_available = total.best_available;
    if (total.best != NULL) {
        out->best_location_id = arena_slice(arena, total.best->node.id);
    }
    if (sku->lots != SKU_LOTS_NONE) {
        bool given = query->check_lines != NULL && index < query->sku_count;
        const int64_t quantity = given ? query->check_lines[index].quantity : wanted;
        *levels_read += sku->level_count;
        out->expire_ms = read_expiry(sku, query, quantity, quantity);
        if (given && quantity > 1 && sku->level_count > 0 &&
            state_level_4(sku->levels[0]->location->inventory)) {
            out->expiries = read_expiries(sku, query, quantity, arena);
        }
    }
    out->sellable = sku->state == SKU_STATE_ACTIVE && out->best_available >= wanted;
    out->sku = view;
    return (query->brief ? read_sku_brief : view_sku)(sku, arena, view);
}

/* Where nothing can be had, since there is no such place. */
static enum status read_missing_locations(const struct inventory *inventory,
                                          const struct inventory_query *query,
                                          struct arena *arena,
                                          struct inventory_answer *out)
{
    struct slice *missing = NULL;
    for (uint32_t i = 0; i < query->location_count; i++) {
        if (state_location_find(inventory, query->location_ids[i]) != NULL) {
            continue;
        }
        if (missing == NULL) {
            missing = arena_alloc(arena, query->location_count * sizeof *missing);
            out->missing = missing;
        }
        if (missing == NULL) {
            return STATUS_TOO_LARGE;
        }
        missing[out->missing_count++] = arena_slice(arena, query->location_ids[i]);
    }
    return STATUS_OK;
}

struct availability_read {
    struct inventory_availability *items;
    const struct sku_row **rows; /* valid for one slice */
    uint32_t next;
    size_t bytes; /* of the items before `next` */
};

/* The rows that are still to be read, and their hashes. Rows lead to levels and documents all
 * over memory: finding them all first lets these be asked for early. */
static void read_rows(const struct inventory *inventory,
                      const struct inventory_query *query, struct availability_read *read)
{
    uint32_t i = read->next;
    for (; i < query->sku_count; i++) {
        read->rows[i] = state_sku_find(inventory, query->sku_ids[i]);
        read->items[i].sku_hash = state_hash(inventory, query->sku_ids[i]);
    }
    for (uint32_t end = query->sku_count + query->sku_hash_count; i < end;) {
        const uint64_t *hashes = query->sku_hashes + (i - query->sku_count);
        uint32_t count = end - i < READ_GROUP_SKUS ? end - i : READ_GROUP_SKUS;
        read_find_group(inventory, NULL, hashes, count, read->rows + i);
        for (; count > 0; count--, i++) {
            read->items[i].sku_hash = *hashes++;
            if (read->rows[i] != NULL) {
                memory_prefetch(read->rows[i]->document);
            }
        }
    }
    for (i = read->next;
         i < query->sku_count + query->sku_hash_count && i - read->next < READ_SKUS_AHEAD;
         i++) {
        read_prefetch(read->rows[i]);
    }
}

enum status read_availability(const struct inventory *inventory,
                              const struct inventory_query *query, struct arena *arena,
                              struct inventory_answer *out)
{
    uint32_t count = query->sku_count + query->sku_hash_count;
    struct availability_read read = {0};
    if (!slicing_resume(query->slicing, &read, sizeof read)) {
        read.items = arena_zalloc(arena, ((size_t)count + 1) * sizeof *read.items);
        read.rows = arena_alloc(arena, ((size_t)count + 1) * sizeof *read.rows);
    }
    const struct arena mark = *arena;
    if (read.items == NULL || read.rows == NULL) {
        return STATUS_TOO_LARGE;
    }
    read_rows(inventory, query, &read);
    for (uint64_t levels = 0; read.next < count; read.next++) {
        uint32_t i = read.next;
        size_t bytes = arena->used_bytes - mark.used_bytes;
        if (slicing_stops(query->slicing, levels + bytes / READ_LEVEL_BYTES,
                          READ_SLICE_LEVELS)) {
            read.bytes += bytes;
            return slicing_pause(query->slicing, arena, &read, sizeof read);
        }
        read_prefetch(i + READ_SKUS_AHEAD < count ? read.rows[i + READ_SKUS_AHEAD]
                                                  : NULL);
        if (read.rows[i] != NULL) {
            TRY(read_availability_of(read.rows[i], query, i, arena, &levels,
                                     &read.items[i]));
        }
        if (count > 1 &&
            read.bytes + arena->used_bytes - mark.used_bytes > READ_ANSWER_BYTES_MAX) {
            arena_rewind(arena, &mark);
            return STATUS_TOO_LARGE;
        }
    }
    out->availabilities = read.items;
    out->availability_count = count;
    return read_missing_locations(inventory, query, arena, out);
}
