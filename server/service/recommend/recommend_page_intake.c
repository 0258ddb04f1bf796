/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a RecommendPageRequest, and makes a RecommendRequest and a plan of each part. */
#include <stdio.h>

#include "server/service/call/service_private.h"
#include "server/service/recommend/recommend_intake.h"
#include "server/service/recommend/recommend_page.h"

_Static_assert(PAGE_SLOTS_MAX *CONTENT_CHOICES_MAX <= RECOMMEND_FLOW_GIVEN_MAX,
               "every featured SKU is a given item");

static enum status page_memory(struct problem *problem)
{
    return check_failed(problem, "", STATUS_TOO_LARGE);
}

/* The first field that belongs to the page, or NULL. */
static const char *page_field_set(const Souk__V1__RecommendRequest *own)
{
    const struct {
        const char *name;
        bool set;
    } fields[] = {
        {"customer_id",
         own->actor_case == SOUK__V1__RECOMMEND_REQUEST__ACTOR_CUSTOMER_ID},
        {"visitor_id", own->actor_case == SOUK__V1__RECOMMEND_REQUEST__ACTOR_VISITOR_ID},
        {"profile_id", own->profile_id[0] != '\0'},
        {"session_items", own->n_session_items > 0},
        {"cart", own->n_cart > 0},
        {"stock", own->stock != NULL},
        {"budget", own->budget != NULL},
        {"read", own->read != NULL},
        {"context", own->context != NULL},
        {"no_personalization", own->no_personalization},
        {"separate_variants", own->separate_variants},
        {"missing_ranges_only", own->missing_ranges_only},
    };
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (fields[i].set) {
            return fields[i].name;
        }
    }
    return NULL;
}

static void page_fields_copy(const Souk__V1__RecommendPageRequest *page,
                             Souk__V1__RecommendRequest *out)
{
    if (page->actor_case == SOUK__V1__RECOMMEND_PAGE_REQUEST__ACTOR_CUSTOMER_ID) {
        out->actor_case = SOUK__V1__RECOMMEND_REQUEST__ACTOR_CUSTOMER_ID;
        out->customer_id = page->customer_id;
    } else if (page->actor_case == SOUK__V1__RECOMMEND_PAGE_REQUEST__ACTOR_VISITOR_ID) {
        out->actor_case = SOUK__V1__RECOMMEND_REQUEST__ACTOR_VISITOR_ID;
        out->visitor_id = page->visitor_id;
    }
    if (out->n_seeds == 0) {
        out->seeds = page->seeds;
        out->n_seeds = page->n_seeds;
    }
    out->profile_id = page->profile_id;
    out->session_items = page->session_items;
    out->n_session_items = page->n_session_items;
    out->cart = page->cart;
    out->n_cart = page->n_cart;
    out->stock = page->stock;
    out->budget = page->budget;
    out->read = page->read;
    out->context = page->context;
    out->no_personalization = page->no_personalization;
    out->separate_variants = page->separate_variants;
    out->missing_ranges_only = page->missing_ranges_only;
}

static enum status part_intake(struct page_call *call, struct page_part *part,
                               const Souk__V1__RecommendRequest *own,
                               struct problem *problem)
{
    part->call = call;
    part->request = *own;
    page_fields_copy(call->request, &part->request);
    part->run.edge = call->edge;
    part->run.edge.arena = arena_child(call->edge.arena, call->edge.arena->limit_bytes);
    part->run.items_arena = part->run.edge.arena;
    part->run.repeatable = true;
    part->run.request = &part->request;
    TRY(recommend_intake(&part->run, &part->request, problem));
    part->run.plan.page = &part->page;
    return STATUS_OK;
}

static enum status placement_intake(struct page_call *call, size_t index,
                                    struct problem *problem)
{
    const Souk__V1__RecommendRequest *own = call->request->placements[index];
    const char *shared = page_field_set(own);
    struct problem inner;
    if (shared != NULL) {
        problem_set(&inner, STATUS_INVALID, shared,
                    "%s: applies to the whole page; set it there", shared);
    } else if (part_intake(call, &call->parts[call->part_count++], own, &inner) ==
               STATUS_OK) {
        return STATUS_OK;
    }
    return problem_set(problem, inner.status,
                       FIELD_PATH("placements[%zu].%s", index, inner.field),
                       "placements[%zu]: %s", index, inner.message);
}

