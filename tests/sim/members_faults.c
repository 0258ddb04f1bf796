/* SPDX-License-Identifier: Apache-2.0 */
/* Faults that change what the simulated operator wants: removals, joins, moves and demotions. */
#include "tests/sim/atlas.h"
#include "tests/sim/members.h"
#include "tests/sim/members_private.h"

static bool struck(const struct sim_world *world, const struct sim_fault *fault,
                   unsigned place)
{
    uint64_t chosen = fault->detail % world->shard_count;
    return place == chosen || (fault->detail >> (8 + place) & 1) != 0;
}

/* A node where nobody sits and nobody is to come back, from the target on; NULL. */
static struct sim_node *empty_node(struct sim_world *world, unsigned place, unsigned from)
{
    for (unsigned i = 0; i < world->node_count; i++) {
        struct sim_node *node = &world->nodes[(from + i) % world->node_count];
        const struct sim_seat *seat = &node->seats[place];
        bool away = !node->wanted && node->node_id == 0 && node->returns_us == 0;
        if (away || (node->wanted && !seat->wanted && seat->returns_us == 0)) {
            return node;
        }
    }
    return NULL;
}

static void seat_wish(struct sim_node *node, unsigned place)
{
    node->wanted = true;
    node->seats[node->world->directory].wanted = true;
    node->seats[place].wanted = true;
    node->world->members_busy = true;
}

/* The directory's place stands for the whole node. */
static bool strike_remove(struct sim_world *world, unsigned place,
                          const struct sim_fault *fault)
{
    struct sim_node *node = &world->nodes[fault->target];
    struct sim_seat *seat = &node->seats[place];
    uint64_t returns_us = world->now_us + fault->length_us;
    if (!node->wanted || !seat->wanted || world->node_count < 2) {
        return false;
    }
    world->members_busy = true;
    if (place == world->directory) {
        wish_all(node, false);
        node->returns_us = returns_us;
    } else {
        seat->wanted = false;
        seat->returns_us = returns_us;
    }
    return true;
}

static bool strike_join(struct sim_world *world, unsigned place,
                        const struct sim_fault *fault)
{
    struct sim_node *node = empty_node(world, place, fault->target);
    if (node == NULL || place == world->directory) {
        return false;
    }
    seat_wish(node, place);
    if (fault->length_us > 0) {
        node->seats[place].leaves_us = world->now_us + fault->length_us;
    }
    return true;
}

static bool strike_move(struct sim_world *world, unsigned place,
                        const struct sim_fault *fault)
{
    struct sim_node *to = empty_node(world, place, fault->target);
    struct sim_node *from = NULL;
    for (unsigned i = 0; from == NULL && i < world->node_count; i++) {
        struct sim_node *node = &world->nodes[(fault->target + i) % world->node_count];
        from = node->seats[place].wanted ? node : NULL;
    }
    if (to == NULL || from == NULL || place == world->directory) {
        return false;
    }
    from->seats[place].leaves_for = to->id + 1;
    seat_wish(to, place);
    return true;
}

/* Are the sound voters a quorum, even if the doomed learners get their votes first? No leader
 * can know that a disk is about to be found damaged. With splits, damaged rows of any shard
 * doom the whole node. */
static bool members_outlive_doomed(const struct sim_world *world, unsigned place,
                                   struct raft_members members)
{
    for (uint32_t i = 0; i < members.count; i++) {
        struct raft_member *member = &members.member[i];
        if (!atlas_sound(&world->nodes[home_of_replica(world, member->replica_id)],
                         place)) {
            member->role = RAFT_VOTER;
        }
    }
    bool splits = (world->options.profile & SIM_PROFILE_SPLITS) != 0;
    for (unsigned i = 0; splits && i < world->node_count; i++) {
        const struct sim_node *node = &world->nodes[i];
        if (atlas_has_damaged_rows(node) &&
            members_sound(world, place, &members, node) < raft_members_quorum(&members)) {
            return false;
        }
    }
    return members_sound(world, place, &members, NULL) >= raft_members_quorum(&members);
}

/* By an operator's own hand, to, or of, the target's replica; a leader that cannot now says
 * so, and that is it. Who was demoted is let vote again by who tends the group. */
static bool strike_ask(struct sim_world *world, unsigned place,
                       const struct sim_fault *fault)
{
    struct group group;
    struct raft_members after;
    const struct sim_seat *seat = &world->nodes[fault->target].seats[place];
    const struct raft_change change = {.kind = RAFT_DEMOTE,
                                       .replica_id = seat->replica_id};
    enum status status = STATUS_INVALID;
    group_look(world, place, &group);
    if (group.leader == NULL || world->node_count < 2 || !seat->runs) {
        return false;
    }
    struct moment now = node_now(group.leader);
    if (fault->kind == SIM_FAULT_TRANSFER) {
        status = host_transfer(group.leader->host, now, group.shard_id, seat->replica_id);
    } else if (!group_shrinks(&group) &&
               raft_members_change(&group.members, &change, &after) == STATUS_OK &&
               members_outlive_doomed(world, place, after)) {
        status = host_change_members(group.leader->host, now, group.shard_id, &change);
        world->untended_until_us[place] = world->now_us + fault->length_us;
        world->members_busy = true;
    }
    node_post(group.leader);
    node_wake(group.leader);
    return status == STATUS_OK;
}

bool members_strike(struct sim_world *world, const struct sim_fault *fault)
{
    bool done = false;
    if (fault->kind == SIM_FAULT_SPLIT) {
        return lineage_strike(world, fault);
    }
    if (managed_is(world) && fault->kind != SIM_FAULT_TRANSFER &&
        fault->kind != SIM_FAULT_DEMOTE) {
        return managed_strike(world, fault);
    }
    for (unsigned place = world->shard_count; place-- > 0;) {
        if (fault->kind == SIM_FAULT_TRANSFER || fault->kind == SIM_FAULT_DEMOTE) {
            done |= strike_ask(world, place, fault);
        } else if (!struck(world, fault, place)) {
            continue;
        } else if (fault->kind == SIM_FAULT_REMOVE) {
            done |= strike_remove(world, place, fault);
        } else if (fault->kind == SIM_FAULT_JOIN) {
            done |= strike_join(world, place, fault);
        } else {
            done |= strike_move(world, place, fault);
        }
    }
    return done;
}

void members_relent(struct sim_world *world, const struct sim_fault *fault)
{
    for (unsigned place = 0; place < world->shard_count; place++) {
        if (fault->kind == SIM_FAULT_DEMOTE) {
            world->untended_until_us[place] = 0;
        }
    }
}

void members_heal(struct sim_world *world)
{
    uint64_t now_us = world->now_us;
    for (unsigned i = 0; i < world->node_count; i++) {
        struct sim_node *node = &world->nodes[i];
        node->returns_us = node->returns_us > now_us ? now_us : node->returns_us;
        node->ends_us = node->ends_us > now_us ? now_us : node->ends_us;
        node->restart_us = node->restart_us > now_us ? now_us : node->restart_us;
        for (unsigned place = 0; place < world->shard_count; place++) {
            struct sim_seat *seat = &node->seats[place];
            seat->leaves_us = 0;
            seat->leaves_for = 0;
            seat->returns_us = seat->returns_us > now_us ? now_us : seat->returns_us;
        }
    }
    for (unsigned place = 0; place < world->shard_count; place++) {
        world->untended_until_us[place] = 0;
    }
    world->members_busy = true;
}
