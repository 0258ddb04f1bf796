/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/file_replace.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool file_replace_target(const char *path, char out[static PATH_MAX])
{
    struct stat there;
    if (lstat(path, &there) != 0 || S_ISREG(there.st_mode)) {
        return snprintf(out, PATH_MAX, "%s", path) < PATH_MAX;
    }
    return stat(path, &there) == 0 && S_ISREG(there.st_mode) &&
           realpath(path, out) != NULL;
}

enum status file_replace(const char *path, const char *text, struct problem *problem)
{
    char fresh[PATH_MAX + 32];
    snprintf(fresh, sizeof fresh, "%s.new", path);
    FILE *out = fopen(fresh, "we");
    bool written = out != NULL && fprintf(out, "%s\n", text) >= 0 && fflush(out) == 0 &&
                   fsync(fileno(out)) == 0;
    written = out != NULL && fclose(out) == 0 && written;
    return written && rename(fresh, path) == 0
               ? STATUS_OK
               : problem_set(problem, STATUS_IO, "", "%s: %s", fresh, strerror(errno));
}
