/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the resume token of a watch in a file, never ahead of what standard output has on disk. */
#ifndef SOUK_CLIENT_CLI_TOKEN_FILE_H
#define SOUK_CLIENT_CLI_TOKEN_FILE_H

#include <limits.h>
#include <stdint.h>

#include "shard/base/buffer.h"
#include "shard/base/status.h"

struct token_file {
    char path[PATH_MAX]; /* "": there is none */
    uint64_t due_us;     /* of the next save */
};

/* Reads the stored token into `out_token`, as a string, if there is one. It also tries a write, so
 * that a watch fails before it prints anything. IO, INVALID. */
MUST_USE enum status token_file_open(struct token_file *file, const char *path,
                                     struct buffer *out_token, struct problem *problem);
/* Standard output has been flushed. Unless `last`, saves are skipped so that they take at most a
 * tenth of the time. IO. */
MUST_USE enum status token_file_save(struct token_file *file, const char *token,
                                     bool last, struct problem *problem);

#endif
