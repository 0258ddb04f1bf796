/* SPDX-License-Identifier: Apache-2.0 */
/* The document's synonyms, and those that a query gets. */
#ifndef SOUK_SHARD_MERCHANDISING_SYNONYMS_H
#define SOUK_SHARD_MERCHANDISING_SYNONYMS_H

#include "shard/inventory/listing.h"

struct compiler;
struct synonyms;

/* Sets document->synonyms, unless there are none. */
MUST_USE enum status synonyms_compile(struct compiler *compiler);
/* Adds a form to the packed query for each synonym of these words, which match by their stems. TOO_LARGE. */
MUST_USE enum status synonyms_expand(const struct synonyms *synonyms,
                                     const struct word_query *query, uint64_t words,
                                     struct slice *packed, struct arena *arena);
/* The nearest word of a phrase that starts with the typed letters. It borrows from the document. */
bool synonyms_spelling(const struct synonyms *synonyms, const struct word_query *query,
                       uint32_t word, struct word_spelling *out);

#endif
