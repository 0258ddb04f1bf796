/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Refused rows, kept as CSV (line,reason,message, and behind them what the row itself held, if
 * that is known) in the order of lines. They are collected in a file beside the one asked for, which takes its place at the end when
 * there were any: an older file stays until then. Any thread between open and close.
 */
#ifndef SOUK_CLIENT_CLI_REJECTS_H
#define SOUK_CLIENT_CLI_REJECTS_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum {
    REJECTS_PATH_BYTES = 4096,
    REJECTS_TOLD_MAX = 5, /* the first few are also said on stderr */
    /* So many are kept and sorted; of more, each such portion is sorted by itself. */
    REJECTS_SORTED_MAX = 100000,
};

struct reject;

struct rejects {
    char path[REJECTS_PATH_BYTES];
    char part[REJECTS_PATH_BYTES + 8]; /* collects; empty: straight into `path` */
    const char *source;                /* what is read; borrowed */
    bool older;                        /* `path` holds refused rows of an earlier run */
    pthread_mutex_t mutex;
    FILE *file;
    bool begun;    /* its first line is written */
    char *columns; /* of the rows themselves; NULL: they are not written */
    struct reject *kept;
    size_t kept_count, kept_capacity;
    uint64_t count;
    int failed; /* errno of a write that failed, 0 */
};

/* `path` may be NULL: `source` with ".rejects.csv". Touches no file. */
void rejects_init(struct rejects *rejects, const char *path, const char *source);
/* Before anything is sent: NULL, or why the file cannot be made, lasting until the next
 * call of this thread. */
const char *rejects_open(struct rejects *rejects);
/* From here on rows come with their own text, of these columns (CSV). Before the first. */
void rejects_columns(struct rejects *rejects, const char *columns);
/* `row`: its own text, or NULL. */
uint64_t rejects_add(struct rejects *rejects, uint64_t line, const char *reason,
                     const char *message, const char *row);
/* Takes back the rows for whose line `outdated` is true, unless they are written already, and
 * returns their number. */
size_t rejects_retract(struct rejects *rejects,
                       bool (*outdated)(const void *context, uint64_t line),
                       const void *context);
/*
 * Writes what is kept. `whole`: the file was read to its end, so that without a refused
 * row an older file of rejects is no longer true and goes. 0, or the errno of what went
 * wrong with the file. Once more is harmless.
 */
int rejects_close(struct rejects *rejects, bool whole);

/* Gives the reject whose number rejects_add returned its text. Returns false if it is written already. */
bool rejects_set_row(struct rejects *rejects, uint64_t number, const char *row);

#endif
