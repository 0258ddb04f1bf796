/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of a warehouse's file as stock updates: a delta, or a quantity as the new value. */
#ifndef SOUK_CLIENT_CLI_STREAM_ROWS_H
#define SOUK_CLIENT_CLI_STREAM_ROWS_H

#include "client/cli/reader/row.h"
#include "client/include/souk/stock_stream.h"

extern const struct schema stream_rows_schema;

/* False: the row is bad, and the update is one that no server accepts. The row's schema may
 * lack `quantity`. */
bool stream_rows_update(struct row *row, struct souk_stock_update *out);

#endif
