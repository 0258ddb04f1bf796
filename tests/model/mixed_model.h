/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All stock features in one random run, at feature level 3. An operation is one request, or two that
 * overlap. The shards are read before and after it, and the rules of the manual judge the two views.
 * SKUs A to C have stock, and D is a kit of two B and one C.
 */
#ifndef SOUK_TESTS_MODEL_MIXED_MODEL_H
#define SOUK_TESTS_MODEL_MIXED_MODEL_H

#include "tests/lib/test.h"
#include "tests/model/shrink.h"
#include "tests/model/timeline_model.h"
#include "tests/unit/inventory/shop.h"

enum {
    MIXED_OPERATIONS = 300,
    MIXED_SKUS = 3, /* with stock */
    MIXED_KIT = 3,
    MIXED_LOCATIONS = 3,
    MIXED_LEVELS = MIXED_SKUS * MIXED_LOCATIONS,
    MIXED_CHANNELS = 3, /* 0 is none */
    MIXED_SLOTS = 12,
    MIXED_LINES = 64,
    MIXED_BUYERS = 4, /* 0 is none */
    MIXED_REFERENCES = 3,
    MIXED_DELIVERIES = 3, /* of a level, by reference */
    MIXED_LOTS = 3,       /* by expiry; the last is the unnamed one */
    MIXED_SERIALS = 64,
    MIXED_ANY = -1,
};
#define MIXED_HOUR_MS ((int64_t)3600 * 1000)
/* A cart outlives the time that all operations take, but not a wait. */
#define MIXED_WAIT_MS (13 * MIXED_HOUR_MS)
#define MIXED_TTL_MS  (10 * MIXED_HOUR_MS)

/* clang-format off */
#define MIXED_FEATURES(X) \
    X(adjust) X(set) X(move_stock) X(set_aside) X(safety_stock) X(vanished) X(dated) \
    X(superseded) X(deficit) X(stream) X(count) X(count_at_submit) X(allotment) X(share) \
    X(allotment_used) X(allotment_kept) X(priority) X(disabled) X(transit) \
    X(channel_not_served) X(hold) X(best_effort) X(split_line) X(replace) X(merge) \
    X(release) X(expiry) X(commit) X(partial_commit) X(retake) X(fulfil) X(ship) \
    X(dated_shipment) X(shipment_stopped) X(deducted) X(cancel) X(edit) X(move_order) \
    X(unship) X(reopened) X(restock) X(return_damaged) X(return_inspected) X(return_lost) \
    X(from_archive) X(backorder) X(backorder_served) X(backorder_reopened) \
    X(place_inherited) X(kit_held) X(kit_shipped) X(kit_backordered) X(promotion) \
    X(promotion_exhausted) X(promotion_given_back) X(order_found) X(ready_found) \
    X(delivery) X(delivery_received) X(delivery_cancelled) X(preorder) X(promise_kept) \
    X(lot_shipped) X(lot_returned) X(lot_expired) X(serial_shipped) X(serial_returned) \
    X(refusal) X(overlap) X(retry) X(flush) X(crash) X(reload) X(shard_split)
/* clang-format on */

enum mixed_feature {
#define MIXED_FEATURE(name) FEATURE_##name,
    MIXED_FEATURES(MIXED_FEATURE)
#undef MIXED_FEATURE
    MIXED_FEATURE_COUNT
};

struct mixed_units {
    int64_t granted, open, waiting, shipped, cancelled, returned;
};

struct mixed_line {
    int sku;
    int location; /* MIXED_ANY: a kit */
    int kit_role;
    struct mixed_units units;
    /* Its place among backorders is that of an operation in this range. */
    int first, last;
    bool waited;
};

struct mixed_hold {
    struct inventory_hold_id id;
    enum hold_state state; /* 0: the slot is empty */
    int channel, reference;
    int buyer; /* who has used the promotion on it; 0 once that is given back */
    bool backorder, preorder;
    int64_t create_ms;
    uint64_t prices; /* a hash */
    struct mixed_line lines[MIXED_LINES];
    int line_count;
    int64_t lots_shipped[MIXED_SKUS][MIXED_LOTS]; /* less what is back */
    bool lots_unknown; /* a request of it has overlapped another */
    uint64_t serials;  /* a bit for each that it has shipped */
};

struct mixed_allotment {
    int64_t units, share, taken, left;
};

struct mixed_level {
    int64_t buckets[STOCK_BUCKET_COUNT];
    struct mixed_allotment allotments[MIXED_CHANNELS];
    struct mixed_delivery {
        int64_t open, expected_ms;
    } deliveries[MIXED_DELIVERIES];
    int64_t lots[MIXED_LOTS][STOCK_BUCKET_INCOMING + 1];
    uint64_t serials; /* a bit for each */
};

struct mixed_view {
    struct mixed_level levels[MIXED_LEVELS];
    struct mixed_hold holds[MIXED_SLOTS];
};

struct mixed_location {
    int priority;
    bool disabled, transit;
    int only_channel; /* 0: it serves all */
};

enum mixed_expectation {
    MIXED_EITHER,
    MIXED_ACCEPTED,
    MIXED_REFUSED,
};

struct mixed_request {
    struct inventory_command command; /* kind 0: there is none */
    enum mixed_feature feature;       /* that it shows if it is accepted */
    enum mixed_expectation expectation;
    int slot;   /* of its hold, or MIXED_ANY */
    int source; /* the slot that is replaced or merged, or MIXED_ANY */
    int buyer;
    enum status status;
};

