/* SPDX-License-Identifier: Apache-2.0 */
/* What traders remember. SKUs and locations are numbered from 0 here. */
#ifndef SOUK_TESTS_SIM_TRADE_TRADE_PRIVATE_H
#define SOUK_TESTS_SIM_TRADE_TRADE_PRIVATE_H

#include "shard/inventory/outcome.h"
#include "shard/inventory/prices.h"
#include "tests/sim/trade/trade.h"
#include "tests/sim/world.h"

enum {
    TRADE_SKU_LOTS = 3,
    TRADE_SKU_SERIALS = 4,
    TRADE_KIT = TRADE_SKUS,
    TRADE_LOTS = 32, /* in the order of their expiry, after the unnamed one */
    TRADE_LINES_MAX = 24,
    /* Each level of this location always has so much safety stock, and so many units allotted to a
     * channel that never orders. Other allotments are at the other location. */
    TRADE_GUARDED = 0,
    TRADE_SAFETY_LEAST = 1,
    TRADE_IDLE_ALLOTMENT = 2,
};

/* Units of a SKU in one kit. */
static inline int64_t trade_per_kit(unsigned sku)
{
    return sku == 1 ? 2 : sku == TRADE_SKU_LOTS;
}

static inline bool trade_action_returns(enum order_action action)
{
    return action == ORDER_RETURN || action == ORDER_RETURN_DAMAGED ||
           action == ORDER_RETURN_INSPECTED || action == ORDER_RETURN_LOST;
}

/* Each campaign has one promotion of each kind. Shipped orders use them up, so campaigns are short. */
enum trade_offer {
    OFFER_UNITS,
    OFFER_USES,
    OFFER_CODES,
    OFFER_UNLIMITED,
    TRADE_OFFERS,
};

enum {
    TRADE_BUYERS = 3, /* they and the codes are numbered from 1 */
    TRADE_CODES = 3,
    TRADE_PIECES_MAX = 6,
    CENT_NANOS = 10000000,
};

/* 0: unlimited. */
static inline uint64_t trade_limit(enum trade_offer offer, enum promotion_count count)
{
    static const uint64_t limits[TRADE_OFFERS][PROMOTION_COUNTS] = {
        [OFFER_UNITS] = {[PROMOTION_UNITS] = 6, [PROMOTION_UNITS_BY_BUYER] = 5},
        [OFFER_USES] = {[PROMOTION_USES] = 2, [PROMOTION_USES_BY_BUYER] = 1},
        [OFFER_CODES] = {[PROMOTION_USES_BY_CODE] = 1}};
    return limits[offer][count];
}

/* Units of a SKU that have the same promotions. */
struct trade_piece {
    unsigned sku;
    int64_t first_unit, quantity;
    unsigned offers; /* 1 << each */
};

struct trade_quote {
    unsigned campaign, buyer, code;
    unsigned
        rushed; /* 1 << the only offer of all its units, which traders race for; or 0 */
    bool totals;
    int64_t total, subtotal; /* in cents */
    struct trade_piece pieces[TRADE_PIECES_MAX];
    unsigned piece_count;
};

struct trade_line {
    unsigned sku;
    struct slice location_id;
    int64_t open, returnable;
    bool part; /* of a kit */
};

/* What the ledger has of one order at one level. */
struct trade_account {
    int64_t held, committed, shipped;
    unsigned entries; /* movements that gave it units */
    uint64_t place;   /* the sequence of the first */
    bool queued;      /* it was backordered when it was created */
};

struct trade_order {
    struct map_node node;
    const struct inventory_hold_create *created;
    const struct trade_quote *quote; /* of its creation; may be NULL */
    struct inventory_hold_id id;
    bool
        inherits; /* it took part in a replacement or a merge, where units keep their rights */
    unsigned skus; /* 1 << each that it has had */
                   /* As in the last response. */
    enum hold_state state;
    struct trade_line lines[TRADE_LINES_MAX];
    unsigned line_count;
    /* By acknowledged requests. */
    int64_t returned[TRADE_SKUS];
    bool kit_returned;
    bool kit_lacks_parts; /* some were cancelled without their kit */
    bool refund_unknown; /* a unit without a price went back, or a commit left some out */
    bool
        shipped_unnumbered; /* such a unit may return with a serial number that is not in use */
    struct trade_account accounts[TRADE_SKUS][TRADE_LOCATIONS];
    int64_t paid, refunded; /* in cents */

