/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a level together with the lots of a snapshot. The ledger gets each difference under its lot. */
#include "shard/inventory/incoming.h"
#include "shard/inventory/lot/lot_run.h"
#include "shard/inventory/lot/lot_target.h"

struct replacement {
    struct lot_run *run;
    struct level_change
        named;            /* the run's change: the lot that units from outside join */
    struct lot_flow flow; /* of the present movement */
    struct lot_place *missing;
    struct lot_place *found; /* NULL unless it is a count */
};

/* Condition 0 is outside the level. Units that take another way begin a new movement. */
static struct lot_flow *replace_flow(struct replacement *replacement,
                                     enum stock_bucket from, enum stock_bucket to,
                                     int64_t units)
{
    struct lot_run *run = replacement->run;
    const struct lot_flow flow = {{from != 0 ? run->places[0] : NULL, from, 0},
                                  {to != 0                         ? run->places[0]
                                   : from != STOCK_BUCKET_INCOMING ? replacement->missing
                                                                   : NULL,
                                   to != 0 ? to : from, 0},
                                  units};
    if (run->piece_units > 0 && (from != replacement->flow.from.condition ||
                                 flow.to.condition != replacement->flow.to.condition)) {
        lot_piece_write(run);
    }
    replacement->flow = flow;
    return &replacement->flow;
}

static void replace_add(struct replacement *replacement, const struct lot_target *target,
                        enum stock_bucket condition, int64_t units)
{
    const struct slice name = target->lot->node.id;
    replacement->named.trace.lot = name;
    replacement->named.expire_ms = target->lot->expire_ms;
    lot_flow_move(replacement->run, replace_flow(replacement, 0, condition, units), NULL,
                  units, target->lot != target ? target->node.id : slice_of(NULL, 0),
                  true);
    if (replacement->found != NULL && target->lot == target) {
        (void)lot_credit(replacement->run->inventory, replacement->found,
                         &(struct lot){.name = name, .expire_ms = target->expire_ms},
                         units);
    }
}

/* Returns 0 unless the target is a serial number that is to be in stock. */
static enum stock_bucket replace_condition(const struct lot_target *target)
{
    for (enum stock_bucket c = 1; target->lot != target && c <= STOCK_BUCKET_INCOMING;
         c++) {
        if (target->wanted[c] > 0) {
            return c;
        }
    }
    return 0;
}

static void replace_serial(struct replacement *replacement,
                           const struct lot_target *target)
{
    struct lot_run *run = replacement->run;
    const enum stock_bucket wanted = replace_condition(target);
    const struct lot_serial *row =
        lot_serial_find(run->inventory, run->book, target->node.id);
    const bool stays = row != NULL && slice_equal(row->lot->name, target->lot->node.id);
    if (row != NULL && (!stays || row->condition != wanted)) {
        lot_flow_move(run,
                      replace_flow(replacement, row->condition, stays ? wanted : 0, 1),
                      row->lot, 1, target->node.id, false);
    }
    if (!stays) {
        replace_add(replacement, target, wanted, 1);
    }
}

/* Takes the listed serial numbers out of their lots (sign -1) while the other units change, or puts them back. */
static void replace_spare_serials(const struct lot_targets *plan, int sign)
{
    for (const struct lot_target *target = plan->first; target != NULL;
         target = target->next) {
        if (replace_condition(target) != 0) {
            struct lot_serial *row =
                lot_serial_find(plan->inventory, plan->book, target->node.id);
            (sign < 0 ? heap_remove : heap_push)(&row->lot->serials[row->condition],
                                                 &row->in_lot);
            row->lot->units[row->condition] += sign;
        }
    }
}

static int64_t replace_surplus(const struct lot *lot, const struct lot_target *target,
                               enum stock_bucket condition)
{
    return (lot != NULL ? lot->units[condition] : 0) - (int64_t)target->wanted[condition];
}

static void replace_take(struct replacement *replacement, struct lot *lot,
                         enum stock_bucket from, enum stock_bucket to, int64_t units)
{
    if (units > 0) {
        lot_flow_take_lot(replacement->run, replace_flow(replacement, from, to, units),
                          lot, units, false);
    }
}

static void replace_lot(struct replacement *replacement, const struct lot_target *target,
                        bool raises)
{
    struct lot *lot = lot_find(replacement->run->places[0], target->node.id);
    for (enum stock_bucket c = 1; c <= STOCK_BUCKET_INCOMING; c++) {
        for (enum stock_bucket from = 1; raises && from <= STOCK_BUCKET_INCOMING;
             from++) {
            replace_take(replacement, lot, from, c,
                         lot_least(replace_surplus(lot, target, from),
                                   -replace_surplus(lot, target, c)));
        }
        const int64_t surplus = replace_surplus(lot, target, c);
        if (!raises) {
            replace_take(replacement, lot, c, 0, surplus);
        } else if (surplus < 0) {
            replace_add(replacement, target, c, -surplus);
        }
    }
}

/* A level may have had more units set apart than on hand. Those belong to no lot, and go first. */
static void replace_trim(struct lot_run *run)
{
    int64_t units[LOT_CONDITIONS_END];
    if (level_sound(run->piece.after) < 0) {
        lot_conditions(run->piece.after, units);
        run->piece.after[STOCK_BUCKET_DAMAGED] = units[STOCK_BUCKET_DAMAGED];
        run->piece.after[STOCK_BUCKET_QUALITY_CONTROL] =
            units[STOCK_BUCKET_QUALITY_CONTROL];
        lot_piece_write(run);
    }
}

