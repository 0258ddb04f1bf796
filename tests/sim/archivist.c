/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/archivist.h"

#include <stdlib.h>

#include "server/coordinator/cut_flow.h"
#include "server/coordinator/shard_layout.h"
#include "shard/base/memory.h"
#include "shard/replica/archive_log.h"
#include "tests/sim/restorer.h"
#include "tests/sim/world.h"

enum {
    ARCHIVIST_LEAST_US = 1000 * 1000,
    ARCHIVIST_MOST_US = 6 * 1000 * 1000,
    ARCHIVIST_RETRY_US = 500 * 1000,
    ARCHIVIST_PATIENCE_US = 20 * 1000 * 1000, /* for a node with the missing entries */
    ARCHIVIST_HELD_BYTES = 64 * SIM_SEGMENT_BYTES,
};

struct archivist {
    struct sim_world *world;
    struct rng rng;
    struct restorer restorer;
    struct archive_cut recorded;
    uint64_t due_us;
    uint64_t stuck_us; /* since when entries are missing; 0: they are not */

    /* Of the cut that is being taken. */
    struct cut_flow flow;
    struct sim_node *node; /* NULL: there is none */
    uint64_t epoch;
    unsigned open;
    struct sim_live live[SIM_SHARDS_MAX][SIM_LIVE_STATES];
    struct sim_paused { /* the highest of any replica, once all shards have paused */
        uint64_t applied;
        uint64_t appended;
        int64_t log_time_ms;
    } paused[SIM_SHARDS_MAX];
};

struct archivist *archivist_new(struct sim_world *world)
{
    const uint64_t seed = world->options.seed;
    if (seed <= SIM_ARCHIVE_SEED || hash_mix(seed) % 2 != 0) {
        return NULL;
    }
    struct archivist *archivist = memory_zalloc(sizeof *archivist);
    archivist->world = world;
    archivist->restorer.world = world;
    archivist->restorer.rng = &archivist->rng;
    sim_stream_init(&archivist->rng, seed, SIM_STREAM_ARCHIVE);
    return archivist;
}

void archivist_free(struct archivist *archivist)
{
    if (archivist != NULL) {
        restorer_clear(&archivist->restorer);
        archive_cut_close(&archivist->recorded);
        archive_cut_close(&archivist->flow.cut);
        free(archivist);
    }
}

void archivist_hold(struct sim_node *node)
{
    const struct archivist *archivist = node->world->archivist;
    if (archivist != NULL && !node->state_busy) {
        (void)!archive_log_hold(node->store, node->log, &archivist->recorded,
                                ARCHIVIST_HELD_BYTES);
    }
}

/* --- What really happened ------------------------------------------------------------------ */

void archivist_observe(const struct sim_node *node)
{
    struct archivist *archivist = node->world->archivist;
    if (archivist == NULL || archivist->node == NULL ||
        archivist->flow.step == CUT_PROBE) {
        return;
    }
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        const uint64_t index = replica_applied_index(replica);
        struct sim_live *live =
            &archivist->live[world_shard(node->world, replica_shard_id(replica))]
                            [index % SIM_LIVE_STATES];
        if (replica_leads(replica) && replica_failed(replica) == STATUS_OK &&
            live->index != index) {
            *live = (struct sim_live){index, replica_digest(replica)};
        }
    }
}

static void archivist_note_pause(struct archivist *archivist)
{
    const struct sim_world *world = archivist->world;
    memset(archivist->paused, 0, sizeof archivist->paused);
    for (const struct sim_node *node = world->nodes;
         node < world->nodes + world->node_count; node++) {
        for (size_t i = 0; node->up && i < host_replica_count(node->host); i++) {
            struct replica_status status;
            replica_status(host_replica_at(node->host, i), &status);
            struct sim_paused *paused =
                &archivist->paused[world_shard(world, status.shard_id)];
            paused->log_time_ms = status.log_time_ms > paused->log_time_ms
                                      ? status.log_time_ms
                                      : paused->log_time_ms;
            paused->appended = status.last_index > paused->appended ? status.last_index
                                                                    : paused->appended;
            paused->applied = status.applied_index > paused->applied
                                  ? status.applied_index
                                  : paused->applied;
        }
    }
}

