/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/recommend/recommend_page.h"

#include "proto/souk/v1/content.pb-c.h"
#include "server/pipeline/page_reads.h"
#include "server/service/call/service_private.h"
#include "server/service/explain/answer_memory.h"
#include "server/service/merchandising/holder.h"
#include "server/service/recommend/recommend_reply.h"

enum {
    PAGE_ITEMS_ON_LOOP_MAX = RECOMMEND_FLOW_COUNT_MAX, /* a job packs more */
    PAGE_PART_WORK_MIN = 4, /* of a part, when the page has used up its limit */
};

static void page_show(struct page_call *call, uint64_t sku_hash, uint64_t product)
{
    call->skus[call->shown_count] = sku_hash;
    call->products[call->shown_count++] = product;
}

/* --- Responses of parts ---------------------------------------------------------------- */

static char *slot_answer_id(const struct recommend_run *run,
                            const struct content_slot *slot, struct reply *reply)
{
    char text[UUID_TEXT_BYTES + 1];
    struct rng rng;
    rng_init(&rng, service_nonce());
    const struct answer_id id =
        answer_ring_name(answer_memory_ring(run->edge.service->answers, run->home), &rng,
                         run->flow.env.wall_ms, assignment_tag(slot->name));
    answer_id_format(&id, text);
    return reply_text(reply, slice_of(text, UUID_TEXT_BYTES));
}

static void slot_reply(const struct recommend_run *run, uint32_t index,
                       struct reply *reply, Souk__V1__ShownContent *out)
{
    const struct content_slot *slot = run->plan.page->slots[index];
    const struct slot_result *result = &run->flow.slots.results[index];
    souk__v1__shown_content__init(out);
    out->slot = reply_string(reply, slot->name);
    out->answer_id = slot_answer_id(run, slot, reply);
    out->experiment = recommend_reply_trial(&result->trial, reply);
    out->consent_used = recommend_reply_consent(result->personal, &out->n_consent_used);
    if (result->choice != NULL) {
        /* The page keeps the document until the response is sent. */
        const Souk__V1__Content *spec = result->choice->spec;
        out->name = spec->name;
        out->title = spec->title;
        out->body = spec->body;
        out->url = spec->url;
        out->image_url = spec->image_url;
        out->featured_sku_id = spec->featured_sku_id;
    }
}

static void page_take_slots(struct page_call *call, const struct recommend_run *run,
                            struct reply *reply)
{
    const struct recommend_flow *flow = &run->flow;
    Souk__V1__RecommendPageResponse *response = &call->response;
    REPLY_ARRAY(reply, response->content, flow->slots.count);
    response->content_coverage = recommend_reply_coverage(
        reply, &flow->coverage, flow->plan.missing_ranges_only, flow->env.wall_ms);
    for (uint32_t i = 0; i < flow->slots.count && !reply->failed; i++) {
        const struct stock_item *featured = flow->slots.results[i].featured;
        slot_reply(run, i, reply, response->content[response->n_content++]);
        if (featured != NULL) {
            page_show(call, featured->sku_hash,
                      products_term(&flow->plan, featured->sku));
        }
    }
}

static void page_take_placement(struct page_call *call, struct recommend_run *run,
                                struct reply *reply)
{
    Souk__V1__RecommendResponse *answer = reply_alloc(reply, sizeof *answer);
    if (answer == NULL) {
        return;
    }
    souk__v1__recommend_response__init(answer);
    recommend_reply_answer(run, reply, answer);
    call->response.placements[call->response.n_placements++] = answer;
    for (uint32_t i = 0; i < run->flow.answer.count; i++) {
        const struct recommend_shown *shown = &run->flow.answer.items[i];
        page_show(call, shown->item->sku_hash, shown->product);
    }
}

/* --- The sequence ---------------------------------------------------------------------- */

static void page_send(void *user)
{
    struct page_call *call = user;
    const struct merchandising *document = call->document;
    call->response.merchandising_version = document != NULL ? document->version : 0;
    edge_reply(&call->edge, NULL, &call->response.base); /* it may free the call */
    merchandising_unpin(document);
}

static void page_run_next(struct page_call *call);

static void page_pass_reads(struct page_call *call, const struct recommend_run *run)
{
    struct recommend_page_reads *reads = &call->parts[call->next].page.reads;
    uint32_t sources = 0;
    for (uint32_t i = call->next; i < call->part_count; i++) {
        sources |= tier_sources(call->parts[i].run.plan.placement, 0, 1);
    }
    *reads = run->plan.page->reads;
    page_reads_keep(reads, &run->flow, (sources & SOURCE_BIT(NEIGHBOURS)) != 0,
                    run->edge.arena);
}

static void part_finish(struct recommend_run *run)
{
    struct page_call *call = CONTAINER_OF(run, struct page_part, run)->call;
    const struct merchandising *document = call->document;
    struct reply reply = {.arena = run->edge.arena};
    if (!recommend_responds(run)) {
        merchandising_unpin(document);
        return;
    }
    if (stage_fills_slots(&run->plan)) {
        page_take_slots(call, run, &reply);
    } else {
        page_take_placement(call, run, &reply);
    }
    call->stamp_count += recommend_stamps(run, call->stamps + call->stamp_count);
    call->work_done += recommend_flow_work_done(&run->flow);
    call->costly |= run->items != NULL;
    if (reply.failed) {
        edge_fail_memory(&run->edge);
        merchandising_unpin(document);
    } else if (call->next < call->part_count) {
        page_pass_reads(call, run);
        page_run_next(call);
    } else {
        edge_trailers(&run->edge, call->stamps, call->stamp_count, false);
        edge_continue(&call->edge,
                      call->costly || call->shown_count > PAGE_ITEMS_ON_LOOP_MAX,
                      page_send, call);
    }
}

static void part_leave(struct recommend_run *run)
{
    rpc_call_unref(run->edge.rpc);
}

/* Of the time that is left, the next of n parts may use 2 / (n + 1): more than its share, since most
 * parts end early. */
static void page_run_next(struct page_call *call)
{
    uint32_t left = call->part_count - call->next;
    struct page_part *part = &call->parts[call->next++];
    struct recommend_plan *plan = &part->run.plan;
    uint64_t now_us = service_now().monotonic_us;
    plan->soft_us = call->soft_us > now_us
                        ? now_us + (call->soft_us - now_us) * 2 / (left + 1)
                        : call->soft_us;
    plan->grace_us = plan->soft_us + call->grace_us;
    if (plan->work_max != 0) {
        plan->degraded = call->work_done >= plan->work_max;
        plan->work_max =
            PAGE_PART_WORK_MIN + (plan->degraded ? 0 : plan->work_max - call->work_done);
    }
    plan->merchandising = merchandising_ref(call->document);
    part->page.skus = call->skus;
    part->page.products = call->products;
    part->page.shown_count = call->shown_count;
    part->run.finish = part_finish;
    part->run.leave = part_leave;
    rpc_call_ref(call->edge.rpc); /* late replies are written to the part's memory */
    recommend_run_start(&part->run);
}

RPC_INTAKE(RecommendPage, page_call, call)
{
    const struct merchandising *document = merchandising_pin(service->merchandising);
    call->request = request;
    call->document = document;
    souk__v1__recommend_page_response__init(&call->response);
    if (page_intake(call, problem) != STATUS_OK) {
        merchandising_unpin(document);
        return problem->status;
    }
    call->soft_us = call->parts[0].run.plan.soft_us;
    call->grace_us = call->parts[0].run.plan.grace_us - call->soft_us;
    page_run_next(call);
    return STATUS_OK;
}
