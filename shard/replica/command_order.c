/* SPDX-License-Identifier: Apache-2.0 */
/* The codec of order commands and of the items that order messages carry. */
#include "shard/replica/command_private.h"

enum status encode_order_items(const struct inventory_order_item *in, uint32_t count,
                               struct arena *arena, PB(OrderItem) * **out_items)
{
    if (count == 0) {
        return STATUS_OK;
    }
    PB(OrderItem) **pointers = command_array(arena, count, sizeof(void *));
    PB(OrderItem) *items = command_array(arena, count, sizeof *items);
    if (pointers == NULL || items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < count; i++) {
        souk__internal__v1__order_item__init(&items[i]);
        items[i].action = in[i].action;
        items[i].sku_id = command_bytes(in[i].sku_id);
        items[i].location_id = command_bytes(in[i].location_id);
        items[i].to_location_id = command_bytes(in[i].to_location_id);
        items[i].quantity = in[i].quantity;
        items[i].lot = command_bytes(in[i].trace.lot);
        items[i].serials = command_bytes(in[i].trace.serials);
        items[i].line = in[i].line;
        items[i].origin = in[i].origin;
        items[i].asked = in[i].asked;
        pointers[i] = &items[i];
    }
    *out_items = pointers;
    return STATUS_OK;
}

enum status decode_order_items(PB(OrderItem) *const *in, size_t count,
                               struct arena *arena,
                               const struct inventory_order_item **out_items)
{
    if (count == 0) {
        return STATUS_OK;
    }
    struct inventory_order_item *items = count <= INVENTORY_ORDER_ITEMS_MAX
                                             ? command_array(arena, count, sizeof *items)
                                             : NULL;
    if (items == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < count; i++) {
        items[i] = (struct inventory_order_item){
            .action = (enum order_action)in[i]->action,
            .sku_id = command_slice(in[i]->sku_id),
            .location_id = command_slice(in[i]->location_id),
            .to_location_id = command_slice(in[i]->to_location_id),
            .quantity = in[i]->quantity,
            .trace = {command_slice(in[i]->lot), command_slice(in[i]->serials)},
            .line = in[i]->line,
            .origin = in[i]->origin,
            .asked = in[i]->asked,
        };
    }
    *out_items = items;
    return STATUS_OK;
}

enum status encode_order(struct sku_draft *draft, const struct inventory_order *in,
                         struct arena *arena)
{
    PB(Order) *out = &draft->order;
    souk__internal__v1__order__init(out);
    draft->command.order_change = out; /* one union member for both kinds */
    out->hold_anchor = in->hold_id.anchor;
    out->hold_unique = in->hold_id.unique;
    out->close_all = in->close_all;
    out->donor_anchor = in->donor.anchor;
    out->donor_unique = in->donor.unique;
    out->near_latitude_e7 = in->near.latitude_e7;
    out->near_longitude_e7 = in->near.longitude_e7;
    out->lines_max = in->lines_max;
    out->prepare_ms = in->prepare_ms;
    out->copy = command_bytes(in->copy);
    out->n_items = in->item_count;
    return encode_order_items(in->items, in->item_count, arena, &out->items);
}

enum status decode_order(const PB(Order) * in, struct arena *arena,
                         struct inventory_order *out)
{
    *out = (struct inventory_order){
        .hold_id = {in->hold_anchor, in->hold_unique},
        .item_count = (uint32_t)in->n_items,
        .close_all = in->close_all,
        .donor = {in->donor_anchor, in->donor_unique},
        .near = {in->near_latitude_e7, in->near_longitude_e7},
        .lines_max = in->lines_max,
        .prepare_ms = in->prepare_ms,
        .copy = command_slice(in->copy),
    };
    return decode_order_items(in->items, in->n_items, arena, &out->items);
}
