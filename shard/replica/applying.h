/* SPDX-License-Identifier: Apache-2.0 */
/* The entry that this thread is applying, so that a crash can name it. */
#ifndef SOUK_SHARD_REPLICA_APPLYING_H
#define SOUK_SHARD_REPLICA_APPLYING_H

#include <stdint.h>

struct applying {
    uint64_t shard_id;
    uint64_t replica_id;
    uint64_t index; /* 0: none */
};

/* Safe in a signal handler. */
struct applying replica_applying(void);

#endif
