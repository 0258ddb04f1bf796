/* SPDX-License-Identifier: Apache-2.0 */
/* Expected deliveries, and the dates that they promise. */
#include "shard/inventory/delivery.h"
#include "tests/model/mixed_model.h"
#include "tests/model/tell_command.h"

static struct inventory_command delivery_command(struct mixed *mixed,
                                                 enum inventory_command_kind kind,
                                                 int level, int reference)
{
    return shop_delivery_command(mixed->shop, kind,
                                 (const char *)mixed_reference_id(reference).data,
                                 mixed_level_name(level), 0, 0);
}

int64_t mixed_expected(const struct mixed *mixed, const struct mixed_level *level)
{
    int64_t units = 0;
    for (int i = 0; i < MIXED_DELIVERIES; i++) {
        if (level->deliveries[i].expected_ms >= mixed->begin_ms[mixed->begun - 1]) {
            units += level->deliveries[i].open;
        }
    }
    return units;
}

void mixed_deliver(struct mixed *mixed, struct mixed_request *request)
{
    int level = mixed_pick(mixed, MIXED_SKUS) * MIXED_LOCATIONS;
    level += mixed_one_in(mixed, 4);
    int reference = mixed_pick(mixed, MIXED_DELIVERIES), kind = mixed_pick(mixed, 4);
    int64_t open = mixed->before.levels[level].deliveries[reference].open;
    struct inventory_delivery_change *change = &request->command.delivery_change;
    if (open == 0 || kind == 0) {
        request->command =
            delivery_command(mixed, INVENTORY_DELIVERY_PUT, level, reference);
        request->feature = FEATURE_delivery;
        change->quantity = 1 + mixed_pick(mixed, 8);
        change->expected_ms = mixed->shop->shards.now_ms + MIXED_TTL_MS +
                              MIXED_WAIT_MS * mixed_pick(mixed, 3);
        change->already_incoming = mixed_one_in(mixed, 2);
    } else if (kind == 1) {
        request->command =
            delivery_command(mixed, INVENTORY_DELIVERY_CANCEL, level, reference);
        request->feature = FEATURE_delivery_cancelled;
        request->expectation = MIXED_ACCEPTED;
    } else {
        request->command =
            delivery_command(mixed, INVENTORY_DELIVERY_RECEIVE, level, reference);
        request->feature = FEATURE_delivery_received;
        request->expectation = MIXED_ACCEPTED;
        change->quantity = 1 + mixed_pick(mixed, (int)open);
        change->occurred_ms = mixed_occurred(mixed);
    }
}

static void record_receipt(struct mixed *mixed, int level, int64_t units,
                           int64_t occurred_ms)
{
    mixed_record_change(mixed, level, STOCK_BUCKET_ON_HAND, units, occurred_ms);
    mixed_record_change(mixed, level, STOCK_BUCKET_INCOMING, -units, occurred_ms);
}

void mixed_record_delivery(struct mixed *mixed, const struct inventory_command *command)
{
    const struct inventory_delivery_change *change = &command->delivery_change;
    if (command->kind < INVENTORY_DELIVERY_PUT ||
        command->kind > INVENTORY_DELIVERY_CANCEL) {
        return;
    }
    int level = mixed_level_of(change->sku_id, change->location_id);
    int reference = change->reference.data[1] - '0';
    int64_t more = mixed->after.levels[level].deliveries[reference].open -
                   mixed->before.levels[level].deliveries[reference].open;
    if (command->kind == INVENTORY_DELIVERY_RECEIVE) {
        RULE(more == -change->quantity, "a receipt lowers its delivery's open units");
        record_receipt(mixed, level, change->quantity, change->occurred_ms);
    } else {
        /* The open units are part of incoming, even if that had a deficit. */
        int64_t lacking =
            -timeline_balance(&mixed->timelines[level][STOCK_BUCKET_INCOMING]);
        for (int i = 0; i < MIXED_DELIVERIES; i++) {
            lacking += mixed->after.levels[level].deliveries[i].open;
        }
        more = change->already_incoming && more > 0 ? 0 : more;
        mixed_record_change(mixed, level, STOCK_BUCKET_INCOMING,
                            more > lacking ? more : lacking, 0);
    }
}

static void receive_until(struct mixed *mixed, int level, int64_t until_ms)
{
    for (int i = 0; i < MIXED_DELIVERIES; i++) {
        const struct mixed_delivery *delivery =
            &mixed->before.levels[level].deliveries[i];
        if (delivery->expected_ms >= mixed->shop->shards.now_ms &&
            delivery->expected_ms <= until_ms) {
            const struct inventory_command command =
                delivery_command(mixed, INVENTORY_DELIVERY_RECEIVE, level, i);
            EXPECT_OK(shop_ask(mixed->shop, command));
            tell_command(mixed->shrink, mixed->operation, &command, STATUS_OK);
            record_receipt(mixed, level, delivery->open, 0);
        }
    }
}

/* Receives the deliveries up to the date of some waiting line. */
void mixed_keep_promise(struct mixed *mixed, struct mixed_request *request)
{
    int first = mixed_pick(mixed, MIXED_SLOTS * MIXED_LEVELS);
    (void)request;
    for (int i = first; i < first + MIXED_SLOTS * MIXED_LEVELS; i++) {
        const struct mixed_hold *hold = &mixed->before.holds[i % MIXED_SLOTS];
        int level = i / MIXED_SLOTS % MIXED_LEVELS, sku = level / MIXED_LOCATIONS;
        int64_t promise_ms = inventory_hold_promise(
            mixed_world(mixed, sku)->inventory, hold->id, S(mixed->shop->skus[sku]),
            mixed_location_id(level % MIXED_LOCATIONS), mixed->shop->shards.now_ms);
        if (promise_ms != 0) {
            receive_until(mixed, level, promise_ms);
            shards_come_clean(&mixed->shop->shards);
            mixed_look(mixed);
            RULE(mixed_sum_at(&mixed->after.holds[i % MIXED_SLOTS], level).waiting == 0,
                 "the delivery of a line's promise time completes it");
            SEEN(promise_kept, true);
            return;
        }
    }
}
