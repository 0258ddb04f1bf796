/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who lives where: the directory, and the members of groups under it.
 *
 * Right because it holds, of all that nodes were told and of what logs hold durably, what the
 * design says: one version of the directory is the same everywhere; a replica id names one
 * replica of one shard on one node for ever, and what is to go is never called back; whoever
 * is a member was placed in that shard by a directory that some node had by then; and whoever
 * is a member no more was to go by one. (A leader acts by the copy of its own node, and that
 * node told of it before.)
 */
#include <stdlib.h>
#include <string.h>

#include "shard/base/memory.h"
#include "tests/sim/check/check_private.h"

enum {
    PLACED_MAX = 1 << 16,
    MEMBERS_MAX = 64,
};

struct placed_replica {
    uint64_t shard, home;
    bool leaving;
};

/* The newest members in a replica's log. */
struct placed_members {
    uint64_t version;
    uint64_t members[MEMBERS_MAX];
    uint32_t count;
};

struct check_placed {
    struct check_report *report;
    struct check_facts versions; /* of the directory -> its hash */
    struct check_facts replicas; /* id -> struct placed_replica */
    struct check_facts logs;     /* (replica, shard) -> struct placed_members */
    struct placed_members told;  /* of the entry that is being told */
};

struct check_placed *check_placed_new(struct check_report *report)
{
    struct check_placed *placed = memory_zalloc(sizeof *placed);
    placed->report = report;
    check_facts_init(&placed->versions, sizeof(uint64_t), PLACED_MAX, &report->forgotten);
    check_facts_init(&placed->replicas, sizeof(struct placed_replica), PLACED_MAX,
                     &report->forgotten);
    check_facts_init(&placed->logs, sizeof(struct placed_members), PLACED_MAX,
                     &report->forgotten);
    return placed;
}

void check_placed_free(struct check_placed *placed)
{
    check_facts_close(&placed->versions);
    check_facts_close(&placed->replicas);
    check_facts_close(&placed->logs);
    free(placed);
}

static void placed_version(struct check_placed *placed, const struct history_place *told)
{
    bool is_new;
    uint64_t *hash = check_facts_put(&placed->versions, told->version, 0, &is_new);
    if (!is_new && *hash != told->hash) {
        check_fail(placed->report, CHECK_PLACEMENT,
                   "node %u has another directory of version %lu than others", told->node,
                   told->version);
    }
    *hash = told->hash;
}

static void placed_replica(struct check_placed *placed, const struct history_place *told)
{
    bool is_new;
    struct placed_replica *known =
        check_facts_put(&placed->replicas, told->replica, 0, &is_new);
    if (!is_new && (known->shard != told->shard || known->home != told->home)) {
        check_fail(placed->report, CHECK_PLACEMENT,
                   "replica %lu is of shard %lu on node %lu in version %lu, and was of "
                   "shard %lu on node %lu",
                   told->replica, told->shard, told->home, told->version, known->shard,
                   known->home);
    }
    known->shard = told->shard;
    known->home = told->home;
    known->leaving = known->leaving || told->leaving; /* others may tell of before */
}

static bool placed_has(const struct placed_members *members, uint64_t member)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->members[i] == member) {
            return true;
        }
    }
    return false;
}

/* All members of an entry are told. */
static void placed_entry(struct check_placed *placed, const struct history_place *told)
{
    bool is_new;
    struct placed_members *before =
        check_facts_put(&placed->logs, told->replica, told->shard, &is_new);
    bool born =
        told->version == 1 && placed->told.count == 1; /* alone, before all else */
    for (uint32_t i = 0; !born && i < placed->told.count; i++) {
        const struct placed_replica *known =
            check_facts_find(&placed->replicas, placed->told.members[i], 0);
        if (known == NULL || known->shard != told->shard) {
            check_fail(placed->report, CHECK_PLACEMENT,
                       "shard %lu: replica %lu is a member in version %lu, and no "
                       "directory has placed it there",
                       told->shard, placed->told.members[i], told->version);
        }
    }
    for (uint32_t i = 0;
         !is_new && before->version + 1 == told->version && i < before->count; i++) {
        const struct placed_replica *known =
            check_facts_find(&placed->replicas, before->members[i], 0);
        if (!placed_has(&placed->told, before->members[i]) &&
            (known == NULL || !known->leaving)) {
            check_fail(placed->report, CHECK_PLACEMENT,
                       "shard %lu: replica %lu is no member any more in version %lu, and "
                       "no directory said that it was to go",
                       told->shard, before->members[i], told->version);
        }
    }
    *before = placed->told;
}

static void placed_member(struct check_placed *placed, const struct history_place *told)
{
    if (placed->told.count < MEMBERS_MAX) {
        placed->told.members[placed->told.count++] = told->member;
    }
    if (told->last) {
        placed->told.version = told->version;
        placed_entry(placed, told);
        placed->told = (struct placed_members){0};
    }
}

void check_placed_event(struct check_placed *placed, const struct history_event *event)
{
    if (event->type == HISTORY_DIRECTORY) {
        placed_version(placed, &event->place);
    } else if (event->type == HISTORY_PLACED) {
        placed_replica(placed, &event->place);
    } else {
        placed_member(placed, &event->place);
    }
}
