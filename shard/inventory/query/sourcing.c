/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/sourcing.h"

#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

int sourcing_compare(const void *left, const void *right)
{
    const struct sourcing_option *a = left, *b = right;
    if (a->priority != b->priority) {
        return a->priority > b->priority ? -1 : 1;
    }
    if (a->distance_m != b->distance_m) {
        return a->distance_m < b->distance_m ? -1 : 1;
    }
    return slice_compare(a->location_id, b->location_id);
}

/* Adds the units in stock that a held hold has of the SKU to those of its levels. */
static void sourcing_lend(const struct inventory *inventory, struct inventory_hold_id id,
                          const struct sku_row *sku, wide *units)
{
    const struct part_row *part = state_part_find(inventory, id, sku->node.hash);
    const struct hold_row *hold = state_hold_find(inventory, id);
    bool held = hold != NULL && hold_may_be_held(hold);
    uint32_t count = part != NULL ? part->line_count : held ? hold->line_count : 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct level_row *level =
            part != NULL ? part->lines[i].level : hold->lines[i].level;
        for (uint32_t k = 0; level != NULL && level->sku == sku && k < sku->level_count;
             k++) {
            if (sku->levels[k] == level) {
                units[k] +=
                    part != NULL
                        ? part->lines[i].quantity - backorder_units(&part->lines[i].stock)
                        : hold->lines[i].granted - backorder_units(&hold->lines[i].stock);
            }
        }
    }
}

/* Keeps the first options that have the units together. The line's own location leads, or else one that has them all. */
static uint32_t sourcing_split(struct sourcing_option *options, uint32_t count,
                               const struct inventory_hold_line *line)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct sourcing_option option = options[i];
        if (line->location_id.size > 0
                ? slice_equal(option.location_id, line->location_id)
                : option.units >= line->quantity) {
            memmove(options + 1, options, i * sizeof *options);
            options[0] = option;
            break;
        }
    }
    for (int64_t left = line->quantity; kept < count && left > 0; kept++) {
        left -= options[kept].units;
    }
    return kept;
}

uint32_t inventory_sourcing(const struct inventory *inventory,
                            const struct inventory_hold_create *hold,
                            const struct inventory_hold_line *line,
                            struct sourcing_option out[SOURCING_OPTIONS_MAX])
{
    const struct sku_row *sku = state_sku_find(inventory, line->sku_id);
    if (sku == NULL || sku->untracked) {
        return 0;
    }
    wide *lent = memory_zalloc((sku->level_count + 1) * sizeof *lent);
    struct sourcing_option *all = memory_alloc((sku->level_count + 1) * sizeof *all);
    const struct geo_vector near = geo_vector_of(hold->near);
    uint32_t count = 0;
    for (uint32_t i = 0; i < hold->replace_count; i++) {
        sourcing_lend(inventory, hold->replaces[i], sku, lent);
    }
    for (uint32_t i = 0; i < sku->level_count; i++) {
        const struct location_row *location = sku->levels[i]->location;
        const struct geo_point point = location_point(location);
        const wide room = lent[i] + hold_room_unnamed(sku->levels[i], hold, false);
        if (room >= (hold->allow_split ? 1 : line->quantity)) {
            all[count++] = (struct sourcing_option){
                .location_id = location->node.id,
                .units = hold->allow_split ? level_clip(room) : 0,
                .priority = location->view->routing.priority,
                .distance_m = geo_known(hold->near) && geo_known(point)
                                  ? geo_vector_distance_m(&near, &location->vector)
                                  : INT64_MAX};
        }
    }
    qsort(all, count, sizeof *all, sourcing_compare);
    count = hold->allow_split ? sourcing_split(all, count, line) : count;
    count = count < SOURCING_OPTIONS_MAX ? count : SOURCING_OPTIONS_MAX;
    memcpy(out, all, count * sizeof *all);
    free(all);
    free(lent);
    return count;
}
