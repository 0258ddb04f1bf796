/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger, from blocks still in memory and from the store: reads, never apply. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/storage/store.h"

enum {
    READ_LINKS_MAX = 10000, /* movements passed over for one page */
    READ_SEEKS_MAX = 64,    /* of a search for a time: halves of an index */
    READ_INDEXED_MAX = 256, /* entries that the index names for one page */
    /* A log entry is decoded whole to reach one of its movements. A page ends after this much work,
     * counted in decoded movements, which takes about two milliseconds. */
    READ_WORK_MAX = 8000,
    READ_WORK_LOAD = 32, /* of fetching an entry */
};

static void ledger_page_close(struct ledger_page *page)
{
    buffer_close(&page->bytes);
    free(page->movements);
}

static enum status ledger_page_decode(struct ledger_page *page,
                                      const struct key_order *key)
{
    struct ledger_reader reader;
    enum status status;
    page->loaded = false;
    page->count = 0;
    TRY(ledger_reader_init(&reader, key, buffer_slice(&page->bytes)));
    for (;;) {
        struct inventory_movement movement;
        void *movements = page->movements;
        status = ledger_reader_next(&reader, &movement);
        if (status != STATUS_OK) {
            break;
        }
        memory_reserve(&movements, &page->capacity, page->count + 1, sizeof movement);
        page->movements = movements;
        page->movements[page->count++] = movement;
    }
    if (status != STATUS_NOT_FOUND) {
        return status;
    }
    page->loaded = true;
    page->shard_id = key->shard_id;
    page->index = key->index;
    return STATUS_OK;
}

static bool ledger_block_equal(const struct map_node *node, const void *key)
{
    const uint64_t *index = key;
    return CONTAINER_OF(node, const struct ledger_block, node)->index == *index;
}

static enum status ledger_page_load(struct ledger_page *page,
                                    const struct inventory *inventory, uint64_t index)
{
    uint64_t shard_id = ledger_shard_at(inventory, index);
    const struct key_order parts = {
        .shard_id = shard_id, .index = index, .sub = LEDGER_SUB_MOVEMENTS};
    const struct map_node *node = NULL;
    struct buffer key;
    enum status status;
    if (page->loaded && page->shard_id == shard_id && page->index == index) {
        return STATUS_OK;
    }
    if (shard_id == inventory->options.shard_id) {
        node =
            map_find(&inventory->block_map, hash_mix(index), ledger_block_equal, &index);
    }
    buffer_clear(&page->bytes);
    if (node != NULL) {
        const struct ledger_block *block =
            CONTAINER_OF(node, const struct ledger_block, node);
        buffer_append_slice(&page->bytes, buffer_slice(&block->bytes));
        return block->bytes.size > 0 ? ledger_page_decode(page, &parts)
                                     : STATUS_NOT_FOUND;
    }
    if (inventory->options.store == NULL) {
        return STATUS_NOT_FOUND;
    }
    buffer_init(&key);
    key_append_order(&key, &parts);
    status = store_get(inventory->options.store, NULL, buffer_slice(&key), &page->bytes);
    buffer_close(&key);
    return status == STATUS_OK ? ledger_page_decode(page, &parts) : status;
}

static enum status ledger_page_load_counted(struct ledger_page *page,
                                            const struct inventory *inventory,
                                            uint64_t index, size_t *work)
{
    bool known = page->loaded && page->index == index;
    enum status status = ledger_page_load(page, inventory, index);
    *work += known ? 0 : READ_WORK_LOAD + page->count;
    return status;
}

void ledger_copy(const struct inventory_movement *movement, struct arena *arena,
                 struct inventory_movement *out)
{
    *out = *movement;
    out->sku_id = arena_slice(arena, movement->sku_id);
    out->location_id = arena_slice(arena, movement->location_id);
    out->reference = arena_slice(arena, movement->reference);
    out->to.location_id = arena_slice(arena, movement->to.location_id);
    out->trace.lot = arena_slice(arena, movement->trace.lot);
    out->trace.serials = arena_slice(arena, movement->trace.serials);
}

static bool ledger_has_serial(struct slice serials, struct slice serial)
{
    while (serials.size > 0) {
        if (slice_equal(inventory_serial_next(&serials), serial)) {
            return true;
        }
    }
    return false;
}

/* Fills in the most selective term of the query. Returns the log index from which the index
 * finds all that the query wants; 0: it cannot help. */
