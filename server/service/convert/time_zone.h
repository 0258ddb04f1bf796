/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names of the tz database, as this machine has it. Machines differ, so only the edge may ask,
 * never apply. Reads a few bytes of a file at each call; any thread.
 */
#ifndef SOUK_SERVER_SERVICE_TIME_ZONE_H
#define SOUK_SERVER_SERVICE_TIME_ZONE_H

#include <stdbool.h>

#include "shard/base/buffer.h"

/* Shaped like a name (theory.html, "Timezone identifiers"). No such name leaves a folder. */
bool time_zone_well_formed(const char *name);
/* Does the database in $TZDIR, or else in its usual place, have this name? Where it is missing
 * or cannot be read, every well-formed name counts. */
bool time_zone_known(const char *name);
/* Appends the zone's TZif file, or nothing if the database has no such name. */
void time_zone_read(const char *name, struct buffer *out);

#endif
