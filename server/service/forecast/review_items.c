/* SPDX-License-Identifier: Apache-2.0 */
/* What each kind of review reports of one SKU. */
#include <string.h>

#include "server/service/forecast/review_call.h"
#include "shard/inventory/refusals.h"

__extension__ typedef __int128 amount; /* in nanos */
#define NANOS_PER_UNIT 1000000000

void *review_reserve(struct review_call *call, void *array, size_t *capacity,
                     size_t wanted, size_t size)
{
    if (wanted <= *capacity) {
        return array;
    }
    void *grown = arena_alloc(call->edge.arena, 2 * wanted * size);
    if (*capacity > 0) {
        memcpy(grown, array, *capacity * size);
    }
    *capacity = 2 * wanted;
    return grown;
}

static Souk__V1__StockReviewItem *review_item(struct review_call *call,
                                              struct slice location_id)
{
    Souk__V1__StockReviewItem *item = arena_alloc(call->edge.arena, sizeof *item);
    souk__v1__stock_review_item__init(item);
    item->sku_id = reply_text(&call->pager.reply, call->sku_id);
    item->name = reply_text(&call->pager.reply,
                            slice_of(call->sku->name.data, call->sku->name.len));
    item->location_id = reply_text(&call->pager.reply, location_id);
    pager_add(&call->pager, item);
    return item;
}

static bool history_take(void *user, const struct inventory_movement *movement)
{
    return sku_history_add(&((struct review_call *)user)->history, movement);
}

/* --- Reorders -------------------------------------------------------------------------- */

static bool reorder_wants_levels(const struct review_call *call)
{
    return call->sku->active;
}

static bool reorder_wants_ledger(struct review_call *call)
{
    sku_history_init(&call->history, &call->supply, call->now_ms, call->plan.ledger_days,
                     call->sku_arena);
    for (uint32_t i = 0; i < call->level_count; i++) {
        sku_history_want(&call->history, &call->levels[i]);
    }
    return call->level_count > 0;
}

static void reorder_add_items(struct review_call *call)
{
    sku_history_finish(&call->history);
    for (uint32_t i = 0; i < call->level_count; i++) {
        const struct arena mark = *call->edge.arena;
        Souk__V1__StockForecast *forecast =
            arena_alloc(call->edge.arena, sizeof *forecast);
        forecast_fill(&call->plan, &call->history, &call->levels[i], &call->pager.reply,
                      forecast);
        if (forecast->reorder_quantity > 0) {
            review_item(call, call->levels[i].location_id)->reorder = forecast;
        } else {
            arena_rewind(call->edge.arena, &mark);
        }
    }
}

/* --- Dead stock ------------------------------------------------------------------------ */

static bool dead_wants_levels(const struct review_call *call)
{
    (void)call;
    return true;
}

static bool dead_wants_ledger(struct review_call *call)
{
    bool any = false;
    sku_history_init(&call->history, &call->supply, call->now_ms, call->days,
                     call->sku_arena);
    for (uint32_t i = 0; i < call->level_count; i++) {
        if (call->levels[i].available > 0) {
            sku_history_want(&call->history, &call->levels[i]);
            any = true;
        }
    }
    return any;
}

/* NULL without a price, or if the value is beyond a Money. */
static Souk__V1__Money *dead_value(struct review_call *call,
                                   const Souk__Internal__V1__ReviewMoney *each,
                                   int64_t units)
{
    struct inventory_money value = {0};
    amount nanos;
    if (each == NULL || each->currency.len != sizeof value.currency - 1 ||
        __builtin_mul_overflow((amount)each->units * NANOS_PER_UNIT + each->nanos, units,
                               &nanos)) {
        return NULL;
    }
    for (uint32_t i = 0; i < call->sku->unit_exponent && nanos != 0; i++) {
        nanos /= 10;
    }
    if (__builtin_add_overflow(nanos / NANOS_PER_UNIT, 0, &value.units)) {
        return NULL;
    }
    value.nanos = (int32_t)(nanos % NANOS_PER_UNIT);
    memcpy(value.currency, each->currency.data, each->currency.len);
    return reply_money(&call->pager.reply, &value);
}

