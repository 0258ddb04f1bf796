/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys that occur more than once in a file, found without keeping all keys. A first pass
 * notes every key in a Bloom filter, and only one that the filter already has gets an entry.
 * So every repeated key has an entry, as do a few others; later passes count exactly.
 */
#ifndef SOUK_CLIENT_CLI_REPEATS_H
#define SOUK_CLIENT_CLI_REPEATS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/hash_table.h"

enum {
    REPEATS_MAX = 6 * 1000 * 1000,
};

/* All but the key is the caller's, and zero at first. */
struct repeat {
    uint64_t key;
    uint64_t value;
    uint32_t count : 30;
    uint32_t standing : 1;
    uint32_t differs : 1;
    uint32_t seen : 30; /* in this pass */
    uint32_t lane : 2;  /* in this pass */
};

struct repeats {
    uint64_t *filter;
    size_t filter_words;
    struct hash_table entries; /* of struct repeat */
};

void repeats_init(struct repeats *repeats, uint64_t file_bytes);
void repeats_close(struct repeats *repeats);
/* `key` is a hash. False: there are REPEATS_MAX entries already. */
bool repeats_note(struct repeats *repeats, uint64_t key);
/* False: the key was not noted. */
bool repeats_may_have(const struct repeats *repeats, uint64_t key);
/* NULL: the key occurs once at most. */
struct repeat *repeats_find(const struct repeats *repeats, uint64_t key);
/* Begins a pass. */
void repeats_rewind(struct repeats *repeats);

#endif
