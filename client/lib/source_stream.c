/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/source_stream.h"

#include <stdio.h>
#include <string.h>

#include "client/lib/error.h"
#include "client/lib/rows.h"

/* --- Messages on their way ------------------------------------------------------------ */

static void source_sent_push(struct source_stream *stream, struct source_sent sent)
{
    pthread_mutex_lock(&stream->mutex);
    stream->sent[(stream->sent_first + stream->sent_count++) % SOURCE_SENT_MAX] = sent;
    pthread_mutex_unlock(&stream->mutex);
}

/* The message was not taken after all. */
static void source_sent_unpush(struct source_stream *stream)
{
    pthread_mutex_lock(&stream->mutex);
    stream->sent_count--;
    pthread_mutex_unlock(&stream->mutex);
}

/* Takes the oldest off if it is answered by this; false: it is not. */
static bool source_sent_pop(struct source_stream *stream, bool barrier, uint64_t through)
{
    const struct source_sent *sent = &stream->sent[stream->sent_first];
    bool answered;
    pthread_mutex_lock(&stream->mutex);
    answered = stream->sent_count > 0 && sent->barrier == barrier &&
               (barrier || sent->last <= through);
    if (answered) {
        stream->sent_first = (stream->sent_first + 1) % SOURCE_SENT_MAX;
        stream->sent_count--;
    }
    pthread_mutex_unlock(&stream->mutex);
    return answered;
}

/* --- Callbacks ------------------------------------------------------------------------ */

static void source_acked(struct source_stream *stream,
                         const Souk__V1__StockStreamAck *ack)
{
    struct souk_stock_failure *failures;
    struct arena arena;
    stream->stopping = stream->options.stop_on_failure && ack->n_failures > 0;
    arena_init(&arena, NULL, 0, 0);
    failures = arena_zalloc(&arena, ack->n_failures * sizeof *failures);
    for (size_t i = 0; i < ack->n_failures; i++) {
        failures[i].sequence = ack->failures[i]->sequence;
        (void)item_status_decode(ack->failures[i]->status, &failures[i].status, NULL);
    }
    /* Told first, so that nobody sees the stream drained before its last ack. */
    if (stream->options.on_ack != NULL) {
        stream->options.on_ack(stream->options.context,
                               &(struct souk_stock_ack){
                                   .through_sequence = ack->through_sequence,
                                   .applied = ack->applied,
                                   .duplicates = ack->duplicates,
                                   .superseded = ack->superseded,
                                   .skipped = ack->skipped,
                                   .failures = failures,
                                   .failure_count = ack->n_failures,
                               });
    }
    arena_close(&arena);
    if (ack->through_sequence > atomic_load(&stream->acked)) {
        atomic_store(&stream->acked, ack->through_sequence);
    }
}

static void source_opened(struct source_stream *stream,
                          const Souk__V1__StockStreamOpened *opened)
{
    stream->stopping = false;
    atomic_store(&stream->takes_ids, opened->update_ids);
    if (opened->allow_gaps != stream->open.allow_gaps ||
        opened->manual_checkpoints != stream->open.manual_checkpoints) {
        window_refuse(&stream->window, STATUS_UPGRADE_PENDING,
                      "the node's release has no streams with gaps or manual "
                      "checkpoints; upgrade every node, then "
                      "run souk cluster finalize");
        return;
    }
    if (!stream->greeted) {
        stream->greeted = true;
        stream->last_sequence = opened->last_sequence;
        stream->mark = opened->mark;
        stream->marked_sequence = opened->marked_sequence;
        stream->decided_sequence = opened->decided_sequence;
    } else if (opened->last_sequence < stream->last_sequence) {
        window_refuse(&stream->window, STATUS_SEQUENCE_GAP,
                      "the store has fewer updates than when the stream was opened, as "
                      "after a restore; open a new stream and resend from its position");
        return;
    }
    if (opened->cluster_id[0] != '\0') {
        snprintf(stream->cluster_id, sizeof stream->cluster_id, "%s", opened->cluster_id);
    }
    window_greeted(&stream->window, opened->credit);
}

void source_stream_answer(struct source_stream *stream, struct rpc_stream *rpc,
                          const Souk__V1__StreamStockUpdatesResponse *message)
{
    struct window *window = &stream->window;
    bool known = true;
    switch (message->message_case) {
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_OPENED:
        source_opened(stream, message->opened);
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_ACK:
        source_acked(stream, message->ack);
        while (known && source_sent_pop(stream, false, message->ack->through_sequence)) {
            known = window_answered(window);
        }
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_BARRIER:
        /* Behind a failure that stops the stream, its batch stays unanswered: the server
         * may still reach the barrier before it ends the stream with the reason. */
        known = stream->stopping ||
                (source_sent_pop(stream, true, 0) && window_answered(window));
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_CREDIT:
        window_credit(window, message->credit->credit);
        break;
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE_GO_AWAY:
    case SOUK__V1__STREAM_STOCK_UPDATES_RESPONSE__MESSAGE__NOT_SET:
        break; /* the end of the stream follows, and another one is opened */
    }
    if (!known) {
        rpc_stream_cancel(rpc); /* a broken server */
    }
}

static void source_lost(struct window *window, const struct souk_error *error)
{
    struct source_stream *stream = source_of(window);
    if (stream->options.on_retry != NULL) {
        stream->options.on_retry(stream->options.context, error);
    }
}

/* --- The stream ----------------------------------------------------------------------- */

