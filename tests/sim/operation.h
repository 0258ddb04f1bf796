/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a client of the simulated world asks, and what it is told: plain values, so that
 * they travel in packets and into the history without memory of their own. SKUs,
 * locations and customers are numbers; world.h has their names.
 */
#ifndef SOUK_TESTS_SIM_OPERATION_H
#define SOUK_TESTS_SIM_OPERATION_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/inventory/types.h"
#include "shard/replica/work.h"

/* X(NAME, "name in reports", writes) */
#define SIM_OPERATION_TABLE(X)                                                           \
    X(LOCATION, "location_upsert", true)                                                 \
    X(SKU, "sku_upsert", true)                                                           \
    X(ADJUST, "adjust", true)                                                            \
    X(SET, "set", true)                                                                  \
    X(MOVE, "move", true)                                                                \
    X(ALLOT, "allot", true)                                                              \
    X(HOLD_CREATE, "hold_create", true)                                                  \
    X(HOLD_EXTEND, "hold_extend", true)                                                  \
    X(HOLD_COMMIT, "hold_commit", true)                                                  \
    X(HOLD_RELEASE, "hold_release", true)                                                \
    X(HOLD_FULFIL, "hold_fulfil", true)                                                  \
    X(HOLD_CANCEL, "hold_cancel", true)                                                  \
    X(COUNT_START, "count_start", true)                                                  \
    X(COUNT_SUBMIT, "count_submit", true)                                                \
    X(COUNT_CLOSE, "count_close", true)                                                  \
    X(DELIVERY, "delivery", true)                                                        \
    X(CATALOG_WRITE, "catalog_write", true)                                              \
    X(CATALOG_DELETE, "catalog_delete", true)                                            \
    X(CATALOG_READ, "catalog_read", false)                                               \
    X(EVENT, "event", true)                                                              \
    X(SOURCE, "source", true) /* an Ack of a stream */                                   \
    X(FEED, "feed", false)    /* a page of a watch */                                    \
    X(LEVEL, "level", false)                                                             \
    X(HOLD, "hold", false)                                                               \
    X(RECOMMEND, "recommend", false)                                                     \
    X(LEDGER, "ledger", false) /* a page; `location` is the place of the shard */        \
    X(MULTI_CREATE, "multi_create",                                                      \
      true) /* of holds over several shards, from here on */                             \
    X(MULTI_EXTEND, "multi_extend", true)                                                \
    X(MULTI_COMMIT, "multi_commit", true)                                                \
    X(MULTI_RELEASE, "multi_release", true)                                              \
    X(MULTI_FULFIL, "multi_fulfil", true)                                                \
    X(MULTI_ORDER, "multi_order", true) /* `quantity` is the order_action */             \
    X(MULTI_MERGE, "multi_merge", true)                                                  \
    X(MULTI_CANCEL, "multi_cancel", true)

enum sim_operation_kind {
#define SIM_OPERATION_ENUM(name, text, writes) SIM_##name,
    SIM_OPERATION_TABLE(SIM_OPERATION_ENUM)
#undef SIM_OPERATION_ENUM
    SIM_OPERATION_KINDS,
};
const char *sim_operation_name(enum sim_operation_kind kind);
bool sim_operation_writes(enum sim_operation_kind kind);
/* About a hold over several shards? */
static inline bool sim_operation_spans(enum sim_operation_kind kind)
{
    return kind >= SIM_MULTI_CREATE;
}

enum {
    SIM_CATALOG_ITEMS = 12, /* things of the catalogue that are never in stock */
    SIM_LINES_MAX = 4,
    SIM_NOWHERE = 0xffff, /* a line without a location */
    SIM_ITEMS_MAX = 8,    /* of a recommendation */
};

struct sim_hold_line {
    unsigned sku;
    unsigned location;
    int64_t quantity;
};

struct trade_call;

