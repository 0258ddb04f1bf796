/* SPDX-License-Identifier: Apache-2.0 */
/* Reads that are finished on another thread, and among them the digest. */
#include "shard/replica/replica_job.h"

#include "shard/base/working_memory.h"
#include "shard/query/read_job.h"
#include "shard/replica/replica_private.h"

/* --- The digest ---------------------------------------------------------------------------- */

/* It covers the indexes in memory, so it reads the machine itself, which must stand still. */
struct digest_job {
    struct read_job job;
    struct digest_part part;
    uint64_t *out_digest;
};

static enum status digest_run(struct read_job *job, struct arena *arena,
                              struct slice *out_response)
{
    struct digest_job *work = CONTAINER_OF(job, struct digest_job, job);
    (void)arena;
    (void)out_response;
    *work->out_digest = job->machine->ops->digest(job->machine, work->part);
    return STATUS_OK;
}

static void digest_close(struct read_job *job)
{
    job->machine->digests--;
    atomic_fetch_sub(&job->machine->readers, 1);
}

static void digest_serve(struct replica *replica, struct replica_read *read)
{
    static const struct read_job callbacks = {.run = digest_run, .close = digest_close};
    if (!read->may_defer) {
        read->answer->digest = replica_digest_part(replica, read->query->digest_part);
        return;
    }
    struct digest_job *work = read_job_new(sizeof *work, &callbacks,
                                           &(struct read_result){.arena = read->arena});
    work->job.machine = replica->machine;
    work->part = read->query->digest_part;
    work->out_digest = &read->answer->digest;
    replica->machine->digests++;
    atomic_fetch_add(&replica->machine->readers, 1);
    read->job = &work->job;
}

void replica_serve_digests(struct replica *replica)
{
    for (struct list *link = replica->digest_reads.next, *next;
         link != &replica->digest_reads; link = next) {
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        next = link->next;
        if (read->wait_index > replica->applied_index) {
            continue;
        }
        list_remove(link);
        memset(read->answer, 0, sizeof *read->answer);
        if (read->wait_index < replica->applied_index) {
            read->answer->status = STATUS_NOT_FOUND;
        } else {
            digest_serve(replica, read);
        }
        replica_end_read(replica, read, read->answer->status);
    }
}

/* Catches up with what waited for a digest. */
static void replica_resume(struct replica *replica, struct moment now)
{
    struct raft_event event = {.kind = RAFT_EVENT_APPLIED,
                               .through_index = replica->applied_index};
    if (replica_is_digesting(replica) || install_freezes(&replica->install)) {
        return;
    }
    replica->machine->ops->flushed(replica->machine, replica->written_index);
    replica_raft_step(replica, now, &event, 1);
}

/* --- Any job ------------------------------------------------------------------------------- */

/* A finished job keeps its memory until its loop has a turn, so those behind it check for room again. */
void replica_job_run(struct replica_read *read)
{
    struct read_job *job = read->job;
    const bool shed =
        job->arena.charged && read->query->kind != REPLICA_QUERY_DIGEST &&
        working_memory_level() >= WORKING_MEMORY_CRITICAL &&
        !working_memory_keeps(job->arena.request, WORKING_MEMORY_SMALL_BYTES + 1);
    job->status = shed ? STATUS_OVERLOADED : job->run(job, &job->arena, &job->response);
}

/* The read's arena may be shared with other work of the loop, so the job has not touched it. */
static enum status job_keep_response(const struct replica_read *read)
{
    const struct arena mark = *read->arena;
    struct slice response = arena_slice(read->arena, read->job->response);
    if (response.size != read->job->response.size) {
        return STATUS_TOO_LARGE;
    }
    if (!arena_keep(read->arena, &mark)) {
        return STATUS_OVERLOADED;
    }
    read->answer->response = response;
    return STATUS_OK;
}

/* The store that the job has read was whole only if the replica still has the same state machine. */
static enum status job_resume(const struct replica *replica,
                              const struct replica_read *read)
{
    const struct arena mark = *read->arena;
    if (replica == NULL || replica->machine != read->job->machine ||
        install_freezes(&replica->install)) {
        return STATUS_NOT_LEADER;
    }
    TRY(read->job->resume(read->job));
    return arena_keep(read->arena, &mark) ? STATUS_OK : STATUS_OVERLOADED;
}

void replica_job_end(struct replica *replica, struct moment now,
                     struct replica_read *read)
{
    bool digest = read->query->kind == REPLICA_QUERY_DIGEST;
    enum status status = read->job->status;
    if (status == STATUS_OK && !digest) {
        status = read->job->resume != NULL ? job_resume(replica, read)
                                           : job_keep_response(read);
    }
    read->status = read->answer->status = status;
    read_job_free(read->job);
    read->job = NULL;
    if (replica != NULL && digest) {
        replica_resume(replica, now);
    } else if (replica != NULL) {
        replica_unreadable(replica, status);
    }
}
