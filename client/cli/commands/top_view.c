/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/top_view.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/core/field.h"
#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    TOP_SHOWN_ROUND = 100, /* from here on a number is shown without a fraction */
};

static const char *const top_metric_names[TOP_METRICS] = {
#define TOP_METRIC_NAME(name, metric) [TOP_##name] = metric,
    TOP_METRIC_TABLE(TOP_METRIC_NAME)
#undef TOP_METRIC_NAME
};

/* --- Samples --------------------------------------------------------------------------- */

/* Returns how many it took. */
static size_t top_take_numbers(uint64_t out[TOP_LATENCIES_MAX], const json_t *numbers)
{
    size_t count = 0;
    for (; count < json_array_size(numbers) && count < TOP_LATENCIES_MAX; count++) {
        out[count] = (uint64_t)json_integer_value(json_array_get(numbers, count));
    }
    return count;
}

static void top_take_method(struct top_method *method, const json_t *activity)
{
    static const char package[] = "souk.v1.";
    const char *name = field_text(activity, "method");
    if (strncmp(name, package, sizeof package - 1) == 0) {
        name += sizeof package - 1;
    }
    *method = (struct top_method){.ended = (uint64_t)field_number(activity, "ended"),
                                  .refused = (uint64_t)field_number(activity, "refused"),
                                  .took_us = (uint64_t)field_number(activity, "took_us")};
    snprintf(method->name, sizeof method->name, "%s", name);
    top_take_numbers(method->latencies, json_object_get(activity, "latencies"));
}

void top_sample_take(struct top_sample *sample, const json_t *activity)
{
    const json_t *metrics = json_object_get(activity, "metrics");
    const json_t *methods = json_object_get(activity, "methods");
    memset(sample, 0, sizeof *sample);
    sample->heard = true;
    text_time_ms(field_text(activity, "start_time"), &sample->start_time_ms);
    sample->clock_us = (uint64_t)field_number(activity, "clock_us");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        for (unsigned m = 0; m < TOP_METRICS; m++) {
            if (field_is(metric, "name", top_metric_names[m])) {
                sample->values[m] = field_number(metric, "value");
                sample->sums_us[m] = (uint64_t)field_number(metric, "sum_us");
            }
        }
    }
    for (size_t i = 0; i < json_array_size(methods) && i < TOP_METHODS_MAX; i++) {
        top_take_method(&sample->methods[sample->method_count++],
                        json_array_get(methods, i));
    }
    sample->edge_count =
        top_take_numbers(sample->edges_us, json_object_get(activity, "latency_edges_us"));
}

bool top_node_compares(const struct top_node *node)
{
    return node->before.heard && node->now.heard &&
           node->before.start_time_ms == node->now.start_time_ms &&
           node->now.clock_us > node->before.clock_us;
}

/* --- Numbers --------------------------------------------------------------------------- */

static json_t *top_number(double number)
{
    return number >= TOP_SHOWN_ROUND
               ? json_integer((json_int_t)(number + 0.5))
               : json_real((double)(int64_t)(number * 10 + 0.5) / 10);
}

static double top_seconds(const struct top_node *node)
{
    return (double)(node->now.clock_us - node->before.clock_us) / 1e6;
}

static double top_change(const struct top_node *node, enum top_metric metric)
{
    return (double)(node->now.values[metric] - node->before.values[metric]);
}

static json_t *top_rate(const struct top_node *node, enum top_metric metric, double unit)
{
    return top_number(top_change(node, metric) / unit / top_seconds(node));
}

/* Milliseconds of one of those that a histogram counted in between. */
static json_t *top_mean_ms(const struct top_node *node, enum top_metric metric)
{
    double count = top_change(node, metric);
    double sum_us = (double)(node->now.sums_us[metric] - node->before.sums_us[metric]);
    return top_number(count > 0 ? sum_us / count / 1e3 : 0);
}

uint64_t top_percentile_us(const uint64_t *counts, const uint64_t *edges_us,
                           size_t edge_count, uint64_t total, unsigned percent)
{
    uint64_t rank = (total * percent + 99) / 100;
    uint64_t below = 0;
    for (size_t i = 0; i < edge_count && total > 0; i++) {
        uint64_t least_us = i > 0 ? edges_us[i - 1] : 0;
        if (counts[i] > 0 && below + counts[i] >= rank) {
            /* As if spread evenly over the bucket, each in the middle of its share. */
            return least_us +
                   (edges_us[i] - least_us) * (2 * (rank - below) - 1) / (2 * counts[i]);
        }
        below += counts[i];
    }
    return total > 0 && edge_count > 0 ? edges_us[edge_count - 1] : 0;
}

/* --- Nodes ----------------------------------------------------------------------------- */

