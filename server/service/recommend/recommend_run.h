/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Drives one recommendation: its flow lives on one loop (its home), whose degree table it
 * ranks by; questions go to the shards' loops and come back as tasks. A shard that answers
 * after the reply finds the run's memory still there: it goes with the last answer.
 */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RUN_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RUN_H

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/pipeline/flow.h"
#include "server/runtime/runtime.h"
#include "server/service/call/edge.h"
#include "server/service/recommend/recommend_admission.h"

struct recommend_run {
    struct edge edge; /* rpc is NULL inside a batch */
    const void *request;
    const struct rpc_call *caller; /* inside a batch, its stream's; until `finish` */
    struct recommend_plan
        plan;         /* a document in it is a reference that the run releases */
    bool wants_fresh; /* it says `strong`, or its stream bears a session token */
    bool repeatable;  /* `finish` calls recommend_responds, so it may wait for a split */
    /* Both on the home loop, once each. The answer is there; answers that come later are
     * still written into the run's memory. */
    void (*finish)(struct recommend_run *run);
    /* Nobody touches the run any more: its memory may go. */
    void (*leave)(struct recommend_run *run);
    /* Takes the items of a large response, on any thread. Nothing else may use it meanwhile.
     * NULL: `finish` builds no response. */
    struct arena *items_arena;
    struct recommend_run *next; /* of those that start together; NULL: the last */

    unsigned home;
    struct recommend_flow flow;
    struct recommend_prices *prices; /* NULL: list prices */
    Souk__V1__RecommendedItem *
        *items;                 /* of a large response, built by a job; else NULL */
    struct answer_head *record; /* likewise, for ExplainAnswer, until the ring takes it */
    struct runtime_task step;   /* its start, or a tick */
    bool ticks;                 /* `step` is posted for a tick */
    bool working;               /* a job has the flow */
    struct runtime_job job;
    struct runtime_task job_back;
    enum status job_status;
    struct arena job_arena; /* the flow's, while it is paused */
    struct runtime_timer timer;
    uint64_t hedge_us;     /* when the next question is late */
    struct arena hedges;   /* apart: a batch has no room for those of all its runs */
    struct arena requests; /* of the parts of bundles */
    unsigned asks_open;    /* home loop only */
    bool finished;
    bool met_split;                       /* a shard that it asked was retired */
    bool outlasted_split;                 /* the shards that it missed serve again */
    struct recommend_question *questions; /* all that were asked, newest first */
    struct recommend_bundle *bundles;     /* likewise, the calls to several shards */
    struct recommend_question *spare;     /* of slices that are over, to be used again */
    struct recommend_admission admission;
    struct gate_ticket scan;
    uint32_t scan_round; /* the flow's round that the ticket is for */
};

/* The runs lie in memory that is theirs until `leave`, filled up to `next`. Those of a chain
 * share one loop, one hand-over to it, and the turns of the shards they ask: a batch costs
 * each of its questions far less than a call of its own. */
void recommend_run_start(struct recommend_run *first);

/* Whether the answer is empty because a split has paused every SKU shard. */
bool recommend_split_hid_all(const struct recommend_run *run);

#endif
