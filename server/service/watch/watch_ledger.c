/* SPDX-License-Identifier: Apache-2.0 */
/* What watches of stock and of holds share. Both follow the ledgers of SKU shards. */
#include "server/service/convert/refusal.h"
#include "server/service/watch/watch_private.h"

struct watch_part *watch_ledger_add(struct watch *watch, unsigned shard)
{
    const struct shard_map *map = watch->service->map;
    if (watch->parts == NULL) {
        watch_parts_init(watch, shard_map_count(map, SHARD_MAP_SKU));
    }
    return watch_part_add(watch, shard_map_range(map, SHARD_MAP_SKU, shard)->shard_id);
}

/* A child continues its parent's log and reads its own keys from it, so a place in any ancestor
 * is a place in the child. */
static const struct ledger_position *
watch_find_place(const struct shard_map *map, uint64_t shard_id,
                 const struct ledger_position *places, unsigned count)
{
    for (; shard_id != 0; shard_id = shard_map_parent(map, shard_id)) {
        for (unsigned i = 0; i < count; i++) {
            if (places[i].shard_id == shard_id) {
                return &places[i];
            }
        }
    }
    return NULL;
}

/* Children get the next ids, so the newest shard of a map has its highest. */
static bool watch_token_is_newer(const struct shard_map *map,
                                 const struct ledger_position *places, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (!shard_map_names(map, places[i].shard_id) &&
            places[i].shard_id >= map->parent_count) {
            return true;
        }
    }
    return false;
}

enum status watch_ledger_resume(struct watch *watch, const char *token,
                                struct problem *problem)
{
    const struct ledger_position *places;
    unsigned count;
    watch->parts_unready = watch->part_count;
    for (unsigned p = 0; p < watch->part_count; p++) {
        watch->parts[p]->phase = watch->changes_only ? WATCH_TAIL : WATCH_SNAPSHOT;
    }
    if (token[0] == '\0') {
        return STATUS_OK;
    }
    TRY(watch_read_token(watch, token, &places, &count, problem));
    for (unsigned p = 0; p < watch->part_count; p++) {
        struct watch_part *part = watch->parts[p];
        const struct ledger_position *place =
            watch_find_place(watch->service->map, part->shard_id, places, count);
        if (place == NULL && watch_token_is_newer(watch->service->map, places, count)) {
            return problem_set(
                problem, STATUS_SHARD_MOVING, "resume_token",
                "this node is still splitting a shard of the token; try again");
        }
        if (place == NULL) {
            return problem_set(problem, STATUS_BAD_TOKEN, "resume_token",
                               "the token does not cover this filter; resume with the "
                               "original filter or a narrower one");
        }
        part->phase = WATCH_CHANGES;
        part->next = watch->places[p] =
            (struct ledger_position){part->shard_id, place->index, place->sub};
    }
    watch->parts_unready = 0;
    return STATUS_OK;
}

void watch_ledger_query(struct watch_part *part, struct inventory_query query)
{
    if (part->phase == WATCH_SNAPSHOT) {
        query.page_token = buffer_slice(&part->list_next);
    } else {
        query.from = part->next;
        query.from.index = part->phase == WATCH_TAIL ? WATCH_FROM_END : query.from.index;
        query.keep_ms = part->watch->service->settings->watch_keep_s * 1000;
    }
    part->request.query.kind = REPLICA_QUERY_INVENTORY;
    part->request.query.inventory = query;
}

bool watch_ledger_read(struct watch_part *part, struct watch_step *out,
                       struct problem *problem)
{
    const struct inventory_answer *answer = &part->request.answer.inventory;
    enum status status = part->request.status;
    uint64_t end = part->request.call.stamp.log_index + 1;
    if (status == STATUS_RESUME_POINT_COMPACTED) {
        part->watch->places[part->place] = answer->next;
        problem_set(
            problem, status, "resume_token",
            "older than the setting watch_keep_s allows; resume from oldest_token, "
            "or start with a snapshot");
    } else if (status == STATUS_NOT_FOUND && answer->missing_count > 0) {
        (void)refusal_missing(problem, "location_ids", "location", answer->missing[0],
                              "UpsertLocation");
    } else if (status != STATUS_OK && status != STATUS_OVERLOADED &&
               status != STATUS_SHARD_MOVING) {
        check_failed(problem, "", status);
    } else if (status == STATUS_OK && part->next.index > end) {
        problem_set(problem, STATUS_BAD_TOKEN, "resume_token",
                    "ahead of what this cluster has; begin with a snapshot");
    }
    out->more = part->phase == WATCH_CHANGES && answer->next.index != 0;
    out->next =
        out->more ? answer->next : (struct ledger_position){part->shard_id, end, 0};
    return status == STATUS_OK && problem->status == STATUS_OK;
}

bool watch_ledger_list_over(struct watch_part *part)
{
    buffer_clear(&part->list_next);
    buffer_append_slice(&part->list_next, part->request.answer.inventory.next_page_token);
    return part->list_next.size == 0;
}
