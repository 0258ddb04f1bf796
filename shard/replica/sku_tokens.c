/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/sku_tokens.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/inventory/sku_lists.h"
#include "shard/replica/sku_products.h"

enum {
    /* A SKU's attributes and options, its path of categories, product and brand. */
    SKU_TOKENS_MAX = INVENTORY_ATTRIBUTES_MAX + INVENTORY_OPTIONS_MAX +
                     INVENTORY_CATEGORY_DEPTH_MAX + 2,
    SKU_NUMBER_BYTES = 24,
    SKU_WORD_TOKENS_MAX = 24,
    SKU_CACHED_STEMS = 1 << 15,
    /* A shorter number is a size or a count, and a longer one is a code. */
    SKU_WORD_DIGITS_MIN = 3,
    SKU_WORD_DIGITS_MAX = 4,
};

struct token_list {
    uint64_t tokens[SKU_TOKENS_MAX];
    uint32_t count;
};

/* --- Attributes ------------------------------------------------------------------------ */

/* A stored row may hold more than a command can bring: what is beyond is left out. */
static void sku_token_add(struct token_list *list, uint64_t token)
{
    if (list->count < SKU_TOKENS_MAX) {
        list->tokens[list->count++] = token;
    }
}

static void sku_attribute_tokens(struct token_list *list,
                                 const struct inventory_attribute *attributes,
                                 uint32_t attribute_count)
{
    for (uint32_t i = 0; i < attribute_count; i++) {
        const struct inventory_attribute *attribute = &attributes[i];
        struct slice value = attribute->text;
        char number[SKU_NUMBER_BYTES];
        if (attribute->kind != INVENTORY_ATTRIBUTE_TEXT) {
            snprintf(number, sizeof number, "%" PRId64, attribute->number);
            value = slice_from_string(number);
        }
        sku_token_add(list, content_token(attribute->name, value));
    }
}

/* A category counts with all above it: "Home > Mugs" is another than "Gifts > Mugs". */
static void sku_category_tokens(struct token_list *list, const struct inventory_sku *sku)
{
    for (uint32_t n = 0; n <= sku->additional_category_count; n++) {
        const struct inventory_axis path = sku_category(sku, n);
        uint64_t above = 0;
        for (uint32_t i = 0; i < path.value_count; i++) {
            above = content_token(slice_of(&above, sizeof above), path.values[i]);
            sku_token_add(list, above);
        }
    }
}

static void sku_attributes(struct token_list *list, const struct inventory_sku *sku)
{
    list->count = 0;
    sku_category_tokens(list, sku);
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        if (sku_list_find(sku, sku->attributes[i].name) == NULL) {
            sku_attribute_tokens(list, &sku->attributes[i], 1);
        }
    }
    sku_attribute_tokens(list, sku->options, sku->option_count);
    if (sku->product_id.size > 0) {
        sku_token_add(list, content_token(slice_from_string("product"), sku->product_id));
    }
    if (sku->brand.size > 0) {
        sku_token_add(list, content_token(slice_from_string("brand"), sku->brand));
    }
    /* The index keeps only so many tokens, and a long list must not displace the others. */
    for (uint32_t n = 0; n < sku->attribute_list_count; n++) {
        const struct inventory_axis *values = &sku->attribute_lists[n];
        for (uint32_t i = 0; i < values->value_count && list->count < CONTENT_TOKENS_MAX;
             i++) {
            sku_token_add(list, content_token(values->name, values->values[i]));
        }
    }
}

/* Those that say nothing about what kind of product it is. */
static void sku_variant_tokens(struct token_list *list, const struct inventory_sku *sku)
{
    list->count = 0;
    if (sku->product_id.size == 0) {
        return;
    }
    sku_attribute_tokens(list, sku->options, sku->option_count);
    for (uint32_t i = 0; sku->option_count == 0 && i < sku->attribute_count; i++) {
        sku_attribute_tokens(list, &sku->attributes[i],
                             sku_field_is_size(&sku->attributes[i]));
    }
    sku_token_add(list, content_token(slice_from_string("product"), sku->product_id));
}

/* --- Words ----------------------------------------------------------------------------- */

/* The token of a word as it is written, and that of its stem. */
struct cached_stem {
    uint64_t written;
    uint64_t stemmed;
};

struct word_collector {
    struct sku_tokens *tokens;
    struct token_list *list;
};

static uint64_t sku_word_token(struct sku_tokens *tokens, const struct word *word)
{
    const struct slice name = slice_from_string(""); /* no attribute has an empty name */
    const uint64_t written = content_token(name, word->text);
    if (word->kind != WORD_LETTERS) {
        return written;
    }
    struct cached_stem uncached = {0};
    struct cached_stem *stem =
        tokens->stems != NULL ? &tokens->stems[written % SKU_CACHED_STEMS] : &uncached;
    if (stem->written != written) {
        stem->written = written;
        stem->stemmed = content_token(name, word_stem(&tokens->stemmer, word->text));
    }
    return stem->stemmed;
}

static bool sku_word_is_descriptive(const struct word *word)
{
    size_t characters = 0;
    for (size_t i = 0; i < word->text.size; i++) {
        characters += (word->text.data[i] & 0xc0) != 0x80;
    }
    if (word->kind == WORD_NUMBER) {
        return characters >= SKU_WORD_DIGITS_MIN && characters <= SKU_WORD_DIGITS_MAX;
    }
    return word->kind == WORD_LETTERS ? characters > 1 : word->kind != WORD_CHARACTER;
}

