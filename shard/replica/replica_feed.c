/* SPDX-License-Identifier: Apache-2.0 */
/* What goes into a replica: proposals, reads, ticks. */
#include "shard/base/assert.h"
#include "shard/base/metric.h"
#include "shard/base/mutant.h"
#include "shard/replica/entry.h"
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

void replica_set_pressure(struct replica *replica, struct replica_pressure pressure)
{
    replica->pressure = pressure;
}

static void replica_pass_allowance(struct replica *replica, struct moment now)
{
    if (replica->machine->ops->allow != NULL) {
        struct shard_allowance least = allowances_least(
            &replica->allowances, now.monotonic_us,
            (uint64_t)replica->options.settings->request_id_memory_max_bytes);
        least.rebuild_bytes = replica->pressure.disk_full ? 0 : least.rebuild_bytes;
        if (least.rebuild_bytes > 0) {
            allowances_confirm(&replica->allowances, now.monotonic_us,
                               raft_members(replica->raft), &least);
        }
        replica->machine->ops->allow(replica->machine, &least);
    }
}

/* --- Proposals --------------------------------------------------------------------- */

static enum status replica_admit(const struct replica *replica,
                                 const struct replica_proposal *proposal)
{
    size_t size_max = (size_t)replica->options.settings->log_entry_max_bytes;
    if (replica->freeze.wanted != 0 || replica_freeze_blocks(replica)) {
        return STATUS_SHARD_MOVING;
    }
    if (replica->pressure.store_stall) {
        return STATUS_OVERLOADED;
    }
    for (size_t i = 0; i < proposal->command_count; i++) {
        struct slice command = proposal->commands[i];
        struct command_peek peek;
        if (command.size + ENTRY_HEADER_BYTES + ENTRY_COMMAND_OVERHEAD_BYTES > size_max) {
            return STATUS_TOO_LARGE;
        }
        if (command_peek(command, &peek) != STATUS_OK) {
            return STATUS_VERSION;
        }
        if (peek.has_anchor && !key_range_contains(replica->options.range, peek.anchor)) {
            return STATUS_EPOCH_CHANGED;
        }
        enum status status = replica->machine->ops->admit(replica->machine, &peek,
                                                          replica->pressure.disk_full);
        /* At level 1 the node that forwarded it may not know the status. */
        bool unknown = status == STATUS_MEMORY_FULL && !replica->only &&
                       replica->feature_level < FEATURE_LEVEL_2;
        TRY(unknown ? STATUS_OVERLOADED : status);
    }
    return STATUS_OK;
}

/* Replies of other shards can end a wait before they are committed. */
static void replica_receive_replies(struct replica *replica, struct moment now,
                                    const struct replica_proposal *proposal)
{
    struct machine *machine = replica->machine;
    bool awaited = false;
    for (size_t i = 0; machine->ops->receive != NULL && i < proposal->command_count;
         i++) {
        awaited |=
            machine->ops->receive(machine, proposal->commands[i], &replica->scratch);
        arena_reset(&replica->scratch);
    }
    if (awaited) {
        replica_serve_outcomes(replica, now);
    }
}

enum status replica_propose(struct replica *replica, struct moment now,
                            struct replica_proposal *proposal)
{
    ASSERT(proposal->command_count > 0);
    proposal->appended_count = 0;
    proposal->decided_count = 0;
    proposal->stamp = replica_stamp(replica);
    proposal->status =
        replica_leads(replica) && replica->failed == STATUS_OK && !replica->abandoned
            ? replica_admit(replica, proposal)
            : STATUS_NOT_LEADER;
    if (proposal->status != STATUS_OK) {
        return proposal->status;
    }
    for (size_t i = 0; i < proposal->command_count; i++) {
        replica->waiting_bytes += proposal->commands[i].size;
    }
    list_append(&replica->proposals, &proposal->link);
    if (replica->next_append == &replica->proposals) {
        replica->next_append = &proposal->link;
    }
    replica->proposal_count++;
    replica_receive_replies(replica, now, proposal);
    return STATUS_OK;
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
    proposal->status = status;
    list_append(&replica->done_proposals, &proposal->link);
}

static void replica_end_reads(struct replica *replica, struct list *reads)
{
    struct list *link;
    while ((link = list_pop(reads)) != NULL) {
        replica_end_read(replica, LIST_ENTRY(link, struct replica_read, link),
                         STATUS_NOT_LEADER);
    }
}

