/* SPDX-License-Identifier: Apache-2.0 */
/* What segments need to know of one customer, or of a page of them. Needs feature level 2. */
#include "shard/query/customer_types.h"

#include <string.h>

#include "proto/souk/internal/v1/facts.pb-c.h"
#include "shard/customer/persona.h"
#include "shard/customer/row.h"
#include "shard/query/serve.h"

/* A page ends with a long history, or at the first of these, to keep the shard's loop responsive. */
enum {
    PAGE_CUSTOMERS_MAX = 256,
    PAGE_COST_MAX = 2 * HISTORY_SHORT_COST,
    PAGE_BYTES_MAX = 256 * 1024, /* of the arena */
};

/* The profile is sent as its stored row. */
static enum status profile_encode(const struct facts *in, PB(Facts) * out,
                                  struct arena *arena)
{
    struct buffer row = {0};
    if (in->profile.customer_id.size == 0) {
        return STATUS_OK;
    }
    row_profile_encode(&row, &in->profile);
    out->profile = mapping_bytes(arena_slice(arena, buffer_slice(&row)));
    buffer_close(&row);
    return out->profile.len > 0 ? STATUS_OK : STATUS_TOO_LARGE;
}

static enum status profile_decode(const PB(Facts) * in, struct facts *out,
                                  struct arena *arena)
{
    return in->profile.len > 0
               ? row_profile_decode(mapping_slice(in->profile), arena, &out->profile)
               : STATUS_OK;
}

/* clang-format off */
QUERY_CODEC(facts_request, FactsRequest, facts_request,
    (HALVES, customer, query.customer) (NUMBER, now_ms, query.now_ms) (NUMBER, wants, query.wants)
    (NUMBER, as_of, query.as_of) (BYTES, calendar, query.calendar) (NUMBER, page_size))

CODEC(facts_spend, FactsSpend, struct customer_money,
    (CHECK, in->currency.len > 0, STATUS_CHECKSUM) MONEY_ROWS)

CODEC(facts_sku, FactsSku, struct favourite, (BYTES, sku_id, name) (NUMBER, purchases))

CODEC(facts_event, FactsEvent, struct activity_event,
    (CHECK, in->kind < CUSTOMER_EVENT_KINDS && in->quantity >= 1, STATUS_CHECKSUM)
    (ENUM, kind) (NUMBER, at_ms) (NUMBER, sku_hash) (BYTES, sku_id) (NUMBER, quantity) (NUMBER, hold)
    (CHARS, currency, price.currency) (NUMBER, units, price.units) (NUMBER, nanos, price.nanos)
    (ENUM, origin) (NUMBER, actor) (NUMBER, counted) (ENUM, author) (NUMBER, session)
    (ENUM, value_flags, value.flags) (NUMBER, kept, value.kept) (NUMBER, total_units, value.total_units)
    (NUMBER, total_nanos, value.total_nanos))

CODEC(facts_digest, FactsDigest, struct facts_digest,
    (CHECK, in->n_links / 2 <= PERSONA_LINKS_MAX && in->n_events <= FACTS_EVENTS_MAX, STATUS_CHECKSUM)
    (HALVES, owner, owner) (PAIRS, links, links, link_count, PERSONA_LINKS_MAX, struct hash128, high, low)
    (LIST, events, events, event_count, FACTS_EVENTS_MAX, facts_event))

CODEC(facts, Facts, struct facts,
    (CHECK, in->stage <= ACTIVITY_PURCHASED && in->n_skus <= FACTS_SKUS_MAX, STATUS_CHECKSUM)
    (ENUM, stage, activity.stage)
    (NUMBER, purchase_days, activity.purchase_days)
    (NUMBER, first_ms, activity.first_ms)
    (NUMBER, last_ms, activity.last_ms)
    (NUMBER, next_ms, activity.next_ms)
    (NUMBER, recency_days, activity.recency_days)
    (LIST, spend, spend, spend_count, UINT32_MAX, facts_spend)
    (LIST, year_spend, year_spend, year_spend_count, UINT32_MAX, facts_spend) (NUMBER, year_orders)
    (LIST, skus, skus, sku_count, FACTS_SKUS_MAX, facts_sku)
    (SLICES, viewed, lists[INTEREST_VIEWED].sku_ids, lists[INTEREST_VIEWED].count, FACTS_SKUS_MAX)
    (SLICES, wishlist, lists[INTEREST_WISHLIST].sku_ids, lists[INTEREST_WISHLIST].count, FACTS_SKUS_MAX)
    (SLICES, cart, lists[INTEREST_CART].sku_ids, lists[INTEREST_CART].count, FACTS_SKUS_MAX)
    (POINTER, digest, digest, facts_digest) (CUSTOM, profile)
    (NUMBER, withdrawn) (NUMBER, now_ms) (NUMBER, churn_risk) (NUMBER, expected_purchase_days)
    (NUMBER, lifetime_purchase_days) (NUMBER, variant_key) (NUMBER, known) (NUMBER, truncated))

