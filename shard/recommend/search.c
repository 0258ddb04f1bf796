/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/search.h"

#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/recommend/search_private.h"

enum {
    SIM_MAX = 113,       /* the sum of the weights of all positions, whichever kind */
    PREFETCH_CHUNKS = 4, /* buckets ahead */
    PREFETCH_ENTRIES = 2,
    SCRATCH_BYTES =
        48 << 10, /* on the stack, which stays in the cache between searches */
};

/* The list heads of a bucket, being merged newest first. */
struct cursor {
    struct posting_cursor at; /* the newest not yet taken */
    uint32_t item;            /* query item */
};

void recommend_query_items(const struct recommend_query *query,
                           struct recommend_items *out_items)
{
    /* 40 exp(-pos / 2.4) */
    static const uint32_t decayed[RECOMMEND_CLICKS_MAX] = {40, 26, 17, 11, 8, 5, 3, 2, 1};
    uint32_t length =
        query->click_count < query->clicks_max ? query->click_count : query->clicks_max;
    *out_items = (struct recommend_items){0};
    for (uint32_t pos = 0; pos < length; pos++) {
        uint64_t sku_hash = query->clicks[query->click_count - 1 - pos];
        uint32_t i = 0;
        while (i < out_items->count && out_items->sku_hash[i] != sku_hash) {
            i++;
        }
        if (i == out_items->count) {
            out_items->sku_hash[i] = sku_hash;
            out_items->weight[i] = query->positional ? decayed[pos] : length - pos;
            out_items->position[i] = pos;
            out_items->count++;
        }
    }
}

enum status recommend_query_check(const struct recommend_query *query)
{
    bool power_of_two = query->bucket_count > 0 &&
                        query->bucket_count <= EVIDENCE_BUCKETS_MAX &&
                        (query->bucket_count & (query->bucket_count - 1)) == 0;
    if (!power_of_two || query->clicks_max < 1 ||
        query->clicks_max > RECOMMEND_CLICKS_MAX || query->candidates < 1 ||
        query->candidates > RECOMMEND_SESSIONS_MAX || query->neighbours < 1 ||
        query->neighbours > RECOMMEND_SESSIONS_MAX) {
        return STATUS_INVALID;
    }
    if (query->bucket_count < 64 && query->buckets >> query->bucket_count != 0) {
        return STATUS_INVALID;
    }
    return STATUS_OK;
}

static bool search_excludes(const struct search *search, uint32_t session)
{
    const struct session_record *record = session_pool_at(search->pool, session);
    const struct recommend_query *query = search->query;
    if (query->exclude_session != 0 && record->session_hash == query->exclude_session) {
        return true;
    }
    return query->exclude_customer && record->customer.high == query->customer.high &&
           record->customer.low == query->customer.low;
}

/* Only the bucket of the asker can hold what is to be left out. */
static bool search_must_exclude(const struct search *search, uint32_t bucket)
{
    const struct recommend_query *query = search->query;
    if (query->exclude_session != 0) {
        return true;
    }
    return query->exclude_customer &&
           bucket == evidence_bucket(query->customer.high, query->bucket_count);
}

/* After lists were loaded: did a session come in since this version? */
static bool bucket_has_newer(const struct search *search)
{
    return atomic_load_explicit(&search->evidence->buckets[search->bucket].newest_birth,
                                memory_order_relaxed) > search->version;
}

static bool cursor_visible(const struct search *search, const struct cursor *cursor)
{
    return session_visible(session_pool_at(search->pool, cursor->at.next->session),
                           search->version);
}

/* Passes what is not seen; false when nothing is left. */
static bool cursor_sift(const struct search *search, struct cursor *cursor)
{
    while (!cursor_visible(search, cursor)) {
        if (!posting_cursor_step(&cursor->at)) {
            return false;
        }
    }
    return true;
}

static bool cursor_step(struct search *search, struct cursor *cursor)
{
    if (--cursor->at.next == cursor->at.end) {
        cursor->at.next++;
        if (!posting_cursor_step(&cursor->at)) {
            return false;
        }
        search->mixed = search->mixed || bucket_has_newer(search);
    }
    return !search->mixed || cursor_sift(search, cursor);
}

