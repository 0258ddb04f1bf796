/* SPDX-License-Identifier: Apache-2.0 */
/* What a GetReportRequest asks of the customer shards. */
#include <math.h>
#include <string.h>

#include "server/service/experiment/report_call.h"
#include "server/service/merchandising/label_loader.h"
#include "server/service/service_state.h"
#include "shard/merchandising/content_slots.h"
#include "shard/merchandising/segment.h"

#define DAY_MS INT64_C(86400000)

enum {
    PERIOD_DAYS = 30,
    RETENTION_PERIODS = 12,
    ATTRIBUTION_DAYS = 7,
    ATTRIBUTION_DAYS_MAX = 90,
};

_Static_assert(PLACEMENTS + NAMED_PLACEMENTS_MAX + CONTENT_SLOTS_MAX <
                   ATTRIBUTION_PLACEMENTS_MAX,
               "every placement has a tag");

/* `last_ms` is the end of the report's period, or now. */
static enum status intake_cohorts(struct report_call *call, int64_t last_ms,
                                  struct problem *problem)
{
    const enum cohort_unit unit = (enum cohort_unit)call->request->retention;
    struct report_query *query = &call->query;
    int64_t start_ms = query->start_ms;
    query->cohort_starts = call->cohort_starts;
    do {
        REJECT_IF(query->cohort_count == COHORT_PERIODS_MAX, "retention",
                  "the report spans more than %d such periods; choose longer ones, or a "
                  "later start_time",
                  COHORT_PERIODS_MAX);
        call->cohort_starts[query->cohort_count++] = start_ms;
        start_ms = cohort_period_start(unit, start_ms, 1);
    } while (start_ms < last_ms);
    call->cohort_partial = start_ms > last_ms;
    return STATUS_OK;
}

static enum status intake_period(struct report_call *call, struct problem *problem)
{
    const Souk__V1__GetReportRequest *request = call->request;
    const struct experiment *experiment = call->experiment;
    struct report_query *query = &call->query;
    int64_t now_ms = service_now().wall_ms;
    query->end_ms = INT64_MAX;
    TRY(check_time("end_time", request->end_time, &query->end_ms, problem));
    int64_t last_ms = query->end_ms < now_ms ? query->end_ms : now_ms;
    bool cohorts =
        request->retention != SOUK__V1__RETENTION_PERIOD__RETENTION_PERIOD_UNSPECIFIED;
    query->start_ms = experiment != NULL ? experiment->start_ms
                      : cohorts
                          ? cohort_period_start((enum cohort_unit)request->retention,
                                                last_ms - 1, 1 - RETENTION_PERIODS)
                          : last_ms - PERIOD_DAYS * DAY_MS;
    TRY(check_time("start_time", request->start_time, &query->start_ms, problem));
    if (experiment != NULL) {
        query->start_ms = query->start_ms > experiment->start_ms ? query->start_ms
                                                                 : experiment->start_ms;
        query->end_ms =
            query->end_ms < experiment->end_ms ? query->end_ms : experiment->end_ms;
    }
    REJECT_IF(query->end_ms <= query->start_ms, "start_time", "must be before end_time%s",
              experiment != NULL ? ", and the period must overlap the experiment's" : "");
    /* A segment that a variant can move customers into would bias the comparison. */
    query->facts_ms = experiment != NULL ? experiment->start_ms - 1 : last_ms;
    return cohorts ? intake_cohorts(call, query->end_ms < now_ms ? query->end_ms : now_ms,
                                    problem)
                   : STATUS_OK;
}

