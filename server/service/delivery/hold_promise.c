/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/delivery/hold_promise.h"

#include <string.h>

#include "proto/souk/internal/v1/delivery.pb-c.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/kit_date.h"
#include "server/service/call/service_private.h"
#include "shard/inventory/kit.h"

enum {
    /* A hold stays readable while the shard of one of its lines is down. */
    PROMISE_WAIT_US = 500000,
};

struct promises {
    struct scatter scatter;
    struct edge_one *one;
    Souk__V1__GetHoldResponse response;
    uint32_t *asked;        /* the lines of this round */
    struct kit_date *dates; /* by line; NULL if the caller does not see all of them */
    unsigned rounds;
    uint64_t deadline_us;
};

/* The date of the kit that the line is a part of, or NULL. */
static struct kit_date *promises_kit(const struct promises *promises, size_t line)
{
    const struct inventory_hold *hold = &promises->one->answer.inventory.holds[0];
    size_t kit = (size_t)hold->lines[line].kit_role - KIT_ROLE_PART;
    return promises->dates != NULL && kit < line ? &promises->dates[kit] : NULL;
}

static int64_t line_open(const Souk__V1__HoldLine *line)
{
    return line->granted - line->shipped - line->cancelled;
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
    REPLY_ARRAY(&memory, asked.lines, asked.n_lines);
    if (memory.failed) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < asked.n_lines; i++) {
        const uint32_t index = promises->asked[part->items[i]];
        const Souk__V1__HoldLine *line = promises->response.hold->lines[index];
        const struct kit_date *kit = promises_kit(promises, index);
        souk__internal__v1__promise_line__init(asked.lines[i]);
        asked.lines[i]->not_before_ms = kit != NULL ? kit->asked_ms : 0;
        asked.lines[i]->ready = line->backordered == 0 ? line_open(line) : 0;
        asked.lines[i]->sku_id =
            (ProtobufCBinaryData){strlen(line->sku_id), (uint8_t *)line->sku_id};
        asked.lines[i]->location_id = (ProtobufCBinaryData){strlen(line->location_id),
                                                            (uint8_t *)line->location_id};
    }
    part->deadline_us = promises->deadline_us;
    SHARD_QUERY(part, PROMISES, &asked);
    return STATUS_OK;
}

static bool promise_wanted(const Souk__V1__HoldLine *line)
{
    return line->backordered > 0 && line->location_id[0] != '\0';
}

static void promises_answered(struct scatter *scatter);

/* First of the lines that wait, and then of the parts of kits that may have a date. */
static void promises_ask(struct promises *promises)
{
    const Souk__V1__Hold *hold = promises->response.hold;
    uint64_t *keys = arena_alloc(promises->scatter.arena, hold->n_lines * sizeof *keys);
    uint32_t count = 0;
    for (uint32_t i = 0; i < hold->n_lines; i++) {
        const Souk__V1__HoldLine *line = hold->lines[i];
        const struct kit_date *kit = promises_kit(promises, i);
        if (promises->rounds == 0
                ? promise_wanted(line)
                : kit != NULL && kit->asked_ms != 0 && !kit->none &&
                      line->location_id[0] != '\0' && line_open(line) > 0) {
            keys[count] = hash64(slice_from_string(line->sku_id),
                                 promises->one->edge.service->map->hash_seed);
            promises->asked[count++] = i;
        }
    }
    (void)scatter_group(&promises->scatter, SHARD_MAP_SKU, keys, count, promises_fill,
                        promises);
    scatter_run(&promises->scatter, promises_answered);
}

static void promises_answered(struct scatter *scatter)
{
    struct promises *promises = CONTAINER_OF(scatter, struct promises, scatter);
    const Souk__V1__Hold *hold = promises->response.hold;
    struct reply reply = {.arena = scatter->arena};
    bool again = false;
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const Souk__Internal__V1__HoldPromises *told = part->response;
        for (size_t i = 0; i < part->item_count; i++) {
            const uint32_t index = promises->asked[part->items[i]];
            struct kit_date *kit = promises_kit(promises, index);
            int64_t promise_ms = part->status == STATUS_OK && i < told->n_lines
                                     ? told->lines[i]->promise_ms
                                     : 0;
            if (promises->rounds == 0) {
                hold->lines[index]->promise_time = reply_time(&reply, promise_ms);
            }
            if (kit != NULL) {
                kit_date_add(kit, promise_ms);
            }
        }
    }
    for (size_t i = 0; promises->dates != NULL && i < hold->n_lines; i++) {
        if (promises->dates[i].last_ms != 0) {
            hold->lines[i]->promise_time =
                reply_time(&reply, kit_date_agreed(&promises->dates[i]));
            again = kit_date_advance(&promises->dates[i]) || again;
        }
    }
    if (again && ++promises->rounds < KIT_DATE_ROUNDS_MAX) {
        promises_ask(promises);
    } else {
        edge_one_reply(promises->one, NULL, &promises->response.base);
    }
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
        edge_one_reply(one, NULL, &response->base);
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
    promises->asked = arena_alloc(arena, hold->n_lines * sizeof *promises->asked);
    if (hold->n_lines == one->answer.inventory.holds[0].line_count) {
        promises->dates = arena_zalloc(arena, hold->n_lines * sizeof *promises->dates);
    }
    promises_ask(promises);
}
