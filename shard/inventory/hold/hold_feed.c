/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What became of holds: told by their home when it has decided, one row per entry beside
 * that of the movements:
 *
 *     version, zigzag log_ms, event...
 *     event: kind, flags, be64 anchor, be64 unique, bytes owner, bytes reference,
 *            [bytes channel], zigzag create_ms, expire_ms, end_ms, varint lines, line...
 *     line:  bytes sku_id, bytes location_id, varint quantity, varint granted,
 *            [u8 fulfilled] [varint shipped, cancelled, returned, backordered, missing]
 *
 * With HOLD_EVENT_COUNTED the state follows the flags, and lines have both optional parts.
 *
 * Each event has the whole hold, so that it reads the same however late it is asked for.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    HOLD_EVENT_BACKORDER = 1,
    HOLD_EVENT_CHANNEL = 2,
    HOLD_EVENT_SOME_LEFT = 4, /* each line says whether it is fulfilled */
    HOLD_EVENT_COUNTED = 8,
    HOLD_EVENT_PRICES = 16,        /* `bytes prices` follow the channel */
    HOLD_EVENT_BUYER = 32,         /* level 3: `u8 bucket` follows those */
    HOLD_EVENT_KITS = 64,          /* level 3: each line ends with `varint kit_role` */
    HOLD_EVENT_PREORDER = 128,     /* level 3 */
    HOLD_EVENT_BLOCK_BYTES = 2048, /* enough for the view of most holds */
    HOLD_FEED_READ_BYTES_MAX = 512 << 10, /* of events decoded for one page */
    HOLD_FEED_ROWS_MAX = 8000,            /* passed over for one page */
    HOLD_OPEN_PASSED_MAX = 20000,         /* holds that one page looks at */
    HOLD_PAGE_BYTES_MAX = 2 << 20,        /* about: a page ends behind so many */
    HOLD_BYTES_ABOUT = 256,               /* of a hold in an answer, without its lines */
    HOLD_LINE_BYTES_ABOUT = 2 * 64 + 32   /* of one of them */
};

/* --- Telling ------------------------------------------------------------------------------ */

static bool event_some_left(const struct hold_row *hold)
{
    return hold->state == HOLD_STATE_CANCELLED && hold->home != NULL &&
           hold->home->own_fulfilled;
}

/* The state that an event without HOLD_EVENT_COUNTED implies. */
static const enum hold_state EVENT_STATES[] = {
    [HOLD_EVENT_CREATED] = HOLD_STATE_HELD,
    [HOLD_EVENT_EXTENDED] = HOLD_STATE_HELD,
    [HOLD_EVENT_COMMITTED] = HOLD_STATE_COMMITTED,
    [HOLD_EVENT_FULFILLED] = HOLD_STATE_FULFILLED,
    [HOLD_EVENT_RELEASED] = HOLD_STATE_RELEASED,
    [HOLD_EVENT_EXPIRED] = HOLD_STATE_EXPIRED,
    [HOLD_EVENT_CANCELLED] = HOLD_STATE_CANCELLED,
};

