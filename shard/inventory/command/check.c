/* SPDX-License-Identifier: Apache-2.0 */
/* What can be refused without looking at any state. */
#include <stdio.h>

#include "shard/base/feature_level.h"
#include "shard/base/identifier.h"
#include "shard/base/sale.h"
#include "shard/base/utf8.h"
#include "shard/inventory/command/check_private.h"
#include "shard/inventory/geo.h"

bool check_refuse(struct check_fault *fault, enum inventory_field field, const char *path,
                  const char *message)
{
    fault->status = STATUS_INVALID;
    fault->field = field;
    fault->path = path;
    fault->message = message;
    return false;
}

static bool check_stock(struct slice sku_id, struct slice location_id,
                        enum stock_reason reason, struct slice reference,
                        struct check_fault *fault)
{
    if (!identifier_valid_at(sku_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    if (!identifier_valid_at(location_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id",
                            "not an id");
    }
    if ((unsigned)reason >= STOCK_REASON_HOLD) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reason",
                            "not a reason that a caller may give");
    }
    if (!check_utf8(reference, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reference",
                            "not UTF-8, or above 128 bytes");
    }
    return true;
}

static bool check_adjust(const struct inventory_stock_adjust *command,
                         struct check_fault *fault)
{
    if (!check_stock(command->sku_id, command->location_id, command->reason,
                     command->reference, fault)) {
        return false;
    }
    if (command->bucket < STOCK_BUCKET_ON_HAND ||
        command->bucket > STOCK_BUCKET_BACKORDER_LIMIT) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "bucket",
                            "not a bucket that a caller may change");
    }
    if (command->delta == 0) {
        return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "quantity", "is 0");
    }
    bool arrives = command->delta > 0 && (command->bucket == STOCK_BUCKET_ON_HAND ||
                                          command->bucket == STOCK_BUCKET_INCOMING);
    return check_trace(&command->trace, command->delta, fault) &&
           check_expiry(command->expire_ms, command->trace.lot, arrives, fault);
}

static bool check_set(const struct inventory_stock_set *command,
                      struct check_fault *fault)
{
    const uint32_t allowed = (1u << STOCK_BUCKET_HELD) - 2;
    if (!check_stock(command->sku_id, command->location_id, command->reason,
                     command->reference, fault)) {
        return false;
    }
    if (command->mask == 0 || (command->mask & ~allowed) != 0) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "mask",
                            "names no bucket, or one that a caller may not set");
    }
    for (unsigned i = STOCK_BUCKET_ON_HAND; i < STOCK_BUCKET_HELD; i++) {
        if ((command->mask & 1u << i) != 0 && command->buckets[i] < 0) {
            return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "on_hand",
                                "a quantity is negative");
        }
    }
    return check_lot_snapshot(command, fault);
}

static bool check_movable(enum stock_bucket bucket)
{
    return bucket >= STOCK_BUCKET_ON_HAND && bucket <= STOCK_BUCKET_INCOMING;
}

static bool check_move(const struct inventory_stock_move *command,
                       struct check_fault *fault)
{
    if (!check_stock(command->sku_id, command->location_id, command->reason,
                     command->reference, fault)) {
        return false;
    }
    if (!identifier_valid_at(command->to_location_id, fault->feature_level)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "to_location_id", "not an id");
    }
    if (!check_movable(command->bucket)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "from_bucket",
                            "not a bucket that holds units");
    }
    if (!check_movable(command->to_bucket)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "to_bucket",
                            "not a bucket that holds units");
    }
    if (command->quantity <= 0) {
        return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "quantity", "not above 0");
    }
    if (command->bucket == command->to_bucket &&
        slice_equal(command->location_id, command->to_location_id)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "to_bucket",
                            "the units are there already");
    }
    return (!inventory_trace_given(&command->trace) || check_level_3("lot", fault)) &&
           check_trace(&command->trace, command->quantity, fault) &&
           check_expiry(command->expire_ms, command->trace.lot,
                        command->bucket == STOCK_BUCKET_INCOMING, fault);
}

static bool check_channel(struct slice channel)
{
    return channel.size != 0 && check_utf8(channel, INVENTORY_ID_BYTES_MAX);
}

