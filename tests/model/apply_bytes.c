/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Made-up logs of two shards that tell each other of their holds, applied: prints the digests
 * after every thousandth step, a hash over all outcomes, and every row of the state at the end
 * in hex. compilers.sh builds it with several compilers and compares what they print; two
 * replicas need not run one binary. Fails when a kind of command that apply knows has not been
 * carried out.
 */
#include "tests/model/apply_bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/feature_level.h"
#include "shard/storage/store.h"
#include "tests/lib/memory_store.h"

uint64_t pick(struct log_maker *maker, uint64_t bound)
{
    return rng_below(&maker->rng, bound);
}

struct slice pick_name(struct log_maker *maker, char letter, uint64_t count)
{
    const char text[2] = {letter, (char)('0' + pick(maker, count))};
    return arena_slice(&maker->arena, slice_of(text, sizeof text));
}

static int64_t pick_units(struct log_maker *maker)
{
    return pick(maker, 40) ? 1 + (int64_t)pick(maker, 9)
                           : INT64_MAX - (int64_t)pick(maker, 3);
}

static void make_allot(struct log_maker *maker, struct inventory_command *command)
{
    struct inventory_allotment *allotment =
        arena_zalloc(&maker->arena, sizeof *allotment);
    allotment->channel = pick_name(maker, 'W', CHANNELS);
    if (pick(maker, 2)) {
        allotment->units = pick_units(maker);
    } else {
        allotment->share = (uint32_t)pick(maker, 6000);
    }
    command->kind = INVENTORY_STOCK_ALLOT;
    command->stock_allot = (struct inventory_stock_allot){
        pick_name(maker, 'S', SKUS), pick_name(maker, 'L', PLACES), allotment, 1, 0};
}

static void make_stock(struct log_maker *maker, struct inventory_command *command)
{
    struct slice sku = pick_name(maker, 'S', SKUS), at = pick_name(maker, 'L', PLACES);
    switch (pick(maker, 5)) {
    case 4:
        make_allot(maker, command);
        return;
    case 0:
        command->kind = INVENTORY_STOCK_SET;
        command->stock_set.sku_id = sku;
        command->stock_set.location_id = at;
        command->stock_set.mask = 2u << pick(maker, 6);
        for (unsigned i = 1; i < STOCK_BUCKET_HELD; i++) {
            command->stock_set.buckets[i] = pick_units(maker);
        }
        return;
    case 1:
        command->kind = INVENTORY_STOCK_MOVE;
        command->stock_move = (struct inventory_stock_move){
            .sku_id = sku,
            .location_id = at,
            .bucket = (enum stock_bucket)(1 + pick(maker, 4)),
            .to_location_id = pick_name(maker, 'L', PLACES),
            .to_bucket = (enum stock_bucket)(1 + pick(maker, 4)),
            .quantity = pick_units(maker)};
        return;
    default:
        command->kind = INVENTORY_STOCK_ADJUST;
        command->stock_adjust = (struct inventory_stock_adjust){
            .sku_id = sku,
            .location_id = at,
            .bucket = (enum stock_bucket)(1 + pick(maker, 6)),
            .delta = pick_units(maker) * (pick(maker, 3) ? 1 : -1)};
        return;
    }
}

static void make_count(struct log_maker *maker, struct inventory_command *command)
{
    struct slice count_id = pick_name(maker, 'C', 2);
    struct inventory_count_line *line = arena_zalloc(&maker->arena, sizeof *line);
    command->kind = (enum inventory_command_kind)(INVENTORY_COUNT_START + pick(maker, 3));
    if (command->kind == INVENTORY_COUNT_START) {
        command->count_start.count_id = count_id;
        command->count_start.location_id = pick_name(maker, 'L', PLACES);
        command->count_start.at_submit = pick(maker, 2);
    } else if (command->kind == INVENTORY_COUNT_SUBMIT) {
        line->sku_id = pick_name(maker, 'S', SKUS);
        line->counted = (int64_t)pick(maker, 30);
        command->count_submit.count_id = count_id;
        command->count_submit.lines = line;
        command->count_submit.line_count = 1;
    } else {
        command->count_close.count_id = count_id;
    }
}

