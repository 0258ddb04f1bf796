/* SPDX-License-Identifier: Apache-2.0 */
#include "server/training/training.h"

#include <stdlib.h>

#include "server/training/sorted_history.h"
#include "shard/ranker/boost.h"
#include "shard/ranker/promotion.h"
#include "shard/ranker/spread.h"

enum {
    /* The indexes move on in so many steps, so an example's evidence may be a little old. */
    REPLAY_STEPS = 32,
};

static const double replay_share = 0.6; /* of a run's time */

static const struct task_row {
    enum placement_name placement;
    uint32_t examples_max;
} task_rows[RANKER_TASKS] = {
    [RANKER_SESSION] = {PLACEMENT_SESSION, 30000},
    [RANKER_FOR_YOU] = {PLACEMENT_FOR_YOU, 8000},
    [RANKER_DISCOVERY] = {PLACEMENT_FOR_YOU, 8000},
};

/* The examples of all tasks are kept together, but one task is boosted at a time. */
_Static_assert((FEATURES * (RERANK_SESSION_ROWS + FOREST_ROWS_MAX) +
                DATASET_ROW_BYTES * FOREST_ROWS_MAX) *
                       TRAINING_EXAMPLES_MIN <=
                   TRAINING_EXAMPLE_BYTES_MIN,
               "the fewest examples fit");

struct run {
    const struct training_options *options;
    struct training_result *results;
    struct occasions occasions;
    struct dataset training[RANKER_TASKS];
    struct dataset held_out[RANKER_TASKS];
    struct shown_counts popular[RANKER_TASKS];
};

static enum status run_proceed(const struct run *run, double done)
{
    return run->options->proceed(run->options->context, done) ? STATUS_OK
                                                              : STATUS_CANCELLED;
}

static void run_plan(struct run *run, const struct sample *sample)
{
    uint32_t limits[RANKER_TASKS];
    bool sorted = sample_is_sorted_by_item(sample, &run->options->rules);
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        bool learned =
            run->options->placements->placements[task_rows[task].placement].learned;
        uint64_t fitting = run->options->example_bytes / RANKER_TASKS /
                           DATASET_ROW_BYTES / rerank_pool_max(task);
        fitting = fitting > TRAINING_EXAMPLES_MIN ? fitting : TRAINING_EXAMPLES_MIN;
        limits[task] = !learned ? 0
                       : fitting < task_rows[task].examples_max
                           ? (uint32_t)fitting
                           : task_rows[task].examples_max;
        run->results[task] = (struct training_result){
            .outcome = learned ? TRAINING_TOO_LITTLE_HISTORY : TRAINING_EXPLICIT_WEIGHTS};
        if (sorted && learned && task != RANKER_SESSION) {
            limits[task] = 0;
            run->results[task].outcome = TRAINING_SORTED_HISTORY;
        }
    }
    run->occasions = occasions_choose(sample, &run->options->rules, limits);
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        uint32_t rows = run->occasions.task_counts[task] * rerank_pool_max(task);
        dataset_init(&run->training[task], rows);
        dataset_init(&run->held_out[task], rows);
        run->held_out[task].catalogue = sample->skus.count;
    }
}

/* An example without a chosen candidate teaches nothing, but it counts as a miss. */
static enum status run_example(struct run *run, struct past_shop *shop,
                               const struct occasion *occasion)
{
    struct training_result *result = &run->results[occasion->task];
    struct past_request request;
    if (run->occasions.task_counts[occasion->task] < TRAINING_EXAMPLES_MIN) {
        result->held_out_examples += occasion->held_out;
        result->training_examples += !occasion->held_out;
        return STATUS_OK;
    }
    TRY(past_shop_ask(shop, occasion, &request));
    if (request.targets == 0) {
        return STATUS_OK;
    }
    if (occasion->held_out) {
        result->held_out_examples++;
        result->popularity.ndcg += request.popularity.ndcg;
        result->popularity.hit_rate += request.popularity.hit_rate;
        for (uint32_t i = 0; i < request.popular.item_count; i++) {
            shown_counts_add(&run->popular[occasion->task],
                             request.popular.items[i].sku_hash);
        }
    } else {
        result->training_examples++;
    }
    if (occasion->held_out || request.hits > 0) {
        dataset_add(occasion->held_out ? &run->held_out[occasion->task]
                                       : &run->training[occasion->task],
                    &request.rows, occasion->held_out ? request.items : NULL,
                    request.chosen, request.targets);
    }
    return STATUS_OK;
}

