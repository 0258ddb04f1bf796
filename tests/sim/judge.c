/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/judge.h"

#include <stdio.h>
#include <string.h>

#include "shard/raft/entry.h"
#include "shard/storage/log_record.h"
#include "shard/storage/meta_row.h"
#include "tests/sim/check/history_file.h"
#include "tests/sim/nemesis.h"

enum {
    SIM_EXPIRY_SLACK_MS = 3000,
    JUDGE_REREAD = 64, /* entries of a log told once more at a start */
};

_Static_assert((int)SIM_NOWHERE == (int)HISTORY_NOWHERE, "locations pass unchanged");

static enum history_op judge_op(enum sim_operation_kind kind)
{
    static const enum history_op ops[SIM_OPERATION_KINDS] = {
        [SIM_LOCATION] = HISTORY_OP_OTHER,
        [SIM_SKU] = HISTORY_OP_OTHER,
        [SIM_ADJUST] = HISTORY_OP_ADJUST,
        [SIM_SET] = HISTORY_OP_SET,
        [SIM_MOVE] = HISTORY_OP_MOVE,
        [SIM_ALLOT] = HISTORY_OP_ALLOT,
        [SIM_HOLD_CREATE] = HISTORY_OP_HOLD_CREATE,
        [SIM_HOLD_EXTEND] = HISTORY_OP_HOLD_EXTEND,
        [SIM_HOLD_COMMIT] = HISTORY_OP_HOLD_COMMIT,
        [SIM_HOLD_RELEASE] = HISTORY_OP_HOLD_RELEASE,
        [SIM_HOLD_FULFIL] = HISTORY_OP_HOLD_FULFIL,
        [SIM_HOLD_CANCEL] = HISTORY_OP_HOLD_CANCEL,
        [SIM_COUNT_START] = HISTORY_OP_COUNT_START,
        [SIM_COUNT_SUBMIT] = HISTORY_OP_COUNT_SUBMIT,
        [SIM_COUNT_CLOSE] = HISTORY_OP_COUNT_CLOSE,
        [SIM_CATALOG_WRITE] = HISTORY_OP_ITEM_WRITE,
        [SIM_CATALOG_DELETE] = HISTORY_OP_ITEM_DELETE,
        [SIM_CATALOG_READ] = HISTORY_OP_ITEM_READ,
        [SIM_EVENT] = HISTORY_OP_OTHER,
        [SIM_LEVEL] = HISTORY_OP_READ_LEVEL,
        [SIM_HOLD] = HISTORY_OP_READ_HOLD,
        [SIM_RECOMMEND] = HISTORY_OP_RECOMMEND,
        [SIM_LEDGER] = HISTORY_OP_OTHER,
        [SIM_MULTI_CREATE] = HISTORY_OP_MULTI_CREATE,
        [SIM_MULTI_EXTEND] = HISTORY_OP_MULTI_EXTEND,
        [SIM_MULTI_COMMIT] = HISTORY_OP_MULTI_COMMIT,
        [SIM_MULTI_RELEASE] = HISTORY_OP_MULTI_RELEASE,
        [SIM_MULTI_FULFIL] = HISTORY_OP_MULTI_FULFIL,
        [SIM_MULTI_ORDER] = HISTORY_OP_MULTI_ORDER,
        [SIM_MULTI_MERGE] = HISTORY_OP_MULTI_MERGE,
        [SIM_MULTI_CANCEL] = HISTORY_OP_MULTI_CANCEL,
    };
    return ops[kind];
}

void judge_event(struct sim_history *history, struct history_event *event)
{
    event->at_us = history->world->now_us;
    if (history->file != NULL) {
        history_write(history->file, event);
    }
    checker_event(history->checker, event);
    if (checker_violations(history->checker) > 0 && !history->violation.found) {
        judge_finish(history);
    }
}

