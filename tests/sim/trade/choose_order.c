/* SPDX-License-Identifier: Apache-2.0 */
/* What traders do with holds: mostly what the hold's last known state allows. */
#include "shard/base/assert.h"
#include "shard/inventory/kit.h"
#include "tests/sim/trade/trade_private.h"

enum {
    OPEN_MOST = 14,
    LOOKED_AT = 200, /* the newest orders, for open ones */
    RECENT = 24,
    ASKED_MOST = 3, /* lines of one request */
    TTL_MS_MOST = 5000,
    LIFE_MAX_MS = 2 * TTL_MS_MOST,
    OWNER_HOLDS_MAX = 10000,
    LINES_MAX = 200,
    PREPARE_MS = 2000,
};

static bool percent(struct trade_choice *choice, unsigned chance)
{
    return sim_percent(choice->rng, chance);
}

static struct slice any_location(struct trade_choice *choice, unsigned none_percent)
{
    return percent(choice, none_percent)
               ? slice_of(NULL, 0)
               : trade_location_id(choice->trade,
                                   (unsigned)rng_below(choice->rng, TRADE_LOCATIONS));
}

/* One of the newer orders in these states (1 << state), and how many there are. */
static struct trade_order *any_order(struct trade_choice *choice, unsigned states,
                                     size_t newest, unsigned *out_count)
{
    const struct trade *trade = choice->trade;
    struct trade_order *found = NULL;
    *out_count = 0;
    for (size_t i = trade->order_count; i > 0 && i + newest > trade->order_count; i--) {
        struct trade_order *order = trade->orders[i - 1];
        if ((states >> order->state & 1) != 0 &&
            rng_below(choice->rng, ++*out_count) == 0) {
            found = order;
        }
    }
    return found;
}

static struct trade_order *any_cart(struct trade_choice *choice)
{
    unsigned count;
    return any_order(choice, 1U << HOLD_STATE_HELD, RECENT, &count);
}

/* As the RPC handler does. */
static void expand_kits(struct trade_choice *choice)
{
    struct trade *trade = choice->trade;
    uint32_t count;
    struct slice *kits = kit_asked(choice->command, &trade->arena, &count);
    for (uint32_t i = 0; i < count; i++) {
        bool kit = slice_equal(kits[i], trade_sku_id(trade, TRADE_KIT));
        kits[i] = kit ? trade->kit : slice_of(NULL, 0);
    }
    enum status status = kit_expand(choice->command, kits, &trade->arena);
    ASSERT(status == STATUS_OK);
}

/* --- Carts ------------------------------------------------------------------------------- */

/* A changed cart starts with the SKU of the old one. Returns whether there is a kit. */
static bool choose_lines(struct trade_choice *choice, const struct trade_order *old)
{
    struct sim_operation *operation = choice->operation;
    struct inventory_hold_line *lines =
        arena_zalloc(&choice->trade->arena, ASKED_MOST * sizeof *lines);
    unsigned first = (unsigned)rng_below(choice->rng, TRADE_KIT + 1);
    bool kit = false;
    first = old != NULL && old->line_count > 0 ? old->lines[0].sku : first;
    operation->line_count =
        percent(choice, 55) ? 1 : (unsigned)sim_between(choice->rng, 2, ASKED_MOST);
    for (unsigned i = 0; i < operation->line_count; i++) {
        unsigned sku = (first + i) % (TRADE_KIT + 1);
        lines[i].sku_id = trade_sku_id(choice->trade, sku);
        lines[i].location_id = any_location(choice, 35);
        lines[i].quantity =
            (int64_t)sim_between(choice->rng, 1, sku == TRADE_KIT ? 2 : 5);
        operation->lines[i] = (struct sim_hold_line){.sku = TRADE_SKU_FIRST + sku,
                                                     .quantity = lines[i].quantity};
        kit = kit || sku == TRADE_KIT;
    }
    choice->command->hold_create.lines = lines;
    choice->command->hold_create.line_count = operation->line_count;
    return kit;
}

static void choose_create(struct trade_choice *choice)
{
    struct inventory_hold_create *create = &choice->command->hold_create;
    struct trade_order *old = percent(choice, 15) ? any_cart(choice) : NULL;
    choice->operation->kind = SIM_MULTI_CREATE;
    choice->command->kind = INVENTORY_HOLD_CREATE;
    *create = (struct inventory_hold_create){
        .ttl_kind = HOLD_TTL_DURATION,
        .ttl_ms = (int64_t)sim_between(choice->rng, 300, TTL_MS_MOST),
        .life_max_ms = LIFE_MAX_MS,
        .owner_holds_max = OWNER_HOLDS_MAX,
        .lines_max = LINES_MAX,
        .nonce = hash_mix(choice->call->request),
        .prepare_ms = PREPARE_MS,
        .best_effort_spans = true,
        .parallel_commit = true};
    bool kit = choose_lines(choice, old);
    create->mode = choice->operation->mode =
        !kit && percent(choice, 10) ? HOLD_MODE_BEST_EFFORT : HOLD_MODE_ALL_OR_NOTHING;
    if (create->mode == HOLD_MODE_BEST_EFFORT && create->nonce % 2 == 0) {
        create->unavailable = slice_of("\0\1\0\1", 4);
    }
    create->channel = slice_from_string(percent(choice, 30) ? "web" : "");
    create->allow_backorder = percent(choice, 60);
    create->allow_preorder = create->allow_backorder && percent(choice, 35);
    create->allow_split = percent(choice, 30);
    if (old != NULL) {
        old->inherits = true;
        choice->operation->hold = old->id;
        create->channel = old->created->channel;
        create->replaces = &old->id;
        create->replace_count = 1;
    }
    choose_trade_quote(choice, old);
    expand_kits(choice);
}

