/* SPDX-License-Identifier: Apache-2.0 */
/* Random changes of levels and locations, and what the manual says that they do to buckets. */
#include "tests/model/mixed_model.h"
#include "tests/model/tell_command.h"

enum {
    LATE_OPERATIONS_MAX = 25,
};

int64_t mixed_occurred(struct mixed *mixed)
{
    int late = mixed_pick(mixed, mixed_one_in(mixed, 2) ? 3 : LATE_OPERATIONS_MAX);
    int64_t time_ms = mixed->begin_ms[late < mixed->begun ? mixed->begun - 1 - late : 0];
    time_ms -= 1 + mixed_pick(mixed, 2);
    return mixed_one_in(mixed, 2) ? time_ms : 0;
}

/* The first location is the busiest, so that features meet there. */
static int draw_level(struct mixed *mixed)
{
    int sku = mixed_pick(mixed, MIXED_SKUS);
    return sku * MIXED_LOCATIONS +
           (mixed_one_in(mixed, 2) ? 0 : mixed_pick(mixed, MIXED_LOCATIONS));
}

static enum stock_bucket draw_bucket(struct mixed *mixed)
{
    return mixed_pick(mixed, 3) > 0
               ? STOCK_BUCKET_ON_HAND
               : (enum stock_bucket)(1 + mixed_pick(mixed, STOCK_BUCKET_HELD - 1));
}

static int64_t draw_value(struct mixed *mixed, enum stock_bucket bucket)
{
    bool large = bucket == STOCK_BUCKET_ON_HAND || bucket == STOCK_BUCKET_BACKORDER_LIMIT;
    return mixed_pick(mixed, large ? 14 : 3);
}

static int64_t draw_delta(struct mixed *mixed, enum stock_bucket bucket)
{
    if (bucket == STOCK_BUCKET_ON_HAND) {
        return mixed_one_in(mixed, 3) ? -1 - mixed_pick(mixed, 5)
                                      : 1 + mixed_pick(mixed, 7);
    }
    return mixed_one_in(mixed, 2) ? -1 - mixed_pick(mixed, 2) : 1 + mixed_pick(mixed, 2);
}

void mixed_adjust(struct mixed *mixed, struct mixed_request *request)
{
    int level = draw_level(mixed);
    enum stock_bucket bucket = draw_bucket(mixed);
    int64_t delta = draw_delta(mixed, bucket), occurred_ms = mixed_occurred(mixed);
    request->command = shop_adjust_command(mixed->shop, mixed_level_name(level), delta);
    request->command.stock_adjust.bucket = bucket;
    request->command.stock_adjust.occurred_ms = occurred_ms;
    request->feature =
        bucket == STOCK_BUCKET_SAFETY_STOCK ? FEATURE_safety_stock : FEATURE_adjust;
    request->expectation =
        occurred_ms != 0 || mixed->before.levels[level].buckets[bucket] + delta >= 0
            ? MIXED_ACCEPTED
            : MIXED_REFUSED;
}

void mixed_set(struct mixed *mixed, struct mixed_request *request)
{
    enum stock_bucket bucket = draw_bucket(mixed);
    request->command =
        shop_set_command(mixed->shop, mixed_level_name(draw_level(mixed)), 0);
    request->command.stock_set.mask = 1U << bucket;
    request->command.stock_set.buckets[bucket] = draw_value(mixed, bucket);
    request->command.stock_set.occurred_ms = mixed_occurred(mixed);
    request->feature = FEATURE_set;
    request->expectation = MIXED_ACCEPTED;
}

static bool set_aside(enum stock_bucket bucket)
{
    return bucket == STOCK_BUCKET_DAMAGED || bucket == STOCK_BUCKET_QUALITY_CONTROL;
}

