/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/list_check.h"

#include "shard/recommend/content.h"
#include "shard/recommend/histories.h"

enum status list_check_serve(const struct list_origin *origin,
                             const struct list_check *check, struct arena *arena,
                             struct list_reports *out)
{
    struct list_report *report = arena_alloc(arena, sizeof *report);
    uint64_t *valid_from = arena_alloc(arena, check->count * sizeof *valid_from);
    if (report == NULL || valid_from == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < check->count; i++) {
        uint64_t index = origin->histories != NULL
                             ? histories_valid_from(origin->histories, check->keys[i])
                             : content_valid_from(origin->content, check->keys[i]);
        valid_from[i] = index > origin->loaded_index ? index : origin->loaded_index;
    }
    *report = (struct list_report){origin->shard_id, origin->applied_index, valid_from,
                                   check->count};
    *out = (struct list_reports){report, 1};
    return STATUS_OK;
}

enum status list_reports_merge(const struct list_reports *parts, size_t count,
                               struct arena *arena, struct list_reports *out)
{
    size_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += parts[i].count;
    }
    struct list_report *shards = arena_alloc(arena, total * sizeof *shards);
    if (shards == NULL) {
        return STATUS_TOO_LARGE;
    }
    *out = (struct list_reports){.shards = shards};
    for (size_t i = 0; i < count; i++) {
        for (uint32_t n = 0; n < parts[i].count; n++) {
            shards[out->count++] = parts[i].shards[n];
        }
    }
    return STATUS_OK;
}
