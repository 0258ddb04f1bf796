/* SPDX-License-Identifier: Apache-2.0 */
/* The bitmap index must select what a plain look at every SKU selects. */
#include <stdio.h>

#include "shard/base/hash.h"
#include "shard/base/rng.h"
#include "shard/inventory/eligibility.h"
#include "shard/inventory/price_book.h"
#include "shard/inventory/query/item_facts.h"
#include "shard/inventory/sku_term.h"
#include "tests/lib/test.h"
#include "tests/unit/inventory/world.h"

enum {
    SKUS = 60,
    ID_BYTES = 16,
    FILTER_BYTES = 1024,
    SCANNED_SKUS = 1500,
};

#define PICK(rng, list) ((list)[rng_below((rng), sizeof(list) / sizeof((list)[0]))])

static const char *const words[] = {"", "red", "dark red", "42", "true", "blue"};
static const int64_t units[] = {0, 7, 41, 42, 42, 90};
static const char *const places[] = {"north", "south", "web-only"};

static const char *sku_id(unsigned number, char out[static ID_BYTES])
{
    (void)snprintf(out, ID_BYTES, "S%u", number);
    return out;
}

static struct inventory_attribute random_attribute(struct rng *rng, const char *name)
{
    struct inventory_attribute attribute = {
        .name = S(name), .kind = (enum inventory_attribute_kind)(1 + rng_below(rng, 3))};
    if (attribute.kind == INVENTORY_ATTRIBUTE_TEXT) {
        attribute.text = S(PICK(rng, words));
    } else {
        attribute.number = (int64_t)rng_below(rng, 2) *
                           (attribute.kind == INVENTORY_ATTRIBUTE_NUMBER ? 42 : 1);
    }
    return attribute;
}

static const char *const currencies[] = {"EUR", "USD"};

static struct slice random_list_prices(struct world *world, struct rng *rng)
{
    static const char *const names[] = {"", "outlet", "trade"};
    struct buffer bytes = {0};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct price_entry entry = {.name = S(names[i]), .quantity = 1};
        memcpy(entry.price.currency, PICK(rng, currencies), 3);
        entry.price.units = PICK(rng, units);
        if (rng_below(rng, 4) == 0) {
            price_entry_append(&bytes, &entry);
        }
    }
    const struct slice entries = arena_slice(&world->arena, buffer_slice(&bytes));
    buffer_close(&bytes);
    return entries;
}

static struct slice random_scope(struct world *world, struct rng *rng,
                                 struct arena *arena)
{
    struct scope_list list = {.name = S("outlet")};
    struct price_scope scope = {.now_ms = world->now_ms,
                                .lists = &list,
                                .list_count = (uint32_t)rng_below(rng, 2)};
    memcpy(list.currency, PICK(rng, currencies), 3);
    if (rng_below(rng, 3) > 0) {
        memcpy(scope.currency, PICK(rng, currencies), 3);
    }
    return price_scope_pack(&scope, arena);
}

