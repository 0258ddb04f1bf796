/* SPDX-License-Identifier: Apache-2.0 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/hash_index.h"
#include "shard/base/memory.h"
#include "shard/base/slicing.h"
#include "shard/recommend/best.h"
#include "shard/recommend/content_private.h"
#include "shard/recommend/evidence.h"
#include "shard/recommend/shared.h"

enum {
    LOG_BITS = 16,
    TOKEN_CACHE_SIZE = 1024,
    SQUARE_CACHE_SIZE = 256,
    SEED_FILTER_SIZE = 4096,
    RARE_TOKENS_ALIKE = 2,
    SKU_PREFETCH_BYTES = 256,
    CACHE_LINE_BYTES = 64,
    NUMBERS_PREFETCHED = 24,
    SLICE_WORK = 32768, /* in tokens that are found in the cache */
    MISS_WORK = 12,     /* of one that is not */
};

/* w(t)^2 of a token that one SKU in 2^7 has. */
#define RARE_SQUARE (UINT64_C(49) << 2 * LOG_BITS)

uint32_t content_log2(uint64_t value)
{
    uint32_t whole = 63u - (uint32_t)__builtin_clzll(value), part = 0;
    /* x in [1, 2) as 2^63 .. 2^64; each squaring tells the next digit. */
    uint64_t x = value << (63 - whole);
    for (int bit = LOG_BITS - 1; bit >= 0; bit--) {
        shared_wide square = (shared_wide)x * x;
        if (square >> 127 != 0) {
            part |= 1u << bit;
            x = (uint64_t)(square >> 64);
        } else {
            x = (uint64_t)(square >> 63);
        }
    }
    return whole << LOG_BITS | part;
}

/* --- Query ----------------------------------------------------------------------------- */

enum status content_query_check(const struct content_query *query)
{
    if (query->seed_count > CONTENT_SEEDS_MAX || query->count < 1 ||
        query->count > RECOMMEND_COUNT_MAX || query->reach < 1 ||
        query->reach > CONTENT_TOKEN_REACH_MAX || query->bucket_count < 1 ||
        query->bucket_count > EVIDENCE_BUCKETS_MAX ||
        (query->bucket_count & (query->bucket_count - 1)) != 0 ||
        (query->bucket_count < 64 && query->buckets >> query->bucket_count != 0)) {
        return STATUS_INVALID;
    }
    for (uint32_t s = 0; s < query->seed_count; s++) {
        const struct content_seed *seed = &query->seeds[s];
        if (seed->token_count > CONTENT_TOKENS_MAX || seed->weight < 1 ||
            seed->weight > CONTENT_WEIGHT_MAX) {
            return STATUS_INVALID;
        }
        for (uint32_t i = 1; i < seed->token_count; i++) {
            if (seed->tokens[i - 1] >= seed->tokens[i]) {
                return STATUS_INVALID;
            }
        }
    }
    return STATUS_OK;
}

struct held_token {
    int64_t skus;
    uint64_t token;
};

static int held_token_compare(const void *left, const void *right)
{
    const struct held_token *a = left, *b = right;
    if (a->skus != b->skus) {
        return a->skus < b->skus ? -1 : 1;
    }
    return a->token < b->token ? -1 : a->token > b->token;
}

void content_query_bound(struct content_query *query, const struct degree_table *degrees)
{
    struct held_token tokens[CONTENT_SEEDS_MAX * CONTENT_TOKENS_MAX];
    int64_t total = 0;
    size_t count = 0;
    for (uint32_t s = 0; s < query->seed_count; s++) {
        for (uint32_t i = 0; i < query->seeds[s].token_count; i++) {
            uint64_t token = query->seeds[s].tokens[i];
            int64_t skus = degree_table_items(degrees, token);
            if (skus > 1 && skus <= query->reach) { /* more than the seed itself */
                tokens[count++] = (struct held_token){skus, token};
                total += skus;
            }
        }
    }
    if (total <= query->reach) {
        return;
    }
    qsort(tokens, count, sizeof *tokens, held_token_compare);
    int64_t candidates = 0;
    for (size_t i = 0; i < count; i++) {
        candidates +=
            i > 0 && tokens[i].token == tokens[i - 1].token ? 0 : tokens[i].skus;
        if (candidates > query->reach) {
            query->reach = (uint32_t)(tokens[i].skus - (tokens[i].skus > tokens[0].skus));
            return;
        }
    }
}

