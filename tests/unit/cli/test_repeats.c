/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/repeats.h"
#include "shard/base/hash.h"
#include "tests/lib/test.h"

TEST(repeats, every_repeated_key_has_an_entry_and_few_others_do)
{
    enum {
        KEYS = 100000,
        ROW_BYTES = 20,
        EVERY = 100,
    };
    struct repeats repeats;
    repeats_init(&repeats, (uint64_t)KEYS * ROW_BYTES);
    for (uint64_t i = 0; i < KEYS; i++) {
        EXPECT(repeats_note(&repeats, hash_mix(i)));
    }
    for (uint64_t i = 0; i < KEYS; i += EVERY) {
        EXPECT(repeats_note(&repeats, hash_mix(i)));
    }
    for (uint64_t i = 0; i < KEYS; i += EVERY) {
        EXPECT(repeats_find(&repeats, hash_mix(i)) != NULL);
    }
    EXPECT(repeats.entries.count < KEYS / EVERY + 5);
    repeats_close(&repeats);
}
