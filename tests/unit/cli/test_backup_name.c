/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "client/cli/backup/backup_name.h"
#include "tests/lib/test.h"

enum {
    DAY_MS = 24 * 3600 * 1000,
};

TEST(backup_name, has_a_golden_form)
{
    static const char golden[] = "souk-20260301T020003.045Z-0a2b3c4d.souk";
    char text[BACKUP_NAME_BYTES];
    struct backup_name name;
    EXPECT(backup_name_parse(golden, &name));
    EXPECT_EQ(name.created_ms, 1772330403045);
    EXPECT_EQ(name.store, 0x0a2b3c4d);
    EXPECT(!name.partial);
    name.partial = true;
    backup_name_format(&name, text);
    EXPECT(strcmp(text, "souk-20260301T020003.045Z-0a2b3c4d.souk.partial") == 0);
    EXPECT(backup_name_parse(text, &name) && name.partial);
}

TEST(backup_name, a_restored_cluster_adds_its_timeline)
{
    struct backup_name name;
    EXPECT(backup_name_parse("souk-20260301T020003.045Z-0a2b3c4d-0f1e2d3c4b5a6978.souk",
                             &name));
    EXPECT_EQ(name.store, 0x0a2b3c4d);
    EXPECT_EQ(name.timeline, 0x0f1e2d3c4b5a6978);
    EXPECT(!backup_name_parse("souk-20260301T020003.045Z-0a2b3c4d-0000000000000000.souk",
                              &name));
}

TEST(backup_name, rejects_what_only_resembles_one)
{
    static const char *const foreign[] = {"",
                                          "backup.souk",
                                          "souk-20260301T020003.",
                                          "souk-20260301T020003.045Z",
                                          "souk-20260301T020003.045Z-0a2b3c4d.souk.keep",
                                          "souk-20260301T020003.045Z-0A2B3C4D.souk",
                                          "souk-20260301T020003.45Z-0a2b3c4d.souk",
                                          "souk-20260231T020003.045Z-0a2b3c4d.souk",
                                          "souk-20260301T020003.045Z-10a2b3c4d.souk",
                                          "old-souk-20260301T020003.045Z-0a2b3c4d.souk"};
    struct backup_name name;
    for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
        EXPECT(!backup_name_parse(foreign[i], &name));
    }
}

/* One letter per day: b and p are backups and uploads of the run's store, B and P of another, d and u
 * are damaged and unreadable, and o is the run's own. The result has x for what is pruned, and r for
 * what is read. */
static bool prunes_rechecking(const char *days, struct backup_retention retention,
                              const char *expected)
{
    struct backup_entry entries[16] = {0}, *entry;
    const struct backup_name own = {.created_ms = (strchr(days, 'o') - days) * DAY_MS};
    size_t count = strlen(days);
    bool equal = true;
    for (size_t i = 0; i < count; i++) {
        entries[count - 1 - i].name =
            (struct backup_name){.created_ms = (int64_t)i * DAY_MS,
                                 .store = days[i] < 'a',
                                 .partial = strchr("pP", days[i]) != NULL};
    }
    backup_entries_sort(entries, count);
    while ((entry = backup_entries_prune(entries, count, &own, &retention)) != NULL) {
        char day = days[entry - entries];
        entry->health = day == 'd'   ? BACKUP_DAMAGED
                        : day == 'u' ? BACKUP_UNREADABLE
                                     : BACKUP_GOOD;
    }
    for (size_t i = 0; i < count; i++) {
        bool read = entries[i].health != BACKUP_UNREAD;
        equal = equal && expected[i] == (entries[i].pruned ? 'x' : read ? 'r' : days[i]);
    }
    return equal;
}

static bool prunes(const char *days, size_t keep, const char *expected)
{
    return prunes_rechecking(days, (struct backup_retention){keep, SIZE_MAX}, expected);
}

TEST(backup_name, pruning_keeps_the_newest_of_its_own_store)
{
    EXPECT(prunes("bbbo", 2, "xxro"));
    EXPECT(prunes("bbbo", 1, "xxxo"));
    EXPECT(prunes("bbbo", 4, "bbbo"));
    EXPECT(prunes("bbbo", 0, "bbbo"));
    EXPECT(prunes("BbPbBo", 2, "BxPrBo"));
}

TEST(backup_name, pruning_neither_counts_nor_deletes_later_backups)
{
    EXPECT(prunes("bbobbp", 2, "xrobbp"));
}

TEST(backup_name, pruning_deletes_uploads_after_a_day_and_never_counts_them)
{
    EXPECT(prunes("bppo", 2, "bxpo"));
    EXPECT(prunes("bppo", 0, "bxpo"));
}

TEST(backup_name, pruning_counts_only_backups_that_it_has_read)
{
    EXPECT(prunes("bbbbo", 4, "xrrro"));
    EXPECT(prunes("bbbdbuo", 3, "xxrrrro"));
    EXPECT(prunes("bdddo", 2, "brrro"));
    EXPECT(prunes("bdbo", 2, "xxro"));
}

TEST(backup_name, pruning_can_read_only_the_oldest_that_stay)
{
    EXPECT(prunes_rechecking("bbbbo", (struct backup_retention){4, 1}, "xrbbo"));
    EXPECT(prunes_rechecking("bbbbo", (struct backup_retention){4, 2}, "xrrbo"));
    EXPECT(prunes_rechecking("bbddbbo", (struct backup_retention){4, 1}, "xrrrbbo"));
}
