/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored forms of the rows; each begins with ROW_VERSION. Encoders are canonical (equal
 * values, equal bytes: the digest hashes them), decoders are total: CHECKSUM for bytes that
 * no encoder writes, VERSION for a form of a later release.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static enum status rows_open(struct reader *reader, struct slice value)
{
    reader_init(reader, value);
    if (value.size == 0) {
        return STATUS_CHECKSUM;
    }
    return read_u8(reader) == ROW_VERSION ? STATUS_OK : STATUS_VERSION;
}

static uint32_t rows_get_u32(struct reader *reader)
{
    uint64_t value = read_varint(reader);
    if (value > UINT32_MAX) {
        reader_fail(reader);
        return 0;
    }
    return (uint32_t)value;
}

/* A quantity: never negative in any row. */
static int64_t rows_get_quantity(struct reader *reader)
{
    uint64_t value = read_varint(reader);
    if (value > INT64_MAX) {
        reader_fail(reader);
        return 0;
    }
    return (int64_t)value;
}

/* A count of items of at least one byte each. */
static uint32_t rows_get_count(struct reader *reader)
{
    uint64_t count = read_varint(reader);
    if (count > reader_left(reader)) {
        reader_fail(reader);
        return 0;
    }
    return (uint32_t)count;
}

static void *rows_array(struct reader *reader, struct arena *arena, uint32_t count,
                        size_t item_size)
{
    void *items = count > 0 ? arena_zalloc(arena, count * item_size) : NULL;
    if (items == NULL && count > 0) {
        reader_fail(reader);
    }
    return items;
}

static void rows_put_slices(struct buffer *out, const struct slice *slices,
                            uint32_t count)
{
    encode_varint(out, count);
    for (uint32_t i = 0; i < count; i++) {
        encode_bytes(out, slices[i]);
    }
}

static const struct slice *rows_get_slices(struct reader *reader, struct arena *arena,
                                           uint32_t *out_count)
{
    uint32_t count = rows_get_count(reader);
    struct slice *slices = rows_array(reader, arena, count, sizeof *slices);
    for (uint32_t i = 0; slices != NULL && i < count; i++) {
        slices[i] = read_bytes(reader);
    }
    *out_count = slices != NULL ? count : 0;
    return slices;
}

static void rows_put_attributes(struct buffer *out,
                                const struct inventory_attribute *attributes,
                                uint32_t count)
{
    encode_varint(out, count);
    for (uint32_t i = 0; i < count; i++) {
        encode_bytes(out, attributes[i].name);
        encode_u8(out, (uint8_t)attributes[i].kind);
        if (attributes[i].kind == INVENTORY_ATTRIBUTE_TEXT) {
            encode_bytes(out, attributes[i].text);
        } else {
            encode_zigzag(out, attributes[i].number);
        }
    }
}

static const struct inventory_attribute *
rows_get_attributes(struct reader *reader, struct arena *arena, uint32_t *out_count)
{
    uint32_t count = rows_get_count(reader);
    struct inventory_attribute *items = rows_array(reader, arena, count, sizeof *items);
    for (uint32_t i = 0; items != NULL && i < count; i++) {
        items[i].name = read_bytes(reader);
        items[i].kind = (enum inventory_attribute_kind)read_u8(reader);
        if (items[i].kind == INVENTORY_ATTRIBUTE_TEXT) {
            items[i].text = read_bytes(reader);
        } else {
            items[i].number = read_zigzag(reader);
        }
        if (items[i].kind > INVENTORY_ATTRIBUTE_FLAG) {
            reader_fail(reader);
        }
    }
    *out_count = items != NULL ? count : 0;
    return items;
}

void rows_put_money(struct buffer *out, const struct inventory_money *money)
{
    encode_u8(out, money->currency[0] != '\0');
    if (money->currency[0] != '\0') {
        for (int i = 0; i < 3; i++) {
            encode_u8(out, (uint8_t)money->currency[i]);
        }
        encode_zigzag(out, money->units);
        encode_zigzag(out, money->nanos);
    }
}

