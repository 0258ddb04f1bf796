/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/conduct.h"

#include <stdlib.h>
#include <string.h>

#include "server/host/tend.h"
#include "server/node/roster.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"
#include "tests/sim/budget.h"
#include "tests/sim/judge.h"
#include "tests/sim/reconciler.h"
#include "tests/sim/world.h"

/* --- Who lives where ------------------------------------------------------------------- */

void homes_init(struct sim_world *world)
{
    directory_init(&world->homes.known);
}

void homes_close(struct sim_world *world)
{
    directory_close(&world->homes.known);
    free(world->homes.replicas);
    free(world->homes.nodes);
}

unsigned home_of_node(const struct sim_world *world, uint64_t node_id)
{
    ASSERT(node_id == 1 || node_id < world->homes.node_capacity);
    return node_id == 1 ? 0 : world->homes.nodes[node_id] - 1;
}

/* Those from before there was a cluster are called like their shards, all on one node. */
static const struct sim_home *home_find(const struct sim_world *world,
                                        uint64_t replica_id)
{
    size_t at = (size_t)(replica_id - DIRECTORY_SHARD_ID - 1);
    ASSERT(at < world->homes.replica_capacity && world->homes.replicas[at].node_id != 0);
    return &world->homes.replicas[at];
}

unsigned home_of_replica(const struct sim_world *world, uint64_t replica_id)
{
    return replica_id <= DIRECTORY_SHARD_ID
               ? 0
               : home_of_node(world, home_find(world, replica_id)->node_id);
}

uint64_t home_shard(const struct sim_world *world, uint64_t replica_id)
{
    return replica_id <= DIRECTORY_SHARD_ID ? replica_id
                                            : home_find(world, replica_id)->shard_id;
}

/* From old directories too: a lagging node may open a replica that the newest has forgotten. */
static void homes_learn(struct sim_world *world, const struct directory *directory)
{
    struct sim_homes *homes = &world->homes;
    size_t before = homes->node_capacity;
    memory_reserve((void **)&homes->nodes, &homes->node_capacity,
                   (size_t)directory->next_node_id + 1, sizeof *homes->nodes);
    memset(homes->nodes + before, 0,
           (homes->node_capacity - before) * sizeof *homes->nodes);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        homes->nodes[node->node_id] = 1 + (uint32_t)node->nonce.high;
    }
    before = homes->replica_capacity;
    memory_reserve((void **)&homes->replicas, &homes->replica_capacity,
                   (size_t)(directory->next_replica_id - DIRECTORY_SHARD_ID),
                   sizeof *homes->replicas);
    memset(homes->replicas + before, 0,
           (homes->replica_capacity - before) * sizeof *homes->replicas);
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->replica_id > DIRECTORY_SHARD_ID) {
            homes->replicas[place->replica_id - DIRECTORY_SHARD_ID - 1] =
                (struct sim_home){place->node_id, place->shard_id};
        }
    }
    if (directory->version > homes->known.version) {
        directory_copy(&homes->known, directory);
        lineage_learn(world, &directory->layout);
        world->members_busy = true;
    }
}

/* --- The directory --------------------------------------------------------------------- */

enum status conduct_remember(struct sim_node *node)
{
    uint16_t port;
    node->learnt_us = node->claim_us = 0;
    return roster_read(crash_files_system(node->files), SIM_FOLDER, &port,
                       &node->directory);
}

enum status conduct_write(struct sim_node *node, const struct directory *directory)
{
    struct file_system *fs = crash_files_system(node->files);
    TRY(file_system_ensure_folder(fs, SIM_FOLDER));
    TRY(roster_write(fs, SIM_FOLDER, 0, directory));
    judge_directory(&node->world->history, node, directory);
    directory_copy(&node->directory, directory);
    node->learnt_us = node_now(node).monotonic_us;
    homes_learn(node->world, directory);
    return STATUS_OK;
}

void conduct_hear(struct sim_node *node, struct slice directory)
{
    buffer_clear(&node->heard);
    buffer_append_slice(&node->heard, directory);
    node->asking = false;
}