static enum status slot_intake(struct page_call *call, size_t index,
                               struct problem *problem)
{
    const char *name = call->request->content_slots[index];
    char path[64];
    (void)snprintf(path, sizeof path, "content_slots[%zu]", index);
    call->slots[index] = content_slots_find(call->document, name);
    if (call->slots[index] == NULL) {
        return problem_set(problem, STATUS_NOT_FOUND, path,
                           "the merchandising document has no content slot '%.64s'",
                           name);
    }
    for (size_t earlier = 0; earlier < index; earlier++) {
        REJECT_IF(call->slots[earlier] == call->slots[index], path,
                  "'%s' was named before; each once", name);
    }
    return STATUS_OK;
}

/* Gives the part the featured SKUs to read, under the exclude rules and caps for all placements. */
static enum status slots_intake(struct page_call *call, struct page_part *part,
                                struct problem *problem)
{
    struct recommend_plan *plan = &part->run.plan;
    struct arena *arena = part->run.edge.arena;
    struct placement *unnamed =
        arena_copy(arena, placement_at(PLACEMENT_TRENDING), sizeof *unnamed);
    uint64_t *featured = arena_alloc(arena, call->request->n_content_slots *
                                                CONTENT_CHOICES_MAX * sizeof *featured);
    uint32_t count = 0;
    if (unnamed == NULL || featured == NULL) {
        return page_memory(problem);
    }
    for (size_t i = 0; i < call->request->n_content_slots; i++) {
        TRY(slot_intake(call, i, problem));
        for (uint32_t n = 0; n < call->slots[i]->count; n++) {
            struct slice id = call->slots[i]->choices[n].featured_sku_id;
            featured[count] = hash64(id, plan->map->hash_seed);
            count += id.size > 0;
        }
    }
    unnamed->name = "";
    plan->placement = unnamed;
    plan->only_exclusions = true;
    plan->given = featured;
    plan->given_count = hash_list_sort(featured, count).count;
    plan->count = 1;
    part->page.slots = call->slots;
    part->page.slot_count = (uint32_t)call->request->n_content_slots;
    return STATUS_OK;
}

enum status page_intake(struct page_call *call, struct problem *problem)
{
    static const Souk__V1__RecommendRequest plain = SOUK__V1__RECOMMEND_REQUEST__INIT;
    const Souk__V1__RecommendPageRequest *request = call->request;
    struct arena *arena = call->edge.arena;
    size_t parts = request->n_placements + 1, shown = request->n_content_slots;
    TRY(check_count("placements", request->n_placements, request->n_content_slots == 0,
                    PAGE_PLACEMENTS_MAX, problem));
    TRY(check_count("content_slots", request->n_content_slots, 0, PAGE_SLOTS_MAX,
                    problem));
    call->parts = arena_zalloc(arena, parts * sizeof *call->parts);
    if (call->parts == NULL) {
        return page_memory(problem);
    }
    /* The part for the slots comes first, and also finds the faults of the page's own fields. */
    TRY(part_intake(call, call->parts, &plain, problem));
    if (request->n_content_slots > 0) {
        TRY(slots_intake(call, call->parts, problem));
    }
    call->part_count = 1;
    call->next = request->n_content_slots == 0;
    for (size_t i = 0; i < request->n_placements; i++) {
        TRY(placement_intake(call, i, problem));
        shown += call->parts[i + 1].run.plan.count;
    }
    call->skus = arena_alloc(arena, shown * sizeof *call->skus);
    call->products = arena_alloc(arena, shown * sizeof *call->products);
    call->stamps =
        arena_alloc(arena, parts * SESSION_TOKEN_SHARDS_MAX * sizeof *call->stamps);
    call->response.placements =
        (Souk__V1__RecommendResponse **)arena_alloc(arena, parts * sizeof(void *));
    return call->skus != NULL && call->products != NULL && call->stamps != NULL &&
                   call->response.placements != NULL
               ? STATUS_OK
               : page_memory(problem);
}
