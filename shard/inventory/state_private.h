/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state behind inventory.h, as its own files see it. Rows point at each other; rows of
 * SKUs, levels and holds are stable in memory until they are freed. Lists called `dirty`
 * hold what the next flush batch writes. Holds: hold.h; stored forms: rows.h.
 */
#ifndef SOUK_SHARD_INVENTORY_STATE_PRIVATE_H
#define SOUK_SHARD_INVENTORY_STATE_PRIVATE_H

#include "shard/base/assert.h"
#include "shard/base/buffer.h"
#include "shard/base/encode.h"
#include "shard/base/feature_level.h"
#include "shard/base/heap.h"
#include "shard/base/import_lane.h"
#include "shard/base/list.h"
#include "shard/base/map.h"
#include "shard/base/memory.h"
#include "shard/inventory/admission.h"
#include "shard/inventory/allot.h"
#include "shard/inventory/delivery_private.h"
#include "shard/inventory/heritage.h"
#include "shard/inventory/hold.h"
#include "shard/inventory/inventory.h"
#include "shard/inventory/ledger_index.h"
#include "shard/inventory/level_history.h"
#include "shard/inventory/level_rules.h"
#include "shard/inventory/lots.h"
#include "shard/inventory/order.h"
#include "shard/inventory/order_index.h"
#include "shard/inventory/redemption.h"
#include "shard/inventory/refusals.h"
#include "shard/inventory/retention.h"
#include "shard/inventory/sales.h"
#include "shard/inventory/sku_index.h"
#include "shard/inventory/source_lane.h"
#include "shard/inventory/stock_cache.h"
#include "shard/inventory/table.h"
#include "shard/storage/ancestry.h"
#include "shard/storage/store.h"

/* Kinds of rows under KEY_TABLE_SKU; the hash they lie under stands behind each. Rows of
 * the shard as a whole lie under the first hash of its range. */
enum row_kind {
    ROW_SKU = 1,           /* the SKU; id = sku_id */
    ROW_LEVEL = 2,         /* the SKU; id = sku_id NUL location_id */
    ROW_HOLD = 3,          /* the anchor; id = be64(unique) */
    ROW_LOCATION = 4,      /* the location at its home; id = location_id */
    ROW_LOCATION_COPY = 5, /* the shard; id = location_id */
    ROW_LANE = 6,          /* the shard; id = import id, 16 bytes */
    ROW_REQUESTS = 7,      /* the shard; id = be64(chunk) be32(part) */
    ROW_SHARD = 8,         /* the shard; no id: log time, floor, counters */
    ROW_REFUSED = 9,       /* the shard; id = import id, be64(base): refused lines */
    ROW_COUNT = 12,        /* the shard; id = count_id: an open count */
    ROW_COUNT_LINE = 13, /* the SKU; id = count_id NUL sku_id: what a count knows of it */
    ROW_DELIVERY = 20,   /* the SKU; delivery/delivery_table.c */
    ROW_HOLD_PART = 60,  /* the SKU; id = be64(anchor) be64(unique) of the hold */
    ROW_ORDER_STEP = 61, /* the participant's key; id = be64(step): a prepared step */
    ROW_ORDER_KEY = 62,  /* the key; order/order_key.c */
    ROW_REDEMPTION = 65, /* the promotion; price/redemption_table.c */
    ROW_REDEMPTION_COUNT = 64,   /* likewise */
    ROW_REDEMPTION_ARCHIVE = 67, /* the shard; price/redemption_archive.c */
    ROW_SALE = 66,               /* the anchor; id = be64(unique) of the hold; sales.h */
    ROW_REFUSAL = 68,            /* the SKU; hold/refusals.c */
    ROW_IMPORTED_CODE = 69,      /* the code; price/imported_code.c */
    ROW_ALIAS = 70,              /* the identifier; id = it */
    ROW_PRODUCT = 71,            /* the product; id = product_id */
    ROW_SOURCE = 80,             /* the shard; id = source id, 16 bytes: its lane */
    ROW_LEDGER_FLOOR = 90,       /* the shard; no id: retention.h */
    ROW_HERITAGE = 91,           /* the shard; no id: heritage.h */
    ROW_LOTS = 110,              /* the SKU; lot/lot_rows.c, as are the next */
    ROW_SERIAL = 111,
    ROW_LOT_BLOCK = 112,
};

