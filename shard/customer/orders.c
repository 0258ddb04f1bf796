/* SPDX-License-Identifier: Apache-2.0 */
/* What reports of orders, events that name one and erasures do to the orders of a shard. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/mutant.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/order_notes.h"
#include "shard/customer/orders_private.h"
#include "shard/customer/redact.h"

enum {
    ACKS_MAX = 65536, /* more are dropped, and their reports come again */
    FORGET_PER_ENTRY_MAX = 64,
    REDATE_MS = 24 * 60 * 60 *
                1000, /* a smaller correction of its time leaves an order where it is */
};

/* Stands for a deleted sub-profile in an order from the journal. No caller can send this id. */
static const struct slice PROFILE_DELETED = {.data = (const uint8_t *)"", .size = 1};

/* --- Erasure ------------------------------------------------------------------------------- */

static enum order_choice order_choose_first(void *context,
                                            const struct stored_order *order)
{
    (void)context;
    (void)order;
    return ORDER_FETCH_LAST;
}

bool orders_exist(const struct customer_shard *shard, struct hash128 actor)
{
    orders_fetch(shard->orders, actor, order_choose_first, NULL);
    return order_actor_find(shard->orders, actor) != NULL;
}

/* Appends the notes that keep a correction from counting twice. They name no SKU in clear. */
static void order_copy_corrections(const struct order_row *row, struct buffer *out)
{
    struct order_note note;
    struct reader reader;
    reader_init(&reader, row->notes);
    while (order_note_next(&reader, &note)) {
        if (note.kind != CUSTOMER_EVENT_PURCHASE) {
            order_note_encode(out, &note);
        }
    }
}

void orders_detach(struct customer_shard *shard, struct hash128 profile,
                   struct hash128 customer)
{
    struct buffer sealed_id = {0}, notes = {0};
    orders_fetch(shard->orders, profile, NULL, NULL);
    for (const struct order_actor *owner;
         (owner = order_actor_find(shard->orders, profile)) != NULL;) {
        struct order_row *row =
            LIST_ENTRY(owner->orders.next, struct order_row, of_actor);
        const struct order_row was = *row;
        buffer_clear(&sealed_id);
        buffer_append_slice(&sealed_id, order_sealed_id(row));
        buffer_clear(&notes);
        order_copy_corrections(row, &notes);
        order_delete(shard->orders, row);
        row = order_add(shard->orders, was.place, customer);
        row->version = was.version;
        row->detached = true;
        order_name(shard->orders, row, buffer_slice(&sealed_id));
        if (shard->feature_level >= FEATURE_LEVEL_4) {
            row->by_events = was.by_events;
            order_add_notes(shard->orders, row, buffer_slice(&notes));
        }
        order_put(shard->orders, row, was.changed_ms);
    }
    buffer_close(&sealed_id);
    buffer_close(&notes);
}

int64_t orders_erase(struct customer_shard *shard, struct hash128 actor,
                     struct buffer *holds)
{
    int64_t after_ms = erased_time(shard);
    orders_fetch(shard->orders, actor, NULL, NULL);
    for (const struct order_actor *owner;
         (owner = order_actor_find(shard->orders, actor)) != NULL;) {
        struct order_row *row =
            LIST_ENTRY(owner->orders.next, struct order_row, of_actor);
        /* The clock of the order's shard may be ahead, and its report may come again. */
        if (row->version > 0 && row->place.placed_ms >= after_ms) {
            after_ms = row->place.placed_ms + 1;
        }
        encode_be64(holds, erased_hold_hash(row->place.hold_id));
        order_delete(shard->orders, row);
    }
    return after_ms;
}

void orders_entry_begin(struct customer_shard *shard)
{
    int64_t purged_ms = shard->trimmed.purge_before_ms,
            kept_ms = shard->feature_level >= FEATURE_LEVEL_4
                          ? 0
                          : shard->log_ms - ORDER_KEEP_MS;
    shard->orders->index = shard->index;
    for (unsigned i = 0; i < FORGET_PER_ENTRY_MAX; i++) {
        struct order_row *row =
            orders_oldest(shard->orders, purged_ms > kept_ms ? purged_ms : kept_ms);
        if (row == NULL) {
            break;
        }
        const struct customer_row *buyer = customer_find(shard, row->actor->id);
        /* Retention keeps the purchases of an actor who is not idle, so they can still be corrected. */
        if (row->changed_ms >= kept_ms && buyer != NULL && buyer->event_count > 0 &&
            buyer->last_ms >= purged_ms) {
            order_put(shard->orders, row, buyer->last_ms);
        } else {
            order_delete(shard->orders, row);
        }
    }
}

