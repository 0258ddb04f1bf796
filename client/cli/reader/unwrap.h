/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds a record's fields inside its envelopes: a CloudEvent, Kafka Connect's schema and payload, and
 * Debezium's change event, each inside the one before. Pure.
 */
#ifndef SOUK_CLIENT_CLI_READER_UNWRAP_H
#define SOUK_CLIENT_CLI_READER_UNWRAP_H

#include <jansson.h>

#include "client/cli/reader/row.h"

/* The values are borrowed from the record. Only `root` and `fields` are never NULL. */
struct unwrapped {
    json_t *root;
    json_t *fields;     /* of a deletion: the row as it was */
    json_t *before;     /* of an update */
    json_t *attributes; /* of a CloudEvent */
    json_t *change_event;
    enum row_change change;
    int64_t time_ms; /* of the change; 0: not stated */
    const char *fault;
    const char *skip;
    const char
        *deletion_hint; /* the name of an envelope's member that may mean a deletion */
};

/* Decodes values in place, in such a way that the record would be read the same again.
 * `attributes` are those of a CloudEvent in binary mode, or NULL. */
void unwrap_record(json_t *root, json_t *attributes, struct unwrapped *out);
/* Parses a member that holds an object or a list as text, in place. Returns the member. */
json_t *unwrap_member(json_t *object, const char *name);
/* Whether a member of a flattened change event belongs to the envelope. */
bool unwrap_is_metadata(const char *name);
/* Sets the change, if the fields are a flattened change event. */
void unwrap_flattened(struct unwrapped *out);
/* Returns the change that a flattened event's __op and __deleted state. Either may be NULL. */
enum row_change unwrap_flat_change(const char *op, const char *deleted);

enum unwrap_deletion {
    UNWRAP_NO_DELETION,
    UNWRAP_MAYBE_DELETION, /* such as "reservation.deleted" */
    UNWRAP_DELETION,
};
/* Returns what a member of any other envelope says about its row. */
enum unwrap_deletion unwrap_deletion(const char *name, const json_t *value);

struct found_member {
    json_t *value; /* NULL: there is none */
    json_t *holder;
    const char *name;
};
/* Follows a path such as "a.b", also through lists of one element. Names match as those of columns do. */
struct found_member unwrap_find(json_t *object, const char *path);

#endif
