/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bounds the work that one loop has under way, and queues the rest first come, first served.
 * Tickets are part of the requests, whose number admission control bounds.
 *
 * Pure. Owner: one loop.
 */
#ifndef SOUK_SERVER_COORDINATOR_GATE_H
#define SOUK_SERVER_COORDINATOR_GATE_H

#include <stdbool.h>

#include "shard/base/list.h"

/* All zero: outside the gate. */
struct gate_ticket {
    struct list link;
    unsigned weight;
    bool waits;
    bool admitted;
};

struct gate {
    struct list waiting;
    unsigned capacity;
    unsigned
        load; /* the weight of the admitted tickets; the last may exceed the capacity */
};

void gate_init(struct gate *gate, unsigned capacity);
/* True if the ticket is admitted; otherwise it waits. May be repeated. */
bool gate_enter(struct gate *gate, struct gate_ticket *ticket, unsigned weight);
/* Changes what an admitted ticket weighs, whatever the load. */
void gate_reweigh(struct gate *gate, struct gate_ticket *ticket, unsigned weight);
/* Ends the ticket's admission or its wait, if any. */
void gate_leave(struct gate *gate, struct gate_ticket *ticket);
/* Admits the first waiting ticket if there is room; else NULL. Call it after the load has fallen. */
struct gate_ticket *gate_admit_next(struct gate *gate);

#endif
