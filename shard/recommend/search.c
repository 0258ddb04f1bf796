/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/recommend/search.h"

#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/recommend/search_private.h"

enum {
    SIM_MAX = 113,      /* the sum of the weights of all positions, whichever kind */
    GROUP_BUCKETS = 16, /* whose lists are opened before the first is merged */
    LINE_BYTES = 64,
    LINE_POSTINGS = LINE_BYTES / sizeof(struct posting),
    SCRATCH_BYTES =
        128 << 10, /* on the stack, which stays in the cache between searches */
};

/* One query item's list in a bucket, being read newest first. */
struct cursor {
    struct posting_cursor at; /* the newest not yet taken */
    uint32_t share; /* of a candidate: its sim, and its mask in the upper half */
};

/* The lists of one bucket that have postings left. */
struct lists {
    struct search *search;
    uint32_t bucket;
    uint32_t count;
    bool mixed; /* they may hold what this version does not see */
    struct cursor cursors[RECOMMEND_CLICKS_MAX];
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

/* A posting has half of its session's hash, so the record is rarely read. Only the asker's
 * bucket can hold the customer's sessions. */
static inline bool lists_exclude(const struct lists *lists, struct posting posting)
{
    const struct recommend_query *query = lists->search->query;
    if (posting.tie != query->exclude_session >> 32 &&
        !(query->exclude_customer &&
          lists->bucket == evidence_bucket(query->customer.high, query->bucket_count))) {
        return false;
    }
    const struct session_record *record =
        session_pool_at(lists->search->pool, posting.session);
    if (query->exclude_session != 0 && record->session_hash == query->exclude_session) {
        return true;
    }
    return query->exclude_customer && record->customer.high == query->customer.high &&
           record->customer.low == query->customer.low;
}

/* After lists were loaded: did a session come in since this version? */
static bool lists_have_newer(const struct lists *lists)
{
    const struct search *search = lists->search;
    return atomic_load_explicit(&search->evidence->buckets[lists->bucket].newest_birth,
                                memory_order_relaxed) > search->version;
}

/* Moves from a chunk's end to the next chunk, and past what is not seen. False when nothing is
 * left. */
static bool cursor_settle(struct lists *lists, struct cursor *cursor)
{
    const struct search *search = lists->search;
    for (;; cursor->at.next--) {
        if (cursor->at.next == cursor->at.end) {
            if (!posting_cursor_older(&cursor->at)) {
                return false;
            }
            lists->mixed = lists->mixed || lists_have_newer(lists);
        }
        if (!lists->mixed ||
            session_visible(session_pool_at(search->pool, cursor->at.next->session),
                            search->version)) {
            return true;
        }
    }
}

/* Only a hint: what changes meanwhile costs a miss. */
static void search_prefetch_chunks(const struct search *search)
{
    for (uint32_t i = 0; i < search->items->count; i++) {
        const struct posting_head *head =
            search->item[i] != NULL ? postings_head(&search->item[i]->postings) : NULL;
        uint64_t left = head != NULL && head->is_table ? search->buckets : 0;
        for (; left != 0; left &= left - 1) {
            memory_prefetch(posting_table_newest((const void *)head,
                                                 (uint32_t)__builtin_ctzll(left)));
        }
    }
}

static void lists_open(struct lists *lists, struct search *search, uint32_t bucket)
{
    uint32_t count = 0, lines = search->candidates_max > 2 * LINE_POSTINGS ? 3 : 2;
    lists->search = search;
    lists->bucket = bucket;
    /* The dead first: if there were none, those of this version are in no list loaded
     * from here on. */
    lists->mixed = atomic_load_explicit(&search->evidence->buckets[bucket].buried,
                                        memory_order_acquire) > 0;
    for (uint32_t i = 0; i < search->items->count; i++) {
        struct cursor *cursor = &lists->cursors[count];
        if (search->item[i] == NULL ||
            !posting_cursor_open(&cursor->at, postings_head(&search->item[i]->postings),
                                 bucket)) {
            continue;
        }
        ptrdiff_t oldest = cursor->at.next - cursor->at.end - 1;
        for (ptrdiff_t back = 0; back < (ptrdiff_t)lines * LINE_POSTINGS;
             back += LINE_POSTINGS) {
            memory_prefetch(cursor->at.next - (back < oldest ? back : oldest));
        }
        cursor->share = search->items->weight[i] | 1u << (16 + i);
        count++;
    }
    lists->count = count;
    lists->mixed = lists->mixed || lists_have_newer(lists);
}

/* Which list is the newest is unpredictable, so only a tie between two sessions branches. */
static inline void posting_keep_newer(const struct session_pool *pool,
                                      struct posting *newest, const struct posting *other)
{
    uint32_t newer = 0u - (other->end_ms > newest->end_ms);
    uint64_t apart =
        (uint64_t)(other->end_ms ^ newest->end_ms) | (other->session == newest->session);
    if (__builtin_expect(apart == 0, 0)) {
        const struct posting kept = *newest;
        newer = 0u -
                (kept.session == SESSION_NONE || posting_compare(pool, other, &kept) > 0);
    }
    newest->end_ms = other->end_ms > newest->end_ms ? other->end_ms : newest->end_ms;
    newest->tie ^= (newest->tie ^ other->tie) & newer;
    newest->session ^= (newest->session ^ other->session) & newer;
}

/* Takes the session from the lists that begin with it, and returns the sum of their shares.
 * `posting` becomes the newest that is left. */
static inline __attribute__((always_inline)) uint32_t lists_take(struct lists *lists,
                                                                 struct posting *posting)
{
    const uint32_t session = posting->session;
    struct posting newest = {.end_ms = INT64_MIN, .session = SESSION_NONE};
    uint32_t shares = 0;
    for (struct cursor *cursor = lists->cursors + lists->count;
         cursor-- != lists->cursors;) {
        uint32_t holds = cursor->at.next->session == session;
        shares += cursor->share & (0u - holds);
        cursor->at.next -= holds;
        if (__builtin_expect(cursor->at.next == cursor->at.end || lists->mixed, 0) &&
            !cursor_settle(lists, cursor)) {
            *cursor = lists->cursors[--lists->count];
            continue;
        }
        posting_keep_newer(lists->search->pool, &newest, cursor->at.next);
    }
    *posting = newest;
    return shares;
}

/* The newest candidates_max sessions of the bucket that hold a query item. Once a single list is
 * left, its sessions tie, and no more than neighbours_max of them can be kept. */
static uint32_t lists_candidates(struct lists *lists)
{
    const struct search *search = lists->search;
    struct posting newest = {.session = SESSION_NONE};
    uint32_t count = 0, alike = 0;
    (void)lists_take(lists, &newest);
    while (lists->count > 0 && count < search->candidates_max &&
           alike < search->neighbours_max) {
        const struct posting taken = newest;
        bool single = lists->count == 1;
        uint32_t shares = lists_take(lists, &newest);
        if (!lists_exclude(lists, taken)) {
            search->candidates[count++] =
                (struct candidate){.session = taken.session,
                                   .sim = (uint16_t)shares,
                                   .mask = (uint16_t)(shares >> 16)};
            alike += single;
        }
    }
    return count;
}

/* The neighbours_max highest sim; candidates come newest first, so ties fall to the
 * newer by taking the first. sim is small, so counting replaces sorting. `with_sim` is all zero
 * before and after. */
static void bucket_neighbours(struct search *search, uint32_t count,
                              uint32_t with_sim[SIM_MAX + 1])
{
    const struct candidate *candidates = search->candidates;
    struct candidate *kept = search->neighbours + search->neighbour_count;
    uint32_t least = 0, ties = search->neighbours_max, kept_count = 0;
    if (count > search->neighbours_max) {
        uint64_t low = 0, high = 0; /* the sims that occur */
        for (uint32_t i = 0; i < count; i++) {
            uint32_t sim = candidates[i].sim;
            with_sim[sim]++;
            low |= (uint64_t)(sim < 64) << sim % 64;
            high |= (uint64_t)(sim >= 64) << sim % 64;
        }
        do {
            ties -= with_sim[least];
            least = high != 0 ? 127 - (uint32_t)__builtin_clzll(high)
                              : 63 - (uint32_t)__builtin_clzll(low);
            low &= ~((uint64_t)(least < 64) << least % 64);
            high &= ~((uint64_t)1 << least % 64);
        } while (with_sim[least] < ties);
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t tie = (candidates[i].sim == least) & (ties > 0);
        with_sim[candidates[i].sim] = 0;
        kept[kept_count] = candidates[i];
        kept_count += (candidates[i].sim > least) | tie;
        ties -= tie;
    }
    search->neighbour_count += kept_count;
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

/* Where the lists of the search's buckets are found. */
static void search_prefetch_lists(const struct search *search)
{
    enum {
        LINE_BUCKETS = LINE_BYTES / sizeof(struct posting_chunk *)
    };
    uint32_t first =
        search->buckets != 0 ? (uint32_t)__builtin_ctzll(search->buckets) : 0;
    uint32_t last = 63 - (uint32_t)__builtin_clzll(search->buckets | 1);
    for (uint32_t i = 0; i < search->items->count; i++) {
        const struct posting_head *head =
            search->item[i] != NULL ? postings_head(&search->item[i]->postings) : NULL;
        const struct posting_table *table = (const void *)head;
        if (head != NULL && head->is_table) {
            for (uint32_t bucket = first; bucket < last; bucket += LINE_BUCKETS) {
                memory_prefetch((const void *)(uintptr_t)&table->newest[bucket]);
            }
            memory_prefetch((const void *)(uintptr_t)&table->newest[last]);
        } else if (head != NULL) {
            const uint16_t *ends = posting_block_ends((const void *)head);
            memory_prefetch(ends);
            memory_prefetch(ends + (head->count < last ? head->count : last));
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
        search_prefetch_lists(&searches[s]);
    }
    for (size_t s = 0; s < count; s++) {
        search_prefetch_chunks(&searches[s]);
    }
}

static void search_prefetch_neighbours(const struct search *search)
{
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        const struct session_record *record =
            session_pool_at(search->pool, search->neighbours[i].session);
        memory_prefetch(&record->customer);
        memory_prefetch((const char *)&record->customer + LINE_BYTES - 1);
    }
}

/* Prefetches come in long runs. One that misses the TLB stalls the instructions behind it, so
 * misses overlap with each other far better than with work. */
static void searches_find_neighbours(struct search *searches, size_t count)
{
    struct lists group[GROUP_BUCKETS];
    uint32_t with_sim[SIM_MAX + 1] = {0};
    struct search *search = searches;
    uint64_t left = search->buckets;
    while (search < searches + count) {
        uint32_t opened = 0;
        while (opened < GROUP_BUCKETS && search < searches + count) {
            if (left != 0) {
                lists_open(&group[opened++], search, (uint32_t)__builtin_ctzll(left));
                left &= left - 1;
            } else if (++search < searches + count) {
                left = search->buckets;
            }
        }
        for (struct lists *lists = group; lists < group + opened; lists++) {
            bucket_neighbours(lists->search, lists_candidates(lists), with_sim);
        }
    }
    for (size_t s = 0; s < count; s++) {
        search_prefetch_neighbours(&searches[s]);
    }
}

static enum status searches_run(struct search *searches, size_t count,
                                enum search_kernel kernel,
                                struct recommend_partial *partial)
{
    struct arena *scratch = searches->scratch;
    size_t most =
        (size_t)searches->neighbours_max * (size_t)__builtin_popcountll(partial->buckets);
    struct candidate *candidates =
        arena_alloc(scratch, searches->candidates_max * sizeof *candidates);
    /* bucket_neighbours writes one more than it keeps. */
    struct candidate *neighbours = arena_alloc(scratch, (most + 1) * sizeof *neighbours);
    if (candidates == NULL || neighbours == NULL) {
        return STATUS_TOO_LARGE;
    }
    searches_find_items(searches, count);
    for (struct search *search = searches; search < searches + count; search++) {
        search->candidates = candidates;
        search->neighbours = neighbours;
        neighbours +=
            search->neighbours_max * (size_t)__builtin_popcountll(search->buckets);
    }
    searches_find_neighbours(searches, count);
    return search_sum(searches, count, kernel, partial);
}

enum status search_shares(struct recommend_share *shares, size_t count,
                          const struct recommend_query *query, enum search_kernel kernel,
                          struct arena *arena, struct recommend_partial *out_partial)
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
    enum status status = searches_run(searches, count, kernel, &partial);
    arena_close(&scratch);
    TRY(status);
    for (size_t s = 0; s < count; s++) {
        shares[s].item_count = searches[s].item_count;
    }
    *out_partial = partial;
    return STATUS_OK;
}

enum status recommend_search_shares(struct recommend_share *shares, size_t count,
                                    const struct recommend_query *query,
                                    struct arena *arena,
                                    struct recommend_partial *out_partial)
{
    return search_shares(shares, count, query, search_kernel_best(), arena, out_partial);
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