static void random_sku(struct world *world, struct rng *rng, const char *id)
{
    const struct inventory_attribute attributes[] = {random_attribute(rng, "a"),
                                                     random_attribute(rng, "b")};
    const struct inventory_attribute option = random_attribute(rng, "a");
    const struct slice path[] = {S(words[1 + rng_below(rng, 2)]),
                                 S(words[1 + rng_below(rng, 3)])};
    struct inventory_command command = world_sku_command(id);
    struct inventory_sku *sku = &command.sku_upsert.sku;
    sku->state = rng_below(rng, 8) == 0 ? SKU_STATE_RETIRED : SKU_STATE_ACTIVE;
    sku->tracking =
        rng_below(rng, 4) == 0 ? SKU_TRACKING_UNTRACKED : SKU_TRACKING_TRACKED;
    sku->name = S(PICK(rng, words));
    sku->brand = S(PICK(rng, words));
    sku->product_id = S(rng_below(rng, 2) == 0 ? "red" : "");
    sku->attributes = attributes;
    sku->attribute_count = (uint32_t)rng_below(rng, 3);
    sku->options = &option;
    sku->option_count = (uint32_t)rng_below(rng, 2);
    sku->categories = path;
    sku->category_count = (uint32_t)rng_below(rng, 3);
    if (rng_below(rng, 4) > 0) {
        sku->price = (struct inventory_money){"EUR", PICK(rng, units),
                                              rng_below(rng, 2) == 0 ? 500000000 : 0};
    }
    if (world->feature_level >= FEATURE_LEVEL_3) {
        command.sku_upsert.update_mask =
            SKU_FIELDS_ALL | SKU_FIELD_TRACKING | SKU_FIELD_PRICES;
        sku->list_prices = random_list_prices(world, rng);
    }
    enum status status = world_apply(world, command)->status;
    EXPECT(status == STATUS_OK || status == STATUS_SKU_IN_USE);
    if (status == STATUS_OK && rng_below(rng, 2) == 0) { /* then only its prices change */
        sku->price = (struct inventory_money){0};
        if (rng_below(rng, 4) > 0) {
            memcpy(sku->price.currency, PICK(rng, currencies), 3);
            sku->price.units = PICK(rng, units);
        }
        if (world->feature_level >= FEATURE_LEVEL_3) {
            sku->list_prices = random_list_prices(world, rng);
        }
        EXPECT_OK(world_apply(world, command)->status);
    }
}

/* Commands about SKUs that do not exist, or lack the stock, are refused; that is fine. */
static void random_change(struct world *world, struct rng *rng)
{
    char id[ID_BYTES];
    const char *place = PICK(rng, places);
    const struct inventory_allotment allotment = {.channel = S("web"), .units = 2};
    struct inventory_command command = world_set_command(
        sku_id((unsigned)rng_below(rng, SKUS), id), place, (int64_t)rng_below(rng, 4));
    switch (rng_below(rng, 10)) {
    case 0:
        command = (struct inventory_command){.kind = INVENTORY_SKU_DELETE,
                                             .sku_delete = {.sku_id = S(id)}};
        break;
    case 1:
        command = (struct inventory_command){.kind = INVENTORY_STOCK_ALLOT,
                                             .stock_allot = {.sku_id = S(id),
                                                             .location_id = S(place),
                                                             .allotments = &allotment,
                                                             .allotment_count = 1}};
        break;
    case 2:
        command.stock_set.mask |= 1U << STOCK_BUCKET_BACKORDER_LIMIT;
        command.stock_set.buckets[STOCK_BUCKET_BACKORDER_LIMIT] =
            (int64_t)rng_below(rng, 3);
        break;
    case 3:
        (void)world_hold(world, id, place, 1);
        world->now_ms += WORLD_TTL_MS / 8;
        return;
    case 4:
    case 5:
    case 6:
        random_sku(world, rng, id);
        return;
    default:
        break;
    }
    (void)world_apply(world, command);
}

static void random_filter(struct rng *rng, char out[static FILTER_BYTES])
{
    static const char *const fields[] = {
        "sku_id",       "product_id",   "name",      "brand",          "category",
        "attributes.a", "attributes.b", "options.a", "price.currency", "price"};
    static const char *const signs[] = {"=", "=", "=", "!=", ":", "<", ">="};
    static const char *const values[] = {
        "42", "41.5", "0",      "\"42\"", "red",  "'dark red'",     "true",       "false",
        "S7", "ark",  "'k re'", "EUR",    "\"\"", "'red/dark red'", "'red > red'"};
    static const char *const joins[] = {" AND ", " OR ", ") OR NOT (", ") AND NOT ("};
    size_t size = (size_t)snprintf(out, FILTER_BYTES, "(");
    for (uint64_t left = 1 + rng_below(rng, 3); left > 0; left--) {
        const char *field = PICK(rng, fields);
        const char *value = values[rng_below(
            rng, strcmp(field, "price") == 0 ? 3 : sizeof values / sizeof *values)];
        bool present = rng_below(rng, 8) == 0;
        size += (size_t)snprintf(out + size, FILTER_BYTES - size, "%s%s %s %s%s",
                                 rng_below(rng, 4) == 0 ? "NOT " : "", field,
                                 present ? ":" : PICK(rng, signs), present ? "*" : value,
                                 left > 1 ? PICK(rng, joins) : ")");
    }
}

