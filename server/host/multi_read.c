/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/multi_read.h"

#include "shard/base/assert.h"

bool multi_read_takes(const struct replica_query *query)
{
    if (query->kind == REPLICA_QUERY_MESSAGE) {
        return query_has_flag(query->message.method, QUERY_MULTI);
    }
    if (query->kind == REPLICA_QUERY_INVENTORY) {
        return query->inventory.kind == INVENTORY_QUERY_AVAILABILITY;
    }
    return multi_read_sums(query) || query->kind == REPLICA_QUERY_TOKENS;
}

void multi_read_init_call(struct shard_call *call, uint64_t node_id,
                          const struct replica_query *query, struct multi_read *multi)
{
    ASSERT(multi->part_count > 0 && multi->part_count <= MULTI_PARTS_MAX);
    shard_call_init_read(call, multi->parts[0]->shard_id, query, NULL);
    call->kind = SHARD_CALL_MULTI;
    call->at_node = node_id;
    call->multi = multi;
}

void multi_part_query(const struct multi_part *part, struct replica_query *query)
{
    if (query->kind == REPLICA_QUERY_INVENTORY) {
        query->inventory.sku_hashes = part->sku_hashes;
        query->inventory.sku_hash_count = part->sku_hash_count;
    } else if (query->kind == REPLICA_QUERY_TOKENS) {
        query->tokens =
            (struct replica_tokens_query){part->sku_hashes, part->sku_hash_count};
    } else if (query->kind == REPLICA_QUERY_MESSAGE) {
        query->message.request = part->request;
    }
}

void multi_part_keep(struct multi_part *part, const struct replica_query *query,
                     const struct replica_answer *answer)
{
    if (query->kind == REPLICA_QUERY_INVENTORY) {
        part->stock.items = answer->inventory.availabilities;
        part->stock.count = answer->inventory.availability_count;
        part->stock.missing = answer->inventory.missing;
        part->stock.missing_count = answer->inventory.missing_count;
    } else if (query->kind == REPLICA_QUERY_TOKENS) {
        part->tokens = answer->tokens;
    } else {
        part->response = answer->response;
    }
}

void multi_part_answer(const struct multi_part *part, const struct replica_query *query,
                       struct replica_answer *out)
{
    out->status = STATUS_OK;
    if (query->kind == REPLICA_QUERY_INVENTORY) {
        out->inventory.availabilities = part->stock.items;
        out->inventory.availability_count = part->stock.count;
        out->inventory.missing = part->stock.missing;
        out->inventory.missing_count = part->stock.missing_count;
    } else if (query->kind == REPLICA_QUERY_TOKENS) {
        out->tokens = part->tokens;
    } else {
        out->response = part->response;
    }
}

enum status multi_read_join(struct shard_call *call, const struct multi_read *pieces,
                            size_t count)
{
    const struct recommend_customer_found **customers =
        arena_alloc(call->arena, count * sizeof(void *));
    const struct recommend_sku_found **skus =
        arena_alloc(call->arena, count * sizeof(void *));
    size_t customer_count = 0, sku_count = 0;
    if (customers == NULL || skus == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < count; i++) {
        if (pieces[i].customer_found != NULL) {
            customers[customer_count++] = pieces[i].customer_found;
        } else if (pieces[i].sku_found != NULL) {
            skus[sku_count++] = pieces[i].sku_found;
        }
    }
    if (customer_count > 0) {
        struct recommend_customer_found *sum = arena_zalloc(call->arena, sizeof *sum);
        call->multi->customer_found = sum;
        return sum == NULL
                   ? STATUS_TOO_LARGE
                   : recommend_customer_found_merge(customers, customer_count,
                                                    call->query->customer_search->sources,
                                                    call->arena, sum);
    }
    if (sku_count > 0) {
        struct recommend_sku_found *sum = arena_zalloc(call->arena, sizeof *sum);
        call->multi->sku_found = sum;
        return sum == NULL
                   ? STATUS_TOO_LARGE
                   : recommend_sku_found_merge(skus, sku_count, call->query->sku_search,
                                               call->arena, sum);
    }
    return STATUS_OK;
}
