/* SPDX-License-Identifier: Apache-2.0 */
/* A recorded line without a location was put at one. What is missing there moves to others, as far as they can be asked. */
#include "server/service/hold/recording.h"
#include "shard/inventory/kit.h"

enum {
    RECORD_MOVES_MAX = 64,
};

static void record_moved(struct hold_run *run)
{
    struct recording *recording = run->user;
    if (run->status == STATUS_OK && run->outcome.inventory.status == STATUS_OK) {
        recording->recorded = run->outcome.inventory.hold;
        recording->stamp = run->call.stamp;
    } else {
        recording->short_line++;
    }
    record_fill_short(recording);
}

static void record_got_stock(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    const struct inventory_hold_line *line =
        &recording->recorded.lines[recording->short_line];
    const struct inventory_availability *stock =
        scatter->parts[0]->answer.inventory.availabilities;
    if (scatter->parts[0]->status != STATUS_OK || stock->best_available <= 0) {
        recording->short_line++;
        record_fill_short(recording);
        return;
    }
    const struct inventory_order_item item = {
        .action = ORDER_MOVE,
        .sku_id = line->sku_id,
        .location_id = line->location_id,
        .quantity = line->backordered < stock->best_available ? line->backordered
                                                              : stock->best_available};
    const struct inventory_order move = {
        .hold_id = recording->id,
        .items = arena_copy(scatter->arena, &item, sizeof item),
        .item_count = 1,
        .lines_max = INVENTORY_HOLD_LINES_MAX,
        .prepare_ms = recording->edge.service->settings->hold_prepare_ms};
    record_propose(
        recording,
        (struct inventory_command){.kind = INVENTORY_ORDER_CHANGE, .order = move},
        record_moved);
}

static bool record_may_move(const struct order_statement *statement,
                            const struct inventory_hold_line *line)
{
    bool may = line->backordered > 0 && line->kit_role != KIT_ROLE_KIT;
    bool stated = false;
    for (uint32_t i = 0; may && i < statement->line_count; i++) {
        may = !slice_equal(statement->lines[i].sku_id, line->sku_id) ||
              !slice_equal(statement->lines[i].location_id, line->location_id);
        stated = stated || slice_equal(statement->lines[i].sku_id, line->sku_id);
    }
    return may && stated;
}

void record_fill_short(struct recording *recording)
{
    const struct inventory_hold *order = &recording->recorded;
    while (recording->short_line < order->line_count &&
           !record_may_move(&recording->complete, &order->lines[recording->short_line])) {
        recording->short_line++;
    }
    if (recording->short_line == order->line_count || !recording->stated.sells ||
        order_version_of(order, recording->stated.reporter).version !=
            recording->stated.version ||
        recording->run.pending_count > 0 || ++recording->moves > RECORD_MOVES_MAX) {
        record_reply(recording, order, recording->ignored, &recording->stamp);
        return;
    }
    const struct slice *sku_id = &order->lines[recording->short_line].sku_id;
    scatter_add(
        &recording->scatter,
        to_key(SHARD_MAP_SKU, hash64(*sku_id, recording->edge.service->map->hash_seed)))
        ->query = INVENTORY_READ(AVAILABILITY, .brief = true, .sku_ids = sku_id,
                                 .sku_count = 1, .demand.channel = order->channel);
    scatter_run(&recording->scatter, record_got_stock);
}
