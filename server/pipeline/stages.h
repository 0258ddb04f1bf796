/* SPDX-License-Identifier: Apache-2.0 */
/* The table of stages, and the struct that holds their outputs. */
#ifndef SOUK_SERVER_PIPELINE_STAGES_H
#define SOUK_SERVER_PIPELINE_STAGES_H

#include "server/pipeline/answer.h"
#include "server/pipeline/budget.h"
#include "server/pipeline/catalogue.h"
#include "server/pipeline/facets.h"
#include "server/pipeline/fetch.h"
#include "server/pipeline/pooling.h"
#include "server/pipeline/recounts.h"
#include "server/pipeline/slots.h"

/* The stages of a group run in the table's order. schedule.c chooses what follows a group. */
enum stage_group {
    GROUP_PREPARE,   /* once */
    GROUP_RETRIEVE,  /* per tier, and again to widen its lists */
    GROUP_CHECK,     /* per batch of candidates */
    GROUP_SELECT,    /* likewise, once nothing more is fetched for the batch */
    GROUP_ON_DEMAND, /* each stage is a group of its own */
};

/*
 * X(name, group, phase, inputs). Stage `name` keeps its outputs in `struct stage_name` and is
 * implemented by `stage_name_ops`. The phase sets the deadline of its rounds. Each IN(x) sets the
 * struct's pointer `x` to an earlier stage or to the loop's `tier` or `batch`. Only `plan` is not
 * const: the first stages amend it.
 */
/* clang-format off */
#define STAGE_TABLE(X, IN) \
    X(context,     PREPARE,   CONTEXT,   IN(plan)) \
    X(fallback,    PREPARE,   CONTEXT,   IN(context)) \
    X(enrollment,  PREPARE,   CONTEXT,   IN(context) IN(plan)) \
    X(history,     PREPARE,   CONTEXT,   IN(context) IN(fallback)) \
    X(preferences, PREPARE,   CONTEXT,   IN(context) IN(fallback)) \
    X(pooling,     PREPARE,   CONTEXT,   IN(history) IN(plan) IN(tables)) \
    X(seeds,       PREPARE,   CONTEXT,   IN(pooling)) \
    X(targeting,   PREPARE,   CONTEXT,   IN(fallback) IN(history) IN(preferences) \
                                         IN(plan)) \
    X(exclusions,  PREPARE,   CONTEXT,   IN(history) IN(seeds)) \
    X(exploration, PREPARE,   CONTEXT,   IN(seeds) IN(targeting) IN(exclusions)) \
    X(references,  PREPARE,   CONTEXT,   IN(seeds) IN(targeting) IN(exploration)) \
    X(tokens,      RETRIEVE,  TOKENS,    IN(tier) IN(seeds)) \
    X(search,      RETRIEVE,  SEARCH,    IN(tier) IN(history) IN(seeds) IN(exclusions) \
                                         IN(tokens)) \
    X(merge,       RETRIEVE,  MERGE,     IN(tier) IN(search)) \
    X(lists,       RETRIEVE,  SEARCH,    IN(search) IN(merge)) \
    X(matches,     RETRIEVE,  LOOKUP,    IN(tier) IN(history) IN(preferences) IN(merge)) \
    X(survey,      RETRIEVE,  LOOKUP,    IN(exclusions)) \
    X(listing,     RETRIEVE,  LOOKUP,    IN(targeting) IN(matches) IN(survey)) \
    X(recounts,    RETRIEVE,  LOOKUP,    IN(listing)) \
    X(facets,      RETRIEVE,  MERGE,     IN(listing) IN(recounts)) \
    X(candidates,  RETRIEVE,  MERGE,     IN(tier) IN(history) IN(seeds) IN(exclusions) \
                                         IN(search) IN(lists) IN(matches) IN(listing)) \
    X(stock,       CHECK,     RANK,      IN(batch) IN(targeting) IN(references) \
                                         IN(candidates)) \
    X(products,    CHECK,     LOOKUP,    IN(exclusions) IN(stock)) \
    X(impressions, CHECK,     LOOKUP,    IN(history) IN(targeting) IN(stock)) \
    X(match,       CHECK,     RANK,      IN(preferences) IN(targeting) IN(stock)) \
    X(upsell,      CHECK,     RANK,      IN(seeds) IN(stock)) \
    X(verdicts,    CHECK,     RANK,      IN(batch) IN(preferences) IN(targeting) \
                                         IN(stock) IN(products) IN(impressions) \
                                         IN(match) IN(upsell)) \
    X(pins,        CHECK,     RANK,      IN(targeting) IN(exclusions) IN(candidates) \
                                         IN(stock) IN(products) IN(verdicts) \
                                         IN(exploration)) \
    X(selection,   SELECT,    RANK,      IN(targeting) IN(products) IN(verdicts) \
                                         IN(pins)) \
    X(pushdown,    ON_DEMAND, ELIGIBLE,  IN(preferences) IN(targeting) IN(products) \
                                         IN(upsell) IN(selection)) \
    X(eligible,    ON_DEMAND, ELIGIBLE,  IN(tier) IN(candidates) IN(pushdown)) \
    X(fetch,       ON_DEMAND, ELIGIBLE,  IN(candidates) IN(pins) IN(pushdown)) \
    X(catalogue,   ON_DEMAND, CATALOGUE, IN(selection) IN(pushdown)) \
    X(slots,       ON_DEMAND, RANK,      IN(history) IN(targeting) IN(exclusions) \
                                         IN(stock) IN(products) IN(impressions)) \
    X(answer,      ON_DEMAND, DONE,      IN(history) IN(enrollment) IN(seeds) \
                                         IN(targeting) IN(exclusions) IN(candidates) \
                                         IN(pins) IN(selection) IN(eligible))
