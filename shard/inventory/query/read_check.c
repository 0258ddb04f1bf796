/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CheckAvailability: could a hold take these lines now, and from where? The rules of
 * CreateHold, without its traces: lines of one SKU and location are summed before the
 * check, placed lines come before those that may be taken from anywhere, and what the
 * groups before have claimed is gone.
 */
#include "shard/base/slicing.h"
#include "shard/inventory/inventory_private.h"
#include "shard/inventory/query/location_set.h"

struct check_group {
    const struct sku_row *sku;
    const struct location_row *location; /* NULL: anywhere */
    const struct level_row *level;       /* the source */
    wide requested;
    wide claimed;   /* of the level; 0 when there is not enough */
    wide room;      /* of the level, before this group claims */
    wide available; /* over all levels that count */
    wide backordered;
    int64_t promise_ms;
    enum status status;
    bool decided;
    struct check_group *sibling; /* the groups of one SKU form a ring */
};

struct check_plan {
    const struct inventory *inventory;
    const struct inventory_query *query;
    struct check_group *groups;
    uint32_t group_count;
    uint32_t *line_groups;
    bool has_parts; /* lines with not_before_ms */
    /* These two alone keep their content from one slice to the next. */
    struct inventory_check *checks;
    bool *shown;
};

static struct geo_point check_near(const struct check_plan *plan)
{
    return (struct geo_point){plan->query->near_latitude_e7,
                              plan->query->near_longitude_e7};
}

static int64_t check_now(const struct check_plan *plan)
{
    return plan->query->now_ms > 0 ? plan->query->now_ms : plan->inventory->log_ms;
}

/* May units come from here at all? */
static bool check_counts(const struct inventory_query *query,
                         const struct check_group *group, const struct level_row *level)
{
    if (group->location != NULL && level->location != group->location) {
        return false;
    }
    return read_location_wanted(query, level) &&
           location_sells(level->location, query->demand.channel,
                          group->location != NULL || query->location_count > 0);
}

static void check_list_levels(const struct check_plan *plan,
                              const struct check_group *group, struct level_list *list)
{
    if (group->sku == NULL) {
        list->count = 0;
    } else if (group->location != NULL) {
        level_list_init(list, group->sku, &group->location->node.id, 1);
    } else {
        level_list_init(list, group->sku, plan->query->location_ids,
                        plan->query->location_count);
    }
}

/* What the other lines of the SKU take of the level. */
static wide check_claimed(const struct check_group *group, const struct level_row *level)
{
    wide claimed = 0;
    for (const struct check_group *other = group->sibling; other != group;
         other = other->sibling) {
        claimed += other->level == level ? other->claimed : 0;
    }
    return claimed;
}

static wide check_room(const struct check_plan *plan, const struct check_group *group,
                       const struct level_row *level, bool backorders)
{
    const struct inventory_query *query = plan->query;
    wide room = backorders && query->demand.allow_preorder
                    ? level_preorder_supply(level, query->demand.channel, query->now_ms)
                    : level_room(level, query->demand.channel, backorders);
    room -= check_claimed(group, level);
    return room > 0 ? room : 0;
}

/* A line that fits gets the date of its location, and one that does not the earliest of any. One that
 * would be split has no single place in a queue, and gets none. */
static void check_promise(const struct check_plan *plan, struct check_group *group)
{
    const struct inventory_query *query = plan->query;
    bool fits = group->status == STATUS_OK;
    bool splits = fits && query->demand.allow_split && group->available > group->room;
    wide stock = 0;
    struct level_list list;
    check_list_levels(plan, group, &list);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct level_row *level = list.levels[i];
        bool chosen = level == group->level;
        if (!check_counts(query, group, level) || (fits && !splits && !chosen)) {
            continue;
        }
        stock += chosen || splits ? check_room(plan, group, level, false) : 0;
        int64_t promise_ms =
            splits ? 0
                   : delivery_promise(level, query->demand.channel,
                                      group->requested + check_claimed(group, level),
                                      query->now_ms);
        group->promise_ms = delivery_sooner(promise_ms, group->promise_ms)
                                ? promise_ms
                                : group->promise_ms;
    }
    group->backordered = stock < group->requested ? group->requested - stock : 0;
}

/* Whether the locations of a line that would be split still have its units at that time. */
static bool check_split_lasts(const struct check_plan *plan,
                              const struct check_group *group, int64_t at_ms)
{
    const struct inventory_query *query = plan->query;
    wide left = group->requested;
    for (uint32_t i = 0; left > 0 && i < group->sku->level_count; i++) {
        const struct level_row *level = group->sku->levels[i];
        wide room =
            check_counts(query, group, level) ? check_room(plan, group, level, false) : 0;
        room = room < left ? room : left;
        if (room > 0 && delivery_promise_from(level, query->demand.channel,
                                              room + check_claimed(group, level),
                                              query->now_ms, at_ms) == at_ms) {
            left -= room;
        }
    }
    return left == 0;
}

