/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/backup/journal_check.h"

#include <stdlib.h>

#include "client/cli/core/field.h"
#include "shard/base/memory.h"

static bool position_reaches(const json_t *end, const json_t *position)
{
    const uint64_t index = field_unsigned(end, "log_index"),
                   wanted = field_unsigned(position, "log_index");
    return field_is(end, "feed", field_text(position, "feed")) &&
           field_unsigned(end, "first_hash") <= field_unsigned(position, "last_hash") &&
           field_unsigned(position, "first_hash") <= field_unsigned(end, "last_hash") &&
           (index != wanted
                ? index > wanted
                : field_number(end, "log_sub") >= field_number(position, "log_sub"));
}

/* Ranges overlap only if one shard was split from the other, whose log it continues. */
bool positions_reach(const json_t *ends, const json_t *positions)
{
    bool reached = true;
    for (size_t p = 0; reached && p < json_array_size(positions); p++) {
        reached = false;
        for (size_t e = 0; !reached && e < json_array_size(ends); e++) {
            reached =
                position_reaches(json_array_get(ends, e), json_array_get(positions, p));
        }
    }
    return reached;
}

void positions_advance(json_t *ends, json_t *position)
{
    json_t *end;
    size_t i;
    json_array_foreach(ends, i, end)
    {
        if (field_is(end, "feed", field_text(position, "feed")) &&
            field_unsigned(end, "first_hash") == field_unsigned(position, "first_hash") &&
            field_unsigned(end, "last_hash") == field_unsigned(position, "last_hash")) {
            json_array_set(ends, i, position_reaches(end, position) ? end : position);
            return;
        }
    }
    json_array_append(ends, position);
}

static void journal_add_position(json_t *ends, const struct backup_shard *shard,
                                 const char *feed)
{
    json_array_append_new(
        ends, json_pack("{s:s, s:o, s:o, s:o}", "feed", feed, "first_hash",
                        json_sprintf("%llu", (unsigned long long)shard->range_start),
                        "last_hash",
                        json_sprintf("%llu", (unsigned long long)shard->range_end - 1),
                        "log_index",
                        json_sprintf("%llu", (unsigned long long)shard->index + 1)));
}

static enum status journal_check_segments(struct segment_reading *reading, json_t *ends,
                                          struct problem *problem)
{
    char text[BACKUP_NAME_BYTES];
    enum status status = STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < reading->list->count; i++) {
        struct segment segment = {0};
        status = segment_reading_fetch(reading, i, &segment, problem);
        if (status == STATUS_OK &&
            !positions_reach(ends, json_object_get(segment.summary, "from"))) {
            status = problem_set(problem, STATUS_SEQUENCE_GAP, "",
                                 "the journal lacks changes before %s; put its missing "
                                 "files back, or take a new backup",
                                 segment_name_format(&reading->list->names[i], text));
        }
        json_t *to = json_object_get(segment.summary, "to");
        for (size_t p = 0; p < json_array_size(to); p++) {
            positions_advance(ends, json_array_get(to, p));
        }
        segment_close(&segment);
    }
    return status;
}

/* Later segments belong to that backup, and may be of a journal that began with it. */
static int64_t journal_next_backup_ms(const struct holdings *holdings,
                                      const struct backup_name *backup)
{
    for (size_t i = 0; i < holdings->backups.count; i++) {
        const struct backup_name *other = &holdings->backups.entries[i].name;
        if (!other->partial && other->store == backup->store &&
            other->created_ms > backup->created_ms &&
            other->timeline == backup->timeline) {
            return other->created_ms;
        }
    }
    return INT64_MAX;
}

enum status journal_check(const struct location *location,
                          const struct holdings *holdings,
                          const struct backup_name *backup,
                          const struct backup_header *header, struct problem *problem)
{
    const int64_t end_ms = journal_next_backup_ms(holdings, backup);
    struct segment_list list = {
        .names = memory_alloc((holdings->journal.count + 1) * sizeof *list.names)};
    struct segment_reading reading = {.location = location, .list = &list};
    json_t *ends = json_array();
    for (size_t i = 0; backup->created_ms != 0 && i < holdings->journal.count; i++) {
        const struct segment_name *name = &holdings->journal.names[i];
        if (!name->partial && name->time_ms >= backup->created_ms - SEGMENT_OVERLAP_MS &&
            name->time_ms < end_ms && holdings_has_segment(holdings, backup, name)) {
            list.names[list.count++] = *name;
        }
    }
    for (size_t i = 0; i < header->shard_count; i++) {
        const struct backup_shard *shard = &header->shards[i];
        if (shard->table == ARCHIVE_TABLE_CUSTOMER) {
            journal_add_position(ends, shard, "JOURNAL_FEED_PRIVACY");
        } else if (shard->table == ARCHIVE_TABLE_SKU) {
            journal_add_position(ends, shard, "JOURNAL_FEED_ORDERS");
            journal_add_position(ends, shard, "JOURNAL_FEED_STOCK");
        }
    }
    const enum status status = journal_check_segments(&reading, ends, problem);
    segment_reading_close(&reading);
    json_decref(ends);
    free(list.names);
    return status;
}