/* A paused leader may still change its members. Such an entry has the log time of the one before it. */
static void archivist_check_moment(struct archivist *archivist,
                                   const struct archive_cut *cut)
{
    struct sim_world *world = archivist->world;
    for (const struct archive_shard *shard = cut->shards;
         shard < cut->shards + cut->shard_count; shard++) {
        const struct sim_paused *paused =
            &archivist->paused[world_shard(world, shard->at.shard_id)];
        if (shard->retired_by == 0 && (shard->at.index > paused->appended ||
                                       shard->at.log_time_ms < paused->log_time_ms)) {
            world_violation(
                world, "archive",
                "shard %llu is cut at %llu, but had applied %llu and appended %llu",
                (unsigned long long)shard->at.shard_id,
                (unsigned long long)shard->at.index, (unsigned long long)paused->applied,
                (unsigned long long)paused->appended);
        }
    }
}

/* --- A file -------------------------------------------------------------------------------- */

static bool archivist_read(struct archivist *archivist, const struct archive_span *span,
                           struct archive_page *out_page)
{
    const struct sim_world *world = archivist->world;
    const uint64_t first = rng_below(&archivist->rng, world->node_count);
    for (unsigned i = 0; i < world->node_count; i++) {
        const struct sim_node *node = &world->nodes[(first + i) % world->node_count];
        if (node->up &&
            archive_log_read(node->store, node->log, span, out_page) == STATUS_OK) {
            return true;
        }
    }
    return false;
}

static bool archivist_store(struct archivist *archivist, const struct archive_cut *cut)
{
    struct archive_walk walk = {.previous = &archivist->recorded, .cut = cut};
    struct sim_file file = {0};
    struct backup_writer writer = {.file = open_memstream(&file.bytes, &file.size)};
    struct archive_span span;
    bool whole = archive_write_header(&writer, walk.previous, cut) == STATUS_OK;
    while (whole && archive_walk_peek(&walk, &span)) {
        struct archive_page page = {0};
        whole = archivist_read(archivist, &span, &page) &&
                backup_write_page(&writer, buffer_slice(&page.payload)) == STATUS_OK;
        archive_walk_pass(&walk, page.last_index, span.retired_by != 0 && page.complete);
        buffer_close(&page.payload);
    }
    whole = whole && backup_write_end(&writer) == STATUS_OK;
    (void)fclose(writer.file);
    archive_walk_close(&walk);
    if (whole) {
        restorer_add(&archivist->restorer, file);
    } else {
        free(file.bytes);
    }
    return whole;
}

/* Disks are lost, and nodes are removed with their logs. The archive then begins again. */
static void archivist_take(struct archivist *archivist, struct archive_cut *cut)
{
    struct sim_world *world = archivist->world;
    const bool begins = archivist->recorded.shard_count == 0;
    archivist_check_moment(archivist, cut);
    if (begins || (archive_cut_follows(cut, &archivist->recorded) &&
                   archivist_store(archivist, cut))) {
        archivist->stuck_us = 0;
    } else if (archivist->stuck_us == 0) {
        archivist->stuck_us = world->now_us;
        return;
    } else if (world->now_us - archivist->stuck_us < ARCHIVIST_PATIENCE_US) {
        return;
    } else {
        world->counts.archive.gaps++;
        archivist->stuck_us = 0;
        restorer_clear(&archivist->restorer);
    }
    world->counts.archive.cuts++;
    archive_cut_copy(&archivist->recorded, cut);
    archivist->due_us = world->now_us + sim_between(&archivist->rng, ARCHIVIST_LEAST_US,
                                                    ARCHIVIST_MOST_US);
    restorer_check(&archivist->restorer, cut, archivist->live);
}

/* --- Cuts ---------------------------------------------------------------------------------- */