void rows_get_money(struct reader *reader, struct inventory_money *out)
{
    int64_t nanos;
    *out = (struct inventory_money){.units = 0};
    switch (read_u8(reader)) {
    case 0:
        return;
    case 1:
        break;
    default:
        reader_fail(reader);
        return;
    }
    for (int i = 0; i < 3; i++) {
        out->currency[i] = (char)read_u8(reader);
    }
    out->units = read_zigzag(reader);
    nanos = read_zigzag(reader);
    if (nanos < INT32_MIN || nanos > INT32_MAX || out->currency[0] == '\0') {
        reader_fail(reader);
        return;
    }
    out->nanos = (int32_t)nanos;
}

enum {
    SKU_UNTRACKED = 0x10, /* beside the state */
    SKU_KIT = 0x80,       /* likewise; `bytes kit` follow */
    SKU_RELEASE = 0x08,   /* likewise; `zigzag release_ms` follows the kit */
    SKU_PRICES = 0x04,    /* likewise; then `bytes list_prices, price_history` */
    SKU_LOTS_SHIFT = 5,   /* likewise, two bits for enum sku_lots */
    SKU_LOTS = 3 << SKU_LOTS_SHIFT,
};

void rows_sku_encode(struct buffer *out, const struct inventory_sku *sku)
{
    bool prices = sku->list_prices.size + sku->price_history.size > 0;
    encode_u8(out, ROW_VERSION);
    encode_u8(out,
              (uint8_t)(sku->state | (prices ? SKU_PRICES : 0) |
                        (sku->tracking == SKU_TRACKING_UNTRACKED ? SKU_UNTRACKED : 0) |
                        (sku->release_ms != 0 ? SKU_RELEASE : 0) |
                        (sku->kit.size > 0 ? SKU_KIT : 0) | sku->lots << SKU_LOTS_SHIFT));
    if (sku->kit.size > 0) {
        encode_bytes(out, sku->kit);
    }
    if (sku->release_ms != 0) {
        encode_zigzag(out, sku->release_ms);
    }
    if (prices) {
        encode_bytes(out, sku->list_prices);
        encode_bytes(out, sku->price_history);
    }
    encode_le64(out, sku->etag);
    encode_zigzag(out, sku->create_ms);
    encode_zigzag(out, sku->update_ms);
    encode_bytes(out, sku->product_id);
    encode_bytes(out, sku->name);
    rows_put_attributes(out, sku->attributes, sku->attribute_count);
    rows_put_slices(out, sku->categories, sku->category_count);
    encode_bytes(out, sku->brand);
    rows_put_money(out, &sku->price);
    rows_put_money(out, &sku->cost);
    encode_bytes(out, sku->unit);
    encode_varint(out, sku->unit_exponent);
    rows_put_attributes(out, sku->options, sku->option_count);
    rows_put_slices(out, sku->gtins, sku->gtin_count);
    /* Rows from before these end here, and so do those that have none. */
    if (sku->alias_count > 0 || sku->embedding.size > 0) {
        rows_put_slices(out, sku->aliases, sku->alias_count);
    }
    if (sku->embedding.size > 0) {
        encode_bytes(out, sku->embedding);
    }
}

