/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/call_route.h"

/* May another attempt end otherwise? */
static bool route_again(const struct shard_call *call)
{
    switch ((int)call->status) {
    case STATUS_NOT_LEADER:
    case STATUS_UNREACHABLE: /* the way there broke */
    case STATUS_DRAINING:    /* that node is stopping, and leads no more in a moment */
        return true;
    case STATUS_OUTCOME_UNKNOWN:
        /* Its leader lost its place with the entries in its log, or the way there broke
         * behind it. */
        return true;
    case STATUS_EPOCH_CHANGED:
        return call->travel.sent_to != 0; /* no replica there (any more) */
    case STATUS_SHARD_MOVING:
        /* Frozen for a split: it thaws, or this node learns of its children. A backup holds
         * other shards paused, and does not wait. */
        return call->kind == SHARD_CALL_PROPOSE ||
               (call->kind == SHARD_CALL_READ &&
                !replica_query_has_flag(call->query, QUERY_FAILS_IN_SPLIT));
    case STATUS_DISK_FULL:
        /* Its leader, if it is not alone, is about to let another one lead. */
        return call->leader_node_id != 0 &&
               call->travel.attempts < CALL_ATTEMPTS_DISK_FULL;
    default:
        return false;
    }
}

/* Does the status say for sure that nothing was appended elsewhere? */
static bool route_refused(enum status status)
{
    return status == STATUS_NOT_LEADER || status == STATUS_DRAINING ||
           status == STATUS_EPOCH_CHANGED || status == STATUS_DISK_FULL ||
           status == STATUS_SHARD_MOVING;
}

static bool route_has_time(const struct shard_call *call, uint64_t now_us)
{
    return call->deadline_us == 0 ? call->travel.attempts < CALL_ATTEMPTS_WITHOUT_DEADLINE
                                  : now_us + CALL_MARGIN_US < call->deadline_us;
}

static uint64_t route_pause_us(const struct shard_call *call)
{
    uint64_t pause_us = CALL_PAUSE_FIRST_US;
    for (uint32_t i = 1; i < call->travel.attempts && pause_us < CALL_PAUSE_MAX_US; i++) {
        pause_us *= 2;
    }
    return pause_us < CALL_PAUSE_MAX_US ? pause_us : CALL_PAUSE_MAX_US;
}

/* Would a pause until then leave no time to tell how it ended? */
static bool route_pause_is_last(const struct shard_call *call, uint64_t now_us,
                                uint64_t at_us)
{
    uint64_t answer_us = (call->deadline_us - now_us) / CALL_ANSWER_SHARE;
    answer_us = answer_us < CALL_ANSWER_US ? answer_us : CALL_ANSWER_US;
    return call->deadline_us != 0 && at_us + answer_us >= call->deadline_us;
}

void call_route_end(struct shard_call *call)
{
    if (call->kind == SHARD_CALL_PROPOSE && call->travel.perhaps_done &&
        call->status != STATUS_OK) {
        call->status = STATUS_OUTCOME_UNKNOWN;
        call->appended_count = call->command_count;
    }
}

void call_route_unread(struct shard_call *call, enum status status)
{
    call->status = status;
    if (call->kind == SHARD_CALL_PROPOSE) {
        call->status = STATUS_OUTCOME_UNKNOWN;
        call->appended_count = call->command_count;
    }
}

static struct call_step route_give_up(struct shard_call *call)
{
    if (call->status == STATUS_NOT_LEADER || call->status == STATUS_UNREACHABLE) {
        call->status = STATUS_QUORUM_LOST;
    }
    call_route_end(call);
    return (struct call_step){.next = CALL_NEXT_DONE};
}

struct call_step call_route_next(struct shard_call *call, uint64_t node_id,
                                 uint64_t now_us)
{
    struct call_travel *travel = &call->travel;
    bool here = travel->sent_to == 0;
    if (travel->from_elsewhere || call->at_node != 0 || !route_again(call)) {
        return (struct call_step){.next = CALL_NEXT_DONE};
    }
    if (!here ||
        call->status != STATUS_NOT_LEADER) { /* else the host has chosen a replica */
        travel->read_index = (struct read_index){0};
    }
    if (call->status == STATUS_DRAINING && here) {
        return (struct call_step){.next = CALL_NEXT_DONE};
    }
    travel->perhaps_done = travel->perhaps_done || call->appended_count > 0 ||
                           (!here && !route_refused(call->status));
    /* A hint from elsewhere is good as well, unless it says what was just tried. */
    uint64_t leader = call->leader_node_id;
    bool hinted = call->status == STATUS_NOT_LEADER && leader != 0 && leader != node_id &&
                  leader != travel->sent_to;
    if (!route_has_time(call, now_us)) {
        bool unanswered = !here && call->status == STATUS_UNREACHABLE;
        if ((hinted && travel->attempts < CALL_HOPS_TO_LEADER) ||
            (unanswered && travel->attempts <= CALL_HOPS_TO_LEADER)) {
            call->status = STATUS_OUTCOME_UNKNOWN; /* only the deadline is at fault */
        }
        return route_give_up(call);
    }
    travel->attempts++;
    if (hinted) {
        return (struct call_step){.next = CALL_NEXT_FORWARD, .node_id = leader};
    }
    uint64_t at_us = now_us + route_pause_us(call);
    if (route_pause_is_last(call, now_us, at_us) ||
        (travel->in_outage && travel->attempts >= CALL_ATTEMPTS_IN_OUTAGE)) {
        return route_give_up(call);
    }
    return (struct call_step){.next = CALL_NEXT_PAUSE, .at_us = at_us};
}

void call_silence_note(struct call_silence *silence, uint64_t node_id, bool answered,
                       uint64_t now_us)
{
    if (!answered) {
        *silence = (struct call_silence){node_id, now_us + CALL_SILENCE_US};
    } else if (silence->node_id == node_id) {
        silence->node_id = 0;
    }
}

bool call_silence_skips(struct call_silence *silence, uint64_t node_id, uint64_t now_us)
{
    if (node_id != silence->node_id || now_us < silence->until_us) {
        return node_id == silence->node_id;
    }
    silence->until_us = now_us + CALL_SILENCE_US;
    return false;
}

void call_outage_note(struct call_outage *outage, enum status status, uint64_t begin_us,
                      uint64_t now_us, uint64_t elections_us)
{
    if (status == STATUS_QUORUM_LOST || status == STATUS_OUTCOME_UNKNOWN) {
        outage->since_us = outage->since_us != 0 ? outage->since_us : begin_us;
        outage->known = now_us - outage->since_us >= elections_us;
        outage->silent |= status == STATUS_OUTCOME_UNKNOWN;
    } else {
        *outage = (struct call_outage){0};
    }
}
