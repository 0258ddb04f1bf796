/* SPDX-License-Identifier: Apache-2.0 */
/* One history per person: copies of linked visitors, consent, and what page views cannot displace. */
#include <stdlib.h>

#include "shard/base/rng.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/impressions.h"
#include "shard/customer/peek.h"
#include "shard/customer/person.h"
#include "shard/customer/persona_context.h"
#include "shard/customer/persona_private.h"
#include "shard/customer/recall.h"
#include "shard/customer/row.h"
#include "shard/storage/key.h"
#include "tests/unit/customer/golden.h"
#include "tests/unit/customer/net.h"

enum {
    CUSTOMERS = 3,
    VISITORS = 5,
    MINUTE_MS = 60 * 1000,
};

static uint64_t item_hash(unsigned item)
{
    char sku[32];
    snprintf(sku, sizeof sku, "s%u", item);
    return hash64(slice_from_string(sku), 0);
}

static struct customer_context context_of(struct hash128 actor)
{
    struct world *world = world_of(actor);
    const struct customer_context_query query = {
        .customer = actor, .now_ms = WORLD_START_MS, .clicks_max = 50};
    struct customer_context context;
    customer_read_context(world->shard, &query, &world->arena, &context);
    EXPECT_OK(
        persona_context_attach(world->shard, &query, false, &world->arena, &context));
    return context;
}

static struct customer_actions actions_of(struct hash128 actor)
{
    struct customer_actions actions;
    EXPECT_OK(customer_actions(world_of(actor)->shard, actor, &world_of(actor)->arena,
                               &actions));
    return actions;
}

static bool has_bought(struct hash128 actor, unsigned item)
{
    const struct customer_actions actions = actions_of(actor);
    bool found = false;
    for (uint32_t i = 0; i < actions.action_count; i++) {
        found |= actions.actions[i].sku_hash == item_hash(item) &&
                 actions.actions[i].kind == CUSTOMER_EVENT_PURCHASE;
    }
    return found;
}

static bool hides(struct hash128 actor, unsigned item)
{
    const struct customer_context context = context_of(actor);
    bool found = false;
    for (uint32_t i = 0; i < context.dismissed_count; i++) {
        found |= context.dismissed[i] == item_hash(item);
    }
    return found;
}

struct walked {
    uint64_t count;
    uint64_t sum; /* of the event ids' hashes */
};

static bool walked_add(void *context, const struct customer_event *event,
                       int64_t recorded_ms)
{
    struct walked *walked = context;
    (void)recorded_ms;
    walked->count++;
    walked->sum += hash64(event->event_id, 0);
    return true;
}

static void walk(struct hash128 actor, bool person, struct walked *walked)
{
    struct world *world = world_of(actor);
    struct history_copy copy;
    EXPECT_OK(person ? history_copy_open_person(world->shard, actor, &world->arena, &copy)
                     : history_copy_open(world->shard, actor, 0, &world->arena, &copy));
    EXPECT_OK(history_copy_walk(&copy, walked_add, walked));
}

static uint64_t person_events(struct hash128 actor)
{
    struct walked walked = {0};
    walk(actor, true, &walked);
    return walked.count;
}

static void reload_all(void)
{
    for (unsigned i = 0; i < 2; i++) {
        world_reload(&net.worlds[i]);
        net_lead(&net.worlds[i]);
    }
}

static void visitor_consent(struct hash128 visitor, uint8_t purposes, uint8_t withdrawn)
{
    EXPECT_OK(change((struct persona_command){.op = PERSONA_CONSENT,
                                              .actor = visitor,
                                              .purposes = purposes,
                                              .withdrawn = withdrawn}));
}

static uint8_t withdrawn_of(struct hash128 actor)
{
    return persona_withdrawn(world_of(actor)->shard, actor);
}

static void trim(struct world *world, struct customer_trim plan)
{
    EXPECT_OK(world_apply(world,
                          &(struct customer_command){.kind = CUSTOMER_TRIM, .trim = plan})
                  .status);
}

