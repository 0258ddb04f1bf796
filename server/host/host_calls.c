/* SPDX-License-Identifier: Apache-2.0 */
/* Calls of a shard_host, from their submitter to its replicas and back. */
#include "server/host/shard_host_private.h"
#include "shard/base/assert.h"
#include "shard/base/metric.h"
#include "shard/replica/replica_job.h"

/* Who leads: of a full disk, too, for another one may soon. */
static bool host_names_leader(const struct shard_call *call)
{
    return call->status == STATUS_NOT_LEADER || call->status == STATUS_DISK_FULL;
}

static void host_end_call(struct shard_host *host, struct shard_call *call)
{
    struct host_shard *shard =
        host_names_leader(call) ? host_find(host, call->shard_id) : NULL;
    call->leader_replica_id = 0;
    call->leader_node_id = 0;
    if (shard != NULL && !replica_is_single(shard->replica)) {
        call->leader_replica_id = replica_leader(shard->replica);
        call->leader_node_id = replica_node_of(shard->replica, call->leader_replica_id);
    }
    list_append(&host->done, &call->link);
}

/* Takes back what a replica has finished. */
void host_harvest(struct shard_host *host, struct host_shard *shard)
{
    struct replica_proposal *proposal;
    while ((proposal = replica_done_proposal(shard->replica)) != NULL) {
        struct shard_call *call =
            CONTAINER_OF(proposal, struct shard_call, work.proposal);
        call->status = proposal->status;
        call->stamp = proposal->stamp;
        call->appended_count = proposal->appended_count;
        call->decided_count = proposal->decided_count;
        if (call->decided_count > 0) {
            timeline_mark(call->timeline, TIMELINE_APPLY, host->now.monotonic_us);
        }
        host_end_call(host, call);
    }
    struct replica_read *read;
    while ((read = replica_done_read(shard->replica)) != NULL) {
        struct shard_call *call = CONTAINER_OF(read, struct shard_call, work.read);
        call->status = read->status;
        call->stamp = read->stamp;
        if (read->job != NULL) {
            list_append(&host->jobs, &call->link);
        } else {
            host_end_call(host, call);
        }
    }
    host->has_paced = host->has_paced || replica_has_paced(shard->replica);
}

static enum status host_propose(struct shard_host *host, struct host_shard *shard,
                                struct moment now, struct shard_call *call)
{
    if (!shard_call_fits(call, replica_kind(shard->replica), host->queued_bytes,
                         (size_t)host->settings->proposal_queue_max_bytes)) {
        return STATUS_OVERLOADED;
    }
    call->work.proposal = (struct replica_proposal){
        .commands = call->commands,
        .command_count = call->command_count,
        .outcomes = call->outcomes,
        .arena = call->arena,
        .deadline_us = call->deadline_us,
        .timeline = call->timeline,
    };
    host_size_feeds(host, shard, now);
    return replica_propose(shard->replica, now, &call->work.proposal);
}

/* The node's degree tables, as far as they are the shard's. */
static void host_add_tables(const struct shard_host *host, uint64_t shard_id,
                            struct replica_status *status)
{
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        uint64_t bytes = degree_table_shard_bytes(host->degrees[kind], shard_id);
        status->evidence_bytes += bytes;
        if (kind == RECOMMEND_DEGREES_TOKENS) {
            status->inventory.memory_bytes += bytes;
        } else {
            status->customer.memory_bytes += bytes;
        }
    }
}

static bool host_is_late(const struct shard_call *call, struct moment now)
{
    return call->deadline_us != 0 && now.monotonic_us > call->deadline_us;
}

static struct replica_read *host_read_of(const struct shard_host *host,
                                         struct shard_call *call)
{
    call->work.read = (struct replica_read){
        .query = call->query,
        .answer = call->answer,
        .arena = call->arena,
        .tokens = host->degrees[RECOMMEND_DEGREES_TOKENS],
        .deadline_us = call->deadline_us,
        .paced = host->paces_reads && replica_query_is_bulk(call->query),
        .may_defer = host->paces_reads,
    };
    return &call->work.read;
}

