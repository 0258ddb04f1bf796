/* SPDX-License-Identifier: Apache-2.0 */
/* Splits text into words. */
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "shard/base/arena.h"
#include "shard/base/encode.h"
#include "shard/base/hash.h"
#include "shard/inventory/sku_lists.h"
#include "shard/inventory/text/word_fold.h"
#include "shard/inventory/words.h"

enum {
    ASCII_END = 0x80,
    CHARACTER_BYTES_MAX = 4,
    CODE_GROUP_DIGITS_MIN = 3,
    CODE_JOINED_BYTES_MIN = 6, /* or 1-2 would be 12 */
};

enum character_class {
    CLASS_SEPARATOR,
    CLASS_LETTER,
    CLASS_DIGIT,
    CLASS_UNSPACED,
};

static bool is_unspaced(int32_t code)
{
    static const int32_t ranges[][2] = {
        {0x0e00, 0x0eff},   /* Thai, Lao */
        {0x1000, 0x109f},   /* Myanmar */
        {0x1780, 0x17ff},   /* Khmer */
        {0x3005, 0x30ff},   /* kana */
        {0x3400, 0x9fff},   /* Han */
        {0xac00, 0xd7af},   /* Hangul, whose words take their particles without a space */
        {0x20000, 0x3ffff}, /* Han */
    };
    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0] && code >= ranges[i][0];
         i++) {
        if (code <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

/* Of a character that is folded already. */
static enum character_class class_of(int32_t code)
{
    if (code < ASCII_END) {
        return code >= 'a' && code <= 'z'   ? CLASS_LETTER
               : code >= '0' && code <= '9' ? CLASS_DIGIT
                                            : CLASS_SEPARATOR;
    }
    utf8proc_category_t category = utf8proc_category(code);
    if (category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_MC) {
        return is_unspaced(code) ? CLASS_UNSPACED : CLASS_LETTER;
    }
    return category == UTF8PROC_CATEGORY_ND ? CLASS_DIGIT : CLASS_SEPARATOR;
}

/* --- Splitting ------------------------------------------------------------------------- */

struct splitter {
    word_visit *visit;
    void *context;
    enum character_class class; /* of the current run */
    uint8_t bytes[WORD_BYTES_MAX + CHARACTER_BYTES_MAX];
    size_t size;
    bool cut;        /* the run no longer fits */
    bool paired;     /* an unspaced run has had two characters; `bytes` is the last */
    bool apostrophe; /* one joins the run to a word before it */
    bool spaced;     /* white space has come since the last word */
    bool broken;     /* so has the end of a phrase */
};

static void splitter_emit(struct splitter *self, size_t size, enum word_kind kind,
                          bool last)
{
    self->visit(self->context, &(struct word){.text = slice_of(self->bytes, size),
                                              .kind = kind,
                                              .ends_text = last,
                                              .after_space = self->spaced,
                                              .after_break = self->broken});
    self->spaced = self->broken = false;
}

/* The s of "men's" is no word. */
static void splitter_end_run(struct splitter *self, bool last)
{
    if (self->class == CLASS_UNSPACED) {
        splitter_emit(self, self->size, self->paired ? WORD_CHARACTER : WORD_UNSPACED,
                      last);
    } else if (self->size > 0 &&
               !(self->apostrophe && self->size == 1 && self->bytes[0] == 's')) {
        splitter_emit(self, self->size,
                      self->class == CLASS_DIGIT ? WORD_NUMBER : WORD_LETTERS, last);
    }
    self->size = 0;
    self->cut = self->paired = false;
}

static bool ends_phrase(int32_t code, bool after_space)
{
    return code == ',' || code == ';' || code == '(' || code == '[' || code == '|' ||
           (after_space && (code == '-' || code == '/' || code == L'–' || code == L'—'));
}

static void splitter_add(struct splitter *self, int32_t code, enum character_class class)
{
    if (class != self->class) {
        splitter_end_run(self, false);
        self->apostrophe = class == CLASS_SEPARATOR
                               ? code == '\''
                               : self->apostrophe && self->class == CLASS_SEPARATOR;
        self->class = class;
    } else if (class == CLASS_SEPARATOR) {
        self->apostrophe = false;
    }
    self->broken |= class == CLASS_SEPARATOR && ends_phrase(code, self->spaced);
    self->spaced |= code <= ' ';
    if (class == CLASS_SEPARATOR || self->cut) {
        return;
    }
    size_t before = self->size, added = 1;
    if (code < ASCII_END) {
        self->bytes[before] = (uint8_t)code;
    } else {
        added = (size_t)utf8proc_encode_char(code, self->bytes + before);
    }
    self->cut = before + added > WORD_BYTES_MAX;
    self->size += self->cut ? 0 : added;
    if (class == CLASS_UNSPACED && before > 0) {
        splitter_emit(self, before, WORD_CHARACTER, false);
        splitter_emit(self, self->size, WORD_UNSPACED, false);
        memmove(self->bytes, self->bytes + before, added);
        self->size = added;
        self->paired = true;
    }
}

static bool digit_at(struct slice text, size_t at)
{
    return at < text.size && text.data[at] >= '0' && text.data[at] <= '9';
}

/* Whether one of the marks is at `at`, between two digits. */
static bool mark_at(struct slice text, size_t at, const char *marks)
{
    return digit_at(text, at - 1) && digit_at(text, at + 1) && text.data[at] != '\0' &&
           strchr(marks, text.data[at]) != NULL;
}

/* A point or a comma is inside a number, and so is a slash between single digits. In a list such as
 * 38,40,42 or 1.5/2.5, the outer marks are not. */
static bool inside_number(struct slice text, size_t at)
{
    uint8_t mark = text.data[at];
    const char *inner = mark == '.' ? "." : mark == ',' ? ".," : ".,/";
    size_t before = at, after = at;
    if (!mark_at(text, at, inner)) {
        return false;
    }
    while (digit_at(text, --before)) {
    }
    while (digit_at(text, ++after)) {
    }
    return !mark_at(text, before, inner) && !mark_at(text, after, inner) &&
           (mark != '/' || (at - before == 2 && after - at == 2));
}

/* How many signs from `at` on belong to the current run. Those in "red+mug" and "item#" only separate. */
static size_t signs_at(const struct splitter *self, struct slice text, size_t at)
{
    const bool sharp =
        text.data[at] == '#' && self->class == CLASS_LETTER && self->size == 1;
    size_t end = at + sharp;
    if (self->class != CLASS_LETTER && self->class != CLASS_DIGIT) {
        return 0;
    }
    while (!sharp && end < text.size && text.data[end] == '+') {
        end++;
    }
    int32_t next = 0;
    if (end == at + 1 && end < text.size) {
        (void)utf8proc_iterate(text.data + end, (utf8proc_ssize_t)(text.size - end),
                               &next);
    }
    const enum character_class class = class_of(utf8proc_tolower(next));
    return class == CLASS_LETTER || class == CLASS_DIGIT ? 0 : end - at;
}

static void splitter_add_sign(struct splitter *self, int32_t sign)
{
    const struct slice name = slice_from_string(sign == '+' ? "plus" : "sharp");
    splitter_add(self, sign, CLASS_SEPARATOR);
    self->visit(self->context,
                &(struct word){.text = name, .kind = WORD_LETTERS, .is_sign = true});
}

void words_split(struct slice text, word_visit *visit, void *context)
{
    struct splitter splitter = {.visit = visit, .context = context};
    uint8_t *folded = word_fold(&text);
    for (size_t at = 0, size; at < text.size; at += size) {
        int32_t code = text.data[at];
        size = code == '+' || code == '#' ? signs_at(&splitter, text, at) : 0;
        for (size_t i = 0; i < size; i++) {
            splitter_add_sign(&splitter, code);
        }
        if (size > 0) {
            continue;
        }
        size = 1;
        if (code >= ASCII_END) {
            size = (size_t)utf8proc_iterate(text.data + at,
                                            (utf8proc_ssize_t)(text.size - at), &code);
        }
        code = code >= 'A' && code <= 'Z' ? code - 'A' + 'a' : code;
        enum character_class class = class_of(code);
        if (class == CLASS_SEPARATOR && splitter.class == CLASS_DIGIT &&
            inside_number(text, at)) {
            class = CLASS_DIGIT;
            code = code == ',' ? '.' : code;
        }
        splitter_add(&splitter, code, class);
    }
    splitter_end_run(&splitter, true);
    free(folded);
}

size_t word_initial_size(struct slice word)
{
    size_t size = word.size > 0;
    while (size < word.size && (word.data[size] & 0xc0) == 0x80) {
        size++;
    }
    return size;
}

size_t word_head_size(struct slice word)
{
    size_t first = word_initial_size(word);
    return first < word.size
               ? first + word_initial_size(slice_of(word.data + first, word.size - first))
               : 0;
}

/* --- Codes ----------------------------------------------------------------------------- */

bool word_code_continues(const struct word_code *code, const struct word *word)
{
    if (code->size == 0 || word->after_break || word->is_sign ||
        word->kind > WORD_NUMBER) {
        return false;
    }
    return !word->after_space ||
           ((code->words == 1 || code->spaced) && word->kind == WORD_NUMBER &&
            code->last_digits >= CODE_GROUP_DIGITS_MIN &&
            word->text.size >= CODE_GROUP_DIGITS_MIN);
}

void word_code_add(struct word_code *code, const struct word *word)
{
    bool number = word->kind == WORD_NUMBER;
    if (word->is_sign || word->kind > WORD_NUMBER) {
        return;
    }
    if (code->size + word->text.size <= WORD_BYTES_MAX) {
        memcpy(code->text + code->size, word->text.data, word->text.size);
    }
    code->size += (uint32_t)word->text.size;
    code->words++;
    code->spaced = word->after_space;
    code->joins_numbers |= number && code->last_digits > 0;
    code->last_digits = number ? (uint32_t)word->text.size : 0;
    code->has_number |= number;
    code->has_letters |= !number;
}

bool word_code_get(const struct word_code *code, struct word *out_word)
{
    *out_word = (struct word){.text = slice_of(code->text, code->size),
                              .kind = code->has_letters ? WORD_CODE : WORD_NUMBER};
    return code->words > 1 && code->has_number && code->size <= WORD_BYTES_MAX &&
           (!code->joins_numbers || code->size >= CODE_JOINED_BYTES_MIN);
}

/* --- The words of a SKU ---------------------------------------------------------------- */

static uint32_t seam_of(uint64_t left_hash, struct slice right)
{
    return 1 +
           (uint32_t)(hash64(slice_of(right.data, word_initial_size(right)), left_hash) %
                      WORD_SEAMS);
}

uint32_t word_seam(bool in_name, struct slice left, struct slice right)
{
    return seam_of(hash64(left, in_name), right);
}

struct sku_walk {
    sku_word_visit *visit;
    void *context;
    enum word_field field;
    uint32_t count;
    uint64_t left_hash; /* of the word before, if it is of letters; else 0 */
    uint32_t attribute;
    struct word_code code;
};

static void sku_walk_end_code(struct sku_walk *walk)
{
    struct word word;
    if (word_code_get(&walk->code, &word) && walk->count <= WORDS_OF_SKU_MAX) {
        word.attribute = walk->attribute;
        walk->visit(walk->context, walk->field, &word);
    }
    walk->code = (struct word_code){0};
}

static void sku_walk_word(void *context, const struct word *word)
{
    struct sku_walk *walk = context;
    struct word own = *word;
    bool letters = word->kind == WORD_LETTERS;
    if (!word_code_continues(&walk->code, word)) {
        sku_walk_end_code(walk);
    }
    word_code_add(&walk->code, word);
    own.attribute = walk->attribute;
    if (letters && walk->left_hash != 0 &&
        (walk->field < WORD_FIELD_ATTRIBUTE || !word->after_space)) {
        own.seam = seam_of(walk->left_hash, word->text);
    }
    walk->left_hash = letters ? hash64(word->text, walk->field == WORD_FIELD_NAME) : 0;
    if (walk->count++ < WORDS_OF_SKU_MAX) {
        walk->visit(walk->context, walk->field, &own);
    }
}

static bool is_url(struct slice text)
{
    return text.size > 0 && memchr(text.data, ' ', text.size) == NULL &&
           memmem(text.data, text.size, "://", 3) != NULL;
}

static void sku_walk_text(struct sku_walk *walk, enum word_field field, struct slice text)
{
    walk->field = field;
    walk->left_hash = 0;
    if (walk->count < WORDS_OF_SKU_MAX && !is_url(text)) {
        words_split(text, sku_walk_word, walk);
        sku_walk_end_code(walk);
    }
}

uint32_t word_attribute(struct slice name)
{
    return (uint32_t)hash64(name, 0);
}

bool word_attributes_have(const struct word_attributes *only, uint32_t attribute)
{
    if (only == NULL || !only->restricted) {
        return true;
    }
    for (size_t at = 0; at + sizeof attribute <= only->hashes.size;
         at += sizeof attribute) {
        if (load_le32(only->hashes.data + at) == attribute) {
            return true;
        }
    }
    return false;
}

/* Skips the values that the attribute's own text contains. */
static void sku_walk_list(struct sku_walk *walk, const struct inventory_sku *sku,
                          const struct inventory_axis *list)
{
    const struct inventory_attribute *own = sku_attribute_find(sku, list->name);
    for (uint32_t i = 0; i < list->value_count; i++) {
        const struct slice value = list->values[i];
        if (own == NULL || own->text.size == 0 ||
            memmem(own->text.data, own->text.size, value.data, value.size) == NULL) {
            sku_walk_text(walk, WORD_FIELD_ATTRIBUTE, value);
        }
    }
}

/* The description comes last, so that a long one does not displace the others. */
static void sku_walk_attributes(struct sku_walk *walk, const struct inventory_sku *sku,
                                const struct word_attributes *only)
{
    struct slice description = {0};
    for (uint32_t i = 0; i < sku->attribute_count; i++) {
        const struct inventory_attribute *each = &sku->attributes[i];
        walk->attribute = word_attribute(each->name);
        if (each->kind != INVENTORY_ATTRIBUTE_TEXT ||
            !word_attributes_have(only, walk->attribute)) {
            continue;
        }
        if (slice_equal(each->name, slice_from_string(WORD_DESCRIPTION))) {
            description = each->text;
        } else {
            sku_walk_text(walk, WORD_FIELD_ATTRIBUTE, each->text);
        }
    }
    for (uint32_t i = 0; i < sku->attribute_list_count; i++) {
        walk->attribute = word_attribute(sku->attribute_lists[i].name);
        if (word_attributes_have(only, walk->attribute)) {
            sku_walk_list(walk, sku, &sku->attribute_lists[i]);
        }
    }
    sku_walk_text(walk, WORD_FIELD_DESCRIPTION, description);
}

void sku_words_each(const struct inventory_sku *sku, const struct word_attributes *only,
                    sku_word_visit *visit, void *context)
{
    struct sku_walk walk = {.visit = visit, .context = context};
    sku_walk_text(&walk, WORD_FIELD_NAME, sku->name);
    sku_walk_text(&walk, WORD_FIELD_LABEL, sku->brand);
    for (uint32_t n = 0; n <= sku->additional_category_count; n++) {
        const struct inventory_axis path = sku_category(sku, n);
        for (uint32_t i = 0; i < path.value_count; i++) {
            sku_walk_text(&walk, WORD_FIELD_LABEL, path.values[i]);
        }
    }
    for (uint32_t i = 0; i < sku->option_count; i++) {
        if (sku->options[i].kind == INVENTORY_ATTRIBUTE_TEXT) {
            sku_walk_text(&walk, WORD_FIELD_LABEL, sku->options[i].text);
        }
    }
    sku_walk_attributes(&walk, sku, only);
}

struct slice words_normalize(struct slice text, struct arena *arena)
{
    uint8_t *folded = word_fold(&text), *out = arena_alloc(arena, text.size + 1);
    size_t size = 0;
    for (size_t i = 0; out != NULL && i < text.size; i++) {
        const uint8_t byte = text.data[i];
        if (byte > ' ' && size > 0 && text.data[i - 1] <= ' ') {
            out[size++] = ' ';
        }
        if (byte > ' ') {
            out[size++] = byte >= 'A' && byte <= 'Z' ? byte | ' ' : byte;
        }
    }
    free(folded);
    return slice_of(out, size);
}
