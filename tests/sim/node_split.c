/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/node_split.h"

#include <stdlib.h>

#include "server/coordinator/shard_layout.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "tests/sim/atlas.h"
#include "tests/sim/judge.h"
#include "tests/sim/members.h"
#include "tests/sim/world.h"

enum {
    CLOSE_POLL_US = 2000,
    WRITE_MOST_US = 30000,
};

/* --- The driver -------------------------------------------------------------------------- */

static void split_send(struct sim_node *node, struct split_driver_call *pending)
{
    const struct shard_call *asked = &pending->call;
    struct node_call *call = node_call_take(node);
    pending->call.status = STATUS_OVERLOADED;
    if (call == NULL) {
        return;
    }
    node->split.open++;
    call->driven = pending;
    call->call = *asked;
    call->call.status = STATUS_OK;
    if (asked->at_node != 0 && asked->at_node != node->node_id) {
        call->request = (struct sim_request){.kind = SIM_REQUEST_SPLIT};
        call->call.arena = &call->arena;
        node_travel_forward(call, asked->at_node);
        return;
    }
    /* As loop_travel_lacks: a replica that was removed hears of no leader. */
    const struct replica *replica = host_replica(node->host, asked->shard_id);
    bool here = asked->at_node != 0 ||
                (replica != NULL && replica_standing(replica) == REPLICA_IN_TOUCH);
    conduct_send(call, SIM_REQUEST_SPLIT,
                 here ? 0 : conduct_holder(node, asked->shard_id));
}

void node_split_answered(const struct node_call *call)
{
    struct split_driver_call *pending = call->driven;
    pending->call.status = call->call.status;
    const bool was_read =
        call->call.status == STATUS_OK && call->call.kind == SHARD_CALL_READ;
    if (was_read && call->call.query->kind == REPLICA_QUERY_STATUS) {
        pending->answer.replica = arena_copy(&pending->arena, pending->answer.replica,
                                             sizeof *pending->answer.replica);
    } else if (was_read) {
        pending->answer.response = arena_slice(&pending->arena, pending->answer.response);
    }
    call->node->split.open--;
}

void node_split_drive(struct sim_node *node)
{
    struct split_driver *driver = node->split.driver;
    const struct replica *replica = host_replica(node->host, DIRECTORY_SHARD_ID);
    if (node->split.open == 0) {
        driver->sku_max_bytes = lineage_sku_max_bytes(node->world, replica);
        split_driver_step(driver, replica, node_now(node).monotonic_us);
        for (size_t i = 0; i < driver->call_count; i++) {
            split_send(node, &driver->calls[i]);
        }
        if (driver->call_count > 0 && driver->round != SPLIT_ROUND_SURVEY &&
            driver->round != SPLIT_ROUND_MEASURE) {
            struct sim_world *world = node->world;
            aim_splits(&world->nodes[rng_below(&node->rng, world->node_count)]);
        }
    }
    node_plan(node, split_driver_pause_us(replica), SIM_EVENT_NODE_DRIVE, NULL);
}

/* --- Seats ------------------------------------------------------------------------------- */

static struct replica_split_node split_node(const struct sim_node *node)
{
    return (struct replica_split_node){
        .node_id = node->node_id, .hash_seed = SIM_HASH_SEED, .log = node->log};
}

static bool split_routes(void *context, uint64_t shard_id)
{
    const struct sim_node *node = context;
    return node->seats[world_shard(node->world, shard_id)].routes;
}

/* The children take the parent's seat, and with its rows the damage that was planted there. */
static void split_seat_children(struct sim_node *node, const struct layout *layout,
                                uint64_t parent_id)
{
    struct sim_seat *parent = &node->seats[world_shard(node->world, parent_id)];
    const struct layout_shard *children = layout_children(layout, parent_id);
    for (unsigned side = 0; side < 2; side++) {
        struct sim_seat *seat =
            &node->seats[world_shard(node->world, children[side].shard_id)];
        uint64_t stored = 0;
        enum status status =
            replica_stored_id(node->store, children[side].shard_id, &stored);
        ASSERT(status == STATUS_OK);
        seat->routes = true;
        seat->replica_id = seat->opened_id = stored;
        seat->dead_id = parent->dead_id != 0 ? stored : 0;
        seat->log_doubt = stored != 0 && parent->log_doubt;
        seat->doubt_us = parent->doubt_us;
        if (stored != 0) {
            buffer_append_slice(&seat->flipped, buffer_slice(&parent->flipped));
        }
    }
    parent->routes = parent->runs = parent->log_doubt = false;
    parent->dead_id = 0;
    buffer_clear(&parent->flipped);
    if (split_follow_next(layout, split_routes, node) == 0) {
        unsigned splits = 0;
        for (size_t i = 0; i < layout->shard_count; i++) {
            splits += layout->shards[i].retired_by != 0;
        }
        node->split.map = node->world->lineage.maps[splits];
    }
}

/* The server stops at rows that it cannot convert, and the operator replaces the node. */
static bool split_gives_up(struct sim_node *node, enum status status)
{
    if (status == STATUS_CHECKSUM && atlas_has_damaged_rows(node)) {
        members_die(node, node->world->directory);
    }
    return node->lost;
}

