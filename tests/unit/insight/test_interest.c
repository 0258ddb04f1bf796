/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/insight/interest.h"

#include "tests/lib/test.h"

/* A letter for the kind, which is a capital for a sub-profile, and one for the SKU; a day apart. */
static const char *found(enum interest interest, const char *history, int64_t today)
{
    static const char kinds[] = " v?arwp???cd"; /* by enum customer_event_kind */
    static char skus[16];
    struct activity_event events[15];
    const struct activity_event *list[15];
    size_t count = (strlen(history) + 1) / 3;
    for (size_t i = 0; i < count; i++) {
        const char *step = history + 3 * i;
        events[i] = (struct activity_event){
            .at_ms = (int64_t)i * ACTIVITY_DAY_MS,
            .kind = (enum customer_event_kind)(strchr(kinds, step[0] | ' ') - kinds),
            .origin = step[0] < 'a' ? CUSTOMER_ORIGIN_PROFILE : CUSTOMER_ORIGIN_OWN,
            .sku_id = slice_of(step + 1, 1),
            .sku_hash = (uint64_t)step[1],
            .quantity = 1};
    }
    activity_settle(events, count);
    count = interest_find(interest, events, count, today * ACTIVITY_DAY_MS, list, 15);
    for (size_t i = 0; i < count; i++) {
        skus[i] = (char)list[i]->sku_id.data[0];
    }
    skus[count] = '\0';
    return skus;
}

TEST(interest, lists_skus_newest_first)
{
    EXPECT_STRING(found(INTEREST_VIEWED, "v1 v2 c3 v2 V4 a5", 31), "23");
    EXPECT_STRING(found(INTEREST_WISHLIST, "w1 w2 w3 w4 W5 P1 d2 D3", 99), "43");
    EXPECT_STRING(found(INTEREST_CART, "a1 P9 a2 A3 a4 r4", 9), "32");
    EXPECT_STRING(found(INTEREST_CART, "a1", 31), "");
    EXPECT_STRING(found(INTEREST_DISMISSED, "d1 d2 d3 D4 v1 V2", 99), "32");
}
