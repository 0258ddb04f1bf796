/* SPDX-License-Identifier: Apache-2.0 */
/* All that the files of this directory call of each other. Start with state_private.h. */
#ifndef SOUK_SHARD_INVENTORY_INVENTORY_PRIVATE_H
#define SOUK_SHARD_INVENTORY_INVENTORY_PRIVATE_H

#include "shard/inventory/catalog_private.h"
#include "shard/inventory/command_private.h"
#include "shard/inventory/query_private.h"
#include "shard/inventory/staging.h"
#include "shard/inventory/state_private.h"
#include "shard/inventory/stock_private.h"

#endif
