/* SPDX-License-Identifier: Apache-2.0 */
/* StreamStockUpdates of souk.v1.StockService. */
#include <stdlib.h>

#include "client/lib/error.h"
#include "client/lib/rows.h"
#include "client/lib/source_stream.h"
#include "proto/souk/v1/stock.grpc-c.h"
#include "shard/base/memory.h"

struct souk_stock_stream {
    struct source_stream source;
    Souk__V1__StreamStockUpdatesRequest greeting;
};

static void stock_message(struct rpc_stream *rpc,
                          const Souk__V1__StreamStockUpdatesResponse *message, void *user)
{
    source_stream_answer(source_of(user), rpc, message);
}

static struct rpc_stream *stock_open(struct window *window, struct rpc_channel *channel)
{
    static const struct souk__v1__stock_service__stream_stock_updates__callbacks
        callbacks = {
            .message = stock_message,
            .events = {.writable = window_writable, .done = window_done},
        };
    source_stream_ready(source_of(window));
    return souk__v1__stock_service__stream_stock_updates__open(channel, NULL, &callbacks,
                                                               window);
}

static enum status stock_transmit(struct rpc_stream *rpc, const ProtobufCMessage *message)
{
    return souk__v1__stock_service__stream_stock_updates__send_request(
        rpc, (const void *)message);
}

enum souk_code souk_stock_stream_open(struct souk_client *client,
                                      const struct souk_stock_stream_options *options,
                                      struct souk_stock_stream **out_stream,
                                      uint64_t *out_last_sequence,
                                      struct souk_error *out_error)
{
    return souk_stock_stream_open_flags(client, options, 0, out_stream, out_last_sequence,
                                        out_error);
}

enum souk_code
souk_stock_stream_open_flags(struct souk_client *client,
                             const struct souk_stock_stream_options *options,
                             unsigned flags, struct souk_stock_stream **out_stream,
                             uint64_t *out_last_sequence, struct souk_error *out_error)
{
    struct souk_stock_stream *stream = memory_zalloc(sizeof *stream);
    const struct window_kind kind = {stock_open, stock_transmit, &stream->greeting.base,
                                     NULL};
    enum souk_code code;
    souk__v1__stream_stock_updates_request__init(&stream->greeting);
    stream->greeting.message_case = SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_OPEN;
    stream->greeting.open = &stream->source.open;
    code = source_stream_open(&stream->source, client, options, flags, &kind, out_error);
    if (code != SOUK_OK) {
        free(stream);
        return code;
    }
    *out_stream = stream;
    *out_last_sequence = stream->source.last_sequence;
    return SOUK_OK;
}

/* clang-format off */
API_ENCODER(stock_update, StockUpdate, souk_stock_update,
    (CHOICE, in->absolute, NUMBER, quantity) (CHOICE, true, NUMBER, delta, quantity)
    (TEXT, sku_id) (TEXT, location_id) (ENUM, bucket) (ENUM, reason) (TEXT, reference)
    (TIME, occurred_time))

MAPPING_ENCODER(lot_update, struct souk_stock_lot_update, Souk__V1__StockUpdate,
    souk__v1__stock_update, (BASE, update, stock_update) (LOT, out))
/* clang-format on */

/* One of `plain` and `with_lots` is NULL. */
static enum souk_code stock_send(struct souk_stock_stream *stream,
                                 const struct souk_stock_update *plain,
                                 const struct souk_stock_lot_update *with_lots,
                                 const uint64_t *sequences, size_t update_count,
                                 struct souk_error *out_error)
{
    Souk__V1__StreamStockUpdatesRequest request =
        SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__INIT;
    Souk__V1__StockUpdateBatch batch = SOUK__V1__STOCK_UPDATE_BATCH__INIT;
    Souk__V1__StockUpdate *out;
    uint64_t marks[SOUK_BATCH_MAX], all = 0;
    struct arena arena;
    void **pointers;
    const struct souk_update_id *given = stream->source.update_ids;
    uint64_t ids[SOUK_BATCH_MAX];
    batch.update_ids = ids;
    batch.n_update_ids = source_stream_take_ids(&stream->source, update_count, ids);
    enum souk_code code =
        source_stream_check(&stream->source, sequences, update_count, out_error);
    if (code != SOUK_OK) {
        return code;
    }
    arena_init(&arena, NULL, 0, 0);
    out = convert_array(&arena, update_count, sizeof *out, &pointers);
    for (size_t i = 0; i < update_count; i++) {
        const struct souk_stock_lot_update each =
            with_lots != NULL ? with_lots[i]
                              : (struct souk_stock_lot_update){.update = plain[i]};
        (void)lot_update_encode(&each, &out[i], &arena);
        if (given != NULL) {
            out[i].group_id = given[i].group_id;
            out[i].group_size = given[i].group_size;
        }
        marks[i] = each.update.mark;
        all |= marks[i];
    }
    batch.first_sequence = sequences != NULL ? 0 : stream->source.next;
    batch.sequences = (uint64_t *)(uintptr_t)sequences;
    batch.n_sequences = sequences != NULL ? update_count : 0;
    batch.updates = (Souk__V1__StockUpdate **)pointers;
    batch.n_updates = update_count;
    batch.marks = marks;
    batch.n_marks = all != 0 ? update_count : 0;
    request.message_case = SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_BATCH;
    request.batch = &batch;
    code = source_stream_send(&stream->source, &request.base, sequences, update_count,
                              out_error);
    arena_close(&arena);
    return code;
}

