/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desired state of a cluster, as its manifest gives it. The directory stores one and the
 * planner (plan.h) works towards it. Pure; any thread.
 */
#ifndef SOUK_SHARD_PLACEMENT_SPEC_H
#define SOUK_SHARD_PLACEMENT_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    SPEC_NODES_MAX = 64,
    SPEC_NODES_MAX_LEVEL_2 = 16,
    SPEC_LABEL_BYTES_MAX = 63, /* of a node name or a zone */
    SPEC_FACTOR_MAX = 7,
    SPEC_DEAD_AFTER_MS_DEFAULT = 5 * 60 * 1000,
    SPEC_DEAD_AFTER_MS_MIN = 5000,
    SPEC_SHARD_BYTES_MIN = 16 << 20,
};

struct spec_node {
    char name[SPEC_LABEL_BYTES_MAX + 1]; /* the decimal id of a node without a name */
    char zone[SPEC_LABEL_BYTES_MAX + 1]; /* may be empty */
    bool drain;                          /* stays a member, but holds no data */
    bool reader;                         /* its replicas never vote */
    /* Readers of one group hold every shard once between them. Empty: it is a group by itself. */
    char group[SPEC_LABEL_BYTES_MAX + 1];
};

struct spec {
    uint32_t replication_factor;
    uint32_t sku_shards;
    uint32_t customer_shards;
    /* If `sku_shards` asks for more than there are: how many there were. Else 0. */
    uint32_t sku_shards_before;
    uint64_t shard_max_bytes; /* of memory, above which a shard is split; 0: no limit */
    uint64_t dead_after_ms;   /* silence after which a node's replicas are replaced */
    bool paused;              /* the planner does nothing */
    uint32_t node_count;
    struct spec_node nodes[SPEC_NODES_MAX];
};

/* Is this a node name or a zone: at most 63 letters, digits, '.', '-' and '_'? Empty is. */
bool spec_label_valid(struct slice label);
/* Copies a label that is valid; otherwise returns false and leaves `out` unchanged. */
bool spec_label_set(char out[static SPEC_LABEL_BYTES_MAX + 1], struct slice label);
/* NULL when the spec does not list the name. */
const struct spec_node *spec_find(const struct spec *spec, const char *name);
/* The order of nodes does not count. */
bool spec_equal(const struct spec *a, const struct spec *b);
/* Are both readers, and of one group? Accepts NULL. */
bool spec_same_group(const struct spec_node *a, const struct spec_node *b);
/* What in the spec needs feature level 3, for an error message; NULL: nothing. */
const char *spec_needs_level_3(const struct spec *spec);

/*
 * Records of tag varint | payload bytes, so that a later release can add some:
 *     1  factor, SKU shards, customer shards, dead_after_ms: varints | paused u8
 *     2  (per node) name, zone: bytes | drain u8
 *     3  (per reader, after its node) group: bytes
 *     4  shard_max_bytes varint
 */
void spec_encode(const struct spec *spec, struct buffer *out);
/* CHECKSUM, also for a spec that the planner cannot work with; VERSION: an unknown record. */
MUST_USE enum status spec_decode(struct slice bytes, struct spec *out_spec);

#endif
