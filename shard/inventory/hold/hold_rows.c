/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rows of holds and of parts. A hold over several shards has ROW_VERSION_HOME, and ends with
 * its coordinator's state. As in rows.c, encoders are canonical and decoders are total.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    HOLD_BACKORDER = 1,
    HOLD_PARTLY = 2,
    HOLD_ORDER = 4,  /* what feature level 2 adds follows the lines */
    HOLD_PRICES = 8, /* and then its prices */
    HOLD_FLAGS = 15,
    HOME_FULFILLING = 1,
    HOME_CANCELLING = 2,
    HOME_OWN_FULFILLED = 4,
    HOME_REPLACES = 8, /* what it replaces stands behind the shares */
    HOME_LAPSED = 16,  /* and what it had before it expired behind that */
    HOME_BEST_EFFORT = 32,
    HOME_NEAR = 64,     /* where lines come from, behind all that */
    HOME_WINDOWS = 128, /* level 3; behind that */
    PART_FULFILLED = 1,
    PART_REPLACES = 2, /* likewise, behind the lines */
    PART_AGAIN = 4,
    PART_ORDER = 8,   /* what feature level 2 adds comes next */
    PART_WINDOW = 16, /* level 3; last */
    PART_FLAGS = 31,
    ROWS_WAITERS_MAX = 64,
};

/* Like WIRE_LIST, but the items are read into memory that hold_home_free releases. */
#define HOME_LIST(wire, list, count, most, each)                                         \
    do {                                                                                 \
        wire_count(wire, &(count), most);                                                \
        WIRE_SET(wire, list,                                                             \
                 (count) > 0 ? memory_zalloc((count) * sizeof *(list)) : NULL);          \
        WIRE_EACH(wire, list, count, each);                                              \
    } while (0)

WIRE_INLINE void replaced_wire(struct wire *wire, struct hold_replaced **field,
                               uint32_t line_count)
{
    WIRE_SET(wire, *field, hold_replaced_new(line_count));
    struct hold_replaced *replaced = *field;
    wire_u64(wire, &replaced->sequence);
    WIRE_ARRAY(wire, replaced->unique, replaced->count, wire_be64);
    wire_require(wire, replaced->count > 0);
    WIRE_EACH(wire, replaced->borrowed, replaced->line_count, wire_quantity);
}

WIRE_INLINE void home_wire(struct wire *wire, struct hold_home **field,
                           uint32_t line_count)
{
    struct hold_home head = {0}; /* read into until the size of the allocation is known */
    struct hold_home *home = wire_writes(wire) ? *field : &head;
    wire_u64(wire, &home->version);
    unsigned flags = wire_bit(home->replaced != NULL, HOME_REPLACES) |
                     wire_bit(home->lapsed != NULL, HOME_LAPSED) |
                     wire_bit(geo_known(home->near), HOME_NEAR) |
                     wire_bit(home->window_count > 0, HOME_WINDOWS);
    flags = WIRE_FLAGS(wire, BYTE, flags, {HOME_FULFILLING, &home->fulfilling},
                       {HOME_CANCELLING, &home->cancelling},
                       {HOME_OWN_FULFILLED, &home->own_fulfilled},
                       {HOME_BEST_EFFORT, &home->best_effort});
    wire_i64(wire, &home->due_ms);
    waiter_wire(wire, &home->ask);
    HOME_LIST(wire, home->waiters, home->waiter_count, ROWS_WAITERS_MAX, waiter_wire);
    HOME_LIST(wire, home->shortages, home->shortage_count, INVENTORY_SHORTAGES_MAX,
              shortage_wire);
    wire_count(wire, &home->share_count, UINT32_MAX);
    wire_require(wire, home->share_count > 0);
    if (!wire_writes(wire)) {
        home = *field = hold_home_new(head.share_count);
        *home = head;
    }
    for (uint32_t i = 0; i < home->share_count; i++) {
        struct hold_share *share = &home->shares[i];
        wire_be64(wire, &share->sku_hash);
        WIRE_BYTE(wire, share->voted);
        WIRE_BOUNDED(wire, share->acked, home->version);
        wire_u8(wire, &share->report);
        wire_u32(wire, &share->first_line);
        wire_require(wire, share->first_line < line_count &&
                               share->report <= HOLD_REPORT_BYPASSED);
    }
    if (flags & HOME_REPLACES) {
        replaced_wire(wire, &home->replaced, line_count);
    }
    if (flags & HOME_LAPSED) {
        WIRE_SET(wire, home->lapsed, hold_lapsed_new(line_count));
        WIRE_EACH(wire, home->lapsed->granted, home->lapsed->line_count, wire_quantity);
    }
    if (flags & HOME_NEAR) {
        wire_i32(wire, &home->near.latitude_e7);
        wire_i32(wire, &home->near.longitude_e7);
        wire_require(wire, geo_on_globe(home->near) && geo_known(home->near));
    }
    if (flags & HOME_WINDOWS) {
        HOME_LIST(wire, home->windows, home->window_count, line_count, window_wire);
        wire_require(wire, home->window_count > 0);
    }
}

