/* SPDX-License-Identifier: Apache-2.0 */
/* Conditions that a flow adds to its request's filter: an upsell's, and those of exclusions. */
#include <stdio.h>

#include "server/coordinator/recommend_flow_private.h"
#include "shard/base/buffer.h"

enum {
    UPGRADE_PRICE_RATIO = 2,
    NANOS = 1000000000,
};

static void text_add(struct buffer *text, const char *words)
{
    buffer_append(text, words, strlen(words));
}

static void text_add_quoted(struct buffer *text, struct slice value)
{
    text_add(text, "\"");
    for (size_t i = 0; i < value.size; i++) {
        text_add(text, value.data[i] == '"' || value.data[i] == '\\' ? "\\" : "");
        buffer_append(text, &value.data[i], 1);
    }
    text_add(text, "\"");
}

/* The SKU of the first seed, if it has a price that can be multiplied. */
static const struct inventory_sku *upgrade_seed(const struct recommend_flow *flow)
{
    for (uint32_t i = 0; flow->seed_count > 0 && i < flow->name_count; i++) {
        const struct inventory_availability *stock = flow->candidates[i].stock;
        if (flow->candidates[i].sku_hash == flow->seed_hashes[0] && stock != NULL &&
            stock->sku != NULL) {
            const struct inventory_money *price = &stock->sku->price;
            bool usable = price->currency[0] != '\0' && price->units >= 0 &&
                          price->nanos >= 0 &&
                          price->units < INT64_MAX / UPGRADE_PRICE_RATIO;
            return usable ? stock->sku : NULL;
        }
    }
    return NULL;
}

bool recommend_upgrade_make(struct recommend_flow *flow)
{
    struct recommend_rules *state = &flow->rules;
    struct buffer text = {0};
    struct problem problem;
    char prices[160];
    if (flow->plan.placement->base != PLACEMENT_UPSELL) {
        return true;
    }
    const struct inventory_sku *seed = upgrade_seed(flow);
    state->no_upgrade = seed == NULL;
    if (seed == NULL) {
        return true;
    }
    long long units = seed->price.units, nanos = seed->price.nanos;
    (void)snprintf(
        prices, sizeof prices,
        "price > %lld.%09lld AND price <= %lld.%09lld AND price.currency = ", units,
        nanos, UPGRADE_PRICE_RATIO * units + UPGRADE_PRICE_RATIO * nanos / NANOS,
        UPGRADE_PRICE_RATIO * nanos % NANOS);
    text_add(&text, prices);
    text_add_quoted(&text, slice_from_string(seed->price.currency));
    if (seed->category_count > 0) {
        text_add(&text, " AND category = ");
        text_add_quoted(&text, seed->categories[seed->category_count - 1]);
    }
    state->upgrade_text = arena_slice(flow->arena, buffer_slice(&text));
    state->dropped_by_new = true;
    buffer_close(&text);
    return state->upgrade_text.size > 0 &&
           filter_parse(state->upgrade_text, flow->arena, &state->upgrade, &problem) ==
               STATUS_OK;
}

/* Appends "AND PREFIX(condition)" unless that is no filter for the SKU shards: it may be too long
 * or too deep, or read the stock. */
static void filter_narrow(struct buffer *text, const char *prefix, struct slice condition)
{
    const struct filter *filter;
    struct problem problem;
    struct arena arena;
    size_t size = text->size;
    text_add(text, size > 0 ? " AND " : "");
    text_add(text, prefix);
    text_add(text, "(");
    buffer_append(text, condition.data, condition.size);
    text_add(text, ")");
    arena_init(&arena, NULL, 0, 0);
    if (filter_parse(buffer_slice(text), &arena, &filter, &problem) != STATUS_OK) {
        text->size = size;
    }
    arena_close(&arena);
}

struct slice recommend_shard_filter(struct recommend_flow *flow)
{
    struct recommend_rules *state = &flow->rules;
    struct buffer text = {0};
    if (!state->dropped_by_new) {
        return flow->plan.filter_text;
    }
    state->dropped_by_new = false;
    buffer_append(&text, state->request_filter.data, state->request_filter.size);
    if (state->upgrade != NULL) {
        filter_narrow(&text, "", state->upgrade_text);
    }
    for (uint32_t i = 0; state->dropped != NULL && i < state->rules->count; i++) {
        const struct rule *rule = &state->rules->entries[i];
        if (state->dropped[i] > 0 && rule->action == RULE_EXCLUDE) {
            filter_narrow(&text, "NOT ", rule->items_text);
        }
    }
    struct slice narrowed = arena_slice(flow->arena, buffer_slice(&text));
    buffer_close(&text);
    if (narrowed.size > 0) {
        flow->plan.filter_text = narrowed;
    }
    return flow->plan.filter_text;
}
