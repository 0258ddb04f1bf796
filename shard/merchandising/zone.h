/* SPDX-License-Identifier: Apache-2.0 */
/* A time zone from its TZif file (RFC 8536). The C library has only one zone per process. */
#ifndef SOUK_SHARD_MERCHANDISING_ZONE_H
#define SOUK_SHARD_MERCHANDISING_ZONE_H

#include <stdbool.h>

#include "shard/base/arena.h"

struct zone;

/* False unless `file` is TZif of version 2 or later. The arena must have no limit. */
bool zone_read(struct slice file, struct arena *arena, const struct zone **out_zone);
/* Local time minus UTC at a Unix time from 1970 on. */
int32_t zone_offset_s(const struct zone *zone, int64_t time_s);

/* The offsets until 2100, for shard/insight/calendar.h. The arena must have no limit. */
struct slice zone_calendar(const struct zone *zone, struct arena *arena);

#endif
