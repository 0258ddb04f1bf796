/* SPDX-License-Identifier: Apache-2.0 */
/* A node closes the connection without a reason if it does not trust the client's certificate. */
#ifndef SOUK_CLIENT_CLI_ISSUER_H
#define SOUK_CLIENT_CLI_ISSUER_H

#include <stdbool.h>

/* Whether the CA in the PEM file `authority` did not issue the certificate in the other. That is
 * only a hint, because clients may have a CA of their own. False if a file cannot be read. */
bool issuer_differs(const char *authority, const char *certificate);

#endif
