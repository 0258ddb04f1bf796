/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A load over libsouk: closed loop (every answer starts the next operation) or open loop
 * (a schedule starts them). An operation lives in a slot, made before the measurement, so
 * that the generator allocates nothing while it measures.
 */
#ifndef SOUK_BENCH_LOAD_LOAD_H
#define SOUK_BENCH_LOAD_LOAD_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <souk/souk.h>

#include "bench/load/cart_set.h"
#include "bench/load/key_choice.h"
#include "bench/load/load_clock.h"
#include "bench/load/load_options.h"
#include "bench/load/load_stats.h"
#include "bench/load/session_set.h"
#include "shard/base/identifier.h"
#include "shard/base/list.h"

enum {
    LOAD_SESSION_ITEMS = 3, /* of a recommendation without --sessions */
    LOAD_VISITOR_BYTES = 48,
    LOAD_SPAN_KEYS = 1000,     /* SKUs whose shard is asked for */
    LOAD_HOLDS_SPAN = 1 << 20, /* holds sent on a stream while one is not answered */
};

struct load;

/* Slots on their way through a stream of the client: those that are ready are sent by a
 * thread of its own, since sending may wait and callbacks may not. */
struct load_stream {
    pthread_t sender;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct list ready; /* under lock, like all below; oldest first */
    struct list sent;  /* of answers that come in the order of sending */
    bool closing;
    bool started;
};

/* BatchRecommend. */
struct load_questions {
    struct load_stream way;
    struct souk_recommend_stream *stream; /* NULL: recommendations are unary */
};

/* StreamHolds: answers come in any order, so each names its slot by the hold's sequence. */
struct load_holds {
    struct load_stream way;
    struct souk_hold_stream *stream; /* NULL: reserves are calls */
    uint64_t next;                   /* the sender's */
    struct load_slot **slots;        /* LOAD_HOLDS_SPAN, by sequence; under way.lock */
};

/* What --lines takes: SKUs by the shard they lie on. Written before the load begins. */
struct load_span {
    unsigned shard_count;
    uint64_t shard_ids[LOAD_LINES_MAX];
    uint32_t key_counts[LOAD_LINES_MAX];
    uint64_t keys[LOAD_LINES_MAX][LOAD_SPAN_KEYS];
};

/* Owned by the thread that runs its operation; by nobody while it is free. */
struct load_slot {
    struct load *load;
    struct load_slot *next_free;
    struct list link; /* in a load_stream */
    unsigned index;
    struct rng rng;
    enum load_kind kind;
    unsigned items;
    unsigned failed;  /* of them */
    unsigned open;    /* of them, not answered: on a stream of holds */
    unsigned shown;   /* items recommended in all of them */
    unsigned empty;   /* recommendations without items */
    unsigned partial; /* and those without full coverage */
    uint64_t due_us;  /* where its latency starts */
    char (*sku_ids)
        [KEY_CHOICE_SKU_BYTES]; /* several per item, for recommendations and --lines */
    const char **sku_pointers;
    char (*request_ids)[UUID_TEXT_BYTES + 1];
    struct souk_hold_line *lines;
    struct souk_hold_create_request *holds;
    struct souk_stock_adjust_request *adjustments;
    struct session_lane *lanes; /* the sessions it plays, one per item of a message */
    struct souk_event *events;
    struct souk_recommend_request *questions;
    char (*visitor_ids)[LOAD_VISITOR_BYTES];
};

struct load {
    struct load_options options;
    struct souk_client *client;
    struct key_choice choice;
    struct load_span span;
    struct session_set sessions; /* count 0: none were given */
    struct session_walk walk;
    struct cart_set carts;
    _Atomic uint64_t retries; /* calls of checkouts that were sent again */
    struct load_questions recommendations;
    struct load_holds holds;
    struct load_slot *slots;
    struct load_stats stats;
    uint64_t measure_from_us; /* monotonic */
    uint64_t measure_to_us;
    atomic_bool broken; /* an operation could not even be sent */
    pthread_mutex_t lock;
    pthread_cond_t freed;
    struct load_slot *free; /* under lock */
    unsigned free_count;    /* under lock */
};

struct load_outcome {
    double seconds;
    double client_cpu_s;
    double server_cpu_s;
    uint64_t late_us_max; /* open loop: how late the generator itself was */
};

/* Makes location, SKUs, stock and events; false after a message on stderr. */
bool load_setup(struct load *load);
/* Runs the whole load; false after a message on stderr. */
bool load_run(struct load *load, struct load_outcome *out_outcome);

/* Picks keys and ids and sends; load_finish is called once, from any thread. */
void load_operation_start(struct load_slot *slot);
/* `error` is NULL when the call was answered; slot->failed of its items were refused. */
void load_finish(struct load_slot *slot, const struct souk_error *error);
/* Ends an operation that had nothing to send. */
void load_slot_release(struct load_slot *slot);
/* Notes why an item failed. */
void load_slot_fail(struct load_slot *slot, const char *reason);
/* Chooses `count` items: SKUs, and ids for writes. */
void load_pick(struct load_slot *slot, unsigned count);
/* An item that was refused fails; one that was not is fine. */
void load_count_item(struct load_slot *slot, const struct souk_item_status *status);

/* Finds the SKUs of --lines; false after a message on stderr. */
bool load_span_open(struct load *load);
/* A SKU for this line of a hold, on a shard of its own. */
void load_span_pick(const struct load *load, struct rng *rng, unsigned line,
                    char out_text[KEY_CHOICE_SKU_BYTES]);

/* `send` takes slots with load_stream_take until there are none. */
void load_stream_start(struct load_stream *stream, struct load *load,
                       void *(*send)(void *load));
/* Waits for the sender; every slot has been finished. */
void load_stream_stop(struct load_stream *stream);
void load_stream_push(struct load_stream *stream, struct load_slot *slot);
/* The oldest that is ready, once there is one; NULL at the end. */
struct load_slot *load_stream_take(struct load_stream *stream);

void load_checkout_start(struct load_slot *slot);

void load_recommend_start(struct load_slot *slot);
/* The stream, if the mix asks for one; false after a message on stderr. */
bool load_recommend_open(struct load *load);
void load_recommend_close(struct load *load);

/* The holds of slot->holds, on the stream. */
void load_holds_start(struct load_slot *slot);
/* The stream, if --stream asks for it; false after a message on stderr. */
bool load_holds_open(struct load *load);
void load_holds_close(struct load *load);

#endif
