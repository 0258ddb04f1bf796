/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.HoldService. */
#include <stdio.h>

#include "proto/souk/v1/hold.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/warehouse_view.h"
#include "server/service/delivery/hold_promise.h"
#include "server/service/hold/hold_change.h"
#include "server/service/hold/hold_many.h"
#include "server/service/hold/hold_parcels.h"
#include "server/service/hold/hold_run.h"
#include "server/service/hold/hold_substitutes.h"

/* --- On the way ---------------------------------------------------------------------- */

/* The first line whose shard is up; 0 also if there is none. */
static size_t hold_first_available(const struct inventory_hold_create *create)
{
    const uint8_t *found =
        create->unavailable.size > 0
            ? memchr(create->unavailable.data, 0, create->unavailable.size)
            : NULL;
    return found != NULL ? (size_t)(found - create->unavailable.data) : 0;
}

static void hold_one_ended(struct hold_run *run)
{
    struct edge_one *one = run->user;
    one->call.shard_id = run->shard_id;
    one->call.kind = run->call.kind;
    one->call.appended_count = run->call.appended_count;
    one->call.stamp = run->call.stamp;
    one->call.status = run->status;
    one->outcome = &run->outcome;
    if (run->status == STATUS_OUTCOME_UNKNOWN && run->pending_count > 0) {
        struct problem problem;
        hold_run_problem(run, &problem);
        edge_fail(&one->edge, &problem);
    } else if (run->status == STATUS_QUORUM_LOST &&
               run->command.kind == INVENTORY_HOLD_CREATE &&

               hold_first_available(&run->command.hold_create) > 0) {
        char line[sizeof "lines[18446744073709551615]"];
        snprintf(line, sizeof line, "lines[%zu]",
                 hold_first_available(&run->command.hold_create));
        EDGE_FAIL(
            &one->edge, run->status, line,
            "shard %llu has no quorum, and keeps this request's id because it has the "
            "first SKU; to hold the rest, send a new request that starts with %s",
            (unsigned long long)run->shard_id, line);
    } else {
        edge_command_ended(one);
    }
}

void hold_propose(struct edge_one *one, struct inventory_command *command,
                  edge_finish *finish)
{
    struct edge *edge = &one->edge;
    struct hold_one *held = arena_alloc(edge->arena, sizeof *held);
    struct problem problem;
    unsigned shard;
    one->finish = finish;
    if (held == NULL) {
        edge_fail_memory(edge);
        return;
    }
    if (edge_address_sku(edge, command, &shard, &problem) != STATUS_OK) {
        edge_fail(edge, &problem);
        return;
    }
    held->one = one;
    hold_run_init(&held->run, edge->service, edge->arena, edge->deadline_us,
                  shard_map_range(edge->service->map, SHARD_MAP_SKU, shard)->shard_id,
                  command);
    held->run.timeline = rpc_call_timeline(edge->rpc);
    held->run.finish = hold_one_ended;
    held->run.user = one;
    one->asked = &held->run.command;
    one->user = held;
    hold_run_start(&held->run);
}

/* --- Creating ---------------------------------------------------------------------- */

/* By SKU, because a replayed hold may have its lines in another order. */
static bool hold_skips(const struct inventory_hold_create *create, struct slice sku_id)
{
    for (size_t i = 0; i < create->unavailable.size; i++) {
        if (create->unavailable.data[i] != 0 &&
            slice_equal(create->lines[i].sku_id, sku_id)) {
            return true;
        }
    }
    return false;
}

RPC_REPLY(hold_created, CreateHold, create_hold)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    const struct slice unavailable = one->asked->hold_create.unavailable;
    response->hold = reply_hold(reply, &outcome->hold);
    if (unavailable.size > 0) {
        REPLY_ROOM(reply, response->unavailable_sku_ids, unavailable.size);
    }
    for (size_t i = 0;
         !reply->failed && i < unavailable.size && i < outcome->hold.line_count; i++) {
        if (outcome->hold.lines[i].granted == 0 &&
            hold_skips(&one->asked->hold_create, outcome->hold.lines[i].sku_id)) {
            response->unavailable_sku_ids[response->n_unavailable_sku_ids++] =
                reply_text(reply, outcome->hold.lines[i].sku_id);
        }
    }
}

