/* SPDX-License-Identifier: Apache-2.0 */
/* Which list price a request gets, and the history that changes leave. Prices are whole units. */
#include "shard/base/rng.h"
#include "shard/merchandising/price_lists.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define DAY(number) (INT64_C(1798200000000) + (number)*PRICE_DAY_MS)
#define ENTRY(list, money, amount, ...)                                                  \
    {                                                                                    \
        .name = slice_from_string(list), .price = {money, amount, 0}, __VA_ARGS__        \
    }

struct shop {
    struct arena arena;
    struct inventory_sku sku;
    const struct merchandising *document;
};

static void shop_open(struct shop *shop)
{
    struct problem problem;
    arena_init(&shop->arena, NULL, 0, 0);
    shop->sku = (struct inventory_sku){.price = {"EUR", 100, 0}, .create_ms = DAY(0)};
    shop->document = document_from_json(
        "{'segments': [{'name': 'trade', 'when': 'customer.attributes.trade = true'}], "
        "'price_lists': [{'name': 'trade', 'currency': 'EUR', 'segments': ['trade']}, "
        "{'name': 'app', 'currency': 'EUR', 'channels': ['app']}, "
        "{'name': 'us', 'currency': 'USD', 'markets': ['us', 'pr']}]}",
        &problem);
    EXPECT(shop->document != NULL);
}

static void shop_close(struct shop *shop)
{
    merchandising_unpin(shop->document);
    arena_close(&shop->arena);
}

static struct slice encoded(struct shop *shop, struct price_entry *entries, size_t count)
{
    struct buffer out = {0};
    price_entries_sort(entries, count);
    for (size_t i = 0; i < count; i++) {
        price_entry_append(&out, &entries[i]);
    }
    struct slice bytes = arena_slice(&shop->arena, buffer_slice(&out));
    buffer_close(&out);
    return bytes;
}

static void shop_write(struct shop *shop, int64_t at_ms, struct price_entry *entries,
                       size_t count)
{
    const struct inventory_sku before = shop->sku;
    const struct slice written = encoded(shop, entries, count);
    EXPECT(price_entries_valid(written, false));
    EXPECT(
        price_book_write(&shop->sku, written, PRICE_WRITE_ENTRIES, at_ms, &shop->arena));
    price_book_remember(&shop->sku, &before, at_ms, &shop->arena);
}

#define WRITE(shop, at_ms, ...)                                                          \
    shop_write(shop, at_ms, (struct price_entry[]){__VA_ARGS__},                         \
               sizeof((struct price_entry[]){__VA_ARGS__}) / sizeof(struct price_entry))

static void shop_reprice(struct shop *shop, int64_t at_ms, int64_t units)
{
    const struct inventory_sku before = shop->sku;
    shop->sku.price.units = units;
    price_book_remember(&shop->sku, &before, at_ms, &shop->arena);
}

/* 0: the promotion has ended. */
static void shop_sample(struct shop *shop, int64_t at_ms, int64_t units)
{
    struct price_entry offer =
        ENTRY("", "EUR", units, .kind = PRICE_KIND_OFFER, .quantity = 1);
    const struct slice sample = encoded(shop, &offer, units > 0);
    EXPECT(price_entries_valid(sample, true));
    price_sample_take(&shop->sku, sample, at_ms, &shop->arena);
    EXPECT(!price_sample_differs(&shop->sku, sample));
}

struct request {
    const char *market;
    const char *channel;
    char currency[4];
    bool trade;
    int64_t quantity;
    int64_t day;
};

static struct price_scope scope_of(struct shop *shop, struct request request)
{
    struct visit_context context = {
        .market = slice_from_string(request.market != NULL ? request.market : ""),
        .channel = slice_from_string(request.channel != NULL ? request.channel : "")};
    struct price_scope scope, copy;
    struct visit visit;
    memcpy(context.currency, request.currency, sizeof context.currency);
    visit_init(&visit, shop->document, &context, DAY(request.day));
    visit.shopper_known = request.trade;
    segment_set_add(&visit.segments, 0);
    EXPECT_OK(price_lists_scope(&visit, &shop->arena, &scope));
    EXPECT_OK(
        price_scope_unpack(price_scope_pack(&scope, &shop->arena), &shop->arena, &copy));
    return copy;
}

static struct inventory_sku priced(struct shop *shop, struct request request)
{
    const struct price_scope scope = scope_of(shop, request);
    struct inventory_sku sku = shop->sku;
    price_scope_apply(&scope, request.quantity > 0 ? request.quantity : 1, &sku);
    return sku;
}

