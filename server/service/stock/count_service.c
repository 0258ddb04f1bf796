/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A count is kept by each shard for its own SKUs. Start and close go to all SKU shards, a
 * submission to those that its lines lie on; every shard remembers the request id, so a
 * call that ended half-way goes on when it is made again.
 */

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/access/warehouse.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/convert/reply_fields.h"
#include "shard/replica/command.h"

enum {
    COUNT_DIFFERENCES_MAX = 1000, /* shown of an open count */
};

/* --- To several shards ------------------------------------------------------------- */

/* One request about a count, through all its rounds. */
struct count_call {
    struct inventory_command command;
    struct inventory_query query;
    const uint64_t *keys; /* of the lines of a submission */
    char **sku_ids;
    struct problem problem; /* of a command that is not valid */
    /* Of a submission that one shard has refused, because it has no such count. */
    size_t gap_line;   /* the first on that shard */
    bool gap_recorded; /* other shards have taken their lines */
};

static struct inventory_command *count_begin(struct edge_many *many,
                                             enum inventory_command_kind kind)
{
    struct count_call *call = many->user =
        arena_zalloc(many->scatter.arena, sizeof *call);
    call->command.kind = kind;
    if (kind != 0) {
        edge_allow_steps(&many->edge);
    }
    return &call->command;
}

/* A submission gets the shard's lines. Other commands stand under the shard's first hash. */
static enum status count_fill_command(struct shard_request *part, void *user)
{
    struct edge_many *many = user;
    struct count_call *call = many->user;
    struct inventory_command command = call->command;
    unsigned shard;
    if (command.kind == INVENTORY_COUNT_SUBMIT) {
        const Souk__V1__SubmitCountRequest *request = many->request;
        struct inventory_count_line *lines =
            arena_zalloc(part->arena, part->item_count * sizeof *lines);
        for (uint32_t i = 0; i < part->item_count; i++) {
            lines[i].sku_id = slice_from_string(request->lines[part->items[i]]->sku_id);
            lines[i].counted = request->lines[part->items[i]]->counted;
            TRY(intake_counted_lots(request->lines[part->items[i]], part->arena,
                                    &lines[i].lots, &call->problem));
        }
        command.count_submit.lines = lines;
        command.count_submit.line_count = part->item_count;
    } else {
        command.identity.anchor = part->range->start;
    }
    return edge_encode_sku(&many->edge, &command, shard_request_commands(part, 1), &shard,
                           &call->problem);
}

static enum status count_fill_query(struct shard_request *part, void *user)
{
    const struct edge_many *many = user;
    part->query.kind = REPLICA_QUERY_INVENTORY;
    part->query.inventory = ((const struct count_call *)many->user)->query;
    return STATUS_OK;
}

/* Runs a round at the shards of the lines or, with `all`, at every SKU shard. */
static void count_round(struct edge_many *many, bool all, scatter_fill *fill,
                        edge_many_finish *finish)
{
    struct count_call *call = many->user;
    const Souk__V1__SubmitCountRequest *request = many->request;
    enum status status = all ? scatter_all(&many->scatter, SHARD_MAP_SKU, fill, many)
                             : scatter_group(&many->scatter, SHARD_MAP_SKU, call->keys,
                                             (uint32_t)request->n_lines, fill, many);
    if (status != STATUS_OK) {
        edge_fail(&many->edge, &call->problem);
    } else {
        edge_many_submit(many, finish);
    }
}

static void count_read(struct edge_many *many, bool all, struct slice count_id,
                       uint32_t differences_max, edge_many_finish *finish)
{
    ((struct count_call *)many->user)->query =
        (struct inventory_query){.kind = INVENTORY_QUERY_COUNT,
                                 .identifier = count_id,
                                 .page_size = differences_max};
    count_round(many, all, count_fill_query, finish);
}

/* --- Bound warehouses -------------------------------------------------------------- */

