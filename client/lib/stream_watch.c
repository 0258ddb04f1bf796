/* SPDX-License-Identifier: Apache-2.0 */
/* WatchStock of souk.v1.StockService. */
#include "client/include/souk/stock_watch.h"
#include "client/lib/fields_stock.h"
#include "client/lib/watch.h"
#include "proto/json/message_json.h"
#include "proto/souk/v1/stock.grpc-c.h"
#include "shard/base/memory.h"

struct stock_watch {
    struct watch watch;
    souk_stock_on_watch *on_watch;
    Souk__V1__WatchStockRequest request;
};

static uint32_t watch_alerts(const Souk__V1__StockAlert *alerts, size_t count)
{
    uint32_t mask = 0;
    for (size_t i = 0; i < count; i++) {
        mask |= (unsigned)alerts[i] < 32 ? 1u << (unsigned)alerts[i] : 0;
    }
    return mask;
}

/* clang-format off */
API_DECODER(stock_change, StockChange, souk_stock_change,
    (MESSAGE, movement, movement, movement)
    (VALUE, alerts, watch_alerts(in->alerts, in->n_alerts))
    (VALUE, to_alerts, watch_alerts(in->to_alerts, in->n_to_alerts)))

API_DECODER(stock_changes, StockChanges, souk_stock_watch_part,
    (EACH, changes, changes, change_count, stock_change))

API_DECODER(stock_snapshot, StockSnapshot, souk_stock_watch_part,
    (EACH, levels, levels, level_count, stock_level) (NUMBER, complete))
/* clang-format on */

/* The public struct cannot grow, so it is embedded in this one. */
struct stock_watch_part {
    struct souk_stock_watch_part part;
    const ProtobufCMessage *message;
    struct arena *arena;
};

const char *souk_stock_watch_json(const struct souk_stock_watch_part *part,
                                  unsigned format)
{
    const struct stock_watch_part *whole = (const void *)part;
    return message_json_text(whole->message, format, whole->arena);
}

static void watch_message(struct rpc_stream *stream,
                          const Souk__V1__WatchStockResponse *message, void *user)
{
    struct watch *watch = user;
    struct arena arena;
    struct stock_watch_part whole = {
        {.resume_token = message->resume_token}, &message->base, &arena};
    if (!watch_heard(watch)) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    if (message->message_case == SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_CHANGES) {
        (void)stock_changes_decode(message->changes, &whole.part, &arena);
    } else if (message->message_case ==
               SOUK__V1__WATCH_STOCK_RESPONSE__MESSAGE_SNAPSHOT) {
        (void)stock_snapshot_decode(message->snapshot, &whole.part, &arena);
    }
    watch_took(watch, stream,
               CONTAINER_OF(watch, struct stock_watch, watch)
                   ->on_watch(watch->context, &whole.part),
               message->resume_token);
    arena_close(&arena);
}

static struct rpc_stream *watch_open(struct watch *watch, struct rpc_channel *channel)
{
    static const struct souk__v1__stock_service__watch_stock__callbacks callbacks = {
        .message = watch_message,
        .events = {.done = watch_done},
    };
    const struct rpc_call_options options = {0};
    Souk__V1__WatchStockRequest *request =
        &CONTAINER_OF(watch, struct stock_watch, watch)->request;
    if (watch->token.size > 0) {
        request->resume_token = (char *)watch->token.data;
    }
    return souk__v1__stock_service__watch_stock__open(channel, request, &options,
                                                      &callbacks, watch);
}

static void watch_request(struct arena *arena,
                          const struct souk_stock_watch_request *request,
                          Souk__V1__WatchStockRequest *out)
{
    souk__v1__watch_stock_request__init(out);
    out->sku_ids = mapping_borrow(request->sku_ids);
    out->n_sku_ids = request->sku_id_count;
    out->location_ids = mapping_borrow(request->location_ids);
    out->n_location_ids = request->location_id_count;
    out->resume_token = convert_text(request->resume_token);
    out->changes_only = request->changes_only;
    out->low_stock = request->low_stock;
    out->reorder_point = request->reorder_point;
    out->alerts = arena_zalloc(arena, 32 * sizeof *out->alerts);
    for (unsigned alert = 1; alert < 32; alert++) {
        if (request->alerts & 1u << alert) {
            out->alerts[out->n_alerts++] = (Souk__V1__StockAlert)alert;
        }
    }
}

enum souk_code souk_stock_watch(struct souk_client *client,
                                const struct souk_stock_watch_request *request,
                                souk_stock_on_watch *on_watch,
                                souk_stock_on_pause *on_pause, void *context,
                                struct souk_error *out_error)
{
    struct stock_watch watch = {.watch = {.client = client,
                                          .on_pause = on_pause,
                                          .context = context,
                                          .open = watch_open},
                                .on_watch = on_watch};
    struct arena arena;
    enum souk_code code;
    arena_init(&arena, NULL, 0, 0);
    watch_request(&arena, request, &watch.request);
    code = watch_run(&watch.watch, request->outage_max_ms, out_error);
    arena_close(&arena);
    return code;
}
