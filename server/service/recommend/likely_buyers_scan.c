/* SPDX-License-Identifier: Apache-2.0 */
/* The scan and the checks of likely_buyers.h. */
#include <stdlib.h>

#include "server/service/call/service_private.h"
#include "server/service/recommend/likely_buyers.h"
#include "shard/base/map.h"
#include "shard/customer/persona_context.h"
#include "shard/merchandising/rules.h"
#include "shard/merchandising/segment.h"
#include "shard/query/customer_types.h"
#include "shard/recommend/histories.h"

enum {
    PAGE_CUSTOMERS = 256,
    SPARES = 50,       /* and half the count, for those who fail the checks */
    SCAN_PERCENT = 65, /* of the time until the deadline */
    CHECK_PERCENT = 90,
};

static void scan_answered(struct shard_request *asked);
static void scan_begin(struct buyers_call *call);

static bool buyers_time_is_up(const struct buyers_call *call, uint64_t end_us)
{
    return service_now().monotonic_us >= end_us || rpc_call_cancelled(call->edge.rpc);
}

/* Each page begins a walk from the last token, so that it sees the newest shards. */
bool likely_buyers_page(struct buyers_call *call, enum page_list list,
                        enum shard_map_table table, uint32_t page_size,
                        struct list_ask *out_ask)
{
    const struct list_question question = {.query.list = list,
                                           .page_size = page_size,
                                           .table = table,
                                           .page_token = call->token};
    struct problem problem;
    arena_reset(call->step_arena);
    enum status status =
        list_walk_begin(&call->walk, shard_map_newest(call->edge.service->map), &question,
                        call->step_arena, &problem);
    if (status != STATUS_OK || !list_walk_next(&call->walk, out_ask)) {
        call->done(call, status != STATUS_OK ? status : STATUS_BAD_TOKEN);
        return false;
    }
    call->range = out_ask->range;
    shard_request_init(&call->asked, &call->edge, to_shard(call->range->shard_id));
    call->asked.arena = call->step_arena;
    return true;
}

void likely_buyers_page_answered(struct buyers_call *call, uint32_t count,
                                 struct slice next_token)
{
    list_walk_answered(&call->walk, count, next_token);
    arena_reset(call->token_arena);
    call->token = arena_string(call->token_arena, list_walk_token(&call->walk));
}

/* --- The checks ------------------------------------------------------------------------ */

static enum status check_preferences(const struct buyers_call *call,
                                     const struct customer_context *context, bool *passes)
{
    struct persona persona;
    TRY(persona_context_read(context, &persona));
    for (uint32_t i = 0; i < persona.preference_count && *passes; i++) {
        const struct persona_preference *each = &persona.preferences[i];
        const struct filter *items;
        struct problem problem;
        TRY(filter_parse(each->filter, call->step_arena, &items, &problem));
        *passes = each->effect == PERSONA_PREFER ||
                  filter_match(items, call->stock->sku) == (each->effect == PERSONA_ONLY);
    }
    return STATUS_OK;
}

/* A customer whose score has fallen since an earlier scan is found again. */
static bool check_is_repeated(const struct buyers_call *call)
{
    const char *customer_id = call->buyers[call->checked].customer_id;
    for (uint32_t i = 0; call->previous.score > 0 && i < call->passed; i++) {
        if (strcmp(call->buyers[i].customer_id, customer_id) == 0) {
            return true;
        }
    }
    return false;
}

/* Also leaves out whoever was erased, or withdrew personalization, during the scan. */
static enum status check_take(struct buyers_call *call)
{
    const struct customer_context *context = &call->asked.answer.context;
    const struct customer_actions *actions = &call->asked.answer.actions;
    bool passes =
        context->known && !context->personalization_withdrawn && !check_is_repeated(call);
    for (uint32_t i = 0; i < context->dismissed_count; i++) {
        passes &= !hash_list_has_sorted(call->variants, context->dismissed[i]);
    }
    for (uint32_t i = 0; call->request->exclude_purchased && i < actions->action_count;
         i++) {
        passes &= actions->actions[i].kind != CUSTOMER_EVENT_PURCHASE ||
                  !hash_list_has_sorted(call->variants, actions->actions[i].sku_hash);
    }
    TRY(context->persona.size > 0 ? check_preferences(call, context, &passes)
                                  : STATUS_OK);
    call->buyers[call->passed] = call->buyers[call->checked++];
    call->passed += passes;
    return STATUS_OK;
}

