/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/replica/facts_message.h"

#include <string.h>

#include "proto/souk/internal/v1/facts.pb-c.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"
#include "shard/replica/command_private.h"
#include "shard/replica/message.h"
#include "shard/replica/work.h"

/* A page ends at the first of these, to keep the shard's loop responsive. */
enum {
    PAGE_CUSTOMERS_MAX = 256,
    PAGE_EVENTS_MAX = 8192,
    PAGE_BYTES_MAX = 256 * 1024, /* of the arena */
};

enum status facts_page_request_pack(const struct facts_query *query, uint32_t count,
                                    struct arena *arena, struct replica_query *out_query)
{
    PB(FactsRequest) request = SOUK__INTERNAL__V1__FACTS_REQUEST__INIT;
    request.customer_high = query->customer.high;
    request.customer_low = query->customer.low;
    request.now_ms = query->now_ms;
    request.wants = query->wants;
    request.as_of = query->as_of;
    request.page_size = count;
    *out_query = (struct replica_query){.kind = REPLICA_QUERY_MESSAGE,
                                        .message.method = REPLICA_METHOD_FACTS};
    return message_pack(&request.base, arena, &out_query->message.request);
}

enum status facts_request_pack(const struct facts_query *query, struct arena *arena,
                               struct replica_query *out_query)
{
    return facts_page_request_pack(query, 0, arena, out_query);
}

/* --- The shard's end ------------------------------------------------------------------- */

static enum status facts_encode_lists(const struct facts *in, struct arena *arena,
                                      PB(Facts) * out)
{
    PB(FactsSpend) *spend = command_array(arena, in->spend_count, sizeof *spend);
    PB(FactsSku) *skus = command_array(arena, in->sku_count, sizeof *skus);
    out->spend = command_array(arena, in->spend_count, sizeof(void *));
    out->skus = command_array(arena, in->sku_count, sizeof(void *));
    if (spend == NULL || skus == NULL || out->spend == NULL || out->skus == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->spend_count; i++) {
        souk__internal__v1__facts_spend__init(&spend[i]);
        spend[i].currency = command_bytes(slice_from_string(in->spend[i].currency));
        spend[i].units = in->spend[i].units;
        spend[i].nanos = in->spend[i].nanos;
        out->spend[out->n_spend++] = &spend[i];
    }
    for (uint32_t i = 0; i < in->sku_count; i++) {
        souk__internal__v1__facts_sku__init(&skus[i]);
        skus[i].sku_id = command_bytes(in->skus[i].name);
        skus[i].purchases = in->skus[i].purchases;
        out->skus[out->n_skus++] = &skus[i];
    }
    return STATUS_OK;
}

static enum status facts_encode_digest(const struct facts_digest *in, struct arena *arena,
                                       PB(Facts) * facts)
{
    PB(FactsDigest) *out = facts->digest = arena_alloc(arena, sizeof *out);
    PB(FactsEvent) *events = command_array(arena, in->event_count, sizeof *events);
    if (out == NULL || events == NULL) {
        return STATUS_TOO_LARGE;
    }
    souk__internal__v1__facts_digest__init(out);
    out->owner_high = in->owner.high;
    out->owner_low = in->owner.low;
    out->links = command_array(arena, in->link_count, 2 * sizeof *out->links);
    out->events = command_array(arena, in->event_count, sizeof(void *));
    if (out->links == NULL || out->events == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < in->link_count; i++) {
        out->links[out->n_links++] = in->links[i].high;
        out->links[out->n_links++] = in->links[i].low;
    }
    for (uint32_t i = 0; i < in->event_count; i++) {
        const struct activity_event *event = &in->events[i];
        souk__internal__v1__facts_event__init(&events[i]);
        events[i].kind = event->kind;
        events[i].at_ms = event->at_ms;
        events[i].sku_hash = event->sku_hash;
        events[i].sku_id = command_bytes(event->sku_id);
        events[i].quantity = event->quantity;
        events[i].currency = command_bytes(slice_from_string(event->price.currency));
        events[i].units = event->price.units;
        events[i].nanos = event->price.nanos;
        out->events[out->n_events++] = &events[i];
    }
    return STATUS_OK;
}

