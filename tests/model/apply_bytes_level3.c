/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of feature level 3 in the log of apply_bytes.c, and the state that they need. */
#include "shard/inventory/orphan.h"
#include "shard/inventory/price_book.h"
#include "tests/model/apply_bytes.h"

enum {
    REFERENCES = 3,
    LIFE_MS = 60000,
};

struct inventory_outcome request(struct log_maker *maker,
                                 struct inventory_command *command)
{
    struct inventory_outcome outcome;
    make_identity(maker, command);
    shard_apply(maker, shard_of(maker, command->identity.anchor), command, &outcome);
    return outcome;
}

static struct slice pick_sku(struct log_maker *maker)
{
    return pick(maker, 2) ? pick_name(maker, 'K', LOT_SKUS) : pick_name(maker, 'S', SKUS);
}

static struct inventory_money pick_price(struct log_maker *maker)
{
    const int64_t cents = 1 + (int64_t)pick(maker, 5000);
    return (struct inventory_money){"EUR", cents / 100,
                                    (int32_t)(cents % 100) * 10000000};
}

/* Moves the bytes into the arena. */
static struct slice keep_bytes(struct log_maker *maker, struct buffer *bytes)
{
    const struct slice kept = arena_slice(&maker->arena, buffer_slice(bytes));
    buffer_close(bytes);
    return kept;
}

/* --- Lots, deliveries and prices ----------------------------------------------------------- */

/* Keeps a SKU by lot, adds units without a lot, and labels some. */
static void apply_label(struct log_maker *maker)
{
    const struct slice sku = pick_name(maker, 'K', LOT_SKUS);
    const struct slice at = pick_name(maker, 'L', PLACES);
    const int64_t units = 1 + (int64_t)pick(maker, 9);
    struct inventory_command command = {
        .kind = INVENTORY_SKU_UPSERT,
        .sku_upsert = {
            .sku = {.sku_id = sku, .price = pick_price(maker), .lots = SKU_LOTS_LOTS},
            .update_mask = SKU_FIELD_LOTS | SKU_FIELD_PRICE}};
    request(maker, &command);
    command = (struct inventory_command){.kind = INVENTORY_STOCK_ADJUST,
                                         .stock_adjust = {.sku_id = sku,
                                                          .location_id = at,
                                                          .bucket = STOCK_BUCKET_ON_HAND,
                                                          .delta = units}};
    request(maker, &command);
    command =
        (struct inventory_command){.kind = INVENTORY_LOT_LABEL,
                                   .lot_label = {.sku_id = sku,
                                                 .location_id = at,
                                                 .trace.lot = pick_name(maker, 'X', LOTS),
                                                 .on_hand = units}};
    if (pick(maker, 4) == 0) {
        command.lot_label.expire_ms = maker->now_ms + LIFE_MS;
    }
    request(maker, &command);
}

/* Receives or cancels a whole reference, which goes to every shard. */
static void apply_reference(struct log_maker *maker)
{
    struct inventory_command command = {.delivery_change.reference =
                                            pick_name(maker, 'R', REFERENCES)};
    command.kind =
        pick(maker, 2) ? INVENTORY_DELIVERY_RECEIVE_ALL : INVENTORY_DELIVERY_CANCEL_ALL;
    for (int s = 0; s < SHARDS; s++) {
        command.identity.anchor = maker->shards[s].range.start;
        request(maker, &command);
    }
}

/* Creates or changes a delivery, and sometimes receives or cancels it. */
static void apply_delivery(struct log_maker *maker)
{
    struct inventory_command command = {.kind = INVENTORY_DELIVERY_PUT};
    struct inventory_delivery_change *change = &command.delivery_change;
    change->sku_id = pick_sku(maker);
    change->location_id = pick_name(maker, 'L', PLACES);
    change->reference = pick_name(maker, 'R', REFERENCES);
    change->quantity = 3 + (int64_t)pick(maker, 9);
    change->expected_ms = maker->now_ms + (int64_t)pick(maker, LIFE_MS);
    request(maker, &command);
    if (pick(maker, 2)) {
        return;
    }
    command.kind =
        pick(maker, 2) ? INVENTORY_DELIVERY_RECEIVE : INVENTORY_DELIVERY_CANCEL;
    change->quantity = (int64_t)pick(maker, 4); /* 0: all that is open */
    change->expected_ms = 0;
    if (command.kind == INVENTORY_DELIVERY_RECEIVE && change->sku_id.data[0] == 'K') {
        change->trace.lot = pick_name(maker, 'X', LOTS);
    }
    request(maker, &command);
}

