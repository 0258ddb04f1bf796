/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a source's stream share: source_run.c, source_open.c. */
#ifndef SOUK_SERVER_SERVICE_SOURCE_RUN_PRIVATE_H
#define SOUK_SERVER_SERVICE_SOURCE_RUN_PRIVATE_H

#include "server/service/call/shard_request.h"
#include "server/service/ingest/source_message.h"
#include "server/service/ingest/source_run.h"

/* A command about the source itself, to one shard. */
struct source_ask {
    struct source_run *run;
    struct edge edge;
    struct shard_request request;
    struct runtime_task back;
    struct arena arena;
};

struct source_run {
    struct service *service;
    const struct source_kind *kind;
    struct rpc_stream *stream;
    unsigned home;
    unsigned window;

    /* The worker's. */
    struct source_intake intake;
    bool asked_open; /* Open has come */
    bool refused;    /* no message is taken any more */
    char source_id[INVENTORY_ID_BYTES_MAX + 1];
    uint64_t acked; /* as the peer was told before */
    bool moved;     /* its position is from another cluster */

    struct runtime_task starting;
    struct runtime_task opening;
    struct source_flow_options flow_options; /* the worker's, for `opening` */
    struct runtime_task failing;
    struct problem failure; /* the worker's, for `failing` */
    uint64_t failure_gap;   /* likewise: the sequence expected; 0: it is no gap */
    struct runtime_task half_closing;
    struct runtime_task writing;
    struct runtime_task draining;
    struct runtime_task leaving;
    _Atomic(bool) writing_posted;

    /* The home loop's. */
    struct source_flow flow;
    struct list arrivals; /* before they are the flow's: names to be reserved, in order */
    uint64_t names_again_us;
    bool half_close_due; /* behind the arrivals */
    bool failure_due;    /* likewise */
    bool begun;          /* Open has come */
    bool opened;
    bool gone;        /* the stream has ended */
    bool finished;    /* a status was given */
    bool half_closed; /* before it was open */
    bool drained;
    unsigned calls; /* in shards */
    unsigned withheld;
    uint64_t home_hash;
    unsigned home_shard;
    struct source_ask *asks; /* one per shard */
    unsigned asks_open;
    struct problem open_problem;
    struct source_ask log;
    uint64_t log_value;
    uint64_t mark, marked; /* the newest that a shard had at the opening */
    uint64_t decided;      /* the highest sequence that a shard had then */
    bool restored; /* the store was; the worker reads these three once it is open */
    struct runtime_timer timer;
    uint64_t heard_us;      /* when a message came last, or nothing was owed any more */
    uint64_t stop_sequence; /* of the update that ends the stream; 0: none */
    uint64_t gap_expected;
};

/* The status of the stream; NULL: it was fine. Only the first counts. */
void source_finish(struct source_run *run, const struct problem *problem);
/* After everything that may have been the last. */
void source_leave(struct source_run *run);
/* Does all that can be done now. */
void source_pump(struct source_run *run, struct moment now);

/* To the home: the stream is to be opened. */
void source_begin(struct runtime_task *task, struct moment now);
/* `back` runs on the home loop, with ask->back. */
void source_ask_submit(struct source_run *run, struct source_ask *ask, uint64_t shard_id,
                       const struct inventory_command *command,
                       void (*back)(struct runtime_task *task, struct moment now));

#endif
