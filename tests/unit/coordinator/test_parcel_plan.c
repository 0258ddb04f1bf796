/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/parcel_plan.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"

enum {
    LOCATIONS = 7,
    LINES = 9,
};

/* Each location is the set of lines that it has, and the result a set of locations. */
static unsigned plan(const unsigned has[LOCATIONS])
{
    struct parcel_option options[LOCATIONS * LINES];
    struct parcel_problem problem = {
        .options = options, .location_count = LOCATIONS, .line_count = LINES};
    uint32_t chosen[LOCATIONS];
    struct arena arena;
    unsigned set = 0;
    for (uint32_t i = 0; i < LOCATIONS * LINES; i++) {
        if (has[i / LINES] >> i % LINES & 1) {
            options[problem.option_count++] =
                (struct parcel_option){i / LINES, i % LINES};
        }
    }
    arena_init(&arena, NULL, 0, 0);
    for (uint32_t count = parcel_plan(&problem, &arena, LOCATIONS, chosen); count > 0;
         count--) {
        set |= 1U << chosen[count - 1];
    }
    arena_close(&arena);
    return set;
}

static unsigned covered(const unsigned has[LOCATIONS], unsigned set)
{
    unsigned lines = 0;
    for (unsigned i = 0; i < LOCATIONS; i++) {
        lines |= set >> i & 1 ? has[i] : 0;
    }
    return lines;
}

TEST(parcel_plan, the_first_location_that_has_everything_is_chosen)
{
    EXPECT_EQ(plan((unsigned[LOCATIONS]){1, 6, 7, 7}), 1U << 2);
    EXPECT_EQ(plan((unsigned[LOCATIONS]){0}), 0);
}

TEST(parcel_plan, no_smaller_set_has_every_line)
{
    struct rng rng;
    rng_init(&rng, 34);
    for (int round = 0; round < 500; round++) {
        unsigned has[LOCATIONS];
        for (unsigned i = 0; i < LOCATIONS; i++) {
            has[i] = (unsigned)rng_below(&rng, 1U << LINES);
            has[i] &= (unsigned)rng_below(&rng, 1U << LINES);
        }
        unsigned set = plan(has), all = covered(has, ~0U);
        EXPECT_EQ(covered(has, set), all);
        for (unsigned other = 0; other < 1U << LOCATIONS; other++) {
            EXPECT(covered(has, other) != all ||
                   __builtin_popcount(other) >= __builtin_popcount(set));
        }
    }
}
