/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/members.h"

#include <stdio.h>

#include "shard/base/assert.h"
#include "shard/replica/cluster_limits.h"
#include "shard/replica/command.h"
#include "shard/replica/document_row.h"
#include "shard/replica/token_keys.h"
#include "tests/sim/atlas.h"
#include "tests/sim/members_private.h"

void group_look(struct sim_world *world, unsigned place, struct group *out_group)
{
    uint64_t replica_id = world->leaders[place].replica_id;
    struct sim_node *node =
        replica_id != 0 ? &world->nodes[home_of_replica(world, replica_id)] : NULL;
    *out_group = (struct group){
        .world = world, .place = place, .shard_id = world->shards[place].shard_id};
    if (node == NULL || !world->shards[place].serves || !node->up ||
        node->paused_until_us > world->now_us ||
        node->seats[place].replica_id != replica_id || !node->seats[place].runs) {
        return;
    }
    const struct replica *replica = host_replica(node->host, out_group->shard_id);
    struct replica_status status = {0};
    if (replica != NULL) { /* else its successor is being opened */
        replica_status(replica, &status);
    }
    if (status.role == RAFT_LEADER) {
        out_group->leader = node;
        out_group->members = status.members;
        out_group->settled = status.members.version == status.members_applied;
    }
}

bool members_tell(struct sim_world *world, unsigned place,
                  struct raft_members *out_members)
{
    struct group group;
    group_look(world, place, &group);
    *out_members = group.members;
    return group.leader != NULL;
}

uint32_t members_sound(const struct sim_world *world, unsigned place,
                       const struct raft_members *members, const struct sim_node *without)
{
    uint32_t sound = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct raft_member *member = &members->member[i];
        const struct sim_node *node =
            &world->nodes[home_of_replica(world, member->replica_id)];
        sound += member->role == RAFT_VOTER && node != without &&
                 node->seats[place].replica_id == member->replica_id &&
                 atlas_sound(node, place);
    }
    return sound;
}

/* --- Seats ----------------------------------------------------------------------------- */

/* Clients ask these nodes. */
void members_seated(struct sim_world *world)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        struct sim_shard *shard = &world->shards[place];
        unsigned count = 0;
        for (unsigned i = 0; i < world->node_count; i++) {
            if (world->nodes[i].seats[place].runs) {
                shard->members[count++] = i;
            }
        }
        shard->member_count = count > 0 ? count : shard->member_count;
    }
    world->members_busy = true;
}

void wish_all(struct sim_node *node, bool wanted)
{
    node->wanted = wanted;
    for (unsigned place = 0; place < node->world->shard_count; place++) {
        struct sim_seat *seat = &node->seats[place];
        seat->wanted = wanted;
        seat->leaves_us = seat->returns_us = 0;
        seat->leaves_for = 0;
    }
    node->world->members_busy = true;
}

void members_init(struct sim_world *world)
{
    sim_stream_init(&world->members_rng, world->options.seed, SIM_STREAM_MEMBERS);
    for (unsigned i = 0; i < world->options.nodes; i++) {
        wish_all(&world->nodes[i], true);
    }
    world->nodes[0].node_id = 1;
    for (unsigned place = 0; place < world->shard_count; place++) {
        world->shards[place].member_count = 1;
    }
}

/* Without its replica of the directory a node hears of nothing: it is given up whole. */
void members_die(struct sim_node *node, unsigned place)
{
    struct sim_world *world = node->world;
    bool all = place == world->directory;
    for (unsigned i = all ? 0 : place; i < (all ? world->shard_count : place + 1); i++) {
        struct sim_seat *seat = &node->seats[i];
        if (seat->runs) {
            seat->runs = false;
            seat->dead_id = seat->replica_id;
        }
    }
    node->lost = node->lost || all;
    members_seated(world);
}

/* It is no node of the cluster any more: it may join as another one. What lies on its
 * disks still is another's. */