TEST(person, a_customer_and_their_visitors_equal_one_actor)
{
    struct hash128 actors[] = {actor_of(0), visitor_of(1), visitor_of(2)},
                   twin = actor_of(2);
    struct rng rng;
    rng_init(&rng, 7);
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(link_op(PERSONA_LINK, actors[0], actors[1]));
    for (int64_t ago = 2500; ago > 0; ago--) {
        enum customer_event_kind kind =
            (enum customer_event_kind)(1 + rng_below(&rng, 11));
        unsigned item = (unsigned)rng_below(&rng, 60);
        int64_t ago_ms = ago * MINUTE_MS + ago / 40 * 60 * MINUTE_MS;
        EXPECT_OK(record(actors[rng_below(&rng, 3)], "", kind, item, ago_ms));
        EXPECT_OK(record(twin, "", kind, item, ago_ms));
        if (ago % 700 == 0) {
            world_flush(&net.worlds[ago / 700 % 2]);
            net_settle();
        }
    }
    EXPECT_OK(link_op(PERSONA_LINK, actors[0], actors[2]));
    net_settle();
    for (unsigned pass = 0; pass < 2; pass++, reload_all()) {
        const struct customer_context got = context_of(actors[0]),
                                      wanted = context_of(twin);
        const struct customer_actions actions = actions_of(actors[0]),
                                      wanted_actions = actions_of(twin);
        const struct customer_impression *seen;
        uint32_t counts[2];
        EXPECT(wanted.click_count > 5 && wanted.dismissed_count > 0 &&
               wanted_actions.more);
        EXPECT_SLICE(slice_of(got.clicks, got.click_count * sizeof(uint64_t)),
                     slice_of(wanted.clicks, wanted.click_count * sizeof(uint64_t)));
        EXPECT_EQ(got.dismissed_count, wanted.dismissed_count);
        EXPECT_EQ(actions.action_count, wanted_actions.action_count);
        for (uint32_t i = 0; i < actions.action_count; i++) {
            EXPECT_EQ(actions.actions[i].at_ms, wanted_actions.actions[i].at_ms);
        }
        EXPECT_OK(customer_impressions(net.worlds[0].shard, actors[0], 0,
                                       &net.worlds[0].arena, &seen, &counts[0]));
        EXPECT_OK(customer_impressions(net.worlds[0].shard, twin, 0, &net.worlds[0].arena,
                                       &seen, &counts[1]));
        EXPECT(counts[0] == counts[1] && counts[0] > 100);
        EXPECT_EQ(person_events(actors[0]), 2500);
        EXPECT_EQ(totals().events, 5000); /* copies are not counted */
        EXPECT_EQ(histories_counters(net.worlds[0].histories).customers +
                      histories_counters(net.worlds[1].histories).customers,
                  2);
    }
    net_close();
}

TEST(person, unlinking_and_erasing_a_visitor_take_only_its_events)
{
    struct hash128 ann = actor_of(0), phone = visitor_of(1), laptop = visitor_of(2);
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_PURCHASE, 0, 0));
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_PURCHASE, 1, 0));
    EXPECT_OK(record(laptop, "", CUSTOMER_EVENT_PURCHASE, 2, 0));
    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    EXPECT_OK(link_op(PERSONA_LINK, ann, laptop));
    net_settle();
    EXPECT(has_bought(ann, 1) && has_bought(ann, 2) && !has_bought(phone, 0));
    EXPECT_EQ(totals().sessions, 1);
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, phone));
    net_settle();
    EXPECT(!has_bought(ann, 1) && has_bought(ann, 2) && has_bought(phone, 1));
    EXPECT_EQ(totals().sessions, 2);
    EXPECT_EQ(erase(laptop, 0).erased.events, 1);
    net_settle();
    EXPECT(has_bought(ann, 0) && !has_bought(ann, 2));
    EXPECT_EQ(person_events(ann), 1);
    net_close();
}

TEST(person, links_of_level_2_get_their_copies_and_keep_their_variants)
{
    struct hash128 ann = actor_of(0), phone = visitor_of(1);
    struct persona attached;
    net_open(FEATURE_LEVEL_2);
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_PURCHASE, 1, 0));
    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    net_settle();
    net.level = FEATURE_LEVEL_3;
    reload_all();
    struct customer_context context = context_of(ann);
    EXPECT_OK(persona_context_read(&context, &attached));
    EXPECT_EQ(attached.link_count, 1); /* readers still ask the visitor's shard */
    net_settle();
    EXPECT(has_bought(ann, 1));
    EXPECT_EQ(context_of(ann).persona.size, 0);
    EXPECT_EQ(person_part_of(world_of(ann)->shard, ann).variant_key, ann.high);
    EXPECT_EQ(
        person_part_of(world_of(ann)->shard, persona_copy_actor(ann, phone)).variant_key,
        phone.high);
    EXPECT(!person_part_of(world_of(phone)->shard, phone).counts);
    net_close();
}

TEST(person, only_a_new_account_inherits_and_only_from_its_first_visitor)
{
    struct hash128 ann = actor_of(0), ben = actor_of(1);
    net_open(FEATURE_LEVEL_3);
    consent(ann, 0);
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_VIEW, 1, MINUTE_MS));
    EXPECT_OK(record(ann, "mia", CUSTOMER_EVENT_PURCHASE, 1, 0));
    EXPECT_OK(record(ben, "", CUSTOMER_EVENT_VIEW, 1, 0));
    EXPECT_OK(record(ben, "", CUSTOMER_EVENT_IMPRESSION, 1, INT64_C(61) * MINUTE_MS));
    reload_all();
    EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(1)));
    EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(2)));
    EXPECT_OK(link_op(PERSONA_LINK, ben, visitor_of(3)));
    net_settle();
    EXPECT_EQ(persona_variant_key(persona_of(ann), ann), visitor_of(1).high);
    EXPECT_EQ(persona_variant_key(persona_of(ben), ben), ben.high);
    net_close();
}

