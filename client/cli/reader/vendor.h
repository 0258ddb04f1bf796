/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The export formats of shop systems. Each is a row of the table in vendor_table.c: the
 * columns that identify it, its column mapping, and for some a function for
 * what a mapping cannot say.
 */
#ifndef SOUK_CLIENT_CLI_VENDOR_H
#define SOUK_CLIENT_CLI_VENDOR_H

#include "client/cli/reader/mapping.h"
#include "shard/base/map.h"

enum {
    VENDOR_RULES_MAX = 20,
    VENDOR_SIGNATURE_MAX = 3,
    VENDOR_PARENTS_BYTES_MAX = 1024 * 1024 * 1024,
};

/* What variants inherit from the rows of their products, and order lines from their orders.
 * It outlasts a pass, since a product's row may follow its variants. */
struct vendor_parents {
    struct map map;
    const struct vendor_parent *last; /* the next may share its cells */
    struct arena arena;
};

struct vendor {
    const char *name;
    const char *kind;                            /* as in struct schema */
    const char *signature[VENDOR_SIGNATURE_MAX]; /* a column of each list is present */
    bool native; /* it has Souk's name for the id, which rules out any other vendor */
    /* If set, a file without any of these columns may be a shop's own: the names of fields
     * then come before the rules, and other columns are attributes. */
    const char *proof;
    struct mapping_rule rules[VENDOR_RULES_MAX + 1];
    char
        list_separator; /* within the attributes that `adjust` adds; 0: each has one value */
    const char *consulted; /* further columns that `adjust` reads */
    const char
        *inherited; /* columns that a row takes from its parent if they are blank */
    const char *not_locations; /* if set, every other column is a location's stock */
    void (*consult)(struct mapping *mapping); /* marks more such columns; may be NULL */
    void (*adjust)(struct vendor_parents *parents, struct row *row); /* may be NULL */
};

/* The format of a mapping's kind whose signature its columns have; NULL if there is none. */
const struct vendor *vendor_recognise(const struct mapping *mapping);
/* Gives the columns of a localized WooCommerce export their English names as aliases. */
void vendor_translate(struct mapping *mapping);
/* Marks the row as bad if it is of such an export in a language that is not known. */
void vendor_check_language(const struct mapping *mapping, struct row *row);
void vendor_woocommerce_consult(struct mapping *mapping);

/* Splits the row's category. Commas separate paths and `down` their levels; a backslash escapes either.
 * `root`, which may be NULL, is a first level to leave out. The paths in `inherited` are only additional. */
void vendor_category(struct row *row, char down, const char *root, const char *inherited);

void vendor_parents_init(struct vendor_parents *parents);
void vendor_parents_close(struct vendor_parents *parents);

void vendor_shopify_variant(struct vendor_parents *parents, struct row *row);
void vendor_shopify_product(struct vendor_parents *parents, struct row *row);
void vendor_shopify_level(struct vendor_parents *parents, struct row *row);
void vendor_shopify_order(struct vendor_parents *parents, struct row *row);
void vendor_shopify_order_line(struct vendor_parents *parents, struct row *row);
void vendor_shopify_customer(struct vendor_parents *parents, struct row *row);
void vendor_woocommerce_sku(struct vendor_parents *parents, struct row *row);
void vendor_woocommerce_level(struct vendor_parents *parents, struct row *row);
void vendor_magento_sku(struct vendor_parents *parents, struct row *row);
void vendor_magento_level(struct vendor_parents *parents, struct row *row);
void vendor_google_sku(struct vendor_parents *parents, struct row *row);
void vendor_personalize_item(struct vendor_parents *parents, struct row *row);
void vendor_feedback(struct vendor_parents *parents, struct row *row);

#endif
