/* SPDX-License-Identifier: Apache-2.0 */
/* The rules about who gets a level's units. A hold's "ready" units are open and not backordered. */
#include "tests/model/mixed_model.h"

static int64_t ready(struct mixed_units units)
{
    return units.open - units.waiting;
}

static bool line_at(const struct mixed_line *line, int level)
{
    return line->location != MIXED_ANY &&
           line->sku * MIXED_LOCATIONS + line->location == level;
}

/* The accepted request that is about the slot, or NULL. */
static const struct mixed_request *request_of(const struct mixed *mixed, int slot)
{
    for (int i = 0; i < 2; i++) {
        const struct mixed_request *request = &mixed->requests[i];
        if (request->command.kind != 0 && request->status == STATUS_OK &&
            request->slot == slot) {
            return request;
        }
    }
    return NULL;
}

static bool allots(const struct mixed_level *level, int channel)
{
    return level->allotments[channel].units + level->allotments[channel].share > 0;
}

/* What is left of the allotments of all other channels. */
static int64_t kept_from(const struct mixed_level *level, int channel)
{
    int64_t units = 0;
    for (int i = 1; i < MIXED_CHANNELS; i++) {
        units += i != channel ? level->allotments[i].left : 0;
    }
    return units;
}

/* --- Places in the queue --------------------------------------------------------------------- */

/* A cart that is replaced or merged keeps its place. With several lines at a level, the manual does not
 * say which gets which. */
static void place_inherit(struct mixed *mixed, const struct mixed_hold *source,
                          const struct mixed_hold *hold, struct mixed_line *line)
{
    int level = line->sku * MIXED_LOCATIONS + line->location, count = 0;
    const struct mixed_line *only = NULL;
    line->first = 0;
    for (int i = 0; i < source->line_count; i++) {
        if (line_at(&source->lines[i], level)) {
            only = &source->lines[i];
            count++;
        }
    }
    if (count == 1 && only->waited && hold->backorder && !mixed_overlaps(mixed) &&
        line->units.open == mixed_sum_at(hold, level).open) {
        line->first = only->first;
        /* Units that it adds join the end of the queue. */
        line->last = line->units.open <= only->units.open ? only->last : line->last;
        line->waited = true;
        SEEN(place_inherited, true);
    }
}

static void places_follow(struct mixed *mixed, int slot)
{
    const struct mixed_hold *was = &mixed->before.holds[slot];
    struct mixed_hold *hold = &mixed->after.holds[slot];
    const struct mixed_request *request = request_of(mixed, slot);
    for (int i = 0; i < hold->line_count; i++) {
        struct mixed_line *line = &hold->lines[i];
        if (i >= was->line_count || was->state == HOLD_STATE_EXPIRED) {
            line->first = mixed_overlaps(mixed) ? 0 : mixed->operation;
            line->last = mixed->operation;
            line->waited = false;
            if (request != NULL && request->source != MIXED_ANY &&
                line->location != MIXED_ANY) {
                place_inherit(mixed, &mixed->before.holds[request->source], hold, line);
            }
            SEEN(backorder, line->units.waiting > 0);
        }
        line->waited = line->waited || line->units.waiting > 0;
    }
}

/* The line's backorder has shrunk or grown by itself. */
static void check_turn(struct mixed *mixed, int slot, const struct mixed_line *line,
                       bool served)
{
    int level = line->sku * MIXED_LOCATIONS + line->location;
    bool by_channel =
        allots(&mixed->after.levels[level], 1) || allots(&mixed->after.levels[level], 2);
    SEEN(backorder_served, served);
    SEEN(backorder_reopened, !served);
    for (int i = 0; i < MIXED_SLOTS; i++) {
        const struct mixed_hold *hold = &mixed->after.holds[i];
        for (int k = 0; k < hold->line_count; k++) {
            const struct mixed_line *other = &hold->lines[k];
            if (!line_at(other, level) ||
                (by_channel && hold->channel != mixed->after.holds[slot].channel)) {
                continue;
            }
            RULE(!served || other->units.waiting == 0 || other->last >= line->first,
                 "units go to the oldest backorder first");
            RULE(served || !other->waited || ready(other->units) == 0 ||
                     other->first <= line->last,
                 "the newest line that was backordered waits again");
        }
    }
}