/* Describes an event up to its lines. `flags` selects the form to write. Returns all flags. */
WIRE_INLINE unsigned event_head_wire(struct wire *wire,
                                     enum inventory_hold_event_kind *kind,
                                     struct inventory_hold *hold, unsigned flags)
{
    WIRE_BYTE(wire, *kind);
    flags |= wire_bit(hold->channel.size > 0, HOLD_EVENT_CHANNEL) |
             wire_bit(hold_has_money(hold), HOLD_EVENT_PRICES);
    flags = WIRE_FLAGS(wire, BYTE, flags, {HOLD_EVENT_BUYER, &hold->has_buyer},
                       {HOLD_EVENT_BACKORDER, &hold->allow_backorder},
                       {HOLD_EVENT_PREORDER, &hold->allow_preorder});
    if (flags & HOLD_EVENT_COUNTED) {
        WIRE_BYTE(wire, hold->state);
    } else if (*kind <= HOLD_EVENT_CANCELLED) {
        WIRE_SET(wire, hold->state, EVENT_STATES[*kind]);
    }
    wire_require(wire, *kind != 0 && *kind <= HOLD_EVENT_LAST);
    wire_require(wire,
                 hold->state >= HOLD_STATE_HELD && hold->state <= HOLD_STATE_CANCELLED);
    hold_id_wire(wire, &hold->hold_id);
    wire_slice(wire, &hold->owner);
    wire_slice(wire, &hold->reference);
    if (flags & HOLD_EVENT_CHANNEL) {
        wire_slice(wire, &hold->channel);
    }
    if (flags & HOLD_EVENT_PRICES) {
        hold_money_wire(wire, hold);
    }
    if (hold->has_buyer) {
        wire_u8(wire, &hold->buyer_bucket);
        WIRE_SET(wire, hold->buyer_bucket, hold->buyer_bucket % SALE_BUCKETS);
    }
    wire_i64(wire, &hold->create_ms);
    wire_i64(wire, &hold->expire_ms);
    wire_i64(wire, &hold->end_ms);
    wire_count(wire, &hold->line_count, INVENTORY_HOLD_LINES_MAX);
    return flags;
}

WIRE_INLINE void event_line_wire(struct wire *wire, struct inventory_hold_line *line,
                                 uint32_t index, unsigned flags)
{
    hold_line_wire(wire, line);
    if (flags & HOLD_EVENT_SOME_LEFT) {
        WIRE_BYTE(wire, line->fulfilled);
    }
    if (flags & HOLD_EVENT_COUNTED) {
        wire_clipped(wire, &line->shipped);
        wire_clipped(wire, &line->cancelled);
        wire_clipped(wire, &line->returned);
        wire_clipped(wire, &line->backordered);
        wire_clipped(wire, &line->missing);
        wire_require(wire, line->shipped <= line->granted - line->cancelled &&
                               line->returned <= line->granted);
    }
    if (flags & HOLD_EVENT_KITS) {
        kit_role_wire(wire, &line->kit_role, index);
    }
}

WIRE_INLINE void hold_event_wire(struct wire *wire, enum inventory_hold_event_kind *kind,
                                 struct inventory_hold *hold)
{
    unsigned flags = HOLD_EVENT_COUNTED | HOLD_EVENT_SOME_LEFT | HOLD_EVENT_CHANNEL;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        flags |= wire_bit(hold->lines[i].kit_role != KIT_ROLE_NONE, HOLD_EVENT_KITS);
    }
    flags = event_head_wire(wire, kind, hold, flags);
    WIRE_ALLOCATE(wire, hold->lines, hold->line_count + 1);
    for (uint32_t i = 0; i < hold->line_count && wire_ok(wire); i++) {
        struct inventory_hold_line *line = WIRE_MUTABLE(&hold->lines[i]);
        event_line_wire(wire, line, i, flags);
        if (!(flags & HOLD_EVENT_SOME_LEFT)) {
            WIRE_SET(wire, line->fulfilled,
                     hold->state == HOLD_STATE_FULFILLED && line->granted > 0);
        }
    }
}

void hold_events_begin(struct buffer *out, int64_t log_ms)
{
    row_head_wire(WIRE_WRITER(out), &log_ms);
}

void hold_event_encode(struct buffer *out, const struct inventory_hold *hold,
                       enum inventory_hold_event_kind kind)
{
    hold_event_wire(WIRE_WRITER(out), &kind, WIRE_MUTABLE(hold));
}