static void make_order(struct log_maker *maker, struct inventory_command *command)
{
    struct inventory_order_item *item = arena_zalloc(&maker->arena, sizeof *item);
    uint64_t known = maker->hold_count < HOLDS ? maker->hold_count : HOLDS;
    item->action = (enum order_action)(ORDER_SHIP + pick(maker, ORDER_ADD));
    item->sku_id = pick_name(maker, 'S', SKUS);
    item->quantity = 1;
    command->order = (struct inventory_order){.hold_id = maker->holds[pick(maker, known)],
                                              .lines_max = 8};
    if (pick(maker, 2)) {
        command->kind = INVENTORY_HOLD_MERGE;
        command->order.donor = maker->holds[pick(maker, known)];
    } else {
        command->kind = INVENTORY_ORDER_CHANGE;
        command->order.items = item;
        command->order.item_count = 1;
    }
}

static void make_hold(struct log_maker *maker, struct inventory_command *command)
{
    struct inventory_hold_line *lines = arena_zalloc(&maker->arena, 2 * sizeof *lines);
    if (pick(maker, 2) && maker->hold_count > 0) {
        command->kind =
            (enum inventory_command_kind)(INVENTORY_HOLD_EXTEND + pick(maker, 5));
        command->hold_change.hold_id = maker->holds[pick(
            maker, maker->hold_count < HOLDS ? maker->hold_count : HOLDS)];
        command->hold_change.ttl_kind = HOLD_TTL_DURATION;
        command->hold_change.ttl_ms = 1 + (int64_t)pick(maker, 9000);
        command->hold_change.life_max_ms = 60000;
        if (command->kind == INVENTORY_HOLD_COMMIT && pick(maker, 2)) {
            lines[0].sku_id = pick_name(maker, 'S', SKUS);
            lines[0].quantity = 1 + (int64_t)pick(maker, 3);
            command->hold_change.lines = lines;
            command->hold_change.line_count = 1;
        }
        return;
    }
    for (int i = 0; i < 2; i++) {
        lines[i].sku_id = pick_name(maker, 'S', SKUS);
        lines[i].location_id =
            pick(maker, 2) ? pick_name(maker, 'L', PLACES) : slice_of(NULL, 0);
        lines[i].quantity = 1 + (int64_t)pick(maker, 5);
    }
    command->kind = INVENTORY_HOLD_CREATE;
    command->hold_create = (struct inventory_hold_create){
        .lines = lines,
        .line_count = 1 + (uint32_t)pick(maker, 2),
        .mode = (enum hold_mode)(1 + pick(maker, 2)),
        .owner = pick_name(maker, 'O', 3),
        .channel = pick(maker, 3) ? slice_of(NULL, 0) : pick_name(maker, 'W', CHANNELS),
        .near = {(int32_t)pick(maker, 2) * 500000000,
                 (int32_t)pick(maker, 9) * 100000000},
        .allow_backorder = pick(maker, 3) == 0,
        .ttl_kind = HOLD_TTL_DURATION,
        .ttl_ms = 1 + (int64_t)pick(maker, 5000),
        .life_max_ms = 60000,
        .owner_holds_max = 10,
        .lines_max = 2,
        .prepare_ms = PREPARE_MS,
        .best_effort_spans = true,
        .nonce = pick(maker, 1 << 20)};
}

/* What the catalogue consists of beside SKUs that are sold. */
static void make_catalogue(struct log_maker *maker, struct inventory_command *command)
{
    static const struct slice values[] = {{(const uint8_t *)"M", 1},
                                          {(const uint8_t *)"L", 1}};
    static const struct inventory_axis axis = {{(const uint8_t *)"size", 4}, values, 2};
    struct slice product = pick_name(maker, 'P', 3);
    switch (pick(maker, 7)) {
    case 0:
        command->sku_upsert.sku.sku_id = pick_name(maker, 'D', 3); /* never in stock */
        return;
    case 1:
        command->kind = INVENTORY_SKU_DELETE;
        command->sku_delete.sku_id = pick_name(maker, 'D', 3);
        return;
    case 2:
        command->kind = INVENTORY_PRODUCT_DELETE;
        command->product_delete.product_id = product;
        return;
    case 3:
        command->kind = INVENTORY_PRODUCT_GENERATE;
        command->product_generate.product_id = product;
        return;
    case 4:
        command->kind = INVENTORY_REQUEST_SEAL;
        command->identity.anchor = pick(maker, UINT64_MAX);
        return;
    default:
        command->kind = INVENTORY_PRODUCT_UPSERT;
        command->product_upsert.product.product_id = product;
        command->product_upsert.product.axes = &axis;
        command->product_upsert.product.axis_count = (uint32_t)pick(maker, 2);
        return;
    }
}

