/* SPDX-License-Identifier: Apache-2.0 */
/* Everybody's events and profiles, customer by customer, a page at a time. */
#include <stdlib.h>
#include <string.h>

#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/customer/customer_private.h"
#include "shard/customer/persona_records.h"
#include "shard/storage/key.h"
#include "shard/storage/store.h"

/* In customer_place.before: the walk goes by key, and so meets actors that are only stored. */
#define READ_ALL_BY_KEY (UINT64_C(1) << 63)

enum {
    /* Customers looked at for one page: each may cost a search in the store. */
    READ_ALL_CUSTOMERS_MAX = 256,
    /* Bounds of one page of profiles; most rows are visitors, which have none. */
    READ_ALL_ROWS_MAX = 8192,
    READ_ALL_PROFILE_BYTES_MAX = 512 * 1024,
};

/* Customers go by the rank of their lower half, which outlasts the growing of the map. */
static bool customer_before(struct hash128 a, struct hash128 b)
{
    return a.low != b.low ? map_rank(a.low) < map_rank(b.low) : a.high < b.high;
}

/* The node after `last` in a map whose nodes have their actor at `offset`; NULL: there is none. */
static const struct map_node *actor_after(const struct map *map, size_t offset,
                                          struct hash128 last)
{
    uint64_t rank = map_rank(last.low);
    do {
        const struct map_node *found = NULL;
        struct hash128 id, found_id = {0};
        for (const struct map_node *node = map_chain(map, rank, &rank); node != NULL;
             node = node->next) {
            memcpy(&id, (const char *)node + offset, sizeof id);
            if (customer_before(last, id) &&
                (found == NULL || customer_before(id, found_id))) {
                found = node;
                found_id = id;
            }
        }
        if (found != NULL) {
            return found;
        }
    } while (rank != 0);
    return NULL;
}

const struct customer_row *customer_behind(const struct customer_shard *shard,
                                           struct hash128 last)
{
    return (const void *)actor_after(&shard->customers, offsetof(struct customer_row, id),
                                     last);
}

bool customer_next_persona(const struct customer_shard *shard, struct hash128 *actor)
{
    struct personas *personas = (struct personas *)(uintptr_t)&shard->personas;
    const struct persona_node *node;
    uint64_t fetched = map_rank(actor->low);
    do {
        fetched = personas_fetch_next(personas, fetched);
        node = (const void *)actor_after(&personas->nodes,
                                         offsetof(struct persona_node, actor), *actor);
    } while (fetched != 0 && personas->cold.failure == STATUS_OK &&
             (node == NULL || map_rank(node->actor.low) >= fetched));
    *actor = node != NULL ? node->actor : *actor;
    return node != NULL;
}

/* One page of customer_events. */
struct event_walk {
    const struct customer_shard *shard;
    bool identifies;
    uint32_t room;
    struct arena *arena;
    struct customer_events *out;
};