enum status rows_sku_decode(struct slice value, struct arena *arena,
                            struct inventory_sku *out_sku)
{
    struct inventory_sku sku = {.state = SKU_STATE_UNSPECIFIED};
    struct reader reader;
    TRY(rows_open(&reader, value));
    uint8_t state = read_u8(&reader);
    sku.state = (enum sku_state)(
        state & ~(SKU_UNTRACKED | SKU_KIT | SKU_LOTS | SKU_RELEASE | SKU_PRICES));
    sku.lots = (enum sku_lots)((state & SKU_LOTS) >> SKU_LOTS_SHIFT);
    if (sku.lots > SKU_LOTS_SERIALS ||
        (state & SKU_KIT && (sku.kit = read_bytes(&reader)).size == 0) ||
        (state & SKU_RELEASE && (sku.release_ms = read_zigzag(&reader)) == 0)) {
        reader_fail(&reader);
    }
    if (state & SKU_PRICES) {
        sku.list_prices = read_bytes(&reader);
        sku.price_history = read_bytes(&reader);
        if (sku.list_prices.size + sku.price_history.size == 0) {
            reader_fail(&reader);
        }
    }
    sku.tracking =
        state & SKU_UNTRACKED ? SKU_TRACKING_UNTRACKED : SKU_TRACKING_UNSPECIFIED;
    sku.etag = read_le64(&reader);
    sku.create_ms = read_zigzag(&reader);
    sku.update_ms = read_zigzag(&reader);
    sku.product_id = read_bytes(&reader);
    sku.name = read_bytes(&reader);
    sku.attributes = rows_get_attributes(&reader, arena, &sku.attribute_count);
    sku.categories = rows_get_slices(&reader, arena, &sku.category_count);
    sku.brand = read_bytes(&reader);
    rows_get_money(&reader, &sku.price);
    rows_get_money(&reader, &sku.cost);
    sku.unit = read_bytes(&reader);
    sku.unit_exponent = rows_get_u32(&reader);
    sku.options = rows_get_attributes(&reader, arena, &sku.option_count);
    sku.gtins = rows_get_slices(&reader, arena, &sku.gtin_count);
    if (reader_left(&reader) > 0) {
        sku.aliases = rows_get_slices(&reader, arena, &sku.alias_count);
        if (reader_left(&reader) > 0) {
            sku.embedding = read_bytes(&reader);
        }
        if (sku.alias_count == 0 && sku.embedding.size == 0) {
            reader_fail(&reader);
        }
    }
    if (sku.state < SKU_STATE_DRAFT || sku.state > SKU_STATE_RETIRED) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_sku = sku;
    return STATUS_OK;
}

void rows_product_encode(struct buffer *out, const struct inventory_product *product)
{
    encode_u8(out, ROW_VERSION);
    encode_le64(out, product->etag);
    encode_zigzag(out, product->create_ms);
    encode_zigzag(out, product->update_ms);
    encode_bytes(out, product->name);
    rows_put_slices(out, product->categories, product->category_count);
    encode_bytes(out, product->brand);
    encode_varint(out, product->axis_count);
    for (uint32_t i = 0; i < product->axis_count; i++) {
        encode_bytes(out, product->axes[i].name);
        rows_put_slices(out, product->axes[i].values, product->axes[i].value_count);
    }
}

enum status rows_product_decode(struct slice value, struct arena *arena,
                                struct inventory_product *out_product)
{
    struct inventory_product product = {.etag = 0};
    struct inventory_axis *axes;
    struct reader reader;
    TRY(rows_open(&reader, value));
    product.etag = read_le64(&reader);
    product.create_ms = read_zigzag(&reader);
    product.update_ms = read_zigzag(&reader);
    product.name = read_bytes(&reader);
    product.categories = rows_get_slices(&reader, arena, &product.category_count);
    product.brand = read_bytes(&reader);
    product.axis_count = rows_get_count(&reader);
    axes = rows_array(&reader, arena, product.axis_count, sizeof *axes);
    for (uint32_t i = 0; axes != NULL && i < product.axis_count; i++) {
        axes[i].name = read_bytes(&reader);
        axes[i].values = rows_get_slices(&reader, arena, &axes[i].value_count);
    }
    product.axes = axes;
    TRY(reader_finish(&reader));
    *out_product = product;
    return STATUS_OK;
}

void rows_alias_encode(struct buffer *out, const struct inventory_alias *alias)
{
    encode_u8(out, ROW_VERSION);
    encode_u8(out, (uint8_t)alias->state);
    encode_le64(out, alias->by);
    encode_bytes(out, alias->sku_id);
}

enum status rows_alias_decode(struct slice value, struct inventory_alias *out_alias)
{
    struct inventory_alias alias = {.state = INVENTORY_ALIAS_RESERVED};
    struct reader reader;
    TRY(rows_open(&reader, value));
    alias.state = (enum inventory_alias_state)read_u8(&reader);
    alias.by = read_le64(&reader);
    alias.sku_id = read_bytes(&reader);
    if (alias.state < INVENTORY_ALIAS_RESERVED || alias.state > INVENTORY_ALIAS_BOUND ||
        (alias.state == INVENTORY_ALIAS_BOUND && alias.by != 0)) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_alias = alias;
    return STATUS_OK;
}

