/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bump allocator for work that ends at once: a request, a decoded entry. Blocks are
 * freed together; a named limit stops hostile input. Not for two threads at a time.
 */
#ifndef SOUK_SHARD_BASE_ARENA_H
#define SOUK_SHARD_BASE_ARENA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/slice.h"

struct arena_block;

struct arena {
    uint8_t *next;
    uint8_t *end;
    struct arena_block *blocks; /* newest first */
    uint8_t *inline_start;      /* caller's own first block, or NULL */
    size_t inline_size;
    size_t used_bytes;      /* asked for so far */
    size_t limit_bytes;     /* arena_alloc answers NULL past it */
    bool charged;           /* its blocks count as working memory */
    const void *request;    /* that they are charged to; may be NULL */
    struct arena *children; /* newest first */
    struct arena *sibling;
};

/* `inline_block` (may be NULL) is used first and stays the caller's. limit 0 = none. */
void arena_init(struct arena *arena, void *inline_block, size_t inline_size,
                size_t limit_bytes);
/* Packs the pieces into `block`, which has room for all of them, so the arena need not be closed.
 * Under AddressSanitizer, every other arena gives each piece an allocation of its own. */
void arena_init_packed(struct arena *arena, void *block, size_t size);
/* For what a step of the work in `of` needs only while it runs; limited to what `of` has left. */
void arena_init_scratch(struct arena *scratch, const struct arena *of, void *inline_block,
                        size_t inline_size);
/* An arena for another thread, or for one step of the work. It is charged like `parent` and freed
 * with it. Never NULL; limit 0 = none. */
struct arena *arena_child(struct arena *parent, size_t limit_bytes);
/* Counts its blocks, present and future, as working memory (working_memory.h) of `request`. */
void arena_charge(struct arena *arena, const void *request);
/* Frees what was allocated since `mark` was copied from the arena. */
void arena_rewind(struct arena *arena, const struct arena *mark);
/* Whether working memory has room for what was allocated since `mark`. If not, that is freed. */
bool arena_keep(struct arena *arena, const struct arena *mark);
void arena_close(struct arena *arena);
/* Frees everything but keeps the inline block, ready for the next request. */
void arena_reset(struct arena *arena);

/* 16-byte aligned, not zeroed; NULL only past the limit. */
void *arena_alloc(struct arena *arena, size_t size);
void *arena_zalloc(struct arena *arena, size_t size);
/* NULL only past the limit. The string copy is NUL-terminated. */
void *arena_copy(struct arena *arena, const void *data, size_t size);
char *arena_string(struct arena *arena, const char *string);
/* A copy living in the arena; {NULL, 0} past the limit. */
struct slice arena_slice(struct arena *arena, struct slice slice);

#endif