static void source_greet(struct source_stream *stream, unsigned flags)
{
    const struct souk_stock_stream_options *options = &stream->options;
    souk__v1__stock_stream_open__init(&stream->open);
    stream->open.source_id = stream->source_id;
    stream->open.source_epoch = options->source_epoch;
    stream->open.allow_gaps = (flags & SOUK_STREAM_ALLOW_GAPS) != 0;
    stream->open.manual_checkpoints = (flags & SOUK_STREAM_MANUAL_CHECKPOINTS) != 0;
    stream->open.ack_window = options->ack_window;
    stream->open.on_missing = (Souk__V1__OnMissing)options->on_missing;
    stream->open.error_mode =
        options->stop_on_failure
            ? SOUK__V1__STREAM_ERROR_MODE__STREAM_ERROR_MODE_STOP
            : SOUK__V1__STREAM_ERROR_MODE__STREAM_ERROR_MODE_CONTINUE;
}

void source_stream_ready(struct source_stream *stream)
{
    stream->open.acked_sequence = atomic_load(&stream->acked);
    if (stream->open.acked_sequence > 0 || stream->last_sequence > 0) {
        stream->open.cluster_id = stream->cluster_id;
    }
}

enum souk_code source_stream_open(struct source_stream *stream,
                                  struct souk_client *client,
                                  const struct souk_stock_stream_options *options,
                                  unsigned flags, const struct window_kind *kind,
                                  struct souk_error *out_error)
{
    struct window_kind ours = *kind;
    enum souk_code code;
    size_t size = options->source_id ? strlen(options->source_id) : 0;
    if (size == 0 || size > IDENTIFIER_BYTES_MAX) {
        return error_set(out_error, STATUS_INVALID, "source_id", "1 to %d characters",
                         IDENTIFIER_BYTES_MAX);
    }
    if (flags > (SOUK_STREAM_ALLOW_GAPS | SOUK_STREAM_MANUAL_CHECKPOINTS)) {
        return error_set(out_error, STATUS_INVALID, "flags", "unknown flag");
    }
    if (!client_enter(client)) {
        return error_set(out_error, STATUS_CANCELLED, "", "the client is being closed");
    }
    stream->options = *options;
    memcpy(stream->source_id, options->source_id, size);
    atomic_init(&stream->acked, options->acked_sequence);
    pthread_mutex_init(&stream->mutex, NULL);
    source_greet(stream, flags);
    ours.lost = source_lost;
    window_init(&stream->window, client, &ours,
                options->window ? options->window : WINDOW_MESSAGES_MAX,
                options->outage_max_ms);
    code = window_open(&stream->window, out_error);
    if (code != SOUK_OK) {
        source_stream_close(stream);
        return code;
    }
    stream->next = stream->last_sequence + 1;
    return SOUK_OK;
}

void source_stream_close(struct source_stream *stream)
{
    struct souk_client *client = stream->window.client;
    window_close(&stream->window);
    pthread_mutex_destroy(&stream->mutex);
    client_leave(client);
}

static enum souk_code source_push(struct source_stream *stream,
                                  const ProtobufCMessage *request,
                                  struct source_sent sent, struct souk_error *out_error)
{
    enum souk_code code;
    source_sent_push(stream, sent);
    code = window_send(&stream->window, request, out_error);
    if (code != SOUK_OK) {
        source_sent_unpush(stream);
    }
    return code;
}

enum souk_code source_stream_check(const struct source_stream *stream,
                                   const uint64_t *sequences, size_t count,
                                   struct souk_error *out_error)
{
    if (count == 0 || count > SOUK_BATCH_MAX) {
        return error_set(out_error, STATUS_INVALID, "updates", "1 to %d in one message",
                         SOUK_BATCH_MAX);
    }
    if (sequences != NULL && !stream->open.allow_gaps) {
        return error_set(out_error, STATUS_INVALID, "sequences",
                         "open the stream with SOUK_STREAM_ALLOW_GAPS");
    }
    for (size_t i = 0; sequences != NULL && i < count; i++) {
        if (sequences[i] < (i > 0 ? sequences[i - 1] + 1 : stream->next) ||
            sequences[i] >= INT64_MAX) {
            return error_set(
                out_error, STATUS_INVALID, "sequences",
                "must ascend from above the last one sent, and stay below 2^63");
        }
    }
    return SOUK_OK;
}

enum souk_code source_stream_send(struct source_stream *stream,
                                  const ProtobufCMessage *request,
                                  const uint64_t *sequences, size_t count,
                                  struct souk_error *out_error)
{
    const struct source_sent sent = {
        sequences != NULL ? sequences[count - 1] : stream->next + count - 1, false};
    enum souk_code code = source_push(stream, request, sent, out_error);
    if (code == SOUK_OK) {
        stream->next = sent.last + 1;
    }
    return code;
}

enum souk_code source_stream_barrier(struct source_stream *stream,
                                     const ProtobufCMessage *request,
                                     struct souk_error *out_error)
{
    enum souk_code code =
        source_push(stream, request, (struct source_sent){0, true}, out_error);
    return code == SOUK_OK ? window_drain(&stream->window, out_error) : code;
}

bool source_stream_set_ids(struct source_stream *stream,
                           const struct souk_update_id *update_ids)
{
    const bool taken = atomic_load(&stream->takes_ids);
    stream->update_ids = taken ? update_ids : NULL;
    return taken;
}

size_t source_stream_take_ids(struct source_stream *stream, size_t count,
                              uint64_t out[SOUK_BATCH_MAX])
{
    count = stream->update_ids != NULL && count <= SOUK_BATCH_MAX ? count : 0;
    for (size_t i = 0; i < count; i++) {
        out[i] = stream->update_ids[i].id;
    }
    stream->update_ids = NULL;
    return count;
}
