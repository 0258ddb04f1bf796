/* SPDX-License-Identifier: Apache-2.0 */
/* A row of an import gives a lot or a serial number to units that are in stock. Units pass between
 * the lot and the unnamed one. From feature level 4 it can also set sellable units apart. */
#include "shard/inventory/incoming.h"
#include "shard/inventory/lot/lot_private.h"

struct label_plan {
    struct lot_book *book;
    struct lot_place *place; /* NULL if the level is empty; the lots may be NULL too */
    struct lot *lot;
    struct lot *unnamed;
    int64_t expire_ms;
    int64_t wanted[LOT_CONDITIONS_END];
    int64_t gains[LOT_CONDITIONS_END]; /* from the unnamed lot; negative: to it */
    int64_t apart[LOT_CONDITIONS_END]; /* sellable units that go there afterwards */
    struct slice serial;               /* empty if there is none to add */
    enum stock_bucket condition;       /* of that */
};

static int64_t plan_has(const struct label_plan *plan, enum stock_bucket condition)
{
    return plan->lot != NULL ? plan->lot->units[condition] : 0;
}

/* The lot may have expired since the file was written: `damaged` of its units then stand for sound ones. */
static void plan_age(struct label_plan *plan, int64_t now_ms, int64_t damaged)
{
    int64_t sound = plan->wanted[STOCK_BUCKET_ON_HAND];
    if (plan->lot != NULL && lot_too_old(plan->book, plan->lot->expire_ms, now_ms) &&
        damaged > 0) {
        plan->wanted[STOCK_BUCKET_ON_HAND] -= damaged < sound ? damaged : sound;
        plan->wanted[STOCK_BUCKET_DAMAGED] += damaged < sound ? damaged : sound;
    }
}

/* Likewise for a block, and `quality_control`. */
static void plan_block(struct label_plan *plan, int64_t blocked)
{
    const int64_t units = lot_least(blocked, plan->wanted[STOCK_BUCKET_ON_HAND]);
    if (plan->lot != NULL && plan->lot->blocked && units > 0) {
        plan->wanted[STOCK_BUCKET_ON_HAND] -= units;
        plan->wanted[STOCK_BUCKET_QUALITY_CONTROL] += units;
    }
}

static bool plan_serial(const struct inventory *inventory, struct label_plan *plan,
                        struct slice serial, struct inventory_outcome *out)
{
    const struct lot_serial *row = lot_serial_find(inventory, plan->book, serial);
    plan_age(plan, inventory->log_ms,
             row != NULL ? row->condition == STOCK_BUCKET_DAMAGED
                         : lot_anonymous(plan->lot, STOCK_BUCKET_DAMAGED));
    plan_block(plan, row != NULL
                         ? row->condition == STOCK_BUCKET_QUALITY_CONTROL
                         : lot_anonymous(plan->lot, STOCK_BUCKET_QUALITY_CONTROL));
    plan->condition = STOCK_BUCKET_ON_HAND;
    while (plan->wanted[plan->condition] == 0) {
        plan->condition++;
    }
    if (state_level_4(inventory) && plan->condition != STOCK_BUCKET_INCOMING &&
        (row != NULL ? row->condition == STOCK_BUCKET_ON_HAND
                     : lot_anonymous(plan->lot, plan->condition) == 0 &&
                           lot_anonymous(plan->unnamed, plan->condition) == 0)) {
        plan->apart[plan->condition] = 1;
        plan->condition = STOCK_BUCKET_ON_HAND;
    }
    if (row != NULL) {
        return (row->lot == plan->lot && row->condition == plan->condition) ||
               lot_refuse(out, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SERIALS);
    }
    if (plan->book->serials.count >= LOTS_SERIALS_MAX) {
        return lot_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_SERIALS);
    }
    plan->serial = serial;
    plan->gains[plan->condition] = lot_anonymous(plan->lot, plan->condition) == 0;
    return !lot_serial_pinned(inventory, plan->book, serial) ||
           lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_SERIALS);
}

