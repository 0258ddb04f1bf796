/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/lot/lot_target.h"

#include "shard/base/mutant.h"
#include "shard/inventory/lot_snapshot.h"

static wide target_least(wide a, wide b)
{
    return a < b ? a : b;
}

static wide target_on_hand(const wide units[LOT_CONDITIONS_END])
{
    return units[STOCK_BUCKET_ON_HAND] + units[STOCK_BUCKET_DAMAGED] +
           units[STOCK_BUCKET_QUALITY_CONTROL];
}

/* A new one has no `lot` yet. */
static struct lot_target *target_get(struct lot_targets *plan, struct table *table,
                                     struct slice name)
{
    const uint64_t hash = state_hash(plan->inventory, name);
    struct table_node *node = table_find(table, hash, name);
    if (node != NULL) {
        return CONTAINER_OF(node, struct lot_target, node);
    }
    struct lot_target *target = arena_zalloc(&plan->arena, sizeof *target);
    target->node.hash = hash;
    target->node.id = arena_slice(&plan->arena, name);
    table_insert(table, &target->node);
    *plan->end = target;
    plan->end = &target->next;
    return target;
}

static struct lot_target *target_of_lot(struct lot_targets *plan, struct slice name,
                                        int64_t expire_ms)
{
    if (plan->lots.count > (size_t)4 * LOTS_PER_LEVEL_MAX) {
        outcome_refuse(plan->refusal, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT);
        return plan->first;
    }
    struct lot_target *target = target_get(plan, &plan->lots, name);
    if (target->lot == NULL || (target->expire_ms == 0 && expire_ms != 0)) {
        const struct lot *known = lot_find(plan->place, name);
        known =
            known != NULL ? known : lot_find_in_stock(plan->inventory, plan->book, name);
        target->lot = target;
        target->expire_ms = known != NULL ? known->expire_ms : expire_ms;
    }
    if (expire_ms != 0 && expire_ms != target->expire_ms) {
        outcome_refuse(plan->refusal, STATUS_INVALID, INVENTORY_FIELD_LOT_EXPIRY);
    }
    return target;
}

static struct lot_target *target_of_entry(struct lot_targets *plan,
                                          const struct lot_snapshot_entry *entry)
{
    if (entry->serial.size == 0 || plan->book->sku->lots != SKU_LOTS_SERIALS) {
        return target_of_lot(plan, entry->lot, entry->expire_ms);
    }
    struct lot_target *target = target_get(plan, &plan->serials, entry->serial);
    const struct lot_serial *row =
        lot_serial_find_any(plan->inventory, plan->book, entry->serial);
    if (target->lot == NULL) {
        target->lot = target_of_lot(
            plan, entry->lot.size == 0 && row != NULL ? row->lot->name : entry->lot,
            entry->expire_ms);
    }
    return target;
}

static void targets_read(struct lot_targets *plan, const struct lots_value *value)
{
    struct lot_snapshot_entry entry;
    int64_t rest[STOCK_BUCKET_COUNT] = {0}, units[LOT_CONDITIONS_END];
    for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
        rest[c] = value->mask & 1u << c ? value->buckets[c] : 0;
    }
    for (struct slice list = value->lots; lot_snapshot_next(&list, &entry);) {
        struct lot_target *target = target_of_entry(plan, &entry);
        int64_t buckets[STOCK_BUCKET_COUNT] = {0};
        memcpy(buckets, entry.buckets, sizeof entry.buckets);
        lot_conditions(buckets, units);
        target->listed = true;
        plan->in_bulk |= target->lot == target && buckets[STOCK_BUCKET_ON_HAND] > 0;
        for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
            target->wanted[c] += units[c];
            rest[c] -= buckets[c];
        }
    }
    lot_conditions(rest, units);
    plan->in_bulk |= rest[STOCK_BUCKET_ON_HAND] > 0;
    for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
        plan->first->wanted[c] += units[c];
    }
    plan->first->wanted[STOCK_BUCKET_ON_HAND] += value->changed;
    for (struct slice list = value->changes; lot_snapshot_next(&list, &entry);) {
        target_of_entry(plan, &entry)->wanted[STOCK_BUCKET_ON_HAND] +=
            entry.buckets[STOCK_BUCKET_ON_HAND];
        plan->first->wanted[STOCK_BUCKET_ON_HAND] -= entry.buckets[STOCK_BUCKET_ON_HAND];
    }
}

