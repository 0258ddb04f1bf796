/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Traders: further clients that mix every stock feature on SKUs and locations of their own. They never
 * give up, so every outcome is known. At the end their calls, the ledger and the shards' state are
 * compared by the rules of the manual (README.md).
 */
#ifndef SOUK_TESTS_SIM_TRADE_TRADE_H
#define SOUK_TESTS_SIM_TRADE_TRADE_H

#include "shard/base/arena.h"
#include "shard/base/map.h"
#include "shard/inventory/command.h"
#include "tests/sim/operation.h"

enum {
    TRADERS = 3,
    TRADE_SKU_FIRST = 16, /* among the names of the run */
    TRADE_SKUS = 5,       /* with stock; the kit follows */
    TRADE_LOCATION_FIRST = 3,
    TRADE_LOCATIONS = 2,
    /* Runs from this seed on record orders too. Mutants and saved schedules rely on the lower ones. */
    TRADE_OUTBOX_SEED = 5000,
};

/* X(name): what a run has exercised, for the report. */
#define TRADE_TOTAL_TABLE(X)                                                             \
    X(shipments)                                                                         \
    X(backorder_shipments)                                                               \
    X(dated_levels)                                                                      \
    X(kit_orders)                                                                        \
    X(preorders)                                                                         \
    X(lot_shipments)                                                                     \
    X(code_uses)                                                                         \
    X(limit_refusals)                                                                    \
    X(quoted_edits)                                                                      \
    X(exchanges)                                                                         \
    X(refunds)                                                                           \
    X(recorded_versions)                                                                 \
    X(reported_versions)                                                                 \
    X(ignored_versions)

struct trade_totals {
#define TRADE_TOTAL_FIELD(name) uint64_t name;
    TRADE_TOTAL_TABLE(TRADE_TOTAL_FIELD)
#undef TRADE_TOTAL_FIELD
};

struct node_call;
struct sim_client;
struct sim_world;
struct trade;

/* Also names the traders' SKUs and locations. */
struct trade *trade_new(struct sim_world *world);
void trade_free(struct trade *trade);
bool trade_is_set_up(const struct trade *trade);
/* Has every cart expired? */
bool trade_rests(struct trade *trade);

/* The trader's next operation; false: it has none now. */
bool trade_choose(struct sim_client *client);
/* NULL: the operation is encoded like any client's. */
const struct inventory_command *trade_command(const struct sim_operation *operation);
/* Whether a trader has given the operation its own prices. */
bool trade_is_quoted(const struct sim_operation *operation);
/* `answer` is the call that has told the outcome. */
void trade_decided(struct trade *trade, const struct sim_operation *operation,
                   const struct sim_result *result, const struct node_call *answer);

/* At the end, the ledger in log order. False: the movement is not a trader's. */
bool trade_movement(struct trade *trade, const struct inventory_movement *movement);
void trade_finish(struct trade *trade);

enum {
    TRADE_OUTBOX_BUYERS = 4,
};
void trade_outbox_tick(struct trade *trade);
struct hash128 trade_outbox_buyer(unsigned buyer);
/* Charges less refunds of the newest versions, in nanos. `trade` may be NULL. False: those are not known. */
bool trade_outbox_spend(struct trade *trade, unsigned buyer, int64_t *out_nanos);

#endif
