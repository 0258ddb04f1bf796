/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What souk top shows: rates, from two answers of each node about what it has done since it
 * started. Pure; cmd_top.c asks and draws.
 */
#ifndef SOUK_CLIENT_CLI_TOP_VIEW_H
#define SOUK_CLIENT_CLI_TOP_VIEW_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    TOP_NODES_MAX = 64,
    TOP_METHODS_MAX = 256,
    TOP_LATENCIES_MAX = 32,
    TOP_METHOD_BYTES = 96,
    TOP_ADDRESS_BYTES = 160,
};

/* X(NAME, "metric"): what is taken of a node's metrics. */
#define TOP_METRIC_TABLE(X)                                                              \
    X(ENDED_OK, "souk_rpc_ok_total")                                                     \
    X(REFUSED, "souk_rpc_refused_total")                                                 \
    X(SLOW, "souk_rpc_slow_total")                                                       \
    X(COMMANDS, "souk_commands_applied_total")                                           \
    X(LOG_BYTES, "souk_log_bytes_total")                                                 \
    X(LOG_SYNC, "souk_log_sync_latency_us")                                              \
    X(FLUSH, "souk_flush_latency_us")                                                    \
    X(MEMORY, "souk_memory_resident_bytes")

enum top_metric {
#define TOP_METRIC_ENUM(name, metric) TOP_##name,
    TOP_METRIC_TABLE(TOP_METRIC_ENUM)
#undef TOP_METRIC_ENUM
    TOP_METRICS,
};

struct top_method {
    char name[TOP_METHOD_BYTES]; /* "StockService/AdjustStock" */
    uint64_t ended;
    uint64_t refused;
    uint64_t took_us;
    uint64_t latencies[TOP_LATENCIES_MAX];
};

/* One answer of a node, copied; all zero: it did not answer. */
struct top_sample {
    bool heard;
    int64_t start_time_ms;
    uint64_t clock_us;
    int64_t values[TOP_METRICS];
    uint64_t sums_us[TOP_METRICS];
    struct top_method methods[TOP_METHODS_MAX];
    size_t method_count;
    uint64_t edges_us[TOP_LATENCIES_MAX];
    size_t edge_count;
};

struct top_node {
    uint64_t node_id;
    char address[TOP_ADDRESS_BYTES];
    uint32_t leads; /* shards */
    struct top_sample before;
    struct top_sample now;
};

/* `activity` is a GetNodeActivityResponse, as cli_rpc returns it. */
void top_sample_take(struct top_sample *sample, const json_t *activity);
/* Whether rates can be told: both answers came, and from one run of the node. */
bool top_node_compares(const struct top_node *node);

/* {"node_id", "address", "answers", "leads", ...}, a row per node; what needs two answers is
 * left out where there are none. */
json_t *top_nodes(const struct top_node *nodes, size_t count);
/* A row per method that was called in between, over all nodes, the most called first. */
json_t *top_methods(const struct top_node *nodes, size_t count);

/* The value that `percent` of the counted ones do not exceed, as near as the edges tell;
 * those in no bucket count as the last edge. 0: none were counted. */
uint64_t top_percentile_us(const uint64_t *counts, const uint64_t *edges_us,
                           size_t edge_count, uint64_t total, unsigned percent);

#endif
