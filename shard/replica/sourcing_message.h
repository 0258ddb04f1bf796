/* SPDX-License-Identifier: Apache-2.0 */
/* REPLICA_METHOD_SOURCING; souk/internal/v1/sourcing.proto has the messages. */
#ifndef SOUK_SHARD_REPLICA_SOURCING_MESSAGE_H
#define SOUK_SHARD_REPLICA_SOURCING_MESSAGE_H

#include "shard/inventory/inventory.h"

MUST_USE enum status sourcing_serve(const struct inventory *inventory,
                                    struct slice request, struct arena *arena,
                                    struct slice *out_response);

#endif
