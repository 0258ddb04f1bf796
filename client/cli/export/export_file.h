/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file that is written page by page, and gone on with after whatever ended it.
 *
 *     FILE.part        the rows so far
 *     FILE.part.json   how far they are whole, and where the list goes on
 *     FILE             only when it is complete, with FILE.stamp.json beside it: which
 *                      states of which shards the rows were read from
 *
 * The note is written behind the rows that it counts, so rows it does not count are cut off
 * when the file is gone on with. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_EXPORT_FILE_H
#define SOUK_CLIENT_CLI_EXPORT_FILE_H

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "client/include/souk/common.h"
#include "shard/base/status.h"

enum {
    EXPORT_TOKEN_BYTES = 1024,
    EXPORT_SAVE_US = 1000000, /* between two notes */
};

struct export_file {
    FILE *out;
    const char *name;    /* as the caller gave it; borrowed */
    char path[PATH_MAX]; /* "" for standard output, a pipe, a device: not gone on with */
    json_t *what;   /* kind, format, filters: a file of something else is no beginning */
    json_t *stamps; /* per shard: the first and the last state read */
    uint64_t rows;
    char token[EXPORT_TOKEN_BYTES]; /* of the next page; "" at the beginning */
    bool ended;                     /* there is no next page */
    char begun[32];                 /* when */
    uint64_t saved_us;
    bool resumed;
};

/* Opens the file, or goes on with what is there of `what` (taken) unless `anew`. `path` NULL
 * is standard output. IO, with a sentence. */
MUST_USE enum status export_file_open(struct export_file *file, const char *path,
                                      json_t *what, bool anew, struct problem *problem);
/* A page is written: counts it, and notes it now and then. An empty token ends the list. */
MUST_USE enum status export_file_page(struct export_file *file, uint64_t rows,
                                      const struct souk_stamp *stamps, size_t stamp_count,
                                      const char *next_token, struct problem *problem);
/* Notes how far it came, for the next run. */
MUST_USE enum status export_file_save(struct export_file *file, struct problem *problem);
/* The file is whole. */
MUST_USE enum status export_file_complete(struct export_file *file,
                                          struct problem *problem);
/* What is told of it, and stands beside it. */
json_t *export_file_summary(const struct export_file *file);
void export_file_close(struct export_file *file);

#endif
