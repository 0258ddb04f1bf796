/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/price/code_guard.h"

#include <string.h>

enum {
    SHOPPER_INTERVAL_MS = 60 * 1000,
    ADDRESS_INTERVAL_MS = 10 * 1000,
    NODE_INTERVAL_MS = 200,
    MISSES_THAT_END_WAITING = 3,
};

/* Until there is room for one more. */
static int64_t allowance_wait_ms(int64_t full_ms, int64_t now_ms, int64_t interval_ms,
                                 int64_t burst)
{
    const int64_t wait_ms = full_ms - now_ms - (burst - 1) * interval_ms;
    return wait_ms > 0 ? wait_ms : 0;
}

static void allowance_take(int64_t *full_ms, int64_t now_ms, int64_t interval_ms)
{
    *full_ms = (*full_ms > now_ms ? *full_ms : now_ms) + interval_ms;
}

static struct guard_slot slot_of(const struct guard_slot *slots, uint64_t owner)
{
    const struct guard_slot *slot = &slots[owner % GUARD_SLOTS];
    return slot->owner == owner ? *slot : (struct guard_slot){.owner = owner};
}

static void slot_count(struct guard_slot *slots, struct guard_slot slot,
                       const struct code_guess *guess, int64_t interval_ms)
{
    memmove(slot.recent + 1, slot.recent, sizeof slot.recent - sizeof slot.recent[0]);
    slot.recent[0] = (uint32_t)guess->code | 1;
    allowance_take(&slot.full_ms, guess->now_ms, slot.owner != 0 ? interval_ms : 0);
    slots[slot.owner % GUARD_SLOTS] = slot;
}

/* The place for one more shopper. NULL: the code is no secret to this one. */
static uint64_t *code_vacancy(struct guard_code *entry, uint64_t shopper)
{
    for (unsigned i = 0; i < GUARD_PUBLIC_SHOPPERS; i++) {
        if (entry->shoppers[i] == 0) {
            return &entry->shoppers[i];
        }
        if (entry->shoppers[i] == shopper) {
            break;
        }
    }
    return NULL;
}

int64_t code_guard_admit(struct code_guard *guard, const struct code_guess *guess,
                         bool known)
{
    const struct guard_slot shopper = slot_of(guard->shoppers, guess->shopper);
    const struct guard_slot address = slot_of(guard->addresses, guess->address);
    struct guard_code *stored = &guard->codes[guess->code % GUARD_SLOTS];
    struct guard_code code = known && stored->code == guess->code
                                 ? *stored
                                 : (struct guard_code){.code = guess->code};
    uint64_t *vacancy =
        code_vacancy(&code, guess->shopper != 0 ? guess->shopper : guess->address);
    const int64_t now_ms = guess->now_ms;
    for (unsigned i = 0; !known && i < GUARD_REMEMBERED; i++) {
        if (shopper.recent[i] == ((uint32_t)guess->code | 1)) {
            return 0;
        }
    }
    const bool shared = !guess->is_signed && vacancy != NULL;
    const int64_t wait_ms = shared
                                ? allowance_wait_ms(guard->full_ms[guess->kind], now_ms,
                                                    NODE_INTERVAL_MS, GUARD_NODE_BURST)
                                : 0;
    if (wait_ms > guess->wait_ms_max ||
        allowance_wait_ms(shopper.full_ms, now_ms, SHOPPER_INTERVAL_MS,
                          wait_ms > 0 ? MISSES_THAT_END_WAITING : GUARD_SHOPPER_BURST) >
            0 ||
        (shared && allowance_wait_ms(address.full_ms, now_ms, ADDRESS_INTERVAL_MS,
                                     GUARD_ADDRESS_BURST) > 0)) {
        return GUARD_REFUSED;
    }
    if (!known) {
        slot_count(guard->shoppers, shopper, guess, SHOPPER_INTERVAL_MS);
        slot_count(guard->addresses, address, guess, shared ? ADDRESS_INTERVAL_MS : 0);
        allowance_take(&guard->full_ms[guess->kind], now_ms,
                       shared ? NODE_INTERVAL_MS : 0);
    } else if (shared) {
        *vacancy = guess->shopper != 0 ? guess->shopper : guess->address;
        *stored = code;
    }
    return wait_ms;
}
