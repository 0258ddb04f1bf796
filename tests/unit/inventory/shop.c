/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/inventory/shop.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/inventory/kit.h"
#include "shard/replica/command.h"
#include "tests/lib/test.h"

enum {
    SHOP_LINES_MAX = 16,
    SHOP_TEXT_BYTES = 8192,
    SHOP_WAIT_MS = 300,
};

struct shop *shop_open(unsigned shard_count)
{
    return shop_open_at(shard_count, FEATURE_LEVEL_2);
}

struct shop *shop_open_at(unsigned shard_count, uint32_t feature_level)
{
    struct shop *shop = memory_zalloc(sizeof *shop);
    shards_open(&shop->shards, shard_count);
    shards_set_level(&shop->shards, feature_level);
    shards_location(&shop->shards, "L1");
    shards_location(&shop->shards, "L2");
    shards_location(&shop->shards, "L3");
    for (unsigned i = 0; i < SHOP_SKUS; i++) {
        unsigned number = 0;
        do {
            snprintf(shop->skus[i], sizeof shop->skus[i], "%c%u", 'A' + i, number++);
        } while (shards_of(&shop->shards, shop->skus[i]) != i % shard_count);
        world_sku(&shop->shards.worlds[i % shard_count], shop->skus[i]);
    }
    shop->reloads = true;
    return shop;
}

void shop_close(struct shop *shop)
{
    shards_close(&shop->shards);
    free(shop);
}

struct slice shop_sku(const struct shop *shop, char letter)
{
    return S(shop->skus[letter - 'A']);
}

struct world *shop_world(struct shop *shop, char letter)
{
    return &shop->shards.worlds[shards_of(&shop->shards, shop->skus[letter - 'A'])];
}

/* --- Commands ------------------------------------------------------------------------------ */

static struct inventory_hold_line shop_line(struct shop *shop, const char *word)
{
    struct inventory_hold_line line = {.sku_id = shop_sku(shop, word[0])};
    char *end = NULL;
    line.quantity = strtoll(word + 2, &end, 10);
    if (*end == '@') {
        line.location_id = arena_slice(&shop->shards.arena, slice_of(end + 1, 2));
    }
    return line;
}

static const char *shop_next_word(const char *text)
{
    text += strcspn(text, " ");
    return text + strspn(text, " ");
}

struct inventory_command shop_adjust_command(struct shop *shop, const char *level,
                                             int64_t delta)
{
    return world_adjust_command(shop->skus[level[0] - 'A'], level + 2, delta);
}

struct inventory_command shop_set_command(struct shop *shop, const char *level,
                                          int64_t on_hand)
{
    return world_set_command(shop->skus[level[0] - 'A'], level + 2, on_hand);
}

struct inventory_command shop_hold_command(struct shop *shop, const char *lines)
{
    struct inventory_hold_line *made =
        arena_alloc(&shop->shards.arena, SHOP_LINES_MAX * sizeof *made);
    uint32_t count = 0;
    for (; *lines != '\0'; lines = shop_next_word(lines)) {
        made[count++] = shop_line(shop, lines);
    }
    struct inventory_command command = world_hold_command(made, count);
    command.hold_create.prepare_ms = SHARDS_PREPARE_MS;
    command.hold_create.nonce = ++shop->shards.nonce;
    command.hold_create.best_effort_spans = true;
    return command;
}

static enum order_action shop_action(const char *word)
{
    static const char *const names[] = {[ORDER_SHIP] = "ship ",
                                        [ORDER_CLOSE] = "close ",
                                        [ORDER_CANCEL] = "cancel ",
                                        [ORDER_RETURN] = "return ",
                                        [ORDER_RETURN_DAMAGED] = "damaged ",
                                        [ORDER_ADD] = "add ",
                                        [ORDER_RETURN_INSPECTED] = "inspect ",
                                        [ORDER_RETURN_LOST] = "lost ",
                                        [ORDER_MOVE] = "move ",
                                        [ORDER_UNSHIP] = "unship "};
    unsigned action = ORDER_UNSHIP;
    while (names[action] == NULL ||
           strncmp(word, names[action], strlen(names[action])) != 0) {
        action--;
    }
    return (enum order_action)action;
}

struct inventory_command
shop_order_command(struct shop *shop, struct inventory_hold_id id, const char *items)
{
    struct inventory_order_item *made =
        arena_alloc(&shop->shards.arena, SHOP_LINES_MAX * sizeof *made);
    struct inventory_command command = {.kind = INVENTORY_ORDER_CHANGE,
                                        .order = {.hold_id = id,
                                                  .items = made,
                                                  .lines_max = INVENTORY_HOLD_LINES_MAX,
                                                  .prepare_ms = SHARDS_PREPARE_MS}};
    enum order_action action = ORDER_SHIP;
    for (; *items != '\0'; items = shop_next_word(items)) {
        if (items[1] != ':') {
            action = shop_action(items);
            continue;
        }
        const struct inventory_hold_line line = shop_line(shop, items);
        made[command.order.item_count++] =
            (struct inventory_order_item){.action = action,
                                          .sku_id = line.sku_id,
                                          .location_id = line.location_id,
                                          .quantity = line.quantity};
    }
    return command;
}

