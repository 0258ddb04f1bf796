/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A history is a list of records, those of deficits and then of values first:
 *
 *     u8 kind << 4 | bucket, zigzag time less that of the record before, then
 *     CHANGE: zigzag delta      SPAN: zigzag sum, varint length in ms, varint decreases
 *     DEFICIT: zigzag units; its time is 0
 *     OPENING: zigzag sum of the changes before its time, which is that of the earliest receipt, or 0
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum record_kind {
    RECORD_VALUE = 1, /* a dated value: it includes earlier changes */
    RECORD_FLOOR = 2, /* earlier values are superseded */
    RECORD_CHANGE = 3,
    RECORD_SPAN = 4,
    RECORD_DEFICIT = 5, /* level 3 */
    RECORD_SET = 6,     /* level 4: a floor that an undated value has left */
    RECORD_OPENING = 7, /* level 5 */
};

enum {
    HISTORY_RECORDS_MAX = 320,
    HISTORY_SPANS_MAX = 96,
    HISTORY_KEPT_LEAST = 16, /* changes that age does not drop */
    HISTORY_BUCKETS = STOCK_BUCKET_HELD,
    HISTORY_RECORD_BYTES_MAX = 41,
};

static const int64_t HISTORY_TIME_MAX = INT64_MAX / 4;

struct record {
    enum record_kind kind;
    enum stock_bucket bucket;
    int64_t first_ms;
    int64_t last_ms;
    int64_t sum;
    int64_t decreases;
};

struct records {
    int64_t value_ms[HISTORY_BUCKETS];
    int64_t floor_ms[HISTORY_BUCKETS];
    int64_t set_ms[HISTORY_BUCKETS];
    int64_t deficit[HISTORY_BUCKETS];
    struct record opening; /* of on_hand, until that gets a value; no kind: none */
    struct record changes[HISTORY_RECORDS_MAX];
    uint32_t count;
};

struct record_reader {
    struct reader reader;
    int64_t before_ms;
};

/* --- The stored form --------------------------------------------------------------------- */

static bool record_changes(const struct record *record)
{
    return record->kind == RECORD_CHANGE || record->kind == RECORD_SPAN;
}

static void record_reader_init(struct record_reader *from,
                               const struct level_history *history)
{
    from->before_ms = 0;
    reader_init(&from->reader, history != NULL ? slice_of(history->bytes, history->size)
                                               : slice_of(NULL, 0));
}

/* The first time is stored relative to `before_ms`, that of the previous record. */
WIRE_INLINE void history_record_wire(struct wire *wire, struct record *record,
                                     int64_t before_ms)
{
    unsigned tag = wire_byte(wire, record->kind << 4 | record->bucket);
    WIRE_SET(wire, record->kind, tag >> 4);
    WIRE_SET(wire, record->bucket, tag & 15);
    wide first_ms = (wide)before_ms + wire_zigzag(wire, record->first_ms - before_ms);
    wide last_ms = first_ms;
    if (record->kind >= RECORD_CHANGE && record->kind != RECORD_SET) {
        wire_i64(wire, &record->sum);
        WIRE_SET(wire, record->decreases,
                 record->sum < 0 ? level_clip(-(wide)record->sum) : 0);
    }
    if (record->kind == RECORD_SPAN) {
        last_ms += wire_varint(wire, (uint64_t)(record->last_ms - record->first_ms));
        wire_clipped(wire, &record->decreases);
    }
    wire_require(wire, record->kind >= RECORD_VALUE && record->kind <= RECORD_OPENING);
    wire_require(wire, record->kind != RECORD_DEFICIT || record->sum > 0);
    wire_require(wire, record->bucket != 0 && (int)record->bucket < HISTORY_BUCKETS);
    wire_require(wire, first_ms >= 0 && last_ms <= HISTORY_TIME_MAX);
    WIRE_SET(wire, record->first_ms, first_ms);
    WIRE_SET(wire, record->last_ms, last_ms);
}

static bool record_next(struct record_reader *from, struct record *out)
{
    if (reader_left(&from->reader) == 0) {
        return false;
    }
    *out = (struct record){0};
    history_record_wire(WIRE_RESUME(&from->reader, NULL), out, from->before_ms);
    from->before_ms = out->first_ms;
    return !from->reader.failed;
}

size_t level_history_memory(const struct level_history *history)
{
    return history != NULL ? sizeof *history + history->capacity : 0;
}

