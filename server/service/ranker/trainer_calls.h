/* SPDX-License-Identifier: Apache-2.0 */
/* What the trainer asks of the cluster. These calls block, so only its own thread makes them. */
#ifndef SOUK_SERVER_SERVICE_RANKER_TRAINER_CALLS_H
#define SOUK_SERVER_SERVICE_RANKER_TRAINER_CALLS_H

#include "server/service/ranker/ranker_state.h"
#include "server/training/sample.h"

/* What all customer shards said. */
struct survey {
    int64_t start_ms;
    uint64_t recorded;
    uint64_t sample_bytes; /* of all history */
    struct session_rules rules;
    size_t shard_count;
    uint64_t shard_ids[SHARD_MAP_VIRTUAL_BUCKETS];
    uint64_t log_indexes[SHARD_MAP_VIRTUAL_BUCKETS];
    uint64_t withdrawal_indexes[SHARD_MAP_VIRTUAL_BUCKETS];
};

MUST_USE enum status trainer_survey(struct service *service, struct survey *out);
/* Whether anything may have been withdrawn since the shards stood at these indexes. A shard that
 * they do not name came from a split, and its past is not known. */
bool survey_withdrawn_since(const struct survey *survey, const uint64_t *shard_ids,
                            const uint64_t *log_indexes, size_t count);

/* As ranker_change_start. The state lives in the arena, which has no limit. */
MUST_USE enum status trainer_change(struct service *service, struct arena *arena,
                                    bool (*edit)(ranker_state *state, void *user),
                                    void *user, ranker_state **out_state);

struct sample_request {
    uint64_t hash_max;
    uint64_t bytes_max;
    bool (*proceed)(void *context, double done); /* false cancels */
    void *context;
};

/* Fills and sorts an empty sample. MEMORY_FULL past `bytes_max`, CANCELLED, or a shard's failure. */
MUST_USE enum status trainer_read_sample(struct service *service,
                                         const struct sample_request *request,
                                         struct sample *sample);

#endif
