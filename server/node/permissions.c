/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/permissions.h"

#include <errno.h>
#include <fts.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/base/log.h"
#include "shard/base/setting.h"

struct permissions_user {
    char name[33];
};

/* A container's user may have only a number. */
static struct permissions_user permissions_user(uid_t id)
{
    struct permissions_user user;
    struct passwd entry, *found = NULL;
    char strings[1024];
    if (getpwuid_r(id, &entry, strings, sizeof strings, &found) == 0 && found != NULL) {
        (void)snprintf(user.name, sizeof user.name, "%s", found->pw_name);
    } else {
        (void)snprintf(user.name, sizeof user.name, "%u", (unsigned)id);
    }
    return user;
}

/* True if the entry is the cause, which `problem` then describes. */
static bool permissions_blame(const char *dir, const FTSENT *entry,
                              struct problem *problem)
{
    const char *path = entry->fts_path;
    if (access(path, R_OK | W_OK | (entry->fts_info == FTS_D ? X_OK : 0)) == 0) {
        return false;
    }
    if (errno == EROFS) {
        problem_set(problem, STATUS_IO, "dir",
                    "%.120s is on a read-only file system; mount it for writing or, "
                    "under systemd, add it to ReadWritePaths=",
                    path);
        return true;
    }
    if (errno != EACCES) {
        return false;
    }
    const struct permissions_user user = permissions_user(geteuid());
    if (entry->fts_info == FTS_NS) {
        problem_set(problem, STATUS_IO, "dir",
                    "user %s may not reach %.120s; let that user enter the directories "
                    "above it",
                    user.name, path);
    } else if (entry->fts_statp->st_uid == geteuid()) {
        problem_set(problem, STATUS_IO, "dir",
                    "user %s may not read and write %s; run chmod -R u+rwX %s", user.name,
                    path, dir);
    } else {
        problem_set(problem, STATUS_IO, "dir",
                    "user %s may not read and write %s, which belongs to %s; run chown "
                    "-R %s %s",
                    user.name, path, permissions_user(entry->fts_statp->st_uid).name,
                    user.name, dir);
    }
    return true;
}

static void permissions_search(const char *dir, struct problem *problem)
{
    char root[SETTING_STRING_BYTES_MAX + 1];
    (void)snprintf(root, sizeof root, "%s", dir);
    /* The log and the state may be links to other disks. */
    FTS *walk = fts_open((char *[]){root, NULL}, FTS_LOGICAL | FTS_NOCHDIR, NULL);
    if (walk == NULL) {
        return;
    }
    for (FTSENT *entry; (entry = fts_read(walk)) != NULL;) {
        if (strcmp(entry->fts_name, "lost+found") == 0) {
            (void)fts_set(walk, entry, FTS_SKIP);
        } else if (permissions_blame(dir, entry, problem)) {
            break;
        }
    }
    (void)fts_close(walk);
}

void permissions_explain(const char *dir, enum status status, struct problem *problem)
{
    if (problem->message[0] == '\0') {
        problem_set(problem, status, "dir",
                    "%.120s: %s; check that directory, its disk and the log above", dir,
                    status_text(status));
    }
    if (status == STATUS_IO &&
        (problem->field[0] == '\0' || strcmp(problem->field, "dir") == 0)) {
        permissions_search(dir, problem);
    }
}

void permissions_warn_of_owner(const char *dir)
{
    struct stat found;
    char step[SETTING_STRING_BYTES_MAX + 64];
    if (stat(dir, &found) == 0 && found.st_uid != geteuid() && found.st_uid != 0) {
        (void)snprintf(step, sizeof step, "chown -R %s %s",
                       permissions_user(found.st_uid).name, dir);
        log_event(LOG_WARN, "the new files do not belong to the data directory's owner",
                  LOG_STRING("try", step));
    }
}
