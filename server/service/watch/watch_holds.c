/* SPDX-License-Identifier: Apache-2.0 */
/* A watch of holds: what is asked of their homes, and what the watcher is told. */
#include <stdlib.h>

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/handler.h"
#include "server/service/convert/check.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/watch/watch_private.h"

enum {
    WATCH_HOLDS_MAX = 1000,
    WATCH_PAGE_HOLDS = 200,
    WATCH_TOKEN_OF_HOLDS = 0x686f6c64,
};

/* --- Asking ---------------------------------------------------------------------------- */

static void holds_ask(struct watch_part *part)
{
    watch_ledger_query(part,
                       (struct inventory_query){.kind = part->phase == WATCH_SNAPSHOT
                                                            ? INVENTORY_QUERY_HOLD_OPEN
                                                            : INVENTORY_QUERY_HOLD_FEED,
                                                .hold_ids = part->hold_ids,
                                                .hold_id_count = part->hold_id_count,
                                                .owner = part->watch->owner,
                                                .page_size = WATCH_PAGE_HOLDS});
}

/* --- Messages -------------------------------------------------------------------------- */

static enum status holds_send_snapshot(struct watch *watch, struct watch_part *part)
{
    const struct inventory_answer *answer = &part->request.answer.inventory;
    struct reply reply = {.arena = &part->arena};
    Souk__V1__WatchHoldsResponse message = SOUK__V1__WATCH_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldSnapshot snapshot = SOUK__V1__HOLD_SNAPSHOT__INIT;
    REPLY_ROOM(&reply, snapshot.holds, answer->hold_count);
    for (uint32_t i = 0; i < answer->hold_count && !reply.failed; i++) {
        if (warehouse_sees_hold(watch_warehouse(watch), &answer->holds[i])) {
            snapshot.holds[snapshot.n_holds++] =
                warehouse_reply_hold(watch_warehouse(watch), &reply, &answer->holds[i]);
        }
    }
    if (snapshot.n_holds == 0 && !reply.failed) {
        return STATUS_OK;
    }
    snapshot.stamp = reply_stamp(&reply, &part->request.call.stamp);
    message.message_case = SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_SNAPSHOT;
    message.snapshot = &snapshot;
    return watch_send(watch, &message.base, &message.resume_token, &reply);
}

static Souk__V1__HoldChange *holds_change(const struct watch *watch, struct reply *reply,
                                          const struct inventory_hold_event *event)
{
    REPLY_BEGIN(reply, change, HoldChange, hold_change);
    change->kind = (Souk__V1__HoldChangeKind)event->kind;
    change->hold = warehouse_reply_hold(watch_warehouse(watch), reply, &event->hold);
    change->log_time = reply_time(reply, event->log_ms);
    change->shard_id = event->position.shard_id;
    change->log_index = event->position.index;
    change->log_sub = event->position.sub;
    return change;
}

static enum status holds_send_changes(struct watch *watch, struct watch_part *part)
{
    const struct inventory_answer *answer = &part->request.answer.inventory;
    struct reply reply = {.arena = &part->arena};
    Souk__V1__WatchHoldsResponse message = SOUK__V1__WATCH_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldChanges changes = SOUK__V1__HOLD_CHANGES__INIT;
    REPLY_ROOM(&reply, changes.changes, answer->hold_event_count);
    for (uint32_t i = 0; i < answer->hold_event_count && !reply.failed; i++) {
        if (warehouse_sees_hold(watch_warehouse(watch), &answer->hold_events[i].hold)) {
            changes.changes[changes.n_changes++] =
                holds_change(watch, &reply, &answer->hold_events[i]);
        }
    }
    if (changes.n_changes == 0 && !reply.failed) {
        return STATUS_OK;
    }
    message.message_case = SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_CHANGES;
    message.changes = &changes;
    return watch_send(watch, &message.base, &message.resume_token, &reply);
}

static enum status holds_send_heartbeat(struct watch *watch)
{
    Souk__V1__WatchHoldsResponse message = SOUK__V1__WATCH_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldHeartbeat heartbeat = SOUK__V1__HOLD_HEARTBEAT__INIT;
    message.message_case = SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_HEARTBEAT;
    message.heartbeat = &heartbeat;
    return watch_send(watch, &message.base, &message.resume_token, NULL);
}

