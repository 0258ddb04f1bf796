/* SPDX-License-Identifier: Apache-2.0 */
/* What SKU shards are asked and answer, field by field. */
#include "server/host/call_bytes_private.h"
#include "shard/base/assert.h"
#include "shard/inventory/catalog_forms.h"
#include "shard/inventory/order_details.h"
#include "shard/replica/command.h"

WIRE_KNOWS(inventory_level, 184);
WIRE_KNOWS(inventory_expiry, 24);
WIRE_KNOWS(inventory_allotment, 64);
WIRE_KNOWS(inventory_hold, 152);
WIRE_KNOWS(inventory_hold_line, 96);
WIRE_KNOWS(inventory_alias, 48);
WIRE_KNOWS(inventory_movement, 496);
WIRE_KNOWS(inventory_query, 408); /* location_set, slicing and now_ms do not travel */
WIRE_KNOWS(inventory_availability, 96);
WIRE_KNOWS(inventory_counters, 104);
WIRE_KNOWS(inventory_answer, 456);
WIRE_KNOWS(inventory_hold_event, 192);
WIRE_KNOWS(inventory_open_count, 80);
WIRE_KNOWS(inventory_counted, 32);
WIRE_KNOWS(inventory_outcome, 1328 + sizeof(struct inventory_sku) +
                                  sizeof(struct inventory_product) +
                                  sizeof(struct inventory_location));
WIRE_KNOWS(inventory_source_outcome, 80);
WIRE_KNOWS(inventory_source_failure, 40);
WIRE_KNOWS(inventory_check, 72);
WIRE_KNOWS(inventory_check_line, 32);
WIRE_KNOWS(inventory_count_totals, 80);
WIRE_KNOWS(inventory_leg, 160);
WIRE_KNOWS(inventory_movements_wanted, 64);

static void wire_alias(struct wire *wire, struct inventory_alias *alias)
{
    wire_slice(wire, &alias->identifier);
    wire_slice(wire, &alias->sku_id);
    WIRE_BOUNDED(wire, alias->state, INVENTORY_ALIAS_BOUND);
    wire_fixed(wire, &alias->by);
}

static void wire_buckets(struct wire *wire, int64_t buckets[STOCK_BUCKET_COUNT])
{
    for (unsigned i = 1; i < STOCK_BUCKET_COUNT; i++) {
        wire_i64(wire, &buckets[i]);
    }
}

static void wire_allotment(struct wire *wire, struct inventory_allotment *allotment)
{
    wire_slice(wire, &allotment->channel);
    wire_i64(wire, &allotment->units);
    wire_u32(wire, &allotment->share);
    wire_i64(wire, &allotment->taken);
    wire_i64(wire, &allotment->sold);
    wire_i64(wire, &allotment->left);
    wire_i64(wire, &allotment->available);
}

static void wire_level(struct wire *wire, struct inventory_level *level)
{
    wire_slice(wire, &level->sku_id);
    wire_slice(wire, &level->location_id);
    const int64_t balance =
        wire_zigzag(wire, level->deficit > 0 ? -level->deficit
                                             : level->buckets[STOCK_BUCKET_ON_HAND]);
    if (!wire_writes(wire)) {
        inventory_level_set_balance(level, balance);
    }
    for (unsigned i = STOCK_BUCKET_ON_HAND + 1; i < STOCK_BUCKET_COUNT; i++) {
        wire_i64(wire, &level->buckets[i]);
    }
    wire_i64(wire, &level->available);
    wire_i64(wire, &level->shortfall);
    wire_fixed(wire, &level->etag);
    wire_i64(wire, &level->update_ms);
    WIRE_LIST(wire, level->allotments, level->allotment_count, wire_allotment);
    wire_i64(wire, &level->common);
}

static void wire_hold_id(struct wire *wire, struct inventory_hold_id *id)
{
    wire_fixed(wire, &id->anchor);
    wire_fixed(wire, &id->unique);
}

