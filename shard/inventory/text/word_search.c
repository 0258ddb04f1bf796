/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the word index. It must agree with word_query_matches. */
#include <roaring/roaring.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/text/word_search_private.h"

enum {
    NEAR_BYTES_MAX = 2,        /* by which a plural differs */
    DOUBTFUL_PREFIX_BYTES = 6, /* "candel" begins "candelabra" */
    ARRAY_MERGE_MAX = 5000,    /* numbers that a union copies before a bitset is faster */
                               /* Sets of places. */
    IN_NAME = 1 << PLACE_NAME,
    ELSEWHERE = 1 << PLACE_LABEL | 1 << PLACE_ATTRIBUTE | 1 << PLACE_DESCRIPTION,
    ANYWHERE = IN_NAME | ELSEWHERE,
};

/* --- Bitmaps --------------------------------------------------------------------------- */

static roaring_bitmap_t *allocated(roaring_bitmap_t *bitmap)
{
    ASSERT(bitmap != NULL);
    return bitmap;
}

/* A set may be NULL, which is empty. There is at least one. The caller frees the result. */
static roaring_bitmap_t *sets_intersect(const struct term_set *const *sets, size_t count)
{
    roaring_bitmap_t *result = NULL;
    for (size_t i = 0; i < count && (result == NULL || !roaring_bitmap_is_empty(result));
         i++) {
        roaring_bitmap_t *small =
            sets[i] == NULL ? allocated(roaring_bitmap_create())
            : term_set_bitmap(sets[i]) == NULL
                ? allocated(roaring_bitmap_of(1, term_set_only(sets[i])))
                : NULL;
        const roaring_bitmap_t *next = small != NULL ? small : term_set_bitmap(sets[i]);
        if (result == NULL) {
            result = allocated(roaring_bitmap_copy(next));
        } else {
            roaring_bitmap_and_inplace(result, next);
        }
        if (small != NULL) {
            roaring_bitmap_free(small);
        }
    }
    return result;
}

/* --- Hits ------------------------------------------------------------------------------ */

/* What is looked up, and what its hits stand for. */
struct lookup {
    uint64_t terms;
    unsigned places;
    enum hit_quality quality; /* at best */
    bool is_tail;
    bool doubtful; /* a typo may match this way by accident */
};

static bool hit_add(struct word_search *search, uint64_t term, enum word_place place,
                    struct lookup lookup)
{
    const struct term_set *set = term_sets_find(search->index->term_sets, term);
    if (set == NULL) {
        return false;
    }
    memory_reserve((void **)&search->hits, &search->hit_capacity, search->hit_count + 1,
                   sizeof *search->hits);
    /* A compound is a kind of what it ends in. */
    search->hits[search->hit_count++] = (struct word_hit){
        .terms = lookup.terms,
        .skus = term_set_bitmap(set),
        .number = term_set_only(set),
        .place = place,
        .doubtful = lookup.doubtful || lookup.is_tail,
        .quality = lookup.is_tail && place >= PLACE_SUBJECT ? HIT_NEAR : lookup.quality};
    return true;
}

static void hits_drop(struct word_search *search, size_t first)
{
    for (; search->hit_count > first; search->hit_count--) {
        if (search->hits[search->hit_count - 1].owned) {
            roaring_bitmap_free(search->hits[search->hit_count - 1].skus);
        }
    }
}

/* The SKUs of the hits from `first` on that have one of the terms. The caller frees them. */
static roaring_bitmap_t *hits_unite(const struct word_search *search, size_t first,
                                    uint64_t terms)
{
    roaring_bitmap_t *all = allocated(roaring_bitmap_create());
    uint64_t merged = 0, size = 0;
    for (size_t i = first; i < search->hit_count; i++) {
        const struct word_hit *hit = &search->hits[i];
        if ((hit->terms & terms) == 0 || hit->place >= PLACE_SUBJECT) {
            continue;
        }
        if (hit->skus != NULL) {
            size += roaring_bitmap_get_cardinality(hit->skus);
            merged += size;
            roaring_bitmap_lazy_or_inplace(all, hit->skus, merged > ARRAY_MERGE_MAX);
        } else {
            roaring_bitmap_add(all, hit->number);
        }
    }
    roaring_bitmap_repair_after_lazy(all);
    return all;
}

/* Drops the hits from `first` on, and keeps only their SKUs in `skus`, unless that is NULL. Returns the result. */
static roaring_bitmap_t *hits_take(struct word_search *search, size_t first,
                                   roaring_bitmap_t *skus)
{
    roaring_bitmap_t *all = hits_unite(search, first, UINT64_MAX);
    hits_drop(search, first);
    if (skus != NULL) {
        roaring_bitmap_and_inplace(all, skus);
        roaring_bitmap_free(skus);
    }
    return all;
}