static struct level_history *history_alloc(size_t capacity)
{
    struct level_history *history = memory_alloc(sizeof *history + capacity);
    *history = (struct level_history){.capacity = (uint16_t)capacity};
    return history;
}

static void record_encode(struct buffer *bytes, const struct record *record,
                          int64_t before_ms)
{
    history_record_wire(WIRE_WRITER(bytes), WIRE_MUTABLE(record), before_ms);
}

bool level_history_rewind(struct slice bytes, int64_t now_ms, struct buffer *out)
{
    struct record_reader from = {0};
    struct record record;
    int64_t before_ms = 0;
    reader_init(&from.reader, bytes);
    while (record_next(&from, &record)) {
        record.first_ms = record.first_ms < now_ms ? record.first_ms : now_ms;
        record.last_ms = record.last_ms < now_ms ? record.last_ms : now_ms;
        record_encode(out, &record, before_ms);
        before_ms = record.first_ms;
    }
    return !from.reader.failed;
}

static void history_append(struct inventory *inventory, struct level_row *level,
                           const struct record *record)
{
    struct level_history *history = level->history;
    struct buffer *bytes = &inventory->scratch.key;
    buffer_clear(bytes);
    record_encode(bytes, record, history != NULL ? history->last_ms : 0);
    size_t size = (history != NULL ? history->size : 0) + bytes->size;
    if (history == NULL || size > history->capacity) {
        level->history = history_alloc(size + size / 2);
        if (history != NULL) {
            memcpy(level->history->bytes, history->bytes, history->size);
            level->history->count = history->count;
        }
        inventory->row_bytes += level_history_memory(level->history);
        inventory->row_bytes -= level_history_memory(history);
        free(history);
        history = level->history;
    }
    memcpy(history->bytes + size - bytes->size, bytes->data, bytes->size);
    history->size = (uint16_t)size;
    history->last_ms = record->first_ms;
    history->count += record_changes(record);
}

struct level_history *level_history_load(struct slice bytes)
{
    if (bytes.size == 0 ||
        bytes.size > (size_t)(HISTORY_RECORDS_MAX + 4 * HISTORY_BUCKETS) *
                         HISTORY_RECORD_BYTES_MAX) {
        return NULL;
    }
    struct level_history *history = history_alloc(bytes.size);
    struct record_reader from;
    struct record record;
    memcpy(history->bytes, bytes.data, bytes.size);
    history->size = history->capacity;
    record_reader_init(&from, history);
    while (record_next(&from, &record)) {
        history->count += record_changes(&record);
    }
    history->last_ms = from.before_ms;
    if (from.reader.failed || history->count > HISTORY_RECORDS_MAX) {
        free(history);
        return NULL;
    }
    return history;
}

void level_history_replace(struct inventory *inventory, struct level_row *level,
                           struct slice bytes)
{
    struct level_history *history = level_history_load(bytes);
    if (history != NULL) {
        inventory->row_bytes += level_history_memory(history);
        inventory->row_bytes -= level_history_memory(level->history);
        free(level->history);
        level->history = history;
        state_changed(&inventory->dirty_levels, &level->dirty);
    }
}

static void records_read(const struct level_history *history, struct records *out)
{
    struct record_reader from;
    struct record record;
    memset(out->value_ms, 0, sizeof out->value_ms);
    memset(out->floor_ms, 0, sizeof out->floor_ms);
    memset(out->set_ms, 0, sizeof out->set_ms);
    memset(out->deficit, 0, sizeof out->deficit);
    out->count = 0;
    out->opening = (struct record){0};
    record_reader_init(&from, history);
    while (record_next(&from, &record)) {
        if (record.kind == RECORD_VALUE) {
            out->value_ms[record.bucket] = record.first_ms;
        } else if (record.kind == RECORD_SET) {
            out->set_ms[record.bucket] = out->floor_ms[record.bucket] = record.first_ms;
        } else if (record.kind == RECORD_FLOOR) {
            out->floor_ms[record.bucket] = record.first_ms;
        } else if (record.kind == RECORD_OPENING) {
            out->opening = record;
        } else if (record.kind == RECORD_DEFICIT) {
            out->deficit[record.bucket] = record.sum;
        } else {
            out->changes[out->count++] = record;
        }
    }
}

