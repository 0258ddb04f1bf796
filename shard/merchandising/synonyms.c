/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/synonyms.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/hash.h"
#include "shard/merchandising/compiler.h"

enum {
    SYNONYM_GROUPS_MAX = 2000,
    SYNONYM_PHRASES_MAX = 16, /* of a group */
    SYNONYM_BYTES_MAX = 128,
    SYNONYM_FORMS_MAX = 48, /* of a query */
    SYNONYM_BUCKETS = 1021,
};

struct synonym_phrase {
    const struct synonym_phrase *next; /* in its bucket */
    const Souk__V1__Synonyms *group;
    size_t index; /* in the group */
    struct slice words[WORD_PHRASE_WORDS_MAX];
    uint32_t count;
};

/* By the first two characters, which all words of one stem share. */
struct synonyms {
    const struct synonym_phrase *buckets[SYNONYM_BUCKETS];
};

static size_t synonym_bucket(struct slice word)
{
    size_t head = word_head_size(word);
    return hash64(slice_of(word.data, head > 0 ? head : word.size), 0) % SYNONYM_BUCKETS;
}

struct phrase_reader {
    struct synonym_phrase phrase;
    struct arena *arena;
};

static void phrase_read_word(void *context, const struct word *word)
{
    struct phrase_reader *reader = context;
    if (word->kind != WORD_CHARACTER && reader->phrase.count++ < WORD_PHRASE_WORDS_MAX) {
        reader->phrase.words[reader->phrase.count - 1] =
            arena_slice(reader->arena, word->text);
    }
}

static enum status synonyms_add_group(struct compiler *compiler,
                                      const Souk__V1__Synonyms *group,
                                      struct synonyms *all)
{
    if (group->n_words < 2 || group->n_words > SYNONYM_PHRASES_MAX) {
        return compiler_fail(compiler, "words",
                             "expected 2 to %d words or phrases, such as [sofa, couch]",
                             SYNONYM_PHRASES_MAX);
    }
    for (size_t i = 0; i < group->n_words; i++) {
        struct phrase_reader reader = {{.group = group, .index = i}, compiler->arena};
        const struct slice text = slice_from_string(group->words[i]);
        words_split(text, phrase_read_word, &reader);
        if (reader.phrase.count == 0 || reader.phrase.count > WORD_PHRASE_WORDS_MAX ||
            text.size > SYNONYM_BYTES_MAX) {
            return compiler_fail(
                compiler, compiler_element(compiler, "words", i),
                "expected 1 to %d words of letters or digits, in at most %d bytes",
                WORD_PHRASE_WORDS_MAX, SYNONYM_BYTES_MAX);
        }
        size_t bucket = synonym_bucket(reader.phrase.words[0]);
        reader.phrase.next = all->buckets[bucket];
        all->buckets[bucket] =
            arena_copy(compiler->arena, &reader.phrase, sizeof reader.phrase);
    }
    return STATUS_OK;
}

enum status synonyms_compile(struct compiler *compiler)
{
    size_t count = compiler->spec->n_synonyms;
    struct synonyms *all = count > 0 ? arena_zalloc(compiler->arena, sizeof *all) : NULL;
    compiler->document->synonyms = all;
    for (size_t i = 0; i < count; i++) {
        compiler_at(compiler, "synonyms", i);
        if (i == SYNONYM_GROUPS_MAX) {
            return compiler_fail(compiler, "",
                                 "at most %d entries are allowed; there are %zu",
                                 SYNONYM_GROUPS_MAX, count);
        }
        TRY(synonyms_add_group(compiler, compiler->spec->synonyms[i], all));
    }
    return STATUS_OK;
}

static bool phrase_is_at(const struct synonym_phrase *phrase,
                         const struct word_query *query, uint32_t first,
                         struct word_stemmer *stemmer)
{
    bool same = first + phrase->count <= query->count;
    for (uint32_t i = 0; same && i < phrase->count; i++) {
        same = query_word_match(&query->words[first + i], phrase->words[i], stemmer) ==
               WORD_MATCH_WHOLE;
    }
    return same;
}

enum status synonyms_expand(const struct synonyms *synonyms,
                            const struct word_query *query, uint64_t words,
                            struct slice *packed, struct arena *arena)
{
    struct word_stemmer stemmer = {.language = query->language};
    enum status status = STATUS_OK;
    uint32_t forms = 0;
    for (uint32_t at = 0; at < query->count; at++) {
        const struct synonym_phrase *phrase = synonyms->buckets[synonym_bucket(
            slice_of(query->words[at].text, query->words[at].size))];
        for (; phrase != NULL && forms < SYNONYM_FORMS_MAX; phrase = phrase->next) {
            size_t count = (word_span(at, phrase->count) & words) != 0 &&
                                   phrase_is_at(phrase, query, at, &stemmer)
                               ? phrase->group->n_words
                               : 0;
            for (size_t i = 0; status == STATUS_OK && i < count; i++) {
                if (i != phrase->index && forms++ < SYNONYM_FORMS_MAX) {
                    status = word_query_add_form(
                        packed, word_span(at, phrase->count),
                        slice_from_string(phrase->group->words[i]), arena);
                }
            }
        }
    }
    word_stemmer_close(&stemmer);
    return status;
}

bool synonyms_spelling(const struct synonyms *synonyms, const struct word_query *query,
                       uint32_t word, struct word_spelling *out)
{
    const struct slice typed = slice_of(query->words[word].text, query->words[word].size);
    const uint32_t most = word_typos_max(query, word);
    *out = (struct word_spelling){.word = word, .typos = most + 1, .sku_count = 1};
    for (uint32_t i = 0; i <= word && i < WORD_PHRASE_WORDS_MAX; i++) {
        const struct query_word *first = &query->words[word - i];
        for (const struct synonym_phrase *phrase =
                 synonyms->buckets[synonym_bucket(slice_of(first->text, first->size))];
             phrase != NULL; phrase = phrase->next) {
            const uint32_t typos =
                i < phrase->count && word - i + phrase->count <= query->count
                    ? word_typos(typed, phrase->words[i], most)
                    : UINT32_MAX;
            if (typos < out->typos) {
                out->typos = typos;
                out->text = phrase->words[i];
            }
        }
    }
    return out->typos > 0 && out->typos <= most;
}
