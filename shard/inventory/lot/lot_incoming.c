/* SPDX-License-Identifier: Apache-2.0 */
/* The incoming units of a level that none of its deliveries lists. */
#include <stdlib.h>

#include "shard/inventory/lot/lot_private.h"
#include "shard/inventory/packing_list.h"

/* Sets the `listed` marks of the place's lots and serial numbers, or clears them. */
static void incoming_mark(const struct lot_place *place, bool set)
{
    const struct inventory *inventory = place->level->location->inventory;
    const struct delivery_span span = delivery_span(inventory, place->level);
    for (size_t i = 0; i < span.count; i++) {
        const struct delivery_row *row = span.rows[i];
        struct packing_reader reader = packing_open(row->origin.lot, delivery_open(row));
        struct lot *unnamed = lot_find(place, slice_of(NULL, 0));
        if (!row->origin.transfer && unnamed != NULL) {
            unnamed->listed = set ? unnamed->listed + delivery_open(row) : 0;
        }
        for (struct packing_item item; packing_next(&reader, &item);) {
            struct lot *lot = lot_find(place, item.lot);
            struct lot_serial *serial =
                item.serial.size > 0
                    ? lot_serial_find(inventory, place->book, item.serial)
                    : NULL;
            if (serial != NULL) {
                serial->listed = set;
            } else if (lot != NULL && item.serial.size == 0) {
                lot->listed = set ? lot->listed + item.units : 0;
            }
        }
    }
}

static int name_order(const void *left, const void *right)
{
    return slice_compare(*(const struct slice *)left, *(const struct slice *)right);
}

struct unlisted {
    struct buffer *list;
    int64_t units;     /* still to find */
    bool with_serials; /* or else as units of their lot */
};

static void unlisted_add(struct unlisted *found, struct packing_item item)
{
    item.units = item.units < found->units ? item.units : found->units;
    if (item.units > 0) {
        packing_append(found->list, &item);
        found->units -= item.units;
    }
}

/* Units that are listed by their lot alone are its anonymous ones, and then its lowest serial numbers. */
static void unlisted_add_lot(struct unlisted *found, const struct lot *lot)
{
    const struct heap none = {0};
    const struct heap *heap =
        lot->serials != NULL ? &lot->serials[STOCK_BUCKET_INCOMING] : &none;
    struct slice *names = memory_alloc((heap->count + 1) * sizeof *names);
    int64_t anonymous = lot_anonymous(lot, STOCK_BUCKET_INCOMING) - lot->listed;
    int64_t count = 0;
    for (size_t i = 0; i < heap->count; i++) {
        const struct lot_serial *serial =
            CONTAINER_OF(heap->nodes[i], const struct lot_serial, in_lot);
        names[count] = serial->node.id;
        count += !serial->listed;
    }
    if (lot->name.size > 0) {
        int64_t units = anonymous + (found->with_serials ? 0 : count);
        unlisted_add(found, (struct packing_item){.lot = lot->name, .units = units});
    }
    qsort(names, (size_t)count, sizeof *names, name_order);
    for (int64_t i = anonymous < 0 ? -anonymous : 0; found->with_serials && i < count;
         i++) {
        unlisted_add(found, (struct packing_item){lot->name, names[i], 1});
    }
    free(names);
}

int64_t lots_list_unlisted(const struct level_row *level, int64_t units,
                           enum lots_unlisted which, struct buffer *list)
{
    const struct inventory *inventory = level->location->inventory;
    const struct lot_place *place =
        level->sku->lots != SKU_LOTS_NONE
            ? lot_place_find(inventory, lot_book(inventory, level->sku),
                             level->location->node.id)
            : NULL;
    struct unlisted found = {list, units, which != LOTS_UNLISTED_BY_LOT};
    if (place == NULL) {
        return 0;
    }
    incoming_mark(place, true);
    const struct lot *unnamed = lot_find(place, slice_of(NULL, 0));
    if (which == LOTS_UNLISTED_UNNAMED && unnamed != NULL) {
        int64_t spare = lot_anonymous(unnamed, STOCK_BUCKET_INCOMING) - unnamed->listed;
        unlisted_add(&found, (struct packing_item){.units = spare});
    }
    for (size_t i = 0;
         which != LOTS_UNLISTED_UNNAMED && i < place->count && found.units > 0; i++) {
        unlisted_add_lot(&found, place->lots[i]);
    }
    incoming_mark(place, false);
    return units - found.units;
}
