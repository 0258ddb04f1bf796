/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/cgroup.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The limit that one cgroup's directory sets; UINT64_MAX: none. */
typedef uint64_t cgroup_limit_of(const char *directory);

size_t cgroup_read_numbers(const char *path, uint64_t *out_numbers, size_t count_max)
{
    char line[256] = "";
    FILE *file = fopen(path, "re");
    size_t count = 0;
    if (file == NULL) {
        return 0;
    }
    char *next = fgets(line, sizeof line, file);
    (void)fclose(file);
    while (next != NULL && count < count_max) {
        char *end;
        uint64_t number = strtoull(next, &end, 10);
        if (end == next) {
            break;
        }
        out_numbers[count++] = number;
        next = end;
    }
    return count;
}

/* 0 where the file is missing or says "max" or -1. */
static uint64_t cgroup_number(const char *directory, const char *name, size_t position)
{
    char path[PATH_MAX];
    uint64_t numbers[2];
    int size = snprintf(path, sizeof path, "%s/%s", directory, name);
    return size > 0 && (size_t)size < sizeof path &&
                   cgroup_read_numbers(path, numbers, position + 1) > position &&
                   numbers[position] <= INT64_MAX
               ? numbers[position]
               : 0;
}

static uint64_t cgroup_memory(const char *directory)
{
    uint64_t bytes = cgroup_number(directory, "memory.max", 0);
    bytes = bytes != 0 ? bytes : cgroup_number(directory, "memory.limit_in_bytes", 0);
    return bytes != 0 ? bytes : UINT64_MAX;
}

static uint64_t cgroup_cores(const char *directory)
{
    uint64_t quota = cgroup_number(directory, "cpu.max", 0);
    uint64_t period = cgroup_number(directory, "cpu.max", 1);
    if (quota == 0) {
        quota = cgroup_number(directory, "cpu.cfs_quota_us", 0);
        period = cgroup_number(directory, "cpu.cfs_period_us", 0);
    }
    return quota != 0 && period != 0 ? (quota + period - 1) / period : UINT64_MAX;
}

/* A container sees its own group at the root, whatever the path says. Cuts `group`. */
static uint64_t cgroup_walk(const char *root, const char *controller, char *group,
                            cgroup_limit_of *limit_of)
{
    uint64_t least = UINT64_MAX;
    for (char *cut = group + strlen(group); cut != NULL; cut = strrchr(group, '/')) {
        char path[PATH_MAX];
        *cut = '\0';
        int size = snprintf(path, sizeof path, "%s/%s%s", root, controller, group);
        uint64_t limit =
            size > 0 && (size_t)size < sizeof path ? limit_of(path) : UINT64_MAX;
        least = limit < least ? limit : least;
    }
    return least;
}

static bool cgroup_lists(const char *controllers, const char *controller)
{
    for (const char *name = controllers;; name++) {
        size_t size = strcspn(name, ",");
        if (size == strlen(controller) && memcmp(name, controller, size) == 0) {
            return true;
        }
        name += size;
        if (*name == '\0') {
            return false;
        }
    }
}

static uint64_t cgroup_limit(const char *cgroups, const char *root,
                             const char *controller, cgroup_limit_of *limit_of)
{
    uint64_t least = UINT64_MAX;
    char line[PATH_MAX];
    FILE *file = fopen(cgroups, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        char *controllers = strchr(line, ':');
        char *group = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
        if (group == NULL) {
            continue;
        }
        *group++ = '\0';
        bool unified = controllers[1] == '\0';
        if (unified || cgroup_lists(controllers + 1, controller)) {
            uint64_t limit =
                cgroup_walk(root, unified ? "" : controller, group, limit_of);
            least = limit < least ? limit : least;
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return least;
}

uint64_t cgroup_memory_limit(const char *cgroups, const char *root)
{
    return cgroup_limit(cgroups, root, "memory", cgroup_memory);
}

uint64_t cgroup_core_limit(const char *cgroups, const char *root)
{
    return cgroup_limit(cgroups, root, "cpu", cgroup_cores);
}
