/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An outcome as it is remembered: what a retry cannot work out from its own payload, which
 * is the same by its fingerprint.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

/* Numbers of statuses in stored results. Never changed, only added to. */
#define RESULT_CODES(X)                                                                  \
    X(1, OK)                                                                             \
    X(2, INVALID)                                                                        \
    X(3, NOT_FOUND)                                                                      \
    X(4, ALREADY_EXISTS)                                                                 \
    X(5, INSUFFICIENT_STOCK)                                                             \
    X(6, HOLD_EXPIRED)                                                                   \
    X(7, HOLD_ALREADY_COMMITTED)                                                         \
    X(8, HOLD_ALREADY_RELEASED)                                                          \
    X(9, HOLD_NOT_COMMITTED)                                                             \
    X(10, HOLD_ALREADY_FULFILLED)                                                        \
    X(11, HOLD_ALREADY_CANCELLED)                                                        \
    X(12, SKU_NOT_ACTIVE)                                                                \
    X(13, SKU_IN_USE)                                                                    \
    X(14, QUANTITY_LIMIT)                                                                \
    X(15, ETAG_MISMATCH)                                                                 \
    X(16, STOCK_COMPARE_FAILED)                                                          \
    X(17, STOCK_CONTENDED)                                                               \
    X(18, QUANTITY_OVERFLOW)                                                             \
    X(19, QUOTA)                                                                         \
    X(20, CANCELLED)                                                                     \
    X(21, INTERNAL)                                                                      \
    X(22, SKU_UNTRACKED)                                                                 \
    X(23, EXCEEDS_ORDER)                                                                 \
    X(24, PROMOTION_EXHAUSTED)                                                           \
    X(25, QUOTE_EXPIRED)                                                                 \
    X(40, QUORUM_LOST)                                                                   \
    X(41, REQUEST_ID_EXPIRED)

enum {
    RESULT_CREATED = 1,
    RESULT_LEVEL = 2,
    RESULT_HOLD = 4,
    RESULT_SKU = 8,
    RESULT_LOCATION = 16,
    RESULT_ETAG = 32,
    RESULT_SHORTAGES = 64,
    RESULT_MORE = 128, /* a byte of further flags follows */
    RESULT_FLAGS = 255,
    /* further ones */
    RESULT_LEVEL_TO = 1,
    RESULT_COUNT = 2,
    RESULT_PRODUCT = 4,
    RESULT_RETAKEN = 8,
    RESULT_HOLD_LINES = 16, /* a refusal counts lines as the hold does */
    RESULT_SUPERSEDED = 32,
    RESULT_DELIVERY = 64,
    RESULT_REFUND = 128,
    RESULT_PENDING = 42, /* in the place of a code: OK, and not decided yet */
    /* of a hold's line */
    RESULT_LINE_FULL = 1,     /* granted what was asked */
    RESULT_LINE_LOCATION = 2, /* the location is the one asked for */
    RESULT_LINE_BACKORDERED = 4,
    RESULT_LINE_SPLIT = 8, /* lines were split: SKU and quantity are written out */
    RESULT_LINE_KIT = 16,
};

uint8_t result_code(enum status status)
{
#define RESULT_CODE(code, name)                                                          \
    if (status == STATUS_##name) {                                                       \
        return code;                                                                     \
    }
    RESULT_CODES(RESULT_CODE)
#undef RESULT_CODE
    return 21;
}

bool result_status(uint8_t code, enum status *out_status)
{
    switch (code) {
#define RESULT_STATUS(code_, name)                                                       \
    case code_:                                                                          \
        *out_status = STATUS_##name;                                                     \
        return true;
        RESULT_CODES(RESULT_STATUS)
#undef RESULT_STATUS
    default:
        return false;
    }
}

bool result_has_count(struct slice result)
{
    return result.size > 2 && (result.data[1] & RESULT_MORE) != 0 &&
           (result.data[2] & (RESULT_COUNT | RESULT_PRODUCT)) == RESULT_COUNT;
}

static void result_put_level(struct buffer *out, const struct inventory_level *level)
{
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        encode_varint(out, (uint64_t)level->buckets[i]);
    }
    encode_zigzag(out, level->available);
    encode_zigzag(out, level->shortfall);
    encode_le64(out, level->etag);
    encode_zigzag(out, level->update_ms);
}

static void result_get_level(struct reader *reader, struct inventory_level *level)
{
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        level->buckets[i] = (int64_t)read_varint(reader);
    }
    level->available = read_zigzag(reader);
    level->shortfall = read_zigzag(reader);
    level->etag = read_le64(reader);
    level->update_ms = read_zigzag(reader);
}

