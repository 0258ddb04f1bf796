/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/trigger/trigger_items.h"

#include "server/service/call/kit_read.h"
#include "server/service/call/service_private.h"
#include "shard/base/feature_level.h"
#include "shard/inventory/checkout.h"

enum {
    BATCH_DIVISOR = 4, /* after a response that was too large */
};

_Static_assert((int)TRIGGER_SCAN_SKUS_MAX <= INVENTORY_QUERY_IDS_MAX,
               "one read per shard");

/* Which item a part asks for at this place. */
static uint32_t items_index(const struct trigger_items *read,
                            const struct shard_request *part, uint32_t place)
{
    return read->asked[read->next + part->items[place]];
}

static enum status items_fill(struct shard_request *part, void *user)
{
    const struct trigger_items *read = user;
    struct inventory_query *query = &part->query.inventory;
    part->query = (struct replica_query){.kind = REPLICA_QUERY_INVENTORY};
    if (read->levels) {
        struct slice *ids = arena_alloc(part->arena, part->item_count * sizeof *ids);
        for (uint32_t i = 0; i < part->item_count; i++) {
            ids[i] = read->items[items_index(read, part, i)].sku->sku_id;
        }
        *query = (struct inventory_query){.kind = INVENTORY_QUERY_LEVEL_BATCH,
                                          .sku_ids = ids,
                                          .sku_count = part->item_count};
        return STATUS_OK;
    }
    uint64_t *hashes = arena_alloc(part->arena, part->item_count * sizeof *hashes);
    for (uint32_t i = 0; i < part->item_count; i++) {
        hashes[i] = read->hashes[items_index(read, part, i)];
    }
    *query = (struct inventory_query){.kind = INVENTORY_QUERY_AVAILABILITY,
                                      .brief = !read->attributes,
                                      .sku_hashes = hashes,
                                      .sku_hash_count = part->item_count};
    return STATUS_OK;
}

static void items_take_stock(struct trigger_items *read, const struct shard_request *part)
{
    const struct inventory_answer *answer = &part->answer.inventory;
    bool known =
        part->status == STATUS_OK && answer->availability_count == part->item_count;
    for (uint32_t i = 0; known && i < part->item_count; i++) {
        const struct inventory_availability *one = &answer->availabilities[i];
        read->items[items_index(read, part, i)] = (struct trigger_item){
            .known = true,
            .sellable = one->sellable,
            .available = one->available,
            .expire_ms = one->expire_ms,
            .sku = one->sku,
            .hash = read->hashes[items_index(read, part, i)],
            .product_hash = one->sku != NULL && one->sku->product_id.size > 0
                                ? key_hash(one->sku->product_id, read->hash_seed)
                                : 0};
    }
}

/* Units that are available after all count as held: a hold has ended since the first pass. */
static bool level_is_held(const struct inventory_level *level)
{
    int64_t available = level->allotment_count > 0 ? level->common : level->available;
    return available > -level->buckets[STOCK_BUCKET_HELD];
}

static void items_take_levels(struct trigger_items *read,
                              const struct shard_request *part)
{
    const struct inventory_answer *answer = &part->answer.inventory;
    for (uint32_t i = 0; i < part->item_count; i++) {
        read->items[items_index(read, part, i)].known = part->status == STATUS_OK;
    }
    for (uint32_t n = 0; part->status == STATUS_OK && n < answer->level_count; n++) {
        const struct inventory_level *level = &answer->levels[n];
        for (uint32_t i = 0; level_is_held(level) && i < part->item_count; i++) {
            struct trigger_item *item = &read->items[items_index(read, part, i)];
            item->held |= slice_equal(item->sku->sku_id, level->sku_id);
        }
    }
}

static void items_ask(struct trigger_items *read);

static void items_got(struct scatter *scatter)
{
    struct trigger_items *read = CONTAINER_OF(scatter, struct trigger_items, scatter);
    enum status status = scatter_status(scatter);
    if (kit_read_stock(scatter, items_got)) {
        return;
    }
    if (status == STATUS_TOO_LARGE && read->batch > 1) {
        read->batch = (read->batch + BATCH_DIVISOR - 1) / BATCH_DIVISOR;
    } else {
        for (unsigned p = 0; p < scatter->part_count; p++) {
            (read->levels ? items_take_levels : items_take_stock)(read,
                                                                  scatter->parts[p]);
        }
        read->status = status != STATUS_OK ? status : read->status;
        read->next += read->batch;
    }
    items_ask(read);
}

static void items_begin_pass(struct trigger_items *read, bool levels)
{
    read->levels = levels;
    read->next = read->asked_count = 0;
    for (uint32_t i = 0; i < read->count; i++) {
        const struct trigger_item *item = &read->items[i];
        if (!levels || (read->reads_held[i] && !item->sellable && item->sku != NULL &&
                        item->sku->state == SKU_STATE_ACTIVE)) {
            read->asked[read->asked_count++] = i;
        }
    }
    read->batch = TRIGGER_SCAN_SKUS_MAX;
}

