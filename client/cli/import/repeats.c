/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/import/repeats.h"

#include <stdlib.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    REPEATS_FILTER_BYTES_LEAST = 64 * 1024,
    REPEATS_FILTER_BYTES_AMPLE = 8 * 1024 * 1024,
    REPEATS_FILTER_BYTES_MOST = 256 * 1024 * 1024,
    REPEATS_BLOCK_WORDS = 8, /* a key sets one bit in each word of one block */
    REPEATS_CAPACITY_LEAST = 256,
};

void repeats_init(struct repeats *repeats, uint64_t file_bytes)
{
    /* Generous while that is cheap, because a small file may be a compressed one. */
    uint64_t bytes =
        file_bytes < REPEATS_FILTER_BYTES_AMPLE ? file_bytes : REPEATS_FILTER_BYTES_AMPLE;
    bytes =
        REPEATS_FILTER_BYTES_LEAST + (file_bytes / 32 > bytes ? file_bytes / 32 : bytes);
    bytes = bytes < REPEATS_FILTER_BYTES_MOST ? bytes : REPEATS_FILTER_BYTES_MOST;
    *repeats = (struct repeats){.filter = memory_zalloc(bytes),
                                .filter_words = bytes / sizeof(uint64_t)};
}

void repeats_close(struct repeats *repeats)
{
    free(repeats->filter);
    free(repeats->entries);
    *repeats = (struct repeats){.filter = NULL};
}

static struct repeat *repeats_place(const struct repeats *repeats, uint64_t key)
{
    size_t at = hash_mix(key) & (repeats->capacity - 1);
    while (repeats->entries[at].key != 0 && repeats->entries[at].key != key) {
        at = (at + 1) & (repeats->capacity - 1);
    }
    return &repeats->entries[at];
}

static void repeats_grow(struct repeats *repeats)
{
    struct repeat *old = repeats->entries;
    size_t capacity = repeats->capacity;
    repeats->capacity = capacity > 0 ? capacity * 2 : REPEATS_CAPACITY_LEAST;
    repeats->entries = memory_zalloc(repeats->capacity * sizeof *old);
    for (size_t i = 0; i < capacity; i++) {
        if (old[i].key != 0) {
            *repeats_place(repeats, old[i].key) = old[i];
        }
    }
    free(old);
}

bool repeats_note(struct repeats *repeats, uint64_t key)
{
    size_t blocks = repeats->filter_words / REPEATS_BLOCK_WORDS;
    uint64_t *block = &repeats->filter[hash_mix(key) % blocks * REPEATS_BLOCK_WORDS];
    uint64_t fresh = 0;
    for (unsigned i = 0; i < REPEATS_BLOCK_WORDS; i++) {
        uint64_t bit = UINT64_C(1) << (key >> (6 * i) & 63);
        fresh |= ~block[i] & bit;
        block[i] |= bit;
    }
    if (fresh != 0) {
        return true;
    }
    if (repeats_find(repeats, key) != NULL) {
        return true;
    }
    if (repeats->count == REPEATS_MAX) {
        return false;
    }
    if (repeats->count >= repeats->capacity / 4 * 3) {
        repeats_grow(repeats);
    }
    key += key == 0;
    repeats_place(repeats, key)->key = key;
    repeats->count++;
    return true;
}

struct repeat *repeats_find(const struct repeats *repeats, uint64_t key)
{
    struct repeat *entry =
        repeats->count > 0 ? repeats_place(repeats, key + (key == 0)) : NULL;
    return entry != NULL && entry->key != 0 ? entry : NULL;
}

void repeats_rewind(struct repeats *repeats)
{
    for (size_t i = 0; i < repeats->capacity; i++) {
        repeats->entries[i].seen = 0;
        repeats->entries[i].lane = 0;
    }
}