/* All slices; returns how many SKUs they hold. */
static uint32_t read_all(struct world *world, struct eligibility_query query,
                         uint64_t *out, uint32_t *out_slices)
{
    struct eligibility_slice slice = {.more = true};
    uint32_t count = 0;
    for (*out_slices = 0; slice.more; ++*out_slices) {
        query.from = slice.next;
        EXPECT_OK(inventory_eligible(world->inventory, &query, &world->arena, &slice));
        for (uint32_t i = 0; i < slice.count; i++) {
            EXPECT(count == 0 || out[count - 1] < slice.hashes[i]);
            out[count++] = slice.hashes[i];
        }
    }
    EXPECT(slice.candidates >= count);
    return count;
}

/* Judges each SKU as the RANK stage does. Returns how many are eligible. */
static uint32_t expect_as_one_by_one(struct world *world,
                                     const struct eligibility_query *query)
{
    const struct filter *filter = NULL;
    struct problem problem;
    uint64_t found[SKUS];
    uint32_t slices = 0;
    uint32_t expected = 0;
    uint32_t count = read_all(world, *query, found, &slices);
    EXPECT_OK(filter_parse(query->filter, &world->arena, &filter, &problem));
    for (unsigned number = 0; number < SKUS; number++) {
        char text[ID_BYTES];
        struct slice id = S(sku_id(number, text));
        const struct inventory_availability *one =
            world_read(world,
                       (struct inventory_query){.kind = INVENTORY_QUERY_AVAILABILITY,
                                                .sku_ids = &id,
                                                .sku_count = 1,
                                                .location_ids = query->location_ids,
                                                .location_count = query->location_count,
                                                .demand = query->demand})
                ->availabilities;
        struct inventory_sku sku = one->found ? *one->sku : (struct inventory_sku){0};
        struct price_scope scope;
        if (query->price_scope.size > 0) {
            EXPECT_OK(price_scope_unpack(query->price_scope, &world->arena, &scope));
            price_scope_apply(&scope, 1, &sku);
        }
        bool eligible = one->found && sku.state == SKU_STATE_ACTIVE &&
                        (one->sellable || !query->in_stock) && filter_match(filter, &sku);
        bool listed = false;
        for (uint32_t i = 0; i < count; i++) {
            listed = listed || found[i] == one->sku_hash;
        }
        if (listed != eligible) {
            test_fail(__FILE__, __LINE__, "%s is listed: %d, by %.*s", text, listed,
                      (int)query->filter.size, (const char *)query->filter.data);
        }
        expected += eligible;
    }
    EXPECT_EQ(count, expected);
    return count;
}

static void open_with_locations(struct world *world)
{
    const struct slice web = S("web");
    struct inventory_command command = world_location_command(places[2]);
    world_open(world);
    world->feature_level = FEATURE_LEVEL_2;
    command.location_upsert.location.channels = &web;
    command.location_upsert.location.channel_count = 1;
    EXPECT_OK(world_apply(world, command)->status);
}

