/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which column feeds which field: by the user's options first, then by a vendor's format or
 * by the names of the fields and their synonyms. Pure.
 */
#ifndef SOUK_CLIENT_CLI_MAPPING_H
#define SOUK_CLIENT_CLI_MAPPING_H

#include "client/cli/reader/row.h"

enum {
    MAPPING_RULES_MAX = 64,
    MAPPING_CHOICES_MAX = 4,
};

enum mapping_verb {
    MAPPING_MAP,     /* text: columns, of which the first that is not blank counts */
    MAPPING_SET,     /* text: the value of every row */
    MAPPING_DEFAULT, /* text: the value if the file has no column for the field */
    MAPPING_IGNORE,  /* text: columns */
    MAPPING_REPLACE, /* text becomes replacement */
    MAPPING_SKIP,    /* rows with this text are no data */
};

/* A field of "attributes.NAME" is an attribute. Strings are borrowed. */
struct mapping_rule {
    enum mapping_verb verb;
    const char *field;
    const char *text;
    const char *replacement;
};

struct mapping_source {
    const char *attribute; /* its name; NULL for a field, or if the column's name is it */
    int columns[MAPPING_CHOICES_MAX];
    unsigned column_count;
    const char *constant;
    bool assumed; /* the constant is a default */
};

/* Zeroed but for the first three members before mapping_bind. */
struct mapping {
    const struct schema *schema;
    const struct mapping_rule *rules;
    size_t rule_count;

    const struct vendor *vendor; /* NULL: Souk's own names */
    const char *const *names;    /* of the columns; borrowed */
    size_t count;
    const char *uses[CSV_FIELDS_MAX]; /* of each column, for people; NULL: none */
    struct mapping_source fields[SCHEMA_FIELDS_MAX];
    struct mapping_source attributes[ROW_ATTRIBUTES_MAX];
    size_t attribute_count;
    int locations[CSV_FIELDS_MAX]; /* columns named after a location */
    unsigned location_count;
    unsigned recognised; /* columns that feed a field */
    char problem[ROW_MESSAGE_BYTES];
};

enum mapping_result {
    MAPPING_BOUND,
    MAPPING_INCOMPLETE, /* a required column is absent, so this may be no header */
    MAPPING_WRONG,
};

/* `problem` is set unless the result is MAPPING_BOUND. A JSON row (`sparse`) may lack any
 * column. */
enum mapping_result mapping_bind(struct mapping *mapping, const char *const *names,
                                 size_t count, bool sparse, struct warnings *warnings);
/* The first column with one of the listed names; -1 if there is none. */
int mapping_column(const struct mapping *mapping, const char *list);
/* Sets the row's values and attributes from its cells. */
void mapping_fill(const struct mapping *mapping, struct row *row);
/* Applies --set, --replace and --skip, which override what a vendor's format made of the row. */
void mapping_override(const struct mapping *mapping, struct row *row);

#endif