/* --- Reports ------------------------------------------------------------------------------- */

static void order_note(struct customer_shard *shard, struct order_row *row,
                       const struct order_note *note)
{
    struct buffer bytes = {0};
    order_note_encode(&bytes, note);
    order_add_notes(shard->orders, row, buffer_slice(&bytes));
    buffer_close(&bytes);
}

/* Cancels the purchases that the shop has sent, each at its own time, and deletes their row. Appends the notes
 * of corrections to `kept`. */
static void order_undo_events(struct customer_shard *shard, struct order_row *row,
                              struct buffer *kept)
{
    struct order_note note;
    struct reader reader;
    reader_init(&reader, row->notes);
    for (unsigned number = 1; order_note_next(&reader, &note); number++) {
        char id[CUSTOMER_EVENT_ID_BYTES_MAX + 1];
        if (note.kind != CUSTOMER_EVENT_PURCHASE || note.reported) {
            order_note_encode(kept, &note);
            continue;
        }
        (void)snprintf(id, sizeof id, CUSTOMER_UNDO_ID_PREFIX "%016" PRIx64 ":%u",
                       row->place.hold_id.low, number);
        customer_store_event(
            shard,
            &(const struct customer_event){.event_id = slice_from_string(id),
                                           .customer = row->actor->id,
                                           .kind = CUSTOMER_EVENT_CANCEL,
                                           .sku_hash = note.sku_hash,
                                           .sku_id = note.sku_id,
                                           .quantity = note.units,
                                           .occurred_ms = note.at_ms,
                                           .hold_id = row->place.hold_id},
            shard->feature_level >= FEATURE_LEVEL_4);
    }
    order_delete(shard->orders, row);
}

/* Takes the place of `noted`, the row of the shop's events, if there is one. The account takes the order of a
 * sub-profile that it has no room for, or that was deleted meanwhile. NULL if the buyer was erased. */
static struct order_row *order_open(struct customer_shard *shard,
                                    const struct sale_report *report,
                                    const struct sale_buyer *buyer, int64_t placed_ms,
                                    struct order_row *noted)
{
    struct orders *orders = shard->orders;
    struct customer_event of_profile = {
        .customer = persona_profile_actor(buyer->actor, buyer->profile_id),
        .profile_id = buyer->profile_id};
    bool profile = buyer->profile_id.size > 0 &&
                   persona_event_check(shard, &of_profile) == STATUS_OK;
    if (erased_has_order(shard->markers, buyer->actor, report->named_ms)) {
        return NULL;
    }
    bool detached = slice_equal(buyer->profile_id, PROFILE_DELETED) ||
                    (profile && erased_has_order(shard->markers, of_profile.customer,
                                                 report->named_ms));
    const struct hash128 actor =
        profile && !detached ? of_profile.customer : buyer->actor;
    bool keeps_notes = noted != NULL && persona_same(noted->actor->id, actor);
    struct buffer notes = {0};
    if (noted != NULL) {
        order_undo_events(shard, noted, &notes);
    }
    if (profile && !detached) {
        persona_profile_add(shard, buyer->actor, buyer->profile_id);
    }
    struct order_row *row =
        order_add(orders, (struct order_place){placed_ms, report->hold_id}, actor);
    row->detached = detached;
    order_name(orders, row, buyer->sealed_id);
    if (keeps_notes) {
        order_add_notes(orders, row, buffer_slice(&notes));
    }
    buffer_close(&notes);
    return row;
}

/* Returns the units of a correction that the shop's events have not stored yet. */
static int64_t order_correct(struct customer_shard *shard, struct order_row *row,
                             const struct customer_event *event)
{
    const struct order_balance balance =
        order_notes_balance(row->notes, event->kind, event->sku_hash);
    int64_t sent = balance.ahead < event->quantity ? balance.ahead : event->quantity;
    if ((sent > 0 || !balance.reported) &&
        row->notes.size < (size_t)2 * ORDER_NOTES_BYTES_MAX) {
        order_note(shard, row,
                   &(const struct order_note){.kind = event->kind,
                                              .reported = true,
                                              .sku_hash = event->sku_hash,
                                              .units = sent});
    }
    return event->quantity - sent;
}

