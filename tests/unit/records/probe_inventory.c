/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/kit.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/state/rows.h"
#include "tests/lib/memory_store.h"
#include "tests/lib/test.h"
#include "tests/unit/records/probe.h"

static const struct key_order LEDGER_KEY = {.shard_id = 7, .index = 100000};

static struct inventory *empty_inventory(void)
{
    static struct inventory *inventory;
    if (inventory == NULL) {
        inventory = inventory_new(&(struct inventory_options){.shard_id = 7});
    }
    return inventory;
}

static void saw_hold(struct buffer *out, const struct inventory_hold *hold)
{
    SAW_NUMBERS(hold->hold_id.anchor, hold->hold_id.unique, hold->state,
                hold->allow_backorder, hold->allow_preorder, hold->create_ms,
                hold->expire_ms, hold->end_ms, hold->has_buyer, hold->buyer_bucket);
    SAW_SLICES(hold->owner, hold->reference, hold->channel, hold->prices);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        SAW_NUMBERS(line->quantity, line->granted, line->fulfilled, line->kit_role,
                    line->shipped, line->cancelled, line->returned, line->backordered,
                    line->missing);
        SAW_SLICES(line->sku_id, line->location_id);
    }
}

static void saw_home(struct buffer *out, const struct hold_home *home)
{
    SAW_NUMBERS(home->version, home->due_ms, home->fulfilling, home->cancelling,
                home->own_fulfilled, home->best_effort, home->near.latitude_e7,
                home->ask.kind, home->ask.request_id.high, home->ask.fingerprint,
                home->ask.request_ms, home->ask.attempt, home->waiter_count);
    for (uint32_t i = 0; i < home->share_count; i++) {
        SAW_NUMBERS(home->shares[i].sku_hash, home->shares[i].voted,
                    home->shares[i].acked, home->shares[i].report,
                    home->shares[i].first_line);
    }
    for (uint32_t i = 0; i < home->shortage_count; i++) {
        SAW_NUMBERS(home->shortages[i].line, home->shortages[i].requested);
    }
    for (uint32_t i = 0; i < home->window_count; i++) {
        SAW_NUMBERS(home->windows[i].ready_ms);
    }
}

PROBE(sku)
{
    struct inventory_sku row;
    TRY(rows_sku_decode(bytes, arena, &row));
    SAW_NUMBERS(row.state, row.tracking, row.lots, row.release_ms, row.etag,
                row.create_ms, row.update_ms, MONEY(row.price), MONEY(row.cost),
                row.unit_exponent, row.attribute_count, row.category_count,
                row.option_count, row.gtin_count, row.alias_count);
    SAW_SLICES(row.kit, row.list_prices, row.price_history, row.product_id, row.name,
               row.brand, row.unit, row.embedding);
    rows_sku_encode(out, &row);
    return STATUS_OK;
}

PROBE(product)
{
    struct inventory_product row;
    TRY(rows_product_decode(bytes, arena, &row));
    SAW_NUMBERS(row.etag, row.create_ms, row.update_ms, row.category_count,
                row.axis_count);
    SAW_SLICES(row.name, row.brand);
    rows_product_encode(out, &row);
    return STATUS_OK;
}

PROBE(location)
{
    struct inventory_location row;
    TRY(rows_location_decode(bytes, arena, &row));
    SAW_NUMBERS(row.type, row.etag, row.version, row.create_ms, row.update_ms,
                row.latitude_e7, row.longitude_e7, row.channel_count,
                row.routing.priority, row.routing.disabled);
    SAW_SLICES(row.name, row.address, row.time_zone, row.routing.supplied_by);
    rows_location_encode(out, &row);
    return STATUS_OK;
}

PROBE(alias)
{
    struct inventory_alias row;
    TRY(rows_alias_decode(bytes, &row));
    SAW_NUMBERS(row.state, row.by);
    rows_alias_encode(out, &row);
    return STATUS_OK;
}

PROBE(level)
{
    struct stored_level row;
    TRY(rows_level_decode(bytes, &row));
    SAW_NUMBERS(row.buckets[1], row.etag, row.update_ms, row.movement_sequence,
                row.movement.shard_id, row.movement.index, row.movement.sub,
                row.stamps.count);
    if (row.allotments != NULL) {
        SAW_NUMBERS(row.allotments->items[0].units, row.allotments->items[0].share,
                    row.allotments->items[0].taken, row.allotments->items[0].sold);
    }
    rows_level_encode(out, &row);
    free(row.allotments);
    return STATUS_OK;
}

