/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/query/query.h"

#include "proto/souk/internal/v1/backup.pb-c.h"
#include "proto/souk/internal/v1/upgrade.pb-c.h"
#include "shard/query/serve.h"

enum query_machine {
    QUERY_ON_ANY,
    QUERY_ON_DIRECTORY,
    QUERY_ON_SKU,
    QUERY_ON_CUSTOMER,
};

struct query_row {
    enum query_machine machine;
    unsigned flags;
    const struct query_codec *request;
    const struct query_codec *response;
};

static enum status bytes_pack(const void *in, struct arena *arena,
                              struct slice *out_bytes)
{
    (void)arena;
    *out_bytes = *(const struct slice *)in;
    return STATUS_OK;
}

static enum status bytes_unpack(struct slice bytes, struct arena *arena, void *out)
{
    return bytes_pack(&bytes, arena, out);
}

const struct query_codec query_codec_slice = {sizeof(struct slice), NULL, bytes_pack,
                                              bytes_unpack};

/* clang-format off */
QUERY_MESSAGE(feature_level_request, FeatureLevelRequest)
QUERY_MESSAGE(feature_level_response, FeatureLevelResponse)
QUERY_MESSAGE(shard_backup_request, ShardBackupRequest)
QUERY_MESSAGE(shard_backup_response, ShardBackupResponse)

#define CODEC_OF(tag) query_codec_##tag
#define DECLARE_CODECS(name, number, machine, flags, Request, Response, serve) \
    extern const struct query_codec CODEC_OF(Request), CODEC_OF(Response);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wredundant-decls"
QUERY_ALL(DECLARE_CODECS) /* NOLINT(readability-redundant-declaration): rows share types */
#pragma GCC diagnostic pop

/* The compiler rejects a number that is too large, or that two rows have. */
#define DEFINE_ROW(name, number, machine, flags, Request, Response, serve) \
    [number] = {QUERY_ON_##machine, flags, &CODEC_OF(Request), &CODEC_OF(Response)},
static const struct query_row query_rows[QUERY_METHODS_END] = {QUERY_ALL(DEFINE_ROW)};

#define CALL_QUERY(name, number, machine, flags, Request, Response, serve) \
    case number: status = serve(context, request, response); break;
#define CALL_JOB(name, number, machine, flags, Request, Response, serve) \
    case number: return serve(context, request);
/* clang-format on */

static enum status codec_pack(const struct query_codec *codec, const void *in,
                              struct arena *arena, struct slice *out_bytes)
{
    return codec->descriptor != NULL ? message_pack(in, arena, out_bytes)
                                     : codec->pack(in, arena, out_bytes);
}

static enum status codec_unpack(const struct query_codec *codec, struct slice bytes,
                                struct arena *arena, void *out)
{
    ProtobufCMessage *message;
    if (codec->descriptor == NULL) {
        return codec->unpack(bytes, arena, out);
    }
    TRY(message_unpack(codec->descriptor, bytes, arena, &message));
    memcpy(out, message, codec->size);
    return STATUS_OK;
}

bool query_has_flag(uint32_t method, enum query_flag flag)
{
    return method < QUERY_METHODS_END && (query_rows[method].flags & flag) != 0;
}

enum status query_pack(enum replica_method method, const void *request,
                       struct arena *arena, struct replica_message_query *out_query)
{
    *out_query = (struct replica_message_query){.method = method};
    return request != NULL ? codec_pack(query_rows[method].request, request, arena,
                                        &out_query->request)
                           : STATUS_OK;
}

enum status query_unpack(enum replica_method method, struct slice bytes,
                         struct arena *arena, void *out_response)
{
    return codec_unpack(query_rows[method].response, bytes, arena, out_response);
}

bool query_peek(const struct replica_message_query *query, enum replica_method method,
                void *out_request)
{
    _Alignas(max_align_t) uint8_t memory[CODEC_SCRATCH_BYTES];
    struct arena scratch;
    if (query->method != method) {
        return false;
    }
    arena_init(&scratch, memory, sizeof memory, 0);
    enum status status =
        codec_unpack(query_rows[method].request, query->request, &scratch, out_request);
    arena_close(&scratch);
    return status == STATUS_OK;
}

size_t query_response_size(enum replica_method method)
{
    return query_rows[method].response->size;
}

static enum status query_run(struct query_context *context,
                             const struct replica_message_query *query)
{
    const struct query_row *row = &query_rows[query->method];
    struct read_result *result = &context->result;
    void *request = arena_alloc(context->scratch, row->request->size);
    void *response = arena_zalloc(context->scratch, row->response->size);
    enum status status;
    TRY(codec_unpack(row->request, query->request,
                     query_has_flag(query->method, QUERY_DROPS_REQUEST) ? context->scratch
                                                                        : result->arena,
                     request));
    if (row->response->descriptor != NULL) {
        protobuf_c_message_init(row->response->descriptor, response);
    }
    switch (query->method) {
        QUERY_TABLE(CALL_QUERY, CALL_JOB, QUERY_SKIP, QUERY_SKIP)
    default:
        return STATUS_UNIMPLEMENTED;
    }
    if (status != STATUS_OK || (context->slicing != NULL && context->slicing->more)) {
        return status;
    }
    return codec_pack(row->response, response, result->arena, &result->response);
}

enum status query_serve(struct query_context *context,
                        const struct replica_message_query *query)
{
    _Alignas(max_align_t) uint8_t memory[CODEC_SCRATCH_BYTES];
    struct arena scratch;
    const enum query_machine machine =
        context->inventory != NULL ? QUERY_ON_SKU : QUERY_ON_CUSTOMER;
    if (query->method >= QUERY_METHODS_END ||
        query_rows[query->method].machine != machine) {
        return STATUS_UNIMPLEMENTED;
    }
    arena_init(&scratch, memory, sizeof memory, 0);
    context->scratch = &scratch;
    enum status status = query_run(context, query);
    context->scratch = NULL;
    arena_close(&scratch);
    return status;
}

/* The capacity is the count rounded up to a power of two, so it need not be stored. */
void *query_grow(struct arena *scratch, void *items, size_t count, size_t item_size)
{
    if (count == 0) {
        return arena_alloc(scratch, item_size);
    }
    if ((count & (count - 1)) != 0) {
        return items;
    }
    return memcpy(arena_alloc(scratch, 2 * count * item_size), items, count * item_size);
}

ProtobufCBinaryData query_keep(struct buffer *bytes, struct arena *scratch)
{
    const struct slice kept = arena_slice(scratch, buffer_slice(bytes));
    buffer_close(bytes);
    buffer_init(bytes);
    return mapping_bytes(kept);
}
