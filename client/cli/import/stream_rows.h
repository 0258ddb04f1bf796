/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of a warehouse's file as stock updates: a delta, or a quantity as the new value. */
#ifndef SOUK_CLIENT_CLI_STREAM_ROWS_H
#define SOUK_CLIENT_CLI_STREAM_ROWS_H

#include "client/cli/reader/row.h"
#include "client/include/souk/stock_stream.h"

enum {
    STREAM_MESSAGE_BYTES = 1 << 20, /* a message ends with the row that passes it */
};

/* clang-format off */
#define STREAM_LOT_FIELDS \
    {"lot", SCHEMA_OPTIONAL, "lot_number"}, {"expire_time", SCHEMA_OPTIONAL, "expires"}, \
    {"serials", SCHEMA_OPTIONAL, "serial_numbers"}
/* clang-format on */

extern const struct schema stream_rows_schema;

/* False: the row is bad, and the update is one that no server accepts. The row's schema may
 * lack `quantity`. */
bool stream_rows_update(struct row *row, struct souk_stock_lot_update *out);

#endif
