/* SPDX-License-Identifier: Apache-2.0 */
/* Between orders.c, which decides, and orders_table.c, which keeps the rows. */
#ifndef SOUK_SHARD_CUSTOMER_ORDERS_PRIVATE_H
#define SOUK_SHARD_CUSTOMER_ORDERS_PRIVATE_H

#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/customer/orders.h"
#include "shard/storage/store.h"

struct order_actor {
    struct map_node node;
    struct hash128 id;
    struct list orders;
    struct slice sealed_id; /* owned */
};

struct order_row {
    struct map_node node;
    struct heap_node aging;
    struct list of_actor;
    struct order_actor *actor;
    struct order_place place;
    int64_t changed_ms;
    uint64_t version; /* of the newest line stored; 0: only events have named it */
    bool
        by_events; /* the shop's events are its purchases for good: they were too many to note */
    bool detached;      /* its sub-profile was deleted, and it has no events */
    bool named;         /* a report brought the actor's sealed id */
    struct slice notes; /* owned; order_notes.h */
};

struct orders {
    struct map rows;
    struct map actors;
    struct heap aging;
    struct store_batch staged;
    uint64_t bytes;
    struct order_ack *acks;
    size_t ack_count;
    size_t ack_capacity;
};

static inline struct slice order_sealed_id(const struct order_row *row)
{
    return row->named ? row->actor->sealed_id : slice_of(NULL, 0);
}

struct order_row *order_find(const struct orders *orders, struct hash128 id);
struct order_actor *order_actor_find(const struct orders *orders, struct hash128 id);

struct order_row *order_add(struct orders *orders, struct order_place place,
                            struct hash128 actor);
/* Gives its actor the sealed id, if that has none. */
void order_name(struct orders *orders, struct order_row *row, struct slice sealed_id);
/* Appends encoded notes. */
void order_add_notes(struct orders *orders, struct order_row *row, struct slice notes);
void order_put(struct orders *orders, struct order_row *row, int64_t changed_ms);
void order_delete(struct orders *orders, struct order_row *row);

#endif