/* version, varint count, reach, V, le64 buckets, varint seeds, seeds * { le64 sku, varint
 * weight, varint n, n * le64 token } */
void content_query_encode(const struct content_query *query, struct buffer *out)
{
    encode_u8(out,
              query->by_product ? CONTENT_QUERY_VERSION_PRODUCTS : CONTENT_QUERY_VERSION);
    encode_varint(out, query->count);
    encode_varint(out, query->reach);
    encode_varint(out, query->bucket_count);
    encode_le64(out, query->buckets);
    encode_varint(out, query->seed_count);
    for (uint32_t s = 0; s < query->seed_count; s++) {
        const struct content_seed *seed = &query->seeds[s];
        encode_le64(out, seed->sku_hash);
        encode_varint(out, seed->weight);
        encode_varint(out, seed->token_count);
        for (uint32_t i = 0; i < seed->token_count; i++) {
            encode_le64(out, seed->tokens[i]);
        }
    }
}

enum status content_query_decode(struct slice bytes, struct arena *arena,
                                 struct content_query *out_query)
{
    struct reader reader;
    struct content_query query = {0};
    reader_init(&reader, bytes);
    uint8_t version = read_u8(&reader);
    if (version > CONTENT_QUERY_VERSION_PRODUCTS) {
        return STATUS_VERSION;
    }
    query.by_product = version == CONTENT_QUERY_VERSION_PRODUCTS;
    query.count = shared_read_small(&reader, RECOMMEND_COUNT_MAX);
    query.reach = shared_read_small(&reader, CONTENT_TOKEN_REACH_MAX);
    query.bucket_count = shared_read_small(&reader, EVIDENCE_BUCKETS_MAX);
    query.buckets = read_le64(&reader);
    query.seed_count = shared_read_small(&reader, CONTENT_SEEDS_MAX);
    for (uint32_t s = 0; s < query.seed_count; s++) {
        struct content_seed *seed = &query.seeds[s];
        seed->sku_hash = read_le64(&reader);
        seed->weight = shared_read_small(&reader, CONTENT_WEIGHT_MAX);
        seed->token_count = shared_read_small(&reader, CONTENT_TOKENS_MAX);
        uint64_t *tokens = arena_alloc(arena, seed->token_count * sizeof *tokens);
        if (tokens == NULL) {
            return STATUS_TOO_LARGE;
        }
        for (uint32_t i = 0; i < seed->token_count; i++) {
            tokens[i] = read_le64(&reader);
        }
        seed->tokens = tokens;
    }
    TRY(reader_finish(&reader));
    if (version < CONTENT_QUERY_VERSION) {
        return STATUS_CHECKSUM;
    }
    TRY(content_query_check(&query));
    *out_query = query;
    return STATUS_OK;
}

/* --- Search ---------------------------------------------------------------------------- */

struct content_search {
    const struct degree_table *degrees;
    const struct content_query *query;
    uint64_t work; /* of this slice */
    uint64_t seed_norms[CONTENT_SEEDS_MAX];

    double seed_scales[CONTENT_SEEDS_MAX]; /* weight / root of the norm, in 2^30ths */
    uint64_t seed_squares[CONTENT_SEEDS_MAX][CONTENT_TOKENS_MAX];
    /* Candidates share most of their tokens. By the low bits of the hash; a later token takes
     * the place of an earlier one. */
    struct token_facts {
        uint64_t token; /* CONTENT_TOKEN_SKUS: free */
        uint64_t square;
        uint32_t seeds; /* bit s: seed s has it */
    } tokens[TOKEN_CACHE_SIZE];
    /* These make a miss there cheap. Many tokens have the same number of SKUs. */
    int64_t all;
    struct known_square {
        int64_t with; /* 0: free */
        uint64_t square;
    } squares[SQUARE_CACHE_SIZE];
    uint16_t
        seed_filter[SEED_FILTER_SIZE]; /* by low bits; bit s: seed s may have the token */
};

