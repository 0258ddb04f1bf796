/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the steps of a rebuild. A step carries stored events that lie directly below their actor's
 * run, and puts them in front of it, so memory ends as a load would make it.
 *
 * Whatever could make the leader's reading stale raises the cache's version and so voids the step: an
 * erasure, an unlink, an eviction, retention, another step. Newer events and changes of consent need no
 * fence: the first stay behind the restored ones, and evidence always follows the present consent.
 */
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/base/mutant.h"
#include "shard/customer/customer_private.h"

enum {
    STEP_GAP_MS = 4, /* leaves the loop to other work */
};

enum status rebuild_request(struct customer_shard *shard)
{
    struct row_cache *cache = &shard->cache;
    if (shard->feature_level < FEATURE_LEVEL_3) {
        return STATUS_UPGRADE_PENDING;
    }
    if (eviction_has_cold(shard)) {
        eviction_fence(shard);
        cache->rebuild.requested = true;
    }
    return STATUS_OK;
}

/* How many of the pieces from `first` on are of one actor. */
static uint32_t pieces_of_actor(const struct customer_restore *restore, uint32_t first)
{
    uint32_t end = first + 1;
    while (end < restore->piece_count &&
           persona_same(restore->pieces[end].actor, restore->pieces[first].actor)) {
        end++;
    }
    return end - first;
}

/* Moves `*next` past its events, which must not begin below it. */
static bool piece_valid(const struct customer_shard *shard,
                        const struct customer_piece *piece, uint64_t *next)
{
    struct row_events_reader reader;
    struct row_event event;
    if (piece->ordinal < *next || piece->ordinal >= shard->trimmed.ordinal_base) {
        return false;
    }
    enum status status = row_events_open(&reader, piece->block);
    for (*next = piece->ordinal;
         status == STATUS_OK && (status = row_events_next(&reader, &event)) == STATUS_OK;
         ++*next) {
        if (event.log_ms < shard->trimmed.purge_before_ms ||
            event.log_ms > shard->log_ms) {
            return false;
        }
    }
    return status == STATUS_NOT_FOUND && *next > piece->ordinal;
}

static bool restore_valid(const struct customer_shard *shard,
                          const struct customer_restore *restore)
{
    const struct customer_range range = shard->options.range;
    for (uint32_t first = 0, count; first < restore->piece_count; first += count) {
        const struct hash128 actor = restore->pieces[first].actor;
        const struct customer_row *row = customer_find(shard, actor);
        uint64_t next = 0;
        count = pieces_of_actor(restore, first);
        for (uint32_t i = first; i < first + count; i++) {
            if (!piece_valid(shard, &restore->pieces[i], &next)) {
                return false;
            }
        }
        if (actor.high < range.first || actor.high > range.last ||
            (first > 0 && !customer_below(restore->pieces[first - 1].actor, actor)) ||
            next > (row != NULL && row->event_count > 0 ? row->from_ordinal
                                                        : shard->trimmed.ordinal_base)) {
            return false;
        }
    }
    return restore->rebuild.stage <= CUSTOMER_VALUES &&
           restore->rebuild.round <= UINT8_MAX && restore->cold < 1u << CUSTOMER_VALUES;
}

static void restore_piece(struct customer_shard *shard, struct customer_row *row,
                          const struct customer_piece *piece,
                          const struct left_out *later)
{
    struct row_events_reader reader;
    struct row_event stored;
    enum status status = row_events_open(&reader, piece->block);
    for (uint64_t ordinal = piece->ordinal;
         status == STATUS_OK && row_events_next(&reader, &stored) == STATUS_OK;
         ordinal++) {
        row->restored_count++;
        customer_run_load(shard, row, &stored, ordinal);
        if (stored.event.kind == CUSTOMER_EVENT_DISMISS) {
            lasting_end_if_clicked(row, &stored.event, later);
        }
    }
}

static void restore_actor(struct customer_shard *shard,
                          const struct customer_piece *pieces, uint32_t count)
{
    bool absent = customer_find(shard, pieces[0].actor) == NULL;
    struct customer_row *row = customer_find_or_add(shard, pieces[0].actor);
    struct left_out later = {0};
    if (row->left_out != NULL) {
        later.count = row->left_out->count;
        later.items =
            memory_copy(row->left_out->items, later.count * sizeof *later.items);
    }
    if (row->event_count == 0) {
        /* Not where its events end: a link's copy has been told that new ones begin here. */
        row->first_ordinal = shard->trimmed.ordinal_base;
        shard->eviction.turnover.restored++;
    }
    for (uint32_t i = 0; i < count; i++) {
        restore_piece(shard, row, &pieces[i], &later);
    }
    free(later.items);
    if (absent && row->has_events) {
        census_return(&shard->census, row->id);
    }
    row->from_ordinal = pieces[0].ordinal;
    row->whole = pieces[0].oldest;
    row->stored = true;
    eviction_mark(
        shard, row->id,
        &(const struct row_mark){row->from_ordinal, row->first_ordinal, row->last_ms});
    person_run_ends(shard, row);
    customer_touch(shard, row);
}

enum status rebuild_apply(struct customer_shard *shard,
                          const struct customer_restore *restore)
{
    struct customer_rebuild *rebuild = &shard->cache.rebuild;
    if (restore->version != shard->cache.version && !MUTANT(restore_unfenced)) {
        return STATUS_ETAG_MISMATCH;
    }
    if (shard->feature_level < FEATURE_LEVEL_3 || !restore_valid(shard, restore)) {
        return STATUS_INVALID;
    }
    eviction_fence(shard);
    for (uint32_t first = 0, count; first < restore->piece_count; first += count) {
        count = pieces_of_actor(restore, first);
        restore_actor(shard, &restore->pieces[first], count);
    }
    shard->cache.cold = restore->cold;
    *rebuild = restore->rebuild;
    shard->eviction.step_ms = shard->log_ms + STEP_GAP_MS;
    return STATUS_OK;
}
