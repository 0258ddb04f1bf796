/* SPDX-License-Identifier: Apache-2.0 */
/* A participant of a step: the shard of one SKU, of a promotion, or of a merge's donor. order.h has the protocol. */
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/state/rows.h"

static const uint64_t PEER_TOMBSTONE = 0x73746570646f6e65U; /* its fingerprint */

static bool peer_equal(const struct map_node *node, const void *context)
{
    const struct order_step *step = CONTAINER_OF(node, const struct order_step, node);
    const uint64_t *key = context;
    return step->id == key[0] && step->key == key[1];
}

struct order_step *order_peer_find(const struct inventory *inventory, uint64_t id,
                                   uint64_t key)
{
    const uint64_t both[2] = {id, key};
    struct map_node *node =
        map_find(&inventory->prepared, hash_mix(id ^ key), peer_equal, both);
    return node != NULL ? CONTAINER_OF(node, struct order_step, node) : NULL;
}

bool order_peer_link(struct inventory *inventory, struct order_step *step)
{
    if (order_id_given(step->donor)) {
        struct hold_row *donor = state_hold_find(inventory, step->donor);
        if (donor == NULL || hold_verdict_held(donor) != STATUS_OK) {
            return false;
        }
        hold_transition(inventory, donor, HOLD_PHASE_LOCKED);
        order_schedule(inventory, donor);
    }
    map_insert(&inventory->prepared, &step->node, hash_mix(step->id ^ step->key));
    order_items_pin(inventory, step, 1);
    if (step->prices.size > 0) {
        redemption_pin(inventory, step->key, step->prices, 1);
    }
    return true;
}

static struct hash128 peer_tombstone(const struct inventory_hold_message *message)
{
    return requests_tombstone_id(
        (struct inventory_hold_id){message->hold_id.anchor, message->step},
        message->sku_hash);
}

static struct order_step peer_step_of(const struct inventory_hold_message *message,
                                      struct arena *arena)
{
    struct order_step step = {.hold_id = message->hold_id,
                              .id = message->step,
                              .key = message->sku_hash,
                              .donor = message->donor,
                              .reference = message->reference,
                              .channel = message->channel,
                              .allow_backorder = message->allow_backorder,
                              .allow_preorder = message->allow_preorder,
                              .near = message->near,
                              .prices = message->prices,
                              .expiries = message->expiries,
                              .expire_by_ms = message->expire_by_ms,
                              .item_count = message->item_count};
    step.items = arena_alloc(arena, (message->item_count + 1) * sizeof *step.items);
    ASSERT(step.items != NULL);
    for (uint32_t i = 0; i < message->item_count; i++) {
        step.items[i] = message->items[i];
    }
    return step;
}

/* --- PREPARE ------------------------------------------------------------------------------- */

/* Fills the step with the donor's lines, or refuses in `out`. False: no answer yet, because its
 * lines have not all applied its state. */
static bool peer_check_donor(struct inventory *inventory, struct order_step *step,
                             struct arena *arena, struct inventory_outcome *out)
{
    const struct hold_row *donor =
        hold_open(inventory, step->donor, slice_of(NULL, 0), out);
    if (donor != NULL) {
        out->status = hold_verdict_held(donor);
    }
    if (donor != NULL && out->status == STATUS_OK &&
        !slice_equal(donor->channel, step->channel)) {
        out->status = STATUS_INVALID;
    }
    if (donor == NULL || out->status != STATUS_OK) {
        out->field = INVENTORY_FIELD_DONOR;
        return true;
    }
    step->items = arena_alloc(arena, (donor->line_count + 1) * sizeof *step->items);
    step->item_count = 0;
    ASSERT(step->items != NULL);
    struct order_details details;
    (void)order_details_load(donor->details, donor->line_count, arena, &details);
    uint32_t *places = arena_alloc(arena, (donor->line_count + 1) * sizeof *places);
    for (uint32_t i = 0; i < donor->line_count; i++) {
        const struct hold_line_row *line = &donor->lines[i];
        places[i] = step->item_count;
        if (line->granted > 0) {
            step->items[step->item_count++] = (struct inventory_order_item){
                .action = ORDER_ADOPT,
                .sku_id = line->sku->node.id,
                .location_id = hold_line_location(line),
                .quantity = line->granted,
                .origin = line->origin,
                .reference = details.lines[line->origin].reference,
                .kit_role = line->kit_role < KIT_ROLE_PART
                                ? line->kit_role
                                : (uint16_t)(KIT_ROLE_PART +
                                             places[line->kit_role - KIT_ROLE_PART])};
        }
    }
    return hold_home_acked(donor);
}