void judge_begin(struct sim_history *history)
{
    const struct sim_options *options = &history->world->options;
    struct history_event event = {
        .type = HISTORY_WORLD,
        .world = {.seed = options->seed,
                  .nodes = options->nodes,
                  .minutes = options->minutes,
                  .short_memory = history->world->variant.ended_bytes > 0}};
    snprintf(event.world.profile, sizeof event.world.profile, "%s",
             sim_profile_name(options->profile));
    judge_event(history, &event);
}

static void judge_question(const struct sim_operation *operation,
                           struct history_call *call)
{
    bool plain = judge_op(operation->kind) == HISTORY_OP_OTHER;
    *call = (struct history_call){
        .client = operation->client,
        .number = operation->number,
        .op = judge_op(operation->kind),
        .request = plain ? 0 : operation->request,
        .session = operation->session,
        .staleness_us = operation->staleness_us,
        .sku = operation->sku,
        .location = operation->kind == SIM_LEDGER ? 0 : operation->location,
        .to_location = operation->to_location,
        .quantity = operation->quantity,
        .has_expected = operation->has_expected,
        .expected = operation->expected,
        .best_effort = operation->mode == HOLD_MODE_BEST_EFFORT,
        .channel = operation->channel,
        .bucket = operation->kind == SIM_SET && operation->backorder
                      ? HISTORY_BACKORDER_LIMIT
                      : 0,
        .backorder = operation->backorder,
        .split = operation->split,
        .late = operation->retake,
        .count = operation->count,
        .at_submit = operation->at_submit,
        .item = operation->item,
        .alias = operation->alias,
        .value = operation->kind == SIM_CATALOG_WRITE ? operation->request : 0,
        .discard = operation->discard,
        .ttl_ms = operation->ttl_ms,
        .hold = {operation->hold.anchor, operation->hold.unique},
        .donor = {operation->donor.anchor, operation->donor.unique},
    };
    if (operation->kind == SIM_HOLD_CREATE || sim_operation_spans(operation->kind)) {
        call->line_count = operation->line_count;
        for (unsigned i = 0; i < operation->line_count; i++) {
            call->lines[i] =
                (struct history_hold_line){.sku = operation->lines[i].sku,
                                           .location = operation->lines[i].location,
                                           .quantity = operation->lines[i].quantity};
        }
    }
}

/* Whatever expires by then has to count as expired. A lone node has no excuse; members of
 * a group judge by log time alone until a quorum has told its clocks, and that goes at half
 * pace while nobody leads. */
static int64_t judge_past_ms(struct sim_world *world)
{
    int64_t least_ms = INT64_MAX;
    for (unsigned i = 0; i < world->node_count; i++) {
        int64_t wall_ms = node_now(&world->nodes[i]).wall_ms;
        least_ms = wall_ms < least_ms ? wall_ms : least_ms;
    }
    return least_ms - (world->node_count > 1 ? SIM_EXPIRY_SLACK_MS : 0);
}

void judge_invoke(struct sim_history *history, const struct sim_operation *operation)
{
    struct history_event event = {.type = HISTORY_INVOKE};
    judge_question(operation, &event.call);
    if (operation->kind == SIM_HOLD) {
        event.call.past_ms = judge_past_ms(history->world);
    }
    judge_request(history, operation->request, sim_operation_spans(operation->kind));
    judge_event(history, &event);
}