PROBE(level_history)
{
    return level_history_rewind(bytes, 1000000500, out) &&
                   level_history_rewind(bytes, INT64_MAX, out)
               ? STATUS_OK
               : STATUS_CHECKSUM;
}

PROBE(hold)
{
    struct stored_hold row;
    TRY(rows_hold_decode(bytes, arena, &row));
    saw_hold(out, &row.hold);
    SAW_NUMBERS(row.sequence, row.end_sequence, row.partly, row.order.size);
    if (row.home != NULL) {
        saw_home(out, row.home);
    }
    rows_hold_encode(out, &row);
    hold_home_free(row.home);
    return STATUS_OK;
}

PROBE(part)
{
    struct stored_part row;
    TRY(rows_part_decode(bytes, arena, &row));
    struct part_row *part = row.part;
    SAW_NUMBERS(part->state, part->fulfilled, part->again, part->report, part->version,
                part->create_ms, part->expire_ms, part->request_id.high,
                part->request_id.low, part->request_ms, part->attempt,
                part->window.ready_ms, part->window.lapse_ms);
    SAW_SLICES(part->reference, part->channel, row.order);
    for (uint32_t i = 0; i < row.line_count; i++) {
        SAW_NUMBERS(row.lines[i].place, row.lines[i].quantity);
        SAW_SLICES(row.lines[i].location_id);
    }
    if (part->replaced != NULL) {
        SAW_NUMBERS(part->replaced->sequence, part->replaced->count,
                    part->replaced->unique[0], part->replaced->borrowed[0]);
    }
    free(part->replaced);
    free(part);
    return STATUS_OK;
}

PROBE(order_step)
{
    struct order_step *step = order_step_decode(bytes);
    if (step == NULL) {
        return STATUS_CHECKSUM;
    }
    SAW_NUMBERS(step->hold_id.anchor, step->id, step->key, step->donor.anchor,
                step->allow_backorder, step->allow_preorder, step->near.latitude_e7,
                step->phase, step->due_ms, step->lines_max, step->peer_count);
    SAW_SLICES(step->reference, step->channel, step->prices);
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        SAW_NUMBERS(item->action, item->quantity, item->occurred_ms, item->on_hand_stays,
                    item->line, item->origin, item->asked, item->kit_role);
        SAW_SLICES(item->sku_id, item->location_id, item->to_location_id,
                   item->trace.lot);
    }
    order_step_encode(out, step);
    order_step_free(step);
    return STATUS_OK;
}

PROBE(count)
{
    struct stored_count row;
    TRY(rows_count_decode(bytes, &row));
    SAW_NUMBERS(row.at_submit, row.start_ms);
    rows_count_encode(out, &row);
    return STATUS_OK;
}

PROBE(count_line)
{
    struct stored_count_line row;
    TRY(rows_count_line_decode(bytes, &row));
    SAW_NUMBERS(row.baseline, row.counted, row.submitted, row.superseded,
                row.baseline_ms);
    rows_count_line_encode(out, &row);
    return STATUS_OK;
}

PROBE(sku_shard)
{
    struct stored_shard row;
    TRY(rows_shard_decode(bytes, &row));
    SAW_NUMBERS(row.log_ms, row.floor_ms, row.hold_sequence, row.end_sequence,
                row.holds_expired, row.movement_count, row.chunk_next, row.indexed_from);
    rows_shard_encode(out, &row);
    return STATUS_OK;
}

PROBE(heritage)
{
    struct heritage row;
    TRY(heritage_decode(bytes, &row));
    SAW_NUMBERS(row.restored, row.scoped, row.unscoped_until_ms);
    heritage_encode(out, &row);
    return STATUS_OK;
}

PROBE(ledger_floor)
{
    uint64_t index;
    TRY(retention_decode(bytes, &index));
    SAW_NUMBERS(index);
    return STATUS_OK;
}

