/* SPDX-License-Identifier: Apache-2.0 */
/* A customer shard, the scanner's steps and the feed, in virtual time. */
#include "shard/base/feature_level.h"
#include "shard/base/rng.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/outbox.h"
#include "shard/query/customer_types.h"
#include "shard/replica/command.h"
#include "shard/replica/work.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/customer/world.h"

#define DAY_MS  ACTIVITY_DAY_MS
#define HOUR_MS (DAY_MS / 24)

enum {
    ITEMS = 10,
    CUSTOMERS = 8,
};

struct shop {
    struct world world;
    struct trigger_rules rules;
    struct trigger_stock stock[ITEMS]; /* of s0 to s9 */
    uint64_t from;                     /* of the watcher */
    bool waits, holdout;               /* of every subject */
    uint32_t level;
    unsigned jobs; /* that scans have left */
    char seen[256];
};

static struct hash128 actor(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static void request(struct shop *shop, struct customer_command command)
{
    command.identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_REQUEST,
                                                  .request_id = {1, shop->world.index},
                                                  .request_ms = shop->world.log_ms};
    EXPECT_OK(world_apply(&shop->world, &command).status);
}

static void consent(struct shop *shop, uint64_t number, bool marketing,
                    bool personalization)
{
    const char id[] = {(char)('0' + number), '\0'};
    request(shop,
            (struct customer_command){
                .kind = CUSTOMER_UPSERT,
                .upsert = {.customer = actor(number),
                           .marketing_written = true,
                           .profile = {.customer_id = slice_from_string(id),
                                       .marketing_granted = marketing,
                                       .personalization_withdrawn = !personalization}}});
}

static void erase(struct shop *shop, uint64_t number)
{
    request(shop,
            (struct customer_command){.kind = CUSTOMER_ERASE, .erase = {actor(number)}});
}

/* Customer 1 consents, and everything is in stock at 100 EUR. */
static void shop_open(struct shop *shop, struct trigger_rules rules)
{
    *shop = (struct shop){.rules = rules, .from = 1, .level = FEATURE_LEVEL_2};
    shop->rules.cap = rules.cap.count > 0 ? rules.cap : (struct trigger_cap){64, DAY_MS};
    world_open(&shop->world);
    customer_set_feature_level(shop->world.shard, FEATURE_LEVEL_2);
    for (unsigned i = 0; i < ITEMS; i++) {
        shop->stock[i] = (struct trigger_stock){
            .known = true, .in_stock = true, .price = {"EUR", 100, 0}};
    }
    consent(shop, 1, true, true);
}

static void reload(struct shop *shop)
{
    world_reload(&shop->world);
    customer_set_feature_level(shop->world.shard, shop->level);
}

static void finalize(struct shop *shop)
{
    shop->level = FEATURE_LEVEL_3;
    customer_set_feature_level(shop->world.shard, shop->level);
}

static void record(struct shop *shop, uint64_t number, enum customer_event_kind kind,
                   unsigned item)
{
    struct world *world = &shop->world;
    struct customer_event event =
        event_make(&world->arena, number, kind, item, ++world->log_ms);
    EXPECT_OK(world_event(world, &event).status);
}

