/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/document_row.h"

#include "proto/souk/internal/v1/merchandising.pb-c.h"
#include "shard/base/feature_level.h"
#include "shard/query/message.h"
#include "shard/replica/codec.h"
#include "shard/replica/replica_private.h"

static const struct document_kind {
    uint8_t kind; /* of its command, and of its row in table 'd' under the hash 0 */
    enum replica_method method;
    uint32_t feature_level;
} kinds[DOCUMENTS] = {
    [DOCUMENT_MERCHANDISING] = {80, REPLICA_METHOD_MERCHANDISING, FEATURE_LEVEL_2},
    [DOCUMENT_RANKER] = {82, REPLICA_METHOD_RANKER, FEATURE_LEVEL_3},
    [DOCUMENT_API_KEYS] = {83, REPLICA_METHOD_API_KEYS, FEATURE_LEVEL_3},
    [DOCUMENT_LAST_BACKUP] = {84, REPLICA_METHOD_LAST_BACKUP, FEATURE_LEVEL_3},
};

enum document document_of_command(uint32_t command_kind)
{
    enum document document = 0;
    while (document < DOCUMENTS && kinds[document].kind != command_kind) {
        document++;
    }
    return document;
}

enum document document_of_method(uint32_t method)
{
    enum document document = 0;
    while (document < DOCUMENTS && kinds[document].method != method) {
        document++;
    }
    return document;
}

enum replica_method document_method(enum document document)
{
    return kinds[document].method;
}

uint32_t document_feature_level(enum document document)
{
    return kinds[document].feature_level;
}

static void document_row_key(const struct document_row *row, struct buffer *key)
{
    key_append_state(key, &(struct key_state){.table = KEY_TABLE_DIRECTORY,
                                              .kind = kinds[row->document].kind});
}

static enum status document_row_encode(const struct document_stored *stored,
                                       struct arena *arena, struct slice *out_bytes)
{
    PB(MerchandisingRow) row = SOUK__INTERNAL__V1__MERCHANDISING_ROW__INIT;
    row.version = stored->version;
    row.spec = mapping_bytes(stored->spec);
    row.zone_file = mapping_bytes(stored->zone_file);
    row.trigger_since_ms = mapping_borrow(stored->trigger_since_ms);
    for (size_t kind = 0; kind < TRIGGER_KINDS; kind++) {
        row.n_trigger_since_ms =
            stored->trigger_since_ms[kind] != 0 ? kind + 1 : row.n_trigger_since_ms;
    }
    return message_pack(&row.base, arena, out_bytes);
}

enum status document_row_put(enum document document, const struct document_stored *stored,
                             struct arena *arena, struct store_batch *batch)
{
    struct buffer key = {0};
    struct slice bytes;
    TRY(document_row_encode(stored, arena, &bytes));
    document_row_key(&(struct document_row){.document = document}, &key);
    store_batch_put(batch, buffer_slice(&key), bytes);
    buffer_close(&key);
    return STATUS_OK;
}

enum status document_row_command(enum document document,
                                 const struct document_stored *stored,
                                 struct arena *arena, struct slice *out_command)
{
    PB(DirectoryCommand) command = SOUK__INTERNAL__V1__DIRECTORY_COMMAND__INIT;
    struct slice payload;
    TRY(document_row_encode(stored, arena, &payload));
    if (document == DOCUMENT_RANKER) {
        command.command_case = SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_SET_RANKER;
        command.set_ranker = mapping_bytes(payload);
    } else if (document == DOCUMENT_API_KEYS) {
        command.command_case =
            SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_SET_API_KEYS;
        command.set_api_keys = mapping_bytes(payload);
    } else if (document == DOCUMENT_LAST_BACKUP) {
        command.command_case =
            SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_SET_LAST_BACKUP;
        command.set_last_backup = mapping_bytes(payload);
    } else {
        command.command_case =
            SOUK__INTERNAL__V1__DIRECTORY_COMMAND__COMMAND_SET_MERCHANDISING;
        command.set_merchandising = mapping_bytes(payload);
    }
    return command_pack(&command.base, arena, out_command);
}

enum status document_row_decode(struct slice bytes, struct arena *arena,
                                struct document_stored *out_stored)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__merchandising_row__descriptor, bytes, arena,
                       &message));
    const PB(MerchandisingRow) *row = (const void *)message;
    *out_stored = (struct document_stored){.version = row->version,
                                           .spec = mapping_slice(row->spec),
                                           .zone_file = mapping_slice(row->zone_file)};
    for (size_t kind = 0; kind < row->n_trigger_since_ms && kind < TRIGGER_KINDS;
         kind++) {
        out_stored->trigger_since_ms[kind] = row->trigger_since_ms[kind];
    }
    return STATUS_OK;
}

enum status document_row_apply(struct document_row *row, struct slice payload,
                               struct arena *arena)
{
    struct document_stored stored;
    if (document_row_decode(payload, arena, &stored) != STATUS_OK) {
        return STATUS_INVALID;
    }
    if (stored.version != row->version + 1) {
        return slice_equal(payload, buffer_slice(&row->bytes)) ? STATUS_OK
                                                               : STATUS_ETAG_MISMATCH;
    }
    row->version = stored.version;
    row->dirty = true;
    buffer_clear(&row->bytes);
    buffer_append(&row->bytes, payload.data, payload.size);
    return STATUS_OK;
}

enum status document_row_load(struct document_row *row, struct store *store)
{
    struct document_stored stored = {0};
    struct buffer key = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    document_row_key(row, &key);
    buffer_clear(&row->bytes);
    enum status status = store_get(store, NULL, buffer_slice(&key), &row->bytes);
    if (status == STATUS_OK) {
        status = document_row_decode(buffer_slice(&row->bytes), &arena, &stored);
    }
    row->version = stored.version;
    arena_close(&arena);
    buffer_close(&key);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void document_row_collect(struct document_row *row, struct store_batch *batch)
{
    struct buffer key = {0};
    if (row->dirty) {
        row->dirty = false;
        document_row_key(row, &key);
        store_batch_put(batch, buffer_slice(&key), buffer_slice(&row->bytes));
        buffer_close(&key);
    }
}

void document_row_read(const struct document_row *row, const struct replica_read *read)
{
    read->answer->response = arena_slice(read->arena, buffer_slice(&row->bytes));
    read->answer->status =
        read->answer->response.size == row->bytes.size ? STATUS_OK : STATUS_TOO_LARGE;
}

uint64_t document_row_digest(const struct document_row *row)
{
    return row->version == 0 ? 0 : hash64(buffer_slice(&row->bytes), 0);
}

void document_row_close(struct document_row *row)
{
    buffer_close(&row->bytes);
}

const struct document_row *document_row_of(const struct replica *replica,
                                           enum document document)
{
    return replica->machine != NULL
               ? machine_directory_document(replica->machine, document)
               : NULL;
}
