/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the guessing of codes on one node. Unknown codes use up an allowance of the shopper, and another of
 * all customers or all visitors together, since new ids are cheap. A zeroed guard is ready; the caller locks.
 */
#ifndef SOUK_SHARD_PRICE_CODE_GUARD_H
#define SOUK_SHARD_PRICE_CODE_GUARD_H

#include <stdbool.h>
#include <stdint.h>

enum {
    GUARD_SHOPPER_BURST = 10, /* and then one a minute */
    GUARD_NODE_BURST = 300,   /* and then five a second */
    GUARD_SLOTS = 4096,       /* shoppers who collide share an allowance */
    GUARD_REMEMBERED = 4,
};

struct guard_slot {
    int64_t full_ms;                   /* when its allowance is whole again */
    uint32_t recent[GUARD_REMEMBERED]; /* a cart that keeps an unknown code pays once */
};

struct code_guard {
    int64_t customers_full_ms;
    int64_t visitors_full_ms;
    struct guard_slot slots[GUARD_SLOTS];
};

struct code_guess {
    uint64_t shopper; /* a keyed hash; 0: the request names nobody */
    bool is_customer;
    bool is_signed; /* too long to guess, so other shoppers' guesses do not block it */
    uint64_t code;  /* a hash */
    int64_t now_ms; /* monotonic */
};

/* Whether the result of the guess may be revealed. If so and it is not `known`, it is counted. */
bool code_guard_admit(struct code_guard *guard, const struct code_guess *guess,
                      bool known);

#endif