struct mixed_count {
    bool open, at_submit;
    int64_t start_ms;
    struct timeline_update counted[MIXED_SKUS]; /* time 0: not submitted */
};

struct mixed {
    const struct shrink *shrink;
    struct shop *shop;
    struct shards_chances chances;
    uint64_t *features; /* how often each took effect */
    int operation;
    int64_t begin_ms[MIXED_OPERATIONS + 1]; /* of the operations so far */
    int begun;
    int promoted; /* the SKU that the promotion discounts */
    bool lots;
    int serial_count;
    uint64_t serials_seen;
    uint64_t serials_guessed; /* a value may have taken them */
    struct mixed_view before, after;
    struct mixed_request requests[2];
    struct mixed_hold retired[2 * MIXED_OPERATIONS]; /* ended, and out of their slots */
    int retired_count;
    struct mixed_location locations[MIXED_LOCATIONS];
    struct mixed_count counts[MIXED_LOCATIONS];
    struct timeline timelines[MIXED_LEVELS][STOCK_BUCKET_HELD];
    uint64_t sequences[MIXED_SKUS]; /* each SKU has a stream */
};

/* The text is the rule, as the manual has it. */
#define RULE(condition, text)                                                            \
    ((condition) ? (void)0 : test_fail(__FILE__, __LINE__, "broken rule: %s", text))
#define SEEN(name, condition) (mixed->features[FEATURE_##name] += (condition) ? 1 : 0)

static inline int mixed_pick(struct mixed *mixed, int bound)
{
    return (int)rng_below(&mixed->chances.rng, (uint64_t)bound);
}

static inline bool mixed_one_in(struct mixed *mixed, int bound)
{
    return mixed_pick(mixed, bound) == 0;
}

static inline int64_t mixed_least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline bool mixed_overlaps(const struct mixed *mixed)
{
    return mixed->requests[1].command.kind != 0;
}

static inline bool mixed_is_open(const struct mixed_hold *hold)
{
    return hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED;
}

/* --- mixed_view.c: reading the shards. A level is sku * MIXED_LOCATIONS + location. ---------- */
const char *mixed_level_name(int level);
struct slice mixed_location_id(int location); /* empty for MIXED_ANY */
struct slice mixed_channel_id(int channel);
struct slice mixed_reference_id(int reference);
int mixed_sku_of(struct slice sku_id);
int mixed_location_of(struct slice location_id);
int mixed_level_of(struct slice sku_id, struct slice location_id);
struct world *mixed_world(struct mixed *mixed, int sku);
/* Fills `after`, whose slots name their holds. */
void mixed_look(struct mixed *mixed);
/* Sums over lines. The SKU and the location may be MIXED_ANY. */
struct mixed_units mixed_sum(const struct mixed_hold *hold, int sku, int location);
struct mixed_units mixed_sum_at(const struct mixed_hold *hold, int level);
int64_t mixed_sound(const struct mixed_level *level);
/* The backordered units of a channel, or of MIXED_ANY. */
int64_t mixed_waiting(const struct mixed_view *view, int level, int channel);
/* Sellable units beyond the safety stock that no hold has. */
int64_t mixed_free(const struct mixed_view *view, int level);
bool mixed_hold_same(const struct mixed_hold *was, const struct mixed_hold *is,
                     bool but_for_waiting);
bool mixed_serves(const struct mixed_location *location, int channel);

/* --- Operations. Each draws a request, or does its work at once and leaves none. -------------- */
typedef void mixed_draw(struct mixed *mixed, struct mixed_request *request);
/* mixed_stock.c */
mixed_draw mixed_adjust, mixed_set, mixed_move, mixed_allot, mixed_stream, mixed_count,
    mixed_locate;
/* A time shortly before one of the last operations, or 0. */
int64_t mixed_occurred(struct mixed *mixed);
void mixed_record_change(struct mixed *mixed, int level, enum stock_bucket bucket,
                         int64_t units, int64_t occurred_ms);
/* Puts what an accepted request does to buckets into their timelines. */
void mixed_record(struct mixed *mixed, const struct mixed_request *request);
/* mixed_orders.c */
mixed_draw mixed_create, mixed_cart, mixed_order;
/* What the RPC handler reads before a return, in case the order has left memory. */
struct slice mixed_order_copy(struct mixed *mixed, struct inventory_hold_id id);
/* What it does to its first line, or to all; 0 for other commands. */
enum order_action mixed_action(const struct inventory_command *command);
/* mixed_deliveries.c */
mixed_draw mixed_deliver, mixed_keep_promise;
void mixed_record_delivery(struct mixed *mixed, const struct inventory_command *command);
/* The open units of the deliveries that are not overdue. */
int64_t mixed_expected(const struct mixed *mixed, const struct mixed_level *level);
/* mixed_lots.c */
void mixed_keep_lots(struct mixed *mixed);
mixed_draw mixed_name_lots; /* completes a request that was drawn */
void mixed_look_lots(struct mixed *mixed, int level);
void mixed_record_expiry(struct mixed *mixed);

/* --- Rules ----------------------------------------------------------------------------------- */
void mixed_check_books(struct mixed *mixed);      /* mixed_books.c */
void mixed_check_allocation(struct mixed *mixed); /* mixed_allocation.c */
void mixed_check_lots(struct mixed *mixed);       /* mixed_lots.c */
void mixed_check_search(struct mixed *mixed);     /* mixed_search.c */

#endif
