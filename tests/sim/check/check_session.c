/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Session reads are monotonic and read one's own writes; strong ones see whatever anybody
 * was told before they were asked.
 *
 * Right because an answer's stamp names the log index that it stands for: the index may
 * not be below the highest that this client was told of this shard (session guarantees,
 * Terry et al. 1994), and for anything but a session read not below the highest that
 * anybody was told before the question. A write that moves something does it in an entry
 * of its own, behind all of those. Log time may not fall while the index rises.
 * A child continues the log of its parent, which answers nothing from its freeze on.
 *
 * A stale read is held only to what anybody was told longer ago than its bound.
 */
#include <stdlib.h>

#include "shard/base/memory.h"
#include "tests/sim/check/check_private.h"

enum {
    SESSION_RISES =
        1024, /* that are remembered; a bound that reaches further back is not judged */
};

struct session_shard {
    uint64_t shard;
    uint64_t heard; /* by anybody */
    struct session_rise {
        uint64_t at_us, index;
    } rises[SESSION_RISES]; /* of `heard`; a ring */
    uint64_t rise_count;
    uint64_t frozen; /* the index at which its children began; 0: it has none */
    uint64_t
        passed_us; /* when a descendant first answered from a later index; 0: none has */
    uint64_t newest_index;
    int64_t newest_ms;
    uint64_t own[CHECK_CLIENTS_MAX];
    uint64_t floor[CHECK_CLIENTS_MAX]; /* `heard` when it asked */
};

struct check_session {
    struct check_report *report;
    struct session_shard shards[CHECK_SHARDS_MAX];
    uint32_t count;
};

struct check_session *check_session_new(struct check_report *report)
{
    struct check_session *session = memory_zalloc(sizeof *session);
    session->report = report;
    return session;
}

void check_session_free(struct check_session *session)
{
    free(session);
}

void check_session_invoke(struct check_session *session, const struct check_call *call)
{
    for (uint32_t i = 0; i < session->count; i++) {
        session->shards[i].floor[call->asked.client] = session->shards[i].heard;
    }
}

static struct session_shard *session_shard_get(struct check_session *session,
                                               uint64_t shard)
{
    for (uint32_t i = 0; i < session->count; i++) {
        if (session->shards[i].shard == shard) {
            return &session->shards[i];
        }
    }
    if (session->count == CHECK_SHARDS_MAX) {
        session->report->forgotten++;
        return NULL;
    }
    session->shards[session->count].shard = shard;
    return &session->shards[session->count++];
}

static void session_frozen(struct check_session *session,
                           const struct session_shard *shard)
{
    if (shard->frozen != 0 && shard->heard >= shard->frozen) {
        check_fail(
            session->report, CHECK_SPLIT,
            "shard %lu answered from index %lu, and was frozen for its split at %lu",
            shard->shard, shard->heard, shard->frozen);
    }
}

void check_session_split(struct check_session *session, const struct history_split *split)
{
    struct session_shard *parent = session_shard_get(session, split->parent);
    struct session_shard *child = session_shard_get(session, split->child);
    if (parent == NULL || child == NULL) {
        return;
    }
    if (parent->frozen != 0 && parent->frozen != split->index) {
        check_fail(session->report, CHECK_SPLIT,
                   "the children of shard %lu begin at index %lu and at %lu",
                   split->parent, parent->frozen, split->index);
    }
    parent->frozen = split->index;
    session_frozen(session, parent);
    child->heard = split->index;
    child->newest_index = parent->newest_index;
    child->newest_ms = parent->newest_ms;
    for (uint32_t i = 0; i < CHECK_CLIENTS_MAX; i++) {
        child->floor[i] = split->index;
    }
}

static void session_time(struct check_session *session, struct session_shard *shard,
                         const struct history_call *told)
{
    if (told->log_ms == 0) {
        return;
    }
    if ((told->index > shard->newest_index && told->log_ms < shard->newest_ms) ||
        (told->index < shard->newest_index && told->log_ms > shard->newest_ms) ||
        (told->index == shard->newest_index && told->log_ms != shard->newest_ms &&
         shard->newest_index != 0)) {
        check_fail(session->report, CHECK_SESSION,
                   "shard %lu: log time is %ld at index %lu and %ld at index %lu",
                   told->shard, told->log_ms, told->index, shard->newest_ms,
                   shard->newest_index);
    }
    if (told->index > shard->newest_index) {
        shard->newest_index = told->index;
        shard->newest_ms = told->log_ms;
    }
}

