/* SPDX-License-Identifier: Apache-2.0 */
/* Words for the items and explanations that views_rec.c has rendered. Pure. */
#ifndef SOUK_CLIENT_CLI_REC_WORDS_H
#define SOUK_CLIENT_CLI_REC_WORDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    REC_WORDS_BYTES = 512,
};

/* The reason that weighs most; NULL when there is none. */
const json_t *rec_best_reason(const json_t *item);
/* Every search result matches, so its next reason tells why it stands where it does. May be NULL. */
const json_t *rec_reason_after_query(const json_t *item);
/* Sets the item's "because", such as "12 people who bought Red mug also bought this". `names` maps
 * SKU ids to names, and `why` is the answer's explanation. Either may be NULL. */
void rec_word_item(json_t *item, const json_t *names, const json_t *why);
/* Whether the SKU shard that has this key responded in full, by the Coverage of a response. */
bool rec_shard_responded(const json_t *coverage, uint64_t key);
/* Whether personal history was used, and why not. */
const char *rec_personal_words(const json_t *why);
/* "3 not in stock, 2 filtered out"; "nothing" when nothing was. */
void rec_dropped_words(const json_t *why, char out[REC_WORDS_BYTES]);
/* "MUG-RED (asked for), TEA (recorded session)"; cut with "..." when long. */
void rec_seed_words(const json_t *why, char out[REC_WORDS_BYTES]);

#endif
