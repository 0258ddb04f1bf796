/* SPDX-License-Identifier: Apache-2.0 */
/* The log commands of SKU shards: struct inventory_command and command.proto. */
#include "shard/inventory/inventory.h"
#include "shard/replica/codec.h"

/* clang-format off */
/* --- Catalogue --------------------------------------------------------------------------- */

CODEC(command_money, CommandMoney, struct inventory_money, MONEY_ROWS)
CODEC(command_attribute, CommandAttribute, struct inventory_attribute, ATTRIBUTE_ROWS)

CODEC(command_axis, CommandAxis, struct inventory_axis,
    (BYTES, name) (SLICES, values, values, value_count, INVENTORY_AXIS_VALUES_MAX))

/* The rows for a list of catalog_fields.h. RESOURCE is the command's member that holds its struct. */
#define LOG_TEXT(member, detail) (BYTES, member, RESOURCE.member)
#define LOG_ID LOG_TEXT
#define LOG_NUMBER(member, detail) (ENUM, member, RESOURCE.member)
#define LOG_MONEY(member, detail) (MESSAGE, member, RESOURCE.member, command_money)
#define LOG_BYTES(member, field) (BYTES, field, RESOURCE.member)
#define LOG_VALUE(member, field) (ENUM, field, RESOURCE.member)
#define LOG_TEXTS(member, detail, count, most) (SLICES, member, RESOURCE.member, RESOURCE.count, most)
#define LOG_ATTRIBUTES(member, detail, count, most) \
    (LIST, member, RESOURCE.member, RESOURCE.count, most, command_attribute)
#define LOG_AXES(member, detail, count, most) \
    (LIST, member, RESOURCE.member, RESOURCE.count, most, command_axis)
#define LOG_PATHS LOG_AXES
#define LOG_LISTS LOG_AXES
#define LOG_FIELD(kind, bit, level, member, field, ...) LOG_##kind(member, __VA_ARGS__)
#define LOG_FIELDS(fields) fields(FIELD_SKIP, LOG_FIELD) fields(LOG_FIELD, FIELD_SKIP)

#define RESOURCE sku
CODEC(sku_upsert, SkuUpsert, struct inventory_sku_upsert,
    (BYTES, sku_id, sku.sku_id)
    LOG_FIELDS(SKU_FIELDS)
    (SLICES, merged_names, merged_names, merged_count, INVENTORY_ATTRIBUTES_MAX)
    (SLICES, reserved, reserved, reserved_count, INVENTORY_GTINS_MAX + INVENTORY_ALIASES_MAX)
    (NUMBER, update_mask) (NUMBER, etag) (NUMBER, attributes_max) (BYTES, taken) (NUMBER, claim)
    (NUMBER, if_absent) (NUMBER, keeps_promises) (NUMBER, claims_id) (NUMBER, must_exist))
#undef RESOURCE

CODEC(sku_delete, SkuDelete, struct inventory_sku_delete, (BYTES, sku_id) (NUMBER, etag))

CODEC(alias_reserve, AliasReserve, struct inventory_alias_reserve,
    (BYTES, identifier) (BYTES, sku_id) (NUMBER, by) (NUMBER, bound))

CODEC(alias_settle, AliasSettle, struct inventory_alias_settle,
    (BYTES, identifier) (BYTES, sku_id) (NUMBER, by) (NUMBER, bound))

#define RESOURCE product
CODEC(product_upsert, ProductUpsert, struct inventory_product_upsert,
    (BYTES, product_id, product.product_id)
    LOG_FIELDS(PRODUCT_FIELDS)
    (NUMBER, update_mask) (NUMBER, etag))
#undef RESOURCE

CODEC(product_delete, ProductDelete, struct inventory_product_delete,
    (BYTES, product_id) (NUMBER, etag))

CODEC(product_generate, ProductGenerate, struct inventory_product_generate,
    (BYTES, product_id) (NUMBER, payload))

