/* SPDX-License-Identifier: Apache-2.0 */
/* Between the command line and the JSON of cli_rpc, for the commands about stock and holds. */
#ifndef SOUK_CLIENT_CLI_STOCK_JSON_H
#define SOUK_CLIENT_CLI_STOCK_JSON_H

#include "client/cli/core/cli_rpc.h"

/* Fields of a response; a missing one is "" or 0. */
const char *field_text(const json_t *object, const char *key);
int64_t field_number(const json_t *object, const char *key);
int64_t field_time_ms(const json_t *object, const char *key);
/* An enum value without its prefix, in lower case: "held" for HOLD_STATE_HELD. */
json_t *field_word(const json_t *object, const char *key, const char *prefix);
/* Copies the field unless it is missing, false, 0 or empty. */
void field_copy(json_t *to, const json_t *from, const char *key);
/* Its ids and buckets, borrowed from `level`. */
struct souk_stock_level field_level(const json_t *level);

/* Options into a request. False: the usage error has been reported. */
bool option_time(struct cli *cli, const char *name, json_t *request, const char *key);
/* These go into the fields that have their names; `names` ends with NULL. */
bool option_texts(struct cli *cli, const char *const names[], json_t *request);
bool option_list(struct cli *cli, const char *name, json_t *request);
bool option_near(struct cli *cli, json_t *request);
bool option_trace(struct cli *cli, json_t *request); /* --lot and --serials */
/* Frees the request of a command whose usage error has been reported. */
enum command_exit option_refused(json_t *request);

#endif
