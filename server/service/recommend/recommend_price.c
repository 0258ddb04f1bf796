/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_price.h"

#include "server/service/price/price_run.h"
#include "server/service/recommend/recommend_run_private.h"
#include "server/service/service_state.h"
#include "shard/merchandising/experiments.h"
#include "shard/merchandising/segment.h"

enum {
    /* How long limits may take to read: what is left of the budget, within these bounds. */
    PRICE_WAIT_US_MIN = 5000,
    PRICE_WAIT_US_MAX = 250000,
};

struct recommend_prices {
    struct price_run prices;
    struct edge edge; /* the run's, with a deadline and freshness of its own */
    struct recommend_run *run;
    struct runtime_task back;
    struct price_line lines[]; /* of each item shown */
};

static void prices_back(struct runtime_task *task, struct moment now)
{
    struct recommend_prices *state = CONTAINER_OF(task, struct recommend_prices, back);
    struct recommend_run *run = state->run;
    run->met_split |= state->prices.status == STATUS_EPOCH_CHANGED;
    recommend_job_finish(run);
    run->asks_open--;
    recommend_run_go_on(run, now);
}

static void prices_checked(struct price_run *prices)
{
    struct recommend_prices *state =
        CONTAINER_OF(prices, struct recommend_prices, prices);
    state->back.run = prices_back;
    runtime_post_paced(state->run->edge.service->runtime, state->run->home, &state->back);
}

static uint64_t prices_deadline_us(const struct recommend_run *run, uint64_t now_us)
{
    uint64_t at_us = run->plan.soft_us;
    at_us = at_us > now_us + PRICE_WAIT_US_MIN ? at_us : now_us + PRICE_WAIT_US_MIN;
    at_us = at_us < now_us + PRICE_WAIT_US_MAX ? at_us : now_us + PRICE_WAIT_US_MAX;
    return at_us < run->edge.deadline_us ? at_us : run->edge.deadline_us;
}

/* NULL if there is nothing to price, or no memory for it. */
static struct recommend_prices *prices_new(struct recommend_run *run)
{
    const struct merchandising *document = run->plan.merchandising;
    struct recommend_flow *flow = &run->flow;
    bool changes = document != NULL &&
                   (document->promotions != NULL || document->price_lists != NULL);
    for (uint32_t i = 0; flow->status == STATUS_OK && !changes && i < flow->answer.count;
         i++) {
        const struct inventory_availability *stock = flow->answer.items[i].stock;
        changes = stock != NULL && stock->sku != NULL &&
                  stock->sku->price_history.size + stock->sku->list_prices.size > 0;
    }
    if (!changes || run->plan.only_exclusions || flow->status != STATUS_OK) {
        return NULL;
    }
    struct recommend_prices *state = arena_zalloc(
        run->edge.arena, sizeof *state + flow->answer.count * sizeof state->lines[0]);
    if (state == NULL) {
        return NULL;
    }
    state->run = run;
    state->prices.document = document;
    state->prices.history = &flow->plan.prices;
    state->prices.reach = PRICE_REACH_ADVERTISED;
    state->prices.caller = run->caller;
    state->prices.visit = &flow->targeting.visit;
    state->prices.withheld =
        experiments_withheld(document, flow->context.variant_key, flow->env.wall_ms);
    state->prices.shopper_work = segments_work(document, flow->history.facts);
    state->prices.is_customer = run->plan.is_customer;
    state->prices.actor = flow->plan.actor;
    state->prices.lines = state->lines;
    state->prices.line_count = flow->answer.count;
    state->prices.finish = prices_checked;
    for (uint32_t i = 0; i < flow->answer.count; i++) {
        const struct inventory_availability *stock = flow->answer.items[i].stock;
        if (stock != NULL) {
            state->lines[i].stored = stock->stored != NULL ? stock->stored : stock->sku;
            state->lines[i].item = (struct priced_item){.sku = stock->sku,
                                                        .available = stock->available,
                                                        .expire_ms = stock->expire_ms};
        }
    }
    return state;
}

static void prices_check(struct recommend_prices *state, uint64_t now_us)
{
    state->edge.deadline_us = prices_deadline_us(state->run, now_us);
    state->edge.fresh.since_us = state->run->edge.fresh.since_us;
    price_run_check(&state->prices);
}

static void prices_chosen(struct price_run *prices)
{
    if (price_run_is_final(prices)) {
        prices_checked(prices);
    } else {
        prices_check(CONTAINER_OF(prices, struct recommend_prices, prices),
                     service_now().monotonic_us);
    }
}

void recommend_price_finish(struct recommend_run *run, struct moment now)
{
    run->prices = prices_new(run);
    struct price_run *prices = run->prices != NULL ? &run->prices->prices : NULL;
    bool costly = prices != NULL && price_run_is_costly(prices);
    if (prices != NULL && !costly) {
        price_run_choose(prices);
    }
    if (prices == NULL || (!costly && price_run_is_final(prices))) {
        recommend_job_finish(run);
        return;
    }
    run->asks_open++; /* keeps the run's memory */
    run->prices->edge =
        (struct edge){.service = run->edge.service, .arena = run->edge.arena};
    scatter_init(&prices->scatter, &run->prices->edge);
    if (costly) {
        price_run_offload(prices, prices_chosen);
    } else {
        prices_check(run->prices, now.monotonic_us);
    }
}

void recommend_price_reply(const struct recommend_run *run, uint32_t place,
                           struct reply *reply, Souk__V1__RecommendedItem *message)
{
    if (run->prices == NULL) {
        return;
    }
    const struct price_line *line = &run->prices->lines[place];
    if (line->offer.promotion != NULL || line->item.sku->price_personal) {
        message->offer = price_line_reply(reply, line);
    }
    if (message->offer != NULL || line->item.sku->on_sale ||
        money_less(&line->item.sku->price, &line->prior)) {
        message->prior_price = reply_money(reply, &line->prior);
    }
}

bool recommend_price_personalized(const struct recommend_run *run)
{
    for (uint32_t i = 0; run->prices != NULL && i < run->flow.answer.count; i++) {
        if (price_line_is_personal(&run->prices->lines[i])) {
            return true;
        }
    }
    return false;
}
