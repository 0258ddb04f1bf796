/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of a kit in a hold. The parts' lines hold the stock, and the kit's line follows them. */
#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"

enum {
    BLAME_SHIFT =
        14, /* above INVENTORY_HOLD_LINES_MAX, and with room for KIT_QUANTITY_MAX */
};

bool kit_group_has(const struct hold_row *hold, const struct kit_group *group,
                   uint32_t line)
{
    const struct hold_line_row *first = &hold->lines[group->first],
                               *other = &hold->lines[line];
    return other->kit_role == first->kit_role &&
           slice_equal(other->sku->node.id, first->sku->node.id);
}

bool kit_group_next(const struct hold_row *hold, uint32_t kit, struct kit_group *group)
{
    for (group->first = group->first > kit ? group->first + 1 : kit + 1;
         group->first < hold->line_count; group->first++) {
        bool first = hold->lines[group->first].kit_role == KIT_ROLE_PART + kit;
        wide units = 0;
        for (uint32_t i = kit + 1; first && i < hold->line_count; i++) {
            if (kit_group_has(hold, group, i)) {
                first = i >= group->first;
                units += hold->lines[i].quantity;
            }
        }
        if (first && units > 0) {
            int64_t kits = hold->lines[kit].quantity;
            group->per_kit = kits > 0 && units >= kits ? level_clip(units / kits) : 1;
            return true;
        }
    }
    return false;
}

/* A kit has shipped or come back once all of it has. */
static void kit_count_all(int64_t *kits, wide units, int64_t per_kit)
{
    units += MUTANT(kit_ships_early) ? per_kit - 1 : 0;
    *kits = units / per_kit < *kits ? (int64_t)(units / per_kit) : *kits;
}

/* It is cancelled, waits or is missing as soon as any of it is. */
static void kit_count_any(int64_t *kits, wide units, int64_t per_kit, int64_t most)
{
    wide count = (units + per_kit - 1) / per_kit;
    *kits = count > most ? most : count > *kits ? (int64_t)count : *kits;
}

void kit_measure(const struct hold_row *hold, uint32_t kit,
                 struct inventory_hold_line *out)
{
    int64_t granted = hold->lines[kit].granted;
    *out = (struct inventory_hold_line){.shipped = granted, .returned = granted};
    for (struct kit_group group = {0}; kit_group_next(hold, kit, &group);) {
        wide shipped = 0, returned = 0, cancelled = 0, waiting = 0, missing = 0;
        for (uint32_t i = group.first; i < hold->line_count; i++) {
            const struct hold_line_row *line = &hold->lines[i];
            if (kit_group_has(hold, &group, i)) {
                int64_t units =
                    line->remote ? line->backordered : backorder_units(&line->stock);
                shipped += line->shipped;
                returned += line->returned;
                cancelled += line->cancelled;
                waiting += units < hold_line_open(line) ? units : hold_line_open(line);
                missing += line->stock.missing;
            }
        }
        kit_count_all(&out->shipped, shipped, group.per_kit);
        kit_count_all(&out->returned, returned, group.per_kit);
        kit_count_any(&out->cancelled, cancelled, group.per_kit, granted);
        kit_count_any(&out->backordered, waiting, group.per_kit, granted);
        kit_count_any(&out->missing, missing, group.per_kit, granted);
    }
    kit_count_all(&out->shipped, granted - out->cancelled, 1);
}

/* A kit is cancelled once all of it is, and has shipped or come back once the rest of it has. */
static void kit_measure_by_parts(const struct hold_row *hold, uint32_t kit,
                                 struct inventory_hold_line *out)
{
    out->shipped = out->returned = out->cancelled = hold->lines[kit].granted;
    for (struct kit_group group = {0}; kit_group_next(hold, kit, &group);) {
        wide shipped = 0, returned = 0, cancelled = 0;
        for (uint32_t i = group.first; i < hold->line_count; i++) {
            if (kit_group_has(hold, &group, i)) {
                shipped += hold->lines[i].shipped;
                returned += hold->lines[i].returned;
                cancelled += hold->state == HOLD_STATE_CANCELLED
                                 ? hold->lines[i].granted - hold->lines[i].shipped
                                 : hold->lines[i].cancelled;
            }
        }
        kit_count_all(&out->cancelled, cancelled, group.per_kit);
        kit_count_all(&out->shipped, shipped + cancelled, group.per_kit);
        kit_count_all(&out->returned, returned + cancelled, group.per_kit);
    }
    out->shipped -= out->cancelled;
    out->returned -= out->cancelled;
}

