/* SPDX-License-Identifier: Apache-2.0 */
/* The degree table against a plain array, and its size. */
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/rng.h"
#include "shard/recommend/degree_log.h"
#include "tests/lib/test.h"

enum {
    SHARDS = 3,
    PLACES = 3,
    ITEMS = 150,
    PERIODS = 14,
    PERIOD_FIRST = 2960,
};

struct model {
    int64_t counts[SHARDS][PLACES][ITEMS][PERIODS];
    struct degree_log logs[SHARDS];
    uint64_t version;
    struct degree_table *table;
};

static void model_publish(struct model *model, unsigned shard)
{
    struct degree_delta delta;
    degree_log_take(&model->logs[shard], ++model->version, &delta);
    EXPECT_OK(degree_table_apply(model->table, shard, &delta));
    degree_delta_close(&delta);
}

/* A count goes up by one or by more than a slot holds, or back to 0. */
static void model_change(struct model *model, struct rng *rng, unsigned shard,
                         uint64_t periods)
{
    uint64_t place = rng_below(rng, PLACES), item = rng_below(rng, ITEMS);
    uint64_t period = rng_below(rng, periods);
    int64_t *count = &model->counts[shard][place][item][period];
    int64_t change = *count > 0 && rng_below(rng, 2) == 0 ? -*count
                     : rng_below(rng, 50) == 0            ? 20000
                                                          : 1;
    *count += change;
    degree_log_note_at(&model->logs[shard], place, item, PERIOD_FIRST + (int64_t)period,
                       change);
}

/* As a new leader does: it sends everything, and may lack some items. */
static void model_start_over(struct model *model, struct rng *rng, unsigned shard)
{
    degree_log_restart(&model->logs[shard]);
    for (uint64_t i = 0; i < (uint64_t)PLACES * ITEMS; i++) {
        int64_t *counts = model->counts[shard][i % PLACES][i / PLACES];
        bool kept = rng_below(rng, 3) != 0;
        for (int64_t period = 0; period < PERIODS; period++) {
            counts[period] *= kept;
            degree_log_note_at(&model->logs[shard], i % PLACES, i / PLACES,
                               PERIOD_FIRST + period, counts[period]);
        }
    }
}

static void model_expect(const struct model *model, const struct degree_table *table,
                         int64_t now)
{
    int64_t total = 0;
    for (uint64_t place = 0; place < PLACES; place++) {
        size_t counted = 0;
        for (uint64_t item = 0; item < ITEMS; item++) {
            int64_t sessions = 0, weighted = 0;
            for (int64_t i = 0; i < (int64_t)SHARDS * PERIODS; i++) {
                int64_t count = model->counts[i % SHARDS][place][item][i / SHARDS];
                int64_t age = now > i / SHARDS ? now - i / SHARDS : 0;
                sessions += count;
                weighted += age <= 6 ? count << (6 - age) : 0;
            }
            const struct degree_row row = degree_table_row(table, place, item);
            EXPECT_EQ(degree_table_items_at(table, place, item), sessions);
            EXPECT_EQ(degree_row_recent(&row, PERIOD_FIRST + now).weighted, weighted);
            counted += sessions > 0;
            total += sessions;
        }
        EXPECT_EQ(degree_table_count(table, place), counted);
    }
    EXPECT_EQ(degree_table_total(table), total);
}

static void model_expect_exports(const struct model *model, int64_t now)
{
    struct degree_table *copy = degree_table_new();
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        struct degree_delta delta;
        degree_table_export(model->table, shard, &delta);
        EXPECT_OK(degree_table_apply(copy, shard, &delta));
        degree_delta_close(&delta);
    }
    model_expect(model, copy, now);
    degree_table_free(copy);
}

TEST(degrees, equal_a_plain_array_through_weeks_and_new_leaders)
{
    static struct model model;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        memset(&model, 0, sizeof model);
        model.table = degree_table_new();
        for (int64_t now = 0; now < PERIODS - 1; now++) {
            for (unsigned step = 0; step < 40; step++) {
                unsigned shard = (unsigned)rng_below(&rng, SHARDS);
                for (unsigned i = 0; i < 30; i++) {
                    model_change(&model, &rng, shard, (uint64_t)now + 2);
                }
                if (rng_below(&rng, 15) == 0) {
                    model_start_over(&model, &rng, shard);
                }
                model_publish(&model, shard);
            }
            model_expect(&model, model.table, now);
            model_expect_exports(&model, now);
        }
        for (unsigned shard = 0; shard < SHARDS; shard++) {
            degree_log_close(&model.logs[shard]);
        }
        degree_table_free(model.table);
    }
}

/* A purchase counts in up to three tables: of sessions, of customers and of places. */
TEST(degrees, take_at_most_50_bytes_per_item_and_give_them_back)
{
    enum {
        BATCH = 1000,
        FIXED_BYTES = 32 << 10
    };
    struct degree_table *table = degree_table_new();
    struct degree_log logs[SHARDS] = {{0}};
    for (uint64_t items = BATCH; items <= 100000; items += BATCH) {
        uint64_t shard = items / BATCH % SHARDS;
        struct degree_delta delta;
        for (uint64_t i = items - BATCH; i < items; i++) {
            degree_log_note(&logs[shard], hash_mix(i), PERIOD_FIRST, 1);
        }
        degree_log_take(&logs[shard], items, &delta);
        EXPECT_OK(degree_table_apply(table, shard, &delta));
        degree_delta_close(&delta);
        EXPECT(degree_table_bytes(table) > 28 * items);
        EXPECT(degree_table_bytes(table) < 50 * items + FIXED_BYTES);
    }
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        degree_table_drop(table, shard);
        degree_log_close(&logs[shard]);
    }
    EXPECT(degree_table_bytes(table) < FIXED_BYTES);
    degree_table_free(table);
}