void host_pace_reads(struct shard_host *host)
{
    host->paces_reads = true;
}

bool host_has_paced(const struct shard_host *host)
{
    return host->has_paced;
}

bool host_serve_paced(struct shard_host *host, struct moment now)
{
    for (size_t i = 0; host->has_paced && i < host->shard_count; i++) {
        struct host_shard *shard = host->shards[host->paced_next++ % host->shard_count];
        if (replica_has_paced(shard->replica)) {
            replica_serve_paced(shard->replica, now);
            host_harvest(host, shard);
            host_follow(host, shard);
            return true;
        }
    }
    host->has_paced = false;
    return false;
}

struct shard_call *host_take_job(struct shard_host *host)
{
    struct list *link = list_pop(&host->jobs);
    return link != NULL ? LIST_ENTRY(link, struct shard_call, link) : NULL;
}

void host_run_job(struct moment now, struct shard_call *call)
{
    if (!host_is_late(call, now)) {
        replica_job_run(&call->work.read);
    }
}

void host_end_job(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct host_shard *shard = host_find(host, call->shard_id);
    replica_job_end(shard != NULL ? shard->replica : NULL, now, &call->work.read);
    call->status = call->work.read.status;
    host_end_call(host, call);
    if (shard != NULL) {
        host_stepped(host, shard, now);
    }
}

bool host_read_at(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct host_shard *shard = host_find(host, call->shard_id);
    if (host_is_late(call, now)) {
        call->status = STATUS_OUTCOME_UNKNOWN;
        host_end_call(host, call);
        return true;
    }
    if (!replica_read_at(shard->replica, now, &call->travel.read_index,
                         host_read_of(host, call))) {
        return false;
    }
    host_harvest(host, shard);
    host_follow(host, shard);
    return true;
}

static enum status host_read(struct shard_host *host, struct host_shard *shard,
                             struct moment now, struct shard_call *call)
{
    if (host_is_late(call, now)) {
        return STATUS_OUTCOME_UNKNOWN;
    }
    if (call->query->kind == REPLICA_QUERY_STATUS) {
        call->answer->replica = NULL; /* unless it is served at once */
    }
    replica_read(shard->replica, now, host_read_of(host, call));
    if (call->query->kind == REPLICA_QUERY_STATUS && call->answer->replica != NULL) {
        host_add_tables(host, call->shard_id, call->answer->replica);
    }
    return STATUS_OK;
}

static enum status host_take(struct shard_host *host, struct host_shard *shard,
                             struct moment now, struct shard_call *call)
{
    switch (call->kind) {
    case SHARD_CALL_PROPOSE:
        return host_propose(host, shard, now, call);
    case SHARD_CALL_READ:
        return host_read(host, shard, now, call);
    case SHARD_CALL_TRANSFER:
        call->status = replica_transfer(shard->replica, now, call->transfer_to);
        call->stamp.shard_id = call->shard_id;
        if (call->status == STATUS_OK) {
            host_end_call(host, call);
        }
        return call->status;
    case SHARD_CALL_NODE:
    case SHARD_CALL_MULTI:
        return STATUS_INVALID;
    }
    UNREACHABLE();
}

void host_admit(struct shard_host *host, struct moment now, struct shard_call *call)
{
    host->call_count++;
    call->appended_count = 0;
    call->decided_count = 0;
    call->queued_bytes = shard_call_bytes(call);
    host->queued_bytes += call->queued_bytes;
    timeline_mark(call->timeline, TIMELINE_SHARD, now.monotonic_us);
}

