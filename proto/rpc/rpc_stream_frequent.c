/* SPDX-License-Identifier: Apache-2.0 */
/* Streams of frequent messages (rpc_stream_set_frequent): fewer wake-ups and fewer packets. */
#include <stdlib.h>

#include "proto/rpc/rpc_stream_private.h"
#include "shard/base/memory.h"

static _Thread_local bool window_marked;

void rpc_stream_set_frequent(struct rpc_stream *stream)
{
    stream_lock(stream);
    stream->frequent = true;
    stream_unlock(stream);
}

bool rpc_stream_take_window_mark(void)
{
    bool marked = window_marked;
    window_marked = false;
    return marked;
}

void rpc_stream_start_receive(struct rpc_stream *stream, const grpc_op *op)
{
    if (stream->unreported_bytes < RPC_STREAM_UNREPORTED_BYTES_MAX) {
        window_marked = stream->frequent;
    } else {
        stream->unreported_bytes = 0;
    }
    rpc_stream_start(stream, op, 1, &stream->received);
    window_marked = false;
}

/* The completion of another batch, which a sending thread took by chance and hands on. */
struct stream_relay {
    struct rpc_tag tag;
    struct rpc_stream *stream; /* whose call carries it */
    struct rpc_tag *completed;
    bool ok;
};

static void stream_relayed(struct rpc_tag *tag, bool ok)
{
    struct stream_relay *relay = CONTAINER_OF(tag, struct stream_relay, tag);
    struct rpc_stream *stream = relay->stream;
    (void)ok;
    rpc_tag_run(relay->completed, relay->ok);
    free(relay);
    stream_lock(stream);
    stream->ops--;
    rpc_stream_leave(stream);
}

/*
 * With the lock held, for the only message of the queue. C-core usually writes it before the batch's
 * start returns. This thread then takes the completion itself, which would otherwise wake the worker.
 */
void rpc_stream_pump_here(struct rpc_stream *stream)
{
    grpc_completion_queue *queue = stream->worker->queue;
    void *completed = NULL;
    int ok = 0;
    grpc_completion_queue_thread_local_cache_init(queue);
    rpc_stream_pump(stream);
    if (!grpc_completion_queue_thread_local_cache_flush(queue, &completed, &ok)) {
        return;
    }
    if (completed == &stream->sent) {
        rpc_stream_end_send(stream);
        return;
    }
    struct stream_relay *relay = memory_alloc(sizeof *relay);
    *relay = (struct stream_relay){{stream_relayed}, stream, completed, ok != 0};
    rpc_stream_start(stream, NULL, 0, &relay->tag);
}
