/* SPDX-License-Identifier: Apache-2.0 */
/* What a replica does as time passes: Raft ticks, deadlines, and messages to other shards. */
#include "shard/replica/replica_position.h"
#include "shard/replica/replica_private.h"

struct moment replica_judged(const struct replica *replica, struct moment now)
{
    int64_t quorum_ms;
    if (replica->lone) {
        return now;
    }
    if (!raft_quorum_clock_ms(replica->raft, now, &quorum_ms)) {
        now.wall_ms = replica->clock.previous_ms; /* only the pace counts */
    } else if (now.wall_ms > quorum_ms + REPLICA_CLOCK_AHEAD_MS) {
        now.wall_ms = quorum_ms + REPLICA_CLOCK_AHEAD_MS;
    }
    return now;
}

int64_t replica_bounded_ms(const struct replica *replica, struct moment now)
{
    return log_time_bounded(&replica->clock, replica_judged(replica, now));
}

static void replica_drop_late_reads(struct replica *replica, struct list *reads,
                                    struct moment now)
{
    for (struct list *link = reads->next, *next; link != reads; link = next) {
        next = link->next;
        struct replica_read *read = LIST_ENTRY(link, struct replica_read, link);
        if (replica_past(read->deadline_us, now)) {
            list_remove(link);
            replica_end_read(replica, read, STATUS_OUTCOME_UNKNOWN);
        }
    }
}

static bool replica_tick_on_its_way(const struct replica *replica)
{
    return replica->tick_index > replica->applied_index;
}

static bool replica_install_only(const struct replica *replica)
{
    return replica->failed != STATUS_OK || install_freezes(&replica->install);
}

/* All groups of a node tick at the same moments, so that their heartbeats share frames; nodes at
 * different ones, far apart by the golden ratio, so that they do not stand for election at once. */
static uint64_t replica_next_beat_us(const struct replica *replica, struct moment now,
                                     uint64_t tick_us)
{
    uint64_t node_id = replica_node_of(replica, replica->options.replica_id);
    uint64_t phase_us = node_id * (tick_us * 618 / 1000);
    return now.monotonic_us + tick_us - (now.monotonic_us + phase_us) % tick_us;
}

static uint64_t replica_tick_us(const struct replica *replica)
{
    return (uint64_t)replica->options.settings->raft_tick_ms * 1000 *
           (replica->quiet ? RAFT_QUIET_FACTOR : 1);
}

void replica_note_quiet(struct replica *replica, struct moment now)
{
    if (replica->quiet != raft_is_quiet(replica->raft)) {
        replica->quiet = !replica->quiet;
        replica->next_raft_tick_us =
            replica_next_beat_us(replica, now, replica_tick_us(replica));
    }
}

bool replica_is_quiet(const struct replica *replica)
{
    return replica->quiet;
}

void replica_keep_awake(struct replica *replica, struct moment now, uint64_t until_us)
{
    replica->awake_until_us = until_us;
    if (replica->quiet && !replica_install_only(replica)) {
        replica_raft_step(replica, now, &(struct raft_event){.kind = RAFT_EVENT_WAKE}, 1);
    }
}

void replica_node_silent(struct replica *replica, struct moment now, uint64_t node_id)
{
    for (uint32_t i = 0;
         i < raft_members(replica->raft)->count && !replica_install_only(replica); i++) {
        const struct raft_member *member = &raft_members(replica->raft)->member[i];
        if (member->node_id == node_id) {
            struct raft_event wake = {.kind = RAFT_EVENT_WAKE,
                                      .replica_id = member->replica_id};
            replica_raft_step(replica, now, &wake, 1);
        }
    }
}

/* The core's own time. A lone member needs none once it leads. */
static void replica_tick_core(struct replica *replica, struct moment now)
{
    struct raft_event events[REPLICA_TICKS_MAX];
    uint64_t tick_us = replica_tick_us(replica);
    /* The metadata group's heartbeats tell the planner which nodes are alive. */
    bool may_quiet = replica->feature_level >= FEATURE_LEVEL_2 &&
                     replica_kind(replica) != REPLICA_DIRECTORY &&
                     now.monotonic_us >= replica->awake_until_us;
    size_t count = 0;
    if (replica->single && replica->role == RAFT_LEADER) {
        return;
    }
    while (count < REPLICA_TICKS_MAX && replica->next_raft_tick_us <= now.monotonic_us) {
        events[count++] =
            (struct raft_event){.kind = RAFT_EVENT_TICK, .may_quiet = may_quiet};
        replica->next_raft_tick_us += tick_us;
    }
    if (count > 0) {
        replica->next_raft_tick_us = replica_next_beat_us(replica, now, tick_us);
        replica_raft_step(replica, now, events, count);
    }
    replica->options.campaigns &= replica_leader(replica) == 0;
    if (count > 0 && replica->options.campaigns) {
        events[0] = (struct raft_event){.kind = RAFT_EVENT_CAMPAIGN};
        replica_raft_step(replica, now, events, 1);
    }
}

