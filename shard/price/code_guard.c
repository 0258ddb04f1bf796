/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/code_guard.h"

#include <string.h>

enum {
    SHOPPER_INTERVAL_MS = 60 * 1000,
    NODE_INTERVAL_MS = 200,
};

static bool allowance_left(int64_t full_ms, int64_t now_ms, int64_t interval_ms,
                           int64_t burst)
{
    return full_ms - now_ms <= (burst - 1) * interval_ms;
}

static void allowance_take(int64_t *full_ms, int64_t now_ms, int64_t interval_ms)
{
    *full_ms = (*full_ms > now_ms ? *full_ms : now_ms) + interval_ms;
}

bool code_guard_admit(struct code_guard *guard, const struct code_guess *guess,
                      bool known)
{
    struct guard_slot *slot = &guard->slots[guess->shopper % GUARD_SLOTS];
    int64_t *node_ms =
        guess->is_customer ? &guard->customers_full_ms : &guard->visitors_full_ms;
    const uint32_t code = (uint32_t)guess->code | 1;
    for (unsigned i = 0; !known && i < GUARD_REMEMBERED; i++) {
        if (slot->recent[i] == code) {
            return true;
        }
    }
    if ((guess->shopper != 0 &&
         !allowance_left(slot->full_ms, guess->now_ms, SHOPPER_INTERVAL_MS,
                         GUARD_SHOPPER_BURST)) ||
        (!guess->is_signed &&
         !allowance_left(*node_ms, guess->now_ms, NODE_INTERVAL_MS, GUARD_NODE_BURST))) {
        return false;
    }
    if (known) {
        return true;
    }
    memmove(slot->recent + 1, slot->recent, sizeof slot->recent - sizeof code);
    slot->recent[0] = code;
    if (guess->shopper != 0) {
        allowance_take(&slot->full_ms, guess->now_ms, SHOPPER_INTERVAL_MS);
    }
    if (!guess->is_signed) {
        allowance_take(node_ms, guess->now_ms, NODE_INTERVAL_MS);
    }
    return true;
}
