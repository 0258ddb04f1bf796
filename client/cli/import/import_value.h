/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fields of an imported row as values. What an absent or empty one leaves alone stays as it
 * is; false: record->message says what is wrong. Strings last until the row is sent.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_VALUE_H
#define SOUK_CLIENT_CLI_IMPORT_VALUE_H

#include "client/cli/import/import_record.h"

/* A column's text in this row, NULL when absent or empty; a copy that lasts. */
const char *import_field(const struct import_record *record, const char *name);
const char *import_keep(struct import_record *record, const char *text);
/* Says what is wrong with a column: false. */
bool import_bad(struct import_record *record, const char *column, const char *what);

bool import_id(struct import_record *record, const char *column, bool required,
               const char **out_id);
bool import_words(struct import_record *record, const char *column,
                  const char **out_text);
/* From `least` up. */
bool import_number(struct import_record *record, const char *column, int64_t least,
                   int64_t *out_number);
bool import_price(struct import_record *record, const char *column,
                  const char *currency_column, struct souk_money *out_price);
/* The place of the text among `choices`, which end with NULL. */
bool import_choice(struct import_record *record, const char *column,
                   const char *const *choices, unsigned *out_choice);
/* Texts of a JSON list; false when it is none, or holds something else, or too many. */
bool import_json_list(struct import_record *record, const char *text,
                      const char **out_items, size_t most, size_t *out_count);
/* Ids with ';' between them, or a JSON list of them. */
bool import_ids(struct import_record *record, const char *column,
                const char *const **out_ids, size_t *out_count);
bool import_degrees(struct import_record *record, struct souk_location *location);
/* The column `attributes`, and those of other names. */
bool import_attributes(struct import_record *record,
                       const struct souk_attribute **out_attributes, size_t *out_count);
bool import_options(struct import_record *record, struct souk_sku *sku);
/* A JSON object: the names of a product's axes, each with its values. */
bool import_axes(struct import_record *record, struct souk_product *product);
bool import_embedding(struct import_record *record, struct souk_sku *sku);

#endif
