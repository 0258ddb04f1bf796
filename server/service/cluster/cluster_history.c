/* SPDX-License-Identifier: Apache-2.0 */
/* GetClusterHistory: asks all nodes for their history (server/node/history.h), and adds it up. */
#include <string.h>

#include "proto/souk/internal/v1/history.pb-c.h"
#include "proto/souk/v1/console.grpc-c.h"
#include "server/runtime/system_clock.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_conditions.h"
#include "shard/base/metric.h"

/* A NodeHistoryRequest follows it. An earlier release takes the question for the id of an unknown
 * recommendation, and returns NOT_FOUND. */
#define HISTORY_QUESTION "history:"

enum {
    HISTORY_MINUTES_MAX = 60,
    HISTORY_POINTS_MAX = 120,
    HISTORY_SLOT_MS = 10000,
    HISTORY_MEASURED_MS = 1000, /* a rate over less time is noise */
    HISTORY_METHODS_MAX = 256,
    HISTORY_WAIT_US = 1000 * 1000,
};

typedef Souk__Internal__V1__NodeHistoryResponse node_report;
typedef Souk__Internal__V1__TrafficCount traffic_count;

struct survey {
    Souk__Internal__V1__NodeHistoryRequest request;
    int64_t asked_ms; /* by the system clock */
};

/* Per second, summed over nodes. */
struct rates {
    const char *method;
    bool measured;
    double calls;
    double errors;
    double latencies[METRIC_BUCKETS];
};

bool history_desk_serve(struct service *service, struct shard_call *call)
{
    const struct slice question = call->question;
    const size_t prefix = strlen(HISTORY_QUESTION);
    if (question.size < prefix || memcmp(question.data, HISTORY_QUESTION, prefix) != 0) {
        return false;
    }
    service->options.report_history(
        service->options.user, call,
        slice_of(question.data + prefix, question.size - prefix));
    return true;
}

static void rates_add(struct rates *rates, const traffic_count *count)
{
    if (count->duration_ms < HISTORY_MEASURED_MS) {
        return;
    }
    double seconds = (double)count->duration_ms / 1000;
    rates->measured = true;
    rates->calls += (double)count->calls / seconds;
    rates->errors += (double)count->errors / seconds;
    for (size_t i = 0; i < count->n_latencies && i < METRIC_BUCKETS; i++) {
        rates->latencies[i] += (double)count->latencies[i] / seconds;
    }
}

static float rates_quantile_ms(const struct rates *rates, double fraction)
{
    double rest = 0, start_us = 0;
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        rest += rates->latencies[i] * fraction;
    }
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        double inside = rates->latencies[i], end_us = (double)metric_bucket_max_us(i);
        if (inside > 0 && rest <= inside) {
            return (float)((start_us + (end_us - start_us) * rest / inside) / 1000);
        }
        rest -= inside;
        start_us = end_us;
    }
    return 0;
}

/* Appends the rates to a list with room, if they were measured. */
static void rates_append(struct reply *reply, const struct rates *rates, int64_t time_ms,
                         Souk__V1__Traffic **list, size_t *count)
{
    Souk__V1__Traffic *traffic =
        rates->measured ? reply_alloc(reply, sizeof *traffic) : NULL;
    if (traffic == NULL || reply->failed) {
        return;
    }
    souk__v1__traffic__init(traffic);
    traffic->time = reply_time(reply, time_ms);
    traffic->method = reply_string(reply, rates->method);
    traffic->calls_per_second = (float)rates->calls;
    traffic->errors_per_second = (float)rates->errors;
    traffic->p50_ms = rates_quantile_ms(rates, 0.5);
    traffic->p99_ms = rates_quantile_ms(rates, 0.99);
    list[(*count)++] = traffic;
}

static Souk__V1__Traffic **survey_points(const struct survey *survey, struct reply *reply,
                                         const node_report *const *reports,
                                         size_t report_count, size_t *out_count)
{
    const Souk__Internal__V1__NodeHistoryRequest *request = &survey->request;
    Souk__V1__Traffic **points = reply_alloc(reply, request->points * sizeof(void *));
    for (uint32_t i = 0; i < request->points; i++) {
        struct rates rates = {.method = ""};
        for (size_t r = 0; r < report_count; r++) {
            if (i < reports[r]->n_points) {
                rates_add(&rates, reports[r]->points[i]);
            }
        }
        rates_append(reply, &rates, request->start_ms + (int64_t)i * request->step_ms,
                     points, out_count);
    }
    return points;
}

static void survey_methods(struct reply *reply, const node_report *const *reports,
                           size_t report_count, Souk__V1__GetClusterHistoryResponse *out)
{
    struct rates *all = reply_alloc(reply, HISTORY_METHODS_MAX * sizeof *all);
    size_t count = 0;
    for (size_t r = 0; r < report_count && all != NULL; r++) {
        for (size_t m = 0; m < reports[r]->n_methods; m++) {
            const traffic_count *method = reports[r]->methods[m];
            size_t at = 0;
            while (at < count && strcmp(all[at].method, method->method) != 0) {
                at++;
            }
            if (at < HISTORY_METHODS_MAX) {
                count += at == count;
                all[at].method = method->method;
                rates_add(&all[at], method);
            }
        }
    }
    REPLY_ROOM(reply, out->methods, count);
    for (size_t i = 0; i < count; i++) {
        rates_append(reply, &all[i], 0, out->methods, &out->n_methods);
    }
}

