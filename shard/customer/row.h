/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored rows of a customer shard, under KEY_TABLE_CUSTOMER; each value begins with
 * its version byte. Numbers, once landed, never change.
 *
 *     ROW_MARK     actor's hash, id = be64(low)                   struct row_mark
 *     ROW_PROFILE  customer's hash, id = be64(low)                the profile
 *     ROW_EVENTS   customer's hash, id = be64(low) be64(ordinal)  a block of events; the
 *                  ordinal counts the customer's events, and is that of its first. It
 *                  jumps where the actor left memory and came back (eviction.c)
 *     ROW_PERSONA  actor's hash, id = be64(low)                   persona.h
 *     ROW_TRIGGERS customer's hash, id = be64(low)                trigger.h
 *     ROW_ORDER    actor's hash, id = be64(low) hold id           orders_table.c
 *     ROW_ERASED   a hash within the actor's bucket, no id        erased.c
 *     ROW_PRIVACY  first hash of a bucket                         privacy_feed.c
 *     ROW_REQUEST  anchor, id = be64(high) be64(low)              a remembered outcome
 *     ROW_LANE     first hash of the range, id = import id        an import's last line
 *     ROW_SHARD    first hash of the range, no id                 log time and floors
 *     ROW_REFUSED  first hash of the range,                       lines of the import that
 *                  id = import id be64(base)                      were refused
 *
 * A split copies the kinds under the first hash to the upper child (replica_split.c).
 * The values of ROW_LANE and ROW_REFUSED are those of shard/base/import_lane.h.
 */
#ifndef SOUK_SHARD_CUSTOMER_ROW_H
#define SOUK_SHARD_CUSTOMER_ROW_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/customer/command.h"
#include "shard/customer/types.h"

enum customer_row_kind {
    ROW_MARK = 0, /* so that a load meets it before the events */
    ROW_PROFILE = 1,
    ROW_EVENTS = 2,
    ROW_REQUEST = 3,
    ROW_LANE = 4,
    ROW_SHARD = 5,
    ROW_REFUSED = 6,
    ROW_PERSONA = 7,
    ROW_TRIGGERS = 12,
    ROW_ORDER = 13,
    ROW_ERASED = 14,
    ROW_PRIVACY = 20,
};

enum {
    ROW_VERSION = 1,
    ROW_VERSION_ERASURE = 2, /* of a remembered request that was an erasure, alone */
    ROW_VERSION_PLACES = 2,  /* of a block of events that names a location, alone */
    ROW_VERSION_ANSWERS = 3, /* of a block of events with an answer id */
    ROW_VERSION_ORDERS = 4,  /* of one with a hold id, a cancellation or a copied event */
    ROW_VERSION_PERSON = 2,  /* of a persona with a field of level 3 */
    ROW_VERSION_TRIMMED = 2, /* of the row of a shard that was trimmed */
    ROW_VERSION_LIMITS = 3,  /* of that of a shard with limits of its own */
    ROW_VERSION_OPT_IN = 4,  /* and with opt-in consent */
    ROW_VERSION_CACHE = 5,   /* struct row_cache, and then a row of an earlier version */
};

/* What CUSTOMER_TRIM has done so far; all zero before the first. */
struct row_trimmed {
    int64_t evidence_before_ms;
    int64_t ids_before_ms;
    int64_t purge_before_ms;
    uint64_t
        ordinal_base; /* of an actor's first event; above all that have left memory */
};

/* The limits that the log has set, and how far they have come; all zero before the first. */
struct row_limits {
    struct customer_limits now;
    uint32_t former_gap_ms; /* of the actors from rank `swept` on */
    uint32_t former_items_max;
    uint32_t former_opt_in;
    uint64_t swept;
};

/* Level 3: what eviction and rebuilding have done so far; all zero before the first. */
struct row_cache {
    uint64_t version;          /* rises whenever evicted events change */
    uint32_t cold;             /* eviction_cold */
    int64_t evicted_before_ms; /* just after the last event of any evicted actor */
    struct customer_rebuild rebuild;
};

/* Level 3: which events of an actor that was evicted or restored are in memory. It overrides the
 * horizon. */
struct row_mark {
    uint64_t from_ordinal; /* those from it on */
    uint64_t new_ordinal;  /* those below it were restored, and their ids are forgotten */
    int64_t last_ms;       /* of the actor's last event, when it was written */
};

struct row_shard {
    int64_t log_ms;
    int64_t event_floor_ms;
    int64_t request_floor_ms;
    struct row_trimmed trimmed;
    struct row_limits limits;
    struct row_cache cache;
};

struct row_request {
    uint64_t fingerprint;
    int64_t request_ms;
    int64_t log_ms;
    uint32_t attempt;
    enum status status;
    bool created;
    uint64_t etag;
    /* Of an erasure, so that a repeat gets the same proof: log_index is not 0. Its log time
     * is log_ms. */
    struct customer_erasure erased;
};

/* An event as it lies in a block. */
struct row_event {
    struct customer_event event; /* customer is not set; occurred_ms is clamped */
    int64_t log_ms;
};

/* Each appends a whole key. */
void row_key_customer(struct buffer *key, enum customer_row_kind kind,
                      struct hash128 customer);
void row_key_events(struct buffer *key, struct hash128 customer, uint64_t ordinal);
void row_key_request(struct buffer *key, uint64_t anchor, struct hash128 request_id);
void row_key_lane(struct buffer *key, uint64_t range_first, struct hash128 import_id);
void row_key_refused(struct buffer *key, uint64_t range_first, struct hash128 import_id,
                     uint64_t base);
void row_key_shard(struct buffer *key, uint64_t range_first);

void row_profile_encode(struct buffer *value, const struct customer_profile *profile);
/* Slices borrow from `value`, arrays live in the arena. CHECKSUM, VERSION. */
MUST_USE enum status row_profile_decode(struct slice value, struct arena *arena,
                                        struct customer_profile *out_profile);

/* A block is its version byte and then events, one behind the other. An event with a
 * location or an answer id raises the version of its block. */
void row_events_begin(struct buffer *value);
void row_events_add(struct buffer *value, const struct row_event *event);

struct row_events_reader {
    struct slice left;
    uint32_t flags; /* that events of this version have */
};
/* CHECKSUM, VERSION. */
MUST_USE enum status row_events_open(struct row_events_reader *reader,
                                     struct slice value);
/* NOT_FOUND at the end, CHECKSUM when damaged. Slices borrow from the block. */
MUST_USE enum status row_events_next(struct row_events_reader *reader,
                                     struct row_event *out_event);

void row_shard_encode(struct buffer *value, const struct row_shard *row);
MUST_USE enum status row_shard_decode(struct slice value, struct row_shard *out_row);
void row_cache_encode(struct buffer *value, const struct row_cache *cache);
void row_mark_encode(struct buffer *value, const struct row_mark *mark);
MUST_USE enum status row_mark_decode(struct slice value, struct row_mark *out_mark);
void row_request_encode(struct buffer *value, const struct row_request *row);
MUST_USE enum status row_request_decode(struct slice value, struct row_request *out_row);

#endif