void mixed_move(struct mixed *mixed, struct mixed_request *request)
{
    int level = draw_level(mixed), from = level % MIXED_LOCATIONS;
    struct inventory_stock_move *move = &request->command.stock_move;
    request->command.kind = INVENTORY_STOCK_MOVE;
    move->sku_id = S(mixed->shop->skus[level / MIXED_LOCATIONS]);
    move->location_id = mixed_location_id(from);
    move->bucket =
        (enum stock_bucket)(mixed_one_in(mixed, 2) ? 1 : 2 + mixed_pick(mixed, 3));
    move->to_bucket =
        (enum stock_bucket)(mixed_one_in(mixed, 2) ? 1 : 2 + mixed_pick(mixed, 3));
    bool stays = move->bucket != move->to_bucket && !mixed_one_in(mixed, 4);
    move->to_location_id = mixed_location_id(
        stays ? from : (from + 1 + mixed_pick(mixed, 2)) % MIXED_LOCATIONS);
    move->quantity = 1 + mixed_pick(mixed, 3);
    move->occurred_ms = mixed_occurred(mixed);
    request->feature =
        set_aside(move->to_bucket) ? FEATURE_set_aside : FEATURE_move_stock;
    request->expectation = move->occurred_ms != 0 ? MIXED_ACCEPTED : MIXED_EITHER;
}

void mixed_allot(struct mixed *mixed, struct mixed_request *request)
{
    struct inventory_allotment *item =
        arena_zalloc(&mixed->shop->shards.arena, sizeof *item);
    int level = draw_level(mixed), kind = mixed_pick(mixed, 4);
    item->channel = mixed_channel_id(1 + mixed_pick(mixed, MIXED_CHANNELS - 1));
    item->units = kind < 2 ? 1 + mixed_pick(mixed, 6) : 0;
    item->share = kind == 2 ? 1000U * (uint32_t)(1 + mixed_pick(mixed, 5)) : 0;
    request->command = (struct inventory_command){
        .kind = INVENTORY_STOCK_ALLOT,
        .stock_allot = {.sku_id = S(mixed->shop->skus[level / MIXED_LOCATIONS]),
                        .location_id = mixed_location_id(level % MIXED_LOCATIONS),
                        .allotments = item,
                        .allotment_count = 1}};
    request->feature = kind == 2 ? FEATURE_share : FEATURE_allotment;
}

/* --- Timelines ----------------------------------------------------------------------------- */

static void record(struct mixed *mixed, int level, enum stock_bucket bucket,
                   struct timeline_update update)
{
    SEEN(dated, update.time_ms != 0);
    if (update.time_ms == 0) {
        update.time_ms = mixed->begin_ms[mixed->begun - 1];
        update.kind =
            update.kind == TIMELINE_VALUE ? TIMELINE_UNDATED_VALUE : update.kind;
    }
    timeline_add(&mixed->timelines[level][bucket], update);
}

void mixed_record_change(struct mixed *mixed, int level, enum stock_bucket bucket,
                         int64_t units, int64_t occurred_ms)
{
    if (units != 0) {
        record(mixed, level, bucket,
               (struct timeline_update){TIMELINE_CHANGE, occurred_ms, units});
    }
}

/* Units that are set aside are on hand too. */
static void record_units(struct mixed *mixed, int level, enum stock_bucket bucket,
                         int64_t units, int64_t occurred_ms)
{
    mixed_record_change(mixed, level, bucket, units, occurred_ms);
    if (set_aside(bucket)) {
        mixed_record_change(mixed, level, STOCK_BUCKET_ON_HAND, units, occurred_ms);
    }
}

static void record_order(struct mixed *mixed, const struct mixed_request *request)
{
    const struct inventory_order *order = &request->command.order;
    enum order_action action = mixed_action(&request->command);
    bool whole = request->command.kind != INVENTORY_ORDER_CHANGE;
    int64_t occurred_ms = whole ? 0 : order->occurred_ms;
    for (int level = 0; level < MIXED_LEVELS; level++) {
        const struct mixed_units was = mixed_sum_at(&mixed->before.holds[request->slot],
                                                    level),
                                 is = mixed_sum_at(&mixed->after.holds[request->slot],
                                                   level);
        if (action == ORDER_SHIP || action == ORDER_UNSHIP) {
            record_units(mixed, level, STOCK_BUCKET_ON_HAND, was.shipped - is.shipped,
                         occurred_ms);
        } else if (action == ORDER_RETURN || action == ORDER_RETURN_DAMAGED ||
                   action == ORDER_RETURN_INSPECTED) {
            int to = mixed_location_of(order->items[0].to_location_id);
            record_units(mixed,
                         to == MIXED_ANY ? level : level - level % MIXED_LOCATIONS + to,
                         action == ORDER_RETURN           ? STOCK_BUCKET_ON_HAND
                         : action == ORDER_RETURN_DAMAGED ? STOCK_BUCKET_DAMAGED
                                                          : STOCK_BUCKET_QUALITY_CONTROL,
                         is.returned - was.returned, occurred_ms);
        }
    }
}

