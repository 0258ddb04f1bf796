/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/ranker_state.h"

#include "shard/base/memory.h"
#include "shard/replica/document_row.h"
#include "shard/replica/message.h"

enum {
    ATTEMPTS_MAX = 16,
};

enum status ranker_state_decode(struct slice row, struct arena *arena,
                                uint64_t *out_version, ranker_state **out_state)
{
    struct document_stored stored;
    ProtobufCMessage *message;
    TRY(document_row_decode(row, arena, &stored));
    TRY(message_unpack(&souk__internal__v1__ranker_state__descriptor, stored.spec, arena,
                       &message));
    ranker_state *state = (void *)message;
    ProtobufCBinaryData *forests = arena_zalloc(arena, RANKER_TASKS * sizeof *forests);
    if (forests == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t task = 0; task < state->n_forests && task < RANKER_TASKS; task++) {
        forests[task] = state->forests[task];
    }
    state->forests = forests;
    state->n_forests = RANKER_TASKS;
    *out_version = stored.version;
    *out_state = state;
    return state->n_shard_ids == state->n_shard_indexes ? STATUS_OK : STATUS_CHECKSUM;
}

bool ranker_state_has_models(const ranker_state *state)
{
    bool any = false;
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        any |= state->forests[task].len > 0;
    }
    return any;
}

enum status ranker_models_decode(const ranker_state *state, struct ranker_models *out)
{
    out->ranker = (struct ranker){.run = state->model_run};
    for (unsigned task = 0; task < RANKER_TASKS; task++) {
        const ProtobufCBinaryData *bytes = &state->forests[task];
        if (bytes->len > 0) {
            TRY(forest_decode(slice_of(bytes->data, bytes->len), &out->forests[task]));
            out->ranker.forests[task] = &out->forests[task];
        }
    }
    return STATUS_OK;
}

static void change_decided(struct shard_request *request)
{
    struct ranker_change *change = CONTAINER_OF(request, struct ranker_change, request);
    if (request->status == STATUS_ETAG_MISMATCH && ++change->attempts < ATTEMPTS_MAX) {
        ranker_change_start(change);
        return;
    }
    change->status = request->status;
    change->log_index = request->call.stamp.log_index;
    change->done(change);
}

static void change_was_read(struct shard_request *request)
{
    struct ranker_change *change = CONTAINER_OF(request, struct ranker_change, request);
    struct arena *arena = change->edge->arena;
    struct document_stored next = {0};
    change->status = request->status == STATUS_OK
                         ? ranker_state_decode(request->answer.response, arena,
                                               &next.version, &change->state)
                         : request->status;
    if (change->status != STATUS_OK || change->edit == NULL ||
        !change->edit(change->state, change->user)) {
        change->done(change);
        return;
    }
    next.version++;
    shard_request_init(request, change->edge, to_metadata());
    request->status = message_pack(&change->state->base, arena, &next.spec);
    if (request->status == STATUS_OK) {
        request->status = document_row_command(DOCUMENT_RANKER, &next, arena,
                                               shard_request_commands(request, 1));
    }
    shard_request_send(request, change_decided);
}

void ranker_change_start(struct ranker_change *change)
{
    shard_request_init(&change->request, change->edge, to_metadata());
    shard_request_message(&change->request, REPLICA_METHOD_RANKER, NULL, NULL);
    shard_request_send(&change->request, change_was_read);
}
