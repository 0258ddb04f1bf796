/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/admission.h"

#include "shard/inventory/inventory_private.h"

enum {
    /* A warehouse may take so many times the memory that is still free, so some always stays
     * (Choudhury and Hahne, "Dynamic Queue Length Thresholds", 1998). */
    SHARE_OF_FREE = 8,
    /* Times the limit, at which a feed stops. Only a lowered limit or clocks that are ahead get there. */
    FEED_STOP_FACTOR = 2,
};

/* In eighths of the shard's limit. */
static const struct account_rule {
    unsigned shared; /* there is room while both accounts together are below this, */
    unsigned own;    /* or this account is below this */
    unsigned paced;  /* per ten minutes, beyond the room */
} account_rules[REQUEST_ACCOUNTS] = {
    [REQUEST_ACCOUNT_FEED] = {.shared = 4, .own = 1, .paced = 1},
    [REQUEST_ACCOUNT_CHECKOUT] = {.shared = 5, .own = 2, .paced = 2},
};

static uint64_t limit_eighths(const struct inventory *inventory, unsigned eighths)
{
    return inventory->options.request_memory_max_bytes / 8 * eighths;
}

enum priority inventory_command_priority(uint32_t kind)
{
    switch (kind) {
    case INVENTORY_HOLD_COMMIT:
    case INVENTORY_HOLD_RELEASE:
    case INVENTORY_HOLD_FULFIL:
    case INVENTORY_HOLD_CANCEL:
    case INVENTORY_ORDER_CHANGE:
    case INVENTORY_SALE_ACK:
    case INVENTORY_TICK:
        return PRIORITY_FINISH;
    case INVENTORY_HOLD_CREATE:
    case INVENTORY_HOLD_EXTEND:
    case INVENTORY_HOLD_MERGE:
    case INVENTORY_REQUEST_SEAL:
        return PRIORITY_HOLD;
    default:
        /* A message between shards continues a request that was admitted already. */
        return inventory_command_is_message((enum inventory_command_kind)kind)
                   ? PRIORITY_FINISH
                   : PRIORITY_FEED;
    }
}

enum request_account admission_account(enum priority priority)
{
    return priority >= PRIORITY_HOLD ? REQUEST_ACCOUNT_CHECKOUT : REQUEST_ACCOUNT_FEED;
}

void admission_charge(struct admission *admission, struct request_chunk *chunk,
                      enum request_account account, size_t bytes)
{
    chunk->recent_bytes[account] += bytes;
    admission->recent_bytes[account] += bytes;
    admission->added_bytes[account] += bytes;
}

void admission_refund(struct admission *admission, struct request_chunk *chunk)
{
    for (unsigned account = 0; account < REQUEST_ACCOUNTS; account++) {
        admission->recent_bytes[account] -= chunk->recent_bytes[account];
        chunk->recent_bytes[account] = 0;
    }
}

void admission_advance(struct inventory *inventory, int64_t now_ms)
{
    for (struct list *link = inventory->chunks.next; link != &inventory->chunks;
         link = link->next) {
        struct request_chunk *chunk = LIST_ENTRY(link, struct request_chunk, chunks);
        if (chunk->due_ms > now_ms - INVENTORY_REQUEST_KEEP_LEAST_MS) {
            break;
        }
        admission_refund(&inventory->admission, chunk);
    }
}

static uint64_t recent_total(const struct inventory *inventory)
{
    const uint64_t *recent = inventory->admission.recent_bytes;
    return recent[REQUEST_ACCOUNT_FEED] + recent[REQUEST_ACCOUNT_CHECKOUT];
}

static uint64_t room_left(uint64_t room, uint64_t used)
{
    return room > used ? room - used : 0;
}

static bool has_room(const struct inventory *inventory, enum priority priority,
                     uint64_t scope)
{
    const enum request_account account = admission_account(priority);
    const struct account_rule *rule = &account_rules[account];
    const uint64_t used = inventory->admission.recent_bytes[account];
    if (priority == PRIORITY_FINISH) {
        return used < inventory->options.request_memory_max_bytes;
    }
    uint64_t shared =
        room_left(limit_eighths(inventory, rule->shared), recent_total(inventory));
    uint64_t own = room_left(limit_eighths(inventory, rule->own), used);
    uint64_t of_scope = requests_scope_bytes(inventory, scope);
    return (of_scope < used ? of_scope : used) / SHARE_OF_FREE <
           (shared > own ? shared : own);
}

enum status inventory_room(const struct inventory *inventory, enum priority priority,
                           struct hash128 request_id, uint64_t scope)
{
    return has_room(inventory, priority, scope) ||
                   requests_stands(inventory, request_id) ||
                   (scope != 0 && requests_stands(inventory, inventory_request_scoped(
                                                                 request_id, scope)))
               ? STATUS_OK
               : STATUS_REQUEST_MEMORY_FULL;
}

bool inventory_finishes_hold(const struct inventory *inventory,
                             const struct inventory_command *command)
{
    const bool records = command->kind == INVENTORY_ORDER_RECORD;
    const bool commits = records || command->kind == INVENTORY_HOLD_COMMIT;
    const struct hold_row *hold =
        state_hold_find(inventory, records || command->kind == INVENTORY_ORDER_CHANGE
                                       ? command->order.hold_id
                                       : command->hold_change.hold_id);
    return hold != NULL &&
           (hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_TENTATIVE ||
            hold->state == (commits ? HOLD_STATE_EXPIRED : HOLD_STATE_COMMITTED));
}

uint64_t inventory_paced_bytes(const struct inventory *inventory, enum priority priority)
{
    const enum request_account account = admission_account(priority);
    bool stops = account == REQUEST_ACCOUNT_FEED &&
                 inventory->admission.recent_bytes[account] / FEED_STOP_FACTOR >=
                     inventory->options.request_memory_max_bytes;
    return stops ? 0 : limit_eighths(inventory, account_rules[account].paced);
}

uint64_t inventory_added_bytes(const struct inventory *inventory, enum priority priority)
{
    return inventory->admission.added_bytes[admission_account(priority)];
}

uint32_t inventory_room_used_percent(const struct inventory *inventory)
{
    return (
        uint32_t)(recent_total(inventory) * 100 /
                  (limit_eighths(inventory, account_rules[REQUEST_ACCOUNT_FEED].shared) +
                   1));
}
