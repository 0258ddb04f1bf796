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

RPC_REPLY(location_reply, UpsertLocation, upsert_location)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    response->location = reply_location(reply, &outcome->location);
    response->created = outcome->created;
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
    if (shard_map_count(map, SHARD_MAP_SKU) == 1 ||
        !one->outcome->inventory.has_location) {
        location_reply(one);
        return;
    }
    struct edge_many *many = edge_many_from(&one->edge, one->request);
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
    edge_reply(&one->edge, &reply, &response.base);
}

static void location_compared(struct edge_one *one)
{
    const struct inventory_location_upsert *upsert = one->user;
    if (one->answer.inventory.locations[0].etag != upsert->etag) {
        EDGE_FAIL(&one->edge, STATUS_ETAG_MISMATCH, "location.etag", "%s",
                  status_text(STATUS_ETAG_MISMATCH));
        return;
    }
    location_would_be(one, &upsert->location);
}

/* validate_only: with an etag the location has to be there, and as it was. */
static enum status location_validate(struct edge_one *one,
                                     const struct inventory_command *command,
                                     struct problem *problem)
{
    const struct inventory_location_upsert *upsert = &command->location_upsert;
    struct inventory_location_upsert *kept =
        arena_copy(one->edge.arena, upsert, sizeof *upsert);
    TRY(edge_allocated(kept, problem));
    TRY(service_check_command(one->edge.service, command, problem));
    if (upsert->etag == 0) {
        location_would_be(one, &upsert->location);
    } else {
        struct slice *id = &kept->location.location_id;
        one->user = kept;
        one->query = INVENTORY_READ(LOCATION, .location_ids = id, .location_count = 1);
        edge_ask_owner(one, *id, location_compared);
    }
    return STATUS_OK;
}

RPC_INTAKE(UpsertLocation, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_LOCATION_UPSERT};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(intake_location(request->location, request->update_mask, edge->arena,
                        &command.location_upsert, problem));
    if (request->validate_only) {
        return location_validate(one, &command, problem);
    }
    location_repair_schedule(service->location_repair);
    edge_allow_steps(edge);
    edge_propose_sku(one, &command, location_upserted);
    return STATUS_OK;
}

/* --- Reading ----------------------------------------------------------------------- */

RPC_REPLY(location_got, GetLocation, get_location)
{
    if (one->answer.inventory.location_count > 0) {
        response->location = reply_location(reply, &one->answer.inventory.locations[0]);
    }
}

RPC_INTAKE(GetLocation, edge_one, one)
{
    struct slice *id = arena_alloc(edge->arena, sizeof *id);
    TRY(edge_allocated(id, problem));
    TRY(check_id("location_id", request->location_id, id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    one->query = INVENTORY_READ(LOCATION, .location_ids = id, .location_count = 1);
    edge_ask_owner(one, *id, location_got);
    return STATUS_OK;
}

EDGE_LIST_ITEM(location_item, locations, reply_location)

RPC_INTAKE(ListLocations, edge_list, list)
{
    /* Homes alone: each location once, from the shard that decides about it. */
    const struct edge_listing listing = {
        .list = PAGE_LIST_LOCATIONS,
        EDGE_LIST_REQUEST(request),
        .query = {.kind = INVENTORY_QUERY_LOCATION_LIST, .homes_only = true},
        .count_offset = EDGE_LIST_COUNT(location_count),
        .item = location_item};
    return edge_list_start(list, &listing, problem);
}
