/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the word index. It must agree with word_query_matches. */
#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/text/word_index_private.h"

enum {
    NUMBERS_BATCH = 256,
    NAME_SHARE_PARTS =
        4, /* one part of a relevance is the share of the name that the query covers */
    POINTS_WHOLE_ID = UINT8_MAX, /* more than all words can have */
};

/* How a SKU has a word of the query, best first. A joined or split word counts as a prefix. */
enum hit {
    HIT_NAME,
    HIT_NAME_PREFIX,
    HIT_ELSEWHERE,
    HIT_ELSEWHERE_PREFIX,
    HITS,
};

static const uint8_t hit_points[HITS] = {6, 4, 3, 2};

struct search {
    const struct word_index *index;
    struct word_stemmer stemmer;
    uint8_t *sums; /* points by SKU number; NULL if no relevance is wanted */
};

/* --- Bitmaps --------------------------------------------------------------------------- */

static roaring_bitmap_t *allocated(roaring_bitmap_t *bitmap)
{
    ASSERT(bitmap != NULL);
    return bitmap;
}

/* A prefix can stand for thousands of words, so `into` is counted only when it is repaired. */
static void set_unite_lazily(const struct term_set *set, roaring_bitmap_t *into)
{
    if (set != NULL && term_set_bitmap(set) != NULL) {
        roaring_bitmap_lazy_or_inplace(into, term_set_bitmap(set), true);
    } else if (set != NULL) {
        roaring_bitmap_add(into, term_set_only(set));
    }
}

/* The SKUs of `within` that are in all of the sets, of which there is at least one. The caller frees them. */
static roaring_bitmap_t *sets_intersect(const struct term_set *const *sets, size_t count,
                                        const roaring_bitmap_t *within)
{
    roaring_bitmap_t *result = NULL;
    for (size_t i = 0; i < count && (result == NULL || !roaring_bitmap_is_empty(result));
         i++) {
        roaring_bitmap_t *single =
            term_set_bitmap(sets[i]) == NULL
                ? allocated(roaring_bitmap_of(1, term_set_only(sets[i])))
                : NULL;
        const roaring_bitmap_t *next = single != NULL ? single : term_set_bitmap(sets[i]);
        if (result == NULL) {
            result = allocated(roaring_bitmap_and(next, within));
        } else {
            roaring_bitmap_and_inplace(result, next);
        }
        if (single != NULL) {
            roaring_bitmap_free(single);
        }
    }
    return result;
}

/* The caller frees them. An iterator is several times slower. */
static uint32_t *numbers_of(const roaring_bitmap_t *skus, size_t *out_count)
{
    *out_count = (size_t)roaring_bitmap_get_cardinality(skus);
    uint32_t *numbers = memory_alloc((*out_count + 1) * sizeof *numbers);
    roaring_bitmap_to_uint32_array(skus, numbers);
    return numbers;
}

/* Gives the SKUs these points, in addition to or instead of those that they have. */
static void points_give(const struct search *search, const roaring_bitmap_t *skus,
                        uint8_t points, bool adds)
{
    uint8_t *sums = search->sums;
    size_t count = 0;
    uint32_t *numbers = sums != NULL ? numbers_of(skus, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        sums[numbers[i]] = (uint8_t)((adds ? sums[numbers[i]] : 0) + points);
    }
    free(numbers);
}

/* --- Words ----------------------------------------------------------------------------- */

/* Where the SKUs that have a word are collected; NULL for those that are not wanted. */
struct word_hits {
    roaring_bitmap_t *skus[HITS];
};

static const struct term_set *text_set(const struct word_index *index, uint64_t field,
                                       struct slice text)
{
    return term_sets_find(index->term_sets, sku_term_text(field, text));
}

static void hits_unite(const struct word_index *index, struct slice word, bool as_prefix,
                       const struct word_hits *hits)
{
    const uint64_t fields[] = {index->name_term, index->other_term};
    for (unsigned i = 0; i < 2; i++) {
        roaring_bitmap_t *into = hits->skus[i * HIT_ELSEWHERE + as_prefix];
        if (into != NULL) {
            set_unite_lazily(text_set(index, fields[i], word), into);
        }
    }
}

