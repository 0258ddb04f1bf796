/* SPDX-License-Identifier: Apache-2.0 */
/* What traders do to levels: the setup, updates that may be late, moves, counts and deliveries. */
#include "tests/sim/trade/trade_private.h"

enum {
    LATE_MS_MOST = 4000,
    DATED_PERCENT = 55,
    VALUE_MOST = 16,
    SET_APART_MOST = 3,
    BACKORDER_LIMIT = 6,
    ATTRIBUTES_MAX = 64,
    DELIVERY_AHEAD_MS = 40000, /* so some become overdue */
};

static int64_t between(struct trade_choice *choice, uint64_t least, uint64_t most)
{
    return (int64_t)sim_between(choice->rng, least, most);
}

int64_t choose_trade_time(struct trade_choice *choice, unsigned sku)
{
    return choice->trade->seen[sku].log_time_ms - between(choice, 1, LATE_MS_MOST);
}

static int64_t choose_occurred(struct trade_choice *choice)
{
    return sim_percent(choice->rng, DATED_PERCENT)
               ? choose_trade_time(choice, choice->call->sku)
               : 0;
}

static struct slice sku_id(const struct trade_choice *choice)
{
    return trade_sku_id(choice->trade, choice->call->sku);
}

static struct slice location_id(const struct trade_choice *choice)
{
    return trade_location_id(choice->trade, choice->call->location);
}

static struct inventory_stock_set *begin_set(struct trade_choice *choice,
                                             enum stock_bucket bucket, int64_t value)
{
    struct inventory_stock_set *set = &choice->command->stock_set;
    choice->operation->kind = SIM_SET;
    choice->command->kind = INVENTORY_STOCK_SET;
    *set = (struct inventory_stock_set){.sku_id = sku_id(choice),
                                        .location_id = location_id(choice),
                                        .mask = 1U << bucket};
    set->buckets[bucket] = value;
    return set;
}

static void begin_allot(struct trade_choice *choice, struct inventory_allotment allotment)
{
    choice->operation->kind = SIM_ALLOT;
    choice->command->kind = INVENTORY_STOCK_ALLOT;
    choice->command->stock_allot = (struct inventory_stock_allot){
        .sku_id = sku_id(choice),
        .location_id = location_id(choice),
        .allotments = arena_copy(&choice->trade->arena, &allotment, sizeof allotment),
        .allotment_count = 1};
}

static void setup_sku(struct trade_choice *choice, unsigned sku)
{
    struct inventory_sku_upsert *upsert = &choice->command->sku_upsert;
    choice->operation->kind = SIM_SKU;
    choice->command->kind = INVENTORY_SKU_UPSERT;
    upsert->sku.sku_id = trade_sku_id(choice->trade, sku);
    upsert->sku.kit = sku == TRADE_KIT ? choice->trade->kit : slice_of(NULL, 0);
    upsert->sku.lots = sku == TRADE_SKU_LOTS      ? SKU_LOTS_LOTS
                       : sku == TRADE_SKU_SERIALS ? SKU_LOTS_SERIALS
                                                  : SKU_LOTS_NONE;
    /* With the kit's field each is refused until its shard is at feature level 3. */
    upsert->update_mask = SKU_FIELDS_ALL | SKU_FIELD_KIT | SKU_FIELD_LOTS;
    upsert->attributes_max = ATTRIBUTES_MAX;
}

bool choose_trade_setup(struct trade_choice *choice)
{
    unsigned at = choice->trade->setup_next;
    unsigned copies =
        TRADE_LOCATIONS * shard_map_count(choice->trade->world->map, SHARD_MAP_SKU);
    if (at <= TRADE_KIT) {
        setup_sku(choice, at);
        return true;
    }
    at -= TRADE_KIT + 1;
    if (at < copies) {
        choice->operation->kind = SIM_LOCATION;
        choice->operation->location = TRADE_LOCATION_FIRST + at % TRADE_LOCATIONS;
        choice->operation->quantity = at / TRADE_LOCATIONS;
        return true;
    }
    at -= copies;
    choice->call->sku = at % TRADE_SKUS;
    choice->call->location = at / TRADE_SKUS;
    if (choice->call->location < TRADE_LOCATIONS) {
        struct inventory_stock_set *set =
            begin_set(choice, STOCK_BUCKET_BACKORDER_LIMIT, BACKORDER_LIMIT);
        set->mask |= 1U << STOCK_BUCKET_SAFETY_STOCK;
        set->buckets[STOCK_BUCKET_SAFETY_STOCK] = TRADE_SAFETY_LEAST;
        return true;
    }
    choice->call->location = TRADE_GUARDED;
    begin_allot(choice, (struct inventory_allotment){.channel = slice_from_string("idle"),
                                                     .units = TRADE_IDLE_ALLOTMENT});
    return at < TRADE_SKUS * (TRADE_LOCATIONS + 1);
}

