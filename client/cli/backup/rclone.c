/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/rclone.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shard/base/assert.h"

enum {
    RCLONE_WORDS_MAX = 12,
    RCLONE_EXIT_NO_DIRECTORY = 3,
    RCLONE_EXIT_NO_FILE = 4,
    RCLONE_LOG_TAIL_BYTES = 2048,
    RCLONE_MESSAGE_BYTES = 210, /* of the end, where the cause is */
};

/* Returns an errno, or 0. */
static int rclone_spawn(struct rclone *rclone, const char *const *words, int end,
                        bool writes)
{
    const char *arguments[RCLONE_WORDS_MAX + 2] = {"rclone"};
    posix_spawn_file_actions_t actions;
    for (size_t i = 0; words[i] != NULL; i++) {
        ASSERT(i < RCLONE_WORDS_MAX);
        arguments[i + 1] = words[i];
    }
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, end,
                                     writes ? STDIN_FILENO : STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, writes ? STDOUT_FILENO : STDIN_FILENO,
                                     "/dev/null", O_RDWR, 0);
    posix_spawn_file_actions_adddup2(&actions, rclone->log, STDERR_FILENO);
    /* A backup holds personal data, and rclone creates local files with the mask that it inherits. */
    mode_t mask = umask(S_IRWXG | S_IRWXO);
    int error = posix_spawnp(&rclone->pid, "rclone", &actions, NULL,
                             (char *const *)(uintptr_t)arguments, environ);
    (void)umask(mask);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

static enum status rclone_started(struct rclone *rclone, int error,
                                  struct problem *problem)
{
    if (error == 0) {
        return STATUS_OK;
    }
    if (rclone->pipe != NULL) {
        (void)fclose(rclone->pipe);
    }
    close(rclone->log);
    *rclone = (struct rclone){0};
    return problem_set(problem, STATUS_IO, "",
                       "cannot run rclone: %s; install it and put it on PATH",
                       strerror(error));
}

enum status rclone_start(struct rclone *rclone, const char *const *words, bool writes,
                         struct problem *problem)
{
    int ends[2];
    *rclone =
        (struct rclone){.command = words[0], .log = memfd_create("rclone", MFD_CLOEXEC)};
    int error = rclone->log >= 0 && pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;
    if (error == 0) {
        rclone->pipe = fdopen(ends[writes], writes ? "wb" : "rb");
        ASSERT(rclone->pipe != NULL);
        error = rclone_spawn(rclone, words, ends[!writes], writes);
        close(ends[!writes]);
    }
    return rclone_started(rclone, error, problem);
}

enum status rclone_feed(const char *const *words, FILE *input, struct problem *problem)
{
    /* A descriptor shares its offset with the stream, and closing a stream may move that. */
    const int file = fcntl(fileno(input), F_DUPFD_CLOEXEC, 0);
    (void)fclose(input);
    struct rclone rclone = {.command = words[0],
                            .log = memfd_create("rclone", MFD_CLOEXEC)};
    const int error = file >= 0 && rclone.log >= 0 && lseek(file, 0, SEEK_SET) == 0
                          ? rclone_spawn(&rclone, words, file, true)
                          : errno;
    close(file);
    TRY(rclone_started(&rclone, error, problem));
    return rclone_finish(&rclone, problem);
}

/* Removes each `label` and the value after it. */
static void rclone_drop_values(char *message, const char *label)
{
    for (char *found; (found = strstr(message, label)) != NULL;) {
        const char *rest = found + strlen(label);
        rest += strcspn(rest, ", ");
        memmove(found, rest, strlen(rest) + 1);
    }
}

static char *rclone_read_log(int log, off_t offset,
                             char text[static RCLONE_LOG_TAIL_BYTES + 1])
{
    ssize_t size = pread(log, text, RCLONE_LOG_TAIL_BYTES, offset > 0 ? offset : 0);
    while (size > 0 && text[size - 1] == '\n') {
        size--;
    }
    text[size > 0 ? size : 0] = '\0';
    return text;
}

/* The first error has the cause, and the last line may only count errors. A record begins with a date, and
 * further lines of it do not. */
static const char *rclone_cause(int log, char text[static RCLONE_LOG_TAIL_BYTES + 1])
{
    static const char *const ids[] = {
        ", request id: ", ", host id: ", ", RequestID: ", ", HostID: "};
    char *message = strstr(rclone_read_log(log, 0, text), "ERROR : ");
    if (message != NULL) {
        message += strlen("ERROR : ");
        message += strspn(message, ": ");
    } else {
        rclone_read_log(log, lseek(log, 0, SEEK_END) - RCLONE_LOG_TAIL_BYTES, text);
        char *line = strrchr(text, '\n');
        message = strstr(text, "Failed to ");
        message = message != NULL ? message : line != NULL ? line + 1 : text;
    }
    for (char *c = message; *c != '\0'; c++) {
        if (*c == '\n' && c[1] >= '0' && c[1] <= '9') {
            *c = '\0';
            break;
        }
        if (*c < ' ' || *c > '~') {
            *c = *c == '\n' || *c == '\t' ? ' ' : '?';
        }
    }
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        rclone_drop_values(message, ids[i]);
    }
    size_t length = strlen(message);
    return length > RCLONE_MESSAGE_BYTES ? message + length - RCLONE_MESSAGE_BYTES
                                         : message;
}

enum status rclone_finish(struct rclone *rclone, struct problem *problem)
{
    char log[RCLONE_LOG_TAIL_BYTES + 1];
    enum status status = STATUS_OK;
    int ended = -1;
    bool flushed = rclone->pipe == NULL || fclose(rclone->pipe) == 0;
    while (waitpid(rclone->pid, &ended, 0) < 0 && errno == EINTR) {
    }
    int code = WIFEXITED(ended) ? WEXITSTATUS(ended) : 128 + WTERMSIG(ended);
    if (code != 0 || !flushed) {
        status =
            problem_set(problem,
                        code == RCLONE_EXIT_NO_DIRECTORY || code == RCLONE_EXIT_NO_FILE
                            ? STATUS_NOT_FOUND
                            : STATUS_IO,
                        "", "rclone %s ended with %d: %s", rclone->command, code,
                        rclone_cause(rclone->log, log));
    }
    close(rclone->log);
    *rclone = (struct rclone){0};
    return status;
}

void rclone_abort(struct rclone *rclone)
{
    struct problem ignored;
    if (rclone->pid != 0) {
        (void)kill(rclone->pid, SIGTERM); /* it cancels a multipart upload */
        enum status status = rclone_finish(rclone, &ignored);
        (void)status;
    }
}