/* False: the count is open at a location that is not the caller's. */
static bool count_own_location(const struct edge_many *asked, struct slice *out)
{
    const struct warehouse *warehouse = warehouse_of(asked->edge.rpc);
    /* Any of its own will do if none is open: the call may be a retry. */
    *out = slice_from_string((const char *)warehouse->locations.data);
    for (unsigned p = 0; p < asked->scatter.part_count; p++) {
        const struct inventory_open_count *count =
            asked->scatter.parts[p]->answer.inventory.open_count;
        if (count != NULL && !warehouse_has_location(warehouse, count->location_id)) {
            return false;
        }
        *out = count != NULL ? count->location_id : *out;
    }
    return true;
}

static void count_submit_lines(struct edge_many *many);
static void count_closed(struct edge_many *many);

/* A submission or a closing names no location, so that of the count is read first. The command
 * then carries it, which from feature level 3 on also stops it at a count that began meanwhile. */
static void count_guarded(struct edge_many *many)
{
    struct inventory_command *command = &((struct count_call *)many->user)->command;
    bool closing = command->kind == INVENTORY_COUNT_CLOSE;
    if (!edge_many_read_ok(many)) {
        return;
    }
    if (!count_own_location(many, closing ? &command->count_close.location_id
                                          : &command->count_submit.location_id)) {
        EDGE_FAIL(&many->edge, STATUS_PERMISSION_DENIED, "count_id",
                  "count_id: this count is of a location that is not in this "
                  "certificate");
    } else if (closing) {
        count_round(many, true, count_fill_command, count_closed);
    } else {
        count_submit_lines(many);
    }
}

/* --- Refusals ---------------------------------------------------------------------- */

static void count_refusal(const struct shard_request *part, const char *count_id,
                          struct problem *out)
{
    const struct inventory_outcome *outcome = &part->outcomes[0].inventory;
    inventory_outcome_problem(outcome, out);
    if (outcome->status == STATUS_NOT_FOUND &&
        outcome->field == INVENTORY_FIELD_COUNT_ID) {
        refusal_missing(out, "count_id", "open count", slice_from_string(count_id),
                        "StartCount");
    } else if (outcome->status == STATUS_ALREADY_EXISTS &&
               outcome->field != INVENTORY_FIELD_SERIALS) {
        bool taken = outcome->field == INVENTORY_FIELD_LOCATION_ID;
        problem_set(out, outcome->status, taken ? "location_id" : "count_id", "%s",
                    taken ? "another count is open at this location; close it first"
                          : "this count is open at another location, or with another "
                            "baseline");
    } else if (outcome->status == STATUS_QUANTITY_LIMIT &&
               outcome->field == INVENTORY_FIELD_COUNT_ID) {
        problem_set(out, outcome->status, "lines",
                    "a count has at most %d SKUs in a shard; close it and start another",
                    INVENTORY_COUNT_LINES_MAX);
    }
}

static void count_unknown_sku(const Souk__V1__SubmitCountRequest *request, size_t index,
                              struct problem *out)
{
    refusal_missing(out, FIELD_PATH("lines[%zu].sku_id", index), "SKU",
                    slice_from_string(request->lines[index]->sku_id), "UpsertSku");
}

/* Where the shard's k-th line of the refused part stands in the request. */
static void count_refusal_line(const struct shard_request *part,
                               const Souk__V1__SubmitCountRequest *request,
                               struct problem *out)
{
    const struct inventory_outcome *outcome = &part->outcomes[0].inventory;
    if (outcome->status == STATUS_NOT_FOUND && outcome->field == INVENTORY_FIELD_SKU_ID) {
        count_unknown_sku(request, part->items[outcome->line], out);
    } else if (outcome->field >= INVENTORY_FIELD_LOT &&
               outcome->field <= INVENTORY_FIELD_LOT_EXPIRY) {
        const struct problem cause = *out;
        const size_t index = part->items[outcome->line];
        problem_set(out, outcome->status, FIELD_PATH("lines[%zu].lots", index), "%s: %s",
                    request->lines[index]->sku_id, cause.message);
    }
}

/* The first part that was not done; NULL: all were. A shard that does not know a count
 * which others know has nothing to close. */
