/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/gate.h"
#include "tests/lib/test.h"

static struct gate_ticket *leave(struct gate *gate, struct gate_ticket *ticket)
{
    gate_leave(gate, ticket);
    return gate_admit_next(gate);
}

TEST(gate, admits_a_bounded_number_and_the_others_in_order)
{
    struct gate_ticket tickets[5] = {0}, *waiting = &tickets[2];
    struct gate gate;
    gate_init(&gate, 2);
    for (unsigned repeat = 0; repeat < 2; repeat++) {
        for (unsigned i = 0; i < 5; i++) {
            EXPECT_EQ(gate_enter(&gate, &tickets[i], 1), i < 2);
        }
    }
    EXPECT(leave(&gate, &waiting[0]) == NULL); /* it gives up */
    EXPECT(leave(&gate, &tickets[0]) == &waiting[1]);
    EXPECT(gate_enter(&gate, &waiting[1], 1));
    EXPECT(!gate_enter(&gate, &tickets[0], 1)); /* its next round queues at the end */
    EXPECT(leave(&gate, &waiting[1]) == &waiting[2]);
    EXPECT(leave(&gate, &waiting[2]) == &tickets[0]);
    EXPECT(leave(&gate, &tickets[0]) == NULL);
    EXPECT(leave(&gate, &tickets[0]) == NULL); /* it is outside already */
    EXPECT(gate_enter(&gate, &waiting[0], 1));
    EXPECT(!gate_enter(&gate, &waiting[1], 1));
}

TEST(gate, a_ticket_that_yields_makes_room_for_the_first_in_the_queue)
{
    struct gate_ticket heavy = {0}, first = {0}, late = {0};
    struct gate gate;
    gate_init(&gate, 4);
    EXPECT(gate_enter(&gate, &heavy, 6));
    EXPECT(!gate_enter(&gate, &first, 4));
    gate_reweigh(&gate, &heavy, 0);
    EXPECT(!gate_enter(&gate, &late, 1));
    EXPECT(gate_admit_next(&gate) == &first);
    gate_reweigh(&gate, &heavy, 6);
    EXPECT(leave(&gate, &first) == NULL);
    EXPECT(leave(&gate, &heavy) == &late);
}
