/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/text/word_name.h"

#include <string.h>

#include "shard/base/hash.h"

enum {
    MARK_BYTES = 3,
    SUBJECT_BYTES_MIN = 3, /* a shorter word after a subject is a size or a unit */
    LISTED_BYTES_MAX = 11,
};

/* The list has a space on both sides of each word. */
static bool word_listed(struct slice word, const char *list)
{
    char spaced[LISTED_BYTES_MAX + 3] = " ";
    if (word.size > LISTED_BYTES_MAX) {
        return false;
    }
    memcpy(spaced + 1, word.data, word.size);
    spaced[word.size + 1] = ' ';
    return strstr(list, spaced) != NULL;
}

/* Folding makes "fur" of "für". */
static bool word_relates(struct slice word, struct slice text)
{
    if (slice_equal(word, slice_from_string("fur"))) {
        return memmem(text.data, text.size, "ür", strlen("ür")) != NULL ||
               memmem(text.data, text.size, "ÜR", strlen("ÜR")) != NULL;
    }
    return word_listed(word, " for with mit pour avec para con voor dla для ");
}

bool word_is_connective(struct slice word, struct slice text)
{
    return word_listed(word, " and of und et ") || word_relates(word, text);
}

/* Shops put a colour after the subject, as in "Camera Black". */
static bool word_is_colour(struct slice word)
{
    return word_listed(word, " black white grey gray silver gold red green blue navy "
                             "yellow pink purple brown beige "
                             "dark schwarz weiss grau silber rot grun blau gelb braun ");
}

static void category_read_word(void *context, const struct word *word)
{
    int *votes = context;
    *votes += word_listed(word->text,
                          " accessories accessoires accesorios accessori zubehor ") -
              word_listed(word->text, " and und et y e ");
}

bool category_has_accessories(struct slice category)
{
    int votes =
        category.size > 0 && memchr(category.data, '&', category.size) != NULL ? -1 : 0;
    words_split(category, category_read_word, &votes);
    return votes > 0;
}

uint8_t name_word_mark(struct slice word)
{
    word.size = word.size < MARK_BYTES ? word.size : MARK_BYTES;
    return (uint8_t)(1 + hash64(word, 0) % UINT8_MAX);
}

struct name_walk {
    struct slice name;
    name_role_visit *visit;
    void *context;
    struct name_outline *outline;
    /* A word becomes the subject once it is known to be no part of a code. */
    struct name_word {
        uint8_t text[WORD_BYTES_MAX];
        size_t size;
    } subject, pending, number; /* the last word, if it is a number by itself */
    bool accessory;
    bool after_number;
    bool closed; /* the first phrase has ended */
    bool related;
};

static void name_settle(struct name_walk *walk)
{
    walk->subject = walk->pending.size > 0 ? walk->pending : walk->subject;
    walk->pending.size = 0;
}

static void name_visit_numbered(const struct name_walk *walk,
                                const struct name_word *word)
{
    if (word->size > 0 && !walk->accessory) {
        walk->visit(walk->context, NAME_NUMBERED, slice_of(word->text, word->size));
    }
}

static void name_seek_subject(struct name_walk *walk, const struct word *word)
{
    bool number = word->kind == WORD_NUMBER;
    if (number && word->after_space) {
        name_visit_numbered(walk, &walk->pending);
        name_visit_numbered(walk, &walk->number);
        memcpy(walk->number.text, word->text.data, word->text.size);
    } else if (number) {
        walk->pending.size = 0;
    }
    walk->number.size = number && word->after_space ? word->text.size : 0;
    name_settle(walk);
    /* A single word before a dash is mostly the brand. */
    bool ends =
        walk->related ||
        (word->after_break && (walk->outline->word_count > 1 ||
                               memchr(walk->name.data, ',', walk->name.size) != NULL)) ||
        (word->after_space && !walk->after_number && word_listed(word->text, " in by "));
    walk->closed = ends && walk->subject.size > 0;
    if (!walk->closed && !number && (word->after_space || !walk->after_number) &&
        (walk->subject.size == 0 ||
         ((word->text.size >= SUBJECT_BYTES_MIN || word_listed(word->text, " tv pc ")) &&
          !word_is_colour(word->text)))) {
        memcpy(walk->pending.text, word->text.data, word->text.size);
        walk->pending.size = word->text.size;
    }
    walk->after_number = number;
}

static void name_add_word(void *context, const struct word *word)
{
    struct name_walk *walk = context;
    struct name_outline *outline = walk->outline;
    if (word->kind == WORD_CHARACTER || outline->word_count == UINT8_MAX) {
        return;
    }
    walk->related &= !word->after_break;
    if (walk->related || (walk->accessory && !walk->closed)) {
        walk->visit(walk->context, NAME_RELATED, word->text);
    }
    walk->related |= word->after_space &&
                     (word_relates(word->text, walk->name) ||
                      word_listed(word->text, " fits compatible without ohne sans "));
    if (!walk->closed && !word->is_sign) {
        name_seek_subject(walk, word);
    }
    if (!word_is_connective(word->text, walk->name) &&
        outline->word_count++ < NAME_OUTLINE_WORDS) {
        outline->words[outline->word_count - 1] = name_word_mark(word->text);
    }
}

static void subject_judge(void *context, enum name_role role, struct slice word)
{
    *(bool *)context |= role == NAME_SUBJECT &&
                        word_listed(word, " case cover protector sleeve skin strap "
                                          "holder mount charger adapter refill ");
}

bool name_is_of_accessory(struct slice name)
{
    struct name_outline outline;
    bool accessory = false;
    name_analyze(name, false, subject_judge, &accessory, &outline);
    return accessory;
}

void name_analyze(struct slice name, bool accessory, name_role_visit *visit,
                  void *context, struct name_outline *out_outline)
{
    struct name_walk walk = {.name = name,
                             .accessory = accessory,
                             .visit = visit,
                             .context = context,
                             .outline = out_outline};
    *out_outline = (struct name_outline){0};
    words_split(name, name_add_word, &walk);
    name_settle(&walk);
    if (walk.subject.size > 0) {
        visit(context, NAME_SUBJECT, slice_of(walk.subject.text, walk.subject.size));
    }
}
