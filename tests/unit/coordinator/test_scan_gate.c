/* SPDX-License-Identifier: Apache-2.0 */
#include "server/coordinator/scan_gate.h"
#include "tests/lib/test.h"

TEST(scan_gate, admits_a_bounded_number_and_the_others_in_order)
{
    struct scan_ticket tickets[SCAN_GATE_TURNS + 3] = {0};
    struct scan_ticket *waiting = &tickets[SCAN_GATE_TURNS];
    struct scan_gate gate;
    scan_gate_init(&gate);
    for (unsigned repeat = 0; repeat < 2; repeat++) {
        for (unsigned i = 0; i < SCAN_GATE_TURNS + 3; i++) {
            EXPECT_EQ(scan_gate_enter(&gate, &tickets[i]), i < SCAN_GATE_TURNS);
        }
    }
    EXPECT(scan_gate_leave(&gate, &waiting[0]) == NULL); /* it gives up */
    EXPECT(scan_gate_leave(&gate, &tickets[0]) == &waiting[1]);
    EXPECT(scan_gate_enter(&gate, &waiting[1]));
    EXPECT(!scan_gate_enter(&gate, &tickets[0])); /* its next round queues at the end */
    EXPECT(scan_gate_leave(&gate, &waiting[1]) == &waiting[2]);
    EXPECT(scan_gate_leave(&gate, &waiting[2]) == &tickets[0]);
    EXPECT(scan_gate_leave(&gate, &tickets[0]) == NULL);
    EXPECT(scan_gate_leave(&gate, &tickets[0]) == NULL); /* it is outside already */
    EXPECT(scan_gate_enter(&gate, &waiting[0]));
    EXPECT(!scan_gate_enter(&gate, &waiting[1]));
}
