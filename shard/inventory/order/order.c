/* SPDX-License-Identifier: Apache-2.0 */
/* Requests about an order: whether its state allows them, and which lines they mean. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/order_reports.h"

struct order_step order_step_of(const struct inventory *inventory, struct hold_row *hold,
                                int64_t prepare_ms, size_t items_max, struct arena *arena)
{
    struct order_step step = {
        .hold_id = hold->id,
        .hold = hold,
        .reference = hold->reference,
        .channel = hold->channel,
        .allow_backorder = hold->allow_backorder,
        .allow_preorder = hold->allow_preorder,
        .due_ms = level_clip((wide)inventory->log_ms +
                             (prepare_ms > 0 ? prepare_ms : ORDER_PREPARE_MS)),
    };
    step.items = arena_alloc(arena, (items_max + 1) * sizeof *step.items);
    ASSERT(step.items != NULL);
    return step;
}

static struct inventory_order_item *order_item_put(struct order_step *step,
                                                   enum order_action action,
                                                   uint32_t line, int64_t quantity)
{
    const struct hold_line_row *row = &step->hold->lines[line];
    struct inventory_order_item *item = &step->items[step->item_count++];
    *item = (struct inventory_order_item){.action = action,
                                          .sku_id = row->sku->node.id,
                                          .location_id = hold_line_location(row),
                                          .quantity = quantity,
                                          .occurred_ms = step->occurred_ms,
                                          .on_hand_stays = step->on_hand_stays,
                                          .reference = step->fact_id,
                                          .line = line,
                                          .origin = row->origin,
                                          .asked = line};
    return item;
}

/* One item for each line that has open units. */
static void order_all(struct inventory *inventory, struct order_step step,
                      enum order_action action, struct arena *arena,
                      struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < step.hold->line_count; i++) {
        struct hold_line_row *line = &step.hold->lines[i];
        if (hold_line_open(line) > 0) {
            (void)order_item_put(&step, action, i, hold_line_open(line) - line->back);
        }
        line->back = 0;
    }
    order_step_begin(inventory, &step, arena, out);
}

void order_ship_all(struct inventory *inventory, struct hold_row *hold,
                    int64_t prepare_ms, struct arena *arena,
                    struct inventory_outcome *out)
{
    order_all(inventory,
              order_step_of(inventory, hold, prepare_ms, hold->line_count, arena),
              ORDER_SHIP, arena, out);
}

void order_confirm(struct inventory *inventory, struct hold_row *hold, int64_t prepare_ms,
                   struct arena *arena, struct inventory_outcome *out)
{
    order_all(inventory,
              order_step_of(inventory, hold, prepare_ms, hold->line_count, arena),
              ORDER_CONFIRM, arena, out);
}

/* --- Dealing requested units out to lines ---------------------------------------------------- */

/* What is left of a line for the items that follow. */
struct order_room {
    int64_t ready;   /* open, and in stock */
    int64_t waiting; /* open, and backordered */
    int64_t returnable;
    int64_t dealt; /* to the present item */
    bool meant;    /* by the present item */
};

static struct order_room *order_rooms(const struct hold_row *hold, struct arena *arena)
{
    struct order_room *rooms =
        arena_zalloc(arena, (hold->line_count + 1) * sizeof *rooms);
    ASSERT(rooms != NULL);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct inventory_hold_line line;
        hold_line_count(hold, &hold->lines[i], &line);
        rooms[i].waiting = line.backordered;
        rooms[i].ready = hold_line_open(&hold->lines[i]) - line.backordered;
        rooms[i].returnable = inventory_line_shipped(&line) - line.returned;
    }
    return rooms;
}

/* A shipment takes what is in stock first, a cancellation or a move what is not. NULL: no such pass. */
static int64_t *order_source(struct order_room *room, enum order_action action,
                             bool first_pass)
{
    if (order_returns(action) || action == ORDER_UNSHIP) {
        return first_pass ? &room->returnable : NULL;
    }
    return order_withdraws(action) == first_pass ? &room->waiting : &room->ready;
}

