/* SPDX-License-Identifier: Apache-2.0 */
/* The votes of a search's neighbours, added up per item and query item (search.h). */
#include <math.h>

#include "shard/base/memory.h"
#include "shard/recommend/search_private.h"

enum {
    TABLE_SIZE_MIN = 64,
    COUNT_BITS = 20, /* of a cell */
    DISTANCES = 32,  /* further items count as the last of these */
    FACTOR_ONE = 64, /* of a vote's factor for distance, and for length */
    FACTOR_ITSELF = 19,
    LAMBDA_MAX = 16,
};

#define NEIGHBOUR_NONE UINT32_MAX

/* A row's key is the item's number if one shard votes, which saves looking up its hash for every
 * vote. Otherwise it is the hash. */
struct sums {
    uint32_t *table; /* row + 1 by key, 0 free */
    uint32_t table_mask;
    bool by_hash;
    uint64_t *keys;
    uint32_t row_count;
    uint32_t related;
    /* Per row and query item: the sum of votes in the upper bits, the number of
     * neighbours in the lower COUNT_BITS, so that one addition counts both. */
    uint64_t *cells;
    /* Per row: the last actor with several neighbours who voted for it, and for which
     * query items. */
    struct row_voter {
        uint32_t actor;
        uint16_t mask;
        uint16_t shard; /* the last that voted for it, from 1 */
    } * voters;
    uint16_t shard; /* that votes now */
};

static uint32_t sums_row(struct sums *sums, const struct item_index *items, uint32_t item)
{
    uint64_t key = sums->by_hash ? item_index_at(items, item)->sku_hash : item;
    uint32_t place =
        (uint32_t)(key * UINT64_C(0x9e3779b97f4a7c15) >> 32) & sums->table_mask;
    while (sums->table[place] != 0) {
        uint32_t row = sums->table[place] - 1;
        if (sums->keys[row] == key) {
            return row;
        }
        place = (place + 1) & sums->table_mask;
    }
    uint32_t row = sums->row_count++;
    size_t first = (size_t)row * sums->related;
    sums->table[place] = row + 1;
    sums->keys[row] = key;
    memory_prefetch(&item_index_at(items, item)->sku_hash); /* for sums_unpack */
    sums->voters[row].shard = 0;
    for (uint32_t q = 0; q < sums->related; q++) {
        sums->cells[first + q] = 0;
    }
    return row;
}

/* The most rows that the search can add. */
static uint64_t search_rows(const struct search *search, bool by_hash)
{
    uint64_t rows = 0, items = item_index_count(&search->evidence->items);
    for (uint32_t i = 0; i < search->neighbour_count; i++) {
        struct session_record *record =
            session_pool_at(search->pool, search->neighbours[i].session);
        rows += record->item_count;
        memory_prefetch(session_marks(record));
        for (uint32_t n = 0; by_hash && n < record->item_count; n++) {
            memory_prefetch(item_index_at(&search->evidence->items, record->items[n]));
        }
    }
    return rows < items ? rows : items;
}

static bool sums_init(struct sums *sums, const struct search *searches, size_t count)
{
    struct arena *scratch = searches->scratch;
    uint64_t rows = 0, size = TABLE_SIZE_MIN;
    for (size_t s = 0; s < count; s++) {
        rows += search_rows(&searches[s], count > 1);
    }
    while (size < rows * 2) {
        size *= 2;
    }
    *sums = (struct sums){.table_mask = (uint32_t)(size - 1),
                          .by_hash = count > 1,
                          .related =
                              recommend_query_columns(searches->query, searches->items)};
    size_t cells = (size_t)rows * sums->related;
    sums->table = arena_zalloc(scratch, (size_t)size * sizeof *sums->table);
    sums->keys = arena_alloc(scratch, (size_t)rows * sizeof *sums->keys);
    sums->cells = arena_alloc(scratch, cells * sizeof *sums->cells);
    sums->voters = arena_alloc(scratch, (size_t)rows * sizeof *sums->voters);
    return sums->voters != NULL && sums->table != NULL && sums->keys != NULL &&
           sums->cells != NULL;
}

_Static_assert(RECOMMEND_SESSIONS_MAX + EVIDENCE_BUCKETS_MAX < 1 << COUNT_BITS &&
                   LAMBDA_MAX * FACTOR_ONE * FACTOR_ONE < 1 << (63 - 2 * COUNT_BITS),
               "both parts of a cell fit");

/* What a neighbour gives before each item's distance counts. Query items are numbered newest
 * first. */
static uint64_t neighbour_vote(const struct search *search, uint32_t newest,
                               uint32_t item_count)
{
    /* 16 exp(-pos / 6) */
    static const uint8_t lambdas[RECOMMEND_CLICKS_MAX] = {16, 14, 11, 10, 8, 7, 6, 5, 4};
    uint32_t position = search->items->position[newest];
    if (!search->query->positional) {
        return 10 - (position + 1);
    }
    /* Roots of numbers below 2^52 are exact in a double. */
    uint32_t share = FACTOR_ONE * FACTOR_ONE * FACTOR_ONE * FACTOR_ONE / item_count;
    return lambdas[position] * (uint64_t)(uint32_t)sqrt((uint32_t)sqrt(share));
}

/* Ages count from the session's end: a lower one came later. Items of one moment, such as the
 * lines of an order, are as near as the next click. */
static uint64_t distance_factor(uint32_t age, uint32_t anchor_age)
{
    /* 64 for the next click, then 64 exp(-(d - 1) / 12) / 1.2 */
    static const uint8_t factors[DISTANCES] = {64, 64, 49, 45, 42, 38, 35, 32, 30, 27, 25,
                                               23, 21, 20, 18, 17, 15, 14, 13, 12, 11, 10,
                                               9,  9,  8,  7,  7,  6,  6,  5,  5,  4};
    uint32_t distance = age > anchor_age ? age - anchor_age : anchor_age - age;
    uint64_t factor = factors[distance < DISTANCES ? distance : DISTANCES - 1];
    return age > anchor_age ? factor * 3 / 4 : factor;
}