    int64_t merged; /* the most that the carts merged into it can cost */
    bool committed;
    uint64_t retaken_us;             /* when a late commit was acknowledged */
    const struct trade_call *shrunk; /* the last call that may have taken units from it */
};

struct trade_call {
    struct map_node node;
    uint64_t request;
    struct inventory_command command;
    struct trade_order *order;
    const struct trade_quote *quote;  /* may be NULL */
    struct outbox_order *stated;      /* set if the call belongs to the outbox */
    uint64_t after_index[TRADE_SKUS]; /* it takes effect later in the log */
    /* Its outcome. */
    uint64_t invoked_us, completed_us;
    bool done;      /* and not refused */
    bool unsettled; /* the response says that some shard has still to apply it */
    bool has_level;
    unsigned sku, location;
    int64_t buckets[STOCK_BUCKET_COUNT];
    int64_t units;                  /* that a delivery has brought, or a count found */
    int64_t value_ms;               /* of a count's baseline or an undated value, */
    bool value_vague;               /* or only a time after that */
    int64_t granted[TRADE_KIT + 1]; /* of a new hold, without the parts of kits */
    struct inventory_money refund;
    const struct trade_call *shrunk_before; /* the order's previous `shrunk` */
    /* Its movements. */
    int64_t committed[TRADE_SKUS][TRADE_LOCATIONS];
    int64_t logged_ms[TRADE_SKUS];
    uint64_t logged_index[TRADE_SKUS];
    bool moves_stock;
};

/* The one count of a location, which goes from trader to trader. */
struct trade_count {
    enum inventory_command_kind last; /* that was done; 0: no count is open */
    bool busy;
    unsigned sku;
    int64_t counted, baseline_ms;
    bool by_lot; /* the last submission named lots */
    bool named[TRADE_LOTS];
    int64_t lots[TRADE_LOTS];
    bool baseline_vague;
};

/* A level after one movement. */
struct trade_moment {
    uint64_t index;
    int64_t sound;
    int64_t firm; /* open units of orders that allow no backorder */
};

/* A change of a bucket, or its absolute value. */
struct trade_fact {
    const struct trade_call *call;
    enum stock_bucket bucket;
    bool absolute;
    bool vague; /* the size of a change or the time of a value is not known */
    int64_t units, time_ms;
    bool receipt;
    bool undated;
};

struct trade_lot {
    int64_t on_hand;
    int64_t sellable; /* at least */
};

struct trade_level {
    int64_t buckets[STOCK_BUCKET_COUNT]; /* by the ledger so far */
    struct trade_lot lots[TRADE_LOTS];
    uint64_t lots_vague_index; /* since which their `sellable` is not known; else 0 */
    struct trade_moment *moments;
    size_t moment_count, moment_capacity;
    struct trade_fact *facts;
    size_t fact_count, fact_capacity;
};

struct trade {
    struct sim_world *world;
    struct arena arena;
    struct slice kit;
    struct trade_outbox *outbox;          /* NULL: the run records no orders */
    bool blocked[TRADE_SKUS][TRADE_LOTS]; /* by the ledger so far */
    unsigned setup_next;
    bool set_up;
    unsigned campaign;
    const struct trade_call *rush; /* whose quote began the last race */
    struct map calls_by_request, orders_by_id;
    struct trade_call **calls;
    size_t call_count, call_capacity;
    struct trade_order **orders;
    size_t order_count, order_capacity;
    struct replica_stamp seen[TRADE_SKUS]; /* the newest of each SKU's shard */
    struct trade_count counts[TRADE_LOCATIONS];
    struct trade_level levels[TRADE_SKUS][TRADE_LOCATIONS];
    uint64_t sequences[TRADE_SKUS];
    const struct trade_order **serials; /* by number: the order that has shipped it */
    size_t serial_count, serial_capacity;
};

static inline unsigned trade_sku(struct slice sku_id)
{
    return world_number(sku_id) - TRADE_SKU_FIRST;
}

static inline unsigned trade_location(struct slice location_id)
{
    return world_number(location_id) - TRADE_LOCATION_FIRST;
}

static inline struct slice trade_sku_id(const struct trade *trade, unsigned sku)
{
    return world_sku_id(trade->world, TRADE_SKU_FIRST + sku);
}

