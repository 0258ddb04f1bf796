/* SPDX-License-Identifier: Apache-2.0 */
/* Every cell of a search's result, against the rules of search.h written out plainly. */
#include <math.h>
#include <stdlib.h>

#include "shard/base/rng.h"
#include "shard/recommend/search_private.h"
#include "tests/lib/test.h"
#include "tests/unit/recommend/world.h"

enum {
    STORES = 150,
    QUERIES = 8,
    SESSIONS_MAX = 1500,
    CATALOGUE_MAX = 120,
    COLUMNS_MAX = RECOMMEND_CLICKS_MAX + 1,
};

/* Item i has the SKU hash i + 1. */
struct session {
    struct evidence_session put;
    uint64_t items[CATALOGUE_MAX];
    uint16_t ages[CATALOGUE_MAX];
    bool removed;
};

struct store {
    struct session sessions[SESSIONS_MAX]; /* newest first */
    uint32_t session_count;
    uint32_t catalogue;
    struct world world;
};

struct expected {
    int64_t parts[CATALOGUE_MAX][COLUMNS_MAX];
    uint32_t evidence[CATALOGUE_MAX][COLUMNS_MAX];
    uint32_t shards[CATALOGUE_MAX]; /* bit s: shard s voted for it */
    uint64_t neighbours;
};

static int session_compare(const void *left, const void *right)
{
    const struct evidence_session *a = left, *b = right;
    if (a->end_ms != b->end_ms) {
        return a->end_ms > b->end_ms ? -1 : 1;
    }
    return a->session_hash > b->session_hash ? -1 : a->session_hash < b->session_hash;
}

static int session_find(const struct session *session, uint64_t sku_hash)
{
    for (uint32_t i = 0; i < session->put.item_count; i++) {
        if (session->items[i] == sku_hash) {
            return (int)i;
        }
    }
    return -1;
}

static uint64_t random_item(struct rng *rng, const struct store *store)
{
    return 1 + rng_below(rng, 1 + rng_below(rng, store->catalogue));
}

/* Ends and the upper halves of hashes often tie, and actors have several sessions. */
static void store_open(struct store *store, struct rng *rng)
{
    uint32_t buckets = 1u << rng_below(rng, 7);
    uint64_t ends = 1 + (rng_next(rng) >> (44 + rng_below(rng, 20)));
    uint64_t actors = 1 + rng_below(rng, 3000), length = rng_below(rng, 4) ? 8 : 200;
    store->catalogue = 1 + (uint32_t)rng_below(rng, CATALOGUE_MAX);
    store->session_count = 1 + (uint32_t)rng_below(rng, SESSIONS_MAX);
    for (uint32_t s = 0; s < store->session_count; s++) {
        struct session *session = &store->sessions[s];
        uint64_t actor = hash_mix(1 + rng_below(rng, actors));
        *session =
            (struct session){.put = {.session_hash = rng_below(rng, 50) << 32 | (s + 1),
                                     .customer = {actor, hash_mix(actor)},
                                     .end_ms = (int64_t)rng_below(rng, ends)}};
        for (uint64_t left = 1 + rng_below(rng, length); left > 0; left--) {
            uint64_t item = random_item(rng, store);
            if (session_find(session, item) < 0) {
                session->ages[session->put.item_count] = (uint16_t)rng_below(rng, length);
                session->items[session->put.item_count++] = item;
            }
        }
    }
    world_open(&store->world, 1 + (int)rng_below(rng, buckets < 4 ? buckets : 4),
               &(struct evidence_options){.bucket_count = buckets});
    for (uint32_t s = 0; s < store->session_count; s++) {
        struct evidence_session put = store->sessions[s].put;
        put.items = store->sessions[s].items;
        put.ages = store->sessions[s].ages;
        world_put(&store->world, &put);
    }
    qsort(store->sessions, store->session_count, sizeof *store->sessions,
          session_compare);
}

static bool query_excludes(const struct recommend_query *query,
                           const struct session *session)
{
    return session->removed || session->put.session_hash == query->exclude_session ||
           (query->exclude_customer &&
            session->put.customer.high == query->customer.high);
}

static uint32_t similarity(const struct recommend_items *items,
                           const struct session *session)
{
    uint32_t sum = 0;
    for (uint32_t q = 0; q < items->count; q++) {
        sum += session_find(session, items->sku_hash[q]) >= 0 ? items->weight[q] : 0;
    }
    return sum;
}

