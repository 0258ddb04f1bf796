/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/call/slow_log.h"

#include <string.h>

#include "server/pipeline/flow.h"
#include "shard/base/metric.h"

enum {
    MILLISECOND_US = 1000,
    /* version "-" trace-id "-" parent-id "-" trace-flags, all in hexadecimal */
    TRACE_ID_AT = 3,
    TRACE_PARENT_AT = TRACE_ID_AT + TRACE_ID_BYTES + 1,
    TRACE_PARENT_BYTES = 16,
    TRACE_FLAGS_AT = TRACE_PARENT_AT + TRACE_PARENT_BYTES + 1,
    TRACE_BYTES = TRACE_FLAGS_AT + 2,
};

/* --- Trace Context --------------------------------------------------------------------- */

static bool trace_hex(struct slice text, size_t at, size_t count)
{
    for (size_t i = at; i < at + count; i++) {
        uint8_t byte = text.data[i];
        if (!(byte >= '0' && byte <= '9') && !(byte >= 'a' && byte <= 'f')) {
            return false;
        }
    }
    return true;
}

static bool trace_zero(struct slice text, size_t at, size_t count)
{
    for (size_t i = at; i < at + count; i++) {
        if (text.data[i] != '0') {
            return false;
        }
    }
    return true;
}

struct slice trace_id_of(struct slice text)
{
    static const struct slice none = {0};
    if (text.size < TRACE_BYTES || !trace_hex(text, 0, 2) ||
        memcmp(text.data, "ff", 2) == 0) {
        return none;
    }
    /* Later versions may go on behind another dash. */
    if (text.size > TRACE_BYTES &&
        (memcmp(text.data, "00", 2) == 0 || text.data[TRACE_BYTES] != '-')) {
        return none;
    }
    if (text.data[TRACE_ID_AT - 1] != '-' || text.data[TRACE_PARENT_AT - 1] != '-' ||
        text.data[TRACE_FLAGS_AT - 1] != '-' ||
        !trace_hex(text, TRACE_ID_AT, TRACE_ID_BYTES) ||
        !trace_hex(text, TRACE_PARENT_AT, TRACE_PARENT_BYTES) ||
        !trace_hex(text, TRACE_FLAGS_AT, 2) ||
        trace_zero(text, TRACE_ID_AT, TRACE_ID_BYTES) ||
        trace_zero(text, TRACE_PARENT_AT, TRACE_PARENT_BYTES)) {
        return none;
    }
    return slice_of(text.data + TRACE_ID_AT, TRACE_ID_BYTES);
}

/* --- The line -------------------------------------------------------------------------- */

/* Only recommendations measure steps: those of their flow. */
static const char *slow_log_step_key(unsigned step)
{
    static const char *const keys[] = {
#define SLOW_LOG_STEP(name, text) [RECOMMEND_##name] = text "_us",
        RECOMMEND_PHASE_TABLE(SLOW_LOG_STEP)
#undef SLOW_LOG_STEP
    };
    _Static_assert((int)RECOMMEND_DONE <= (int)TIMELINE_STEPS_MAX, "a place for each");
    return step < RECOMMEND_PHASES ? keys[step] : "step_us";
}

size_t slow_log_fields(const struct rpc_call_record *record, struct slice trace_id,
                       uint64_t left_out, struct log_field out[SLOW_LOG_FIELDS_MAX])
{
    const struct timeline *timeline = record->timeline;
    struct timeline_span spans[TIMELINE_STAGES];
    unsigned span_count = timeline_spans(timeline, record->ended_us, spans);
    uint64_t node_id = atomic_load_explicit(&timeline->node_id, memory_order_relaxed);
    size_t count = 0;
    out[count++] = LOG_STRING("method", record->path);
    out[count++] = LOG_STATUS(record->status);
    out[count++] = LOG_U64("took_us", record->took_us);
    if (record->request_id != NULL && record->request_id[0] != '\0') {
        out[count++] = LOG_STRING("request_id", record->request_id);
    }
    if (trace_id.size > 0) {
        out[count++] = LOG_SLICE("trace_id", trace_id);
    }
    for (unsigned i = 0; i < span_count; i++) {
        out[count++] = LOG_U64(timeline_stage_key(spans[i].stage), spans[i].took_us);
    }
    if (node_id != 0) {
        out[count++] = LOG_U64("elsewhere_node", node_id);
    }
    for (unsigned i = 0; i < TIMELINE_STEPS_MAX; i++) {
        uint64_t took_us =
            atomic_load_explicit(&timeline->steps_us[i], memory_order_relaxed);
        if (took_us > 0) {
            out[count++] = LOG_U64(slow_log_step_key(i), took_us);
        }
    }
    if (left_out > 0) {
        out[count++] = LOG_U64("left_out", left_out);
    }
    return count;
}

void slow_log_call(struct log_limit *limit, const struct rpc_call_record *record,
                   int64_t slow_call_ms)
{
    struct log_field fields[SLOW_LOG_FIELDS_MAX];
    uint64_t left_out;
    /* A stream is as long as what its client has to send or to hear. */
    if (slow_call_ms == 0 || record->stream ||
        record->took_us < (uint64_t)slow_call_ms * MILLISECOND_US) {
        return;
    }
    metric_add(METRIC_SLOW_CALLS, 1);
    if (log_enabled(LOG_WARN) && log_limit_admit(limit, record->ended_us, &left_out)) {
        struct slice trace_id = trace_id_of(rpc_record_header(record, "traceparent"));
        log_write(LOG_WARN, "slow call", fields,
                  slow_log_fields(record, trace_id, left_out, fields));
    }
}
