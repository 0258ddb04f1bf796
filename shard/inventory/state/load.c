/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Start: memory from rows. First what the shard remembers as a whole, then one walk over its range.
 * Rows of one hash come in the order of their kinds, so a SKU comes before its levels. A level may
 * come before its location, which is then filled in later. Holds point at
 * levels of any hash: their rows are put aside, and come last.
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/split.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/state/walk.h"

enum {
    LOAD_BATCH_SKUS_MIN = 256, /* a smaller index is built faster without batching */
};

struct load {
    struct inventory *inventory;
    struct store_batch holds; /* their rows, until the SKUs of all lines are there */
    struct store_batch steps; /* prepared ones, until the holds are there */
    struct arena arena;       /* of one row */
    struct sku_row *sku;      /* the last one seen */
    const struct store_batch
        *activity; /* of a half that has its catalogue already; or NULL */
};

static struct location_row *load_location_named(struct inventory *inventory,
                                                struct slice id)
{
    struct location_row *row = state_location_find(inventory, id);
    return row != NULL ? row : state_location_add(inventory, id);
}

static enum status load_check_locations(const struct inventory *inventory)
{
    for (const struct table_node *node = table_next(&inventory->locations, NULL);
         node != NULL; node = table_next(&inventory->locations, node)) {
        if (CONTAINER_OF(node, const struct location_row, node)->view == NULL) {
            return STATUS_CHECKSUM;
        }
    }
    return STATUS_OK;
}

static enum status load_location(struct load *load, const struct key_state *key,
                                 struct slice value)
{
    struct inventory *inventory = load->inventory;
    bool copy = key->kind == ROW_LOCATION_COPY;
    struct inventory_location location;
    struct location_row *row = load_location_named(inventory, key->id);
    TRY(rows_location_decode(value, &load->arena, &location));
    if (!copy && key->hash != state_hash(inventory, key->id)) {
        return STATUS_CHECKSUM;
    }
    if (row->view != NULL && copy) {
        return STATUS_OK; /* the home's own row wins over a copy made before a move */
    }
    row->copy = copy;
    state_location_set(row, &location);
    return STATUS_OK;
}

static enum status load_shard_row(struct load *load, const struct key_state *key,
                                  struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct stored_shard shard;
    struct reader reader;
    if (key->kind == ROW_SHARD) {
        TRY(rows_shard_decode(value, &shard));
        inventory->log_ms = shard.log_ms;
        inventory->floor_ms = shard.floor_ms;
        inventory->hold_sequence = shard.hold_sequence;
        inventory->end_sequence = shard.end_sequence;
        inventory->holds_expired = shard.holds_expired;
        inventory->movement_count = shard.movement_count;
        inventory->chunk_next = shard.chunk_next;
        inventory->indexed_from = shard.indexed_from;
        inventory->folded_from = shard.folded_from;
        return STATUS_OK;
    }
    reader_init(&reader, key->id);
    if (key->kind == ROW_LANE || key->kind == ROW_REFUSED || key->kind == ROW_SOURCE) {
        struct hash128 id = {.high = read_be64(&reader)};
        uint64_t base;
        id.low = read_be64(&reader);
        base = key->kind == ROW_REFUSED ? read_be64(&reader) : 0;
        TRY(reader_finish(&reader));
        if (key->kind == ROW_SOURCE) {
            return source_lanes_load(&inventory->sources, id, value);
        }
        return key->kind == ROW_LANE
                   ? import_lanes_load(&inventory->lanes, id, value)
                   : import_lanes_load_block(&inventory->lanes, id, base, value);
    }
    {
        uint64_t chunk = read_be64(&reader);
        uint32_t part = 0;
        for (int i = 0; i < 4; i++) {
            part = part << 8 | read_u8(&reader);
        }
        TRY(reader_finish(&reader));
        return requests_part_load(inventory, chunk, part, value);
    }
}

static enum status load_sku(struct load *load, const struct key_state *key,
                            struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct inventory_sku sku;
    struct sku_row *row;
    TRY(rows_sku_decode(value, &load->arena, &sku));
    if (key->hash != state_hash(inventory, key->id)) {
        return STATUS_CHECKSUM;
    }
    row = state_sku_add(inventory, key->hash, key->id);
    row->document = memory_copy(value.data, value.size);
    row->document_size = (uint32_t)value.size;
    inventory->row_bytes += value.size;
    row->state = sku.state;
    row->kit = sku.kit.size > 0;
    row->untracked = sku.tracking == SKU_TRACKING_UNTRACKED || row->kit;
    row->etag = sku.etag;
    lots_configure(inventory, row, sku.lots);
    lots_set_shelf_life(inventory, row, sku.min_shelf_life_days);
    load->sku = row;
    if (inventory->skus.count == LOAD_BATCH_SKUS_MIN) {
        sku_index_begin_batch(inventory->index);
    }
    sku_index_put(inventory->index, row, &sku);
    state_tell_put(inventory, row, &sku);
    return STATUS_OK;
}