static void apply_sample(struct log_maker *maker)
{
    struct inventory_command command = {.kind = INVENTORY_PRICE_SAMPLE,
                                        .price_sample.sku_id = pick_sku(maker)};
    struct inventory_outcome outcome;
    struct buffer entries = {0};
    price_entry_append(&entries, &(struct price_entry){.kind = PRICE_KIND_OFFER,
                                                       .price = pick_price(maker),
                                                       .quantity = 1});
    price_entry_append(&entries,
                       &(struct price_entry){.kind = PRICE_KIND_COVER,
                                             .quantity = 1 + (int64_t)pick(maker, 30)});
    command.price_sample.entries = keep_bytes(maker, &entries);
    shard_apply(maker, shard_of(maker, inventory_command_anchor(&command, SEED)),
                &command, &outcome);
}

/* --- Sales --------------------------------------------------------------------------------- */

/* Commits a hold with a buyer. Later steps may ship, edit or cancel the order. */
static void apply_sale(struct log_maker *maker)
{
    struct inventory_hold_line lines[2] = {0};
    struct buffer buyer = {0};
    for (int i = 0; i < 2; i++) {
        lines[i].sku_id = pick_sku(maker);
        lines[i].quantity = 1 + (int64_t)pick(maker, 3);
    }
    sale_buyer_encode(&buyer,
                      &(struct sale_buyer){.actor = {pick(maker, UINT64_MAX), 1},
                                           .sealed_id = slice_from_string("sealed")});
    struct inventory_command command = {
        .kind = INVENTORY_HOLD_CREATE,
        .hold_create = {.lines = lines,
                        .line_count = 2,
                        .mode = HOLD_MODE_ALL_OR_NOTHING,
                        .ttl_kind = HOLD_TTL_DURATION,
                        .ttl_ms = LIFE_MS,
                        .life_max_ms = LIFE_MS,
                        .lines_max = 2,
                        .prepare_ms = PREPARE_MS,
                        .nonce = pick(maker, 1 << 20),
                        .buyer = keep_bytes(maker, &buyer)}};
    const struct inventory_outcome created = request(maker, &command);
    if (created.status == STATUS_OK) {
        maker->holds[maker->hold_count++ % HOLDS] = created.hold.hold_id;
        shards_talk(maker);
        command = (struct inventory_command){.kind = INVENTORY_HOLD_COMMIT,
                                             .hold_change.hold_id = created.hold.hold_id};
        request(maker, &command);
    }
}

/* Acts as the buyers' shards: acknowledges the reported lines, which count among the outcomes. */
static void acknowledge_sales(struct log_maker *maker, struct shard *shard)
{
    struct sale_report report;
    while (
        inventory_take_sale(shard->inventory, (uint64_t)maker->now_ms * 1000, &report)) {
        struct inventory_command command = {
            .kind = INVENTORY_SALE_ACK,
            .identity.anchor = report.hold_id.high,
            .hold_message.hold_id = {report.hold_id.high, report.hold_id.low}};
        struct inventory_outcome outcome;
        struct sale_line line;
        struct reader reader;
        maker->outcomes = hash64(report.lines, maker->outcomes);
        reader_init(&reader, report.lines);
        while (sale_line_next(&reader, &line)) {
            command.hold_message.version = line.version;
        }
        shard_apply(maker, shard, &command, &outcome);
    }
}

/* --- Sources and orphans ------------------------------------------------------------------- */

/* Opens a second source at every shard and deletes it. Only a higher epoch may open it again. */
static void apply_source_delete(struct log_maker *maker)
{
    const struct hash128 id = {7, 9};
    const struct inventory_command deletion = {.kind = INVENTORY_SOURCE_DELETE,
                                               .source_delete.id = id};
    struct inventory_command opening = {
        .kind = INVENTORY_SOURCE_OPEN,
        .source_open = {.source = {.id = id, .epoch = ++maker->deleted_epoch},
                        .sources_max = 4,
                        .name = slice_from_string("second")}};
    struct inventory_outcome outcome;
    for (int s = 0; s < SHARDS; s++) {
        shard_apply(maker, &maker->shards[s], &opening, &outcome);
        opening.source_open.source.incarnation = outcome.source.incarnation;
        shard_apply(maker, &maker->shards[s], &deletion, &outcome);
    }
}