static void order_store_line(struct customer_shard *shard, struct order_row *row,
                             const struct sale_buyer *buyer, const struct sale_line *line,
                             unsigned number)
{
    static const enum customer_event_kind kinds[SALE_RENAMED] = {
        [SALE_BOUGHT] = CUSTOMER_EVENT_PURCHASE,
        [SALE_CANCELLED] = CUSTOMER_EVENT_CANCEL,
        [SALE_RETURNED] = CUSTOMER_EVENT_RETURN,
        [SALE_ADJUSTED] = CUSTOMER_EVENT_ADJUSTMENT};
    const bool dated = line->value.flags & SALE_DATED;
    char detail[SALE_VALUE_TEXT_BYTES];
    char id[CUSTOMER_EVENT_ID_BYTES_MAX + 1];
    (void)snprintf(id, sizeof id,
                   CUSTOMER_ORDER_ID_PREFIX "%016" PRIx64 ":%" PRIu64 ":%u",
                   row->place.hold_id.low, line->version, number);
    struct customer_event event = {
        .event_id = slice_from_string(id),
        .customer = row->actor->id,
        .kind = kinds[line->action],
        .sku_hash = line->sku_hash,
        .sku_id = line->sku_id,
        .quantity = line->quantity,
        .price = {.units = line->price.units, .nanos = line->price.nanos},
        .occurred_ms = dated && line->at_ms < row->place.placed_ms ? row->place.placed_ms
                                                                   : line->at_ms,
        .detail = sale_value_print(&line->value, detail),
        .hold_id = row->place.hold_id};
    memcpy(event.price.currency, line->price.currency, sizeof event.price.currency);
    if (buyer != NULL) {
        event.session_id = buyer->session_id;
        event.answer_id = buyer->answer_id;
    }
    if (customer_event_undoes_purchase(event.kind)) {
        event.quantity = order_correct(shard, row, &event);
    }
    /* If the shop's event had the units, the amount is left. */
    if ((event.quantity == 0 || line->action == SALE_ADJUSTED) &&
        line->value.flags & SALE_HAS_TOTAL) {
        event.kind = CUSTOMER_EVENT_ADJUSTMENT;
        event.quantity = 1;
        event.price.units = line->value.total_units;
        event.price.nanos = line->value.total_nanos;
    }
    if (event.quantity <= 0 || customer_event_check(&event, NULL) != STATUS_OK) {
        return;
    }
    if (row->detached) {
        redact_store(shard, row->actor->id, &event);
    } else {
        customer_store_event(shard, &event, dated);
    }
}

/* An order that has gone to another bucket leaves a row without a buyer, which drops repeats of its reports. */
static struct hash128 order_nobody(uint64_t route, struct hash128 hold_id)
{
    const uint64_t bucket = UINT64_MAX << SALE_BUCKET_SHIFT;
    return (struct hash128){(route & bucket) | (order_hash(hold_id) & ~bucket), 0};
}

static bool order_has_left(const struct order_row *row)
{
    return row->detached &&
           persona_same(row->actor->id,
                        order_nobody(row->actor->id.high, row->place.hold_id));
}

static bool order_takes_events(const struct customer_shard *shard,
                               const struct order_row *row)
{
    return !row->detached ||
           (shard->feature_level >= FEATURE_LEVEL_4 && !order_has_left(row));
}

/* An order of a sub-profile stays there if only the customer is named. */
static bool order_is_of(const struct customer_shard *shard, const struct order_row *row,
                        const struct sale_buyer *buyer)
{
    const struct customer_event of_profile = {
        .customer = persona_profile_actor(buyer->actor, buyer->profile_id),
        .profile_id = buyer->profile_id};
    return row->actor->id.high == buyer->actor.high &&
           (buyer->profile_id.size == 0 || row->detached ||
            persona_same(row->actor->id, of_profile.customer) ||
            (!slice_equal(buyer->profile_id, PROFILE_DELETED) &&
             persona_event_check(shard, &of_profile) != STATUS_OK));
}

/* Stores the lines that follow a SALE_RENAMED: as purchases of `buyer` or, without one, as they are. */
static void order_store_moved(struct customer_shard *shard, struct order_row *row,
                              const struct sale_buyer *buyer, struct reader lines,
                              unsigned *number)
{
    struct sale_line line;
    while (order_takes_events(shard, row) && sale_line_next(&lines, &line) &&
           line.value.flags & SALE_MOVED) {
        if (buyer != NULL) {
            const bool money = line.value.flags & SALE_MONEY;
            const bool keeps_none = line.action == SALE_ADJUSTED && !money;
            line.value.flags = (uint8_t)((line.value.flags & ~SALE_MOVED) | SALE_DATED);
            line.at_ms = 0;
            line.action = money ? SALE_ADJUSTED : SALE_BOUGHT;
            if (keeps_none) {
                order_store_line(shard, row, buyer, &line, ++*number);
                line.action = SALE_CANCELLED;
            }
        }
        order_store_line(shard, row, buyer, &line, ++*number);
    }
}

