/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/archive_name.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "shard/base/calendar.h"
#include "shard/base/memory.h"
#include "shard/base/sorted.h"

#define NAME_FIRST "-first"

struct archive_time archive_time_format(int64_t time_ms)
{
    char seconds[CALENDAR_TEXT_BYTES] = "";
    struct archive_time time;
    (void)calendar_format(time_ms / 1000, seconds);
    (void)snprintf(time.text, sizeof time.text, "%s.%03uZ", seconds,
                   (unsigned)((uint64_t)time_ms % 1000));
    return time;
}

bool archive_time_parse(const char *text, int64_t *out_ms)
{
    int64_t seconds;
    int32_t nanos;
    char joined[2 * ARCHIVE_TIME_BYTES];
    (void)snprintf(joined, sizeof joined, "%s", text);
    char *space = strchr(joined, ' ');
    if (space != NULL) {
        *space = 'T';
    }
    if (!calendar_parse(joined, CALENDAR_RFC_3339, &seconds, &nanos) &&
        (strchr(text, 'Z') == NULL ||
         !calendar_parse(text, CALENDAR_TYPED, &seconds, &nanos))) {
        return false;
    }
    *out_ms = seconds * 1000 + nanos / (1000 * 1000);
    return true;
}

const char *archive_name_format(const struct archive_name *name,
                                char out[static ARCHIVE_NAME_BYTES])
{
    (void)snprintf(out, ARCHIVE_NAME_BYTES,
                   "%013" PRId64 "-%013" PRId64 "-%08x-%016" PRIx64 "%s.archive",
                   name->time_ms, name->previous_ms, name->store, name->timeline,
                   name->first ? NAME_FIRST : "");
    return out;
}

bool archive_name_parse(const char *text, struct archive_name *out_name)
{
    char again[ARCHIVE_NAME_BYTES], *rest;
    struct archive_name name = {.time_ms = strtoll(text, &rest, 10)};
    name.previous_ms = strtoll(rest + (*rest == '-'), &rest, 10);
    name.store = (uint32_t)strtoul(rest + (*rest == '-'), &rest, 16);
    name.timeline = strtoull(rest + (*rest == '-'), &rest, 16);
    name.first = strncmp(rest, NAME_FIRST, strlen(NAME_FIRST)) == 0;
    *out_name = name;
    return name.previous_ms > 0 && name.previous_ms < name.time_ms &&
           strcmp(archive_name_format(&name, again), text) == 0;
}

void archive_names_add(struct archive_names *names, const struct archive_name *name)
{
    void *items = names->items;
    memory_reserve(&items, &names->capacity, names->count + 1, sizeof *name);
    names->items = items;
    names->items[names->count++] = *name;
}

static int name_compare(const void *left, const void *right)
{
    const struct archive_name *a = left, *b = right;
    return a->time_ms != b->time_ms
               ? (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms)
               : (a->previous_ms > b->previous_ms) - (a->previous_ms < b->previous_ms);
}

void archive_names_sort(struct archive_names *names)
{
    if (names->count > 1) {
        qsort(names->items, names->count, sizeof *names->items, name_compare);
    }
}

void archive_names_close(struct archive_names *names)
{
    free(names->items);
    *names = (struct archive_names){0};
}

/* --- The chain ------------------------------------------------------------------------- */

const struct archive_name *archive_names_until(const struct archive_names *names,
                                               int64_t until_ms)
{
    const size_t after =
        LOWER_BOUND(i, names->count, names->items[i].time_ms <= until_ms);
    return after > 0 ? &names->items[after - 1] : NULL;
}

const struct archive_name *archive_names_before(const struct archive_names *names,
                                                const struct archive_name *name)
{
    const struct archive_name *found = archive_names_until(names, name->previous_ms);
    return found != NULL && found->time_ms == name->previous_ms ? found : NULL;
}

const struct archive_name *archive_names_start(const struct archive_names *names,
                                               const struct archive_name *name)
{
    for (const struct archive_name *before;
         (before = archive_names_before(names, name)) != NULL;) {
        name = before;
    }
    return name;
}

const struct archive_name *archive_names_reach(const struct archive_names *names,
                                               int64_t backup_ms, int64_t until_ms)
{
    const struct archive_name *name = archive_names_until(names, until_ms);
    while (name != NULL && name->time_ms > backup_ms) {
        const struct archive_name *start = archive_names_start(names, name);
        if (start->previous_ms <= backup_ms) {
            return name;
        }
        name = archive_names_until(names, start->time_ms - 1);
    }
    return NULL;
}

const struct archive_name *archive_names_after_loss(const struct archive_names *names,
                                                    int64_t since_ms)
{
    for (size_t i = 0; i < names->count; i++) {
        const struct archive_name *name = &names->items[i];
        if (name->previous_ms > since_ms && !name->first &&
            archive_names_before(names, name) == NULL) {
            return name;
        }
    }
    return NULL;
}

size_t archive_names_select(const struct archive_names *names, int64_t backup_ms,
                            int64_t until_ms, struct archive_names *out)
{
    const struct archive_name *last = archive_names_until(names, until_ms);
    for (const struct archive_name *name = last;
         name != NULL && name->time_ms >= backup_ms - ARCHIVE_OVERLAP_MS;
         name = archive_names_before(names, name)) {
        archive_names_add(out, name);
    }
    archive_names_sort(out);
    const size_t length = out->count;
    for (size_t i = last != NULL ? (size_t)(last - names->items) + 1 : 0;
         i < names->count; i++) {
        /* A file that the next one covers was never recorded, and its upload may have been cut off. */
        if (i + 1 == names->count ||
            names->items[i + 1].previous_ms > names->items[i].previous_ms) {
            archive_names_add(out, &names->items[i]);
        }
    }
    return length;
}