void lot_replace(struct lot_run *run)
{
    const struct level_change *change = run->change;
    const struct lot_targets *plan = change->targets;
    const struct level_row *level = run->places[0]->level;
    struct replacement replacement = {
        .run = run,
        .named.targets = plan,
        .missing = lot_tagged_get(run->inventory, LOT_MISSING_TAG, level),
        .found = change->reason == STOCK_REASON_COUNT
                     ? lot_tagged_get(run->inventory, LOT_FOUND_TAG, level)
                     : NULL};
    run->change = &replacement.named;
    replace_trim(run);
    for (const struct lot_target *target = plan->first; target != NULL;
         target = target->next) {
        if (replace_condition(target) != 0) {
            replace_serial(&replacement, target);
        }
    }
    replace_spare_serials(plan, -1);
    /* Increases go first, so that watchers never see the level sold out in between. */
    for (int pass = 0; pass < 2; pass++) {
        for (const struct lot_target *target = plan->first; target != NULL;
             target = target->next) {
            if (target->lot == target) {
                replace_lot(&replacement, target, pass == 0);
            }
        }
    }
    replace_spare_serials(plan, 1);
    memcpy(run->piece.after, run->whole.after, sizeof run->whole.after);
    run->change = change;
    run->guessed = replacement.missing;
    if (replacement.found != NULL) {
        lot_place_changed(run->inventory, replacement.found);
    }
}

/* Puts the plan's sums into `buckets`. Returns false if they, with the units that they replace, pass an int64. */
static bool replace_totals(const struct lot_targets *plan, const struct level_row *level,
                           int64_t buckets[STOCK_BUCKET_COUNT])
{
    wide sums[LOT_CONDITIONS_END] = {0};
    wide all = level != NULL ? (wide)level->buckets[STOCK_BUCKET_ON_HAND] +
                                   level->buckets[STOCK_BUCKET_INCOMING]
                             : 0;
    for (const struct lot_target *target = plan->first; target != NULL;
         target = target->next) {
        for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
            sums[c] += target->wanted[c];
            all += target->wanted[c];
        }
    }
    sums[STOCK_BUCKET_ON_HAND] +=
        sums[STOCK_BUCKET_DAMAGED] + sums[STOCK_BUCKET_QUALITY_CONTROL];
    for (unsigned c = 1; all <= INT64_MAX && c < LOT_CONDITIONS_END; c++) {
        buckets[c] = (int64_t)sums[c];
    }
    return all <= INT64_MAX;
}

bool lots_check_value(struct inventory *inventory, const struct stock_target *target,
                      const struct lots_value *value, struct inventory_outcome *out)
{
    struct lot_targets plan;
    int64_t buckets[STOCK_BUCKET_COUNT];
    if (target->sku->lots == SKU_LOTS_NONE) {
        return lot_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING);
    }
    lot_targets_plan(&plan, inventory, target, value, out);
    if (!replace_totals(&plan, target->level, buckets)) {
        outcome_refuse(out, STATUS_QUANTITY_OVERFLOW, INVENTORY_FIELD_QUANTITY);
    }
    lot_targets_close(&plan);
    return out->status == STATUS_OK;
}

static bool replace_differs(const struct lot_targets *plan)
{
    for (const struct lot_target *target = plan->first; target != NULL;
         target = target->next) {
        const struct lot_serial *row =
            replace_condition(target) != 0
                ? lot_serial_find(plan->inventory, plan->book, target->node.id)
                : NULL;
        if (memcmp(target->stored, target->wanted, sizeof target->stored) != 0 ||
            (row != NULL && !slice_equal(row->lot->name, target->lot->node.id))) {
            return true;
        }
    }
    return false;
}

void lots_write_value(struct inventory *inventory, const struct stock_target *target,
                      const struct lots_value *value, int64_t buckets[STOCK_BUCKET_COUNT],
                      struct level_change change)
{
    struct inventory_outcome conflict = {.status = STATUS_OK};
    struct level_row *level = target->level;
    struct lot_targets plan;
    lot_targets_plan(&plan, inventory, target, value, &conflict);
    if (replace_totals(&plan, level, buckets)) {
        (void)level_settle(inventory, level, STOCK_BUCKET_ON_HAND,
                           buckets[STOCK_BUCKET_ON_HAND] - plan.deficit);
        for (enum stock_bucket c = STOCK_BUCKET_DAMAGED; c < STOCK_BUCKET_INCOMING; c++) {
            if (buckets[c] != level->buckets[c]) {
                (void)level_date_value(inventory, level, c, 0, &buckets[c]);
                change.values |= 1u << c;
            }
        }
        change.targets = &plan;
        change.always |= replace_differs(&plan);
        lot_tagged_drop(inventory, LOT_GUESSED_TAG, level);
        lot_tagged_drop(inventory, LOT_DISCARDED_TAG, level);
        lot_tagged_drop(inventory, LOT_EARLIER_TAG, level);
        lot_tagged_drop(inventory, LOT_RESTORED_TAG, level);
    }
    level_write(inventory, level, buckets, &change);
    lot_targets_close(&plan);
    if (value->mask & 1u << STOCK_BUCKET_INCOMING) {
        incoming_relist(inventory, level);
    }
}
