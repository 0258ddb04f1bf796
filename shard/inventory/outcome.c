/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/outcome.h"

#include <inttypes.h>
#include <stdio.h>

#include "shard/inventory/inventory_private.h"

/* Longer than any of ours, so that a line's path fits beside it. */
enum {
    OUTCOME_PATH_BYTES = 64,
};

bool inventory_outcome_again(enum status status)
{
    return status == STATUS_STOCK_CONTENDED || status == STATUS_QUOTA ||
           status == STATUS_QUORUM_LOST;
}

static void outcome_path(const struct inventory_outcome *outcome,
                         char out_path[OUTCOME_PATH_BYTES])
{
    const char *field = check_field_path(outcome->field);
    bool of_line =
        outcome->status == STATUS_SKU_NOT_ACTIVE ||
        outcome->status == STATUS_PROMOTION_EXHAUSTED || outcome->line > 0 ||
        (outcome->shortage_count > 0 && outcome->field == INVENTORY_FIELD_QUANTITY);
    if (outcome->status == STATUS_BAD_TOKEN || outcome->field == INVENTORY_FIELD_QUOTE) {
        snprintf(out_path, OUTCOME_PATH_BYTES, "quote_token");
    } else if (outcome->field == INVENTORY_FIELD_CHANNEL) {
        snprintf(out_path, OUTCOME_PATH_BYTES, "allotments[%u].channel", outcome->line);
    } else if (outcome->field == INVENTORY_FIELD_REPLACES) {
        snprintf(out_path, OUTCOME_PATH_BYTES, "replaces[%u]", outcome->line);
    } else if (of_line && field[0] != '\0') {
        snprintf(out_path, OUTCOME_PATH_BYTES, "lines[%u].%s", outcome->line, field);
    } else {
        snprintf(out_path, OUTCOME_PATH_BYTES, "%s", field);
    }
}