void kit_follow(struct hold_row *hold, bool by_parts)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        struct inventory_hold_line counted;
        if (hold->lines[i].kit_role == KIT_ROLE_KIT) {
            (by_parts ? kit_measure_by_parts : kit_measure)(hold, i, &counted);
            hold->lines[i].shipped = counted.shipped;
            hold->lines[i].returned = counted.returned;
            hold->lines[i].cancelled = counted.cancelled;
        }
    }
}

void kit_sell(struct hold_row *hold, uint32_t kit, int64_t count)
{
    for (struct kit_group group = {0}; kit_group_next(hold, kit, &group);) {
        wide left = (wide)count * group.per_kit;
        for (uint32_t i = group.first; i < hold->line_count; i++) {
            int64_t *back = &hold->lines[i].back;
            int64_t taken = !kit_group_has(hold, &group, i) ? 0
                            : left < *back                  ? (int64_t)left
                                                            : *back;
            *back -= taken;
            left -= taken;
        }
    }
}

/* --- Refusals ------------------------------------------------------------------------------ */

uint32_t kit_blame_line(uint32_t asked, int64_t per_kit)
{
    return (uint32_t)per_kit << BLAME_SHIFT | asked;
}

uint32_t kit_blamed_line(uint32_t line)
{
    return line & ((1U << BLAME_SHIFT) - 1);
}

void kit_blame(struct inventory_outcome *out)
{
    const uint32_t mask = (1U << BLAME_SHIFT) - 1;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < out->shortage_count; i++) {
        struct inventory_shortage shortage = out->shortages[i];
        int64_t per_kit = shortage.line >> BLAME_SHIFT;
        uint32_t at = per_kit > 0 ? 0 : kept;
        if (per_kit > 0) {
            shortage = (struct inventory_shortage){shortage.line & mask,
                                                   (shortage.requested - 1) / per_kit + 1,
                                                   shortage.available / per_kit};
        }
        while (at < kept && out->shortages[at].line != shortage.line) {
            at++;
        }
        if (at == kept || shortage.available < out->shortages[at].available) {
            out->shortages[at] = shortage;
        }
        kept += at == kept;
    }
    out->shortage_count = kept;
    if (out->line > mask && out->field == INVENTORY_FIELD_KIT) {
        out->status = STATUS_INVALID;
    } else if (out->line > mask && out->field == INVENTORY_FIELD_SKU_ID) {
        out->field = INVENTORY_FIELD_KIT;
    }
    out->line &= mask;
}

static uint32_t kit_line_of(const struct inventory_hold_line *lines, uint32_t count,
                            uint32_t line)
{
    if (line >= count || lines[line].kit_role < KIT_ROLE_PART) {
        return line;
    }
    uint32_t kit = lines[line].kit_role - (uint32_t)KIT_ROLE_PART;
    wide units = 0;
    for (uint32_t i = kit; i < count; i++) {
        if (lines[i].kit_role == lines[line].kit_role &&
            slice_equal(lines[i].sku_id, lines[line].sku_id)) {
            units += lines[i].quantity;
        }
    }
    return kit_blame_line(
        kit, units > lines[kit].quantity ? level_clip(units / lines[kit].quantity) : 1);
}

void kit_blame_lines(const struct inventory_hold_line *lines, uint32_t count,
                     struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < out->shortage_count; i++) {
        out->shortages[i].line = kit_line_of(lines, count, out->shortages[i].line);
    }
    /* Another shard names the first line of a kit that is also a part. */
    for (uint32_t i = out->line, first = i;
         out->field == INVENTORY_FIELD_KIT && i < count; i++) {
        if (lines[i].kit_role >= KIT_ROLE_PART &&
            slice_equal(lines[i].sku_id, lines[first].sku_id)) {
            out->line = i;
        }
    }
    out->line = out->field == INVENTORY_FIELD_REPLACES
                    ? out->line
                    : kit_line_of(lines, count, out->line);
    kit_blame(out);
}
