/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/inventory/shards.h"

#include <stdio.h>
#include <stdlib.h>

#include "shard/base/encode.h"
#include "shard/inventory/split.h"
#include "shard/replica/command.h"
#include "shard/storage/ancestry.h"
#include "tests/lib/memory_store.h"
#include "tests/lib/test.h"

unsigned shards_owner(const struct shards *shards, uint64_t hash)
{
    unsigned at = 0;
    while (!key_range_contains(shards->worlds[at].options.range, hash)) {
        at++;
    }
    return at;
}

static void shards_name(struct shards *shards, unsigned shard)
{
    for (unsigned i = 0; shards->names[shard][0] == '\0'; i++) {
        char name[SHARDS_NAME_BYTES];
        snprintf(name, sizeof name, "SKU-%u", i);
        if (shards_owner(shards,
                         key_hash(S(name), shards->worlds[0].options.hash_seed)) ==
            shard) {
            snprintf(shards->names[shard], sizeof name, "%s", name);
        }
    }
}

void shards_open(struct shards *shards, unsigned count)
{
    *shards = (struct shards){.count = count, .now_ms = WORLD_START_MS};
    arena_init(&shards->arena, NULL, 0, 0);
    for (unsigned i = 0; i < count; i++) {
        uint64_t step = UINT64_MAX / count + 1;
        struct key_range range = {.start = i * step,
                                  .end = i + 1 < count ? (i + 1) * step : 0};
        world_open_range(&shards->worlds[i], range);
        inventory_set_leads(shards->worlds[i].inventory, true);
    }
    for (unsigned i = 0; i < count; i++) {
        shards_name(shards, i);
    }
}

void shards_set_level(struct shards *shards, uint32_t feature_level)
{
    for (unsigned i = 0; i < shards->count; i++) {
        shards->worlds[i].feature_level = feature_level;
    }
}

void shards_close(struct shards *shards)
{
    for (unsigned i = 0; i < shards->count; i++) {
        world_close(&shards->worlds[i]);
    }
    arena_close(&shards->arena);
}

const char *shards_sku(const struct shards *shards, unsigned shard)
{
    return shards->names[shard % shards->count];
}

struct geo_point shards_point(const char *location_id)
{
    int digit = location_id[strlen(location_id) - 1] - '0';
    return (struct geo_point){0, (digit + 1) * 100000000}; /* 10 degrees apart */
}

void shards_location(struct shards *shards, const char *location_id)
{
    for (unsigned i = 0; i < shards->count; i++) {
        struct world *world = &shards->worlds[i];
        struct inventory_command copy = world_location_command(location_id);
        copy.location_upsert.location.longitude_e7 =
            shards_point(location_id).longitude_e7;
        if (key_range_contains(world->options.range,
                               key_hash(S(location_id), world->options.hash_seed))) {
            EXPECT_OK(world_apply(world, copy)->status);
        } else {
            copy.kind = INVENTORY_LOCATION_COPY;
            copy.location_upsert.location.version = 1;
            copy.identity.kind = INVENTORY_IDENTITY_REQUEST; /* none: it has a version */
            EXPECT_OK(world_apply(world, copy)->status);
        }
    }
}

void shards_stock(struct shards *shards, int64_t units)
{
    shards_location(shards, "L1");
    for (unsigned i = 0; i < shards->count; i++) {
        world_sku(&shards->worlds[i], shards->names[i]);
        EXPECT_OK(
            world_adjust(&shards->worlds[i], shards->names[i], "L1", units)->status);
    }
}

unsigned shards_of(const struct shards *shards, const char *sku_id)
{
    return shards_owner(shards, key_hash(S(sku_id), shards->worlds[0].options.hash_seed));
}

void shards_later(struct shards *shards, int64_t ms)
{
    shards->now_ms += ms;
    for (unsigned i = 0; i < shards->count; i++) {
        shards->worlds[i].now_ms = shards->now_ms;
    }
}

void shards_post(struct shards *shards, const struct inventory_command *command)
{
    struct shards_parcel *parcel = &shards->parcels[shards->parcel_count++];
    EXPECT(shards->parcel_count < SHARDS_PARCELS_MAX);
    parcel->kind = command->kind;
    parcel->to_hash = command->identity.anchor;
    EXPECT_OK(command_encode_sku(command, &shards->arena, &parcel->bytes));
}

