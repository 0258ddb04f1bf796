/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CreateHold: what lies here. Lines of one SKU and one location (or of none) form a group and
 * are summed before the check. Groups with a location claim first; then each group without
 * one goes to the nearest location that has enough, or where most is left, ties to the
 * smaller location id. Nothing is written before
 * everything is decided. Lines of other shards make the hold TENTATIVE (hold_home.c); what
 * their shards place of it is placed here, too (hold_part.c).
 */
#include <stdlib.h>

#include "shard/base/mutant.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/line_order.h"

struct hold_group {
    struct sku_row *sku;
    struct location_row *location; /* NULL: the shard picks */
    struct level_row *level;
    wide requested;
    int64_t granted;
    struct hold_piece *pieces; /* of granted, while it is dealt out to lines */
    struct hold_piece only;    /* unless it is split */
    struct kit_window window;
    uint32_t first_line;
    bool contended; /* it would fit but for units that are not decided yet */
};

static const uint32_t HOLD_REMOTE = UINT32_MAX; /* of line_groups */

struct hold_plan {
    struct hold_group *groups;
    uint32_t group_count;
    uint32_t *slots; /* hash slots: group + 1, 0 free */
    uint32_t slot_mask;
    uint32_t *line_groups;
};

static bool hold_refuse_line(struct inventory_outcome *out, enum status status,
                             enum inventory_field field, uint32_t line)
{
    outcome_refuse(out, status, field);
    out->line = line;
    return false;
}

/* Before anything else: a range refusal must not depend on what exists. */
static bool hold_ranges(const struct inventory *inventory,
                        const struct inventory_hold_create *command,
                        struct inventory_outcome *out)
{
    bool spans = command->prepare_ms > 0 && (command->mode == HOLD_MODE_ALL_OR_NOTHING ||
                                             command->best_effort_spans);
    bool homed = command->replace_count > 0; /* where those are that it replaces */
    if (homed && !state_owns(inventory, command->replaces[0].anchor)) {
        outcome_refuse(out, STATUS_EPOCH_CHANGED, INVENTORY_FIELD_REPLACES);
        return false;
    }
    for (uint32_t i = 0; i < command->line_count; i++) {
        bool first = i == 0 && !homed;
        if (!state_owns(inventory, state_hash(inventory, command->lines[i].sku_id)) &&
            (first || !spans)) {
            return hold_refuse_line(
                out, first ? STATUS_EPOCH_CHANGED : STATUS_MULTI_SHARD_HOLD,
                INVENTORY_FIELD_SKU_ID, i);
        }
    }
    return true;
}

static uint32_t hold_group_get(struct hold_plan *plan, struct sku_row *sku,
                               struct location_row *location, uint32_t line)
{
    uint64_t hash = hash_mix(sku->node.hash ^ (location ? location->node.hash : 0));
    uint32_t slot = (uint32_t)hash & plan->slot_mask;
    while (plan->slots[slot] != 0) {
        uint32_t found = plan->slots[slot] - 1;
        if (plan->groups[found].sku == sku && plan->groups[found].location == location) {
            return found;
        }
        slot = (slot + 1) & plan->slot_mask;
    }
    plan->groups[plan->group_count] =
        (struct hold_group){.sku = sku, .location = location, .first_line = line};
    plan->slots[slot] = ++plan->group_count;
    return plan->group_count - 1;
}

static void hold_plan_init(struct hold_plan *plan, uint32_t line_count,
                           struct arena *arena)
{
    uint32_t slots = 4;
    while (slots < line_count * 2) {
        slots *= 2;
    }
    plan->group_count = 0;
    plan->slot_mask = slots - 1;
    plan->groups = arena_alloc(arena, line_count * sizeof *plan->groups);
    plan->slots = arena_zalloc(arena, slots * sizeof *plan->slots);
    plan->line_groups = arena_alloc(arena, line_count * sizeof *plan->line_groups);
    ASSERT(plan->groups != NULL && plan->slots != NULL && plan->line_groups != NULL);
}

/* The levels at which the holds being replaced have units of it. */
static uint32_t hold_lent_levels(const struct sku_row *sku)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sku->level_count; i++) {
        count += sku->levels[i]->lent > 0;
    }
    return count;
}

