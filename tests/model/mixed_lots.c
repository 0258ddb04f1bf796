/* SPDX-License-Identifier: Apache-2.0 */
/* In runs with lots, B is kept by lot and C by serial number. Lots x and y expire during the run. */
#include "shard/inventory/lot.h"
#include "tests/model/mixed_model.h"
#include "tests/model/transfer_model.h"

enum {
    SERIAL_SKU = 2,
    FIRST_LEVEL = MIXED_LOCATIONS, /* A has no lots */
};

static const char *const lot_names[MIXED_LOTS] = {"x", "y", ""};

/* Between two waits, so that none expires while a request is under way. */
static int64_t lot_expire_ms(int lot)
{
    return lot_names[lot][0] == '\0'
               ? INT64_MAX
               : WORLD_START_MS + MIXED_TTL_MS + (1 + 2 * lot) * MIXED_WAIT_MS;
}

static bool lot_has_expired(const struct mixed *mixed, int lot)
{
    return lot_expire_ms(lot) <= mixed->shop->shards.now_ms;
}

static int64_t lot_sound(const struct mixed_level *level, int lot)
{
    const int64_t *buckets = level->lots[lot];
    return buckets[STOCK_BUCKET_ON_HAND] - buckets[STOCK_BUCKET_DAMAGED] -
           buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

static int64_t lot_total(const struct mixed_view *view, int sku, int lot)
{
    int64_t units = 0;
    for (int i = 0; i < MIXED_LOCATIONS; i++) {
        const int64_t *buckets = view->levels[sku * MIXED_LOCATIONS + i].lots[lot];
        units += buckets[STOCK_BUCKET_ON_HAND] + buckets[STOCK_BUCKET_INCOMING];
    }
    return units;
}

void mixed_keep_lots(struct mixed *mixed)
{
    mixed->lots = true;
    for (int sku = 1; sku < MIXED_SKUS; sku++) {
        struct inventory_command command = world_sku_command(mixed->shop->skus[sku]);
        command.sku_upsert.sku.lots =
            sku == SERIAL_SKU ? SKU_LOTS_SERIALS : SKU_LOTS_LOTS;
        command.sku_upsert.update_mask = SKU_FIELD_LOTS;
        EXPECT_OK(shop_ask(mixed->shop, command));
    }
}

/* A serial number is one character. */
static void name_receipt(struct mixed *mixed, struct inventory_stock_adjust *adjust)
{
    int lot = mixed_pick(mixed, MIXED_LOTS - 1);
    adjust->trace.lot = S(lot_names[lot]);
    adjust->expire_ms = lot_expire_ms(lot);
    if (mixed_sku_of(adjust->sku_id) == SERIAL_SKU &&
        mixed->serial_count + adjust->delta <= MIXED_SERIALS) {
        size_t size = 2 * (size_t)adjust->delta;
        char *serials = arena_zalloc(&mixed->shop->shards.arena, size);
        for (size_t i = 0; i < size; i += 2) {
            serials[i] = (char)('0' + mixed->serial_count++);
        }
        adjust->trace.serials = slice_of(serials, size);
    }
}

void mixed_name_lots(struct mixed *mixed, struct mixed_request *request)
{
    struct inventory_command *command = &request->command;
    struct inventory_stock_adjust *adjust = &command->stock_adjust;
    if (!mixed->lots) {
        return;
    }
    if (command->kind == INVENTORY_STOCK_ADJUST && mixed_sku_of(adjust->sku_id) > 0 &&
        adjust->bucket == STOCK_BUCKET_ON_HAND && adjust->delta > 0) {
        name_receipt(mixed, adjust);
    } else if (command->kind == INVENTORY_STOCK_MOVE && mixed_one_in(mixed, 3)) {
        /* A move cannot give an expiry, so it names a lot that is in stock. */
        int lot = mixed_pick(mixed, MIXED_LOTS - 1);
        if (request == mixed->requests &&
            lot_total(&mixed->before, mixed_sku_of(command->stock_move.sku_id), lot) >
                0) {
            command->stock_move.trace.lot = S(lot_names[lot]);
        }
    }
}

void mixed_look_lots(struct mixed *mixed, int level)
{
    struct inventory_lot rows[MIXED_SERIALS + 1];
    struct mixed_level *out = &mixed->after.levels[level];
    int sku = level / MIXED_LOCATIONS;
    const struct world *world = mixed_world(mixed, sku);
    struct lot_query query = {.sku_id = S(mixed->shop->skus[sku]),
                              .location_id = mixed_location_id(level % MIXED_LOCATIONS),
                              .page_size = MIXED_SERIALS + 1};
    query.cursor.sku_hash = key_hash(query.sku_id, world->options.hash_seed);
    for (int pass = 0; mixed->lots && pass < sku; pass++) {
        struct lot_page page = {.rows = rows};
        query.serials = pass == 1;
        EXPECT_OK(inventory_lots_list(world->inventory, &query, &page));
        for (uint32_t i = 0; i < page.count; i++) {
            int lot = rows[i].lot.size > 0 ? rows[i].lot.data[0] - 'x' : MIXED_LOTS - 1;
            RULE((rows[i].expire_ms != 0 ? rows[i].expire_ms : INT64_MAX) ==
                     lot_expire_ms(lot),
                 "units keep their lot's expiry");
            if (query.serials) {
                out->serials |= UINT64_C(1) << (rows[i].serial.data[0] - '0');
            } else {
                memcpy(out->lots[lot], rows[i].buckets, sizeof out->lots[lot]);
            }
        }
    }
}

/* The manual does not say how many units of an expired lot were sellable for a moment, so this takes
 * any rise of `damaged` where such a lot is. */
void mixed_record_expiry(struct mixed *mixed)
{
    for (int level = FIRST_LEVEL; mixed->lots && level < MIXED_LEVELS; level++) {
        const struct mixed_level *is = &mixed->after.levels[level];
        int64_t more = is->buckets[STOCK_BUCKET_DAMAGED] -
                       timeline_balance(&mixed->timelines[level][STOCK_BUCKET_DAMAGED]);
        bool expired = false;
        for (int lot = 0; lot < MIXED_LOTS; lot++) {
            expired = expired || (lot_has_expired(mixed, lot) &&
                                  is->lots[lot][STOCK_BUCKET_DAMAGED] > 0);
        }
        if (expired && more > 0 && is->buckets[STOCK_BUCKET_DAMAGED] > 0) {
            SEEN(lot_expired, true);
            mixed_record_change(mixed, level, STOCK_BUCKET_DAMAGED, more, 0);
        }
    }
}

/* --- Rules --------------------------------------------------------------------------------- */

/* It may be one that a value includes, and then undoes what that value guessed about lots. */
static bool corrects_guess(const struct inventory_command *command)
{
    if (mixed_action(command) != 0) {
        return command->order.occurred_ms != 0 || mixed_action(command) == ORDER_CLOSE;
    }
    return command->kind == INVENTORY_STOCK_MOVE && command->stock_move.occurred_ms != 0;
}

static void check_level(struct mixed *mixed, int level)
{
    const struct mixed_level *was = &mixed->before.levels[level];
    const struct mixed_level *is = &mixed->after.levels[level];
    const struct mixed_request *request = &mixed->requests[0];
    bool ships = !mixed_overlaps(mixed) && mixed_action(&request->command) == ORDER_SHIP;
    bool passed = false;
    for (int bucket = 1; bucket <= STOCK_BUCKET_INCOMING; bucket++) {
        int64_t sum = 0;
        for (int lot = 0; lot < MIXED_LOTS; lot++) {
            sum += is->lots[lot][bucket];
        }
        /* More can be set aside than is on hand, but no lot has such units. */
        bool capped = mixed_sound(is) < 0 && (bucket == STOCK_BUCKET_DAMAGED ||
                                              bucket == STOCK_BUCKET_QUALITY_CONTROL);
        RULE(sum == is->buckets[bucket] || (capped && sum < is->buckets[bucket]),
             "a level's lots add up to its buckets");
    }
    for (int lot = 0; lot < MIXED_LOTS; lot++) {
        bool taken = ships && lot_sound(is, lot) < lot_sound(was, lot);
        RULE(lot_sound(is, lot) >= 0 &&
                 (lot_sound(is, lot) == 0 || !lot_has_expired(mixed, lot)),
             "an expired lot has no sellable units");
        RULE(!taken || !passed, "first expired, first out");
        SEEN(lot_shipped, taken && lot < MIXED_LOTS - 1);
        passed = passed || lot_sound(is, lot) > 0;
    }
}

/* Only a request that names a lot makes more of it, or a return of what the order has shipped. */
static void check_totals(struct mixed *mixed, int sku, int lot)
{
    const struct mixed_request *request = &mixed->requests[0];
    int64_t more =
        lot_total(&mixed->after, sku, lot) - lot_total(&mixed->before, sku, lot);
    enum inventory_command_kind kind = request->command.kind;
    if (mixed_overlaps(mixed)) {
        for (int i = 0; i < 2; i++) {
            if (mixed_action(&mixed->requests[i].command) != 0) {
                mixed->after.holds[mixed->requests[i].slot].lots_unknown = true;
            }
        }
    } else if (mixed_action(&request->command) != 0) {
        struct mixed_hold *hold = &mixed->after.holds[request->slot];
        hold->lots_shipped[sku][lot] -= more;
        hold->lots_unknown = hold->lots_unknown || corrects_guess(&request->command);
        RULE(hold->lots_shipped[sku][lot] >= 0 || hold->lots_unknown,
             "an order returns only the lots that it has shipped");
        SEEN(lot_returned, more > 0);
    } else if (kind == INVENTORY_STOCK_MOVE) {
        const struct inventory_stock_move *move = &request->command.stock_move;
        int64_t absorbed = 0; /* by a deficit at the target */
        for (int i = 0; i < MIXED_LOTS; i++) {
            absorbed +=
                lot_total(&mixed->before, sku, i) - lot_total(&mixed->after, sku, i);
        }
        RULE((more <= 0 && -more <= absorbed) || move->occurred_ms != 0 ||
                 move->bucket == STOCK_BUCKET_INCOMING,
             "moved units keep their lot");
    } else {
        RULE(more <= 0 || kind == INVENTORY_STOCK_ADJUST,
             "units that arrive without a lot are in the unnamed one");
    }
}

static void check_serials(struct mixed *mixed)
{
    uint64_t was = 0, is = 0, owned = 0;
    for (int level = SERIAL_SKU * MIXED_LOCATIONS; level < MIXED_LEVELS; level++) {
        RULE((is & mixed->after.levels[level].serials) == 0,
             "a serial number is in one place");
        was |= mixed->before.levels[level].serials;
        is |= mixed->after.levels[level].serials;
    }
    for (int i = 0; i < 2; i++) {
        const struct mixed_request *request = &mixed->requests[i];
        if (mixed_action(&request->command) != 0) {
            owned |= mixed->before.holds[request->slot].serials;
        }
        owned |= corrects_guess(&request->command) ? mixed->serials_guessed : 0;
    }
    /* Of two requests, one may ship what the other has just returned. */
    for (int i = 0; i < 2; i++) {
        const struct mixed_request *request = &mixed->requests[i];
        if (mixed_action(&request->command) != 0) {
            uint64_t *shipped = &mixed->after.holds[request->slot].serials;
            SEEN(serial_shipped, (was & ~is) != 0);
            SEEN(serial_returned, (*shipped & is & ~was) != 0);
            *shipped = (owned | was) & ~is;
        }
    }
    RULE((is & ~was & mixed->serials_seen & ~owned) == 0,
         "a serial number returns only from the order that shipped it");
    mixed->serials_seen |= is;
    if (mixed_overlaps(mixed) || mixed_action(&mixed->requests[0].command) == 0 ||
        corrects_guess(&mixed->requests[0].command)) {
        mixed->serials_guessed |= was & ~is;
    }
}

void mixed_check_lots(struct mixed *mixed)
{
    for (int level = FIRST_LEVEL; mixed->lots && level < MIXED_LEVELS; level++) {
        check_level(mixed, level);
        (void)transfer_look(mixed->shop, mixed_level_name(level));
    }
    for (int sku = 1; mixed->lots && sku < MIXED_SKUS; sku++) {
        for (int lot = 0; lot < MIXED_LOTS - 1; lot++) {
            check_totals(mixed, sku, lot);
        }
    }
    check_serials(mixed);
}
