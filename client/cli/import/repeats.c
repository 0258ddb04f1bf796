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
    hash_table_close(&repeats->entries);
    *repeats = (struct repeats){.filter = NULL};
}

static uint64_t *repeats_block(const struct repeats *repeats, uint64_t key)
{
    size_t blocks = repeats->filter_words / REPEATS_BLOCK_WORDS;
    return &repeats->filter[hash_mix(key) % blocks * REPEATS_BLOCK_WORDS];
}

static uint64_t repeats_bit(uint64_t key, unsigned word)
{
    return UINT64_C(1) << (key >> (6 * word) & 63);
}

bool repeats_may_have(const struct repeats *repeats, uint64_t key)
{
    const uint64_t *block = repeats_block(repeats, key);
    uint64_t fresh = 0;
    for (unsigned i = 0; i < REPEATS_BLOCK_WORDS; i++) {
        fresh |= ~block[i] & repeats_bit(key, i);
    }
    return fresh == 0;
}

bool repeats_note(struct repeats *repeats, uint64_t key)
{
    uint64_t *block = repeats_block(repeats, key);
    uint64_t fresh = 0;
    for (unsigned i = 0; i < REPEATS_BLOCK_WORDS; i++) {
        uint64_t bit = repeats_bit(key, i);
        fresh |= ~block[i] & bit;
        block[i] |= bit;
    }
    if (fresh != 0) {
        return true;
    }
    if (repeats_find(repeats, key) != NULL) {
        return true;
    }
    if (repeats->entries.count == REPEATS_MAX) {
        return false;
    }
    hash_table_add(&repeats->entries, sizeof(struct repeat), key + (key == 0));
    return true;
}

struct repeat *repeats_find(const struct repeats *repeats, uint64_t key)
{
    return hash_table_find(&repeats->entries, sizeof(struct repeat), key + (key == 0));
}

void repeats_rewind(struct repeats *repeats)
{
    struct repeat *slots = repeats->entries.slots;
    for (size_t i = 0; i < repeats->entries.capacity; i++) {
        slots[i].seen = 0;
        slots[i].lane = 0;
    }
}