static void node_free_name(struct sim_node *node)
{
    node->node_id = 0;
    node->lost = false;
    node->ends_us = 0;
    node->joins++;
    directory_close(&node->directory);
    directory_init(&node->directory);
}

/* --- Orders ---------------------------------------------------------------------------- */

/* `call` has its command. Nobody waits for an answer. */
static bool order_submit(struct sim_world *world, struct node_call *call,
                         enum status encoded)
{
    ASSERT(encoded == STATUS_OK);
    call->request.kind = SIM_REQUEST_PARCEL;
    call->attempt = UINT64_MAX; /* goes nowhere else */
    shard_call_init_propose(&call->call, DIRECTORY_SHARD_ID, &call->command, 1,
                            &call->outcome);
    node_call_submit(call);
    world->next_order_us = world->now_us + SIM_ORDER_PAUSE_US;
    return true;
}

bool members_order(const struct group *directory, const struct directory_command *command)
{
    struct node_call *call = node_call_take(directory->leader);
    return call != NULL &&
           order_submit(directory->world, call,
                        command_encode_directory(command, &call->arena, &call->command));
}

bool members_order_keys(const struct group *directory, bool stale)
{
    const struct document_row *row = document_row_of(
        host_replica(directory->leader->host, DIRECTORY_SHARD_ID), DOCUMENT_API_KEYS);
    struct node_call *call = row != NULL ? node_call_take(directory->leader) : NULL;
    if (call == NULL) {
        return false;
    }
    const struct document_stored next = {
        .version = row->version + !stale,
        .spec = slice_of(&directory->world->now_us, sizeof directory->world->now_us)};
    return order_submit(
        directory->world, call,
        document_row_command(DOCUMENT_API_KEYS, &next, &call->arena, &call->command));
}

bool members_order_retention(const struct group *directory)
{
    const uint64_t draw = hash_mix(directory->world->now_us);
    const struct cluster_limit_change change = {
        .name = slice_from_string("ledger_retention_s"),
        .value = (int64_t)(draw % 4) * 86400,
        .delay_from_ms = draw / 4 % 2 ? SIM_WALL_START_MS : 0};
    struct node_call *call = node_call_take(directory->leader);
    struct problem problem;
    enum cluster_limit limit;
    return call != NULL &&
           order_submit(directory->world, call,
                        cluster_limits_command(change, &call->arena, &problem, &limit,
                                               &call->command));
}

bool members_order_token_key(const struct group *directory)
{
    const uint64_t draw = hash_mix(directory->world->now_us);
    struct node_call *call = node_call_take(directory->leader);
    struct secret secret;
    memset(&secret, 1 + (int)(draw % 5), sizeof secret);
    return call != NULL && order_submit(directory->world, call,
                                        token_keys_command(&secret, draw / 5 % 2,
                                                           &call->arena, &call->command));
}

bool members_order_join(const struct group *directory, const struct sim_node *node)
{
    char address[SIM_NAME_BYTES];
    bool named = managed_is(node->world);
    snprintf(address, sizeof address, "n%u:%u", node->id, node->joins);
    return members_order(
        directory,
        &(struct directory_command){.kind = named ? DIRECTORY_JOIN_NAMED : DIRECTORY_JOIN,
                                    .name = slice_from_string(managed_name(node->id)),
                                    .nonce = {.high = node->id, .low = node->joins + 1},
                                    .peer_address = slice_from_string(address),
                                    .client_address = slice_from_string(address)});
}

bool members_order_init(const struct group *directory)
{
    const struct sim_world *world = directory->world;
    struct directory_place places[SIM_SHARDS_MAX];
    size_t count = 0;
    for (unsigned i = 0; i < world->shard_count; i++) {
        places[count] = (struct directory_place){.shard_id = world->shards[i].shard_id,
                                                 .replica_id = world->shards[i].shard_id};
        count += world->shards[i].serves;
    }
    return members_order(directory, &(struct directory_command){
                                        .kind = DIRECTORY_INIT,
                                        .node_id = 1,
                                        .peer_address = slice_from_string("n0:0"),
                                        .client_address = slice_from_string("n0:0"),
                                        .places = places,
                                        .place_count = count});
}

