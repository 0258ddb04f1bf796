/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/flat_map.h"
#include "shard/base/rng.h"
#include "tests/lib/test.h"

enum {
    KEYS = 6000,
    ROUNDS = 6,
    MANY = 100000,
};

static void expect_equal(const struct flat_map *map, const uint64_t *model)
{
    size_t count = 0;
    for (uint64_t key = 0; key < KEYS; key++) {
        const struct flat_entry *entry = flat_map_find(map, key);
        EXPECT_EQ(entry != NULL ? entry->value : 0, model[key]);
        count += model[key] != 0;
    }
    EXPECT_EQ(map->count, count);
    for (const struct flat_entry *entry = flat_map_next(map, NULL); entry != NULL;
         entry = flat_map_next(map, entry)) {
        EXPECT_EQ(entry->value, model[entry->key]);
        count--;
    }
    EXPECT_EQ(count, 0);
}

TEST(flat_map, equals_an_array_while_it_grows_and_shrinks)
{
    static uint64_t model[KEYS];
    struct flat_map map = {0};
    struct rng rng;
    rng_init(&rng, 1);
    expect_equal(&map, model);
    for (int round = 0; round < ROUNDS; round++) {
        for (uint64_t step = 1; step <= 4 * (uint64_t)KEYS; step++) {
            uint64_t key = rng_below(&rng, KEYS);
            bool wanted = rng_below(&rng, 100) < (round % 2 == 0 ? 90U : 2U);
            struct flat_entry *entry = flat_map_find(&map, key);
            EXPECT_EQ(entry != NULL, model[key] != 0);
            if (entry != NULL) {
                flat_map_remove(&map, entry);
            }
            model[key] = wanted ? flat_map_insert(&map, key, step)->value : 0;
        }
        expect_equal(&map, model);
    }
    flat_map_close(&map);
}

TEST(flat_map, its_memory_follows_its_entries)
{
    struct flat_map map = {0};
    for (uint64_t key = 0; key < MANY; key++) {
        flat_map_insert(&map, key << 32, 1);
    }
    EXPECT(map.bytes > MANY * sizeof(struct flat_entry) && map.bytes < (size_t)MANY * 27);
    for (uint64_t key = 0; key < MANY; key++) {
        flat_map_remove(&map, flat_map_find(&map, key << 32));
    }
    EXPECT(map.bytes < MANY / 2);
    flat_map_close(&map);
}
