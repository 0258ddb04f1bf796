/* SPDX-License-Identifier: Apache-2.0 */
/* What customer shards are asked and answer, field by field, and recommendations. */
#include "server/host/call_bytes_private.h"
#include "shard/base/uuid.h"
#include "shard/recommend/sources.h"

WIRE_KNOWS(customer_attribute, 48);
WIRE_KNOWS(customer_profile, 64);
WIRE_KNOWS(customer_erasure, 40);
WIRE_KNOWS(customer_event, 216);
WIRE_KNOWS(customer_action, 24);
WIRE_KNOWS(customer_context, 72);
WIRE_KNOWS(customer_actions, 16);
WIRE_KNOWS(customer_history, 40);
WIRE_KNOWS(customer_events, 56);
WIRE_KNOWS(customer_event_outcome, 16);
WIRE_KNOWS(customer_outcome, 152);
WIRE_KNOWS(customer_counters, 56);
WIRE_KNOWS(evidence_counters, 40);
WIRE_KNOWS(replica_customer_query, 64);
WIRE_KNOWS(recommend_customer_search, 224);
WIRE_KNOWS(recommend_sku_search, 576); /* slicing does not travel */
WIRE_KNOWS(recommend_customer_found, 2208);
WIRE_KNOWS(recommend_sku_found, 184);
WIRE_KNOWS(list_report, 32);
WIRE_KNOWS(recommend_tokens, 16);
WIRE_KNOWS(together_pair, 24);
WIRE_KNOWS(together_query, 48);

enum {
    CUSTOMER_KIND_LAST = UINT8_MAX, /* event kinds are judged by who reads them */
    /* Added to the kind: an answer id follows the event. Only level 2 stores such events, so
     * the layout of level 1 is unchanged. */
    CUSTOMER_KIND_ANSWERED = CUSTOMER_KIND_LAST + 1,
    CUSTOMER_KIND_ORDERED =
        2 * CUSTOMER_KIND_ANSWERED, /* likewise for a hold id; level 3 */
};

void wire_customer_query(struct wire *wire, struct replica_customer_query *query)
{
    wire_hash(wire, &query->customer);
    wire_slice(wire, &query->session_id);
    wire_u32(wire, &query->clicks_max);
    wire_u32(wire, &query->actions_max);
    wire_bool(wire, &query->actions_without_clicks);
    wire_u64(wire, &query->before);
    wire_u32(wire, &query->count);
}

void wire_customer_profile(struct wire *wire, struct customer_profile *profile)
{
    wire_slice(wire, &profile->customer_id);
    struct customer_attribute *items =
        wire_items(wire, profile->attributes, &profile->attribute_count, sizeof *items);
    for (uint32_t i = 0; i < profile->attribute_count; i++) {
        wire_slice(wire, &items[i].name);
        WIRE_BOUNDED(wire, items[i].kind, CUSTOMER_ATTRIBUTE_FLAG);
        wire_slice(wire, &items[i].text);
        wire_i64(wire, &items[i].number);
    }
    WIRE_SET(wire, profile->attributes, items);
    wire_bool(wire, &profile->personalization_withdrawn);
    wire_two_bools(wire, &profile->evidence_withdrawn, &profile->marketing_granted);
    wire_fixed(wire, &profile->etag);
    wire_i64(wire, &profile->create_ms);
    wire_i64(wire, &profile->update_ms);
    wire_u64(wire, &profile->event_count);
}

void wire_customer_context(struct wire *wire, struct customer_context *context)
{
    if (wire_bool_extended(wire, &context->known, context->persona.size > 0)) {
        wire_slice(wire, &context->persona);
    }
    if (wire_bool_extended(wire, &context->personalization_withdrawn,
                           context->returned_count > 0)) {
        wire_u32(wire, &context->returned_count);
    }
    wire_fixed(wire, &context->session_hash);
    WIRE_LIST(wire, context->clicks, context->click_count, wire_fixed);
    wire_i64(wire, &context->end_ms);
    WIRE_LIST(wire, context->dismissed, context->dismissed_count, wire_fixed);
}