struct slice order_serials_take(struct slice *serials, int64_t count)
{
    const struct slice all = *serials;
    for (; count > 0 && serials->size > 0; count--) {
        (void)inventory_serial_next(serials);
    }
    return slice_of(all.data, all.size - serials->size);
}

static bool order_means(const struct inventory_order_item *asked,
                        const struct hold_line_row *line)
{
    const struct slice location = hold_line_location(line);
    if (line->kit_role == KIT_ROLE_KIT) { /* the locations are those of its parts */
        return slice_equal(line->sku->node.id, asked->sku_id);
    }
    if (asked->action == ORDER_MOVE &&
        (location.size == 0 || slice_equal(location, asked->to_location_id))) {
        return false;
    }
    return slice_equal(line->sku->node.id, asked->sku_id) &&
           (asked->location_id.size == 0 || location.size == 0 ||
            slice_equal(asked->location_id, location));
}

/* Appends an item that makes a new line of the hold. */
static bool order_add_line(struct order_step *step, struct inventory_order_item item,
                           struct inventory_outcome *out)
{
    item.line = step->hold->line_count;
    for (uint32_t i = step->item_count; i-- > 0;) {
        if (order_item_adds(&step->items[i])) {
            item.line = step->items[i].line + 1;
            break;
        }
    }
    if (item.line >= step->lines_max || item.line >= INVENTORY_HOLD_LINES_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LINES);
        return false;
    }
    item.origin = 0;
    step->items[step->item_count++] = item;
    return true;
}

/* Appends the item for units of one line. Those that leave the line get a new one. */
static bool order_put(struct order_step *step, const struct inventory_order_item *asked,
                      uint32_t line, struct inventory_outcome *out)
{
    struct inventory_order_item *item =
        order_item_put(step, asked->action, line, asked->quantity);
    item->asked = asked->asked;
    item->to_location_id =
        order_returns(asked->action) ? asked->to_location_id : slice_of(NULL, 0);
    item->trace = asked->trace;
    struct inventory_order_item added = *item;
    added.kit_role = step->hold->lines[line].kit_role;
    if (asked->action == ORDER_MOVE) {
        added.action = ORDER_ADD;
        added.location_id = asked->to_location_id;
        step->allow_backorder = false;
    } else if (asked->action == ORDER_UNSHIP) {
        added.action = ORDER_RESTORE;
    } else {
        return true;
    }
    return order_add_line(step, added, out);
}

static bool order_exceeds(uint32_t place, int64_t requested, int64_t available,
                          struct inventory_outcome *out)
{
    outcome_refuse(out, STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_QUANTITY);
    out->line = place;
    out->shortages[out->shortage_count++] =
        (struct inventory_shortage){place, requested, available};
    kit_blame(out);
    return false;
}

/* The units of a part that go with the kits which were just taken from the kit's room. Some may have
 * shipped, come back or moved by themselves. */
static int64_t order_part_units(const struct order_step *step,
                                const struct order_room *rooms, uint32_t kit,
                                const struct kit_group *group,
                                const struct inventory_order_item *part)
{
    const struct hold_row *hold = step->hold;
    bool returns = order_returns(part->action);
    wide whole = (wide)rooms[kit].dealt * group->per_kit, have = 0;
    if (part->action == ORDER_CANCEL || part->action == ORDER_UNSHIP) {
        /* From feature level 4 on, some may have been cancelled by themselves. */
        wide alone = -(wide)hold->lines[kit].cancelled * group->per_kit;
        for (uint32_t i = group->first; step->details != NULL && i < hold->line_count;
             i++) {
            alone += kit_group_has(hold, group, i) ? hold->lines[i].cancelled : 0;
        }
        return level_clip(alone <= 0 ? whole : alone < whole ? whole - alone : 0);
    }
    for (uint32_t i = group->first; i < hold->line_count; i++) {
        if (kit_group_has(hold, group, i) &&
            (part->action != ORDER_MOVE || order_means(part, &hold->lines[i]))) {
            have +=
                returns ? rooms[i].returnable : (wide)rooms[i].ready + rooms[i].waiting;
        }
    }
    /* From feature level 4 on, a kit comes back as complete as it can. */
    if (part->action != ORDER_MOVE && !(returns && step->details != NULL)) {
        have -= (returns ? rooms[kit].returnable
                         : (wide)rooms[kit].ready + rooms[kit].waiting) *
                group->per_kit;
    }
    return have < 0 ? 0 : level_clip(have < whole ? have : whole);
}

