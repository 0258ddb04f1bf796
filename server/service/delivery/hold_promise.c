/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/delivery/hold_promise.h"

#include <string.h>

#include "proto/souk/internal/v1/delivery.pb-c.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"

enum {
    /* A hold stays readable while the shard of one of its lines is down. */
    PROMISE_WAIT_US = 500000,
};

struct promises {
    struct scatter scatter;
    struct edge_one *one;
    Souk__V1__GetHoldResponse response;
    Souk__V1__HoldLine **lines; /* the backordered ones */
    uint64_t deadline_us;
};

static void promises_send(struct edge_one *one, const Souk__V1__GetHoldResponse *response)
{
    edge_trailers(&one->edge, &one->call.stamp, 1, false);
    souk__v1__hold_service__get_hold__reply(one->edge.rpc, response);
}

static enum status promises_fill(struct shard_request *part, void *user)
{
    const struct promises *promises = user;
    const struct inventory_hold_id id = promises->one->query.inventory.hold_id;
    Souk__Internal__V1__HoldPromises asked = SOUK__INTERNAL__V1__HOLD_PROMISES__INIT;
    struct reply memory = {.arena = part->arena};
    asked.hold_anchor = id.anchor;
    asked.hold_unique = id.unique;
    asked.n_lines = part->item_count;
    asked.lines = (Souk__Internal__V1__PromiseLine **)reply_array(&memory, asked.n_lines,
                                                                  sizeof **asked.lines);
    if (memory.failed) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < asked.n_lines; i++) {
        const Souk__V1__HoldLine *line = promises->lines[part->items[i]];
        souk__internal__v1__promise_line__init(asked.lines[i]);
        asked.lines[i]->sku_id =
            (ProtobufCBinaryData){strlen(line->sku_id), (uint8_t *)line->sku_id};
        asked.lines[i]->location_id = (ProtobufCBinaryData){strlen(line->location_id),
                                                            (uint8_t *)line->location_id};
    }
    part->deadline_us = promises->deadline_us;
    shard_request_message(part, REPLICA_METHOD_PROMISES, &asked.base,
                          asked.base.descriptor);
    return STATUS_OK;
}

static void promises_answered(struct scatter *scatter)
{
    const struct promises *promises = CONTAINER_OF(scatter, struct promises, scatter);
    struct reply reply = {.arena = scatter->arena};
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const Souk__Internal__V1__HoldPromises *told = part->response;
        for (size_t i = 0;
             part->status == STATUS_OK && i < told->n_lines && i < part->item_count;
             i++) {
            promises->lines[part->items[i]]->promise_time =
                reply_time(&reply, told->lines[i]->promise_ms);
        }
    }
    promises_send(promises->one, &promises->response);
}

static bool promise_wanted(const Souk__V1__HoldLine *line)
{
    return line->backordered > 0 && line->location_id[0] != '\0';
}

void hold_promise_reply(struct edge_one *one, const Souk__V1__GetHoldResponse *response)
{
    const struct service *service = one->edge.service;
    const Souk__V1__Hold *hold = response->hold;
    uint32_t count = 0;
    for (size_t i = 0; i < hold->n_lines; i++) {
        count += promise_wanted(hold->lines[i]);
    }
    if (count == 0 || service_cluster_level(service) < FEATURE_LEVEL_3) {
        promises_send(one, response);
        return;
    }
    struct promises *promises = arena_alloc(one->edge.arena, sizeof *promises);
    if (promises == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    uint64_t now_us = service_now().monotonic_us;
    uint64_t half_us =
        one->edge.deadline_us > now_us ? (one->edge.deadline_us - now_us) / 2 : 0;
    *promises = (struct promises){
        .one = one,
        .response = *response,
        .deadline_us = now_us + (half_us < PROMISE_WAIT_US ? half_us : PROMISE_WAIT_US)};
    scatter_init(&promises->scatter, &one->edge);
    struct arena *arena = promises->scatter.arena;
    uint64_t *keys = arena_alloc(arena, count * sizeof *keys);
    promises->lines = (Souk__V1__HoldLine **)arena_alloc(arena, count * sizeof(void *));
    for (size_t i = 0, at = 0; i < hold->n_lines; i++) {
        if (promise_wanted(hold->lines[i])) {
            keys[at] = hash64(slice_from_string(hold->lines[i]->sku_id),
                              service->map->hash_seed);
            promises->lines[at++] = hold->lines[i];
        }
    }
    (void)scatter_group(&promises->scatter, SHARD_MAP_SKU, keys, count, promises_fill,
                        promises);
    scatter_run(&promises->scatter, promises_answered);
}
