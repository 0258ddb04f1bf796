/* SPDX-License-Identifier: Apache-2.0 */
/* Reports of orders become events exactly once. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/base/feature_level.h"
#include "shard/customer/orders.h"
#include "shard/customer/row.h"
#include "shard/replica/command.h"
#include "shard/storage/key.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/customer/world.h"

#define S(text) slice_from_string(text)
#define DAY_MS  (INT64_C(24) * 60 * 60 * 1000)

enum {
    ANNA = 5,
    TEXT_BYTES = 512,
};

static struct hash128 anna(void)
{
    return (struct hash128){hash_mix(ANNA), ANNA};
}

static struct hash128 hold(uint64_t number)
{
    return (struct hash128){hash_mix(number), number};
}

static void at_level_3(struct world *world)
{
    customer_set_feature_level(world->shard, FEATURE_LEVEL_3);
    persona_set_leads(world->shard, true);
}

static void shop_open(struct world *world)
{
    world_open(world);
    at_level_3(world);
}

static void reload(struct world *world)
{
    world_reload(world);
    at_level_3(world);
}

/* Lines are words like "7b2": version 7 bought 2 units. Also c and r. NULL names no buyer. */
static struct customer_command report_of(struct world *world, uint64_t number,
                                         const char *profile_id, const char *words)
{
    struct buffer buyer = {0}, lines = {0};
    if (profile_id != NULL) {
        sale_buyer_encode(
            &buyer,
            &(struct sale_buyer){anna(), {7, 8}, S("sealed"), S(profile_id), S("visit")});
    }
    for (; *words != '\0'; words += 3 + (words[3] == ' ')) {
        struct sale_line line = {.version = (uint64_t)(words[0] - '0'),
                                 .action = words[1] == 'b'   ? SALE_BOUGHT
                                           : words[1] == 'c' ? SALE_CANCELLED
                                                             : SALE_RETURNED,
                                 .sku_id = S("s1"),
                                 .sku_hash = hash64(S("s1"), 0),
                                 .quantity = words[2] - '0',
                                 .at_ms = world->log_ms};
        if (line.action == SALE_BOUGHT) {
            line.price = (struct sale_price){"EUR", 9, 500000000};
        }
        sale_line_encode(&lines, &line);
    }
    const struct customer_command command = {
        .kind = CUSTOMER_SALE,
        .sale = {.hold_id = hold(number),
                 .route = anna().high >> SALE_BUCKET_SHIFT << SALE_BUCKET_SHIFT,
                 .buyer = arena_slice(&world->arena, buffer_slice(&buyer)),
                 .named_ms = world->log_ms,
                 .lines = arena_slice(&world->arena, buffer_slice(&lines))}};
    buffer_close(&buyer);
    buffer_close(&lines);
    return command;
}

/* Returns the version that was acknowledged. */
static uint64_t deliver(struct world *world, struct customer_command command)
{
    struct order_ack ack;
    EXPECT_OK(world_apply(world, &command).status);
    EXPECT(orders_take_ack(world->shard, &ack) && !orders_have_acks(world->shard));
    EXPECT_EQ(ack.hold_id.low, command.sale.hold_id.low);
    return ack.version;
}

static struct customer_history history_of(struct world *world, struct hash128 actor)
{
    struct customer_history history = {0};
    enum status status =
        customer_history(world->shard, actor, 0, 100, &world->arena, &history);
    EXPECT(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return history;
}

/* Oldest first, as "b2 c1". */
static const char *events_of(struct world *world, struct hash128 actor)
{
    const struct customer_history history = history_of(world, actor);
    char *text = arena_zalloc(&world->arena, TEXT_BYTES);
    for (uint32_t i = history.event_count; i-- > 0;) {
        const struct customer_event *event = &history.events[i];
        size_t at = strlen(text);
        snprintf(text + at, TEXT_BYTES - at, "%s%c%" PRId64, at > 0 ? " " : "",
                 event->kind == CUSTOMER_EVENT_PURCHASE ? 'b'
                 : event->kind == CUSTOMER_EVENT_CANCEL ? 'c'
                                                        : 'r',
                 event->quantity);
    }
    return text;
}

static void send_event(struct world *world, enum customer_event_kind kind,
                       uint64_t number)
{
    struct customer_event event = event_make(&world->arena, ANNA, kind, 1, world->log_ms);
    event.quantity = 4;
    event.hold_id = hold(number);
    EXPECT_OK(world_event(world, &event).status);
}

static bool has_buyer(const struct world *world, uint64_t number)
{
    struct hash128 actor;
    struct slice sealed_id;
    return orders_buyer(world->shard, hold(number), &actor, &sealed_id) &&
           slice_equal(sealed_id, S("sealed"));
}

static void erase_anna(struct world *world)
{
    struct customer_command command = {.kind = CUSTOMER_ERASE,
                                       .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                                                    .anchor = anna().high,
                                                    .request_id = {1, 2},
                                                    .request_ms = world->log_ms},
                                       .erase = {.customer = anna()}};
    command.identity.fingerprint = customer_erase_fingerprint(&command.erase);
    EXPECT_OK(world_apply(world, &command).status);
}