void wire_customer_actions(struct wire *wire, struct customer_actions *actions)
{
    struct customer_action *items =
        wire_items(wire, actions->actions, &actions->action_count, sizeof *items);
    for (uint32_t i = 0; i < actions->action_count; i++) {
        wire_fixed(wire, &items[i].sku_hash);
        wire_i64(wire, &items[i].at_ms);
        wire_u32(wire, &items[i].quantity);
        wire_u8(wire, &items[i].kind);
    }
    WIRE_SET(wire, actions->actions, items);
    wire_bool(wire, &actions->more);
}

static void wire_event(struct wire *wire, struct customer_event *event)
{
    wire_slice(wire, &event->event_id);
    wire_hash(wire, &event->customer);
    uint32_t kind = wire_number(
        wire,
        event->kind | (uuid_is_nil(event->answer_id) ? 0 : CUSTOMER_KIND_ANSWERED) |
            (customer_event_has_hold(event) ? CUSTOMER_KIND_ORDERED : 0),
        CUSTOMER_KIND_LAST | CUSTOMER_KIND_ANSWERED | CUSTOMER_KIND_ORDERED);
    WIRE_SET(wire, event->kind, kind & CUSTOMER_KIND_LAST);
    wire_fixed(wire, &event->sku_hash);
    wire_slice(wire, &event->sku_id);
    wire_i64(wire, &event->quantity);
    wire_string(wire, event->price.currency, sizeof event->price.currency);
    wire_i64(wire, &event->price.units);
    wire_i32(wire, &event->price.nanos);
    wire_i64(wire, &event->occurred_ms);
    wire_slice(wire, &event->session_id);
    wire_slice(wire, &event->detail);
    wire_slice(wire, &event->location_id);
    wire_u64(wire, &event->line);
    wire_u64(wire, &event->prev_line);
    if (kind & CUSTOMER_KIND_ANSWERED) {
        wire_hash(wire, &event->answer_id);
    }
    if (kind & CUSTOMER_KIND_ORDERED) {
        wire_hash(wire, &event->hold_id);
    }
}

void wire_customer_history(struct wire *wire, struct customer_history *history)
{
    wire_u64(wire, &history->before);
    WIRE_LIST(wire, history->events, history->event_count, wire_event);
    WIRE_EXACTLY(wire, history->recorded_ms, history->event_count, wire_i64);
    wire_u64(wire, &history->next_before);
}

void wire_customer_events(struct wire *wire, struct customer_events *page)
{
    WIRE_LIST(wire, page->events, page->event_count, wire_event);
    WIRE_EXACTLY(wire, page->customer_ids, page->event_count, wire_slice);
    wire_hash(wire, &page->next.customer);
    wire_u64(wire, &page->next.before);
    wire_bool(wire, &page->complete);
}

static void wire_event_outcomes(struct wire *wire, struct customer_outcome *outcome)
{
    struct customer_event_outcome *items =
        wire_items(wire, outcome->events, &outcome->event_count, sizeof *items);
    for (uint32_t i = 0; i < outcome->event_count; i++) {
        wire_status(wire, &items[i].status);
        wire_bool(wire, &items[i].duplicate);
        wire_u64(wire, &items[i].expected_line);
    }
    WIRE_SET(wire, outcome->events, items);
}

