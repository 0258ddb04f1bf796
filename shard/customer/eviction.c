/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Actors leave memory whole. Their profile stays, and their events stay in the store. One that returns
 * begins a new run at `ordinal_base`, after a gap.
 *
 * At level 2 the longest idle leave, up to a horizon, and a load keeps an actor's last run if that ends
 * at the horizon or later. Cuts fall between two log times because the order within one differs after a
 * load. From level 3 on the leader lists the actors, and a mark in the store tells a load which of an
 * actor's events are in memory. So values and weights are the leader's policy, and apply needs neither.
 */
#include "shard/customer/eviction.h"

#include <stdlib.h>

#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"

enum {
    /* Work of one step, to keep the loop responsive. */
    STEP_EVENTS_MAX = 16 * 1024,
    STEP_ACTORS_MAX = 2048,
    ACTOR_ID_BYTES = 16,
    ACTOR_WEIGHT = 700,
    EVENT_WEIGHT = 110,
    IMPORTED_ID_WEIGHT = 16,
    MARK_BYTES_ABOUT = 48,
    VALUES_ALL = (1 << CUSTOMER_VALUES) - 1,
};

/* The part of the allowance that the newest actors of a value keep against those of more value. */
static const uint64_t reserve_percent[CUSTOMER_VALUES] = {
    [CUSTOMER_VALUE_VISITOR] = 10, [CUSTOMER_VALUE_SHOPPER] = 5};

/* --- Ranking ----------------------------------------------------------------------------- */

static struct customer_row *idle_row(const struct heap_node *node)
{
    return node != NULL ? CONTAINER_OF(node, struct customer_row, idle) : NULL;
}

static bool idle_less(const struct heap_node *a, const struct heap_node *b)
{
    return CONTAINER_OF(a, const struct customer_row, idle)->last_ms <
           CONTAINER_OF(b, const struct customer_row, idle)->last_ms;
}

void eviction_init(struct eviction *eviction)
{
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        heap_init(&eviction->idle[value], idle_less);
    }
    store_batch_init(&eviction->marks);
}

void eviction_close(struct eviction *eviction)
{
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        heap_close(&eviction->idle[value]);
    }
    store_batch_close(&eviction->marks);
}

enum customer_value eviction_value_of(const struct customer_row *row,
                                      const struct customer_event *event)
{
    const uint32_t intents = 1 << CUSTOMER_EVENT_CART_ADD | 1 << CUSTOMER_EVENT_WISHLIST |
                             1 << CUSTOMER_EVENT_RATING | 1 << CUSTOMER_EVENT_RETURN |
                             1 << CUSTOMER_EVENT_CANCEL;
    if (event->kind == CUSTOMER_EVENT_PURCHASE) {
        return CUSTOMER_VALUE_BUYER;
    }
    return (intents >> event->kind & 1) != 0 || event->origin == CUSTOMER_ORIGIN_COPY ||
                   (row != NULL && row->profile != NULL)
               ? CUSTOMER_VALUE_SHOPPER
               : CUSTOMER_VALUE_VISITOR;
}

uint64_t eviction_weight(uint64_t event_count)
{
    return ACTOR_WEIGHT + EVENT_WEIGHT * (event_count < CUSTOMER_EVIDENCE_EVENTS_MAX
                                              ? event_count
                                              : CUSTOMER_EVIDENCE_EVENTS_MAX);
}

void eviction_rank(struct customer_shard *shard, struct customer_row *row,
                   const struct customer_event *event)
{
    struct eviction *eviction = &shard->eviction;
    enum customer_value value = eviction_value_of(row, event);
    uint64_t weight = eviction_weight(row->event_kept) +
                      (uint64_t)row->imported.count * IMPORTED_ID_WEIGHT;
    if (row->idle.place == 0 || value > row->value) {
        eviction_unrank(shard, row);
        row->value = (uint8_t)value;
        heap_push(&eviction->idle[value], &row->idle);
    } else {
        heap_update(&eviction->idle[row->value], &row->idle);
    }
    eviction->weights[row->value] -= row->weight;
    row->weight = weight < UINT32_MAX ? (uint32_t)weight : UINT32_MAX;
    eviction->weights[row->value] += row->weight;
}

void eviction_unrank(struct customer_shard *shard, struct customer_row *row)
{
    heap_remove(&shard->eviction.idle[row->value], &row->idle);
    shard->eviction.weights[row->value] -= row->weight;
    row->weight = 0;
}

static struct customer_row *longest_idle(const struct eviction *eviction)
{
    struct customer_row *found = NULL;
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        struct customer_row *row = idle_row(heap_peek(&eviction->idle[value]));
        if (row != NULL && (found == NULL || row->last_ms < found->last_ms)) {
            found = row;
        }
    }
    return found;
}

/* --- Plan -------------------------------------------------------------------------------- */

