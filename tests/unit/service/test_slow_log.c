/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/slow_log.h"

#include <string.h>

#include "server/pipeline/flow.h"
#include "tests/lib/test.h"

static bool is_trace(const char *header, const char *trace_id)
{
    struct slice found = trace_id_of(slice_from_string(header));
    return found.size == strlen(trace_id) &&
           (found.size == 0 || memcmp(found.data, trace_id, found.size) == 0);
}

TEST(slow_log, takes_the_trace_id_of_a_traceparent_header)
{
    static const char trace_id[] = "4bf92f3577b34da6a3ce929d0e0e4736";
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", trace_id));
    /* A later version may say more. */
    EXPECT(
        is_trace("01-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-x", trace_id));
}

TEST(slow_log, ignores_a_malformed_traceparent_header)
{
    EXPECT(is_trace("", ""));
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7", ""));
    EXPECT(is_trace("00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01", ""));
    EXPECT(is_trace("00-00000000000000000000000000000000-00f067aa0ba902b7-01", ""));
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01", ""));
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-x", ""));
    EXPECT(is_trace("01-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01x", ""));
    EXPECT(is_trace("ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", ""));
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e4736_00f067aa0ba902b7-01", ""));
    EXPECT(is_trace("00-4bf92f3577b34da6a3ce929d0e0e473\"-00f067aa0ba902b7-01", ""));
}

TEST(log_limit, writes_so_many_lines_a_second_and_counts_the_rest)
{
    struct log_limit log;
    uint64_t left_out = 99;
    log_limit_init(&log);
    for (unsigned i = 0; i < LOG_LIMIT_LINES_PER_SECOND; i++) {
        EXPECT(log_limit_admit(&log, 5000000 + i, &left_out));
        EXPECT_EQ(left_out, 0);
    }
    EXPECT(!log_limit_admit(&log, 5000100, &left_out));
    EXPECT(!log_limit_admit(&log, 5999999, &left_out));
    EXPECT(log_limit_admit(&log, 6000000, &left_out));
    EXPECT_EQ(left_out, 2);
    EXPECT(log_limit_admit(&log, 6000001, &left_out));
    EXPECT_EQ(left_out, 0);
    log_limit_close(&log);
}

static void format(const struct rpc_call_record *record, const char *trace_id,
                   uint64_t left_out, char out[LOG_LINE_BYTES_MAX])
{
    struct log_field fields[SLOW_LOG_FIELDS_MAX];
    const struct log_head head = {.level = LOG_WARN, .message = "slow call"};
    size_t count = slow_log_fields(record, slice_from_string(trace_id), left_out, fields);
    out[log_format_line(out, LOG_LINE_BYTES_MAX - 1, &head, fields, count)] = '\0';
}

TEST(slow_log, a_line_tells_whose_call_it_was_and_what_each_stage_took)
{
    char line[LOG_LINE_BYTES_MAX];
    struct timeline timeline;
    struct rpc_call_record record = {.path = "/souk.v1.HoldService/CreateHold",
                                     .status = STATUS_OK,
                                     .took_us = 1500000,
                                     .request_id = "cart-7",
                                     .ended_us = 2500000,
                                     .timeline = &timeline};
    timeline_begin(&timeline, 1000000);
    timeline_mark(&timeline, TIMELINE_SHARD, 1000100);
    timeline_mark(&timeline, TIMELINE_LOG, 1000300);
    timeline_mark(&timeline, TIMELINE_APPLY, 2499000);
    timeline_mark(&timeline, TIMELINE_REPLY, 2499900);
    format(&record, "4bf9", 3, line);
    EXPECT_STRING(line, "level=\"warn\" msg=\"slow call\" "
                        "method=\"/souk.v1.HoldService/CreateHold\" status=\"OK\" "
                        "took_us=1500000 request_id=\"cart-7\" trace_id=\"4bf9\" "
                        "queue_us=100 shard_us=200 log_us=1498700 apply_us=900 "
                        "reply_us=100 left_out=3");
}

TEST(slow_log, a_recommendation_tells_the_stages_of_its_flow)
{
    char line[LOG_LINE_BYTES_MAX];
    struct timeline timeline;
    struct rpc_call_record record = {.path = "/souk.v1.RecommendService/Recommend",
                                     .took_us = 90,
                                     .ended_us = 190,
                                     .timeline = &timeline};
    timeline_begin(&timeline, 100);
    timeline_mark(&timeline, TIMELINE_SHARD, 110);
    timeline_set_step(&timeline, RECOMMEND_SEARCH, 50);
    timeline_set_step(&timeline, RECOMMEND_RANK, 20);
    timeline_mark(&timeline, TIMELINE_REPLY, 180);
    format(&record, "", 0, line);
    EXPECT(strstr(line, " queue_us=10 shard_us=70 reply_us=10 search_us=50 rank_us=20") !=
           NULL);
    EXPECT(strstr(line, "trace_id") == NULL && strstr(line, "request_id") == NULL);
}
