/* SPDX-License-Identifier: Apache-2.0 */
/* A bucket's ROW_PRIVACY without an id is its lease. The id of a change is be64(index) be64(sub). */
#include "shard/customer/privacy_feed.h"

#include <stdlib.h>

#include "shard/base/wire.h"
#include "shard/customer/customer_private.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

enum {
    PRIVACY_KEEP_MS = 24 * 3600 * 1000,
    PRIVACY_RENEW_MS = 3600 * 1000,
    PRIVACY_BUCKET_CHANGES_MAX = 8192,
    PRIVACY_PAGE_CHANGES = 500,
    PRIVACY_ID_BYTES = 16,
};

struct privacy_entry {
    struct list link;
    int64_t log_ms;
    struct journal_change change;
};

struct privacy_bucket {
    int64_t renewed_ms; /* 0: it has no lease */
    uint64_t floor;     /* it has every change from this log index on */
    struct list entries;
    uint32_t count;
};

struct privacy_feed {
    struct privacy_bucket buckets[SALE_BUCKETS];
    struct store_batch staged;
    bool used;
    uint64_t index; /* of the entry whose changes `next_sub` counts */
    uint32_t next_sub;
};

static struct privacy_entry *privacy_entry_of(const struct list *link)
{
    return LIST_ENTRY(WIRE_MUTABLE(link), struct privacy_entry, link);
}

struct privacy_feed *privacy_feed_new(void)
{
    struct privacy_feed *feed = memory_zalloc(sizeof *feed);
    for (unsigned b = 0; b < SALE_BUCKETS; b++) {
        list_init(&feed->buckets[b].entries);
    }
    store_batch_init(&feed->staged);
    return feed;
}

void privacy_feed_free(struct privacy_feed *feed)
{
    for (unsigned b = 0; b < SALE_BUCKETS; b++) {
        while (!list_empty(&feed->buckets[b].entries)) {
            free(privacy_entry_of(list_pop(&feed->buckets[b].entries)));
        }
    }
    store_batch_close(&feed->staged);
    free(feed);
}

/* --- The store ------------------------------------------------------------------------------- */

/* Describes the entry or, without one, the bucket's lease. */
static void privacy_row_wire(struct wire *wire, struct privacy_bucket *bucket,
                             struct privacy_entry *entry)
{
    wire_version(wire, ROW_VERSION, ROW_VERSION, ROW_VERSION);
    if (entry == NULL) {
        wire_i64(wire, &bucket->renewed_ms);
        wire_u64(wire, &bucket->floor);
        return;
    }
    wire_i64(wire, &entry->log_ms);
    WIRE_BYTE(wire, entry->change.kind);
    wire_hash(wire, &entry->change.id);
    wire_hash(wire, &entry->change.other);
    wire_u64(wire, &entry->change.number);
}

static void privacy_stage(struct privacy_feed *feed, uint64_t bucket,
                          struct privacy_entry *entry, bool exists)
{
    struct buffer key = {0}, value = {0};
    key_append_state(&key, &(struct key_state){.table = KEY_TABLE_CUSTOMER,
                                               .kind = ROW_PRIVACY,
                                               .hash = bucket << SALE_BUCKET_SHIFT});
    if (entry != NULL) {
        encode_be64(&key, entry->change.index);
        encode_be64(&key, entry->change.sub);
    }
    if (exists) {
        privacy_row_wire(WIRE_WRITER(&value), &feed->buckets[bucket], entry);
        store_batch_put(&feed->staged, buffer_slice(&key), buffer_slice(&value));
    } else {
        store_batch_delete(&feed->staged, buffer_slice(&key));
    }
    buffer_close(&key);
    buffer_close(&value);
}

static struct privacy_entry *privacy_append(struct privacy_bucket *bucket)
{
    struct privacy_entry *entry = memory_zalloc(sizeof *entry);
    list_append(&bucket->entries, &entry->link);
    bucket->count++;
    return entry;
}

void privacy_feed_collect(struct privacy_feed *feed, struct store_batch *batch)
{
    store_batch_append(batch, &feed->staged);
    store_batch_clear(&feed->staged);
}

enum status privacy_feed_load(struct privacy_feed *feed, const struct key_state *key,
                              struct slice value)
{
    struct privacy_bucket *bucket = &feed->buckets[key->hash >> SALE_BUCKET_SHIFT];
    struct privacy_entry *entry = NULL;
    struct wire *wire = WIRE_READER(value, NULL);
    if (key->id.size == PRIVACY_ID_BYTES) {
        entry = privacy_append(bucket);
        entry->change.index = load_be64(key->id.data);
        entry->change.sub = (uint32_t)load_be64(key->id.data + sizeof(uint64_t));
    }
    wire_require(wire, entry != NULL || key->id.size == 0);
    privacy_row_wire(wire, bucket, entry);
    feed->used = true;
    return wire_finish(wire);
}