struct inventory_command shop_merge_command(struct inventory_hold_id id,
                                            struct inventory_hold_id donor)
{
    return (struct inventory_command){.kind = INVENTORY_HOLD_MERGE,
                                      .order = {.hold_id = id,
                                                .donor = donor,
                                                .lines_max = INVENTORY_HOLD_LINES_MAX,
                                                .prepare_ms = SHARDS_PREPARE_MS}};
}

struct inventory_command shop_delivery_command(struct shop *shop,
                                               enum inventory_command_kind kind,
                                               const char *reference, const char *level,
                                               int64_t quantity, int64_t expected_ms)
{
    struct inventory_command command = {
        .kind = kind,
        .delivery_change = {.reference = arena_slice(&shop->shards.arena, S(reference)),
                            .quantity = quantity,
                            .expected_ms = expected_ms}};
    if (level != NULL) {
        command.delivery_change.sku_id = shop_sku(shop, level[0]);
        command.delivery_change.location_id = S(level + 2);
    }
    return command;
}

/* --- Asking -------------------------------------------------------------------------------- */

static void shop_settle(struct shop *shop)
{
    struct shards *shards = &shop->shards;
    if (shop->chances != NULL && shards_unsettled(shards) > 0) {
        shards_stumble(shards, shop->chances, (int)rng_below(&shop->chances->rng, 8));
    }
    shards_carry(shards);
    for (int i = 0; shards_unsettled(shards) > 0; i++) {
        EXPECT(i < 100);
        shards_later(shards, SHOP_WAIT_MS);
        for (unsigned k = 0; k < shards->count; k++) {
            world_tick(&shards->worlds[k]);
        }
        shards_carry(shards);
    }
}

enum status shop_ask(struct shop *shop, struct inventory_command command)
{
    struct shards *shards = &shop->shards;
    const struct inventory_identity identity = command.identity;
    struct slice bytes;
    EXPECT_OK(command_encode_sku(&command, &shards->arena, &bytes));
    EXPECT_OK(command_decode_sku(bytes, &shards->arena, &shop->last));
    shop->last.identity = identity;
    shop->outcome = *shards_apply(shards, &shop->last);
    shop_settle(shop);
    if (shop->outcome.pending) {
        shop->outcome = *shards_outcome(shards, &shop->last)->outcome;
        EXPECT(!shop->outcome.pending);
    }
    for (unsigned i = 0; shop->reloads && i < shards->count; i++) {
        shards_die(shards, i);
    }
    return shop->outcome.status;
}

enum status shop_order(struct shop *shop, struct inventory_hold_id id, const char *items)
{
    return shop_ask(shop, shop_order_command(shop, id, items));
}

enum status shop_change(struct shop *shop, enum inventory_command_kind kind,
                        struct inventory_hold_id id)
{
    return shop_ask(shop, world_change_command(kind, id));
}

void shop_set(struct shop *shop, const char *level, int64_t on_hand)
{
    EXPECT_OK(shop_ask(shop, shop_set_command(shop, level, on_hand)));
}

void shop_allow_backorder(struct shop *shop, const char *level, int64_t limit)
{
    struct inventory_command command = shop_set_command(shop, level, 0);
    command.stock_set.mask = 1U << STOCK_BUCKET_BACKORDER_LIMIT;
    command.stock_set.buckets[STOCK_BUCKET_BACKORDER_LIMIT] = limit;
    EXPECT_OK(shop_ask(shop, command));
}

void shop_adjust(struct shop *shop, const char *level, enum stock_bucket bucket,
                 int64_t delta)
{
    struct inventory_command command = shop_adjust_command(shop, level, delta);
    command.stock_adjust.bucket = bucket;
    EXPECT_OK(shop_ask(shop, command));
}

void shop_allot(struct shop *shop, const char *level, const char *channel, int64_t units)
{
    const struct inventory_allotment allotment = {.channel = S(channel), .units = units};
    EXPECT_OK(shop_ask(shop, (struct inventory_command){
                                 .kind = INVENTORY_STOCK_ALLOT,
                                 .stock_allot = {.sku_id = shop_sku(shop, level[0]),
                                                 .location_id = S(level + 2),
                                                 .allotments = &allotment,
                                                 .allotment_count = 1}}));
}

void shop_locate(struct shop *shop, const char *location_id, enum location_type type,
                 struct inventory_routing routing)
{
    bool reloads = shop->reloads;
    shop->reloads = false; /* the outcome is still needed */
    EXPECT_OK(
        shop_ask(shop, (struct inventory_command){
                           .kind = INVENTORY_LOCATION_UPSERT,
                           .location_upsert = {.location = {.location_id = S(location_id),
                                                            .type = type,
                                                            .routing = routing},
                                               .update_mask = LOCATION_FIELD_TYPE |
                                                              LOCATION_FIELDS_ROUTING}}));
    shop->reloads = reloads;
    struct inventory_command copy = {.kind = INVENTORY_LOCATION_COPY,
                                     .location_upsert.location = shop->outcome.location};
    struct slice bytes;
    EXPECT_OK(command_encode_sku(&copy, &shop->shards.arena, &bytes));
    for (unsigned i = 0; i < shop->shards.count; i++) {
        EXPECT_OK(command_decode_sku(bytes, &shop->shards.arena, &copy));
        EXPECT_OK(world_apply(&shop->shards.worlds[i], copy)->status);
    }
}