/* The encoded commands of one scan, not yet applied. */
static size_t decide(struct shop *shop, struct slice out[CUSTOMERS])
{
    struct world *world = &shop->world;
    struct replica_query query;
    struct trigger_scan_page page;
    struct query_context context = {.result = {.arena = &world->arena, .may_defer = true},
                                    .customers = world->shard};
    size_t count = 0;
    EXPECT_OK(QUERY_PACK(
        TRIGGER_SCAN, &world->arena, &query,
        &(struct trigger_scan_request){.now_ms = world->log_ms, .rules = shop->rules}));
    EXPECT_OK(query_serve(&context, &query.message));
    if (context.result.job != NULL) {
        shop->jobs++;
        EXPECT_OK(context.result.job->run(context.result.job, &world->arena,
                                          &context.result.response));
        read_job_free(context.result.job);
    }
    EXPECT_OK(QUERY_UNPACK(TRIGGER_SCAN, context.result.response, &world->arena, &page));
    EXPECT(page.complete || context.result.job != NULL);
    for (struct trigger_subject *one = page.subjects; one < page.subjects + page.count;
         one++) {
        struct trigger_stock stock[TRIGGER_SCAN_SKUS_MAX], *next = stock;
        struct trigger_state change;
        for (uint32_t c = 0; c < one->candidates.trigger_count; c++) {
            for (uint32_t n = 0; n < one->candidates.triggers[c].sku_count; n++) {
                *next++ =
                    shop->stock[one->candidates.triggers[c].sku_ids[n].data[1] - '0'];
            }
        }
        one->waits = shop->waits;
        one->holdout = shop->holdout;
        if (decision_make(one, stock, &shop->rules, world->log_ms, &world->arena,
                          &change)) {
            struct buffer bytes = {0};
            trigger_state_encode(&bytes, &change);
            const struct customer_command command = {
                .kind = CUSTOMER_TRIGGERS,
                .triggers = {one->customer, one->etag, one->history_end, shop->rules.cap,
                             buffer_slice(&bytes)}};
            EXPECT_OK(command_encode_customer(&command, &world->arena, &out[count++]));
            buffer_close(&bytes);
        }
    }
    return count;
}

static enum status apply(struct shop *shop, struct slice bytes)
{
    struct customer_command command;
    EXPECT_OK(command_decode_customer(bytes, &shop->world.arena, &command));
    return world_apply(&shop->world, &command).status;
}

static void scan(struct shop *shop)
{
    struct slice commands[CUSTOMERS];
    for (size_t i = 0, count = decide(shop, commands); i < count; i++) {
        EXPECT_OK(apply(shop, commands[i]));
    }
}

static struct trigger_feed_page feed(struct shop *shop, uint64_t from)
{
    struct arena *arena = &shop->world.arena;
    struct replica_query query;
    struct trigger_feed_page page;
    struct query_context context = {.result.arena = arena,
                                    .customers = shop->world.shard};
    EXPECT_OK(
        QUERY_PACK(TRIGGER_FEED, arena, &query,
                   &(struct trigger_feed_query){.from = from, .include_holdout = false}));
    EXPECT_OK(query_serve(&context, &query.message));
    EXPECT_OK(QUERY_UNPACK(TRIGGER_FEED, context.result.response, arena, &page));
    return page;
}

/* Lets time pass, scans, and describes the new triggers: "cart s1 s2;". */
static const char *after(struct shop *shop, int64_t ms)
{
    static const char *const kinds[] = {"",      "cart",  "back",    "drop",
                                        "again", "lapse", "welcome", "bought"};
    shop->world.log_ms += ms;
    scan(shop);
    const struct trigger_feed_page page = feed(shop, shop->from);
    char *end = shop->seen;
    *end = '\0';
    for (const struct trigger *one = page.triggers; one < page.triggers + page.count;
         one++) {
        end += sprintf(end, "%s", kinds[one->kind]);
        for (uint32_t n = 0; n < one->sku_count; n++) {
            end += sprintf(end, " %.2s", (const char *)one->sku_ids[n].data);
        }
        if (one->previous_price.units != 0) {
            end += sprintf(end, " %d>%d", (int)one->previous_price.units,
                           (int)one->price.units);
        }
        end += sprintf(end, ";");
        shop->from = one->position + 1;
    }
    return shop->seen;
}

#define EXPECT_AFTER(ms, wanted)                                                         \
    do {                                                                                 \
        if (strcmp(after(&shop, ms), wanted) != 0) {                                     \
            test_fail(__FILE__, __LINE__, "got '%s'", shop.seen);                        \
        }                                                                                \
    } while (0)

TEST(trigger, a_long_history_is_scanned_by_a_job)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = HOUR_MS});
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 1);
    for (unsigned i = 0; i < HISTORY_SHORT_COST; i++) {
        record(&shop, 1, CUSTOMER_EVENT_VIEW, 2);
        world_flush(&shop.world);
    }
    EXPECT_AFTER(HOUR_MS, "cart s1;");
    EXPECT_EQ(shop.jobs, 1);
    world_close(&shop.world);
}

