/* SPDX-License-Identifier: Apache-2.0 */
/* One entry, one command: who may be decided, what is remembered. */
#include "shard/base/mutant.h"
#include "shard/inventory/invariants.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/journal.h"
#include "shard/inventory/line_order.h"
#include "shard/inventory/state/rows.h"
#include "shard/inventory/update_id.h"

enum {
    APPLY_LANE_BYTES_ABOUT = 48, /* of a lane's row, for dirty_bytes */
};

void inventory_entry_begin(struct inventory *inventory,
                           const struct apply_position *position)
{
    ASSERT(!inventory->apply.open);
    inventory->apply = (struct apply_context){.position = *position, .open = true};
    if (position->log_ms > inventory->log_ms) {
        inventory->log_ms = position->log_ms;
    }
    inventory->dirty_shard = true;
    if (inventory->folded_from == 0 &&
        rule_applies(inventory, RULE_LOTS_INDEXED_FOLDED)) {
        inventory->folded_from = inventory->movement_count > 0 ? position->index : 1;
    }
    if (inventory->indexed_from == 0 && state_level_2(inventory)) {
        inventory->indexed_from = inventory->movement_count > 0 ? position->index : 1;
    }
    requests_advance(inventory);
}

void inventory_raise_level(struct inventory *inventory, uint32_t feature_level)
{
    if (feature_level > inventory->apply.position.feature_level) {
        inventory->apply.position.feature_level = feature_level;
    }
}

void inventory_entry_end(struct inventory *inventory)
{
    ASSERT(inventory->apply.open);
    sales_follow(inventory);
    hold_expire_due(inventory, INVENTORY_EXPIRE_PER_ENTRY_MAX);
    lots_expire_due(inventory, INVENTORY_EXPIRE_PER_ENTRY_MAX);
    if (MUTANT(hold_part_expires)) {
        hold_part_mutant(inventory);
    }
    backorder_fill(inventory);
    sales_follow(inventory);
    retention_forget_old(inventory);
    redemptions_forget_old(inventory);
    lots_forget_old(inventory);
    ledger_block_close(inventory);
    if (assert_invariants) {
        inventory_assert_invariants(inventory);
    }
    flush_stage_settled(inventory);
    inventory->apply.open = false;
}

static void apply_tick(struct inventory *inventory, const struct inventory_tick *tick,
                       struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    (void)out;
    for (uint32_t i = 0; i < tick->sku_count; i++) {
        struct table_node *node =
            state_owns(inventory, tick->sku_hashes[i])
                ? table_find_hash(&inventory->skus, tick->sku_hashes[i])
                : NULL;
        if (node != NULL) {
            hold_expire_sku(inventory, CONTAINER_OF(node, struct sku_row, node));
        }
    }
    for (uint32_t i = 0; i < tick->hold_count; i++) {
        hold_expire_named(inventory, tick->holds[i]);
    }
    if (tick->floor_ms > 0) {
        requests_drop(inventory, tick->floor_ms);
    }
    retention_apply(inventory, tick);
}

static void apply_sku_delete(struct inventory *inventory,
                             const struct inventory_sku_delete *command,
                             struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    catalog_sku_delete(inventory, command, out);
}

static void apply_alias_settle(struct inventory *inventory,
                               const struct inventory_alias_settle *command,
                               struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    alias_settle(inventory, command, out);
}

static void apply_product_delete(struct inventory *inventory,
                                 const struct inventory_product_delete *command,
                                 struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    product_delete(inventory, command, out);
}

static void apply_source_open(struct inventory *inventory,
                              const struct inventory_source_open *command,
                              struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    source_open(inventory, command, out);
}

static void apply_source_through(struct inventory *inventory,
                                 const struct inventory_source_through *command,
                                 struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    source_through(inventory, command, out);
}

static void apply_hold_change(struct inventory *inventory,
                              const struct inventory_hold_change *command,
                              struct arena *arena, struct inventory_outcome *out)
{
    hold_change(inventory, inventory->apply.kind, command, arena, out);
}

static void apply_to_part(struct inventory *inventory,
                          const struct inventory_hold_message *command,
                          struct arena *arena, struct inventory_outcome *out)
{
    hold_part_take(inventory, inventory->apply.kind, command, arena, out);
}

static void apply_to_home(struct inventory *inventory,
                          const struct inventory_hold_message *command,
                          struct arena *arena, struct inventory_outcome *out)
{
    (void)arena;
    sale_hear(inventory, command);
    hold_home_take(inventory, inventory->apply.kind, command, out);
}

