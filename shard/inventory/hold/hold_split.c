/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One line from several locations, in as few pieces as possible: while no location can supply
 * the rest, the one with most gives all it has. Stock is used before any backorder.
 */
#include "shard/inventory/inventory_private.h"

static struct hold_piece *split_piece(struct hold_piece *pieces, uint32_t count,
                                      const struct level_row *level)
{
    for (uint32_t i = 0; i < count; i++) {
        if (pieces[i].level == level) {
            return &pieces[i];
        }
    }
    return NULL;
}

uint32_t hold_split(const struct sku_row *sku,
                    const struct inventory_hold_create *command, int64_t requested,
                    struct hold_piece pieces[INVENTORY_SPLIT_MAX])
{
    uint32_t count = 0;
    bool backorders = false;
    while (requested > 0) {
        struct level_source source = {.near = command->near,
                                      .preferred = command->preferred,
                                      .requested = requested};
        for (uint32_t i = 0; i < sku->level_count; i++) {
            struct level_row *level = sku->levels[i];
            if (count < INVENTORY_SPLIT_MAX ||
                split_piece(pieces, count, level) != NULL) {
                int64_t room = hold_room_unnamed(level, command, backorders);
                level_source_offer(&source, level, room, room);
            }
        }
        if (source.level == NULL) {
            if (backorders || !command->allow_backorder) {
                break;
            }
            backorders = true;
            continue;
        }
        struct hold_piece *piece = split_piece(pieces, count, source.level);
        int64_t units = source.room < requested ? (int64_t)source.room : requested;
        if (piece == NULL) {
            piece = &pieces[count++];
            *piece = (struct hold_piece){.level = source.level};
        }
        piece->units += units;
        source.level->claim += units;
        requested -= units;
    }
    return count;
}
