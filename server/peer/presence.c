/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/presence.h"

#include <stddef.h>

/* The node's entry; without one, the entry that has been silent longest. */
static size_t presence_find(const struct presence *presence, uint64_t node_id)
{
    size_t oldest = 0;
    for (size_t i = 0; i < PRESENCE_NODES_MAX; i++) {
        if (presence->holders[i].process.node_id == node_id) {
            return i;
        }
        if (presence->holders[i].heard_us < presence->holders[oldest].heard_us) {
            oldest = i;
        }
    }
    return oldest;
}

static bool presence_is(const struct presence_holder *holder,
                        struct presence_process process)
{
    return holder->process.node_id == process.node_id &&
           holder->process.instance == process.instance;
}

bool presence_taken(const struct presence *presence, struct presence_process process,
                    uint64_t now_us)
{
    const struct presence_holder *holder =
        &presence->holders[presence_find(presence, process.node_id)];
    return holder->process.node_id == process.node_id && !presence_is(holder, process) &&
           holder->streams > 0 && now_us < holder->heard_us + PRESENCE_LEASE_US;
}

bool presence_open(struct presence *presence, struct presence_process process,
                   uint64_t now_us)
{
    struct presence_holder *holder =
        &presence->holders[presence_find(presence, process.node_id)];
    if (presence_taken(presence, process, now_us)) {
        return false;
    }
    if (!presence_is(holder, process)) {
        *holder = (struct presence_holder){.process = process};
    }
    holder->streams++;
    holder->heard_us = now_us;
    return true;
}

bool presence_heard(struct presence *presence, struct presence_process process,
                    uint64_t now_us)
{
    struct presence_holder *holder =
        &presence->holders[presence_find(presence, process.node_id)];
    if (!presence_is(holder, process)) {
        return false;
    }
    holder->heard_us = now_us;
    return true;
}

void presence_close(struct presence *presence, struct presence_process process)
{
    struct presence_holder *holder =
        &presence->holders[presence_find(presence, process.node_id)];
    if (presence_is(holder, process) && holder->streams > 0) {
        holder->streams--;
    }
}
