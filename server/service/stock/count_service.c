/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A count is kept by each shard for its own SKUs. Start and close go to all SKU shards, a
 * submission to those that its lines lie on; every shard remembers the request id, so a
 * call that ended half-way goes on when it is made again.
 */
#include "server/service/stock/count_service.h"

#include <stdio.h>

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "shard/replica/command.h"

enum {
    COUNT_FIELD_BYTES = 64,
    COUNT_DIFFERENCES_MAX = 1000, /* shown of an open count */
};

/* --- To several shards ------------------------------------------------------------- */

static enum status count_memory(struct problem *problem)
{
    return problem_set(problem, STATUS_TOO_LARGE, "", "%s",
                       status_text(STATUS_TOO_LARGE));
}

/* The part's one command. Its shard is known, whatever else lies in the part's group. */
static enum status count_part(struct edge_many *many, struct edge_part *part,
                              struct inventory_command *command, struct problem *problem)
{
    const struct shard_map *map = many->edge.service->map;
    struct arena *arena = many->edge.arena;
    TRY(service_check_command(many->edge.service, command, problem));
    command->identity.anchor = inventory_command_anchor(command, map->hash_seed);
    command->identity.fingerprint = inventory_command_fingerprint(command);
    part->commands = arena_alloc(arena, sizeof *part->commands);
    part->outcomes = arena_alloc(arena, sizeof *part->outcomes);
    part->group.count = 1;
    if (part->commands == NULL || part->outcomes == NULL ||
        command_encode_sku(command, arena, &part->commands[0]) != STATUS_OK) {
        return count_memory(problem);
    }
    return STATUS_OK;
}

/* A part for every SKU shard. */
static enum status count_all_parts(struct edge_many *many, struct problem *problem)
{
    const struct shard_map *map = many->edge.service->map;
    unsigned count = shard_map_count(map, SHARD_MAP_SKU);
    struct fan_group *groups = arena_zalloc(many->edge.arena, count * sizeof *groups);
    struct fan_groups all = {.groups = groups, .count = count};
    for (unsigned i = 0; groups != NULL && i < count; i++) {
        groups[i] = (struct fan_group){.shard = i, .count = 1};
    }
    if (groups == NULL || !edge_many_parts(many, &all, SHARD_MAP_SKU)) {
        return count_memory(problem);
    }
    return STATUS_OK;
}

/* The same command for every SKU shard, under the first hash of each. */
static enum status count_to_all(struct edge_many *many, struct inventory_command *command,
                                struct problem *problem)
{
    const struct shard_map *map = many->edge.service->map;
    TRY(count_all_parts(many, problem));
    for (unsigned p = 0; p < many->part_count; p++) {
        command->identity.anchor = shard_map_range(map, SHARD_MAP_SKU, p)->start;
        TRY(count_part(many, &many->parts[p], command, problem));
    }
    return STATUS_OK;
}

/* Makes every part a question about the count. */
static void count_query(struct edge_many *many, struct slice count_id,
                        uint32_t differences_max)
{
    for (unsigned p = 0; p < many->part_count; p++) {
        many->parts[p].query =
            (struct replica_query){.kind = REPLICA_QUERY_INVENTORY,
                                   .inventory = {.kind = INVENTORY_QUERY_COUNT,
                                                 .identifier = count_id,
                                                 .page_size = differences_max}};
    }
}

/* --- Bound warehouses -------------------------------------------------------------- */

/* A submission or a closing names no location, so that of the count is read first. The command
 * then carries it, which from feature level 3 on also stops it at a count that began meanwhile. */
struct count_guard {
    struct inventory_command command;
    void (*go_on)(struct edge_many *many, struct inventory_command *command);
};

/* False: the count is open at a location that is not the caller's. */
static bool count_own_location(const struct edge_many *asked, struct slice *out)
{
    const struct warehouse *warehouse = warehouse_of(asked->edge.rpc);
    /* Any of its own will do if none is open: the call may be a retry. */
    *out = slice_from_string((const char *)warehouse->locations.data);
    for (unsigned p = 0; p < asked->part_count; p++) {
        const struct inventory_open_count *count =
            asked->parts[p].answer.inventory.open_count;
        if (count != NULL && !warehouse_has_location(warehouse, count->location_id)) {
            return false;
        }
        *out = count != NULL ? count->location_id : *out;
    }
    return true;
}

