/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/facts.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/peek.h"
#include "shard/customer/persona.h"
#include "shard/insight/sku_places.h"

#define FACTS_OF_EVENTS (FACTS_ACTIVITY | FACTS_EXPECTED | FACTS_SKUS)

enum {
    WALK_EVENTS_MIN = 48,
    WALK_GROWTH = 8,
    CACHE_SLOTS = 65536,
    CACHE_BYTES_MAX = 24 * 1024 * 1024,
};

/* One allocation: the spend and the SKUs follow it or, with FACTS_DIGEST, the events. */
struct facts_entry {
    struct hash128 customer;
    struct customer_history_mark mark;
    uint32_t wants;
    size_t bytes;
    int64_t newest_ms; /* of the events */
    int64_t from_ms;   /* the summary holds in [from_ms, until_ms) */
    int64_t until_ms;
    struct facts facts;
};

struct facts_cache {
    struct facts_entry **slots; /* NULL until first used */
    uint64_t bytes;
};

/* --- From events to facts -------------------------------------------------------------- */

static struct activity_event facts_event(const struct customer_shard *shard,
                                         const struct customer_event *event,
                                         uint32_t order)
{
    struct activity_event taken = {.at_ms = event->occurred_ms,
                                   .sku_hash = event->sku_hash,
                                   .quantity = event->quantity > 0 ? event->quantity : 1,
                                   .price = event->price,
                                   .kind = event->kind,
                                   .order = order};
    if (event->sku_hash != 0) {
        (void)customer_sku_id(shard, event->sku_hash, &taken.sku_id);
    }
    return taken;
}

struct facts_walk {
    const struct customer_shard *shard;
    const struct facts_query *query;
    struct arena *arena; /* has no limit */
    struct activity_event *events;
    size_t count;
    size_t capacity;
    uint32_t left; /* that may still be read */
};

static bool facts_visit(void *context, const struct customer_event *event,
                        int64_t recorded_ms)
{
    struct facts_walk *walk = context;
    (void)recorded_ms;
    if (walk->count == walk->capacity) {
        walk->capacity = walk->count * WALK_GROWTH + WALK_EVENTS_MIN;
        walk->capacity =
            walk->capacity < FACTS_EVENTS_MAX ? walk->capacity : FACTS_EVENTS_MAX;
        struct activity_event *grown =
            arena_alloc(walk->arena, walk->capacity * sizeof *grown);
        walk->events = walk->count > 0
                           ? memcpy(grown, walk->events, walk->count * sizeof *grown)
                           : grown;
    }
    if (!walk->query->as_of || event->occurred_ms <= walk->query->now_ms) {
        walk->events[walk->count++] = facts_event(walk->shard, event, walk->left);
    }
    return --walk->left > 0;
}

/* Most recently recorded first. */
static enum status facts_history(const struct customer_shard *shard,
                                 const struct facts_query *query, struct arena *arena,
                                 struct activity_event **out_events, size_t *out_count)
{
    struct facts_walk walk = {
        .shard = shard, .query = query, .arena = arena, .left = FACTS_EVENTS_MAX};
    if (customer_peek(shard, query->customer).has_events) {
        TRY(customer_history_walk(shard, query->customer, facts_visit, &walk));
    }
    *out_events = walk.events;
    *out_count = walk.count;
    return STATUS_OK;
}

enum status facts_events(const struct customer_shard *shard,
                         const struct facts_query *query, struct arena *arena,
                         struct activity_event **out_events, size_t *out_count)
{
    TRY(facts_history(shard, query, arena, out_events, out_count));
    if (*out_count > 0) {
        activity_settle(*out_events, *out_count);
    }
    return STATUS_OK;
}

static void facts_summarize_skus(const struct activity_event *events, size_t count,
                                 struct arena *arena, struct facts *facts)
{
    struct favourite *skus = arena_alloc(arena, count * sizeof *skus);
    struct sku_places places;
    sku_places_init(&places, count);
    for (size_t i = 0; i < count; i++) {
        if (activity_is_purchase(&events[i])) {
            uint32_t known = places.count,
                     place = sku_places_add(&places, events[i].sku_hash);
            uint32_t before = place < known ? skus[place].purchases : 0;
            skus[place] = (struct favourite){events[i].sku_id, before + 1};
        }
    }
    facts->skus = skus;
    facts->sku_count = (uint32_t)favourite_best(skus, places.count, FACTS_SKUS_MAX);
    sku_places_close(&places);
}