void rows_location_encode(struct buffer *out, const struct inventory_location *location)
{
    encode_u8(out, ROW_VERSION);
    encode_u8(out, (uint8_t)location->type);
    encode_le64(out, location->etag);
    encode_varint(out, location->version);
    encode_zigzag(out, location->create_ms);
    encode_zigzag(out, location->update_ms);
    encode_bytes(out, location->name);
    encode_bytes(out, location->address);
    encode_le32(out, (uint32_t)location->latitude_e7);
    encode_le32(out, (uint32_t)location->longitude_e7);
    encode_bytes(out, location->time_zone);
    rows_put_slices(out, location->channels, location->channel_count);
    if (inventory_routing_given(&location->routing)) {
        encode_le32(out, (uint32_t)location->routing.priority);
        encode_u8(out, location->routing.disabled);
        encode_bytes(out, location->routing.supplied_by);
    }
}

enum status rows_location_decode(struct slice value, struct arena *arena,
                                 struct inventory_location *out_location)
{
    struct inventory_location location = {.type = LOCATION_TYPE_UNSPECIFIED};
    struct reader reader;
    TRY(rows_open(&reader, value));
    location.type = (enum location_type)read_u8(&reader);
    location.etag = read_le64(&reader);
    location.version = read_varint(&reader);
    location.create_ms = read_zigzag(&reader);
    location.update_ms = read_zigzag(&reader);
    location.name = read_bytes(&reader);
    location.address = read_bytes(&reader);
    location.latitude_e7 = (int32_t)read_le32(&reader);
    location.longitude_e7 = (int32_t)read_le32(&reader);
    location.time_zone = read_bytes(&reader);
    location.channels = rows_get_slices(&reader, arena, &location.channel_count);
    if (reader_left(&reader) > 0) {
        location.routing.priority = (int32_t)read_le32(&reader);
        uint8_t disabled = read_u8(&reader);
        location.routing.disabled = disabled != 0;
        location.routing.supplied_by = read_bytes(&reader);
        if (disabled > 1 || !inventory_routing_given(&location.routing)) {
            reader_fail(&reader);
        }
    }
    if (location.type > LOCATION_TYPE_TRANSIT) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_location = location;
    return STATUS_OK;
}

static void rows_put_position(struct buffer *out, const struct ledger_position *position)
{
    encode_varint(out, position->shard_id);
    encode_varint(out, position->index);
    encode_varint(out, position->sub);
}

/* A level keeps the first form until a source has told of it with a time, and the second
 * until a channel has an allotment. */
enum {
    LEVEL_VERSION_STAMPS = 2,
    LEVEL_VERSION_ALLOTMENTS = 3,
    LEVEL_HAS_HISTORY = 0x40, /* beside any of the three: it follows the first form */
};

static void rows_put_stamps(struct buffer *out, const struct level_stamps *stamps)
{
    encode_u8(out, (uint8_t)stamps->count);
    for (uint32_t i = 0; i < stamps->count; i++) {
        encode_le64(out, stamps->stamps[i].source);
        encode_zigzag(out, stamps->stamps[i].occurred_ms);
    }
}

static void rows_get_stamps(struct reader *reader, uint32_t least,
                            struct level_stamps *out)
{
    out->count = read_u8(reader);
    if (out->count < least || out->count > LEVEL_STAMPS_MAX) {
        reader_fail(reader);
        return;
    }
    for (uint32_t i = 0; i < out->count; i++) {
        out->stamps[i].source = read_le64(reader);
        out->stamps[i].occurred_ms = read_zigzag(reader);
    }
}

void rows_level_encode(struct buffer *out, const struct stored_level *level)
{
    bool allotted = level->allotments != NULL;
    bool stamped = allotted || level->stamps.count > 0;
    uint8_t version = allotted  ? LEVEL_VERSION_ALLOTMENTS
                      : stamped ? LEVEL_VERSION_STAMPS
                                : ROW_VERSION;
    encode_u8(out, version | (level->history.size > 0 ? LEVEL_HAS_HISTORY : 0));
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        encode_varint(out, (uint64_t)level->buckets[i]);
    }
    encode_le64(out, level->etag);
    encode_zigzag(out, level->update_ms);
    encode_varint(out, level->movement_sequence);
    rows_put_position(out, &level->movement);
    if (level->history.size > 0) {
        encode_bytes(out, level->history);
    }
    if (stamped) {
        rows_put_stamps(out, &level->stamps);
    }
    if (allotted) {
        allot_encode(out, level->allotments);
    }
}