static bool check_allot(const struct inventory_stock_allot *command,
                        struct check_fault *fault)
{
    if (!check_stock(command->sku_id, command->location_id, STOCK_REASON_UNSPECIFIED,
                     slice_of(NULL, 0), fault)) {
        return false;
    }
    if (command->allotment_count == 0 ||
        command->allotment_count > INVENTORY_ALLOTMENTS_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "allotments",
                            "none, or more channels than a level may have");
    }
    for (uint32_t i = 0; i < command->allotment_count; i++) {
        const struct inventory_allotment *allotment = &command->allotments[i];
        fault->line = i;
        if (!check_channel(allotment->channel)) {
            return check_refuse(fault, INVENTORY_FIELD_CHANNEL, "channel",
                                "empty, not UTF-8, or above 128 bytes");
        }
        if (allotment->units < 0 || allotment->share > INVENTORY_SHARE_WHOLE ||
            (allotment->units > 0 && allotment->share > 0)) {
            return check_refuse(fault, INVENTORY_FIELD_CHANNEL, "share",
                                "units from 0 on, or a share of at most 10000");
        }
        if (allotment->taken < 0 || allotment->sold < 0) {
            return check_refuse(fault, INVENTORY_FIELD_CHANNEL, "taken",
                                "taken and sold are not below 0");
        }
        for (uint32_t before = 0; before < i; before++) {
            if (slice_equal(command->allotments[before].channel, allotment->channel)) {
                return check_refuse(fault, INVENTORY_FIELD_CHANNEL, "channel",
                                    "named twice");
            }
        }
    }
    fault->line = 0;
    return true;
}

static bool check_count_id(struct slice count_id, struct check_fault *fault)
{
    return identifier_plain(count_id) ||
           check_refuse(fault, INVENTORY_FIELD_COUNT_ID, "count_id", "not an id");
}

static bool check_count_start(const struct inventory_count_start *command,
                              struct check_fault *fault)
{
    if (!check_count_id(command->count_id, fault)) {
        return false;
    }
    return identifier_valid_at(command->location_id, fault->feature_level) ||
           check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id", "not an id");
}

static bool check_count_submit(const struct inventory_count_submit *command,
                               struct check_fault *fault)
{
    if (!check_count_id(command->count_id, fault)) {
        return false;
    }
    if (command->line_count == 0 || command->line_count > INVENTORY_COUNT_SUBMIT_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                            "none, or more than one call may count");
    }
    for (uint32_t i = 0; i < command->line_count; i++) {
        fault->line = i;
        if (!identifier_valid_at(command->lines[i].sku_id, fault->feature_level)) {
            return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
        }
        if (command->lines[i].counted < 0) {
            return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "counted", "below 0");
        }
        for (uint32_t k = 0; command->lines[i].lots.size > 0 && k < i; k++) {
            if (slice_equal(command->lines[k].sku_id, command->lines[i].sku_id)) {
                return check_refuse(fault, INVENTORY_FIELD_OTHER, "lots",
                                    "a SKU is on two lines; put its lots on one");
            }
        }
        const struct inventory_stock_set value = {.mask = 1u << STOCK_BUCKET_ON_HAND,
                                                  .buckets[STOCK_BUCKET_ON_HAND] =
                                                      command->lines[i].counted,
                                                  .lots = command->lines[i].lots};
        if (!check_lot_snapshot(&value, fault)) {
            return false;
        }
    }
    fault->line = 0;
    return true;
}

static bool check_ttl(enum hold_ttl_kind kind, int64_t ttl_ms, int64_t life_max_ms,
                      struct check_fault *fault)
{
    if ((unsigned)kind > HOLD_TTL_TIME ||
        (kind != HOLD_TTL_TIME && (ttl_ms <= 0 || ttl_ms > life_max_ms))) {
        return check_refuse(fault, INVENTORY_FIELD_TTL, "ttl",
                            "not above 0, or above the longest life of a hold");
    }
    return true;
}

static bool check_lines(const struct inventory_hold_line *lines, uint32_t line_count,
                        struct check_fault *fault)
{
    for (uint32_t i = 0; i < line_count; i++) {
        const struct inventory_hold_line *line = &lines[i];
        fault->line = i;
        if (!identifier_valid_at(line->sku_id, fault->feature_level)) {
            return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
        }
        if (line->location_id.size != 0 &&
            !identifier_valid_at(line->location_id, fault->feature_level)) {
            return check_refuse(fault, INVENTORY_FIELD_LOCATION_ID, "location_id",
                                "not an id");
        }
        if (line->quantity <= 0) {
            return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "quantity",
                                "not above 0");
        }
        uint32_t kit = line->kit_role - (uint32_t)KIT_ROLE_PART;
        if (line->kit_role != KIT_ROLE_NONE &&
            (fault->feature_level < FEATURE_LEVEL_3 ||
             (line->kit_role >= KIT_ROLE_PART &&
              (kit >= i || lines[kit].kit_role != KIT_ROLE_KIT)))) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                                "no part of a kit");
        }
    }
    fault->line = 0;
    return true;
}

