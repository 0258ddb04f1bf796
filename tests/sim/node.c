/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/node.h"

#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/replica/archive_log.h"
#include "shard/storage/segment_log.h"
#include "tests/sim/atlas.h"
#include "tests/sim/judge.h"
#include "tests/sim/members.h"
#include "tests/sim/world.h"

void node_init(struct sim_node *node, struct sim_world *world, unsigned id)
{
    memset(node, 0, sizeof *node);
    node->world = world;
    node->id = id;
    sim_stream_init(&node->rng, world->options.seed, SIM_STREAM_NODE + id);
    sim_stream_init(&node->disk_rng, world->options.seed,
                    SIM_STREAM_DISK + 1000 * (id + 1));
    sim_stream_init(&node->turn_rng, world->options.seed,
                    SIM_STREAM_TURN + 1000 * (id + 1));
    node->clock = (struct sim_clock){.anchor_us = world->now_us, .monotonic_us = 1000000};
    node->files = crash_files_new(0);
    node->store = memory_store_new();
    node->slow_turn_factor = 1;
    node->slow_disk_factor = 1;
    list_init(&node->calls);
    list_init(&node->flows);
    directory_init(&node->directory);
    buffer_init(&node->heard);
    for (size_t i = 0; i < HOST_BATCHES_IN_FLIGHT_MAX; i++) {
        log_batch_init(&node->batches[i]);
    }
    store_batch_init(&node->state);
    for (unsigned place = 0; place < SIM_SHARDS_MAX; place++) {
        buffer_init(&node->seats[place].flipped);
        node->seats[place].routes = world->shards[place].serves;
    }
    node->split.map = world->map;
}

uint64_t node_log_id(const struct sim_node *node)
{
    uint64_t log = node->id + 1000 * (uint64_t)node->logs_lost;
    return hash_mix(node->world->options.seed + log) | 1;
}

struct moment node_now(struct sim_node *node)
{
    struct moment now = sim_clock_read(&node->clock, node->world->now_us);
    const struct clock_reading reading = {(int64_t)(now.monotonic_us / 1000),
                                          now.wall_ms + node->leap_ms};
    now.wall_ms = steady_clock_read(&node->steady, reading, SIM_STEP_WAIT_MS);
    return now;
}

void node_plan(struct sim_node *node, uint64_t after_us, enum sim_event_kind kind,
               void *data)
{
    world_plan(node->world, node->world->now_us + after_us, kind, node->id, node->epoch,
               data);
}

void node_wake(struct sim_node *node)
{
    uint64_t at_us = node->world->now_us + (uint64_t)SIM_TURN_US * node->slow_turn_factor;
    if (node->turn_us == 0 || node->turn_us > at_us) {
        node->turn_us = at_us;
        world_plan(node->world, at_us, SIM_EVENT_NODE_TURN, node->id, node->epoch, NULL);
    }
}

/* --- Life ------------------------------------------------------------------------------ */

/* One that comes into the place of a damaged one is told how many others are sound; false:
 * nobody leads them now. */
static bool node_ask_others(struct sim_node *node, unsigned place)
{
    struct sim_seat *seat = &node->seats[place];
    if (!members_tell(node->world, place, &seat->told)) {
        return false;
    }
    seat->replaces = seat->opened_id;
    seat->healthy_voters = members_sound(node->world, place, &seat->told, NULL);
    node->world->counts.rebuilt++;
    return true;
}

/* Who is to run here; false: nobody, or not yet. */
static bool node_seat(struct sim_node *node, unsigned place)
{
    struct sim_seat *seat = &node->seats[place];
    uint64_t replica_id = conduct_replica(node, place);
    seat->retired = false;
    if (seat->runs && replica_id != seat->replica_id) {
        node->world->counts.removed++;
    }
    seat->runs = replica_id != 0 && replica_id != seat->dead_id;
    if (!seat->runs || replica_id == seat->replica_id) {
        return seat->runs;
    }
    seat->replaces = 0;
    if (seat->dead_id != 0 && !node_ask_others(node, place)) {
        seat->runs = false;
        return false;
    }
    node->world->counts.joined += replica_id > DIRECTORY_SHARD_ID && seat->dead_id == 0;
    seat->replica_id = replica_id;
    seat->dead_id = 0;
    seat->log_doubt = false; /* nothing of it is in what was written before */
    buffer_clear(&seat->flipped);
    return true;
}