static struct slice choose_taken_lot(struct trade_choice *choice)
{
    return choice->call->sku >= TRADE_SKU_LOTS && sim_percent(choice->rng, 30)
               ? choose_trade_lot(choice, choice->call->sku)
               : slice_of(NULL, 0);
}

static void choose_adjust(struct trade_choice *choice)
{
    bool receipt = sim_percent(choice->rng, 65);
    choice->operation->kind = SIM_ADJUST;
    choice->command->kind = INVENTORY_STOCK_ADJUST;
    struct inventory_stock_adjust *adjust = &choice->command->stock_adjust;
    *adjust = (struct inventory_stock_adjust){
        .sku_id = sku_id(choice),
        .location_id = location_id(choice),
        .bucket = STOCK_BUCKET_ON_HAND,
        .delta = between(choice, 1, 6) * (receipt ? 1 : -1),
        .reason = receipt ? STOCK_REASON_RECEIPT : STOCK_REASON_SALE};
    adjust->occurred_ms = choose_occurred(choice);
    if (receipt) {
        adjust->expire_ms = choose_trade_receipt(choice, adjust->delta, &adjust->trace);
    } else {
        adjust->trace.lot = choose_taken_lot(choice);
    }
}

static void choose_value(struct trade_choice *choice)
{
    struct inventory_stock_set *set =
        begin_set(choice, STOCK_BUCKET_ON_HAND, between(choice, 0, VALUE_MOST));
    if (sim_percent(choice->rng, 90)) {
        set->occurred_ms = choose_trade_time(choice, choice->call->sku);
    } else {
        set->lots = choose_trade_snapshot(choice, choice->call->sku,
                                          set->buckets[STOCK_BUCKET_ON_HAND]);
    }
}

static void choose_block(struct trade_choice *choice)
{
    const bool lifts = sim_percent(choice->rng, 65);
    choice->call->sku = sim_percent(choice->rng, 50) ? TRADE_SKU_LOTS : TRADE_SKU_SERIALS;
    choice->operation->kind = SIM_MOVE;
    choice->command->kind = INVENTORY_LOT_BLOCK;
    choice->command->lot_block =
        (struct inventory_lot_block){.sku_id = sku_id(choice),
                                     .lot = choose_trade_lot(choice, choice->call->sku),
                                     .reason = slice_from_string(lifts ? "" : "recall"),
                                     .release = lifts};
}

static void choose_set_apart(struct trade_choice *choice)
{
    enum stock_bucket bucket =
        (enum stock_bucket)between(choice, STOCK_BUCKET_DAMAGED, STOCK_BUCKET_INCOMING);
    int64_t units = sim_percent(choice->rng, 60) ? 0 : between(choice, 1, SET_APART_MOST);
    struct inventory_stock_set *set = begin_set(choice, bucket, units);
    set->occurred_ms = choose_trade_time(choice, choice->call->sku);
}

static void choose_safety(struct trade_choice *choice)
{
    int64_t least = choice->call->location == TRADE_GUARDED ? TRADE_SAFETY_LEAST : 0;
    int64_t more = sim_percent(choice->rng, 60) ? 0 : between(choice, 1, 2);
    (void)begin_set(choice, STOCK_BUCKET_SAFETY_STOCK, least + more);
}

static void choose_allot(struct trade_choice *choice)
{
    struct inventory_allotment allotment = {
        .channel = slice_from_string(sim_percent(choice->rng, 70) ? "web" : "idle")};
    choice->call->location = (TRADE_GUARDED + 1) % TRADE_LOCATIONS;
    if (sim_percent(choice->rng, 20)) {
        allotment.share = INVENTORY_SHARE_WHOLE / 4;
    } else if (sim_percent(choice->rng, 50)) {
        allotment.units = between(choice, 1, 4);
    }
    begin_allot(choice, allotment);
}

