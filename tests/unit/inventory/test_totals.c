/* SPDX-License-Identifier: Apache-2.0 */
/* Holds with totals: single-use codes, limits in units, quoted edits, exchanges and refunds. */
#include "shard/inventory/price_book.h"
#include "tests/unit/inventory/price_shop.h"

#define TOTALS_TEST(name)                                                                \
    static void case_##name(struct shop *shop);                                          \
    TEST(totals, name)                                                                   \
    {                                                                                    \
        for (unsigned count = 1; count <= SHOP_SKUS; count += SHOP_SKUS - 1) {           \
            struct shop *shop = level_3_open(count);                                     \
            case_##name(shop);                                                           \
            shop_close(shop);                                                            \
        }                                                                                \
    }                                                                                    \
    static void case_##name(struct shop *shop)

#define EXPECT_EXHAUSTED(command)                                                        \
    EXPECT_STATUS(shop_ask(shop, command), STATUS_PROMOTION_EXHAUSTED)

static struct inventory_hold_id order(struct shop *shop, const char *lines,
                                      struct offer offer)
{
    EXPECT_OK(shop_ask(shop, quoted_hold(shop, lines, offer)));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

static struct inventory_hold_id ship(struct shop *shop, const char *lines,
                                     struct offer offer)
{
    const struct inventory_hold_id id = order(shop, lines, offer);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    return id;
}

static struct promotion_uses uses(struct shop *shop, struct offer offer)
{
    const uint64_t key = key_of(shop, "first");
    return redemption_uses(
        world_of(shop, key)->inventory, key,
        &(struct promotion_user){.buyer = buyer_of(offer.buyer), .code_id = offer.code});
}

/* Of one buyer's orders with one code. */
static void expect_counts(struct shop *shop, struct offer offer, uint64_t orders,
                          uint64_t units)
{
    const struct promotion_uses now = uses(shop, offer);
    for (unsigned count = 0; count < PROMOTION_COUNTS; count++) {
        EXPECT_EQ(now.decided[count], count < PROMOTION_UNITS ? orders : units);
        EXPECT_EQ(now.undecided[count], 0);
    }
}

/* As the RPC handler does for an order that only the ledger has. */
static struct inventory_command with_copy(struct shop *shop,
                                          struct inventory_command command)
{
    command.order.copy = arena_slice(
        &shop->shards.arena,
        shop_get(shop, INVENTORY_QUERY_ORDER, command.order.hold_id)->order_copy);
    return command;
}

/* In cents. A retry must get the same. */
static int64_t refund(struct shop *shop, struct inventory_command command)
{
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_money first = shop->outcome.refund;
    const struct inventory_outcome *again = shards_apply(&shop->shards, &shop->last);
    EXPECT(again->replayed && money_equal(&again->refund, &first));
    EXPECT_STRING(first.currency, "EUR");
    return (int64_t)(money_nanos(&first) / CENT);
}

/* --- Limits -------------------------------------------------------------------------------- */

TOTALS_TEST(a_line_may_use_many_promotions)
{
    const struct offer many = {
        .buyer = 1, .code = 5, .others = PRICE_USES_PER_PIECE_MAX - 1};
    const struct inventory_hold_id id = order(shop, "A:1", many);
    expect_counts(shop, many, 1, 1);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    expect_counts(shop, many, 0, 0);
}

TOTALS_TEST(cancelled_units_come_back_at_once_and_returned_ones_do_not)
{
    const struct offer anna = {.buyer = 1, .units = 5, .units_per_customer = 3};
    const struct offer ben = {.buyer = 2, .units = 5, .units_per_customer = 3};
    EXPECT_EXHAUSTED(quoted_hold(shop, "A:4", anna));
    const struct inventory_hold_id id = order(shop, "B:1 A:3", anna);
    EXPECT_EXHAUSTED(quoted_hold(shop, "A:3", ben));
    EXPECT_OK(shop_order(shop, id, "cancel A:1"));
    (void)order(shop, "A:3", ben);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_OK(shop_order(shop, id, "return A:2"));
    EXPECT_EXHAUSTED(quoted_hold(shop, "A:1", anna));
}

TOTALS_TEST(
    a_code_and_units_stay_counted_in_the_archive_until_their_order_gives_them_back)
{
    const struct offer anna = {
        .buyer = 1, .code = 5, .units = 5, .units_per_customer = 3};
    const struct inventory_hold_id id = ship(shop, "B:1 A:3", anna);
    archive(shop);
    EXPECT_EXHAUSTED(quoted_hold(shop, "A:1", (struct offer){.code = 5}));
    EXPECT_EXHAUSTED(quoted_hold(shop, "A:3", (struct offer){.code = 6, .units = 5}));
    expect_counts(shop, anna, 1, 3);
    EXPECT_OK(
        shop_ask(shop, with_copy(shop, shop_order_command(shop, id, "unship A:3"))));
    expect_counts(shop, anna, 1, 3);
    EXPECT_OK(shop_order(shop, id, "cancel A:1"));
    expect_counts(shop, anna, 1, 2);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_CANCEL, id));
    expect_counts(shop, anna, 0, 0);
    (void)order(shop, "A:3", anna);
}

