/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/convert/refusal.h"

#include <stdio.h>
#include <string.h>

#include "shard/base/identifier.h"

enum {
    REFUSAL_ID_BYTES_MAX = 128, /* as shown, escapes counted */
    REFUSAL_ESCAPE_BYTES = 4,   /* \xNN */
    REFUSAL_FIELD_BYTES = 96,
};

/* --- Names ------------------------------------------------------------------------- */

void refusal_names_of_hold(const Souk__V1__CreateHoldRequest *request, uint32_t line,
                           struct refusal_names *out)
{
    *out = (struct refusal_names){.prefix = "", .of_line = true};
    if (line < request->n_lines) {
        out->sku_id = slice_from_string(request->lines[line]->sku_id);
        out->location_id = slice_from_string(request->lines[line]->location_id);
    }
}

void refusal_names_of_adjust(const Souk__V1__AdjustStockRequest *request,
                             struct refusal_names *out)
{
    *out = (struct refusal_names){.prefix = "adjustment."};
    if (request->adjustment != NULL) {
        out->sku_id = slice_from_string(request->adjustment->sku_id);
        out->location_id = slice_from_string(request->adjustment->location_id);
    }
}

#define ROW_NAMES(row, record)                                                           \
    ((struct refusal_names){.prefix = #record ".",                                       \
                            .sku_id = slice_from_string((row)->record->sku_id),          \
                            .location_id =                                               \
                                slice_from_string((row)->record->location_id)})

void refusal_names_of_row(const Souk__V1__ImportRow *row, struct refusal_names *out)
{
    *out = (struct refusal_names){.prefix = ""};
    switch (row->record_case) {
    case SOUK__V1__IMPORT_ROW__RECORD_SKU:
        out->prefix = "sku.";
        out->sku_id = slice_from_string(row->sku->sku_id);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_LOCATION:
        out->prefix = "location.";
        out->location_id = slice_from_string(row->location->location_id);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_STOCK:
        *out = ROW_NAMES(row, stock);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_ALLOTMENT:
        *out = ROW_NAMES(row, allotment);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_DELIVERY:
        *out = ROW_NAMES(row, delivery);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_LOT:
        *out = ROW_NAMES(row, lot);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_LOT_BLOCK:
        out->prefix = "lot_block.";
        out->sku_id = slice_from_string(row->lot_block->sku_id);
        return;
    case SOUK__V1__IMPORT_ROW__RECORD_PRODUCT:
    case SOUK__V1__IMPORT_ROW__RECORD_IDENTIFIER:
        return; /* nothing that it names has to be there */
    case SOUK__V1__IMPORT_ROW__RECORD_CUSTOMER:
    case SOUK__V1__IMPORT_ROW__RECORD_EVENT:
    case SOUK__V1__IMPORT_ROW__RECORD_PERSONA:
    case SOUK__V1__IMPORT_ROW__RECORD__NOT_SET:
        return; /* not decided by an inventory */
    }
}

static void refusal_names_of_line(const struct inventory_hold_create *create,
                                  uint32_t line, struct refusal_names *out)
{
    out->of_line = true;
    if (line < create->line_count) {
        out->sku_id = create->lines[line].sku_id;
        out->location_id = create->lines[line].location_id;
    }
}

static void refusal_names_of_item(const struct inventory_order *order, uint32_t line,
                                  struct refusal_names *out)
{
    out->of_line = true;
    if (line < order->item_count) {
        out->sku_id = order->items[line].sku_id;
        out->location_id = order->items[line].location_id;
        out->to_location_id = order->items[line].to_location_id;
    }
    /* Only the destination of a move can be short or unknown. */
    if (order->all == ORDER_MOVE) {
        out->location_id = order->to_location_id;
    } else if (line < order->item_count && order->items[line].action == ORDER_MOVE) {
        out->location_id = out->to_location_id;
    }
}

void refusal_names_of_command(const struct inventory_command *command, uint32_t line,
                              struct refusal_names *out)
{
    *out = (struct refusal_names){.prefix = ""};
    switch ((unsigned)command->kind) {
    case INVENTORY_SKU_UPSERT:
        out->prefix = "sku.";
        out->sku_id = command->sku_upsert.sku.sku_id;
        return;
    case INVENTORY_LOT_BLOCK:
        out->sku_id = command->lot_block.sku_id;
        return;
    case INVENTORY_PRICE_STRIKE:
        out->sku_id = command->price_strike.sku_id;
        return;
    case INVENTORY_SKU_DELETE:
        out->sku_id = command->sku_delete.sku_id;
        return;
    case INVENTORY_LOCATION_UPSERT:
        out->prefix = "location.";
        out->location_id = command->location_upsert.location.location_id;
        return;
    case INVENTORY_STOCK_ADJUST:
        out->prefix = "adjustment.";
        out->sku_id = command->stock_adjust.sku_id;
        out->location_id = command->stock_adjust.location_id;
        return;
    case INVENTORY_STOCK_SET:
        out->sku_id = command->stock_set.sku_id;
        out->location_id = command->stock_set.location_id;
        return;
    case INVENTORY_STOCK_ALLOT:
        out->sku_id = command->stock_allot.sku_id;
        out->location_id = command->stock_allot.location_id;
        return;
    case INVENTORY_DELIVERY_PUT:
    case INVENTORY_DELIVERY_RECEIVE:
    case INVENTORY_DELIVERY_CANCEL:
        out->sku_id = command->delivery_change.sku_id;
        out->location_id = command->delivery_change.location_id;
        return;
    case INVENTORY_STOCK_MOVE:
        out->plain = true;
        out->sku_id = command->stock_move.sku_id;
        out->location_id = command->stock_move.location_id;
        out->to_location_id = command->stock_move.to_location_id;
        return;
    case INVENTORY_HOLD_CREATE:
        refusal_names_of_line(&command->hold_create, line, out);
        return;
    case INVENTORY_HOLD_COMMIT:
        out->of_line = command->hold_change.line_count > 0;
        return;
    case INVENTORY_ORDER_CHANGE:
        refusal_names_of_item(&command->order, line, out);
        return;
    default: /* the service of any other kind supplies its own names */
        return;
    }
}

