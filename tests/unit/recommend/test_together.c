/* SPDX-License-Identifier: Apache-2.0 */
/* Counts without a cut-off, against looking at every session and history in turn. */
#include "shard/base/rng.h"
#include "shard/base/slicing.h"
#include "shard/recommend/evidence.h"
#include "shard/recommend/histories.h"
#include "shard/recommend/together.h"
#include "tests/lib/test.h"

enum {
    STORES = 300,
    PEOPLE_MAX = 40,
    STEPS_MAX = 8,
    ITEMS = 6,
    PAIRS = 3 * ITEMS * ITEMS,
};

/* One session and one history each, of the same items in the same order. */
struct people {
    uint64_t items[PEOPLE_MAX][STEPS_MAX];
    uint32_t item_count[PEOPLE_MAX];
    bool gone[PEOPLE_MAX];
    unsigned count;
};

static struct hash128 who(unsigned person)
{
    return (struct hash128){hash_mix(person + 1), person};
}

static void people_make(struct rng *rng, struct people *people)
{
    people->count = (unsigned)rng_below(rng, PEOPLE_MAX + 1);
    for (unsigned p = 0; p < people->count; p++) {
        people->gone[p] = rng_below(rng, 5) == 0;
        people->item_count[p] = 1 + (uint32_t)rng_below(rng, STEPS_MAX);
        for (uint32_t i = 0; i < people->item_count[p]; i++) {
            people->items[p][i] = 1 + rng_below(rng, ITEMS);
        }
    }
}

/* When a line was bought: some put up to three into one basket. */
static uint32_t basket_of(unsigned person, uint32_t line)
{
    return line / (1 + person % 3);
}

static void people_put(const struct people *people, struct evidence *evidence,
                       struct histories *histories)
{
    for (unsigned p = 0; p < people->count; p++) {
        struct histories_action actions[STEPS_MAX];
        for (uint32_t i = 0; i < people->item_count[p]; i++) {
            actions[i] = (struct histories_action){.sku_hash = people->items[p][i],
                                                   .at_ms = basket_of(p, i),
                                                   .quantity = 1,
                                                   .kind = 6};
        }
        const struct evidence_session session = {.session_hash = p + 1,
                                                 .customer = who(p),
                                                 .end_ms = p,
                                                 .items = people->items[p],
                                                 .item_count = people->item_count[p]};
        evidence_put(evidence, &session);
        histories_put(histories, who(p), actions, people->item_count[p]);
    }
    for (unsigned p = 0; p < people->count; p++) {
        if (people->gone[p]) {
            evidence_remove(evidence, p + 1);
            histories_put(histories, who(p), NULL, 0);
        }
    }
}

/* Whether a basket holds nothing but the item of its line i. */
static bool alone(const struct people *people, unsigned person, uint32_t i)
{
    for (uint32_t n = 0; n < people->item_count[person]; n++) {
        if (basket_of(person, n) == basket_of(person, i) &&
            people->items[person][n] != people->items[person][i]) {
            return false;
        }
    }
    return true;
}

/* Whether `item` is in a basket with `related`, or at most `window` baskets later; one that
 * follows its like, both with one item alone, is the same. */
static bool follows(const struct people *people, unsigned person, uint64_t related,
                    uint64_t item, uint32_t window)
{
    const uint64_t *items = people->items[person];
    uint32_t baskets[STEPS_MAX] = {0};
    for (uint32_t i = 1; i < people->item_count[person]; i++) {
        bool same = basket_of(person, i) == basket_of(person, i - 1) ||
                    (items[i] == items[i - 1] && alone(people, person, i) &&
                     alone(people, person, i - 1));
        baskets[i] = baskets[i - 1] + !same;
    }
    for (uint32_t i = 0; i < people->item_count[person]; i++) {
        for (uint32_t n = 0; n < people->item_count[person]; n++) {
            if (items[i] == related && items[n] == item && baskets[n] >= baskets[i] &&
                baskets[n] - baskets[i] <= window) {
                return true;
            }
        }
    }
    return false;
}

static uint64_t people_with(const struct people *people,
                            const struct together_query *query,
                            const struct together_pair *pair)
{
    uint64_t count = 0;
    for (unsigned p = 0; p < people->count; p++) {
        bool item = false, related = false;
        for (uint32_t i = 0; i < people->item_count[p]; i++) {
            item = item || people->items[p][i] == pair->item;
            related = related || people->items[p][i] == pair->related;
        }
        bool left_out = pair->kind == RECOMMEND_REASON_NEIGHBOURS
                            ? query->exclude_session == p + 1
                            : query->exclude_customer && query->customer.low == p;
        count += item && related && !people->gone[p] && !left_out &&
                 (pair->kind != RECOMMEND_REASON_THEN_BOUGHT ||
                  follows(people, p, pair->related, pair->item, query->window));
    }
    return count;
}

