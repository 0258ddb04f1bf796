/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/rejects.h"

#include <csv.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/base/memory.h"

struct reject {
    uint64_t line;
    uint64_t number; /* keeps equal lines in the order they came */
    char *reason;
    char *message;
    char *row; /* NULL: not known */
};

static const char rejects_header[] = "line,reason,message";

void rejects_init(struct rejects *rejects, const char *path, const char *source)
{
    memset(rejects, 0, sizeof *rejects);
    pthread_mutex_init(&rejects->mutex, NULL);
    rejects->source = source;
    snprintf(rejects->path, sizeof rejects->path, "%s%s", path ? path : source,
             path ? "" : ".rejects.csv");
}

/* Whether the first line of a file is that of refused rows; an empty one is nobody's. */
static bool rejects_written_here(const char *path, bool *out_empty)
{
    char first[sizeof rejects_header + 1] = ""; /* and what stands behind it */
    FILE *file = fopen(path, "re");
    size_t size = file != NULL ? fread(first, 1, sizeof first - 1, file) : 0;
    *out_empty = file != NULL && size == 0;
    if (file != NULL) {
        fclose(file);
    }
    return strncmp(first, rejects_header, sizeof rejects_header - 1) == 0 &&
           strchr("\n,", first[sizeof rejects_header - 1]) != NULL;
}

/* NULL, or why this file must stay as it is. `out_older`: it holds refused rows. */
static const char *rejects_taken(const struct rejects *rejects, const char *path,
                                 bool *out_older)
{
    struct stat there, source;
    bool empty = false;
    *out_older = false;
    if (stat(path, &there) != 0) {
        return errno == ENOENT ? NULL : strerror(errno);
    }
    if (stat(rejects->source, &source) == 0 && source.st_dev == there.st_dev &&
        source.st_ino == there.st_ino) {
        return "this is the file that is read";
    }
    if (!S_ISREG(there.st_mode)) {
        return S_ISDIR(there.st_mode) ? strerror(EISDIR) : NULL;
    }
    *out_older = rejects_written_here(path, &empty);
    return *out_older || empty ? NULL : "there is a file, and not one of refused rows";
}

/* A rename would take the place of the link itself. */
static void rejects_follow_link(struct rejects *rejects)
{
    struct stat there;
    char target[PATH_MAX];
    if (lstat(rejects->path, &there) == 0 && S_ISLNK(there.st_mode) &&
        realpath(rejects->path, target) != NULL) {
        snprintf(rejects->path, sizeof rejects->path, "%s", target);
    }
}

const char *rejects_open(struct rejects *rejects)
{
    struct stat there;
    bool part_older;
    const char *taken = rejects_taken(rejects, rejects->path, &rejects->older);
    if (taken != NULL) {
        return taken;
    }
    rejects_follow_link(rejects);
    if (lstat(rejects->path, &there) != 0 || S_ISREG(there.st_mode)) {
        snprintf(rejects->part, sizeof rejects->part, "%s.part", rejects->path);
        taken = rejects_taken(rejects, rejects->part, &part_older);
        if (taken != NULL) {
            return taken;
        }
    }
    rejects->file = fopen(rejects->part[0] ? rejects->part : rejects->path, "we");
    if (rejects->file == NULL) {
        return strerror(errno);
    }
    return NULL;
}

void rejects_columns(struct rejects *rejects, const char *columns)
{
    free(rejects->columns);
    rejects->columns = memory_string(columns);
}

