/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a row of a file of orders: one line of an order, or a whole order with `lines`. Pure. */
#ifndef SOUK_CLIENT_CLI_IMPORT_ORDER_ROW_H
#define SOUK_CLIENT_CLI_IMPORT_ORDER_ROW_H

#include "client/cli/reader/row.h"
#include "shard/base/hash.h"

enum order_text {
    /* Fields of souk.v1.Order. */
    ORDER_SOURCE,
    ORDER_NUMBER,
    ORDER_HOLD,
    ORDER_CHANNEL,
    ORDER_REFERENCE,
    ORDER_REPORTER,
    /* Fields of its buyer. */
    ORDER_CUSTOMER,
    ORDER_VISITOR,
    ORDER_PROFILE,
    ORDER_SESSION,
    ORDER_ANSWER,
    ORDER_FIELDS,
    ORDER_LINES = ORDER_FIELDS, /* souk.v1.OrderLine in JSON, separated by commas */
    ORDER_SHIPMENTS,            /* souk.v1.OrderFact, likewise, as is the next */
    ORDER_RETURNS,
    ORDER_REPORT_STATE,
    ORDER_OPEN_SKUS, /* the SKUs with open units, separated by line feeds */
    ORDER_FAULT,     /* why the row is bad */
    ORDER_CELLS,     /* for the file of rejected rows; set by the caller */
    ORDER_TEXTS,
};

enum order_status {
    ORDER_STATUS_OPEN,
    ORDER_STATUS_SHIPPED,
    ORDER_STATUS_CANCELLED,
    ORDER_STATUS_UNPLACED,
};

/* Amounts of the whole order. One of its rows is enough. */
enum order_sum {
    ORDER_SUM_DISCOUNT,
    ORDER_SUM_SUBTOTAL, /* of its lines, after all discounts */
    ORDER_SUM_POSTAGE,
    ORDER_SUM_PAID,
    ORDER_SUM_REFUND,
    ORDER_SUMS,
};

/* In millionths of the currency. */
struct order_amounts {
    int64_t sums[ORDER_SUMS];
    int64_t lines;  /* the row's total and its fee */
    int64_t credit; /* its negative total */
    uint8_t given;  /* 1 << each sum */
    char currency[4];
};

/* A number that the row does not give is 0, and such a text is "". */
struct order_row {
    struct order_facts {
        uint64_t file_line;
        int64_t version;
        int64_t order_ms;
        int64_t update_ms;
        int64_t end_ms;
        int64_t line_count;
        struct order_amounts amounts;
        uint64_t sku_hash;
        uint64_t line_hash; /* of the SKU and the line's reference */
        int64_t position;   /* only an export has this and the next four */
        int64_t line_id;
        int64_t kit_line_id;
        int64_t kit_position; /* the position of a part's kit, plus 1 */
        enum order_status status;
        uint32_t file;      /* set by the caller */
        bool identified;    /* its order is known, even if the row is bad */
        bool waits;         /* it says that it has backordered units */
        bool partly_served; /* and other open units too */
        bool whole;
        bool exported;       /* souk export orders wrote it */
        bool states_shipped; /* it says whether its units have shipped */
        bool shipped;
        bool cancelled;
        bool returns; /* it has a negative quantity */
        bool dated;   /* it says when, reliably enough to compare with a stock count */
    } facts;
    const char *texts[ORDER_TEXTS];
};

/* What a row takes from the one before it, if that is of the same order. */
struct order_carry {
    struct hash128 identity;
    char status[24], currency[8];
    int64_t time_ms;
    struct souk_money paid; /* by the whole order */
    int64_t total;          /* of that row */
};

struct order_defaults {
    const char *source; /* may be NULL */
    bool all_shipped;
    struct order_carry *carry; /* may be NULL */
};

/* Its first ORDER_FIELDS fields are those of enum order_text. */
extern const struct schema order_schema;

bool order_row_is_whole(struct row *row);
/* May mark the row as bad, or as skipped. The texts are in the row's arena. */
void order_row_read(const struct order_defaults *defaults, struct row *row,
                    struct order_row *out);
/* The status that a word stands for, or -1. */
int order_status_of(const char *word);

/* Identifies an order by its source and number, or else by its hold. */
struct hash128 order_identity(const char *source, const char *number,
                              const char *hold_id);

#endif