/* NULL if the node did not report. */
static const node_report *survey_report(const struct shard_request *part)
{
    const node_report *report = part->status == STATUS_OK ? part->response : NULL;
    return report != NULL && report->node != NULL && report->node->start_time != NULL
               ? report
               : NULL;
}

static Souk__V1__NodeHistory *survey_node(const struct edge_many *many,
                                          struct reply *reply,
                                          const struct shard_request *part)
{
    const struct survey *survey = many->user;
    const node_report *report = survey_report(part);
    Souk__V1__NodeHistory *node = reply_alloc(reply, sizeof *node);
    if (node == NULL) {
        return NULL;
    }
    if (report != NULL) {
        *node = *report->node;
        node->state = SOUK__V1__NODE_HISTORY_STATE__NODE_HISTORY_STATE_REPORTED;
        node->clock_offset_ms = report->clock_ms - survey->asked_ms;
        node->n_points = 0;
        node->points = survey_points(survey, reply, &report, 1, &node->n_points);
    } else {
        souk__v1__node_history__init(node);
        node->state = part->status == STATUS_NOT_FOUND
                          ? SOUK__V1__NODE_HISTORY_STATE__NODE_HISTORY_STATE_UNSUPPORTED
                          : SOUK__V1__NODE_HISTORY_STATE__NODE_HISTORY_STATE_NO_RESPONSE;
    }
    node->node_id = part->to.node_id;
    const struct node_label label = service_node_label(many->edge.service, node->node_id);
    node->name = reply_string(reply, label.text);
    return node;
}

static void survey_reply(struct edge_many *many)
{
    const struct survey *survey = many->user;
    const Souk__Internal__V1__NodeHistoryRequest *request = &survey->request;
    struct reply reply = {.arena = many->edge.arena};
    Souk__V1__GetClusterHistoryResponse response =
        SOUK__V1__GET_CLUSTER_HISTORY_RESPONSE__INIT;
    const node_report *reports[DIRECTORY_NODES_MAX + 1];
    const node_report *eldest = NULL;
    size_t count = 0;
    REPLY_ROOM(&reply, response.nodes, many->scatter.part_count);
    for (unsigned p = 0; p < many->scatter.part_count && !reply.failed; p++) {
        const node_report *report = survey_report(many->scatter.parts[p]);
        response.nodes[response.n_nodes++] =
            survey_node(many, &reply, many->scatter.parts[p]);
        if (report == NULL) {
            continue;
        }
        reports[count++] = report;
        if (eldest == NULL ||
            report->node->start_time->seconds < eldest->node->start_time->seconds) {
            eldest = report;
            response.changes = report->changes;
            response.n_changes = report->n_changes;
        }
    }
    response.start_time = reply_time(&reply, request->start_ms);
    response.end_time = reply_time(&reply, request->start_ms + (int64_t)request->points *
                                                                   request->step_ms);
    response.step = reply_duration_us(&reply, (uint64_t)request->step_ms * 1000);
    response.points = survey_points(survey, &reply, reports, count, &response.n_points);
    survey_methods(&reply, reports, count, &response);
    edge_reply(&many->edge, &reply, &response.base);
}

static void survey_nodes_known(struct edge_many *many)
{
    struct survey *survey = many->user;
    survey->asked_ms = system_clock_wall_ms();
    cluster_ask_nodes(many, HISTORY_QUESTION, &survey->request.base,
                      &souk__internal__v1__node_history_response__descriptor,
                      HISTORY_WAIT_US, survey_reply);
}

/* Points begin at multiples of their length, so that they stay the same from call to call. */
static void survey_plan(struct survey *survey, uint32_t minutes, int64_t now_ms)
{
    uint32_t slots = minutes * 60000 / HISTORY_SLOT_MS;
    uint32_t slots_per_point = (slots + HISTORY_POINTS_MAX - 1) / HISTORY_POINTS_MAX;
    Souk__Internal__V1__NodeHistoryRequest *request = &survey->request;
    souk__internal__v1__node_history_request__init(request);
    request->step_ms = slots_per_point * HISTORY_SLOT_MS;
    request->points = slots / slots_per_point;
    request->start_ms =
        (now_ms / request->step_ms + 1 - request->points) * request->step_ms;
}

RPC_INTAKE(GetClusterHistory, edge_many, many)
{
    if (request->minutes > HISTORY_MINUTES_MAX) {
        return problem_set(problem, STATUS_INVALID, "minutes", "minutes must be 1 to %d",
                           HISTORY_MINUTES_MAX);
    }
    many->user = arena_alloc(edge->arena, sizeof(struct survey));
    TRY(edge_allocated(many->user, problem));
    survey_plan(many->user,
                request->minutes != 0 ? request->minutes : HISTORY_MINUTES_MAX,
                service_now().wall_ms);
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, survey_nodes_known);
    return STATUS_OK;
}