RPC_INTAKE(CreateHold, edge_one, one)
{
    struct inventory_command command;
    TRY(hold_intake_one(edge, request, &command, problem));
    TRY(hold_substitutes_check(request, problem));
    one->refused = request->substitutes > 0 ? hold_substitutes_refuse : NULL;
    if (request->fewest_parcels) {
        hold_parcels_propose(one, &command, hold_created);
    } else {
        hold_propose(one, &command, hold_created);
    }
    return STATUS_OK;
}

/* --- Changing ---------------------------------------------------------------------- */

enum status hold_id_take(const char *field, const char *text,
                         struct inventory_hold_id *out, struct problem *problem)
{
    struct slice id;
    TRY(check_plain_id(field, text, &id, problem));
    return inventory_hold_id_parse(id, out) == STATUS_OK
               ? STATUS_OK
               : refusal_missing(problem, field, "hold", id, NULL);
}

enum status hold_change_begin(struct edge_one *one, struct inventory_command *command,
                              const char *hold_id, struct problem *problem)
{
    bool order =
        command->kind == INVENTORY_ORDER_CHANGE || command->kind == INVENTORY_HOLD_MERGE;
    one->named = slice_from_string(hold_id);
    return hold_id_take("hold_id", hold_id,
                        order ? &command->order.hold_id : &command->hold_change.hold_id,
                        problem);
}

HOLD_CHANGE_REPLY(extend_hold, ExtendHold)
HOLD_CHANGE_REPLY(release_hold, ReleaseHold)

RPC_INTAKE(ReleaseHold, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_HOLD_RELEASE};
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    hold_propose(one, &command, release_hold_done);
    return STATUS_OK;
}

RPC_REPLY(hold_commit_done, CommitHold, commit_hold)
{
    HOLD_CHANGED(one, reply, response);
    response->retaken = one->outcome->inventory.retaken;
}

/* The line of the hold that a refused commit is about; NULL: it has no such line. */
static const struct inventory_hold_line *
hold_line_meant(const struct inventory_hold_change *asked,
                const struct inventory_outcome *outcome)
{
    const struct inventory_hold *hold = &outcome->hold;
    const struct inventory_hold_line *sold;
    if (outcome->line >= asked->line_count) {
        return outcome->line < hold->line_count ? &hold->lines[outcome->line] : NULL;
    }
    sold = &asked->lines[outcome->line];
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (slice_equal(sold->sku_id, hold->lines[i].sku_id) &&
            (sold->location_id.size == 0 ||
             slice_equal(sold->location_id, hold->lines[i].location_id))) {
            return &hold->lines[i];
        }
    }
    return NULL;
}

/* A line of a partial commit that the hold does not have is told apart from a hold, or a
 * SKU, that does not exist. */
static void hold_commit_refused(struct edge_one *one)
{
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    struct problem problem;
    const struct inventory_hold_line *line;
    char field[32];
    if (outcome->status != STATUS_NOT_FOUND || outcome->field != INVENTORY_FIELD_SKU_ID) {
        edge_refuse(one);
        return;
    }
    snprintf(field, sizeof field, "lines[%u].sku_id", outcome->line);
    line = hold_line_meant(&one->asked->hold_change, outcome);
    if (line != NULL) {
        problem_set(&problem, STATUS_NOT_FOUND, field,
                    "SKU '%.*s' was deleted after the hold had expired; commit other "
                    "lines by naming them",
                    (int)line->sku_id.size, (const char *)line->sku_id.data);
    } else {
        problem_set(&problem, STATUS_NOT_FOUND, field,
                    "%s: no line of this hold; GetHold lists them", field);
    }
    edge_fail_again(&one->edge, &problem, outcome->replayed);
}

