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
        if (event->at_ms < input->from_ms) {
            continue;
        }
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

/* Gives the remaining purchases the placement of the last click on content without a SKU. */
static void attribution_credit_content(const struct attribution_input *input)
{
    const struct activity_event *click = NULL;
    for (size_t i = 0; i < input->count; i++) {
        const struct activity_event *event = &input->events[i];
        uint16_t *placement = &input->placements[event->order];
        if (event->at_ms < input->from_ms) {
            continue;
        }
        if (*placement != ATTRIBUTION_NONE) {
            click = event->kind == CUSTOMER_EVENT_CLICK && event->sku_hash == 0 ? event
                                                                                : click;
        } else if (event->kind == CUSTOMER_EVENT_PURCHASE && click != NULL &&
                   event->at_ms - click->at_ms <= input->window_ms) {
            *placement = input->placements[click->order];
        }
    }
}

static void attribution_add(struct attribution_sums *sums,
                            const struct activity_event *event)
{
    struct customer_money line = {0};
    sums->impressions += event->kind == CUSTOMER_EVENT_IMPRESSION;
    sums->clicks += event->kind == CUSTOMER_EVENT_CLICK;
    if (activity_next_spend(event, 1, &line)) {
        sums->revenue += attribution_nanos_of(line.units, line.nanos);
    }
}

/* A purchase that was not undone. */
struct order_line {
    uint64_t hold;
    uint64_t run; /* numbers the orders without a hold; else 0 */
    int64_t at_ms;
    uint16_t placement;
};

static int order_line_compare(const void *left, const void *right)
{
    const struct order_line *a = left, *b = right;
    if (a->hold != b->hold) {
        return a->hold < b->hold ? -1 : 1;
    }
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

/* Lists the lines order by order, each oldest first. */
static size_t attribution_lines(const struct attribution_input *input,
                                struct order_line *lines)
{
    const struct activity_event *last = NULL;
    uint64_t run = 0;
    size_t count = 0;
    for (size_t i = 0; i < input->count; i++) {
        const struct activity_event *event = &input->events[i];
        if (event->kind == CUSTOMER_EVENT_PURCHASE && event->hold == 0) {
            run += last == NULL || event->at_ms - last->at_ms > ATTRIBUTION_ORDER_GAP_MS;
            last = event;
        }
        if (activity_is_purchase(event)) {
            lines[count++] =
                (struct order_line){event->hold, event->hold == 0 ? run : 0, event->at_ms,
                                    input->placements[event->order]};
        }
    }
    qsort(lines, count, sizeof *lines, order_line_compare);
    return count;
}

static uint64_t attribution_period(const struct attribution_input *input, int64_t at_ms)
{
    uint32_t end = input->period_count;
    while (end > 0 && input->period_starts[end - 1] > at_ms) {
        end--;
    }
    return end > 0 ? UINT64_C(1) << (end - 1) : 0;
}

static void attribution_count_orders(const struct attribution_input *input,
                                     struct attribution *out)
{
    uint64_t counted[ATTRIBUTION_PLACEMENTS_MAX] = {0}; /* the last order of each */
    struct order_line *lines = memory_alloc((input->count + 1) * sizeof *lines);
    const struct order_line *last = NULL;
    size_t count = attribution_lines(input, lines);
    bool ordered_before = false;
    for (const struct order_line *line = lines; line < lines + count; line++) {
        if (line->at_ms < input->from_ms) {
            ordered_before = true;
            continue;
        }
        if (last == NULL || line->hold != last->hold || line->run != last->run) {
            out->total.orders++;
            out->order_periods |= attribution_period(input, line->at_ms);
        }
        last = line;
        if (line->placement != ATTRIBUTION_NONE &&
            counted[line->placement] != out->total.orders) {
            counted[line->placement] = out->total.orders;
            out->placements[line->placement].orders++;
        }
    }
    out->order_periods = ordered_before ? 0 : out->order_periods;
    free(lines);
}

void attribution_sum(const struct attribution_input *input, struct attribution *out)
{
    bool answered = false;
    memset(out, 0, sizeof *out);
    activity_settle(input->events, input->count);
    for (size_t i = 0; i < input->count; i++) {
        answered = answered || input->placements[i] != ATTRIBUTION_NONE;
    }
    if (answered) {
        attribution_credit(input);
        attribution_credit_content(input);
    }
    for (size_t i = 0; i < input->count; i++) {
        const struct activity_event *event = &input->events[i];
        uint16_t placement = input->placements[event->order];
        if (event->at_ms < input->from_ms) {
            continue;
        }
        if (placement != ATTRIBUTION_NONE) {
            out->touched[placement] = true;
            attribution_add(&out->placements[placement], event);
        }
        if (placement != ATTRIBUTION_NONE || event->kind == CUSTOMER_EVENT_PURCHASE ||
            event->retained) {
            attribution_add(&out->total, event);
        }
    }
    attribution_count_orders(input, out);
}