static void hits_of_word(struct word_search *search, struct slice word,
                         struct lookup lookup)
{
    const uint64_t key = word_index_key(search->index, word);
    if ((lookup.places & IN_NAME) != 0 &&
        hit_add(search, word_place_term(key, PLACE_NAME), PLACE_NAME, lookup)) {
        for (enum word_place place = PLACE_SUBJECT; place <= PLACE_RELATED; place++) {
            hit_add(search, word_place_term(key, place), place, lookup);
        }
    }
    if ((lookup.places & ELSEWHERE) == 0) {
        return;
    }
    if (hit_add(search, word_place_term(key, PLACE_LABEL), PLACE_LABEL, lookup)) {
        hit_add(search, word_place_term(key, PLACE_CATEGORY_SUBJECT),
                PLACE_CATEGORY_SUBJECT, lookup);
    }
    if (search->reads_descriptions) {
        hit_add(search, word_place_term(key, PLACE_DESCRIPTION), PLACE_DESCRIPTION,
                lookup);
    }
    uint32_t attribute = 0;
    bool more = true;
    for (; more && term_sets_next(&search->index->attributes, key, &attribute);
         more = attribute++ < UINT32_MAX) {
        if (word_attributes_have(&search->query->attributes, attribute)) {
            hit_add(search, word_attribute_term(key, attribute), PLACE_ATTRIBUTE, lookup);
        }
    }
}

uint64_t word_search_count(struct word_search *search, struct slice word)
{
    size_t first = search->hit_count;
    hits_of_word(search, word, (struct lookup){.terms = 1, .places = ANYWHERE});
    roaring_bitmap_t *skus = hits_take(search, first, NULL);
    uint64_t count = roaring_bitmap_get_cardinality(skus);
    roaring_bitmap_free(skus);
    return count;
}

/* --- Words ----------------------------------------------------------------------------- */

static uint64_t start_mask(size_t size)
{
    static const uint8_t ones[sizeof(uint64_t)] = {255, 255, 255, 255,
                                                   255, 255, 255, 255};
    return vocabulary_start(ones, size);
}

static void hits_of_compounds(struct word_search *search, const struct query_word *wanted,
                              struct lookup lookup)
{
    const struct vocabulary_bucket *bucket =
        vocabulary_tails_of(search->index, wanted->text);
    const uint64_t root = vocabulary_start(wanted->text, WORD_TAIL_BYTES_MIN),
                   mask = start_mask(WORD_TAIL_BYTES_MIN);
    lookup.quality = HIT_FAR;
    lookup.is_tail = true;
    for (size_t i = 0; i < bucket->count; i++) {
        const struct vocabulary_word *word = bucket->entries[i].word;
        if ((bucket->entries[i].start & mask) == root &&
            query_word_ends(wanted, slice_of(word->text, word->size), &search->stemmer)) {
            hits_of_word(search, slice_of(word->text, word->size), lookup);
        }
    }
}

/* The other words with its stem or its prefix. */
static void hits_of_relatives(struct word_search *search, const struct query_word *wanted,
                              struct lookup lookup)
{
    const struct slice text = slice_of(wanted->text, wanted->size);
    const struct vocabulary_bucket *bucket = vocabulary_bucket_of(search->index, text);
    bool prefixes = wanted->is_prefix && !wanted->is_short;
    size_t size_max = prefixes ? WORD_BYTES_MAX : query_word_whole_max(wanted);
    size_t shared = wanted->root_size > 0 ? wanted->root_size : text.size;
    const uint64_t root = vocabulary_start(text.data, shared), mask = start_mask(shared);
    for (size_t i = 0; i < bucket->count; i++) {
        const struct vocabulary_entry *entry = &bucket->entries[i];
        if ((entry->start & mask) != root || entry->size > size_max) {
            continue;
        }
        struct slice word = slice_of(entry->word->text, entry->size);
        enum word_match match = slice_equal(word, text)
                                    ? WORD_MATCH_NONE
                                    : query_word_match(wanted, word, &search->stemmer);
        if (match == WORD_MATCH_WHOLE || (match == WORD_MATCH_PREFIX && prefixes)) {
            size_t shorter = word.size < text.size ? word.size : text.size;
            /* "Drills" is as far from "drilling" as "drill" is. */
            shorter =
                shorter > wanted->stem_size && memcmp(word.data, text.data, shorter) != 0
                    ? wanted->stem_size
                    : shorter;
            bool near = match == WORD_MATCH_WHOLE &&
                        (word.size > text.size ? word.size : text.size) <=
                            shorter + NEAR_BYTES_MAX * word_initial_size(text);
            struct lookup own = lookup;
            own.quality = near ? HIT_NEAR : HIT_FAR;
            own.doubtful |=
                word.size == text.size ||
                (match == WORD_MATCH_PREFIX && text.size >= DOUBTFUL_PREFIX_BYTES);
            hits_of_word(search, word, own);
        }
    }
}

