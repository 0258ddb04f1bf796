/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored forms of what holds over several shards add: the home's part of a hold's row
 * (behind it, ROW_VERSION_HOME), and the rows of parts. As rows.c: canonical and total.
 */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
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

void rows_waiter_encode(struct buffer *out, const struct hold_waiter *waiter)
{
    encode_u8(out, (uint8_t)waiter->kind);
    encode_be64(out, waiter->request_id.high);
    encode_be64(out, waiter->request_id.low);
    encode_be64(out, waiter->fingerprint);
    encode_zigzag(out, waiter->request_ms);
    encode_varint(out, waiter->attempt);
}

void rows_waiter_decode(struct reader *reader, struct hold_waiter *out)
{
    uint64_t attempt;
    out->kind = (enum inventory_command_kind)read_u8(reader);
    out->request_id.high = read_be64(reader);
    out->request_id.low = read_be64(reader);
    out->fingerprint = read_be64(reader);
    out->request_ms = read_zigzag(reader);
    attempt = read_varint(reader);
    if (attempt > UINT32_MAX) {
        reader_fail(reader);
    }
    out->attempt = (uint32_t)attempt;
}

uint16_t rows_kit_role_decode(struct reader *reader, uint32_t line)
{
    uint64_t role = read_varint(reader);
    if (role >= (uint64_t)KIT_ROLE_PART + line || role > UINT16_MAX) {
        reader_fail(reader);
        return KIT_ROLE_NONE;
    }
    return (uint16_t)role;
}

static void put_shortages(struct buffer *out, const struct hold_home *home)
{
    encode_varint(out, home->shortage_count);
    for (uint32_t i = 0; i < home->shortage_count; i++) {
        encode_varint(out, home->shortages[i].line);
        encode_zigzag(out, home->shortages[i].requested);
        encode_zigzag(out, home->shortages[i].available);
    }
}

static void put_replaced(struct buffer *out, const struct hold_replaced *replaced)
{
    encode_varint(out, replaced->sequence);
    encode_varint(out, replaced->count);
    for (uint32_t i = 0; i < replaced->count; i++) {
        encode_be64(out, replaced->unique[i]);
    }
    for (uint32_t i = 0; i < replaced->line_count; i++) {
        encode_varint(out, (uint64_t)replaced->borrowed[i]);
    }
}

static void put_window(struct buffer *out, struct kit_window window)
{
    encode_zigzag(out, window.ready_ms);
    encode_zigzag(out, window.lapse_ms);
}

static struct kit_window get_window(struct reader *reader)
{
    int64_t ready_ms = read_zigzag(reader);
    return (struct kit_window){ready_ms, read_zigzag(reader)};
}

static bool window_given(struct kit_window window)
{
    return window.ready_ms != 0 || window.lapse_ms != 0;
}

void rows_home_encode(struct buffer *out, const struct hold_home *home)
{
    encode_varint(out, home->version);
    encode_u8(out, (uint8_t)((home->fulfilling ? HOME_FULFILLING : 0) |
                             (home->cancelling ? HOME_CANCELLING : 0) |
                             (home->own_fulfilled ? HOME_OWN_FULFILLED : 0) |
                             (home->replaced != NULL ? HOME_REPLACES : 0) |
                             (home->lapsed != NULL ? HOME_LAPSED : 0) |
                             (geo_known(home->near) ? HOME_NEAR : 0) |
                             (home->window_count > 0 ? HOME_WINDOWS : 0) |
                             (home->best_effort ? HOME_BEST_EFFORT : 0)));
    encode_zigzag(out, home->due_ms);
    rows_waiter_encode(out, &home->ask);
    encode_varint(out, home->waiter_count);
    for (uint32_t i = 0; i < home->waiter_count; i++) {
        rows_waiter_encode(out, &home->waiters[i]);
    }
    put_shortages(out, home);
    encode_varint(out, home->share_count);
    for (uint32_t i = 0; i < home->share_count; i++) {
        const struct hold_share *share = &home->shares[i];
        encode_be64(out, share->sku_hash);
        encode_u8(out, share->voted);
        encode_varint(out, share->acked);
        encode_u8(out, share->report);
        encode_varint(out, share->first_line);
    }
    if (home->replaced != NULL) {
        put_replaced(out, home->replaced);
    }
    for (uint32_t i = 0; home->lapsed != NULL && i < home->lapsed->line_count; i++) {
        encode_varint(out, (uint64_t)home->lapsed->granted[i]);
    }
    if (geo_known(home->near)) {
        encode_zigzag(out, home->near.latitude_e7);
        encode_zigzag(out, home->near.longitude_e7);
    }
    if (home->window_count > 0) {
        encode_varint(out, home->window_count);
    }
    for (uint32_t i = 0; i < home->window_count; i++) {
        put_window(out, home->windows[i]);
    }
}

