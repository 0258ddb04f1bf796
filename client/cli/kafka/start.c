/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/start.h"

enum {
    WIDE_ITEM_BITS = 10,
};

static const uint64_t wide_base = UINT64_C(1) << 52;

enum kafka_start kafka_start_decide(const struct kafka_start_facts *facts,
                                    int64_t *out_offset)
{
    *out_offset = facts->low;
    if (facts->position == 0) {
        *out_offset = facts->since > facts->low ? facts->since : facts->low;
        /* The connector commits 0 when it begins to wait for a partition's first record. */
        if (facts->committed == 0 && facts->low > 0 && facts->since <= facts->low &&
            !facts->skip_deleted) {
            return KAFKA_START_DELETED;
        }
        return facts->since < 0 && facts->committed > 0 ? KAFKA_START_OTHER_STORE
                                                        : KAFKA_START_READ;
    }
    if (facts->position > facts->high) {
        return KAFKA_START_SHORTER;
    }
    if (facts->position < facts->low) {
        return facts->skip_deleted ? KAFKA_START_READ : KAFKA_START_DELETED;
    }
    bool comparable = facts->marked > facts->low && facts->marked <= facts->position;
    *out_offset = comparable ? facts->marked - 1 : facts->position;
    return KAFKA_START_READ;
}

bool kafka_sequence_is_wide(uint64_t sequence)
{
    return sequence >= wide_base;
}

uint64_t kafka_sequence_of_position(bool wide, int64_t position)
{
    return wide ? wide_base + ((uint64_t)position << WIDE_ITEM_BITS) : (uint64_t)position;
}

uint64_t kafka_sequence_of_row(bool wide, int64_t offset, unsigned item)
{
    return kafka_sequence_of_position(wide, offset) + item + 1;
}

int64_t kafka_sequence_position(uint64_t sequence)
{
    return (int64_t)(kafka_sequence_is_wide(sequence)
                         ? (sequence - wide_base) >> WIDE_ITEM_BITS
                         : sequence);
}

int64_t kafka_sequence_offset(uint64_t sequence)
{
    return kafka_sequence_position(sequence - 1);
}

unsigned kafka_sequence_item(uint64_t sequence)
{
    return kafka_sequence_is_wide(sequence)
               ? (unsigned)((sequence - 1) % (1U << WIDE_ITEM_BITS))
               : 0;
}
