/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the user why a stream of rows has ended and is opened again. */
#ifndef SOUK_CLIENT_CLI_IMPORT_RETRY_NOTICE_H
#define SOUK_CLIENT_CLI_IMPORT_RETRY_NOTICE_H

struct souk_error;

/* Writes to stderr, unless *told shows that this cause was the last one. The caller sets *told to
 * NULL at first, and whenever the stream makes progress. */
void retry_notice(const struct souk_error *error, const char **told);

#endif
