/* SPDX-License-Identifier: Apache-2.0 */
/* Admits reads, serves them, and parks those that wait for other shards. */
#include "shard/base/mutant.h"
#include "shard/replica/replica_position.h"
#include "shard/replica/replica_private.h"

void replica_end_read(struct replica *replica, struct replica_read *read,
                      enum status status)
{
    read->status = status;
    read->stamp = replica_stamp(replica);
    list_append(&replica->done_reads, &read->link);
}

static enum status replica_serve_allowance(struct replica *replica, struct moment now,
                                           const struct replica_read *read)
{
    enum status status =
        allowances_take(&replica->allowances, read->query->message.request, read->arena,
                        now.monotonic_us);
    replica_pass_allowance(replica, now);
    return status;
}

typedef enum status replica_serve(struct replica *replica, struct moment now,
                                  const struct replica_read *read);

/* Returns NULL unless the replica serves the query itself, without its state machine. */
static replica_serve *replica_own_query(const struct replica_query *query)
{
#define OWN_QUERY(name, number, machine, flags, Request, Response, serve)                \
    [number] = (serve),
    static replica_serve *const own[QUERY_METHODS_END] = {
        QUERY_TABLE(QUERY_SKIP, QUERY_SKIP, QUERY_SKIP, OWN_QUERY)};
    return query->kind == REPLICA_QUERY_MESSAGE &&
                   query->message.method < QUERY_METHODS_END
               ? own[query->message.method]
               : NULL;
}

static enum status replica_serve_status(const struct replica *replica,
                                        const struct replica_read *read)
{
    read->answer->replica = arena_alloc(read->arena, sizeof *read->answer->replica);
    if (read->answer->replica == NULL) {
        return STATUS_TOO_LARGE;
    }
    replica_status(replica, read->answer->replica);
    return STATUS_OK;
}

static bool replica_read_waits(const struct replica *replica,
                               const struct replica_read *read)
{
    return replica->machine->ops->query_waits != NULL && !replica->freeze.row.frozen &&
           replica->machine->ops->query_waits(
               replica->machine, read->query,
               read->parked_index != 0 ? read->parked_index : replica->applied_index);
}

/* When it is told what is known, so that its asker still hears of it. */
static uint64_t replica_outcome_until_us(const struct replica_read *read)
{
    return read->deadline_us > REPLICA_OUTCOME_MARGIN_US
               ? read->deadline_us - REPLICA_OUTCOME_MARGIN_US
               : read->deadline_us;
}

static bool replica_read_parks(const struct replica *replica, struct moment now,
                               const struct replica_read *read)
{
    return replica_read_waits(replica, read) &&
           !replica_past(replica_outcome_until_us(read), now);
}

/* Unlike an outcome, what these read can change, so they wait only after a quorum has confirmed them. */
static bool replica_reads_state(const struct replica_query *query)
{
    return query->kind == REPLICA_QUERY_INVENTORY &&
           query->inventory.kind != INVENTORY_QUERY_OUTCOME;
}

void replica_serve_read(struct replica *replica, struct moment now,
                        struct replica_read *read)
{
    if (read->paced) {
        list_append(&replica->paced_reads, &read->link);
        return;
    }
    memset(read->answer, 0, sizeof *read->answer);
    if (replica_reads_state(read->query) && replica_read_waits(replica, read)) {
        if (!replica_leads(replica) || replica->abandoned) {
            replica_end_read(replica, read, STATUS_NOT_LEADER);
        } else if (replica_past(replica_outcome_until_us(read), now)) {
            read->answer->status = STATUS_QUORUM_LOST;
            replica_end_read(replica, read, STATUS_QUORUM_LOST);
        } else {
            read->parked_index =
                read->parked_index != 0 ? read->parked_index : replica->applied_index;
            list_append(&replica->outcome_reads, &read->link);
        }
        return;
    }
    replica_serve *serve = replica_own_query(read->query);
    if (replica_freeze_refuses(replica, read->query)) {
        read->answer->status = STATUS_SHARD_MOVING;
    } else if (serve != NULL) {
        read->answer->status = serve(replica, now, read);
    } else if (read->query->kind == REPLICA_QUERY_STATUS ||
               read->query->kind == REPLICA_QUERY_MEMBERS) {
        read->answer->status = replica_serve_status(replica, read);
    } else if (!replica_read_machine(replica, now, read)) {
        list_append(&replica->paced_reads, &read->link);
        return;
    }
    replica_end_read(replica, read, read->answer->status);
    replica_unreadable(replica, read->answer->status);
}

