/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/calendar.h"
#include "shard/base/currency.h"
#include "shard/base/identifier.h"
#include "shard/base/utf8.h"

enum {
    TEXT_NANOS = 1000000000,
};

static bool text_digit(char c)
{
    return c >= '0' && c <= '9';
}

bool text_number(const char *text, int64_t *out_number)
{
    char *end = NULL;
    long long number;
    if (!text_digit(text[0]) &&
        !((text[0] == '-' || text[0] == '+') && text_digit(text[1]))) {
        return false;
    }
    errno = 0;
    number = strtoll(text, &end, 10);
    if (*end != '\0' || errno == ERANGE) {
        return false;
    }
    *out_number = number;
    return true;
}

static int64_t text_unit_ms(const char *unit, size_t size)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"ms", 1},    {"s", 1000},    {"", 1000},
                 {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strlen(units[i].name) == size && memcmp(units[i].name, unit, size) == 0) {
            return units[i].ms;
        }
    }
    return 0;
}

bool text_duration_ms(const char *text, int64_t *out_ms)
{
    int64_t total = 0;
    while (*text != '\0') {
        int64_t count = 0, part = 0;
        size_t digits = strspn(text, "0123456789");
        size_t unit = strspn(text + digits, "abcdefghijklmnopqrstuvwxyz");
        int64_t unit_ms = text_unit_ms(text + digits, unit);
        if (digits == 0 || digits > 18 || unit_ms == 0) {
            return false;
        }
        for (size_t i = 0; i < digits; i++) {
            count = count * 10 + (text[i] - '0');
        }
        if (__builtin_mul_overflow(count, unit_ms, &part) ||
            __builtin_add_overflow(total, part, &total)) {
            return false;
        }
        text += digits + unit;
    }
    if (total <= 0) {
        return false;
    }
    *out_ms = total;
    return true;
}

bool text_money(const char *text, struct souk_money *out_money)
{
    bool negative = *text == '-';
    const char *units_text = text + (negative || *text == '+');
    size_t digits = strspn(units_text, "0123456789");
    const char *fraction = units_text + digits;
    int64_t units = 0;
    int32_t nanos = 0, scale = TEXT_NANOS;
    if (digits == 0 || digits > 15) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        units = units * 10 + (units_text[i] - '0');
    }
    if (*fraction == '.') {
        fraction++;
        while (text_digit(*fraction) && scale > 1) {
            scale /= 10;
            nanos += (*fraction - '0') * scale;
            fraction++;
        }
        if (!text_digit(fraction[-1])) {
            return false;
        }
    }
    if (*fraction != '\0') {
        return false;
    }
    out_money->units = negative ? -units : units;
    out_money->nanos = negative ? -nanos : nanos;
    return true;
}

bool text_degrees(const char *text, int degrees_max, int32_t *out_e7)
{
    const int64_t e7 = 10000000, nanos_of_e7 = TEXT_NANOS / e7;
    struct souk_money number;
    int64_t value;
    if (!text_money(text, &number) || number.units > degrees_max ||
        number.units < -degrees_max || number.nanos % nanos_of_e7 != 0) {
        return false;
    }
    value = number.units * e7 + number.nanos / nanos_of_e7;
    if (value > degrees_max * e7 || value < -degrees_max * e7) {
        return false;
    }
    *out_e7 = (int32_t)value;
    return true;
}

bool text_place(const char *text, int32_t *out_latitude_e7, int32_t *out_longitude_e7)
{
    const char *comma = strchr(text, ',');
    char latitude[16];
    if (comma == NULL || comma - text >= (ptrdiff_t)sizeof latitude) {
        return false;
    }
    snprintf(latitude, sizeof latitude, "%.*s", (int)(comma - text), text);
    return text_degrees(latitude, TEXT_LATITUDE_MAX, out_latitude_e7) &&
           text_degrees(comma + 1, TEXT_LONGITUDE_MAX, out_longitude_e7);
}

