/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/edge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "server/access/warehouse.h"
#include "server/runtime/system_clock.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/hold_refusal.h"
#include "server/service/token.h"
#include "shard/base/assert.h"
#include "shard/base/identifier.h"
#include "shard/base/log.h"
#include "shard/inventory/command.h"
#include "shard/replica/command.h"

#define EDGE_REPLAYED_KEY "souk-replayed"

/* --- Answers ----------------------------------------------------------------------- */

static void edge_log(const struct edge *edge, enum status status, const char *field,
                     const char *message)
{
    enum status_code code = status_code(status);
    enum log_level level = LOG_INFO;
    uint64_t left_out = 0;
    if (code == STATUS_CODE_INTERNAL || code == STATUS_CODE_DATA_LOSS) {
        level = LOG_ERROR;
    } else if (status == STATUS_INSUFFICIENT_STOCK) {
        level = LOG_DEBUG; /* a shop's daily answer, thousands a second in a rush */
    } else if (status_retry(status) == STATUS_RETRY_SAME &&
               !log_limit_admit(&edge->service->retry_log, system_clock_monotonic_us(),
                                &left_out)) {
        return;
    }
    log_event(level, "call refused",
              LOG_STRING("method", rpc_call_method(edge->rpc)->path), LOG_STATUS(status),
              LOG_STRING("request_id", edge->request_id), LOG_STRING("field", field),
              LOG_STRING("why", message), LOG_U64("left_out", left_out));
}

void edge_fail(struct edge *edge, const struct problem *problem)
{
    /* A shard was split under the call. Running it again is as safe as the caller's retry. */
    if (problem->status == STATUS_EPOCH_CHANGED &&
        service_newest(edge->service) != edge->service &&
        rpc_call_method(edge->rpc)->kind == RPC_UNARY) {
        rpc_call_again(edge->rpc);
        return;
    }
    edge_log(edge, problem->status, problem->field, problem->message);
    rpc_call_fail(edge->rpc, problem);
}

void edge_fail_status(struct edge *edge, enum status status)
{
    struct problem problem;
    check_failed(&problem, "", status);
    edge_fail(edge, &problem);
}

void edge_fail_not_found(struct edge *edge, const char *field, const char *thing,
                         struct slice id, const char *create)
{
    struct problem problem;
    (void)refusal_missing(&problem, field, thing, id, create);
    edge_fail(edge, &problem);
}

bool edge_failed(struct edge *edge, enum status status)
{
    if (status != STATUS_OK) {
        edge_fail_status(edge, status);
    }
    return status != STATUS_OK;
}

void edge_fail_memory(struct edge *edge)
{
    struct problem problem;
    (void)edge_no_memory(&problem);
    edge_fail(edge, &problem);
}

enum {
    EDGE_DETAILS_MAX = 2 * INVENTORY_SHORTAGES_MAX + 4,
    EDGE_DETAIL_BYTES = 48,
};

/* ErrorInfo metadata under construction; values live here until the call is answered. */
struct edge_details {
    struct rpc_detail details[EDGE_DETAILS_MAX + EDGE_NOTES_MAX];
    char text[EDGE_DETAILS_MAX][2][EDGE_DETAIL_BYTES];
    size_t count;
};

static void edge_detail_add(struct edge_details *details, const char *value,
                            const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void edge_detail_add(struct edge_details *details, const char *value,
                            const char *format, ...)
{
    char(*text)[EDGE_DETAIL_BYTES] = details->text[details->count];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text[0], EDGE_DETAIL_BYTES, format, arguments);
    va_end(arguments);
    snprintf(text[1], EDGE_DETAIL_BYTES, "%s", value);
    details->details[details->count++] =
        (struct rpc_detail){.key = text[0], .value = text[1]};
}

static void edge_detail_number(struct edge_details *details, const char *key,
                               int64_t value)
{
    char text[24];
    snprintf(text, sizeof text, "%lld", (long long)value);
    edge_detail_add(details, text, "%s", key);
}

