/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the bytes of a file into text whose lines end in a line feed. UTF-16 and UTF-32 are
 * detected and converted to UTF-8, as is an encoding that the user names. Other bytes pass
 * unchanged; table.h decides row by row whether they are UTF-8 or Windows-1252. Workbooks
 * and other formats that are not rows of text are refused by name.
 */
#ifndef SOUK_CLIENT_CLI_DECODER_H
#define SOUK_CLIENT_CLI_DECODER_H

#include "shard/base/buffer.h"
#include "shard/base/status.h"

struct decoder;

/* `encoding` is an iconv name, or NULL to detect it. */
struct decoder *decoder_new(const char *encoding);
/* An empty piece is the end of the input. `out_text` is borrowed until the next call and may
 * be empty. INVALID names the cause and the remedy. */
MUST_USE enum status decoder_feed(struct decoder *decoder, struct slice piece,
                                  struct slice *out_text, struct problem *problem);
/* The encoding being converted from; NULL if bytes pass unchanged. */
const char *decoder_encoding(const struct decoder *decoder);
void decoder_free(struct decoder *decoder);

/* Appends Windows-1252 text as UTF-8. False if the bytes are more likely another encoding. */
bool decoder_western(struct slice text, struct buffer *out);

#endif
