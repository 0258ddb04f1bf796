/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/service_state.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "server/runtime/system_clock.h"
#include "server/service/pseudonym.h"
#include "shard/backup/backup_format.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/identifier.h"
#include "shard/inventory/command.h"

enum {
    SERVICE_NONCES = 32, /* drawn from the system at once, per thread */
};

struct service *service_newest(struct service *service)
{
    for (struct service *newer; (newer = atomic_load(&service->newer)) != NULL;) {
        service = newer;
    }
    return service;
}

void service_pseudonym_id(const struct service *service,
                          uint8_t out_id[SERVICE_CLUSTER_ID_BYTES])
{
    memcpy(out_id, service->options.cluster_id, SERVICE_CLUSTER_ID_BYTES);
    store_le64(out_id, load_le64(out_id) ^ service->options.pseudonym_mask);
}

uint32_t service_store_id(const struct service *service)
{
    struct backup_header header = {0};
    service_pseudonym_id(service, header.pseudonym_id);
    return backup_header_store(&header);
}

uint64_t service_timeline(const struct service *service)
{
    return service->options.pseudonym_mask != 0 ? backup_timeline(service->cluster_id)
                                                : 0;
}

void service_make_pseudonym_key(struct service *service)
{
    uint8_t id[SERVICE_CLUSTER_ID_BYTES];
    service_pseudonym_id(service, id);
    pseudonym_key_init(&service->pseudonym_key, &service->options.secrets.pseudonym, id,
                       service->map->hash_seed);
}

struct hash128 service_pseudonym(const struct service *service, enum service_actor kind,
                                 struct slice id)
{
    uint8_t digest[MAC_BYTES];
    mac_compute(&service->pseudonym_key, (uint8_t)kind, id, digest);
    return (struct hash128){.high = load_be64(digest), .low = load_be64(digest + 8)};
}

void service_seal(const struct service *service, uint64_t hash, uint8_t *bytes,
                  size_t size)
{
    pseudonym_seal(&service->pseudonym_key, hash, bytes, size);
}

uint64_t service_nonce(void)
{
    static _Thread_local uint64_t nonces[SERVICE_NONCES];
    static _Thread_local unsigned left;
    if (left == 0) {
        ssize_t size = getrandom(nonces, sizeof nonces, 0);
        ASSERT(size == (ssize_t)sizeof nonces);
        left = SERVICE_NONCES;
    }
    return nonces[--left];
}

struct moment service_now(void)
{
    return system_clock_cluster_now();
}

uint32_t service_cluster_level(const struct service *service)
{
    return runtime_cluster_level(service->runtime);
}

enum status service_require_level(const struct service *service, uint32_t level,
                                  const char *feature, struct problem *problem)
{
    uint32_t current = service_cluster_level(service);
    if (current >= level) {
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_UPGRADE_PENDING, "",
                       "%s needs feature level %u, and the cluster is at level %u; "
                       "upgrade every node, then run souk cluster finalize",
                       feature, level, current);
}

enum status service_check_command(const struct service *service,
                                  const struct inventory_command *command,
                                  struct problem *problem)
{
    char feature[sizeof problem->message];
    if (inventory_command_check_at(command, service_cluster_level(service), problem) ==
        STATUS_OK) {
        return STATUS_OK;
    }
    snprintf(feature, sizeof feature, "this value of %s", problem->field);
    TRY(inventory_command_check(command, problem));
    uint32_t level = FEATURE_LEVEL_2;
    while (level < FEATURE_LEVEL_NEWEST &&
           inventory_command_check_at(command, level, problem) != STATUS_OK) {
        level++;
    }
    return service_require_level(service, level, feature, problem);
}

enum status service_require_id(const struct service *service, const char *field,
                               struct slice id, struct problem *problem)
{
    char feature[sizeof problem->message];
    if (service_cluster_level(service) >= FEATURE_LEVEL_2 || id.size == 0 ||
        identifier_plain(id)) {
        return STATUS_OK;
    }
    snprintf(feature, sizeof feature, "this value of %s", field);
    return service_require_level(service, FEATURE_LEVEL_2, feature, problem);
}

bool service_key_is_down(const struct service *service, uint64_t sku_hash)
{
    unsigned place = shard_map_find(service->map, SHARD_MAP_SKU, sku_hash);
    return runtime_shard_is_down(
        service->runtime, shard_map_range(service->map, SHARD_MAP_SKU, place)->shard_id);
}

bool service_sku_is_down(const struct service *service, struct slice sku_id)
{
    return runtime_has_outage(service->runtime) &&
           service_key_is_down(service, hash64(sku_id, service->map->hash_seed));
}
