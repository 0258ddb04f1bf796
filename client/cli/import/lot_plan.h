/* SPDX-License-Identifier: Apache-2.0 */
/* Predicts what a stock file makes of the lots of one level, for previews and undo files. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_LOT_PLAN_H
#define SOUK_CLIENT_CLI_IMPORT_LOT_PLAN_H

#include "client/cli/import/change.h"
#include "shard/base/arena.h"

enum {
    LOT_PLAN_ROWS_MAX = 20000, /* of a level, as in the server */
};

/* Unlike buckets, these do not include each other. */
enum lot_state {
    LOT_SELLABLE,
    LOT_DAMAGED,
    LOT_BLOCKED,
    LOT_INCOMING,
    LOT_STATES
};

/* A lot or a serial number, in the file, the store or both. */
struct lot_entry {
    struct lot_entry *next;
    const char *lot;
    const char *serial;
    bool blocked;
    int64_t expire_ms;
    int64_t stored[LOT_STATES];
    int64_t wanted[LOT_STATES];
};

struct lot_plan {
    struct lot_plan *next;
    struct souk_import_stock stock;
    struct lot_entry unnamed; /* heads the list of lots */
    struct lot_entry *serials;
    size_t stored_serials;
    bool by_lot;                    /* the file names lots or serial numbers */
    struct souk_import_lot *stated; /* those, as they are sent */
    size_t stated_count;
    const char *refusal; /* may be NULL */
};

/* Adds the buckets of a record to `units`. */
void lot_units_add(int64_t units[LOT_STATES], const struct souk_import_lot *lot);
int64_t lot_units_on_hand(const int64_t units[LOT_STATES]);
/* Keeps the first refusal. */
void lot_plan_refuse(struct lot_plan *plan, struct arena *arena, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Completes the wanted units and the level's buckets. */
void lot_plan_stock(struct lot_plan *plan, struct arena *arena, int64_t now_ms);
/* Adds `lots` to the level's change if any of them differ, and `irreversible` if no undo can restore them. */
void lot_plan_describe(const struct lot_plan *plan, const struct souk_import_row *record,
                       const struct souk_stock_level *level, struct change *change);

#endif
