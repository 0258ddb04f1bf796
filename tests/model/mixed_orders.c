/* SPDX-License-Identifier: Apache-2.0 */
/* Random requests about carts and orders, and whether the manual says that they succeed. */
#include "shard/inventory/prices.h"
#include "tests/model/mixed_model.h"

enum {
    LINES_ASKED_MAX = 3,
    LINES_GROWING_MAX = 20, /* a hold with more gets no new ones */
    QUOTE_MS = 600000,
};

enum order_action mixed_action(const struct inventory_command *command)
{
    if (command->kind != INVENTORY_ORDER_CHANGE) {
        return command->kind == INVENTORY_HOLD_FULFIL ? ORDER_SHIP : 0;
    }
    return command->order.close_all  ? ORDER_CLOSE
           : command->order.all != 0 ? command->order.all
                                     : command->order.items[0].action;
}

/* A slot whose state is in the mask, or MIXED_ANY. */
static int draw_slot(struct mixed *mixed, unsigned states, int except)
{
    int first = mixed_pick(mixed, MIXED_SLOTS);
    for (int i = 0; i < MIXED_SLOTS; i++) {
        int slot = (first + i) % MIXED_SLOTS;
        if (slot != except && states >> mixed->before.holds[slot].state & 1) {
            return slot;
        }
    }
    return MIXED_ANY;
}

static struct slice draw_location(struct mixed *mixed)
{
    int kind = mixed_pick(mixed, 4);
    return mixed_location_id(kind < 2    ? MIXED_ANY
                             : kind == 2 ? 0
                                         : mixed_pick(mixed, MIXED_LOCATIONS));
}

static enum mixed_expectation expect_if(bool accepted)
{
    return accepted ? MIXED_ACCEPTED : MIXED_REFUSED;
}

/* --- Carts --------------------------------------------------------------------------------- */

static void create_quote(struct mixed *mixed, struct mixed_request *request)
{
    struct inventory_hold_create *create = &request->command.hold_create;
    uint64_t buyer = 1 + (uint64_t)mixed_pick(mixed, MIXED_BUYERS - 1);
    struct buffer prices = {0};
    prices_begin(&prices, (struct hash128){buyer, buyer});
    for (int sku = 0; sku <= MIXED_KIT; sku++) {
        struct price_item item = {.sku_id = S(mixed->shop->skus[sku]),
                                  .list = {"EUR", 10, 0},
                                  .offered = {"EUR", 10, 0}};
        for (uint32_t i = 0; i < create->line_count; i++) {
            item.quantity += mixed_sku_of(create->lines[i].sku_id) == sku
                                 ? create->lines[i].quantity
                                 : 0;
        }
        if (item.quantity > 0 && sku == mixed->promoted) {
            item.promotion = S("once");
            item.offered.units = 7;
            item.limit_per_customer = 1;
            request->buyer = (int)buyer;
        }
        if (item.quantity > 0) {
            prices_append(&prices, &item);
        }
    }
    create->prices = arena_slice(&mixed->shop->shards.arena, buffer_slice(&prices));
    create->quote_expire_ms = mixed->shop->shards.now_ms + QUOTE_MS;
    buffer_close(&prices);
}

/* The same SKUs again, or fewer units of them. */
static uint32_t lines_keep(struct mixed *mixed, const struct mixed_hold *cart,
                           struct inventory_hold_line *lines)
{
    uint32_t count = 0;
    for (int sku = 0; sku <= MIXED_KIT; sku++) {
        int64_t units = 0;
        for (int i = 0; i < cart->line_count; i++) {
            const struct mixed_line *line = &cart->lines[i];
            units +=
                line->sku == sku && line->kit_role < KIT_ROLE_PART ? line->units.open : 0;
        }
        if (units > 0) {
            lines[count++] = (struct inventory_hold_line){
                .sku_id = S(mixed->shop->skus[sku]),
                .quantity = units - (units > 1 && mixed_one_in(mixed, 3))};
        }
    }
    return count;
}