TEST(orders, a_report_is_stored_once_however_late_it_is_repeated)
{
    struct world world;
    shop_open(&world);
    const struct customer_command first = report_of(&world, 1, "", "3b2 3b1");
    EXPECT_EQ(deliver(&world, first), 3);
    EXPECT_EQ(deliver(&world, report_of(&world, 1, "", "3b2 3b1 5c1")), 5);
    reload(&world);
    world.log_ms += 300 * DAY_MS;
    EXPECT_EQ(deliver(&world, first), 3);
    EXPECT_EQ(deliver(&world, report_of(&world, 1, NULL, "5c1 8r1")), 8);
    EXPECT_STRING(events_of(&world, anna()), "b2 b1 c1 r1");
    const struct customer_event *bought = &history_of(&world, anna()).events[3];
    EXPECT(bought->price.units == 9 && bought->price.nanos == 500000000);
    EXPECT(bought->hold_id.low == 1 && bought->answer_id.low == 8);
    EXPECT_SLICE(bought->session_id, S("visit"));
    world_close(&world);
}

TEST(orders, an_order_replaces_the_purchases_that_name_it_whichever_comes_first)
{
    struct world world;
    shop_open(&world);
    (void)deliver(&world, report_of(&world, 1, "", "3b2"));
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 1);
    EXPECT_STRING(events_of(&world, anna()), "b2");
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 2);
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 2); /* its second line */
    reload(&world);
    for (unsigned repeat = 0; repeat < 2; repeat++) {
        (void)deliver(&world, report_of(&world, 2, "", "3b9 4c1"));
    }
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 2);
    reload(&world);
    send_event(&world, CUSTOMER_EVENT_CANCEL, 2);
    EXPECT_STRING(events_of(&world, anna()), "b2 b4 b4 c4 c4 b9 c1");
    EXPECT(has_buyer(&world, 1) && has_buyer(&world, 2));
    world_close(&world);
}

TEST(orders, the_purchases_go_to_the_buyer_and_not_to_the_actor_of_the_events)
{
    struct world world;
    shop_open(&world);
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 1);
    (void)deliver(&world, report_of(&world, 1, "mia", "3b2"));
    reload(&world);
    EXPECT_STRING(events_of(&world, anna()), "b4 c4");
    EXPECT_STRING(events_of(&world, persona_profile_actor(anna(), S("mia"))), "b2");
    world_close(&world);
}

TEST(orders, events_too_many_to_note_stay_in_the_place_of_the_orders_lines)
{
    struct world world;
    uint64_t count;
    shop_open(&world);
    for (unsigned i = 0; i < 1000; i++) {
        send_event(&world, CUSTOMER_EVENT_PURCHASE, 1);
    }
    (void)deliver(&world, report_of(&world, 1, "", "3b2"));
    reload(&world);
    EXPECT_OK(customer_event_count(world.shard, anna(), &count));
    EXPECT(count == 1000 && has_buyer(&world, 1));
    world_close(&world);
}

