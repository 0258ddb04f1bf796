/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The words of a text and of a SKU, and queries for them.
 *
 * Text is normalized (Unicode NFKC with case folding), and letters lose the accents, strokes and vowel
 * points that people do not type. A word is a run of letters or a number, such as 1.5 or 3/4. Scripts
 * without spaces give each pair of neighbouring characters instead. The signs that end S24+, C++ and C#
 * are the words "plus" and "sharp".
 *
 * Indexes hold unstemmed words. A query carries its own language and finds the words that have its
 * stems, so no node needs to know the shop's language in advance, and all shards use the same one.
 *
 * Pure; any thread.
 */
#ifndef SOUK_SHARD_INVENTORY_WORDS_H
#define SOUK_SHARD_INVENTORY_WORDS_H

#include "shard/base/arena.h"
#include "shard/inventory/types.h"

struct sb_stemmer;

enum {
    WORD_BYTES_MAX = 48, /* a longer word is cut */
    WORDS_OF_SKU_MAX = 1024,
    WORD_QUERY_BYTES_MAX = 256,
    WORD_QUERY_WORDS_MAX = 32, /* between spaces */
    WORD_QUERY_TERMS_MAX = 64,
    WORD_QUERY_FORMS_MAX = 128,
    WORD_PHRASE_WORDS_MAX = 8,
    /* The parts of a compound have at least so many bytes. */
    WORD_MODIFIER_BYTES_MIN = 3,
    WORD_TAIL_BYTES_MIN = 4,
    WORD_NUMBER_PREFIX_MIN = 3,
    WORD_LANGUAGE_BYTES_MAX = 16,
    WORD_SEAMS = 1024,
    WORD_ID_BYTES_MAX = 128,
    WORD_ID_PART_BYTES_MIN = 3,
    WORD_ID_PARTS_END = 32, /* an id of so many bytes has one part */
};

enum word_kind {
    WORD_LETTERS, /* has a stem and prefixes */
    WORD_NUMBER,
    WORD_UNSPACED, /* two characters of a script without spaces, or one that stands alone */
    WORD_CHARACTER, /* one of several such characters; only a query for it alone finds it */
    WORD_CODE,      /* letters and numbers that a word_code has joined */
};

struct word {
    struct slice text; /* valid during the visit */
    enum word_kind kind;
    bool is_sign; /* letters that spell out a sign; they belong to no code */
    bool ends_text;
    bool after_space;
    bool after_break;   /* a comma, a bracket or a dash has ended a phrase */
    uint32_t attribute; /* word_attribute of its attribute; only sku_words_each sets it */
    uint32_t seam;      /* with the word before, or 0; only sku_words_each sets it */
};

typedef void word_visit(void *context, const struct word *word);
void words_split(struct slice text, word_visit *visit, void *context);
/* The text in lower case, without accents, and with single spaces only between words. Empty past the arena's limit. */
struct slice words_normalize(struct slice text, struct arena *arena);
/* The bytes of the first character. */
size_t word_initial_size(struct slice word);
/* The bytes of the first two characters; 0 if there is only one. */
size_t word_head_size(struct slice word);

/* Joins the words of a model number such as KX-TG820 or 920-000264, which people punctuate in many ways. */
struct word_code {
    uint8_t text[WORD_BYTES_MAX];
    uint32_t size; /* may exceed the text, which is then no code */
    uint32_t words;
    uint32_t last_digits; /* of the last word; 0 unless it is a number */
    bool has_letters;
    bool has_number;
    bool joins_numbers;
    bool spaced; /* it is a number in groups of digits */
};

bool word_code_continues(const struct word_code *code, const struct word *word);
void word_code_add(struct word_code *code, const struct word *word);
/* False if the words so far are no code. One without letters is a WORD_NUMBER. */
bool word_code_get(const struct word_code *code, struct word *out_word);

enum word_field {
    WORD_FIELD_NAME,
    WORD_FIELD_LABEL, /* the brand, a category or an option */
    WORD_FIELD_ATTRIBUTE,
    WORD_FIELD_DESCRIPTION, /* the attribute of that name */
};

/*
 * A seam says that a word is followed by one with a certain initial, so that "tshirt" finds "T-shirt" and
 * "carpet" does not find "pet seat for a car". It is a hash from 1 to WORD_SEAMS, which bounds the index.
 * In attributes, only words without a space between them have one.
 */
uint32_t word_seam(bool in_name, struct slice left, struct slice right);

#define WORD_DESCRIPTION "description"

/* A hash of an attribute's name. */
uint32_t word_attribute(struct slice name);

/* The only attributes whose words count: word_attribute of each, little-endian. NULL stands for all. */
struct word_attributes {
    bool restricted;
    struct slice hashes;
};

bool word_attributes_have(const struct word_attributes *only, uint32_t attribute);

/* Visits the first WORDS_OF_SKU_MAX words and their codes, field by field. URLs are skipped. */
typedef void sku_word_visit(void *context, enum word_field field,
                            const struct word *word);
void sku_words_each(const struct inventory_sku *sku, const struct word_attributes *only,
                    sku_word_visit *visit, void *context);

/* --- Ids ------------------------------------------------------------------------------- */

