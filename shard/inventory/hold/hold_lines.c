/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of holds and parts: finding them, counting their units, and adding more. */
#include <stdlib.h>

#include "shard/inventory/inventory_private.h"

struct slice hold_line_location(const struct hold_line_row *line)
{
    if (line->remote) {
        return line->location;
    }
    return line->level != NULL ? line->level->location->node.id : slice_of(NULL, 0);
}

struct hold_line_row *hold_line_find(struct hold_row *hold, uint32_t origin,
                                     struct slice location_id)
{
    for (uint32_t i = origin; i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (line->origin == origin &&
            slice_equal(hold_line_location(line), location_id)) {
            return line;
        }
    }
    return NULL;
}

void hold_line_count(const struct hold_row *hold, const struct hold_line_row *line,
                     struct inventory_hold_line *out)
{
    bool cart = hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_RELEASED;
    bool open = hold->state == HOLD_STATE_HELD || hold->state == HOLD_STATE_COMMITTED;
    int64_t waiting = line->remote ? line->backordered : backorder_units(&line->stock);
    out->quantity = line->quantity;
    out->granted = line->granted;
    out->fulfilled = hold_line_fulfilled(hold, line);
    out->shipped = line->shipped;
    out->cancelled = cart ? 0 : line->cancelled;
    out->returned = line->returned;
    out->backordered = !open                            ? 0
                       : waiting < hold_line_open(line) ? waiting
                                                        : hold_line_open(line);
    out->missing = line->stock.missing;
    out->kit_role = line->kit_role;
    if (line->kit_role == KIT_ROLE_KIT) {
        struct inventory_hold_line parts;
        kit_measure(hold, (uint32_t)(line - hold->lines), &parts);
        out->backordered = !open ? 0
                           : parts.backordered < hold_line_open(line)
                               ? parts.backordered
                               : hold_line_open(line);
        out->missing = parts.missing;
    }
}

struct hold_moved hold_line_moved(struct hold_row *hold, uint32_t line, int64_t quantity)
{
    return (struct hold_moved){.id = hold->id,
                               .reference = hold->reference,
                               .channel = hold->channel,
                               .level = hold->lines[line].level,
                               .quantity = quantity,
                               .back = hold->lines[line].back,
                               .stock = &hold->lines[line].stock,
                               .hold = hold,
                               .allow_backorder = hold->allow_backorder};
}

struct hold_moved part_line_moved(struct part_row *part, uint32_t line, int64_t quantity)
{
    return (struct hold_moved){.id = part->id,
                               .reference = part->reference,
                               .channel = part->channel,
                               .level = part->lines[line].level,
                               .quantity = quantity,
                               .back = part->lines[line].back,
                               .stock = &part->lines[line].stock,
                               .part = part,
                               .allow_backorder = part->allow_backorder};
}

/* --- More lines ---------------------------------------------------------------------------- */

void state_hold_grow(struct inventory *inventory, struct hold_row *hold, uint32_t count)
{
    struct hold_line_row *lines =
        memory_zalloc(((size_t)hold->line_count + count) * sizeof *lines);
    struct hold_replaced *replaced = hold->home != NULL ? hold->home->replaced : NULL;
    state_hold_undue(inventory, hold);
    memcpy(lines, hold->lines, hold->line_count * sizeof *lines);
    for (uint32_t i = hold->line_count; i < hold->line_count + count; i++) {
        lines[i].hold = hold;
        lines[i].origin = i;
    }
    if (hold->lines != hold->first_lines) {
        free(hold->lines);
    }
    hold->lines = lines;
    hold->line_count += count;
    inventory->row_bytes += count * sizeof *lines;
    inventory->retention.hold_bytes += count * sizeof *lines;
    if (replaced != NULL) {
        hold->home->replaced = hold_replaced_new(hold->line_count);
        memcpy(hold->home->replaced, replaced,
               sizeof *replaced + replaced->line_count * sizeof replaced->borrowed[0]);
        hold->home->replaced->line_count = hold->line_count;
        free(replaced);
    }
}

void state_part_grow(struct inventory *inventory, struct part_row *part,
                     const struct part_line *line)
{
    struct part_line *lines =
        memory_alloc(((size_t)part->line_count + 1) * sizeof *lines);
    memcpy(lines, part->lines, part->line_count * sizeof *lines);
    if (part->lines != part->first_lines) {
        free(part->lines);
    }
    part->lines = lines;
    part->lines[part->line_count++] = *line;
    inventory->row_bytes += sizeof *line;
}

static void line_locate(struct hold_line_row *line, struct slice location_id)
{
    free((void *)(uintptr_t)line->location.data);
    line->location =
        slice_of(memory_copy(location_id.data, location_id.size), location_id.size);
}

