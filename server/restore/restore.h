/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the data directory of a new cluster, with one node, from a backup or from surviving
 * data directories. The cluster has a new id, so it cannot talk to the old one and refuses its
 * tokens. Called by the program before any other thread.
 */
#ifndef SOUK_SERVER_RESTORE_RESTORE_H
#define SOUK_SERVER_RESTORE_RESTORE_H

#include <stdbool.h>

#include "shard/base/setting.h"
#include "shard/base/status.h"

/* settings->dir must be empty. Nothing is written unless the whole backup is sound. */
MUST_USE enum status restore_backup(const struct settings *settings, const char *backup,
                                    bool rewind_time, struct problem *problem);

/* The guard of --rewind-time. A store that is ahead looks the same as a clock that is behind, so
 * the operator states the time. INVALID unless the clock agrees with it. */
MUST_USE enum status restore_check_clock(const char *stated, int64_t now_ms,
                                         struct problem *problem);

struct recover_options {
    const char *others; /* further survivors' directories, separated by commas; or NULL */
    bool accept_missing_shards;
    bool rewind_time;
};
/* settings->dir is a survivor. Its old contents move to the subdirectory before-recovery. */
MUST_USE enum status restore_survivors(const struct settings *settings,
                                       const struct recover_options *options,
                                       struct problem *problem);

#endif
