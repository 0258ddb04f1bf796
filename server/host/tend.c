/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/tend.h"

#include "shard/base/feature_level.h"
#include "shard/base/mutant.h"
#include "shard/placement/rollout.h"

/* --- Nodes that were removed ---------------------------------------------------------- */

bool tend_counts(const struct tend_counted *counted, uint64_t node_id)
{
    for (size_t i = 0; i < counted->count; i++) {
        if (counted->node_ids[i] == node_id) {
            return true;
        }
    }
    return false;
}

static void tend_count_group(const struct directory *directory,
                             const struct replica *replica, struct tend_counted *counted)
{
    struct replica_status status;
    replica_status(replica, &status);
    for (uint32_t i = 0; i < status.members.count; i++) {
        uint64_t node_id = status.members.member[i].node_id;
        if (!directory_node_removed(directory, node_id) ||
            tend_counts(counted, node_id) || counted->count == TEND_COUNTED_MAX) {
            continue;
        }
        /* A replica that was itself sent away does not hear how its group goes on. */
        const struct directory_place *place =
            directory_find_replica(directory, status.replica_id);
        if (place == NULL || !place->leaving) {
            counted->node_ids[counted->count++] = node_id;
        }
    }
}

void tend_count(const struct shard_host *host, const struct directory *directory,
                struct tend_counted *out_counted)
{
    *out_counted = (struct tend_counted){.version = directory->version};
    if (directory->node_count + 1 == directory->next_node_id) {
        return; /* nobody was ever removed: the usual case, asked ten times a second */
    }
    for (size_t i = 0; i < host_replica_count(host); i++) {
        const struct replica *replica = host_replica_at(host, i);
        if (replica_shard_id(replica) != DIRECTORY_SHARD_ID) {
            tend_count_group(directory, replica, out_counted);
        }
    }
}

/* --- Groups --------------------------------------------------------------------------- */

void tend_see(const struct replica_status *status, struct placement_group *out)
{
    *out = (struct placement_group){.shard_id = status->shard_id,
                                    .leader_replica_id = status->replica_id,
                                    .below_level_3 =
                                        status->feature_level < FEATURE_LEVEL_3};
    for (uint32_t i = 0; i < status->members.count; i++) {
        const struct raft_member *member = &status->members.member[i];
        struct placement_member *seen = &out->members[out->member_count++];
        *seen = (struct placement_member){.replica_id = member->replica_id,
                                          .node_id = member->node_id,
                                          .voter = member->role == RAFT_VOTER};
        seen->active = seen->caught_up = member->replica_id == status->replica_id;
        for (uint32_t k = 0; k < status->follower_count; k++) {
            const struct raft_follower *follower = &status->followers[k];
            if (follower->replica_id == member->replica_id) {
                seen->active = follower->active;
                seen->silent = !follower->active;
                seen->caught_up = follower->state == RAFT_REPLICATE &&
                                  follower->match + TEND_LAG_MAX >= status->commit_index;
            }
        }
    }
}

uint32_t tend_under_replicated(const struct shard_host *host,
                               const struct directory *directory)
{
    uint32_t count = 0;
    for (size_t i = 0; directory->generation > 0 && i < host_replica_count(host); i++) {
        const struct replica *replica = host_replica_at(host, i);
        if (replica_shard_id(replica) != DIRECTORY_SHARD_ID &&
            replica_leader(replica) == replica_id(replica)) {
            struct replica_status status;
            struct placement_group group;
            replica_status(replica, &status);
            tend_see(&status, &group);
            count += rollout_under_replicated(directory, &group);
        }
    }
    return count;
}

struct placement_step tend_next(const struct replica *replica,
                                const struct directory *directory, uint64_t learnt_us,
                                const struct tend_counted *counted, bool retreats)
{
    struct replica_status status;
    struct placement_group group;
    replica_status(replica, &status);
    if (status.role != RAFT_LEADER) {
        return (struct placement_step){.action = PLACEMENT_NOTHING};
    }
    tend_see(&status, &group);
    group.retreats = retreats;
    for (uint32_t i = 0; i < group.member_count; i++) {
        struct placement_member *member = &group.members[i];
        uint64_t node_id = member->node_id;
        if (member->replica_id != status.replica_id) {
            member->active &=
                member->voter
                    ? replica_heard_since(replica, member->replica_id, learnt_us)
                    : replica_hears(replica, member->replica_id) ||
                          MUTANT(silent_learner_promoted);
        }
        member->counted =
            group.shard_id == DIRECTORY_SHARD_ID &&
            directory_node_removed(directory, node_id) &&
            (counted->version < directory->version || tend_counts(counted, node_id));
    }
    return placement_next(directory, &group);
}

bool tend_claims(const struct replica *replica, const struct directory *directory)
{
    uint64_t leads = replica_node_of(replica, replica_leader(replica));
    uint64_t here = replica_node_of(replica, replica_id(replica));
    return directory_node_removed(directory, leads) && !MUTANT(removed_leader_stays) &&
           directory_find_node(directory, here) != NULL &&
           replica_standing(replica) == REPLICA_IN_TOUCH;
}

bool tend_preferred(const struct replica *replica, const struct directory *directory)
{
    const struct directory_place *place =
        directory_own_place(directory, replica_shard_id(replica),
                            replica_node_of(replica, replica_id(replica)));
    return place != NULL && place->preferred &&
           place->replica_id == replica_id(replica) && !directory->spec.paused &&
           replica_leader(replica) != replica_id(replica) &&
           replica_standing(replica) == REPLICA_IN_TOUCH;
}

bool tend_may_lead(const struct replica_status *leader, const struct replica *replica)
{
    struct placement_group group;
    tend_see(leader, &group);
    const struct placement_member *member =
        placement_find_member(&group, replica_id(replica));
    return member != NULL && member->voter && member->active && member->caught_up &&
           replica_applied_index(replica) + TEND_LAG_MAX >= leader->commit_index;
}

bool tend_let_go(const struct replica_status *group, uint64_t replica_id)
{
    return group->members.count > 0 && group->members.version == group->members_applied &&
           raft_members_find(&group->members, replica_id) == NULL;
}

enum status tend_take(struct shard_host *host, struct moment now, uint64_t shard_id,
                      const struct placement_step *step)
{
    struct raft_change change = {.replica_id = step->replica_id,
                                 .node_id = step->node_id};
    switch (step->action) {
    case PLACEMENT_NOTHING:
        return STATUS_OK;
    case PLACEMENT_TRANSFER:
        return host_transfer(host, now, shard_id, step->replica_id);
    case PLACEMENT_ADD_LEARNER:
        change.kind = RAFT_ADD_LEARNER;
        break;
    case PLACEMENT_PROMOTE:
        change.kind = RAFT_PROMOTE;
        break;
    case PLACEMENT_DEMOTE:
        change.kind = RAFT_DEMOTE;
        break;
    case PLACEMENT_REMOVE:
        change.kind = RAFT_REMOVE;
        break;
    }
    return host_change_members(host, now, shard_id, &change);
}
