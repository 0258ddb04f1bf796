/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/placement/split.h"

#include <string.h>

#include "shard/base/feature_level.h"

/* --- The directory's commands ---------------------------------------------------------- */

static enum status split_check_parent(const struct layout *layout, uint64_t shard_id)
{
    const struct layout_shard *parent = layout_find(layout, shard_id);
    return parent == NULL || parent->retired_by != 0 ? STATUS_NOT_FOUND : STATUS_OK;
}

static enum status split_begin(struct layout *layout, const struct split_command *command)
{
    struct layout seed = {0};
    bool seeds = layout->revision == 0;
    if (layout->splitting_id != 0 || command->operation != layout->operation + 1) {
        return STATUS_ETAG_MISMATCH;
    }
    if (seeds && layout_decode(command->seed, &seed) != STATUS_OK) {
        return STATUS_INVALID;
    }
    enum status status = split_check_parent(seeds ? &seed : layout, command->shard_id);
    if (status == STATUS_OK && seeds) {
        layout_copy(layout, &seed);
    }
    layout_close(&seed);
    TRY(status);
    layout->operation = command->operation;
    layout->splitting_id = command->shard_id;
    return STATUS_OK;
}

static bool split_confirmed(const struct split_survey *survey,
                            const struct split_command *command)
{
    bool same = survey->count > 0 && survey->count == command->replica_count;
    for (uint32_t i = 0; same && i < survey->count; i++) {
        same = survey->reports[i].replica_id == command->replica_ids[i];
    }
    return same;
}

/* The parent's places go, those that are leaving too: the layout tells a node that was away
 * what to discard. */
static void split_replace_places(struct directory *directory, uint64_t parent_id,
                                 uint64_t first_child_id)
{
    struct directory_place staying[DIRECTORY_NODES_MAX];
    size_t first, staying_count = 0;
    size_t count = directory_shard_places(directory, parent_id, &first);
    struct directory_place *places = directory->places;
    for (unsigned readers = 0; readers < 2; readers++) { /* the first ones vote */
        for (size_t i = first; i < first + count; i++) {
            if (!places[i].leaving && places[i].reader == readers) {
                staying[staying_count++] = places[i];
            }
        }
    }
    memmove(&places[first], &places[first + count],
            (directory->place_count - first - count) * sizeof *places);
    directory->place_count -= count;
    for (uint64_t child = 0; child < 2; child++) {
        for (size_t i = 0; i < staying_count; i++) {
            staying[i].shard_id = first_child_id + child;
            staying[i].replica_id = directory->next_replica_id++;
            directory_add_place(directory, &staying[i]);
        }
    }
}

static uint32_t split_staying(const struct directory *directory, uint64_t shard_id)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    uint32_t staying = 0;
    for (size_t i = first; i < first + count; i++) {
        staying += !directory->places[i].leaving;
    }
    return staying;
}

static enum status split_commit(struct directory *directory,
                                const struct split_command *command)
{
    struct layout *layout = &directory->layout;
    struct layout_shard *parent =
        &layout->shards[layout_find(layout, layout->splitting_id) - layout->shards];
    struct layout_shard lower = *parent;
    struct split_survey survey = {0};
    if (command->cut <= parent->start ||
        (parent->end != 0 && command->cut >= parent->end)) {
        return STATUS_INVALID;
    }
    if (directory->version > 0) {
        split_survey_begin(directory, parent->shard_id, 0, &survey);
        if (!split_confirmed(&survey, command)) {
            return STATUS_SHARD_MOVING;
        }
    }
    lower.born_replicas = split_staying(directory, parent->shard_id);
    if (layout->shard_count + 2 > LAYOUT_SHARDS_MAX ||
        directory->place_count + lower.born_replicas > DIRECTORY_PLACES_MAX) {
        return STATUS_QUANTITY_LIMIT;
    }
    parent->retired_by = layout->operation;
    lower.parent_id = parent->shard_id;
    lower.shard_id = layout->shards[layout->shard_count - 1].shard_id + 1;
    struct layout_shard upper = lower;
    upper.shard_id++;
    lower.end = upper.start = command->cut;
    layout_add(layout, &lower);
    layout_add(layout, &upper);
    layout->splitting_id = 0;
    if (directory->version > 0) {
        split_replace_places(directory, lower.parent_id, lower.shard_id);
        sizes_split(&directory->sizes, lower.parent_id, lower.shard_id);
    }
    uint32_t count = layout_count(layout, lower.table);
    uint32_t *wanted = lower.table == LAYOUT_SKU ? &directory->spec.sku_shards
                                                 : &directory->spec.customer_shards;
    if (directory->generation > 0 && *wanted < count) {
        *wanted = count;
        /* With a limit of size, the counts are minimums, and the manifest is the same. */
        directory->generation += directory->spec.shard_max_bytes == 0;
    }
    return STATUS_OK;
}

