/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/warehouse_view.h"

#include <string.h>

bool warehouse_sees_hold(const struct warehouse *warehouse,
                         const struct inventory_hold *hold)
{
    for (uint32_t i = 0; warehouse != NULL && i < hold->line_count; i++) {
        if (warehouse_has_location(warehouse, hold->lines[i].location_id)) {
            return true;
        }
    }
    return warehouse == NULL;
}

/* A line without a location, such as one of an untracked SKU, is no other warehouse's. */
static bool line_foreign(const struct warehouse *warehouse,
                         const Souk__V1__HoldLine *line)
{
    return line->location_id[0] != '\0' &&
           !warehouse_has_location(warehouse, slice_from_string(line->location_id));
}

/* A price has the SKU's quantity at all locations. */
static bool price_foreign(const struct warehouse *warehouse, const Souk__V1__Hold *hold,
                          const Souk__V1__ItemPrice *price)
{
    for (size_t i = 0; i < hold->n_lines; i++) {
        if (strcmp(hold->lines[i]->sku_id, price->sku_id) == 0 &&
            line_foreign(warehouse, hold->lines[i])) {
            return true;
        }
    }
    return false;
}

static void facts_keep_own(const struct warehouse *warehouse, Souk__V1__OrderFact **facts,
                           size_t *count)
{
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        if (!line_foreign(warehouse,
                          &(Souk__V1__HoldLine){.location_id = facts[i]->location_id})) {
            facts[kept++] = facts[i];
        }
    }
    *count = kept;
}

Souk__V1__Hold *warehouse_reply_hold(const struct warehouse *warehouse,
                                     struct reply *reply,
                                     const struct inventory_hold *hold)
{
    Souk__V1__Hold *message = reply_hold(reply, hold);
    size_t kept = 0;
    if (warehouse == NULL || reply->failed) {
        return message;
    }
    for (size_t i = 0; i < message->n_prices; i++) {
        if (!price_foreign(warehouse, message, message->prices[i])) {
            message->prices[kept++] = message->prices[i];
        }
    }
    message->totals = kept == message->n_prices ? message->totals : NULL;
    message->n_prices = kept;
    kept = 0;
    for (size_t i = 0; i < message->n_lines; i++) {
        if (!line_foreign(warehouse, message->lines[i])) {
            message->lines[kept++] = message->lines[i];
        }
    }
    message->totals = kept == message->n_lines ? message->totals : NULL;
    message->n_lines = kept;
    facts_keep_own(warehouse, message->shipments, &message->n_shipments);
    facts_keep_own(warehouse, message->returns, &message->n_returns);
    return message;
}

bool warehouse_owns_movement(const struct warehouse *warehouse,
                             const struct inventory_movement *movement)
{
    return warehouse_has_location(warehouse, movement->location_id) ||
           warehouse_has_location(warehouse, movement->to.location_id);
}

Souk__V1__Movement *warehouse_reply_movement(const struct warehouse *warehouse,
                                             struct reply *reply,
                                             const struct inventory_movement *movement)
{
    if (warehouse_owns_movement(warehouse, movement)) {
        return reply_movement(reply, movement);
    }
    struct inventory_movement bare = *movement;
    bare.reference = slice_of(NULL, 0);
    bare.hold_id = (struct inventory_hold_id){0, 0};
    bare.trace = (struct inventory_trace){0};
    return reply_movement(reply, &bare);
}
