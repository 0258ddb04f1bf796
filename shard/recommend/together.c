/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/together.h"

#include "shard/base/slicing.h"
#include "shard/recommend/evidence_private.h"
#include "shard/recommend/histories_private.h"

enum {
    STEPS_PER_LOOK = 32, /* of a history, that cost as much as one look */
};

/* How far the counting has come. */
struct counting {
    uint64_t *counts;
    uint32_t pair;
    uint32_t bucket; /* of that pair */
    uint64_t looks;  /* that are left */
    uint64_t work;   /* of this slice, in looks */
    const struct slicing *slicing;
};

/* Pays for a pair at its first bucket. False: the looks are used up. */
static bool counting_affords(struct counting *counting, uint64_t degree)
{
    if (counting->bucket > 0) {
        return true;
    }
    if (degree > counting->looks) {
        counting->looks = 0;
        counting->counts[counting->pair] = TOGETHER_TOO_MANY;
        return false;
    }
    counting->looks -= degree;
    return true;
}

/* Never before a pair's first bucket, which it has paid for. */
static bool counting_stops(const struct counting *counting)
{
    return counting->bucket > 0 &&
           slicing_stops(counting->slicing, counting->work, TOGETHER_SLICE_LOOKS);
}

static bool numbers_have(const uint32_t *ascending, uint32_t count, uint32_t number)
{
    uint32_t low = 0;
    while (low < count) {
        uint32_t middle = low + (count - low) / 2;
        if (ascending[middle] == number) {
            return true;
        }
        if (ascending[middle] < number) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return false;
}

/* --- Sessions ------------------------------------------------------------------------ */

/* The sessions of `from` in one bucket that have `other` too. */
static uint64_t bucket_sessions(const struct evidence *evidence,
                                const struct evidence_item *from, uint32_t other,
                                uint64_t exclude_session, struct counting *counting)
{
    uint64_t version = evidence_version(evidence), count = 0;
    struct posting_cursor cursor;
    bool more =
        posting_cursor_open(&cursor, postings_head(&from->postings), counting->bucket);
    while (more) {
        const struct session_record *record =
            session_pool_at(&evidence->pool, cursor.next->session);
        count += session_visible(record, version) &&
                 record->session_hash != exclude_session &&
                 numbers_have(record->items, record->item_count, other);
        counting->work++;
        more = posting_cursor_step(&cursor);
    }
    return count;
}

/* False: the pair needs another slice. */
static bool count_sessions(const struct evidence *evidence,
                           const struct together_query *query,
                           const struct together_pair *pair, struct counting *counting)
{
    uint32_t from = item_index_find(&evidence->items, pair->related);
    uint32_t other = item_index_find(&evidence->items, pair->item);
    if (from == ITEM_NONE || other == ITEM_NONE) {
        return true;
    }
    if (item_index_at(&evidence->items, other)->degree <
        item_index_at(&evidence->items, from)->degree) {
        uint32_t swapped = from;
        from = other;
        other = swapped;
    }
    const struct evidence_item *row = item_index_at(&evidence->items, from);
    if (!counting_affords(counting, (uint64_t)row->degree)) {
        return true;
    }
    for (; counting->bucket < evidence->options.bucket_count; counting->bucket++) {
        if (counting_stops(counting)) {
            return false;
        }
        counting->counts[counting->pair] +=
            bucket_sessions(evidence, row, other, query->exclude_session, counting);
    }
    return true;
}

/* --- Customers ------------------------------------------------------------------------ */

/* As the directed walk counts (walk.h). */
static bool customer_then(const struct history_customer *customer, uint32_t related,
                          uint32_t item, uint32_t window)
{
    struct history_follow follow = history_follow_from(customer, related);
    while (history_follow_next(&follow)) {
        for (uint32_t i = follow.first; follow.since <= window && i < follow.end; i++) {
            if (history_step_item(customer->steps[i]) == item) {
                return true;
            }
        }
    }
    return false;
}

/* False: the pair needs another slice. */
static bool count_customers(const struct histories *histories,
                            const struct together_query *query,
                            const struct together_pair *pair, struct counting *counting)
{
    const struct history_item *related = histories_item_find(histories, pair->related);
    const struct history_item *item = histories_item_find(histories, pair->item);
    if (related == NULL || item == NULL) {
        return true;
    }
    const struct history_item *from = item->degree < related->degree ? item : related;
    const struct history_item *other = from == item ? related : item;
    bool directed = pair->kind == RECOMMEND_REASON_THEN_BOUGHT;
    if (!counting_affords(counting, (uint64_t)from->degree)) {
        return true;
    }
    for (; counting->bucket < histories->options.bucket_count; counting->bucket++) {
        if (counting_stops(counting)) {
            return false;
        }
        const struct history_list *list = histories_item_list(from, counting->bucket);
        for (uint32_t i = 0; list != NULL && i < list->count; i++) {
            const struct history_customer *customer = list->entries[i].customer;
            bool asker = query->exclude_customer &&
                         customer->id.high == query->customer.high &&
                         customer->id.low == query->customer.low;
            counting->work += 1 + (directed ? customer->step_count / STEPS_PER_LOOK : 0);
            counting->counts[counting->pair] +=
                !asker &&
                numbers_have(customer->items, customer->held_count, other->number) &&
                (!directed ||
                 customer_then(customer, related->number, item->number, query->window));
        }
    }
    return true;
}

enum status together_count(const struct evidence *evidence,
                           const struct histories *histories,
                           const struct together_query *query, struct slicing *slicing,
                           struct arena *arena, const uint64_t **out_counts)
{
    struct counting counting = {.looks = TOGETHER_LOOKS_MAX, .slicing = slicing};
    if (!slicing_resume(slicing, &counting, sizeof counting)) {
        counting.counts = arena_zalloc(arena, (query->pair_count + 1) * sizeof(uint64_t));
    }
    if (counting.counts == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (counting.work = 0; counting.pair < query->pair_count; counting.pair++) {
        const struct together_pair *pair = &query->pairs[counting.pair];
        counting.work += 2; /* its empty buckets */
        if (!(pair->kind == RECOMMEND_REASON_NEIGHBOURS
                  ? count_sessions(evidence, query, pair, &counting)
                  : count_customers(histories, query, pair, &counting))) {
            return slicing_pause(slicing, arena, &counting, sizeof counting);
        }
        counting.bucket = 0;
    }
    *out_counts = counting.counts;
    return STATUS_OK;
}