void shards_pull(struct shards *shards)
{
    const struct inventory_moment now = {.monotonic_us = (uint64_t)shards->now_ms * 1000,
                                         .bounded_ms = shards->now_ms};
    for (unsigned i = 0; i < shards->count; i++) {
        struct inventory_command command;
        inventory_raise_level(shards->worlds[i].inventory,
                              shards->worlds[i].feature_level);
        while (inventory_take_parcel(shards->worlds[i].inventory, &now, &shards->arena,
                                     &command)) {
            shards_post(shards, &command);
        }
        struct sale_report report;
        while (
            shards->on_sale != NULL &&
            inventory_take_sale(shards->worlds[i].inventory, now.monotonic_us, &report)) {
            shards->on_sale(shards, &report);
        }
    }
}

void shards_deliver(struct shards *shards, unsigned parcel)
{
    const struct shards_parcel *taken = &shards->parcels[parcel];
    struct world *world = &shards->worlds[shards_owner(shards, taken->to_hash)];
    struct inventory_command command;
    EXPECT_OK(command_decode_sku(taken->bytes, &shards->arena, &command));
    world_enter(world, &command, &shards->arena);
}

void shards_receive(struct shards *shards, unsigned parcel)
{
    const struct shards_parcel *taken = &shards->parcels[parcel];
    struct inventory_command command;
    EXPECT_OK(command_decode_sku(taken->bytes, &shards->arena, &command));
    if (inventory_is_reply(command.kind)) {
        (void)inventory_receive(
            shards->worlds[shards_owner(shards, taken->to_hash)].inventory, &command);
    }
}

void shards_drop(struct shards *shards, unsigned parcel)
{
    memmove(&shards->parcels[parcel], &shards->parcels[parcel + 1],
            (shards->parcel_count - parcel - 1) * sizeof shards->parcels[0]);
    shards->parcel_count--;
}

void shards_carry(struct shards *shards)
{
    shards_pull(shards);
    while (shards->parcel_count > 0) {
        shards_deliver(shards, 0);
        shards_drop(shards, 0);
        shards_pull(shards);
    }
}

void shards_die(struct shards *shards, unsigned shard)
{
    world_reload(&shards->worlds[shard]);
    inventory_set_leads(shards->worlds[shard].inventory, true);
}

static void shards_copy_rows(struct store *from, struct store_batch *batch)
{
    struct store_cursor *cursor;
    EXPECT_OK(store_cursor_open(from, &(struct store_scan){0}, &cursor));
    for (; cursor->valid; store_cursor_next(cursor)) {
        store_batch_put(batch, cursor->key, cursor->value);
    }
    store_cursor_close(cursor);
}

static void shards_become(struct shards *shards, struct world *world,
                          struct key_range range, const struct ancestry *ancestry,
                          struct store_batch *batch)
{
    world->options.shard_id = SHARDS_FIRST_CHILD_ID + shards->splits++;
    world->options.range = range;
    ancestry_put(batch, world->options.shard_id, ancestry);
    EXPECT_OK(store_write(world->store, batch));
    inventory_free(world->inventory);
    world->inventory = inventory_new(&world->options);
    EXPECT_OK(inventory_load(world->inventory));
    inventory_set_leads(world->inventory, true);
}

struct stager {
    struct store *store;
    uint64_t left; /* stages until the crash */
};

static enum status shards_write_stage(void *context, struct store_batch *batch)
{
    struct stager *stager = context;
    return stager->left-- > 0 ? store_write(stager->store, batch) : STATUS_IO;
}

static uint64_t shards_hash_rows(struct store *store)
{
    struct store_batch rows = {0};
    shards_copy_rows(store, &rows);
    uint64_t hash = hash64(buffer_slice(&rows.changes), 0);
    store_batch_close(&rows);
    return hash;
}

/* A conversion in stages, with a crash and a restart of the parent among them, must give the rows
 * that `whole` has. */
