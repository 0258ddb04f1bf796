/* SPDX-License-Identifier: Apache-2.0 */
/* One shard's vector of a degree table, for a node that has no replica of the shard. */
#ifndef SOUK_SHARD_RECOMMEND_DEGREES_EXPORT_H
#define SOUK_SHARD_RECOMMEND_DEGREES_EXPORT_H

#include "shard/recommend/degrees.h"

/* A whole delta that rebuilds the vector at its version. Release with degree_delta_close. */
void degree_table_export(const struct degree_table *table, uint64_t shard_id,
                         struct degree_delta *out_delta);

#endif