/* True: the counters follow. */
static bool wire_line_flags(struct wire *wire, struct inventory_hold_line *line)
{
    enum {
        FULFILLED = 1,
        COUNTED = 2,
        ROLE_SHIFT = 2,
    };
    uint32_t number =
        wire_number(wire,
                    (line->fulfilled ? FULFILLED : 0) |
                        (inventory_line_extended(line) ? COUNTED : 0) |
                        (uint32_t)line->kit_role << ROLE_SHIFT,
                    ((uint32_t)UINT16_MAX << ROLE_SHIFT) + COUNTED + FULFILLED);
    WIRE_SET(wire, line->fulfilled, number & FULFILLED);
    WIRE_SET(wire, line->kit_role, number >> ROLE_SHIFT);
    return number & COUNTED;
}

static void wire_hold(struct wire *wire, struct inventory_hold *hold)
{
    wire_hold_id(wire, &hold->hold_id);
    WIRE_BOUNDED(wire, hold->state, HOLD_STATE_ABORTED);
    wire_slice(wire, &hold->owner);
    wire_slice(wire, &hold->reference);
    wire_slice(wire, &hold->channel);
    struct inventory_hold_line *lines =
        wire_items(wire, hold->lines, &hold->line_count, sizeof *lines);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        wire_slice(wire, &lines[i].sku_id);
        wire_slice(wire, &lines[i].location_id);
        wire_i64(wire, &lines[i].quantity);
        wire_i64(wire, &lines[i].granted);
        if (wire_line_flags(wire, &lines[i])) {
            wire_i64(wire, &lines[i].shipped);
            wire_i64(wire, &lines[i].cancelled);
            wire_i64(wire, &lines[i].returned);
            wire_i64(wire, &lines[i].backordered);
            wire_i64(wire, &lines[i].missing);
        }
    }
    WIRE_SET(wire, hold->lines, lines);
    wire_bool(wire, &hold->allow_backorder);
    wire_i64(wire, &hold->create_ms);
    wire_i64(wire, &hold->expire_ms);
    wire_i64(wire, &hold->end_ms);
    if (wire_bool_extended(wire, &hold->unsettled, hold_has_money(hold))) {
        hold_money_wire(wire, hold);
    }
    if (hold->details.size > 0) {
        wire_bool(wire, &hold->has_buyer);
        WIRE_BOUNDED(wire, hold->buyer_bucket, SALE_BUCKETS - 1);
    }
}

static void wire_position(struct wire *wire, struct ledger_position *position)
{
    wire_u64(wire, &position->shard_id);
    wire_u64(wire, &position->index);
    wire_u32(wire, &position->sub);
}

static void wire_hold_event(struct wire *wire, struct inventory_hold_event *event)
{
    WIRE_BOUNDED(wire, event->kind, HOLD_EVENT_LAST);
    wire_hold(wire, &event->hold);
    wire_i64(wire, &event->log_ms);
    wire_position(wire, &event->position);
}

/* The reason, and the fields of feature level 2 if a bit beside it announces them. */
static void wire_reason(struct wire *wire, struct inventory_movement *movement)
{
    enum {
        REASON_EXTENDED = 0x40
    };
    bool extended = movement->occurred_ms != 0 || inventory_trace_given(&movement->trace);
    uint32_t number = movement->reason | (extended ? REASON_EXTENDED : 0);
    wire_u32(wire, &number);
    if ((number & ~(uint32_t)REASON_EXTENDED) > STOCK_REASON_LAST) {
        wire_fail(wire);
        number = 0;
    }
    WIRE_SET(wire, movement->reason, number & ~(uint32_t)REASON_EXTENDED);
    if (number & REASON_EXTENDED) {
        wire_i64(wire, &movement->occurred_ms);
        wire_slice(wire, &movement->trace.lot);
        wire_slice(wire, &movement->trace.serials);
    }
}

static void wire_movement(struct wire *wire, struct inventory_movement *movement)
{
    wire_slice(wire, &movement->sku_id);
    wire_slice(wire, &movement->location_id);
    wire_reason(wire, movement);
    wire_slice(wire, &movement->reference);
    wire_hold_id(wire, &movement->hold_id);
    wire_fixed(wire, &movement->request_high);
    wire_fixed(wire, &movement->request_low);
    wire_buckets(wire, movement->before);
    wire_buckets(wire, movement->after);
    wire_i64(wire, &movement->log_ms);
    wire_position(wire, &movement->position);
    wire_position(wire, &movement->previous);
    wire_u64(wire, &movement->sequence);
    wire_slice(wire, &movement->to.location_id);
    if (movement->to.location_id.size > 0) {
        wire_buckets(wire, movement->to.before);
        wire_buckets(wire, movement->to.after);
    }
}

