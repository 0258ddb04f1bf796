/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts of a location. A count freezes what was on hand when it began, and closing it
 * posts by how much the counted units differ from that: what was sold or came in meanwhile
 * stays. Nothing is copied at the start; a level's number is taken down when it first
 * changes, or when it is counted, so a count of a million levels begins at once.
 *
 * From feature level 3 on a count is a value dated at its baseline. The baseline follows the updates
 * that occurred before it and arrive late, so the result is exact however long the count is open.
 *
 *     COUNT_START -> [COUNT_SUBMIT...] -> COUNT_CLOSE (posted, or discarded)
 *
 * Each shard keeps the part of its own SKUs; one count may be open at a location.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/lot_snapshot.h"
#include "shard/inventory/state/rows.h"

/* --- Rows in memory -------------------------------------------------------------------------- */

struct count_row *count_find(const struct inventory *inventory, struct slice count_id)
{
    struct table_node *node =
        table_find(&inventory->counts, state_hash(inventory, count_id), count_id);
    return node != NULL ? CONTAINER_OF(node, struct count_row, node) : NULL;
}

/* The id lies behind the struct. */
struct count_row *count_add(struct inventory *inventory, struct slice count_id,
                            struct location_row *location)
{
    struct count_row *count = memory_zalloc(sizeof *count + count_id.size);
    memcpy(count + 1, count_id.data, count_id.size);
    count->node.id = slice_of(count + 1, count_id.size);
    count->node.hash = state_hash(inventory, count_id);
    count->location = location;
    location->count = count;
    table_init(&count->lines, inventory->options.range.start,
               inventory->options.range.end - inventory->options.range.start);
    list_init(&count->dirty);
    table_insert(&inventory->counts, &count->node);
    inventory->row_bytes += sizeof *count + count_id.size;
    return count;
}

static struct count_line *count_line_find(const struct inventory *inventory,
                                          const struct count_row *count,
                                          struct slice sku_id)
{
    struct table_node *node =
        table_find(&count->lines, state_hash(inventory, sku_id), sku_id);
    return node != NULL ? CONTAINER_OF(node, struct count_line, node) : NULL;
}

struct count_line *count_line_add(struct inventory *inventory, struct count_row *count,
                                  struct slice sku_id)
{
    struct count_line *line = memory_zalloc(sizeof *line + sku_id.size);
    memcpy(line + 1, sku_id.data, sku_id.size);
    line->node.id = slice_of(line + 1, sku_id.size);
    line->node.hash = state_hash(inventory, sku_id);
    line->count = count;
    list_init(&line->dirty);
    table_insert(&count->lines, &line->node);
    inventory->row_bytes += sizeof *line + sku_id.size;
    return line;
}

void count_line_set_lots(struct inventory *inventory, struct count_line *line,
                         struct slice lots, struct slice changes)
{
    struct buffer both = {0};
    buffer_append_slice(&both, lots);
    buffer_append_slice(&both, changes);
    inventory->row_bytes += both.size - line->lots.size - line->changes.size;
    free((void *)(uintptr_t)line->lots.data);
    const uint8_t *copy = both.size > 0 ? memory_copy(both.data, both.size) : NULL;
    line->lots = slice_of(copy, lots.size);
    line->changes = slice_of(copy != NULL ? copy + lots.size : NULL, changes.size);
    buffer_close(&both);
}

/* Leaves the store as it is. */
static void count_free(struct inventory *inventory, struct count_row *count)
{
    struct table_node *node = table_next(&count->lines, NULL);
    while (node != NULL) {
        struct count_line *line = CONTAINER_OF(node, struct count_line, node);
        node = table_next(&count->lines, node);
        inventory->row_bytes -= sizeof *line + line->node.id.size;
        list_remove(&line->dirty);
        count_line_set_lots(inventory, line, slice_of(NULL, 0), slice_of(NULL, 0));
        free(line);
    }
    inventory->row_bytes -= sizeof *count + count->node.id.size;
    table_close(&count->lines);
    list_remove(&count->dirty);
    free(count);
}

void count_free_all(struct inventory *inventory)
{
    struct table_node *node = table_next(&inventory->counts, NULL);
    while (node != NULL) {
        struct count_row *count = CONTAINER_OF(node, struct count_row, node);
        node = table_next(&inventory->counts, node);
        count_free(inventory, count);
    }
    table_close(&inventory->counts);
}

static void count_line_dirty(struct inventory *inventory, struct count_line *line)
{
    state_dirty(inventory, &inventory->dirty_count_lines, &line->dirty,
                line->node.id.size + line->count->node.id.size + 32 + line->lots.size +
                    line->changes.size);
}