#define RESOURCE location
CODEC(location_upsert, LocationUpsert, struct inventory_location_upsert,
    (BYTES, location_id, location.location_id)
    LOG_FIELDS(LOCATION_FIELDS)
    (NUMBER, version, location.version)
    (NUMBER, location_etag, location.etag)
    (NUMBER, create_ms, location.create_ms)
    (NUMBER, update_ms, location.update_ms)
    (NUMBER, etag) (NUMBER, update_mask))
#undef RESOURCE

/* --- Stock ------------------------------------------------------------------------------- */

#define TRACE_ROWS (BYTES, lot, trace.lot) (BYTES, serials, trace.serials)

CODEC(stock_adjust, StockAdjust, struct inventory_stock_adjust,
    (BYTES, sku_id) (BYTES, location_id) (ENUM, bucket) (NUMBER, delta) (ENUM, reason)
    (BYTES, reference) (NUMBER, etag) (NUMBER, occurred_ms) (NUMBER, expire_ms) TRACE_ROWS)
/* clang-format on */

/* Every bucket is sent, as 0 unless the mask has it. */
static enum status buckets_encode(const struct inventory_stock_set *in,
                                  PB(StockSet) * out, struct arena *arena)
{
    MAPPING_ALLOCATE(out->buckets, STOCK_BUCKET_COUNT)
    out->n_buckets = STOCK_BUCKET_COUNT;
    for (unsigned i = 0; i < STOCK_BUCKET_COUNT; i++) {
        out->buckets[i] = (in->mask & 1U << i) != 0 ? in->buckets[i] : 0;
    }
    return STATUS_OK;
}

static enum status buckets_decode(const PB(StockSet) * in,
                                  struct inventory_stock_set *out, struct arena *arena)
{
    (void)arena;
    MAPPING_REQUIRE(in->n_buckets <= STOCK_BUCKET_COUNT, STATUS_TOO_LARGE)
    for (size_t i = 0; i < in->n_buckets; i++) {
        out->buckets[i] = in->buckets[i];
    }
    return STATUS_OK;
}

/* clang-format off */
CODEC(stock_set, StockSet, struct inventory_stock_set,
    (BYTES, sku_id) (BYTES, location_id) (NUMBER, mask) (CUSTOM, buckets)
    (NUMBER, has_expected_on_hand) (NUMBER, expected_on_hand) (NUMBER, etag) (ENUM, reason)
    (BYTES, reference) (NUMBER, occurred_ms) (BYTES, lots))

CODEC(stock_move, StockMove, struct inventory_stock_move,
    (BYTES, sku_id) (BYTES, location_id) (ENUM, bucket) (BYTES, to_location_id) (ENUM, to_bucket)
    (NUMBER, quantity) (ENUM, reason) (BYTES, reference) (NUMBER, occurred_ms)
    (NUMBER, expire_ms) TRACE_ROWS)

CODEC(command_allotment, CommandAllotment, struct inventory_allotment,
    (BYTES, channel) (NUMBER, units) (NUMBER, share) (NUMBER, taken) (NUMBER, sold))

CODEC(stock_allot, StockAllot, struct inventory_stock_allot,
    (BYTES, sku_id) (BYTES, location_id) (NUMBER, etag)
    (LIST, allotments, allotments, allotment_count, INVENTORY_ALLOTMENTS_MAX, command_allotment))

CODEC(count_start, CountStart, struct inventory_count_start,
    (BYTES, count_id) (BYTES, location_id) (NUMBER, at_submit))

CODEC(command_count_line, CommandCountLine, struct inventory_count_line,
    (BYTES, sku_id) (NUMBER, counted) (BYTES, lots))

CODEC(count_submit, CountSubmit, struct inventory_count_submit,
    (BYTES, count_id) (LIST, lines, lines, line_count, INVENTORY_COUNT_SUBMIT_MAX, command_count_line)
    (BYTES, location_id))

CODEC(count_close, CountClose, struct inventory_count_close,
    (BYTES, count_id) (NUMBER, discard) (BYTES, location_id))

/* --- Holds and orders -------------------------------------------------------------------- */

#define NEAR_ROWS \
    (NUMBER, near_latitude_e7, near.latitude_e7) (NUMBER, near_longitude_e7, near.longitude_e7)

