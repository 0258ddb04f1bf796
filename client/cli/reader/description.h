/* SPDX-License-Identifier: Apache-2.0 */
/* Makes plain text of a catalogue row's descriptions, which shops write in HTML and at any length. */
#ifndef SOUK_CLIENT_CLI_READER_DESCRIPTION_H
#define SOUK_CLIENT_CLI_READER_DESCRIPTION_H

#include "client/cli/reader/row.h"

/* The text without tags, comments, scripts and styles, with its entities decoded and single spaces. Text that
 * has no markup is returned as it is. */
const char *description_plain(const char *html, struct arena *arena);
void description_clean_row(struct row *row);

#endif
