/* SPDX-License-Identifier: Apache-2.0 */
/* The votes of a search's neighbours, added up per item and query item (search.h). */
#include <math.h>
#include <string.h>

#include "shard/base/memory.h"
#include "shard/recommend/search_private.h"

/* Compiled into each kernel, with that kernel's instructions. */
#define KERNEL static inline __attribute__((always_inline))

enum {
    TABLE_SIZE_MIN = 64,
    COUNT_BITS = 20,   /* of a cell */
    DISTANCE_MAX = 31, /* further items count as this far */
    FACTOR_ONE = 64,   /* of a vote's factor for distance, and for length */
    FACTOR_ITSELF = 19,
    LAMBDA_MAX = 16,
    LANES = 4, /* cells of a vector */
    VECTORS_MAX = (RECOMMEND_CLICKS_MAX + 1 + LANES - 1) / LANES,
    CLEAR_ROWS = 32, /* that are zeroed beyond the need */
};

#define NEIGHBOUR_NONE UINT32_MAX

typedef uint64_t cell_vector
    __attribute__((vector_size(LANES * sizeof(uint64_t)), aligned(8), may_alias));
typedef uint32_t count_vector __attribute__((vector_size(LANES * sizeof(uint32_t))));

/* The last actor with several neighbours who voted for a row, and in which columns. */
struct row_voter {
    uint32_t actor;
    uint32_t mask;
};

/* A row's key is the item's number if one shard votes, which saves looking up its hash for every
 * vote. Otherwise it is the hash. Rows are numbered from 1. */
struct sums {
    uint32_t *table; /* row by key, 0 free */
    uint32_t table_mask;
    uint64_t *keys;
    uint32_t row_count;
    uint32_t rows_max;
    uint32_t rows_clear; /* those up to here have been zeroed */
    uint32_t vectors;    /* of a row */
    /* Per row and column: the sum of votes in the upper bits, the number of
     * neighbours in the lower COUNT_BITS, so that one addition counts both. */
    cell_vector *cells;
    struct row_voter *voters;
    uint8_t *shards; /* per row: the last that voted for it, from 1 */
    uint8_t shard;   /* that votes now */
    uint32_t actor;  /* with several neighbours, that votes now; from 1 */
    uint8_t
        factors[2 * DISTANCE_MAX + 1]; /* by age less the anchor's, from -DISTANCE_MAX */
    uint8_t factor_itself;
};

_Static_assert(RECOMMEND_SESSIONS_MAX + EVIDENCE_BUCKETS_MAX < 1 << COUNT_BITS &&
                   LAMBDA_MAX * FACTOR_ONE * FACTOR_ONE < 1 << (63 - 2 * COUNT_BITS),
               "both parts of a cell fit");

/* Whether an item is new is unpredictable, so only a collision branches: a free place names row 0,
 * which is given the key. */
KERNEL uint32_t sums_row(struct sums *sums, uint64_t key)
{
    uint32_t place =
        (uint32_t)(key * UINT64_C(0x9e3779b97f4a7c15) >> 32) & sums->table_mask;
    sums->keys[0] = key;
    while (__builtin_expect(sums->keys[sums->table[place]] != key, 0)) {
        place = (place + 1) & sums->table_mask;
    }
    uint32_t row = sums->table[place], fresh = row == 0;
    sums->row_count += fresh;
    row |= sums->row_count & (0u - fresh);
    sums->table[place] = row;
    sums->keys[row] = key;
    return row;
}

/* Prepares for `more` new rows. */
KERNEL void sums_clear(struct sums *sums, uint32_t more)
{
    uint32_t first = sums->rows_clear + 1, last = sums->row_count + more;
    if (last > sums->rows_clear) {
        last = last + CLEAR_ROWS < sums->rows_max ? last + CLEAR_ROWS : sums->rows_max;
        memset(sums->cells + (size_t)first * sums->vectors, 0,
               (size_t)(last + 1 - first) * sums->vectors * sizeof *sums->cells);
        memset(sums->voters + first, 0, (last + 1 - first) * sizeof *sums->voters);
        sums->rows_clear = last;
    }
}

/* The most rows that the search can add. */
KERNEL uint64_t search_rows(const struct search *search)
{
    uint64_t rows = 0, items = item_index_count(&search->evidence->items);
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        struct session_record *record =
            session_pool_at(search->pool, search->neighbours[i].session);
        rows += record->item_count;
        memory_prefetch(session_marks(record));
        memory_prefetch(session_marks(record) + record->item_count - 1);
    }
    return rows < items ? rows : items;
}

