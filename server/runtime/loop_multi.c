/* SPDX-License-Identifier: Apache-2.0 */
/* Drives reads of several shards (server/host/host_multi.h), and divides them among the loops. */
#include "server/host/host_multi.h"
#include "server/runtime/loop_travel.h"
#include "server/runtime/runtime_private.h"
#include "server/runtime/system_clock.h"
#include "shard/base/metric.h"

static struct shard_call *multi_call(const struct list *link)
{
    return LIST_ENTRY(link, struct shard_call, link);
}

/* --- Shards of several loops ----------------------------------------------------------- */

/* Each loop gets a piece. The one that ends last hands the whole back to its loop. */
struct multi_fork {
    struct shard_call *whole;
    struct loop *loop;
    struct multi_read *reads;
    size_t count;
    _Atomic(size_t) open;
    struct runtime_task join;
};

struct multi_piece {
    struct shard_call call;
    struct multi_fork *fork;
};

static void multi_join(struct runtime_task *task, struct moment now)
{
    struct multi_fork *fork = CONTAINER_OF(task, struct multi_fork, join);
    (void)now;
    fork->whole->status = multi_read_join(fork->whole, fork->reads, fork->count);
    loop_end_call(fork->loop, fork->whole);
}

static void multi_fork_release(struct multi_fork *fork)
{
    if (atomic_fetch_sub(&fork->open, 1) == 1) {
        loop_post_task(fork->loop, &fork->join);
    }
}

static void multi_piece_done(struct shard_call *call)
{
    multi_fork_release(CONTAINER_OF(call, struct multi_piece, call)->fork);
}

/* A shard that this node does not know goes to the loop that has the call, which skips it. */
static unsigned multi_loop_of(const struct loop *loop, const struct multi_part *part)
{
    unsigned index = loop->index;
    (void)runtime_loop_of(loop->runtime, part->shard_id, &index);
    return index;
}

static void multi_submit_piece(struct multi_fork *fork, struct multi_piece *piece,
                               struct multi_read *read)
{
    const struct shard_call *whole = fork->whole;
    multi_read_init_call(&piece->call, 0, whole->query, read);
    piece->fork = fork;
    piece->call.fresh = whole->fresh;
    piece->call.deadline_us = whole->deadline_us;
    piece->call.arena = arena_child(whole->arena, whole->arena->limit_bytes);
    piece->call.done = multi_piece_done;
    piece->call.travel.from_elsewhere = true;
    read->answer_bytes_max = MULTI_ANSWER_BYTES_MAX / fork->count;
    atomic_fetch_add(&fork->open, 1);
    if (runtime_submit(fork->loop->runtime, &piece->call) != STATUS_OK) {
        multi_fork_release(fork);
    }
}

static enum status multi_fork(struct loop *loop, struct shard_call *call)
{
    const struct multi_read *multi = call->multi;
    unsigned loops = loop->runtime->loop_count;
    struct multi_fork *fork = arena_zalloc(call->arena, sizeof *fork);
    struct multi_read *reads = arena_alloc(call->arena, loops * sizeof *reads);
    struct multi_piece *pieces = arena_alloc(call->arena, loops * sizeof *pieces);
    struct multi_part **parts =
        arena_alloc(call->arena, multi->part_count * sizeof(void *));
    unsigned *owners = arena_alloc(call->arena, multi->part_count * sizeof *owners);
    if (fork == NULL || reads == NULL || pieces == NULL || parts == NULL ||
        owners == NULL) {
        return STATUS_TOO_LARGE;
    }
    *fork = (struct multi_fork){
        .whole = call, .loop = loop, .reads = reads, .join.run = multi_join};
    atomic_init(&fork->open, 1);
    for (uint32_t i = 0; i < multi->part_count; i++) {
        owners[i] = multi_loop_of(loop, multi->parts[i]);
    }
    for (unsigned index = 0; index < loops; index++) {
        struct multi_read read = {.step = multi->step, .parts = parts};
        for (uint32_t i = 0; i < multi->part_count; i++) {
            if (owners[i] == index) {
                parts[read.part_count++] = multi->parts[i];
            }
        }
        if (read.part_count > 0) {
            reads[fork->count++] = read;
            parts += read.part_count;
        }
    }
    for (size_t i = 0; i < fork->count; i++) {
        multi_submit_piece(fork, &pieces[i], &reads[i]);
    }
    multi_fork_release(fork);
    return STATUS_OK;
}