/* False: the disk is broken, and the node with it. */
static bool conduct_follow(struct sim_node *node)
{
    struct directory fresh;
    if (node->heard.size == 0) {
        return true;
    }
    directory_init(&fresh);
    enum status status = directory_decode(buffer_slice(&node->heard), &fresh);
    ASSERT(status == STATUS_OK);
    if (fresh.version > node->directory.version) {
        status = conduct_write(node, &fresh);
    }
    directory_close(&fresh);
    if (status == STATUS_OK) {
        buffer_clear(&node->heard);
    } else if (status != STATUS_DISK_FULL && status != STATUS_OVERLOADED) {
        node_broken(node);
        return false;
    }
    return true;
}

/* Only when it may have changed: its own log says. */
static void conduct_ask(struct sim_node *node)
{
    const struct replica *replica = host_replica(node->host, DIRECTORY_SHARD_ID);
    struct replica_status status;
    if (replica == NULL || node->asking ||
        replica_applied_index(replica) == node->asked_index) {
        return;
    }
    replica_status(replica, &status);
    if (status.directory_version <= node->directory.version) {
        node->asked_index = status.applied_index;
        return;
    }
    struct node_call *call = node_call_take(node);
    if (call == NULL) {
        return;
    }
    node->asking = true;
    call->request.kind = SIM_REQUEST_DIRECTORY;
    call->query = (struct replica_query){.kind = REPLICA_QUERY_DIRECTORY};
    shard_call_init_read(&call->call, DIRECTORY_SHARD_ID, &call->query, &call->answer);
    node_call_submit(call);
}

/* --- Groups ---------------------------------------------------------------------------- */

uint64_t conduct_replica(const struct sim_node *node, unsigned place)
{
    uint64_t shard_id = node->world->shards[place].shard_id;
    const struct sim_seat *seat = &node->seats[place];
    if (!seat->routes) {
        return 0;
    }
    if (node->directory.version == 0) {
        return shard_id; /* one node's alone */
    }
    /* One that was damaged is no more, also while what comes into its place cannot open. */
    bool lives = seat->opened_id != seat->dead_id && seat->opened_id != seat->replaces;
    return directory_runs(&node->directory, shard_id, node->node_id,
                          lives ? seat->opened_id : 0);
}

void conduct_send(struct node_call *call, enum sim_request_kind kind, uint64_t first_node)
{
    call->request = (struct sim_request){.kind = kind, .routed = true};
    call->attempt = UINT64_MAX;
    call->call.deadline_us = node_now(call->node).monotonic_us + SIM_ASK_US;
    if (first_node == 0) {
        node_call_submit(call);
        return;
    }
    call->call.arena = &call->arena;
    call->call.status = STATUS_NOT_LEADER;
    call->call.leader_node_id = first_node;
    node_call_ended(call);
}

/* Who was let go hears of no later leader: each time another node is asked, as the runtime
 * does (runtime_network.holder). */
uint64_t conduct_holder(struct sim_node *node, uint64_t shard_id)
{
    size_t first, count = directory_shard_places(&node->directory, shard_id, &first);
    size_t *tried = &node->holders_tried[world_shard(node->world, shard_id)];
    for (size_t i = 0; i < count; i++) {
        const struct directory_place *place =
            &node->directory.places[first + (*tried + i) % count];
        if (!place->let_go && !place->reader && place->node_id != node->node_id &&
            (!place->leaving ||
             directory_find_node(&node->directory, place->node_id) != NULL)) {
            *tried += i + 1;
            return place->node_id;
        }
    }
    return 0;
}

/* As the server's newcomers: the group of a replica that is to go is asked until it does
 * without it; the directory is told then. */
static void conduct_ask_group(struct sim_node *node, unsigned place)
{
    const struct sim_seat *seat = &node->seats[place];
    const struct directory_place *own =
        directory_find_replica(&node->directory, seat->replica_id);
    struct node_call *call;
    if (!seat->runs || own == NULL ||
        placement_own(&node->directory, own, seat->replica_id, 0).action !=
            PLACEMENT_OWN_PART ||
        (call = node_call_take(node)) == NULL) {
        return;
    }
    node->parting = true;
    call->query = (struct replica_query){.kind = REPLICA_QUERY_MEMBERS};
    shard_call_init_read(&call->call, own->shard_id, &call->query, &call->answer);
    conduct_send(call, SIM_REQUEST_MEMBERS, conduct_holder(node, own->shard_id));
}