/* --- Edits --------------------------------------------------------------------------------- */

TOTALS_TEST(an_edit_takes_a_code_and_units_or_changes_nothing)
{
    const struct offer anna = {.buyer = 1, .code = 5, .units = 3};
    const struct inventory_hold_id id = order(shop, "B:1", anna),
                                   other = order(shop, "C:1", anna);
    EXPECT_EXHAUSTED(quoted_edit(shop, id, "add C:1 A:4", anna));
    EXPECT_EQ(shop->outcome.line, 1);
    EXPECT_LEVEL("A@L1", "1000/0/0");
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:2", anna)));
    EXPECT_EXHAUSTED(quoted_edit(shop, other, "add A:1", anna));
    EXPECT_EXHAUSTED(quoted_edit(shop, id, "add A:2", anna));
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:1", anna)));
    expect_counts(shop, anna, 1, 3);
}

TOTALS_TEST(the_quote_of_an_edit_must_fit_its_order)
{
    const struct offer anna = {.buyer = 1, .per_order = true};
    const struct inventory_hold_id id = order(shop, "A:1", anna);
    EXPECT_STATUS(shop_order(shop, id, "add B:1"), STATUS_INVALID);
    EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_QUOTE_TOTALS);
    EXPECT_STATUS(shop_ask(shop, quoted_edit(shop, id, "add B:1",
                                             (struct offer){.currency = "USD"})),
                  STATUS_INVALID);
    EXPECT_STATUS(
        shop_ask(shop, quoted_edit(shop, id, "add B:1", (struct offer){.buyer = 2})),
        STATUS_INVALID);
    EXPECT_EQ(shop->outcome.field, INVENTORY_FIELD_QUOTE);
    EXPECT_EXHAUSTED(quoted_edit(shop, id, "add A:1", anna));
    struct inventory_command edit = quoted_edit(shop, id, "add B:1", anna);
    shards_later(&shop->shards, QUOTE_MS);
    EXPECT_STATUS(shop_ask(shop, edit), STATUS_QUOTE_EXPIRED);
    edit.order.prices = quote(shop, "B:2", anna);
    EXPECT_STATUS(shop_ask(shop, edit), STATUS_INVALID);
    EXPECT_HOLD(id, "committed A:1@L1");
}

static void expect_everywhere(struct shop *shop, uint64_t orders, uint64_t units)
{
    const struct promotion_user anybody = {0};
    struct promotion_uses all = uses(shop, (struct offer){0});
    for (unsigned i = 0; i < shop->shards.count; i++) {
        EXPECT_OK(redemption_striped_uses(shop->shards.worlds[i].inventory,
                                          key_of(shop, "first"), &anybody, &all));
    }
    EXPECT_EQ(all.decided[PROMOTION_USES], orders);
    EXPECT_EQ(all.decided[PROMOTION_UNITS], units);
}

/* The first order is under the promotion's own key, and the second in a stripe. */
TEST(totals, an_edit_under_a_later_limit_counts_the_earlier_units_once)
{
    const struct offer before = {0}, later = {.uses = 1, .units = 4};
    for (uint64_t seed = 0; seed < 16; seed++) {
        struct shop *shop = level_3_open(seed % 2 == 0 ? 1 : SHOP_SKUS);
        struct shards_chances chances = {.lose = 10, .repeat = 25, .die = 1};
        rng_init(&chances.rng, seed);
        (void)ship(shop, "B:1 A:1", before);
        const struct inventory_hold_id id = ship(shop, "B:1 A:2", before);
        EXPECT_EQ(uses(shop, before).decided[PROMOTION_UNITS], 1);
        if (seed % 4 >= 2) {
            archive(shop);
        }
        EXPECT_EXHAUSTED(
            with_copy(shop, quoted_edit(shop, id, "return A:1 add A:4", later)));
        shop->chances = &chances;
        EXPECT_OK(shop_ask(
            shop, with_copy(shop, quoted_edit(shop, id, "return A:1 add A:3", later))));
        expect_everywhere(shop, 2, 6);
        EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:1", before)));
        expect_everywhere(shop, 2, 7);
        EXPECT_OK(shop_order(shop, id, "cancel A:2"));
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
        archive(shop);
        expect_everywhere(shop, 2, 5);
        shop_close(shop);
    }
}