/* Returns the order's row, which is a new one if the buyer or the day is another. */
static struct order_row *order_rename(struct customer_shard *shard,
                                      const struct sale_report *report,
                                      struct order_row *row, const struct sale_line *line,
                                      struct reader moved, unsigned *number)
{
    const uint64_t version = row->version;
    const struct order_place place = {
        line->at_ms > 0 ? line->at_ms : row->place.placed_ms, report->hold_id};
    struct sale_buyer buyer;
    if (!sale_buyer_decode(line->sku_id, &buyer) ||
        (order_is_of(shard, row, &buyer) &&
         (row->detached ||
          imaxabs(place.placed_ms - row->place.placed_ms) < REDATE_MS))) {
        return row;
    }
    order_store_moved(shard, row, NULL, moved, number);
    order_delete(shard->orders, row);
    row = sale_line_changes_bucket(line)
              ? NULL
              : order_open(shard, report, &buyer, place.placed_ms, NULL);
    if (row == NULL) {
        row =
            order_add(shard->orders, place, order_nobody(report->route, report->hold_id));
        row->detached = true;
    }
    row->version = version;
    order_store_moved(shard, row, &buyer, moved, number);
    return row;
}

static bool order_was_imported(const struct order_row *row, struct hash128 actor)
{
    return order_notes_balance(row->notes, CUSTOMER_EVENT_PURCHASE, actor.high).reported;
}

/* The imported events stand for the lines of the first version, which add only their costs. */
static struct order_row *order_adopt_imported(struct customer_shard *shard,
                                              const struct sale_report *report,
                                              const struct sale_buyer *buyer,
                                              struct order_row *row)
{
    const struct hash128 actor =
        row->actor->id.high == buyer->actor.high ? row->actor->id : buyer->actor;
    const struct order_place place = row->place;
    struct sale_line line;
    struct reader lines;
    order_delete(shard->orders, row);
    row = order_add(shard->orders, place, actor);
    order_name(shard->orders, row, buyer->sealed_id);
    reader_init(&lines, report->lines);
    for (unsigned number = 1;
         sale_line_next(&lines, &line) && (number == 1 || line.version == row->version);
         number++) {
        row->version = line.version;
        if ((line.value.flags & ~SALE_DATED) == (SALE_HAS_TOTAL | SALE_HAS_COST)) {
            line.action = SALE_ADJUSTED;
            order_store_line(shard, row, NULL, &line, number);
        }
    }
    order_put(shard->orders, row, shard->log_ms);
    return row;
}

static void orders_acknowledge(struct customer_shard *shard, struct order_ack ack)
{
    struct orders *orders = shard->orders;
    if (shard->personas.leads && orders->ack_count < ACKS_MAX) {
        MEMORY_APPEND(orders->acks, orders->ack_count, orders->ack_capacity, ack);
    }
}

