/* SPDX-License-Identifier: Apache-2.0 */
#include <time.h>

#include "shard/base/calendar.h"
#include "tests/lib/test.h"

static const int64_t FIRST_S = -62135596800, LAST_S = 253402300799;

TEST(calendar, agrees_with_libc_from_year_1_to_9999)
{
    char text[CALENDAR_TEXT_BYTES], expected[80];
    for (time_t seconds = FIRST_S; seconds <= LAST_S; seconds += 5000011) {
        struct tm parts;
        int64_t back = 0;
        int32_t nanos = 1;
        gmtime_r(&seconds, &parts);
        snprintf(expected, sizeof expected, "%04d-%02d-%02dT%02d:%02d:%02d",
                 parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                 parts.tm_min, parts.tm_sec);
        EXPECT(calendar_format(seconds, text));
        EXPECT_STRING(text, expected);
        EXPECT(calendar_parse(text, CALENDAR_TYPED, &back, &nanos));
        EXPECT(back == seconds && nanos == 0);
    }
    EXPECT(calendar_format(LAST_S, text));
    EXPECT(!calendar_format(FIRST_S - 1, text) && !calendar_format(LAST_S + 1, text));
}

TEST(calendar, each_syntax_accepts_its_own_forms)
{
    static const struct {
        const char *text;
        bool rfc_3339, typed;
        int64_t seconds;
        int32_t nanos;
    } rows[] = {
        {"1970-01-02T00:00:01.5Z", true, true, 86401, 500000000},
        {"1970-01-02t00:00:00z", true, false, 86400, 0},
        {"1970-01-02T00:00:00-01:30", true, false, 91800, 0},
        {"0000-12-31T23:00:00-01:00", true, false, -62135596800, 0},
        {"1970-01-02", false, true, 86400, 0},
        {"1970-01-02 00:01", false, true, 86460, 0},
        {"1970-01-02T00:01Z", false, true, 86460, 0},
        {"1970-01-02T00:00:00", false, true, 86400, 0},
        {"1970-01-02T00:00:00.1234567891Z", false, true, 86400, 123456789},
        {"2000-02-29T00:00:00Z", true, true, 951782400, 0},
        {.text = "1900-02-29T00:00:00Z"},
        {.text = "1970-00-01T00:00:00Z"},
        {.text = "1970-12-32T00:00:00Z"},
        {.text = "1970-01-01T24:00:00Z"},
        {.text = "1970-01-01T00:00:60Z"},
        {.text = "1970-01-01T00:00:00.Z"},
        {.text = "1970-01-01T00:00:00+24:00"},
        {.text = "1970-01-01T00:00:00Z "},
        {.text = "1970-01-01Z"},
        {.text = "1970-1-1"},
    };
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        bool typed = i % 2 == 1;
        int64_t seconds = 0;
        int32_t nanos = 0;
        bool valid =
            calendar_parse(rows[i / 2].text, typed ? CALENDAR_TYPED : CALENDAR_RFC_3339,
                           &seconds, &nanos);
        EXPECT_EQ(valid, typed ? rows[i / 2].typed : rows[i / 2].rfc_3339);
        EXPECT(!valid || (seconds == rows[i / 2].seconds && nanos == rows[i / 2].nanos));
    }
}