PROBE(ledger)
{
    struct buffer *block = &ledger_block_open(empty_inventory())->bytes;
    struct ledger_reader reader;
    struct inventory_movement row;
    enum status status;
    TRY(ledger_reader_init(&reader, &LEDGER_KEY, bytes));
    while ((status = ledger_reader_next(&reader, &row)) == STATUS_OK) {
        SAW_NUMBERS(row.reason, row.hold_id.anchor, row.request_high, row.before[1],
                    row.after[1], row.to.after[1], row.log_ms, row.position.sub,
                    row.previous.shard_id, row.previous.index, row.previous.sub,
                    row.sequence, row.occurred_ms);
        SAW_SLICES(row.sku_id, row.location_id, row.reference, row.to.location_id,
                   row.trace.lot);
        buffer_clear(block);
        ledger_append(empty_inventory(), &row);
        SAW_SLICES(buffer_slice(block));
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

PROBE(hold_events)
{
    struct hold_events events;
    struct inventory_hold_event event;
    enum status status;
    TRY(hold_events_init(&events, &LEDGER_KEY, bytes));
    hold_events_begin(out, events.log_ms);
    while ((status = hold_events_next(&events, arena, &event)) == STATUS_OK) {
        saw_hold(out, &event.hold);
        hold_event_encode(out, &event.hold, event.kind);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Two bytes precede the result: the kind of its command, and the number of requested lines. */
PROBE(result)
{
    static const struct inventory_hold_line lines[UINT8_MAX] = {{.quantity = 3},
                                                                {.quantity = 5}};
    struct inventory_command command;
    struct inventory_outcome row = {0};
    struct inventory_hold_id id;
    if (bytes.size < 2) {
        return STATUS_CHECKSUM;
    }
    const struct slice result = slice_of(bytes.data + 2, bytes.size - 2);
    memset(&command, 0, sizeof command);
    command.kind = (enum inventory_command_kind)bytes.data[0];
    if (command.kind == INVENTORY_HOLD_CREATE) {
        command.hold_create.lines = lines;
        command.hold_create.line_count = bytes.data[1];
    }
    SAW_NUMBERS(result_has_count(result), result_pending(result),
                result_hold_id(result, &id) ? id.unique : 0);
    TRY(result_decode(empty_inventory(), result, &command, arena, &row));
    SAW_NUMBERS(result_code(row.status), row.pending, row.created, row.retaken,
                row.superseded, row.has_level, row.has_level_to, row.has_hold,
                row.has_count, row.has_delivery, row.field, row.line, row.etag,
                row.level.available, row.level.shortfall, row.level_to.update_ms,
                row.count.lines, row.count.changed, row.count.missing, row.count.cut,
                row.count.found, row.count.superseded, row.delivery.quantity,
                row.delivery.received, row.delivery_units, MONEY(row.refund),
                row.shortages[0].requested, row.shortages_omitted);
    saw_hold(out, &row.hold);
    result_encode(out, &command, &row);
    return STATUS_OK;
}

PROBE(request)
{
    struct stored_request row;
    struct reader reader;
    reader_init(&reader, bytes);
    TRY(requests_decode(&reader, &row));
    SAW_NUMBERS(row.id.high, row.anchor, row.fingerprint, row.request_ms, row.attempt);
    requests_encode_stored(out, &row);
    return STATUS_OK;
}

PROBE(source)
{
    const struct hash128 id = {1, 2};
    struct source_lanes lanes;
    source_lanes_init(&lanes);
    enum status status = source_lanes_load(&lanes, id, bytes);
    if (status == STATUS_OK) {
        const struct source_lane *lane = source_lanes_find(&lanes, id);
        SAW_NUMBERS(lane->epoch, lane->incarnation, lane->last, lane->home, lane->through,
                    lane->mark, lane->marked, lane->confirmed, lane->open_ms,
                    lane->delete_ms);
        SAW_SLICES(lane->name, lane->warehouse);
        source_lane_encode(out, lane);
    }
    source_lanes_close(&lanes);
    return status;
}

PROBE(sale)
{
    return sale_rewind(bytes, 0, out);
}

PROBE(sale_buyer)
{
    struct sale_buyer row;
    if (!sale_buyer_decode(bytes, &row)) {
        return STATUS_CHECKSUM;
    }
    SAW_NUMBERS(row.actor.high, row.answer_id.high);
    SAW_SLICES(row.sealed_id, row.profile_id);
    sale_buyer_encode(out, &row);
    return STATUS_OK;
}

PROBE(sale_lines)
{
    struct sale_line row;
    struct reader reader;
    reader_init(&reader, bytes);
    while (sale_line_next(&reader, &row)) {
        SAW_NUMBERS(row.version, row.action, row.sku_hash, row.quantity, row.at_ms,
                    MONEY(row.price));
        sale_line_encode(out, &row);
    }
    return reader_finish(&reader);
}

PROBE(kit)
{
    struct kit_part part;
    while (kit_next(&bytes, &part)) {
        kit_append(out, part);
    }
    return bytes.size == 0 ? STATUS_OK : STATUS_CHECKSUM;
}

PROBE(price_entries)
{
    struct price_entry row;
    while (price_entry_next(&bytes, &row)) {
        SAW_NUMBERS(row.kind, row.removes, MONEY(row.price), MONEY(row.cost),
                    row.quantity, row.start_ms, row.end_ms, row.since_ms);
        SAW_SLICES(row.name, row.promotion);
        price_entry_append(out, &row);
    }
    return bytes.size == 0 ? STATUS_OK : STATUS_CHECKSUM;
}

PROBE(price_scope)
{
    struct price_scope row;
    TRY(price_scope_unpack(bytes, arena, &row));
    for (uint32_t i = 0; i < row.list_count; i++) {
        SAW_NUMBERS(row.lists[i].personal, row.lists[i].start_ms);
    }
    SAW_SLICES(price_scope_pack(&row, arena));
    return STATUS_OK;
}

PROBE(prices)
{
    struct price_reader reader;
    struct price_item row;
    prices_open(&reader, bytes);
    (reader.version_2 ? prices_begin_version_2 : prices_begin)(out, reader.buyer);
    while (prices_next(&reader, &row)) {
        SAW_NUMBERS(row.kind, row.quantity, MONEY(row.list), MONEY(row.offered),
                    row.personalized, row.limit_total, row.limit_per_customer,
                    row.minor_unit, row.below.sold, row.below.kept, row.most.ordered,
                    row.covered, row.terms.tier_units, row.terms.cart_units,
                    row.first_unit, row.subtotal, row.amount, row.counted,
                    row.limit_units, row.code_id, row.per_order, row.whole_cart);
        SAW_SLICES(row.sku_id, row.promotion, row.price_list, row.code);
        prices_append(out, &row);
    }
    return reader_finish(&reader.reader);
}

/* The sample lacks the checksum, so that damage reaches the fields. */
PROBE(page_token)
{
    struct page_token row;
    buffer_append_slice(out, bytes);
    encode_le32(out, (uint32_t)hash64(bytes, 0));
    TRY(token_decode(empty_inventory(), buffer_slice(out), INVENTORY_QUERY_HOLD_LIST,
                     &row));
    SAW_SLICES(token_encode(empty_inventory(), arena, &row));
    SAW_NUMBERS(row.first, row.id.size);
    return STATUS_OK;
}

bool probe_needs_store(struct slice key)
{
    static const uint8_t kinds[] = {ROW_HOLD,     ROW_HOLD_PART,  ROW_REQUESTS,
                                    ROW_DELIVERY, ROW_REDEMPTION, ROW_REDEMPTION_COUNT,
                                    ROW_REFUSAL,  ROW_LOTS,       ROW_SERIAL};
    struct key_state parts;
    return key_parse_state(key, &parts) &&
           memchr(kinds, parts.kind, sizeof kinds) != NULL;
}

/* The sample is a list of keys and values. The first value holds the shard's options. */
PROBE(store)
{
    struct store_batch batch = {0};
    struct reader reader;
    reader_init(&reader, bytes);
    (void)read_bytes(&reader);
    const uint8_t *head = read_bytes(&reader).data;
    const struct inventory_options options = {
        .shard_id = load_le64(head),
        .range = {load_le64(head + 8), load_le64(head + 16)},
        .hash_seed = load_le64(head + 24),
        .store = memory_store_new()};
    while (reader_left(&reader) > 0) {
        const struct slice key = read_bytes(&reader);
        store_batch_put(&batch, key, read_bytes(&reader));
    }
    EXPECT_OK(store_write(options.store, &batch));
    struct inventory *inventory = inventory_new(&options);
    enum status status = inventory_load(inventory);
    SAW_NUMBERS(status == STATUS_OK ? inventory_digest(inventory) : 0);
    inventory_free(inventory);
    store_close(options.store);
    store_batch_close(&batch);
    return status;
}
