/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An idle group slows its clock. Only liveness depends on ticks, so this cannot harm safety.
 *
 * A follower that has been idle for an election timeout says so in its heartbeat replies, and a
 * leader slows down once all followers have. Any work ends it. Failures are noticed as fast as
 * before, because the host watches whole nodes and wakes their groups (server/host/host_quiet.c).
 * If a follower wakes and its reply is lost, its pre-vote wakes the leader and is refused.
 */
#include "shard/raft/raft_private.h"

static bool quiet_is_idle(const struct raft *raft)
{
    bool settled = raft->commit == raft->log.last_index &&
                   raft->applied == raft->commit && !raft->installing;
    if (raft->role != RAFT_LEADER) {
        return settled && raft->role == RAFT_FOLLOWER && raft->leader_id != 0;
    }
    return settled && raft->transfer_target == 0;
}

bool raft_is_quiet(const struct raft *raft)
{
    bool quiet = raft->idle_ticks >= raft->limits.election_ticks &&
                 raft->read_count == 0 && quiet_is_idle(raft);
    for (uint32_t i = 0; quiet && i < raft->progress_count; i++) {
        /* A learner is promoted only while its replies are fresh. */
        quiet = (raft->progress[i].voter || MUTANT(raft_quiet_with_learner)) &&
                raft->progress[i].quiet && raft->progress[i].match == raft->commit;
    }
    return quiet;
}

void raft_quiet_tick(struct raft *raft, bool may_quiet)
{
    /* A follower that misses heartbeats is not idle: it may be waiting for an election. */
    if (!may_quiet || !quiet_is_idle(raft) ||
        (raft->role != RAFT_LEADER && raft->election_elapsed >= RAFT_WAKE_TICKS)) {
        raft->idle_ticks = 0;
    } else if (raft->idle_ticks < raft->limits.election_ticks) {
        raft->idle_ticks++;
    }
}

void raft_quiet_hear(struct raft *raft, const struct raft_message *message)
{
    if (message->kind == RAFT_PRE_VOTE && message->from == raft->leader_id &&
        message->term > raft->term && raft_is_quiet(raft)) {
        raft->election_elapsed =
            raft->limits.election_ticks; /* it has restarted, unnoticed */
    }
    if (message->kind != RAFT_HEARTBEAT && message->kind != RAFT_HEARTBEAT_REPLY) {
        raft->idle_ticks = 0;
    }
}

void raft_quiet_wake(struct raft *raft, uint64_t replica_id)
{
    struct raft_progress *progress = raft_progress_find(raft, replica_id);
    if (progress != NULL) {
        progress->quiet = false;
    } else if (replica_id == 0 || replica_id == raft->leader_id) {
        if (raft->role == RAFT_FOLLOWER && raft_is_quiet(raft)) {
            raft->heartbeat_reply_due = true;
            raft->election_elapsed = replica_id != 0 ? RAFT_WAKE_TICKS : 0;
        }
        raft->idle_ticks = 0;
    }
}
