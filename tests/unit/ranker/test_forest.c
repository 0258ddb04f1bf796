/* SPDX-License-Identifier: Apache-2.0 */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/ranker/boost.h"
#include "tests/lib/test.h"
#include "tests/unit/customer/golden.h"

enum {
    ROWS = 20,
    STRIDE = 32,
};

static const struct forest no_trees;

static void forest_draw(struct forest *forest, uint32_t trees, struct rng *rng)
{
    forest->tree_count = trees;
    for (struct tree *tree = forest->trees; tree < forest->trees + trees; tree++) {
        for (unsigned d = 0; d < TREE_DEPTH; d++) {
            tree->features[d] = (uint8_t)rng_below(rng, FEATURE_POPULARITY);
            tree->thresholds[d] = (uint8_t)rng_next(rng);
            tree->shares[d] = (uint8_t)rng_next(rng);
        }
        for (unsigned leaf = 0; leaf < TREE_LEAVES; leaf++) {
            tree->leaves[leaf] = (int16_t)rng_next(rng);
        }
    }
}

static void bins_draw(uint8_t *bins, size_t count, struct rng *rng)
{
    for (size_t i = 0; i < count; i++) {
        bins[i] = (uint8_t)rng_next(rng);
    }
}

TEST(forest, bins_keep_the_order_and_tell_small_counts_apart)
{
    EXPECT_EQ(feature_bin(0), 0);
    EXPECT_EQ(feature_bin(-3), 0);
    EXPECT_EQ(feature_bin(1e30), FEATURE_BINS - 1);
    for (unsigned count = 0; count < 16; count++) {
        EXPECT(feature_bin(count) < feature_bin(count + 1));
    }
    for (unsigned step = 1; step < 100000; step++) {
        EXPECT(feature_bin(step * 1e-5) <= feature_bin((step + 1) * 1e-5));
    }
}

TEST(forest, scores_are_those_of_walking_each_tree)
{
    struct forest *forest = memory_zalloc(sizeof *forest);
    uint8_t bins[FEATURES * STRIDE];
    const struct feature_rows rows = {bins, STRIDE, ROWS};
    int32_t scores[ROWS];
    for (uint32_t seed = 0; seed < 20; seed++) {
        struct rng rng = {seed};
        forest_draw(forest, seed, &rng);
        bins_draw(bins, sizeof bins, &rng);
        forest_score(forest, &rows, scores);
        for (uint32_t row = 0; row < ROWS; row++) {
            int32_t wanted = forest_prior(row);
            for (const struct tree *tree = forest->trees; tree < forest->trees + seed;
                 tree++) {
                unsigned leaf = 0;
                for (unsigned d = 0; d < TREE_DEPTH; d++) {
                    leaf += bins[tree->features[d] * STRIDE + row] > tree->thresholds[d]
                                ? 1u << d
                                : 0;
                }
                wanted += tree->leaves[leaf];
            }
            EXPECT_EQ(scores[row], wanted);
        }
    }
    free(forest);
}

TEST(forest, trees_after_a_divider_choose_the_head_but_do_not_order_it)
{
    struct forest *forest = memory_zalloc(sizeof *forest);
    uint8_t bins[FEATURES * STRIDE] = {1}, order[ROWS];
    const struct feature_rows rows = {bins, STRIDE, ROWS};
    int32_t scores[ROWS];
    bins[STRIDE + 15] = 1;
    forest_append_divider(forest);
    forest->trees[forest->tree_count++] =
        (struct tree){.features = {0, 1, 2, 2, 2, 2}, .leaves = {0, -30000, 30000}};
    forest_rank(forest, &rows, scores, order);
    EXPECT(order[0] == 1 && order[FOREST_HEAD - 1] == 15 && order[ROWS - 1] == 0);
    for (uint32_t i = 1; i < ROWS; i++) {
        EXPECT(scores[order[i]] < scores[order[i - 1]]);
    }
    free(forest);
}

TEST(forest, without_trees_the_order_stays)
{
    for (uint32_t row = 1; row < FOREST_ROWS_MAX; row++) {
        EXPECT(forest_prior(row) < forest_prior(row - 1));
    }
}