static const struct shard_request *count_failed(const struct edge_many *many,
                                                bool closing)
{
    const struct shard_request *unknown = NULL;
    unsigned done = 0;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        enum status status = part->status;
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
    const struct shard_request *part = count_failed(many, closing);
    struct problem problem;
    if (part == NULL) {
        return false;
    }
    if (edge_many_fenced_halfway(many)) {
        return true;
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
static void count_reply(struct edge_many *many, const struct reply *reply,
                        const ProtobufCMessage *response)
{
    if (!reply->failed) {
        edge_many_write_trailers(many);
    }
    edge_reply(&many->edge, reply, response);
}

/* --- Start ------------------------------------------------------------------------- */

/* The location is the one thing that a start names and that may be missing. */
static bool count_nowhere(struct edge_many *many, const char *location_id)
{
    const struct shard_request *part = count_failed(many, false);
    if (part == NULL || part->call.status != STATUS_OK ||
        part->outcomes[0].status != STATUS_NOT_FOUND) {
        return false;
    }
    edge_fail_not_found(&many->edge, "location_id", "location",
                        slice_from_string(location_id), "UpsertLocation");
    return true;
}

static void count_started(struct edge_many *many)
{
    const Souk__V1__StartCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__StartCountResponse response = SOUK__V1__START_COUNT_RESPONSE__INIT;
    if (!count_nowhere(many, request->location_id) &&
        !count_refused(many, request->count_id, false, NULL)) {
        int64_t start_ms = many->scatter.parts[0]->outcomes[0].inventory.count.start_ms;
        response.count_id = request->count_id;
        response.location_id = request->location_id;
        response.start_time = reply_time(&reply, start_ms);
        response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
        count_reply(many, &reply, &response.base);
    }
}

RPC_INTAKE(StartCount, edge_many, many)
{
    struct inventory_command *command = count_begin(many, INVENTORY_COUNT_START);
    struct inventory_count_start *start = &command->count_start;
    start->at_submit =
        request->baseline == SOUK__V1__COUNT_BASELINE__COUNT_BASELINE_SUBMIT;
    TRY(EDGE_IDENTITY(edge, request, &command->identity, problem));
    TRY(check_plain_id("count_id", request->count_id, &start->count_id, problem));
    TRY(check_id("location_id", request->location_id, &start->location_id, problem));
    count_round(many, true, count_fill_command, count_started);
    return STATUS_OK;
}

/* --- Submit ------------------------------------------------------------------------ */

static void count_gap_asked(struct edge_many *asked)
{
    const Souk__V1__SubmitCountRequest *request = asked->request;
    const struct count_call *call = asked->user;
    struct problem problem;
    bool open = call->gap_recorded;
    for (unsigned p = 0; p < asked->scatter.part_count; p++) {
        const struct shard_request *part = asked->scatter.parts[p];
        open = open || (part->call.status == STATUS_OK &&
                        part->answer.inventory.open_count != NULL);
    }
    if (open) {
        problem_set(&problem, STATUS_NOT_FOUND, "count_id",
                    "the count is open, but not on the shard of lines[%zu], as after a "
                    "recovery; %s recorded. Start the count again with the same id, then "
                    "submit again",
                    call->gap_line,
                    call->gap_recorded ? "only some lines were" : "no line was");
    } else {
        refusal_missing(&problem, "count_id", "open count",
                        slice_from_string(request->count_id), "StartCount");
    }
    edge_fail(&asked->edge, &problem);
}

/* Fails the call, once it is known whether other shards have the count. */
static void count_gap_ask(struct edge_many *many, const struct shard_request *refused)
{
    struct count_call *call = many->user;
    call->gap_line = refused->items[0];
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        call->gap_recorded |= many->scatter.parts[p]->status == STATUS_OK;
    }
    count_read(many, true, call->command.count_submit.count_id, 1, count_gap_asked);
}

static void count_submitted(struct edge_many *many)
{
    const struct shard_request *failed = count_failed(many, false);
    const Souk__V1__SubmitCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__SubmitCountResponse response = SOUK__V1__SUBMIT_COUNT_RESPONSE__INIT;
    if (failed != NULL && failed->call.status == STATUS_OK &&
        failed->outcomes[0].status == STATUS_NOT_FOUND &&
        failed->outcomes[0].inventory.field == INVENTORY_FIELD_COUNT_ID) {
        count_gap_ask(many, failed);
    } else if (!count_refused(many, request->count_id, false, request)) {
        for (unsigned p = 0; p < many->scatter.part_count; p++) {
            response.lines += many->scatter.parts[p]->outcomes[0].inventory.count.lines;
        }
        response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
        count_reply(many, &reply, &response.base);
    }
}

/* The SKU of the first line that a shard does not know; false: all are known. */
static bool count_unknown(const struct edge_many *many, struct problem *out)
{
    const Souk__V1__SubmitCountRequest *request = many->request;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        for (uint32_t i = 0; i < part->item_count; i++) {
            size_t index = part->items[i];
            if (part->answer.inventory.checks[i].status == STATUS_NOT_FOUND) {
                count_unknown_sku(request, index, out);
                return true;
            }
        }
    }
    return false;
}

