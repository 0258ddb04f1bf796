/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prices the items of a quote, a recommendation or a sample. Shards are asked only if a limited promotion
 * would set a price: first for the customer's buyer key, then for the uses, and then, if it once had no
 * limit, all of them for the uses from that time. A promotion whose uses could not be read is not offered.
 */
#ifndef SOUK_SERVER_SERVICE_PRICE_PRICE_RUN_H
#define SOUK_SERVER_SERVICE_PRICE_PRICE_RUN_H

#include "proto/rpc/rpc_call.h"
#include "server/runtime/runtime.h"
#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"
#include "shard/inventory/price_book.h"
#include "shard/merchandising/document.h"
#include "shard/merchandising/promotions.h"
#include "shard/price/buyer.h"

struct price_line {
    struct priced_item item; /* without a SKU, it is not priced */
    int64_t quantity;        /* 0 in a recommendation */
    struct offer offer;
    const struct inventory_sku *stored; /* for its past prices */
    struct inventory_money lowest;
    struct inventory_money prior;
    int64_t tier;             /* the least quantity of its list price; may be 0 */
    struct price_terms terms; /* of a quote for a hold */
    /* With totals. Units that promotions tell apart by their expiry are separate lines of the cart. */
    struct slice expiries; /* of all of those but the last */
    uint32_t cart_first;
    uint32_t cart_end;
};

/* The code that opens a promotion. */
struct price_code {
    uint32_t promotion;
    struct slice text;
    uint64_t id; /* of a single-use one; else 0 */
    bool tied;   /* to a customer */
};

/* What the shards have counted of one promotion. */
struct price_uses {
    uint32_t promotion;
    bool unread;
    struct promotion_uses own;     /* under the promotion's key */
    struct promotion_uses earlier; /* in its other stripes */
};

/* The cart promotions that offers include. */
enum price_reach {
    PRICE_REACH_NONE, /* of a quote, whose offers are valid for every unit */
    PRICE_REACH_ADVERTISED,
    PRICE_REACH_ALL, /* that one unit earns */
};

struct price_run {
    /* In. */
    struct scatter scatter;
    const struct merchandising *document; /* may be NULL */
    struct visit *visit;
    enum price_reach reach;
    bool any_context; /* public promotions need only their schedule */
    const struct price_scope
        *history; /* not NULL: the lines get their past prices in this scope */
    struct promotion_set withheld;  /* from this actor or order */
    struct promotion_set unlimited; /* their limits are not read */
    struct promotion_set in_order;  /* the order that gets the lines has a use of these */
    bool level_4;    /* of a quote: the promotions of `in_order` need no targeting */
    bool order_only; /* it has a price that only this order may get */
    struct price_code *codes;
    uint32_t code_count;
    bool spends_vouchers;
    uint64_t shopper_work; /* segments_work of the visit's shopper */
    bool is_customer;
    bool waits; /* briefly, for holds whose uses are undecided and would matter */
    struct hash128 actor; /* that of a merged account gives way to its owner */
    const struct inventory_hold_id *replaced;
    uint32_t replaced_count;
    struct price_line *lines;
    uint32_t line_count;
    struct cart_line *cart_lines; /* they fit; NULL: no totals */
    uint32_t cart_line_count;
    const struct rpc_call *caller; /* a job stops if it gives up; may be NULL */
    void (*finish)(struct price_run *run);
    /* In, if it is known; else out, if it was needed. */
    bool buyer_read;
    struct buyer_keys buyer;
    /* Out. */
    enum status status; /* of the first read that failed */
    struct cart
        cart; /* its ids are positions of promotions; without totals it has only effects */
    struct promotion_set exhausted;