static void shards_check_stages(const struct world *parent, struct inventory_split split,
                                const struct store_batch *whole)
{
    struct inventory_options options = parent->options;
    struct store *expected = memory_store_new();
    struct stager stager = {memory_store_new(), parent->index % 8};
    struct store_batch batch = {0};
    shards_copy_rows(parent->store, &batch);
    EXPECT_OK(store_write(stager.store, &batch));
    EXPECT_OK(store_write(expected, whole));
    split.store = options.store = stager.store;
    split.stages = (struct split_stages){shards_write_stage, &stager, 1};
    (void)!inventory_split(&split, &batch);
    struct inventory *restarted = inventory_new(&options);
    EXPECT_OK(inventory_load(restarted));
    struct store_batch activity;
    inventory_copy_activity(restarted, &activity);
    split.activity = &activity;
    stager.left = UINT64_MAX;
    store_batch_clear(&batch);
    EXPECT_OK(inventory_split(&split, &batch));
    EXPECT_OK(store_write(stager.store, &batch));
    EXPECT_EQ(shards_hash_rows(stager.store), shards_hash_rows(expected));
    store_batch_close(&activity);
    inventory_free(restarted);
    store_batch_close(&batch);
    store_close(stager.store);
    store_close(expected);
}

/* Replaces the loaded halves by those made of the parent's memory, which must be equal. */
static void shards_divide(struct inventory *parent, struct world *worlds[2],
                          const struct store_batch *activity)
{
    struct inventory *halves[] = {inventory_new(&worlds[0]->options),
                                  inventory_new(&worlds[1]->options)};
    inventory_divide(parent, halves);
    for (unsigned side = 0; side < 2; side++) {
        EXPECT_OK(inventory_load_half(halves[side], activity));
        EXPECT_EQ(inventory_digest(halves[side]),
                  inventory_digest(worlds[side]->inventory));
        inventory_free(worlds[side]->inventory);
        worlds[side]->inventory = halves[side];
        inventory_set_leads(halves[side], true);
    }
}

bool shards_split(struct shards *shards, const char *sku_id)
{
    struct world *lower = &shards->worlds[shards_of(shards, sku_id)];
    const struct inventory_split split = {
        .store = lower->store,
        .hash_seed = lower->options.hash_seed,
        .range = lower->options.range,
        .cut = key_hash(S(sku_id), lower->options.hash_seed)};
    struct store_batch batch = {0};
    struct ancestry ancestry;
    if (split.cut == split.range.start || shards->count == SHARDS_MAX) {
        return false;
    }
    world_tick(lower); /* the freeze */
    world_flush(lower);
    EXPECT_OK(ancestry_read(lower->store, NULL, lower->options.shard_id, &ancestry));
    ancestry.ancestors[ancestry.count++] =
        (struct ancestor){lower->options.shard_id, lower->index + 1};
    shards_copy_rows(lower->store, &batch);
    EXPECT_OK(inventory_split(&split, &batch));
    shards_check_stages(lower, split, &batch);
    struct world *upper = &shards->worlds[shards->count++];
    world_open(upper);
    if (lower->log != NULL) {
        world_keep_log(upper);
    }
    upper->now_ms = lower->now_ms;
    upper->feature_level = lower->feature_level;
    upper->index = lower->index;
    upper->requests = lower->requests;
    struct store_batch activity, unused = {0};
    struct inventory_split in_memory = split;
    struct inventory *parent = lower->inventory;
    inventory_copy_activity(parent, &activity);
    in_memory.activity = &activity;
    EXPECT_OK(inventory_split(&in_memory, &unused));
    store_batch_close(&unused);
    lower->inventory = NULL;
    shards_become(shards, lower, (struct key_range){split.range.start, split.cut},
                  &ancestry, &batch);
    shards_become(shards, upper, (struct key_range){split.cut, split.range.end},
                  &ancestry, &batch);
    shards_divide(parent, (struct world *[]){lower, upper}, &activity);
    store_batch_close(&activity);
    store_batch_close(&batch);
    return true;
}

const struct inventory_outcome *shards_apply(struct shards *shards,
                                             struct inventory_command *command)
{
    struct world *world;
    if (command->identity.kind == INVENTORY_IDENTITY_NONE) {
        struct world *first = &shards->worlds[0];
        uint64_t requests = first->requests;
        first->requests = SHARDS_REQUESTS + shards->requests++;
        world_identify(first, command);
        first->requests = requests;
    }
    world = &shards->worlds[shards_owner(shards, command->identity.anchor)];
    return world_apply(world, *command);
}

