/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/command.h"

#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/inventory/catalog_forms.h"
#include "shard/storage/key.h"

/* Separates fingerprints from all other hashes. Stored records depend on it. */
static const uint64_t COMMAND_FINGERPRINT_SEED = 0x736f756b66696e67u;

bool inventory_command_known(uint32_t kind)
{
#define COMMAND_CASE(name, ...) case name:
    switch (kind) {
        INVENTORY_COMMANDS(COMMAND_CASE)
        return true;
    default:
        return false;
    }
#undef COMMAND_CASE
}

static uint64_t command_key_create(const struct inventory_hold_create *command,
                                   uint64_t seed)
{
    if (command->replace_count > 0) {
        return command->replaces[0].anchor;
    }
    return command->line_count > 0 ? key_hash(command->lines[0].sku_id, seed) : 0;
}

static uint64_t command_key_counted(const struct inventory_count_submit *command,
                                    uint64_t seed)
{
    return command->line_count > 0 ? key_hash(command->lines[0].sku_id, seed) : 0;
}

uint64_t inventory_command_anchor(const struct inventory_command *command, uint64_t seed)
{
#define KEY_ID(member)     key_hash(payload->member, seed)
#define KEY_HASH(member)   payload->member
#define KEY_CALL(function) function(payload, seed)
#define KEY_GIVEN          ((void)payload, command->identity.anchor)
#define COMMAND_KEY(name, number, member, field, identity, key, ...)                     \
    case name: {                                                                         \
        const __typeof__(command->member) *payload = &command->member;                   \
        return KEY_##key;                                                                \
    }
    switch (command->kind) {
        INVENTORY_COMMANDS(COMMAND_KEY)
    }
#undef COMMAND_KEY
    return 0;
}

static void command_put_set(struct buffer *out, const struct inventory_stock_set *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    encode_varint(out, command->mask);
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        encode_zigzag(out, command->mask & 1u << i ? command->buckets[i] : 0);
    }
    encode_u8(out, command->has_expected_on_hand);
    encode_zigzag(out, command->has_expected_on_hand ? command->expected_on_hand : 0);
    encode_le64(out, command->etag);
    encode_u8(out, (uint8_t)command->reason);
    encode_bytes(out, command->reference);
    buffer_append_slice(out, command->lots);
}

static void command_put_trace(struct buffer *out, const struct inventory_trace *trace)
{
    encode_bytes(out, trace->lot);
    encode_bytes(out, trace->serials);
}

/* Fingerprints of stock changes leave out occurred_ms, as they always have. */
static void command_put_adjust(struct buffer *out,
                               const struct inventory_stock_adjust *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    encode_u8(out, (uint8_t)command->bucket);
    encode_zigzag(out, command->delta);
    encode_u8(out, (uint8_t)command->reason);
    encode_bytes(out, command->reference);
    encode_le64(out, command->etag);
    if (inventory_trace_given(&command->trace)) {
        command_put_trace(out, &command->trace);
    }
    if (command->expire_ms != 0) {
        encode_zigzag(out, command->expire_ms);
    }
}

static void command_put_move(struct buffer *out,
                             const struct inventory_stock_move *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    encode_u8(out, (uint8_t)command->bucket);
    encode_bytes(out, command->to_location_id);
    encode_u8(out, (uint8_t)command->to_bucket);
    encode_zigzag(out, command->quantity);
    encode_u8(out, (uint8_t)command->reason);
    encode_bytes(out, command->reference);
    if (inventory_trace_given(&command->trace)) {
        command_put_trace(out, &command->trace);
        encode_zigzag(out, command->expire_ms);
    }
}

static void command_put_allot(struct buffer *out,
                              const struct inventory_stock_allot *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    encode_le64(out, command->etag);
    encode_varint(out, command->allotment_count);
    for (uint32_t i = 0; i < command->allotment_count; i++) {
        encode_bytes(out, command->allotments[i].channel);
        encode_zigzag(out, command->allotments[i].units);
        encode_varint(out, command->allotments[i].share);
    }
}

static void command_put_counted(struct buffer *out,
                                const struct inventory_count_submit *command)
{
    encode_bytes(out, command->count_id);
    encode_varint(out, command->line_count);
    for (uint32_t i = 0; i < command->line_count; i++) {
        encode_bytes(out, command->lines[i].sku_id);
        encode_zigzag(out, command->lines[i].counted);
        if (command->lines[i].lots.size > 0) {
            encode_u8(out, 0);
            encode_bytes(out, command->lines[i].lots);
        }
    }
}