static void count_guarded(struct edge_many *asked)
{
    struct count_guard *guard = asked->user;
    struct inventory_command *command = &guard->command;
    struct slice *kept = command->kind == INVENTORY_COUNT_CLOSE
                             ? &command->count_close.location_id
                             : &command->count_submit.location_id;
    struct edge_many *many;
    struct problem problem;
    struct slice location;
    if (!edge_many_read_ok(asked)) {
        edge_many_done(asked);
        return;
    }
    if (!count_own_location(asked, &location)) {
        problem_set(&problem, STATUS_PERMISSION_DENIED, "count_id",
                    "count_id: this count is of a location that is not in this "
                    "certificate");
        edge_fail(&asked->edge, &problem);
    } else if ((*kept = arena_slice(asked->edge.arena, location)).size == 0) {
        edge_fail_memory(&asked->edge);
    } else if ((many = edge_many_from(&asked->edge, asked->request)) != NULL) {
        guard->go_on(many, command);
    }
    edge_many_done(asked);
}

/* Asks the shards of `many`, and goes on with a new one that has no parts yet. */
static void count_guard(struct edge_many *many, struct slice count_id,
                        const struct count_guard *guard)
{
    many->user = arena_copy(many->edge.arena, guard, sizeof *guard);
    if (many->user == NULL) {
        edge_fail_memory(&many->edge);
        return;
    }
    count_query(many, count_id, 1);
    edge_many_submit(many, count_guarded);
}

/* --- Refusals ---------------------------------------------------------------------- */

static void count_refusal(const struct edge_part *part, const char *count_id,
                          struct problem *out)
{
    const struct inventory_outcome *outcome = &part->outcomes[0].inventory;
    inventory_outcome_problem(outcome, out);
    if (outcome->status == STATUS_NOT_FOUND &&
        outcome->field == INVENTORY_FIELD_COUNT_ID) {
        refusal_missing(out, "count_id", "open count", slice_from_string(count_id),
                        "StartCount");
    } else if (outcome->status == STATUS_ALREADY_EXISTS) {
        bool taken = outcome->field == INVENTORY_FIELD_LOCATION_ID;
        problem_set(out, outcome->status, taken ? "location_id" : "count_id", "%s",
                    taken ? "another count is open at this location; close it first"
                          : "this count is open at another location, or with another "
                            "baseline");
    } else if (outcome->status == STATUS_QUANTITY_LIMIT) {
        problem_set(out, outcome->status, "lines",
                    "a count has at most %d SKUs in a shard; close it and start another",
                    INVENTORY_COUNT_LINES_MAX);
    }
}

static void count_unknown_sku(const Souk__V1__SubmitCountRequest *request, size_t index,
                              struct problem *out)
{
    char field[COUNT_FIELD_BYTES];
    snprintf(field, sizeof field, "lines[%zu].sku_id", index);
    refusal_missing(out, field, "SKU", slice_from_string(request->lines[index]->sku_id),
                    "UpsertSku");
}

/* Where the shard's k-th line of the refused part stands in the request. */
static void count_refusal_line(const struct edge_part *part,
                               const Souk__V1__SubmitCountRequest *request,
                               struct problem *out)
{
    const struct inventory_outcome *outcome = &part->outcomes[0].inventory;
    if (outcome->status == STATUS_NOT_FOUND && outcome->field == INVENTORY_FIELD_SKU_ID) {
        count_unknown_sku(request, part->group.items[outcome->line], out);
    }
}

static enum status count_part_status(const struct edge_part *part)
{
    return part->call.status != STATUS_OK ? part->call.status : part->outcomes[0].status;
}

/* The first part that was not done; NULL: all were. A shard that does not know a count
 * which others know has nothing to close. */
static const struct edge_part *count_failed(const struct edge_many *many, bool closing)
{
    const struct edge_part *unknown = NULL;
    unsigned done = 0;
    for (unsigned p = 0; p < many->part_count; p++) {
        const struct edge_part *part = &many->parts[p];
        enum status status = count_part_status(part);
        if (status == STATUS_OK) {
            done++;
        } else if (closing && part->call.status == STATUS_OK &&
                   status == STATUS_NOT_FOUND) {
            unknown = unknown != NULL ? unknown : part;
        } else {
            return part;
        }
    }
    return done == 0 ? unknown : NULL;
}