static void result_put_count(struct buffer *out,
                             const struct inventory_count_totals *count)
{
    encode_bytes(out, count->location_id);
    encode_zigzag(out, count->start_ms);
    encode_varint(out, count->lines);
    encode_varint(out, count->changed);
    encode_varint(out, count->missing);
    encode_varint(out, count->cut);
    encode_zigzag(out, count->found);
    encode_zigzag(out, count->lost);
    if (count->superseded > 0) {
        encode_varint(out, count->superseded);
    }
}

static void result_get_count(struct reader *reader, struct arena *arena,
                             struct inventory_count_totals *count)
{
    count->location_id = arena_slice(arena, read_bytes(reader));
    count->start_ms = read_zigzag(reader);
    count->lines = read_varint(reader);
    count->changed = read_varint(reader);
    count->missing = read_varint(reader);
    count->cut = read_varint(reader);
    count->found = read_zigzag(reader);
    count->lost = read_zigzag(reader);
}

static void result_put_delivery(struct buffer *out,
                                const struct inventory_outcome *outcome)
{
    encode_zigzag(out, outcome->delivery.quantity);
    encode_zigzag(out, outcome->delivery.received);
    encode_zigzag(out, outcome->delivery.expected_ms);
    encode_zigzag(out, outcome->delivery_units);
}

static void result_get_delivery(struct reader *reader, struct inventory_outcome *out)
{
    out->has_delivery = true;
    out->delivery.quantity = read_zigzag(reader);
    out->delivery.received = read_zigzag(reader);
    out->delivery.expected_ms = read_zigzag(reader);
    out->delivery_units = read_zigzag(reader);
}

/* `asked` is NULL if the hold's lines are not those of the request. */
static void result_put_line(struct buffer *out, const struct inventory_hold_line *line,
                            const struct inventory_hold_line *asked)
{
    bool located = asked != NULL && slice_equal(line->location_id, asked->location_id);
    encode_u8(out, (uint8_t)((line->granted == line->quantity ? RESULT_LINE_FULL : 0) |
                             (located ? RESULT_LINE_LOCATION : 0) |
                             (line->backordered > 0 ? RESULT_LINE_BACKORDERED : 0) |
                             (asked == NULL ? RESULT_LINE_SPLIT : 0) |
                             (line->kit_role != KIT_ROLE_NONE ? RESULT_LINE_KIT : 0)));
    if (line->kit_role != KIT_ROLE_NONE) {
        encode_varint(out, line->kit_role);
    }
    if (asked == NULL) {
        encode_bytes(out, line->sku_id);
        encode_varint(out, (uint64_t)line->quantity);
    }
    if (line->granted != line->quantity) {
        encode_varint(out, (uint64_t)line->granted);
    }
    if (!located) {
        encode_bytes(out, line->location_id);
    }
    if (line->backordered > 0) {
        encode_varint(out, (uint64_t)line->backordered);
    }
}

static void result_put_hold(struct buffer *out, const struct inventory_command *command,
                            const struct inventory_hold *hold)
{
    bool create = command->kind == INVENTORY_HOLD_CREATE;
    encode_be64(out, hold->hold_id.anchor);
    encode_be64(out, hold->hold_id.unique);
    encode_u8(out, (uint8_t)hold->state);
    encode_zigzag(out, hold->create_ms);
    encode_zigzag(out, hold->expire_ms);
    encode_zigzag(out, hold->end_ms);
    encode_varint(out, create ? hold->line_count : 0);
    /* A retry has the lines of the request, without the parts of its kits. */
    bool split = create && hold->line_count > 0 &&
                 (hold->line_count != command->hold_create.line_count ||
                  hold->lines[hold->line_count - 1].kit_role != KIT_ROLE_NONE);
    for (uint32_t i = 0; create && i < hold->line_count; i++) {
        result_put_line(out, &hold->lines[i],
                        split ? NULL : &command->hold_create.lines[i]);
    }
}

/* A late commit that another shard refuses is remembered without its request at hand. */
static bool result_by_hold_lines(const struct inventory_command *command,
                                 const struct inventory_outcome *outcome)
{
    return command->kind == INVENTORY_HOLD_COMMIT &&
           command->hold_change.line_count == 0 && !command->hold_change.retake &&
           (outcome->field == INVENTORY_FIELD_SKU_ID ||
            outcome->field == INVENTORY_FIELD_LOCATION_ID ||
            outcome->field == INVENTORY_FIELD_QUANTITY);
}

