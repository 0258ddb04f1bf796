/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_freeze.h"

#include "proto/souk/internal/v1/freeze.pb-c.h"
#include "shard/base/mutant.h"
#include "shard/query/message.h"
#include "shard/replica/entry.h"
#include "shard/replica/replica_private.h"
#include "shard/replica/replica_split.h"

enum {
    FREEZE_ROW_VERSION = 1,
};

/* --- The row --------------------------------------------------------------------------- */

void replica_freeze_key(uint64_t shard_id, struct buffer *key)
{
    key_append_order(key, &(struct key_order){.shard_id = shard_id});
}

static enum status freeze_row_decode(struct slice value, struct freeze_row *out_row)
{
    struct reader reader;
    reader_init(&reader, value);
    uint8_t version = read_u8(&reader);
    if (version != FREEZE_ROW_VERSION) {
        return version == 0 ? STATUS_CHECKSUM : STATUS_VERSION;
    }
    out_row->operation = read_varint(&reader);
    out_row->frozen = read_u8(&reader) != 0;
    out_row->index = read_varint(&reader);
    out_row->term = read_varint(&reader);
    out_row->log_time_ms = read_zigzag(&reader);
    return reader_finish(&reader);
}

enum status freeze_row_read(struct store *store, uint64_t shard_id,
                            struct freeze_row *out_row)
{
    struct buffer key = {0}, value = {0};
    *out_row = (struct freeze_row){0};
    replica_freeze_key(shard_id, &key);
    enum status status = store_get(store, NULL, buffer_slice(&key), &value);
    if (status == STATUS_OK) {
        status = freeze_row_decode(buffer_slice(&value), out_row);
    }
    buffer_close(&key);
    buffer_close(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status replica_freeze_load(struct replica *replica)
{
    replica->freeze = (struct replica_freeze){0};
    return replica->options.kind != REPLICA_DIRECTORY
               ? freeze_row_read(replica->options.store, replica->options.shard_id,
                                 &replica->freeze.row)
               : STATUS_OK;
}

bool replica_freeze_wants_state(const struct replica *replica)
{
    const struct replica_freeze *freeze = &replica->freeze;
    return freeze->row.frozen && freeze->flushing != freeze->row.operation &&
           !install_freezes(&replica->install);
}

void replica_freeze_collect_state(struct replica *replica, struct store_batch *batch)
{
    struct replica_freeze *freeze = &replica->freeze;
    if (replica_freeze_wants_state(replica)) {
        freeze->flushing = freeze->row.operation;
        batch->flush = true;
    }
    if (!freeze->dirty) {
        return;
    }
    freeze->dirty = false;
    buffer_clear(&replica->key);
    buffer_clear(&replica->value);
    replica_freeze_key(replica->options.shard_id, &replica->key);
    encode_u8(&replica->value, FREEZE_ROW_VERSION);
    encode_varint(&replica->value, freeze->row.operation);
    encode_u8(&replica->value, freeze->row.frozen);
    encode_varint(&replica->value, freeze->row.index);
    encode_varint(&replica->value, freeze->row.term);
    encode_zigzag(&replica->value, freeze->row.log_time_ms);
    store_batch_put(batch, buffer_slice(&replica->key), buffer_slice(&replica->value));
}

/* --- The entry ------------------------------------------------------------------------- */

/* A thaw also passes a freeze that has not come yet. */
static bool freeze_changes(const struct freeze_row *row, uint64_t operation, bool frozen)
{
    return operation > row->operation ||
           (operation == row->operation && row->frozen && !frozen);
}

bool replica_freeze_blocks(const struct replica *replica)
{
    return replica->freeze.row.frozen ||
           replica->freeze.appended_index > replica->applied_index;
}

bool replica_freeze_ready(const struct replica *replica)
{
    return replica->freeze.wanted != 0 && list_empty(&replica->proposals) &&
           !replica_has_feeds(replica) && replica->entry_count == 0 &&
           !replica_is_paused(replica);
}

void replica_freeze_append(struct replica *replica, struct moment now)
{
    struct replica_freeze *freeze = &replica->freeze;
    if (!replica_freeze_ready(replica)) {
        return;
    }
    entry_make_freeze(&replica->payload, freeze->wanted, freeze->wanted_frozen);
    freeze->wanted = 0; /* the directory's leader asks again until it is applied */
    struct slice payload = buffer_slice(&replica->payload);
    struct raft_event event = {.kind = RAFT_EVENT_PROPOSE,
                               .propose = {.payloads = &payload, .count = 1}};
    replica_raft_step(replica, now, &event, 1);
    if (event.status == STATUS_OK) {
        freeze->appended_index = event.index;
    }
}

enum status replica_freeze_apply(struct replica *replica, struct slice payload)
{
    struct freeze_row row = {.index = replica->applied_index,
                             .term = replica->applied_term,
                             .log_time_ms = replica->applied_log_ms};
    TRY(entry_read_freeze(payload, &row.operation, &row.frozen));
    if (!freeze_changes(&replica->freeze.row, row.operation, row.frozen)) {
        return STATUS_OK;
    }
    replica->freeze.row = row;
    replica->freeze.dirty = true;
    /* A new leader may have taken work before it applied its predecessor's freeze. */
    if (row.frozen && (replica->entry_count > 0 || !list_empty(&replica->proposals) ||
                       replica_has_feeds(replica))) {
        replica_step_down(replica);
    }
    return STATUS_OK;
}

/* --- Queries --------------------------------------------------------------------------- */

bool replica_freeze_refuses(const struct replica *replica,
                            const struct replica_query *query)
{
    if (!replica->freeze.row.frozen || query->kind == REPLICA_QUERY_STATUS ||
        MUTANT(split_frozen_reads)) {
        return false;
    }
    if (query->kind == REPLICA_QUERY_MESSAGE) {
        return !query_has_flag(query->message.method, QUERY_WHILE_FROZEN);
    }
    /* An erasure from before the freeze is still confirmed. */
    return query->kind != REPLICA_QUERY_MEMBERS || query->at_index == 0;
}

static enum status freeze_take(struct replica *replica, const struct replica_read *read)
{
    struct replica_freeze *freeze = &replica->freeze;
    ProtobufCMessage *message;
    if (replica->options.kind == REPLICA_DIRECTORY ||
        replica->feature_level < FEATURE_LEVEL_2 ||
        message_unpack(&souk__internal__v1__freeze_request__descriptor,
                       read->query->message.request, read->arena,
                       &message) != STATUS_OK) {
        return STATUS_INVALID;
    }
    const Souk__Internal__V1__FreezeRequest *request = (const void *)message;
    if (replica->role == RAFT_LEADER &&
        freeze->appended_index <= replica->applied_index &&
        freeze_changes(&freeze->row, request->operation, !request->thaw)) {
        freeze->wanted = request->operation;
        freeze->wanted_frozen = !request->thaw;
    }
    return STATUS_OK;
}

/* Below level 3, a conversion rewrites idempotency keys and holds in one batch, which has a limit.
 * Their rows take less than half of their memory. */
static bool freeze_fits(const struct replica *replica)
{
    struct replica_status status = {0};
    if (replica->options.kind == REPLICA_SKU &&
        replica->feature_level < FEATURE_LEVEL_3) {
        replica->machine->ops->counters(replica->machine, &status);
    }
    return status.usage.request_bytes + status.usage.ended_bytes < STORE_BATCH_BYTES_MAX;
}

enum status replica_freeze_serve_state(struct replica *replica, struct moment now,
                                       const struct replica_read *read)
{
    Souk__Internal__V1__FreezeResponse response =
        SOUK__INTERNAL__V1__FREEZE_RESPONSE__INIT;
    const struct replica_freeze *freeze = &replica->freeze;
    bool sound = replica->failed == STATUS_OK && !install_freezes(&replica->install);
    struct raft_status core;
    (void)now;
    replica_core_status(replica, &core);
    response.replica_id = replica->options.replica_id;
    response.operation = freeze->row.operation;
    response.frozen = freeze->row.frozen;
    response.durable =
        sound && freeze->row.frozen && freeze->durable == freeze->row.operation;
    response.ready = sound && replica_standing(replica) == REPLICA_IN_TOUCH &&
                     core.last_index <= replica->applied_index + FREEZE_LAG_MAX &&
                     freeze_fits(replica);
    return message_pack(&response.base, read->arena, &read->answer->response);
}

enum status replica_freeze_serve(struct replica *replica, struct moment now,
                                 const struct replica_read *read)
{
    TRY(freeze_take(replica, read));
    return replica_freeze_serve_state(replica, now, read);
}

enum status replica_freeze_request(uint64_t operation, bool thaw, struct arena *arena,
                                   struct replica_query *out_query)
{
    Souk__Internal__V1__FreezeRequest request = SOUK__INTERNAL__V1__FREEZE_REQUEST__INIT;
    request.operation = operation;
    request.thaw = thaw;
    *out_query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_FREEZE};
    return message_pack(&request.base, arena, &out_query->message.request);
}

enum status replica_freeze_response(struct slice response, struct arena *arena,
                                    struct freeze_state *out_state)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__freeze_response__descriptor, response, arena,
                       &message));
    const Souk__Internal__V1__FreezeResponse *in = (const void *)message;
    *out_state = (struct freeze_state){.replica_id = in->replica_id,
                                       .operation = in->operation,
                                       .frozen = in->frozen,
                                       .durable = in->durable,
                                       .ready = in->ready};
    return STATUS_OK;
}
