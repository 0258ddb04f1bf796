/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/location.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/core/progress.h"
#include "shard/backup/backup_format.h"
#include "shard/base/memory.h"

#define LOCATION_RCLONE "rclone:"

enum status location_parse(const char *text, struct location *out_location,
                           struct problem *problem)
{
    *out_location = (struct location){.text = text};
    if (text[0] == '\0' || strcmp(text, "-") == 0 ||
        strlen(text) >= PATH_MAX - LOCATION_NAME_BYTES) {
        return problem_set(problem, STATUS_INVALID, "",
                           "the location is a directory or rclone:REMOTE:PATH");
    }
    if (strncmp(text, LOCATION_RCLONE, strlen(LOCATION_RCLONE)) != 0) {
        return STATUS_OK;
    }
    const char *remote = text + strlen(LOCATION_RCLONE);
    size_t size = strcspn(remote, ":,/");
    if (size == 0 ||
        remote[size] != ':') { /* not repeated: a connection string may hold a secret */
        return problem_set(
            problem, STATUS_INVALID, "",
            "write rclone:REMOTE:PATH, where REMOTE is a name from rclone's config file "
            "or its RCLONE_CONFIG_REMOTE_* variables");
    }
    out_location->remote = remote;
    return STATUS_OK;
}

/* Names are shorter than LOCATION_NAME_BYTES, so location_parse has left room. */
static const char *location_path(const struct location *location, const char *name,
                                 char out[static PATH_MAX])
{
    const char *base = location->remote != NULL ? location->remote : location->text;
    const char *last = base + strlen(base) - 1;
    bool joined = name[0] == '\0' || *last == '/' ||
                  (location->remote != NULL && last == strchr(base, ':'));
    (void)snprintf(out, PATH_MAX, "%s%s%s", base, joined ? "" : "/", name);
    return out;
}

static enum status location_failed(struct problem *problem, const char *verb,
                                   const char *path)
{
    return problem_set(problem, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, "",
                       "cannot %s %.200s: %s", verb, path, strerror(errno));
}

/* --- Listing ---------------------------------------------------------------------------- */

/* False if there are too many. */
static bool listing_add(struct location_listing *listing, const char *text,
                        uint64_t bytes)
{
    if (listing->visit != NULL) {
        listing->visit(listing->context, text);
        return true;
    }
    struct backup_entry entry = {.bytes = bytes};
    listing->has_single = listing->has_single || strcmp(text, BACKUP_FILE_NAME) == 0;
    listing->has_wanted = listing->has_wanted ||
                          (listing->wanted != NULL && strcmp(text, listing->wanted) == 0);
    if (backup_name_parse(text, &entry.name)) {
        if ((listing->count & (listing->count + 1)) == 0) {
            listing->entries =
                memory_realloc(listing->entries, 2 * (listing->count + 1) * sizeof entry);
        }
        listing->entries[listing->count++] = entry;
    }
    return listing->count <= LOCATION_ENTRIES_MAX;
}

static enum status list_directory(const char *path, struct location_listing *listing,
                                  struct problem *problem)
{
    const struct dirent *entry;
    bool room = true;
    DIR *directory = opendir(path);
    if (directory == NULL) {
        listing->is_file = errno == ENOTDIR;
        return listing->is_file ? STATUS_OK : location_failed(problem, "open", path);
    }
    while (room && (errno = 0, entry = readdir(directory)) != NULL) {
        struct stat found;
        if (fstatat(dirfd(directory), entry->d_name, &found, 0) == 0 &&
            !S_ISDIR(found.st_mode)) {
            room = listing_add(listing, entry->d_name, (uint64_t)found.st_size);
        }
    }
    enum status status =
        room && errno != 0 ? location_failed(problem, "list", path) : STATUS_OK;
    closedir(directory);
    return status;
}

/* rclone retries unreachable storage for minutes, and says nothing meanwhile. */
static void list_await(const struct rclone *rclone, const char *remote)
{
    struct pollfd output = {.fd = fileno(rclone->pipe), .events = POLLIN};
    while (poll(&output, 1, PROGRESS_PLAIN_US / 1000) == 0) {
        (void)fprintf(stderr,
                      "still waiting for rclone to list %s; is the storage reachable?\n",
                      remote);
    }
}