static struct inventory_hold_change *begin_change(struct trade_choice *choice,
                                                  enum sim_operation_kind kind,
                                                  enum inventory_command_kind command)
{
    choice->operation->kind = kind;
    choice->command->kind = command;
    choice->command->hold_change = (struct inventory_hold_change){
        .hold_id = choice->call->order->id, .prepare_ms = PREPARE_MS};
    return &choice->command->hold_change;
}

static struct inventory_order *begin_order(struct trade_choice *choice)
{
    choice->operation->kind = SIM_MULTI_ORDER;
    choice->command->kind = INVENTORY_ORDER_CHANGE;
    choice->command->order = (struct inventory_order){.hold_id = choice->call->order->id,
                                                      .lines_max = LINES_MAX,
                                                      .prepare_ms = PREPARE_MS};
    return &choice->command->order;
}

static void choose_commit(struct trade_choice *choice)
{
    const struct trade_order *order = choice->call->order;
    struct inventory_hold_change *change =
        begin_change(choice, SIM_MULTI_COMMIT, INVENTORY_HOLD_COMMIT);
    change->retake = percent(choice, 60);
    change->require_stock = percent(choice, 15);
    if (percent(choice, 15)) { /* one unit of the first line */
        const struct inventory_hold_line line = {
            .sku_id = order->created->lines[0].sku_id, .quantity = 1};
        change->lines = arena_copy(&choice->trade->arena, &line, sizeof line);
        change->line_count = 1;
    }
}

static void choose_for_cart(struct trade_choice *choice)
{
    struct trade_order *order = choice->call->order, *donor = any_cart(choice);
    uint64_t pick = rng_below(choice->rng, 100);
    if (pick < 6) {
        (void)begin_change(choice, SIM_MULTI_RELEASE, INVENTORY_HOLD_RELEASE);
    } else if (pick < 18 && donor != NULL && donor != order) {
        begin_order(choice)->donor = donor->id;
        choice->operation->kind = SIM_MULTI_MERGE;
        choice->command->kind = INVENTORY_HOLD_MERGE;
        order->inherits = donor->inherits = true;
    } else {
        choose_commit(choice);
    }
}

/* --- Orders ------------------------------------------------------------------------------ */

static int64_t choose_order_time(struct trade_choice *choice, unsigned dated_percent)
{
    unsigned behind = 0;
    for (unsigned sku = 1; sku < TRADE_SKUS; sku++) {
        const struct replica_stamp *seen = choice->trade->seen;
        behind = seen[sku].log_time_ms < seen[behind].log_time_ms ? sku : behind;
    }
    return percent(choice, dated_percent) ? choose_trade_time(choice, behind) : 0;
}

static struct inventory_order_item choose_item(struct trade_choice *choice,
                                               enum order_action action,
                                               const struct trade_line *line,
                                               int64_t room)
{
    struct inventory_order_item item = {
        .action = action,
        .sku_id = trade_sku_id(choice->trade, line->sku),
        .location_id = percent(choice, 50) ? line->location_id : slice_of(NULL, 0)};
    item.quantity = (int64_t)sim_between(choice->rng, 1, (uint64_t)room);
    if (action == ORDER_MOVE ||
        (trade_action_returns(action) && action != ORDER_RETURN_LOST)) {
        item.to_location_id = any_location(choice, 0);
    }
    return item;
}

/* Of one or two SKUs that have units for it; else of one unit too many. */
static void choose_items(struct trade_choice *choice, enum order_action action)
{
    const struct trade_order *order = choice->call->order;
    struct inventory_order *command = begin_order(choice);
    struct inventory_order_item items[2];
    uint32_t wanted = percent(choice, 35) ? 2 : 1;
    unsigned first = (unsigned)rng_below(choice->rng, TRADE_LINES_MAX),
             named = TRADE_KIT + 1;
    for (unsigned i = 0; i < order->line_count && command->item_count < wanted; i++) {
        const struct trade_line *line = &order->lines[(first + i) % order->line_count];
        int64_t room = trade_action_returns(action) || action == ORDER_UNSHIP
                           ? line->returnable
                           : line->open;
        if (room > 0 && line->sku != named &&
            (!line->part || (action != ORDER_CANCEL && percent(choice, 70)))) {
            items[command->item_count++] = choose_item(choice, action, line, room);
            named = line->sku;
        }
    }
    if (command->item_count == 0) {
        const struct trade_line line = {.sku =
                                            trade_sku(order->created->lines[0].sku_id)};
        items[command->item_count++] = choose_item(choice, action, &line, 1);
    }
    if (action != ORDER_CANCEL && action != ORDER_MOVE && action != ORDER_CLOSE) {
        command->occurred_ms = choose_order_time(choice, action == ORDER_SHIP ? 20 : 45);
    }
    if ((action == ORDER_SHIP || action == ORDER_RETURN) && command->occurred_ms == 0 &&
        trade_sku(items[0].sku_id) == TRADE_SKU_SERIALS && percent(choice, 50)) {
        items[0].quantity = 1;
        items[0].trace.serials = choose_trade_serial(choice);
    }
    command->items =
        arena_copy(&choice->trade->arena, items, command->item_count * sizeof *items);
}

