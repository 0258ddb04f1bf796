/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files brought in, each row once, for ever: souk.v1.ImportService. A row's identity is
 * the import_id (a digest of the file and the pass over it) and its line; the same rows
 * sent again change nothing. A lost connection is opened again and what was not
 * acknowledged is sent again. One thread sends; callbacks run on a thread of the library,
 * in order, and must not block.
 */
#ifndef SOUK_IMPORT_H
#define SOUK_IMPORT_H

#include <souk/catalog.h>
#include <souk/customer.h>
#include <souk/event.h>
#include <souk/location.h>
#include <souk/stock.h>

#ifdef __cplusplus
extern "C" {
#endif

enum souk_import_kind {
    SOUK_IMPORT_LOCATION = 2, /* the field numbers of ImportRow.record */
    SOUK_IMPORT_SKU = 3,
    SOUK_IMPORT_STOCK = 4,
    SOUK_IMPORT_CUSTOMER = 5,
    SOUK_IMPORT_EVENT = 6,
    SOUK_IMPORT_PRODUCT = 8,
    SOUK_IMPORT_ALLOTMENT = 9,
    SOUK_IMPORT_IDENTIFIER = 10,
    SOUK_IMPORT_PERSONA = 11,          /* feature level 3 */
    SOUK_IMPORT_DELIVERY = 15,         /* feature level 3 */
    SOUK_IMPORT_LOT = 16,              /* feature level 3 */
    SOUK_IMPORT_LOT_BLOCK = 17,        /* feature level 4 */
    SOUK_IMPORT_STOCK_BY_LOT = 504,    /* sent as ImportRow.stock; likewise */
    SOUK_IMPORT_ROUTED_LOCATION = 102, /* sent as ImportRow.location; feature level 3 */
    SOUK_IMPORT_KIT = 203,         /* sent as ImportRow.sku, which must exist; likewise */
    SOUK_IMPORT_TRACKED_SKU = 103, /* record.sku, and its Sku.tracking; feature level 2 */
    SOUK_IMPORT_UNTRACKED_SKU = 104,
    SOUK_IMPORT_ATTRIBUTED_EVENT = 106, /* sent as ImportRow.event */
    SOUK_IMPORT_FULL_EVENT = 206,       /* likewise */
    /* record.sku, tracked, and its Sku.lot_tracking; feature level 3 */
    SOUK_IMPORT_SKU_BY_LOT = 303,
    SOUK_IMPORT_SKU_BY_SERIAL = 304,
    SOUK_IMPORT_LIST_PRICE = 403, /* sent as ImportRow.sku, which must exist; likewise */
};

/* Opening stock: writes on_hand of a level, and what else is set. */
struct souk_import_stock {
    const char *sku_id;
    const char *location_id;
    int64_t on_hand;
    const char *reference;
    bool set_damaged;
    int64_t damaged;
    bool set_quality_control;
    int64_t quality_control;
    bool set_incoming;
    int64_t incoming;
    bool set_safety_stock;
    int64_t safety_stock;
    bool set_backorder_limit;
    int64_t backorder_limit;
};

/* An expected delivery; see souk.v1.ImportRow.delivery. */
struct souk_import_delivery {
    const char *sku_id;
    const char *location_id;
    const char *reference;
    int64_t quantity;
    int64_t received;
    int64_t expected_time_ms;
    bool transfer;
    const char *transfer_lot;
};

/* The units of a lot, or the unit with one serial number; see souk.v1.ImportRow.lot. */
struct souk_import_lot {
    const char *sku_id;
    const char *location_id;
    const char *lot;
    const char *serial;
    int64_t expire_time_ms;
    int64_t on_hand;
    int64_t damaged;
    int64_t quality_control;
    int64_t incoming;
};

/* A level with all of its lots, which have no sku_id or location_id; see souk.v1.ImportStock.lots. */
struct souk_import_stock_by_lot {
    struct souk_import_stock stock;
    const struct souk_import_lot *lots;
    size_t lot_count;
};

/* See souk.v1.LotBlock. */
struct souk_import_lot_block {
    const char *sku_id;
    const char *lot;
    const char *reason;
};

/* What of a level is kept for one channel, with what was taken of it. */
struct souk_import_allotment {
    const char *sku_id;
    const char *location_id;
    struct souk_stock_allotment allotment;
};

/* An event with the answer_id of the recommendation that it follows; feature level 2. */
struct souk_import_attributed_event {
    struct souk_event event;
    const char *answer_id;
};

/* An event with all that it can name. Each may be NULL, and a hold_id needs feature level 3. */
struct souk_import_full_event {
    struct souk_event event;
    const char *answer_id;
    const char *profile_id;
    const char *hold_id;
};

/* The record of a SOUK_IMPORT_CUSTOMER row whose update_mask has "consent.marketing_granted". */
struct souk_import_customer {
    struct souk_customer customer;
    bool marketing_granted;
};

struct souk_import_routed_location {
    struct souk_location location;
    struct souk_location_routing routing;
};

struct souk_kit_part {
    const char *sku_id;
    int64_t quantity;
};

/* Writes Sku.kit and nothing else. */
struct souk_import_kit {
    const char *sku_id;
    const struct souk_kit_part *parts;
    size_t part_count;
};

/* Writes or removes one souk.v1.ListPrice of a SKU, and keeps the others. */
struct souk_import_list_price {
    const char *sku_id;
    const char *price_list;
    const char *competitor;
    struct souk_money price; /* its currency is required, also to remove it */
    struct souk_money cost;
    int64_t min_quantity;
    int64_t start_time_ms;
    int64_t end_time_ms;
    bool remove;
};

struct souk_import_row {
    uint64_t line; /* greater than the row before it */
    enum souk_import_kind kind;
    union {
        struct souk_location location;
        struct souk_sku sku;
        struct souk_import_stock stock;
        struct souk_customer customer;
        struct souk_event event;
        struct souk_import_attributed_event attributed_event;
        struct souk_product product;
        struct souk_import_allotment allotment;
        struct souk_identifier identifier;
        struct souk_import_customer marketing;
        struct souk_import_full_event full_event;
        struct souk_import_routed_location routed_location;
        struct souk_import_kit kit;
        struct souk_persona_record persona;
        struct souk_import_delivery delivery;
        struct souk_import_lot lot;
        struct souk_import_stock_by_lot stock_by_lot;
        struct souk_import_lot_block lot_block;
        struct souk_import_list_price list_price;
    } record;
    const char *const
        *update_mask; /* SKU, product, location, customer; empty: all fields */
    size_t update_mask_count;
};

struct souk_import_failure {
    uint64_t line;
    struct souk_item_status status;
};

struct souk_import_ack {
    uint64_t through_line; /* every row up to here is durable, or refused below */
    uint32_t applied;
    uint32_t duplicates;
    const struct souk_import_failure *failures;
    size_t failure_count;
};

/* As in souk.v1.ImportAck. */
struct souk_import_people {
    uint32_t
        erased; /* of the duplicates: rows of people who were erased in the last seven days */
    uint32_t consent_granted; /* of the applied rows: those that gave back a consent */
};

/* Only for the ack that on_ack was given, and during that call. */
SOUK_API const struct souk_import_people *
souk_import_ack_people(const struct souk_import_ack *ack);

struct souk_import_options {
    const char *import_id; /* 1-128 characters */
    void (*on_ack)(void *context, const struct souk_import_ack *ack); /* may be NULL */
    /* The connection was lost and is being opened again. May be NULL. */
    void (*on_retry)(void *context, const struct souk_error *error);
    void *context;
    uint32_t window;       /* 0: the server's credit */
    int64_t outage_max_ms; /* 0: 60 s without any answer ends the import */
};

struct souk_import;

/* Waits for the server's Opened. */
SOUK_API enum souk_code souk_import_open(struct souk_client *client,
                                         const struct souk_import_options *options,
                                         struct souk_import **out_import,
                                         struct souk_error *out_error);
/* The feature level that the cluster reported when the import was opened; 1 or more. */
SOUK_API uint32_t souk_import_feature_level(const struct souk_import *import);
#define SOUK_IMPORT_CLUSTER_ID_BYTES 65
/* The id of the cluster that the import was opened on, valid until it is closed; empty from
 * nodes of 0.1 and 0.2. A restore changes it and ends the import with the reason SEQUENCE_GAP. */
SOUK_API const char *souk_import_cluster_id(const struct souk_import *import);
/* Up to SOUK_BATCH_MAX rows in one message; waits while the credit is used up. */
SOUK_API enum souk_code souk_import_send(struct souk_import *import,
                                         const struct souk_import_row *rows,
                                         size_t row_count, struct souk_error *out_error);
/* Waits until all that was sent is acknowledged. */
SOUK_API enum souk_code souk_import_drain(struct souk_import *import,
                                          struct souk_error *out_error);
/* Abandons what is not acknowledged. NULL is fine. */
SOUK_API void souk_import_close(struct souk_import *import);

#ifdef __cplusplus
}
#endif

#endif
