/* SPDX-License-Identifier: Apache-2.0 */
/* The last fallback: lists a page of eligible SKUs in hash order, one shard after the other. At
 * feature level 1 the shards list SKUs instead, and only so many are examined. */
#ifndef SOUK_SERVER_PIPELINE_CATALOGUE_H
#define SOUK_SERVER_PIPELINE_CATALOGUE_H

#include "server/pipeline/pushdown.h"

struct catalogue_cursor {
    unsigned shard;
    uint64_t from;
    bool scans;         /* the last slice ended early because of the work it took */
    struct slice token; /* at feature level 1 */
};

struct stage_catalogue {
    const struct stage_selection *selection;
    const struct stage_pushdown *pushdown;

    struct hash_list page;
    bool unfinished; /* a shard had more when catalogue_advance was last called */

    struct catalogue_cursor cursor;
    uint32_t examined; /* at feature level 1 */
    uint32_t examined_max;
};

/* Skips the shards that have failed. Returns whether another page may be read. */
bool catalogue_advance(struct stage_catalogue *catalogue, const struct stage_env *env);

#endif