static void check_next(struct buyers_call *call)
{
    bool exhausted = call->checked == call->buyer_count;
    bool trimmed = call->score_min > 0;
    if (call->passed == call->count || (exhausted && !trimmed)) {
        call->done(call, STATUS_OK);
        return;
    }
    if (buyers_time_is_up(call, exhausted ? call->scan_end_us : call->check_end_us)) {
        call->response.coverage *= (double)call->passed / call->count;
        call->done(call, STATUS_OK);
        return;
    }
    if (exhausted) {
        call->previous = call->buyers[call->checked - 1];
        scan_begin(call);
        return;
    }
    struct hash128 actor =
        service_pseudonym(call->edge.service, SERVICE_ACTOR_CUSTOMER,
                          slice_from_string(call->buyers[call->checked].customer_id));
    arena_reset(call->step_arena);
    shard_request_init(&call->asked, &call->edge, to_customer(actor));
    call->asked.arena = call->step_arena;
    call->asked.query = (struct replica_query){
        .kind = REPLICA_QUERY_CONTEXT,
        .customer = {.customer = actor,
                     .clicks_max = 1,
                     .actions_max = call->request->exclude_purchased
                                        ? HISTORIES_ACTIONS_MAX + CUSTOMER_LEFT_OUT_MAX
                                        : 0}};
    shard_request_send(&call->asked, scan_answered);
}

/* --- The scan -------------------------------------------------------------------------- */

static int buyer_compare(const void *left, const void *right)
{
    const struct buyer *a = left, *b = right;
    if (a->score > b->score || a->score < b->score) {
        return a->score > b->score ? -1 : 1;
    }
    return strcmp(a->customer_id, b->customer_id);
}

static void scan_trim(struct buyers_call *call)
{
    uint32_t found = call->buyer_count - call->passed;
    qsort(call->buyers + call->passed, found, sizeof *call->buyers, buyer_compare);
    if (found > call->kept_max) {
        call->buyer_count = call->passed + call->kept_max;
        call->score_min = call->buyers[call->buyer_count - 1].score;
    }
}

/* As for a trigger, the exclude rules for all placements apply. */
static enum status scan_admits(const struct buyers_call *call, const struct facts *facts,
                               bool *out_admits)
{
    const struct rules *rules = call->document != NULL ? call->document->rules : NULL;
    struct visit visit;
    *out_admits = true;
    if (rules == NULL && call->segment == SEGMENTS_MAX) {
        return STATUS_OK;
    }
    visit_init(&visit, call->document, &(const struct visit_context){0},
               call->query.now_ms);
    TRY(segments_visit(call->document, facts, call->step_arena, &visit));
    visit_set_item(&visit, call->stock->sku, call->stock->available);
    *out_admits =
        call->segment == SEGMENTS_MAX || segment_set_has(&visit.segments, call->segment);
    for (uint32_t i = 0;
         *out_admits && rules != NULL &&
         (i = rule_set_next(rules, &rules->of_all_placements, i)) < rules->count;
         i++) {
        const struct rule *rule = &rules->entries[i];
        *out_admits = rule->action != RULE_EXCLUDE ||
                      !condition_match(rule->items, &visit, call->stock->sku) ||
                      !targeting_matches(&rule->targeting, &visit);
    }
    return STATUS_OK;
}

static void id_copy(char out[static IDENTIFIER_BYTES_MAX + 1], struct slice id)
{
    size_t size = id.size <= IDENTIFIER_BYTES_MAX ? id.size : 0;
    if (size > 0) {
        memcpy(out, id.data, size);
    }
    out[size] = '\0';
}