enum status rows_level_decode(struct slice value, struct stored_level *out_level)
{
    struct stored_level level = {.etag = 0};
    uint8_t version = value.size > 0 ? value.data[0] & (uint8_t)~LEVEL_HAS_HISTORY : 0;
    bool allotted = version == LEVEL_VERSION_ALLOTMENTS;
    bool stamped = allotted || version == LEVEL_VERSION_STAMPS;
    struct reader reader;
    if (stamped || version == ROW_VERSION) {
        reader_init(&reader, value);
        (void)read_u8(&reader);
    } else {
        TRY(rows_open(&reader, value));
    }
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        level.buckets[i] = rows_get_quantity(&reader);
    }
    level.etag = read_le64(&reader);
    level.update_ms = read_zigzag(&reader);
    level.movement_sequence = read_varint(&reader);
    level.movement.shard_id = read_varint(&reader);
    level.movement.index = read_varint(&reader);
    level.movement.sub = rows_get_u32(&reader);
    if (value.data[0] & LEVEL_HAS_HISTORY) {
        level.history = read_bytes(&reader);
        if (level.history.size == 0) {
            reader_fail(&reader);
        }
    }
    if (stamped) {
        rows_get_stamps(&reader, allotted ? 0 : 1, &level.stamps);
    }
    if (allotted) {
        level.allotments = allot_decode(&reader);
    }
    if (reader_finish(&reader) != STATUS_OK) {
        free(level.allotments);
        return STATUS_CHECKSUM;
    }
    *out_level = level;
    return STATUS_OK;
}

/* Flags of a hold. */
enum {
    HOLD_BACKORDER = 1,
    HOLD_PARTLY = 2,
    HOLD_ORDER = 4,  /* what feature level 2 adds follows the lines */
    HOLD_PRICES = 8, /* and then its prices */
};

void rows_hold_encode(struct buffer *out, const struct stored_hold *stored)
{
    const struct inventory_hold *hold = &stored->hold;
    uint8_t version = stored->home != NULL ? ROW_VERSION_HOME : ROW_VERSION;
    encode_u8(out, version | (hold->channel.size > 0 ? ROW_HAS_CHANNEL : 0));
    encode_u8(out, (uint8_t)hold->state);
    encode_u8(out, (uint8_t)((hold->allow_backorder ? HOLD_BACKORDER : 0) |
                             (stored->partly ? HOLD_PARTLY : 0) |
                             (stored->order.size > 0 ? HOLD_ORDER : 0) |
                             (hold->prices.size > 0 ? HOLD_PRICES : 0)));
    encode_varint(out, stored->sequence);
    encode_varint(out, stored->end_sequence);
    encode_zigzag(out, hold->create_ms);
    encode_zigzag(out, hold->expire_ms);
    encode_zigzag(out, hold->end_ms);
    encode_bytes(out, hold->owner);
    encode_bytes(out, hold->reference);
    if (hold->channel.size > 0) {
        encode_bytes(out, hold->channel);
    }
    encode_varint(out, hold->line_count);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        encode_bytes(out, hold->lines[i].sku_id);
        encode_bytes(out, hold->lines[i].location_id);
        encode_varint(out, (uint64_t)hold->lines[i].quantity);
        encode_varint(out, (uint64_t)hold->lines[i].granted);
    }
    if (stored->order.size > 0) {
        encode_bytes(out, stored->order);
    }
    if (hold->prices.size > 0) {
        encode_bytes(out, hold->prices);
    }
    if (stored->home != NULL) {
        rows_home_encode(out, stored->home);
        for (uint32_t i = 0; i < hold->line_count; i++) {
            encode_u8(out, stored->remote[i]);
        }
    }
}

/* Only what is not decided borrows, and no line more than it is. */
static bool rows_borrows_soundly(const struct stored_hold *stored,
                                 const struct hold_replaced *replaced, const bool *remote)
{
    const struct inventory_hold *hold = &stored->hold;
    for (uint32_t i = 0; replaced != NULL && i < hold->line_count; i++) {
        if (replaced->borrowed[i] > (remote[i] ? 0 : hold->lines[i].granted)) {
            return false;
        }
    }
    return replaced == NULL || hold->state == HOLD_STATE_TENTATIVE;
}