static uint32_t cursors_open(struct search *search,
                             struct cursor cursors[RECOMMEND_CLICKS_MAX])
{
    const struct evidence_bucket_state *bucket =
        &search->evidence->buckets[search->bucket];
    uint32_t count = 0, kept = 0;
    /* The dead first: if there were none, those of this version are in no list loaded
     * from here on. */
    search->mixed = atomic_load_explicit(&bucket->buried, memory_order_acquire) > 0;
    for (uint32_t i = 0; i < search->items->count; i++) {
        cursors[count].item = i;
        count += search->item[i] != NULL &&
                 posting_cursor_open(&cursors[count].at,
                                     postings_head(&search->item[i]->postings),
                                     search->bucket);
    }
    search->mixed = search->mixed || bucket_has_newer(search);
    for (uint32_t i = 0; search->mixed && i < count; i++) {
        if (cursor_sift(search, &cursors[i])) {
            cursors[kept++] = cursors[i];
        }
    }
    return search->mixed ? kept : count;
}

static const struct posting *cursors_newest(const struct search *search,
                                            const struct cursor *cursors, uint32_t count)
{
    const struct posting *newest = cursors[0].at.next;
    for (uint32_t i = 1; i < count; i++) {
        const struct posting *next = cursors[i].at.next;
        if (next->session != newest->session &&
            posting_compare(search->pool, next, newest) > 0) {
            newest = next;
        }
    }
    return newest;
}

/* One list is left: no more merging. */
static uint32_t list_candidates(struct search *search, struct cursor *cursor,
                                bool exclude, uint32_t count)
{
    const struct candidate alike = {.mask = (uint16_t)(1u << cursor->item),
                                    .sim = (uint16_t)search->items->weight[cursor->item]};
    bool more = true;
    while (more && count < search->candidates_max) {
        uint32_t session = cursor->at.next->session;
        if (!exclude || !search_excludes(search, session)) {
            search->candidates[count] = alike;
            search->candidates[count++].session = session;
        }
        more = cursor_step(search, cursor);
    }
    return count;
}

/* The lists lie apart in memory: asks for those of later buckets early, the chunk first
 * and what is newest in it when the chunk is there. Only a hint: what changes meanwhile
 * costs a miss. */
static void bucket_prefetch(const struct search *search, uint32_t bucket)
{
    uint32_t bucket_count = search->query->bucket_count;
    for (uint32_t i = 0; i < search->items->count; i++) {
        const struct posting_head *head =
            search->item[i] != NULL ? postings_head(&search->item[i]->postings) : NULL;
        if (head == NULL || !head->is_table) {
            continue;
        }
        const struct posting_table *table = (const void *)head;
        if (bucket + PREFETCH_CHUNKS < bucket_count) {
            memory_prefetch(posting_table_newest(table, bucket + PREFETCH_CHUNKS));
        }
        if (bucket + PREFETCH_ENTRIES < bucket_count) {
            const struct posting_chunk *chunk =
                posting_table_newest(table, bucket + PREFETCH_ENTRIES);
            if (chunk != NULL) {
                memory_prefetch(posting_chunk_newest(chunk));
            }
        }
    }
}

/* The newest candidates_max sessions of the bucket that hold a query item. */
static uint32_t bucket_candidates(struct search *search, uint32_t bucket)
{
    struct cursor cursors[RECOMMEND_CLICKS_MAX];
    search->bucket = bucket;
    uint32_t open = cursors_open(search, cursors);
    bucket_prefetch(search, bucket);
    bool exclude = search_must_exclude(search, bucket);
    uint32_t count = 0;
    while (open > 1 && count < search->candidates_max) {
        uint32_t session = cursors_newest(search, cursors, open)->session;
        struct candidate candidate = {.session = session};
        uint32_t i = 0;
        while (i < open) {
            struct cursor *cursor = &cursors[i];
            if (cursor->at.next->session != session) {
                i++;
                continue;
            }
            candidate.mask |= (uint16_t)(1u << cursor->item);
            candidate.sim =
                (uint16_t)(candidate.sim + search->items->weight[cursor->item]);
            if (cursor_step(search, cursor)) {
                i++;
            } else {
                *cursor = cursors[--open];
            }
        }
        if (!exclude || !search_excludes(search, session)) {
            search->candidates[count++] = candidate;
        }
    }
    return open == 1 ? list_candidates(search, &cursors[0], exclude, count) : count;
}

