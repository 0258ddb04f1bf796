/* SPDX-License-Identifier: Apache-2.0 */
/* What orders tell the shards of their buyers. Each case runs on one shard and on four. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/customer/golden.h"
#include "tests/unit/inventory/price_shop.h"

enum {
    ANNA = 0xa1,
    BEN = 0x4b,
    ORDERS_MAX = 8,
    TEXT_BYTES = 1024,
    SEEDS = 40,
};

/* The shards of all buyers. */
static struct {
    struct heard {
        struct hash128 hold_id;
        uint64_t buyer;
        uint64_t version;
        int64_t named_ms;
    } orders[ORDERS_MAX];
    unsigned order_count;
    char text[TEXT_BYTES]; /* lines that were new */
    wide_money nanos;      /* of all purchases */
    wide_money refunded;
    bool down;
    bool named; /* the last report had a buyer */
} buyers;

static struct heard *heard_order(const struct sale_report *report)
{
    struct sale_buyer buyer;
    for (unsigned i = 0; i < buyers.order_count; i++) {
        if (buyers.orders[i].hold_id.low == report->hold_id.low) {
            return &buyers.orders[i];
        }
    }
    EXPECT(buyers.order_count < ORDERS_MAX && sale_buyer_decode(report->buyer, &buyer));
    buyers.orders[buyers.order_count] =
        (struct heard){report->hold_id, buyer.actor.low, 0, report->named_ms};
    return &buyers.orders[buyers.order_count++];
}

static void hear(struct shards *shards, const struct sale_report *report)
{
    static const char *const actions[] = {"bought", "cancelled", "returned"};
    struct sale_line line = {0};
    struct reader reader;
    if (buyers.down) {
        return;
    }
    struct heard *order = heard_order(report);
    EXPECT_EQ(report->route >> SALE_BUCKET_SHIFT, order->buyer >> 2);
    buyers.named = report->buyer.size > 0;
    reader_init(&reader, report->lines);
    while (sale_line_next(&reader, &line)) {
        size_t at = strlen(buyers.text);
        if (line.version > order->version) {
            snprintf(buyers.text + at, TEXT_BYTES - at, "%s%s %s %c:%" PRId64 "@%" PRId64,
                     at > 0 ? ", " : "", order->buyer == ANNA ? "anna" : "ben",
                     actions[line.action], line.sku_id.data[0], line.quantity,
                     line.price.units);
            *(line.action == SALE_BOUGHT ? &buyers.nanos : &buyers.refunded) +=
                line.quantity *
                ((wide_money)line.price.units * MONEY_NANOS + line.price.nanos);
        }
    }
    order->version = line.version > order->version ? line.version : order->version;
    shards_post(shards, &(struct inventory_command){
                            .kind = INVENTORY_SALE_ACK,
                            .identity.anchor = report->hold_id.high,
                            .hold_message = {
                                .hold_id = {report->hold_id.high, report->hold_id.low},
                                .version = line.version}});
}

/* The lines since the last look, each with its unit price. */
#define EXPECT_HEARD(wanted)                                                             \
    do {                                                                                 \
        EXPECT_STRING(buyers.text, wanted);                                              \
        buyers.text[0] = '\0';                                                           \
    } while (0)

static void set_price(struct shop *shop, char letter, int64_t units)
{
    struct inventory_command command = world_sku_command(shop->skus[letter - 'A']);
    command.sku_upsert.sku.price = (struct inventory_money){"EUR", units, 0};
    EXPECT_OK(shop_ask(shop, command));
}

/* A costs 10, B 20 and C 30. D has no price. */
static struct shop *store_open(unsigned shard_count)
{
    struct shop *shop = shop_open_at(shard_count, FEATURE_LEVEL_3);
    memset(&buyers, 0, sizeof buyers);
    shop->shards.on_sale = hear;
    for (char level[] = "A@L1"; level[0] <= 'D'; level[0]++) {
        shop_set(shop, level, 100);
    }
    set_price(shop, 'A', 10);
    set_price(shop, 'B', 20);
    set_price(shop, 'C', 30);
    return shop;
}

