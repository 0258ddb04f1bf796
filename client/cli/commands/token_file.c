/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/token_file.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/file_replace.h"
#include "client/cli/core/progress.h"

enum {
    TOKEN_BYTES_MAX = 64 * 1024,
    PAUSE_FACTOR = 9,
    PAUSE_MAX_US = 1000 * 1000,
};

/* A token is URL-safe base64, in parts that dots separate. */
static bool token_has(int byte)
{
    return isalnum(byte) || (byte != 0 && strchr("-_.", byte) != NULL);
}

static enum status token_read(FILE *in, const char *path, struct buffer *token,
                              struct problem *problem)
{
    int byte = getc(in);
    for (; byte != EOF && token_has(byte) && token->size < TOKEN_BYTES_MAX;
         byte = getc(in)) {
        buffer_append(token, &(char){(char)byte}, 1);
    }
    while (byte == '\r' || byte == '\n') {
        byte = getc(in);
    }
    if (ferror(in)) {
        return problem_set(problem, STATUS_IO, "", "%s: %s", path, strerror(errno));
    }
    if (token->size > 0) {
        buffer_append(token, "", 1);
    }
    return byte == EOF
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "",
                             "%s has something other than a token; name another file",
                             path);
}

enum status token_file_open(struct token_file *file, const char *path,
                            struct buffer *out_token, struct problem *problem)
{
    if (path[0] == '\0' || !file_replace_target(path, file->path)) {
        return problem_set(problem, STATUS_INVALID, "", "'%s' is not a regular file",
                           path);
    }
    FILE *in = fopen(file->path, "re");
    if (in == NULL && errno != ENOENT) {
        return problem_set(problem, STATUS_IO, "", "%s: %s", path, strerror(errno));
    }
    if (in != NULL) {
        enum status status = token_read(in, path, out_token, problem);
        (void)fclose(in);
        TRY(status);
    }
    return file_replace(
        file->path, out_token->size > 0 ? (const char *)out_token->data : "", problem);
}

enum status token_file_save(struct token_file *file, const char *token, bool last,
                            struct problem *problem)
{
    uint64_t start_us = progress_now_us();
    if (file->path[0] == '\0' || (!last && start_us < file->due_us)) {
        return STATUS_OK;
    }
    /* A pipe or a terminal cannot be synced. */
    if (fdatasync(STDOUT_FILENO) != 0 && errno != EINVAL && errno != EROFS) {
        return problem_set(problem, STATUS_IO, "", "standard output: %s",
                           strerror(errno));
    }
    TRY(file_replace(file->path, token, problem));
    uint64_t end_us = progress_now_us(), pause_us = PAUSE_FACTOR * (end_us - start_us);
    file->due_us = end_us + (pause_us < PAUSE_MAX_US ? pause_us : PAUSE_MAX_US);
    return STATUS_OK;
}