static void make_command(struct log_maker *maker, struct inventory_command *command)
{
    uint64_t kind = pick(maker, 21);
    *command = (struct inventory_command){.kind = INVENTORY_SKU_UPSERT};
    if (kind == 20) {
        make_catalogue(maker, command);
    } else if (kind == 0) {
        command->sku_upsert.sku.sku_id = pick_name(maker, 'S', SKUS);
        command->sku_upsert.sku.name = slice_from_string("thing");
        command->sku_upsert.sku.state = SKU_STATE_ACTIVE; /* a stream makes drafts */
    } else if (kind == 1) {
        command->kind = INVENTORY_LOCATION_UPSERT;
        command->location_upsert.location.location_id = pick_name(maker, 'L', PLACES);
        command->location_upsert.location.latitude_e7 = (int32_t)pick(maker, 900000001);
        command->location_upsert.location.longitude_e7 = (int32_t)pick(maker, 1800000001);
    } else if (kind < 9) {
        make_stock(maker, command);
    } else if (kind < 12) {
        make_count(maker, command);
    } else if (kind < 14 && maker->feature_level >= FEATURE_LEVEL_2) {
        make_order(maker, command);
    } else {
        make_hold(maker, command);
    }
    make_identity(maker, command);
}

void make_identity(struct log_maker *maker, struct inventory_command *command)
{
    maker->requests++;
    command->identity = (struct inventory_identity){
        .kind = INVENTORY_IDENTITY_REQUEST,
        .anchor = inventory_command_anchor(command, SEED),
        .request_id = hash128(slice_of(&maker->requests, sizeof maker->requests), 5),
        .fingerprint = inventory_command_fingerprint(command),
        .request_ms = maker->now_ms};
}

static uint64_t outcome_mix(uint64_t hash, const struct inventory_outcome *outcome)
{
    hash = hash_mix(hash ^ (uint64_t)outcome->status);
    hash = hash_mix(hash ^ outcome->etag);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT && outcome->has_level; i++) {
        hash = hash_mix(hash ^ (uint64_t)outcome->level.buckets[i]);
    }
    hash = hash_mix(hash ^ outcome->hold.hold_id.unique);
    hash = hash_mix(hash ^ (uint64_t)outcome->delivery_units);
    hash = hash_mix(hash ^ (uint64_t)outcome->count.found);
    return hash_mix(hash ^ (uint64_t)outcome->count.lost);
}

static void print_hex(struct slice bytes, char end)
{
    for (size_t i = 0; i < bytes.size; i++) {
        printf("%02x", bytes.data[i]);
    }
    putchar(end);
}

static int print_rows(struct store *store)
{
    const struct store_scan scan = {.descending = false};
    struct store_cursor *cursor;
    if (store_cursor_open(store, &scan, &cursor) != STATUS_OK) {
        return 1;
    }
    for (; cursor->valid; store_cursor_next(cursor)) {
        print_hex(cursor->key, ' ');
        print_hex(cursor->value, '\n');
    }
    store_cursor_close(cursor);
    return 0;
}

/* --- The shards --------------------------------------------------------------------------- */

struct shard *shard_of(struct log_maker *maker, uint64_t hash)
{
    struct shard *shard = maker->shards;
    while (!key_range_contains(shard->range, hash)) {
        shard++;
    }
    return shard;
}

/* One entry. */
void shard_apply(struct log_maker *maker, struct shard *shard,
                 const struct inventory_command *command, struct inventory_outcome *out)
{
    inventory_entry_begin(shard->inventory, &(struct apply_position){
                                                .index = ++shard->index,
                                                .term = 1,
                                                .log_ms = maker->now_ms,
                                                .feature_level = maker->feature_level});
    inventory_apply(shard->inventory, command, &maker->arena, out);
    inventory_entry_end(shard->inventory);
    maker->outcomes = outcome_mix(maker->outcomes, out);
    maker->done[command->kind] +=
        out->status == STATUS_OK ||
        (command->kind == INVENTORY_REQUEST_SEAL && out->status == STATUS_CANCELLED);
}

/* What they have to tell each other, until nothing is left. */
void shards_talk(struct log_maker *maker)
{
    const struct inventory_moment now = {.monotonic_us = (uint64_t)maker->now_ms * 1000,
                                         .bounded_ms = maker->now_ms};
    struct inventory_command parcel;
    struct inventory_outcome outcome;
    for (int s = 0; s < SHARDS; s++) {
        while (inventory_take_parcel(maker->shards[s].inventory, &now, &maker->arena,
                                     &parcel)) {
            if (parcel.kind != INVENTORY_HOLD_VOTE ||
                pick(maker, 8)) { /* some are lost */
                shard_apply(maker, shard_of(maker, parcel.identity.anchor), &parcel,
                            &outcome);
                s = -1; /* there may be an answer */
                break;
            }
        }
    }
}