/* Ages count from the session's end: a lower one came later. Items of one moment, such as the
 * lines of an order, are as near as the next click. */
KERNEL void sums_init_factors(struct sums *sums, bool positional)
{
    /* 64 for the next click, then 64 exp(-(d - 1) / 12) / 1.2 */
    static const uint8_t factors[DISTANCE_MAX + 1] = {
        64, 64, 49, 45, 42, 38, 35, 32, 30, 27, 25, 23, 21, 20, 18, 17,
        15, 14, 13, 12, 11, 10, 9,  9,  8,  7,  7,  6,  6,  5,  5,  4};
    for (unsigned d = 0; d <= DISTANCE_MAX; d++) {
        sums->factors[DISTANCE_MAX + d] = positional ? (uint8_t)(factors[d] * 3 / 4) : 1;
        sums->factors[DISTANCE_MAX - d] = positional ? factors[d] : 1;
    }
    sums->factor_itself = positional ? FACTOR_ITSELF : 1;
}

KERNEL bool sums_init(struct sums *sums, const struct search *searches, size_t count)
{
    struct arena *scratch = searches->scratch;
    uint32_t columns = recommend_query_columns(searches->query, searches->items);
    uint64_t rows = 0, size = TABLE_SIZE_MIN;
    for (size_t s = 0; s < count; s++) {
        rows += search_rows(&searches[s]);
    }
    while (size < rows * 2) {
        size *= 2;
    }
    *sums = (struct sums){.table_mask = (uint32_t)(size - 1),
                          .rows_max = (uint32_t)rows,
                          .vectors = (columns + LANES - 1) / LANES};
    sums_init_factors(sums, searches->query->positional);
    sums->table = arena_zalloc(scratch, (size_t)size * sizeof *sums->table);
    sums->keys = arena_alloc(scratch, (size_t)(rows + 1) * sizeof *sums->keys);
    sums->shards = arena_zalloc(scratch, (size_t)rows + 1);
    sums->voters = arena_alloc(scratch, (size_t)(rows + 1) * sizeof *sums->voters);
    uint8_t *cells = arena_alloc(scratch, (size_t)((rows + 1) * sums->vectors + 1) *
                                              sizeof *sums->cells);
    if (sums->table == NULL || sums->keys == NULL || sums->shards == NULL ||
        sums->voters == NULL || cells == NULL) {
        return false;
    }
    sums->cells = (void *)(cells + (0 - (uintptr_t)cells) % sizeof *sums->cells);
    return true;
}

/* What a neighbour gives before each item's distance counts. Query items are numbered newest
 * first. */
KERNEL uint64_t neighbour_vote(const struct search *search, uint32_t newest,
                               uint32_t item_count)
{
    /* 16 exp(-pos / 6) */
    static const uint8_t lambdas[RECOMMEND_CLICKS_MAX] = {16, 14, 11, 10, 8, 7, 6, 5, 4};
    /* FACTOR_ONE over the fourth root of the length */
    static const uint8_t lengths[] = {0,  64, 53, 48, 45, 42, 40, 39, 38, 36, 35, 35,
                                      34, 33, 33, 32, 32, 31, 31, 30, 30, 29, 29, 29,
                                      28, 28, 28, 28, 27, 27, 27, 27, 26, 26, 26, 26,
                                      26, 25, 25, 25, 25, 25, 25, 24, 24, 24, 24, 24};
    uint32_t position = search->items->position[newest];
    if (!search->query->positional) {
        return 10 - (position + 1);
    }
    if (item_count < sizeof lengths) {
        return (uint64_t)lambdas[position] * lengths[item_count];
    }
    /* Roots of numbers below 2^52 are exact in a double. */
    uint32_t share = FACTOR_ONE * FACTOR_ONE * FACTOR_ONE * FACTOR_ONE / item_count;
    return lambdas[position] * (uint64_t)(uint32_t)sqrt((uint32_t)sqrt(share));
}

/* The columns in which the actor has not voted for this row yet. */
KERNEL uint32_t voter_claim(struct row_voter *voter, uint32_t actor, uint32_t mask)
{
    uint32_t before = voter->actor == actor ? voter->mask : 0;
    *voter = (struct row_voter){.actor = actor, .mask = before | mask};
    return mask & ~before;
}

/* All ones in the lanes of a vector whose column is in the mask. */
#define LANE(m, lane) (0 - ((uint64_t)(m) >> (lane)&1))
#define LANE_SET(m)                                                                      \
    {                                                                                    \
        LANE(m, 0), LANE(m, 1), LANE(m, 2), LANE(m, 3)                                   \
    }