static uint64_t ledger_query_term(const struct inventory *inventory,
                                  const struct inventory_query *query,
                                  struct ledger_search *search)
{
    const struct inventory_movements_wanted *wanted = &query->wanted;
    if (wanted->serial.size > 0) {
        search->term = ledger_term(inventory, LEDGER_TERM_SERIAL, wanted->serial);
        return 1; /* no older entry has one */
    }
    if (wanted->lot.size > 0) {
        search->term = ledger_term_of_lot(inventory, wanted->lot);
        return inventory->folded_from;
    }
    search->term = ledger_term(inventory, LEDGER_TERM_REFERENCE, wanted->reference);
    return wanted->reference.size > 0 ? inventory->indexed_from : 0;
}

static bool ledger_wanted(const struct inventory_query *query,
                          const struct inventory_movement *movement)
{
    const struct inventory_movements_wanted *wanted = &query->wanted;
    if (movement->log_ms < wanted->start_ms ||
        (wanted->end_ms != 0 && movement->log_ms >= wanted->end_ms)) {
        return false;
    }
    if (wanted->reference.size != 0 &&
        !slice_equal(movement->reference, wanted->reference)) {
        return false;
    }
    if ((wanted->lot.size != 0 && !lot_names_alike(movement->trace.lot, wanted->lot)) ||
        (wanted->serial.size != 0 &&
         !ledger_has_serial(movement->trace.serials, wanted->serial))) {
        return false;
    }
    if (query->sku_count > 0 && !slice_equal(movement->sku_id, query->sku_ids[0])) {
        return false;
    }
    return query->location_count == 0 ||
           slice_equal(movement->location_id, query->location_ids[0]) ||
           slice_equal(movement->to.location_id, query->location_ids[0]);
}

/* --- Of one SKU, newest first -------------------------------------------------------------- */

/* Follows the links from `at`; leaves `at` where the next page begins. */
static enum status ledger_follow(const struct inventory *inventory,
                                 const struct inventory_query *query, struct arena *arena,
                                 struct ledger_position *at,
                                 struct inventory_movement *movements,
                                 uint32_t *out_count)
{
    uint32_t size = read_page_size(query);
    struct ledger_page page = {.loaded = false};
    enum status status = STATUS_OK;
    uint32_t count = 0;
    size_t work = 0;
    size_t bytes = 0; /* of serial numbers, which alone can make a page large */
    buffer_init(&page.bytes);
    for (uint32_t links = 0; status == STATUS_OK && at->index != 0 && count < size &&
                             links < READ_LINKS_MAX && work < READ_WORK_MAX &&
                             bytes < READ_ANSWER_BYTES_MAX / 2;
         links++) {
        const struct inventory_movement *movement;
        if (at->index < inventory->retention.ledger_floor) {
            *at = (struct ledger_position){0, 0, 0};
            break;
        }
        status = ledger_page_load_counted(&page, inventory, at->index, &work);
        if (status == STATUS_NOT_FOUND ||
            (status == STATUS_OK && at->sub >= page.count)) {
            /* The first position may be the caller's own, the others are the ledger's. */
            bool asked = links == 0 && query->page_token.size != 0;
            status = asked ? STATUS_BAD_TOKEN : STATUS_CHECKSUM;
        }
        if (status != STATUS_OK) {
            break;
        }
        movement = &page.movements[at->sub];
        if (ledger_wanted(query, movement)) {
            ledger_copy(movement, arena, &movements[count++]);
            bytes += movement->trace.serials.size;
        }
        *at = movement->previous;
        if (movement->log_ms < query->wanted.start_ms) {
            *at = (struct ledger_position){0, 0, 0}; /* older ones are older still */
        }
    }
    ledger_page_close(&page);
    *out_count = count;
    return status;
}

/* Takes the wanted movements of one entry, from `at` down. False: the page is full at `at`. */
static bool ledger_take_down(const struct ledger_page *page,
                             const struct inventory_query *query, struct arena *arena,
                             struct ledger_position *at,
                             struct inventory_movement *movements, uint32_t *count)
{
    size_t end = page->index == at->index && at->sub < page->count ? (size_t)at->sub + 1
                                                                   : page->count;
    while (end-- > 0) {
        const struct inventory_movement *movement = &page->movements[end];
        if (!ledger_wanted(query, movement)) {
            continue;
        }
        if (*count == read_page_size(query) ||
            (*count > 0 && arena->used_bytes > READ_ANSWER_BYTES_MAX)) {
            *at = movement->position;
            return false;
        }
        ledger_copy(movement, arena, &movements[(*count)++]);
    }
    return true;
}