enum {
    ROW_VERSION = 1,
    /* Beside the version of a hold or a part: its channel stands behind the reference. */
    ROW_HAS_CHANNEL = 0x80,
    ROW_VERSION_HOME = 2,     /* of a hold: with what its home knows of other shards */
    LEDGER_SUB_MOVEMENTS = 0, /* key_order.sub of the block of movements */
    LEDGER_SUB_HOLDS = 1,     /* of what became of holds, in the same entry */
    LEDGER_FIRST_INDEX = 1,   /* log-order rows below it are not of the ledger */
    REQUEST_MATCHES_ANY =
        0, /* as a fingerprint: the outcome is replayed to any command */
    REQUEST_CHUNK_RECORDS_MAX = 16384,
    REQUEST_CHUNK_SPAN_MS = 10 * 60 * 1000,
    REQUEST_SLAB_BYTES = 1008, /* fits the gaps that eviction leaves in the heap */
};

struct location_row {
    struct table_node node;
    struct list dirty;
    struct inventory_location
        *view;                /* one block of memory with everything it points at */
    struct geo_vector vector; /* of its coordinates */
    bool copy;
    const struct inventory *inventory;
    struct count_row *count;        /* the open count of this location; NULL: none */
    struct location_row *halves[2]; /* its successors, during inventory_divide */
};

static inline struct geo_point location_point(const struct location_row *location)
{
    return (struct geo_point){location->view->latitude_e7, location->view->longitude_e7};
}

/* An open count, as far as this shard's SKUs go. */
struct count_row {
    struct table_node node;
    struct list dirty;
    struct location_row *location;
    bool at_submit;
    int64_t start_ms;
    uint32_t submitted; /* lines that were counted */
    struct table lines; /* of levels that were counted, or changed since the start */
};

struct count_line {
    struct table_node node; /* the SKU's hash and id */
    struct list dirty;
    struct count_row *count;
    int64_t baseline; /* on_hand that `counted` is compared with */
    int64_t counted;
    bool submitted;
    /* Level 3, where the baseline follows late updates and may be below 0. */
    bool superseded;     /* a later value is in the level */
    int64_t baseline_ms; /* 0: the baseline was taken below that level */
    /* Level 4; lot_snapshot.h. Both are in one allocation, which `lots` owns. */
    struct slice lots;    /* as counted */
    struct slice changes; /* of on_hand since the baseline */
};

/* When what a source told of a level last had happened. */
struct level_stamp {
    uint64_t source; /* the high half of its id */
    int64_t occurred_ms;
};
enum {
    /* Sources and their buckets of one level; beyond, the one longest ago goes. */
    LEVEL_STAMPS_MAX = 4,
};
struct level_stamps {
    uint32_t count;
    struct level_stamp stamps[LEVEL_STAMPS_MAX];
};

struct alias_row {
    struct table_node node; /* its identifier */
    struct list dirty;
    struct slice sku_id; /* behind the struct */
    enum inventory_alias_state state;
    uint64_t by;
};

struct product_row {
    struct table_node node; /* its id, behind the struct */
    struct list dirty;
    uint8_t *document; /* as stored */
    size_t document_size;
    uint64_t etag;
};

struct level_row {
    struct list dirty;
    struct sku_row *sku;
    struct location_row *location;
    int64_t buckets[STOCK_BUCKET_COUNT];
    uint64_t etag;
    int64_t update_ms;
    uint64_t movement_sequence; /* of its last movement; 0: none yet */
    struct ledger_position movement;
    int64_t tentative;             /* of held: in holds that are not decided yet */
    int64_t claim;                 /* scratch of one command; 0 between commands */
    int64_t lent;                  /* likewise: units of the holds being replaced */
    struct level_history *history; /* NULL: nothing has changed since feature level 2 */
    struct level_orders *orders;   /* NULL: nothing was ever backordered or reserved */
    struct level_stamps *stamps;   /* NULL: no source has told of it with a time */
    struct level_allotments *allotments; /* NULL: none */
    bool indexed[SKU_STOCK_TERMS];       /* the stock terms that the index has of it */
    uint16_t stock_bound; /* the index's, in SKU_STOCK_BAND_UNITS: 0 or a power of two */
};

/* No hold of a heap is due later, or has a higher sequence. Most new holds exceed both. */
struct due_bound {
    int64_t due_ms;
    uint64_t sequence;
};

struct sku_due {
    struct heap lines;
    struct due_bound bound;
};

