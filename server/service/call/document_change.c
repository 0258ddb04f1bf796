/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/document_change.h"

#include "shard/base/memory.h"
#include "shard/query/message.h"

enum {
    ATTEMPTS_MAX = 16,
};

static void change_end(struct document_change *change, enum status status)
{
    change->status = status;
    change->log_index = change->request.call.stamp.log_index;
    change->done(change);
}

static void change_decided(struct shard_request *request)
{
    struct document_change *change =
        CONTAINER_OF(request, struct document_change, request);
    if (request->status == STATUS_ETAG_MISMATCH && ++change->attempts < ATTEMPTS_MAX) {
        document_change_start(change);
        return;
    }
    change->proposed = true;
    change_end(change, request->status);
}

static enum status change_edit(struct document_change *change, uint64_t *out_version,
                               const ProtobufCMessage **out_next)
{
    struct document_stored stored;
    TRY(change->request.status);
    TRY(document_row_decode(change->request.answer.response, change->edge->arena,
                            &stored));
    *out_version = stored.version + 1;
    return change->edit(change, stored.spec, out_next);
}

static void change_was_read(struct shard_request *request)
{
    struct document_change *change =
        CONTAINER_OF(request, struct document_change, request);
    struct arena *arena = change->edge->arena;
    struct document_stored next = {0};
    const ProtobufCMessage *message = NULL;
    enum status status = change_edit(change, &next.version, &message);
    if (status != STATUS_OK || message == NULL) {
        change_end(change, status);
        return;
    }
    shard_request_init(request, change->edge, to_metadata());
    request->status = message_pack(message, arena, &next.spec);
    if (request->status == STATUS_OK) {
        request->status = document_row_command(change->document, &next, arena,
                                               shard_request_commands(request, 1));
    }
    shard_request_send(request, change_decided);
}

void document_change_start(struct document_change *change)
{
    shard_request_init(&change->request, change->edge, to_metadata());
    shard_request_query(&change->request, document_method(change->document), NULL);
    shard_request_send(&change->request, change_was_read);
}
