/* SPDX-License-Identifier: Apache-2.0 */
/*
 * souk.v1.TimelineService. Every source returns its entries after the page token, and the newest
 * of them make the page:
 *
 *     the person's actors -> the share and triggers of each -> each account's redemptions -> the orders
 *
 * Each actor is read on its own shard and not from the customer's copies, which have no orders and
 * depend on consent.
 */
#include "proto/souk/v1/timeline.grpc-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/intake.h"
#include "server/service/convert/reply_fields.h"
#include "server/service/convert/reply_trigger.h"
#include "server/service/merchandising/holder.h"
#include "server/service/persona/persona_read.h"
#include "server/service/price/redemption_read.h"
#include "shard/base/uuid.h"
#include "shard/merchandising/experiments.h"
#include "shard/query/orders.h"

_Static_assert((int)EXPERIMENTS_MAX <= (int)TIMELINE_PERIODS_MAX,
               "a period for each experiment");

/* What is needed of an experiment once its document is unpinned. */
struct trial {
    const char *name;
    struct assignment assignment;
    struct trial_arm {
        const char *name;
        int64_t first_ms; /* 0: the person was not seen in it */
        const struct persona_member *member;
    } arms[ASSIGNMENT_ARMS_MAX];
};

struct entry {
    struct redemption_id place;
    Souk__V1__TimelineEntry__EntryCase kind;
    const struct persona_member *member;
    union {
        const struct shard_request *order;
        const struct redemption *discount;
        struct trigger_feed_page trigger; /* of one */
        struct {
            const char *experiment, *name;
        } variant;
        const struct timeline_answer *answer;
    };
};

struct account {
    const struct persona_member *member;
    struct hash128
        buyer; /* zero: it stands for the orders that were quoted for a guest */
};

struct listing {
    struct edge_many *many;
    struct pager pager;
    struct timeline_query query;
    struct persona_member self;
    struct slice customer_id; /* empty for a visitor */
    struct persona_read persona;
    struct trial *trials;
    struct account *accounts; /* whose redemptions are still to be read */
    uint32_t account_count;
    struct redemption_read redemptions;
    struct redemption_id
        end; /* the last place up to which all sources were read; zero: none */
    struct entry entries[TIMELINE_PAGE_MAX];
    uint32_t count;
};

/* Keeps the first query.count entries after the token, in order. */
static void listing_add(struct listing *listing, struct entry entry)
{
    struct entry *entries = listing->entries;
    uint32_t most = listing->query.count;
    if (!timeline_follows(&entry.place, &listing->query.after) ||
        (listing->count == most &&
         redemption_id_compare(&entry.place, &entries[most - 1].place) > 0)) {
        return;
    }
    uint32_t at = listing->count < most ? listing->count++ : most - 1;
    for (; at > 0 && redemption_id_compare(&entry.place, &entries[at - 1].place) < 0;
         at--) {
        entries[at] = entries[at - 1];
    }
    entries[at] = entry;
}

/* --- The response -------------------------------------------------------------------------- */

static Souk__V1__ShownRecommendation *reply_answer(struct reply *reply,
                                                   const struct timeline_answer *answer)
{
    char id[UUID_TEXT_BYTES + 1];
    REPLY_BEGIN(reply, out, ShownRecommendation, shown_recommendation);
    uuid_format(answer->answer_id, id);
    out->answer_id = reply_string(reply, id);
    out->sku_ids =
        reply_texts(reply, answer->sku_ids, answer->sku_count, &out->n_sku_ids);
    return out;
}

