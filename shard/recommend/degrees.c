/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/degrees.h"

#include <math.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/hash_table.h"
#include "shard/base/memory.h"
#include "shard/recommend/degree_rows.h"
#include "shard/recommend/degree_vector.h"
#include "shard/recommend/degrees_private.h"

enum {
    LOGS_KEPT = 256,
    PLACES_MIN = 8,
    /* The writer lets go of the lock after so many changes, so that other loops never wait long. */
    CHANGES_PER_LOCK = 4096,
};

struct degree_place {
    uint64_t place;
    _Atomic(struct degree_rows *) rows;
    _Atomic(uint64_t) stamp;
    _Atomic(size_t) count; /* of items that do not count 0 */
};

/* Open addressing, at most half full. Empty places leave when it is rebuilt. */
struct degree_places {
    size_t capacity; /* a power of two */
    size_t used;
    _Atomic(struct degree_place *) slots[];
};

/* Only the thread that applies the shard's deltas uses it. */
struct degree_shard {
    uint64_t version;
    struct degree_vector vector;
};

struct degree_shard_slot {
    uint64_t key; /* the shard's id plus 1 */
    struct degree_shard *shard;
};

struct degree_counts {
    struct degree_place everywhere; /* place 0 */
    _Atomic(struct degree_places *) places;
    _Atomic(int64_t) total;
    _Atomic(size_t) sum_bytes;
    _Atomic(size_t) vector_bytes;
    double logs[LOGS_KEPT];
    struct degree_threads *threads; /* may be NULL; its lock guards what follows */
    uint64_t changes;
    struct hash_table shards;
    unsigned tables;
};

static void counts_lock(struct degree_counts *counts, bool held)
{
    if (counts->threads != NULL) {
        counts->threads->lock(counts->threads, held);
    }
}

static void counts_retire(struct degree_counts *counts, void *block, size_t bytes)
{
    counts->sum_bytes -= bytes;
    if (counts->threads != NULL) {
        counts->threads->retire(counts->threads, block);
    } else {
        free(block);
    }
}

/* --- Places ---------------------------------------------------------------------------- */

static size_t places_bytes(size_t capacity)
{
    return sizeof(struct degree_places) + capacity * sizeof(void *);
}

static struct degree_places *places_new(struct degree_counts *counts, size_t capacity)
{
    struct degree_places *places = memory_zalloc(places_bytes(capacity));
    places->capacity = capacity;
    counts->sum_bytes += places_bytes(capacity);
    return places;
}

/* The place's slot, or the free one that it would take. */
static size_t places_slot(const struct degree_places *places, uint64_t place,
                          struct degree_place **out_found)
{
    for (size_t at = hash_mix(place);; at++) {
        *out_found = places->slots[at & (places->capacity - 1)];
        if (*out_found == NULL || (*out_found)->place == place) {
            return at & (places->capacity - 1);
        }
    }
}

static void places_insert(struct degree_places *places, struct degree_place *place)
{
    struct degree_place *found;
    places->slots[places_slot(places, place->place, &found)] = place;
    places->used++;
}

static struct degree_place *place_find(struct degree_counts *counts, uint64_t place)
{
    struct degree_place *found = &counts->everywhere;
    if (place != 0) {
        (void)places_slot(counts->places, place, &found);
    }
    return found;
}

static void place_init(struct degree_counts *counts, struct degree_place *place)
{
    place->rows = degree_rows_rebuild(NULL, 1);
    counts->sum_bytes += degree_rows_bytes(place->rows);
}

static void places_rebuild(struct degree_counts *counts)
{
    struct degree_places *old = counts->places;
    size_t kept = 0, capacity = PLACES_MIN;
    for (size_t i = 0; i < old->capacity; i++) {
        kept += old->slots[i] != NULL && old->slots[i]->count > 0;
    }
    while (capacity < 4 * kept) {
        capacity *= 2;
    }
    struct degree_places *made = places_new(counts, capacity);
    for (size_t i = 0; i < old->capacity; i++) {
        if (old->slots[i] != NULL && old->slots[i]->count > 0) {
            places_insert(made, old->slots[i]);
        }
    }
    counts->places = made;
    for (size_t i = 0; i < old->capacity; i++) {
        struct degree_place *place = old->slots[i];
        if (place != NULL && place->count == 0) {
            counts_retire(counts, place->rows, degree_rows_bytes(place->rows));
            counts_retire(counts, place, sizeof *place);
        }
    }
    counts_retire(counts, old, places_bytes(old->capacity));
}

static struct degree_place *place_find_or_add(struct degree_counts *counts, uint64_t id)
{
    struct degree_place *place = place_find(counts, id);
    if (place != NULL) {
        return place;
    }
    if (2 * counts->places->used >= counts->places->capacity) {
        places_rebuild(counts);
    }
    place = memory_zalloc(sizeof *place);
    place->place = id;
    counts->sum_bytes += sizeof *place;
    place_init(counts, place);
    places_insert(counts->places, place);
    return place;
}

