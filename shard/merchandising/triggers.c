/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/triggers.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"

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
        {"triggers.welcome_duration", spec->welcome_duration, &rules->welcome_ms, 1,
         DURATION_MAX_MS, "1ms to 3650d"},
        {"triggers.post_purchase_duration", spec->post_purchase_duration,
         &rules->post_purchase_ms, 1, DURATION_MAX_MS, "1ms to 3650d"},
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
    if (spec->price_drop_offers && spec->price_drop_percent == 0) {
        return compiler_fail(compiler, "triggers.price_drop_offers",
                             "has no effect without priceDropPercent");
    }
    if (spec->holdout_percent < 0 || spec->holdout_percent > 100) {
        return compiler_fail(compiler, "triggers.holdout_percent", "expected 0 to 100");
    }
    if (spec->cap != NULL &&
        (spec->cap->count < 0 || spec->cap->count > TRIGGERS_KEPT_MAX)) {
        return compiler_fail(compiler, "triggers.cap.count", "expected 1 to %d",
                             TRIGGERS_KEPT_MAX);
    }
    return STATUS_OK;
}

uint32_t triggers_kinds(const Souk__V1__TriggerSpec *spec)
{
    if (spec == NULL) {
        return 0;
    }
    return (uint32_t)(spec->abandoned_cart_duration != NULL) << TRIGGER_ABANDONED_CART |
           (uint32_t)(spec->back_in_stock != 0) << TRIGGER_BACK_IN_STOCK |
           (uint32_t)(spec->price_drop_percent != 0) << TRIGGER_PRICE_DROP |
           (uint32_t)(spec->replenishment_purchases != 0) << TRIGGER_REPLENISHMENT |
           (uint32_t)(spec->lapsing_duration != NULL) << TRIGGER_LAPSING |
           (uint32_t)(spec->welcome_duration != NULL) << TRIGGER_WELCOME |
           (uint32_t)(spec->post_purchase_duration != NULL) << TRIGGER_POST_PURCHASE;
}

void triggers_switch(const Souk__V1__MerchandisingSpec *previous,
                     const Souk__V1__MerchandisingSpec *next, int64_t now_ms,
                     int64_t since_ms[static TRIGGER_KINDS])
{
    uint32_t was_on = triggers_kinds(previous->triggers),
             on = triggers_kinds(next->triggers);
    for (unsigned kind = 0; kind < TRIGGER_KINDS; kind++) {
        if ((on >> kind & 1) == 0) {
            since_ms[kind] = 0;
        } else if ((was_on >> kind & 1) == 0 || since_ms[kind] > now_ms) {
            since_ms[kind] = now_ms;
        }
    }
}

static const char *triggers_level_3_field(const Souk__V1__TriggerSpec *spec)
{
    const struct {
        bool set;
        const char *field;
    } fields[] = {
        {spec->price_drop_offers != 0, "triggers.priceDropOffers"},
        {spec->welcome_duration != NULL, "triggers.welcomeDuration"},
        {spec->post_purchase_duration != NULL, "triggers.postPurchaseDuration"},
        {spec->n_segments > 0, "triggers.segments"},
        {spec->quiet_hours != NULL, "triggers.quietHours"},
        {spec->holdout_percent != 0, "triggers.holdoutPercent"},
    };
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (fields[i].set) {
            return fields[i].field;
        }
    }
    return NULL;
}

static enum status triggers_audience(struct compiler *compiler,
                                     const Souk__V1__TriggerSpec *spec,
                                     struct triggers *out)
{
    const struct targeting_spec audience = {spec->segments, spec->n_segments, .when = ""};
    const Souk__V1__Schedule *quiet = spec->quiet_hours;
    bool personal = compiler->document->personal;
    memcpy(compiler->entry, "spec.triggers", sizeof "spec.triggers");
    TRY(compiler_targeting(compiler, &audience, &out->audience));
    compiler->document->personal = personal; /* requests need no facts for it */
    if (quiet == NULL) {
        return STATUS_OK;
    }
    TRY(compiler_schedule(compiler, "quiet_hours", quiet, &out->quiet_hours));
    return out->quiet_hours.from_minute == out->quiet_hours.until_minute &&
                   quiet->n_days == 0 && quiet->end_time == NULL
               ? compiler_fail(compiler, "quiet_hours",
                               "never end; expected a period such as {from: '21:00', "
                               "until: '08:00'}")
               : STATUS_OK;
}

enum status triggers_compile(struct compiler *compiler)
{
    const Souk__V1__TriggerSpec *spec = compiler->spec->triggers;
    if (spec == NULL) {
        return STATUS_OK;
    }
    memcpy(compiler->entry, "spec", sizeof "spec");
    TRY(triggers_check(compiler, spec));
    struct triggers triggers = {
        .rules = {.back_in_stock = spec->back_in_stock,
                  .price_drop_percent = (uint32_t)spec->price_drop_percent,
                  .replenishment_purchases = (uint32_t)spec->replenishment_purchases,
                  .cap = {CAP_COUNT_DEFAULT, CAP_WINDOW_DAYS_DEFAULT * ACTIVITY_DAY_MS},
                  .scan_ms = SCAN_MS_DEFAULT,
                  .calendar = compiler->document->calendar},
        .holdout_percent = (uint32_t)spec->holdout_percent,
        .offers = spec->price_drop_offers};
    if (spec->cap != NULL && spec->cap->count > 0) {
        triggers.rules.cap.count = (uint32_t)spec->cap->count;
    }
    if (compiler->trigger_since_ms != NULL) {
        memcpy(triggers.rules.since_ms, compiler->trigger_since_ms,
               sizeof triggers.rules.since_ms);
    }
    TRY(triggers_durations(compiler, spec, &triggers.rules));
    TRY(triggers_audience(compiler, spec, &triggers));
    compiler->document->level_3_field = triggers_level_3_field(spec);
    if (triggers_kinds(spec) != 0) {
        compiler->document->triggers =
            arena_copy(compiler->arena, &triggers, sizeof triggers);
    }
    return STATUS_OK;
}