/* Given a file, rclone lists just that file. */
static enum status list_remote(const char *remote, struct location_listing *listing,
                               struct problem *problem)
{
    const char *const words[] = {"lsf", "--files-only", "--format=sp", "--separator=;",
                                 "--",  remote,         NULL};
    const char *base = strrchr(remote, '/');
    char line[PATH_MAX];
    struct rclone rclone;
    bool room = true;
    base = (base != NULL ? base : strchr(remote, ':')) + 1;
    TRY(rclone_start(&rclone, words, false, problem));
    list_await(&rclone, remote);
    for (size_t count = 0; room && fgets(line, sizeof line, rclone.pipe) != NULL;
         count++) {
        char *name;
        line[strcspn(line, "\n")] = '\0';
        uint64_t bytes = strtoull(line, &name, 10);
        if (*name++ == ';') {
            listing->is_file = count == 0 && strcmp(name, base) == 0;
            room = listing_add(listing, name, bytes);
        }
    }
    TRY(rclone_finish(&rclone, problem));
    /* The bucket exists, so an upload need not try to create it, which takes another right. */
    (void)setenv("RCLONE_S3_NO_CHECK_BUCKET", "true", 0);
    return STATUS_OK;
}

enum status location_list(const struct location *location, const char *wanted,
                          struct location_listing *out_listing, struct problem *problem)
{
    struct location_listing listing = {.wanted = wanted};
    enum status status = location->remote != NULL
                             ? list_remote(location->remote, &listing, problem)
                             : list_directory(location->text, &listing, problem);
    if (listing.count > LOCATION_ENTRIES_MAX) {
        status =
            problem_set(problem, STATUS_TOO_LARGE, "",
                        "%.200s has over %d backups; delete some or use another location",
                        location->text, LOCATION_ENTRIES_MAX);
    }
    if (status != STATUS_OK) {
        free(listing.entries);
        listing = (struct location_listing){0};
    }
    backup_entries_sort(listing.entries, listing.count);
    *out_listing = listing;
    return status;
}

enum status location_walk(const struct location *location,
                          void (*visit)(void *context, const char *name), void *context,
                          struct problem *problem)
{
    struct location_listing listing = {.visit = visit, .context = context};
    return location->remote != NULL ? list_remote(location->remote, &listing, problem)
                                    : list_directory(location->text, &listing, problem);
}

struct location location_child(const struct location *location, const char *name,
                               char path[static PATH_MAX])
{
    location_path(location, name, path);
    return (struct location){.text = path,
                             .remote = location->remote != NULL ? path : NULL};
}

/* --- Files ------------------------------------------------------------------------------ */

enum status location_open(const struct location *location, const char *name, bool writes,
                          struct location_file *out_file, struct problem *problem)
{
    *out_file = (struct location_file){.writes = writes};
    const char *path = location_path(location, name, out_file->path);
    if (location->remote != NULL) {
        const char *const words[] = {writes ? "rcat" : "cat", "--", path, NULL};
        TRY(rclone_start(&out_file->rclone, words, writes, problem));
        out_file->stream = out_file->rclone.pipe;
        return STATUS_OK;
    }
    if (writes && mkdir(location->text, 0700) != 0 && errno != EEXIST) {
        return location_failed(problem, "write", location->text);
    }
    int file =
        open(path, O_CLOEXEC | (writes ? O_WRONLY | O_CREAT | O_TRUNC : O_RDONLY), 0600);
    out_file->stream = file >= 0 ? fdopen(file, writes ? "wb" : "rb") : NULL;
    return out_file->stream != NULL
               ? STATUS_OK
               : location_failed(problem, writes ? "write" : "open", path);
}

const char *location_scratch(void)
{
    const char *directory = getenv("TMPDIR");
    return directory != NULL && directory[0] != '\0' ? directory : "/tmp";
}