#define PRICED(...) priced(&shop, (struct request){__VA_ARGS__})

TEST(list_prices, market_channel_and_currency_select_the_price)
{
    struct shop shop;
    shop_open(&shop);
    WRITE(&shop, DAY(0), ENTRY("us", "USD", 120, .quantity = 1),
          ENTRY("", "USD", 130, .quantity = 1), ENTRY("app", "EUR", 105, .quantity = 1),
          ENTRY("gone", "EUR", 1, .quantity = 1));
    EXPECT_EQ(PRICED(.day = 1).price.units, 100);
    EXPECT_EQ(PRICED(.market = "pr").price.units, 120);
    EXPECT_SLICE(PRICED(.market = "us").price_list, slice_from_string("us"));
    EXPECT_EQ(PRICED(.currency = "USD").price.units, 130);
    EXPECT_EQ(PRICED(.market = "us", .currency = "EUR").price.units, 100);
    EXPECT_EQ(PRICED(.channel = "app").price.units, 105);
    EXPECT(PRICED(.currency = "GBP").price.currency[0] == '\0');
    shop_close(&shop);
}

TEST(list_prices, a_line_gets_the_lowest_tier_and_each_tier_its_latest_price)
{
    struct shop shop;
    shop_open(&shop);
    WRITE(&shop, DAY(0), ENTRY("", "EUR", 90, .quantity = 10),
          ENTRY("", "EUR", 80, .quantity = 1, .start_ms = DAY(5), .end_ms = DAY(7)),
          ENTRY("", "EUR", 110, .quantity = 1, .start_ms = DAY(20)),
          ENTRY("app", "EUR", 70, .quantity = 50));
    EXPECT_EQ(PRICED(.quantity = 9).price.units, 100);
    EXPECT_EQ(PRICED(.quantity = 10).price.units, 90);
    EXPECT_EQ(PRICED(.quantity = 10, .day = 5).price.units, 80);
    EXPECT_EQ(PRICED(.day = 7).price.units, 100);
    EXPECT_EQ(PRICED(.day = 20).price.units, 110);
    EXPECT_EQ(PRICED(.channel = "app", .quantity = 49).price.units, 90);
    EXPECT_EQ(PRICED(.channel = "app", .quantity = 50).price.units, 70);
    WRITE(&shop, DAY(1), ENTRY("", "EUR", 0, .quantity = 10, .removes = true));
    EXPECT_EQ(PRICED(.quantity = 10, .day = 1).price.units, 100);
    shop_close(&shop);
}

TEST(list_prices, a_personal_price_is_flagged_and_never_above_the_public_one)
{
    struct shop shop;
    shop_open(&shop);
    WRITE(&shop, DAY(0), ENTRY("trade", "EUR", 95, .quantity = 1),
          ENTRY("", "EUR", 90, .quantity = 10));
    EXPECT(PRICED(.trade = true).price_personal);
    EXPECT_EQ(PRICED(.trade = true).price.units, 95);
    EXPECT_EQ(PRICED(.trade = false).price.units, 100);
    EXPECT_EQ(PRICED(.trade = true, .quantity = 10).price.units, 90);
    EXPECT(!PRICED(.trade = true, .quantity = 10).price_personal);
    shop_close(&shop);
}

TEST(list_prices, the_lowest_current_price_of_any_competitor_counts)
{
    struct shop shop;
    shop_open(&shop);
#define RIVAL .kind = PRICE_KIND_COMPETITOR, .quantity = 1
    WRITE(&shop, DAY(0), ENTRY("a", "EUR", 70, RIVAL),
          ENTRY("a", "EUR", 99, RIVAL, .start_ms = DAY(2)),
          ENTRY("b", "EUR", 80, RIVAL, .end_ms = DAY(4)), ENTRY("c", "USD", 1, RIVAL));
    static const int64_t by_day[] = {70, 70, 80, 80, 99};
    for (int day = 0; day < 5; day++) {
        EXPECT_EQ((int64_t)(price_of_competitors(&shop.sku, DAY(day)) / MONEY_NANOS),
                  by_day[day]);
    }
    EXPECT_EQ(PRICED(.day = 1).price.units, 100);
    shop_close(&shop);
}

