/* SPDX-License-Identifier: Apache-2.0 */
/* The state of one RecordOrder or GetOrder call. */
#ifndef SOUK_SERVER_SERVICE_HOLD_RECORDING_H
#define SOUK_SERVER_SERVICE_HOLD_RECORDING_H

#include "proto/souk/v1/order.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/hold/hold_run.h"
#include "shard/inventory/order_statement.h"

struct recording {
    struct edge edge;
    struct scatter scatter;
    const Souk__V1__RecordOrderRequest *request; /* NULL for GetOrder */
    struct order_statement stated;
    struct inventory_hold_id key;
    struct inventory_hold_id id; /* the hold that is read */
    struct order_binding binding;
    int64_t read_ms;
    unsigned rounds;
    struct shard_request *key_read, *order_read;
    struct shard_request *own_key_read; /* of the hold's id; it may be key_read too */
    /* The SKUs of the lines, and then the parts of their kits. */
    struct slice *sku_ids;
    uint64_t *sku_keys;
    const struct inventory_sku **skus;
    uint32_t sku_count, skus_read;
    bool resolved; /* the ids that are no SKU's were looked up as GTINs and aliases */
    bool sourced;  /* `stated.stock` was read, for these lines */
    const struct inventory_hold_line *unlocated;

    struct order_statement complete;
    struct hold_run run;
    struct slice spare_prices; /* of a hold that the order could not adopt */
    bool ignored;              /* the version is, though the order may get those prices */
    bool other_buyer;
    bool duplicate;
    bool compares; /* the response has differences */
    /* Once it is recorded. */
    struct inventory_hold recorded;
    struct replica_stamp stamp;
    uint32_t short_line;
    unsigned moves;
};

/* --- record_service.c ------------------------------------------------------------------------ */

void record_want_sku(struct recording *recording, struct slice sku_id);
void record_read(struct recording *recording, struct inventory_hold_id id);
void record_propose(struct recording *recording, struct inventory_command command,
                    void (*finish)(struct hold_run *run));
void record_reply(struct recording *recording, const struct inventory_hold *order,
                  bool ignored, const struct replica_stamp *stamp);

/* --- record_lookup.c. If these return true, they have begun a round that ends with record_read. --- */

/* Replaces GTINs and aliases with their SKUs. `order` may be NULL in both. */
bool record_resolve(struct recording *recording, const struct inventory_hold *order);
/* Reads which locations have the new units that have shipped from an unnamed one. */
bool record_source(struct recording *recording, const struct inventory_hold *order);

/* --- record_shortage.c ----------------------------------------------------------------------- */

/* Moves what it can of the backorders of `recorded`, and replies. */
void record_fill_short(struct recording *recording);

#endif
