/* SPDX-License-Identifier: Apache-2.0 */
/* Admits proposals, and ends those that this replica can no longer decide. */
#include "shard/base/assert.h"
#include "shard/base/metric.h"
#include "shard/base/mutant.h"
#include "shard/inventory/admission.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_position.h"
#include "shard/replica/replica_private.h"

void replica_set_pressure(struct replica *replica, struct replica_pressure pressure)
{
    replica->pressure = pressure;
}

void replica_pass_allowance(struct replica *replica, struct moment now)
{
    if (replica->machine->ops->allow != NULL) {
        struct shard_allowance least =
            allowances_least(&replica->allowances, now.monotonic_us,
                             settings_request_id_bytes(replica->options.settings));
        least.rebuild_bytes = replica->pressure.disk_full ? 0 : least.rebuild_bytes;
        if (least.rebuild_bytes > 0) {
            allowances_confirm(&replica->allowances, now.monotonic_us,
                               raft_members(replica->raft), &least);
        }
        least.now_ms = replica_bounded_ms(replica, now);
        replica->machine->ops->allow(replica->machine, &least);
    }
}

/* --- Proposals --------------------------------------------------------------------- */

enum priority replica_command_priority(enum replica_kind kind, struct slice command)
{
    struct command_peek peek;
    if (kind == REPLICA_DIRECTORY) {
        return PRIORITY_HOLD; /* repairs depend on it */
    }
    if (command_peek(command, &peek) != STATUS_OK) {
        return PRIORITY_PERSONAL;
    }
    if (kind == REPLICA_SKU) {
        return inventory_command_priority(peek.kind);
    }
    return peek.kind == CUSTOMER_SALE ? PRIORITY_HOLD : PRIORITY_PERSONAL;
}

enum status replica_admit_command(const struct replica *replica, struct slice command)
{
    size_t size_max = (size_t)replica->options.settings->log_entry_max_bytes;
    const struct replica_pressure *pressure = &replica->pressure;
    struct command_peek peek;
    if (replica->freeze.wanted != 0 || replica_freeze_blocks(replica)) {
        return STATUS_SHARD_MOVING;
    }
    if ((pressure->store_stall || pressure->store_behind) &&
        replica_command_priority(replica_kind(replica), command) <
            (pressure->store_stall ? PRIORITY_FINISH : PRIORITY_HOLD)) {
        return STATUS_OVERLOADED;
    }
    if (command.size + ENTRY_HEADER_BYTES + ENTRY_COMMAND_OVERHEAD_BYTES > size_max) {
        return STATUS_TOO_LARGE;
    }
    if (command_peek(command, &peek) != STATUS_OK) {
        return STATUS_VERSION;
    }
    if (peek.has_anchor && !key_range_contains(replica->options.range, peek.anchor)) {
        return STATUS_EPOCH_CHANGED;
    }
    enum status status =
        replica->machine->ops->admit(replica->machine, &peek, pressure->disk_full);
    /* At level 1 the node that forwarded it may not know the status. */
    bool unknown = status == STATUS_MEMORY_FULL && !replica->only &&
                   replica->feature_level < FEATURE_LEVEL_2;
    return unknown ? STATUS_OVERLOADED : status;
}

static enum status replica_admit(const struct replica *replica,
                                 const struct replica_proposal *proposal)
{
    for (size_t i = 0; i < proposal->command_count; i++) {
        TRY(replica_admit_command(replica, proposal->commands[i]));
    }
    return STATUS_OK;
}

void replica_enqueue(struct replica *replica, struct replica_proposal *proposal)
{
    for (size_t i = proposal->appended_count; i < proposal->command_count; i++) {
        replica->waiting_bytes += proposal->commands[i].size;
    }
    replica->deferred_until_us = 0;
    list_append(&replica->proposals, &proposal->link);
    if (replica->next_append == &replica->proposals) {
        replica->next_append = &proposal->link;
    }
}

/* Replies of other shards can end a wait before they are committed. Returns true if the whole
 * proposal can wait for the next entry. */
static bool replica_receive_replies(struct replica *replica, struct moment now,
                                    const struct replica_proposal *proposal)
{
    struct machine *machine = replica->machine;
    bool awaited = false, can_wait = machine->ops->receive != NULL;
    for (size_t i = 0; machine->ops->receive != NULL && i < proposal->command_count;
         i++) {
        const struct machine_receipt receipt =
            machine->ops->receive(machine, proposal->commands[i], &replica->scratch);
        awaited |= receipt.ends_wait;
        can_wait &= receipt.can_wait;
        arena_reset(&replica->scratch);
    }
    if (awaited) {
        replica_serve_outcomes(replica, now);
    }
    return can_wait;
}