static void wire_count_totals(struct wire *wire, struct inventory_count_totals *count)
{
    wire_slice(wire, &count->location_id);
    wire_i64(wire, &count->start_ms);
    wire_u64(wire, &count->lines);
    wire_u64(wire, &count->changed);
    wire_u64(wire, &count->missing);
    wire_u64(wire, &count->cut);
    wire_i64(wire, &count->found);
    wire_i64(wire, &count->lost);
}

/* As many as there are SKUs in the question; a question without any has no lines. */
static void wire_check_lines(struct wire *wire, struct inventory_query *query)
{
    bool has = query->check_lines != NULL, dated = false;
    uint32_t count = query->sku_count;
    for (uint32_t i = 0; has && wire_writes(wire) && i < count; i++) {
        dated = dated || query->check_lines[i].not_before_ms != 0;
    }
    dated = wire_bool_extended(wire, &has, dated);
    if (!has) {
        return;
    }
    struct inventory_check_line *lines =
        wire_items(wire, query->check_lines, &count, sizeof *lines);
    if (count != query->sku_count) {
        wire_fail(wire);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        wire_i64(wire, &lines[i].quantity);
        wire_slice(wire, &lines[i].location_id);
        if (dated) {
            wire_i64(wire, &lines[i].not_before_ms);
        }
    }
    WIRE_SET(wire, query->check_lines, lines);
}

static void wire_check(struct wire *wire, struct inventory_check *check)
{
    wire_status(wire, &check->status);
    if (wire_bool_extended(wire, &check->missing_location,
                           check->backordered > 0 || check->promise_ms != 0)) {
        wire_i64(wire, &check->backordered);
        wire_i64(wire, &check->promise_ms);
    }
    wire_i64(wire, &check->requested);
    wire_i64(wire, &check->available);
    wire_slice(wire, &check->location_id);
    wire_i64(wire, &check->location_available);
    wire_i64(wire, &check->distance_m);
}

/* The command whose outcome is asked for, as it stands in logs. */
static void wire_asked(struct wire *wire, struct inventory_query *query)
{
    bool has = query->asked != NULL;
    wire_bool(wire, &has);
    if (has != (query->kind == INVENTORY_QUERY_OUTCOME)) {
        wire_fail(wire);
        return;
    }
    if (!has) {
        return;
    }
    if (wire_writes(wire)) {
        struct slice bytes = {0};
        struct arena arena;
        arena_init(&arena, NULL, 0, 0);
        enum status status = command_encode_sku(query->asked, &arena, &bytes);
        ASSERT(status == STATUS_OK); /* it was proposed so */
        encode_bytes(wire->out, bytes);
        arena_close(&arena);
        return;
    }
    struct inventory_command *asked = arena_zalloc(wire->arena, sizeof *asked);
    if (asked == NULL ||
        command_decode_sku(read_bytes(wire->in), wire->arena, asked) != STATUS_OK) {
        wire_fail(wire);
        return;
    }
    query->asked = asked;
}