enum status orders_apply(struct customer_shard *shard, const struct sale_report *report)
{
    struct order_row *row = order_find(shard->orders, report->hold_id);
    struct sale_buyer buyer = {0};
    struct sale_line line;
    struct reader lines;
    bool named = report->buyer.size > 0;
    reader_init(&lines, report->lines);
    if (shard->feature_level < FEATURE_LEVEL_3 || !sale_lines_valid(report->lines) ||
        !sale_line_next(&lines, &line) ||
        (named && (!sale_buyer_decode(report->buyer, &buyer) ||
                   (buyer.actor.high ^ report->route) >> SALE_BUCKET_SHIFT != 0))) {
        return STATUS_INVALID;
    }
    if (row != NULL && named && line.version > row->version && order_has_left(row)) {
        order_delete(shard->orders, row);
        row = NULL;
    }
    bool first_report = row == NULL || row->version == 0;
    if (first_report && !named) {
        row = NULL;
    } else if (first_report && row != NULL && order_was_imported(row, buyer.actor)) {
        row = order_adopt_imported(shard, report, &buyer, row);
    } else if (first_report && (row == NULL || !(row->by_events || row->detached))) {
        row =
            order_open(shard, report, &buyer,
                       line.value.flags & SALE_DATED && line.at_ms == 0 ? report->named_ms
                                                                        : line.at_ms,
                       row);
    } else if (first_report && row->actor->id.high == buyer.actor.high) {
        order_name(shard->orders, row, buyer.sealed_id);
    }
    uint64_t first = line.version, newest = line.version;
    unsigned number = 0;
    do {
        number = line.version == newest ? number + 1 : 1;
        newest = line.version;
        if (line.action == SALE_RENAMED) {
            row = row != NULL && line.version > row->version
                      ? order_rename(shard, report, row, &line, lines, &number)
                      : row;
            named = false;
        } else if (row != NULL && order_takes_events(shard, row) &&
                   !(line.value.flags & SALE_MOVED) &&
                   (line.version > row->version || MUTANT(sale_repeated)) &&
                   !(row->by_events && line.action == SALE_BOUGHT)) {
            /* Only the checkout belongs to the buyer's session, however the lines were batched. */
            bool checkout = named && line.version == first && line.action == SALE_BOUGHT;
            order_store_line(shard, row, checkout ? &buyer : NULL, &line, number);
        }
    } while (sale_line_next(&lines, &line));
    if (row != NULL && newest > row->version) {
        row->version = newest;
        order_put(shard->orders, row, shard->log_ms);
    }
    orders_acknowledge(
        shard, (struct order_ack){report->hold_id, newest,
                                  row != NULL ? row->actor->id : (struct hash128){0}});
    return STATUS_OK;
}

/* The purchase of a linked visitor first reaches the customer, so that their next request sees it. */
static struct order_ack *orders_next_ack(const struct customer_shard *shard)
{
    for (size_t i = shard->orders->ack_count; i-- > 0;) {
        const struct persona_node *node =
            persona_find(shard, shard->orders->acks[i].actor);
        if (node == NULL || !node->awaited) {
            return &shard->orders->acks[i];
        }
    }
    return NULL;
}

bool orders_have_acks(const struct customer_shard *shard)
{
    return orders_next_ack(shard) != NULL;
}

bool orders_take_ack(struct customer_shard *shard, struct order_ack *out)
{
    struct order_ack *ack = orders_next_ack(shard);
    if (ack != NULL) {
        *out = *ack;
        *ack = shard->orders->acks[--shard->orders->ack_count];
    }
    return ack != NULL;
}

/* --- Events that name an order ------------------------------------------------------------- */

bool orders_have_event(const struct customer_shard *shard,
                       const struct customer_event *event)
{
    const struct order_row *row =
        customer_event_has_hold(event) ? order_find(shard->orders, event->hold_id) : NULL;
    /* Only the account itself can still correct the order of a deleted sub-profile. */
    if (row != NULL && row->detached &&
        (!order_takes_events(shard, row) || event->kind == CUSTOMER_EVENT_PURCHASE ||
         event->profile_id.size > 0)) {
        return true;
    }
    if (row == NULL || row->version == 0) {
        return false;
    }
    if (event->kind == CUSTOMER_EVENT_PURCHASE) {
        return !row->by_events;
    }
    return customer_event_author(event) != CUSTOMER_AUTHOR_SHOP ||
           row->notes.size >= ORDER_NOTES_BYTES_MAX ||
           order_notes_balance(row->notes, event->kind, event->sku_hash).reported;
}

/* Events under another id than the row's are not noted; shard/insight settles those. */
void orders_note_event(struct customer_shard *shard, const struct customer_event *event)
{
    bool purchase = event->kind == CUSTOMER_EVENT_PURCHASE;
    if (!customer_event_has_hold(event)) {
        return;
    }
    struct order_row *row = order_find(shard->orders, event->hold_id);
    if (row == NULL && purchase) {
        const struct order_place place = {event->occurred_ms > 0 ? event->occurred_ms : 1,
                                          event->hold_id};
        row = order_add(shard->orders, place, event->customer);
    }
    if (purchase && shard->feature_level >= FEATURE_LEVEL_4 &&
        customer_event_author(event) == CUSTOMER_AUTHOR_ORDER &&
        !order_was_imported(row, event->customer) &&
        row->notes.size < ORDER_NOTES_BYTES_MAX) {
        order_note(shard, row,
                   &(const struct order_note){.kind = event->kind,
                                              .reported = true,
                                              .sku_hash = event->customer.high});
        order_put(shard->orders, row, shard->log_ms);
    }
    if (row == NULL || !persona_same(row->actor->id, event->customer) ||
        (purchase && row->by_events)) {
        return;
    }
    if (row->notes.size < ORDER_NOTES_BYTES_MAX) {
        order_note(
            shard, row,
            &(const struct order_note){.kind = event->kind,
                                       .sku_hash = event->sku_hash,
                                       .units = event->quantity > 0 ? event->quantity : 1,
                                       .at_ms = event->occurred_ms,
                                       .sku_id = event->sku_id});
    } else {
        row->by_events |= purchase;
    }
    order_put(shard->orders, row, shard->log_ms);
}

