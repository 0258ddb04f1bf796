/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node needs of a shard that it has no replica of: the applied index, changes of the
 * degree vectors and of the SKUs' products, and who was erased. The shard's leader keeps a feed; each subscriber keeps
 * a cursor (souk/internal/v1/subscribe.proto).
 *
 * The feed is a bounded journal. Replicas cut their deltas at different indexes, so a cursor
 * is valid for one feed only. A cursor of another feed, or one that fell out of the journal,
 * gets a snapshot first, page by page.
 *
 * Pure. Owner: the shard's loop.
 */
#ifndef SOUK_SHARD_REPLICA_CHANGE_FEED_H
#define SOUK_SHARD_REPLICA_CHANGE_FEED_H

#include "shard/base/arena.h"
#include "shard/base/buffer.h"
#include "shard/base/hash.h"
#include "shard/recommend/degrees.h"
#include "shard/recommend/product_map.h"
#include "shard/recommend/sources.h"

enum {
    CHANGE_FEED_JOURNAL_BYTES_MAX = 8 << 20,
    CHANGE_FEED_PAGE_BYTES = 1 << 20,
};

struct change_feed {
    uint64_t id; /* 0: closed, and nothing is recorded */
    size_t journal_bytes_max;
    size_t page_bytes;
    uint64_t start; /* position of the journal's first byte */
    size_t middle;  /* end of the first record past half the limit; 0: none yet */
    struct buffer journal;
    struct buffer snapshot; /* empty: none is kept */
    uint64_t snapshot_position;
};

/* The shard as a request finds it. */
struct change_source {
    uint64_t shard_id;
    uint64_t applied_index;
    const struct degree_table *degrees[RECOMMEND_DEGREES_KINDS];
    const struct product_map *products; /* NULL for a customer shard */
    uint64_t first_hash;                /* of its range */
    uint64_t last_hash;
};

/* `id` is not 0, and no other feed of the shard has had it. */
void change_feed_open(struct change_feed *feed, uint64_t id);
void change_feed_close(struct change_feed *feed);
void change_feed_add_degrees(struct change_feed *feed, enum recommend_degrees kind,
                             const struct degree_delta *delta);
void change_feed_add_products(struct change_feed *feed, struct product_records records);
/* NULL: anyone may have been erased. */
void change_feed_add_erased(struct change_feed *feed, const struct hash128 *actor);
/* Frees the snapshot, which is built again when needed. */
void change_feed_drop_snapshot(struct change_feed *feed);

/* A request, unpacked. */
struct change_request {
    uint64_t feed_id;
    uint64_t position;
    uint64_t snapshot_offset;
    uint64_t applied_index;
    bool wants_index;
};
MUST_USE enum status change_request_encode(const struct change_request *request,
                                           struct arena *arena, struct slice *out_bytes);
MUST_USE enum status change_request_decode(struct slice bytes, struct arena *arena,
                                           struct change_request *out_request);

bool change_feed_needs_snapshot(const struct change_feed *feed,
                                const struct change_request *request);
/* False: the request may wait. */
bool change_feed_has_news(const struct change_feed *feed,
                          const struct change_request *request, uint64_t applied_index);
/* All changes up to the source's applied index must have been added. TOO_LARGE: arena. */
MUST_USE enum status change_feed_respond(struct change_feed *feed,
                                         const struct change_request *request,
                                         const struct change_source *source,
                                         struct arena *arena, struct slice *out_response);

/* Zeroed at first. `next.applied_index` is 0 until the subscriber is up to date. */
struct change_cursor {
    struct change_request next;
    struct buffer snapshot; /* the pages so far */
};

struct change_sink {
    /* Takes ownership of the delta. SEQUENCE_GAP if it does not follow the previous one. */
    enum status (*degrees)(void *context, enum recommend_degrees kind,
                           struct degree_delta *delta);
    void (*erased)(void *context, const struct hash128 *actor);      /* NULL: anyone */
    void (*products)(void *context, struct product_records records); /* borrowed */
    void *context;
};

/* Hands the response's changes to the sink. After an error the cursor starts over. */
MUST_USE enum status change_cursor_take(struct change_cursor *cursor,
                                        struct slice response, struct arena *arena,
                                        const struct change_sink *sink);
/* Frees its memory; the next request asks for a snapshot. */
void change_cursor_reset(struct change_cursor *cursor);

#endif