struct content_match {
    uint64_t norm;
    uint64_t dots[CONTENT_SEEDS_MAX];
    uint32_t common[CONTENT_SEEDS_MAX];
};

_Static_assert(CONTENT_SEEDS_MAX <= 16, "a bit of seed_filter for each");

/* w(t)^2; 0 for a token that every SKU has, or that nobody has published yet. */
static uint64_t token_square(struct content_search *search, uint64_t token)
{
    int64_t with = degree_table_items(search->degrees, token);
    search->work += MISS_WORK;
    if (with < 1 || with >= search->all) {
        return 0;
    }
    struct known_square *known = &search->squares[with % SQUARE_CACHE_SIZE];
    if (known->with != with) {
        uint64_t weight =
            content_log2((uint64_t)search->all) - content_log2((uint64_t)with);
        *known = (struct known_square){with, weight * weight};
    }
    return known->square;
}

static const struct token_facts *token_facts(struct content_search *search,
                                             uint64_t token)
{
    struct token_facts *facts = &search->tokens[token % TOKEN_CACHE_SIZE];
    if (facts->token == token) {
        return facts;
    }
    *facts = (struct token_facts){.token = token, .square = token_square(search, token)};
    for (uint32_t left = search->seed_filter[token % SEED_FILTER_SIZE]; left != 0;
         left &= left - 1) {
        int s = __builtin_ctz(left);
        const struct content_seed *seed = &search->query->seeds[s];
        const struct sku_set tokens = {.hashes = seed->tokens,
                                       .count = seed->token_count};
        facts->seeds |= (uint32_t)sku_set_has(&tokens, token) << s;
    }
    return facts;
}

static uint64_t sku_item(const struct content_query *query, const struct content_sku *sku)
{
    return query->by_product && sku->product != 0 ? sku->product : sku->node.hash;
}

static void sku_match(struct content_search *search, const struct content_sku *sku,
                      struct content_match *out)
{
    const uint64_t ignored = search->query->by_product ? sku->ignored : 0;
    *out = (struct content_match){0};
    search->work += sku->token_count + search->query->seed_count + MISS_WORK;
    for (uint32_t i = 0; i < sku->token_count; i++) {
        if ((ignored >> i & 1) != 0) {
            continue;
        }
        const struct token_facts *facts = token_facts(search, sku->tokens[i]);
        out->norm += facts->square;
        for (uint32_t seeds = facts->seeds; seeds != 0; seeds &= seeds - 1) {
            out->dots[__builtin_ctz(seeds)] += facts->square;
            out->common[__builtin_ctz(seeds)]++;
        }
    }
}

static int64_t match_part(struct content_search *search,
                          const struct content_match *match, uint32_t s)
{
    search->work += match->dots[s] > 0 ? MISS_WORK : 0;
    uint64_t root = match->dots[s] > 0
                        ? shared_root((shared_wide)search->seed_norms[s] * match->norm)
                        : 0;
    shared_wide sim =
        root > 0 ? ((shared_wide)match->dots[s] << CONTENT_SIM_BITS) / root : 0;
    return (int64_t)sim * (int64_t)search->query->seeds[s].weight;
}

/* Whether the sum of the parts lies below `least` by far more than any rounding. It saves the
 * exact arithmetic for most candidates and changes no result. */
static bool match_below(const struct content_search *search,
                        const struct content_match *match, double least)
{
    const double slack = 1.01;
    double sum = 0;
    for (uint32_t s = 0; s < search->query->seed_count; s++) {
        sum += (double)match->dots[s] * search->seed_scales[s];
    }
    return sum * slack < least * sqrt((double)match->norm);
}

