/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/placement_step.h"

#include "shard/base/mutant.h"
#include "shard/placement/topology.h"

const struct directory_place *placement_find_place(const struct directory *directory,
                                                   uint64_t shard_id, uint64_t replica_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        if (directory->places[i].replica_id == replica_id) {
            return &directory->places[i];
        }
    }
    return NULL;
}

static bool is_leaving(const struct directory *directory,
                       const struct placement_group *group,
                       const struct placement_member *member)
{
    const struct directory_place *place =
        placement_find_place(directory, group->shard_id, member->replica_id);
    return place != NULL ? place->leaving
                         : directory_replica_forgotten(directory, group->shard_id,
                                                       member->replica_id);
}

static bool is_full(const struct placement_group *group)
{
    return group->member_count >= (group->below_level_3
                                       ? SPEC_NODES_MAX_LEVEL_2
                                       : (uint32_t)PLACEMENT_MEMBERS_MAX);
}

const struct placement_member *placement_find_member(const struct placement_group *group,
                                                     uint64_t replica_id)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        if (group->members[i].replica_id == replica_id) {
            return &group->members[i];
        }
    }
    return NULL;
}

static struct placement_step step_of(enum placement_action action,
                                     const struct placement_member *member)
{
    return (struct placement_step){
        .action = action, .replica_id = member->replica_id, .node_id = member->node_id};
}

/* Its node is to run another replica of the shard, which cannot start before this one has gone. */
static bool is_superseded(const struct directory *directory,
                          const struct placement_group *group,
                          const struct placement_member *member)
{
    const struct directory_place *successor =
        directory_own_place(directory, group->shard_id, member->node_id);
    return successor != NULL && successor->replica_id != member->replica_id;
}

/* The votes of a group: those it has, and those the directory wants it to have. */
struct votes {
    bool wanted[PLACEMENT_MEMBERS_MAX]; /* by member */
    uint32_t voters;
    uint32_t wanted_voters; /* of these */
    uint32_t superseded;    /* voters that must go before their successors start */
    uint32_t goal;          /* voters, once every replica that is to stay has caught up */
};

/* Under a spec, the directory's group, which is on every node, chooses its voters by zone. */
static struct votes votes_of(const struct directory *directory,
                             const struct placement_group *group)
{
    bool chosen = group->shard_id == DIRECTORY_SHARD_ID && directory->generation > 0;
    node_set nodes = chosen ? topology_voters(directory, PLACEMENT_VOTERS_MAX) : 0;
    struct votes votes = {.goal = node_set_count(nodes)};
    if (!chosen) {
        uint32_t staying = directory_voting_places(directory, group->shard_id);
        votes.goal = staying < PLACEMENT_VOTERS_MAX ? staying : PLACEMENT_VOTERS_MAX;
    }
    if (!chosen && votes.goal < directory->spec.replication_factor &&
        !directory->spec.paused) {
        /* The planner is about to add what is missing, as far as there are nodes for it. */
        struct topology topology;
        topology_init(&topology, directory);
        while (votes.goal < directory->spec.replication_factor &&
               votes.goal < node_set_count(topology.serving)) {
            votes.goal++;
        }
    }
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        node_set node = topology_node(directory, member->node_id);
        const struct directory_place *place =
            placement_find_place(directory, group->shard_id, member->replica_id);
        /* A member that this copy of the directory does not know yet is left as it is. */
        bool passed_over = !member->voter;
        if (chosen && node != 0) {
            passed_over = (node & nodes) == 0;
        } else if (!chosen && place != NULL) {
            passed_over = place->reader;
        }
        votes.wanted[i] = !is_leaving(directory, group, member) && !passed_over;
        votes.voters += member->voter;
        votes.wanted_voters += member->voter && votes.wanted[i];
        votes.superseded +=
            member->voter && !votes.wanted[i] && is_superseded(directory, group, member);
    }
    return votes;
}

static struct placement_step next_promotion(const struct placement_group *group,
                                            const struct votes *votes)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (!member->voter && member->active && member->caught_up && votes->wanted[i] &&
            votes->wanted_voters < PLACEMENT_VOTERS_MAX &&
            votes->voters <= PLACEMENT_VOTERS_MAX) {
            return step_of(PLACEMENT_PROMOTE, member);
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
}

/*
 * Does a voter that is to go have to wait for its replacement? Not if it is in the
 * replacement's way, and not if it is silent and the group tolerates more failures without it.
 */
