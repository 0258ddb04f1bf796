/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A question whose node is late, asked of another replica of the shard. That one may know less
 * than the late one, so all replicas are asked at first how far their logs go: a majority's
 * answer says from which index on no answer is older than the leader's would have been
 * (server/host/quorum_index.h). The question waits for that index where it is asked: in vain, if
 * a leader fell silent before it told of its last commit, until there is another one.
 *
 *     the replica here tells the members --> all others are asked --> a majority --> asked again
 *
 * That is the way at feature level 1 and while a shard has no leader. Otherwise the request's own
 * ReadIndex round (server/host/host_reads.h) serves the hedge too, also on a node without a replica.
 *
 * On the home loop of its run. Whatever fails is the end of it: the late node may answer yet.
 */
#include "server/host/quorum_index.h"
#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_run_private.h"

struct hedge_look {
    struct recommend_hedge *hedge;
    uint64_t node_id;
    struct shard_call call;
    struct runtime_task back;
    struct replica_query query;
    struct replica_answer answer;
    struct replica_status status; /* a copy, which outlives the arena */
    struct arena arena;
};

struct recommend_hedge {
    struct recommend_question *late;
    uint64_t late_node; /* that led, for all that is known here */
    struct hedge_look here;
    struct hedge_look *others;
    uint32_t other_count;
    uint32_t open;
    bool over;
};

static void hedge_end(struct recommend_hedge *hedge, struct moment now)
{
    if (!hedge->over) {
        hedge->over = true;
        recommend_run_unhedged(hedge->late, now);
    }
}

static void hedge_look_done(struct shard_call *call)
{
    struct hedge_look *look = CONTAINER_OF(call, struct hedge_look, call);
    const struct recommend_run *run = look->hedge->late->run;
    runtime_post(run->edge.service->runtime, run->home, &look->back);
}

/* How far is the replica on that node? */
static void hedge_ask(struct recommend_hedge *hedge, struct hedge_look *look,
                      uint64_t node_id,
                      void (*back)(struct runtime_task *, struct moment))
{
    const struct recommend_question *late = hedge->late;
    struct recommend_run *run = late->run;
    look->hedge = hedge;
    look->node_id = node_id;
    look->back.run = back;
    look->query = (struct replica_query){.kind = REPLICA_QUERY_STATUS};
    arena_init(&look->arena, NULL, 0, 0);
    shard_call_init_read(&look->call, late->call.shard_id, &look->query, &look->answer);
    look->call.at_node = node_id;
    look->call.arena = &look->arena;
    look->call.deadline_us = late->ask->deadline_us;
    look->call.done = hedge_look_done;
    if (runtime_submit(run->edge.service->runtime, &look->call) == STATUS_OK) {
        hedge->open++;
        run->asks_open++;
    }
}

static void hedge_look_end(struct hedge_look *look)
{
    if (look->call.status == STATUS_OK) {
        look->status = *look->answer.replica;
    }
    arena_close(&look->arena);
}

/* Reads only the copy that hedge_look_end makes: a call in flight belongs to its shard's loop. */
static bool hedge_heard(const struct hedge_look *look)
{
    return look->status.replica_id != 0;
}

/* The one that has applied most; this node's of equal ones; not the late one's. Only a
 * search is worth the way to another node. */
static const struct hedge_look *hedge_choose(const struct recommend_hedge *hedge)
{
    const struct hedge_look *best = NULL;
    uint32_t others = hedge->late->ask->kind == RECOMMEND_SEARCH ? hedge->other_count : 0;
    for (uint32_t i = 0; i <= others; i++) {
        const struct hedge_look *look = i == 0 ? &hedge->here : &hedge->others[i - 1];
        if (hedge_heard(look) && look->node_id != hedge->late_node &&
            (best == NULL || look->status.applied_index > best->status.applied_index)) {
            best = look;
        }
    }
    return best;
}

static bool hedge_is_needless(const struct recommend_hedge *hedge)
{
    const struct recommend_question *late = hedge->late;
    return late->run->finished || (late->ended && late->failed == STATUS_OK);
}