static void edge_shortage_details(const struct inventory_outcome *outcome,
                                  const struct refusal_names *names,
                                  struct edge_details *out)
{
    bool lines = names->prefix[0] == '\0' && !names->plain; /* only a hold has some */
    for (uint32_t i = 0; i < outcome->shortage_count; i++) {
        const struct inventory_shortage *shortage = &outcome->shortages[i];
        char place[EDGE_DETAIL_BYTES / 2];
        char value[EDGE_DETAIL_BYTES];
        snprintf(place, sizeof place, "lines[%u].", shortage->line);
        snprintf(value, sizeof value, "%lld", (long long)shortage->requested);
        edge_detail_add(out, value, "%srequested", lines ? place : names->prefix);
        snprintf(value, sizeof value, "%lld", (long long)shortage->available);
        edge_detail_add(out, value, "%savailable", lines ? place : names->prefix);
    }
}

static void edge_outcome_details(const struct inventory_outcome *outcome,
                                 const struct refusal_names *names,
                                 struct edge_details *out)
{
    char value[EDGE_DETAIL_BYTES];
    out->count = 0;
    if (outcome->status == STATUS_INSUFFICIENT_STOCK) {
        edge_shortage_details(outcome, names, out);
    }
    if (outcome->shortages_omitted > 0) {
        edge_detail_number(out, "lines_omitted", outcome->shortages_omitted);
    }
    if (outcome->has_level && (outcome->status == STATUS_STOCK_COMPARE_FAILED ||
                               outcome->status == STATUS_ETAG_MISMATCH)) {
        inventory_etag_format(outcome->level.etag, value);
        edge_detail_add(out, value, "etag");
        edge_detail_number(out, "on_hand", outcome->level.buckets[STOCK_BUCKET_ON_HAND]);
    }
    if (outcome->status == STATUS_SEQUENCE_GAP) {
        snprintf(value, sizeof value, "%llu", (unsigned long long)outcome->expected_line);
        edge_detail_add(out, value, "expected_line");
    }
}

/* `asked` may be NULL. */
static void edge_fail_asked(struct edge *edge, const struct inventory_command *asked,
                            const struct inventory_outcome *outcome,
                            const struct refusal_names *names)
{
    struct problem problem;
    struct rpc_violation violation;
    struct rpc_status status;
    struct edge_details details;
    char promotion[INVENTORY_ID_BYTES_MAX + 1];
    refusal_of_outcome(outcome, names, &problem);
    edge_outcome_details(outcome, names, &details);
    if (asked != NULL) {
        hold_refusal_explain(asked, outcome, &problem);
        const struct slice name = hold_refusal_name_promotion(
            asked, outcome, edge->service->map->hash_seed, &problem);
        if (name.size > 0) {
            snprintf(promotion, sizeof promotion, "%.*s", (int)name.size, name.data);
            details.details[details.count++] =
                (struct rpc_detail){"promotion", promotion};
        }
    }
    rpc_status_from_problem(&problem, &status, &violation);
    for (size_t i = 0; i < edge->note_count && i < EDGE_NOTES_MAX; i++) {
        details.details[details.count++] = edge->notes[i];
    }
    status.details = details.details;
    status.detail_count = details.count;
    if (outcome->replayed) {
        rpc_call_add_trailer(edge->rpc, EDGE_REPLAYED_KEY, slice_from_string("1"));
    }
    edge_log(edge, problem.status, problem.field, problem.message);
    rpc_call_fail_status(edge->rpc, &status);
}

void edge_fail_again(struct edge *edge, const struct problem *problem, bool replayed)
{
    if (replayed) {
        rpc_call_add_trailer(edge->rpc, EDGE_REPLAYED_KEY, slice_from_string("1"));
    }
    edge_fail(edge, problem);
}

