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

/* The offset may be below the position, to read the marked record again. */
enum kafka_start kafka_start_decide(const struct kafka_start_facts *facts,
                                    int64_t *out_offset);

/*
 * From its first record with several rows on, a partition is numbered widely: each offset has 1,024
 * sequences, above 2^52. A stored sequence thus shows which numbering it belongs to.
 */
bool kafka_sequence_is_wide(uint64_t sequence);
uint64_t kafka_sequence_of_row(bool wide, int64_t offset, unsigned item);
/* The sequence that covers all records below `position`, and the reverse. */
uint64_t kafka_sequence_of_position(bool wide, int64_t position);
int64_t kafka_sequence_position(uint64_t sequence);
/* The reverse of kafka_sequence_of_row. */
int64_t kafka_sequence_offset(uint64_t sequence);
unsigned kafka_sequence_item(uint64_t sequence);

#endif