static void expect_history(struct shop *shop, struct request request, int64_t lowest,
                           int64_t prior)
{
    const struct price_scope scope = scope_of(shop, request);
    struct price_history history;
    EXPECT_OK(price_history_read(&shop->sku, &scope, &(struct price_audience){0}, NULL,
                                 &shop->arena, &history));
    EXPECT_EQ(price_history_lowest(&history, scope.now_ms).units, lowest);
    EXPECT_EQ(price_history_prior(&history, scope.now_ms).units, prior);
}

TEST(price_history, a_raise_before_a_sale_does_not_hide_the_earlier_price)
{
    struct shop shop;
    shop_open(&shop);
    expect_history(&shop, (struct request){.day = 1}, 100, 0);
    shop_sample(&shop, DAY(10), 85);
    shop_sample(&shop, DAY(12), 0);
    shop_reprice(&shop, DAY(20), 150);
    shop_sample(&shop, DAY(25), 75);
    expect_history(&shop, (struct request){.day = 26}, 75, 85);
    expect_history(&shop, (struct request){.day = 80}, 75, 85);
    expect_history(&shop, (struct request){.day = 100}, 75, 0); /* no longer known */
    shop_sample(&shop, DAY(100), 0);
    expect_history(&shop, (struct request){.day = 129}, 75, 75);
    expect_history(&shop, (struct request){.day = 130}, 150, 75);
    shop_close(&shop);
}

TEST(price_history, each_list_has_its_own_and_personal_prices_and_tiers_stay_out)
{
    struct shop shop;
    shop_open(&shop);
    WRITE(&shop, DAY(0), ENTRY("app", "EUR", 120, .quantity = 1),
          ENTRY("trade", "EUR", 50, .quantity = 1), ENTRY("", "EUR", 40, .quantity = 10),
          ENTRY("us", "USD", 90, .quantity = 1, .start_ms = DAY(-9), .end_ms = DAY(-2)),
          ENTRY("us", "USD", 130, .quantity = 1));
    WRITE(&shop, DAY(5), ENTRY("app", "EUR", 110, .quantity = 1));
    WRITE(&shop, DAY(6), ENTRY("app", "EUR", 110, .quantity = 1));
    expect_history(&shop, (struct request){.channel = "app", .trade = true, .day = 7},
                   110, 120);
    expect_history(&shop, (struct request){.market = "us", .day = 7}, 90, 90);
    expect_history(&shop, (struct request){.day = 7}, 100, 0);
    shop_close(&shop);
}

TEST(price_history, an_imported_price_outlasts_its_removal_and_can_be_corrected)
{
    struct shop shop;
    shop_open(&shop);
#define PAST .quantity = 1, .start_ms = DAY(2), .end_ms = DAY(5)
    WRITE(&shop, DAY(10), ENTRY("", "EUR", 8, PAST));
    WRITE(&shop, DAY(10), ENTRY("", "EUR", 80, PAST));
    shop_reprice(&shop, DAY(11), 90);
    expect_history(&shop, (struct request){.day = 12}, 80, 80);
    WRITE(&shop, DAY(12), ENTRY("", "EUR", 0, PAST, .removes = true));
    EXPECT_EQ(shop.sku.list_prices.size, 0);
    expect_history(&shop, (struct request){.day = 13}, 80, 80);
    WRITE(&shop, DAY(13), ENTRY("", "EUR", 85, PAST));
    WRITE(&shop, DAY(13), ENTRY("", "EUR", 0, PAST, .removes = true));
    expect_history(&shop, (struct request){.day = 14}, 85, 85);
    shop_close(&shop);
}

/* A repricer writes every hour. Merged neighbours may keep a low price for some hours too long. */
TEST(price_history, a_full_history_never_reports_too_high_a_lowest_price)
{
    enum {
        HOURS = 24 * 100,
        WINDOW = 24 * PRICE_LOWEST_DAYS,
        SLACK = 48,
    };
    static int64_t prices[HOURS];
    struct shop shop;
    struct rng rng;
    shop_open(&shop);
    rng_init(&rng, 1);
    for (int hour = 0; hour < HOURS; hour++) {
        prices[hour] = 1000 + hour + (int64_t)rng_below(&rng, 500);
        shop_reprice(&shop, DAY(0) + hour * (PRICE_DAY_MS / 24), prices[hour]);
        if (hour % 24 != 0 || hour < WINDOW + SLACK) {
            continue;
        }
        const struct price_scope scope =
            scope_of(&shop, (struct request){.day = hour / 24});
        struct price_history history;
        int64_t exact = INT64_MAX, loose = INT64_MAX;
        for (int at = hour - WINDOW - SLACK; at <= hour; at++) {
            loose = prices[at] < loose ? prices[at] : loose;
            exact = at >= hour - WINDOW && prices[at] < exact ? prices[at] : exact;
        }
        EXPECT_OK(price_history_read(&shop.sku, &scope, &(struct price_audience){0}, NULL,
                                     &shop.arena, &history));
        int64_t lowest = price_history_lowest(&history, scope.now_ms).units;
        EXPECT(lowest <= exact && lowest >= loose);
        EXPECT(shop.sku.price_history.size < (size_t)32 * PRICE_HISTORY_ENDED_MAX);
    }
    shop_close(&shop);
}

