/* SPDX-License-Identifier: Apache-2.0 */
/* The SKUs that a person has viewed, wished for, put in the cart or dismissed. A sub-profile's
 * purchases and cart are the account's, and its taste is not. */
#ifndef SOUK_SHARD_INSIGHT_INTEREST_H
#define SOUK_SHARD_INSIGHT_INTEREST_H

#include "shard/insight/activity.h"

enum interest {
    INTEREST_VIEWED,   /* or clicked, within the funnel's window */
    INTEREST_WISHLIST, /* until a purchase or a dismissal of the SKU */
    INTEREST_CART, /* until a checkout or a purchase of the SKU; within the funnel's window */
    INTEREST_DISLIKED, /* rated low, until a better rating or a purchase */
    INTEREST_DISMISSED, /* until the next interaction with the SKU; the disliked ones follow */
};

/* Writes the deciding event of up to `limit` SKUs, newest first, and returns how many. `events` are
 * settled. */
size_t interest_find(enum interest interest, const struct activity_event *events,
                     size_t count, int64_t now_ms,
                     const struct activity_event **out_events, size_t limit);

/* Whether one more event of this kind can change the list. */
bool interest_depends_on(enum interest interest, enum customer_event_kind kind);

#endif
