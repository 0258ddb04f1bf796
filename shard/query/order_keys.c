/* SPDX-License-Identifier: Apache-2.0 */
/* The hold that a recorded order's number is bound to. */
#include "proto/souk/internal/v1/order_key.pb-c.h"
#include "shard/inventory/order_statement.h"
#include "shard/query/serve.h"

/* clang-format off */
QUERY_CODEC(order_key, OrderKey, inventory_hold_id, (NUMBER, anchor) (NUMBER, unique))
QUERY_CODEC(order_binding, OrderBinding, order_binding, (HOLD_ID, hold, hold_id) (NUMBER, before_ledger)
    (NUMBER, recorded))
/* clang-format on */

enum status serve_order_key(struct query_context *context,
                            const struct inventory_hold_id *request,
                            struct order_binding *response)
{
    return order_key_find(context->inventory, *request, response);
}