/* False: there is nothing to reply. */
static bool peer_prepare(struct inventory *inventory,
                         const struct inventory_hold_message *message,
                         struct arena *arena, struct inventory_outcome *vote)
{
    struct order_step step = peer_step_of(message, arena);
    if (order_peer_find(inventory, step.id, step.key) != NULL) {
        return true;
    }
    if (requests_find(inventory, peer_tombstone(message)) != NULL) {
        return false;
    }
    if (message->request_ms <= inventory->floor_ms) {
        outcome_refuse(vote, STATUS_REQUEST_ID_EXPIRED, INVENTORY_FIELD_REQUEST_ID);
    } else if (step.prices.size > 0) {
        vote->status = redemption_edit_verdict(inventory, message);
        vote->field =
            vote->status == STATUS_OK ? INVENTORY_FIELD_NONE : INVENTORY_FIELD_SKU_ID;
        vote->line = message->line;
    } else if (!order_id_given(step.donor)) {
        (void)order_items_check(inventory, &step, arena, vote);
    } else if (!peer_check_donor(inventory, &step, arena, vote)) {
        return false;
    }
    if (vote->status == STATUS_OK) {
        struct order_step *kept = order_step_copy(&step);
        bool linked = order_peer_link(inventory, kept);
        ASSERT(linked);
        order_items_hold(inventory, kept, STOCK_REASON_HOLD);
        flush_put_prepared(inventory, kept);
    }
    return true;
}

/* --- Decisions ----------------------------------------------------------------------------- */

/* Gives the part, which is made if need be, a line for each ADD and ADOPT item. */
static void peer_append_lines(struct inventory *inventory, const struct order_step *step,
                              const struct inventory_hold_message *message)
{
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct inventory_order_item *item = &step->items[i];
        struct sku_row *sku =
            order_item_adds(item) ? state_sku_find(inventory, item->sku_id) : NULL;
        struct level_row *level =
            sku != NULL ? state_level_find(sku, item->location_id) : NULL;
        struct part_line line = {
            .level = level, .place = item->line, .quantity = item->quantity};
        if (order_item_opens(item)) { /* it gets its units later, and may exist */
            line = (struct part_line){.level = order_fact_level(inventory, item),
                                      .place = item->origin};
        }
        if (line.level != NULL && line.level->sku->node.hash == step->key) {
            hold_part_append(inventory, message,
                             item->action == ORDER_ADOPT ? HOLD_STATE_HELD
                                                         : HOLD_STATE_COMMITTED,
                             &line);
        }
    }
}

static void peer_confirm(struct inventory *inventory, const struct order_step *step,
                         struct part_row *part, struct arena *arena)
{
    struct inventory_message_line *lines =
        arena_zalloc(arena, step->item_count * sizeof *lines);
    const struct inventory_hold_message sold = {.lines = lines,
                                                .line_count = step->item_count};
    ASSERT(lines != NULL);
    for (uint32_t i = 0; i < step->item_count; i++) {
        lines[i].place = step->items[i].origin;
        lines[i].location_id = step->items[i].location_id;
        lines[i].quantity = step->items[i].quantity;
    }
    hold_part_commit(inventory, part, &sold);
}

/* Only a committed hold ships, cancels or adds units. A part that a recovery has left behind
 * catches up first, or the step would take other orders' committed units. */
static void peer_catch_up(struct inventory *inventory, const struct order_step *step)
{
    struct part_row *part = state_part_find(inventory, step->hold_id, step->key);
    if (!state_level_3(inventory) || part == NULL ||
        part->state == HOLD_STATE_COMMITTED) {
        return;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        enum order_action action = step->items[i].action;
        if (action == ORDER_SHIP || action == ORDER_CLOSE || order_withdraws(action) ||
            ((action == ORDER_ADD || action == ORDER_RESTORE || step->items[i].fact) &&
             part->state == HOLD_STATE_HELD)) {
            hold_part_commit(inventory, part, &(struct inventory_hold_message){0});
            return;
        }
    }
}

