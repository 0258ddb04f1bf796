/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/rewind.h"

#include <stdlib.h>

#include "shard/inventory/order_details.h"
#include "shard/inventory/order_reports.h"
#include "shard/inventory/state/rows.h"

struct inventory_rewind {
    int64_t now_ms;
    struct inventory *scratch; /* one hold at a time */
    struct arena arena;        /* of one row */
    struct buffer value;       /* the new one; empty: the row stays */
};

struct inventory_rewind *inventory_rewind_new(struct key_range range, uint64_t hash_seed,
                                              int64_t now_ms)
{
    struct inventory_rewind *rewind = memory_zalloc(sizeof *rewind);
    rewind->now_ms = now_ms;
    rewind->scratch = inventory_new(
        &(struct inventory_options){.range = range, .hash_seed = hash_seed});
    arena_init(&rewind->arena, NULL, 0, 0);
    return rewind;
}

void inventory_rewind_free(struct inventory_rewind *rewind)
{
    inventory_free(rewind->scratch);
    arena_close(&rewind->arena);
    buffer_close(&rewind->value);
    free(rewind);
}

static void rewind_time(const struct inventory_rewind *rewind, int64_t *time_ms)
{
    *time_ms = *time_ms < rewind->now_ms ? *time_ms : rewind->now_ms;
}

static void rewind_life(const struct inventory_rewind *rewind, int64_t *create_ms,
                        int64_t *expire_ms)
{
    int64_t ahead_ms = *create_ms - rewind->now_ms;
    if (ahead_ms > 0) {
        *expire_ms = *expire_ms > *create_ms ? *expire_ms - ahead_ms : rewind->now_ms;
        *create_ms = rewind->now_ms;
    }
}

/* Replaces the bytes of `value` between the two readers' positions by the times. */
static enum status rewind_splice(struct inventory_rewind *rewind, struct slice value,
                                 const struct reader places[2], const int64_t *times,
                                 size_t count)
{
    if (places[1].failed) {
        return STATUS_CHECKSUM;
    }
    buffer_append(&rewind->value, value.data, value.size - reader_left(&places[0]));
    for (size_t i = 0; i < count; i++) {
        encode_zigzag(&rewind->value, times[i]);
    }
    buffer_append(&rewind->value, places[1].next, reader_left(&places[1]));
    return STATUS_OK;
}

/* A row that begins with its version and a time. */
static enum status rewind_head(struct inventory_rewind *rewind, struct slice value)
{
    struct reader places[2];
    reader_init(&places[0], value);
    (void)read_u8(&places[0]);
    places[1] = places[0];
    int64_t time_ms = read_zigzag(&places[1]);
    rewind_time(rewind, &time_ms);
    return rewind_splice(rewind, value, places, &time_ms, 1);
}

/* --- The catalogue and stock ----------------------------------------------------------- */

