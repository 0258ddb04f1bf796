/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.DeliveryService. */
#include "proto/souk/v1/delivery.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply_fields.h"
#include "shard/query/sku_types.h"
#include "shard/replica/command.h"

/* clang-format off */
static REPLY_FIELDS(delivery_fields, delivery_listed, Delivery, delivery,
    (TEXT, sku_id)
    (TEXT, location_id)
    (TEXT, reference)
    (NUMBER, quantity, delivery.quantity)
    (NUMBER, received, delivery.received)
    (VALUE, open, out->quantity - out->received)
    (TIME, expected_time, delivery.expected_ms)
    (NUMBER, transfer, origin.transfer)
    (TEXT, transfer_lot, origin.lot))

static Souk__V1__Delivery *delivery_reply(const struct edge *edge, struct reply *reply,
                                          const struct delivery_listed *listed)
/* clang-format on */
{
    const bool level_4 = service_cluster_level(edge->service) >= FEATURE_LEVEL_4;
    Souk__V1__Delivery *out = delivery_fields(reply, listed);
    if (out != NULL) {
        out->overdue =
            out->open > 0 && listed->delivery.expected_ms <
                                 delivery_due_from_ms(service_now().wall_ms, level_4);
    }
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
    TRY(EDGE_IDENTITY(edge, request, &out->identity, problem));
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
    if (receipt != NULL) {
        change->allow_excess = receipt->allow_excess;
        TRY(receipt->allow_excess ? service_require_level(edge->service, FEATURE_LEVEL_4,
                                                          "allow_excess", problem)
                                  : STATUS_OK);
        TRY(check_time("occurred_time", receipt->occurred_time, &change->occurred_ms,
                       problem));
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
                          const Souk__V1__ReceiveDeliveryResponse *received,
                          int64_t written_off)
{
    Souk__V1__CancelDeliveryResponse cancelled = SOUK__V1__CANCEL_DELIVERY_RESPONSE__INIT;
    if (kind == INVENTORY_DELIVERY_RECEIVE || kind == INVENTORY_DELIVERY_RECEIVE_ALL) {
        edge_reply(edge, NULL, &received->base);
        return;
    }
    cancelled.deliveries = received->deliveries;
    cancelled.units = received->units;
    cancelled.written_off = written_off;
    cancelled.delivery = received->delivery;
    cancelled.level = received->level;
    cancelled.stamps = received->stamps;
    cancelled.n_stamps = received->n_stamps;
    edge_reply(edge, NULL, &cancelled.base);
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
        delivery_reply(&one->edge, &reply,
                       &(struct delivery_listed){change->sku_id,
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
        edge_reply(&one->edge, NULL, &put.base);
    } else {
        delivery_send(&one->edge, command->kind, &ended,
                      outcome->has_count ? outcome->count.lost : 0);
    }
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
    int64_t written_off = 0;
    if (edge_many_fenced_halfway(many) ||
        edge_failed(&many->edge, scatter_status(&many->scatter))) {
        return;
    }
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct inventory_count_totals *totals =
            &many->scatter.parts[p]->outcomes[0].inventory.count;
        response.deliveries += totals->lines;
        written_off += totals->lost < INT64_MAX - written_off ? totals->lost
                                                              : INT64_MAX - written_off;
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
        delivery_send(&many->edge, command->kind, &response, written_off);
    }
}

/* Proposes the command to its SKU's shard or, for a whole reference, to every shard. */
static enum status delivery_write(struct edge_one *one,
                                  const struct delivery_request *request,
                                  struct inventory_command *command,
                                  struct problem *problem)
{
    TRY(delivery_take(&one->edge, request, command, problem));
    if (request->put != NULL || request->sku_id[0] != '\0') {
        edge_propose_sku(one, command, delivery_one_done);
        return STATUS_OK;
    }
    struct edge_many *many = edge_many_from(&one->edge, NULL);
    if (many != NULL) {
        many->user = arena_copy(many->scatter.arena, command, sizeof *command);
        edge_allow_steps(&many->edge);
        (void)scatter_all(&many->scatter, SHARD_MAP_SKU, delivery_all_fill, many->user);
        edge_many_submit(many, delivery_all_done);
    }
    return STATUS_OK;
}

RPC_INTAKE(UpsertDelivery, edge_one, one)
{
    struct inventory_command command = {
        .kind = INVENTORY_DELIVERY_PUT,
        .delivery_change = {.quantity = request->quantity,
                            .already_incoming = request->already_incoming}};
    return delivery_write(one, DELIVERY_REQUEST(request, NULL, request), &command,
                          problem);
}

RPC_INTAKE(ReceiveDelivery, edge_one, one)
{
    bool all = request->sku_id[0] == '\0';
    struct inventory_command command = {.kind = all ? INVENTORY_DELIVERY_RECEIVE_ALL
                                                    : INVENTORY_DELIVERY_RECEIVE,
                                        .delivery_change.quantity = request->quantity};
    return delivery_write(one, DELIVERY_REQUEST(request, request, NULL), &command,
                          problem);
}

RPC_INTAKE(CancelDelivery, edge_one, one)
{
    bool all = request->sku_id[0] == '\0';
    struct inventory_command command = {.kind = all ? INVENTORY_DELIVERY_CANCEL_ALL
                                                    : INVENTORY_DELIVERY_CANCEL};
    return delivery_write(one, DELIVERY_REQUEST(request, NULL, NULL), &command, problem);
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
               ? delivery_reply(&list->edge, reply, listed)
               : NULL;
}

RPC_INTAKE(ListDeliveries, edge_list, list)
{
    struct delivery_listing *listing = arena_zalloc(edge->arena, sizeof *listing);
    TRY(edge_allocated(listing, problem));
    const struct delivery_query *query = &listing->query;
    TRY(check_id_or_empty("sku_id", request->sku_id, &listing->query.sku_id, problem));
    TRY(check_id_or_empty("location_id", request->location_id,
                          &listing->query.location_id, problem));
    TRY(check_text("reference", request->reference, INVENTORY_REFERENCE_BYTES_MAX,
                   &listing->query.reference, problem));
    listing->key = hash64(query->sku_id, service->map->hash_seed);
    return edge_list_start(
        list,
        &(struct edge_listing){
            .list = REPLICA_METHOD_DELIVERIES,
            .fingerprint =
                hash64(query->reference, hash64(query->location_id, listing->key)),
            EDGE_LIST_REQUEST(request),
            .only = query->sku_id.size > 0 ? &listing->key : NULL,
            .user = listing,
            .query = {.sku_ids = &query->sku_id, .sku_count = query->sku_id.size > 0},
            .ask = delivery_list_ask,
            .take = delivery_list_take,
            .item = delivery_list_item},
        problem);
}