static void replica_accept(struct replica *replica, struct moment now,
                           struct replica_proposal *proposal)
{
    const uint64_t until_us = replica->waiting_bytes == 0
                                  ? now.monotonic_us + REPLICA_DEFER_US
                                  : replica->deferred_until_us;
    replica_enqueue(replica, proposal);
    if (replica_receive_replies(replica, now, proposal) &&
        replica->waiting_bytes < REPLICA_GATHER_BYTES) {
        replica->deferred_until_us = until_us;
    }
}

enum status replica_propose(struct replica *replica, struct moment now,
                            struct replica_proposal *proposal)
{
    ASSERT(proposal->command_count > 0);
    proposal->appended_count = 0;
    proposal->decided_count = 0;
    proposal->stamp = replica_stamp(replica);
    proposal->shortened = false;
    proposal->withheld_count = proposal->window_bytes = 0;
    proposal->arrived_us = now.monotonic_us;
    enum status status = proposal->status =
        replica_leads(replica) && replica->failed == STATUS_OK && !replica->abandoned
            ? replica_admit(replica, proposal)
            : STATUS_NOT_LEADER;
    if (status == STATUS_REQUEST_MEMORY_FULL) {
        status = replica_pace_add(replica, now, proposal);
    } else if (status == STATUS_OK) {
        replica_pace_before(replica, now, proposal);
        if (!replica_backlog_add(replica, proposal)) {
            replica_accept(replica, now, proposal);
        }
    }
    replica_backlog_advance(replica, now);
    replica->proposal_count += status == STATUS_OK;
    return status;
}

void replica_end_proposal(struct replica *replica, struct replica_proposal *proposal,
                          enum status status)
{
    if (replica->next_append == &proposal->link) {
        replica->next_append = proposal->link.next;
    }
    for (size_t i = proposal->appended_count; i < proposal->command_count; i++) {
        replica->waiting_bytes -= proposal->commands[i].size;
    }
    list_remove(&proposal->link);
    if (!replica_backlog_resume(replica, proposal)) {
        proposal->status = status;
        list_append(&replica->done_proposals, &proposal->link);
    }
}

static void replica_end_reads(struct replica *replica, struct list *reads)
{
    struct list *link;
    while ((link = list_pop(reads)) != NULL) {
        replica_end_read(replica, LIST_ENTRY(link, struct replica_read, link),
                         STATUS_NOT_LEADER);
    }
}

static void replica_drop_proposals(struct replica *replica)
{
    while (!list_empty(&replica->proposals)) {
        struct replica_proposal *proposal = replica_proposal_of(replica->proposals.next);
        bool appended = proposal->appended_count > 0;
        metric_add(METRIC_PROPOSALS_DROPPED, appended);
        replica_end_proposal(replica, proposal,
                             appended ? STATUS_OUTCOME_UNKNOWN : STATUS_NOT_LEADER);
    }
}

void replica_step_down(struct replica *replica)
{
    replica_drop_proposals(replica);
    replica_backlog_drain(replica);
    replica_drop_proposals(replica);
    replica_pace_abandon(replica);
    replica->entry_count = 0;
    replica->tick_due = false;
    replica->tick_index = 0;
    replica->freeze.wanted = replica->freeze.appended_index = 0;
    replica_end_reads(replica, &replica->untold_reads);
    replica_end_reads(replica, &replica->ticked_reads);
    replica_end_reads(replica, &replica->asking_reads);
    replica_end_reads(replica, &replica->outcome_reads);
    if (replica->machine->ops->set_leads != NULL) {
        replica->machine->ops->set_leads(replica->machine, false);
    }
}

void replica_unreadable(struct replica *replica, enum status status)
{
    const struct raft_members *members = raft_members(replica->raft);
    uint32_t others = raft_members_voter_count(members) -
                      raft_members_is_voter(members, replica->options.replica_id);
    if ((status == STATUS_CHECKSUM || status == STATUS_IO) &&
        replica->failed == STATUS_OK && others >= raft_members_quorum(members) &&
        !MUTANT(unreadable_leader_stays)) {
        replica->failed = status;
        replica_step_down(replica);
    }
}

void replica_abandon(struct replica *replica)
{
    replica->abandoned = true;
    replica_step_down(replica);
    replica_end_reads(replica, &replica->confirming_reads);
    replica_end_reads(replica, &replica->confirmed_reads);
    replica_end_reads(replica, &replica->digest_reads);
    replica_end_reads(replica, &replica->index_reads);
    replica_end_reads(replica, &replica->paced_reads);
}

struct replica_proposal *replica_done_proposal(struct replica *replica)
{
    struct list *link = list_pop(&replica->done_proposals);
    if (link == NULL) {
        return NULL;
    }
    replica->proposal_count--;
    return replica_proposal_of(link);
}
