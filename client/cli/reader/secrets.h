/* SPDX-License-Identifier: Apache-2.0 */
/* Credentials in an export of customers, which must not become attributes. Pure. */
#ifndef SOUK_CLIENT_CLI_SECRETS_H
#define SOUK_CLIENT_CLI_SECRETS_H

#include "shard/base/slice.h"

/* Whether a column is named like a password, token, key or card number. */
bool secrets_name(struct slice name);
/* Whether a text is a password hash or a signed token, or JSON with a member named like one. */
bool secrets_value(const char *text);

#endif
