/* SPDX-License-Identifier: Apache-2.0 */
/* A customer shard's evidence: an actor's impressions, the progress of a rebuild, and training data. */
#include "proto/souk/internal/v1/allowance.pb-c.h"
#include "proto/souk/internal/v1/merchandising.pb-c.h"
#include "proto/souk/internal/v1/ranker.pb-c.h"
#include "shard/customer/replay.h"
#include "shard/query/customer_types.h"
#include "shard/query/serve.h"

/* clang-format off */
QUERY_CODEC(impressions_request, ImpressionsRequest, impressions_query,
    (HALVES, actor, actor) (NUMBER, after_ms))

QUERY_CODEC(impressions_response, ImpressionsResponse, actor_impressions,
    (CHECK, in->n_sku_hashes <= CUSTOMER_IMPRESSIONS_MAX, STATUS_CHECKSUM)
    (COLUMNS, impressions, count, struct customer_impression, sku_hashes, sku_hash, times_ms, at_ms))

QUERY_MESSAGE(rebuild_status, RebuildStatus)
QUERY_ENCODER(rebuild_status, RebuildStatus, struct customer_rebuild_status,
    (NUMBER, running) (NUMBER, stage) (NUMBER, percent) (NUMBER, evicted_stage) (NUMBER, actors))

QUERY_MESSAGE(training_summary, TrainingSummary)
QUERY_ENCODER(training_summary, TrainingSummary, struct replay_summary,
    (NUMBER, recorded) (NUMBER, events) (NUMBER, actors) (NUMBER, withdrawal_index)
    (NUMBER, session_gap_ms, rules.gap_ms) (NUMBER, session_items_max, rules.items_max))

QUERY_MESSAGE(training_page_request, TrainingPageRequest)
QUERY_MESSAGE(training_page, TrainingPage)
/* clang-format on */

bool impressions_query_actor(const struct replica_message_query *query,
                             struct hash128 *out_actor)
{
    struct impressions_query request = {0};
    bool found = query_peek(query, REPLICA_METHOD_IMPRESSIONS, &request);
    *out_actor = request.actor;
    return found;
}

enum status serve_impressions(struct query_context *context,
                              const struct impressions_query *request,
                              struct actor_impressions *response)
{
    return customer_impressions(context->customers, request->actor, request->after_ms,
                                context->result.arena, &response->impressions,
                                &response->count);
}

enum status serve_rebuild_status(struct query_context *context,
                                 const struct slice *request,
                                 PB(RebuildStatus) * response)
{
    const struct customer_rebuild_status status =
        customer_rebuild_status(context->customers);
    (void)request;
    return rebuild_status_encode(&status, response, context->scratch);
}

enum status serve_training_summary(struct query_context *context,
                                   const struct slice *request,
                                   PB(TrainingSummary) * response)
{
    struct replay_summary summary = customer_replay_summary(context->customers);
    (void)request;
    /* Any entry up to the loaded one may have been a withdrawal. */
    if (summary.withdrawal_index < context->loaded_index) {
        summary.withdrawal_index = context->loaded_index;
    }
    return training_summary_encode(&summary, response, context->scratch);
}

enum status serve_training_page(struct query_context *context,
                                const PB(TrainingPageRequest) * request,
                                PB(TrainingPage) * response)
{
    struct hash128 after = {.high = request->after_high, .low = request->after_low};
    struct buffer actors = {0};
    response->more =
        customer_replay_page(context->customers, request->hash_max, &after, &actors);
    response->actors = query_keep(&actors, context->scratch);
    response->last_high = after.high;
    response->last_low = after.low;
    return STATUS_OK;
}
