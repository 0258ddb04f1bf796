/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What commands share that send a file's rows and get an answer for each: every answer is a
 * line as it comes (with -o json all of them at the end), and the end counts them.
 */
#ifndef SOUK_CLIENT_CLI_MANY_H
#define SOUK_CLIENT_CLI_MANY_H

#include <pthread.h>

#include "client/cli/commands/watch_view.h"
#include "client/cli/core/progress.h"
#include "client/cli/import/row_file.h"

struct many {
    struct watch_view view; /* `cli`, `title` and `line` are set before many_open */
    const char *path;
    struct file_reader *reader;
    const char *done_word; /* "held": what becomes of a row that is not refused */
    pthread_mutex_t mutex; /* of all below; answers may come on the library's thread */
    uint64_t rows;         /* sent, or refused before */
    uint64_t done;
    uint64_t replayed; /* of `done`: had been before */
    uint64_t refused;
    struct progress progress;
    uint64_t start_us;
};

/* False: said what is wrong. To be closed in any case. */
bool many_open(struct many *many, const struct schema *schema);
void many_close(struct many *many);
/* Writes out the answers so far; on any thread. */
void many_flush(struct many *many);

/* A row's answer; `answer` (taken) has what there is to say of it, if it was not refused. */
void many_answered(struct many *many, uint64_t row, const struct souk_item_status *status,
                   bool replayed, json_t *answer);
/* A row that is wrong as it stands. */
void many_bad(struct many *many, uint64_t row, const char *reason);
/* Everything was answered, or will not be. `read` is how row_file_read ended, and cli->error
 * what ended the calls. */
enum command_exit many_end(struct many *many, enum status read,
                           const struct problem *problem);

/* A row's request_id and request_time, as cli_request_options has them of its options. */
bool many_request(struct row *row, const char **out_id, int64_t *out_time_ms);

/* Why an answer is a refusal, or "". */
const char *many_refusal(const json_t *answer);

#endif
