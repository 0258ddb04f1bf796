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
                                     .kind = shopper % 2 == 1 ? GUARD_KNOWN_CUSTOMERS
                                                              : GUARD_VISITORS,
                                     .code = code << 1,
                                     .now_ms = now_ms};
    return code_guard_admit(&guard, &guess, known) == 0;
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
    EXPECT(code_guard_admit(&guard, &signed_code, true) == 0);
}

/* A guesser with any number of ids waits for each response, and another shopper enters a valid code meanwhile. */
TEST(code_guard, a_guesser_stays_limited_and_gets_nobody_refused)
{
    for (uint64_t seed = 1; seed <= 30; seed++) {
        struct rng rng;
        int64_t now_ms = 0, answered = 0;
        rng_init(&rng, seed);
        guard = (struct code_guard){0};
        const uint64_t ids = 1 + rng_below(&rng, 2000);
        for (uint64_t i = 1; i <= 5000; i++) {
            struct code_guess guess = {.shopper = 1 + rng_below(&rng, ids),
                                       .code = 2 * i,
                                       .now_ms = now_ms,
                                       .wait_ms_max = 2000};
            const int64_t wait_ms = code_guard_admit(&guard, &guess, false);
            guess.shopper = guess.code = 100000 + i;
            EXPECT(code_guard_admit(&guard, &guess, true) != GUARD_REFUSED);
            answered += wait_ms != GUARD_REFUSED;
            now_ms += wait_ms > 0 ? wait_ms : 1;
            EXPECT(answered <= GUARD_NODE_BURST + now_ms / 200);
        }
    }
}

TEST(code_guard, a_flood_reveals_no_secret_code_and_does_not_stop_one_in_use)
{
    guard = (struct code_guard){0};
    EXPECT(admitted(2, 5, 0, true) && admitted(4, 5, 0, true) && admitted(6, 5, 0, true));
    EXPECT(admitted(2, 6, 0, true));
    for (uint64_t i = 10; i < 1000; i++) {
        (void)admitted(2 * i, i, 0, false);
    }
    EXPECT(admitted(8, 5, 0, true) && admitted(2, 6, 0, true));
    EXPECT(!admitted(8, 6, 0, true));
}

TEST(code_guard, a_flood_from_one_address_delays_nobody_else)
{
    guard = (struct code_guard){0};
    for (uint64_t i = 1; i < 1000; i++) {
        const struct code_guess guess = {.shopper = i, .address = 7, .code = 2 * i};
        EXPECT_EQ(code_guard_admit(&guard, &guess, false),
                  i <= GUARD_ADDRESS_BURST ? 0 : GUARD_REFUSED);
    }
    EXPECT(admitted(2000, 5000, 0, true));
}
