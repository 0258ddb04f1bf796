/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nouns of a SKU shard, as they enter it in commands and leave it in outcomes and
 * answers: plain values and borrowed slices, no ownership. Numbers of the enums are those
 * of souk.v1 and of stored rows, so they never change.
 *
 * Times are Unix milliseconds of log time. An etag is a number other than 0 that changes
 * with every write of its row; 0 means "none given".
 */
#ifndef SOUK_SHARD_INVENTORY_TYPES_H
#define SOUK_SHARD_INVENTORY_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shard/base/catalog_limits.h"
#include "shard/base/slice.h"
#include "shard/base/status.h"
#include "shard/inventory/catalog_fields.h"

/* What a decoder and apply take at most; the edge's settings may be narrower. */
enum {
    INVENTORY_ID_BYTES_MAX = 128,
    INVENTORY_TEXT_BYTES_MAX = 4096,     /* a name, an attribute's text, an address */
    INVENTORY_REFERENCE_BYTES_MAX = 128, /* of a movement or a hold */
    INVENTORY_ATTRIBUTES_MAX = 1024,
    INVENTORY_OPTIONS_MAX = 32,
    INVENTORY_GTINS_MAX = 64,
    INVENTORY_ALIASES_MAX = 64,
    INVENTORY_EMBEDDING_BYTES_MAX = 4 * 2048,
    INVENTORY_AXES_MAX = 16,
    INVENTORY_AXIS_VALUES_MAX = 1000,
    INVENTORY_CHANNELS_MAX = 64,
    INVENTORY_HOLD_LINES_MAX = 10000,
    INVENTORY_COUNT_SUBMIT_MAX = 1000,   /* lines of one SubmitCount */
    INVENTORY_COUNT_LINES_MAX = 10000,   /* counted SKUs of one count in one shard */
    INVENTORY_REPLACES_MAX = 16,         /* holds whose place a new one takes */
    INVENTORY_SHORTAGES_MAX = 20,        /* lines that an INSUFFICIENT_STOCK names */
    INVENTORY_ALLOTMENTS_MAX = 16,       /* channels of one level */
    INVENTORY_SHARE_WHOLE = 10000,       /* a share of all of the stock */
    INVENTORY_SOURCE_ITEMS_MAX = 100000, /* of one command of a stream */
    INVENTORY_SPLIT_MAX = 16,            /* locations that one line is split over */
    INVENTORY_ORDER_ITEMS_MAX = 4 * INVENTORY_HOLD_LINES_MAX,
    INVENTORY_PREFERRED_MAX = 64, /* locations that a hold prefers */
    INVENTORY_SERIALS_MAX = 1000, /* serial numbers of one movement */
    INVENTORY_HOLD_ID_TEXT_BYTES = 33,
    INVENTORY_ETAG_TEXT_BYTES = 16,
};

/*
 * Whose an alias or a GTIN is. The row lies at the hash of the identifier, so one shard
 * decides for each, and also knows whether a SKU has it for an id. It says who may list
 * the identifier; whether they do is said by the SKU itself. So a reservation whose SKU was
 * never written resolves to nothing, and one that a SKU has given up stays its own: an
 * identifier is never pointed at another SKU.
 */
enum inventory_alias_state {
    INVENTORY_ALIAS_RESERVED = 1, /* the SKU is about to be written with it */
    INVENTORY_ALIAS_BOUND = 2,    /* it was; for ever its own */
};

struct inventory_alias {
    struct slice identifier; /* canonical */
    struct slice sku_id;
    enum inventory_alias_state state;
    uint64_t by; /* while RESERVED: the one request that did; 0: several, or none known */
};

/* The buckets of a level. The first four are souk.v1.StockBucket. */
enum stock_bucket {
    STOCK_BUCKET_ON_HAND = 1,
    STOCK_BUCKET_DAMAGED = 2,
    STOCK_BUCKET_QUALITY_CONTROL = 3,
    STOCK_BUCKET_INCOMING = 4,
    STOCK_BUCKET_SAFETY_STOCK = 5,
    STOCK_BUCKET_BACKORDER_LIMIT = 6,
    STOCK_BUCKET_HELD = 7,      /* moved by holds alone */
    STOCK_BUCKET_COMMITTED = 8, /* moved by holds alone */
    STOCK_BUCKET_COUNT = 9,     /* so that a bucket indexes an array; 0 is unused */
};

