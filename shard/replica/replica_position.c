/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_position.h"

#include "shard/base/assert.h"
#include "shard/replica/replica_private.h"

uint64_t replica_readable_index(const struct replica *replica)
{
    return replica != NULL && replica->failed == STATUS_OK && !replica->abandoned &&
                   !install_freezes(&replica->install)
               ? replica->applied_index
               : 0;
}

void replica_position(const struct replica *replica, struct moment now,
                      struct replica_position *out_position)
{
    struct raft_status core;
    *out_position = (struct replica_position){0};
    if (replica_readable_index(replica) == 0) {
        return;
    }
    raft_status(replica->raft, &core);
    if (core.installing || core.last_term == 0) {
        return;
    }
    /* Only a leader has a quorum's clocks; a follower's bounded clock runs at half speed. */
    int64_t bounded_ms = replica_bounded_ms(replica, now);
    *out_position = (struct replica_position){
        .replica_id = replica->options.replica_id,
        .last_index = core.last_index,
        .last_term = core.last_term,
        .commit_index = core.commit,
        .commit_term = raft_entry_term(replica->raft, core.commit),
        .applied_index = replica->applied_index,
        .clock_ms = core.own_term_committed || bounded_ms > now.wall_ms ? bounded_ms
                                                                        : now.wall_ms,
        .leads = core.own_term_committed};
    const struct raft_members *members = raft_members(replica->raft);
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->member[i].role == RAFT_VOTER) {
            ASSERT(out_position->voter_count < RAFT_VOTERS_MAX);
            out_position->voters[out_position->voter_count++] =
                members->member[i].replica_id;
        }
    }
}

void replica_learn_commit(struct replica *replica, struct moment now,
                          const struct read_index *at)
{
    struct raft_event event = {.kind = RAFT_EVENT_COMMITTED,
                               .committed = {.index = at->index, .term = at->term}};
    if (replica_readable_index(replica) != 0) {
        replica_raft_step(replica, now, &event, 1);
    }
}

bool replica_read_at(struct replica *replica, struct moment now,
                     const struct read_index *at, struct replica_read *read)
{
    const struct machine_ops *ops = replica->machine->ops;
    ASSERT(replica_readable_index(replica) >= at->index);
    read->clock_ms =
        at->clock_ms > replica->applied_log_ms ? at->clock_ms : replica->applied_log_ms;
    enum machine_due due = ops->query_due(replica->machine, read->query, read->clock_ms,
                                          false, &replica->scratch);
    arena_reset(&replica->scratch);
    if (due != MACHINE_DUE_NOTHING ||
        (ops->query_waits != NULL &&
         ops->query_waits(replica->machine, read->query, replica->applied_index))) {
        return false;
    }
    replica->read_count++;
    replica_serve_read(replica, now, read);
    return true;
}
