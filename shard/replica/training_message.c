/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/training_message.h"

#include "proto/souk/internal/v1/ranker.pb-c.h"
#include "shard/customer/replay.h"
#include "shard/replica/codec.h"
#include "shard/replica/message.h"

enum status training_summary_serve(const struct customer_shard *shard,
                                   uint64_t loaded_index, struct arena *arena,
                                   struct slice *out_response)
{
    PB(TrainingSummary) response = SOUK__INTERNAL__V1__TRAINING_SUMMARY__INIT;
    const struct replay_summary summary = customer_replay_summary(shard);
    response.recorded = summary.recorded;
    response.events = summary.events;
    response.actors = summary.actors;
    response.withdrawal_index =
        summary.withdrawal_index > loaded_index ? summary.withdrawal_index : loaded_index;
    response.session_gap_ms = summary.rules.gap_ms;
    response.session_items_max = summary.rules.items_max;
    return message_pack(&response.base, arena, out_response);
}

enum status training_page_serve(const struct customer_shard *shard, struct slice request,
                                struct arena *arena, struct slice *out_response)
{
    PB(TrainingPage) response = SOUK__INTERNAL__V1__TRAINING_PAGE__INIT;
    ProtobufCMessage *message;
    struct buffer actors = {0};
    TRY(message_unpack(&souk__internal__v1__training_page_request__descriptor, request,
                       arena, &message));
    const PB(TrainingPageRequest) *in = (const void *)message;
    struct hash128 after = {.high = in->after_high, .low = in->after_low};
    response.more = customer_replay_page(shard, in->hash_max, &after, &actors);
    response.actors = mapping_bytes(buffer_slice(&actors));
    response.last_high = after.high;
    response.last_low = after.low;
    enum status status = message_pack(&response.base, arena, out_response);
    buffer_close(&actors);
    return status;
}
