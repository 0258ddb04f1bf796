/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of `souk import`: their fields, and a row as a record to import. Main thread. */
#ifndef SOUK_CLIENT_CLI_IMPORT_RECORD_H
#define SOUK_CLIENT_CLI_IMPORT_RECORD_H

#include "client/cli/reader/row.h"
#include "client/include/souk/souk.h"
#include "shard/base/hash_table.h"

enum {
    IMPORT_PART_BITS =
        10, /* number the rows of one line: its locations, or the items of its list */
};

/* Other names of these columns. */
/* clang-format off */
#define IMPORT_LOT_NAMES "lot_number|batch|batch_number|lot_no|batch_no|lot_code|batch_code|lot_id|batch_id|charge|chargennummer"
#define IMPORT_SERIAL_NAMES "serial_number|serial_no|seriennummer"
#define IMPORT_EXPIRY_NAMES "expires|expiry|expiry_date|expiration_date|expiration|expire_date|expires_at|expires_on|exp_date|" \
                    "exp|use_by|use_by_date|best_before|best_before_date|best_by|bbd|bbe|sled|mhd|verfallsdatum|ablaufdatum|dlc"
/* clang-format on */

enum import_kind {
    IMPORT_LOCATIONS,
    IMPORT_PRODUCTS,
    IMPORT_CATALOG,
    IMPORT_KITS,
    IMPORT_IDENTIFIERS,
    IMPORT_STOCK,
    IMPORT_ALLOTMENTS,
    IMPORT_DELIVERIES,
    IMPORT_LOTS,
    IMPORT_CUSTOMERS,
    IMPORT_EVENTS,
    IMPORT_PRICES,
    IMPORT_KINDS,
};

enum import_negative {
    IMPORT_NEGATIVE_BY_FORMAT, /* zero in a shop system's export, else reject */
    IMPORT_NEGATIVE_REJECT,
    IMPORT_NEGATIVE_ZERO,
};

struct import_committed {
    uint64_t key;
    int64_t units;
};

/* What a conversion depends on besides the row. */
struct import_rules {
    enum import_kind kind;
    bool changes; /* of a stream: any row may create a SKU */
    uint32_t feature_level;
    enum import_negative negative;
    char currency[4];     /* of prices in a file without any; "": rows are rejected */
    bool currency_wanted; /* set when a row has needed it */
    /* The store's locations: "i" + id, and "n" + lower-case name or id, to their id. A name
     * that several have maps to null. May be NULL. */
    json_t *locations;
    /* These two are filled by import_catalog.h, and may be NULL. */
    json_t *units; /* of the SKUs that have one: their id to [unit, exponent] */
    json_t *items; /* the names of order lines without a SKU, to its id or to null */
    json_t *price_lists; /* of the merchandising document; NULL: not known */
    bool units_wanted;   /* set when a row has named a unit */
    bool unit_unknown;   /* the last movement named one for a SKU that does not exist */
    bool offline;        /* no server responded to a dry run */
    unsigned conditions; /* as bits, those of the stock rows so far */
    bool has_conditions; /* set when a stock row has had a status or an expiry */
    bool summed;         /* repeated rows are added */
    int64_t below_zero;  /* the negative on_hand that the last row gave as 0; else 0 */
    bool net_of_orders;  /* on_hand lacks the committed units */
    struct hash_table
        committed;    /* then a struct import_committed for each level with some */
    bool lots_wanted; /* set when a stock row has named a lot */
    struct hash_table lot_skus; /* the import_key of each SKU with a lot_tracking */
    bool deliveries_wanted; /* set when a row has said that a delivery is not expected */
};

/* "catalog"; it must be one. */
enum import_kind import_kind_of(const char *name);
const struct schema *import_schema(enum import_kind kind);
/* False: the row is bad. */
bool import_record_convert(struct import_rules *rules, struct row *row,
                           struct souk_import_row *out);
/* Reads the lot of a converted stock row; out->sku_id is NULL if it has none. Returns false if the row is bad.
 * Expired units of a SKU without lots become damaged. */
bool import_stock_lot(struct import_rules *rules, struct row *row,
                      struct souk_import_stock *stock, struct souk_import_lot *out);
/* Whether a row of kits has one part instead of all. */
bool import_is_kit_part(const struct row *row);
/* Extends the key of a hash_table by a text, which may be NULL. Start with 0. */
uint64_t import_key(uint64_t key, const char *text);
/* Adds a location to rules->locations. */
void import_rules_locate(struct import_rules *rules,
                         const struct souk_location *location);
/* Makes a converted catalogue row write only the fields for which it has a value. */
void import_record_ignore_blanks(struct import_rules *rules, struct row *row,
                                 struct souk_import_row *record);

/* Adds a path to the record's mask. A value, whose reference is taken, sets a field that its struct lacks. */
void import_mask_add(struct row *row, struct souk_import_row *record, const char *path,
                     json_t *value);

#endif