#define SALE_TEST(name)                                                                  \
    static void case_##name(struct shop *shop);                                          \
    TEST(sale, name)                                                                     \
    {                                                                                    \
        for (unsigned count = 1; count <= SHOP_SKUS; count += SHOP_SKUS - 1) {           \
            struct shop *shop = store_open(count);                                       \
            case_##name(shop);                                                           \
            shop_close(shop);                                                            \
        }                                                                                \
    }                                                                                    \
    static void case_##name(struct shop *shop)

/* 0 is nobody. */
static struct slice named_buyer(struct shop *shop, uint64_t who)
{
    struct buffer bytes = {0};
    if (who != 0) {
        sale_buyer_encode(&bytes, &(struct sale_buyer){.actor = {who << 56, who},
                                                       .answer_id = {7, 8},
                                                       .sealed_id = S("sealed"),
                                                       .profile_id = S("mia"),
                                                       .session_id = S("visit")});
    }
    struct slice buyer = arena_slice(&shop->shards.arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return buyer;
}

static struct inventory_hold_id hold_for(struct shop *shop, const char *lines,
                                         uint64_t who)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.buyer = named_buyer(shop, who);
    EXPECT_OK(shop_ask(shop, command));
    return shop->outcome.hold.hold_id;
}

static struct inventory_command commit_of(struct shop *shop, struct inventory_hold_id id,
                                          uint64_t who)
{
    struct inventory_command command = world_change_command(INVENTORY_HOLD_COMMIT, id);
    command.hold_change.buyer = named_buyer(shop, who);
    command.hold_change.prepare_ms = SHARDS_PREPARE_MS;
    command.hold_change.life_max_ms = WORLD_LIFE_MS;
    return command;
}

static void commit(struct shop *shop, struct inventory_hold_id id, uint64_t who)
{
    EXPECT_OK(shop_ask(shop, commit_of(shop, id, who)));
}

static struct inventory_hold_id sold_to_anna(struct shop *shop)
{
    const struct inventory_hold_id id = hold_for(shop, "A:3 B:2", ANNA);
    commit(shop, id, 0);
    EXPECT_HEARD("anna bought A:3@10, anna bought B:2@20");
    return id;
}

static void days_pass(struct shop *shop, int64_t days)
{
    shards_later(&shop->shards, days * 24 * 3600 * 1000);
    shards_come_clean(&shop->shards);
}

SALE_TEST(a_commit_is_one_purchase_at_the_list_prices_of_that_moment)
{
    const struct inventory_hold_id id = hold_for(shop, "A:1 B:2 D:1 A:2", ANNA);
    set_price(shop, 'B', 25);
    EXPECT_HEARD("");
    commit(shop, id, 0);
    EXPECT_HEARD("anna bought A:3@10, anna bought B:2@25, anna bought D:1@0");
    EXPECT_OK(shop_ask(shop, shop->last));
    commit(shop, id, ANNA);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_HEARD("");
}