/* Up to so many units that have replaced a part come back in its place. */
static void order_return_replacements(struct order_step *step, struct order_room *rooms,
                                      struct inventory_order_item part, uint32_t line,
                                      int64_t units, struct inventory_outcome *out)
{
    for (uint32_t i = line + 1; i < step->hold->line_count; i++) {
        part.quantity = units < rooms[i].returnable ? units : rooms[i].returnable;
        if (part.quantity > 0 && step->hold->lines[i].kit_role == KIT_ROLE_NONE &&
            step->details->lines[i].id == step->details->lines[line].id) {
            rooms[i].returnable -= part.quantity;
            units -= part.quantity;
            (void)order_put(step, &part, i, out);
        }
    }
}

static bool order_deal_kit(struct order_step *step, struct order_room *rooms,
                           const struct inventory_order_item *asked, uint32_t kit,
                           struct inventory_outcome *out)
{
    const struct hold_row *hold = step->hold;
    if (inventory_trace_given(&asked->trace)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_KIT);
        out->line = asked->asked;
        return false;
    }
    for (struct kit_group group = {0}; kit_group_next(hold, kit, &group);) {
        struct inventory_order_item part = *asked;
        part.sku_id = hold->lines[group.first].sku->node.id;
        part.asked = kit_blame_line(asked->asked, group.per_kit);
        int64_t units = order_part_units(step, rooms, kit, &group, &part), left = units;
        for (uint32_t turn = 0; turn < 2 * hold->line_count && left > 0; turn++) {
            uint32_t i = turn % hold->line_count;
            int64_t *source =
                order_source(&rooms[i], part.action, turn < hold->line_count);
            if (source == NULL || *source == 0 || !kit_group_has(hold, &group, i) ||
                !order_means(&part, &hold->lines[i])) {
                continue;
            }
            part.quantity = left < *source ? left : *source;
            *source -= part.quantity;
            left -= part.quantity;
            if (!order_put(step, &part, i, out)) {
                return false;
            }
        }
        if (left > 0) {
            return order_exceeds(part.asked, units, units - left, out);
        }
        if (step->details != NULL && order_returns(part.action)) {
            order_return_replacements(
                step, rooms, part, group.first,
                level_clip((wide)rooms[kit].dealt * group.per_kit - units), out);
        }
    }
    return true;
}

/* A cancellation means a kit's part only if it means no line of its own, and never below feature level 4. */
static void order_mark_meant(const struct order_step *step, struct order_room *rooms,
                             const struct inventory_order_item *asked)
{
    const struct hold_row *hold = step->hold;
    bool spares_parts = step->details == NULL;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        rooms[i].dealt = 0;
        rooms[i].meant =
            order_means(asked, &hold->lines[i]) &&
            (asked->line_id == 0 ||
             (step->details != NULL && asked->line_id == step->details->lines[i].id));
        spares_parts =
            spares_parts || (rooms[i].meant && hold->lines[i].kit_role < KIT_ROLE_PART);
    }
    for (uint32_t i = 0;
         spares_parts && asked->action == ORDER_CANCEL && i < hold->line_count; i++) {
        rooms[i].meant = rooms[i].meant && hold->lines[i].kit_role < KIT_ROLE_PART;
    }
}