static enum status facts_encode(const struct facts *in, struct arena *arena,
                                PB(FactsResponse) * response)
{
    PB(Facts) *out = arena_alloc(arena, sizeof *out);
    if (out == NULL) {
        return STATUS_TOO_LARGE;
    }
    response->facts[response->n_facts++] = out;
    souk__internal__v1__facts__init(out);
    out->withdrawn = in->withdrawn;
    out->now_ms = in->now_ms;
    out->stage = in->activity.stage;
    out->purchase_days = in->activity.purchase_days;
    out->first_ms = in->activity.first_ms;
    out->last_ms = in->activity.last_ms;
    out->next_ms = in->activity.next_ms;
    out->recency_days = in->activity.recency_days;
    out->churn_risk = in->churn_risk;
    out->expected_purchase_days = in->expected_purchase_days;
    out->lifetime_purchase_days = in->lifetime_purchase_days;
    if (in->profile.customer_id.size > 0) {
        struct buffer row = {0};
        row_profile_encode(&row, &in->profile);
        out->profile = command_bytes(arena_slice(arena, buffer_slice(&row)));
        buffer_close(&row);
        TRY(out->profile.len > 0 ? STATUS_OK : STATUS_TOO_LARGE);
    }
    TRY(in->digest != NULL ? facts_encode_digest(in->digest, arena, out) : STATUS_OK);
    return facts_encode_lists(in, arena, out);
}

/* Without the cache, which is for the actors who are shopping now. */
static enum status facts_serve_page(const struct customer_shard *shard,
                                    struct facts_query *query, uint32_t count,
                                    struct arena *arena, PB(FactsResponse) * response)
{
    size_t bytes_end = arena->used_bytes + PAGE_BYTES_MAX;
    uint32_t events = 0;
    for (uint32_t seen = 0;
         seen < count && events < PAGE_EVENTS_MAX && arena->used_bytes < bytes_end;
         seen++) {
        struct customer_profiles next;
        struct facts facts;
        TRY(customer_profiles(shard, query->customer, 1, arena, &next));
        query->customer = next.last;
        response->complete = next.complete;
        if (next.count == 0) {
            break;
        }
        TRY(facts_read(shard, NULL, query, arena, &facts));
        TRY(facts.withdrawn ? STATUS_OK : facts_encode(&facts, arena, response));
        events += facts.events_read;
    }
    response->last_high = query->customer.high;
    response->last_low = query->customer.low;
    return STATUS_OK;
}

enum status facts_serve(const struct customer_shard *shard, struct facts_cache *cache,
                        struct slice request, struct arena *arena,
                        struct slice *out_response)
{
    PB(FactsResponse) response = SOUK__INTERNAL__V1__FACTS_RESPONSE__INIT;
    PB(Facts) * room[PAGE_CUSTOMERS_MAX];
    ProtobufCMessage *message;
    struct facts facts;
    TRY(message_unpack(&souk__internal__v1__facts_request__descriptor, request, arena,
                       &message));
    const PB(FactsRequest) *in = (const void *)message;
    struct facts_query query = {.customer = {in->customer_high, in->customer_low},
                                .now_ms = in->now_ms,
                                .wants = in->wants,
                                .as_of = in->as_of};
    response.facts = room;
    if (in->page_size > 0) {
        uint32_t count =
            in->page_size < PAGE_CUSTOMERS_MAX ? in->page_size : PAGE_CUSTOMERS_MAX;
        TRY(facts_serve_page(shard, &query, count, arena, &response));
    } else {
        TRY(facts_read(shard, cache, &query, arena, &facts));
        TRY(facts_encode(&facts, arena, &response));
    }
    return message_pack(&response.base, arena, out_response);
}

/* --- The caller's end ------------------------------------------------------------------ */

