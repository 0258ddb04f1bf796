/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the operations of mixed_model.h over shards whose messages are lost, repeated and reordered,
 * and which flush, crash, restart and split. Another seed: SOUK_SEED=n. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "shard/base/memory.h"
#include "shard/inventory/inventory_private.h"
#include "tests/model/mixed_model.h"
#include "tests/model/tell_command.h"

enum {
    SEEDS = 100,
    SEEDS_LONG = 3000,
    REPORT_AGAIN_MS = 17000, /* by then a lost report of backorders is repeated */
    ATTEMPTS_MAX = 20,
    AUDIT_EVERY = 100,
    INDEX_GAP = 1000000,
};

static uint64_t *features; /* shared with the processes of the seeds */

static void draw_wait(struct mixed *mixed, struct mixed_request *request)
{
    (void)request;
    shrink_tell(mixed->shrink, "%6d  wait\n", mixed->operation);
    shards_later(&mixed->shop->shards, MIXED_WAIT_MS);
    shards_come_clean(&mixed->shop->shards);
}

static const struct operation {
    mixed_draw *draw;
    int weight;
    bool overlaps; /* may begin while another request is under way */
} operations[] = {
    {mixed_create, 42, true}, {mixed_cart, 30, true},    {mixed_order, 62, true},
    {mixed_adjust, 20, true}, {mixed_move, 8, true},     {mixed_allot, 6, true},
    {mixed_set, 8, false},    {mixed_stream, 6, false},  {mixed_count, 9, false},
    {mixed_locate, 4, false}, {mixed_deliver, 8, false}, {mixed_keep_promise, 2, false},
    {draw_wait, 2, false},
};

static const struct operation *operation_draw(struct mixed *mixed)
{
    const struct operation *operation = operations;
    int total = 0;
    for (size_t i = 0; i < sizeof operations / sizeof operations[0]; i++) {
        total += operations[i].weight;
    }
    for (int at = mixed_pick(mixed, total); at >= operation->weight; operation++) {
        at -= operation->weight;
    }
    return operation;
}

/* --- Requests ------------------------------------------------------------------------------ */

static bool moves_goods(const struct mixed_request *request)
{
    enum order_action action = mixed_action(&request->command);
    return action != 0 && action != ORDER_CANCEL && action != ORDER_ADD &&
           action != ORDER_MOVE;
}

static bool checks_stock(const struct mixed_request *request)
{
    return request->feature == FEATURE_ship || request->feature == FEATURE_fulfil;
}

/* Timelines need to know which request moved which units. And a shipment that is under way when its
 * units are removed stops on_hand at 0, by an amount that depends on timing. */
static bool may_overlap(const struct mixed_request *first,
                        const struct mixed_request *second)
{
    const struct inventory_command *command = &second->command;
    bool removes =
        second->feature == FEATURE_dated_shipment ||
        command->kind == INVENTORY_STOCK_MOVE ||
        (command->kind == INVENTORY_STOCK_ADJUST && command->stock_adjust.delta < 0);
    /* No view would show that the order had ended and given its promotion back. */
    bool reopens =
        (first->feature == FEATURE_unship && second->feature == FEATURE_cancel) ||
        (first->feature == FEATURE_cancel && second->feature == FEATURE_unship);
    return !(first->slot == second->slot &&
             (reopens || (moves_goods(first) && moves_goods(second)))) &&
           !(checks_stock(first) && removes) &&
           !(checks_stock(second) && first->feature == FEATURE_dated_shipment);
}

static void request_begin(struct mixed *mixed, struct mixed_request *request)
{
    struct shards *shards = &mixed->shop->shards;
    (void)shards_apply(shards, &request->command);
    shards_stumble(shards, &mixed->chances, mixed_pick(mixed, 6));
}

/* As a client would: what timed out is retried with the same request id. */
static void request_finish(struct mixed *mixed, struct mixed_request *request)
{
    struct shop *shop = mixed->shop;
    const struct inventory_hold_create *create = &request->command.hold_create;
    request->status = shop_ask(shop, request->command);
    while (request->status == STATUS_QUORUM_LOST ||
           request->status == STATUS_STOCK_CONTENDED) {
        tell_command(mixed->shrink, mixed->operation, &request->command, request->status);
        RULE(shop->last.identity.attempt++ < ATTEMPTS_MAX, "a retry gets an answer");
        if (shop->last.kind == INVENTORY_ORDER_CHANGE && shop->last.order.copy.size > 0) {
            shop->last.order.copy = mixed_order_copy(mixed, shop->last.order.hold_id);
        }
        request->status = shop_ask(shop, shop->last);
    }
    tell_command(mixed->shrink, mixed->operation, &request->command, request->status);
    mixed->features[request->feature] += request->status == STATUS_OK;
    SEEN(refusal, request->status != STATUS_OK);
    SEEN(retry, shop->outcome.replayed);
    SEEN(superseded, shop->outcome.superseded);
    SEEN(promotion_exhausted, request->status == STATUS_PROMOTION_EXHAUSTED);
    SEEN(shipment_stopped,
         checks_stock(request) && request->status == STATUS_INSUFFICIENT_STOCK);
    if (request->status == STATUS_OK && request->command.kind == INVENTORY_HOLD_CREATE) {
        mixed->after.holds[request->slot] = (struct mixed_hold){
            .id = shop->outcome.hold.hold_id,
            .state = HOLD_STATE_HELD,
            .channel = create->channel.size > 0 ? create->channel.data[1] - '0' : 0,
            .reference = create->reference.data[1] - '0',
            .buyer = request->buyer,
            .backorder = create->allow_backorder,
            .preorder = create->allow_preorder};
    }
}