/* A serial number is one unit or none, and stays where it is if that is elsewhere. A count that closes
 * cannot be refused, so it keeps that unit without a number. Returns whether it is new. */
static bool target_place_serial(struct lot_targets *plan, struct lot_target *target)
{
    const struct lot_serial *row =
        lot_serial_find(plan->inventory, plan->book, target->node.id);
    wide *sellable = &target->wanted[STOCK_BUCKET_ON_HAND];
    /* A count in bulk ends with the total of one without lots, whatever order the changes came in. */
    if (plan->in_bulk && (*sellable < 0 || !target->listed)) {
        const wide rest = *sellable - (*sellable > 0);
        target->lot->wanted[STOCK_BUCKET_ON_HAND] +=
            MUTANT(serial_changes_once) ? -(rest < 0) : rest;
    }
    *sellable = *sellable > 0;
    const bool wanted =
        target_on_hand(target->wanted) + target->wanted[STOCK_BUCKET_INCOMING] > 0;
    if (row == NULL || !wanted) {
        return wanted;
    }
    if (row->lot->place != plan->place || (row->condition == STOCK_BUCKET_INCOMING &&
                                           !(plan->mask & 1u << STOCK_BUCKET_INCOMING))) {
        outcome_refuse(plan->refusal, STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SERIALS);
        plan->refusal->has_alias = true;
        plan->refusal->alias.identifier = row->node.id;
        for (unsigned c = 1; c < STOCK_BUCKET_INCOMING; c++) {
            target->lot->wanted[c] += target->wanted[c];
        }
        memset(target->wanted, 0, sizeof target->wanted);
    } else {
        target->stored[row->condition] = 1;
        target_get(plan, &plan->lots, row->lot->name)->stored[row->condition]--;
    }
    return false;
}

/* A lot that orders were only assumed to have emptied still has its expiry there. */
static void targets_date_from_orders(struct lot_targets *plan)
{
    for (const struct table_node *node = NULL;
         (node = table_next(&plan->book->places, node)) != NULL;) {
        const struct lot_place *place = CONTAINER_OF(node, const struct lot_place, node);
        for (size_t i = 0; i < place->count; i++) {
            const struct lot *lot = place->lots[i];
            struct table_node *found =
                lot->expire_ms == 0
                    ? NULL
                    : table_find(&plan->lots, state_hash(plan->inventory, lot->name),
                                 lot->name);
            struct lot_target *target =
                found != NULL ? CONTAINER_OF(found, struct lot_target, node) : NULL;
            /* If the name was used twice, the later lot is meant. */
            if (target != NULL && target->undated && lot->expire_ms > target->expire_ms) {
                target->expire_ms = lot->expire_ms;
            }
        }
    }
}

static void target_set_apart(struct lot_target *target, unsigned condition, wide *pool,
                             wide most)
{
    const wide units =
        target_least(target_least(*pool, most), target->wanted[STOCK_BUCKET_ON_HAND]);
    if (units > 0) {
        target->wanted[STOCK_BUCKET_ON_HAND] -= units;
        target->wanted[condition] += units;
        *pool -= units;
    }
}

/* For a bucket that the snapshot does not state. A lot keeps its units there. Those that only gain or lose a
 * name stay there too, so that no snapshot releases them by accident. */
static void targets_keep_apart(struct lot_targets *plan, unsigned condition)
{
    wide named = 0;
    for (struct lot_target *target = plan->first; target != NULL; target = target->next) {
        target->unplaced = target->stored[condition];
        target_set_apart(target, condition, &target->unplaced, INT64_MAX);
    }
    for (struct lot_target *target = plan->first->next; target != NULL;
         target = target->next) {
        wide *pools[] = {&target->lot->unplaced, &plan->first->unplaced};
        for (size_t i = 0; i < 2; i++) {
            target_set_apart(target, condition, pools[i],
                             target_on_hand(target->wanted) -
                                 target_on_hand(target->stored));
        }
    }
    for (const struct lot_target *target = plan->first->next; target != NULL;
         target = target->next) {
        named += target->unplaced;
    }
    for (struct lot_target *target = plan->first; target != NULL; target = target->next) {
        if (target->lot == plan->first) {
            target_set_apart(target, condition, &named,
                             target_on_hand(target->wanted) -
                                 target_on_hand(target->stored));
        }
    }
}