/* After the items that the command has. */
static void append_add(struct trade_choice *choice)
{
    struct inventory_order *command = &choice->command->order;
    struct inventory_order_item *items =
        arena_zalloc(&choice->trade->arena, (command->item_count + 1) * sizeof *items);
    for (uint32_t i = 0; i < command->item_count; i++) {
        items[i] = command->items[i];
    }
    struct inventory_order_item *item = &items[command->item_count++];
    item->action = ORDER_ADD;
    item->sku_id =
        trade_sku_id(choice->trade, (unsigned)rng_below(choice->rng, TRADE_KIT + 1));
    item->location_id = any_location(choice, 40);
    item->quantity = (int64_t)sim_between(choice->rng, 1, 2);
    command->items = items;
    choose_trade_quote(choice, choice->call->order);
    expand_kits(choice);
}

static void choose_add(struct trade_choice *choice)
{
    if (percent(choice, 25)) {
        choose_items(choice, ORDER_CANCEL);
    } else {
        (void)begin_order(choice);
    }
    append_add(choice);
}

static void choose_after_sale(struct trade_choice *choice)
{
    static const enum order_action actions[] = {ORDER_RETURN, ORDER_RETURN_DAMAGED,
                                                ORDER_RETURN_INSPECTED, ORDER_RETURN_LOST,
                                                ORDER_UNSHIP};
    if (percent(choice, 10)) {
        struct inventory_order *command = begin_order(choice);
        command->all = ORDER_UNSHIP;
        command->occurred_ms = choose_order_time(choice, 40);
        return;
    }
    enum order_action action =
        actions[rng_below(choice->rng, sizeof actions / sizeof *actions)];
    choose_items(choice, action);
    if (action != ORDER_UNSHIP && percent(choice, 50)) { /* an exchange */
        append_add(choice);
    }
}

static void choose_for_order(struct trade_choice *choice)
{
    uint64_t pick = rng_below(choice->rng, 100);
    if (pick < 30) {
        choose_items(choice, ORDER_SHIP);
    } else if (pick < 52) {
        (void)begin_change(choice, SIM_MULTI_FULFIL, INVENTORY_HOLD_FULFIL);
    } else if (pick < 57) {
        struct inventory_order *command = begin_order(choice);
        command->all = ORDER_SHIP;
        command->occurred_ms = choose_order_time(choice, 100);
    } else if (pick < 60) {
        choose_items(choice, ORDER_CLOSE);
    } else if (pick < 66) {
        choose_items(choice, ORDER_CANCEL);
    } else if (pick < 71) {
        (void)begin_change(choice, SIM_MULTI_CANCEL, INVENTORY_HOLD_CANCEL);
    } else if (pick < 83) {
        choose_add(choice);
    } else if (pick < 89) {
        choose_items(choice, ORDER_MOVE);
    } else if (pick < 94) {
        struct inventory_order *command = begin_order(choice);
        command->all = ORDER_MOVE;
        command->to_location_id = any_location(choice, 50);
    } else {
        choose_after_sale(choice);
    }
}

void choose_trade_order(struct trade_choice *choice)
{
    const unsigned open_states = 1U << HOLD_STATE_HELD | 1U << HOLD_STATE_COMMITTED;
    unsigned open, others;
    struct trade_order *order = any_order(choice, open_states, LOOKED_AT, &open);
    if (percent(choice, 25)) {
        order = any_cart(choice);
    } else if (percent(choice, 14)) {
        order = any_order(choice, ~(open_states | 1U << HOLD_STATE_RELEASED), RECENT,
                          &others);
    }
    if (order == NULL || trade_rushes(choice->trade) ||
        (open < OPEN_MOST && percent(choice, 30))) {
        choose_create(choice);
        return;
    }
    choice->call->order = order;
    choice->operation->hold = order->id;
    if (order->state == HOLD_STATE_HELD) {
        choose_for_cart(choice);
    } else if (order->state == HOLD_STATE_EXPIRED) {
        choose_commit(choice);
    } else if (order->state == HOLD_STATE_COMMITTED) {
        choose_for_order(choice);
    } else {
        choose_after_sale(choice);
    }
}
