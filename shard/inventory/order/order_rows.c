/* SPDX-License-Identifier: Apache-2.0 */
/* Stored forms of steps, and of what orders add to holds and parts. Canonical and total. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    ITEM_KIT = 0x20,   /* beside the action: `varint kit_role` follows */
    ITEM_DATED = 0x40, /* and then `varint occurred_ms` */
    ITEM_ON_HAND_STAYS = 0x80,
    ORDER_SPLIT = 1,
    ORDER_KITS = 2, /* each line begins with `varint kit_role` */
    ORDER_PREORDER = 4,
    STEP_BACKORDER = 1,
    STEP_PREORDER = 2,
    STEP_WINDOWS = 4, /* each item is followed by `zigzag ready_ms, zigzag lapse_ms` */
    STEP_PRICES = 8,  /* `bytes prices` follow the flags */
};

static int64_t get_number(struct reader *reader, int64_t most)
{
    uint64_t value = read_varint(reader);
    if (most < 0 || value > (uint64_t)most) {
        reader_fail(reader);
        return 0;
    }
    return (int64_t)value;
}

static uint32_t get_u32(struct reader *reader, size_t most)
{
    return (uint32_t)get_number(reader, most < UINT32_MAX ? (int64_t)most : UINT32_MAX);
}

/* --- Steps --------------------------------------------------------------------------------- */

static void put_item(struct buffer *out, const struct inventory_order_item *item)
{
    encode_u8(out,
              (uint8_t)(item->action | (item->kit_role != KIT_ROLE_NONE ? ITEM_KIT : 0) |
                        (item->occurred_ms > 0 ? ITEM_DATED : 0) |
                        (item->on_hand_stays ? ITEM_ON_HAND_STAYS : 0)));
    if (item->kit_role != KIT_ROLE_NONE) {
        encode_varint(out, item->kit_role);
    }
    if (item->occurred_ms > 0) {
        encode_varint(out, (uint64_t)item->occurred_ms);
    }
    encode_bytes(out, item->sku_id);
    encode_bytes(out, item->location_id);
    encode_bytes(out, item->to_location_id);
    encode_varint(out, (uint64_t)item->quantity);
    encode_bytes(out, item->trace.lot);
    encode_bytes(out, item->trace.serials);
    encode_varint(out, item->line);
    encode_varint(out, item->origin);
    encode_varint(out, item->asked);
}

static void get_item(struct reader *reader, struct inventory_order_item *item)
{
    uint8_t action = read_u8(reader);
    item->action =
        (enum order_action)(action & ~(ITEM_KIT | ITEM_DATED | ITEM_ON_HAND_STAYS));
    item->on_hand_stays = action & ITEM_ON_HAND_STAYS;
    item->kit_role =
        action & ITEM_KIT ? (uint16_t)get_u32(reader, UINT16_MAX) : KIT_ROLE_NONE;
    item->occurred_ms = action & ITEM_DATED ? get_number(reader, INT64_MAX) : 0;
    item->sku_id = read_bytes(reader);
    item->location_id = read_bytes(reader);
    item->to_location_id = read_bytes(reader);
    item->quantity = get_number(reader, INT64_MAX);
    item->trace.lot = read_bytes(reader);
    item->trace.serials = read_bytes(reader);
    item->line = get_u32(reader, UINT32_MAX);
    item->origin = get_u32(reader, UINT32_MAX);
    item->asked = get_u32(reader, UINT32_MAX);
    if (item->action == 0 || item->action > ORDER_ACTION_LAST ||
        (action & ITEM_KIT && item->kit_role == KIT_ROLE_NONE) ||
        (action & ITEM_DATED && item->occurred_ms == 0) || item->sku_id.size == 0) {
        reader_fail(reader);
    }
}