void result_encode(struct buffer *out, const struct inventory_command *command,
                   const struct inventory_outcome *outcome)
{
    uint8_t more =
        (uint8_t)((outcome->has_level_to ? RESULT_LEVEL_TO : 0) |
                  (outcome->has_count ? RESULT_COUNT : 0) |
                  (outcome->has_product ? RESULT_PRODUCT : 0) |
                  (outcome->has_delivery ? RESULT_DELIVERY : 0) |
                  (money_given(&outcome->refund) ? RESULT_REFUND : 0) |
                  (outcome->retaken ? RESULT_RETAKEN : 0) |
                  (outcome->superseded ? RESULT_SUPERSEDED : 0) |
                  (result_by_hold_lines(command, outcome) ? RESULT_HOLD_LINES : 0));
    uint8_t flags = (uint8_t)((outcome->created ? RESULT_CREATED : 0) |
                              (more != 0 ? RESULT_MORE : 0) |
                              (outcome->has_level ? RESULT_LEVEL : 0) |
                              (outcome->has_hold ? RESULT_HOLD : 0) |
                              (outcome->has_sku ? RESULT_SKU : 0) |
                              (outcome->has_location ? RESULT_LOCATION : 0) |
                              (outcome->etag != 0 ? RESULT_ETAG : 0) |
                              (outcome->shortage_count != 0 ? RESULT_SHORTAGES : 0));
    encode_u8(out, outcome->pending ? RESULT_PENDING : result_code(outcome->status));
    encode_u8(out, flags);
    if (more != 0) {
        encode_u8(out, more);
    }
    encode_u8(out, (uint8_t)outcome->field);
    encode_varint(out, outcome->line);
    if (outcome->etag != 0) {
        encode_le64(out, outcome->etag);
    }
    if (outcome->has_level) {
        result_put_level(out, &outcome->level);
    }
    if (outcome->has_level_to) {
        result_put_level(out, &outcome->level_to);
    }
    if (outcome->has_count) {
        result_put_count(out, &outcome->count);
    }
    if (outcome->has_delivery) {
        result_put_delivery(out, outcome);
    }
    if (outcome->has_hold) {
        result_put_hold(out, command, &outcome->hold);
    }
    if (outcome->shortage_count != 0) {
        encode_varint(out, outcome->shortage_count);
        for (uint32_t i = 0; i < outcome->shortage_count; i++) {
            encode_varint(out, outcome->shortages[i].line);
            encode_zigzag(out, outcome->shortages[i].requested);
            encode_zigzag(out, outcome->shortages[i].available);
        }
        encode_varint(out, outcome->shortages_omitted);
    }
    if (money_given(&outcome->refund)) {
        rows_put_money(out, &outcome->refund);
    }
}

/* --- And back ------------------------------------------------------------------------------ */

/* The lines as the command asks for them, with what was granted then. */
static void result_get_lines(struct reader *reader,
                             const struct inventory_command *command, struct arena *arena,
                             struct inventory_hold *hold)
{
    uint64_t count = read_varint(reader);
    bool create = command->kind == INVENTORY_HOLD_CREATE;
    struct inventory_hold_line *lines;
    if (count == 0) {
        return;
    }
    if (count > reader_left(reader)) {
        reader_fail(reader);
        return;
    }
    lines = arena_zalloc(arena, count * sizeof *lines);
    for (uint64_t i = 0; lines != NULL && i < count; i++) {
        uint8_t flags = read_u8(reader);
        lines[i].kit_role =
            flags & RESULT_LINE_KIT ? (uint16_t)read_varint(reader) : KIT_ROLE_NONE;
        if (create && count != command->hold_create.line_count &&
            !(flags & RESULT_LINE_SPLIT)) {
            reader_fail(reader);
        }
        if (flags & RESULT_LINE_SPLIT) {
            lines[i].sku_id = arena_slice(arena, read_bytes(reader));
            lines[i].quantity = lines[i].granted = (int64_t)read_varint(reader);
        } else if (create && i < command->hold_create.line_count) {
            const struct inventory_hold_line *asked = &command->hold_create.lines[i];
            lines[i].sku_id = arena_slice(arena, asked->sku_id);
            lines[i].location_id = arena_slice(arena, asked->location_id);
            lines[i].quantity = asked->quantity;
            lines[i].granted = asked->quantity;
        }
        if (!(flags & RESULT_LINE_FULL)) {
            lines[i].granted = (int64_t)read_varint(reader);
        }
        if (!(flags & RESULT_LINE_LOCATION)) {
            lines[i].location_id = arena_slice(arena, read_bytes(reader));
        }
        if (flags & RESULT_LINE_BACKORDERED) {
            lines[i].backordered = (int64_t)read_varint(reader);
        }
    }
    if (create || hold->lines == NULL) {
        hold->lines = lines;
        hold->line_count = lines != NULL ? (uint32_t)count : 0;
    }
}

