/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A promotion may cost the shopper more than it saves: it takes the units of better ones, or brings the order
 * below a threshold. So the cart is also priced without some promotions, and the cheapest result stands.
 */
#include "shard/price/cart_plan.h"

enum {
    TRIALS_MIN = 4,
    TRIALS_MAX = 64,   /* every combination of six promotions */
    TRIAL_WORK = 6000, /* lines times offers, over all trials of one comparison */
    ITEM_TRIAL_WORK = 100,
};

int64_t cart_cost(const struct cart *cart)
{
    int64_t total = 0;
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        total += cart->pieces[i].total;
    }
    return total;
}

static bool cart_uses(const struct cart *cart, uint32_t id)
{
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        for (uint32_t k = 0; k < cart->pieces[i].share_count; k++) {
            if (cart->pieces[i].shares[k].id == id) {
                return true;
            }
        }
    }
    return false;
}

static bool offer_excludes(const struct cart_offer *offer)
{
    return offer->terms->of_cart && offer->terms->stacking == CART_EXCLUSIVE;
}

/* An exclusive promotion that shares its priority with other kinds must beat what they give together. */
static struct cart cart_weigh_exclusive(const struct cart_line *lines,
                                        uint32_t line_count,
                                        const struct cart_offer *offers,
                                        uint32_t offer_count, bool *applied,
                                        struct arena *arena)
{
    const struct cart cart =
        cart_apply(lines, line_count, offers, offer_count, applied, arena);
    const struct cart_offer *used = NULL;
    for (uint32_t i = 0; i < offer_count && used == NULL; i++) {
        used = offer_excludes(&offers[i]) && cart_uses(&cart, offers[i].id) ? &offers[i]
                                                                            : NULL;
    }
    if (used == NULL) {
        return cart;
    }
    struct cart_offer *others = arena_alloc(arena, offer_count * sizeof *others);
    uint32_t count = 0;
    bool rivalled = false;
    for (uint32_t i = 0; i < offer_count; i++) {
        if (!offer_excludes(&offers[i])) {
            others[count++] = offers[i];
            rivalled = rivalled || (offers[i].terms->of_cart &&
                                    offers[i].terms->priority == used->terms->priority);
        }
    }
    const struct cart other =
        rivalled ? cart_apply(lines, line_count, others, count, applied, arena) : cart;
    return cart_cost(&other) < cart_cost(&cart) ? other : cart;
}

/* --- Leaving promotions out ---------------------------------------------------------------- */

/* It omits one offer more than its parent. It keeps those that its earlier siblings omit, so that no
 * combination is tried twice. Trial 0 omits nothing. */
struct trial {
    uint32_t parent;
    const struct cart_offer *omitted;
};

struct comparison {
    const struct cart_line *lines;
    uint32_t line_count;
    const struct cart_offer *offers;
    uint32_t offer_count;
    struct trial trials[TRIALS_MAX];
    uint32_t trial_count;
    uint32_t trials_max;
    struct cart whole;             /* of trial 0 */
    bool applied[CART_OFFERS_MAX]; /* in the last trial, by id */
};

static struct cart trial_run(struct comparison *comparison, uint32_t index,
                             struct arena *arena)
{
    struct cart_offer *kept =
        arena_alloc(arena, (comparison->offer_count + 1) * sizeof *kept);
    uint32_t count = 0;
    for (uint32_t i = 0; i < comparison->offer_count; i++) {
        uint32_t at = index;
        while (at != 0 && comparison->trials[at].omitted != &comparison->offers[i]) {
            at = comparison->trials[at].parent;
        }
        kept[count] = comparison->offers[i];
        count += at == 0;
    }
    memset(comparison->applied, 0, sizeof comparison->applied);
    return cart_weigh_exclusive(comparison->lines, comparison->line_count, kept, count,
                                comparison->applied, arena);
}

/* Queues a trial without each offer that this one has applied. Personal and cart promotions go first. */
static void trial_branch(struct comparison *comparison, uint32_t index)
{
    struct trial *trials = comparison->trials;
    for (uint32_t at = index; at != 0; at = trials[at].parent) {
        for (uint32_t sibling = at;
             sibling > 0 && trials[sibling].parent == trials[at].parent; sibling--) {
            comparison->applied[trials[sibling].omitted->id] = false;
        }
    }
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < comparison->offer_count &&
                             comparison->trial_count < comparison->trials_max;
             i++) {
            const struct cart_offer *offer = &comparison->offers[i];
            if (comparison->applied[offer->id] &&
                (offer->personal || offer->terms->of_cart) == (pass == 0)) {
                trials[comparison->trial_count++] = (struct trial){index, offer};
            }
        }
    }
}

/* What the cart promotions below a priority take off. */
static int64_t discount_below(const struct comparison *comparison,
                              const struct cart *cart, int32_t priority)
{
    bool below[CART_OFFERS_MAX] = {0};
    int64_t amount = 0;
    for (uint32_t i = 0; i < comparison->offer_count; i++) {
        const struct cart_offer *offer = &comparison->offers[i];
        below[offer->id] = offer->terms->of_cart && offer->terms->priority < priority;
    }
    for (uint32_t i = 0; i < cart->piece_count; i++) {
        for (uint32_t k = 0; k < cart->pieces[i].share_count; k++) {
            const struct cart_share *share = &cart->pieces[i].shares[k];
            amount += below[share->id] ? share->amount : 0;
        }
    }
    return amount;
}

