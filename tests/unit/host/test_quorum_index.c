/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/quorum_index.h"

#include "tests/lib/test.h"

/* Replicas 1 to `voters` vote, and one more learns. */
static struct replica_status status_of(uint64_t replica_id, uint32_t voters,
                                       uint64_t last_index)
{
    struct replica_status status = {.replica_id = replica_id, .last_index = last_index};
    status.members = (struct raft_members){.version = voters, .count = voters + 1};
    for (uint32_t i = 0; i <= voters; i++) {
        status.members.member[i] =
            (struct raft_member){.replica_id = i + 1,
                                 .node_id = i + 1,
                                 .role = i < voters ? RAFT_VOTER : RAFT_LEARNER};
    }
    return status;
}

TEST(quorum_index, is_the_last_of_any_log_of_a_majority)
{
    const struct replica_status one = status_of(1, 3, 40);
    const struct replica_status two = status_of(2, 3, 50);
    const struct replica_status learner = status_of(4, 3, 90);
    const struct replica_status *heard[] = {&one, &learner, &two};
    uint64_t index = 0;
    EXPECT(!quorum_index(heard, 0, &index));
    EXPECT(!quorum_index(heard, 1, &index));
    EXPECT(!quorum_index(heard, 2, &index)); /* who learns is no part of it */
    EXPECT(quorum_index(heard, 3, &index));
    EXPECT_EQ(index, 50);
}

TEST(quorum_index, counts_by_the_newest_members_that_are_known)
{
    const struct replica_status old = status_of(1, 3, 40);
    const struct replica_status too_old = status_of(2, 3, 41);
    const struct replica_status fresh = status_of(3, 5, 42);
    const struct replica_status fourth = status_of(4, 5, 39);
    const struct replica_status *heard[] = {&old, &too_old, &fresh, &fourth};
    uint64_t index = 0;
    EXPECT(quorum_index(heard, 2, &index));
    EXPECT(quorum_index(heard, 3, &index)); /* three of five */
    EXPECT_EQ(index, 42);
    EXPECT(!quorum_index(heard + 2, 2, &index));
}

/* Of 1 to 4, replica 1 alone logged the removal of 4. The next leader removed 1 instead, and
 * committed more with 3 and 4, which replica 2 has not seen. */
TEST(quorum_index, does_not_trust_a_configuration_that_may_have_been_overwritten)
{
    struct replica_status deposed = status_of(1, 3, 41);
    const struct replica_status behind = status_of(2, 4, 41);
    const struct replica_status *heard[] = {&deposed, &behind};
    uint64_t index = 0;
    deposed.members.version = behind.members.version + 1;
    EXPECT(!quorum_index(heard, 2, &index));
}

TEST(quorum_index, does_not_count_who_has_no_state_of_its_own)
{
    const struct replica_status one = status_of(1, 3, 40);
    struct replica_status two = status_of(2, 3, 50);
    const struct replica_status *heard[] = {&one, &two};
    uint64_t index = 0;
    two.installing = true;
    EXPECT(!quorum_index(heard, 2, &index));
    two.installing = false;
    two.failed = STATUS_CHECKSUM;
    EXPECT(!quorum_index(heard, 2, &index));
}