/* Refusals that their status and field describe completely. */
static const struct {
    enum status status;
    enum inventory_field field;
    const char *text;
} outcome_sentences[] = {
    {STATUS_SKU_IN_USE, INVENTORY_FIELD_UNIT,
     "unit and unit_exponent cannot change while the SKU has stock or open holds; "
     "send their "
     "present values, or leave them out of update_mask"},
    {STATUS_SKU_IN_USE, INVENTORY_FIELD_TRACKING,
     "a SKU with stock or open holds cannot become untracked; bring its levels to 0 "
     "first"},
    {STATUS_INVALID, INVENTORY_FIELD_UPDATE_MASK,
     "update_mask: a path names no attribute of the request or the stored SKU, but "
     "one is spelled similarly; write attributes.NAME with the exact name, and "
     "nothing "
     "after it"},
    {STATUS_HOLD_EXPIRED, INVENTORY_FIELD_TTL,
     "ttl: it passed before all of the hold's shards had responded; create the hold "
     "again with a longer one"},
    {STATUS_BAD_TOKEN, INVENTORY_FIELD_NONE,
     "quote_token: not issued by this cluster, or altered; pass the token of "
     "QuotePrices unchanged"},
    {STATUS_QUOTE_EXPIRED, INVENTORY_FIELD_SKU_ID,
     "the markdown was for units that expire sooner than those that are left; quote "
     "again"},
    {STATUS_INVALID, INVENTORY_FIELD_LINES,
     "lines: the hold's prices depend on units that these leave out; quote them and "
     "replace the hold, or create a new one if it has expired; or commit all and cancel "
     "the rest"},
    {STATUS_INVALID, INVENTORY_FIELD_CURRENCY,
     "order: another reporter has stated it in another currency; use that one"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_FACTS,
     "order: it would have over 256 reporters, or over 50,000 shipments and returns; "
     "split it"},

    {STATUS_INVALID, INVENTORY_FIELD_QUOTE_TOTALS,
     "quote_token: the order has totals, so added units need a quote with totals in its "
     "currency; call QuotePrices with order_id, or set even_exchange"},
    {STATUS_INVALID, INVENTORY_FIELD_BUYER,
     "buyer: a price is limited per customer and was quoted for another one; quote for "
     "this buyer, and replace the hold if it exists"},
    {STATUS_INVALID, INVENTORY_FIELD_QUOTE,
     "quote_token: the order was quoted for another customer; quote for that one"},
    {STATUS_PROMOTION_EXHAUSTED, INVENTORY_FIELD_QUOTE,
     "quote_token: the order cannot use one of these promotions again; quote with "
     "order_id"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_QUOTE,
     "quote_token: the order has too many prices; put the units in a new order"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_ATTRIBUTE_LISTS,
     "the SKU would have more than 64 attribute lists or 512 values; remove some first"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LIST_PRICES,
     "sku.list_prices: a SKU has at most 256; remove some that have ended"},
    {STATUS_SKU_IN_USE, INVENTORY_FIELD_KIT,
     "a SKU with stock or open holds cannot become a kit; bring its levels to 0 "
     "first"},
    {STATUS_SKU_UNTRACKED, INVENTORY_FIELD_LINES,
     "a SKU has become untracked or a kit since it shipped, so no stock can take its "
     "units back; make it a tracked SKU again, return them as lost, or list the other "
     "lines"},
    {STATUS_SKU_UNTRACKED, INVENTORY_FIELD_KIT,
     "a kit has no stock of its own; change that of its parts"},
    {STATUS_NOT_FOUND, INVENTORY_FIELD_KIT,
     "a part of the kit does not exist; CheckAvailability names it"},
    {STATUS_SKU_NOT_ACTIVE, INVENTORY_FIELD_KIT,
     "a part of the kit is not active; CheckAvailability names it"},
    {STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_KIT,
     "a part of the kit expires before another arrives, and no delivery replaces it; "
     "CheckAvailability names it"},
    {STATUS_INVALID, INVENTORY_FIELD_KIT,
     "a kit cannot contain a kit, be held with best effort, or have a lot or serial "
     "numbers; name its parts for those"},
    {STATUS_NOT_FOUND, INVENTORY_FIELD_DELIVERY,
     "reference: no such delivery has open units; ListDeliveries shows those that "
     "do"},
    {STATUS_INVALID, INVENTORY_FIELD_DELIVERY,
     "reference: no such delivery is open, and a new one needs quantity and "
     "expected_time"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_DELIVERY,
     "a level has at most 256 open deliveries, and a reference 10,000 in one shard; "
     "receive or cancel some"},
    {STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_DELIVERY_LOT,
     "the delivery does not bring so many units of this lot; ListDeliveries shows its "
     "lots in transfer_lot"},
    {STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_DELIVERY_SERIALS,
     "the delivery does not bring one of these serial numbers; ListDeliveries shows "
     "its own in transfer_lot"},
    {STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_DELIVERY_LOT,
     "too few units of this lot are incoming and in no delivery; ListLots and "
     "ListDeliveries show them"},
    {STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_DELIVERY_SERIALS,
     "a serial number is not incoming in this lot, or is in a delivery already; "
     "ListLots and ListDeliveries show them"},
    {STATUS_INVALID, INVENTORY_FIELD_DELIVERY_LOT,
     "lot names the units that a lower quantity removes, or that already_incoming "
     "adds; name a purchase's lot when you receive it"},
    {STATUS_INVALID, INVENTORY_FIELD_DELIVERY_SERIALS,
     "give one serial number for each unit that a lower quantity removes, or that "
     "already_incoming adds"},
    {STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_TRANSFER_LOT,
     "these units are not incoming, or are in another delivery; import the stock and "
     "the lots first"},
    {STATUS_QUOTA, INVENTORY_FIELD_OWNER,
     "the owner's open holds have reached owner_holds_max "
     "(unowned_holds_max without an owner); fulfil or release some"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_TTL,
     "the hold has reached its maximum lifetime (hold_ttl_max_s); commit "
     "it, or create another"},
    {STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SKU_ID,
     "this id is taken by another SKU, perhaps as an alias or a GTIN"},
    {STATUS_SKU_IN_USE, INVENTORY_FIELD_LOT_TRACKING,
     "lot_tracking cannot be reduced while lots or serial numbers are in stock; take "
     "them out first"},
    {STATUS_INVALID, INVENTORY_FIELD_LOT_TRACKING,
     "the SKU does not keep its stock by lot or serial number; set its lot_tracking "
     "first"},
    {STATUS_SKU_UNTRACKED, INVENTORY_FIELD_LOT_TRACKING,
     "a kit or an untracked SKU has no stock to keep by lot; set lot_tracking to NONE"},
    {STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_LOT_LABEL,
     "the level has too few units in this condition that have no lot or serial number "
     "yet; import its stock first, or release units with MoveStock"},
    {STATUS_INVALID, INVENTORY_FIELD_LOT_LABEL,
     "the lot has more serial numbers than these units; take those out of stock first"},
    {STATUS_INVALID, INVENTORY_FIELD_LOT_EXPIRY,
     "this lot is in stock with another expiry; leave expire_time out, or name "
     "another lot"},
    {STATUS_INVALID, INVENTORY_FIELD_LOT,
     "the lot has expired or is below its minimum shelf life, so its units cannot become "
     "sellable; take them out of "
     "on_hand"},
    {STATUS_INVALID, INVENTORY_FIELD_LOT_BLOCK,
     "the lot is blocked, so its units can neither ship nor become sellable; take "
     "another lot, or lift the block with UnblockLot"},
    {STATUS_NOT_FOUND, INVENTORY_FIELD_LOT_BLOCK,
     "the lot is not blocked; ListLots shows the blocked ones"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT_BLOCK,
     "a SKU has at most 10,000 blocked lots; lift old blocks with UnblockLot"},
    {STATUS_SKU_IN_USE, INVENTORY_FIELD_LOT_BLOCK,
     "the SKU has blocked lots, and would lose them; lift the blocks with UnblockLot "
     "first"},
    {STATUS_STOCK_CONTENDED, INVENTORY_FIELD_LOT_BLOCK,
     "a shipment of this lot is under way, and the lot is not blocked yet; try again"},
    {STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_LOT,
     "the order did not ship so many units of this lot from this location, or they are "
     "back; ListMovements shows what it shipped, and a line can name its location"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LOT,
     "a level has at most 1,000 lots, and its count 20,000 entries in 512 KiB; take old "
     "lots out first, or count without serial numbers"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_SERIALS,
     "a SKU has at most 250,000 serial numbers; keep it by lot instead"},
    {STATUS_NOT_FOUND, INVENTORY_FIELD_SERIALS,
     "a serial number is not in stock at this location, in this lot and in this "
     "condition, or is named twice; ListLots shows where it is"},
    {STATUS_ALREADY_EXISTS, INVENTORY_FIELD_SERIALS,
     "a serial number is in stock already or has shipped; use MoveStock or "
     "ReturnHold for it"},
    {STATUS_EXCEEDS_ORDER, INVENTORY_FIELD_SERIALS,
     "a serial number did not ship with this order from this location, or is back; "
     "ListMovements finds its order, and a line can name its location"},
    {STATUS_QUORUM_LOST, INVENTORY_FIELD_NONE,
     "another shard of the hold did not respond in time, and nothing was changed; check "
     "souk status, and retry with the same request_id"},
    {STATUS_NOT_FOUND, INVENTORY_FIELD_DONOR, "from_hold_id: no such hold"},
    {STATUS_INVALID, INVENTORY_FIELD_DONOR,
     "from_hold_id: the two holds have different channels"},
    {STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_LINES,
     "the hold would have more lines than setting hold_lines_max allows"},
    {STATUS_INVALID, INVENTORY_FIELD_HOLD_ID,
     "some lines of this hold shipped before the cluster was upgraded; finish it "
     "with "
     "FulfilHold or CancelHold without lines"},
};

