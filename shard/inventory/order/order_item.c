/* SPDX-License-Identifier: Apache-2.0 */
/* What the items of a step do to the stock of this shard, at a coordinator or a participant. */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

/* The rows that an item is about. */
struct item_rows {
    struct sku_row *sku;
    struct level_row
        *level; /* for a return, where the units arrive; NULL if never written */
};

static bool item_unships(const struct inventory_order_item *item)
{
    return item->action == ORDER_RESTORE || item->action == ORDER_REOPEN;
}

/* Do units come onto the shelf? */
static bool item_returns(const struct inventory_order_item *item)
{
    return order_returns(item->action) || item_unships(item);
}

static struct slice item_location(const struct inventory_order_item *item)
{
    return item->to_location_id.size > 0 ? item->to_location_id : item->location_id;
}

static bool item_here(const struct inventory *inventory,
                      const struct inventory_order_item *item)
{
    return order_item_stocked(item) &&
           state_owns(inventory, state_hash(inventory, item->sku_id));
}

static struct item_rows item_rows(const struct inventory *inventory,
                                  const struct inventory_order_item *item)
{
    struct item_rows rows = {NULL, NULL};
    if (item->location_id.size > 0) {
        rows.sku = state_sku_find(inventory, item->sku_id);
    }
    if (rows.sku != NULL) {
        rows.level = state_level_find(rows.sku, item_location(item));
    }
    return rows;
}

/* A line on this shard, as a move of its open units. Its level is NULL if there is none. */
static struct hold_moved item_line_of(const struct inventory *inventory,
                                      struct inventory_hold_id id,
                                      const struct inventory_order_item *item,
                                      uint32_t origin)
{
    uint64_t hash = state_hash(inventory, item->sku_id);
    struct part_row *part = state_part_find(inventory, id, hash);
    struct hold_row *hold = part == NULL ? state_hold_find(inventory, id) : NULL;
    for (uint32_t i = 0; part != NULL && i < part->line_count; i++) {
        if (part->lines[i].place == origin &&
            slice_equal(part->lines[i].level->location->node.id, item->location_id)) {
            return part_line_moved(part, i, part->lines[i].quantity);
        }
    }
    struct hold_line_row *line =
        hold != NULL ? hold_line_find(hold, origin, item->location_id) : NULL;
    if (line == NULL || line->remote) {
        return (struct hold_moved){.level = NULL};
    }
    return hold_line_moved(hold, (uint32_t)(line - hold->lines), hold_line_open(line));
}

static struct hold_moved item_line(const struct inventory *inventory,
                                   const struct order_step *step,
                                   const struct inventory_order_item *item)
{
    return item_line_of(inventory, step->hold_id, item,
                        order_item_adds(item) ? item->line : item->origin);
}

/* --- Checking ---------------------------------------------------------------------------- */

static bool item_refuse(const struct inventory_order_item *item, enum status status,
                        enum inventory_field field, struct inventory_outcome *out)
{
    outcome_refuse(out, status, field);
    out->line = item->asked;
    return false;
}

static bool items_check_added(struct inventory *inventory, struct order_step *step,
                              struct arena *arena, struct inventory_outcome *out)
{
    struct inventory_hold_line *lines =
        arena_zalloc(arena, (step->item_count + 1) * sizeof *lines);
    uint32_t *places = arena_alloc(arena, (step->item_count + 1) * sizeof *places);
    struct inventory_hold_create create = {.lines = lines,
                                           .mode = HOLD_MODE_ALL_OR_NOTHING,
                                           .channel = step->channel,
                                           .near = step->near,
                                           .allow_backorder = step->allow_backorder,
                                           .allow_preorder = step->allow_preorder,
                                           .uncountable_is_short = true,
                                           .prices = step->prices,
                                           .expiries = step->expiries,
                                           .expire_by_ms = step->expire_by_ms};
    ASSERT(lines != NULL && places != NULL);
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (step->windows == NULL && kit_step_has_window(step, i)) {
            step->windows = arena_zalloc(arena, step->item_count * sizeof *step->windows);
            ASSERT(step->windows != NULL);
        }
        if (item->action == ORDER_ADD && item_here(inventory, item)) {
            places[create.line_count] = i;
            lines[create.line_count++] = (struct inventory_hold_line){
                .sku_id = item->sku_id,
                .location_id = item->location_id,
                .quantity = item->quantity,
                .kit_role =
                    item->kit_role == KIT_ROLE_KIT ? KIT_ROLE_KIT : KIT_ROLE_NONE};
        }
    }
    if (create.line_count == 0) {
        return true;
    }
    const struct hold_placed *placed = hold_place(inventory, &create, arena, out);
    if (placed == NULL) {
        for (uint32_t i = 0; i < out->shortage_count; i++) {
            out->shortages[i].line = step->items[places[out->shortages[i].line]].asked;
        }
        out->line = step->items[places[out->line]].asked;
        return false;
    }
    for (uint32_t i = 0; i < create.line_count; i++) {
        step->items[places[i]].location_id = placed[i].level != NULL
                                                 ? placed[i].level->location->node.id
                                                 : slice_of(NULL, 0);
        if (step->windows != NULL && kit_step_has_window(step, places[i])) {
            step->windows[places[i]] = placed[i].window;
        }
    }
    return true;
}

