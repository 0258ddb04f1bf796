/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follower reads of a shard_host: calls with a `fresh.since_us` are served by the nearest replica.
 *
 *     waits for a round --> has a read index --> waits for the local replica --> served
 *            |                  |      |                    |
 *            |                  |      +--> forwarded with its index to another replica
 *            +------------------+---------------------------+--> falls back to the leader
 *
 * A round (read_index.h) serves every call whose request arrived before it began. The rounds of all
 * shards begin together, so they cost one frame to each peer and one back.
 *
 * Any majority confirms a shard without writes in flight. A shard that had none lately therefore asks
 * only the fewest nodes that are a majority for all shards. If they prove nothing or take unusually
 * long, the same round asks the other holders too.
 *
 * A round also bounds staleness: its index covers every write that was acknowledged before it
 * began. So it serves a call with `fresh.staleness_us` if it began at most that long before the
 * request arrived. Both times are read from this node's clock, so offsets between nodes do not
 * matter. The bound is cut by 1/16 for a clock that runs slow, and must hold on the wall clock
 * too, because the monotonic one stops while a machine is suspended.
 *
 * Owner: the host's thread. Each turn calls host_advance_reads and later host_serve_reads.
 */
#ifndef SOUK_SERVER_HOST_HOST_READS_H
#define SOUK_SERVER_HOST_HOST_READS_H

#include "server/host/read_index.h"
#include "server/host/shard_host.h"

enum {
    /* Longest wait for the rounds in flight, so that the next ones begin together. */
    READS_GATHER_US = 5 * 1000,
    /* Rounds of an idle node, which keep stale reads possible once it is cut off. */
    READS_REFRESH_US = 2000 * 1000,
    READS_REFRESH_QUIET_US = 5000 * 1000, /* see host_is_quiet */
    /* Longest wait for a replica to apply, and for a node to respond before it counts as slow. */
    READS_PATIENCE_US = 20 * 1000,
    /* All holders are asked for so long after a write, or after a majority was not enough. */
    READS_ASK_ALL_US = 100 * 1000,
    /* And at least so often, to know their positions and how long the fastest majority takes. */
    READS_SURVEY_US = 500 * 1000,
    READS_LAG_ENTRIES_MAX = 64,
    READS_LAGGING_US =
        1000 * 1000, /* a replica that was too late is not awaited for so long */
};

/* Before any holders are set. `seed` differs at each start of the node, so that a late response to
 * an earlier process matches no round. */
void host_start_reads(struct shard_host *host, uint64_t node_id, uint64_t seed);
/* Needs feature level 2. With fewer than two holders, the shard's reads go to its leader. */
void host_set_holders(struct shard_host *host, const struct read_holders *holders);
/* Asks for a round of all shards, for the calls of a request that arrived by `since_us`. */
void host_prepare_reads(struct shard_host *host, uint64_t since_us);
/* True: the call was taken as by host_submit. False: it is for the leader. */
MUST_USE bool host_take_read(struct shard_host *host, struct moment now,
                             struct shard_call *call);

/* Begins and expires rounds, and routes the calls that they have confirmed. */
void host_advance_reads(struct shard_host *host, struct moment now);

/* Lets another thread run a search whose index is applied. True: the call has left the host. */
struct host_search_offer {
    bool (*take)(void *context, struct shard_call *call, size_t calls_behind);
    void *context;
};
/* Serves the calls whose index the local replica has applied. `offer` may be NULL. True: entries
 * were applied. */
bool host_serve_reads(struct shard_host *host, struct moment now,
                      const struct host_search_offer *offer);

#endif