/* As the runtime at its start. */
static enum status node_discard(struct sim_node *node, unsigned place)
{
    const struct sim_shard *shard = &node->world->shards[place];
    const struct replica_options options = {.store = node->store,
                                            .log = node->log,
                                            .kind = shard->kind,
                                            .shard_id = shard->shard_id,
                                            .replica_id = node->seats[place].opened_id,
                                            .range = shard->range};
    return node->seats[place].routes &&
                   (directory_replica_gone(&node->directory, options.replica_id) ||
                    directory_replica_forgotten(&node->directory, shard->shard_id,
                                                options.replica_id))
               ? replica_discard(&options)
               : STATUS_OK;
}

static enum status node_add_replica(struct sim_node *node, unsigned place, bool campaigns)
{
    const struct sim_shard *shard = &node->world->shards[place];
    struct sim_seat *seat = &node->seats[place];
    struct replica_options options = {
        .store = node->store,
        .log = node->log,
        .settings = &node->world->settings,
        .kind = shard->kind,
        .shard_id = shard->shard_id,
        .replica_id = seat->replica_id,
        .node_id = node->node_id,
        .range = shard->range,
        .range_epoch = 1,
        .hash_seed = SIM_HASH_SEED,
        .cluster_id = {1, 2},
        .seed = rng_next(&node->rng),
        .members = seat->replaces != 0 ? &seat->told : NULL,
        .joins = seat->replica_id > DIRECTORY_SHARD_ID && seat->replaces == 0,
        .replaces_replica_id = seat->replaces,
        .campaigns = campaigns,
        .healthy_voters = seat->healthy_voters,
        .snapshot_chunk_bytes = SIM_CHUNK_BYTES,
        .raft_message_bytes = node->world->variant.raft_message_bytes,
        .idle_rows_max = 1,
    };
    struct replica *replica;
    TRY(node->split.parent_id == 0
            ? replica_halves_open(&node->split.halves, &options, node_now(node), NULL,
                                  &replica)
            : replica_open(&options, node_now(node), NULL, &replica));
    seat->opened_id = seat->replica_id;
    lineage_opened(node->world, replica);
    return host_add(node->host, &replica);
}

/* A replica that is damaged is dead from here on; the others of the node are not. */
static enum status node_try_seat(struct sim_node *node, unsigned place, bool campaigns)
{
    enum status status = node_add_replica(node, place, campaigns);
    if (status == STATUS_CHECKSUM && atlas_doubts(node, place)) {
        atlas_found(node, place);
        return STATUS_OK;
    }
    if (status == STATUS_OK) {
        atlas_opened(node, place);
        judge_opened(&node->world->history, node, node->seats[place].replica_id);
    }
    return status;
}

static void node_seated(struct sim_node *node, enum status status)
{
    members_seated(node->world);
    if (status == STATUS_OK) {
        node_wake(node);
    } else if (status == STATUS_DISK_FULL || status == STATUS_IO ||
               status == STATUS_OVERLOADED) {
        node_broken(node);
    } else {
        judge_broken(&node->world->history, node);
    }
}

void node_reseat(struct sim_node *node, unsigned place)
{
    enum status status = node_discard(node, place);
    node->led_term[place] = 0;
    if (status == STATUS_OK && node_seat(node, place)) {
        status = node_try_seat(node, place, false);
    }
    node_seated(node, status);
}

void node_seat_child(struct sim_node *node, unsigned place, bool campaigns)
{
    node->seats[place].runs = true;
    node_seated(node, node_try_seat(node, place, campaigns));
}

static void node_set_pressure(struct sim_node *node, bool store_stall)
{
    host_set_pressure(node->host, (struct replica_pressure){.disk_full = node->disk_full,
                                                            .store_stall = store_stall});
}

/* As the server does, which opens no replica but these. */
static enum status node_keep_log(struct sim_node *node)
{
    uint64_t replica_ids[SIM_SHARDS_MAX];
    size_t count = 0;
    for (unsigned place = 0; place < node->world->shard_count; place++) {
        if (node->seats[place].runs) {
            replica_ids[count++] = node->seats[place].replica_id;
        }
    }
    enum status status = archive_log_keep(node->store, node->log, replica_ids, count);
    return status == STATUS_DISK_FULL ? STATUS_OK : status;
}