static void plan_lot(const struct inventory *inventory, struct label_plan *plan)
{
    plan_age(plan, inventory->log_ms,
             plan_has(plan, STOCK_BUCKET_DAMAGED) - plan->wanted[STOCK_BUCKET_DAMAGED]);
    plan_block(plan, plan_has(plan, STOCK_BUCKET_QUALITY_CONTROL) -
                         plan->wanted[STOCK_BUCKET_QUALITY_CONTROL]);
    for (enum stock_bucket i = 1; i <= STOCK_BUCKET_INCOMING; i++) {
        plan->gains[i] = plan->wanted[i] - plan_has(plan, i);
    }
    /* The lot's own sellable units go first, and unnamed ones only if too few are set apart already. */
    for (enum stock_bucket i = STOCK_BUCKET_DAMAGED;
         state_level_4(inventory) && i < STOCK_BUCKET_INCOMING; i++) {
        const int64_t own = lot_least(plan->gains[i], -plan->gains[STOCK_BUCKET_ON_HAND]);
        const int64_t lacking =
            plan->gains[i] - lot_least(plan->gains[i], lot_anonymous(plan->unnamed, i));
        plan->apart[i] = own > lacking ? own : lacking;
        plan->gains[i] -= plan->apart[i];
        plan->gains[STOCK_BUCKET_ON_HAND] += plan->apart[i];
    }
}

static bool plan_fits(const struct inventory *inventory, const struct label_plan *plan,
                      struct inventory_outcome *out)
{
    for (enum stock_bucket i = 1; i <= STOCK_BUCKET_INCOMING; i++) {
        if (plan->gains[i] > lot_anonymous(plan->unnamed, i)) {
            return lot_refuse(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_LOT_LABEL);
        }
        if (-plan->gains[i] > lot_anonymous(plan->lot, i)) {
            return lot_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_LABEL);
        }
        if (plan->gains[i] < 0 && lot_pinned(inventory, plan->lot) > 0) {
            return lot_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_LOT);
        }
    }
    return true;
}

/* False: there was nothing to do. */
static bool plan_apply(struct inventory *inventory, const struct label_plan *plan,
                       struct slice name)
{
    static const int64_t none[LOT_CONDITIONS_END];
    if (plan->serial.size == 0 && memcmp(plan->gains, none, sizeof none) == 0) {
        return false;
    }
    struct lot *lot = plan->lot != NULL
                          ? plan->lot
                          : lot_add(inventory, plan->place, name, plan->expire_ms);
    struct lot *unnamed = plan->unnamed != NULL
                              ? plan->unnamed
                              : lot_add(inventory, plan->place, slice_of(NULL, 0), 0);
    for (enum stock_bucket i = 1; i <= STOCK_BUCKET_INCOMING; i++) {
        lot->units[i] += plan->gains[i];
        unnamed->units[i] -= plan->gains[i];
    }
    if (plan->serial.size > 0) {
        lot_serial_store(inventory,
                         lot_serial_put(inventory, lot, plan->condition, plan->serial));
    }
    lot_place_changed(inventory, plan->place);
    return true;
}

void lots_label(struct inventory *inventory, const struct inventory_lot_label *command,
                struct arena *arena, struct inventory_outcome *out)
{
    struct slice serials = command->trace.serials;
    const struct slice name = command->trace.lot;
    struct stock_target target;
    (void)arena;
    if (!stock_find(inventory, command->sku_id, command->location_id, &target, out)) {
        return;
    }
    if (target.sku->lots < (serials.size > 0 ? SKU_LOTS_SERIALS : SKU_LOTS_LOTS)) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING);
        return;
    }
    struct label_plan plan = {.book = lot_book(inventory, target.sku)};
    const struct lot *known = lot_find_in_stock(inventory, plan.book, name);
    plan.place = lot_place_find(inventory, plan.book, command->location_id);
    plan.lot = lot_find(plan.place, name);
    plan.unnamed = lot_find(plan.place, slice_of(NULL, 0));
    plan.expire_ms = known != NULL ? known->expire_ms : command->expire_ms;
    lot_conditions(
        (const int64_t[STOCK_BUCKET_COUNT]){0, command->on_hand, command->damaged,
                                            command->quality_control, command->incoming},
        plan.wanted);
    if (serials.size == 0) {
        plan_lot(inventory, &plan);
    } else if (!plan_serial(inventory, &plan, inventory_serial_next(&serials), out)) {
        return;
    }
    if (!lot_check_arrival(inventory, plan.book, command->location_id, name,
                           command->expire_ms, out) ||
        !plan_fits(inventory, &plan, out)) {
        return;
    }
    const struct level_change change = {
        .reason = STOCK_REASON_IMPORT, .trace = command->trace, .always = true};
    if (plan_apply(inventory, &plan, name)) {
        incoming_relist(inventory, target.level);
        level_write(inventory, target.level, target.level->buckets, &change);
    }
    for (enum stock_bucket i = STOCK_BUCKET_DAMAGED; i < STOCK_BUCKET_INCOMING; i++) {
        if (plan.apart[i] > 0) {
            lot_set_apart(inventory, target.level, i, plan.apart[i], &change);
        }
    }
    lots_expire_sku(inventory, target.sku);
}
