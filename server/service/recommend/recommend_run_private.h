/* SPDX-License-Identifier: Apache-2.0 */
/* What a run and its hedges share; stays in this folder. */
#ifndef SOUK_SERVER_SERVICE_RECOMMEND_RUN_PRIVATE_H
#define SOUK_SERVER_SERVICE_RECOMMEND_RUN_PRIVATE_H

#include "server/service/recommend/recommend_run.h"

/* One ask on its way. */
struct recommend_question {
    struct recommend_question *older;
    struct recommend_run *run;
    const struct recommend_ask *ask;
    struct shard_call call;
    struct runtime_task back;
    struct arena arena; /* the shard's loop may be another thread than ours */
    struct replica_query query;
    struct replica_answer answer;
    bool ended;
    enum status failed; /* how it ended; OK: it has not, or with an answer */
    /* When to look whether another replica is to be asked, too; 0: not any more. */
    uint64_t hedge_us;
    uint64_t node_id; /* that answered for its shard last, and so probably has it; or 0 */
    bool hedged;      /* another replica is being found, or asked */
    struct recommend_question *late; /* of one that asks it: who was late; else NULL */
    /* Not NULL: it was never sent, and stands for a part of this bundle that is late. */
    const struct recommend_bundle *bundle;
};

/* How long a question waits before it looks whether its shard is led. */
#define RECOMMEND_LOOK_US          20000
#define RECOMMEND_ANSWER_BYTES_MAX (32 << 20) /* of one call */

/* For use on that loop only. */
struct recommend_tables recommend_loop_tables(const struct service *service,
                                              unsigned loop);
/* Starts the flow. With another status than OK, the run ends at once. */
void recommend_run_begin(struct recommend_run *run, enum status admitted,
                         struct moment now);
struct hedge *recommend_run_hedge(const struct recommend_run *run);
struct call_freshness recommend_ask_freshness(const struct recommend_run *run,
                                              const struct recommend_ask *ask);
/* Whether the node that has the ask is another one, and has fallen silent. */
bool recommend_ask_unheard(const struct recommend_run *run,
                           const struct recommend_ask *ask, uint64_t node_id,
                           struct moment now);
/* Whether a slow node is worth a share of the hedge budget for this ask. */
bool recommend_ask_hedges(const struct recommend_run *run,
                          const struct recommend_ask *ask);
/* Between steps: a run that has no room for another ends as OVERLOADED. */
void recommend_run_check_memory(struct recommend_run *run);
/* Asks one shard with a call of its own. */
void recommend_run_send(struct recommend_run *run, const struct recommend_ask *ask,
                        struct moment now);
/* Asks another replica for a part of a bundle that is late. */
void recommend_run_hedge_part(struct recommend_run *run,
                              const struct recommend_bundle *bundle,
                              const struct recommend_ask *ask, struct moment now);

/* recommend_bundle.c: sends alike asks (recommend_flow_next_alike), with one call per node where it
 * can; hedges the bundles that are late; frees them all. */
void recommend_bundles_send(struct recommend_run *run, const struct recommend_ask *asks,
                            uint32_t count, struct moment now);
void recommend_bundles_look_late(struct recommend_run *run, struct moment now);
void recommend_bundles_close(struct recommend_run *run);

/* Asks the same again of another node's replica, which answers from that index on; with 0
 * for both, of the second choice among the replicas. False: it could not be sent. */
bool recommend_run_ask_again(struct recommend_question *late, uint64_t node_id,
                             uint64_t index);
/* No other replica could be asked: if the question has failed by now, the flow is told. */
void recommend_run_unhedged(struct recommend_question *late, struct moment now);
/* After something that a run waited for is back: what comes next. The run may be gone. */
void recommend_run_go_on(struct recommend_run *run, struct moment now);

/* recommend_job.c: does the work that the flow has paused for, and resumes it. */
void recommend_job_work(struct recommend_run *run);
/* Calls `finish` once the prices are known; if the items are large, a job builds them first. */
void recommend_job_finish(struct recommend_run *run);

/* recommend_hedge.c: finds out from which index on a replica may answer, and which is to. */
void recommend_hedge_begin(struct recommend_question *late, struct moment now);

/* recommend_split.c: goes on to the prices, after waiting for a split that the flow missed shards by. */
void recommend_split_finish(struct recommend_run *run, struct moment now);

#endif
