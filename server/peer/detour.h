/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when the traffic to one node goes through a third node, and through which.
 *
 *     direct --(fails)--> trying relays --(one works)--> diverted
 *        ^-------(works)--------'  ^------(it fails)--------'|
 *        '-----------------(has worked for a while)----------'
 *
 * Traffic moves only to a path that has reached the node, so a node that is down or slow diverts
 * nothing. Leaders stay where they are, so their placement is not involved.
 *
 * Pure: time is an argument.
 */
#ifndef SOUK_SERVER_PEER_DETOUR_H
#define SOUK_SERVER_PEER_DETOUR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    /* The direct link gets this long to recover before a relay is tried, and again before it is
     * used. */
    DETOUR_GRACE_US = 200 * 1000,
    DETOUR_RETRY_MAX_US = 3200 * 1000, /* also the time for one relay to respond */
    DETOUR_RETURN_US = 3000 * 1000,    /* for which the direct link has to work */
    DETOUR_GREET_US = 1000 * 1000,
};

/* Zeroed before its first use. */
struct detour {
    uint64_t relay_node_id; /* being tried or used; 0: none */
    bool diverted;
    bool direct_works;
    bool relay_works;
    uint64_t direct_changed_us;
    uint64_t relay_changed_us;
    uint64_t tried_us;
    uint64_t pause_us; /* after a refusal */
    uint64_t greet_us; /* when the next greeting is due; 0: none is */
};

struct detour_view {
    bool direct_works;
    bool relay_works;
    bool relay_failed;
    const uint64_t *relays; /* the nodes that could be one */
    size_t relay_count;
};

struct detour_step {
    bool redirect;  /* connect through relay_node_id; if that is 0, disconnect */
    bool reconnect; /* the direct link, whose pending calls can now take the detour */
    /* On the path in use. A node of release 0.1 or 0.2 cannot choose a relay, but it connects to the
     * address in the last handshake that it got, where a relay puts its own. */
    bool greet;
};

struct detour_step detour_next(struct detour *detour, const struct detour_view *view,
                               uint64_t now_us);
/* False: nothing happens until the direct link fails. */
bool detour_is_busy(const struct detour *detour);

#endif
