/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the document's promotions. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/buffer.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/condition_index.h"
#include "shard/merchandising/promotions.h"

enum {
    DESCRIPTION_BYTES_MAX = 256,
    AMOUNT_DECIMALS = 9,
    PERCENT_DECIMALS = 2,
    STEPS_MAX = 16,
    LEVEL_2_PROMOTIONS_MAX = 64,
    ITEM_SCOPES = CONDITION_ITEM | CONDITION_PRICE,
};

static bool given(const char *text)
{
    return text[0] != '\0';
}

static bool needs_code(const Souk__V1__Promotion *spec)
{
    return spec->n_codes > 0 || given(spec->code_prefix) || spec->imported_codes;
}

/* --- The discount -------------------------------------------------------------------------- */

static enum status compile_percent(struct compiler *compiler, const char *field,
                                   const char *text, uint32_t *out_points)
{
    int64_t points = 0;
    if (!decimal_parse(text, PERCENT_DECIMALS, &points) || points == 0 ||
        points > DISCOUNT_WHOLE) {
        return compiler_fail(compiler, field,
                             "expected 0.01 to 100, with at most two decimals");
    }
    *out_points = (uint32_t)points;
    return STATUS_OK;
}

static enum status compile_amount(struct compiler *compiler,
                                  const Souk__V1__Promotion *spec, const char *field,
                                  const char *text, int64_t *out_nanos)
{
    if (!given(text)) {
        return STATUS_OK;
    }
    if (!decimal_parse(text, AMOUNT_DECIMALS, out_nanos) || *out_nanos == 0) {
        return compiler_fail(compiler, field,
                             "expected a decimal above 0 and below 10^9, such as 4.50");
    }
    return given(spec->currency)
               ? STATUS_OK
               : compiler_fail(compiler, field,
                               "needs a currency, such as 'currency: EUR'");
}

static enum status compile_steps(struct compiler *compiler,
                                 const Souk__V1__Promotion *spec, struct promotion *out)
{
    char field[COMPILER_PATH_BYTES];
    if (spec->n_steps > STEPS_MAX) {
        return compiler_fail(compiler, "steps", "at most %d are allowed", STEPS_MAX);
    }
    struct markdown_step *steps =
        arena_alloc(compiler->arena, (spec->n_steps + 1) * sizeof *steps);
    for (uint32_t i = 0; i < spec->n_steps; i++) {
        (void)snprintf(field, sizeof field, "steps[%u].items", i);
        TRY(compiler_condition(compiler, field, spec->steps[i]->items, ITEM_SCOPES,
                               &steps[i].items));
        if (steps[i].items == NULL) {
            return compiler_fail(compiler, field,
                                 "is required, such as 'stock.days_of_cover > 90'");
        }
        (void)snprintf(field, sizeof field, "steps[%u].percent", i);
        TRY(compile_percent(compiler, field, spec->steps[i]->percent,
                            &steps[i].basis_points));
    }
    out->steps = steps;
    out->step_count = (uint32_t)spec->n_steps;
    return STATUS_OK;
}

static enum status compile_floor(struct compiler *compiler,
                                 const Souk__V1__Promotion *spec, struct discount *out)
{
    out->floor_is_cost = strcmp(spec->floor, "cost") == 0;
    if (!given(spec->floor) && spec->match_competitor) {
        return compiler_fail(
            compiler, "match_competitor",
            "needs a floor, such as 'floor: cost', in case a competitor's "
            "price is wrong");
    }
    if (!given(spec->floor) || out->floor_is_cost) {
        return STATUS_OK;
    }
    if (!decimal_parse(spec->floor, AMOUNT_DECIMALS, &out->floor)) {
        return compiler_fail(compiler, "floor",
                             "expected 'cost', or a decimal below 10^9 such as 4.50");
    }
    return given(spec->currency)
               ? STATUS_OK
               : compiler_fail(compiler, "floor",
                               "needs a currency, such as 'currency: EUR'");
}

