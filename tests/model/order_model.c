/* SPDX-License-Identifier: Apache-2.0 */
/* A change is tried on a copy of the model, which replaces it only if all of the change fits. */
#include "tests/model/order_model.h"

enum {
    PLENTY = 1000000, /* of an untracked SKU */
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t between(int64_t value, int64_t most)
{
    return value < 0 ? 0 : least(value, most);
}

static int64_t line_open(const struct order_model_line *line)
{
    return line->granted - line->shipped - line->cancelled;
}

static int64_t model_sum(const struct order_model *model,
                         const struct order_model_line *at, enum hold_state state,
                         bool in_stock)
{
    int64_t sum = 0;
    for (const struct order_model_hold *hold = model->holds;
         hold < model->holds + ORDER_MODEL_HOLDS; hold++) {
        for (int i = 0; hold->state == state && i < hold->line_count; i++) {
            const struct order_model_line *line = &hold->lines[i];
            if (line->sku == at->sku && line->location == at->location) {
                sum += line_open(line) - (in_stock ? line->backordered : 0);
            }
        }
    }
    return sum;
}

int64_t order_model_reserved(const struct order_model *model, int sku, int location,
                             enum hold_state state)
{
    return model_sum(model, &(struct order_model_line){.sku = sku, .location = location},
                     state, false);
}

bool order_model_untracked(const struct order_model *model, int sku)
{
    return (model->untracked >> sku & 1) != 0;
}

/* Sound units at the line's level that no order counts on. */
static int64_t model_unsold(const struct order_model *model,
                            const struct order_model_line *at, bool in_stock)
{
    const struct order_model_level *level = &model->levels[at->sku][at->location];
    if (order_model_untracked(model, at->sku)) {
        return PLENTY;
    }
    return level->on_hand - level->damaged -
           model_sum(model, at, HOLD_STATE_COMMITTED, in_stock);
}

static int64_t model_free(const struct order_model *model,
                          const struct order_model_line *at, bool in_stock)
{
    return model_unsold(model, at, in_stock) -
           model_sum(model, at, HOLD_STATE_HELD, in_stock);
}

/* Free units go to the oldest backorder first. */
static bool model_keep(struct order_model *model, const struct order_model *tried)
{
    *model = *tried;
    for (;;) {
        struct order_model_line *oldest = NULL;
        for (int i = 0; i < ORDER_MODEL_HOLDS * ORDER_MODEL_LINES; i++) {
            struct order_model_line *line =
                &model->holds[i / ORDER_MODEL_LINES].lines[i % ORDER_MODEL_LINES];
            if (line->backordered > 0 && model_free(model, line, true) > 0 &&
                (oldest == NULL || line->queued < oldest->queued)) {
                oldest = line;
            }
        }
        if (oldest == NULL) {
            return true;
        }
        oldest->backordered--;
    }
}

bool order_model_adjust(struct order_model *model, int sku, int location, int64_t delta)
{
    struct order_model tried = *model;
    tried.levels[sku][location].on_hand += delta;
    return !order_model_untracked(model, sku) &&
           tried.levels[sku][location].on_hand >= 0 && model_keep(model, &tried);
}

static bool model_add(struct order_model *model, struct order_model_hold *hold,
                      const struct order_model_item *item)
{
    struct order_model_line line = {.sku = item->sku,
                                    .location = item->location,
                                    .granted = item->quantity,
                                    .queued = ++model->queued};
    int64_t available = model_free(model, &line, false);
    line.backordered = item->quantity - between(available, item->quantity);
    hold->lines[hold->line_count++] = line;
    return item->quantity <=
           available + (hold->allow_backorder ? ORDER_MODEL_BACKORDER_LIMIT : 0);
}

/* What a location can give a new line: from stock, or with its backorder limit too. */
static int64_t model_room(const struct order_model *model, int sku, int location,
                          bool backorder)
{
    const struct order_model_line at = {.sku = sku, .location = location};
    return between(model_free(model, &at, false) +
                       (backorder ? ORDER_MODEL_BACKORDER_LIMIT : 0),
                   INT64_MAX);
}

/* The location with most stock among those that can fill the line; -1: none can. */
static int model_source(const struct order_model *model,
                        const struct order_model_item *item, bool backorder)
{
    int best = -1;
    int64_t best_stock = -1, best_room = -1;
    for (int i = 0; i < ORDER_MODEL_LOCATIONS; i++) {
        int64_t stock = model_room(model, item->sku, i, false);
        int64_t room = model_room(model, item->sku, i, backorder);
        if (room >= item->quantity &&
            (stock > best_stock || (stock == best_stock && room > best_room))) {
            best = i;
            best_stock = stock;
            best_room = room;
        }
    }
    return best;
}

/* The location with most gives all it has, until the line is full; stock before backorders. */
static bool model_split(struct order_model *model, struct order_model_hold *hold,
                        const struct order_model_item *item)
{
    int64_t units[ORDER_MODEL_LOCATIONS] = {0}, left = item->quantity;
    int order[ORDER_MODEL_LOCATIONS], count = 0;
    for (int turn = 0; turn < ORDER_MODEL_LOCATIONS * (1 + hold->allow_backorder);
         turn++) {
        int best = 0;
        int64_t most = 0;
        for (int i = 0; i < ORDER_MODEL_LOCATIONS; i++) {
            int64_t room =
                model_room(model, item->sku, i, turn >= ORDER_MODEL_LOCATIONS) - units[i];
            best = room > most ? i : best;
            most = room > most ? room : most;
        }
        if (units[best] == 0 && least(most, left) > 0) {
            order[count++] = best;
        }
        units[best] += least(most, left);
        left -= least(most, left);
    }
    for (int i = 0; i < count; i++) {
        (void)model_add(
            model, hold,
            &(struct order_model_item){ORDER_ADD, item->sku, order[i], units[order[i]]});
    }
    return left == 0;
}

static bool model_place(struct order_model *model, struct order_model_hold *hold,
                        bool allow_split, struct order_model_item item)
{
    if (item.location < 0 && allow_split && model_source(model, &item, false) < 0) {
        return model_split(model, hold, &item);
    }
    if (item.location < 0) {
        item.location = model_source(model, &item, hold->allow_backorder);
    }
    return item.location >= 0 && model_add(model, hold, &item);
}

bool order_model_create(struct order_model *model, int place,
                        const struct order_model_terms *terms,
                        const struct order_model_item *items, int count)
{
    struct order_model tried = *model;
    tried.holds[place] =
        (struct order_model_hold){.state = HOLD_STATE_HELD,
                                  .allow_backorder = terms->allow_backorder,
                                  .expire_ms = terms->expire_ms};
    for (int i = 0; i < count; i++) {
        if (!model_place(&tried, &tried.holds[place], terms->allow_split, items[i])) {
            return false;
        }
    }
    return model_keep(model, &tried);
}

bool order_model_commit(struct order_model *model, int place, bool require_stock)
{
    struct order_model tried = *model;
    struct order_model_hold *hold = &tried.holds[place];
    const int count = hold->line_count;
    if (hold->state != HOLD_STATE_HELD) {
        return hold->state == HOLD_STATE_COMMITTED;
    }
    hold->state = HOLD_STATE_COMMITTED;
    for (hold->line_count = 0; hold->line_count < count; hold->line_count++) {
        struct order_model_line *line = &hold->lines[hold->line_count];
        int64_t needed = line->granted - line->backordered;
        line->missing = needed - between(model_unsold(&tried, line, true), needed);
        if (require_stock && line->missing > 0) {
            return false;
        }
    }
    return model_keep(model, &tried);
}

/* Does one unit of the item at the line, if the line has such a unit. */
static bool model_unit(struct order_model *model, struct order_model_line *line,
                       enum order_action action, bool backordered)
{
    struct order_model_level *level = &model->levels[line->sku][line->location];
    if (action == ORDER_RETURN || action == ORDER_RETURN_DAMAGED) {
        bool fits = line->returned < line->shipped;
        line->returned += fits;
        level->on_hand += fits;
        level->damaged += fits && action == ORDER_RETURN_DAMAGED;
        return fits;
    }
    if ((backordered ? line->backordered : line_open(line) - line->backordered) == 0 ||
        (backordered && action == ORDER_SHIP)) {
        return false;
    }
    line->backordered -= backordered;
    line->cancelled += action == ORDER_CANCEL;
    line->shipped += action != ORDER_CANCEL;
    level->on_hand -= action == ORDER_SHIP;
    return true;
}

static bool model_item(struct order_model *model, struct order_model_hold *hold,
                       const struct order_model_item *item)
{
    int64_t left = item->quantity;
    for (int turn = 0; turn < 2 * hold->line_count; turn++) {
        struct order_model_line *line = &hold->lines[turn % hold->line_count];
        bool backordered = (turn < hold->line_count) == (item->action == ORDER_CANCEL);
        if (line->sku != item->sku ||
            (item->location >= 0 && line->location != item->location)) {
            continue;
        }
        while (left > 0 && model_unit(model, line, item->action, backordered)) {
            left--;
        }
        if (model->levels[line->sku][line->location].on_hand < 0 &&
            !order_model_untracked(model, line->sku)) {
            return false;
        }
    }
    return left == 0;
}

bool order_model_change(struct order_model *model, int place,
                        const struct order_model_item *items, int count)
{
    struct order_model tried = *model;
    struct order_model_hold *hold = &tried.holds[place];
    bool open = false, shipped = false;
    for (int i = 0; i < count; i++) {
        bool returns =
            items[i].action == ORDER_RETURN || items[i].action == ORDER_RETURN_DAMAGED;
        if ((hold->state != HOLD_STATE_COMMITTED && !returns) ||
            !(items[i].action == ORDER_ADD ? model_add(&tried, hold, &items[i])
                                           : model_item(&tried, hold, &items[i]))) {
            return false;
        }
    }
    for (int i = 0; i < hold->line_count; i++) {
        open = open || line_open(&hold->lines[i]) > 0;
        shipped = shipped || hold->lines[i].shipped > 0;
    }
    if (hold->state == HOLD_STATE_COMMITTED && !open) {
        hold->state = shipped ? HOLD_STATE_FULFILLED : HOLD_STATE_CANCELLED;
    }
    return model_keep(model, &tried);
}

static void model_release(struct order_model_hold *hold)
{
    hold->state = HOLD_STATE_RELEASED;
    for (int i = 0; i < hold->line_count; i++) {
        hold->lines[i].backordered = 0;
    }
}

bool order_model_end(struct order_model *model, int place, enum hold_state state)
{
    struct order_model tried = *model;
    struct order_model_hold *hold = &tried.holds[place];
    if (hold->state !=
        (state == HOLD_STATE_RELEASED ? HOLD_STATE_HELD : HOLD_STATE_COMMITTED)) {
        return hold->state == state;
    }
    if (state == HOLD_STATE_RELEASED) {
        model_release(hold);
        return model_keep(model, &tried);
    }
    for (int i = 0; i < hold->line_count; i++) {
        const struct order_model_line *line = &hold->lines[i];
        const struct order_model_item all = {
            state == HOLD_STATE_FULFILLED ? ORDER_SHIP : ORDER_CANCEL, line->sku,
            line->location, line_open(&model->holds[place].lines[i])};
        if (!model_item(&tried, hold, &all)) {
            return false;
        }
    }
    hold->state = state;
    return model_keep(model, &tried);
}

void order_model_expire(struct order_model *model, int64_t now_ms)
{
    struct order_model tried = *model;
    for (int place = 0; place < ORDER_MODEL_HOLDS; place++) {
        struct order_model_hold *hold = &tried.holds[place];
        if (hold->state == HOLD_STATE_HELD && hold->expire_ms <= now_ms) {
            model_release(hold);
            hold->state = HOLD_STATE_EXPIRED;
        }
    }
    (void)model_keep(model, &tried);
}

bool order_model_merge(struct order_model *model, int place, int donor)
{
    struct order_model_hold *hold = &model->holds[place], *from = &model->holds[donor];
    if (place == donor || hold->state != HOLD_STATE_HELD ||
        from->state != HOLD_STATE_HELD) {
        return false;
    }
    for (int i = 0; i < from->line_count; i++) {
        hold->lines[hold->line_count++] = from->lines[i];
    }
    model_release(from);
    return true;
}
