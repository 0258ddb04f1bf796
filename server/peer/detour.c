/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/detour.h"

static void detour_observe(struct detour *detour, const struct detour_view *view,
                           uint64_t now_us)
{
    bool relay_works = view->relay_works && detour->relay_node_id != 0;
    if (view->direct_works != detour->direct_works || detour->direct_changed_us == 0) {
        detour->direct_works = view->direct_works;
        detour->direct_changed_us = now_us;
    }
    if (relay_works != detour->relay_works) {
        detour->relay_works = relay_works;
        detour->relay_changed_us = now_us;
    }
}

/* The relay with the next higher id, or else the lowest; 0: there is none. */
static uint64_t detour_next_relay(const struct detour_view *view, uint64_t after)
{
    uint64_t best = 0;
    for (size_t i = 0; i < view->relay_count; i++) {
        /* The differences wrap around. */
        if (best == 0 || view->relays[i] - after - 1 < best - after - 1) {
            best = view->relays[i];
        }
    }
    return best;
}

static bool detour_should_try(const struct detour *detour, const struct detour_view *view,
                              uint64_t now_us)
{
    if (detour->relay_node_id == 0) {
        return view->relay_count > 0 &&
               now_us >= detour->direct_changed_us + DETOUR_GRACE_US;
    }
    if (detour->diverted) {
        /* One that is only silent may be busy, and leaving it would fail its pending calls. */
        return view->relay_failed ||
               now_us >= detour->relay_changed_us + DETOUR_RETRY_MAX_US;
    }
    return now_us >= detour->tried_us +
                         (view->relay_failed ? detour->pause_us : DETOUR_RETRY_MAX_US);
}

static void detour_try(struct detour *detour, const struct detour_view *view,
                       uint64_t now_us)
{
    bool first = detour->relay_node_id == 0 || detour->diverted;
    uint64_t next = detour_next_relay(view, detour->relay_node_id);
    /* Each relay gets a quick first try; the pause grows with every round. */
    if (first) {
        detour->pause_us = DETOUR_GRACE_US;
    } else if (next <= detour->relay_node_id && detour->pause_us < DETOUR_RETRY_MAX_US) {
        detour->pause_us *= 2;
    }
    detour->relay_node_id = next;
    detour->diverted = false;
    detour->tried_us = now_us;
}

struct detour_step detour_next(struct detour *detour, const struct detour_view *view,
                               uint64_t now_us)
{
    struct detour_step step = {0};
    detour_observe(detour, view, now_us);
    if (detour->direct_works) {
        bool stays = detour->diverted && detour->relay_works &&
                     now_us < detour->direct_changed_us + DETOUR_RETURN_US;
        if (detour->relay_node_id != 0 && !stays) {
            detour->relay_node_id = 0;
            detour->diverted = false;
            detour->greet_us = now_us + DETOUR_GREET_US;
            step.redirect = true;
        }
    } else if (!detour->relay_works) {
        step.redirect = detour_should_try(detour, view, now_us);
        if (step.redirect) {
            detour_try(detour, view, now_us);
        }
    } else if (!detour->diverted &&
               now_us >= detour->relay_changed_us + DETOUR_GRACE_US) {
        detour->diverted = true;
        detour->greet_us = now_us + DETOUR_GREET_US;
        step.reconnect = true;
    }
    if (detour->greet_us != 0 && now_us >= detour->greet_us &&
        (detour->diverted || detour->direct_works)) {
        detour->greet_us = detour->diverted ? now_us + DETOUR_GREET_US : 0;
        step.greet = true;
    }
    return step;
}

bool detour_is_busy(const struct detour *detour)
{
    return !detour->direct_works || detour->relay_node_id != 0 || detour->greet_us != 0;
}
