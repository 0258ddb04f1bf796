/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The merchandising document as a row of the metadata group: a version and bytes that replicas do
 * not interpret. The row, the command's payload and the response of REPLICA_METHOD_MERCHANDISING
 * are one message, souk.internal.v1.MerchandisingRow.
 */
#ifndef SOUK_SHARD_REPLICA_MERCHANDISING_ROW_H
#define SOUK_SHARD_REPLICA_MERCHANDISING_ROW_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/status.h"
#include "shard/customer/trigger.h"

struct replica;
struct replica_read;
struct store;
struct store_batch;

enum {
    MERCHANDISING_COMMAND_KIND = 80, /* among the commands of the metadata group */
};

/* Zeroed while there is no document. */
struct merchandising_row {
    uint64_t version;
    struct buffer bytes;
    bool dirty;
};

struct merchandising_stored {
    uint64_t version;
    struct slice spec;
    struct slice zone_file;
    int64_t trigger_since_ms[TRIGGER_KINDS]; /* level 3: when each kind was switched on */
};

/* The log command that stores this version. TOO_LARGE. */
MUST_USE enum status merchandising_row_command(const struct merchandising_stored *stored,
                                               struct arena *arena,
                                               struct slice *out_command);
/* The slices are in the arena. CHECKSUM, TOO_LARGE. */
MUST_USE enum status merchandising_row_decode(struct slice bytes, struct arena *arena,
                                              struct merchandising_stored *out_stored);

/* ETAG_MISMATCH unless the payload is the next version, or repeats the stored one. INVALID. */
MUST_USE enum status merchandising_row_apply(struct merchandising_row *row,
                                             struct slice payload, struct arena *arena);
MUST_USE enum status merchandising_row_load(struct merchandising_row *row,
                                            struct store *store);
void merchandising_row_collect(struct merchandising_row *row, struct store_batch *batch);
void merchandising_row_read(const struct merchandising_row *row,
                            const struct replica_read *read);
uint64_t merchandising_row_digest(const struct merchandising_row *row);
void merchandising_row_close(struct merchandising_row *row);

/* As applied by this replica of the metadata group, until the next call that changes it. NULL
 * while it has no state. */
const struct merchandising_row *merchandising_row_of(const struct replica *replica);

#endif