TEST(trigger, a_cart_fires_once_with_what_is_in_stock)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = HOUR_MS});
    consent(&shop, 2, false, true);
    consent(&shop, 3, true, false);
    for (unsigned i = 0; i < 12; i++) {
        record(&shop, 1 + i / 4, CUSTOMER_EVENT_CART_ADD, i % 4);
    }
    record(&shop, 1, CUSTOMER_EVENT_CART_REMOVE, 0);
    shop.stock[2].in_stock = false;
    shop.stock[3].known = false;
    EXPECT_AFTER(HOUR_MS, "");
    shop.stock[3].known = true;
    EXPECT_AFTER(0, "cart s3 s1;");
    record(&shop, 1, CUSTOMER_EVENT_CART_REMOVE, 3);
    EXPECT_AFTER(2 * HOUR_MS, "");
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 1);
    EXPECT_AFTER(HOUR_MS - 1, "");
    EXPECT_AFTER(1, "cart s1;");
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 5);
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 6);
    EXPECT_AFTER(DAY_MS, "");
    world_close(&shop.world);
}

TEST(trigger, a_wish_follows_stock_and_price)
{
    struct shop shop;
    shop_open(&shop,
              (struct trigger_rules){.back_in_stock = true, .price_drop_percent = 10});
    record(&shop, 1, CUSTOMER_EVENT_WISHLIST, 1);
    EXPECT_AFTER(1, "");
    shop.stock[1].price.units = 91;
    EXPECT_AFTER(1, "");
    shop.stock[1].price.units = 90;
    EXPECT_AFTER(1, "drop s1 100>90;");
    shop.stock[1].price.units = 120;
    EXPECT_AFTER(1, "");
    shop.stock[1].price.units = 90;
    EXPECT_AFTER(1, "");
    for (int round = 0; round < 2; round++) {
        shop.stock[1] = (struct trigger_stock){.known = true, .price = {"EUR", 50, 0}};
        EXPECT_AFTER(0, "");
        reload(&shop);
        shop.stock[1].in_stock = true;
        EXPECT_AFTER(0, round == 0 ? "back s1 90>50;" : "back s1;");
    }
    shop.stock[1].price = (struct customer_money){"GBP", 40, 0};
    EXPECT_AFTER(1, "");
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
    shop.stock[1].price.units = 1;
    EXPECT_AFTER(1, "");
    world_close(&shop.world);
}

TEST(trigger, purchases_lead_to_replenishment_and_then_to_a_lapse)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.replenishment_purchases = 3,
                                            .replenishment_lead_ms = 2 * DAY_MS,
                                            .lapsing_ms = 90 * DAY_MS});
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 2);
    for (int i = 0; i < 3; i++) {
        EXPECT_AFTER(20 * DAY_MS, "");
        record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
    }
    EXPECT_AFTER(18 * DAY_MS - 1, "");
    EXPECT_AFTER(1, "again s1;");
    EXPECT_AFTER(35 * DAY_MS, "");
    EXPECT_AFTER(37 * DAY_MS, "lapse s1 s2;");
    shop.world.log_ms += TRIGGER_KEEP_MS;
    record(&shop, 1, CUSTOMER_EVENT_VIEW, 1);
    EXPECT_EQ(feed(&shop, 1).count, 0);
    EXPECT_AFTER(DAY_MS, "");
    world_close(&shop.world);
}

TEST(trigger, the_cap_delays_and_outlasts_a_withdrawal)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = 1, .cap = {1, DAY_MS}});
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 1);
    EXPECT_AFTER(1, "cart s1;");
    consent(&shop, 1, false, true);
    EXPECT_EQ(feed(&shop, 1).count, 0);
    consent(&shop, 1, true, true);
    EXPECT_AFTER(1, "");
    EXPECT_EQ(feed(&shop, 1).count, 0);
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 2);
    EXPECT_AFTER(DAY_MS - 3, "");
    EXPECT_AFTER(1, "cart s2 s1;");
    erase(&shop, 1);
    EXPECT_EQ(feed(&shop, 1).count, 0);
    reload(&shop);
    EXPECT_EQ(outbox_row(shop.world.shard, actor(1)).size, 0);
    world_close(&shop.world);
}