static enum status load_alias(struct load *load, const struct key_state *key,
                              struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct inventory_alias alias;
    struct alias_row *row;
    TRY(rows_alias_decode(value, &alias));
    if (key->hash != state_hash(inventory, key->id) || key->id.size == 0) {
        return STATUS_CHECKSUM;
    }
    row = alias_add(inventory, key->id, alias.sku_id);
    row->state = alias.state;
    row->by = alias.by;
    return STATUS_OK;
}

static enum status load_product(struct load *load, const struct key_state *key,
                                struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct inventory_product product;
    TRY(rows_product_decode(value, &load->arena, &product));
    if (key->hash != state_hash(inventory, key->id)) {
        return STATUS_CHECKSUM;
    }
    (void)product_store(inventory, key->id, value, product.etag);
    return STATUS_OK;
}

static enum status load_level(struct load *load, const struct key_state *key,
                              struct slice value)
{
    struct inventory *inventory = load->inventory;
    const uint8_t *nul = key->id.size ? memchr(key->id.data, 0, key->id.size) : NULL;
    struct sku_row *sku = load->sku;
    struct location_row *location;
    struct level_row *level;
    struct stored_level stored;
    size_t sku_size = nul != NULL ? (size_t)(nul - key->id.data) : 0;
    TRY(rows_level_decode(value, &stored));
    if (nul == NULL || sku == NULL || key->hash != sku->node.hash ||
        !slice_equal(sku->node.id, slice_of(key->id.data, sku_size))) {
        return STATUS_CHECKSUM;
    }
    location =
        load_location_named(inventory, slice_of(nul + 1, key->id.size - sku_size - 1));
    level = state_level_add(inventory, sku, location);
    memcpy(level->buckets, stored.buckets, sizeof level->buckets);
    level->allotments = stored.allotments;
    sku_index_level(inventory->index, level);
    level->etag = stored.etag;
    level->update_ms = stored.update_ms;
    level->movement_sequence = stored.movement_sequence;
    level->movement = stored.movement;
    if (stored.stamps.count > 0) {
        level->stamps = memory_copy(&stored.stamps, sizeof stored.stamps);
    }
    if (level->movement_sequence > sku->movement_sequence) {
        sku->movement_sequence = level->movement_sequence;
        sku->movement = level->movement;
    }
    inventory->units_on_hand += level->buckets[STOCK_BUCKET_ON_HAND];
    if (stored.history.size == 0) {
        return STATUS_OK;
    }
    if (MUTANT(history_unloaded)) {
        return STATUS_OK;
    }
    level->history = level_history_load(stored.history);
    inventory->row_bytes += level_history_memory(level->history);
    return level->history != NULL ? STATUS_OK : STATUS_CHECKSUM;
}

/* Open counts lie under the range's first hash, so before all their lines. */
static enum status load_count(struct load *load, const struct key_state *key,
                              struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct stored_count stored;
    struct location_row *location;
    struct count_row *count;
    TRY(rows_count_decode(value, &stored));
    location = load_location_named(inventory, stored.location_id);
    if (key->hash != inventory->options.range.start || location->count != NULL ||
        key->id.size == 0) {
        return STATUS_CHECKSUM;
    }
    count = count_add(inventory, key->id, location);
    count->at_submit = stored.at_submit;
    count->start_ms = stored.start_ms;
    return STATUS_OK;
}