static bool awaits_replacement(const struct directory *directory,
                               const struct placement_group *group,
                               const struct votes *votes,
                               const struct placement_member *member)
{
    bool in_the_way = is_superseded(directory, group, member) || is_full(group);
    return member->voter && votes->voters - votes->superseded <= votes->goal &&
           !in_the_way && !(member->silent && votes->voters % 2 == 0);
}

/* Would the voters that are heard from be a quorum without this one? */
static bool can_go(const struct placement_group *group,
                   const struct placement_member *leaves)
{
    uint32_t voters = 0, active = 0;
    if (!leaves->voter) {
        return true;
    }
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (member->voter && member != leaves) {
            voters++;
            active += member->active;
        }
    }
    return voters > 0 && active >= voters / 2 + 1;
}

/* Whoever else can lead. */
static struct placement_step next_leader(const struct placement_group *group,
                                         const struct votes *votes)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (member->replica_id != group->leader_replica_id && member->voter &&
            member->active && member->caught_up && votes->wanted[i]) {
            return step_of(PLACEMENT_TRANSFER, member);
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
}

static struct placement_step next_farewell(const struct directory *directory,
                                           const struct placement_group *group,
                                           const struct votes *votes)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        bool leaving = is_leaving(directory, group, member);
        if (votes->wanted[i] || (!leaving && !member->voter) || !can_go(group, member) ||
            awaits_replacement(directory, group, votes, member)) {
            continue;
        }
        if (member->replica_id != group->leader_replica_id) {
            if (member->counted && (member->active || !MUTANT(silent_node_dropped))) {
                continue;
            }
            return step_of(leaving ? PLACEMENT_REMOVE : PLACEMENT_DEMOTE, member);
        }
        struct placement_step step = next_leader(group, votes);
        if (step.action != PLACEMENT_NOTHING) {
            return step;
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
}

static struct placement_step next_arrival(const struct directory *directory,
                                          const struct placement_group *group)
{
    size_t first, count = directory_shard_places(directory, group->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (!place->leaving && !is_full(group) &&
            placement_find_member(group, place->replica_id) == NULL) {
            return (struct placement_step){.action = PLACEMENT_ADD_LEARNER,
                                           .replica_id = place->replica_id,
                                           .node_id = place->node_id};
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
}

/* Votes come before farewells: a replacement counts before what it replaces goes. */
struct placement_step placement_next(const struct directory *directory,
                                     const struct placement_group *group)
{
    struct placement_step step = {.action = PLACEMENT_NOTHING};
    const struct votes votes = votes_of(directory, group);
    if (group->retreats) {
        step = next_leader(group, &votes);
    }
    if (step.action == PLACEMENT_NOTHING) {
        step = next_promotion(group, &votes);
    }
    if (step.action == PLACEMENT_NOTHING) {
        step = next_farewell(directory, group, &votes);
    }
    if (step.action == PLACEMENT_NOTHING) {
        step = next_arrival(directory, group);
    }
    return step;
}

struct placement_own placement_own(const struct directory *directory,
                                   const struct directory_place *place, uint64_t here,
                                   uint64_t damaged)
{
    struct placement_own own = {.action = PLACEMENT_OWN_GOOD,
                                .replica_id = place->replica_id};
    /* The directory's own replica comes and goes with its node. */
    if (place->leaving && place->replica_id == here &&
        place->shard_id != DIRECTORY_SHARD_ID) {
        /* A removed node would never hear the answer, and its whole folder goes. */
        if (place->let_go) {
            own.action = PLACEMENT_OWN_DISCARD;
        } else if (!directory_node_removed(directory, place->node_id)) {
            own.action = PLACEMENT_OWN_PART;
        }
        return own;
    }
    if (place->leaving || place->shard_id == DIRECTORY_SHARD_ID ||
        place->replica_id == here ||
        directory_find_node(directory, place->node_id) == NULL) {
        return own;
    }
    own.action = place->replica_id == damaged ? PLACEMENT_OWN_ASK : PLACEMENT_OWN_OPEN;
    return own;
}

bool placement_may_open(const struct placement_group *group, uint64_t replica_id)
{
    const struct placement_member *taken = placement_find_member(group, replica_id);
    for (uint32_t i = 0; taken != NULL && i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (member != taken && member->node_id == taken->node_id) {
            return false;
        }
    }
    return taken != NULL;
}
