/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An outcome as it is remembered: what a retry cannot work out from its own payload, which
 * is the same by its fingerprint.
 */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/line_order.h"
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
    X(41, REQUEST_ID_EXPIRED)                                                            \
    X(43, REQUEST_ID_REUSED)

enum {
    RESULT_CREATED = 1,
    RESULT_LEVEL = 2,
    RESULT_HOLD = 4,
    RESULT_SKU = 8,
    RESULT_LOCATION = 16,
    RESULT_ETAG = 32,
    RESULT_SHORTAGES = 64,
    RESULT_MORE = 128, /* a byte of further flags follows */
    RESULT_LEVEL_TO = 1 << 8,
    RESULT_COUNT = 2 << 8,
    RESULT_PRODUCT = 4 << 8,
    RESULT_RETAKEN = 8 << 8,
    RESULT_HOLD_LINES = 16 << 8, /* a refusal counts lines as the hold does */
    RESULT_SUPERSEDED = 32 << 8,
    RESULT_DELIVERY = 64 << 8,
    RESULT_REFUND = 128 << 8,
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
    /* Tombstones and marks share the window, and begin with 0. */
    return result.size > 2 && result.data[0] != 0 &&
           (result.data[1] & RESULT_MORE) != 0 &&
           (result.data[2] << 8 & (RESULT_COUNT | RESULT_PRODUCT)) == RESULT_COUNT;
}

WIRE_INLINE void result_level_wire(struct wire *wire, struct inventory_level *level)
{
    const uint64_t balance = wire_varint(
        wire, (uint64_t)(level->deficit > 0 ? -level->deficit
                                            : level->buckets[STOCK_BUCKET_ON_HAND]));
    if (!wire_writes(wire)) {
        inventory_level_set_balance(level, (int64_t)balance);
    }
    for (unsigned i = STOCK_BUCKET_ON_HAND + 1; i < STOCK_BUCKET_COUNT; i++) {
        WIRE_VARINT(wire, level->buckets[i]);
    }
    wire_i64(wire, &level->available);
    wire_i64(wire, &level->shortfall);
    wire_fixed(wire, &level->etag);
    wire_i64(wire, &level->update_ms);
}

/* An outcome may outlive the remembered bytes, so its texts are copied. */
WIRE_INLINE void result_text_wire(struct wire *wire, struct slice *text)
{
    wire_slice(wire, text);
    if (!wire_writes(wire)) {
        *text = arena_slice(wire->arena, *text);
    }
}

WIRE_INLINE void result_count_wire(struct wire *wire,
                                   struct inventory_count_totals *count, bool superseded)
{
    result_text_wire(wire, &count->location_id);
    wire_i64(wire, &count->start_ms);
    wire_u64(wire, &count->lines);
    wire_u64(wire, &count->changed);
    wire_u64(wire, &count->missing);
    wire_u64(wire, &count->cut);
    wire_i64(wire, &count->found);
    wire_i64(wire, &count->lost);
    if (wire_writes(wire) ? count->superseded > 0 : superseded) {
        wire_u64(wire, &count->superseded);
    }
}

/* `asked` is NULL if the hold's lines are not those of the request. Returns the flags. */
WIRE_INLINE unsigned result_line_wire(struct wire *wire, struct inventory_hold_line *line,
                                      const struct inventory_hold_line *asked)
{
    bool located = asked != NULL && slice_equal(line->location_id, asked->location_id);
    unsigned flags =
        wire_byte(wire, wire_bit(line->granted == line->quantity, RESULT_LINE_FULL) |
                            wire_bit(located, RESULT_LINE_LOCATION) |
                            wire_bit(line->backordered > 0, RESULT_LINE_BACKORDERED) |
                            wire_bit(asked == NULL, RESULT_LINE_SPLIT) |
                            wire_bit(line->kit_role != KIT_ROLE_NONE, RESULT_LINE_KIT));
    if (flags & RESULT_LINE_KIT) {
        WIRE_VARINT(wire, line->kit_role);
    }
    if (flags & RESULT_LINE_SPLIT) {
        result_text_wire(wire, &line->sku_id);
        WIRE_VARINT(wire, line->quantity);
    } else if (!wire_writes(wire) && asked != NULL) {
        line->sku_id = arena_slice(wire->arena, asked->sku_id);
        line->location_id = arena_slice(wire->arena, asked->location_id);
        line->quantity = asked->quantity;
    }
    WIRE_SET(wire, line->granted, line->quantity);
    if (!(flags & RESULT_LINE_FULL)) {
        WIRE_VARINT(wire, line->granted);
    }
    if (!(flags & RESULT_LINE_LOCATION)) {
        result_text_wire(wire, &line->location_id);
    }
    if (flags & RESULT_LINE_BACKORDERED) {
        WIRE_VARINT(wire, line->backordered);
    }
    return flags;
}

