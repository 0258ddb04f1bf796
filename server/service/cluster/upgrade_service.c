/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.UpgradeService. Finalizing asks the leader of one shard after another:
 *
 *     the directory, whose members are all nodes: do they support the level?
 *     every node itself: is it up? A leader misses a stopped node only after some heartbeats
 *     each data shard: raise it, and wait until that is applied
 *     the directory: add the first token secret, if the store has none
 *     the directory: the same as the data shards, last, so that its level is the cluster's
 *
 * Nothing is remembered: a call that is repeated passes over the shards that are done.
 */
#include "proto/souk/internal/v1/upgrade.pb-c.h"
#include "proto/souk/v1/upgrade.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/secret_rotation.h"
#include "server/service/token.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

enum {
    UPGRADE_PAUSE_US = 20 * 1000,
    UPGRADE_SILENCE_US = 2 * 1000 * 1000, /* before a silent node counts as down */
};

struct upgrade {
    struct edge edge;
    bool validate_only;
    uint32_t previous_level;
    unsigned step; /* 0: the check; then the data shards; then the directory */
    uint64_t step_started_us;
    struct shard_request request;
    struct confirm roll_call;
    struct secret_rotation rotation;
};

static void upgrade_ask(struct upgrade *upgrade, uint64_t delay_us);

static unsigned upgrade_last_step(const struct shard_map *map)
{
    return shard_map_count(map, SHARD_MAP_SKU) +
           shard_map_count(map, SHARD_MAP_CUSTOMER) + 1;
}

static uint64_t upgrade_shard(const struct shard_map *map, unsigned step)
{
    unsigned skus = shard_map_count(map, SHARD_MAP_SKU);
    if (step == 0 || step == upgrade_last_step(map)) {
        return DIRECTORY_SHARD_ID;
    }
    return step <= skus
               ? shard_map_range(map, SHARD_MAP_SKU, step - 1)->shard_id
               : shard_map_range(map, SHARD_MAP_CUSTOMER, step - 1 - skus)->shard_id;
}

static void upgrade_reply(struct upgrade *upgrade)
{
    Souk__V1__FinalizeUpgradeResponse response =
        SOUK__V1__FINALIZE_UPGRADE_RESPONSE__INIT;
    response.previous_feature_level = upgrade->previous_level;
    response.feature_level =
        upgrade->validate_only ? upgrade->previous_level : FEATURE_LEVEL_NEWEST;
    response.newest_feature_level = FEATURE_LEVEL_NEWEST;
    if (response.feature_level != response.previous_feature_level) {
        log_event(LOG_INFO, "upgrade finalized",
                  LOG_U64("feature_level", response.feature_level));
    }
    edge_reply(&upgrade->edge, NULL, &response.base);
}

static void upgrade_refuse(struct upgrade *upgrade, uint64_t node_id, bool silent)
{
    EDGE_FAIL(&upgrade->edge, STATUS_UPGRADE_PENDING, "",
              "node %s %s, then finalize again",
              service_node_label(upgrade->edge.service, node_id).text,
              silent ? "does not respond; start it or remove it"
                     : "runs an earlier release; upgrade it");
}

static void upgrade_has_secret(struct secret_rotation *rotation)
{
    struct upgrade *upgrade = CONTAINER_OF(rotation, struct upgrade, rotation);
    upgrade->step_started_us = service_now().monotonic_us;
    upgrade_ask(upgrade, 0);
}

static void upgrade_next_step(struct upgrade *upgrade, struct moment now)
{
    const struct service *service = upgrade->edge.service;
    upgrade->step++;
    upgrade->step_started_us = now.monotonic_us;
    if (upgrade->step == upgrade_last_step(service->map) && !token_has_secret(service)) {
        upgrade->rotation.edge = &upgrade->edge;
        upgrade->rotation.done = upgrade_has_secret;
        secret_rotation_start(&upgrade->rotation);
    } else {
        upgrade_ask(upgrade, 0);
    }
}

