/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the units that a hold takes or sells still earn the prices of its quote (feature level 3). */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/lots.h"

/* --- Expiry -------------------------------------------------------------------------------- */

int64_t price_terms_expire_by(struct slice prices, struct slice sku_id)
{
    struct price_reader reader;
    struct price_item line;
    if (!prices_need_level_3(prices)) {
        return 0;
    }
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_LINE, &line);) {
        if (slice_equal(line.sku_id, sku_id)) {
            return line.terms.expire_by_ms;
        }
    }
    return 0;
}

/* As in a quote, earlier holds and orders get the units that expire first. */
static bool placed_expires_by(const struct hold_placed *placed, uint32_t index,
                              int64_t expire_by_ms)
{
    const struct level_row *level = placed[index].level;
    if (level == NULL || level->sku->lots == SKU_LOTS_NONE) {
        return false;
    }
    wide last =
        (wide)level->buckets[STOCK_BUCKET_HELD] + level->buckets[STOCK_BUCKET_COMMITTED];
    for (uint32_t i = 0; i <= index; i++) {
        last += placed[i].level == level ? placed[i].granted : 0;
    }
    int64_t expire_ms = lots_unit_expiry(level, last);
    return expire_ms != 0 && expire_ms <= expire_by_ms;
}

static bool sku_expires_by(const struct hold_placed *placed, struct slice sku_id,
                           int64_t expire_by_ms, struct inventory_outcome *out)
{
    for (uint32_t i = 0, count = hold_placed_count(placed); i < count; i++) {
        if (!placed[i].remote && placed[i].granted > 0 &&
            slice_equal(placed[i].sku->node.id, sku_id) &&
            !placed_expires_by(placed, i, expire_by_ms)) {
            outcome_refuse(out, STATUS_QUOTE_EXPIRED, INVENTORY_FIELD_SKU_ID);
            out->line = placed[i].origin;
            return false;
        }
    }
    return true;
}

bool price_terms_check_lots(const struct inventory_hold_create *command,
                            const struct hold_placed *placed,
                            struct inventory_outcome *out)
{
    struct price_reader reader;
    struct price_item line;
    if (!prices_need_level_3(command->prices)) {
        return command->expire_by_ms == 0 || command->line_count == 0 ||
               sku_expires_by(placed, command->lines[0].sku_id, command->expire_by_ms,
                              out);
    }
    for (prices_open(&reader, command->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        if (line.terms.expire_by_ms != 0 &&
            !sku_expires_by(placed, line.sku_id, line.terms.expire_by_ms, out)) {
            return false;
        }
    }
    return true;
}

/* --- Partial commits ----------------------------------------------------------------------- */

static wide units_sold(const struct hold_row *hold, struct slice sku_id)
{
    wide units = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (line->kit_role < KIT_ROLE_PART && slice_equal(line->sku->node.id, sku_id)) {
            units += line->granted - line->back;
        }
    }
    return units;
}

bool price_terms_check_sold(const struct hold_row *hold, struct inventory_outcome *out)
{
    struct price_reader reader;
    struct price_item item;
    bool below_tier = false, below_cart = false, keeps_discount = false;
    wide sold = 0;
    if (!prices_need_whole_cart(hold->prices)) {
        return true;
    }
    for (prices_open(&reader, hold->prices); prices_next(&reader, &item);) {
        if (item.kind == PRICE_LINE) {
            sold = units_sold(hold, item.sku_id);
            below_tier = below_tier || (sold > 0 && sold < item.terms.tier_units);
            below_cart = below_cart || sold < item.terms.cart_units;
        }
        keeps_discount = keeps_discount || (item.whole_cart && sold > item.first_unit);
    }
    if (below_tier || (below_cart && keeps_discount)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LINES);
        return false;
    }
    return true;
}
