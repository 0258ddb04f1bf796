/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/rng.h"
#include "shard/price/code.h"
#include "shard/price/code_guard.h"
#include "tests/lib/test.h"

/* Shoppers hold such texts, so they must keep their meaning. */
TEST(code, a_single_use_code_keeps_its_text_however_it_is_typed)
{
    const struct single_use_code code = {"VIP", true, 2552, 0x123456789ab, 0x0010203040};
    static const char *const typed[] = {"VIP-H7W14-D2PF2-DB008-20C20",
                                        " vip h7wl4 d2pf2 dbOo82Oc2O "};
    char text[CODE_TEXT_BYTES];
    code_format(&code, text);
    EXPECT_STRING(text, typed[0]);
    for (size_t i = 0; i < sizeof typed / sizeof typed[0]; i++) {
        struct single_use_code read;
        EXPECT(code_parse(slice_from_string(typed[i]), &read));
        code_format(&read, text);
        EXPECT_STRING(text, typed[0]);
    }
    EXPECT_EQ(code_expire_ms(code.day), INT64_C(1798329600000));
    EXPECT_EQ(code_day(INT64_C(1798329600000)), code.day);
    EXPECT_EQ(code_day(INT64_C(1798329600001)), code.day + 1);
}

TEST(code, other_texts_are_no_codes)
{
    static const char *const bad[] = {
        "", "V-H7W14-D2PF2-DB008-20C20", "VIP-H7W14-D2PF2-DB008-20C2U",
        "VIP_H7W14D2PF2DB00820C20", "ABCDEFGHIJKLM-H7W14-D2PF2-DB008-20C20"};
    struct single_use_code code;
    char text[CODE_TEXT_BYTES];
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(!code_parse(slice_from_string(bad[i]), &code));
    }
    EXPECT(code_shared_parse(slice_from_string(" Summer-10 "), text));
    EXPECT_STRING(text, "SUMMER-10");
    EXPECT(!code_shared_parse(slice_from_string("AB"), text));
    EXPECT(!code_shared_parse(slice_from_string("A B C"), text));
}

static struct code_guard guard;

static bool admitted(uint64_t shopper, uint64_t code, int64_t now_ms, bool known)
{
    const struct code_guess guess = {.shopper = shopper,
                                     .is_customer = shopper % 2 == 1,
                                     .code = code << 1,
                                     .now_ms = now_ms};
    return code_guard_admit(&guard, &guess, known);
}

TEST(code_guard, a_shopper_who_guesses_learns_nothing_until_a_minute_has_passed)
{
    guard = (struct code_guard){0};
    for (uint64_t code = 0; code < 100; code++) {
        EXPECT(admitted(1, 1000, 0, true));
        EXPECT(
            admitted(1, 1001, 0, false)); /* the same mistake, in every quote of a cart */
    }
    for (uint64_t code = 1; code < GUARD_SHOPPER_BURST; code++) {
        EXPECT(admitted(1, code, 0, false));
    }
    EXPECT(!admitted(1, 99, 0, false));
    EXPECT(!admitted(1, 1000, 59999, true));
    EXPECT(admitted(3, 1000, 0, true));
    EXPECT(admitted(1, 1000, 60000, true));
}

TEST(code_guard, new_ids_do_not_buy_more_guesses_or_block_customers)
{
    unsigned answered = 0;
    guard = (struct code_guard){0};
    for (uint64_t i = 1; i <= 10000; i++) {
        answered += admitted(2 * i, i, (int64_t)i, false);
    }
    EXPECT_EQ(answered, GUARD_NODE_BURST + 10000 / 200 - 1);
    EXPECT(admitted(1, 7, 10000, true));
    const struct code_guess signed_code = {.is_signed = true, .now_ms = 10000};
    EXPECT(code_guard_admit(&guard, &signed_code, true));
}