static void apply_request_seal(struct inventory *inventory, const uint8_t *command,
                               struct arena *arena, struct inventory_outcome *out)
{
    (void)inventory;
    (void)command;
    (void)arena;
    out->status = STATUS_CANCELLED;
}

static void apply_decide(struct inventory *inventory,
                         const struct inventory_command *command, struct arena *arena,
                         struct inventory_outcome *out)
{
    struct check_fault fault;
    if (!check_command(command, inventory->apply.position.feature_level, &fault)) {
        outcome_refuse(out, fault.status, fault.field);
        out->line = fault.line;
        return;
    }
    /* A hold's replies come in a row, one per SKU, and its sale follows after the last. */
    bool reply = command->kind == INVENTORY_HOLD_VOTE ||
                 command->kind == INVENTORY_HOLD_ACK ||
                 command->kind == INVENTORY_ORDER_REPLY;
    if (!reply) {
        sales_follow(inventory);
    }
    inventory->apply.kind = command->kind;
#define COMMAND_APPLY(name, number, payload, field, identity, key, check, put, apply)    \
    case name:                                                                           \
        apply(inventory, &command->payload, arena, out);                                 \
        break;
    switch (command->kind) {
        INVENTORY_COMMANDS(COMMAND_APPLY)
    }
#undef COMMAND_APPLY
    backorder_fill(inventory);
    if (!reply && !list_empty(&inventory->sales.changed)) {
        sales_follow(inventory);
        const struct hold_row *hold =
            out->has_hold ? state_hold_find(inventory, out->hold.hold_id) : NULL;
        out->hold.unsettled = out->hold.unsettled || (hold != NULL && sale_pending(hold));
    }
}

/* Refusals of the range are nobody's decision: another shard may decide otherwise. Nor is that
 * of an unverified quote, so that the request can be repeated with a new one. */
static bool apply_decided(const struct inventory_outcome *outcome)
{
    return outcome->status != STATUS_EPOCH_CHANGED &&
           outcome->status != STATUS_MULTI_SHARD_HOLD &&
           outcome->status != STATUS_OVERLOADED && outcome->status != STATUS_BAD_TOKEN;
}

static void apply_replay(struct inventory *inventory, const struct request_record *record,
                         const struct inventory_command *command, struct arena *arena,
                         struct inventory_outcome *out)
{
    if (line_order_replay(inventory, record, command, arena, out) != STATUS_OK) {
        *out = (struct inventory_outcome){.status = STATUS_INTERNAL};
    }
    out->replayed = true;
}

/* What passes gives way to a higher attempt of the same request. */
static bool apply_replaceable(const struct inventory *inventory,
                              const struct request_record *record,
                              const struct inventory_command *command,
                              struct arena *arena)
{
    struct inventory_outcome before = {.status = STATUS_INTERNAL};
    struct slice result = slice_of(record->result, record->result_size);
    if (command->identity.attempt <= record->attempt ||
        command->kind == INVENTORY_REQUEST_SEAL ||
        result_decode(inventory, result, command, arena, &before) != STATUS_OK) {
        return false;
    }
    return inventory_outcome_again(before.status);
}

/* What a sealed request has for a fingerprint: that of no command. */
static const uint64_t APPLY_SEALED = REQUEST_MATCHES_ANY;

static void apply_remember_again(struct inventory *inventory,
                                 const struct request_record *record,
                                 const struct inventory_identity *identity)
{
    struct buffer result;
    buffer_init(&result);
    buffer_append(&result, record->result, record->result_size);
    requests_remember(inventory, identity, buffer_slice(&result));
    buffer_close(&result);
}

/* No attempt is higher: the outcome stands. A pending one is sealed once it is decided. */
static void apply_seal(struct inventory *inventory, const struct request_record *record)
{
    const struct inventory_identity identity = {
        .anchor = record->anchor,
        .request_id = {.high = record->id_high, .low = record->node.hash},
        .fingerprint = record->fingerprint,
        .request_ms = record->request_ms,
        .attempt = UINT32_MAX,
    };
    apply_remember_again(inventory, record, &identity);
}

/* A retry has found its final outcome from before key spaces, but bears a later time. A seal
 * with that time looks only in the caller's own key space, so the outcome is copied there. */
