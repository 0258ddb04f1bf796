/* SPDX-License-Identifier: Apache-2.0 */
/* Segments: named conditions over a shopper's facts (shard/insight/facts.h). */
#ifndef SOUK_SHARD_MERCHANDISING_SEGMENT_H
#define SOUK_SHARD_MERCHANDISING_SEGMENT_H

#include "shard/insight/facts.h"
#include "shard/merchandising/document.h"

struct compiler;

MUST_USE enum status segments_compile(struct compiler *compiler);
/* SEGMENTS_MAX if there is none of this name. `document` may be NULL. */
uint32_t segments_find(const struct merchandising *document, const char *name);

/* Whether conditions with these facts need the labels of SKUs (labels.h). */
bool segments_need_labels(uint64_t facts_used);
/* The facts_query.wants that conditions with these facts (bit i: enum fact i) need. */
uint32_t segments_wants_of(uint64_t facts_used);
/* The same for all conditions of the document, which may be NULL. 0: none is about the shopper. */
uint32_t segments_wants(const struct merchandising *document);

/*
 * Sets the visit's shopper_known, its customer.* facts and its segments; with consent withdrawn,
 * all stay empty, and only its contracts are set. The visit borrows from `facts` and the arena. `document` may be NULL.
 * TOO_LARGE leaves the shopper unknown.
 */
MUST_USE enum status segments_visit(const struct merchandising *document,
                                    const struct facts *facts, struct arena *arena,
                                    struct visit *visit);

/* The most work (filter.h) that the document's segments and targeting take for this shopper, apart
 * from merging linked visitors. Both may be NULL. */
uint64_t segments_work(const struct merchandising *document, const struct facts *facts);

#endif