/* True when the call has been answered with a refusal. */
static bool count_refused(struct edge_many *many, const char *count_id, bool closing,
                          const Souk__V1__SubmitCountRequest *submitted)
{
    const struct edge_part *part = count_failed(many, closing);
    struct problem problem;
    if (part == NULL) {
        return false;
    }
    if (part->call.status != STATUS_OK) {
        edge_fail_status(&many->edge, part->call.status);
        return true;
    }
    count_refusal(part, count_id, &problem);
    if (submitted != NULL) {
        count_refusal_line(part, submitted, &problem);
    }
    edge_fail(&many->edge, &problem);
    return true;
}

/* Fails the call when the reply did not fit; else its trailers go out. */
static bool count_replies(struct edge_many *many, const struct reply *reply)
{
    if (reply->failed) {
        edge_fail_memory(&many->edge);
        return false;
    }
    edge_many_trailers(many);
    return true;
}

/* --- Start ------------------------------------------------------------------------- */

/* The location is the one thing that a start names and that may be missing. */
static bool count_nowhere(struct edge_many *many, const char *location_id)
{
    const struct edge_part *part = count_failed(many, false);
    struct problem problem;
    if (part == NULL || part->call.status != STATUS_OK ||
        part->outcomes[0].status != STATUS_NOT_FOUND) {
        return false;
    }
    refusal_missing(&problem, "location_id", "location", slice_from_string(location_id),
                    "UpsertLocation");
    edge_fail(&many->edge, &problem);
    return true;
}

static void count_started(struct edge_many *many)
{
    const Souk__V1__StartCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__StartCountResponse response = SOUK__V1__START_COUNT_RESPONSE__INIT;
    if (!count_nowhere(many, request->location_id) &&
        !count_refused(many, request->count_id, false, NULL)) {
        int64_t start_ms = many->parts[0].outcomes[0].inventory.count.start_ms;
        response.count_id = request->count_id;
        response.location_id = request->location_id;
        response.start_time = reply_time(&reply, start_ms);
        response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
        if (count_replies(many, &reply)) {
            souk__v1__stock_service__start_count__reply(many->edge.rpc, &response);
        }
    }
    edge_many_done(many);
}

