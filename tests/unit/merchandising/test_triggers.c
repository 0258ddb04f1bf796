/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/triggers.h"

#include "shard/customer/persona.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define HOUR_MS (ACTIVITY_DAY_MS / 24)
#define NOON_MS (20000 * ACTIVITY_DAY_MS + 12 * HOUR_MS)

/* A customer with one purchase day, and one candidate: a red mug by Kiln for 100 EUR. */
struct scene {
    struct trigger candidate;
    struct trigger_subject subject;
    struct inventory_sku skus[2];
    struct trigger_item items[2];
    int64_t now_ms;
};

static void scene_init(struct scene *scene)
{
    *scene = (struct scene){
        .candidate.sku_count = 1,
        .subject = {.candidates = {.triggers = &scene->candidate, .trigger_count = 1},
                    .facts.activity.purchase_days = 1},
        .skus[0] = {.product_id = slice_from_string("mug"),
                    .brand = slice_from_string("Kiln"),
                    .price = {"EUR", 100, 0}},
        .items =
            {{.known = true, .sellable = true, .available = 5, .sku = &scene->skus[0]},
             {.known = true, .sku = &scene->skus[1]}},
        .now_ms = NOON_MS};
}

static struct trigger_stock screen(struct scene *scene, const char *triggers,
                                   const char *rest)
{
    char json[1024];
    struct problem problem;
    struct trigger_stock stock;
    struct arena arena;
    (void)snprintf(
        json, sizeof json,
        "{'segments': [{'name': 'buyer', 'when': 'customer.purchase_days > 0'}, "
        "{'name': 'new', 'when': 'customer.purchase_days = 0'}], "
        "'triggers': {'priceDropPercent': 5%s%s}%s%s}",
        *triggers ? ", " : "", triggers, *rest ? ", " : "", rest);
    const struct merchandising *document = document_from_json(json, &problem);
    if (document == NULL) {
        test_fail(__FILE__, __LINE__, "%s", problem.message);
    }
    arena_init(&arena, NULL, 0, 0);
    EXPECT_OK(triggers_screen(document, &scene->subject, scene->items, scene->now_ms,
                              &arena, &stock));
    arena_close(&arena);
    merchandising_unpin(document);
    return stock;
}

TEST(triggers, obey_exclusion_rules_that_name_no_placement)
{
    static const struct {
        const char *rule;
        bool excluded;
    } cases[] = {
        {"'items': 'brand = Kiln', 'exclude': true", true},
        {"'items': 'brand = Leaf', 'exclude': true", false},
        {"'items': 'brand = Kiln', 'bury': 2", false},
        {"'items': 'stock.available < 6', 'exclude': true", true},
        {"'items': 'brand = Kiln', 'exclude': true, 'segments': ['buyer']", true},
        {"'items': 'brand = Kiln', 'exclude': true, 'segments': ['new']", false},
        {"'items': 'brand = Kiln', 'exclude': true, 'placements': ['trending']", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct scene scene;
        char rules[256];
        scene_init(&scene);
        (void)snprintf(rules, sizeof rules, "'rules': [{'name': 'r', %s}]",
                       cases[i].rule);
        EXPECT_EQ(screen(&scene, "", rules).excluded, cases[i].excluded);
    }
}

TEST(triggers, obey_preferences_and_dismissed_products)
{
    struct scene scene;
    scene_init(&scene);
    for (enum persona_effect effect = PERSONA_ONLY; effect <= PERSONA_NEVER; effect++) {
        const struct persona persona = {
            .preference_count = 1,
            .preferences = {
                {slice_from_string("p"), effect, slice_from_string("brand = Kiln")}}};
        struct buffer row = {0};
        persona_encode(&row, &persona);
        scene.subject.restrictions = buffer_slice(&row);
        EXPECT_EQ(screen(&scene, "", "").excluded, effect == PERSONA_NEVER);
        buffer_close(&row);
    }
    scene_init(&scene);
    scene.subject.dismissed_count = 1;
    EXPECT(!screen(&scene, "", "").excluded);
    scene.skus[1].product_id = slice_from_string("mug");
    EXPECT(screen(&scene, "", "").excluded);
    scene.items[1] = (struct trigger_item){0};
    EXPECT(!screen(&scene, "", "").known);
}

TEST(triggers, only_a_public_offer_lowers_the_price)
{
    static const char promotions[] =
        "'promotions': [{'name': 'sale', 'percent': '20'}, "
        "{'name': 'loyal', 'percent': '30', 'segments': ['buyer']}, "
        "{'name': 'few', 'percent': '40', 'limitTotal': 5}, "
        "{'name': 'app', 'percent': '50', 'when': 'context.channel = app'}]";
    struct scene scene;
    scene_init(&scene);
    EXPECT_EQ(screen(&scene, "", promotions).price.units, 100);
    EXPECT_EQ(screen(&scene, "'priceDropOffers': true", promotions).price.units, 80);
}

TEST(triggers, wait_for_a_segment_and_for_the_end_of_quiet_hours)
{
    struct scene scene;
    scene_init(&scene);
    (void)screen(&scene, "'segments': ['new']", "");
    EXPECT(scene.subject.waits);
    (void)screen(&scene, "'segments': ['new', 'buyer']", "");
    EXPECT(!scene.subject.waits);
    for (int hour = 0; hour < 24; hour++) {
        scene.now_ms = NOON_MS + hour * HOUR_MS;
        (void)screen(&scene, "'quietHours': {'from': '21:00', 'until': '08:00'}", "");
        EXPECT_EQ(scene.subject.waits, hour >= 9 && hour < 20);
    }
}

TEST(triggers, a_larger_holdout_keeps_its_members)
{
    struct scene scene;
    unsigned members = 0;
    scene_init(&scene);
    for (uint64_t customer = 0; customer < 1000; customer++) {
        scene.subject.customer.low = customer;
        (void)screen(&scene, "'holdoutPercent': 10", "");
        if (scene.subject.holdout) {
            members++;
            (void)screen(&scene, "'holdoutPercent': 20", "");
            EXPECT(scene.subject.holdout);
        }
    }
    EXPECT(members > 75 && members < 125);
}

TEST(triggers, each_kind_keeps_the_time_at_which_it_was_switched_on)
{
    struct problem problem;
    const struct merchandising *documents[] = {
        document_from_json("{}", &problem),
        document_from_json("{'triggers': {'lapsingDuration': '9s', 'backInStock': true}}",
                           &problem),
        document_from_json(
            "{'triggers': {'lapsingDuration': '5s', 'priceDropPercent': 5}}", &problem)};
    int64_t since_ms[TRIGGER_KINDS] = {0};
    triggers_switch(documents[0]->spec, documents[1]->spec, 100, since_ms);
    triggers_switch(documents[1]->spec, documents[2]->spec, 200, since_ms);
    EXPECT_EQ(since_ms[TRIGGER_LAPSING], 100);
    EXPECT_EQ(since_ms[TRIGGER_PRICE_DROP], 200);
    EXPECT_EQ(since_ms[TRIGGER_BACK_IN_STOCK], 0);
    for (size_t i = 0; i < 3; i++) {
        merchandising_unpin(documents[i]);
    }
}
