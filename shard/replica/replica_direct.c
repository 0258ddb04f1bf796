/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_direct.h"

#include "shard/replica/replica_private.h"

bool replica_direct_ready(const struct replica *replica, const struct read_index *at)
{
    uint64_t index = replica_readable_index(replica);
    return index != 0 && !replica->freeze.row.frozen &&
           (at->index != 0 ? index >= at->index
                           : replica->single && replica_leads(replica));
}

bool replica_direct_read(struct replica *replica, struct moment now,
                         const struct read_index *at, struct replica_read *read)
{
    if (at->index == 0) {
        read->clock_ms = replica_bounded_ms(replica, now);
    } else {
        read->clock_ms = at->clock_ms > replica->applied_log_ms ? at->clock_ms
                                                                : replica->applied_log_ms;
    }
    enum machine_due due = replica->machine->ops->query_due(
        replica->machine, read->query, read->clock_ms, false, &replica->scratch);
    arena_reset(&replica->scratch);
    if (due != MACHINE_DUE_NOTHING) {
        return false;
    }
    memset(read->answer, 0, sizeof *read->answer);
    read->stamp = replica_stamp(replica);
    return replica_read_machine(replica, now, read);
}