/* clang-format off */
static REPLY_FIELDS(reply_variant, entry, ExperimentAssignment, experiment_assignment,
    (STRING, experiment, variant.experiment)
    (STRING, variant, variant.name))
    /* clang-format on */

    static Souk__V1__TimelineEntry *reply_entry(struct reply *reply,
                                                const struct listing *listing,
                                                const struct entry *entry)
{
    const struct persona_member *member = entry->member;
    REPLY_BEGIN(reply, out, TimelineEntry, timeline_entry);
    out->time = reply_time(reply, entry->place.create_ms);
    *(member->visitor ? &out->visitor_id : &out->merged_customer_id) =
        reply_text(reply, member->id);
    out->profile_id = reply_text(reply, member->profile_id);
    out->entry_case = entry->kind;
    if (entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_ORDER) {
        out->order = reply_hold(reply, &entry->order->answer.inventory.holds[0]);
    } else if (entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_DISCOUNT) {
        out->discount = redemption_reply(
            reply, entry->discount,
            member->id.size > 0 && !member->visitor ? member->id : listing->customer_id);
    } else if (entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_TRIGGER) {
        Souk__V1__Trigger **one = reply_triggers(reply, &entry->trigger);
        out->trigger = one != NULL ? one[0] : NULL;
    } else if (entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_VARIANT) {
        out->variant = reply_variant(reply, entry);
    } else {
        out->recommendation = reply_answer(reply, entry->answer);
    }
    return out;
}

static void listing_reply(struct edge_many *many)
{
    struct listing *listing = many->user;
    struct pager *pager = &listing->pager;
    size_t read = 0;
    for (bool room = true; room && read < listing->count; read++) {
        const struct entry *entry = &listing->entries[read];
        enum status status = entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_ORDER
                                 ? entry->order->status
                                 : STATUS_OK;
        if (status == STATUS_NOT_FOUND) {
            continue; /* it has left the ledger's retention */
        }
        if (edge_failed(&many->edge, status)) {
            return;
        }
        room = pager_add_large(pager, reply_entry(&pager->reply, listing, entry));
    }
    if (read > 0 && (read < listing->count || read == listing->query.count ||
                     listing->end.create_ms != 0)) {
        uint8_t cursor[REDEMPTION_ID_BYTES];
        redemption_id_encode(&listing->entries[read - 1].place, cursor);
        pager_continue(pager, slice_of(cursor, sizeof cursor));
    }
    if (!pager->reply.failed) {
        edge_many_trailers(many);
    }
    pager_reply(pager);
}

/* --- Redemptions and orders ---------------------------------------------------------------- */

static void listing_ask_orders(struct listing *listing)
{
    struct scatter *scatter = &listing->many->scatter;
    bool asks = false;
    while (listing->end.create_ms != 0 &&
           timeline_follows(&listing->entries[listing->count - 1].place, &listing->end)) {
        listing->count--;
    }
    for (uint32_t i = 0; i < listing->count; i++) {
        struct entry *entry = &listing->entries[i];
        if (entry->kind == SOUK__V1__TIMELINE_ENTRY__ENTRY_ORDER) {
            const struct inventory_hold_id id = entry->place.hold_id;
            struct shard_request *part =
                scatter_add(scatter, to_key(SHARD_MAP_SKU, id.anchor));
            part->query = INVENTORY_READ(HOLD, .hold_id = id);
            entry->order = part;
            asks = true;
        }
    }
    if (asks) {
        edge_many_submit(listing->many, listing_reply);
    } else {
        listing_reply(listing->many);
    }
}

static void listing_go_on(struct listing *listing);

static void listing_got_redemptions(struct redemption_read *read)
{
    struct listing *listing = CONTAINER_OF(read, struct listing, redemptions);
    const struct redemption_page *page = &read->page;
    if (edge_failed(&listing->many->edge, read->status)) {
        return;
    }
    listing->account_count--;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct persona_member *guest =
            redemption_read_buyer(read, page->found[i].id.hold_id);
        listing_add(
            listing,
            (struct entry){
                page->found[i].id, SOUK__V1__TIMELINE_ENTRY__ENTRY_DISCOUNT,
                guest != NULL ? guest : listing->accounts[listing->account_count].member,
                .discount = &page->found[i]});
    }
    if (page->more &&
        (listing->end.create_ms == 0 ||
         timeline_follows(&listing->end, &page->found[page->count - 1].id))) {
        listing->end = page->found[page->count - 1].id;
    }
    listing_go_on(listing);
}

