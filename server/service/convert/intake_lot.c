/* SPDX-License-Identifier: Apache-2.0 */
/* Blocks of lots, and the lots of counts and imported levels. */
#include "server/service/convert/check.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/intake_private.h"
#include "shard/inventory/lot_snapshot.h"

enum status intake_lot_block(const Souk__V1__LotBlock *block,
                             struct inventory_lot_block *out, struct problem *problem)
{
    REJECT_IF(block == NULL, "block", "missing");
    *out = (struct inventory_lot_block){
        .lot = slice_from_string(block->lot),
        .reason =
            slice_from_string(block->reason[0] != '\0' ? block->reason : "blocked")};
    return check_id("sku_id", block->sku_id, &out->sku_id, problem);
}

static enum status intake_snapshot_entry(const Souk__V1__Lot *lot, struct buffer *packed,
                                         struct problem *problem)
{
    struct lot_snapshot_entry entry = {
        .lot = slice_from_string(lot->lot),
        .serial = slice_from_string(lot->serial),
        .buckets = {0, lot->on_hand, lot->damaged, lot->quality_control, lot->incoming}};
    REJECT_IF(lot->sku_id[0] != '\0' || lot->location_id[0] != '\0' ||
                  lot->block_reason[0] != '\0',
              "stock.lots", "leave sku_id, location_id and block_reason empty");
    TRY(intake_expiry("lots.expire_time", lot->expire_time, &entry.expire_ms, problem));
    lot_snapshot_append(packed, entry);
    return STATUS_OK;
}

/* Moves the buffer into the arena. */
static enum status intake_snapshot_end(enum status status, struct buffer *packed,
                                       struct arena *arena, struct slice *out,
                                       struct problem *problem)
{
    *out = arena_slice(arena, buffer_slice(packed));
    const bool whole = out->size == packed->size;
    buffer_close(packed);
    return whole ? status : intake_memory(problem);
}

enum status intake_stock_lots(Souk__V1__Lot *const *lots, size_t count,
                              struct arena *arena, struct slice *out,
                              struct problem *problem)
{
    struct buffer packed = {0};
    enum status status = STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < count; i++) {
        status = intake_snapshot_entry(lots[i], &packed, problem);
    }
    return intake_snapshot_end(status, &packed, arena, out, problem);
}

enum status intake_counted_lots(const Souk__V1__CountedLine *line, struct arena *arena,
                                struct slice *out, struct problem *problem)
{
    struct buffer packed = {0};
    enum status status = STATUS_OK;
    for (size_t i = 0; status == STATUS_OK && i < line->n_lots; i++) {
        Souk__V1__Lot lot = SOUK__V1__LOT__INIT;
        lot.lot = line->lots[i]->lot;
        lot.serial = line->lots[i]->serial;
        lot.expire_time = line->lots[i]->expire_time;
        lot.on_hand = line->lots[i]->counted;
        status = intake_snapshot_entry(&lot, &packed, problem);
    }
    return intake_snapshot_end(status, &packed, arena, out, problem);
}