/* It looks up no weight of the SKU's other tokens, which is most of the cost of scoring. */
static bool sku_alike(const struct content_search *search, const struct content_sku *sku)
{
    uint64_t dots[CONTENT_SEEDS_MAX] = {0};
    uint8_t rare[CONTENT_SEEDS_MAX] = {0};
    uint8_t next[CONTENT_SEEDS_MAX] = {0}; /* both lists of tokens are sorted */
    for (uint32_t i = 0; i < sku->token_count; i++) {
        uint64_t token = sku->tokens[i];
        for (uint32_t left = search->seed_filter[token % SEED_FILTER_SIZE]; left != 0;
             left &= left - 1) {
            int s = __builtin_ctz(left);
            const struct content_seed *seed = &search->query->seeds[s];
            while (next[s] + 1U < seed->token_count && seed->tokens[next[s]] < token) {
                next[s]++;
            }
            dots[s] +=
                seed->tokens[next[s]] == token ? search->seed_squares[s][next[s]] : 0;
            rare[s] =
                (uint8_t)(rare[s] + (seed->tokens[next[s]] == token &&
                                     search->seed_squares[s][next[s]] >= RARE_SQUARE));
            if (rare[s] == RARE_TOKENS_ALIKE ||
                (dots[s] > 0 &&
                 dots[s] * 100 >= search->seed_norms[s] * CONTENT_ALIKE_PERCENT)) {
                return true;
            }
        }
    }
    return false;
}

static void sku_prefetch(const void *sku)
{
    for (size_t at = 0; at < SKU_PREFETCH_BYTES; at += CACHE_LINE_BYTES) {
        memory_prefetch((const void *)((uintptr_t)sku + at));
    }
}

static bool sku_recent(const struct content_index *index,
                       const struct content_query *query, uint32_t number)
{
    return query->from_ms == 0 ||
           (index->dates_ms != NULL ? index->dates_ms[number] : 0) >= query->from_ms;
}

static bool sku_wanted(const struct content_search *search, const struct content_sku *sku)
{
    const struct content_query *query = search->query;
    if (query->from_ms != 0 && !sku_alike(search, sku)) {
        return false;
    }
    uint64_t sku_hash = sku->node.hash;
    for (uint32_t s = 0; s < query->seed_count; s++) {
        if (query->seeds[s].sku_hash == sku_item(query, sku)) {
            return false;
        }
    }
    return (query->buckets >> evidence_bucket(sku_hash, query->bucket_count) & 1) != 0;
}

static void content_prepare(struct content_search *search)
{
    search->all = degree_table_items(search->degrees, CONTENT_TOKEN_SKUS);
    for (uint32_t s = 0; s < search->query->seed_count; s++) {
        const struct content_seed *seed = &search->query->seeds[s];
        for (uint32_t i = 0; i < seed->token_count; i++) {
            uint64_t square = token_square(search, seed->tokens[i]);
            search->seed_filter[seed->tokens[i] % SEED_FILTER_SIZE] |=
                (uint16_t)(1U << s);
            search->seed_squares[s][i] = square;
            search->seed_norms[s] += square;
        }
        if (search->seed_norms[s] > 0) {
            search->seed_scales[s] = ldexp(seed->weight, CONTENT_SIM_BITS) /
                                     sqrt((double)search->seed_norms[s]);
        }
    }
}

/* The seed's token, if it tells something, is rare enough to bring candidates, and no earlier seed has it. */
static const struct content_token *seed_token(const struct content_index *index,
                                              const struct content_search *search,
                                              uint32_t s, uint32_t i)
{
    const struct content_seed *seeds = search->query->seeds;
    const uint64_t hash = seeds[s].tokens[i];
    for (uint32_t left = search->seed_filter[hash % SEED_FILTER_SIZE] & ((1U << s) - 1);
         left != 0; left &= left - 1) {
        const struct content_seed *earlier = &seeds[__builtin_ctz(left)];
        if (sku_set_has(&(struct sku_set){earlier->tokens, earlier->token_count}, hash)) {
            return NULL;
        }
    }
    const struct content_token *token = content_token_find(index, hash);
    return token == NULL || search->seed_squares[s][i] == 0 ||
                   degree_table_items(search->degrees, token->node.hash) >
                       search->query->reach
               ? NULL
               : token;
}