static void listing_go_on(struct listing *listing)
{
    if (listing->account_count == 0) {
        listing_ask_orders(listing);
        return;
    }
    listing->redemptions.query = (struct redemption_query){
        .buyer = listing->accounts[listing->account_count - 1].buyer,
        .after = listing->query.after,
        .count = listing->query.count};
    listing->redemptions.person =
        buyer_known(listing->redemptions.query.buyer) ? NULL : &listing->persona;
    redemption_read_start(&listing->redemptions, listing_got_redemptions);
}

/* --- The shards of the actors -------------------------------------------------------------- */

/* The read of such a member's triggers follows that of their share. */
static bool member_has_triggers(const struct persona_member *member)
{
    return !member->visitor && member->profile_id.size == 0;
}

static void listing_take_share(struct listing *listing, const struct shard_request *part)
{
    const struct persona_member *member = part->user;
    const struct timeline_share *share = part->response;
    for (uint32_t i = 0; i < share->order_count; i++) {
        listing_add(listing, (struct entry){timeline_order_place(&share->orders[i]),
                                            SOUK__V1__TIMELINE_ENTRY__ENTRY_ORDER, member,
                                            .order = NULL});
    }
    for (uint32_t i = 0; i < share->answer_count; i++) {
        listing_add(listing, (struct entry){
                                 timeline_answer_place(&share->answers[i], member->actor),
                                 SOUK__V1__TIMELINE_ENTRY__ENTRY_RECOMMENDATION, member,
                                 .answer = &share->answers[i]});
    }
    for (uint32_t i = 0; i < share->period_count && i < listing->query.period_count;
         i++) {
        struct trial *trial = &listing->trials[i];
        struct trial_arm *arm =
            &trial->arms[assignment_arm(&trial->assignment, share->variant_key)];
        int64_t first_ms = share->periods[i].first_ms;
        if (first_ms != 0 && (arm->first_ms == 0 || first_ms < arm->first_ms)) {
            *arm = (struct trial_arm){arm->name, first_ms, member};
        }
    }
    if (buyer_known(share->buyer)) {
        listing->accounts[listing->account_count++] =
            (struct account){member, share->buyer};
    }
}

static void listing_take_triggers(struct listing *listing,
                                  const struct shard_request *part)
{
    const struct trigger_feed_page *page = part->response;
    for (uint32_t i = 0; i < page->count; i++) {
        struct trigger *trigger = &page->triggers[i];
        listing_add(listing,
                    (struct entry){timeline_place(trigger->created_ms, trigger->id, 0),
                                   SOUK__V1__TIMELINE_ENTRY__ENTRY_TRIGGER, part->user,
                                   .trigger = {.triggers = trigger,
                                               .customer_ids = &page->customer_ids[i],
                                               .count = 1}});
    }
}

static void listing_add_variants(struct listing *listing, const struct trial *trial)
{
    for (uint32_t i = 0; i < ASSIGNMENT_ARMS_MAX; i++) {
        const struct trial_arm *arm = &trial->arms[i];
        if (arm->first_ms != 0) {
            /* The lowest ids, so that it is listed below the event that it has its time from. */
            listing_add(listing, (struct entry){
                                     timeline_place(
                                         arm->first_ms,
                                         (struct hash128){0, trial->assignment.salt}, i),
                                     SOUK__V1__TIMELINE_ENTRY__ENTRY_VARIANT, arm->member,
                                     .variant = {trial->name, arm->name}});
        }
    }
}

static void listing_got_shares(struct edge_many *many)
{
    struct listing *listing = many->user;
    const struct scatter *scatter = &many->scatter;
    if (!edge_many_read_ok(many)) {
        return;
    }
    listing->accounts = arena_alloc(scatter->arena, (scatter->part_count + 1) *
                                                        sizeof *listing->accounts);
    listing->accounts[listing->account_count++] =
        (struct account){.member = &listing->self};
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        listing_take_share(listing, part);
        if (member_has_triggers(part->user)) {
            listing_take_triggers(listing, scatter->parts[++p]);
        }
    }
    for (uint32_t i = 0; i < listing->query.period_count; i++) {
        listing_add_variants(listing, &listing->trials[i]);
    }
    listing_go_on(listing);
}