/* Its going was ordered, and may come about though nobody has heard of it yet. */
static bool seat_asked(const struct sim_node *node, unsigned place)
{
    const struct directory_place *known =
        directory_find_replica(&node->world->homes.known, node->seats[place].asked_id);
    return known != NULL && !known->leaving;
}

/* Is somebody ordered away who is a member still? Nor is it over while one of them knows an
 * older directory: it may lead, and add again whom the others let go. */
bool group_shrinks(const struct group *group)
{
    const struct sim_world *world = group->world;
    const struct directory *known = &world->homes.known;
    for (uint32_t i = 0; i < group->members.count; i++) {
        uint64_t replica_id = group->members.member[i].replica_id;
        const struct directory_place *place = directory_find_replica(known, replica_id);
        const struct sim_node *node = &world->nodes[home_of_replica(world, replica_id)];
        if (place == NULL || place->leaving || node->directory.version < known->version) {
            return true;
        }
    }
    for (unsigned i = 0; i < world->node_count; i++) {
        if (seat_asked(&world->nodes[i], group->place)) {
            return true;
        }
    }
    return false;
}

bool members_calm(struct sim_world *world, unsigned place)
{
    struct group group;
    group_look(world, place, &group);
    for (uint32_t i = 0; i < group.members.count; i++) {
        if (group.members.member[i].role != RAFT_VOTER) {
            return false;
        }
    }
    return group.leader != NULL && group.settled && !group_shrinks(&group);
}

/* One at a time goes, and only when the sound ones that stay are a quorum. */
static bool seat_may_go(struct sim_world *world, const struct sim_node *node,
                        unsigned place)
{
    struct group group;
    struct raft_members after;
    const struct raft_change change = {.kind = RAFT_REMOVE,
                                       .replica_id = node->seats[place].replica_id};
    group_look(world, place, &group);
    return members_calm(world, place) &&
           raft_members_change(&group.members, &change, &after) == STATUS_OK &&
           members_sound(world, place, &after, NULL) >= raft_members_quorum(&after);
}

static bool node_may_go(struct sim_world *world, const struct sim_node *node)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        if (directory_own_place(&world->homes.known, world->shards[place].shard_id,
                                node->node_id) != NULL &&
            !seat_may_go(world, node, place)) {
            return false;
        }
    }
    return true;
}

/* Does a group have a replica on it still? */
static bool node_counts(struct sim_world *world, const struct sim_node *node)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        struct group group;
        group_look(world, place, &group);
        if (group.leader == NULL && world->shards[place].serves) {
            return true;
        }
        for (uint32_t i = 0; i < group.members.count; i++) {
            if (group.members.member[i].node_id == node->node_id) {
                return true;
            }
        }
    }
    return false;
}

/* It has been removed: once all groups have let it go, its folder is emptied. */
void node_end(struct sim_node *node)
{
    struct sim_world *world = node->world;
    if (node->ends_us == 0 && !node_counts(world, node)) {
        node->ends_us =
            world->now_us + 1 + rng_below(&world->members_rng, SIM_REMOVED_MOST_US);
    }
    if (node->ends_us == 0 || node->ends_us > world->now_us) {
        return;
    }
    node_reset(node);
}

void node_reset(struct sim_node *node)
{
    struct sim_world *world = node->world;
    node_free_name(node);
    node_die(node, SIM_DEATH_KILL);
    node_empty(node, true, true);
    for (unsigned place = 0; place < world->shard_count; place++) {
        struct sim_seat *seat = &node->seats[place];
        world->counts.removed += seat->runs;
        seat->runs = false;
        seat->dead_id = 0;
    }
    members_seated(world);
}

