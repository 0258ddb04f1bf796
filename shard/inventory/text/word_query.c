/* SPDX-License-Identifier: Apache-2.0 */
/* Stems, and what a query matches. The word index must agree with word_query_matches. */
#include <libstemmer.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/inventory/words.h"

#define NO_LANGUAGE "none"

enum {
    SHORT_STEM_BYTES = 3,
};

struct slice word_stem(struct word_stemmer *stemmer, struct slice word)
{
    if (stemmer->snowball == NULL) {
        if (strcmp(stemmer->language, NO_LANGUAGE) == 0) {
            return word;
        }
        stemmer->snowball = sb_stemmer_new(stemmer->language, NULL);
        ASSERT(stemmer->snowball != NULL);
    }
    const sb_symbol *stem = sb_stemmer_stem(stemmer->snowball, word.data, (int)word.size);
    ASSERT(stem != NULL);
    size_t size = (size_t)sb_stemmer_length(stemmer->snowball);
    return size > 0 && size <= WORD_BYTES_MAX ? slice_of(stem, size) : word;
}

void word_stemmer_close(struct word_stemmer *stemmer)
{
    sb_stemmer_delete(stemmer->snowball);
    stemmer->snowball = NULL;
}

/* Empty if it is too long to be one. */
static void language_fold(struct slice language,
                          char out[static WORD_LANGUAGE_BYTES_MAX + 1])
{
    size_t size = language.size <= WORD_LANGUAGE_BYTES_MAX ? language.size : 0;
    for (size_t i = 0; i < size; i++) {
        uint8_t byte = language.data[i];
        out[i] = (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
    }
    out[size] = '\0';
}

enum status word_language_check(const char *field, const char *language,
                                struct problem *problem)
{
    char folded[WORD_LANGUAGE_BYTES_MAX + 1];
    language_fold(slice_from_string(language), folded);
    struct sb_stemmer *snowball = sb_stemmer_new(folded, NULL);
    bool known = snowball != NULL || strcmp(folded, NO_LANGUAGE) == 0;
    sb_stemmer_delete(snowball);
    return known ? STATUS_OK
                 : problem_set(problem, STATUS_INVALID, field,
                               "%s: there is no stemmer for '%.32s'; use a language such "
                               "as english, "
                               "german or fr, or " NO_LANGUAGE,
                               field, language);
}

/* --- Parsing --------------------------------------------------------------------------- */

struct slice word_query_pack(const char *language, const char *text, struct arena *arena)
{
    size_t size = strlen(language) + 1 + strlen(text);
    char *packed = arena_alloc(arena, size + 1);
    if (packed == NULL) {
        return (struct slice){0};
    }
    (void)snprintf(packed, size + 1, "%s:%s", language, text);
    return slice_of(packed, size);
}

/* A stemmer may rewrite the last letter that it keeps ("batteries" and "battery" give "batteri"). Of
 * a short stem only a vowel is left open, or a large part of the vocabulary would be stemmed. */
static size_t root_size(struct slice word, struct slice stem)
{
    size_t size = 0, head = word_head_size(word);
    while (size < word.size && size < stem.size && word.data[size] == stem.data[size]) {
        size++;
    }
    if (size == stem.size &&
        (size > SHORT_STEM_BYTES || strchr("aeiouy", stem.data[size - 1]) != NULL)) {
        size--;
    }
    return head == 0 || size < head ? head : size;
}

static void query_word_init(struct query_word *out, struct slice text, bool is_prefix,
                            struct word_stemmer *stemmer)
{
    struct slice stem = word_stem(stemmer, text);
    size_t head = word_head_size(text);
    *out = (struct query_word){.size = (uint8_t)text.size,
                               .stem_size = (uint8_t)stem.size,
                               .root_size = (uint8_t)root_size(text, stem),
                               .is_prefix = is_prefix,
                               .is_short = head == 0 || head == text.size};
    memcpy(out->text, text.data, text.size);
    memcpy(out->stem, stem.data, stem.size);
}

/* One letter is no prefix here, or "tops" would find "top secret". */
void query_word_rest(const struct query_word *word, size_t at,
                     struct word_stemmer *stemmer, struct query_word *out_rest)
{
    const struct slice rest = slice_of(word->text + at, word->size - at);
    query_word_init(out_rest, rest, word->is_prefix && word_head_size(rest) > 0, stemmer);
}

/* A match must go on beyond the left word, or "shirt s" would find every shirt by its stem. */
static void query_word_join(const struct query_word *left, const struct query_word *right,
                            struct word_stemmer *stemmer, struct query_word *out)
{
    uint8_t text[WORD_BYTES_MAX];
    size_t size = (size_t)left->size + right->size;
    if (left->stem_size == 0 || size > WORD_BYTES_MAX) {
        return;
    }
    memcpy(text, left->text, left->size);
    memcpy(text + left->size, right->text, right->size);
    query_word_init(out, slice_of(text, size), right->is_prefix, stemmer);
    size_t least = left->size + word_initial_size(slice_of(right->text, right->size));
    out->root_size = out->root_size > least ? out->root_size : (uint8_t)least;
}

struct query_parser {
    struct word_query *query;
    struct word_stemmer stemmer;
    uint32_t seen;
};

static void query_add(void *context, const struct word *word)
{
    struct query_parser *parser = context;
    if (word->kind == WORD_CHARACTER || parser->seen++ >= WORD_QUERY_WORDS_MAX) {
        return;
    }
    struct word_query *query = parser->query;
    uint32_t at = query->count++;
    query->joined[at].size = 0;
    if (word->kind != WORD_LETTERS) {
        query->words[at] = (struct query_word){.size = (uint8_t)word->text.size};
        memcpy(query->words[at].text, word->text.data, word->text.size);
        return;
    }
    query_word_init(&query->words[at], word->text, word->ends_text, &parser->stemmer);
    if (at > 0) {
        query_word_join(&query->words[at - 1], &query->words[at], &parser->stemmer,
                        &query->joined[at - 1]);
    }
}

enum status word_query_parse(struct slice packed, struct word_query *out_query,
                             struct problem *problem)
{
    const uint8_t *colon = packed.size > 0 ? memchr(packed.data, ':', packed.size) : NULL;
    size_t language = colon != NULL ? (size_t)(colon - packed.data) : SIZE_MAX;
    if (language > WORD_LANGUAGE_BYTES_MAX) {
        return problem_set(problem, STATUS_INVALID, "query",
                           "query: its language is missing");
    }
    struct slice text = slice_of(colon + 1, packed.size - language - 1);
    struct query_parser parser = {.query = out_query,
                                  .stemmer = {.language = out_query->language}};
    language_fold(slice_of(packed.data, language), out_query->language);
    out_query->count = 0;
    out_query->attributes = NULL;
    TRY(word_language_check("query", out_query->language, problem));
    if (text.size <= WORD_QUERY_BYTES_MAX) {
        words_split(text, query_add, &parser);
        word_stemmer_close(&parser.stemmer);
    }
    if (text.size > WORD_QUERY_BYTES_MAX || parser.seen > WORD_QUERY_WORDS_MAX) {
        return problem_set(problem, STATUS_INVALID, "query",
                           "query: at most %d bytes and %d words", WORD_QUERY_BYTES_MAX,
                           WORD_QUERY_WORDS_MAX);
    }
    word_id_of(text, &out_query->id);
    return STATUS_OK;
}

/* --- Matching -------------------------------------------------------------------------- */

/* No ending is much longer than its stem, and stemming every word with a short prefix is slow. */
size_t query_word_whole_max(const struct query_word *word)
{
    return 2 * (size_t)word->size + 1;
}

enum word_match query_word_match(const struct query_word *wanted, struct slice word,
                                 struct word_stemmer *stemmer)
{
    if (slice_equal(word, slice_of(wanted->text, wanted->size))) {
        return WORD_MATCH_WHOLE;
    }
    if (wanted->root_size > 0 && word.size >= wanted->root_size &&
        word.size <= query_word_whole_max(wanted) &&
        memcmp(word.data, wanted->text, wanted->root_size) == 0 &&
        slice_equal(word_stem(stemmer, word),
                    slice_of(wanted->stem, wanted->stem_size))) {
        return WORD_MATCH_WHOLE;
    }
    return wanted->is_prefix && word.size > wanted->size &&
                   memcmp(word.data, wanted->text, wanted->size) == 0
               ? WORD_MATCH_PREFIX
               : WORD_MATCH_NONE;
}

static bool word_matches(const struct query_word *wanted, enum word_field field,
                         const struct word *word, struct word_stemmer *stemmer)
{
    enum word_match match = query_word_match(wanted, word->text, stemmer);
    return match == WORD_MATCH_WHOLE || (match == WORD_MATCH_PREFIX &&
                                         (field == WORD_FIELD_NAME || !wanted->is_short));
}

/* Looks for one word of the query as two of the SKU. Arrays of two are for other fields and for the name. */
struct split_matcher {
    struct word_stemmer *stemmer;
    const struct query_word *wanted;
    uint64_t lefts[2]; /* bit n: the SKU has the word's first n bytes as a word */
    bool seams[2][WORD_SEAMS + 1];
    struct query_word rest;
    bool rest_in_name;
    bool found;
};

static void split_visit_left(void *context, enum word_field field,
                             const struct word *word)
{
    struct split_matcher *matcher = context;
    bool in_name = field == WORD_FIELD_NAME;
    matcher->seams[in_name][word->seam] = true;
    if (word->text.size < matcher->wanted->size &&
        memcmp(word->text.data, matcher->wanted->text, word->text.size) == 0) {
        matcher->lefts[in_name] |= UINT64_C(1) << word->text.size;
    }
}

static void split_visit_rest(void *context, enum word_field field,
                             const struct word *word)
{
    struct split_matcher *matcher = context;
    matcher->found =
        matcher->found || ((field == WORD_FIELD_NAME) == matcher->rest_in_name &&
                           word_matches(&matcher->rest, field, word, matcher->stemmer));
}

static bool sku_has_split(const struct inventory_sku *sku,
                          const struct word_attributes *only,
                          const struct query_word *wanted, struct word_stemmer *stemmer)
{
    struct split_matcher matcher = {.stemmer = stemmer, .wanted = wanted};
    if (wanted->root_size == 0) {
        return false;
    }
    sku_words_each(sku, only, split_visit_left, &matcher);
    for (unsigned in_name = 0; in_name < 2; in_name++) {
        for (uint64_t left = matcher.lefts[in_name]; left != 0 && !matcher.found;
             left &= left - 1) {
            size_t at = (size_t)__builtin_ctzll(left);
            uint32_t seam = word_seam(in_name, slice_of(wanted->text, at),
                                      slice_of(wanted->text + at, wanted->size - at));
            if (matcher.seams[in_name][seam]) {
                query_word_rest(wanted, at, stemmer, &matcher.rest);
                matcher.rest_in_name = in_name;
                sku_words_each(sku, only, split_visit_rest, &matcher);
            }
        }
    }
    return matcher.found;
}

struct sku_matcher {
    const struct word_query *query;
    struct word_stemmer stemmer;
    uint64_t missing; /* bit i: word i of the query */
};

static void matcher_visit(void *context, enum word_field field, const struct word *word)
{
    struct sku_matcher *matcher = context;
    const struct word_query *query = matcher->query;
    for (uint32_t i = 0; matcher->missing >> i != 0; i++) {
        uint64_t own = UINT64_C(1) << i, both = own | own << 1;
        if ((matcher->missing & own) != 0 &&
            word_matches(&query->words[i], field, word, &matcher->stemmer)) {
            matcher->missing &= ~own;
        }
        if ((matcher->missing & both) != 0 && query->joined[i].size > 0 &&
            word_matches(&query->joined[i], field, word, &matcher->stemmer)) {
            matcher->missing &= ~both;
        }
    }
}

bool word_query_matches(const struct word_query *query, const struct inventory_sku *sku)
{
    struct sku_matcher matcher = {.query = query,
                                  .stemmer = {.language = query->language},
                                  .missing = (UINT64_C(1) << query->count) - 1};
    struct word_id id;
    sku_words_each(sku, query->attributes, matcher_visit, &matcher);
    while (matcher.missing != 0 &&
           sku_has_split(sku, query->attributes,
                         &query->words[__builtin_ctzll(matcher.missing)],
                         &matcher.stemmer)) {
        matcher.missing &= matcher.missing - 1;
    }
    word_stemmer_close(&matcher.stemmer);
    if (matcher.missing == 0) {
        return query->count > 0;
    }
    word_id_of(sku->sku_id, &id);
    return word_id_match(&query->id, &id) != WORD_MATCH_NONE;
}
