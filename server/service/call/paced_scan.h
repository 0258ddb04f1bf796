/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A scan in the background. A timer asks whether a pass is due, and a pass reads one page after the
 * other. Each page is a chain of shard calls, on any loop, that ends in paced_scan_next or
 * paced_scan_end. During a pass the owner's state belongs to that chain; otherwise to the timer.
 */
#ifndef SOUK_SERVER_SERVICE_CALL_PACED_SCAN_H
#define SOUK_SERVER_SERVICE_CALL_PACED_SCAN_H

#include "server/service/call/shard_request.h"
#include "shard/base/buffer.h"

struct paced_scan;

struct paced_scan_kind {
    uint64_t tick_us;
    uint64_t deadline_us; /* of each round of calls */
    /* A complete pass is followed by a pause of 50 times its duration, within these bounds. A failed
 * one is followed by the shortest pause. */
    uint64_t pause_min_us;
    uint64_t pause_max_us;
    /* Runs at each tick between passes. Returns true, having prepared for it, to begin a pass. */
    bool (*begin)(struct paced_scan *scan, struct moment now);
    /* Starts a page, with an empty arena and a new deadline. */
    void (*page)(struct paced_scan *scan);
    void (*end)(struct paced_scan *scan, enum status status); /* may be NULL */
};

struct paced_scan {
    const struct paced_scan_kind *kind;
    struct edge edge;   /* has the newest service at the beginning of the pass */
    struct arena arena; /* of one page */
    unsigned loop;
    uint64_t tick_us;     /* `begin` may change it */
    uint64_t due_us;      /* when the pause ends, for `begin` to compare */
    bool was_busy;        /* a pass was under way at the previous tick */
    struct buffer cursor; /* empty at the beginning of a pass */
    unsigned shard;       /* in a walk over the SKU shards */

    uint64_t began_us;
    _Atomic(bool) busy;
    struct runtime_task start;
    struct runtime_timer timer;
};

/* The scan is zeroed, and its owner is ready for the callbacks. */
void paced_scan_start(struct paced_scan *scan, const struct paced_scan_kind *kind,
                      struct service *service, unsigned loop);
/* Call it after the runtime has stopped. */
void paced_scan_close(struct paced_scan *scan);

/* Gives the page's next round of calls a new deadline. */
void paced_scan_renew(struct paced_scan *scan);
/* Sets the cursor, which may be in the page's arena. */
void paced_scan_seek(struct paced_scan *scan, struct slice cursor);
void paced_scan_next(struct paced_scan *scan);
/* Ends the pass, which is complete if the status is OK. */
void paced_scan_end(struct paced_scan *scan, enum status status);

/* These walk the catalogue, one shard after the other. The last takes the token that the shard
 * returned, and starts the next page or ends the pass. */
struct shard_address paced_scan_sku_shard(const struct paced_scan *scan);
struct replica_query paced_scan_sku_query(const struct paced_scan *scan,
                                          uint32_t page_size);
void paced_scan_sku_next(struct paced_scan *scan, struct slice next_token);

#endif