static enum status compile_discount(struct compiler *compiler,
                                    const Souk__V1__Promotion *spec,
                                    struct promotion *out)
{
    struct discount *discount = &out->terms.discount;
    int sizes = given(spec->percent) + given(spec->amount) + given(spec->order_amount) +
                (spec->n_steps > 0);
    if (sizes > 1 || (sizes == 0 && !spec->match_competitor)) {
        return compiler_fail(
            compiler, "", "needs either percent or amount, or else steps or orderAmount");
    }
    if (given(spec->percent)) {
        TRY(compile_percent(compiler, "percent", spec->percent, &discount->basis_points));
    }
    TRY(compile_amount(compiler, spec, "amount", spec->amount, &discount->amount));
    TRY(compile_steps(compiler, spec, out));
    TRY(compile_floor(compiler, spec, discount));
    discount->matches_competitor = spec->match_competitor;
    return given(spec->currency)
               ? compiler_currency(compiler, spec->currency, discount->currency)
               : STATUS_OK;
}

/* --- Limits and the cart ------------------------------------------------------------------- */

static enum status compile_limits(struct compiler *compiler,
                                  const Souk__V1__Promotion *spec, struct promotion *out)
{
    uint64_t per_order = 0;
    const struct {
        const char *field;
        bool set;
        uint32_t value;
        uint64_t *out;
    } limits[] = {
#define LIMIT(field, out) {#field, spec->_##field##_case != 0, spec->field, out}
        LIMIT(limit_total, &out->limits[PROMOTION_USES]),
        LIMIT(limit_per_customer, &out->limits[PROMOTION_USES_BY_BUYER]),
        LIMIT(limit_units, &out->limits[PROMOTION_UNITS]),
        LIMIT(limit_units_per_customer, &out->limits[PROMOTION_UNITS_BY_BUYER]),
        LIMIT(limit_units_per_order, &per_order),
#undef LIMIT
    };
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        /* An explicit 0 reads as "nobody", so it must not mean "everybody". */
        if (limits[i].set && limits[i].value == 0) {
            return compiler_fail(compiler, limits[i].field,
                                 "must be at least 1, or left out");
        }
        *limits[i].out = limits[i].value;
    }
    out->units_per_order = (int64_t)per_order;
    return STATUS_OK;
}

static bool limits_units(const struct promotion *promotion)
{
    return promotion->limits[PROMOTION_UNITS] != 0 ||
           promotion->limits[PROMOTION_UNITS_BY_BUYER] != 0 ||
           promotion->units_per_order != 0;
}

static enum status compile_cart(struct compiler *compiler,
                                const Souk__V1__Promotion *spec, struct promotion *out)
{
    struct cart_terms *terms = &out->terms;
    TRY(compile_amount(compiler, spec, "order_amount", spec->order_amount,
                       &terms->order_amount));
    TRY(compile_amount(compiler, spec, "min_subtotal", spec->min_subtotal,
                       &terms->min_subtotal));
    TRY(compiler_condition(compiler, "qualifying_items", spec->qualifying_items,
                           ITEM_SCOPES, &out->qualifying));
    out->qualifies_others = out->qualifying != NULL;
    bool conditional =
        terms->min_subtotal != 0 || spec->min_quantity != 0 || spec->buy != 0;
    if ((spec->buy == 0) != (spec->get == 0)) {
        return compiler_fail(compiler, spec->buy != 0 ? "buy" : "get",
                             "needs both buy and get, such as 'buy: 2, get: 1'");
    }
    if (out->qualifies_others && !conditional) {
        return compiler_fail(compiler, "qualifying_items",
                             "has no effect without minSubtotal, minQuantity or buy");
    }
    if (terms->order_amount != 0 &&
        (spec->buy != 0 || spec->match_competitor || limits_units(out))) {
        return compiler_fail(
            compiler, "order_amount",
            "is not per unit, so it cannot go with buy, matchCompetitor or "
            "a limit in units");
    }
    if (terms->order_amount % currency_minor_unit(terms->discount.currency) != 0) {
        return compiler_fail(compiler, "order_amount", "has more decimals than %s has",
                             spec->currency);
    }
    if ((unsigned)spec->stacking > CART_EXCLUSIVE) {
        return compiler_fail(compiler, "stacking", "expected best, stack or exclusive");
    }
    terms->of_cart = conditional || terms->order_amount != 0 || limits_units(out) ||
                     spec->_priority_case != 0 || spec->stacking != 0;
    terms->stacking =
        spec->stacking != 0 ? (enum cart_stacking)spec->stacking : CART_BEST;
    terms->priority = spec->priority;
    terms->min_quantity = spec->min_quantity;
    terms->buy = spec->buy;
    terms->get = spec->get;
    return STATUS_OK;
}