void stock_start_count(struct rpc_call *rpc, const Souk__V1__StartCountRequest *request,
                       void *context)
{
    struct edge_many *many = edge_many_new(context, rpc, request);
    struct inventory_command command = {.kind = INVENTORY_COUNT_START};
    struct inventory_count_start *start = &command.count_start;
    struct problem problem;
    if (many == NULL) {
        return;
    }
    start->at_submit =
        request->baseline == SOUK__V1__COUNT_BASELINE__COUNT_BASELINE_SUBMIT;
    if (edge_identity(&many->edge, request->request_id, request->request_time,
                      &command.identity, &problem) != STATUS_OK ||
        check_plain_id("count_id", request->count_id, &start->count_id, &problem) !=
            STATUS_OK ||
        check_id("location_id", request->location_id, &start->location_id, &problem) !=
            STATUS_OK ||
        count_to_all(many, &command, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    edge_many_submit(many, count_started);
}

/* --- Submit ------------------------------------------------------------------------ */

/* A submission that one shard has refused, because it has no such count. */
struct count_gap {
    size_t line;   /* the first on that shard */
    bool recorded; /* other shards have taken their lines */
};

static void count_gap_asked(struct edge_many *asked)
{
    const Souk__V1__SubmitCountRequest *request = asked->request;
    const struct count_gap *gap = asked->user;
    struct problem problem;
    bool open = gap->recorded;
    for (unsigned p = 0; p < asked->part_count; p++) {
        const struct edge_part *part = &asked->parts[p];
        open = open || (part->call.status == STATUS_OK &&
                        part->answer.inventory.open_count != NULL);
    }
    if (open) {
        problem_set(&problem, STATUS_NOT_FOUND, "count_id",
                    "the count is open, but not on the shard of lines[%zu], as after a "
                    "recovery; %s recorded. Start the count again with the same id, then "
                    "submit again",
                    gap->line, gap->recorded ? "only some lines were" : "no line was");
    } else {
        refusal_missing(&problem, "count_id", "open count",
                        slice_from_string(request->count_id), "StartCount");
    }
    edge_fail(&asked->edge, &problem);
    edge_many_done(asked);
}

/* Fails the call, once it is known whether other shards have the count. */
static void count_gap_ask(struct edge_many *submitted, const struct edge_part *refused)
{
    const Souk__V1__SubmitCountRequest *request = submitted->request;
    struct edge_many *many = edge_many_from(&submitted->edge, request);
    struct count_gap gap = {.line = refused->group.items[0]};
    struct problem problem;
    if (many == NULL) {
        return;
    }
    for (unsigned p = 0; p < submitted->part_count; p++) {
        gap.recorded |= count_part_status(&submitted->parts[p]) == STATUS_OK;
    }
    many->user = arena_copy(many->edge.arena, &gap, sizeof gap);
    if (many->user == NULL || count_all_parts(many, &problem) != STATUS_OK) {
        edge_fail_memory(&many->edge);
        return;
    }
    count_query(many, slice_from_string(request->count_id), 1);
    edge_many_submit(many, count_gap_asked);
}

static void count_submitted(struct edge_many *many)
{
    const struct edge_part *failed = count_failed(many, false);
    const Souk__V1__SubmitCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__SubmitCountResponse response = SOUK__V1__SUBMIT_COUNT_RESPONSE__INIT;
    if (failed != NULL && failed->call.status == STATUS_OK &&
        failed->outcomes[0].status == STATUS_NOT_FOUND &&
        failed->outcomes[0].inventory.field == INVENTORY_FIELD_COUNT_ID) {
        count_gap_ask(many, failed);
    } else if (!count_refused(many, request->count_id, false, request)) {
        for (unsigned p = 0; p < many->part_count; p++) {
            response.lines += many->parts[p].outcomes[0].inventory.count.lines;
        }
        response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
        if (count_replies(many, &reply)) {
            souk__v1__stock_service__submit_count__reply(many->edge.rpc, &response);
        }
    }
    edge_many_done(many);
}

/* Checks the lines, and makes a part for each shard that has some. */
static enum status count_line_parts(struct edge_many *many, struct problem *problem)
{
    const Souk__V1__SubmitCountRequest *request = many->request;
    char field[COUNT_FIELD_BYTES];
    char **sku_ids;
    TRY(check_count("lines", request->n_lines, 1, INVENTORY_COUNT_SUBMIT_MAX, problem));
    sku_ids = arena_alloc(many->edge.arena, request->n_lines * sizeof *sku_ids);
    if (sku_ids == NULL) {
        return count_memory(problem);
    }
    for (size_t i = 0; i < request->n_lines; i++) {
        const Souk__V1__CountedLine *line = request->lines[i];
        snprintf(field, sizeof field, "lines[%zu].sku_id", i);
        TRY(check_id(field, line->sku_id, NULL, problem));
        snprintf(field, sizeof field, "lines[%zu].counted", i);
        if (line->counted < 0) {
            return problem_set(problem, STATUS_INVALID, field, "%s: must not be negative",
                               field);
        }
        sku_ids[i] = line->sku_id;
    }
    return edge_many_by_sku(many, "lines", sku_ids, request->n_lines, problem);
}

/* Each part gets its lines, in the order of the request. */
static enum status count_split(struct edge_many *many,
                               const Souk__V1__SubmitCountRequest *request,
                               struct inventory_command *command, struct problem *problem)
{
    for (unsigned p = 0; p < many->part_count; p++) {
        struct edge_part *part = &many->parts[p];
        uint32_t count = part->group.count;
        struct inventory_count_line *lines =
            arena_alloc(many->edge.arena, count * sizeof *lines);
        if (lines == NULL) {
            return count_memory(problem);
        }
        for (uint32_t i = 0; i < count; i++) {
            const Souk__V1__CountedLine *line = request->lines[part->group.items[i]];
            lines[i].sku_id = slice_from_string(line->sku_id);
            lines[i].counted = line->counted;
        }
        command->count_submit.lines = lines;
        command->count_submit.line_count = count;
        TRY(count_part(many, part, command, problem));
    }
    return STATUS_OK;
}

/* Into the logs. */
static void count_propose(struct edge_many *many, struct inventory_command *command)
{
    struct problem problem;
    if (count_split(many, many->request, command, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    edge_many_submit(many, count_submitted);
}

/* The SKU of the first line that a shard does not know; false: all are known. */
static bool count_unknown(const struct edge_many *many, struct problem *out)
{
    const Souk__V1__SubmitCountRequest *request = many->request;
    for (unsigned p = 0; p < many->part_count; p++) {
        const struct edge_part *part = &many->parts[p];
        for (uint32_t i = 0; i < part->group.count; i++) {
            size_t index = part->group.items[i];
            if (part->answer.inventory.checks[i].status == STATUS_NOT_FOUND) {
                count_unknown_sku(request, index, out);
                return true;
            }
        }
    }
    return false;
}

/* Every shard has been asked for its SKUs: now they may be submitted. */
static void count_known(struct edge_many *asked)
{
    const Souk__V1__SubmitCountRequest *request = asked->request;
    struct edge_many *many;
    struct problem problem;
    if (edge_many_read_ok(asked)) {
        if (count_unknown(asked, &problem)) {
            edge_fail(&asked->edge, &problem);
        } else if ((many = edge_many_from(&asked->edge, request)) != NULL) {
            if (count_line_parts(many, &problem) != STATUS_OK) {
                edge_fail(&many->edge, &problem);
            } else {
                count_propose(many, asked->user);
            }
        }
    }
    edge_many_done(asked);
}

/* Lines on several shards are decided by each for itself: that none is refused for a SKU
 * that another shard lacks, all are asked first. */
static void count_ask(struct edge_many *many, const struct inventory_command *command)
{
    const Souk__V1__SubmitCountRequest *request = many->request;
    struct arena *arena = many->edge.arena;
    struct inventory_check_line *lines =
        arena_zalloc(arena, request->n_lines * sizeof *lines);
    many->user = arena_copy(arena, command, sizeof *command);
    if (lines == NULL || many->user == NULL) {
        edge_fail_memory(&many->edge);
        return;
    }
    for (size_t i = 0; i < request->n_lines; i++) {
        lines[i].quantity = 1;
    }
    for (unsigned p = 0; p < many->part_count; p++) {
        many->parts[p].query.inventory.kind = INVENTORY_QUERY_CHECK;
        many->parts[p].query.inventory.check_lines = lines;
    }
    edge_many_submit(many, count_known);
}

static void count_submit_lines(struct edge_many *many, struct inventory_command *command)
{
    struct problem problem;
    if (count_line_parts(many, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
    } else if (many->part_count > 1) {
        count_ask(many, command);
    } else {
        count_propose(many, command);
    }
}

void stock_submit_count(struct rpc_call *rpc, const Souk__V1__SubmitCountRequest *request,
                        void *context)
{
    struct edge_many *many = edge_many_new(context, rpc, request);
    struct inventory_command command = {.kind = INVENTORY_COUNT_SUBMIT};
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (edge_identity(&many->edge, request->request_id, request->request_time,
                      &command.identity, &problem) != STATUS_OK ||
        check_plain_id("count_id", request->count_id, &command.count_submit.count_id,
                       &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
    } else if (warehouse_of(rpc) == NULL) {
        count_submit_lines(many, &command);
    } else if (count_line_parts(many, &problem) == STATUS_OK) {
        count_guard(many, command.count_submit.count_id,
                    &(struct count_guard){command, count_submit_lines});
    } else {
        edge_fail(&many->edge, &problem);
    }
}

/* --- Close ------------------------------------------------------------------------- */

static int64_t count_sum(int64_t sum, int64_t more)
{
    return sum > INT64_MAX - more ? INT64_MAX : sum + more;
}

static void count_close_fill(const struct edge_many *many, struct reply *reply,
                             Souk__V1__CloseCountResponse *response)
{
    for (unsigned p = 0; p < many->part_count; p++) {
        const struct inventory_outcome *outcome = &many->parts[p].outcomes[0].inventory;
        const struct inventory_count_totals *count = &outcome->count;
        if (outcome->status != STATUS_OK) {
            continue; /* it never heard of the count */
        }
        response->location_id = reply_text(reply, count->location_id);
        response->start_time = reply_time(reply, count->start_ms);
        response->lines += count->lines;
        response->changed += count->changed;
        response->missing += count->missing;
        response->cut += count->cut;
        response->units_found = count_sum(response->units_found, count->found);
        response->units_lost = count_sum(response->units_lost, count->lost);
    }
    response->stamps = edge_many_stamps(many, reply, &response->n_stamps);
}

static void count_closed(struct edge_many *many)
{
    const Souk__V1__CloseCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__CloseCountResponse response = SOUK__V1__CLOSE_COUNT_RESPONSE__INIT;
    if (!count_refused(many, request->count_id, true, NULL)) {
        count_close_fill(many, &reply, &response);
        if (count_replies(many, &reply)) {
            souk__v1__stock_service__close_count__reply(many->edge.rpc, &response);
        }
    }
    edge_many_done(many);
}

static void count_close_all(struct edge_many *many, struct inventory_command *command)
{
    struct problem problem;
    if (count_to_all(many, command, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    edge_many_submit(many, count_closed);
}

void stock_close_count(struct rpc_call *rpc, const Souk__V1__CloseCountRequest *request,
                       void *context)
{
    struct edge_many *many = edge_many_new(context, rpc, request);
    struct inventory_command command = {.kind = INVENTORY_COUNT_CLOSE,
                                        .count_close = {.discard = request->discard}};
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (edge_identity(&many->edge, request->request_id, request->request_time,
                      &command.identity, &problem) != STATUS_OK ||
        check_plain_id("count_id", request->count_id, &command.count_close.count_id,
                       &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
    } else if (warehouse_of(rpc) == NULL) {
        count_close_all(many, &command);
    } else if (count_all_parts(many, &problem) == STATUS_OK) {
        count_guard(many, command.count_close.count_id,
                    &(struct count_guard){command, count_close_all});
    } else {
        edge_fail(&many->edge, &problem);
    }
}

/* --- Get --------------------------------------------------------------------------- */

static void count_get_differences(const struct inventory_open_count *count,
                                  struct reply *reply,
                                  Souk__V1__GetCountResponse *response)
{
    for (uint32_t i = 0;
         i < count->difference_count && response->n_differences < COUNT_DIFFERENCES_MAX;
         i++) {
        Souk__V1__CountDifference *line = reply_alloc(reply, sizeof *line);
        if (line == NULL) {
            return;
        }
        souk__v1__count_difference__init(line);
        line->sku_id = reply_text(reply, count->differences[i].sku_id);
        line->counted = count->differences[i].counted;
        line->expected = count->differences[i].baseline;
        response->differences[response->n_differences++] = line;
    }
}

/* False: no shard knows of it. */
static bool count_get_fill(const struct edge_many *many, struct reply *reply,
                           Souk__V1__GetCountResponse *response)
{
    bool found = false;
    response->differences =
        reply_alloc(reply, COUNT_DIFFERENCES_MAX * sizeof *response->differences);
    for (unsigned p = 0; p < many->part_count && !reply->failed; p++) {
        const struct inventory_open_count *count =
            many->parts[p].answer.inventory.open_count;
        if (count == NULL ||
            !warehouse_has_location(warehouse_of(many->edge.rpc), count->location_id)) {
            continue;
        }
        found = true;
        response->location_id = reply_text(reply, count->location_id);
        response->start_time = reply_time(reply, count->start_ms);
        response->baseline = count->at_submit
                                 ? SOUK__V1__COUNT_BASELINE__COUNT_BASELINE_SUBMIT
                                 : SOUK__V1__COUNT_BASELINE__COUNT_BASELINE_START;
        response->lines += count->lines;
        response->changed += count->changed;
        response->units_found = count_sum(response->units_found, count->found);
        response->units_lost = count_sum(response->units_lost, count->lost);
        count_get_differences(count, reply, response);
    }
    response->stamps = edge_many_stamps(many, reply, &response->n_stamps);
    return found;
}

static void count_got(struct edge_many *many)
{
    const Souk__V1__GetCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__GetCountResponse response = SOUK__V1__GET_COUNT_RESPONSE__INIT;
    struct problem problem;
    if (edge_many_read_ok(many)) {
        response.count_id = request->count_id;
        if (!count_get_fill(many, &reply, &response) && !reply.failed) {
            refusal_missing(&problem, "count_id", "open count",
                            slice_from_string(request->count_id), "StartCount");
            edge_fail(&many->edge, &problem);
        } else if (count_replies(many, &reply)) {
            souk__v1__stock_service__get_count__reply(many->edge.rpc, &response);
        }
    }
    edge_many_done(many);
}

void stock_get_count(struct rpc_call *rpc, const Souk__V1__GetCountRequest *request,
                     void *context)
{
    struct edge_many *many = edge_many_new(context, rpc, request);
    struct slice count_id;
    struct problem problem;
    if (many == NULL) {
        return;
    }
    if (check_plain_id("count_id", request->count_id, &count_id, &problem) != STATUS_OK ||
        edge_read_options(&many->edge, request->read, &problem) != STATUS_OK ||
        count_all_parts(many, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
        return;
    }
    count_query(many, count_id, COUNT_DIFFERENCES_MAX);
    edge_many_submit(many, count_got);
}
