/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which commands the leader may append while the memory for request ids is short.
 *
 * Ids must stay for ten minutes, so only that much of the past counts. Checkout and feeds each have
 * room of their own, and share what is left. A command without room is paced (replica_pace.c).
 * Nothing here is replicated or read by apply.
 */
#ifndef SOUK_SHARD_INVENTORY_ADMISSION_H
#define SOUK_SHARD_INVENTORY_ADMISSION_H

#include "shard/base/priority.h"
#include "shard/inventory/command.h"

struct inventory;
struct request_chunk;

enum priority inventory_command_priority(uint32_t kind);

/* OK, or REQUEST_MEMORY_FULL if the command has to be paced. A retry of a decided request always has
 * room. `scope` is that of a bound warehouse, or 0. */
MUST_USE enum status inventory_room(const struct inventory *inventory,
                                    enum priority priority, struct hash128 request_id,
                                    uint64_t scope);
/* Whether a command of PRIORITY_FINISH can move its hold forward, or a recorded order adopts its
 * hold. Such a command needs no room. */
bool inventory_finishes_hold(const struct inventory *inventory,
                             const struct inventory_command *command);
/* The bytes that paced commands of this priority may add in ten minutes. */
uint64_t inventory_paced_bytes(const struct inventory *inventory, enum priority priority);
/* The bytes that all commands of its account have added so far. */
uint64_t inventory_added_bytes(const struct inventory *inventory, enum priority priority);
/* Recent ids in percent of the amount from which feeds are paced. */
uint32_t inventory_room_used_percent(const struct inventory *inventory);

/* --- Within shard/inventory ------------------------------------------------------------ */

enum request_account {
    REQUEST_ACCOUNT_FEED,
    REQUEST_ACCOUNT_CHECKOUT,
    REQUEST_ACCOUNTS,
};

struct admission {
    uint64_t recent_bytes[REQUEST_ACCOUNTS];
    uint64_t added_bytes[REQUEST_ACCOUNTS];
};

enum request_account admission_account(enum priority priority);
void admission_charge(struct admission *admission, struct request_chunk *chunk,
                      enum request_account account, size_t bytes);
void admission_refund(struct admission *admission, struct request_chunk *chunk);
/* Refunds the chunks that are old enough to be evicted. */
void admission_advance(struct inventory *inventory, int64_t now_ms);

#endif