static bool item_check_return(const struct inventory *inventory,
                              const struct inventory_order_item *item,
                              struct inventory_outcome *out)
{
    const struct item_rows rows = item_rows(inventory, item);
    if (rows.sku != NULL && rows.sku->untracked && state_level_3(inventory)) {
        return item_refuse(item, STATUS_SKU_UNTRACKED, INVENTORY_FIELD_LINES, out);
    }
    if (rows.sku == NULL || (item->action == ORDER_RESTORE && rows.level == NULL)) {
        return item_refuse(item, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID, out);
    }
    if (state_location_find(inventory, item_location(item)) == NULL) {
        return item_refuse(item, STATUS_NOT_FOUND, INVENTORY_FIELD_TO_LOCATION_ID, out);
    }
    if (rows.level != NULL &&
        rows.level->buckets[STOCK_BUCKET_ON_HAND] > INT64_MAX - item->quantity) {
        return item_refuse(item, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY, out);
    }
    return true;
}

static bool item_needs_stock(const struct inventory *inventory,
                             const struct inventory_order_item *item)
{
    return (item->action == ORDER_SHIP || item->action == ORDER_CONFIRM) &&
           !state_takes_as_fact(inventory, item->occurred_ms) &&
           item_here(inventory, item);
}

/* Sums what the item needs into its level's `claim`, and into `lent` as much of that as its line
 * is not waiting for. A commit needs only the latter. */
static void item_claim(const struct hold_moved *line,
                       const struct inventory_order_item *item)
{
    struct backorder *waiting = line->stock->waiting;
    int64_t ready = item->quantity;
    if (waiting != NULL && !MUTANT(backorder_ships) && !backorder_is_displaced(waiting)) {
        int64_t left = line->quantity - waiting->units - waiting->claim;
        ready = left < 0 ? 0 : left < ready ? left : ready;
        waiting->claim += ready;
    }
    line->level->lent = level_clip((wide)line->level->lent + ready);
    line->level->claim = level_clip(
        (wide)line->level->claim + (item->action == ORDER_SHIP ? item->quantity : ready));
}

static void item_short(const struct inventory_order_item *item, int64_t requested,
                       int64_t available, struct inventory_outcome *out)
{
    if (out->shortage_count == INVENTORY_SHORTAGES_MAX) {
        out->shortages_omitted++;
    } else {
        out->shortages[out->shortage_count++] = (struct inventory_shortage){
            .line = item->asked, .requested = requested, .available = available};
    }
}

/* Judges and clears the sums of the item's level. True: it fits but for other prepared steps. */
static bool item_judge(const struct hold_moved *line,
                       const struct inventory_order_item *item,
                       struct inventory_outcome *out)
{
    struct level_row *level = line->level;
    bool ships = item->action == ORDER_SHIP;
    wide there = !ships ? level_uncommitted(level)
                 : level_rules_3(level) && !MUTANT(unsellable_ships)
                     ? level_sound(level->buckets)
                     : level->buckets[STOCK_BUCKET_ON_HAND];
    wide reserved = level->orders == NULL ? 0
                    : ships               ? level->orders->shipping
                                          : level->orders->confirming;
    int64_t available = there < 0             ? 0
                        : there < level->lent ? (int64_t)there
                                              : level->lent;
    int64_t requested = level->claim;
    level->claim = level->lent = 0;
    if (line->stock->waiting != NULL) {
        line->stock->waiting->claim = 0;
    }
    if (requested > available) {
        item_short(item, requested, available, out);
    }
    return requested > 0 && requested > there - reserved;
}

