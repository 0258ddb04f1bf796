/* SPDX-License-Identifier: Apache-2.0 */
/* Rows as the events of a source. They are lines of an import, which applies each once. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/import/import_person.h"
#include "client/cli/import/stream_position.h"
#include "shard/base/feature_level.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

struct event_stream {
    struct stream_position position;
    struct souk_stock_stream_options options;
    struct souk_import *import;
};

static void events_describe(struct schema *out_schema, struct import_rules *out_rules)
{
    *out_schema = *import_schema(IMPORT_EVENTS);
    *out_rules = (struct import_rules){.kind = IMPORT_EVENTS,
                                       .feature_level = FEATURE_LEVEL_NEWEST};
}

static bool events_convert(struct import_rules *rules, struct row *row, void *out_update)
{
    struct souk_import_row record;
    if (!import_record_convert(rules, row, &record) || !import_event_ids(row, &record)) {
        return false;
    }
    *(struct souk_import_full_event *)out_update = record.record.full_event;
    return true;
}

static void events_acked(void *context, const struct souk_import_ack *ack)
{
    const struct event_stream *stream = context;
    struct souk_stock_failure *failures =
        memory_alloc((ack->failure_count + 1) * sizeof *failures);
    for (size_t i = 0; i < ack->failure_count; i++) {
        failures[i] =
            (struct souk_stock_failure){ack->failures[i].line, ack->failures[i].status};
    }
    stream->options.on_ack(stream->options.context,
                           &(struct souk_stock_ack){.through_sequence = ack->through_line,
                                                    .applied = ack->applied,
                                                    .duplicates = ack->duplicates,
                                                    .failures = failures,
                                                    .failure_count = ack->failure_count});
    free(failures);
}

static void events_close(void *context)
{
    struct event_stream *stream = context;
    if (stream != NULL) {
        souk_import_close(stream->import);
        souk_stock_stream_close(stream->position.stream);
        free(stream);
    }
}

static enum souk_code events_open(const struct stream_start *start, void **out_stream,
                                  uint64_t *out_last, struct souk_error *out_error)
{
    struct event_stream *stream = memory_zalloc(sizeof *stream);
    const struct souk_stock_stream_options *options = start->options;
    /* Shards remember this id, so how it is made must never change. */
    struct hash128 source =
        hash128(slice_from_string(options->source_id), options->source_epoch);
    char import_id[48];
    (void)snprintf(import_id, sizeof import_id, "source:%016" PRIx64 "%016" PRIx64,
                   source.high, source.low);
    stream->options = *options;
    enum souk_code code =
        stream_position_open(&stream->position, start, out_last, out_error);
    if (code == SOUK_OK) {
        code = souk_import_open(
            start->client,
            &(struct souk_import_options){.import_id = import_id,
                                          .on_ack = events_acked,
                                          .context = stream,
                                          .outage_max_ms = options->outage_max_ms},
            &stream->import, out_error);
    }
    if (code != SOUK_OK) {
        events_close(stream);
        stream = NULL;
    }
    *out_stream = stream;
    return code;
}

static enum souk_code events_send(void *context, const void *updates,
                                  const uint64_t *sequences, size_t count,
                                  struct souk_error *out_error)
{
    struct event_stream *stream = context;
    const struct souk_import_full_event *events = updates;
    if (stream_position_claim(&stream->position, sequences[0], out_error) != SOUK_OK) {
        return out_error->code;
    }
    struct souk_import_row *rows = memory_alloc(count * sizeof *rows);
    for (size_t i = 0; i < count; i++) {
        rows[i] = (struct souk_import_row){.line = sequences[i],
                                           .kind = SOUK_IMPORT_FULL_EVENT,
                                           .record.full_event = events[i]};
    }
    enum souk_code code = souk_import_send(stream->import, rows, count, out_error);
    free(rows);
    return code;
}

static enum souk_code events_drain(void *context, struct souk_error *out_error)
{
    const struct event_stream *stream = context;
    return souk_import_drain(stream->import, out_error);
}

static enum souk_code events_skip(void *context, uint64_t through,
                                  struct souk_error *out_error)
{
    enum souk_code code = events_drain(context, out_error);
    return code != SOUK_OK ? code : stream_position_skip(context, through, out_error);
}

const struct stream_kind stream_events = {
    .update_size = sizeof(struct souk_import_full_event),
    .describe = events_describe,
    .convert = events_convert,
    .open = events_open,
    .send = events_send,
    .skip = events_skip,
    .drain = events_drain,
    .barrier = stream_position_barrier,
    .mark = stream_position_mark,
    .status = stream_position_status,
    .close = events_close,
};