/* Most events have this short form, which is written without building a whole view. */
static void event_put_plain(struct buffer *out, const struct hold_row *hold,
                            enum inventory_hold_event_kind kind)
{
    struct wire *wire = WIRE_WRITER(out);
    unsigned flags = wire_bit(event_some_left(hold), HOLD_EVENT_SOME_LEFT);
    struct inventory_hold head = {.hold_id = hold->id,
                                  .owner = hold->owner->id,
                                  .reference = hold->reference,
                                  .channel = hold->channel,
                                  .line_count = hold->line_count,
                                  .allow_backorder = hold->allow_backorder,
                                  .allow_preorder = hold->allow_preorder,
                                  .create_ms = hold->create_ms,
                                  .expire_ms = hold->expire_ms,
                                  .end_ms = hold->end_ms};
    event_head_wire(wire, &kind, &head, flags);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *row = &hold->lines[i];
        struct inventory_hold_line line = {.sku_id = row->sku->node.id,
                                           .location_id = row->location,
                                           .quantity = row->quantity,
                                           .granted = row->granted - row->back,
                                           .fulfilled = flags != 0 &&
                                                        hold_line_fulfilled(hold, row)};
        if (!row->remote && row->level != NULL && line.granted > 0) {
            line.location_id = row->level->location->node.id;
        }
        event_line_wire(wire, &line, i, flags);
    }
}

static void event_put_counted(struct buffer *out, const struct hold_row *hold,
                              enum inventory_hold_event_kind kind)
{
    uint8_t block[HOLD_EVENT_BLOCK_BYTES];
    struct inventory_hold view;
    struct arena arena;
    arena_init(&arena, block, sizeof block, 0);
    view_hold_row(hold, &arena, &view);
    struct inventory_hold_line *lines =
        arena_copy(&arena, view.lines, view.line_count * sizeof *lines);
    for (uint32_t i = 0; i < view.line_count;
         i++) { /* as a partial commit is about to leave them */
        lines[i].granted -= hold->lines[i].back;
        lines[i].backordered = lines[i].backordered < lines[i].granted
                                   ? lines[i].backordered
                                   : lines[i].granted;
        lines[i].location_id.size =
            lines[i].granted > 0 || hold->lines[i].remote ? lines[i].location_id.size : 0;
    }
    view.lines = lines;
    hold_event_encode(out, &view, kind);
    arena_close(&arena);
}

void hold_tell(struct inventory *inventory, const struct hold_row *hold,
               enum inventory_hold_event_kind kind)
{
    struct buffer *out = &ledger_block_open(inventory)->holds;
    bool sold = hold->sale != NULL && (hold->state == HOLD_STATE_FULFILLED ||
                                       hold->state == HOLD_STATE_CANCELLED);
    bool counted = kind > HOLD_EVENT_CANCELLED || hold->prices.size > 0 ||
                   hold->details.size > 0 || sold,
         shipped = false;
    if (out->size == 0) {
        hold_events_begin(out, inventory->log_ms);
    }
    for (uint32_t i = 0; state_level_2(inventory) && i < hold->line_count; i++) {
        struct inventory_hold_line line;
        hold_line_count(hold, &hold->lines[i], &line);
        counted = counted || inventory_line_extended(&line);
        shipped = shipped || inventory_line_shipped(&line) > 0;
    }
    /* For order_archive.c. A cancelled order may have ended before, with a shipment undone since. */
    bool cancelled = (kind == HOLD_EVENT_CANCELLED && state_level_3(inventory)) ||
                     kind == HOLD_EVENT_RECORDED;
    /* A credit note is fulfilled without a shipment. */
    const bool fulfilled = hold->state == HOLD_STATE_FULFILLED &&
                           rule_applies(inventory, RULE_ORDER_REPORTS);
    if ((shipped || sold || cancelled || fulfilled) && hold->end_ms != 0) {
        ledger_index_add(inventory, ledger_term_of_order(inventory, hold->id));
    }
    if (state_level_4(inventory) ? order_state_ended(hold->state)
                                 : order_event_ends(kind) && state_level_3(inventory)) {
        order_index_ended(inventory, hold);
    }
    if (counted) {
        event_put_counted(out, hold, kind);
    } else {
        event_put_plain(out, hold, kind);
    }
}

/* --- Reading a row ------------------------------------------------------------------------ */