static bool items_check_stock(const struct inventory *inventory,
                              const struct order_step *step,
                              struct inventory_outcome *out)
{
    bool contended = false;
    for (int judging = 0; judging < 2; judging++) {
        for (uint32_t i = 0; i < step->item_count; i++) {
            const struct inventory_order_item *item = &step->items[i];
            if (!item_needs_stock(inventory, item)) {
                continue;
            }
            const struct hold_moved line = item_line(inventory, step, item);
            if (line.level != NULL && judging) {
                contended = item_judge(&line, item, out) || contended;
            } else if (line.level != NULL) {
                item_claim(&line, item);
            } else if (judging && item->action == ORDER_CONFIRM && item->quantity > 0 &&
                       state_level_3(inventory)) {
                item_short(item, item->quantity, 0, out); /* a recovery lost the line */
            }
        }
    }
    if (out->shortage_count > 0) {
        outcome_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY);
        out->line = out->shortages[0].line;
    } else if (contended) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_QUANTITY);
    }
    return out->status == STATUS_OK;
}

bool order_items_check(struct inventory *inventory, struct order_step *step,
                       struct arena *arena, struct inventory_outcome *out)
{
    if (step->item_count > 0 && step->items[0].fact) {
        return order_facts_check(inventory, step, out);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        struct sku_row *sku = item_rows(inventory, item).sku;
        if (sku != NULL) {
            hold_expire_sku(inventory, sku);
        }
        if (item_returns(item) && item_here(inventory, item) &&
            !item_check_return(inventory, item, out)) {
            return false;
        }
    }
    return items_check_added(inventory, step, arena, out) &&
           items_check_stock(inventory, step, out) &&
           lots_check_step(inventory, step, out);
}

/* --- Reserving --------------------------------------------------------------------------- */

void order_items_pin(struct inventory *inventory, const struct order_step *step, int sign)
{
    for (uint32_t i = 0; i < step->item_count && !order_id_given(step->donor); i++) {
        const struct inventory_order_item *item = &step->items[i];
        const struct item_rows rows = item_rows(inventory, item);
        wide units = (wide)sign * item->quantity;
        if (rows.sku != NULL) {
            rows.sku->step_pins += sign;
            lots_pin(inventory, step, item, sign);
        }
        if (rows.level != NULL && item->action == ORDER_SHIP && !item->fact) {
            level_orders_get(rows.level)->shipping += units;
        } else if (rows.level != NULL && item->action == ORDER_CONFIRM) {
            level_orders_get(rows.level)->confirming += units;
        } else if (rows.level != NULL && item->action == ORDER_ADD) {
            rows.level->tentative = level_clip(rows.level->tentative + units);
        }
    }
}

/* A move of the item's units that belongs to no line. */
static struct hold_moved item_moved(const struct order_step *step,
                                    const struct inventory_order_item *item,
                                    struct level_row *level)
{
    return (struct hold_moved){.id = step->hold_id,
                               .reference = step->reference,
                               .channel = step->channel,
                               .level = level,
                               .quantity = item->quantity};
}

void order_items_hold(struct inventory *inventory, const struct order_step *step,
                      enum stock_reason reason)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        struct level_row *level =
            item->action == ORDER_ADD ? item_rows(inventory, item).level : NULL;
        if (level != NULL) {
            const struct hold_moved moved = item_moved(step, item, level);
            hold_move(inventory, &moved, reason);
        }
    }
}

/* --- Applying ---------------------------------------------------------------------------- */