TEST(person, inherited_variants_outlast_an_unlink_but_no_erasure_or_refused_link)
{
    struct hash128 ann = actor_of(0), ben = actor_of(1), cem = actor_of(2);
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(1)));
    EXPECT_OK(link_op(PERSONA_LINK, ben, visitor_of(2)));
    net_settle();
    EXPECT_OK(link_op(PERSONA_LINK, cem, visitor_of(2)));
    EXPECT_OK(record(ben, "", CUSTOMER_EVENT_VIEW, 1, 0));
    net_settle();
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, visitor_of(1)));
    EXPECT_OK(erase(visitor_of(2), 0).status);
    net_settle();
    EXPECT_EQ(persona_of(ann)->variant_key, visitor_of(1).high);
    EXPECT_EQ(persona_of(ben)->variant_key, 0);
    EXPECT_EQ(persona_of(cem)->variant_key, 0);
    net_close();
}

static struct customer_command marketing(struct hash128 customer, bool granted)
{
    return (struct customer_command){
        .kind = CUSTOMER_UPSERT,
        .upsert = {.customer = customer,
                   .consent_kept = true,
                   .marketing_written = true,
                   .profile = {.customer_id = slice_from_string("ann"),
                               .marketing_granted = granted}}};
}

static bool gets_marketing(struct hash128 customer)
{
    struct customer_profile profile;
    EXPECT_OK(customer_get(world_of(customer)->shard, customer,
                           &world_of(customer)->arena, &profile));
    return profile.marketing_granted;
}

static void merge_accounts(struct hash128 kept, struct hash128 merged)
{
    EXPECT_OK(change((struct persona_command){.op = PERSONA_LINK,
                                              .actor = kept,
                                              .other = merged,
                                              .name = slice_from_string("old"),
                                              .actor_id = slice_from_string("ann"),
                                              .account = true}));
    net_settle();
}

TEST(person, each_withdrawal_under_a_merged_id_reaches_the_account_once)
{
    struct hash128 ann = actor_of(0), old = actor_of(1);
    net_open(FEATURE_LEVEL_3);
    merge_accounts(ann, old);
    for (unsigned round = 0; round < 2; round++) {
        EXPECT_OK(request(ann, marketing(ann, true), 0).status);
        net_settle();
        EXPECT(request(old, marketing(old, false), 0).unsettled);
        reload_all();
        net.now_us += PERSONA_RESEND_US;
        net_collect();
        const struct persona_command copy = net.flying[0];
        net_settle();
        EXPECT(copy.op == PERSONA_COPY && !gets_marketing(ann) && withdrawn_of(ann) == 0);
        EXPECT(!persona_unsettled(world_of(old)->shard, old));
        EXPECT_OK(request(ann, marketing(ann, true), 0).status);
        net_deliver(&copy);
        EXPECT_OK(record(old, "", CUSTOMER_EVENT_VIEW, 1, 0));
        net_settle();
        EXPECT(gets_marketing(ann));
    }
    net_close();
}

TEST(person, a_merged_id_withdraws_for_an_account_without_a_profile_and_grants_nothing)
{
    struct hash128 ann = actor_of(0), old = actor_of(1);
    net_open(FEATURE_LEVEL_3);
    merge_accounts(ann, old);
    consent(old, PERSONA_NO_EVIDENCE);
    net_settle();
    EXPECT_EQ(withdrawn_of(ann), PERSONA_NO_EVIDENCE);
    consent(old, PERSONA_NO_PERSONALIZATION);
    net_settle();
    EXPECT_EQ(withdrawn_of(ann), PERSONA_NO_CONSENT);
    EXPECT_STATUS(
        change((struct persona_command){.op = PERSONA_PREFERENCE_SET,
                                        .actor = old,
                                        .name = slice_from_string("n"),
                                        .effect = PERSONA_NEVER,
                                        .filter = slice_from_string("brand = x")}),
        STATUS_ALREADY_EXISTS);
    net_close();
}

TEST(person, the_proof_of_an_erasure_tells_of_a_refusal_and_of_an_owner)
{
    struct hash128 ann = actor_of(0), old = actor_of(1), phone = visitor_of(1);
    net_open(FEATURE_LEVEL_3);
    merge_accounts(ann, old);
    visitor_consent(phone, PERSONA_NO_EVIDENCE, PERSONA_NO_EVIDENCE);
    for (unsigned pass = 0; pass < 2; pass++, reload_all()) {
        EXPECT(erase(phone, 9001).erased.persona && !erase(phone, 9001).erased.linked);
        EXPECT(erase(old, 9002).erased.linked);
    }
    EXPECT(!erase(phone, 0).erased.persona);
    net_close();
}