static void create_replace(struct mixed *mixed, struct mixed_request *request,
                           struct inventory_hold_line *lines)
{
    const struct mixed_hold *cart = &mixed->before.holds[request->source];
    struct inventory_hold_create *create = &request->command.hold_create;
    create->replaces = &cart->id;
    create->replace_count = 1;
    create->channel = mixed_channel_id(cart->channel);
    request->feature = FEATURE_replace;
    if (!mixed_one_in(mixed, 4)) {
        create->allow_backorder = cart->backorder;
        create->allow_preorder = cart->preorder;
        create->line_count = lines_keep(mixed, cart, lines);
        if (mixed_one_in(mixed, 3)) {
            lines[0].quantity += 2;
        } else if (cart->backorder ||
                   mixed_sum(cart, MIXED_ANY, MIXED_ANY).waiting == 0) {
            request->expectation = MIXED_ACCEPTED;
        }
    }
}

/* CheckAvailability applies the same rules without reserving. */
static enum mixed_expectation create_check(struct mixed *mixed,
                                           const struct inventory_hold_create *create)
{
    const struct inventory_hold_line *line = &create->lines[0];
    const struct inventory_check_line wanted = {.quantity = line->quantity,
                                                .location_id = line->location_id};
    const struct inventory_answer *answer = world_read(
        mixed_world(mixed, mixed_sku_of(line->sku_id)),
        (struct inventory_query){.kind = INVENTORY_QUERY_CHECK,
                                 .sku_ids = &line->sku_id,
                                 .sku_count = 1,
                                 .check_lines = &wanted,
                                 .now_ms = mixed->shop->shards.now_ms,
                                 .demand = {.channel = create->channel,
                                            .allow_backorder = create->allow_backorder,
                                            .allow_preorder = create->allow_preorder,
                                            .allow_split = create->allow_split}});
    EXPECT_OK(answer->status);
    return expect_if(answer->checks[0].status == STATUS_OK);
}

void mixed_create(struct mixed *mixed, struct mixed_request *request)
{
    struct inventory_hold_create *create = &request->command.hold_create;
    struct inventory_hold_line *lines =
        arena_zalloc(&mixed->shop->shards.arena, SHOP_SKUS * sizeof *lines);
    request->slot = draw_slot(
        mixed, 1, request == mixed->requests ? MIXED_ANY : mixed->requests[0].slot);
    if (request->slot == MIXED_ANY) {
        return;
    }
    request->command = shop_hold_command(mixed->shop, "");
    request->feature = FEATURE_hold;
    create->lines = lines;
    create->line_count = (uint32_t)(1 + mixed_pick(mixed, LINES_ASKED_MAX));
    for (uint32_t i = 0; i < create->line_count; i++) {
        lines[i].sku_id = S(mixed->shop->skus[mixed_pick(mixed, 7) / 2]);
        lines[i].location_id = draw_location(mixed);
        lines[i].quantity = 1 + mixed_pick(mixed, mixed_one_in(mixed, 4) ? 8 : 3);
    }
    create->ttl_ms = create->life_max_ms = MIXED_TTL_MS;
    create->channel = mixed_channel_id(mixed_pick(mixed, MIXED_CHANNELS));
    create->reference = mixed_reference_id(mixed_pick(mixed, MIXED_REFERENCES));
    create->allow_backorder = !mixed_one_in(mixed, 3);
    create->allow_preorder = create->allow_backorder && mixed_one_in(mixed, 3);
    create->allow_split = mixed_one_in(mixed, 3);
    if (mixed_one_in(mixed, 3)) {
        request->source = draw_slot(mixed, 1U << HOLD_STATE_HELD, MIXED_ANY);
    }
    if (request->source != MIXED_ANY) {
        create_replace(mixed, request, lines);
    }
    if (mixed_one_in(mixed, 3)) {
        create_quote(mixed, request);
    }
    uint32_t asked = create->line_count;
    request->command = shop_expand(mixed->shop, request->command);
    if (create->line_count == asked && create->prices.size == 0 &&
        mixed_one_in(mixed, 8)) {
        create->mode = HOLD_MODE_BEST_EFFORT;
        request->feature = FEATURE_best_effort;
    } else if (create->line_count == 1 && request->source == MIXED_ANY) {
        request->expectation = create_check(mixed, create);
    }
}

