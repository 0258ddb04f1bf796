/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/arena.h"

#include <string.h>

#include "shard/base/block_cache.h"
#include "shard/base/sanitizer.h"
#include "shard/base/working_memory.h"

enum {
    ARENA_ALIGNMENT = 16,
};

struct arena_block {
    struct arena_block *older;
    size_t size; /* with this header */
    _Alignas(ARENA_ALIGNMENT) uint8_t bytes[];
};

static inline void arena_start(struct arena *arena, void *inline_block,
                               size_t inline_size, size_t limit_bytes)
{
    uintptr_t start = (uintptr_t)inline_block;
    size_t skip = (ARENA_ALIGNMENT - start % ARENA_ALIGNMENT) % ARENA_ALIGNMENT;
    *arena = (struct arena){.limit_bytes = limit_bytes ? limit_bytes : SIZE_MAX};
    if (inline_block != NULL && inline_size > skip) {
        arena->inline_start = (uint8_t *)inline_block + skip;
        arena->inline_size = inline_size - skip;
        arena->next = arena->inline_start;
        arena->end = arena->next + arena->inline_size;
    }
}

void arena_init(struct arena *arena, void *inline_block, size_t inline_size,
                size_t limit_bytes)
{
    arena_start(arena, ADDRESS_SANITIZER ? NULL : inline_block, inline_size, limit_bytes);
}

void arena_init_packed(struct arena *arena, void *block, size_t size)
{
    arena_start(arena, block, size, 0);
}

void arena_init_scratch(struct arena *scratch, const struct arena *of, void *inline_block,
                        size_t inline_size)
{
    arena_init(scratch, inline_block, inline_size, 0);
    scratch->limit_bytes = of->limit_bytes;
    scratch->used_bytes = of->used_bytes;
    scratch->charged = of->charged;
    scratch->request = of->request;
}

/* Closes the children that are newer than `kept`. They lie in the arena's blocks. */
static void arena_close_children(struct arena *arena, const struct arena *kept)
{
    for (; arena->children != kept; arena->children = arena->children->sibling) {
        arena_reset(arena->children);
    }
}

/* Frees the blocks that are newer than `kept`. */
static void arena_free_blocks(struct arena *arena, const struct arena_block *kept)
{
    size_t bytes = 0;
    while (arena->blocks != kept) {
        struct arena_block *older = arena->blocks->older;
        bytes += arena->blocks->size;
        block_cache_give(arena->blocks, arena->blocks->size);
        arena->blocks = older;
    }
    if (arena->charged && bytes > 0) {
        working_memory_remove(bytes);
    }
}

void arena_charge(struct arena *arena, const void *request)
{
    for (const struct arena_block *block = arena->charged ? NULL : arena->blocks;
         block != NULL; block = block->older) {
        working_memory_add(block->size);
    }
    arena->charged = true;
    arena->request = request;
}

void arena_rewind(struct arena *arena, const struct arena *mark)
{
    arena_close_children(arena, mark->children);
    arena_free_blocks(arena, mark->blocks);
    arena->next = mark->next;
    arena->end = mark->end;
    arena->used_bytes = mark->used_bytes;
}

bool arena_keep(struct arena *arena, const struct arena *mark)
{
    bool keeps =
        !arena->charged ||
        working_memory_keeps(arena->request, arena->used_bytes - mark->used_bytes);
    if (!keeps) {
        arena_rewind(arena, mark);
    }
    return keeps;
}

void arena_reset(struct arena *arena)
{
    arena_close_children(arena, NULL);
    arena_free_blocks(arena, NULL);
    arena->next = arena->inline_start;
    arena->end = arena->inline_start ? arena->inline_start + arena->inline_size : NULL;
    arena->used_bytes = 0;
}

void arena_close(struct arena *arena)
{
    if (arena != NULL) {
        arena_reset(arena);
    }
}

