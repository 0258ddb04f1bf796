/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/archive_cut.h"

#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/memory.h"
#include "shard/base/sorted.h"
#include "shard/base/wire.h"

enum {
    ARCHIVE_CUT_VERSION = 1,
};

static void cut_wire(struct wire *wire, struct archive_cut *cut)
{
    wire_nonzero_version(wire, ARCHIVE_CUT_VERSION, ARCHIVE_CUT_VERSION);
    wire_i64(wire, &cut->time_ms);
    WIRE_LE32(wire, cut->store);
    wire_fixed(wire, &cut->timeline);
    wire_fixed(wire, &cut->settings_digest);
    WIRE_BOUNDED(wire, cut->shard_count, BACKUP_SHARDS_MAX);
    wire_require(wire, cut->shard_count > 0 && cut->time_ms > 0);
    if (!wire_ok(wire)) {
        return;
    }
    WIRE_SET(wire, cut->shards, memory_zalloc(cut->shard_count * sizeof *cut->shards));
    for (size_t i = 0; i < cut->shard_count; i++) {
        struct archive_shard *shard = &cut->shards[i];
        backup_shard_wire(wire, &shard->at);
        wire_u64(wire, &shard->parent_id);
        wire_u64(wire, &shard->retired_by);
        wire_u32(wire, &shard->feature_level);
        wire_require_known(wire, shard->feature_level <= FEATURE_LEVEL_NEWEST);
        wire_require(wire, shard->at.shard_id > (i > 0 ? shard[-1].at.shard_id : 0) &&
                               shard->parent_id < shard->at.shard_id &&
                               shard->at.index < INT64_MAX);
    }
    for (size_t i = 0; i < cut->shard_count; i++) {
        const struct archive_shard *shard = &cut->shards[i];
        wire_require(wire, shard->retired_by == 0 ||
                               archive_cut_children(cut, shard->at.shard_id) != NULL);
    }
}

void archive_cut_encode(const struct archive_cut *cut, struct buffer *out)
{
    cut_wire(WIRE_WRITER(out), WIRE_MUTABLE(cut));
}

enum status archive_cut_decode(struct slice bytes, struct archive_cut *out)
{
    struct wire *wire = WIRE_READER(bytes, NULL);
    archive_cut_close(out);
    cut_wire(wire, out);
    const enum status status = wire_finish(wire);
    if (status != STATUS_OK) {
        archive_cut_close(out);
    }
    return status;
}

void archive_cut_copy(struct archive_cut *to, const struct archive_cut *from)
{
    archive_cut_close(to);
    *to = *from;
    to->shards = memory_copy(from->shards, from->shard_count * sizeof *from->shards);
}

void archive_cut_close(struct archive_cut *cut)
{
    free(cut->shards);
    *cut = (struct archive_cut){0};
}

bool archive_cut_equal(const struct archive_cut *a, const struct archive_cut *b)
{
    struct buffer one = {0}, other = {0};
    archive_cut_encode(a, &one);
    archive_cut_encode(b, &other);
    const bool equal = slice_equal(buffer_slice(&one), buffer_slice(&other));
    buffer_close(&one);
    buffer_close(&other);
    return equal;
}

/* --- Shards ---------------------------------------------------------------------------- */

const struct archive_shard *archive_cut_find(const struct archive_cut *cut,
                                             uint64_t shard_id)
{
    const size_t at =
        LOWER_BOUND(i, cut->shard_count, cut->shards[i].at.shard_id < shard_id);
    return at < cut->shard_count && cut->shards[at].at.shard_id == shard_id
               ? &cut->shards[at]
               : NULL;
}

const struct archive_shard *archive_cut_owner(const struct archive_cut *cut,
                                              const struct backup_shard *other)
{
    for (size_t i = 0; i < cut->shard_count; i++) {
        const struct archive_shard *shard = &cut->shards[i];
        if (shard->retired_by == 0 && shard->at.table == other->table &&
            shard->at.range_start <= other->range_start &&
            other->range_start <= shard->at.range_end - 1) {
            return shard;
        }
    }
    return NULL;
}

const struct archive_shard *archive_cut_children(const struct archive_cut *cut,
                                                 uint64_t parent_id)
{
    for (size_t i = 0; i + 1 < cut->shard_count; i++) {
        if (cut->shards[i].parent_id == parent_id &&
            cut->shards[i + 1].parent_id == parent_id) {
            return &cut->shards[i];
        }
    }
    return NULL;
}

/* --- Order ----------------------------------------------------------------------------- */

