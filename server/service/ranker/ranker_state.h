/* SPDX-License-Identifier: Apache-2.0 */
/* Reading and changing the ranker's document in the metadata group, and the models in it. */
#ifndef SOUK_SERVER_SERVICE_RANKER_RANKER_STATE_H
#define SOUK_SERVER_SERVICE_RANKER_RANKER_STATE_H

#include "proto/souk/internal/v1/ranker.pb-c.h"
#include "server/service/call/document_change.h"
#include "shard/ranker/ranker.h"

typedef Souk__Internal__V1__RankerState ranker_state;

/* From the bytes of the row, which are empty before the first change. The state has one entry of
 * `forests` per task. CHECKSUM, TOO_LARGE. */
MUST_USE enum status ranker_state_decode(struct slice row, struct arena *arena,
                                         uint64_t *out_version, ranker_state **out_state);
bool ranker_state_has_models(const ranker_state *state);

struct ranker_models {
    struct ranker ranker; /* points into `forests` */
    struct forest forests[RANKER_TASKS];
};

/* CHECKSUM, VERSION. */
MUST_USE enum status ranker_models_decode(const ranker_state *state,
                                          struct ranker_models *out);

/* Reads the state, edits it and proposes it. If another change came between, it begins again. */
struct ranker_change {
    /* In. */
    const struct edge *edge;
    /* May run several times, on any thread, and use the edge's arena. NULL, or false: only read. */
    bool (*edit)(ranker_state *state, void *user);
    void (*done)(struct ranker_change *change);
    void *user;
    /* Out. */
    enum status status;
    ranker_state *state;
    uint64_t log_index; /* 0: nothing was proposed */

    struct document_change document;
};

/* All but "in" is zero. `done` runs once. */
void ranker_change_start(struct ranker_change *change);

#endif
