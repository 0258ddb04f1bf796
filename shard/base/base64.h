/* SPDX-License-Identifier: Apache-2.0 */
/* Base64 (RFC 4648). Pure. */
#ifndef SOUK_SHARD_BASE_BASE64_H
#define SOUK_SHARD_BASE_BASE64_H

#include <stdbool.h>

#include "shard/base/slice.h"

enum base64_form {
    /* Written with "+/" and padding. Read in either alphabet, padded or not. */
    BASE64_JSON,
    /* Written and read with "-_" and no padding. The unused last bits must be zero. */
    BASE64_TOKEN,
};

/* Returns the number of characters written: at most 4 for each 3 bytes begun, and no NUL. */
size_t base64_encode(struct slice bytes, enum base64_form form, char *out_text);
/* Returns false for malformed text. `out_bytes` has room for 3 bytes per 4 characters. */
bool base64_decode(struct slice text, enum base64_form form, uint8_t *out_bytes,
                   size_t *out_size);

#endif
