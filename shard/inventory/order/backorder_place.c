/* SPDX-License-Identifier: Apache-2.0 */
/* The places of a line's units in the queue. A cart that replaces others inherits theirs, unit by unit. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

struct backorder_places backorder_places_of(const struct backorder *waiting)
{
    struct backorder_places places = {0};
    for (; waiting != NULL && places.count < waiting->place_count; places.count++) {
        places.at[places.count] = waiting->places[places.count];
    }
    return places;
}

int64_t backorder_waiting_at(const struct backorder *waiting, uint32_t place)
{
    int64_t units = waiting->units;
    for (uint32_t i = waiting->place_count - 1; i > place; i--) {
        units -= least(units, waiting->places[i].units);
    }
    return place == 0 ? units : least(units, waiting->places[place].units);
}

void backorder_locate(struct backorder *waiting)
{
    waiting->last_served =
        (struct backorder_place){waiting->places[0].sequence, INT64_MAX};
    for (uint32_t i = waiting->place_count; i-- > 0;) {
        int64_t units = backorder_waiting_at(waiting, i);
        if (units > 0) {
            waiting->next = (struct backorder_place){waiting->places[i].sequence, units};
        }
        if (i > 0 && units < waiting->places[i].units &&
            waiting->last_served.units == INT64_MAX) {
            waiting->last_served = waiting->places[i];
            waiting->last_served.units -= units;
        }
    }
}

void backorder_places_give_up(struct backorder *waiting, int64_t units)
{
    while (waiting->place_count > 1 && units > 0) {
        struct backorder_place *last = &waiting->places[waiting->place_count - 1];
        int64_t gone = least(units, last->units);
        units -= gone;
        last->units -= gone;
        waiting->place_count -= last->units == 0;
    }
}

void backorder_places_limit(struct backorder *waiting, int64_t units)
{
    uint32_t first = waiting->place_count - 1;
    while (first > 0 && (units -= waiting->places[first].units) > 0) {
        first--;
    }
    waiting->place_count -= first;
    memmove(waiting->places, waiting->places + first,
            waiting->place_count * sizeof waiting->places[0]);
    waiting->places[0].units = 0;
}

/* Appends the places of a line of so many units, each with its own. Returns their number. */
static uint32_t places_spell_out(const struct backorder *waiting, int64_t units,
                                 struct backorder_place *out)
{
    if (waiting == NULL) {
        out[0] = (struct backorder_place){.units = units};
        return 1;
    }
    for (uint32_t i = waiting->place_count; i-- > 0;) {
        out[i] = waiting->places[i];
        out[i].units = i == 0 ? units : least(units, out[i].units);
        units -= out[i].units;
    }
    return waiting->place_count;
}

static int place_order(const void *left, const void *right)
{
    const struct backorder_place *a = left, *b = right;
    return (a->sequence > b->sequence) - (a->sequence < b->sequence);
}

void backorder_places_vacate(struct level_orders *orders, const struct hold_moved *line)
{
    memory_reserve((void **)&orders->vacated, &orders->vacated_capacity,
                   orders->vacated_count + BACKORDER_PLACES_MAX, sizeof *orders->vacated);
    orders->vacated_count += places_spell_out(line->stock->waiting, line->quantity,
                                              orders->vacated + orders->vacated_count);
}

/* In the order of sequences. Units without a place join the first. */
static void places_append(struct backorder_places *places, struct backorder_place place)
{
    if (place.units <= 0 || place.sequence == 0) {
        return;
    }
    struct backorder_place *last = &places->at[places->count > 0 ? places->count - 1 : 0];
    if (places->count == 0 ||
        (last->sequence != place.sequence && places->count < BACKORDER_PLACES_MAX)) {
        places->at[places->count++] = place;
    } else {
        *last = (struct backorder_place){place.sequence,
                                         level_clip((wide)last->units + place.units)};
    }
}

bool backorder_places_join(const struct hold_moved *moved, struct backorder_places *out)
{
    struct level_orders *orders = moved->level->orders;
    const struct backorder *own = moved->stock->waiting;
    size_t vacated_count = orders != NULL ? orders->vacated_count : 0, count = 0;
    struct backorder_place *all =
        memory_alloc((vacated_count + BACKORDER_PLACES_MAX + 1) * sizeof *all);
    int64_t wanted = moved->quantity;
    bool inherits = false;
    if (vacated_count > 0) {
        qsort(orders->vacated, vacated_count, sizeof *all, place_order);
    }
    for (; count < vacated_count; count++) {
        all[count] = orders->vacated[count];
        all[count].units = least(wanted, all[count].units);
        orders->vacated[count].units -= all[count].units;
        wanted -= all[count].units;
        inherits = inherits || (all[count].sequence != 0 && all[count].units > 0);
    }
    if (own != NULL) {
        count += places_spell_out(own, backorder_line_units(own), all + count);
    }
    *out = backorder_places_of(own);
    if (own == NULL || level_rules_3(moved->level)) {
        const uint64_t now = moved->level->sku->movement_sequence;
        all[count++] = (struct backorder_place){now, wanted};
        qsort(all, count, sizeof *all, place_order);
        out->count = 0;
        for (size_t i = 0; i < count; i++) {
            places_append(out, all[i]);
        }
        if (out->count == 0) {
            out->at[out->count++].sequence = now;
        }
        out->at[0].units = 0;
    }
    free(all);
    return inherits;
}