/* A group has the number of its first member. */
static enum status compile_restrictions(struct compiler *compiler,
                                        const Souk__V1__Promotion *spec,
                                        struct promotion *out)
{
    struct cart_terms *terms = &out->terms;
    TRY(compile_amount(compiler, spec, "max_discount", spec->max_discount,
                       &terms->max_discount));
    if (terms->max_discount != 0 && terms->order_amount != 0) {
        return compiler_fail(compiler, "max_discount",
                             "cannot go with orderAmount; lower that instead");
    }
    if (terms->max_discount % currency_minor_unit(terms->discount.currency) != 0) {
        return compiler_fail(compiler, "max_discount", "has more decimals than %s has",
                             spec->currency);
    }
    if (strlen(spec->group) > MERCHANDISING_NAME_BYTES_MAX) {
        return compiler_fail(compiler, "group", "is longer than %d bytes",
                             MERCHANDISING_NAME_BYTES_MAX);
    }
    for (uint32_t i = 0; given(spec->group) && terms->group == 0; i++) {
        terms->group =
            strcmp(compiler->spec->promotions[i]->group, spec->group) == 0 ? i + 1 : 0;
    }
    terms->of_cart = terms->of_cart || terms->max_discount != 0 || terms->group != 0;
    out->excludes_sale = spec->exclude_sale_items;
    const char **field = &compiler->document->level_4_field;
    *field = terms->max_discount != 0 ? "promotions.maxDiscount"
             : terms->group != 0      ? "promotions.group"
             : out->excludes_sale     ? "promotions.excludeSaleItems"
             : spec->imported_codes   ? "promotions.importedCodes"
                                      : *field;
    return STATUS_OK;
}

/* --- In words ------------------------------------------------------------------------------ */

static void say(struct buffer *out, const char *before, const char *text,
                const char *after)
{
    if (given(text)) {
        buffer_append_slice(out, slice_from_string(before));
        buffer_append_slice(out, slice_from_string(text));
        buffer_append_slice(out, slice_from_string(after));
    }
}

static void say_number(struct buffer *out, const char *before, uint32_t number,
                       const char *after)
{
    char text[sizeof "4294967295"];
    (void)snprintf(text, sizeof text, "%.0u", number);
    say(out, before, text, after);
}

static void say_size(struct buffer *why, const Souk__V1__Promotion *spec)
{
    bool amount = given(spec->amount) || given(spec->order_amount);
    say_number(why, "buy ", spec->buy, ", ");
    say_number(why, "get ", spec->get, " at ");
    say(why, "", spec->percent, "% off");
    say(why, "", spec->amount, " ");
    say(why, "", spec->order_amount, " ");
    say(why, "", amount ? spec->currency : "",
        given(spec->order_amount) ? " off the order" : " off");
    for (size_t i = 0; i < spec->n_steps; i++) {
        say(why, i == 0 ? "" : ", or ", spec->steps[i]->percent, "% off if ");
        say(why, "", spec->steps[i]->items, "");
    }
    say(why, why->size > 0 ? " " : "",
        spec->match_competitor ? "the lowest competitor's price" : "", "");
}