void replica_step_down(struct replica *replica)
{
    uint64_t dropped = 0;
    while (!list_empty(&replica->proposals)) {
        struct replica_proposal *proposal = replica_proposal_of(replica->proposals.next);
        bool appended = proposal->appended_count > 0;
        dropped += appended;
        replica_end_proposal(replica, proposal,
                             appended ? STATUS_OUTCOME_UNKNOWN : STATUS_NOT_LEADER);
    }
    metric_add(METRIC_PROPOSALS_DROPPED, dropped);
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
        replica->failed == STATUS_OK && others >= raft_members_quorum(members)) {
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

/* --- Reads ------------------------------------------------------------------------- */

void replica_end_read(struct replica *replica, struct replica_read *read,
                      enum status status)
{
    read->status = status;
    read->stamp = replica_stamp(replica);
    list_append(&replica->done_reads, &read->link);
}

static bool replica_is_method(const struct replica_query *query, uint32_t method)
{
    return query->kind == REPLICA_QUERY_MESSAGE && query->message.method == method;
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
    if (replica_freeze_refuses(replica, read->query)) {
        read->answer->status = STATUS_SHARD_MOVING;
    } else if (replica_is_method(read->query, REPLICA_METHOD_FREEZE) ||
               replica_is_method(read->query, REPLICA_METHOD_FREEZE_STATE)) {
        read->answer->status = replica_freeze_serve(replica, read);
    } else if (read->query->kind == REPLICA_QUERY_STATUS ||
               read->query->kind == REPLICA_QUERY_MEMBERS) {
        read->answer->status = replica_serve_status(replica, read);
    } else if (read->query->kind == REPLICA_QUERY_MESSAGE &&
               read->query->message.method == REPLICA_METHOD_FEATURE_LEVEL) {
        read->answer->status = replica_serve_level(replica, read);
    } else if (read->query->kind == REPLICA_QUERY_MESSAGE &&
               read->query->message.method == REPLICA_METHOD_ALLOWANCE) {
        read->answer->status =
            allowances_take(&replica->allowances, read->query->message.request,
                            read->arena, now.monotonic_us);
        replica_pass_allowance(replica, now);
    } else if (read->query->kind == REPLICA_QUERY_MESSAGE &&
               read->query->message.method == REPLICA_METHOD_BACKUP) {
        read->answer->status = replica_backup_serve(replica, now, read);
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
           replica_is_method(query, REPLICA_METHOD_FREEZE_STATE) ||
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
    } else if (replica->single) {
        /* All that was ever acknowledged is applied here, and nobody else can do so. */
        replica_serve_read(replica, now, read);
    } else {
        list_append(&replica->asking_reads, &read->link);
    }
}

/* --- Searches beside the replica's thread --------------------------------------------- */

static struct evidence *replica_evidence(const struct replica *replica,
                                         const struct replica_query *query,
                                         struct recommend_query *out_search)
{
    bool current =
        replica->single ||
        (query->at_index != 0 && query->at_index <= replica_readable_index(replica));
    if (query->kind != REPLICA_QUERY_SEARCH || !current || replica->freeze.row.frozen ||
        replica->machine->ops->evidence == NULL ||
        query->customer_search->sources != 1u << RECOMMEND_SOURCE_NEIGHBOURS) {
        return NULL; /* histories are read by their own thread alone */
    }
    *out_search = query->customer_search->neighbours;
    return replica->machine->ops->evidence(replica->machine, out_search);
}

uint64_t replica_search_work(const struct replica *replica,
                             const struct replica_query *query)
{
    struct recommend_query search;
    const struct evidence *evidence = replica_evidence(replica, query, &search);
    return evidence != NULL ? recommend_search_work(evidence, &search) : 0;
}

bool replica_search_begin(const struct replica *replica,
                          const struct replica_query *query,
                          struct replica_search *out_search)
{
    struct evidence *evidence = replica_evidence(replica, query, &out_search->query);
    out_search->stamp = replica_stamp(replica);
    out_search->readers = &replica->machine->readers;
    if (evidence == NULL || !evidence_read_begin(evidence, &out_search->view)) {
        return false;
    }
    atomic_fetch_add(out_search->readers, 1);
    return true;
}

void replica_search_run(const struct replica_search *search, struct arena *arena,
                        struct replica_answer *out_answer)
{
    struct recommend_customer_found *found = arena_zalloc(arena, sizeof *found);
    memset(out_answer, 0, sizeof *out_answer);
    out_answer->status = STATUS_TOO_LARGE;
    if (found != NULL) {
        out_answer->status = recommend_search_view(&search->view, &search->query, arena,
                                                   &found->neighbours);
        found->neighbours.version = search->stamp.log_index;
        found->sources = 1u << RECOMMEND_SOURCE_NEIGHBOURS;
        out_answer->customer_found = found;
    }
    replica_search_drop(search);
}

void replica_search_drop(const struct replica_search *search)
{
    evidence_read_end(&search->view);
    atomic_fetch_sub(search->readers, 1);
}

bool replica_is_searched(const struct replica *replica)
{
    for (size_t i = 0; i < REPLICA_RETIRED_MAX; i++) {
        if (replica->retired[i] != NULL &&
            atomic_load(&replica->retired[i]->readers) > 0) {
            return true;
        }
    }
    return atomic_load(&replica->machine->readers) > 0 ||
           atomic_load(&replica->load.running);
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

/* --- Time -------------------------------------------------------------------------- */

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
    if (replica->gather_until_us <= now.monotonic_us) {
        replica->gather_until_us = 0;
    }
    if (replica_install_only(replica)) {
        return;
    }
    replica_tick_core(replica, now);
    replica_snapshot_tick(replica, now);
    replica_pass_allowance(replica, now);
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
                         struct replica_parcel *out_parcel)
{
    if (!replica_tells(replica)) {
        return false;
    }
    arena_reset(&replica->scratch);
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

/* The first deadline of who waits for an outcome. */
static uint64_t replica_outcome_due_us(const struct replica *replica)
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
    if (replica->backup.paused_until_us != 0 &&
        replica->backup.paused_until_us < next_us) {
        next_us = replica->backup.paused_until_us;
    }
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
