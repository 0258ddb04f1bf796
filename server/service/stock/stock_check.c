/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.StockService.CheckAvailability: the lines of a question over their shards. */
#include <stdio.h>

#include "proto/souk/v1/stock.grpc-c.h"
#include "server/access/access.h"
#include "server/service/call/kit_read.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply.h"
#include "server/service/stock/check_kits.h"

enum {
    CHECK_FIELD_BYTES = 64,
};

/* --- The question ------------------------------------------------------------------ */

/* What holds for all lines, into `out`. */
static enum status check_question_take(struct edge *edge,
                                       const Souk__V1__CheckAvailabilityRequest *request,
                                       struct inventory_query *out,
                                       struct problem *problem)
{
    struct slice *locations;
    struct geo_point near;
    TRY(edge_read_options(edge, request->read, problem));
    TRY(edge_ids(edge, "location_ids", request->location_ids, request->n_location_ids,
                 &locations, problem));
    TRY(check_text("channel", request->channel, INVENTORY_ID_BYTES_MAX,
                   &out->demand.channel, problem));
    out->location_ids = locations;
    out->locations_known = true;
    out->location_count = (uint32_t)request->n_location_ids;
    out->demand.allow_backorder = request->allow_backorder || request->allow_preorder;
    out->demand.allow_preorder = request->allow_preorder;
    if (request->allow_preorder) {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_3, "allow_preorder",
                                  problem));
    }
    out->demand.allow_split = request->allow_split;
    if (request->allow_split) {
        TRY(service_require_level(edge->service, FEATURE_LEVEL_2, "allow_split",
                                  problem));
    }
    TRY(intake_near(request->near, &near, problem));
    out->near_latitude_e7 = near.latitude_e7;
    out->near_longitude_e7 = near.longitude_e7;
    return STATUS_OK;
}

/* --- The answer -------------------------------------------------------------------- */

static void check_problem(const Souk__V1__AvailabilityLine *line, size_t index,
                          const struct inventory_check *check, struct problem *out)
{
    char field[CHECK_FIELD_BYTES];
    const char *leaf = check->status == STATUS_INSUFFICIENT_STOCK ? "quantity"
                       : check->missing_location                  ? "location_id"
                                                                  : "sku_id";
    snprintf(field, sizeof field, "lines[%zu].%s", index, leaf);
    if (check->status == STATUS_NOT_FOUND && check->missing_location) {
        refusal_missing(out, field, "location", slice_from_string(line->location_id),
                        "UpsertLocation");
    } else if (check->status == STATUS_NOT_FOUND) {
        refusal_missing(out, field, "SKU", slice_from_string(line->sku_id), "UpsertSku");
    } else if (check->status == STATUS_INSUFFICIENT_STOCK) {
        problem_set(out, check->status, field,
                    "requested %lld, and %lld is the most that one location has",
                    (long long)check->requested, (long long)check->location_available);
    } else {
        check_failed(out, field, check->status);
    }
}

static Souk__V1__AvailabilityResult *check_result(struct reply *reply,
                                                  const Souk__V1__AvailabilityLine *line,
                                                  size_t index,
                                                  const struct inventory_check *check)
{
    struct problem problem = {.status = STATUS_OK};
    REPLY_BEGIN(reply, result, AvailabilityResult, availability_result);
    if (check->status != STATUS_OK) {
        check_problem(line, index, check, &problem);
    }
    result->status = reply_item_status(reply, &problem);
    result->requested = check->requested;
    result->available = check->available;
    result->location_id = reply_text(reply, check->location_id);
    result->location_available = check->location_available;
    result->backordered = check->backordered;
    result->promise_time = reply_time(reply, check->promise_ms);
    if (check->distance_m >= 0) {
        result->distance_case = SOUK__V1__AVAILABILITY_RESULT__DISTANCE_DISTANCE_M;
        result->distance_m = check->distance_m;
    }
    return result;
}

