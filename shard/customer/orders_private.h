/* SPDX-License-Identifier: Apache-2.0 */
/* Between orders.c, which decides, and orders_table.c and orders_cold.c, which keep the rows. */
#ifndef SOUK_SHARD_CUSTOMER_ORDERS_PRIVATE_H
#define SOUK_SHARD_CUSTOMER_ORDERS_PRIVATE_H

#include "shard/base/heap.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/customer/cold_rows.h"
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
    struct list recent;
    uint64_t changed_index; /* the store has it once this entry is flushed */
    uint64_t digest;
    struct order_actor *actor;
    struct order_place place;
    int64_t changed_ms;
    uint64_t version; /* of the newest line stored; 0: only events have named it */
    bool
        by_events; /* the shop's events are its purchases for good: they were too many to note */
    bool detached;      /* its sub-profile was deleted; see redact.h */
    bool named;         /* a report brought the actor's sealed id */
    struct slice notes; /* owned; order_notes.h */
};

struct orders {
    struct map rows;
    struct map actors;
    struct heap aging;
    struct list recent; /* all rows in memory, as they were written or read */
    struct cold_rows cold;
    int64_t cold_from_ms; /* no cold row was changed earlier */
    uint64_t index;       /* of the entry at hand */
    uint64_t digest;      /* of all rows, the cold ones too */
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

/* A row as the store has it. Its slices borrow from there, and its `actor` is not set. */
struct stored_order {
    struct order_row row;
    struct hash128 actor;
    struct slice sealed_id;
};

static inline uint64_t order_hash(struct hash128 hold_id)
{
    return hash_mix(hold_id.low ^ hold_id.high);
}

/* orders_table.c: the rows in memory */
MUST_USE enum status order_parse(const struct key_state *key, struct slice value,
                                 struct stored_order *out);
struct order_row *order_restore(struct orders *orders, const struct stored_order *stored);
void order_free(struct orders *orders, struct order_row *row);
struct order_row *order_in_memory(const struct orders *orders, struct hash128 id);
struct order_actor *order_actor_find(const struct orders *orders, struct hash128 id);

struct order_row *order_add(struct orders *orders, struct order_place place,
                            struct hash128 actor);
/* Gives its actor the sealed id, if that has none. */
void order_name(struct orders *orders, struct order_row *row, struct slice sealed_id);
/* Appends encoded notes. */
void order_add_notes(struct orders *orders, struct order_row *row, struct slice notes);
void order_put(struct orders *orders, struct order_row *row, int64_t changed_ms);
void order_delete(struct orders *orders, struct order_row *row);

/* orders_cold.c: the others */
/* In memory or read from the store. Borrowed until the next entry or read. */
struct order_row *order_find(struct orders *orders, struct hash128 id);
enum order_choice {
    ORDER_LEAVE,
    ORDER_FETCH,
    ORDER_FETCH_LAST,
};
typedef enum order_choice order_choose(void *context, const struct stored_order *order);
/* Shows `choose` the actor's cold orders, and brings those that it wants into memory; NULL wants all. */
void orders_fetch(struct orders *orders, struct hash128 actor, order_choose *choose,
                  void *context);
/* The order that was changed longest ago, if that was before this time; else NULL. */
struct order_row *orders_oldest(struct orders *orders, int64_t before_ms);

#endif
