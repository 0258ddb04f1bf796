/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which column feeds which field: by the user's options first, then by a vendor's format, then
 * by the names of the fields and their synonyms. Pure.
 */
#ifndef SOUK_CLIENT_CLI_MAPPING_H
#define SOUK_CLIENT_CLI_MAPPING_H

#include "client/cli/reader/row.h"

enum {
    MAPPING_RULES_MAX = 80,
    MAPPING_CHOICES_MAX = 16,
    MAPPING_MEMO_SLOTS = 256,
    MAPPING_INFERENCES_MAX = 64,
    MAPPING_ALIAS_BYTES = 32,
};

enum mapping_verb {
    MAPPING_MAP, /* text: columns, of which the first that is not blank counts, or a formula */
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
    bool formula; /* the value is the sum of the columns, divided by 10^shift */
    unsigned shift;
    bool cents;   /* only the column's name implies that formula */
    bool synonym; /* the column was found by another name than the field's */
    bool assumed; /* the constant is a default */
    bool revised; /* release 0.2 did not read the columns, and took the constant */
};

/* Uses of a column, compared by address. */
extern const char mapping_attribute[], mapping_ignored[], mapping_secret[];
extern const char
    mapping_member[]; /* of a JSON object that is used whole, or such an object
                                       whose members are the columns */

/* Zeroed but for the first five members before mapping_bind. */
struct mapping {
    const struct schema *schema;
    const struct mapping_rule *rules;
    size_t rule_count;
    const struct transform *transform; /* may be NULL */
    bool no_vendor;                    /* other systems' formats are not detected */

    const struct vendor *vendor; /* NULL: Souk's own names */
    const char *const *names;    /* of the columns; borrowed */
    size_t count;
    size_t nested_count; /* as in struct table_row; set before mapping_bind */
    char aliases[CSV_FIELDS_MAX][MAPPING_ALIAS_BYTES]; /* English names; "": none */
    const char *uses[CSV_FIELDS_MAX]; /* of each column, for people; NULL: none */
    struct mapping_source fields[SCHEMA_FIELDS_MAX];
    struct mapping_source attributes[CSV_FIELDS_MAX];
    size_t attribute_count;
    struct {
        const struct inference *rule;
        int column;
        int unless; /* -1: none */
    } inferences[MAPPING_INFERENCES_MAX];
    size_t inference_count;
    struct mapping_doubt {
        uint64_t rules; /* of meaning.c, as bits */
        int column;
    } doubts[CSV_FIELDS_MAX]; /* unused columns that may change what a row means */
    size_t doubt_count;
    bool has_status; /* a column or an option gives a status that meaning.c reads */
    struct mapping_memo {
        uint64_t hash;
        uint64_t verdict;
    } memos[MAPPING_MEMO_SLOTS];   /* for meaning.c, since names and statuses repeat */
    int date;                      /* the column that completes a time of day; -1: none */
    bool unnamed;                  /* a column has no name */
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
                                 size_t count, bool sparse);
/* Reports the columns that feed no field, and what was assumed. */
void mapping_warn(const struct mapping *mapping, struct warnings *warnings);
/* Whether a column or an option gives the field. */
bool mapping_feeds(const struct mapping *mapping, const char *field);
/* The first column with one of the listed names; -1 if there is none. */
int mapping_column(const struct mapping *mapping, const char *list);

/* In mapping_fill.c. Sets the row's values and attributes from its cells. */
void mapping_fill(const struct mapping *mapping, struct row *row);
/* Replaces the cells of ids by what their workbook shows. Call it once for each line. */
void mapping_show_ids(const struct mapping *mapping, struct table_row *source,
                      struct arena *arena);
/* Applies --set, --replace and --skip, which override what a vendor's format made of the row. */
void mapping_override(const struct mapping *mapping, struct row *row);

#endif
