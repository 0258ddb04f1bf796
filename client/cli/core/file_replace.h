/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces a small file in one step, so that a crash leaves the old one or the new one. */
#ifndef SOUK_CLIENT_CLI_FILE_REPLACE_H
#define SOUK_CLIENT_CLI_FILE_REPLACE_H

#include <limits.h>
#include <stdbool.h>

#include "shard/base/status.h"

/* The file that a rename should replace: the one behind a link, so that the link stays. False for a
 * pipe, a device or the like, and for a path of PATH_MAX bytes or more. */
bool file_replace_target(const char *path, char out[static PATH_MAX]);
/* Writes the text and a newline, through PATH.new. IO. */
MUST_USE enum status file_replace(const char *path, const char *text,
                                  struct problem *problem);

#endif
