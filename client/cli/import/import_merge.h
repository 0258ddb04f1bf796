/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one rule for rows that share a key. Rows that count units, or that conflict, are all rejected unless
 * --repeated says otherwise. The lots and statuses of a level and the parts of a kit are different rows of one
 * record, which is sent with the last of them. Rows are counted in one pass and settled in later ones.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_MERGE_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_MERGE_H

#include "client/cli/core/cli.h"
#include "client/cli/import/import_record.h"

enum import_repeated {
    IMPORT_REPEATED_REJECT,
    IMPORT_REPEATED_SUM,
    IMPORT_REPEATED_LAST,
};

/* Zeroed at first, except for `repeated`. */
struct import_merge {
    enum import_repeated repeated;
    struct hash_table groups; /* of the rows with one key */
    struct hash_table values; /* a hash of each field of a repeated key */
    struct hash_table sums;   /* of stock rows, with their negative quantities */
    json_t *kits;             /* the parts of each kit that has several rows */
};

struct merge_row {
    struct row *row;
    struct souk_import_row *record;
    struct souk_import_lot *lot; /* of a stock row; else NULL */
    uint64_t key;
    int64_t below_zero; /* as in import_rules */
};

/* Reads --repeated. Returns false after a usage error. */
bool import_repeated_option(struct cli *cli, bool may_sum, enum import_repeated *out);
void import_merge_close(struct import_merge *merge);
/* Whether the tables have reached their limit. */
bool import_merge_full(const struct import_merge *merge);
/* Notes a bad row, so that the other rows of its record are not taken for all of it. */
void import_merge_spoil(struct import_merge *merge, const struct merge_row *item);
/* Counts a row whose key may be repeated. */
void import_merge_count(struct import_merge *merge, const struct merge_row *item);
/* Gives the record and its lot their totals, or marks the row as bad or skipped. A lot that a later row
 * completes loses its sku_id. Returns whether the record is made of several rows. */
bool import_merge_settle(const struct import_merge *merge, const struct merge_row *item);
/* For a record that was read before the count: gives it its totals, and returns whether it is the one that
 * the store will keep. */
bool import_merge_final(const struct import_merge *merge, uint64_t key,
                        struct souk_import_row *record);

/* The line of the row that is sent for all rows of the key; 0 unless their units are added. */
uint64_t import_merge_sent_line(const struct import_merge *merge, uint64_t key);
/* Whether the row adds to an earlier row of its key, and does not replace it. */
bool import_merge_continues(const struct import_merge *merge,
                            const struct merge_row *item);

#endif