static void upgrade_roll_called(struct confirm *roll_call)
{
    struct upgrade *upgrade = CONTAINER_OF(roll_call, struct upgrade, roll_call);
    const Souk__Internal__V1__FeatureLevelResponse *nodes = upgrade->request.response;
    for (size_t i = 0; i < nodes->n_node_ids; i++) {
        bool responded = false;
        for (uint32_t k = 0; k < roll_call->node_count; k++) {
            responded |= roll_call->node_ids[k] == nodes->node_ids[i];
        }
        if (!responded) {
            upgrade_refuse(upgrade, nodes->node_ids[i], true);
            return;
        }
    }
    if (upgrade->validate_only) {
        upgrade_reply(upgrade);
    } else {
        upgrade_next_step(upgrade, service_now());
    }
}

static void upgrade_go_on(struct upgrade *upgrade,
                          const Souk__Internal__V1__FeatureLevelResponse *shard)
{
    const struct service *service = upgrade->edge.service;
    struct moment now = service_now();
    bool last = upgrade->step == upgrade_last_step(service->map);
    bool done = upgrade->step == 0 || shard->level >= FEATURE_LEVEL_NEWEST;
    for (size_t i = 0; i < shard->n_node_ids && shard->level < FEATURE_LEVEL_NEWEST;
         i++) {
        bool silent = shard->supported_levels[i] == 0;
        if (silent && now.monotonic_us < upgrade->step_started_us + UPGRADE_SILENCE_US) {
            done = false;
        } else if (shard->supported_levels[i] < FEATURE_LEVEL_NEWEST) {
            upgrade_refuse(upgrade, shard->node_ids[i], silent);
            return;
        }
    }
    if (!done || (last && service_cluster_level(service) < FEATURE_LEVEL_NEWEST)) {
        upgrade_ask(upgrade, UPGRADE_PAUSE_US);
    } else if (upgrade->step == 0 && shard->level < FEATURE_LEVEL_NEWEST) {
        confirm_metadata(&upgrade->roll_call, &upgrade->edge,
                         upgrade->request.call.stamp.log_index, upgrade_roll_called);
    } else if (last || upgrade->validate_only) {
        upgrade_reply(upgrade);
    } else {
        upgrade_next_step(upgrade, now);
    }
}

static void upgrade_answered(struct shard_request *request)
{
    struct upgrade *upgrade = CONTAINER_OF(request, struct upgrade, request);
    const Souk__Internal__V1__FeatureLevelResponse *shard = request->response;
    uint64_t node_id = request->call.travel.sent_to;
    if (request->call.status == STATUS_CHECKSUM && node_id != 0) {
        upgrade_refuse(upgrade, node_id, false); /* it does not know the query */
    } else if (request->status != STATUS_OK) {
        edge_fail_status(&upgrade->edge, request->status);
    } else if (shard->n_supported_levels != shard->n_node_ids) {
        edge_fail_status(&upgrade->edge, STATUS_INTERNAL);
    } else {
        upgrade_go_on(upgrade, shard);
    }
}

static void upgrade_ask(struct upgrade *upgrade, uint64_t delay_us)
{
    struct shard_request *request = &upgrade->request;
    Souk__Internal__V1__FeatureLevelRequest message =
        SOUK__INTERNAL__V1__FEATURE_LEVEL_REQUEST__INIT;
    message.raise_to = upgrade->step == 0 ? 0 : FEATURE_LEVEL_NEWEST;
    shard_request_init(
        request, &upgrade->edge,
        to_shard(upgrade_shard(upgrade->edge.service->map, upgrade->step)));
    SHARD_QUERY(request, FEATURE_LEVEL, &message);
    request->delay_us = delay_us;
    shard_request_send(request, upgrade_answered);
}

RPC_INTAKE(FinalizeUpgrade, upgrade, upgrade)
{
    struct moment now = service_now();
    upgrade->validate_only = request->validate_only;
    upgrade->previous_level = service_cluster_level(service);
    upgrade->step_started_us = now.monotonic_us;
    upgrade_ask(upgrade, 0);
    return STATUS_OK;
}