void wire_customer_outcome(struct wire *wire, struct customer_outcome *outcome)
{
    wire_status(wire, &outcome->status);
    wire_two_bools(wire, &outcome->replayed, &outcome->granted);
    wire_two_bools(wire, &outcome->duplicate, &outcome->of_erased);
    wire_two_bools(wire, &outcome->created, &outcome->unsettled);
    wire_u64(wire, &outcome->expected_line);
    wire_customer_profile(wire, &outcome->profile);
    wire_u64(wire, &outcome->erased.log_index);
    wire_i64(wire, &outcome->erased.log_ms);
    wire_u64(wire, &outcome->erased.events);
    wire_u64(wire, &outcome->erased.sessions);
    const uint8_t evicted_bit = 0x80;
    unsigned flags = WIRE_FLAGS(wire, BYTE, customer_erasure_flags(&outcome->erased),
                                {evicted_bit, &outcome->may_have_evicted});
    if (!wire_writes(wire)) {
        customer_erasure_set_flags(&outcome->erased, (uint8_t)flags);
    }
    wire_event_outcomes(wire, outcome);
    wire_u32(wire, &outcome->stored);
    wire_u32(wire, &outcome->duplicates);
}

void wire_customer_counters(struct wire *wire, struct customer_counters *counters)
{
    wire_u64(wire, &counters->customers);
    wire_u64(wire, &counters->profiles);
    wire_u64(wire, &counters->events);
    wire_u64(wire, &counters->events_erased);
    wire_u64(wire, &counters->memory_events);
    wire_u64(wire, &counters->sessions);
    wire_u64(wire, &counters->memory_bytes);
}

/* --- Recommendations ----------------------------------------------------------------- */

/* These have bytes of their own (shard/recommend): `encode` appends them, `decode` reads
 * them. A question that its own decoder refuses is no question. */
#define WIRE_OWN(wire, object, encode, decode)                                           \
    WIRE_NESTED(wire, encode, object, decode, (wire)->arena, object)

static bool has_source(uint32_t sources, enum recommend_source source)
{
    return (sources & 1u << source) != 0;
}

static void wire_list_check(struct wire *wire, uint32_t sources, struct list_check *check)
{
    if ((sources & LIST_CHECK_BIT) != 0) {
        WIRE_LIST(wire, check->keys, check->count, wire_fixed);
    }
}

static void wire_list_report(struct wire *wire, struct list_report *report)
{
    wire_u64(wire, &report->shard_id);
    wire_u64(wire, &report->applied_index);
    WIRE_LIST(wire, report->valid_from, report->count, wire_u64);
}

static void wire_list_reports(struct wire *wire, uint32_t sources,
                              struct list_reports *reports)
{
    if ((sources & LIST_CHECK_BIT) != 0) {
        WIRE_LIST(wire, reports->shards, reports->count, wire_list_report);
    }
}

static void wire_customer_search(struct wire *wire,
                                 struct recommend_customer_search *search)
{
    const uint32_t by_product = 1U << 29;
    const uint64_t bits =
        WIRE_FLAGS(wire, VARINT, search->sources, {by_product, &search->by_product});
    WIRE_SET(wire, search->sources, bits & ~by_product);
    if (has_source(search->sources, RECOMMEND_SOURCE_NEIGHBOURS)) {
        WIRE_OWN(wire, &search->neighbours, recommend_query_encode,
                 recommend_query_decode);
    }
    if (has_source(search->sources, RECOMMEND_SOURCE_WALK)) {
        WIRE_OWN(wire, &search->walk, walk_query_encode, walk_query_decode);
    }
    if (has_source(search->sources, RECOMMEND_SOURCE_WALK_THEN)) {
        WIRE_OWN(wire, &search->walk_then, walk_query_encode, walk_query_decode);
    }
    wire_list_check(wire, search->sources, &search->check);
}

static void wire_sku_search(struct wire *wire, struct recommend_sku_search *search)
{
    wire_u32(wire, &search->sources);
    if (has_source(search->sources, RECOMMEND_SOURCE_CONTENT)) {
        WIRE_OWN(wire, &search->content, content_query_encode, content_query_decode);
    }
    wire_u32(wire, &search->arrivals_pool);
    if (has_source(search->sources, RECOMMEND_SOURCE_WORDS)) {
        WIRE_OWN(wire, &search->words, content_query_encode, content_query_decode);
        wire_i64(wire, &search->words.from_ms);
    }
    wire_list_check(wire, search->sources, &search->check);
}

