/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Columns that change what a price or a quantity means, such as a customer group or a stock status. The field
 * `status` is interpreted. An unused column makes its row ambiguous if its name and its value are known
 * to make such a change. An unknown value only warns. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_READER_MEANING_H
#define SOUK_CLIENT_CLI_READER_MEANING_H

#include "client/cli/reader/mapping.h"

/* Finds the columns, after all others have got their use. */
void meaning_bind(struct mapping *mapping);
/* Sets the row's condition, or marks the row as ambiguous. */
void meaning_apply(struct mapping *mapping, struct row *row);

#endif