static enum status node_open(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct segment_log_options options = {
        .fs = crash_files_system(node->files),
        .folder = "/log",
        .segment_bytes = SIM_SEGMENT_BYTES,
        .fresh_log_id = node_log_id(node),
    };
    enum status status = segment_log_open(&options, NULL, &node->log);
    if (status == STATUS_CHECKSUM && atlas_log_lost(node)) {
        return STATUS_OK; /* and the node is given up */
    }
    TRY(status);
    archivist_hold(node);
    status = conduct_remember(node);
    TRY(status == STATUS_NOT_FOUND && node->directory.version == 0 ? STATUS_OK : status);
    TRY(node_split_start(node));
    if (node->lost) {
        return STATUS_OK;
    }
    node->host = host_new(&world->settings);
    node->lists =
        list_cache_new((uint64_t)world->settings.walk_kept_max_bytes, NULL, NULL);
    for (unsigned place = 0; place < world->shard_count; place++) {
        TRY(node_discard(node, place));
        if (node_seat(node, place)) {
            TRY(node_try_seat(node, place, false));
        }
    }
    atlas_started(node);
    members_seated(world);
    return node_keep_log(node);
}

static void node_forget(struct sim_node *node)
{
    node->up = false;
    node->epoch++;
    host_free(node->host);
    list_cache_free(node->lists);
    node->lists = NULL;
    node->host = NULL;
    log_store_close(node->log);
    node->log = NULL;
    node->batch_first = 0;
    node->batch_count = 0;
    node->log_busy = false;
    node->state_busy = false;
    node->idle_planned = false;
    node->turn_us = 0;
    node->asking = false;
    node->parting = false;
    reconcile_close(&node->reconcile);
    size_report_close(&node->size_report);
    node_split_stop(node);
    memset(node->surveying, 0, sizeof node->surveying);
    node->asked_index = 0;
    node->restart_us = 0;
    buffer_clear(&node->heard);
    memset(node->led_term, 0, sizeof node->led_term);
    struct list *link;
    while ((link = list_pop(&node->calls)) != NULL) {
        struct node_call *call = LIST_ENTRY(link, struct node_call, link);
        list_init(&call->link);
        call->away = 0;
        node_call_unref(call);
    }
    while ((link = list_pop(&node->flows)) != NULL) {
        struct node_flow *flow = LIST_ENTRY(link, struct node_flow, link);
        flow->linked = false;
        node_flow_unref(flow);
    }
    node->call_count = 0;
}

void node_boot(struct sim_node *node)
{
    ASSERT(!node->up);
    if (node->node_id == 0 || node->lost) {
        return; /* nobody knows who it is to be */
    }
    node->world->counts.boots++;
    enum status status = node_open(node);
    if (status == STATUS_DISK_FULL || status == STATUS_IO) {
        /* The operator comes back later; what is on the disk stays as it is, and an error
         * that met the store ends with its process. */
        node_forget(node);
        memory_store_crash(node->store, &node->disk_rng);
        node_plan_boot(node);
        return;
    }
    if (status != STATUS_OK) {
        judge_broken(&node->world->history, node);
        node_forget(node);
        return;
    }
    if (node->lost) {
        node_forget(node);
        return;
    }
    node->up = true;
    node->marked = false;
    node_set_pressure(node, false);
    node_plan(node, sim_between(&node->disk_rng, SIM_FLUSH_LEAST_US, SIM_FLUSH_MOST_US),
              SIM_EVENT_NODE_FLUSH, NULL);
    judge_progress(&node->world->history, node);
    judge_states(&node->world->history, node);
    node_wake(node);
}

void node_plan_boot(struct sim_node *node)
{
    node_plan(node, sim_between(&node->rng, SIM_BOOT_LEAST_US, SIM_BOOT_MOST_US),
              SIM_EVENT_NODE_BOOT, NULL);
}

/* The batch on its way may have reached the disk in part, and nobody knows. */
static void node_break_off_log(struct sim_node *node, enum sim_death how)
{
    if (!node->log_busy || rng_below(&node->disk_rng, 4) == 0) {
        return;
    }
    if (how == SIM_DEATH_POWER) {
        crash_files_fail_at(node->files, 1 + rng_below(&node->disk_rng, 3), STATUS_IO,
                            true);
    }
    (void)!log_store_append(node->log, &node->batches[node->batch_first]);
    judge_doubt(&node->world->history, node, &node->batches[node->batch_first]);
    crash_files_fail_at(node->files, 0, STATUS_OK, false);
}