static void cart_commit(struct mixed *mixed, struct mixed_request *request)
{
    const struct mixed_hold *cart = &mixed->before.holds[request->slot];
    const struct mixed_line *line = &cart->lines[mixed_pick(mixed, cart->line_count)];
    struct inventory_hold_change *change = &request->command.hold_change;
    request->command = world_change_command(INVENTORY_HOLD_COMMIT, cart->id);
    request->feature = FEATURE_commit;
    change->prepare_ms = SHARDS_PREPARE_MS;
    change->require_stock = mixed_one_in(mixed, 5);
    if (mixed_one_in(mixed, 4) && line->kit_role < KIT_ROLE_PART &&
        line->units.granted > 0) {
        struct inventory_hold_line *sold =
            arena_zalloc(&mixed->shop->shards.arena, sizeof *sold);
        sold->sku_id = S(mixed->shop->skus[line->sku]);
        sold->quantity = 1 + mixed_pick(mixed, (int)line->units.granted);
        change->lines = sold;
        change->line_count = 1;
        request->feature = FEATURE_partial_commit;
    }
    if (cart->state == HOLD_STATE_EXPIRED) {
        change->retake = true;
        request->feature = FEATURE_retake;
    } else if (!change->require_stock) {
        request->expectation = MIXED_ACCEPTED;
    }
}

/* Mostly a cart with the same terms; others are refused. */
static int draw_donor(struct mixed *mixed, int slot)
{
    const struct mixed_hold *cart = &mixed->before.holds[slot];
    for (int i = 0; i < 8; i++) {
        int donor = draw_slot(mixed, 1U << HOLD_STATE_HELD, slot);
        if (donor == MIXED_ANY || mixed_one_in(mixed, 50) ||
            (mixed->before.holds[donor].channel == cart->channel &&
             mixed->before.holds[donor].backorder == cart->backorder)) {
            return donor;
        }
    }
    return MIXED_ANY;
}

void mixed_cart(struct mixed *mixed, struct mixed_request *request)
{
    int kind = mixed_pick(mixed, 10);
    request->slot =
        draw_slot(mixed, 1U << HOLD_STATE_HELD | 1U << HOLD_STATE_EXPIRED, MIXED_ANY);
    if (request->slot == MIXED_ANY) {
        return;
    }
    const struct mixed_hold *cart = &mixed->before.holds[request->slot];
    int donor = draw_donor(mixed, request->slot);
    if (kind == 0) {
        request->command = world_change_command(INVENTORY_HOLD_RELEASE, cart->id);
        request->feature = FEATURE_release;
    } else if (kind < 8 && donor != MIXED_ANY &&
               cart->line_count + mixed->before.holds[donor].line_count <=
                   LINES_GROWING_MAX) {
        request->command = shop_merge_command(cart->id, mixed->before.holds[donor].id);
        request->source = donor;
        request->feature = FEATURE_merge;
    } else {
        cart_commit(mixed, request);
    }
}

/* --- Orders -------------------------------------------------------------------------------- */