static bool check_replaces(const struct inventory_hold_create *command,
                           struct check_fault *fault)
{
    const struct inventory_hold_id *ids = command->replaces;
    if (command->replace_count > INVENTORY_REPLACES_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "replaces", "more than 16");
    }
    for (uint32_t i = 1; i < command->replace_count; i++) {
        fault->line = i;
        if (ids[i].anchor != ids[0].anchor) {
            return check_refuse(fault, INVENTORY_FIELD_REPLACES, "replaces",
                                "holds that began with different SKUs cannot be replaced "
                                "together; combine them with MergeHolds first");
        }
        for (uint32_t k = 0; k < i; k++) {
            if (ids[k].unique == ids[i].unique) {
                return check_refuse(fault, INVENTORY_FIELD_REPLACES, "replaces",
                                    "named twice");
            }
        }
    }
    fault->line = 0;
    return true;
}

static bool check_prices(const struct inventory_hold_create *command,
                         struct check_fault *fault)
{
    if (command->prices.size == 0) {
        return true;
    }
    return check_level_2(true, "quote_token", fault) &&
           (!prices_need_level_3(command->prices) ||
            check_level_3("quote_token", fault)) &&
           ((prices_valid(command->prices) &&
             prices_cover(command->prices, command->lines, command->line_count)) ||
            check_refuse(fault, INVENTORY_FIELD_OTHER, "quote_token",
                         "the quote is for other SKUs or quantities; quote these lines"));
}

bool check_level_3(const char *path, struct check_fault *fault)
{
    return fault->feature_level >= FEATURE_LEVEL_3 ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, path, "needs feature level 3");
}

static bool check_buyer(struct slice buyer, struct check_fault *fault)
{
    struct sale_buyer decoded;
    return buyer.size == 0 ||
           (check_level_3("buyer", fault) &&
            (sale_buyer_decode(buyer, &decoded) ||
             check_refuse(fault, INVENTORY_FIELD_OTHER, "buyer", "is malformed")));
}

static bool check_sale_ack(const struct inventory_hold_message *command,
                           struct check_fault *fault)
{
    (void)command;
    return check_level_3("buyer", fault);
}

static bool check_create(const struct inventory_hold_create *command,
                         struct check_fault *fault)
{
    if (!check_buyer(command->buyer, fault) ||
        (command->allow_preorder && !check_level_3("allow_preorder", fault)) ||
        (command->fewest_parcels && !check_level_3("fewest_parcels", fault))) {
        return false;
    }
    if (command->line_count == 0 || command->line_count > command->lines_max ||
        command->line_count > INVENTORY_HOLD_LINES_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                            "none, or more than a hold may have");
    }
    if (!check_lines(command->lines, command->line_count, fault)) {
        return false;
    }
    if (!check_level_2(command->allow_split, "allow_split", fault) ||
        !check_prices(command, fault) ||
        (command->details.size > 0 && !check_details(command, fault))) {
        return false;
    }
    if (command->allow_split &&
        command->line_count > INVENTORY_HOLD_LINES_MAX / INVENTORY_SPLIT_MAX) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                            "at most 625 with allow_split");
    }
    if (command->mode != HOLD_MODE_ALL_OR_NOTHING &&
        command->mode != HOLD_MODE_BEST_EFFORT) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "mode", "no such mode");
    }
    if (!check_utf8(command->owner, INVENTORY_ID_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OWNER, "owner",
                            "not UTF-8, or above 128 bytes");
    }
    if (!check_utf8(command->reference, INVENTORY_REFERENCE_BYTES_MAX)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "reference",
                            "not UTF-8, or above 128 bytes");
    }
    if (command->channel.size != 0 && !check_channel(command->channel)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "channel",
                            "not UTF-8, or above 128 bytes");
    }
    if (!geo_on_globe(command->near)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "near",
                            "off the globe; degrees times 10^7, latitude within 90, "
                            "longitude within 180");
    }
    return check_replaces(command, fault) &&
           check_ttl(command->ttl_kind, command->ttl_ms, command->life_max_ms, fault);
}

