/* SPDX-License-Identifier: Apache-2.0 */
/* What workbook.c loads for workbook_sheet.c. */
#ifndef SOUK_CLIENT_CLI_WORKBOOK_PRIVATE_H
#define SOUK_CLIENT_CLI_WORKBOOK_PRIVATE_H

#include "client/cli/formats/workbook.h"
#include "shard/base/arena.h"
#include "shard/base/buffer.h"

/* The text of an element that is made of runs, without its phonetic guides. */
struct workbook_text {
    struct buffer text;
    bool inside;
    bool phonetic;
};

struct workbook {
    int fd;
    bool from_1904;
    bool uncalculated; /* its writer leaves formulas to the spreadsheet that opens it */
    struct workbook_sheet {
        const char *name;
        const char *relation;
        const char *path; /* NULL: it has no cells, as a chart */
        bool hidden;
    } sheets[WORKBOOK_SHEETS_MAX];
    size_t sheet_count;
    struct buffer strings; /* each with its NUL */
    struct buffer offsets; /* uint32_t, into `strings` */
    struct buffer styles;  /* const char *: the number format of each */
    struct arena arena;
    /* While loading. */
    const char *strings_path, *styles_path;
    struct buffer formats; /* struct workbook_format */
    bool in_formats, in_styles;
    struct workbook_text string;
};

void workbook_text_start(struct workbook_text *text, const char *name);
void workbook_text_end(struct workbook_text *text, const char *name);
/* Text beyond CSV_ROW_BYTES_MAX is dropped; its row is then too long. */
void workbook_text_add(struct workbook_text *text, struct slice more);
/* Ends the text with a NUL, decodes its _xHHHH_ escapes, and begins the next. Borrowed. */
const char *workbook_text_take(struct workbook_text *text);

#endif