/* Finds every row, expires what is due on its SKU, and sums the lines into groups. */
static bool hold_gather(struct inventory *inventory,
                        const struct inventory_hold_create *command,
                        struct hold_plan *plan, struct inventory_outcome *out)
{
    for (uint32_t i = 0; i < command->line_count; i++) {
        const struct inventory_hold_line *line = &command->lines[i];
        struct sku_row *sku = state_sku_find(inventory, line->sku_id);
        struct location_row *location = NULL;
        struct hold_group *group;
        if (!state_owns(inventory, state_hash(inventory, line->sku_id))) {
            plan->line_groups[i] = HOLD_REMOTE;
            continue;
        }
        if (sku == NULL) {
            return hold_refuse_line(out, STATUS_NOT_FOUND, INVENTORY_FIELD_SKU_ID, i);
        }
        if (sku->state != SKU_STATE_ACTIVE && hold_lent_levels(sku) == 0) {
            return hold_refuse_line(out, STATUS_SKU_NOT_ACTIVE, INVENTORY_FIELD_SKU_ID,
                                    i);
        }
        if (sku->kit != (line->kit_role == KIT_ROLE_KIT) ||
            (sku->kit && command->mode == HOLD_MODE_BEST_EFFORT)) {
            return hold_refuse_line(out,
                                    command->mode == HOLD_MODE_BEST_EFFORT
                                        ? STATUS_INVALID
                                        : STATUS_STOCK_CONTENDED,
                                    INVENTORY_FIELD_KIT, i);
        }
        if (line->location_id.size != 0) {
            location = state_location_find(inventory, line->location_id);
            if (location == NULL) {
                return hold_refuse_line(out, STATUS_NOT_FOUND,
                                        INVENTORY_FIELD_LOCATION_ID, i);
            }
        }
        hold_expire_sku(inventory, sku);
        plan->line_groups[i] = hold_group_get(plan, sku, location, i);
        group = &plan->groups[plan->line_groups[i]];
        group->requested += line->quantity;
        if (group->requested > INT64_MAX) {
            return hold_refuse_line(out, STATUS_QUANTITY_OVERFLOW,
                                    INVENTORY_FIELD_QUANTITY, i);
        }
    }
    return true;
}

/* How many more units the buckets of promises can count. */
static wide hold_countable(const struct level_row *level)
{
    return (wide)INT64_MAX - level->buckets[STOCK_BUCKET_HELD] -
           level->buckets[STOCK_BUCKET_COMMITTED] - level->claim;
}

/* A time of 0 leaves it to log time which deliveries are overdue. */
static wide hold_supply(const struct level_row *level,
                        const struct inventory_hold_create *command, bool backorders)
{
    return backorders && command->allow_preorder
               ? level_preorder_supply(level, command->channel, 0)
               : level_supply(level, command->channel, backorders);
}

/* Cut so that held + committed always fit an int64. */
int64_t hold_room(const struct level_row *level,
                  const struct inventory_hold_create *command, bool backorders)
{
    wide room = 0, fits;
    if (level == NULL) {
        return 0;
    }
    if (level->sku->state == SKU_STATE_ACTIVE &&
        location_sells(level->location, command->channel, true)) {
        room = hold_supply(level, command, backorders) - level->claim;
        room = room > 0 ? room : 0;
    }
    /* Lent units may themselves be backordered. */
    if (room < (wide)level->lent - level->claim &&
        (backorders == command->allow_backorder || level->orders == NULL ||
         level->orders->waiting == 0)) {
        room = (wide)level->lent - level->claim;
    }
    fits = hold_countable(level);
    return level_clip(room < fits ? room : fits > 0 ? fits : 0);
}

int64_t hold_room_unnamed(const struct level_row *level,
                          const struct inventory_hold_create *command, bool backorders)
{
    bool sells = location_sells(level->location, command->channel, false);
    int64_t room = sells || level->lent > 0 ? hold_room(level, command, backorders) : 0;
    /* A cart keeps what it has in transit, but gets no more there. */
    int64_t kept = level->lent > level->claim ? level->lent - level->claim : 0;
    return sells || room < kept || !level_rules_3(level) ? room : kept;
}