TEST(trigger, a_decision_applies_only_to_the_state_it_was_made_on)
{
    struct slice commands[CUSTOMERS];
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = 1});
    for (int change = 0; change < 4; change++) {
        record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 1);
        shop.world.log_ms++;
        EXPECT_EQ(decide(&shop, commands), 1);
        if (change == 0) {
            EXPECT_OK(apply(&shop, commands[0]));
        } else if (change == 1) {
            record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
        } else if (change == 2) {
            consent(&shop, 1, true, false);
        } else {
            erase(&shop, 1);
        }
        EXPECT_EQ(apply(&shop, commands[0]), STATUS_ETAG_MISMATCH);
        consent(&shop, 1, true, true);
    }
    world_close(&shop.world);
}

/* Stale scanners, restarts, withdrawals and erasures, against a watcher that resumes. */
TEST(trigger, no_id_comes_twice_and_no_window_exceeds_the_cap)
{
    static const enum customer_event_kind kinds[] = {
        CUSTOMER_EVENT_CART_ADD, CUSTOMER_EVENT_WISHLIST, CUSTOMER_EVENT_PURCHASE};
    static struct trigger got[2048];
    int64_t times[CUSTOMERS][2] = {{0}}; /* of each customer's last two */
    struct slice stale[CUSTOMERS];
    size_t count = 0, stale_count = 0;
    struct shop shop;
    struct rng rng;
    rng_init(&rng, 4);
    shop_open(&shop, (struct trigger_rules){.cart_ms = HOUR_MS,
                                            .back_in_stock = true,
                                            .price_drop_percent = 5,
                                            .replenishment_purchases = 2,
                                            .lapsing_ms = 3 * DAY_MS,
                                            .cap = {2, 2 * DAY_MS}});
    for (int step = 0; step < 600; step++) {
        uint64_t number = 1 + rng_below(&rng, CUSTOMERS - 1), dice = rng_below(&rng, 40);
        shop.world.log_ms += (int64_t)rng_below(&rng, 6 * HOUR_MS);
        shop.stock[rng_below(&rng, 4)] =
            (struct trigger_stock){.known = dice > 2,
                                   .in_stock = rng_below(&rng, 3) > 0,
                                   .price = {"EUR", 1 + (int64_t)rng_below(&rng, 99), 0}};
        record(&shop, number, kinds[rng_below(&rng, 3)], (unsigned)rng_below(&rng, 4));
        if (dice == 0) {
            erase(&shop, number);
            times[number][0] = times[number][1] = 0;
        } else if (dice == 1) {
            reload(&shop);
        } else if (dice < 10) {
            consent(&shop, number, dice > 2, true);
        }
        while (stale_count > 0) {
            (void)apply(&shop, stale[--stale_count]);
        }
        stale_count = decide(&shop, stale);
        if (dice % 2 == 0) {
            scan(&shop);
        }
        const struct trigger_feed_page page = feed(&shop, shop.from);
        for (uint32_t i = 0; i < page.count; i++) {
            int64_t *last = times[page.customer_ids[i].data[0] - '0'];
            EXPECT(!trigger_state_has(
                &(struct trigger_state){.triggers = got,
                                        .trigger_count = (uint32_t)count},
                page.triggers[i].id));
            EXPECT(page.triggers[i].created_ms - last[0] >= 2 * DAY_MS);
            last[0] = last[1];
            last[1] = page.triggers[i].created_ms;
            got[count++] = page.triggers[i];
            shop.from = page.triggers[i].position + 1;
        }
    }
    EXPECT(count > 100);
    world_close(&shop.world);
}

TEST(trigger, stored_bytes_stay_readable)
{
    struct slice commands[CUSTOMERS];
    struct trigger_state state;
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = 1, .price_drop_percent = 1});
    record(&shop, 1, CUSTOMER_EVENT_WISHLIST, 1);
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 2);
    EXPECT_AFTER(1, "cart s2;");
    shop.stock[1].price = (struct customer_money){"EUR", 79, 990000000};
    EXPECT_EQ(decide(&shop, commands), 1);
    golden_expect("golden/trigger/command.bin", commands[0]);
    EXPECT_OK(apply(&shop, commands[0]));
    struct slice row = outbox_row(shop.world.shard, actor(1));
    golden_expect("golden/trigger/row.bin", row);
    for (size_t size = 1; size < row.size; size++) {
        EXPECT_EQ(
            trigger_state_decode(slice_of(row.data, size), &shop.world.arena, &state),
            STATUS_CHECKSUM);
    }
    world_close(&shop.world);
}

