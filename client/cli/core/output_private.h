/* SPDX-License-Identifier: Apache-2.0 */
/* The writers behind output.h. */
#ifndef SOUK_CLIENT_CLI_CORE_OUTPUT_PRIVATE_H
#define SOUK_CLIENT_CLI_CORE_OUTPUT_PRIVATE_H

#include "client/cli/core/output.h"

enum {
    OUTPUT_JSON_FLAGS = JSON_REAL_PRECISION(9),
};

/* The header has the keys of `columns` (may be NULL), then every other key of the rows. */
void output_csv(FILE *out, const struct output_column *columns, const json_t *rows);
/* Writes one document, which YAML 1.1 and 1.2 both read with the types that `value` has. */
void output_yaml(FILE *out, json_t *value);

#endif