void order_step_encode(struct buffer *out, const struct order_step *step)
{
    const uint64_t fixed[] = {
        step->hold_id.anchor, step->hold_id.unique, step->id, step->key,
        step->donor.anchor,   step->donor.unique};
    encode_u8(out, ROW_VERSION);
    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
        encode_be64(out, fixed[i]);
    }
    encode_bytes(out, step->reference);
    encode_bytes(out, step->channel);
    encode_u8(out, (step->allow_backorder ? STEP_BACKORDER : 0) |
                       (step->allow_preorder ? STEP_PREORDER : 0) |
                       (step->windows != NULL ? STEP_WINDOWS : 0) |
                       (step->prices.size > 0 ? STEP_PRICES : 0));
    if (step->prices.size > 0) {
        encode_bytes(out, step->prices);
    }
    encode_le32(out, (uint32_t)step->near.latitude_e7);
    encode_le32(out, (uint32_t)step->near.longitude_e7);
    encode_varint(out, step->item_count);
    for (uint32_t i = 0; i < step->item_count; i++) {
        put_item(out, &step->items[i]);
        if (step->windows != NULL) {
            encode_zigzag(out, step->windows[i].ready_ms);
            encode_zigzag(out, step->windows[i].lapse_ms);
        }
    }
    encode_u8(out, (uint8_t)step->phase); /* 0 at a participant */
    if (step->phase == 0) {
        return;
    }
    encode_zigzag(out, step->due_ms);
    encode_varint(out, step->lines_max);
    rows_waiter_encode(out, &step->ask);
    encode_varint(out, step->peer_count);
    for (uint32_t i = 0; i < step->peer_count; i++) {
        encode_be64(out, step->peers[i].key);
        encode_u8(out, step->peers[i].replied);
    }
}

static void get_coordinator(struct reader *reader, struct order_step *step)
{
    step->due_ms = read_zigzag(reader);
    step->lines_max = get_u32(reader, INVENTORY_HOLD_LINES_MAX);
    rows_waiter_decode(reader, &step->ask);
    step->peer_count = get_u32(reader, reader_left(reader));
    step->peers =
        arena_zalloc(&step->arena, (step->peer_count + 1) * sizeof *step->peers);
    for (uint32_t i = 0; i < step->peer_count; i++) {
        step->peers[i].key = read_be64(reader);
        step->peers[i].replied = get_u32(reader, 1) != 0;
    }
}

struct order_step *order_step_decode(struct slice bytes)
{
    struct order_step *step = memory_zalloc(sizeof *step);
    uint64_t *fixed[] = {
        &step->hold_id.anchor, &step->hold_id.unique, &step->id, &step->key,
        &step->donor.anchor,   &step->donor.unique};
    struct reader reader;
    arena_init(&step->arena, NULL, 0, 0);
    reader_init(&reader, arena_slice(&step->arena, bytes));
    bool known = read_u8(&reader) == ROW_VERSION;
    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
        *fixed[i] = read_be64(&reader);
    }
    step->reference = read_bytes(&reader);
    step->channel = read_bytes(&reader);
    uint32_t flags =
        get_u32(&reader, STEP_BACKORDER | STEP_PREORDER | STEP_WINDOWS | STEP_PRICES);
    if (flags & STEP_PRICES && !prices_valid(step->prices = read_bytes(&reader))) {
        reader_fail(&reader);
    }
    step->allow_backorder = flags & STEP_BACKORDER;
    step->allow_preorder = flags & STEP_PREORDER;
    step->near.latitude_e7 = (int32_t)read_le32(&reader);
    step->near.longitude_e7 = (int32_t)read_le32(&reader);
    step->item_count = get_u32(&reader, reader_left(&reader));
    step->items =
        arena_zalloc(&step->arena, (step->item_count + 1) * sizeof *step->items);
    if (flags & STEP_WINDOWS) {
        step->windows =
            arena_zalloc(&step->arena, (step->item_count + 1) * sizeof *step->windows);
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        get_item(&reader, &step->items[i]);
        if (step->windows != NULL) {
            step->windows[i].ready_ms = read_zigzag(&reader);
            step->windows[i].lapse_ms = read_zigzag(&reader);
        }
    }
    step->phase = (enum order_phase)get_u32(&reader, ORDER_PHASE_RELEASE);
    if (step->phase != 0) {
        get_coordinator(&reader, step);
    }
    if (!known || reader_finish(&reader) != STATUS_OK) {
        order_step_free(step);
        return NULL;
    }
    return step;
}

struct order_step *order_step_copy(const struct order_step *step)
{
    struct buffer bytes;
    buffer_init(&bytes);
    order_step_encode(&bytes, step);
    struct order_step *copy = order_step_decode(buffer_slice(&bytes));
    ASSERT(copy != NULL);
    buffer_close(&bytes);
    return copy;
}

void order_step_free(struct order_step *step)
{
    if (step != NULL) {
        arena_close(&step->arena);
        free(step);
    }
}

