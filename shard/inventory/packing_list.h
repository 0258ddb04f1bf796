/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A packing list says which units a transfer brings. It is stored and exported as text:
 *
 *     L1:4 L2#A17 :2      4 units of lot L1, serial number A17 of lot L2, 2 units without a lot
 *     L1                  all units are of lot L1
 *
 * Space, `:`, `#` and `%` in a name are percent-encoded. Private to this directory.
 */
#ifndef SOUK_SHARD_INVENTORY_PACKING_LIST_H
#define SOUK_SHARD_INVENTORY_PACKING_LIST_H

#include "shard/base/buffer.h"
#include "shard/inventory/command.h"

struct packing_item {
    struct slice lot;
    struct slice serial; /* empty: the units have none, or it is not known */
    int64_t units;
};

struct packing_reader {
    struct slice rest;
    int64_t units; /* that no item has had; items beyond them are cut off */
    bool failed;
    uint8_t names[2][INVENTORY_REFERENCE_BYTES_MAX];
};

static inline struct packing_reader packing_open(struct slice list, int64_t units)
{
    return (struct packing_reader){.rest = list, .units = units};
}

/* False at the end. The item borrows from the reader until the next call. */
bool packing_next(struct packing_reader *reader, struct packing_item *out_item);
bool packing_valid(struct slice list);
/* Nothing, if the item has no units. */
void packing_append(struct buffer *list, const struct packing_item *item);
/* The form to store of a list of so many units: a name alone if possible. A list above `bytes_max`
 * loses its serial numbers, and then its last items. */
void packing_finish(struct buffer *list, int64_t units, size_t bytes_max);

#endif