/* --- Sentences --------------------------------------------------------------------- */

static void refusal_show_id(struct slice id, char out[REFUSAL_ID_BYTES_MAX + 1])
{
    size_t size = 0;
    if (identifier_valid(
            id)) { /* printable; problem_set repairs a character that is cut */
        snprintf(out, REFUSAL_ID_BYTES_MAX + 1, "%.*s", (int)id.size,
                 (const char *)id.data);
        return;
    }
    for (size_t i = 0; i < id.size; i++) {
        uint8_t byte = id.data[i];
        bool plain = byte > 0x20 && byte < 0x7f && byte != '\'' && byte != '\\';
        size_t step = plain ? 1 : REFUSAL_ESCAPE_BYTES;
        if (size + step > REFUSAL_ID_BYTES_MAX) {
            break;
        }
        if (plain) {
            out[size] = (char)byte;
        } else {
            snprintf(out + size, REFUSAL_ESCAPE_BYTES + 1, "\\x%02x", byte);
        }
        size += step;
    }
    out[size] = '\0';
}

enum status refusal_missing(struct problem *problem, const char *field, const char *thing,
                            struct slice id, const char *create)
{
    char shown[REFUSAL_ID_BYTES_MAX + 1];
    refusal_show_id(id, shown);
    if (create == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, field, "no %s '%s'", thing, shown);
    }
    return problem_set(problem, STATUS_NOT_FOUND, field, "no %s '%s'; create it with %s",
                       thing, shown, create);
}

/* "lines[1]: requested 5, available 3 of SKU 'MUG' at 'berlin'", as far as the request names
 * them. The ids come last, so that long ones cannot cut off the numbers. */
static void refusal_name_shortage(const struct refusal_names *names, struct problem *out)
{
    const struct problem bare = *out;
    char sku[REFUSAL_ID_BYTES_MAX + 1], location[REFUSAL_ID_BYTES_MAX + 1];
    bool of_hold = names->of_line || names->hold_id.size > 0;
    int line_size = of_hold ? (int)strcspn(bare.field, ".") : 0;
    refusal_show_id(names->sku_id, sku);
    refusal_show_id(names->location_id, location);
    problem_set(out, bare.status, bare.field, "%.*s%s%s%s%s%s%s%s", line_size, bare.field,
                line_size > 0 ? ": " : "", bare.message, sku[0] ? " of SKU '" : "", sku,
                location[0] ? "' at '" : "", location, sku[0] ? "'" : "");
}

void refusal_of_profile_merge(struct problem *out)
{
    problem_set(
        out, STATUS_INVALID, "update_mask",
        "update_mask: names no attribute of the request or the stored profile but "
        "one is spelled similarly, or leaves the profile with more attributes "
        "than attributes_max");
}

void refusal_of_outcome(const struct inventory_outcome *outcome,
                        const struct refusal_names *names, struct problem *out)
{
    char path[REFUSAL_FIELD_BYTES], field[REFUSAL_FIELD_BYTES];
    const char *leaf; /* the last name of the path */
    bool sku, location, to_location, hold, quantity, etag;
    inventory_outcome_problem(outcome, out);
    snprintf(path, sizeof path, "%s", out->field);
    leaf = strrchr(path, '.') != NULL ? strrchr(path, '.') + 1 : path;
    sku = strcmp(leaf, "sku_id") == 0;
    location = strcmp(leaf, "location_id") == 0;
    to_location = strcmp(leaf, "to_location_id") == 0;
    hold = strcmp(leaf, "hold_id") == 0;
    quantity = strcmp(leaf, "quantity") == 0 || outcome->field == INVENTORY_FIELD_LOT ||
               outcome->field == INVENTORY_FIELD_SERIALS ||
               outcome->field == INVENTORY_FIELD_LOT_EXPIRY;
    etag = strcmp(leaf, "etag") == 0;
    if (names->of_line && (sku || location || to_location || quantity)) {
        snprintf(field, sizeof field, "lines[%u].%.32s", outcome->line, leaf);
    } else if (location && names->plain) {
        snprintf(field, sizeof field, "from_location_id");
    } else if (names->plain) {
        snprintf(field, sizeof field, "%s", leaf);
    } else if (sku || location || quantity || etag) {
        snprintf(field, sizeof field, "%.32s%.60s", names->prefix,
                 names->prefix[0] != '\0' ? leaf : path);
    } else {
        snprintf(field, sizeof field, "%s", path);
    }
    snprintf(out->field, sizeof out->field, "%s", field);
    if (outcome->status == STATUS_INSUFFICIENT_STOCK && outcome->shortage_count > 0) {
        refusal_name_shortage(names, out);
    }
    if (outcome->status != STATUS_NOT_FOUND || outcome->field == INVENTORY_FIELD_KIT) {
        return;
    }
    if (sku && names->sku_id.size > 0) {
        refusal_missing(out, field, "SKU", names->sku_id, "UpsertSku");
    } else if (location && names->location_id.size > 0) {
        refusal_missing(out, field, "location", names->location_id, "UpsertLocation");
    } else if (to_location && names->to_location_id.size > 0) {
        refusal_missing(out, field, "location", names->to_location_id, "UpsertLocation");
    } else if (hold && names->hold_id.size > 0) {
        refusal_missing(out, field, "hold", names->hold_id, NULL);
    }
}