void edge_trailers(struct edge *edge, const struct replica_stamp *stamps, unsigned count,
                   bool replayed)
{
    struct session_token token;
    struct slice bytes;
    if (edge->seen != NULL) {
        token = *edge->seen;
    } else {
        session_token_init(&token, edge->service->incarnation,
                           edge->service->map->version);
    }
    for (unsigned i = 0; i < count; i++) {
        session_token_add(&token, stamps[i].shard_id, stamps[i].log_index);
    }
    bytes = token_sign(edge->service, TOKEN_SESSION,
                       session_token_encode(&token, edge->arena), edge->arena);
    if (bytes.size > 0) {
        rpc_call_add_trailer(edge->rpc, EDGE_SESSION_KEY, bytes);
    }
    if (replayed) {
        rpc_call_add_trailer(edge->rpc, EDGE_REPLAYED_KEY, slice_from_string("1"));
    }
}

void edge_reply(struct edge *edge, const struct reply *reply,
                const ProtobufCMessage *response)
{
    if (reply != NULL && reply->failed) {
        edge_fail_memory(edge);
    } else {
        rpc_call_reply(edge->rpc, response);
    }
}

void edge_reply_stamped(struct edge *edge, const struct reply *reply,
                        const ProtobufCMessage *response,
                        const struct replica_stamp *stamps, unsigned count, bool replayed)
{
    if (reply == NULL || !reply->failed) {
        edge_trailers(edge, stamps, count, replayed);
    }
    edge_reply(edge, reply, response);
}

ProtobufCMessage *edge_response(const struct edge *edge, struct reply *reply)
{
    const ProtobufCMessageDescriptor *type = rpc_call_method(edge->rpc)->response;
    ProtobufCMessage *response = reply_take(reply, type->sizeof_message);
    if (response != NULL) {
        protobuf_c_message_init(type, response);
    }
    return response;
}

void edge_response_set(ProtobufCMessage *response, const char *name, void *value,
                       size_t count)
{
    const ProtobufCFieldDescriptor *field =
        response != NULL
            ? protobuf_c_message_descriptor_get_field_by_name(response->descriptor, name)
            : NULL;
    if (field == NULL) {
        return;
    }
    memcpy((char *)response + field->offset, (const void *)&value, sizeof value);
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        memcpy((char *)response + field->quantifier_offset, &count, sizeof count);
    }
}

static bool edge_run_job(struct runtime_job *job)
{
    const struct edge *edge = CONTAINER_OF(job, struct edge, job);
    edge->next(edge->next_user);
    return true;
}

void edge_continue(struct edge *edge, bool costly, void (*next)(void *user), void *user)
{
    if (!costly) {
        next(user);
        return;
    }
    edge->next = next;
    edge->next_user = user;
    edge->job.run = edge_run_job;
    runtime_offload(edge->service->runtime, &edge->job);
}

/* --- Beginnings -------------------------------------------------------------------- */

static enum status edge_take_token(struct edge *edge, struct slice bytes,
                                   struct problem *problem)
{
    struct session_token token;
    const struct service *service = edge->service;
    TRY(token_open(service, TOKEN_SESSION, &bytes, NULL, problem));
    /* Another node may know of a split sooner. Its marks are by shard id, so they hold. */
    TRY(session_token_decode(bytes, service->incarnation, UINT64_MAX, &token, problem));
    if (edge->seen == NULL) {
        edge->seen = arena_copy(edge->arena, &token, sizeof token);
        return edge->seen ? STATUS_OK : check_failed(problem, "", STATUS_TOO_LARGE);
    }
    for (unsigned i = 0; i < token.count; i++) {
        session_token_add(edge->seen, token.marks[i].shard_id, token.marks[i].index);
    }
    return STATUS_OK;
}

enum status edge_take_session(struct edge *edge, struct problem *problem)
{
    const struct slice token = rpc_call_metadata(edge->rpc, EDGE_SESSION_KEY);
    return token.size > 0 ? edge_take_token(edge, token, problem) : STATUS_OK;
}