/* The actors of one step. They are out of their heaps until victims_close. */
struct victims {
    struct eviction *eviction;
    struct customer_row **rows;
    size_t count;
    size_t capacity;
    uint64_t work;
    int64_t before_ms; /* just after the last event of any */
};

static struct victims victims_of(const struct customer_shard *shard)
{
    return (struct victims){.eviction = (struct eviction *)(uintptr_t)&shard->eviction};
}

static void victims_add(struct victims *victims, struct customer_row *row)
{
    MEMORY_APPEND(victims->rows, victims->count, victims->capacity, row);
    victims->work += row->event_kept + 1;
    if (row->last_ms >= victims->before_ms) {
        victims->before_ms = row->last_ms + 1;
    }
    heap_remove(&victims->eviction->idle[row->value], &row->idle);
}

static void victims_close(struct victims *victims)
{
    for (size_t i = victims->count; i-- > 0;) {
        struct customer_row *row = victims->rows[i];
        heap_push(&victims->eviction->idle[row->value], &row->idle);
    }
    free(victims->rows);
}

int64_t eviction_plan_cut(const struct customer_shard *shard, uint64_t count,
                          int64_t idle_ms)
{
    struct victims victims = victims_of(shard);
    struct customer_row *row;
    while (victims.work < STEP_EVENTS_MAX &&
           (row = longest_idle(victims.eviction)) != NULL &&
           (victims.count < count || row->last_ms < idle_ms)) {
        victims_add(&victims, row);
    }
    victims_close(&victims);
    return victims.before_ms;
}

/* Weights only divide the bytes in use among actors. */
struct scale {
    uint64_t used;
    uint64_t per_mille; /* bytes of 1,000 weight; never 0 */
};

static struct scale scale_of(const struct customer_shard *shard,
                             const struct customer_allowance *allowance)
{
    uint64_t used = customer_usage(shard).evidence_bytes + allowance->index_bytes;
    uint64_t weight = 1;
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        weight += shard->eviction.weights[value];
    }
    return (struct scale){used, used * 1000 / weight + 1};
}

static uint64_t scale_bytes(struct scale scale, uint64_t weight)
{
    return weight * scale.per_mille / 1000;
}

uint64_t eviction_weight_of_bytes(const struct customer_shard *shard,
                                  const struct customer_allowance *allowance,
                                  uint64_t bytes)
{
    return shard->actors > 0 ? bytes * 1000 / scale_of(shard, allowance).per_mille
                             : bytes;
}

uint64_t eviction_room(const struct customer_shard *shard,
                       const struct customer_allowance *allowance,
                       enum customer_value value)
{
    const struct scale scale = scale_of(shard, allowance);
    uint64_t taken = scale.used, reserved = 0;
    for (unsigned lower = 0; lower < value; lower++) {
        uint64_t bytes = scale_bytes(scale, shard->eviction.weights[lower]);
        taken -= bytes < taken ? bytes : taken;
        reserved += allowance->rebuild_bytes / 100 * reserve_percent[lower];
    }
    taken += reserved;
    return allowance->rebuild_bytes > taken ? allowance->rebuild_bytes - taken : 0;
}

/* The least value that is above its reserve. If none is, the least that has actors. */
static struct customer_row *next_victim(const struct eviction *eviction,
                                        const uint64_t bytes[static CUSTOMER_VALUES],
                                        uint64_t allowed_bytes)
{
    struct customer_row *least = NULL;
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        struct customer_row *row = idle_row(heap_peek(&eviction->idle[value]));
        if (row != NULL && bytes[value] > allowed_bytes / 100 * reserve_percent[value]) {
            return row;
        }
        least = least != NULL ? least : row;
    }
    return least;
}

void customer_eviction_plan(const struct customer_shard *shard,
                            const struct customer_allowance *allowance,
                            struct arena *arena, struct customer_trim *trim)
{
    const struct scale scale = scale_of(shard, allowance);
    const uint64_t allowed = allowance->evidence_bytes;
    struct victims victims = victims_of(shard);
    uint64_t bytes[CUSTOMER_VALUES], freed = 0;
    struct customer_row *row;
    if (shard->feature_level < FEATURE_LEVEL_3 || scale.used <= allowed) {
        return;
    }
    for (unsigned value = 0; value < CUSTOMER_VALUES; value++) {
        bytes[value] = scale_bytes(scale, shard->eviction.weights[value]);
    }
    while (freed < scale.used - allowed + allowed / TRIM_SLACK_PARTS &&
           victims.work < STEP_EVENTS_MAX && victims.count < STEP_ACTORS_MAX &&
           victims.count * ACTOR_ID_BYTES < allowance->step_bytes &&
           (row = next_victim(victims.eviction, bytes, allowed)) != NULL) {
        uint64_t own = scale_bytes(scale, row->weight);
        bytes[row->value] -= own;
        freed += own;
        trim->evicted_values |= 1u << row->value;
        victims_add(&victims, row);
    }
    uint8_t *ids = arena_alloc(arena, victims.count * ACTOR_ID_BYTES + 1);
    for (size_t i = 0; i < victims.count; i++) {
        store_be64(ids + i * ACTOR_ID_BYTES, victims.rows[i]->id.high);
        store_be64(ids + i * ACTOR_ID_BYTES + 8, victims.rows[i]->id.low);
    }
    trim->evicted = slice_of(ids, victims.count * ACTOR_ID_BYTES);
    trim->evicted_before_ms = victims.before_ms;
    victims_close(&victims);
}