/* Returns how many of the units the line cannot give. */
static int64_t order_draw(struct order_room *room, enum order_action action,
                          bool first_pass, int64_t units)
{
    int64_t *source = order_source(room, action, first_pass);
    if (!room->meant || source == NULL || *source <= 0) {
        return units;
    }
    const int64_t taken = units < *source ? units : *source;
    *source -= taken;
    room->dealt += taken;
    return units - taken;
}

static bool order_deal(struct order_step *step, struct order_room *rooms,
                       const struct inventory_order_item *asked, uint32_t place,
                       struct inventory_outcome *out)
{
    const struct hold_row *hold = step->hold;
    struct slice serials = asked->trace.serials;
    int64_t left = asked->quantity;
    /* Of an order with totals, the units that were added last go back first. */
    const bool refunds = step->details != NULL && step->details->minor_unit != 0 &&
                         (asked->action == ORDER_CANCEL || order_returns(asked->action));
    order_mark_meant(step, rooms, asked);
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t i = hold->line_count; refunds && i-- > 0;) {
            if (step->details->lines[i].added &&
                hold->lines[i].kit_role < KIT_ROLE_PART) {
                left = order_draw(&rooms[i], asked->action, pass == 0, left);
            }
        }
        for (uint32_t i = 0; i < hold->line_count; i++) {
            left = order_draw(&rooms[i], asked->action, pass == 0, left);
        }
    }
    if (left > 0) {
        return order_exceeds(place, asked->quantity, asked->quantity - left, out);
    }
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct inventory_order_item dealt = *asked;
        dealt.asked = place;
        dealt.quantity = rooms[i].dealt;
        dealt.trace.serials = order_serials_take(&serials, rooms[i].dealt);
        if (dealt.quantity > 0 && !(hold->lines[i].kit_role == KIT_ROLE_KIT
                                        ? order_deal_kit(step, rooms, &dealt, i, out)
                                        : order_put(step, &dealt, i, out))) {
            return false;
        }
    }
    return true;
}

/* Returned units go back on the line that has shipped their serial numbers or their lot, so that its price is refunded. */
static bool order_deal_traced(struct order_step *step, struct order_room *rooms,
                              struct inventory_order_item asked, struct fact_list facts,
                              struct arena *arena, struct inventory_outcome *out)
{
    struct order_fact left = {.quantity = asked.quantity, .trace = asked.trace};
    order_mark_meant(step, rooms, &asked);
    FACTS_EACH (fact, facts) {
        if (fact_returns(fact) || fact->line >= step->hold->line_count ||
            !rooms[fact->line].meant) {
            continue;
        }
        const int64_t units =
            left.trace.serials.size > 0
                ? serials_in_common(left.trace.serials, fact->trace.serials)
            : slice_equal(left.trace.lot, fact->trace.lot) ? fact->quantity
                                                           : 0;
        const struct order_fact taken =
            fact_take(&left, units_min(units, rooms[fact->line].returnable),
                      fact->trace.serials, arena);
        asked.quantity =
            fact_take(fact, taken.quantity, taken.trace.serials, arena).quantity;
        asked.trace = taken.trace;
        rooms[fact->line].returnable -= taken.quantity;
        if (taken.quantity > 0) {
            (void)order_put(step, &asked, fact->line, out);
        }
    }
    asked.quantity = left.quantity;
    asked.trace = left.trace;
    return order_deal(step, rooms, &asked, asked.asked, out);
}