SALE_TEST(a_hold_without_a_buyer_or_a_commit_is_no_purchase)
{
    EXPECT_OK(shop_order(shop, shop_sell(shop, "A:1 B:1"), "cancel A:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_RELEASE, hold_for(shop, "A:1 B:1", ANNA)));
    (void)hold_for(shop, "A:1 B:1", ANNA);
    days_pass(shop, 2);
    EXPECT_HEARD("");
}

SALE_TEST(the_buyer_of_the_commit_wins_and_then_never_changes)
{
    const struct inventory_hold_id id = hold_for(shop, "A:1 B:1", ANNA);
    struct inventory_command first = commit_of(shop, id, BEN);
    EXPECT_OK(shards_apply(&shop->shards, &first)->status);
    commit(shop, id, ANNA); /* before the other shards have applied the first */
    commit(shop, id, ANNA);
    EXPECT_HEARD("ben bought A:1@10, ben bought B:1@20");
}

SALE_TEST(a_repeated_commit_adds_a_buyer)
{
    commit(shop, shop_sell(shop, "A:1 B:1"), BEN);
    EXPECT_HEARD("ben bought A:1@10, ben bought B:1@20");
}

SALE_TEST(a_partial_commit_buys_only_its_lines)
{
    struct inventory_command command =
        commit_of(shop, hold_for(shop, "A:3 B:2 C:1", 0), ANNA);
    const struct inventory_hold_create some =
        shop_hold_command(shop, "A:1 C:1").hold_create;
    command.hold_change.lines = some.lines;
    command.hold_change.line_count = some.line_count;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HEARD("anna bought A:1@10, anna bought C:1@30");
}

SALE_TEST(commits_that_ask_the_other_shards_first_buy_once)
{
    struct inventory_command command =
        commit_of(shop, hold_for(shop, "A:1 B:1", 0), ANNA);
    command.hold_change.require_stock = true;
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HEARD("anna bought A:1@10, anna bought B:1@20");
    command = commit_of(shop, hold_for(shop, "A:2 B:2", BEN), 0);
    command.hold_change.retake = true;
    shards_come_clean(&shop->shards); /* it expires */
    EXPECT_OK(shop_ask(shop, command));
    EXPECT_HEARD("ben bought A:2@10, ben bought B:2@20");
}

SALE_TEST(quoted_units_have_the_quoted_price_and_added_ones_the_list_price)
{
    struct inventory_command command = shop_hold_command(shop, "A:1 B:2");
    struct buffer prices = {0};
    prices_begin(&prices, (struct hash128){0});
    prices_append(&prices, &(struct price_item){.sku_id = shop_sku(shop, 'A'),
                                                .quantity = 1,
                                                .list = {"EUR", 9, 0},
                                                .offered = {"EUR", 9, 0}});
    prices_append(&prices, &(struct price_item){.sku_id = shop_sku(shop, 'B'),
                                                .quantity = 2,
                                                .list = {"EUR", 20, 0},
                                                .offered = {"EUR", 15, 0},
                                                .promotion = S("sale")});
    command.hold_create.prices = buffer_slice(&prices);
    command.hold_create.quote_expire_ms = shop->shards.now_ms + WORLD_TTL_MS;
    EXPECT_OK(shop_ask(shop, command));
    buffer_close(&prices);
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    commit(shop, id, ANNA);
    EXPECT_HEARD("anna bought A:1@9, anna bought B:2@15");
    EXPECT_OK(shop_order(shop, id, "add B:1 C:2"));
    EXPECT_HEARD("anna bought B:1@20, anna bought C:2@30");
}

SALE_TEST(purchases_add_up_to_the_totals_of_their_quotes)
{
    EXPECT_OK(shop_ask(shop, quoted_hold(shop, "B:1 A:3", (struct offer){0})));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    commit(shop, id, ANNA);
    EXPECT_HEARD("anna bought B:1@10, anna bought A:1@9, anna bought A:2@9");
    EXPECT(buyers.nanos == (wide_money)3900 * CENT);
    EXPECT_OK(
        shop_ask(shop, quoted_edit(shop, id, "cancel A:1 add A:7", (struct offer){0})));
    EXPECT(buyers.nanos == (wide_money)(3900 + 6900) * CENT);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(
        shop_ask(shop, quoted_edit(shop, id, "return A:1 add A:1", (struct offer){0})));
    EXPECT(buyers.nanos == (wide_money)(3900 + 6900 + 900) * CENT);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "return A:9 B:1"));
    EXPECT(buyers.refunded == buyers.nanos);
}

SALE_TEST(edits_cancellations_and_returns_correct_the_purchase_without_naming_the_buyer)
{
    const struct inventory_hold_id id = sold_to_anna(shop);
    EXPECT_OK(shop_order(shop, id, "cancel A:1 add C:1"));
    EXPECT_HEARD("anna cancelled A:1@0, anna bought C:1@30");
    EXPECT(!buyers.named);
    EXPECT_OK(shop_order(shop, id, "ship A:1 B:2"));
    EXPECT_OK(shop_order(shop, id, "return A:1 damaged B:1"));
    EXPECT_HEARD("anna returned A:1@0, anna returned B:1@0");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    EXPECT_HEARD("anna cancelled A:1@0, anna cancelled C:1@0");
}

SALE_TEST(an_order_that_left_memory_reports_only_its_new_returns)
{
    const struct inventory_hold_id id = sold_to_anna(shop);
    EXPECT_OK(shop_order(shop, id, "cancel A:1"));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_HEARD("anna cancelled A:1@0");
    for (int i = 0; i < 2; i++) {
        days_pass(shop, 14);
        struct inventory_command command = shop_order_command(shop, id, "return B:1");
        EXPECT_STATUS(shop_ask(shop, command), STATUS_NOT_FOUND);
        command.order.copy = arena_slice(
            &shop->shards.arena, shop_get(shop, INVENTORY_QUERY_ORDER, id)->order_copy);
        EXPECT_OK(shop_ask(shop, command));
        EXPECT_HEARD("anna returned B:1@0");
    }
}

