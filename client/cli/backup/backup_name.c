/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/backup_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NAME_TIME "souk-%Y%m%dT%H%M%S"

struct timeline_text timeline_format(uint64_t timeline)
{
    struct timeline_text out = {"original"};
    if (timeline != 0) {
        (void)snprintf(out.text, sizeof out.text, "%016llx",
                       (unsigned long long)timeline);
    }
    return out;
}

bool timeline_parse(const char *text, uint64_t *out_timeline)
{
    *out_timeline = strtoull(text, NULL, 16);
    return strcmp(timeline_format(*out_timeline).text, text) == 0;
}

void backup_name_format(const struct backup_name *name,
                        char out[static BACKUP_NAME_BYTES])
{
    time_t seconds = name->created_ms / 1000;
    struct tm time = {0};
    (void)gmtime_r(&seconds, &time);
    size_t size = strftime(out, BACKUP_NAME_BYTES, NAME_TIME, &time);
    (void)snprintf(out + size, BACKUP_NAME_BYTES - size, ".%03dZ-%08x%s%s.souk%s",
                   (int)(name->created_ms % 1000), name->store,
                   name->timeline != 0 ? "-" : "",
                   name->timeline != 0 ? timeline_format(name->timeline).text : "",
                   name->partial ? BACKUP_PARTIAL : "");
}

bool backup_name_parse(const char *text, struct backup_name *out_name)
{
    char again[BACKUP_NAME_BYTES];
    struct tm time = {0};
    char *rest = strptime(text, NAME_TIME ".", &time);
    if (rest == NULL) {
        return false;
    }
    struct backup_name name = {.created_ms = timegm(&time) * 1000};
    name.created_ms += (int64_t)(strtoul(rest, &rest, 10) % 1000);
    if (strncmp(rest, "Z-", 2) != 0) {
        return false;
    }
    name.store = (uint32_t)strtoul(rest + 2, &rest, 16);
    name.timeline = *rest == '-' ? strtoull(rest + 1, &rest, 16) : 0;
    name.partial = strcmp(rest, ".souk" BACKUP_PARTIAL) == 0;
    backup_name_format(&name, again);
    *out_name = name;
    return strcmp(again, text) == 0;
}

static int entry_compare(const void *left, const void *right)
{
    const struct backup_name *a = &((const struct backup_entry *)left)->name;
    const struct backup_name *b = &((const struct backup_entry *)right)->name;
    if (a->created_ms != b->created_ms) {
        return a->created_ms < b->created_ms ? -1 : 1;
    }
    return (a->store > b->store) - (a->store < b->store);
}

void backup_entries_sort(struct backup_entry *entries, size_t count)
{
    if (count > 1) {
        qsort(entries, count, sizeof *entries, entry_compare);
    }
}

struct backup_entry *backup_entries_prune(struct backup_entry *entries, size_t count,
                                          const struct backup_name *own,
                                          const struct backup_retention *retention)
{
    struct backup_entry *unread = NULL;
    size_t kept = 1; /* `own` */
    bool deletes_backup = false;
    for (size_t i = count; i-- > 0;) {
        struct backup_entry *entry = &entries[i];
        const struct backup_name *name = &entry->name;
        entry->pruned = false;
        if (!backup_name_same_timeline(name, own) ||
            name->created_ms >= own->created_ms) {
            continue;
        }
        if (name->partial) {
            entry->pruned = own->created_ms - name->created_ms > BACKUP_PARTIAL_KEPT_MS;
        } else if (kept == retention->keep) {
            entry->pruned = deletes_backup = true;
        } else if (entry->health == BACKUP_GOOD) {
            kept++;
        } else if (entry->health == BACKUP_UNREAD) {
            kept++;
            unread = retention->keep - kept < retention->recheck ? entry : unread;
        }
    }
    return deletes_backup ? unread : NULL;
}