static enum status facts_decode_digest(const PB(FactsDigest) * in, struct arena *arena,
                                       struct facts *facts)
{
    size_t link_count = in->n_links / 2;
    if (link_count > PERSONA_LINKS_MAX || in->n_events > FACTS_EVENTS_MAX) {
        return STATUS_CHECKSUM;
    }
    struct facts_digest *out = arena_alloc(arena, sizeof *out);
    struct hash128 *links = command_array(arena, link_count, sizeof *links);
    struct activity_event *events = command_array(arena, in->n_events, sizeof *events);
    if (out == NULL || links == NULL || events == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < link_count; i++) {
        links[i] = (struct hash128){in->links[2 * i], in->links[2 * i + 1]};
    }
    for (size_t i = 0; i < in->n_events; i++) {
        const PB(FactsEvent) *one = in->events[i];
        if (one->kind >= CUSTOMER_EVENT_KINDS || one->quantity < 1 ||
            one->currency.len >= sizeof events[i].price.currency) {
            return STATUS_CHECKSUM;
        }
        events[i] =
            (struct activity_event){.at_ms = one->at_ms,
                                    .sku_hash = one->sku_hash,
                                    .sku_id = command_slice(one->sku_id),
                                    .quantity = one->quantity,
                                    .price = {.units = one->units, .nanos = one->nanos},
                                    .kind = (enum customer_event_kind)one->kind};
        if (one->currency.len > 0) {
            memcpy(events[i].price.currency, one->currency.data, one->currency.len);
        }
    }
    *out = (struct facts_digest){.owner = {in->owner_high, in->owner_low},
                                 .links = links,
                                 .link_count = (uint32_t)link_count,
                                 .events = events,
                                 .event_count = (uint32_t)in->n_events};
    facts->digest = out;
    return STATUS_OK;
}

static enum status facts_decode(const PB(Facts) * in, struct arena *arena,
                                struct facts *out)
{
    struct customer_money *spend = command_array(arena, in->n_spend, sizeof *spend);
    struct favourite *skus = command_array(arena, in->n_skus, sizeof *skus);
    if (spend == NULL || skus == NULL) {
        return STATUS_TOO_LARGE;
    }
    if (in->stage > ACTIVITY_PURCHASED || in->n_skus > FACTS_SKUS_MAX) {
        return STATUS_CHECKSUM;
    }
    *out = (struct facts){.withdrawn = in->withdrawn,
                          .now_ms = in->now_ms,
                          .activity = {.stage = (enum activity_stage)in->stage,
                                       .purchase_days = in->purchase_days,
                                       .first_ms = in->first_ms,
                                       .last_ms = in->last_ms,
                                       .next_ms = in->next_ms,
                                       .recency_days = in->recency_days},
                          .churn_risk = in->churn_risk,
                          .expected_purchase_days = in->expected_purchase_days,
                          .lifetime_purchase_days = in->lifetime_purchase_days,
                          .spend = spend,
                          .spend_count = (uint32_t)in->n_spend,
                          .skus = skus,
                          .sku_count = (uint32_t)in->n_skus};
    for (size_t i = 0; i < in->n_spend; i++) {
        const PB(FactsSpend) *one = in->spend[i];
        if (one->currency.len == 0 || one->currency.len >= sizeof spend[i].currency) {
            return STATUS_CHECKSUM;
        }
        spend[i] = (struct customer_money){.units = one->units, .nanos = one->nanos};
        memcpy(spend[i].currency, one->currency.data, one->currency.len);
    }
    for (size_t i = 0; i < in->n_skus; i++) {
        skus[i] = (struct favourite){command_slice(in->skus[i]->sku_id),
                                     in->skus[i]->purchases};
    }
    TRY(in->digest != NULL ? facts_decode_digest(in->digest, arena, out) : STATUS_OK);
    return in->profile.len > 0
               ? row_profile_decode(command_slice(in->profile), arena, &out->profile)
               : STATUS_OK;
}

enum status facts_page_unpack(struct slice response, struct arena *arena,
                              struct facts_page *out_page)
{
    ProtobufCMessage *message;
    TRY(message_unpack(&souk__internal__v1__facts_response__descriptor, response, arena,
                       &message));
    const PB(FactsResponse) *in = (const void *)message;
    struct facts *facts = command_array(arena, in->n_facts, sizeof *facts);
    if (facts == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (size_t i = 0; i < in->n_facts; i++) {
        TRY(facts_decode(in->facts[i], arena, &facts[i]));
    }
    *out_page = (struct facts_page){.facts = facts,
                                    .count = (uint32_t)in->n_facts,
                                    .last = {in->last_high, in->last_low},
                                    .complete = in->complete};
    return STATUS_OK;
}

enum status facts_response_unpack(struct slice response, struct arena *arena,
                                  struct facts *out_facts)
{
    struct facts_page page;
    TRY(facts_page_unpack(response, arena, &page));
    if (page.count != 1) {
        return STATUS_CHECKSUM;
    }
    *out_facts = page.facts[0];
    return STATUS_OK;
}
