/* SPDX-License-Identifier: Apache-2.0 */
/* A replica's life: opening from state and log, the state behind the log, looking in. */
#include "shard/replica/replica.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/base/metric.h"
#include "shard/base/mutant.h"
#include "shard/replica/replica_private.h"
#include "shard/storage/meta_row.h"

void replica_tell_metrics(struct replica *replica)
{
    struct replica_status status;
    replica_status(replica, &status);
    if (replica->options.kind == REPLICA_CUSTOMER) {
        uint64_t events = status.customer.events + status.customer.events_erased;
        metric_add(METRIC_EVENTS_STORED, events - replica->told_events);
        replica->told_events = events;
        return;
    }
    if (replica->options.kind == REPLICA_DIRECTORY) {
        return;
    }
    const struct inventory_counters *counters = &status.inventory;
    metric_add(METRIC_HOLDS_EXPIRED,
               counters->holds_expired - replica->told_holds_expired);
    replica->told_holds_expired = counters->holds_expired;
}

static enum status replica_open_fail(struct replica *replica, enum status status,
                                     struct problem *problem)
{
    if (problem != NULL && problem->status == STATUS_OK) {
        (void)problem_set(
            problem, status, "", "shard %llu does not open: %s%s",
            (unsigned long long)replica->options.shard_id, status_text(status),
            status == STATUS_CHECKSUM ? "; restore the data folder from a backup" : "");
    }
    replica_close(replica);
    return status;
}

enum status replica_open_begin(const struct replica_options *options, struct moment now,
                               struct problem *problem, struct replica **out_replica)
{
    ASSERT(options->replica_id != 0 && key_range_valid(options->range));
    ASSERT(options->members == NULL || !options->joins);
    struct problem unwanted;
    problem = problem != NULL ? problem : &unwanted;
    memset(problem, 0, sizeof *problem);
    struct replica *replica = memory_zalloc(sizeof *replica);
    replica->options = *options;
    list_init(&replica->proposals);
    replica->next_append = &replica->proposals;
    list_init(&replica->done_proposals);
    list_init(&replica->backlog.proposals);
    replica_pace_init(&replica->pace);
    list_init(&replica->untold_reads);
    list_init(&replica->ticked_reads);
    list_init(&replica->asking_reads);
    list_init(&replica->confirming_reads);
    list_init(&replica->confirmed_reads);
    list_init(&replica->digest_reads);
    list_init(&replica->index_reads);
    list_init(&replica->paced_reads);
    list_init(&replica->outcome_reads);
    list_init(&replica->done_reads);
    buffer_init(&replica->key);
    buffer_init(&replica->value);
    buffer_init(&replica->payload);
    buffer_init(&replica->mail.bytes);
    arena_init(&replica->messages, NULL, 0, 0);
    arena_init(&replica->scratch, replica->scratch_inline, sizeof replica->scratch_inline,
               0);
    replica->machine = replica_machine_new(&replica->options);
    sending_init(&replica->sending, options->snapshot_chunk_bytes);
    install_init(&replica->install,
                 &(struct install_options){
                     .store = options->store,
                     .shard_id = options->shard_id,
                     .replica_id = options->replica_id,
                     .table = replica_table(options->kind),
                     .range = options->range,
                     .bytes_per_s = (uint64_t)options->settings->snapshot_bytes_per_s,
                     .feature_level = replica_level_supported(replica)});
    enum status status = replica_prepare(replica, now, problem);
    if (status != STATUS_OK) {
        return replica_open_fail(replica, status, problem);
    }
    *out_replica = replica;
    return STATUS_OK;
}

enum status replica_open_end(struct replica *replica, struct moment now,
                             struct problem *problem)
{
    const struct replica_options *options = &replica->options;
    enum status status = replica_start(replica, now);
    if (problem != NULL) {
        memset(problem, 0, sizeof *problem);
    }
    if (status != STATUS_OK) {
        return replica_open_fail(replica, status, problem);
    }
    /* Counters count from the start of the process, gauges show what is there. */
    struct replica_status found;
    replica_status(replica, &found);
    if (options->kind == REPLICA_CUSTOMER) {
        replica->told_events = found.customer.events + found.customer.events_erased;
    } else if (options->kind == REPLICA_SKU) {
        replica->told_holds_expired = found.inventory.holds_expired;
    }
    replica_tell_metrics(replica);
    return STATUS_OK;
}