static const struct order_choice {
    enum order_action action;
    enum mixed_feature feature;
    bool dated, after_sale;
} order_choices[] = {
    {ORDER_SHIP, FEATURE_ship, true, false},
    {ORDER_SHIP, FEATURE_ship, true, false},
    {ORDER_SHIP, FEATURE_ship, true, false},
    {ORDER_SHIP, FEATURE_ship, false, false},
    {ORDER_SHIP, FEATURE_ship, false, false},
    {ORDER_CLOSE, FEATURE_deducted, false, false},
    {ORDER_CANCEL, FEATURE_cancel, false, false},
    {ORDER_CANCEL, FEATURE_cancel, false, false},
    {ORDER_ADD, FEATURE_edit, false, false},
    {ORDER_ADD, FEATURE_edit, false, false},
    {ORDER_MOVE, FEATURE_move_order, false, false},
    {ORDER_MOVE, FEATURE_move_order, false, false},
    {ORDER_UNSHIP, FEATURE_unship, true, true},
    {ORDER_UNSHIP, FEATURE_unship, true, true},
    {ORDER_RETURN, FEATURE_restock, true, true},
    {ORDER_RETURN_DAMAGED, FEATURE_return_damaged, true, true},
    {ORDER_RETURN_INSPECTED, FEATURE_return_inspected, true, true},
    {ORDER_RETURN_LOST, FEATURE_return_lost, true, true},
};

static bool order_can_ship(const struct mixed *mixed, const struct mixed_hold *hold)
{
    bool can = true;
    for (int level = 0; level < MIXED_LEVELS; level++) {
        const struct mixed_units units = mixed_sum_at(hold, level);
        can =
            can && units.waiting == 0 &&
            (units.open == 0 || units.open <= mixed_sound(&mixed->before.levels[level]));
    }
    return can;
}

/* False: the action has no form without lines. */
static bool order_whole(struct mixed *mixed, struct mixed_request *request,
                        enum order_action action)
{
    const struct mixed_hold *hold = &mixed->before.holds[request->slot];
    struct inventory_order *order = &request->command.order;
    request->expectation = MIXED_ACCEPTED;
    if (action == ORDER_SHIP && order->occurred_ms == 0) {
        request->command = world_change_command(INVENTORY_HOLD_FULFIL, hold->id);
        request->feature = FEATURE_fulfil;
        request->expectation = expect_if(order_can_ship(mixed, hold));
    } else if (action == ORDER_CANCEL) {
        request->command = world_change_command(INVENTORY_HOLD_CANCEL, hold->id);
    } else if (action == ORDER_CLOSE) {
        order->close_all = true;
    } else if (action == ORDER_SHIP) {
        order->all = action;
    } else {
        request->expectation = MIXED_EITHER;
        order->all = action == ORDER_MOVE || action == ORDER_UNSHIP ? action : 0;
        if (action == ORDER_MOVE) {
            order->to_location_id = draw_location(mixed);
        }
        return order->all != 0;
    }
    return true;
}

static enum mixed_expectation order_expect(const struct mixed *mixed,
                                           const struct mixed_request *request,
                                           bool after_sale)
{
    const struct mixed_hold *hold = &mixed->before.holds[request->slot];
    const struct inventory_order *order = &request->command.order;
    const struct inventory_order_item *item = &order->items[0];
    int sku = mixed_sku_of(item->sku_id), location = mixed_location_of(item->location_id);
    const struct mixed_units units = mixed_sum(hold, sku, location);
    if (order->item_count > 1 || item->action == ORDER_ADD) {
        return MIXED_EITHER;
    }
    if (item->quantity > (after_sale ? units.shipped - units.returned : units.open)) {
        return MIXED_REFUSED;
    }
    if (item->action == ORDER_SHIP && order->occurred_ms == 0) {
        return location == MIXED_ANY
                   ? MIXED_EITHER
                   : expect_if(
                         item->quantity <= units.open - units.waiting &&
                         item->quantity <=
                             mixed_sound(&mixed->before
                                              .levels[sku * MIXED_LOCATIONS + location]));
    }
    /* The parts of a kit may have gone their own ways. */
    bool kits = sku == MIXED_KIT || (item->action == ORDER_CANCEL &&
                                     mixed_sum(hold, MIXED_KIT, MIXED_ANY).granted > 0);
    return kits || item->action == ORDER_MOVE ? MIXED_EITHER : MIXED_ACCEPTED;
}

