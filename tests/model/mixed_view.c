/* SPDX-License-Identifier: Apache-2.0 */
/* What a client can read of the shards, as plain numbers. */
#include "shard/inventory/delivery.h"
#include "tests/model/mixed_model.h"

const char *mixed_level_name(int level)
{
    static const char *const names[MIXED_LEVELS] = {
        "A@L1", "A@L2", "A@L3", "B@L1", "B@L2", "B@L3", "C@L1", "C@L2", "C@L3"};
    return names[level];
}

struct slice mixed_location_id(int location)
{
    return S(location == MIXED_ANY ? "" : mixed_level_name(location) + 2);
}

struct slice mixed_channel_id(int channel)
{
    static const char *const names[MIXED_CHANNELS] = {"", "c1", "c2"};
    return S(names[channel]);
}

struct slice mixed_reference_id(int reference)
{
    static const char *const names[] = {"r0", "r1", "r2"};
    return S(names[reference]);
}

int mixed_sku_of(struct slice sku_id)
{
    return sku_id.data[0] - 'A';
}

int mixed_location_of(struct slice location_id)
{
    return location_id.size > 0 ? location_id.data[1] - '1' : MIXED_ANY;
}

int mixed_level_of(struct slice sku_id, struct slice location_id)
{
    return mixed_sku_of(sku_id) * MIXED_LOCATIONS + mixed_location_of(location_id);
}

struct world *mixed_world(struct mixed *mixed, int sku)
{
    return shop_world(mixed->shop, (char)('A' + sku));
}

/* --- Sums ---------------------------------------------------------------------------------- */

struct mixed_units mixed_sum(const struct mixed_hold *hold, int sku, int location)
{
    struct mixed_units sum = {0};
    for (int i = 0; i < hold->line_count; i++) {
        const struct mixed_line *line = &hold->lines[i];
        if ((sku == MIXED_ANY || line->sku == sku) &&
            (location == MIXED_ANY || line->location == location)) {
            sum.granted += line->units.granted;
            sum.open += line->units.open;
            sum.waiting += line->units.waiting;
            sum.shipped += line->units.shipped;
            sum.cancelled += line->units.cancelled;
            sum.returned += line->units.returned;
        }
    }
    return sum;
}

struct mixed_units mixed_sum_at(const struct mixed_hold *hold, int level)
{
    return mixed_sum(hold, level / MIXED_LOCATIONS, level % MIXED_LOCATIONS);
}

int64_t mixed_sound(const struct mixed_level *level)
{
    return level->buckets[STOCK_BUCKET_ON_HAND] - level->buckets[STOCK_BUCKET_DAMAGED] -
           level->buckets[STOCK_BUCKET_QUALITY_CONTROL];
}

int64_t mixed_waiting(const struct mixed_view *view, int level, int channel)
{
    int64_t units = 0;
    for (int i = 0; i < MIXED_SLOTS; i++) {
        if (channel == MIXED_ANY || view->holds[i].channel == channel) {
            units += mixed_sum_at(&view->holds[i], level).waiting;
        }
    }
    return units;
}

int64_t mixed_free(const struct mixed_view *view, int level)
{
    const int64_t *buckets = view->levels[level].buckets;
    return mixed_sound(&view->levels[level]) - buckets[STOCK_BUCKET_SAFETY_STOCK] -
           buckets[STOCK_BUCKET_HELD] - buckets[STOCK_BUCKET_COMMITTED] +
           mixed_waiting(view, level, MIXED_ANY);
}

bool mixed_hold_same(const struct mixed_hold *was, const struct mixed_hold *is,
                     bool but_for_waiting)
{
    bool same = was->state == is->state && was->line_count == is->line_count;
    for (int i = 0; same && i < was->line_count; i++) {
        struct mixed_units units = was->lines[i].units;
        units.waiting = but_for_waiting ? is->lines[i].units.waiting : units.waiting;
        same = memcmp(&units, &is->lines[i].units, sizeof units) == 0 &&
               (units.granted == 0 || was->lines[i].location == is->lines[i].location);
    }
    return same;
}

bool mixed_serves(const struct mixed_location *location, int channel)
{
    return location->only_channel == 0 || channel == 0 ||
           location->only_channel == channel;
}

/* --- Reading ------------------------------------------------------------------------------- */