/* `level` is NULL if it was never written. */
static void count_line_begin(const struct inventory *inventory, struct count_line *line,
                             const struct level_row *level)
{
    const struct count_row *count = line->count;
    line->baseline =
        level != NULL ? level_clip(level_balance(level, STOCK_BUCKET_ON_HAND)) : 0;
    line->superseded = false;
    if (state_level_3(inventory)) {
        line->baseline_ms = count->at_submit ? inventory->log_ms : count->start_ms;
    }
}

/* Before on_hand of a level at a location that is being counted changes. */
void count_capture(struct inventory *inventory, const struct level_row *level)
{
    struct count_row *count = level->location->count;
    struct count_line *line;
    if (count->at_submit || MUTANT(count_baseline_late) ||
        count_line_find(inventory, count, level->sku->node.id) != NULL) {
        return;
    }
    line = count_line_add(inventory, count, level->sku->node.id);
    count_line_begin(inventory, line, level);
    count_line_dirty(inventory, line);
}

bool count_correct(struct inventory *inventory, const struct level_row *level,
                   int64_t occurred_ms, wide delta)
{
    count_capture(inventory, level);
    struct count_line *line =
        count_line_find(inventory, level->location->count, level->sku->node.id);
    if (line == NULL || occurred_ms <= 0 || occurred_ms >= line->baseline_ms ||
        MUTANT(count_misses_late_sale)) {
        return false;
    }
    line->baseline = level_clip(line->baseline + delta);
    count_line_dirty(inventory, line);
    return true;
}

void count_follow_lot(struct inventory *inventory, const struct level_row *level,
                      const struct inventory_movement *movement, int64_t delta)
{
    if (level->location->count == NULL || delta == 0 || !state_level_4(inventory)) {
        return;
    }
    count_capture(inventory, level);
    struct count_line *line =
        count_line_find(inventory, level->location->count, level->sku->node.id);
    if (line == NULL) {
        return;
    }
    const bool late =
        movement->occurred_ms > 0 && movement->occurred_ms < line->baseline_ms;
    struct buffer changes = {0};
    buffer_append_slice(&changes, line->changes);
    lot_snapshot_add_change(
        &changes, movement->trace,
        lots_expiry_of(inventory, level->sku->node.id, movement->trace.lot),
        late ? 0 : delta);
    count_line_set_lots(inventory, line, line->lots, buffer_slice(&changes));
    buffer_close(&changes);
    count_line_dirty(inventory, line);
}

void count_supersede(struct inventory *inventory, const struct level_row *level)
{
    struct count_line *line =
        count_line_find(inventory, level->location->count, level->sku->node.id);
    if (line != NULL && line->baseline_ms != 0) {
        line->superseded = true;
        count_line_dirty(inventory, line);
    }
}

/* --- Start ------------------------------------------------------------------------------------ */

static void count_show(const struct count_row *count, struct arena *arena,
                       struct inventory_outcome *out)
{
    out->has_count = true;
    out->count.start_ms = count->start_ms;
    out->count.location_id = arena_slice(arena, count->location->node.id);
}

void count_start(struct inventory *inventory, const struct inventory_count_start *command,
                 struct arena *arena, struct inventory_outcome *out)
{
    struct location_row *location = state_location_find(inventory, command->location_id);
    struct count_row *count = count_find(inventory, command->count_id);
    if (location == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_LOCATION_ID);
        return;
    }
    if (count != NULL &&
        (count->location != location || count->at_submit != command->at_submit)) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_COUNT_ID);
        return;
    }
    if (count == NULL && location->count != NULL) {
        outcome_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_LOCATION_ID);
        return;
    }
    if (count == NULL) {
        count = count_add(inventory, command->count_id, location);
        count->at_submit = command->at_submit;
        count->start_ms = inventory->log_ms;
        state_dirty(inventory, &inventory->dirty_counts, &count->dirty,
                    count->node.id.size + 64);
        out->created = true;
    }
    count_show(count, arena, out);
}

/* --- Submit ----------------------------------------------------------------------------------- */

/* NULL: there is none, or it is not of the location that the command is limited to. */
static struct count_row *count_find_at(const struct inventory *inventory,
                                       struct slice count_id, struct slice location_id)
{
    struct count_row *count = count_find(inventory, count_id);
    bool foreign = count != NULL && location_id.size > 0 && state_level_3(inventory) &&
                   !slice_equal(count->location->node.id, location_id);
    return foreign ? NULL : count;
}