void mixed_record(struct mixed *mixed, const struct mixed_request *request)
{
    const struct inventory_command *command = &request->command;
    const struct inventory_stock_adjust *adjust = &command->stock_adjust;
    const struct inventory_stock_set *set = &command->stock_set;
    const struct inventory_stock_move *move = &command->stock_move;
    if (command->kind == INVENTORY_STOCK_ADJUST) {
        mixed_record_change(mixed, mixed_level_of(adjust->sku_id, adjust->location_id),
                            adjust->bucket, adjust->delta, adjust->occurred_ms);
    } else if (command->kind == INVENTORY_STOCK_SET) {
        enum stock_bucket bucket = (enum stock_bucket)__builtin_ctz(set->mask);
        record(mixed, mixed_level_of(set->sku_id, set->location_id), bucket,
               (struct timeline_update){TIMELINE_VALUE, set->occurred_ms,
                                        set->buckets[bucket]});
    } else if (command->kind == INVENTORY_STOCK_MOVE) {
        record_units(mixed, mixed_level_of(move->sku_id, move->location_id), move->bucket,
                     -move->quantity, move->occurred_ms);
        record_units(mixed, mixed_level_of(move->sku_id, move->to_location_id),
                     move->to_bucket, move->quantity, move->occurred_ms);
    } else if (mixed_action(command) != 0) {
        record_order(mixed, request);
    } else {
        mixed_record_delivery(mixed, command);
    }
}

/* --- Operations that are no single request --------------------------------------------------- */

static const struct inventory_outcome *apply_at(struct mixed *mixed, struct world *world,
                                                struct inventory_command command)
{
    command.identity.anchor = world->options.range.start;
    const struct inventory_outcome *outcome = world_apply(world, command);
    tell_command(mixed->shrink, mixed->operation, &command, outcome->status);
    EXPECT_OK(outcome->status);
    return outcome;
}

static void apply_everywhere(struct mixed *mixed, struct inventory_command command)
{
    for (unsigned i = 0; i < mixed->shop->shards.count; i++) {
        (void)apply_at(mixed, &mixed->shop->shards.worlds[i], command);
    }
}

/* One item, which may arrive twice. */
void mixed_stream(struct mixed *mixed, struct mixed_request *request)
{
    int level = draw_level(mixed), sku = level / MIXED_LOCATIONS;
    struct world *world = mixed_world(mixed, sku);
    struct inventory_source source = {.id = {1, (uint64_t)sku}, .epoch = 1};
    struct inventory_source_item item = {.sequence = ++mixed->sequences[sku],
                                         .sku_id = S(mixed->shop->skus[sku]),
                                         .location_id =
                                             mixed_location_id(level % MIXED_LOCATIONS),
                                         .absolute = mixed_one_in(mixed, 3),
                                         .reason = STOCK_REASON_CORRECTION};
    item.bucket = mixed_one_in(mixed, 4) ? STOCK_BUCKET_DAMAGED : STOCK_BUCKET_ON_HAND;
    item.quantity = (item.absolute ? draw_value : draw_delta)(mixed, item.bucket);
    item.occurred_ms = mixed_occurred(mixed);
    (void)request;
    if (item.sequence == 1) {
        (void)apply_at(
            mixed, world,
            (struct inventory_command){
                .kind = INVENTORY_SOURCE_OPEN,
                .source_open = {source, key_hash(item.sku_id, world->options.hash_seed),
                                MIXED_SKUS}});
    }
    source.incarnation = 1;
    const struct inventory_command command = {
        .kind = INVENTORY_SOURCE_UPDATE,
        .source_update = {.source = source,
                          .prev = item.sequence - 1,
                          .on_missing = INVENTORY_MISSING_REFUSE,
                          .by_bucket = true,
                          .items = &item,
                          .item_count = 1}};
    bool refused = apply_at(mixed, world, command)->source.failure_count > 0;
    RULE(refused == (item.occurred_ms == 0 && !item.absolute &&
                     mixed->before.levels[level].buckets[item.bucket] < -item.quantity),
         "only a decrease without a time is refused for lack of units");
    if (!refused) {
        SEEN(stream, true);
        record(mixed, level, item.bucket,
               (struct timeline_update){item.absolute ? TIMELINE_VALUE : TIMELINE_CHANGE,
                                        item.occurred_ms, item.quantity});
    }
    if (mixed_one_in(mixed, 3)) {
        (void)apply_at(mixed, world, command);
    }
}

