/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/hold_earlier.h"

#include "server/service/call/service_private.h"

struct earlier_search {
    struct edge edge;
    struct scatter scatter;
    struct hold_run *run;
    uint64_t *keys;
    bool incomplete; /* a shard could not be asked */
};

static bool earlier_is_remote(const struct shard_map *map,
                              const struct inventory_command *command, uint64_t key)
{
    return shard_map_find(map, SHARD_MAP_SKU, key) !=
           shard_map_find(map, SHARD_MAP_SKU, command->identity.anchor);
}

bool hold_earlier_possible(const struct service *service,
                           const struct inventory_command *command,
                           const struct inventory_outcome *outcome)
{
    const struct inventory_hold_create *create = &command->hold_create;
    if (outcome->status == STATUS_OK || outcome->status == STATUS_QUORUM_LOST ||
        command->kind != INVENTORY_HOLD_CREATE || create->replace_count > 0) {
        return false;
    }
    const struct shard_map *map = shard_map_newest(service->map);
    for (uint32_t i = 1; i < create->line_count; i++) {
        if (earlier_is_remote(map, command,
                              hash64(create->lines[i].sku_id, map->hash_seed))) {
            return service_cluster_level(service) >= FEATURE_LEVEL_4;
        }
    }
    return false;
}

static enum status earlier_fill(struct shard_request *part, void *user)
{
    const struct earlier_search *search = user;
    struct inventory_command *asked =
        arena_copy(part->arena, &search->run->command, sizeof *asked);
    if (asked == NULL) {
        return STATUS_TOO_LARGE;
    }
    asked->identity.anchor = search->keys[part->items[0]];
    part->query = INVENTORY_READ(OUTCOME, .asked = asked);
    return STATUS_OK;
}

static void earlier_answered(struct scatter *scatter)
{
    struct earlier_search *search = CONTAINER_OF(scatter, struct earlier_search, scatter);
    struct hold_run *run = search->run;
    struct inventory_outcome *own = &run->outcome.inventory;
    bool undecided = false;
    for (unsigned p = 0; p < scatter->part_count && own->status != STATUS_OK; p++) {
        const struct shard_request *part = scatter->parts[p];
        const struct inventory_outcome *found = part->answer.inventory.outcome;
        if (part->status != STATUS_OK) {
            search->incomplete |= part->status != STATUS_NOT_FOUND;
        } else if (found->pending) {
            undecided = true;
        } else if (found->status == STATUS_OK && found->has_hold) {
            *own = *found;
            run->call.stamp = part->call.stamp;
        } else if (found->status == STATUS_REQUEST_ID_REUSED) {
            *own = *found;
        }
    }
    /* Without the silent shard, a reordered retry cannot be told from another payload. */
    undecided |= search->incomplete && own->status == STATUS_REQUEST_ID_REUSED;
    run->outcome.status = own->status;
    run->status =
        undecided && own->status != STATUS_OK ? STATUS_OUTCOME_UNKNOWN : STATUS_OK;
    run->finish(run);
}

void hold_earlier_find(struct hold_run *run)
{
    const struct inventory_hold_create *create = &run->command.hold_create;
    const struct shard_map *map = shard_map_newest(run->service->map);
    struct earlier_search *search = arena_zalloc(run->arena, sizeof *search);
    uint32_t count = 0;
    if (search == NULL) {
        run->status = STATUS_TOO_LARGE;
        run->finish(run);
        return;
    }
    const uint64_t now_us = service_now().monotonic_us;
    const uint64_t until_us = hold_flow_wait_until_us(now_us, run->deadline_us);
    const uint64_t limit_us = now_us + HOLD_FLOW_ASK_US_MAX;
    search->run = run;
    search->edge =
        (struct edge){.service = run->service,
                      .arena = run->arena,
                      .deadline_us = until_us < limit_us ? until_us : limit_us};
    scatter_init(&search->scatter, &search->edge);
    search->keys =
        arena_alloc(search->scatter.arena, create->line_count * sizeof *search->keys);
    for (uint32_t i = 1; i < create->line_count; i++) {
        const uint64_t key = hash64(create->lines[i].sku_id, map->hash_seed);
        if (service_key_is_down(run->service, key)) {
            search->incomplete = true;
        } else if (earlier_is_remote(map, &run->command, key)) {
            search->keys[count++] = key;
        }
    }
    (void)scatter_group(&search->scatter, SHARD_MAP_SKU, search->keys, count,
                        earlier_fill, search);
    scatter_run(&search->scatter, earlier_answered);
}