/* The items of a command that has `all` instead. */
static bool order_deal_whole(struct order_step *step,
                             const struct inventory_order *command, struct arena *arena,
                             struct inventory_outcome *out)
{
    const struct order_room *rooms = order_rooms(step->hold, arena);
    for (uint32_t i = 0; i < step->hold->line_count; i++) {
        const struct hold_line_row *line = &step->hold->lines[i];
        const struct inventory_order_item asked = {
            .action = command->all,
            .sku_id = line->sku->node.id,
            .to_location_id = command->to_location_id,
            .asked = i,
            .quantity =
                command->all == ORDER_UNSHIP
                    ? rooms[i].returnable
                    : rooms[i].waiting +
                          (command->to_location_id.size > 0 ? rooms[i].ready : 0)};
        if (asked.quantity > 0 && line->kit_role != KIT_ROLE_KIT &&
            order_means(&asked, line) && !order_put(step, &asked, i, out)) {
            return false;
        }
    }
    return step->item_count > 0;
}

/* An item either finishes a requested one, or a part of it, or uses up one of a line's three rooms. It
 * may have another for its new line. */
static size_t order_items_max(const struct hold_row *hold,
                              const struct inventory_order *command)
{
    size_t parts = 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        parts += hold->lines[i].kit_role >= KIT_ROLE_PART;
    }
    size_t each = 1 + (parts < KIT_PARTS_MAX ? parts : KIT_PARTS_MAX);
    return 2 * (command->item_count * each + (size_t)3 * hold->line_count + 3 * parts);
}

static bool order_deal_all(struct order_step *step, const struct inventory_order *command,
                           struct arena *arena, struct inventory_outcome *out)
{
    struct order_room *rooms = order_rooms(step->hold, arena);
    uint32_t *lines = arena_alloc(arena, (command->item_count + 1) *
                                             sizeof *lines); /* that items add */
    struct order_reports reports = {0};
    size_t traced = 0;
    for (uint32_t i = 0; i < command->item_count; i++) {
        const struct inventory_order_item *item = &command->items[i];
        traced += order_returns(item->action)
                      ? item->trace.serials.size / 2 + (item->trace.lot.size > 0)
                      : 0;
    }
    if (traced > 0 && step->details != NULL &&
        order_reports_decode(step->details->reports, arena, &reports)) {
        /* Each further item has a serial number, or uses up a shipment. */
        step->items = arena_alloc(arena, (order_items_max(step->hold, command) + traced +
                                          reports.applied.count) *
                                             sizeof *step->items);
    }
    for (uint32_t i = 0; i < command->item_count; i++) {
        const struct inventory_order_item *asked = &command->items[i];
        struct inventory_order_item added = {.action = ORDER_ADD,
                                             .sku_id = asked->sku_id,
                                             .location_id = asked->location_id,
                                             .quantity = asked->quantity,
                                             .asked = i,
                                             .kit_role = asked->kit_role,
                                             .reference = asked->reference};
        if (asked->kit_role >= KIT_ROLE_PART) {
            uint32_t kit = asked->kit_role - (uint32_t)KIT_ROLE_PART;
            added.kit_role = (uint16_t)(KIT_ROLE_PART + lines[kit]);
            added.asked =
                kit_blame_line(kit, asked->quantity / command->items[kit].quantity);
        }
        struct inventory_order_item placed = *asked;
        placed.asked = i;
        if (asked->action == ORDER_ADD ? !order_add_line(step, added, out)
            : order_returns(asked->action) && inventory_trace_given(&asked->trace)
                ? !order_deal_traced(step, rooms, placed, reports.applied, arena, out)
                : !order_deal(step, rooms, asked, i, out)) {
            return false;
        }
        lines[i] =
            asked->action == ORDER_ADD ? step->items[step->item_count - 1].line : 0;
    }
    return true;
}

/* --- Commands ---------------------------------------------------------------------------- */

static bool order_only_returns(const struct inventory_order *command)
{
    for (uint32_t i = 0; i < command->item_count; i++) {
        if (!order_returns(command->items[i].action)) {
            return false;
        }
    }
    return command->item_count > 0;
}