#define LANE_SETS(m) LANE_SET(m), LANE_SET((m) + 1), LANE_SET((m) + 2), LANE_SET((m) + 3)
static const cell_vector lane_sets[1 << LANES] = {LANE_SETS(0), LANE_SETS(4),
                                                  LANE_SETS(8), LANE_SETS(12)};

KERNEL const cell_vector *lanes_of(uint32_t mask, uint32_t vector)
{
    return &lane_sets[mask >> vector * LANES & ((1 << LANES) - 1)];
}

/* `capped`: the neighbour is one of several of sums->actor, which are added in a row. */
KERNEL void sums_add(struct sums *sums, struct search *search,
                     const struct candidate *neighbour, bool by_hash, bool capped)
{
    const struct item_index *index = &search->evidence->items;
    struct session_record *record = session_pool_at(search->pool, neighbour->session);
    const uint16_t *marks = session_marks(record);
    const uint32_t mask = neighbour->mask, length = record->item_count;
    const uint32_t newest = (uint32_t)__builtin_ctz(mask);
    const uint32_t directed = (uint32_t)(search->query->directed && newest == 0)
                              << search->items->count;
    const uint64_t base = neighbour_vote(search, newest, length) << COUNT_BITS;
    uint32_t anchor = 0, item_count = 0;
    while (record->items[anchor] != search->number[newest]) {
        anchor++;
    }
    const int anchor_age = marks[anchor] & SESSION_MARK_AGE;
    sums_clear(sums, length);
    for (uint32_t n = 0; n < length; n++) {
        uint32_t row =
            sums_row(sums, by_hash ? item_index_at(index, record->items[n])->sku_hash
                                   : record->items[n]);
        int distance = (marks[n] & SESSION_MARK_AGE) - anchor_age;
        uint32_t next = directed & (0u - (distance == -1)), voting = mask;
        distance = distance < -DISTANCE_MAX ? -DISTANCE_MAX : distance;
        distance = distance > DISTANCE_MAX ? DISTANCE_MAX : distance;
        uint32_t factor = sums->factors[distance + DISTANCE_MAX];
        factor ^= (factor ^ sums->factor_itself) & (0u - (n == anchor));
        if (by_hash) {
            item_count += sums->shards[row] != sums->shard;
            sums->shards[row] = sums->shard;
        }
        if (capped) {
            uint32_t claimed = voter_claim(&sums->voters[row], sums->actor, mask | next);
            voting &= claimed;
            next &= claimed;
        }
        cell_vector *cells = sums->cells + (size_t)row * sums->vectors;
        for (uint32_t v = 0; v < sums->vectors; v++) {
            /* Subtracting all ones counts one. */
            cells[v] +=
                (base * factor & *lanes_of(voting, v)) - *lanes_of(mask | next, v);
        }
    }
    search->item_count += item_count;
}

/* A neighbour's place among those of its actor. */
struct actor_link {
    uint32_t next; /* older, or NEIGHBOUR_NONE */
    bool follows;  /* there is a newer one */
};

KERNEL struct hash128 neighbour_actor(const struct search *search, uint32_t neighbour)
{
    return session_pool_at(search->pool, search->neighbours[neighbour].session)->customer;
}

/* An actor's neighbours lie in one bucket, newest first. NULL past the arena's limit. */
KERNEL struct actor_link *actors_link(const struct search *search)
{
    size_t size = TABLE_SIZE_MIN;
    while (size < (size_t)search->neighbour_count * 8) {
        size *= 2;
    }
    uint32_t *last =
        arena_zalloc(search->scratch, size * sizeof *last); /* neighbour + 1 */
    struct actor_link *links =
        arena_alloc(search->scratch, search->neighbour_count * sizeof *links);
    if (last == NULL || links == NULL) {
        return NULL;
    }
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        struct hash128 actor = neighbour_actor(search, i);
        size_t slot = (size_t)actor.low & (size - 1);
        links[i] = (struct actor_link){.next = NEIGHBOUR_NONE};
        for (; search->query->positional && last[slot] != 0;
             slot = (slot + 1) & (size - 1)) {
            struct hash128 other = neighbour_actor(search, last[slot] - 1);
            if (other.high == actor.high && other.low == actor.low) {
                links[last[slot] - 1].next = i;
                links[i].follows = true;
                break;
            }
        }
        last[slot] = i + 1;
    }
    return links;
}

