/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/reply_coverage.h"

#include <stdio.h>

#include "shard/base/assert.h"

static Souk__V1__RangeCoverage *recommend_range(const struct coverage *coverage,
                                                enum shard_map_table table,
                                                unsigned index, int64_t now_ms,
                                                struct reply *reply)
{
    const struct shard_range *range = shard_map_range(coverage->map, table, index);
    const struct coverage_range *heard = &coverage->ranges[table][index];
    REPLY_BEGIN(reply, message, RangeCoverage, range_coverage);
    message->shard_id = range->shard_id;
    message->table = (Souk__V1__ShardTable)table;
    message->start_key = range->start;
    message->end_key = range->end;
    message->range_epoch = range->epoch;
    message->outcome = (Souk__V1__CoverageOutcome)heard->outcome;
    message->applied_index = heard->applied_index;
    if (heard->log_time_ms > 0 && now_ms > heard->log_time_ms) {
        message->lag =
            reply_duration_us(reply, (uint64_t)(now_ms - heard->log_time_ms) * 1000);
    }
    message->candidates = heard->candidates;
    message->elapsed = reply_duration_us(reply, heard->elapsed_us);
    return message;
}

Souk__V1__Coverage *recommend_reply_coverage(struct reply *reply,
                                             const struct coverage *coverage,
                                             bool missing_only, int64_t wall_ms)
{
    size_t most = 0;
    REPLY_BEGIN(reply, message, Coverage, coverage);
    message->fraction = coverage_fraction(coverage);
    message->missing_only = missing_only;
    message->map_version = coverage->map->version;
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        most += coverage->asked[table] ? shard_map_count(coverage->map, table) : 0;
    }
    REPLY_ROOM(reply, message->ranges, most);
    for (enum shard_map_table table = SHARD_MAP_SKU; table <= SHARD_MAP_CUSTOMER;
         table++) {
        unsigned count =
            coverage->asked[table] ? shard_map_count(coverage->map, table) : 0;
        for (unsigned i = 0; i < count && !reply->failed; i++) {
            if (!missing_only ||
                coverage_is_missing(coverage->ranges[table][i].outcome)) {
                message->ranges[message->n_ranges++] =
                    recommend_range(coverage, table, i, wall_ms, reply);
            }
        }
    }
    return message;
}

char **recommend_reply_consent(bool used, size_t *out_count)
{
    static char personalization[] = "personalization";
    static char *purposes[] = {personalization};
    *out_count = used;
    return purposes;
}

Souk__V1__ItemStock *reply_item_stock(struct reply *reply, int64_t available,
                                      const struct replica_stamp *stamp)
{
    REPLY_BEGIN(reply, stock, ItemStock, item_stock);
    stock->available = available;
    stock->stamp = reply_stamp(reply, stamp);
    return stock;
}
