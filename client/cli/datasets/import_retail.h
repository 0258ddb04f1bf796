/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The invoices of UCI "Online Retail" (Chen, Sain, Guo 2012) as Souk's records.
 *
 * A line becomes an event, or is skipped with one of the reasons below:
 *   - a sale: quantity above 0; a cancellation (invoice "C..."): a return
 *   - without CustomerID, a sale's invoice is one visitor's session
 *   - stock codes are goods when they begin with five digits, or are gift vouchers
 *     (gift_*), "DCGS*" or "PADS"; the rest (POST, DOT, M, D, S, C2, CRUK, B, fees) are
 *     services, as are 23444 and 23574 (carriage, packing).
 *     Case does not tell two goods apart: 85123a is 85123A.
 */
#ifndef SOUK_CLIENT_CLI_IMPORT_RETAIL_H
#define SOUK_CLIENT_CLI_IMPORT_RETAIL_H

#include "client/cli/reader/row.h"
#include "client/include/souk/souk.h"

enum {
    RETAIL_CODE_BYTES = 32,
    RETAIL_INVOICE_BYTES = 32,
    RETAIL_CUSTOMER_BYTES = 32,
};

enum retail_outcome {
    RETAIL_SALE,
    RETAIL_RETURN,
    RETAIL_SKIP, /* line->why is the reason, a literal */
    RETAIL_BAD,  /* the row's message says what is wrong */
};

/* One line, understood. Texts are borrowed from the row, or lie in the struct. */
struct retail_line {
    char sku_id[RETAIL_CODE_BYTES];
    char invoice[RETAIL_INVOICE_BYTES];
    char customer_id[RETAIL_CUSTOMER_BYTES]; /* empty: a visitor */
    const char *description;
    const char *country;
    int64_t quantity; /* above 0 */
    int64_t time_ms;
    struct souk_money price;
    const char *why;
};

extern const struct schema retail_schema;

/* For a row of that schema. */
enum retail_outcome retail_line_read(struct row *row, struct retail_line *out);

#endif
