/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One line from several locations. Stock is used before any backorder. Each location gives all it has, in the
 * order of the routing. For the fewest parcels, the locations that ship anyway come first, and then the fullest.
 * Below feature level 4, the fullest always do.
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

struct split {
    struct hold_piece pieces[INVENTORY_SPLIT_MAX];
    uint32_t count;
    int64_t granted;
    int64_t in_stock;
};

/* The first `routed` pieces follow the routing, and the others are as large as possible. Leaves no claims. */
static struct split split_plan(const struct sku_row *sku,
                               const struct inventory_hold_create *command,
                               int64_t requested, uint32_t routed, int64_t preorder_ms)
{
    struct split split = {0};
    struct hold_piece *pieces = split.pieces;
    const bool fewest = command->preferred.size > 0;
    uint32_t count = 0;
    bool backorders = false;
    while (requested > 0) {
        struct level_source source = {.by_routing = count < routed && !fewest,
                                      .by_preference = count < routed && fewest,
                                      .near = command->near,
                                      .preferred = command->preferred,
                                      .channel = command->channel,
                                      .preorder_ms = backorders ? preorder_ms : 0,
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
        split.granted += units;
        split.in_stock += backorders ? 0 : units;
    }
    for (; split.count < count; split.count++) {
        pieces[split.count].level->claim -= pieces[split.count].units;
    }
    return split;
}

uint32_t hold_split(const struct inventory *inventory, const struct sku_row *sku,
                    const struct inventory_hold_create *command, int64_t requested,
                    struct hold_piece pieces[INVENTORY_SPLIT_MAX])
{
    const int64_t preorder_ms = command->allow_preorder ? inventory->log_ms : 0;
    struct split best =
        split_plan(sku, command, requested, INVENTORY_SPLIT_MAX, preorder_ms);
    if (best.count == INVENTORY_SPLIT_MAX && best.in_stock < requested &&
        state_level_4(inventory)) {
        /* Small locations must not use up the pieces: route as many as cost no unit. */
        best = split_plan(sku, command, requested, 0, preorder_ms);
        for (uint32_t low = 0, high = INVENTORY_SPLIT_MAX; low < high;) {
            const uint32_t routed = (low + high + 1) / 2;
            const struct split tried =
                split_plan(sku, command, requested, routed, preorder_ms);
            if (tried.granted >= best.granted && tried.in_stock >= best.in_stock) {
                best = tried;
                low = routed;
            } else {
                high = routed - 1;
            }
        }
    }
    memcpy(pieces, best.pieces, best.count * sizeof *pieces);
    return best.count;
}
