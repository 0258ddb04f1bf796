/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/experiments.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define START    "'startTime': '2026-01-01T00:00:00Z', "
#define TWO      "'variants': [{'name': 'a'}, {'name': 'b'}]"
#define ONE(...) "{'experiments': [{'name': 'x', " __VA_ARGS__ "}]}"

static const int64_t START_MS = 1767225600000;
static const int64_t DAY_MS = 86400000;

TEST(experiments, a_refusal_names_the_field)
{
    static const char *const cases[][2] = {
        {ONE(TWO), "[0].start_time"},
        {ONE(START "'endTime': '2026-01-01T00:00:00Z', " TWO), "[0].end_time"},
        {ONE(START "'holdoutPercent': 100, " TWO), "[0].holdout_percent"},
        {ONE(START "'placement': 'home', " TWO), "[0].placement"},
        {ONE(START "'variants': [{'name': 'a'}]"), "[0].variants"},
        {ONE(START "'variants': [{'name': 'a'}, {'name': 'a'}]"), "[0].variants[1].name"},
        {ONE(START "'variants': [{'name': 'a'}, {'name': 'holdout'}]"),
         "[0].variants[1].name"},
        {ONE(START "'variants': [{'name': 'a'}, {'name': 'b', 'weight': 10001}]"),
         "[0].variants[1].weight"},
        {ONE(START "'variants': [{'name': 'a'}, {'name': 'b', 'placement': 'new'}]"),
         "[0].variants[1].placement"},
        {ONE(START "'variants': [{'name': 'a'}, {'name': 'b', 'promotions': ['p']}]"),
         "[0].variants[1].promotions[0]"},
        {ONE(START "'placement': 'new', " TWO
                   "}, {'name': 'y', 'placement': 'new', " START TWO),
         "[1].placement"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        EXPECT(document_from_json(cases[i][0], &problem) == NULL);
        EXPECT_STRING(problem.field + strlen("spec.experiments"), cases[i][1]);
    }
}

TEST(experiments, one_follows_another_on_a_placement)
{
    struct problem problem;
    const struct merchandising *document = document_from_json(
        ONE(START "'endTime': '2026-01-02T00:00:00Z', 'placement': 'new', " TWO "}, "
                  "{'name': 'y', 'placement': 'new', 'startTime': "
                  "'2026-01-02T00:00:00Z', " TWO),
        &problem);
    EXPECT(experiments_on(document, "new", START_MS - 1) == NULL);
    EXPECT(experiments_on(document, "similar", START_MS) == NULL);
    EXPECT_STRING(experiments_on(document, "new", START_MS)->name, "x");
    EXPECT_STRING(experiments_on(document, "new", START_MS + DAY_MS)->name, "y");
    merchandising_unpin(document);
}

TEST(experiments, the_rest_of_the_document_moves_nobody)
{
    struct problem problem;
    const struct merchandising *before = document_from_json(ONE(START TWO), &problem);
    const struct merchandising *after = document_from_json(
        "{'placements': [{'name': 'p', 'extends': 'new'}], 'experiments': [{'name': "
        "'w', " START TWO "}, {'name': 'x', 'placement': 'p', " START TWO "}]}",
        &problem);
    for (uint64_t actor = 0; actor < 100; actor++) {
        EXPECT_STRING(experiment_arm(experiments_find(after, "x"), actor)->name,
                      experiment_arm(experiments_find(before, "x"), actor)->name);
    }
    merchandising_unpin(before);
    merchandising_unpin(after);
}

TEST(experiments, a_promotion_under_test_is_for_its_variant_while_the_experiment_runs)
{
    struct problem problem;
    const struct merchandising *document = document_from_json(
        "{'promotions': [{'name': 'all', 'percent': '5'}, {'name': 'p', 'percent': "
        "'10'}], "
        "'experiments': [{'name': 'x', 'endTime': '2026-01-02T00:00:00Z', "
        "'holdoutPercent': 30, " START
        "'variants': [{'name': 'a'}, {'name': 'b', 'promotions': ['p']}]}]}",
        &problem);
    for (uint64_t actor = 0; actor < 100; actor++) {
        bool offered =
            strcmp(experiment_arm(experiments_find(document, "x"), actor)->name, "b") ==
            0;
        EXPECT_EQ(experiments_withheld(document, actor, START_MS).words[0],
                  offered ? 0 : 2);
        EXPECT_EQ(experiments_withheld(document, actor, START_MS - 1).words[0], 2);
        EXPECT_EQ(experiments_withheld(document, actor, START_MS + DAY_MS).words[0], 2);
    }
    merchandising_unpin(document);
}