static size_t content_candidates_max(const struct content_index *index,
                                     const struct content_search *search)
{
    size_t most = 0;
    for (uint32_t s = 0; s < search->query->seed_count; s++) {
        for (uint32_t i = 0; i < search->query->seeds[s].token_count; i++) {
            const struct content_token *token = seed_token(index, search, s, i);
            most += token != NULL ? token->count : 0;
        }
    }
    return most < content_count(index) ? most : content_count(index);
}

/* The fingerprints that a search by product has met. There are far fewer than SKUs, so the index grows on demand. */
struct seen_variants {
    struct arena *arena; /* has no limit; NULL unless the search is by product */
    struct hash_index index;
    uint64_t last;
};

/* Whether a variant that scores the same has been seen. */
static inline bool sku_is_repeat(const struct content_index *index,
                                 struct seen_variants *seen, uint64_t number)
{
    const uint64_t fingerprint = seen->arena != NULL && index->fingerprints != NULL
                                     ? index->fingerprints[number]
                                     : 0;
    const uint32_t known = seen->index.count;
    if (fingerprint == 0 || fingerprint == seen->last) {
        return fingerprint != 0;
    }
    if (2 * known == seen->index.capacity) {
        const enum status status =
            hash_index_reserve(&seen->index, known > 0 ? 3 * known : 512, seen->arena);
        ASSERT(status == STATUS_OK);
    }
    seen->last = fingerprint;
    return hash_index_number(&seen->index, fingerprint) < known;
}

__attribute__((always_inline)) static inline void
number_prefetch(const struct content_index *index, const struct content_query *query,
                uint32_t number)
{
    if (query->by_product && index->fingerprints != NULL) {
        memory_prefetch(&index->fingerprints[number]);
    }
    if (query->from_ms != 0 && index->dates_ms != NULL) {
        memory_prefetch(&index->dates_ms[number]);
    }
}

/* SKUs that share a token that tells something, each once: marks and hashes. */
static uint32_t content_candidates(const struct content_index *index,
                                   const struct content_search *search, uint8_t *marks,
                                   struct seen_variants *seen, uint64_t *out_hashes)
{
    uint32_t count = 0;
    for (uint32_t s = 0; s < search->query->seed_count; s++) {
        for (uint32_t i = 0; i < search->query->seeds[s].token_count; i++) {
            const struct content_token *token = seed_token(index, search, s, i);
            if (token == NULL) {
                continue;
            }
            const uint32_t *numbers = content_token_numbers(token);
            for (size_t n = 0; n < token->count; n++) {
                if (n + NUMBERS_PREFETCHED < token->count) {
                    number_prefetch(index, search->query,
                                    numbers[n + NUMBERS_PREFETCHED]);
                }
                uint32_t number = numbers[n];
                uint8_t bit = (uint8_t)(1u << (number & 7));
                out_hashes[count] = number;
                count += (marks[number >> 3] & bit) == 0 &&
                         sku_recent(index, search->query, number) &&
                         !sku_is_repeat(index, seen, number);
                marks[number >> 3] |= bit;
            }
        }
    }
    uint32_t kept = 0; /* the numbers become hashes */
    for (uint32_t i = 0; i < count; i++) {
        if (i + 2 * CONTENT_PREFETCHED < count) {
            memory_prefetch(
                (const void *)&index->skus[out_hashes[i + 2 * CONTENT_PREFETCHED]]);
            sku_prefetch(index->skus[out_hashes[i + CONTENT_PREFETCHED]]);
        }
        const struct content_sku *sku = index->skus[out_hashes[i]];
        out_hashes[kept] = sku->node.hash;
        kept += sku_wanted(search, sku);
    }
    return kept;
}

/* How far a search has come. It scores the candidates, and then puts the best into the partial. */
struct content_scan {
    const uint64_t *candidates;
    uint32_t candidate_count;
    uint32_t next; /* counts on through `best` */
    struct best_item *best;
    uint32_t count;
    struct recommend_partial partial;
    struct seen_variants seen;
};

