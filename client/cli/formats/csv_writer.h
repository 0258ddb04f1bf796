/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CSV (RFC 4180) that a spreadsheet opens safely. A text that would start a formula is
 * guarded with an apostrophe, which table.h removes again.
 */
#ifndef SOUK_CLIENT_CLI_CSV_WRITER_H
#define SOUK_CLIENT_CLI_CSV_WRITER_H

#include "shard/base/buffer.h"

/* Whether the text is any apostrophes followed by one of = + - @ tab or carriage return. */
bool csv_is_formula(const char *text);
/* Appends one cell, quoted if it needs to be; with `guard`, a formula is guarded. */
void csv_write_cell(struct buffer *out, const char *text, bool guard);
/* Appends cells with commas between them. With `guard`, signed numbers stay as they are. */
void csv_write_row(struct buffer *out, const char *const *cells, size_t count,
                   bool guard);

#endif
