/* SPDX-License-Identifier: Apache-2.0 */
/* What to type next after a refusal, with what was typed filled in. Pure. */
#ifndef SOUK_CLIENT_CLI_NEXT_STEP_H
#define SOUK_CLIENT_CLI_NEXT_STEP_H

#include "client/cli/core/command.h"
#include "client/include/souk/common.h"

enum {
    NEXT_STEP_BYTES = 512,
};

/* `souk outcome` had asked before: the request was not applied, and never will be. A server
 * that stops, or a lost connection, cancels without a reason. */
bool next_is_settled(const struct souk_error *error);

/* Whether a node refused the call, as opposed to a connection that failed. */
bool next_node_answered(const struct souk_error *error);

/* What happened: the server's message, or a truer one where the command is known. */
const char *next_sentence(const struct command_line *line,
                          const struct souk_error *error);

/* Every failure has one. */
void next_step(const struct command_line *line, const struct souk_error *error,
               char out[NEXT_STEP_BYTES]);

#endif