struct sim_operation {
    enum sim_operation_kind kind;
    unsigned client;
    uint64_t number;  /* counts the operations of the world */
    uint64_t request; /* id of a write; the same in all its tries, 0 for reads */
    /* The id was used for another payload before: it must be refused. */
    bool reused;
    /* The id and the payload were used before: the same answer must come again. */
    bool repeated;
    bool session; /* a read that any replica may answer, never older than was seen */
    uint64_t staleness_us; /* not 0: such a read may be older than was seen, by so much */
    unsigned sku;
    unsigned location;
    unsigned customer;
    unsigned item;        /* CATALOG_* */
    unsigned alias;       /* CATALOG_WRITE: another item; 0: none */
    unsigned to_location; /* MOVE: sound units from `location` to there */
    int64_t
        quantity; /* ADJUST: the delta; SET: the value; MOVE, ALLOT: units; MULTI_COMMIT: at
                           * most so many of each line are sold, 0: all */
    bool has_expected;
    int64_t expected; /* SET */
    struct sim_hold_line lines[SIM_LINES_MAX];
    unsigned line_count;
    enum hold_mode mode;
    bool channel;   /* HOLD_CREATE: through the channel that units are kept for */
    bool backorder; /* MULTI_CREATE: allows them; SET: of the backorder limit */
    bool split;     /* MULTI_CREATE: a line may come from several locations */
    bool retake;    /* MULTI_COMMIT: takes the units again if the hold has expired */
    uint64_t count; /* COUNT_*: its number; `quantity` is what was counted */
    bool at_submit; /* COUNT_START */
    bool discard;   /* COUNT_CLOSE */
    int64_t ttl_ms;
    struct inventory_hold_id
        hold; /* MULTI_CREATE: whose place it takes; {0, 0}: nobody's */
    struct inventory_hold_id donor; /* MULTI_MERGE */
    int64_t request_ms;             /* wall time of the first try */
    uint64_t token;                 /* reads: at least this log index of the shard */
    uint64_t invoked_us;            /* world time */
    uint64_t completed_us;          /* likewise */
    struct trade_call *trade;       /* of a trader, who has made the command; else NULL */
};

enum sim_request_kind {
    SIM_REQUEST_PROPOSE,
    SIM_REQUEST_READ,
    SIM_REQUEST_RECOMMEND,
    SIM_REQUEST_OUTCOME,   /* what became of the command that travels with it */
    SIM_REQUEST_PARCEL,    /* a command that nobody waits for */
    SIM_REQUEST_DIRECTORY, /* the node asks its own replica */
    SIM_REQUEST_MEMBERS,   /* the node asks whether a group does without its replica */
    SIM_REQUEST_SURVEY,    /* the node asks a leader about its members, for a manifest */
    SIM_REQUEST_ALLOWANCE, /* the node tells its replica what it can afford */
    SIM_REQUEST_SPLIT,     /* of the split driver */
    SIM_REQUEST_CLAIM,     /* the node asks a removed one for the lead */
    SIM_REQUEST_RPC,       /* of an RPC handler */
    SIM_REQUEST_CUT,       /* of the archivist */
};

/* One try of an operation, as it travels; the command's bytes travel beside. */
struct sim_request {
    enum sim_request_kind kind;
    enum sim_operation_kind operation;
    uint64_t shard_id;
    unsigned sku; /* READ */
    unsigned location;
    unsigned customer; /* RECOMMEND */
    unsigned item;     /* CATALOG_READ */
    struct inventory_hold_id hold;
    uint64_t token;
    bool session;
    uint64_t timeout_us;
    bool any_replica; /* READ: a follower read */
    uint64_t staleness_us;
    bool whole;  /* the reply brings the call, with the whole outcome */
    bool routed; /* the node finds who leads, else it says who may */
};

struct sim_item {
    unsigned sku;
    int64_t available;
    uint64_t log_index;
};

/* What came back. */
struct sim_result {
    enum status status;
    bool decided;  /* in the log: the status is the command's outcome */
    bool appended; /* refused by nobody: may or may not be applied */
    bool replayed;
    bool pending;   /* a hold over several shards that is not decided yet */
    bool unsettled; /* not applied by all its shards yet */
    bool settled; /* known to be applied by all; a replayed write may have neither flag */
    bool forgotten; /* what became of it: nobody will ever tell */
    uint32_t next_attempt;
    uint64_t leader; /* node + 1 to try next; 0: not known */
    struct replica_stamp stamp;
    bool has_level;
    int64_t buckets[STOCK_BUCKET_COUNT];
    int64_t available;
    int64_t posted; /* by a count */
    uint64_t value; /* of an item: what was written last */
    bool has_hold;
    struct inventory_hold_id hold;
    enum hold_state hold_state;
    int64_t create_ms;
    int64_t expire_ms;
    int64_t end_ms;
    struct sim_hold_line lines[SIM_LINES_MAX]; /* the first ones, as granted */
    unsigned line_count;
    struct sim_item items[SIM_ITEMS_MAX];
    unsigned item_count;
};

#endif
