/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a request learns whether cached neighbour lists (list_cache.h) are still valid. Its search names
 * some keys, and each shard reports for each key a log index. A list that depends on the key is
 * invalid if it was read from that shard before this index.
 *
 * The check is part of the search and as current as the search is, so nothing has to notify a cache.
 * Log indexes mean the same on every replica. A replica reports at least the index at which it was
 * loaded, because it does not know what changed earlier.
 */
#ifndef SOUK_SHARD_RECOMMEND_LIST_CHECK_H
#define SOUK_SHARD_RECOMMEND_LIST_CHECK_H

#include "shard/base/arena.h"
#include "shard/base/status.h"

/* Among the sources of a search and of its result, from feature level 4. */
#define LIST_CHECK_BIT (1U << 30)

struct list_check {
    const uint64_t *keys; /* SKU hashes for customer shards, tokens for SKU shards */
    uint32_t count;
};

struct list_report {
    uint64_t shard_id;
    uint64_t applied_index;
    const uint64_t *valid_from; /* one log index per key */
    uint32_t count;
};

struct list_reports {
    const struct list_report *shards;
    uint32_t count;
};

struct histories;
struct content_index;

/* The replica that serves a check. It has one of the two indexes. */
struct list_origin {
    uint64_t shard_id;
    uint64_t loaded_index;
    uint64_t applied_index;
    const struct histories *histories;
    const struct content_index *content;
};

/* TOO_LARGE (arena). */
MUST_USE enum status list_check_serve(const struct list_origin *origin,
                                      const struct list_check *check, struct arena *arena,
                                      struct list_reports *out);
/* Concatenates the reports of several results. TOO_LARGE (arena). */
MUST_USE enum status list_reports_merge(const struct list_reports *parts, size_t count,
                                        struct arena *arena, struct list_reports *out);

#endif
