/* SPDX-License-Identifier: Apache-2.0 */
/* A shard lists its open orders, and then the ended ones (order_index.h). So an order that ends or changes
 * between two pages may be listed twice, but is not missed. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

enum {
    SEARCH_LINES_MAX = 8192,  /* looked at for one page */
    SEARCH_ENTRIES_MAX = 128, /* of the ledger, found through the index */
    SEARCH_SEEK_LINES = 32,   /* that cost as much as a read of the store */
    SEARCH_BYTES_MAX = 1 << 20,
};

/* page_token.first; `second` is then a sequence or a log index, or 0 at the phase's start. */
enum search_phase {
    SEARCH_OPEN,
    SEARCH_ENDED, /* in the order of the ledger */
    SEARCH_OVER,
    SEARCH_FULFILLED, /* by the terms of level 4, as is the next */
    SEARCH_CANCELLED,
    SEARCH_UNINDEXED, /* newest first; otherwise SEARCH_ENDED begins with these */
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
    uint64_t time_term;  /* being read, or 0; page_token.id has it */
    /* The first entries with the terms of these feature levels, or LEDGER_INDEX_BASE. */
    uint64_t level_3_from;
    uint64_t level_4_from;
};

static bool search_full(const struct search *search)
{
    return search->count == search->size || search->lines >= SEARCH_LINES_MAX ||
           search->arena->used_bytes - search->bytes_before > SEARCH_BYTES_MAX;
}

static bool search_in_period(const struct inventory_query *query, int64_t create_ms)
{
    return create_ms >= query->wanted.start_ms &&
           (query->wanted.end_ms == 0 || create_ms < query->wanted.end_ms);
}

/* A kit is where its parts are. */
static bool search_line_has(const struct inventory_hold *hold,
                            const struct inventory_hold_line *line, struct slice sku_id)
{
    return slice_equal(line->sku_id, sku_id) ||
           (line->kit_role >= KIT_ROLE_PART &&
            slice_equal(hold->lines[line->kit_role - KIT_ROLE_PART].sku_id, sku_id));
}

/* Some line has the SKU at the location, if the query names either. An order is ready if none of its open units
 * there is backordered; the RPC handler checks their levels. */
static bool search_matches(const struct inventory_query *query,
                           const struct inventory_hold *hold)
{
    bool has = query->sku_count == 0 && query->location_count == 0;
    bool open = false, waits = false;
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
           search_in_period(query, hold->create_ms) &&
           (query->wanted.reference.size == 0 ||
            slice_equal(hold->reference, query->wanted.reference) ||
            slice_equal(order_details_head(hold->details).number,
                        query->wanted.reference));
}

static void search_add(struct search *search, const struct inventory_hold *hold)
{
    struct inventory_hold_event copy;
    hold_event_copy(&(struct inventory_hold_event){.hold = *hold}, search->arena, &copy);
    search->holds[search->count++] = copy.hold;
}

/* Like every phase, it returns CANCELLED when the page is full, and OK at its end. */
static enum status search_open(struct search *search)
{
    const struct inventory *inventory = search->inventory;
    const bool backwards = search->query->newest_first;
    uint64_t term = order_index_term(inventory, search->query);
    while (!search_full(search)) {
        uint64_t at = search->next.second;
        const struct hold_row *row =
            backwards
                ? order_index_previous(inventory, term, at > 0 ? at - 1 : UINT64_MAX)
                : order_index_next(inventory, term, at > 0 ? at : 1);
        struct inventory_hold hold;
        if (row == NULL) {
            return STATUS_OK;
        }
        search->next.second = row->sequence + !backwards;
        if (!search_in_period(search->query, row->create_ms)) {
            search->lines++;
            continue;
        }
        view_hold(row, &search->scratch, &hold);
        if (search_matches(search->query, &hold)) {
            search_add(search, &hold);
        }
        search->lines += hold.line_count;
        arena_reset(&search->scratch);
    }
    return STATUS_CANCELLED;
}

