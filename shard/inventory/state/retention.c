/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/retention.h"

#include "shard/base/mutant.h"
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

enum {
    FORGET_PER_ENTRY_MAX = 4096,
    ENDED_KEEP_LEAST =
        10000, /* the newest ended holds outlast expired ones under pressure */
    ALLOCATION_BYTES = 24, /* the allocator's own per block, and a map's bucket */
    OWNER_ID_BYTES = 32,   /* typical */
    LEDGER_STEPS = 64,     /* per retention period: each leaves a range tombstone */
};

void inventory_allow(struct inventory *inventory,
                     const struct inventory_allowance *allowance)
{
    inventory->options.request_memory_max_bytes = allowance->request_bytes;
    inventory->retention.ended_max_bytes = allowance->ended_bytes;
    inventory->retention.ledger_ms = allowance->ledger_retention_ms;
    admission_advance(inventory, allowance->now_ms);
}

/* --- Ended holds ----------------------------------------------------------------------- */

static struct hold_row *oldest_of(const struct list *holds)
{
    return list_empty(holds) ? NULL : LIST_ENTRY(holds->next, struct hold_row, ended);
}

static void hold_forget(struct inventory *inventory, struct hold_row *hold)
{
    flush_delete_hold(inventory, hold);
    state_hold_forget(inventory, hold);
}

void retention_hold_ended(struct inventory *inventory, struct hold_row *hold)
{
    list_append(hold->state == HOLD_STATE_EXPIRED ? &inventory->retention.expired
                                                  : &inventory->ended,
                &hold->ended);
    inventory->ended_count++;
}

static bool hold_aged(const struct inventory *inventory, const struct hold_row *hold)
{
    return inventory->log_ms - (hold->kept_ms != 0 ? hold->kept_ms : hold->end_ms) >=
           INVENTORY_ENDED_KEEP_MS;
}

/* The next to go; NULL when all stay. At level 1 the count limit is over all ended holds. */
static struct hold_row *hold_overdue(const struct inventory *inventory)
{
    struct hold_row *ended = oldest_of(&inventory->ended);
    struct hold_row *expired = oldest_of(&inventory->retention.expired);
    if (!state_level_2(inventory)) {
        struct hold_row *first =
            ended == NULL ||
                    (expired != NULL && expired->end_sequence < ended->end_sequence)
                ? expired
                : ended;
        return first != NULL && (inventory->ended_count > INVENTORY_ENDED_KEEP_MAX ||
                                 hold_aged(inventory, first))
                   ? first
                   : NULL;
    }
    if (ended != NULL &&
        ((!state_level_4(inventory) &&
          inventory->end_sequence - ended->end_sequence >= INVENTORY_ENDED_KEEP_MAX) ||
         hold_aged(inventory, ended))) {
        return ended;
    }
    return expired != NULL && hold_aged(inventory, expired) ? expired : NULL;
}

void retention_forget_old(struct inventory *inventory)
{
    struct hold_row *hold;
    for (int i = 0; i < FORGET_PER_ENTRY_MAX && (hold = hold_overdue(inventory)) != NULL;
         i++) {
        hold_forget(inventory, hold);
    }
}

static uint64_t holds_bytes(const struct inventory *inventory)
{
    return inventory->retention.hold_bytes + inventory->holds.count * ALLOCATION_BYTES +
           inventory->owners.count *
               (sizeof(struct owner_row) + OWNER_ID_BYTES + ALLOCATION_BYTES);
}

static uint64_t ended_bytes(const struct inventory *inventory)
{
    return inventory->ended_count > 0
               ? holds_bytes(inventory) / inventory->holds.count * inventory->ended_count
               : 0;
}

static uint32_t ended_excess(const struct inventory *inventory)
{
    uint64_t allowed = inventory->retention.ended_max_bytes,
             used = ended_bytes(inventory);
    if (allowed == 0 || used <= allowed || !state_level_2(inventory)) {
        return 0;
    }
    uint64_t count =
        (used - allowed + allowed / 256) / (used / inventory->ended_count) + 1;
    return count < FORGET_PER_ENTRY_MAX ? (uint32_t)count : FORGET_PER_ENTRY_MAX;
}

struct inventory_usage inventory_usage(const struct inventory *inventory)
{
    const struct owner_row *nobody = state_owner_find(inventory, slice_of(NULL, 0));
    int64_t day_ago_ms = inventory->log_ms - INVENTORY_ENDED_KEEP_MS;
    int64_t expired_from_ms = inventory->retention.expired_from_ms;
    return (struct inventory_usage){
        .fixed_bytes =
            inventory->row_bytes - inventory->retention.hold_bytes +
            sku_index_memory_bytes(inventory->index) +
            order_index_bytes(&inventory->order_index) +
            (2 * inventory->skus.count + inventory->level_count) * ALLOCATION_BYTES +
            holds_bytes(inventory) - ended_bytes(inventory),
        .ended_bytes = ended_bytes(inventory),
        .requests_from_ms =
            inventory->floor_ms > inventory->log_ms - INVENTORY_REQUEST_KEEP_AIM_MS
                ? inventory->floor_ms
                : 0,
        .expired_from_ms = expired_from_ms > day_ago_ms ? expired_from_ms : 0,
        .sources = inventory->sources.shared_count,
        .unowned_holds = nobody != NULL ? nobody->open_count : 0,
    };
}