/* A short prefix has a bitmap of its own. */
static void hits_find(struct word_search *search, const struct query_word *wanted,
                      struct lookup lookup)
{
    const struct word_index *index = search->index;
    const struct slice text = slice_of(wanted->text, wanted->size);
    hits_of_word(search, text, lookup);
    if (wanted->is_prefix && wanted->is_short && (lookup.places & IN_NAME) != 0) {
        hit_add(search, sku_term_text(index->head_term, text), PLACE_NAME,
                (struct lookup){.terms = lookup.terms,
                                .quality = HIT_FAR,
                                .doubtful = lookup.doubtful});
    }
    if (index->buckets != NULL &&
        (wanted->root_size > 0 || (wanted->is_prefix && !wanted->is_short))) {
        hits_of_relatives(search, wanted, lookup);
    }
    if (index->buckets != NULL && wanted->is_tail) {
        hits_of_compounds(search, wanted, lookup);
    }
}

/* The same among `skus`, which it frees. */
static void hits_find_among(struct word_search *search, const struct query_word *wanted,
                            struct lookup lookup, roaring_bitmap_t *skus)
{
    size_t first = search->hit_count;
    if (!roaring_bitmap_is_empty(skus)) {
        hits_find(search, wanted, lookup);
    }
    for (size_t i = first; i < search->hit_count; i++) {
        struct word_hit *hit = &search->hits[i];
        if (hit->skus != NULL) {
            hit->skus = allocated(roaring_bitmap_and(hit->skus, skus));
            hit->owned = true;
        } else if (!roaring_bitmap_contains(skus, hit->number)) {
            hit->terms = 0;
        }
    }
    roaring_bitmap_free(skus);
}

/* The SKUs that have the word's first `at` bytes as a word, followed by the rest. */
static void hits_find_split(struct word_search *search, const struct query_word *wanted,
                            size_t at, struct lookup lookup)
{
    const struct word_index *index = search->index;
    const struct slice left = slice_of(wanted->text, at);
    uint32_t seam = word_seam(lookup.places == IN_NAME, left,
                              slice_of(wanted->text + at, wanted->size - at));
    const struct term_set *seams =
        term_sets_find(index->term_sets, sku_term_number(index->seam_term, seam, 0));
    size_t first = search->hit_count;
    if (seams != NULL) {
        hits_of_word(search, left, lookup);
    }
    if (search->hit_count > first) {
        struct query_word rest;
        query_word_rest(wanted, at, &search->stemmer, &rest);
        hits_find_among(search, &rest, lookup,
                        hits_take(search, first, sets_intersect(&seams, 1)));
    }
}

static void hits_find_splits(struct word_search *search, const struct query_word *wanted,
                             uint64_t terms)
{
    for (size_t at = 1; wanted->root_size > 0 && at < wanted->size; at++) {
        if (vocabulary_may_have(search->index, slice_of(wanted->text, at))) {
            hits_find_split(search, wanted, at,
                            (struct lookup){terms, IN_NAME, HIT_NEAR, .doubtful = true});
            hits_find_split(
                search, wanted, at,
                (struct lookup){terms, ELSEWHERE, HIT_NEAR, .doubtful = true});
        }
    }
}

/* A phrase counts where its last word is. */
static void hits_find_form(struct word_search *search, const struct query_form *form)
{
    const struct query_word *words = &search->query->form_words[form->first];
    const struct lookup lookup = {
        .terms = form->covers, .places = ANYWHERE, .quality = HIT_NEAR};
    roaring_bitmap_t *skus = NULL;
    for (uint32_t i = 0; i + 1 < form->count; i++) {
        size_t first = search->hit_count;
        hits_find(search, &words[i], lookup);
        skus = hits_take(search, first, skus);
    }
    if (skus != NULL) {
        hits_find_among(search, &words[form->count - 1], lookup, skus);
    } else {
        hits_find(search, words, lookup);
    }
    if (form->splits) {
        hits_find_splits(search, words, form->covers);
    }
}

/* --- Ids ------------------------------------------------------------------------------- */

/* The SKUs whose id has the query from a part at `first` on, and then `end` unless that is 0.
 * NULL if no id has one of these. The last bytes come first, since ids tend to differ there. */
static roaring_bitmap_t *ids_at(const struct word_index *index,
                                const struct word_id *query, uint32_t first, int32_t end)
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
    return sets_intersect(sets, count);
}

