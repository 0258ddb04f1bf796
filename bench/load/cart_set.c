/* SPDX-License-Identifier: Apache-2.0 */
#include "bench/load/cart_set.h"

#include <stdio.h>
#include <stdlib.h>

#include "shard/base/hash.h"
#include "shard/base/memory.h"

static bool cart_line_parse(const char *text, struct cart_line *out_line)
{
    char *end = NULL;
    out_line->key = strtoull(text, &end, 10);
    if (end == text || *end != ':') {
        return false;
    }
    out_line->quantity = strtoll(end + 1, &end, 10);
    return *end == '\0' && out_line->quantity > 0;
}

static bool cart_parse(struct cart_set *set, size_t cart)
{
    size_t first = set->words.starts[cart] + 1;
    size_t end = set->words.starts[cart + 1];
    bool valid = end > first && end - first <= CART_LINES_MAX;
    for (size_t i = first; valid && i < end; i++) {
        valid = cart_line_parse(set->words.items[i], &set->lines[i]);
    }
    return valid;
}

bool cart_set_read(struct cart_set *set, const char *path, bool once, uint64_t seed)
{
    if (!session_set_read(&set->words, path)) {
        return false;
    }
    set->lines = memory_zalloc(set->words.item_count * sizeof *set->lines);
    set->once = once;
    atomic_init(&set->next, once ? 0 : hash_mix(seed) % set->words.count);
    for (size_t cart = 0; cart < set->words.count; cart++) {
        if (!cart_parse(set, cart)) {
            (void)fprintf(stderr,
                          "%s: cart %zu: expected a buyer and 1 to %d of KEY:QUANTITY, "
                          "both numbers\n",
                          path, cart + 1, CART_LINES_MAX);
            cart_set_close(set);
            return false;
        }
    }
    return true;
}

void cart_set_close(struct cart_set *set)
{
    session_set_close(&set->words);
    free(set->lines);
    set->lines = NULL;
}

bool cart_set_next(struct cart_set *set, struct cart *out_cart)
{
    uint64_t number = atomic_fetch_add_explicit(&set->next, 1, memory_order_relaxed);
    if (set->once && number >= set->words.count) {
        return false;
    }
    const size_t *start = &set->words.starts[number % set->words.count];
    *out_cart = (struct cart){.buyer = set->words.items[start[0]],
                              .lines = &set->lines[start[0] + 1],
                              .line_count = start[1] - start[0] - 1};
    return true;
}