/* The neighbours_max highest sim; candidates come newest first, so ties fall to the
 * newer by taking the first. sim is small, so counting replaces sorting. */
static void bucket_neighbours(struct search *search, uint32_t count)
{
    uint32_t with_sim[SIM_MAX + 1] = {0};
    uint32_t least = 0, above = 0, ties;
    if (count > search->neighbours_max) {
        for (uint32_t i = 0; i < count; i++) {
            with_sim[search->candidates[i].sim]++;
            least = search->candidates[i].sim > least ? search->candidates[i].sim : least;
        }
        while (above + with_sim[least] <= search->neighbours_max) {
            above += with_sim[least--];
        }
        ties = search->neighbours_max - above;
    } else {
        ties = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct candidate *candidate = &search->candidates[i];
        bool tie = candidate->sim == least;
        if (candidate->sim > least || (tie && ties > 0)) {
            ties -= tie;
            search->neighbours[search->neighbour_count++] = *candidate;
            const struct session_record *record =
                session_pool_at(search->pool, candidate->session);
            memory_prefetch(&record->customer);
            memory_prefetch(record->items);
        }
    }
}

static void search_find_items(struct search *search)
{
    const struct item_index *index = &search->evidence->items;
    for (uint32_t i = 0; i < search->items->count; i++) {
        uint32_t item = item_index_find(index, search->items->sku_hash[i]);
        search->number[i] = item;
        search->item[i] = item != ITEM_NONE ? item_index_at(index, item) : NULL;
        if (search->item[i] != NULL) {
            memory_prefetch(postings_head(&search->item[i]->postings));
        }
    }
}

/* Where the lists of the search's first bucket begin; with `entries`, their newest postings. */
static void search_prefetch_lists(const struct search *search, bool entries)
{
    uint32_t bucket =
        search->buckets != 0 ? (uint32_t)__builtin_ctzll(search->buckets) : 0;
    for (uint32_t i = 0; i < search->items->count; i++) {
        const struct posting_head *head =
            search->item[i] != NULL ? postings_head(&search->item[i]->postings) : NULL;
        const struct posting_table *table = (const void *)head;
        const struct posting_block *block = (const void *)head;
        if (head != NULL && head->is_table) {
            memory_prefetch(entries ? (const void *)posting_table_newest(table, bucket)
                                    : (const void *)(uintptr_t)&table->newest[bucket]);
        } else if (head != NULL && !entries) {
            memory_prefetch(posting_block_ends(block));
        } else if (head != NULL) {
            uint32_t runs = (uint32_t)__builtin_popcountll(head->buckets);
            for (uint32_t run = 0; run < runs && run < PREFETCH_CHUNKS; run++) {
                memory_prefetch(&block->entries[posting_block_ends(block)[run] - 1]);
            }
        }
    }
}

/* Each shard has its own index of items, and each step from a hash to its postings misses the
 * cache. So all shards take one step before any takes the next. */
static void searches_find_items(struct search *searches, size_t count)
{
    const struct recommend_items *items = searches->items;
    for (size_t s = 0; s < count; s++) {
        for (uint32_t i = 0; i < items->count; i++) {
            item_index_prefetch_cell(&searches[s].evidence->items, items->sku_hash[i]);
        }
    }
    for (size_t s = 0; s < count; s++) {
        for (uint32_t i = 0; i < items->count; i++) {
            item_index_prefetch_row(&searches[s].evidence->items, items->sku_hash[i]);
        }
    }
    for (size_t s = 0; s < count; s++) {
        search_find_items(&searches[s]);
    }
    for (size_t s = 0; s < count; s++) {
        search_prefetch_lists(&searches[s], false);
    }
    for (size_t s = 0; s < count; s++) {
        search_prefetch_lists(&searches[s], true);
    }
}