static void target_withdraw(const struct lot_targets *plan, struct lot_target *target)
{
    wide all = target->wanted[STOCK_BUCKET_ON_HAND];
    if (lot_too_old(plan->book, target->lot->expire_ms, plan->inventory->log_ms)) {
        target_set_apart(target, STOCK_BUCKET_DAMAGED, &all, all);
    } else if (lot_block_reason(plan->inventory, plan->book, target->lot->node.id).size >
               0) {
        target_set_apart(target, STOCK_BUCKET_QUALITY_CONTROL, &all, all);
    }
}

/* Units that left a lot in which the count found too few came from other lots. */
static void targets_settle(struct lot_targets *plan)
{
    for (struct lot_target *target = plan->first; target != NULL; target = target->next) {
        const wide below = target_least(target->wanted[STOCK_BUCKET_ON_HAND], 0);
        plan->deficit -= below;
        target->wanted[STOCK_BUCKET_ON_HAND] -= below;
        target_withdraw(plan, target);
        if (!(plan->mask & 1u << STOCK_BUCKET_INCOMING)) {
            target->wanted[STOCK_BUCKET_INCOMING] = target->stored[STOCK_BUCKET_INCOMING];
        }
    }
    for (unsigned c = 1; c < STOCK_BUCKET_INCOMING; c++) {
        for (struct lot_target *target = plan->first; target != NULL;
             target = target->next) {
            const wide units = target_least(plan->deficit, target->wanted[c]);
            target->wanted[c] -= units;
            plan->deficit -= units;
        }
    }
}

static void targets_check_lots(struct lot_targets *plan)
{
    size_t count = 0;
    for (struct lot_target *target = plan->first->next; target != NULL;
         target = target->next) {
        if (target_on_hand(target->wanted) + target->wanted[STOCK_BUCKET_INCOMING] > 0 &&
            target->lot != plan->first) {
            count += !target->lot->has_units;
            target->lot->has_units = true;
        }
    }
    if (count > LOTS_PER_LEVEL_MAX) {
        outcome_refuse(plan->refusal, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT);
    }
}

void lot_targets_plan(struct lot_targets *plan, struct inventory *inventory,
                      const struct stock_target *level, const struct lots_value *value,
                      struct inventory_outcome *refusal)
{
    *plan = (struct lot_targets){.inventory = inventory,
                                 .book = lot_book(inventory, level->sku),
                                 .mask = value->mask,
                                 .end = &plan->first,
                                 .refusal = refusal};
    plan->place = lot_place_find(inventory, plan->book, level->location->node.id);
    arena_init(&plan->arena, NULL, 0, 0);
    table_init(&plan->lots, 0, 0);
    table_init(&plan->serials, 0, 0);
    plan->first = target_get(plan, &plan->lots, slice_of(NULL, 0));
    plan->first->lot = plan->first;
    for (size_t i = 0; plan->place != NULL && i < plan->place->count; i++) {
        const struct lot *lot = plan->place->lots[i];
        struct lot_target *target = target_get(plan, &plan->lots, lot->name);
        target->lot = target;
        target->expire_ms = lot->expire_ms;
        for (unsigned c = 1; c < LOT_CONDITIONS_END; c++) {
            target->stored[c] = lot->units[c];
        }
    }
    targets_read(plan, value);
    bool undated = false;
    size_t serials = plan->book->serials.count;
    for (struct lot_target *target = plan->first; target != NULL; target = target->next) {
        if (target->lot != target) {
            if (target_place_serial(plan, target) && ++serials > LOTS_SERIALS_MAX) {
                outcome_refuse(refusal, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_SERIALS);
            }
        } else if (target->expire_ms == 0 && level->level != NULL &&
                   lot_find_in_stock(inventory, plan->book, target->node.id) == NULL) {
            target->expire_ms =
                lot_former_expiry(inventory, level->level, target->node.id);
            target->undated = target != plan->first && target->expire_ms == 0;
            undated |= target->undated;
        }
    }
    if (undated) {
        targets_date_from_orders(plan);
    }
    for (unsigned c = STOCK_BUCKET_QUALITY_CONTROL; c >= STOCK_BUCKET_DAMAGED; c--) {
        if (!(plan->mask & 1u << c)) {
            targets_keep_apart(plan, c);
        }
    }
    targets_settle(plan);
    targets_check_lots(plan);
}

void lot_targets_close(struct lot_targets *plan)
{
    table_close(&plan->lots);
    table_close(&plan->serials);
    arena_close(&plan->arena);
}
