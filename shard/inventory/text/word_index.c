/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/word_index.h"

#include <roaring/roaring.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/inventory/sku_term.h"
#include "shard/inventory/term_sets.h"

enum {
    VOCABULARY_BUCKETS = 1024,
    NUMBERS_BATCH = 256,
    NAME_WORDS_MAX = 63,
    NAME_SHARE_PARTS =
        4, /* one part of a relevance is the share of the name that the query covers */
};

/* How a SKU has a word of the query, best first. */
enum hit {
    HIT_NAME,
    HIT_NAME_PREFIX,
    HIT_ELSEWHERE,
    HIT_ELSEWHERE_PREFIX,
    HITS,
};

static const uint8_t hit_points[HITS] = {6, 4, 3, 2};

/* A word of two letters or more that some SKU has. */
struct vocabulary_word {
    struct map_node node; /* its hash is the word's term in names */
    uint32_t place;       /* in its bucket */
    uint8_t size;
    uint8_t text[];
};

/* Words with the same first two characters share a bucket. */
struct vocabulary_bucket {
    struct vocabulary_entry {
        uint64_t
            start; /* the first bytes, so that most words are passed over without reading them */
        struct vocabulary_word *word;
    } * entries;
    size_t count;
    size_t capacity;
};

struct word_index {
    struct term_sets *term_sets;
    uint64_t name_term;
    uint64_t other_term;
    struct map words;
    struct vocabulary_bucket *buckets; /* NULL before the first word */
    uint64_t word_bytes;
    /* By SKU number, so that a search reads no rows. */
    uint64_t *hashes;
    uint8_t *name_words; /* at most NAME_WORDS_MAX */
    size_t sku_capacity;
};

struct word_index *word_index_new(struct term_sets *term_sets, uint64_t hash_seed)
{
    struct word_index *index = memory_zalloc(sizeof *index);
    index->term_sets = term_sets;
    index->name_term = sku_term_present(hash_seed, SKU_TERM_NAME_WORD, (struct slice){0});
    index->other_term =
        sku_term_present(hash_seed, SKU_TERM_OTHER_WORD, (struct slice){0});
    map_init(&index->words);
    return index;
}

void word_index_free(struct word_index *index)
{
    for (size_t i = 0; index->buckets != NULL && i < VOCABULARY_BUCKETS; i++) {
        for (size_t n = 0; n < index->buckets[i].count; n++) {
            free(index->buckets[i].entries[n].word);
        }
        free(index->buckets[i].entries);
    }
    map_close(&index->words);
    free(index->buckets);
    free(index->hashes);
    free(index->name_words);
    free(index);
}

uint64_t word_index_bytes(const struct word_index *index)
{
    return index->word_bytes + index->sku_capacity * (sizeof *index->hashes + 1) +
           (index->buckets != NULL ? VOCABULARY_BUCKETS * sizeof *index->buckets : 0);
}

/* --- The vocabulary -------------------------------------------------------------------- */

static uint64_t start_of(const uint8_t *text, size_t size)
{
    uint64_t start = 0;
    memcpy(&start, text, size < sizeof start ? size : sizeof start);
    return start;
}

static struct vocabulary_bucket *bucket_of(const struct word_index *index,
                                           struct slice word)
{
    return &index->buckets[hash_mix(start_of(word.data, word_head_size(word))) %
                           VOCABULARY_BUCKETS];
}

static bool word_equal(const struct map_node *node, const void *key)
{
    return node->hash == *(const uint64_t *)key;
}

static uint64_t word_bytes(struct slice text)
{
    return sizeof(struct vocabulary_word) + text.size +
           2 * sizeof(struct vocabulary_entry);
}

static void vocabulary_add(struct word_index *index, struct slice text)
{
    uint64_t term = sku_term_text(index->name_term, text);
    if (map_find(&index->words, term, word_equal, &term) != NULL) {
        return;
    }
    if (index->buckets == NULL) {
        index->buckets = memory_zalloc(VOCABULARY_BUCKETS * sizeof *index->buckets);
    }
    struct vocabulary_bucket *bucket = bucket_of(index, text);
    struct vocabulary_word *word = memory_zalloc(sizeof *word + text.size);
    word->place = (uint32_t)bucket->count;
    word->size = (uint8_t)text.size;
    memcpy(word->text, text.data, text.size);
    memory_reserve((void **)&bucket->entries, &bucket->capacity, bucket->count + 1,
                   sizeof *bucket->entries);
    bucket->entries[bucket->count++] =
        (struct vocabulary_entry){start_of(text.data, text.size), word};
    map_insert(&index->words, &word->node, term);
    index->word_bytes += word_bytes(text);
}

