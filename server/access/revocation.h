/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The certificate revocation lists in one PEM file. The file is trusted like the CA's, so its
 * signatures and dates are not checked: an outdated list still revokes. Not thread-safe.
 */
#ifndef SOUK_SERVER_ACCESS_REVOCATION_H
#define SOUK_SERVER_ACCESS_REVOCATION_H

#include "server/access/credential.h"
#include "shard/base/status.h"

struct revocation;

/* NOT_FOUND or INVALID if the file is no such list. `path` outlives the result. */
MUST_USE enum status revocation_open(const char *path, struct revocation **out_revocation,
                                     struct problem *problem);
void revocation_close(struct revocation *revocation); /* NULL is fine */
/* Reloads a changed file, looking at most once a second. If it is missing or damaged, that is
 * logged and the previous lists stay in force. Returns a number, never 0, that changes with
 * each reload. */
uint64_t revocation_refresh(struct revocation *revocation, int64_t now_us);
bool revocation_lists(const struct revocation *revocation,
                      const struct credential *credential);

#endif