TEST(trigger, dismissed_and_excluded_items_are_not_named)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = HOUR_MS,
                                            .lapsing_ms = DAY_MS,
                                            .price_drop_percent = 5});
    for (unsigned i = 0; i < 6; i++) {
        record(&shop, 1, i < 3 ? CUSTOMER_EVENT_PURCHASE : CUSTOMER_EVENT_CART_ADD,
               i % 3);
    }
    record(&shop, 1, CUSTOMER_EVENT_WISHLIST, 1);
    record(&shop, 1, CUSTOMER_EVENT_DISMISS, 0);
    EXPECT_AFTER(0, "");
    shop.stock[1].excluded = true;
    shop.stock[1].price.units = 50;
    EXPECT_AFTER(DAY_MS, "cart s2;lapse s2;");
    world_close(&shop.world);
}

TEST(trigger, a_purchase_withdraws_an_unread_cart_from_level_3_on)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = 1});
    for (int level = 2; level <= 3; level++) {
        record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 1);
        shop.world.log_ms++;
        scan(&shop);
        struct customer_event old = event_make(
            &shop.world.arena, 1, CUSTOMER_EVENT_PURCHASE, 2, shop.world.log_ms - DAY_MS);
        EXPECT_OK(world_event(&shop.world, &old).status);
        EXPECT_EQ(feed(&shop, shop.from).count, 1);
        record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 2);
        reload(&shop);
        EXPECT_AFTER(1, level == 2 ? "cart s1;" : "");
        finalize(&shop);
    }
    world_close(&shop.world);
}

TEST(trigger, nothing_fires_that_was_due_before_its_kind_was_switched_on)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.cart_ms = HOUR_MS,
                                            .back_in_stock = true,
                                            .price_drop_percent = 5,
                                            .replenishment_purchases = 2,
                                            .lapsing_ms = 3 * DAY_MS,
                                            .welcome_ms = 1,
                                            .post_purchase_ms = 1});
    finalize(&shop);
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
    shop.world.log_ms += DAY_MS;
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 2);
    struct customer_event wish =
        event_make(&shop.world.arena, 1, CUSTOMER_EVENT_WISHLIST, 3, shop.world.log_ms);
    wish.price = (struct customer_money){"EUR", 200, 0};
    EXPECT_OK(world_event(&shop.world, &wish).status);
    shop.world.log_ms += 2 * DAY_MS;
    for (unsigned kind = 0; kind < TRIGGER_KINDS; kind++) {
        shop.rules.since_ms[kind] = shop.world.log_ms;
    }
    EXPECT_AFTER(1, "");
    shop.stock[3].price.units = 90;
    EXPECT_AFTER(DAY_MS, "drop s3 100>90;lapse s1;");
    shop.stock[3].in_stock = false;
    EXPECT_AFTER(1, "");
    shop.stock[3].in_stock = true; /* while the kind is off */
    shop.rules.since_ms[TRIGGER_BACK_IN_STOCK] = shop.world.log_ms + DAY_MS;
    EXPECT_AFTER(DAY_MS, "");
    world_close(&shop.world);
}

TEST(trigger, a_released_hold_is_no_restock)
{
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.back_in_stock = true});
    record(&shop, 1, CUSTOMER_EVENT_WISHLIST, 1);
    for (int sold = 0; sold < 2; sold++) {
        shop.stock[1] = (struct trigger_stock){.known = true, .held = !sold};
        EXPECT_AFTER(1, "");
        shop.stock[1] = (struct trigger_stock){.known = true, .in_stock = true};
        EXPECT_AFTER(1, sold ? "back s1;" : "");
    }
    world_close(&shop.world);
}

