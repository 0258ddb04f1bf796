/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/forecast/sold_out.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/forecast/movement.h"

enum {
    CHANGES_MAX = 200000,
};

struct sold_out_place {
    struct sold_out_place *next;
    struct slice id;
    double available;
    double on_hand;
    bool sells;
    bool moved; /* its figures are the ledger's, which was read after the levels */
};

struct sold_out_change {
    int64_t time_ms;
    struct sold_out_place *place;
    double available; /* gained, as is on_hand */
    double on_hand;
};

void sold_out_init(struct sold_out *timeline, const struct supply *supply,
                   int64_t from_ms, int64_t sku_create_ms, struct arena *arena)
{
    *timeline = (struct sold_out){
        .arena = arena, .supply = supply, .from_ms = from_ms, .known_ms = sku_create_ms};
}

static struct sold_out_place *place_get(struct sold_out *timeline, struct slice id)
{
    struct sold_out_place **bucket = &timeline->places[hash64(id, 0) % SOLD_OUT_BUCKETS];
    struct sold_out_place *place = *bucket;
    while (place != NULL && !slice_equal(place->id, id)) {
        place = place->next;
    }
    if (place == NULL) {
        place = arena_alloc(timeline->arena, sizeof *place);
        *place = (struct sold_out_place){.next = *bucket,
                                         .id = arena_slice(timeline->arena, id),
                                         .sells = supply_sells(timeline->supply, id)};
        *bucket = place;
    }
    return place;
}

static void place_set(struct sold_out *timeline, struct sold_out_place *place,
                      double available, double on_hand)
{
    timeline->stocked -= place->sells && place->available > 0;
    timeline->stocked += place->sells && available > 0;
    timeline->available +=
        place->sells ? fmax(available, 0) - fmax(place->available, 0) : 0;
    place->available = available;
    place->on_hand = on_hand;
}

void sold_out_level(struct sold_out *timeline, const struct inventory_level *level)
{
    place_set(timeline, place_get(timeline, level->location_id), (double)level->available,
              (double)level->buckets[STOCK_BUCKET_ON_HAND]);
}

static void timeline_add(struct sold_out *timeline,
                         const struct inventory_movement *movement, struct slice id,
                         const int64_t before[STOCK_BUCKET_COUNT],
                         const int64_t after[STOCK_BUCKET_COUNT])
{
    struct demand_change change;
    if (id.size == 0 || !movement_change(movement, id, &change)) {
        return;
    }
    struct sold_out_place *place = place_get(timeline, id);
    if (!place->moved) {
        place->moved = true;
        place_set(timeline, place, change.available_after,
                  (double)after[STOCK_BUCKET_ON_HAND]);
    }
    if (timeline->count == timeline->capacity) {
        timeline->capacity = 2 * timeline->capacity + 16;
        void *grown =
            arena_alloc(timeline->arena, timeline->capacity * sizeof *timeline->changes);
        if (timeline->count > 0) {
            memcpy(grown, timeline->changes, timeline->count * sizeof *timeline->changes);
        }
        timeline->changes = grown;
    }
    timeline->changes[timeline->count++] = (struct sold_out_change){
        change.time_ms, place, change.available_after - change.available_before,
        (double)(after[STOCK_BUCKET_ON_HAND] - before[STOCK_BUCKET_ON_HAND])};
}

bool sold_out_add(struct sold_out *timeline, const struct inventory_movement *movement)
{
    int64_t time_ms = movement_time_ms(movement);
    if (timeline->count >= CHANGES_MAX) {
        timeline->known_ms = movement->log_ms;
        return false;
    }
    timeline->known_ms = time_ms < timeline->known_ms ? time_ms : timeline->known_ms;
    timeline_add(timeline, movement, movement->location_id, movement->before,
                 movement->after);
    timeline_add(timeline, movement, movement->to.location_id, movement->to.before,
                 movement->to.after);
    return movement->log_ms >= timeline->from_ms;
}

static int change_newer(const void *left, const void *right)
{
    int64_t a = ((const struct sold_out_change *)left)->time_ms;
    int64_t b = ((const struct sold_out_change *)right)->time_ms;
    return (a < b) - (a > b);
}

bool sold_out_short_at(struct sold_out *timeline, int64_t time_ms, int64_t units)
{
    if (!timeline->sorted && timeline->count > 0) {
        qsort(timeline->changes, timeline->count, sizeof *timeline->changes,
              change_newer);
    }
    timeline->sorted = true;
    for (; timeline->undone < timeline->count &&
           timeline->changes[timeline->undone].time_ms > time_ms;
         timeline->undone++) {
        const struct sold_out_change *change = &timeline->changes[timeline->undone];
        struct sold_out_place *place = change->place;
        timeline->negative -= place->on_hand < 0;
        place_set(timeline, place, place->available - change->available,
                  place->on_hand - change->on_hand);
        timeline->negative += place->on_hand < 0;
    }
    bool lacks =
        timeline->stocked == 0 || (units > 1 && timeline->available < (double)units);
    /* A SKU that has never had stock was sold out even before Souk knew it. */
    return lacks && timeline->negative == 0 &&
           (timeline->count == 0 || time_ms >= timeline->known_ms);
}

bool sold_out_at(struct sold_out *timeline, int64_t time_ms)
{
    return sold_out_short_at(timeline, time_ms, 1);
}
