/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/working_memory.h"

#include "shard/base/arena.h"
#include "tests/lib/test.h"

enum {
    LIMIT = 1 << 20,
    LARGE = WORKING_MEMORY_SMALL_BYTES + 1,
};

TEST(working_memory, counts_the_blocks_of_charged_arenas_until_they_are_freed)
{
    struct arena arena, scratch;
    arena_init(&arena, NULL, 0, 0);
    EXPECT(arena_alloc(&arena, LIMIT) != NULL);
    EXPECT_EQ(working_memory_used(), 0);
    arena_charge(&arena, NULL);
    arena_charge(&arena, &arena);
    size_t one = working_memory_used();
    EXPECT(one >= LIMIT && one < LIMIT + 4096);
    arena_init_scratch(&scratch, &arena, NULL, 0);
    EXPECT(arena_alloc(&scratch, LIMIT) != NULL);
    EXPECT_EQ(working_memory_used(), 2 * one);
    arena_close(&scratch);
    arena_reset(&arena);
    EXPECT_EQ(working_memory_used(), 0);
    EXPECT(arena_alloc(&arena, LIMIT) != NULL);
    EXPECT_EQ(working_memory_used(), one);
    arena_close(&arena);
    EXPECT_EQ(working_memory_used(), 0);
}

TEST(working_memory, one_request_at_a_time_may_exceed_the_limit_up_to_the_ceiling)
{
    const int first = 0, second = 0;
    working_memory_set_limit(LIMIT);
    working_memory_add(LIMIT);
    EXPECT(working_memory_keeps(NULL, LARGE));
    working_memory_add(LIMIT);
    EXPECT(!working_memory_keeps(NULL, LARGE));
    EXPECT(working_memory_keeps(&first, LARGE));
    EXPECT(!working_memory_keeps(&second, LARGE));
    EXPECT(working_memory_keeps(&second, WORKING_MEMORY_SMALL_BYTES));
    working_memory_release(&second);
    EXPECT(working_memory_keeps(&first, LARGE));
    working_memory_release(&first);
    EXPECT(working_memory_keeps(&second, LARGE));
    working_memory_add(LIMIT);
    EXPECT(working_memory_keeps(&second, LARGE));
    working_memory_release(&second);
    EXPECT(
        !working_memory_keeps(&first, LARGE)); /* the second has left too much behind */
    EXPECT(working_memory_keeps(&first, (size_t)2 * LIMIT));
    working_memory_add((size_t)2 * LIMIT);
    EXPECT(!working_memory_keeps(&first, LARGE));
    working_memory_release(&first);
    working_memory_remove((size_t)5 * LIMIT);
    working_memory_set_limit(0);
}

TEST(working_memory, an_answer_without_room_is_freed_and_what_came_before_it_stays)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    arena_charge(&arena, NULL);
    working_memory_set_limit(LIMIT);
    const char *before = arena_string(&arena, "request");
    const struct arena mark = arena;
    size_t used = working_memory_used();
    EXPECT(arena_alloc(&arena, LIMIT / 2) != NULL);
    EXPECT(arena_keep(&arena, &mark));
    EXPECT(arena_alloc(&arena, LIMIT) != NULL);
    EXPECT(!arena_keep(&arena, &mark));
    EXPECT_EQ(working_memory_used(), used);
    EXPECT_EQ(arena.used_bytes, mark.used_bytes);
    EXPECT_STRING(arena_string(&arena, "error"), "error");
    EXPECT_STRING(before, "request");
    arena_close(&arena);
    working_memory_set_limit(0);
}

TEST(working_memory, the_ceiling_shrinks_to_the_room_that_is_left)
{
    const int request = 0;
    working_memory_set_limit_within(LIMIT, (size_t)3 * LIMIT);
    working_memory_add((size_t)3 * LIMIT);
    EXPECT(working_memory_keeps(&request, (size_t)3 * LIMIT));
    working_memory_add(1);
    EXPECT(!working_memory_keeps(&request, (size_t)3 * LIMIT));
    working_memory_release(&request);
    working_memory_remove((size_t)3 * LIMIT + 1);
    working_memory_set_limit(0);
}