/* A promotion never gives way to those of a lower priority: the trial must be cheaper without counting them. */
static bool may_omit(const struct comparison *comparison, const struct cart_offer *offer,
                     const struct cart *tried)
{
    const struct cart *whole = &comparison->whole;
    const int32_t priority = offer->terms->priority;
    return !offer->terms->of_cart ||
           cart_cost(tried) + discount_below(comparison, tried, priority) <
               cart_cost(whole) + discount_below(comparison, whole, priority);
}

static bool trial_respects_priorities(const struct comparison *comparison, uint32_t index,
                                      const struct cart *tried)
{
    while (index != 0 && may_omit(comparison, comparison->trials[index].omitted, tried)) {
        index = comparison->trials[index].parent;
    }
    return index == 0;
}

static uint32_t trials_allowed(uint32_t line_work, const struct cart_offer *offers,
                               uint32_t offer_count)
{
    for (uint32_t i = 0; offer_count > 1 && i < offer_count; i++) {
        if (offers[i].terms->of_cart) {
            uint32_t trials = line_work / offer_count;
            trials = trials > TRIALS_MIN ? trials : TRIALS_MIN;
            return trials < TRIALS_MAX ? trials : TRIALS_MAX;
        }
    }
    return 1; /* promotions on the unit price cannot hinder each other */
}

static struct cart comparison_run(struct comparison *comparison, uint32_t work,
                                  struct arena *arena)
{
    comparison->trial_count = 1;
    comparison->trials_max = trials_allowed(work / comparison->line_count,
                                            comparison->offers, comparison->offer_count);
    comparison->whole = trial_run(comparison, 0, arena);
    int64_t least = cart_cost(&comparison->whole);
    uint32_t best = 0;
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    trial_branch(comparison, 0);
    for (uint32_t i = 1; i < comparison->trial_count; i++) {
        const struct cart tried = trial_run(comparison, i, &scratch);
        if (cart_cost(&tried) < least &&
            trial_respects_priorities(comparison, i, &tried)) {
            least = cart_cost(&tried);
            best = i;
        }
        trial_branch(comparison, i);
        arena_reset(&scratch);
    }
    arena_close(&scratch);
    return best == 0 ? comparison->whole : trial_run(comparison, best, arena);
}

struct cart cart_total_item(const struct cart_line *line, const struct cart_offer *offers,
                            uint32_t offer_count, struct arena *arena)
{
    struct comparison comparison = {
        .lines = line, .line_count = 1, .offers = offers, .offer_count = offer_count};
    return comparison_run(&comparison, ITEM_TRIAL_WORK, arena);
}

/* --- Leaving whole kinds out, when the trials did not cover every combination --------------- */

enum offer_kind {
    OFFERS_PUBLIC,
    OFFERS_OF_CART,
    OFFERS_WITH_THRESHOLD,
    OFFER_KINDS,
};

static bool offer_is(const struct cart_offer *offer, enum offer_kind kind)
{
    return kind == OFFERS_PUBLIC    ? !offer->personal
           : kind == OFFERS_OF_CART ? offer->terms->of_cart
                                    : offer->terms->min_subtotal != 0;
}

static bool kind_respects_priorities(const struct comparison *comparison,
                                     enum offer_kind kind, const struct cart *tried)
{
    for (uint32_t i = 0; i < comparison->offer_count; i++) {
        const struct cart_offer *offer = &comparison->offers[i];
        if (!offer_is(offer, kind) && cart_uses(&comparison->whole, offer->id) &&
            !may_omit(comparison, offer, tried)) {
            return false;
        }
    }
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): once, for exactly what a stranger pays. */
struct cart cart_compare(const struct cart_line *lines, uint32_t line_count,
                         const struct cart_offer *offers, uint32_t offer_count,
                         struct arena *arena)
{
    struct comparison comparison = {.lines = lines,
                                    .line_count = line_count,
                                    .offers = offers,
                                    .offer_count = offer_count};
    struct cart best = comparison_run(&comparison, TRIAL_WORK, arena);
    if (comparison.trials_max == 1 || comparison.trial_count < comparison.trials_max) {
        return best;
    }
    struct cart_offer *kept = arena_alloc(arena, offer_count * sizeof *kept);
    for (enum offer_kind kind = 0; kind < OFFER_KINDS; kind++) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < offer_count; i++) {
            kept[count] = offers[i];
            count += offer_is(&offers[i], kind);
        }
        if (count == 0 || count == offer_count) {
            continue;
        }
        const struct cart tried =
            kind == OFFERS_PUBLIC ? cart_compare(lines, line_count, kept, count, arena)
                                  : cart_weigh_exclusive(lines, line_count, kept, count,
                                                         comparison.applied, arena);
        if (cart_cost(&tried) < cart_cost(&best) &&
            kind_respects_priorities(&comparison, kind, &tried)) {
            best = tried;
        }
    }
    return best;
}
