/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of the record transforms share. */
#ifndef SOUK_CLIENT_CLI_READER_TRANSFORM_PRIVATE_H
#define SOUK_CLIENT_CLI_READER_TRANSFORM_PRIVATE_H

#include "client/cli/formats/json_rows.h"
#include "client/cli/reader/transform.h"
#include "client/cli/reader/unwrap.h"
#include "shard/base/hash_table.h"

#define TRANSFORM_SKIP_FILTERED "excluded by --where"

struct transform_filter {
    const char *column;
    const char *values; /* "a|b" */
    bool negated;
    bool found; /* a record has had the column */
};

struct transform {
    const struct mapping *mapping;
    struct transform_output output;
    bool events; /* the schema is that of events */

    /* The options; a text is NULL if it was not given. */
    struct arena options;
    const char *unwrap, *expand, *id_column;
    bool never_unwraps, never_expands, ignores_ids, rejects_negative;
    struct transform_filter filters[MAPPING_RULES_MAX];
    size_t filter_count;
    bool filtered;    /* the filters have seen a record */
    bool keeps_older; /* --repeated asks for every row of a key */
    json_t *scales;   /* of binary decimals, by column */

    struct transform_message message;
    struct transform_findings findings;
    bool repeats_pass;
    struct hash_table ids;    /* of this pass */
    struct hash_table newest; /* the latest message about each key in this pass */
    json_t *field_cache;      /* a member's name to the index of its field, or -1 */
    struct mapping probe;     /* reads a part before it becomes a row */
    uint64_t probe_hash;      /* of the names that it is bound to */
    struct arena arena;       /* of the row at hand */
    struct json_columns columns;
};

/* The part of a record that becomes one row. */
struct record_part {
    struct unwrapped record;
    const char *list_name; /* NULL, as is the item, unless a list is expanded */
    json_t *item;
    unsigned occurrence, siblings; /* of the item, as in struct row_record */
};

/* transform_apply.c */
/* Hashes what tells an item from the others of its list, in any order. */
uint64_t transform_item_hash(struct row *row);
/* The same without the amounts. */
uint64_t transform_group_hash(struct row *row);
uint64_t transform_amounts_hash(struct row *row);

/* transform_columns.c */
/* Returns the index of the field that a member's name stands for, or -1. */
int transform_field_of(struct transform *transform, const char *name);
/* Finds a column in the item, the fields or an envelope. */
struct found_member transform_find(const struct record_part *part, const char *path,
                                   bool envelope_first);
/* Sets transform->columns. Returns a value that keeps them valid until the caller releases it. */
json_t *transform_columns(struct transform *transform, const struct record_part *part,
                          struct table_row *out);

#endif