static uint64_t session_heard_by(const struct session_shard *shard, uint64_t at_us)
{
    for (uint64_t back = 1; back <= shard->rise_count && back <= SESSION_RISES; back++) {
        const struct session_rise *rise =
            &shard->rises[(shard->rise_count - back) % SESSION_RISES];
        if (rise->at_us < at_us) {
            return rise->index;
        }
    }
    return 0;
}

static void session_stale(struct check_session *session,
                          const struct session_shard *shard,
                          const struct check_call *call)
{
    uint64_t bound_us = call->asked.staleness_us;
    uint64_t least = call->invoked_us > bound_us
                         ? session_heard_by(shard, call->invoked_us - bound_us)
                         : 0;
    if (call->told.index < least) {
        check_fail(
            session->report, CHECK_SESSION,
            "operation %lu is answered from index %lu of shard %lu; %lu was told more "
            "than its bound of %lu us before it was asked",
            call->told.number, call->told.index, call->told.shard, least, bound_us);
    }
}

/* A parent that has not applied its freeze yet is out of date once a descendant has moved on. */
static void session_ancestors(struct check_session *session,
                              const struct session_shard *shard,
                              const struct check_call *call)
{
    const uint64_t *parents = session->report->parents;
    if (shard->passed_us != 0 &&
        shard->passed_us + call->asked.staleness_us < call->invoked_us) {
        check_fail(session->report, CHECK_SPLIT,
                   "operation %lu is answered by shard %lu, though its children had "
                   "answered before",
                   call->told.number, shard->shard);
    }
    for (uint64_t id = shard->shard; id < CHECK_SHARDS_MAX && parents[id] != 0;
         id = parents[id]) {
        struct session_shard *parent = session_shard_get(session, parents[id]);
        if (parent != NULL && parent->passed_us == 0 &&
            call->told.index > parent->frozen) {
            parent->passed_us = call->ended_us;
        }
    }
}

static bool session_writes(enum history_op op)
{
    return op < HISTORY_OP_READ_LEVEL;
}

void check_session_call(struct check_session *session, const struct check_call *call)
{
    const struct history_call *told = &call->told;
    uint32_t client = call->asked.client;
    struct session_shard *shard;
    if (call->open || call->failed || told->index == 0) {
        return;
    }
    shard = session_shard_get(session, told->shard);
    if (shard == NULL) {
        return;
    }
    if (call->asked.staleness_us != 0) {
        session_stale(session, shard, call);
    } else if (told->index < shard->own[client]) {
        check_fail(
            session->report, CHECK_SESSION,
            "client %u is answered from index %lu of shard %lu (operation %lu), and "
            "has seen %lu",
            client, told->index, told->shard, told->number, shard->own[client]);
    } else if (!call->asked.session && told->index < shard->floor[client]) {
        check_fail(session->report, CHECK_SESSION,
                   "operation %lu is answered from index %lu of shard %lu; %lu was told "
                   "before it was asked",
                   told->number, told->index, told->shard, shard->floor[client]);
    }
    if (session_writes(call->asked.op) && told->index <= shard->floor[client]) {
        check_fail(
            session->report, CHECK_SESSION,
            "write %lu is decided at index %lu of shard %lu; %lu was told before it "
            "was asked",
            told->number, told->index, told->shard, shard->floor[client]);
    }
    session_time(session, shard, told);
    session_ancestors(session, shard, call);
    if (told->index > shard->own[client]) {
        shard->own[client] = told->index;
    }
    if (told->index > shard->heard) {
        shard->heard = told->index;
        shard->rises[shard->rise_count++ % SESSION_RISES] =
            (struct session_rise){call->ended_us, told->index};
        session_frozen(session, shard);
    }
}