/* The SKUs with the query as a part of their id. The caller frees them. */
static roaring_bitmap_t *ids_with_part(const struct word_index *index,
                                       const struct word_id *query)
{
    const int32_t ends[] = {query->is_prefix ? 0 : ID_ENDS, ID_PART_BEGINS};
    roaring_bitmap_t *all = allocated(roaring_bitmap_create());
    for (uint32_t left = query->size >= WORD_ID_PART_BYTES_MIN ? index->id_parts : 0;
         left != 0; left &= left - 1) {
        for (unsigned i = 0; i < (query->is_prefix ? 1 : 2); i++) {
            roaring_bitmap_t *found =
                ids_at(index, query, (uint32_t)__builtin_ctz(left), ends[i]);
            if (found != NULL) {
                roaring_bitmap_or_inplace(all, found);
                roaring_bitmap_free(found);
            }
        }
    }
    return all;
}

/* --- The search ------------------------------------------------------------------------ */

static roaring_bitmap_t *ids_equal(const struct word_index *index,
                                   const struct word_id *query)
{
    const struct term_set *set =
        query->size > 0 ? term_sets_find(index->term_sets,
                                         word_identifier_term(index, word_id_key(query)))
                        : NULL;
    roaring_bitmap_t *all = sets_intersect(&set, 1),
                     *by_id = query->size > 0 ? ids_at(index, query, 0, ID_ENDS) : NULL;
    if (by_id != NULL) {
        roaring_bitmap_or_inplace(all, by_id);
        roaring_bitmap_free(by_id);
    }
    return all;
}

struct word_search *word_search_open(const struct word_index *index,
                                     const struct word_query *query)
{
    struct word_search *search = memory_alloc(sizeof *search);
    *search = (struct word_search){
        .index = index,
        .query = query,
        .stemmer = {.language = query->language},
        .reads_descriptions = word_attributes_have(
            &query->attributes, word_attribute(slice_from_string(WORD_DESCRIPTION))),
        .identified = ids_equal(index, &query->id),
        .by_id_part = ids_with_part(index, &query->id)};
    for (uint32_t i = 0; i < query->form_count; i++) {
        hits_find_form(search, &query->forms[i]);
    }
    for (uint32_t i = 0; i < query->term_count; i++) {
        const struct query_word *wanted = &query->words[i];
        const uint64_t term = word_span(i, 1);
        hits_find(search, wanted, (struct lookup){.terms = term, .places = ANYWHERE});
        hits_find_splits(search, wanted, term);
        search->of_term[i] = hits_unite(search, 0, term);
    }
    return search;
}

void word_search_close(struct word_search *search)
{
    for (uint32_t i = 0; i < search->query->term_count; i++) {
        roaring_bitmap_free(search->of_term[i]);
    }
    hits_drop(search, 0);
    roaring_bitmap_free(search->identified);
    roaring_bitmap_free(search->by_id_part);
    word_stemmer_close(&search->stemmer);
    free(search->hits);
    free(search);
}

uint64_t word_search_frequency(const struct word_search *search, uint32_t term)
{
    return roaring_bitmap_get_cardinality(search->of_term[term]);
}

uint64_t word_search_known(const struct word_search *search)
{
    uint64_t terms = 0;
    for (size_t i = 0; i < search->hit_count; i++) {
        const struct word_hit *hit = &search->hits[i];
        terms |= hit->doubtful || (hit->owned && roaring_bitmap_is_empty(hit->skus))
                     ? 0
                     : hit->terms;
    }
    return terms;
}

bool word_search_identifies(const struct word_search *search)
{
    return !roaring_bitmap_is_empty(search->identified);
}

void word_search_select(const struct word_search *search,
                        const struct word_ranking *ranking, roaring_bitmap_t *skus)
{
    const struct word_query *query = search->query;
    roaring_bitmap_t *found =
        allocated(query->count > 0 ? roaring_bitmap_copy(skus) : roaring_bitmap_create());
    for (uint32_t i = 0; i < query->count; i++) {
        if ((ranking->optional >> i & 1) == 0) {
            roaring_bitmap_and_inplace(found, search->of_term[i]);
        }
    }
    for (uint32_t i = 0; i < query->term_count; i++) {
        if ((ranking->sufficient >> i & 1) != 0) {
            roaring_bitmap_or_inplace(found, search->of_term[i]);
        }
    }
    roaring_bitmap_or_inplace(found, search->identified);
    roaring_bitmap_or_inplace(found, search->by_id_part);
    roaring_bitmap_and_inplace(skus, found);
    roaring_bitmap_free(found);
}

void word_index_search(const struct word_index *index, const struct word_query *query,
                       roaring_bitmap_t *skus)
{
    struct word_search *search = word_search_open(index, query);
    word_search_select(search, &(struct word_ranking){0}, skus);
    word_search_close(search);
}