void state_line_bind(struct inventory *inventory, struct hold_line_row *line,
                     struct slice sku_id, struct slice location_id)
{
    uint64_t hash = state_hash(inventory, sku_id);
    line->remote = !state_owns(inventory, hash);
    struct location_row *location = line->remote || location_id.size == 0
                                        ? NULL
                                        : state_location_find(inventory, location_id);
    line->sku = state_sku_find(inventory, sku_id);
    line->level = line->sku != NULL && location != NULL
                      ? state_level_find(line->sku, location_id)
                      : NULL;
    if (line->sku == NULL || (location != NULL && line->level == NULL)) {
        line->sku = state_sku_ghost(sku_id);
        line->sku->node.hash = hash;
        line->level =
            location != NULL ? state_level_add(inventory, line->sku, location) : NULL;
    }
    if (line->remote) {
        line_locate(line, location_id);
    }
}

void hold_home_add_share(struct inventory *inventory, struct hold_row *hold,
                         struct hold_share share, int64_t request_ms)
{
    struct hold_home *before = hold->home;
    uint32_t count = before != NULL ? before->share_count : 0;
    struct hold_home *home = hold_home_new(count + 1);
    home->version = 1;
    home->ask.request_ms = request_ms;
    if (before != NULL) {
        hold_outbox_drop(inventory, hold);
        memcpy(home, before, sizeof *home + count * sizeof home->shares[0]);
        free(before);
    }
    home->hold = hold;
    home->share_count = count + 1;
    share.voted = true;
    share.acked = home->version;
    home->shares[count] = share;
    hold->home = home;
    if (!hold_home_acked(hold)) {
        hold_outbox_put(inventory, hold);
    }
}

void hold_home_cover(struct inventory *inventory, struct hold_row *hold, uint32_t first,
                     int64_t request_ms)
{
    for (uint32_t i = first; i < hold->line_count; i++) {
        uint64_t sku_hash = hold->lines[i].sku->node.hash;
        struct hold_share *share =
            hold->lines[i].remote ? hold_home_share(hold, sku_hash) : NULL;
        if (share != NULL && share->report == HOLD_REPORT_BYPASSED && share->voted &&
            hold->lines[i].granted > 0) {
            share->report = HOLD_REPORT_NONE; /* an edit or a merge has given it a part */
        } else if (hold->lines[i].remote && share == NULL) {
            hold_home_add_share(
                inventory, hold,
                (struct hold_share){.sku_hash = sku_hash, .first_line = i}, request_ms);
        }
    }
}

/* --- Where a vote says that lines are ---------------------------------------------------------- */

/* A further piece of a line that its shard has split. */
static void line_add_piece(struct inventory *inventory, struct hold_row *hold,
                           const struct inventory_message_line *piece)
{
    const struct hold_line_row *whole = &hold->lines[piece->place];
    if (piece->quantity <= 0 || piece->quantity > whole->quantity - whole->granted ||
        hold->line_count == INVENTORY_HOLD_LINES_MAX) {
        return;
    }
    state_hold_grow(inventory, hold, 1);
    struct hold_line_row *line = &hold->lines[hold->line_count - 1];
    hold->lines[piece->place].quantity -= piece->quantity;
    state_line_bind(inventory, line, hold->lines[piece->place].sku->node.id,
                    piece->location_id);
    line->sku->hold_refs++;
    line->origin = piece->place;
    line->kit_role = hold->lines[piece->place].kit_role;
    line->quantity = line->granted = piece->quantity;
    state_hold_due_begin(inventory, hold);
}

void hold_home_place(struct inventory *inventory, struct hold_row *hold,
                     const struct hold_share *share,
                     const struct inventory_hold_message *message)
{
    /* The further pieces of a line come last. A line that replaces several may have some. */
    bool split = hold->allow_split;
    for (uint32_t i = 1; hold->home->replaced != NULL && i < message->line_count; i++) {
        split = split || message->lines[i].place <= message->lines[i - 1].place;
    }
    /* Then a line has what the vote says, and nothing if it says nothing. */
    bool told = !message->untracked && hold->home->lapsed == NULL &&
                (hold->home->best_effort || split);
    for (uint32_t i = share->first_line;
         (told || message->untracked) && i < hold->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        if (line->remote && line->sku->node.hash == share->sku_hash) {
            line_locate(line, slice_of(NULL, 0));
            line->granted = told ? 0 : line->granted;
        }
    }
    for (uint32_t i = 0; i < message->line_count; i++) {
        const struct inventory_message_line *piece = &message->lines[i];
        if (piece->place >= hold->line_count || !hold->lines[piece->place].remote) {
            continue;
        }
        struct hold_line_row *line = &hold->lines[piece->place];
        if (told && split && line->granted > 0) {
            line_add_piece(inventory, hold, piece);
        } else if (told) {
            line_locate(line, piece->location_id);
            line->granted =
                piece->quantity < line->quantity ? piece->quantity : line->quantity;
        } else if (hold_line_find(hold, piece->place, piece->location_id) == NULL) {
            line_locate(line, piece->location_id);
        }
    }
}
