/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node does for the members of the groups that it leads, so that they become those
 * that its copy of the directory names: one change at a time, asked again and again. The
 * conductor drives it from timers, the simulator from events. Pure but for the host.
 */
#ifndef SOUK_SERVER_HOST_TEND_H
#define SOUK_SERVER_HOST_TEND_H

#include "server/host/shard_host.h"
#include "shard/placement/placement_step.h"

enum {
    TEND_LAG_MAX = 1000,             /* entries behind, of who may lead or vote */
    TEND_COUNTED_MAX = 64,           /* nodes removed, and not gone yet */
    TEND_CLAIM_US = 3 * 1000 * 1000, /* from one round of tend_claims to the next */
};

/*
 * Nodes that the directory does not have any more, and that groups of this node still have
 * a replica on: without them such a group may have no quorum, not even to let them go.
 */
struct tend_counted {
    uint64_t version; /* of the directory, that this holds for; 0: nothing is known */
    size_t count;
    uint64_t node_ids[TEND_COUNTED_MAX];
};
bool tend_counts(const struct tend_counted *counted, uint64_t node_id);
/* What the groups of one host count on. The directory's own does not: it lets a node go
 * last, so that the node hears what its other groups are to do. */
void tend_count(const struct shard_host *host, const struct directory *directory,
                struct tend_counted *out_counted);

/* A group as the one who leads it sees it. */
void tend_see(const struct replica_status *status, struct placement_group *out_group);
/* How many of the shards that this host leads are under-replicated. */
uint32_t tend_under_replicated(const struct shard_host *host,
                               const struct directory *directory);
/*
 * The next change of the replica's group; NOTHING unless it leads. `learnt_us`: when the
 * node got this directory (monotonic); only a voter that has answered since is relied on,
 * so nobody who was dead before the change was asked for; a learner gets a vote only while it
 * answers. `counted`: of all hosts of the node. `retreats`: somebody else is to lead, for this
 * node stops or has no room.
 */
struct placement_step tend_next(const struct replica *replica,
                                const struct directory *directory, uint64_t learnt_us,
                                const struct tend_counted *counted, bool retreats);
/*
 * Is this follower to ask its leader for the lead? Only a leader changes members, and one on a
 * removed node may never hear that it is to go: the directory's group does not wait for a shard
 * that its own leader has no replica of.
 */
bool tend_claims(const struct replica *replica, const struct directory *directory);
/*
 * Is this follower its shard's preferred leader? It then reads the leader's status and, if
 * tend_may_lead agrees, asks for leadership. The follower asks, and not the planner, because
 * only its own node knows that it is neither full nor stopping.
 */
bool tend_preferred(const struct replica *replica, const struct directory *directory);
/* A transfer to a replica that lags would stop the shard's writes until it has caught up. */
bool tend_may_lead(const struct replica_status *leader, const struct replica *replica);
/* Does a group, as REPLICA_QUERY_MEMBERS told of it, do without that replica for good? Only what
 * is applied holds: a change on its way may be undone. */
bool tend_let_go(const struct replica_status *group, uint64_t replica_id);
/* Asks for it: as host_change_members and host_transfer answer. */
MUST_USE enum status tend_take(struct shard_host *host, struct moment now,
                               uint64_t shard_id, const struct placement_step *step);

#endif
