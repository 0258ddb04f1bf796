/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/rng.h"
#include "shard/recommend/degrees.h"
#include "shard/replica/change_feed.h"
#include "tests/lib/test.h"

enum {
    SHARD = 7,
    ITEMS = 40,
    PERIOD = 3000
};

struct pair {
    struct degree_table *leader[RECOMMEND_DEGREES_KINDS];
    struct degree_table *subscriber[RECOMMEND_DEGREES_KINDS];
    struct product_map *leader_products;
    struct product_map *subscriber_products;
    struct change_feed feed;
    struct change_cursor cursor;
    struct rng rng;
    uint64_t index;
    unsigned snapshots;
    unsigned erased;
};

static void pair_open_feed(struct pair *pair, uint64_t id)
{
    change_feed_close(&pair->feed);
    change_feed_open(&pair->feed, id);
    pair->feed.journal_bytes_max = 600;
    pair->feed.page_bytes = 500;
}

static void pair_open(struct pair *pair, uint64_t seed)
{
    *pair = (struct pair){.index = 1,
                          .leader_products = product_map_new(NULL, NULL),
                          .subscriber_products = product_map_new(NULL, NULL)};
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        pair->leader[kind] = degree_table_new();
        pair->subscriber[kind] = degree_table_new();
    }
    rng_init(&pair->rng, seed);
    pair_open_feed(pair, 1);
}

static void pair_close(struct pair *pair)
{
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        degree_table_free(pair->leader[kind]);
        degree_table_free(pair->subscriber[kind]);
    }
    change_feed_close(&pair->feed);
    change_cursor_reset(&pair->cursor);
    product_map_free(pair->leader_products);
    product_map_free(pair->subscriber_products);
}

/* One session more, in one of more periods than a row keeps apart. */
static void pair_change(struct pair *pair)
{
    enum recommend_degrees kind =
        (enum recommend_degrees)rng_below(&pair->rng, RECOMMEND_DEGREES_KINDS);
    struct degree_change change = {.place = rng_below(&pair->rng, 2),
                                   .sku_hash = rng_below(&pair->rng, ITEMS),
                                   .period = PERIOD - (int64_t)rng_below(&pair->rng, 20),
                                   .change = 1};
    const struct degree_delta delta = {
        .from_version = degree_table_version(pair->leader[kind], SHARD),
        .version = ++pair->index,
        .changes = &change,
        .change_count = 1};
    EXPECT_OK(degree_table_apply(pair->leader[kind], SHARD, &delta));
    change_feed_add_degrees(&pair->feed, kind, &delta);

    const uint64_t product = rng_below(&pair->rng, 4) * 1000;
    struct product_record moved = {
        {.sku_hash = change.sku_hash + 1}, product, product + product / 1000};
    product_map_apply(pair->leader_products, (struct product_records){&moved, 1});
    change_feed_add_products(&pair->feed, (struct product_records){&moved, 1});
}

static void pair_take_products(void *context, struct product_records records)
{
    product_map_apply(((struct pair *)context)->subscriber_products, records);
}

static enum status pair_take_degrees(void *context, enum recommend_degrees kind,
                                     struct degree_delta *delta)
{
    const struct pair *pair = context;
    enum status status = degree_table_apply(pair->subscriber[kind], SHARD, delta);
    degree_delta_close(delta);
    return status;
}

static void pair_take_erased(void *context, const struct hash128 *actor)
{
    struct pair *pair = context;
    pair->snapshots += actor == NULL;
    pair->erased += actor != NULL && actor->high == 1 && actor->low == 2;
}

static void pair_poll(struct pair *pair)
{
    const struct change_sink sink = {pair_take_degrees, pair_take_erased,
                                     pair_take_products, pair};
    struct change_source source = {.shard_id = SHARD,
                                   .applied_index = pair->index,
                                   .products = pair->leader_products,
                                   .last_hash = UINT64_MAX};
    struct change_request request;
    struct slice bytes;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        source.degrees[kind] = pair->leader[kind];
    }
    EXPECT_OK(change_request_encode(&pair->cursor.next, &arena, &bytes));
    EXPECT_OK(change_request_decode(bytes, &arena, &request));
    EXPECT_OK(change_feed_respond(&pair->feed, &request, &source, &arena, &bytes));
    EXPECT_OK(change_cursor_take(&pair->cursor, bytes, &arena, &sink));
    arena_close(&arena);
}

static void pair_catch_up(struct pair *pair)
{
    for (unsigned i = 0;
         i < 100 && change_feed_has_news(&pair->feed, &pair->cursor.next, pair->index);
         i++) {
        pair_poll(pair);
    }
    EXPECT_EQ(pair->cursor.next.applied_index, pair->index);
    for (uint64_t sku = 1; sku <= ITEMS; sku++) {
        EXPECT_EQ(product_map_key(pair->subscriber_products, sku),
                  product_map_key(pair->leader_products, sku));
    }
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        EXPECT_EQ(degree_table_total(pair->subscriber[kind]),
                  degree_table_total(pair->leader[kind]));
        for (uint64_t i = 0; i < (uint64_t)2 * ITEMS; i++) {
            struct degree_row ours =
                degree_table_row(pair->subscriber[kind], i % 2, i / 2);
            struct degree_row theirs = degree_table_row(pair->leader[kind], i % 2, i / 2);
            EXPECT_EQ(ours.sessions, theirs.sessions);
            EXPECT_EQ(degree_row_popularity(&ours, PERIOD),
                      degree_row_popularity(&theirs, PERIOD));
        }
    }
}

TEST(change_feed, a_subscriber_converges_through_gaps_and_new_leaders)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct pair pair;
        pair_open(&pair, seed);
        for (uint64_t step = 0; step < 300; step++) {
            uint64_t what = rng_below(&pair.rng, 40);
            for (unsigned i = 0; i < (what == 0 ? 60U : 1U); i++) {
                pair_change(&pair);
            }
            if (what == 1) {
                pair_open_feed(&pair, step + 2);
            } else if (what == 2) {
                change_feed_drop_snapshot(&pair.feed);
            } else if (what == 3) {
                pair_catch_up(&pair);
            } else {
                pair_poll(&pair);
            }
            EXPECT(pair.feed.journal.size <= pair.feed.journal_bytes_max);
        }
        pair_change(&pair);
        pair_catch_up(&pair);
        pair_close(&pair);
    }
}

TEST(change_feed, a_subscriber_that_keeps_up_needs_one_snapshot_and_hears_each_erasure)
{
    struct pair pair;
    pair_open(&pair, 1);
    pair_catch_up(&pair);
    for (unsigned i = 0; i < 200; i++) {
        pair_change(&pair);
        change_feed_add_erased(&pair.feed, &(struct hash128){.high = 1, .low = 2});
        pair_catch_up(&pair);
    }
    EXPECT_EQ(pair.snapshots, 1);
    EXPECT_EQ(pair.erased, 200);
    pair_close(&pair);
}

TEST(change_feed, a_new_index_is_news_only_on_request)
{
    struct pair pair;
    pair_open(&pair, 1);
    pair_catch_up(&pair);
    EXPECT(!change_feed_has_news(&pair.feed, &pair.cursor.next, pair.index + 1));
    pair.cursor.next.wants_index = true;
    EXPECT(!change_feed_has_news(&pair.feed, &pair.cursor.next, pair.index));
    EXPECT(change_feed_has_news(&pair.feed, &pair.cursor.next, pair.index + 1));
    pair_close(&pair);
}