static void items_ask(struct trigger_items *read)
{
    if (read->next == read->asked_count && !read->levels) {
        items_begin_pass(read, true);
    }
    uint32_t left = read->asked_count - read->next;
    if (left == 0) {
        read->done(read);
        return;
    }
    read->batch = read->batch < left ? read->batch : left;
    uint64_t *keys = arena_alloc(read->scatter.arena, read->batch * sizeof *keys);
    for (uint32_t i = 0; i < read->batch; i++) {
        keys[i] = read->hashes[read->asked[read->next + i]];
    }
    (void)scatter_group(&read->scatter, SHARD_MAP_SKU, keys, read->batch, items_fill,
                        read);
    scatter_run(&read->scatter, items_got);
}

static void items_list(struct trigger_items *read, const struct trigger_subject *subject)
{
    for (uint32_t c = 0; c < subject->candidates.trigger_count; c++) {
        const struct trigger *candidate = &subject->candidates.triggers[c];
        for (uint32_t n = 0; n < candidate->sku_count; n++) {
            read->reads_held[read->count] = decision_reads_held(subject, candidate);
            read->hashes[read->count++] =
                key_hash(candidate->sku_ids[n], read->hash_seed);
        }
    }
    for (uint32_t i = 0; i < subject->dismissed_count; i++) {
        read->hashes[read->count++] = subject->dismissed[i];
    }
    for (uint32_t i = 0; i < subject->bought_count; i++) {
        read->hashes[read->count++] = subject->bought[i];
    }
    for (uint32_t i = 0; i < subject->paying_count; i++) {
        read->hashes[read->count++] = subject->paying[i];
    }
    read->attributes |= subject->restrictions.size > 0;
}

static void items_read_stock(struct trigger_items *read)
{
    const struct trigger_scan_page *page = read->page;
    struct arena *arena = read->scatter.arena;
    size_t room = 1;
    for (uint32_t i = 0; i < page->count; i++) {
        room += trigger_subject_sku_count(&page->subjects[i]);
    }
    read->items = arena_zalloc(arena, room * sizeof *read->items);
    read->hashes = arena_alloc(arena, room * sizeof *read->hashes);
    read->reads_held = arena_zalloc(arena, room * sizeof *read->reads_held);
    read->asked = arena_alloc(arena, room * sizeof *read->asked);
    read->count = 0;
    read->attributes = read->rules_read_attributes;
    for (uint32_t i = 0; i < page->count; i++) {
        items_list(read, &page->subjects[i]);
    }
    items_begin_pass(read, false);
    items_ask(read);
}

/* --- Open holds. Any SKU shard may coordinate one, so all are asked. ------------------------ */

static enum status items_fill_checkouts(struct shard_request *part, void *user)
{
    const struct trigger_scan_page *page = user;
    struct checkout people[CHECKOUT_PEOPLE_MAX];
    struct checkout_list list = {.people = people};
    for (; list.count < page->count && list.count < CHECKOUT_PEOPLE_MAX; list.count++) {
        const struct trigger_subject *subject = &page->subjects[list.count];
        people[list.count] = (struct checkout){.owner = subject->customer_id,
                                               .buyers = subject->buyers,
                                               .buyer_count = subject->buyer_count};
    }
    SHARD_QUERY(part, CHECKOUTS, &list);
    return part->status;
}

static void items_got_checkouts(struct scatter *scatter)
{
    struct trigger_items *read = CONTAINER_OF(scatter, struct trigger_items, scatter);
    for (uint32_t i = 0; i < read->page->count; i++) {
        struct trigger_subject *subject = &read->page->subjects[i];
        subject->paying =
            arena_alloc(scatter->arena, CHECKOUT_SKUS_MAX * sizeof *subject->paying);
        for (unsigned p = 0; p < scatter->part_count; p++) {
            const struct checkout_list *found = scatter->parts[p]->response;
            const bool known = scatter->parts[p]->status == STATUS_OK && i < found->count;
            for (uint32_t n = 0; known && n < found->people[i].sku_count &&
                                 subject->paying_count < CHECKOUT_SKUS_MAX;
                 n++) {
                subject->paying[subject->paying_count++] = found->people[i].sku_hashes[n];
            }
            subject->paying_unknown |=
                !known || subject->paying_count == CHECKOUT_SKUS_MAX;
        }
    }
    read->status = scatter_status(scatter);
    items_read_stock(read);
}

void trigger_items_read(struct trigger_items *read)
{
    read->status = STATUS_OK;
    if (read->page->count == 0 ||
        service_cluster_level(read->scatter.edge->service) < FEATURE_LEVEL_4) {
        items_read_stock(read);
        return;
    }
    (void)scatter_all(&read->scatter, SHARD_MAP_SKU, items_fill_checkouts, read->page);
    scatter_run(&read->scatter, items_got_checkouts);
}