TEST(eligibility, agrees_with_a_look_at_every_sku_after_any_changes_and_a_reload)
{
    static const char *const channels[] = {"", "", "web", "till"};
    const struct slice locations[] = {S(places[2]), S(places[0])};
    struct world world;
    struct rng rng;
    uint32_t eligible = 0;
    rng_init(&rng, 21);
    open_with_locations(&world);
    world_location(&world, places[0]);
    world_location(&world, places[1]);
    for (unsigned round = 0; round < 1500; round++) {
        char filter[FILTER_BYTES];
        random_change(&world, &rng);
        if (round % 400 == 399) {
            world_reload(&world);
        }
        random_filter(&rng, filter);
        const struct eligibility_query query = {
            .filter = S(round % 5 == 0 ? "" : filter),
            .in_stock = rng_below(&rng, 2) == 0,
            .location_ids = locations,
            .location_count = (uint32_t)rng_below(&rng, 3),
            .demand = {.channel = S(PICK(&rng, channels)),
                       .quantity = (int64_t)rng_below(&rng, 3),
                       .allow_backorder = rng_below(&rng, 2) == 0},
            .limit = 1 + (uint32_t)rng_below(&rng, 20)};
        eligible += expect_as_one_by_one(&world, &query);
    }
    EXPECT(eligible > 5000);
    world_close(&world);
}

TEST(eligibility, price_filters_agree_with_the_rows_under_any_price_scope)
{
    static const char *const filters[] = {"price = 42",
                                          "price < 41.5",
                                          "price >= 42",
                                          "price != 7",
                                          "NOT price < 42",
                                          "price:*",
                                          "NOT price:*",
                                          "price.currency = USD",
                                          "price.currency != USD",
                                          "NOT price.currency = EUR",
                                          "price.currency:*",
                                          "price > 0 AND NOT price > 50"};
    struct world world;
    struct arena arena;
    struct rng rng;
    uint32_t eligible = 0;
    rng_init(&rng, 39);
    arena_init(&arena, NULL, 0, 0);
    world_open(&world);
    world.feature_level = FEATURE_LEVEL_3;
    for (unsigned round = 0; round < 600; round++) {
        char id[ID_BYTES];
        random_sku(&world, &rng, sku_id((unsigned)rng_below(&rng, SKUS), id));
        if (round % 200 == 199) {
            world_reload(&world);
        }
        const struct eligibility_query query = {
            .filter = S(PICK(&rng, filters)),
            .price_scope = round % 5 > 0 ? random_scope(&world, &rng, &arena) : S(""),
            .limit = 20};
        eligible += expect_as_one_by_one(&world, &query);
    }
    EXPECT(eligible > 3000);
    arena_close(&arena);
    world_close(&world);
}

/* Reads all slices of the query's groups. Bit n of out[c]: SKU n meets condition c. */
static void read_groups(struct world *world, struct eligibility_query query,
                        uint64_t *out)
{
    while (query.condition_count > 0) {
        struct eligibility_slice slice;
        EXPECT_OK(inventory_eligible(world->inventory, &query, &world->arena, &slice));
        for (uint32_t g = 0, at = 0; g < slice.group_count; g++) {
            for (uint32_t end = at + slice.groups[g].count; at < end; at++) {
                char id[ID_BYTES];
                unsigned n = 0;
                while (hash64(S(sku_id(n, id)), world->options.hash_seed) !=
                       slice.hashes[at]) {
                    n++;
                }
                EXPECT((out[slice.groups[g].condition] >> n & 1) == 0);
                out[slice.groups[g].condition] |= UINT64_C(1) << n;
            }
        }
        query.conditions += slice.conditions_read;
        query.condition_count -= slice.conditions_read;
        query.from = slice.next;
        out += slice.conditions_read;
    }
}

static uint64_t meet_one_by_one(struct world *world,
                                const struct eligibility_query *query, struct slice text)
{
    const struct filter *condition = NULL;
    uint64_t set = 0;
    EXPECT_OK(item_facts_parse(text, 0, &world->arena, &condition));
    for (unsigned n = 0; n < SKUS; n++) {
        char name[ID_BYTES];
        struct slice id = S(sku_id(n, name));
        const struct inventory_availability *one =
            world_read(world,
                       (struct inventory_query){.kind = INVENTORY_QUERY_AVAILABILITY,
                                                .sku_ids = &id,
                                                .sku_count = 1,
                                                .demand = query->demand})
                ->availabilities;
        const struct filter_fact facts[ITEM_FACTS] = {
            one->sku != NULL && one->sku->tracking == SKU_TRACKING_UNTRACKED
                ? (struct filter_fact){0}
                : filter_fact_number(one->available, 0)};
        set |=
            (uint64_t)(one->sellable && filter_match_facts(condition, one->sku, facts) &&
                       (query->among_count == 0 || n % 2 == 0))
            << n;
    }
    return set;
}

