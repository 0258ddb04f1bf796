/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/alternates.h"

enum {
    ALTERNATES_PER_PRODUCT_MAX = 256,
};

/* Returns whether all variants have then been tried. A listed one is known to pass, so it is never left out. */
static bool alternates_add(const struct variant_choice *choice,
                           const struct stock_item *dropped, uint32_t place,
                           struct alternates *out)
{
    const struct variant_order order =
        variants_in_order(choice, &dropped->candidate.variants);
    const uint32_t end =
        stage_min(out->count + ALTERNATES_PER_PRODUCT_MAX, ALTERNATES_MAX);
    for (uint32_t i = 0; i < order.skus.count; i++) {
        const uint64_t sku = order.skus.hashes[i];
        if (sku != dropped->sku_hash &&
            (out->count < end || sku == dropped->candidate.variants.listed)) {
            out->items = stage_grow(choice->arena, out->items, out->count, &out->capacity,
                                    sizeof *out->items);
            out->items[out->count] = candidate_as(dropped->candidate, sku, choice->arena);
            out->items[out->count++].replaces = place + 1;
        }
    }
    return out->count < end && !order.restricted;
}

void alternates_list(const struct variant_choice *choice,
                     const struct checked_item *items, uint32_t count, uint32_t enough,
                     struct alternates *out)
{
    out->untried = arena_alloc(choice->arena, count * sizeof *out->untried);
    for (uint32_t i = 0, eligible = 0; i < count; i++) {
        const struct stock_item *read = items[i].read;
        const uint64_t product = read->candidate.variants.product;
        eligible += items[i].cause == DROP_NONE;
        if (items[i].cause != DROP_NONE && product != 0 && product != read->sku_hash &&
            (eligible >= enough || !alternates_add(choice, read, i, out))) {
            out->untried[out->untried_count++] = product;
        }
    }
}
