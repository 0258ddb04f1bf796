/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shards at feature level 2, driven by short texts. The SKUs are A to D, dealt round the shards,
 * and the locations L1 to L3. Every command goes through its codec and is carried to its end.
 */
#ifndef SOUK_TESTS_UNIT_INVENTORY_SHOP_H
#define SOUK_TESTS_UNIT_INVENTORY_SHOP_H

#include "shard/base/buffer.h"
#include "tests/unit/inventory/shards.h"

enum {
    SHOP_SKUS = 4,
};

struct shop {
    struct shards shards;
    char skus[SHOP_SKUS][SHARDS_NAME_BYTES];
    bool reloads;                   /* every shard restarts after every command */
    struct shards_chances *chances; /* NULL: messages arrive once and in order */
    struct inventory_command last;  /* with its identity */
    struct inventory_outcome outcome;
};

struct shop *shop_open(unsigned shard_count);
struct shop *shop_open_at(unsigned shard_count, uint32_t feature_level);
void shop_close(struct shop *shop);
struct slice shop_sku(const struct shop *shop, char letter);
struct world *shop_world(struct shop *shop, char letter);

/* A level is "A@L1" and lines are "A:2@L1 B:1"; the location is optional. */
struct inventory_command shop_adjust_command(struct shop *shop, const char *level,
                                             int64_t delta);
struct inventory_command shop_set_command(struct shop *shop, const char *level,
                                          int64_t on_hand);
struct inventory_command shop_hold_command(struct shop *shop, const char *lines);
/* Lines after their action: "ship A:1 B:1 cancel C:2"; also close, return, damaged, add,
 * inspect, lost, move and unship. */
struct inventory_command
shop_order_command(struct shop *shop, struct inventory_hold_id id, const char *items);
struct inventory_command shop_merge_command(struct inventory_hold_id id,
                                            struct inventory_hold_id donor);

/* A DELIVERY_* command about a level or, with NULL, about the whole reference. */
struct inventory_command shop_delivery_command(struct shop *shop,
                                               enum inventory_command_kind kind,
                                               const char *reference, const char *level,
                                               int64_t quantity, int64_t expected_ms);

/* The final status; the outcome is in the shop. */
enum status shop_ask(struct shop *shop, struct inventory_command command);
enum status shop_order(struct shop *shop, struct inventory_hold_id id, const char *items);
enum status shop_change(struct shop *shop, enum inventory_command_kind kind,
                        struct inventory_hold_id id);
/* These must succeed. */
void shop_set(struct shop *shop, const char *level, int64_t on_hand);
void shop_allow_backorder(struct shop *shop, const char *level, int64_t limit);
struct inventory_hold_id shop_hold(struct shop *shop, const char *lines);
void shop_adjust(struct shop *shop, const char *level, enum stock_bucket bucket,
                 int64_t delta);
void shop_allot(struct shop *shop, const char *level, const char *channel, int64_t units);
/* Writes the location to every shard. */
void shop_locate(struct shop *shop, const char *location_id, enum location_type type,
                 struct inventory_routing routing);
/* Makes the SKU a kit of these lines. */
enum status shop_kit(struct shop *shop, char letter, const char *parts);
/* As the RPC handler does after a shard has refused a kit. */
struct inventory_command shop_expand(struct shop *shop, struct inventory_command command);
/* Held, with backorders allowed, and committed. */
struct inventory_hold_id shop_sell(struct shop *shop, const char *lines);

struct inventory_level shop_level(struct shop *shop, const char *level);
/* "5/1/2": on_hand, held and committed. */
struct slice shop_buckets(struct shop *shop, const char *level);
const struct inventory_answer *shop_get(struct shop *shop, enum inventory_query_kind kind,
                                        struct inventory_hold_id id);
/* "committed A:4@L1 shipped=1 B:2@L1 backordered=2": the state and what each line was granted. */
struct slice shop_describe(struct shop *shop, struct inventory_hold_id id);

/* A case that runs with all SKUs on one shard, and with each on its own. */
#define SHOP_CASE(suite, level, name)                                                    \
    static void case_##name(struct shop *shop);                                          \
    TEST(suite, name)                                                                    \
    {                                                                                    \
        for (unsigned count = 1; count <= SHOP_SKUS; count += SHOP_SKUS - 1) {           \
            struct shop *shop = shop_open_at(count, level);                              \
            case_##name(shop);                                                           \
            shop_close(shop);                                                            \
        }                                                                                \
    }                                                                                    \
    static void case_##name(struct shop *shop)

#define EXPECT_LEVEL(level, text) EXPECT_SLICE(shop_buckets(shop, level), S(text))
#define EXPECT_HOLD(id, text)     EXPECT_SLICE(shop_describe(shop, id), S(text))

#endif