TEST(eligibility, groups_agree_with_a_look_at_every_sku_whatever_its_stock)
{
    static const char *const signs[] = {">", ">", ">=", "=", "<"};
    static const int stocks[] = {0, 16, 17, 33, 64, 65, 500, 512, 65536, 70000};
    uint64_t even[SKUS / 2];
    struct world world;
    struct rng rng;
    int met = 0;
    char id[ID_BYTES];
    rng_init(&rng, 22);
    open_with_locations(&world);
    world_location(&world, places[0]);
    world_location(&world, places[1]);
    for (unsigned n = 0; n < SKUS; n += 2) {
        even[n / 2] = hash64(S(sku_id(n, id)), world.options.hash_seed);
    }
    for (unsigned round = 0; round < 600; round++) {
        char filter[FILTER_BYTES], stock[64], both[FILTER_BYTES + 80];
        uint64_t found[3] = {0};
        random_change(&world, &rng);
        (void)world_apply(&world,
                          world_set_command(sku_id(round * 7 % SKUS, id),
                                            PICK(&rng, places), PICK(&rng, stocks)));
        if (round % 200 == 199) {
            world_reload(&world);
        }
        random_filter(&rng, filter);
        (void)snprintf(stock, sizeof stock, "stock.available %s %d", PICK(&rng, signs),
                       PICK(&rng, stocks));
        (void)snprintf(both, sizeof both, "%s OR NOT %s", filter, stock);
        const struct slice conditions[] = {S(filter), S(stock), S(both)};
        const struct eligibility_query query = {
            .in_stock = true,
            .demand = {.channel = S(round % 3 == 0 ? "web" : ""),
                       .allow_backorder = round % 2 == 0},
            .limit = 1 + (uint32_t)rng_below(&rng, 40),
            .conditions = conditions,
            .condition_count = 3,
            .group_limit = SKUS,
            .groups_max = 1 + round % 4,
            .among = even,
            .among_count = round % 5 == 0 ? SKUS / 2 : 0};
        read_groups(&world, query, found);
        for (unsigned c = 0; c < 3; c++) {
            EXPECT_EQ(found[c], meet_one_by_one(&world, &query, conditions[c]));
        }
        met += __builtin_popcountll(found[1]);
    }
    EXPECT(met > 2000);
    world_close(&world);
}

static void put_branded(struct world *world, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char id[ID_BYTES];
        struct inventory_command command = world_sku_command(sku_id(i, id));
        command.sku_upsert.sku.brand = S(i < 3 ? "rare" : "common");
        EXPECT_OK(world_apply(world, command)->status);
    }
}

TEST(eligibility, an_equality_reads_its_matches_alone_and_closed_groups_are_omitted)
{
    struct world world;
    struct eligibility_slice slice;
    struct eligibility_query query = {.filter = S("brand = zz"), .limit = 100};
    world_open(&world);
    put_branded(&world, SKUS);
    const uint64_t common = sku_term_text(
        sku_term_present(world.options.hash_seed, SKU_TERM_BRAND, S("")), S("common"));
    size_t used = world.arena.used_bytes;
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(slice.candidates == 0 && !slice.more && world.arena.used_bytes == used);

    query = (struct eligibility_query){.limit = 100, .candidates_max = 10};
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(slice.candidates == SKUS && slice.count == 0 && slice.more);

    query.without = &common;
    query.without_count = 1;
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(slice.candidates == 3 && slice.count == 3 && !slice.more);
    world_close(&world);
}