static void order_items(struct mixed *mixed, struct mixed_request *request,
                        const struct order_choice *choice)
{
    const struct mixed_hold *hold = &mixed->before.holds[request->slot];
    struct inventory_order *order = &request->command.order;
    struct inventory_order_item *items =
        arena_zalloc(&mixed->shop->shards.arena, 2 * sizeof *items);
    const struct slice to = draw_location(mixed);
    bool names_target = choice->action == ORDER_MOVE ||
                        (choice->after_sale && choice->action != ORDER_UNSHIP &&
                         choice->action != ORDER_RETURN_LOST);
    order->items = items;
    order->item_count = mixed_one_in(mixed, 3) ? 2 : 1;
    for (uint32_t i = 0; i < order->item_count; i++) {
        const struct mixed_line *line = &hold->lines[mixed_pick(mixed, hold->line_count)];
        items[i] = (struct inventory_order_item){
            .action =
                choice->action == ORDER_ADD && i > 0 ? ORDER_CANCEL : choice->action,
            .sku_id = S(mixed->shop->skus[line->sku]),
            .location_id =
                mixed_location_id(mixed_one_in(mixed, 2) ? line->location : MIXED_ANY),
            .to_location_id = names_target ? to : S("")};
        items[i].quantity = 1 + mixed_pick(mixed, 2);
        if (items[i].action == ORDER_ADD) {
            items[i].sku_id = S(mixed->shop->skus[mixed_pick(mixed, SHOP_SKUS)]);
            items[i].location_id = to;
        }
        /* Discounted units are exchanged, so that an order has some with and without the promotion. */
        if (choice->action == ORDER_ADD && hold->buyer != 0) {
            items[i].sku_id = S(mixed->shop->skus[mixed->promoted]);
            items[i].location_id = S("");
        }
    }
    request->expectation = order_expect(mixed, request, choice->after_sale);
    request->command = shop_expand(mixed->shop, request->command);
}

struct slice mixed_order_copy(struct mixed *mixed, struct inventory_hold_id id)
{
    return arena_slice(&mixed->shop->shards.arena,
                       shop_get(mixed->shop, INVENTORY_QUERY_ORDER, id)->order_copy);
}

void mixed_order(struct mixed *mixed, struct mixed_request *request)
{
    const struct order_choice *choice =
        &order_choices[mixed_pick(mixed, sizeof order_choices / sizeof order_choices[0])];
    unsigned ended = 1U << HOLD_STATE_FULFILLED | 1U << HOLD_STATE_CANCELLED;
    request->slot = draw_slot(
        mixed, 1U << HOLD_STATE_COMMITTED | (choice->after_sale ? ended : 0), MIXED_ANY);
    if (request->slot == MIXED_ANY) {
        return;
    }
    const struct mixed_hold *hold = &mixed->before.holds[request->slot];
    if (hold->line_count > LINES_GROWING_MAX &&
        (choice->action == ORDER_ADD || choice->action >= ORDER_MOVE)) {
        return;
    }
    request->command = shop_order_command(mixed->shop, hold->id, "");
    request->feature = choice->feature;
    request->command.order.occurred_ms = choice->dated ? mixed_occurred(mixed) : 0;
    if (choice->action == ORDER_SHIP && request->command.order.occurred_ms != 0) {
        request->feature = FEATURE_dated_shipment;
    }
    if (!mixed_one_in(mixed, 3) || !order_whole(mixed, request, choice->action)) {
        order_items(mixed, request, choice);
    }
    if (choice->after_sale) {
        request->command.order.copy = mixed_order_copy(mixed, hold->id);
    }
}
