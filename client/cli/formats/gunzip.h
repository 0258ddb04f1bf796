/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a file, and inflates it if it is gzip (RFC 1952). libarchive does not verify gzip's CRC and length,
 * so zlib does this part. */
#ifndef SOUK_CLIENT_CLI_FORMATS_GUNZIP_H
#define SOUK_CLIENT_CLI_FORMATS_GUNZIP_H

#include "shard/base/slice.h"
#include "shard/base/status.h"

struct gunzip;

/* Borrows `fd`. */
struct gunzip *gunzip_new(int fd);
/* Returns the next piece, borrowed until the next call and empty at the end. Fails with CHECKSUM or IO. */
MUST_USE enum status gunzip_read(struct gunzip *gunzip, struct slice *out_piece,
                                 struct problem *problem);
void gunzip_free(struct gunzip *gunzip);

#endif