static void item_return(struct inventory *inventory, const struct order_step *step,
                        const struct inventory_order_item *item)
{
    const struct item_rows rows = item_rows(inventory, item);
    struct stock_target target = {
        rows.sku, state_location_find(inventory, item_location(item)), rows.level};
    bool stays = item->action == ORDER_RESTORE && item->on_hand_stays;
    struct level_change change = {
        .reason = item_unships(item) ? STOCK_REASON_UNSHIP : STOCK_REASON_RETURN,
        .occurred_ms = item->occurred_ms,
        .reference = step->reference,
        .hold_id = step->hold_id,
        .trace = item->trace,
        .shipped_from = item->location_id,
        .included = {lots_included(inventory, rows.level, item->occurred_ms,
                                   item->quantity)},
        .keeps_allotments = true};
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (rows.sku == NULL || rows.sku->untracked || target.location == NULL) {
        return;
    }
    stock_level_make(inventory, &target);
    memcpy(buckets, target.level->buckets, sizeof buckets);
    if (!stays) {
        buckets[STOCK_BUCKET_ON_HAND] =
            level_clip((wide)buckets[STOCK_BUCKET_ON_HAND] + item->quantity);
    } else if (rows.sku->lots != SKU_LOTS_NONE) {
        change.included[0] = item->quantity;
        change.on_hand_stays = true;
    }
    if (item->action != ORDER_RETURN) {
        int64_t *also = &buckets[item_unships(item) ? STOCK_BUCKET_COMMITTED
                                 : item->action == ORDER_RETURN_DAMAGED
                                     ? STOCK_BUCKET_DAMAGED
                                     : STOCK_BUCKET_QUALITY_CONTROL];
        *also = level_clip((wide)*also + item->quantity);
    }
    if (!stays && (item->action == ORDER_RETURN || item_unships(item)) &&
        lots_return_suspect(inventory, rows.sku, &change, item->quantity)) {
        buckets[STOCK_BUCKET_QUALITY_CONTROL] =
            level_clip((wide)buckets[STOCK_BUCKET_QUALITY_CONTROL] + item->quantity);
    }
    level_write(inventory, target.level, buckets, &change);
}

/* The line has so many open units fewer. */
static void item_reduce(struct inventory *inventory, const struct hold_moved *line,
                        bool shipped)
{
    if (line->part != NULL) {
        CONTAINER_OF(line->stock, struct part_line, stock)->quantity -= line->quantity;
        state_changed(&inventory->dirty_parts, &line->part->dirty);
        return;
    }
    struct hold_line_row *row = CONTAINER_OF(line->stock, struct hold_line_row, stock);
    *(shipped ? &row->shipped : &row->cancelled) += line->quantity;
    hold_dirty(inventory, line->hold);
}

static void item_end(struct inventory *inventory, const struct inventory_order_item *item,
                     struct hold_moved line)
{
    int64_t open = line.quantity;
    line.quantity = item->quantity < open ? item->quantity : open;
    line.left = open - line.quantity;
    line.trace = item->trace;
    line.occurred_ms = item->occurred_ms;
    line.fact = item->fact && item->action == ORDER_CANCEL;
    line.deducted = item->action == ORDER_CLOSE;
    if (line.level->sku->lots != SKU_LOTS_NONE &&
        (line.deducted ||
         (item->action == ORDER_SHIP &&
          level_history_covers(inventory, line.level, STOCK_BUCKET_ON_HAND,
                               item->occurred_ms)))) {
        (void)lots_reconsider(inventory, line.level, item->trace, line.quantity);
    }
    hold_move(inventory, &line,
              order_withdraws(item->action) ? STOCK_REASON_CANCEL : STOCK_REASON_FULFIL);
    item_reduce(inventory, &line, !order_withdraws(item->action));
}

/* A recovery has lost the line, so nothing is committed for it; but its units do leave the
 * shelf. A tombstone means that they have left before, and the hold's shard lost that. */
static void item_ship_unreserved(struct inventory *inventory,
                                 const struct order_step *step,
                                 const struct inventory_order_item *item)
{
    const struct item_rows rows = item_rows(inventory, item);
    const struct level_change change = {.reason = STOCK_REASON_FULFIL,
                                        .occurred_ms = item->occurred_ms,
                                        .reference = step->reference,
                                        .hold_id = step->hold_id,
                                        .trace = item->trace,
                                        .keeps_allotments = true};
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (rows.level == NULL ||
        requests_find(inventory, requests_tombstone_id(step->hold_id,
                                                       rows.sku->node.hash)) != NULL) {
        return;
    }
    memcpy(buckets, rows.level->buckets, sizeof buckets);
    level_ship(inventory, buckets, item->quantity, item->occurred_ms);
    level_write(inventory, rows.level, buckets, &change);
}

/* The units were held without a line; they join the queue as of now. */
static void item_add(struct inventory *inventory, const struct order_step *step,
                     const struct inventory_order_item *item,
                     const struct hold_moved *line)
{
    const struct hold_moved moved = item_moved(step, item, line->level);
    hold_move(inventory, &moved, STOCK_REASON_COMMIT);
    if (step->allow_backorder || !state_level_3(inventory)) {
        backorder_follow(inventory, line, STOCK_REASON_HOLD);
    }
    /* Units may have arrived since the step was prepared, or an earlier item may have freed some. */
    if (step->allow_backorder &&
        (step->id != 0 ? state_level_3(inventory) : state_level_4(inventory))) {
        backorder_yield(inventory, line);
    }
    backorder_follow(inventory, line, STOCK_REASON_COMMIT);
}

