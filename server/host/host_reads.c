/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of follower reads; host_rounds.c has the rounds that they wait for. */
#include "server/host/host_reads_private.h"
#include "shard/base/metric.h"
#include "shard/base/mutant.h"

enum {
    READS_DRIFT_SHARE = 16,
    READS_ATTEMPTS_MAX =
        3, /* forwarding and failing count as one each: two replicas are tried */
};

static struct shard_call *reads_call(const struct list *link)
{
    return LIST_ENTRY(link, struct shard_call, link);
}

/* Leaves the call half of its time for the leader. */
static uint64_t reads_half_time_us(const struct shard_call *call, struct moment now)
{
    if (call->deadline_us == 0) {
        return UINT64_MAX;
    }
    return call->deadline_us > now.monotonic_us
               ? now.monotonic_us + (call->deadline_us - now.monotonic_us) / 2
               : now.monotonic_us;
}

static bool proof_covers(const struct read_proof *proof,
                         const struct call_freshness *fresh, struct moment now)
{
    if (proof->at.index == 0 || proof->covers_us >= fresh->since_us) {
        return proof->at.index != 0;
    }
    uint64_t allowed_us = fresh->staleness_us - fresh->staleness_us / READS_DRIFT_SHARE;
    int64_t waited_ms =
        ((int64_t)now.monotonic_us - (int64_t)fresh->since_us) / MILLISECOND_US;
    return (fresh->since_us - proof->covers_us <= allowed_us &&
            now.wall_ms - waited_ms - proof->wall_ms <=
                (int64_t)(allowed_us / MILLISECOND_US)) ||
           (MUTANT(staleness_unbounded) && allowed_us > 0);
}

/* NULL: the call needs another round. */
static const struct read_proof *reads_proof(const struct shard_host *host,
                                            const struct read_shard *shard,
                                            const struct shard_call *call,
                                            struct moment now)
{
    if (!proof_covers(&shard->confirmed, &call->fresh, now)) {
        return NULL;
    }
    bool waits = shard->applied.at.index != 0 &&
                 replica_readable_index(host_replica(host, shard->shard_id)) <
                     shard->confirmed.at.index;
    return waits && proof_covers(&shard->applied, &call->fresh, now) ? &shard->applied
                                                                     : &shard->confirmed;
}

static void reads_send_to(struct shard_host *host, struct shard_call *call,
                          uint64_t node_id)
{
    call->status = STATUS_NOT_LEADER;
    call->leader_replica_id = 0;
    call->leader_node_id = node_id;
    list_append(&host->done, &call->link);
}

static void reads_fall_back(struct shard_host *host, const struct read_shard *shard,
                            struct moment now, struct shard_call *call)
{
    metric_add(METRIC_READS_FALLEN_BACK, 1);
    call->travel.leader_only = true;
    if (!call->travel.from_elsewhere) { /* else it decides the layout of the response */
        call->travel.read_index = (struct read_index){0};
    }
    if (host_replica(host, shard->shard_id) != NULL) {
        host_dispatch(host, now, call);
    } else {
        reads_send_to(host, call, shard->leader_node_id);
    }
}

/* --- Choosing a replica ---------------------------------------------------------------- */

static bool reads_local_will_do(const struct shard_host *host,
                                const struct read_shard *shard, uint64_t index,
                                struct moment now)
{
    uint64_t applied = replica_readable_index(host_replica(host, shard->shard_id));
    return applied >= index ||
           (applied != 0 && applied + READS_LAG_ENTRIES_MAX >= index &&
            now.monotonic_us >= shard->lagging_until_us);
}

/* A round ends with its fastest majority, so a node that usually responds in time will do too. */
static bool reads_remote_will_do(const struct read_shard *shard,
                                 const struct read_holder *holder, uint64_t index,
                                 struct moment now)
{
    return holder->position.replica_id != 0 &&
           holder->position.applied_index + READS_LAG_ENTRIES_MAX >= index &&
           (reads_holder_is_prompt(holder, now) ||
            holder->round >= shard->confirmed.round);
}

/* 0: no replica will do. */
static uint64_t reads_choose(const struct shard_host *host,
                             const struct read_shard *shard,
                             const struct shard_call *call, struct moment now)
{
    uint64_t index = call->travel.read_index.index, first = 0;
    for (uint32_t i = 0; i < shard->holder_count; i++) {
        const struct read_holder *holder = &shard->holders[i];
        if (holder->node_id == host->reads.node_id
                ? !reads_local_will_do(host, shard, index, now)
                : !reads_remote_will_do(shard, holder, index, now)) {
            continue;
        }
        if (first != 0 || (!call->fresh.second_choice && call->travel.attempts == 0)) {
            return holder->node_id;
        }
        first = holder->node_id;
    }
    return first;
}