static void records_write(struct inventory *inventory, struct level_row *level,
                          const struct records *records)
{
    if (level->history != NULL) {
        *level->history = (struct level_history){.capacity = level->history->capacity};
    }
    for (int i = 1; i < HISTORY_BUCKETS; i++) {
        if (records->deficit[i] > 0) {
            history_append(inventory, level,
                           &(struct record){.kind = RECORD_DEFICIT,
                                            .bucket = (enum stock_bucket)i,
                                            .sum = records->deficit[i]});
        }
    }
    for (int i = 1; i < HISTORY_BUCKETS; i++) {
        struct record record = {.kind = RECORD_VALUE,
                                .bucket = (enum stock_bucket)i,
                                .first_ms = records->value_ms[i]};
        if (record.first_ms > 0) {
            history_append(inventory, level, &record);
        }
        record.kind = RECORD_SET;
        record.first_ms = records->set_ms[i];
        if (record.first_ms > records->value_ms[i]) {
            history_append(inventory, level, &record);
        }
        record.kind = RECORD_FLOOR;
        record.first_ms = records->floor_ms[i];
        if (record.first_ms > records->value_ms[i] &&
            record.first_ms > records->set_ms[i]) {
            history_append(inventory, level, &record);
        }
    }
    if (records->opening.kind == RECORD_OPENING) {
        history_append(inventory, level, &records->opening);
    }
    for (uint32_t i = 0; i < records->count; i++) {
        history_append(inventory, level, &records->changes[i]);
    }
    state_changed(&inventory->dirty_levels, &level->dirty);
}

/* --- Keeping it small -------------------------------------------------------------------- */

static int record_order(const void *a, const void *b)
{
    const struct record *x = a, *y = b;
    const int64_t left[] = {x->first_ms, x->last_ms, x->bucket,
                            x->kind,     x->sum,     x->decreases};
    const int64_t right[] = {y->first_ms, y->last_ms, y->bucket,
                             y->kind,     y->sum,     y->decreases};
    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        if (left[i] != right[i]) {
            return left[i] < right[i] ? -1 : 1;
        }
    }
    return 0;
}

/* Do both lie in one cell of a grid whose cells are about a quarter of their age wide? The
 * cells are aligned, so they nest, and a span never grows by creeping. */
static bool record_near(const struct record *span, const struct record *next,
                        int64_t newest_ms, int coarser)
{
    int age_bits = 64 - __builtin_clzll((uint64_t)(newest_ms - span->first_ms) | 1);
    int shift = age_bits - 3 + coarser;
    shift = shift < 0 ? 0 : shift > 62 ? 62 : shift;
    return span->first_ms >> shift == next->first_ms >> shift;
}

/* Merges all but the newest LEVEL_HISTORY_EXACT of the sorted records. */
static void records_merge(struct records *records, int coarser)
{
    struct record *open[HISTORY_BUCKETS] = {NULL};
    int64_t newest_ms = records->changes[records->count - 1].first_ms;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < records->count; i++) {
        const struct record next = records->changes[i];
        struct record *span = open[next.bucket];
        if (i + LEVEL_HISTORY_EXACT < records->count && span != NULL &&
            record_near(span, &next, newest_ms, coarser)) {
            span->kind = RECORD_SPAN;
            span->last_ms = next.last_ms > span->last_ms ? next.last_ms : span->last_ms;
            span->sum = level_clip((wide)span->sum + next.sum);
            span->decreases = level_clip((wide)span->decreases + next.decreases);
        } else {
            open[next.bucket] = &records->changes[kept];
            records->changes[kept++] = next;
        }
    }
    records->count = kept;
}

static void history_compact(struct inventory *inventory, struct level_row *level,
                            int64_t oldest_ms)
{
    struct records records;
    uint32_t dropped = 0;
    records_read(level->history, &records);
    qsort(records.changes, records.count, sizeof records.changes[0], record_order);
    while (dropped + HISTORY_KEPT_LEAST < records.count &&
           records.changes[dropped].first_ms < oldest_ms) {
        const struct record *old = &records.changes[dropped++];
        if (records.floor_ms[old->bucket] <= old->last_ms &&
            old->last_ms < HISTORY_TIME_MAX) {
            records.floor_ms[old->bucket] = old->last_ms + 1;
        }
    }
    records.count -= dropped;
    memmove(records.changes, records.changes + dropped,
            records.count * sizeof records.changes[0]);
    for (int coarser = 0; records.count > LEVEL_HISTORY_EXACT + HISTORY_SPANS_MAX;
         coarser++) {
        records_merge(&records, coarser);
    }
    records_write(inventory, level, &records);
}