/* Every shard has been asked for its SKUs: now they may be submitted. */
static void count_known(struct edge_many *many)
{
    struct problem problem;
    if (!edge_many_read_ok(many)) {
        return;
    }
    if (count_unknown(many, &problem)) {
        edge_fail(&many->edge, &problem);
    } else {
        count_round(many, false, count_fill_command, count_submitted);
    }
}

/* Lines on several shards are decided by each for itself: that none is refused for a SKU
 * that another shard lacks, all are asked first. */
static void count_submit_lines(struct edge_many *many)
{
    const Souk__V1__SubmitCountRequest *request = many->request;
    const struct count_call *call = many->user;
    const struct shard_map *map = shard_map_newest(many->edge.service->map);
    struct inventory_check_line *lines =
        arena_alloc(many->scatter.arena, request->n_lines * sizeof *lines);
    const struct inventory_query query = {.kind = INVENTORY_QUERY_CHECK,
                                          .check_lines = lines};
    struct problem problem;
    bool several = false;
    for (size_t i = 0; i < request->n_lines; i++) {
        lines[i] = (struct inventory_check_line){.quantity = 1};
        several = several || shard_map_find(map, SHARD_MAP_SKU, call->keys[i]) !=
                                 shard_map_find(map, SHARD_MAP_SKU, call->keys[0]);
    }
    if (!several) {
        count_round(many, false, count_fill_command, count_submitted);
    } else if (edge_many_by_sku(many, "lines", call->sku_ids, request->n_lines, &query,
                                &problem) == STATUS_OK) {
        edge_many_submit(many, count_known);
    } else {
        edge_fail(&many->edge, &problem);
    }
}

RPC_INTAKE(SubmitCount, edge_many, many)
{
    struct inventory_command *command = count_begin(many, INVENTORY_COUNT_SUBMIT);
    TRY(EDGE_IDENTITY(edge, request, &command->identity, problem));
    TRY(check_plain_id("count_id", request->count_id, &command->count_submit.count_id,
                       problem));
    struct count_call *call = many->user;
    TRY(check_count("lines", request->n_lines, 1, INVENTORY_COUNT_SUBMIT_MAX, problem));
    call->sku_ids =
        (char **)arena_alloc(many->scatter.arena, request->n_lines * sizeof(char *));
    for (size_t i = 0; i < request->n_lines; i++) {
        const Souk__V1__CountedLine *line = request->lines[i];
        TRY(check_id(FIELD_PATH("lines[%zu].sku_id", i), line->sku_id, NULL, problem));
        REJECT_IF(line->counted < 0, FIELD_PATH("lines[%zu].counted", i),
                  "must not be negative");
        call->sku_ids[i] = line->sku_id;
    }
    TRY(edge_many_sku_keys(many, "lines", call->sku_ids, request->n_lines, &call->keys,
                           problem));
    if (warehouse_of(edge->rpc) == NULL) {
        count_submit_lines(many);
    } else {
        count_read(many, false, command->count_submit.count_id, 1, count_guarded);
    }
    return STATUS_OK;
}