static void place_rebuild(struct degree_counts *counts, struct degree_place *place)
{
    struct degree_rows *old = place->rows;
    place->rows = degree_rows_rebuild(old, 1);
    counts->sum_bytes += degree_rows_bytes(place->rows);
    counts_retire(counts, old, degree_rows_bytes(old));
}

/* --- The sum --------------------------------------------------------------------------- */

static void sum_add_item(struct degree_counts *counts,
                         const struct degree_change *changes, size_t count)
{
    struct degree_place *place = place_find_or_add(counts, changes->place);
    struct degree_row row = degree_rows_get(place->rows, changes->sku_hash);
    bool was_counted = row.sessions != 0;
    for (size_t i = 0; i < count; i++) {
        degree_row_add(&row, changes[i].period, changes[i].change);
        atomic_store_explicit(&counts->total, counts->total + changes[i].change,
                              memory_order_relaxed);
    }
    while (!degree_rows_put(place->rows, &row)) {
        place_rebuild(counts, place);
    }
    atomic_store_explicit(&place->count, place->count + (row.sessions != 0) - was_counted,
                          memory_order_relaxed);
    if (place->rows->capacity / 8 > place->count + 1) {
        place_rebuild(counts, place);
    }
    atomic_store_explicit(&place->stamp, ++counts->changes, memory_order_release);
}

static void sum_add(struct degree_counts *counts, const struct degree_change *changes,
                    size_t count)
{
    for (size_t at = 0; at < count;) {
        counts_lock(counts, true);
        for (size_t end = at + CHANGES_PER_LOCK, run; at < count && at < end; at += run) {
            run = degree_changes_of_item(&changes[at], count - at);
            sum_add_item(counts, &changes[at], run);
        }
        counts_lock(counts, false);
    }
}

/* --- Tables and shards ----------------------------------------------------------------- */

struct degree_table *degree_table_new(void)
{
    struct degree_counts *counts = memory_zalloc(sizeof *counts);
    place_init(counts, &counts->everywhere);
    counts->places = places_new(counts, PLACES_MIN);
    for (unsigned i = 2; i < LOGS_KEPT; i++) {
        counts->logs[i] = log(i);
    }
    return degree_table_share(&(struct degree_table){.counts = counts});
}

struct degree_table *degree_table_share(struct degree_table *table)
{
    struct degree_table *other = memory_zalloc(sizeof *other);
    other->counts = table->counts;
    other->counts->tables++;
    return other;
}

void degree_table_set_threads(struct degree_table *table, struct degree_threads *threads)
{
    table->counts->threads = threads;
}

static void counts_free(struct degree_counts *counts)
{
    struct degree_shard_slot *shards = counts->shards.slots;
    struct degree_places *places = counts->places;
    for (size_t i = 0; i < counts->shards.capacity; i++) {
        if (shards[i].shard != NULL) {
            degree_vector_close(&shards[i].shard->vector);
            free(shards[i].shard);
        }
    }
    for (size_t i = 0; i < places->capacity; i++) {
        if (places->slots[i] != NULL) {
            free(places->slots[i]->rows);
            free(places->slots[i]);
        }
    }
    hash_table_close(&counts->shards);
    free(counts->everywhere.rows);
    free(places);
    free(counts);
}

void degree_table_free(struct degree_table *table)
{
    if (table == NULL) {
        return;
    }
    if (--table->counts->tables == 0) {
        counts_free(table->counts);
    }
    free(table->popular.items);
    free(table);
}

/* NULL: it is unknown and not to be added, or there are too many. */
static struct degree_shard *counts_shard(struct degree_counts *counts, uint64_t shard_id,
                                         bool add)
{
    counts_lock(counts, true);
    struct degree_shard_slot *slot =
        hash_table_find(&counts->shards, sizeof *slot, shard_id + 1);
    if (slot == NULL && add && counts->shards.count < DEGREE_SHARDS_MAX) {
        slot = hash_table_add(&counts->shards, sizeof *slot, shard_id + 1);
        slot->shard = memory_zalloc(sizeof *slot->shard);
    }
    struct degree_shard *shard = slot != NULL ? slot->shard : NULL;
    counts_lock(counts, false);
    return shard;
}

/* Only the differences reach the sum, so that other threads never see the shard as missing. */
static void shard_replace(struct degree_counts *counts, struct degree_shard *shard,
                          const struct degree_delta *delta)
{
    struct degree_log log = {0};
    for (size_t i = 0; i < delta->change_count; i++) {
        degree_log_append(&log, &delta->changes[i]);
    }
    degree_vector_note(&shard->vector, -1, &log);
    degree_log_combine(&log);
    sum_add(counts, log.changes, log.count);
    degree_log_close(&log);
    degree_vector_close(&shard->vector);
}