/* --- Changes and values ------------------------------------------------------------------ */

static int64_t history_time(const struct inventory *inventory, int64_t occurred_ms)
{
    wide latest_ms = (wide)inventory->log_ms + LEVEL_HISTORY_AHEAD_MS;
    wide time_ms = occurred_ms > 0 ? occurred_ms : inventory->log_ms;
    /* A wrong clock or time zone. Left ahead, a value would supersede the next sales. */
    if (time_ms > latest_ms) {
        time_ms = state_level_3(inventory) ? inventory->log_ms : latest_ms;
    }
    return time_ms < 1                  ? 1
           : time_ms < HISTORY_TIME_MAX ? (int64_t)time_ms
                                        : HISTORY_TIME_MAX;
}

/* The time of the bucket's dated value, and of the first change; 0: there is none. */
static int64_t history_head(const struct level_history *history, enum stock_bucket bucket,
                            enum level_cover cover, int64_t *out_first_ms)
{
    struct record_reader from;
    struct record record;
    int64_t value_ms = 0;
    *out_first_ms = 0;
    record_reader_init(&from, history);
    while (*out_first_ms == 0 && record_next(&from, &record)) {
        if (record_changes(&record)) {
            *out_first_ms = record.first_ms;
        } else if (record.bucket == bucket &&
                   (record.kind == RECORD_VALUE ||
                    (record.kind == RECORD_SET && cover != COVER_DATED))) {
            value_ms = record.first_ms;
        }
    }
    return value_ms;
}

bool level_history_covers(const struct inventory *inventory,
                          const struct level_row *level, enum stock_bucket bucket,
                          int64_t occurred_ms)
{
    int64_t first_ms;
    if (inventory->apply.cover == COVER_ALWAYS) {
        return level != NULL;
    }
    return level != NULL && occurred_ms > 0 && !MUTANT(late_change_counted) &&
           history_time(inventory, occurred_ms) <
               history_head(level->history, bucket, inventory->apply.cover, &first_ms);
}

void level_history_change(struct inventory *inventory, struct level_row *level,
                          enum stock_bucket bucket, int64_t delta, int64_t occurred_ms)
{
    int64_t first_ms, time_ms = history_time(inventory, occurred_ms);
    int64_t value_ms =
        history_head(level->history, bucket, inventory->apply.cover, &first_ms);
    int64_t oldest_ms = time_ms - LEVEL_HISTORY_KEEP_MS;
    uint32_t count = level->history != NULL ? level->history->count : 0;
    /* The eighth of slack lets one compaction drop many records. */
    if (count == HISTORY_RECORDS_MAX ||
        (count > HISTORY_KEPT_LEAST &&
         first_ms < oldest_ms - LEVEL_HISTORY_KEEP_MS / 8)) {
        history_compact(inventory, level, oldest_ms);
    }
    history_append(inventory, level,
                   &(struct record){.kind = RECORD_CHANGE,
                                    .bucket = bucket,
                                    .first_ms = time_ms > value_ms ? time_ms : value_ms,
                                    .sum = delta});
}

bool level_history_value(struct inventory *inventory, struct level_row *level,
                         enum stock_bucket bucket, int64_t occurred_ms, int64_t *value)
{
    struct records records;
    int64_t time_ms = history_time(inventory, occurred_ms);
    bool dated = occurred_ms > 0;
    wide sum = *value;
    uint32_t kept = 0;
    records_read(level->history, &records);
    if (dated && !MUTANT(source_late_taken) &&
        (time_ms < records.value_ms[bucket] || time_ms < records.floor_ms[bucket])) {
        return false;
    }
    for (uint32_t i = 0; i < records.count; i++) {
        struct record change = records.changes[i];
        if (change.bucket == bucket && (!dated || change.last_ms < time_ms)) {
            continue;
        }
        if (change.bucket == bucket && change.first_ms < time_ms) {
            change.first_ms = time_ms;
            change.sum = -change.decreases;
        }
        sum += change.bucket == bucket ? change.sum : 0;
        records.changes[kept++] = change;
    }
    records.count = kept;
    records.opening =
        bucket == STOCK_BUCKET_ON_HAND ? (struct record){0} : records.opening;
    records.floor_ms[bucket] = time_ms;
    records.set_ms[bucket] = !dated && state_level_4(inventory) ? time_ms : 0;
    if (dated || records.value_ms[bucket] > time_ms) {
        records.value_ms[bucket] = time_ms;
    }
    records_write(inventory, level, &records);
    *value = level_clip(sum);
    return true;
}