void wire_together(struct wire *wire, struct replica_query *query)
{
    uint32_t one = 1;
    struct together_query *together =
        wire_items(wire, query->together, &one, sizeof *together);
    if (together == NULL || one != 1) {
        wire_fail(wire);
        return;
    }
    struct together_pair *pairs =
        wire_items(wire, together->pairs, &together->pair_count, sizeof *pairs);
    for (uint32_t i = 0; i < together->pair_count; i++) {
        wire_fixed(wire, &pairs[i].item);
        wire_fixed(wire, &pairs[i].related);
        WIRE_BOUNDED(wire, pairs[i].kind, RECOMMEND_REASON_NEW);
    }
    WIRE_SET(wire, together->pairs, pairs);
    wire_u32(wire, &together->window);
    wire_fixed(wire, &together->exclude_session);
    const unsigned flags = WIRE_FLAGS(wire, BYTE, 0, {1, &together->exclude_customer},
                                      {2, &together->by_product});
    wire_require(wire, flags <= 3);
    wire_hash(wire, &together->customer);
    WIRE_SET(wire, query->together, together);
}

void wire_search(struct wire *wire, struct replica_query *query)
{
    if (query->kind == REPLICA_QUERY_SEARCH) {
        WIRE_EXACTLY(wire, query->customer_search, 1, wire_customer_search);
    } else if (query->kind == REPLICA_QUERY_SKU_SEARCH) {
        WIRE_EXACTLY(wire, query->sku_search, 1, wire_sku_search);
    } else {
        WIRE_LIST(wire, query->tokens.sku_hashes, query->tokens.sku_hash_count,
                  wire_fixed);
    }
}

static void wire_customer_found(struct wire *wire, struct recommend_customer_found *found)
{
    wire_u32(wire, &found->sources);
    if (has_source(found->sources, RECOMMEND_SOURCE_NEIGHBOURS)) {
        WIRE_OWN(wire, &found->neighbours, recommend_partial_encode,
                 recommend_partial_decode);
    }
    if (has_source(found->sources, RECOMMEND_SOURCE_WALK)) {
        WIRE_OWN(wire, &found->walk, walk_partial_encode, walk_partial_decode);
    }
    if (has_source(found->sources, RECOMMEND_SOURCE_WALK_THEN)) {
        WIRE_OWN(wire, &found->walk_then, walk_partial_encode, walk_partial_decode);
    }
    wire_list_reports(wire, found->sources, &found->reports);
}

static void wire_sku_found(struct wire *wire, struct recommend_sku_found *found)
{
    wire_u32(wire, &found->sources);
    if (has_source(found->sources, RECOMMEND_SOURCE_CONTENT)) {
        WIRE_OWN(wire, &found->content, recommend_partial_encode,
                 recommend_partial_decode);
    }
    if (has_source(found->sources, RECOMMEND_SOURCE_ARRIVALS)) {
        WIRE_OWN(wire, &found->arrivals, arrivals_list_encode, arrivals_list_decode);
    }
    if (has_source(found->sources, RECOMMEND_SOURCE_WORDS)) {
        WIRE_OWN(wire, &found->words, recommend_partial_encode, recommend_partial_decode);
    }
    wire_list_reports(wire, found->sources, &found->reports);
}

static void wire_tokens(struct wire *wire, struct recommend_tokens *tokens)
{
    WIRE_LIST(wire, tokens->tokens, tokens->token_count, wire_fixed);
}

void wire_found(struct wire *wire, const struct replica_query *query,
                struct replica_answer *answer)
{
    if (query->kind == REPLICA_QUERY_SEARCH) {
        WIRE_EXACTLY(wire, answer->customer_found, 1, wire_customer_found);
    } else if (query->kind == REPLICA_QUERY_SKU_SEARCH) {
        WIRE_EXACTLY(wire, answer->sku_found, 1, wire_sku_found);
    } else {
        WIRE_EXACTLY(wire, answer->tokens, query->tokens.sku_hash_count, wire_tokens);
    }
}
