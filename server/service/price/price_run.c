/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the promotions of a run's lines. It chooses again once the limits are known. */
#include "server/service/price/price_run.h"

#include "server/service/service_state.h"

enum {
    DISCOUNT_WORK = 3, /* in the units of filter_work */
};

const struct price_code *price_run_code(const struct price_run *run, uint32_t promotion)
{
    for (uint32_t i = 0; i < run->code_count; i++) {
        if (run->codes[i].promotion == promotion) {
            return &run->codes[i];
        }
    }
    return NULL;
}

static uint32_t offer_position(const struct price_run *run, const struct offer *offer)
{
    return offer->promotion != NULL
               ? (uint32_t)(offer->promotion - run->document->promotions->all)
               : PROMOTIONS_MAX;
}

/* Who the buyer was at checkout still counts: the order itself may have ended her first-order discount. */
static void run_open_for_order(struct price_run *run, const struct promotions *promotions)
{
    for (uint32_t i = 0;
         run->level_4 && (i = promotion_set_next(&run->in_order, i)) < PROMOTIONS_MAX;
         i++) {
        if (!promotion_set_has(&run->open, i) &&
            schedule_matches(&promotions->all[i].targeting.schedule, run->visit) &&
            (run->is_customer || !promotion_set_has(&promotions->per_customer, i))) {
            promotion_set_put(&run->open, i, true);
            run->order_only = true;
        }
    }
}

static void run_begin(struct price_run *run)
{
    const struct promotions *promotions = price_run_promotions(run);
    run->chosen_count = 0;
    if (promotions == NULL || run->checked) {
        return;
    }
    struct promotion_set locked = promotions->with_code;
    for (uint32_t i = 0; i < run->code_count; i++) {
        promotion_set_put(&locked, run->codes[i].promotion, false);
    }
    run->open = promotions_open(promotions, run->visit, run->is_customer);
    run_open_for_order(run, promotions);
    for (uint32_t i = 0; run->any_context && i < promotions->count; i++) {
        promotion_set_put(
            &run->open, i,
            !promotion_set_has(&promotions->restricted, i) &&
                schedule_matches(&promotions->all[i].targeting.schedule, run->visit));
    }
    promotion_set_subtract(&run->open, &run->withheld);
    promotion_set_subtract(&run->open, &locked);
    run->advertised = run->open;
    promotion_set_subtract(&run->advertised, &promotions->restricted);
    promotion_set_subtract(&run->advertised, &promotions->not_advertised);
    if (run->cart_lines == NULL) {
        promotion_set_subtract(
            &run->open, run->reach == PRICE_REACH_NONE  ? &promotions->of_cart
                        : run->reach == PRICE_REACH_ALL ? &promotions->not_for_one_unit
                                                        : &promotions->not_advertised);
    } else {
        run->marks =
            arena_zalloc(run->scatter.arena, promotions->count * sizeof *run->marks);
    }
}

static void run_keep_mark(struct price_run *run, uint32_t promotion, uint32_t line,
                          uint16_t mark)
{
    if (run->marks[promotion] == NULL) {
        run->marks[promotion] =
            arena_zalloc(run->scatter.arena, run->cart_line_count * sizeof mark);
    }
    run->marks[promotion][line] = mark;
}

