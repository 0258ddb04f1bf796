/* SPDX-License-Identifier: Apache-2.0 */
/* How a query matches the id of a SKU. The word index must agree with word_id_match. */
#include <string.h>

#include "shard/base/hash.h"
#include "shard/inventory/words.h"

enum {
    BARCODE_DIGITS_MIN = 8,
    IDENTIFIER_DIGITS_MIN = 6, /* with fewer, a point is a decimal point */
};

struct id_builder {
    struct word_id *id;
    bool after_number;
};

static void id_append(struct word_id *id, struct slice text)
{
    for (size_t i = 0; i < text.size && id->size < WORD_ID_BYTES_MAX; i++) {
        id->text[id->size++] = text.data[i];
    }
}

static void id_mark_part(struct word_id *id, size_t at)
{
    id->parts |= at < WORD_ID_PARTS_END ? UINT32_C(1) << at : 0;
}

/* A number also begins after its leading zeros. */
static void id_add(void *context, const struct word *word)
{
    struct id_builder *builder = context;
    struct word_id *id = builder->id;
    size_t zeros = 0;
    id->is_prefix = word->ends_text;
    if (word->kind == WORD_CHARACTER) {
        return;
    }
    if (builder->after_number && word->kind == WORD_NUMBER) {
        id_mark_part(id, id->size);
        id_append(id, slice_from_string("."));
    }
    builder->after_number = word->kind == WORD_NUMBER;
    while (zeros < word->text.size && word->text.data[zeros] == '0') {
        zeros++;
    }
    id_mark_part(id, id->size);
    id_mark_part(id, id->size + zeros);
    for (size_t i = 0; i < word->text.size; i++) {
        if (word->text.data[i] == '.') {
            id_mark_part(id, id->size + i);
            id_mark_part(id, id->size + i + 1);
        }
    }
    id_append(id, word->text);
}

void word_id_of(struct slice text, struct word_id *out_id)
{
    *out_id = (struct word_id){0};
    words_split(text, id_add, &(struct id_builder){.id = out_id});
    out_id->parts = out_id->size < WORD_ID_PARTS_END ? out_id->parts : 1;
}

static bool id_part_begins(const struct word_id *id, size_t at)
{
    return at < WORD_ID_PARTS_END && (id->parts >> at & 1) != 0;
}

enum word_match word_id_match(const struct word_id *query, const struct word_id *id)
{
    for (size_t at = 0, end = query->size; query->size > 0 && end <= id->size;
         at++, end++) {
        if (!id_part_begins(id, at) ||
            memcmp(id->text + at, query->text, query->size) != 0) {
            continue;
        }
        if (query->size == id->size) {
            return WORD_MATCH_WHOLE;
        }
        if (query->size >= WORD_ID_PART_BYTES_MIN &&
            (query->is_prefix || end == id->size || id_part_begins(id, end))) {
            return WORD_MATCH_PREFIX;
        }
    }
    return WORD_MATCH_NONE;
}

uint64_t word_id_key(const struct word_id *id)
{
    uint8_t text[WORD_ID_BYTES_MAX];
    size_t size = 0, digits = 0, zeros = 0;
    for (uint32_t i = 0; i < id->size; i++) {
        text[size] = id->text[i];
        size += id->text[i] != '.';
        digits += id->text[i] >= '0' && id->text[i] <= '9';
    }
    if (digits < IDENTIFIER_DIGITS_MIN) {
        return hash64(slice_of(id->text, id->size), 0);
    }
    while (digits == size && size >= BARCODE_DIGITS_MIN && zeros < size &&
           text[zeros] == '0') {
        zeros++;
    }
    return hash64(slice_of(text + zeros, size - zeros), 0);
}

uint64_t sku_identifier_key(const struct inventory_sku *sku, uint32_t index)
{
    struct word_id id;
    word_id_of(index < sku->gtin_count ? sku->gtins[index]
                                       : sku->aliases[index - sku->gtin_count],
               &id);
    return word_id_key(&id);
}
