/* SPDX-License-Identifier: Apache-2.0 */
/* The lowest and the prior price of a line. */
#include "server/service/price/price_run.h"
#include "shard/merchandising/price_lists.h"

enum {
    HISTORY_ARENA_BYTES = 8 << 10,
    HISTORY_BYTES_PER_STEP =
        12, /* about half of an entry, each of which starts and ends a period */
};

uint64_t price_line_history_work(const struct price_line *line)
{
    const uint64_t steps =
        (line->stored->price_history.size + line->stored->list_prices.size) /
        HISTORY_BYTES_PER_STEP;
    return steps * steps;
}

/* A limit that the run does not read counts as reached, unless the sampler has last seen its promotion apply. */
static struct promotion_set public_promotions(const struct price_run *run,
                                              const struct inventory_sku *stored)
{
    const struct promotions *promotions = price_run_promotions(run);
    struct promotion_set open = run->advertised, unread = promotions->limited;
    struct price_entry entry;
    promotion_set_subtract(&unread, &run->candidates);
    for (struct slice rest = stored->price_history;
         promotion_set_meets(&open, &unread) && price_entry_next(&rest, &entry);) {
        const uint32_t seen = entry.end_ms == 0
                                  ? promotions_find(promotions, entry.promotion)
                                  : PROMOTIONS_MAX;
        if (seen < PROMOTIONS_MAX) {
            promotion_set_put(&unread, seen, false);
        }
    }
    promotion_set_subtract(&open, &unread);
    promotion_set_subtract(&open, &run->exhausted);
    return open;
}

/* What one unit costs in the request's context, without codes and personal prices. */
static struct price_period public_price_of(const struct price_run *run,
                                           const struct price_line *line)
{
    struct inventory_sku sku = *line->item.sku;
    struct offer offer = line->offer;
    if (run->reach == PRICE_REACH_NONE || sku.price_personal || offer.personal) {
        struct price_scope scope = *run->history;
        scope.public_only = true;
        sku = *line->stored;
        sku.cost = sku.kit.size > 0 ? line->item.sku->cost : sku.cost;
        (void)price_scope_apply(&scope, 1, &sku);
        if (price_run_promotions(run) != NULL) {
            const struct promotion_set open = public_promotions(run, line->stored);
            struct priced_item item = line->item;
            struct slice expiries = line->expiries;
            struct expiry_step first;
            item.sku = &sku;
            item.expire_ms =
                expiry_step_next(&expiries, &first) ? first.expire_ms : item.expire_ms;
            offer = promotions_best(price_run_promotions(run), &open, run->visit, &item);
        }
    }
    const struct inventory_money price = offer_price(&offer, &sku);
    return (struct price_period){
        run->history->now_ms, price, sku.price_list,
        slice_from_string(offer.promotion != NULL ? offer.promotion->name : ""), price};
}

void price_line_read_history(const struct price_run *run, struct price_line *line)
{
    const struct price_audience shopper = price_lists_audience(run->visit);
    const struct price_period present = public_price_of(run, line);
    _Alignas(max_align_t) uint8_t first[HISTORY_ARENA_BYTES];
    struct price_history history;
    struct arena arena;
    arena_init(&arena, first, sizeof first, 0);
    if (price_history_read(line->stored, run->history, &shopper, &present, &arena,
                           &history) == STATUS_OK) {
        line->lowest = price_history_lowest(&history, present.start_ms);
        /* A reduction below the public price begins now, so that price is among the earlier ones. */
        const struct inventory_money offered = offer_price(&line->offer, line->item.sku);
        line->prior =
            line->offer.promotion != NULL && money_less(&offered, &present.price)
                ? line->lowest
                : price_history_prior(&history, present.start_ms);
    }
    arena_close(&arena);
}