#define REWIND_RECORD(kind)                                                              \
    static enum status rewind_##kind(struct inventory_rewind *rewind,                    \
                                     struct slice value)                                 \
    {                                                                                    \
        struct inventory_##kind record;                                                  \
        TRY(rows_##kind##_decode(value, &rewind->arena, &record));                       \
        rewind_time(rewind, &record.create_ms);                                          \
        rewind_time(rewind, &record.update_ms);                                          \
        rows_##kind##_encode(&rewind->value, &record);                                   \
        return STATUS_OK;                                                                \
    }
REWIND_RECORD(sku)
REWIND_RECORD(product)
REWIND_RECORD(location)
#undef REWIND_RECORD

static enum status rewind_level(struct inventory_rewind *rewind, struct slice value)
{
    struct stored_level level;
    struct buffer history = {0};
    TRY(rows_level_decode(value, &level));
    bool sound = level_history_rewind(level.history, rewind->now_ms, &history);
    level.history = buffer_slice(&history);
    rewind_time(rewind, &level.update_ms);
    for (uint32_t i = 0; i < level.stamps.count; i++) {
        rewind_time(rewind, &level.stamps.stamps[i].occurred_ms);
    }
    rows_level_encode(&rewind->value, &level);
    free(level.allotments);
    buffer_close(&history);
    return sound ? STATUS_OK : STATUS_CHECKSUM;
}

static enum status rewind_count(struct inventory_rewind *rewind, struct slice value)
{
    struct stored_count count;
    TRY(rows_count_decode(value, &count));
    rewind_time(rewind, &count.start_ms);
    rows_count_encode(&rewind->value, &count);
    return STATUS_OK;
}

static enum status rewind_count_line(struct inventory_rewind *rewind, struct slice value)
{
    struct stored_count_line line;
    TRY(rows_count_line_decode(value, &line));
    rewind_time(rewind, &line.baseline_ms);
    rows_count_line_encode(&rewind->value, &line);
    return STATUS_OK;
}

static enum status rewind_source(struct inventory_rewind *rewind, struct slice value)
{
    struct source_lanes *lanes = &rewind->scratch->sources;
    const struct hash128 any = {0, 0};
    TRY(source_lanes_load(lanes, any, value));
    struct source_lane *lane = source_lanes_find(lanes, any);
    rewind_time(rewind, &lane->open_ms);
    rewind_time(rewind, &lane->delete_ms);
    source_lane_encode(&rewind->value, lane);
    source_lanes_remove(lanes, lane);
    return STATUS_OK;
}

static enum status rewind_shard(struct inventory_rewind *rewind, struct slice value)
{
    struct stored_shard shard;
    TRY(rows_shard_decode(value, &shard));
    rewind_time(rewind, &shard.log_ms);
    rewind_time(rewind, &shard.floor_ms);
    rows_shard_encode(&rewind->value, &shard);
    return STATUS_OK;
}

/* --- Holds ----------------------------------------------------------------------------- */

static void rewind_facts(const struct inventory_rewind *rewind, struct fact_list facts)
{
    FACTS_EACH (fact, facts) {
        rewind_time(rewind, &fact->time_ms);
    }
}

static void rewind_statement(const struct inventory_rewind *rewind,
                             struct order_statement *statement)
{
    rewind_time(rewind, &statement->order_ms);
    rewind_time(rewind, &statement->update_ms);
    rewind_time(rewind, &statement->end_ms);
    rewind_facts(rewind, statement->facts);
    for (uint32_t i = 0; i < statement->line_count; i++) {
        rewind_time(rewind, &statement->lines[i].ship_ms);
        rewind_time(rewind, &statement->lines[i].return_ms);
    }
}

/* Replaces `bytes` with a copy in the row's arena. */
static enum status rewind_details(struct inventory_rewind *rewind, struct slice *bytes,
                                  uint32_t line_count)
{
    struct order_details details;
    struct order_reports reports;
    if (bytes->size == 0) {
        return STATUS_OK;
    }
    if (!order_details_load(*bytes, line_count, &rewind->arena, &details) ||
        !order_reports_decode(details.reports, &rewind->arena, &reports)) {
        return STATUS_CHECKSUM;
    }
    rewind_time(rewind, &details.end_ms);
    for (uint32_t i = 0; i < details.line_count; i++) {
        rewind_time(rewind, &details.lines[i].ship_ms);
        rewind_time(rewind, &details.lines[i].return_ms);
    }
    for (uint32_t i = 0; i < reports.count; i++) {
        rewind_statement(rewind, &reports.at[i]);
    }
    rewind_facts(rewind, reports.applied);
    if (details.reports.size > 0) {
        details.reports = order_reports_pack(&reports, &rewind->arena);
    }
    *bytes = order_details_pack(&details, &rewind->arena);
    return STATUS_OK;
}

static enum status rewind_hold(struct inventory_rewind *rewind,
                               const struct key_state *key, struct slice value)
{
    struct stored_hold stored;
    struct hold_row *hold;
    TRY(rows_hold_decode(value, &rewind->arena, &stored));
    hold_home_free(stored.home);
    TRY(load_hold_alone(rewind->scratch, key, value, &stored.hold, &hold));
    rewind_life(rewind, &hold->create_ms, &hold->expire_ms);
    rewind_time(rewind, &hold->end_ms);
    rewind_time(rewind, &hold->kept_ms);
    if (hold->state == HOLD_STATE_EXPIRED) {
        rewind_time(rewind, &hold->expire_ms);
    }
    if (hold->home != NULL) {
        rewind_time(rewind, &hold->home->due_ms);
    }
    if (hold->step != NULL) {
        rewind_time(rewind, &hold->step->due_ms);
    }
    struct slice details = hold->details;
    const enum status status = rewind_details(rewind, &details, hold->line_count);
    if (status == STATUS_OK) {
        state_hold_replace(rewind->scratch, &hold->details, details);
        flush_hold_stored(hold, &rewind->value);
    }
    state_hold_forget(rewind->scratch, hold);
    return status;
}

/* As rows_part_encode, which needs the part's levels. */
static enum status rewind_part(struct inventory_rewind *rewind, struct slice value)
{
    struct reader places[2];
    int64_t times[2];
    reader_init(&places[0], value);
    (void)read_le32(&places[0]); /* version, state, flags, report */
    (void)read_varint(&places[0]);
    places[1] = places[0];
    times[0] = read_zigzag(&places[1]);
    times[1] = read_zigzag(&places[1]);
    rewind_life(rewind, &times[0], &times[1]);
    return rewind_splice(rewind, value, places, times, 2);
}

/* Its creation is in its key, and the end of its order may follow its prices. */
static enum status rewind_redemption(struct inventory_rewind *rewind, struct slice key,
                                     struct slice value, struct store_batch *batch)
{
    struct buffer moved = {0};
    struct reader reader;
    if (key.size < KEY_STATE_BYTES_MIN + 8) {
        return STATUS_CHECKSUM;
    }
    reader_init(&reader, value);
    for (int i = 0; i < 4; i++) { /* version, state, given_back, the hold's version */
        (void)read_varint(&reader);
    }
    (void)read_bytes(&reader);
    (void)read_bytes(&reader);
    buffer_append(&rewind->value, value.data, value.size - reader_left(&reader));
    if (reader_left(&reader) > 0) {
        int64_t end_ms = level_clip(read_varint(&reader));
        rewind_time(rewind, &end_ms);
        encode_varint(&rewind->value, (uint64_t)end_ms);
    }
    TRY(reader_finish(&reader));
    if (load_be64(key.data + KEY_STATE_BYTES_MIN) > (uint64_t)rewind->now_ms) {
        buffer_append_slice(&moved, key);
        store_be64(moved.data + KEY_STATE_BYTES_MIN, (uint64_t)rewind->now_ms);
        store_batch_delete(batch, key);
        store_batch_put(batch, buffer_slice(&moved), buffer_slice(&rewind->value));
        buffer_clear(&rewind->value);
        buffer_close(&moved);
    }
    return STATUS_OK;
}

static enum status rewind_hold_events(struct inventory_rewind *rewind,
                                      const struct key_order *key, struct slice value)
{
    struct inventory_hold_event event;
    struct hold_events events;
    enum status status;
    TRY(hold_events_init(&events, key, value));
    if (events.log_ms <= rewind->now_ms) {
        return STATUS_OK;
    }
    hold_events_begin(&rewind->value, rewind->now_ms);
    while ((status = hold_events_next(&events, &rewind->arena, &event)) == STATUS_OK) {
        rewind_life(rewind, &event.hold.create_ms, &event.hold.expire_ms);
        rewind_time(rewind, &event.hold.end_ms);
        if (event.hold.state == HOLD_STATE_EXPIRED) {
            rewind_time(rewind, &event.hold.expire_ms);
        }
        TRY(rewind_details(rewind, &event.hold.details, event.hold.line_count));
        hold_event_encode(&rewind->value, &event.hold, event.kind);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- Rows ------------------------------------------------------------------------------ */

static enum status rewind_state_row(struct inventory_rewind *rewind, struct slice key,
                                    struct slice value, struct store_batch *batch)
{
    struct key_state parts;
    if (!key_parse_state(key, &parts)) {
        return STATUS_CHECKSUM;
    }
    switch ((enum row_kind)parts.kind) {
    case ROW_SKU:
        return rewind_sku(rewind, value);
    case ROW_PRODUCT:
        return rewind_product(rewind, value);
    case ROW_LOCATION:
    case ROW_LOCATION_COPY:
        return rewind_location(rewind, value);
    case ROW_LEVEL:
        return rewind_level(rewind, value);
    case ROW_COUNT:
        return rewind_count(rewind, value);
    case ROW_COUNT_LINE:
        return rewind_count_line(rewind, value);
    case ROW_SHARD:
        return rewind_shard(rewind, value);
    case ROW_REQUESTS:
    case ROW_LOTS:
        return rewind_head(rewind, value);
    case ROW_HOLD:
        return rewind_hold(rewind, &parts, value);
    case ROW_HOLD_PART:
        return rewind_part(rewind, value);
    case ROW_REDEMPTION:
        return rewind_redemption(rewind, key, value, batch);
    case ROW_SALE:
        return sale_rewind(value, rewind->now_ms, &rewind->value);
    case ROW_SOURCE:
        return rewind_source(rewind, value);
    case ROW_ALIAS:
    case ROW_DELIVERY: /* its time is a plan, and no reading of a clock */
    case ROW_HERITAGE:
    case ROW_LANE:
    case ROW_LEDGER_FLOOR:
    case ROW_IMPORTED_CODE:
    case ROW_ORDER_KEY:
    case ROW_ORDER_STEP:
    case ROW_REDEMPTION_ARCHIVE:
    case ROW_REDEMPTION_COUNT:
    case ROW_REFUSAL:
    case ROW_REFUSED:
    case ROW_SERIAL:
    case ROW_LOT_BLOCK:
        return STATUS_OK;
    }
    return STATUS_VERSION;
}

enum status inventory_rewind_row(struct inventory_rewind *rewind, struct slice key,
                                 struct slice value, struct store_batch *batch)
{
    struct key_order order;
    buffer_clear(&rewind->value);
    arena_reset(&rewind->arena);
    if (!key_parse_order(key, &order)) {
        TRY(rewind_state_row(rewind, key, value, batch));
    } else if (order.index >= LEDGER_FIRST_INDEX && order.index < LEDGER_INDEX_BASE) {
        TRY(order.sub == LEDGER_SUB_HOLDS ? rewind_hold_events(rewind, &order, value)
                                          : rewind_head(rewind, value));
    }
    if (rewind->value.size > 0 && !slice_equal(buffer_slice(&rewind->value), value)) {
        store_batch_put(batch, key, buffer_slice(&rewind->value));
    }
    return STATUS_OK;
}