enum stock_reason {
    STOCK_REASON_UNSPECIFIED = 0, /* recorded as CORRECTION */
    STOCK_REASON_RECEIPT = 1,
    STOCK_REASON_SALE = 2,
    STOCK_REASON_RETURN = 3,
    STOCK_REASON_DAMAGE = 4,
    STOCK_REASON_LOSS = 5,
    STOCK_REASON_FOUND = 6,
    STOCK_REASON_COUNT = 7,
    STOCK_REASON_CORRECTION = 8,
    STOCK_REASON_IMPORT = 9,
    STOCK_REASON_HOLD = 10, /* from here on written by the shard alone */
    STOCK_REASON_COMMIT = 11,
    STOCK_REASON_RELEASE = 12,
    STOCK_REASON_EXPIRE = 13,
    STOCK_REASON_FULFIL = 14,
    STOCK_REASON_CANCEL = 15,
    STOCK_REASON_DELETE = 16, /* the SKU was deleted: what was left is set to 0 */
    STOCK_REASON_MOVE = 17,   /* a move that gave no reason of its own */
    STOCK_REASON_UNSHIP = 18, /* level 3: a shipment was undone */
    STOCK_REASON_BLOCK = 19,  /* level 4, as is the next: of a lot; no bucket changes */
    STOCK_REASON_UNBLOCK = 20,
    STOCK_REASON_LAST = STOCK_REASON_UNBLOCK,
};

/* What of a level is kept for a sales channel; allot.c has the rules. */
struct inventory_allotment {
    struct slice channel;
    int64_t units;     /* as set; 0 with a share */
    uint32_t share;    /* as set, of INVENTORY_SHARE_WHOLE; 0 with units */
    int64_t taken;     /* by holds through the channel since; 0 unless it is copied */
    int64_t sold;      /* by holds in all, likewise */
    int64_t left;      /* in answers, as all that follows: of what was allotted */
    int64_t available; /* for a hold through the channel; common units are in it */
};

/* The stock of one SKU at one location. */
/* Sellable units of a level that expire at one time. */
struct inventory_expiry {
    int64_t expire_ms;
    int64_t units;
    int64_t incoming; /* besides those */
};

struct inventory_level {
    struct slice sku_id;
    struct slice location_id;
    int64_t buckets[STOCK_BUCKET_COUNT]; /* none is ever negative */
    int64_t available; /* on_hand - held - committed - damaged - qc - safety_stock */
    int64_t shortfall; /* both cut to what int64 holds */
    int64_t deficit;   /* level 5: of on_hand, which is then 0 */
    uint64_t etag;
    int64_t update_ms;
    const struct inventory_allotment *allotments; /* by channel */
    uint32_t allotment_count;
    int64_t common; /* with allotments: available to every other channel */
    const struct inventory_expiry
        *expiries; /* only in a read for a forecast; ascending */
    uint32_t expiry_count;
};

/* Level 3. Units of a level's `incoming` that are expected by a time (delivery.h). */
struct inventory_delivery {
    int64_t quantity; /* with the received ones */
    int64_t received;
    int64_t expected_ms;
};

enum hold_state {
    HOLD_STATE_UNSPECIFIED = 0,
    HOLD_STATE_HELD = 1,
    HOLD_STATE_COMMITTED = 2,
    HOLD_STATE_FULFILLED = 3,
    HOLD_STATE_RELEASED = 4,
    HOLD_STATE_EXPIRED = 5,
    HOLD_STATE_CANCELLED = 6,
    /* Over several shards, and never shown: not decided yet, and decided against. */
    HOLD_STATE_TENTATIVE = 7,
    HOLD_STATE_ABORTED = 8,
};