/* A line that an edit adds is last in the queue, whatever happens while the edit is under way. Feature
 * level 3 lets it have the units that the same edit cancels. */
static void check_added(struct mixed *mixed, int slot, int level)
{
    const struct mixed_units was = mixed_sum_at(&mixed->before.holds[slot], level);
    const struct mixed_units is = mixed_sum_at(&mixed->after.holds[slot], level);
    const bool swaps = is.cancelled > was.cancelled && ready(is) <= ready(was);
    for (int i = 0; !swaps && i < MIXED_SLOTS; i++) {
        const struct mixed_hold *other = &mixed->after.holds[i];
        RULE(i == slot || other->channel != mixed->after.holds[slot].channel ||
                 mixed_sum_at(&mixed->before.holds[i], level).waiting == 0 ||
                 mixed_sum_at(other, level).waiting == 0,
             "an edit gets no units before older backorders do");
    }
}

static void check_line(struct mixed *mixed, int slot, int index)
{
    const struct mixed_view *view = &mixed->after;
    const struct mixed_line *line = &view->holds[slot].lines[index];
    const struct mixed_units *was = &mixed->before.holds[slot].lines[index].units;
    int level = line->sku * MIXED_LOCATIONS + line->location;
    int channel = view->holds[slot].channel;
    const struct mixed_level *stock = &view->levels[level];
    int64_t spare = mixed_free(view, level), kept = kept_from(stock, channel);
    RULE(!line->waited || ready(line->units) == 0 ||
             spare + stock->buckets[STOCK_BUCKET_SAFETY_STOCK] >= 0,
         "a line that was backordered waits again if units vanish");
    for (int i = 1; i < MIXED_CHANNELS; i++) {
        kept += i != channel && allots(stock, i) ? mixed_waiting(view, level, i) : 0;
    }
    RULE(line->units.waiting == 0 || spare <= 0 ||
             (spare <= kept && stock->allotments[channel].left == 0),
         "no line waits while there are units for it");
    if (index >= mixed->before.holds[slot].line_count && ready(line->units) > 0 &&
        mixed->requests[0].feature == FEATURE_edit && mixed->requests[0].slot == slot &&
        mixed->requests[1].slot == MIXED_ANY) {
        check_added(mixed, slot, level);
    }
    SEEN(allotment_kept, line->units.waiting > 0 && spare > 0);
    if (!mixed_overlaps(mixed) && was->open == line->units.open &&
        was->waiting != line->units.waiting) {
        check_turn(mixed, slot, line, line->units.waiting < was->waiting);
    }
}

/* --- What a hold gains ------------------------------------------------------------------------- */

static bool request_names(const struct mixed_request *request, int location)
{
    const struct inventory_command *command = &request->command;
    const struct slice id = mixed_location_id(location);
    bool named = command->kind == INVENTORY_HOLD_COMMIT; /* a retake */
    if (command->kind == INVENTORY_HOLD_CREATE) {
        for (uint32_t i = 0; i < command->hold_create.line_count; i++) {
            named = named || slice_equal(command->hold_create.lines[i].location_id, id);
        }
    } else if (command->kind == INVENTORY_ORDER_CHANGE) {
        named = slice_equal(command->order.to_location_id, id);
        for (uint32_t i = 0; i < command->order.item_count; i++) {
            named = named || slice_equal(command->order.items[i].location_id, id) ||
                    slice_equal(command->order.items[i].to_location_id, id);
        }
    }
    return named;
}

