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

/* Belongs to its loop: the shard's, unless the watch polls. */
struct watch_part {
    struct watch *watch;
    unsigned place; /* among the parts */
    unsigned loop;
    uint64_t shard_id; /* that it reads */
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
    bool resumed;        /* `next` comes from a token, and is not checked yet */
    uint64_t failing_us; /* since when its reads fail; 0: the last one succeeded */
    void *page;          /* decoded by `read`, for `send_changes` */
    bool busy;           /* the shard is asked */
    bool moved;          /* something may have moved since the last page */
    bool owes_ready;     /* all parts are ready, and it has not been told */
    bool stopped;
    struct shard_request request;
    struct arena arena;
    struct runtime_watcher watcher;
    struct runtime_task starting;
    struct runtime_task answering;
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

/* Where a part goes on after a page. */
struct watch_step {
    struct ledger_position next;
    bool more; /* there is another page already */
};

/* Asks for changes after the end, so that the answer has only the shard's position. */
#define WATCH_FROM_END INVENTORY_FEED_END

/*
 * What the watches of one RPC have of their own. Sending answers OK, OVERLOADED (it
 * comes again) or CANCELLED, under the mutex, and goes through watch_sent.
 */
struct watch_kind {
    uint64_t token_salt; /* a token of one kind is none of another */
    uint64_t poll_us;    /* 0: a part is told whenever its shard has applied something */
    /* Builds part->request for the next page of the snapshot, or of the changes from part->next on. */
    void (*ask)(struct watch_part *part);
    /* Checks the answer, under the mutex. False: there is no page. The watch then ends if `problem`
     * was set, and else asks again later. */
    bool (*read)(struct watch_part *part, struct watch_step *out,
                 struct problem *problem);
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
    struct edge edge;
    struct rpc_stream *stream;
    struct watch_part **parts; /* room for one per shard */
    unsigned part_count;
    bool changes_only;
    bool include_holdout; /* of triggers */
    struct watch_of_stock stock;
    struct slice owner;         /* of holds; empty: all */
    struct runtime_timer timer; /* of the first part's loop */

    pthread_mutex_t mutex; /* of what follows, and of the order of sending */
    unsigned refs;         /* the stream's, and one per part */
    bool finished;
    unsigned parts_unready;         /* in SNAPSHOT or TAIL */
    struct ledger_position *places; /* of all that is queued, one per part */
    bool sent;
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
/* Room for `count` parts; then one for each range that is watched. */
void watch_parts_init(struct watch *watch, unsigned count);
struct watch_part *watch_part_add(struct watch *watch, uint64_t shard_id);
/* While a polling watch runs, in `ask`: adds a part that goes on from `next` in the same phase. */
void watch_part_fork(struct watch_part *part, struct ledger_position next);
/* Opens a resume token of this kind of watch. */
MUST_USE enum status watch_read_token(struct watch *watch, const char *token,
                                      const struct ledger_position **out_places,
                                      unsigned *out_count, struct problem *problem);
/* Refuses the stream, unless the request was read with OK. */
void watch_start(struct watch *watch, enum status status, const struct problem *problem);

/* --- Sending: under the mutex ------------------------------------------------------------ */

/* "" until there is one. */
char *watch_token(struct watch *watch, struct arena *arena);
/* Sets the message's resume token and sends it. `reply` built it, or is NULL. */
enum status watch_send(struct watch *watch, const ProtobufCMessage *message,
                       char **resume_token, const struct reply *reply);

/* --- Watches of the ledger: stock and holds (watch_ledger.c) ----------------------------- */

struct watch_part *watch_ledger_add(struct watch *watch, unsigned shard);
/* The last step of reading the request: phases and places, from the token if there is one. */
enum status watch_ledger_resume(struct watch *watch, const char *token,
                                struct problem *problem);
/* Completes the query with the part's position, and makes it the part's request. */
void watch_ledger_query(struct watch_part *part, struct inventory_query query);
bool watch_ledger_read(struct watch_part *part, struct watch_step *out,
                       struct problem *problem);
/* Notes the token of a snapshot's next page, and returns whether there is none. */
bool watch_ledger_list_over(struct watch_part *part);

#endif
