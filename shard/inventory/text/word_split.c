/* SPDX-License-Identifier: Apache-2.0 */
/* Normalizes text and splits it into words. */
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/words.h"

enum {
    ASCII_END = 0x80,
    ACCENTS_FIRST = 0x300,
    ACCENTS_LAST = 0x36f,
    CYRILLIC_FIRST = 0x400, /* from here on, a mark makes another letter */
    RIGHT_QUOTE = 0x2019,
    CHARACTER_BYTES_MAX = 4,
    DECOMPOSED_MAX = 32, /* code points of one character; Unicode has up to 18 */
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
};

static void splitter_emit(const struct splitter *self, size_t size, enum word_kind kind,
                          bool last)
{
    self->visit(self->context, &(struct word){slice_of(self->bytes, size), kind, last});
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

static void splitter_add(struct splitter *self, int32_t code)
{
    enum character_class class = class_of(code);
    if (class != self->class) {
        splitter_end_run(self, false);
        self->apostrophe = class == CLASS_SEPARATOR
                               ? code == '\'' || code == RIGHT_QUOTE
                               : self->apostrophe && self->class == CLASS_SEPARATOR;
        self->class = class;
    } else if (class == CLASS_SEPARATOR) {
        self->apostrophe = false;
    }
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

/* Symbols become spaces first, or the sign for a trade mark would add "tm" to its word. So do bytes
 * that are no UTF-8. */
static void splitter_add_unicode(struct splitter *self, struct slice text)
{
    int32_t *codes = NULL;
    size_t count = 0, capacity = 0;
    for (size_t at = 0; at < text.size;) {
        int32_t code = ' ', parts[DECOMPOSED_MAX];
        int boundary = 0;
        utf8proc_ssize_t size =
            utf8proc_iterate(text.data + at, (utf8proc_ssize_t)(text.size - at), &code);
        at += size > 0 ? (size_t)size : 1;
        code = size > 0 && utf8proc_category(code) != UTF8PROC_CATEGORY_SO ? code : ' ';
        utf8proc_ssize_t part_count = utf8proc_decompose_char(
            code, parts, DECOMPOSED_MAX,
            UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE,
            &boundary);
        ASSERT(part_count <= DECOMPOSED_MAX);
        memory_reserve((void **)&codes, &capacity, count + DECOMPOSED_MAX, sizeof *codes);
        for (utf8proc_ssize_t i = 0; i < part_count; i++) {
            bool accent = parts[i] >= ACCENTS_FIRST && parts[i] <= ACCENTS_LAST &&
                          (count == 0 || codes[count - 1] < CYRILLIC_FIRST);
            codes[count] = parts[i];
            count += !accent;
        }
    }
    utf8proc_ssize_t composed = utf8proc_normalize_utf32(
        codes, (utf8proc_ssize_t)count, UTF8PROC_COMPOSE | UTF8PROC_STABLE);
    for (utf8proc_ssize_t i = 0; codes != NULL && i < composed; i++) {
        splitter_add(self, codes[i]);
    }
    free(codes);
}

void words_split(struct slice text, word_visit *visit, void *context)
{
    struct splitter splitter = {.visit = visit, .context = context};
    uint8_t bits = 0;
    for (size_t i = 0; i < text.size; i++) {
        bits |= text.data[i];
    }
    if (bits >= ASCII_END) {
        splitter_add_unicode(&splitter, text);
    }
    for (size_t i = 0; bits < ASCII_END && i < text.size; i++) {
        int32_t code = text.data[i];
        splitter_add(&splitter, code >= 'A' && code <= 'Z' ? code - 'A' + 'a' : code);
    }
    splitter_end_run(&splitter, true);
}

size_t word_head_size(struct slice word)
{
    size_t size = 0, characters = 0;
    for (; size < word.size; size++) {
        if ((word.data[size] & 0xc0) != 0x80 && characters++ == 2) {
            break;
        }
    }
    return characters >= 2 ? size : 0;
}

/* --- The words of a SKU ---------------------------------------------------------------- */

struct sku_walk {
    sku_word_visit *visit;
    void *context;
    enum word_field field;
    uint32_t count;
};

static void sku_walk_word(void *context, const struct word *word)
{
    struct sku_walk *walk = context;
    if (walk->count++ < WORDS_OF_SKU_MAX) {
        walk->visit(walk->context, walk->field, word);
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
    if (walk->count < WORDS_OF_SKU_MAX && !is_url(text)) {
        words_split(text, sku_walk_word, walk);
    }
}

void sku_words_each(const struct inventory_sku *sku, sku_word_visit *visit, void *context)
{
    struct sku_walk walk = {.visit = visit, .context = context};
    sku_walk_text(&walk, WORD_FIELD_NAME, sku->name);
    sku_walk_text(&walk, WORD_FIELD_LABEL, sku->brand);
    for (uint32_t i = 0; i < sku->category_count; i++) {
        sku_walk_text(&walk, WORD_FIELD_LABEL, sku->categories[i]);
    }
    for (uint32_t i = 0; i < sku->option_count + sku->attribute_count; i++) {
        bool option = i < sku->option_count;
        const struct inventory_attribute *each =
            option ? &sku->options[i] : &sku->attributes[i - sku->option_count];
        if (each->kind == INVENTORY_ATTRIBUTE_TEXT) {
            sku_walk_text(&walk, option ? WORD_FIELD_LABEL : WORD_FIELD_ATTRIBUTE,
                          each->text);
        }
    }
}
