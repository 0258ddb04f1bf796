/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the SKUs that a page of the trigger scan names: their stock and, where it matters, their holds. */
#ifndef SOUK_SERVER_SERVICE_TRIGGER_TRIGGER_ITEMS_H
#define SOUK_SERVER_SERVICE_TRIGGER_TRIGGER_ITEMS_H

#include "server/service/call/scatter.h"
#include "shard/merchandising/triggers.h"
#include "shard/query/customer_types.h"

struct trigger_items {
    /* The caller's. */
    struct scatter scatter;         /* initialized; its reset frees the results */
    struct trigger_scan_page *page; /* its subjects get what they are paying for */
    uint64_t hash_seed;
    bool rules_read_attributes;
    void (*done)(struct trigger_items *read);

    /* The results. */
    struct trigger_item
        *items;         /* of each subject in turn, as triggers_screen takes them */
    enum status status; /* not OK: some items are not known */

    /* Private. */
    uint64_t *hashes; /* of each item */
    bool *reads_held; /* likewise */
    uint32_t count;
    bool attributes;
    bool levels;     /* the second pass */
    uint32_t *asked; /* the items of this pass */
    uint32_t asked_count;
    uint32_t next;  /* the first of them in this round */
    uint32_t batch; /* how many a round asks for */
};

/* `done` runs once, on any thread. The scatter's edge sets the deadline. */
void trigger_items_read(struct trigger_items *read);

#endif