/* Newest first. */
static uint32_t plain_neighbours(const struct store *store,
                                 const struct recommend_query *query,
                                 const struct recommend_items *items, uint32_t bucket,
                                 const struct session **out)
{
    static const struct session *candidates[SESSIONS_MAX];
    static uint32_t sims[SESSIONS_MAX];
    uint32_t v = query->bucket_count, count = 0, kept = 0;
    for (uint32_t s = 0; s < store->session_count && count * v < query->candidates; s++) {
        const struct session *session = candidates[count] = &store->sessions[s];
        if (evidence_bucket(session->put.customer.high, v) == bucket &&
            !query_excludes(query, session)) {
            sims[count] = similarity(items, session);
            count += sims[count] > 0;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t better = 0;
        for (uint32_t j = 0; j < count; j++) {
            better += sims[j] > sims[i] || (sims[j] == sims[i] && j < i);
        }
        if (better * v < query->neighbours) {
            out[kept++] = candidates[i];
        }
    }
    return kept;
}

static int64_t plain_vote(const struct recommend_query *query,
                          const struct session *session, uint32_t position, int anchor,
                          int item)
{
    static const int lambdas[] = {16, 14, 11, 10, 8, 7, 6, 5, 4};
    static const int factors[] = {64, 64, 49, 45, 42, 38, 35, 32, 30, 27, 25,
                                  23, 21, 20, 18, 17, 15, 14, 13, 12, 11, 10,
                                  9,  9,  8,  7,  7,  6,  6,  5,  5,  4};
    int later = session->ages[anchor] - session->ages[item];
    int64_t length = 64, factor = factors[abs(later) < 31 ? abs(later) : 31];
    while (length * length * length * length * session->put.item_count > 1 << 24) {
        length--;
    }
    factor = item == anchor ? 19 : later < 0 ? factor * 3 / 4 : factor;
    return query->positional ? lambdas[position] * length * factor : 9 - position;
}

/* voted[item][column]: a newer neighbour of the same actor has had the vote. */
static void plain_add(struct expected *out, const struct recommend_query *query,
                      const struct recommend_items *items, const struct session *session,
                      bool voted[CATALOGUE_MAX][COLUMNS_MAX])
{
    uint32_t newest = 0;
    while (session_find(session, items->sku_hash[newest]) < 0) {
        newest++;
    }
    int anchor = session_find(session, items->sku_hash[newest]);
    for (int i = 0; i < (int)session->put.item_count; i++) {
        uint64_t item = session->items[i] - 1;
        int64_t vote = plain_vote(query, session, items->position[newest], anchor, i);
        for (uint32_t q = 0; q < items->count; q++) {
            if (session_find(session, items->sku_hash[q]) >= 0) {
                out->evidence[item][q]++;
                out->parts[item][q] += voted[item][q] ? 0 : vote * items->weight[q];
                voted[item][q] = query->positional;
            }
        }
        if (query->directed && newest == 0 &&
            session->ages[i] + 1 == session->ages[anchor]) {
            out->evidence[item][items->count] += !voted[item][items->count];
            voted[item][items->count] = true;
        }
    }
}

static void plain_search(const struct store *store, const struct recommend_query *query,
                         struct expected *out)
{
    static const struct session *neighbours[SESSIONS_MAX];
    struct recommend_items items;
    recommend_query_items(query, &items);
    *out = (struct expected){0};
    for (uint32_t bucket = 0; bucket < query->bucket_count; bucket++) {
        uint32_t count = query->buckets >> bucket & 1
                             ? plain_neighbours(store, query, &items, bucket, neighbours)
                             : 0;
        uint32_t shard = 0;
        while ((store->world.masks[shard] >> bucket & 1) == 0) {
            shard++;
        }
        out->neighbours += count;
        for (uint32_t first = 0; first < count; first++) {
            const struct session *actor = neighbours[first];
            bool voted[CATALOGUE_MAX][COLUMNS_MAX] = {0};
            for (uint32_t n = first; actor != NULL && n < count; n++) {
                const struct session *session = neighbours[n];
                if (session == NULL ||
                    session->put.customer.high != actor->put.customer.high) {
                    continue;
                }
                plain_add(out, query, &items, session, voted);
                for (uint32_t i = 0; i < session->put.item_count; i++) {
                    out->shards[session->items[i] - 1] |= 1u << shard;
                }
                neighbours[n] = NULL;
            }
        }
    }
}

static void expect_search(struct recommend_share *shares, size_t count,
                          const struct recommend_query *query, enum search_kernel kernel,
                          const struct expected *expected)
{
    struct recommend_partial partial;
    struct arena arena;
    bool seen[CATALOGUE_MAX] = {0};
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(search_shares(shares, count, query, kernel, &arena, &partial));
    EXPECT_EQ(partial.neighbours, expected->neighbours);
    for (uint32_t row = 0; row < partial.item_count; row++) {
        uint64_t item = partial.items[row] - 1;
        EXPECT(item < CATALOGUE_MAX && !seen[item]);
        seen[item] = true;
        EXPECT(memcmp(&partial.parts[(size_t)row * partial.related],
                      expected->parts[item],
                      partial.related * sizeof *partial.parts) == 0);
        EXPECT(memcmp(&partial.evidence[(size_t)row * partial.related],
                      expected->evidence[item],
                      partial.related * sizeof *partial.evidence) == 0);
    }
    for (size_t s = 0; s < count; s++) {
        uint32_t items = 0;
        for (uint32_t item = 0; item < CATALOGUE_MAX; item++) {
            EXPECT_EQ(seen[item], expected->shards[item] != 0);
            items += expected->shards[item] >> s & 1;
        }
        EXPECT_EQ(shares[s].item_count, items);
    }
    arena_close(&arena);
}

static void check_query(struct store *store, struct rng *rng)
{
    static struct expected expected;
    struct evidence_view views[WORLD_SHARDS_MAX];
    struct recommend_share shares[WORLD_SHARDS_MAX];
    uint64_t clicks[RECOMMEND_CLICKS_MAX + 2];
    uint32_t v = store->world.bucket_count;
    size_t count = (size_t)store->world.shard_count;
    struct session *own = &store->sessions[rng_below(rng, 1 + store->session_count / 50)];
    struct recommend_query query = {.clicks = clicks,
                                    .clicks_max = RECOMMEND_CLICKS_MAX,
                                    .bucket_count = v,
                                    .customer = own->put.customer};
    query.click_count = (uint32_t)rng_below(rng, sizeof clicks / sizeof *clicks + 1);
    query.candidates = 1 + (uint32_t)rng_below(rng, 1 + rng_below(rng, 600));
    query.neighbours = 1 + (uint32_t)rng_below(rng, 1 + rng_below(rng, 400));
    query.buckets = (rng_below(rng, 4) ? UINT64_MAX : rng_next(rng)) >> (64 - v);
    query.exclude_session = rng_below(rng, 2) ? own->put.session_hash : 0;
    query.exclude_customer = rng_below(rng, 3) == 0;
    query.positional = rng_below(rng, 4) > 0;
    query.directed = query.positional && rng_below(rng, 2);
    for (uint32_t i = 0; i < query.click_count; i++) {
        clicks[i] = random_item(rng, store);
    }
    for (size_t s = 0; s < count; s++) {
        EXPECT(evidence_read_begin(store->world.shards[s], &views[s]));
        shares[s] =
            (struct recommend_share){.view = &views[s], .buckets = store->world.masks[s]};
    }
    plain_search(store, &query, &expected);
    /* The views still see a session that is removed now; later ones do not. */
    own = &store->sessions[rng_below(rng, store->session_count)];
    if (rng_below(rng, 2) && !own->removed) {
        world_remove(&store->world, own->put.customer.high, own->put.session_hash);
        own->removed = true;
    }
    expect_search(shares, count, &query, SEARCH_KERNEL_PORTABLE, &expected);
    expect_search(shares, count, &query, search_kernel_best(), &expected);
    for (size_t s = 0; s < count; s++) {
        evidence_read_end(&views[s]);
    }
}

TEST(kernel, portable_and_vector_code_equal_the_plain_rules)
{
    static struct store store;
    for (uint64_t seed = 1; seed <= test_rounds(STORES); seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        store_open(&store, &rng);
        for (int i = 0; i < QUERIES; i++) {
            check_query(&store, &rng);
        }
        world_close(&store.world);
    }
}