/* The date of a kit's part, at the same locations as in check_promise. */
static int64_t check_promise_from(const struct check_plan *plan,
                                  const struct check_group *group, int64_t not_before_ms)
{
    const struct inventory_query *query = plan->query;
    bool fits = group->status == STATUS_OK;
    int64_t first_ms = 0;
    if (group->sku == NULL || group->sku->untracked) {
        return fits ? not_before_ms : 0;
    }
    if (fits && group->room < group->requested) {
        return check_split_lasts(plan, group, not_before_ms) ? not_before_ms : 0;
    }
    for (uint32_t i = 0; i < group->sku->level_count; i++) {
        const struct level_row *level = group->sku->levels[i];
        if (check_counts(query, group, level) && (!fits || level == group->level)) {
            int64_t promise_ms =
                delivery_promise_from(level, query->demand.channel,
                                      group->requested + check_claimed(group, level),
                                      query->now_ms, not_before_ms);
            first_ms = delivery_sooner(promise_ms, first_ms) ? promise_ms : first_ms;
        }
    }
    return first_ms;
}

/* Before later groups claim their units. */
static void check_date_parts(struct check_plan *plan, uint32_t group)
{
    for (uint32_t i = 0; plan->has_parts && i < plan->query->sku_count; i++) {
        int64_t not_before_ms = plan->query->check_lines[i].not_before_ms;
        if (plan->line_groups[i] == group && not_before_ms != 0) {
            plan->checks[i].promise_ms =
                check_promise_from(plan, &plan->groups[group], not_before_ms);
        }
    }
}

/* Keeps the INVENTORY_SPLIT_MAX largest rooms. */
static void check_keep_largest(wide largest[INVENTORY_SPLIT_MAX], wide room)
{
    wide *least = &largest[0];
    for (unsigned i = 1; i < INVENTORY_SPLIT_MAX; i++) {
        least = largest[i] < *least ? &largest[i] : least;
    }
    *least = room > *least ? room : *least;
}

/* The location of the first piece of a line that would be split, if any has stock. */
static void check_route_split(const struct check_plan *plan, struct check_group *group)
{
    struct level_source first = {
        .by_routing = true, .near = check_near(plan), .requested = group->requested};
    for (uint32_t i = 0; i < group->sku->level_count; i++) {
        struct level_row *level = group->sku->levels[i];
        const wide stock = check_counts(plan->query, group, level)
                               ? check_room(plan, group, level, false)
                               : 0;
        level_source_offer(&first, level, stock, stock);
    }
    if (first.level != NULL) {
        group->level = first.level;
        group->room =
            check_room(plan, group, first.level, plan->query->demand.allow_backorder);
    }
}

static void check_decide(struct check_plan *plan, struct check_group *group)
{
    const struct inventory_demand *demand = &plan->query->demand;
    bool apart = demand->allow_backorder && state_level_2(plan->inventory);
    struct level_source source = {.near = check_near(plan),
                                  .channel = demand->channel,
                                  .preorder_ms =
                                      demand->allow_preorder ? check_now(plan) : 0,
                                  .requested = group->requested};
    wide largest[INVENTORY_SPLIT_MAX] = {0}, split = 0;
    if (group->sku != NULL && group->sku->untracked) {
        group->available = INT64_MAX;
        return;
    }
    struct level_list list;
    check_list_levels(plan, group, &list);
    for (uint32_t i = 0; i < list.count; i++) {
        struct level_row *level = level_list_at(&list, i);
        if (!check_counts(plan->query, group, level)) {
            continue;
        }
        wide room = check_room(plan, group, level, demand->allow_backorder);
        group->available += room;
        level_source_offer(&source, level, room,
                           apart ? check_room(plan, group, level, false) : room);
        if (demand->allow_split) {
            check_keep_largest(largest, room);
        }
    }
    for (unsigned i = 0; i < INVENTORY_SPLIT_MAX; i++) {
        split += largest[i];
    }
    group->level = source.level;
    group->room = source.room;
    if (group->status == STATUS_OK && group->room < group->requested &&
        split < group->requested) {
        group->status = STATUS_INSUFFICIENT_STOCK;
    }
    group->claimed = group->status == STATUS_OK ? group->requested : 0;
    if (group->sku != NULL && group->claimed > group->room &&
        state_level_4(plan->inventory)) {
        check_route_split(plan, group);
    }
    if (source.stock < group->requested && group->sku != NULL &&
        state_level_3(plan->inventory) &&
        (group->status == STATUS_OK || group->status == STATUS_INSUFFICIENT_STOCK)) {
        check_promise(plan, group);
    }
}

static uint32_t check_group_get(struct check_plan *plan, const struct sku_row *sku,
                                const struct location_row *location, enum status status)
{
    struct check_group *added = &plan->groups[plan->group_count], *sibling = added;
    for (uint32_t i = 0; sku != NULL && i < plan->group_count; i++) {
        struct check_group *group = &plan->groups[i];
        sibling = group->sku == sku ? group : sibling;
        if (group->sku == sku && group->location == location && group->status == status) {
            return i;
        }
    }
    *added = (struct check_group){
        .sku = sku, .location = location, .status = status, .sibling = sibling->sibling};
    sibling->sibling = added;
    return plan->group_count++;
}

