/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A view is a table that turns one protobuf message, as cli_rpc returns it, into what a
 * command prints. Scripts rely on its keys. Every field of the message needs a row, if only
 * with view_omit; tests/unit/cli/test_views.c checks that.
 */
#ifndef SOUK_CLIENT_CLI_VIEWS_VIEW_H
#define SOUK_CLIENT_CLI_VIEWS_VIEW_H

#include "client/cli/core/field.h"
#include "client/cli/core/output.h"

/* Rows leave out the members that they do not need. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

/* One field of one message, on its way into `shown`. */
struct view_cell {
    const struct output *output;
    const struct view_field *row;
    const json_t *message;
    json_t *value; /* NULL if the message lacks the field */
    const char *key;
    json_t *shown;
};

typedef void view_format(const struct view_cell *cell);

struct view_field {
    const char
        *field; /* "": the message itself, for a derived value or a list of strings */
    view_format *format;
    const char *key;         /* NULL: the name of the field */
    const struct view *view; /* of the nested message */
    const char *text;        /* see the formats */
};

struct view {
    const struct view_field *fields;          /* ends with a zeroed row */
    const struct output_column *columns;      /* for lists */
    const struct output_column *rare_columns; /* added to a table if a row has a value */
    bool always_table; /* a single message is printed as a list of one */
};

/* Formats. Unless noted, they leave out a value that is missing, false, 0 or empty. */
view_format view_value;
view_format view_always; /* also an empty value; a missing one is 0 */
view_format view_flag;   /* always; a missing one is false */
view_format view_real;   /* always, and as a real number even if it is whole */
view_format view_enum;   /* as field_word, with the prefix in `text` */
view_format view_time;   /* to the millisecond */
view_format view_money; /* a decimal amount; `text` is the key of the currency, or NULL */
view_format view_constant;    /* `text` */
view_format view_inline;      /* adds the keys of a nested message */
view_format view_object;      /* a nested message, also a missing one */
view_format view_optional;    /* a nested message */
view_format view_list;        /* a repeated message */
view_format view_list_always; /* also an empty one */
view_format
    view_combined;     /* nothing, because the format of another row shows the field */
view_format view_omit; /* nothing, on purpose */

/* Stores `value`, taking the reference. */
void view_set(const struct view_cell *cell, json_t *value);

/* Returns a new object. Without a view, returns a new reference to `message`. */
json_t *view_render(const struct output *output, const struct view *view,
                    json_t *message);
/* Returns a new array with each of `messages` rendered. */
json_t *view_render_all(const struct output *output, const struct view *view,
                        const json_t *messages);

/* Print what was rendered, as output_rows and output_object do. */
void view_print_rows(struct output *output, const struct view *view, const char *name,
                     json_t *rows, json_t *extra);
/* Prints the array `name` of `shown` as rows of `view`, with the other keys beside them in JSON.
 * `shown` is borrowed. */
void view_print_member(struct output *output, const struct view *view, const char *name,
                       json_t *shown);
void view_print(struct output *output, const struct view *view, json_t *shown);

#endif