/* Lists the order as it is now, unless another event stands for it or it has been reopened. */
static enum status search_add_ended(struct search *search,
                                    const struct inventory_hold_event *event)
{
    const struct inventory_hold *ended = &event->hold;
    const struct hold_row *row = state_hold_find(search->inventory, ended->hold_id);
    struct inventory_hold_event last = *event;
    enum status status =
        order_last_ended(search->inventory, ended->hold_id, &search->scratch, &last);
    search->lines += SEARCH_SEEK_LINES;
    TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    bool stands = last.position.index >= search->level_4_from
                      ? last.position.index == event->position.index &&
                            last.position.sub == event->position.sub
                      : order_event_ends(event->kind);
    if (row != NULL) {
        view_hold(row, &search->scratch, &last.hold);
    }
    if (stands && last.hold.end_ms == ended->end_ms && last.hold.state == ended->state) {
        search_add(search, &last.hold);
    }
    return STATUS_OK;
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
        if (order_state_ended(event.hold.state) &&
            (search->time_term == 0 ||
             search->time_term ==
                 order_index_time_term(event.hold.state, event.hold.create_ms)) &&
            state_owns(search->inventory, event.hold.hold_id.anchor) &&
            search_matches(search->query, &event.hold)) {
            status = search_add_ended(search, &event);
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
static enum status search_first_entry(const struct search *search, uint64_t *out_index)
{
    struct ledger_position from = {.index = LEDGER_FIRST_INDEX};
    struct feed_block first = {.found = false};
    int64_t start_ms = search->query->wanted.start_ms;
    TRY(feed_first(search->inventory, from.index, &first));
    if (first.found && first.log_ms < start_ms) {
        TRY(feed_oldest(search->inventory, first.index, start_ms, &from));
    }
    *out_index = from.index;
    return STATUS_OK;
}

/* Reads the entries in [low, high) that have the term, from the search's place. */
static enum status search_term(struct search *search, uint64_t term, uint64_t low,
                               uint64_t high)
{
    const bool backwards = search->query->newest_first;
    const uint64_t start = backwards ? high - 1 : low;
    uint64_t found[SEARCH_ENTRIES_MAX];
    struct ledger_search entries = {.term = term,
                                    .from = search->next.second != 0 ? search->next.second
                                                                     : start,
                                    .descending = backwards,
                                    .found = found,
                                    .capacity = SEARCH_ENTRIES_MAX};
    TRY(low < high ? ledger_index_find(search->inventory, &entries) : STATUS_OK);
    for (uint32_t i = 0; i < entries.count; i++) {
        if (found[i] < low || found[i] >= high) {
            return STATUS_OK;
        }
        search->next_event = found[i] == search->next.second ? search->next_event : 0;
        search->next.second = found[i];
        if (i + 1 == SEARCH_ENTRIES_MAX) {
            return STATUS_CANCELLED;
        }
        search->lines += SEARCH_SEEK_LINES;
        TRY(search_scan(search, found[i] + 1));
    }
    return STATUS_OK;
}

/* A reference or a SKU is taken to be rarer than a period, and a period rarer than a location. */
static bool search_by_time(const struct inventory_query *query)
{
    return query->wanted.reference.size == 0 && query->sku_count == 0 &&
           (query->newest_first || query->wanted.start_ms != 0 ||
            query->wanted.end_ms != 0);
}

/* Whether one ended state is wanted. A location is taken to be rarer than a fulfilled order. */
static bool search_by_state(const struct inventory_query *query)
{
    return query->wanted.reference.size == 0 && query->sku_count == 0 &&
           ((query->order_states >> HOLD_STATE_FULFILLED & 1) == 0 ||
            ((query->order_states >> HOLD_STATE_CANCELLED & 1) == 0 &&
             query->location_count == 0));
}

static enum status search_unindexed(struct search *search)
{
    TRY(search->next.second == 0 ? search_first_entry(search, &search->next.second)
                                 : STATUS_OK);
    return search->next.second < search->level_3_from
               ? search_scan(search, search->level_3_from)
               : STATUS_OK;
}

/* Reads what search_state does not. The level may have risen within the first entry of level 4. */
static enum status search_ended(struct search *search)
{
    const struct inventory_query *query = search->query;
    uint64_t low = 0;
    uint64_t high = search_by_time(query) || search_by_state(query)
                        ? search->level_4_from + 1
                        : LEDGER_INDEX_BASE;
    TRY(query->newest_first ? search_first_entry(search, &low)
                            : search_unindexed(search));
    if (search->level_3_from == LEDGER_INDEX_BASE) {
        return STATUS_OK;
    }
    return search_term(search, order_index_term(search->inventory, query), low, high);
}

static enum status search_period(struct search *search, enum hold_state state)
{
    const struct inventory_query *query = search->query;
    uint64_t low = order_index_time_term(state, query->wanted.start_ms);
    uint64_t high =
        order_index_time_term(state, query->wanted.end_ms > 0 ? query->wanted.end_ms - 1
                                                              : INT64_MAX) +
        1;
    do {
        if (search->time_term != 0) {
            TRY(search->time_term >= low
                    ? search_term(search, search->time_term, search->level_4_from + 1,
                                  LEDGER_INDEX_BASE)
                    : STATUS_OK);
            low = query->newest_first ? low : search->time_term + 1;
            high = query->newest_first ? search->time_term : high;
        }
        enum status status = ledger_index_find_term(
            search->inventory, low, high, query->newest_first, &search->time_term);
        if (status != STATUS_OK) {
            return status == STATUS_NOT_FOUND ? STATUS_OK : status;
        }
        search->next.second = search->next_event = 0;
        search->lines += 2 * (size_t)SEARCH_SEEK_LINES;
    } while (!search_full(search));
    return STATUS_CANCELLED;
}

static enum status search_state(struct search *search, enum hold_state state)
{
    if ((search->query->order_states >> state & 1) == 0 ||
        search->level_4_from == LEDGER_INDEX_BASE) {
        return STATUS_OK;
    }
    if (search_by_time(search->query)) {
        return search_period(search, state);
    }
    return search_by_state(search->query)
               ? search_term(search, order_index_state_term(search->inventory, state),
                             search->level_4_from + 1, LEDGER_INDEX_BASE)
               : STATUS_OK;
}

/* Lowers the index to the first entry with the term. */
static enum status search_first_with(const struct inventory *inventory, uint64_t term,
                                     uint64_t *index)
{
    uint64_t first = LEDGER_INDEX_BASE;
    TRY(ledger_index_find(inventory, &(struct ledger_search){
                                         .term = term, .found = &first, .capacity = 1}));
    *index = first < *index ? first : *index;
    return STATUS_OK;
}

static enum status search_find_levels(struct search *search)
{
    const struct inventory *inventory = search->inventory;
    search->level_3_from = search->level_4_from = LEDGER_INDEX_BASE;
    TRY(search_first_with(inventory, order_index_term(inventory, NULL),
                          &search->level_3_from));
    TRY(search_first_with(inventory,
                          order_index_state_term(inventory, HOLD_STATE_FULFILLED),
                          &search->level_4_from));
    return search_first_with(inventory,
                             order_index_state_term(inventory, HOLD_STATE_CANCELLED),
                             &search->level_4_from);
}

/* Finishes the current phase, and chooses the next. */
static enum status search_step(struct search *search)
{
    const struct inventory_query *query = search->query;
    const unsigned open = 1U << HOLD_STATE_COMMITTED;
    enum search_phase next = SEARCH_OVER;
    if (search->next.first != SEARCH_OPEN && search->level_3_from == 0) {
        TRY(search_find_levels(search));
    }
    switch (search->next.first) {
    case SEARCH_OPEN:
        TRY(query->order_states & open ? search_open(search) : STATUS_OK);
        if (!query->ready && query->order_states != open) {
            next = query->newest_first ? SEARCH_FULFILLED : SEARCH_ENDED;
        }
        break;
    case SEARCH_ENDED:
        TRY(search_ended(search));
        next = query->newest_first ? SEARCH_UNINDEXED : SEARCH_FULFILLED;
        break;
    case SEARCH_FULFILLED:
        TRY(search_state(search, HOLD_STATE_FULFILLED));
        next = SEARCH_CANCELLED;
        break;
    case SEARCH_CANCELLED:
        TRY(search_state(search, HOLD_STATE_CANCELLED));
        next = query->newest_first ? SEARCH_ENDED : SEARCH_OVER;
        break;
    case SEARCH_UNINDEXED:
        TRY(search_unindexed(search));
        break;
    default:
        return STATUS_BAD_TOKEN;
    }
    search->next.first = next;
    search->next.second = search->time_term = search->next_event = 0;
    return STATUS_OK;
}

enum status order_search(const struct inventory *inventory,
                         const struct inventory_query *query, struct arena *arena,
                         struct inventory_answer *out)
{
    uint8_t time_term[sizeof(uint64_t)];
    struct search search = {.inventory = inventory,
                            .query = query,
                            .arena = arena,
                            .size = read_page_size(query),
                            .next = {.kind = query->kind, .first = SEARCH_OPEN}};
    enum status status = STATUS_OK;
    if (query->page_token.size > 0) {
        TRY(token_decode(inventory, query->page_token, query->kind, &search.next));
    }
    search.next_event = (uint32_t)(search.next.first >> 32);
    search.next.first &= UINT32_MAX;
    search.time_term =
        search.next.id.size == sizeof time_term ? load_be64(search.next.id.data) : 0;
    search.holds = memory_alloc(search.size * sizeof *search.holds);
    search.bytes_before = arena->used_bytes;
    arena_init(&search.scratch, NULL, 0, 0);
    while (status == STATUS_OK && search.next.first != SEARCH_OVER) {
        status = search_step(&search);
    }
    out->holds = arena_copy(arena, search.holds, search.count * sizeof *search.holds);
    out->hold_count = search.count;
    free(search.holds);
    arena_close(&search.scratch);
    if (search.next.first != SEARCH_OVER) {
        search.next.first |= (uint64_t)search.next_event << 32;
        store_be64(time_term, search.time_term);
        search.next.id =
            slice_of(time_term, search.time_term != 0 ? sizeof time_term : 0);
        out->next_page_token = token_encode(inventory, arena, &search.next);
    }
    TRY(status == STATUS_CANCELLED ? STATUS_OK : status);
    return out->holds != NULL || search.count == 0 ? STATUS_OK : STATUS_TOO_LARGE;
}