/* Its joining is behind the directory: it knows who it is, and starts. */
bool node_take_in(struct sim_node *node)
{
    const struct directory *known = &node->world->homes.known;
    for (uint32_t i = 0; i < known->node_count; i++) {
        const struct directory_node *there = &known->nodes[i];
        if (there->nonce.high == node->id && there->nonce.low == node->joins + 1) {
            node->node_id = there->node_id;
            if (conduct_write(node, known) != STATUS_OK) {
                node->node_id = 0; /* once its disk takes it */
                return true;
            }
            node_plan_boot(node);
            return true;
        }
    }
    return false;
}

static bool order_seats(const struct group *directory, struct sim_node *node)
{
    struct sim_world *world = node->world;
    for (unsigned place = 0; place < world->directory; place++) {
        struct sim_seat *seat = &node->seats[place];
        struct directory_command command = {.node_id = node->node_id,
                                            .shard_id = world->shards[place].shard_id};
        const struct directory_place *own =
            directory_own_place(&world->homes.known, command.shard_id, node->node_id);
        if (own == NULL && seat->wanted) {
            command.kind = DIRECTORY_ADD_REPLICA;
        } else if (own != NULL &&
                   (own->replica_id == seat->dead_id || seat_asked(node, place) ||
                    (node->wanted && !seat->wanted && seat_may_go(world, node, place)))) {
            command.kind = DIRECTORY_REMOVE_REPLICA;
            seat->asked_id = own->replica_id;
        } else {
            continue;
        }
        if (members_order(directory, &command)) {
            return true;
        }
    }
    return false;
}

/* What the directory is to hear of this node; whether it was told anything. */
static bool order_node(const struct group *directory, struct sim_node *node)
{
    struct sim_world *world = node->world;
    bool listed = directory_find_node(&world->homes.known, node->node_id) != NULL;
    if (node->node_id == 0) {
        /* Also one that is not wanted any more: what it asked for has come about. */
        return !node_take_in(node) && node->wanted && members_order_join(directory, node);
    }
    if (listed && (node->lost || seat_asked(node, world->directory) ||
                   (!node->wanted && node_may_go(world, node)))) {
        for (unsigned place = 0; place < world->shard_count; place++) {
            const struct directory_place *own = directory_own_place(
                &world->homes.known, world->shards[place].shard_id, node->node_id);
            node->seats[place].asked_id = own != NULL ? own->replica_id : 0;
        }
        return members_order(directory,
                             &(struct directory_command){.kind = DIRECTORY_REMOVE_NODE,
                                                         .node_id = node->node_id});
    }
    if (!listed && node->lost) {
        node_free_name(node);
    } else if (!listed) {
        node_end(node);
    }
    /* Of one that is to go whole, too: an order that was lost is given again. */
    return listed && order_seats(directory, node);
}

static void orders_look(struct sim_world *world)
{
    struct group directory;
    group_look(world, world->directory, &directory);
    if (directory.leader == NULL || world->next_order_us > world->now_us) {
        return;
    }
    if (world->homes.known.version == 0) {
        (void)members_order_init(&directory);
        return;
    }
    unsigned first = (unsigned)rng_below(&world->members_rng, world->node_count);
    /* A removed node that still took itself for the leader may be ended on the way. */
    for (unsigned i = 0; i < world->node_count && directory.leader->up; i++) {
        if (order_node(&directory, &world->nodes[(first + i) % world->node_count])) {
            return;
        }
    }
}

/* --- Wishes ---------------------------------------------------------------------------- */

/* Is the replica on that node a voter by now? */
static bool seat_votes(struct sim_world *world, unsigned place, unsigned node)
{
    struct raft_members members;
    return members_tell(world, place, &members) &&
           raft_members_is_voter(&members, world->nodes[node].seats[place].replica_id);
}

static void seat_unwish(struct sim_node *node, unsigned place)
{
    bool any = false;
    node->seats[place].wanted = false;
    node->seats[place].leaves_us = 0;
    node->seats[place].leaves_for = 0;
    for (unsigned i = 0; i < node->world->directory; i++) {
        any = any || node->seats[i].wanted || node->seats[i].returns_us != 0;
    }
    if (!any) {
        wish_all(node, false);
    }
}

