/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/balance.h"

#include "shard/base/assert.h"

static bool balance_is_full(const struct balance_address *address, uint64_t now_us)
{
    return now_us < address->limit_until_us && address->open >= address->limit;
}

/* Less is better. */
static uint64_t balance_rank(const struct balance_address *address, uint64_t now_us)
{
    uint64_t avoided = now_us < address->avoid_until_us;
    return (avoided << 1 | balance_is_full(address, now_us)) << 32 | address->open;
}

unsigned balance_pick(struct balance *balance, uint64_t now_us)
{
    unsigned best = balance->turn;
    for (unsigned i = 1; i < balance->count; i++) {
        unsigned other = (balance->turn + i) % balance->count;
        if (balance_rank(&balance->addresses[other], now_us) <
            balance_rank(&balance->addresses[best], now_us)) {
            best = other;
        }
    }
    balance->turn = (best + 1) % balance->count;
    return best;
}

unsigned balance_pick_preferring(struct balance *balance, unsigned preferred,
                                 uint64_t now_us)
{
    bool usable = preferred < balance->count &&
                  now_us >= balance->addresses[preferred].avoid_until_us &&
                  !balance_is_full(&balance->addresses[preferred], now_us);
    return usable ? preferred : balance_pick(balance, now_us);
}

bool balance_begin(struct balance *balance, unsigned address, uint64_t now_us)
{
    struct balance_address *at = &balance->addresses[address];
    if (!balance_is_full(at, now_us)) {
        at->open++;
        return true;
    }
    if (at->limit >= BALANCE_CROWD) {
        at->limit_until_us = now_us + BALANCE_LIMIT_US;
    }
    return false;
}

static void balance_lower(struct balance_address *address, uint64_t now_us)
{
    if (now_us >= address->limit_until_us || address->open < address->limit) {
        address->limit =
            address->open > BALANCE_LIMIT_MIN ? address->open : BALANCE_LIMIT_MIN;
    }
    address->limit_until_us = now_us + BALANCE_LIMIT_US;
}

void balance_end(struct balance *balance, unsigned address, enum balance_end end,
                 uint64_t now_us)
{
    struct balance_address *at = &balance->addresses[address];
    ASSERT(at->open > 0);
    at->open--;
    bool avoided = end == BALANCE_UNAVAILABLE || end == BALANCE_SILENT;
    at->avoid_until_us = avoided ? now_us + BALANCE_AVOID_US : 0;
    if (end == BALANCE_OVERLOADED ||
        (end == BALANCE_SILENT && at->open >= BALANCE_CROWD)) {
        balance_lower(at, now_us);
    } else if (end == BALANCE_ANSWERED && ++at->answers == BALANCE_ANSWERS_PER_STEP) {
        at->answers = 0;
        at->limit++;
    }
}
