/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The methods and fields that a publishable key may use. Whatever has no row is denied in a request
 * and left out of a response, so a new method or field is private until it gets one. Pure.
 */
#ifndef SOUK_SERVER_ACCESS_PUBLIC_TABLE_H
#define SOUK_SERVER_ACCESS_PUBLIC_TABLE_H

#include "server/access/key_set.h"

struct public_caller {
    const api_key *key;
    struct slice visitor_secret;
};

/* A list of these ends with a zeroed one. */
struct public_field {
    const char *name;
    const struct public_field *fields; /* of a message */
    /* In a request, for a field that is set: NULL if `message` is acceptable, else what the field
     * must be. `value` is its first value. */
    const char *(*check)(const struct public_caller *caller,
                         const ProtobufCMessage *message, const void *value);
    /* In a response: whether to keep this element of a repeated message. */
    bool (*keep)(const ProtobufCMessage *element);
    /* In a response: the value of a flag that the handler does not set. */
    bool (*derive)(const ProtobufCMessage *message);
};

struct public_method {
    const char *method; /* as in struct role_rule; unary */
    const struct public_field *request;
    const struct public_field *response;
};

extern const struct public_method public_table[]; /* ends with a zeroed row */

/* NULL if the method has no row. */
const struct public_method *public_table_find(const char *method);

#endif
