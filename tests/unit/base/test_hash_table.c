/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/hash_table.h"
#include "tests/lib/test.h"

struct entry {
    uint64_t key;
    uint64_t value;
};

TEST(hash_table, keeps_each_entry_once_while_it_grows)
{
    struct hash_table table = {0};
    EXPECT(hash_table_find(&table, sizeof(struct entry), 1) == NULL);
    for (uint64_t i = 0; i < 2000; i++) {
        struct entry *entry = hash_table_add(&table, sizeof *entry, (i % 1000 + 1) << 32);
        entry->value += i;
    }
    EXPECT_EQ(table.count, 1000);
    EXPECT_EQ(table.capacity, 2048);
    for (uint64_t i = 0; i < 1000; i++) {
        const struct entry *entry = hash_table_find(&table, sizeof *entry, (i + 1) << 32);
        EXPECT(entry != NULL && entry->value == 2 * i + 1000);
        EXPECT(hash_table_find(&table, sizeof *entry, i) == NULL);
    }
    hash_table_close(&table);
}

TEST(hash_table, a_reset_forgets_all_and_makes_room)
{
    struct hash_table table = {0};
    hash_table_add(&table, sizeof(uint64_t), 7);
    hash_table_reset(&table, sizeof(uint64_t), 96);
    const void *slots = table.slots;
    for (uint64_t key = 100; key < 196; key++) {
        hash_table_add(&table, sizeof key, key);
    }
    EXPECT(table.slots == slots && hash_table_find(&table, sizeof(uint64_t), 7) == NULL);
    hash_table_close(&table);
}