void wire_inventory_query(struct wire *wire, struct inventory_query *query)
{
    WIRE_BOUNDED(wire, query->kind, INVENTORY_QUERY_LAST);
    WIRE_LIST(wire, query->sku_ids, query->sku_count, wire_slice);
    WIRE_LIST(wire, query->sku_hashes, query->sku_hash_count, wire_fixed);
    WIRE_LIST(wire, query->location_ids, query->location_count, wire_slice);
    wire_bool(wire, &query->locations_known);
    wire_slice(wire, &query->demand.channel);
    wire_i64(wire, &query->demand.quantity);
    if (wire_bool_extended(wire, &query->demand.allow_backorder,
                           query->demand.allow_split || query->demand.allow_preorder ||
                               query->wanted.lot.size > 0 ||
                               query->wanted.serial.size > 0)) {
        wire_two_bools(wire, &query->demand.allow_split, &query->demand.allow_preorder);
        wire_slice(wire, &query->wanted.lot);
        wire_slice(wire, &query->wanted.serial);
    }
    wire_bool(wire, &query->as_known);
    wire_hold_id(wire, &query->hold_id);
    WIRE_LIST(wire, query->hold_ids, query->hold_id_count, wire_hold_id);
    wire_slice(wire, &query->owner);
    wire_position(wire, &query->from);
    wire_bool(wire, query->kind == INVENTORY_QUERY_AVAILABILITY ? &query->with_held
                                                                : &query->homes_only);
    wire_slice(wire, query->kind == INVENTORY_QUERY_SKU_LIST ? &query->price_scope
                                                             : &query->identifier);
    wire_slice(wire, query->kind == INVENTORY_QUERY_SKU_LIST ? &query->words
                                                             : &query->product_id);
    wire_check_lines(wire, query);
    wire_i32(wire, &query->near_latitude_e7);
    wire_i32(wire, &query->near_longitude_e7);
    wire_slice(wire, &query->wanted.reference);
    wire_i64(wire, &query->wanted.start_ms);
    wire_i64(wire, &query->wanted.end_ms);
    wire_i64(wire, &query->keep_ms);
    /* Older nodes ignore this flag of AVAILABILITY, and answer with whole SKUs. */
    wire_bool(wire, query->kind == INVENTORY_QUERY_AVAILABILITY ? &query->brief
                                                                : &query->sellable);
    wire_slice(wire, &query->filter);
    wire_u32(wire, &query->look_max);
    wire_u32(wire, &query->page_size);
    wire_slice(wire, &query->page_token);
    wire_asked(wire, query);
    if (query->kind == INVENTORY_QUERY_ORDER_SEARCH) {
        wire_u8(wire, &query->order_states);
        wire_two_bools(wire, &query->ready, &query->newest_first);
    }
}

static void wire_availability(struct wire *wire, struct inventory_availability *item)
{
    bool has_sku = item->sku != NULL;
    if (wire_bool_extended(wire, &item->found, item->expiries.size > 0)) {
        wire_slice(wire, &item->expiries);
    }
    if (wire_bool_extended(wire, &item->sellable, item->expire_ms != 0)) {
        wire_i64(wire, &item->expire_ms);
    }
    wire_fixed(wire, &item->sku_hash);
    wire_bool(wire, &has_sku);
    if (has_sku) {
        uint32_t one = 1;
        struct inventory_sku *sku = wire_items(wire, item->sku, &one, sizeof *sku);
        if (sku != NULL && one == 1) {
            sku_frame_wire(wire, sku);
        }
        WIRE_SET(wire, item->sku, sku);
    }
    wire_i64(wire, &item->available);
    wire_i64(wire, &item->best_available);
    wire_slice(wire, &item->best_location_id);
}

void wire_inventory_counters(struct wire *wire, struct inventory_counters *counters)
{
    wire_u64(wire, &counters->skus);
    wire_u64(wire, &counters->locations);
    wire_u64(wire, &counters->levels);
    wire_i64(wire, &counters->units_on_hand);
    wire_u64(wire, &counters->holds_open);
    wire_u64(wire, &counters->holds_expired);
    wire_u64(wire, &counters->holds_unsettled);
    wire_u64(wire, &counters->movements);
    wire_u64(wire, &counters->requests);
    wire_u64(wire, &counters->request_bytes);
    wire_u64(wire, &counters->imports);
    wire_u64(wire, &counters->imports_refused);
    wire_u64(wire, &counters->memory_bytes);
}

/* What became of a request, if that was the question. */
static void wire_told(struct wire *wire, struct inventory_answer *answer)
{
    bool has = answer->outcome != NULL;
    wire_bool(wire, &has);
    if (has) {
        uint32_t one = 1;
        struct inventory_outcome *outcome =
            wire_items(wire, answer->outcome, &one, sizeof *outcome);
        if (outcome != NULL && one == 1) {
            wire_inventory_outcome(wire, outcome);
        }
        WIRE_SET(wire, answer->outcome, outcome);
    }
    WIRE_LIST(wire, answer->pending_hashes, answer->pending_count, wire_fixed);
}