bool hold_would_fit(const struct inventory *inventory, const struct level_row *level,
                    const struct inventory_hold_create *command, wide requested)
{
    wide room, undecided;
    if (level == NULL || !location_sells(level->location, command->channel, true)) {
        return false;
    }
    undecided = hold_part_undecided(inventory, level);
    if (command->uncountable_is_short && hold_countable(level) + undecided < requested) {
        return false;
    }
    room =
        hold_supply(level, command, command->allow_backorder) - level->claim + undecided;
    return room >= requested;
}

static bool hold_contended(const struct inventory *inventory,
                           const struct inventory_hold_create *command,
                           const struct hold_group *group)
{
    if (group->location != NULL) {
        return hold_would_fit(inventory, group->level, command, group->requested);
    }
    for (uint32_t i = 0; i < group->sku->level_count; i++) {
        const struct level_row *level = group->sku->levels[i];
        if (location_sells(level->location, command->channel, false) &&
            hold_would_fit(inventory, level, command, group->requested)) {
            return true;
        }
    }
    return false;
}

static struct level_source hold_source(const struct inventory *inventory,
                                       const struct hold_group *group,
                                       const struct inventory_hold_create *command)
{
    struct level_source source = {.near = command->near,
                                  .preferred = command->preferred,
                                  .channel = command->channel,
                                  .preorder_ms =
                                      command->allow_preorder ? inventory->log_ms : 0,
                                  .requested = group->requested};
    bool apart = command->allow_backorder && state_level_2(inventory);
    for (uint32_t i = 0; i < group->sku->level_count; i++) {
        struct level_row *level = group->sku->levels[i];
        int64_t room = hold_room_unnamed(level, command, command->allow_backorder);
        level_source_offer(&source, level, room,
                           apart ? hold_room_unnamed(level, command, false) : room);
    }
    return source;
}

static void hold_shortage_add(struct inventory_outcome *out,
                              const struct hold_group *group, int64_t available)
{
    if (out->shortage_count == INVENTORY_SHORTAGES_MAX) {
        out->shortages_omitted++;
        return;
    }
    out->shortages[out->shortage_count++] = (struct inventory_shortage){
        .line = group->first_line,
        .requested = (int64_t)group->requested,
        .available = available,
    };
}

static void hold_group_split(const struct inventory *inventory,
                             const struct inventory_hold_create *command,
                             struct hold_group *group, struct arena *arena,
                             struct inventory_outcome *out)
{
    wide undecided = 0;
    group->pieces = arena_zalloc(arena, INVENTORY_SPLIT_MAX * sizeof *group->pieces);
    ASSERT(group->pieces != NULL);
    uint32_t count = hold_split(inventory, group->sku, command, (int64_t)group->requested,
                                group->pieces);
    for (uint32_t i = 0; i < count; i++) {
        group->granted += group->pieces[i].units;
    }
    for (uint32_t i = 0; i < group->sku->level_count; i++) {
        struct level_row *level = group->sku->levels[i];
        level->claim = 0; /* this is the last group of its SKU */
        if (location_sells(level->location, command->channel, false)) {
            undecided += hold_part_undecided(inventory, level);
        }
    }
    if (group->granted < group->requested) {
        hold_shortage_add(out, group, group->granted);
        group->contended = group->granted + undecided >= group->requested;
    }
}

