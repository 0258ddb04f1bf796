/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which address leads the shard of a stock write. Each node says which key ranges it leads. A route
 * is only a preference: any node forwards. Pure: time is an argument; the client's mutex guards it.
 */
#ifndef SOUK_CLIENT_LIB_ROUTE_H
#define SOUK_CLIENT_LIB_ROUTE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/include/souk/client.h"
#include "proto/souk/v1/route.pb-c.h"

enum {
    ROUTE_REFRESH_WRITES = 64, /* fewer do not pay for asking */
    ROUTE_REFRESH_US = 2 * 1000 * 1000,
    ROUTE_RANGES_MAX = 4096, /* of one address */
    ROUTE_NONE = SOUK_ADDRESSES_MAX,
};

/* All zero knows no route. */
struct routes {
    uint64_t hash_seed;
    uint32_t writes; /* since the last refresh */
    uint64_t refresh_us;
    struct route_table {
        struct route_range {
            uint64_t first;
            uint64_t last;
        } * ranges;
        size_t count;
    } addresses[SOUK_ADDRESSES_MAX];
};

/* What decides the shard of a request; both NULL: it is not routed. Borrowed from the request. */
struct route_key {
    const char *sku_id;
    const char *hold_id;
};
struct route_key route_key_of(const ProtobufCMessage *request);

/* The address to prefer, or ROUTE_NONE. */
unsigned routes_find(const struct routes *routes, unsigned address_count,
                     struct route_key key);
/* Counts a routed write. True: ask every address for its routes now. */
bool routes_due(struct routes *routes, uint64_t now_us);
/* Replaces what is known of one address; NULL forgets it. */
void routes_take(struct routes *routes, unsigned address,
                 const Souk__V1__GetRoutesResponse *response);
void routes_close(struct routes *routes);

#endif
