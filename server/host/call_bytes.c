/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/call_bytes.h"

#include "server/host/call_bytes_private.h"
#include "shard/base/assert.h"

WIRE_KNOWS(replica_query, 424);
WIRE_KNOWS(replica_status, 5056);
WIRE_KNOWS(replica_stamp, 40);
WIRE_KNOWS(raft_follower, 48); /* clock_offset_ms stays on its node */
WIRE_KNOWS(raft_members, 1552);

enum {
    KIND_READ_AT = 16, /* on the wire only: a read with its index */
    ROLE_LAST = 15,    /* of enum raft_role: judged by who shows it */
};

void wire_stamp(struct wire *wire, struct replica_stamp *stamp)
{
    wire_u64(wire, &stamp->shard_id);
    wire_u64(wire, &stamp->range_epoch);
    wire_u64(wire, &stamp->log_index);
    wire_i64(wire, &stamp->log_time_ms);
}

static void wire_members(struct wire *wire, struct raft_members *members)
{
    wire_u64(wire, &members->version);
    WIRE_BOUNDED(wire, members->count, RAFT_MEMBERS_MAX);
    for (uint32_t i = 0; i < members->count; i++) {
        wire_u64(wire, &members->member[i].replica_id);
        wire_u64(wire, &members->member[i].node_id);
        WIRE_BOUNDED(wire, members->member[i].role, RAFT_VOTER);
    }
}

static void wire_followers(struct wire *wire, struct replica_status *status)
{
    WIRE_BOUNDED(wire, status->follower_count, RAFT_MEMBERS_MAX);
    for (uint32_t i = 0; i < status->follower_count; i++) {
        struct raft_follower *follower = &status->followers[i];
        wire_u64(wire, &follower->replica_id);
        wire_bool(wire, &follower->voter);
        wire_bool(wire, &follower->active);
        WIRE_BOUNDED(wire, follower->state, RAFT_SNAPSHOT_NEEDED);
        wire_u64(wire, &follower->match);
        wire_u64(wire, &follower->next);
        wire_u32(wire, &follower->in_flight);
    }
}

void wire_status_answer(struct wire *wire, struct replica_status *status)
{
    wire_u64(wire, &status->shard_id);
    WIRE_BOUNDED(wire, status->kind, REPLICA_DIRECTORY);
    wire_u64(wire, &status->last_index);
    wire_u64(wire, &status->durable_index);
    wire_u64(wire, &status->commit_index);
    wire_u64(wire, &status->applied_index);
    wire_u64(wire, &status->flushed_index);
    wire_i64(wire, &status->log_time_ms);
    wire_u64(wire, &status->dirty_bytes);
    wire_u64(wire, &status->commands_applied);
    wire_u64(wire, &status->commands_replayed);
    WIRE_BOUNDED(wire, status->role, ROLE_LAST);
    wire_u64(wire, &status->term);
    wire_u64(wire, &status->replica_id);
    wire_u64(wire, &status->leader_replica_id);
    wire_u32(wire, &status->feature_level);
    wire_bool(wire, &status->installing);
    wire_status(wire, &status->failed);
    wire_u64(wire, &status->messages_dropped);
    wire_members(wire, &status->members);
    wire_u64(wire, &status->members_applied);
    wire_followers(wire, status);
    wire_u64(wire, &status->directory_version);
    wire_u64(wire, &status->evidence_bytes);
    if (status->kind == REPLICA_SKU) {
        wire_inventory_counters(wire, &status->inventory);
    } else if (status->kind == REPLICA_CUSTOMER) {
        wire_customer_counters(wire, &status->customer);
    }
    wire_u64(wire, &status->evidence.sessions);
    wire_u64(wire, &status->evidence.waiting);
    wire_u64(wire, &status->evidence.items);
    wire_u64(wire, &status->evidence.postings);
    wire_u64(wire, &status->evidence.memory_bytes);
}

