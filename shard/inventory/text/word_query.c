/* SPDX-License-Identifier: Apache-2.0 */
/* Stems, and what a query matches. The word index must agree with word_query_matches. */
#include <libstemmer.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/inventory/text/word_name.h"
#include "shard/inventory/words.h"

#define NO_LANGUAGE "none"

enum {
    SHORT_STEM_BYTES = 3,
    SAFE_TAIL_BYTES =
        6, /* a shorter word ends too many others, as "table" does "portable" */
    TAIL_ENDING_BYTES_MAX = 1,
    PLURAL_STEM_BYTES_MIN = 2,
    EXTENSION_HEAD_BYTES = 6,
};

/* After its text, a packed query has any number of these: a zero byte, the kind, a 32-bit size and a body. */
enum extension {
    EXTENSION_FORM = 1, /* 64 bits of the words that it covers, and its text */
    EXTENSION_ATTRIBUTES = 2,
    EXTENSION_LOOSE = 3,
};

#define COMPOUNDING_LANGUAGES                                                            \
    " german de ger deu dutch nl dut nld swedish sv swe danish da dan norwegian no nor " \
    "finnish fi fin hungarian hu hun "
#define SUBJECT_FIRST_LANGUAGES                                                          \
    " french fr fre fra spanish es esl spa italian it ita portuguese pt por romanian "   \
    "ro rum ron "                                                                        \
    "catalan ca cat arabic ar ara indonesian id ind "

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

/* Returns the body to fill; NULL past the arena's limit. */
static uint8_t *extension_add(struct slice *packed, enum extension kind, size_t size,
                              struct arena *arena)
{
    uint8_t *bytes = arena_zalloc(arena, packed->size + EXTENSION_HEAD_BYTES + size);
    if (bytes == NULL) {
        return NULL;
    }
    uint8_t *head = bytes + packed->size;
    memcpy(bytes, packed->data, packed->size);
    head[1] = (uint8_t)kind;
    store_le32(head + 2, (uint32_t)size);
    *packed = slice_of(bytes, packed->size + EXTENSION_HEAD_BYTES + size);
    return head + EXTENSION_HEAD_BYTES;
}

enum status word_query_add_form(struct slice *packed, uint64_t covers,
                                struct slice phrase, struct arena *arena)
{
    uint8_t *body =
        extension_add(packed, EXTENSION_FORM, sizeof covers + phrase.size, arena);
    if (body == NULL) {
        return STATUS_TOO_LARGE;
    }
    store_le64(body, covers);
    memcpy(body + sizeof covers, phrase.data, phrase.size);
    return STATUS_OK;
}

enum status word_query_restrict(struct slice *packed, char *const *attributes,
                                size_t count, struct arena *arena)
{
    uint8_t *body =
        extension_add(packed, EXTENSION_ATTRIBUTES, count * sizeof(uint32_t), arena);
    for (size_t i = 0; body != NULL && i < count; i++) {
        store_le32(body + i * sizeof(uint32_t),
                   word_attribute(slice_from_string(attributes[i])));
    }
    return body != NULL ? STATUS_OK : STATUS_TOO_LARGE;
}