static enum status split_go_on(struct directory *directory,
                               const struct split_command *command)
{
    struct layout *layout = &directory->layout;
    if (layout->splitting_id == 0 || command->operation != layout->operation ||
        layout->aborting != (command->phase == SPLIT_END)) {
        return STATUS_ETAG_MISMATCH;
    }
    if (command->phase == SPLIT_COMMIT) {
        return split_commit(directory, command);
    }
    layout->aborting = command->phase == SPLIT_ABORT;
    layout->splitting_id = layout->aborting ? layout->splitting_id : 0;
    return STATUS_OK;
}

enum status split_apply(struct directory *directory, const struct split_command *command)
{
    TRY(command->phase == SPLIT_BEGIN ? split_begin(&directory->layout, command)
                                      : split_go_on(directory, command));
    directory->layout.revision++;
    directory->version += directory->version > 0; /* a standalone node stays one */
    return STATUS_OK;
}

/* --- The leader's decisions ------------------------------------------------------------ */

/* In units of 2^48 keys, rounded up. */
static uint64_t split_width(const struct layout_shard *shard)
{
    return ((shard->end - 1 - shard->start) >> 48) + 1;
}

/*
 * The bytes that a split would divide. In a SKU shard, request ids and ended holds only fill what the
 * budget leaves. Hashing spreads the catalogue evenly, so what exceeds twice the density of another
 * shard belongs to a few hot SKUs.
 */
static uint64_t split_divisible(const struct sizes *sizes, uint64_t max_bytes,
                                const struct layout *layout,
                                const struct layout_shard *shard)
{
    const struct shard_size *size = sizes_find(sizes, shard->shard_id);
    if (size == NULL || shard->table != LAYOUT_SKU) {
        return size != NULL ? size->memory_bytes : 0;
    }
    uint64_t bytes = size->fixed_bytes;
    for (size_t i = 0; i < layout->shard_count && bytes > max_bytes; i++) {
        const struct layout_shard *other = &layout->shards[i];
        size = sizes_find(sizes, other->shard_id);
        if (size != NULL && other->table == LAYOUT_SKU && other->retired_by == 0) {
            uint64_t even =
                2 * size->fixed_bytes * split_width(shard) / split_width(other);
            bytes = even < bytes ? even : bytes;
        }
    }
    return bytes;
}

/* The largest shard above the limit that can be split; 0: none. */
static uint64_t split_oversized(const struct sizes *sizes, uint64_t max_bytes,
                                const struct layout *layout, uint32_t buckets)
{
    uint64_t shard_id = 0, largest = max_bytes;
    for (size_t i = 0; max_bytes != 0 && i < sizes->count; i++) {
        const struct layout_shard *shard = layout_find(layout, sizes->shards[i].shard_id);
        const uint64_t bytes = shard != NULL && shard->retired_by == 0
                                   ? split_divisible(sizes, max_bytes, layout, shard)
                                   : 0;
        if (bytes > largest && layout_cut(shard, buckets) != 0) {
            shard_id = shard->shard_id;
            largest = bytes;
        }
    }
    return shard_id;
}