/* --- Questions and answers ----------------------------------------------------------- */

void wire_query(struct wire *wire, struct replica_query *query)
{
    WIRE_BOUNDED(wire, query->kind, REPLICA_QUERY_MESSAGE);
    wire_bool(wire, &query->at_leader);
    switch (query->kind) {
    case REPLICA_QUERY_STATUS:
        break;
    case REPLICA_QUERY_MEMBERS:
        wire_u64(wire, &query->at_index);
        break;
    case REPLICA_QUERY_INVENTORY:
        wire_inventory_query(wire, &query->inventory);
        break;
    case REPLICA_QUERY_PROFILE:
    case REPLICA_QUERY_CONTEXT:
    case REPLICA_QUERY_HISTORY:
    case REPLICA_QUERY_EVENTS:
        wire_customer_query(wire, &query->customer);
        break;
    case REPLICA_QUERY_SEARCH:
    case REPLICA_QUERY_SKU_SEARCH:
        wire_u64(wire, &query->at_index);
        wire_search(wire, query);
        break;
    case REPLICA_QUERY_TOKENS:
        wire_search(wire, query);
        break;
    case REPLICA_QUERY_TOGETHER:
        wire_together(wire, query);
        break;
    case REPLICA_QUERY_DIGEST:
        wire_u64(wire, &query->digest_index);
        break;
    case REPLICA_QUERY_MESSAGE:
        wire_u64(wire, &query->at_index);
        wire_u32(wire, &query->message.method);
        wire_slice(wire, &query->message.request);
        break;
    case REPLICA_QUERY_DIRECTORY:
    default:
        wire_fail(wire);
        break;
    }
}

/* The last part of a read, after any read index. */
static void wire_query_tail(struct wire *wire, struct replica_query *query)
{
    if (query->kind == REPLICA_QUERY_DIGEST &&
        wire_has_tail(wire, query->digest_part.bits > 0)) {
        WIRE_BOUNDED(wire, query->digest_part.bits, DIGEST_PART_BITS_MAX);
        WIRE_BOUNDED(wire, query->digest_part.index, (1u << query->digest_part.bits) - 1);
    }
}

/* A subscriber confirms an index without a status, which travels as zeros. */
static void wire_status_of(struct wire *wire, struct replica_answer *answer)
{
    if (!wire_writes(wire)) {
        answer->replica = arena_zalloc(wire->arena, sizeof *answer->replica);
    }
    if (answer->replica != NULL) {
        wire_status_answer(wire, answer->replica);
    } else if (wire_writes(wire)) {
        wire_status_answer(wire, &(struct replica_status){0});
    } else {
        wire_fail(wire);
    }
}

void wire_answer_of(struct wire *wire, const struct replica_query *query,
                    struct replica_answer *answer)
{
    switch (query->kind) {
    case REPLICA_QUERY_STATUS:
    case REPLICA_QUERY_MEMBERS:
        wire_status_of(wire, answer);
        break;
    case REPLICA_QUERY_INVENTORY:
        wire_inventory_answer(wire, &answer->inventory);
        break;
    case REPLICA_QUERY_PROFILE:
        wire_customer_profile(wire, &answer->profile);
        break;
    case REPLICA_QUERY_CONTEXT:
        wire_customer_context(wire, &answer->context);
        wire_customer_actions(wire, &answer->actions);
        break;
    case REPLICA_QUERY_HISTORY:
        wire_customer_history(wire, &answer->history);
        break;
    case REPLICA_QUERY_EVENTS:
        wire_customer_events(wire, &answer->events);
        break;
    case REPLICA_QUERY_SEARCH:
    case REPLICA_QUERY_SKU_SEARCH:
    case REPLICA_QUERY_TOKENS:
        wire_found(wire, query, answer);
        break;
    case REPLICA_QUERY_TOGETHER:
        WIRE_LIST(wire, answer->counts, answer->count_count, wire_fixed);
        if (answer->count_count != query->together->pair_count) {
            wire_fail(wire); /* the asker would look behind them */
        }
        break;
    case REPLICA_QUERY_DIGEST:
        wire_fixed(wire, &answer->digest);
        break;
    case REPLICA_QUERY_MESSAGE:
        wire_slice(wire, &answer->response);
        break;
    case REPLICA_QUERY_DIRECTORY:
    default:
        wire_fail(wire);
        break;
    }
}

