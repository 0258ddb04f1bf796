/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/labels.h"
#include "shard/merchandising/segment.h"
#include "shard/merchandising/triggers.h"
#include "tests/lib/test.h"
#include "tests/unit/merchandising/document_json.h"

#define NOW_MS (20000 * ACTIVITY_DAY_MS)

/* Bought tea for 10.25 EUR 50 and 30 days ago, and has a cart. */
static struct facts regular(struct arena *arena)
{
    static struct customer_attribute club;
    struct activity_event events[] = {{.at_ms = NOW_MS - 50 * ACTIVITY_DAY_MS},
                                      {.at_ms = NOW_MS - 30 * ACTIVITY_DAY_MS},
                                      {.at_ms = NOW_MS}};
    for (size_t i = 0; i < 3; i++) {
        events[i].kind = i < 2 ? CUSTOMER_EVENT_PURCHASE : CUSTOMER_EVENT_CART_ADD;
        events[i].sku_id = slice_from_string("TEA");
        events[i].quantity = 1;
        events[i].price = (struct customer_money){"EUR", 10, 250000000};
    }
    club = (struct customer_attribute){slice_from_string("club"), CUSTOMER_ATTRIBUTE_TEXT,
                                       slice_from_string("gold"), 0};
    struct facts facts = {.profile = {.customer_id = slice_from_string("ann"),
                                      .attributes = &club,
                                      .attribute_count = 1}};
    facts_summarize(events, 3,
                    &(struct facts_query){.now_ms = NOW_MS, .wants = UINT32_MAX}, arena,
                    &facts);
    return facts;
}

static const struct merchandising *one_segment(const char *when, struct problem *problem)
{
    char json[512];
    (void)snprintf(json, sizeof json, "{'segments': [{'name': 's', 'when': '%s'}]}",
                   when);
    return document_from_json(json, problem);
}

TEST(segment, conditions_read_attributes_and_insights)
{
    static const struct {
        const char *when;
        bool regular, newcomer;
        uint32_t wants;
    } cases[] = {
        {"customer.id = ann", true, false, FACTS_PROFILE},
        {"NOT customer.attributes.club = gold", false, true, FACTS_PROFILE},
        {"customer.marketing_consent = false", true, true, FACTS_PROFILE},
        {"customer.funnel_stage = CART", true, false, FACTS_ACTIVITY},
        {"customer.funnel_stage = INACTIVE", false, true, FACTS_ACTIVITY},
        {"customer.purchase_days = 0", false, true, FACTS_ACTIVITY},
        {"customer.recency_days = 30 AND customer.tenure_days = 50", true, false,
         FACTS_ACTIVITY},
        {"customer.overdue_days = 10", true, false, FACTS_ACTIVITY},
        {"customer.churn_risk > 0.1 AND customer.churn_risk < 0.6", true, false,
         FACTS_ACTIVITY},
        {"customer.spend.EUR = 20.50", true, false, FACTS_ACTIVITY},
        {"customer.spend.EUR < 20.50", false, true, FACTS_ACTIVITY},
        {"customer.spend.USD:*", false, false, FACTS_ACTIVITY},
        {"customer.lifetime_value.EUR > 50 AND customer.expected_spend.EUR < 20", true,
         false, FACTS_ACTIVITY | FACTS_EXPECTED},
        {"customer.expected_purchase_days > 1", true, false,
         FACTS_ACTIVITY | FACTS_EXPECTED},
        {"customer.purchased = TEA", true, false, FACTS_ACTIVITY | FACTS_SKUS},
        {"customer.cart = TEA", true, false, FACTS_ACTIVITY | FACTS_CART},
        {"customer.viewed:*", false, false, FACTS_ACTIVITY | FACTS_VIEWED},
        {"NOT customer.wishlist = TEA", true, true, FACTS_ACTIVITY | FACTS_WISHLIST},
    };
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    const struct facts known = regular(&arena);
    const struct facts newcomer = {.activity.stage = ACTIVITY_INACTIVE};
    const struct facts withdrawn = {.withdrawn = true};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        struct visit visit = {0};
        const struct merchandising *document = one_segment(cases[i].when, &problem);
        EXPECT(document != NULL);
        EXPECT_EQ(segments_wants(document), cases[i].wants);
        EXPECT_OK(segments_visit(document, &newcomer, &arena, &visit));
        bool second = segment_set_has(&visit.segments, 0);
        EXPECT_OK(segments_visit(document, &known, &arena, &visit));
        if (segment_set_has(&visit.segments, 0) != cases[i].regular ||
            second != cases[i].newcomer) {
            test_fail(__FILE__, __LINE__, "%s", cases[i].when);
        }
        EXPECT_OK(segments_visit(document, &withdrawn, &arena, &visit));
        EXPECT(!visit.shopper_known && !segment_set_has(&visit.segments, 0));
        EXPECT(!visit.facts[FACT_CUSTOMER_FUNNEL_STAGE].present);
        merchandising_unpin(document);
    }
    arena_close(&arena);
}

