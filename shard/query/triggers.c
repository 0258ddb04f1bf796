/* SPDX-License-Identifier: Apache-2.0 */
/* The scan for triggers, and their feed. Both need feature level 2. */
#include "shard/query/customer_types.h"

#include "proto/souk/internal/v1/triggers.pb-c.h"
#include "shard/customer/outbox.h"
#include "shard/customer/peek.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"
#include "shard/insight/facts.h"
#include "shard/inventory/checkout.h"
#include "shard/query/serve.h"
#include "shard/trigger/review.h"

/* A page ends with a long history, or at the first of these, to keep the shard's loop responsive. */
enum {
    SCAN_PROFILES_MAX = 256,
    SCAN_SUBJECTS_MAX = CHECKOUT_PEOPLE_MAX,
    SCAN_COST_MAX = 2 * HISTORY_SHORT_COST,
    SCAN_BYTES_MAX = 512 * 1024,
    SUBJECT_SKUS_MAX = CANDIDATES_MAX + CANDIDATE_LISTS_MAX * TRIGGER_SKUS_MAX +
                       TRIGGER_DISMISSED_MAX + TRIGGER_BOUGHT_MAX,
    FEED_PAGE_MAX = 128,
};

_Static_assert((int)FEED_PAGE_MAX >= TRIGGERS_KEPT_MAX, "one customer is one page");

static ProtobufCBinaryData trigger_state_bytes(const struct trigger_state *state,
                                               struct arena *scratch)
{
    struct buffer value = {0};
    trigger_state_encode(&value, state);
    return query_keep(&value, scratch);
}

/* --- The scan -------------------------------------------------------------------------- */

static enum status since_decode(const PB(TriggerScanRequest) * in,
                                struct trigger_scan_request *out, struct arena *arena)
{
    (void)arena;
    for (size_t i = 0; i < in->n_since_ms && i < TRIGGER_KINDS; i++) {
        out->rules.since_ms[i] = in->since_ms[i];
    }
    return STATUS_OK;
}

static enum status since_encode(const struct trigger_scan_request *in,
                                PB(TriggerScanRequest) * out, struct arena *arena)
{
    (void)arena;
    out->since_ms = mapping_borrow(in->rules.since_ms);
    out->n_since_ms = TRIGGER_KINDS;
    return STATUS_OK;
}

/* Fails on the page of a 0.2 node, which has no facts and leaves preferences out. */
static enum status states_decode(const PB(TriggerSubject) * in,
                                 struct trigger_subject *out, struct arena *arena)
{
    TRY(trigger_state_decode(mapping_slice(in->state), arena, &out->state));
    TRY(trigger_state_decode(mapping_slice(in->candidates), arena, &out->candidates));
    for (uint32_t i = 0; i < out->candidates.trigger_count; i++) {
        TRY(trigger_is_withdrawn(&out->candidates.triggers[i]) ? STATUS_CHECKSUM
                                                               : STATUS_OK);
    }
    TRY(trigger_state_decode(mapping_slice(in->revised), arena, &out->revised));
    TRY(in->n_bought == in->n_bought_ms ? STATUS_OK : STATUS_CHECKSUM);
    TRY(facts_response_unpack(mapping_slice(in->facts), arena, &out->facts));
    return in->cart_shared && out->candidates.trigger_count == 0 ? STATUS_CHECKSUM
                                                                 : STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(trigger_scan_request, TriggerScanRequest, trigger_scan_request,
    (HALVES, after, after) (NUMBER, now_ms)
    (NUMBER, cart_ms, rules.cart_ms)
    (NUMBER, back_in_stock, rules.back_in_stock)
    (NUMBER, price_drop_percent, rules.price_drop_percent)
    (NUMBER, replenishment_purchases, rules.replenishment_purchases)
    (NUMBER, replenishment_lead_ms, rules.replenishment_lead_ms)
    (NUMBER, lapsing_ms, rules.lapsing_ms)
    (NUMBER, welcome_ms, rules.welcome_ms)
    (NUMBER, post_purchase_ms, rules.post_purchase_ms)
    (BYTES, calendar, rules.calendar) (CUSTOM, since) (NUMBER, facts_wants))

/* The shard sends the state as it is stored, so scan_judge adds the three states and the facts. */
CODEC(trigger_subject, TriggerSubject, struct trigger_subject,
    (HALVES, customer, customer) (NUMBER, etag) (NUMBER, history_end) (NUMBER, cart_shared)
    (NUMBER, takes_revisions) (BYTES, customer_id) (NUMBERS, buyers, buyers, buyer_count, CHECKOUT_BUYERS_MAX)
    (BYTES, restrictions) (NUMBERS, dismissed, dismissed, dismissed_count, TRIGGER_DISMISSED_MAX)
    (NUMBERS, bought, bought, bought_count, TRIGGER_BOUGHT_MAX)
    (NUMBERS, bought_ms, bought_ms, bought_count, TRIGGER_BOUGHT_MAX)
    (DECODED, CUSTOM, states))

QUERY_CODEC(trigger_scan_response, TriggerScanResponse, trigger_scan_page,
    (LIST, subjects, subjects, count, UINT32_MAX, trigger_subject)
    (HALVES, last, last) (NUMBER, complete))
/* clang-format on */

struct scan {
    struct read_job job; /* its arena has the subjects */
    struct trigger_rules rules;
    struct facts_query query;
    size_t cost;
    uint32_t skus;
    PB(TriggerScanResponse) response;
    PB(TriggerSubject) * subjects[SCAN_SUBJECTS_MAX];

