/* SPDX-License-Identifier: Apache-2.0 */
/* SET_SESSION_CLICKS: a table of SessionId, ItemId and Time, with one click per row. */
#ifndef SOUK_CLIENT_CLI_SET_CLICKS_H
#define SOUK_CLIENT_CLI_SET_CLICKS_H

#include "client/cli/datasets/set_reader.h"

/* Whether a file has the header of clicks. */
bool set_clicks_detect(const char *path);
/* As file_reader_read. */
MUST_USE enum status set_clicks_read(const char *path,
                                     const struct set_callbacks *callbacks,
                                     char *out_digest, struct problem *problem);

#endif