static enum status load_count_line(struct load *load, const struct key_state *key,
                                   struct slice value)
{
    struct inventory *inventory = load->inventory;
    const uint8_t *nul = key->id.size ? memchr(key->id.data, 0, key->id.size) : NULL;
    size_t size = nul != NULL ? (size_t)(nul - key->id.data) : 0;
    struct stored_count_line stored;
    struct count_row *count;
    struct count_line *line;
    struct slice sku_id;
    TRY(rows_count_line_decode(value, &stored));
    if (nul == NULL) {
        return STATUS_CHECKSUM;
    }
    sku_id = slice_of(nul + 1, key->id.size - size - 1);
    count = count_find(inventory, slice_of(key->id.data, size));
    if (count == NULL || sku_id.size == 0 || key->hash != state_hash(inventory, sku_id)) {
        return STATUS_CHECKSUM;
    }
    line = count_line_add(inventory, count, sku_id);
    line->baseline = stored.baseline;
    line->counted = stored.counted;
    line->submitted = stored.submitted;
    line->superseded = stored.superseded;
    line->baseline_ms = stored.baseline_ms;
    count_line_set_lots(inventory, line, stored.lots, stored.changes);
    count->submitted += stored.submitted;
    return STATUS_OK;
}

/* A line's rows; one that may have shipped or ended can name a SKU or a level that is gone. */
static enum status load_line(struct inventory *inventory, bool ended,
                             const struct inventory_hold_line *stored,
                             struct hold_line_row *line)
{
    struct sku_row *sku = state_sku_find(inventory, stored->sku_id);
    struct location_row *location = NULL;
    struct level_row *level = NULL;
    if (stored->location_id.size != 0) {
        location = state_location_find(inventory, stored->location_id);
        if (location == NULL) {
            return STATUS_CHECKSUM;
        }
        level = sku != NULL ? state_level_find(sku, stored->location_id) : NULL;
    }
    if (sku == NULL || (location != NULL && level == NULL)) {
        if (!ended && stored->granted > 0 && location != NULL) {
            return STATUS_CHECKSUM;
        }
        sku = state_sku_ghost(stored->sku_id);
        sku->node.hash = state_hash(inventory, stored->sku_id);
        level = location != NULL ? state_level_add(inventory, sku, location) : NULL;
    }
    line->sku = sku;
    line->level = level;
    line->quantity = stored->quantity;
    line->granted = stored->granted;
    return STATUS_OK;
}

/* A line of another shard: what its row is made of stands in the hold. */
static void load_remote_line(struct inventory *inventory,
                             const struct inventory_hold_line *stored,
                             struct hold_line_row *line)
{
    line->sku = state_sku_ghost(stored->sku_id);
    line->sku->node.hash = state_hash(inventory, stored->sku_id);
    line->remote = true;
    line->location =
        slice_of(memory_copy(stored->location_id.data, stored->location_id.size),
                 stored->location_id.size);
    line->quantity = stored->quantity;
    line->granted = stored->granted;
}

static void load_home(struct inventory *inventory, struct hold_row *hold,
                      struct hold_home *home)
{
    hold->home = home;
    home->hold = hold;
    if (hold->state == HOLD_STATE_TENTATIVE && !hold_staged(hold)) {
        hold->due_ms = home->due_ms;
    }
    for (uint32_t i = 0; hold->state == HOLD_STATE_TENTATIVE && i < hold->line_count;
         i++) {
        if (!hold->lines[i].remote && hold->lines[i].level != NULL) {
            hold->lines[i].level->tentative += hold_line_taken(hold, i);
        }
    }
    if (!hold_home_settled(hold)) {
        hold_outbox_put(inventory, hold);
    }
}

static void load_hold_drop(struct inventory *inventory, struct hold_row *hold,
                           uint32_t line_count)
{
    for (uint32_t i = 0; i < line_count; i++) {
        free((void *)(uintptr_t)hold->lines[i].location.data);
        if (hold->lines[i].sku->deleted) {
            state_sku_free(inventory, hold->lines[i].sku);
        }
    }
    free(hold);
}

static enum status load_part(struct load *load, const struct key_state *key,
                             struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct table_node *node = table_find_hash(&inventory->skus, key->hash);
    struct stored_part stored;
    struct part_row *part;
    struct reader reader;
    struct inventory_hold_id id;
    bool sound = node != NULL;
    reader_init(&reader, key->id);
    id.anchor = read_be64(&reader);
    id.unique = read_be64(&reader);
    TRY(reader_finish(&reader));
    TRY(rows_part_decode(value, &load->arena, &stored));
    part = stored.part;
    part->id = id;
    part->sku = sound ? CONTAINER_OF(node, struct sku_row, node) : NULL;
    sound = sound && state_part_find(inventory, id, key->hash) == NULL &&
            state_part_of_request(inventory, part->request_id, key->hash) == NULL;
    for (uint32_t i = 0; sound && i < stored.line_count; i++) {
        part->lines[i].level = state_level_find(part->sku, stored.lines[i].location_id);
        part->lines[i].place = stored.lines[i].place;
        part->lines[i].quantity = stored.lines[i].quantity;
        sound = part->lines[i].level != NULL;
    }
    if (!sound) {
        free(part->replaced);
        free(part);
        return STATUS_CHECKSUM;
    }
    state_part_link(inventory, part);
    TRY(order_part_load(part, stored.order));
    hold_ask_plan(inventory, part);
    return STATUS_OK;
}