static int rejects_order(const void *left, const void *right)
{
    const struct reject *a = left, *b = right;
    if (a->line != b->line) {
        return a->line < b->line ? -1 : 1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

static void rejects_write(struct rejects *rejects)
{
    if (!rejects->begun) {
        fprintf(rejects->file, "%s%s%s\n", rejects_header,
                rejects->columns != NULL ? "," : "",
                rejects->columns != NULL ? rejects->columns : "");
        rejects->begun = true;
    }
    if (rejects->kept_count > 0) {
        qsort(rejects->kept, rejects->kept_count, sizeof *rejects->kept, rejects_order);
    }
    for (size_t i = 0; i < rejects->kept_count; i++) {
        struct reject *reject = &rejects->kept[i];
        fprintf(rejects->file, "%llu,", (unsigned long long)reject->line);
        csv_fwrite(rejects->file, reject->reason, strlen(reject->reason));
        fputc(',', rejects->file);
        csv_fwrite(rejects->file, reject->message, strlen(reject->message));
        if (rejects->columns != NULL) {
            fprintf(rejects->file, ",%s", reject->row != NULL ? reject->row : "");
        }
        if (fputc('\n', rejects->file) == EOF && rejects->failed == 0) {
            rejects->failed = errno;
        }
        free(reject->reason);
        free(reject->message);
        free(reject->row);
    }
    rejects->kept_count = 0;
}

uint64_t rejects_add(struct rejects *rejects, uint64_t line, const char *reason,
                     const char *message, const char *row)
{
    pthread_mutex_lock(&rejects->mutex);
    if (rejects->count < REJECTS_TOLD_MAX) {
        fprintf(stderr, "souk: line %llu: %s: %s\n", (unsigned long long)line, reason,
                message);
    }
    if (rejects->kept_count == REJECTS_SORTED_MAX) {
        rejects_write(rejects);
    }
    MEMORY_APPEND(rejects->kept, rejects->kept_count, rejects->kept_capacity,
                  (struct reject){line, rejects->count++, memory_string(reason),
                                  memory_string(message),
                                  row != NULL ? memory_string(row) : NULL});
    const uint64_t number = rejects->count - 1;
    pthread_mutex_unlock(&rejects->mutex);
    return number;
}

bool rejects_set_row(struct rejects *rejects, uint64_t number, const char *row)
{
    pthread_mutex_lock(&rejects->mutex);
    const uint64_t first = rejects->count - rejects->kept_count;
    if (number >= first) {
        free(rejects->kept[number - first].row);
        rejects->kept[number - first].row = memory_string(row);
    }
    pthread_mutex_unlock(&rejects->mutex);
    return number >= first;
}

size_t rejects_retract(struct rejects *rejects,
                       bool (*outdated)(const void *context, uint64_t line),
                       const void *context)
{
    size_t kept = 0;
    pthread_mutex_lock(&rejects->mutex);
    for (size_t i = 0; i < rejects->kept_count; i++) {
        struct reject *reject = &rejects->kept[i];
        if (outdated(context, reject->line)) {
            free(reject->reason);
            free(reject->message);
            free(reject->row);
        } else {
            rejects->kept[kept++] = *reject;
        }
    }
    size_t retracted = rejects->kept_count - kept;
    rejects->kept_count = kept;
    rejects->count -= retracted;
    pthread_mutex_unlock(&rejects->mutex);
    return retracted;
}

/* What was collected becomes the file, or nothing stays of it. */
static void rejects_settle(struct rejects *rejects, bool whole)
{
    if (rejects->part[0] == '\0') {
        return;
    }
    if (rejects->count == 0 || rejects->failed != 0) {
        unlink(rejects->part);
    } else if (rename(rejects->part, rejects->path) != 0) {
        rejects->failed = errno;
    }
    if (rejects->count == 0 && whole && rejects->older) {
        unlink(rejects->path);
    }
}

int rejects_close(struct rejects *rejects, bool whole)
{
    if (rejects->file == NULL) {
        return rejects->failed;
    }
    rejects_write(rejects);
    if (fclose(rejects->file) != 0 && rejects->failed == 0) {
        rejects->failed = errno;
    }
    rejects->file = NULL;
    rejects_settle(rejects, whole);
    free(rejects->kept);
    rejects->kept = NULL;
    free(rejects->columns);
    rejects->columns = NULL;
    return rejects->failed;
}
