/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/quorum_index.h"

/* The end of the longest log among those voters, if they are a majority. */
static bool quorum_of(const struct raft_members *members,
                      const struct replica_status *const *heard, uint32_t count,
                      uint64_t *in_out_index)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool sound = !heard[i]->installing && heard[i]->failed == STATUS_OK;
        if (sound && raft_members_is_voter(members, heard[i]->replica_id)) {
            voters++;
            *in_out_index = heard[i]->last_index > *in_out_index ? heard[i]->last_index
                                                                 : *in_out_index;
        }
    }
    return voters >= raft_members_quorum(members);
}

bool quorum_index(const struct replica_status *const *heard, uint32_t count,
                  uint64_t *out_index)
{
    uint64_t index = 0, newest = 0;
    bool any = false;
    for (uint32_t i = 0; i < count; i++) {
        newest = heard[i]->members.version > newest ? heard[i]->members.version : newest;
    }
    /* The newest configuration may be one that a later leader has overwritten. Its predecessor
     * was committed, so what counts is that one or a successor of it. */
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_members *members = &heard[i]->members;
        if (members->count > 0 && members->version + 1 >= newest) {
            if (!quorum_of(members, heard, count, &index)) {
                return false;
            }
            any = true;
        }
    }
    if (any) {
        *out_index = index;
    }
    return any;
}
