/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A return may come months after its order has left memory. The hold feed has the whole order
 * in every event, and the ledger's index finds the last one. Apply reads no disk, so the RPC
 * handler reads the order first and the command carries a copy:
 *
 *     varint end_sequence of the shard at the read, a feed row of one event
 *
 * Every change of an ended hold gives it a new end_sequence, and holds leave memory in that
 * order. So the copy is current unless something that ended after the read has left already.
 */
#include "shard/base/wire.h"
#include "shard/inventory/inventory_private.h"

enum {
    ARCHIVE_CANDIDATES_MAX = 8, /* entries tried; all but the first are hash collisions */
};

struct archive_search {
    struct inventory_hold_id id;
    uint64_t index;
    struct arena *arena;
    struct inventory_hold *hold;
    struct ledger_position position;
    bool found;
};

static enum status archive_visit(void *context, const struct key_order *key,
                                 struct slice row)
{
    struct archive_search *search = context;
    struct inventory_hold_event event;
    struct hold_events events;
    struct arena scratch;
    enum status status;
    if (key->index != search->index || key->sub != LEDGER_SUB_HOLDS) {
        return key->index != search->index ? STATUS_CANCELLED : STATUS_OK;
    }
    TRY(hold_events_init(&events, key, row));
    arena_init(&scratch, NULL, 0, 0);
    while ((status = hold_events_next(&events, &scratch, &event)) == STATUS_OK) {
        if (order_id_equal(event.hold.hold_id, search->id)) {
            struct inventory_hold_event copy;
            hold_event_copy(&event, search->arena, &copy);
            *search->hold = copy.hold;
            search->position = event.position;
            search->found = true;
        }
    }
    arena_close(&scratch);
    return status == STATUS_NOT_FOUND ? STATUS_CANCELLED : status;
}

