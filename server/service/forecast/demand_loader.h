/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The node's demand table (shard/merchandising/demand_table.h). While the document wants it, the loader
 * forecasts the catalogue SKU by SKU, again and again, with pauses that keep it to 2% of the time.
 */
#ifndef SOUK_SERVER_SERVICE_FORECAST_DEMAND_LOADER_H
#define SOUK_SERVER_SERVICE_FORECAST_DEMAND_LOADER_H

#include "shard/merchandising/demand_table.h"

struct service;

struct demand_source *demand_loader_start(struct service *service);
/* After runtime_stop. */
void demand_loader_free(struct demand_source *source);

#endif
