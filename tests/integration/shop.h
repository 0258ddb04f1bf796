/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A few SKUs at one location of a real cluster, in the words of the simulator's histories
 * (tests/sim/check/event.h): calls go out through libsouk, and are written down before they
 * are sent and after they have ended. Any thread.
 */
#ifndef SOUK_TESTS_INTEGRATION_SHOP_H
#define SOUK_TESTS_INTEGRATION_SHOP_H

#include <stdio.h>

#include <souk/souk.h>

#include "tests/sim/check/event.h"

enum {
    SHOP_SKUS = 16,
    SHOP_DEADLINE_MS = 5000,
    SHOP_ATTEMPTS_MAX = 5,
};

struct shop {
    const char *name; /* in ids of SKUs and requests: two shops share nothing */
    FILE *history;
    _Atomic uint64_t calls;
    _Atomic bool outage; /* no node need answer: what fails is sent again */
};

/* All that a call is made of: sent again, it is the same request. */
struct shop_question {
    struct history_call call; /* `sku` is that of a hold, too */
    int64_t request_time_ms;
    char hold_id[SOUK_ID_BYTES_MAX + 1];
};

struct shop_answer {
    struct history_call call;
    char hold_id[SOUK_ID_BYTES_MAX + 1];
    uint32_t attempts; /* of libsouk, when it was last sent */
    bool sent_again;   /* in an outage */
    uint64_t took_us;
    char failure[640]; /* empty: done, or refused by the rules of stock and holds */
};

uint64_t shop_now_us(void);
/* Gives a write its request id when it has none. */
void shop_ask(struct shop *shop, struct souk_client *client,
              struct shop_question *question, struct shop_answer *out_answer);

/* These end the program when they fail. */
struct souk_client *shop_connect(const char *addresses);
/* Makes the location and the SKUs, with a few units each. */
void shop_stock(struct shop *shop, struct souk_client *client);
/* The end of a history: a last read of each level, the ledger up to it, the levels. */
void shop_audit(struct shop *shop, struct souk_client *client);

#endif