/* Changes of files happen one after the other, and an end may come between any two. */
static void node_break_off_state(struct sim_node *node)
{
    if (!node->state_busy || rng_below(&node->disk_rng, 2) == 0) {
        return;
    }
    size_t steps = memory_store_steps(&node->state);
    if (steps > 0) {
        memory_store_stop_after(node->store, rng_below(&node->disk_rng, steps + 1));
    }
    (void)!store_write(node->store, &node->state);
}

void node_die(struct sim_node *node, enum sim_death how)
{
    if (!node->up) {
        return;
    }
    judge_progress(&node->world->history, node);
    judge_states(&node->world->history, node);
    node_break_off_log(node, how);
    node_break_off_state(node);
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        struct replica_status status;
        replica_status(host_replica_at(node->host, i), &status);
        node->world->counts.dropped += status.messages_dropped;
    }
    host_free(node->host); /* its cursors and snapshots go first */
    node->host = NULL;
    replica_close(node->split.retired);
    node->split.retired = NULL;
    if (how == SIM_DEATH_POWER) {
        crash_files_crash(node->files, &node->disk_rng);
    }
    memory_store_crash(node->store, &node->disk_rng);
    judge_crash(&node->world->history, node);
    node_forget(node);
    if (how == SIM_DEATH_POWER) { /* the hardware clock did not leap */
        node->leap_ms = 0;
        node->clock = (struct sim_clock){
            .anchor_us = node->world->now_us,
            .monotonic_us = 1000000,
            .wall_us = (node_now(node).wall_ms - SIM_WALL_START_MS) * 1000,
            .drift_ppm = node->clock.drift_ppm};
        node->steady.started = false;
    }
    if (!node->boot_held) {
        node_plan_boot(node);
    }
}

void node_empty(struct sim_node *node, bool log, bool state)
{
    ASSERT(!node->up);
    if (log) {
        crash_files_free(node->files);
        node->files = crash_files_new(0);
        node->logs_lost++;
    }
    if (state) {
        store_close(node->store);
        node->store = memory_store_new();
    }
}

void node_close(struct sim_node *node)
{
    node_forget(node);
    directory_close(&node->directory);
    buffer_close(&node->heard);
    store_close(node->store);
    crash_files_free(node->files);
    for (size_t i = 0; i < HOST_BATCHES_IN_FLIGHT_MAX; i++) {
        log_batch_close(&node->batches[i]);
    }
    store_batch_close(&node->state);
    for (unsigned place = 0; place < SIM_SHARDS_MAX; place++) {
        buffer_close(&node->seats[place].flipped);
    }
}

/* --- Other members --------------------------------------------------------------------- */

void node_post(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct host_message message;
    while (host_take_message(node->host, &message)) {
        if (!aim_sends(node, &message)) {
            continue;
        }
        struct sim_packet *packet = network_packet(
            &world->network, SIM_PACKET_PEER, node->id,
            message.to_replica_id != 0 ? home_of_replica(world, message.to_replica_id)
                                       : home_of_node(world, message.to_node_id));
        packet->peer.shard_id = message.shard_id;
        packet->peer.from_replica_id = message.from_replica_id;
        packet->peer.to_replica_id = message.to_replica_id;
        buffer_append_slice(&packet->bytes, message.bytes);
        network_send(&world->network, world->now_us, packet);
    }
}

/* Everybody tells how far it has come first: what is committed by then, the new one has. */
static void node_note_leader(struct sim_node *node, unsigned place,
                             const struct replica_status *status)
{
    struct sim_world *world = node->world;
    for (unsigned i = 0; i < world->node_count; i++) {
        judge_progress(&world->history, &world->nodes[i]);
    }
    judge_leader(&world->history, node, status);
    aim_leads(node, place, status->replica_id);
    if (status->term > world->leaders[place].term) {
        world->counts.leader_changes +=
            world->leaders[place].term > 0 &&
            world->leaders[place].replica_id != status->replica_id;
        world->leaders[place].term = status->term;
        world->leaders[place].replica_id = status->replica_id;
        world->leaders[place].commit = 0;
    }
}

