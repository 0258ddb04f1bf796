/* SPDX-License-Identifier: Apache-2.0 */
/* A finished report as a GetReportResponse. It is built in an arena without a limit. */
#include <string.h>

#include "proto/souk/v1/report.grpc-c.h"
#include "server/service/experiment/report_call.h"

enum {
    EXPOSURE_ROWS_MAX = 100, /* of one variant */
};

static char *report_arm_name(const struct report_call *call, struct reply *reply,
                             uint32_t arm)
{
    return reply_string(reply,
                        call->experiment != NULL ? call->experiment->arms[arm].name : "");
}

static Souk__V1__ConfidenceInterval *report_interval(struct reply *reply,
                                                     struct interval interval)
{
    if (!interval.known) {
        return NULL;
    }
    REPLY_BEGIN(reply, out, ConfidenceInterval, confidence_interval);
    out->lower = interval.lower;
    out->upper = interval.upper;
    return out;
}

static Souk__V1__SequentialComparison *report_sequential(struct reply *reply,
                                                         struct comparison in)
{
    REPLY_BEGIN(reply, out, SequentialComparison, sequential_comparison);
    out->interval = report_interval(reply, in.interval);
    out->lift_interval = report_interval(reply, in.lift_interval);
    out->p_value = in.p_value;
    out->significant = in.p_value < STATISTICS_ALPHA;
    return out;
}

static Souk__V1__Comparison *report_comparison(struct reply *reply,
                                               const struct estimate *variant,
                                               const struct estimate *control)
{
    const struct comparison in = statistics_compare(variant, control);
    REPLY_BEGIN(reply, out, Comparison, comparison);
    out->difference = in.difference;
    out->interval = report_interval(reply, in.interval);
    out->lift_interval = report_interval(reply, in.lift_interval);
    if (in.has_lift) {
        out->_lift_case = SOUK__V1__COMPARISON___LIFT_LIFT;
        out->lift = in.lift;
    }
    if (in.interval.known) {
        out->_p_value_case = SOUK__V1__COMPARISON___P_VALUE_P_VALUE;
        out->p_value = in.p_value;
        out->significant = in.p_value < STATISTICS_ALPHA;
        out->sequential =
            report_sequential(reply, statistics_compare_sequential(variant, control));
    }
    return out;
}

static Souk__V1__Estimate *report_metric(const struct report_call *call,
                                         struct reply *reply,
                                         const struct report_row *row,
                                         enum report_metric metric)
{
    const struct report_row *control_row = report_control(&call->report, row);
    struct estimate estimate = report_estimate(&call->report, row, metric);
    struct estimate control = control_row != NULL
                                  ? report_estimate(&call->report, control_row, metric)
                                  : (struct estimate){0};
    if (!estimate.known) {
        return NULL;
    }
    REPLY_BEGIN(reply, out, Estimate, estimate);
    out->value = estimate.value;
    out->interval = report_interval(reply, estimate.interval);
    if (control.known) {
        out->versus_control = report_comparison(reply, &estimate, &control);
    }
    return out;
}

static Souk__V1__Money *report_money(const struct report_call *call, struct reply *reply,
                                     attribution_nanos nanos)
{
    const struct customer_money sum = attribution_money(nanos);
    struct inventory_money money = {.units = sum.units, .nanos = sum.nanos};
    memcpy(money.currency, call->currency, sizeof money.currency);
    return reply_money(reply, &money);
}

static void report_fill_row(const struct report_call *call, struct reply *reply,
                            const struct report_row *row, Souk__V1__ReportRow *out)
{
    souk__v1__report_row__init(out);
    if (call->request->by_placement) {
        out->placement = reply_string(reply, call->placements[row->key.placement]);
    }
    if (call->request->by_segment) {
        out->segment =
            reply_string(reply, row->key.segment < call->document->segment_count
                                    ? call->document->segment_names[row->key.segment]
                                    : "(none)");
    }
    out->variant = report_arm_name(call, reply, row->key.arm);
    out->customers = row->customers;
    out->impressions = row->sums.impressions;
    out->clicks = row->sums.clicks;
    out->buyers = row->buyers;
    out->orders = row->sums.orders;
    out->click_through = report_metric(call, reply, row, REPORT_CLICK_THROUGH);
    out->conversion = report_metric(call, reply, row, REPORT_CONVERSION);
    if (call->currency[0] != '\0') {
        out->revenue = report_money(call, reply, row->sums.revenue);
        out->order_value = report_metric(call, reply, row, REPORT_ORDER_VALUE);
        out->revenue_per_customer =
            report_metric(call, reply, row, REPORT_REVENUE_PER_CUSTOMER);
        out->capped_revenue_per_customer =
            report_metric(call, reply, row, REPORT_CAPPED_REVENUE_PER_CUSTOMER);
    }
    if (call->request->margin) {
        out->uncosted_revenue =
            report_money(call, reply, row->sums.revenue - row->sums.costed_revenue);
    }
    if (call->costed) {
        out->margin = report_money(call, reply, row->sums.margin);
        out->margin_per_customer =
            report_metric(call, reply, row, REPORT_MARGIN_PER_CUSTOMER);
    }
}

static bool report_holdout_unexposed(const struct report_call *call)
{
    return call->request->exposed_only && call->assignment.holdout_percent > 0 &&
           call->arm_customers[call->assignment.variant_count] == 0;
}

