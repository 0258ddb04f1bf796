/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/route.h"

#include <stdlib.h>
#include <string.h>

#include "proto/souk/v1/hold.pb-c.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

static const char *route_text(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING ||
        field->label != PROTOBUF_C_LABEL_NONE ||
        (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        return NULL;
    }
    const char *text =
        *(const char *const *)(const void *)((const char *)message + field->offset);
    return text != NULL && text[0] != '\0' ? text : NULL;
}

struct route_key route_key_of(const ProtobufCMessage *request)
{
    if (request->descriptor == &souk__v1__create_hold_request__descriptor) {
        const Souk__V1__CreateHoldRequest *hold = (const void *)request;
        request = hold->n_lines > 0 ? &hold->lines[0]->base : request;
    } else if (request->descriptor == &souk__v1__adjust_stock_request__descriptor) {
        const Souk__V1__AdjustStockRequest *adjust = (const void *)request;
        request = adjust->adjustment != NULL ? &adjust->adjustment->base : request;
    }
    return (struct route_key){route_text(request, "sku_id"),
                              route_text(request, "hold_id")};
}

static int route_compare(const void *key, const void *member)
{
    const struct route_range *range = member;
    uint64_t hash = *(const uint64_t *)key;
    return hash < range->first ? -1 : hash > range->last;
}

unsigned routes_find(const struct routes *routes, unsigned address_count,
                     struct route_key key)
{
    uint64_t hash = key.hold_id != NULL
                        ? strtoull(key.hold_id, NULL, 16)
                        : hash64(slice_from_string(key.sku_id), routes->hash_seed);
    for (unsigned address = 0; address < address_count; address++) {
        const struct route_table *table = &routes->addresses[address];
        if (table->count > 0 && bsearch(&hash, table->ranges, table->count,
                                        sizeof *table->ranges, route_compare) != NULL) {
            return address;
        }
    }
    return ROUTE_NONE;
}

bool routes_due(struct routes *routes, uint64_t now_us)
{
    routes->writes += routes->writes < ROUTE_REFRESH_WRITES;
    if (routes->writes < ROUTE_REFRESH_WRITES || now_us < routes->refresh_us) {
        return false;
    }
    routes->writes = 0;
    routes->refresh_us = now_us + ROUTE_REFRESH_US;
    return true;
}

void routes_take(struct routes *routes, unsigned address,
                 const Souk__V1__GetRoutesResponse *response)
{
    struct route_table *table = &routes->addresses[address];
    table->count = 0;
    if (response == NULL || response->n_ranges > ROUTE_RANGES_MAX) {
        return;
    }
    routes->hash_seed = response->hash_seed;
    table->ranges =
        memory_realloc(table->ranges, response->n_ranges * sizeof *table->ranges);
    for (; table->count < response->n_ranges; table->count++) {
        const Souk__V1__KeyRange *range = response->ranges[table->count];
        table->ranges[table->count] = (struct route_range){range->first, range->last};
    }
}

void routes_close(struct routes *routes)
{
    for (unsigned address = 0; address < SOUK_ADDRESSES_MAX; address++) {
        free(routes->addresses[address].ranges);
    }
}