FILE *location_spool(void)
{
    int file = open(location_scratch(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    file = file >= 0 ? file : memfd_create("spool", MFD_CLOEXEC);
    return file >= 0 ? fdopen(file, "w+b") : NULL;
}

/* rclone would take the pipe of a killed writer for a complete file. */
enum status location_open_spooled(const struct location *location, const char *name,
                                  struct location_file *out_file, struct problem *problem)
{
    *out_file = (struct location_file){
        .stream = location_spool(), .writes = true, .spooled = true};
    location_path(location, name, out_file->path);
    return out_file->stream != NULL
               ? STATUS_OK
               : location_failed(problem, "write", location_scratch());
}

static enum status location_upload(struct location_file *file, struct problem *problem)
{
    if (fflush(file->stream) == 0 && !ferror(file->stream)) {
        return rclone_feed((const char *const[]){"rcat", "--", file->path, NULL},
                           file->stream, problem);
    }
    const enum status status = location_failed(problem, "write", location_scratch());
    (void)fclose(file->stream);
    return status;
}

enum status location_finish(struct location_file *file, struct problem *problem)
{
    enum status status = STATUS_OK;
    if (file->spooled) {
        return location_upload(file, problem);
    }
    if (file->rclone.pid != 0) {
        return rclone_finish(&file->rclone, problem);
    }
    if (file->writes) {
        if (fflush(file->stream) != 0 || ferror(file->stream) ||
            fsync(fileno(file->stream)) != 0) {
            status = location_failed(problem, "write", file->path);
        }
        /* So that reading it back reads the disk. */
        (void)posix_fadvise(fileno(file->stream), 0, 0, POSIX_FADV_DONTNEED);
    }
    (void)fclose(file->stream);
    return status;
}

void location_abort(struct location_file *file)
{
    if (file->rclone.pid != 0) {
        rclone_abort(&file->rclone);
    } else {
        (void)fclose(file->stream);
    }
}

bool location_copy_stream(FILE *from, FILE *to)
{
    char block[BUFSIZ];
    for (size_t size = sizeof block; size == sizeof block;) {
        size = fwrite(block, 1, fread(block, 1, sizeof block, from), to);
    }
    return !ferror(from) && !ferror(to) && fflush(to) == 0;
}

static enum status location_run(const char *const *words, struct problem *problem)
{
    struct rclone rclone;
    TRY(rclone_start(&rclone, words, true, problem));
    return rclone_finish(&rclone, problem);
}

/* In a bucket a move is a copy and a deletion, and the bucket may forbid the second. */
static enum status location_move(const char *source, const char *target,
                                 struct problem *problem)
{
    struct problem ignored;
    const enum status status = location_run(
        (const char *const[]){"moveto", "--", source, target, NULL}, problem);
    if (status == STATUS_OK ||
        location_run((const char *const[]){"copyto", "--", source, target, NULL},
                     &ignored) != STATUS_OK) {
        return status;
    }
    (void)fprintf(stderr, "warning: %s stays: %s\n", source, problem->message);
    return STATUS_OK;
}

enum status location_rename(const struct location *location, const char *from,
                            const char *to, struct problem *problem)
{
    char source[PATH_MAX], target[PATH_MAX];
    location_path(location, from, source);
    location_path(location, to, target);
    if (location->remote != NULL) {
        return location_move(source, target, problem);
    }
    int directory = open(location->text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum status status =
        directory >= 0 && rename(source, target) == 0 && fsync(directory) == 0
            ? STATUS_OK
            : location_failed(problem, "write", target);
    close(directory);
    return status;
}

enum status location_remove(const struct location *location, const char *name,
                            struct problem *problem)
{
    char path[PATH_MAX];
    location_path(location, name, path);
    enum status status = STATUS_OK;
    if (location->remote != NULL) {
        status =
            location_run((const char *const[]){"deletefile", "--", path, NULL}, problem);
    } else if (unlink(path) != 0) {
        status = location_failed(problem, "delete", path);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void location_discard(const struct location *location, const char *name)
{
    struct problem ignored;
    enum status status = location_remove(location, name, &ignored);
    (void)status;
}
