/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The five bytes that Confluent's schema registry puts before a JSON value: a zero and the schema's
 * id. Pure.
 */
#ifndef SOUK_CLIENT_CLI_FORMATS_REGISTRY_FRAME_H
#define SOUK_CLIENT_CLI_FORMATS_REGISTRY_FRAME_H

#include "shard/base/buffer.h"

/* Returns the JSON in a framed value, and any other value as it is. */
struct slice registry_frame_strip(struct slice value);

/* A file with one framed value on each line, as a dump of a topic has. Zeroed at first. */
struct registry_lines {
    enum {
        REGISTRY_UNDECIDED,
        REGISTRY_PLAIN,
        REGISTRY_FRAMED
    } state;
    bool in_line;
    unsigned frame_left;
    struct buffer text; /* the owner closes it */
};

/* Returns the piece without frames, valid until the next call. An empty piece ends the file. */
struct slice registry_lines_feed(struct registry_lines *lines, struct slice piece);

#endif