static bool check_source_open(const struct inventory_source_open *command,
                              struct check_fault *fault)
{
    if (fault->feature_level >= FEATURE_LEVEL_3 &&
        (!check_utf8(command->name, INVENTORY_ID_BYTES_MAX) ||
         !check_utf8(command->warehouse, INVENTORY_WAREHOUSE_BYTES_MAX))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "source_id",
                            "too long, or not UTF-8");
    }
    return command->source.epoch != 0 ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "source_epoch", "not above 0");
}

static bool check_source_delete(const struct inventory_source_delete *command,
                                struct check_fault *fault)
{
    (void)command;
    return check_level_3("source_id", fault);
}

static bool check_orphan_release(const struct inventory_orphan_release *command,
                                 struct check_fault *fault)
{
    for (uint32_t i = 0; i < command->claim.line_count; i++) {
        const struct inventory_claim_line *line = &command->claim.lines[i];
        if (line->shipped < 0 || line->shipped > line->quantity) {
            return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "lines",
                                "a quantity is out of range");
        }
    }
    return check_level_3("hold_ids", fault);
}

/* Items are looked at one by one as they are decided: each may be refused by itself. */
static bool check_source_update(const struct inventory_source_update *update,
                                struct check_fault *fault)
{
    uint64_t before = update->prev;
    if (update->item_count == 0 || update->item_count > INVENTORY_SOURCE_ITEMS_MAX ||
        update->on_missing < INVENTORY_MISSING_REFUSE ||
        update->on_missing > INVENTORY_MISSING_CREATE ||
        !key_range_valid(update->range)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "updates",
                            "none or too many, or a rule of no known kind");
    }
    for (uint32_t i = 0; i < update->item_count; i++) {
        if (update->items[i].sequence <= before) {
            return check_refuse(fault, INVENTORY_FIELD_OTHER, "updates",
                                "sequences that do not grow");
        }
        before = update->items[i].sequence;
    }
    return true;
}

static bool check_recall(const struct inventory_hold_message *message, bool states,
                         struct check_fault *fault)
{
    const struct inventory_recall *recall = &message->recall;
    struct price_reader reader;
    struct price_item item;
    bool valid = states && message->prices.size > 0 &&
                 (unsigned)recall->step <= RECALL_ABSENT && recall->create_ms >= 0;
    if (valid && recall->step == RECALL_FOUND) {
        prices_open(&reader, recall->prices);
        valid = recall->key == message->sku_hash && prices_valid(recall->prices) &&
                prices_next(&reader, &item);
    }
    return check_level_3("recall", fault) &&
           (valid || check_refuse(fault, INVENTORY_FIELD_OTHER, "recall", "malformed"));
}

/* Another shard has made it; an old or damaged log may hold anything. */
bool check_message(enum inventory_command_kind kind,
                   const struct inventory_hold_message *message,
                   struct check_fault *fault)
{
    bool prepares = kind == INVENTORY_HOLD_PREPARE;
    bool states = kind == INVENTORY_HOLD_STATE;
    if ((unsigned)message->report > HOLD_REPORT_SHORT ||
        (states && ((unsigned)message->state < HOLD_STATE_HELD ||
                    (unsigned)message->state > HOLD_STATE_ABORTED ||
                    message->state == HOLD_STATE_TENTATIVE))) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "state", "no such state");
    }
    if (message->recall.step != RECALL_NONE && !check_recall(message, states, fault)) {
        return false;
    }
    if (message->prices.size > 0 && (prepares || states)) {
        return check_level_2(true, "prices", fault) &&
               (!prices_need_level_3(message->prices) ||
                check_level_3("prices", fault)) &&
               ((prices_valid(message->prices) &&
                 check_utf8(message->reference, INVENTORY_REFERENCE_BYTES_MAX)) ||
                check_refuse(fault, INVENTORY_FIELD_OTHER, "prices", "malformed"));
    }
    if (message->line_count > INVENTORY_HOLD_LINES_MAX ||
        message->shortage_count > INVENTORY_SHORTAGES_MAX ||
        (prepares && message->line_count == 0)) {
        return check_refuse(fault, INVENTORY_FIELD_OTHER, "lines",
                            "none, or more than a hold may have");
    }
    for (uint32_t i = 0; i < message->line_count; i++) {
        const struct inventory_message_line *line = &message->lines[i];
        if (line->quantity < (prepares ? 1 : 0) ||
            (line->location_id.size != 0 &&
             !identifier_valid_at(line->location_id, fault->feature_level))) {
            return check_refuse(fault, INVENTORY_FIELD_QUANTITY, "lines",
                                "a quantity or a location is none");
        }
    }
    if (prepares && (!identifier_valid_at(message->sku_id, fault->feature_level) ||
                     !check_utf8(message->reference, INVENTORY_REFERENCE_BYTES_MAX) ||
                     !check_utf8(message->channel, INVENTORY_ID_BYTES_MAX))) {
        return check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
    }
    return geo_on_globe(message->near) ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "near", "off the globe");
}

