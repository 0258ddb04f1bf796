/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/word_index.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"
#include "shard/inventory/text/word_index_private.h"

enum {
    ALL_BUCKETS = VOCABULARY_BUCKETS + TAIL_BUCKETS,
};

struct word_index *word_index_new(struct term_sets *term_sets, uint64_t hash_seed)
{
    struct word_index *index = memory_zalloc(sizeof *index);
    index->term_sets = term_sets;
    index->word_term = sku_term_present(hash_seed, SKU_TERM_WORD, (struct slice){0});
    index->identifier_term =
        sku_term_present(hash_seed, SKU_TERM_IDENTIFIER, (struct slice){0});
    index->head_term = sku_term_present(hash_seed, SKU_TERM_NAME_HEAD, (struct slice){0});
    index->seam_term = sku_term_present(hash_seed, SKU_TERM_WORD_SEAM, (struct slice){0});
    index->id_term = sku_term_present(hash_seed, SKU_TERM_ID, (struct slice){0});
    map_init(&index->words);
    return index;
}

void word_index_free(struct word_index *index)
{
    for (size_t i = 0; index->buckets != NULL && i < ALL_BUCKETS; i++) {
        for (size_t n = 0; i < VOCABULARY_BUCKETS && n < index->buckets[i].count; n++) {
            free(index->buckets[i].entries[n].word);
        }
        free(index->buckets[i].entries);
    }
    term_sets_close(&index->attributes);
    map_close(&index->words);
    free(index->buckets);
    free(index->names);
    free(index->name_lengths);
    free(index);
}