static uint32_t get_count(struct reader *reader, uint64_t most)
{
    uint64_t count = read_varint(reader);
    if (count > most || count > reader_left(reader)) {
        reader_fail(reader);
        return 0;
    }
    return (uint32_t)count;
}

static struct hold_replaced *get_replaced(struct reader *reader, uint32_t line_count)
{
    struct hold_replaced *replaced = hold_replaced_new(line_count);
    replaced->sequence = read_varint(reader);
    replaced->count = get_count(reader, INVENTORY_REPLACES_MAX);
    for (uint32_t i = 0; i < replaced->count; i++) {
        replaced->unique[i] = read_be64(reader);
    }
    for (uint32_t i = 0; i < line_count; i++) {
        uint64_t borrowed = read_varint(reader);
        if (borrowed > INT64_MAX) {
            reader_fail(reader);
            borrowed = 0;
        }
        replaced->borrowed[i] = (int64_t)borrowed;
    }
    if (replaced->count == 0) {
        reader_fail(reader);
    }
    return replaced;
}

static struct hold_lapsed *get_lapsed(struct reader *reader, uint32_t line_count)
{
    struct hold_lapsed *lapsed = hold_lapsed_new(line_count);
    for (uint32_t i = 0; i < line_count; i++) {
        uint64_t granted = read_varint(reader);
        if (granted > INT64_MAX) {
            reader_fail(reader);
            granted = 0;
        }
        lapsed->granted[i] = (int64_t)granted;
    }
    return lapsed;
}

static void get_waiters(struct reader *reader, struct hold_home *home, uint32_t count)
{
    if (count > 0) {
        home->waiters = memory_zalloc(count * sizeof *home->waiters);
        home->waiter_count = count;
    }
    for (uint32_t i = 0; i < count; i++) {
        rows_waiter_decode(reader, &home->waiters[i]);
    }
}

static void get_shortages(struct reader *reader, struct hold_home *home)
{
    uint32_t count = get_count(reader, INVENTORY_SHORTAGES_MAX);
    if (count > 0) {
        home->shortages = memory_zalloc(count * sizeof *home->shortages);
        home->shortage_count = count;
    }
    for (uint32_t i = 0; i < count; i++) {
        home->shortages[i].line = (uint32_t)read_varint(reader);
        home->shortages[i].requested = read_zigzag(reader);
        home->shortages[i].available = read_zigzag(reader);
    }
}

static void get_shares(struct reader *reader, struct hold_home *home, uint32_t line_count)
{
    for (uint32_t i = 0; i < home->share_count; i++) {
        struct hold_share *share = &home->shares[i];
        uint64_t first_line;
        share->sku_hash = read_be64(reader);
        share->voted = read_u8(reader) != 0;
        share->acked = read_varint(reader);
        share->report = read_u8(reader);
        first_line = read_varint(reader);
        if (first_line >= line_count || share->report > HOLD_REPORT_BYPASSED ||
            share->acked > home->version) {
            reader_fail(reader);
            return;
        }
        share->first_line = (uint32_t)first_line;
    }
}

