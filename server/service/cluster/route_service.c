/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.RouteService: which SKU shards this node led at its last survey. */
#include "proto/souk/v1/route.grpc-c.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"

RPC_INTAKE(GetRoutes, edge_sessionless, local)
{
    const struct shard_map *map = service->map;
    Souk__V1__GetRoutesResponse response = SOUK__V1__GET_ROUTES_RESPONSE__INIT;
    unsigned count = shard_map_count(map, SHARD_MAP_SKU);
    Souk__V1__KeyRange *ranges = arena_alloc(edge->arena, count * sizeof *ranges);
    response.hash_seed = map->hash_seed;
    response.ranges = arena_alloc(edge->arena, count * sizeof(void *));
    for (unsigned i = 0; i < count && ranges != NULL && response.ranges != NULL; i++) {
        const struct shard_range *shard = shard_map_range(map, SHARD_MAP_SKU, i);
        if (runtime_leads(service->runtime, shard->shard_id)) {
            souk__v1__key_range__init(&ranges[i]);
            ranges[i].first = shard->start;
            ranges[i].last = shard->end - 1;
            response.ranges[response.n_ranges++] = &ranges[i];
        }
    }
    edge_reply(edge, NULL, &response.base);
    return STATUS_OK;
}
