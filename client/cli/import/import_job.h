/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The way of rows into the cluster that all imports share: batches, the stream, counting
 * what came of them, rejects, progress. Rows are copied when added, so a caller may reuse
 * its memory at once. Main thread, but for the callbacks of the stream.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_JOB_H
#define SOUK_CLIENT_CLI_IMPORT_JOB_H

#include <signal.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/progress.h"
#include "client/cli/formats/source.h"
#include "client/cli/import/rejects.h"
#include "client/cli/import/stream_text.h"
#include "client/cli/reader/file_reader.h"
#include "shard/base/arena.h"

enum {
    IMPORT_BATCH_DEFAULT = 750,
    IMPORT_PASSES_MAX = 8,
    IMPORT_SKIPS_MAX = 16,
    IMPORT_AGAIN_NAME_MAX = 32,
    IMPORT_AGAIN_BYTES = 48,
    IMPORT_MESSAGE_BYTES_MAX = 2 * 1024 * 1024, /* strings of one batch */
    IMPORT_DROPPED_BYTES_MAX = 64 * 1024,
};

/* Why a line with nothing in it is no row. */
#define IMPORT_SKIP_EMPTY READER_SKIP_EMPTY
/* The row is sent as part of another. */
#define IMPORT_SKIP_ADDED "added to a later row"

struct import_pass {
    const char *name; /* "events" */
    uint64_t total;   /* rows it is to have, about */
    uint64_t rows;
    uint64_t applied;
    uint64_t duplicates;
    uint64_t erased; /* these two as in ImportAck */
    uint64_t consent_granted;
    uint64_t refused;
    uint64_t bad; /* refused unsent, so not among `rows` */
    bool derived; /* rows that the file implies, not its own */
};

struct import_job {
    struct cli *cli;
    const char *path;
    char digest[SOURCE_DIGEST_TEXT_BYTES + 1];
    int64_t batch;
    int64_t outage_ms;
    struct file_reader *reader; /* NULL for the data sets that are no tables */
    struct warnings warnings;
    json_t *extra; /* further members of the summary */
    struct rejects rejects;
    const char *rejects_error; /* why its file cannot be made, NULL */
    struct progress progress;
    uint64_t start_us;

    struct {
        const char *reason; /* literal */
        uint64_t count;
    } skips[IMPORT_SKIPS_MAX];
    size_t skip_count;

    struct souk_import *stream;
    char cluster_id[SOUK_IMPORT_CLUSTER_ID_BYTES]; /* that the earlier streams went to */
    struct souk_import_row rows[SOUK_BATCH_MAX];
    size_t row_count;
    struct arena arena; /* of the rows */

    char again[IMPORT_AGAIN_BYTES];
    const char *prefix;  /* of the passes' names in import ids; NULL: none */
    uint64_t variant;    /* in import ids: another reading of the same file; 0: none */
    unsigned line_shift; /* rows are numbered line << line_shift plus something */

    const char *outage_told; /* callback thread */
    bool continued;          /* import_job_resume follows the next import_job_end */
    bool derived;            /* of the passes that begin now */
    uint64_t bad;            /* rows of the file that were not even sent */

    pthread_t watcher; /* waits for Ctrl-C */
    bool watched;
    sigset_t old_signals;

    pthread_mutex_t mutex; /* the passes: callbacks count into the last one */
    struct import_pass passes[IMPORT_PASSES_MAX];
    size_t pass_count;
    struct import_pass
        own;           /* the records of derived passes that count as rows of the file */
    bool counting_own; /* the records in flight are such records */
    struct stream_texts
        texts; /* of unacknowledged rows, each after its number; under `mutex` */
    json_t *refused_sums; /* by line: refused records of several rows; under `mutex` */
    struct buffer text;
    size_t text_bytes; /* of the batch at hand */
};

/*
 * Reads the options; false: said what is wrong. Before the client is opened: from here to
 * the close, Ctrl-C says how far the import came and how it goes on, and ends with 130; the
 * threads of the client are to inherit that.
 */
bool import_job_init(struct import_job *job, struct cli *cli, const char *path);
void import_job_close(struct import_job *job);

/* Rows of one kind, in the order of their lines. False: cli->error says why. */
bool import_job_begin(struct import_job *job, const char *pass, uint64_t total);
bool import_job_add(struct import_job *job, const struct souk_import_row *row);
bool import_job_end(struct import_job *job);
/* In a derived pass, sets whether the next records count as rows of the file. An acknowledgement
 * has only sums, so a change waits for the records in flight. False: cli->error says why. */
bool import_job_count_as_rows(struct import_job *job, bool as_rows);
/* import_job_add for a row of the reader, whose text goes to the rejects if it is refused. */
bool import_job_add_row(struct import_job *job, const struct souk_import_row *record,
                        const struct table_row *source);
/* For a row that was converted in `arena` and not added. */
bool import_job_drop(struct import_job *job);
/* After import_job_end: continues that pass under the id of another `variant`. */
bool import_job_resume(struct import_job *job);
/* Reports how a pass of the reader failed, if it did, after so many rows; the exit code. */
enum command_exit import_job_read(struct import_job *job, enum status status,
                                  uint64_t rows, const struct problem *problem);
/* What import_job_begin or _add or _end could not do, said; the exit code. */
enum command_exit import_job_failed(struct import_job *job);

/* A row of the file that is not to be brought in, by plan. */
void import_job_skip(struct import_job *job, const char *reason);
/* A row that is wrong. */
void import_job_reject(struct import_job *job, uint64_t line, const char *reason,
                       const char *message);
void import_job_reject_row(struct import_job *job, const struct row *row,
                           const char *reason);
/* After sending: rejects the row, with its text, if the record that was sent for it under `line` was refused. */
void import_job_reject_part(struct import_job *job, const struct row *row, uint64_t line);
/*
 * Says and shows what came of it all; the exit code. The rows of the file are those
 * applied, known before, refused and skipped.
 */
enum command_exit import_job_report(struct import_job *job);

/* Strings of the row being added, until it is sent. */
const char *import_job_text(struct import_job *job, const char *text);

/* Asks the cluster. False: `error` says why not. */
bool import_feature_level(struct souk_client *client, int64_t outage_ms,
                          uint32_t *out_level, struct souk_error *error);

/* The importers: each reads the file at least twice, first to know it whole. */
enum command_exit import_retail(struct import_job *job);
enum command_exit import_souk(struct import_job *job, const char *kind);
enum command_exit import_sets(struct import_job *job, const char *kind);

#endif