struct inventory_command shards_hold_command(struct shards *shards, unsigned first,
                                             int64_t quantity,
                                             struct inventory_hold_line *lines)
{
    struct inventory_command command = world_hold_command(lines, shards->count);
    for (unsigned i = 0; i < shards->count; i++) {
        lines[i] = (struct inventory_hold_line){
            .sku_id = S(shards->names[(first + i) % shards->count]),
            .quantity = quantity};
    }
    command.hold_create.prepare_ms = SHARDS_PREPARE_MS;
    command.hold_create.nonce = ++shards->nonce;
    return command;
}

const struct inventory_outcome *shards_change(struct shards *shards,
                                              enum inventory_command_kind kind,
                                              struct inventory_hold_id id)
{
    struct inventory_command command = world_change_command(kind, id);
    return shards_apply(shards, &command);
}

const struct inventory_answer *shards_outcome(struct shards *shards,
                                              const struct inventory_command *command)
{
    struct world *world = &shards->worlds[shards_owner(shards, command->identity.anchor)];
    return world_read(world, (struct inventory_query){.kind = INVENTORY_QUERY_OUTCOME,
                                                      .asked = command});
}

bool shards_waits(const struct shards *shards, const struct inventory_command *command)
{
    return inventory_query_waits(
        shards->worlds[shards_owner(shards, command->identity.anchor)].inventory,
        &(struct inventory_query){.kind = INVENTORY_QUERY_OUTCOME, .asked = command}, 0);
}

int64_t shards_bucket(struct shards *shards, unsigned shard, enum stock_bucket bucket)
{
    return world_bucket(&shards->worlds[shard], shards->names[shard], bucket);
}

void shards_expect(struct shards *shards, int64_t held, int64_t committed,
                   int64_t on_hand)
{
    for (unsigned i = 0; i < shards->count; i++) {
        EXPECT_EQ(shards_bucket(shards, i, STOCK_BUCKET_HELD), held);
        EXPECT_EQ(shards_bucket(shards, i, STOCK_BUCKET_COMMITTED), committed);
        EXPECT_EQ(shards_bucket(shards, i, STOCK_BUCKET_ON_HAND), on_hand);
    }
}

uint64_t shards_unsettled(struct shards *shards)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < shards->count; i++) {
        count += world_read(&shards->worlds[i],
                            (struct inventory_query){.kind = INVENTORY_QUERY_COUNTERS})
                     ->counters.holds_unsettled;
    }
    return count;
}

void shards_come_clean(struct shards *shards)
{
    for (int i = 0; i < 40; i++) {
        shards_later(shards, 5000);
        for (unsigned shard = 0; shard < shards->count; shard++) {
            world_tick(&shards->worlds[shard]);
        }
        shards_carry(shards);
    }
}

void shards_stumble(struct shards *shards, struct shards_chances *chances, int steps)
{
    while (steps-- > 0) {
        if (chances->meanwhile != NULL) {
            chances->meanwhile(chances);
        }
        shards_pull(shards);
        if (rng_below(&chances->rng, 100) < chances->die) {
            shards_die(shards, (unsigned)rng_below(&chances->rng, shards->count));
        }
        if (shards->parcel_count == 0) {
            shards_later(shards, 1 + (int64_t)rng_below(&chances->rng, 400));
            continue;
        }
        unsigned at = (unsigned)rng_below(&chances->rng, shards->parcel_count);
        if (rng_below(&chances->rng, 100) >= chances->lose) {
            shards_deliver(shards, at);
        }
        if (rng_below(&chances->rng, 100) >= chances->repeat) {
            shards_drop(shards, at);
        }
    }
}

void shards_encode_rows(struct shards *shards, struct buffer *out)
{
    for (unsigned i = 0; i < shards->count; i++) {
        struct store_cursor *cursor;
        world_flush(&shards->worlds[i]);
        EXPECT_OK(
            store_cursor_open(shards->worlds[i].store, &(struct store_scan){0}, &cursor));
        for (; cursor->valid; store_cursor_next(cursor)) {
            encode_bytes(out, cursor->key);
            encode_bytes(out, cursor->value);
        }
        store_cursor_close(cursor);
    }
}