/* --- What a server tells shards by itself --------------------------------------------------- */

static void apply_alias(struct log_maker *maker)
{
    struct inventory_command command = {.kind = INVENTORY_ALIAS_RESERVE};
    struct inventory_outcome outcome;
    command.alias_reserve =
        (struct inventory_alias_reserve){.identifier = pick_name(maker, 'A', 9),
                                         .sku_id = pick_name(maker, 'S', SKUS),
                                         .by = 1 + pick(maker, 3)};
    if (pick(maker, 2)) {
        command = (struct inventory_command){
            .kind = INVENTORY_ALIAS_SETTLE,
            .alias_settle = {.identifier = command.alias_reserve.identifier,
                             .sku_id = command.alias_reserve.sku_id,
                             .by = command.alias_reserve.by,
                             .bound = pick(maker, 4) == 0}};
    }
    shard_apply(maker, shard_of(maker, inventory_command_anchor(&command, SEED)),
                &command, &outcome);
}

static void apply_tick(struct log_maker *maker)
{
    const uint64_t sku = key_hash(pick_name(maker, 'S', SKUS), SEED);
    const struct inventory_command command = {
        .kind = INVENTORY_TICK, .tick = {.sku_hashes = &sku, .sku_count = 1}};
    struct inventory_outcome outcome;
    shard_apply(maker, shard_of(maker, sku), &command, &outcome);
}

/* The home gives the incarnation, the others take it. */
static void source_open(struct log_maker *maker)
{
    struct inventory_command command = {.kind = INVENTORY_SOURCE_OPEN};
    struct inventory_outcome outcome;
    struct shard *home = &maker->shards[0];
    maker->source = (struct inventory_source){.id = {7, 8}, .epoch = 1};
    command.source_open =
        (struct inventory_source_open){.source = maker->source, .sources_max = 4};
    shard_apply(maker, home, &command, &outcome);
    maker->source.incarnation = outcome.source.incarnation;
    command.source_open.source = maker->source;
    for (int s = 1; s < SHARDS; s++) {
        shard_apply(maker, &maker->shards[s], &command, &outcome);
    }
}

static void source_send(struct log_maker *maker)
{
    struct inventory_source_item item = {
        .sequence = ++maker->sequence,
        .sku_id = pick_name(maker, 'S', SKUS + 1),
        .location_id = pick_name(maker, 'L', PLACES),
        .absolute = pick(maker, 2),
        .bucket = (enum stock_bucket)(1 + pick(maker, 4)),
        .quantity = pick_units(maker),
        .occurred_ms = maker->now_ms - (int64_t)pick(maker, 5000)};
    struct shard *shard = shard_of(maker, key_hash(item.sku_id, SEED));
    struct inventory_command command = {.kind = INVENTORY_SOURCE_UPDATE};
    struct inventory_outcome outcome;
    command.source_update =
        (struct inventory_source_update){.source = maker->source,
                                         .range = shard->range,
                                         .prev = shard->sequence,
                                         .on_missing = INVENTORY_MISSING_CREATE,
                                         .by_bucket = true,
                                         .attributes_max = 4,
                                         .items = &item,
                                         .item_count = 1};
    shard_apply(maker, shard, &command, &outcome);
    shard->sequence = item.sequence;
    if (maker->sequence % 16 == 0) {
        command =
            (struct inventory_command){.kind = INVENTORY_SOURCE_THROUGH,
                                       .source_through = {.source = maker->source,
                                                          .through = maker->sequence,
                                                          .mark = pick(maker, 3)}};
        shard_apply(maker, &maker->shards[0], &command, &outcome);
    }
}

/* --- Steps ---------------------------------------------------------------------------------- */

/* A location is copied to the other shard, a count begins and ends at both. */
static void apply_elsewhere(struct log_maker *maker, const struct shard *home,
                            const struct inventory_command *command,
                            const struct inventory_outcome *told)
{
    struct inventory_command other = *command;
    struct inventory_outcome outcome;
    for (int s = 0; s < SHARDS; s++) {
        struct shard *shard = &maker->shards[s];
        if (shard == home) {
            continue;
        }
        if (command->kind == INVENTORY_LOCATION_UPSERT && told->has_location) {
            other = (struct inventory_command){.kind = INVENTORY_LOCATION_COPY};
            other.location_upsert.location = told->location;
            shard_apply(maker, shard, &other, &outcome);
        } else if (command->kind == INVENTORY_COUNT_START ||
                   command->kind == INVENTORY_COUNT_CLOSE) {
            other.identity.anchor = shard->range.start;
            shard_apply(maker, shard, &other, &outcome);
        }
    }
}