/* NULL for other refusals. */
static const char *outcome_sentence(const struct inventory_outcome *outcome)
{
    for (size_t i = 0; i < sizeof outcome_sentences / sizeof outcome_sentences[0]; i++) {
        if (outcome_sentences[i].status == outcome->status &&
            outcome_sentences[i].field == outcome->field) {
            return outcome_sentences[i].text;
        }
    }
    return NULL;
}

void inventory_outcome_problem(const struct inventory_outcome *outcome,
                               struct problem *out_problem)
{
    const struct inventory_shortage *shortage = &outcome->shortages[0];
    char path[OUTCOME_PATH_BYTES];
    outcome_path(outcome, path);
    if (outcome->status == STATUS_ALREADY_EXISTS &&
        outcome->field == INVENTORY_FIELD_SERIALS && outcome->has_alias) {
        problem_set(out_problem, outcome->status, path,
                    "the serial number '%.*s' is elsewhere or has shipped; use MoveStock "
                    "or ReturnHold for it",
                    (int)outcome->alias.identifier.size,
                    (const char *)outcome->alias.identifier.data);
    } else if (outcome_sentence(outcome) != NULL) {
        problem_set(out_problem, outcome->status, path, "%s", outcome_sentence(outcome));
    } else if (outcome->field == INVENTORY_FIELD_DELIVERY_QUANTITY) {
        problem_set(out_problem, outcome->status, path,
                    "quantity: requested %" PRId64 ", but the delivery has %" PRId64
                    " %s",
                    shortage->requested, shortage->available,
                    outcome->status == STATUS_EXCEEDS_ORDER
                        ? "open; take fewer, or raise its quantity first, or receive "
                          "with allow_excess"
                        : "received already, which its quantity includes");
    } else if (outcome->status == STATUS_EXCEEDS_ORDER) {
        problem_set(out_problem, outcome->status, path,
                    "%s: requested %" PRId64 ", but the order has %" PRId64
                    " left for this; GetHold shows its lines",
                    path, shortage->requested, shortage->available);
    } else if (outcome->status == STATUS_INSUFFICIENT_STOCK &&
               outcome->shortage_count > 0) {
        problem_set(out_problem, outcome->status, path,
                    "requested %" PRId64 ", available %" PRId64 "%s", shortage->requested,
                    shortage->available,
                    outcome->field == INVENTORY_FIELD_LOT ? " in this lot" : "");
    } else if (outcome->field == INVENTORY_FIELD_CHANNEL) {
        problem_set(out_problem, outcome->status, path, "%s",
                    outcome->status == STATUS_NOT_FOUND
                        ? "the location does not serve this channel; add it to the "
                          "location's channels first"
                        : "at most 16 channels of a level have an allotment, and their "
                          "shares are at most 100% together; take some away first");
    } else if (outcome->field == INVENTORY_FIELD_REPLACES &&
               outcome->status == STATUS_NOT_FOUND) {
        problem_set(out_problem, outcome->status, path,
                    "%s: no such hold of this owner; see ListHolds", path);
    } else if (outcome->field == INVENTORY_FIELD_REPLACES &&
               outcome->status == STATUS_INVALID) {
        problem_set(out_problem, outcome->status, path,
                    "%s: that hold uses another channel; release it separately", path);
    } else if (outcome->status == STATUS_CANCELLED) {
        problem_set(out_problem, outcome->status, path,
                    "GetOutcome reported this request as not applied, so it never will "
                    "be; use a new request_id");
    } else if (outcome->status == STATUS_STOCK_COMPARE_FAILED) {
        problem_set(out_problem, outcome->status, path, "on_hand is %" PRId64,
                    outcome->level.buckets[STOCK_BUCKET_ON_HAND]);
    } else if (outcome->status == STATUS_SEQUENCE_GAP) {
        problem_set(out_problem, outcome->status, path,
                    "an earlier line is missing; resume after line %" PRIu64,
                    outcome->expected_line);
    } else {
        problem_set(out_problem, outcome->status, path, "%s",
                    status_text(outcome->status));
    }
}
