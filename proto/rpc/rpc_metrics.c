/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_metrics.h"

#include <stdio.h>

#include "shard/base/exposition.h"

enum {
    RPC_METRICS_LABELS_BYTES = 256,
};

/* Advances `*method` to the next method that has been called; false after the last. */
static bool metrics_next(const struct rpc_server *server, size_t *method,
                         struct rpc_method_count *out_count,
                         char out_labels[RPC_METRICS_LABELS_BYTES])
{
    while (rpc_server_count(server, (*method)++, out_count)) {
        if (out_count->ended > 0) {
            snprintf(out_labels, RPC_METRICS_LABELS_BYTES, "method=\"%s\"",
                     out_count->path + 1);
            return true;
        }
    }
    return false;
}

static void metrics_render_latency(const struct rpc_server *server,
                                   enum exposition_unit unit, struct buffer *out)
{
    static const char name[] = "souk_rpc_method_latency_us";
    struct rpc_method_count count;
    char labels[RPC_METRICS_LABELS_BYTES];
    exposition_histogram_family(out, name, unit,
                                "Latency of unary RPCs from arrival to response");
    for (size_t i = 0; metrics_next(server, &i, &count, labels);) {
        const struct exposition_histogram histogram = {
            .count = count.ended, .sum_us = count.took_us, .buckets = count.buckets};
        if (count.took_us > 0) { /* else it is a stream */
            exposition_histogram(out, name, unit, labels, &histogram);
        }
    }
}

static void metrics_render_errors(const struct rpc_server *server, struct buffer *out)
{
    static const char name[] = "souk_rpc_errors_total";
    struct rpc_method_count count;
    char labels[RPC_METRICS_LABELS_BYTES];
    exposition_family(
        out, name, METRIC_KIND_COUNTER,
        "Failed calls, and failed holds within batches and streams, by reason");
    for (size_t i = 0; rpc_server_count(server, i, &count); i++) {
        for (unsigned status = 0; status < STATUS_COUNT; status++) {
            if (count.errors[status] > 0) {
                snprintf(labels, sizeof labels, "method=\"%s\",reason=\"%s\"",
                         count.path + 1, status_name((enum status)status));
                exposition_sample(out, name, labels, (int64_t)count.errors[status]);
            }
        }
    }
}

void rpc_metrics_render(const struct rpc_server *server, bool legacy_names,
                        struct buffer *out)
{
    static const char ended[] = "souk_rpc_method_ended_total";
    static const char refused[] = "souk_rpc_method_refused_total";
    struct rpc_method_count count;
    char labels[RPC_METRICS_LABELS_BYTES];
    exposition_family(out, ended, METRIC_KIND_COUNTER, "Calls and streams that ended");
    for (size_t i = 0; metrics_next(server, &i, &count, labels);) {
        exposition_sample(out, ended, labels, (int64_t)count.ended);
    }
    exposition_family(out, refused, METRIC_KIND_COUNTER,
                      "Calls and streams that ended with a status other than OK");
    for (size_t i = 0; metrics_next(server, &i, &count, labels);) {
        exposition_sample(out, refused, labels, (int64_t)count.refused);
    }
    metrics_render_errors(server, out);
    metrics_render_latency(server, EXPOSITION_SECONDS, out);
    if (legacy_names) {
        metrics_render_latency(server, EXPOSITION_MICROSECONDS, out);
    }
}
