/* SPDX-License-Identifier: Apache-2.0 */
/* A row of souk import prices as a record. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_PRICES_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_PRICES_H

#include "client/cli/import/import_record.h"

/* Returns false if the row is bad. */
bool import_price_row(struct import_rules *rules, struct row *row,
                      struct souk_import_row *out);

#endif
