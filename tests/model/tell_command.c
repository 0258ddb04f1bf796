/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/model/tell_command.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    TELL_BYTES = 512,
};

struct tell {
    char text[TELL_BYTES];
    size_t size;
};

static void tell_add(struct tell *tell, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void tell_add(struct tell *tell, const char *format, ...)
{
    va_list arguments;
    int size;
    va_start(arguments, format);
    size = vsnprintf(tell->text + tell->size, TELL_BYTES - tell->size, format, arguments);
    va_end(arguments);
    tell->size += (size_t)size < TELL_BYTES - tell->size ? (size_t)size : 0;
}

static void tell_id(struct tell *tell, const char *before, struct slice id)
{
    if (id.size > 0) {
        tell_add(tell, "%s%.*s", before, (int)id.size, (const char *)id.data);
    }
}

static const char *tell_bucket(enum stock_bucket bucket)
{
    static const char *const names[STOCK_BUCKET_COUNT] = {
        "?",        "on_hand",      "damaged",         "quality_control",
        "incoming", "safety_stock", "backorder_limit", "held",
        "committed"};
    return (unsigned)bucket < STOCK_BUCKET_COUNT ? names[bucket] : "?";
}

static void tell_lines(struct tell *tell, const struct inventory_hold_line *lines,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        tell_id(tell, " ", lines[i].sku_id);
        tell_add(tell, ":%" PRId64, lines[i].quantity);
        tell_id(tell, "@", lines[i].location_id);
    }
}

static void tell_hold_id(struct tell *tell, struct inventory_hold_id id)
{
    tell_add(tell, " %04x-%04x", (unsigned)(id.anchor >> 48),
             (unsigned)(id.unique & 0xffff));
}

static void tell_time(struct tell *tell, int64_t occurred_ms)
{
    if (occurred_ms != 0) {
        tell_add(tell, " occurred %" PRId64, occurred_ms);
    }
}

static void tell_stock(struct tell *tell, const struct inventory_command *command)
{
    const struct inventory_stock_adjust *adjust = &command->stock_adjust;
    const struct inventory_stock_set *set = &command->stock_set;
    const struct inventory_stock_move *move = &command->stock_move;
    if (command->kind == INVENTORY_STOCK_ADJUST) {
        tell_id(tell, "adjust ", adjust->sku_id);
        tell_id(tell, " ", adjust->location_id);
        tell_add(tell, " %s %+" PRId64, tell_bucket(adjust->bucket), adjust->delta);
        tell_id(tell, " lot ", adjust->trace.lot);
        tell_time(tell, adjust->occurred_ms);
    } else if (command->kind == INVENTORY_STOCK_SET) {
        tell_id(tell, "set ", set->sku_id);
        tell_id(tell, " ", set->location_id);
        for (int i = 1; i < STOCK_BUCKET_COUNT; i++) {
            if (set->mask & 1u << i) {
                tell_add(tell, " %s=%" PRId64, tell_bucket((enum stock_bucket)i),
                         set->buckets[i]);
            }
        }
        tell_time(tell, set->occurred_ms);
    } else {
        tell_add(tell, "move %" PRId64, move->quantity);
        tell_id(tell, " ", move->sku_id);
        tell_id(tell, " ", move->location_id);
        tell_add(tell, "/%s", tell_bucket(move->bucket));
        tell_id(tell, " to ", move->to_location_id);
        tell_add(tell, "/%s", tell_bucket(move->to_bucket));
        tell_id(tell, " lot ", move->trace.lot);
        tell_time(tell, move->occurred_ms);
    }
}

static void tell_hold(struct tell *tell, const struct inventory_command *command)
{
    static const char *const changes[] = {"extend", "commit", "release", "fulfil",
                                          "cancel"};
    const struct inventory_hold_create *create = &command->hold_create;
    const struct inventory_hold_change *change = &command->hold_change;
    if (command->kind != INVENTORY_HOLD_CREATE) {
        tell_add(tell, "%s", changes[command->kind - INVENTORY_HOLD_EXTEND]);
        tell_hold_id(tell, change->hold_id);
        tell_lines(tell, change->lines, change->line_count);
        tell_add(tell, "%s%s", change->retake ? " or take again" : "",
                 change->require_stock ? " if in stock" : "");
        return;
    }
    tell_add(tell, "hold");
    tell_lines(tell, create->lines, create->line_count);
    tell_id(tell, " for ", create->owner);
    tell_id(tell, " through ", create->channel);
    tell_add(tell, "%s%s", create->mode == HOLD_MODE_BEST_EFFORT ? " best effort" : "",
             create->allow_backorder ? " backorder" : "");
    tell_add(tell, "%s%s%s", create->allow_preorder ? " preorder" : "",
             create->allow_split ? " split" : "",
             create->prices.size > 0 ? " quoted" : "");
    for (uint32_t i = 0; i < create->replace_count; i++) {
        tell_add(tell, "%s", i == 0 ? " in the place of" : "");
        tell_hold_id(tell, create->replaces[i]);
    }
}