static void apply_inherit(struct inventory *inventory,
                          const struct request_record *record,
                          struct inventory_identity retry)
{
    if (retry.scope != 0 && inventory->heritage.scoped &&
        retry.request_ms > inventory->heritage.unscoped_until_ms &&
        record == requests_find(inventory, retry.request_id)) {
        retry.request_id = inventory_request_scoped(retry.request_id, retry.scope);
        apply_remember_again(inventory, record, &retry);
    }
}

/* True when the memory of requests has the answer. */
static bool apply_remembered(struct inventory *inventory,
                             const struct inventory_command *command,
                             const struct inventory_identity *identity,
                             struct arena *arena, struct inventory_outcome *out)
{
    const struct request_record *record = requests_find(inventory, identity->request_id);
    if (record == NULL) {
        if (identity->request_ms > inventory->floor_ms || MUTANT(floor_ignored)) {
            return false;
        }
        outcome_refuse(out, STATUS_REQUEST_ID_EXPIRED, INVENTORY_FIELD_REQUEST_ID);
        return true;
    }
    if (command->kind != INVENTORY_REQUEST_SEAL && record->fingerprint != APPLY_SEALED &&
        (record->fingerprint != identity->fingerprint ||
         record->anchor != identity->anchor) &&
        !line_order_matches(record, command)) {
        outcome_refuse(out, STATUS_REQUEST_ID_REUSED, INVENTORY_FIELD_REQUEST_ID);
        return true;
    }
    if (apply_replaceable(inventory, record, command, arena)) {
        return false;
    }
    apply_replay(inventory, record, command, arena, out);
    if (!inventory_outcome_again(out->status)) {
        if (!out->pending) {
            apply_inherit(inventory, record, command->identity);
        }
        return true;
    }
    if (command->kind == INVENTORY_REQUEST_SEAL) {
        if (record->attempt != UINT32_MAX) {
            apply_seal(inventory, record);
        }
    } else if (record->attempt == UINT32_MAX && state_level_2(inventory)) {
        /* Sealed: a status that asks for a retry would ask for ever. */
        *out = (struct inventory_outcome){.status = STATUS_CANCELLED, .replayed = true};
    } else {
        requests_offer_retry(inventory, record->attempt, out);
    }
    return true;
}

static void apply_request(struct inventory *inventory,
                          const struct inventory_command *command, struct arena *arena,
                          struct inventory_outcome *out)
{
    struct inventory_identity identity = command->identity;
    struct buffer result;
    if (!state_owns(inventory, identity.anchor)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        return;
    }
    requests_begin_scopes(inventory);
    identity.request_id = requests_key(inventory, command);
    if (apply_remembered(inventory, command, &identity, arena, out)) {
        return;
    }
    if (identity.fingerprint == APPLY_SEALED) {
        identity.fingerprint = 1;
    }
    inventory->apply.request_id = identity.request_id;
    inventory->apply.identity = &identity;
    apply_decide(inventory, command, arena, out);
    inventory->apply.identity = NULL;
    requests_offer_retry(inventory, identity.attempt, out);
    /* A page of the journal comes again under the same id once its fault is repaired. */
    const bool forgets_refusal =
        command->kind == INVENTORY_STOCK_REPLAY || MUTANT(refusal_forgotten);
    if (!apply_decided(out) || (forgets_refusal && out->status != STATUS_OK)) {
        return;
    }
    identity.request_id.low ^= MUTANT(retry_unknown);
    if (command->kind == INVENTORY_REQUEST_SEAL) {
        identity.fingerprint = APPLY_SEALED;
    }
    buffer_init(&result);
    result_encode(&result, command, out);
    line_order_append(inventory, command, &result);
    requests_remember(inventory, &identity, buffer_slice(&result));
    buffer_close(&result);
}

