/* SPDX-License-Identifier: Apache-2.0 */
/* What the order of its words says about a name. "Cordless drill" is a drill, while "Drill bit" and
 * "Battery for drill" are not. Pure; any thread. */
#ifndef SOUK_SHARD_INVENTORY_TEXT_WORD_NAME_H
#define SOUK_SHARD_INVENTORY_TEXT_WORD_NAME_H

#include "shard/inventory/words.h"

enum {
    NAME_OUTLINE_WORDS = 19,
};

enum name_role {
    NAME_SUBJECT,  /* the last word of the first phrase, but for colours */
    NAME_NUMBERED, /* a word of that phrase before a number, as in "Drill 18 volt" */
    NAME_RELATED, /* a word after "for" or "with", or in the first phrase of an accessory */
};

struct name_outline {
    uint32_t key; /* of word_id_key */
    uint8_t word_count;
    uint8_t
        words[NAME_OUTLINE_WORDS]; /* name_word_mark of the first, without connectives */
};

typedef void name_role_visit(void *context, enum name_role role, struct slice word);
/* Sets all of the outline but its key. */
void name_analyze(struct slice name, bool accessory, name_role_visit *visit,
                  void *context, struct name_outline *out_outline);
/* True for "Galaxy S24 case", which begins with what it is for. */
bool name_is_of_accessory(struct slice name);
/* True for "Phone accessories", but not for "Phones & accessories". */
bool category_has_accessories(struct slice category);
/* A hash that inflection mostly leaves alone; never 0. */
uint8_t name_word_mark(struct slice word);
/* Whether this word of the text only connects others. */
bool word_is_connective(struct slice word, struct slice text);

#endif