static struct customer_outcome import(struct hash128 actor, uint64_t number,
                                      struct customer_command command)
{
    command.identity = (struct customer_identity){.kind = CUSTOMER_IDENTITY_IMPORT,
                                                  .import_id = {1, number},
                                                  .line = 1,
                                                  .imports_max = 100,
                                                  .imports_refused_max = 100};
    return world_apply(world_of(actor), &command);
}

TEST(person, an_import_skips_the_erased_for_a_week_and_counts_consent_that_it_grants)
{
    struct hash128 ann = actor_of(0), phone = visitor_of(1);
    const struct customer_command link = {.kind = CUSTOMER_PERSONA_ADD,
                                          .persona = {.op = PERSONA_LINK,
                                                      .actor = ann,
                                                      .other = phone,
                                                      .name =
                                                          slice_from_string("cookie")}},
                                  grant = {.kind = CUSTOMER_PERSONA,
                                           .persona = {.op = PERSONA_CONSENT,
                                                       .actor = phone,
                                                       .purposes = PERSONA_NO_CONSENT}};
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(erase(ann, 0).status);
    EXPECT(import(ann, 1, marketing(ann, true)).of_erased &&
           import(ann, 2, link).of_erased);
    EXPECT_EQ(persona_of(ann)->link_count, 0);
    EXPECT(request(ann, marketing(ann, false), 0).created);
    world_of(ann)->log_ms += (int64_t)8 * 24 * 60 * MINUTE_MS;
    EXPECT(import(ann, 3, marketing(ann, true)).granted);
    EXPECT(!import(ann, 4, marketing(ann, true)).granted);
    visitor_consent(phone, PERSONA_NO_EVIDENCE, PERSONA_NO_EVIDENCE);
    EXPECT_OK(import(phone, 5, grant).status);
    EXPECT_EQ(withdrawn_of(phone), PERSONA_NO_EVIDENCE);
    net_close();
}

TEST(person, a_merged_account_counts_under_the_variants_that_it_inherited)
{
    struct hash128 ann = actor_of(0), old = actor_of(1), phone = visitor_of(1);
    const struct slice mia = slice_from_string("mia");
    struct persona_command merge = {.op = PERSONA_LINK,
                                    .actor = ann,
                                    .other = old,
                                    .name = slice_from_string("old"),
                                    .account = true};
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(link_op(PERSONA_LINK, old, phone));
    EXPECT_OK(record(old, "mia", CUSTOMER_EVENT_VIEW, 1, 0));
    EXPECT_OK(change(merge));
    net_settle();
    merge.former = old;
    merge.other = persona_profile_actor(old, mia);
    merge.profile_id = mia;
    EXPECT_OK(change(merge));
    EXPECT_OK(link_op(PERSONA_UNLINK, old, phone)); /* as when a merge has moved it */
    EXPECT_OK(record(old, "", CUSTOMER_EVENT_VIEW, 1, 0));
    net_settle();
    reload_all();
    const struct hash128 copies[] = {
        persona_copy_actor(ann, old),
        persona_copy_actor(persona_profile_actor(ann, mia), merge.other)};
    for (unsigned i = 0; i < 2; i++) {
        EXPECT_EQ(person_part_of(world_of(ann)->shard, copies[i]).variant_key,
                  phone.high);
    }
    EXPECT_EQ(persona_variant_key(persona_of(old), old), phone.high);
    EXPECT_EQ(person_part_of(world_of(ann)->shard, ann).variant_key, ann.high);
    net_close();
}

TEST(person, a_clear_id_is_kept_from_level_3_on_and_only_while_it_is_needed)
{
    struct hash128 ann = actor_of(0), ben = actor_of(2), phone = visitor_of(1);
    const struct persona_command link = {.op = PERSONA_LINK,
                                         .actor = ben,
                                         .other = phone,
                                         .name = slice_from_string("cookie"),
                                         .actor_id = slice_from_string("ben")};
    net_open(FEATURE_LEVEL_2);
    EXPECT_OK(change(link));
    EXPECT_EQ(persona_of(ben)->id.size, 0);
    net.level = FEATURE_LEVEL_3;
    reload_all();
    EXPECT_OK(change(link));
    net_settle();
    EXPECT_SLICE(persona_of(ben)->id, link.actor_id);
    EXPECT_OK(link_op(PERSONA_UNLINK, ben, phone));
    net_settle();
    EXPECT_EQ(persona_of(ben)->id.size + persona_of(phone)->id.size, 0);

    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    net_settle();
    consent(ann, PERSONA_NO_EVIDENCE);
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, phone));
    net_settle();
    reload_all();
    EXPECT_SLICE(persona_of(phone)->id, link.name);
    EXPECT(persona_of(phone)->is_visitor);

    /* Both rows outlast the erasure, until the other shard has answered. */
    EXPECT_OK(change(link));
    net_settle();
    EXPECT_OK(erase(ben, 0).status);
    EXPECT_OK(erase(phone, 0).status);
    EXPECT(persona_of(ben)->link_count == 1 && persona_of(phone)->leaving);
    EXPECT_EQ(persona_of(ben)->id.size + persona_of(phone)->id.size, 0);
    net_close();
}