static void node_note_leaders(struct sim_node *node)
{
    struct sim_world *world = node->world;
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        unsigned place = world_shard(world, replica_shard_id(replica));
        if (replica_leader(replica) != replica_id(replica)) {
            continue; /* or it leads, and hands over */
        }
        struct raft_status core;
        struct replica_status status;
        replica_core_status(replica, &core);
        bool begins = core.role == RAFT_LEADER && node->led_term[place] != core.term;
        if (core.role != RAFT_LEADER ||
            (!begins && core.commit <= world->leaders[place].commit)) {
            continue; /* nothing new */
        }
        replica_status(replica, &status);
        if (begins) {
            node->led_term[place] = status.term;
            node_note_leader(node, place, &status);
        }
        if (status.role == RAFT_LEADER && status.term == world->leaders[place].term &&
            status.commit_index > world->leaders[place].commit) {
            world->leaders[place].commit = status.commit_index;
            judge_commit(&world->history, node, &status);
        }
    }
}

/* --- The log writer -------------------------------------------------------------------- */

static uint64_t node_log_takes(struct sim_node *node)
{
    uint64_t takes = sim_between(&node->disk_rng, SIM_LOG_LEAST_US, SIM_LOG_MOST_US);
    if (rng_below(&node->disk_rng, 200) == 0) {
        takes += rng_below(&node->disk_rng, SIM_LOG_TAIL_US);
    }
    return takes * node->slow_disk_factor;
}

static void node_write_log(struct sim_node *node)
{
    if (!node->log_busy && node->batch_count > 0) {
        node->log_busy = true;
        node_plan(node, node_log_takes(node), SIM_EVENT_NODE_LOG, NULL);
    }
}

void node_broken(struct sim_node *node)
{
    /* Fail-stop: what was not synced is in doubt, so it counts as lost. */
    crash_files_fail_at(node->files, 0, STATUS_OK, false);
    node_die(node, SIM_DEATH_POWER);
}

bool node_failed(struct sim_node *node)
{
    enum status failed = host_failed(node->host);
    if (failed == STATUS_OK) {
        return false;
    }
    for (unsigned place = 0; place < node->world->shard_count; place++) {
        const struct replica *replica =
            host_replica(node->host, node->world->shards[place].shard_id);
        if (replica == NULL || replica_failed(replica) == STATUS_OK) {
            continue;
        }
        if (replica_failed(replica) != STATUS_CHECKSUM || !atlas_doubts(node, place)) {
            world_violation(node->world, "apply", "replica %llu cannot go on: %s",
                            (unsigned long long)replica_id(replica),
                            status_name(replica_failed(replica)));
        } else {
            atlas_found(node, place);
        }
    }
    node_die(node, SIM_DEATH_KILL); /* fail-stop; it starts without what is dead */
    return true;
}

void node_log_written(struct sim_node *node)
{
    struct log_batch *batch = &node->batches[node->batch_first];
    ASSERT(node->log_busy && node->batch_count > 0);
    enum status status = log_store_append(node->log, batch);
    node->log_busy = false;
    if (status != STATUS_OK) {
        judge_doubt(&node->world->history, node, batch); /* some of it may be there */
        node_broken(node);
        return;
    }
    judge_stored(&node->world->history, node, batch);
    node->batch_first = (node->batch_first + 1) % HOST_BATCHES_IN_FLIGHT_MAX;
    node->batch_count--;
    node->log_written_us = node->world->now_us;
    node->marked = false;
    if (!node->idle_planned) {
        node->idle_planned = true;
        node_plan(node, SIM_IDLE_US, SIM_EVENT_NODE_IDLE, NULL);
    }
    host_batch_written(node->host);
    node_write_log(node);
    node_turn(node);
}

void node_log_idle(struct sim_node *node)
{
    uint64_t idle_us = node->world->now_us - node->log_written_us;
    if (node->log_busy || idle_us < SIM_IDLE_US) {
        node_plan(node, node->log_busy ? SIM_IDLE_US : SIM_IDLE_US - idle_us,
                  SIM_EVENT_NODE_IDLE, NULL);
        return;
    }
    node->idle_planned = false;
    node->marked = true;
    if (log_store_mark_idle(node->log) != STATUS_OK) {
        node_broken(node);
    }
}

/* --- The apply writer ------------------------------------------------------------------ */

static void node_write_state(struct sim_node *node, bool force)
{
    if (!node->state_busy &&
        host_state_turn(node->host, node_now(node), force, &node->state)) {
        node->state_busy = true;
        uint64_t takes =
            sim_between(&node->disk_rng, SIM_STATE_LEAST_US, SIM_STATE_MOST_US);
        node_plan(node, takes * node->slow_disk_factor, SIM_EVENT_NODE_STATE, NULL);
        aim_stores(node, takes * node->slow_disk_factor);
    }
}

