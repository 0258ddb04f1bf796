/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Some events on their way to the customer shards that own their actors: checked one by
 * one, grouped by shard, each event with its own outcome. A command has a few events only:
 * its shard answers nobody while it applies one.
 */
#ifndef SOUK_SERVER_SERVICE_EVENT_BATCH_H
#define SOUK_SERVER_SERVICE_EVENT_BATCH_H

#include "proto/souk/v1/event.pb-c.h"
#include "server/service/call/scatter.h"
#include "server/service/convert/reply.h"

enum {
    EVENT_COMMAND_EVENTS = 8,
};

struct event_batch {
    struct edge edge;
    struct scatter scatter; /* its items are the accepted events */
    uint32_t count;
    const struct problem **refused; /* per event, or NULL */
    uint32_t *places;               /* of the accepted events, in the request */
    struct customer_event *events;  /* those */
    struct scatter
        copies; /* waits for those of linked visitors to reach their customers */
    void (*done)(struct event_batch *batch);
};

/* What a batch did, as its responses tell it. */
struct event_totals {
    uint32_t stored;
    uint32_t duplicates;
    Souk__V1__EventFailure **failures;
    size_t failure_count;
};

/* Fills a batch that has its edge, and is then ready to run. INVALID: not 1 to
 * event_batch_max events. TOO_LARGE. */
MUST_USE enum status event_batch_make(struct event_batch *batch, Souk__V1__Event **events,
                                      size_t count, struct problem *problem);
/* `done` runs once, on any thread. */
void event_batch_run(struct event_batch *batch, void (*done)(struct event_batch *batch));

/* OK when at least one shard was reached, or none had to be; else how they refused. */
enum status event_batch_status(const struct event_batch *batch);
void event_batch_totals(const struct event_batch *batch, struct reply *reply,
                        struct event_totals *out);
#endif
