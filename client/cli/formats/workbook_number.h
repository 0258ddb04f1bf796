/* SPDX-License-Identifier: Apache-2.0 */
/* A workbook stores dates, percentages and codes with leading zeros as numbers with a format.
 * ECMA-376 part 1, 18.8.30 and 18.8.31. Pure. */
#ifndef SOUK_CLIENT_CLI_WORKBOOK_NUMBER_H
#define SOUK_CLIENT_CLI_WORKBOOK_NUMBER_H

#include <stdbool.h>

enum {
    WORKBOOK_NUMBER_BYTES = 64,
    WORKBOOK_LABEL_BYTES = 512,
};

/* The format code of a built-in id, as far as it matters here. */
const char *workbook_builtin_format(unsigned long id);
/* Writes a cell's stored value as text. Numbers keep all their digits, whatever the format
 * shows. True if the text is a plain number with a decimal point. */
bool workbook_number(const char *value, const char *format, bool from_1904,
                     char out[WORKBOOK_NUMBER_BYTES]);
/* Writes an id as its format shows it, such as A-00042 for 42 and "A-"00000. Returns false if the format is
 * not one of digits and literals, or does not apply to the value. */
bool workbook_label(const char *value, bool numeric, const char *format,
                    char out[WORKBOOK_LABEL_BYTES]);

#endif
