/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the guessing of codes on one node. Unknown codes use up an allowance of the shopper, one of their network address,
 * and one of their whole class, since new ids are cheap. Beyond the last, shoppers with few misses wait for their turn, whether
 * their code is valid or not. A zeroed guard is ready; the caller locks.
 */
#ifndef SOUK_SHARD_PRICE_CODE_GUARD_H
#define SOUK_SHARD_PRICE_CODE_GUARD_H

#include <stdbool.h>
#include <stdint.h>

enum {
    GUARD_SHOPPER_BURST = 10, /* and then one a minute */
    GUARD_ADDRESS_BURST = 30, /* and then one in ten seconds */
    GUARD_NODE_BURST = 300,   /* and then five a second */
    GUARD_SLOTS = 4096,       /* a guesser takes over the slot of another */
    GUARD_REMEMBERED = 4,
    GUARD_PUBLIC_SHOPPERS = 3, /* a code that so many have entered is no secret */
    GUARD_REFUSED = -1,
};

enum guard_class {
    GUARD_VISITORS,
    GUARD_NEW_CUSTOMERS,
    GUARD_KNOWN_CUSTOMERS, /* with a profile */
    GUARD_CLASSES,
};

struct guard_slot {
    uint64_t owner;
    int64_t full_ms;                   /* when its allowance is whole again */
    uint32_t recent[GUARD_REMEMBERED]; /* a cart that keeps an unknown code pays once */
};

/* A valid code, and the first shoppers who have entered it. */
struct guard_code {
    uint64_t code;
    uint64_t shoppers[GUARD_PUBLIC_SHOPPERS];
};

struct code_guard {
    int64_t full_ms[GUARD_CLASSES];
    struct guard_slot shoppers[GUARD_SLOTS];
    struct guard_slot addresses[GUARD_SLOTS];
    struct guard_code codes[GUARD_SLOTS];
};

struct code_guess {
    uint64_t shopper; /* a keyed hash, as is the next; 0: the request names none */
    uint64_t address;
    enum guard_class kind;
    bool is_signed; /* too long to guess, so other shoppers' guesses do not delay it */
    uint64_t code;  /* a hash */
    int64_t now_ms; /* monotonic */
    int64_t wait_ms_max;
};

/* The milliseconds after which the result of the guess may be revealed, or GUARD_REFUSED. Unless it is refused or `known`, it
 * is counted. */
int64_t code_guard_admit(struct code_guard *guard, const struct code_guess *guess,
                         bool known);

#endif
