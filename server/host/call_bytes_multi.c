/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A multi_read between nodes:
 *
 *     request   query | count | per part: shard, read index, SKU hashes, request bytes
 *     answer    per part: outcome, and if served: stamp, by_follower, item count or answer |
 *               the sum, if it is a search that served any part
 */
#include "server/host/call_bytes_private.h"
#include "server/host/multi_read.h"

WIRE_KNOWS(multi_part, 144); /* node_id stays on its node */

static void wire_part(struct wire *wire, struct multi_part *part)
{
    wire_u64(wire, &part->shard_id);
    wire_read_index(wire, &part->at);
    WIRE_LIST(wire, part->sku_hashes, part->sku_hash_count, wire_fixed);
    wire_slice(wire, &part->request);
}

void multi_encode_request(struct wire *wire, const struct shard_call *call)
{
    struct replica_query query = *call->query;
    multi_part_query(&(const struct multi_part){0}, &query);
    wire_query(wire, &query);
    encode_varint(wire->out, call->multi->part_count);
    for (uint32_t i = 0; i < call->multi->part_count; i++) {
        wire_part(wire, call->multi->parts[i]);
    }
}

enum status multi_decode_request(struct wire *wire, struct shard_call *call)
{
    struct replica_query *query = arena_zalloc(wire->arena, sizeof *query);
    struct multi_read *multi = arena_zalloc(wire->arena, sizeof *multi);
    if (query == NULL || multi == NULL) {
        return STATUS_TOO_LARGE;
    }
    wire_query(wire, query);
    uint32_t count = 0;
    wire_count(wire, &count, MULTI_PARTS_MAX);
    if (count == 0 || !multi_read_takes(query)) {
        return STATUS_CHECKSUM;
    }
    struct multi_part *parts = arena_zalloc(wire->arena, count * sizeof *parts);
    *multi =
        (struct multi_read){.step = MULTI_READ,
                            .parts = arena_alloc(wire->arena, count * sizeof(void *)),
                            .part_count = (uint32_t)count};
    if (parts == NULL || multi->parts == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        multi->parts[i] = &parts[i];
        wire_part(wire, &parts[i]);
    }
    multi_read_init_call(call, 0, query, multi);
    return STATUS_OK;
}

static void wire_part_answer(struct wire *wire, struct replica_query *query,
                             struct multi_part *part)
{
    struct replica_answer answer = {0};
    if (wire_writes(wire)) {
        multi_part_answer(part, query, &answer);
    }
    multi_part_query(part, query);
    wire_answer_of(wire, query, &answer);
    multi_part_keep(part, query, &answer);
}

void wire_multi_answer(struct wire *wire, const struct replica_query *query,
                       struct multi_read *multi)
{
    struct replica_query own = *query;
    bool served = false;
    for (uint32_t i = 0; i < multi->part_count; i++) {
        struct multi_part *part = multi->parts[i];
        WIRE_BOUNDED(wire, part->outcome, MULTI_SHED);
        if (part->outcome != MULTI_SERVED) {
            continue;
        }
        served = true;
        wire_stamp(wire, &part->stamp);
        wire_bool(wire, &part->stamp.by_follower);
        if (multi_read_sums(query)) {
            wire_u64(wire, &part->item_count);
        } else {
            wire_part_answer(wire, &own, part);
        }
    }
    if (served && query->kind == REPLICA_QUERY_SEARCH) {
        struct replica_answer sum = {.customer_found = multi->customer_found};
        wire_found(wire, query, &sum);
        multi->customer_found = sum.customer_found;
    } else if (served && query->kind == REPLICA_QUERY_SKU_SEARCH) {
        struct replica_answer sum = {.sku_found = multi->sku_found};
        wire_found(wire, query, &sum);
        multi->sku_found = sum.sku_found;
    }
}