/* The words of an id or of a query, joined. Only two numbers keep a point between them. */
struct word_id {
    uint8_t text[WORD_ID_BYTES_MAX];
    uint32_t size;
    uint32_t
        parts; /* bit i: a part begins at byte i. A long id, such as a UUID, has one part */
    bool is_prefix; /* no separator follows */
};

enum word_match {
    WORD_MATCH_NONE,
    WORD_MATCH_PREFIX,
    WORD_MATCH_WHOLE, /* the same word or stem */
};

void word_id_of(struct slice text, struct word_id *out_id);
/* PREFIX if the id has the query from the start of a part on. Unless the query is a prefix, it must also
 * end where a part ends. */
enum word_match word_id_match(const struct word_id *query, const struct word_id *id);

/* A hash of an alias, a GTIN or a whole name, without punctuation and the leading zeros of a barcode. */
uint64_t word_id_key(const struct word_id *id);
/* That of the SKU's GTIN or alias number `index`; the GTINs come first. */
uint64_t sku_identifier_key(const struct inventory_sku *sku, uint32_t index);

/* --- Stems ----------------------------------------------------------------------------- */

/* A Snowball stemmer that is made on first use. It belongs to one thread. */
struct word_stemmer {
    const char *language; /* one that word_language_check accepts, in small letters */
    struct sb_stemmer *snowball;
};

/* Valid until the next call. */
struct slice word_stem(struct word_stemmer *stemmer, struct slice word);
void word_stemmer_close(struct word_stemmer *stemmer);
/* A Snowball language by name or ISO 639 code in any case, or "none". INVALID. */
MUST_USE enum status word_language_check(const char *field, const char *language,
                                         struct problem *problem);

/* --- Queries --------------------------------------------------------------------------- */

struct query_word {
    uint8_t text[WORD_BYTES_MAX];
    uint8_t stem[WORD_BYTES_MAX];
    uint8_t size;
    uint8_t stem_size;
    uint8_t
        root_size; /* every match begins with so many of its bytes; 0: only it matches */
    bool is_prefix;
    bool is_short; /* one or two letters: as a prefix it matches only in names */
    bool is_tail;  /* it also matches the end of a compound */
};

/* Another way to have some words of a query: joined, as a code, as a synonym or corrected. */
struct query_form {
    uint64_t covers; /* bit i: word i */
    uint8_t first;   /* in form_words; a SKU needs all of them */
    uint8_t count;
    bool splits; /* its only word also matches two of a SKU */
};

/* A SKU matches if its id, an alias or a GTIN does, or if it has every word: as it is, split in two, or in
 * one of the forms. The last one may be a prefix, unless a separator follows it. A query without words matches
 * nothing. It borrows from its packed form. */
struct word_query {
    char language[WORD_LANGUAGE_BYTES_MAX + 1];
    struct query_word words[WORD_QUERY_TERMS_MAX]; /* and then their codes */
    uint32_t count;
    uint32_t term_count; /* with the codes, which only add to the relevance */
    struct query_form forms[WORD_QUERY_FORMS_MAX];
    struct query_word form_words[WORD_QUERY_FORMS_MAX];
    uint32_t form_count;
    uint32_t form_word_count;
    /* Bit i: word i. */
    uint64_t connectives; /* such as "and" */
    uint64_t in_codes;
    bool subject_first; /* the language puts a noun before its modifiers */
    struct word_id id;
    struct word_attributes attributes;
};

static inline uint64_t word_span(uint32_t first, uint32_t count)
{
    return count == 0 ? 0 : UINT64_MAX >> (64 - count) << first;
}

/* The form in which a query travels: "LANGUAGE:TEXT". Empty past the arena's limit. */
struct slice word_query_pack(const char *language, const char *text, struct arena *arena);
/* These extend a packed query, which then needs feature level 4 to travel. TOO_LARGE. */
MUST_USE enum status word_query_add_form(struct slice *packed, uint64_t covers,
                                         struct slice phrase, struct arena *arena);
MUST_USE enum status word_query_restrict(struct slice *packed, char *const *attributes,
                                         size_t count, struct arena *arena);
/* Lets these words match the end of a compound in every language, even if they are short. */
MUST_USE enum status word_query_loosen(struct slice *packed, uint64_t words,
                                       struct arena *arena);
/* INVALID, with the field "query". */
MUST_USE enum status word_query_parse(struct slice packed, struct word_query *out_query,
                                      struct problem *problem);

/* Whether that word of the query is the English "the". */
bool word_is_article(const struct word_query *query, uint32_t word);

/* The text is a word of letters. */
void query_word_init(struct query_word *out, struct slice text, bool is_prefix,
                     struct word_stemmer *stemmer);
/* What follows the first `at` bytes of a word of letters. */
void query_word_rest(const struct query_word *word, size_t at,
                     struct word_stemmer *stemmer, struct query_word *out_rest);
/* No longer word has its stem. */
size_t query_word_whole_max(const struct query_word *word);
enum word_match query_word_match(const struct query_word *wanted, struct slice word,
                                 struct word_stemmer *stemmer);
/* Whether the word is a compound that ends in the wanted one, as "armchairs" does in "chair". */
bool query_word_ends(const struct query_word *wanted, struct slice word,
                     struct word_stemmer *stemmer);
bool word_query_matches(const struct word_query *query, const struct inventory_sku *sku);

#endif