TEST(eligibility, a_costly_filter_is_scanned_in_slices_without_keeping_what_fails)
{
    static uint64_t found[SCANNED_SKUS];
    char filter[FILTER_BYTES_MAX] = "sku_id:S1499";
    struct world world;
    uint32_t slices = 0;
    world_open(&world);
    put_branded(&world, SCANNED_SKUS);
    for (unsigned i = 0; i < 130; i++) {
        size_t size = strlen(filter);
        (void)snprintf(filter + size, sizeof filter - size, " OR name:z%u", i);
    }
    EXPECT_EQ(read_all(&world,
                       (struct eligibility_query){.filter = S(filter), .limit = 10},
                       found, &slices),
              1);
    EXPECT(slices >= 4);

    /* The SKU list, which serves feature level 1, is bounded in the same way. */
    size_t used = world.arena.used_bytes;
    const struct inventory_answer *page = world_read(
        &world,
        (struct inventory_query){.kind = INVENTORY_QUERY_SKU_LIST,
                                 .filter = S(filter + strlen("sku_id:S1499 OR "))});
    EXPECT(page->looked > 0 && page->looked < SCANNED_SKUS / 3);
    EXPECT(page->next_page_token.size > 0 && world.arena.used_bytes - used < 256);
    world_close(&world);
}

TEST(eligibility, overstock_is_found_without_a_scan_and_a_full_group_ends)
{
    const struct slice conditions[] = {S("stock.available > 500"), S("brand = common")};
    const struct eligibility_query query = {.limit = 100,
                                            .conditions = conditions,
                                            .condition_count = 2,
                                            .group_limit = 7,
                                            .groups_max = 2};
    struct eligibility_slice slice;
    struct world world;
    world_open(&world);
    world_location(&world, places[0]);
    put_branded(&world, 3 * SCANNED_SKUS); /* more than one slice reads */
    EXPECT_OK(world_apply(&world, world_set_command("S77", places[0], 501))->status);
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(slice.conditions_read == 2 && !slice.more && slice.group_count == 2);
    EXPECT(slice.groups[0].count == 1 && slice.groups[1].count == 7);
    world_close(&world);
}

TEST(eligibility, a_greater_price_never_has_a_lower_band)
{
    static const struct {
        int64_t units;
        int32_t nanos;
        uint32_t band;
    } prices[] = {{INT64_MIN, 0, 0}, {0, -1, 0},
                  {0, 62499999, 0},  {0, 62500000, 1},
                  {0, 999999999, 7}, {1, 0, 8},
                  {1, 500000000, 9}, {2, 0, 10},
                  {1000000, 0, 47},  {UINT32_MAX, 999999999, 63},
                  {INT64_MAX, 0, 63}};
    for (size_t i = 0; i < sizeof prices / sizeof *prices; i++) {
        EXPECT_EQ(sku_price_band(prices[i].units, prices[i].nanos), prices[i].band);
    }
}

TEST(eligibility, names_an_unknown_location_and_a_channel_that_no_location_serves)
{
    const struct slice locations[] = {S(places[2]), S("nowhere")};
    struct world world;
    struct eligibility_slice slice;
    struct eligibility_query query = {.location_ids = locations,
                                      .location_count = 2,
                                      .demand.channel = S("wbe"),
                                      .limit = 1};
    open_with_locations(&world);
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(slice.channel_unserved && slice.location_missing == 2);
    query.demand.channel = S("web");
    query.location_count = 1;
    EXPECT_OK(inventory_eligible(world.inventory, &query, &world.arena, &slice));
    EXPECT(!slice.channel_unserved && slice.location_missing == 0);

    query.filter = S("brand =");
    EXPECT_STATUS(inventory_eligible(world.inventory, &query, &world.arena, &slice),
                  STATUS_BAD_FILTER);
    query.limit = ELIGIBILITY_SLICE_MAX + 1;
    EXPECT_STATUS(inventory_eligible(world.inventory, &query, &world.arena, &slice),
                  STATUS_INVALID);
    world_close(&world);
}