uint64_t privacy_feed_bytes(const struct privacy_feed *feed)
{
    uint64_t count = 0;
    for (unsigned b = 0; feed->used && b < SALE_BUCKETS; b++) {
        count += feed->buckets[b].count;
    }
    return count * sizeof(struct privacy_entry);
}

uint64_t privacy_feed_digest(const struct privacy_feed *feed)
{
    uint64_t sum = 0;
    for (unsigned b = 0; b < SALE_BUCKETS; b++) {
        const struct privacy_bucket *bucket = &feed->buckets[b];
        sum += bucket->renewed_ms != 0
                   ? hash_mix(hash_mix(bucket->floor) + (uint64_t)bucket->renewed_ms + b)
                   : 0;
        for (const struct list *link = bucket->entries.next; link != &bucket->entries;
             link = link->next) {
            const struct journal_change *change = &privacy_entry_of(link)->change;
            sum += hash_mix(hash_mix(change->index + change->id.low) + change->other.low +
                            (change->number << 8) + change->kind);
        }
    }
    return sum;
}

/* --- Applying -------------------------------------------------------------------------------- */

static void privacy_drop_oldest(struct privacy_feed *feed, uint64_t b)
{
    struct privacy_bucket *bucket = &feed->buckets[b];
    struct privacy_entry *entry = privacy_entry_of(bucket->entries.next);
    list_remove(&entry->link);
    bucket->count--;
    bucket->floor = entry->change.index + 1;
    privacy_stage(feed, b, entry, false);
    privacy_stage(feed, b, NULL, true);
    free(entry);
}

void privacy_feed_renew(struct customer_shard *shard)
{
    struct privacy_feed *feed = shard->privacy;
    feed->used = true;
    for (uint64_t b = shard->options.range.first >> SALE_BUCKET_SHIFT;
         b <= shard->options.range.last >> SALE_BUCKET_SHIFT; b++) {
        struct privacy_bucket *bucket = &feed->buckets[b];
        bucket->floor = bucket->renewed_ms != 0 ? bucket->floor : shard->index + 1;
        bucket->renewed_ms = shard->log_ms;
        privacy_stage(feed, b, NULL, true);
    }
}

void privacy_feed_add(struct customer_shard *shard, struct journal_change change)
{
    struct privacy_feed *feed = shard->privacy;
    const uint64_t b = change.id.high >> SALE_BUCKET_SHIFT;
    if (feed->buckets[b].renewed_ms == 0) {
        return;
    }
    if (feed->buckets[b].count == PRIVACY_BUCKET_CHANGES_MAX) {
        privacy_drop_oldest(feed, b);
    }
    feed->next_sub = feed->index == shard->index ? feed->next_sub : 0;
    change.index = feed->index = shard->index;
    change.sub = feed->next_sub++;
    struct privacy_entry *entry = privacy_append(&feed->buckets[b]);
    entry->log_ms = shard->log_ms;
    entry->change = change;
    privacy_stage(feed, b, entry, true);
    shard->dirty_bytes += sizeof *entry;
}

void privacy_feed_expire(struct privacy_feed *feed, int64_t log_ms)
{
    const int64_t cutoff_ms = log_ms - PRIVACY_KEEP_MS;
    for (uint64_t b = 0; feed->used && b < SALE_BUCKETS; b++) {
        struct privacy_bucket *bucket = &feed->buckets[b];
        const bool lapsed =
            bucket->renewed_ms != 0 && bucket->renewed_ms < cutoff_ms - PRIVACY_RENEW_MS;
        while (bucket->count > 0 &&
               (lapsed || privacy_entry_of(bucket->entries.next)->log_ms < cutoff_ms)) {
            privacy_drop_oldest(feed, b);
        }
        if (lapsed) {
            bucket->renewed_ms = 0;
            privacy_stage(feed, b, NULL, false);
        }
    }
}

/* --- Reading --------------------------------------------------------------------------------- */

static bool privacy_precedes(const struct list *link, uint64_t index, uint32_t sub)
{
    const struct journal_change *change = &privacy_entry_of(link)->change;
    return change->index != index ? change->index < index : change->sub < sub;
}

