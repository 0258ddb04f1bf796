/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "shard/insight/calendar.h"
#include "shard/merchandising/zone.h"
#include "tests/lib/test.h"

static struct slice zone_file(const char *name, uint8_t *bytes, size_t size)
{
    char path[128];
    (void)snprintf(path, sizeof path, "/usr/share/zoneinfo/%s", name);
    FILE *file = fopen(path, "re");
    EXPECT(file != NULL);
    size = fread(bytes, 1, size, file);
    (void)fclose(file);
    return slice_of(bytes, size);
}

/* Files list transitions until 2037 at most, so later years test the footer. */
TEST(zone, agrees_with_the_c_library)
{
    static const char *const names[] = {"Europe/Berlin",  "Europe/Dublin",
                                        "America/Nuuk",   "America/Santiago",
                                        "Asia/Kathmandu", "Australia/Lord_Howe"};
    static const time_t year_starts[] = {1767225600, 2208988800}; /* 2026 and 2040 */
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        uint8_t bytes[8192];
        const struct zone *zone;
        unsigned wrong = 0;
        EXPECT(zone_read(zone_file(names[i], bytes, sizeof bytes), &arena, &zone));
        const struct slice calendar = zone_calendar(zone, &arena);
        setenv("TZ", names[i], 1);
        tzset();
        for (time_t hour = 0; hour < (time_t)2 * 366 * 24; hour++) {
            time_t at = year_starts[hour % 2] + hour / 2 * 3600;
            struct tm local;
            wrong += zone_offset_s(zone, at) != localtime_r(&at, &local)->tm_gmtoff;
            wrong += calendar_day(calendar, at * 1000) !=
                     calendar_date_day((struct calendar_date){
                         local.tm_year + 1900, local.tm_mon + 1, local.tm_mday});
        }
        EXPECT_EQ(wrong, 0);
    }
    unsetenv("TZ");
    arena_close(&arena);
}

TEST(zone, a_file_cut_before_its_footer_is_refused)
{
    uint8_t bytes[8192];
    struct slice file = zone_file("Europe/Berlin", bytes, sizeof bytes);
    size_t footer = strlen("\nCET-1CEST,M3.5.0,M10.5.0/3\n");
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t size = 0; size <= file.size; size++) {
        const struct zone *zone;
        EXPECT_EQ(zone_read(slice_of(bytes, size), &arena, &zone),
                  size >= file.size - footer);
    }
    arena_close(&arena);
}