static void archivist_ask(struct archivist *archivist, uint64_t shard_id)
{
    struct sim_node *node = archivist->node;
    struct node_call *call = node_call_take(node);
    if (call == NULL) {
        return; /* the round never ends, so the next tick gives the cut up */
    }
    call->query =
        replica_cut_query(archivist->flow.step, archivist->flow.id, &call->arena);
    call->cut_id = archivist->flow.id;
    shard_call_init_read(&call->call, shard_id, &call->query, &call->answer);
    conduct_send(
        call, SIM_REQUEST_CUT,
        host_replica(node->host, shard_id) != NULL ? 0 : conduct_holder(node, shard_id));
}

static void archivist_leave(struct archivist *archivist)
{
    struct cut_flow *flow = &archivist->flow;
    const bool pauses = flow->step == CUT_PAUSE;
    if (--archivist->open > 0) {
        return;
    }
    if (pauses) {
        archivist_note_pause(archivist);
    }
    if (!cut_flow_advance(flow, node_now(archivist->node))) {
        archivist->node = NULL;
        archivist->due_us = archivist->world->now_us + ARCHIVIST_RETRY_US;
        if (flow->failed == STATUS_OK) {
            /* The nodes' clocks differ by more than the time between cuts. */
            flow->cut.time_ms = (int64_t)(archivist->world->now_us / 1000);
            archivist_take(archivist, &flow->cut);
        }
    }
}

static void archivist_round(struct archivist *archivist)
{
    const struct cut_flow *flow = &archivist->flow;
    archivist->open = 1;
    for (size_t i = 0; i < flow->cut.shard_count; i++) {
        if (cut_flow_asks(flow, i)) {
            archivist->open++;
            archivist_ask(archivist, flow->cut.shards[i].at.shard_id);
        }
    }
    archivist_leave(archivist);
}

void archivist_answered(const struct node_call *call)
{
    struct archivist *archivist = call->node->world->archivist;
    struct cut_flow *flow = &archivist->flow;
    if (archivist->node == NULL || call->cut_id != flow->id) {
        return;
    }
    const struct archive_shard *shard = archive_cut_find(&flow->cut, call->call.shard_id);
    cut_flow_take(flow, (size_t)(shard - flow->cut.shards),
                  call->call.status != STATUS_OK ? call->call.status
                                                 : call->answer.status,
                  call->answer.response);
    archivist_leave(archivist);
}

static void archivist_begin(struct archivist *archivist, struct sim_node *node)
{
    struct layout layout = {0};
    if (node->directory.layout.revision > 0) {
        layout_copy(&layout, &node->directory.layout);
    } else {
        shard_layout_of_map(&archivist->world->lineage.first, &layout);
    }
    archive_cut_close(&archivist->flow.cut);
    cut_flow_begin(&archivist->flow, &layout, rng_next(&archivist->rng) | 1,
                   node_now(node));
    layout_close(&layout);
    archivist->node = node;
    archivist->epoch = node->epoch;
    archivist->open = 0;
}

/* A round begins at a tick, and not within a host's callback. So pauses last longer than in the server, and
 * more faults meet them. */
void archivist_tick(struct archivist *archivist)
{
    if (archivist == NULL) {
        return;
    }
    struct sim_world *world = archivist->world;
    struct sim_node *node = &world->nodes[rng_below(&archivist->rng, world->node_count)];
    const bool works =
        world->phase == SIM_PHASE_FAULTS || world->phase == SIM_PHASE_HEALING;
    if (archivist->node != NULL &&
        (archivist->node->epoch != archivist->epoch ||
         world->now_us > archivist->due_us + ARCHIVIST_PATIENCE_US)) {
        archivist->node = NULL;
        archivist->due_us = world->now_us;
    }
    if (archivist->node == NULL && works && world->now_us >= archivist->due_us &&
        node->up) {
        archivist->due_us = world->now_us;
        archivist_begin(archivist, node);
    }
    if (archivist->node != NULL && archivist->open == 0 &&
        archivist->node->paused_until_us <= world->now_us) {
        archivist_round(archivist);
    }
    if (archivist->recorded.shard_count > 0) {
        restorer_back_up(&archivist->restorer, &archivist->recorded);
    }
}