void facts_summarize(const struct activity_event *events, size_t count,
                     const struct facts_query *query, struct arena *arena,
                     struct facts *facts)
{
    int64_t newest_ms = count > 0 ? events[count - 1].at_ms : 0;
    *facts = (struct facts){.profile = facts->profile, .events_read = (uint32_t)count};
    facts->now_ms = newest_ms > query->now_ms ? newest_ms : query->now_ms;
    facts->activity = activity_summarize(events, count, facts->now_ms);
    if (facts->activity.purchase_days == 0) {
        return;
    }
    const struct lifetime_history *history = &facts->activity.history;
    struct customer_money *spend =
        arena_alloc(arena, FACTS_CURRENCIES_MAX * sizeof *spend);
    struct customer_money total = {0};
    while (facts->spend_count < FACTS_CURRENCIES_MAX &&
           activity_next_spend(events, count, &total)) {
        spend[facts->spend_count++] = total;
    }
    facts->spend = spend;
    facts->churn_risk = lifetime_churn_risk(history, FACTS_HORIZON_DAYS);
    if (query->wants & FACTS_EXPECTED) {
        facts->expected_purchase_days = lifetime_purchases(history, FACTS_HORIZON_DAYS);
        facts->lifetime_purchase_days = lifetime_purchases(history, FACTS_LIFETIME_DAYS);
    }
    if (query->wants & FACTS_SKUS) {
        facts_summarize_skus(events, count, arena, facts);
    }
}

/* --- The cache ------------------------------------------------------------------------- */

struct facts_cache *facts_cache_new(void)
{
    return memory_zalloc(sizeof(struct facts_cache));
}