static enum status content_answer_begin(const struct content_query *query,
                                        struct arena *arena, struct content_scan *scan)
{
    size_t cells = (size_t)scan->count * query->seed_count;
    struct recommend_partial *partial = &scan->partial;
    best_sort(scan->best, scan->count);
    *partial = (struct recommend_partial){.bucket_count = query->bucket_count,
                                          .buckets = query->buckets,
                                          .related = query->seed_count};
    partial->items = arena_alloc(arena, scan->count * sizeof *partial->items);
    partial->parts = arena_alloc(arena, cells * sizeof *partial->parts);
    partial->evidence = arena_alloc(arena, cells * sizeof *partial->evidence);
    return partial->items != NULL && partial->parts != NULL && partial->evidence != NULL
               ? STATUS_OK
               : STATUS_TOO_LARGE;
}

static void content_answer_add(struct content_search *search,
                               const struct content_sku *sku,
                               struct recommend_partial *partial)
{
    size_t first = (size_t)partial->item_count * partial->related;
    struct content_match match;
    sku_match(search, sku, &match);
    partial->items[partial->item_count++] = sku_item(search->query, sku);
    for (uint32_t s = 0; s < partial->related; s++) {
        partial->parts[first + s] = match_part(search, &match, s);
        partial->evidence[first + s] = match.common[s];
    }
}

static enum status content_scan_begin(const struct content_index *index,
                                      const struct content_search *search,
                                      struct arena *arena, struct content_scan *scan)
{
    const struct sku_set *within = search->query->within;
    const size_t most =
        within != NULL ? within->count : content_candidates_max(index, search);
    scan->seen.arena = search->query->by_product ? arena_child(arena, 0) : NULL;
    scan->best = arena_alloc(arena, search->query->count * sizeof *scan->best);
    if (within != NULL) {
        scan->candidates = within->hashes;
        scan->candidate_count = within->count;
        return scan->best != NULL ? STATUS_OK : STATUS_TOO_LARGE;
    }
    uint8_t *marks = arena_zalloc(arena, index->number_count / 8 + 1);
    uint64_t *hashes = arena_alloc(arena, (most + 1) * sizeof *hashes);
    if (scan->best == NULL || marks == NULL || hashes == NULL) {
        return STATUS_TOO_LARGE;
    }
    scan->candidates = hashes;
    scan->candidate_count = content_candidates(index, search, marks, &scan->seen, hashes);
    return STATUS_OK;
}

/* Keeps the SKU if it shares a token that tells something, and is among the best. */
static void content_score(struct content_search *search, const struct content_sku *sku,
                          struct content_scan *scan)
{
    const struct content_query *query = search->query;
    struct content_match match;
    uint64_t shared = 0;
    int64_t sum = 0;
    sku_match(search, sku, &match);
    if (scan->count == query->count && match_below(search, &match, scan->best[0].score)) {
        return;
    }
    for (uint32_t s = 0; s < query->seed_count; s++) {
        shared |= match.dots[s];
        sum += match_part(search, &match, s);
    }
    if (shared != 0) {
        const struct best_item item = {(double)sum /* exact */, sku_item(query, sku),
                                       scan->next};
        scan->count = (item.sku_hash != sku->node.hash ? best_add_distinct : best_add)(
            scan->best, scan->count, query->count, &item);
    }
}

