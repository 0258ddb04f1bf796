/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/metric.h"

#include <pthread.h>

#include "tests/lib/test.h"

static const char *rendered(struct buffer *buffer)
{
    buffer_clear(buffer);
    metric_render(buffer, true);
    buffer_append(buffer, "", 1);
    return (const char *)buffer->data;
}

static void expect_family(const char *text, enum metric_kind kind, const char *name,
                          const char *help)
{
    const char *unit = strrchr(name, '_');
    int stem = (int)(unit - name);
    char line[512];
    unit = kind == METRIC_KIND_GAUGE && strcmp(unit, "_us") == 0 ? "_seconds" : unit;
    snprintf(line, sizeof line, "# HELP %.*s%s %s", stem, name, unit, help);
    EXPECT(strstr(text, line) != NULL);
    snprintf(line, sizeof line, "\n# TYPE %.*s%s ", stem, name, unit);
    EXPECT(strstr(text, line) != NULL);
}

TEST(metric, every_line_of_the_table_is_rendered_with_help_and_type)
{
    struct buffer buffer;
    const char *text;
    buffer_init(&buffer);
    text = rendered(&buffer);
#define EXPECT_RENDERED(identifier, kind, name, help)                                    \
    expect_family(text, METRIC_KIND_##kind, name, help);
    METRIC_TABLE(EXPECT_RENDERED)
#undef EXPECT_RENDERED
    buffer_close(&buffer);
}

TEST(metric, counters_and_gauges_move)
{
    struct buffer buffer;
    int64_t before = metric_value(METRIC_RPC_STARTED);
    buffer_init(&buffer);
    metric_add(METRIC_RPC_STARTED, 3);
    EXPECT_EQ(metric_value(METRIC_RPC_STARTED), before + 3);
    metric_gauge_set(METRIC_HOLDS_OPEN, 5);
    metric_gauge_add(METRIC_HOLDS_OPEN, -7);
    EXPECT_EQ(metric_value(METRIC_HOLDS_OPEN), -2);
    EXPECT(strstr(rendered(&buffer), "\nsouk_holds_open -2\n") != NULL);
    buffer_close(&buffer);
}

TEST(metric, histogram_buckets_are_cumulative_and_end_with_the_count)
{
    struct buffer buffer;
    const char *text;
    buffer_init(&buffer);
    metric_observe_us(METRIC_LOG_SYNC_LATENCY, 50);
    metric_observe_us(METRIC_LOG_SYNC_LATENCY, 51);
    metric_observe_us(METRIC_LOG_SYNC_LATENCY, 9000000);
    text = rendered(&buffer);
    EXPECT(strstr(text, "souk_log_sync_latency_us_bucket{le=\"50\"} 1\n") != NULL);
    EXPECT(strstr(text, "souk_log_sync_latency_us_bucket{le=\"100\"} 2\n") != NULL);
    EXPECT(strstr(text, "souk_log_sync_latency_us_bucket{le=\"1000000\"} 2\n") != NULL);
    EXPECT(strstr(text, "souk_log_sync_latency_us_bucket{le=\"+Inf\"} 3\n") != NULL);
    EXPECT(strstr(text, "souk_log_sync_latency_us_sum 9000101\n") != NULL);
    EXPECT(strstr(text, "souk_log_sync_latency_us_count 3\n") != NULL);
    buffer_close(&buffer);
}

TEST(metric, histograms_are_in_seconds_with_buckets_up_to_a_minute)
{
    static const char *const lines[] = {
        "# TYPE souk_recommend_rank_seconds histogram\n",
        "souk_recommend_rank_seconds_bucket{le=\"0.00005\"} 1\n",
        "souk_recommend_rank_seconds_bucket{le=\"1\"} 1\n",
        "souk_recommend_rank_seconds_bucket{le=\"2.5\"} 1\n",
        "souk_recommend_rank_seconds_bucket{le=\"10\"} 2\n",
        "souk_recommend_rank_seconds_bucket{le=\"60\"} 3\n",
        "souk_recommend_rank_seconds_bucket{le=\"+Inf\"} 4\n",
        "souk_recommend_rank_seconds_sum 130.00005\n",
        "souk_recommend_rank_seconds_count 4\n",
        "souk_recommend_tokens_seconds_sum 0\n",
        "_rank_us_bucket{le=\"1000000\"} 1\nsouk_recommend_rank_us_bucket{le=\"+Inf\"} "
        "4\n",
    };
    struct buffer buffer;
    buffer_init(&buffer);
    metric_observe_us(METRIC_RECOMMEND_RANK, 50);
    metric_observe_us(METRIC_RECOMMEND_RANK, 9000000);
    metric_observe_us(METRIC_RECOMMEND_RANK, 60000000);
    metric_observe_us(METRIC_RECOMMEND_RANK, 61000000);
    const char *text = rendered(&buffer);
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        EXPECT(strstr(text, lines[i]) != NULL);
    }
    buffer_close(&buffer);
}

TEST(metric, microseconds_appear_only_with_legacy_names)
{
    struct buffer buffer;
    buffer_init(&buffer);
    metric_render(&buffer, false);
    buffer_append(&buffer, "", 1);
    EXPECT(strstr((const char *)buffer.data, "souk_rpc_latency_seconds_count ") != NULL);
    EXPECT(strstr((const char *)buffer.data, "_us_count") == NULL);
    buffer_close(&buffer);
}

TEST(metric, a_gauge_of_microseconds_is_served_in_seconds)
{
    struct buffer buffer;
    buffer_init(&buffer);
    metric_gauge_set(METRIC_LOOP_TURN_MAX, 2500);
    metric_render(&buffer, true);
    buffer_append(&buffer, "", 1);
    EXPECT(strstr((const char *)buffer.data, "\nsouk_loop_turn_max_seconds 0.0025\n") !=
           NULL);
    EXPECT(strstr((const char *)buffer.data, "souk_loop_turn_max_us") == NULL);
    buffer_close(&buffer);
}

static void *count_many(void *argument)
{
    (void)argument;
    for (unsigned i = 0; i < 50000; i++) {
        metric_add(METRIC_FLUSHES, 1);
        metric_observe_us(METRIC_FLUSH_LATENCY, i);
    }
    return NULL;
}

TEST(metric, many_threads_lose_no_count)
{
    struct buffer buffer;
    pthread_t threads[4];
    int64_t before = metric_value(METRIC_FLUSHES);
    buffer_init(&buffer);
    for (unsigned i = 0; i < 4; i++) {
        EXPECT_EQ(pthread_create(&threads[i], NULL, count_many, NULL), 0);
    }
    (void)rendered(&buffer); /* beside the counting */
    for (unsigned i = 0; i < 4; i++) {
        pthread_join(threads[i], NULL);
    }
    EXPECT_EQ(metric_value(METRIC_FLUSHES), before + 200000);
    EXPECT_EQ(metric_value(METRIC_FLUSH_LATENCY), 200000);
    buffer_close(&buffer);
}