static void judge_answer(const struct sim_result *result, struct history_call *call)
{
    call->status = result->status;
    call->settled = call->op == HISTORY_OP_MULTI_MERGE && result->settled;
    call->replayed = result->replayed;
    call->shard = result->stamp.shard_id;
    /* What became of a request is told by whoever has applied it, however far behind. */
    call->index = history_op_spans(call->op) ? 0 : result->stamp.log_index;
    call->log_ms = result->stamp.log_time_ms;
    call->posted = result->posted;
    call->value = call->op == HISTORY_OP_ITEM_READ ? result->value : call->value;
    call->has_level = result->has_level;
    memcpy(call->buckets, result->buckets, sizeof call->buckets);
    call->has_hold = result->has_hold;
    if (result->has_hold) {
        call->hold = (struct history_hold_id){result->hold.anchor, result->hold.unique};
        call->hold_state = (enum history_hold_state)result->hold_state;
        call->create_ms = result->create_ms;
        call->expire_ms = result->expire_ms;
        call->end_ms = result->end_ms;
    }
    bool places = result->has_hold && history_call_places(call);
    call->line_count = places ? result->line_count : call->line_count;
    for (unsigned i = 0; i < call->line_count; i++) {
        const struct sim_hold_line *line = &result->lines[i];
        if (places) {
            call->lines[i] =
                (struct history_hold_line){line->sku, line->location, line->quantity, 0};
        }
        call->lines[i].granted = line->quantity;
    }
    call->item_count = result->item_count;
    for (unsigned i = 0; i < result->item_count; i++) {
        call->items[i] = (struct history_item){.sku = result->items[i].sku,
                                               .available = result->items[i].available};
    }
}

/* Only a leap of a wall clock is that large. */
static void judge_log_time(struct sim_world *world, const struct replica_stamp *stamp)
{
    int64_t ahead_ms =
        stamp->log_time_ms - SIM_WALL_START_MS - (int64_t)(world->now_us / 1000);
    if (ahead_ms > SIM_LEAP_LEAST_MS / 2) {
        world_violation(world, "log_time", "shard %llu is %lld s ahead of the true time",
                        (unsigned long long)stamp->shard_id, (long long)ahead_ms / 1000);
    }
}

void judge_end(struct sim_history *history, const struct sim_operation *operation,
               const struct sim_result *result)
{
    struct history_event event = {.type = HISTORY_OK};
    judge_question(operation, &event.call);
    if (result != NULL) {
        judge_answer(result, &event.call);
        judge_log_time(history->world, &result->stamp);
    } else {
        event.type = sim_operation_writes(operation->kind) ? HISTORY_INFO : HISTORY_FAIL;
    }
    judge_event(history, &event);
}

void judge_healed(struct sim_history *history)
{
    struct history_event event = {.type = HISTORY_HEALED};
    judge_event(history, &event);
}

/* --- Replicas -------------------------------------------------------------------------- */

static void judge_members(const struct raft_members *members,
                          struct history_replica *replica)
{
    replica->version = members->version;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->member[i].role == RAFT_VOTER) {
            replica->voters[replica->voter_count++] = members->member[i].replica_id;
        }
    }
}

/* What one record of a batch says; INVOKE: nothing that is told. */
static enum history_type judge_record(const struct log_record *record,
                                      struct history_replica *out)
{
    out->index = record->index;
    out->term = record->term;
    if (record->kind == LOG_RECORD_ENTRY) {
        struct raft_members members;
        out->hash = hash64(record->payload, 3);
        if (raft_payload_kind(record->payload) == RAFT_ENTRY_MEMBERS &&
            raft_members_decode(record->payload, &members) == STATUS_OK) {
            judge_members(&members, out);
        }
        return HISTORY_STORED;
    } else if (record->kind == LOG_RECORD_STATE) {
        out->vote = record->vote;
        return HISTORY_HARD;
    }
    return record->kind == LOG_RECORD_RESET ? HISTORY_RESET : HISTORY_INVOKE;
}

/* All members that an entry of a log names, the last one marked. */
static void judge_entry_members(struct sim_history *history,
                                const struct history_replica *replica,
                                struct slice payload)
{
    struct raft_members members;
    if (raft_payload_kind(payload) != RAFT_ENTRY_MEMBERS ||
        raft_members_decode(payload, &members) != STATUS_OK) {
        return;
    }
    for (uint32_t i = 0; i < members.count; i++) {
        struct history_event event = {.type = HISTORY_MEMBER,
                                      .place = {.node = replica->node,
                                                .version = members.version,
                                                .shard = replica->shard,
                                                .replica = replica->replica,
                                                .member = members.member[i].replica_id,
                                                .last = i + 1 == members.count}};
        judge_event(history, &event);
    }
}

