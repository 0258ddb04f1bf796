/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one shard has added to a degree table. It is read only when the shard starts over or gets a
 * subscriber, so it is kept encoded, at about 12 bytes per item and 4 per further period. Changes are
 * appended to one of several segments, which is merged once it has grown by a quarter.
 */
#ifndef SOUK_SHARD_RECOMMEND_DEGREE_VECTOR_H
#define SOUK_SHARD_RECOMMEND_DEGREE_VECTOR_H

#include "shard/recommend/degree_log.h"

/* All zero is empty. */
struct degree_vector {
    struct degree_segment *segments;
    size_t bytes; /* allocated */
};

void degree_vector_close(struct degree_vector *vector);
void degree_vector_add(struct degree_vector *vector, const struct degree_change *changes,
                       size_t count);
/* Notes every count, times `sign`. Old periods may have become ancient. */
void degree_vector_note(const struct degree_vector *vector, int64_t sign,
                        struct degree_log *log);

#endif
