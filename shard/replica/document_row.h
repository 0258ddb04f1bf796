/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A document as a row of the metadata group: a version and bytes that replicas do not interpret. The
 * row, the command's payload and the response of its read are one message,
 * souk.internal.v1.MerchandisingRow.
 */
#ifndef SOUK_SHARD_REPLICA_DOCUMENT_ROW_H
#define SOUK_SHARD_REPLICA_DOCUMENT_ROW_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/status.h"
#include "shard/customer/trigger.h"
#include "shard/replica/work.h"

struct replica;
struct replica_read;
struct store;
struct store_batch;

enum document {
    DOCUMENT_MERCHANDISING,
    DOCUMENT_RANKER,      /* level 3 */
    DOCUMENT_API_KEYS,    /* level 3 */
    DOCUMENT_LAST_BACKUP, /* level 3 */
    DOCUMENTS,
};

/* Zeroed, but for `document`, until the first version. */
struct document_row {
    enum document document;
    uint64_t version;
    struct buffer bytes;
    bool dirty;
};

struct document_stored {
    uint64_t version;
    struct slice spec;
    struct slice zone_file;
    int64_t trigger_since_ms[TRIGGER_KINDS]; /* level 3: when each kind was switched on */
};

/* These return DOCUMENTS for a command or method that is about none. */
enum document document_of_command(uint32_t command_kind);
enum document document_of_method(uint32_t method);
enum replica_method document_method(enum document document);
uint32_t document_feature_level(enum document document);

/* The log command that stores this version. TOO_LARGE. */
MUST_USE enum status document_row_command(enum document document,
                                          const struct document_stored *stored,
                                          struct arena *arena, struct slice *out_command);
/* Adds this version as a row, for a store that has no replica open. TOO_LARGE. */
MUST_USE enum status document_row_put(enum document document,
                                      const struct document_stored *stored,
                                      struct arena *arena, struct store_batch *batch);
/* The slices are in the arena. CHECKSUM, TOO_LARGE. */
MUST_USE enum status document_row_decode(struct slice bytes, struct arena *arena,
                                         struct document_stored *out_stored);

/* ETAG_MISMATCH unless the payload is the next version, or repeats the stored one. INVALID. */
MUST_USE enum status document_row_apply(struct document_row *row, struct slice payload,
                                        struct arena *arena);
MUST_USE enum status document_row_load(struct document_row *row, struct store *store);
void document_row_collect(struct document_row *row, struct store_batch *batch);
void document_row_read(const struct document_row *row, const struct replica_read *read);
uint64_t document_row_digest(const struct document_row *row);
void document_row_close(struct document_row *row);

/* As applied by this replica of the metadata group, until the next call that changes it. NULL
 * while it has no state. */
const struct document_row *document_row_of(const struct replica *replica,
                                           enum document document);

#endif