static void hold_group_decide(const struct inventory *inventory,
                              const struct inventory_hold_create *command,
                              struct hold_group *group, struct arena *arena,
                              struct inventory_outcome *out)
{
    group->pieces = &group->only;
    if (group->sku->untracked) {
        group->only.units = group->granted = (int64_t)group->requested;
        return;
    }
    if (group->location != NULL) {
        group->level = state_level_find(group->sku, group->location->node.id);
    } else {
        const struct level_source source = hold_source(inventory, group, command);
        if (source.stock < group->requested &&
            (command->allow_split ||
             (source.room < group->requested && state_level_3(inventory) &&
              hold_lent_levels(group->sku) > 1))) {
            hold_group_split(inventory, command, group, arena, out);
            return;
        }
        group->level = source.level;
    }
    int64_t room =
        group->location == NULL && group->level != NULL
            ? hold_room_unnamed(group->level, command, command->allow_backorder)
            : hold_room(group->level, command, command->allow_backorder);
    if (room >= group->requested) {
        group->granted = (int64_t)group->requested;
    } else {
        hold_shortage_add(out, group, room);
        group->contended = hold_contended(inventory, command, group);
        group->granted = command->mode == HOLD_MODE_BEST_EFFORT ? room : 0;
    }
    if (group->level != NULL) {
        group->level->claim += group->granted;
    }
    if (command->allow_preorder && group->granted > 0) {
        group->window = kit_window_of(group->level, command->channel, group->granted);
    }
    group->only = (struct hold_piece){group->level, group->granted};
}

/* Claims are made while groups are decided, and gone behind. Short: some are. */
static void hold_claim(const struct inventory *inventory,
                       const struct inventory_hold_create *command,
                       struct hold_plan *plan, struct arena *arena,
                       struct inventory_outcome *out)
{
    for (int sourced = 0; sourced < 2; sourced++) {
        for (uint32_t i = 0; i < plan->group_count; i++) {
            if ((plan->groups[i].location == NULL) == sourced) {
                hold_group_decide(inventory, command, &plan->groups[i], arena, out);
            }
        }
    }
    for (uint32_t i = 0; i < plan->group_count; i++) {
        if (plan->groups[i].level != NULL) {
            plan->groups[i].level->claim = 0;
        }
    }
}

/* True if the hold may be made. */
static bool hold_decide(const struct inventory *inventory,
                        const struct inventory_hold_create *command,
                        struct hold_plan *plan, struct arena *arena,
                        struct inventory_outcome *out)
{
    bool any = false, contended = true;
    hold_claim(inventory, command, plan, arena, out);
    for (uint32_t i = 0; i < plan->group_count; i++) {
        const struct hold_group *group = &plan->groups[i];
        if (group->sku->state != SKU_STATE_ACTIVE && group->granted < group->requested) {
            out->shortage_count = out->shortages_omitted = 0; /* more than was lent */
            return hold_refuse_line(out, STATUS_SKU_NOT_ACTIVE, INVENTORY_FIELD_SKU_ID,
                                    group->first_line);
        }
        any = any || group->granted > 0;
        contended = contended && (group->granted == group->requested || group->contended);
    }
    for (uint32_t i = 0; i < command->line_count; i++) {
        any =
            any || plan->line_groups[i] == HOLD_REMOTE; /* there may be something there */
    }
    if (out->shortage_count == 0 || (command->mode == HOLD_MODE_BEST_EFFORT && any)) {
        out->shortage_count = 0;
        out->shortages_omitted = 0;
        return true;
    }
    hold_refuse_line(out, STATUS_INSUFFICIENT_STOCK, INVENTORY_FIELD_QUANTITY,
                     out->shortages[0].line);
    if (contended) {
        out->status = STATUS_STOCK_CONTENDED;
        out->shortage_count = 0;
        out->shortages_omitted = 0;
    }
    return false;
}

static bool hold_owner_may(const struct inventory *inventory,
                           const struct inventory_hold_create *command,
                           struct inventory_outcome *out)
{
    uint64_t most =
        command->owner.size != 0 ? command->owner_holds_max : command->unowned_holds_max;
    const struct owner_row *owner = command->owner.size != 0 || most > 0
                                        ? state_owner_find(inventory, command->owner)
                                        : NULL;
    if (command->replace_count > 0 && state_level_2(inventory)) {
        return true; /* the count does not rise */
    }
    if (owner != NULL && owner->open_count >= most + command->replace_count) {
        outcome_refuse(out, STATUS_QUOTA, INVENTORY_FIELD_OWNER);
        return false;
    }
    return true;
}

