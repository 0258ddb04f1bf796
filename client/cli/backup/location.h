/* SPDX-License-Identifier: Apache-2.0 */
/* Where backups are kept: the files of a directory, or of a path on an rclone remote. */
#ifndef SOUK_CLIENT_CLI_BACKUP_LOCATION_H
#define SOUK_CLIENT_CLI_BACKUP_LOCATION_H

#include <limits.h>

#include "client/cli/backup/backup_name.h"
#include "client/cli/backup/rclone.h"
#include "shard/base/buffer.h"

enum {
    LOCATION_ENTRIES_MAX = 1000 * 1000,
    LOCATION_NAME_BYTES = NAME_MAX + 1,
};

struct location {
    const char *text;   /* as typed */
    const char *remote; /* "REMOTE:PATH"; NULL for a directory */
};

struct location_listing {
    struct backup_entry *entries; /* sorted; the caller frees them */
    size_t count;
    const char *wanted; /* any file name, or NULL */
    bool has_wanted;
    bool has_single; /* BACKUP_FILE_NAME, which souk backup create writes */
    bool is_file;    /* the location itself is a file */
    void (*visit)(void *context, const char *name); /* of location_walk */
    void *context;
};

struct location_file {
    FILE *stream;
    char path[PATH_MAX]; /* for messages */
    bool writes;
    bool spooled; /* `stream` is a temporary file, which location_finish uploads */
    struct rclone rclone;
};

/* INVALID. */
MUST_USE enum status location_parse(const char *text, struct location *out_location,
                                    struct problem *problem);
/* NOT_FOUND, IO, TOO_LARGE; the listing is then empty. */
MUST_USE enum status location_list(const struct location *location, const char *wanted,
                                   struct location_listing *out_listing,
                                   struct problem *problem);
/* Visits the name of every file, in no order. NOT_FOUND, IO. */
MUST_USE enum status location_walk(const struct location *location,
                                   void (*visit)(void *context, const char *name),
                                   void *context, struct problem *problem);
/* The subdirectory of that name. It borrows `path`. */
struct location location_child(const struct location *location, const char *name,
                               char path[static PATH_MAX]);
/* An empty name reads the location itself. Writing creates the directory, but not its parents. */
MUST_USE enum status location_open(const struct location *location, const char *name,
                                   bool writes, struct location_file *out_file,
                                   struct problem *problem);
/* Writes a file of a remote that appears whole or not at all, even if this process is killed. */
MUST_USE enum status location_open_spooled(const struct location *location,
                                           const char *name,
                                           struct location_file *out_file,
                                           struct problem *problem);
/* OK: all that was written is stored, or the reading met no error. */
MUST_USE enum status location_finish(struct location_file *file, struct problem *problem);
void location_abort(struct location_file *file);
MUST_USE enum status location_rename(const struct location *location, const char *from,
                                     const char *to, struct problem *problem);
MUST_USE enum status location_remove(const struct location *location, const char *name,
                                     struct problem *problem);
/* Removes an unfinished file if it can. */
void location_discard(const struct location *location, const char *name);

/* TMPDIR, or /tmp. */
const char *location_scratch(void);
/* A file without a name in that directory or, failing that, in memory. NULL: see errno. */
FILE *location_spool(void);
/* False: see errno. */
bool location_copy_stream(FILE *from, FILE *to);

/* --- In bulk (location_bulk.c) ------------------------------------------------------------ */

/* Zeroed at first. */
struct location_names {
    struct buffer text;
    size_t count;
};
void location_names_add(struct location_names *names, const char *name);
void location_names_close(struct location_names *names);

MUST_USE enum status location_remove_all(const struct location *location,
                                         const struct location_names *names,
                                         struct problem *problem);

struct location_copy {
    const char *dir; /* the local directory that has the files */
    char scratch[PATH_MAX];
};
/* Copies the files to `target`. Without one, a remote's files go to a temporary directory and a directory's
 * stay where they are. A file that a remote lacks is left out. Close the copy whatever the status. */
MUST_USE enum status location_fetch_all(const struct location *location,
                                        const struct location_names *names,
                                        const char *target,
                                        struct location_copy *out_copy,
                                        struct problem *problem);
/* Deletes a temporary directory. */
void location_copy_close(struct location_copy *copy);

#endif
