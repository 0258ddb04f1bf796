/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the data directories of a new cluster from a backup or from surviving data
 * directories. The cluster has a new id, so it cannot talk to the old one and refuses its
 * tokens. Called by the program before any other thread.
 */
#ifndef SOUK_SERVER_RESTORE_RESTORE_H
#define SOUK_SERVER_RESTORE_RESTORE_H

#include <stdbool.h>

#include "shard/base/setting.h"
#include "shard/base/status.h"

struct restore_options {
    const char *backup;
    const char *manifest;
    const char *until; /* a time; or NULL */
    bool rewind_time;
};
/* settings->dir must be empty. Nothing is written unless the whole backup and its archive are sound. */
MUST_USE enum status restore_backup(const struct settings *settings,
                                    const struct restore_options *options,
                                    struct problem *problem);
/* This node's part in restoring onto the manifest's nodes. It returns when all of them have their
 * shards, or at once if this directory was restored from that backup before. It may leave threads
 * of gRPC behind. */
MUST_USE enum status restore_onto_cluster(const struct settings *settings,
                                          const struct restore_options *options,
                                          struct problem *problem);

/* The guard of --rewind-time. A store that is ahead looks the same as a clock that is behind, so
 * the operator states the time. INVALID unless the clock agrees with it. */
MUST_USE enum status restore_check_clock(const char *stated, int64_t now_ms,
                                         struct problem *problem);

struct recover_options {
    const char *others; /* further survivors' directories, separated by commas; or NULL */
    const char *backup; /* the directory that gets the result as a backup; or NULL */
    const char
        *stop_before; /* SHARD:INDEX,... of the first entries to discard; or NULL */
    bool accept_missing_shards;
    bool rewind_time;
};
/* settings->dir is a survivor. Unless the result is a backup, its old contents move to the
 * subdirectory before-recovery. */
MUST_USE enum status restore_survivors(const struct settings *settings,
                                       const struct recover_options *options,
                                       struct problem *problem);

#endif