static void judge_records(struct sim_history *history, const struct sim_node *node,
                          const struct log_group *group, bool doubt)
{
    struct reader reader;
    struct log_record record;
    reader_init(&reader, buffer_slice(&group->records));
    while (reader_left(&reader) > 0 && log_record_decode(&reader, &record) == STATUS_OK) {
        struct history_event event = {
            .replica = {.node = node->id,
                        .replica = group->replica_id,
                        .shard = home_shard(history->world, group->replica_id)}};
        event.type = judge_record(&record, &event.replica);
        if (doubt && event.type == HISTORY_RESET) {
            event.replica.index = 1; /* all of it */
        }
        bool of_log = event.type == HISTORY_STORED || event.type == HISTORY_RESET;
        if (doubt && of_log) {
            event.type = HISTORY_DOUBT;
            judge_event(history, &event);
        } else if (!doubt && event.type != HISTORY_INVOKE) {
            judge_event(history, &event);
            judge_entry_members(history, &event.replica, record.payload);
        }
    }
}

void judge_stored(struct sim_history *history, const struct sim_node *node,
                  const struct log_batch *batch)
{
    for (size_t i = 0; i < batch->group_count; i++) {
        judge_records(history, node, batch->groups[i], false);
    }
}

struct judge_reread {
    struct sim_history *history;
    struct history_replica replica;
};

static bool judge_visit_entry(void *context, const struct log_entry *entry)
{
    const struct judge_reread *reread = context;
    const struct log_record record = {.kind = LOG_RECORD_ENTRY,
                                      .index = entry->index,
                                      .term = entry->term,
                                      .payload = entry->payload};
    struct history_event event = {.replica = reread->replica};
    event.type = judge_record(&record, &event.replica);
    judge_event(reread->history, &event);
    judge_entry_members(reread->history, &event.replica, entry->payload);
    return true;
}

/* How far the state has come that a replica opens with. */
static struct meta_applied judge_applied(const struct sim_node *node, uint64_t shard_id)
{
    struct meta_applied applied = {0};
    struct buffer key, value;
    buffer_init(&key);
    buffer_init(&value);
    key_append_meta(&key, &(struct key_meta){shard_id, META_APPLIED});
    if (store_get(node->store, NULL, buffer_slice(&key), &value) != STATUS_OK ||
        meta_applied_decode(buffer_slice(&value), &applied) != STATUS_OK) {
        applied = (struct meta_applied){0};
    }
    buffer_close(&key);
    buffer_close(&value);
    return applied;
}

static bool judge_visit_term(void *context, const struct log_entry *entry)
{
    *(uint64_t *)context = entry->term;
    return false;
}

/* The state came from elsewhere, and the log still says what it said before: it ends below
 * the state, or is of another term there. The replica begins it anew, and never uses it. */
static bool judge_log_is_over(const struct sim_node *node, uint64_t replica_id,
                              const struct log_bounds *bounds,
                              const struct meta_applied *applied)
{
    const struct log_read read = {.replica_id = replica_id,
                                  .from_index = applied->index,
                                  .through_index = applied->index,
                                  .max_bytes = SIZE_MAX};
    uint64_t term = applied->term;
    if (applied->index > bounds->last_index) {
        return true;
    }
    if (applied->index >= bounds->first_index && applied->index > 0) {
        (void)!log_store_read(node->log, &read, judge_visit_term, &term);
    }
    return term != applied->term;
}