static Souk__V1__SampleRatio *report_sample_ratio(const struct report_call *call,
                                                  struct reply *reply)
{
    Souk__V1__SampleRatio *out = reply_alloc(reply, sizeof *out);
    struct assignment assignment = call->assignment;
    assignment.holdout_percent =
        report_holdout_unexposed(call) ? 0 : assignment.holdout_percent;
    uint32_t count = assignment_arm_count(&assignment);
    double shares[ASSIGNMENT_ARMS_MAX] = {0};
    souk__v1__sample_ratio__init(out);
    REPLY_ARRAY(reply, out->variants, count);
    out->n_variants = count;
    for (uint32_t arm = 0; arm < count; arm++) {
        Souk__V1__VariantShare *share = out->variants[arm];
        souk__v1__variant_share__init(share);
        share->variant = report_arm_name(call, reply, arm);
        share->customers = call->arm_customers[arm];
        share->expected_share = shares[arm] = assignment_share(&assignment, arm);
    }
    out->p_value = statistics_split_p_value(call->arm_customers, shares, count);
    out->mismatch = out->p_value < STATISTICS_SPLIT_ALPHA;
    return out;
}

static double report_share(const struct exposure_row *row,
                           const struct exposure_row *total, enum exposure_count what)
{
    return total->counts[what] > 0
               ? (double)row->counts[what] / (double)total->counts[what]
               : 0;
}

static void report_fill_exposure(const struct report_call *call, struct reply *reply,
                                 Souk__V1__GetReportResponse *response)
{
    struct exposure_row rows[EXPOSURE_ROWS_MAX], total;
    REPLY_ARRAY(reply, response->exposure,
                (size_t)call->report.size.arm * EXPOSURE_ROWS_MAX);
    for (uint32_t arm = 0; arm < call->report.size.arm; arm++) {
        size_t count =
            exposure_top(&call->exposure, arm, rows, EXPOSURE_ROWS_MAX, &total);
        for (size_t i = 0; i < count; i++) {
            Souk__V1__ExposureRow *out = response->exposure[response->n_exposure++];
            souk__v1__exposure_row__init(out);
            out->name = reply_text(reply, rows[i].name);
            out->variant = report_arm_name(call, reply, arm);
            out->impressions = rows[i].counts[EXPOSURE_IMPRESSIONS];
            out->clicks = rows[i].counts[EXPOSURE_CLICKS];
            out->purchases = rows[i].counts[EXPOSURE_PURCHASES];
            out->impression_share = report_share(&rows[i], &total, EXPOSURE_IMPRESSIONS);
            out->purchase_share = report_share(&rows[i], &total, EXPOSURE_PURCHASES);
        }
    }
}

static void report_fill_cohort(const struct report_call *call, struct reply *reply,
                               uint32_t arm, uint32_t first, Souk__V1__Cohort *out)
{
    const uint64_t *buyers = call->cohorts[arm].buyers[first];
    uint32_t count = call->query.cohort_count;
    souk__v1__cohort__init(out);
    out->start_time = reply_time(reply, call->cohort_starts[first]);
    out->variant = report_arm_name(call, reply, arm);
    out->customers = buyers[first];
    REPLY_ARRAY(reply, out->periods, count - first - 1);
    for (uint32_t i = first + 1; i < count; i++) {
        Souk__V1__CohortPeriod *period = out->periods[out->n_periods++];
        souk__v1__cohort_period__init(period);
        period->buyers = buyers[i];
        period->retention = (double)buyers[i] / (double)buyers[first];
        period->partial = call->cohort_partial && i + 1 == count;
    }
}

static void report_fill_cohorts(const struct report_call *call, struct reply *reply,
                                Souk__V1__GetReportResponse *response)
{
    REPLY_ARRAY(reply, response->cohorts,
                (size_t)call->report.size.arm * call->query.cohort_count);
    for (uint32_t first = 0; first < call->query.cohort_count; first++) {
        for (uint32_t arm = 0; arm < call->report.size.arm; arm++) {
            if (call->cohorts[arm].buyers[first][first] > 0) {
                report_fill_cohort(call, reply, arm, first,
                                   response->cohorts[response->n_cohorts++]);
            }
        }
    }
}

void report_reply(struct report_call *call)
{
    Souk__V1__GetReportResponse response = SOUK__V1__GET_REPORT_RESPONSE__INIT;
    struct reply reply = {.arena = &call->arena};
    REPLY_ARRAY(&reply, response.rows, call->report.row_count);
    for (size_t i = 0; i < call->report.slot_count; i++) {
        if (call->report.slots[i] != NULL) {
            report_fill_row(call, &reply, call->report.slots[i],
                            response.rows[response.n_rows++]);
        }
    }
    if (call->experiment != NULL) {
        response.sample_ratio = report_sample_ratio(call, &reply);
    }
    report_fill_exposure(call, &reply, &response);
    report_fill_cohorts(call, &reply, &response);
    response.start_time = reply_time(&reply, call->query.start_ms);
    response.end_time =
        reply_time(&reply, call->query.end_ms < INT64_MAX ? call->query.end_ms : 0);
    response.currency = call->currency;
    response.coverage = call->coverage;
    response.truncated_customers = call->truncated;
    response.exposed_only = call->request->exposed_only;
    response.retention = call->request->retention;
    response.mixed_customers = call->mixed;
    response.revenue_cap = report_cap(&call->report);
    response.capped_customers = report_capped_customers(&call->report);
    response.holdout_unexposed = report_holdout_unexposed(call);
    edge_reply(&call->edge, NULL, &response.base);
}