static struct geo_point get_near(struct reader *reader)
{
    int64_t latitude_e7 = read_zigzag(reader), longitude_e7 = read_zigzag(reader);
    struct geo_point near = {(int32_t)latitude_e7, (int32_t)longitude_e7};
    if (near.latitude_e7 != latitude_e7 || near.longitude_e7 != longitude_e7 ||
        !geo_on_globe(near) || !geo_known(near)) {
        reader_fail(reader);
    }
    return near;
}

static void get_windows(struct reader *reader, struct hold_home *home,
                        uint32_t line_count)
{
    home->window_count = get_count(reader, line_count);
    if (home->window_count == 0) {
        reader_fail(reader);
        return;
    }
    home->windows = memory_alloc(home->window_count * sizeof *home->windows);
    for (uint32_t i = 0; i < home->window_count; i++) {
        home->windows[i] = get_window(reader);
    }
}

struct hold_home *rows_home_decode(struct reader *reader, uint32_t line_count)
{
    struct hold_home head = {.version = read_varint(reader)};
    uint8_t flags = read_u8(reader);
    struct hold_home *home;
    head.due_ms = read_zigzag(reader);
    rows_waiter_decode(reader, &head.ask);
    get_waiters(reader, &head, get_count(reader, ROWS_WAITERS_MAX));
    get_shortages(reader, &head);
    head.share_count = get_count(reader, reader_left(reader));
    home = hold_home_new(head.share_count);
    *home = head;
    home->fulfilling = flags & HOME_FULFILLING;
    home->cancelling = flags & HOME_CANCELLING;
    home->own_fulfilled = flags & HOME_OWN_FULFILLED;
    home->best_effort = flags & HOME_BEST_EFFORT;
    get_shares(reader, home, line_count);
    if (flags & HOME_REPLACES) {
        home->replaced = get_replaced(reader, line_count);
    }
    if (flags & HOME_LAPSED) {
        home->lapsed = get_lapsed(reader, line_count);
    }
    if (flags & HOME_NEAR) {
        home->near = get_near(reader);
    }
    if (flags & HOME_WINDOWS) {
        get_windows(reader, home, line_count);
    }
    if (reader->failed || home->share_count == 0) {
        reader_fail(reader);
        hold_home_free(home);
        return NULL;
    }
    return home;
}

/* --- Parts ----------------------------------------------------------------------------------- */

void rows_part_encode(struct buffer *out, const struct part_row *part)
{
    struct buffer order;
    buffer_init(&order);
    order_part_encode(&order, part);
    encode_u8(out, part->channel.size > 0 ? ROW_VERSION | ROW_HAS_CHANNEL : ROW_VERSION);
    encode_u8(out, (uint8_t)part->state);
    encode_u8(out, (uint8_t)((part->fulfilled ? PART_FULFILLED : 0) |
                             (part->replaced != NULL ? PART_REPLACES : 0) |
                             (part->again ? PART_AGAIN : 0) |
                             (window_given(part->window) ? PART_WINDOW : 0) |
                             (order.size > 0 ? PART_ORDER : 0)));
    encode_u8(out, part->report);
    encode_varint(out, part->version);
    encode_zigzag(out, part->create_ms);
    encode_zigzag(out, part->expire_ms);
    encode_be64(out, part->request_id.high);
    encode_be64(out, part->request_id.low);
    encode_zigzag(out, part->request_ms);
    encode_varint(out, part->attempt);
    encode_bytes(out, part->reference);
    if (part->channel.size > 0) {
        encode_bytes(out, part->channel);
    }
    encode_varint(out, part->line_count);
    for (uint32_t i = 0; i < part->line_count; i++) {
        encode_varint(out, part->lines[i].place);
        encode_bytes(out, part->lines[i].level->location->node.id);
        encode_varint(out, (uint64_t)part->lines[i].quantity);
    }
    if (part->replaced != NULL) {
        put_replaced(out, part->replaced);
    }
    if (order.size > 0) {
        encode_bytes(out, buffer_slice(&order));
    }
    if (window_given(part->window)) {
        put_window(out, part->window);
    }
    buffer_close(&order);
}

