/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/top_view.h"

#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "tests/lib/test.h"

static const uint64_t edges_us[] = {100, 1000, 10000};

/* A node that ended so many calls of one method, each of half a millisecond, and wrote as
 * many KiB to its log. */
static void answer(struct top_sample *sample, const char *method, uint64_t clock_us,
                   uint64_t calls)
{
    json_int_t count = (json_int_t)calls;
    json_t *activity = json_pack(
        "{s:s,s:I,s:[i,i,i],s:[{s:s,s:I},{s:s,s:I,s:I},{s:s,s:i}],s:[{s:s,s:I,s:I,s:I,s:["
        "i,I,i]}]}",
        "start_time", "2026-01-01T00:00:00Z", "clock_us", (json_int_t)clock_us,
        "latency_edges_us", 100, 1000, 10000, "metrics", "name", "souk_log_bytes_total",
        "value", count * 1024, "name", "souk_log_sync_latency_us", "value", count,
        "sum_us", count * 2000, "name", "souk_of_a_later_version", "value", 9, "methods",
        "method", method, "ended", count, "refused", count / 2, "took_us", count * 500,
        "latencies", 0, count, 0);
    top_sample_take(sample, activity);
    json_decref(activity);
}

static double number(const json_t *row, const char *key)
{
    return json_number_value(json_object_get(row, key));
}

TEST(top_view, rates_are_what_passed_between_two_answers_of_a_node)
{
    struct top_node *node = memory_zalloc(sizeof *node);
    answer(&node->before, "souk.v1.StockService/AdjustStock", 1000000, 1000);
    answer(&node->now, "souk.v1.StockService/AdjustStock", 3000000, 1800);
    json_t *nodes = top_nodes(node, 1);
    json_t *methods = top_methods(node, 1);
    const json_t *method = json_array_get(methods, 0);
    EXPECT(number(json_array_get(nodes, 0), "log_kib_per_s") == 400);
    EXPECT(number(json_array_get(nodes, 0), "log_sync_ms") == 2);
    EXPECT_STRING(json_string_value(json_object_get(method, "method")),
                  "StockService/AdjustStock");
    EXPECT(number(method, "calls_per_s") == 400);
    EXPECT(number(method, "refused_per_s") == 200);
    EXPECT(number(method, "mean_ms") == 0.5);
    EXPECT(number(method, "p50_ms") > 0.1 && number(method, "p50_ms") < 1);
    json_decref(nodes);
    json_decref(methods);
    free(node);
}

TEST(top_view, methods_add_up_over_the_nodes_and_the_most_called_is_first)
{
    struct top_node *nodes = memory_zalloc(3 * sizeof *nodes);
    for (unsigned i = 0; i < 3; i++) {
        const char *method = i == 1 ? "souk.v1.A/Often" : "souk.v1.B/Twice";
        answer(&nodes[i].before, method, 1000000, 10);
        answer(&nodes[i].now, method, 2000000, i == 1 ? 1000 : 20);
    }
    json_t *methods = top_methods(nodes, 3);
    EXPECT_EQ(json_array_size(methods), 2);
    EXPECT(number(json_array_get(methods, 0), "calls_per_s") == 990);
    EXPECT(number(json_array_get(methods, 1), "calls_per_s") == 20);
    json_decref(methods);
    free(nodes);
}

TEST(top_view, a_node_that_is_silent_or_was_restarted_has_no_rates)
{
    struct top_node *nodes = memory_zalloc(2 * sizeof *nodes);
    answer(&nodes[0].before, "souk.v1.A/Often", 1000000, 10);
    answer(&nodes[1].before, "souk.v1.A/Often", 1000000, 10);
    answer(&nodes[1].now, "souk.v1.A/Often", 2000000, 5);
    nodes[1].now.start_time_ms++;
    json_t *rows = top_nodes(nodes, 2);
    json_t *methods = top_methods(nodes, 2);
    EXPECT(json_is_false(json_object_get(json_array_get(rows, 0), "answers")));
    EXPECT(json_is_true(json_object_get(json_array_get(rows, 1), "answers")));
    EXPECT(json_object_get(json_array_get(rows, 0), "calls_per_s") == NULL);
    EXPECT(json_object_get(json_array_get(rows, 1), "calls_per_s") == NULL);
    EXPECT_EQ(json_array_size(methods), 0);
    json_decref(rows);
    json_decref(methods);
    free(nodes);
}

TEST(top_view, a_percentile_lies_in_the_bucket_that_holds_it)
{
    const uint64_t counts[] = {90, 9, 0};
    EXPECT(top_percentile_us(counts, edges_us, 3, 100, 50) < 100);
    uint64_t p99_us = top_percentile_us(counts, edges_us, 3, 100, 99);
    EXPECT(p99_us > 900 && p99_us <= 1000);
    EXPECT_EQ(top_percentile_us(counts, edges_us, 3, 100, 100), 10000); /* or longer */
    EXPECT_EQ(top_percentile_us(counts, edges_us, 3, 0, 99), 0);
}
