/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/rewind.h"

#include "server/restore/restore.h"
#include "shard/base/calendar.h"
#include "shard/base/log.h"
#include "shard/base/steady_clock.h"
#include "shard/customer/rewind.h"
#include "shard/inventory/rewind.h"

enum {
    REWIND_BATCH_BYTES = 4 << 20,
    /* The operator reads a clock to the minute, then types the command. */
    REWIND_STATED_WITHIN_MS = 10 * 60 * 1000,
};

/* One of the two is set. */
struct rewinder {
    struct inventory_rewind *inventory;
    const struct customer_rewind *customer;
};

enum status restore_check_clock(const char *stated, int64_t now_ms,
                                struct problem *problem)
{
    char clock[CALENDAR_TEXT_BYTES] = "";
    int64_t stated_s;
    int32_t nanos;
    if (!calendar_parse(stated, CALENDAR_TYPED, &stated_s, &nanos)) {
        return problem_set(
            problem, STATUS_INVALID, "rewind_time",
            "--rewind-time needs the present UTC time by another machine's "
            "clock, as in 2026-03-01T14:05Z");
    }
    int64_t off_ms = now_ms - stated_s * 1000;
    if (off_ms >= -REWIND_STATED_WITHIN_MS && off_ms <= REWIND_STATED_WITHIN_MS) {
        return STATUS_OK;
    }
    (void)calendar_format(now_ms / 1000, clock);
    return problem_set(
        problem, STATUS_INVALID, "rewind_time",
        "--rewind-time is %.32s, but this machine's clock says %sZ; nothing "
        "was changed. Check the time that you gave, then this machine's clock",
        stated, clock);
}

static enum status rewind_failed(const struct staging *staging, enum status status)
{
    return status == STATUS_OK
               ? STATUS_OK
               : problem_set(staging->problem, status, "",
                             "a row cannot be rewound: %s; nothing was changed",
                             status_text(status));
}

/* Closes the bounds. */
static enum status rewind_rows(struct staging *staging, struct buffer bounds[2],
                               struct rewinder rewinder)
{
    const struct store_scan scan = {.start = buffer_slice(&bounds[0]),
                                    .end = buffer_slice(&bounds[1]),
                                    .uncached = true};
    struct store_cursor *row = NULL;
    struct store_batch batch;
    store_batch_init(&batch);
    enum status status =
        rewind_failed(staging, store_cursor_open(staging->store, &scan, &row));
    while (status == STATUS_OK && row->valid) {
        status = rewind_failed(
            staging,
            rewinder.inventory != NULL
                ? inventory_rewind_row(rewinder.inventory, row->key, row->value, &batch)
                : customer_rewind_row(rewinder.customer, row->key, row->value, &batch));
        store_cursor_next(row);
        if (status == STATUS_OK &&
            (!row->valid || store_batch_bytes(&batch) >= REWIND_BATCH_BYTES)) {
            status = staging_write(staging, &batch);
        }
    }
    status = status == STATUS_OK ? rewind_failed(staging, row->status) : status;
    store_cursor_close(row);
    store_batch_close(&batch);
    buffer_close(&bounds[0]);
    buffer_close(&bounds[1]);
    return status;
}

static enum status rewind_inventory(struct staging *staging, struct buffer bounds[2],
                                    struct key_range range, int64_t now_ms)
{
    struct inventory_rewind *rewind =
        inventory_rewind_new(range, folder_identity(staging->folder)->hash_seed, now_ms);
    enum status status = rewind_rows(staging, bounds, (struct rewinder){rewind, NULL});
    inventory_rewind_free(rewind);
    return status;
}

enum status rewind_ledger(struct staging *staging, const struct backup_header *header,
                          int64_t now_ms)
{
    static const uint8_t table = KEY_TABLE_ORDER;
    struct buffer bounds[2] = {0};
    int64_t ahead_ms = 0;
    for (size_t i = 0; i < header->shard_count; i++) {
        int64_t shard_ms = header->shards[i].log_time_ms - now_ms;
        ahead_ms = shard_ms > ahead_ms ? shard_ms : ahead_ms;
    }
    if (staging->rewinds) {
        log_event(LOG_WARN, ahead_ms > 0 ? "rewinding log time" : "log time is not ahead",
                  LOG_I64("ahead_s", ahead_ms / 1000));
    } else if (ahead_ms > CLOCK_SKEW_HARMFUL_MS) {
        log_event(LOG_WARN, "the data's log time is ahead of this machine's clock",
                  LOG_I64("ahead_s", ahead_ms / 1000),
                  LOG_STRING("next", "if the clock is right, add --rewind-time NOW"));
    }
    if (!staging->rewinds || ahead_ms == 0) {
        return STATUS_OK;
    }
    key_bounds_prefix(slice_of(&table, 1), &bounds[0], &bounds[1]);
    return rewind_inventory(staging, bounds, (struct key_range){0}, now_ms);
}

enum status rewind_shard(struct staging *staging, struct backup_shard *shard,
                         int64_t now_ms)
{
    const struct key_range range = {shard->range_start, shard->range_end};
    struct buffer bounds[2] = {0};
    struct customer_rewind customer;
    if (!staging->rewinds || shard->log_time_ms <= now_ms) {
        return STATUS_OK;
    }
    shard->log_time_ms = now_ms;
    if (shard->table == KEY_TABLE_SKU) {
        key_bounds_range(KEY_TABLE_SKU, range, &bounds[0], &bounds[1]);
        return rewind_inventory(staging, bounds, range, now_ms);
    }
    if (shard->table != KEY_TABLE_CUSTOMER) {
        return STATUS_OK;
    }
    TRY(rewind_failed(
        staging, customer_rewind_init(&customer, staging->store, range.start, now_ms)));
    key_bounds_range(KEY_TABLE_CUSTOMER, range, &bounds[0], &bounds[1]);
    return rewind_rows(staging, bounds, (struct rewinder){NULL, &customer});
}