void conduct_part(struct sim_node *node, const struct node_call *asked)
{
    uint64_t shard_id = asked->call.shard_id;
    const struct sim_seat *seat = &node->seats[world_shard(node->world, shard_id)];
    const struct directory_command command = {
        .kind = DIRECTORY_LET_GO, .shard_id = shard_id, .replica_id = seat->replica_id};
    struct node_call *call;
    node->parting = false;
    if (asked->call.status != STATUS_OK ||
        !tend_let_go(asked->answer.replica, seat->replica_id) ||
        (call = node_call_take(node)) == NULL) {
        return;
    }
    enum status status = command_encode_directory(&command, &call->arena, &call->command);
    ASSERT(status == STATUS_OK);
    shard_call_init_propose(&call->call, DIRECTORY_SHARD_ID, &call->command, 1,
                            &call->outcome);
    conduct_send(call, SIM_REQUEST_PARCEL, 0);
}

static void conduct_tend(struct sim_node *node)
{
    struct sim_world *world = node->world;
    struct tend_counted counted = {0};
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        uint64_t shard_id = replica_shard_id(replica);
        if (replica_leader(replica) != replica_id(replica) ||
            world->untended_until_us[world_shard(world, shard_id)] > world->now_us) {
            continue;
        }
        if (shard_id == DIRECTORY_SHARD_ID) {
            tend_count(node->host, &node->directory, &counted);
        }
        struct placement_step step =
            tend_next(replica, &node->directory, node->learnt_us, &counted, false);
        reconciler_check_step(node, replica, &step);
        if (step.action != PLACEMENT_NOTHING &&
            tend_take(node->host, node_now(node), shard_id, &step) == STATUS_OK) {
            world->members_busy = true;
            node_post(node);
            node_wake(node);
        }
    }
}

static void conduct_claim(struct sim_node *node)
{
    uint64_t now_us = node_now(node).monotonic_us;
    if (now_us < node->claim_us) {
        return;
    }
    node->claim_us = now_us + TEND_CLAIM_US;
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        struct node_call *call;
        reconciler_claim(node, replica);
        if (tend_claims(replica, &node->directory) &&
            (call = node_call_take(node)) != NULL) {
            shard_call_init_transfer(&call->call, replica_shard_id(replica),
                                     replica_id(replica));
            conduct_send(call, SIM_REQUEST_CLAIM, 0);
        }
    }
}

/* Without a manifest, a node restarts to open or close a replica. */
static void conduct_plan_restart(struct sim_node *node)
{
    struct sim_world *world = node->world;
    bool other = false;
    for (unsigned place = 0; place < world->shard_count; place++) {
        const struct sim_seat *seat = &node->seats[place];
        uint64_t replica_id = conduct_replica(node, place);
        other = other || (seat->runs ? seat->replica_id != replica_id
                                     : replica_id != 0 && replica_id != seat->dead_id);
    }
    if (!other) {
        node->restart_us = 0;
    } else if (node->restart_us == 0) {
        node->restart_us =
            world->now_us + 1 + rng_below(&world->members_rng, SIM_RESTART_MOST_US);
    } else if (node->restart_us <= world->now_us) {
        node->restart_us = 0;
        node_die(node, SIM_DEATH_KILL);
    }
}

void conduct_tick(struct sim_node *node)
{
    if (!conduct_follow(node)) {
        return;
    }
    conduct_ask(node);
    budget_tick(node);
    for (size_t i = 0; i < host_replica_count(node->host); i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        node->world->counts.quiet += replica_kind(replica) == REPLICA_SKU &&
                                     replica_is_quiet(replica) &&
                                     node->world->phase == SIM_PHASE_FAULTS;
    }
    node_reads_follow(node);
    if (node->directory.version > 0) {
        conduct_tend(node);
        conduct_claim(node);
    }
    for (unsigned place = 0; !node->parting && place < node->world->shard_count;
         place++) {
        conduct_ask_group(node, place);
    }
    if (node_failed(node)) {
        return;
    }
    if (managed_is(node->world)) {
        reconciler_tick(node);
    } else {
        conduct_plan_restart(node);
    }
}
