/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/ranker/ranker_state.h"

#include "shard/base/memory.h"
#include "shard/query/message.h"
#include "shard/replica/document_row.h"

static enum status state_unpack(struct slice spec, struct arena *arena,
                                ranker_state **out_state)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__ranker_state__descriptor, spec, arena,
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
    *out_state = state;
    return state->n_shard_ids == state->n_shard_indexes ? STATUS_OK : STATUS_CHECKSUM;
}

enum status ranker_state_decode(struct slice row, struct arena *arena,
                                uint64_t *out_version, ranker_state **out_state)
{
    struct document_stored stored;
    TRY(document_row_decode(row, arena, &stored));
    *out_version = stored.version;
    return state_unpack(stored.spec, arena, out_state);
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

static enum status change_edit(struct document_change *document, struct slice spec,
                               const ProtobufCMessage **out_next)
{
    struct ranker_change *change = CONTAINER_OF(document, struct ranker_change, document);
    TRY(state_unpack(spec, change->edge->arena, &change->state));
    if (change->edit != NULL && change->edit(change->state, change->user)) {
        *out_next = &change->state->base;
    }
    return STATUS_OK;
}

static void change_done(struct document_change *document)
{
    struct ranker_change *change = CONTAINER_OF(document, struct ranker_change, document);
    change->status = document->status;
    change->log_index = document->proposed ? document->log_index : 0;
    change->done(change);
}

void ranker_change_start(struct ranker_change *change)
{
    change->document = (struct document_change){.edge = change->edge,
                                                .document = DOCUMENT_RANKER,
                                                .edit = change_edit,
                                                .done = change_done};
    document_change_start(&change->document);
}