static bool check_prepare(const struct inventory_hold_message *command,
                          struct check_fault *fault)
{
    return check_message(INVENTORY_HOLD_PREPARE, command, fault);
}

static bool check_state(const struct inventory_hold_message *command,
                        struct check_fault *fault)
{
    return check_message(INVENTORY_HOLD_STATE, command, fault);
}

/* VOTE, ACK and QUESTION. */
static bool check_report(const struct inventory_hold_message *command,
                         struct check_fault *fault)
{
    return check_message(INVENTORY_HOLD_ACK, command, fault);
}

static bool check_sku_delete(const struct inventory_sku_delete *command,
                             struct check_fault *fault)
{
    return identifier_valid_at(command->sku_id, fault->feature_level) ||
           check_refuse(fault, INVENTORY_FIELD_SKU_ID, "sku_id", "not an id");
}

static bool check_alias_reserve(const struct inventory_alias_reserve *command,
                                struct check_fault *fault)
{
    return check_alias(command->identifier, command->sku_id, fault);
}

static bool check_alias_settle(const struct inventory_alias_settle *command,
                               struct check_fault *fault)
{
    return check_alias(command->identifier, command->sku_id, fault);
}

static bool check_product_delete(const struct inventory_product_delete *command,
                                 struct check_fault *fault)
{
    return check_product_id(command->product_id, fault);
}

static bool check_generate(const struct inventory_product_generate *command,
                           struct check_fault *fault)
{
    return check_product_id(command->product_id, fault);
}

static bool check_count_close(const struct inventory_count_close *command,
                              struct check_fault *fault)
{
    return check_count_id(command->count_id, fault);
}

static bool check_extend(const struct inventory_hold_change *command,
                         struct check_fault *fault)
{
    return check_ttl(command->ttl_kind, command->ttl_ms, command->life_max_ms, fault);
}

static bool check_commit(const struct inventory_hold_change *command,
                         struct check_fault *fault)
{
    return check_level_2(command->require_stock, "require_stock", fault) &&
           check_buyer(command->buyer, fault) &&
           check_lines(command->lines, command->line_count, fault);
}

static bool check_tick(const struct inventory_tick *command, struct check_fault *fault)
{
    return (command->sku_count <= INVENTORY_TICK_NAMES_MAX &&
            command->hold_count <= INVENTORY_TICK_NAMES_MAX) ||
           check_refuse(fault, INVENTORY_FIELD_OTHER, "tick", "too many names");
}

static bool check_nothing(const void *command, struct check_fault *fault)
{
    (void)command;
    (void)fault;
    return true;
}

bool check_command(const struct inventory_command *command, uint32_t feature_level,
                   struct check_fault *out_fault)
{
    *out_fault =
        (struct check_fault){.path = "", .message = "", .feature_level = feature_level};
#define COMMAND_CHECK(name, number, payload, field, identity, key, check, ...)           \
    case name:                                                                           \
        return check(&command->payload, out_fault);
    switch (command->kind) {
        INVENTORY_COMMANDS(COMMAND_CHECK)
    }
#undef COMMAND_CHECK
    return check_refuse(out_fault, INVENTORY_FIELD_OTHER, "command", "of no known kind");
}

