/* SPDX-License-Identifier: Apache-2.0 */
/* Shopping carts from a file, one per line: "BUYER KEY:QUANTITY KEY:QUANTITY ...". */
#ifndef SOUK_BENCH_LOAD_CART_SET_H
#define SOUK_BENCH_LOAD_CART_SET_H

#include "bench/load/session_set.h"

enum {
    CART_LINES_MAX = 200,
};

struct cart_line {
    uint64_t key;
    int64_t quantity;
};

struct cart {
    const char *buyer;
    const struct cart_line *lines;
    size_t line_count;
};

struct cart_set {
    struct session_set words;
    struct cart_line *lines; /* parallel to words.items */
    bool once;
    _Atomic uint64_t next;
};

/* With `once`, each cart is returned one time; otherwise they repeat, from a cart that the seed
 * chooses. Returns false after printing the cause to stderr. */
bool cart_set_read(struct cart_set *set, const char *path, bool once, uint64_t seed);
void cart_set_close(struct cart_set *set);
/* Thread-safe. Returns false if no cart is left. */
bool cart_set_next(struct cart_set *set, struct cart *out_cart);

#endif