static struct lots_value count_value(const struct count_line *line,
                                     const struct level_row *level)
{
    struct lots_value value = {.lots = line->lots,
                               .mask = 1u << STOCK_BUCKET_ON_HAND,
                               .buckets[STOCK_BUCKET_ON_HAND] = line->counted};
    if (level != NULL) {
        value.changes = line->changes;
        value.changed = level_balance(level, STOCK_BUCKET_ON_HAND) - line->baseline;
    }
    return value;
}

/* A line as a submission would leave it. */
struct count_draft {
    struct count_line line; /* in no table; it may borrow from the buffers */
    struct buffer lots, changes;
    bool too_large;
};

/* Keeps the earlier lots that the submission does not name. */
static void count_draft_merge(struct count_draft *draft, const struct count_line *old,
                              const struct level_row *level)
{
    struct count_line *line = &draft->line;
    struct buffer earlier = {0}, later = {0};
    lot_snapshot_complete(&earlier, old->lots, old->counted);
    lot_snapshot_complete(&later, line->lots, line->counted);
    const wide counted =
        (wide)line->counted + old->counted -
        lot_snapshot_keep(&draft->lots, buffer_slice(&earlier), buffer_slice(&later));
    if (old->count->at_submit && level != NULL && draft->lots.size > 0) {
        /* Only the named lots get a new baseline. */
        line->baseline = level_clip(
            (wide)old->baseline +
            lot_snapshot_keep(&draft->changes, old->changes, buffer_slice(&later)));
        line->changes = buffer_slice(&draft->changes);
    }
    buffer_append_slice(&draft->lots, line->lots);
    line->lots = buffer_slice(&draft->lots);
    line->counted = level_clip(counted);
    size_t entries = 0;
    struct lot_snapshot_entry entry;
    for (struct slice rest = line->lots; lot_snapshot_next(&rest, &entry);) {
        entries++;
    }
    draft->too_large = counted > INT64_MAX || entries > LOT_SNAPSHOT_ENTRIES_MAX ||
                       line->lots.size > LOT_SNAPSHOT_BYTES_MAX;
    buffer_close(&earlier);
    buffer_close(&later);
}

static void count_draft_open(struct count_draft *draft, const struct inventory *inventory,
                             struct count_row *count,
                             const struct inventory_count_line *counted)
{
    const struct count_line *old = count_line_find(inventory, count, counted->sku_id);
    const struct level_row *level = state_level_find(
        state_sku_find(inventory, counted->sku_id), count->location->node.id);
    *draft = (struct count_draft){
        .line = old != NULL ? *old : (struct count_line){.count = count}};
    if (old == NULL || count->at_submit) {
        count_line_begin(inventory, &draft->line, level);
        draft->line.changes = slice_of(NULL, 0);
    }
    draft->line.counted = counted->counted;
    draft->line.lots = counted->lots;
    if (old != NULL && old->lots.size > 0 && counted->lots.size > 0) {
        count_draft_merge(draft, old, level);
    }
}

static void count_draft_close(struct count_draft *draft)
{
    buffer_close(&draft->lots);
    buffer_close(&draft->changes);
}

static bool count_check_lots(struct inventory *inventory, struct count_row *count,
                             const struct inventory_count_line *counted,
                             struct inventory_outcome *out)
{
    struct sku_row *sku = state_sku_find(inventory, counted->sku_id);
    const struct stock_target target = {sku, count->location,
                                        state_level_find(sku, count->location->node.id)};
    struct count_draft draft;
    count_draft_open(&draft, inventory, count, counted);
    const struct lots_value value = count_value(&draft.line, target.level);
    if (draft.too_large) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT);
    } else if (sku->lots != SKU_LOTS_NONE) {
        (void)lots_check_value(inventory, &target, &value, out);
    }
    count_draft_close(&draft);
    return out->status == STATUS_OK;
}

/* Every SKU is here and known, and the count stays within its limit. */
static bool count_may_submit(struct inventory *inventory, struct count_row *count,
                             const struct inventory_count_submit *command,
                             struct inventory_outcome *out)
{
    uint32_t lines = count->submitted;
    for (uint32_t i = 0; i < command->line_count; i++) {
        struct slice sku_id = command->lines[i].sku_id;
        const struct count_line *line = count_line_find(inventory, count, sku_id);
        out->line = i;
        if (!state_owns(inventory, state_hash(inventory, sku_id))) {
            outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
            return false;
        }
        if (state_sku_find(inventory, sku_id) == NULL) {
            outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID);
            return false;
        }
        if (state_sku_find(inventory, sku_id)->untracked) {
            outcome_refuse(out, STATUS_SKU_UNTRACKED, INVENTORY_FIELD_SKU_ID);
            return false;
        }
        if (command->lines[i].lots.size > 0 &&
            !count_check_lots(inventory, count, &command->lines[i], out)) {
            return false;
        }
        lines += line == NULL || !line->submitted;
    }
    out->line = 0;
    if (lines > INVENTORY_COUNT_LINES_MAX) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_COUNT_ID);
        return false;
    }
    return true;
}