bool split_by_default(uint32_t first_sku_shards, uint32_t first_feature_level)
{
    return first_sku_shards == 1 && first_feature_level >= FEATURE_LEVEL_4;
}

bool split_count_is_minimum(int64_t setting, bool by_default)
{
    return setting < 0 ? by_default : setting > 0;
}

const struct layout_shard *split_newest_half(const struct layout *layout)
{
    const struct layout_shard *last =
        layout->shard_count > 0 ? &layout->shards[layout->shard_count - 1] : NULL;
    return last != NULL && last->parent_id != 0 ? last : NULL;
}

uint32_t split_advised_count(const struct spec *spec, uint32_t sku_shards,
                             uint32_t customer_shards)
{
    uint32_t voters = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        voters += !spec->nodes[i].drain && !spec->nodes[i].reader;
    }
    const uint32_t needed = voters > 0 ? (voters - 1) / spec->replication_factor + 1 : 0;
    return needed > sku_shards && needed > customer_shards && needed > spec->sku_shards &&
                   needed > spec->customer_shards
               ? needed
               : 0;
}

uint64_t split_outgrown(const struct directory *directory, const struct layout *layout,
                        const struct sizes *measured, uint64_t max_bytes)
{
    const uint32_t buckets = 1; /* which leaves no cut in a customer shard */
    if (directory->spec.paused || directory->spec.shard_max_bytes != 0) {
        return 0;
    }
    return split_oversized(directory->generation > 0 ? &directory->sizes : measured,
                           max_bytes, layout, buckets);
}

uint64_t split_wanted(const struct directory *directory, const struct layout *layout,
                      uint32_t buckets)
{
    const struct spec *spec = &directory->spec;
    for (enum layout_table table = LAYOUT_CUSTOMER;
         directory->generation > 0 && !spec->paused && table >= LAYOUT_SKU; table--) {
        const struct layout_shard *widest = layout_widest(layout, table);
        if (layout_count(layout, table) <
                (table == LAYOUT_SKU ? spec->sku_shards : spec->customer_shards) &&
            layout_cut(widest, buckets) != 0) {
            return widest->shard_id;
        }
    }
    return spec->paused ? 0
                        : split_oversized(&directory->sizes, spec->shard_max_bytes,
                                          layout, buckets);
}

/* Into how many shards the limit divides one, if each half has half of its bytes. */
static uint32_t split_pieces(const struct directory *directory,
                             const struct layout *layout,
                             const struct layout_shard *shard, uint32_t buckets)
{
    const uint64_t most_bytes = directory->spec.shard_max_bytes;
    const uint64_t bytes =
        most_bytes != 0 ? split_divisible(&directory->sizes, most_bytes, layout, shard)
                        : 0;
    struct layout_shard piece = *shard;
    uint32_t pieces = 1;
    while (bytes / pieces > most_bytes && layout_cut(&piece, buckets) != 0) {
        piece.end = layout_cut(&piece, buckets);
        pieces *= 2;
    }
    return pieces;
}

uint32_t split_count_left(const struct directory *directory, const struct layout *layout,
                          uint32_t buckets)
{
    const struct spec *spec = &directory->spec;
    uint32_t count = 0;
    for (enum layout_table table = LAYOUT_CUSTOMER;
         directory->generation > 0 && !spec->paused && table >= LAYOUT_SKU; table--) {
        uint32_t listed = table == LAYOUT_SKU ? spec->sku_shards : spec->customer_shards;
        uint32_t shards = 0, pieces = 0;
        for (size_t i = 0; i < layout->shard_count; i++) {
            const struct layout_shard *shard = &layout->shards[i];
            if (shard->table == table && shard->retired_by == 0) {
                shards++;
                pieces += split_pieces(directory, layout, shard, buckets);
            }
        }
        count += (listed > pieces ? listed : pieces) - shards;
    }
    return count == 0 && layout->splitting_id != 0 ? 1 : count;
}