static void check_reserved(struct mixed *mixed, const struct mixed_request *request,
                           int level, bool waits)
{
    const struct mixed_hold *hold = &mixed->after.holds[request->slot];
    const struct mixed_location *location = &mixed->locations[level % MIXED_LOCATIONS];
    const struct mixed_level *stock = &mixed->after.levels[level];
    int64_t limit = stock->buckets[STOCK_BUCKET_BACKORDER_LIMIT];
    int64_t waiting = mixed_waiting(&mixed->after, level, MIXED_ANY);
    RULE(!location->disabled, "new holds never use a disabled location");
    RULE(!location->transit || request_names(request, level % MIXED_LOCATIONS),
         "a transit location is used only if the request names it");
    RULE(mixed_serves(location, hold->channel), "a location serves only its channels");
    if (waits) {
        RULE(hold->backorder && mixed_action(&request->command) != ORDER_MOVE,
             "only a hold that allows it is backordered, and units move only to stock");
        RULE(waiting <= limit + (hold->preorder ? mixed_expected(mixed, stock) : 0),
             "backorders stay within the limit, and preorders within the deliveries");
        SEEN(preorder, waiting > limit);
    }
}

static void check_gain(struct mixed *mixed, int slot, int level)
{
    const struct mixed_request *request = request_of(mixed, slot);
    const struct mixed_hold *hold = &mixed->after.holds[slot];
    const struct mixed_units is = mixed_sum_at(hold, level);
    const struct mixed_level *stock = &mixed->after.levels[level];
    struct mixed_units was = mixed_sum_at(&mixed->before.holds[slot], level);
    if (request != NULL && request->source != MIXED_ANY) {
        const struct mixed_units more =
            mixed_sum_at(&mixed->before.holds[request->source], level);
        was.open += more.open;
        was.waiting += more.waiting;
    }
    if (request != NULL && request->feature == FEATURE_unship) {
        bool expired = stock->buckets[STOCK_BUCKET_DAMAGED] >
                       mixed->before.levels[level].buckets[STOCK_BUCKET_DAMAGED];
        RULE(!hold->backorder || ready(is) <= ready(was) || expired ||
                 mixed_free(&mixed->after, level) +
                         stock->buckets[STOCK_BUCKET_SAFETY_STOCK] >=
                     0,
             "an undone shipment waits for units that other holds count on");
        return;
    }
    if (request != NULL && is.open > was.open) {
        check_reserved(mixed, request, level, is.waiting > was.waiting);
    }
    if (ready(is) > ready(was)) {
        int64_t spare = mixed_free(&mixed->after, level);
        RULE(spare >= 0, "a hold gets no safety stock, and none of another hold's units");
        RULE(allots(stock, hold->channel) || spare >= kept_from(stock, hold->channel),
             "a hold gets nothing of another channel's allotment");
    }
    if (request != NULL && is.shipped > was.shipped &&
        (request->feature == FEATURE_ship || request->feature == FEATURE_fulfil)) {
        RULE(is.shipped - was.shipped <= mixed_sound(&mixed->before.levels[level]),
             "only sellable units ship");
        RULE(is.shipped - was.shipped <= ready(was), "backordered units cannot ship");
    }
}

