/* SPDX-License-Identifier: Apache-2.0 */
/* One run of the rclone program, from PATH and without a shell. It inherits the environment. */
#ifndef SOUK_CLIENT_CLI_BACKUP_RCLONE_H
#define SOUK_CLIENT_CLI_BACKUP_RCLONE_H

#include <stdio.h>
#include <sys/types.h>

#include "shard/base/status.h"

struct rclone {
    pid_t pid; /* 0: not running */
    FILE *pipe;
    int log; /* its standard error */
    const char *command;
};

/* `words` are its arguments, and end with NULL. `pipe` is its standard input if `writes`, else its
 * output. IO. */
MUST_USE enum status rclone_start(struct rclone *rclone, const char *const *words,
                                  bool writes, struct problem *problem);
/* Runs it to its end, with the whole of that regular file as its input. Closes the file. */
MUST_USE enum status rclone_feed(const char *const *words, FILE *input,
                                 struct problem *problem);
/* Closes the pipe and waits. NOT_FOUND or IO, with the cause that rclone logged. */
MUST_USE enum status rclone_finish(struct rclone *rclone, struct problem *problem);
/* Ends it before it can take the closed pipe for the end of its input. */
void rclone_abort(struct rclone *rclone);

#endif