void judge_opened(struct sim_history *history, const struct sim_node *node,
                  uint64_t replica_id)
{
    struct judge_reread reread = {
        .history = history,
        .replica = {.node = node->id,
                    .replica = replica_id,
                    .shard = home_shard(history->world, replica_id)}};
    struct log_bounds bounds;
    if (log_store_bounds(node->log, replica_id, &bounds) != STATUS_OK) {
        return;
    }
    struct history_event event = {.type = HISTORY_HARD, .replica = reread.replica};
    event.replica.term = bounds.term;
    event.replica.vote = bounds.vote;
    if (bounds.term > 0) {
        judge_event(history, &event);
    }
    const struct meta_applied applied = judge_applied(node, reread.replica.shard);
    if (judge_log_is_over(node, replica_id, &bounds, &applied)) {
        event.type = HISTORY_RESET;
        event.replica.index = applied.index;
        event.replica.term = applied.term;
        judge_event(history, &event);
        return;
    }
    uint64_t behind =
        bounds.last_index > JUDGE_REREAD ? bounds.last_index - JUDGE_REREAD : (uint64_t)0;
    const struct log_read read = {
        .replica_id = replica_id,
        .from_index = behind < bounds.first_index ? bounds.first_index : behind,
        .through_index = bounds.last_index,
        .max_bytes = SIZE_MAX};
    if (bounds.last_index >= bounds.first_index) {
        (void)!log_store_read(node->log, &read, judge_visit_entry, &reread);
    }
}

void judge_doubt(struct sim_history *history, const struct sim_node *node,
                 const struct log_batch *batch)
{
    for (size_t i = 0; i < batch->group_count; i++) {
        judge_records(history, node, batch->groups[i], true);
    }
}

static uint64_t judge_members_hash(const struct raft_members *members)
{
    struct buffer bytes;
    buffer_init(&bytes);
    raft_members_encode(members, &bytes);
    uint64_t hash = hash64(buffer_slice(&bytes), 5);
    buffer_close(&bytes);
    return hash;
}

void judge_progress(struct sim_history *history, const struct sim_node *node)
{
    for (size_t i = 0; node->up && i < host_replica_count(node->host); i++) {
        struct replica_status status;
        replica_status(host_replica_at(node->host, i), &status);
        struct history_event event = {.type = HISTORY_APPLIED,
                                      .replica = {.node = node->id,
                                                  .replica = status.replica_id,
                                                  .shard = status.shard_id,
                                                  .index = status.applied_index}};
        if (status.installing) {
            continue; /* the log is still that of before */
        }
        judge_event(history, &event);
        if (status.members.count == 0) {
            continue; /* it joins, and was told by nobody so far */
        }
        event.type = HISTORY_MEMBERS;
        event.replica.last_index = status.last_index;
        event.replica.version = status.members.version;
        event.replica.hash = judge_members_hash(&status.members);
        judge_event(history, &event);
    }
}

void judge_vote(struct sim_history *history, const struct sim_node *node,
                const struct raft_message *message)
{
    struct history_event event = {.type = HISTORY_VOTE,
                                  .replica = {.node = node->id,
                                              .replica = message->from,
                                              .shard = message->group_id,
                                              .term = message->term,
                                              .vote = message->to}};
    judge_event(history, &event);
}

void judge_leader(struct sim_history *history, const struct sim_node *node,
                  const struct replica_status *status)
{
    struct history_event event = {.type = HISTORY_LEADER,
                                  .replica = {.node = node->id,
                                              .replica = status->replica_id,
                                              .shard = status->shard_id,
                                              .term = status->term,
                                              .last_index = status->last_index}};
    judge_members(&status->members, &event.replica);
    judge_event(history, &event);
}

void judge_commit(struct sim_history *history, const struct sim_node *node,
                  const struct replica_status *status)
{
    struct history_event event = {.type = HISTORY_COMMIT,
                                  .replica = {.node = node->id,
                                              .replica = status->replica_id,
                                              .shard = status->shard_id,
                                              .index = status->commit_index,
                                              .term = status->term}};
    judge_members(&status->members, &event.replica);
    judge_event(history, &event);
}

/* Tells the same of every replica of a node. */
static void judge_node(struct sim_history *history, const struct sim_node *node,
                       enum history_type type)
{
    const struct sim_world *world = history->world;
    for (unsigned i = 0; i < world->shard_count; i++) {
        const struct sim_seat *seat = &node->seats[i];
        struct history_event event = {.type = type,
                                      .replica = {.node = node->id,
                                                  .replica = seat->replica_id,
                                                  .shard = world->shards[i].shard_id}};
        if (seat->runs) {
            judge_event(history, &event);
        }
    }
}

