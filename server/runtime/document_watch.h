/* SPDX-License-Identifier: Apache-2.0 */
/* Follows one document in this node's replica of the metadata group. */
#ifndef SOUK_SERVER_RUNTIME_DOCUMENT_WATCH_H
#define SOUK_SERVER_RUNTIME_DOCUMENT_WATCH_H

#include "server/runtime/runtime.h"
#include "shard/replica/document_row.h"

struct document_watch {
    /* Set by the owner. `changed` runs on that replica's loop for each newer version, and the row
     * is valid only during the call. */
    enum document document;
    void (*changed)(struct document_watch *watch, const struct document_row *row);

    struct runtime *runtime;
    unsigned loop;
    struct runtime_task start;
    struct runtime_task stop;
    struct runtime_watcher watcher;
    uint64_t version; /* the last one that was seen */
    _Atomic(bool) stopped;
};

void document_watch_start(struct document_watch *watch, struct runtime *runtime);
/* Before runtime_stop, which the watch must outlive. False if it was already stopped. */
bool document_watch_stop(struct document_watch *watch);

#endif