/* Only an undecided hold borrows units or is taken again, and never both. No line borrows more
 * than it was granted, or takes more again than it had. */
static bool home_fits_lines(const struct stored_hold *stored)
{
    const struct hold_replaced *replaced = stored->home->replaced;
    const struct hold_lapsed *lapsed = stored->home->lapsed;
    if (replaced == NULL && lapsed == NULL) {
        return true;
    }
    for (uint32_t i = 0; i < stored->hold.line_count; i++) {
        const struct inventory_hold_line *line = &stored->hold.lines[i];
        if (replaced != NULL
                ? replaced->borrowed[i] > (stored->remote[i] ? 0 : line->granted)
                : lapsed->granted[i] < line->granted ||
                      lapsed->granted[i] > line->quantity) {
            return false;
        }
    }
    return stored->hold.state == HOLD_STATE_TENTATIVE &&
           (replaced == NULL || lapsed == NULL);
}

WIRE_INLINE void hold_row_wire(struct wire *wire, struct stored_hold *stored)
{
    struct inventory_hold *hold = &stored->hold;
    unsigned first =
        wire_byte(wire, (stored->home != NULL ? ROW_VERSION_HOME : ROW_VERSION) |
                            wire_bit(hold->channel.size > 0, ROW_HAS_CHANNEL));
    bool has_home = first % ROW_HAS_CHANNEL == ROW_VERSION_HOME;
    wire_require_known(wire, has_home || first % ROW_HAS_CHANNEL == ROW_VERSION);
    WIRE_BYTE(wire, hold->state);
    wire_require(wire, hold->state >= HOLD_STATE_HELD &&
                           hold->state <=
                               (has_home ? HOLD_STATE_ABORTED : HOLD_STATE_CANCELLED));
    unsigned flags = wire_bit(stored->order.size > 0, HOLD_ORDER) |
                     wire_bit(hold_has_money(hold), HOLD_PRICES);
    flags = WIRE_FLAGS(wire, BYTE, flags, {HOLD_BACKORDER, &hold->allow_backorder},
                       {HOLD_PARTLY, &stored->partly});
    wire_require(wire, flags <= HOLD_FLAGS);
    wire_u64(wire, &stored->sequence);
    wire_u64(wire, &stored->end_sequence);
    wire_i64(wire, &hold->create_ms);
    wire_i64(wire, &hold->expire_ms);
    wire_i64(wire, &hold->end_ms);
    wire_require(wire, hold->create_ms >= 0 && hold->expire_ms >= 0 && hold->end_ms >= 0);
    wire_slice(wire, &hold->owner);
    wire_slice(wire, &hold->reference);
    if (first & ROW_HAS_CHANNEL) {
        wire_nonempty(wire, &hold->channel);
    }
    WIRE_LIST(wire, hold->lines, hold->line_count, hold_line_wire);
    if (flags & HOLD_ORDER) {
        wire_nonempty(wire, &stored->order);
    }
    if (flags & HOLD_PRICES) {
        hold_money_wire(wire, hold);
        wire_require(wire, hold->prices.size == 0 || prices_valid(hold->prices));
    }
    if (has_home) {
        home_wire(wire, &stored->home, hold->line_count);
        WIRE_SET(wire, stored->remote, arena_zalloc(wire->arena, hold->line_count));
        wire_require(wire, stored->remote != NULL);
        for (uint32_t i = 0; i < hold->line_count && wire_ok(wire); i++) {
            WIRE_BYTE(wire, WIRE_MUTABLE(stored->remote)[i]);
        }
        wire_require(wire, home_fits_lines(stored));
    }
    if (wire_finish(wire) != STATUS_OK) {
        hold_home_free(stored->home);
    }
}
WIRE_ARENA_RECORD(struct stored_hold, hold_row_wire, rows_hold_encode, rows_hold_decode)

/* --- Parts ----------------------------------------------------------------------------------- */

static bool window_given(struct kit_window window)
{
    return window.ready_ms != 0 || window.lapse_ms != 0;
}