/* Adds the SKUs with the word, its stem or its prefix. A short prefix has a bitmap of its own. */
static void hits_find(struct search *search, const struct query_word *wanted,
                      const struct word_hits *hits)
{
    static const uint8_t ones[sizeof(uint64_t)] = {255, 255, 255, 255,
                                                   255, 255, 255, 255};
    const struct word_index *index = search->index;
    const struct slice text = slice_of(wanted->text, wanted->size);
    if (wanted->is_prefix && wanted->is_short && hits->skus[HIT_NAME_PREFIX] != NULL) {
        set_unite_lazily(text_set(index, index->head_term, text),
                         hits->skus[HIT_NAME_PREFIX]);
    }
    if (wanted->root_size == 0 || index->buckets == NULL) {
        hits_unite(index, text, false, hits);
        return;
    }
    const struct vocabulary_bucket *bucket = vocabulary_bucket_of(index, text);
    bool prefixes = wanted->is_prefix && !wanted->is_short;
    size_t whole_max = query_word_whole_max(wanted);
    /* A word that can only match whole has no bytes beyond that size. */
    uint64_t beyond = prefixes ? 0 : ~vocabulary_start(ones, whole_max);
    uint64_t root = vocabulary_start(text.data, wanted->root_size),
             mask = vocabulary_start(ones, wanted->root_size) | beyond;
    for (size_t i = 0; i < bucket->count; i++) {
        if ((bucket->entries[i].start & mask) != root) {
            continue;
        }
        struct slice word =
            slice_of(bucket->entries[i].word->text, bucket->entries[i].word->size);
        enum word_match match = query_word_match(wanted, word, &search->stemmer);
        if (match == WORD_MATCH_WHOLE || (match == WORD_MATCH_PREFIX && prefixes)) {
            hits_unite(index, word, match == WORD_MATCH_PREFIX, hits);
        }
    }
}

/* Adds those of `skus` that have the word's first `at` bytes as a word, followed by the rest. */
static void hits_find_split(struct search *search, const struct query_word *wanted,
                            size_t at, bool in_name, const roaring_bitmap_t *skus,
                            const struct word_hits *hits)
{
    const struct word_index *index = search->index;
    const struct slice left = slice_of(wanted->text, at);
    uint32_t seam =
        word_seam(in_name, left, slice_of(wanted->text + at, wanted->size - at));
    const struct term_set *sets[] = {
        term_sets_find(index->term_sets, sku_term_number(index->seam_term, seam, 0)),
        text_set(index, in_name ? index->name_term : index->other_term, left)};
    if (sets[0] == NULL || sets[1] == NULL) {
        return;
    }
    roaring_bitmap_t *lefts = sets_intersect(sets, 2, skus);
    if (!roaring_bitmap_is_empty(lefts)) {
        enum hit whole = in_name ? HIT_NAME : HIT_ELSEWHERE;
        roaring_bitmap_t *rests = allocated(roaring_bitmap_create());
        struct word_hits of_rest = {0};
        struct query_word rest;
        of_rest.skus[whole] = of_rest.skus[whole + 1] = rests;
        query_word_rest(wanted, at, &search->stemmer, &rest);
        hits_find(search, &rest, &of_rest);
        roaring_bitmap_repair_after_lazy(rests);
        roaring_bitmap_and_inplace(lefts, rests);
        roaring_bitmap_lazy_or_inplace(hits->skus[whole + 1], lefts, true);
        roaring_bitmap_free(rests);
    }
    roaring_bitmap_free(lefts);
}

static void hits_find_spellings(struct search *search, const struct word_query *query,
                                uint32_t place, const roaring_bitmap_t *skus,
                                const struct word_hits *hits)
{
    const struct query_word *wanted = &query->words[place];
    const struct word_hits as_prefix = {
        {hits->skus[HIT_NAME_PREFIX], hits->skus[HIT_NAME_PREFIX],
         hits->skus[HIT_ELSEWHERE_PREFIX], hits->skus[HIT_ELSEWHERE_PREFIX]}};
    hits_find(search, wanted, hits);
    for (uint32_t i = place > 0 ? place - 1 : 0; i <= place; i++) {
        if (query->joined[i].size > 0) {
            hits_find(search, &query->joined[i], &as_prefix);
        }
    }
    for (size_t at = 1; wanted->root_size > 0 && at < wanted->size; at++) {
        hits_find_split(search, wanted, at, true, skus, hits);
        hits_find_split(search, wanted, at, false, skus, hits);
    }
}

/* Keeps the SKUs that have word `place` of the query, and gives each the points of its best hit. */
static void search_word(struct search *search, const struct word_query *query,
                        uint32_t place, roaring_bitmap_t *skus)
{
    roaring_bitmap_t *found = allocated(roaring_bitmap_create());
    struct word_hits hits;
    for (unsigned hit = 0; hit < HITS; hit++) {
        hits.skus[hit] = allocated(roaring_bitmap_create());
    }
    hits_find_spellings(search, query, place, skus, &hits);
    for (unsigned hit = 0; hit < HITS; hit++) {
        roaring_bitmap_repair_after_lazy(hits.skus[hit]);
        roaring_bitmap_and_inplace(hits.skus[hit], skus);
        roaring_bitmap_andnot_inplace(hits.skus[hit], found);
        roaring_bitmap_or_inplace(found, hits.skus[hit]);
        points_give(search, hits.skus[hit], hit_points[hit], true);
        roaring_bitmap_free(hits.skus[hit]);
    }
    roaring_bitmap_and_inplace(skus, found);
    roaring_bitmap_free(found);
}