/* --- Apply ------------------------------------------------------------------------------- */

uint32_t eviction_cold(const struct customer_shard *shard)
{
    const struct row_trimmed *trimmed = &shard->trimmed;
    if (shard->cache.version > 0) {
        return shard->cache.cold;
    }
    return customer_has_cold(shard) &&
                   trimmed->evidence_before_ms > trimmed->purge_before_ms
               ? VALUES_ALL
               : 0;
}

bool eviction_has_cold(const struct customer_shard *shard)
{
    return eviction_cold(shard) != 0 || shard->cache.rebuild.stage != 0;
}

void eviction_fence(struct customer_shard *shard)
{
    if (shard->cache.version == 0) {
        shard->cache.cold = eviction_cold(shard);
        shard->cache.evicted_before_ms = shard->trimmed.evidence_before_ms;
    }
    shard->cache.version++;
    shard->shard_dirty = true;
}

void eviction_mark(struct customer_shard *shard, struct hash128 actor,
                   const struct row_mark *mark)
{
    struct buffer key = {0}, value = {0};
    row_key_customer(&key, ROW_MARK, actor);
    if (mark != NULL) {
        row_mark_encode(&value, mark);
        store_batch_put(&shard->eviction.marks, buffer_slice(&key), buffer_slice(&value));
    } else {
        store_batch_delete(&shard->eviction.marks, buffer_slice(&key));
    }
    shard->dirty_bytes += MARK_BYTES_ABOUT;
    buffer_close(&key);
    buffer_close(&value);
}

/* Its event ids go too, because an erasure finds them through the row. */
static void evict_with_mark(struct customer_shard *shard, struct customer_row *row,
                            uint32_t values)
{
    const uint64_t end = customer_run_end(row);
    event_ids_erase(&shard->ids, &row->ids_head);
    if (row->last_ms < shard->trimmed.purge_before_ms) {
        eviction_mark(shard, row->id, NULL); /* the horizon says enough */
        return;
    }
    eviction_mark(shard, row->id, &(const struct row_mark){end, end, row->last_ms});
    customer_raise_event_floor(shard, row->last_ms);
    shard->cache.cold |= values;
    if (row->last_ms >= shard->cache.evicted_before_ms) {
        shard->cache.evicted_before_ms = row->last_ms + 1;
    }
}

static void evict(struct customer_shard *shard, struct customer_row *row, uint32_t values)
{
    struct eviction *eviction = &shard->eviction;
    if (shard->feature_level >= FEATURE_LEVEL_3) {
        evict_with_mark(shard, row, values);
    }
    if (row->last_ms >= shard->trimmed.purge_before_ms) {
        eviction->turnover.evicted++;
        eviction->turnover.evicted_buyers += row->value == CUSTOMER_VALUE_BUYER;
    }
    if (customer_run_end(row) >= shard->trimmed.ordinal_base) {
        shard->trimmed.ordinal_base = customer_run_end(row) + 1;
    }
    if (!list_empty(&row->blocks)) {
        eviction->unstored_index = shard->index;
    }
    row->ids_head = 0;
    customer_run_clear(shard, row);
    customer_touch(shard, row);
}

void eviction_apply_cut(struct customer_shard *shard, int64_t before_ms)
{
    struct customer_row *row;
    while ((row = longest_idle(&shard->eviction)) != NULL && row->last_ms < before_ms) {
        evict(shard, row, VALUES_ALL);
    }
}

void eviction_apply_list(struct customer_shard *shard, const struct customer_trim *trim)
{
    const uint32_t values = trim->evicted_values & VALUES_ALL;
    for (size_t at = 0; at + ACTOR_ID_BYTES <= trim->evicted.size; at += ACTOR_ID_BYTES) {
        const uint8_t *id = trim->evicted.data + at;
        struct customer_row *row =
            customer_find(shard, (struct hash128){load_be64(id), load_be64(id + 8)});
        if (row != NULL && row->event_count > 0 &&
            row->last_ms < trim->evicted_before_ms) {
            evict(shard, row, values != 0 ? values : VALUES_ALL);
        }
    }
}

struct customer_turnover customer_take_turnover(struct customer_shard *shard)
{
    const struct customer_turnover turnover = shard->eviction.turnover;
    shard->eviction.turnover = (struct customer_turnover){0};
    return turnover;
}