TEST(orders, a_return_that_only_the_shop_knows_counts_and_is_not_repeated_by_the_order)
{
    struct world world;
    shop_open(&world);
    (void)deliver(&world, report_of(&world, 1, "", "3b9"));
    send_event(&world, CUSTOMER_EVENT_RETURN, 1);
    reload(&world);
    (void)deliver(&world, report_of(&world, 1, NULL, "4r3 5r3"));
    send_event(&world, CUSTOMER_EVENT_RETURN, 1);
    EXPECT_STRING(events_of(&world, anna()), "b9 r4 r2");
    world_close(&world);
}

TEST(orders, a_new_event_does_not_bring_back_an_erased_order)
{
    struct world world;
    shop_open(&world);
    (void)deliver(&world, report_of(&world, 1, "", "3b2"));
    (void)deliver(&world, report_of(&world, 2, "mia", "3b2"));
    erase_anna(&world);
    reload(&world);
    world.log_ms += 1000;
    for (uint64_t number = 1; number <= 3; number++) {
        send_event(&world, CUSTOMER_EVENT_PURCHASE, number);
    }
    EXPECT_STRING(events_of(&world, anna()), "b4");
    world_close(&world);
}

TEST(orders, of_a_deleted_sub_profile_stay_with_the_account_without_their_events)
{
    const struct hash128 mia = persona_profile_actor(anna(), S("mia"));
    struct order_place page[3];
    struct world world;
    shop_open(&world);
    const struct customer_command late = report_of(&world, 2, "mia", "3b1");
    (void)deliver(&world, report_of(&world, 1, "mia", "3b2"));
    world.log_ms += 1000;
    const struct customer_command delete = {
        .kind = CUSTOMER_PERSONA,
        .identity = {.kind = CUSTOMER_IDENTITY_REQUEST,
                     .request_id = {1, 2},
                     .request_ms = world.log_ms},
        .persona = {
            .op = PERSONA_PROFILE_DELETE, .actor = anna(), .profile_id = S("mia")}};
    EXPECT_OK(world_apply(&world, &delete).status);
    reload(&world);
    (void)deliver(&world, late);
    (void)deliver(&world, report_of(&world, 1, NULL, "4r1"));
    EXPECT_EQ(orders_list(world.shard, anna(), &(struct order_place){0}, 3, page), 2);
    EXPECT(has_buyer(&world, 1) && has_buyer(&world, 2) &&
           !orders_exist(world.shard, mia));
    EXPECT_STRING(events_of(&world, anna()), "");
    EXPECT_STRING(events_of(&world, mia), "");
    world_close(&world);
}

TEST(orders, after_an_erasure_old_orders_name_nobody_and_new_ones_count)
{
    struct world world;
    shop_open(&world);
    const struct customer_command first = report_of(&world, 1, "", "3b2"),
                                  late = report_of(&world, 2, "mia", "4b3");
    (void)deliver(&world, first);
    (void)deliver(&world, report_of(&world, 3, "mia", "4b3"));
    world.log_ms += 1000;
    erase_anna(&world);
    reload(&world);
    world.log_ms += 1000;
    (void)deliver(&world, first);
    (void)deliver(&world, late);
    EXPECT_EQ(deliver(&world, report_of(&world, 1, NULL, "5r1")), 5);
    EXPECT(!has_buyer(&world, 1) && !has_buyer(&world, 2) && !has_buyer(&world, 3));
    EXPECT_STRING(events_of(&world, persona_profile_actor(anna(), S("mia"))), "");
    (void)deliver(&world, report_of(&world, 4, "", "6b1"));
    EXPECT_STRING(events_of(&world, anna()), "b1");
    world_close(&world);
}

TEST(orders, at_level_4_an_erasure_still_drops_old_orders_a_year_later)
{
    struct world world;
    shop_open(&world);
    const struct customer_command old = report_of(&world, 1, "", "3b2");
    world.log_ms += 1000;
    erase_anna(&world);
    for (unsigned turn = 0; turn < 2; turn++) {
        customer_set_feature_level(world.shard, FEATURE_LEVEL_4);
        world.log_ms += 200 * DAY_MS;
        (void)deliver(&world, old);
        reload(&world);
    }
    (void)deliver(&world, report_of(&world, 2, "", "6b1"));
    EXPECT_STRING(events_of(&world, anna()), "b1");
    world_close(&world);
}

