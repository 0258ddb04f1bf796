/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/targeting.h"

#include <stdio.h>

#include "proto/souk/v1/targeting.pb-c.h"
#include "shard/merchandising/compiler.h"

bool schedule_matches(const struct schedule *schedule, const struct visit *visit)
{
    uint32_t day = visit->day;
    bool after = visit->minute >= schedule->from_minute;
    bool before = visit->minute < schedule->until_minute;
    bool overnight = schedule->until_minute <= schedule->from_minute;
    if (overnight && before) {
        day = (day + VISIT_DAYS - 1) % VISIT_DAYS; /* the day on which it began */
    }
    return visit->now_ms >= schedule->start_ms && visit->now_ms < schedule->end_ms &&
           (overnight ? after || before : after && before) &&
           (schedule->days >> day & 1) != 0;
}

bool targeting_matches(const struct targeting *targeting, const struct visit *visit)
{
    return (!targeting->personal || visit->shopper_known) &&
           (!targeting->by_segment ||
            segment_set_meets(&targeting->segments, &visit->segments)) &&
           schedule_matches(&targeting->schedule, visit) &&
           condition_match(targeting->when, visit, NULL);
}

static enum status schedule_minute(struct compiler *compiler, const char *field,
                                   const char *text, uint32_t *out_minute)
{
    static const char digits[] = "0123456789";
    uint32_t hour = UINT32_MAX, minute = 0;
    if (text[0] == '\0') {
        return STATUS_OK;
    }
    if (strspn(text, digits) == 2 && text[2] == ':' && strspn(text + 3, digits) == 2 &&
        text[5] == '\0') {
        hour = (uint32_t)((text[0] - '0') * 10 + text[1] - '0');
        minute = (uint32_t)((text[3] - '0') * 10 + text[4] - '0');
    }
    if (hour > 23 || minute > 59) {
        return compiler_fail(compiler, field, "expected a time from 00:00 to 23:59");
    }
    *out_minute = hour * 60 + minute;
    return STATUS_OK;
}

static enum status schedule_days(struct compiler *compiler,
                                 const Souk__V1__Schedule *spec, uint32_t *days)
{
    *days = spec->n_days > 0 ? 0 : *days;
    for (size_t i = 0; i < spec->n_days; i++) {
        unsigned day = 0;
        while (day < VISIT_DAYS && strcmp(spec->days[i], visit_day_names[day]) != 0) {
            day++;
        }
        if (day == VISIT_DAYS) {
            return compiler_fail(compiler, compiler_element(compiler, "days", i),
                                 "expected mon, tue, wed, thu, fri, sat or sun");
        }
        *days |= 1U << day;
    }
    return STATUS_OK;
}

static enum status schedule_compile(struct compiler *compiler,
                                    const Souk__V1__Schedule *spec, struct schedule *out)
{
    *out = (struct schedule){.end_ms = INT64_MAX, .days = (1U << VISIT_DAYS) - 1};
    if (spec == NULL) {
        return STATUS_OK;
    }
    TRY(compiler_time(compiler, "start_time", spec->start_time, &out->start_ms));
    TRY(compiler_time(compiler, "end_time", spec->end_time, &out->end_ms));
    if (out->end_ms <= out->start_ms) {
        return compiler_fail(compiler, "end_time", "must be after the start");
    }
    TRY(schedule_minute(compiler, "from", spec->from, &out->from_minute));
    TRY(schedule_minute(compiler, "until", spec->until, &out->until_minute));
    return schedule_days(compiler, spec, &out->days);
}

enum status compiler_schedule(struct compiler *compiler, const char *field,
                              const Souk__V1__Schedule *spec, struct schedule *out)
{
    size_t size = strlen(compiler->entry);
    (void)snprintf(compiler->entry + size, sizeof compiler->entry - size, ".%s", field);
    enum status status = schedule_compile(compiler, spec, out);
    compiler->entry[size] = '\0';
    return status;
}

enum status compiler_targeting(struct compiler *compiler,
                               const struct targeting_spec *spec, struct targeting *out)
{
    struct merchandising *document = compiler->document;
    *out = (struct targeting){.by_segment = spec->segment_count > 0};
    for (size_t i = 0; i < spec->segment_count; i++) {
        uint32_t segment = 0;
        while (segment < document->segment_count &&
               strcmp(document->segment_names[segment], spec->segments[i]) != 0) {
            segment++;
        }
        if (segment == document->segment_count) {
            return compiler_fail(compiler, compiler_element(compiler, "segments", i),
                                 "there is no segment '%.64s'", spec->segments[i]);
        }
        segment_set_add(&out->segments, segment);
        segment_set_add(&document->segments_used, segment);
    }
    TRY(compiler_condition(compiler, "when", spec->when,
                           (spec->reads_query ? CONDITION_QUERY : 0U) |
                               CONDITION_CONTEXT | CONDITION_SHOPPER,
                           &out->when));
    out->personal = out->by_segment || (filter_measure(out->when).facts &
                                        condition_facts_of(CONDITION_SHOPPER)) != 0;
    document->personal |= out->personal;
    return compiler_schedule(compiler, "schedule", spec->schedule, &out->schedule);
}
