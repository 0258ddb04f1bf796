/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/facts_cache.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/customer/persona.h"

enum {
    CACHE_SLOTS = 65536,
    CACHE_BYTES_MAX = 24 * 1024 * 1024,
};

struct facts_cache {
    struct facts_entry **slots; /* NULL until first used */
    uint64_t bytes;
    uint64_t erasures;
    size_t readings;
};

static void *entry_append(uint8_t **tail, const void *data, size_t size)
{
    *tail += size;
    return size > 0 ? memcpy(*tail - size, data, size) : NULL;
}

struct facts_entry *facts_entry_new(const struct facts_entry *draft)
{
    const struct facts *facts = &draft->facts;
    size_t spend_bytes = facts->spend_count * sizeof *facts->spend;
    size_t year_bytes = facts->year_spend_count * sizeof *facts->year_spend;
    size_t sku_bytes = facts->sku_count * sizeof *facts->skus;
    size_t event_bytes = draft->event_count * sizeof *draft->events;
    size_t bytes = sizeof *draft + spend_bytes + year_bytes + sku_bytes + event_bytes;
    for (uint32_t i = 0; i < facts->sku_count; i++) {
        bytes += facts->skus[i].name.size;
    }
    for (uint32_t i = 0; i < draft->event_count; i++) {
        bytes += draft->events[i].sku_id.size;
    }
    for (const struct facts_list *list = facts->lists; list < facts->lists + FACTS_LISTS;
         list++) {
        for (uint32_t i = 0; i < list->count; i++) {
            bytes += sizeof *list->sku_ids + list->sku_ids[i].size;
        }
    }
    struct facts_entry *entry = memory_alloc(bytes);
    uint8_t *tail = (uint8_t *)(entry + 1);
    *entry = *draft;
    entry->bytes = bytes;
    entry->facts.profile = (struct customer_profile){0};
    entry->facts.spend = entry_append(&tail, facts->spend, spend_bytes);
    entry->facts.year_spend = entry_append(&tail, facts->year_spend, year_bytes);
    struct favourite *skus = entry_append(&tail, facts->skus, sku_bytes);
    struct activity_event *events = entry_append(&tail, draft->events, event_bytes);
    struct slice *lists[FACTS_LISTS];
    for (unsigned n = 0; n < FACTS_LISTS; n++) {
        lists[n] = entry_append(&tail, facts->lists[n].sku_ids,
                                facts->lists[n].count * sizeof(struct slice));
        entry->facts.lists[n].sku_ids = lists[n];
    }
    for (unsigned n = 0; n < FACTS_LISTS; n++) {
        for (uint32_t i = 0; lists[n] != NULL && i < facts->lists[n].count; i++) {
            lists[n][i].data = entry_append(&tail, lists[n][i].data, lists[n][i].size);
        }
    }
    for (uint32_t i = 0; skus != NULL && i < facts->sku_count; i++) {
        skus[i].name.data = entry_append(&tail, skus[i].name.data, skus[i].name.size);
    }
    for (uint32_t i = 0; events != NULL && i < draft->event_count; i++) {
        struct slice *id = &events[i].sku_id;
        id->data = entry_append(&tail, id->data, id->size);
    }
    entry->facts.skus = skus;
    entry->events = events;
    return entry;
}

struct facts_cache *facts_cache_new(void)
{
    return memory_zalloc(sizeof(struct facts_cache));
}

uint64_t facts_cache_ref(struct facts_cache *cache)
{
    cache->readings++;
    return cache->erasures;
}

void facts_cache_free(struct facts_cache *cache)
{
    if (cache == NULL || cache->readings-- > 0) {
        return;
    }
    for (size_t i = 0; cache->slots != NULL && i < CACHE_SLOTS; i++) {
        free(cache->slots[i]);
    }
    free((void *)cache->slots);
    free(cache);
}

uint64_t facts_cache_bytes(const struct facts_cache *cache)
{
    return cache->bytes;
}

void facts_cache_drop(struct facts_cache *cache, struct hash128 customer)
{
    struct facts_entry *entry =
        cache->slots != NULL ? cache->slots[customer.low % CACHE_SLOTS] : NULL;
    if (entry != NULL) {
        cache->slots[customer.low % CACHE_SLOTS] = NULL;
        cache->bytes -= entry->bytes;
        free(entry);
    }
}

void facts_cache_forget(struct facts_cache *cache, struct hash128 customer)
{
    cache->erasures++;
    facts_cache_drop(cache, customer);
}

void facts_cache_put(struct facts_cache *cache, struct facts_entry **entry,
                     uint64_t erasures)
{
    struct facts_entry *taken = *entry;
    *entry = NULL;
    if (cache->slots == NULL) {
        cache->slots = (struct facts_entry **)memory_zalloc(CACHE_SLOTS * sizeof(void *));
        cache->bytes = CACHE_SLOTS * sizeof(void *);
    }
    facts_cache_drop(cache, taken->customer);
    if (erasures != cache->erasures || cache->bytes + taken->bytes > CACHE_BYTES_MAX) {
        free(taken);
        return;
    }
    cache->slots[taken->customer.low % CACHE_SLOTS] = taken;
    cache->bytes += taken->bytes;
}

struct facts_entry *facts_cache_find(const struct facts_cache *cache,
                                     struct hash128 customer, uint32_t wants,
                                     struct customer_history_mark mark)
{
    struct facts_entry *entry =
        cache->slots != NULL ? cache->slots[customer.low % CACHE_SLOTS] : NULL;
    return entry != NULL && persona_same(entry->customer, customer) &&
                   entry->mark.base == mark.base && entry->mark.end <= mark.end &&
                   (wants & ~entry->wants) == 0
               ? entry
               : NULL;
}
