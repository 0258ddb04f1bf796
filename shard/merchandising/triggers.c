/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/triggers.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/trigger/candidate.h"

#define DURATION_MAX_MS (3650 * ACTIVITY_DAY_MS)

enum {
    CAP_COUNT_DEFAULT = 3,
    CAP_WINDOW_DAYS_DEFAULT = 7,
    SCAN_MS_DEFAULT = 10 * 1000,
    SCAN_MS_MIN = 100,
};

static enum status triggers_durations(struct compiler *compiler,
                                      const Souk__V1__TriggerSpec *spec,
                                      struct trigger_rules *rules)
{
    const struct {
        const char *field;
        const Google__Protobuf__Duration *given;
        int64_t *ms;
        int64_t least_ms, most_ms;
        const char *range;
    } durations[] = {
        {"triggers.abandoned_cart_duration", spec->abandoned_cart_duration,
         &rules->cart_ms, 1, ACTIVITY_FUNNEL_WINDOW_MS - 1, "1ms to less than 30d"},
        {"triggers.replenishment_lead_duration", spec->replenishment_lead_duration,
         &rules->replenishment_lead_ms, 0, DURATION_MAX_MS, "0s to 3650d"},
        {"triggers.lapsing_duration", spec->lapsing_duration, &rules->lapsing_ms, 1,
         DURATION_MAX_MS, "1ms to 3650d"},
        {"triggers.cap.window", spec->cap != NULL ? spec->cap->window : NULL,
         &rules->cap.window_ms, 1, TRIGGER_KEEP_MS, "1ms to 30d"},
        {"triggers.scan_duration", spec->scan_duration, &rules->scan_ms, SCAN_MS_MIN,
         ACTIVITY_DAY_MS, "100ms to 1d"},
    };
    for (size_t i = 0; i < sizeof durations / sizeof durations[0]; i++) {
        const Google__Protobuf__Duration *given = durations[i].given;
        if (given == NULL) {
            continue;
        }
        bool sound = given->seconds >= 0 && given->seconds <= DURATION_MAX_MS / 1000 &&
                     given->nanos >= 0;
        int64_t ms = sound ? given->seconds * 1000 + given->nanos / 1000000 : -1;
        if (ms < durations[i].least_ms || ms > durations[i].most_ms) {
            return compiler_fail(compiler, durations[i].field, "expected %s",
                                 durations[i].range);
        }
        *durations[i].ms = ms;
    }
    return STATUS_OK;
}

static enum status triggers_check(struct compiler *compiler,
                                  const Souk__V1__TriggerSpec *spec)
{
    if (spec->price_drop_percent < 0 || spec->price_drop_percent > 100) {
        return compiler_fail(compiler, "triggers.price_drop_percent",
                             "expected 1 to 100");
    }
    if (spec->replenishment_purchases < 0 || spec->replenishment_purchases == 1) {
        return compiler_fail(compiler, "triggers.replenishment_purchases",
                             "expected 2 or more; it takes two to know an interval");
    }
    if (spec->replenishment_lead_duration != NULL && spec->replenishment_purchases == 0) {
        return compiler_fail(compiler, "triggers.replenishment_lead_duration",
                             "has no effect without replenishmentPurchases");
    }
    if (spec->cap != NULL &&
        (spec->cap->count < 0 || spec->cap->count > TRIGGERS_KEPT_MAX)) {
        return compiler_fail(compiler, "triggers.cap.count", "expected 1 to %d",
                             TRIGGERS_KEPT_MAX);
    }
    return STATUS_OK;
}

enum status triggers_compile(struct compiler *compiler)
{
    const Souk__V1__TriggerSpec *spec = compiler->spec->triggers;
    if (spec == NULL) {
        return STATUS_OK;
    }
    memcpy(compiler->entry, "spec", sizeof "spec");
    TRY(triggers_check(compiler, spec));
    struct trigger_rules rules = {
        .back_in_stock = spec->back_in_stock,
        .price_drop_percent = (uint32_t)spec->price_drop_percent,
        .replenishment_purchases = (uint32_t)spec->replenishment_purchases,
        .cap = {CAP_COUNT_DEFAULT, CAP_WINDOW_DAYS_DEFAULT * ACTIVITY_DAY_MS},
        .scan_ms = SCAN_MS_DEFAULT};
    if (spec->cap != NULL && spec->cap->count > 0) {
        rules.cap.count = (uint32_t)spec->cap->count;
    }
    TRY(triggers_durations(compiler, spec, &rules));
    if (rules.cart_ms > 0 || rules.back_in_stock || rules.price_drop_percent > 0 ||
        rules.replenishment_purchases > 0 || rules.lapsing_ms > 0) {
        compiler->document->triggers = arena_copy(compiler->arena, &rules, sizeof rules);
    }
    return STATUS_OK;
}
