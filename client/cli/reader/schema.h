/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields that a command reads, and how column names are matched with them. A list of
 * names is written "a|b|c". Names match whatever their case, spaces and punctuation.
 */
#ifndef SOUK_CLIENT_CLI_SCHEMA_H
#define SOUK_CLIENT_CLI_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>

#include "shard/base/slice.h"

enum {
    SCHEMA_FIELDS_MAX = 63,
    SCHEMA_WORDS_BYTES = 256,
};

#define SCHEMA_SKU                                                                       \
    "sku|item_id|stock_code|item_number|article_number|sku_code|product_code"
#define SCHEMA_LOCATION "location|warehouse|warehouse_id|store_id"
#define SCHEMA_TIME     "timestamp|datetime|occurred_time|event_time|created_at|date"
#define SCHEMA_PURCHASE "purchase|purchased|buy|order|order_completed|transaction"
#define SCHEMA_UNIT     "uom|unit_of_measure|einheit"
#define SCHEMA_EACH                                                                      \
    "x|ea|each|pc|pcs|pce|piece|pieces|unit|units|item|items|st|stk|"                    \
    "st\u00fcck|c62|h87"
#define SCHEMA_RETURN       "return|refund"
#define SCHEMA_ORDER_STATUS "financial_status|payment_status|order_status"

enum schema_need {
    SCHEMA_OPTIONAL,
    SCHEMA_REQUIRED,
    SCHEMA_EITHER, /* one of the two fields with this need */
};

struct schema_field {
    const char *name;
    enum schema_need need;
    /* Tried in order when no column has the name; may be NULL. Those after "||" are unknown to
     * release 0.2 (see `former` in struct row), and are tried last. New ones go there. */
    const char *synonyms;
};

struct schema {
    const char *kind; /* selects vendor formats: "catalog" */
    struct schema_field fields[SCHEMA_FIELDS_MAX + 1];
    bool attributes; /* other columns are attributes; else they are ignored */
    bool personal;   /* those are a person's, and may be credentials */
    bool headless; /* a file may have just the required fields, in order, and no header */
};

/* The index of a field; -1 if there is none. */
int schema_find(const struct schema *schema, const char *name);
/* Appends an optional field; there must be room. */
void schema_add(struct schema *schema, const char *name, const char *synonyms);
bool schema_same_name(struct slice a, const char *b);
/* Takes the next item of a list; false at its end. `*list` may be NULL. */
bool schema_next(const char **list, char separator, struct slice *out_item);
/* Whether a text matches one of a list of names. */
bool schema_listed(const char *list, const char *text);
/* Whether a cell stands for no value, such as "-" or "n/a". */
bool schema_means_none(const char *text);
/* Writes the words of a name in lower case: "^ price type $" for "PriceType" or "price_type". */
void schema_words(const char *name, char out[SCHEMA_WORDS_BYTES]);
/* Whether such words contain an item of the list. Spaces, ^ and $ anchor an item. */
bool schema_mentions(const char *words, const char *list);

#endif
