/* SPDX-License-Identifier: Apache-2.0 */
/* The random keys that a cluster gets when its store is created. No log line or status shows them. */
#ifndef SOUK_SHARD_BASE_SECRET_H
#define SOUK_SHARD_BASE_SECRET_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SECRET_BYTES = 32,
};

/* All zero: there is none. */
struct secret {
    uint8_t bytes[SECRET_BYTES];
};

struct cluster_secrets {
    /* If there is none, the key derives from the cluster id and the hash seed. */
    struct secret pseudonym;
    /* Signs tokens until the first rotation. A store of feature level 1 or 2 has none. */
    struct secret token;
};

static inline bool secret_is_set(const struct secret *secret)
{
    uint8_t any = 0;
    for (unsigned i = 0; i < SECRET_BYTES; i++) {
        any |= secret->bytes[i];
    }
    return any != 0;
}

#endif