CODEC(command_hold_id, CommandHoldId, struct inventory_hold_id, (NUMBER, anchor) (NUMBER, unique))

CODEC(command_hold_line, CommandHoldLine, struct inventory_hold_line,
    (BYTES, sku_id) (BYTES, location_id) (NUMBER, quantity) (ENUM, kit_role))

CODEC(delivery_change, DeliveryChange, struct inventory_delivery_change,
    (BYTES, sku_id) (BYTES, location_id) (BYTES, reference) (NUMBER, quantity) (NUMBER, expected_ms)
    (NUMBER, received) (NUMBER, already_incoming) (NUMBER, imported) (NUMBER, transfer) (NUMBER, allow_excess)
    (NUMBER, occurred_ms) (NUMBER, expire_ms) TRACE_ROWS)

CODEC(stored_code, StoredCode, struct imported_code, IMPORTED_CODE_ROWS)
CODEC(price_strike, PriceStrike, struct inventory_price_strike, (BYTES, sku_id) (MESSAGE, price, price, command_money) (NUMBER, at_ms))
CODEC(price_sample, PriceSample, struct inventory_price_sample, (BYTES, sku_id) (BYTES, entries))

CODEC(lot_block, LotBlock, struct inventory_lot_block, (BYTES, sku_id) (BYTES, lot) (BYTES, reason) (NUMBER, release))

CODEC(lot_label, LotLabel, struct inventory_lot_label,
    (BYTES, sku_id) (BYTES, location_id) (NUMBER, expire_ms) (NUMBER, on_hand) (NUMBER, damaged)
    (NUMBER, quality_control) (NUMBER, incoming) TRACE_ROWS)

CODEC(hold_create, HoldCreate, struct inventory_hold_create,
    (LIST, lines, lines, line_count, INVENTORY_HOLD_LINES_MAX, command_hold_line)
    (LIST, replaces, replaces, replace_count, INVENTORY_REPLACES_MAX, command_hold_id)
    (ENUM, mode) (BYTES, owner) (BYTES, reference) (BYTES, channel) (NUMBER, allow_backorder)
    (ENUM, ttl_kind) (NUMBER, ttl_ms) (NUMBER, expire_ms) (NUMBER, life_max_ms)
    (NUMBER, owner_holds_max) (NUMBER, unowned_holds_max) (NUMBER, lines_max) (NUMBER, nonce)
    (NUMBER, prepare_ms) (NUMBER, best_effort_spans) (NUMBER, uncountable_is_short)
    (BYTES, prices) (BYTES, buyer) (NUMBER, quote_expire_ms) (NUMBER, allow_split)
    (NUMBER, fewest_parcels) (NUMBER, allow_preorder) (BYTES, preferred) (NUMBER, parallel_commit)
    (BYTES, unavailable) (BYTES, details) NEAR_ROWS)

CODEC(hold_change, HoldChange, struct inventory_hold_change,
    (MESSAGE, hold_id, hold_id, command_hold_id)
    (LIST, lines, lines, line_count, INVENTORY_HOLD_LINES_MAX, command_hold_line)
    (BYTES, owner) (ENUM, ttl_kind) (NUMBER, ttl_ms) (NUMBER, expire_ms) (NUMBER, life_max_ms)
    (NUMBER, retake) (NUMBER, whole) (NUMBER, require_stock) (NUMBER, prepare_ms) (BYTES, buyer)
    (NUMBER, compares_buyer))

CODEC(order_item, OrderItem, struct inventory_order_item,
    (ENUM, action) (BYTES, sku_id) (BYTES, location_id) (BYTES, to_location_id) (NUMBER, quantity)
    (NUMBER, line) (NUMBER, origin) (NUMBER, asked) (ENUM, kit_role) (NUMBER, occurred_ms)
    (NUMBER, on_hand_stays) (NUMBER, line_id) (BYTES, reference) (NUMBER, fact) TRACE_ROWS)