/* What has left since is no part of the answer to an earlier step. */
static void result_before_fulfilment(struct arena *arena, struct inventory_hold *hold)
{
    struct inventory_hold_line *lines =
        arena_copy(arena, hold->lines, hold->line_count * sizeof *lines);
    hold->lines = lines;
    hold->line_count = lines != NULL ? hold->line_count : 0;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        lines[i].fulfilled = false;
        lines[i].shipped = lines[i].cancelled = lines[i].returned = 0;
    }
}

static void result_get_hold(const struct inventory *inventory, struct reader *reader,
                            const struct inventory_command *command, struct arena *arena,
                            struct inventory_hold *hold)
{
    struct inventory_hold_id id;
    const struct hold_row *row;
    id.anchor = read_be64(reader);
    id.unique = read_be64(reader);
    row = state_hold_find(inventory, id);
    if (command->kind == INVENTORY_HOLD_CREATE) {
        hold->owner = arena_slice(arena, command->hold_create.owner);
        hold->reference = arena_slice(arena, command->hold_create.reference);
        hold->channel = arena_slice(arena, command->hold_create.channel);
        hold->allow_backorder = command->hold_create.allow_backorder;
        hold->prices = arena_slice(arena, command->hold_create.prices);
    } else if (row != NULL) {
        view_hold(row, arena, hold);
        if (command->kind == INVENTORY_HOLD_COMMIT ||
            command->kind == INVENTORY_HOLD_EXTEND) {
            result_before_fulfilment(arena, hold);
        }
    }
    hold->hold_id = id;
    hold->state = (enum hold_state)read_u8(reader);
    if (hold->state > HOLD_STATE_ABORTED) {
        reader_fail(reader);
    }
    hold->create_ms = read_zigzag(reader);
    hold->expire_ms = read_zigzag(reader);
    hold->end_ms = read_zigzag(reader);
    result_get_lines(reader, command, arena, hold);
}

static void result_get_shortages(struct reader *reader, struct inventory_outcome *out)
{
    uint64_t count = read_varint(reader);
    if (count > INVENTORY_SHORTAGES_MAX) {
        reader_fail(reader);
        return;
    }
    for (uint64_t i = 0; i < count; i++) {
        out->shortages[i].line = (uint32_t)read_varint(reader);
        out->shortages[i].requested = read_zigzag(reader);
        out->shortages[i].available = read_zigzag(reader);
    }
    out->shortage_count = (uint32_t)count;
    out->shortages_omitted = (uint32_t)read_varint(reader);
}

/* The level's names, and its allotments as they are now. */
static void result_fill_level(const struct inventory *inventory, struct slice sku_id,
                              struct slice location_id, struct arena *arena,
                              struct inventory_level *out)
{
    const struct sku_row *sku = state_sku_find(inventory, sku_id);
    const struct level_row *level =
        sku != NULL ? state_level_find(sku, location_id) : NULL;
    out->sku_id = arena_slice(arena, sku_id);
    out->location_id = arena_slice(arena, location_id);
    if (level != NULL) {
        allot_view(level, arena, out);
    }
}

/* What is not remembered but still stands: the rows that the command wrote. */
static void result_fill_rows(const struct inventory *inventory,
                             const struct inventory_command *command, struct arena *arena,
                             struct inventory_outcome *out)
{
    if (command->kind == INVENTORY_SKU_UPSERT && out->has_sku) {
        const struct sku_row *sku =
            state_sku_find(inventory, command->sku_upsert.sku.sku_id);
        out->has_sku = sku != NULL && view_sku(sku, arena, &out->sku) == STATUS_OK;
    } else if (command->kind == INVENTORY_LOCATION_UPSERT && out->has_location) {
        const struct location_row *row =
            state_location_find(inventory, command->location_upsert.location.location_id);
        out->has_location = row != NULL;
        if (row != NULL) {
            view_location(row, arena, &out->location);
        }
    } else {
        out->has_sku = false;
        out->has_location = false;
    }
    if (out->has_product) {
        const struct product_row *row = product_find(inventory, product_named(command));
        out->has_product =
            row != NULL && view_product(row, arena, &out->product) == STATUS_OK;
    }
    if (command->kind == INVENTORY_STOCK_ADJUST) {
        result_fill_level(inventory, command->stock_adjust.sku_id,
                          command->stock_adjust.location_id, arena, &out->level);
    } else if (command->kind == INVENTORY_STOCK_SET) {
        result_fill_level(inventory, command->stock_set.sku_id,
                          command->stock_set.location_id, arena, &out->level);
    } else if (command->kind == INVENTORY_STOCK_ALLOT) {
        result_fill_level(inventory, command->stock_allot.sku_id,
                          command->stock_allot.location_id, arena, &out->level);
    } else if (command->kind >= INVENTORY_DELIVERY_PUT &&
               command->kind <= INVENTORY_DELIVERY_CANCEL) {
        result_fill_level(inventory, command->delivery_change.sku_id,
                          command->delivery_change.location_id, arena, &out->level);
    } else if (command->kind == INVENTORY_STOCK_MOVE) {
        result_fill_level(inventory, command->stock_move.sku_id,
                          command->stock_move.location_id, arena, &out->level);
        result_fill_level(inventory, command->stock_move.sku_id,
                          command->stock_move.to_location_id, arena, &out->level_to);
    }
}

