/* SPDX-License-Identifier: Apache-2.0 */
/* souk stock stream. */
#include "client/cli/import/stream_job.h"
#include "client/cli/import/stream_rows.h"

static bool stock_convert(void *rows, struct row *row, void *out_update)
{
    (void)rows;
    return stream_rows_update(row, out_update);
}

static enum souk_code stock_open(void *rows, struct souk_client *client,
                                 const struct souk_stock_stream_options *options,
                                 void **out_stream, uint64_t *out_last,
                                 struct souk_error *out_error)
{
    struct souk_stock_stream *stream = NULL;
    enum souk_code code =
        souk_stock_stream_open(client, options, &stream, out_last, out_error);
    (void)rows;
    *out_stream = stream;
    return code;
}

static enum souk_code stock_send(void *stream, const void *updates, size_t count,
                                 struct souk_error *out_error)
{
    return souk_stock_stream_send_lots(stream, updates, count, out_error);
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

static enum souk_code stock_status(void *stream, struct souk_error *out_error)
{
    return souk_stock_stream_status(stream, out_error);
}

static void stock_close(void *stream)
{
    souk_stock_stream_close(stream);
}

enum command_exit cli_stock_stream(struct cli *cli)
{
    static const struct stream_kind kind = {
        .update_size = sizeof(struct souk_stock_lot_update),
        .mark_at = offsetof(struct souk_stock_lot_update, update.mark),
        .convert = stock_convert,
        .open = stock_open,
        .send = stock_send,
        .barrier = stock_barrier,
        .mark = stock_mark,
        .status = stock_status,
        .close = stock_close,
    };
    return stream_job(cli, &stream_rows_schema, &kind, NULL);
}