TEST(person, login_101_is_accepted_and_nothing_is_forgotten)
{
    struct hash128 ann = actor_of(0);
    net_open(FEATURE_LEVEL_3);
    for (unsigned i = 0; i < 130; i++) {
        int64_t ago_ms = (int64_t)(200 - i) * 60 * MINUTE_MS;
        EXPECT_OK(record(visitor_of(i), "", CUSTOMER_EVENT_PURCHASE, i, ago_ms));
        EXPECT_OK(record(visitor_of(i), "", CUSTOMER_EVENT_DISMISS, 500 + i, ago_ms));
        for (unsigned view = 0; view < 10; view++) {
            EXPECT_OK(
                record(visitor_of(i), "", CUSTOMER_EVENT_VIEW, 1000 + view, ago_ms));
        }
        EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(i)));
        net_settle();
    }
    reload_all();
    EXPECT(has_bought(ann, 0) && hides(ann, 500) && has_bought(ann, 129));
    EXPECT_EQ(persona_of(ann)->older_links, 30);
    EXPECT_OK(link_op(PERSONA_LINK, ann, visitor_of(0)));
    EXPECT_OK(record(visitor_of(0), "", CUSTOMER_EVENT_PURCHASE, 300, 0));
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, visitor_of(1)));
    EXPECT_OK(erase(visitor_of(2), 0).status);
    consent(ann, PERSONA_NO_EVIDENCE);
    net_settle();
    EXPECT(has_bought(ann, 300) && !has_bought(ann, 1) && !hides(ann, 502));
    EXPECT_EQ(withdrawn_of(visitor_of(3)), PERSONA_NO_EVIDENCE);
    EXPECT(erase(ann, 9999).unsettled);
    net_settle();
    EXPECT_EQ(erase(ann, 9999).erased.events, 128 * 12 + 1);
    EXPECT_EQ(totals().events, 12); /* of the unlinked one */
    EXPECT_EQ(persona_row(world_of(ann)->shard, ann).size, 0);
    net_close();
}

TEST(person, page_views_displace_no_purchase_return_or_dismissal)
{
    struct hash128 ann = actor_of(0);
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_PURCHASE, 1, 9000));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_PURCHASE, 2, 9000));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_RETURN, 2, 8000));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_DISMISS, 3, 8000));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_DISMISS, 4, 8000));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_VIEW, 4, 7000));
    for (unsigned i = 0; i < 1100; i++) {
        EXPECT_OK(record(ann, "", CUSTOMER_EVENT_VIEW, 100 + i % 7, 0));
    }
    for (unsigned pass = 0; pass < 2; pass++, reload_all()) {
        EXPECT(has_bought(ann, 1) && !has_bought(ann, 2));
        EXPECT(hides(ann, 2) && hides(ann, 3) && !hides(ann, 4));
        EXPECT_EQ(actions_of(ann).action_count, CUSTOMER_EVIDENCE_EVENTS_MAX);
    }
    net_close();
}

TEST(person, consent_stays_withdrawn_after_an_unlink_and_a_visitor_can_refuse)
{
    struct hash128 ann = actor_of(0), ben = actor_of(2), phone = visitor_of(1);
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_PURCHASE, 1, 0));
    EXPECT_OK(link_op(PERSONA_LINK, ann, phone));
    net_settle();
    consent(ann, PERSONA_NO_CONSENT);
    EXPECT_OK(link_op(PERSONA_UNLINK, ann, phone)); /* before the phone has heard of it */
    net_settle();
    EXPECT_EQ(withdrawn_of(phone), PERSONA_NO_CONSENT);
    EXPECT_EQ(totals().sessions, 0);
    EXPECT_OK(link_op(PERSONA_LINK, ben, phone));
    net_settle();
    EXPECT(withdrawn_of(phone) == 0 && has_bought(ben, 1));
    visitor_consent(phone, PERSONA_NO_EVIDENCE, PERSONA_NO_EVIDENCE);
    net_settle();
    EXPECT(has_bought(ben, 1) && totals().sessions == 0);
    visitor_consent(phone, PERSONA_NO_CONSENT, PERSONA_NO_PERSONALIZATION);
    net_settle();
    EXPECT(!has_bought(ben, 1) && person_events(ben) == 0);
    visitor_consent(phone, PERSONA_NO_PERSONALIZATION, 0);
    net_settle();
    EXPECT(has_bought(ben, 1) && totals().sessions == 1);
    net_close();
}