/* What the caller named, never a default of the server's. */
static void command_put_ttl(struct buffer *out, enum hold_ttl_kind kind, int64_t ttl_ms,
                            int64_t expire_ms)
{
    encode_u8(out, (uint8_t)kind);
    encode_zigzag(out, kind == HOLD_TTL_DURATION ? ttl_ms : 0);
    encode_zigzag(out, kind == HOLD_TTL_TIME ? expire_ms : 0);
}

static void command_put_create(struct buffer *out,
                               const struct inventory_hold_create *command)
{
    uint32_t count = command->line_count;
    while (count > 0 && command->lines[count - 1].kit_role >= KIT_ROLE_PART) {
        count--; /* the handler has added the parts of kits */
    }
    encode_varint(out, count);
    for (uint32_t i = 0; i < count; i++) {
        encode_bytes(out, command->lines[i].sku_id);
        encode_bytes(out, command->lines[i].location_id);
        encode_zigzag(out, command->lines[i].quantity);
    }
    encode_u8(out, (uint8_t)command->mode);
    encode_bytes(out, command->owner);
    encode_bytes(out, command->reference);
    encode_u8(out, command->allow_backorder);
    command_put_ttl(out, command->ttl_kind, command->ttl_ms, command->expire_ms);
    /* As before there were any. */
    if (command->channel.size != 0 || command->replace_count > 0) {
        encode_bytes(out, command->channel);
    }
    for (uint32_t i = 0; i < command->replace_count; i++) {
        encode_le64(out, command->replaces[i].anchor);
        encode_le64(out, command->replaces[i].unique);
    }
    if (geo_known(command->near)) {
        encode_zigzag(out, command->near.latitude_e7);
        encode_zigzag(out, command->near.longitude_e7);
    }
    if (command->allow_split) {
        encode_bytes(out, slice_from_string("split"));
    }
    if (command->allow_preorder) {
        encode_bytes(out, slice_from_string("preorder"));
    }
    if (command->fewest_parcels) {
        encode_bytes(out, slice_from_string("parcels"));
    }
    if (command->prices.size > 0) {
        encode_bytes(out, command->prices);
    }
    buffer_append_slice(out, command->buyer);
    buffer_append_slice(out, command->details);
}

static void command_put_change(struct buffer *out,
                               const struct inventory_hold_change *change)
{
    encode_le64(out, change->hold_id.anchor);
    encode_le64(out, change->hold_id.unique);
    encode_bytes(out, change->owner);
    command_put_ttl(out, change->ttl_kind, change->ttl_ms, change->expire_ms);
    for (uint32_t i = 0; i < change->line_count; i++) {
        encode_bytes(out, change->lines[i].sku_id);
        encode_bytes(out, change->lines[i].location_id);
        encode_zigzag(out, change->lines[i].quantity);
    }
    if (change->retake) { /* as before there was any */
        encode_u8(out, 1);
    }
    if (change->require_stock) {
        encode_u8(out, 2);
    }
    buffer_append_slice(out, change->buyer);
}

static void command_put_sku_delete(struct buffer *out,
                                   const struct inventory_sku_delete *command)
{
    encode_bytes(out, command->sku_id);
    encode_le64(out, command->etag);
}

static void command_put_price_strike(struct buffer *out,
                                     const struct inventory_price_strike *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, slice_of(command->price.currency, 3));
    encode_zigzag(out, command->price.units);
    encode_zigzag(out, command->price.nanos);
    encode_zigzag(out, command->at_ms);
}

static void command_put_product_delete(struct buffer *out,
                                       const struct inventory_product_delete *command)
{
    encode_bytes(out, command->product_id);
    encode_le64(out, command->etag);
}

static void command_put_generate(struct buffer *out,
                                 const struct inventory_product_generate *command)
{
    encode_bytes(out, command->product_id);
    encode_le64(out, command->payload);
}

static void command_put_count_start(struct buffer *out,
                                    const struct inventory_count_start *command)
{
    encode_bytes(out, command->count_id);
    encode_bytes(out, command->location_id);
    encode_u8(out, command->at_submit);
}

static void command_put_count_close(struct buffer *out,
                                    const struct inventory_count_close *command)
{
    encode_bytes(out, command->count_id);
    encode_u8(out, command->discard);
}

