/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Global degrees: n_i, in how many sessions an item is, and P, the sum of all n_i. Each
 * customer shard owns its own vector and publishes what changed, versioned by its applied
 * index; whoever ranks adds the vectors of all shards in a degree_table.
 *
 * An actor's sessions of one period count once for an item, so nobody makes an item popular
 * by visiting it often.
 *
 * Changes are counted per period of time (of the session's end), so the table also knows
 * what is popular of late: integer decay, halved per period.
 *
 * A vector may be kept by place: then an item counts at each place (the hash of a location's
 * id) by itself, and a table lists what was counted there. Place 0 is no place.
 *
 * A delta is a value, which can be encoded for another node. A table belongs to one thread, but
 * the tables of several threads can share their counts: each thread then applies the deltas of
 * its own shards, and all read without locks. Counts may change between two reads.
 */
#ifndef SOUK_SHARD_RECOMMEND_DEGREES_H
#define SOUK_SHARD_RECOMMEND_DEGREES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"

enum {
    DEGREE_PERIODS = 8, /* kept apart per item: the 7 newest, and one for clocks ahead */
    DEGREE_SHARDS_MAX = 4096,
    DEGREE_DELTA_VERSION = 1,
    DEGREE_DELTA_VERSION_PLACES = 2, /* of a delta that names places, alone */
    DEGREE_POPULAR_MAX = 1000,
};
#define DEGREE_PERIOD_MS ((int64_t)7 * 24 * 60 * 60 * 1000)
/* Stands for periods that are too old to matter; the oldest that the encoding allows. */
#define DEGREE_PERIOD_ANCIENT (-(int64_t)INT32_MAX)

struct degree_change {
    uint64_t place; /* 0: counted without */
    uint64_t sku_hash;
    int64_t period; /* floor(session end / DEGREE_PERIOD_MS) */
    int64_t change; /* sessions more (or fewer) with this item in this period */
};

/* Sorted by (place, sku_hash, period), each of them once, no change of 0. */
struct degree_delta {
    bool whole;            /* counts from nothing: replaces what the shard said before */
    uint64_t from_version; /* else: the version of the delta before this one */
    uint64_t version;
    struct degree_change *changes; /* owned */
    size_t change_count;
};

void degree_delta_close(struct degree_delta *delta);
/* Appends the bytes. */
void degree_delta_encode(const struct degree_delta *delta, struct buffer *out);
/* CHECKSUM when malformed, VERSION when newer. */
MUST_USE enum status degree_delta_decode(struct slice bytes,
                                         struct degree_delta *out_delta);
/* How many of the first changes are of one item at one place; `count` is not 0. */
size_t degree_changes_of_item(const struct degree_change *changes, size_t count);

struct degree_table;

/* What threads that share counts provide. */
struct degree_threads {
    void (*lock)(struct degree_threads *threads, bool held); /* keeps writers apart */
    /* Takes a block that other threads may still be reading, and passes it to free() once each of
     * them has been outside all calls on its table. */
    void (*retire)(struct degree_threads *threads, void *block);
};

struct degree_table *degree_table_new(void);
/* Another thread's table of the same counts, made before any such thread runs. */
struct degree_table *degree_table_share(struct degree_table *table);
/* For all tables of these counts, before a second thread uses them. Borrowed. */
void degree_table_set_threads(struct degree_table *table, struct degree_threads *threads);
void degree_table_free(struct degree_table *table);
/* Adds a shard's delta. A whole one replaces all that the shard has said (a new leader
 * starts over); SEQUENCE_GAP when from_version is not the version the table has of this
 * shard (0 of an unknown one): ask for a whole one. QUANTITY_LIMIT past
 * DEGREE_SHARDS_MAX. */
MUST_USE enum status degree_table_apply(struct degree_table *table, uint64_t shard_id,
                                        const struct degree_delta *delta);
/* A whole delta that rebuilds a shard's vector at its version, on the thread that applies its
 * deltas. Release with degree_delta_close. */
void degree_table_export(const struct degree_table *table, uint64_t shard_id,
                         struct degree_delta *out_delta);
/* Forgets a shard. */
void degree_table_drop(struct degree_table *table, uint64_t shard_id);

int64_t degree_table_items(const struct degree_table *table, uint64_t sku_hash); /* n_i */
int64_t degree_table_items_at(const struct degree_table *table, uint64_t place,
                              uint64_t sku_hash);
/* degree_table_items of each, with their cache misses overlapped. */
void degree_table_items_many(const struct degree_table *table, const uint64_t *sku_hashes,
                             uint32_t count, int64_t *out_items);
/* ln(max(1, n_i)) */
double degree_table_log_of(const struct degree_table *table, int64_t sessions);
/* A look-up of this item comes soon. */
void degree_table_prefetch(const struct degree_table *table, uint64_t sku_hash);
int64_t degree_table_total(const struct degree_table *table); /* P */
/* The version held of a shard; 0 none. */
uint64_t degree_table_version(const struct degree_table *table, uint64_t shard_id);

struct degree_row {
    uint64_t sku_hash;
    int64_t sessions;
    int64_t period_newest;
    uint32_t periods[DEGREE_PERIODS]; /* the counts of that period and those before it */
};
/* Of the 7 newest periods. Counts of clocks ahead are as of now. */
struct degree_recent {
    int64_t sessions;
    int64_t weighted; /* each times 2^(6 - age) */
};
struct degree_recent degree_row_recent(const struct degree_row *row, int64_t period_now);
/* What degree_popular.score says. */
int64_t degree_row_popularity(const struct degree_row *row, int64_t period_now);

/* All counts are 0 for an item that no shard counts at the place. */
struct degree_row degree_table_row(const struct degree_table *table, uint64_t place,
                                   uint64_t sku_hash);
typedef void degree_visit(void *context, const struct degree_row *row);
/* Visits the items that are counted at a place, in no order. */
void degree_table_scan(const struct degree_table *table, uint64_t place,
                       degree_visit *visit, void *context);
size_t degree_table_count(const struct degree_table *table, uint64_t place);
/* Differs whenever what is counted at a place may differ. Read it before the counts. */
uint64_t degree_table_stamp(const struct degree_table *table, uint64_t place);

/* Bytes of memory, of all tables that share these counts. Any thread may ask. */
uint64_t degree_table_bytes(const struct degree_table *table);
/* Bytes of memory that a shard's vector takes here, its part of the sum included, about. */
uint64_t degree_table_shard_bytes(const struct degree_table *table, uint64_t shard_id);

struct degree_popular {
    uint64_t sku_hash;
    int64_t score;    /* n_i + sum over the 7 newest periods of sessions * 2^(6 - age) */
    int64_t sessions; /* n_i */
};
/* The most popular items, score descending, then hash; at most DEGREE_POPULAR_MAX.
 * Borrowed until the next call on this table. */
const struct degree_popular *degree_table_popular(struct degree_table *table,
                                                  int64_t now_ms, size_t *out_count);

/* Whether a list that took a scan of so many items may be reused after a change: never for few, otherwise for one
 * to ten seconds, so that the scans take a fixed share of the time. */
bool degree_list_lasts(size_t items, int64_t age_ms);

#endif
