/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The thread that reads a node's RocksDB files and log segments at a limited rate, to find damage
 * before a read or a compaction meets it.
 *
 * The empty file DIR/scrub carries the schedule across restarts. Its modification time is the end of
 * the last pass, or 0 after damage, which makes a pass due at the next start.
 */
#ifndef SOUK_SERVER_RUNTIME_SCRUBBER_H
#define SOUK_SERVER_RUNTIME_SCRUBBER_H

#include "shard/base/setting.h"
#include "shard/storage/scrub.h"

#define SCRUBBER_REMEDY                                                                  \
    "replace the node by starting it with an empty data directory or, if it has the "    \
    "only copy of a shard, restore a backup"

enum {
    SCRUBBER_NAMES_MAX = 16,
};

struct scrubber_state {
    bool running;    /* or about to */
    uint64_t passes; /* completed by this process */
    int64_t completed_ms;
    /* Of the current pass, or else the last. */
    uint64_t read_bytes;
    uint64_t total_bytes;
    uint32_t unchecked_count; /* files that could not be opened */
    /* Damage stays until a complete pass has not found it. */
    uint32_t damaged_count;
    uint32_t name_count;
    char names[SCRUBBER_NAMES_MAX][SCRUB_NAME_BYTES + sizeof "state/"];
};

struct scrubber;

/* The arguments outlive it. They are a node's: RocksDB in DIR/state and segments in DIR/log. */
struct scrubber *scrubber_start(const struct settings *settings, struct store *store,
                                struct log_store *log);
/* Also frees it. NULL is fine. */
void scrubber_stop(struct scrubber *scrubber);

/* Asks for a pass that begins after this call. Any thread, as the next. */
void scrubber_request(struct scrubber *scrubber);
void scrubber_look(struct scrubber *scrubber, struct scrubber_state *out_state);

#endif