void facts_cache_free(struct facts_cache *cache)
{
    if (cache == NULL) {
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

void facts_cache_forget(struct facts_cache *cache, struct hash128 customer)
{
    struct facts_entry *entry =
        cache->slots != NULL ? cache->slots[customer.low % CACHE_SLOTS] : NULL;
    if (entry != NULL) {
        cache->slots[customer.low % CACHE_SLOTS] = NULL;
        cache->bytes -= entry->bytes;
        free(entry);
    }
}

/* A summary changes at midnight, and when an event leaves the funnel's window. */
static int64_t facts_until_ms(const struct activity_event *events, size_t count,
                              int64_t now_ms)
{
    int64_t midnight_ms = (now_ms / ACTIVITY_DAY_MS + 1) * ACTIVITY_DAY_MS;
    for (size_t i = 0; i < count; i++) {
        int64_t leaves_ms = events[i].at_ms + ACTIVITY_FUNNEL_WINDOW_MS + 1;
        if (leaves_ms > now_ms) {
            return leaves_ms < midnight_ms ? leaves_ms : midnight_ms;
        }
    }
    return midnight_ms;
}

/* A copy of the draft with room behind it; NULL if the cache is full. */
static struct facts_entry *facts_cache_add(struct facts_cache *cache,
                                           const struct facts_entry *draft,
                                           size_t tail_bytes)
{
    size_t bytes = sizeof *draft + tail_bytes;
    if (cache->slots == NULL) {
        cache->slots = (struct facts_entry **)memory_zalloc(CACHE_SLOTS * sizeof(void *));
        cache->bytes = CACHE_SLOTS * sizeof(void *);
    }
    facts_cache_forget(cache, draft->customer);
    if (cache->bytes + bytes > CACHE_BYTES_MAX) {
        return NULL;
    }
    struct facts_entry *entry = memory_alloc(bytes);
    *entry = *draft;
    entry->bytes = bytes;
    cache->slots[draft->customer.low % CACHE_SLOTS] = entry;
    cache->bytes += bytes;
    return entry;
}

static void facts_cache_put(struct facts_cache *cache, const struct facts_entry *draft)
{
    size_t spend_bytes = draft->facts.spend_count * sizeof *draft->facts.spend;
    size_t sku_bytes = draft->facts.sku_count * sizeof *draft->facts.skus;
    struct facts_entry *entry = facts_cache_add(cache, draft, spend_bytes + sku_bytes);
    if (entry == NULL) {
        return;
    }
    uint8_t *tail = (uint8_t *)(entry + 1);
    entry->facts.spend =
        spend_bytes ? memcpy(tail, draft->facts.spend, spend_bytes) : NULL;
    entry->facts.skus =
        sku_bytes ? memcpy(tail + spend_bytes, draft->facts.skus, sku_bytes) : NULL;
}

/* False if the event can change more than the funnel stage. */
static bool facts_entry_add(struct facts_entry *entry, const struct activity_event *event)
{
    if (event->kind == CUSTOMER_EVENT_PURCHASE || event->kind == CUSTOMER_EVENT_RETURN ||
        event->kind == CUSTOMER_EVENT_CART_REMOVE || event->at_ms < entry->newest_ms ||
        event->at_ms + ACTIVITY_FUNNEL_WINDOW_MS < entry->until_ms) {
        return false;
    }
    entry->newest_ms = event->at_ms;
    entry->facts.activity.stage = activity_advance(entry->facts.activity.stage, event);
    return true;
}

/* Most events are views and impressions between two requests: only those are read. */
static bool facts_entry_catch_up(const struct customer_shard *shard,
                                 struct facts_entry *entry, uint64_t end)
{
    struct customer_history page;
    struct arena scratch;
    uint64_t count = end - entry->mark.end;
    arena_init(&scratch, NULL, 0, 0);
    bool ok = entry->facts.events_read + count <= FACTS_EVENTS_MAX &&
              customer_history(shard, entry->customer, end, (uint32_t)count, &scratch,
                               &page) == STATUS_OK &&
              page.event_count == count;
    for (uint64_t i = count; ok && i-- > 0;) {
        const struct activity_event event = facts_event(shard, &page.events[i], 0);
        ok = facts_entry_add(entry, &event);
    }
    arena_close(&scratch);
    entry->mark.end = end;
    entry->facts.events_read += (uint32_t)count;
    return ok;
}

/* The actor's entry, if it has what is wanted and their history has only grown since. */
static struct facts_entry *facts_cache_find(const struct facts_cache *cache,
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

/* Borrows from the cache. */
static bool facts_cache_get(const struct customer_shard *shard, struct facts_cache *cache,
                            const struct facts_query *query,
                            struct customer_history_mark mark, struct facts *out)
{
    struct facts_entry *entry =
        facts_cache_find(cache, query->customer, query->wants & FACTS_OF_EVENTS, mark);
    if (entry == NULL) {
        return false;
    }
    uint64_t added = mark.end - entry->mark.end;
    if (added > 0 && !facts_entry_catch_up(shard, entry, mark.end)) {
        facts_cache_forget(cache, query->customer);
        return false;
    }
    int64_t now_ms = entry->newest_ms > query->now_ms ? entry->newest_ms : query->now_ms;
    *out = entry->facts;
    out->now_ms = now_ms;
    out->events_read = (uint32_t)added;
    return now_ms >= entry->from_ms && now_ms < entry->until_ms;
}

/* --- Digests --------------------------------------------------------------------------- */

static bool digest_keeps_all(enum customer_event_kind kind)
{
    return kind == CUSTOMER_EVENT_PURCHASE || kind == CUSTOMER_EVENT_RETURN ||
           kind == CUSTOMER_EVENT_CART_ADD || kind == CUSTOMER_EVENT_CART_REMOVE;
}

/* Keeps what concerns carts and purchases. Of the rest only the newest browsing can change the
 * funnel stage, and only the newest of the others the clock. */
static size_t digest_thin(struct activity_event *events, size_t count)
{
    size_t newest[2] = {count, count}, kept = 0;
    for (size_t i = 0; i < count; i++) {
        size_t *best =
            &newest[activity_advance(ACTIVITY_INACTIVE, &events[i]) == ACTIVITY_BROWSING];
        if (!digest_keeps_all(events[i].kind) &&
            (*best == count || events[i].at_ms > events[*best].at_ms)) {
            *best = i;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (digest_keeps_all(events[i].kind) || i == newest[0] || i == newest[1]) {
            events[kept++] = events[i];
        }
    }
    return kept;
}

/* The events since the entry was made, and then its own. */
static bool digest_catch_up(const struct customer_shard *shard,
                            const struct facts_entry *entry, uint64_t end,
                            struct arena *scratch, struct activity_event **out_events,
                            size_t *out_count)
{
    uint64_t added = end - entry->mark.end;
    size_t bytes = entry->bytes - sizeof *entry;
    struct customer_history page = {0};
    if (added > 0 && (entry->facts.events_read + added > FACTS_EVENTS_MAX ||
                      customer_history(shard, entry->customer, end, (uint32_t)added,
                                       scratch, &page) != STATUS_OK ||
                      page.event_count != added)) {
        return false;
    }
    struct activity_event *events = arena_alloc(scratch, added * sizeof *events + bytes);
    for (uint32_t i = 0; i < page.event_count; i++) {
        events[i] = facts_event(shard, &page.events[i], 0);
    }
    memcpy(events + added, entry + 1, bytes);
    *out_events = events;
    *out_count = added + bytes / sizeof *events;
    return true;
}

static enum status digest_events(const struct customer_shard *shard,
                                 struct facts_cache *cache,
                                 const struct facts_query *query, struct arena *scratch,
                                 struct facts_digest *digest, uint32_t *out_read)
{
    const struct customer_history_mark mark = customer_peek(shard, query->customer).mark;
    const struct facts_entry *old =
        cache != NULL ? facts_cache_find(cache, query->customer, FACTS_DIGEST, mark)
                      : NULL;
    struct facts_entry draft = {
        .customer = query->customer, .mark = mark, .wants = FACTS_DIGEST};
    struct activity_event *events;
    size_t count;
    if (old != NULL && digest_catch_up(shard, old, mark.end, scratch, &events, &count)) {
        *out_read = (uint32_t)(mark.end - old->mark.end);
        draft.facts.events_read = old->facts.events_read;
    } else {
        TRY(facts_history(shard, query, scratch, &events, &count));
        *out_read = (uint32_t)count;
    }
    draft.facts.events_read += *out_read;
    count = digest_thin(events, count);
    if (cache != NULL && *out_read > 0 && count > 0) {
        struct facts_entry *entry =
            facts_cache_add(cache, &draft, count * sizeof *events);
        if (entry != NULL) {
            memcpy(entry + 1, events, count * sizeof *events);
        }
    }
    digest->events = events;
    digest->event_count = (uint32_t)count;
    return STATUS_OK;
}

/* Sets all of the digest but its events. */
static enum status digest_links(struct slice row, struct arena *arena,
                                struct facts_digest *digest)
{
    struct persona persona;
    TRY(persona_decode(row, &persona));
    struct hash128 *links = arena_alloc(arena, (persona.link_count + 1) * sizeof *links);
    if (links == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = persona.link_count; i-- > 0;) {
        if (persona_link_active(&persona.links[i])) {
            links[digest->link_count++] = persona.links[i].visitor;
        }
    }
    digest->links = links;
    digest->owner = persona.owned ? persona.owner : (struct hash128){0};
    return STATUS_OK;
}

/* Sets facts->digest if the query calls for one. */
static enum status digest_read(const struct customer_shard *shard,
                               struct facts_cache *cache, const struct facts_query *query,
                               struct arena *arena, struct facts *facts)
{
    struct facts_digest digest = {0};
    struct arena scratch;
    bool always = (query->wants & FACTS_DIGEST) != 0;
    if (always || ((query->wants & FACTS_LINKED) && (query->wants & FACTS_OF_EVENTS))) {
        struct slice row = persona_row(shard, query->customer);
        TRY(row.size > 0 ? digest_links(row, arena, &digest) : STATUS_OK);
    }
    if (!always && digest.link_count == 0) {
        return STATUS_OK;
    }
    arena_init(&scratch, NULL, 0, 0);
    enum status status =
        digest_events(shard, cache, query, &scratch, &digest, &facts->events_read);
    if (status == STATUS_OK && digest.event_count > 0) {
        digest.events =
            arena_copy(arena, digest.events, digest.event_count * sizeof *digest.events);
        status = digest.events != NULL ? STATUS_OK : STATUS_TOO_LARGE;
    }
    arena_close(&scratch);
    TRY(status);
    facts->digest = arena_copy(arena, &digest, sizeof digest);
    return facts->digest != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

/* --- Reading --------------------------------------------------------------------------- */

static enum status facts_compute(const struct customer_shard *shard,
                                 struct facts_cache *cache,
                                 const struct facts_query *query,
                                 struct customer_history_mark mark, struct arena *scratch,
                                 struct facts *out)
{
    struct activity_event *events;
    size_t count;
    TRY(facts_events(shard, query, scratch, &events, &count));
    facts_summarize(events, count, query, scratch, out);
    if (cache != NULL && count > 0) {
        facts_cache_put(cache, &(const struct facts_entry){
                                   .customer = query->customer,
                                   .mark = mark,
                                   .wants = query->wants | FACTS_ACTIVITY,
                                   .newest_ms = events[count - 1].at_ms,
                                   .from_ms = out->now_ms,
                                   .until_ms = facts_until_ms(events, count, out->now_ms),
                                   .facts = *out});
    }
    return STATUS_OK;
}

/* Moves what is wanted into the arena. */
static enum status facts_keep(struct facts *facts, uint32_t wants, struct arena *arena)
{
    if ((wants & FACTS_EXPECTED) == 0) {
        facts->expected_purchase_days = facts->lifetime_purchase_days = 0;
    }
    facts->sku_count = wants & FACTS_SKUS ? facts->sku_count : 0;
    facts->spend =
        facts->spend_count == 0
            ? NULL
            : arena_copy(arena, facts->spend, facts->spend_count * sizeof *facts->spend);
    facts->skus =
        facts->sku_count == 0
            ? NULL
            : arena_copy(arena, facts->skus, facts->sku_count * sizeof *facts->skus);
    return (facts->spend_count > 0 && facts->spend == NULL) ||
                   (facts->sku_count > 0 && facts->skus == NULL)
               ? STATUS_TOO_LARGE
               : STATUS_OK;
}

enum status facts_read(const struct customer_shard *shard, struct facts_cache *cache,
                       const struct facts_query *query, struct arena *arena,
                       struct facts *out_facts)
{
    const struct customer_peek peek = customer_peek(shard, query->customer);
    struct facts facts = {.now_ms = query->now_ms};
    enum status status = STATUS_OK;
    if (peek.personalization_withdrawn) {
        *out_facts = (struct facts){.withdrawn = true};
        return STATUS_OK;
    }
    cache = query->as_of ? NULL : cache;
    TRY(digest_read(shard, cache, query, arena, &facts));
    if (facts.digest == NULL && (query->wants & FACTS_OF_EVENTS)) {
        struct arena scratch;
        arena_init(&scratch, NULL, 0, 0);
        if (cache == NULL || !facts_cache_get(shard, cache, query, peek.mark, &facts)) {
            status = facts_compute(shard, cache, query, peek.mark, &scratch, &facts);
        }
        status = status == STATUS_OK ? facts_keep(&facts, query->wants, arena) : status;
        arena_close(&scratch);
        TRY(status);
    }
    if (query->wants & FACTS_PROFILE) {
        status = customer_get(shard, query->customer, arena, &facts.profile);
        TRY(status == STATUS_NOT_FOUND ? STATUS_OK : status);
    }
    *out_facts = facts;
    return STATUS_OK;
}

enum status facts_merge(const struct facts_query *query,
                        const struct facts *const *linked, struct arena *arena,
                        struct facts *facts)
{
    const struct facts_digest *parts[1 + PERSONA_LINKS_MAX] = {facts->digest};
    size_t part_count = 1, count = facts->digest->event_count, at = 0;
    for (uint32_t i = 0; i < facts->digest->link_count; i++) {
        const struct facts_digest *part = linked[i]->digest;
        if (part != NULL && persona_same(part->owner, query->customer)) {
            parts[part_count++] = part;
            count += part->event_count;
        }
    }
    struct arena scratch;
    arena_init(&scratch, NULL, 0, 0);
    struct activity_event *events = arena_alloc(&scratch, (count + 1) * sizeof *events);
    /* At equal times the customer's own events count as the later ones, as in GetInsights. */
    for (size_t part = 0; part < part_count; part++) {
        for (uint32_t i = 0; i < parts[part]->event_count; i++, at++) {
            events[at] = parts[part]->events[i];
            events[at].order = (uint32_t)(count - at);
        }
    }
    activity_settle(events, count);
    facts_summarize(events, count, query, &scratch, facts);
    enum status status = facts_keep(facts, query->wants, arena);
    arena_close(&scratch);
    return status;
}
