/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A SKU shard: shard/inventory, and what shard/recommend keeps of its catalogue: content
 * (sku_tokens.h) and arrivals. Only ACTIVE SKUs are told: others are not for sale.
 */
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/inventory/admission.h"
#include "shard/inventory/order.h"
#include "shard/inventory/retention.h"
#include "shard/inventory/split.h"
#include "shard/replica/envelope.h"
#include "shard/replica/machine.h"
#include "shard/replica/sku_products.h"
#include "shard/replica/sku_tokens.h"

struct machine_sku {
    struct machine machine;
    struct inventory *inventory;
    struct sku_tokens tokens;
    struct sku_products products;
    uint64_t hash_seed;
    struct arrivals *arrivals;
    uint64_t index; /* of the newest entry begun, or loaded */
    uint64_t loaded_index;
    uint64_t shard_id;
    bool memory_full;
    bool spares_holds;
    struct buffer envelope; /* of the last parcel */
    /* Names of the next TICK. */
    uint64_t sku_hashes[INVENTORY_TICK_NAMES_MAX];
    struct inventory_hold_id holds[INVENTORY_TICK_NAMES_MAX];
    uint32_t sku_count;
    uint32_t hold_count;
};

static struct machine_sku *sku_of(struct machine *machine)
{
    return CONTAINER_OF(machine, struct machine_sku, machine);
}

static const struct machine_sku *sku_of_const(const struct machine *machine)
{
    return (const struct machine_sku *)(const void *)machine; /* its first member */
}

/* --- What recommendations read ------------------------------------------------------ */

static void sku_told_remove(void *context, uint64_t sku_hash)
{
    struct machine_sku *machine = context;
    sku_tokens_remove(&machine->tokens, sku_hash);
    arrivals_remove(machine->arrivals, sku_hash);
    sku_products_remove(&machine->products, sku_hash);
}

static void sku_told_put(void *context, uint64_t sku_hash,
                         const struct inventory_sku *sku)
{
    struct machine_sku *machine = context;
    const struct product_record record =
        sku_product_record(machine->hash_seed, sku_hash, sku);
    if (sku->state != SKU_STATE_ACTIVE) {
        sku_told_remove(context, sku_hash);
        sku_products_put(&machine->products, &record); /* its past sales still count */
        return;
    }
    sku_products_put(&machine->products, &record);
    sku_tokens_put(&machine->tokens, sku_hash, record.product, sku);
    if (sku->release_ms > sku->update_ms) {
        arrivals_schedule(machine->arrivals, sku_hash, sku->release_ms);
    } else {
        arrivals_put(machine->arrivals, sku_hash, inventory_sku_arrival_ms(sku));
    }
}

/* Weights come from the degrees of all shards. The thread's own table has at least what
 * this shard has published, unless nobody has told it yet. */
static bool sku_tokens_known(const struct machine_sku *sku,
                             const struct degree_table *tokens)
{
    return tokens != NULL && degree_table_items(tokens, CONTENT_TOKEN_SKUS) >=
                                 (int64_t)content_count(sku->tokens.indexes.attributes);
}