static void set_opt_in(bool opt_in, uint64_t sweep_to)
{
    for (unsigned i = 0; i < 2; i++) {
        trim(&net.worlds[i],
             (struct customer_trim){.limits = {30 * MINUTE_MS, 200,
                                               EVIDENCE_BUCKET_SESSIONS_DEFAULT, opt_in},
                                    .sweep_to = sweep_to});
    }
    net_settle();
}

TEST(person, with_opt_in_only_those_who_agreed_count)
{
    struct hash128 ann = actor_of(0), ben = actor_of(1), guest = visitor_of(1),
                   phone = visitor_of(2);
    net_open(FEATURE_LEVEL_3);
    consent(ann, 0);
    visitor_consent(guest, PERSONA_NO_CONSENT, 0);
    EXPECT_OK(link_op(PERSONA_LINK, ben, phone));
    EXPECT_OK(record(ben, "mia", CUSTOMER_EVENT_VIEW, 1, 0));
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_VIEW, 1, 0));
    for (unsigned i = 1; i <= 20; i++) {
        EXPECT_OK(record(visitor_of(i), "", CUSTOMER_EVENT_VIEW, 1, 0));
    }
    set_opt_in(true, UINT64_C(1) << 63);
    reload_all();
    set_opt_in(true, 0);
    EXPECT_EQ(totals().sessions, 2);
    EXPECT(withdrawn_of(phone) == PERSONA_NO_CONSENT &&
           context_of(visitor_of(99)).personalization_withdrawn);
    struct customer_command unstated = {
        .kind = CUSTOMER_UPSERT,
        .upsert = {.customer = actor_of(3), .consent_kept = true}};
    unstated.upsert.profile.customer_id = slice_from_string("cem");
    EXPECT(request(actor_of(3), unstated, 0).profile.evidence_withdrawn);
    reload_all();
    set_opt_in(false, 0);
    EXPECT(totals().sessions == 22 && withdrawn_of(phone) == 0);
    net_close();
}

TEST(person, an_old_batch_is_dropped_for_a_week_after_an_erasure)
{
    struct hash128 ann = actor_of(0);
    struct world *world = world_of(ann);
    net_open(FEATURE_LEVEL_3);
    struct customer_event dated =
        event_make(&world->arena, 0, CUSTOMER_EVENT_VIEW, 1, WORLD_START_MS - 1);
    struct customer_event undated =
        event_make(&world->arena, 0, CUSTOMER_EVENT_VIEW, 2, WORLD_START_MS);
    dated.customer = undated.customer = ann;
    EXPECT_OK(world_event(world, &undated).status);
    EXPECT_OK(erase(ann, 0).status);
    reload_all();
    undated.occurred_ms = world->log_ms += MINUTE_MS;
    EXPECT(world_event(world, &dated).duplicate &&
           world_event(world, &undated).duplicate);
    dated.profile_id = slice_from_string("mia");
    EXPECT(world_event(world, &dated).duplicate);
    EXPECT_EQ(totals().events, 0);
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_VIEW, 3, -MINUTE_MS));
    EXPECT_EQ(totals().events, 1);
    world->log_ms += (int64_t)7 * 24 * 60 * MINUTE_MS;
    EXPECT(!world_event(world, &dated).duplicate);
    net_close();
}

/* Plans and applies the next step of a rebuild, if the store is ready for one. */
static bool rebuild_step(struct world *world)
{
    const struct customer_allowance plenty = {.rebuild_bytes = 1 << 30,
                                              .step_bytes = 2048};
    struct customer_command command = {.kind = CUSTOMER_RESTORE};
    bool due = customer_rebuild_plan(world->shard, &plenty, INT64_MAX - 1, &world->arena,
                                     &command.restore);
    EXPECT_OK(due ? world_apply(world, &command).status : STATUS_OK);
    return due;
}

static void rebuild_ask(struct world *world)
{
    EXPECT_OK(
        world_apply(world, &(struct customer_command){.kind = CUSTOMER_REBUILD}).status);
}

static uint32_t recalled_actions(struct hash128 person)
{
    struct world *world = world_of(person);
    struct recall *recall = recall_new(world->shard, person, &world->arena);
    struct customer_actions actions;
    EXPECT_OK(recall_read(recall));
    (void)recall_enter(world->shard, recall);
    EXPECT_OK(customer_actions(world->shard, person, &world->arena, &actions));
    recall_leave(world->shard);
    recall_free(recall);
    return actions.action_count;
}