/* Of INVENTORY the answer is there whatever its status, of others when it is OK. */
static void wire_answer(struct wire *wire, const struct replica_query *query,
                        struct replica_answer *answer)
{
    bool has;
    wire_status(wire, &answer->status);
    has = answer->status == STATUS_OK || query->kind == REPLICA_QUERY_INVENTORY;
    if (has) {
        wire_answer_of(wire, query, answer);
    }
}

static void wire_outcome(struct wire *wire, struct replica_outcome *outcome)
{
    wire_status(wire, &outcome->status);
    WIRE_BOUNDED(wire, outcome->kind, REPLICA_DIRECTORY);
    switch (outcome->kind) {
    case REPLICA_SKU:
        wire_inventory_outcome(wire, &outcome->inventory);
        break;
    case REPLICA_CUSTOMER:
        wire_customer_outcome(wire, &outcome->customer);
        break;
    case REPLICA_DIRECTORY:
        wire_status(wire, &outcome->directory.status);
        wire_u64(wire, &outcome->directory.node_id);
        wire_u64(wire, &outcome->directory.replica_id);
        wire_slice(wire, &outcome->directory.bytes);
        break;
    default:
        wire_fail(wire);
        break;
    }
}

/* --- Requests ------------------------------------------------------------------------ */

bool call_bytes_can_go(const struct shard_call *call)
{
    return call->kind != SHARD_CALL_READ || call->query->kind != REPLICA_QUERY_DIRECTORY;
}

static bool call_has_index(const struct shard_call *call)
{
    return call->travel.read_index.index != 0;
}

void wire_read_index(struct wire *wire, struct read_index *at)
{
    wire_u64(wire, &at->index);
    wire_u64(wire, &at->term);
    wire_i64(wire, &at->clock_ms);
}

void call_encode_request(const struct shard_call *call, uint64_t now_us,
                         struct buffer *out)
{
    struct wire wire = {.writes = true, .out = out};
    uint64_t left_us = 0;
    if (call->deadline_us != 0) {
        left_us = call->deadline_us > now_us ? call->deadline_us - now_us : 1;
    }
    encode_u8(out, CALL_BYTES_VERSION);
    encode_varint(out, call->shard_id);
    encode_varint(out, call_has_index(call) ? (uint64_t)KIND_READ_AT : call->kind);
    encode_varint(out, left_us);
    switch (call->kind) {
    case SHARD_CALL_PROPOSE:
        encode_varint(out, call->command_count);
        for (size_t i = 0; i < call->command_count; i++) {
            encode_bytes(out, call->commands[i]);
        }
        break;
    case SHARD_CALL_READ: {
        struct replica_query query = *call->query;
        struct read_index at = call->travel.read_index;
        wire_query(&wire, &query);
        if (call_has_index(call)) {
            wire_read_index(&wire, &at);
        }
        wire_query_tail(&wire, &query);
        break;
    }
    case SHARD_CALL_TRANSFER:
        encode_varint(out, call->transfer_to);
        break;
    case SHARD_CALL_NODE:
        encode_bytes(out, call->question);
        break;
    case SHARD_CALL_MULTI:
        multi_encode_request(&wire, call);
        break;
    }
}

