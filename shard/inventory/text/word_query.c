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

enum status word_language_check(const char *field, const char *language,
                                struct problem *problem)
{
    struct sb_stemmer *snowball = sb_stemmer_new(language, NULL);
    bool known = snowball != NULL || strcmp(language, NO_LANGUAGE) == 0;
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
    struct query_word *out = &parser->query->words[parser->query->count++];
    *out = (struct query_word){.size = (uint8_t)word->text.size};
    memcpy(out->text, word->text.data, word->text.size);
    if (word->kind == WORD_LETTERS) {
        struct slice stem = word_stem(&parser->stemmer, word->text);
        memcpy(out->stem, stem.data, stem.size);
        out->stem_size = (uint8_t)stem.size;
        out->root_size = (uint8_t)root_size(word->text, stem);
        out->is_prefix = word->ends_text;
        out->is_short = word_head_size(word->text) == word->text.size;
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
    memcpy(out_query->language, packed.data, language);
    out_query->language[language] = '\0';
    out_query->count = 0;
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
    return STATUS_OK;
}

/* --- Matching -------------------------------------------------------------------------- */

enum word_match query_word_match(const struct query_word *wanted, struct slice word,
                                 struct word_stemmer *stemmer)
{
    if (slice_equal(word, slice_of(wanted->text, wanted->size))) {
        return WORD_MATCH_WHOLE;
    }
    if (wanted->root_size == 0 || word.size < wanted->root_size ||
        memcmp(word.data, wanted->text, wanted->root_size) != 0) {
        return WORD_MATCH_NONE;
    }
    /* No ending is much longer than its stem, and stemming every word with a short prefix is slow. */
    if (word.size <= 2 * (size_t)wanted->size + 1 &&
        slice_equal(word_stem(stemmer, word),
                    slice_of(wanted->stem, wanted->stem_size))) {
        return WORD_MATCH_WHOLE;
    }
    return wanted->is_prefix && word.size > wanted->size &&
                   memcmp(word.data, wanted->text, wanted->size) == 0
               ? WORD_MATCH_PREFIX
               : WORD_MATCH_NONE;
}

struct sku_matcher {
    const struct word_query *query;
    struct word_stemmer stemmer;
    uint64_t missing; /* bit i: word i of the query */
};

static void matcher_visit(void *context, enum word_field field, const struct word *word)
{
    struct sku_matcher *matcher = context;
    for (uint64_t left = matcher->missing; left != 0; left &= left - 1) {
        const struct query_word *wanted = &matcher->query->words[__builtin_ctzll(left)];
        enum word_match match = query_word_match(wanted, word->text, &matcher->stemmer);
        if (match == WORD_MATCH_WHOLE ||
            (match == WORD_MATCH_PREFIX &&
             (field == WORD_FIELD_NAME || !wanted->is_short))) {
            matcher->missing &= ~(left & -left);
        }
    }
}

bool word_query_matches(const struct word_query *query, const struct inventory_sku *sku)
{
    struct sku_matcher matcher = {.query = query,
                                  .stemmer = {.language = query->language},
                                  .missing = (UINT64_C(1) << query->count) - 1};
    sku_words_each(sku, matcher_visit, &matcher);
    word_stemmer_close(&matcher.stemmer);
    return query->count > 0 && matcher.missing == 0;
}
