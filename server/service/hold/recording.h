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
    struct order_statement complete;
    struct hold_run run;
    struct slice spare_prices; /* of a hold that the order could not adopt */
    bool ignored;              /* the version is, though the order may get those prices */
    bool other_buyer;
    /* Once it is recorded. */
    struct inventory_hold recorded;
    struct replica_stamp stamp;
    uint32_t short_line;
    unsigned moves;
};

/* --- record_service.c ------------------------------------------------------------------------ */

void record_propose(struct recording *recording, struct inventory_command command,
                    void (*finish)(struct hold_run *run));
void record_reply(struct recording *recording, const struct inventory_hold *order,
                  bool ignored, const struct replica_stamp *stamp);

/* --- record_shortage.c ----------------------------------------------------------------------- */

/* Moves what it can of the backorders of `recorded`, and replies. */
void record_fill_short(struct recording *recording);

#endif