static void vocabulary_remove_unused(struct word_index *index, struct slice text)
{
    uint64_t term = sku_term_text(index->name_term, text);
    if (term_sets_find(index->term_sets, term) != NULL ||
        term_sets_find(index->term_sets, sku_term_text(index->other_term, text)) !=
            NULL) {
        return;
    }
    struct vocabulary_word *word =
        (void *)map_find(&index->words, term, word_equal, &term);
    if (word == NULL) {
        return; /* the SKU had it twice */
    }
    struct vocabulary_bucket *bucket = bucket_of(index, text);
    bucket->entries[word->place] = bucket->entries[--bucket->count];
    bucket->entries[word->place].word->place = word->place;
    map_remove(&index->words, &word->node);
    index->word_bytes -= word_bytes(text);
    free(word);
}

/* --- Following the SKUs ---------------------------------------------------------------- */

struct word_change {
    struct word_index *index;
    uint32_t number;
    bool adds;
};

static void word_change_visit(void *context, enum word_field field,
                              const struct word *word)
{
    const struct word_change *change = context;
    struct word_index *index = change->index;
    bool in_name = field == WORD_FIELD_NAME;
    uint64_t term =
        sku_term_text(in_name ? index->name_term : index->other_term, word->text);
    if (change->adds) {
        term_sets_add(index->term_sets, term, change->number);
        uint8_t *words = &index->name_words[change->number];
        *words = (uint8_t)(*words + (in_name && word->kind != WORD_CHARACTER &&
                                     *words < NAME_WORDS_MAX));
    } else {
        term_sets_remove(index->term_sets, term, change->number);
    }
    if (word->kind == WORD_LETTERS && word_head_size(word->text) > 0) {
        (change->adds ? vocabulary_add : vocabulary_remove_unused)(index, word->text);
    }
}

void word_index_add(struct word_index *index, uint32_t number, uint64_t sku_hash,
                    const struct inventory_sku *sku)
{
    if (number >= index->sku_capacity) {
        memory_reserve((void **)&index->hashes, &index->sku_capacity, (size_t)number + 1,
                       sizeof *index->hashes);
        index->name_words = memory_realloc(index->name_words, index->sku_capacity);
    }
    index->hashes[number] = sku_hash;
    index->name_words[number] = 0;
    sku_words_each(sku, word_change_visit, &(struct word_change){index, number, true});
}

void word_index_remove(struct word_index *index, uint32_t number,
                       const struct inventory_sku *sku)
{
    sku_words_each(sku, word_change_visit, &(struct word_change){index, number, false});
}

/* --- Searching ------------------------------------------------------------------------- */

/* The SKUs that have one word of the query. */
struct word_hits {
    roaring_bitmap_t *skus[HITS];
};

/* A prefix can stand for thousands of words, so they are counted only in the end. */
static void hits_unite(const struct word_index *index, struct slice word,
                       enum word_match match, bool names_only, struct word_hits *hits)
{
    const uint64_t fields[] = {index->name_term, index->other_term};
    for (unsigned i = 0; i < (names_only ? 1 : 2); i++) {
        const struct term_set *set =
            term_sets_find(index->term_sets, sku_term_text(fields[i], word));
        roaring_bitmap_t *into =
            hits->skus[i * HIT_ELSEWHERE + (match == WORD_MATCH_PREFIX)];
        if (set != NULL && set->bitmap != NULL) {
            roaring_bitmap_lazy_or_inplace(into, set->bitmap, true);
        } else if (set != NULL) {
            roaring_bitmap_add(into, set->only);
        }
    }
}

static void hits_find(const struct word_index *index, const struct query_word *wanted,
                      struct word_stemmer *stemmer, struct word_hits *out)
{
    static const uint8_t ones[sizeof(uint64_t)] = {255, 255, 255, 255,
                                                   255, 255, 255, 255};
    const struct slice text = slice_of(wanted->text, wanted->size);
    for (unsigned hit = 0; hit < HITS; hit++) {
        out->skus[hit] = roaring_bitmap_create();
        ASSERT(out->skus[hit] != NULL);
    }
    if (wanted->root_size == 0) {
        hits_unite(index, text, WORD_MATCH_WHOLE, false, out);
    } else if (index->buckets != NULL) {
        const struct vocabulary_bucket *bucket = bucket_of(index, text);
        uint64_t root = start_of(text.data, wanted->root_size),
                 mask = start_of(ones, wanted->root_size);
        for (size_t i = 0; i < bucket->count; i++) {
            if ((bucket->entries[i].start & mask) != root) {
                continue;
            }
            struct slice word =
                slice_of(bucket->entries[i].word->text, bucket->entries[i].word->size);
            enum word_match match = query_word_match(wanted, word, stemmer);
            if (match != WORD_MATCH_NONE) {
                hits_unite(index, word, match,
                           match == WORD_MATCH_PREFIX && wanted->is_short, out);
            }
        }
    }
    for (unsigned hit = 0; hit < HITS; hit++) {
        roaring_bitmap_repair_after_lazy(out->skus[hit]);
    }
}