enum status replica_open(const struct replica_options *options, struct moment now,
                         struct problem *problem, struct replica **out_replica)
{
    struct replica *replica;
    TRY(replica_open_begin(options, now, problem, &replica));
    replica_open_load(replica);
    TRY(replica_open_end(replica, now, problem));
    *out_replica = replica;
    return STATUS_OK;
}

void replica_close(struct replica *replica)
{
    if (replica == NULL) {
        return;
    }
    replica_free_machine(replica_close_but_machine(replica));
}

void replica_free_machine(struct machine *machine)
{
    machine->ops->free(machine);
}

struct machine *replica_close_but_machine(struct replica *replica)
{
    struct machine *machine = replica->machine;
    for (size_t i = 0; i < REPLICA_RETIRED_MAX; i++) {
        if (replica->retired[i] != NULL) {
            replica->retired[i]->ops->free(replica->retired[i]);
        }
    }
    if (replica->load.machine != NULL) {
        replica->load.machine->ops->free(replica->load.machine);
    }
    raft_free(replica->raft);
    install_close(&replica->install);
    sending_close(&replica->sending);
    store_snapshot_close(replica->backup.snapshot);
    buffer_close(&replica->payload);
    buffer_close(&replica->mail.bytes);
    free(replica->mail.letters);
    arena_close(&replica->messages);
    arena_close(&replica->scratch);
    buffer_close(&replica->key);
    buffer_close(&replica->value);
    free(replica);
    return machine;
}

/* --- State behind the log ---------------------------------------------------------- */

static bool replica_rows_dirty(const struct replica *replica)
{
    return replica->state_index < replica->applied_index ||
           (replica->applied_index > 0 &&
            (!replica->descriptor_written || replica->members_dirty));
}

bool replica_state_urgent(const struct replica *replica)
{
    return replica->failed == STATUS_OK && !replica_is_digesting(replica) &&
           (install_state_ready(&replica->install) ||
            replica_backup_wants_state(replica) || replica_freeze_wants_state(replica) ||
            (replica->sending.stage == SENDING_WANTED && replica->applied_index > 0 &&
             !install_freezes(&replica->install)));
}

bool replica_state_dirty(const struct replica *replica)
{
    if (install_freezes(&replica->install)) {
        return replica_state_urgent(replica); /* what is here is about to go */
    }
    return (replica_rows_dirty(replica) && !replica_is_digesting(replica)) ||
           replica_state_urgent(replica);
}

uint64_t replica_dirty_bytes(const struct replica *replica)
{
    return replica_rows_dirty(replica)
               ? replica->machine->ops->dirty_bytes(replica->machine)
               : 0;
}

/* Puts `value` under the key of the kind. */
static void replica_put_meta(struct replica *replica, struct store_batch *batch,
                             enum meta_kind kind)
{
    replica_meta_key(replica, kind);
    store_batch_put(batch, buffer_slice(&replica->key), buffer_slice(&replica->value));
}

static void replica_collect_meta(struct replica *replica, struct store_batch *batch)
{
    if (!replica->descriptor_written) {
        const struct replica_options *options = &replica->options;
        const struct meta_descriptor descriptor = {
            .shard_id = options->shard_id,
            .replica_id = options->replica_id,
            .table = replica_table(options->kind),
            .feature_level = replica->feature_level,
            .range = options->range,
            .range_version = options->range_epoch,
            .member_version = replica->members.version,
        };
        buffer_clear(&replica->value);
        meta_descriptor_encode(&replica->value, &descriptor);
        replica_put_meta(replica, batch, META_DESCRIPTOR);
        replica->descriptor_written = true;
    }
    if (replica->members_dirty) {
        buffer_clear(&replica->value);
        raft_members_encode(&replica->members, &replica->value);
        replica_put_meta(replica, batch, META_MEMBERS);
        replica->members_dirty = false;
    }
    const struct meta_applied applied = {
        .index = replica->applied_index + MUTANT(applied_ahead),
        .term = replica->applied_term,
        .log_time_ms = replica->applied_log_ms,
    };
    buffer_clear(&replica->value);
    meta_applied_encode(&replica->value, &applied);
    replica_put_meta(replica, batch, META_APPLIED);
}

