/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a document of the metadata group, edits it and proposes the next version. If another change
 * came between, it begins again.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_DOCUMENT_CHANGE_H
#define SOUK_SERVER_SERVICE_CALL_DOCUMENT_CHANGE_H

#include "server/service/call/shard_request.h"
#include "shard/replica/document_row.h"

struct document_change {
    /* In. */
    const struct edge *edge;
    enum document document;
    /* May run several times, on any thread, and use the edge's arena. `spec` is empty before the
     * first version. Leaving `out_next` NULL proposes nothing. */
    enum status (*edit)(struct document_change *change, struct slice spec,
                        const ProtobufCMessage **out_next);
    void (*done)(struct document_change *change);
    /* Out. */
    enum status status;
    uint64_t log_index; /* of the proposal, or else of the read */
    bool proposed;

    struct shard_request request;
    unsigned attempts;
};

/* All but "in" is zero. `done` runs once. */
void document_change_start(struct document_change *change);

#endif
