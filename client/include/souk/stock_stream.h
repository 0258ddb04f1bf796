/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The movements of a warehouse system, each taken exactly once: StreamStockUpdates of
 * souk.v1.StockService. A source counts its updates from 1; the server knows which it has.
 * A lost connection is opened again and what was not acknowledged is sent again. One thread
 * sends; callbacks run on a thread of the library, in order, and must not block.
 */
#ifndef SOUK_STOCK_STREAM_H
#define SOUK_STOCK_STREAM_H

#include <souk/stock.h>

#ifdef __cplusplus
extern "C" {
#endif

struct souk_stock_update {
    const char *sku_id;
    const char *location_id;
    bool absolute;    /* `quantity` is the new value, not what came or went */
    int64_t quantity; /* a difference is not 0 */
    enum souk_stock_bucket bucket;
    enum souk_stock_reason reason;
    const char *reference;
    int64_t occurred_time_ms; /* 0: not said */
    /* What you know all updates up to this one by, such as a hash of them; 0: nothing. Kept
     * with what is taken, see souk_stock_stream_mark. */
    uint64_t mark;
};

struct souk_stock_lot_update {
    struct souk_stock_update update;
    struct souk_stock_lot units; /* all 0 if the update is absolute */
};

enum souk_on_missing {
    SOUK_ON_MISSING_REFUSE = 1, /* the update is a failure; the default */
    SOUK_ON_MISSING_SKIP = 2,   /* taken, and nothing is done */
    SOUK_ON_MISSING_CREATE = 3, /* the SKU is made, as a draft */
};

struct souk_stock_failure {
    uint64_t sequence;
    struct souk_item_status status;
};

struct souk_stock_ack {
    uint64_t through_sequence; /* every update up to here is durable, or failed below */
    uint32_t applied;
    uint32_t duplicates; /* known from before */
    uint32_t superseded; /* late: the source had told of the level what happened after */
    uint32_t skipped;    /* their SKU is not there, with SOUK_ON_MISSING_SKIP */
    const struct souk_stock_failure *failures;
    size_t failure_count;
};

struct souk_stock_stream_options {
    const char *source_id;   /* 1-128 characters of an id; its newest stream takes over */
    uint64_t source_epoch;   /* 0: 1; a higher one begins anew, after a restored backup */
    uint64_t acked_sequence; /* what is known to be acknowledged; 0: ask the server */
    uint32_t ack_window;     /* updates of an ack at least, while more is on its way */
    enum souk_on_missing on_missing;
    bool stop_on_failure; /* the first failure ends the stream, and is not passed */
    void (*on_ack)(void *context, const struct souk_stock_ack *ack); /* may be NULL */
    /* The connection was lost and is being opened again. May be NULL. */
    void (*on_retry)(void *context, const struct souk_error *error);
    void *context;
    uint32_t window;       /* messages unanswered at a time; 0: the server's credit */
    int64_t outage_max_ms; /* 0: 60 s without any answer ends the stream */
};

/* As the fields of souk.v1.StockStreamOpen; add them up. They need feature level 3. */
enum souk_stream_flag {
    SOUK_STREAM_ALLOW_GAPS = 1,
    SOUK_STREAM_MANUAL_CHECKPOINTS = 2,
};

struct souk_stock_stream;

/* Waits for the server's Opened. `*out_last_sequence`: go on behind it. */
SOUK_API enum souk_code
souk_stock_stream_open(struct souk_client *client,
                       const struct souk_stock_stream_options *options,
                       struct souk_stock_stream **out_stream, uint64_t *out_last_sequence,
                       struct souk_error *out_error);
SOUK_API enum souk_code
souk_stock_stream_open_flags(struct souk_client *client,
                             const struct souk_stock_stream_options *options,
                             unsigned flags, struct souk_stock_stream **out_stream,
                             uint64_t *out_last_sequence, struct souk_error *out_error);
/* The source's next updates, up to SOUK_BATCH_MAX; the first follows the last one sent, or
 * *out_last_sequence. Waits while the credit is used up. */
SOUK_API enum souk_code souk_stock_stream_send(struct souk_stock_stream *stream,
                                               const struct souk_stock_update *updates,
                                               size_t update_count,
                                               struct souk_error *out_error);
/* The same, with lots and serial numbers. A stream may use both. */
SOUK_API enum souk_code
souk_stock_stream_send_lots(struct souk_stock_stream *stream,
                            const struct souk_stock_lot_update *updates,
                            size_t update_count, struct souk_error *out_error);
/* With SOUK_STREAM_ALLOW_GAPS: the same, with a number for each update. They ascend, from above the
 * last one that was sent. With NULL for `sequences`, they are consecutive. */
SOUK_API enum souk_code souk_stock_stream_send_numbered(
    struct souk_stock_stream *stream, const struct souk_stock_lot_update *updates,
    const uint64_t *sequences, size_t update_count, struct souk_error *out_error);
/* With SOUK_STREAM_ALLOW_GAPS: moves the position up to this number, which has no update. */
SOUK_API enum souk_code souk_stock_stream_skip(struct souk_stock_stream *stream,
                                               uint64_t through_sequence,
                                               struct souk_error *out_error);
struct souk_update_id {
    uint64_t id;       /* 0: none */
    uint64_t group_id; /* these two as in souk.v1.StockUpdate; only for stock */
    uint32_t group_size;
};
/* Gives each update of the next send an id, as StockUpdateBatch.update_ids does. The array must last
 * until that send returns. Returns false, and sends no ids, if the cluster does not accept them yet. */
SOUK_API bool souk_stock_stream_set_ids(struct souk_stock_stream *stream,
                                        const struct souk_update_id *update_ids);
/* Waits until all that was sent is acknowledged. */
SOUK_API enum souk_code souk_stock_stream_drain(struct souk_stock_stream *stream,
                                                struct souk_error *out_error);
/* The same, and until the server has noted it down: a stream opened by anybody goes on
 * behind it. `mark` is kept with the source: what you know all updates up to here by, such as
 * a hash of them; 0: the one before stays. */
SOUK_API enum souk_code souk_stock_stream_barrier(struct souk_stock_stream *stream,
                                                  uint64_t mark,
                                                  struct souk_error *out_error);
/* The newest mark as the stream was opened, of all updates up to *out_sequence, which may lie
 * above *out_last_sequence; 0: none. Who finds another one for the same updates counts something
 * else than was taken, and is about to have something new skipped. */
SOUK_API uint64_t souk_stock_stream_mark(const struct souk_stock_stream *stream,
                                         uint64_t *out_sequence);
/* The highest sequence that any shard had applied or rejected when the stream was opened. After an
 * unclean exit it can exceed *out_last_sequence. 0 from release 0.3 and earlier. */
SOUK_API uint64_t souk_stock_stream_decided(const struct souk_stock_stream *stream);
/* The error that has ended the stream, or SOUK_OK; does not wait. After the reason SEQUENCE_GAP,
 * a restore has lost updates: open a new stream with acked_sequence 0 and resend. */
SOUK_API enum souk_code souk_stock_stream_status(struct souk_stock_stream *stream,
                                                 struct souk_error *out_error);
/* Abandons what is not acknowledged. NULL is fine. */
SOUK_API void souk_stock_stream_close(struct souk_stock_stream *stream);

#ifdef __cplusplus
}
#endif

#endif
