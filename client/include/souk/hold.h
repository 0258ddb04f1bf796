/* SPDX-License-Identifier: Apache-2.0 */
/* Units set aside for somebody, for a while: souk.v1.HoldService. */
#ifndef SOUK_HOLD_H
#define SOUK_HOLD_H

#include <souk/common.h>

#ifdef __cplusplus
extern "C" {
#endif

enum souk_hold_state {
    SOUK_HOLD_STATE_UNSPECIFIED = 0,
    SOUK_HOLD_HELD = 1,
    SOUK_HOLD_COMMITTED = 2,
    SOUK_HOLD_FULFILLED = 3,
    SOUK_HOLD_RELEASED = 4,
    SOUK_HOLD_EXPIRED = 5,
    SOUK_HOLD_CANCELLED = 6,
};

enum souk_hold_mode {
    SOUK_HOLD_MODE_UNSPECIFIED = 0, /* ALL_OR_NOTHING */
    SOUK_HOLD_ALL_OR_NOTHING = 1,
    SOUK_HOLD_BEST_EFFORT = 2,
};

enum {
    SOUK_HOLD_LINES_MAX = 200,
    SOUK_HOLD_REPLACES_MAX = 16,
};

struct souk_hold_line {
    const char *sku_id;
    const char *location_id; /* NULL in a request: the server picks, see below */
    int64_t quantity;
    int64_t granted; /* set in answers; behind a partial commit, what was sold of it */
    bool fulfilled;  /* set in answers: it has left, perhaps though others were short */
};

struct souk_hold {
    const char *hold_id;
    enum souk_hold_state state;
    const char *owner;
    const char *reference;
    const struct souk_hold_line *lines;
    size_t line_count;
    int64_t create_time_ms;
    int64_t expire_time_ms;
    int64_t end_time_ms;
    bool allow_backorder;
    const char *channel;
};

struct souk_hold_create_request {
    const char *request_id;
    int64_t request_time_ms;
    const struct souk_hold_line *lines;
    size_t line_count;
    enum souk_hold_mode mode;
    const char *owner;
    const char *reference;
    int64_t ttl_ms; /* 0: the server's default */
    bool allow_backorder;
    const char *channel; /* the sales channel; NULL: none */
    /* A cart that changed: HELD holds of this owner and channel whose place it takes, in one
     * decision. What they hold counts as available to it; refused, it leaves them as they are. */
    const char *const *replaces;
    size_t replace_count;
    /* Lines without a location come from the nearest one that has enough; else from the one
     * with most. */
    bool nearest;
    int32_t latitude_e7; /* degrees times 10^7 */
    int32_t longitude_e7;
    /* Up to 20: so many SKUs in stock that are like a short one are named in the metadata of
     * INSUFFICIENT_STOCK, "lines[0].substitutes" with commas between. Of hold_create alone. */
    int32_t substitutes;
};

struct souk_hold_reply {
    struct souk_answer answer;
    struct souk_hold hold;
    struct souk_stamp stamp;
    /* Of changes: shards of lines that had not applied it when the time was up; they will. */
    const uint64_t *pending_shards;
    size_t pending_shard_count;
    bool retaken; /* of a commit: the hold had expired, and its units were taken again */
};

/* Independent holds, each with its own request_id, each decided by itself. */
struct souk_hold_batch_create_request {
    const struct souk_hold_create_request *requests;
    size_t request_count;
};

struct souk_hold_batch_create_result {
    struct souk_item_status status;
    const char *hold_id;
    int64_t expire_time_ms;
    bool replayed;
};

struct souk_hold_batch_create_reply {
    struct souk_answer answer;
    const struct souk_hold_batch_create_result *results; /* in the requests' order */
    size_t result_count;
};

struct souk_hold_get_request {
    const char *hold_id;
    struct souk_read read;
};

struct souk_hold_list_request {
    const char *owner;
    int32_t page_size;
    const char *page_token;
    struct souk_read read;
};

struct souk_hold_list_reply {
    struct souk_answer answer;
    const struct souk_hold *holds;
    size_t hold_count;
    const char *next_page_token;
};

struct souk_hold_extend_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *hold_id;
    int64_t ttl_ms; /* from now */
};

/* Commit, release, fulfil, cancel. */
struct souk_hold_end_request {
    const char *request_id;
    int64_t request_time_ms;
    const char *hold_id;
    /* Commit alone: what is sold; the rest goes back. None: all is. */
    const struct souk_hold_line *lines;
    size_t line_count;
    /* Commit alone: if the hold has expired, take its units again, or none of them. */
    bool retake;
};

/* Who places an order; feature level 3. Exactly one of the first two is set. */
struct souk_buyer {
    const char *customer_id;
    const char *visitor_id;
    const char *profile_id; /* these three may be NULL */
    const char *session_id;
    const char *answer_id;
};

/* The commit of a hold with a buyer records the purchase. */
struct souk_hold_create_for_buyer_request {
    struct souk_hold_create_request create;
    struct souk_buyer buyer;
    const char *quote_token; /* of QuotePrices; NULL: list prices */
};

struct souk_hold_commit_for_buyer_request {
    struct souk_hold_end_request commit;
    struct souk_buyer buyer; /* in place of the one that the hold was created with */
};

/* A buyer's orders, newest first. Exactly one of the ids is set. */
struct souk_hold_list_orders_request {
    const char *customer_id;
    const char *visitor_id;
    int32_t page_size;
    const char *page_token;
};

struct souk_hold_get_buyers_request {
    const char *const *hold_ids; /* 1 to 1,000 */
    size_t hold_id_count;
};

/* An id that the order does not have is NULL. */
struct souk_order_buyer {
    const char *hold_id;
    const char *customer_id;
    const char *visitor_id;
    const char *current_customer_id; /* after links and merges; empty for a guest */
};

struct souk_hold_get_buyers_reply {
    struct souk_answer answer;
    const struct souk_order_buyer *buyers; /* in the request's order */
    size_t buyer_count;
};

SOUK_CALL(hold_create_for_buyer, souk_hold_create_for_buyer_request, souk_hold_reply);
SOUK_CALL(hold_commit_for_buyer, souk_hold_commit_for_buyer_request, souk_hold_reply);
SOUK_CALL(hold_list_orders, souk_hold_list_orders_request, souk_hold_list_reply);
SOUK_CALL(hold_get_buyers, souk_hold_get_buyers_request, souk_hold_get_buyers_reply);
SOUK_CALL(hold_create, souk_hold_create_request, souk_hold_reply);
SOUK_CALL(hold_batch_create, souk_hold_batch_create_request,
          souk_hold_batch_create_reply);
SOUK_CALL(hold_get, souk_hold_get_request, souk_hold_reply);
SOUK_CALL(hold_list, souk_hold_list_request, souk_hold_list_reply);
SOUK_CALL(hold_extend, souk_hold_extend_request, souk_hold_reply);
SOUK_CALL(hold_commit, souk_hold_end_request, souk_hold_reply);
SOUK_CALL(hold_release, souk_hold_end_request, souk_hold_reply);
SOUK_CALL(hold_fulfil, souk_hold_end_request, souk_hold_reply);
SOUK_CALL(hold_cancel, souk_hold_end_request, souk_hold_reply);

#ifdef __cplusplus
}
#endif

#endif