struct orphan_search {
    struct log_maker *maker;
    struct inventory_hold_id hold_id;
    struct inventory_claim found; /* kind 0: none */
};

static void orphan_keep(void *context, const struct inventory_claim *claim)
{
    struct orphan_search *search = context;
    struct arena *arena = &search->maker->arena;
    struct inventory_claim_line *lines =
        arena_zalloc(arena, (claim->line_count + 1) * sizeof *lines);
    for (uint32_t i = 0; i < claim->line_count; i++) {
        lines[i] = claim->lines[i];
        lines[i].location_id = arena_slice(arena, lines[i].location_id);
    }
    search->found = *claim;
    search->found.name = arena_slice(arena, claim->name);
    search->found.reference = arena_slice(arena, claim->reference);
    search->found.lines = lines;
}

static void orphan_judge(void *context, const struct inventory_claim *claim)
{
    struct orphan_search *search = context;
    if (claim->hold_id.unique == search->hold_id.unique) {
        struct log_maker *maker = search->maker;
        const struct shard *home = shard_of(maker, claim_judge_hash(claim));
        const enum status status =
            claim_judge(home->inventory, claim, orphan_keep, search);
        maker->outcomes = hash_mix(maker->outcomes ^ (uint64_t)status);
    }
}

/* Claims units for a hold that its shard does not have, as after lost writes, and releases them. */
static void apply_orphan(struct log_maker *maker)
{
    const struct slice sku = pick_sku(maker);
    const uint64_t key = key_hash(sku, SEED);
    struct shard *shard = shard_of(maker, key);
    const struct inventory_message_line line = {.quantity = 1 + (int64_t)pick(maker, 3)};
    struct orphan_search search = {.maker = maker,
                                   .hold_id = {~key, pick(maker, UINT64_MAX)}};
    struct inventory_outcome outcome;
    struct inventory_command command = {
        .kind = INVENTORY_HOLD_PREPARE,
        .identity.anchor = key,
        .hold_message = {.hold_id = search.hold_id,
                         .sku_hash = key,
                         .version = 1,
                         .expire_ms = maker->now_ms + LIFE_MS,
                         .lines = &line,
                         .line_count = 1,
                         .sku_id = sku,
                         .request_id = {key, search.hold_id.unique},
                         .request_ms = maker->now_ms}};
    shard_apply(maker, shard, &command, &outcome);
    command.kind = INVENTORY_HOLD_STATE;
    command.hold_message.version = 2;
    command.hold_message.state = pick(maker, 2) ? HOLD_STATE_HELD : HOLD_STATE_COMMITTED;
    command.hold_message.line_count = 0;
    shard_apply(maker, shard, &command, &outcome);
    for (struct claim_cursor cursor = {.kind = CLAIM_UNITS};
         cursor.kind == CLAIM_UNITS;) {
        claims_scan(shard->inventory, &cursor, orphan_judge, &search);
    }
    if (search.found.kind == CLAIM_UNITS) {
        command =
            (struct inventory_command){.kind = INVENTORY_ORPHAN_RELEASE,
                                       .orphan_release = {search.found, pick(maker, 2)}};
        shard_apply(maker, shard, &command, &outcome);
    }
}

void apply_level_3(struct log_maker *maker)
{
    const uint64_t kind = pick(maker, 32);
    if (kind < 10) {
        apply_delivery(maker);
    } else if (kind < 11) {
        apply_reference(maker);
    } else if (kind < 14) {
        apply_label(maker);
    } else if (kind < 16) {
        apply_sample(maker);
    } else if (kind < 19) {
        apply_sale(maker);
    } else if (kind < 20) {
        apply_source_delete(maker);
    } else if (kind < 22) {
        apply_orphan(maker);
    } else if (kind < 30) {
        acknowledge_sales(maker, &maker->shards[kind % SHARDS]);
    }
}