/* Returns the item's offer. With totals, it also marks the item's line of the cart. */
static struct offer run_mark(struct price_run *run, struct priced_item *item,
                             uint32_t cart_line)
{
    const struct promotions *promotions = price_run_promotions(run);
    struct offer offer = {0};
    promotions_note_sale(promotions, &run->open, run->visit, item);
    const struct unit_price unit = promotions_visit(run->visit, item);
    struct promotion_set possible = promotions_for_sku(promotions, &run->open, item->sku);
    promotions_drop_beaten(
        promotions, run->visit, item->sku, &unit,
        run->cart_lines != NULL ? run->cart_lines[cart_line].quantity : 0, &possible);
    for (uint32_t i = 0; (i = promotion_set_next(&possible, i)) < PROMOTIONS_MAX; i++) {
        const struct promotion *promotion = &promotions->all[i];
        uint16_t mark = promotion_mark(promotion, run->visit, item->sku, &unit);
        /* It applies if the sale turns out to be exhausted. */
        bool lowers = item->on_sale && promotion->excludes_sale;
        if (mark != 0 && !promotion->terms.of_cart) {
            lowers |= offer_consider(&offer, promotion, mark, &unit);
        }
        if (mark != 0 && run->marks != NULL) {
            run_keep_mark(run, i, cart_line, mark);
        }
        lowers |= (run->marks != NULL || promotion->terms.of_cart) &&
                  (mark & CART_MARK_DISCOUNTED) != 0;
        if (lowers && promotion_set_has(&promotions->limited, i) &&
            !promotion_set_has(&run->unlimited, i)) {
            promotion_set_put(&run->candidates, i, true);
        }
    }
    if (run->reach != PRICE_REACH_NONE) {
        offer_consider_cart(&offer, promotions, &possible, run->visit, item);
    }
    return offer;
}

/* Whether the limits that were read cannot have changed the line. */
static bool line_stands(const struct price_run *run, const struct price_line *line)
{
    const uint32_t before = offer_position(run, &line->offer);
    return run->checked && run->code_count == 0 && !line->offer.of_cart &&
           !line->item.on_sale && line->expiries.size == 0 &&
           (before == PROMOTIONS_MAX || promotion_set_has(&run->open, before));
}

static void run_choose_next(struct price_run *run)
{
    struct price_line *line = &run->lines[run->chosen_count++];
    if (line->item.sku == NULL) {
        return;
    }
    if (price_run_promotions(run) != NULL && money_given(&line->item.sku->price) &&
        !line_stands(run, line)) {
        uint32_t cart_line = line->cart_first;
        struct slice expiries = line->expiries;
        for (struct expiry_step step; expiry_step_next(&expiries, &step); cart_line++) {
            struct priced_item older = line->item;
            older.expire_ms = step.expire_ms;
            (void)run_mark(run, &older, cart_line);
        }
        line->offer = run_mark(run, &line->item, cart_line);
    }
    /* A page has no use for the history of a price that has never changed. */
    if (run->history != NULL &&
        (run->reach == PRICE_REACH_NONE || line->offer.promotion != NULL ||
         price_line_history_work(line) > 0)) {
        price_line_read_history(run, line);
    }
}

static void run_total(struct price_run *run)
{
    const struct promotions *promotions = price_run_promotions(run);
    struct arena *arena = run->scatter.arena;
    uint32_t count = 0;
    if (run->code_count > 0) {
        price_run_weigh_codes(run);
    }
    if (run->cart_lines == NULL) {
        return;
    }
    struct cart_offer *offers =
        arena_alloc(arena, (promotions != NULL ? promotions->count : 1) * sizeof *offers);
    for (uint32_t i = 0; (i = promotion_set_next(&run->open, i)) < PROMOTIONS_MAX; i++) {
        if (run->marks[i] != NULL) {
            offers[count++] = (struct cart_offer){
                .terms = &promotions->all[i].terms,
                .marks = run->marks[i],
                .units_max = price_run_units_left(run, i),
                .id = i,
                .personal = promotions->all[i].targeting.personal,
                .voucher = promotion_set_has(&promotions->with_code, i) &&
                           price_run_is_voucher(run, i),
                .coded = promotion_set_has(&promotions->with_code, i)};
        }
    }
    run->cart = cart_total(run->cart_lines, run->cart_line_count, offers, count, arena);
}

void price_run_choose(struct price_run *run)
{
    run_begin(run);
    while (run->chosen_count < run->line_count) {
        run_choose_next(run);
    }
    run_total(run);
}

static struct promotion_set run_used(const struct price_run *run, bool offers)
{
    struct promotion_set used = {0};
    for (uint32_t i = 0; offers && i < run->line_count; i++) {
        if (run->lines[i].offer.promotion != NULL) {
            promotion_set_put(&used, offer_position(run, &run->lines[i].offer), true);
        }
    }
    for (uint32_t i = 0; i < run->cart.piece_count; i++) {
        for (uint32_t k = 0; k < run->cart.pieces[i].share_count; k++) {
            promotion_set_put(&used, run->cart.pieces[i].shares[k].id, true);
        }
    }
    return used;
}