void judge_crash(struct sim_history *history, const struct sim_node *node)
{
    judge_node(history, node, HISTORY_CRASH);
}

void judge_broken(struct sim_history *history, const struct sim_node *node)
{
    judge_node(history, node, HISTORY_BROKEN);
}

/* Of the whole state, in one to four parts as `souk shard verify` takes them. */
static uint64_t judge_digest(const struct replica *replica, uint64_t index)
{
    uint64_t sum = 0;
    for (struct digest_part part = {.bits = (uint32_t)(index % 3)};
         part.index >> part.bits == 0; part.index++) {
        sum += replica_digest_part(replica, part);
    }
    return sum;
}

void judge_state(struct sim_history *history, const struct sim_node *node,
                 const struct replica *replica, const struct replica_status *status)
{
    /* It may have stopped in the middle of an entry. node_failed judges whether it had a reason. */
    if (replica_failed(replica) != STATUS_OK) {
        return;
    }
    struct history_event event = {
        .type = HISTORY_DIGEST,
        .replica = {.node = node->id,
                    .replica = status->replica_id,
                    .shard = status->shard_id,
                    .index = status->applied_index,
                    .hash = judge_digest(replica, status->applied_index)}};
    judge_event(history, &event);
}

void judge_states(struct sim_history *history, const struct sim_node *node)
{
    for (size_t i = 0; node->up && i < host_replica_count(node->host); i++) {
        struct replica_status status;
        const struct replica *replica = host_replica_at(node->host, i);
        replica_status(replica, &status);
        judge_state(history, node, replica, &status);
    }
}

/* What is new in it, then all of it. */
void judge_directory(struct sim_history *history, const struct sim_node *node,
                     const struct directory *directory)
{
    struct history_event event = {
        .type = HISTORY_PLACED,
        .place = {.node = node->id, .version = directory->version}};
    for (size_t i = 0; i < directory->place_count; i++) {
        const struct directory_place *place = &directory->places[i];
        const struct directory_place *before =
            directory_find_replica(&node->directory, place->replica_id);
        event.place.shard = place->shard_id;
        event.place.replica = place->replica_id;
        event.place.home = place->node_id;
        event.place.leaving = place->leaving;
        if (before == NULL || before->shard_id != place->shard_id ||
            before->node_id != place->node_id || before->leaving != place->leaving) {
            judge_event(history, &event);
        }
    }
    event = (struct history_event){.type = HISTORY_DIRECTORY,
                                   .place = {.node = node->id,
                                             .version = directory->version,
                                             .hash = directory_digest(directory)}};
    judge_event(history, &event);
}

void judge_fault(struct sim_history *history, const char *what, const char *target,
                 bool begins)
{
    struct history_event event = {.type = HISTORY_NEMESIS, .fault = {.begins = begins}};
    snprintf(event.fault.name, sizeof event.fault.name, "%s", what);
    snprintf(event.fault.target, sizeof event.fault.target, "%s", target);
    judge_event(history, &event);
}

void judge_stream(struct sim_history *history, const struct history_stream *stream)
{
    struct history_event event = {.type = HISTORY_STREAM, .stream = *stream};
    judge_event(history, &event);
}

void judge_feed(struct sim_history *history, const struct history_feed *feed)
{
    struct history_event event = {.type = HISTORY_FEED, .feed = *feed};
    judge_event(history, &event);
}

void judge_finish(struct sim_history *history)
{
    struct check_verdict verdict;
    checker_verdict(history->checker, &verdict);
    history->searches = verdict.searches;
    history->unknown = verdict.unknown;
    if (verdict.violation_count > 0) {
        const struct check_violation *first = &verdict.violations[0];
        world_violation(history->world, check_invariant_name(first->invariant), "%s",
                        first->text);
    }
}
