/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/experiment/assignment.h"
#include "shard/experiment/statistics.h"
#include "tests/lib/test.h"

/* Running experiments and stored answer ids depend on these values. */
TEST(assignment, never_changes)
{
    const struct assignment assignment = {assignment_salt("home-page"), 20, 3, {1, 2, 1}};
    char arms[33] = "";
    for (uint64_t actor = 0; actor < 32; actor++) {
        arms[actor] = (char)('0' + assignment_arm(&assignment, actor));
    }
    EXPECT_STRING(arms, "12001132033303232111303123230101");
    EXPECT_EQ(assignment_tag("for-you"), 31672690);
}

TEST(assignment, follows_the_weights_and_is_independent_between_experiments)
{
    const struct assignment first = {assignment_salt("a"), 10, 2, {3, 1}};
    const struct assignment second = {assignment_salt("b"), 0, 2, {1, 1}};
    const double shares[] = {0.3375, 0.3375, 0.1125, 0.1125, 0.05, 0.05};
    uint64_t counts[6] = {0};
    for (uint64_t actor = 0; actor < 100000; actor++) {
        counts[assignment_arm(&first, actor) * 2 + assignment_arm(&second, actor)]++;
    }
    EXPECT(statistics_split_p_value(counts, shares, 6) > 0.01);
    EXPECT(assignment_share(&first, 0) > 0.6749 && assignment_share(&first, 0) < 0.6751);
    EXPECT(assignment_share(&first, 2) > 0.0999 && assignment_share(&first, 2) < 0.1001);
}

TEST(assignment, a_tag_returns_from_an_answer_id)
{
    uint32_t most = (1U << ASSIGNMENT_TAG_BITS) - 1;
    EXPECT_EQ(assignment_tag_of(assignment_tag_bits(most)), most);
    EXPECT_EQ(assignment_tag_of(assignment_tag_bits(0x1234567)), 0x1234567);
}