static void peer_apply(struct inventory *inventory, const struct order_step *step,
                       const struct inventory_hold_message *message, struct arena *arena)
{
    peer_catch_up(inventory, step);
    peer_append_lines(inventory, step, message);
    order_items_apply(inventory, step);
    struct part_row *part = state_part_find(inventory, step->hold_id, step->key);
    if (part != NULL && step->item_count > 0 && step->items[0].action == ORDER_CONFIRM) {
        peer_confirm(inventory, step, part, arena);
    } else if (part != NULL) {
        hold_part_end_if_empty(inventory, part);
    }
}

static void peer_unlock(struct inventory *inventory, const struct order_step *step,
                        bool merged)
{
    struct hold_row *donor = state_hold_find(inventory, step->donor);
    if (merged) {
        hold_turn(inventory, donor, HOLD_PHASE_RELEASED, STOCK_REASON_RELEASE);
    } else {
        hold_transition(inventory, donor, HOLD_PHASE_HELD);
    }
    order_schedule(inventory, donor);
}

static void peer_decide(struct inventory *inventory,
                        const struct inventory_hold_message *message, struct arena *arena)
{
    struct order_step *step =
        order_peer_find(inventory, message->step, message->sku_hash);
    const struct inventory_identity tombstone = {.anchor = message->sku_hash,
                                                 .request_id = peer_tombstone(message),
                                                 .fingerprint = PEER_TOMBSTONE,
                                                 .request_ms = message->request_ms};
    if (requests_find(inventory, tombstone.request_id) == NULL) {
        requests_remember(inventory, &tombstone, slice_of(NULL, 0));
    }
    if (step == NULL) {
        return;
    }
    order_items_expire_lots(inventory, step);
    order_items_pin(inventory, step, -1);
    if (step->prices.size > 0) {
        redemption_pin(inventory, step->key, step->prices, -1);
        redemption_edit_apply(inventory, message); /* an ABORT has no uses */
    } else if (order_id_given(step->donor)) {
        peer_unlock(inventory, step, message->phase == ORDER_PHASE_RELEASE);
    } else if (message->phase == ORDER_PHASE_APPLY) {
        peer_apply(inventory, step, message, arena);
    } else {
        order_items_hold(inventory, step, STOCK_REASON_RELEASE);
    }
    flush_delete_prepared(inventory, step);
    map_remove(&inventory->prepared, &step->node);
    order_step_free(step);
}

/* Needs no record: once the donor's lines are empty, a duplicate finds nothing to adopt. */
static void peer_adopt(struct inventory *inventory,
                       const struct inventory_hold_message *message, struct arena *arena)
{
    const struct order_step step = peer_step_of(message, arena);
    for (uint32_t i = 0; i < step.item_count; i++) {
        if (step.items[i].action != ORDER_ADOPT ||
            !order_item_adoptable(inventory, &step, &step.items[i])) {
            return;
        }
    }
    peer_apply(inventory, &step, message, arena);
}

void order_peer_take(struct inventory *inventory,
                     const struct inventory_hold_message *message, struct arena *arena,
                     struct inventory_outcome *out)
{
    struct inventory_outcome vote = {.status = STATUS_OK};
    if (!state_owns(inventory, message->sku_hash)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_SKU_ID);
        return;
    }
    inventory->apply.request_id = message->request_id;
    if (message->phase == ORDER_PHASE_APPLY && order_id_given(message->donor)) {
        peer_adopt(inventory, message, arena);
    } else if (message->phase != ORDER_PHASE_PREPARE) {
        peer_decide(inventory, message, arena);
    } else if (!peer_prepare(inventory, message, arena, &vote)) {
        return;
    }
    const struct inventory_hold_message reply = {.hold_id = message->hold_id,
                                                 .sku_hash = message->sku_hash,
                                                 .step = message->step,
                                                 .phase = message->phase,
                                                 .code = result_code(vote.status),
                                                 .field = vote.field,
                                                 .line = vote.line,
                                                 .shortages = vote.shortages,
                                                 .shortage_count = vote.shortage_count};
    hold_mail_put(inventory, INVENTORY_ORDER_REPLY, message->hold_id.anchor, &reply);
}