static const char *compile_why(const Souk__V1__Promotion *spec, struct arena *arena)
{
    struct buffer why = {0};
    say_size(&why, spec);
    for (size_t i = 0; i < spec->n_segments; i++) {
        say(&why, i == 0 ? " for " : " or ", spec->segments[i], "");
    }
    say(&why, " on ", spec->items, "");
    say(&why, " from ", spec->min_subtotal, " ");
    say(&why, "", given(spec->min_subtotal) ? spec->currency : "", "");
    say_number(&why, " from ", spec->min_quantity, " units");
    say(&why, " with ", spec->qualifying_items, "");
    say(&why, " when ", spec->when, "");
    say(&why, ", at most ", spec->max_discount, " ");
    say(&why, "", given(spec->max_discount) ? spec->currency : "", "");
    say(&why, ", ", spec->exclude_sale_items ? "except sale items" : "", "");
    say(&why, ", ", spec->schedule != NULL ? "scheduled" : "", "");
    say(&why, ", ", needs_code(spec) ? "with a code" : "", "");
    buffer_append(&why, "", 1);
    const char *copy = arena_copy(arena, why.data, why.size);
    buffer_close(&why);
    return copy;
}

/* --- The section --------------------------------------------------------------------------- */

static enum status compile_promotion(struct compiler *compiler,
                                     const Souk__V1__Promotion *spec,
                                     struct promotion *out)
{
    const struct targeting_spec targeting = {spec->segments, spec->n_segments, spec->when,
                                             .schedule = spec->schedule};
    if (strlen(spec->description) > DESCRIPTION_BYTES_MAX) {
        return compiler_fail(compiler, "description", "is longer than %d bytes",
                             DESCRIPTION_BYTES_MAX);
    }
    TRY(compile_limits(compiler, spec, out));
    TRY(compile_discount(compiler, spec, out));
    TRY(compile_cart(compiler, spec, out));
    TRY(compile_restrictions(compiler, spec, out));
    TRY(compiler_condition(compiler, "items", spec->items, ITEM_SCOPES, &out->items));
    TRY(compiler_targeting(compiler, &targeting, &out->targeting));
    out->name = spec->name;
    out->description = spec->description;
    out->why = compile_why(spec, compiler->arena);
    return STATUS_OK;
}

static void promotions_note_condition(struct promotions *promotions, uint32_t index,
                                      const struct filter *condition)
{
    const struct filter_measures measures = filter_measure(condition);
    if (measures.price || promotions->all[index].terms.min_subtotal > 0 ||
        promotions->all[index].terms.discount.matches_competitor ||
        (measures.facts >> FACT_MARGIN & 1) ||
        (measures.facts >> FACT_MARGIN_PERCENT & 1)) {
        promotion_set_put(&promotions->by_price, index, true);
    }
    if (measures.facts >> FACT_PRICE_EXPIRY & 1) {
        promotion_set_put(&promotions->by_expiry, index, true);
    }
}

static void promotions_classify(struct promotions *promotions, uint32_t index,
                                const Souk__V1__Promotion *spec,
                                const char **level_3_field)
{
    const struct promotion *promotion = &promotions->all[index];
    const uint64_t *limits = promotion->limits;
    bool own = (limits[PROMOTION_USES_BY_BUYER] | limits[PROMOTION_UNITS_BY_BUYER]) != 0;
    bool with_code = needs_code(spec);
    promotion_set_put(&promotions->per_customer, index, own);
    promotion_set_put(&promotions->limited, index,
                      own || (limits[PROMOTION_USES] | limits[PROMOTION_UNITS]) != 0 ||
                          given(spec->code_prefix) || spec->imported_codes);
    promotion_set_put(&promotions->importing, index, spec->imported_codes);
    promotion_set_put(&promotions->of_cart, index, promotion->terms.of_cart);
    promotion_set_put(&promotions->with_code, index, with_code);
    const struct cart_terms *terms = &promotion->terms;
    const bool needs_more = terms->get > 0 || terms->min_quantity > 1;
    promotion_set_put(&promotions->not_for_one_unit, index, needs_more);
    promotion_set_put(&promotions->not_advertised, index,
                      needs_more ||
                          (terms->order_amount != 0 && promotion->items == NULL));
    promotion_set_put(&promotions->restricted, index,
                      with_code || promotion->targeting.personal);
    promotion_set_put(&promotions->excluding_sales, index, promotion->excludes_sale);
    const bool sale = !needs_more && !with_code && !promotion->targeting.personal &&
                      !promotion->excludes_sale && !promotion->qualifies_others &&
                      (terms->order_amount | terms->min_subtotal) == 0;
    const bool limited_sale = sale && promotion_is_per_order(promotion);
    promotion_set_put(&promotions->sales, index, sale && !limited_sale);
    promotions->all[index].terms.role = limited_sale               ? CART_LIMITED_SALE
                                        : promotion->excludes_sale ? CART_SPARES_SALES
                                                                   : 0;
    promotions_note_condition(promotions, index, promotion->items);
    promotions_note_condition(promotions, index, promotion->qualifying);
    for (uint32_t i = 0; i < promotion->step_count; i++) {
        promotions_note_condition(promotions, index, promotion->steps[i].items);
    }
    *level_3_field = promotion->terms.of_cart          ? "a cart promotion"
                     : with_code                       ? "a promotion with codes"
                     : spec->n_steps > 0               ? "promotions.steps"
                     : spec->match_competitor          ? "promotions.matchCompetitor"
                     : index >= LEVEL_2_PROMOTIONS_MAX ? "more than 64 promotions"
                                                       : *level_3_field;
}

