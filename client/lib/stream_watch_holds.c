/* SPDX-License-Identifier: Apache-2.0 */
/* WatchHolds of souk.v1.HoldService. */
#include "client/include/souk/hold_watch.h"
#include "client/lib/fields_stock.h"
#include "client/lib/watch.h"
#include "proto/json/message_json.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "shard/base/memory.h"

struct hold_watch {
    struct watch watch;
    souk_hold_on_watch *on_watch;
    Souk__V1__WatchHoldsRequest request;
};

/* clang-format off */
API_DECODER(hold_change, HoldChange, souk_hold_change,
    (ENUM, kind) (MESSAGE, hold, hold, hold) (TIME, log_time) (NUMBER, shard_id) (NUMBER, log_index)
    (NUMBER, log_sub))

API_DECODER(hold_changes, HoldChanges, souk_hold_watch_part,
    (EACH, changes, changes, change_count, hold_change))

API_DECODER(hold_snapshot, HoldSnapshot, souk_hold_watch_part,
    (EACH, holds, holds, hold_count, hold) (NUMBER, complete))
/* clang-format on */

/* The public struct cannot grow, so it is embedded in this one. */
struct hold_watch_part {
    struct souk_hold_watch_part part;
    const ProtobufCMessage *message;
    struct arena *arena;
};

const char *souk_hold_watch_json(const struct souk_hold_watch_part *part, unsigned format)
{
    const struct hold_watch_part *whole = (const void *)part;
    return message_json_text(whole->message, format, whole->arena);
}

static void watch_message(struct rpc_stream *stream,
                          const Souk__V1__WatchHoldsResponse *message, void *user)
{
    struct watch *watch = user;
    struct arena arena;
    struct hold_watch_part whole = {
        {.resume_token = message->resume_token}, &message->base, &arena};
    if (!watch_heard(watch)) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    if (message->message_case == SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_CHANGES) {
        (void)hold_changes_decode(message->changes, &whole.part, &arena);
    } else if (message->message_case ==
               SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_SNAPSHOT) {
        (void)hold_snapshot_decode(message->snapshot, &whole.part, &arena);
    }
    watch_took(watch, stream,
               CONTAINER_OF(watch, struct hold_watch, watch)
                   ->on_watch(watch->context, &whole.part),
               message->resume_token);
    arena_close(&arena);
}

static struct rpc_stream *watch_open(struct watch *watch, struct rpc_channel *channel)
{
    static const struct souk__v1__hold_service__watch_holds__callbacks callbacks = {
        .message = watch_message,
        .events = {.done = watch_done},
    };
    const struct rpc_call_options options = {0};
    Souk__V1__WatchHoldsRequest *request =
        &CONTAINER_OF(watch, struct hold_watch, watch)->request;
    if (watch->token.size > 0) {
        request->resume_token = (char *)watch->token.data;
    }
    return souk__v1__hold_service__watch_holds__open(channel, request, &options,
                                                     &callbacks, watch);
}

enum souk_code souk_hold_watch(struct souk_client *client,
                               const struct souk_hold_watch_request *request,
                               souk_hold_on_watch *on_watch, souk_hold_on_pause *on_pause,
                               void *context, struct souk_error *out_error)
{
    struct hold_watch watch = {.watch = {.client = client,
                                         .on_pause = on_pause,
                                         .context = context,
                                         .open = watch_open},
                               .on_watch = on_watch};
    souk__v1__watch_holds_request__init(&watch.request);
    watch.request.hold_ids = mapping_borrow(request->hold_ids);
    watch.request.n_hold_ids = request->hold_id_count;
    watch.request.owner = convert_text(request->owner);
    watch.request.resume_token = convert_text(request->resume_token);
    watch.request.changes_only = request->changes_only;
    return watch_run(&watch.watch, request->outage_max_ms, out_error);
}