SALE_TEST(merged_holds_are_one_purchase_of_whoever_was_named)
{
    static const struct {
        uint64_t of_hold, of_donor, of_commit;
        const char *heard;
    } cases[] = {
        {0, ANNA, 0, "anna bought A:2@10, anna bought B:2@20"},
        {BEN, ANNA, 0, "ben bought A:2@10, ben bought B:2@20"},
        {BEN, 0, 0, "ben bought A:2@10, ben bought B:2@20"},
        {0, ANNA, BEN, "ben bought A:2@10, ben bought B:2@20"},
        {0, 0, 0, ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct inventory_hold_id id = hold_for(shop, "A:1", cases[i].of_hold),
                                       donor =
                                           hold_for(shop, "B:2 A:1", cases[i].of_donor);
        shards_later(&shop->shards, 1000);
        EXPECT_OK(shop_ask(shop, shop_merge_command(id, donor)));
        commit(shop, id, cases[i].of_commit);
        EXPECT_HEARD(cases[i].heard);
    }
    EXPECT_EQ(buyers.orders[0].named_ms, WORLD_START_MS);
}

SALE_TEST(reports_outlast_their_order_and_a_split_while_the_buyers_shard_is_down)
{
    const struct inventory_hold_id id = hold_for(shop, "A:3 B:2", ANNA);
    buyers.down = true;
    EXPECT_OK(shards_change(&shop->shards, INVENTORY_HOLD_COMMIT, id)->status);
    shards_carry(&shop->shards);
    EXPECT_OK(shards_change(&shop->shards, INVENTORY_HOLD_CANCEL, id)->status);
    days_pass(shop, 1);
    days_pass(shop, 14);
    EXPECT_EQ(shards_unsettled(&shop->shards), 1);
    EXPECT(shards_split(&shop->shards, shop->skus[0]));
    buyers.down = false;
    shards_come_clean(&shop->shards);
    EXPECT_HEARD("anna bought A:3@10, anna bought B:2@20, "
                 "anna cancelled A:3@0, anna cancelled B:2@0");
    EXPECT_EQ(shards_unsettled(&shop->shards), 0);
}

/* Delivers one message after another until the caller waits no longer. True: the last one was only
 * received, not applied. */
static bool wait_ends_early(struct shop *shop, struct inventory_command command)
{
    struct shards *shards = &shop->shards;
    EXPECT_OK(shards_apply(shards, &command)->status);
    while (shards_waits(shards, &command)) {
        shards_pull(shards);
        EXPECT(shards->parcel_count > 0);
        shards_receive(shards, 0);
        if (!shards_waits(shards, &command)) {
            return true;
        }
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
    }
    return false;
}

SALE_TEST(a_request_ends_as_soon_as_the_buyers_shard_has_replied_and_no_sooner)
{
    const struct inventory_hold_id id = hold_for(shop, "A:3 B:2", ANNA);
    EXPECT(wait_ends_early(shop, commit_of(shop, id, 0)));
    EXPECT_HEARD("anna bought A:3@10, anna bought B:2@20");
    EXPECT(wait_ends_early(shop, shop_order_command(shop, id, "cancel B:1")));
    EXPECT_HEARD("anna cancelled B:1@0");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT(wait_ends_early(shop, shop_order_command(shop, id, "return B:1")));
    EXPECT_HEARD("anna returned B:1@0");
}

SALE_TEST(an_order_keeps_its_buyer_and_prices_across_splits)
{
    const struct inventory_hold_id id = hold_for(shop, "A:3 B:2", ANNA);
    EXPECT(shards_split(&shop->shards, shop->skus[1]));
    commit(shop, id, 0);
    EXPECT(shards_split(&shop->shards, shop->skus[0]));
    EXPECT_OK(shop_order(shop, id, "cancel B:1"));
    EXPECT_HEARD("anna bought A:3@10, anna bought B:2@20, anna cancelled B:1@0");
}

TEST(sale, lost_and_repeated_messages_and_restarts_change_nothing)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct shop *shop = store_open(SHOP_SKUS);
        struct shards_chances chances = {.lose = 30, .repeat = 30, .die = 10};
        rng_init(&chances.rng, seed);
        shop->chances = &chances;
        const struct inventory_hold_id id = sold_to_anna(shop);
        while (shop_order(shop, id, "cancel B:1 add C:1") != STATUS_OK) {
            EXPECT_STATUS(shop->outcome.status, STATUS_QUORUM_LOST);
        }
        shards_come_clean(&shop->shards);
        EXPECT_HEARD("anna cancelled B:1@0, anna bought C:1@30");
        shop_close(shop);
    }
}

