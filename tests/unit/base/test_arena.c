/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/arena.h"

#include "shard/base/rng.h"
#include "shard/base/sanitizer.h"
#include "shard/base/working_memory.h"
#include "tests/lib/test.h"

#if ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>

TEST(arena, the_sanitizer_sees_overruns_and_freed_pieces)
{
    _Alignas(16) uint8_t block[256];
    struct arena arena;
    arena_init(&arena, block, sizeof block, 0);
    const uint8_t *first = arena_alloc(&arena, 16);
    const struct arena mark = arena;
    const uint8_t *second = arena_alloc(&arena, 5);
    EXPECT(__asan_address_is_poisoned(first + 16) &&
           __asan_address_is_poisoned(second + 5));
    arena_rewind(&arena, &mark);
    EXPECT(!__asan_address_is_poisoned(first) && __asan_address_is_poisoned(second));
    arena_reset(&arena);
    EXPECT(__asan_address_is_poisoned(first));
}
#endif

TEST(arena, pieces_are_aligned_and_do_not_overlap)
{
    _Alignas(16) uint8_t block[64];
    struct arena arena;
    struct rng rng;
    uint8_t *pieces[200];
    size_t sizes[200];
    rng_init(&rng, 1);
    arena_init(&arena, block, sizeof block, 0);
    for (unsigned i = 0; i < 200; i++) {
        sizes[i] = rng_below(&rng, i % 20 == 0 ? 9000 : 60);
        pieces[i] = arena_alloc(&arena, sizes[i]);
        EXPECT(pieces[i] != NULL && (uintptr_t)pieces[i] % 16 == 0);
        memset(pieces[i], (int)i, sizes[i]);
    }
    for (unsigned i = 0; i < 200; i++) {
        for (size_t at = 0; at < sizes[i]; at++) {
            EXPECT_EQ(pieces[i][at], (uint8_t)i);
        }
    }
    arena_close(&arena);
}

TEST(arena, takes_from_the_inline_block_first_and_again_after_reset)
{
    _Alignas(16) uint8_t block[256];
    struct arena arena;
    void *first;
    (ADDRESS_SANITIZER ? arena_init_packed(&arena, block, sizeof block)
                       : arena_init(&arena, block, sizeof block, 0));
    first = arena_alloc(&arena, 100);
    EXPECT(first == block);
    EXPECT(arena_alloc(&arena, 4000) != NULL);
    arena_reset(&arena);
    EXPECT(arena_alloc(&arena, 100) == first);
    EXPECT_EQ(arena.used_bytes, 100);
    arena_close(&arena);
}

TEST(arena, an_unaligned_or_tiny_inline_block_is_harmless)
{
    _Alignas(16) uint8_t block[64];
    for (size_t skip = 0; skip < 17; skip++) {
        for (size_t size = 0; size < 40; size++) {
            struct arena arena;
            uint8_t *piece;
            arena_init(&arena, block + skip, size, 0);
            piece = arena_zalloc(&arena, 24);
            EXPECT(piece != NULL && (uintptr_t)piece % 16 == 0);
            arena_close(&arena);
        }
    }
}

TEST(arena, answers_null_past_its_limit_and_keeps_what_it_gave)
{
    struct arena arena;
    char *kept;
    arena_init(&arena, NULL, 0, 100);
    kept = arena_string(&arena, "kept");
    EXPECT(arena_alloc(&arena, 96) == NULL);
    EXPECT(arena_zalloc(&arena, 200) == NULL);
    EXPECT(arena_slice(&arena, slice_of(kept, SIZE_MAX)).data == NULL);
    EXPECT(arena_alloc(&arena, 95) != NULL);
    EXPECT_STRING(kept, "kept");
    arena_close(&arena);
}

TEST(arena, sizes_near_the_end_of_size_t_are_refused_without_a_limit)
{
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t below = 0; below < 31; below++) {
        EXPECT(arena_alloc(&arena, SIZE_MAX - below) == NULL);
    }
    arena_close(&arena);
}

TEST(arena, copies_are_independent_of_their_source)
{
    struct arena arena;
    char source[] = "stock";
    struct slice copy;
    arena_init(&arena, NULL, 0, 0);
    copy = arena_slice(&arena, slice_of(source, 5));
    source[0] = 'x';
    EXPECT_SLICE(copy, slice_from_string("stock"));
    EXPECT_EQ(arena_slice(&arena, slice_of(NULL, 0)).size, 0);
    arena_close(&arena);
    arena_close(NULL);
}

TEST(arena, reused_blocks_are_never_shared)
{
    enum {
        ARENAS = 100
    }; /* more than the cache keeps of the largest size */
    static const size_t sizes[] = {4080, 4081, 16368, 65520, 65521};
    struct arena arenas[ARENAS];
    uint8_t *pieces[ARENAS];
    for (size_t round = 0; round < 10; round++) {
        size_t size = sizes[round / 2];
        for (size_t i = 0; i < ARENAS; i++) {
            arena_init(&arenas[i], NULL, 0, 0);
            pieces[i] = memset(arena_alloc(&arenas[i], size), (int)i, size);
        }
        for (size_t i = 0; i < ARENAS; i++) {
            EXPECT(pieces[i][0] == i && pieces[i][size - 1] == i);
            arena_close(&arenas[i]);
        }
    }
}

TEST(arena, a_scratch_arena_has_what_its_parent_has_left_and_takes_none_of_it)
{
    struct arena arena, scratch;
    arena_init(&arena, NULL, 0, 100);
    EXPECT(arena_alloc(&arena, 60) != NULL);
    arena_init_scratch(&scratch, &arena, NULL, 0);
    EXPECT(arena_alloc(&scratch, 41) == NULL && arena_alloc(&scratch, 40) != NULL);
    arena_close(&scratch);
    EXPECT(arena_alloc(&arena, 40) != NULL);
    arena_close(&arena);
}

TEST(arena, children_are_charged_and_freed_with_their_parent)
{
    struct arena parent;
    size_t before = working_memory_used();
    arena_init(&parent, NULL, 0, 16);
    arena_charge(&parent, NULL);
    EXPECT(arena_alloc(&parent, 16) != NULL);
    struct arena *child = arena_child(&parent, 1 << 20); /* although the parent is full */
    EXPECT(arena_alloc(child, 1 << 20) != NULL);
    EXPECT(arena_alloc(child, 1) == NULL);
    size_t with_child = working_memory_used();
    EXPECT(with_child > before + (1 << 20));

    const struct arena mark = parent;
    EXPECT(arena_alloc(arena_child(arena_child(&parent, 0), 0), 1 << 20) != NULL);
    arena_rewind(&parent, &mark);
    EXPECT_EQ(working_memory_used(), with_child);
    arena_close(&parent);
    EXPECT_EQ(working_memory_used(), before);
}