enum status node_split_start(struct sim_node *node)
{
    const struct layout *layout = &node->directory.layout;
    uint64_t parent_id;
    if (!lineage_splits(node->world)) {
        return STATUS_OK;
    }
    enum status status = replica_split_catch_up(node->store, node->log, &node->directory,
                                                split_node(node));
    if (status != STATUS_OK) {
        return split_gives_up(node, status) ? STATUS_OK : status;
    }
    while ((parent_id = split_follow_next(layout, split_routes, node)) != 0) {
        split_seat_children(node, layout, parent_id);
    }
    node->split.driver = memory_alloc(sizeof *node->split.driver);
    split_driver_init(node->split.driver, node->node_id,
                      node->split.map->virtual_buckets);
    shard_layout_of_map(&node->world->lineage.first, &node->split.driver->seed);
    node_plan(node, split_driver_pause_us(NULL), SIM_EVENT_NODE_DRIVE, NULL);
    return STATUS_OK;
}

static void split_end(struct sim_node_split *split)
{
    if (split->parent_id != 0) {
        replica_split_close(&split->rows);
        directory_close(&split->directory);
    }
    replica_close(split->retired);
    split->retired = NULL;
    split->parent_id = 0;
}

void node_split_stop(struct sim_node *node)
{
    struct sim_node_split *split = &node->split;
    split_end(split);
    replica_halves_close(&split->halves);
    if (split->driver != NULL) {
        split_driver_close(split->driver);
        free(split->driver);
    }
    split->driver = NULL;
    split->open = 0;
}

/* --- Converting while the node runs ------------------------------------------------------ */

bool node_split_due(struct sim_node *node)
{
    return split_follow_next(&node->directory.layout, split_routes, node) != 0;
}

void node_split_follow(struct sim_node *node)
{
    struct sim_node_split *split = &node->split;
    uint64_t parent_id = split_follow_next(&node->directory.layout, split_routes, node);
    if (parent_id == 0 || split->parent_id != 0) {
        return;
    }
    split->parent_id = parent_id;
    split->write = SPLIT_WRITE_NOTHING;
    split->rows = (struct replica_split){0};
    log_batch_init(&split->rows.log);
    directory_init(&split->directory);
    directory_copy(&split->directory, &node->directory);
    judge_progress(&node->world->history, node);
    judge_states(&node->world->history, node);
    node->seats[world_shard(node->world, parent_id)].runs = false;
    host_retire_into(node->host, parent_id, &split->retired);
    node_wake(node);
    node_plan(node, CLOSE_POLL_US, SIM_EVENT_NODE_CONVERT, NULL);
}

static enum status split_perform(struct sim_node *node)
{
    struct sim_node_split *split = &node->split;
    if (split->write == SPLIT_WRITE_NOTHING) {
        replica_split_close(&split->rows);
        struct replica_split_node here = split_node(node);
        /* Planted damage is expected to show when the children load. */
        if (!atlas_has_damaged_rows(node)) {
            here.activity = replica_halves_begin(&split->halves, split->retired,
                                                 &split->directory.layout);
        }
        if (here.activity != NULL) {
            replica_halves_divide(&split->halves, split->retired);
        }
        return replica_split_prepare(node->store, &split->directory, here,
                                     split->parent_id, &split->rows);
    }
    if (split->write == SPLIT_WRITE_STATE) {
        return store_write(node->store, &split->rows.state);
    }
    TRY(log_store_append(node->log, &split->rows.log));
    if (split->write == SPLIT_WRITE_LOGS) {
        judge_stored(&node->world->history, node, &split->rows.log);
    }
    return STATUS_OK;
}

static void split_open_children(struct sim_node *node)
{
    struct sim_node_split *split = &node->split;
    const struct replica_split_child own[2] = {split->rows.children[0],
                                               split->rows.children[1]};
    unsigned first = world_shard(
        node->world,
        layout_children(&split->directory.layout, split->parent_id)->shard_id);
    split_seat_children(node, &split->directory.layout, split->parent_id);
    split_end(split);
    for (unsigned side = 0; node->up && side < 2; side++) {
        if (own[side].replica_id != node->seats[first + side].dead_id) {
            node_seat_child(node, first + side, own[side].campaigns);
        }
    }
    replica_halves_close(&split->halves);
}

void node_split_convert(struct sim_node *node)
{
    struct sim_node_split *split = &node->split;
    enum status status = host_retiring(node->host, split->parent_id)
                             ? STATUS_OVERLOADED
                             : split_perform(node);
    if (status == STATUS_OVERLOADED) {
        node_plan(node, CLOSE_POLL_US, SIM_EVENT_NODE_CONVERT, NULL);
    } else if (status == STATUS_IO || status == STATUS_DISK_FULL ||
               (status != STATUS_OK && split_gives_up(node, status))) {
        node_broken(node);
    } else if (status != STATUS_OK) {
        world_violation(node->world, "split", "node %u cannot convert shard %llu: %s",
                        node->id, (unsigned long long)split->parent_id,
                        status_name(status));
    } else if ((split->write = split_follow_write(&split->rows, split->write)) ==
               SPLIT_WRITE_NOTHING) {
        split_open_children(node);
    } else {
        aim_splits(node);
        node_plan(node,
                  sim_between(&node->disk_rng, SIM_LOG_LEAST_US, WRITE_MOST_US) *
                      node->slow_disk_factor,
                  SIM_EVENT_NODE_CONVERT, NULL);
    }
}