/* A row's last vector overlaps the next row, which is written after it. */
KERNEL bool sums_unpack(const struct sums *sums, const struct search *search,
                        bool by_hash, struct recommend_partial *out)
{
    size_t cells = (size_t)sums->row_count * out->related + LANES;
    uint64_t *items = arena_alloc(search->arena, sums->row_count * sizeof *items);
    int64_t *parts = arena_alloc(search->arena, cells * sizeof *parts);
    uint32_t *evidence = arena_alloc(search->arena, cells * sizeof *evidence);
    cell_vector weights[VECTORS_MAX] = {0};
    if (items == NULL || parts == NULL || evidence == NULL) {
        return false;
    }
    for (uint32_t q = 0; q < search->items->count; q++) {
        weights[q / LANES][q % LANES] = search->items->weight[q];
    }
    for (uint32_t row = 0; row < sums->row_count; row++) {
        uint64_t key = sums->keys[row + 1];
        items[row] =
            by_hash ? key
                    : item_index_at(&search->evidence->items, (uint32_t)key)->sku_hash;
    }
    for (size_t row = 0, related = out->related; row < sums->row_count; row++) {
        for (size_t v = 0; v < sums->vectors; v++) {
            cell_vector sum = sums->cells[(row + 1) * sums->vectors + v];
            cell_vector part = (sum >> COUNT_BITS) * weights[v];
            count_vector count =
                __builtin_convertvector(sum, count_vector) & ((1u << COUNT_BITS) - 1);
            memcpy(parts + row * related + v * LANES, &part, sizeof part);
            memcpy(evidence + row * related + v * LANES, &count, sizeof count);
        }
    }
    out->items = items;
    out->parts = parts;
    out->evidence = evidence;
    out->item_count = sums->row_count;
    return true;
}

KERNEL void search_prefetch_items(const struct search *search)
{
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        const struct session_record *record =
            session_pool_at(search->pool, search->neighbours[i].session);
        for (uint32_t n = 0; n < record->item_count; n++) {
            memory_prefetch(item_index_at(&search->evidence->items, record->items[n]));
        }
    }
}

KERNEL bool sums_add_shard(struct sums *sums, struct search *search, bool by_hash)
{
    const struct actor_link *links = actors_link(search);
    if (links == NULL) {
        return false;
    }
    if (by_hash) {
        search_prefetch_items(search);
    }
    sums->shard++;
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        if (links[i].follows) {
            continue;
        }
        if (links[i].next == NEIGHBOUR_NONE) {
            sums_add(sums, search, &search->neighbours[i], by_hash, false);
            continue;
        }
        sums->actor++;
        for (uint32_t n = i; n != NEIGHBOUR_NONE; n = links[n].next) {
            sums_add(sums, search, &search->neighbours[n], by_hash, true);
        }
    }
    return true;
}

KERNEL bool sums_run(struct search *searches, size_t count, struct recommend_partial *out)
{
    struct sums sums;
    if (!sums_init(&sums, searches, count)) {
        return false;
    }
    if (count == 1) {
        if (!sums_add_shard(&sums, searches, false)) {
            return false;
        }
        searches->item_count = sums.row_count;
    }
    for (size_t s = 0; s < count; s++) {
        if (count > 1 && searches[s].neighbour_count > 0 &&
            !sums_add_shard(&sums, &searches[s], true)) {
            return false;
        }
        out->neighbours += searches[s].neighbour_count;
    }
    return sums_unpack(&sums, searches, count > 1, out);
}

#if defined(__x86_64__)
#define KERNEL_AVX2  __attribute__((target("avx2,bmi,bmi2,lzcnt"), noinline))
#define CPU_HAS_AVX2 (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2"))
#else
#define KERNEL_AVX2
#define CPU_HAS_AVX2 false
#endif

KERNEL_AVX2 static bool sums_run_avx2(struct search *searches, size_t count,
                                      struct recommend_partial *out)
{
    return sums_run(searches, count, out);
}

/* Every CPU with BMI2 also has BMI1 and LZCNT. */
enum search_kernel search_kernel_best(void)
{
    return CPU_HAS_AVX2 ? SEARCH_KERNEL_AVX2 : SEARCH_KERNEL_PORTABLE;
}

enum status search_sum(struct search *searches, size_t count, enum search_kernel kernel,
                       struct recommend_partial *out)
{
    bool fits = kernel == SEARCH_KERNEL_AVX2 ? sums_run_avx2(searches, count, out)
                                             : sums_run(searches, count, out);
    return fits ? STATUS_OK : STATUS_TOO_LARGE;
}