/* Level 3: returns, and then the units that replace them. */
static bool order_exchanges(const struct inventory_order *command)
{
    return command->item_count > 0 && order_returns(command->items[0].action) &&
           command->items[command->item_count - 1].action == ORDER_ADD;
}

static bool order_unships(const struct inventory_order *command)
{
    return command->all == ORDER_UNSHIP ||
           (command->item_count > 0 && command->items[0].action == ORDER_UNSHIP);
}

static enum status order_verdict(const struct inventory *inventory,
                                 const struct hold_row *hold,
                                 const struct inventory_order *command)
{
    enum hold_state state = state_hold_told(hold);
    bool ended = state == HOLD_STATE_FULFILLED || state == HOLD_STATE_CANCELLED;
    bool returns = order_only_returns(command);
    bool after_sale = returns || order_unships(command) ||
                      (state_level_3(inventory) && order_exchanges(command));
    if (state == HOLD_STATE_FULFILLED && !after_sale) {
        return command->close_all || command->all == ORDER_SHIP
                   ? STATUS_OK
                   : STATUS_HOLD_ALREADY_FULFILLED;
    }
    if (state != HOLD_STATE_COMMITTED && !(ended && after_sale)) {
        return hold_verdict(INVENTORY_HOLD_FULFIL, state);
    }
    if (hold->step != NULL || (hold->home != NULL && hold->home->fulfilling)) {
        return STATUS_STOCK_CONTENDED;
    }
    /* Some lines shipped at feature level 1, where shards did not count units. */
    return hold->home != NULL && hold->home->own_fulfilled && !returns ? STATUS_INVALID
                                                                       : STATUS_OK;
}