bool order_item_adoptable(const struct inventory *inventory,
                          const struct order_step *step,
                          const struct inventory_order_item *item)
{
    const struct hold_moved from =
        item_line_of(inventory, step->donor, item, item->origin);
    return from.level != NULL && from.quantity == item->quantity &&
           (from.part != NULL ? from.part->state == HOLD_STATE_HELD : from.hold->locked);
}

/* The units change holds and keep their place in the queue. */
static void item_adopt(struct inventory *inventory, const struct order_step *step,
                       const struct inventory_order_item *item,
                       const struct hold_moved *line)
{
    if (!order_item_adoptable(inventory, step, item)) {
        return;
    }
    const struct hold_moved from =
        item_line_of(inventory, step->donor, item, item->origin);
    const struct hold_moved moved = item_moved(step, item, line->level);
    int64_t waiting = backorder_units(from.stock);
    const struct backorder_places places = backorder_places_of(from.stock->waiting);
    if (from.part != NULL) {
        hold_part_refuse_borrower(inventory, from.part);
    }
    hold_move(inventory, &from, STOCK_REASON_RELEASE);
    item_reduce(inventory, &from, false);
    hold_move(inventory, &moved, STOCK_REASON_HOLD);
    if (places.count > 0) {
        backorder_restore(line, waiting, &places, false);
        backorder_changed(inventory, line->hold, line->part);
    }
    /* A recovery has lost the commit at the hold's shard only. A part has one state. */
    if (line->part != NULL && line->part->state == HOLD_STATE_COMMITTED &&
        state_level_3(inventory)) {
        hold_move(inventory, line, STOCK_REASON_COMMIT);
    }
    if (from.part != NULL) {
        hold_part_end_if_empty(inventory, from.part);
    }
}

static void item_apply(struct inventory *inventory, const struct order_step *step,
                       const struct inventory_order_item *item)
{
    if (item_returns(item)) {
        item_return(inventory, step, item);
    }
    if (order_returns(item->action)) {
        return;
    }
    const struct hold_moved line = item_line(inventory, step, item);
    if (item->action >= ORDER_UNRETURN) {
        order_fact_unreturn(inventory, step, item);
    } else if (line.level != NULL && order_item_opens(item)) {
        order_fact_open(inventory, item, line);
    } else if (item->action == ORDER_RESTORE) {
        if (line.level != NULL && step->allow_backorder) {
            backorder_unshipped(inventory, &line);
        }
    } else if (line.level != NULL && item->action == ORDER_ADD) {
        item_add(inventory, step, item, &line);
    } else if (line.level != NULL && item->action == ORDER_ADOPT) {
        item_adopt(inventory, step, item, &line);
    } else if (line.level != NULL) {
        item_end(inventory, item, line);
    } else if (item->action == ORDER_SHIP && state_level_3(inventory)) {
        item_ship_unreserved(inventory, step, item);
    }
}

void order_items_expire_lots(struct inventory *inventory, const struct order_step *step)
{
    const bool due =
        state_level_4(inventory) && lots_next_due(inventory) <= inventory->log_ms;
    for (uint32_t i = 0; due && i < step->item_count; i++) {
        struct sku_row *sku = item_rows(inventory, &step->items[i]).sku;
        if (sku != NULL) {
            lots_expire_sku(inventory, sku);
        }
    }
}

void order_items_apply(struct inventory *inventory, const struct order_step *step)
{
    /* So that an item that names no units does not take those of a later one. */
    for (uint32_t i = 0; i < step->item_count; i++) {
        lots_pin(inventory, step, &step->items[i], 1);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        lots_pin(inventory, step, item, -1);
        if (item->action == ORDER_CONFIRM || !item_here(inventory, item)) {
            continue;
        }
        if (item->fact) {
            inventory->apply.cover = item->on_hand_stays ? COVER_ALWAYS : COVER_ANY_VALUE;
        }
        item_apply(inventory, step, item);
        inventory->apply.cover = COVER_DATED;
        const struct sku_row *returned =
            item_returns(item) ? item_rows(inventory, item).sku : NULL;
        if (returned != NULL) {
            lots_withdraw(inventory, returned);
        }
    }
}