json_t *top_nodes(const struct top_node *nodes, size_t count)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        const struct top_node *node = &nodes[i];
        json_t *row = json_object();
        output_number(row, "node_id", (int64_t)node->node_id);
        output_text(row, "address", node->address);
        json_object_set_new(row, "answers", json_boolean(node->now.heard));
        output_number(row, "leads", node->leads);
        if (node->now.heard) {
            output_number(row, "memory_mib", node->now.values[TOP_MEMORY] >> 20);
        }
        if (top_node_compares(node)) {
            double ended = top_change(node, TOP_ENDED_OK) + top_change(node, TOP_REFUSED);
            json_object_set_new(row, "calls_per_s",
                                top_number(ended / top_seconds(node)));
            json_object_set_new(row, "refused_per_s", top_rate(node, TOP_REFUSED, 1));
            json_object_set_new(row, "slow_per_s", top_rate(node, TOP_SLOW, 1));
            json_object_set_new(row, "commands_per_s", top_rate(node, TOP_COMMANDS, 1));
            json_object_set_new(row, "log_kib_per_s",
                                top_rate(node, TOP_LOG_BYTES, 1024));
            json_object_set_new(row, "log_syncs_per_s", top_rate(node, TOP_LOG_SYNC, 1));
            json_object_set_new(row, "log_sync_ms", top_mean_ms(node, TOP_LOG_SYNC));
            json_object_set_new(row, "state_writes_per_s", top_rate(node, TOP_FLUSH, 1));
        }
        json_array_append_new(rows, row);
    }
    return rows;
}

/* --- Methods --------------------------------------------------------------------------- */

/* What was counted in between, over the nodes. */
struct top_total {
    struct top_method method;
    double calls_per_s;
    double refused_per_s;
};

static const struct top_method *top_find(const struct top_sample *sample,
                                         const char *name)
{
    for (size_t i = 0; i < sample->method_count; i++) {
        if (strcmp(sample->methods[i].name, name) == 0) {
            return &sample->methods[i];
        }
    }
    return NULL;
}

static void top_add(struct top_total *total, const struct top_method *now,
                    const struct top_method *before, double seconds)
{
    static const struct top_method none = {.name = ""};
    before = before != NULL ? before : &none;
    total->method.ended += now->ended - before->ended;
    total->method.took_us += now->took_us - before->took_us;
    total->calls_per_s += (double)(now->ended - before->ended) / seconds;
    total->refused_per_s += (double)(now->refused - before->refused) / seconds;
    for (size_t i = 0; i < TOP_LATENCIES_MAX; i++) {
        total->method.latencies[i] += now->latencies[i] - before->latencies[i];
    }
}

static int top_more_called(const void *a, const void *b)
{
    const struct top_total *left = a, *right = b;
    if (left->calls_per_s != right->calls_per_s) {
        return left->calls_per_s > right->calls_per_s ? -1 : 1;
    }
    return strcmp(left->method.name, right->method.name);
}

static json_t *top_method_row(const struct top_total *total,
                              const struct top_sample *edges)
{
    const struct top_method *method = &total->method;
    json_t *row = json_object();
    output_text(row, "method", method->name);
    json_object_set_new(row, "calls_per_s", top_number(total->calls_per_s));
    json_object_set_new(row, "refused_per_s", top_number(total->refused_per_s));
    if (method->took_us > 0) { /* no stream */
        uint64_t p50_us = top_percentile_us(method->latencies, edges->edges_us,
                                            edges->edge_count, method->ended, 50);
        uint64_t p99_us = top_percentile_us(method->latencies, edges->edges_us,
                                            edges->edge_count, method->ended, 99);
        json_object_set_new(row, "mean_ms",
                            json_real((double)(method->took_us / method->ended) / 1e3));
        json_object_set_new(row, "p50_ms", json_real((double)p50_us / 1e3));
        json_object_set_new(row, "p99_ms", json_real((double)p99_us / 1e3));
    }
    return row;
}

json_t *top_methods(const struct top_node *nodes, size_t count)
{
    struct top_total *totals = memory_zalloc(TOP_METHODS_MAX * sizeof *totals);
    const struct top_sample *edges = NULL;
    json_t *rows = json_array();
    size_t total_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct top_sample *now = &nodes[i].now;
        for (size_t m = 0; top_node_compares(&nodes[i]) && m < now->method_count; m++) {
            const struct top_method *method = &now->methods[m];
            size_t at = 0;
            while (at < total_count &&
                   strcmp(totals[at].method.name, method->name) != 0) {
                at++;
            }
            if (at == TOP_METHODS_MAX) {
                continue;
            }
            total_count += at == total_count;
            memcpy(totals[at].method.name, method->name, sizeof method->name);
            top_add(&totals[at], method, top_find(&nodes[i].before, method->name),
                    top_seconds(&nodes[i]));
            edges = now;
        }
    }
    qsort(totals, total_count, sizeof *totals, top_more_called);
    for (size_t i = 0; i < total_count && totals[i].method.ended > 0; i++) {
        json_array_append_new(rows, top_method_row(&totals[i], edges));
    }
    free(totals);
    return rows;
}
