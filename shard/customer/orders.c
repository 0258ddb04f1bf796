/* SPDX-License-Identifier: Apache-2.0 */
/* What reports of orders, events that name one and erasures do to the orders of a shard. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/base/mutant.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/orders_private.h"

enum {
    ACKS_MAX = 65536, /* more are dropped, and their reports come again */
    FORGET_PER_ENTRY_MAX = 64,
};

/* --- Erasure ------------------------------------------------------------------------------- */

int64_t orders_erase(struct customer_shard *shard, struct hash128 actor)
{
    int64_t after_ms = shard->log_ms;
    for (const struct order_actor *owner;
         (owner = order_actor_find(shard->orders, actor)) != NULL;) {
        struct order_row *row =
            LIST_ENTRY(owner->orders.next, struct order_row, of_actor);
        /* The clock of the order's shard may be ahead, and its report may come again. */
        if (row->version > 0 && row->place.placed_ms >= after_ms) {
            after_ms = row->place.placed_ms + 1;
        }
        order_delete(shard->orders, row);
    }
    return after_ms;
}

void orders_forget_old(struct customer_shard *shard)
{
    int64_t purged_ms = shard->trimmed.purge_before_ms,
            kept_ms = shard->log_ms - ORDER_KEEP_MS;
    const struct heap *aging = &shard->orders->aging;
    for (unsigned i = 0; i < FORGET_PER_ENTRY_MAX && aging->count > 0; i++) {
        struct order_row *row = CONTAINER_OF(heap_peek(aging), struct order_row, aging);
        if (row->changed_ms >= purged_ms && row->changed_ms >= kept_ms) {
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

/* The account takes the order of a sub-profile that it has no room for. */
static struct order_row *order_open(struct customer_shard *shard,
                                    const struct sale_report *report,
                                    const struct sale_buyer *buyer, int64_t placed_ms)
{
    struct orders *orders = shard->orders;
    struct customer_event of_profile = {
        .customer = persona_profile_actor(buyer->actor, buyer->profile_id),
        .profile_id = buyer->profile_id};
    bool profile = buyer->profile_id.size > 0 &&
                   persona_event_check(shard, &of_profile) == STATUS_OK;
    if (erased_has_order(shard->markers, buyer->actor, report->named_ms) ||
        (profile &&
         erased_has_order(shard->markers, of_profile.customer, report->named_ms))) {
        return NULL;
    }
    if (profile) {
        persona_profile_add(shard, buyer->actor, buyer->profile_id);
    }
    struct order_row *row =
        order_add(orders, (struct order_place){placed_ms, report->hold_id},
                  profile ? of_profile.customer : buyer->actor);
    order_name(orders, row, buyer->sealed_id);
    return row;
}

static void order_store_line(struct customer_shard *shard, const struct order_row *row,
                             const struct sale_buyer *buyer, const struct sale_line *line,
                             unsigned number)
{
    static const enum customer_event_kind kinds[SALE_ACTIONS] = {
        [SALE_BOUGHT] = CUSTOMER_EVENT_PURCHASE,
        [SALE_CANCELLED] = CUSTOMER_EVENT_CANCEL,
        [SALE_RETURNED] = CUSTOMER_EVENT_RETURN};
    char id[CUSTOMER_EVENT_ID_BYTES_MAX + 1];
    (void)snprintf(id, sizeof id, "order:%016" PRIx64 ":%" PRIu64 ":%u",
                   row->place.hold_id.low, line->version, number);
    struct customer_event event = {
        .event_id = slice_from_string(id),
        .customer = row->actor->id,
        .kind = kinds[line->action],
        .sku_hash = line->sku_hash,
        .sku_id = line->sku_id,
        .quantity = line->quantity,
        .price = {.units = line->price.units, .nanos = line->price.nanos},
        .occurred_ms = line->at_ms,
        .hold_id = row->place.hold_id};
    memcpy(event.price.currency, line->price.currency, sizeof event.price.currency);
    if (buyer != NULL) {
        event.session_id = buyer->session_id;
        event.answer_id = buyer->answer_id;
    }
    if (customer_event_check(&event, NULL) == STATUS_OK) {
        customer_store_event(shard, &event);
    }
}

static void orders_acknowledge(struct customer_shard *shard, struct order_ack ack)
{
    struct orders *orders = shard->orders;
    if (shard->personas.leads && orders->ack_count < ACKS_MAX) {
        memory_reserve((void **)&orders->acks, &orders->ack_capacity,
                       orders->ack_count + 1, sizeof *orders->acks);
        orders->acks[orders->ack_count++] = ack;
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
    if (row == NULL && named) {
        row = order_open(shard, report, &buyer, line.at_ms);
    } else if (named && row->version == 0 && row->actor->id.high == buyer.actor.high) {
        order_name(shard->orders, row, buyer.sealed_id);
    }
    uint64_t first = line.version, newest = line.version;
    unsigned number = 0;
    do {
        number = line.version == newest ? number + 1 : 1;
        newest = line.version;
        if (row != NULL && (line.version > row->version || MUTANT(sale_repeated)) &&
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
    return row != NULL &&
           (event->kind == CUSTOMER_EVENT_PURCHASE ? !row->by_events : row->version > 0);
}

void orders_note_event(struct customer_shard *shard, const struct customer_event *event)
{
    if (event->kind == CUSTOMER_EVENT_PURCHASE && customer_event_has_hold(event) &&
        order_find(shard->orders, event->hold_id) == NULL) {
        const struct order_place place = {event->occurred_ms > 0 ? event->occurred_ms : 1,
                                          event->hold_id};
        struct order_row *row = order_add(shard->orders, place, event->customer);
        row->by_events = true;
        order_put(shard->orders, row, shard->log_ms);
    }
}

/* --- Reads --------------------------------------------------------------------------------- */

uint32_t orders_list(const struct customer_shard *shard, struct hash128 actor,
                     const struct order_place *after, uint32_t count,
                     struct order_place *out)
{
    const struct order_actor *owner = order_actor_find(shard->orders, actor);
    uint32_t found = 0;
    if (owner == NULL || count == 0) {
        return 0;
    }
    /* Backwards, because most were added in order, and then few displace another. */
    for (const struct list *link = owner->orders.previous; link != &owner->orders;
         link = link->previous) {
        const struct order_place *place =
            &LIST_ENTRY(link, const struct order_row, of_actor)->place;
        if ((after->placed_ms != 0 && order_place_compare(place, after) <= 0) ||
            (found == count && order_place_compare(place, &out[count - 1]) > 0)) {
            continue;
        }
        uint32_t at = found < count ? found++ : count - 1;
        for (; at > 0 && order_place_compare(place, &out[at - 1]) < 0; at--) {
            out[at] = out[at - 1];
        }
        out[at] = *place;
    }
    return found;
}

bool orders_buyer(const struct customer_shard *shard, struct hash128 hold_id,
                  struct hash128 *out_actor, struct slice *out_sealed_id)
{
    const struct order_row *row = order_find(shard->orders, hold_id);
    if (row != NULL) {
        *out_actor = row->actor->id;
        *out_sealed_id = order_sealed_id(row);
    }
    return row != NULL;
}

struct slice orders_sealed_id(const struct customer_shard *shard, struct hash128 actor)
{
    const struct order_actor *owner = order_actor_find(shard->orders, actor);
    return owner != NULL ? owner->sealed_id : slice_of(NULL, 0);
}
