/* SPDX-License-Identifier: Apache-2.0 */
/* StreamCatalog of souk.v1.CatalogService. */
#include "client/include/souk/catalog_stream.h"

#include <stdlib.h>

#include "client/lib/error.h"
#include "client/lib/fields_catalog.h"
#include "client/lib/named_field.h"
#include "client/lib/source_stream.h"
#include "proto/souk/v1/catalog.grpc-c.h"
#include "shard/base/memory.h"

struct souk_catalog_stream {
    struct source_stream source;
    Souk__V1__StreamCatalogRequest greeting;
};

/* The two answers differ in name alone. */
static void catalog_message(struct rpc_stream *rpc,
                            const Souk__V1__StreamCatalogResponse *message, void *user)
{
    Souk__V1__StreamStockUpdatesResponse same =
        SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__INIT;
    same.message_case =
        (Souk__V1__StreamStockUpdatesResponse__MessageCase)message->message_case;
    switch (message->message_case) {
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE_OPENED:
        same.opened = message->opened;
        break;
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE_ACK:
        same.ack = message->ack;
        break;
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE_CREDIT:
        same.credit = message->credit;
        break;
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE_BARRIER:
        same.barrier = message->barrier;
        break;
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE_GO_AWAY:
    case SOUK__V1__STREAM_CATALOG_RESPONSE__MESSAGE__NOT_SET:
        break;
    }
    source_stream_answer(source_of(user), rpc, &same);
}

static struct rpc_stream *catalog_open(struct window *window, struct rpc_channel *channel)
{
    static const struct souk__v1__catalog_service__stream_catalog__callbacks callbacks = {
        .message = catalog_message,
        .events = {.writable = window_writable, .done = window_done},
    };
    source_stream_ready(source_of(window));
    return souk__v1__catalog_service__stream_catalog__open(channel, NULL, &callbacks,
                                                           window);
}

static enum status catalog_transmit(struct rpc_stream *rpc,
                                    const ProtobufCMessage *message)
{
    return souk__v1__catalog_service__stream_catalog__send_request(rpc,
                                                                   (const void *)message);
}

enum souk_code souk_catalog_stream_open(struct souk_client *client,
                                        const struct souk_stock_stream_options *options,
                                        struct souk_catalog_stream **out_stream,
                                        uint64_t *out_last_sequence,
                                        struct souk_error *out_error)
{
    return souk_catalog_stream_open_flags(client, options, 0, out_stream,
                                          out_last_sequence, out_error);
}

enum souk_code
souk_catalog_stream_open_flags(struct souk_client *client,
                               const struct souk_stock_stream_options *options,
                               unsigned flags, struct souk_catalog_stream **out_stream,
                               uint64_t *out_last_sequence, struct souk_error *out_error)
{
    struct souk_catalog_stream *stream = memory_zalloc(sizeof *stream);
    const struct window_kind kind = {catalog_open, catalog_transmit,
                                     &stream->greeting.base, NULL};
    enum souk_code code;
    souk__v1__stream_catalog_request__init(&stream->greeting);
    stream->greeting.message_case = SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_OPEN;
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

static void catalog_update(struct arena *arena, const struct souk_catalog_update *update,
                           enum souk_import_kind kind, Souk__V1__CatalogUpdate *out)
{
    souk__v1__catalog_update__init(out);
    if (update->delete_sku_id != NULL) {
        out->change_case = SOUK__V1__CATALOG_UPDATE__CHANGE_DELETE_SKU_ID;
        out->delete_sku_id = convert_text(update->delete_sku_id);
        return;
    }
    out->change_case = SOUK__V1__CATALOG_UPDATE__CHANGE_SKU;
    out->sku = sku_tracked_message(arena, &update->sku, kind, update->update_mask,
                                   update->update_mask_count);
    out->update_mask = named_fields_set(arena, &out->sku->base, update->update_mask,
                                        update->update_mask_count);
}

/* Encodes one of the caller's updates, and returns its mark. */
typedef uint64_t catalog_encoder(struct arena *arena, const void *updates, size_t index,
                                 Souk__V1__CatalogUpdate *out);

static uint64_t encode_plain(struct arena *arena, const void *updates, size_t index,
                             Souk__V1__CatalogUpdate *out)
{
    const struct souk_catalog_update *plain = updates;
    catalog_update(arena, &plain[index], SOUK_IMPORT_SKU, out);
    return plain[index].mark;
}

static uint64_t encode_tracked(struct arena *arena, const void *updates, size_t index,
                               Souk__V1__CatalogUpdate *out)
{
    const struct souk_catalog_tracked_update *tracked = updates;
    catalog_update(arena, &tracked[index].update, tracked[index].kind, out);
    return tracked[index].update.mark;
}

static uint64_t encode_price(struct arena *arena, const void *updates, size_t index,
                             Souk__V1__CatalogUpdate *out)
{
    const struct souk_catalog_price_update *prices = updates;
    souk__v1__catalog_update__init(out);
    out->change_case = SOUK__V1__CATALOG_UPDATE__CHANGE_SKU;
    out->sku = sku_price_message(arena, &prices[index].price, &out->update_mask);
    return prices[index].mark;
}

static enum souk_code catalog_send(struct souk_catalog_stream *stream,
                                   catalog_encoder *encode, const void *updates,
                                   const uint64_t *sequences, size_t update_count,
                                   struct souk_error *out_error)
{
    Souk__V1__StreamCatalogRequest request = SOUK__V1__STREAM_CATALOG_REQUEST__INIT;
    Souk__V1__CatalogUpdateBatch batch = SOUK__V1__CATALOG_UPDATE_BATCH__INIT;
    Souk__V1__CatalogUpdate *out;
    uint64_t marks[SOUK_BATCH_MAX], all = 0;
    struct arena arena;
    void **pointers;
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
        marks[i] = encode(&arena, updates, i, &out[i]);
        all |= marks[i];
    }
    batch.first_sequence = sequences != NULL ? 0 : stream->source.next;
    batch.sequences = (uint64_t *)(uintptr_t)sequences;
    batch.n_sequences = sequences != NULL ? update_count : 0;
    batch.updates = (Souk__V1__CatalogUpdate **)pointers;
    batch.n_updates = update_count;
    batch.marks = marks;
    batch.n_marks = all != 0 ? update_count : 0;
    request.message_case = SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_BATCH;
    request.batch = &batch;
    code = source_stream_send(&stream->source, &request.base, sequences, update_count,
                              out_error);
    arena_close(&arena);
    return code;
}