static void count_submit_line(struct inventory *inventory, struct count_row *count,
                              const struct inventory_count_line *counted)
{
    struct count_line *line = count_line_find(inventory, count, counted->sku_id);
    struct count_draft draft;
    count_draft_open(&draft, inventory, count, counted);
    if (line == NULL) {
        line = count_line_add(inventory, count, counted->sku_id);
    }
    count->submitted += !line->submitted;
    line->submitted = true;
    line->counted = draft.line.counted;
    line->baseline = draft.line.baseline;
    line->baseline_ms = draft.line.baseline_ms;
    line->superseded = draft.line.superseded;
    count_line_set_lots(inventory, line, draft.line.lots, draft.line.changes);
    count_draft_close(&draft);
    count_line_dirty(inventory, line);
}

void count_submit(struct inventory *inventory,
                  const struct inventory_count_submit *command, struct arena *arena,
                  struct inventory_outcome *out)
{
    struct count_row *count =
        count_find_at(inventory, command->count_id, command->location_id);
    if (count == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_COUNT_ID);
        return;
    }
    if (!count_may_submit(inventory, count, command, out)) {
        out->alias.identifier = arena_slice(arena, out->alias.identifier);
        return;
    }
    for (uint32_t i = 0; i < command->line_count; i++) {
        count_submit_line(inventory, count, &command->lines[i]);
    }
    count_show(count, arena, out);
    out->count.lines = count->submitted;
}

/* --- Close ------------------------------------------------------------------------------------ */

static int64_t count_sum(int64_t sum, wide more)
{
    return level_clip((wide)sum + more);
}

static void count_total(struct inventory_count_totals *totals, wide delta)
{
    totals->changed += delta != 0;
    totals->found = count_sum(totals->found, delta > 0 ? delta : 0);
    totals->lost = count_sum(totals->lost, delta < 0 ? -delta : 0);
}

/* The value is recorded even if it agrees with the book: it includes what is reported later. */
static void count_post_dated(struct inventory *inventory, struct sku_row *sku,
                             const struct count_line *line,
                             struct inventory_count_totals *totals)
{
    struct level_change change = {.reason = STOCK_REASON_COUNT,
                                  .reference = line->count->node.id,
                                  .occurred_ms = line->baseline_ms,
                                  .always = line->counted != line->baseline,
                                  .values = 1u << STOCK_BUCKET_ON_HAND};
    struct location_row *location = line->count->location;
    struct stock_target target = {sku, location,
                                  state_level_find(sku, location->node.id)};
    int64_t buckets[STOCK_BUCKET_COUNT], estimate = line->counted;
    stock_level_make(inventory, &target);
    struct level_row *level = target.level;
    lots_withdraw(inventory, sku);
    const struct lots_value value = count_value(line, level);
    const uint64_t etag = level->etag;
    wide balance =
        level_balance(level, STOCK_BUCKET_ON_HAND) + line->counted - line->baseline;
    (void)level_history_value(inventory, level, STOCK_BUCKET_ON_HAND, line->baseline_ms,
                              &estimate);
    memcpy(buckets, level->buckets, sizeof buckets);
    buckets[STOCK_BUCKET_ON_HAND] =
        level_settle(inventory, level, STOCK_BUCKET_ON_HAND, balance);
    totals->cut += balance != buckets[STOCK_BUCKET_ON_HAND];
    count_total(totals, (wide)line->counted - line->baseline);
    if (line->lots.size > 0 && sku->lots != SKU_LOTS_NONE) {
        lots_write_value(inventory, &target, &value, buckets, change);
        totals->changed += !change.always && level->etag != etag;
        return;
    }
    lots_presume(inventory, level, buckets, &change);
    change.always &= level->etag == etag;
    level_write(inventory, level, buckets, &change);
    lots_withdraw(inventory, sku);
}

/* on_hand changes by counted - baseline, whatever it has become meanwhile; but no bucket is
 * negative, and none passes an int64. */
