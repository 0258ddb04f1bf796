/* SPDX-License-Identifier: Apache-2.0 */
/* What tests/integration/roles.sh cannot reach through a node. */
#include "server/access/callers.h"
#include "server/access/role_table.h"
#include "tests/lib/test.h"

TEST(access, an_rpc_without_a_row_is_denied_to_every_role)
{
    const struct role_rule *rule =
        role_table_find("/souk.v1.StockService/DropEverything");
    for (enum role role = ROLE_NONE; role <= ROLE_INVALID; role++) {
        EXPECT(!role_table_allows(rule, &(struct credential){.role = role}));
    }
}

TEST(access, a_damaged_certificate_has_no_valid_role)
{
    struct credential credential;
    credential_init(&credential, slice_from_string("-----BEGIN CERTIFICATE-----\nAAAA"));
    EXPECT_EQ(credential.role, ROLE_INVALID);
    credential_close(&credential);
}

TEST(access, a_location_with_a_bad_escape_is_refused)
{
    static const char *const bad[] = {"", "%", "a%4", "%4g", "berlin%00hamburg"};
    struct buffer id;
    buffer_init(&id);
    EXPECT(role_location_decode(slice_from_string("a%2Fb%20"), &id));
    EXPECT(slice_equal(buffer_slice(&id), slice_from_string("a/b ")));
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(!role_location_decode(slice_from_string(bad[i]), &id));
    }
    buffer_close(&id);
}

TEST(access, a_bucket_gives_its_burst_and_then_its_rate)
{
    struct token_bucket bucket = {0};
    unsigned taken = 0;
    for (int64_t now_us = 0; now_us < 3000000; now_us += 100) {
        taken += token_bucket_take(&bucket, now_us, 100, 20) == 0;
    }
    EXPECT_EQ(taken, 20 + 299);
    EXPECT_EQ(token_bucket_take(&bucket, 2999000, 100, 20), 1000);
}

TEST(access, idle_callers_are_forgotten_but_not_one_with_an_open_call)
{
    struct callers callers;
    callers_init(&callers, 1);
    struct caller *busy = callers_acquire(&callers, slice_from_string("busy"), false);
    for (uint64_t i = 0; i < (uint64_t)2 * CALLERS_MAX; i++) {
        callers_release(&callers,
                        callers_acquire(&callers, slice_of(&i, sizeof i), false));
    }
    EXPECT_EQ(callers.by_key.count, CALLERS_MAX);
    EXPECT(callers_acquire(&callers, slice_from_string("busy"), false) == busy);
    callers_release(&callers, busy);
    callers_release(&callers, busy);
    callers_close(&callers);
}