/* --- Holds and parts ----------------------------------------------------------------------- */

/* Level 3, beside `missing`: nothing of the line waits, but it has a place in the queue. */
static const uint64_t STOCK_SERVED = UINT64_C(1) << 63;

/* Level 3, beside the units that wait: the number of further places follows the first, and then each. */
static const uint64_t STOCK_PLACES = UINT64_C(1) << 63;

static bool stock_plain(const struct line_stock *stock)
{
    return stock->waiting == NULL && stock->missing == 0;
}

static void put_stock(struct buffer *out, const struct line_stock *stock)
{
    bool served = stock->waiting != NULL && stock->waiting->units == 0;
    encode_varint(out, (uint64_t)stock->missing | (served ? STOCK_SERVED : 0));
    const struct backorder_places places = backorder_places_of(stock->waiting);
    encode_varint(out, (uint64_t)backorder_units(stock) |
                           (places.count > 1 ? STOCK_PLACES : 0));
    if (places.count > 0) {
        encode_varint(out, places.at[0].sequence);
    }
    if (places.count > 1) {
        encode_varint(out, places.count - 1);
    }
    for (uint32_t i = 1; i < places.count; i++) {
        encode_varint(out, places.at[i].sequence);
        encode_varint(out, (uint64_t)places.at[i].units);
    }
}

static void get_places(struct reader *reader, bool several, struct backorder_places *out)
{
    out->at[0] = (struct backorder_place){.sequence = read_varint(reader)};
    out->count = 1 + (several ? get_u32(reader, BACKORDER_PLACES_MAX - 1) : 0);
    for (uint32_t i = 1; i < out->count; i++) {
        out->at[i].sequence = read_varint(reader);
        out->at[i].units = get_number(reader, INT64_MAX);
        if (out->at[i].units == 0 || out->at[i].sequence <= out->at[i - 1].sequence) {
            reader_fail(reader);
        }
    }
    if (several && out->count == 1) {
        reader_fail(reader);
    }
}

/* `line` is a move of the line's open units. */
static void get_stock(struct reader *reader, const struct hold_moved *line,
                      bool committed)
{
    uint64_t missing = read_varint(reader);
    bool served = missing & STOCK_SERVED;
    line->stock->missing = (int64_t)(missing & ~STOCK_SERVED);
    uint64_t waiting = read_varint(reader);
    int64_t units = (int64_t)(waiting & ~STOCK_PLACES);
    if (units > (line->level != NULL ? line->quantity : 0) ||
        (served ? units > 0 || line->level == NULL : waiting == STOCK_PLACES)) {
        reader_fail(reader);
    } else if (units > 0 || served) {
        struct backorder_places places;
        get_places(reader, waiting & STOCK_PLACES, &places);
        backorder_restore(line, units, &places, committed);
    }
}

static bool hold_plain(const struct hold_row *hold)
{
    bool plain = hold->step == NULL && hold->kept_ms == 0 && !hold->allow_split &&
                 !hold->allow_preorder;
    for (uint32_t i = 0; plain && i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        plain =
            line->origin == i && line->kit_role == KIT_ROLE_NONE &&
            stock_plain(&line->stock) &&
            (line->shipped | line->cancelled | line->returned | line->backordered) == 0;
    }
    for (uint32_t i = 0; plain && hold->home != NULL && i < hold->home->share_count;
         i++) {
        plain = hold->home->shares[i].heard == 0;
    }
    return plain;
}

void order_hold_encode(struct buffer *out, const struct hold_row *hold)
{
    if (hold_plain(hold)) {
        return;
    }
    bool kits = false;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        kits = kits || hold->lines[i].kit_role != KIT_ROLE_NONE;
    }
    encode_u8(out, (hold->allow_split ? ORDER_SPLIT : 0) | (kits ? ORDER_KITS : 0) |
                       (hold->allow_preorder ? ORDER_PREORDER : 0));
    encode_varint(out, (uint64_t)hold->kept_ms);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct hold_line_row *line = &hold->lines[i];
        if (kits) {
            encode_varint(out, line->kit_role);
        }
        encode_varint(out, line->origin);
        encode_varint(out, (uint64_t)line->shipped);
        encode_varint(out, (uint64_t)line->cancelled);
        encode_varint(out, (uint64_t)line->returned);
        encode_varint(out, (uint64_t)line->backordered);
        put_stock(out, &line->stock);
    }
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        encode_varint(out, hold->home->shares[i].heard);
    }
    if (hold->step != NULL) {
        order_step_encode(out, hold->step);
    }
}