/* --- Reads --------------------------------------------------------------------------------- */

struct order_page {
    const struct order_place *after;
    struct order_place *places;
    uint32_t room;
    uint32_t count;
};

static void order_page_add(struct order_page *page, const struct order_place *place)
{
    if ((page->after->placed_ms != 0 && order_place_compare(place, page->after) <= 0) ||
        (page->count == page->room &&
         order_place_compare(place, &page->places[page->room - 1]) > 0)) {
        return;
    }
    uint32_t at = page->count < page->room ? page->count++ : page->room - 1;
    for (; at > 0 && order_place_compare(place, &page->places[at - 1]) < 0; at--) {
        page->places[at] = page->places[at - 1];
    }
    page->places[at] = *place;
}

static enum order_choice order_page_add_cold(void *page, const struct stored_order *order)
{
    order_page_add(page, &order->row.place);
    return ORDER_LEAVE;
}

uint32_t orders_list(const struct customer_shard *shard, struct hash128 actor,
                     const struct order_place *after, uint32_t count,
                     struct order_place *out)
{
    const struct order_actor *owner = order_actor_find(shard->orders, actor);
    struct order_page page = {.after = after, .places = out, .room = count};
    if (count == 0) {
        return 0;
    }
    /* Backwards, because most were added in order, and then few displace another. */
    for (const struct list *link = owner != NULL ? owner->orders.previous : NULL;
         owner != NULL && link != &owner->orders; link = link->previous) {
        order_page_add(&page, &LIST_ENTRY(link, const struct order_row, of_actor)->place);
    }
    orders_fetch(shard->orders, actor, order_page_add_cold, &page);
    return page.count;
}

bool orders_buyer(const struct customer_shard *shard, struct hash128 hold_id,
                  struct hash128 *out_actor, struct slice *out_sealed_id)
{
    const struct order_row *row = order_find(shard->orders, hold_id);
    row = row != NULL && order_has_left(row) ? NULL : row;
    if (row != NULL) {
        *out_actor = row->actor->id;
        *out_sealed_id = order_sealed_id(row);
    }
    return row != NULL;
}

struct slice orders_profile_id(const struct customer_shard *shard, struct hash128 hold_id,
                               struct arena *arena)
{
    const struct order_row *row = shard->feature_level >= FEATURE_LEVEL_4
                                      ? order_find(shard->orders, hold_id)
                                      : NULL;
    if (row == NULL || row->detached) {
        return row != NULL ? PROFILE_DELETED : slice_of(NULL, 0);
    }
    const struct hash128 actor = row->actor->id;
    struct persona persona;
    persona_get(shard, actor, &persona);
    if (!persona.owned || persona.owner.high != actor.high) {
        return slice_of(NULL, 0);
    }
    const struct hash128 customer = persona.owner;
    persona_get(shard, customer, &persona);
    for (uint32_t i = 0; i < persona.profile_count; i++) {
        if (persona_same(persona_profile_actor(customer, persona.profiles[i]), actor)) {
            return arena_slice(arena, persona.profiles[i]);
        }
    }
    return slice_of(NULL, 0);
}

static enum order_choice order_choose_named(void *context,
                                            const struct stored_order *order)
{
    (void)context;
    return order->sealed_id.size > 0 ? ORDER_FETCH_LAST : ORDER_LEAVE;
}

struct slice orders_sealed_id(const struct customer_shard *shard, struct hash128 actor)
{
    const struct order_actor *owner = order_actor_find(shard->orders, actor);
    if (owner == NULL || owner->sealed_id.size == 0) {
        orders_fetch(shard->orders, actor, order_choose_named, NULL);
        owner = order_actor_find(shard->orders, actor);
    }
    return owner != NULL ? owner->sealed_id : slice_of(NULL, 0);
}
