/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_pace.h"

#include "shard/base/metric.h"
#include "shard/replica/command.h"
#include "shard/replica/replica_private.h"

enum {
    PACE_WINDOW_S = INVENTORY_REQUEST_KEEP_LEAST_MS / 1000,
    PACE_BURST_MS = 2000, /* of unused credit */
    PACE_DEBT_MS = 1000,  /* of credit that unpaced commands can take in advance */
    PACE_STEP_US = 20 * 1000,
    PACE_WAIT_US = 5 * 1000 * 1000, /* or half of the time to the deadline */
    PACE_QUEUE_PARTS = 32,          /* of proposal_queue_max_bytes, for each queue */
    PACE_PROPOSAL_BYTES = 1024, /* that a proposal weighs there, beside its commands */
    /* The least that a request id takes. */
    PACE_SKU_RECORD_BYTES = 96,
    PACE_CUSTOMER_RECORD_BYTES = 192,
};

void replica_pace_init(struct replica_pace *pace)
{
    pace->due_us = UINT64_MAX;
    for (unsigned priority = 0; priority < PRIORITY_FINISH; priority++) {
        list_init(&pace->queues[priority].proposals);
    }
}

static enum priority pace_priority(const struct replica *replica,
                                   const struct replica_proposal *proposal)
{
    return replica_command_priority(replica_kind(replica), proposal->commands[0]);
}

static size_t pace_weight(const struct replica_proposal *proposal)
{
    size_t bytes = PACE_PROPOSAL_BYTES;
    for (size_t i = 0; i < proposal->command_count; i++) {
        bytes += proposal->commands[i].size;
    }
    return bytes;
}

/* Adds the credit of the time that has passed, and charges what apply added beyond the estimates:
 * larger outcomes, and the ends of holds. */
static void pace_refill(struct pace_queue *queue, struct machine_pace pace,
                        uint64_t now_us)
{
    const int64_t per_ms =
        (int64_t)((pace.window_bytes + PACE_WINDOW_S - 1) / PACE_WINDOW_S);
    const uint64_t passed_ms = now_us / 1000 - queue->refilled_us / 1000;
    const uint64_t added = pace.added_bytes - queue->added_bytes;
    if (queue->refilled_us == 0 || passed_ms > PACE_BURST_MS ||
        pace.added_bytes < queue->added_bytes) {
        queue->credit = per_ms * PACE_BURST_MS;
        queue->prepaid_bytes = 0;
    } else {
        const uint64_t paid = added < queue->prepaid_bytes ? added : queue->prepaid_bytes;
        int64_t credit =
            queue->credit + per_ms * (int64_t)passed_ms - (int64_t)(added - paid) * 1000;
        credit = credit < per_ms * PACE_BURST_MS ? credit : per_ms * PACE_BURST_MS;
        queue->credit = credit > -per_ms * PACE_DEBT_MS ? credit : -per_ms * PACE_DEBT_MS;
        queue->prepaid_bytes -= paid;
    }
    queue->added_bytes = pace.added_bytes;
    queue->refilled_us = now_us;
}

/* Returns the status of the first command that is not admitted yet, or OK. */
static enum status pace_admit(const struct replica *replica, struct pace_queue *queue,
                              struct replica_proposal *proposal)
{
    for (; proposal->admitted_count < proposal->command_count;
         proposal->admitted_count++) {
        const struct slice command = proposal->commands[proposal->admitted_count];
        enum status status = replica_admit_command(replica, command);
        if (status == STATUS_REQUEST_MEMORY_FULL && queue->credit > 0) {
            const uint32_t bytes =
                replica_kind(replica) == REPLICA_SKU
                    ? PACE_SKU_RECORD_BYTES * command_peek_window_records(command)
                    : PACE_CUSTOMER_RECORD_BYTES;
            queue->credit -= (int64_t)bytes * 1000;
            queue->prepaid_bytes += bytes;
            metric_add(METRIC_COMMANDS_PACED, 1);
        } else if (status != STATUS_OK) {
            return status;
        }
    }
    return STATUS_OK;
}

