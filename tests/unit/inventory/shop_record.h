/* SPDX-License-Identifier: Apache-2.0 */
/* Records orders in a shop, as the RPC handler does. */
#ifndef SOUK_TESTS_UNIT_INVENTORY_SHOP_RECORD_H
#define SOUK_TESTS_UNIT_INVENTORY_SHOP_RECORD_H

#include "shard/inventory/order_statement.h"
#include "tests/unit/inventory/shop.h"

/* Order `number`, updated now. Lines are "A:3@L1 s2 c1 r1 =3000 B:1": each is followed by its shipped, cancelled and
 * returned units, and by its total in cents. */
struct order_statement shop_statement(struct shop *shop, const char *number,
                                      uint64_t version, const char *lines);
/* `adopted` may be {0, 0}. The outcome is in the shop. */
enum status shop_record_as(struct shop *shop, struct order_statement statement,
                           struct inventory_hold_id adopted);
/* Must succeed. */
struct inventory_hold_id shop_record(struct shop *shop, const char *number,
                                     uint64_t version, const char *lines);
/* In cents; 0 is none. */
void shop_price(struct shop *shop, char letter, int64_t list, int64_t cost);
struct order_details shop_details(struct shop *shop, struct inventory_hold_id id);

#endif