static void sku_word_add(void *context, const struct word *word)
{
    struct word_collector *collector = context;
    struct token_list *list = collector->list;
    if (list->count == SKU_WORD_TOKENS_MAX || !sku_word_is_descriptive(word)) {
        return;
    }
    uint64_t token = sku_word_token(collector->tokens, word);
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->tokens[i] == token) {
            return;
        }
    }
    sku_token_add(list, token);
}

/* The name comes first. An attribute without a space is a token of `content` already. */
static void sku_words(struct word_collector *collector, const struct inventory_sku *sku)
{
    collector->list->count = 0;
    words_split(sku->name, sku_word_add, collector);
    for (uint32_t i = 0;
         i < sku->attribute_count && collector->list->count < SKU_WORD_TOKENS_MAX; i++) {
        struct slice text = sku->attributes[i].text;
        if (text.size > 0 && memchr(text.data, ' ', text.size) != NULL) {
            words_split(text, sku_word_add, collector);
        }
    }
}

/* --- The indexes ----------------------------------------------------------------------- */

/* Token counts are summed over nodes, so the stemmer cannot be a node's setting. The English one also
 * joins the plurals in -s of other languages, and leaves most of their words alone. */
void sku_tokens_init(struct sku_tokens *tokens)
{
    *tokens = (struct sku_tokens){.indexes.attributes = content_new(),
                                  .stemmer.language = "english"};
    tokens->indexes.words = content_new_beside(tokens->indexes.attributes);
}

void sku_tokens_close(struct sku_tokens *tokens)
{
    content_free(tokens->indexes.words);
    content_free(tokens->indexes.attributes);
    word_stemmer_close(&tokens->stemmer);
}

void sku_tokens_begin_load(struct sku_tokens *tokens)
{
    tokens->stems = memory_zalloc(SKU_CACHED_STEMS * sizeof *tokens->stems);
    content_begin_load(tokens->indexes.attributes);
    content_begin_load(tokens->indexes.words);
}

void sku_tokens_end_load(struct sku_tokens *tokens)
{
    content_end_load(tokens->indexes.attributes);
    content_end_load(tokens->indexes.words);
    free(tokens->stems);
    tokens->stems = NULL;
}

void sku_tokens_divide(struct sku_tokens *parent, uint64_t cut, struct sku_tokens *lower,
                       struct sku_tokens *upper)
{
    sku_tokens_begin_load(lower);
    sku_tokens_begin_load(upper);
    content_divide(
        parent->indexes.attributes, cut,
        (struct content_index *[]){lower->indexes.attributes, upper->indexes.attributes});
    content_divide(
        parent->indexes.words, cut,
        (struct content_index *[]){lower->indexes.words, upper->indexes.words});
    sku_tokens_end_load(lower);
    sku_tokens_end_load(upper);
}

void sku_tokens_put(struct sku_tokens *tokens, uint64_t sku_hash, uint64_t product,
                    const struct inventory_sku *sku)
{
    struct token_list list;
    sku_attributes(&list, sku);
    content_put(tokens->indexes.attributes, sku_hash, list.tokens, list.count);
    sku_variant_tokens(&list, sku);
    content_set_product(tokens->indexes.attributes, sku_hash, product, list.tokens,
                        list.count);
    sku_words(&(struct word_collector){tokens, &list}, sku);
    if (list.count == 0) {
        content_remove(tokens->indexes.words, sku_hash);
        return;
    }
    content_put(tokens->indexes.words, sku_hash, list.tokens, list.count);
    content_set_product(tokens->indexes.words, sku_hash, product, NULL, 0);
    content_date(tokens->indexes.words, sku_hash, inventory_sku_arrival_ms(sku));
}

void sku_tokens_remove(struct sku_tokens *tokens, uint64_t sku_hash)
{
    content_remove(tokens->indexes.attributes, sku_hash);
    content_remove(tokens->indexes.words, sku_hash);
}

/* Copies: the answer leaves this thread. */
enum status sku_tokens_read(const struct sku_tokens *tokens,
                            const struct replica_read *read)
{
    const struct replica_tokens_query *query = &read->query->tokens;
    if (query->sku_hash_count > REPLICA_TOKENS_SKUS_MAX) {
        return STATUS_INVALID;
    }
    struct recommend_tokens *all =
        arena_zalloc(read->arena, ((size_t)query->sku_hash_count + 1) * sizeof *all);
    if (all == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < query->sku_hash_count; i++) {
        uint32_t count = 0, word_count = 0;
        const uint64_t *attributes =
            content_tokens(tokens->indexes.attributes, query->sku_hashes[i], &count);
        const uint64_t *words =
            read->feature_level >= FEATURE_LEVEL_3
                ? content_tokens(tokens->indexes.words, query->sku_hashes[i], &word_count)
                : NULL;
        uint32_t total = count + (words != NULL ? 1 + word_count : 0);
        if (total == 0) {
            continue;
        }
        uint64_t *copy = arena_alloc(read->arena, total * sizeof *copy);
        if (copy == NULL) {
            return STATUS_TOO_LARGE;
        }
        for (uint32_t n = 0; n < count; n++) {
            copy[n] = attributes[n];
        }
        if (words != NULL) {
            copy[count] = CONTENT_TOKEN_SKUS;
            memcpy(copy + count + 1, words, word_count * sizeof *copy);
        }
        all[i] = (struct recommend_tokens){copy, total};
    }
    read->answer->tokens = all;
    return STATUS_OK;
}

uint64_t sku_tokens_bytes(const struct sku_tokens *tokens)
{
    return content_memory_bytes(tokens->indexes.attributes) +
           content_memory_bytes(tokens->indexes.words);
}