static bool shop_strike(struct shop *shop, int64_t units, int64_t at_ms, int64_t now_ms)
{
    return price_book_strike(&shop->sku, &(struct inventory_money){"EUR", units, 0},
                             at_ms, now_ms, &shop->arena);
}

TEST(price_history, a_struck_price_gives_way_to_the_one_before_it)
{
    struct shop shop;
    shop_open(&shop);
    WRITE(&shop, DAY(5), ENTRY("", "EUR", 80, .quantity = 1));
    WRITE(&shop, DAY(10), ENTRY("", "EUR", 0, .quantity = 1));
    EXPECT(!shop_strike(&shop, 0, 0, DAY(11)));
    WRITE(&shop, DAY(12), ENTRY("", "EUR", 80, .quantity = 1));
    expect_history(&shop, (struct request){.day = 13}, 0, 0);
    EXPECT(shop_strike(&shop, 0, 0, DAY(13)));
    expect_history(&shop, (struct request){.day = 13}, 80, 100);
    EXPECT(!shop_strike(&shop, 0, 0, DAY(13)));
    shop_close(&shop);
}

TEST(price_history, a_strike_finds_every_kind_of_price_and_spares_other_times)
{
    struct shop shop;
    shop_open(&shop);
    shop_reprice(&shop, DAY(2), 10);
    shop_reprice(&shop, DAY(3), 100);
    shop_sample(&shop, DAY(4), 10);
    shop_sample(&shop, DAY(5), 0);
    WRITE(&shop, DAY(6), ENTRY("", "EUR", 10, .quantity = 1, .end_ms = DAY(7)));
    shop_reprice(&shop, DAY(8), 90);
    for (int64_t day = 2; day <= 6; day += 2) {
        expect_history(&shop, (struct request){.day = 9}, 10, 10);
        EXPECT(!shop_strike(&shop, 10, DAY(day + 1), DAY(9)));
        EXPECT(shop_strike(&shop, 10, DAY(day), DAY(9)));
    }
    expect_history(&shop, (struct request){.day = 9}, 90, 100);
    shop_close(&shop);
}

TEST(list_prices, a_further_sale_or_segment_list_never_raises_the_price)
{
    static const char *const names[] = {"a", "b", "c", "d", ""};
    for (unsigned seed = 1; seed <= test_rounds(1000); seed++) {
        struct scope_list lists[4];
        struct shop shop;
        struct rng rng;
        shop_open(&shop);
        rng_init(&rng, seed);
        const size_t added = rng_below(&rng, 4);
        for (size_t i = 0; i < 5; i++) {
            const uint64_t kind = rng_below(&rng, i == added ? 2 : 3);
            if (i < 4) {
                lists[i] = (struct scope_list){.name = slice_from_string(names[i]),
                                               .currency = "EUR",
                                               .personal = kind == 1,
                                               .regular = kind == 2};
            }
            for (int64_t tier = 1; tier <= 11; tier += 10) {
                const int64_t units =
                    40 + (int64_t)rng_below(&rng, i == added || i == 4 ? 60 : 90);
                if (rng_below(&rng, 3) > 0) {
                    WRITE(&shop, DAY(0),
                          ENTRY(names[i], "EUR", units, .quantity = tier,
                                .end_ms = i == 4 ? DAY(9) : 0));
                }
            }
        }
        const struct price_scope scope = {
            .now_ms = DAY(1), .lists = lists, .list_count = 4};
        const int64_t quantity = 1 + (int64_t)rng_below(&rng, 20);
        struct inventory_sku with = shop.sku, without = shop.sku;
        price_scope_apply(&scope, quantity, &with);
        lists[added].name = slice_from_string("gone");
        price_scope_apply(&scope, quantity, &without);
        if (with.price.units > without.price.units) {
            test_fail(__FILE__, __LINE__, "seed %u", seed);
        }
        shop_close(&shop);
    }
}
