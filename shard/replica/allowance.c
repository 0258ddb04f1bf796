/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/allowance.h"

#include <string.h>

#include "proto/souk/internal/v1/allowance.pb-c.h"
#include "shard/query/message.h"

enum status allowance_pack(uint64_t node_id, const struct shard_allowance *allowance,
                           struct arena *arena, struct slice *out_request)
{
    Souk__Internal__V1__ShardAllowance message =
        SOUK__INTERNAL__V1__SHARD_ALLOWANCE__INIT;
    message.node_id = node_id;
    message.evidence_bytes = allowance->evidence_bytes;
    message.request_bytes = allowance->request_bytes;
    message.ended_bytes = allowance->ended_bytes;
    message.event_retention_ms = allowance->event_retention_ms;
    message.ledger_retention_ms = allowance->ledger_retention_ms;
    message.session_gap_ms = allowance->sessions.gap_ms;
    message.session_items_max = allowance->sessions.items_max;
    message.bucket_sessions_max = allowance->sessions.sessions_max;
    message.consent_opt_in = allowance->sessions.opt_in != 0;
    message.rebuild_bytes = allowance->rebuild_bytes;
    message.full = allowance->full;
    message.spares_holds = allowance->spares_holds;
    return message_pack(&message.base, arena, out_request);
}

/* The node's own, or else the one that ends first. */
static struct allowance_lease *allowances_slot(struct allowances *all, uint64_t node_id)
{
    struct allowance_lease *oldest = &all->leases[0];
    for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++) {
        if (all->leases[i].node_id == node_id) {
            return &all->leases[i];
        }
        oldest = all->leases[i].until_us < oldest->until_us ? &all->leases[i] : oldest;
    }
    return oldest;
}

enum status allowances_take(struct allowances *all, struct slice request,
                            struct arena *arena, uint64_t now_us)
{
    ProtobufCMessage *unpacked;
    if (message_unpack(&souk__internal__v1__shard_allowance__descriptor, request, arena,
                       &unpacked) != STATUS_OK) {
        return STATUS_INVALID;
    }
    const Souk__Internal__V1__ShardAllowance *message = (const void *)unpacked;
    if (message->node_id == 0 || message->event_retention_ms < 0 ||
        message->ledger_retention_ms < 0) {
        return STATUS_INVALID;
    }
    *allowances_slot(all, message->node_id) = (struct allowance_lease){
        .node_id = message->node_id,
        .until_us = now_us + ALLOWANCE_LEASE_US,
        .allowance = {.evidence_bytes = message->evidence_bytes,
                      .request_bytes = message->request_bytes,
                      .ended_bytes = message->ended_bytes,
                      .event_retention_ms = message->event_retention_ms,
                      .ledger_retention_ms = message->ledger_retention_ms,
                      .full = message->full,
                      .spares_holds = message->spares_holds,
                      .rebuild_bytes = message->rebuild_bytes,
                      .sessions = {message->session_gap_ms, message->session_items_max,
                                   message->bucket_sessions_max,
                                   message->consent_opt_in != 0}}};
    return STATUS_OK;
}

static uint64_t allowance_less(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static int64_t allowance_longer(int64_t a_ms, int64_t b_ms)
{
    if (a_ms == 0 || b_ms == 0) {
        return 0;
    }
    return a_ms > b_ms ? a_ms : b_ms;
}

struct shard_allowance allowances_least(const struct allowances *all, uint64_t now_us,
                                        uint64_t request_bytes)
{
    struct shard_allowance least = {.evidence_bytes = UINT64_MAX,
                                    .request_bytes = request_bytes,
                                    .ended_bytes = UINT64_MAX};
    bool first = true;
    for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct shard_allowance *one = &all->leases[i].allowance;
        if (all->leases[i].until_us <= now_us) {
            continue;
        }
        least = first ? *one : least;
        first = false;
        least.evidence_bytes = allowance_less(least.evidence_bytes, one->evidence_bytes);
        least.request_bytes = allowance_less(least.request_bytes, one->request_bytes);
        least.ended_bytes = allowance_less(least.ended_bytes, one->ended_bytes);
        least.event_retention_ms =
            allowance_longer(least.event_retention_ms, one->event_retention_ms);
        least.ledger_retention_ms =
            allowance_longer(least.ledger_retention_ms, one->ledger_retention_ms);
        least.rebuild_bytes = allowance_less(least.rebuild_bytes, one->rebuild_bytes);
        least.spares_holds =
            (!least.full || least.spares_holds) && (!one->full || one->spares_holds);
        least.full = least.full || one->full;
        if (memcmp(&least.sessions, &one->sessions, sizeof one->sessions) != 0) {
            least.sessions = (struct customer_limits){0};
        }
    }
    return least;
}

void allowances_confirm(const struct allowances *all, uint64_t now_us,
                        const struct raft_members *members, struct shard_allowance *least)
{
    uint32_t heard = 0, voters = raft_members_voter_count(members);
    for (uint32_t m = 0; m < members->count; m++) {
        for (size_t i = 0; members->member[m].role == RAFT_VOTER && i < RAFT_MEMBERS_MAX;
             i++) {
            heard += all->leases[i].node_id == members->member[m].node_id &&
                     all->leases[i].until_us > now_us;
        }
    }
    least->unanimous = heard == voters;
    if (heard < raft_members_quorum(members)) {
        least->rebuild_bytes = 0;
    }
}