/* Can the step be decided without reading or counting past a line of the hold? */
static bool step_fits(const struct order_step *step, const struct hold_row *hold)
{
    uint32_t line_count = hold->line_count;
    for (uint32_t i = 0; step->phase == ORDER_PHASE_PREPARE && i < step->item_count;
         i++) {
        const struct inventory_order_item *item = &step->items[i];
        if (order_item_adds(item)
                ? item->line != line_count++
                : item->line >= hold->line_count ||
                      item->quantity > hold->lines[item->line].granted) {
            return false;
        }
    }
    return step->phase != 0 && step->peer_count > 0 && hold->end_sequence == 0 &&
           hold->state < HOLD_STATE_TENTATIVE && order_id_equal(step->hold_id, hold->id);
}

static enum status hold_load_step(struct inventory *inventory, struct hold_row *hold,
                                  struct slice bytes)
{
    struct order_step *step = order_step_decode(bytes);
    if (step == NULL || !step_fits(step, hold)) {
        order_step_free(step);
        return STATUS_CHECKSUM;
    }
    step->hold = hold;
    hold->step = step;
    if (step->phase == ORDER_PHASE_PREPARE) {
        order_items_pin(inventory, step, 1);
    }
    order_schedule(inventory, hold);
    order_step_send(inventory, step);
    return STATUS_OK;
}

enum status order_hold_load(struct inventory *inventory, struct hold_row *hold,
                            struct slice bytes)
{
    struct reader reader;
    if (bytes.size == 0) {
        return STATUS_OK;
    }
    reader_init(&reader, bytes);
    uint32_t flags = get_u32(&reader, ORDER_SPLIT | ORDER_KITS | ORDER_PREORDER);
    hold->allow_preorder = flags & ORDER_PREORDER;
    hold->allow_split = flags & ORDER_SPLIT;
    hold->kept_ms = get_number(&reader, INT64_MAX);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        line->kit_role =
            flags & ORDER_KITS ? rows_kit_role_decode(&reader, i) : KIT_ROLE_NONE;
        line->origin = get_u32(&reader, i);
        line->shipped = get_number(&reader, line->granted);
        line->cancelled = get_number(&reader, line->granted - line->shipped);
        line->returned = get_number(&reader, line->granted);
        line->backordered = get_number(&reader, INT64_MAX);
        const struct hold_moved moved = hold_line_moved(hold, i, hold_line_open(line));
        get_stock(&reader, &moved, hold->state == HOLD_STATE_COMMITTED);
    }
    for (uint32_t i = 0; hold->home != NULL && i < hold->home->share_count; i++) {
        hold->home->shares[i].heard = read_varint(&reader);
    }
    if (reader.failed) {
        return STATUS_CHECKSUM;
    }
    size_t left = reader_left(&reader);
    return left > 0 ? hold_load_step(inventory, hold,
                                     slice_of(bytes.data + bytes.size - left, left))
                    : STATUS_OK;
}

void order_part_encode(struct buffer *out, const struct part_row *part)
{
    bool plain = !part->allow_backorder && part->unreported == 0;
    for (uint32_t i = 0; plain && i < part->line_count; i++) {
        plain = stock_plain(&part->lines[i].stock);
    }
    if (plain) {
        return;
    }
    encode_u8(out, part->allow_backorder);
    encode_varint(out, part->unreported);
    for (uint32_t i = 0; i < part->line_count; i++) {
        put_stock(out, &part->lines[i].stock);
    }
}

enum status order_part_load(struct part_row *part, struct slice bytes)
{
    struct reader reader;
    if (bytes.size == 0) {
        return STATUS_OK;
    }
    reader_init(&reader, bytes);
    part->allow_backorder = get_u32(&reader, 1) != 0;
    part->unreported = read_varint(&reader);
    for (uint32_t i = 0; i < part->line_count; i++) {
        const struct hold_moved moved = part_line_moved(part, i, part->lines[i].quantity);
        get_stock(&reader, &moved, part->state == HOLD_STATE_COMMITTED);
    }
    return reader_finish(&reader);
}
