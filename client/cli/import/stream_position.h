/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The position of a source whose records are applied by calls that cannot say where to resume. A stock source of the
 * same name, which gets no updates, keeps it.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_STREAM_POSITION_H
#define SOUK_CLIENT_CLI_IMPORT_STREAM_POSITION_H

#include "client/cli/import/stream_kind.h"

struct stream_position {
    struct souk_stock_stream *stream; /* the owner closes it */
    bool claimed;                     /* since the last barrier */
};

enum souk_code stream_position_open(struct stream_position *position,
                                    const struct stream_start *start, uint64_t *out_last,
                                    struct souk_error *out_error);
/* Precedes each batch. A store that is restored meanwhile refuses this claim, and so the checkpoint of records that
 * it lacks. */
enum souk_code stream_position_claim(struct stream_position *position, uint64_t sequence,
                                     struct souk_error *out_error);

/* Members of a stream_kind whose stream begins with its position. */
enum souk_code stream_position_skip(void *stream, uint64_t through,
                                    struct souk_error *out_error);
enum souk_code stream_position_barrier(void *stream, uint64_t mark,
                                       struct souk_error *out_error);
uint64_t stream_position_mark(const void *stream, uint64_t *out_sequence);
enum souk_code stream_position_status(void *stream, struct souk_error *out_error);

#endif