/* --- The earliest receipt ---------------------------------------------------------------- */

static struct record history_opening(const struct level_history *history)
{
    struct record_reader from;
    struct record record;
    record_reader_init(&from, history);
    while (record_next(&from, &record) && !record_changes(&record)) {
        if (record.kind == RECORD_OPENING) {
            return record;
        }
    }
    return (struct record){0};
}

/* Whether on_hand has had no value and no change. A deficit from before feature level 5 stays. */
static bool records_unopened(const struct records *records)
{
    for (uint32_t i = 0; i < records->count; i++) {
        if (records->changes[i].bucket == STOCK_BUCKET_ON_HAND) {
            return false;
        }
    }
    return (records->deficit[STOCK_BUCKET_ON_HAND] |
            records->value_ms[STOCK_BUCKET_ON_HAND] |
            records->floor_ms[STOCK_BUCKET_ON_HAND]) == 0;
}

static wide opening_forgiven(const struct record *opening)
{
    return opening->first_ms != 0 && opening->sum < 0 ? -(wide)opening->sum : 0;
}

/* An undated receipt follows the changes so far. It precedes those that arrive later with about the same time. */
static int64_t opening_undated_time(const struct records *records, int64_t now_ms)
{
    int64_t time_ms = now_ms > LEVEL_HISTORY_SKEW_MS ? now_ms - LEVEL_HISTORY_SKEW_MS : 1;
    for (uint32_t i = 0; i < records->count; i++) {
        const struct record *change = &records->changes[i];
        if (change->bucket == STOCK_BUCKET_ON_HAND && change->last_ms >= time_ms &&
            change->last_ms < now_ms) {
            time_ms = change->last_ms + 1;
        }
    }
    return time_ms;
}

int64_t level_history_forgive(struct inventory *inventory, struct level_row *level,
                              int64_t delta, int64_t occurred_ms, bool receipt)
{
    const struct record before = occurred_ms > 0 || delta > 0
                                     ? history_opening(level->history)
                                     : (struct record){0};
    int64_t time_ms = history_time(inventory, occurred_ms);
    struct records records;
    if (before.kind != RECORD_OPENING ? level->buckets[STOCK_BUCKET_ON_HAND] != 0
        : before.first_ms == 0        ? !receipt
                                      : time_ms >= before.first_ms) {
        return 0;
    }
    records_read(level->history, &records);
    if (before.kind != RECORD_OPENING && !records_unopened(&records)) {
        return 0;
    }
    time_ms = occurred_ms > 0 ? time_ms : opening_undated_time(&records, time_ms);
    wide sum =
        before.first_ms != 0 ? before.sum : level_balance(level, STOCK_BUCKET_ON_HAND);
    for (uint32_t i = 0; receipt && i < records.count; i++) {
        const struct record *change = &records.changes[i];
        sum -= change->bucket == STOCK_BUCKET_ON_HAND && change->last_ms >= time_ms &&
                       (before.first_ms == 0 || change->first_ms < before.first_ms)
                   ? change->sum
                   : 0;
    }
    /* Changes that were dropped may be later than the receipt, so they count. */
    sum =
        receipt && time_ms < records.floor_ms[STOCK_BUCKET_ON_HAND] && sum < 0 ? 0 : sum;
    records.opening = (struct record){.kind = RECORD_OPENING,
                                      .bucket = STOCK_BUCKET_ON_HAND,
                                      .first_ms = receipt ? time_ms : before.first_ms,
                                      .sum = level_clip(receipt ? sum : sum + delta)};
    records_write(inventory, level, &records);
    return level_clip(opening_forgiven(&records.opening) - opening_forgiven(&before));
}

int64_t level_history_deficit(const struct level_history *history,
                              enum stock_bucket bucket)
{
    struct record_reader from;
    struct record record;
    record_reader_init(&from, history);
    while (record_next(&from, &record) && record.kind == RECORD_DEFICIT) {
        if (record.bucket == bucket) {
            return record.sum;
        }
    }
    return 0;
}

void level_history_set_deficit(struct inventory *inventory, struct level_row *level,
                               enum stock_bucket bucket, int64_t deficit)
{
    struct records records;
    if (deficit != level_history_deficit(level->history, bucket)) {
        records_read(level->history, &records);
        records.deficit[bucket] = deficit;
        records_write(inventory, level, &records);
    }
}
