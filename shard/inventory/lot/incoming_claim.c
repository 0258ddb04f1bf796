/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the deliveries of a level into claims on its incoming lots, and back. */
#include <stdlib.h>

#include "shard/inventory/lot/incoming_private.h"
#include "shard/inventory/packing_list.h"

bool incoming_has(const struct incoming *incoming, const struct lot_serial *serial)
{
    return serial != NULL && serial->condition == STOCK_BUCKET_INCOMING &&
           serial->lot->place->lots == incoming->lots;
}

void incoming_claim(struct incoming *incoming, struct incoming_claim claim)
{
    if (claim.units <= 0) {
        return;
    }
    memory_reserve((void **)&incoming->claims, &incoming->claim_capacity,
                   incoming->claim_count + 1, sizeof claim);
    incoming->claims[incoming->claim_count++] = claim;
    if (claim.serial != NULL) {
        claim.serial->claim = (uint32_t)incoming->claim_count;
        claim.lot->claimed_serials++;
    } else {
        claim.lot->claimed_blanks += claim.units;
    }
    if (claim.share != NULL) {
        claim.share->units += claim.units;
        claim.share->changed = true;
    }
}

void incoming_release(struct incoming_claim *claim, int64_t units)
{
    if (units == 0) {
        return;
    }
    claim->units -= units;
    if (claim->serial != NULL) {
        claim->serial->claim = 0;
        claim->lot->claimed_serials--;
    } else {
        claim->lot->claimed_blanks -= units;
    }
    if (claim->share != NULL) {
        claim->share->units -= units;
        claim->share->changed = true;
    }
}

static struct lot *incoming_lot(const struct incoming *incoming, struct slice name)
{
    for (size_t i = 0; i < incoming->lot_count; i++) {
        if (slice_equal(incoming->lots[i]->name, name)) {
            return incoming->lots[i];
        }
    }
    return NULL;
}

/* Returns the units of the item that are spare, and now the share's. */
static int64_t claim_item(struct incoming *incoming, struct incoming_share *share,
                          const struct packing_item *item)
{
    struct incoming_claim claim = {.share = share};
    if (item->serial.size == 0) {
        claim.lot = incoming_lot(incoming, item->lot);
    } else if (incoming->book != NULL) {
        claim.serial = lot_serial_find(incoming->inventory, incoming->book, item->serial);
        if (incoming_has(incoming, claim.serial) && claim.serial->claim == 0 &&
            slice_equal(claim.serial->lot->name, item->lot)) {
            claim.lot = claim.serial->lot;
        }
    }
    if (claim.lot != NULL) {
        claim.units = incoming_least(item->units, incoming_spare(claim.lot));
    }
    if (claim.lot != NULL && !share->transfer) {
        claim.units = incoming_least(claim.units, incoming_spare_blanks(claim.lot));
    }
    incoming_claim(incoming, claim);
    return claim.units;
}

/* False: some units that have a name are not spare. */
static bool claim_list(struct incoming *incoming, struct incoming_share *share,
                       struct slice list)
{
    struct packing_reader reader = packing_open(list, incoming_share_open(share));
    bool whole = true;
    for (struct packing_item item; packing_next(&reader, &item);) {
        if (claim_item(incoming, share, &item) < item.units &&
            (item.lot.size > 0 || item.serial.size > 0)) {
            whole = false;
        }
    }
    return whole;
}

static void claim_rest(struct incoming *incoming, struct incoming_share *share,
                       bool named_first)
{
    const struct incoming_ask ask = {.units = incoming_share_open(share) - share->units,
                                     .share = share};
    (void)incoming_give(incoming, &ask, named_first);
}

static void open_lots(struct incoming *incoming, const struct sku_row *sku,
                      const struct level_row *level)
{
    if (sku->lots == SKU_LOTS_NONE) {
        incoming->plain = memory_zalloc(sizeof *incoming->plain);
        incoming->plain->units[STOCK_BUCKET_INCOMING] =
            level != NULL ? level->buckets[STOCK_BUCKET_INCOMING] : 0;
        incoming->lots = &incoming->plain;
        incoming->lot_count = 1;
        return;
    }
    const struct lot_book *book = lot_book(incoming->inventory, sku);
    const struct lot_place *place =
        level != NULL
            ? lot_place_find(incoming->inventory, book, level->location->node.id)
            : NULL;
    incoming->book = sku->lots == SKU_LOTS_SERIALS ? book : NULL;
    if (place != NULL) {
        incoming->lots = place->lots;
        incoming->lot_count = place->count;
    }
}