/* Deals what groups were granted out to their lines, in order. */
static struct hold_placed *hold_deal(const struct inventory_hold_create *command,
                                     struct hold_plan *plan, struct arena *arena)
{
    size_t most = command->line_count;
    for (uint32_t i = 0; i < plan->group_count; i++) {
        most += plan->groups[i].pieces != &plan->groups[i].only ? INVENTORY_SPLIT_MAX : 0;
    }
    struct hold_placed *placed = arena_zalloc(arena, (most + 1) * sizeof *placed);
    uint32_t count = command->line_count;
    ASSERT(placed != NULL);
    for (uint32_t i = 0; i < command->line_count; i++) {
        int64_t left = command->lines[i].quantity;
        placed[i] = (struct hold_placed){.quantity = left, .origin = i};
        if (plan->line_groups[i] == HOLD_REMOTE) {
            placed[i].remote = true;
            placed[i].granted = left;
            continue;
        }
        struct hold_group *group = &plan->groups[plan->line_groups[i]];
        placed[i].sku = group->sku;
        placed[i].window = group->window;
        while (left > 0 && group->granted > 0) {
            struct hold_piece *piece = group->pieces;
            int64_t units = left < piece->units ? left : piece->units;
            struct hold_placed *to = &placed[i];
            if (to->granted > 0) {
                to->quantity -= units;
                to = &placed[count++];
                *to = (struct hold_placed){
                    .sku = group->sku, .quantity = units, .origin = i};
            }
            to->level = piece->level;
            to->granted = units;
            left -= units;
            group->granted -= units;
            piece->units -= units;
            group->pieces += piece->units == 0;
        }
    }
    return placed;
}

struct hold_placed *hold_place(struct inventory *inventory,
                               const struct inventory_hold_create *command,
                               struct arena *arena, struct inventory_outcome *out)
{
    struct hold_plan plan;
    hold_plan_init(&plan, command->line_count, arena);
    if (!hold_gather(inventory, command, &plan, out) ||
        !hold_owner_may(inventory, command, out) ||
        !hold_decide(inventory, command, &plan, arena, out)) {
        return NULL;
    }
    struct hold_placed *placed = hold_deal(command, &plan, arena);
    return price_terms_check_lots(command, placed, out) ? placed : NULL;
}

static struct inventory_hold_id hold_id_mint(struct inventory *inventory,
                                             const struct inventory_hold_create *command)
{
    struct inventory_hold_id id;
    id.anchor = command->replace_count > 0
                    ? command->replaces[0].anchor
                    : state_hash(inventory, command->lines[0].sku_id);
    id.unique = hash_mix(command->nonce ^ state_etag_mint(inventory));
    while (state_hold_find(inventory, id) != NULL || (id.anchor == 0 && id.unique == 0)) {
        id.unique = hash_mix(id.unique + 1);
    }
    return id;
}

static void hold_grant(struct inventory *inventory, struct hold_row *hold, uint32_t i)
{
    const struct hold_line_row *line = &hold->lines[i];
    if (line->level == NULL || line->remote || MUTANT(no_decrement)) {
        return;
    }
    const struct hold_moved moved = hold_line_moved(hold, i, hold_line_taken(hold, i));
    hold_move(inventory, &moved, STOCK_REASON_HOLD);
    if (hold->state == HOLD_STATE_TENTATIVE) {
        line->level->tentative += hold_line_taken(hold, i);
    }
}

static void hold_fill_line(struct hold_line_row *line,
                           const struct inventory_hold_line *asked,
                           const struct hold_placed *placed)
{
    line->quantity = placed->quantity;
    line->origin = placed->origin;
    line->kit_role = asked->kit_role;
    line->granted = placed->granted;
    line->level = placed->level;
    line->remote = placed->remote;
    line->sku = placed->remote ? state_sku_ghost(asked->sku_id) : placed->sku;
    if (placed->remote) {
        line->location =
            slice_of(memory_copy(asked->location_id.data, asked->location_id.size),
                     asked->location_id.size);
    }
}