CODEC(order, Order, struct inventory_order,
    (HOLD_ID, hold, hold_id) (HOLD_ID, donor, donor)
    (LIST, items, items, item_count, INVENTORY_ORDER_ITEMS_MAX, order_item)
    (NUMBER, close_all) (NUMBER, lines_max) (NUMBER, prepare_ms) (BYTES, copy)
    (ENUM, all) (BYTES, to_location_id) (NUMBER, occurred_ms) (NUMBER, on_hand_stays)
    (BYTES, prices) (NUMBER, quote_expire_ms) (NUMBER, even_exchange) (BYTES, statement) (BYTES, fact_id) NEAR_ROWS)

CODEC(stock_replay, StockReplay, struct inventory_stock_replay,
    (NUMBER, key) (BYTES, page) (NUMBER, skips_failures))

CODEC(order_bind, OrderBind, struct inventory_order_bind,
    (MESSAGE, key, key, command_hold_id) (MESSAGE, hold_id, hold_id, command_hold_id) (NUMBER, read_ms))

CODEC(hold_message_line, HoldMessageLine, struct inventory_message_line,
    (NUMBER, place) (BYTES, location_id) (NUMBER, quantity) (NUMBER, backordered) (NUMBER, missing))

CODEC(hold_message_shortage, HoldMessageShortage, struct inventory_shortage,
    (NUMBER, place, line) (NUMBER, requested) (NUMBER, available))

CODEC(redemption_recall, RedemptionRecall, struct inventory_recall,
    (ENUM, step) (NUMBER, key) (NUMBER, archive) (NUMBER, create_ms) (BYTES, prices))

/* envelope.c lists the fields of these messages and their items too. */
CODEC(hold_message, HoldMessage, struct inventory_hold_message,
    (MESSAGE, hold_id, hold_id, command_hold_id)
    (MESSAGE, request_id, request_id, hash128)
    (LIST, lines, lines, line_count, INVENTORY_HOLD_LINES_MAX, hold_message_line)
    (LIST, shortages, shortages, shortage_count, INVENTORY_SHORTAGES_MAX, hold_message_shortage)
    (LIST, items, items, item_count, INVENTORY_ORDER_ITEMS_MAX, order_item)
    (NUMBERS, replaces, replaces, replace_count, INVENTORY_REPLACES_MAX)
    (OPTIONAL, list_price, list_price, command_money, in->list_price.currency[0] != '\0')
    (OPTIONAL, cost, cost, command_money, in->cost.currency[0] != '\0')
    (BYTES, other_costs) (BYTES, expiries)
    (OPTIONAL, recall, recall, redemption_recall, in->recall.step != RECALL_NONE)
    (BYTES, buyer) (NUMBER, named_ms) (NUMBER, allow_preorder) (BYTES, preferred) (NUMBER, kit) (NUMBER, striped)
    (NUMBER, ready_ms) (NUMBER, lapse_ms) (NUMBER, expire_by_ms) (NUMBER, staged) (NUMBER, fact)
    (NUMBER, sku_hash) (NUMBER, version) (ENUM, state) (NUMBER, expire_ms) (NUMBER, fulfil)
    (NUMBER, code) (NUMBER, field) (NUMBER, line) (ENUM, report) (BYTES, sku_id) (BYTES, reference)
    (NUMBER, allow_backorder) (BYTES, channel) (NUMBER, request_ms) (NUMBER, attempt)
    (NUMBER, sequence) (NUMBER, best_effort) (NUMBER, allow_split) (NUMBER, untracked)
    (NUMBER, reported) (BYTES, prices) (NUMBER, step) (ENUM, phase) (HOLD_ID, donor, donor) NEAR_ROWS)

CODEC(orphan_release, OrphanRelease, struct inventory_orphan_release,
    (MESSAGE, claim, claim, claim) (NUMBER, shipped))

/* --- Streams ----------------------------------------------------------------------------- */

CODEC(command_source, CommandSource, struct inventory_source,
    (MESSAGE, id, id, hash128) (NUMBER, epoch) (NUMBER, incarnation))

CODEC(source_open, SourceOpen, struct inventory_source_open,
    (MESSAGE, source, source, command_source)
    (NUMBER, home_hash) (NUMBER, sources_max) (NUMBER, acked) (BYTES, name) (BYTES, warehouse))

