/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sheets of an Excel .xlsx workbook as rows of text. Only its shared strings and number
 * formats are kept in memory, up to WORKBOOK_BYTES_MAX. A row's line is its number in the sheet.
 */
#ifndef SOUK_CLIENT_CLI_WORKBOOK_H
#define SOUK_CLIENT_CLI_WORKBOOK_H

#include "client/cli/formats/csv_reader.h"

enum {
    WORKBOOK_SHEETS_MAX = 1024,
    WORKBOOK_BYTES_MAX = 256 * 1024 * 1024,
};

/* The texts of cells whose value is not known. */
#define WORKBOOK_NO_RESULT "#NO RESULT!" /* a formula that was never calculated */
#define WORKBOOK_MERGED    "#MERGED!" /* covered by a number above, which may be a sum */

struct workbook;

/* Whether a file begins like a ZIP archive. Its offset stays; a pipe is none. */
bool workbook_detect(int fd);
/* `fd` is borrowed until the close. INVALID with a problem. */
MUST_USE enum status workbook_open(int fd, struct workbook **out_workbook,
                                   struct problem *problem);
void workbook_close(struct workbook *workbook);

size_t workbook_sheet_count(const struct workbook *workbook);
const char *workbook_sheet_name(const struct workbook *workbook, size_t sheet);
bool workbook_sheet_hidden(const struct workbook *workbook, size_t sheet);
/* Rows without a value are left out. A text that is merged over several rows is in each.
 * A row's `fields` go on with "" up to CSV_FIELDS_MAX.
 * CANCELLED when a callback said so; INVALID with a problem. */
MUST_USE enum status workbook_read(struct workbook *workbook, size_t index,
                                   const struct csv_callbacks *callbacks,
                                   struct problem *problem);

#endif