/* Today is 2024-10-04. */
TEST(segment, conditions_read_dates)
{
    static const char *const cases[][2] = {
        {"1990-10-04", "customer.days_until.born = 0 AND customer.years_since.born = 34"},
        {"1990-10-05", "customer.days_until.born = 1 AND customer.years_since.born = 33"},
        {"2024-10-03T08:00:00Z",
         "customer.days_until.born = 364 AND customer.days_since.born = 1"},
        {"2000-02-29", "customer.days_until.born = 148"},
        {"--01-01", "customer.days_until.born = 89 AND NOT customer.years_since.born:*"},
        {"10-11", "customer.days_until.born = 7"},
        {"2023-02-29", "NOT customer.days_until.born:*"},
        {"1990-13-01", "NOT customer.days_until.born:*"},
        {"soon", "NOT customer.days_since.born:*"},
    };
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct customer_attribute born = {slice_from_string("born"),
                                                CUSTOMER_ATTRIBUTE_TEXT,
                                                slice_from_string(cases[i][0]), 0};
        const struct facts facts = {
            .now_ms = NOW_MS, .profile = {.attributes = &born, .attribute_count = 1}};
        struct problem problem;
        struct visit visit = {0};
        const struct merchandising *document = one_segment(cases[i][1], &problem);
        EXPECT(document != NULL && document->level_3_field != NULL);
        EXPECT_EQ(segments_wants(document), FACTS_PROFILE);
        EXPECT_OK(segments_visit(document, &facts, &arena, &visit));
        if (!segment_set_has(&visit.segments, 0)) {
            test_fail(__FILE__, __LINE__, "%s: %s", cases[i][0], cases[i][1]);
        }
        merchandising_unpin(document);
    }
    arena_close(&arena);
}

TEST(segment, favourites_add_up_the_purchases_of_their_skus)
{
    static const char *const skus[][3] = {{"MUG", "Kiln", "Mugs"},
                                          {"TEA", "Leaf", "Tea"},
                                          {"CHAI", "Leaf", "Chai"},
                                          {"GONE", "", ""}};
    static const uint32_t purchases[] = {3, 2, 2, 9};
    struct labels *labels = labels_new(UINT64_MAX);
    struct favourite bought[4];
    struct favourites found;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t i = 0; i < 4; i++) {
        const struct slice path[] = {slice_from_string("Home"),
                                     slice_from_string(skus[i][2])};
        bought[i] = (struct favourite){slice_from_string(skus[i][0]), purchases[i]};
        labels_add(labels, &(struct inventory_sku){.sku_id = bought[i].name,
                                                   .brand = slice_from_string(skus[i][1]),
                                                   .categories = path,
                                                   .category_count = i < 3 ? 2 : 0});
    }
    EXPECT_OK(labels_favourites(
        labels, &(struct facts){.skus = bought + 3, .sku_count = 1}, &arena, &found));
    EXPECT(found.brand.size == 0 && found.category_count == 0);
    EXPECT_OK(labels_favourites(labels, &(struct facts){.skus = bought, .sku_count = 4},
                                &arena, &found));
    labels_free(labels);
    EXPECT(slice_equal(found.brand, slice_from_string("Leaf")));
    EXPECT(found.category_count == 2 &&
           slice_equal(found.category[1], slice_from_string("Mugs")));
    arena_close(&arena);
}