/* Takes the split of one shard of `directory`, a copy, straight to its commit. */
static enum status split_assume(struct directory *directory, uint64_t shard_id,
                                uint32_t buckets)
{
    struct layout *layout = &directory->layout;
    struct split_command command = {
        .phase = SPLIT_COMMIT, .cut = layout_cut(layout_find(layout, shard_id), buckets)};
    struct split_survey survey;
    split_survey_begin(directory, shard_id, 0, &survey);
    for (uint32_t i = 0; i < survey.count; i++) {
        command.replica_ids[command.replica_count++] = survey.reports[i].replica_id;
    }
    layout->operation++;
    layout->splitting_id = shard_id;
    return split_commit(directory, &command);
}

/* A SKU shard hands its catalogue and stock over in memory. Everything else is loaded. The rates are
 * rough, and assume that a node has a core to itself. */
static uint64_t split_pause_ms(const struct layout_shard *shard,
                               const struct shard_size *size)
{
    enum {
        AGREE_MS = 500,
        DIVIDED_BYTES_PER_MS = 400 * 1000,
        LOADED_BYTES_PER_MS = 50 * 1000,
        STEP_MS = 100
    };
    if (size == NULL) {
        return 0;
    }
    const uint64_t divided = shard->table == LAYOUT_SKU ? size->fixed_bytes : 0;
    const uint64_t loaded =
        size->memory_bytes > divided ? size->memory_bytes - divided : 0;
    return (AGREE_MS + divided / DIVIDED_BYTES_PER_MS + loaded / LOADED_BYTES_PER_MS) /
           STEP_MS * STEP_MS;
}

size_t split_preview(const struct directory *directory, const struct layout *layout,
                     uint32_t buckets, size_t limit, struct split_forecast *out_splits)
{
    struct directory copy;
    size_t count = 0;
    directory_init(&copy);
    directory_copy(&copy, directory);
    layout_copy(&copy.layout, layout);
    for (; count <= limit; count++) {
        uint64_t shard_id = split_wanted(&copy, &copy.layout, buckets);
        if (shard_id != 0 && count < limit) {
            out_splits[count] = (struct split_forecast){
                shard_id, split_pause_ms(layout_find(&copy.layout, shard_id),
                                         sizes_find(&copy.sizes, shard_id))};
        }
        if (shard_id == 0 || split_assume(&copy, shard_id, buckets) != STATUS_OK) {
            break;
        }
    }
    directory_close(&copy);
    return count;
}

void split_survey_begin(const struct directory *directory, uint64_t shard_id,
                        uint64_t node_id, struct split_survey *out_survey)
{
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    *out_survey = (struct split_survey){0};
    if (directory->version == 0) {
        out_survey->reports[out_survey->count++] =
            (struct split_report){.replica_id = shard_id, .node_id = node_id};
    }
    for (size_t i = first; i < first + count; i++) {
        const struct directory_place *place = &directory->places[i];
        if (place->leaving || place->reader || out_survey->count == DIRECTORY_NODES_MAX) {
            continue;
        }
        out_survey->reports[out_survey->count++] = (struct split_report){
            .replica_id = place->replica_id, .node_id = place->node_id};
    }
}

bool split_survey_ready(const struct split_survey *survey)
{
    bool ready = survey->count > 0;
    for (uint32_t i = 0; i < survey->count; i++) {
        ready = ready && survey->reports[i].answered && survey->reports[i].ready;
    }
    return ready;
}

enum split_action split_decide(const struct split_survey *survey, uint64_t operation,
                               uint64_t running_ms, uint64_t unready_ms)
{
    uint32_t frozen = 0;
    for (uint32_t i = 0; i < survey->count; i++) {
        frozen +=
            survey->reports[i].answered && survey->reports[i].frozen_by == operation;
    }
    if (frozen > 0 && frozen == survey->count) {
        return SPLIT_DO_COMMIT;
    }
    if (running_ms >= SPLIT_FREEZE_MS || unready_ms >= SPLIT_SILENCE_MS) {
        return SPLIT_DO_ABORT;
    }
    return frozen == 0 && split_survey_ready(survey) ? SPLIT_DO_FREEZE : SPLIT_WAIT;
}
