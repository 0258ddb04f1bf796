/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Probes shards whose leader this node does not hear, so that calls can fail fast in a known outage.
 * It runs on the shard's loop.
 */
#ifndef SOUK_SERVER_RUNTIME_OUTAGE_PROBE_H
#define SOUK_SERVER_RUNTIME_OUTAGE_PROBE_H

#include <stdatomic.h>

#include "server/host/call_route.h"

struct runtime_place;

struct outage_probe {
    struct call_outage outage;
    _Atomic(bool) down;               /* outage.known, for any thread */
    bool suspected;                   /* a call has found no leader */
    uint64_t next_us;                 /* no probe of a working shard before this */
    struct shard_call *call;          /* in flight, or NULL */
    _Atomic(uint64_t) split_until_us; /* until then, a split explains a missing leader */
};

/* In each survey. */
void outage_probe_tend(struct runtime_place *place, uint64_t now_us);

/* An attempt of a call has come back from another node, or has timed out. */
void outage_probe_learn(struct runtime_place *place, const struct shard_call *call,
                        bool answered, uint64_t now_us);
/* Whether the call is to fail without an attempt, which would wait for a frozen node. */
bool outage_probe_refuses(const struct runtime_place *place,
                          const struct shard_call *call);

/* Nodes load the halves of a split at their own pace. While one of them shows that it is still at work,
 * a shard without a leader has not lost its quorum. */
void outage_probe_note_split(struct runtime_place *place, uint64_t now_us);
/* Any thread. */
bool outage_probe_awaits_split(const struct runtime_place *place, uint64_t now_us);

#endif
