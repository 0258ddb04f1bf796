/* SPDX-License-Identifier: Apache-2.0 */
/* Interest in a kit is interest in each of its parts, which have the stock and the ledger. */
#include <stdlib.h>

#include "server/service/forecast/review_call.h"
#include "server/service/service_state.h"
#include "shard/base/working_memory.h"
#include "shard/inventory/kit.h"

static int interest_compare(const void *left, const void *right)
{
    const struct review_interest *a = left;
    const struct review_interest *b = right;
    return a->sku_hash != b->sku_hash
               ? (a->sku_hash < b->sku_hash ? -1 : 1)
               : (a->time_ms < b->time_ms) - (a->time_ms > b->time_ms);
}

static void kits_add_parts(struct review_call *call, struct slice kit, size_t begin,
                           size_t end)
{
    for (struct kit_part part; kit_next(&kit, &part);) {
        uint64_t hash = hash64(part.sku_id, call->edge.service->map->hash_seed);
        call->interests =
            review_reserve(call, call->interests, &call->interest_capacity,
                           call->interest_count + end - begin, sizeof *call->interests);
        for (size_t i = begin; i < end; i++) {
            struct review_interest *interest = &call->interests[call->interest_count++];
            *interest = call->interests[i];
            interest->sku_hash = hash;
            interest->units = (uint32_t)part.quantity;
        }
    }
}

static void kits_ask(struct review_call *call);

static void kits_take(void *user)
{
    struct review_call *call = user;
    struct review_kits *kits = &call->kits;
    const struct inventory_answer *answer = &call->request.answer.inventory;
    if (edge_failed(&call->edge, call->request.status)) {
        return;
    }
    for (uint32_t i = 0; i < call->request.query.inventory.sku_hash_count; i++) {
        const struct inventory_sku *sku =
            i < answer->availability_count ? answer->availabilities[i].sku : NULL;
        size_t begin = kits->next;
        while (kits->next < kits->end &&
               call->interests[kits->next].sku_hash == kits->hashes[i]) {
            kits->next++;
        }
        if (sku == NULL || sku->kit.size == 0 || sku->state != SKU_STATE_ACTIVE) {
            continue;
        }
        kits_add_parts(call, sku->kit, begin, kits->next);
        if (!working_memory_keeps(call->edge.rpc, call->edge.arena->used_bytes)) {
            edge_fail_status(&call->edge, STATUS_OVERLOADED);
            return;
        }
    }
    kits_ask(call);
}

static void kits_answered(struct shard_request *request)
{
    struct review_call *call = CONTAINER_OF(request, struct review_call, request);
    edge_continue(&call->edge, true, kits_take, call);
}

static void kits_ask(struct review_call *call)
{
    struct review_kits *kits = &call->kits;
    uint32_t count = 0;
    if (kits->next == kits->end) {
        if (call->interest_count > kits->end) {
            qsort(call->interests, call->interest_count, sizeof *call->interests,
                  interest_compare);
        }
        kits->done(call);
        return;
    }
    const struct shard_range *range = shard_map_owner(
        call->edge.service->map, SHARD_MAP_SKU, call->interests[kits->next].sku_hash);
    for (size_t i = kits->next; i < kits->end && count < REVIEW_KITS_ASKED_MAX &&
                                call->interests[i].sku_hash <= range->end - 1;
         i++) {
        if (count == 0 || kits->hashes[count - 1] != call->interests[i].sku_hash) {
            kits->hashes[count++] = call->interests[i].sku_hash;
        }
    }
    arena_reset(call->page_arena);
    /* By id, since half of a split shard would take the other half's SKUs for unknown. */
    shard_request_init(&call->request, &call->edge, to_shard(range->shard_id));
    call->request.arena = call->page_arena;
    call->request.query =
        INVENTORY_READ(AVAILABILITY, .sku_hashes = kits->hashes, .sku_hash_count = count,
                       .as_known = true, .brief = true);
    shard_request_send(&call->request, kits_answered);
}

void review_expand_kits(struct review_call *call, void (*done)(struct review_call *call))
{
    qsort(call->interests, call->interest_count, sizeof *call->interests,
          interest_compare);
    call->kits = (struct review_kits){.end = call->interest_count, .done = done};
    kits_ask(call);
}
