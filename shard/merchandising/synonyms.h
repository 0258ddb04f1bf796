/* SPDX-License-Identifier: Apache-2.0 */
/* The document's synonyms, and those that a query gets. */
#ifndef SOUK_SHARD_MERCHANDISING_SYNONYMS_H
#define SOUK_SHARD_MERCHANDISING_SYNONYMS_H

#include "shard/inventory/words.h"

struct compiler;
struct synonyms;

/* Sets document->synonyms, unless there are none. */
MUST_USE enum status synonyms_compile(struct compiler *compiler);
/* Adds a form to the packed query for each synonym of its words, which match by their stems. TOO_LARGE. */
MUST_USE enum status synonyms_expand(const struct synonyms *synonyms,
                                     const struct word_query *query, struct slice *packed,
                                     struct arena *arena);

#endif