bool result_pending(struct slice result)
{
    return result.size > 0 && result.data[0] == RESULT_PENDING;
}

bool result_hold_id(struct slice result, struct inventory_hold_id *out_id)
{
    struct reader reader;
    reader_init(&reader, result);
    (void)read_u8(&reader);
    uint8_t flags = read_u8(&reader);
    uint8_t more = flags & RESULT_MORE ? read_u8(&reader) : 0;
    if (flags & (RESULT_ETAG | RESULT_LEVEL) ||
        more & (RESULT_LEVEL_TO | RESULT_COUNT | RESULT_DELIVERY)) {
        return false;
    }
    (void)read_u8(&reader);
    (void)read_varint(&reader);
    out_id->anchor = read_be64(&reader);
    out_id->unique = read_be64(&reader);
    return flags & RESULT_HOLD && !reader.failed;
}

enum status result_decode(const struct inventory *inventory, struct slice result,
                          const struct inventory_command *command, struct arena *arena,
                          struct inventory_outcome *out)
{
    struct reader reader;
    uint8_t code, flags, more;
    reader_init(&reader, result);
    code = read_u8(&reader);
    out->pending = code == RESULT_PENDING;
    if (out->pending) {
        out->status = STATUS_OK;
    } else if (!result_status(code, &out->status)) {
        return STATUS_CHECKSUM;
    }
    flags = read_u8(&reader);
    more = flags & RESULT_MORE ? read_u8(&reader) : 0;
    out->has_level_to = more & RESULT_LEVEL_TO;
    out->has_count = more & RESULT_COUNT;
    out->retaken = more & RESULT_RETAKEN;
    out->superseded = more & RESULT_SUPERSEDED;
    out->created = flags & RESULT_CREATED;
    out->has_level = flags & RESULT_LEVEL;
    out->has_hold = flags & RESULT_HOLD;
    out->has_sku = flags & RESULT_SKU;
    out->has_location = flags & RESULT_LOCATION;
    out->has_product = more & RESULT_PRODUCT;
    out->field = (enum inventory_field)read_u8(&reader);
    out->line = (uint32_t)read_varint(&reader);
    if (flags & RESULT_ETAG) {
        out->etag = read_le64(&reader);
    }
    if (out->has_level) {
        result_get_level(&reader, &out->level);
    }
    if (out->has_level_to) {
        result_get_level(&reader, &out->level_to);
    }
    if (out->has_count) {
        result_get_count(&reader, arena, &out->count);
        out->count.superseded = out->superseded ? read_varint(&reader) : 0;
    }
    if (more & RESULT_DELIVERY) {
        result_get_delivery(&reader, out);
    }
    if (out->has_hold) {
        result_get_hold(inventory, &reader, command, arena, &out->hold);
    }
    if (flags & RESULT_SHORTAGES) {
        result_get_shortages(&reader, out);
    }
    if (more & RESULT_REFUND) {
        rows_get_money(&reader, &out->refund);
    }
    if (flags & ~RESULT_FLAGS || (more == 0) != !(flags & RESULT_MORE) ||
        out->field > INVENTORY_FIELD_LAST) {
        return STATUS_CHECKSUM;
    }
    TRY(reader_finish(&reader));
    if (more & RESULT_HOLD_LINES && command->kind == INVENTORY_HOLD_COMMIT) {
        hold_retake_renumber(&command->hold_change, out);
    }
    result_fill_rows(inventory, command, arena, out);
    return STATUS_OK;
}
