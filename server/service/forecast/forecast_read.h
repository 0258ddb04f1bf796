/* SPDX-License-Identifier: Apache-2.0 */
/* What the forecast handlers read from a SKU shard, one page at a time. */
#ifndef SOUK_SERVER_SERVICE_FORECAST_FORECAST_READ_H
#define SOUK_SERVER_SERVICE_FORECAST_FORECAST_READ_H

#include "server/service/call/shard_request.h"
#include "shard/forecast/supply.h"

struct forecast_read;
typedef void forecast_read_done(struct forecast_read *read);
/* Returns whether older movements are wanted. */
typedef bool forecast_read_take(void *user, const struct inventory_movement *movement);

/* One read at a time. `done` runs on a shard loop or in a job, with the result in `request.status`. */
struct forecast_read {
    struct edge *edge;
    struct arena *page_arena;
    struct shard_request request;
    struct slice sku_id;
    forecast_read_take *take;
    void *user;
    forecast_read_done *done;
};

void forecast_read_init(struct forecast_read *read, struct edge *edge);
/* Adds all locations, as the shard that owns `hash` knows them. */
void forecast_read_supply(struct forecast_read *read, uint64_t hash,
                          struct supply *supply, forecast_read_done *done);
/* The SKU's movements at all locations, newest first. `sku_id` is borrowed. */
void forecast_read_ledger(struct forecast_read *read, struct slice sku_id,
                          forecast_read_take *take, void *user, forecast_read_done *done);

#endif