void replica_tick(struct replica *replica, struct moment now)
{
    replica_drop_late_reads(replica, &replica->untold_reads, now);
    replica_drop_late_reads(replica, &replica->ticked_reads, now);
    replica_drop_late_reads(replica, &replica->asking_reads, now);
    replica_drop_late_reads(replica, &replica->confirming_reads, now);
    replica_drop_late_reads(replica, &replica->confirmed_reads, now);
    replica_drop_late_reads(replica, &replica->digest_reads, now);
    replica_drop_late_reads(replica, &replica->index_reads, now);
    replica_serve_outcomes(replica, now);
    replica_free_retired(replica);
    replica_backup_tick(replica, now);
    replica_cut_tick(replica, now);
    if (replica->gather_until_us <= now.monotonic_us) {
        replica->gather_until_us = 0;
    }
    if (replica->deferred_until_us <= now.monotonic_us) {
        replica->deferred_until_us = 0;
    }
    if (replica_install_only(replica)) {
        return;
    }
    replica_tick_core(replica, now);
    replica_snapshot_tick(replica, now);
    replica_pass_allowance(replica, now);
    replica_pace_tick(replica, now);
    replica_backlog_advance(replica, now);
    if (replica->role == RAFT_LEADER && !replica_tick_on_its_way(replica)) {
        replica->tick_due = replica->machine->ops->tick_wanted(
            replica->machine, replica_bounded_ms(replica, now));
    }
}

/* --- Other shards -------------------------------------------------------------------- */

static bool replica_tells(const struct replica *replica)
{
    return replica->machine->ops->take_parcel != NULL && replica_leads(replica) &&
           replica->failed == STATUS_OK && !replica_install_only(replica) &&
           !replica->freeze.row.frozen;
}

bool replica_take_parcel(struct replica *replica, struct moment now,
                         uint32_t cluster_level, struct replica_parcel *out_parcel)
{
    if (!replica_tells(replica)) {
        return false;
    }
    arena_reset(&replica->scratch);
    replica->machine->sends_envelopes = cluster_level >= FEATURE_LEVEL_4;
    replica->machine->ops->set_leads(replica->machine, true);
    if (replica->machine->ops->raise_level != NULL) {
        replica->machine->ops->raise_level(replica->machine, replica->feature_level);
    }
    return replica->machine->ops->take_parcel(replica->machine, now,
                                              replica_bounded_ms(replica, now),
                                              &replica->scratch, out_parcel);
}

static uint64_t replica_parcel_due_us(const struct replica *replica, struct moment now)
{
    return replica_tells(replica)
               ? replica->machine->ops->parcel_due_us(replica->machine, now,
                                                      replica_bounded_ms(replica, now))
               : UINT64_MAX;
}

uint64_t replica_next_tick_us(const struct replica *replica, struct moment now)
{
    uint64_t next_us = now.monotonic_us + REPLICA_TICK_IDLE_US;
    if (replica_install_only(replica)) {
        return next_us;
    }
    if (replica->quiet && replica_busy(replica) == 0) {
        next_us = replica->next_raft_tick_us;
    }
    if (!(replica->single && replica->role == RAFT_LEADER) &&
        replica->next_raft_tick_us < next_us) {
        next_us = replica->next_raft_tick_us;
    }
    if (replica_gathers(replica) && replica->gather_until_us < next_us) {
        next_us = replica->gather_until_us;
    }
    if (replica_defers(replica) && replica->deferred_until_us < next_us) {
        next_us = replica->deferred_until_us;
    }
    if (replica->backup.paused_until_us != 0 &&
        replica->backup.paused_until_us < next_us) {
        next_us = replica->backup.paused_until_us;
    }
    if (replica->cut.paused_until_us != 0 && replica->cut.paused_until_us < next_us) {
        next_us = replica->cut.paused_until_us;
    }
    next_us = replica->pace.due_us < next_us ? replica->pace.due_us : next_us;
    uint64_t install_us = install_next_us(&replica->install);
    next_us = install_us < next_us ? install_us : next_us;
    if (replica->sending.stage == SENDING_CUTTING) {
        return now.monotonic_us;
    }
    uint64_t outcome_us = replica_outcome_due_us(replica);
    next_us = outcome_us < next_us ? outcome_us : next_us;
    uint64_t parcel_us = replica_parcel_due_us(replica, now);
    next_us = parcel_us < next_us ? parcel_us : next_us;
    int64_t due_ms = replica->machine->ops->next_due(replica->machine);
    if (replica->role != RAFT_LEADER || due_ms == INT64_MAX ||
        replica_freeze_blocks(replica) || replica_tick_on_its_way(replica)) {
        return next_us;
    }
    uint64_t due_us =
        log_time_reaches_us(&replica->clock, replica_judged(replica, now), due_ms);
    return due_us < next_us ? due_us : next_us;
}
