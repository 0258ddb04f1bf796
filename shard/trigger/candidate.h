/* SPDX-License-Identifier: Apache-2.0 */
/* What one customer's history calls for, before stock and the cap are known. */
#ifndef SOUK_SHARD_TRIGGER_CANDIDATE_H
#define SOUK_SHARD_TRIGGER_CANDIDATE_H

#include "shard/customer/trigger.h"
#include "shard/insight/activity.h"

enum {
    CANDIDATE_WISHES_MAX = 50,
    CANDIDATE_REPLENISHMENTS_MAX = 20,
    CANDIDATE_LISTS_MAX = 3, /* the kinds that name several SKUs */
    CANDIDATES_MAX =
        CANDIDATE_WISHES_MAX + CANDIDATE_REPLENISHMENTS_MAX + CANDIDATE_LISTS_MAX + 1,
};

/* souk.v1.TriggerSpec. A zero turns its kind off. */
struct trigger_rules {
    int64_t cart_ms;
    bool back_in_stock;
    uint32_t price_drop_percent;
    uint32_t replenishment_purchases;
    int64_t replenishment_lead_ms;
    int64_t lapsing_ms;
    struct trigger_cap cap;
    int64_t scan_ms;
    int64_t welcome_ms;
    int64_t post_purchase_ms;
    int64_t since_ms[TRIGGER_KINDS]; /* when each kind was switched on */
    struct slice calendar;
};

struct candidate_history {
    const struct activity_event *events; /* settled */
    size_t count;
    int64_t created_ms; /* of the profile */
    struct trigger_merges merges;
};

/*
 * Returns the candidates as the triggers of a state, most urgent kind first, without dismissed SKUs
 * and what `state` notes as done. Each has its kind, cause and SKUs; a wishlist item also has the
 * event's price as previous_price. The arena has no limit.
 */
struct trigger_state candidate_find(const struct candidate_history *history,
                                    const struct trigger_state *state,
                                    const struct trigger_rules *rules, int64_t now_ms,
                                    struct arena *arena);

/* Of a cart, the first of the candidates, keeps the items that `events` add at or after `paid_ms`.
 * If there are none it drops the cart. The events need no order. */
void candidate_cart_paid(struct trigger_state *candidates,
                         const struct activity_event *events, size_t count,
                         int64_t paid_ms);

/* The candidate's note before anything is known of its stock. */
struct trigger_note candidate_note(const struct trigger *candidate);
/* The note of this kind and item, whatever its cause; or NULL. */
const struct trigger_note *candidate_note_find(const struct trigger_state *state,
                                               const struct trigger_note *like);

#endif