enum status word_query_loosen(struct slice *packed, uint64_t words, struct arena *arena)
{
    uint8_t *body = extension_add(packed, EXTENSION_LOOSE, sizeof words, arena);
    if (body == NULL) {
        return STATUS_TOO_LARGE;
    }
    store_le64(body, words);
    return STATUS_OK;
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

void query_word_init(struct query_word *out, struct slice text, bool is_prefix,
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

struct query_parser {
    struct word_query *query;
    struct word_stemmer stemmer;
    struct slice text;
    uint32_t seen; /* words, with those that did not fit */
    uint32_t spaces;
    bool thins; /* of overlapping pairs of characters, every other one is left out */
    bool skips;
    bool at_end;
    uint64_t loose;
    struct word_code code;
    struct word_code whole;
};

static void query_word_of(struct query_parser *parser, const struct word *word,
                          bool is_prefix, struct query_word *out)
{
    if (word->kind == WORD_LETTERS && !word->is_sign) {
        query_word_init(out, word->text, is_prefix, &parser->stemmer);
        return;
    }
    *out = (struct query_word){.size = (uint8_t)word->text.size,
                               .is_prefix =
                                   is_prefix && word->kind == WORD_NUMBER &&
                                   word->text.size >= WORD_NUMBER_PREFIX_MIN &&
                                   word->text.data[0] <= '9' &&
                                   memchr(word->text.data, '.', word->text.size) == NULL};
    memcpy(out->text, word->text.data, word->text.size);
}

/* Adds a form of one word, and returns that to fill. The forms of the text itself always fit. */
static struct query_word *form_add(struct word_query *query, uint64_t covers)
{
    ASSERT(query->form_word_count < WORD_QUERY_FORMS_MAX);
    query->forms[query->form_count++] =
        (struct query_form){covers, (uint8_t)query->form_word_count, 1, false};
    return &query->form_words[query->form_word_count++];
}

/* A match must go on beyond the left word, or "shirt s" would find every shirt by its stem. */
static void query_join(struct query_parser *parser, uint32_t first)
{
    const struct query_word *left = &parser->query->words[first], *right = left + 1;
    uint8_t text[WORD_BYTES_MAX];
    size_t size = (size_t)left->size + right->size;
    if (left->stem_size == 0 || right->stem_size == 0 || size > WORD_BYTES_MAX) {
        return;
    }
    struct query_word *out = form_add(parser->query, word_span(first, 2));
    memcpy(text, left->text, left->size);
    memcpy(text + left->size, right->text, right->size);
    query_word_init(out, slice_of(text, size), right->is_prefix, &parser->stemmer);
    size_t least = left->size + word_initial_size(slice_of(right->text, right->size));
    out->root_size = out->root_size > least ? out->root_size : (uint8_t)least;
}

/* The code has the last words so far. Returns those that it covers. */
static uint64_t query_end_code(struct query_parser *parser, struct word_code *code)
{
    struct word word;
    uint64_t covers = 0;
    if (word_code_get(code, &word)) {
        covers = word_span(parser->query->count - code->words, code->words);
        query_word_of(parser, &word, parser->at_end, form_add(parser->query, covers));
    }
    *code = (struct word_code){0};
    return covers;
}

/* "Size XL" or "size 42". A SKU has only the second word, as an option. */
static bool words_name_size(const struct query_word pair[static 2])
{
    return slice_equal(slice_of(pair[0].text, pair[0].size), slice_from_string("size")) &&
           pair[1].size < WORD_BYTES_MAX &&
           strspn((const char *)pair[1].text, "xsml0123456789.") == pair[1].size;
}

static void query_add(void *context, const struct word *word)
{
    struct query_parser *parser = context;
    struct word_query *query = parser->query;
    parser->spaces += word->after_space && parser->seen > 0;
    if (word->kind == WORD_CHARACTER) {
        return;
    }
    bool skipped = parser->skips && word->kind == WORD_UNSPACED;
    parser->skips = parser->thins && word->kind == WORD_UNSPACED && !skipped;
    if (skipped || parser->seen++ >= WORD_QUERY_TERMS_MAX) {
        return;
    }
    if (!word_code_continues(&parser->code, word)) {
        query->in_codes |= query_end_code(parser, &parser->code);
    }
    word_code_add(&parser->code, word);
    word_code_add(&parser->whole, word);
    parser->at_end = word->ends_text;
    uint32_t at = query->count++;
    query_word_of(parser, word, word->ends_text, &query->words[at]);
    if (at > 0) {
        query_join(parser, at - 1);
        query->connectives |= (uint64_t)(at > 1 && words_name_size(&query->words[at - 1]))
                              << (at - 1);
        query->connectives |=
            (uint64_t)(!word->ends_text && word_is_connective(word->text, parser->text))
            << at;
    }
}

static void query_read_text(struct query_parser *parser, bool thins)
{
    struct word_query *query = parser->query;
    *parser = (struct query_parser){
        .query = query, .stemmer = parser->stemmer, .text = parser->text, .thins = thins};
    query->count = query->form_count = query->form_word_count = 0;
    query->connectives = query->in_codes = 0;
    words_split(parser->text, query_add, parser);
    bool spaced =
        parser->whole.words == query->count && parser->code.words < query->count;
    query->in_codes |= query_end_code(parser, &parser->code);
    query->connectives &= ~query->in_codes;
    query->term_count = query->count;
    for (uint32_t i = 0;
         i < query->form_word_count && query->term_count < WORD_QUERY_TERMS_MAX; i++) {
        if (query->form_words[i].stem_size == 0) {
            query->words[query->term_count++] = query->form_words[i];
        }
    }
    if (spaced) {
        (void)query_end_code(parser, &parser->whole);
    }
}

static void phrase_add(void *context, const struct word *word)
{
    struct query_parser *parser = context;
    if (word->kind != WORD_CHARACTER && parser->seen++ < WORD_QUERY_FORMS_MAX) {
        query_word_of(parser, word, false, &parser->query->form_words[parser->seen - 1]);
    }
}

/* A phrase that does not fit is left out. */
static void query_read_form(struct query_parser *parser, uint64_t covers,
                            struct slice phrase)
{
    struct word_query *query = parser->query;
    uint32_t first = parser->seen = query->form_word_count;
    words_split(phrase, phrase_add, parser);
    if (parser->seen > first && parser->seen <= WORD_QUERY_FORMS_MAX) {
        query->forms[query->form_count++] = (struct query_form){
            covers & word_span(0, query->count), (uint8_t)first,
            (uint8_t)(parser->seen - first), parser->seen == first + 1};
        query->form_word_count = parser->seen;
    }
}

static bool query_read_extensions(struct query_parser *parser, struct slice rest)
{
    while (rest.size >= EXTENSION_HEAD_BYTES &&
           load_le32(rest.data + 2) <= rest.size - EXTENSION_HEAD_BYTES) {
        const struct slice body =
            slice_of(rest.data + EXTENSION_HEAD_BYTES, load_le32(rest.data + 2));
        if (rest.data[1] == EXTENSION_FORM && body.size >= sizeof(uint64_t)) {
            query_read_form(
                parser, load_le64(body.data),
                slice_of(body.data + sizeof(uint64_t), body.size - sizeof(uint64_t)));
        } else if (rest.data[1] == EXTENSION_ATTRIBUTES) {
            parser->query->attributes = (struct word_attributes){true, body};
        } else if (rest.data[1] == EXTENSION_LOOSE && body.size == sizeof(uint64_t)) {
            parser->loose = load_le64(body.data);
        }
        rest =
            slice_of(body.data + body.size, rest.size - EXTENSION_HEAD_BYTES - body.size);
    }
    return rest.size == 0;
}

static bool query_is_english(const struct word_query *query)
{
    return strcmp(query->language, "english") == 0 ||
           strcmp(query->language, "en") == 0 || strcmp(query->language, "eng") == 0;
}

bool word_is_article(const struct word_query *query, uint32_t word)
{
    return query_is_english(query) &&
           slice_equal(slice_of(query->words[word].text, query->words[word].size),
                       slice_from_string("the"));
}

/* The English stemmer does not join "knife" and "knives". */
static void query_add_plurals(struct query_parser *parser)
{
    static const char *const endings[] = {"ife", "ives",  "lf", "lves",
                                          "arf", "arves", "af", "aves"};
    const struct word_query *query = parser->query;
    for (uint32_t i = 0; query_is_english(query) && i < query->count; i++) {
        const struct query_word *word = &query->words[i];
        for (size_t k = 0; k < sizeof endings / sizeof endings[0]; k++) {
            const size_t size = strlen(endings[k]);
            char other[WORD_BYTES_MAX + sizeof "arves"];
            if (word->size >= size + PLURAL_STEM_BYTES_MIN &&
                memcmp(word->text + word->size - size, endings[k], size) == 0) {
                (void)snprintf(other, sizeof other, "%.*s%s", (int)(word->size - size),
                               (const char *)word->text, endings[k ^ 1]);
                query_read_form(parser, word_span(i, 1), slice_from_string(other));
            }
        }
    }
}

static void query_apply_language(struct word_query *query, uint64_t loose)
{
    char spaced[WORD_LANGUAGE_BYTES_MAX + 3];
    (void)snprintf(spaced, sizeof spaced, " %s ", query->language);
    loose = strstr(COMPOUNDING_LANGUAGES, spaced) != NULL ? UINT64_MAX : loose;
    query->subject_first = strstr(SUBJECT_FIRST_LANGUAGES, spaced) != NULL;
    for (uint32_t i = 0; i < query->count; i++) {
        struct query_word *word = &query->words[i];
        size_t least = (loose >> i & 1) != 0 ? WORD_TAIL_BYTES_MIN : SAFE_TAIL_BYTES;
        size_t letters = (least == SAFE_TAIL_BYTES ? word->stem_size : word->size) /
                         word_initial_size(slice_of(word->text, word->size));
        word->is_tail = word->stem_size > 0 && word->size >= least && letters >= least;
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
    size_t rest = packed.size - language - 1;
    struct slice text = slice_of(colon + 1, strnlen((const char *)colon + 1, rest));
    struct query_parser parser = {
        .query = out_query, .stemmer = {.language = out_query->language}, .text = text};
    language_fold(slice_of(packed.data, language), out_query->language);
    out_query->attributes = (struct word_attributes){0};
    TRY(word_language_check("query", out_query->language, problem));
    if (text.size <= WORD_QUERY_BYTES_MAX) {
        query_read_text(&parser, false);
    }
    if (parser.seen > WORD_QUERY_TERMS_MAX) {
        query_read_text(&parser, true);
    }
    bool valid =
        text.size <= WORD_QUERY_BYTES_MAX && parser.spaces < WORD_QUERY_WORDS_MAX &&
        parser.seen <= WORD_QUERY_TERMS_MAX &&
        query_read_extensions(&parser, slice_of(text.data + text.size, rest - text.size));
    if (valid) {
        query_add_plurals(&parser);
    }
    word_stemmer_close(&parser.stemmer);
    if (!valid) {
        return problem_set(problem, STATUS_INVALID, "query",
                           "query: at most %d bytes and %d words, or %d runs of letters "
                           "or digits; shorten it",
                           WORD_QUERY_BYTES_MAX, WORD_QUERY_WORDS_MAX,
                           WORD_QUERY_TERMS_MAX);
    }
    query_apply_language(out_query, parser.loose);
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

/* An ending of one letter needs no stemmer, so a catalogue in another language is found too. */
bool query_word_ends(const struct query_word *wanted, struct slice word,
                     struct word_stemmer *stemmer)
{
    for (size_t at = WORD_MODIFIER_BYTES_MIN;
         wanted->is_tail && at + WORD_TAIL_BYTES_MIN <= word.size; at++) {
        const struct slice tail = slice_of(word.data + at, word.size - at);
        size_t shared = tail.size < wanted->size ? tail.size : wanted->size;
        if (memcmp(tail.data, wanted->text, WORD_TAIL_BYTES_MIN) == 0 &&
            ((tail.size + wanted->size - 2 * shared <= TAIL_ENDING_BYTES_MAX &&
              memcmp(tail.data, wanted->text, shared) == 0 &&
              (wanted->size == shared || strchr("ens", wanted->text[shared]) != NULL)) ||
             query_word_match(wanted, tail, stemmer) == WORD_MATCH_WHOLE)) {
            return true;
        }
    }
    return false;
}

static bool word_matches(const struct query_word *wanted, enum word_field field,
                         const struct word *word, struct word_stemmer *stemmer)
{
    if (word->kind == WORD_CODE) {
        return slice_equal(word->text, slice_of(wanted->text, wanted->size));
    }
    enum word_match match = query_word_match(wanted, word->text, stemmer);
    return match == WORD_MATCH_WHOLE ||
           (match == WORD_MATCH_PREFIX &&
            (field == WORD_FIELD_NAME || !wanted->is_short)) ||
           query_word_ends(wanted, word->text, stemmer);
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
    bool has_form_word[WORD_QUERY_FORMS_MAX];
};

static void matcher_visit(void *context, enum word_field field, const struct word *word)
{
    struct sku_matcher *matcher = context;
    const struct word_query *query = matcher->query;
    for (uint64_t left = matcher->missing; left != 0; left &= left - 1) {
        if (word_matches(&query->words[__builtin_ctzll(left)], field, word,
                         &matcher->stemmer)) {
            matcher->missing &= ~(left & -left);
        }
    }
    for (uint32_t i = 0; matcher->missing != 0 && i < query->form_word_count; i++) {
        matcher->has_form_word[i] |=
            word_matches(&query->form_words[i], field, word, &matcher->stemmer);
    }
}

bool word_query_matches(const struct word_query *query, const struct inventory_sku *sku)
{
    struct sku_matcher matcher = {.query = query,
                                  .stemmer = {.language = query->language},
                                  .missing = word_span(0, query->count)};
    struct word_id id;
    sku_words_each(sku, &query->attributes, matcher_visit, &matcher);
    for (uint32_t i = 0; i < query->form_count; i++) {
        const struct query_form *form = &query->forms[i];
        if (memchr(&matcher.has_form_word[form->first], false, form->count) == NULL ||
            (form->splits && (matcher.missing & form->covers) != 0 &&
             sku_has_split(sku, &query->attributes, &query->form_words[form->first],
                           &matcher.stemmer))) {
            matcher.missing &= ~form->covers;
        }
    }
    while (matcher.missing != 0 &&
           sku_has_split(sku, &query->attributes,
                         &query->words[__builtin_ctzll(matcher.missing)],
                         &matcher.stemmer)) {
        matcher.missing &= matcher.missing - 1;
    }
    word_stemmer_close(&matcher.stemmer);
    if (matcher.missing == 0) {
        return query->count > 0;
    }
    for (uint32_t i = 0; i < sku->gtin_count + sku->alias_count; i++) {
        if (sku_identifier_key(sku, i) == word_id_key(&query->id)) {
            return true;
        }
    }
    word_id_of(sku->sku_id, &id);
    return word_id_match(&query->id, &id) != WORD_MATCH_NONE;
}
