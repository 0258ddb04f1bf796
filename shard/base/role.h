/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The roles of clients, and how a certificate states them: as URIs among its subject
 * alternative names, such as souk://role/warehouse and souk://location/berlin. Pure.
 */
#ifndef SOUK_SHARD_BASE_ROLE_H
#define SOUK_SHARD_BASE_ROLE_H

#include <stdbool.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"

#define ROLE_SCHEME       "souk:"
#define ROLE_URI          ROLE_SCHEME "//role/"
#define ROLE_LOCATION_URI ROLE_SCHEME "//location/"
/* How API keys begin. */
#define ROLE_KEY_PREFIX             "souk_"
#define ROLE_SECRET_KEY_PREFIX      ROLE_KEY_PREFIX "sk_"
#define ROLE_PUBLISHABLE_KEY_PREFIX ROLE_KEY_PREFIX "pk_"

enum role {
    ROLE_NONE, /* the certificate states none */
    ROLE_STOREFRONT,
    ROLE_WAREHOUSE,
    ROLE_ANALYST,
    ROLE_SUPPORT,
    ROLE_OPERATOR,
    ROLE_PUBLISHABLE, /* only an API key can have it */
    ROLE_INVALID,     /* unknown or contradictory; it may call nothing */
};

const char *role_name(enum role role);
/* A role that a certificate may state, or ROLE_INVALID. */
enum role role_from_name(struct slice name);
/* Append a location id with and without percent-encoding (RFC 3986). Decoding fails on a bad
 * escape and on NUL. */
void role_location_encode(struct slice id, struct buffer *out);
bool role_location_decode(struct slice text, struct buffer *out);

#endif