/* Delivers what is due now, but not the replies. */
static void deliver_once(struct shards *shards)
{
    shards_pull(shards);
    while (shards->parcel_count > 0) {
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
    }
}

TEST(totals, a_prepared_edit_keeps_its_code_through_splits_and_restarts)
{
    const struct offer anna = {.buyer = 1, .code = 5, .units = 3};
    for (unsigned overdue = 0; overdue < 2; overdue++) {
        struct shop *shop = level_3_open(1);
        struct shards *shards = &shop->shards;
        const struct inventory_hold_id id = order(shop, "B:1", anna);
        struct inventory_command edit = quoted_edit(shop, id, "add A:2", anna);
        EXPECT(shards_apply(shards, &edit)->pending);
        deliver_once(shards);
        for (unsigned i = 0; i < SHOP_SKUS; i++) {
            EXPECT(shards_split(shards, shop->skus[i]));
            shards_die(shards, i);
        }
        EXPECT_EQ(uses(shop, anna).undecided[PROMOTION_USES_BY_CODE], 1);
        EXPECT_EQ(uses(shop, anna).undecided[PROMOTION_UNITS], 2);
        if (overdue) {
            shards->parcel_count = 0;
            shards_later(shards, SHARDS_PREPARE_MS);
            world_tick(world_of(shop, id.anchor));
        }
        shards_carry(shards);
        shards_come_clean(shards);
        expect_counts(shop, anna, overdue ? 0 : 1, overdue ? 0 : 2);
        EXPECT_LEVEL("A@L1", overdue ? "1000/0/0" : "1000/0/2");
        shop_close(shop);
    }
}

/* --- Returns and exchanges ----------------------------------------------------------------- */

TOTALS_TEST(refunds_add_up_to_the_total_and_the_newest_units_return_first)
{
    const struct inventory_hold_id id = order(shop, "B:1 A:3", (struct offer){0});
    EXPECT_OK(shop_ask(shop, quoted_edit(shop, id, "add A:1", (struct offer){0})));
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_EQ(refund(shop, shop_order_command(shop, id, "return A:1")), 900);
    EXPECT_EQ(refund(shop, shop_order_command(shop, id, "damaged A:1 lost B:1")), 1967);
    EXPECT_EQ(
        refund(shop, quoted_edit(shop, id, "return A:1 add A:2", (struct offer){0})),
        967);
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    EXPECT_EQ(refund(shop, shop_order_command(shop, id, "return A:3")), 1900 + 966);
}

TEST(totals, an_exchange_on_an_archived_order_counts_its_use_once)
{
    const struct offer anna = {.buyer = 1, .code = 5, .uses = 1, .units = 4};
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct shop *shop = level_3_open(seed % 2 == 0 ? 1 : SHOP_SKUS);
        struct shards_chances chances = {.lose = 10, .repeat = 25, .die = 1};
        rng_init(&chances.rng, seed);
        const struct inventory_hold_id id = ship(shop, "B:1 A:3", anna);
        archive(shop);
        EXPECT_EXHAUSTED(
            with_copy(shop, quoted_edit(shop, id, "return A:1 add A:2", anna)));
        expect_counts(shop, anna, 1, 3);
        archive(shop);
        shop->chances = &chances;
        EXPECT_EQ(refund(shop, with_copy(shop, quoted_edit(shop, id, "return A:1 add A:1",
                                                           anna))),
                  967);
        expect_counts(shop, anna, 1, 4);
        EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
        archive(shop);
        expect_counts(shop, anna, 1, 4);
        EXPECT_EQ(
            refund(shop, with_copy(shop, shop_order_command(shop, id, "return A:3"))),
            900 + 1933);
        shop_close(shop);
    }
}

TEST(totals, an_order_on_one_shard_survives_an_exchange_that_another_refuses)
{
    struct shop *shop = level_3_open(SHOP_SKUS);
    struct shards *shards = &shop->shards;
    const struct inventory_hold_id id = ship(shop, "B:1", (struct offer){0});
    struct inventory_command exchange =
        quoted_edit(shop, id, "return B:1 add C:2000", (struct offer){0});
    EXPECT(shards_apply(shards, &exchange)->pending);
    shards_die(shards, shards_owner(shards, id.anchor));
    shards_carry(shards);
    EXPECT_STATUS(shards_outcome(shards, &exchange)->outcome->status,
                  STATUS_INSUFFICIENT_STOCK);
    shards_die(shards, shards_owner(shards, id.anchor));
    EXPECT_HOLD(id, "fulfilled B:1@L1 shipped=1");
    shards_later(shards, INVENTORY_ENDED_KEEP_MS);
    expire(shop);
    EXPECT(state_hold_find(world_of(shop, id.anchor)->inventory, id) == NULL);
    shop_close(shop);
}

