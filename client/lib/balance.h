/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which address an attempt goes to, and whether it goes at all. Pure: time is an argument; the
 * client's mutex guards it.
 *
 * Spreading: to the address with the fewest attempts open, among equals in turn; so a slow node
 * gets few. One that was unavailable or silent is left alone for a while.
 *
 * Holding back: even a refusal costs a node a good part of a call. So each address has a limit
 * of open attempts, which every refusal for overload lowers and answers slowly raise, until one
 * attempt in BALANCE_ANSWERS_PER_STEP is refused there. The others fail here, for next to nothing
 * (client-side throttling: Beyer et al., "Site Reliability Engineering", 2016, chapter 21).
 *
 * A node that is swamped does not even refuse in time, and stays so while all is sent to it. So
 * in a crowd silence counts as a refusal, and a limit does not lapse while a crowd presses on it.
 */
#ifndef SOUK_CLIENT_LIB_BALANCE_H
#define SOUK_CLIENT_LIB_BALANCE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/include/souk/client.h"

enum {
    BALANCE_AVOID_US = 10 * 1000 * 1000,
    BALANCE_LIMIT_MIN = 16, /* so many may always be open */
    BALANCE_CROWD = 512,    /* attempts open at one address */
    BALANCE_ANSWERS_PER_STEP = 16,
    BALANCE_LIMIT_US = 5 * 1000 * 1000, /* a limit holds so long after the last refusal */
};

enum balance_end {
    BALANCE_ANSWERED, /* whatever the answer */
    BALANCE_OVERLOADED,
    BALANCE_UNAVAILABLE,
    BALANCE_SILENT, /* until the attempt's deadline */
};

struct balance {
    unsigned count; /* of addresses; all else begins as 0 */
    unsigned turn;
    struct balance_address {
        uint32_t open;
        uint32_t limit;
        uint32_t answers; /* since the limit was raised */
        uint64_t limit_until_us;
        uint64_t avoid_until_us;
    } addresses[SOUK_ADDRESSES_MAX];
};

unsigned balance_pick(struct balance *balance, uint64_t now_us);
/* `preferred`, unless it is unavailable or overloaded. Any other node would only forward to it. */
unsigned balance_pick_preferring(struct balance *balance, unsigned preferred,
                                 uint64_t now_us);
/* True: the attempt is open until balance_end. False: it is not to be sent. */
bool balance_begin(struct balance *balance, unsigned address, uint64_t now_us);
void balance_end(struct balance *balance, unsigned address, enum balance_end end,
                 uint64_t now_us);

#endif