static void tell_order(struct tell *tell, const struct inventory_command *command)
{
    static const char *const actions[ORDER_ACTION_LAST + 1] = {
        "",        "ship",  "close",   "cancel", "return", "damaged", "add",
        "confirm", "adopt", "inspect", "lost",   "move",   "unship",  "restore"};
    const struct inventory_order *order = &command->order;
    tell_add(tell, "%s", command->kind == INVENTORY_HOLD_MERGE ? "merge" : "order");
    tell_hold_id(tell, order->hold_id);
    if (command->kind == INVENTORY_HOLD_MERGE) {
        tell_hold_id(tell, order->donor);
    } else if (order->item_count == 0) {
        tell_add(tell, " %s all", actions[order->close_all ? ORDER_CLOSE : order->all]);
        tell_id(tell, " to ", order->to_location_id);
    }
    for (uint32_t i = 0; i < order->item_count; i++) {
        const struct inventory_order_item *item = &order->items[i];
        tell_add(tell, " %s", actions[item->action]);
        tell_id(tell, " ", item->sku_id);
        tell_add(tell, ":%" PRId64, item->quantity);
        tell_id(tell, "@", item->location_id);
        tell_id(tell, " to ", item->to_location_id);
    }
    tell_time(tell, order->occurred_ms);
}

static void tell_delivery(struct tell *tell, const struct inventory_command *command)
{
    static const char *const verbs[] = {"expect", "receive", "cancel"};
    const struct inventory_delivery_change *change = &command->delivery_change;
    tell_add(tell, "%s %" PRId64, verbs[command->kind - INVENTORY_DELIVERY_PUT],
             change->quantity);
    tell_id(tell, " ", change->sku_id);
    tell_id(tell, " ", change->location_id);
    tell_id(tell, " of the delivery ", change->reference);
    tell_time(tell, change->occurred_ms);
}

static void tell_stream(struct tell *tell, const struct inventory_source_update *update)
{
    tell_add(tell, "stream");
    for (uint32_t i = 0; i < update->item_count; i++) {
        const struct inventory_source_item *item = &update->items[i];
        tell_id(tell, " ", item->sku_id);
        tell_id(tell, " ", item->location_id);
        tell_add(tell, " %s%s%" PRId64, tell_bucket(item->bucket),
                 item->absolute ? "=" : " ", item->quantity);
        tell_time(tell, item->occurred_ms);
    }
}

static void tell_other(struct tell *tell, const struct inventory_command *command)
{
    switch ((unsigned)command->kind) {
    case INVENTORY_SKU_UPSERT:
        tell_id(tell, "write the SKU ", command->sku_upsert.sku.sku_id);
        break;
    case INVENTORY_SKU_DELETE:
        tell_id(tell, "delete the SKU ", command->sku_delete.sku_id);
        break;
    case INVENTORY_ORDER_CHANGE:
    case INVENTORY_HOLD_MERGE:
        tell_order(tell, command);
        break;
    case INVENTORY_DELIVERY_PUT:
    case INVENTORY_DELIVERY_RECEIVE:
    case INVENTORY_DELIVERY_CANCEL:
        tell_delivery(tell, command);
        break;
    case INVENTORY_SOURCE_UPDATE:
        tell_stream(tell, &command->source_update);
        break;
    case INVENTORY_LOCATION_UPSERT:
    case INVENTORY_LOCATION_COPY:
        tell_id(tell, "write the location ",
                command->location_upsert.location.location_id);
        tell_add(tell, " type %d, %u channels%s",
                 (int)command->location_upsert.location.type,
                 command->location_upsert.location.channel_count,
                 command->location_upsert.location.routing.disabled ? ", disabled" : "");
        break;
    case INVENTORY_STOCK_ALLOT:
        tell_id(tell, "allot ", command->stock_allot.sku_id);
        tell_id(tell, " ", command->stock_allot.location_id);
        for (uint32_t i = 0; i < command->stock_allot.allotment_count; i++) {
            const struct inventory_allotment *item = &command->stock_allot.allotments[i];
            tell_id(tell, " ", item->channel);
            tell_add(tell, "=%" PRId64 "+%u/10000", item->units, item->share);
        }
        break;
    case INVENTORY_COUNT_START:
        tell_id(tell, "start the count ", command->count_start.count_id);
        tell_id(tell, " at ", command->count_start.location_id);
        break;
    case INVENTORY_COUNT_SUBMIT:
        tell_id(tell, "submit to the count ", command->count_submit.count_id);
        for (uint32_t i = 0; i < command->count_submit.line_count; i++) {
            tell_id(tell, " ", command->count_submit.lines[i].sku_id);
            tell_add(tell, "=%" PRId64, command->count_submit.lines[i].counted);
        }
        break;
    case INVENTORY_COUNT_CLOSE:
        tell_id(tell, "close the count ", command->count_close.count_id);
        break;
    default:
        tell_add(tell, "command %d", (int)command->kind);
        break;
    }
}

void tell_command(const struct shrink *shrink, int operation,
                  const struct inventory_command *command, enum status status)
{
    struct tell tell = {.size = 0};
    if (!shrink->tells) {
        return;
    }
    if (command->kind >= INVENTORY_HOLD_CREATE &&
        command->kind <= INVENTORY_HOLD_CANCEL) {
        tell_hold(&tell, command);
    } else if (command->kind == INVENTORY_STOCK_ADJUST ||
               command->kind == INVENTORY_STOCK_SET ||
               command->kind == INVENTORY_STOCK_MOVE) {
        tell_stock(&tell, command);
    } else {
        tell_other(&tell, command);
    }
    if (command->identity.kind == INVENTORY_IDENTITY_IMPORT) {
        tell_add(&tell, " (import %u, line %" PRIu64 " behind %" PRIu64 ")",
                 (unsigned)command->identity.import_id.low, command->identity.line,
                 command->identity.prev_line);
    }
    shrink_tell(shrink, "%6d  %s -> %s\n", operation, tell.text, status_name(status));
}