TEST(totals, and_exchanges_need_level_3)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_2);
    shop_set(shop, "A@L1", UNITS);
    const struct inventory_hold_id id = shop_sell(shop, "A:2");
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    const struct inventory_command commands[] = {
        quoted_hold(shop, "A:1", (struct offer){0}),
        quoted_edit(shop, id, "add A:1", (struct offer){0})};
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        EXPECT_OK(inventory_command_check_at(&commands[i], FEATURE_LEVEL_3, NULL));
        EXPECT(shop_ask(shop, commands[i]) != STATUS_OK);
    }
    EXPECT_STATUS(shop_order(shop, id, "return A:1 add A:1"),
                  STATUS_HOLD_ALREADY_FULFILLED);
    EXPECT_LEVEL("A@L1", "998/0/0");
    shop_close(shop);
}

/* --- Golden bytes -------------------------------------------------------------------------- */

static void put_exchange(FILE *out)
{
    const struct offer anna = {
        .buyer = 7, .code = 5, .units = 9, .units_per_customer = 4};
    struct shop *shop = level_3_open(1);
    struct shards *shards = &shop->shards;
    const struct inventory_hold_id id = ship(shop, "A:3", anna);
    struct inventory_command exchange = quoted_edit(shop, id, "return A:1 add A:1", anna);
    struct slice bytes;
    EXPECT(shards_apply(shards, &exchange)->pending);
    EXPECT_OK(command_encode_sku(&exchange, &shards->arena, &bytes));
    put_hex(out, bytes, '\n');
    for (shards_pull(shards); shards->parcel_count > 0; shards_pull(shards)) {
        put_hex(out, shards->parcels[0].bytes, '\n');
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
        if (uses(shop, anna).undecided[PROMOTION_UNITS] >
            0) { /* prepared, then decided */
            put_rows(out, shards->worlds, 0, UINT8_MAX);
        }
    }
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_FULFIL, id));
    archive(shop);
    put_rows(out, shards->worlds, ROW_REDEMPTION_COUNT, ROW_REDEMPTION_ARCHIVE);
    shop_close(shop);
}

TEST(totals, an_exchange_is_logged_sent_and_stored_in_its_golden_bytes)
{
    expect_golden("golden/inventory/totals.txt", put_exchange);
}

static void put_level_4_prices(FILE *out)
{
    struct shop *shop = shop_open_at(1, FEATURE_LEVEL_4);
    struct shards *shards = &shop->shards;
    const struct imported_code code = {.id = {UINT64_MAX, 2},
                                       .promotion = 3,
                                       .expire_ms = 4,
                                       .customer = 5,
                                       .tied = true};
    struct inventory_command command = {.kind = INVENTORY_CODE_IMPORT,
                                        .stored_code = code};
    struct buffer steps = {0}, prices = {0};
    struct slice bytes;
    EXPECT_OK(command_encode_sku(&command, &shards->arena, &bytes));
    put_hex(out, bytes, '\n');
    EXPECT(shards_apply(shards, &command)->created);
    put_rows(out, shards->worlds, ROW_IMPORTED_CODE, ROW_IMPORTED_CODE);
    expiry_step_append(&steps, (struct expiry_step){5, 1000});
    prices_begin_version_2(&prices, buyer_of(0));
    prices_append(&prices,
                  &(struct price_item){.kind = PRICE_LINE,
                                       .sku_id = S("A"),
                                       .quantity = 6,
                                       .terms = {.expire_by_ms = PRICE_EXPIRES_IN_STEPS,
                                                 .expiries = buffer_slice(&steps)}});
    put_hex(out, buffer_slice(&prices), '\n');
    put_hex(
        out,
        price_audience_name((struct price_audience){.tags = {price_audience_tag(S("de"))},
                                                    .conditional = true},
                            &shards->arena),
        '\n');
    buffer_close(&steps);
    buffer_close(&prices);
    shop_close(shop);
}

TEST(totals, imported_codes_expiries_and_audiences_have_their_golden_bytes)
{
    expect_golden("golden/inventory/prices_level_4.txt", put_level_4_prices);
}