/* Blocks grow with what is used, so that large work takes few of them and small work wastes little. */
static void arena_grow(struct arena *arena, size_t size)
{
    size_t needed = sizeof(struct arena_block) + size, bytes = BLOCK_CACHE_BYTES_MIN;
    while (bytes < BLOCK_CACHE_BYTES_MAX &&
           (bytes < needed || (arena->blocks != NULL &&
                               (bytes == BLOCK_CACHE_BYTES_MIN ||
                                bytes * BLOCK_CACHE_FACTOR <= arena->used_bytes)))) {
        bytes *= BLOCK_CACHE_FACTOR;
    }
    bytes = bytes < needed || ADDRESS_SANITIZER ? needed : bytes;
    struct arena_block *block = block_cache_take(bytes);
    if (arena->charged) {
        working_memory_add(bytes);
    }
    block->older = arena->blocks;
    block->size = bytes;
    arena->blocks = block;
    arena->next = block->bytes;
    arena->end = (uint8_t *)block + bytes;
}

static __attribute__((noinline)) void *arena_alloc_checked(struct arena *arena,
                                                           size_t size)
{
    size_t rounded;
    void *piece;
    if (size > arena->limit_bytes || arena->used_bytes > arena->limit_bytes - size) {
        return NULL;
    }
    rounded = (size + ARENA_ALIGNMENT - 1) / ARENA_ALIGNMENT * ARENA_ALIGNMENT;
    if (rounded < size || rounded > SIZE_MAX - sizeof(struct arena_block)) {
        return NULL;
    }
    if (arena->next == NULL || (size_t)(arena->end - arena->next) < rounded ||
        (ADDRESS_SANITIZER && arena->blocks != NULL)) {
        rounded = ADDRESS_SANITIZER ? size : rounded;
        arena_grow(arena, rounded);
    }
    piece = arena->next;
    arena->next += rounded;
    arena->used_bytes += size;
    return piece;
}

/* Nearly every piece fits the current block, and then needs no stack frame. */
static inline void *arena_take(struct arena *arena, size_t size)
{
    uint8_t *piece = arena->next;
    size_t room =
        ((uintptr_t)arena->end - (uintptr_t)piece) / ARENA_ALIGNMENT * ARENA_ALIGNMENT;
    if (size >= room || arena->used_bytes + size > arena->limit_bytes) {
        return arena_alloc_checked(arena, size);
    }
    arena->next += (size + ARENA_ALIGNMENT - 1) / ARENA_ALIGNMENT * ARENA_ALIGNMENT;
    arena->used_bytes += size;
    return piece;
}

void *arena_alloc(struct arena *arena, size_t size)
{
    return arena_take(arena, size);
}

struct arena *arena_child(struct arena *parent, size_t limit_bytes)
{
    size_t parent_limit = parent->limit_bytes;
    parent->limit_bytes = SIZE_MAX;
    struct arena *child = arena_alloc(parent, sizeof *child);
    parent->limit_bytes = parent_limit;
    arena_init(child, NULL, 0, limit_bytes);
    child->charged = parent->charged;
    child->request = parent->request;
    child->sibling = parent->children;
    parent->children = child;
    return child;
}

void *arena_zalloc(struct arena *arena, size_t size)
{
    void *piece = arena_take(arena, size);
    return piece ? memset(piece, 0, size) : NULL;
}

void *arena_copy(struct arena *arena, const void *data, size_t size)
{
    void *piece = arena_take(arena, size);
    if (piece != NULL && size > 0) {
        memcpy(piece, data, size);
    }
    return piece;
}

char *arena_string(struct arena *arena, const char *string)
{
    return arena_copy(arena, string, strlen(string) + 1);
}

struct slice arena_slice(struct arena *arena, struct slice slice)
{
    void *piece = arena_copy(arena, slice.data, slice.size);
    return piece ? slice_of(piece, slice.size) : slice_of(NULL, 0);
}