static void count_post_line(struct inventory *inventory, const struct count_row *count,
                            const struct count_line *line,
                            struct inventory_count_totals *totals)
{
    const struct level_change change = {.reason = STOCK_REASON_COUNT,
                                        .reference = count->node.id,
                                        .values = 1u << STOCK_BUCKET_ON_HAND};
    struct sku_row *sku = state_sku_find(inventory, line->node.id);
    struct level_row *level;
    int64_t buckets[STOCK_BUCKET_COUNT] = {0};
    wide delta = (wide)line->counted - line->baseline, after;
    totals->lines++;
    if (sku == NULL || sku->untracked) {
        totals->missing++;
        return;
    }
    if (line->superseded) {
        totals->superseded++;
        return;
    }
    if (line->baseline_ms != 0) {
        count_post_dated(inventory, sku, line, totals);
        return;
    }
    if (delta == 0) {
        return;
    }
    level = state_level_find(sku, count->location->node.id);
    if (level != NULL) {
        memcpy(buckets, level->buckets, sizeof buckets);
    }
    after = buckets[STOCK_BUCKET_ON_HAND] + delta;
    if (after < 0 || after > INT64_MAX) {
        totals->cut++;
        after = after < 0 ? 0 : INT64_MAX;
    }
    delta = after - buckets[STOCK_BUCKET_ON_HAND];
    if (delta == 0) {
        return;
    }
    buckets[STOCK_BUCKET_ON_HAND] = (int64_t)after;
    if (level == NULL) {
        struct stock_target target = {.sku = sku, .location = count->location};
        stock_level_make(inventory, &target);
        level = target.level;
    }
    if (state_level_2(
            inventory)) { /* it supersedes older values, as an undated one does */
        (void)level_date_value(inventory, level, STOCK_BUCKET_ON_HAND, 0,
                               &buckets[STOCK_BUCKET_ON_HAND]);
    }
    level_write(inventory, level, buckets, &change);
    count_total(totals, delta);
}

void count_close(struct inventory *inventory, const struct inventory_count_close *command,
                 struct arena *arena, struct inventory_outcome *out)
{
    struct count_row *count =
        count_find_at(inventory, command->count_id, command->location_id);
    if (count == NULL) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_COUNT_ID);
        return;
    }
    count_show(count, arena, out);
    count->location->count = NULL;
    flush_delete_count(inventory, count);
    for (const struct table_node *node = table_next(&count->lines, NULL);
         node != NULL && !command->discard; node = table_next(&count->lines, node)) {
        const struct count_line *line = CONTAINER_OF(node, const struct count_line, node);
        if (line->submitted) {
            count_post_line(inventory, count, line, &out->count);
        }
    }
    out->superseded = out->count.superseded > 0;
    table_remove(&inventory->counts, &count->node);
    count_free(inventory, count);
}

/* --- Read ------------------------------------------------------------------------------------- */

static void count_read_line(const struct count_line *line, uint32_t differences_max,
                            struct arena *arena, struct inventory_counted *differences,
                            struct inventory_open_count *out)
{
    wide delta = (wide)line->counted - line->baseline;
    if (!line->submitted || line->superseded || delta == 0) {
        return;
    }
    out->changed++;
    out->found = count_sum(out->found, delta > 0 ? delta : 0);
    out->lost = count_sum(out->lost, delta < 0 ? -delta : 0);
    if (out->difference_count < differences_max) {
        differences[out->difference_count++] =
            (struct inventory_counted){.sku_id = arena_slice(arena, line->node.id),
                                       .counted = line->counted,
                                       .baseline = line->baseline};
    }
}

enum status count_read(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out)
{
    const struct count_row *count = count_find(inventory, query->identifier);
    uint32_t differences_max = read_page_size(query);
    struct inventory_open_count *open;
    struct inventory_counted *differences;
    if (count == NULL) {
        return STATUS_OK;
    }
    open = arena_zalloc(arena, sizeof *open);
    differences = arena_alloc(arena, differences_max * sizeof *differences);
    if (open == NULL || differences == NULL) {
        return STATUS_TOO_LARGE;
    }
    open->location_id = arena_slice(arena, count->location->node.id);
    open->start_ms = count->start_ms;
    open->at_submit = count->at_submit;
    open->lines = count->submitted;
    open->differences = differences;
    for (const struct table_node *node = table_next(&count->lines, NULL); node != NULL;
         node = table_next(&count->lines, node)) {
        count_read_line(CONTAINER_OF(node, const struct count_line, node),
                        differences_max, arena, differences, open);
    }
    out->open_count = open;
    return STATUS_OK;
}
