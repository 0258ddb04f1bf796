/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader of every command that takes rows from a file: bytes in, rows of a schema out.
 * It joins a table (formats/table.h), record transforms, a mapping, a vendor's format and a
 * notation, and can make several passes over one file, each knowing what the earlier ones found.
 * Main thread.
 */
#ifndef SOUK_CLIENT_CLI_FILE_READER_H
#define SOUK_CLIENT_CLI_FILE_READER_H

#include "client/cli/core/text.h"
#include "client/cli/reader/transform.h"
#include "client/cli/reader/vendor.h"
#include "shard/base/hash_table.h"

/* Zeroed: everything is detected. Strings are borrowed. */
struct reader_options {
    struct mapping_rule rules[MAPPING_RULES_MAX + 1];
    size_t rule_count;
    const char *encoding;
    const char *sheet; /* of a workbook: its name, or its number from 1 */
    unsigned habits;   /* enum notation_habit */
    bool local_time;
    bool no_vendor;
};

/* One pass. */
struct reader_pass {
    /* Every row, also one that is skipped or bad. False ends the pass with CANCELLED. */
    bool (*row)(void *context, struct row *row);
    /* The header of a CSV file, before the first row; may be NULL. */
    void (*header)(void *context, const struct table_row *header);
    void *context;
    struct arena *arena;       /* for the values of rows */
    struct warnings *warnings; /* NULL: not collected */
    /* The rows are history, so a refunded purchase comes as itself and then as its return.
     * Otherwise they are news, and it comes as the return alone. */
    bool history;
    bool repeats_pass; /* as in transform_begin */
};

struct file_reader {
    struct reader_options options;
    struct mapping mapping;
    struct transform *transform;
    struct notation notation;
    struct vendor_parents parents;
    size_t parents_before;     /* this pass */
    struct hash_table returns; /* the actors and SKUs of the file's own rows of returns */
    uint32_t returns_before;   /* this pass */
    bool refunds;              /* a purchase was marked as refunded */
    struct reader_pass pass;
    struct table *table;
    uint64_t names_hash; /* of the JSON row that `mapping` is bound to; 0: none */
    bool bound;
    bool reported; /* the uses of its columns */
    bool refused;
    char sheet[TEXT_SHOWN_BYTES]; /* the name of the one that was read */
    unsigned best; /* the most columns recognised in a line that was no header */
    char problem[ROW_MESSAGE_BYTES + 32];
    struct arena scratch;
    struct arena labels; /* for the cells of one line of a workbook */
    struct row row;
};

struct file_reader *file_reader_new(const struct schema *schema,
                                    const struct reader_options *options);
void file_reader_free(struct file_reader *reader);

void file_reader_begin(struct file_reader *reader, const struct reader_pass *pass);
/* INVALID with a problem if the file as a whole cannot be read; CANCELLED. */
MUST_USE enum status file_reader_feed(struct file_reader *reader, struct slice piece,
                                      struct problem *problem);
MUST_USE enum status file_reader_end(struct file_reader *reader, struct problem *problem);
/* Instead of these two, for a file that workbook_detect accepts: the sheet of the options, or
 * the only one with a header that fits. */
MUST_USE enum status file_reader_workbook(struct file_reader *reader, int fd,
                                          struct problem *problem);
/* A whole pass over a file that may be compressed; NULL is standard input. `out_digest` is as
 * in source_digest, and may be NULL. */
MUST_USE enum status file_reader_read(struct file_reader *reader, const char *path,
                                      const struct reader_pass *pass, char *out_digest,
                                      struct problem *problem);
/* In a pass's callback: the row at hand as release 0.2 read it, which warns of nothing.
 * `notation` is room for its notation. */
void file_reader_former(struct file_reader *reader, struct notation *notation,
                        struct row *out);
/* After a pass: whether another one could read some rows better. */
bool file_reader_learnt(struct file_reader *reader);
/* Whether the file has had neither a header nor JSON. */
bool file_reader_empty(const struct file_reader *reader);

#define READER_SKIP_EMPTY "empty lines"

#endif
