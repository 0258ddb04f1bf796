/* SPDX-License-Identifier: Apache-2.0 */
/* The money in the rows of an order. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_AMOUNTS_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_AMOUNTS_H

#include "client/cli/import/order_json.h"
#include "client/cli/import/order_row.h"

__extension__ typedef __int128 order_nanos;

/* These return false after they have marked the row as bad. */

/* An amount from 0. Without a value, it has no currency. */
bool order_read_amount(struct row *row, const char *field, const char *currency_field,
                       struct souk_money *out);
bool order_read_sums(struct row *row, bool whole, struct order_amounts *out);
/* What so many units were paid, after the line's discount. Sets *out_negative instead of a sign. */
bool order_read_total(struct row *row, int64_t quantity, struct order_carry *carry,
                      struct souk_money *total, bool *out_negative);

/* Adds the amount to a member of `amounts`. */
void order_amounts_add(struct order_amounts *amounts, int64_t *member,
                       const struct souk_money *money);
struct souk_money order_amounts_money(const struct order_amounts *amounts,
                                      int64_t micros);
/* Returns the field that differs, or NULL. */
const char *order_amounts_join(struct order_amounts *all,
                               const struct order_amounts *own);
/* Appends a line of money alone, unless its `field` is 0. */
void order_write_money_line(struct buffer *json, const char *reference, const char *field,
                            const struct souk_money *money, bool cancelled);
/* Appends the lines that the sums add, ends the list of lines, and appends the order's discount and refund. */
void order_amounts_write(const struct order_amounts *amounts, bool cancelled,
                         struct buffer *json);

#endif