bool inventory_over_allowance(const struct inventory *inventory)
{
    int64_t floor_ms;
    return ended_excess(inventory) > 0 ||
           (inventory->request_bytes >
                inventory->options.request_memory_max_bytes / 4 * 3 &&
            requests_droppable(inventory, inventory->log_ms, &floor_ms));
}

bool inventory_request_decided(const struct inventory *inventory,
                               struct hash128 request_id)
{
    return requests_stands(inventory, request_id);
}

/* --- The ledger ------------------------------------------------------------------------ */

/* 0 while too little is past its retention, or the store cannot be read. */
static uint64_t ledger_floor_plan(const struct inventory *inventory, int64_t bounded_ms)
{
    int64_t keep_ms =
        inventory->retention.ledger_ms / (MUTANT(ledger_trimmed_early) ? 4 : 1);
    struct feed_block first;
    struct ledger_position oldest;
    if (keep_ms == 0 || feed_first(inventory, 0, &first) != STATUS_OK || !first.found ||
        first.log_ms >= bounded_ms - keep_ms - keep_ms / LEDGER_STEPS ||
        feed_oldest(inventory, first.index, bounded_ms - keep_ms, &oldest) != STATUS_OK) {
        return 0;
    }
    return oldest.index;
}

bool retention_plan(const struct inventory *inventory, int64_t bounded_ms,
                    struct inventory_tick *tick)
{
    const struct hold_row *ended = oldest_of(&inventory->ended);
    if (!state_level_2(inventory)) {
        return false;
    }
    bool others_first = ended != NULL && (list_empty(&inventory->retention.expired) ||
                                          inventory->end_sequence - ended->end_sequence >=
                                              ENDED_KEEP_LEAST);
    *(others_first ? &tick->forget_ended : &tick->forget_expired) =
        ended_excess(inventory);
    tick->ledger_floor = ledger_floor_plan(inventory, bounded_ms);
    return tick->forget_ended > 0 || tick->forget_expired > 0 || tick->ledger_floor > 0;
}

void retention_apply(struct inventory *inventory, const struct inventory_tick *tick)
{
    struct retention *retention = &inventory->retention;
    struct hold_row *hold;
    if (!state_level_2(inventory)) {
        return;
    }
    for (uint32_t i = 0; i < tick->forget_ended && (hold = oldest_of(&inventory->ended));
         i++) {
        hold_forget(inventory, hold);
    }
    for (uint32_t i = 0;
         i < tick->forget_expired && (hold = oldest_of(&retention->expired)); i++) {
        retention->expired_from_ms = hold->end_ms;
        hold_forget(inventory, hold);
    }
    if (tick->ledger_floor > retention->ledger_floor &&
        tick->ledger_floor <= inventory->apply.position.index) {
        retention->ledger_floor = tick->ledger_floor;
    }
}

static void ledger_floor_wire(struct wire *wire, uint64_t *index)
{
    wire_version(wire, ROW_VERSION, 0, ROW_VERSION);
    wire_u64(wire, index);
}

void retention_collect(struct inventory *inventory, struct store_batch *batch)
{
    struct retention *retention = &inventory->retention;
    struct buffer first = {0}, second = {0};
    if (retention->floor_collected == retention->ledger_floor) {
        return;
    }
    /* Rows of ancestors are shared, and go with replica_sweep_ancestors. */
    key_bounds_order(inventory->options.shard_id,
                     retention->floor_collected > 0 ? retention->floor_collected
                                                    : LEDGER_FIRST_INDEX,
                     retention->ledger_floor, &first, &second);
    store_batch_delete_range(batch, buffer_slice(&first), buffer_slice(&second));
    buffer_clear(&first);
    buffer_clear(&second);
    key_append_state(&first, &(struct key_state){.table = KEY_TABLE_SKU,
                                                 .kind = ROW_LEDGER_FLOOR,
                                                 .hash = inventory->options.range.start});
    ledger_floor_wire(WIRE_WRITER(&second), &retention->ledger_floor);
    store_batch_put(batch, buffer_slice(&first), buffer_slice(&second));
    retention->floor_collected = retention->ledger_floor;
    buffer_close(&first);
    buffer_close(&second);
}

enum status retention_decode(struct slice value, uint64_t *out_floor)
{
    struct wire *wire = WIRE_READER(value, NULL);
    ledger_floor_wire(wire, out_floor);
    return wire_finish(wire);
}

enum status retention_load(struct inventory *inventory, struct slice value)
{
    TRY(retention_decode(value, &inventory->retention.ledger_floor));
    inventory->retention.floor_collected = inventory->retention.ledger_floor;
    return STATUS_OK;
}