enum souk_code souk_stock_stream_send(struct souk_stock_stream *stream,
                                      const struct souk_stock_update *updates,
                                      size_t update_count, struct souk_error *out_error)
{
    return stock_send(stream, updates, NULL, NULL, update_count, out_error);
}

enum souk_code souk_stock_stream_send_lots(struct souk_stock_stream *stream,
                                           const struct souk_stock_lot_update *updates,
                                           size_t update_count,
                                           struct souk_error *out_error)
{
    return stock_send(stream, NULL, updates, NULL, update_count, out_error);
}

enum souk_code souk_stock_stream_send_numbered(
    struct souk_stock_stream *stream, const struct souk_stock_lot_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error)
{
    return stock_send(stream, NULL, updates, sequences, update_count, out_error);
}

bool souk_stock_stream_set_ids(struct souk_stock_stream *stream,
                               const struct souk_update_id *update_ids)
{
    return source_stream_set_ids(&stream->source, update_ids);
}

enum souk_code souk_stock_stream_skip(struct souk_stock_stream *stream,
                                      uint64_t through_sequence,
                                      struct souk_error *out_error)
{
    Souk__V1__StreamStockUpdatesRequest request =
        SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__INIT;
    Souk__V1__StockUpdateBatch batch = SOUK__V1__STOCK_UPDATE_BATCH__INIT;
    if (through_sequence < stream->source.next) {
        return SOUK_OK;
    }
    batch.first_sequence = through_sequence + 1;
    request.message_case = SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_BATCH;
    request.batch = &batch;
    enum souk_code code =
        source_stream_check(&stream->source, &through_sequence, 1, out_error);
    return code != SOUK_OK ? code
                           : source_stream_send(&stream->source, &request.base,
                                                &through_sequence, 1, out_error);
}

enum souk_code souk_stock_stream_drain(struct souk_stock_stream *stream,
                                       struct souk_error *out_error)
{
    return window_drain(&stream->source.window, out_error);
}

enum souk_code souk_stock_stream_status(struct souk_stock_stream *stream,
                                        struct souk_error *out_error)
{
    return window_status(&stream->source.window, out_error);
}

uint64_t souk_stock_stream_mark(const struct souk_stock_stream *stream,
                                uint64_t *out_sequence)
{
    *out_sequence = stream->source.marked_sequence;
    return stream->source.mark;
}

uint64_t souk_stock_stream_decided(const struct souk_stock_stream *stream)
{
    return stream->source.decided_sequence;
}

enum souk_code souk_stock_stream_barrier(struct souk_stock_stream *stream, uint64_t mark,
                                         struct souk_error *out_error)
{
    Souk__V1__StreamStockUpdatesRequest request =
        SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__INIT;
    Souk__V1__StockStreamBarrier barrier = SOUK__V1__STOCK_STREAM_BARRIER__INIT;
    barrier.barrier_id = ++stream->source.barrier_id;
    barrier.mark = mark;
    request.message_case = SOUK__V1__STREAM_STOCK_UPDATES_REQUEST__MESSAGE_BARRIER;
    request.barrier = &barrier;
    return source_stream_barrier(&stream->source, &request.base, out_error);
}

void souk_stock_stream_close(struct souk_stock_stream *stream)
{
    if (stream != NULL) {
        source_stream_close(&stream->source);
        free(stream);
    }
}