void mixed_count(struct mixed *mixed, struct mixed_request *request)
{
    int level = draw_level(mixed), sku = level / MIXED_LOCATIONS;
    int location = level % MIXED_LOCATIONS;
    struct mixed_count *count = &mixed->counts[location];
    const struct slice id = mixed_location_id(location);
    int64_t now_ms = mixed->shop->shards.now_ms;
    (void)request;
    if (!count->open) {
        *count = (struct mixed_count){
            .open = true, .at_submit = mixed_one_in(mixed, 2), .start_ms = now_ms};
        apply_everywhere(
            mixed, (struct inventory_command){.kind = INVENTORY_COUNT_START,
                                              .count_start = {id, id, count->at_submit}});
    } else if (!mixed_one_in(mixed, 3)) {
        const struct inventory_count_line line = {.sku_id = S(mixed->shop->skus[sku]),
                                                  .counted = mixed_pick(mixed, 12)};
        count->counted[sku] = (struct timeline_update){
            TIMELINE_VALUE, count->at_submit ? now_ms : count->start_ms, line.counted};
        (void)apply_at(mixed, mixed_world(mixed, sku),
                       (struct inventory_command){.kind = INVENTORY_COUNT_SUBMIT,
                                                  .count_submit = {id, &line, 1}});
    } else {
        count->open = false;
        apply_everywhere(mixed, (struct inventory_command){.kind = INVENTORY_COUNT_CLOSE,
                                                           .count_close = {id}});
        for (int i = 0; i < MIXED_SKUS; i++) {
            if (count->counted[i].time_ms != 0) {
                SEEN(count, !count->at_submit);
                SEEN(count_at_submit, count->at_submit);
                record(mixed, i * MIXED_LOCATIONS + location, STOCK_BUCKET_ON_HAND,
                       count->counted[i]);
            }
        }
    }
}

void mixed_locate(struct mixed *mixed, struct mixed_request *request)
{
    int location = mixed_pick(mixed, MIXED_LOCATIONS), kind = mixed_pick(mixed, 7);
    struct mixed_location *model = &mixed->locations[location];
    *model = (struct mixed_location){.priority = mixed_pick(mixed, 3),
                                     .disabled = kind == 0,
                                     .transit = kind == 1,
                                     .only_channel = kind == 2};
    const struct slice channel = mixed_channel_id(model->only_channel);
    struct inventory_command command = {
        .kind = INVENTORY_LOCATION_UPSERT,
        .location_upsert = {.location = {.location_id = mixed_location_id(location),
                                         .type = model->transit ? LOCATION_TYPE_TRANSIT
                                                                : LOCATION_TYPE_WAREHOUSE,
                                         .channels = &channel,
                                         .channel_count = channel.size > 0,
                                         .routing = {model->priority, model->disabled}},
                            .update_mask = LOCATION_FIELD_TYPE | LOCATION_FIELD_CHANNELS |
                                           LOCATION_FIELDS_ROUTING}};
    (void)request;
    const struct inventory_outcome *outcome =
        shards_apply(&mixed->shop->shards, &command);
    EXPECT_OK(outcome->status);
    apply_everywhere(
        mixed, (struct inventory_command){.kind = INVENTORY_LOCATION_COPY,
                                          .location_upsert.location = outcome->location});
}