static enum status part_decode_lines(struct reader *reader, struct arena *arena,
                                     struct stored_part *out)
{
    struct inventory_message_line *lines;
    out->line_count = get_count(reader, INVENTORY_HOLD_LINES_MAX);
    lines = arena_zalloc(arena, (out->line_count + 1) * sizeof *lines);
    if (lines == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < out->line_count; i++) {
        uint64_t quantity;
        lines[i].place = (uint32_t)read_varint(reader);
        lines[i].location_id = read_bytes(reader);
        quantity = read_varint(reader);
        if (quantity > INT64_MAX) {
            reader_fail(reader);
        }
        lines[i].quantity = (int64_t)quantity;
    }
    out->lines = lines;
    return out->line_count > 0 ? STATUS_OK : STATUS_CHECKSUM;
}

/* No line borrows more than it is. */
static bool part_borrows_soundly(const struct stored_part *stored,
                                 const struct hold_replaced *replaced)
{
    for (uint32_t i = 0; replaced != NULL && i < stored->line_count; i++) {
        if (replaced->borrowed[i] > stored->lines[i].quantity) {
            return false;
        }
    }
    return true;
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
    struct reader reader;
    uint64_t attempt;
    uint8_t version, flags;
    reader_init(&reader, value);
    version = read_u8(&reader);
    if (value.size > 0 && (version & ~ROW_HAS_CHANNEL) != ROW_VERSION) {
        return STATUS_VERSION;
    }
    head.state = (enum hold_state)read_u8(&reader);
    flags = read_u8(&reader);
    head.fulfilled = flags & PART_FULFILLED;
    head.again = flags & PART_AGAIN;
    head.report = read_u8(&reader);
    head.version = read_varint(&reader);
    head.create_ms = read_zigzag(&reader);
    head.expire_ms = read_zigzag(&reader);
    head.request_id.high = read_be64(&reader);
    head.request_id.low = read_be64(&reader);
    head.request_ms = read_zigzag(&reader);
    attempt = read_varint(&reader);
    head.attempt = (uint32_t)attempt;
    head.reference = read_bytes(&reader);
    if (version & ROW_HAS_CHANNEL) {
        head.channel = read_bytes(&reader);
        if (head.channel.size == 0) {
            reader_fail(&reader);
        }
    }
    TRY(part_decode_lines(&reader, arena, &stored));
    if (flags & PART_REPLACES) {
        head.replaced = get_replaced(&reader, stored.line_count);
    }
    stored.order = flags & PART_ORDER ? read_bytes(&reader) : slice_of(NULL, 0);
    head.window = flags & PART_WINDOW ? get_window(&reader) : head.window;
    if (reader_finish(&reader) != STATUS_OK ||
        (flags & PART_ORDER && stored.order.size == 0) ||
        (flags & PART_WINDOW && !window_given(head.window)) ||
        !part_borrows_soundly(&stored, head.replaced) ||
        (head.replaced != NULL && head.state != HOLD_STATE_TENTATIVE) ||
        (head.state != HOLD_STATE_HELD && head.state != HOLD_STATE_COMMITTED &&
         head.state != HOLD_STATE_TENTATIVE) ||
        flags > PART_FLAGS || head.report > HOLD_REPORT_SHORT || attempt > UINT32_MAX) {
        free(head.replaced);
        return STATUS_CHECKSUM;
    }
    stored.part = part_make(&head, stored.line_count);
    *out_part = stored;
    return STATUS_OK;
}
