/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/upsell.h"

#include <stdio.h>

#include "shard/base/buffer.h"

enum {
    UPSELL_PRICE_RATIO = 2,
    NANOS = 1000000000,
};

static void append_quoted(struct buffer *text, struct slice value)
{
    buffer_append(text, "\"", 1);
    for (size_t i = 0; i < value.size; i++) {
        buffer_append(text, "\\", value.data[i] == '"' || value.data[i] == '\\' ? 1 : 0);
        buffer_append(text, &value.data[i], 1);
    }
    buffer_append(text, "\"", 1);
}

/* NULL unless the first seed has a price that can be multiplied. */
static const struct inventory_sku *upsell_seed(const struct stage_upsell *self)
{
    const struct stock_item *seed =
        self->seeds->count > 0 ? stock_reference(self->stock, self->seeds->skus[0])
                               : NULL;
    if (seed == NULL || seed->sku == NULL) {
        return NULL;
    }
    const struct inventory_money *price = &seed->sku->price;
    bool usable = price->currency[0] != '\0' && price->units >= 0 && price->nanos >= 0 &&
                  price->units < INT64_MAX / UPSELL_PRICE_RATIO;
    return usable ? seed->sku : NULL;
}

static enum status upsell_start(void *stage, struct stage_env *env)
{
    struct stage_upsell *self = stage;
    struct buffer text = {0};
    struct problem problem;
    char prices[160];
    if (env->plan->placement->base != PLACEMENT_UPSELL || self->stock->batch_count > 1) {
        return STATUS_OK;
    }
    const struct inventory_sku *seed = upsell_seed(self);
    self->impossible = seed == NULL;
    if (seed == NULL) {
        return STATUS_OK;
    }
    long long units = seed->price.units, nanos = seed->price.nanos;
    (void)snprintf(
        prices, sizeof prices,
        "price > %lld.%09lld AND price <= %lld.%09lld AND price.currency = ", units,
        nanos, UPSELL_PRICE_RATIO * units + UPSELL_PRICE_RATIO * nanos / NANOS,
        UPSELL_PRICE_RATIO * nanos % NANOS);
    buffer_append_slice(&text, slice_from_string(prices));
    append_quoted(&text, slice_from_string(seed->price.currency));
    self->only_similar = seed->category_count == 0;
    for (uint32_t i = 0; i < seed->category_count; i++) {
        buffer_append_slice(&text, slice_from_string(" AND category = "));
        append_quoted(&text, seed->categories[i]);
    }
    self->text = arena_slice(env->arena, buffer_slice(&text));
    buffer_close(&text);
    return self->text.size > 0 && filter_parse(self->text, env->arena, &self->filter,
                                               &problem) == STATUS_OK
               ? STATUS_OK
               : STATUS_TOO_LARGE;
}

const struct stage_ops stage_upsell_ops = {.start = upsell_start};

bool upsell_admits(const struct stage_upsell *upsell, const struct stock_item *item)
{
    return !upsell->impossible && !(upsell->only_similar && item->candidate.fallback) &&
           filter_match(upsell->filter, item->sku);
}