/* Leaves each SKU in its best bitmap, and in `skus` only those that are in one. */
static void hits_restrict(struct word_hits *hits, roaring_bitmap_t *skus)
{
    for (unsigned hit = 0; hit < HITS; hit++) {
        roaring_bitmap_and_inplace(hits->skus[hit], skus);
        roaring_bitmap_andnot_inplace(skus, hits->skus[hit]);
    }
    roaring_bitmap_clear(skus);
    for (unsigned hit = 0; hit < HITS; hit++) {
        roaring_bitmap_lazy_or_inplace(skus, hits->skus[hit], true);
    }
    roaring_bitmap_repair_after_lazy(skus);
}

/* The caller frees them. An iterator is several times slower. */
static uint32_t *numbers_of(const roaring_bitmap_t *skus, size_t *out_count)
{
    *out_count = (size_t)roaring_bitmap_get_cardinality(skus);
    uint32_t *numbers = memory_alloc((*out_count + 1) * sizeof *numbers);
    roaring_bitmap_to_uint32_array(skus, numbers);
    return numbers;
}

static void points_add(const roaring_bitmap_t *skus, uint8_t points, uint8_t *sums)
{
    size_t count = 0;
    uint32_t *numbers = numbers_of(skus, &count);
    for (size_t i = 0; i < count; i++) {
        sums[numbers[i]] = (uint8_t)(sums[numbers[i]] + points);
    }
    free(numbers);
}

/* The relevance is the share of the possible points, and up to a quarter less for a long name. */
static void matches_visit(const struct word_index *index, const roaring_bitmap_t *skus,
                          const uint8_t *sums, uint32_t words,
                          eligibility_match_visit *visit, void *context)
{
    uint32_t unit =
        ELIGIBILITY_RELEVANCE_MAX / (NAME_SHARE_PARTS * hit_points[HIT_NAME] * words);
    uint32_t per_point[NAME_WORDS_MAX + 1], relevances[NUMBERS_BATCH];
    uint64_t hashes[NUMBERS_BATCH];
    size_t total = 0;
    uint32_t *numbers = numbers_of(skus, &total);
    for (uint32_t length = 0; length <= NAME_WORDS_MAX; length++) {
        per_point[length] = (NAME_SHARE_PARTS - 1) * unit +
                            unit * words / (length > words ? length : words);
    }
    for (size_t first = 0; first < total; first += NUMBERS_BATCH) {
        uint32_t count =
            total - first < NUMBERS_BATCH ? (uint32_t)(total - first) : NUMBERS_BATCH;
        for (uint32_t i = 0; i < count; i++) {
            uint32_t number = numbers[first + i];
            hashes[i] = index->hashes[number];
            relevances[i] = sums[number] * per_point[index->name_words[number]];
        }
        visit(context, hashes, relevances, count);
    }
    free(numbers);
}

void word_index_search(const struct word_index *index, const struct word_query *query,
                       roaring_bitmap_t *skus, eligibility_match_visit *visit,
                       void *context)
{
    struct word_stemmer stemmer = {.language = query->language};
    uint8_t *sums = visit != NULL ? memory_zalloc(index->sku_capacity + 1) : NULL;
    if (query->count == 0) {
        roaring_bitmap_clear(skus);
    }
    for (uint32_t i = 0; i < query->count && !roaring_bitmap_is_empty(skus); i++) {
        struct word_hits hits;
        hits_find(index, &query->words[i], &stemmer, &hits);
        hits_restrict(&hits, skus);
        for (unsigned hit = 0; hit < HITS; hit++) {
            if (sums != NULL) {
                points_add(hits.skus[hit], hit_points[hit], sums);
            }
            roaring_bitmap_free(hits.skus[hit]);
        }
    }
    if (visit != NULL && query->count > 0) {
        matches_visit(index, skus, sums, query->count, visit, context);
    }
    word_stemmer_close(&stemmer);
    free(sums);
}