static enum status load_hold_enter(struct inventory *inventory, struct hold_row *hold,
                                   const struct stored_hold *stored)
{
    hold->owner = state_owner_get(inventory, stored->hold.owner);
    hold->sequence = stored->sequence;
    hold->end_sequence = stored->end_sequence;
    hold->create_ms = stored->hold.create_ms;
    hold->expire_ms = stored->hold.expire_ms;
    hold->due_ms = stored->hold.expire_ms;
    hold->end_ms = stored->hold.end_ms;
    hold->state = stored->hold.state;
    hold->allow_backorder = stored->hold.allow_backorder;
    hold->partly = stored->partly;
    state_hold_price(hold, stored->hold.prices, stored->hold.details);
    if (stored->home != NULL) {
        load_home(inventory, hold, stored->home);
    }
    state_hold_link(inventory, hold);
    TRY(order_hold_load(inventory, hold, stored->order));
    /* An ended hold is off the list of ended ones only while it waits for other shards. */
    if (hold->state != HOLD_STATE_HELD && hold->state != HOLD_STATE_COMMITTED &&
        hold->end_sequence == 0 && hold->home == NULL && hold->step == NULL) {
        return STATUS_CHECKSUM;
    }
    order_index_follow(inventory, hold);
    if (hold->step != NULL && hold->step->phase != ORDER_PHASE_PREPARE &&
        hold->home != NULL) {
        hold_outbox_drop(inventory, hold); /* its state is sent when the step is over */
    }
    return STATUS_OK;
}

static enum status load_hold_link(struct load *load, const struct key_state *key,
                                  struct slice value)
{
    struct inventory *inventory = load->inventory;
    struct stored_hold stored;
    struct hold_row *hold;
    struct reader reader;
    enum status status = STATUS_OK;
    bool ended;
    uint32_t linked = 0;
    TRY(rows_hold_decode(value, &load->arena, &stored));
    ended = stored.hold.state != HOLD_STATE_HELD &&
            stored.hold.state != HOLD_STATE_COMMITTED &&
            stored.hold.state != HOLD_STATE_TENTATIVE;
    if ((!ended && stored.end_sequence != 0) ||
        stored.end_sequence > inventory->end_sequence ||
        stored.sequence > inventory->hold_sequence) {
        hold_home_free(stored.home);
        return STATUS_CHECKSUM;
    }
    hold = state_hold_alloc(stored.hold.line_count, stored.hold.reference,
                            stored.hold.channel);
    reader_init(&reader, key->id);
    hold->id = (struct inventory_hold_id){key->hash, read_be64(&reader)};
    status = reader_finish(&reader);
    for (; status == STATUS_OK && linked < hold->line_count; linked++) {
        const struct inventory_hold_line *line = &stored.hold.lines[linked];
        if (stored.home != NULL && stored.remote[linked]) {
            load_remote_line(inventory, line, &hold->lines[linked]);
        } else {
            status = load_line(inventory,
                               ended || stored.order.size > 0 ||
                                   (stored.home != NULL && stored.home->own_fulfilled),
                               line, &hold->lines[linked]);
        }
    }
    if (status != STATUS_OK) {
        load_hold_drop(inventory, hold, linked > 0 ? linked - 1 : 0);
        hold_home_free(stored.home);
        return status;
    }
    return load_hold_enter(inventory, hold, &stored);
}

static void load_stand_ins(struct inventory *scratch,
                           const struct inventory_hold_line *line)
{
    uint64_t hash = state_hash(scratch, line->sku_id);
    if (!state_owns(scratch, hash) || line->location_id.size == 0) {
        return;
    }
    struct sku_row *sku = state_sku_find(scratch, line->sku_id);
    struct location_row *location = state_location_find(scratch, line->location_id);
    sku = sku != NULL ? sku : state_sku_add(scratch, hash, line->sku_id);
    location =
        location != NULL ? location : state_location_add(scratch, line->location_id);
    if (state_level_find(sku, line->location_id) == NULL) {
        (void)state_level_add(scratch, sku, location);
    }
}

