/* SPDX-License-Identifier: Apache-2.0 */
/* Members of JSON objects, and the names of libsouk's enums in files. */
#include <stddef.h>
#include <string.h>

#include "client/cli/core/output.h"
#include "client/cli/core/text.h"

void output_text(json_t *object, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        json_object_set_new(object, key, json_string(text));
    }
}

void output_time(json_t *object, const char *key, int64_t time_ms)
{
    char text[TEXT_TIME_BYTES];
    text_time_format(time_ms, text);
    output_text(object, key, text);
}

void output_money(json_t *object, const char *key, const struct souk_money *money)
{
    char text[TEXT_MONEY_BYTES];
    text_money_format(money, text);
    if (text[0] != '\0') {
        output_text(object, key, text);
        output_text(object, "currency", money->currency);
    }
}

void output_number(json_t *object, const char *key, int64_t number)
{
    json_object_set_new(object, key, json_integer(number));
}

const struct output_bucket output_buckets[OUTPUT_BUCKETS] = {
    {"on_hand", offsetof(struct souk_stock_level, on_hand)},
    {"held", offsetof(struct souk_stock_level, held)},
    {"committed", offsetof(struct souk_stock_level, committed)},
    {"damaged", offsetof(struct souk_stock_level, damaged)},
    {"quality_control", offsetof(struct souk_stock_level, quality_control)},
    {"incoming", offsetof(struct souk_stock_level, incoming)},
    {"safety_stock", offsetof(struct souk_stock_level, safety_stock)},
    {"backorder_limit", offsetof(struct souk_stock_level, backorder_limit)},
};

int64_t output_bucket_units(const struct souk_stock_level *level, size_t bucket)
{
    int64_t units;
    memcpy(&units, (const char *)level + output_buckets[bucket].offset, sizeof units);
    return units;
}

static const char *const output_reasons[] = {
    "unspecified", "receipt",    "sale",   "return", "damage", "loss",    "found",
    "count",       "correction", "import", "hold",   "commit", "release", "expire",
    "fulfil",      "cancel",     "delete", "move",   "unship", "block",   "unblock"};

const char *output_reason_name(enum souk_stock_reason reason)
{
    return (unsigned)reason <= SOUK_REASON_UNBLOCK ? output_reasons[reason] : "?";
}

bool output_reason_parse(const char *name, enum souk_stock_reason *out_reason)
{
    for (unsigned i = SOUK_REASON_RECEIPT; i <= SOUK_REASON_IMPORT; i++) {
        if (strcmp(output_reasons[i], name) == 0) {
            *out_reason = (enum souk_stock_reason)i;
            return true;
        }
    }
    return false;
}

bool output_bucket_parse(const char *name, enum souk_stock_bucket last,
                         enum souk_stock_bucket *out_bucket)
{
    static const char *const buckets[] = {"unspecified",     "on_hand",  "damaged",
                                          "quality_control", "incoming", "safety_stock",
                                          "backorder_limit"};
    for (unsigned i = SOUK_BUCKET_ON_HAND; i <= (unsigned)last; i++) {
        if (strcmp(buckets[i], name) == 0) {
            *out_bucket = (enum souk_stock_bucket)i;
            return true;
        }
    }
    return false;
}

static const char *const output_events[] = {
    "unspecified", "view",     "search",      "cart_add", "cart_remove",
    "wishlist",    "purchase", "return",      "rating",   "impression",
    "click",       "dismiss",  "store_visit", "cancel",   "adjustment"};

const char *output_event_name(enum souk_event_kind kind)
{
    return (unsigned)kind <= SOUK_EVENT_ADJUSTMENT ? output_events[kind] : "?";
}

bool output_event_parse(const char *name, enum souk_event_kind *out_kind)
{
    for (unsigned i = SOUK_EVENT_VIEW; i <= SOUK_EVENT_ADJUSTMENT; i++) {
        if (strcmp(output_events[i], name) == 0) {
            *out_kind = (enum souk_event_kind)i;
            return true;
        }
    }
    return false;
}
