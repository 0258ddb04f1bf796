/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_cut.h"

#include "shard/base/wire.h"
#include "shard/replica/replica_private.h"

struct cut_request {
    enum cut_step step;
    uint64_t id;
};

static void cut_request_wire(struct wire *wire, struct cut_request *request)
{
    WIRE_BYTE(wire, request->step);
    wire_fixed(wire, &request->id);
    wire_require(wire, request->step >= CUT_PROBE && request->step <= CUT_ABORT &&
                           request->id != 0);
}

static void cut_position_wire(struct wire *wire, struct cut_position *position)
{
    wire_u64(wire, &position->index);
    wire_u64(wire, &position->term);
    wire_i64(wire, &position->log_time_ms);
    wire_u32(wire, &position->feature_level);
}

struct replica_query replica_cut_query(enum cut_step step, uint64_t cut_id,
                                       struct arena *arena)
{
    struct buffer bytes = {0};
    cut_request_wire(WIRE_WRITER(&bytes), &(struct cut_request){step, cut_id});
    const struct slice request = arena_slice(arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return (struct replica_query){
        .kind = REPLICA_QUERY_MESSAGE,
        .message = {.method = REPLICA_METHOD_CUT, .request = request}};
}

enum status replica_cut_response(struct slice response, struct cut_position *out_position)
{
    struct wire *wire = WIRE_READER(response, NULL);
    cut_position_wire(wire, out_position);
    return wire_finish(wire);
}

void replica_cut_reached(struct replica *replica)
{
    replica->cut.position =
        (struct cut_position){.index = replica->applied_index,
                              .term = replica->applied_term,
                              .log_time_ms = replica->applied_log_ms,
                              .feature_level = replica->feature_level};
}

void replica_cut_tick(struct replica *replica, struct moment now)
{
    struct replica_cut *cut = &replica->cut;
    if (cut->id != 0 &&
        (replica->role != RAFT_LEADER || replica->term != cut->term ||
         (cut->paused_until_us != 0 && now.monotonic_us >= cut->paused_until_us))) {
        *cut = (struct replica_cut){0};
    }
}

static enum status cut_pause(struct replica *replica, struct moment now, uint64_t id)
{
    struct raft_status core;
    if (replica->cut.id == id) {
        return STATUS_OK;
    }
    if (replica->cut.paused_until_us != 0) {
        return STATUS_ALREADY_EXISTS;
    }
    replica_core_status(replica, &core);
    replica->cut =
        (struct replica_cut){.id = id,
                             .term = replica->term,
                             .index = core.last_index,
                             .paused_until_us = now.monotonic_us + BACKUP_PAUSE_MAX_US};
    if (core.last_index == replica->applied_index) {
        replica_cut_reached(replica);
    }
    return STATUS_OK;
}

static enum status cut_take_step(struct replica *replica, struct moment now,
                                 const struct cut_request *request)
{
    if (request->step == CUT_PROBE) {
        /* The other shards would pause in vain if this one froze before its pause. */
        return replica->freeze.wanted != 0 || replica_freeze_blocks(replica)
                   ? STATUS_SHARD_MOVING
                   : STATUS_OK;
    }
    if (request->step == CUT_PAUSE) {
        return cut_pause(replica, now, request->id);
    }
    if (replica->cut.id != request->id) {
        return STATUS_SHARD_MOVING;
    }
    if (request->step == CUT_ABORT) {
        replica->cut = (struct replica_cut){0};
    }
    replica->cut.paused_until_us = 0;
    return STATUS_OK;
}

enum status replica_cut_serve(struct replica *replica, struct moment now,
                              const struct replica_read *read)
{
    struct wire *wire = WIRE_READER(read->query->message.request, NULL);
    struct cut_request request = {0};
    struct buffer bytes = {0};
    cut_request_wire(wire, &request);
    TRY(wire_finish(wire) == STATUS_OK ? STATUS_OK : STATUS_INVALID);
    replica_cut_tick(replica, now);
    TRY(cut_take_step(replica, now, &request));
    cut_position_wire(WIRE_WRITER(&bytes), &replica->cut.position);
    read->answer->response = arena_slice(read->arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return read->answer->response.size > 0 ? STATUS_OK : STATUS_TOO_LARGE;
}
