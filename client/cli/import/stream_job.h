/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What `souk stock stream` and `souk sku stream` share: a file, or what comes in, as the stream
 * of one source. The number of a row is its sequence, so the server knows which rows it has;
 * the same command goes on where another one stopped. With each row that is taken goes a hash
 * of all rows so far, which the server keeps: another file under the name of the same source
 * is noticed before anything of it is passed over.
 */
#ifndef SOUK_CLIENT_CLI_STREAM_JOB_H
#define SOUK_CLIENT_CLI_STREAM_JOB_H

#include "client/cli/core/cli.h"
#include "client/cli/reader/row.h"
#include "shard/base/arena.h"

/* What the rows are. `rows` is the kind's own. */
struct stream_kind {
    size_t update_size; /* one that is all 0 is refused by the server */
    size_t mark_at;     /* where in it its mark lies */
    /* False: the row is bad. */
    bool (*convert)(void *rows, struct row *row, void *out_update);
    enum souk_code (*open)(void *rows, struct souk_client *client,
                           const struct souk_stock_stream_options *options,
                           void **out_stream, uint64_t *out_last,
                           struct souk_error *out_error);
    enum souk_code (*send)(void *stream, const void *updates, size_t count,
                           struct souk_error *out_error);
    enum souk_code (*barrier)(void *stream, uint64_t mark, struct souk_error *out_error);
    uint64_t (*mark)(const void *stream, uint64_t *out_sequence);
    enum souk_code (*status)(void *stream, struct souk_error *out_error);
    void (*close)(void *stream);
};

/* The whole command: its options, the stream, what came of it. */
enum command_exit stream_job(struct cli *cli, const struct schema *schema,
                             const struct stream_kind *kind, void *rows);

#endif
