/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lowest limits of a process's cgroup and its ancestors, version 1 or 2; UINT64_MAX if there
 * is none. `cgroups` is the path of its /proc/PID/cgroup, `root` that of /sys/fs/cgroup.
 */
#ifndef SOUK_SERVER_NODE_CGROUP_H
#define SOUK_SERVER_NODE_CGROUP_H

#include <stddef.h>
#include <stdint.h>

uint64_t cgroup_memory_limit(const char *cgroups, const char *root);
/* The CPU quota in cores, rounded up. */
uint64_t cgroup_core_limit(const char *cgroups, const char *root);

/* Reads the numbers that begin a small file of the kernel; returns how many there were. */
size_t cgroup_read_numbers(const char *path, uint64_t *out_numbers, size_t count_max);

#endif