static void reads_wait_here(struct shard_host *host, struct read_shard *shard,
                            struct moment now, struct shard_call *call)
{
    uint64_t half_us = reads_half_time_us(call, now);
    uint64_t most_us = now.monotonic_us + READS_PATIENCE_US;
    call->travel.due_us = half_us < most_us ? half_us : most_us;
    list_append(&shard->unapplied, &call->link);
    host->reads.unapplied_count++;
    reads_wake(host, shard);
}

static void reads_route(struct shard_host *host, struct read_shard *shard,
                        struct moment now, const struct read_proof *proof,
                        struct shard_call *call)
{
    call->travel.read_index = proof->at;
    uint64_t node_id = reads_choose(host, shard, call, now);
    if (node_id == host->reads.node_id) {
        reads_wait_here(host, shard, now, call);
    } else if (node_id != 0) {
        reads_send_to(host, call, node_id);
    } else {
        reads_fall_back(host, shard, now, call);
    }
}

/* --- Taking calls ---------------------------------------------------------------------- */

static bool reads_wanted(const struct shard_call *call)
{
    if (call->travel.from_elsewhere) {
        return call->travel.read_index.index != 0;
    }
    return call->kind == SHARD_CALL_READ && call->fresh.since_us != 0 &&
           call->at_node == 0 && call->query->at_index == 0 &&
           !call->travel.leader_only && call->travel.attempts < READS_ATTEMPTS_MAX;
}

/* reads_proof, which also asks for the round that the call or later ones need. */
static const struct read_proof *reads_proof_or_round(struct shard_host *host,
                                                     struct read_shard *shard,
                                                     const struct shard_call *call,
                                                     struct moment now)
{
    const struct read_proof *proof = reads_proof(host, shard, call, now);
    /* Renewed at half of the bound, so that a stream of stale reads never waits. */
    if (proof == NULL || shard->confirmed.covers_us + call->fresh.staleness_us / 2 <
                             call->fresh.since_us) {
        reads_want_round(host, shard, call->fresh.since_us,
                         proof != NULL ? call->fresh.staleness_us / 2 : 0);
    }
    return proof;
}

bool reads_locate(struct shard_host *host, struct moment now, struct shard_call *call,
                  uint64_t *out_node_id)
{
    struct read_shard *shard = reads_find(host, call->shard_id);
    if (shard == NULL || shard->holder_count == 0 || host->reads.stopped) {
        return true;
    }
    const struct read_proof *proof = reads_proof_or_round(host, shard, call, now);
    if (proof != NULL) {
        call->travel.read_index = proof->at;
        *out_node_id = reads_choose(host, shard, call, now);
    }
    return proof != NULL || shard->failing;
}

bool host_take_read(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct read_shard *shard =
        reads_wanted(call) ? reads_find(host, call->shard_id) : NULL;
    if (shard == NULL || shard->holder_count == 0 || host->reads.stopped) {
        return false;
    }
    if (call->travel.from_elsewhere) {
        if (!reads_local_will_do(host, shard, call->travel.read_index.index, now)) {
            return false;
        }
        host_admit(host, now, call);
        reads_wait_here(host, shard, now, call);
        return true;
    }
    /* A reader is in no majority, so only a round that asks all holders finds that it is silent. */
    const struct read_holder *first = &shard->holders[0];
    if (call->fresh.second_choice && first->reader &&
        first->node_id != host->reads.node_id && first->probe_round == 0) {
        shard->survey_us = 0;
        reads_want_round(host, shard, now.monotonic_us - 1, 0);
    }
    const struct read_proof *proof = reads_proof_or_round(host, shard, call, now);
    if (proof == NULL && shard->failing) {
        metric_add(METRIC_READS_FALLEN_BACK, 1);
        return false;
    }
    host_admit(host, now, call);
    if (proof != NULL) {
        reads_route(host, shard, now, proof, call);
    } else {
        call->travel.due_us = reads_half_time_us(call, now);
        list_append(&shard->unconfirmed, &call->link);
        reads_wake(host, shard);
    }
    return true;
}

/* The leader needs a majority too. It is the better bet only if it responds and the others do not,
 * as when this node is cut off from them alone. */
