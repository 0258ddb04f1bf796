/* SPDX-License-Identifier: Apache-2.0 */
/* The feature level of a shard. It rises only when an operator finalizes an upgrade. */
#include "proto/souk/internal/v1/upgrade.pb-c.h"
#include "shard/query/message.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_private.h"

uint32_t replica_level_supported(const struct replica *replica)
{
    return replica->options.feature_level_supported != 0
               ? replica->options.feature_level_supported
               : (uint32_t)FEATURE_LEVEL_NEWEST;
}

uint32_t replica_first_level(const struct replica *replica)
{
    return replica->options.first_feature_level != 0
               ? replica->options.first_feature_level
               : replica_level_supported(replica);
}

uint32_t replica_feature_level(const struct replica *replica)
{
    return replica->feature_level;
}

/* 0 for a silent member: it may have been rolled back since its last message. */
static uint32_t replica_member_level(const struct replica *replica, uint64_t replica_id)
{
    if (replica_id == replica->options.replica_id) {
        return replica_level_supported(replica);
    }
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (replica->peers[i].replica_id == replica_id) {
            return replica_hears(replica, replica_id) ? replica->peers[i].level : 0;
        }
    }
    return 0;
}

enum status replica_serve_level(struct replica *replica, struct moment now,
                                const struct replica_read *read)
{
    (void)now;
    const struct raft_members *members = raft_members(replica->raft);
    Souk__Internal__V1__FeatureLevelResponse response =
        SOUK__INTERNAL__V1__FEATURE_LEVEL_RESPONSE__INIT;
    uint64_t node_ids[RAFT_MEMBERS_MAX];
    uint32_t levels[RAFT_MEMBERS_MAX];
    ProtobufCMessage *request;
    if (message_unpack(&souk__internal__v1__feature_level_request__descriptor,
                       read->query->message.request, read->arena,
                       &request) != STATUS_OK) {
        return STATUS_INVALID;
    }
    uint32_t wanted = ((Souk__Internal__V1__FeatureLevelRequest *)request)->raise_to;
    bool supported = true;
    for (uint32_t i = 0; i < members->count; i++) {
        node_ids[i] = members->member[i].node_id;
        levels[i] = replica_member_level(replica, members->member[i].replica_id);
        supported = supported && levels[i] >= wanted;
    }
    if (supported && wanted > replica->feature_level && replica->role == RAFT_LEADER) {
        replica->level_wanted = wanted;
    }
    response.level = replica->feature_level;
    response.node_ids = node_ids;
    response.supported_levels = levels;
    response.n_node_ids = response.n_supported_levels = members->count;
    return message_pack(&response.base, read->arena, &read->answer->response);
}

void replica_raise_level(struct replica *replica, struct moment now)
{
    uint32_t level = replica->level_wanted;
    replica->level_wanted = 0; /* the operator's node asks again until it is applied */
    if (replica->role != RAFT_LEADER || level <= replica->feature_level) {
        return;
    }
    entry_make_level(&replica->payload, replica_bounded_ms(replica, now), level);
    struct slice payload = buffer_slice(&replica->payload);
    struct raft_event event = {.kind = RAFT_EVENT_PROPOSE,
                               .propose = {.payloads = &payload, .count = 1}};
    replica_raft_step(replica, now, &event, 1);
}