void edge_allow_steps(struct edge *edge)
{
    uint64_t least_us = service_now().monotonic_us + EDGE_STEPS_US_MIN;
    if (edge->deadline_us != 0 && edge->deadline_us < least_us) {
        edge->deadline_us = least_us;
    }
}

/* Rounds down. A bound of more than a century is as good as none. */
static uint64_t edge_staleness_us(const Google__Protobuf__Duration *bound)
{
    uint64_t seconds =
        bound->seconds < UINT32_MAX ? (uint64_t)bound->seconds : UINT32_MAX;
    return seconds * 1000000 + (uint64_t)bound->nanos / 1000;
}

enum status edge_read_options(struct edge *edge, const Souk__V1__ReadOptions *read,
                              struct problem *problem)
{
    int64_t ms;
    if (read == NULL) {
        return STATUS_OK;
    }
    if (read->consistency_case == SOUK__V1__READ_OPTIONS__CONSISTENCY_MAX_STALENESS &&
        (read->max_staleness->seconds != 0 || read->max_staleness->nanos != 0)) {
        TRY(check_duration("read.max_staleness", read->max_staleness, INT64_MAX / 2, &ms,
                           problem));
        /* A session token in the header asks for more than a stale replica can promise. */
        if (edge->seen == NULL) {
            edge->fresh = (struct call_freshness){
                .since_us = system_clock_monotonic_us(),
                .staleness_us = edge_staleness_us(read->max_staleness)};
        }
    }
    if (read->consistency_case == SOUK__V1__READ_OPTIONS__CONSISTENCY_SESSION_TOKEN) {
        return edge_take_token(
            edge, slice_of(read->session_token.data, read->session_token.len), problem);
    }
    return STATUS_OK;
}

enum status edge_check_seen(const struct edge *edge, const struct replica_stamp *stamp,
                            struct problem *problem)
{
    if (edge->seen != NULL &&
        session_token_index(edge->seen, stamp->shard_id) > stamp->log_index) {
        return problem_set(problem, STATUS_BAD_TOKEN, "read.session_token",
                           "the token is ahead of this store; drop it and read again");
    }
    return STATUS_OK;
}

enum status edge_identity(struct edge *edge, const char *request_id,
                          const Google__Protobuf__Timestamp *request_time,
                          struct inventory_identity *out, struct problem *problem)
{
    const struct warehouse *warehouse = warehouse_of(edge->rpc);
    struct check_identity identity;
    edge->request_id = request_id;
    if (edge->rpc != NULL) {
        rpc_call_set_request_id(edge->rpc, request_id);
    }
    TRY(check_identity(request_id, request_time, service_now().wall_ms, &identity,
                       problem));
    *out = (struct inventory_identity){.kind = INVENTORY_IDENTITY_REQUEST,
                                       .request_id = identity.request_id,
                                       .request_ms = identity.request_ms,
                                       .scope = warehouse != NULL ? warehouse->scope : 0};
    return STATUS_OK;
}

/* --- One shard --------------------------------------------------------------------- */

enum status edge_address_sku(const struct edge *edge, struct inventory_command *command,
                             unsigned *out_shard, struct problem *problem)
{
    const struct shard_map *map = edge->service->map;
    struct inventory_identity *identity = &command->identity;
    TRY(service_check_command(edge->service, command, problem));
    identity->anchor = inventory_command_anchor(command, map->hash_seed);
    identity->fingerprint = inventory_command_fingerprint(command);
    *out_shard = shard_map_find(map, SHARD_MAP_SKU, identity->anchor);
    return STATUS_OK;
}

enum status edge_encode_sku(struct edge *edge, struct inventory_command *command,
                            struct slice *out_bytes, unsigned *out_shard,
                            struct problem *problem)
{
    TRY(edge_address_sku(edge, command, out_shard, problem));
    if (command_encode_sku(command, edge->arena, out_bytes) != STATUS_OK) {
        return problem_set(problem, STATUS_TOO_LARGE, "",
                           "the request is too large to be logged");
    }
    return STATUS_OK;
}