void order_change(struct inventory *inventory, const struct inventory_order *command,
                  struct arena *arena, struct inventory_outcome *out)
{
    if (command->copy.size > 0 && state_owns(inventory, command->hold_id.anchor) &&
        state_hold_find(inventory, command->hold_id) == NULL &&
        order_revive(inventory, command, arena, out) == NULL) {
        return;
    }
    struct hold_row *hold =
        hold_open(inventory, command->hold_id, slice_of(NULL, 0), out);
    if (hold == NULL || hold_reports_identify(inventory, hold, command, arena, out)) {
        return;
    }
    struct order_step step = order_step_of(inventory, hold, command->prepare_ms,
                                           order_items_max(hold, command), arena);
    struct order_details details;
    if (state_level_4(inventory)) {
        hold_details_open(hold, arena, &details);
        step.details = &details;
    }
    step.even_exchange = command->even_exchange;
    step.fact_id = command->fact_id;
    step.near = command->near;
    step.occurred_ms = command->occurred_ms;
    step.on_hand_stays = command->on_hand_stays;
    step.lines_max = command->lines_max;
    step.prices = edit_price_adopt(inventory, hold, command->prices, arena);
    out->status = order_verdict(inventory, hold, command);
    if (out->status != STATUS_OK) {
        out->field = INVENTORY_FIELD_HOLD_ID;
    } else if (command->close_all || command->all == ORDER_SHIP) {
        if (hold->state == HOLD_STATE_COMMITTED) {
            order_all(inventory, step, command->close_all ? ORDER_CLOSE : ORDER_SHIP,
                      arena, out);
        }
    } else if (command->all != 0 ? order_deal_whole(&step, command, arena, out)
                                 : order_deal_all(&step, command, arena, out)) {
        step.lines_max = 0; /* only a merge stores it */
        if (edit_price_check(inventory, &step, command->quote_expire_ms, out)) {
            order_step_begin(inventory, &step, arena, out);
        }
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
}

void order_merge(struct inventory *inventory, const struct inventory_order *command,
                 struct arena *arena, struct inventory_outcome *out)
{
    struct hold_row *hold =
        hold_open(inventory, command->hold_id, slice_of(NULL, 0), out);
    if (hold == NULL) {
        return;
    }
    out->status = hold_verdict_held(hold);
    if (out->status != STATUS_OK) {
        out->field = INVENTORY_FIELD_HOLD_ID;
    } else {
        struct order_step step =
            order_step_of(inventory, hold, command->prepare_ms, 0, arena);
        step.donor = command->donor;
        step.lines_max = command->lines_max < INVENTORY_HOLD_LINES_MAX
                             ? command->lines_max
                             : INVENTORY_HOLD_LINES_MAX;
        order_step_begin(inventory, &step, arena, out);
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
}

/* --- Refunds without a step ------------------------------------------------------------------ */

static void order_cancel_open(struct order_step *step)
{
    for (uint32_t i = 0; i < step->hold->line_count; i++) {
        const struct hold_line_row *line = &step->hold->lines[i];
        if (hold_line_open(line) > 0 && line->kit_role != KIT_ROLE_KIT) {
            (void)order_item_put(step, ORDER_CANCEL, i, hold_line_open(line));
        }
    }
}

void order_refund_open(struct inventory *inventory, struct hold_row *hold,
                       struct arena *arena, struct inventory_outcome *out)
{
    struct order_details details;
    if (!state_level_4(inventory) ||
        (hold->prices.size == 0 && !order_details_head(hold->details).valued)) {
        return;
    }
    struct order_step step = order_step_of(inventory, hold, 0, hold->line_count, arena);
    order_cancel_open(&step);
    hold_details_open(hold, arena, &details);
    out->refund = hold_details_follow(
        inventory, hold, &details,
        &(struct order_change){.items = step.items, .item_count = step.item_count},
        arena);
}

/* A row that has only the counts of the order, as if all its lines were on other shards. */
static struct hold_row *order_row_of(const struct inventory_hold *view,
                                     struct arena *arena)
{
    struct hold_row *row =
        arena_zalloc(arena, sizeof *row + view->line_count * sizeof *row->lines);
    struct sku_row *skus = arena_zalloc(arena, (view->line_count + 1) * sizeof *skus);
    *row = (struct hold_row){
        .state = view->state, .lines = row->first_lines, .line_count = view->line_count};
    for (uint32_t i = 0; i < view->line_count; i++) {
        const struct inventory_hold_line *line = &view->lines[i];
        skus[i].node.id = line->sku_id;
        row->lines[i] = (struct hold_line_row){
            .sku = &skus[i],
            .remote = true,
            .kit_role = line->kit_role,
            .location = line->location_id,
            .quantity = line->quantity,
            .granted = line->granted,
            .shipped = inventory_line_shipped(line),
            .cancelled = inventory_line_cancelled(line, view->state),
            .returned = line->returned,
            .backordered = line->backordered};
    }
    return row;
}

void order_preview(const struct inventory_hold *hold,
                   const struct inventory_order *command, struct arena *arena,
                   struct inventory_outcome *out)
{
    struct order_details details;
    struct order_step step = {.hold = order_row_of(hold, arena), .details = &details};
    *out =
        (struct inventory_outcome){.status = STATUS_OK, .has_hold = true, .hold = *hold};
    if (hold->state != HOLD_STATE_COMMITTED &&
        !(hold_state_sold(hold->state) && order_only_returns(command))) {
        outcome_refuse(out,
                       hold_verdict(hold->state == HOLD_STATE_HELD
                                        ? INVENTORY_HOLD_CANCEL
                                        : INVENTORY_HOLD_EXTEND,
                                    hold->state),
                       INVENTORY_FIELD_HOLD_ID);
        return;
    }
    order_details_of(hold, arena, &details);
    step.items = arena_alloc(arena, (order_items_max(step.hold, command) + 1) *
                                        sizeof *step.items);
    if (command->item_count == 0) {
        order_cancel_open(&step);
    }
    if (order_deal_all(&step, command, arena, out)) {
        out->refund = order_money_follow(
            &details, hold,
            &(struct order_change){.items = step.items, .item_count = step.item_count},
            arena);
    }
}