enum souk_code souk_catalog_stream_send(struct souk_catalog_stream *stream,
                                        const struct souk_catalog_update *updates,
                                        size_t update_count, struct souk_error *out_error)
{
    return catalog_send(stream, encode_plain, updates, NULL, update_count, out_error);
}

enum souk_code souk_catalog_stream_send_numbered(
    struct souk_catalog_stream *stream, const struct souk_catalog_tracked_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error)
{
    return catalog_send(stream, encode_tracked, updates, sequences, update_count,
                        out_error);
}

enum souk_code souk_catalog_stream_send_prices(
    struct souk_catalog_stream *stream, const struct souk_catalog_price_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error)
{
    return catalog_send(stream, encode_price, updates, sequences, update_count,
                        out_error);
}

bool souk_catalog_stream_set_ids(struct souk_catalog_stream *stream,
                                 const struct souk_update_id *update_ids)
{
    return source_stream_set_ids(&stream->source, update_ids);
}

enum souk_code souk_catalog_stream_skip(struct souk_catalog_stream *stream,
                                        uint64_t through_sequence,
                                        struct souk_error *out_error)
{
    Souk__V1__StreamCatalogRequest request = SOUK__V1__STREAM_CATALOG_REQUEST__INIT;
    Souk__V1__CatalogUpdateBatch batch = SOUK__V1__CATALOG_UPDATE_BATCH__INIT;
    if (through_sequence < stream->source.next) {
        return SOUK_OK;
    }
    batch.first_sequence = through_sequence + 1;
    request.message_case = SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_BATCH;
    request.batch = &batch;
    enum souk_code code =
        source_stream_check(&stream->source, &through_sequence, 1, out_error);
    return code != SOUK_OK ? code
                           : source_stream_send(&stream->source, &request.base,
                                                &through_sequence, 1, out_error);
}

enum souk_code souk_catalog_stream_drain(struct souk_catalog_stream *stream,
                                         struct souk_error *out_error)
{
    return window_drain(&stream->source.window, out_error);
}

enum souk_code souk_catalog_stream_status(struct souk_catalog_stream *stream,
                                          struct souk_error *out_error)
{
    return window_status(&stream->source.window, out_error);
}

uint64_t souk_catalog_stream_mark(const struct souk_catalog_stream *stream,
                                  uint64_t *out_sequence)
{
    *out_sequence = stream->source.marked_sequence;
    return stream->source.mark;
}

uint64_t souk_catalog_stream_decided(const struct souk_catalog_stream *stream)
{
    return stream->source.decided_sequence;
}

enum souk_code souk_catalog_stream_barrier(struct souk_catalog_stream *stream,
                                           uint64_t mark, struct souk_error *out_error)
{
    Souk__V1__StreamCatalogRequest request = SOUK__V1__STREAM_CATALOG_REQUEST__INIT;
    Souk__V1__StockStreamBarrier barrier = SOUK__V1__STOCK_STREAM_BARRIER__INIT;
    barrier.barrier_id = ++stream->source.barrier_id;
    barrier.mark = mark;
    request.message_case = SOUK__V1__STREAM_CATALOG_REQUEST__MESSAGE_BARRIER;
    request.barrier = &barrier;
    return source_stream_barrier(&stream->source, &request.base, out_error);
}

void souk_catalog_stream_close(struct souk_catalog_stream *stream)
{
    if (stream != NULL) {
        source_stream_close(&stream->source);
        free(stream);
    }
}