static struct hold_row *hold_build(struct inventory *inventory,
                                   const struct inventory_hold_create *command,
                                   const struct hold_placed *placed, int64_t expire_ms)
{
    struct hold_row *hold =
        state_hold_alloc(hold_placed_count(placed), command->reference, command->channel);
    state_hold_price(hold, command->prices, command->details);
    bool spans = hold_price_promoted(hold);
    hold->id = hold_id_mint(inventory, command);
    hold->owner = state_owner_get(inventory, command->owner);
    hold->sequence = ++inventory->hold_sequence;
    hold->create_ms = inventory->log_ms;
    hold->expire_ms = expire_ms;
    hold->due_ms = expire_ms;
    hold->allow_backorder = command->allow_backorder;
    hold->allow_split = command->allow_split;
    hold->allow_preorder = command->allow_preorder;
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hold_fill_line(&hold->lines[i], &command->lines[placed[i].origin], &placed[i]);
        spans = spans || placed[i].remote;
    }
    hold_transition(inventory, hold, spans ? HOLD_PHASE_PREPARING : HOLD_PHASE_HELD);
    if (spans) {
        hold_home_begin(inventory, hold, command);
        hold->home->windows = kit_windows_new(command, placed);
        hold->home->window_count = hold->home->windows != NULL ? command->line_count : 0;
        hold_replace_begin(inventory, hold, command);
    } else {
        hold_replace_now(inventory, command);
    }
    state_hold_link(inventory, hold);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        hold_grant(inventory, hold, i);
    }
    hold_dirty(inventory, hold);
    return hold;
}

/* With lines on other shards, the home decides that once they have voted. False: refused in `out`. */
static bool hold_kits_may(const struct inventory_hold_create *command,
                          const struct hold_placed *placed, struct inventory_outcome *out)
{
    for (uint32_t i = 0; command->allow_preorder && i < command->line_count; i++) {
        if (placed[i].remote) {
            return true;
        }
    }
    struct kit_window *windows = kit_windows_new(command, placed);
    bool open = kit_windows_open(windows, command->line_count, out);
    free(windows);
    return open;
}

void hold_create(struct inventory *inventory, const struct inventory_hold_create *command,
                 struct arena *arena, struct inventory_outcome *out)
{
    struct hold_placed *placed;
    struct hold_row *hold;
    wide expire_ms = command->ttl_kind == HOLD_TTL_TIME
                         ? command->expire_ms
                         : (wide)inventory->log_ms + command->ttl_ms;
    /* Where hold_id_mint will look, unless a hold expires first. */
    map_prefetch_bucket(&inventory->holds,
                        hash_mix(hash_mix(command->nonce ^ state_etag_next(inventory))));
    if (command->quote_expire_ms == INVENTORY_QUOTE_UNVERIFIED &&
        state_level_3(inventory)) {
        outcome_refuse(out, STATUS_BAD_TOKEN, INVENTORY_FIELD_NONE);
        return;
    }
    if (!hold_ranges(inventory, command, out) ||
        line_order_refuses_bypass(inventory, command, out)) {
        return;
    }
    if (expire_ms <= inventory->log_ms ||
        expire_ms > (wide)inventory->log_ms + command->life_max_ms ||
        expire_ms > INT64_MAX) {
        outcome_refuse(out, STATUS_INVALID, INVENTORY_FIELD_TTL);
        return;
    }
    if (command->prices.size > 0 && command->quote_expire_ms <= inventory->log_ms) {
        outcome_refuse(out, STATUS_QUOTE_EXPIRED, INVENTORY_FIELD_NONE);
        return;
    }
    if (!hold_replace_may(inventory, command, out)) {
        return;
    }
    placed = hold_replace_place(inventory, command, arena, out);
    if (placed == NULL) {
        refusals_count_hold(inventory, command, out);
        kit_blame_lines(command->lines, command->line_count, out);
        return;
    }
    if (!hold_kits_may(command, placed, out)) {
        return;
    }
    hold = hold_build(inventory, command, placed, (int64_t)expire_ms);
    sale_name_created(inventory, hold, command);
    if (hold->state == HOLD_STATE_HELD) { /* else once it is decided */
        hold_tell(inventory, hold, HOLD_EVENT_CREATED);
    }
    view_hold(hold, arena, &out->hold);
    out->has_hold = true;
    out->created = true;
    out->pending = hold->state == HOLD_STATE_TENTATIVE;
}