enum status hold_events_init(struct hold_events *events, const struct key_order *key,
                             struct slice row)
{
    *events = (struct hold_events){.next = {key->shard_id, key->index, 0}};
    struct wire *wire = WIRE_RESUME(wire_open(&events->reader, row), NULL);
    row_head_wire(wire, &events->log_ms);
    return wire_result(wire);
}

enum status hold_events_next(struct hold_events *events, struct arena *arena,
                             struct inventory_hold_event *out_event)
{
    struct wire *wire = WIRE_RESUME(&events->reader, arena);
    struct inventory_hold_event event = {.log_ms = events->log_ms,
                                         .position = events->next};
    if (wire_unread(wire).size == 0) {
        return STATUS_NOT_FOUND;
    }
    hold_event_wire(wire, &event.kind, &event.hold);
    TRY(wire_result(wire));
    events->next.sub++;
    *out_event = event;
    return STATUS_OK;
}

/* --- The feed ------------------------------------------------------------------------------ */

static int hold_id_compare(const void *a, const void *b)
{
    const struct inventory_hold_id *x = a, *y = b;
    if (x->anchor != y->anchor) {
        return x->anchor < y->anchor ? -1 : 1;
    }
    return (x->unique > y->unique) - (x->unique < y->unique);
}

bool hold_feed_wants(const struct inventory_query *query, struct inventory_hold_id id,
                     struct slice owner)
{
    return (query->owner.size == 0 || slice_equal(query->owner, owner)) &&
           (query->hold_id_count == 0 ||
            bsearch(&id, query->hold_ids, query->hold_id_count, sizeof id,
                    hold_id_compare) != NULL);
}

struct hold_feed {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct arena *arena;
    struct arena scratch; /* lines of one event */
    int64_t cutoff_ms;
    struct inventory_hold_event *events;
    uint32_t count;
    uint32_t size;
    uint32_t rows;
    size_t bytes_read;
    size_t bytes_before;
    bool begun;
    struct ledger_position next; /* index 0: the end was reached */
};

void hold_event_copy(const struct inventory_hold_event *event, struct arena *arena,
                     struct inventory_hold_event *out)
{
    const struct inventory_hold *hold = &event->hold;
    struct inventory_hold_line *lines =
        arena_zalloc(arena, (hold->line_count + 1) * sizeof *lines);
    *out = *event;
    out->hold.owner = arena_slice(arena, hold->owner);
    out->hold.reference = arena_slice(arena, hold->reference);
    out->hold.channel = arena_slice(arena, hold->channel);
    out->hold.prices = arena_slice(arena, hold->prices);
    out->hold.details = arena_slice(arena, hold->details);
    out->hold.lines = lines;
    out->hold.line_count = lines != NULL ? hold->line_count : 0;
    for (uint32_t i = 0; i < out->hold.line_count; i++) {
        lines[i] = hold->lines[i];
        lines[i].sku_id = arena_slice(arena, hold->lines[i].sku_id);
        lines[i].location_id = arena_slice(arena, hold->lines[i].location_id);
    }
}

static bool hold_feed_full(const struct hold_feed *feed)
{
    return feed->count == feed->size ||
           (feed->count > 0 &&
            feed->arena->used_bytes - feed->bytes_before > HOLD_PAGE_BYTES_MAX);
}

