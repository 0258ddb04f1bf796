/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure detection for quiet groups (shard/raft/quiet.c). For each node that it hears from, a host
 * keeps one group awake, the sentry. When the node falls silent, all its groups are woken.
 */
#include "server/host/shard_host_private.h"

enum {
    QUIET_REPLICAS_MIN = 16,
    QUIET_PER_AWAKE = 8,
};

bool host_is_quiet(const struct shard_host *host)
{
    return host->quiet_count >= QUIET_REPLICAS_MIN &&
           host->quiet_count >= QUIET_PER_AWAKE * (host->shard_count - host->quiet_count);
}

static uint64_t quiet_wake_us(const struct shard_host *host)
{
    return RAFT_WAKE_TICKS * (uint64_t)host->settings->raft_tick_ms * 1000;
}

/* The node's own, or else the one that was heard longest ago. */
static struct host_contact *quiet_contact(struct shard_host *host, uint64_t node_id)
{
    struct host_contact *oldest = &host->contacts[0];
    for (size_t i = 0; i < HOST_CONTACTS_MAX; i++) {
        struct host_contact *contact = &host->contacts[i];
        if (contact->node_id == node_id) {
            return contact;
        }
        oldest = contact->sentry_until_us < oldest->sentry_until_us ? contact : oldest;
    }
    *oldest = (struct host_contact){.node_id = node_id};
    return oldest;
}

void host_quiet_hear(struct shard_host *host, struct host_shard *shard, struct moment now,
                     uint64_t from_replica_id)
{
    uint64_t node_id = replica_node_of(shard->replica, from_replica_id);
    if (node_id == 0) {
        return;
    }
    struct host_contact *contact = quiet_contact(host, node_id);
    contact->silent_us = now.monotonic_us + quiet_wake_us(host);
    /* The highest id, so that both nodes choose the same group. */
    if (contact->sentry_id <= replica_shard_id(shard->replica) ||
        contact->sentry_until_us <= now.monotonic_us) {
        contact->sentry_id = replica_shard_id(shard->replica);
        contact->sentry_until_us = contact->silent_us;
        replica_keep_awake(shard->replica, now, contact->silent_us);
    }
}

void host_quiet_tick(struct shard_host *host, struct moment now)
{
    for (size_t i = 0; i < HOST_CONTACTS_MAX && host->contacts[i].node_id != 0; i++) {
        struct host_contact *contact = &host->contacts[i];
        if (contact->silent_us > now.monotonic_us) {
            continue;
        }
        contact->silent_us = UINT64_MAX;
        for (size_t at = 0; at < host->shard_count; at++) {
            replica_node_silent(host->shards[at]->replica, now, contact->node_id);
            host_stepped(host, host->shards[at], now);
        }
    }
}

uint64_t host_quiet_due_us(const struct shard_host *host)
{
    uint64_t due_us = UINT64_MAX;
    for (size_t i = 0; i < HOST_CONTACTS_MAX && host->contacts[i].node_id != 0; i++) {
        due_us =
            host->contacts[i].silent_us < due_us ? host->contacts[i].silent_us : due_us;
    }
    return due_us;
}
