/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/rng.h"
#include "shard/ranker/upkeep.h"
#include "tests/lib/test.h"

#define MINUTE INT64_C(60000)
#define NOW    (INT64_C(1) << 40)

static struct upkeep trained_shop(void)
{
    return (struct upkeep){.now_ms = NOW,
                           .purge_ms = 60 * MINUTE,
                           .leading_ms = 60 * MINUTE,
                           .enabled = true,
                           .has_models = true,
                           .expire_ms = NOW + 50 * MINUTE,
                           .recorded = 100000,
                           .last_recorded = 100000,
                           .last_end_ms = NOW - 60 * MINUTE,
                           .last_elapsed_ms = MINUTE};
}

TEST(upkeep, a_shop_trains_when_its_history_has_grown_or_a_day_has_passed)
{
    struct upkeep shop = trained_shop();
    shop.recorded = 124999;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_WAIT);
    shop.recorded = 125000;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_TRAIN);
    shop.leading_ms = MINUTE;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_WAIT);
    shop = trained_shop();
    shop.last_end_ms = NOW - MINUTE * 60 * 24;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_WAIT);
    shop.recorded++;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_TRAIN);
}

TEST(upkeep, switched_off_it_trains_only_on_request_but_still_retires)
{
    struct upkeep shop = trained_shop();
    shop.enabled = false;
    shop.withdrawn = true;
    shop.recorded *= 2;
    shop.expire_ms = NOW + MINUTE;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_WAIT);
    shop.asked = true;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_TRAIN);
    shop.expire_ms = NOW;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_RETIRE);
}

TEST(upkeep, models_that_expired_during_an_outage_are_renewed)
{
    struct upkeep shop = trained_shop();
    shop.expire_ms = NOW - 600 * MINUTE;
    EXPECT_EQ(upkeep_next(&shop), UPKEEP_RENEW);
}

/* A week with random erasures, in which a run takes a minute. */
TEST(upkeep, no_model_outlives_an_erasure_and_there_is_no_gap)
{
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct upkeep shop = trained_shop();
        struct rng rng = {seed};
        int64_t erased_ms = 0;
        unsigned runs = 0;
        for (; shop.now_ms < NOW + MINUTE * 60 * 24 * 7;
             shop.now_ms += upkeep_period_ms(shop.purge_ms)) {
            EXPECT(shop.now_ms < shop.expire_ms);
            EXPECT(!shop.withdrawn || shop.expire_ms <= erased_ms + shop.purge_ms);
            enum upkeep_step step = upkeep_next(&shop);
            EXPECT(step != UPKEEP_RETIRE && upkeep_asks(&shop));
            shop.expire_ms =
                step != UPKEEP_WAIT ? shop.now_ms + shop.purge_ms : shop.expire_ms;
            if (step == UPKEEP_TRAIN) {
                shop.last_end_ms = shop.now_ms += MINUTE;
                shop.withdrawn = false;
                runs++;
            }
            if (!shop.withdrawn && rng_below(&rng, 1 + seed * 10) == 0) {
                shop.withdrawn = true;
                erased_ms = shop.now_ms;
            }
        }
        EXPECT(runs > 10 && runs <= 2 * 24 * 7);
    }
}
