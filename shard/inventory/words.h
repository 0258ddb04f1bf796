/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The words of a text and of a SKU, and queries for them.
 *
 * Text is normalized (Unicode NFKC with case folding), and letters lose the accents, strokes and vowel
 * points that people do not type. A word is a run of letters or a number, such as 1.5 or 3/4. Scripts
 * without spaces give each pair of neighbouring characters instead.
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
    WORD_QUERY_WORDS_MAX = 32,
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
};

struct word {
    struct slice text; /* valid during the visit */
    enum word_kind kind;
    bool ends_text;
    bool after_space;
    uint32_t seam; /* with the word before, or 0; only sku_words_each sets it */
};

typedef void word_visit(void *context, const struct word *word);
void words_split(struct slice text, word_visit *visit, void *context);
/* The bytes of the first character. */
size_t word_initial_size(struct slice word);
/* The bytes of the first two characters; 0 if there is only one. */
size_t word_head_size(struct slice word);

enum word_field {
    WORD_FIELD_NAME,
    WORD_FIELD_LABEL, /* the brand, a category or an option */
    WORD_FIELD_ATTRIBUTE,
};

/*
 * A seam says that a word is followed by one with a certain initial, so that "tshirt" finds "T-shirt" and
 * "carpet" does not find "pet seat for a car". It is a hash from 1 to WORD_SEAMS, which bounds the index.
 * In attributes, only words without a space between them have one.
 */
uint32_t word_seam(bool in_name, struct slice left, struct slice right);

/* The names of the only attributes whose words count. A NULL pointer to this stands for all. */
struct word_attributes {
    size_t count;
    const char *names[];
};

/* Visits the first WORDS_OF_SKU_MAX words, field by field. Values that are URLs are skipped. */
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
};

/* A SKU matches if its id does, or if it has every word: as it is, joined with a neighbour, or split in two.
 * The last one may be a prefix, unless a separator follows it. A query without words matches nothing. */
struct word_query {
    char language[WORD_LANGUAGE_BYTES_MAX + 1];
    struct query_word words[WORD_QUERY_WORDS_MAX];
    struct query_word joined
        [WORD_QUERY_WORDS_MAX]; /* word i and the next; empty unless both are letters */
    uint32_t count;
    struct word_id id;
    /* It does not travel, so an index finds more SKUs than word_query_matches accepts. */
    const struct word_attributes *attributes;
};

/* The form in which a query travels: "LANGUAGE:TEXT". Empty past the arena's limit. */
struct slice word_query_pack(const char *language, const char *text, struct arena *arena);
/* INVALID, with the field "query". */
MUST_USE enum status word_query_parse(struct slice packed, struct word_query *out_query,
                                      struct problem *problem);

/* What follows the first `at` bytes of a word of letters. */
void query_word_rest(const struct query_word *word, size_t at,
                     struct word_stemmer *stemmer, struct query_word *out_rest);
/* No longer word has its stem. */
size_t query_word_whole_max(const struct query_word *word);
enum word_match query_word_match(const struct query_word *wanted, struct slice word,
                                 struct word_stemmer *stemmer);
bool word_query_matches(const struct word_query *query, const struct inventory_sku *sku);

#endif
