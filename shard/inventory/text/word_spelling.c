/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the words of the vocabulary that a mistyped word may stand for. */
#include "shard/inventory/text/word_search_private.h"

enum {
    ONE_TYPO_LETTERS_MIN = 4,
    TWO_TYPOS_LETTERS_MIN = 8,
};

struct letters {
    uint32_t codes[WORD_BYTES_MAX];
    uint32_t count;
};

static void letters_of(struct slice word, struct letters *out)
{
    out->count = 0;
    for (size_t at = 0, size; at < word.size; at += size) {
        size = word_initial_size(slice_of(word.data + at, word.size - at));
        out->codes[out->count++] = (uint32_t)vocabulary_start(word.data + at, size);
    }
}

static uint32_t lesser(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* Insertions, deletions, replacements and swaps of neighbours. Above `most`, it is only a lower bound. */
static uint32_t edit_distance(const struct letters *a, const struct letters *b,
                              uint32_t most)
{
    uint32_t rows[3][WORD_BYTES_MAX + 1];
    for (uint32_t j = 0; j <= b->count; j++) {
        rows[0][j] = j;
    }
    for (uint32_t i = 1; i <= a->count; i++) {
        uint32_t *row = rows[i % 3], least = i;
        const uint32_t *above = rows[(i + 2) % 3], *before = rows[(i + 1) % 3];
        row[0] = i;
        for (uint32_t j = 1; j <= b->count; j++) {
            row[j] = lesser(lesser(above[j], row[j - 1]) + 1,
                            above[j - 1] + (a->codes[i - 1] != b->codes[j - 1]));
            if (i > 1 && j > 1 && a->codes[i - 1] == b->codes[j - 2] &&
                a->codes[i - 2] == b->codes[j - 1]) {
                row[j] = lesser(row[j], before[j - 2] + 1);
            }
            least = lesser(least, row[j]);
        }
        if (least > most) {
            return least;
        }
    }
    return rows[a->count % 3][b->count];
}

uint32_t word_typos(struct slice typed, struct slice word, uint32_t most)
{
    struct letters a, b;
    letters_of(typed, &a);
    letters_of(word, &b);
    return edit_distance(&a, &b, most);
}

uint32_t word_typos_max(const struct word_query *query, uint32_t word)
{
    const struct query_word *typed = &query->words[word];
    struct letters letters;
    if (typed->stem_size == 0 ||
        ((query->in_codes | query->connectives) >> word & 1) != 0) {
        return 0;
    }
    letters_of(slice_of(typed->text, typed->size), &letters);
    return letters.count >= TWO_TYPOS_LETTERS_MIN ? 2
                                                  : letters.count >= ONE_TYPO_LETTERS_MIN;
}

int word_spelling_compare(const void *left, const void *right)
{
    const struct word_spelling *a = left, *b = right;
    return a->word != b->word     ? (a->word > b->word) - (a->word < b->word)
           : a->typos != b->typos ? (a->typos > b->typos) - (a->typos < b->typos)
                                  : slice_compare(a->text, b->text);
}

/* Returns the new count. */
static uint32_t spelling_insert(struct word_search *search, struct word_spelling spelling,
                                struct word_spelling *list, uint32_t count)
{
    uint32_t at = count;
    while (at > 0 && word_spelling_compare(&spelling, &list[at - 1]) < 0) {
        at--;
    }
    spelling.sku_count =
        at < LISTING_SPELLINGS_MAX ? word_search_count(search, spelling.text) : 0;
    if (spelling.sku_count == 0) {
        return count;
    }
    count = lesser(count + 1, LISTING_SPELLINGS_MAX);
    memmove(&list[at + 1], &list[at], (count - at - 1) * sizeof *list);
    list[at] = spelling;
    return count;
}

/* Whether there are more bits than `most`, which counts as 1 or 2. */
static bool exceeds(uint32_t bits, uint32_t most)
{
    bits &= bits - 1;
    return (most > 1 ? bits & (bits - 1) : bits) != 0;
}

/* A correction begins with the typed initial, or has one of the next letters at its place or one further. Only for
 * the Latin alphabet can those beginnings be listed. */
static void buckets_choose(const struct word_index *index, const uint8_t *typed,
                           bool out[static VOCABULARY_BUCKETS])
{
    bool latin = (typed[0] | typed[1] | typed[2]) < 0x80;
    memset(out, !latin, VOCABULARY_BUCKETS);
    for (uint8_t any = 'a'; latin && any <= 'z'; any++) {
        const uint8_t heads[][2] = {
            {typed[0], any}, {any, typed[1]}, {any, typed[0]}, {typed[1], typed[2]}};
        for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++) {
            out[vocabulary_bucket_of(index, slice_of(heads[i], 2)) - index->buckets] =
                true;
        }
    }
}

/* A wrong first letter is rare, so it must be the only typo, and not in the shortest words. */
uint32_t word_search_spellings(struct word_search *search, uint32_t word,
                               struct word_spelling *out)
{
    const struct slice text =
        slice_of(search->query->words[word].text, search->query->words[word].size);
    const uint32_t most = word_typos_max(search->query, word),
                   bits = vocabulary_letters(text);
    const size_t slack = most * word_initial_size(text);
    struct letters typed, known;
    uint32_t count = 0;
    bool chosen[VOCABULARY_BUCKETS];
    if (most == 0 || search->index->buckets == NULL) {
        return 0;
    }
    buckets_choose(search->index, text.data, chosen);
    letters_of(text, &typed);
    for (size_t b = 0; b < VOCABULARY_BUCKETS; b++) {
        const struct vocabulary_bucket *bucket = &search->index->buckets[b];
        for (size_t i = 0; chosen[b] && i < bucket->count; i++) {
            const struct vocabulary_entry *entry = &bucket->entries[i];
            const uint8_t initial = *(const uint8_t *)&entry->start;
            uint32_t allowed =
                initial == text.data[0] ? most : typed.count > ONE_TYPO_LETTERS_MIN;
            if (exceeds(bits & ~entry->letters, allowed) ||
                exceeds(entry->letters & ~bits, allowed) ||
                entry->size + slack - text.size > 2 * slack || initial <= '9') {
                continue;
            }
            struct word_spelling spelling = {
                .word = word, .text = slice_of(entry->word->text, entry->size)};
            letters_of(spelling.text, &known);
            spelling.typos = edit_distance(&typed, &known, allowed);
            count = spelling.typos <= allowed
                        ? spelling_insert(search, spelling, out, count)
                        : count;
        }
    }
    return count;
}