/* --- Close ------------------------------------------------------------------------- */

static int64_t count_sum(int64_t sum, int64_t more)
{
    return sum > INT64_MAX - more ? INT64_MAX : sum + more;
}

static void count_closed(struct edge_many *many)
{
    const Souk__V1__CloseCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__CloseCountResponse response = SOUK__V1__CLOSE_COUNT_RESPONSE__INIT;
    if (count_refused(many, request->count_id, true, NULL)) {
        return;
    }
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct inventory_outcome *outcome =
            &many->scatter.parts[p]->outcomes[0].inventory;
        const struct inventory_count_totals *count = &outcome->count;
        if (outcome->status != STATUS_OK) {
            continue; /* it never heard of the count */
        }
        response.location_id = reply_text(&reply, count->location_id);
        response.start_time = reply_time(&reply, count->start_ms);
        response.lines += count->lines;
        response.changed += count->changed;
        response.missing += count->missing;
        response.cut += count->cut;
        response.superseded += count->superseded;
        response.units_found = count_sum(response.units_found, count->found);
        response.units_lost = count_sum(response.units_lost, count->lost);
    }
    response.stamps = edge_many_stamps(many, &reply, &response.n_stamps);
    count_reply(many, &reply, &response.base);
}

RPC_INTAKE(CloseCount, edge_many, many)
{
    struct inventory_command *command = count_begin(many, INVENTORY_COUNT_CLOSE);
    command->count_close.discard = request->discard;
    TRY(EDGE_IDENTITY(edge, request, &command->identity, problem));
    TRY(check_plain_id("count_id", request->count_id, &command->count_close.count_id,
                       problem));
    if (warehouse_of(edge->rpc) == NULL) {
        count_round(many, true, count_fill_command, count_closed);
    } else {
        count_read(many, true, command->count_close.count_id, 1, count_guarded);
    }
    return STATUS_OK;
}

/* --- Get --------------------------------------------------------------------------- */

/* clang-format off */
static REPLY_FIELDS(count_difference_reply, inventory_counted, CountDifference, count_difference,
    (TEXT, sku_id)
    (NUMBER, counted)
    (NUMBER, expected, baseline))
    /* clang-format on */

    /* False: no shard knows of it. */
    static bool count_get_fill(const struct edge_many *many, struct reply *reply,
                               Souk__V1__GetCountResponse *response)
{
    bool found = false;
    REPLY_ROOM(reply, response->differences, COUNT_DIFFERENCES_MAX);
    for (unsigned p = 0; p < many->scatter.part_count && !reply->failed; p++) {
        const struct inventory_open_count *count =
            many->scatter.parts[p]->answer.inventory.open_count;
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
        for (uint32_t i = 0; i < count->difference_count &&
                             response->n_differences < COUNT_DIFFERENCES_MAX;
             i++) {
            response->differences[response->n_differences++] =
                count_difference_reply(reply, &count->differences[i]);
        }
    }
    response->stamps = edge_many_stamps(many, reply, &response->n_stamps);
    return found;
}

static void count_got(struct edge_many *many)
{
    const Souk__V1__GetCountRequest *request = many->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__GetCountResponse response = SOUK__V1__GET_COUNT_RESPONSE__INIT;
    if (edge_many_read_ok(many)) {
        response.count_id = request->count_id;
        if (!count_get_fill(many, &reply, &response) && !reply.failed) {
            edge_fail_not_found(&many->edge, "count_id", "open count",
                                slice_from_string(request->count_id), "StartCount");
        } else {
            edge_many_reply(many, &reply, &response.base);
        }
    }
}

RPC_INTAKE(GetCount, edge_many, many)
{
    (void)count_begin(many, 0);
    struct slice count_id;
    TRY(check_plain_id("count_id", request->count_id, &count_id, problem));
    TRY(edge_read_options(edge, request->read, problem));
    count_read(many, true, count_id, COUNT_DIFFERENCES_MAX, count_got);
    return STATUS_OK;
}