static inline struct slice trade_location_id(const struct trade *trade, unsigned location)
{
    return world_location_id(trade->world, TRADE_LOCATION_FIRST + location);
}

/* trade.c; NULL: there is none. */
struct trade_call *trade_call_find(const struct trade *trade, struct hash128 request_id);
struct trade_order *trade_order_find(const struct trade *trade,
                                     struct inventory_hold_id id);
/* What a replica of the key's shard has now. */
const struct inventory_answer *trade_read(struct trade *trade, uint64_t hash,
                                          struct inventory_query query,
                                          struct arena *arena);

/* A call that is being made up. */
struct trade_choice {
    struct trade *trade;
    struct rng *rng;
    struct sim_operation *operation;
    struct trade_call *call;
    struct inventory_command *command;
};

/* choose_stock.c */
/* False: all is set up. */
bool choose_trade_setup(struct trade_choice *choice);
void choose_trade_stock(struct trade_choice *choice);
/* A recent time that the SKU's log has passed. */
int64_t choose_trade_time(struct trade_choice *choice, unsigned sku);
/* choose_order.c */
void choose_trade_order(struct trade_choice *choice);

/* choose_price.c */
struct slice trade_promotion(struct trade *trade, unsigned campaign,
                             enum trade_offer offer);
/* Whether a call is under way that other traders should race. */
static inline bool trade_rushes(const struct trade *trade)
{
    return trade->rush != NULL && trade->rush->completed_us == 0;
}
/* May give the new hold or the added units a quote. `order` is the replaced or edited one, or NULL. */
void choose_trade_quote(struct trade_choice *choice, const struct trade_order *order);
/* A write of list prices, or a sample. */
void choose_trade_prices(struct trade_choice *choice);

/* choose_lot.c */
/* 0: never. */
int64_t trade_lot_expiry(const struct trade *trade, unsigned lot);
struct slice choose_trade_lot(struct trade_choice *choice, unsigned sku);
/* May name the lot and new serial numbers of arriving units. Returns the expiry. */
int64_t choose_trade_receipt(struct trade_choice *choice, int64_t units,
                             struct inventory_trace *out_trace);
/* Adds an empty entry for each lot that the count has, so that the snapshot replaces all of them. */
struct slice choose_trade_recount(struct trade_choice *choice,
                                  const struct trade_count *count, struct slice snapshot);
/* Sometimes divides a value into lots; else empty. */
struct slice choose_trade_snapshot(struct trade_choice *choice, unsigned sku,
                                   int64_t units);
/* A recent serial number, as a list; or none. */
struct slice choose_trade_serial(struct trade_choice *choice);

/* One movement at one level. */
struct trade_step {
    struct trade *trade;
    const struct inventory_movement *movement;
    unsigned sku, location;
    struct trade_level *level;
    const int64_t *before, *after;
    struct trade_call *call;   /* NULL: the shard's own */
    struct trade_order *order; /* NULL: none, or a hold that nobody was told of */
    bool spans; /* the order has lines on several shards by the end of the run */
};

static inline int64_t trade_sound(const int64_t *buckets)
{
    return buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

/* check_lots.c; both return what is wrong, or NULL. */
const char *lots_step(const struct trade_step *step, bool ships_from_stock);
const char *lots_level(struct trade *trade, const struct inventory_level *level,
                       struct arena *arena);
/* check_arrival.c */
void arrival_movement(struct trade *trade, const struct trade_call *call,
                      const struct inventory_movement *movement);
void arrival_finish(struct trade *trade);
/* check_prices.c */
void prices_decided(struct trade *trade, struct trade_call *call,
                    const struct inventory_outcome *outcome);
void prices_finish(struct trade *trade);
/* outbox.c */
struct trade_outbox *trade_outbox_new(struct trade *trade);
/* False: it has no call now. */
bool trade_outbox_choose(struct trade_choice *choice);
void trade_outbox_decided(struct trade *trade, const struct trade_call *call,
                          const struct inventory_outcome *outcome);
bool trade_outbox_rests(const struct trade_outbox *outbox);
void trade_outbox_close(struct trade_outbox *outbox);
void trade_outbox_finish(struct trade *trade);

/* check_books.c */
void books_kits(struct trade *trade, const struct inventory_hold *hold);
void books_finish(struct trade *trade);

#endif