static enum status searches_run(struct search *searches, size_t count,
                                struct recommend_partial *partial)
{
    struct arena *scratch = searches->scratch;
    size_t most =
        (size_t)searches->neighbours_max * (size_t)__builtin_popcountll(partial->buckets);
    struct candidate *candidates =
        arena_alloc(scratch, searches->candidates_max * sizeof *candidates);
    struct candidate *neighbours = arena_alloc(scratch, most * sizeof *neighbours);
    if (candidates == NULL || neighbours == NULL) {
        return STATUS_TOO_LARGE;
    }
    searches_find_items(searches, count);
    for (struct search *search = searches; search < searches + count; search++) {
        search->candidates = candidates;
        search->neighbours = neighbours;
        for (uint64_t left = search->buckets; left != 0; left &= left - 1) {
            bucket_neighbours(search,
                              bucket_candidates(search, (uint32_t)__builtin_ctzll(left)));
        }
        neighbours += search->neighbour_count;
    }
    return search_sum(searches, count, partial);
}

enum status recommend_search_shares(struct recommend_share *shares, size_t count,
                                    const struct recommend_query *query,
                                    struct arena *arena,
                                    struct recommend_partial *out_partial)
{
    struct search searches[EVIDENCE_BUCKETS_MAX];
    struct recommend_items items;
    struct arena scratch;
    uint8_t stack[SCRATCH_BYTES];
    uint32_t v = query->bucket_count;
    ASSERT(count > 0 && count <= EVIDENCE_BUCKETS_MAX);
    TRY(recommend_query_check(query));
    recommend_query_items(query, &items);
    struct recommend_partial partial = {
        .bucket_count = v, .related = recommend_query_columns(query, &items)};
    for (size_t s = 0; s < count; s++) {
        const struct evidence *evidence = shares[s].view->evidence;
        uint64_t buckets = shares[s].buckets & query->buckets;
        if (v != evidence->options.bucket_count || (buckets & partial.buckets) != 0) {
            return STATUS_INVALID;
        }
        partial.buckets |= buckets;
        searches[s] = (struct search){.evidence = evidence,
                                      .pool = &evidence->pool,
                                      .version = shares[s].view->pin.version,
                                      .query = query,
                                      .arena = arena,
                                      .scratch = &scratch,
                                      .items = &items,
                                      .buckets = buckets,
                                      .candidates_max = (query->candidates + v - 1) / v,
                                      .neighbours_max = (query->neighbours + v - 1) / v};
    }
    arena_init_scratch(&scratch, arena, stack, sizeof stack);
    enum status status = searches_run(searches, count, &partial);
    arena_close(&scratch);
    TRY(status);
    for (size_t s = 0; s < count; s++) {
        shares[s].item_count = searches[s].item_count;
    }
    *out_partial = partial;
    return STATUS_OK;
}

uint64_t recommend_search_work(const struct evidence *evidence,
                               const struct recommend_query *query)
{
    struct recommend_items items;
    uint64_t work = 0;
    if (recommend_query_check(query) != STATUS_OK) {
        return 0;
    }
    recommend_query_items(query, &items);
    for (uint32_t i = 0; i < items.count; i++) {
        uint64_t held = evidence_degree(evidence, items.sku_hash[i]);
        work += held < query->candidates ? held : query->candidates;
    }
    return work;
}

enum status recommend_search(const struct evidence *evidence,
                             const struct recommend_query *query, struct arena *arena,
                             struct recommend_partial *out_partial)
{
    /* The owner's thread needs no pin, and only reads through the view. */
    const struct evidence_view view = {.evidence = (struct evidence *)(uintptr_t)evidence,
                                       .pin.version = evidence_version(evidence)};
    return recommend_search_view(&view, query, arena, out_partial);
}

enum status recommend_search_view(const struct evidence_view *view,
                                  const struct recommend_query *query,
                                  struct arena *arena,
                                  struct recommend_partial *out_partial)
{
    struct recommend_share share = {.view = view, .buckets = query->buckets};
    return recommend_search_shares(&share, 1, query, arena, out_partial);
}
