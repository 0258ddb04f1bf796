/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/attribution.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"

struct customer_money attribution_money(attribution_nanos nanos)
{
    attribution_nanos unit = attribution_nanos_of(1, 0),
                      most = attribution_nanos_of(INT64_MAX, 0);
    nanos = nanos > most ? most : nanos < -most ? -most : nanos;
    return (struct customer_money){.units = (int64_t)(nanos / unit),
                                   .nanos = (int32_t)(nanos % unit)};
}

static bool attribution_is_touch(enum customer_event_kind kind)
{
    return kind == CUSTOMER_EVENT_CLICK || kind == CUSTOMER_EVENT_VIEW ||
           kind == CUSTOMER_EVENT_CART_ADD || kind == CUSTOMER_EVENT_WISHLIST;
}

/* An event of the settled array. */
struct position {
    uint64_t sku_hash;
    size_t index;
};

static int position_compare(const void *left, const void *right)
{
    const struct position *a = left, *b = right;
    if (a->sku_hash != b->sku_hash) {
        return a->sku_hash < b->sku_hash ? -1 : 1;
    }
    return a->index < b->index ? -1 : a->index > b->index;
}

/* Gives purchases without an answer id the placement of the SKU's last touch. */
static void attribution_credit(const struct attribution_input *input)
{
    struct position *positions = memory_alloc(input->count * sizeof *positions);
    const struct activity_event *touch = NULL;
    for (size_t i = 0; i < input->count; i++) {
        positions[i] = (struct position){input->events[i].sku_hash, i};
    }
    qsort(positions, input->count, sizeof *positions, position_compare);
    for (size_t i = 0; i < input->count; i++) {
        const struct activity_event *event = &input->events[positions[i].index];
        uint16_t *placement = &input->placements[event->order];
        if (*placement != ATTRIBUTION_NONE) {
            touch = attribution_is_touch(event->kind) ? event : touch;
        } else if (event->kind == CUSTOMER_EVENT_PURCHASE && touch != NULL &&
                   touch->sku_hash == event->sku_hash &&
                   event->at_ms - touch->at_ms <= input->window_ms) {
            *placement = input->placements[touch->order];
        }
    }
    free(positions);
}

/* `last_order` is the number of the last order that these sums counted. */
static void attribution_add(struct attribution_sums *sums,
                            const struct activity_event *event, uint64_t order,
                            uint64_t *last_order)
{
    struct customer_money line = {0};
    sums->impressions += event->kind == CUSTOMER_EVENT_IMPRESSION;
    sums->clicks += event->kind == CUSTOMER_EVENT_CLICK;
    if (activity_is_purchase(event)) {
        sums->orders += *last_order != order;
        *last_order = order;
        if (activity_next_spend(event, 1, &line)) {
            sums->revenue += attribution_nanos_of(line.units, line.nanos);
        }
    }
}

void attribution_sum(const struct attribution_input *input, struct attribution *out)
{
    uint64_t last_orders[ATTRIBUTION_PLACEMENTS_MAX] = {0};
    uint64_t order = 0, last_order = 0;
    int64_t purchase_ms = 0;
    bool answered = false;
    memset(out, 0, sizeof *out);
    activity_settle(input->events, input->count);
    for (size_t i = 0; i < input->count; i++) {
        answered = answered || input->placements[i] != ATTRIBUTION_NONE;
    }
    if (answered) {
        attribution_credit(input);
    }
    for (size_t i = 0; i < input->count; i++) {
        const struct activity_event *event = &input->events[i];
        uint16_t placement = input->placements[event->order];
        if (event->kind == CUSTOMER_EVENT_PURCHASE) {
            order += order == 0 || event->at_ms - purchase_ms > ATTRIBUTION_ORDER_GAP_MS;
            purchase_ms = event->at_ms;
        }
        if (placement != ATTRIBUTION_NONE) {
            out->touched[placement] = true;
            attribution_add(&out->placements[placement], event, order,
                            &last_orders[placement]);
        }
        if (placement != ATTRIBUTION_NONE || event->kind == CUSTOMER_EVENT_PURCHASE) {
            attribution_add(&out->total, event, order, &last_order);
        }
    }
}