    bool owner_taken;
    bool checked;
    unsigned rereads;
    struct promotion_set open;
    struct promotion_set
        advertised; /* the public ones among those, with or without totals */
    struct promotion_set candidates; /* limited promotions that could lower a price */
    struct price_uses *uses;         /* of those, in order */
    uint64_t *keys;                  /* likewise */
    uint32_t use_count;
    uint16_t **marks; /* for totals: of each promotion that marks a line of the cart */
    uint32_t chosen_count; /* lines that have their offer */
    struct runtime_job job;
    void (*chosen)(struct price_run *run);
};

/* --- price_run.c ---------------------------------------------------------------------------- */
static inline const struct promotions *price_run_promotions(const struct price_run *run)
{
    return run->document != NULL ? run->document->promotions : NULL;
}
/* Whether choosing takes too long for a shard loop. */
bool price_run_is_costly(const struct price_run *run);
/* Sets each line's offer, and the cart. Only totals need the scatter for that. */
void price_run_choose(struct price_run *run);
/* The same as a job, which then calls `chosen`. If the caller gives up, it sets `status`. */
void price_run_offload(struct price_run *run, void (*chosen)(struct price_run *run));
/* After either: whether the prices stand without price_run_check. */
bool price_run_is_final(const struct price_run *run);
/* Chooses and checks, as each is needed. `finish` runs once, on any thread. */
void price_run_start(struct price_run *run);
/* Forgets what was chosen and checked, so that the run can start again. */
void price_run_reset(struct price_run *run);
/* NULL: it has none. */
const struct price_code *price_run_code(const struct price_run *run, uint32_t promotion);
/* The promotions that a hold of these lines would use. */
struct promotion_set price_run_used(const struct price_run *run);
/* Whether a line has its discount: in the cart or, without totals, in its offer. */
bool price_run_applies(const struct price_run *run, uint32_t promotion);

/* --- price_codes.c -------------------------------------------------------------------------- */
bool price_run_is_voucher(const struct price_run *run, uint32_t promotion);
/* Once the lines have their offers: sets the effects of the codes on those, and holds vouchers back. */
void price_run_weigh_codes(struct price_run *run);
/* NULL: its code saves nothing. */
const struct code_effect *price_run_effect(const struct price_run *run,
                                           uint32_t promotion);

/* --- price_prior.c -------------------------------------------------------------------------- */
/* Sets `lowest` and `prior`, once the line has its offer. */
void price_line_read_history(const struct price_run *run, struct price_line *line);
/* What that takes, in the units of filter_work. */
uint64_t price_line_history_work(const struct price_line *line);

/* --- price_limits.c ------------------------------------------------------------------------- */
/* Checks the limits and corrects the prices. `finish` runs once, on any thread. */
void price_run_check(struct price_run *run);
/* The units that the promotion may discount, as far as its limits have been read. */
int64_t price_run_units_left(const struct price_run *run, uint32_t promotion);
/* Sets the limits that a hold's use of the promotion is checked against. */
void price_run_sign_limits(const struct price_run *run, uint32_t promotion,
                           struct price_item *use);

/* Adds a read of the customer's keys to the round, and takes them from its answer. */
struct shard_request *price_buyer_ask(struct scatter *scatter, struct hash128 customer);
MUST_USE enum status price_buyer_take(const struct shard_request *call,
                                      struct buyer_keys *out_buyer);
/* Once, if `buyer` says that the account was merged: makes its owner the actor, whose keys are yet to be read. */
bool price_run_take_owner(struct price_run *run);

/* --- price_result.c ------------------------------------------------------------------------- */
bool price_line_is_personal(const struct price_line *line);
/* Whether a hold of these lines would use a promotion. */
bool price_run_has_uses(const struct price_run *run);
/* Appends the prices as a hold stores them. */
void price_run_encode(const struct price_run *run, struct buffer *out);
/* Without totals. */
Souk__V1__ItemPrice *price_line_reply(struct reply *reply, const struct price_line *line);
/* Adds the reasons, which a hold does not keep, to the messages made of price_run_encode. */
void price_run_explain(const struct price_run *run, struct reply *reply,
                       Souk__V1__ItemPrice **lines);

#endif
