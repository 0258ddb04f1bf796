/* SPDX-License-Identifier: Apache-2.0 */
/* The sale price of a catalogue row, which replaces the SKU's prices in the built-in list PRICE_LIST_SALE. */
#ifndef SOUK_CLIENT_CLI_IMPORT_IMPORT_SALE_H
#define SOUK_CLIENT_CLI_IMPORT_IMPORT_SALE_H

#include "client/cli/import/import_record.h"

/* Adds it to the mask of a converted row. A sale that cannot be read only warns, and leaves the stored one. */
void import_sale(struct import_rules *rules, struct row *row,
                 struct souk_import_row *record);

/* The mask entry that import_sale added: a path and, unless the sale is removed, "=" and JSON. NULL: none. */
const char *import_sale_entry(const struct souk_import_row *record);

/* Whether that entry comes from a file without the dates of sales. */
bool import_sale_keeps_period(const char *entry);

#endif
