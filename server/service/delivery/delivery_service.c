/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.DeliveryService. */
#include "proto/souk/v1/delivery.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "shard/query/sku_types.h"
#include "shard/replica/command.h"

static Souk__V1__Delivery *delivery_reply(struct reply *reply,
                                          const struct delivery_listed *listed)
{
    Souk__V1__Delivery *out = reply_alloc(reply, sizeof *out);
    if (out == NULL) {
        return NULL;
    }
    souk__v1__delivery__init(out);
    out->sku_id = reply_text(reply, listed->sku_id);
    out->location_id = reply_text(reply, listed->location_id);
    out->reference = reply_text(reply, listed->reference);
    out->quantity = listed->delivery.quantity;
    out->received = listed->delivery.received;
    out->open = out->quantity - out->received;
    out->expected_time = reply_time(reply, listed->delivery.expected_ms);
    out->transfer = listed->origin.transfer;
    out->transfer_lot = reply_text(reply, listed->origin.lot);
    out->overdue = out->open > 0 && listed->delivery.expected_ms < service_now().wall_ms;
    return out;
}

/* --- Writes -------------------------------------------------------------------------------- */

/* The fields of any of the three requests. */
struct delivery_request {
    const char *request_id;
    const Google__Protobuf__Timestamp *request_time;
    const char *sku_id;
    const char *location_id;
    const char *reference;
    const Souk__V1__ReceiveDeliveryRequest *receipt; /* NULL: another request */
    const Souk__V1__UpsertDeliveryRequest *put;      /* likewise */
};

#define DELIVERY_REQUEST(request, ...)                                                   \
    &(const struct delivery_request)                                                     \
    {                                                                                    \
        (request)->request_id, (request)->request_time, (request)->sku_id,               \
            (request)->location_id, (request)->reference, __VA_ARGS__                    \
    }

static enum status delivery_take(struct edge *edge,
                                 const struct delivery_request *request,
                                 struct inventory_command *out, struct problem *problem)
{
    struct inventory_delivery_change *change = &out->delivery_change;
    const Souk__V1__ReceiveDeliveryRequest *receipt = request->receipt;
    const Souk__V1__UpsertDeliveryRequest *put = request->put;
    TRY(service_require_level(edge->service, FEATURE_LEVEL_3, "DeliveryService",
                              problem));
    TRY(edge_identity(edge, request->request_id, request->request_time, &out->identity,
                      problem));
    TRY(check_id_or_empty("sku_id", request->sku_id, &change->sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id, &change->location_id,
                          problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &change->reference, problem));
    if (put != NULL) {
        TRY(intake_trace(put->lot, put->serials, put->n_serials, edge->arena,
                         &change->trace, problem));
    }
    if (put != NULL && put->expected_time != NULL) {
        TRY(check_time("expected_time", put->expected_time, &change->expected_ms,
                       problem));
        change->expected_ms -= change->expected_ms == 0; /* refused, as any before 1970 */
    }
    if (receipt != NULL && receipt->occurred_time != NULL) {
        TRY(check_time("occurred_time", receipt->occurred_time, &change->occurred_ms,
                       problem));
    }
    if (receipt != NULL) {
        TRY(intake_expiry("expire_time", receipt->expire_time, &change->expire_ms,
                          problem));
        TRY(intake_trace(receipt->lot, receipt->serials, receipt->n_serials, edge->arena,
                         &change->trace, problem));
        if (change->quantity == 0 && change->sku_id.size > 0) {
            change->quantity = (int64_t)receipt->n_serials;
        }
    }
    return service_check_command(edge->service, out, problem);
}

/* The responses of ReceiveDelivery and CancelDelivery have the same fields. */
static void delivery_send(struct edge *edge, enum inventory_command_kind kind,
                          const Souk__V1__ReceiveDeliveryResponse *received)
{
    Souk__V1__CancelDeliveryResponse cancelled = SOUK__V1__CANCEL_DELIVERY_RESPONSE__INIT;
    if (kind == INVENTORY_DELIVERY_RECEIVE || kind == INVENTORY_DELIVERY_RECEIVE_ALL) {
        souk__v1__delivery_service__receive_delivery__reply(edge->rpc, received);
        return;
    }
    cancelled.deliveries = received->deliveries;
    cancelled.units = received->units;
    cancelled.delivery = received->delivery;
    cancelled.level = received->level;
    cancelled.stamps = received->stamps;
    cancelled.n_stamps = received->n_stamps;
    souk__v1__delivery_service__cancel_delivery__reply(edge->rpc, &cancelled);
}

