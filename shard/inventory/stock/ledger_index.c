/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/inventory_private.h"

enum {
    INDEX_SWEEP_ROWS_MAX = 8192, /* looked at per flush */
};

static const uint64_t INDEX_TERM_MASK = (UINT64_C(1) << 47) - 1;
static const uint64_t INDEX_LOG_END = (UINT64_C(1) << 48) - 1;

uint64_t ledger_term(const struct inventory *inventory, enum ledger_term_kind kind,
                     struct slice text)
{
    return hash64(text, inventory->options.hash_seed + kind) & INDEX_TERM_MASK;
}

uint64_t ledger_term_of_lot(const struct inventory *inventory, struct slice name)
{
    return lot_block_hash(inventory, name) & INDEX_TERM_MASK;
}

uint64_t ledger_term_of_order(const struct inventory *inventory,
                              struct inventory_hold_id id)
{
    uint8_t bytes[16];
    store_be64(bytes, id.anchor);
    store_be64(bytes + 8, id.unique);
    return ledger_term(inventory, LEDGER_TERM_ORDER, slice_of(bytes, sizeof bytes));
}

struct key_order ledger_index_key(const struct inventory *inventory, uint64_t term,
                                  uint64_t index)
{
    return (struct key_order){.shard_id = inventory->options.shard_id,
                              .index =
                                  LEDGER_INDEX_BASE | term << 16 | (index >> 32 & 0xffff),
                              .sub = (uint32_t)index};
}

void ledger_index_add(struct inventory *inventory, uint64_t term)
{
    struct ledger_block *block = ledger_block_open(inventory);
    void *terms = block->terms;
    if (block->term_count > 0 && block->terms[block->term_count - 1] == term) {
        return; /* the lines of one hold, or of one delivery */
    }
    memory_reserve(&terms, &block->term_capacity, block->term_count + 1, sizeof term);
    block->terms = terms;
    block->terms[block->term_count++] = term;
    inventory->dirty_bytes += KEY_ORDER_BYTES;
}

static void index_find_memory(const struct inventory *inventory,
                              struct ledger_search *search)
{
    const struct list *blocks = &inventory->blocks;
    for (const struct list *node = search->descending ? blocks->previous : blocks->next;
         node != blocks && search->count < search->capacity;
         node = search->descending ? node->previous : node->next) {
        const struct ledger_block *block =
            LIST_ENTRY(node, const struct ledger_block, blocks);
        size_t at = 0;
        if (block->index < inventory->retention.ledger_floor) {
            continue;
        }
        if (search->descending ? block->index > search->from
                               : block->index < search->from) {
            continue;
        }
        while (at < block->term_count && block->terms[at] != search->term) {
            at++;
        }
        if (at < block->term_count) {
            search->found[search->count++] = block->index;
        }
    }
}

static uint64_t index_entry_of(const struct key_order *key)
{
    return (key->index & 0xffff) << 32 | key->sub;
}

