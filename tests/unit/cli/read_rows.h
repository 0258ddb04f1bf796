/* SPDX-License-Identifier: Apache-2.0 */
/* Text through the file reader, for tests. */
#ifndef SOUK_TESTS_UNIT_CLI_READ_ROWS_H
#define SOUK_TESTS_UNIT_CLI_READ_ROWS_H

#include "client/cli/reader/file_reader.h"

/* Appends what a row that is neither bad nor skipped means, or marks it as bad. */
typedef void read_rows_show(struct row *row, FILE *out);

struct read_rows {
    const struct schema *schema;
    struct reader_options options;
    const char *transforms[2][2]; /* names and values, as transform_option takes them */
    read_rows_show *show; /* NULL: the fields that have a column, with '|' between them */
    size_t step;          /* bytes per piece; 0: all at once */
};

/* One line per row: "2: shown", "3: bad: message" or "4: skipped: reason"; then "warning: text"
 * for each, or "refused: message" for the file. Passes are repeated while the reader learns.
 * Valid until the next call. */
const char *read_rows(const struct read_rows *how, struct slice text);

#endif