static void check_gather(struct check_plan *plan)
{
    const struct inventory_query *query = plan->query;
    for (uint32_t i = 0; i < query->sku_count; i++) {
        const struct inventory_check_line *line = &query->check_lines[i];
        const struct sku_row *sku = state_sku_find(plan->inventory, query->sku_ids[i]);
        const struct location_row *location = NULL;
        enum status status = STATUS_OK;
        if (sku == NULL) {
            status = STATUS_NOT_FOUND;
        } else if (sku->state != SKU_STATE_ACTIVE) {
            status = STATUS_SKU_NOT_ACTIVE;
        }
        if (line->location_id.size != 0) {
            location = state_location_find(plan->inventory, line->location_id);
            status = location == NULL ? STATUS_NOT_FOUND : status;
            sku = location == NULL ? NULL : sku;
        }
        plan->line_groups[i] = check_group_get(plan, sku, location, status);
        plan->groups[plan->line_groups[i]].requested += line->quantity;
        plan->has_parts = plan->has_parts || line->not_before_ms != 0;
    }
}

static void check_show(const struct check_plan *plan, uint32_t line, struct arena *arena,
                       struct inventory_check *out)
{
    const struct check_group *group = &plan->groups[plan->line_groups[line]];
    struct geo_point near = check_near(plan);
    out->status = group->status;
    out->missing_location =
        group->status == STATUS_NOT_FOUND &&
        state_sku_find(plan->inventory, plan->query->sku_ids[line]) != NULL;
    out->requested = level_clip(group->requested);
    out->available = level_clip(group->available);
    out->backordered = level_clip(group->backordered);
    if (plan->query->check_lines[line].not_before_ms == 0) {
        out->promise_ms = group->promise_ms;
    }
    out->distance_m = -1;
    if (group->level == NULL) {
        return;
    }
    out->location_id = arena_slice(arena, group->level->location->node.id);
    out->location_available = level_clip(group->room);
    if (geo_known(near) && geo_known(location_point(group->level->location))) {
        out->distance_m = geo_distance_m(near, location_point(group->level->location));
    }
}

/* Decides all groups of one SKU in the order of their lines. Returns the levels looked at. */
static uint64_t check_decide_sku(struct check_plan *plan, uint32_t first)
{
    const struct sku_row *sku = plan->groups[first].sku;
    uint32_t end = sku != NULL ? plan->group_count : first + 1;
    uint64_t levels = 0;
    for (int anywhere = 0; anywhere < 2; anywhere++) {
        for (uint32_t i = sku != NULL ? 0 : first; i < end; i++) {
            struct check_group *group = &plan->groups[i];
            if (group->sku == sku && (group->location == NULL) == anywhere) {
                check_decide(plan, group);
                check_date_parts(plan, i);
                group->decided = true;
                levels += sku != NULL ? sku->level_count : 0;
            }
        }
    }
    return levels;
}

enum status read_check(const struct inventory *inventory,
                       const struct inventory_query *query, struct arena *arena,
                       struct inventory_answer *out)
{
    struct check_plan plan;
    size_t count = query->sku_count;
    uint64_t levels = 0;
    bool left = false;
    if (!slicing_resume(query->slicing, &plan, sizeof plan)) {
        plan.checks = arena_zalloc(arena, (count + 1) * sizeof *plan.checks);
        plan.shown = arena_zalloc(arena, count + 1);
        plan.groups = arena_zalloc(arena, (count + 1) * sizeof *plan.groups);
        plan.line_groups = arena_zalloc(arena, (count + 1) * sizeof *plan.line_groups);
    }
    if (plan.checks == NULL || plan.shown == NULL || plan.groups == NULL ||
        plan.line_groups == NULL) {
        return STATUS_TOO_LARGE;
    }
    plan.inventory = inventory;
    plan.query = query;
    plan.group_count = 0;
    plan.has_parts = false;
    check_gather(&plan);
    for (uint32_t i = 0; i < query->sku_count; i++) {
        const struct check_group *group = &plan.groups[plan.line_groups[i]];
        if (!plan.shown[i] && !group->decided &&
            !slicing_stops(query->slicing, levels, READ_SLICE_LEVELS)) {
            levels += check_decide_sku(&plan, plan.line_groups[i]);
        }
        if (group->decided) {
            check_show(&plan, i, arena, &plan.checks[i]);
            plan.shown[i] = true;
        }
        left = left || !plan.shown[i];
    }
    if (left) {
        return slicing_pause(query->slicing, arena, &plan, sizeof plan);
    }
    out->checks = plan.checks;
    out->check_count = query->sku_count;
    return STATUS_OK;
}
