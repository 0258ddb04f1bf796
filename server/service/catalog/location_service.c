/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.LocationService. A location's home is the SKU shard that owns the hash of its
 * id; every other SKU shard gets a copy with the home's version before the call is
 * answered, so that no SKU is ever asked about a place that its shard does not know.
 */
#include "proto/souk/v1/location.grpc-c.h"
#include "server/service/call/location_repair.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "shard/replica/command.h"

/* --- Writing ----------------------------------------------------------------------- */

static void location_reply(struct edge_one *one)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__UpsertLocationResponse response = SOUK__V1__UPSERT_LOCATION_RESPONSE__INIT;
    response.location = reply_location(&reply, &outcome->location);
    response.created = outcome->created;
    response.stamp = reply_stamp(&reply, &one->call.stamp);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    edge_trailers(&one->edge, &one->call.stamp, 1, outcome->replayed);
    souk__v1__location_service__upsert_location__reply(one->edge.rpc, &response);
}

static void location_copied(struct edge_many *many)
{
    struct edge_one *home = many->user;
    enum status status = scatter_status(&many->scatter);
    if (status == STATUS_OK) {
        location_reply(home);
    } else {
        /* The home has it; a retry or location_repair.c sends the copies again. */
        edge_fail_status(&many->edge, status);
    }
}

static void location_upserted(struct edge_one *one)
{
    const struct shard_map *map = one->edge.service->map;
    struct edge_many *many;
    if (shard_map_count(map, SHARD_MAP_SKU) == 1 ||
        !one->outcome->inventory.has_location) {
        location_reply(one);
        return;
    }
    many = edge_many_from(&one->edge, one->request);
    if (many == NULL) {
        return;
    }
    many->user = one;
    const struct inventory_command copy = {
        .kind = INVENTORY_LOCATION_COPY,
        .location_upsert = {.location = one->outcome->inventory.location}};
    for (unsigned s = 0; s < shard_map_count(map, SHARD_MAP_SKU); s++) {
        uint64_t shard_id = shard_map_range(map, SHARD_MAP_SKU, s)->shard_id;
        if (shard_id != one->call.shard_id) {
            struct shard_request *part = scatter_add(&many->scatter, to_shard(shard_id));
            part->status =
                command_encode_sku(&copy, part->arena, shard_request_commands(part, 1));
        }
    }
    edge_many_submit(many, location_copied);
}

static void location_would_be(struct edge_one *one,
                              const struct inventory_location *location)
{
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__UpsertLocationResponse response = SOUK__V1__UPSERT_LOCATION_RESPONSE__INIT;
    response.location = reply_location(&reply, location);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    souk__v1__location_service__upsert_location__reply(one->edge.rpc, &response);
}

static void location_compared(struct edge_one *one)
{
    const struct inventory_location_upsert *upsert = one->user;
    struct problem problem;
    if (one->answer.inventory.locations[0].etag != upsert->etag) {
        problem_set(&problem, STATUS_ETAG_MISMATCH, "location.etag", "%s",
                    status_text(STATUS_ETAG_MISMATCH));
        edge_fail(&one->edge, &problem);
        return;
    }
    location_would_be(one, &upsert->location);
}

/* validate_only: with an etag the location has to be there, and as it was. */
static void location_validate(struct edge_one *one,
                              const struct inventory_command *command)
{
    const struct inventory_location_upsert *upsert = &command->location_upsert;
    struct inventory_location_upsert *kept =
        arena_copy(one->edge.arena, upsert, sizeof *upsert);
    struct problem problem;
    if (kept == NULL) {
        edge_fail_memory(&one->edge);
    } else if (service_check_command(one->edge.service, command, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
    } else if (upsert->etag == 0) {
        location_would_be(one, &upsert->location);
    } else {
        struct slice *id = &kept->location.location_id;
        one->user = kept;
        one->query =
            (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                   .inventory = {.kind = INVENTORY_QUERY_LOCATION,
                                                 .location_ids = id,
                                                 .location_count = 1}};
        edge_ask(one, SHARD_MAP_SKU, hash64(*id, one->edge.service->map->hash_seed),
                 location_compared);
    }
}

static void location_upsert(struct rpc_call *rpc,
                            const Souk__V1__UpsertLocationRequest *request, void *context)
{
    struct edge_one *one = edge_one_new(context, rpc, request);
    struct inventory_command command = {.kind = INVENTORY_LOCATION_UPSERT};
    struct problem problem;
    if (one == NULL) {
        return;
    }
    if (edge_identity(&one->edge, request->request_id, request->request_time,
                      &command.identity, &problem) != STATUS_OK ||
        intake_location(request->location, request->update_mask, one->edge.arena,
                        &command.location_upsert, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    if (request->validate_only) {
        location_validate(one, &command);
        return;
    }
    location_repair_schedule(one->edge.service->location_repair);
    edge_allow_steps(&one->edge);
    edge_propose_sku(one, &command, location_upserted);
}

/* --- Reading ----------------------------------------------------------------------- */

static void location_got(struct edge_one *one)
{
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__GetLocationResponse response = SOUK__V1__GET_LOCATION_RESPONSE__INIT;
    if (one->answer.inventory.location_count > 0) {
        response.location = reply_location(&reply, &one->answer.inventory.locations[0]);
    }
    response.stamp = reply_stamp(&reply, &one->call.stamp);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    edge_trailers(&one->edge, &one->call.stamp, 1, false);
    souk__v1__location_service__get_location__reply(one->edge.rpc, &response);
}

static void location_get(struct rpc_call *rpc,
                         const Souk__V1__GetLocationRequest *request, void *context)
{
    struct service *service = context;
    struct edge_one *one = edge_one_new(service, rpc, request);
    struct slice *id;
    struct problem problem;
    if (one == NULL) {
        return;
    }
    id = arena_alloc(one->edge.arena, sizeof *id);
    if (id == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    if (check_id("location_id", request->location_id, id, &problem) != STATUS_OK ||
        edge_read_options(&one->edge, request->read, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    one->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                        .inventory = {.kind = INVENTORY_QUERY_LOCATION,
                                                      .location_ids = id,
                                                      .location_count = 1}};
    edge_ask(one, SHARD_MAP_SKU, hash64(*id, service->map->hash_seed), location_got);
}

static void *location_item(const struct edge_list *list, struct reply *reply,
                           const struct edge_page *page, uint32_t index)
{
    (void)list;
    return reply_location(reply, &page->answer.inventory.locations[index]);
}

static void location_list(struct rpc_call *rpc,
                          const Souk__V1__ListLocationsRequest *request, void *context)
{
    /* Homes alone: each location once, from the shard that decides about it. */
    edge_list_serve(
        context, rpc,
        &(struct edge_listing){
            .list = PAGE_LIST_LOCATIONS,
            .page_size = request->page_size,
            .page_token = request->page_token,
            .read = request->read,
            .query = {.kind = INVENTORY_QUERY_LOCATION_LIST, .homes_only = true},
            .count_offset = EDGE_LIST_COUNT(location_count),
            .item = location_item});
}

void location_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__location_service__handlers handlers = {
        .upsert_location = location_upsert,
        .get_location = location_get,
        .list_locations = location_list,
    };
    souk__v1__location_service__register(server, &handlers, service);
}