/* clang-format on */
#define STAGE_NO_INPUT(name)

enum stage_id {
#define STAGE_ID(name, group, phase, inputs) STAGE_##name,
    STAGE_TABLE(STAGE_ID, STAGE_NO_INPUT)
#undef STAGE_ID
    STAGES,
};

#define STAGE_OPS(name, group, phase, inputs)                                            \
    extern const struct stage_ops stage_##name##_ops;
/* In a unity build, a stage's definition may precede this declaration. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wredundant-decls"
STAGE_TABLE(STAGE_OPS, STAGE_NO_INPUT)
#pragma GCC diagnostic pop
#undef STAGE_OPS

/* What the loop calls next of the current stage. */
enum stage_call {
    STAGE_CALL_START,
    STAGE_CALL_RESUME,
    STAGE_CALL_NONE,
};

/* No stage sees this struct. It points into itself, so it must not move once it has started. */
struct recommend_flow {
    /* The result once the flow is done, together with `answer`. */
    enum status
        status; /* OK, COVERAGE_BELOW_MINIMUM, TOO_LARGE (arena), QUANTITY_OVERFLOW (a
                         * faulty peer), or that of an abort */
    struct coverage coverage;
    struct slice location_missing; /* one of the plan's that does not exist; or empty */
    bool channel_unserved;         /* no location serves the plan's channel */

    /* The loop's own state. */
    struct recommend_plan plan;
    struct recommend_tables tables;
    struct stage_env env;
    struct budget budget;
    struct tier tier;
    struct candidate_batch batch;
    bool exclusions_relaxed; /* what only the placement excludes has been queued */
    bool siblings_queued;    /* so have the other variants of the shown products */
    bool fetch_waits;        /* for the search that is being repeated without lists */
    bool cut_short;          /* the time, the batches or the scan ran out */
    enum stage_id stage;
    enum stage_call call;
    bool paused;
    enum status work_status;
    uint32_t round;
    uint32_t asks_stamped; /* of the round: with a deadline, handed out, not answered */
    uint32_t asks_sent;
    uint32_t asks_open;

#define STAGE_MEMBER(name, group, phase, inputs) struct stage_##name name;
    STAGE_TABLE(STAGE_MEMBER, STAGE_NO_INPUT)
#undef STAGE_MEMBER
};

#endif