TEST(person, an_evicted_copy_is_recalled_and_restored_unless_it_is_unlinked)
{
    const struct hash128 ann = actor_of(0), phone = visitor_of(1), laptop = visitor_of(3);
    struct world *world = world_of(ann);
    struct customer_command late = {.kind = CUSTOMER_RESTORE};
    struct customer_actions actions;
    net_open(FEATURE_LEVEL_3);
    EXPECT_OK(record(ann, "", CUSTOMER_EVENT_PURCHASE, 1, 0));
    EXPECT_OK(record(phone, "", CUSTOMER_EVENT_VIEW, 2, 0));
    EXPECT_OK(record(laptop, "", CUSTOMER_EVENT_VIEW, 3, 0));
    (void)link_op(PERSONA_LINK, ann, phone);
    (void)link_op(PERSONA_LINK, ann, laptop);
    net_settle();
    trim(world, (struct customer_trim){.evidence_before_ms = ++world->log_ms});
    EXPECT_EQ(evidence_counters(world->evidence).sessions, 0);
    EXPECT_EQ(recalled_actions(ann), 3);
    rebuild_ask(world);
    world_flush(world);
    EXPECT(rebuild_step(world));
    EXPECT(customer_rebuild_plan(
        world->shard,
        &(struct customer_allowance){.rebuild_bytes = 1 << 30, .step_bytes = 2048},
        INT64_MAX - 1, &world->arena, &late.restore));
    (void)link_op(PERSONA_UNLINK, ann, phone);
    EXPECT_STATUS(world_apply(world, &late).status, STATUS_ETAG_MISMATCH);
    EXPECT_EQ(recalled_actions(ann), 2);
    while (rebuild_step(world)) {
    }
    EXPECT_OK(customer_actions(world->shard, ann, &world->arena, &actions));
    EXPECT_EQ(actions.action_count, 2);
    EXPECT_EQ(evidence_counters(world->evidence).sessions, 1);
    net_close();
}

static void random_request(struct rng *rng)
{
    struct hash128 customer = actor_of((unsigned)rng_below(rng, CUSTOMERS));
    struct hash128 visitor = visitor_of((unsigned)rng_below(rng, VISITORS));
    uint64_t choice = rng_below(rng, 40);
    if (choice < 10) {
        (void)link_op(choice < 8 ? PERSONA_LINK : PERSONA_UNLINK, customer, visitor);
    } else if (choice < 12) {
        consent(customer, (uint8_t)rng_below(rng, 4));
    } else if (choice < 14) {
        visitor_consent(visitor, PERSONA_NO_CONSENT,
                        (uint8_t)(rng_below(rng, 2) * rng_below(rng, 4)));
    } else if (choice < 16) {
        EXPECT_OK(erase(choice == 14 ? customer : visitor, 0).status);
    } else if (choice < 17) {
        trim(
            world_of(visitor),
            (struct customer_trim){.evidence_before_ms = world_of(visitor)->log_ms - 40});
    } else {
        for (unsigned i = choice == 17 ? 150 : 1; i > 0; i--) {
            EXPECT_OK(record(choice < 34 ? visitor : customer, choice == 39 ? "mia" : "",
                             CUSTOMER_EVENT_VIEW, i,
                             WORLD_START_MS - world_of(visitor)->log_ms));
        }
    }
}

static void expect_summary_current(struct hash128 customer)
{
    struct customer_shard *shard = world_of(customer)->shard;
    static struct persona cached, fresh;
    const struct customer_peek peek = customer_peek(shard, customer);
    persona_get_uncopied(shard, customer, &cached);
    persona_summary_invalidate(shard, customer);
    persona_get_uncopied(shard, customer, &fresh);
    EXPECT(peek.version == customer_peek(shard, customer).version);
    EXPECT_EQ(peek.has_events, customer_peek(shard, customer).has_events);
    EXPECT_EQ(cached.link_count, fresh.link_count);
    EXPECT_EQ(cached.profile_count, persona_of(customer)->profile_count);
}

static void random_step(struct rng *rng)
{
    uint64_t choice = rng_below(rng, 40);
    struct world *world = &net.worlds[rng_below(rng, 2)];
    net.now_us += PERSONA_RESEND_US / 20;
    net.worlds[0].log_ms = ++net.worlds[1].log_ms;
    if (choice < 10) {
        random_request(rng);
    } else if (choice == 10 && rng_below(rng, 3) == 0) {
        world_reload(world);
        net_lead(world);
    } else if (choice == 10) {
        world_flush(world);
        rebuild_ask(world);
    } else if (choice == 11) {
        (void)rebuild_step(world);
        (void)rebuild_step(world);
    } else if (net.flying_count > 0) {
        struct persona_command *message = &net.flying[rng_below(rng, net.flying_count)];
        if (choice >= 14) {
            net_deliver(message);
        }
        if (choice < 35) {
            *message = net.flying[--net.flying_count];
        }
    }
    net_collect();
    for (unsigned c = 0; c < CUSTOMERS; c++) {
        expect_summary_current(actor_of(c));
    }
}