/* A hold in one of these states is an order. */
static inline bool hold_state_sold(enum hold_state state)
{
    return state == HOLD_STATE_COMMITTED || state == HOLD_STATE_FULFILLED ||
           state == HOLD_STATE_CANCELLED;
}

enum hold_mode {
    HOLD_MODE_ALL_OR_NOTHING = 1,
    HOLD_MODE_BEST_EFFORT = 2,
};

/* Minted at apply. The anchor (the hash of the first line's SKU) routes every later call;
 * as text "<16 hex anchor>-<16 hex unique>". {0, 0} means none. */
struct inventory_hold_id {
    uint64_t anchor;
    uint64_t unique;
};

/* What a line has to do with kits (kit.h). */
enum {
    KIT_ROLE_NONE = 0,
    KIT_ROLE_KIT = 1,
    KIT_ROLE_PART = 2, /* plus the index of the kit's line */
};

struct inventory_hold_line {
    struct slice sku_id;
    struct slice location_id; /* empty in a command: the shard picks where most is */
    int64_t quantity;
    int64_t granted;   /* set in answers; below quantity only with BEST_EFFORT */
    bool fulfilled;    /* set in answers: all that was not cancelled has shipped */
    uint16_t kit_role; /* level 3 */
    /* Set in answers, from feature level 2 on. A hold that was fulfilled or cancelled as a whole
     * may leave the first two 0: use inventory_line_shipped and inventory_line_cancelled. */
    int64_t shipped;
    int64_t cancelled;
    int64_t returned;
    int64_t backordered; /* of the open units, those that wait for stock */
    int64_t missing;     /* units that had vanished when the hold was committed */
};

static inline bool inventory_line_extended(const struct inventory_hold_line *line)
{
    return (line->shipped | line->cancelled | line->returned | line->backordered |
            line->missing | line->kit_role) != 0;
}

static inline int64_t inventory_line_shipped(const struct inventory_hold_line *line)
{
    return line->fulfilled ? line->granted - line->cancelled : line->shipped;
}

static inline int64_t inventory_line_cancelled(const struct inventory_hold_line *line,
                                               enum hold_state state)
{
    return state == HOLD_STATE_CANCELLED ? line->granted - inventory_line_shipped(line)
                                         : line->cancelled;
}

/* The lot and the serial numbers of the units that a movement moves. */
struct inventory_trace {
    struct slice lot;
    struct slice serials; /* each followed by a NUL; none, or one for each unit */
};

static inline bool inventory_trace_given(const struct inventory_trace *trace)
{
    return trace->lot.size > 0 || trace->serials.size > 0;
}

/* Removes the first serial number from the list and returns it; empty at the end. */
struct slice inventory_serial_next(struct slice *serials);
int64_t inventory_serial_count(struct slice serials);

struct inventory_shortage {
    uint32_t line;     /* the first line of this SKU and location; 0 for AdjustStock */
    int64_t requested; /* summed over its lines */
    int64_t available; /* never negative */
};

struct inventory_hold {
    struct inventory_hold_id hold_id;
    enum hold_state state;
    struct slice owner;
    struct slice reference;
    struct slice channel; /* that it sells through; empty: none */
    const struct inventory_hold_line *lines;
    uint32_t line_count;
    bool allow_backorder;
    int64_t create_ms;
    int64_t expire_ms; /* a hold is gone at this very millisecond */
    int64_t end_ms;    /* 0 while HELD or COMMITTED */
    bool unsettled;    /* shards of some lines have not applied this state yet */
    /* For the hold feed; none travels to other nodes. */
    bool allow_preorder;
    bool has_buyer;
    uint8_t buyer_bucket;
    struct slice prices;  /* prices.h; empty: it was created without a quote */
    struct slice details; /* level 4; order_details.h */
};

