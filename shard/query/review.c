/* SPDX-License-Identifier: Apache-2.0 */
/* Pages of SKUs, and of views and wishes, for stock reviews. */

#include "shard/inventory/review.h"
#include "proto/souk/internal/v1/review.pb-c.h"
#include "shard/base/buffer.h"
#include "shard/customer/history_walk.h"
#include "shard/customer/person.h"
#include "shard/query/serve.h"

enum {
    DAY_MS = 24 * 60 * 60 * 1000,
    PAGE_ACTORS = 32,
    PAGE_COST = 2 * HISTORY_SHORT_COST,
    PAGE_EVENTS_MAX = 20000, /* only a single long history reaches it */
};

/* clang-format off */
QUERY_MESSAGE(review_page_request, ReviewPageRequest)
QUERY_MESSAGE(review_sku_page, ReviewSkuPage)
QUERY_MESSAGE(review_interest_page, ReviewInterestPage)
/* clang-format on */

/* --- SKUs ------------------------------------------------------------------------------ */

struct sku_page {
    struct arena *arena;
    PB(ReviewSkuPage) * response;
};

static PB(ReviewMoney) *
    sku_money(struct arena *arena, const struct inventory_money *money)
{
    PB(ReviewMoney) *out = arena_alloc(arena, sizeof *out);
    souk__internal__v1__review_money__init(out);
    out->currency = mapping_bytes(arena_slice(arena, slice_from_string(money->currency)));
    out->units = money->units;
    out->nanos = money->nanos;
    return out;
}

static void sku_visit(void *context, const struct inventory_sku *sku,
                      struct refusal_sum refused)
{
    struct sku_page *page = context;
    PB(ReviewSku) *out = QUERY_ADD(page->arena, page->response, skus);
    souk__internal__v1__review_sku__init(out);
    out->sku_id = mapping_bytes(arena_slice(page->arena, sku->sku_id));
    out->name = mapping_bytes(arena_slice(page->arena, sku->name));
    out->active = sku->state == SKU_STATE_ACTIVE;
    out->create_ms = sku->create_ms;
    out->unit_exponent = sku->unit_exponent;
    out->cost = sku_money(page->arena, &sku->cost);
    out->price = sku_money(page->arena, &sku->price);
    out->refused_holds = refused.holds;
    out->refused_units = refused.units;
}

enum status serve_review_skus(struct query_context *context,
                              const PB(ReviewPageRequest) * request,
                              PB(ReviewSkuPage) * response)
{
    struct sku_page page = {context->scratch, response};
    TRY(request->start_ms >= 0 ? STATUS_OK : STATUS_INVALID);
    return inventory_review(context->inventory, request->first,
                            request->start_ms / DAY_MS, sku_visit, &page,
                            &response->last);
}

/* --- Views and wishes ------------------------------------------------------------------ */

struct interest_scan {
    struct read_job job;
    PB(ReviewPageRequest) request;
    PB(ReviewInterestPage) response;
    struct history_copy *copies;
    size_t copy_count;
    size_t cost;
    bool is_long;
    struct buffer hashes;
    struct buffer times;
    struct buffer wishes;
};

/* Events that were recorded earlier cannot have occurred in the period. */
static int64_t interest_from_ms(const struct interest_scan *scan)
{
    return scan->request.start_ms - CUSTOMER_CLOCK_AHEAD_MS;
}

static bool interest_visit(void *context, const struct customer_event *event,
                           int64_t recorded_ms)
{
    struct interest_scan *scan = context;
    const protobuf_c_boolean wish = event->kind == CUSTOMER_EVENT_WISHLIST;
    if ((wish || event->kind == CUSTOMER_EVENT_VIEW) &&
        event->occurred_ms >= scan->request.start_ms) {
        uint64_t hash = hash64(event->sku_id, scan->request.hash_seed);
        buffer_append(&scan->hashes, &hash, sizeof hash);
        buffer_append(&scan->times, &event->occurred_ms, sizeof event->occurred_ms);
        buffer_append(&scan->wishes, &wish, sizeof wish);
    }
    return recorded_ms >= interest_from_ms(scan) &&
           scan->hashes.size < PAGE_EVENTS_MAX * sizeof(uint64_t);
}

static enum status interest_run(struct read_job *job, struct arena *arena,
                                struct slice *out_response)
{
    struct interest_scan *scan = CONTAINER_OF(job, struct interest_scan, job);
    PB(ReviewInterestPage) *response = &scan->response;
    for (size_t i = 0; i < scan->copy_count; i++) {
        TRY(history_copy_walk(&scan->copies[i], interest_visit, scan));
    }
    response->sku_hashes = (void *)scan->hashes.data;
    response->times_ms = (void *)scan->times.data;
    response->wishes = (void *)scan->wishes.data;
    response->n_sku_hashes = response->n_times_ms = response->n_wishes =
        scan->hashes.size / sizeof(uint64_t);
    return message_pack(&response->base, arena, out_response);
}

static void interest_close(struct read_job *job)
{
    struct interest_scan *scan = CONTAINER_OF(job, struct interest_scan, job);
    while (scan->copy_count > 0) {
        history_copy_close(&scan->copies[--scan->copy_count]);
    }
    buffer_close(&scan->hashes);
    buffer_close(&scan->times);
    buffer_close(&scan->wishes);
}

/* The actors with one hash are the parts of one person, so a page never ends among them. */
static enum status interest_copy(const struct customer_shard *shard,
                                 struct interest_scan *scan)
{
    uint64_t first = scan->request.first;
    struct hash128 after =
        first > 0 ? (struct hash128){first - 1, UINT64_MAX} : (struct hash128){0, 0};
    struct customer_actors actors;
    TRY(customer_actors(shard, after, PAGE_ACTORS, &scan->job.arena, &actors));
    scan->copies =
        arena_zalloc(&scan->job.arena, (actors.count + 1) * sizeof *scan->copies);
    scan->response.last = actors.through.high < scan->request.last ? actors.through.high
                                                                   : scan->request.last;
    for (uint32_t i = 0; i < actors.count; i++) {
        uint64_t hash = customer_hash(actors.ids[i]);
        if (hash > scan->response.last) {
            break;
        }
        if (i > 0 && hash != customer_hash(actors.ids[i - 1]) &&
            (scan->is_long || i >= PAGE_ACTORS || scan->cost >= PAGE_COST)) {
            scan->response.last = hash - 1;
            break;
        }
        const struct person_part part = person_part_of(shard, actors.ids[i]);
        if (part.counts && part.withdrawn == 0) {
            struct history_copy *copy = &scan->copies[scan->copy_count++];
            TRY(history_copy_open(shard, actors.ids[i], interest_from_ms(scan),
                                  &scan->job.arena, copy));
            scan->cost += copy->cost;
            scan->is_long = scan->is_long || history_copy_is_long(copy) ||
                            scan->cost >= UINT64_C(2) * PAGE_COST;
        }
    }
    return STATUS_OK;
}

/* Leaves out whoever has withdrawn a consent. */
enum status serve_review_interest(struct query_context *context,
                                  const PB(ReviewPageRequest) * request)
{
    static const struct read_job callbacks = {.run = interest_run,
                                              .close = interest_close};
    TRY(request->start_ms >= 0 ? STATUS_OK : STATUS_INVALID);
    struct interest_scan *scan = read_job_new(sizeof *scan, &callbacks, &context->result);
    scan->request = *request;
    souk__internal__v1__review_interest_page__init(&scan->response);
    enum status status = interest_copy(context->customers, scan);
    return read_job_finish(&scan->job, status, scan->is_long, &context->result);
}