static bool multi_spans_loops(const struct loop *loop, const struct multi_read *multi)
{
    for (uint32_t i = 0; loop->runtime->loop_count > 1 && i < multi->part_count; i++) {
        if (multi_loop_of(loop, multi->parts[i]) != loop->index) {
            return true;
        }
    }
    return false;
}

/* --- Shards of this loop --------------------------------------------------------------- */

/* A shard with one replica needs no read index, and is wherever it last answered. */
static void multi_route_unreplicated(const struct loop *loop,
                                     const struct multi_read *multi)
{
    for (uint32_t i = 0; i < multi->part_count; i++) {
        struct multi_part *part = multi->parts[i];
        const struct runtime_place *place = runtime_find(loop->runtime, part->shard_id);
        if (place != NULL && !place->follower_reads) {
            part->node_id = host_replica(loop->host, part->shard_id) != NULL
                                ? loop->node_id
                                : place->leader_node_id;
        }
    }
}

void loop_take_multi(struct loop *loop, struct moment now, struct shard_call *call)
{
    struct multi_read *multi = call->multi;
    if (loop_travel_sends(loop, call)) {
        metric_add(METRIC_CALLS_FORWARDED, 1);
        return;
    }
    if (multi_spans_loops(loop, multi)) {
        if (multi_fork(loop, call) != STATUS_OK) {
            call->status = STATUS_TOO_LARGE;
            loop_end_call(loop, call);
        }
        return;
    }
    if (multi->answer_bytes_max == 0) {
        multi->answer_bytes_max = MULTI_ANSWER_BYTES_MAX;
    }
    if (multi->step == MULTI_READ) {
        list_append(&loop->multi_waiting, &call->link);
        return;
    }
    multi_route_unreplicated(loop, multi);
    call->status = STATUS_OK;
    if (host_multi_route(loop->host, now, call)) { /* else it has asked for its rounds */
        loop_end_call(loop, call);
    } else {
        list_append(&loop->multi_waiting, &call->link);
    }
}

bool loop_advance_multi(struct loop *loop, struct moment now)
{
    bool applied = false;
    for (struct list *link = loop->multi_waiting.next, *next;
         link != &loop->multi_waiting; link = next) {
        struct shard_call *call = multi_call(link);
        next = link->next;
        if (call->multi->step == MULTI_ROUTE && host_multi_route(loop->host, now, call)) {
            list_remove(link);
            loop_end_call(loop, call);
        } else if (call->multi->step == MULTI_READ &&
                   host_multi_catch_up(loop->host, now, call, &applied)) {
            list_remove(link);
            list_append(&loop->multi_ready, link);
            loop->multi_ready_count++;
        }
    }
    return applied;
}

uint64_t loop_multi_due_us(const struct loop *loop)
{
    uint64_t due_us = UINT64_MAX;
    for (const struct list *link = loop->multi_waiting.next; link != &loop->multi_waiting;
         link = link->next) {
        uint64_t call_us = multi_call(link)->multi->due_us;
        due_us = call_us < due_us ? call_us : due_us;
    }
    return due_us;
}

bool loop_serve_multi(struct loop *loop, struct moment now)
{
    if (list_empty(&loop->multi_ready)) {
        return false;
    }
    struct shard_call *call = multi_call(loop->multi_ready.next);
    if (!host_multi_serve(loop->host, now, call)) {
        return true;
    }
    list_remove(&call->link);
    loop->multi_ready_count--;
    if (!search_pool_finish_multi(loop->search_pool, loop->host, loop, call,
                                  loop->multi_ready_count)) {
        loop_end_call(loop, call);
    }
    return true;
}