static enum status decode_commands(struct wire *wire, struct shard_call *call)
{
    uint32_t count = 0;
    wire_count(wire, &count, CALL_COMMANDS_MAX);
    if (count == 0) {
        return STATUS_CHECKSUM;
    }
    struct slice *commands = arena_alloc(wire->arena, count * sizeof *commands);
    struct replica_outcome *outcomes = arena_alloc(wire->arena, count * sizeof *outcomes);
    if (commands == NULL || outcomes == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint64_t i = 0; i < count; i++) {
        commands[i] = read_bytes(wire->in);
    }
    shard_call_init_propose(call, call->shard_id, commands, (size_t)count, outcomes);
    return STATUS_OK;
}

static enum status decode_query(struct wire *wire, struct shard_call *call,
                                bool has_index)
{
    struct replica_query *query = arena_zalloc(wire->arena, sizeof *query);
    struct replica_answer *answer = arena_zalloc(wire->arena, sizeof *answer);
    if (query == NULL || answer == NULL) {
        return STATUS_TOO_LARGE;
    }
    wire_query(wire, query);
    shard_call_init_read(call, call->shard_id, query, answer);
    if (has_index) {
        wire_read_index(wire, &call->travel.read_index);
    }
    wire_query_tail(wire, query);
    return STATUS_OK;
}

static enum status decode_body(struct wire *wire, uint64_t kind, struct shard_call *call)
{
    switch (kind) {
    case SHARD_CALL_PROPOSE:
        return decode_commands(wire, call);
    case SHARD_CALL_READ:
        return decode_query(wire, call, false);
    case KIND_READ_AT:
        TRY(decode_query(wire, call, true));
        return call_has_index(call) ? STATUS_OK : STATUS_CHECKSUM;
    case SHARD_CALL_TRANSFER:
        shard_call_init_transfer(call, call->shard_id, read_varint(wire->in));
        return STATUS_OK;
    case SHARD_CALL_NODE:
        shard_call_init_node(call, 0, read_bytes(wire->in));
        return STATUS_OK;
    case SHARD_CALL_MULTI:
        return multi_decode_request(wire, call);
    default:
        return STATUS_VERSION;
    }
}

enum status call_decode_request(struct slice bytes, uint64_t now_us,
                                struct shard_call *call)
{
    struct arena *arena = call->arena;
    struct slice copy = arena_slice(arena, bytes);
    struct reader reader;
    struct wire wire = {.in = &reader, .arena = arena};
    if (copy.size != bytes.size) {
        return STATUS_TOO_LARGE;
    }
    reader_init(&reader, copy);
    uint8_t version = read_u8(&reader);
    if (!reader.failed && version != CALL_BYTES_VERSION) {
        return STATUS_VERSION;
    }
    call->shard_id = read_varint(&reader);
    uint64_t kind = read_varint(&reader);
    uint64_t left_us = read_varint(&reader);
    if (reader.failed) {
        return STATUS_CHECKSUM;
    }
    TRY(decode_body(&wire, kind, call));
    TRY(reader_finish(&reader));
    call->arena = arena;
    call->deadline_us = left_us == 0 ? 0 : now_us + left_us;
    return STATUS_OK;
}

/* --- Answers ------------------------------------------------------------------------- */

static bool answers_read(const struct shard_call *call)
{
    if (call->kind == SHARD_CALL_MULTI) {
        return call->status == STATUS_OK;
    }
    return call->kind == SHARD_CALL_READ &&
           (call->status == STATUS_OK || call->status == call->answer->status);
}

void call_encode_answer(const struct shard_call *call, struct buffer *out)
{
    struct wire wire = {.writes = true, .out = out};
    enum status status = call->status;
    struct replica_stamp stamp = call->stamp;
    bool answered = answers_read(call) || call->reply.size > 0;
    encode_u8(out, CALL_BYTES_VERSION);
    wire_status(&wire, &status);
    encode_varint(out, call->leader_replica_id);
    encode_varint(out, call->leader_node_id);
    encode_varint(out, call->appended_count);
    encode_varint(out, call->decided_count);
    wire_stamp(&wire, &stamp);
    if (call_has_index(call)) {
        wire_bool(&wire, &stamp.by_follower);
    }
    for (size_t i = 0; i < call->decided_count; i++) {
        wire_outcome(&wire, &call->outcomes[i]);
    }
    wire_bool(&wire, &answered);
    if (call->reply.size > 0) {
        encode_bytes(out, call->reply);
    } else if (answered && call->kind == SHARD_CALL_MULTI) {
        wire_multi_answer(&wire, call->query, call->multi);
    } else if (answered) {
        wire_answer(&wire, call->query, call->answer);
    }
}

