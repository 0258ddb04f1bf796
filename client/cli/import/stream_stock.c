/* SPDX-License-Identifier: Apache-2.0 */
/* Rows as updates of StreamStockUpdates. */
#include "client/cli/import/stream_kind.h"
#include "client/cli/import/stream_rows.h"

static bool stock_convert(struct import_rules *rules, struct row *row, void *out_update)
{
    (void)rules;
    return stream_rows_update(row, out_update);
}

static enum souk_code stock_open(const struct stream_start *start, void **out_stream,
                                 uint64_t *out_last, struct souk_error *out_error)
{
    struct souk_stock_stream *stream = NULL;
    enum souk_code code = souk_stock_stream_open_flags(
        start->client, start->options, start->flags, &stream, out_last, out_error);
    *out_stream = stream;
    return code;
}

static bool stock_set_ids(void *stream, const struct souk_update_id *update_ids)
{
    return souk_stock_stream_set_ids(stream, update_ids);
}

static enum souk_code stock_send(void *stream, const void *updates,
                                 const uint64_t *sequences, size_t count,
                                 struct souk_error *out_error)
{
    return souk_stock_stream_send_numbered(stream, updates, sequences, count, out_error);
}

static enum souk_code stock_skip(void *stream, uint64_t through,
                                 struct souk_error *out_error)
{
    return souk_stock_stream_skip(stream, through, out_error);
}

static enum souk_code stock_drain(void *stream, struct souk_error *out_error)
{
    return souk_stock_stream_drain(stream, out_error);
}

static enum souk_code stock_barrier(void *stream, uint64_t mark,
                                    struct souk_error *out_error)
{
    return souk_stock_stream_barrier(stream, mark, out_error);
}

static uint64_t stock_mark(const void *stream, uint64_t *out_sequence)
{
    return souk_stock_stream_mark(stream, out_sequence);
}

static uint64_t stock_decided(const void *stream)
{
    return souk_stock_stream_decided(stream);
}

static enum souk_code stock_status(void *stream, struct souk_error *out_error)
{
    return souk_stock_stream_status(stream, out_error);
}

static void stock_close(void *stream)
{
    souk_stock_stream_close(stream);
}

static void stock_describe(struct schema *out_schema, struct import_rules *out_rules)
{
    *out_schema = stream_rows_schema;
    *out_rules = (struct import_rules){.kind = IMPORT_STOCK};
}

const struct stream_kind stream_stock = {
    .update_size = sizeof(struct souk_stock_lot_update),
    .mark_at = offsetof(struct souk_stock_lot_update, update.mark),
    .describe = stock_describe,
    .convert = stock_convert,
    .open = stock_open,
    .set_ids = stock_set_ids,
    .send = stock_send,
    .skip = stock_skip,
    .drain = stock_drain,
    .barrier = stock_barrier,
    .mark = stock_mark,
    .decided = stock_decided,
    .status = stock_status,
    .close = stock_close,
};
