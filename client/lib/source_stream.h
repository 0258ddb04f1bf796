/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the streams of a source share, whatever their updates are: sequences, acks, credit,
 * barriers, and being opened again. A stream of one kind begins with a source_stream and adds
 * its messages. Threads: as client/include/souk/stock_stream.h says.
 */
#ifndef SOUK_CLIENT_LIB_SOURCE_STREAM_H
#define SOUK_CLIENT_LIB_SOURCE_STREAM_H

#include <stdatomic.h>

#include "client/include/souk/import.h"
#include "client/include/souk/stock_stream.h"
#include "client/lib/window.h"
#include "proto/souk/v1/stock.pb-c.h"
#include "shard/base/identifier.h"

enum {
    /* One more may be on its way into the window. */
    SOURCE_SENT_MAX = WINDOW_MESSAGES_MAX + 1,
};

/* A message that is not answered: the last sequence in it; a barrier has none. */
struct source_sent {
    uint64_t last;
    bool barrier;
};

struct source_stream {
    struct window window;
    struct souk_stock_stream_options options;
    char source_id[IDENTIFIER_BYTES_MAX + 1];
    Souk__V1__StockStreamOpen open; /* in the kind's greeting */
    uint64_t next;                  /* the sender's */
    uint64_t barrier_id;            /* likewise */
    _Atomic(uint64_t) acked;
    uint64_t last_sequence; /* of the first Opened, as the three that follow */
    uint64_t mark;
    uint64_t marked_sequence;
    uint64_t decided_sequence;
    char cluster_id[SOUK_IMPORT_CLUSTER_ID_BYTES]; /* the latest that a node has told */
    bool greeted;
    _Atomic(bool) takes_ids; /* the latest Opened.update_ids */
    const struct souk_update_id
        *update_ids; /* the caller's, for the next batch; may be NULL */
    bool stopping;   /* told of the failure that ends this connection; callbacks alone */
    pthread_mutex_t mutex; /* of `sent`; taken inside no other */
    struct source_sent sent[SOURCE_SENT_MAX];
    unsigned sent_first;
    unsigned sent_count;
};

static inline struct source_stream *source_of(struct window *window)
{
    return CONTAINER_OF(window, struct source_stream, window);
}

/*
 * Opens the first connection and waits for Opened. `stream` is zeroed; `kind` opens
 * connections and sends; its greeting holds &stream->open, which is filled in here. When it
 * fails, nothing is left to be closed.
 */
enum souk_code source_stream_open(struct source_stream *stream,
                                  struct souk_client *client,
                                  const struct souk_stock_stream_options *options,
                                  unsigned flags, const struct window_kind *kind,
                                  struct souk_error *out_error);
void source_stream_close(struct source_stream *stream);
/* Before a connection is opened: what is known by now. */
void source_stream_ready(struct source_stream *stream);
/* What the server says; a kind whose answers are of another message copies them into this
 * one. */
void source_stream_answer(struct source_stream *stream, struct rpc_stream *rpc,
                          const Souk__V1__StreamStockUpdatesResponse *message);
bool source_stream_set_ids(struct source_stream *stream,
                           const struct souk_update_id *update_ids);
/* Copies the ids of the next batch, and forgets them. Returns how many: `count` or 0. */
size_t source_stream_take_ids(struct source_stream *stream, size_t count,
                              uint64_t out[SOUK_BATCH_MAX]);
/* Whether so many updates may follow. `sequences` is NULL if they are numbered from stream->next on. */
enum souk_code source_stream_check(const struct source_stream *stream,
                                   const uint64_t *sequences, size_t count,
                                   struct souk_error *out_error);
/* Such a batch. One without updates passes the one sequence up to which it moves the position. */
enum souk_code source_stream_send(struct source_stream *stream,
                                  const ProtobufCMessage *request,
                                  const uint64_t *sequences, size_t count,
                                  struct souk_error *out_error);
/* A barrier with stream->barrier_id; waits until it is reached. */
enum souk_code source_stream_barrier(struct source_stream *stream,
                                     const ProtobufCMessage *request,
                                     struct souk_error *out_error);

#endif