/* Lines are written from `part`, but read into `stored`, because they have no levels yet. */
WIRE_INLINE void part_lines_wire(struct wire *wire, const struct part_row *part,
                                 struct stored_part *stored)
{
    wire_count(wire, &stored->line_count, INVENTORY_HOLD_LINES_MAX);
    wire_require(wire, stored->line_count > 0);
    WIRE_ALLOCATE(wire, stored->lines, stored->line_count);
    for (uint32_t i = 0; i < stored->line_count && wire_ok(wire); i++) {
        struct inventory_message_line *line =
            wire_writes(wire)
                ? &(struct inventory_message_line){.place = part->lines[i].place,
                                                   .location_id =
                                                       part->lines[i]
                                                           .level->location->node.id,
                                                   .quantity = part->lines[i].quantity}
                : WIRE_MUTABLE(&stored->lines[i]);
        WIRE_VARINT(wire, line->place);
        wire_slice(wire, &line->location_id);
        wire_quantity(wire, &line->quantity);
    }
}

WIRE_INLINE void part_row_wire(struct wire *wire, struct part_row *part,
                               struct stored_part *stored)
{
    unsigned first =
        wire_byte(wire, ROW_VERSION | wire_bit(part->channel.size > 0, ROW_HAS_CHANNEL));
    wire_require_known(wire, first % ROW_HAS_CHANNEL == ROW_VERSION);
    WIRE_BYTE(wire, part->state);
    wire_require(wire, part->state == HOLD_STATE_HELD ||
                           part->state == HOLD_STATE_COMMITTED ||
                           part->state == HOLD_STATE_TENTATIVE);
    unsigned flags = wire_bit(part->replaced != NULL, PART_REPLACES) |
                     wire_bit(stored->order.size > 0, PART_ORDER) |
                     wire_bit(window_given(part->window), PART_WINDOW);
    flags = WIRE_FLAGS(wire, BYTE, flags, {PART_FULFILLED, &part->fulfilled},
                       {PART_AGAIN, &part->again});
    wire_u8(wire, &part->report);
    wire_require(wire, flags <= PART_FLAGS && part->report <= HOLD_REPORT_SHORT);
    wire_u64(wire, &part->version);
    wire_i64(wire, &part->create_ms);
    wire_i64(wire, &part->expire_ms);
    wire_hash_be(wire, &part->request_id);
    wire_i64(wire, &part->request_ms);
    wire_u32(wire, &part->attempt);
    wire_slice(wire, &part->reference);
    if (first & ROW_HAS_CHANNEL) {
        wire_nonempty(wire, &part->channel);
    }
    part_lines_wire(wire, part, stored);
    if (flags & PART_REPLACES) {
        replaced_wire(wire, &part->replaced, stored->line_count);
        wire_require(wire, part->state == HOLD_STATE_TENTATIVE);
        for (uint32_t i = 0; i < stored->line_count; i++) {
            wire_require(wire, part->replaced->borrowed[i] <= stored->lines[i].quantity);
        }
    }
    if (flags & PART_ORDER) {
        wire_nonempty(wire, &stored->order);
    }
    if (flags & PART_WINDOW) {
        window_wire(wire, &part->window);
        wire_require(wire, window_given(part->window));
    }
}

void rows_part_encode(struct buffer *out, const struct part_row *part)
{
    struct buffer order = {0};
    order_part_encode(&order, part);
    struct stored_part stored = {.line_count = part->line_count,
                                 .order = buffer_slice(&order)};
    part_row_wire(WIRE_WRITER(out), WIRE_MUTABLE(part), &stored);
    buffer_close(&order);
}

static struct part_row *part_make(const struct part_row *head, uint32_t line_count)
{
    struct part_row *part = state_part_alloc(line_count, head->reference, head->channel);
    struct slice reference = part->reference, channel = part->channel;
    *part = *head;
    part->reference = reference;
    part->channel = channel;
    part->line_count = line_count;
    part->lines = part->first_lines;
    list_init(&part->dirty);
    return part;
}

enum status rows_part_decode(struct slice value, struct arena *arena,
                             struct stored_part *out_part)
{
    struct stored_part stored = {.line_count = 0};
    struct part_row head = {.line_count = 0};
    struct wire *wire = WIRE_READER(value, arena);
    part_row_wire(wire, &head, &stored);
    if (wire_finish(wire) != STATUS_OK) {
        free(head.replaced);
        return wire_result(wire);
    }
    stored.part = part_make(&head, stored.line_count);
    *out_part = stored;
    return STATUS_OK;
}