/* The query items for which the actor has not voted for this row yet. */
static uint32_t voter_claim(struct row_voter *voter, uint32_t actor, uint32_t mask)
{
    uint32_t before = voter->actor == actor ? voter->mask : 0;
    voter->actor = actor;
    voter->mask = (uint16_t)(before | mask);
    return mask & ~before;
}

/* `actor` names an actor with several neighbours, which are added in a row; or is NONE. */
static void sums_add(struct sums *sums, struct search *search,
                     const struct candidate *neighbour, uint32_t actor)
{
    struct session_record *record = session_pool_at(search->pool, neighbour->session);
    const uint16_t *marks = session_marks(record);
    uint32_t newest = (uint32_t)__builtin_ctz(neighbour->mask), anchor = 0;
    uint64_t base = neighbour_vote(search, newest, record->item_count);
    while (record->items[anchor] != search->number[newest]) {
        anchor++;
    }
    for (uint32_t n = 0; n < record->item_count; n++) {
        uint32_t row = sums_row(sums, &search->evidence->items, record->items[n]);
        uint32_t voting = neighbour->mask;
        uint64_t *cells = &sums->cells[(size_t)row * sums->related], vote = base;
        if (sums->voters[row].shard != sums->shard) {
            sums->voters[row] =
                (struct row_voter){.actor = NEIGHBOUR_NONE, .shard = sums->shard};
            search->item_count++;
        }
        if (search->query->positional) {
            vote *= n == anchor ? FACTOR_ITSELF
                                : distance_factor(marks[n] & SESSION_MARK_AGE,
                                                  marks[anchor] & SESSION_MARK_AGE);
        }
        if (search->query->directed && newest == 0 &&
            (marks[n] & SESSION_MARK_AGE) + 1 == (marks[anchor] & SESSION_MARK_AGE)) {
            voting |= 1u << search->items->count;
        }
        if (actor != NEIGHBOUR_NONE) {
            voting = voter_claim(&sums->voters[row], actor, voting);
        }
        if (voting >> search->items->count != 0) {
            cells[search->items->count]++;
        }
        for (uint32_t mask = neighbour->mask; mask != 0; mask &= mask - 1) {
            uint32_t q = (uint32_t)__builtin_ctz(mask);
            cells[q] += (voting >> q & 1) * vote << COUNT_BITS | 1;
        }
    }
}

/* A neighbour's place among those of its actor. */
struct actor_link {
    uint32_t next; /* older, or NEIGHBOUR_NONE */
    bool follows;  /* there is a newer one */
};

static struct hash128 neighbour_actor(const struct search *search, uint32_t neighbour)
{
    return session_pool_at(search->pool, search->neighbours[neighbour].session)->customer;
}

/* An actor's neighbours lie in one bucket, newest first. NULL past the arena's limit. */
static struct actor_link *actors_link(const struct search *search)
{
    size_t size = TABLE_SIZE_MIN;
    while (size < (size_t)search->neighbour_count * 2) {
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

static bool sums_unpack(const struct sums *sums, const struct search *search,
                        struct recommend_partial *out)
{
    size_t cells = (size_t)sums->row_count * sums->related;
    out->items = arena_alloc(search->arena, sums->row_count * sizeof *out->items);
    out->parts = arena_alloc(search->arena, cells * sizeof *out->parts);
    out->evidence = arena_alloc(search->arena, cells * sizeof *out->evidence);
    if (out->items == NULL || out->parts == NULL || out->evidence == NULL) {
        return false;
    }
    size_t cell = 0;
    for (uint32_t row = 0; row < sums->row_count; row++) {
        out->items[row] = sums->by_hash ? sums->keys[row]
                                        : item_index_at(&search->evidence->items,
                                                        (uint32_t)sums->keys[row])
                                              ->sku_hash;
        for (uint32_t q = 0; q < sums->related; q++, cell++) {
            uint32_t weight = q < search->items->count ? search->items->weight[q] : 0;
            out->parts[cell] = (int64_t)((sums->cells[cell] >> COUNT_BITS) * weight);
            out->evidence[cell] = (uint32_t)sums->cells[cell] & ((1u << COUNT_BITS) - 1);
        }
    }
    out->item_count = sums->row_count;
    return true;
}

static bool sums_add_shard(struct sums *sums, struct search *search)
{
    const struct actor_link *links = actors_link(search);
    sums->shard++;
    for (uint32_t i = 0; links != NULL && i < search->neighbour_count; i++) {
        uint32_t actor = links[i].next != NEIGHBOUR_NONE ? i : NEIGHBOUR_NONE;
        for (uint32_t n = i; !links[i].follows && n != NEIGHBOUR_NONE;
             n = links[n].next) {
            sums_add(sums, search, &search->neighbours[n], actor);
        }
    }
    return links != NULL;
}

enum status search_sum(struct search *searches, size_t count,
                       struct recommend_partial *out)
{
    struct sums sums;
    if (!sums_init(&sums, searches, count)) {
        return STATUS_TOO_LARGE;
    }
    for (size_t s = 0; s < count; s++) {
        if (searches[s].neighbour_count > 0 && !sums_add_shard(&sums, &searches[s])) {
            return STATUS_TOO_LARGE;
        }
        out->neighbours += searches[s].neighbour_count;
    }
    return sums_unpack(&sums, searches, out) ? STATUS_OK : STATUS_TOO_LARGE;
}