void node_state_written(struct sim_node *node)
{
    enum status status = store_write(node->store, &node->state);
    node_set_pressure(node, status == STATUS_OVERLOADED);
    if (status == STATUS_OVERLOADED) {
        node_plan(node, SIM_STATE_MOST_US, SIM_EVENT_NODE_STATE, NULL);
        return;
    }
    if (status != STATUS_OK) {
        node_broken(node);
        return;
    }
    node->state_busy = false;
    host_state_written(node->host);
    if (node_failed(node)) {
        return;
    }
    node_post(node);
    node_wake(node);
}

bool node_flush_store(struct sim_node *node)
{
    if (store_flush(node->store) != STATUS_OK) {
        node_broken(node);
        return false;
    }
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        uint64_t shard_id = replica_shard_id(host_replica_at(node->host, i));
        uint64_t index;
        if (replica_persisted_index(node->store, shard_id, &index) != STATUS_OK) {
            node_die(node, SIM_DEATH_KILL); /* and finds at its start what is damaged */
            return false;
        }
        host_state_persisted(node->host, shard_id, index);
    }
    node_post(node);
    return true;
}

void node_flush(struct sim_node *node)
{
    judge_progress(&node->world->history, node);
    if (lineage_splits(node->world) && !node->state_busy) {
        (void)!replica_sweep_ancestors(node->store); /* the next flush meets any error */
    }
    archivist_hold(node);
    if (node_flush_store(node)) {
        node_plan(node,
                  sim_between(&node->disk_rng, SIM_FLUSH_LEAST_US, SIM_FLUSH_MOST_US),
                  SIM_EVENT_NODE_FLUSH, NULL);
    }
}

/* Now and then: whoever comes by the same index has to have the same state. */
static void node_tell_states(struct sim_node *node)
{
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        unsigned place = world_shard(node->world, replica_shard_id(replica));
        uint64_t applied = replica_applied_index(replica);
        if (applied % SIM_TOLD_EVERY == 0 && applied != node->told_index[place]) {
            struct replica_status status;
            replica_status(replica, &status);
            node->told_index[place] = applied;
            judge_state(&node->world->history, node, replica, &status);
        }
    }
}

/* --- The loop -------------------------------------------------------------------------- */

static void node_tell_degrees(struct sim_node *node)
{
    struct host_news news;
    while (host_take_degrees(node->host, &news)) {
        host_tell_degrees(node->host, &news);
        degree_delta_close(&news.delta);
    }
}

/* Some of what is durable, seldom all of it; false when the node has died of it. */
static bool node_apply(struct sim_node *node, struct moment now)
{
    uint64_t parts = sim_between(&node->turn_rng, 1, SIM_APPLY_MOST);
    for (uint64_t i = 0; i < parts && host_applies(node->host); i++) {
        (void)!host_apply(node->host, now);
        if (node_failed(node)) {
            return false;
        }
        archive_follow(node);
        archivist_observe(node);
    }
    return true;
}

void node_turn(struct sim_node *node)
{
    struct moment now = node_now(node);
    node->turn_us = 0;
    if (!node_apply(node, now)) {
        return;
    }
    node_reads_turn(node, now);
    while (node->batch_count < HOST_BATCHES_IN_FLIGHT_MAX) {
        size_t place =
            (node->batch_first + node->batch_count) % HOST_BATCHES_IN_FLIGHT_MAX;
        if (!host_turn(node->host, now, &node->batches[place])) {
            break;
        }
        node->batch_count++;
    }
    node_write_log(node);
    node_write_state(node, false);
    node_tell_degrees(node);
    (void)host_finish(node->host);
    if (node_failed(node)) {
        return;
    }
    archive_follow(node);
    archivist_observe(node);
    node_post(node);
    node_carry(node);
    node_note_leaders(node);
    node_tell_states(node);
    uint64_t due_us = sim_clock_when(&node->clock, host_next_due_us(node->host, now));
    uint64_t least_us =
        node->world->now_us + (uint64_t)SIM_TURN_US * node->slow_turn_factor;
    due_us = due_us > least_us ? due_us : least_us;
    if (node->turn_us == 0 || node->turn_us > due_us) {
        node->turn_us = due_us;
        world_plan(node->world, due_us, SIM_EVENT_NODE_TURN, node->id, node->epoch, NULL);
    }
}
