/* SPDX-License-Identifier: Apache-2.0 */
/* Everybody's events and profiles, customer by customer, a page at a time. */
#include "shard/customer/customer_private.h"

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

/* The one behind `last`; NULL: there is none. */
static const struct customer_row *customer_behind(const struct customer_shard *shard,
                                                  struct hash128 last)
{
    uint64_t rank = map_rank(last.low);
    do {
        const struct customer_row *found = NULL;
        for (const struct map_node *node = map_chain(&shard->customers, rank, &rank);
             node != NULL; node = node->next) {
            const struct customer_row *row = (const void *)node;
            if (customer_before(last, row->id) &&
                (found == NULL || customer_before(row->id, found->id))) {
                found = row;
            }
        }
        if (found != NULL) {
            return found;
        }
    } while (rank != 0);
    return NULL;
}

/* Older events of one customer than `place`, which moves on; its before is 0 behind the
 * last. */
static enum status events_of(const struct customer_shard *shard,
                             const struct customer_row *row, uint32_t room,
                             struct arena *arena, struct customer_place *place,
                             struct customer_events *out)
{
    struct customer_history history;
    struct customer_profile profile = {0};
    uint64_t wanted = row->event_count < room ? row->event_count : room;
    enum status status = customer_get(shard, row->id, arena, &profile);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) {
        return status;
    }
    TRY(customer_history(shard, row->id, place->before, (uint32_t)wanted, arena,
                         &history));
    for (uint32_t i = 0; i < history.event_count; i++) {
        out->events[out->event_count] = history.events[i];
        out->customer_ids[out->event_count++] = profile.customer_id;
    }
    *place = (struct customer_place){row->id, history.next_before};
    return STATUS_OK;
}

enum status customer_events(const struct customer_shard *shard,
                            const struct customer_place *from, uint32_t count,
                            struct arena *arena, struct customer_events *out)
{
    const struct customer_row *row =
        from->before > 0 ? customer_find(shard, from->customer) : NULL;
    uint32_t room = count < CUSTOMER_HISTORY_MAX ? count : CUSTOMER_HISTORY_MAX;
    *out = (struct customer_events){.next = *from};
    out->events = arena_alloc(arena, room * sizeof *out->events);
    out->customer_ids = arena_alloc(arena, room * sizeof *out->customer_ids);
    if (out->events == NULL || out->customer_ids == NULL) {
        return STATUS_TOO_LARGE;
    }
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
            TRY(events_of(shard, row, room - out->event_count, arena, &out->next, out));
        } else {
            out->next = (struct customer_place){row->id, 0};
        }
    }
    return STATUS_OK;
}

enum status customer_profiles(const struct customer_shard *shard, struct hash128 after,
                              uint32_t count, struct arena *arena,
                              struct customer_profiles *out)
{
    uint32_t room = count < CUSTOMER_HISTORY_MAX ? count : CUSTOMER_HISTORY_MAX;
    size_t bytes = 0;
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
            out->profiles[out->count++] = (struct customer_stored_profile){
                slice_of(row->profile, row->profile_size), row->event_count};
            bytes += row->profile_size;
        }
    }
    return STATUS_OK;
}
