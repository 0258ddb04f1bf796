/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What `souk export` writes: kinds of rows, their columns, and both their forms. The same
 * names stand in the first line of CSV and as keys of JSON; `souk import` reads either.
 */
#ifndef SOUK_CLIENT_CLI_EXPORT_ROWS_H
#define SOUK_CLIENT_CLI_EXPORT_ROWS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "client/include/souk/souk.h"

enum {
    EXPORT_COLUMNS_MAX = 53,
};

enum export_format {
    EXPORT_CSV,
    EXPORT_JSONL,
};

/* Each is a JSON object whose members are columns; empty ones are left out. */
json_t *export_location(const struct souk_location *location);
json_t *export_product(const struct souk_product *product);
json_t *export_sku(const struct souk_sku *sku);
json_t *export_identifier(const struct souk_identifier *identifier);
json_t *export_allotment(const struct souk_stock_level *level,
                         const struct souk_stock_allotment *allotment);
json_t *export_level(const struct souk_stock_level *level);
json_t *export_customer(const struct souk_customer *customer);
/* An element of the column souk_persona, which leaves out the row's customer_id. */
json_t *export_persona(const struct souk_persona_record *record);
json_t *export_event(const struct souk_event *event);
/* A row per level that it changed: `other` is the second one of a move between locations. */
json_t *export_movement(const struct souk_movement *movement, bool other);

/* The first line: columns end with NULL. */
void export_header(FILE *out, const char *const *columns);
/* The reference is taken. */
void export_row(FILE *out, enum export_format format, const char *const *columns,
                json_t *row);

#endif