enum status content_search(const struct content_index *index,
                           const struct degree_table *degrees,
                           const struct content_query *query, struct arena *arena,
                           struct recommend_partial *out_partial)
{
    TRY(content_query_check(query));
    struct content_search search = {.degrees = degrees, .query = query};
    struct content_scan scan = {0};
    content_prepare(&search);
    if (!slicing_resume(query->slicing, &scan, sizeof scan)) {
        TRY(content_scan_begin(index, &search, arena, &scan));
    }
    search.work = 0; /* so that every slice makes progress */
    for (; scan.next < scan.candidate_count; scan.next++) {
        if (slicing_stops(query->slicing, search.work, SLICE_WORK)) {
            return slicing_pause(query->slicing, arena, &scan, sizeof scan);
        }
        if (scan.next + 2 * CONTENT_PREFETCHED < scan.candidate_count) {
            map_prefetch_bucket(&index->sku_index,
                                scan.candidates[scan.next + 2 * CONTENT_PREFETCHED]);
            sku_prefetch(map_peek(&index->sku_index,
                                  scan.candidates[scan.next + CONTENT_PREFETCHED]));
        }
        const struct content_sku *sku =
            content_sku_find(index, scan.candidates[scan.next]);
        search.work += query->within != NULL ? MISS_WORK : 0;
        if (sku != NULL &&
            (query->within == NULL || (sku_recent(index, query, sku->number) &&
                                       !sku_is_repeat(index, &scan.seen, sku->number) &&
                                       sku_wanted(&search, sku)))) {
            content_score(&search, sku, &scan);
        }
    }
    if (scan.partial.items == NULL) {
        TRY(content_answer_begin(query, arena, &scan));
    }
    for (; scan.next < scan.candidate_count + scan.count; scan.next++) {
        if (slicing_stops(query->slicing, search.work, SLICE_WORK)) {
            return slicing_pause(query->slicing, arena, &scan, sizeof scan);
        }
        const struct content_sku *sku = content_sku_find(
            index, scan.candidates[scan.best[scan.next - scan.candidate_count].row]);
        if (sku != NULL) { /* else removed since its slice */
            content_answer_add(&search, sku, &scan.partial);
        }
    }
    *out_partial = scan.partial;
    return STATUS_OK;
}

/* --- Rank ------------------------------------------------------------------------------ */

static void content_explain(const struct recommend_partial *merged, uint32_t row,
                            const struct content_query *query,
                            struct recommend_ranked_item *out)
{
    size_t first = (size_t)row * merged->related;
    int64_t total = 0;
    for (uint32_t s = 0; s < merged->related; s++) {
        total += merged->parts[first + s];
    }
    for (uint32_t s = 0; s < merged->related && total > 0; s++) {
        if (merged->parts[first + s] > 0) {
            out->reasons[out->reason_count++] = (struct recommend_reason){
                .kind = RECOMMEND_REASON_SIMILAR,
                .related_sku_hash = query->seeds[s].sku_hash,
                .evidence_count = merged->evidence[first + s],
                .weight = (double)merged->parts[first + s] / (double)total};
        }
    }
    shared_reasons_sort(out->reasons, out->reason_count);
}

enum status content_rank(const struct recommend_partial *merged,
                         const struct content_query *query,
                         const struct recommend_rank_options *options,
                         struct arena *arena, struct recommend_ranked *out_ranked)
{
    uint64_t weights = 0;
    uint32_t count = 0;
    if (merged->related != query->seed_count || options->count < 1 ||
        options->count > RECOMMEND_COUNT_MAX) {
        return STATUS_INVALID;
    }
    struct best_item *best =
        arena_alloc(arena, (options->count + BEST_SPARE) * sizeof *best);
    struct best_item *scored = arena_alloc(arena, merged->item_count * sizeof *scored);
    if (best == NULL || scored == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t s = 0; s < query->seed_count; s++) {
        weights += query->seeds[s].weight;
    }
    for (uint32_t row = 0; row < merged->item_count; row++) {
        struct best_item item = {.sku_hash = merged->items[row], .row = row};
        int64_t sum = 0;
        for (uint32_t s = 0; s < merged->related; s++) {
            if (__builtin_add_overflow(
                    sum, merged->parts[(size_t)row * merged->related + s], &sum)) {
                return STATUS_QUANTITY_OVERFLOW;
            }
        }
        if (!shared_excluded(options, item.sku_hash)) {
            item.score = (double)sum / (1 << CONTENT_SIM_BITS) / (double)weights;
            scored[count++] = item;
        }
    }
    count = best_select(scored, count, best, options->count);
    struct recommend_ranked ranked = {.item_count = count};
    ranked.items = arena_alloc(arena, count * sizeof *ranked.items);
    if (ranked.items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        shared_item_init(&ranked.items[i], best[i].sku_hash, best[i].score, 0);
        content_explain(merged, best[i].row, query, &ranked.items[i]);
    }
    *out_ranked = ranked;
    return STATUS_OK;
}
