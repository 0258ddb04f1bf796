/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the units that a hold takes or sells still earn the prices of its quote (feature level 3). */
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/lots.h"

/* --- Expiry -------------------------------------------------------------------------------- */

static void expiry_step_wire(struct wire *wire, struct expiry_step *step)
{
    wire_clipped(wire, &step->units);
    wire_clipped(wire, &step->expire_ms);
}

void expiry_step_append(struct buffer *expiries, struct expiry_step step)
{
    expiry_step_wire(WIRE_WRITER(expiries), &step);
}

bool expiry_step_next(struct slice *expiries, struct expiry_step *out)
{
    if (expiries->size == 0) {
        return false;
    }
    struct wire *wire = WIRE_READER(*expiries, NULL);
    *out = (struct expiry_step){0};
    expiry_step_wire(wire, out);
    *expiries = wire_unread(wire);
    return wire_ok(wire);
}

void price_terms_tell_expiry(struct slice prices, struct slice sku_id,
                             struct inventory_hold_message *message)
{
    struct price_reader reader;
    struct price_item line;
    if (!prices_need_level_3(prices)) {
        return;
    }
    for (prices_open(&reader, prices); prices_next_of(&reader, PRICE_LINE, &line);) {
        if (slice_equal(line.sku_id, sku_id)) {
            message->expire_by_ms = line.terms.expire_by_ms;
            message->expiries = line.terms.expiries;
            return;
        }
    }
}

/* How many of the placed units expire by then. As in a quote, earlier holds and orders get those that expire first. */
static wide placed_expiring(const struct hold_placed *placed, uint32_t index,
                            int64_t expire_by_ms)
{
    const struct level_row *level = placed[index].level;
    if (level == NULL || level->sku->lots == SKU_LOTS_NONE) {
        return 0;
    }
    wide units = lots_expiring_units(level, expire_by_ms) -
                 level->buckets[STOCK_BUCKET_HELD] -
                 level->buckets[STOCK_BUCKET_COMMITTED];
    for (uint32_t i = 0; i < index; i++) {
        units -= placed[i].level == level ? placed[i].granted : 0;
    }
    return units < 0 ? 0 : units < placed[index].granted ? units : placed[index].granted;
}

/* It also holds if fewer units are granted, and all of those expire in time. */
static bool step_holds(const struct hold_placed *placed, struct slice sku_id,
                       struct expiry_step step, struct inventory_outcome *out)
{
    const struct hold_placed *fresher = NULL;
    wide expiring = 0;
    for (uint32_t i = 0, count = hold_placed_count(placed); i < count; i++) {
        if (!placed[i].remote && placed[i].granted > 0 &&
            slice_equal(placed[i].sku->node.id, sku_id)) {
            const wide units = placed_expiring(placed, i, step.expire_ms);
            fresher = fresher == NULL && units < placed[i].granted ? &placed[i] : fresher;
            expiring += units;
        }
    }
    if (fresher == NULL || expiring >= step.units) {
        return true;
    }
    outcome_refuse(out, STATUS_QUOTE_EXPIRED, INVENTORY_FIELD_SKU_ID);
    out->line = fresher->origin;
    return false;
}

static bool expiry_holds(const struct hold_placed *placed, struct slice sku_id,
                         int64_t expire_by_ms, struct slice expiries,
                         struct inventory_outcome *out)
{
    struct expiry_step step = {INT64_MAX, expire_by_ms};
    bool holds =
        expire_by_ms == 0 || expiries.size > 0 || step_holds(placed, sku_id, step, out);
    while (holds && expiry_step_next(&expiries, &step)) {
        holds = step_holds(placed, sku_id, step, out);
    }
    return holds;
}

bool price_terms_check_lots(const struct inventory_hold_create *command,
                            const struct hold_placed *placed,
                            struct inventory_outcome *out)
{
    struct price_reader reader;
    struct price_item line;
    if (!prices_need_level_3(command->prices)) {
        return command->line_count == 0 ||
               expiry_holds(placed, command->lines[0].sku_id, command->expire_by_ms,
                            command->expiries, out);
    }
    for (prices_open(&reader, command->prices);
         prices_next_of(&reader, PRICE_LINE, &line);) {
        if (!expiry_holds(placed, line.sku_id, line.terms.expire_by_ms,
                          line.terms.expiries, out)) {
            return false;
        }
    }
    return true;
}

/* --- Buyers -------------------------------------------------------------------------------- */

struct hold_parties hold_parties_of(const struct inventory *inventory,
                                    struct inventory_hold_id id)
{
    const struct hold_row *hold = state_hold_find(inventory, id);
    struct price_reader reader;
    if (hold == NULL || !prices_limit_customer(hold->prices)) {
        return (struct hold_parties){0};
    }
    prices_open(&reader, hold->prices);
    return (struct hold_parties){reader.buyer, hold->sale != NULL
                                                   ? buffer_slice(&hold->sale->buyer)
                                                   : slice_of(NULL, 0)};
}

bool hold_parties_differ(const struct hold_parties *parties)
{
    struct sale_buyer buyer;
    return buyer_known(parties->quoted) && sale_buyer_decode(parties->buyer, &buyer) &&
           buyer_kept_bits(buyer.actor) != buyer_kept_bits(parties->quoted);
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
