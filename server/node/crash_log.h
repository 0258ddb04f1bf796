/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records crashes in apply in the data directory, one line each: the executable's identity, shard,
 * replica and index. An entry that has crashed one executable twice would do so after every restart.
 */
#ifndef SOUK_SERVER_NODE_CRASH_LOG_H
#define SOUK_SERVER_NODE_CRASH_LOG_H

#include <stddef.h>

#include "shard/replica/applying.h"

#define CRASH_LOG_NAME "apply-crashes"

enum {
    CRASH_LOG_ENTRIES_MAX = 64,
};

/* Installs the signal handlers, before any thread starts. With a NULL `dir` they only print. */
void crash_log_watch(const char *dir);
/* The entries that have crashed this executable repeatedly. Returns their number. */
size_t crash_log_read(const char *dir, struct applying out[static CRASH_LOG_ENTRIES_MAX]);

#endif
