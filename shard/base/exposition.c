/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/base/exposition.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/base/assert.h"

enum {
    EXPOSITION_LINE_BYTES = 1024,
    EXPOSITION_NAME_BYTES = 128,
    EXPOSITION_NUMBER_BYTES = 32,
    EXPOSITION_SECOND_US = 1000000,
};

__attribute__((format(printf, 2, 3))) static void
exposition_print(struct buffer *out, const char *format, ...)
{
    char line[EXPOSITION_LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    ASSERT(size > 0 && (size_t)size < sizeof line);
    buffer_append(out, line, (size_t)size);
}

static void exposition_line(struct buffer *out, const char *name, const char *suffix,
                            const char *labels, const char *value)
{
    if (labels[0] == '\0') {
        exposition_print(out, "%s%s %s\n", name, suffix, value);
    } else {
        exposition_print(out, "%s%s{%s} %s\n", name, suffix, labels, value);
    }
}

void exposition_family(struct buffer *out, const char *name, enum metric_kind kind,
                       const char *help)
{
    ASSERT(kind != METRIC_KIND_HISTOGRAM);
    exposition_print(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name,
                     kind == METRIC_KIND_COUNTER ? "counter" : "gauge");
}

void exposition_sample(struct buffer *out, const char *name, const char *labels,
                       int64_t value)
{
    char number[EXPOSITION_NUMBER_BYTES];
    snprintf(number, sizeof number, "%" PRId64, value);
    exposition_line(out, name, "", labels, number);
}

static void exposition_name(const char *name, enum exposition_unit unit,
                            char out[EXPOSITION_NAME_BYTES])
{
    const char *suffix = strrchr(name, '_');
    ASSERT(suffix != NULL);
    snprintf(out, EXPOSITION_NAME_BYTES, "%.*s_%s", (int)(suffix - name), name,
             unit == EXPOSITION_SECONDS ? "seconds" : "us");
}

/* Exact, and without trailing zeros: `le` is compared as text. */
static void exposition_duration(uint64_t microseconds, enum exposition_unit unit,
                                char out[EXPOSITION_NUMBER_BYTES])
{
    if (unit == EXPOSITION_MICROSECONDS) {
        snprintf(out, EXPOSITION_NUMBER_BYTES, "%" PRIu64, microseconds);
        return;
    }
    int size = snprintf(out, EXPOSITION_NUMBER_BYTES, "%" PRIu64 ".%06" PRIu64,
                        microseconds / EXPOSITION_SECOND_US,
                        microseconds % EXPOSITION_SECOND_US);
    while (out[size - 1] == '0') {
        size--;
    }
    out[out[size - 1] == '.' ? size - 1 : size] = '\0';
}

void exposition_duration_gauge(struct buffer *out, const char *name, const char *help,
                               uint64_t microseconds)
{
    char full[EXPOSITION_NAME_BYTES];
    char number[EXPOSITION_NUMBER_BYTES];
    exposition_name(name, EXPOSITION_SECONDS, full);
    exposition_family(out, full, METRIC_KIND_GAUGE, help);
    exposition_duration(microseconds, EXPOSITION_SECONDS, number);
    exposition_line(out, full, "", "", number);
}

void exposition_histogram_family(struct buffer *out, const char *name,
                                 enum exposition_unit unit, const char *help)
{
    char full[EXPOSITION_NAME_BYTES];
    exposition_name(name, unit, full);
    exposition_print(out, "# HELP %s %s, in %s\n# TYPE %s histogram\n", full, help,
                     unit == EXPOSITION_SECONDS ? "seconds" : "microseconds", full);
}

void exposition_histogram(struct buffer *out, const char *name, enum exposition_unit unit,
                          const char *labels,
                          const struct exposition_histogram *histogram)
{
    char full[EXPOSITION_NAME_BYTES];
    char number[EXPOSITION_NUMBER_BYTES];
    const char *comma = labels[0] != '\0' ? "," : "";
    uint64_t below = 0;
    exposition_name(name, unit, full);
    for (unsigned i = 0; i < METRIC_BUCKETS; i++) {
        uint64_t bound_us = metric_bucket_max_us(i);
        below += histogram->buckets[i];
        if (unit == EXPOSITION_SECONDS || bound_us <= EXPOSITION_SECOND_US) {
            exposition_duration(bound_us, unit, number);
            exposition_print(out, "%s_bucket{%s%sle=\"%s\"} %" PRIu64 "\n", full, labels,
                             comma, number, below);
        }
    }
    /* The parts are read one by one while observations arrive; +Inf must not fall short. */
    uint64_t count = histogram->count > below ? histogram->count : below;
    exposition_print(out, "%s_bucket{%s%sle=\"+Inf\"} %" PRIu64 "\n", full, labels, comma,
                     count);
    exposition_duration(histogram->sum_us, unit, number);
    exposition_line(out, full, "_sum", labels, number);
    snprintf(number, sizeof number, "%" PRIu64, count);
    exposition_line(out, full, "_count", labels, number);
}
