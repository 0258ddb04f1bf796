/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/listing_kits.h"

#include "shard/inventory/kit.h"

enum {
    KITS_PARTS_READ_MAX = 1000,
};

enum status listing_kits_ask(struct listing_kits *kits,
                             const struct listing_replies *replies, struct stage_env *env)
{
    uint64_t *hashes;
    for (uint32_t p = 0; p < replies->count; p++) {
        kits->count += replies->pages[p].kit_count;
    }
    if (kits->count == 0) {
        return STATUS_OK;
    }
    TRY(STAGE_NEW(env, hashes, KITS_PARTS_READ_MAX));
    TRY(stage_allocated(
        kits->parts = arena_zalloc(env->arena, KITS_PARTS_READ_MAX * sizeof(void *))));
    TRY(hash_index_reserve(&kits->index, KITS_PARTS_READ_MAX, env->arena));
    for (uint32_t p = 0; p < replies->count; p++) {
        for (uint32_t i = 0; i < replies->pages[p].kit_count; i++) {
            struct slice rest = replies->pages[p].kits[i].parts;
            for (struct kit_part part;
                 kits->index.count < KITS_PARTS_READ_MAX && kit_next(&rest, &part);) {
                uint64_t hash = hash64(part.sku_id, env->plan->map->hash_seed);
                hashes[hash_index_number(&kits->index, hash)] = hash;
            }
        }
    }
    TRY(stage_ask_owners(env, RECOMMEND_RANK, hashes, kits->index.count, 0));
    for (uint32_t i = 0; i < env->round.count; i++) {
        env->round.asks[i].brief = true;
    }
    return STATUS_OK;
}

void listing_kits_reply(struct listing_kits *kits, const struct recommend_ask *ask,
                        const struct recommend_reply *reply)
{
    bool usable =
        reply->status == STATUS_OK && reply->availability_count == ask->sku_hash_count;
    for (uint32_t i = 0; usable && i < ask->sku_hash_count; i++) {
        kits->parts[ask->indexes[i]] = &reply->availabilities[i];
    }
}

static bool kit_is_sold_out(struct listing_kits *kits, struct slice rest,
                            const struct recommend_plan *plan)
{
    struct inventory_availability kit = {
        .sellable = true, .available = INT64_MAX, .best_available = INT64_MAX};
    for (struct kit_part part; kit_next(&rest, &part);) {
        uint32_t at;
        if (hash_index_find(&kits->index, hash64(part.sku_id, plan->map->hash_seed),
                            &at)) {
            kit_limit(&kit, kits->parts[at], part.quantity, plan->demand.quantity);
        } else {
            kits->incomplete = true;
        }
    }
    return !kit.sellable;
}

enum status listing_kits_sold_out(struct listing_kits *kits,
                                  const struct listing_replies *replies,
                                  const struct stage_env *env, struct hash_list *out_list)
{
    uint64_t *hashes;
    TRY(STAGE_NEW(env, hashes, kits->count));
    *out_list = (struct hash_list){hashes, 0};
    for (uint32_t p = 0; p < replies->count; p++) {
        const struct listing_page *page = &replies->pages[p];
        kits->incomplete |= page->approximate;
        for (uint32_t i = 0; i < page->kit_count; i++) {
            hashes[out_list->count] = page->kits[i].sku_hash;
            out_list->count += kit_is_sold_out(kits, page->kits[i].parts, env->plan);
        }
    }
    return STATUS_OK;
}