void ledger_index_sweep(struct inventory *inventory, struct store_batch *batch)
{
    struct retention *retention = &inventory->retention;
    struct buffer *resume = &retention->sweep_key;
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    struct key_order key;
    if (resume->size == 0 && retention->floor_swept == retention->ledger_floor) {
        return;
    }
    key_bounds_order(inventory->options.shard_id, LEDGER_INDEX_BASE, 0, &start, &end);
    if (resume->size == 0) {
        retention->floor_swept = retention->ledger_floor;
    } else {
        buffer_clear(&start);
        buffer_append_slice(&start, buffer_slice(resume));
    }
    const struct store_scan scan = {
        .start = buffer_slice(&start), .end = buffer_slice(&end), .uncached = true};
    /* After a failure the next pass meets these rows again. */
    bool open = store_cursor_open(inventory->options.store, &scan, &cursor) == STATUS_OK;
    for (unsigned rows = 0; open && cursor->valid && rows < INDEX_SWEEP_ROWS_MAX;
         rows++) {
        if (key_parse_order(cursor->key, &key) &&
            index_entry_of(&key) < retention->ledger_floor) {
            store_batch_delete(batch, cursor->key);
        }
        store_cursor_next(cursor);
    }
    buffer_clear(resume);
    if (open && cursor->valid) {
        buffer_append_slice(resume, cursor->key);
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
}

static enum status index_find_segment(const struct inventory *inventory,
                                      struct ledger_search *search,
                                      struct ledger_segment segment)
{
    if (segment.from >= segment.to || search->count == search->capacity) {
        return STATUS_OK;
    }
    struct key_order first = ledger_index_key(inventory, search->term, segment.from);
    struct key_order last = ledger_index_key(inventory, search->term, segment.to);
    first.shard_id = last.shard_id = segment.shard_id;
    struct store_cursor *cursor = NULL;
    struct buffer start, end;
    buffer_init(&start);
    buffer_init(&end);
    key_append_order(&start, &first);
    key_append_order(&end, &last);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end),
                                    .descending = search->descending};
    enum status status = store_cursor_open(inventory->options.store, &scan, &cursor);
    while (status == STATUS_OK && cursor->valid && search->count < search->capacity) {
        struct key_order key;
        if (key_parse_order(cursor->key, &key)) {
            search->found[search->count++] = index_entry_of(&key);
            store_cursor_next(cursor);
        } else {
            status = STATUS_CHECKSUM;
        }
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

/* Log indexes in [low, high). */
static enum status index_find_stored(const struct inventory *inventory,
                                     struct ledger_search *search, uint64_t low,
                                     uint64_t high)
{
    uint32_t own = inventory->ancestry.count;
    low =
        low > inventory->retention.ledger_floor ? low : inventory->retention.ledger_floor;
    for (uint32_t i = 0; inventory->options.store != NULL && i <= own; i++) {
        TRY(index_find_segment(
            inventory, search,
            ledger_segment(inventory, search->descending ? own - i : i, low, high)));
    }
    return STATUS_OK;
}

enum status ledger_index_find(const struct inventory *inventory,
                              struct ledger_search *search)
{
    uint64_t stored_end = INDEX_LOG_END;
    if (!list_empty(&inventory->blocks)) {
        stored_end =
            LIST_ENTRY(inventory->blocks.next, const struct ledger_block, blocks)->index;
    }
    search->count = 0;
    if (search->descending) {
        index_find_memory(inventory, search);
        return index_find_stored(inventory, search, 0,
                                 search->from < stored_end ? search->from + 1
                                                           : stored_end);
    }
    TRY(index_find_stored(inventory, search, search->from, stored_end));
    index_find_memory(inventory, search);
    return STATUS_OK;
}

/* The range shrinks to the terms that would be better than the one found. */
struct term_search {
    uint64_t low;
    uint64_t high;
    bool highest;
    bool found;
};

static void term_search_offer(struct term_search *search, uint64_t term)
{
    if (term >= search->low && term < search->high) {
        search->low = search->highest ? term + 1 : search->low;
        search->high = search->highest ? search->high : term;
        search->found = true;
    }
}

static enum status term_search_stored(const struct inventory *inventory,
                                      uint64_t shard_id, struct term_search *search)
{
    struct key_order key = ledger_index_key(inventory, search->low, 0);
    struct key_order last = ledger_index_key(inventory, search->high, 0);
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    key.shard_id = last.shard_id = shard_id;
    key_append_order(&start, &key);
    key_append_order(&end, &last);
    const struct store_scan scan = {.start = buffer_slice(&start),
                                    .end = buffer_slice(&end),
                                    .descending = search->highest};
    enum status status = store_cursor_open(inventory->options.store, &scan, &cursor);
    if (status == STATUS_OK && cursor->valid && key_parse_order(cursor->key, &key)) {
        term_search_offer(search, key.index >> 16 & INDEX_TERM_MASK);
    } else if (status == STATUS_OK) {
        status = cursor->valid ? STATUS_CHECKSUM : cursor->status;
    }
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

enum status ledger_index_find_term(const struct inventory *inventory, uint64_t low,
                                   uint64_t high, bool highest, uint64_t *out_term)
{
    struct term_search search = {.low = low, .high = high, .highest = highest};
    for (const struct list *node = inventory->blocks.next; node != &inventory->blocks;
         node = node->next) {
        const struct ledger_block *block =
            LIST_ENTRY(node, const struct ledger_block, blocks);
        for (size_t i = 0; i < block->term_count; i++) {
            term_search_offer(&search, block->terms[i]);
        }
    }
    for (uint32_t i = 0; inventory->options.store != NULL &&
                         i <= inventory->ancestry.count && search.low < search.high;
         i++) {
        TRY(term_search_stored(
            inventory, ledger_segment(inventory, i, 0, INDEX_LOG_END).shard_id, &search));
    }
    *out_term = highest ? search.low - 1 : search.high;
    return search.found ? STATUS_OK : STATUS_NOT_FOUND;
}
