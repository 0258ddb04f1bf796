/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of lots and serial numbers. */
#include "shard/inventory/invariants.h"
#include "shard/inventory/lot/lot_private.h"

/* Adds the lot's serial numbers to `serials`. */
static const char *lot_violation(const struct inventory *inventory, const struct lot *lot,
                                 uint64_t *serials)
{
    for (enum stock_bucket condition = STOCK_BUCKET_ON_HAND;
         condition <= STOCK_BUCKET_INCOMING; condition++) {
        /* A lot never owes units, because a deficit belongs to the level. */
        REQUIRE(lot->units[condition] >= 0)
        /* Each serial number names one unit, so a lot has at least as many units as numbers. */
        REQUIRE(lot_anonymous(lot, condition) >= 0)
        *serials += (uint64_t)(lot->units[condition] - lot_anonymous(lot, condition));
    }
    /* Claims end with their command, or they would keep incoming units from the next delivery. */
    REQUIRE(lot->claimed_blanks == 0 && lot->claimed_serials == 0)
    if (lot->place->level == NULL) {
        return NULL;
    }
    /* A block applies at every location, or a recalled lot would stay on sale at one of them. */
    REQUIRE(lot->blocked ==
            (lot_block_find(inventory, lot->place->book, lot->name) != NULL))
    /* Sellable units that expire or are blocked are scheduled, because nothing else withdraws them. */
    REQUIRE((lot->due.place != 0) == ((lot->blocked || lot->expire_ms != 0) &&
                                      lot->units[STOCK_BUCKET_ON_HAND] > 0))
    return NULL;
}

static const char *lot_place_violation(const struct inventory *inventory,
                                       const struct lot_place *place, uint64_t *serials)
{
    const char *broken = NULL;
    for (size_t i = 0; broken == NULL && i < place->count; i++) {
        const struct lot *lot = place->lots[i];
        /* Lots are sorted by expiry, because shipments take the first one. */
        REQUIRE(i == 0 || lot_compare(place->lots[i - 1], lot->expire_ms, lot->name) < 0)
        broken = lot_violation(inventory, lot, serials);
    }
    return broken;
}

static const char *level_lots_violation(const struct inventory *inventory,
                                        const struct level_row *level)
{
    const struct lot_place *place = lot_level_place(inventory, level);
    int64_t of_level[LOT_CONDITIONS_END];
    lot_conditions(level->buckets, of_level);
    for (unsigned condition = STOCK_BUCKET_ON_HAND; condition < LOT_CONDITIONS_END;
         condition++) {
        wide of_lots = 0;
        for (size_t i = 0; place != NULL && i < place->count; i++) {
            of_lots += place->lots[i]->units[condition];
        }
        /* Every unit of a level is in exactly one lot. A shard that stored other sums would fail to load. */
        REQUIRE(of_lots == of_level[condition])
    }
    return NULL;
}

/* Adds the lots and serial numbers that are at no level to `out_of_stock`. */
static const char *lot_book_violation(const struct inventory *inventory,
                                      const struct lot_book *book, uint64_t *out_of_stock)
{
    uint64_t serials = 0;
    const char *broken = NULL;
    for (const struct table_node *node = NULL;
         broken == NULL && (node = table_next(&book->places, node)) != NULL;) {
        const struct lot_place *place = CONTAINER_OF(node, const struct lot_place, node);
        uint64_t serials_here = 0;
        broken = lot_place_violation(inventory, place, &serials_here);
        serials += serials_here;
        *out_of_stock += place->level == NULL ? place->count + serials_here : 0;
    }
    for (uint32_t i = 0; broken == NULL && i < book->sku->level_count; i++) {
        broken = level_lots_violation(inventory, book->sku->levels[i]);
    }
    if (broken != NULL) {
        return broken;
    }
    /* Each serial number is in exactly one lot, or its unit could be sold twice. */
    REQUIRE(serials == book->serials.count)
    return NULL;
}

const char *lots_violation(const struct inventory *inventory)
{
    uint64_t out_of_stock = 0;
    for (const struct table_node *node = NULL;
         (node = table_next(&inventory->lots.books, node)) != NULL;) {
        const char *broken = lot_book_violation(
            inventory, CONTAINER_OF(node, const struct lot_book, node), &out_of_stock);
        if (broken != NULL) {
            return broken;
        }
    }
    /* This count decides when old shipments are forgotten, so it must equal what a restarted replica counts. */
    REQUIRE(inventory->lots.shipped_count == out_of_stock)
    return NULL;
}