/* The snapshot that others need is taken right behind this batch. */
static void replica_collect_snapshot(struct replica *replica, struct store_batch *batch)
{
    struct snapshot_manifest head = {
        .shard_id = replica->options.shard_id,
        .table = replica_table(replica->options.kind),
        .range = replica->options.range,
        .range_version = replica->options.range_epoch,
        .member_version = replica->members.version,
        .feature_level = replica->feature_level,
        .index = replica->applied_index,
        .term = replica->applied_term,
        .log_time_ms = replica->applied_log_ms,
    };
    buffer_clear(&replica->value);
    raft_members_encode(&replica->members, &replica->value);
    head.members = buffer_slice(&replica->value);
    sending_collect_state(&replica->sending, batch, &head);
}

uint64_t replica_collect_state(struct replica *replica, struct store_batch *batch)
{
    if (!install_freezes(&replica->install) && !replica_is_digesting(replica) &&
        replica->machine->failure == STATUS_OK) {
        replica_tell_metrics(replica);
        replica->machine->ops->collect(replica->machine, batch);
        replica_collect_meta(replica, batch);
        replica_freeze_collect_state(replica, batch);
        replica->state_index = replica->applied_index;
        if (replica->applied_index > 0) {
            replica_collect_snapshot(replica, batch);
        }
        replica_backup_collect_state(replica, batch);
    }
    if (install_state_ready(&replica->install)) {
        install_collect_state(&replica->install, batch);
        replica->install_collected = true;
    }
    return replica->state_index;
}

void replica_state_written(struct replica *replica, struct moment now, uint64_t index)
{
    sending_state_written(&replica->sending);
    replica_backup_state_written(replica);
    replica->freeze.durable = replica->freeze.flushing;
    replica->written_index = index;
    if (!replica_is_digesting(replica)) {
        replica->machine->ops->flushed(replica->machine, index);
    }
    if (!replica->install_collected) {
        return;
    }
    replica->install_collected = false;
    if (replica->install.stage == INSTALL_LOADING) {
        replica_load_begin(replica, now);
    } else {
        (void)install_state_written(&replica->install);
    }
}

void replica_state_persisted(struct replica *replica, struct moment now, uint64_t index)
{
    if (install_freezes(&replica->install)) {
        return;
    }
    if (index > replica->flushed_index && index <= replica->applied_index) {
        replica->flushed_index = index;
    }
    replica_raft_release(replica, now);
}

enum status replica_persisted_index(struct store *store, uint64_t shard_id,
                                    uint64_t *out_index)
{
    struct buffer key, value;
    buffer_init(&key);
    buffer_init(&value);
    key_append_meta(&key, &(struct key_meta){shard_id, META_APPLIED});
    struct meta_applied applied = {0};
    enum status status = store_get_persisted(store, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = meta_applied_decode(buffer_slice(&value), &applied);
    } else if (status == STATUS_NOT_FOUND) {
        status = STATUS_OK;
    }
    if (status == STATUS_OK) {
        *out_index = applied.index;
    }
    buffer_close(&key);
    buffer_close(&value);
    return status;
}

/* --- Look -------------------------------------------------------------------------- */

uint64_t replica_shard_id(const struct replica *replica)
{
    return replica->options.shard_id;
}

uint64_t replica_id(const struct replica *replica)
{
    return replica->options.replica_id;
}

enum replica_standing replica_standing(const struct replica *replica)
{
    struct raft_status core;
    if (replica_leads(replica)) {
        return REPLICA_IN_TOUCH;
    }
    if (raft_members_find(&replica->members, replica->options.replica_id) == NULL) {
        return REPLICA_OUTSIDE;
    }
    raft_status(replica->raft, &core);
    return core.leader_id == 0 || core.silent_ticks >= REPLICA_SILENT_TICKS
               ? REPLICA_ORPHANED
               : REPLICA_IN_TOUCH;
}

uint64_t replica_leader(const struct replica *replica)
{
    return raft_leader_id(replica->raft);
}

bool replica_heard_since(const struct replica *replica, uint64_t follower_id,
                         uint64_t since_us)
{
    return raft_heard_us(replica->raft, follower_id) > since_us;
}

