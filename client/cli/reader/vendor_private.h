/* SPDX-License-Identifier: Apache-2.0 */
/* What the readers of vendors' rows share. */
#ifndef SOUK_CLIENT_CLI_READER_VENDOR_PRIVATE_H
#define SOUK_CLIENT_CLI_READER_VENDOR_PRIVATE_H

#include "client/cli/reader/vendor.h"

enum {
    VENDOR_INHERITED_MAX = 20,
    VENDOR_SHOPIFY_OPTIONS = 3,
    VENDOR_NAME_BYTES = 48,
};

struct vendor_parent {
    struct map_node node;
    const char *key;
    const char *product_id;
    const char
        *detail; /* Magento: the variant's options; WooCommerce: the product's state */
    const char *cells[];
};

static const char vendor_product_row[] = "product rows, whose variants are the SKUs";
static const char vendor_untracked[] = "stock not tracked";

/* "" if there is no such column. */
const char *vendor_cell(const struct row *row, const char *names);
const char *vendor_numbered(const struct row *row, const char *before, unsigned number,
                            const char *after);
char *vendor_join(const struct row *row, const char *a, const char *between,
                  const char *b);
bool vendor_has(const struct row_pair *pairs, size_t count, const char *name);
void vendor_add(struct row *row, bool option, const char *name, const char *text);
const struct vendor_parent *vendor_parent(const struct vendor_parents *parents,
                                          const char *key);
/* The first row with a key stays its parent. Nothing inherits from a key that begins with a line break. */
void vendor_keep(struct vendor_parents *parents, struct row *row, const char *key,
                 const char *product_id, const char *detail);
/* Fills the cells themselves, so that a rejected row is complete without its parent. */
const struct vendor_parent *vendor_inherit(const struct vendor_parents *parents,
                                           struct row *row, const char *key);
/* The parent's cell of an inherited column; "" if there is none. */
const char *vendor_parent_cell(const struct vendor_parent *parent, const struct row *row,
                               const char *name);
/* Shops fill the barcode with all sorts of codes, which must not cost the row. */
void vendor_barcode(struct row *row);
/* Makes a blank cell remove the attribute, as a vendor's other blank cells do not. */
void vendor_clear_if_blank(struct row *row, const char *name);
/* A blank sale price ends the sale. */
void vendor_sale(struct row *row, const char *attribute);
void vendor_tracking(struct row *row, const char *tracking);

#endif