static enum status hold_feed_events(struct hold_feed *feed, struct hold_events *events)
{
    const struct ledger_position *from = &feed->query->from;
    struct inventory_hold_event event;
    enum status status;
    while ((status = hold_events_next(events, &feed->scratch, &event)) == STATUS_OK) {
        if (event.position.index == from->index && event.position.sub < from->sub) {
            continue;
        }
        if (hold_feed_full(feed)) {
            feed->next = event.position;
            return STATUS_CANCELLED;
        }
        if (state_owns(feed->inventory, event.hold.hold_id.anchor) &&
            hold_feed_wants(feed->query, event.hold.hold_id, event.hold.owner)) {
            hold_event_copy(&event, feed->arena, &feed->events[feed->count++]);
        }
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status hold_feed_visit(void *context, const struct key_order *key,
                                   struct slice row)
{
    struct hold_feed *feed = context;
    struct hold_events events;
    enum status status;
    if (feed->rows++ == HOLD_FEED_ROWS_MAX ||
        feed->bytes_read >= HOLD_FEED_READ_BYTES_MAX) {
        feed->next = (struct ledger_position){key->shard_id, key->index, 0};
        return STATUS_CANCELLED;
    }
    if (key->sub != LEDGER_SUB_HOLDS) {
        return STATUS_OK;
    }
    feed->bytes_read += row.size;
    TRY(hold_events_init(&events, key, row));
    if (!feed->begun && events.log_ms < feed->cutoff_ms) {
        return STATUS_RESUME_POINT_COMPACTED;
    }
    feed->begun = true;
    status = hold_feed_events(feed, &events);
    arena_reset(&feed->scratch);
    return status;
}

enum status read_hold_feed(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out)
{
    struct hold_feed feed = {.inventory = inventory,
                             .query = query,
                             .arena = arena,
                             .cutoff_ms = INT64_MIN,
                             .size = read_page_size(query),
                             .bytes_before = arena->used_bytes};
    enum status status;
    TRY(feed_check_floor(inventory, query, out));
    if (query->keep_ms > 0) {
        feed.cutoff_ms = inventory->log_ms - query->keep_ms;
    }
    feed.events = memory_alloc(feed.size * sizeof *feed.events);
    arena_init(&feed.scratch, NULL, 0, 0);
    status = ledger_scan(inventory, query->from.index, hold_feed_visit, &feed);
    arena_close(&feed.scratch);
    out->hold_events = arena_copy(arena, feed.events, feed.count * sizeof *feed.events);
    free(feed.events);
    if (out->hold_events == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (status == STATUS_RESUME_POINT_COMPACTED) {
        TRY(feed_oldest(inventory, query->from.index, feed.cutoff_ms, &out->next));
        return status;
    }
    if (status != STATUS_OK && status != STATUS_CANCELLED) {
        return status;
    }
    out->hold_event_count = feed.count;
    out->next = feed.next;
    return STATUS_OK;
}

/* --- What is open ---------------------------------------------------------------------------- */

struct hold_page {
    const struct inventory_query *query;
    const struct hold_row **rows;
    size_t capacity;
    uint32_t count;
    uint32_t passed;
    size_t bytes;
};

static void hold_page_add(struct hold_page *page, const struct hold_row *hold)
{
    bool open = hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED;
    void *rows = page->rows;
    page->passed++;
    if (state_hold_hidden(hold) || (!open && page->query->hold_id_count == 0) ||
        (page->query->owner.size != 0 &&
         !slice_equal(page->query->owner, hold->owner->id))) {
        return;
    }
    memory_reserve(&rows, &page->capacity, page->count + 1, sizeof *page->rows);
    page->rows = rows;
    page->rows[page->count++] = hold;
    page->bytes += HOLD_BYTES_ABOUT + (size_t)hold->line_count * HOLD_LINE_BYTES_ABOUT;
}

static bool hold_page_full(const struct hold_page *page)
{
    return page->count >= read_page_size(page->query) ||
           page->passed >= HOLD_OPEN_PASSED_MAX || page->bytes >= HOLD_PAGE_BYTES_MAX;
}

/* Each returns where the next page begins; 0: nowhere. */
static uint64_t hold_page_named(const struct inventory *inventory, struct hold_page *page,
                                uint64_t place)
{
    const struct inventory_query *query = page->query;
    for (; place < query->hold_id_count && !hold_page_full(page); place++) {
        const struct hold_row *hold = state_hold_find(inventory, query->hold_ids[place]);
        if (hold != NULL) {
            hold_page_add(page, hold);
        }
    }
    return place < query->hold_id_count ? place : 0;
}

static uint64_t hold_page_owned(const struct inventory *inventory, struct hold_page *page,
                                uint64_t sequence)
{
    const struct owner_row *owner = state_owner_find(inventory, page->query->owner);
    if (owner == NULL) {
        return 0;
    }
    for (const struct list *node = owner->holds.next; node != &owner->holds;
         node = node->next) {
        const struct hold_row *hold = LIST_ENTRY(node, const struct hold_row, owned);
        if (hold->sequence < sequence) {
            continue;
        }
        if (hold_page_full(page)) {
            return hold->sequence;
        }
        hold_page_add(page, hold);
    }
    return 0;
}

/* By chains of the map: whatever is there from the first page to the last is met. */
static uint64_t hold_page_all(const struct inventory *inventory, struct hold_page *page,
                              uint64_t rank)
{
    do {
        uint64_t first = rank;
        for (const struct map_node *node = map_chain(&inventory->holds, first, &rank);
             node != NULL; node = node->next) {
            if (map_rank(node->hash) >= first) {
                hold_page_add(page, CONTAINER_OF(node, const struct hold_row, node));
            }
        }
    } while (rank != 0 && !hold_page_full(page));
    return rank;
}

enum status read_hold_open(const struct inventory *inventory,
                           const struct inventory_query *query, struct arena *arena,
                           struct inventory_answer *out)
{
    struct hold_page page = {.query = query};
    struct page_token token = {.kind = query->kind};
    struct inventory_hold *holds;
    if (query->page_token.size != 0) {
        TRY(token_decode(inventory, query->page_token, query->kind, &token));
    }
    if (query->hold_id_count > 0) {
        token.first = hold_page_named(inventory, &page, token.first);
    } else if (query->owner.size > 0) {
        token.first = hold_page_owned(inventory, &page, token.first);
    } else {
        token.first = hold_page_all(inventory, &page, token.first);
    }
    holds = arena_zalloc(arena, (page.count + 1) * sizeof *holds);
    for (uint32_t i = 0; holds != NULL && i < page.count; i++) {
        view_hold(page.rows[i], arena, &holds[i]);
    }
    free(page.rows);
    if (holds == NULL) {
        return STATUS_TOO_LARGE;
    }
    out->holds = holds;
    out->hold_count = page.count;
    if (token.first != 0) {
        out->next_page_token = token_encode(inventory, arena, &token);
    }
    return STATUS_OK;
}

/* --- The audit ------------------------------------------------------------------------------- */

/* What the feed told of a hold last. */
struct hold_told {
    struct map_node node;
    struct inventory_hold_id id;
    enum hold_state state;
    uint64_t numbers; /* times and quantities, as one hash */
};

struct hold_audit {
    struct map told;
    struct arena arena;
    struct arena scratch;
    int64_t begin_ms; /* of the first row: what is older was told to nobody */
    uint64_t wrong;
};

static uint64_t hold_numbers(const struct inventory_hold *hold)
{
    uint64_t hash = hash_mix((uint64_t)hold->expire_ms) ^ (uint64_t)hold->end_ms;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hash = hash_mix(hash ^ (uint64_t)hold->lines[i].quantity);
        hash = hash_mix(hash ^ (uint64_t)hold->lines[i].granted);
        hash = hash_mix(hash ^ (uint64_t)hold->lines[i].shipped);
        hash = hash_mix(hash ^ (uint64_t)hold->lines[i].cancelled);
        hash = hash_mix(hash ^ (uint64_t)hold->lines[i].returned);
    }
    return hash;
}

static bool hold_told_equal(const struct map_node *node, const void *key)
{
    return hold_id_compare(&CONTAINER_OF(node, const struct hold_told, node)->id, key) ==
           0;
}

/* May it come behind what was told before? UNSPECIFIED: nothing was. */
static bool hold_follows(enum hold_state before, enum inventory_hold_event_kind kind)
{
    if (kind == HOLD_EVENT_CREATED) {
        return before == HOLD_STATE_UNSPECIFIED;
    }
    if (kind == HOLD_EVENT_BACKORDER_CHANGED) {
        return before == HOLD_STATE_HELD || before == HOLD_STATE_COMMITTED;
    }
    if (kind == HOLD_EVENT_RETURNED || kind == HOLD_EVENT_SHIPMENT_UNDONE ||
        kind == HOLD_EVENT_RECORDED) {
        return before == HOLD_STATE_COMMITTED || before == HOLD_STATE_FULFILLED ||
               before == HOLD_STATE_CANCELLED;
    }
    if (kind == HOLD_EVENT_FULFILLED || kind == HOLD_EVENT_CANCELLED ||
        kind == HOLD_EVENT_PARTLY_FULFILLED || kind == HOLD_EVENT_EDITED ||
        kind == HOLD_EVENT_MOVED) {
        return before == HOLD_STATE_COMMITTED;
    }
    return before == HOLD_STATE_HELD ||
           (before == HOLD_STATE_EXPIRED && kind == HOLD_EVENT_COMMITTED); /* retaken */
}

static enum status hold_audit_row(void *context, const struct key_order *key,
                                  struct slice row)
{
    struct hold_audit *audit = context;
    struct inventory_hold_event event;
    struct hold_events events;
    enum status status;
    if (key->sub != LEDGER_SUB_HOLDS) {
        return STATUS_OK;
    }
    TRY(hold_events_init(&events, key, row));
    audit->begin_ms = audit->begin_ms == INT64_MAX ? events.log_ms : audit->begin_ms;
    while ((status = hold_events_next(&events, &audit->scratch, &event)) == STATUS_OK) {
        uint64_t hash = hash_mix(event.hold.hold_id.unique);
        struct map_node *node =
            map_find(&audit->told, hash, hold_told_equal, &event.hold.hold_id);
        struct hold_told *told;
        bool recorded = event.kind == HOLD_EVENT_COMMITTED &&
                        order_details_head(event.hold.details).recorded;
        if (node != NULL) {
            told = CONTAINER_OF(node, struct hold_told, node);
            audit->wrong += recorded ? hold_state_sold(told->state)
                                     : !hold_follows(told->state, event.kind);
        } else {
            audit->wrong += event.kind != HOLD_EVENT_CREATED && !recorded &&
                            event.hold.create_ms >= audit->begin_ms;
            told = arena_zalloc(&audit->arena, sizeof *told);
            told->id = event.hold.hold_id;
            map_insert(&audit->told, &told->node, hash);
        }
        told->state = event.hold.state;
        told->numbers = hold_numbers(&event.hold);
    }
    arena_reset(&audit->scratch);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void hold_audit_state(struct hold_audit *audit, const struct hold_row *hold)
{
    const struct map_node *node =
        map_find(&audit->told, hash_mix(hold->id.unique), hold_told_equal, &hold->id);
    struct inventory_hold view;
    if (state_hold_hidden(hold)) {
        audit->wrong += node != NULL && hold->line_count > 0;
        return;
    }
    view_hold(hold, &audit->scratch, &view);
    if (node == NULL) {
        audit->wrong += hold->create_ms >= audit->begin_ms;
    } else {
        const struct hold_told *told = CONTAINER_OF(node, const struct hold_told, node);
        audit->wrong += told->state != view.state || told->numbers != hold_numbers(&view);
    }
    arena_reset(&audit->scratch);
}

enum status hold_audit(const struct inventory *inventory, uint64_t *out_wrong)
{
    struct hold_audit audit = {.begin_ms = INT64_MAX};
    enum status status;
    map_init(&audit.told);
    arena_init(&audit.arena, NULL, 0, 0);
    arena_init(&audit.scratch, NULL, 0, 0);
    status = ledger_scan(inventory, 0, hold_audit_row, &audit);
    for (const struct map_node *node = map_next(&inventory->holds, NULL);
         status == STATUS_OK && node != NULL; node = map_next(&inventory->holds, node)) {
        hold_audit_state(&audit, CONTAINER_OF(node, const struct hold_row, node));
    }
    *out_wrong = audit.wrong;
    map_close(&audit.told);
    arena_close(&audit.arena);
    arena_close(&audit.scratch);
    return status;
}