/* Returns the number of events that came from visitors. */
static uint64_t expect_whole_person(struct hash128 customer)
{
    struct walked got = {0}, wanted = {0};
    for (unsigned v = 0; v < VISITORS; v++) {
        if (linked(customer, visitor_of(v)) &&
            (persona_of(visitor_of(v))->refused & PERSONA_NO_PERSONALIZATION) == 0) {
            walk(visitor_of(v), false, &wanted);
        }
    }
    uint64_t copied = wanted.count;
    walk(customer, false, &wanted);
    walk(persona_profile_actor(customer, slice_from_string("mia")), false, &wanted);
    walk(customer, true, &got);
    EXPECT_EQ(got.count, wanted.count);
    EXPECT(got.sum == wanted.sum);
    return copied;
}

TEST(person, a_copy_has_each_event_once_whatever_the_network_does)
{
    uint64_t copied = 0;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        net_open(FEATURE_LEVEL_3);
        for (unsigned step = 0; step < 500; step++) {
            random_step(&rng);
        }
        net_settle();
        for (unsigned c = 0; c < CUSTOMERS; c++) {
            copied += expect_whole_person(actor_of(c));
        }
        net_close();
    }
    EXPECT(copied > 1000);
}

TEST(person, a_row_with_a_clear_id_is_the_golden_one)
{
    static struct persona persona, back;
    struct buffer value = {0};
    persona = (struct persona){.granted = PERSONA_NO_EVIDENCE,
                               .id = slice_from_string("cookie"),
                               .is_visitor = true};
    persona_encode(&value, &persona);
    golden_expect("golden/customer/persona_3_id.bin", buffer_slice(&value));
    EXPECT_OK(persona_decode(buffer_slice(&value), &back));
    EXPECT_SLICE(back.id, persona.id);
    EXPECT(back.is_visitor && back.granted == PERSONA_NO_EVIDENCE);
    buffer_close(&value);
}

TEST(person, the_rows_of_level_3_are_the_golden_ones)
{
    static struct persona persona = {.owned = true,
                                     .owner = {1, 2},
                                     .refused = PERSONA_NO_EVIDENCE,
                                     .granted = PERSONA_NO_PERSONALIZATION,
                                     .kept = PERSONA_NO_CONSENT,
                                     .refusals = 3,
                                     .older_links = 4,
                                     .variant_key = 5,
                                     .copy = {.end = 600,
                                              .complete = true,
                                              .current = true,
                                              .is_copy = true,
                                              .of = {7, 8}},
                                     .link_count = 1,
                                     .links = {{.visitor = {3, 4},
                                                .state = PERSONA_LINK_CLAIMING,
                                                .account = true,
                                                .account_ms = WORLD_START_MS,
                                                .former = {9, 10}}}};
    static struct persona back;
    struct buffer value = {0}, again = {0}, key = {0};
    persona_encode(&value, &persona);
    golden_expect("golden/customer/persona_3.bin", buffer_slice(&value));
    EXPECT_OK(persona_decode(buffer_slice(&value), &back));
    persona_encode(&again, &back);
    EXPECT_SLICE(buffer_slice(&again), buffer_slice(&value));

    buffer_clear(&value);
    row_shard_encode(&value, &(const struct row_shard){.limits = {.now = {1, 2, 3, 1},
                                                                  .former_gap_ms = 1,
                                                                  .former_items_max = 2,
                                                                  .swept = 4}});
    golden_expect("golden/customer/shard_opt_in.bin", buffer_slice(&value));

    const struct row_event copied = {{.event_id = slice_from_string("e"),
                                      .customer = {0, 1},
                                      .kind = CUSTOMER_EVENT_SEARCH,
                                      .origin = CUSTOMER_ORIGIN_COPY,
                                      .occurred_ms = WORLD_START_MS},
                                     WORLD_START_MS};
    buffer_clear(&value);
    row_events_begin(&value);
    row_events_add(&value, &copied);
    golden_expect("golden/customer/events_copy.bin", buffer_slice(&value));

    net_open(FEATURE_LEVEL_3);
    struct customer_event event = copied.event;
    event.origin = CUSTOMER_ORIGIN_OWN;
    EXPECT_OK(world_event(&net.worlds[0], &event).status);
    EXPECT_OK(erase(event.customer, 0).status);
    world_flush(&net.worlds[0]);
    key_append_state(
        &key, &(struct key_state){.table = KEY_TABLE_CUSTOMER,
                                  .kind = ROW_ERASED,
                                  .hash = hash_mix(1 ^ hash_mix(0)) & UINT64_MAX >> 6});
    buffer_clear(&value);
    EXPECT_OK(store_get(net.worlds[0].store, NULL, buffer_slice(&key), &value));
    golden_expect("golden/customer/erased.bin", buffer_slice(&value));
    net_close();
    buffer_close(&value);
    buffer_close(&again);
    buffer_close(&key);
}