static void choose_move(struct trade_choice *choice)
{
    struct inventory_stock_move *move = &choice->command->stock_move;
    enum stock_bucket other =
        (enum stock_bucket)between(choice, STOCK_BUCKET_ON_HAND, STOCK_BUCKET_INCOMING);
    bool back = sim_percent(choice->rng, 55);
    bool stays = other != STOCK_BUCKET_ON_HAND && sim_percent(choice->rng, 80);
    choice->operation->kind = SIM_MOVE;
    choice->command->kind = INVENTORY_STOCK_MOVE;
    *move = (struct inventory_stock_move){
        .sku_id = sku_id(choice),
        .location_id = location_id(choice),
        .bucket = back ? other : STOCK_BUCKET_ON_HAND,
        .to_location_id = trade_location_id(
            choice->trade, (choice->call->location + !stays) % TRADE_LOCATIONS),
        .to_bucket = back ? STOCK_BUCKET_ON_HAND : other,
        .quantity = between(choice, 1, SET_APART_MOST)};
    move->occurred_ms = choose_occurred(choice);
    if (move->occurred_ms == 0 && move->bucket != STOCK_BUCKET_INCOMING) {
        move->trace.lot = choose_taken_lot(choice);
    }
}

/* A location's counts share its id. So one that a split has left open in the other child is resumed. */
static void choose_count(struct trade_choice *choice)
{
    struct trade_count *count = &choice->trade->counts[choice->call->location];
    struct inventory_command *command = choice->command;
    const struct slice id = location_id(choice);
    if (count->busy) {
        choose_adjust(choice);
        return;
    }
    count->busy = true;
    if (count->last == 0) {
        count->sku = choice->call->sku;
        choice->operation->kind = SIM_COUNT_START;
        command->kind = INVENTORY_COUNT_START;
        command->count_start = (struct inventory_count_start){
            id, id, choice->call->location != TRADE_GUARDED};
    } else if (count->last == INVENTORY_COUNT_START || sim_percent(choice->rng, 20)) {
        const int64_t counted = between(choice, 0, VALUE_MOST);
        struct inventory_count_line line = {
            trade_sku_id(choice->trade, count->sku), counted,
            choose_trade_snapshot(choice, count->sku, counted)};
        /* There each submission has its own baseline, and check_arrival.c knows one for a level. */
        if (choice->call->location != TRADE_GUARDED) {
            line.lots = choose_trade_recount(choice, count, line.lots);
        }
        choice->operation->kind = SIM_COUNT_SUBMIT;
        command->kind = INVENTORY_COUNT_SUBMIT;
        command->count_submit = (struct inventory_count_submit){
            .count_id = id,
            .lines = arena_copy(&choice->trade->arena, &line, sizeof line),
            .line_count = 1};
    } else {
        choice->operation->kind = SIM_COUNT_CLOSE;
        command->kind = INVENTORY_COUNT_CLOSE;
        command->count_close = (struct inventory_count_close){
            .count_id = id, .discard = sim_percent(choice->rng, 10)};
    }
    choice->call->sku = count->sku;
    command->identity.anchor = key_hash(sku_id(choice), SIM_HASH_SEED);
}

static void choose_delivery(struct trade_choice *choice)
{
    struct inventory_delivery_change *change = &choice->command->delivery_change;
    int64_t pick = between(choice, 0, 99);
    choice->operation->kind = SIM_DELIVERY;
    *change = (struct inventory_delivery_change){
        .sku_id = sku_id(choice),
        .location_id = location_id(choice),
        .reference = slice_from_string(sim_percent(choice->rng, 70) ? "PO-1" : "PO-2")};
    if (pick < 45) {
        choice->command->kind = INVENTORY_DELIVERY_PUT;
        change->quantity = between(choice, 1, 8);
        change->expected_ms = choice->trade->seen[choice->call->sku].log_time_ms +
                              between(choice, 1, DELIVERY_AHEAD_MS);
        change->already_incoming = pick < 8;
    } else if (pick < 92) {
        choice->command->kind = INVENTORY_DELIVERY_RECEIVE;
        change->quantity = between(choice, 0, 3);
        change->occurred_ms = choose_occurred(choice);
        change->expire_ms =
            choose_trade_receipt(choice, change->quantity, &change->trace);
    } else {
        choice->command->kind = INVENTORY_DELIVERY_CANCEL;
    }
}

void choose_trade_stock(struct trade_choice *choice)
{
    static const struct {
        int64_t percent;
        void (*choose)(struct trade_choice *choice);
    } kinds[] = {{31, choose_adjust},     {2, choose_block},  {9, choose_value},
                 {6, choose_set_apart},   {3, choose_safety}, {4, choose_allot},
                 {15, choose_move},       {12, choose_count}, {15, choose_delivery},
                 {3, choose_trade_prices}};
    int64_t pick = between(choice, 0, 99);
    size_t kind = 0;
    while (pick >= kinds[kind].percent) {
        pick -= kinds[kind++].percent;
    }
    choice->call->sku = (unsigned)rng_below(choice->rng, TRADE_SKUS);
    choice->call->location = (unsigned)rng_below(choice->rng, TRADE_LOCATIONS);
    kinds[kind].choose(choice);
}