static void dead_add_items(struct review_call *call)
{
    sku_history_finish(&call->history);
    for (uint32_t i = 0; i < call->level_count; i++) {
        const struct inventory_level *level = &call->levels[i];
        if (level->available > 0 &&
            sku_history_is_idle(&call->history, level->location_id)) {
            Souk__V1__DeadStock *dead = arena_alloc(call->edge.arena, sizeof *dead);
            souk__v1__dead_stock__init(dead);
            dead->units = level->available + level->buckets[STOCK_BUCKET_SAFETY_STOCK];
            dead->cost_value = dead_value(call, call->sku->cost, dead->units);
            dead->price_value = dead_value(call, call->sku->price, dead->units);
            review_item(call, level->location_id)->dead = dead;
        }
    }
}

/* --- Lost demand ----------------------------------------------------------------------- */

/* Refusals belong to no customer, so they come with the first range. */
static bool lost_has_refusals(const struct review_call *call)
{
    return call->cursor.customer_first == 0 && call->sku->refused_holds > 0;
}

static bool lost_wants_levels(const struct review_call *call)
{
    return call->sku->active &&
           (call->interest_end > call->interest_begin || lost_has_refusals(call));
}

static bool lost_wants_ledger(struct review_call *call)
{
    bool interest = call->interest_end > call->interest_begin;
    sold_out_init(&call->timeline, &call->supply,
                  interest ? call->interests[call->interest_end - 1].time_ms
                           : call->now_ms,
                  call->sku->create_ms, call->sku_arena);
    for (uint32_t i = 0; i < call->level_count; i++) {
        sold_out_level(&call->timeline, &call->levels[i]);
    }
    return interest;
}

static bool lost_take(void *user, const struct inventory_movement *movement)
{
    return sold_out_add(&((struct review_call *)user)->timeline, movement);
}

static void lost_add_items(struct review_call *call)
{
    Souk__V1__LostDemand lost = SOUK__V1__LOST_DEMAND__INIT;
    lost.sold_out = sold_out_at(&call->timeline, INT64_MAX);
    for (size_t i = call->interest_begin; i < call->interest_end; i++) {
        *(call->interests[i].wish ? &lost.wishes : &lost.views) += sold_out_short_at(
            &call->timeline, call->interests[i].time_ms, call->interests[i].units);
    }
    if (lost_has_refusals(call)) {
        lost.refused_holds = call->sku->refused_holds;
        lost.refused_units = call->sku->refused_units;
    }
    if (lost.views > 0 || lost.wishes > 0 || lost.refused_holds > 0) {
        review_item(call, (struct slice){0})->lost =
            arena_copy(call->edge.arena, &lost, sizeof lost);
    }
}

const struct review_kind *review_kind_of(Souk__V1__StockReviewKind kind)
{
    static const struct review_kind kinds[] = {
        [SOUK__V1__STOCK_REVIEW_KIND__STOCK_REVIEW_KIND_REORDER] = {0, 0, false, true,
                                                                    reorder_wants_levels,
                                                                    reorder_wants_ledger,
                                                                    history_take,
                                                                    reorder_add_items},
        [SOUK__V1__STOCK_REVIEW_KIND__STOCK_REVIEW_KIND_DEAD] =
            {90, DEMAND_DAYS_MAX, false, false, dead_wants_levels, dead_wants_ledger,
             history_take, dead_add_items},
        [SOUK__V1__STOCK_REVIEW_KIND__STOCK_REVIEW_KIND_LOST] =
            {30, REFUSAL_DAYS_MAX, true, false, lost_wants_levels, lost_wants_ledger,
             lost_take, lost_add_items},
    };
    return kind > 0 && (size_t)kind < sizeof kinds / sizeof *kinds ? &kinds[kind] : NULL;
}