static bool cut_shard_follows(const struct archive_cut *cut,
                              const struct archive_cut *previous,
                              const struct archive_shard *shard)
{
    const struct archive_shard *before = archive_cut_find(previous, shard->at.shard_id);
    if (before == NULL) {
        const struct archive_shard *parent = archive_cut_find(cut, shard->parent_id);
        const struct archive_shard *earlier =
            archive_cut_find(previous, shard->parent_id);
        return parent != NULL && parent->retired_by != 0 &&
               (earlier == NULL || earlier->retired_by == 0);
    }
    return before->retired_by != 0
               ? shard->retired_by == before->retired_by
               : shard->retired_by != 0 || shard->at.index >= before->at.index;
}

bool archive_cut_follows(const struct archive_cut *cut,
                         const struct archive_cut *previous)
{
    bool follows = cut->store == previous->store && cut->timeline == previous->timeline &&
                   cut->settings_digest == previous->settings_digest &&
                   cut->time_ms > previous->time_ms;
    for (size_t i = 0; follows && i < previous->shard_count; i++) {
        follows = archive_cut_find(cut, previous->shards[i].at.shard_id) != NULL;
    }
    for (size_t i = 0; follows && i < cut->shard_count; i++) {
        follows = cut_shard_follows(cut, previous, &cut->shards[i]);
    }
    return follows;
}

/* A child continues its parent's indexes, so those of a key range only rise. */
bool archive_cut_exceeds(const struct archive_cut *cut,
                         const struct backup_header *backup)
{
    for (size_t i = 0; i < backup->shard_count; i++) {
        const struct archive_shard *owner = archive_cut_owner(cut, &backup->shards[i]);
        if (owner != NULL && owner->at.index > backup->shards[i].index) {
            return true;
        }
    }
    return false;
}

void archive_cut_header(const struct archive_cut *cut, const struct backup_header *backup,
                        struct backup_header *out)
{
    *out = *backup;
    out->created_ms = cut->time_ms;
    out->shard_count = 0;
    out->shards = memory_alloc(cut->shard_count * sizeof *out->shards);
    out->feature_level = FEATURE_LEVEL_NEWEST;
    for (size_t i = 0; i < cut->shard_count; i++) {
        const struct archive_shard *shard = &cut->shards[i];
        if (shard->retired_by == 0) {
            out->shards[out->shard_count++] = shard->at;
            out->feature_level = shard->feature_level < out->feature_level
                                     ? shard->feature_level
                                     : out->feature_level;
        }
    }
}

/* --- From one cut to the next ------------------------------------------------------------ */

static void walk_arrive(struct archive_walk *walk)
{
    const struct archive_cut *cut = walk->cut;
    if (walk->at == cut->shard_count) {
        return;
    }
    const struct archive_shard *shard = &cut->shards[walk->at];
    const struct archive_shard *before =
        archive_cut_find(walk->previous, shard->at.shard_id);
    walk->reached[walk->at] =
        before != NULL
            ? before->at.index
            : walk->reached[archive_cut_find(cut, shard->parent_id) - cut->shards];
}

static bool walk_has_entries(const struct archive_walk *walk)
{
    const struct archive_shard *shard = &walk->cut->shards[walk->at];
    const struct archive_shard *before =
        archive_cut_find(walk->previous, shard->at.shard_id);
    return shard->retired_by != 0 ? before == NULL || before->retired_by == 0
                                  : walk->reached[walk->at] < shard->at.index;
}

bool archive_walk_peek(struct archive_walk *walk, struct archive_span *out_span)
{
    const struct archive_cut *cut = walk->cut;
    if (walk->reached == NULL) {
        ASSERT(archive_cut_follows(cut, walk->previous));
        walk->reached = memory_zalloc(cut->shard_count * sizeof *walk->reached);
        walk_arrive(walk);
    }
    while (walk->at < cut->shard_count && !walk_has_entries(walk)) {
        walk->at++;
        walk_arrive(walk);
    }
    if (walk->at == cut->shard_count) {
        return false;
    }
    const struct archive_shard *shard = &cut->shards[walk->at];
    *out_span = (struct archive_span){.shard_id = shard->at.shard_id,
                                      .first_index = walk->reached[walk->at] + 1,
                                      .last_index = shard->at.index,
                                      .last_term = shard->at.term,
                                      .retired_by = shard->retired_by};
    return true;
}

void archive_walk_pass(struct archive_walk *walk, uint64_t index, bool frozen)
{
    ASSERT(walk->at < walk->cut->shard_count);
    walk->reached[walk->at] = index;
    if (frozen) {
        walk->at++;
        walk_arrive(walk);
    }
}

void archive_walk_close(struct archive_walk *walk)
{
    free(walk->reached);
    walk->reached = NULL;
}