void edge_fail_call(struct edge *edge, const struct shard_call *call, enum status status)
{
    bool unknown = status == STATUS_OUTCOME_UNKNOWN;
    struct problem problem;
    if (unknown && call->kind == SHARD_CALL_READ) {
        problem_set(&problem, status, "",
                    "the deadline passed before the shard responded; retry, with the "
                    "same request_id if the request has one");
    } else if (unknown && call->appended_count == 0) {
        problem_set(
            &problem, status, "",
            "the deadline passed before this attempt was logged; retry with the same "
            "request_id, which also returns the result of any earlier attempt");
    } else if (status == STATUS_QUORUM_LOST) {
        problem_set(&problem, status, "", "shard %" PRIu64 ": %s", call->shard_id,
                    status_text(status));
    } else {
        check_failed(&problem, "", status);
    }
    edge_fail(edge, &problem);
}

void edge_refuse(struct edge_one *one)
{
    struct refusal_names names = {.prefix = ""};
    if (one->outcome->kind != REPLICA_SKU) {
        struct problem problem;
        (void)check_failed(&problem, "", one->outcome->status);
        edge_fail_again(&one->edge, &problem, one->outcome->customer.replayed);
        return;
    }
    if (one->asked != NULL) {
        refusal_names_of_command(one->asked, one->outcome->inventory.line, &names);
    }
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    /* A request about a whole order names no lines, so the short one is the hold's. */
    if (outcome->status == STATUS_INSUFFICIENT_STOCK && names.sku_id.size == 0 &&
        outcome->has_hold && outcome->line < outcome->hold.line_count &&
        one->asked != NULL &&
        (one->asked->kind == INVENTORY_HOLD_FULFIL ||
         one->asked->kind == INVENTORY_ORDER_CHANGE)) {
        const struct inventory_hold_line *line = &outcome->hold.lines[outcome->line];
        names.sku_id = line->sku_id;
        names.location_id = one->asked->kind == INVENTORY_HOLD_FULFIL ? line->location_id
                                                                      : names.location_id;
    }
    names.hold_id = one->named;
    edge_fail_asked(&one->edge, one->asked, outcome, &names);
}

void edge_command_ended(struct edge_one *one)
{
    const struct shard_call *call = &one->call;
    if (call->status != STATUS_OK) {
        edge_fail_call(&one->edge, call, call->status);
        return;
    }
    if (one->outcome->status == STATUS_OK) {
        one->finish(one);
    } else if (one->refused != NULL) {
        one->refused(one);
    } else {
        edge_refuse(one);
    }
}

static void edge_command_done(struct shard_call *call)
{
    edge_command_ended(CONTAINER_OF(call, struct edge_one, call));
}

static void edge_submit(struct edge *edge, struct shard_call *call, shard_call_done *done)
{
    enum status status;
    call->deadline_us = edge->deadline_us;
    call->arena = edge->arena;
    call->timeline = rpc_call_timeline(edge->rpc);
    call->done = done;
    status = runtime_submit(edge->service->runtime, call);
    if (status != STATUS_OK) {
        edge_fail_call(edge, call, status);
    }
}