static enum status intake_experiment(struct report_call *call, struct problem *problem)
{
    const Souk__V1__GetReportRequest *request = call->request;
    struct report_query *query = &call->query;
    call->experiment = experiments_find(call->document, request->experiment);
    if (request->experiment[0] != '\0' && call->experiment == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, "experiment",
                           "the merchandising document has no experiment '%.64s'",
                           request->experiment);
    }
    if (call->experiment != NULL) {
        call->assignment = call->experiment->assignment;
        query->salt = call->assignment.salt;
        query->holdout_percent = call->assignment.holdout_percent;
        query->weights = call->assignment.weights;
        query->variant_count = call->assignment.variant_count;
    }
    if (!request->exposed_only) {
        return STATUS_OK;
    }
    REJECT_IF(call->experiment == NULL || call->experiment->placement == NULL,
              "exposed_only", "needs an experiment that has a placement");
    query->exposure_tag = assignment_tag(call->experiment->placement->placement.name);
    return service_require_level(call->edge.service, FEATURE_LEVEL_3, "exposed_only",
                                 problem);
}

static enum status intake_metrics(const struct report_call *call, struct problem *problem)
{
    const Souk__V1__GetReportRequest *request = call->request;
    REJECT_IF(!isfinite(request->revenue_cap) || request->revenue_cap < 0, "revenue_cap",
              "must be a positive amount, or 0 for the default");
    REJECT_IF((unsigned)request->retention > COHORT_MONTH, "retention",
              "must be DAY, WEEK or MONTH");
    return request->retention != SOUK__V1__RETENTION_PERIOD__RETENTION_PERIOD_UNSPECIFIED
               ? service_require_level(call->edge.service, FEATURE_LEVEL_3, "retention",
                                       problem)
               : STATUS_OK;
}

static void intake_placements(struct report_call *call)
{
    const struct placements *named =
        call->document != NULL ? call->document->placements : NULL;
    uint32_t count = named != NULL ? named->count : PLACEMENTS;
    for (uint32_t i = 0; i < count; i++) {
        call->placements[i] =
            named != NULL ? named->entries[i].placement.name : placement_at(i)->name;
        call->tags[i] = assignment_tag(call->placements[i]);
    }
    call->placements[count] = "(other)";
    call->query.by_placement = true;
    call->query.tags = call->tags;
    call->query.tag_count = count;
}

enum status report_intake(struct report_call *call, struct problem *problem)
{
    const Souk__V1__GetReportRequest *request = call->request;
    struct report_query *query = &call->query;
    TRY(service_require_level(call->edge.service, FEATURE_LEVEL_2, "GetReport", problem));
    TRY(intake_experiment(call, problem));
    TRY(intake_metrics(call, problem));
    REJECT_IF(request->attribution_days < 0 ||
                  request->attribution_days > ATTRIBUTION_DAYS_MAX,
              "attribution_days", "must be 0 to %d", ATTRIBUTION_DAYS_MAX);
    query->window_ms =
        (request->attribution_days > 0 ? request->attribution_days : ATTRIBUTION_DAYS) *
        DAY_MS;
    query->currency = slice_from_string(request->currency);
    REJECT_IF(query->currency.size > 0 &&
                  (query->currency.size != sizeof call->currency - 1 ||
                   strspn(request->currency, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") !=
                       query->currency.size),
              "currency", "must be three capital letters (ISO 4217), such as EUR");
    memcpy(call->currency, request->currency, query->currency.size);
    query->sales = request->margin;
    query->items =
        request->exposure != SOUK__V1__EXPOSURE_GROUPING__EXPOSURE_GROUPING_UNSPECIFIED;
    if (request->by_placement) {
        intake_placements(call);
    }
    REJECT_IF(request->by_segment &&
                  (call->document == NULL || call->document->segment_count == 0),
              "by_segment", "the merchandising document has no segments");
    if (request->by_segment && segments_need_labels(call->document->facts_used) &&
        !label_loader_want(call->edge.service->labels)) {
        return problem_set(
            problem, STATUS_OVERLOADED, "",
            "this node is reading the catalogue for its segments; retry shortly");
    }
    query->facts_wants =
        request->by_segment ? FACTS_PROFILE | segments_wants(call->document) : 0;
    query->facts_calendar = merchandising_calendar(call->document);
    return intake_period(call, problem);
}