bool text_allotted(const char *text, int64_t *out_units, uint32_t *out_share)
{
    const int32_t nanos_of_share = TEXT_NANOS / 100;
    size_t size = strlen(text);
    char percent[TEXT_ALLOTTED_BYTES];
    struct souk_money number;
    *out_units = 0;
    *out_share = 0;
    if (size < 2 || text[size - 1] != '%') {
        return text_number(text, out_units) && *out_units >= 0;
    }
    if (size > sizeof percent) {
        return false;
    }
    memcpy(percent, text, size - 1);
    percent[size - 1] = '\0';
    if (!text_digit(text[0]) || !text_money(percent, &number) || number.units > 100 ||
        (number.units == 100 && number.nanos > 0) || number.nanos % nanos_of_share != 0) {
        return false;
    }
    *out_share = (uint32_t)(number.units * 100 + number.nanos / nanos_of_share);
    return true;
}

void text_show_allotted(int64_t units, uint32_t share, char out[TEXT_ALLOTTED_BYTES])
{
    if (share == 0) {
        snprintf(out, TEXT_ALLOTTED_BYTES, "%lld", (long long)units);
    } else if (share % 100 == 0) {
        snprintf(out, TEXT_ALLOTTED_BYTES, "%u%%", share / 100);
    } else {
        snprintf(out, TEXT_ALLOTTED_BYTES, share % 10 == 0 ? "%u.%u%%" : "%u.%02u%%",
                 share / 100, share % 10 == 0 ? share % 100 / 10 : share % 100);
    }
}

bool text_time_ms(const char *text, int64_t *out_time_ms)
{
    int64_t seconds;
    int32_t nanos;
    if (!calendar_parse(text, CALENDAR_TYPED, &seconds, &nanos) || seconds < 0) {
        return false;
    }
    *out_time_ms = seconds * 1000 + nanos / 1000000;
    return true;
}

void text_time_format(int64_t time_ms, char out[TEXT_TIME_BYTES])
{
    char *end = out + CALENDAR_TEXT_BYTES - 1;
    if (time_ms <= 0 || !calendar_format(time_ms / 1000, out)) {
        out[0] = '\0';
    } else if (time_ms % 1000 != 0) {
        snprintf(end, sizeof ".000Z", ".%03uZ", (unsigned)((uint64_t)time_ms % 1000));
    } else {
        memcpy(end, "Z", sizeof "Z");
    }
}

void text_money_format(const struct souk_money *money, char out[TEXT_MONEY_BYTES])
{
    bool negative = money->units < 0 || money->nanos < 0;
    uint64_t units = negative ? 0 - (uint64_t)money->units : (uint64_t)money->units;
    uint32_t nanos = negative ? 0 - (uint32_t)money->nanos : (uint32_t)money->nanos;
    char decimals[16];
    size_t size;
    if (money->currency[0] == '\0') {
        out[0] = '\0';
        return;
    }
    snprintf(decimals, sizeof decimals, "%09u", nanos % TEXT_NANOS);
    const size_t least = currency_decimals(money->currency);
    for (size = 9; size > least && decimals[size - 1] == '0'; size--) {
    }
    decimals[size] = '\0';
    snprintf(out, TEXT_MONEY_BYTES, "%s%llu%s%s", negative ? "-" : "",
             (unsigned long long)units, size > 0 ? "." : "", decimals);
}

bool text_clean(struct slice text)
{
    for (size_t i = 0; i < text.size;) {
        uint32_t point;
        size_t size = utf8_decode(slice_of(text.data + i, text.size - i), &point);
        if (size == 0 || (size == 1 && (text.data[i] < ' ' || text.data[i] == 0x7f))) {
            return false;
        }
        i += size;
    }
    return true;
}

/* Characters that a backslash takes their meaning from. */
static const char text_escapable[] = "\\,@: ";

static bool text_escape_at(const char *text)
{
    return text[0] == '\\' && text[1] != '\0' && strchr(text_escapable, text[1]) != NULL;
}

/* The first or last `mark` that is not escaped; NULL if there is none. */
static char *text_mark(char *text, char mark, bool last)
{
    char *found = NULL;
    for (; *text != '\0' && (last || found == NULL); text++) {
        if (text_escape_at(text)) {
            text++;
        } else if (*text == mark) {
            found = text;
        }
    }
    return found;
}