TEST(orders, a_sub_profile_gets_its_purchase_and_the_corrections)
{
    struct world world;
    shop_open(&world);
    (void)deliver(&world, report_of(&world, 1, "mia", "3b2"));
    reload(&world);
    (void)deliver(&world, report_of(&world, 1, NULL, "4r1"));
    EXPECT_STRING(events_of(&world, persona_profile_actor(anna(), S("mia"))), "b2 r1");
    EXPECT_STRING(events_of(&world, anna()), "");
    world_close(&world);
}

TEST(orders, are_listed_newest_first_and_forgotten_after_400_days)
{
    struct order_place page[2];
    struct world world;
    shop_open(&world);
    for (uint64_t number = 1; number <= 3; number++, world.log_ms += DAY_MS) {
        (void)deliver(&world, report_of(&world, number, "", "3b1"));
    }
    reload(&world);
    EXPECT_EQ(orders_list(world.shard, anna(), &(struct order_place){0}, 2, page), 2);
    EXPECT(page[0].hold_id.low == 3 && page[1].hold_id.low == 2);
    const struct order_place after = page[1];
    EXPECT_EQ(orders_list(world.shard, anna(), &after, 2, page), 1);
    EXPECT_EQ(page[0].hold_id.low, 1);
    world.log_ms = WORLD_START_MS + ORDER_KEEP_MS + DAY_MS / 2;
    EXPECT_OK(
        world_apply(&world, &(struct customer_command){.kind = CUSTOMER_TICK}).status);
    EXPECT(!has_buyer(&world, 1) && has_buyer(&world, 2));
    /* From level 4 on, a recall finds the buyer however old the order is. */
    customer_set_feature_level(world.shard, FEATURE_LEVEL_4);
    world.log_ms += 10 * ORDER_KEEP_MS;
    EXPECT_OK(
        world_apply(&world, &(struct customer_command){.kind = CUSTOMER_TICK}).status);
    EXPECT(has_buyer(&world, 2) && has_buyer(&world, 3));
    world_close(&world);
}

TEST(orders, a_malformed_or_misrouted_report_is_refused)
{
    struct world world;
    shop_open(&world);
    struct customer_command bad[] = {
        report_of(&world, 1, "", "3b2"), report_of(&world, 1, "", "3b2"),
        report_of(&world, 1, "", "3b2"), report_of(&world, 1, "", "")};
    bad[0].sale.lines.size--;
    bad[1].sale.buyer.size--;
    bad[2].sale.route ^= UINT64_C(1) << 63;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT_STATUS(world_apply(&world, &bad[i]).status, STATUS_INVALID);
    }
    EXPECT_STRING(events_of(&world, anna()), "");
    world_close(&world);
}

/* The rows of orders, and those of one more kind. */
static void expect_rows(const struct world *world, unsigned kind, const char *golden)
{
    struct store_cursor *cursor;
    struct buffer rows = {0};
    EXPECT_OK(store_cursor_open(world->store, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        struct key_state key;
        if (key_parse_state(cursor->key, &key) &&
            (key.kind == ROW_ORDER || key.kind == kind)) {
            encode_bytes(&rows, cursor->key);
            encode_bytes(&rows, cursor->value);
        }
    }
    store_cursor_close(cursor);
    golden_expect(golden, buffer_slice(&rows));
    buffer_close(&rows);
}

TEST(orders, are_logged_and_stored_as_they_always_were)
{
    struct world world;
    struct customer_command back;
    struct slice bytes;
    shop_open(&world);
    const struct customer_command report = report_of(&world, 1, "", "3b2 4c1");
    EXPECT_OK(command_encode_customer(&report, &world.arena, &bytes));
    golden_expect("golden/replica/customer_sale.bin", bytes);
    EXPECT_OK(command_decode_customer(bytes, &world.arena, &back));
    (void)deliver(&world, back);
    world_flush(&world);
    expect_rows(&world, ROW_EVENTS, "golden/customer/order_rows.bin");
    send_event(&world, CUSTOMER_EVENT_PURCHASE, 2);
    world_flush(&world);
    expect_rows(&world, ROW_ORDER, "golden/customer/order_rows_by_events.bin");
    world_close(&world);
}
