/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a shard may keep in memory. Each node tells the shard's leader what it can afford, and
 * the leader works with the least of these. None of it is replicated or read by apply: the leader
 * uses it to refuse writes before append, and to decide what a log entry evicts. So replicas stay
 * equal whatever their nodes' budgets. Pure.
 */
#ifndef SOUK_SHARD_REPLICA_ALLOWANCE_H
#define SOUK_SHARD_REPLICA_ALLOWANCE_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/arena.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"
#include "shard/customer/command.h"
#include "shard/raft/members.h"

enum {
    /* A node repeats itself every second; one that is silent for this long counts no more. */
    ALLOWANCE_LEASE_US = 5 * 1000 * 1000,
};

/* A replica's memory in bytes, by what frees it, and how near it is to its other limits. */
struct shard_usage {
    uint64_t fixed_bytes; /* only deletions do */
    uint64_t evidence_bytes;
    uint64_t request_bytes;
    uint64_t ended_bytes; /* of holds */
    /* Log times since which all are kept; 0: none has left before its time. */
    int64_t evidence_from_ms;
    int64_t event_ids_from_ms;
    int64_t requests_from_ms;
    int64_t expired_from_ms;
    uint64_t imports;
    uint64_t imports_refused;
    uint64_t sources;
    uint64_t unowned_holds;
    uint32_t level_1_caps_percent;
    uint32_t request_room_percent; /* from 100 on, writes are paced */
    bool evicted;                  /* evidence could be rebuilt */
};

struct shard_allowance {
    uint64_t evidence_bytes;
    uint64_t request_bytes;
    uint64_t ended_bytes;
    int64_t event_retention_ms; /* 0: keep */
    int64_t ledger_retention_ms;
    bool full;                       /* refuse what needs more memory */
    struct customer_limits sessions; /* all zero: not known, so nothing changes */
    uint64_t rebuild_bytes; /* of evidence, whatever other shards take; 0: not known */
    bool unanimous;         /* set by allowances_confirm */
    int64_t now_ms;         /* set by the replica */
    bool spares_holds;      /* `full` does not apply to new holds */
};

struct allowances {
    struct allowance_lease {
        uint64_t node_id;
        uint64_t until_us;
        struct shard_allowance allowance;
    } leases[RAFT_MEMBERS_MAX];
};

/* The request of REPLICA_METHOD_ALLOWANCE. TOO_LARGE. */
MUST_USE enum status allowance_pack(uint64_t node_id,
                                    const struct shard_allowance *allowance,
                                    struct arena *arena, struct slice *out_request);
/* Takes that request in place of the node's earlier one. INVALID. */
MUST_USE enum status allowances_take(struct allowances *all, struct slice request,
                                     struct arena *arena, uint64_t now_us);
/* The least memory and the longest retention of all current leases, and the limits of sessions
 * if they agree. Without any, the only limit is `request_bytes`. */
struct shard_allowance allowances_least(const struct allowances *all, uint64_t now_us,
                                        uint64_t request_bytes);
/* A rebuild must fit the voters too. It waits unless a majority of them have leases. */
void allowances_confirm(const struct allowances *all, uint64_t now_us,
                        const struct raft_members *members,
                        struct shard_allowance *least);

#endif