/* Was it sent away? Or could it not go all the time, and may as well stay? */
static bool seat_may_return(const struct sim_node *node, unsigned place)
{
    const struct sim_world *world = node->world;
    const struct directory_place *own = directory_own_place(
        &world->homes.known, world->shards[place].shard_id, node->node_id);
    return own == NULL || own->replica_id != node->seats[place].asked_id;
}

/* What the clock says. */
static void seat_pass_time(struct sim_node *node, unsigned place)
{
    struct sim_world *world = node->world;
    struct sim_seat *seat = &node->seats[place];
    if (seat->returns_us != 0 && seat->returns_us <= world->now_us &&
        seat_may_return(node, place)) {
        seat->returns_us = 0;
        seat->wanted = true;
    } else if (seat->leaves_us != 0 && seat->leaves_us <= world->now_us) {
        seat_unwish(node, place);
    } else if (seat->leaves_for != 0) {
        const struct sim_seat *other = &world->nodes[seat->leaves_for - 1].seats[place];
        if (!other->wanted) {
            seat->leaves_for = 0;
        } else if (seat_votes(world, place, seat->leaves_for - 1)) {
            seat_unwish(node, place);
        }
    }
}

static void node_pass_time(struct sim_node *node)
{
    struct sim_world *world = node->world;
    bool listed = directory_find_node(&world->homes.known, node->node_id) != NULL;
    if (node->returns_us != 0 && node->returns_us <= world->now_us &&
        (node->node_id == 0 ||
         (listed && !node->lost && seat_may_return(node, world->directory)))) {
        node->returns_us = 0;
        wish_all(node, true);
    }
    for (unsigned place = 0; node->wanted && place < world->directory; place++) {
        seat_pass_time(node, place);
    }
}

static bool node_rests(const struct sim_node *node, unsigned place)
{
    const struct sim_world *world = node->world;
    const struct sim_seat *seat = &node->seats[place];
    const struct directory_place *own = directory_own_place(
        &world->homes.known, world->shards[place].shard_id, node->node_id);
    if (node->lost || node->wanted != (node->node_id != 0) || node->returns_us != 0 ||
        seat->returns_us != 0 || seat->leaves_us != 0 || seat->leaves_for != 0) {
        return false;
    }
    return seat->wanted == (own != NULL) && seat->runs == (own != NULL) &&
           (own == NULL || own->replica_id == seat->replica_id);
}

bool members_settled(struct sim_world *world, unsigned place)
{
    struct group group;
    uint32_t seated = 0;
    if (managed_is(world)) {
        return !world->shards[place].serves || managed_settled(world, place);
    }
    group_look(world, place, &group);
    if (group.leader == NULL || !group.settled) {
        return false;
    }
    for (unsigned i = 0; i < world->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (world->node_count > 1 && !node_rests(node, place)) {
            return false;
        }
        seated += node->seats[place].runs &&
                  raft_members_is_voter(&group.members, node->seats[place].replica_id);
    }
    return seated == group.members.count;
}

bool members_rest(struct sim_world *world)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        if (!members_settled(world, place)) {
            return false;
        }
    }
    return true;
}

void members_tick(struct sim_world *world)
{
    for (unsigned i = 0; i < world->node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        if (node->up && node->paused_until_us <= world->now_us) {
            conduct_tick(node);
        }
    }
    if (managed_is(world)) {
        managed_tick(world);
    } else if (world->members_busy && world->node_count > 1) {
        for (unsigned i = 0; i < world->node_count; i++) {
            node_pass_time(&world->nodes[i]);
        }
        orders_look(world);
        world->members_busy = !members_rest(world);
    }
    atlas_tick(world);
    world_plan(world, world->now_us + SIM_MEMBERS_TICK_US, SIM_EVENT_MEMBERS, 0, 0, NULL);
}