/* Returns the number of slices. */
static unsigned count_in_slices(const struct evidence *evidence,
                                const struct histories *histories,
                                const struct together_query *query, uint64_t *out_counts)
{
    struct slicing slicing = {0};
    const uint64_t *counts;
    struct arena arena;
    unsigned slices = 0;
    arena_init(&arena, NULL, 0, 0);
    do {
        slicing.more = false;
        EXPECT_OK(together_count(evidence, histories, query, &slicing, &arena, &counts));
        slices++;
    } while (slicing.more);
    memcpy(out_counts, counts, query->pair_count * sizeof *counts);
    arena_close(&arena);
    return slices;
}

TEST(together, equals_counting_people_one_by_one)
{
    static const enum recommend_reason_kind kinds[] = {RECOMMEND_REASON_NEIGHBOURS,
                                                       RECOMMEND_REASON_ALSO_BOUGHT,
                                                       RECOMMEND_REASON_THEN_BOUGHT};
    struct together_pair pairs[PAIRS];
    for (unsigned i = 0; i < PAIRS; i++) {
        pairs[i] = (struct together_pair){1 + i % ITEMS, 1 + i / ITEMS % ITEMS,
                                          kinds[i / (ITEMS * ITEMS)]};
    }
    for (uint64_t seed = 1; seed <= STORES; seed++) {
        struct evidence *evidence = evidence_new(&(struct evidence_options){0});
        struct histories *histories = histories_new(&(struct histories_options){0});
        struct people people;
        struct rng rng;
        uint64_t counts[PAIRS];
        rng_init(&rng, seed);
        people_make(&rng, &people);
        people_put(&people, evidence, histories);
        const struct together_query query = {.pairs = pairs,
                                             .pair_count = PAIRS,
                                             .window = 1 + (uint32_t)rng_below(&rng, 4),
                                             .exclude_session = rng_below(&rng, 3),
                                             .exclude_customer = rng_below(&rng, 2) == 0,
                                             .customer = who(1)};
        (void)count_in_slices(evidence, histories, &query, counts);
        for (unsigned i = 0; i < PAIRS; i++) {
            uint64_t wanted = people_with(&people, &query, &pairs[i]);
            if (counts[i] != wanted) {
                test_fail(__FILE__, __LINE__,
                          "seed %" PRIu64 " pair %u: %" PRIu64 ", not %" PRIu64, seed, i,
                          counts[i], wanted);
            }
        }
        histories_free(histories);
        evidence_free(evidence);
    }
}

TEST(together, gives_up_where_too_many_would_have_to_be_looked_at)
{
    struct evidence *evidence = evidence_new(&(struct evidence_options){0});
    struct histories *histories = histories_new(&(struct histories_options){0});
    const uint64_t items[] = {1, 2};
    struct together_pair pairs[TOGETHER_PAIRS_MAX];
    uint64_t counts[TOGETHER_PAIRS_MAX];
    enum {
        SESSIONS = 1000
    };
    for (uint64_t i = 0; i < SESSIONS; i++) {
        evidence_put(evidence, &(struct evidence_session){.session_hash = i + 1,
                                                          .customer = {hash_mix(i), i},
                                                          .items = items,
                                                          .item_count = 2});
    }
    for (unsigned i = 0; i < TOGETHER_PAIRS_MAX; i++) {
        pairs[i] = (struct together_pair){1, 2, RECOMMEND_REASON_NEIGHBOURS};
    }
    const struct together_query query = {.pairs = pairs,
                                         .pair_count = TOGETHER_PAIRS_MAX};
    EXPECT(count_in_slices(evidence, histories, &query, counts) >=
           TOGETHER_LOOKS_MAX / TOGETHER_SLICE_LOOKS - 1);
    EXPECT_EQ(counts[0], SESSIONS);
    EXPECT_EQ(counts[TOGETHER_LOOKS_MAX / SESSIONS - 1], SESSIONS);
    EXPECT(counts[TOGETHER_LOOKS_MAX / SESSIONS] == TOGETHER_TOO_MANY);
    EXPECT(counts[TOGETHER_PAIRS_MAX - 1] == TOGETHER_TOO_MANY);
    histories_free(histories);
    evidence_free(evidence);
}