TEST(forest, its_bytes_are_the_golden_ones_and_return)
{
    struct forest *forests = memory_zalloc(2 * sizeof *forests);
    struct buffer bytes = {0};
    forest_draw(&forests[0], 2, &(struct rng){7});
    forest_encode(&forests[0], &bytes);
    golden_expect("golden/ranker/forest.bin", buffer_slice(&bytes));
    EXPECT_OK(forest_decode(buffer_slice(&bytes), &forests[1]));
    EXPECT(memcmp(&forests[0], &forests[1], sizeof *forests) == 0);
    for (size_t size = 0; size < bytes.size; size++) {
        EXPECT_STATUS(forest_decode(slice_of(bytes.data, size), &forests[1]),
                      STATUS_CHECKSUM);
    }
    bytes.data[2] = FEATURES;
    EXPECT_STATUS(forest_decode(buffer_slice(&bytes), &forests[1]), STATUS_VERSION);
    buffer_close(&bytes);
    free(forests);
}

/* With `signal`, the row with the highest trend is chosen. Otherwise any is, as the prior has it. */
static void dataset_draw(struct dataset *dataset, uint32_t examples, bool signal,
                         struct rng *rng)
{
    uint8_t bins[FEATURES * STRIDE];
    const struct feature_rows rows = {bins, STRIDE, ROWS};
    const uint8_t *trends = feature_column(&rows, FEATURE_TREND);
    dataset_init(dataset, examples * ROWS);
    for (uint32_t i = 0; i < examples; i++) {
        bool chosen[ROWS] = {0};
        uint32_t best = 0;
        bins_draw(bins, sizeof bins, rng);
        for (uint32_t row = 1; signal && row < ROWS; row++) {
            best = trends[row] > trends[best] ? row : best;
        }
        do {
            best = signal ? best : (uint32_t)rng_below(rng, ROWS);
        } while (!signal && rng_below(rng, best + 1) != 0);
        chosen[best] = true;
        dataset_add(dataset, &rows, NULL, chosen, 1);
    }
}

static struct comparison fit_and_compare(bool signal, struct forest *forest)
{
    struct dataset training, held_out;
    struct rng rng = {11};
    dataset_draw(&training, 400, signal, &rng);
    dataset_draw(&held_out, 400, signal, &rng);
    struct boost *boost = boost_new(&training, 1, forest);
    for (unsigned step = 0; step < 25 && boost_step(boost); step++) {
    }
    boost_free(boost);
    const struct comparison result = dataset_compare(&held_out, forest, &no_trees);
    dataset_close(&training);
    dataset_close(&held_out);
    return result;
}

TEST(boost, it_finds_the_feature_that_decides_and_names_it)
{
    struct forest *forest = memory_zalloc(sizeof *forest);
    uint8_t bins[FEATURES * STRIDE], strongest[FOREST_STRONGEST];
    const struct feature_rows rows = {bins, STRIDE, ROWS};
    const struct comparison result = fit_and_compare(true, forest);
    EXPECT(result.first.ndcg > 0.75 && result.second.ndcg < 0.3);
    bins_draw(bins, sizeof bins, &(struct rng){3});
    feature_column(&rows, FEATURE_TREND)[ROWS - 1] = UINT8_MAX;
    const struct forest_row row = forest_row_of(&rows, ROWS - 1);
    EXPECT(forest_strongest(forest, &row, strongest) > 0);
    EXPECT_STRING(feature_name(strongest[0]), "trend");
    free(forest);
}

TEST(boost, noise_does_not_beat_the_prior)
{
    struct forest *forest = memory_zalloc(sizeof *forest);
    const struct comparison result = fit_and_compare(false, forest);
    EXPECT(result.first.ndcg <= result.second.ndcg + 2 * result.error);
    EXPECT(forest->tree_count < 10);
    free(forest);
}

TEST(dataset, ndcg_counts_targets_that_are_no_candidates)
{
    const bool chosen[] = {false, false, true};
    EXPECT(list_quality_of(chosen, 3, 1).ndcg > 0.4999 &&
           list_quality_of(chosen, 3, 1).ndcg < 0.5001);
    EXPECT(list_quality_of(chosen, 3, 2).ndcg > 0.3065 &&
           list_quality_of(chosen, 3, 2).ndcg < 0.3067);
    EXPECT(list_quality_of(chosen, 2, 1).hit_rate < 1);
}
