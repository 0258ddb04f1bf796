/* SPDX-License-Identifier: Apache-2.0 */
/* What the server and the importer must agree on about a SKU. */
#ifndef SOUK_SHARD_BASE_CATALOG_LIMITS_H
#define SOUK_SHARD_BASE_CATALOG_LIMITS_H

enum {
    INVENTORY_CATEGORY_DEPTH_MAX = 32,
    INVENTORY_LISTS_MAX =
        64, /* attribute lists of a SKU, and its additional categories */
    INVENTORY_LIST_VALUES_MAX = 512, /* of all those lists, and of all those categories */
    INVENTORY_LIST_VALUE_BYTES_MAX = 256,
};

/* Level 5. The built-in list of a catalogue's sale prices. No document can name a list so. */
#define PRICE_LIST_SALE "catalog:sale"

#endif
