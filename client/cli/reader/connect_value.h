/* SPDX-License-Identifier: Apache-2.0 */
/* The logical types of Kafka Connect and Debezium as plain JSON values. Pure. */
#ifndef SOUK_CLIENT_CLI_READER_CONNECT_VALUE_H
#define SOUK_CLIENT_CLI_READER_CONNECT_VALUE_H

#include <jansson.h>

/* Returns the number that a base64 string encodes with this many decimals, or NULL. */
json_t *connect_decimal(const json_t *encoded, json_int_t scale);
/* Replaces the decimals, dates and times inside `value`, and removes the members whose values the
 * database did not send. Without a `schema`, only decimals that state their scale are known. */
void connect_decode(json_t *value, const json_t *schema);

#endif