void edge_submit_command(struct edge_one *one, uint64_t shard_id, edge_finish *finish)
{
    one->finish = finish;
    one->outcome = arena_alloc(one->edge.arena, sizeof *one->outcome);
    if (one->outcome == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    shard_call_init_propose(&one->call, shard_id, &one->command, 1, one->outcome);
    edge_submit(&one->edge, &one->call, edge_command_done);
}

void edge_propose_sku(struct edge_one *one, struct inventory_command *command,
                      edge_finish *finish)
{
    struct problem problem;
    unsigned shard;
    if (edge_encode_sku(&one->edge, command, &one->command, &shard, &problem) !=
        STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    one->asked = arena_copy(one->edge.arena, command, sizeof *command);
    if (one->asked == NULL) {
        edge_fail_memory(&one->edge);
        return;
    }
    edge_submit_command(
        one, shard_map_range(one->edge.service->map, SHARD_MAP_SKU, shard)->shard_id,
        finish);
}

/* The one thing that was asked for is not there. */
static void edge_fail_missing(struct edge_one *one)
{
    const struct inventory_query *query = &one->query.inventory;
    struct problem problem;
    if (one->query.kind == REPLICA_QUERY_PROFILE) {
        /* A customer's id is answered to who asked, and not written to the log. */
        refusal_missing(&problem, "customer_id", "customer", one->named,
                        "UpsertCustomer");
        edge_log(&one->edge, STATUS_NOT_FOUND, "customer_id",
                 status_text(STATUS_NOT_FOUND));
        rpc_call_fail(one->edge.rpc, &problem);
        return;
    }
    if (one->query.kind != REPLICA_QUERY_INVENTORY) {
        edge_fail_status(&one->edge, STATUS_NOT_FOUND);
        return;
    }
    if (query->kind == INVENTORY_QUERY_PRODUCT) {
        refusal_missing(&problem, "product_id", "product", query->product_id,
                        "UpsertProduct");
    } else if (query->kind == INVENTORY_QUERY_HOLD ||
               query->kind == INVENTORY_QUERY_ORDER) {
        refusal_missing(&problem, "hold_id", "hold", one->named, NULL);
    } else if (one->answer.inventory.missing_location && query->location_count > 0) {
        refusal_missing(&problem, "location_id", "location", query->location_ids[0],
                        "UpsertLocation");
    } else if (query->sku_count > 0) {
        refusal_missing(&problem, "sku_id", "SKU", query->sku_ids[0], "UpsertSku");
    } else {
        check_failed(&problem, "", STATUS_NOT_FOUND);
    }
    edge_fail(&one->edge, &problem);
}

static void edge_ask_finish(void *user)
{
    struct edge_one *one = user;
    one->finish(one);
}

static void edge_ask_done(struct shard_call *call)
{
    struct edge_one *one = CONTAINER_OF(call, struct edge_one, call);
    struct problem problem;
    if (call->status == STATUS_NOT_FOUND) {
        edge_fail_missing(one);
        return;
    }
    if (call->status != STATUS_OK) {
        edge_fail_call(&one->edge, call, call->status);
        return;
    }
    if (edge_failed(&one->edge, one->answer.status)) {
        return;
    }
    if (edge_check_seen(&one->edge, &call->stamp, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    edge_continue(&one->edge,
                  one->edge.arena->used_bytes - one->bytes_before >
                      EDGE_ON_LOOP_BYTES_MAX,
                  edge_ask_finish, one);
}

void edge_ask(struct edge_one *one, enum shard_map_table table, uint64_t hash,
              edge_finish *finish)
{
    const struct shard_range *range =
        shard_map_owner(one->edge.service->map, table, hash);
    one->finish = finish;
    shard_call_init_read(&one->call, range->shard_id, &one->query, &one->answer);
    one->call.fresh = one->edge.fresh;
    one->bytes_before = one->edge.arena->used_bytes;
    edge_submit(&one->edge, &one->call, edge_ask_done);
}

void edge_ask_owner(struct edge_one *one, struct slice id, edge_finish *finish)
{
    edge_ask(one, SHARD_MAP_SKU, hash64(id, one->edge.service->map->hash_seed), finish);
}

void edge_one_reply(struct edge_one *one, const struct reply *reply,
                    const ProtobufCMessage *response)
{
    const struct replica_outcome *outcome = one->outcome;
    bool replayed = outcome != NULL &&
                    (outcome->kind == REPLICA_CUSTOMER ? outcome->customer.replayed
                                                       : outcome->inventory.replayed);
    edge_reply_stamped(&one->edge, reply, response, &one->call.stamp, 1, replayed);
}
