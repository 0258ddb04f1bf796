/* SPDX-License-Identifier: Apache-2.0 */
/* A shard lists its open orders by creation, and then the ended ones by their end. So an order that ends
 * between two pages may be listed twice, but is never missed. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    SEARCH_LINES_MAX = 8192,  /* looked at for one page */
    SEARCH_ENTRIES_MAX = 128, /* of the ledger, found through the index */
    SEARCH_SEEK_LINES = 32,   /* that cost as much as a read of the store */
    SEARCH_BYTES_MAX = 1 << 20,
};

/* page_token.first; `second` is then a sequence or a log index. */
enum search_phase {
    SEARCH_OPEN,
    SEARCH_ENDED,
    SEARCH_OVER,
};

struct search {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct arena *arena;
    struct arena scratch;
    struct inventory_hold *holds;
    uint32_t count;
    uint32_t size;
    size_t lines;
    size_t bytes_before;
    struct page_token next;
    uint32_t next_event; /* of the entry; page_token.first has it above the phase */
    uint64_t end;        /* of the entries that a scan reads */
};

static bool search_full(const struct search *search)
{
    return search->count == search->size || search->lines >= SEARCH_LINES_MAX ||
           search->arena->used_bytes - search->bytes_before > SEARCH_BYTES_MAX;
}

/* A kit is where its parts are. */
static bool search_line_has(const struct inventory_hold *hold,
                            const struct inventory_hold_line *line, struct slice sku_id)
{
    return slice_equal(line->sku_id, sku_id) ||
           (line->kit_role >= KIT_ROLE_PART &&
            slice_equal(hold->lines[line->kit_role - KIT_ROLE_PART].sku_id, sku_id));
}

/* Some line has the SKU at the location. An order is ready if none of its open units there is
 * backordered; the RPC handler checks their levels. */
static bool search_matches(const struct inventory_query *query,
                           const struct inventory_hold *hold)
{
    bool has = false, open = false, waits = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        if (line->granted > 0 &&
            (query->location_count == 0 ||
             slice_equal(line->location_id, query->location_ids[0]))) {
            has = has || query->sku_count == 0 ||
                  search_line_has(hold, line, query->sku_ids[0]);
            open = open || line->granted > line->shipped + line->cancelled;
            waits = waits || line->backordered > 0;
        }
    }
    return has && (query->order_states >> hold->state & 1) &&
           (!query->ready || (open && !waits)) &&
           hold->create_ms >= query->wanted.start_ms &&
           (query->wanted.end_ms == 0 || hold->create_ms < query->wanted.end_ms) &&
           (query->wanted.reference.size == 0 ||
            slice_equal(hold->reference, query->wanted.reference));
}

static void search_add(struct search *search, const struct inventory_hold *hold)
{
    struct inventory_hold_event copy;
    hold_event_copy(&(struct inventory_hold_event){.hold = *hold}, search->arena, &copy);
    search->holds[search->count++] = copy.hold;
}

static void search_open(struct search *search)
{
    uint64_t term = order_index_term(search->inventory, search->query);
    while (!search_full(search)) {
        const struct hold_row *row = order_index_next(
            search->inventory, term, search->next.second > 0 ? search->next.second : 1);
        struct inventory_hold hold;
        if (row == NULL) {
            search->next.first = SEARCH_ENDED;
            search->next.second = 0;
            return;
        }
        view_hold(row, &search->scratch, &hold);
        if (search_matches(search->query, &hold)) {
            search_add(search, &hold);
        }
        search->lines += hold.line_count;
        search->next.second = row->sequence + 1;
        arena_reset(&search->scratch);
    }
}

