/* SPDX-License-Identifier: Apache-2.0 */
/* The stock side of the items that only a recorded order has, at a coordinator or a participant. */
#include "shard/inventory/inventory_private.h"

/* Where a hold would take the units; else the SKU's best location; else the best of all. Empty: there is none. */
static struct slice fact_pick_location(const struct inventory *inventory,
                                       const struct sku_row *sku, struct slice channel,
                                       int64_t units)
{
    struct level_source source = {.channel = channel, .requested = units > 0 ? units : 1};
    for (uint32_t i = 0; i < sku->level_count; i++) {
        if (location_sells(sku->levels[i]->location, channel, false)) {
            const wide room = level_room(sku->levels[i], channel, false);
            level_source_offer(&source, sku->levels[i], room, room);
        }
    }
    if (source.level != NULL) {
        return source.level->location->node.id;
    }
    struct slice best = {0};
    wide best_rank = 0;
    for (const struct table_node *node = NULL;
         (node = table_next(&inventory->locations, node)) != NULL;) {
        const struct location_row *location =
            CONTAINER_OF(node, const struct location_row, node);
        const wide rank = ((wide)(2 * (state_level_find(sku, node->id) != NULL) +
                                  location_sells(location, channel, false))
                           << 33) +
                          location->view->routing.priority;
        if (best.size == 0 || rank > best_rank ||
            (rank == best_rank && slice_compare(node->id, best) < 0)) {
            best = node->id;
            best_rank = rank;
        }
    }
    return best;
}

/* Whether the level, which may be NULL, has no room for the units that the step opens there. */
static bool fact_overflows(const struct order_step *step, struct slice sku_id,
                           struct slice location_id, const struct level_row *level)
{
    wide units = level == NULL ? 0
                               : (wide)level->buckets[STOCK_BUCKET_HELD] +
                                     level->buckets[STOCK_BUCKET_COMMITTED];
    /* Only RULE_RESTORE_LARGE_LINES admits such items. */
    for (uint32_t i = 0; location_id.size > 0 && i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (item->quantity > PRICE_QUANTITY_MAX && order_item_opens(item) &&
            slice_equal(item->sku_id, sku_id) &&
            slice_equal(item->location_id, location_id)) {
            units += item->quantity;
        }
    }
    /* The other half is room for lines of ordinary size, and for steps that are undecided. */
    return units > INT64_MAX / 2;
}

/* Returns the field that is at fault, or none. */
static enum inventory_field fact_place(struct inventory *inventory,
                                       struct order_step *step,
                                       const struct inventory_order_item *item)
{
    struct sku_row *sku = state_sku_find(inventory, item->sku_id);
    struct slice location_id = {0};
    if (sku == NULL) {
        return INVENTORY_FIELD_SKU_ID;
    }
    hold_expire_sku(inventory, sku);
    if (!sku->untracked) {
        location_id =
            item->location_id.size > 0
                ? item->location_id
                : fact_pick_location(inventory, sku, step->channel, item->quantity);
        if (state_location_find(inventory, location_id) == NULL) {
            return INVENTORY_FIELD_LOCATION_ID;
        }
    }
    const struct level_row *level = state_level_find(sku, location_id);
    if (fact_overflows(step, item->sku_id, location_id, level)) {
        return INVENTORY_FIELD_QUANTITY;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        if (step->items[i].line == item->line) {
            step->items[i].location_id = location_id;
        }
    }
    return INVENTORY_FIELD_NONE;
}

bool order_facts_check(struct inventory *inventory, struct order_step *step,
                       struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        const enum inventory_field field =
            order_item_opens(item) &&
                    state_owns(inventory, state_hash(inventory, item->sku_id))
                ? fact_place(inventory, step, item)
                : INVENTORY_FIELD_NONE;
        if (field != INVENTORY_FIELD_NONE) {
            outcome_refuse(out,
                           field == INVENTORY_FIELD_QUANTITY ? STATUS_QUANTITY_OVERFLOW
                                                             : STATUS_NOT_FOUND,
                           field);
            out->line = item->asked;
            return false;
        }
    }
    return true;
}

struct level_row *order_fact_level(struct inventory *inventory,
                                   const struct inventory_order_item *item)
{
    struct stock_target target = {.sku = state_sku_find(inventory, item->sku_id),
                                  .location =
                                      state_location_find(inventory, item->location_id)};
    if (target.sku == NULL || target.sku->untracked || target.location == NULL) {
        return NULL;
    }
    target.level = state_level_find(target.sku, item->location_id);
    stock_level_make(inventory, &target);
    return target.level;
}

void order_fact_open(struct inventory *inventory, const struct inventory_order_item *item,
                     struct hold_moved line)
{
    void (*move)(struct inventory *, const struct hold_moved *, enum stock_reason) =
        item->action == ORDER_SELL ? hold_move : backorder_follow;
    const int64_t missing = line.stock->missing;
    line.quantity = item->quantity;
    line.occurred_ms = item->occurred_ms;
    line.allow_backorder = line.fact = true;
    /* A sale from before the level's last count does not use up today's allotment. */
    line.deducted = level_history_covers(inventory, line.level, STOCK_BUCKET_ON_HAND,
                                         item->occurred_ms);
    move(inventory, &line, STOCK_REASON_HOLD);
    if (line.part != NULL) {
        CONTAINER_OF(line.stock, struct part_line, stock)->quantity += item->quantity;
    } else {
        CONTAINER_OF(line.stock, struct hold_line_row, stock)->granted += item->quantity;
    }
    move(inventory, &line, STOCK_REASON_COMMIT);
    line.stock->missing = missing; /* what these units lack is backordered */
    if (line.part != NULL) {
        state_changed(&inventory->dirty_parts, &line.part->dirty);
    }
}

void order_fact_unreturn(struct inventory *inventory, const struct order_step *step,
                         const struct inventory_order_item *item)
{
    struct inventory_order_item arrived = *item;
    arrived.location_id =
        item->to_location_id.size > 0 ? item->to_location_id : item->location_id;
    struct level_row *level = order_fact_level(inventory, &arrived);
    const struct level_change change = {
        .reason = STOCK_REASON_CORRECTION,
        .occurred_ms = item->occurred_ms > 0 ? item->occurred_ms : inventory->log_ms,
        .reference = step->reference,
        .hold_id = step->hold_id,
        .trace = item->trace,
        .unreturns = item->to_location_id.size > 0,
        .shipped_from =
            item->to_location_id.size > 0 ? item->location_id : slice_of(NULL, 0),
        .keeps_allotments = true};
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (level != NULL) {
        memcpy(buckets, level->buckets, sizeof buckets);
        buckets[STOCK_BUCKET_ON_HAND] -= item->quantity;
        buckets[STOCK_BUCKET_DAMAGED] -=
            item->action == ORDER_UNRETURN_DAMAGED ? item->quantity : 0;
        buckets[STOCK_BUCKET_QUALITY_CONTROL] -=
            item->action == ORDER_UNRETURN_INSPECTED ? item->quantity : 0;
        level_write(inventory, level, buckets, &change);
    }
}
