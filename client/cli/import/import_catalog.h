/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What rows mean by the store's catalogue: the SKU of an order line that has only a name, and a
 * weight or volume as the SKU's counted steps. A survey notes in the rules what it lacks, and
 * import_catalog_note then supplies it. Main thread.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_CATALOG_H
#define SOUK_CLIENT_CLI_IMPORT_CATALOG_H

#include "client/cli/import/import_record.h"

/* Keeps the SKU's unit, and its id if an order line has its name. */
void import_catalog_note(struct import_rules *rules, const struct souk_sku *sku);
/* Gives a row with an `item_name` its sku_id. False: the row is bad. */
bool import_item(struct import_rules *rules, struct row *row);
/* row_number for a quantity of the row's SKU, which may be in a unit: "2.5 kg", or by the
 * field `unit`. */
bool import_quantity(struct import_rules *rules, struct row *row, const char *field,
                     int64_t least, int64_t *out_steps);
/* Reads min_quantity, and converts it and the amounts from the row's unit to counted steps. */
bool import_price_unit(struct import_rules *rules, struct row *row,
                       struct souk_import_list_price *price);
/* For a movement or a count, which has no survey: where it names a unit, rewrites its number as
 * steps, or marks it as bad. Keeps the SKU's unit in rules->units, which the caller frees or
 * clears. False: `error` says why the SKU's unit is not known. For a streamed price, it only fetches the unit. */
bool import_movement_steps(struct import_rules *rules, struct souk_client *client,
                           const struct souk_call_options *options, struct row *row,
                           struct souk_error *error);

#endif