TEST(segment, a_bad_condition_says_what_was_expected)
{
    static const char *const cases[][2] = {
        {"", "expected a condition"},
        {"brand = Acme", "column 1: expected one of customer.id"},
        {"customer.recency > 3", "expected one of customer.recency_days"},
        {"customer.funnel_stage = cart", "column 25: expected INACTIVE, BROWSING, CART"},
        {"customer.spend.eur > 3", "a currency such as EUR"},
        {"customer.spend.EUR > much", "a number"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct problem problem;
        EXPECT(one_segment(cases[i][0], &problem) == NULL);
        EXPECT(strcmp(problem.field, "spec.segments[0].when") == 0);
        if (strstr(problem.message, cases[i][1]) == NULL) {
            test_fail(__FILE__, __LINE__, "%s", problem.message);
        }
    }
}

TEST(segment, triggers_have_defaults_and_ranges)
{
    static const char *const bad[][2] = {
        {"{'triggers': {'abandonedCartDuration': '0s'}}", "abandoned_cart_duration"},
        {"{'triggers': {'lapsingDuration': '-1s'}}", "lapsing_duration"},
        {"{'triggers': {'priceDropPercent': 101}}", "price_drop_percent"},
        {"{'triggers': {'replenishmentPurchases': 1}}", "replenishment_purchases"},
        {"{'triggers': {'replenishmentLeadDuration': '1s'}}",
         "replenishment_lead_duration"},
        {"{'triggers': {'cap': {'count': 65}}}", "cap.count"},
        {"{'triggers': {'cap': {'window': '2592001s'}}}", "cap.window"},
        {"{'triggers': {'scanDuration': '0.05s'}}", "scan_duration"},
        {"{'triggers': {'priceDropOffers': true}}", "price_drop_offers"},
        {"{'triggers': {'holdoutPercent': 101}}", "holdout_percent"},
        {"{'triggers': {'welcomeDuration': '0s'}}", "welcome_duration"},
        {"{'triggers': {'segments': ['vip']}}", "segments[0]"},
        {"{'triggers': {'quietHours': {}}}", "quiet_hours"},
        {"{'triggers': {'quietHours': {'from': '9pm'}}}", "quiet_hours.from"},
    };
    struct problem problem;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(document_from_json(bad[i][0], &problem) == NULL);
        EXPECT(strcmp(problem.field + strlen("spec.triggers."), bad[i][1]) == 0);
    }
    const struct merchandising *document =
        document_from_json("{'triggers': {'abandonedCartDuration': '1.5s'}}", &problem);
    EXPECT(document->triggers->rules.cart_ms == 1500 &&
           document->triggers->rules.cap.count == 3 && document->level_3_field == NULL);
    EXPECT_EQ(segments_wants(document), 0);
    merchandising_unpin(document);
}

TEST(segment, labels_stay_within_their_bytes)
{
    const uint64_t bytes_max = 100000;
    struct labels *labels = labels_new(bytes_max);
    uint64_t number = 0;
    const struct inventory_sku sku = {.sku_id = slice_of(&number, sizeof number),
                                      .brand = slice_from_string("Leaf")};
    while (number < bytes_max && labels_add(labels, &sku)) {
        number++;
    }
    EXPECT(number > bytes_max / 64 && number < bytes_max / 32);
    EXPECT(labels_bytes(labels) < bytes_max + 64);
    labels_free(labels);
}
