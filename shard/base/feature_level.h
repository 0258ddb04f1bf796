/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feature levels. A cluster runs at one level, and uses nothing of a higher one: no command
 * kind, command field, row format, query or apply rule. That lets nodes of two releases run
 * together, and lets an upgrade be rolled back until `souk cluster finalize`.
 *
 * - RPC handlers ask service_require_level or service_cluster_level.
 * - Apply code asks apply_position.feature_level, the shard's level at that log entry, so
 *   that earlier entries replay with their earlier meaning. The inventory names its rules in
 *   shard/inventory/level_rules.h, and asks rule_applies.
 */
#ifndef SOUK_SHARD_BASE_FEATURE_LEVEL_H
#define SOUK_SHARD_BASE_FEATURE_LEVEL_H

enum feature_level {
    FEATURE_LEVEL_1 = 1, /* release 0.1 */
    FEATURE_LEVEL_2 = 2, /* release 0.2 */
    FEATURE_LEVEL_3 = 3, /* release 0.3 */
    FEATURE_LEVEL_4 = 4, /* release 0.4 */
    FEATURE_LEVEL_5 = 5, /* release 0.5 */
    FEATURE_LEVEL_NEWEST = FEATURE_LEVEL_5,
};

#endif