static enum status run_replay(struct run *run, struct past_shop *shop)
{
    const struct occasions *occasions = &run->occasions;
    for (size_t i = 0; i < occasions->count; i++) {
        const struct occasion *occasion = &occasions->items[i];
        double done = replay_share * (double)i / (double)occasions->count;
        bool step = i % (occasions->count / REPLAY_STEPS + 1) == 0;
        for (size_t actor = 0;
             step && !past_shop_advance(shop, occasion->at_ms, &actor);) {
            TRY(run_proceed(run, done));
        }
        TRY(run_example(run, shop, occasion));
        TRY(run_proceed(run, done));
    }
    return STATUS_OK;
}

static void run_judge(const struct run *run, enum ranker_task task)
{
    static const struct forest hand_set;
    const struct dataset *held_out = &run->held_out[task];
    const struct forest *previous = run->options->current->forests[task];
    struct training_result *result = &run->results[task];
    result->popularity.ndcg /= result->held_out_examples;
    result->popularity.hit_rate /= result->held_out_examples;
    if (task == RANKER_DISCOVERY) {
        forest_spread(&result->forest, held_out,
                      run->options->plan->feature_level >= FEATURE_LEVEL_4
                          ? FEATURE_CLOSENESS
                          : FEATURE_AFFINITY,
                      result->popularity);
    }
    const struct comparison both = dataset_compare(held_out, &result->forest, &hand_set);
    result->trained = both.first;
    result->hand_set = both.second;
    if (previous != NULL) {
        result->previous = dataset_compare(held_out, previous, &hand_set).first;
    }
    result->objection =
        ranking_objection(task, &both, result->popularity, result->previous);
    result->outcome = result->objection == NULL ? TRAINING_PROMOTED : TRAINING_NOT_BETTER;
}

static enum status run_fit(struct run *run, enum ranker_task task)
{
    struct training_result *result = &run->results[task];
    enum status status = STATUS_OK;
    if (result->training_examples + result->held_out_examples < TRAINING_EXAMPLES_MIN ||
        result->held_out_examples == 0) {
        return STATUS_OK;
    }
    struct boost *boost = boost_new(&run->training[task], task, &result->forest);
    for (unsigned trees = 0; status == STATUS_OK && boost_step(boost); trees++) {
        status = run_proceed(run, replay_share +
                                      (1 - replay_share) *
                                          (task + (double)trees / FOREST_TREES_MAX) /
                                          RANKER_TASKS);
    }
    boost_free(boost);
    TRY(status);
    run_judge(run, task);
    return STATUS_OK;
}

enum status training_run(const struct sample *sample,
                         const struct training_options *options,
                         struct training_result out[static RANKER_TASKS])
{
    struct run run = {.options = options, .results = out};
    run_plan(&run, sample);
    struct past_shop *shop =
        past_shop_new(sample, &options->rules, options->settings, options->plan);
    enum status status = run_replay(&run, shop);
    past_shop_free(shop);
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        shown_counts_finish(&run.popular[task], sample->skus.count,
                            &out[task].popularity);
        status = status == STATUS_OK ? run_fit(&run, task) : status;
        dataset_close(&run.training[task]);
        dataset_close(&run.held_out[task]);
    }
    free(run.occasions.items);
    return status;
}
