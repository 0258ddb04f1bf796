/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A small certificate authority in a folder, for clusters that have none: authority.pem is
 * what all nodes trust, authority.key signs and stays on the machine that issues. Keys are
 * EC P-256. A role is a DNS name among a certificate's alternative names (proto/rpc/rpc_tls.h).
 *
 * Used by `souk cert`, and by tests that need certificates good and bad.
 */
#ifndef SOUK_CLIENT_CLI_AUTHORITY_H
#define SOUK_CLIENT_CLI_AUTHORITY_H

#include <stdbool.h>
#include <stdint.h>

enum {
    AUTHORITY_DAYS = 3650,
    AUTHORITY_NODE_DAYS = 365,
    AUTHORITY_DAYS_MAX = 36500,
    AUTHORITY_NAME_BYTES_MAX = 64, /* a common name takes no more */
    AUTHORITY_PATH_BYTES = 4096,
    AUTHORITY_WHY_BYTES = 512,
    AUTHORITY_HOSTS_BYTES_MAX = 16384, /* all alternative names */
    AUTHORITY_SERIAL_BYTES = 41,
};

#define AUTHORITY_ROLE_PEER   "peer.souk"
#define AUTHORITY_ROLE_CLIENT "client.souk"

/* What is wanted, and where it was written. */
struct authority_issue {
    const char *dir;
    const char *name; /* files are DIR/NAME.pem and DIR/NAME.key */
    const char *role; /* NULL: none */
    const char
        *hosts; /* host names and addresses that it is for, with commas; NULL: none */
    const char *uris;      /* further alternative names, as "URI:a,URI:b"; NULL: none */
    int64_t valid_from_s;  /* seconds since 1970 */
    int64_t valid_until_s; /* signing lowers it to the expiry of the CA */
    bool loopback;         /* with a role: it is for localhost and 127.0.0.1 too */
    bool replace;          /* files of that name may be there */
    char certificate[AUTHORITY_PATH_BYTES];
    char key[AUTHORITY_PATH_BYTES];
    char serial[AUTHORITY_SERIAL_BYTES]; /* in hexadecimal */
    char why[AUTHORITY_WHY_BYTES];       /* after a failure */
};

/* Makes the folder if it is not there, and an authority in it, which signs itself. */
bool authority_create(struct authority_issue *issue);
/* Signs a certificate with the authority of the folder; false, too, for a host that is none. */
bool authority_sign(struct authority_issue *issue);

/*
 * Adds a certificate to the CA's revocation list, DIR/revoked.pem, whose path is returned in
 * `certificate`. It revokes `serial` if that is set, else DIR/NAME.pem; with neither, it only
 * makes sure that the list exists.
 */
bool authority_revoke(struct authority_issue *issue);

#endif