/* As ledger_follow, through the index. */
static enum status ledger_follow_term(const struct inventory *inventory,
                                      const struct inventory_query *query,
                                      struct arena *arena, struct ledger_position *at,
                                      struct inventory_movement *movements,
                                      uint32_t *count)
{
    uint64_t found[READ_INDEXED_MAX];
    struct ledger_search search = {.found = found,
                                   .capacity = READ_INDEXED_MAX,
                                   .descending = true,
                                   .from = at->index};
    struct ledger_page page = {.loaded = false};
    bool room = true;
    size_t work = 0;
    uint32_t i = 0;
    (void)ledger_query_term(inventory, query, &search);
    enum status status = ledger_index_find(inventory, &search);
    buffer_init(&page.bytes);
    for (; status == STATUS_OK && room && i < search.count && work < READ_WORK_MAX; i++) {
        status = ledger_page_load_counted(&page, inventory, found[i], &work);
        room = status != STATUS_OK ||
               ledger_take_down(&page, query, arena, at, movements, count);
        status =
            status == STATUS_NOT_FOUND ? STATUS_OK : status; /* a collision of hashes */
    }
    if (status == STATUS_OK && room) {
        at->index = i < search.count || i == search.capacity ? found[i - 1] - 1 : 0;
        at->sub = UINT32_MAX;
    }
    ledger_page_close(&page);
    return status;
}

/* By the links, unless the index can answer. A page may be short, so the arena gets only what
 * it has. */
static enum status ledger_of_sku(const struct inventory *inventory,
                                 const struct sku_row *sku,
                                 const struct inventory_query *query, struct arena *arena,
                                 struct ledger_position *at, struct inventory_answer *out)
{
    bool indexed = query->wanted.serial.size > 0 ||
                   (query->wanted.lot.size > 0 && inventory->folded_from == 1);
    struct inventory_query own = *query;
    struct inventory_sku view;
    if (indexed) {
        TRY(view_sku(sku, arena, &view));
        if (own.wanted.start_ms <
            view.create_ms) { /* not of a deleted SKU with this id */
            own.wanted.start_ms = view.create_ms;
        }
    }
    struct inventory_movement *movements =
        memory_alloc(read_page_size(query) * sizeof *movements);
    enum status status = (indexed ? ledger_follow_term : ledger_follow)(
        inventory, &own, arena, at, movements, &out->movement_count);
    out->movements =
        arena_copy(arena, movements, out->movement_count * sizeof *movements);
    free(movements);
    return status == STATUS_OK && out->movements == NULL ? STATUS_TOO_LARGE : status;
}

enum status read_movements(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out)
{
    const struct sku_row *sku =
        query->sku_count > 0 ? state_sku_find(inventory, query->sku_ids[0]) : NULL;
    struct ledger_position at;
    if (sku == NULL) {
        return STATUS_NOT_FOUND;
    }
    at = sku->movement;
    if (query->page_token.size != 0) {
        struct page_token token;
        uint8_t shard[8];
        TRY(token_decode(inventory, query->page_token, query->kind, &token));
        if (token.sub_id.size != sizeof shard || token.second > UINT32_MAX ||
            !slice_equal(token.id, sku->node.id)) {
            return STATUS_BAD_TOKEN;
        }
        at = (struct ledger_position){load_be64(token.sub_id.data), token.first,
                                      (uint32_t)token.second};
    }
    TRY(ledger_of_sku(inventory, sku, query, arena, &at, out));
    if (at.index != 0) {
        uint8_t shard[8];
        store_be64(shard, at.shard_id);
        out->next_page_token =
            token_encode(inventory, arena,
                         &(struct page_token){.kind = query->kind,
                                              .first = at.index,
                                              .second = at.sub,
                                              .id = sku->node.id,
                                              .sub_id = slice_of(shard, sizeof shard)});
    }
    return STATUS_OK;
}

/* --- All, oldest first ----------------------------------------------------------------------- */