void host_dispatch(struct shard_host *host, struct moment now, struct shard_call *call)
{
    struct host_shard *shard = host_find(host, call->shard_id);
    enum status status = STATUS_EPOCH_CHANGED;
    if (shard != NULL) {
        status = host_take(host, shard, now, call);
    }
    if (status == STATUS_OVERLOADED) {
        metric_add(METRIC_PROPOSALS_OVERLOADED, 1);
    }
    if (status != STATUS_OK) {
        call->status = status;
        host_end_call(host, call);
        return;
    }
    host_harvest(host, shard);
    host_follow(host, shard);
    if (call->kind == SHARD_CALL_PROPOSE && replica_defers(shard->replica)) {
        host_reckon_tick(shard, host, now);
    }
    if (call->kind == SHARD_CALL_READ && call->query->kind == REPLICA_QUERY_MESSAGE) {
        host_note_dirty(host, shard, now); /* a backup wants its state written */
    }
}

void host_submit(struct shard_host *host, struct moment now, struct shard_call *call)
{
    host_admit(host, now, call);
    host_dispatch(host, now, call);
}

size_t host_finish(struct shard_host *host)
{
    size_t bytes = 0;
    struct list *link;
    while ((link = list_pop(&host->done)) != NULL) {
        struct shard_call *call = LIST_ENTRY(link, struct shard_call, link);
        host->queued_bytes -= call->queued_bytes;
        host->call_count--;
        bytes += call->queued_bytes;
        call->done(call); /* the memory is the submitter's from here on */
    }
    return bytes;
}

bool host_take_degrees(struct shard_host *host, struct host_news *out_news)
{
    while (!list_empty(&host->counting)) {
        struct host_shard *shard =
            LIST_ENTRY(host->counting.next, struct host_shard, counting);
        for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS && !shard->degrees_held;
             kind++) {
            out_news->kind = (enum recommend_degrees)kind;
            out_news->shard_id = replica_shard_id(shard->replica);
            if (replica_take_degrees(shard->replica, out_news->kind, &out_news->delta)) {
                return true;
            }
        }
        list_remove(&shard->counting);
    }
    return false;
}

bool host_take_products(struct shard_host *host, uint64_t *out_shard_id,
                        struct product_records *out_records)
{
    for (struct list *link = host->counting.next; link != &host->counting;
         link = link->next) {
        const struct host_shard *shard = LIST_ENTRY(link, struct host_shard, counting);
        *out_records = shard->degrees_held ? (struct product_records){0}
                                           : replica_take_products(shard->replica);
        if (out_records->count > 0) {
            *out_shard_id = replica_shard_id(shard->replica);
            return true;
        }
    }
    return false;
}

uint64_t host_pool(struct shard_host *host, uint64_t now_us, bool *out_worked)
{
    uint64_t due_us = UINT64_MAX;
    *out_worked = false;
    for (size_t i = 0; i < host->shard_count; i++) {
        struct host_shard *shard = host->shards[host->pooled_next++ % host->shard_count];
        const uint64_t own_us = replica_pool(shard->replica, now_us, out_worked);
        if (*out_worked) {
            host_follow(host, shard);
            return now_us;
        }
        due_us = own_us < due_us ? own_us : due_us;
    }
    return due_us;
}

void host_hold_degrees(struct shard_host *host, uint64_t shard_id, bool held)
{
    struct host_shard *shard = host_find(host, shard_id);
    if (shard != NULL) {
        shard->degrees_held = held;
        host_follow(host, shard);
    }
}

void host_tell_degrees(struct shard_host *host, const struct host_news *news)
{
    enum status status =
        degree_table_apply(host->degrees[news->kind], news->shard_id, &news->delta);
    ASSERT(status == STATUS_OK); /* one source, in order, within the limit of shards */
}

void host_share_degrees(struct shard_host *host, struct shard_host *with)
{
    for (unsigned kind = 0; kind < RECOMMEND_DEGREES_KINDS; kind++) {
        degree_table_free(host->degrees[kind]);
        host->degrees[kind] = degree_table_share(with->degrees[kind]);
    }
}

struct degree_table *host_degrees(struct shard_host *host, enum recommend_degrees kind)
{
    ASSERT(kind < RECOMMEND_DEGREES_KINDS);
    return host->degrees[kind];
}

struct trending *host_trending(struct shard_host *host)
{
    return host->trending;
}
