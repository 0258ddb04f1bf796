/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.RecommendService, but for its stream. */
#include "client/lib/call.h"
#include "client/lib/convert.h"
#include "client/lib/convert_recommend.h"
#include "proto/souk/v1/recommend.grpc-c.h"

static ProtobufCMessage *recommend_encode(struct call *call, const void *request)
{
    const struct souk_recommend_request *in = request;
    call_set_budget(call, in->budget_soft_ms);
    return &convert_recommend(call_arena(call), in)->base;
}

static void recommend_decode(struct call *call, const ProtobufCMessage *response,
                             void *out_reply)
{
    convert_recommend_back(call_arena(call), (const void *)response, out_reply);
}

CALL_DEFINE(recommend, souk__v1__recommend_service__service, "Recommend", false,
            souk_recommend_request, souk_recommend_reply);

static Souk__V1__RequestContext *recommend_context(struct call *call,
                                                   const struct souk_recommend_extras *in)
{
    if (in->device == NULL && in->channel == NULL && in->location_id == NULL &&
        !in->has_utc_offset) {
        return NULL;
    }
    Souk__V1__RequestContext *out = arena_alloc(call_arena(call), sizeof *out);
    souk__v1__request_context__init(out);
    out->device = convert_text(in->device);
    out->channel = convert_text(in->channel);
    out->location_id = convert_text(in->location_id);
    if (in->has_utc_offset) {
        out->_utc_offset_minutes_case =
            SOUK__V1__REQUEST_CONTEXT___UTC_OFFSET_MINUTES_UTC_OFFSET_MINUTES;
        out->utc_offset_minutes = in->utc_offset_minutes;
    }
    return out;
}

static ProtobufCMessage *recommend_with_flags_encode(struct call *call,
                                                     const void *request)
{
    const struct souk_recommend_with_flags_request *in = request;
    Souk__V1__RecommendRequest *out = (void *)recommend_encode(call, &in->request);
    out->exclude_purchased = (in->flags & SOUK_RECOMMEND_EXCLUDE_PURCHASED) != 0;
    out->separate_variants = (in->flags & SOUK_RECOMMEND_SEPARATE_VARIANTS) != 0;
    out->context = recommend_context(call, &in->extras);
    out->profile_id = convert_text(in->extras.profile_id);
    return &out->base;
}

static void recommend_with_flags_decode(struct call *call,
                                        const ProtobufCMessage *response, void *out_reply)
{
    recommend_decode(call, response, out_reply);
}

CALL_DEFINE(recommend_with_flags, souk__v1__recommend_service__service, "Recommend",
            false, souk_recommend_with_flags_request, souk_recommend_reply);

static ProtobufCMessage *recommend_rank_encode(struct call *call, const void *request)
{
    const struct souk_recommend_rank_request *in = request;
    call_set_budget(call, in->budget_soft_ms);
    return &convert_rank(call_arena(call), in)->base;
}

static void recommend_rank_decode(struct call *call, const ProtobufCMessage *response,
                                  void *out_reply)
{
    convert_rank_back(call_arena(call), (const void *)response, out_reply);
}

CALL_DEFINE(recommend_rank, souk__v1__recommend_service__service, "RankItems", false,
            souk_recommend_rank_request, souk_recommend_rank_reply);

static ProtobufCMessage *recommend_rank_with_extras_encode(struct call *call,
                                                           const void *request)
{
    const struct souk_recommend_rank_with_extras_request *in = request;
    Souk__V1__RankItemsRequest *out = (void *)recommend_rank_encode(call, &in->request);
    out->context = recommend_context(call, &in->extras);
    out->profile_id = convert_text(in->extras.profile_id);
    return &out->base;
}

static void recommend_rank_with_extras_decode(struct call *call,
                                              const ProtobufCMessage *response,
                                              void *out_reply)
{
    recommend_rank_decode(call, response, out_reply);
}

CALL_DEFINE(recommend_rank_with_extras, souk__v1__recommend_service__service, "RankItems",
            false, souk_recommend_rank_with_extras_request, souk_recommend_rank_reply);

static ProtobufCMessage *recommend_explain_encode(struct call *call, const void *request)
{
    const struct souk_recommend_explain_request *in = request;
    Souk__V1__ExplainAnswerRequest *out = arena_alloc(call_arena(call), sizeof *out);
    souk__v1__explain_answer_request__init(out);
    out->answer_id = convert_text(in->answer_id);
    return &out->base;
}

static void recommend_explain_decode(struct call *call, const ProtobufCMessage *response,
                                     void *out_reply)
{
    convert_explain_back(call_arena(call), (const void *)response, out_reply);
}

CALL_DEFINE(recommend_explain, souk__v1__recommend_service__service, "ExplainAnswer",
            false, souk_recommend_explain_request, souk_recommend_explain_reply);
