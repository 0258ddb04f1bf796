/* SPDX-License-Identifier: Apache-2.0 */
/* A row of souk import prices as a record. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_PRICES_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_PRICES_H

#include "client/cli/core/cli.h"
#include "client/cli/import/import_record.h"

/* Sets rules->price_lists, unless the document cannot be read. */
void import_find_price_lists(struct cli *cli, struct import_rules *rules);
/* Returns false if the row is bad. */
bool import_price_row(struct import_rules *rules, struct row *row,
                      struct souk_import_row *out);

#endif