struct sku_row {
    struct table_node node;
    struct sku_index_entry indexed;
    struct list dirty;
    uint8_t *document; /* as stored */
    uint32_t document_size;
    enum sku_state state;
    uint64_t etag;
    /* By location id. Its capacity is a power of two; for one level, it is `only_level`. */
    struct level_row **levels;
    struct level_row *only_level;
    uint32_t level_count;
    uint32_t hold_refs; /* lines of remembered holds; a deleted row waits for 0 */
    int32_t step_pins;  /* items of prepared steps */
    bool deleted;
    bool untracked; /* or a kit */
    bool kit;
    uint8_t lots;        /* enum sku_lots */
    struct sku_due *due; /* lines of HELD holds; NULL while there are none */
    struct heap *parts;  /* HELD ones of holds whose home is another shard, by expiry */
    uint64_t movement_sequence;
    struct ledger_position movement; /* its last */
};

/* A remembered outcome; lives in a slab of its chunk. */
struct request_record {
    struct map_node node; /* hash = low half of the id */
    struct request_record *next_in_chunk;
    uint64_t id_high;
    uint64_t anchor;
    uint64_t fingerprint;
    int64_t request_ms;
    uint32_t attempt;
    uint32_t result_size;
    bool replaced;   /* by a higher attempt: no longer in the map */
    uint8_t share;   /* 1 + its place in inventory->shares; 0: none. Not stored. */
    uint8_t account; /* enum request_account. Not stored. */
    uint8_t result[];
};

/* The memory that one bound warehouse's records take, of those applied since the shard was loaded. */
struct request_share {
    uint64_t scope;
    uint64_t bytes; /* 0: the place is free */
};

struct request_slab {
    struct request_slab *next;
    size_t size;
    size_t used;
    uint8_t bytes[];
};

struct request_chunk {
    struct list chunks;
    uint64_t sequence;
    int64_t start_ms; /* log time of its first record */
    int64_t due_ms;   /* highest request time inside; start_ms for one behind its span */
    uint32_t count;
    uint32_t part_next; /* row of the next flush */
    struct request_record *first;
    struct request_record *last;
    struct request_record *unwritten; /* first not yet collected */
    struct request_slab *slabs;
    uint64_t recent_bytes[REQUEST_ACCOUNTS]; /* its part of struct admission */
};

/* The movements of one entry, and what became of holds in it, encoded as their rows. */
struct ledger_block {
    struct map_node node; /* hash_mix(index) */
    struct list blocks;
    uint64_t index;
    bool collected;
    struct buffer bytes; /* empty: nothing moved */
    struct buffer holds; /* empty: nothing became of any */
    uint64_t *terms;     /* for the index */
    size_t term_count;
    size_t term_capacity;
};

/* What the command being applied is, for movements and etags. */
struct apply_context {
    struct apply_position position;
    bool open;             /* between entry_begin and entry_end */
    uint32_t movement_sub; /* of the next movement */
    uint32_t etag_count;   /* etags minted in this entry */
    enum inventory_command_kind kind;
    struct hash128 request_id;
    const struct inventory_identity *identity; /* of the request; NULL: none */
    enum level_cover cover;
    struct ledger_block *block; /* NULL until there is something for it */
};

struct inventory {
    struct inventory_options options;
    struct table skus;
    struct sku_index *index;
    struct order_index order_index;
    struct table locations;
    struct table aliases;
    struct table products;
    struct map holds;
    struct map owners;
    struct table counts;
    struct heap due; /* HELD holds by expire_ms */
    struct due_bound due_bound;
    struct map parts;
    struct map part_requests;
    uint64_t parts_undecided; /* TENTATIVE */
    uint64_t parts_reporting; /* with backorders that their home has not confirmed */
    struct map prepared;      /* steps, as a participant */
    struct redemptions redemptions;
    struct refusals refusals;
    struct sales sales;
    struct deliveries deliveries;
    struct lots lots;
    struct list refills; /* level_orders; empty between commands */
    /* What to tell other shards; not of the state, and empty unless it leads. */
    struct heap outbox; /* homes by send_us */
    struct heap asks;   /* parts by ask_ms */
    struct heap steps;  /* as their coordinator, by send_us */
    struct list mail;
    uint32_t mail_count;
    bool leads;
    struct list ended;
    uint64_t ended_count; /* with retention.expired */
    struct retention retention;
    struct import_lanes lanes;
    struct source_lanes sources;
    struct heritage heritage;
    struct map requests;
    struct list chunks; /* oldest first */
    uint64_t chunk_next;
    uint64_t request_bytes;
    struct request_share shares[UINT8_MAX]; /* for admission; not of the state */
    uint8_t share_count;
    struct admission admission;
    int64_t floor_ms;
    int64_t log_ms;
    uint64_t hold_sequence;
    uint64_t end_sequence;
    uint64_t indexed_from; /* the ledger's index covers entries from here; 0: none */
    uint64_t folded_from;  /* likewise, for lots in any case */
    struct ancestry ancestry;
    /* counters */
    uint64_t level_count;
    uint64_t holds_open;
    uint64_t holds_expired;
    uint64_t movement_count;
    uint64_t row_bytes;
    wide units_on_hand;
    /* flush */
    struct list dirty_skus;
    struct list dirty_levels;
    struct list deferred_levels; /* dirty, and too large to stage with every entry */
    struct list dirty_holds;
    struct list dirty_parts;
    struct list deferred_holds; /* dirty, and waiting for another shard */
    struct list deferred_parts;
    struct list dirty_locations;
    struct list dirty_counts;
    struct list dirty_count_lines;
    struct list dirty_aliases;
    struct list dirty_products;
    struct store_batch
        staged; /* what the next batch begins with: flush_stage, deletions */
    struct flush_scratch {
        struct buffer key;
        struct buffer value;
    } scratch;
    uint64_t dirty_bytes; /* of all that is not staged, about */
    bool dirty_shard;
    bool dirty_heritage;
    struct list blocks; /* not yet known to be in the store */
    struct map block_map;
    struct apply_context apply;
};