static void promotions_index(struct promotions *promotions, struct arena *arena)
{
    const struct promotion *all = promotions->all;
    uint64_t tests = 0;
    for (uint32_t i = 0; i < promotions->count; i++) {
        tests +=
            filter_measure(all[i].items).tests + filter_measure(all[i].qualifying).tests;
    }
    struct condition_index *index = condition_index_new(tests, arena);
    for (uint32_t i = 0; i < promotions->count; i++) {
        condition_index_add(index, i, all[i].items, arena);
        if (all[i].qualifies_others) {
            condition_index_add(index, i, all[i].qualifying, arena);
        }
    }
    promotions->index = index;
}

static int ranked_order(const void *left, const void *right)
{
    const struct ranked_promotion *a = left, *b = right;
    return a->basis_points != b->basis_points ? b->basis_points - a->basis_points
                                              : a->position - b->position;
}

static void promotions_rank(struct promotions *promotions, struct arena *arena)
{
    struct ranked_promotion *ranked =
        arena_alloc(arena, promotions->count * sizeof *ranked);
    for (uint32_t i = 0; i < promotions->count; i++) {
        const struct promotion *each = &promotions->all[i];
        const struct discount *discount = &each->terms.discount;
        if (!each->terms.of_cart && each->step_count == 0 && discount->amount == 0 &&
            !discount->matches_competitor &&
            !promotion_set_has(&promotions->with_code, i)) {
            ranked[promotions->ranked_count++] = (struct ranked_promotion){
                (uint16_t)i, (uint16_t)discount->basis_points,
                discount->floor == 0 && !discount->floor_is_cost &&
                    !promotion_set_has(&promotions->limited, i)};
        }
    }
    qsort(ranked, promotions->ranked_count, sizeof *ranked, ranked_order);
    promotions->ranked = ranked;
}

enum status promotions_compile(struct compiler *compiler)
{
    size_t count = compiler->spec->n_promotions;
    TRY(compiler_section(compiler, "promotions", compiler->spec->promotions, count,
                         PROMOTIONS_MAX));
    if (count == 0) {
        return STATUS_OK;
    }
    struct promotions *promotions = arena_zalloc(
        compiler->arena, sizeof *promotions + count * sizeof promotions->all[0]);
    promotions->count = (uint32_t)count;
    for (uint32_t i = 0; i < count; i++) {
        const Souk__V1__Promotion *spec = compiler->spec->promotions[i];
        compiler_at(compiler, "promotions", i);
        TRY(compile_promotion(compiler, spec, &promotions->all[i]));
        promotions_classify(promotions, i, spec, &compiler->document->level_3_field);
    }
    promotions_index(promotions, compiler->arena);
    promotions_rank(promotions, compiler->arena);
    compiler->document->promotions = promotions;
    return STATUS_OK;
}