static void command_put_order(struct buffer *out, const struct inventory_order *command)
{
    encode_le64(out, command->hold_id.anchor);
    encode_le64(out, command->hold_id.unique);
    encode_le64(out, command->donor.anchor);
    encode_le64(out, command->donor.unique);
    encode_u8(out, command->close_all);
    encode_zigzag(out, command->near.latitude_e7);
    encode_zigzag(out, command->near.longitude_e7);
    for (uint32_t i = 0;
         i < command->item_count && command->items[i].kit_role < KIT_ROLE_PART; i++) {
        const struct inventory_order_item *item = &command->items[i];
        encode_u8(out, (uint8_t)item->action);
        encode_bytes(out, item->sku_id);
        encode_bytes(out, item->location_id);
        encode_bytes(out, item->to_location_id);
        encode_zigzag(out, item->quantity);
        command_put_trace(out, &item->trace);
        if (item->line_id != 0 || item->reference.size > 0 || command->even_exchange) {
            encode_u8(out, UINT8_MAX - 2 - command->even_exchange); /* no action */
            encode_varint(out, item->line_id);
            encode_bytes(out, item->reference);
        }
    }
    buffer_append_slice(out, command->statement);
    buffer_append_slice(out, command->fact_id);
    if (command->all != 0) {
        encode_u8(out, (uint8_t)command->all);
        encode_bytes(out, command->to_location_id);
    }
    if (command->occurred_ms != 0) {
        encode_u8(out, 0); /* no action */
        encode_zigzag(out, command->occurred_ms);
    }
    if (command->on_hand_stays) {
        encode_u8(out, UINT8_MAX); /* no action either */
    }
    if (command->prices.size > 0) {
        encode_u8(out, UINT8_MAX - 1); /* nor this */
        encode_bytes(out, command->prices);
    }
}

static void command_put_delivery(struct buffer *out,
                                 const struct inventory_delivery_change *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    encode_bytes(out, command->reference);
    encode_zigzag(out, command->quantity);
    encode_zigzag(out, command->expected_ms);
    encode_zigzag(out, command->received);
    encode_zigzag(out, command->occurred_ms);
    encode_u8(out, (uint8_t)(command->already_incoming | command->transfer << 1 |
                             command->imported << 2 | command->allow_excess << 3));
    command_put_trace(out, &command->trace);
    if (command->expire_ms != 0) {
        encode_zigzag(out, command->expire_ms);
    }
}

static void command_put_lot_block(struct buffer *out,
                                  const struct inventory_lot_block *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->lot);
    encode_bytes(out, command->reason);
    encode_u8(out, command->release);
}

static void command_put_lot_label(struct buffer *out,
                                  const struct inventory_lot_label *command)
{
    encode_bytes(out, command->sku_id);
    encode_bytes(out, command->location_id);
    command_put_trace(out, &command->trace);
    encode_zigzag(out, command->expire_ms);
    encode_zigzag(out, command->on_hand);
    encode_zigzag(out, command->damaged);
    encode_zigzag(out, command->quality_control);
    encode_zigzag(out, command->incoming);
}

/* For kinds whose outcome is never remembered. */
static void command_put_nothing(struct buffer *out, const void *command)
{
    (void)out;
    (void)command;
}

static void command_put(struct buffer *out, const struct inventory_command *command)
{
#define COMMAND_PUT(name, number, payload, field, identity, key, check, put, apply)      \
    case name:                                                                           \
        put(out, &command->payload);                                                     \
        break;
    switch (command->kind) {
        INVENTORY_COMMANDS(COMMAND_PUT)
    }
#undef COMMAND_PUT
}

uint64_t inventory_command_fingerprint(const struct inventory_command *command)
{
    struct buffer canonical;
    uint64_t fingerprint;
    buffer_init(&canonical);
    encode_u8(&canonical, (uint8_t)command->kind);
    command_put(&canonical, command);
    fingerprint = hash64(buffer_slice(&canonical), COMMAND_FINGERPRINT_SEED);
    buffer_close(&canonical);
    return fingerprint;
}

uint64_t inventory_alias_by(const struct inventory_command *upsert)
{
    const struct hash128 id = upsert->identity.kind == INVENTORY_IDENTITY_IMPORT
                                  ? upsert->identity.import_id
                                  : upsert->identity.request_id;
    uint64_t by = hash_mix(id.high ^ hash_mix(id.low ^ upsert->identity.line));
    by = hash_mix(by ^ inventory_command_fingerprint(upsert));
    return by != 0 ? by : 1;
}