TEST(trigger, a_welcome_comes_once_and_needs_level_3)
{
    struct slice commands[CUSTOMERS];
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){.welcome_ms = HOUR_MS});
    EXPECT_AFTER(HOUR_MS - 1, "");
    shop.world.log_ms++;
    EXPECT_EQ(decide(&shop, commands), 1);
    EXPECT_EQ(apply(&shop, commands[0]), STATUS_INVALID);
    finalize(&shop);
    shop.waits = true;
    EXPECT_AFTER(1, "");
    shop.waits = false;
    EXPECT_AFTER(1, "welcome;");
    consent(&shop, 1, false, true);
    EXPECT_EQ(feed(&shop, 1).count, 0);
    consent(&shop, 1, true, true);
    EXPECT_AFTER(DAY_MS, "");
    consent(&shop, 2, false, true);
    shop.world.log_ms += 8 * DAY_MS;
    consent(&shop, 2, true, true);
    EXPECT_AFTER(DAY_MS, "");
    world_close(&shop.world);
}

TEST(trigger, each_local_purchase_day_has_one_post_purchase_trigger)
{
    struct buffer west = {0};
    struct shop shop;
    calendar_append(&west, 0, -8 * 60);
    shop_open(&shop, (struct trigger_rules){.post_purchase_ms = 2 * DAY_MS,
                                            .calendar = buffer_slice(&west)});
    finalize(&shop);
    shop.world.log_ms = (shop.world.log_ms / DAY_MS + 2) * DAY_MS - HOUR_MS;
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 1);
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 2);
    EXPECT_AFTER(2 * HOUR_MS, "");
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 3);
    EXPECT_AFTER(DAY_MS, "");
    record(&shop, 1, CUSTOMER_EVENT_CANCEL, 1);
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 4);
    shop.stock[2].in_stock = false;
    EXPECT_AFTER(DAY_MS - HOUR_MS, "");
    EXPECT_AFTER(HOUR_MS, "bought s2 s3;");
    EXPECT_AFTER(DAY_MS, "bought s4;");
    EXPECT_AFTER(DAY_MS, "");
    buffer_close(&west);
    world_close(&shop.world);
}

TEST(trigger, holdouts_and_withdrawals_are_stored_but_not_delivered)
{
    struct trigger_state state;
    struct shop shop;
    shop_open(&shop, (struct trigger_rules){
                         .cart_ms = 1, .welcome_ms = 1, .post_purchase_ms = 1});
    finalize(&shop);
    record(&shop, 1, CUSTOMER_EVENT_CART_ADD, 2);
    EXPECT_AFTER(1, "cart s2;welcome;");
    record(&shop, 1, CUSTOMER_EVENT_PURCHASE, 2);
    shop.holdout = true;
    EXPECT_AFTER(1, "");
    struct slice row = outbox_row(shop.world.shard, actor(1));
    golden_expect("golden/trigger/row_level_3.bin", row);
    EXPECT_OK(trigger_state_decode(row, &shop.world.arena, &state));
    EXPECT(state.trigger_count == 3 && state.triggers[0].withdrawn &&
           state.triggers[2].holdout);
    world_close(&shop.world);
}

TEST(trigger, a_cart_keeps_what_was_added_since_a_linked_visitor_paid)
{
    const struct slice ids[] = {slice_from_string("mug"), slice_from_string("tea")};
    const struct activity_event events[] = {
        {.at_ms = 10, .sku_id = ids[1], .kind = CUSTOMER_EVENT_CART_ADD},
        {.at_ms = 20, .sku_id = ids[0], .kind = CUSTOMER_EVENT_CART_ADD},
        {.at_ms = 30, .sku_id = ids[1], .kind = CUSTOMER_EVENT_VIEW}};
    struct trigger found[] = {
        {.kind = TRIGGER_ABANDONED_CART, .sku_ids = ids, .sku_count = 2},
        {.kind = TRIGGER_LAPSING}};
    struct trigger_state candidates = {.triggers = found, .trigger_count = 2};
    candidate_cart_paid(&candidates, events, 3, 5);
    EXPECT(candidates.trigger_count == 2 && found[0].sku_count == 2);
    candidate_cart_paid(&candidates, events, 3, 15);
    EXPECT(candidates.trigger_count == 2 && found[0].sku_count == 1);
    candidate_cart_paid(&candidates, events, 3, 25);
    EXPECT(candidates.trigger_count == 1 && candidates.triggers->kind == TRIGGER_LAPSING);
}