QUERY_CODEC(facts_response, FactsResponse, facts_page,
    (LIST, facts, facts, count, UINT32_MAX, facts) (HALVES, last, last) (NUMBER, complete))
/* clang-format on */

enum status facts_response_pack(const struct facts *facts, struct arena *arena,
                                struct slice *out_response)
{
    struct facts copy = *facts;
    return facts_response_to_bytes(&(struct facts_page){.facts = &copy, .count = 1},
                                   arena, out_response);
}

struct facts_job {
    struct read_job job;
    struct facts_page page;
    bool lists;   /* leaves out those without consent */
    bool pending; /* `reading` has begun, and is not in the page yet */
    struct facts_reading reading;
};

static enum status facts_job_add(struct facts_job *work)
{
    work->pending = false;
    TRY(facts_finish(&work->reading));
    if (!work->lists || !work->reading.facts.withdrawn) {
        work->page.facts[work->page.count++] = work->reading.facts;
    }
    return STATUS_OK;
}

static enum status facts_job_run(struct read_job *job, struct arena *arena,
                                 struct slice *out_response)
{
    struct facts_job *work = CONTAINER_OF(job, struct facts_job, job);
    TRY(work->pending ? facts_job_add(work) : STATUS_OK);
    return facts_response_to_bytes(&work->page, arena, out_response);
}

static void facts_job_close(struct read_job *job)
{
    facts_end(&CONTAINER_OF(job, struct facts_job, job)->reading);
}

/* Without the cache, which is for the actors who are shopping now. */
static enum status facts_job_list(const struct customer_shard *shard,
                                  struct facts_query *query, uint32_t count,
                                  struct facts_job *work)
{
    struct arena *arena = &work->job.arena;
    size_t bytes_end = arena->used_bytes + PAGE_BYTES_MAX, cost = 0;
    for (uint32_t seen = 0;
         seen < count && cost < PAGE_COST_MAX && arena->used_bytes < bytes_end; seen++) {
        struct customer_profiles next;
        TRY(customer_profiles(shard, query->customer, 1, arena, &next));
        work->page.last = query->customer = next.last;
        work->page.complete = next.complete;
        if (next.count == 0) {
            break;
        }
        if (customer_peek(shard, query->customer).linked) {
            continue; /* merged into another account */
        }
        TRY(facts_begin(shard, NULL, query, arena, &work->reading));
        work->pending = true;
        if (history_copy_is_long(&work->reading.history)) {
            break;
        }
        cost += work->reading.history.cost;
        TRY(facts_job_add(work));
        facts_end(&work->reading);
    }
    return STATUS_OK;
}

enum status serve_facts(struct query_context *context,
                        const struct facts_request *request)
{
    static const struct read_job callbacks = {.run = facts_job_run,
                                              .close = facts_job_close};
    const struct customer_shard *shard = context->customers;
    struct facts_request asked = *request;
    uint32_t count =
        asked.page_size < PAGE_CUSTOMERS_MAX ? asked.page_size : PAGE_CUSTOMERS_MAX;
    struct facts_job *work = read_job_new(sizeof *work, &callbacks, &context->result);
    asked.query.calendar = arena_slice(&work->job.arena, asked.query.calendar);
    work->lists = count > 0;
    work->pending = !work->lists;
    work->page.facts = arena_alloc(&work->job.arena, (count + 1) * sizeof(struct facts));
    enum status status = work->lists ? facts_job_list(shard, &asked.query, count, work)
                                     : facts_begin(shard, context->facts, &asked.query,
                                                   &work->job.arena, &work->reading);
    return read_job_finish(&work->job, status,
                           history_copy_is_long(&work->reading.history),
                           &context->result);
}

enum status facts_response_unpack(struct slice response, struct arena *arena,
                                  struct facts *out_facts)
{
    struct facts_page page;
    TRY(facts_response_from_bytes(response, arena, &page));
    if (page.count != 1) {
        return STATUS_CHECKSUM;
    }
    *out_facts = page.facts[0];
    return STATUS_OK;
}