CODEC(source_through, SourceThrough, struct inventory_source_through,
    (MESSAGE, source, source, command_source)
    (NUMBER, home_hash) (NUMBER, through) (NUMBER, mark) (NUMBER, confirmed))

CODEC(source_delete, SourceDelete, struct inventory_source_delete, (HALVES, id, id))

CODEC(command_source_item, CommandSourceItem, struct inventory_source_item, (NUMBER, update_id)
    (NUMBER, group_id) (NUMBER, group_size)
    (BYTES, sku_id) (BYTES, location_id) (NUMBER, absolute) (ENUM, bucket) (NUMBER, quantity)
    (ENUM, reason) (BYTES, reference) (NUMBER, occurred_ms) (NUMBER, expire_ms) TRACE_ROWS)
/* clang-format on */

/* An item's sequence is sent as the step from the one before it. */
static enum status sequences_encode(const struct inventory_source_update *in,
                                    PB(SourceUpdate) * out, struct arena *arena)
{
    (void)arena;
    for (uint32_t i = 0; i < in->item_count; i++) {
        out->items[i]->sequence_step =
            in->items[i].sequence - (i > 0 ? in->items[i - 1].sequence : in->prev);
    }
    return STATUS_OK;
}

static enum status sequences_decode(const PB(SourceUpdate) * in,
                                    struct inventory_source_update *out,
                                    struct arena *arena)
{
    struct inventory_source_item *items = mapping_borrow(out->items); /* just allocated */
    uint64_t sequence = in->prev;
    (void)arena;
    for (size_t i = 0; i < in->n_items; i++) {
        sequence += in->items[i]->sequence_step;
        items[i].sequence = sequence;
    }
    return STATUS_OK;
}

/* clang-format off */
CODEC(source_update, SourceUpdate, struct inventory_source_update,
    (MESSAGE, source, source, command_source)
    (LIST, items, items, item_count, INVENTORY_SOURCE_ITEMS_MAX, command_source_item)
    (CUSTOM, sequences)
    (NUMBER, range_start, range.start) (NUMBER, range_end, range.end) (NUMBER, prev)
    (NUMBER, through) (ENUM, on_missing) (NUMBER, stop) (NUMBER, attributes_max) (NUMBER, by_bucket)
    (NUMBER, makes_no_gtin) (NUMBER, mark))

/* --- The command ------------------------------------------------------------------------- */

CODEC(tick, Tick, struct inventory_tick,
    (NUMBERS, sku_hashes, sku_hashes, sku_count, INVENTORY_TICK_NAMES_MAX)
    (LIST, holds, holds, hold_count, INVENTORY_TICK_NAMES_MAX, command_hold_id)
    (NUMBER, floor_ms) (NUMBER, forget_ended) (NUMBER, forget_expired) (NUMBER, ledger_floor))

CODEC(request_seal, RequestSeal, uint8_t, )

CODEC(command_identity, CommandIdentity, struct inventory_identity,
    IDENTITY_ROWS(INVENTORY_IDENTITY_IMPORT) (NUMBER, scope) (NUMBER, update_id))

#define PAYLOAD_ROW(kind, number, payload, field, ...) (CASE, kind, MESSAGE, field, payload, payload)

CODEC_FRAMED(command, sku_command, SkuCommand, struct inventory_command,
    (KIND, kind)
    (NUMBER, anchor, identity.anchor)
    (OPTIONAL, identity, identity, command_identity, in->identity.kind != INVENTORY_IDENTITY_NONE)
    INVENTORY_COMMANDS(PAYLOAD_ROW)
    (UNKNOWN, STATUS_VERSION))
/* clang-format on */

enum status command_encode_sku(const struct inventory_command *command,
                               struct arena *arena, struct slice *out_bytes)
{
    return sku_command_to_bytes(command, arena, out_bytes);
}

enum status command_decode_sku(struct slice bytes, struct arena *arena,
                               struct inventory_command *out_command)
{
    return sku_command_from_bytes(bytes, arena, out_command);
}
