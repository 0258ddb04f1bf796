/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of levels, allotments, deliveries and lots as records. Each function returns false if the row is bad. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_STOCK_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_STOCK_H

#include "client/cli/import/import_record.h"

bool import_stock_row(struct import_rules *rules, struct row *row,
                      struct souk_import_row *out);
bool import_allotment_row(struct import_rules *rules, struct row *row,
                          struct souk_import_row *out);
bool import_delivery_row(struct import_rules *rules, struct row *row,
                         struct souk_import_row *out);
bool import_lot_row(struct import_rules *rules, struct row *row,
                    struct souk_import_row *out);

#endif