/* As soon as a majority has told how far it is. */
static void hedge_look_on(struct recommend_hedge *hedge, struct moment now)
{
    const struct replica_status *heard[RAFT_MEMBERS_MAX + 1];
    uint32_t count = 0;
    uint64_t index;
    if (hedge->over) {
        return;
    }
    if (hedge_is_needless(hedge)) {
        hedge_end(hedge, now);
        return;
    }
    heard[count++] = &hedge->here.status;
    for (uint32_t i = 0; i < hedge->other_count; i++) {
        if (hedge_heard(&hedge->others[i])) {
            heard[count++] = &hedge->others[i].status;
        }
    }
    const struct hedge_look *best = hedge_choose(hedge);
    if (best != NULL && quorum_index(heard, count, &index) &&
        recommend_run_ask_again(hedge->late, best->node_id, index)) {
        hedge->over = true;
    } else if (hedge->open == 0) {
        hedge_end(hedge, now);
    }
}

static void hedge_other_back(struct runtime_task *task, struct moment now)
{
    struct hedge_look *look = CONTAINER_OF(task, struct hedge_look, back);
    struct recommend_hedge *hedge = look->hedge;
    struct recommend_run *run = hedge->late->run;
    hedge->open--;
    run->asks_open--;
    hedge_look_end(look);
    hedge_look_on(hedge, now);
    recommend_run_go_on(run, now);
}

static uint64_t hedge_leader_node(const struct replica_status *status)
{
    const struct raft_member *leader =
        raft_members_find(&status->members, status->leader_replica_id);
    return leader != NULL ? leader->node_id : 0;
}

static void hedge_here_back(struct runtime_task *task, struct moment now)
{
    struct hedge_look *here = CONTAINER_OF(task, struct hedge_look, back);
    struct recommend_hedge *hedge = here->hedge;
    struct recommend_run *run = hedge->late->run;
    const struct raft_members *members = &here->status.members;
    hedge->open--;
    run->asks_open--;
    hedge_look_end(here);
    if (hedge_is_needless(hedge) || !hedge_heard(here) || members->count < 2) {
        hedge_end(hedge, now);
        recommend_run_go_on(run, now);
        return;
    }
    hedge->late_node = hedge_leader_node(&here->status);
    hedge->others = arena_zalloc(&run->hedges, members->count * sizeof *hedge->others);
    for (uint32_t i = 0; i < members->count && hedge->others != NULL; i++) {
        if (members->member[i].node_id != here->node_id) {
            hedge_ask(hedge, &hedge->others[hedge->other_count++],
                      members->member[i].node_id, hedge_other_back);
        }
    }
    hedge_look_on(hedge, now);
    recommend_run_go_on(run, now);
}

/* Stock that need not be verified may be as this node knows it; but not for the bearer of a
 * session token, and consent never is. */
static bool hedge_any_copy_will_do(const struct recommend_question *late)
{
    const struct recommend_run *run = late->run;
    return late->ask->table == SHARD_MAP_SKU &&
           run->plan.stock != RECOMMEND_STOCK_VERIFIED && run->edge.seen == NULL &&
           !run->wants_fresh &&
           runtime_standing(run->edge.service->runtime, late->call.shard_id) ==
               REPLICA_ORPHANED;
}

static bool hedge_has_read_index(const struct recommend_question *late)
{
    struct runtime *runtime = late->run->edge.service->runtime;
    return runtime_has_follower_reads(runtime, late->call.shard_id) &&
           runtime_standing(runtime, late->call.shard_id) != REPLICA_ORPHANED;
}

void recommend_hedge_begin(struct recommend_question *late, struct moment now)
{
    struct recommend_run *run = late->run;
    if (hedge_any_copy_will_do(late)) {
        late->hedged =
            recommend_run_ask_again(late, run->edge.service->options.node_id, 1);
        return;
    }
    if (hedge_has_read_index(late)) {
        late->hedged = recommend_run_ask_again(late, 0, 0);
        return;
    }
    struct recommend_hedge *hedge = arena_zalloc(&run->hedges, sizeof *hedge);
    if (hedge == NULL) {
        return;
    }
    hedge->late = late;
    late->hedged = true;
    hedge_ask(hedge, &hedge->here, run->edge.service->options.node_id, hedge_here_back);
    if (hedge->open == 0) {
        hedge_end(hedge, now);
    }
}
