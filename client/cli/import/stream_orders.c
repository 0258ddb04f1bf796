/* SPDX-License-Identifier: Apache-2.0 */
/* Records as whole orders. Their versions make a record that is sent again harmless. */
#include <stdlib.h>

#include "client/cli/import/order_sender.h"
#include "client/cli/import/stream_position.h"
#include "shard/base/memory.h"

struct order_stream {
    struct stream_position position;
    struct souk_stock_stream_options options;
    struct souk_client *client;
};

static void order_stream_describe(struct schema *out_schema,
                                  struct import_rules *out_rules)
{
    *out_schema = order_schema;
    *out_rules = (struct import_rules){0};
}

static bool order_stream_convert(struct import_rules *rules, struct row *row,
                                 void *out_update)
{
    struct order_row read;
    struct problem problem;
    (void)rules;
    if (row_value(row, "lines") == NULL && !order_row_is_whole(row)) {
        return row_bad(row, "lines", "is missing; a record must be a whole order");
    }
    order_row_read(&(struct order_defaults){0}, row, &read);
    return !row->bad &&
           (order_join(&read, 1, row->arena, out_update, &problem) == STATUS_OK ||
            row_bad(row, "order", "%s", problem.message));
}

static void order_stream_close(void *context)
{
    struct order_stream *stream = context;
    if (stream != NULL) {
        souk_stock_stream_close(stream->position.stream);
        free(stream);
    }
}

static enum souk_code order_stream_open(const struct stream_start *start,
                                        void **out_stream, uint64_t *out_last,
                                        struct souk_error *out_error)
{
    struct order_stream *stream = memory_zalloc(sizeof *stream);
    stream->options = *start->options;
    stream->client = start->client;
    const enum souk_code code =
        stream_position_open(&stream->position, start, out_last, out_error);
    if (code != SOUK_OK) {
        order_stream_close(stream);
        stream = NULL;
    }
    *out_stream = stream;
    return code;
}

static void order_stream_recorded(void *context, const struct order_result *result)
{
    const struct order_stream *stream = context;
    const struct souk_stock_failure failure = {
        .sequence = result->tag,
        .status = {.reason = result->reason, .message = result->message}};
    const struct souk_stock_ack ack = {
        .applied = result->outcome == ORDER_CREATED || result->outcome == ORDER_UPDATED,
        .superseded = result->outcome == ORDER_IGNORED,
        .failures = &failure,
        .failure_count = result->outcome == ORDER_REJECTED};
    stream->options.on_ack(stream->options.context, &ack);
}

/* Returns when every order has its result, so nothing is left to drain. */
static enum souk_code order_stream_send(void *context, const void *updates,
                                        const uint64_t *sequences, size_t count,
                                        struct souk_error *out_error)
{
    struct order_stream *stream = context;
    const struct joined_order *orders = updates;
    if (stream_position_claim(&stream->position, sequences[0], out_error) != SOUK_OK) {
        return out_error->code;
    }
    struct order_sender *sender = order_sender_new(
        &(struct order_sender_options){.client = stream->client,
                                       .outage_ms = stream->options.outage_max_ms,
                                       .ordered = true,
                                       .on_result = order_stream_recorded,
                                       .context = stream});
    size_t sent = 0;
    while (sent < count && order_sender_add(sender, &orders[sent], sequences[sent])) {
        sent++;
    }
    return order_sender_finish(sender, out_error);
}

const struct stream_kind stream_orders = {
    .update_size = sizeof(struct joined_order),
    .describe = order_stream_describe,
    .convert = order_stream_convert,
    .open = order_stream_open,
    .send = order_stream_send,
    .skip = stream_position_skip,
    .drain = stream_position_status,
    .barrier = stream_position_barrier,
    .mark = stream_position_mark,
    .status = stream_position_status,
    .close = order_stream_close,
};