static enum status walk_name(const struct event_walk *walk, struct hash128 actor,
                             struct slice *out)
{
    struct actor_name name;
    struct customer_profile profile = {0};
    if (walk->identifies) {
        TRY(actor_name_of(walk->shard, actor, walk->arena, &name));
        return actor_name_pack(&name, walk->arena, out);
    }
    enum status status = customer_get(walk->shard, actor, walk->arena, &profile);
    *out = profile.customer_id;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Older events of one customer than the page's `next`, which moves on; its before is 0 behind the
 * last. */
static enum status events_of(const struct event_walk *walk, struct hash128 customer)
{
    struct customer_events *out = walk->out;
    struct customer_place *place = &out->next;
    struct customer_history history;
    struct slice name;
    const struct persona_node *node = persona_find(walk->shard, customer);
    if (walk->identifies ? !actor_is_listed(walk->shard, customer)
                         : node != NULL && node->is_copy) {
        *place = (struct customer_place){customer,
                                         0}; /* the other end of its link lists them */
        return STATUS_OK;
    }
    TRY(walk_name(walk, customer, &name));
    enum status status =
        customer_history(walk->shard, customer, place->before,
                         walk->room - out->event_count, walk->arena, &history);
    if (status == STATUS_NOT_FOUND) {
        history = (struct customer_history){0}; /* erased meanwhile */
    } else {
        TRY(status);
    }
    for (uint32_t i = 0; i < history.event_count; i++) {
        out->events[out->event_count] = history.events[i];
        out->customer_ids[out->event_count++] = name;
    }
    *place = (struct customer_place){customer, history.next_before};
    return STATUS_OK;
}

/* The actors with events in (after, through], perhaps repeated. */
struct actor_span {
    struct hash128 after;
    struct hash128 through;
    bool last; /* the shard ends with it */
    size_t wanted;
    struct hash128 *ids;
    size_t count;
    size_t capacity;
};

static int actor_compare(const void *left, const void *right)
{
    const struct hash128 *a = left, *b = right;
    if (a->high != b->high) {
        return a->high < b->high ? -1 : 1;
    }
    return a->low < b->low ? -1 : a->low > b->low;
}

static void actor_span_add(struct actor_span *span, struct hash128 id)
{
    if (actor_compare(&id, &span->after) > 0 && actor_compare(&id, &span->through) <= 0 &&
        (span->count == 0 || actor_compare(&id, &span->ids[span->count - 1]) != 0)) {
        MEMORY_APPEND(span->ids, span->count, span->capacity, id);
    }
}

/* Ends the span between two hashes, once it is long enough. */
static enum status actor_span_scan(const struct customer_shard *shard,
                                   struct actor_span *span)
{
    struct buffer start = {0}, end = {0};
    struct store_cursor *cursor = NULL;
    struct key_state key;
    uint64_t hash = 0;
    customer_key_bounds(shard, &start, &end);
    if (span->after.high >= shard->options.range.first) {
        buffer_clear(&start);
        row_key_events(&start, span->after, UINT64_MAX);
    }
    struct store_scan scan = {.start = buffer_slice(&start), .end = buffer_slice(&end)};
    enum status status = store_cursor_open(shard->options.store, &scan, &cursor);
    for (size_t rows = 0; status == STATUS_OK && cursor->valid && span->last; rows++) {
        if (!key_parse_state(cursor->key, &key)) {
            status = STATUS_CHECKSUM;
        } else if (key.hash != hash &&
                   (rows >= READ_ALL_ROWS_MAX || span->count >= span->wanted)) {
            span->through.high = hash;
            span->last = false;
        } else {
            hash = key.hash;
            if (key.kind == ROW_EVENTS && key.id.size == 16) {
                actor_span_add(span, (struct hash128){hash, load_be64(key.id.data)});
            }
            store_cursor_next(cursor);
        }
    }
    status = status == STATUS_OK ? cursor->status : status;
    store_cursor_close(cursor);
    buffer_close(&start);
    buffer_close(&end);
    return status;
}

/* Stored actors and those whose blocks are still in memory, in the order of their keys. */
static enum status actor_span_fill(const struct customer_shard *shard,
                                   struct actor_span *span)
{
    TRY(actor_span_scan(shard, span));
    for (struct list *node = shard->dirty.next; node != &shard->dirty;
         node = node->next) {
        actor_span_add(span, LIST_ENTRY(node, struct customer_row, dirty)->id);
    }
    for (struct list *node = shard->flying.next; node != &shard->flying;
         node = node->next) {
        actor_span_add(span, LIST_ENTRY(node, struct event_block, flying)->row->id);
    }
    if (span->count > 0) {
        qsort(span->ids, span->count, sizeof *span->ids, actor_compare);
    }
    return STATUS_OK;
}

enum status customer_actors(const struct customer_shard *shard, struct hash128 after,
                            uint32_t count, struct arena *arena,
                            struct customer_actors *out)
{
    struct actor_span span = {.after = after,
                              .through = {shard->options.range.last, UINT64_MAX},
                              .last = true,
                              .wanted = count};
    enum status status = actor_span_fill(shard, &span);
    struct hash128 *ids = arena_alloc(arena, (span.count + 1) * sizeof *ids);
    *out = (struct customer_actors){.ids = ids, .through = span.through};
    for (size_t i = 0; ids != NULL && i < span.count; i++) {
        if (i == 0 || actor_compare(&span.ids[i - 1], &span.ids[i]) != 0) {
            ids[out->count++] = span.ids[i];
        }
    }
    free(span.ids);
    return ids != NULL ? status : STATUS_TOO_LARGE;
}

static enum status events_by_key(const struct event_walk *walk)
{
    const struct customer_shard *shard = walk->shard;
    struct customer_events *out = walk->out;
    const uint32_t room = walk->room;
    struct customer_place *place = &out->next;
    struct actor_span span = {.after = place->customer,
                              .through = {UINT64_MAX, UINT64_MAX},
                              .last = true,
                              .wanted = READ_ALL_CUSTOMERS_MAX};
    size_t next = 0;
    /* A place of the shard's parent may be in the other half. */
    if (place->customer.high > shard->options.range.last) {
        out->complete = true;
        return STATUS_OK;
    }
    place->before = place->customer.high < shard->options.range.first ? 0 : place->before;
    if (place->before > 0) {
        TRY(events_of(walk, place->customer));
    }
    if (place->before > 0 || out->event_count == room) {
        return STATUS_OK;
    }
    enum status status = actor_span_fill(shard, &span);
    for (; status == STATUS_OK && next < span.count && out->event_count < room; next++) {
        if (actor_compare(&span.ids[next], &place->customer) != 0) {
            status = events_of(walk, span.ids[next]);
        }
    }
    if (next == span.count && place->before == 0) {
        place->customer = span.through;
        out->complete = span.last;
    }
    free(span.ids);
    return status;
}

/* Level 1, where all actors are in memory and another version may serve the next page. */
static enum status events_by_rank(const struct event_walk *walk)
{
    const struct customer_shard *shard = walk->shard;
    struct customer_events *out = walk->out;
    const uint32_t room = walk->room;
    const struct customer_row *row =
        out->next.before > 0 ? customer_find(shard, out->next.customer) : NULL;
    for (unsigned seen = 0; seen < READ_ALL_CUSTOMERS_MAX && out->event_count < room;
         seen++) {
        if (row == NULL || out->next.before == 0) {
            row = customer_behind(shard, out->next.customer);
            out->next.before = 0;
        }
        if (row == NULL) {
            out->complete = true;
            return STATUS_OK;
        }
        if (row->event_count > 0) {
            TRY(events_of(walk, row->id));
        } else {
            out->next = (struct customer_place){row->id, 0};
        }
    }
    return STATUS_OK;
}

enum status customer_events(const struct customer_shard *shard,
                            const struct customer_place *from, uint32_t count,
                            struct arena *arena, struct customer_events *out)
{
    uint32_t room = count < CUSTOMER_HISTORY_MAX ? count : CUSTOMER_HISTORY_MAX;
    const struct event_walk walk = {
        shard, (from->before & CUSTOMER_PLACE_IDENTIFIES) != 0, room, arena, out};
    *out = (struct customer_events){
        .next = {from->customer, from->before & ~CUSTOMER_PLACE_IDENTIFIES}};
    bool begins =
        from->customer.high == 0 && from->customer.low == 0 && out->next.before == 0;
    out->events = arena_alloc(arena, room * sizeof *out->events);
    out->customer_ids = arena_alloc(arena, room * sizeof *out->customer_ids);
    if (out->events == NULL || out->customer_ids == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (begins ? shard->feature_level < FEATURE_LEVEL_2
               : (from->before & READ_ALL_BY_KEY) == 0) {
        return customer_has_cold(shard) && !begins ? STATUS_BAD_TOKEN
                                                   : events_by_rank(&walk);
    }
    out->next.before &= ~READ_ALL_BY_KEY;
    enum status status = events_by_key(&walk);
    out->next.before |= READ_ALL_BY_KEY;
    return status;
}

enum status customer_profiles(const struct customer_shard *shard, struct hash128 after,
                              uint32_t count, struct arena *arena,
                              struct customer_profiles *out)
{
    uint32_t room = count < CUSTOMER_HISTORY_MAX ? count : CUSTOMER_HISTORY_MAX;
    size_t bytes = 0;
    if (customer_has_cold(shard) && room > READ_ALL_CUSTOMERS_MAX) {
        room = READ_ALL_CUSTOMERS_MAX;
    }
    *out = (struct customer_profiles){.last = after};
    out->profiles = arena_alloc(arena, (room + 1) * sizeof *out->profiles);
    if (out->profiles == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (unsigned seen = 0; seen < READ_ALL_ROWS_MAX && out->count < room &&
                            bytes < READ_ALL_PROFILE_BYTES_MAX;
         seen++) {
        const struct customer_row *row = customer_behind(shard, out->last);
        if (row == NULL) {
            out->complete = true;
            break;
        }
        out->last = row->id;
        if (row->profile != NULL) {
            uint64_t events;
            TRY(customer_event_count(shard, row->id, &events));
            out->profiles[out->count++] = (struct customer_stored_profile){
                slice_of(row->profile, row->profile_size), events, row->id};
            bytes += row->profile_size;
        }
    }
    return STATUS_OK;
}