    /* Of the current customer, copied from the shard. */
    struct arena one;
    bool pending; /* not judged yet */
    struct trigger_subject known;
    struct customer_profile profile;
    struct trigger_merges merges;
    struct slice persona;
    struct slice state;
    struct history_copy history;
};

/* A row with only the preferences that restrict items. */
static struct slice scan_restrictions(const struct persona *persona, struct arena *arena)
{
    struct persona kept = {0};
    struct buffer row = {0};
    for (uint32_t i = 0; i < persona->preference_count; i++) {
        if (persona->preferences[i].effect != PERSONA_PREFER) {
            kept.preferences[kept.preference_count++] = persona->preferences[i];
        }
    }
    persona_encode(&row, &kept);
    return mapping_slice(query_keep(&row, arena));
}

static enum status scan_copy(const struct customer_shard *shard, struct scan *scan,
                             struct slice profile_row)
{
    struct hash128 customer = scan->query.customer;
    const struct customer_peek peek = customer_peek(shard, customer);
    struct persona persona;
    TRY(row_profile_decode(arena_slice(&scan->one, profile_row), &scan->one,
                           &scan->profile));
    if (!trigger_consented(&scan->profile) || peek.linked) {
        return STATUS_OK;
    }
    persona_get_uncopied(shard, customer, &persona);
    scan->known =
        (struct trigger_subject){.customer = customer,
                                 .etag = scan->profile.etag,
                                 .restrictions = scan_restrictions(&persona, &scan->one),
                                 .history_end = peek.version,
                                 .takes_revisions = outbox_takes_revisions(shard),
                                 .cart_shared = persona.link_count > 0};
    scan->state = arena_slice(&scan->one, outbox_row(shard, customer));
    scan->merges = outbox_merges(shard, customer);
    scan->persona = arena_slice(&scan->one, persona_row(shard, customer));
    scan->history = (struct history_copy){0};
    scan->pending = true;
    return peek.has_events
               ? history_copy_open_person(shard, customer, &scan->one, &scan->history)
               : STATUS_OK;
}

/* Adds the purchases that may have fulfilled a wish with another variant. A sub-profile's are for
 * somebody else. */
static void scan_list_bought(struct scan *scan, const struct candidate_history *history,
                             const struct trigger_state *found)
{
    uint64_t hashes[TRIGGER_BOUGHT_MAX];
    int64_t times[TRIGGER_BOUGHT_MAX], from_ms = INT64_MAX;
    uint32_t count = 0;
    for (uint32_t i = 0; i < found->trigger_count; i++) {
        const struct trigger *wish = &found->triggers[i];
        if (wish->kind == TRIGGER_BACK_IN_STOCK && wish->cause_ms < from_ms) {
            from_ms = wish->cause_ms;
        }
    }
    for (size_t i = history->count;
         i-- > 0 && history->events[i].at_ms >= from_ms && count < TRIGGER_BOUGHT_MAX;) {
        const struct activity_event *event = &history->events[i];
        bool wanted =
            activity_is_purchase(event) && customer_origin_has_taste(event->origin);
        for (uint32_t n = 0; wanted && n < count; n++) {
            wanted = hashes[n] != event->sku_hash;
        }
        if (wanted) {
            hashes[count] = event->sku_hash;
            times[count++] = event->at_ms;
        }
    }
    if (count > 0) {
        scan->known.bought = arena_copy(&scan->job.arena, hashes, count * sizeof *hashes);
        scan->known.bought_ms =
            arena_copy(&scan->job.arena, times, count * sizeof *times);
        scan->known.bought_count = count;
        scan->skus += count;
    }
}

/* Adds the ids under which the person may have a hold. */
static enum status scan_list_buyers(struct scan *scan)
{
    uint64_t buyers[CHECKOUT_BUYERS_MAX] = {customer_hash(scan->known.customer)};
    uint32_t count = 1;
    struct persona persona;
    TRY(persona_decode(scan->persona, &persona));
    for (uint32_t i = persona.link_count; i-- > 0 && count < CHECKOUT_BUYERS_MAX;) {
        if (persona_link_active(&persona.links[i])) {
            buyers[count++] = customer_hash(persona.links[i].visitor);
        }
    }
    scan->known.customer_id = arena_slice(&scan->job.arena, scan->profile.customer_id);
    scan->known.buyers = arena_copy(&scan->job.arena, buyers, count * sizeof *buyers);
    scan->known.buyer_count = count;
    return STATUS_OK;
}

/* Adds what the scanner needs to screen the candidates. */
static enum status scan_describe(struct scan *scan,
                                 const struct candidate_history *history,
                                 struct slice *out_facts)
{
    struct arena *page = &scan->job.arena;
    const struct activity_event *dismissed[TRIGGER_DISMISSED_MAX];
    size_t count = interest_find(INTEREST_DISMISSED, history->events, history->count,
                                 scan->query.now_ms, dismissed, TRIGGER_DISMISSED_MAX);
    uint64_t *hashes = arena_alloc(page, (count + 1) * sizeof *hashes);
    for (size_t i = 0; i < count; i++) {
        hashes[i] = dismissed[i]->sku_hash;
    }
    scan->known.dismissed = hashes;
    scan->known.dismissed_count = (uint32_t)count;
    scan->skus += scan->known.dismissed_count;
    scan->known.restrictions = arena_slice(page, scan->known.restrictions);
    struct facts facts = {.now_ms = scan->query.now_ms};
    if (scan->query.wants & FACTS_PROFILE) {
        facts.profile = scan->profile;
    }
    if (scan->query.wants & FACTS_ACTIVITY) {
        facts_summarize(history->events, history->count, &scan->query, &scan->one,
                        &facts);
    }
    return facts_response_pack(&facts, page, out_facts);
}

static enum status scan_judge(struct scan *scan)
{
    struct arena *page = &scan->job.arena;
    struct trigger_state state;
    struct activity_event *events;
    size_t count;
    scan->pending = false;
    scan->cost += scan->history.cost;
    TRY(trigger_state_decode(scan->state, &scan->one, &state));
    TRY(facts_events(&scan->history, &scan->query, &scan->one, &events, &count));
    const struct candidate_history history = {events, count, scan->profile.create_ms,
                                              scan->merges};
    const struct trigger_state found =
        candidate_find(&history, &state, &scan->rules, scan->query.now_ms, &scan->one);
    const struct trigger_state revised =
        scan->known.takes_revisions
            ? review_triggers(&history, &state, scan->rules.calendar, scan->query.now_ms,
                              &scan->one)
            : (struct trigger_state){0};
    if (found.trigger_count == 0 && revised.trigger_count == 0) {
        return STATUS_OK;
    }
    scan->skus += trigger_state_sku_count(&found);
    scan->known.cart_shared &=
        found.trigger_count > 0 && found.triggers[0].kind == TRIGGER_ABANDONED_CART;
    scan_list_bought(scan, &history, &found);
    TRY(scan_list_buyers(scan));
    PB(TriggerSubject) *subject = arena_alloc(page, sizeof *subject);
    struct slice facts;
    TRY(scan_describe(scan, &history, &facts));
    TRY(trigger_subject_encode(&scan->known, subject, page));
    subject->facts = mapping_bytes(facts);
    subject->state = mapping_bytes(arena_slice(page, scan->state));
    subject->candidates = trigger_state_bytes(&found, page);
    subject->revised = trigger_state_bytes(&revised, page);
    scan->response.subjects[scan->response.n_subjects++] = subject;
    return STATUS_OK;
}

static enum status scan_page(const struct customer_shard *shard, struct scan *scan)
{
    PB(TriggerScanResponse) *response = &scan->response;
    size_t bytes_end = scan->job.arena.used_bytes + SCAN_BYTES_MAX;
    for (unsigned seen = 0; seen < SCAN_PROFILES_MAX && scan->cost < SCAN_COST_MAX &&
                            response->n_subjects < SCAN_SUBJECTS_MAX &&
                            scan->job.arena.used_bytes < bytes_end &&
                            scan->skus + SUBJECT_SKUS_MAX <= TRIGGER_SCAN_SKUS_MAX;
         seen++) {
        struct customer_profiles next;
        arena_reset(&scan->one);
        TRY(customer_profiles(shard, scan->query.customer, 1, &scan->one, &next));
        scan->query.customer = next.last;
        response->complete = next.complete;
        if (next.count == 0) {
            break;
        }
        TRY(scan_copy(shard, scan, next.profiles[0].row));
        if (history_copy_is_long(&scan->history)) {
            break;
        }
        TRY(scan->pending ? scan_judge(scan) : STATUS_OK);
    }
    response->last_high = scan->query.customer.high;
    response->last_low = scan->query.customer.low;
    return STATUS_OK;
}

static enum status scan_run(struct read_job *job, struct arena *arena,
                            struct slice *out_response)
{
    struct scan *scan = CONTAINER_OF(job, struct scan, job);
    TRY(scan->pending ? scan_judge(scan) : STATUS_OK);
    return message_pack(&scan->response.base, arena, out_response);
}

static void scan_close(struct read_job *job)
{
    struct scan *scan = CONTAINER_OF(job, struct scan, job);
    history_copy_close(&scan->history);
    arena_close(&scan->one);
}

enum status serve_trigger_scan(struct query_context *context,
                               const struct trigger_scan_request *request)
{
    static const struct read_job callbacks = {.run = scan_run, .close = scan_close};
    struct scan *scan = read_job_new(sizeof *scan, &callbacks, &context->result);
    scan->rules = request->rules;
    scan->rules.calendar = arena_slice(&scan->job.arena, request->rules.calendar);
    scan->query = (struct facts_query){.customer = request->after,
                                       .now_ms = request->now_ms,
                                       .wants = request->facts_wants,
                                       .calendar = scan->rules.calendar};
    souk__internal__v1__trigger_scan_response__init(&scan->response);
    scan->response.subjects = scan->subjects;
    arena_init_scratch(&scan->one, &scan->job.arena, NULL, 0);
    enum status status = scan_page(context->customers, scan);
    return read_job_finish(&scan->job, status, scan->pending, &context->result);
}

/* --- Open holds, on a SKU shard -------------------------------------------------------- */

/* clang-format off */
CODEC(checkout, Checkout, struct checkout,
    (BYTES, owner) (NUMBERS, buyers, buyers, buyer_count, CHECKOUT_BUYERS_MAX)
    (NUMBERS, sku_hashes, sku_hashes, sku_count, CHECKOUT_SKUS_MAX))

QUERY_CODEC(checkouts, Checkouts, checkout_list, (LIST, people, people, count, CHECKOUT_PEOPLE_MAX, checkout))
/* clang-format on */

enum status serve_checkouts(struct query_context *context,
                            const struct checkout_list *request,
                            struct checkout_list *response)
{
    for (uint32_t i = 0; i < request->count; i++) {
        uint64_t *skus = arena_alloc(context->scratch, CHECKOUT_SKUS_MAX * sizeof *skus);
        const uint32_t count =
            inventory_checkout(context->inventory, &request->people[i], skus);
        *QUERY_APPEND(context->scratch, response->people, response->count) =
            (struct checkout){.sku_hashes = skus, .sku_count = count};
    }
    return STATUS_OK;
}

/* --- The feed -------------------------------------------------------------------------- */

/* Each trigger travels as a state that has only this one. */
static enum status feed_encode(const struct trigger_feed_page *in,
                               PB(TriggerFeedResponse) * out, struct arena *arena)
{
    for (uint32_t i = 0; i < in->count; i++) {
        const struct trigger_state state = {.triggers = &in->triggers[i],
                                            .trigger_count = 1};
        PB(TriggerFeedItem) *item = QUERY_ADD(arena, out, items);
        souk__internal__v1__trigger_feed_item__init(item);
        item->customer_id = mapping_bytes(in->customer_ids[i]);
        item->state = trigger_state_bytes(&state, arena);
    }
    return STATUS_OK;
}

static enum status feed_decode(const PB(TriggerFeedResponse) * in,
                               struct trigger_feed_page *out, struct arena *arena)
{
    MAPPING_ALLOCATE(out->triggers, in->n_items)
    MAPPING_ALLOCATE(out->customer_ids, in->n_items)
    for (; out->count < in->n_items; out->count++) {
        struct trigger_state state;
        TRY(trigger_state_decode(mapping_slice(in->items[out->count]->state), arena,
                                 &state));
        TRY(state.trigger_count == 1 ? STATUS_OK : STATUS_CHECKSUM);
        out->triggers[out->count] = state.triggers[0];
        out->customer_ids[out->count] = mapping_slice(in->items[out->count]->customer_id);
    }
    return STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(trigger_feed_request, TriggerFeedRequest, trigger_feed_query,
    (NUMBER, from) (NUMBER, include_holdout) (HALVES, customer, customer))

QUERY_CODEC(trigger_feed_response, TriggerFeedResponse, trigger_feed_page,
    (CUSTOM, feed) (NUMBER, next) (NUMBER, next_ms))
/* clang-format on */

/* Adds the customer's trigger at `position` if it is to be delivered or, for 0, all of them. */
static enum status feed_add(const struct customer_shard *shard, struct hash128 customer,
                            uint64_t position, bool include_holdout,
                            struct arena *scratch, struct trigger_feed_page *response)
{
    struct customer_profile profile = {0};
    struct trigger_state state;
    TRY(trigger_state_decode(outbox_row(shard, customer), scratch, &state));
    TRY(state.trigger_count > 0 ? customer_get(shard, customer, scratch, &profile)
                                : STATUS_OK);
    for (uint32_t i = 0; i < state.trigger_count; i++) {
        struct trigger *trigger = &state.triggers[i];
        if (trigger->position == position) {
            response->next_ms = trigger->created_ms;
        }
        if (position == 0 ||
            (trigger->position == position && !trigger_is_withdrawn(trigger) &&
             (include_holdout || !trigger->holdout))) {
            response->customer_ids[response->count] = profile.customer_id;
            *QUERY_APPEND(scratch, response->triggers, response->count) = *trigger;
        }
    }
    return STATUS_OK;
}

enum status serve_trigger_feed(struct query_context *context,
                               const struct trigger_feed_query *request,
                               struct trigger_feed_page *response)
{
    const struct customer_shard *shard = context->customers;
    struct arena *scratch = context->scratch;
    struct hash128 customer = request->customer;
    uint64_t position = request->from;
    response->customer_ids = arena_alloc(scratch, FEED_PAGE_MAX * sizeof(struct slice));
    if (customer.high != 0 || customer.low != 0) {
        return feed_add(shard, customer, 0, true, scratch, response);
    }
    for (unsigned seen = 0; seen < FEED_PAGE_MAX; seen++, position++) {
        if (!outbox_next(shard, &position, &customer)) {
            return STATUS_OK;
        }
        TRY(feed_add(shard, customer, position, request->include_holdout, scratch,
                     response));
    }
    response->next = position;
    return STATUS_OK;
}
