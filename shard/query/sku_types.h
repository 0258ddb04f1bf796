/* SPDX-License-Identifier: Apache-2.0 */
/* The requests and responses about SKUs, stock and promotions that shard/inventory does not define. */
#ifndef SOUK_SHARD_QUERY_SKU_TYPES_H
#define SOUK_SHARD_QUERY_SKU_TYPES_H

#include "shard/inventory/delivery.h"
#include "shard/inventory/eligibility.h"
#include "shard/inventory/imported_code.h"
#include "shard/inventory/listing.h"
#include "shard/inventory/lot.h"
#include "shard/inventory/orphan.h"
#include "shard/inventory/prices.h"
#include "shard/inventory/sourcing.h"
#include "shard/price/buyer.h"
#include "shard/recommend/sources.h"

enum {
    REDEMPTION_ID_BYTES = 32,
    REDEMPTION_PAGE_MAX = 1000,
};

/* IDENTIFY returns one identity for each hash of the request. */
struct identity_list {
    const struct eligibility_identity *identities;
    uint32_t count;
};

/* SIMILAR runs the search's CONTENT and WORDS among these SKUs. */
struct similar_query {
    struct recommend_sku_search search;
    struct sku_set within;
};

struct claim_page {
    struct inventory_claim *claims;
    uint32_t count;
    struct claim_cursor cursor;
};

struct sourcing_offer {
    struct sourcing_option option;
    uint32_t line;
};

struct sourcing_offers {
    struct sourcing_offer *offers;
    uint32_t count;
};

/* A page token of ListLots holds a packed cursor. */
MUST_USE enum status lot_cursor_pack(const struct lot_cursor *cursor, struct arena *arena,
                                     struct slice *out_bytes);
MUST_USE enum status lot_cursor_unpack(struct slice bytes, struct arena *arena,
                                       struct lot_cursor *out_cursor);

struct uses_query {
    const uint64_t *keys;
    uint32_t key_count;
    struct hash128 buyer;
    const struct hash128 *merged; /* the keys of accounts merged into the buyer's */
    uint32_t merged_count;
    const struct inventory_hold_id *replaced;
    uint32_t replaced_count;
    bool stripes;          /* redemption_striped_uses, of any shard */
    const uint64_t *codes; /* for each key, the id of a single-use code or 0 */
    uint32_t code_count;   /* key_count or 0 */
};

struct uses_list {
    struct promotion_uses *uses; /* one for each key of the request */
    uint32_t count;
    bool with_merged;
};

void redemption_id_encode(const struct redemption_id *id,
                          uint8_t out[REDEMPTION_ID_BYTES]);
/* All zero unless there are REDEMPTION_ID_BYTES. */
struct redemption_id redemption_id_decode(struct slice bytes);

struct redemption_page {
    struct redemption *found;
    uint32_t count;
    bool more;           /* then there is at least one */
    uint64_t total_uses; /* of the query's promotion */
    uint64_t total_units;
};

/* BUYERS takes at most REDEMPTION_PAGE_MAX buyers, all of one customer shard. */
struct buyer_list {
    const struct hash128 *buyers;
    uint32_t count;
};

struct buyer_ids {
    const struct slice *customer_ids;
    uint32_t count;
};

#endif