/* Only what is undecided is taken again, and no more of a line than it had. */
static bool rows_lapsed_soundly(const struct stored_hold *stored,
                                const struct hold_home *home)
{
    const struct inventory_hold *hold = &stored->hold;
    for (uint32_t i = 0; home->lapsed != NULL && i < hold->line_count; i++) {
        if (home->lapsed->granted[i] < hold->lines[i].granted ||
            home->lapsed->granted[i] > hold->lines[i].quantity) {
            return false;
        }
    }
    return home->lapsed == NULL ||
           (hold->state == HOLD_STATE_TENTATIVE && home->replaced == NULL);
}

/* What a home adds: whether each line is remote, behind it. */
static enum status rows_get_home(struct reader *reader, struct arena *arena,
                                 struct stored_hold *stored)
{
    struct hold_home *home = rows_home_decode(reader, stored->hold.line_count);
    bool *remote = rows_array(reader, arena, stored->hold.line_count, sizeof *remote);
    for (uint32_t i = 0; remote != NULL && i < stored->hold.line_count; i++) {
        remote[i] = read_u8(reader) != 0;
    }
    if (home == NULL || reader_finish(reader) != STATUS_OK ||
        !rows_borrows_soundly(stored, home->replaced, remote) ||
        !rows_lapsed_soundly(stored, home)) {
        hold_home_free(home);
        return STATUS_CHECKSUM;
    }
    stored->home = home;
    stored->remote = remote;
    return STATUS_OK;
}

static void rows_get_lines(struct reader *reader, struct arena *arena,
                           struct inventory_hold *hold)
{
    struct inventory_hold_line *lines;
    hold->line_count = rows_get_count(reader);
    lines = rows_array(reader, arena, hold->line_count, sizeof *lines);
    for (uint32_t i = 0; lines != NULL && i < hold->line_count; i++) {
        lines[i].sku_id = read_bytes(reader);
        lines[i].location_id = read_bytes(reader);
        lines[i].quantity = rows_get_quantity(reader);
        lines[i].granted = rows_get_quantity(reader);
        if (lines[i].granted > lines[i].quantity) {
            reader_fail(reader);
        }
    }
    hold->lines = lines;
}

enum status rows_hold_decode(struct slice value, struct arena *arena,
                             struct stored_hold *out_hold)
{
    struct stored_hold stored = {.sequence = 0};
    struct inventory_hold *hold = &stored.hold;
    struct reader reader;
    uint8_t flags;
    uint8_t version = value.size > 0 ? value.data[0] : 0;
    bool channelled = (version & ROW_HAS_CHANNEL) != 0;
    bool of_home = (version & ~ROW_HAS_CHANNEL) == ROW_VERSION_HOME;
    enum hold_state last = of_home ? HOLD_STATE_ABORTED : HOLD_STATE_CANCELLED;
    reader_init(&reader, value);
    (void)read_u8(&reader);
    if (value.size > 0 && !of_home && (version & ~ROW_HAS_CHANNEL) != ROW_VERSION) {
        return STATUS_VERSION;
    }
    hold->state = (enum hold_state)read_u8(&reader);
    flags = read_u8(&reader);
    hold->allow_backorder = flags & HOLD_BACKORDER;
    stored.partly = flags & HOLD_PARTLY;
    stored.sequence = read_varint(&reader);
    stored.end_sequence = read_varint(&reader);
    hold->create_ms = read_zigzag(&reader);
    hold->expire_ms = read_zigzag(&reader);
    hold->end_ms = read_zigzag(&reader);
    hold->owner = read_bytes(&reader);
    hold->reference = read_bytes(&reader);
    if (channelled) {
        hold->channel = read_bytes(&reader);
        if (hold->channel.size == 0) {
            reader_fail(&reader);
        }
    }
    rows_get_lines(&reader, arena, hold);
    if (flags & HOLD_ORDER) {
        stored.order = read_bytes(&reader);
    }
    if (flags & HOLD_PRICES) {
        hold->prices = read_bytes(&reader);
    }
    if (hold->state < HOLD_STATE_HELD || hold->state > last ||
        flags > (HOLD_BACKORDER | HOLD_PARTLY | HOLD_ORDER | HOLD_PRICES) ||
        (flags & HOLD_ORDER && stored.order.size == 0) ||
        (flags & HOLD_PRICES && !prices_valid(hold->prices)) || hold->create_ms < 0 ||
        hold->expire_ms < 0 || hold->end_ms < 0) {
        return STATUS_CHECKSUM;
    }
    if (of_home) {
        TRY(rows_get_home(&reader, arena, &stored));
    } else {
        TRY(reader_finish(&reader));
    }
    *out_hold = stored;
    return STATUS_OK;
}