static enum status holds_send_complete(struct watch *watch)
{
    Souk__V1__WatchHoldsResponse message = SOUK__V1__WATCH_HOLDS_RESPONSE__INIT;
    Souk__V1__HoldSnapshot snapshot = SOUK__V1__HOLD_SNAPSHOT__INIT;
    snapshot.complete = true;
    message.message_case = SOUK__V1__WATCH_HOLDS_RESPONSE__MESSAGE_SNAPSHOT;
    message.snapshot = &snapshot;
    return watch_send(watch, &message.base, &message.resume_token, NULL);
}

/* --- Opening --------------------------------------------------------------------------- */

static int holds_by_id(const void *a, const void *b)
{
    const struct inventory_hold_id *x = a, *y = b;
    if (x->anchor != y->anchor) {
        return x->anchor < y->anchor ? -1 : 1;
    }
    return (x->unique > y->unique) - (x->unique < y->unique);
}

/* Ascending by anchor, so that those of a shard stand together. */
static enum status holds_take_ids(const Souk__V1__WatchHoldsRequest *request,
                                  struct arena *arena, struct inventory_hold_id **out_ids,
                                  struct problem *problem)
{
    TRY(check_count("hold_ids", request->n_hold_ids, 0, WATCH_HOLDS_MAX, problem));
    struct inventory_hold_id *ids =
        arena_alloc(arena, (request->n_hold_ids + 1) * sizeof *ids);
    TRY(check_allocated("hold_ids", ids, problem));
    for (size_t i = 0; i < request->n_hold_ids; i++) {
        const struct check_place place = {"hold_ids", i, ""};
        struct slice id;
        TRY(check_id_at(place, request->hold_ids[i], &id, problem));
        REJECT_IF(inventory_hold_id_parse(id, &ids[i]) != STATUS_OK,
                  FIELD_PATH("hold_ids[%zu]", i),
                  "no hold has such an id; use one that CreateHold gave");
    }
    qsort(ids, request->n_hold_ids, sizeof *ids, holds_by_id);
    *out_ids = ids;
    return STATUS_OK;
}

/* A part for each shard that is home to one of the holds; for all when none is named. */
static void holds_make_parts(struct watch *watch, struct inventory_hold_id *ids,
                             size_t count)
{
    const struct shard_map *map = watch->service->map;
    size_t next = 0;
    for (unsigned s = 0; s < shard_map_count(map, SHARD_MAP_SKU); s++) {
        size_t first = next;
        while (next < count &&
               shard_map_find(map, SHARD_MAP_SKU, ids[next].anchor) == s) {
            next++;
        }
        if (count == 0 || next > first) {
            struct watch_part *part = watch_ledger_add(watch, s);
            part->hold_ids = ids + first;
            part->hold_id_count = (uint32_t)(next - first);
        }
    }
}

static enum status holds_take_request(struct watch *watch,
                                      const Souk__V1__WatchHoldsRequest *request,
                                      struct problem *problem)
{
    struct arena *arena = rpc_call_arena(rpc_stream_call(watch->stream));
    struct inventory_hold_id *ids = NULL;
    TRY(holds_take_ids(request, arena, &ids, problem));
    TRY(check_text("owner", request->owner, INVENTORY_ID_BYTES_MAX, &watch->owner,
                   problem));
    watch->changes_only = request->changes_only;
    holds_make_parts(watch, ids, request->n_hold_ids);
    return watch_ledger_resume(watch, request->resume_token, problem);
}

static void watch_holds_open(struct rpc_stream *stream,
                             const Souk__V1__WatchHoldsRequest *request, void *context)
{
    static const struct watch_kind kind = {
        .token_salt = WATCH_TOKEN_OF_HOLDS,
        .ask = holds_ask,
        .read = watch_ledger_read,
        .send_snapshot = holds_send_snapshot,
        .snapshot_over = watch_ledger_list_over,
        .send_changes = holds_send_changes,
        .send_complete = holds_send_complete,
        .send_heartbeat = holds_send_heartbeat,
    };
    struct watch *watch = watch_new(&kind, context, stream);
    struct problem problem;
    watch_start(watch, holds_take_request(watch, request, &problem), &problem);
}

RPC_STREAM(hold, watch_holds) = {.open = watch_holds_open, .events = WATCH_RUN_EVENTS};