static void listing_ask(struct listing *listing, struct persona_member *member)
{
    struct scatter *scatter = &listing->many->scatter;
    struct shard_request *part = scatter_add(scatter, to_customer(member->actor));
    listing->query.actor = member->actor;
    part->user = member;
    SHARD_QUERY(part, TIMELINE, &listing->query);
    if (member_has_triggers(member)) {
        part = scatter_add(scatter, to_customer(member->actor));
        part->user = member;
        SHARD_QUERY(part, TRIGGER_FEED,
                    &(struct trigger_feed_query){.customer = member->actor});
    }
}

static void listing_got_persona(struct persona_read *read)
{
    struct listing *listing = CONTAINER_OF(read, struct listing, persona);
    if (edge_failed(&listing->many->edge, read->status)) {
        return;
    }
    listing_ask(listing, &listing->self);
    for (uint32_t i = 0; i < read->member_count; i++) {
        listing_ask(listing, &read->members[i]);
    }
    edge_many_submit(listing->many, listing_got_shares);
}

/* --- The request --------------------------------------------------------------------------- */

static void listing_copy_experiments(struct listing *listing)
{
    const struct merchandising *document =
        merchandising_pin(listing->many->edge.service->merchandising);
    struct arena *arena = listing->many->scatter.arena;
    uint32_t count = document != NULL ? document->experiments->count : 0;
    listing->trials = arena_zalloc(arena, (count + 1) * sizeof *listing->trials);
    listing->query.periods =
        arena_alloc(arena, (count + 1) * sizeof *listing->query.periods);
    listing->query.period_count = count;
    for (uint32_t i = 0; i < count; i++) {
        const struct experiment *experiment = &document->experiments->entries[i];
        struct trial *trial = &listing->trials[i];
        listing->query.periods[i] =
            (struct timeline_period){experiment->start_ms, experiment->end_ms, 0};
        trial->name = arena_string(arena, experiment->name);
        trial->assignment = experiment->assignment;
        for (uint32_t arm = 0; arm < assignment_arm_count(&trial->assignment); arm++) {
            trial->arms[arm].name = arena_string(arena, experiment->arms[arm].name);
        }
    }
    merchandising_unpin(document);
}

RPC_INTAKE(ListTimeline, edge_many, many)
{
    struct listing *listing = many->user =
        arena_zalloc(many->scatter.arena, sizeof *listing);
    listing->many = many;
    struct timeline_query *query = &listing->query;
    struct persona_member *self = &listing->self;
    bool customer = ACTOR_IS(request, LIST_TIMELINE_REQUEST, CUSTOMER);
    self->visitor = ACTOR_IS(request, LIST_TIMELINE_REQUEST, VISITOR);
    TRY(INTAKE_ACTOR(service, request, LIST_TIMELINE_REQUEST, &self->actor, problem));
    TRY(check_page_size(request->page_size, &query->count, problem));
    query->count = query->count < TIMELINE_PAGE_MAX ? query->count : TIMELINE_PAGE_MAX;
    listing->customer_id = slice_from_string(customer ? request->customer_id : "");
    TRY(pager_open(&listing->pager, &listing->many->edge, PAGE_LIST_TIMELINE,
                   self->actor.low, request->page_token, problem));
    query->after = redemption_id_decode(listing->pager.cursor);
    listing_copy_experiments(listing);
    scatter_init(&listing->redemptions.scatter, edge);
    listing->persona.edge = edge;
    listing->persona.query =
        (struct persona_query){.actor = listing->self.actor, .all_links = true};
    listing->persona.done = listing_got_persona;
    persona_read_start(&listing->persona);
    return STATUS_OK;
}
