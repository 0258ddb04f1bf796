/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/ranker/boost.h"
#include "shard/ranker/promotion.h"
#include "shard/ranker/spread.h"
#include "tests/lib/test.h"

TEST(exposure, it_counts_the_items_and_the_positions_of_the_top_twenty)
{
    struct shown_counts exposure = {0};
    struct list_quality quality;
    for (uint64_t item = 0; item < 40; item++) {
        for (uint64_t n = 0; n <= item; n++) {
            shown_counts_add(&exposure, item);
        }
    }
    shown_counts_finish(&exposure, 160, &quality);
    EXPECT_EQ(lround(quality.coverage * 100), 25);
    EXPECT_EQ(lround(quality.concentration * 820), 610);
}

TEST(exposure, it_counts_in_promoting_and_so_does_popularity)
{
    static const struct {
        struct list_quality trained, popularity, previous;
        const char *objection;
    } cases[] = {
        {{.10, 0, .2, .3}, {.05, 0, .01, 1}, {0, 0, 0, 0}, "none"},
        {{.061, 0, .2, .3}, {.05, 0, .01, 1}, {0, 0, 0, 0}, "not clearly"},
        {{.10, 0, .2, .3}, {.11, 0, .01, 1}, {0, 0, 0, 0}, "popularity"},
        {{.07, 0, .2, .9}, {.05, 0, .01, 1}, {0, 0, 0, 0}, "fewer SKUs"},
        {{.10, 0, .2, .3}, {.05, 0, .01, 1}, {.102, 0, .2, .45}, "none"},
        {{.102, 0, .2, .45}, {.05, 0, .01, 1}, {.10, 0, .2, .3}, "previous"},
        {{.101, 0, .1, .2}, {.05, 0, .01, 1}, {.10, 0, .3, .2}, "previous"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct comparison trained = {cases[i].trained, {.06, 0, .2, .3}, .002};
        for (unsigned task = 0; task < RANKER_TASKS; task++) {
            const char *said =
                ranking_objection(task, &trained, cases[i].popularity, cases[i].previous);
            EXPECT(strstr(said != NULL ? said : "none", cases[i].objection) != NULL);
        }
    }
}

/* Each example has 12 useless items, 10 that suit the shopper, and 10 of the `best_sellers`, which are
 * chosen a little more often. */
static void market_draw(struct dataset *dataset, uint64_t best_sellers)
{
    enum {
        OFFERED = 32,
        SHOPPERS = 500,
    };
    uint8_t bins[FEATURES * OFFERED] = {0};
    const struct feature_rows rows = {bins, OFFERED, OFFERED};
    struct rng rng = {3};
    dataset_init(dataset, SHOPPERS * OFFERED);
    dataset->catalogue = 2000;
    for (uint64_t i = 0; i < SHOPPERS; i++) {
        uint64_t items[OFFERED];
        bool chosen[OFFERED];
        for (uint32_t row = 0; row < OFFERED; row++) {
            const bool sells = row >= 22, suits = !sells && row >= 12;
            items[row] =
                sells ? 1000 + (i + row) % best_sellers : (i * OFFERED + row) % 1000;
            chosen[row] = rng_below(&rng, 100) < (sells ? 60U : suits ? 52U : 0U);
            feature_column(&rows, FEATURE_RECENT)[row] = feature_bin(sells ? 5 : 0.5);
            feature_column(&rows, FEATURE_CLOSENESS)[row] = feature_bin(suits ? 1 : 0.1);
        }
        dataset_add(dataset, &rows, items, chosen, 20);
    }
}

/* Compares the spread model with the fitted one. */
static struct comparison market_spread(uint64_t best_sellers, double popularity)
{
    struct forest *forests = memory_zalloc(2 * sizeof *forests);
    struct dataset dataset;
    market_draw(&dataset, best_sellers);
    struct boost *boost = boost_new(&dataset, 1, &forests[1]);
    for (unsigned step = 0; step < 25 && boost_step(boost); step++) {
    }
    boost_free(boost);
    forests[0] = forests[1];
    forest_spread(&forests[0], &dataset, FEATURE_CLOSENESS,
                  (struct list_quality){.ndcg = popularity});
    const struct comparison result = dataset_compare(&dataset, &forests[0], &forests[1]);
    dataset_close(&dataset);
    free(forests);
    return result;
}

TEST(exposure, only_a_concentrated_model_is_spread_and_never_below_popularity)
{
    struct comparison result = market_spread(10, 0);
    EXPECT(result.second.concentration > 0.5 && result.first.concentration < 0.3);
    EXPECT(result.first.ndcg > 0.85 * result.second.ndcg);
    const double between = (result.first.ndcg + result.second.ndcg) / 2;
    EXPECT(result.first.ndcg < between &&
           market_spread(10, between).first.ndcg > between);
    result = market_spread(1000, 0);
    EXPECT(fabs(result.first.ndcg - result.second.ndcg) < 1e-12);
}