static char *text_unescape(char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0'; from++) {
        from += text_escape_at(from);
        *to++ = *from;
    }
    *to = '\0';
    return text;
}

char *text_next(char **rest, char separator)
{
    char *item = *rest;
    char *end = item != NULL ? text_mark(item, separator, false) : NULL;
    *rest = end != NULL ? end + 1 : NULL;
    if (end != NULL) {
        *end = '\0';
    }
    return item;
}

bool text_line_parse(char *text, struct text_line *out_line)
{
    struct text_line line = {.quantity = 1};
    char *at = text_mark(text, '@', true);
    char *colon;
    if (at != NULL) {
        *at = '\0';
        line.location_id = text_unescape(at + 1);
        if (!identifier_valid(slice_from_string(line.location_id))) {
            return false;
        }
    }
    colon = text_mark(text, ':', true);
    if (colon != NULL && colon[1] != '\0' &&
        strspn(colon + 1, "0123456789") == strlen(colon + 1)) {
        *colon = '\0';
        if (!text_number(colon + 1, &line.quantity)) {
            return false;
        }
    }
    line.sku_id = text_unescape(text);
    *out_line = line;
    return identifier_valid(slice_from_string(line.sku_id));
}

bool text_split(char *text, const char **out_items, size_t max, size_t *out_count)
{
    size_t count = 0;
    char *rest = text;
    while (rest != NULL) {
        char *item = text_next(&rest, ',');
        if (*item == '\0' || count == max) {
            return false;
        }
        out_items[count++] = text_unescape(item);
    }
    *out_count = count;
    return true;
}

void text_advice(const char *message, char out[TEXT_ADVICE_BYTES])
{
    static const struct {
        const char *call, *command;
    } words[] = {
        {"create it with UpsertSku", "create it with souk sku put"},
        {"create it with UpsertLocation", "create it with souk location put"},
        {"create it with StartCount", "begin it with souk stock count start"},
        {"create it with UpsertCustomer", "create it with souk customer put"},
    };
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        const char *found = strstr(message, words[i].call);
        if (found != NULL) {
            snprintf(out, TEXT_ADVICE_BYTES, "%.*s%s%s", (int)(found - message), message,
                     words[i].command, found + strlen(words[i].call));
            return;
        }
    }
    snprintf(out, TEXT_ADVICE_BYTES, "%s", message);
}

void text_show(const char *text, char out[TEXT_SHOWN_BYTES])
{
    size_t used = 0, left = strlen(text);
    while (left > 0 && used + sizeof "\\xNN..." <= TEXT_SHOWN_BYTES) {
        uint32_t point = 0;
        size_t size = utf8_decode(slice_of(text, left), &point);
        if (size > 0 && point >= ' ' && (point < 0x7f || point >= 0xa0)) {
            memcpy(out + used, text, size);
            used += size;
        } else {
            size = 1;
            used += (size_t)snprintf(out + used, TEXT_SHOWN_BYTES - used, "\\x%02x",
                                     (unsigned char)*text);
        }
        text += size;
        left -= size;
    }
    snprintf(out + used, TEXT_SHOWN_BYTES - used, "%s", left > 0 ? "..." : "");
}

bool text_is_one_of(const char *word, const char *list)
{
    while (*list != '\0') {
        size_t size = strcspn(list, ", ");
        if (size == strlen(word) && strncmp(list, word, size) == 0) {
            return true;
        }
        list += size;
        list += strncmp(list, " or ", 4) == 0 ? 4 : strspn(list, ", ");
    }
    return false;
}

bool text_money_shift(struct souk_money *money, int power)
{
    const int64_t billion = 1000000000;
    for (; power > 0; power--) {
        int64_t nanos = (int64_t)money->nanos * 10;
        if (__builtin_mul_overflow(money->units, 10, &money->units) ||
            __builtin_add_overflow(money->units, nanos / billion, &money->units)) {
            return false;
        }
        money->nanos = (int32_t)(nanos % billion);
    }
    for (; power < 0 && money->nanos % 10 == 0; power++) {
        money->nanos = (int32_t)((money->units % 10 * billion + money->nanos) / 10);
        money->units /= 10;
    }
    return power == 0;
}