static void check_fill(const struct edge_many *many, struct reply *reply,
                       Souk__V1__CheckAvailabilityResponse *response)
{
    const Souk__V1__CheckAvailabilityRequest *request = many->request;
    REPLY_ROOM(reply, response->results, request->n_lines);
    response->stamps = edge_many_stamps(many, reply, &response->n_stamps);
    response->all_available = true;
    for (unsigned p = 0; p < many->scatter.part_count && !reply->failed; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        for (uint32_t i = 0; i < part->item_count; i++) {
            size_t index = part->items[i];
            const struct inventory_check unread = {.status = part->status,
                                                   .requested =
                                                       request->lines[index]->quantity,
                                                   .distance_m = -1};
            const struct inventory_check *check =
                part->status == STATUS_OK ? &part->answer.inventory.checks[i] : &unread;
            response->results[index] =
                check_result(reply, request->lines[index], index, check);
            response->all_available =
                response->all_available && check->status == STATUS_OK;
        }
    }
    response->n_results = request->n_lines;
}

/* With a publishable key, each kit is checked by itself. Lines that share a part would be summed, and
 * so count its units. */
struct separate_kits {
    const Souk__V1__CheckAvailabilityRequest *request;
    const struct slice *kits;
    size_t line; /* that is being checked */
    Souk__V1__CheckAvailabilityResponse response;
};

/* edge_many.user once the kits among the lines are known. */
struct checked_kits {
    const struct slice *kits;
    size_t count;
    const struct slice *inner; /* of every line of the expanded request; NULL: not read */
    struct kit_date *dates;
    unsigned rounds;
    struct separate_kits *separate; /* NULL: the lines are checked together */
};

static void check_ask(struct edge_many *many);

/* Asks for the lines of `request` and the parts of its kits, of which it has at least one. */
static void check_ask_parts(struct edge_many *many,
                            const Souk__V1__CheckAvailabilityRequest *request,
                            const struct slice *kits, struct separate_kits *separate)
{
    struct arena *arena = many->scatter.arena;
    const struct checked_kits checked = {
        .kits = kits,
        .count = request->n_lines,
        .dates = arena_zalloc(arena, request->n_lines * sizeof *checked.dates),
        .separate = separate};
    many->user = arena_copy(arena, &checked, sizeof checked);
    many->request = check_kits_expand(request, kits, arena);
    check_ask(many);
}

/* The first kit from `line` on; `count` if there is none. */
static size_t check_next_kit(const struct slice *kits, size_t line, size_t count)
{
    while (line < count && kits[line].size == 0) {
        line++;
    }
    return line;
}

/* Asks for the first kit from `line` on. False: there is none. */
static bool check_ask_separately(struct edge_many *many, struct separate_kits *separate,
                                 size_t line)
{
    const Souk__V1__CheckAvailabilityRequest *request = separate->request;
    separate->line = check_next_kit(separate->kits, line, request->n_lines);
    if (separate->line == request->n_lines) {
        return false;
    }
    Souk__V1__CheckAvailabilityRequest *one =
        arena_copy(many->scatter.arena, request, sizeof *request);
    one->lines += separate->line;
    one->n_lines = 1;
    check_ask_parts(many, one, &separate->kits[separate->line], separate);
    return true;
}

static void check_reply(struct edge_many *many)
{
    const Souk__V1__CheckAvailabilityRequest *request = many->request;
    struct checked_kits *checked = many->user;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__CheckAvailabilityResponse response =
        SOUK__V1__CHECK_AVAILABILITY_RESPONSE__INIT;
    if (edge_many_read_ok(many)) {
        check_fill(many, &reply, &response);
        if (checked != NULL) {
            check_kits_refuse_inner(checked->inner, checked->count, &reply, &response);
            if (check_kits_fold(checked->kits, checked->dates, checked->count,
                                request->allow_preorder, &reply, &response) &&
                ++checked->rounds < KIT_DATE_ROUNDS_MAX) {
                check_ask(many);
                return;
            }
        }
        if (checked != NULL && checked->separate != NULL && !reply.failed) {
            struct separate_kits *separate = checked->separate;
            separate->response.results[separate->line] = response.results[0];
            separate->response.all_available &= response.all_available;
            if (check_ask_separately(many, separate, separate->line + 1)) {
                return;
            }
            response = separate->response;
        }
        if (edge_many_fits(many, &reply, &response.base)) {
            edge_many_reply(many, NULL, &response.base);
        }
    }
}