/* Some adjustments are lines of an import. */
static void apply_identity(struct log_maker *maker, struct inventory_command *command)
{
    if (command->kind == INVENTORY_STOCK_ADJUST && pick(maker, 4) == 0) {
        struct inventory_identity *identity = &command->identity;
        identity->kind = INVENTORY_IDENTITY_IMPORT;
        identity->import_id = (struct hash128){3, 1 + pick(maker, 2)};
        identity->line = ++maker->lines;
        identity->imports_max = identity->imports_refused_max = 100000;
    }
}

static void apply_one(struct log_maker *maker)
{
    struct inventory_command command;
    struct inventory_outcome outcome;
    struct shard *shard;
    maker->now_ms += (int64_t)pick(maker, 200);
    make_command(maker, &command);
    apply_identity(maker, &command);
    shard = shard_of(maker, command.identity.anchor);
    shard_apply(maker, shard, &command, &outcome);
    if (command.kind == INVENTORY_HOLD_CREATE && outcome.status == STATUS_OK) {
        maker->holds[maker->hold_count++ % HOLDS] = outcome.hold.hold_id;
    }
    apply_elsewhere(maker, shard, &command, &outcome);
    switch (pick(maker, 12)) {
    case 0:
        apply_alias(maker);
        break;
    case 1:
        apply_tick(maker);
        break;
    case 2:
        source_send(maker);
        break;
    default:
        break;
    }
    if (maker->feature_level >= FEATURE_LEVEL_3) {
        apply_level_3(maker);
    }
    if (maker->feature_level >= FEATURE_LEVEL_4) {
        apply_level_4(maker);
    }
    if (pick(maker, 4)) { /* else later, so that some ask what became of a hold */
        shards_talk(maker);
    }
    arena_reset(&maker->arena);
}

/* --- The program ------------------------------------------------------------------------------ */

static void shards_open(struct log_maker *maker)
{
    for (int s = 0; s < SHARDS; s++) {
        struct shard *shard = &maker->shards[s];
        shard->store = memory_store_new();
        shard->range = (struct key_range){s == 0 ? 0 : UINT64_MAX / 2 + 1,
                                          s == 0 ? UINT64_MAX / 2 + 1 : 0};
        shard->inventory = inventory_new(
            &(struct inventory_options){.shard_id = 3 + (uint64_t)s,
                                        .range = shard->range,
                                        .hash_seed = SEED,
                                        .store = shard->store,
                                        .request_memory_max_bytes = 1 << 30});
        inventory_set_leads(shard->inventory, true);
    }
}

static int shards_close(struct log_maker *maker)
{
    int failed = 0;
    for (int s = 0; s < SHARDS; s++) {
        struct shard *shard = &maker->shards[s];
        struct store_batch batch;
        store_batch_init(&batch);
        inventory_collect(shard->inventory, &batch);
        failed +=
            store_write(shard->store, &batch) != STATUS_OK || print_rows(shard->store);
        store_batch_close(&batch);
        inventory_free(shard->inventory);
        store_close(shard->store);
    }
    return failed;
}

/* A kind that is new has to be made here, too. */
static int kinds_missing(const struct log_maker *maker)
{
    int missing = 0;
    for (uint32_t kind = 0; kind < KINDS; kind++) {
        if (inventory_command_known(kind) && maker->done[kind] == 0) {
            fprintf(stderr, "no command of kind %u was carried out: make some in %s\n",
                    kind, __FILE__);
            missing++;
        }
    }
    return missing;
}

int main(void)
{
    static struct log_maker maker = {.now_ms = START_MS};
    int failed;
    rng_init(&maker.rng, 2026);
    arena_init(&maker.arena, NULL, 0, 0);
    shards_open(&maker);
    source_open(&maker);
    for (int step = 1; step <= ENTRIES; step++) {
        maker.feature_level = FEATURE_LEVEL_1 + (uint32_t)(step - 1) / (ENTRIES / 5);
        apply_one(&maker);
        for (int s = 0; s < SHARDS && step % 1000 == 0; s++) {
            printf("%d %d %016" PRIx64 "\n", step, s,
                   inventory_digest(maker.shards[s].inventory));
        }
    }
    printf("outcomes %016" PRIx64 ", holds %" PRIu64 "\n", maker.outcomes,
           maker.hold_count);
    failed = kinds_missing(&maker) + shards_close(&maker);
    arena_close(&maker.arena);
    return failed > 0;
}