void rows_count_encode(struct buffer *out, const struct stored_count *count)
{
    encode_u8(out, ROW_VERSION);
    encode_bytes(out, count->location_id);
    encode_u8(out, count->at_submit);
    encode_zigzag(out, count->start_ms);
}

enum status rows_count_decode(struct slice value, struct stored_count *out_count)
{
    struct stored_count count;
    struct reader reader;
    uint8_t at_submit;
    TRY(rows_open(&reader, value));
    count.location_id = read_bytes(&reader);
    at_submit = read_u8(&reader);
    count.at_submit = at_submit != 0;
    count.start_ms = read_zigzag(&reader);
    if (at_submit > 1 || count.start_ms < 0) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_count = count;
    return STATUS_OK;
}

enum {
    COUNT_LINE_VERSION_DATED = 2, /* level 3 */
};

void rows_count_line_encode(struct buffer *out, const struct stored_count_line *line)
{
    if (line->baseline_ms != 0) {
        encode_u8(out, COUNT_LINE_VERSION_DATED);
        encode_zigzag(out, line->baseline_ms);
        encode_u8(out, line->superseded);
        encode_zigzag(out, line->baseline);
    } else {
        encode_u8(out, ROW_VERSION);
        encode_varint(out, (uint64_t)line->baseline);
    }
    encode_u8(out, line->submitted);
    if (line->submitted) {
        encode_varint(out, (uint64_t)line->counted);
    }
}

enum status rows_count_line_decode(struct slice value, struct stored_count_line *out_line)
{
    struct stored_count_line line = {.baseline_ms = 0};
    struct reader reader;
    uint8_t submitted;
    reader_init(&reader, value);
    if (read_u8(&reader) == COUNT_LINE_VERSION_DATED) {
        line.baseline_ms = read_zigzag(&reader);
        uint8_t superseded = read_u8(&reader);
        line.superseded = superseded != 0;
        line.baseline = read_zigzag(&reader);
        if (line.baseline_ms == 0 || superseded > 1) {
            return STATUS_CHECKSUM;
        }
    } else {
        TRY(rows_open(&reader, value));
        line.baseline = rows_get_quantity(&reader);
    }
    submitted = read_u8(&reader);
    line.submitted = submitted != 0;
    line.counted = line.submitted ? rows_get_quantity(&reader) : 0;
    if (submitted > 1) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_line = line;
    return STATUS_OK;
}

void rows_shard_encode(struct buffer *out, const struct stored_shard *shard)
{
    encode_u8(out, ROW_VERSION);
    encode_zigzag(out, shard->log_ms);
    encode_zigzag(out, shard->floor_ms);
    encode_varint(out, shard->hold_sequence);
    encode_varint(out, shard->end_sequence);
    encode_varint(out, shard->holds_expired);
    encode_varint(out, shard->movement_count);
    encode_varint(out, shard->chunk_next);
    if (shard->indexed_from != 0) {
        encode_varint(out, shard->indexed_from);
    }
}

enum status rows_shard_decode(struct slice value, struct stored_shard *out_shard)
{
    struct stored_shard shard = {.log_ms = 0};
    struct reader reader;
    TRY(rows_open(&reader, value));
    shard.log_ms = read_zigzag(&reader);
    shard.floor_ms = read_zigzag(&reader);
    shard.hold_sequence = read_varint(&reader);
    shard.end_sequence = read_varint(&reader);
    shard.holds_expired = read_varint(&reader);
    shard.movement_count = read_varint(&reader);
    shard.chunk_next = read_varint(&reader);
    if (reader_left(&reader) > 0) {
        shard.indexed_from = read_varint(&reader);
        if (shard.indexed_from == 0) {
            reader_fail(&reader);
        }
    }
    if (shard.log_ms < 0 || shard.floor_ms < 0) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    *out_shard = shard;
    return STATUS_OK;
}