RPC_INTAKE(CommitHold, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_HOLD_COMMIT};
    struct inventory_hold_change *change = &command.hold_change;
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    TRY(check_count("lines", request->n_lines, 0,
                    (size_t)service->settings->hold_lines_max, problem));
    TRY(intake_hold_lines(request->lines, request->n_lines, edge->arena, &change->lines,
                          problem));
    TRY(intake_buyer(service, request->buyer, edge->arena, &change->buyer, problem));
    change->line_count = (uint32_t)request->n_lines;
    change->retake = request->late_commit == SOUK__V1__LATE_COMMIT__LATE_COMMIT_RETAKE;
    change->prepare_ms = service->settings->hold_prepare_ms;
    change->whole = true;
    change->compares_buyer = service_cluster_level(service) >= FEATURE_LEVEL_4;
    change->require_stock = request->require_stock;
    one->refused = hold_commit_refused;
    hold_propose(one, &command, hold_commit_done);
    return STATUS_OK;
}

RPC_INTAKE(ExtendHold, edge_one, one)
{
    struct inventory_command command = {.kind = INVENTORY_HOLD_EXTEND};
    struct inventory_hold_change *change = &command.hold_change;
    TRY(EDGE_IDENTITY(edge, request, &command.identity, problem));
    TRY(hold_change_begin(one, &command, request->hold_id, problem));
    change->life_max_ms = service->settings->hold_ttl_max_s * 1000;
    change->ttl_ms = service->settings->hold_ttl_default_s * 1000;
    if (change->ttl_ms > change->life_max_ms) {
        change->ttl_ms = change->life_max_ms;
    }
    if (request->ttl != NULL) {
        change->ttl_kind = HOLD_TTL_DURATION;
        TRY(check_ttl("ttl", request->ttl, change->life_max_ms, &change->ttl_ms,
                      problem));
    }
    hold_propose(one, &command, extend_hold_done);
    return STATUS_OK;
}

/* --- Reading ----------------------------------------------------------------------- */

bool hold_found(struct edge_one *one)
{
    const struct inventory_answer *answer = &one->answer.inventory;
    if (answer->hold_count > 0 &&
        warehouse_sees_hold(warehouse_of(one->edge.rpc), &answer->holds[0])) {
        return true;
    }
    edge_fail_not_found(&one->edge, "hold_id", "hold", one->named, NULL);
    return false;
}

static void hold_got(struct edge_one *one)
{
    struct reply reply = {.arena = one->edge.arena};
    Souk__V1__GetHoldResponse response = SOUK__V1__GET_HOLD_RESPONSE__INIT;
    if (!hold_found(one)) {
        return;
    }
    response.hold = warehouse_reply_hold(warehouse_of(one->edge.rpc), &reply,
                                         &one->answer.inventory.holds[0]);
    response.stamp = reply_stamp(&reply, &one->call.stamp);
    if (reply.failed) {
        edge_fail_memory(&one->edge);
        return;
    }
    hold_promise_reply(one, &response);
}

RPC_INTAKE(GetHold, edge_one, one)
{
    struct inventory_hold_id hold_id;
    struct slice id;
    TRY(check_plain_id("hold_id", request->hold_id, &id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    if (inventory_hold_id_parse(id, &hold_id) != STATUS_OK) {
        return refusal_missing(problem, "hold_id", "hold", id, NULL);
    }
    one->named = id;
    one->query = INVENTORY_READ(HOLD, .hold_id = hold_id);
    edge_ask(one, SHARD_MAP_SKU, hold_id.anchor, hold_got);
    return STATUS_OK;
}

EDGE_LIST_ITEM(hold_item, holds, reply_hold)

RPC_INTAKE(ListHolds, edge_list, list)
{
    struct slice owner;
    TRY(check_text("owner", request->owner, INVENTORY_ID_BYTES_MAX, &owner, problem));
    if (owner.size == 0) {
        return problem_set(problem, STATUS_INVALID, "owner", "owner is required");
    }
    const struct edge_listing listing = {
        .list = PAGE_LIST_HOLDS,
        .fingerprint = hash64(owner, service->map->hash_seed),
        EDGE_LIST_REQUEST(request),
        .query = {.kind = INVENTORY_QUERY_HOLD_LIST, .owner = owner},
        .count_offset = EDGE_LIST_COUNT(hold_count),
        .item = hold_item};
    return edge_list_start(list, &listing, problem);
}