static void look_level(struct mixed *mixed, int level)
{
    const struct inventory_level seen = shop_level(mixed->shop, mixed_level_name(level));
    struct mixed_level *out = &mixed->after.levels[level];
    struct world *world = mixed_world(mixed, level / MIXED_LOCATIONS);
    const struct delivery_query query = {
        .sku_id = seen.sku_id, .location_id = seen.location_id, .page_size = 10};
    struct delivery_page page;
    *out = (struct mixed_level){0};
    memcpy(out->buckets, seen.buckets, sizeof out->buckets);
    for (uint32_t i = 0; i < seen.allotment_count; i++) {
        const struct inventory_allotment *item = &seen.allotments[i];
        out->allotments[item->channel.data[1] - '0'] =
            (struct mixed_allotment){item->units, item->share, item->taken, item->left};
    }
    EXPECT_OK(inventory_deliveries(world->inventory, &query, &world->arena, &page));
    for (uint32_t i = 0; i < page.count; i++) {
        const struct inventory_delivery *delivery = &page.found[i].delivery;
        out->deliveries[page.found[i].reference.data[1] - '0'] = (struct mixed_delivery){
            delivery->quantity - delivery->received, delivery->expected_ms};
    }
}

static void look_hold(struct mixed *mixed, struct mixed_hold *out)
{
    const struct inventory_answer *answer =
        shop_get(mixed->shop, INVENTORY_QUERY_HOLD, out->id);
    if (answer->status == STATUS_NOT_FOUND && !mixed_is_open(out)) {
        RULE(mixed_sum(out, MIXED_ANY, MIXED_ANY).shipped == 0,
             "the ledger keeps an order that has shipped");
        return;
    }
    EXPECT_OK(answer->status);
    const struct inventory_hold *hold = &answer->holds[0];
    EXPECT(hold->line_count <= MIXED_LINES);
    out->state = hold->state;
    out->create_ms = hold->create_ms;
    out->prices = hash128(hold->prices, 0).low;
    out->line_count = (int)hold->line_count;
    for (int i = 0; i < out->line_count; i++) {
        const struct inventory_hold_line *line = &hold->lines[i];
        struct mixed_units *units = &out->lines[i].units;
        out->lines[i].sku = mixed_sku_of(line->sku_id);
        out->lines[i].location = mixed_location_of(line->location_id);
        out->lines[i].kit_role = line->kit_role;
        *units =
            (struct mixed_units){.granted = line->granted,
                                 .waiting = line->backordered,
                                 .shipped = inventory_line_shipped(line),
                                 .cancelled = inventory_line_cancelled(line, hold->state),
                                 .returned = line->returned};
        if (mixed_is_open(out)) {
            units->open = units->granted - units->shipped - units->cancelled;
        }
    }
}

static void tell_changes(struct mixed *mixed)
{
    for (int i = 0; i < MIXED_LEVELS; i++) {
        const struct mixed_level *level = &mixed->after.levels[i];
        if (memcmp(level, &mixed->before.levels[i], sizeof *level) == 0) {
            continue;
        }
        shrink_tell(mixed->shrink, "          %s", mixed_level_name(i));
        for (int k = 1; k < STOCK_BUCKET_COUNT; k++) {
            shrink_tell(mixed->shrink, " %" PRId64, level->buckets[k]);
        }
        shrink_tell(mixed->shrink, ", allotted %" PRId64 " %" PRId64 "\n",
                    level->allotments[1].left, level->allotments[2].left);
    }
    for (int i = 0; i < MIXED_SLOTS; i++) {
        const struct mixed_hold *hold = &mixed->after.holds[i];
        if (!mixed_hold_same(&mixed->before.holds[i], hold, false)) {
            const struct slice text = shop_describe(mixed->shop, hold->id);
            shrink_tell(mixed->shrink, "          %04x %.*s\n",
                        (unsigned)(hold->id.unique & 0xffff), (int)text.size,
                        (const char *)text.data);
        }
    }
}

void mixed_look(struct mixed *mixed)
{
    for (int i = 0; i < MIXED_LEVELS; i++) {
        look_level(mixed, i);
        mixed_look_lots(mixed, i);
    }
    for (int i = 0; i < MIXED_SLOTS; i++) {
        if (mixed->after.holds[i].state != 0) {
            look_hold(mixed, &mixed->after.holds[i]);
        }
    }
    if (mixed->shrink->tells && mixed->operation > 0) {
        tell_changes(mixed);
    }
}