/* Only a creation remembers lines: what was granted of those that the command asks for. */
WIRE_INLINE void result_hold_wire(struct wire *wire, struct inventory_hold *hold,
                                  const struct inventory_command *command)
{
    bool create = command->kind == INVENTORY_HOLD_CREATE;
    uint32_t count = create ? hold->line_count : 0;
    WIRE_BYTE(wire, hold->state);
    wire_require(wire, hold->state <= HOLD_STATE_ABORTED);
    wire_i64(wire, &hold->create_ms);
    wire_i64(wire, &hold->expire_ms);
    wire_i64(wire, &hold->end_ms);
    struct inventory_hold_line *lines =
        wire_items(wire, hold->lines, &count, sizeof *lines);
    if (count == 0) {
        return;
    }
    /* A retry has the lines of the request, without the parts of its kits. */
    bool as_asked = create && count == command->hold_create.line_count &&
                    lines[count - 1].kit_role == KIT_ROLE_NONE;
    for (uint32_t i = 0; i < count; i++) {
        unsigned flags = result_line_wire(
            wire, &lines[i], as_asked ? &command->hold_create.lines[i] : NULL);
        wire_require(wire, !create || as_asked || flags & RESULT_LINE_SPLIT);
    }
    if (create || hold->lines == NULL) {
        WIRE_SET(wire, hold->lines, lines);
        WIRE_SET(wire, hold->line_count, count);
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

/* Adds what is not remembered of the hold, from the command or from the hold's row. */
static void result_fill_hold(const struct inventory *inventory,
                             const struct inventory_command *command, struct arena *arena,
                             struct inventory_hold *hold)
{
    const struct hold_row *row = state_hold_find(inventory, hold->hold_id);
    if (command->kind == INVENTORY_HOLD_CREATE) {
        hold->owner = arena_slice(arena, command->hold_create.owner);
        hold->reference = arena_slice(arena, command->hold_create.reference);
        hold->channel = arena_slice(arena, command->hold_create.channel);
        hold->allow_backorder = command->hold_create.allow_backorder;
        hold->prices = arena_slice(arena, command->hold_create.prices);
        hold->details = arena_slice(arena, command->hold_create.details);
    } else if (row != NULL) {
        view_hold(row, arena, hold);
        if (command->kind == INVENTORY_HOLD_COMMIT ||
            command->kind == INVENTORY_HOLD_EXTEND) {
            result_before_fulfilment(arena, hold);
        }
    }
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

/* Follows the code. Returns all flags. */
WIRE_INLINE unsigned
result_head_wire(struct wire *wire, struct inventory_outcome *outcome, bool by_hold_lines)
{
    unsigned flags = wire_bit(outcome->etag != 0, RESULT_ETAG) |
                     wire_bit(outcome->shortage_count != 0, RESULT_SHORTAGES) |
                     wire_bit(money_given(&outcome->refund), RESULT_REFUND) |
                     wire_bit(by_hold_lines, RESULT_HOLD_LINES);
    flags = WIRE_FLAGS(
        wire, CHAINED, flags, {RESULT_CREATED, &outcome->created},
        {RESULT_LEVEL, &outcome->has_level}, {RESULT_HOLD, &outcome->has_hold},
        {RESULT_SKU, &outcome->has_sku}, {RESULT_LOCATION, &outcome->has_location},
        {RESULT_LEVEL_TO, &outcome->has_level_to}, {RESULT_COUNT, &outcome->has_count},
        {RESULT_PRODUCT, &outcome->has_product}, {RESULT_RETAKEN, &outcome->retaken},
        {RESULT_SUPERSEDED, &outcome->superseded},
        {RESULT_DELIVERY, &outcome->has_delivery});
    WIRE_BYTE(wire, outcome->field);
    WIRE_VARINT(wire, outcome->line);
    return flags;
}

/* Only reading needs the inventory. Returns the flags. */
WIRE_INLINE unsigned result_wire(struct wire *wire, struct inventory_outcome *outcome,
                                 const struct inventory_command *command,
                                 const struct inventory *inventory)
{
    uint8_t code = outcome->pending ? RESULT_PENDING : result_code(outcome->status);
    wire_u8(wire, &code);
    WIRE_SET(wire, outcome->pending, code == RESULT_PENDING);
    WIRE_SET(wire, outcome->status, STATUS_OK);
    wire_require(wire, outcome->pending || result_status(code, &outcome->status));
    unsigned flags =
        result_head_wire(wire, outcome, result_by_hold_lines(command, outcome));
    wire_require(wire, !(flags & RESULT_MORE) || flags > UINT8_MAX);
    wire_require(wire, outcome->field <= INVENTORY_FIELD_LAST);
    if (flags & RESULT_ETAG) {
        wire_fixed(wire, &outcome->etag);
    }
    if (outcome->has_level) {
        result_level_wire(wire, &outcome->level);
    }
    if (outcome->has_level_to) {
        result_level_wire(wire, &outcome->level_to);
    }
    if (outcome->has_count) {
        result_count_wire(wire, &outcome->count, outcome->superseded);
    }
    if (outcome->has_delivery) {
        wire_i64(wire, &outcome->delivery.quantity);
        wire_i64(wire, &outcome->delivery.received);
        wire_i64(wire, &outcome->delivery.expected_ms);
        wire_i64(wire, &outcome->delivery_units);
    }
    if (outcome->has_hold) {
        hold_id_wire(wire, &outcome->hold.hold_id);
        if (!wire_writes(wire) && inventory != NULL) {
            result_fill_hold(inventory, command, wire->arena, &outcome->hold);
        }
        result_hold_wire(wire, &outcome->hold, command);
    }
    if (flags & RESULT_SHORTAGES) {
        WIRE_ARRAY(wire, outcome->shortages, outcome->shortage_count, shortage_wire);
        WIRE_VARINT(wire, outcome->shortages_omitted);
    }
    if (flags & RESULT_REFUND) {
        money_wire(wire, &outcome->refund);
    }
    return flags;
}

void result_encode(struct buffer *out, const struct inventory_command *command,
                   const struct inventory_outcome *outcome)
{
    result_wire(WIRE_WRITER(out), WIRE_MUTABLE(outcome), command, NULL);
}

enum status result_decode(const struct inventory *inventory, struct slice result,
                          const struct inventory_command *command, struct arena *arena,
                          struct inventory_outcome *out)
{
    struct wire *wire = WIRE_READER(result, arena);
    unsigned flags = result_wire(wire, out, command, inventory);
    TRY(line_order_valid(wire_unread(wire)) ? wire_result(wire) : wire_finish(wire));
    if (flags & RESULT_HOLD_LINES && command->kind == INVENTORY_HOLD_COMMIT) {
        hold_retake_renumber(&command->hold_change, out);
    }
    result_fill_rows(inventory, command, arena, out);
    return STATUS_OK;
}

bool result_hold_id(struct slice result, struct inventory_hold_id *out_id)
{
    struct wire *wire = WIRE_READER(result, NULL);
    wire_byte(wire, 0); /* the code */
    unsigned flags = result_head_wire(wire, &(struct inventory_outcome){0}, false);
    if (flags &
        (RESULT_ETAG | RESULT_LEVEL | RESULT_LEVEL_TO | RESULT_COUNT | RESULT_DELIVERY)) {
        return false;
    }
    hold_id_wire(wire, out_id);
    return flags & RESULT_HOLD && wire_ok(wire);
}

struct slice result_line_order(struct slice result)
{
    static const struct inventory_command any = {.kind = INVENTORY_REQUEST_SEAL};
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    struct wire *wire = WIRE_READER(result, &scratch);
    result_wire(wire, &(struct inventory_outcome){0}, &any, NULL);
    arena_close(&scratch);
    return wire_ok(wire) ? wire_unread(wire) : slice_of(NULL, 0);
}