static bool check_of_line(const struct inventory_command *command,
                          enum inventory_field field)
{
    return (command->kind == INVENTORY_HOLD_CREATE ||
            command->kind == INVENTORY_HOLD_COMMIT ||
            command->kind == INVENTORY_COUNT_SUBMIT) &&
           (field == INVENTORY_FIELD_SKU_ID || field == INVENTORY_FIELD_LOCATION_ID ||
            field == INVENTORY_FIELD_QUANTITY);
}

enum status inventory_command_check(const struct inventory_command *command,
                                    struct problem *problem)
{
    return inventory_command_check_at(command, FEATURE_LEVEL_NEWEST, problem);
}

enum status inventory_command_check_at(const struct inventory_command *command,
                                       uint32_t feature_level, struct problem *problem)
{
    struct check_fault fault;
    char path[sizeof problem->field];
    if (check_command(command, feature_level, &fault)) {
        return STATUS_OK;
    }
    if (problem == NULL) {
        return fault.status;
    }
    if (fault.field == INVENTORY_FIELD_CHANNEL) {
        snprintf(path, sizeof path, "allotments[%u].%s", fault.line, fault.path);
    } else if (fault.field == INVENTORY_FIELD_REPLACES) {
        snprintf(path, sizeof path, "%s[%u]", fault.path, fault.line);
    } else if (check_of_line(command, fault.field)) {
        snprintf(path, sizeof path, "lines[%u].%s", fault.line, fault.path);
    } else {
        snprintf(path, sizeof path, "%s", fault.path);
    }
    return problem_set(problem, fault.status, path, "%s: %s", path, fault.message);
}

const char *check_field_path(enum inventory_field field)
{
    static const char *const paths[INVENTORY_FIELD_LAST + 1] = {
        [INVENTORY_FIELD_SKU_ID] = "sku_id",
        [INVENTORY_FIELD_LOCATION_ID] = "location_id",
        [INVENTORY_FIELD_QUANTITY] = "quantity",
        [INVENTORY_FIELD_DELIVERY_QUANTITY] = "quantity",
        [INVENTORY_FIELD_DELIVERY] = "reference",
        [INVENTORY_FIELD_BUYER] = "buyer",
        [INVENTORY_FIELD_QUOTE] = "quote_token",
        [INVENTORY_FIELD_QUOTE_TOTALS] = "quote_token",
        [INVENTORY_FIELD_LIST_PRICES] = "sku.list_prices",
        [INVENTORY_FIELD_ATTRIBUTE_LISTS] = "sku.attribute_lists",
        [INVENTORY_FIELD_HOLD_ID] = "hold_id",
        [INVENTORY_FIELD_OWNER] = "owner",
        [INVENTORY_FIELD_TTL] = "ttl",
        [INVENTORY_FIELD_ETAG] = "etag",
        [INVENTORY_FIELD_REQUEST_ID] = "request_id",
        [INVENTORY_FIELD_TO_LOCATION_ID] = "to_location_id",
        [INVENTORY_FIELD_COUNT_ID] = "count_id",
        [INVENTORY_FIELD_CHANNEL] = "channel",
        [INVENTORY_FIELD_IDENTIFIER] = "identifier",
        [INVENTORY_FIELD_PRODUCT_ID] = "product_id",
        [INVENTORY_FIELD_UPDATE_MASK] = "update_mask",
        [INVENTORY_FIELD_REPLACES] = "replaces",
        [INVENTORY_FIELD_UNIT] = "sku.unit",
        [INVENTORY_FIELD_KIT] = "sku_id",
        [INVENTORY_FIELD_TRACKING] = "sku.tracking",
        [INVENTORY_FIELD_LOT] = "lot",
        [INVENTORY_FIELD_LOT_LABEL] = "lot",
        [INVENTORY_FIELD_LOT_BLOCK] = "lot",
        [INVENTORY_FIELD_DELIVERY_LOT] = "lot",
        [INVENTORY_FIELD_SERIALS] = "serials",
        [INVENTORY_FIELD_DELIVERY_SERIALS] = "serials",
        [INVENTORY_FIELD_TRANSFER_LOT] = "transfer_lot",
        [INVENTORY_FIELD_LOT_EXPIRY] = "expire_time",
        [INVENTORY_FIELD_LOT_TRACKING] = "sku.lot_tracking",
        [INVENTORY_FIELD_DONOR] = "from_hold_id",
        [INVENTORY_FIELD_LINES] = "lines",
    };
    return field <= INVENTORY_FIELD_LAST && paths[field] != NULL ? paths[field] : "";
}
