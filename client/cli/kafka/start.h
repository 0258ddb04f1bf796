/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where to start reading a partition. Pure. The record at offset N is update N + 1 of the partition's source, so
 * the source's position is the next offset to apply.
 */
#ifndef SOUK_CLIENT_CLI_KAFKA_START_H
#define SOUK_CLIENT_CLI_KAFKA_START_H

#include <stdbool.h>
#include <stdint.h>

struct kafka_start_facts {
    int64_t position; /* in the store; 0: it has none */
    int64_t
        marked;   /* the sequence of the last record whose hash the store has; 0: none */
    int64_t low;  /* the partition's first offset */
    int64_t high; /* the one after its last */
    int64_t committed; /* by the consumer group; below 0: none */
    int64_t since;     /* the offset of the input's `since`; below 0: it has none */
    bool skip_deleted;
};

enum kafka_start {
    KAFKA_START_READ,
    KAFKA_START_OTHER_STORE, /* the partition was read, but not into this store */
    KAFKA_START_SHORTER,     /* it ends before the position */
    KAFKA_START_DELETED,     /* it begins after the position */
};

/* The offset may be below the position, to compare the marked record. */
enum kafka_start kafka_start_decide(const struct kafka_start_facts *facts,
                                    int64_t *out_offset);

#endif