/* A code's saving, a sale item and a stacked offer depend on promotions that the lines do not name. */
bool price_run_is_final(const struct price_run *run)
{
    const struct promotion_set used = run_used(run, true);
    bool compares = run->cart.effect_count > 0;
    for (uint32_t i = 0; i < run->line_count; i++) {
        compares = compares || run->lines[i].item.on_sale || run->lines[i].offer.of_cart;
    }
    return run->status != STATUS_OK ||
           !promotion_set_meets(compares ? &run->open : &used, &run->candidates);
}

struct promotion_set price_run_used(const struct price_run *run)
{
    return run_used(run, run->cart_lines == NULL);
}

bool price_run_applies(const struct price_run *run, uint32_t promotion)
{
    const struct promotion_set used = price_run_used(run);
    return promotion_set_has(&used, promotion);
}

bool price_run_has_uses(const struct price_run *run)
{
    const struct promotion_set used = price_run_used(run);
    return !promotion_set_empty(&used);
}

/* --- On a job worker ----------------------------------------------------------------------- */

static uint64_t line_work(const struct price_run *run, uint32_t index)
{
    const struct price_line *line = &run->lines[index];
    const struct promotions *promotions = price_run_promotions(run);
    if (line->item.sku == NULL) {
        return 0;
    }
    const uint64_t passes =
        (run->cart_lines != NULL ? line->cart_end - line->cart_first : 1U) +
        (run->history != NULL && run->reach == PRICE_REACH_NONE);
    const uint64_t pass =
        promotions != NULL ? filter_sku_work(run->document->item_cost, line->item.sku) +
                                 (uint64_t)promotions->count * DISCOUNT_WORK *
                                     (run->cart_lines != NULL ? 2 : 1)
                           : 0;
    return passes * pass + (run->history != NULL ? price_line_history_work(line) : 0);
}

bool price_run_is_costly(const struct price_run *run)
{
    uint64_t work = price_run_promotions(run) != NULL ? run->shopper_work : 0;
    for (uint32_t i = 0; i < run->line_count && work <= FILTER_SLICE_WORK; i++) {
        work += line_work(run, i);
    }
    return work > FILTER_SLICE_WORK;
}

static bool run_choose_slice(struct runtime_job *job)
{
    struct price_run *run = CONTAINER_OF(job, struct price_run, job);
    if (run->chosen_count == 0) {
        run_begin(run);
    }
    for (uint64_t work = 0;
         work < FILTER_SLICE_WORK && run->chosen_count < run->line_count;) {
        work += line_work(run, run->chosen_count);
        run_choose_next(run);
    }
    if (run->chosen_count == run->line_count) {
        run_total(run);
    } else if (run->caller == NULL || !rpc_call_cancelled(run->caller)) {
        return false;
    } else {
        run->status = STATUS_OUTCOME_UNKNOWN;
    }
    run->chosen(run);
    return true;
}

void price_run_offload(struct price_run *run, void (*chosen)(struct price_run *run))
{
    run->chosen = chosen;
    run->chosen_count = 0;
    run->job.run = run_choose_slice;
    runtime_offload(run->scatter.edge->service->runtime, &run->job);
}

static void run_chosen(struct price_run *run)
{
    if (run->checked || price_run_is_final(run)) {
        run->finish(run);
    } else {
        price_run_check(run);
    }
}

void price_run_start(struct price_run *run)
{
    if (price_run_is_costly(run)) {
        price_run_offload(run, run_chosen);
    } else {
        price_run_choose(run);
        run_chosen(run);
    }
}

void price_run_reset(struct price_run *run)
{
    run->status = STATUS_OK;
    run->checked = false;
    run->use_count = run->rereads = 0;
    run->candidates = run->exhausted = (struct promotion_set){0};
}