static void delivery_one_done(struct edge_one *one)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    const struct inventory_command *command = one->asked;
    const struct inventory_delivery_change *change = &command->delivery_change;
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__ReceiveDeliveryResponse ended = SOUK__V1__RECEIVE_DELIVERY_RESPONSE__INIT;
    Souk__V1__UpsertDeliveryResponse put = SOUK__V1__UPSERT_DELIVERY_RESPONSE__INIT;
    put.delivery = ended.delivery =
        delivery_reply(&reply, &(struct delivery_listed){change->sku_id,
                                                         change->location_id,
                                                         change->reference,
                                                         outcome->delivery,
                                                         {0}});
    put.level = ended.level = reply_level(&reply, &outcome->level);
    put.created = outcome->created;
    put.stamp = reply_stamp(&reply, &one->call.stamp);
    ended.stamps = &put.stamp;
    ended.n_stamps = ended.deliveries = 1;
    ended.units = outcome->delivery_units;
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    edge_trailers(&one->edge, &one->call.stamp, 1, outcome->replayed);
    if (command->kind == INVENTORY_DELIVERY_PUT) {
        souk__v1__delivery_service__upsert_delivery__reply(one->edge.rpc, &put);
    } else {
        delivery_send(&one->edge, command->kind, &ended);
    }
}