TEST(sale, a_buyer_needs_level_3_and_well_formed_bytes)
{
    for (uint32_t level = FEATURE_LEVEL_2; level <= FEATURE_LEVEL_3; level++) {
        struct shop *shop = shop_open_at(1, level);
        struct inventory_command command = shop_hold_command(shop, "A:1");
        shop_set(shop, "A@L1", 1);
        command.hold_create.buyer = named_buyer(shop, ANNA);
        command.hold_create.buyer.size -= level == FEATURE_LEVEL_3;
        EXPECT_STATUS(shop_ask(shop, command), STATUS_INVALID);
        shop_close(shop);
    }
}

static void put_command(struct buffer *out, struct shop *shop,
                        const struct inventory_command *command)
{
    struct slice bytes;
    EXPECT_OK(command_encode_sku(command, &shop->shards.arena, &bytes));
    encode_bytes(out, bytes);
}

/* A hold, its commit and the acknowledgement; and the rows, with a sale that is not acknowledged. */
TEST(sale, is_logged_and_stored_as_it_always_was)
{
    struct shop *shop = store_open(1);
    struct world *world = &shop->shards.worlds[0];
    struct buffer commands = {0}, rows = {0};
    struct store_cursor *cursor;
    const struct inventory_hold_id id = hold_for(shop, "A:3", ANNA);
    put_command(&commands, shop, &shop->last);
    struct inventory_command command = commit_of(shop, id, BEN);
    EXPECT_OK(shards_apply(&shop->shards, &command)->status);
    put_command(&commands, shop, &command);
    EXPECT_OK(shards_change(&shop->shards, INVENTORY_HOLD_CANCEL, id)->status);
    shards_pull(&shop->shards);
    EXPECT_EQ(shop->shards.parcels[0].kind, INVENTORY_SALE_ACK);
    encode_bytes(&commands, shop->shards.parcels[0].bytes);
    golden_expect("golden/inventory/sale_commands.bin", buffer_slice(&commands));
    world_flush(world);
    EXPECT_OK(store_cursor_open(world->store, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        encode_bytes(&rows, cursor->key);
        encode_bytes(&rows, cursor->value);
    }
    store_cursor_close(cursor);
    golden_expect("golden/inventory/sale_rows.bin", buffer_slice(&rows));
    buffer_close(&commands);
    buffer_close(&rows);
    shop_close(shop);
}

/* Three units cost 29.00, so the first that is cancelled refunds 9.67 and the next two 19.33. */
TEST(sale, reports_and_stores_what_a_cancellation_refunded)
{
    struct shop *shop = store_open(1);
    struct world *world = &shop->shards.worlds[0];
    struct buffer rows = {0};
    struct store_cursor *cursor = NULL;
    EXPECT_OK(shop_ask(shop, quoted_hold(shop, "A:3", (struct offer){0})));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    commit(shop, id, ANNA);
    EXPECT_OK(shop_order(shop, id, "cancel A:1"));
    EXPECT_EQ((int64_t)buyers.refunded, INT64_C(9670000000));
    world_flush(world);
    EXPECT_OK(store_cursor_open(world->store, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        encode_bytes(&rows, cursor->key);
        encode_bytes(&rows, cursor->value);
    }
    store_cursor_close(cursor);
    golden_expect("golden/inventory/sale_refund_rows.bin", buffer_slice(&rows));
    shards_die(&shop->shards, 0);
    EXPECT_OK(shop_order(shop, id, "cancel A:2"));
    EXPECT_EQ((int64_t)buyers.refunded, INT64_C(29000000000));
    buffer_close(&rows);
    shop_close(shop);
}
