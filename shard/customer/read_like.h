/* SPDX-License-Identifier: Apache-2.0 */
/* Finds customers by a part of their pseudonym. On the loop that owns the shard. */
#ifndef SOUK_SHARD_CUSTOMER_READ_LIKE_H
#define SOUK_SHARD_CUSTOMER_READ_LIKE_H

#include "shard/customer/customer.h"

/* Up to `most` customers with a profile that equal `pattern` in the bits of `mask`. mask.low is
 * 2^n - 1, and one row in 2^n is looked at. Returns their number. */
uint32_t customer_profiles_like(const struct customer_shard *shard,
                                struct hash128 pattern, struct hash128 mask,
                                struct hash128 *out_found, uint32_t most);

#endif
