/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/recall_job.h"

#include "shard/base/memory.h"
#include "shard/customer/recall.h"
#include "shard/query/customer_types.h"
#include "shard/query/read_job.h"

struct recall_job {
    struct read_job job;
    struct customer_shard *shard;
    struct recall *recall;
    struct replica_read *read;
    int64_t bounded_ms;
};

static struct recall_job *recall_job_of(struct read_job *job)
{
    return CONTAINER_OF(job, struct recall_job, job);
}

static enum status recall_job_run(struct read_job *job, struct arena *arena,
                                  struct slice *out_response)
{
    (void)arena;
    (void)out_response;
    return recall_read(recall_job_of(job)->recall);
}

static enum status recall_job_resume(struct read_job *job)
{
    struct recall_job *work = recall_job_of(job);
    struct replica_read again = *work->read;
    struct replica_answer *answer = again.answer;
    if (answer->status != STATUS_OK || !recall_enter(work->shard, work->recall)) {
        return answer->status;
    }
    const bool context = again.query->kind == REPLICA_QUERY_CONTEXT;
    const uint64_t session_hash = context ? answer->context.session_hash : 0;
    memset(answer, 0, sizeof *answer);
    job->machine->ops->read(job->machine, &again, work->bounded_ms);
    recall_leave(work->shard);
    if (session_hash != 0) {
        /* A search leaves out this session by the hash that the evidence has for it. */
        answer->context.session_hash = session_hash;
    }
    return answer->status;
}

static void recall_job_close(struct read_job *job)
{
    recall_free(recall_job_of(job)->recall);
    atomic_fetch_sub(&job->machine->readers, 1);
}

/* Whose own history the read uses; false if nobody's. */
static bool recall_person(const struct replica_query *query, struct hash128 *out_person)
{
    if (query->kind == REPLICA_QUERY_CONTEXT) {
        *out_person = query->customer.customer;
        return query->customer.clicks_max > 0 || query->customer.actions_max > 0;
    }
    return query->kind == REPLICA_QUERY_MESSAGE &&
           impressions_query_actor(&query->message, out_person);
}

void recall_job_begin(const struct machine *machine, struct customer_shard *shard,
                      struct replica_read *read, int64_t bounded_ms)
{
    static const struct read_job callbacks = {
        .run = recall_job_run, .resume = recall_job_resume, .close = recall_job_close};
    struct read_result result = {.arena = read->arena, .may_defer = read->may_defer};
    struct hash128 person;
    if (read->answer->status != STATUS_OK || !recall_person(read->query, &person) ||
        !recall_is_needed(shard, person)) {
        return;
    }
    struct recall_job *work = read_job_new(sizeof *work, &callbacks, &result);
    work->job.machine = (struct machine *)(uintptr_t)machine;
    work->shard = shard;
    work->recall = recall_new(shard, person, &work->job.arena);
    work->read = read;
    work->bounded_ms = bounded_ms;
    atomic_fetch_add(&work->job.machine->readers, 1);
    read->answer->status = read_job_finish(&work->job, STATUS_OK, true, &result);
    read->job = result.job;
}
