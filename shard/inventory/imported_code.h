/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Single-use promotion codes of another system (feature level 4). A shard knows only a keyed hash of a code, which also selects
 * the shard. The promotion's shard counts its use, as for a signed code.
 */
#ifndef SOUK_SHARD_INVENTORY_IMPORTED_CODE_H
#define SOUK_SHARD_INVENTORY_IMPORTED_CODE_H

#include "shard/base/hash.h"

struct inventory;

struct imported_code {
    struct hash128 id;
    uint64_t promotion; /* promotion_key; 0: there is no such code */
    int64_t expire_ms;  /* 0: never */
    uint32_t customer;  /* buyer_kept_bits, if it is tied */
    bool tied;
    bool used;    /* in the other system */
    bool removes; /* in a command */
};

/* Its members, for the codecs of commands and reads. */
/* clang-format off */
#define IMPORTED_CODE_ROWS (NUMBER, id_high, id.high) (NUMBER, id_low, id.low) (NUMBER, promotion) (NUMBER, expire_ms) \
    (NUMBER, customer) (NUMBER, tied) (NUMBER, used) (NUMBER, removes)
/* clang-format on */

struct imported_code imported_code_find(const struct inventory *inventory,
                                        struct hash128 id);

#endif
