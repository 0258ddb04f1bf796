/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names that souk backup run gives, and which of them it prunes. Pure.
 *
 *     souk-20260301T020000.123Z-1a2b3c4d.souk            the time of the cut, and the store
 *     souk-20260301T020000.123Z-1a2b3c4d.souk.partial    until it has been read back
 *     souk-20260301T020000.123Z-1a2b3c4d-0f1e2d3c4b5a6978.souk    of a restored cluster, with its timeline
 */
#ifndef SOUK_CLIENT_CLI_BACKUP_BACKUP_NAME_H
#define SOUK_CLIENT_CLI_BACKUP_BACKUP_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BACKUP_PARTIAL ".partial"

enum {
    BACKUP_NAME_BYTES = 72,
    BACKUP_PARTIAL_KEPT_MS = 24 * 3600 * 1000, /* another run may still be reading it */
};

struct backup_name {
    int64_t created_ms;
    uint32_t store; /* backup_header_store */
    bool partial;
    uint64_t timeline; /* 0: the store's first cluster */
};

struct timeline_text {
    char text[sizeof "0f1e2d3c4b5a6978"];
};
/* Timeline 0 is "original". */
struct timeline_text timeline_format(uint64_t timeline);
bool timeline_parse(const char *text, uint64_t *out_timeline);

static inline bool backup_name_same_timeline(const struct backup_name *a,
                                             const struct backup_name *b)
{
    return a->store == b->store && a->timeline == b->timeline;
}

enum backup_health {
    BACKUP_UNREAD,
    BACKUP_GOOD,
    BACKUP_DAMAGED,
    BACKUP_UNREADABLE, /* the storage failed, or a later release wrote it */
};

struct backup_retention {
    size_t keep;    /* good backups, including the new one; 0: all */
    size_t recheck; /* how many of those, oldest first, are read before any is deleted */
};

struct backup_entry {
    struct backup_name name;
    uint64_t bytes;
    enum backup_health health;
    bool pruned;
};

void backup_name_format(const struct backup_name *name,
                        char out[static BACKUP_NAME_BYTES]);
/* True only for what backup_name_format writes. */
bool backup_name_parse(const char *text, struct backup_name *out_name);
/* Oldest first. */
void backup_entries_sort(struct backup_entry *entries, size_t count);
/*
 * Marks what the run that stored `own` deletes among sorted entries: abandoned uploads, and the
 * backups of its timeline that are older than the `keep` newest usable ones. It never marks a later
 * one, so that two runs cannot delete each other's.
 *
 * The marks are final once it returns NULL. Otherwise read the returned entry, set its health and
 * call again.
 */
struct backup_entry *backup_entries_prune(struct backup_entry *entries, size_t count,
                                          const struct backup_name *own,
                                          const struct backup_retention *retention);

#endif