/* Outcomes and answer go straight to the submitter's, which nobody reads before the call
 * is done; the rest is kept until all has been read. */
static enum status decode_results(struct wire *wire, struct shard_call *call,
                                  uint64_t decided)
{
    bool answered = false;
    if (decided > (call->kind == SHARD_CALL_PROPOSE ? call->command_count : 0)) {
        return STATUS_CHECKSUM;
    }
    for (uint64_t i = 0; i < decided && !wire->in->failed; i++) {
        memset(&call->outcomes[i], 0, sizeof call->outcomes[i]);
        wire_outcome(wire, &call->outcomes[i]);
    }
    wire_bool(wire, &answered);
    if (answered && call->kind == SHARD_CALL_NODE) {
        struct slice reply = read_bytes(wire->in);
        TRY(reader_finish(wire->in));
        call->reply = reply;
        return STATUS_OK;
    }
    if (answered && call->kind == SHARD_CALL_MULTI) {
        wire_multi_answer(wire, call->query, call->multi);
        return reader_finish(wire->in);
    }
    if (answered && call->kind != SHARD_CALL_READ) {
        return STATUS_CHECKSUM;
    }
    if (answered) {
        memset(call->answer, 0, sizeof *call->answer);
        wire_answer(wire, call->query, call->answer);
    }
    return reader_finish(wire->in);
}

static enum status decode_answer(struct slice bytes, struct shard_call *call)
{
    struct slice copy = arena_slice(call->arena, bytes);
    struct reader reader;
    struct wire wire = {.in = &reader, .arena = call->arena};
    enum status status = STATUS_INTERNAL;
    struct replica_stamp stamp = {0};
    if (copy.size != bytes.size) {
        return STATUS_TOO_LARGE;
    }
    reader_init(&reader, copy);
    uint8_t version = read_u8(&reader);
    if (!reader.failed && version != CALL_BYTES_VERSION) {
        return STATUS_VERSION;
    }
    wire_status(&wire, &status);
    uint64_t leader_replica_id = read_varint(&reader);
    uint64_t leader_node_id = read_varint(&reader);
    uint64_t appended = read_varint(&reader);
    uint64_t decided = read_varint(&reader);
    wire_stamp(&wire, &stamp);
    if (call_has_index(call)) {
        wire_bool(&wire, &stamp.by_follower);
    }
    if (reader.failed) {
        return STATUS_CHECKSUM;
    }
    TRY(decode_results(&wire, call, decided));
    call->status = status;
    call->leader_replica_id = leader_replica_id;
    call->leader_node_id = leader_node_id;
    call->appended_count = (size_t)appended;
    call->decided_count = (size_t)decided;
    call->stamp = stamp;
    return STATUS_OK;
}

enum status call_decode_answer(struct slice bytes, struct shard_call *call)
{
    const struct arena mark = *call->arena;
    TRY(decode_answer(bytes, call));
    if (call->kind == SHARD_CALL_MULTI && call->status == STATUS_OK &&
        !arena_keep(call->arena, &mark)) {
        call->status = STATUS_OVERLOADED;
    }
    if (call->kind == SHARD_CALL_READ && call->status == STATUS_OK &&
        replica_query_is_bulk(call->query) && !arena_keep(call->arena, &mark)) {
        memset(call->answer, 0, sizeof *call->answer);
        call->status = call->answer->status = STATUS_OVERLOADED;
    }
    return STATUS_OK;
}
