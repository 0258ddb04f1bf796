/* SPDX-License-Identifier: Apache-2.0 */
/* What authority.c and authority_revoke.c share. A false result has set issue->why. */
#ifndef SOUK_CLIENT_CLI_AUTHORITY_PRIVATE_H
#define SOUK_CLIENT_CLI_AUTHORITY_PRIVATE_H

#include <openssl/x509.h>
#include <stdio.h>
#include <sys/types.h>

#include "client/cli/commands/authority.h"

#define AUTHORITY_FILE_NAME "authority"
#define AUTHORITY_LIST_NAME "revoked"

struct authority {
    X509 *certificate;
    EVP_PKEY *key;
};

bool authority_fail(struct authority_issue *issue, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool authority_load(struct authority_issue *issue, struct authority *out_authority);
void authority_close(struct authority *authority);
void authority_note_serial(struct authority_issue *issue, const ASN1_INTEGER *serial);
/* Sets issue->certificate and issue->key to DIR/NAME.pem and DIR/NAME.key. */
bool authority_paths(struct authority_issue *issue, const char *name);
/* Writes and syncs a temporary file, which authority_place renames to `path`. `put` returns 1
 * on success. */
bool authority_write(struct authority_issue *issue, const char *path, mode_t mode,
                     int (*put)(FILE *file, const void *what), const void *what);
bool authority_place(struct authority_issue *issue, const char *path);

#endif