static void apply_import(struct inventory *inventory,
                         const struct inventory_command *command, struct arena *arena,
                         struct inventory_outcome *out)
{
    const struct inventory_identity *identity = &command->identity;
    const struct import_line line = {.import_id = identity->import_id,
                                     .line = identity->line,
                                     .prev_line = identity->prev_line,
                                     .imports_max = identity->imports_max,
                                     .refused_max = identity->imports_refused_max,
                                     .forgets = inventory->apply.position.feature_level >=
                                                FEATURE_LEVEL_2};
    uint64_t last;
    if (identity->line <= identity->prev_line) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_OTHER);
        return;
    }
    switch (import_lanes_judge(&inventory->lanes, &line, &last)) {
    case IMPORT_DUPLICATE:
        out->duplicate = true;
        return;
    case IMPORT_GAP:
        outcome_refuse(out, STATUS_SEQUENCE_GAP, INVENTORY_FIELD_OTHER);
        out->expected_line = last;
        return;
    case IMPORT_TOO_MANY:
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_OTHER);
        return;
    case IMPORT_APPLY:
        break;
    }
    inventory->apply.request_id = identity->import_id;
    const struct update_id id = {.id = identity->update_id,
                                 .sku_hash = identity->anchor,
                                 .location_id = slice_from_string("")};
    if (update_id_known(inventory, id)) {
        out->duplicate = true;
    } else {
        apply_decide(inventory, command, arena, out);
        if (out->status == STATUS_OK) {
            update_id_remember(inventory, id);
        }
    }
    if (!apply_decided(out)) {
        return;
    }
    inventory->dirty_bytes += APPLY_LANE_BYTES_ABOUT;
    if (!import_lanes_settle(&inventory->lanes, &line, out->status == STATUS_OK)) {
        outcome_refuse(out, STATUS_QUANTITY_LIMIT, INVENTORY_FIELD_OTHER);
    }
}

enum apply_identity {
    APPLY_CLIENT,
    APPLY_NONE,
    APPLY_MESSAGE
};

static enum apply_identity apply_identity_of(const struct inventory_command *command)
{
#define COMMAND_IDENTITY(name, number, payload, field, identity, ...)                    \
    [name] = APPLY_##identity,
    static const enum apply_identity identities[] = {
        INVENTORY_COMMANDS(COMMAND_IDENTITY)};
#undef COMMAND_IDENTITY
    /* A bound alias is a row of an import. */
    if ((size_t)command->kind >= sizeof identities / sizeof identities[0] ||
        (command->kind == INVENTORY_ALIAS_RESERVE && command->alias_reserve.bound)) {
        return APPLY_CLIENT;
    }
    return identities[command->kind];
}

void inventory_apply(struct inventory *inventory, const struct inventory_command *command,
                     struct arena *arena, struct inventory_outcome *out)
{
    ASSERT(inventory->apply.open);
    *out = (struct inventory_outcome){.status = STATUS_OK};
    inventory->apply.request_id = (struct hash128){0, 0};
    enum apply_identity identity = apply_identity_of(command);
    if (identity == APPLY_MESSAGE) {
        if (state_owns(inventory, command->identity.anchor)) {
            apply_decide(inventory, command, arena, out);
        } else {
            outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_NONE);
        }
    } else if (identity == APPLY_NONE) {
        apply_decide(inventory, command, arena, out);
    } else if (command->identity.kind == INVENTORY_IDENTITY_REQUEST) {
        apply_request(inventory, command, arena, out);
    } else if (command->identity.kind == INVENTORY_IDENTITY_IMPORT &&
               command->kind != INVENTORY_REQUEST_SEAL) {
        apply_import(inventory, command, arena, out);
    } else {
        outcome_refuse(out, STATUS_REQUEST_ID_REQUIRED, INVENTORY_FIELD_REQUEST_ID);
    }
}

/* --- Before append ---------------------------------------------------------------------------- */

int64_t inventory_next_due(const struct inventory *inventory)
{
    const struct heap_node *node = heap_peek(&inventory->due);
    int64_t lot_ms = lots_next_due(inventory);
    if (node == NULL || MUTANT(no_expiry)) {
        return lot_ms;
    }
    int64_t hold_ms = CONTAINER_OF(node, const struct hold_row, due)->due_ms;
    return hold_ms < lot_ms ? hold_ms : lot_ms;
}

bool inventory_tick_wanted(const struct inventory *inventory, int64_t bounded_ms,
                           struct inventory_command *out_tick)
{
    uint64_t brim = inventory->options.request_memory_max_bytes / 4 * 3;
    int64_t floor_ms = 0;
    bool due = inventory_next_due(inventory) <= bounded_ms;
    bool full = inventory->request_bytes > brim &&
                requests_droppable(inventory, bounded_ms, &floor_ms);
    struct inventory_tick tick = {.floor_ms = floor_ms};
    if (!retention_plan(inventory, bounded_ms, &tick) && !due && !full) {
        return false;
    }
    *out_tick = (struct inventory_command){.kind = INVENTORY_TICK};
    out_tick->tick = tick;
    return true;
}