/* Takes the oldest change at any of the cursors. NULL: they are all at their ends. */
static const struct journal_change *privacy_next(const struct privacy_feed *feed,
                                                 const struct list **cursors)
{
    const struct journal_change *oldest = NULL;
    unsigned chosen = 0;
    for (unsigned b = 0; b < SALE_BUCKETS; b++) {
        if (cursors[b] != &feed->buckets[b].entries &&
            (oldest == NULL ||
             privacy_precedes(cursors[b], oldest->index, oldest->sub))) {
            oldest = &privacy_entry_of(cursors[b])->change;
            chosen = b;
        }
    }
    cursors[chosen] = oldest != NULL ? cursors[chosen]->next : cursors[chosen];
    return oldest;
}

/* A withdrawal may have to create its actor, so it gets the id. False: the customer has been erased since. */
static bool privacy_add_id(const struct customer_shard *shard, struct arena *arena,
                           struct journal_change *change)
{
    if (change->kind == JOURNAL_VISITOR_WITHDRAWAL) {
        struct persona persona;
        persona_get(shard, change->id, &persona);
        change->body = arena_slice(arena, persona.id);
    } else if (change->kind == JOURNAL_WITHDRAWAL) {
        struct customer_profile profile;
        if (customer_get(shard, change->id, arena, &profile) != STATUS_OK) {
            return false;
        }
        change->body = profile.customer_id;
    }
    return true;
}

enum status privacy_feed_read(const struct customer_shard *shard, int64_t now_ms,
                              struct arena *arena, struct journal_page *page)
{
    const struct privacy_feed *feed = shard->privacy;
    const struct list *cursors[SALE_BUCKETS];
    page->last_hash = shard->options.range.last;
    for (uint64_t b = 0; b < SALE_BUCKETS; b++) {
        const struct privacy_bucket *bucket = &feed->buckets[b];
        cursors[b] = &bucket->entries;
        if (b < shard->options.range.first >> SALE_BUCKET_SHIFT ||
            b > page->last_hash >> SALE_BUCKET_SHIFT) {
            continue;
        }
        if (page->next_index != 0 &&
            (bucket->renewed_ms == 0 || page->next_index < bucket->floor)) {
            return STATUS_RESUME_POINT_COMPACTED;
        }
        page->needs_renewal = page->needs_renewal || bucket->renewed_ms == 0 ||
                              bucket->renewed_ms < now_ms - PRIVACY_RENEW_MS;
        while (
            page->next_index != 0 && cursors[b]->previous != &bucket->entries &&
            !privacy_precedes(cursors[b]->previous, page->next_index, page->next_sub)) {
            cursors[b] = cursors[b]->previous;
        }
        if (page->next_index == 0 && page->next_sub == UINT32_MAX) {
            cursors[b] = bucket->entries.next;
        }
    }
    page->changes = arena_alloc(arena, PRIVACY_PAGE_CHANGES * sizeof *page->changes);
    const struct journal_change *next = privacy_next(feed, cursors);
    for (unsigned read = 0; next != NULL && read < PRIVACY_PAGE_CHANGES; read++) {
        page->changes[page->change_count] = *next;
        page->change_count +=
            privacy_add_id(shard, arena, &page->changes[page->change_count]);
        next = privacy_next(feed, cursors);
    }
    page->next_index = next != NULL ? next->index : 0;
    page->next_sub = next != NULL ? next->sub : 0;
    return STATUS_OK;
}

/* --- Repeating ------------------------------------------------------------------------------- */

struct customer_command privacy_change_command(const struct journal_change *change,
                                               struct slice id)
{
    const bool deletes = change->kind == JOURNAL_PROFILE_DELETION;
    const uint8_t purposes = deletes ? 0 : (uint8_t)change->number;
    if (change->kind == JOURNAL_ERASURE) {
        return (struct customer_command){.kind = CUSTOMER_ERASE,
                                         .erased_ms = (int64_t)change->number,
                                         .erase.customer = change->id};
    }
    if (change->kind == JOURNAL_WITHDRAWAL) {
        return (struct customer_command){
            .kind = CUSTOMER_UPSERT,
            .upsert = customer_withdrawal(change->id, id, purposes)};
    }
    return (struct customer_command){.kind = CUSTOMER_PERSONA,
                                     .erased_ms = deletes ? (int64_t)change->number : 0,
                                     .persona = {.op = change->kind == JOURNAL_UNLINK
                                                           ? PERSONA_UNLINK
                                                       : deletes ? PERSONA_PROFILE_DELETE
                                                                 : PERSONA_CONSENT,
                                                 .actor = change->id,
                                                 .other = change->other,
                                                 .withdrawn = purposes,
                                                 .purposes = purposes,
                                                 .actor_id = id}};
}