static enum status scan_add(struct buyers_call *call, const struct facts *facts)
{
    const struct affinity affinity = affinity_score(&call->target, facts);
    bool admits = affinity.score > 0 && affinity.score >= call->score_min &&
                  !(affinity.bought && call->request->exclude_purchased);
    TRY(admits ? scan_admits(call, facts, &admits) : STATUS_OK);
    if (admits) {
        struct buyer *buyer = &call->buyers[call->buyer_count];
        buyer->score = affinity.score;
        buyer->reason = affinity.reason;
        id_copy(buyer->customer_id, facts->profile.customer_id);
        id_copy(buyer->related_sku_id, affinity.related_sku_id);
        call->buyer_count +=
            call->previous.score <= 0 || buyer_compare(buyer, &call->previous) > 0;
    }
    if (call->buyer_count == call->passed + 2 * call->kept_max) {
        scan_trim(call);
    }
    return STATUS_OK;
}

/* A page lists only customers who consent to personalization. */
static enum status scan_take(struct buyers_call *call)
{
    struct facts_page page;
    TRY(QUERY_UNPACK(FACTS, call->asked.answer.response, call->step_arena, &page));
    for (uint32_t i = 0; i < page.count; i++) {
        if (page.facts[i].profile.marketing_granted) {
            call->response.consenting_customers += call->previous.score <= 0;
            TRY(scan_add(call, &page.facts[i]));
        }
    }
    /* A shard lists its customers by the rank of their lower half. */
    double part = page.complete ? 1 : (double)map_rank(page.last.low) / 0x1p64;
    likely_buyers_page_answered(
        call, page.count, slice_of(&page.last, page.complete ? 0 : sizeof page.last));
    call->response.coverage = call->walk.done ? 1
                                              : (double)call->range->start / 0x1p64 +
                                                    part * shard_range_share(call->range);
    return STATUS_OK;
}

static void scan_ask(struct buyers_call *call)
{
    struct list_ask ask;
    if (!likely_buyers_page(call, PAGE_LIST_SEGMENT_MEMBERS, SHARD_MAP_CUSTOMER,
                            PAGE_CUSTOMERS, &ask)) {
        return;
    }
    call->query.customer = (struct hash128){0};
    if (ask.page_token.size == sizeof call->query.customer) {
        memcpy(&call->query.customer, ask.page_token.data, sizeof call->query.customer);
    }
    call->asked.status = QUERY_PACK(FACTS, call->step_arena, &call->asked.query,
                                    &(struct facts_request){call->query, ask.page_size});
    shard_request_send(&call->asked, scan_answered);
}

static void scan_begin(struct buyers_call *call)
{
    call->token = NULL;
    call->score_min = 0;
    call->response.coverage = 0;
    call->buyer_count = call->checked = call->passed;
    scan_ask(call);
}

static void scan_next(struct buyers_call *call)
{
    if (call->walk.done || buyers_time_is_up(call, call->scan_end_us)) {
        scan_trim(call);
        check_next(call);
    } else {
        scan_ask(call);
    }
}

static void scan_step(void *user)
{
    struct buyers_call *call = user;
    bool checks = call->asked.query.kind == REPLICA_QUERY_CONTEXT;
    enum status status = call->asked.status;
    if (!checks && shard_request_met_split(&call->asked)) {
        scan_next(call);
        return;
    }
    status = status == STATUS_OK ? (checks ? check_take : scan_take)(call) : status;
    if (status != STATUS_OK) {
        call->done(call, status);
    } else {
        (checks ? check_next : scan_next)(call);
    }
}

static void scan_answered(struct shard_request *asked)
{
    struct buyers_call *call = CONTAINER_OF(asked, struct buyers_call, asked);
    edge_continue(&call->edge, true, scan_step, call);
}

void likely_buyers_scan(struct buyers_call *call)
{
    const struct moment now = service_now();
    uint64_t left_us = call->edge.deadline_us > now.monotonic_us
                           ? call->edge.deadline_us - now.monotonic_us
                           : 0;
    call->scan_end_us = now.monotonic_us + left_us / 100 * SCAN_PERCENT;
    call->check_end_us = now.monotonic_us + left_us / 100 * CHECK_PERCENT;
    call->kept_max = call->count + call->count / 2 + SPARES;
    call->buyers = arena_alloc(arena_child(call->edge.arena, 0),
                               sizeof *call->buyers * (call->count + 2 * call->kept_max));
    call->query =
        (struct facts_query){.now_ms = now.wall_ms,
                             .wants = AFFINITY_WANTS | segments_wants(call->document),
                             .calendar = merchandising_calendar(call->document)};
    scan_begin(call);
}
