/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/gate.h"

#include "shard/base/memory.h"

void gate_init(struct gate *gate, unsigned capacity)
{
    *gate = (struct gate){.capacity = capacity};
    list_init(&gate->waiting);
}

bool gate_enter(struct gate *gate, struct gate_ticket *ticket, unsigned weight)
{
    if (!ticket->admitted && !ticket->waits) {
        bool first = list_empty(&gate->waiting);
        *ticket = (struct gate_ticket){.weight = weight, .waits = true};
        list_append(&gate->waiting, &ticket->link);
        if (first) {
            (void)gate_admit_next(gate);
        }
    }
    return ticket->admitted;
}

void gate_reweigh(struct gate *gate, struct gate_ticket *ticket, unsigned weight)
{
    if (ticket->admitted) {
        gate->load = gate->load - ticket->weight + weight;
        ticket->weight = weight;
    }
}

void gate_leave(struct gate *gate, struct gate_ticket *ticket)
{
    gate_reweigh(gate, ticket, 0);
    if (ticket->waits) {
        list_remove(&ticket->link);
    }
    *ticket = (struct gate_ticket){0};
}

struct gate_ticket *gate_admit_next(struct gate *gate)
{
    if (list_empty(&gate->waiting) || gate->load >= gate->capacity) {
        return NULL;
    }
    struct gate_ticket *next =
        CONTAINER_OF(list_pop(&gate->waiting), struct gate_ticket, link);
    next->waits = false;
    next->admitted = true;
    gate->load += next->weight;
    return next;
}
