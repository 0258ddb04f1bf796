/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the variants of the SKU's product for likely_buyers.h, whatever their state. */
#include "server/service/call/service_private.h"
#include "server/service/recommend/likely_buyers.h"

enum {
    PAGE_SKUS = 200,
    VARIANTS_MAX = 20000,
};

static struct slice product_filter(struct slice product_id, struct arena *arena)
{
    static const char start[] = "product_id = \"";
    char *text = arena_alloc(arena, sizeof start + 2 * product_id.size);
    size_t size = sizeof start - 1;
    memcpy(text, start, size);
    for (size_t i = 0; i < product_id.size; i++) {
        if (product_id.data[i] == '"' || product_id.data[i] == '\\') {
            text[size++] = '\\';
        }
        text[size++] = (char)product_id.data[i];
    }
    text[size++] = '"';
    return slice_of(text, size);
}

static void variants_end(struct buyers_call *call)
{
    call->variants = hash_list_sort(call->variant_hashes, call->variants.count);
    likely_buyers_scan(call);
}

static void variants_answered(struct shard_request *asked);

static void variants_next(struct buyers_call *call)
{
    struct list_ask ask;
    if (!likely_buyers_page(call, PAGE_LIST_SKUS, SHARD_MAP_SKU, PAGE_SKUS, &ask)) {
        return;
    }
    call->asked.query = INVENTORY_READ(
        SKU_LIST,
        .filter = product_filter(call->stock->sku->product_id, call->step_arena),
        .page_size = ask.page_size, .page_token = ask.page_token);
    shard_request_send(&call->asked, variants_answered);
}

static void variants_take(void *user)
{
    struct buyers_call *call = user;
    const struct inventory_answer *page = &call->asked.answer.inventory;
    if (shard_request_met_split(&call->asked)) {
        variants_next(call);
        return;
    }
    if (call->asked.status != STATUS_OK) {
        call->done(call, call->asked.status);
        return;
    }
    for (uint32_t i = 0; i < page->sku_count && call->variants.count < VARIANTS_MAX;
         i++) {
        call->variant_hashes[call->variants.count++] =
            hash64(page->skus[i].sku_id, call->target.hash_seed);
    }
    likely_buyers_page_answered(call, page->sku_count, page->next_page_token);
    (call->walk.done ? variants_end : variants_next)(call);
}

static void variants_answered(struct shard_request *asked)
{
    struct buyers_call *call = CONTAINER_OF(asked, struct buyers_call, asked);
    edge_continue(&call->edge, true, variants_take, call);
}

void likely_buyers_read_variants(struct buyers_call *call)
{
    const struct slice product_id = call->stock->sku->product_id;
    call->variant_hashes =
        arena_alloc(arena_child(call->edge.arena, 0),
                    sizeof(uint64_t) * (product_id.size > 0 ? VARIANTS_MAX : 1));
    call->variant_hashes[call->variants.count++] = call->target.sku_hash;
    if (product_id.size == 0) {
        variants_end(call);
        return;
    }
    call->variant_hashes[call->variants.count++] =
        hash64(product_id, call->target.hash_seed);
    variants_next(call);
}