static bool archived(struct mixed *mixed, int slot)
{
    struct shards *shards = &mixed->shop->shards;
    const struct inventory_hold_id id = mixed->before.holds[slot].id;
    return state_hold_find(shards->worlds[shards_owner(shards, id.anchor)].inventory,
                           id) == NULL;
}

static void requests_run(struct mixed *mixed)
{
    const struct mixed_request none = {.slot = MIXED_ANY, .source = MIXED_ANY};
    struct mixed_request *first = &mixed->requests[0], *second = &mixed->requests[1];
    *first = *second = none;
    operation_draw(mixed)->draw(mixed, first);
    mixed_name_lots(mixed, first);
    if (first->command.kind == 0) {
        return;
    }
    const struct operation *other = operation_draw(mixed);
    if (first->slot != MIXED_ANY && other->overlaps && mixed_one_in(mixed, 3)) {
        other->draw(mixed, second);
        mixed_name_lots(mixed, second);
        *second = may_overlap(first, second) ? *second : none;
    }
    bool revives = moves_goods(first) && archived(mixed, first->slot);
    if (mixed_overlaps(mixed) || mixed_one_in(mixed, 3)) {
        request_begin(mixed, first);
    }
    if (mixed_overlaps(mixed)) {
        SEEN(overlap, shards_unsettled(&mixed->shop->shards) > 0);
        shrink_tell(mixed->shrink, "        at the same time:\n");
        request_begin(mixed, second);
        request_finish(mixed, second);
    }
    request_finish(mixed, first);
    SEEN(from_archive, revives && first->status == STATUS_OK);
}

/* --- Operations ---------------------------------------------------------------------------- */

static void disturb(struct shards_chances *chances)
{
    struct mixed *mixed = CONTAINER_OF(chances, struct mixed, chances);
    struct shards *shards = &mixed->shop->shards;
    unsigned shard = (unsigned)mixed_pick(mixed, (int)shards->count);
    int kind = mixed_pick(mixed, 1000);
    if (kind < 30) {
        SEEN(flush, true);
        world_flush(&shards->worlds[shard]);
    } else if (kind < 45) {
        SEEN(crash, true);
        world_crash(&shards->worlds[shard]);
        inventory_set_leads(shards->worlds[shard].inventory, true);
    } else if (kind < 55) {
        SEEN(reload, true);
        shards_die(shards, shard);
    } else if (kind < 56 && mixed->shrink->seed % 2 == 0) {
        SEEN(shard_split,
             shards_split(shards, mixed->shop->skus[mixed_pick(mixed, SHOP_SKUS)]));
    }
}

static void settle(struct mixed *mixed)
{
    struct shards *shards = &mixed->shop->shards;
    shards_stumble(shards, &mixed->chances, 2);
    for (int i = 0; i < 2 || shards_unsettled(shards) > 0; i++) {
        EXPECT(i < ATTEMPTS_MAX);
        shards_later(shards, REPORT_AGAIN_MS);
        shards_carry(shards);
    }
}

/* Keeps two slots empty, if holds have ended. Those that shipped nothing go first. */
static void slots_free(struct mixed *mixed)
{
    int empty = 0, first = mixed_pick(mixed, MIXED_SLOTS);
    for (int i = 0; i < MIXED_SLOTS; i++) {
        empty += mixed->after.holds[i].state == 0;
    }
    for (int i = 0; i < 2 * MIXED_SLOTS && empty < 2; i++) {
        struct mixed_hold *hold = &mixed->after.holds[(first + i) % MIXED_SLOTS];
        bool useful = hold->state == HOLD_STATE_EXPIRED ||
                      mixed_sum(hold, MIXED_ANY, MIXED_ANY).shipped > 0;
        if (hold->state != 0 && !mixed_is_open(hold) && (!useful || i >= MIXED_SLOTS)) {
            mixed->retired[mixed->retired_count++] = *hold;
            memset(hold, 0, sizeof *hold);
            empty++;
        }
    }
}