bool replica_hears(const struct replica *replica, uint64_t follower_id)
{
    uint64_t tick_us = (uint64_t)replica->options.settings->raft_tick_ms * 1000 *
                       (replica->quiet ? RAFT_QUIET_FACTOR : 1);
    uint64_t heard_us = raft_heard_us(replica->raft, follower_id);
    return heard_us != 0 &&
           heard_us + REPLICA_SILENT_TICKS * tick_us >= replica->next_raft_tick_us;
}

uint64_t replica_node_of(const struct replica *replica, uint64_t replica_id)
{
    const struct raft_member *member =
        raft_members_find(raft_members(replica->raft), replica_id);
    return member != NULL ? member->node_id : 0;
}

bool replica_is_single(const struct replica *replica)
{
    return replica->single;
}

enum replica_kind replica_kind(const struct replica *replica)
{
    return replica->options.kind;
}

struct replica_stamp replica_stamp(const struct replica *replica)
{
    return (struct replica_stamp){
        .shard_id = replica->options.shard_id,
        .range_epoch = replica->options.range_epoch,
        .log_index = replica->applied_index,
        .log_time_ms = replica->applied_log_ms,
        .by_follower = !replica_leads(replica),
    };
}

void replica_core_status(const struct replica *replica, struct raft_status *out_status)
{
    *out_status = (struct raft_status){.last_index = replica->applied_index};
    if (replica->raft != NULL) { /* during a replay there is none yet */
        raft_status(replica->raft, out_status);
    }
}

void replica_status(const struct replica *replica, struct replica_status *out_status)
{
    memset(out_status, 0, sizeof *out_status);
    out_status->shard_id = replica->options.shard_id;
    out_status->kind = replica->options.kind;
    struct raft_status core;
    replica_core_status(replica, &core);
    if (replica->raft != NULL) {
        out_status->members = *raft_members(replica->raft);
        out_status->follower_count = raft_followers(replica->raft, out_status->followers);
    }
    out_status->last_index = core.last_index;
    out_status->durable_index = core.durable_index;
    out_status->commit_index = core.commit;
    out_status->role = core.role;
    out_status->term = core.term;
    out_status->replica_id = replica->options.replica_id;
    out_status->leader_replica_id = core.leader_id;
    out_status->feature_level = replica->feature_level;
    out_status->installing = install_freezes(&replica->install);
    out_status->failed = replica->failed;
    out_status->messages_dropped = replica->messages_dropped;
    out_status->members_applied = replica->members.version;
    out_status->applied_index = replica->applied_index;
    out_status->flushed_index = replica->flushed_index;
    out_status->log_time_ms = replica->applied_log_ms;
    out_status->dirty_bytes = replica_dirty_bytes(replica);
    out_status->commands_applied = replica->commands_applied;
    out_status->commands_replayed = replica->commands_replayed;
    replica->machine->ops->counters(replica->machine, out_status);
}

uint64_t replica_applied_index(const struct replica *replica)
{
    return replica->applied_index;
}

uint64_t replica_digest(const struct replica *replica)
{
    return replica_digest_part(replica, DIGEST_WHOLE);
}

uint64_t replica_digest_part(const struct replica *replica, struct digest_part part)
{
    return replica->machine->ops->digest(replica->machine, part);
}

bool replica_take_degrees(struct replica *replica, enum recommend_degrees kind,
                          struct degree_delta *out_delta)
{
    return replica->machine->ops->take_degrees(replica->machine, kind, out_delta);
}

struct product_records replica_take_products(struct replica *replica)
{
    const struct machine_ops *ops = replica->machine->ops;
    return ops->take_products != NULL ? ops->take_products(replica->machine)
                                      : (struct product_records){0};
}

uint64_t replica_pool(struct replica *replica, uint64_t now_us, bool *out_worked)
{
    struct machine *machine = replica->machine;
    *out_worked = false;
    return machine->ops->pool != NULL && machine->failure == STATUS_OK
               ? machine->ops->pool(machine, now_us, out_worked)
               : UINT64_MAX;
}

enum replica_erased replica_take_erased(struct replica *replica,
                                        struct hash128 *out_customer)
{
    struct machine *machine = replica->machine;
    return machine->ops->take_erased != NULL
               ? machine->ops->take_erased(machine, out_customer)
               : REPLICA_ERASED_NOBODY;
}

size_t replica_busy(const struct replica *replica)
{
    return replica->proposal_count + replica->read_count;
}

enum status replica_failed(const struct replica *replica)
{
    return replica->failed;
}
