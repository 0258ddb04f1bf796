/* SPDX-License-Identifier: Apache-2.0 */
/* What a client certificate or an API key says about its holder. Nothing is verified here. Any thread. */
#ifndef SOUK_SERVER_ACCESS_CREDENTIAL_H
#define SOUK_SERVER_ACCESS_CREDENTIAL_H

#include <stdint.h>

#include "server/access/key_set.h"
#include "server/access/key_text.h"
#include "shard/base/role.h"

enum {
    CREDENTIAL_NAME_BYTES = 257,
    CREDENTIAL_SERIAL_BYTES = 65,
};

struct credential {
    enum role role;
    char name[CREDENTIAL_NAME_BYTES];     /* the common name; may be empty */
    char serial[CREDENTIAL_SERIAL_BYTES]; /* in hexadecimal */
    char key_id[KEY_ID_BYTES + 1];        /* empty: it is no API key */
    int64_t expires_s;
    struct buffer locations; /* ids, each followed by NUL; empty: not bound to any */
    struct x509_st *certificate;
};

/* From PEM. What cannot be parsed gets ROLE_INVALID and no certificate. */
void credential_init(struct credential *credential, struct slice bytes);
void credential_init_key(struct credential *credential, const api_key *key);
/* Also accepts a zeroed one. */
void credential_close(struct credential *credential);

#endif
