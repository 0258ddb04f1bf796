/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/scan_gate.h"

#include "shard/base/memory.h"

void scan_gate_init(struct scan_gate *gate)
{
    list_init(&gate->waiting);
    gate->admitted = 0;
}

bool scan_gate_enter(struct scan_gate *gate, struct scan_ticket *ticket)
{
    if (ticket->admitted || ticket->waits) {
        return ticket->admitted;
    }
    if (gate->admitted < SCAN_GATE_TURNS) {
        gate->admitted++;
        ticket->admitted = true;
    } else {
        list_append(&gate->waiting, &ticket->link);
        ticket->waits = true;
    }
    return ticket->admitted;
}

struct scan_ticket *scan_gate_leave(struct scan_gate *gate, struct scan_ticket *ticket)
{
    bool admitted = ticket->admitted;
    if (ticket->waits) {
        list_remove(&ticket->link);
    }
    *ticket = (struct scan_ticket){0};
    if (!admitted) {
        return NULL;
    }
    if (list_empty(&gate->waiting)) {
        gate->admitted--;
        return NULL;
    }
    struct scan_ticket *next =
        CONTAINER_OF(list_pop(&gate->waiting), struct scan_ticket, link);
    *next = (struct scan_ticket){.admitted = true};
    return next;
}
