/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/placement_step.h"

static bool is_leaving(const struct directory *directory,
                       const struct placement_group *group,
                       const struct placement_member *member)
{
    size_t first, count = directory_shard_places(directory, group->shard_id, &first);
    for (size_t i = first; i < first + count; i++) {
        if (directory->places[i].replica_id == member->replica_id) {
            return directory->places[i].leaving;
        }
    }
    return false;
}

static const struct placement_member *find_member(const struct placement_group *group,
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

static struct placement_step next_promotion(const struct directory *directory,
                                            const struct placement_group *group)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < group->member_count; i++) {
        voters += group->members[i].voter;
    }
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (!member->voter && member->active && member->caught_up &&
            voters < PLACEMENT_VOTERS_MAX && !is_leaving(directory, group, member)) {
            return step_of(PLACEMENT_PROMOTE, member);
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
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
static struct placement_step next_leader(const struct directory *directory,
                                         const struct placement_group *group)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (member->replica_id != group->leader_replica_id && member->voter &&
            member->active && member->caught_up &&
            !is_leaving(directory, group, member)) {
            return step_of(PLACEMENT_TRANSFER, member);
        }
    }
    return (struct placement_step){.action = PLACEMENT_NOTHING};
}

static struct placement_step next_farewell(const struct directory *directory,
                                           const struct placement_group *group)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (!is_leaving(directory, group, member) || !can_go(group, member)) {
            continue;
        }
        if (member->replica_id != group->leader_replica_id) {
            if (member->counted) {
                continue;
            }
            return step_of(PLACEMENT_REMOVE, member);
        }
        struct placement_step step = next_leader(directory, group);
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
        if (!place->leaving && group->member_count < PLACEMENT_MEMBERS_MAX &&
            find_member(group, place->replica_id) == NULL) {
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
    if (group->retreats) {
        step = next_leader(directory, group);
    }
    if (step.action == PLACEMENT_NOTHING) {
        step = next_promotion(directory, group);
    }
    if (step.action == PLACEMENT_NOTHING) {
        step = next_farewell(directory, group);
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
    const struct placement_member *taken = find_member(group, replica_id);
    for (uint32_t i = 0; taken != NULL && i < group->member_count; i++) {
        const struct placement_member *member = &group->members[i];
        if (member != taken && member->node_id == taken->node_id) {
            return false;
        }
    }
    return taken != NULL;
}
