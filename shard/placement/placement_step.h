/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader of a group does next so that its members become those that the directory
 * names: one change at a time, asked again and again. Pure; any thread.
 */
#ifndef SOUK_SHARD_PLACEMENT_PLACEMENT_STEP_H
#define SOUK_SHARD_PLACEMENT_PLACEMENT_STEP_H

#include "shard/placement/directory.h"

enum {
    PLACEMENT_MEMBERS_MAX = DIRECTORY_NODES_MAX,
    PLACEMENT_VOTERS_MAX = 7, /* of one shard; further replicas stay learners */
};

struct placement_member {
    uint64_t replica_id;
    uint64_t node_id;
    bool voter;
    bool active;    /* known to answer; the leader itself is */
    bool silent;    /* known not to answer */
    bool caught_up; /* lags by little enough to vote, or to lead */
    bool counted;   /* other groups count on its node still: it goes from them first */
};

/* A group as its leader sees it. */
struct placement_group {
    uint64_t shard_id;
    uint64_t leader_replica_id;
    bool retreats; /* its leader's node stops, or has no room: another one is to lead */
    bool below_level_3; /* so it has at most SPEC_NODES_MAX_LEVEL_2 members */
    struct placement_member members[PLACEMENT_MEMBERS_MAX];
    uint32_t member_count;
};

enum placement_action {
    PLACEMENT_NOTHING,
    PLACEMENT_ADD_LEARNER,
    PLACEMENT_PROMOTE,
    PLACEMENT_REMOVE,
    PLACEMENT_TRANSFER, /* lead no more: to this replica */
    PLACEMENT_DEMOTE,
};

struct placement_step {
    enum placement_action action;
    uint64_t replica_id;
    uint64_t node_id;
};

/* NULL when the replica is no member. */
const struct placement_member *placement_find_member(const struct placement_group *group,
                                                     uint64_t replica_id);
/* The member's place; NULL if this copy of the directory has none. */
const struct directory_place *placement_find_place(const struct directory *directory,
                                                   uint64_t shard_id,
                                                   uint64_t replica_id);
/* A voter that is to go keeps its vote until its replacement has one. */
struct placement_step placement_next(const struct directory *directory,
                                     const struct placement_group *group);

/*
 * What a node does about its own replica of a shard. `here` is the one that it runs, 0:
 * none; `damaged` the one that it found damaged and left out, 0: none.
 */
enum placement_own_action {
    PLACEMENT_OWN_GOOD,
    PLACEMENT_OWN_ASK,  /* the directory names the damaged one: it is asked for another */
    PLACEMENT_OWN_OPEN, /* the directory names replica_id, which is not here */
    PLACEMENT_OWN_PART, /* it is to go, and runs until its group does without it */
    PLACEMENT_OWN_DISCARD, /* its group does */
};

struct placement_own {
    enum placement_own_action action;
    uint64_t replica_id;
};

struct placement_own placement_own(const struct directory *directory,
                                   const struct directory_place *place, uint64_t here,
                                   uint64_t damaged);

/* Has the group taken the new replica in, and does it count on no other one of that node?
 * Only then does the new one take the place of what the node has. */
bool placement_may_open(const struct placement_group *group, uint64_t replica_id);

#endif
