/* SPDX-License-Identifier: Apache-2.0 */
/* What the reader assumed or changed, each said once with a count. Main thread. */
#ifndef SOUK_CLIENT_CLI_WARNINGS_H
#define SOUK_CLIENT_CLI_WARNINGS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    WARNINGS_MAX = 32,
    WARNING_VALUES_BYTES = 240, /* of the values that one warning lists */
    WARNING_BYTES = 320,
    WARNING_LIST_BYTES = 2048, /* of one that lists columns */
};

/* Zeroed at first. */
struct warnings {
    struct warning {
        char text[WARNING_LIST_BYTES];
        uint64_t rows; /* 0: about the whole file */
        uint64_t first_line;
        bool printed;
    } items[WARNINGS_MAX];
    size_t count;
};

/* `line` 0 is the whole file. `warnings` may be NULL. */
void warnings_add(struct warnings *warnings, uint64_t line, const char *text);
/* Also lists the first distinct values, so that a column of many values has one warning. */
void warnings_add_value(struct warnings *warnings, uint64_t line, const char *text,
                        const char *value);
/* Prints to stderr those that were not printed before: those about the file, and at its
 * `end` also those about rows. */
void warnings_print(struct warnings *warnings, bool end);
/* Sets "warnings" in a summary, if there are any. */
void warnings_output(const struct warnings *warnings, json_t *summary);

#endif