enum status load_hold_alone(struct inventory *scratch, const struct key_state *key,
                            struct slice value, const struct inventory_hold *decoded,
                            struct hold_row **out_hold)
{
    struct load load = {.inventory = scratch};
    for (uint32_t i = 0; i < decoded->line_count; i++) {
        load_stand_ins(scratch, &decoded->lines[i]);
    }
    scratch->hold_sequence = scratch->end_sequence = UINT64_MAX;
    arena_init(&load.arena, NULL, 0, 0);
    enum status status = load_hold_link(&load, key, value);
    arena_close(&load.arena);
    TRY(status);
    *out_hold = state_hold_find(
        scratch, (struct inventory_hold_id){key->hash, load_be64(key->id.data)});
    return STATUS_OK;
}

/* --- Orders: owners' lists by creation, the ended by ending ------------------------------- */

static int load_by_creation(const void *a, const void *b)
{
    const struct hold_row *const *x = a, *const *y = b;
    return ((*x)->sequence > (*y)->sequence) - ((*x)->sequence < (*y)->sequence);
}

static int load_by_ending(const void *a, const void *b)
{
    const struct hold_row *const *x = a, *const *y = b;
    return ((*x)->end_sequence > (*y)->end_sequence) -
           ((*x)->end_sequence < (*y)->end_sequence);
}

static void load_order_holds(struct inventory *inventory)
{
    size_t count = 0;
    struct hold_row **holds = memory_alloc((inventory->holds.count + 1) * sizeof *holds);
    for (struct map_node *node = map_next(&inventory->holds, NULL); node != NULL;
         node = map_next(&inventory->holds, node)) {
        holds[count++] = CONTAINER_OF(node, struct hold_row, node);
    }
    qsort(holds, count, sizeof(struct hold_row *), load_by_creation);
    for (size_t i = 0; i < count; i++) {
        list_remove(&holds[i]->owned);
        list_append(&holds[i]->owner->holds, &holds[i]->owned);
    }
    qsort(holds, count, sizeof(struct hold_row *), load_by_ending);
    for (size_t i = 0; i < count; i++) {
        if (holds[i]->end_sequence != 0) {
            retention_hold_ended(inventory, holds[i]);
        }
    }
    free(holds);
}

/* Who would take whose place. */
static void load_link_replacing(struct inventory *inventory)
{
    for (struct map_node *node = map_next(&inventory->holds, NULL); node != NULL;
         node = map_next(&inventory->holds, node)) {
        hold_replace_link(inventory, CONTAINER_OF(node, struct hold_row, node));
    }
    for (struct map_node *node = map_next(&inventory->parts, NULL); node != NULL;
         node = map_next(&inventory->parts, node)) {
        hold_part_link(inventory, CONTAINER_OF(node, struct part_row, node));
    }
}

/* --- The walks ------------------------------------------------------------------------------ */

/* The rows of the shard as a whole. */
static enum status load_first(struct load *load, const struct key_state *key,
                              struct slice value)
{
    switch (key->kind) {
    case ROW_LANE:
    case ROW_REQUESTS:
    case ROW_SHARD:
    case ROW_REFUSED:
    case ROW_SOURCE:
        return load_shard_row(load, key, value);
    case ROW_HERITAGE:
        return heritage_decode(value, &load->inventory->heritage);
    case ROW_LEDGER_FLOOR:
        return retention_load(load->inventory, value);
    default:
        return STATUS_OK;
    }
}

static enum status load_row(struct load *load, const struct key_state *key,
                            const struct store_cursor *row)
{
    struct inventory *inventory = load->inventory;
    const struct slice value = row->value;
    switch ((enum row_kind)key->kind) {
    case ROW_LOCATION:
    case ROW_LOCATION_COPY:
        return load_location(load, key, value);
    case ROW_LANE:
    case ROW_SHARD:
    case ROW_REFUSED:
    case ROW_SOURCE:
    case ROW_HERITAGE:
    case ROW_LEDGER_FLOOR:
    case ROW_REDEMPTION_ARCHIVE:
        return key->hash == inventory->options.range.start ? STATUS_OK : STATUS_CHECKSUM;
    case ROW_ORDER_KEY:
    case ROW_REQUESTS: /* under another hash, a split has staged it for the upper half */
        return STATUS_OK;
    case ROW_SKU:
        return load_sku(load, key, value);
    case ROW_ALIAS:
        return load_alias(load, key, value);
    case ROW_PRODUCT:
        return load_product(load, key, value);
    case ROW_REDEMPTION:
    case ROW_REDEMPTION_COUNT:
        return redemption_load(inventory, key, value);
    case ROW_IMPORTED_CODE:
        return imported_code_load(inventory, key, value);
    case ROW_REFUSAL:
        return refusal_load(inventory, key, value);
    case ROW_SALE:
        return sale_load(inventory, key, value);
    case ROW_LEVEL:
        return load_level(load, key, value);
    case ROW_DELIVERY:
        return delivery_load(inventory, key, value);
    case ROW_LOTS:
    case ROW_SERIAL:
    case ROW_LOT_BLOCK:
        return lots_load(inventory, load->sku, key, value);
    case ROW_COUNT:
        return load_count(load, key, value);
    case ROW_COUNT_LINE:
        return load_count_line(load, key, value);
    case ROW_ORDER_STEP:
        store_batch_put(&load->steps, row->key, value);
        return STATUS_OK;
    case ROW_HOLD:
    case ROW_HOLD_PART:
        store_batch_put(&load->holds, row->key, value);
        return STATUS_OK;
    }
    return STATUS_VERSION; /* a kind of a later release */
}