/* Keeps the results of the lines that are no kits. */
static void check_separate(struct edge_many *many, const struct slice *kits)
{
    struct reply reply = {.arena = many->edge.arena};
    struct separate_kits separate = {many->request, kits, 0,
                                     SOUK__V1__CHECK_AVAILABILITY_RESPONSE__INIT};
    if (!edge_many_read_ok(many)) {
        return;
    }
    check_fill(many, &reply, &separate.response);
    if (edge_many_fits(many, &reply, &separate.response.base)) {
        (void)check_ask_separately(
            many, arena_copy(many->scatter.arena, &separate, sizeof separate), 0);
    }
}

static void check_got_kits(void *user, enum status status, uint64_t shard_id,
                           const struct slice *kits)
{
    struct edge_many *many = user;
    const Souk__V1__CheckAvailabilityRequest *request = many->request;
    (void)shard_id;
    if (edge_failed(&many->edge, status)) {
        return;
    }
    if (many->user != NULL) {
        ((struct checked_kits *)many->user)->inner = kits;
        check_reply(many);
        return;
    }
    if (check_next_kit(kits, 0, request->n_lines) == request->n_lines) {
        check_reply(many);
    } else if (access_is_public(many->edge.rpc)) {
        check_separate(many, kits);
    } else {
        check_ask_parts(many, request, kits, NULL);
    }
}

/* A shard reports a kit as untracked, also one among the parts of another. */
static void check_answered(struct edge_many *many)
{
    const Souk__V1__CheckAvailabilityRequest *request = many->request;
    struct slice *ids = NULL;
    const struct checked_kits *checked = many->user;
    const size_t first = checked != NULL ? checked->count : 0;
    for (unsigned p = 0; p < many->scatter.part_count; p++) {
        const struct shard_request *part = many->scatter.parts[p];
        for (uint32_t i = 0; part->status == STATUS_OK && i < part->item_count; i++) {
            if (part->items[i] >= first &&
                part->answer.inventory.checks[i].available == INT64_MAX) {
                ids = ids != NULL ? ids
                                  : arena_zalloc(many->scatter.arena,
                                                 request->n_lines * sizeof *ids);
                ids[part->items[i]] =
                    slice_from_string(request->lines[part->items[i]]->sku_id);
            }
        }
    }
    if (ids != NULL) {
        kit_read(&many->edge, ids, (uint32_t)request->n_lines, check_got_kits, many);
    } else {
        check_reply(many);
    }
}

static enum status check_start(struct edge_many *many, struct problem *problem)
{
    const Souk__V1__CheckAvailabilityRequest *request = many->request;
    const struct checked_kits *checked = many->user;
    size_t count = request->n_lines;
    struct inventory_check_line *lines;
    char **sku_ids;
    TRY(check_count("lines", count, 1,
                    (size_t)many->edge.service->settings->batch_max_items, problem));
    lines = arena_zalloc(many->edge.arena, count * sizeof *lines);
    sku_ids = arena_zalloc(many->edge.arena, count * sizeof *sku_ids);
    if (lines == NULL || sku_ids == NULL) {
        return check_failed(problem, "lines", STATUS_TOO_LARGE);
    }
    for (size_t i = 0; i < count; i++) {
        const Souk__V1__AvailabilityLine *line = request->lines[i];
        TRY(check_id_at((struct check_place){"lines", i, ".sku_id"}, line->sku_id,
                        &(struct slice){0}, problem));
        TRY(check_id_or_empty(FIELD_PATH("lines[%zu].location_id", i), line->location_id,
                              &lines[i].location_id, problem));
        REJECT_IF(line->quantity <= 0, FIELD_PATH("lines[%zu].quantity", i),
                  "must be greater than 0");
        lines[i].quantity = line->quantity;
        sku_ids[i] = line->sku_id;
    }
    if (checked != NULL) {
        check_kits_date(checked->kits, checked->dates, checked->count, lines);
    }
    struct inventory_query asked = {.kind = INVENTORY_QUERY_CHECK, .check_lines = lines};
    many->allow_partial = request->allow_partial;
    TRY(check_question_take(&many->edge, request, &asked, problem));
    TRY(edge_many_by_sku(many, "lines", sku_ids, count, &asked, problem));
    edge_many_submit(many, check_answered);
    return STATUS_OK;
}

static void check_ask(struct edge_many *many)
{
    struct problem problem;
    if (check_start(many, &problem) != STATUS_OK) {
        edge_fail(&many->edge, &problem);
    }
}

RPC_INTAKE(CheckAvailability, edge_many, many)
{
    return check_start(many, problem);
}