/* Do the rules of feature level 2 hold? */
static inline bool state_level_2(const struct inventory *inventory)
{
    return inventory->apply.position.feature_level >= FEATURE_LEVEL_2;
}

static inline bool state_level_3(const struct inventory *inventory)
{
    return inventory->apply.position.feature_level >= FEATURE_LEVEL_3;
}

static inline bool state_level_4(const struct inventory *inventory)
{
    return inventory->apply.position.feature_level >= FEATURE_LEVEL_4;
}

static inline bool rule_applies(const struct inventory *inventory, enum level_rule rule)
{
    return rule_applies_at(inventory->apply.position.feature_level, rule);
}

/* A dated decrease reports what has happened, so it is not refused for lack of units. */
static inline bool state_takes_as_fact(const struct inventory *inventory,
                                       int64_t occurred_ms)
{
    return occurred_ms > 0 && state_level_3(inventory);
}

static inline bool level_rules_3(const struct level_row *level)
{
    return state_level_3(level->location->inventory);
}

/* --- state.c ------------------------------------------------------------------------ */
/* The two steps of inventory_free. After the first, nothing but the index refers to a SKU or a level. */
void state_free_activity(struct inventory *inventory);
void state_free_rest(struct inventory *inventory);
uint64_t state_hash(const struct inventory *inventory, struct slice id);
bool state_owns(const struct inventory *inventory, uint64_t hash);
struct sku_row *state_sku_find(const struct inventory *inventory, struct slice sku_id);
struct location_row *state_location_find(const struct inventory *inventory,
                                         struct slice location_id);
/* The index of the location among the levels, or where it would go. */
uint32_t state_level_place(const struct sku_row *sku, struct slice location_id);
struct level_row *state_level_find(const struct sku_row *sku, struct slice location_id);
/* All zero, in the SKU's array, not dirty. */
struct level_row *state_level_add(struct inventory *inventory, struct sku_row *sku,
                                  struct location_row *location);
struct sku_row *state_sku_add(struct inventory *inventory, uint64_t hash,
                              struct slice sku_id);
/* A row that only remembered holds still point at. */
struct sku_row *state_sku_ghost(struct slice sku_id);
void state_sku_free(struct inventory *inventory, struct sku_row *sku);
void state_sku_unref(struct inventory *inventory, struct sku_row *sku);
struct location_row *state_location_add(struct inventory *inventory,
                                        struct slice location_id);
void state_location_set(struct location_row *row, const struct inventory_location *value);
struct owner_row *state_owner_find(const struct inventory *inventory, struct slice id);
struct owner_row *state_owner_get(struct inventory *inventory, struct slice id);
/* Tells the sink, if there is one. */
void state_tell_put(const struct inventory *inventory, const struct sku_row *row,
                    const struct inventory_sku *sku);
void state_tell_remove(const struct inventory *inventory, const struct sku_row *row);
void state_dirty(struct inventory *inventory, struct list *list, struct list *node,
                 size_t bytes);
/* The same for a level, a hold or a part: its bytes count once it is staged. */
void state_changed(struct list *list, struct list *node);
/* A new etag: a hash of where the write stands in the log. */
uint64_t state_etag_mint(struct inventory *inventory);
/* The one that state_etag_mint would return now. */
uint64_t state_etag_next(const struct inventory *inventory);

/* Stages the row in inventory->scratch. */
void flush_stage_scratch(struct inventory *inventory);

#endif
