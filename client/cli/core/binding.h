/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the arguments and options of a command to the fields of its request. */
#ifndef SOUK_CLIENT_CLI_CORE_BINDING_H
#define SOUK_CLIENT_CLI_CORE_BINDING_H

#include "client/cli/core/cli.h"

/* One argument or option that was given. */
struct binding_input {
    struct cli *cli;
    const struct binding *binding;
    const char *option; /* its name; NULL for an argument */
    size_t index;       /* of an argument */
    const char *text;
    json_t *message; /* the request, or the message within it that has the field */
    const char *key; /* the name of the field in `message` */
};

/* Stores the input in its message. Returns false after reporting a usage error. */
typedef bool binding_reader(const struct binding_input *input);

struct binding {
    const char *field;    /* its path in the request: "sku.price" */
    binding_reader *read; /* NULL: the text as it is */
    int64_t least, most;  /* of bind_number and bind_ids */
    const char *prefix;   /* of bind_enum: "SKU_STATE_" */
    const char *words;    /* of bind_enum: "draft, active or retired"; of bind_switch: the
                           * enum value to store instead of true */
    bool repeats;         /* every use of the option is bound; otherwise the last one */
};

/* Applies a binding, creating the messages on the path to its field. */
bool binding_apply(struct binding_input input, json_t *request);

/* For readers. Both take the reference to `value` and return true. */
bool binding_set(const struct binding_input *input, json_t *value);
bool binding_append(const struct binding_input *input, json_t *value);

/* Readers of options. */
binding_reader bind_switch;
binding_reader bind_yes_no;
binding_reader bind_number;
binding_reader bind_enum;
binding_reader bind_duration;
binding_reader bind_time;
binding_reader bind_time_or_none; /* an empty text clears the field */
binding_reader bind_money;        /* also of an argument */
binding_reader bind_utc_offset;   /* +HH:MM, as minutes */
binding_reader bind_place;        /* LATITUDE,LONGITUDE */
binding_reader bind_ids;          /* ID,..., with the escapes of text_split */
binding_reader bind_items;        /* TEXT,..., without escapes or a limit */
/* A reader of arguments and repeated options: appends each to a repeated field. */
binding_reader bind_each;

/* Returns a google.protobuf.Duration. */
json_t *binding_duration(int64_t ms);

#endif
