/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bounds how many recommendations of one loop have slices of a catalogue scan in flight.
 * A turn lasts one round of slices, and turns go first come, first served, so a long scan
 * delays a short one but cannot starve it. Tickets are part of the requests, whose number
 * admission control bounds.
 *
 * Pure. Owner: one loop.
 */
#ifndef SOUK_SERVER_COORDINATOR_SCAN_GATE_H
#define SOUK_SERVER_COORDINATOR_SCAN_GATE_H

#include <stdbool.h>

#include "shard/base/list.h"

enum {
    SCAN_GATE_TURNS = 2,
};

/* All zero: outside the gate. */
struct scan_ticket {
    struct list link;
    bool waits;
    bool admitted;
};

struct scan_gate {
    struct list waiting;
    unsigned admitted;
};

void scan_gate_init(struct scan_gate *gate);
/* True if it is the ticket's turn; otherwise the ticket waits. May be repeated. */
bool scan_gate_enter(struct scan_gate *gate, struct scan_ticket *ticket);
/* Ends the ticket's turn or its wait, if any. Returns the ticket that this admits, or NULL. */
struct scan_ticket *scan_gate_leave(struct scan_gate *gate, struct scan_ticket *ticket);

#endif