enum status degree_table_apply(struct degree_table *table, uint64_t shard_id,
                               const struct degree_delta *delta)
{
    struct degree_counts *counts = table->counts;
    bool starts = delta->whole || delta->from_version == 0;
    struct degree_shard *shard = counts_shard(counts, shard_id, starts);
    if (shard == NULL) {
        return starts ? STATUS_QUANTITY_LIMIT : STATUS_SEQUENCE_GAP;
    }
    if (!delta->whole && shard->version != delta->from_version) {
        return STATUS_SEQUENCE_GAP;
    }
    size_t bytes_before = shard->vector.bytes;
    if (delta->whole && bytes_before > 0) {
        shard_replace(counts, shard, delta);
    } else {
        sum_add(counts, delta->changes, delta->change_count);
    }
    degree_vector_add(&shard->vector, delta->changes, delta->change_count);
    counts->vector_bytes += shard->vector.bytes - bytes_before;
    shard->version = delta->version;
    return STATUS_OK;
}

void degree_table_drop(struct degree_table *table, uint64_t shard_id)
{
    if (counts_shard(table->counts, shard_id, false) != NULL) {
        enum status status =
            degree_table_apply(table, shard_id, &(struct degree_delta){.whole = true});
        ASSERT(status == STATUS_OK);
    }
}

void degree_table_export(const struct degree_table *table, uint64_t shard_id,
                         struct degree_delta *out_delta)
{
    const struct degree_shard *shard = counts_shard(table->counts, shard_id, false);
    struct degree_log log = {0};
    if (shard != NULL) {
        degree_vector_note(&shard->vector, 1, &log);
    }
    degree_log_take(&log, shard != NULL ? shard->version : 0, out_delta);
    degree_log_close(&log);
}

uint64_t degree_table_version(const struct degree_table *table, uint64_t shard_id)
{
    const struct degree_shard *shard = counts_shard(table->counts, shard_id, false);
    return shard != NULL ? shard->version : 0;
}

uint64_t degree_table_bytes(const struct degree_table *table)
{
    return sizeof *table->counts + table->counts->sum_bytes + table->counts->vector_bytes;
}

uint64_t degree_table_shard_bytes(const struct degree_table *table, uint64_t shard_id)
{
    const struct degree_shard *shard = counts_shard(table->counts, shard_id, false);
    if (shard == NULL || shard->vector.bytes == 0) {
        return 0;
    }
    double part = (double)shard->vector.bytes / (double)table->counts->vector_bytes;
    return (uint64_t)(part * (double)degree_table_bytes(table));
}

/* --- Reads ----------------------------------------------------------------------------- */

struct degree_row degree_table_row(const struct degree_table *table, uint64_t place,
                                   uint64_t sku_hash)
{
    const struct degree_place *found = place_find(table->counts, place);
    return found != NULL ? degree_rows_get(found->rows, sku_hash)
                         : (struct degree_row){.sku_hash = sku_hash};
}

void degree_table_scan(const struct degree_table *table, uint64_t place,
                       degree_visit *visit, void *context)
{
    const struct degree_place *found = place_find(table->counts, place);
    if (found != NULL) {
        degree_rows_scan(found->rows, visit, context);
    }
}

size_t degree_table_count(const struct degree_table *table, uint64_t place)
{
    const struct degree_place *found = place_find(table->counts, place);
    return found != NULL ? found->count : 0;
}

uint64_t degree_table_stamp(const struct degree_table *table, uint64_t place)
{
    const struct degree_place *found = place_find(table->counts, place);
    return found != NULL ? found->stamp : 0;
}

int64_t degree_table_items_at(const struct degree_table *table, uint64_t place,
                              uint64_t sku_hash)
{
    const struct degree_place *found = place_find(table->counts, place);
    return found != NULL ? degree_rows_sessions(found->rows, sku_hash) : 0;
}

int64_t degree_table_items(const struct degree_table *table, uint64_t sku_hash)
{
    return degree_rows_sessions(table->counts->everywhere.rows, sku_hash);
}

void degree_table_items_many(const struct degree_table *table, const uint64_t *sku_hashes,
                             uint32_t count, int64_t *out_items)
{
    const struct degree_rows *rows = table->counts->everywhere.rows;
    for (uint32_t i = 0; i < count; i++) {
        memory_prefetch(&rows->slots[degree_rows_home(rows, sku_hashes[i])]);
    }
    for (uint32_t i = 0; i < count; i++) {
        out_items[i] = degree_rows_sessions(rows, sku_hashes[i]);
    }
}

double degree_table_log_of(const struct degree_table *table, int64_t sessions)
{
    return sessions < LOGS_KEPT ? table->counts->logs[sessions > 0 ? sessions : 0]
                                : log((double)sessions);
}

void degree_table_prefetch(const struct degree_table *table, uint64_t sku_hash)
{
    const struct degree_rows *rows = table->counts->everywhere.rows;
    memory_prefetch(&rows->slots[degree_rows_home(rows, sku_hash)]);
}

int64_t degree_table_total(const struct degree_table *table)
{
    return table->counts->total;
}
