/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the content of a page's slots, once the shopper and the featured SKUs have been read. */
#ifndef SOUK_SERVER_PIPELINE_SLOTS_H
#define SOUK_SERVER_PIPELINE_SLOTS_H

#include "server/pipeline/experiment.h"
#include "server/pipeline/impressions.h"
#include "shard/merchandising/content_slots.h"

struct slot_result {
    const struct content_choice *choice; /* NULL: none applies */
    const struct stock_item *featured;   /* NULL: it features nothing */
    struct recommend_trial trial;
    bool personal; /* what is known of the shopper decided */
};

struct stage_slots {
    const struct stage_history *history;
    const struct stage_targeting *targeting;
    const struct stage_exclusions *exclusions;
    const struct stage_stock *stock;
    const struct stage_products *products;
    const struct stage_impressions *impressions;

    struct slot_result *results; /* one per slot of the plan */
    uint32_t count;              /* so far */
};

#endif
