/* SPDX-License-Identifier: Apache-2.0 */
/* Which build this is. A library of its own, because it changes with every commit. */
#ifndef SOUK_SHARD_BASE_BUILD_INFO_H
#define SOUK_SHARD_BASE_BUILD_INFO_H

enum {
    BUILD_TEXT_BYTES = 48,
};

/* Of any node; empty where it is not known. */
struct build_info {
    char version[BUILD_TEXT_BYTES]; /* "0.5.0" */
    char commit[BUILD_TEXT_BYTES];  /* abbreviated; "unknown" outside a git checkout */
};

const struct build_info *build_info(void);

#endif