static enum status load_visit_first(void *context, const struct key_state *key,
                                    const struct store_cursor *row)
{
    return load_first(context, key, row->value);
}

static enum status load_visit(void *context, const struct key_state *key,
                              const struct store_cursor *row)
{
    struct load *load = context;
    arena_reset(&load->arena);
    if (load->activity != NULL) {
        struct table_node *sku = table_find_hash(&load->inventory->skus, key->hash);
        load->sku = sku != NULL ? CONTAINER_OF(sku, struct sku_row, node) : NULL;
        if (key->kind == ROW_SKU || key->kind == ROW_LEVEL || key->kind == ROW_ALIAS ||
            key->kind == ROW_PRODUCT) {
            return STATUS_OK;
        }
    }
    return load_row(load, key, row);
}

static enum status load_walks(struct load *load)
{
    const struct inventory_options *options = &load->inventory->options;
    TRY(walk_rows(&(struct row_walk){options->store, load_visit_first, load, NULL},
                  walk_one_hash(options->range.start)));
    TRY(walk_rows(&(struct row_walk){options->store, load_visit, load, load->activity},
                  options->range));
    return load_check_locations(load->inventory);
}

static enum status load_holds(struct load *load)
{
    struct store_change row;
    struct key_state key;
    for (size_t at = 0; store_batch_next(&load->holds, &at, &row);) {
        bool parsed = key_parse_state(row.key, &key);
        ASSERT(parsed);
        TRY(key.kind == ROW_HOLD ? load_hold_link(load, &key, row.value)
                                 : load_part(load, &key, row.value));
        arena_reset(&load->arena);
    }
    return STATUS_OK;
}

static enum status load_steps(struct load *load)
{
    struct store_change row;
    for (size_t at = 0; store_batch_next(&load->steps, &at, &row);) {
        struct order_step *step = order_step_decode(row.value);
        if (step == NULL || step->phase != 0 ||
            order_peer_find(load->inventory, step->id, step->key) != NULL ||
            !order_peer_link(load->inventory, step)) {
            order_step_free(step);
            return STATUS_CHECKSUM;
        }
    }
    return STATUS_OK;
}

enum status inventory_load(struct inventory *inventory)
{
    return inventory_load_half(inventory, NULL);
}

enum status inventory_load_half(struct inventory *inventory,
                                const struct store_batch *activity)
{
    struct load load = {.inventory = inventory, .activity = activity};
    enum status status;
    ASSERT(inventory->options.store != NULL &&
           (activity != NULL || inventory->skus.count == 0));
    TRY(ancestry_read(inventory->options.store, NULL, inventory->options.shard_id,
                      &inventory->ancestry));
    arena_init(&load.arena, NULL, 0, 0);
    status = load_walks(&load);
    sku_index_end_batch(inventory->index);
    if (status == STATUS_OK) {
        status = load_holds(&load);
    }
    if (status == STATUS_OK) {
        status = load_steps(&load);
    }
    store_batch_close(&load.steps);
    store_batch_close(&load.holds);
    arena_close(&load.arena);
    if (status != STATUS_OK) {
        return status;
    }
    if (!list_empty(&inventory->chunks) &&
        LIST_ENTRY(inventory->chunks.previous, struct request_chunk, chunks)->sequence >=
            inventory->chunk_next) {
        return STATUS_CHECKSUM;
    }
    load_order_holds(inventory);
    load_link_replacing(inventory);
    sales_link(inventory);
    return STATUS_OK;
}