/* Sold units stay used; released and cancelled ones go back. */
static void check_allotment(struct mixed *mixed, int level, int channel)
{
    const struct mixed_request *request = &mixed->requests[0];
    const struct mixed_allotment *was = &mixed->before.levels[level].allotments[channel];
    const struct mixed_allotment *is = &mixed->after.levels[level].allotments[channel];
    int64_t more = 0;
    if (is->units == 0 || request->command.kind == INVENTORY_STOCK_ALLOT) {
        return;
    }
    for (int i = 0; i < MIXED_SLOTS; i++) {
        if (mixed->after.holds[i].channel == channel) {
            const struct mixed_units old = mixed_sum_at(&mixed->before.holds[i], level);
            const struct mixed_units now = mixed_sum_at(&mixed->after.holds[i], level);
            more += now.open + now.shipped - old.open - old.shipped;
        }
    }
    int64_t taken = was->taken + more > 0 ? was->taken + more : 0;
    bool served = mixed_serves(&mixed->locations[level % MIXED_LOCATIONS], channel);
    /* Units from before the allotment count as new ones when their cart changes, or they vanish. */
    bool renewed = request->source != MIXED_ANY || request->feature == FEATURE_edit ||
                   mixed_free(&mixed->after, level) < mixed_free(&mixed->before, level);
    int64_t waiting = mixed_waiting(&mixed->after, level, channel);
    /* A lot may expire just before a hold does, so that lines wait only in between. */
    int64_t lost = mixed_sound(&mixed->before.levels[level]) -
                   mixed_sound(&mixed->after.levels[level]);
    int64_t waited = mixed_waiting(&mixed->before, level, channel) +
                     (request->command.kind == 0 && lost > 0 ? lost : 0);
    RULE(is->taken >= taken && is->taken >= waiting &&
             (is->taken == taken || is->taken == waiting || renewed ||
              is->taken <= waited) &&
             is->left == (served ? is->units - mixed_least(is->units, is->taken) : 0),
         "a channel's holds and backorders use up its allotment, and nothing else does");
    SEEN(allotment_used, is->left < was->left);
}

/* One line without a location, for which some location has all the units in stock. */
static void check_routing(struct mixed *mixed, const struct mixed_request *request)
{
    const struct inventory_hold_create *create = &request->command.hold_create;
    if (request->command.kind != INVENTORY_HOLD_CREATE || create->line_count > 1 ||
        create->replace_count > 0 || create->lines[0].location_id.size > 0 ||
        request->status == STATUS_PROMOTION_EXHAUSTED) {
        return;
    }
    const struct mixed_hold *hold = &mixed->after.holds[request->slot];
    int channel = create->channel.size > 0 ? create->channel.data[1] - '0' : 0;
    for (int i = 0; i < MIXED_LOCATIONS; i++) {
        const struct mixed_location *location = &mixed->locations[i];
        int level = mixed_sku_of(create->lines[0].sku_id) * MIXED_LOCATIONS + i;
        if (mixed_free(&mixed->before, level) -
                mixed_waiting(&mixed->before, level, MIXED_ANY) -
                kept_from(&mixed->before.levels[level], channel) <
            create->lines[0].quantity) {
            continue;
        }
        SEEN(disabled, location->disabled);
        SEEN(transit, location->transit);
        SEEN(channel_not_served, !mixed_serves(location, channel));
        if (!location->disabled && !location->transit &&
            mixed_serves(location, channel)) {
            RULE(request->status == STATUS_OK && hold->line_count == 1 &&
                     hold->lines[0].units.waiting == 0,
                 "a location that has the units is preferred");
            int priority = mixed->locations[hold->lines[0].location].priority;
            RULE(priority >= location->priority, "the highest priority is taken");
            SEEN(priority, priority > location->priority);
        }
    }
}

void mixed_check_allocation(struct mixed *mixed)
{
    for (int slot = 0; slot < MIXED_SLOTS; slot++) {
        places_follow(mixed, slot);
    }
    for (int slot = 0; slot < MIXED_SLOTS; slot++) {
        const struct mixed_hold *hold = &mixed->after.holds[slot];
        for (int i = 0; i < hold->line_count; i++) {
            if (hold->lines[i].location != MIXED_ANY) {
                check_line(mixed, slot, i);
            }
        }
    }
    if (mixed_overlaps(mixed)) {
        return;
    }
    for (int level = 0; level < MIXED_LEVELS; level++) {
        for (int slot = 0; slot < MIXED_SLOTS; slot++) {
            check_gain(mixed, slot, level);
        }
        for (int channel = 1; channel < MIXED_CHANNELS; channel++) {
            check_allotment(mixed, level, channel);
        }
        SEEN(vanished,
             mixed_free(&mixed->after, level) +
                     mixed->after.levels[level].buckets[STOCK_BUCKET_SAFETY_STOCK] <
                 0);
    }
    check_routing(mixed, &mixed->requests[0]);
}
