/* SPDX-License-Identifier: Apache-2.0 */
/* Between watch_run.c, which drives, and the files that know what is watched; stays there. */
#ifndef SOUK_SERVER_SERVICE_WATCH_PRIVATE_H
#define SOUK_SERVER_SERVICE_WATCH_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "server/access/warehouse.h"
#include "server/runtime/runtime.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/watch/watch_run.h"
#include "shard/base/buffer.h"

enum watch_phase {
    WATCH_SNAPSHOT,
    WATCH_TAIL,
    WATCH_CHANGES,
};

struct watch;

/* The shard's loop's. */
struct watch_part {
    struct watch *watch;
    unsigned place; /* among the parts */
    unsigned loop;
    uint64_t shard_id;
    enum watch_phase phase;
    /* What is watched of this shard; nothing named: all. */
    struct slice *sku_ids;
    uint64_t *sku_hashes; /* ascending */
    uint32_t sku_count;
    uint32_t sku_next;                  /* of the snapshot */
    struct inventory_hold_id *hold_ids; /* ascending */
    uint32_t hold_id_count;
    struct buffer list_next; /* page token of the snapshot */
    uint64_t first_index;    /* of the snapshot's first page; 0: none yet */
    struct ledger_position next;
    bool busy;       /* the shard is asked */
    bool moved;      /* something may have moved since the last page */
    bool owes_ready; /* all parts are ready, and it has not been told */
    bool stopped;
    struct shard_call call;
    struct replica_query query;
    struct replica_answer answer;
    struct arena arena;
    struct runtime_watcher watcher;
    struct runtime_task starting;
    struct runtime_task going;
    struct runtime_task stopping;
    _Atomic(bool) going_posted;
};

/* What stock is watched for. */
struct watch_of_stock {
    struct slice *location_ids;
    uint32_t location_count;
    uint32_t alerts; /* wanted; 0: every change */
    struct inventory_thresholds thresholds;
};

/*
 * What the watches of one call have of their own. `ask` fills the question for the next page
 * of the snapshot, or of the changes from part->next on. Sending answers OK, OVERLOADED (it
 * comes again) or CANCELLED, under the mutex, and goes through watch_sent.
 */
struct watch_kind {
    uint64_t token_salt; /* a token of one kind is none of another */
    void (*ask)(const struct watch_part *part, struct inventory_query *query);
    enum status (*send_snapshot)(struct watch *watch, struct watch_part *part);
    /* After a page was sent: was it the last? */
    bool (*snapshot_over)(struct watch_part *part);
    /* NULL in out_message: nothing that is wanted. */
    enum status (*send_changes)(struct watch *watch, struct watch_part *part);
    enum status (*send_complete)(struct watch *watch); /* the snapshot */
    enum status (*send_heartbeat)(struct watch *watch);
};

struct watch {
    const struct watch_kind *kind;
    struct service *service;
    struct rpc_stream *stream;
    struct watch_part *parts;
    unsigned part_count;
    bool changes_only;
    struct watch_of_stock stock;
    struct slice owner;         /* of holds; empty: all */
    struct runtime_timer timer; /* of the first part's loop */

    pthread_mutex_t mutex; /* of what follows, and of the order of sending */
    unsigned refs;         /* the stream's, and one per part */
    bool finished;
    unsigned parts_unready;         /* in SNAPSHOT or TAIL */
    struct ledger_position *places; /* of all that is queued, one per part */
    uint64_t sent_us;
    uint64_t blocked_us; /* since when a message finds no room; 0: it does */
};

/* NULL: the watcher is not bound to locations. */
static inline const struct warehouse *watch_warehouse(const struct watch *watch)
{
    return warehouse_of(rpc_stream_call(watch->stream));
}

/* --- Opening: new; the request's parts; start ------------------------------------------- */

struct watch *watch_new(const struct watch_kind *kind, struct service *service,
                        struct rpc_stream *stream);
/* Room for a part of every shard; then one for each that is watched. */
void watch_parts_init(struct watch *watch);
struct watch_part *watch_part_add(struct watch *watch, unsigned shard);
/* The last step of reading the request: phases and places, from the token if there is one. */
enum status watch_take_token(struct watch *watch, const char *token,
                             struct problem *problem);
/* Refuses the stream, unless the request was read with OK. */
void watch_start(struct watch *watch, enum status status, const struct problem *problem);

/* --- Sending: under the mutex ------------------------------------------------------------ */

/* "" until there is one. */
char *watch_token(struct watch *watch, struct arena *arena);
/* What became of a message; says it on. */
enum status watch_sent(struct watch *watch, enum status status);

#endif