static void pace_release(struct replica *replica, struct pace_queue *queue,
                         struct replica_proposal *proposal, enum status status)
{
    queue->bytes -= pace_weight(proposal);
    list_remove(&proposal->link);
    proposal->shortened =
        status == STATUS_REQUEST_MEMORY_FULL && proposal->admitted_count > 0;
    if (status == STATUS_OK || proposal->shortened) {
        proposal->command_count = proposal->admitted_count;
        if (!replica_backlog_add(replica, proposal)) {
            replica_enqueue(replica, proposal);
        }
    } else {
        proposal->status = status;
        list_append(&replica->done_proposals, &proposal->link);
    }
}

/* Every other turn goes to the first single command, which would starve behind large batches. */
static void pace_serve_single(const struct replica *replica, struct pace_queue *queue)
{
    queue->single_turn ^= queue->credit > 0;
    for (struct list *link = queue->proposals.next;
         queue->single_turn && queue->credit > 0 && link != &queue->proposals;
         link = link->next) {
        if (replica_proposal_of(link)->command_count == 1) {
            (void)pace_admit(replica, queue, replica_proposal_of(link));
            return;
        }
    }
}

static void pace_serve(struct replica *replica, struct moment now, enum priority priority)
{
    struct pace_queue *queue = &replica->pace.queues[priority];
    if (list_empty(&queue->proposals)) {
        return;
    }
    const struct machine_pace pace =
        replica->machine->ops->pace(replica->machine, priority);
    pace_refill(queue, pace, now.monotonic_us);
    pace_serve_single(replica, queue);
    for (struct list *link = queue->proposals.next, *next; link != &queue->proposals;
         link = next) {
        struct replica_proposal *proposal = replica_proposal_of(link);
        enum status status = pace_admit(replica, queue, proposal);
        next = link->next;
        if (status != STATUS_REQUEST_MEMORY_FULL || pace.window_bytes == 0 ||
            now.monotonic_us >= proposal->paced_until_us) {
            pace_release(replica, queue, proposal, status);
        } else if (replica->pace.due_us == UINT64_MAX) {
            replica->pace.due_us = now.monotonic_us + PACE_STEP_US;
        }
    }
}

enum status replica_pace_add(struct replica *replica, struct moment now,
                             struct replica_proposal *proposal)
{
    enum priority priority = pace_priority(replica, proposal);
    priority = priority < PRIORITY_HOLD ? priority : PRIORITY_HOLD;
    struct pace_queue *queue = &replica->pace.queues[priority];
    if (queue->bytes > (size_t)replica->options.settings->proposal_queue_max_bytes /
                           PACE_QUEUE_PARTS * (proposal->command_count == 1 ? 2 : 1)) {
        return STATUS_REQUEST_MEMORY_FULL;
    }
    const uint64_t halfway_us = now.monotonic_us / 2 + proposal->deadline_us / 2;
    proposal->paced_until_us = now.monotonic_us + PACE_WAIT_US;
    if (proposal->deadline_us != 0 && halfway_us < proposal->paced_until_us) {
        proposal->paced_until_us = halfway_us;
    }
    proposal->admitted_count = 0;
    queue->bytes += pace_weight(proposal);
    list_append(&queue->proposals, &proposal->link);
    pace_serve(replica, now, priority);
    return STATUS_OK;
}

void replica_pace_before(struct replica *replica, struct moment now,
                         const struct replica_proposal *proposal)
{
    if (replica->pace.due_us != UINT64_MAX &&
        pace_priority(replica, proposal) < PRIORITY_FINISH) {
        pace_serve(replica, now, pace_priority(replica, proposal));
    }
}

void replica_pace_tick(struct replica *replica, struct moment now)
{
    if (now.monotonic_us >= replica->pace.due_us) {
        replica->pace.due_us = UINT64_MAX;
        for (unsigned priority = PRIORITY_FINISH; priority-- > 0;) {
            pace_serve(replica, now, (enum priority)priority);
        }
    }
}

void replica_pace_abandon(struct replica *replica)
{
    replica->pace.due_us = UINT64_MAX;
    for (unsigned priority = 0; priority < PRIORITY_FINISH; priority++) {
        struct pace_queue *queue = &replica->pace.queues[priority];
        while (!list_empty(&queue->proposals)) {
            pace_release(replica, queue, replica_proposal_of(queue->proposals.next),
                         STATUS_NOT_LEADER);
        }
    }
}
