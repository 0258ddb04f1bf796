/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A row of Souk's own files as a record to be imported. The first row names the columns, in
 * any order; what each kind of file has is in import_record.c and in `souk import KIND
 * --help`. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_RECORD_H
#define SOUK_CLIENT_CLI_IMPORT_RECORD_H

#include "client/cli/formats/csv_reader.h"
#include "client/include/souk/souk.h"
#include "shard/base/arena.h"
#include "shard/base/identifier.h"

enum {
    IMPORT_COLUMNS_MAX = 17,
    IMPORT_ATTRIBUTES_MAX = 64,
    IMPORT_PATH_MAX = 32,
    IMPORT_AXES_MAX = 16,
};

enum import_kind {
    IMPORT_LOCATIONS,
    IMPORT_PRODUCTS,
    IMPORT_CATALOG,
    IMPORT_IDENTIFIERS,
    IMPORT_STOCK,
    IMPORT_ALLOTMENTS,
    IMPORT_CUSTOMERS,
    IMPORT_EVENTS,
    IMPORT_KINDS,
};

/* Zeroed but for arena, kind and changes at first. */
struct import_record {
    struct arena *arena; /* keeps the strings until they are sent */
    enum import_kind kind;
    bool changes; /* of SKUs that may be there: an empty name or state stays as it is */
    char problem[256]; /* of the header */
    int places[IMPORT_COLUMNS_MAX];
    struct {
        int place;
        char name[IDENTIFIER_BYTES_MAX + 1];
    } attributes[IMPORT_ATTRIBUTES_MAX];
    size_t attribute_count;

    /* The row at hand. */
    const struct csv_row *row;
    struct souk_import_row out;
    struct souk_attribute values[IMPORT_ATTRIBUTES_MAX];
    const char *path[IMPORT_PATH_MAX];
    const char *mask[IMPORT_COLUMNS_MAX + 1]; /* what the header names */
    size_t mask_count;
    char message[256];
};

/* "catalog"; it must be one. */
enum import_kind import_kind_of(const char *name);
/* Takes the names of the columns: the first row, or those of the row itself, each time.
 * False: record->problem says why they cannot be. */
bool import_record_header(struct import_record *record, const struct csv_row *row);
/* Where a column of this name stands in the row at hand; -1: nowhere. */
int import_record_place(const struct import_record *record, const char *name);
/* The SKU's id, or what else a row of this kind begins with. */
bool import_record_id(struct import_record *record, const struct csv_row *row,
                      const char **out_id);
/* Fills record->out; false: record->message says what is wrong. */
bool import_record_convert(struct import_record *record, const struct csv_row *row);

#endif
