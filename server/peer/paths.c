/* SPDX-License-Identifier: Apache-2.0 */
/* The two paths to each node, direct and through a relay: ticks them, and carries out detour.h. */
#include <stdio.h>

#include "server/peer/peers_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/base/metric.h"

/* Whether the node's own link to this one is direct and alive. */
static bool paths_hears(struct peers *peers, uint64_t node_id, uint64_t now_us)
{
    pthread_mutex_lock(&peers->identities_lock);
    bool hears = presence_taken(&peers->direct_presence,
                                (struct presence_process){.node_id = node_id}, now_us);
    pthread_mutex_unlock(&peers->identities_lock);
    return hears;
}

size_t peers_unreachable(struct peers *peers,
                         uint64_t out_node_ids[static DIRECTORY_NODES_MAX])
{
    uint64_t now_us = system_clock_monotonic_us();
    size_t count = 0;
    pthread_rwlock_rdlock(&peers->lock);
    for (uint32_t i = 0; i < peers->directory.node_count; i++) {
        uint64_t node_id = peers->directory.nodes[i].node_id;
        struct peer_link *link = peers_link_of_node(peers, node_id);
        struct link_state state =
            link != NULL ? link_state(link, now_us) : (struct link_state){0};
        if (node_id != peers->identity.node_id &&
            (!state.works ||
             (state.heartbeats && !paths_hears(peers, node_id, now_us)))) {
            out_node_ids[count++] = node_id;
        }
    }
    pthread_rwlock_unlock(&peers->lock);
    return count;
}

bool peers_reaches(struct peers *peers, uint64_t node_id)
{
    pthread_rwlock_rdlock(&peers->lock);
    struct peer_link *link = peers_link_of_node(peers, node_id);
    bool reaches = node_id == peers->identity.node_id ||
                   (link != NULL &&
                    link_state(link_current(link), system_clock_monotonic_us()).works);
    pthread_rwlock_unlock(&peers->lock);
    return reaches;
}

struct build_info peers_build_of(struct peers *peers, uint64_t node_id)
{
    pthread_rwlock_rdlock(&peers->lock);
    struct peer_link *link = peers_link_of_node(peers, node_id);
    struct build_info build =
        link != NULL ? link_build(link_current(link)) : (struct build_info){0};
    pthread_rwlock_unlock(&peers->lock);
    return build;
}

void peers_name_of(struct peers *peers, uint64_t node_id,
                   char out[static SPEC_LABEL_BYTES_MAX + 1])
{
    pthread_rwlock_rdlock(&peers->lock);
    const struct directory_node *node = directory_find_node(&peers->directory, node_id);
    if (node != NULL && node->name[0] != '\0') {
        memcpy(out, node->name, sizeof node->name);
    } else {
        (void)snprintf(out, SPEC_LABEL_BYTES_MAX + 1, "%llu",
                       (unsigned long long)node_id);
    }
    pthread_rwlock_unlock(&peers->lock);
}

int64_t peers_clock_error_ms(struct peers *peers)
{
    struct moment now = system_clock_now();
    int64_t offsets_ms[DIRECTORY_NODES_MAX];
    size_t count = 0;
    pthread_rwlock_rdlock(&peers->lock);
    size_t node_count = peers->directory.node_count;
    for (size_t i = 0; i < node_count; i++) {
        struct peer_link *link =
            peers_link_of_node(peers, peers->directory.nodes[i].node_id);
        struct link_state state = link != NULL
                                      ? link_state(link_current(link), now.monotonic_us)
                                      : (struct link_state){0};
        /* The last readings of a node that is out of reach still hold. */
        if (state.clock.count > 0) {
            offsets_ms[count++] = peer_clock_offset(&state.clock);
        }
    }
    pthread_rwlock_unlock(&peers->lock);
    return peer_clocks_error(now.wall_ms - (int64_t)(now.monotonic_us / 1000), offsets_ms,
                             count, node_count);
}

static void paths_redirect(struct peers *peers, const struct peers_detour *detour)
{
    char address[DIRECTORY_ADDRESS_BYTES_MAX + 1] = "";
    pthread_rwlock_rdlock(&peers->lock);
    struct peer_link *relay = peers_link_of_node(peers, detour->state.relay_node_id);
    pthread_rwlock_unlock(&peers->lock);
    if (relay != NULL) {
        link_address(relay, address);
    }
    link_redirect(detour->link, detour->state.relay_node_id, address);
}

static void paths_steer(struct peers *peers, size_t at, struct detour_view view,
                        uint64_t now_us)
{
    struct peer_link *direct = peers->links[at];
    struct peers_detour *detour = &peers->detours[at];
    struct link_state relayed = link_state(detour->link, now_us);
    bool was_diverted = detour->state.diverted;
    view.relay_works = relayed.works;
    view.relay_failed = relayed.failed;
    struct detour_step step = detour_next(&detour->state, &view, now_us);
    if (detour->state.diverted != was_diverted) {
        char name[SPEC_LABEL_BYTES_MAX + 1];
        link_name(direct, name);
        link_divert(direct, was_diverted ? NULL : detour->link);
        log_event(was_diverted ? LOG_INFO : LOG_WARN,
                  was_diverted ? "traffic to a node is no longer relayed"
                               : "a node is unreachable; relaying through another",
                  LOG_U64("node", link_node_id(direct)), LOG_STRING("name", name),
                  LOG_U64("relay", was_diverted ? 0 : detour->state.relay_node_id));
    }
    if (step.redirect) {
        paths_redirect(peers, detour);
    }
    if (step.reconnect) {
        link_reconnect(direct);
    }
    if (step.greet && !link_state(link_current(direct), now_us).relays) {
        link_greet(link_current(direct));
    }
}

bool paths_tick(struct peers *peers)
{
    uint64_t relays[PEERS_LINKS_MAX], unreachable[DIRECTORY_NODES_MAX];
    bool works[PEERS_LINKS_MAX], resting = true;
    size_t relay_count = 0;
    /* Links are only ever appended, and live until peers_free. */
    pthread_rwlock_rdlock(&peers->lock);
    size_t count = peers->link_count;
    pthread_rwlock_unlock(&peers->lock);
    uint64_t now_us = system_clock_monotonic_us();
    for (size_t i = 0; i < count; i++) {
        resting &= link_tick(peers->links[i], now_us);
        struct link_state state = link_state(peers->links[i], now_us);
        /* A link without an address is to a removed node, and needs no detour. */
        works[i] = state.works || link_is_at(peers->links[i], "");
        if (state.works && state.relays) {
            relays[relay_count++] = link_node_id(peers->links[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        paths_steer(peers, i,
                    (struct detour_view){.direct_works = works[i],
                                         .relays = relays,
                                         .relay_count = relay_count},
                    now_us);
        resting &= link_tick(peers->detours[i].link, now_us);
        resting &= !detour_is_busy(&peers->detours[i].state);
    }
    metric_gauge_set(METRIC_PEERS_UNREACHABLE,
                     (int64_t)peers_unreachable(peers, unreachable));
    return resting;
}