static enum status sku_search(const struct machine_sku *sku, struct replica_read *read)
{
    const struct recommend_sku_search *search = read->query->sku_search;
    struct arena *arena = read->arena;
    struct recommend_sku_found *out = arena_zalloc(arena, sizeof *out);
    read->answer->sku_found = out;
    if (out == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (sku_tokens_known(sku, read->tokens)) {
        TRY(recommend_search_tokens(&sku->tokens.indexes, read->tokens, search,
                                    replica_read_slicing(read), arena, out));
        out->content.version = out->words.version = sku->index;
    }
    if ((search->sources & LIST_CHECK_BIT) != 0 && !read->slicing.more) {
        const struct list_origin origin = {.shard_id = sku->shard_id,
                                           .loaded_index = sku->loaded_index,
                                           .applied_index = sku->index,
                                           .content = sku->tokens.indexes.attributes};
        TRY(list_check_serve(&origin, &search->check, arena, &out->reports));
        out->sources |= LIST_CHECK_BIT;
    }
    if (search->sources & 1u << RECOMMEND_SOURCE_ARRIVALS && !read->slicing.more) {
        TRY(arrivals_newest(sku->arrivals, search->arrivals_pool, arena, &out->arrivals));
        out->sources |= 1u << RECOMMEND_SOURCE_ARRIVALS;
    }
    return STATUS_OK;
}

static enum status sku_read_message(const struct machine_sku *sku,
                                    struct replica_read *read, int64_t now_ms)
{
    struct query_context context = {
        .inventory = sku->inventory,
        .content = &sku->tokens.indexes,
        .tokens = sku_tokens_known(sku, read->tokens) ? read->tokens : NULL,
        .decode_command = command_decode_sku};
    return machine_serve_query(&context, read, now_ms);
}

/* --- The machine --------------------------------------------------------------------- */

static void sku_free(struct machine *machine)
{
    struct machine_sku *sku = sku_of(machine);
    inventory_free(sku->inventory);
    sku_tokens_close(&sku->tokens);
    arrivals_free(sku->arrivals);
    hash_table_close(&sku->products.pending);
    buffer_close(&sku->envelope);
    free(sku);
}

static enum status sku_load(struct machine *machine, uint64_t index)
{
    sku_of(machine)->index = sku_of(machine)->loaded_index = index;
    sku_tokens_begin_load(&sku_of(machine)->tokens);
    enum status status = inventory_load(sku_of(machine)->inventory);
    sku_tokens_end_load(&sku_of(machine)->tokens);
    return status;
}

static void sku_entry_begin(struct machine *machine,
                            const struct apply_position *position)
{
    sku_of(machine)->index = position->index;
    content_set_index(sku_of(machine)->tokens.indexes.attributes, position->index);
    inventory_entry_begin(sku_of(machine)->inventory, position);
}

/* Nobody reads the outcomes of messages, so the last one stands for all. */
static void sku_apply_envelope(struct inventory *inventory, struct slice bytes,
                               struct arena *decode, struct inventory_outcome *out)
{
    struct envelope_reader envelope;
    struct inventory_command command;
    enum status status = STATUS_INVALID;
    envelope_open(&envelope, bytes);
    while (envelope_next(&envelope, decode, &command)) {
        inventory_apply(inventory, &command, decode, out);
        status = out->status;
        arena_reset(decode);
    }
    *out = (struct inventory_outcome){.status = envelope.reader.failed ? STATUS_INVALID
                                                                       : status};
}

static enum status sku_apply(struct machine *machine, struct slice bytes,
                             struct arena *decode, struct arena *answers,
                             struct replica_outcome *out)
{
    out->kind = REPLICA_SKU;
    if (command_is_envelope(bytes)) {
        sku_apply_envelope(sku_of(machine)->inventory, bytes, decode, &out->inventory);
        out->status = out->inventory.status;
        return STATUS_OK;
    }
    struct inventory_command command;
    enum status status = command_decode_sku(bytes, decode, &command);
    if (status == STATUS_VERSION) {
        return status;
    }
    if (status == STATUS_OK) {
        machine->applied_checkout |= command.kind == INVENTORY_HOLD_CREATE;
        inventory_apply(sku_of(machine)->inventory, &command, answers, &out->inventory);
    } else {
        /* All replicas see the same bytes, so all refuse them alike. */
        memset(&out->inventory, 0, sizeof out->inventory);
        out->inventory.status = STATUS_INVALID;
    }
    out->status = out->inventory.status;
    return STATUS_OK;
}

static uint32_t sku_expect(const struct machine *machine, struct entry_reader commands)
{
    uint64_t anchors[INVENTORY_EXPECT_MAX] = {0};
    struct hash128 request_ids[INVENTORY_EXPECT_MAX] = {0};
    struct command_peek peek;
    struct slice bytes;
    uint32_t count = 0;
    for (; count < INVENTORY_EXPECT_MAX && entry_next(&commands, &bytes); count++) {
        if (command_peek(bytes, &peek) == STATUS_OK) {
            anchors[count] = peek.anchor;
            request_ids[count] = peek.request_id;
        }
    }
    inventory_expect(sku_of_const(machine)->inventory, anchors, request_ids, count);
    return count;
}

static void sku_entry_end(struct machine *machine)
{
    inventory_entry_end(sku_of(machine)->inventory);
}

/* What gives something back, and so is taken on a full disk. */
static bool sku_frees(uint32_t kind)
{
    return kind == INVENTORY_HOLD_RELEASE || kind == INVENTORY_HOLD_CANCEL ||
           kind == INVENTORY_TICK ||
           (kind > INVENTORY_HOLD_PREPARE && kind <= INVENTORY_SALE_ACK);
}

/* What takes memory that nothing evicts. Orders under way and stock changes are not among it. */
static bool sku_grows(uint32_t kind)
{
    return kind == INVENTORY_CODE_IMPORT || /* each has a row */
           kind == INVENTORY_SKU_UPSERT || kind == INVENTORY_PRODUCT_UPSERT ||
           kind == INVENTORY_PRODUCT_GENERATE || kind == INVENTORY_ALIAS_RESERVE ||
           kind == INVENTORY_HOLD_CREATE || kind == INVENTORY_COUNT_SUBMIT ||
           kind == INVENTORY_DELIVERY_PUT || kind == INVENTORY_LOT_LABEL;
}

static void sku_allow(struct machine *machine, const struct shard_allowance *allowance)
{
    sku_of(machine)->memory_full = allowance->full;
    sku_of(machine)->spares_holds = allowance->spares_holds;
    inventory_allow(sku_of(machine)->inventory,
                    &(const struct inventory_allowance){
                        .request_bytes = allowance->request_bytes,
                        .ended_bytes = allowance->ended_bytes,
                        .ledger_retention_ms = allowance->ledger_retention_ms,
                        .now_ms = allowance->now_ms});
}

/* The number of a new order. One that adopts a hold adds almost nothing. */
static bool sku_begins_order(const struct command_peek *peek)
{
    struct inventory_command command;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    bool begins = peek->kind == INVENTORY_ORDER_BIND &&
                  command_decode_sku(peek->bytes, &arena, &command) == STATUS_OK &&
                  order_id_equal(command.order_bind.key, command.order_bind.hold_id);
    arena_close(&arena);
    return begins;
}

static bool sku_finishes_hold(const struct machine_sku *sku, struct slice bytes)
{
    struct inventory_command command;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    bool finishes = command_decode_sku(bytes, &arena, &command) == STATUS_OK &&
                    inventory_finishes_hold(sku->inventory, &command);
    arena_close(&arena);
    return finishes;
}

static enum status sku_admit(const struct machine *machine,
                             const struct command_peek *peek, bool disk_full)
{
    const struct machine_sku *sku = sku_of_const(machine);
    if (!inventory_command_known(peek->kind)) {
        return STATUS_VERSION;
    }
    const enum priority priority = inventory_command_priority(peek->kind);
    if (disk_full && !sku_frees(peek->kind)) {
        return STATUS_DISK_FULL;
    }
    if (sku->memory_full && (sku_grows(peek->kind) || sku_begins_order(peek)) &&
        !(sku->spares_holds && priority == PRIORITY_HOLD) &&
        !inventory_request_decided(sku->inventory, peek->request_id)) {
        return STATUS_MEMORY_FULL;
    }
    if (!(peek->has_request || command_peek_has_update_id(peek)) ||
        inventory_command_is_message((enum inventory_command_kind)peek->kind)) {
        return STATUS_OK;
    }
    enum status status = inventory_room(sku->inventory, priority, peek->request_id,
                                        command_peek_scope(peek));
    return status != STATUS_OK &&
                   (priority == PRIORITY_FINISH ||
                    peek->kind == INVENTORY_ORDER_RECORD) &&
                   sku_finishes_hold(sku, peek->bytes)
               ? STATUS_OK
               : status;
}

static struct machine_pace sku_pace(const struct machine *machine, enum priority priority)
{
    const struct inventory *inventory = sku_of_const(machine)->inventory;
    return (struct machine_pace){inventory_paced_bytes(inventory, priority),
                                 inventory_added_bytes(inventory, priority)};
}

static int64_t sku_next_due(const struct machine *machine)
{
    const struct inventory *inventory = sku_of_const(machine)->inventory;
    return inventory_over_allowance(inventory) ? inventory_log_ms(inventory)
                                               : inventory_next_due(inventory);
}

static bool sku_tick_wanted(const struct machine *machine, int64_t bounded_ms)
{
    struct inventory_command tick;
    return inventory_tick_wanted(sku_of_const(machine)->inventory, bounded_ms, &tick);
}

static enum machine_due sku_name(struct machine_sku *sku,
                                 const struct inventory_tick *tick)
{
    if (sku->sku_count + tick->sku_count > INVENTORY_TICK_NAMES_MAX ||
        sku->hold_count + tick->hold_count > INVENTORY_TICK_NAMES_MAX) {
        return MACHINE_DUE_FULL;
    }
    for (uint32_t i = 0; i < tick->sku_count; i++) {
        sku->sku_hashes[sku->sku_count++] = tick->sku_hashes[i];
    }
    for (uint32_t i = 0; i < tick->hold_count; i++) {
        sku->holds[sku->hold_count++] = tick->holds[i];
    }
    return MACHINE_DUE_TICK;
}

static enum machine_due sku_query_due(struct machine *machine,
                                      const struct replica_query *query,
                                      int64_t bounded_ms, bool names,
                                      struct arena *scratch)
{
    struct machine_sku *sku = sku_of(machine);
    struct inventory_command command;
    if (query->kind != REPLICA_QUERY_INVENTORY || query->inventory.as_known ||
        !inventory_query_due(sku->inventory, &query->inventory, bounded_ms, scratch,
                             &command)) {
        return MACHINE_DUE_NOTHING;
    }
    return names ? sku_name(sku, &command.tick) : MACHINE_DUE_TICK;
}

static enum status sku_tick_make(struct machine *machine, int64_t bounded_ms,
                                 struct arena *scratch, struct slice *out_command)
{
    struct machine_sku *sku = sku_of(machine);
    struct inventory_command wanted;
    struct inventory_command command = {.kind = INVENTORY_TICK};
    if (inventory_tick_wanted(sku->inventory, bounded_ms, &wanted)) {
        command.tick = wanted.tick;
    }
    command.tick.sku_hashes = sku->sku_hashes;
    command.tick.sku_count = sku->sku_count;
    command.tick.holds = sku->holds;
    command.tick.hold_count = sku->hold_count;
    enum status status = command_encode_sku(&command, scratch, out_command);
    sku->sku_count = 0;
    sku->hold_count = 0;
    return status;
}

static void sku_set_leads(struct machine *machine, bool leads)
{
    inventory_set_leads(sku_of(machine)->inventory, leads);
}

static void sku_raise_level(struct machine *machine, uint32_t feature_level)
{
    inventory_raise_level(sku_of(machine)->inventory, feature_level);
}

static bool order_take_report(struct inventory *inventory, uint64_t now_us,
                              struct arena *scratch, struct replica_parcel *out_parcel)
{
    struct customer_command command = {.kind = CUSTOMER_SALE};
    if (!inventory_take_sale(inventory, now_us, &command.sale)) {
        return false;
    }
    out_parcel->kind = REPLICA_CUSTOMER;
    out_parcel->hash = command.identity.anchor = command.sale.route;
    return command_encode_customer(&command, scratch, &out_parcel->command) == STATUS_OK;
}

static bool sku_take_parcel(struct machine *machine, struct moment now,
                            int64_t bounded_ms, struct arena *scratch,
                            struct replica_parcel *out_parcel)
{
    const struct inventory_moment moment = {.monotonic_us = now.monotonic_us,
                                            .bounded_ms = bounded_ms};
    struct inventory_command command;
    memset(&command, 0, sizeof command);
    if (!inventory_take_parcel(sku_of(machine)->inventory, &moment, scratch, &command)) {
        return order_take_report(sku_of(machine)->inventory, now.monotonic_us, scratch,
                                 out_parcel);
    }
    if (machine->sends_envelopes && envelope_make(&command, &sku_of(machine)->envelope)) {
        out_parcel->command = buffer_slice(&sku_of(machine)->envelope);
    } else {
        enum status status = command_encode_sku(&command, scratch, &out_parcel->command);
        ASSERT(status == STATUS_OK); /* our own, into an arena without a limit */
    }
    out_parcel->kind = REPLICA_SKU;
    out_parcel->hash = command.identity.anchor;
    return true;
}

static uint64_t sku_parcel_due_us(const struct machine *machine, struct moment now,
                                  int64_t bounded_ms)
{
    const struct inventory_moment moment = {.monotonic_us = now.monotonic_us,
                                            .bounded_ms = bounded_ms};
    return inventory_parcel_due_us(sku_of_const(machine)->inventory, &moment);
}

static bool sku_query_waits(const struct machine *machine,
                            const struct replica_query *query, uint64_t since_index)
{
    return query->kind == REPLICA_QUERY_INVENTORY &&
           inventory_query_waits(sku_of_const(machine)->inventory, &query->inventory,
                                 since_index);
}

static bool sku_receive_envelope(struct inventory *inventory, struct slice bytes,
                                 struct arena *scratch)
{
    struct envelope_reader envelope;
    struct inventory_command command;
    bool received = false;
    envelope_open(&envelope, bytes);
    while (inventory_is_reply(envelope.kind) &&
           envelope_next(&envelope, scratch, &command)) {
        received |= inventory_receive(inventory, &command);
    }
    return received;
}

static struct machine_receipt sku_receive(struct machine *machine, struct slice bytes,
                                          struct arena *scratch)
{
    struct inventory *inventory = sku_of(machine)->inventory;
    struct command_peek peek;
    struct inventory_command command;
    if (command_is_envelope(bytes)) {
        return (struct machine_receipt){
            .ends_wait = sku_receive_envelope(inventory, bytes, scratch)};
    }
    bool received = command_peek(bytes, &peek) == STATUS_OK &&
                    inventory_is_reply(peek.kind) &&
                    command_decode_sku(bytes, scratch, &command) == STATUS_OK &&
                    inventory_receive(inventory, &command);
    return (struct machine_receipt){
        .ends_wait = received,
        .can_wait = received && inventory_reply_can_wait(inventory, &command)};
}

static void sku_read(const struct machine *machine, struct replica_read *read,
                     int64_t bounded_ms)
{
    const struct machine_sku *sku = sku_of_const(machine);
    const struct replica_query *query = read->query;
    struct replica_answer *out = read->answer;
    struct inventory_query inventory;
    inventory_raise_level(sku->inventory, read->feature_level);
    switch (query->kind) {
    case REPLICA_QUERY_INVENTORY:
        inventory = query->inventory;
        inventory.slicing = replica_read_slicing(read);
        inventory.now_ms = bounded_ms;
        out->status =
            inventory_read(sku->inventory, &inventory, read->arena, &out->inventory);
        break;
    case REPLICA_QUERY_SKU_SEARCH:
        arrivals_advance(sku->arrivals, bounded_ms);
        out->status = sku_search(sku, read);
        break;
    case REPLICA_QUERY_TOKENS:
        out->status = sku_tokens_read(&sku->tokens, read);
        break;
    case REPLICA_QUERY_MESSAGE:
        out->status = sku_read_message(sku, read, bounded_ms);
        break;
    case REPLICA_QUERY_STATUS:
    case REPLICA_QUERY_DIRECTORY:
    case REPLICA_QUERY_DIGEST:
    case REPLICA_QUERY_MEMBERS:
    case REPLICA_QUERY_PROFILE:
    case REPLICA_QUERY_CONTEXT:
    case REPLICA_QUERY_HISTORY:
    case REPLICA_QUERY_EVENTS:
    case REPLICA_QUERY_SEARCH:
    case REPLICA_QUERY_TOGETHER:
    default:
        out->status = STATUS_INVALID;
        break;
    }
}

static bool sku_take_degrees(struct machine *machine, enum recommend_degrees kind,
                             struct degree_delta *out_delta)
{
    struct machine_sku *sku = sku_of(machine);
    if (kind != RECOMMEND_DEGREES_TOKENS ||
        !content_degrees_changed(sku->tokens.indexes.attributes)) {
        return false;
    }
    content_take_degrees(sku->tokens.indexes.attributes, sku->index, out_delta);
    return true;
}

static struct product_records sku_take_products(struct machine *machine)
{
    return sku_products_take(&sku_of(machine)->products);
}

static void sku_collect(struct machine *machine, struct store_batch *batch)
{
    inventory_collect(sku_of(machine)->inventory, batch);
}

static void sku_flushed(struct machine *machine, uint64_t index)
{
    inventory_flushed(sku_of(machine)->inventory, index);
}

static uint64_t sku_dirty_bytes(const struct machine *machine)
{
    return inventory_dirty_bytes(sku_of_const(machine)->inventory);
}

/* Words are left out: earlier releases have none, and they depend on the versions of two libraries. */
static uint64_t sku_digest(const struct machine *machine, struct digest_part part)
{
    const struct machine_sku *sku = sku_of_const(machine);
    uint64_t digest = inventory_digest_part(sku->inventory, part);
    digest = hash_mix(digest) ^ content_digest_part(sku->tokens.indexes.attributes, part);
    return hash_mix(digest) ^ (part.index == 0 ? arrivals_digest(sku->arrivals) : 0);
}

static void sku_counters(const struct machine *machine, struct replica_status *out_status)
{
    const struct machine_sku *sku = sku_of_const(machine);
    struct inventory_query query = {.kind = INVENTORY_QUERY_COUNTERS};
    struct inventory_answer answer = {0};
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    (void)inventory_read(sku->inventory, &query, &arena, &answer);
    arena_close(&arena);
    out_status->inventory = answer.counters;
    out_status->evidence_bytes =
        sku_tokens_bytes(&sku->tokens) + arrivals_memory_bytes(sku->arrivals);
    out_status->inventory.memory_bytes += out_status->evidence_bytes;
    const struct inventory_usage usage = inventory_usage(sku->inventory);
    out_status->usage = (struct shard_usage){
        .fixed_bytes = usage.fixed_bytes + out_status->evidence_bytes,
        .request_bytes = answer.counters.request_bytes,
        .request_room_percent = inventory_room_used_percent(sku->inventory),
        .ended_bytes = usage.ended_bytes,
        .requests_from_ms = usage.requests_from_ms,
        .expired_from_ms = usage.expired_from_ms,
        .imports = answer.counters.imports,
        .imports_refused = answer.counters.imports_refused,
        .sources = usage.sources,
        .unowned_holds = usage.unowned_holds};
}

static const struct machine_ops sku_ops = {
    .free = sku_free,
    .load = sku_load,
    .entry_begin = sku_entry_begin,
    .apply = sku_apply,
    .expect = sku_expect,
    .entry_end = sku_entry_end,
    .admit = sku_admit,
    .pace = sku_pace,
    .allow = sku_allow,
    .next_due = sku_next_due,
    .tick_wanted = sku_tick_wanted,
    .query_due = sku_query_due,
    .tick_make = sku_tick_make,
    .set_leads = sku_set_leads,
    .raise_level = sku_raise_level,
    .take_parcel = sku_take_parcel,
    .parcel_due_us = sku_parcel_due_us,
    .receive = sku_receive,
    .query_waits = sku_query_waits,
    .read = sku_read,
    .take_degrees = sku_take_degrees,
    .take_products = sku_take_products,
    .collect = sku_collect,
    .flushed = sku_flushed,
    .dirty_bytes = sku_dirty_bytes,
    .digest = sku_digest,
    .counters = sku_counters,
};

struct machine *machine_sku_new(const struct replica_options *options)
{
    struct machine_sku *sku = memory_zalloc(sizeof *sku);
    sku->machine.ops = &sku_ops;
    struct inventory_options inventory = {
        .shard_id = options->shard_id,
        .range = options->range,
        .hash_seed = options->hash_seed,
        .store = options->store,
        .request_memory_max_bytes = settings_request_id_bytes(options->settings),
        .sink = {.context = sku, .sku_put = sku_told_put, .sku_remove = sku_told_remove},
    };
    sku->shard_id = options->shard_id;
    sku->hash_seed = options->hash_seed;
    sku_tokens_init(&sku->tokens);
    sku->arrivals = arrivals_new();
    sku->inventory = inventory_new(&inventory);
    return &sku->machine;
}

void machine_sku_copy_activity(struct machine *parent, struct store_batch *out_activity)
{
    inventory_copy_activity(sku_of(parent)->inventory, out_activity);
}

void machine_sku_divide(struct machine *machine, uint64_t cut,
                        struct machine *const halves[2])
{
    struct machine_sku *parent = sku_of(machine), *lower = sku_of(halves[0]),
                       *upper = sku_of(halves[1]);
    inventory_divide(parent->inventory,
                     (struct inventory *[]){lower->inventory, upper->inventory});
    parent->inventory = NULL;
    sku_tokens_divide(&parent->tokens, cut, &lower->tokens, &upper->tokens);
    sku_products_divide(&parent->products, cut,
                        (struct sku_products *[]){&lower->products, &upper->products});
    arrivals_divide(parent->arrivals, cut,
                    (struct arrivals *[]){lower->arrivals, upper->arrivals});
}

enum status machine_sku_load_half(struct machine *half, uint64_t index,
                                  const struct store_batch *activity)
{
    sku_of(half)->index = sku_of(half)->loaded_index = index;
    return inventory_load_half(sku_of(half)->inventory, activity);
}