static enum status archive_find(const struct inventory *inventory,
                                struct archive_search *search)
{
    uint64_t found[ARCHIVE_CANDIDATES_MAX];
    struct ledger_search entries = {.term = ledger_term_of_order(inventory, search->id),
                                    .from = UINT64_MAX,
                                    .descending = true,
                                    .found = found,
                                    .capacity = ARCHIVE_CANDIDATES_MAX};
    if (inventory->indexed_from != 0) {
        TRY(ledger_index_find(inventory, &entries));
    }
    for (uint32_t i = 0; i < entries.count && !search->found; i++) {
        search->index = found[i];
        enum status status = ledger_scan(inventory, found[i], archive_visit, search);
        if (status != STATUS_OK && status != STATUS_CANCELLED) {
            return status;
        }
    }
    return search->found ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status order_last_ended(const struct inventory *inventory,
                             struct inventory_hold_id id, struct arena *arena,
                             struct inventory_hold_event *out)
{
    struct archive_search search = {.id = id, .arena = arena, .hold = &out->hold};
    TRY(archive_find(inventory, &search));
    out->position = search.position;
    return STATUS_OK;
}

static bool archive_returnable(enum hold_state state)
{
    return state == HOLD_STATE_FULFILLED || state == HOLD_STATE_CANCELLED;
}

enum status order_read(const struct inventory *inventory, struct inventory_hold_id id,
                       struct arena *arena, struct inventory_hold *out_hold,
                       struct slice *out_copy)
{
    const struct hold_row *hold = state_hold_find(inventory, id);
    if (hold == NULL) {
        struct archive_search search = {.id = id, .arena = arena, .hold = out_hold};
        TRY(archive_find(inventory, &search));
    } else if (state_hold_hidden(hold) && !staging_acknowledged(hold)) {
        return STATUS_NOT_FOUND;
    } else {
        staging_view(hold, arena, out_hold);
    }
    if (out_copy == NULL || !archive_returnable(out_hold->state) ||
        (hold != NULL && !hold_home_settled(hold))) {
        return STATUS_OK;
    }
    struct buffer copy;
    buffer_init(&copy);
    wire_varint(WIRE_WRITER(&copy), inventory->end_sequence);
    hold_events_begin(&copy, inventory->log_ms);
    hold_event_encode(&copy, out_hold, HOLD_EVENT_RETURNED);
    *out_copy = arena_slice(arena, buffer_slice(&copy));
    enum status status = out_copy->size == copy.size ? STATUS_OK : STATUS_TOO_LARGE;
    buffer_close(&copy);
    return status;
}

/* Every hold that ended up to here may have left memory. */
static uint64_t archive_forgotten(const struct inventory *inventory)
{
    return list_empty(&inventory->ended)
               ? inventory->end_sequence
               : LIST_ENTRY(inventory->ended.next, const struct hold_row, ended)
                         ->end_sequence -
                     1;
}

static struct hold_row *archive_build(struct inventory *inventory,
                                      const struct inventory_hold *from)
{
    struct hold_row *hold =
        state_hold_alloc(from->line_count, from->reference, from->channel);
    hold->id = from->hold_id;
    hold->owner = state_owner_get(inventory, from->owner);
    hold->sequence = ++inventory->hold_sequence;
    hold->end_sequence = ++inventory->end_sequence;
    hold->create_ms = from->create_ms;
    hold->due_ms = hold->expire_ms = from->expire_ms;
    hold->end_ms = from->end_ms;
    hold->kept_ms = inventory->log_ms;
    hold->state = from->state;
    hold->allow_backorder = from->allow_backorder;
    hold->allow_preorder = from->allow_preorder;
    state_hold_price(hold, from->prices, from->details);
    for (uint32_t i = 0; i < from->line_count; i++) {
        struct hold_line_row *line = &hold->lines[i];
        state_line_bind(inventory, line, from->lines[i].sku_id,
                        from->lines[i].location_id);
        line->quantity = from->lines[i].quantity;
        line->granted = from->lines[i].granted;
        line->shipped = inventory_line_shipped(&from->lines[i]);
        line->cancelled = from->lines[i].cancelled;
        line->returned = from->lines[i].returned;
        line->kit_role = from->lines[i].kit_role;
        line->stock.missing = line->kit_role == KIT_ROLE_KIT ? 0 : from->lines[i].missing;
    }
    state_hold_link(inventory, hold);
    hold_home_cover(inventory, hold, 0, 0);
    if (state_level_3(inventory)) {
        hold_price_revive(inventory, hold);
    }
    if (from->has_buyer) {
        sale_revive(inventory, hold, from->buyer_bucket);
    }
    retention_hold_ended(inventory, hold);
    hold_dirty(inventory, hold);
    return hold;
}

struct hold_row *order_revive(struct inventory *inventory,
                              const struct inventory_order *command, struct arena *arena,
                              struct inventory_outcome *out)
{
    const struct key_order nowhere = {0};
    struct inventory_hold_event event;
    struct hold_events events;
    struct wire *wire = WIRE_READER(command->copy, NULL);
    uint64_t read_at = wire_varint(wire, 0);
    if (hold_events_init(&events, &nowhere, wire_unread(wire)) != STATUS_OK ||
        hold_events_next(&events, arena, &event) != STATUS_OK ||
        !order_id_equal(event.hold.hold_id, command->hold_id) ||
        !archive_returnable(event.hold.state) || event.hold.create_ms < 0 ||
        event.hold.expire_ms < 0 || event.hold.end_ms <= 0) {
        outcome_refuse(out, STATUS_NOT_FOUND, INVENTORY_FIELD_HOLD_ID);
        return NULL;
    }
    if (archive_forgotten(inventory) > read_at) {
        outcome_refuse(out, STATUS_STOCK_CONTENDED, INVENTORY_FIELD_HOLD_ID);
        return NULL;
    }
    return archive_build(inventory, &event.hold);
}
