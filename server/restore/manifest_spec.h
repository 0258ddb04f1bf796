/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster manifest that a restore places shards by. */
#ifndef SOUK_SERVER_RESTORE_MANIFEST_SPEC_H
#define SOUK_SERVER_RESTORE_MANIFEST_SPEC_H

#include "server/coordinator/shard_map.h"
#include "shard/placement/spec.h"

/* Reads the file's manifest of kind Cluster, as `souk apply` would for a cluster with the shards of
 * `map`, whose SKU shards split by size if `skus_split`. The problem names the line and column. */
MUST_USE enum status manifest_spec_read(const char *path, const struct shard_map *map,
                                        bool skus_split, struct spec *out_spec,
                                        struct problem *problem);
/* Equal for equal specs, whatever the order of their nodes. */
uint64_t manifest_spec_digest(const struct spec *spec);

#endif