/* Lists the order as it is now, unless an undone shipment has reopened it since. */
static enum status search_add_ended(struct search *search,
                                    const struct inventory_hold *ended)
{
    struct inventory_hold now;
    enum status status =
        order_read(search->inventory, ended->hold_id, &search->scratch, &now, NULL);
    search->lines += SEARCH_SEEK_LINES;
    if (status == STATUS_NOT_FOUND) {
        search_add(search, ended);
    } else if (status == STATUS_OK && now.end_ms == ended->end_ms &&
               now.state == ended->state) {
        search_add(search, &now);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status search_visit(void *context, const struct key_order *key,
                                struct slice row)
{
    struct search *search = context;
    struct inventory_hold_event event;
    struct hold_events events;
    enum status status = STATUS_OK;
    if (key->index >= search->end) {
        return STATUS_NOT_FOUND;
    }
    search->next_event = key->index == search->next.second ? search->next_event : 0;
    search->next.second = key->index;
    if (key->sub != LEDGER_SUB_HOLDS) {
        return ++search->lines >= SEARCH_LINES_MAX ? STATUS_CANCELLED : STATUS_OK;
    }
    TRY(hold_events_init(&events, key, row));
    while (status == STATUS_OK &&
           (status = hold_events_next(&events, &search->scratch, &event)) == STATUS_OK) {
        if (event.position.sub < search->next_event) {
            continue;
        }
        if (search_full(search)) {
            return STATUS_CANCELLED;
        }
        search->next_event++;
        search->lines += event.hold.line_count;
        if ((event.kind == HOLD_EVENT_FULFILLED || event.kind == HOLD_EVENT_CANCELLED) &&
            state_owns(search->inventory, event.hold.hold_id.anchor) &&
            search_matches(search->query, &event.hold)) {
            status = search_add_ended(search, &event.hold);
        }
    }
    arena_reset(&search->scratch);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Reads the entries from the search's place up to `end`. CANCELLED: the page is full. */
static enum status search_scan(struct search *search, uint64_t end)
{
    search->end = end;
    enum status status =
        ledger_scan(search->inventory, search->next.second, search_visit, search);
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    search->next.second = end;
    search->next_event = 0;
    return STATUS_OK;
}

/* An order ends after it was created, so earlier entries can be skipped. */
static enum status search_begin_ended(struct search *search)
{
    struct ledger_position from = {.index = LEDGER_FIRST_INDEX};
    struct feed_block first = {.found = false};
    int64_t start_ms = search->query->wanted.start_ms;
    TRY(feed_first(search->inventory, from.index, &first));
    if (first.found && first.log_ms < start_ms) {
        TRY(feed_oldest(search->inventory, first.index, start_ms, &from));
    }
    search->next.second = from.index;
    return STATUS_OK;
}

static enum status search_ended(struct search *search)
{
    const struct inventory *inventory = search->inventory;
    uint64_t found[SEARCH_ENTRIES_MAX];
    struct ledger_search entries = {
        .term = order_index_term(inventory, NULL), .found = found, .capacity = 1};
    TRY(search->next.second == 0 ? search_begin_ended(search) : STATUS_OK);
    TRY(ledger_index_find(inventory, &entries));
    uint64_t indexed_from = entries.count > 0 ? found[0] : LEDGER_INDEX_BASE;
    TRY(search->next.second < indexed_from ? search_scan(search, indexed_from)
                                           : STATUS_OK);
    if (entries.count > 0) {
        entries.term = order_index_term(inventory, search->query);
        entries.from = search->next.second;
        entries.capacity = SEARCH_ENTRIES_MAX;
        TRY(ledger_index_find(inventory, &entries));
    }
    for (uint32_t i = 0; i < entries.count; i++) {
        search->next_event = found[i] == search->next.second ? search->next_event : 0;
        search->next.second = found[i];
        search->lines += SEARCH_SEEK_LINES;
        TRY(search_scan(search, found[i] + 1));
    }
    search->next.first = entries.count < SEARCH_ENTRIES_MAX ? SEARCH_OVER : SEARCH_ENDED;
    return STATUS_OK;
}

enum status order_search(const struct inventory *inventory,
                         const struct inventory_query *query, struct arena *arena,
                         struct inventory_answer *out)
{
    const unsigned open = 1U << HOLD_STATE_COMMITTED;
    struct search search = {
        .inventory = inventory,
        .query = query,
        .arena = arena,
        .size = read_page_size(query),
        .next = {.kind = query->kind,
                 .first = query->order_states & open ? SEARCH_OPEN : SEARCH_ENDED}};
    enum status status = STATUS_OK;
    if (query->page_token.size > 0) {
        TRY(token_decode(inventory, query->page_token, query->kind, &search.next));
    }
    search.next_event = (uint32_t)(search.next.first >> 32);
    search.next.first &= UINT32_MAX;
    search.holds = memory_alloc(search.size * sizeof *search.holds);
    search.bytes_before = arena->used_bytes;
    arena_init(&search.scratch, NULL, 0, 0);
    if (search.next.first == SEARCH_OPEN) {
        search_open(&search);
    }
    if (search.next.first == SEARCH_ENDED &&
        (query->ready || query->order_states == open)) {
        search.next.first = SEARCH_OVER;
    } else if (search.next.first == SEARCH_ENDED) {
        status = search_ended(&search);
    }
    out->holds = arena_copy(arena, search.holds, search.count * sizeof *search.holds);
    out->hold_count = search.count;
    free(search.holds);
    arena_close(&search.scratch);
    if (search.next.first != SEARCH_OVER) {
        search.next.first |= (uint64_t)search.next_event << 32;
        out->next_page_token = token_encode(inventory, arena, &search.next);
    }
    TRY(status == STATUS_CANCELLED ? STATUS_OK : status);
    return out->holds != NULL || search.count == 0 ? STATUS_OK : STATUS_TOO_LARGE;
}
