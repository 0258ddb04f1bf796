/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/replica_backlog.h"

#include "shard/base/assert.h"
#include "shard/base/metric.h"
#include "shard/inventory/admission.h"
#include "shard/replica/command.h"
#include "shard/replica/replica_private.h"

enum {
    BACKLOG_WIDE_BYTES = 512 << 10,
    /* Of forward_timeout_ms. */
    BACKLOG_REFUSE_PERCENT = 50,
    BACKLOG_FINISH_PERCENT = 70,
};

static uint64_t backlog_timeout_us(const struct settings *settings, uint64_t percent)
{
    return (uint64_t)settings->forward_timeout_ms * 1000 * percent / 100;
}

uint64_t replica_backlog_wait_us(const struct settings *settings)
{
    return backlog_timeout_us(settings, BACKLOG_REFUSE_PERCENT);
}

void replica_narrow_feeds(struct replica *replica, size_t window_bytes)
{
    replica->backlog.narrow_bytes = window_bytes;
}

bool replica_has_feeds(const struct replica *replica)
{
    return replica->backlog.used_bytes > 0 || !list_empty(&replica->backlog.proposals);
}

bool replica_take_checkout(struct replica *replica)
{
    const bool applied = replica->machine->applied_checkout;
    replica->machine->applied_checkout = false;
    return applied;
}

/* A single write, such as a till's, is no feed. */
static bool proposal_is_feed(enum replica_kind kind,
                             const struct replica_proposal *proposal)
{
    struct command_peek peek;
    if (kind == REPLICA_DIRECTORY ||
        command_peek(proposal->commands[0], &peek) != STATUS_OK) {
        return false;
    }
    if (kind == REPLICA_CUSTOMER) {
        return peek.is_import || peek.kind == CUSTOMER_RECORD;
    }
    return peek.is_import || peek.kind == INVENTORY_SOURCE_UPDATE ||
           (proposal->command_count > 1 && peek.has_request &&
            inventory_command_priority(peek.kind) < PRIORITY_HOLD);
}

bool replica_backlog_add(struct replica *replica, struct replica_proposal *proposal)
{
    const bool is_feed = proposal_is_feed(replica_kind(replica), proposal);
    if (is_feed) {
        list_append(&replica->backlog.proposals, &proposal->link);
    }
    return is_feed;
}

/* An import's row has an identity that is larger than a stock update, and costs little. */
static size_t command_weight(struct slice command)
{
    struct command_peek peek;
    return command.size -
           (command_peek(command, &peek) == STATUS_OK ? peek.identity.size : 0);
}

/* Passes on the commands that fit into `room_bytes`, and at least one. */
static void backlog_release(struct replica *replica, struct replica_proposal *proposal,
                            size_t room_bytes)
{
    struct replica_backlog *backlog = &replica->backlog;
    size_t end = proposal->decided_count;
    ASSERT(!backlog->in_pieces && proposal->window_bytes == 0 &&
           proposal->appended_count == end);
    for (; end < proposal->command_count; end++) {
        const size_t bytes = command_weight(proposal->commands[end]);
        if (proposal->window_bytes > 0 && proposal->window_bytes + bytes > room_bytes) {
            break;
        }
        proposal->window_bytes += bytes;
    }
    proposal->withheld_count = proposal->command_count - end;
    proposal->command_count = end;
    backlog->in_pieces = proposal->withheld_count > 0;
    backlog->used_bytes += proposal->window_bytes;
    list_remove(&proposal->link);
    replica_enqueue(replica, proposal);
}

static bool backlog_waited(const struct replica *replica,
                           const struct replica_proposal *proposal, struct moment now,
                           uint64_t percent)
{
    return now.monotonic_us >=
           proposal->arrived_us + backlog_timeout_us(replica->options.settings, percent);
}

static void backlog_refuse(struct replica *replica, struct replica_proposal *proposal,
                           enum status status)
{
    list_remove(&proposal->link);
    proposal->status = status;
    list_append(&replica->done_proposals, &proposal->link);
    metric_add(METRIC_PROPOSALS_OVERLOADED, status == STATUS_OVERLOADED);
}

void replica_backlog_advance(struct replica *replica, struct moment now)
{
    struct replica_backlog *backlog = &replica->backlog;
    const size_t window =
        backlog->narrow_bytes != 0 ? backlog->narrow_bytes : BACKLOG_WIDE_BYTES;
    const bool freezes = replica->freeze.wanted != 0;
    while (!list_empty(&backlog->proposals)) {
        struct replica_proposal *first = replica_proposal_of(backlog->proposals.next);
        const bool begun = first->decided_count > 0;
        if (freezes && !begun) {
            backlog_refuse(replica, first, STATUS_SHARD_MOVING);
        } else if (begun || (!backlog->in_pieces && backlog->used_bytes <= window / 2)) {
            const bool whole =
                backlog->narrow_bytes == 0 || freezes ||
                backlog_waited(replica, first, now, BACKLOG_FINISH_PERCENT);
            backlog_release(replica, first,
                            whole ? SIZE_MAX
                                  : window - (begun ? 0 : backlog->used_bytes));
        } else if (!replica->only &&
                   backlog_waited(replica, first, now, BACKLOG_REFUSE_PERCENT)) {
            backlog_refuse(replica, first, STATUS_OVERLOADED);
        } else {
            return;
        }
    }
}

bool replica_backlog_resume(struct replica *replica, struct replica_proposal *proposal)
{
    struct replica_backlog *backlog = &replica->backlog;
    const bool resumes = proposal->withheld_count > 0 &&
                         proposal->decided_count == proposal->command_count;
    ASSERT(backlog->used_bytes >= proposal->window_bytes);
    backlog->used_bytes -= proposal->window_bytes;
    backlog->in_pieces = backlog->in_pieces && proposal->withheld_count == 0;
    proposal->command_count += proposal->withheld_count;
    proposal->window_bytes = proposal->withheld_count = 0;
    if (resumes) {
        list_append(backlog->proposals.next, &proposal->link); /* before the first */
    }
    return resumes;
}

void replica_backlog_drain(struct replica *replica)
{
    while (!list_empty(&replica->backlog.proposals)) {
        backlog_release(replica, replica_proposal_of(replica->backlog.proposals.next),
                        SIZE_MAX);
    }
}
