/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/stream_position.h"

enum souk_code stream_position_open(struct stream_position *position,
                                    const struct stream_start *start, uint64_t *out_last,
                                    struct souk_error *out_error)
{
    struct souk_stock_stream_options silent = *start->options;
    silent.on_ack = NULL;
    return souk_stock_stream_open_flags(start->client, &silent, start->flags,
                                        &position->stream, out_last, out_error);
}

enum souk_code stream_position_claim(struct stream_position *position, uint64_t sequence,
                                     struct souk_error *out_error)
{
    if (!position->claimed &&
        (souk_stock_stream_skip(position->stream, sequence, out_error) != SOUK_OK ||
         souk_stock_stream_drain(position->stream, out_error) != SOUK_OK)) {
        return out_error->code;
    }
    position->claimed = true;
    return SOUK_OK;
}

enum souk_code stream_position_skip(void *stream, uint64_t through,
                                    struct souk_error *out_error)
{
    const struct stream_position *position = stream;
    return souk_stock_stream_skip(position->stream, through, out_error);
}

enum souk_code stream_position_barrier(void *stream, uint64_t mark,
                                       struct souk_error *out_error)
{
    struct stream_position *position = stream;
    position->claimed = false;
    return souk_stock_stream_barrier(position->stream, mark, out_error);
}

uint64_t stream_position_mark(const void *stream, uint64_t *out_sequence)
{
    const struct stream_position *position = stream;
    return souk_stock_stream_mark(position->stream, out_sequence);
}

enum souk_code stream_position_status(void *stream, struct souk_error *out_error)
{
    const struct stream_position *position = stream;
    return souk_stock_stream_status(position->stream, out_error);
}
