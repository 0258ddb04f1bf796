/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/model/transfer_model.h"

#include "shard/inventory/delivery.h"
#include "shard/inventory/lot.h"
#include "shard/inventory/packing_list.h"
#include "tests/model/mixed_model.h"

static int lot_of(struct slice name)
{
    return name.size > 0 ? name.data[0] - 'x' : TRANSFER_LOTS - 1;
}

static uint64_t serial_bit(struct slice serial)
{
    return serial.size > 0 ? UINT64_C(1) << (serial.data[0] - '0') : 0;
}

static struct transfer_units look_incoming(const struct world *world,
                                           struct lot_query query)
{
    struct inventory_lot rows[TRANSFER_SERIALS + 1];
    struct transfer_units units = {0};
    query.page_size = TRANSFER_SERIALS + 1;
    query.cursor.sku_hash = key_hash(query.sku_id, world->options.hash_seed);
    for (int pass = 0; pass < 2; pass++) {
        struct lot_page page = {.rows = rows};
        query.serials = pass == 1;
        EXPECT_OK(inventory_lots_list(world->inventory, &query, &page));
        for (const struct inventory_lot *row = rows; row < rows + page.count; row++) {
            int64_t incoming = row->buckets[STOCK_BUCKET_INCOMING];
            units.lots[lot_of(row->lot)] += query.serials ? 0 : incoming;
            units.serials[lot_of(row->lot)] |= incoming > 0 ? serial_bit(row->serial) : 0;
        }
    }
    return units;
}

static struct transfer_units look_delivery(const struct delivery_listed *listed)
{
    int64_t open = listed->delivery.quantity - listed->delivery.received;
    struct packing_reader reader = packing_open(listed->origin.lot, open);
    struct transfer_units units = {0};
    for (struct packing_item item; packing_next(&reader, &item);) {
        uint64_t *serials = &units.serials[lot_of(item.lot)];
        RULE((*serials & serial_bit(item.serial)) == 0, "a serial number is listed once");
        *serials |= serial_bit(item.serial);
        units.lots[lot_of(item.lot)] += item.units;
    }
    RULE(reader.rest.size == 0 && reader.units == (listed->origin.transfer ? 0 : open),
         "a transfer lists its open units, and a purchase none");
    units.lots[TRANSFER_LOTS - 1] += reader.units;
    return units;
}

struct transfer_view transfer_look(struct shop *shop, const char *level)
{
    struct world *world = shop_world(shop, level[0]);
    const struct delivery_query query = {.sku_id = shop_sku(shop, level[0]),
                                         .location_id = S(level + 2),
                                         .page_size = TRANSFER_DELIVERIES + 1};
    struct transfer_view view = {
        .incoming =
            look_incoming(world, (struct lot_query){.sku_id = query.sku_id,
                                                    .location_id = query.location_id})};
    struct transfer_units spare = view.incoming;
    struct delivery_page page;
    EXPECT_OK(inventory_deliveries(world->inventory, &query, &world->arena, &page));
    for (uint32_t i = 0; i < page.count; i++) {
        const struct transfer_units units = look_delivery(&page.found[i]);
        view.deliveries[page.found[i].reference.data[1] - '0'] = units;
        for (int lot = 0; lot < TRANSFER_LOTS; lot++) {
            RULE(units.lots[lot] <= spare.lots[lot] &&
                     (units.serials[lot] & ~spare.serials[lot]) == 0,
                 "a delivery's units are incoming, and in no other delivery");
            spare.lots[lot] -= units.lots[lot];
            spare.serials[lot] &= ~units.serials[lot];
        }
    }
    return view;
}
