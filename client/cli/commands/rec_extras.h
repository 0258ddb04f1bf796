/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of recommendations that libsouk's structs lack, read from the response's JSON. */
#ifndef SOUK_CLIENT_CLI_COMMANDS_REC_EXTRAS_H
#define SOUK_CLIENT_CLI_COMMANDS_REC_EXTRAS_H

#include "client/cli/core/cli.h"

/* --profile, --device, --context-location and --utc-offset. False after a usage error. */
bool rec_extras_options(struct cli *cli, struct souk_recommend_extras *out_extras);
/* Completes the rows of items and the members beside them. `reply` is of a recommendation, a
 * ranking or an explanation. */
void rec_extras_add(const void *reply, json_t *rows, json_t *members);
/* A line of an explanation, if any rule acted. */
void rec_extras_show_rules(FILE *out, const void *reply);
/* Names the reply's experiment on stderr, if it has one. True for the holdout. */
bool rec_extras_say_experiment(const void *reply);

#endif