/* What became of a hold; all but EXTENDED name the state that it has since. */
enum inventory_hold_event_kind {
    HOLD_EVENT_CREATED = 1,
    HOLD_EVENT_EXTENDED = 2,
    HOLD_EVENT_COMMITTED = 3, /* of each line, what is sold is granted */
    HOLD_EVENT_FULFILLED = 4,
    HOLD_EVENT_RELEASED = 5,
    HOLD_EVENT_EXPIRED = 6,
    HOLD_EVENT_CANCELLED = 7,
    /* These leave the state as it is. */
    HOLD_EVENT_PARTLY_FULFILLED = 8,
    HOLD_EVENT_EDITED = 9, /* units were cancelled or added */
    HOLD_EVENT_RETURNED = 10,
    HOLD_EVENT_MERGED = 11, /* it took over the lines of another hold */
    /* Level 3. */
    HOLD_EVENT_BACKORDER_CHANGED = 12,
    HOLD_EVENT_MOVED = 13,
    HOLD_EVENT_SHIPMENT_UNDONE = 14, /* it is COMMITTED, even if it had ended */
    HOLD_EVENT_RECORDED =
        15, /* level 4: a statement has changed an order, and may have reopened it */
    HOLD_EVENT_LAST = HOLD_EVENT_RECORDED,
};

/* Where a movement stands: unique, growing within a shard. {0, 0, 0} means none. */
struct ledger_position {
    uint64_t shard_id;
    uint64_t index;
    uint32_t sub;
};

struct inventory_hold_event {
    enum inventory_hold_event_kind kind;
    struct inventory_hold hold; /* as it was then */
    int64_t log_ms;
    struct ledger_position position; /* among the events of its shard */
};

/* Where a move between two locations of a SKU ends. */
struct inventory_leg {
    struct slice location_id; /* empty: the movement is of one level */
    int64_t before[STOCK_BUCKET_COUNT];
    int64_t after[STOCK_BUCKET_COUNT];
};

/* One immutable line of the ledger. */
struct inventory_movement {
    struct slice sku_id;
    struct slice location_id;
    enum stock_reason reason;
    struct slice reference;
    struct inventory_hold_id hold_id; /* {0, 0} when no hold moved it */
    uint64_t request_high,
        request_low; /* hash of the request id; 0 when the shard's own */
    int64_t before[STOCK_BUCKET_COUNT];
    int64_t after[STOCK_BUCKET_COUNT];
    int64_t log_ms;
    struct ledger_position position;
    struct ledger_position previous; /* the SKU's movement before this one */
    uint64_t sequence;               /* counts the SKU's movements from 1 */
    struct inventory_leg to;
    int64_t occurred_ms; /* as the caller dated it; 0: undated */
    struct inventory_trace trace;
};

/* A GTIN as its 14 digits, anything else as it is: what aliases and GTINs are kept and found
 * under. Copied into the arena. */
struct arena;
struct slice inventory_identifier_canonical(struct slice identifier, struct arena *arena);

/* Has the id of a SKU another form, too: is it a GTIN of fewer than 14 digits? */
bool inventory_id_is_short_gtin(struct slice sku_id);

/* Writes 33 characters and a NUL. */
void inventory_hold_id_format(struct inventory_hold_id id,
                              char out_text[INVENTORY_HOLD_ID_TEXT_BYTES + 1]);
/* NOT_FOUND for anything that inventory_hold_id_format does not write: such a hold never
 * was. */
MUST_USE enum status inventory_hold_id_parse(struct slice text,
                                             struct inventory_hold_id *out_id);

/* An etag as 16 hex digits and a NUL; and back: empty is 0 (none), anything foreign is
 * ETAG_MISMATCH, since no row has such an etag. */
void inventory_etag_format(uint64_t etag, char out_text[INVENTORY_ETAG_TEXT_BYTES + 1]);
MUST_USE enum status inventory_etag_parse(struct slice text, uint64_t *out_etag);

/* An encoded level has its deficit as a negative on_hand. */
static inline void inventory_level_set_balance(struct inventory_level *level,
                                               int64_t balance)
{
    level->buckets[STOCK_BUCKET_ON_HAND] = balance > 0 ? balance : 0;
    level->deficit = balance >= 0 ? 0 : balance == INT64_MIN ? INT64_MAX : -balance;
}

#endif
