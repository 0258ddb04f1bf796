/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a change to the ledger in pieces: one movement for each lot. */
#include "shard/inventory/lot/lot_run.h"

static void piece_add_serial(struct lot_run *run, struct slice serial)
{
    buffer_append_slice(&run->piece_serials, serial);
    encode_u8(&run->piece_serials, 0);
}

void lot_piece_add_untold(struct lot_run *run, int64_t count)
{
    struct slice serials = run->change->trace.serials;
    for (size_t i = 0; serials.size > 0 && i < INVENTORY_SERIALS_MAX && count > 0; i++) {
        struct slice serial = inventory_serial_next(&serials);
        if (!run->told[i]) {
            run->told[i] = true;
            piece_add_serial(run, serial);
            count--;
        }
    }
}

void lot_piece_write(struct lot_run *run)
{
    struct inventory_movement *piece = &run->piece;
    struct sku_row *sku = run->book->sku;
    piece->previous = sku->movement;
    piece->position.sub = run->inventory->apply.movement_sub;
    piece->sequence = sku->movement_sequence + 1;
    piece->trace =
        (struct inventory_trace){run->piece_lot, buffer_slice(&run->piece_serials)};
    level_note(run->inventory, sku, piece);
    count_follow_lot(run->inventory, run->places[0]->level, piece,
                     piece->after[STOCK_BUCKET_ON_HAND] -
                         piece->before[STOCK_BUCKET_ON_HAND]);
    if (run->places[1] != NULL) {
        count_follow_lot(run->inventory, run->places[1]->level, piece,
                         piece->to.after[STOCK_BUCKET_ON_HAND] -
                             piece->to.before[STOCK_BUCKET_ON_HAND]);
    }
    memcpy(piece->before, piece->after, sizeof piece->before);
    memcpy(piece->to.before, piece->to.after, sizeof piece->to.before);
    buffer_clear(&run->piece_serials);
    run->piece_units = 0;
}

static void bucket_approach(int64_t *bucket, int64_t target, int64_t units)
{
    int64_t gap = target - *bucket;
    *bucket += gap > units ? units : gap < -units ? -units : gap;
}

static bool end_on_hand(const struct lot_end *end, const struct lot_place *place)
{
    return end->place == place && end->condition != STOCK_BUCKET_INCOMING;
}

/* Takes one level's buckets as far towards their final values as these units explain. on_hand follows
 * them exactly, even if one lot comes and another goes, so that each lot's movements add up to it. */
static void level_approach(const struct lot_place *place, const struct lot_flow *flow,
                           int64_t units, int64_t buckets[STOCK_BUCKET_COUNT],
                           const int64_t final[STOCK_BUCKET_COUNT])
{
    if (place == NULL) {
        return;
    }
    int sign = end_on_hand(&flow->to, place) - end_on_hand(&flow->from, place);
    buckets[STOCK_BUCKET_ON_HAND] =
        level_clip(buckets[STOCK_BUCKET_ON_HAND] + (wide)sign * units);
    for (enum stock_bucket i = STOCK_BUCKET_DAMAGED; i < STOCK_BUCKET_COUNT; i++) {
        if (i == STOCK_BUCKET_COMMITTED ||
            (flow->from.place == place && flow->from.condition == i) ||
            (flow->to.place == place && flow->to.condition == i)) {
            bucket_approach(&buckets[i], final[i], units);
        }
    }
}

static void level_follow_end(const struct lot_run *run, const struct lot_end *end,
                             int64_t units, int64_t buckets[STOCK_BUCKET_COUNT])
{
    if (end->place == run->places[0] && end->condition != STOCK_BUCKET_ON_HAND) {
        buckets[end->condition] += units;
    }
    buckets[STOCK_BUCKET_ON_HAND] += end_on_hand(end, run->places[0]) ? units : 0;
}

void lot_piece_add(struct lot_run *run, const struct lot_flow *flow, struct slice lot,
                   int64_t units, struct slice serial)
{
    bool had_serials = run->piece_serials.size > 0;
    if (run->piece_units > 0 &&
        (!slice_equal(lot, run->piece_lot) ||
         (run_has_serials(run) &&
          (had_serials != (serial.size > 0) ||
           (had_serials && run->piece_units == INVENTORY_SERIALS_MAX))))) {
        lot_piece_write(run);
    }
    run->piece_lot = lot;
    run->piece_units = level_clip((wide)run->piece_units + units);
    if (serial.size > 0) {
        piece_add_serial(run, serial);
    } else if (!run_has_serials(run) && !run->correcting) {
        lot_piece_add_untold(run, units);
    }
    if (run->change->targets != NULL) {
        level_follow_end(run, &flow->from, -units, run->piece.after);
        level_follow_end(run, &flow->to, units, run->piece.after);
        return;
    }
    const struct inventory_movement *final = run->correcting ? &run->piece : &run->whole;
    level_approach(run->places[0], flow, units, run->piece.after, final->after);
    level_approach(run->places[1], flow, units, run->piece.to.after, final->to.after);
}