void incoming_open(struct incoming *incoming, struct inventory *inventory,
                   const struct sku_row *sku, const struct level_row *level,
                   struct buffer *taken)
{
    const struct delivery_span span = delivery_span(inventory, level);
    struct incoming_share *shares = memory_alloc((span.count + 1) * sizeof *shares);
    *incoming = (struct incoming){.inventory = inventory,
                                  .shares = shares,
                                  .share_count = span.count,
                                  .taken = taken};
    open_lots(incoming, sku, level);
    /* Purchases first, because the blanks of a transfer can also be units with serial numbers. */
    for (size_t i = 0; i < span.count; i++) {
        const struct delivery_row *row = span.rows[i];
        shares[i] = (struct incoming_share){.reference = row->reference->node.id,
                                            .view = row->view,
                                            .transfer = row->origin.transfer};
        if (!row->origin.transfer) {
            (void)claim_item(incoming, &shares[i],
                             &(struct packing_item){.units = delivery_open(row)});
        }
    }
    for (size_t i = 0; i < span.count; i++) {
        (void)claim_list(incoming, &shares[i], span.rows[i]->origin.lot);
        shares[i].changed = false;
    }
    for (size_t i = 0; i < span.count; i++) {
        claim_rest(incoming, &shares[i], shares[i].transfer);
    }
}

void incoming_close(struct incoming *incoming)
{
    for (size_t i = 0; i < incoming->claim_count; i++) {
        incoming_release(&incoming->claims[i], incoming->claims[i].units);
    }
    free(incoming->claims);
    free(incoming->shares);
    free(incoming->plain);
}

struct incoming_share *incoming_share_find(struct incoming *incoming,
                                           struct slice reference)
{
    for (size_t i = 0; i < incoming->share_count; i++) {
        if (slice_equal(incoming->shares[i].reference, reference)) {
            return &incoming->shares[i];
        }
    }
    return NULL;
}

struct incoming_share *incoming_share_get(struct incoming *incoming,
                                          struct slice reference)
{
    struct incoming_share *share = incoming_share_find(incoming, reference);
    if (share == NULL) {
        share = &incoming->shares[incoming->share_count++];
        *share = (struct incoming_share){.reference = reference};
    }
    return share;
}

bool incoming_replace(struct incoming *incoming, struct incoming_share *share,
                      struct slice list)
{
    for (size_t i = 0; i < incoming->claim_count; i++) {
        if (incoming->claims[i].share == share) {
            incoming_release(&incoming->claims[i], incoming->claims[i].units);
        }
    }
    share->transfer = true;
    bool whole = claim_list(incoming, share, list);
    claim_rest(incoming, share, true);
    return whole;
}

static void share_store(const struct incoming *incoming,
                        const struct incoming_share *share, struct level_row *level)
{
    const int64_t open = incoming_share_open(share);
    bool transfer = share->transfer;
    struct buffer list = {0};
    for (size_t i = 0; i < incoming->claim_count; i++) {
        const struct incoming_claim *claim = &incoming->claims[i];
        if (claim->share == share && claim->units > 0) {
            transfer = transfer || claim->lot->name.size > 0 || claim->serial != NULL;
            packing_append(&list, &(struct packing_item){claim->lot->name,
                                                         claim->serial != NULL
                                                             ? claim->serial->node.id
                                                             : slice_of(NULL, 0),
                                                         claim->units});
        }
    }
    packing_append(&list, &(struct packing_item){.units = open - share->units});
    packing_finish(&list, open, DELIVERY_LIST_BYTES_MAX);
    delivery_store(incoming->inventory, level, share->reference, share->view,
                   (struct delivery_origin){transfer, transfer ? buffer_slice(&list)
                                                               : slice_of(NULL, 0)});
    buffer_close(&list);
}

void incoming_store(struct incoming *incoming, struct level_row *level)
{
    for (size_t i = 0; i < incoming->share_count; i++) {
        if (incoming->shares[i].changed) {
            share_store(incoming, &incoming->shares[i], level);
        }
    }
}

void incoming_relist(struct inventory *inventory, struct level_row *level)
{
    struct incoming incoming;
    incoming_open(&incoming, inventory, level->sku, level, NULL);
    incoming_store(&incoming, level);
    incoming_close(&incoming);
}