enum status shop_kit(struct shop *shop, char letter, const char *parts)
{
    struct inventory_command command = world_sku_command(shop->skus[letter - 'A']);
    struct buffer kit = {0};
    for (; *parts != '\0'; parts = shop_next_word(parts)) {
        const struct inventory_hold_line line = shop_line(shop, parts);
        kit_append(&kit, (struct kit_part){line.sku_id, line.quantity});
    }
    command.sku_upsert.sku.kit = arena_slice(&shop->shards.arena, buffer_slice(&kit));
    command.sku_upsert.update_mask = SKU_FIELD_KIT;
    buffer_close(&kit);
    return shop_ask(shop, command);
}

struct inventory_command shop_expand(struct shop *shop, struct inventory_command command)
{
    struct arena *arena = &shop->shards.arena;
    uint32_t count = 0;
    struct slice *ids = kit_asked(&command, arena, &count);
    struct slice *kits = arena_zalloc(arena, (count + 1) * sizeof *kits);
    for (uint32_t i = 0; i < count; i++) {
        if (ids[i].size > 0) {
            const struct inventory_query query = {
                .kind = INVENTORY_QUERY_AVAILABILITY, .sku_ids = &ids[i], .sku_count = 1};
            kits[i] = arena_slice(
                arena, world_read(shop_world(shop, (char)ids[i].data[0]), query)
                           ->availabilities[0]
                           .sku->kit);
        }
    }
    EXPECT_OK(kit_expand(&command, kits, arena));
    return command;
}

struct inventory_hold_id shop_hold(struct shop *shop, const char *lines)
{
    EXPECT_OK(shop_ask(shop, shop_hold_command(shop, lines)));
    return shop->outcome.hold.hold_id;
}

struct inventory_hold_id shop_sell(struct shop *shop, const char *lines)
{
    struct inventory_command command = shop_hold_command(shop, lines);
    command.hold_create.allow_backorder = true;
    EXPECT_OK(shop_ask(shop, command));
    const struct inventory_hold_id id = shop->outcome.hold.hold_id;
    EXPECT_OK(shop_change(shop, INVENTORY_HOLD_COMMIT, id));
    return id;
}

/* --- Looking ------------------------------------------------------------------------------- */

struct inventory_level shop_level(struct shop *shop, const char *level)
{
    return world_level(shop_world(shop, level[0]), shop->skus[level[0] - 'A'], level + 2);
}

struct slice shop_buckets(struct shop *shop, const char *level)
{
    const struct inventory_level seen = shop_level(shop, level);
    char text[72];
    snprintf(text, sizeof text, "%" PRId64 "/%" PRId64 "/%" PRId64,
             seen.buckets[STOCK_BUCKET_ON_HAND], seen.buckets[STOCK_BUCKET_HELD],
             seen.buckets[STOCK_BUCKET_COMMITTED]);
    return arena_slice(&shop->shards.arena, S(text));
}

const struct inventory_answer *shop_get(struct shop *shop, enum inventory_query_kind kind,
                                        struct inventory_hold_id id)
{
    struct world *world = &shop->shards.worlds[shards_owner(&shop->shards, id.anchor)];
    return world_read(world, (struct inventory_query){.kind = kind, .hold_id = id});
}

static void shop_count(FILE *text, const char *name, int64_t units)
{
    if (units != 0) {
        fprintf(text, " %s=%" PRId64, name, units);
    }
}

struct slice shop_describe(struct shop *shop, struct inventory_hold_id id)
{
    static const char *const states[] = {"",         "held",    "committed", "fulfilled",
                                         "released", "expired", "cancelled"};
    const struct inventory_answer *answer = shop_get(shop, INVENTORY_QUERY_HOLD, id);
    char bytes[SHOP_TEXT_BYTES];
    EXPECT_OK(answer->status);
    const struct inventory_hold *hold = &answer->holds[0];
    FILE *text = fmemopen(bytes, sizeof bytes, "w");
    fputs(states[hold->state], text);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        fprintf(text, " %c:%" PRId64, line->sku_id.data[0], line->granted);
        if (line->location_id.size > 0) {
            fprintf(text, "@L%c", line->location_id.data[1]);
        }
        shop_count(text, "shipped", inventory_line_shipped(line));
        shop_count(text, "cancelled", inventory_line_cancelled(line, hold->state));
        shop_count(text, "returned", line->returned);
        shop_count(text, "backordered", line->backordered);
        shop_count(text, "missing", line->missing);
    }
    fclose(text);
    return arena_slice(&shop->shards.arena, S(bytes));
}
