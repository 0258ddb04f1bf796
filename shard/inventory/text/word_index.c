/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/word_index.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/inventory/text/word_index_private.h"

enum {
    VOCABULARY_BUCKETS = 1024,
};

struct word_index *word_index_new(struct term_sets *term_sets, uint64_t hash_seed)
{
    struct word_index *index = memory_zalloc(sizeof *index);
    index->term_sets = term_sets;
    index->name_term = sku_term_present(hash_seed, SKU_TERM_NAME_WORD, (struct slice){0});
    index->other_term =
        sku_term_present(hash_seed, SKU_TERM_OTHER_WORD, (struct slice){0});
    index->head_term = sku_term_present(hash_seed, SKU_TERM_NAME_HEAD, (struct slice){0});
    index->seam_term = sku_term_present(hash_seed, SKU_TERM_WORD_SEAM, (struct slice){0});
    index->id_term = sku_term_present(hash_seed, SKU_TERM_ID, (struct slice){0});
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

struct vocabulary_bucket *vocabulary_bucket_of(const struct word_index *index,
                                               struct slice word)
{
    return &index->buckets[hash_mix(vocabulary_start(word.data, word_head_size(word))) %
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
    struct vocabulary_bucket *bucket = vocabulary_bucket_of(index, text);
    struct vocabulary_word *word = memory_zalloc(sizeof *word + text.size);
    word->place = (uint32_t)bucket->count;
    word->size = (uint8_t)text.size;
    memcpy(word->text, text.data, text.size);
    memory_reserve((void **)&bucket->entries, &bucket->capacity, bucket->count + 1,
                   sizeof *bucket->entries);
    bucket->entries[bucket->count++] =
        (struct vocabulary_entry){vocabulary_start(text.data, text.size), word};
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
    struct vocabulary_bucket *bucket = vocabulary_bucket_of(index, text);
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

static void change_term(const struct word_change *change, uint64_t term)
{
    (change->adds ? term_sets_add : term_sets_remove)(change->index->term_sets, term,
                                                      change->number);
}

static void change_word(void *context, enum word_field field, const struct word *word)
{
    const struct word_change *change = context;
    struct word_index *index = change->index;
    bool in_name = field == WORD_FIELD_NAME;
    change_term(change, sku_term_text(in_name ? index->name_term : index->other_term,
                                      word->text));
    if (change->adds) {
        uint8_t *words = &index->name_words[change->number];
        *words = (uint8_t)(*words + (in_name && word->kind != WORD_CHARACTER &&
                                     *words < NAME_WORDS_MAX));
    }
    if (word->seam != 0) {
        change_term(change, sku_term_number(index->seam_term, word->seam, 0));
    }
    const size_t heads[] = {word_initial_size(word->text), word_head_size(word->text)};
    if (word->kind != WORD_LETTERS || heads[1] == 0) {
        return;
    }
    for (size_t i = 0; in_name && i < 2; i++) {
        change_term(change,
                    sku_term_text(index->head_term, slice_of(word->text.data, heads[i])));
    }
    (change->adds ? vocabulary_add : vocabulary_remove_unused)(index, word->text);
}

static void change_sku(struct word_change *change, const struct inventory_sku *sku)
{
    struct word_index *index = change->index;
    struct word_id id;
    sku_words_each(sku, NULL, change_word, change);
    word_id_of(sku->sku_id, &id);
    index->id_parts |= id.parts;
    for (uint32_t at = 0; at < id.size; at++) {
        change_term(change, word_index_id_term(index, at, id.text[at]));
        if (at > 0 && at < WORD_ID_PARTS_END && (id.parts >> at & 1) != 0) {
            change_term(change, word_index_id_term(index, at, ID_PART_BEGINS));
        }
    }
    change_term(change, word_index_id_term(index, id.size, ID_ENDS));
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
    change_sku(&(struct word_change){index, number, true}, sku);
}

void word_index_remove(struct word_index *index, uint32_t number,
                       const struct inventory_sku *sku)
{
    change_sku(&(struct word_change){index, number, false}, sku);
}