uint64_t word_index_bytes(const struct word_index *index)
{
    return index->word_bytes + term_sets_bytes(&index->attributes) +
           index->sku_capacity * (sizeof *index->names + 1) +
           (index->buckets != NULL ? ALL_BUCKETS * sizeof *index->buckets : 0);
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

struct vocabulary_bucket *
vocabulary_tails_of(const struct word_index *index,
                    const uint8_t tail[static WORD_TAIL_BYTES_MIN])
{
    return &index->buckets[VOCABULARY_BUCKETS +
                           hash_mix(vocabulary_start(tail, WORD_TAIL_BYTES_MIN)) %
                               TAIL_BUCKETS];
}

bool vocabulary_may_have(const struct word_index *index, struct slice word)
{
    uint64_t key = word_index_key(index, word);
    return word_head_size(word) == 0 ||
           map_find(&index->words, key, word_equal, &key) != NULL;
}

uint32_t vocabulary_letters(struct slice word)
{
    uint32_t letters = 0;
    for (size_t i = 0; i < word.size; i++) {
        bool last = i + 1 == word.size || (word.data[i + 1] & 0xc0) != 0x80;
        letters |= (uint32_t)last << word.data[i] % 32;
    }
    return letters;
}

static size_t tail_count(struct slice text)
{
    const size_t least = WORD_MODIFIER_BYTES_MIN + WORD_TAIL_BYTES_MIN;
    return text.size >= least && text.data[0] > '9' ? text.size - least + 1 : 0;
}

static uint64_t word_bytes(struct slice text)
{
    return sizeof(struct vocabulary_word) + text.size +
           (1 + tail_count(text)) * 2 * sizeof(struct vocabulary_entry);
}

static void bucket_append(struct vocabulary_bucket *bucket, struct vocabulary_word *word,
                          size_t from)
{
    const struct slice text = slice_of(word->text + from, word->size - from);
    memory_reserve((void **)&bucket->entries, &bucket->capacity, bucket->count + 1,
                   sizeof *bucket->entries);
    bucket->entries[bucket->count++] =
        (struct vocabulary_entry){vocabulary_start(text.data, text.size), word,
                                  vocabulary_letters(text), (uint32_t)text.size};
}

static void vocabulary_add(struct word_index *index, struct slice text, uint64_t term)
{
    if (map_find(&index->words, term, word_equal, &term) != NULL) {
        return;
    }
    if (index->buckets == NULL) {
        index->buckets = memory_zalloc(ALL_BUCKETS * sizeof *index->buckets);
    }
    struct vocabulary_bucket *bucket = vocabulary_bucket_of(index, text);
    struct vocabulary_word *word = memory_zalloc(sizeof *word + text.size);
    word->place = (uint32_t)bucket->count;
    word->size = (uint8_t)text.size;
    memcpy(word->text, text.data, text.size);
    bucket_append(bucket, word, 0);
    for (size_t i = 0, at = WORD_MODIFIER_BYTES_MIN; i < tail_count(text); i++, at++) {
        bucket_append(vocabulary_tails_of(index, text.data + at), word, at);
    }
    map_insert(&index->words, &word->node, term);
    index->word_bytes += word_bytes(text);
}

static bool word_is_used(const struct word_index *index, uint64_t key)
{
    bool used = term_sets_find(&index->attributes, key) != NULL;
    for (enum word_place place = PLACE_NAME; !used && place <= PLACE_DESCRIPTION;
         place++) {
        used = term_sets_find(index->term_sets, word_place_term(key, place)) != NULL;
    }
    return used;
}

static void vocabulary_remove_unused(struct word_index *index, struct slice text,
                                     uint64_t term)
{
    if (word_is_used(index, term)) {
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
    for (size_t i = 0; i < tail_count(text); i++) {
        bucket = vocabulary_tails_of(index, text.data + WORD_MODIFIER_BYTES_MIN + i);
        size_t at = 0;
        while (bucket->entries[at].word != word) {
            at++;
        }
        bucket->entries[at] = bucket->entries[--bucket->count];
    }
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

static void change_attribute(const struct word_change *change, uint64_t key,
                             uint32_t attribute)
{
    struct term_sets *sets = change->index->term_sets;
    uint64_t term = word_attribute_term(key, attribute);
    change_term(change, term);
    if (change->adds) {
        term_sets_add(&change->index->attributes, key, attribute);
    } else if (term_sets_find(sets, term) == NULL) {
        term_sets_remove(&change->index->attributes, key, attribute);
    }
}

static void change_name_role(void *context, enum name_role role, struct slice word)
{
    const struct word_change *change = context;
    change_term(change,
                word_place_term(word_index_key(change->index, word),
                                (enum word_place)(PLACE_SUBJECT + (unsigned)role)));
}

static void change_category_role(void *context, enum name_role role, struct slice word)
{
    const struct word_change *change = context;
    if (role == NAME_SUBJECT) {
        change_term(change, word_place_term(word_index_key(change->index, word),
                                            PLACE_CATEGORY_SUBJECT));
    }
}

static void change_word(void *context, enum word_field field, const struct word *word)
{
    const struct word_change *change = context;
    struct word_index *index = change->index;
    bool in_name = field == WORD_FIELD_NAME;
    bool letters = word->kind == WORD_LETTERS;
    uint64_t key = word_index_key(index, word->text);
    if (field == WORD_FIELD_ATTRIBUTE) {
        change_attribute(change, key, word->attribute);
    } else {
        change_term(change, word_place_term(key, (enum word_place)field));
    }
    if (word->seam != 0) {
        change_term(change, sku_term_number(index->seam_term, word->seam, 0));
    }
    const size_t heads[] = {word_initial_size(word->text), word_head_size(word->text)};
    if (letters
            ? heads[1] == 0
            : word->kind != WORD_NUMBER || word->text.size <= WORD_NUMBER_PREFIX_MIN) {
        return;
    }
    for (size_t i = 0; in_name && letters && i < 2; i++) {
        change_term(change,
                    sku_term_text(index->head_term, slice_of(word->text.data, heads[i])));
    }
    (change->adds ? vocabulary_add : vocabulary_remove_unused)(index, word->text, key);
}

static void change_sku(struct word_change *change, const struct inventory_sku *sku)
{
    struct word_index *index = change->index;
    struct word_id id;
    struct name_outline category, *name = &index->names[change->number];
    sku_words_each(sku, NULL, change_word, change);
    bool accessory = name_is_of_accessory(sku->name);
    for (uint32_t i = 0; i < sku->category_count; i++) {
        accessory |= category_has_accessories(sku->categories[i]);
    }
    name_analyze(sku->name, accessory, change_name_role, change, name);
    index->name_lengths[change->number] = name->word_count;
    word_id_of(sku->name, &id);
    name->key = (uint32_t)word_id_key(&id);
    if (sku->category_count > 0) {
        name_analyze(sku->categories[sku->category_count - 1], false,
                     change_category_role, change, &category);
    }
    for (uint32_t i = 0; i < sku->gtin_count + sku->alias_count; i++) {
        change_term(change, word_identifier_term(index, sku_identifier_key(sku, i)));
    }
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

void word_index_add(struct word_index *index, uint32_t number,
                    const struct inventory_sku *sku)
{
    if (number >= index->sku_capacity) {
        memory_reserve((void **)&index->names, &index->sku_capacity, (size_t)number + 1,
                       sizeof *index->names);
        index->name_lengths = memory_realloc(index->name_lengths, index->sku_capacity);
    }
    change_sku(&(struct word_change){index, number, true}, sku);
}

void word_index_remove(struct word_index *index, uint32_t number,
                       const struct inventory_sku *sku)
{
    change_sku(&(struct word_change){index, number, false}, sku);
}

void word_index_inherit(struct word_index *half, const struct word_index *parent)
{
    half->id_parts = parent->id_parts;
    half->sku_capacity = parent->sku_capacity;
    half->names = memory_copy(parent->names, half->sku_capacity * sizeof *half->names);
    half->name_lengths = memory_copy(parent->name_lengths, half->sku_capacity);
    for (const struct flat_entry *word = NULL;
         (word = flat_map_next(&parent->attributes.terms, word)) != NULL;) {
        uint32_t attribute = 0;
        for (bool more = true;
             more && term_sets_next(&parent->attributes, word->key, &attribute);
             more = attribute++ < UINT32_MAX) {
            if (term_sets_find(half->term_sets,
                               word_attribute_term(word->key, attribute)) != NULL) {
                term_sets_add(&half->attributes, word->key, attribute);
            }
        }
    }
    for (const struct map_node *node = NULL;
         (node = map_next(&parent->words, node)) != NULL;) {
        const struct vocabulary_word *word =
            CONTAINER_OF(node, const struct vocabulary_word, node);
        if (word_is_used(half, node->hash)) {
            vocabulary_add(half, slice_of(word->text, word->size), node->hash);
        }
    }
}