static void delivery_one(struct rpc_call *rpc, struct service *service,
                         const struct delivery_request *request,
                         struct inventory_command command)
{
    struct edge_one *one = edge_one_new(service, rpc, NULL);
    struct problem problem;
    if (one == NULL) {
        return;
    }
    if (delivery_take(&one->edge, request, &command, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    edge_propose_sku(one, &command, delivery_one_done);
}

/* --- A whole reference --------------------------------------------------------------------- */

/* Each shard remembers the request under its first hash, as it does that of a count. */
static enum status delivery_all_fill(struct shard_request *part, void *user)
{
    struct inventory_command command = *(const struct inventory_command *)user;
    command.identity.anchor = part->range->start;
    command.identity.fingerprint = inventory_command_fingerprint(&command);
    return command_encode_sku(&command, part->arena, shard_request_commands(part, 1));
}

static void delivery_all_done(struct edge_many *many)
{
    const struct inventory_command *command = many->user;
    Souk__V1__ReceiveDeliveryResponse response =
        SOUK__V1__RECEIVE_DELIVERY_RESPONSE__INIT;
    struct reply reply = {.arena = many->edge.arena};
    struct problem problem;
    if (edge_many_fenced_halfway(many) ||
        edge_failed(&many->edge, scatter_status(&many->scatter))) {
        return;
    }
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct inventory_count_totals *totals =
            &many->scatter.parts[p]->outcomes[0].inventory.count;
        response.deliveries += totals->lines;
        if (__builtin_add_overflow(response.units, totals->found, &response.units)) {
            response.units = INT64_MAX;
        }
    }
    response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
    if (response.deliveries == 0) {
        inventory_outcome_problem(
            &(struct inventory_outcome){.status = STATUS_NOT_FOUND,
                                        .field = INVENTORY_FIELD_DELIVERY},
            &problem);
        edge_fail(&many->edge, &problem);
    } else if (reply.failed) {
        edge_fail_memory(&many->edge);
    } else {
        edge_many_write_trailers(many);
        delivery_send(&many->edge, command->kind, &response);
    }
}

static void delivery_all(struct rpc_call *rpc, struct service *service,
                         const struct delivery_request *request,
                         struct inventory_command command)
{
    struct edge_many *many = edge_many_new(service, rpc, NULL);
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (delivery_take(&many->edge, request, &command, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    many->user = arena_copy(many->scatter.arena, &command, sizeof command);
    edge_allow_steps(&many->edge);
    (void)scatter_all(&many->scatter, SHARD_MAP_SKU, delivery_all_fill, many->user);
    edge_many_submit(many, delivery_all_done);
}

static void delivery_upsert(struct rpc_call *rpc,
                            const Souk__V1__UpsertDeliveryRequest *request, void *context)
{
    delivery_one(rpc, context, DELIVERY_REQUEST(request, NULL, request),
                 (struct inventory_command){
                     .kind = INVENTORY_DELIVERY_PUT,
                     .delivery_change = {.quantity = request->quantity,
                                         .already_incoming = request->already_incoming}});
}

static void delivery_receive(struct rpc_call *rpc,
                             const Souk__V1__ReceiveDeliveryRequest *request,
                             void *context)
{
    bool all = request->sku_id[0] == '\0';
    (all ? delivery_all : delivery_one)(
        rpc, context, DELIVERY_REQUEST(request, request, NULL),
        (struct inventory_command){.kind = all ? INVENTORY_DELIVERY_RECEIVE_ALL
                                               : INVENTORY_DELIVERY_RECEIVE,
                                   .delivery_change.quantity = request->quantity});
}

static void delivery_cancel(struct rpc_call *rpc,
                            const Souk__V1__CancelDeliveryRequest *request, void *context)
{
    bool all = request->sku_id[0] == '\0';
    (all ? delivery_all : delivery_one)(
        rpc, context, DELIVERY_REQUEST(request, NULL, NULL),
        (struct inventory_command){.kind = all ? INVENTORY_DELIVERY_CANCEL_ALL
                                               : INVENTORY_DELIVERY_CANCEL,
                                   .delivery_change.quantity = 0});
}

/* --- Listing ------------------------------------------------------------------------------- */

struct delivery_listing {
    struct delivery_query query;
    uint64_t key; /* of its SKU */
};

static enum status delivery_list_ask(struct edge_list *list, const struct list_ask *ask,
                                     struct replica_query *out_query)
{
    const struct delivery_listing *listing = list->listing.user;
    struct delivery_query query = listing->query;
    query.page_size = ask->page_size;
    query.page_token = ask->page_token;
    return QUERY_PACK(DELIVERIES, list->edge.arena, out_query, &query);
}

static enum status delivery_list_take(struct edge_list *list, struct edge_page *page)
{
    struct delivery_page deliveries;
    TRY(QUERY_UNPACK(DELIVERIES, page->answer.response, list->edge.arena, &deliveries));
    page->count = deliveries.count;
    page->next_token = deliveries.next_token;
    page->decoded = deliveries.found;
    return STATUS_OK;
}

static void *delivery_list_item(const struct edge_list *list, struct reply *reply,
                                const struct edge_page *page, uint32_t index)
{
    const struct delivery_listed *listed =
        (const struct delivery_listed *)page->decoded + index;
    return warehouse_has_location(warehouse_of(list->edge.rpc), listed->location_id)
               ? delivery_reply(reply, listed)
               : NULL;
}

static enum status delivery_list_check(const struct service *service,
                                       const Souk__V1__ListDeliveriesRequest *request,
                                       struct delivery_query *out,
                                       struct problem *problem)
{
    TRY(service_require_level(service, FEATURE_LEVEL_3, "DeliveryService", problem));
    TRY(check_id_or_empty("sku_id", request->sku_id, &out->sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id, &out->location_id,
                          problem));
    return check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                      &out->reference, problem);
}

static void delivery_list(struct rpc_call *rpc,
                          const Souk__V1__ListDeliveriesRequest *request, void *context)
{
    struct service *service = context;
    struct edge_list *list = edge_list_new(service, rpc);
    struct problem problem;
    if (list == NULL) {
        return;
    }
    struct delivery_listing *listing = arena_zalloc(list->edge.arena, sizeof *listing);
    if (listing == NULL) {
        edge_fail_memory(&list->edge);
        return;
    }
    const struct delivery_query *query = &listing->query;
    if (delivery_list_check(service, request, &listing->query, &problem) != STATUS_OK) {
        edge_fail(&list->edge, &problem);
        return;
    }
    listing->key = hash64(query->sku_id, service->map->hash_seed);
    edge_list_start(
        list,
        &(struct edge_listing){
            .list = REPLICA_METHOD_DELIVERIES,
            .fingerprint =
                hash64(query->reference, hash64(query->location_id, listing->key)),
            .page_size = request->page_size,
            .page_token = request->page_token,
            .only = query->sku_id.size > 0 ? &listing->key : NULL,
            .read = request->read,
            .user = listing,
            .query = {.sku_ids = &query->sku_id, .sku_count = query->sku_id.size > 0},
            .ask = delivery_list_ask,
            .take = delivery_list_take,
            .item = delivery_list_item});
}

void delivery_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__delivery_service__handlers handlers = {
        .upsert_delivery = delivery_upsert,
        .receive_delivery = delivery_receive,
        .cancel_delivery = delivery_cancel,
        .list_deliveries = delivery_list,
    };
    souk__v1__delivery_service__register(server, &handlers, service);
}
