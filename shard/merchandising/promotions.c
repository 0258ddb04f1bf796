/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/promotions.h"

#include <string.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/buffer.h"
#include "shard/merchandising/compiler.h"

enum {
    DESCRIPTION_BYTES_MAX = 256,
    AMOUNT_DECIMALS = 9,
    PERCENT_DECIMALS = 2,
};

/* --- Compiling ----------------------------------------------------------------------------- */

static enum status compile_size(struct compiler *compiler,
                                const Souk__V1__Promotion *spec, struct discount *out)
{
    int64_t points = 0;
    if ((spec->percent[0] != '\0') == (spec->amount[0] != '\0')) {
        return compiler_fail(compiler, "", "needs either percent or amount");
    }
    if (spec->percent[0] != '\0' &&
        (!decimal_parse(spec->percent, PERCENT_DECIMALS, &points) || points == 0 ||
         points > DISCOUNT_WHOLE)) {
        return compiler_fail(compiler, "percent",
                             "expected 0.01 to 100, with at most two decimals");
    }
    if (spec->amount[0] != '\0' &&
        (!decimal_parse(spec->amount, AMOUNT_DECIMALS, &out->amount) ||
         out->amount == 0)) {
        return compiler_fail(compiler, "amount",
                             "expected a decimal above 0 and below 10^9, such as 4.50");
    }
    out->basis_points = (uint32_t)points;
    return STATUS_OK;
}

static enum status compile_discount(struct compiler *compiler,
                                    const Souk__V1__Promotion *spec, struct discount *out)
{
    TRY(compile_size(compiler, spec, out));
    out->floor_is_cost = strcmp(spec->floor, "cost") == 0;
    bool floors = spec->floor[0] != '\0' && !out->floor_is_cost;
    if (floors && !decimal_parse(spec->floor, AMOUNT_DECIMALS, &out->floor)) {
        return compiler_fail(compiler, "floor",
                             "expected 'cost', or a decimal below 10^9 such as 4.50");
    }
    if (spec->currency[0] == '\0') {
        return floors || out->amount > 0
                   ? compiler_fail(compiler, floors ? "floor" : "amount",
                                   "needs a currency, such as 'currency: EUR'")
                   : STATUS_OK;
    }
    if (strspn(spec->currency, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != 3 ||
        spec->currency[3] != '\0') {
        return compiler_fail(compiler, "currency",
                             "expected three capital letters, such as EUR");
    }
    memcpy(out->currency, spec->currency, sizeof out->currency);
    return STATUS_OK;
}

static void say(struct buffer *out, const char *before, const char *text)
{
    if (text[0] != '\0') {
        buffer_append_slice(out, slice_from_string(before));
        buffer_append_slice(out, slice_from_string(text));
    }
}

static const char *compile_why(const Souk__V1__Promotion *spec, struct arena *arena)
{
    struct buffer why = {0};
    if (spec->percent[0] != '\0') {
        say(&why, spec->percent, "% off");
    } else {
        say(&why, "", spec->amount);
        say(&why, " ", spec->currency);
        say(&why, " ", "off");
    }
    for (size_t i = 0; i < spec->n_segments; i++) {
        say(&why, i == 0 ? " for " : " or ", spec->segments[i]);
    }
    say(&why, " on ", spec->items);
    say(&why, " when ", spec->when);
    say(&why, ", ", spec->schedule != NULL ? "scheduled" : "");
    buffer_append(&why, "", 1);
    const char *copy = arena_copy(arena, why.data, why.size);
    buffer_close(&why);
    return copy;
}

static enum status compile_promotion(struct compiler *compiler,
                                     const Souk__V1__Promotion *spec,
                                     struct promotion *out)
{
    const struct targeting_spec targeting = {spec->segments, spec->n_segments, spec->when,
                                             spec->schedule};
    if (strlen(spec->description) > DESCRIPTION_BYTES_MAX) {
        return compiler_fail(compiler, "description", "is longer than %d bytes",
                             DESCRIPTION_BYTES_MAX);
    }
    /* An explicit 0 reads as "nobody", so it must not mean "everybody". */
    if (spec->_limit_total_case != 0 && spec->limit_total == 0) {
        return compiler_fail(compiler, "limit_total", "must be at least 1, or left out");
    }
    if (spec->_limit_per_customer_case != 0 && spec->limit_per_customer == 0) {
        return compiler_fail(compiler, "limit_per_customer",
                             "must be at least 1, or left out");
    }
    TRY(compile_discount(compiler, spec, &out->discount));
    TRY(compiler_condition(compiler, "items", spec->items, CONDITION_ITEM, &out->items));
    TRY(compiler_targeting(compiler, &targeting, &out->targeting));
    out->name = spec->name;
    out->description = spec->description;
    out->why = compile_why(spec, compiler->arena);
    out->limit_total = spec->limit_total;
    out->limit_per_customer = spec->limit_per_customer;
    return STATUS_OK;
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
    for (size_t i = 0; i < count; i++) {
        struct promotion *promotion = &promotions->all[i];
        compiler_at(compiler, "promotions", i);
        TRY(compile_promotion(compiler, compiler->spec->promotions[i], promotion));
        promotions->per_customer |= (uint64_t)(promotion->limit_per_customer > 0) << i;
        promotions->limited |= (uint64_t)(promotion->limit_total > 0) << i;
    }
    promotions->limited |= promotions->per_customer;
    compiler->document->promotions = promotions;
    return STATUS_OK;
}

/* --- Choosing ------------------------------------------------------------------------------ */

uint64_t promotions_open(const struct promotions *promotions, const struct visit *visit,
                         bool is_customer)
{
    uint64_t open = 0;
    for (uint32_t i = 0; i < promotions->count; i++) {
        open |= (uint64_t)targeting_matches(&promotions->all[i].targeting, visit) << i;
    }
    return is_customer ? open : open & ~promotions->per_customer;
}

static bool offer_beaten(const struct offer *best, const struct promotion *promotion,
                         const struct inventory_money *price)
{
    return best->promotion == NULL || money_less(price, &best->discounted.price) ||
           (!money_less(&best->discounted.price, price) &&
            best->promotion->targeting.personal && !promotion->targeting.personal);
}

struct offer promotions_best(const struct promotions *promotions, uint64_t open,
                             const struct visit *visit, const struct inventory_sku *sku)
{
    uint64_t matching = 0;
    for (; open != 0 && sku->price.currency[0] != '\0'; open &= open - 1) {
        int i = __builtin_ctzll(open);
        matching |= (uint64_t)condition_match(promotions->all[i].items, visit, sku) << i;
    }
    return promotions_best_of(promotions, matching, sku);
}

struct offer promotions_best_of(const struct promotions *promotions, uint64_t matching,
                                const struct inventory_sku *sku)
{
    struct offer best = {0};
    for (; matching != 0; matching &= matching - 1) {
        int i = __builtin_ctzll(matching);
        const struct promotion *promotion = &promotions->all[i];
        struct discounted discounted;
        if (!discount_apply(&promotion->discount, &sku->price, &sku->cost, &discounted)) {
            continue;
        }
        best.matching |= UINT64_C(1) << i;
        if (offer_beaten(&best, promotion, &discounted.price)) {
            best.promotion = promotion;
            best.discounted = discounted;
        }
    }
    return best;
}
