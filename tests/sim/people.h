/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Buyers, prices, links and triggers. Half of the holds name a buyer, half of the commits another, and
 * some holds freeze a price. Meanwhile the same people log in and out, fill carts and get triggers.
 * At the end every order must be exactly one purchase, and every customer must have the events of their
 * visitors once.
 */
#ifndef SOUK_TESTS_SIM_PEOPLE_H
#define SOUK_TESTS_SIM_PEOPLE_H

#include "shard/base/arena.h"
#include "shard/base/rng.h"
#include "shard/customer/command.h"
#include "tests/sim/operation.h"

struct inventory_command;
struct sim_node;
struct sim_world;

#define PEOPLE_QUOTE_EXPIRE_MS (SIM_WALL_START_MS + INT64_C(4000) * 24 * 60 * 60 * 1000)

enum {
    PEOPLE_CUSTOMERS = 4, /* the first of the people; the others are visitors */
    PEOPLE = 12,
    PEOPLE_NOBODY = PEOPLE,
    PEOPLE_TRIGGER_CAP = 40,
    PEOPLE_WHY_BYTES = 200,
};

struct people_order {
    struct inventory_hold_id id;
    unsigned buyer; /* of its creation */
    bool priced;    /* the SKU of its first line */
    unsigned sku;
    bool committed; /* a client was told so */
    bool may_have_merged;
    uint32_t
        refused_buyers; /* a bit for each person whose commit, also of a replaced hold, lacked stock */
};

struct sim_people {
    struct people_order *orders;
    size_t count;
    size_t capacity;
    struct rng rng;
    uint64_t requests;
    uint64_t next_check_us;
    char why[PEOPLE_WHY_BYTES]; /* the last disagreement; empty: none */
};

struct hash128 people_actor(unsigned person);
unsigned people_commit_buyer(struct inventory_hold_id id);
int64_t people_price(unsigned sku);

/* Adds a buyer and prices to a client's command, as a function of the operation. */
void people_extend(const struct sim_world *world, const struct sim_operation *operation,
                   struct arena *arena, struct inventory_command *command);
/* `result` is NULL when the operation begins. */
void people_observe(struct sim_world *world, const struct sim_operation *operation,
                    const struct sim_result *result);
/* Sends a command of one of the people, which may be lost or repeated. */
void people_tick(struct sim_world *world);
void people_send(struct sim_node *node, struct hash128 actor,
                 struct customer_command command, struct arena *arena);
void people_send_cart(struct sim_node *node, unsigned person, struct arena *arena);

/* people_check.c */
/* What a replica's state machine answers at once; NULL if no node has the key's shard open. */
const struct replica_answer *people_read(struct sim_world *world, enum replica_kind kind,
                                         uint64_t hash, const struct replica_query *query,
                                         struct arena *arena);
/* Once the replicas are even. False while messages may still be under way; `why` says what is wrong. */
bool people_agree(struct sim_world *world);

#endif