static bool reads_leader_is_sooner(const struct shard_host *host,
                                   const struct read_shard *shard)
{
    for (uint32_t i = 0; i < shard->holder_count && shard->asking; i++) {
        const struct read_holder *holder = &shard->holders[i];
        if (holder->round == shard->newest.round && holder->position.leads &&
            holder->node_id != host->reads.node_id) {
            return true;
        }
    }
    return false;
}

void reads_route_confirmed(struct shard_host *host, struct read_shard *shard,
                           struct moment now)
{
    bool leader_is_sooner = reads_leader_is_sooner(host, shard);
    for (struct list *link = shard->unconfirmed.next, *next; link != &shard->unconfirmed;
         link = next) {
        struct shard_call *call = reads_call(link);
        const struct read_proof *proof = reads_proof(host, shard, call, now);
        next = link->next;
        if (proof != NULL) {
            list_remove(link);
            reads_route(host, shard, now, proof, call);
        } else if (shard->failing ||
                   (leader_is_sooner && now.monotonic_us >= call->travel.due_us)) {
            list_remove(link);
            reads_fall_back(host, shard, now, call);
        }
    }
}

/* --- Serving --------------------------------------------------------------------------- */

static void reads_serve(struct shard_host *host, struct read_shard *shard,
                        struct moment now, const struct host_search_offer *offer,
                        struct shard_call *call)
{
    size_t bytes = call->queued_bytes;
    if (offer != NULL && call->query->kind == REPLICA_QUERY_SEARCH &&
        offer->take(offer->context, call, host->reads.unapplied_count)) {
        host->queued_bytes -= bytes;
        host->call_count--;
    } else if (!host_read_at(host, now, call)) {
        reads_fall_back(host, shard, now, call);
    }
}

/* True: entries were applied. */
static bool reads_catch_up(struct shard_host *host, const struct read_shard *shard,
                           struct moment now)
{
    struct host_shard *local = host_find(host, shard->shard_id);
    uint64_t before = local != NULL ? replica_readable_index(local->replica) : 0;
    const struct read_index *furthest = NULL;
    for (struct list *link = shard->unapplied.next; link != &shard->unapplied;
         link = link->next) {
        const struct read_index *at = &reads_call(link)->travel.read_index;
        furthest = furthest == NULL || at->index > furthest->index ? at : furthest;
    }
    if (before == 0 || furthest == NULL || furthest->index <= before) {
        return false;
    }
    replica_learn_commit(local->replica, now, furthest);
    host_stepped(host, local, now);
    return replica_applied_index(local->replica) != before;
}

bool host_serve_reads(struct shard_host *host, struct moment now,
                      const struct host_search_offer *offer)
{
    bool applied = false;
    for (struct list *busy = host->reads.busy.next;
         busy != &host->reads.busy && host->reads.unapplied_count > 0;
         busy = busy->next) {
        struct read_shard *shard = LIST_ENTRY(busy, struct read_shard, busy);
        const struct replica *replica = host_replica(host, shard->shard_id);
        applied |= reads_catch_up(host, shard, now);
        for (struct list *link = shard->unapplied.next, *next; link != &shard->unapplied;
             link = next) {
            struct shard_call *call = reads_call(link);
            uint64_t index = replica_readable_index(replica);
            bool reached = index >= call->travel.read_index.index;
            next = link->next;
            if (!reached && index != 0 && now.monotonic_us < call->travel.due_us &&
                !host->reads.stopped) {
                continue;
            }
            list_remove(link);
            host->reads.unapplied_count--;
            if (reached) {
                reads_serve(host, shard, now, offer, call);
            } else {
                shard->lagging_until_us = now.monotonic_us + READS_LAGGING_US;
                reads_fall_back(host, shard, now, call);
            }
        }
    }
    return applied;
}

static uint64_t reads_first_due_us(const struct list *calls, uint64_t due_us)
{
    for (const struct list *link = calls->next; link != calls; link = link->next) {
        uint64_t call_us = reads_call(link)->travel.due_us;
        due_us = call_us < due_us ? call_us : due_us;
    }
    return due_us;
}

uint64_t reads_calls_due_us(const struct shard_host *host, const struct read_shard *shard)
{
    uint64_t due_us = reads_first_due_us(&shard->unapplied, UINT64_MAX);
    return reads_leader_is_sooner(host, shard)
               ? reads_first_due_us(&shard->unconfirmed, due_us)
               : due_us;
}
