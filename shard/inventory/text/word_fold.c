/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/text/word_fold.h"

#include <utf8proc.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

enum {
    ASCII_END = 0x80,
    GRAVE = 0x300,
    ACUTE = 0x301,
    DIAERESIS = 0x308,
    ACCENTS_LAST = 0x36f,
    CYRILLIC_FIRST = 0x400,
    CYRILLIC_GHE = 0x433,
    CYRILLIC_IE = 0x435,
    CYRILLIC_KA = 0x43a,
    HEBREW_FIRST = 0x590,
    ARABIC_TATWEEL = 0x640,
    ARABIC_LAST = 0x6ff,
    DECOMPOSED_MAX = 32, /* code points of one character; Unicode has up to 18 */
    SPELLING_BYTES_MAX = 2,
};

/* How people type the small letters and the signs that Unicode does not decompose; NULL for others. */
static const char *ascii_spelling(int32_t code)
{
    /* clang-format off */
    static const struct {
        int32_t code; /* ascending */
        char text[SPELLING_BYTES_MAX + 1];
    } spellings[] = {
        {L'æ', "ae"}, {L'ð', "d"}, {L'ø', "o"}, {L'þ', "th"}, {L'đ', "d"}, {L'ħ', "h"},
        {L'ı', "i"}, {L'ĸ', "q"}, {L'ł', "l"}, {L'ŋ', "n"}, {L'œ', "oe"}, {L'ŧ', "t"},
        {L'ƀ', "b"}, {L'ƒ', "f"}, {L'ƙ', "k"}, {L'ƚ', "l"}, {L'ƴ', "y"}, {L'ƶ', "z"},
        {L'ǝ', "e"}, {L'ǥ', "g"}, {L'ȷ', "j"}, {L'ɓ', "b"}, {L'ɔ', "o"}, {L'ɖ', "d"},
        {L'ɗ', "d"}, {L'ə', "e"}, {L'ɛ', "e"}, {L'ɨ', "i"}, {L'ɲ', "n"}, {L'ʉ', "u"},
        {L'ʋ', "v"}, {0x2bb, "'"}, {0x2bc, "'"}, {0x2019, "'"}, {0x2044, "/"},
    };
    /* clang-format on */
    for (size_t i = 0;
         i < sizeof spellings / sizeof spellings[0] && code >= spellings[i].code; i++) {
        if (code == spellings[i].code) {
            return spellings[i].text;
        }
    }
    return NULL;
}

/* In Cyrillic, only marks of stress and the dots of ё are optional; the others make another letter. */
static bool is_optional_mark(int32_t code, int32_t base)
{
    if (code >= GRAVE && code <= ACCENTS_LAST) {
        return base < CYRILLIC_FIRST || code == GRAVE ||
               (code == ACUTE && base != CYRILLIC_GHE && base != CYRILLIC_KA) ||
               (code == DIAERESIS && base == CYRILLIC_IE);
    }
    return code >= HEBREW_FIRST && code <= ARABIC_LAST &&
           (code == ARABIC_TATWEEL || utf8proc_category(code) == UTF8PROC_CATEGORY_MN);
}

/* Appends the decomposed and folded character, and returns the new count. */
static size_t character_fold(int32_t code, int32_t *codes, size_t count)
{
    int32_t parts[DECOMPOSED_MAX];
    int boundary = 0;
    utf8proc_ssize_t part_count = utf8proc_decompose_char(
        code, parts, DECOMPOSED_MAX,
        UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE,
        &boundary);
    ASSERT(part_count <= DECOMPOSED_MAX);
    for (utf8proc_ssize_t i = 0; i < part_count; i++) {
        const char *spelling = ascii_spelling(parts[i]);
        if (spelling == NULL &&
            !is_optional_mark(parts[i], count > 0 ? codes[count - 1] : 0)) {
            codes[count++] = parts[i];
        }
        for (; spelling != NULL && *spelling != '\0'; spelling++) {
            codes[count++] = (uint8_t)*spelling;
        }
    }
    return count;
}

/* Symbols become spaces first, or the sign for a trade mark would add "tm" to its word. So do bytes
 * that are no UTF-8. */
uint8_t *word_fold(struct slice *text)
{
    int32_t *codes = NULL;
    size_t count = 0, capacity = 0;
    uint8_t bits = 0;
    for (size_t i = 0; i < text->size; i++) {
        bits |= text->data[i];
    }
    if (bits < ASCII_END) {
        return NULL;
    }
    for (size_t at = 0; at < text->size;) {
        int32_t code = ' ';
        utf8proc_ssize_t size =
            utf8proc_iterate(text->data + at, (utf8proc_ssize_t)(text->size - at), &code);
        at += size > 0 ? (size_t)size : 1;
        code = size > 0 && utf8proc_category(code) != UTF8PROC_CATEGORY_SO ? code : ' ';
        /* One more, for the zero byte that utf8proc_reencode appends. */
        memory_reserve((void **)&codes, &capacity,
                       count + (size_t)DECOMPOSED_MAX * SPELLING_BYTES_MAX + 1,
                       sizeof *codes);
        count = character_fold(code, codes, count);
    }
    utf8proc_ssize_t size = utf8proc_reencode(codes, (utf8proc_ssize_t)count,
                                              UTF8PROC_COMPOSE | UTF8PROC_STABLE);
    ASSERT(size >= 0);
    *text = slice_of(codes, (size_t)size);
    return (uint8_t *)codes;
}