static void wire_counted(struct wire *wire, struct inventory_counted *line)
{
    wire_slice(wire, &line->sku_id);
    wire_i64(wire, &line->counted);
    wire_i64(wire, &line->baseline);
}

static void wire_open_count(struct wire *wire, struct inventory_open_count *count)
{
    wire_slice(wire, &count->location_id);
    wire_i64(wire, &count->start_ms);
    wire_bool(wire, &count->at_submit);
    wire_u64(wire, &count->lines);
    wire_u64(wire, &count->changed);
    wire_i64(wire, &count->found);
    wire_i64(wire, &count->lost);
    WIRE_LIST(wire, count->differences, count->difference_count, wire_counted);
}

static void wire_expiry(struct wire *wire, struct inventory_expiry *expiry)
{
    wire_i64(wire, &expiry->expire_ms);
    wire_i64(wire, &expiry->units);
    wire_i64(wire, &expiry->incoming);
}

/* Level 3. They extend the byte of `has_alias`. */
static void wire_expiries(struct wire *wire, struct inventory_answer *answer)
{
    struct inventory_level *levels = (void *)(uintptr_t)answer->levels;
    bool any = false;
    for (uint32_t i = 0; wire_writes(wire) && i < answer->level_count; i++) {
        any = any || levels[i].expiry_count > 0;
    }
    any = wire_bool_extended(wire, &answer->has_alias, any);
    for (uint32_t i = 0; any && i < answer->level_count; i++) {
        WIRE_LIST(wire, levels[i].expiries, levels[i].expiry_count, wire_expiry);
    }
}

void wire_inventory_answer(struct wire *wire, struct inventory_answer *answer)
{
    wire_status(wire, &answer->status);
    WIRE_LIST(wire, answer->skus, answer->sku_count, sku_frame_wire);
    wire_u32(wire, &answer->looked);
    WIRE_LIST(wire, answer->locations, answer->location_count, location_frame_wire);
    WIRE_LIST(wire, answer->levels, answer->level_count, wire_level);
    WIRE_LIST(wire, answer->holds, answer->hold_count, wire_hold);
    WIRE_LIST(wire, answer->hold_events, answer->hold_event_count, wire_hold_event);
    WIRE_LIST(wire, answer->movements, answer->movement_count, wire_movement);
    WIRE_LIST(wire, answer->availabilities, answer->availability_count,
              wire_availability);
    WIRE_LIST(wire, answer->checks, answer->check_count, wire_check);
    WIRE_LIST(wire, answer->missing, answer->missing_count, wire_slice);
    WIRE_LIST(wire, answer->taken, answer->taken_count, wire_slice);
    WIRE_LIST(wire, answer->products, answer->product_count, product_frame_wire);
    WIRE_LIST(wire, answer->aliases, answer->alias_count, wire_alias);
    wire_position(wire, &answer->next);
    if (wire_bool_extended(wire, &answer->missing_location,
                           answer->order_copy.size > 0)) {
        wire_slice(wire, &answer->order_copy);
    }
    wire_expiries(wire, answer);
    wire_alias(wire, &answer->alias);
    wire_inventory_counters(wire, &answer->counters);
    uint32_t open_counts = answer->open_count != NULL;
    WIRE_LIST(wire, answer->open_count, open_counts, wire_open_count);
    wire_require(wire, open_counts <= 1);
    wire_slice(wire, &answer->next_page_token);
    wire_told(wire, answer);
}

static void wire_source_failure(struct wire *wire,
                                struct inventory_source_failure *failure)
{
    wire_u64(wire, &failure->sequence);
    wire_status(wire, &failure->status);
    WIRE_BOUNDED(wire, failure->field, INVENTORY_FIELD_LAST);
    wire_bool(wire, &failure->repeated);
    wire_i64(wire, &failure->requested);
    wire_i64(wire, &failure->available);
}