/* --- Ids ------------------------------------------------------------------------------- */

/* The SKUs of `skus` whose id has the query from a part at `first` on, and then `end` unless that is 0.
 * NULL if no id has one of these. The last bytes come first, since ids tend to differ there. */
static roaring_bitmap_t *ids_at(const struct word_index *index,
                                const struct word_id *query, uint32_t first, int32_t end,
                                const roaring_bitmap_t *skus)
{
    const struct term_set *sets[WORD_ID_BYTES_MAX + 2];
    size_t count = 0;
    for (uint32_t i = query->size + 2; i-- > 0;) {
        uint32_t at = i >= 2 ? first + i - 2 : i == 1 ? first : first + query->size;
        int32_t what = i >= 2 ? query->text[i - 2] : i == 1 ? ID_PART_BEGINS : end;
        if (what == 0 || (what == ID_PART_BEGINS && at == 0)) {
            continue;
        }
        sets[count] =
            term_sets_find(index->term_sets, word_index_id_term(index, at, what));
        if (sets[count++] == NULL) {
            return NULL;
        }
    }
    return sets_intersect(sets, count, skus);
}

/* The SKUs of `skus` with the query as a part of their id. The caller frees them. */
static roaring_bitmap_t *ids_with_part(const struct word_index *index,
                                       const struct word_id *query,
                                       const roaring_bitmap_t *skus)
{
    const int32_t ends[] = {query->is_prefix ? 0 : ID_ENDS, ID_PART_BEGINS};
    roaring_bitmap_t *all = allocated(roaring_bitmap_create());
    for (uint32_t left = query->size >= WORD_ID_PART_BYTES_MIN ? index->id_parts : 0;
         left != 0; left &= left - 1) {
        for (unsigned i = 0; i < (query->is_prefix ? 1 : 2); i++) {
            roaring_bitmap_t *found =
                ids_at(index, query, (uint32_t)__builtin_ctz(left), ends[i], skus);
            if (found != NULL) {
                roaring_bitmap_or_inplace(all, found);
                roaring_bitmap_free(found);
            }
        }
    }
    return all;
}

/* --- The search ------------------------------------------------------------------------ */

/* The relevance is the share of the possible points, and up to a quarter less for a long name. */
static void matches_visit(const struct search *search, const roaring_bitmap_t *skus,
                          uint32_t words, eligibility_match_visit *visit, void *context)
{
    const struct word_index *index = search->index;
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
            uint32_t number = numbers[first + i], sum = search->sums[number];
            hashes[i] = index->hashes[number];
            relevances[i] = sum == POINTS_WHOLE_ID
                                ? ELIGIBILITY_RELEVANCE_MAX
                                : sum * per_point[index->name_words[number]];
        }
        visit(context, hashes, relevances, count);
    }
    free(numbers);
}

void word_index_search(const struct word_index *index, const struct word_query *query,
                       roaring_bitmap_t *skus, eligibility_match_visit *visit,
                       void *context)
{
    if (query->count == 0) {
        roaring_bitmap_clear(skus);
        return;
    }
    struct search search = {.index = index,
                            .stemmer = {.language = query->language},
                            .sums = visit != NULL ? memory_zalloc(index->sku_capacity + 1)
                                                  : NULL};
    roaring_bitmap_t *by_id = ids_at(index, &query->id, 0, ID_ENDS, skus),
                     *by_part = ids_with_part(index, &query->id, skus);
    for (uint32_t i = 0; i < query->count && !roaring_bitmap_is_empty(skus); i++) {
        search_word(&search, query, i, skus);
    }
    roaring_bitmap_andnot_inplace(by_part, skus);
    points_give(&search, by_part,
                (uint8_t)(hit_points[HIT_ELSEWHERE_PREFIX] * query->count), false);
    roaring_bitmap_or_inplace(skus, by_part);
    roaring_bitmap_free(by_part);
    if (by_id != NULL) {
        points_give(&search, by_id, POINTS_WHOLE_ID, false);
        roaring_bitmap_or_inplace(skus, by_id);
        roaring_bitmap_free(by_id);
    }
    if (visit != NULL) {
        matches_visit(&search, skus, query->count, visit, context);
    }
    word_stemmer_close(&search.stemmer);
    free(search.sums);
}