static void operation_run(struct mixed *mixed)
{
    struct shards *shards = &mixed->shop->shards;
    slots_free(mixed);
    mixed->before = mixed->after;
    mixed->begin_ms[mixed->begun++] = shards->now_ms;
    requests_run(mixed);
    settle(mixed);
    mixed_look(mixed);
    for (int i = 0; i < 2; i++) {
        if (mixed->requests[i].command.kind != 0 &&
            mixed->requests[i].status == STATUS_OK) {
            mixed_record(mixed, &mixed->requests[i]);
        }
    }
    mixed_record_expiry(mixed);
    mixed_check_books(mixed);
    mixed_check_lots(mixed);
    mixed_check_allocation(mixed);
    mixed_check_search(mixed);
    for (unsigned i = 0; i < shards->count; i++) {
        if (mixed->operation % AUDIT_EVERY == 0 ||
            mixed->operation == mixed->shrink->last) {
            world_audit(&shards->worlds[i]);
        }
        arena_reset(&shards->worlds[i].arena);
    }
    arena_reset(&shards->arena);
    shards_later(shards, 10);
}

static void stock_up(struct mixed *mixed)
{
    struct shop *shop = mixed->shop;
    EXPECT_OK(shop_kit(shop, 'D', "B:2 C:1"));
    if (mixed->shrink->seed % 3 != 0) {
        mixed_keep_lots(mixed);
    }
    mixed->begin_ms[mixed->begun++] = shop->shards.now_ms;
    for (int level = 0; level < MIXED_LEVELS; level++) {
        static const enum stock_bucket buckets[] = {STOCK_BUCKET_ON_HAND,
                                                    STOCK_BUCKET_BACKORDER_LIMIT};
        for (int i = 0; i < 2; i++) {
            int64_t units = level % MIXED_LOCATIONS == 0 ? 4 + 6 * i : 2;
            shop_adjust(shop, mixed_level_name(level), buckets[i], units);
            mixed_record_change(mixed, level, buckets[i], units, 0);
        }
    }
    shards_later(&shop->shards, 10);
    mixed_look(mixed);
}

static void run_seed(const struct shrink *shrink)
{
    struct mixed *mixed = memory_zalloc(sizeof *mixed);
    mixed->shrink = shrink;
    mixed->features = features;
    mixed->promoted = shrink->seed % 5 == 0 ? MIXED_KIT : 1;
    mixed->chances =
        (struct shards_chances){.lose = 15, .repeat = 25, .meanwhile = disturb};
    mixed->shop =
        shop_open_at((unsigned)(1 + shrink->seed / 2 % SHOP_SKUS), FEATURE_LEVEL_3);
    mixed->shop->reloads = false;
    stock_up(mixed);
    for (unsigned i = 0; i < mixed->shop->shards.count; i++) {
        /* The fixture's shards share one id, so only the log index keeps their steps' ids apart. */
        mixed->shop->shards.worlds[i].index += (uint64_t)i * INDEX_GAP;
        world_keep_log(&mixed->shop->shards.worlds[i]);
    }
    mixed->shop->chances = &mixed->chances;
    for (mixed->operation = 1; mixed->operation <= shrink->last; mixed->operation++) {
        if (shrink_keeps(shrink, mixed->operation)) {
            shrink_at(mixed->operation);
            shrink_rng(shrink, mixed->operation, &mixed->chances.rng);
            operation_run(mixed);
        }
    }
    shop_close(mixed->shop);
    free(mixed);
}

static void features_check(void)
{
#define MIXED_FEATURE(name) #name,
    static const char *const names[] = {MIXED_FEATURES(MIXED_FEATURE)};
#undef MIXED_FEATURE
    for (int i = 0; i < MIXED_FEATURE_COUNT; i++) {
        printf("%s=%" PRIu64 "%c", names[i], features[i],
               i + 1 < MIXED_FEATURE_COUNT ? ' ' : '\n');
    }
    for (int i = 0; i < MIXED_FEATURE_COUNT; i++) {
        if (features[i] == 0) {
            test_fail(__FILE__, __LINE__, "%s never took effect", names[i]);
        }
    }
}

TEST(mixed_model, all_features_together_keep_the_rules_of_the_manual)
{
    const char *seed = getenv("SOUK_SEED"), *wish = getenv("SOUK_TEST_LONG");
    size_t size = MIXED_FEATURE_COUNT * sizeof *features;
    uint64_t first = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    uint64_t count = wish != NULL && wish[0] != '\0' ? SEEDS_LONG
                     : seed != NULL                  ? 1
                                                     : test_rounds(SEEDS);
    features =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    EXPECT(features != MAP_FAILED);
    for (uint64_t i = 0; i < count; i++) {
        shrink_run(&(struct shrink){
            .seed = first + i, .run = run_seed, .last = MIXED_OPERATIONS});
    }
    if (count >= SEEDS) {
        features_check();
    }
    EXPECT_EQ(munmap(features, size), 0);
}
