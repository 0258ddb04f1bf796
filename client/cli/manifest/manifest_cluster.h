/* SPDX-License-Identifier: Apache-2.0 */
/* The spec of a manifest of kind Cluster. soukd reads one too, to restore onto a cluster. */
#ifndef SOUK_CLIENT_CLI_MANIFEST_CLUSTER_H
#define SOUK_CLIENT_CLI_MANIFEST_CLUSTER_H

#include "client/cli/manifest/manifest.h"
#include "shard/base/status.h"

enum {
    MANIFEST_BYTE_UNITS = 4,
};
extern const char *const manifest_byte_units[MANIFEST_BYTE_UNITS];

/* A new souk.v1.ClusterSpec in JSON, with durations and sizes converted. NULL if one is malformed. */
json_t *manifest_cluster_spec(const struct manifest *manifest, struct problem *problem);

#endif
