/* SPDX-License-Identifier: Apache-2.0 */
/* Explains failures that come from the owner or mode of the files in a data directory. */
#ifndef SOUK_SERVER_NODE_PERMISSIONS_H
#define SOUK_SERVER_NODE_PERMISSIONS_H

#include "shard/base/status.h"

/*
 * Completes the problem of a failed start, restore or recovery. Storage reports a denied access as
 * STATUS_IO, like a broken disk, so after that status this looks for a file in `dir` that the
 * process may not use. The message is never left empty.
 */
void permissions_explain(const char *dir, enum status status, struct problem *problem);

/* Warns if this process has written to a directory of another user, who cannot use the files. */
void permissions_warn_of_owner(const char *dir);

#endif