static void wire_source(struct wire *wire, struct inventory_source_outcome *source)
{
    wire_u64(wire, &source->incarnation);
    wire_u64(wire, &source->through);
    wire_fixed(wire, &source->mark);
    wire_u64(wire, &source->marked);
    wire_u64(wire, &source->last);
    wire_u32(wire, &source->applied);
    wire_u32(wire, &source->duplicates);
    wire_u32(wire, &source->superseded);
    wire_u32(wire, &source->skipped);
    if (wire_bool_extended(wire, &source->stopped, source->restored)) {
        wire_bool(wire, &source->restored);
    }
    WIRE_LIST(wire, source->failures, source->failure_count, wire_source_failure);
}

static void wire_shortages(struct wire *wire, struct inventory_outcome *outcome)
{
    WIRE_BOUNDED(wire, outcome->shortage_count, INVENTORY_SHORTAGES_MAX);
    for (uint32_t i = 0; i < outcome->shortage_count; i++) {
        wire_u32(wire, &outcome->shortages[i].line);
        wire_i64(wire, &outcome->shortages[i].requested);
        wire_i64(wire, &outcome->shortages[i].available);
    }
    wire_u32(wire, &outcome->shortages_omitted);
}

/* Something new, or a hold taken again: never both, so one byte says it, in which `created`
 * stood alone before. */
static void wire_made(struct wire *wire, struct inventory_outcome *outcome)
{
    enum {
        MADE_CREATED = 1,
        MADE_RETAKEN = 2
    };
    uint8_t made = outcome->retaken ? MADE_RETAKEN : outcome->created ? MADE_CREATED : 0;
    wire_u8(wire, &made);
    if (made > MADE_RETAKEN) {
        wire_fail(wire);
    }
    WIRE_SET(wire, outcome->created, made == MADE_CREATED);
    WIRE_SET(wire, outcome->retaken, made == MADE_RETAKEN);
}

void wire_inventory_outcome(struct wire *wire, struct inventory_outcome *outcome)
{
    wire_status(wire, &outcome->status);
    if (wire_bool_extended(wire, &outcome->pending,
                           outcome->next_attempt != 0 || outcome->superseded)) {
        wire_u32(wire, &outcome->next_attempt);
        wire_bool(wire, &outcome->superseded);
    }
    if (wire_bool_extended(wire, &outcome->replayed,
                           outcome->refund.currency[0] != '\0')) {
        money_frame_wire(wire, &outcome->refund);
    }
    wire_bool(wire, &outcome->duplicate);
    wire_made(wire, outcome);
    wire_bool(wire, &outcome->has_level);
    wire_bool(wire, &outcome->has_level_to);
    wire_bool(wire, &outcome->has_hold);
    wire_bool(wire, &outcome->has_sku);
    wire_bool(wire, &outcome->has_location);
    wire_bool(wire, &outcome->has_product);
    if (wire_bool_extended(wire, &outcome->has_count, outcome->has_delivery)) {
        WIRE_SET(wire, outcome->has_delivery, true);
        wire_i64(wire, &outcome->delivery.quantity);
        wire_i64(wire, &outcome->delivery.received);
        wire_i64(wire, &outcome->delivery.expected_ms);
        wire_i64(wire, &outcome->delivery_units);
    }
    wire_bool(wire, &outcome->has_alias);
    WIRE_BOUNDED(wire, outcome->field, INVENTORY_FIELD_LAST);
    wire_u32(wire, &outcome->line);
    wire_fixed(wire, &outcome->etag);
    wire_u64(wire, &outcome->expected_line);
    if (outcome->has_level) {
        wire_level(wire, &outcome->level);
    }
    if (outcome->has_hold) {
        wire_hold(wire, &outcome->hold);
    }
    if (outcome->has_sku) {
        sku_frame_wire(wire, &outcome->sku);
    }
    if (outcome->has_location) {
        location_frame_wire(wire, &outcome->location);
    }
    if (outcome->has_level_to) {
        wire_level(wire, &outcome->level_to);
    }
    if (outcome->has_product) {
        product_frame_wire(wire, &outcome->product);
    }
    if (outcome->has_count) {
        wire_count_totals(wire, &outcome->count);
    }
    if (outcome->has_count && outcome->superseded) {
        wire_u64(wire, &outcome->count.superseded);
    }
    if (outcome->has_alias) {
        wire_alias(wire, &outcome->alias);
    }
    wire_source(wire, &outcome->source);
    wire_shortages(wire, outcome);
}
