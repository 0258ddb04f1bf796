/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the columns of a file of orders that would change money or state if they were read otherwise. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_DOUBTS_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_DOUBTS_H

#include "client/cli/core/command.h"
#include "client/cli/import/order_row.h"
#include "shard/base/buffer.h"

/* Begins zeroed. */
struct order_doubts {
    struct buffer causes;  /* a sentence for each column that needs --map or --ignore */
    struct buffer options; /* that settle them, as shell words */
    bool known;            /* `rules` are those of the header */
    uint8_t rules[CSV_FIELDS_MAX]; /* of each column, from 1; 0: none */
};

/* Warns of what may be right as it is read. */
void order_doubts_check(struct order_doubts *doubts, struct row *row,
                        const struct order_facts *facts);
void order_doubts_close(struct order_doubts *doubts);

/* Appends the command as it was given, for a shell. */
void order_command_text(const struct command_line *line, struct buffer *out);

/* Whether the cell, which may be NULL, has a yes, a time or a number other than 0. */
bool order_cell_affirms(const char *cell);
bool order_cell_names_return(const char *cell);

#endif
