/* SPDX-License-Identifier: Apache-2.0 */
/* What the scan makes of events that join a person's history late, or cease to stand. */
#include "shard/query/customer_types.h"
#include "shard/replica/work.h"
#include "shard/trigger/review.h"
#include "tests/unit/customer/net.h"

#define DAY_MS  ACTIVITY_DAY_MS
#define HOUR_MS (DAY_MS / 24)

struct net net;

static void grant(struct hash128 customer)
{
    const struct customer_command command = {
        .kind = CUSTOMER_UPSERT,
        .upsert = {.customer = customer,
                   .marketing_written = true,
                   .profile = {.customer_id = slice_from_string("ann"),
                               .marketing_granted = true}}};
    EXPECT_OK(request(customer, command, 0).status);
}

/* The kinds of the candidates on the customer's shard, a digit each, under rules of release 0.2. */
static const char *candidates(struct hash128 customer, int64_t later_ms)
{
    static char kinds[CANDIDATES_MAX + 1];
    struct world *world = world_of(customer);
    const struct trigger_scan_request asked = {.now_ms = world->log_ms + later_ms,
                                               .rules = {.cart_ms = HOUR_MS,
                                                         .replenishment_purchases = 2,
                                                         .lapsing_ms = 90 * DAY_MS}};
    struct query_context context = {.result = {.arena = &world->arena},
                                    .customers = world->shard};
    struct trigger_scan_page page;
    struct replica_query query;
    uint32_t count = 0;
    EXPECT_OK(QUERY_PACK(TRIGGER_SCAN, &world->arena, &query, &asked));
    EXPECT_OK(query_serve(&context, &query.message));
    EXPECT_OK(QUERY_UNPACK(TRIGGER_SCAN, context.result.response, &world->arena, &page));
    for (; page.count > 0 && count < page.subjects->candidates.trigger_count; count++) {
        kinds[count] = (char)('0' + page.subjects->candidates.triggers[count].kind);
    }
    kinds[count] = '\0';
    return kinds;
}

static void record_old_history(struct hash128 actor, const char *profile_id)
{
    EXPECT_OK(record(actor, profile_id, CUSTOMER_EVENT_PURCHASE, 1, 200 * DAY_MS));
    EXPECT_OK(record(actor, profile_id, CUSTOMER_EVENT_PURCHASE, 1, 120 * DAY_MS));
    EXPECT_OK(record(actor, profile_id, CUSTOMER_EVENT_CART_ADD, 2, 21 * DAY_MS));
}

TEST(trigger_history, an_upgrade_calls_for_nothing_old)
{
    const struct hash128 ann = actor_of(0), phone = visitor_of(1);
    for (int whose = 0; whose < 3; whose++) {
        net_open(FEATURE_LEVEL_2);
        grant(ann);
        record_old_history(whose == 1 ? phone : ann, whose == 2 ? "mia" : "");
        EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
        net_settle();
        net.level = FEATURE_LEVEL_3;
        for (unsigned i = 0; i < 2; i++) {
            world_reload(&net.worlds[i]);
            net_lead(&net.worlds[i]);
        }
        net_settle();
        EXPECT(!persona_link_unsettled(world_of(ann)->shard, ann, phone));
        EXPECT_STRING(candidates(ann, 0), whose == 0 ? "145" : "");
        net_close();
    }
}

TEST(trigger_history, a_login_brings_a_recent_cart_and_a_future_lapse)
{
    const struct hash128 ann = actor_of(0), phone = visitor_of(1);
    net_open(FEATURE_LEVEL_3);
    grant(ann);
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_PURCHASE, 1, 50 * DAY_MS));
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_CART_ADD, 2, 20 * HOUR_MS));
    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    net_settle();
    EXPECT_STRING(candidates(ann, 0), "1");
    EXPECT_STRING(candidates(ann, 5 * DAY_MS), "1"); /* as when the cap holds it back */
    EXPECT_STRING(candidates(ann, 41 * DAY_MS), "5");
    net_close();
}

TEST(trigger_history, a_trigger_keeps_the_skus_whose_cause_holds)
{
    /* Events are a day apart, with a letter for the kind and a digit for the SKU. The cause is the
     * second. A `-` marks a withdrawn trigger, and `=` one that stays as it is. */
    static const struct {
        enum trigger_kind kind;
        const char *skus, *history, *wanted;
    } cases[] = {
        {TRIGGER_ABANDONED_CART, "21", "a1 a2 v3", "="},
        {TRIGGER_ABANDONED_CART, "21", "a1 a2 r2", "1"},
        {TRIGGER_ABANDONED_CART, "21", "v1", "-1"},
        {TRIGGER_PRICE_DROP, "1", "v1 w1 p2", "="},
        {TRIGGER_PRICE_DROP, "1", "v1 w1 d1", "-1"},
        {TRIGGER_BACK_IN_STOCK, "1", "v1 w1 p1", "-1"},
        {TRIGGER_REPLENISHMENT, "1", "p1 p1 p2", "="},
        {TRIGGER_REPLENISHMENT, "1", "p1 p1 p1", "-1"},
        {TRIGGER_LAPSING, "12", "p1 p2 v3", "="},
        {TRIGGER_LAPSING, "12", "p1 p2 x1", "2"},
        {TRIGGER_LAPSING, "12", "p1 p2 p3", "-12"},
        {TRIGGER_POST_PURCHASE, "1", "p1 p1 p1", "="},
        {TRIGGER_POST_PURCHASE, "1", "p1 p1 x1 p1", "-1"},
        {TRIGGER_WELCOME, "", "v1", "="},
    };
    static const char kinds[] = " v?arwp???cd?x"; /* by enum customer_event_kind */
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    for (size_t c = 0; c < sizeof cases / sizeof cases[0]; c++) {
        struct activity_event events[4];
        struct slice ids[2];
        struct trigger trigger = {
            .kind = cases[c].kind, .cause_ms = DAY_MS, .sku_ids = ids};
        const struct candidate_history history = {
            .events = events, .count = (strlen(cases[c].history) + 1) / 3};
        for (; cases[c].skus[trigger.sku_count] != '\0'; trigger.sku_count++) {
            ids[trigger.sku_count] = slice_of(cases[c].skus + trigger.sku_count, 1);
        }
        for (size_t i = 0; i < history.count; i++) {
            const char *step = cases[c].history + 3 * i;
            events[i] = (struct activity_event){
                .at_ms = (int64_t)i * DAY_MS,
                .kind = (enum customer_event_kind)(strchr(kinds, step[0]) - kinds),
                .sku_id = slice_of(step + 1, 1),
                .sku_hash = (uint64_t)step[1],
                .quantity = 1};
        }
        activity_settle(events, history.count);
        const struct trigger_state revised = review_triggers(
            &history,
            &(const struct trigger_state){.triggers = &trigger, .trigger_count = 1},
            slice_of(NULL, 0), 5 * DAY_MS, &arena);
        char got[4] = "=", *end = got;
        if (revised.trigger_count > 0) {
            end += sprintf(end, "%s", revised.triggers->withdrawn ? "-" : "");
            for (uint32_t i = 0; i < revised.triggers->sku_count; i++) {
                *end++ = (char)revised.triggers->sku_ids[i].data[0];
            }
            EXPECT_EQ(
                review_triggers(&history, &revised, slice_of(NULL, 0), 5 * DAY_MS, &arena)
                    .trigger_count,
                0);
        }
        EXPECT_STRING(got, cases[c].wanted);
    }
    arena_close(&arena);
}