void replica_serve_outcomes(struct replica *replica, struct moment now)
{
    for (struct list *link = replica->outcome_reads.next, *next;
         link != &replica->outcome_reads; link = next) {
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        next = link->next;
        /* An outcome that was applied is committed and never another one: nobody has to be
         * asked whether it still stands. Close to its deadline it is told as it is known. */
        if (replica_read_parks(replica, now, read)) {
            continue;
        }
        list_remove(link);
        if (replica_reads_state(read->query) && replica_read_due(replica, now, read)) {
            list_append(&replica->untold_reads, link);
        } else {
            replica_serve_read(replica, now, read);
        }
    }
}

bool replica_read_due(struct replica *replica, struct moment now,
                      const struct replica_read *read)
{
    enum machine_due due = replica->machine->ops->query_due(
        replica->machine, read->query, replica_bounded_ms(replica, now), false,
        &replica->scratch);
    arena_reset(&replica->scratch);
    return due != MACHINE_DUE_NOTHING && !replica->freeze.row.frozen &&
           !MUTANT(read_without_tick);
}

/* What anybody may answer who is asked: a look at this replica, not at the shard. */
static bool replica_reads_here(const struct replica *replica,
                               const struct replica_query *query)
{
    return query->kind == REPLICA_QUERY_DIRECTORY ||
           replica_query_has_flag(query, QUERY_LOCAL) ||
           (query->kind == REPLICA_QUERY_STATUS &&
            (!query->at_leader || replica_leads(replica)));
}

void replica_read(struct replica *replica, struct moment now, struct replica_read *read)
{
    replica->read_count++;
    if (replica_reads_here(replica, read->query) ||
        (MUTANT(read_by_follower) && !replica_leads(replica))) {
        replica_serve_read(replica, now, read);
        return;
    }
    if (read->query->kind == REPLICA_QUERY_DIGEST && !replica->abandoned) {
        read->wait_index = read->query->digest_index;
        list_append(&replica->digest_reads, &read->link);
        replica_serve_digests(replica);
        return;
    }
    if (read->query->at_index != 0 && !replica->abandoned &&
        replica->failed == STATUS_OK) {
        read->wait_index = read->query->at_index;
        list_append(&replica->index_reads, &read->link);
        replica_serve_indexed(replica, now);
        return;
    }
    if (replica->abandoned || !replica_leads(replica) || replica->failed != STATUS_OK) {
        replica_end_read(replica, read, STATUS_NOT_LEADER);
        return;
    }
    if (!replica_reads_state(read->query) && replica_read_waits(replica, read)) {
        list_append(&replica->outcome_reads, &read->link);
    } else if (replica_read_due(replica, now, read)) {
        list_append(&replica->untold_reads, &read->link);
    } else if (replica->single || (MUTANT(sole_voter_reads) && replica->lone)) {
        /* All that was ever acknowledged is applied here, and nobody else can do so. */
        replica_serve_read(replica, now, read);
    } else {
        list_append(&replica->asking_reads, &read->link);
    }
}

struct replica_read *replica_done_read(struct replica *replica)
{
    struct list *link = list_pop(&replica->done_reads);
    if (link == NULL) {
        return NULL;
    }
    replica->read_count--;
    return LIST_ENTRY(link, struct replica_read, link);
}

uint64_t replica_outcome_due_us(const struct replica *replica)
{
    uint64_t due_us = UINT64_MAX;
    for (const struct list *link = replica->outcome_reads.next;
         link != &replica->outcome_reads; link = link->next) {
        const struct replica_read *read =
            LIST_ENTRY(link, const struct replica_read, link);
        if (read->deadline_us != 0 && replica_outcome_until_us(read) < due_us) {
            due_us = replica_outcome_until_us(read);
        }
    }
    return due_us;
}
