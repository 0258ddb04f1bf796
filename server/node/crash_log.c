/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/crash_log.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/base/hash.h"

enum {
    LINE_BYTES_MAX = 256,
    TAIL_LINES = 256, /* that are compared with each other */
};

static const int crash_signals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};
static struct sigaction earlier_actions[NSIG];
static char log_path[PATH_MAX]; /* empty: none */
static uint64_t executable;

/* Another build may have the fix, even under the same version. */
static uint64_t executable_identity(void)
{
    struct stat file;
    return stat("/proc/self/exe", &file) == 0
               ? hash_mix(hash_mix((uint64_t)file.st_size) ^ (uint64_t)file.st_mtime)
               : 0;
}

/* printf is not safe in a signal handler. */
static char *put_number(char *end, const char *before, uint64_t number)
{
    uint64_t power = 1;
    end = stpcpy(end, before);
    while (number / power >= 10) {
        power *= 10;
    }
    for (; power > 0; power /= 10) {
        *end++ = (char)('0' + number / power % 10);
    }
    return end;
}

static void write_line(int descriptor, char *line, char *end)
{
    *end++ = '\n';
    if (write(descriptor, line, (size_t)(end - line)) > 0) {
        (void)fsync(descriptor);
    }
}

static void crash_record(struct applying entry)
{
    char line[LINE_BYTES_MAX];
    int descriptor = open(log_path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    char *end = put_number(put_number(line, "", executable), " ", entry.shard_id);
    if (descriptor >= 0) {
        write_line(descriptor, line,
                   put_number(put_number(end, " ", entry.replica_id), " ", entry.index));
        (void)close(descriptor);
    }
    end = put_number(line, "soukd: crashed while applying a log entry: shard ",
                     entry.shard_id);
    end = stpcpy(put_number(end, ", index ", entry.index),
                 "; see docs/operations.md#a-crash-in-apply");
    write_line(STDERR_FILENO, line, end);
}

static void crash_handle(int number)
{
    const struct applying entry = replica_applying();
    if (entry.index != 0) {
        crash_record(entry);
    }
    (void)sigaction(number, &earlier_actions[number], NULL);
    (void)raise(number);
}

void crash_log_watch(const char *dir)
{
    const struct sigaction action = {.sa_handler = crash_handle, .sa_flags = SA_ONSTACK};
    static bool installed;
    executable = executable_identity();
    if (dir != NULL) {
        (void)snprintf(log_path, sizeof log_path, "%s/" CRASH_LOG_NAME, dir);
    }
    for (size_t i = 0; !installed && i < sizeof crash_signals / sizeof *crash_signals;
         i++) {
        (void)sigaction(crash_signals[i], &action, &earlier_actions[crash_signals[i]]);
    }
    installed = true;
}

static bool is_among(const struct applying *entry, const struct applying *entries,
                     size_t count)
{
    while (count > 0 && memcmp(&entries[count - 1], entry, sizeof *entry) != 0) {
        count--;
    }
    return count > 0;
}

size_t crash_log_read(const char *dir, struct applying out[static CRASH_LOG_ENTRIES_MAX])
{
    char path[PATH_MAX], line[LINE_BYTES_MAX];
    struct applying tail[TAIL_LINES] = {0};
    const uint64_t own = executable_identity();
    size_t count = 0, lines = 0;
    (void)snprintf(path, sizeof path, "%s/" CRASH_LOG_NAME, dir);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return 0;
    }
    while (count < CRASH_LOG_ENTRIES_MAX && fgets(line, sizeof line, file) != NULL) {
        char *next = line;
        struct applying entry;
        uint64_t writer = strtoull(next, &next, 10);
        entry.shard_id = strtoull(next, &next, 10);
        entry.replica_id = strtoull(next, &next, 10);
        entry.index = strtoull(next, &next, 10);
        if (writer != own || entry.index == 0 || *next != '\n') {
            continue;
        }
        if (is_among(&entry, tail, TAIL_LINES) && !is_among(&entry, out, count)) {
            out[count++] = entry;
        }
        tail[lines++ % TAIL_LINES] = entry;
    }
    (void)fclose(file);
    return count;
}