static enum status ledger_scan_store(const struct inventory *inventory,
                                     struct ledger_segment segment,
                                     ledger_visit_row *visit, void *context)
{
    struct store_cursor *cursor = NULL;
    struct store_scan scan = {.uncached = true};
    struct buffer start, end;
    enum status status;
    if (segment.from >= segment.to) {
        return STATUS_OK;
    }
    buffer_init(&start);
    buffer_init(&end);
    key_bounds_order(segment.shard_id, segment.from, segment.to, &start, &end);
    scan.start = buffer_slice(&start);
    scan.end = buffer_slice(&end);
    status = store_cursor_open(inventory->options.store, &scan, &cursor);
    for (; status == STATUS_OK && cursor->valid; store_cursor_next(cursor)) {
        struct key_order key;
        status = key_parse_order(cursor->key, &key) ? visit(context, &key, cursor->value)
                                                    : STATUS_CHECKSUM;
    }
    if (status == STATUS_OK) {
        status = cursor->status;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

static enum status ledger_scan_block(const struct inventory *inventory,
                                     const struct ledger_block *block,
                                     ledger_visit_row *visit, void *context)
{
    struct key_order key = {.shard_id = inventory->options.shard_id,
                            .index = block->index,
                            .sub = LEDGER_SUB_MOVEMENTS};
    if (block->bytes.size > 0) {
        TRY(visit(context, &key, buffer_slice(&block->bytes)));
    }
    key.sub = LEDGER_SUB_HOLDS;
    return block->holds.size > 0 ? visit(context, &key, buffer_slice(&block->holds))
                                 : STATUS_OK;
}

enum status ledger_scan(const struct inventory *inventory, uint64_t from,
                        ledger_visit_row *visit, void *context)
{
    const struct list *blocks = &inventory->blocks, *node = blocks->previous;
    enum status status = STATUS_OK;
    uint64_t in_memory = LEDGER_INDEX_BASE;
    from = from > inventory->retention.ledger_floor ? from
                                                    : inventory->retention.ledger_floor;
    if (!list_empty(blocks)) {
        in_memory = LIST_ENTRY(blocks->next, const struct ledger_block, blocks)->index;
    }
    for (uint32_t i = 0;
         inventory->options.store != NULL && i <= inventory->ancestry.count; i++) {
        TRY(ledger_scan_store(inventory, ledger_segment(inventory, i, from, in_memory),
                              visit, context));
    }
    /* From the end, since that is where nearly all who ask have come to. */
    while (node != blocks &&
           LIST_ENTRY(node, const struct ledger_block, blocks)->index >= from) {
        node = node->previous;
    }
    for (node = node->next; status == STATUS_OK && node != blocks; node = node->next) {
        status = ledger_scan_block(inventory,
                                   LIST_ENTRY(node, const struct ledger_block, blocks),
                                   visit, context);
    }
    return status;
}

struct ledger_walk {
    struct ledger_page page;
    ledger_visit *visit;
    void *context;
};

static enum status ledger_walk_row(void *context, const struct key_order *key,
                                   struct slice row)
{
    struct ledger_walk *walk = context;
    if (key->sub != LEDGER_SUB_MOVEMENTS) {
        return STATUS_OK;
    }
    buffer_clear(&walk->page.bytes);
    buffer_append_slice(&walk->page.bytes, row);
    TRY(ledger_page_decode(&walk->page, key));
    return walk->visit(walk->context, &walk->page);
}

enum status ledger_walk(const struct inventory *inventory, uint64_t from,
                        ledger_visit *visit, void *context)
{
    struct ledger_walk walk = {.visit = visit, .context = context};
    enum status status;
    buffer_init(&walk.page.bytes);
    status = ledger_scan(inventory, from, ledger_walk_row, &walk);
    ledger_page_close(&walk.page);
    return status;
}

struct ledger_list {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct arena *arena;
    struct ledger_position from;
    uint32_t seen;
    struct inventory_movement *movements;
    uint32_t count;
    uint32_t size;
    struct ledger_position next; /* index 0: the end was reached */
    uint64_t indexed_from;       /* the walk stops there; 0: nowhere */
    bool indexed;                /* it has, and the index finds the rest */
};

static enum status ledger_list_visit(void *context, struct ledger_page *page)
{
    struct ledger_list *list = context;
    if (!list->indexed && list->indexed_from != 0 && page->index >= list->indexed_from) {
        list->indexed = true;
        return STATUS_CANCELLED;
    }
    for (size_t i = 0; i < page->count; i++) {
        const struct inventory_movement *movement = &page->movements[i];
        if (page->index == list->from.index && i < list->from.sub) {
            continue;
        }
        if (list->query->wanted.end_ms != 0 &&
            movement->log_ms >= list->query->wanted.end_ms) {
            return STATUS_CANCELLED; /* later ones are later still */
        }
        if (list->count == list->size || list->seen == READ_LINKS_MAX ||
            (list->count > 0 && list->arena->used_bytes > READ_ANSWER_BYTES_MAX)) {
            list->next = movement->position;
            return STATUS_CANCELLED; /* the page is full */
        }
        list->seen += !list->indexed;
        if (ledger_wanted(list->query, movement) &&
            ledger_owns(list->inventory, movement)) {
            ledger_copy(movement, list->arena, &list->movements[list->count++]);
        }
    }
    return STATUS_OK;
}

static enum status ledger_list_term(const struct inventory *inventory,
                                    struct ledger_list *list,
                                    struct ledger_search *search)
{
    struct ledger_page page = {.loaded = false};
    search->from = list->from.index;
    enum status status = ledger_index_find(inventory, search);
    buffer_init(&page.bytes);
    size_t work = 0;
    uint32_t i = 0;
    for (; status == STATUS_OK && i < search->count && work < READ_WORK_MAX; i++) {
        status = ledger_page_load_counted(&page, inventory, search->found[i], &work);
        status = status == STATUS_OK ? ledger_list_visit(list, &page) : status;
        status =
            status == STATUS_NOT_FOUND ? STATUS_OK : status; /* a collision of hashes */
    }
    if (status == STATUS_OK && (i < search->count || i == search->capacity)) {
        list->next = (struct ledger_position){.index = search->found[i - 1] + 1};
    }
    ledger_page_close(&page);
    return status;
}

/* Walks the part of the ledger that is older than the index, and searches the rest. */
static enum status ledger_list_fill(const struct inventory *inventory,
                                    struct ledger_list *list)
{
    uint64_t found[READ_INDEXED_MAX];
    struct ledger_search search = {.found = found, .capacity = READ_INDEXED_MAX};
    enum status status = STATUS_OK;
    list->indexed_from = ledger_query_term(inventory, list->query, &search);
    list->indexed = list->indexed_from == 1;
    if (!list->indexed) {
        status = ledger_walk(inventory, list->from.index, ledger_list_visit, list);
    }
    return list->indexed ? ledger_list_term(inventory, list, &search) : status;
}

static enum status ledger_block_in(const struct inventory *inventory,
                                   struct ledger_segment segment, bool last,
                                   uint64_t *out_index, int64_t *out_ms)
{
    struct store_cursor *cursor = NULL;
    struct store_scan scan = {.uncached = true, .descending = last};
    struct buffer start, end;
    struct ledger_reader reader;
    struct key_order key = {.sub = LEDGER_SUB_MOVEMENTS + 1};
    enum status status;
    buffer_init(&start);
    buffer_init(&end);
    key_bounds_order(segment.shard_id, segment.from, segment.to, &start, &end);
    scan.start = buffer_slice(&start);
    scan.end = buffer_slice(&end);
    status = store_cursor_open(inventory->options.store, &scan, &cursor);
    while (status == STATUS_OK && cursor->valid && key.sub != LEDGER_SUB_MOVEMENTS) {
        if (!key_parse_order(cursor->key, &key)) {
            status = STATUS_CHECKSUM;
        } else if (key.sub != LEDGER_SUB_MOVEMENTS) {
            store_cursor_next(cursor);
        }
    }
    if (status == STATUS_OK && !cursor->valid) {
        status = cursor->status == STATUS_OK ? STATUS_NOT_FOUND : cursor->status;
    }
    if (status == STATUS_OK) {
        status = ledger_reader_init(&reader, &key, cursor->value);
        *out_index = key.index;
        *out_ms = reader.log_ms;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

/* The first stored block at or behind `index`, or the last one. NOT_FOUND: none. */
static enum status ledger_block_at(const struct inventory *inventory, uint64_t index,
                                   bool last, uint64_t *out_index, int64_t *out_ms)
{
    enum status status = STATUS_NOT_FOUND;
    uint32_t own = inventory->ancestry.count;
    for (uint32_t i = 0; status == STATUS_NOT_FOUND && i <= own; i++) {
        const struct ledger_segment segment =
            ledger_segment(inventory, last ? own - i : i, index, LEDGER_INDEX_BASE);
        if (segment.from < segment.to) {
            status = ledger_block_in(inventory, segment, last, out_index, out_ms);
        }
    }
    return status;
}

/* The first index whose movements may be at this time or later: log time never falls. */
static enum status ledger_seek_time(const struct inventory *inventory, int64_t start_ms,
                                    uint64_t *out_index)
{
    uint64_t low = 0, high = 0, index = 0;
    int64_t log_ms = 0;
    enum status status = STATUS_NOT_FOUND;
    if (inventory->options.store != NULL) {
        status = ledger_block_at(inventory, 0, true, &high, &log_ms);
    }
    high++; /* behind every block that is stored */
    for (int i = 0; status == STATUS_OK && i < READ_SEEKS_MAX && low < high; i++) {
        uint64_t middle = low + (high - low) / 2;
        status = ledger_block_at(inventory, middle, false, &index, &log_ms);
        if (status == STATUS_NOT_FOUND || (status == STATUS_OK && log_ms >= start_ms)) {
            status = STATUS_OK;
            high = middle;
        } else {
            low = index + 1;
        }
    }
    *out_index = low;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status read_ledger(const struct inventory *inventory,
                        const struct inventory_query *query, struct arena *arena,
                        struct inventory_answer *out)
{
    struct ledger_list list = {.inventory = inventory,
                               .query = query,
                               .arena = arena,
                               .from = query->from,
                               .size = read_page_size(query)};
    enum status status;
    if (query->page_token.size != 0) {
        struct page_token token;
        TRY(token_decode(inventory, query->page_token, query->kind, &token));
        list.from.index = token.first;
        list.from.sub = (uint32_t)token.second;
    } else if (query->wanted.start_ms > 0) {
        uint64_t index;
        TRY(ledger_seek_time(inventory, query->wanted.start_ms, &index));
        if (index > list.from.index) {
            list.from = (struct ledger_position){.index = index};
        }
    }
    list.movements = memory_alloc(list.size * sizeof *list.movements);
    status = ledger_list_fill(inventory, &list);
    out->movements =
        arena_copy(arena, list.movements, list.count * sizeof *list.movements);
    free(list.movements);
    if (out->movements == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (status != STATUS_OK && status != STATUS_CANCELLED) {
        return status;
    }
    out->movement_count = list.count;
    if (list.next.index != 0) {
        out->next_page_token = token_encode(
            inventory, arena,
            &(struct page_token){
                .kind = query->kind, .first = list.next.index, .second = list.next.sub});
    }
    return STATUS_OK;
}

/* --- The audit --------------------------------------------------------------------------------- */

/* What the ledger alone says of one (SKU, location), or of one SKU's chain. */
struct audit_row {
    struct map_node node;
    struct slice sku_id;
    struct slice location_id; /* empty for the SKU's chain */
    int64_t buckets[STOCK_BUCKET_COUNT];
    struct ledger_position last;
    bool seen;
};

struct audit {
    const struct inventory *inventory;
    struct arena arena;
    struct map rows;
    struct inventory_audit_report report;
    uint64_t floor; /* not 0: a level begins with its oldest movement that is left */
};

static bool audit_equal(const struct map_node *node, const void *key)
{
    const struct audit_row *a = CONTAINER_OF(node, const struct audit_row, node);
    const struct audit_row *b = key;
    return slice_equal(a->sku_id, b->sku_id) &&
           slice_equal(a->location_id, b->location_id);
}

static struct audit_row *audit_row_get(struct audit *audit, struct slice sku_id,
                                       struct slice location_id)
{
    struct audit_row wanted = {.sku_id = sku_id, .location_id = location_id};
    uint64_t hash = hash64(sku_id, hash64(location_id, 1));
    struct map_node *node = map_find(&audit->rows, hash, audit_equal, &wanted);
    struct audit_row *row;
    if (node != NULL) {
        return CONTAINER_OF(node, struct audit_row, node);
    }
    row = arena_zalloc(&audit->arena, sizeof *row);
    row->sku_id = arena_slice(&audit->arena, sku_id);
    row->location_id = arena_slice(&audit->arena, location_id);
    map_insert(&audit->rows, &row->node, hash);
    return row;
}

static void audit_mismatch(struct audit *audit, struct slice sku_id,
                           struct slice location_id)
{
    if (audit->report.mismatches++ == 0) {
        audit->report.sku_id = arena_slice(&audit->arena, sku_id);
        audit->report.location_id = arena_slice(&audit->arena, location_id);
    }
}

static void audit_leg(struct audit *audit, struct slice sku_id,
                      const struct inventory_leg *leg)
{
    struct audit_row *level = audit_row_get(audit, sku_id, leg->location_id);
    if ((level->seen || audit->floor == 0) &&
        memcmp(level->buckets, leg->before, sizeof level->buckets) != 0) {
        audit_mismatch(audit, sku_id, leg->location_id);
    }
    level->seen = true;
    memcpy(level->buckets, leg->after, sizeof level->buckets);
}

static enum status audit_visit(void *context, struct ledger_page *page)
{
    struct audit *audit = context;
    for (size_t i = 0; i < page->count; i++) {
        const struct inventory_movement *movement = &page->movements[i];
        if (!ledger_owns(audit->inventory, movement)) {
            continue;
        }
        struct audit_row *level =
            audit_row_get(audit, movement->sku_id, movement->location_id);
        struct audit_row *chain =
            audit_row_get(audit, movement->sku_id, slice_of(NULL, 0));
        bool linked = movement->sequence == 1
                          ? movement->previous.index == 0
                          : movement->previous.shard_id == chain->last.shard_id &&
                                movement->previous.index == chain->last.index &&
                                movement->previous.sub == chain->last.sub;
        if (!linked && movement->previous.index >= audit->floor) {
            audit->report.broken_links++;
        }
        if ((level->seen || audit->floor == 0) &&
            memcmp(level->buckets, movement->before, sizeof level->buckets) != 0) {
            audit_mismatch(audit, movement->sku_id, movement->location_id);
        }
        level->seen = true;
        memcpy(level->buckets, movement->after, sizeof level->buckets);
        if (movement->to.location_id.size != 0) {
            audit_leg(audit, movement->sku_id, &movement->to);
        }
        chain->last = movement->position;
        audit->report.movements++;
    }
    return STATUS_OK;
}

/* Every level against the ledger's word; what is left over must be 0. */
static void audit_levels(struct audit *audit, const struct inventory *inventory)
{
    const int64_t nothing[STOCK_BUCKET_COUNT] = {0};
    for (const struct table_node *node = table_next(&inventory->skus, NULL); node != NULL;
         node = table_next(&inventory->skus, node)) {
        const struct sku_row *sku = CONTAINER_OF(node, const struct sku_row, node);
        for (uint32_t i = 0; i < sku->level_count; i++) {
            const struct level_row *level = sku->levels[i];
            struct audit_row *row =
                audit_row_get(audit, node->id, level->location->node.id);
            if (level->movement.index >= audit->floor &&
                memcmp(row->buckets, level->buckets, sizeof row->buckets) != 0) {
                audit_mismatch(audit, node->id, level->location->node.id);
            }
            memcpy(row->buckets, nothing, sizeof nothing);
            audit->report.levels++;
        }
    }
    for (struct map_node *node = map_next(&audit->rows, NULL); node != NULL;
         node = map_next(&audit->rows, node)) {
        const struct audit_row *row = CONTAINER_OF(node, const struct audit_row, node);
        if (memcmp(row->buckets, nothing, sizeof nothing) != 0) {
            audit_mismatch(audit, row->sku_id, row->location_id);
        }
    }
}

enum status inventory_audit(const struct inventory *inventory, struct arena *arena,
                            struct inventory_audit_report *out_report)
{
    struct audit audit = {.inventory = inventory,
                          .floor = inventory->retention.ledger_floor};
    enum status status;
    arena_init(&audit.arena, NULL, 0, 0);
    map_init(&audit.rows);
    status = ledger_walk(inventory, 0, audit_visit, &audit);
    status =
        status == STATUS_OK ? hold_audit(inventory, &audit.report.holds_untold) : status;
    if (status == STATUS_OK) {
        audit_levels(&audit, inventory);
        *out_report = audit.report;
        out_report->sku_id = arena_slice(arena, audit.report.sku_id);
        out_report->location_id = arena_slice(arena, audit.report.location_id);
    }
    map_close(&audit.rows);
    arena_close(&audit.arena);
    return status;
}
