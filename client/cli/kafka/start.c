/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/kafka/start.h"

enum kafka_start kafka_start_decide(const struct kafka_start_facts *facts,
                                    int64_t *out_offset)
{
    *out_offset = facts->low;
    if (facts->position == 0) {
        *out_offset = facts->since > facts->low ? facts->since : facts->low;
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
