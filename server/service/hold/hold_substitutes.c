/* SPDX-License-Identifier: Apache-2.0 */
#include "server/service/hold/hold_substitutes.h"

#include <stdio.h>

#include "proto/souk/v1/recommend.pb-c.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply.h"
#include "server/service/recommend/recommend_intake.h"

enum {
    SUBSTITUTES_MAX = 20,       /* of a line */
    SUBSTITUTES_MS = 200,       /* a refusal waits no longer for them */
    SUBSTITUTES_KEY_BYTES = 32, /* "lines[199].substitutes" */
    /* Of a line, so that all details of a refusal stay below 4 KiB. */
    SUBSTITUTES_TEXT_BYTES = 400,
};

/* One line's. */
struct substitute_run {
    struct recommend_run run;
    struct substitutes *all;
    char key[SUBSTITUTES_KEY_BYTES];
    char text[SUBSTITUTES_TEXT_BYTES];
};

/* The home loop's of the runs, once they have begun. */
struct substitutes {
    struct edge_one *one;
    unsigned open; /* not finished */
    struct rpc_detail notes[EDGE_NOTES_MAX];
    struct substitute_run lines[EDGE_NOTES_MAX];
};

enum status hold_substitutes_check(const Souk__V1__CreateHoldRequest *request,
                                   struct problem *problem)
{
    REJECT_IF(request->substitutes < 0 || request->substitutes > SUBSTITUTES_MAX,
              "substitutes", "0 to %d", SUBSTITUTES_MAX);
    return STATUS_OK;
}

/* --- Answers, on the home loop of the runs ----------------------------------------------- */

/* Those that are like it; what any placement falls back to is no substitute. */
static void substitutes_write(struct substitute_run *line)
{
    const struct recommend_flow *flow = &line->run.flow;
    size_t size = 0;
    for (uint32_t i = 0; flow->status == STATUS_OK && i < flow->answer.count; i++) {
        const struct recommend_shown *shown = &flow->answer.items[i];
        struct slice id = slice_of(NULL, 0);
        if (shown->stock != NULL && shown->stock->sku != NULL) {
            id = shown->stock->sku->sku_id;
        }
        if (shown->fallback || id.size == 0 ||
            size + id.size + 2 > SUBSTITUTES_TEXT_BYTES) {
            continue;
        }
        size +=
            (size_t)snprintf(line->text + size, SUBSTITUTES_TEXT_BYTES - size, "%s%.*s",
                             size > 0 ? "," : "", (int)id.size, (const char *)id.data);
    }
}

static void substitutes_found(struct recommend_run *run)
{
    struct substitute_run *line = CONTAINER_OF(run, struct substitute_run, run);
    struct substitutes *all = line->all;
    struct edge *edge = &all->one->edge;
    substitutes_write(line);
    if (line->text[0] != '\0') {
        all->notes[edge->note_count++] = (struct rpc_detail){line->key, line->text};
    }
    if (--all->open == 0) {
        edge->notes = all->notes;
        edge_refuse(all->one);
    }
}

static void substitutes_leave(struct recommend_run *run)
{
    rpc_call_unref(run->edge.rpc);
}

/* --- Questions ------------------------------------------------------------------------- */

/* What is like the line's SKU, and there in that quantity, where the line wants it. */
static Souk__V1__RecommendRequest *
substitutes_question(const Souk__V1__CreateHoldRequest *hold,
                     const struct inventory_shortage *shortage, struct reply *reply,
                     int64_t most_ms)
{
    static char placement[] = "similar";
    const Souk__V1__HoldLine *line = hold->lines[shortage->line];
    REPLY_BEGIN(reply, request, RecommendRequest, recommend_request);
    REPLY_BEGIN(reply, stock, StockFilter, stock_filter);
    REPLY_BEGIN(reply, budget, Budget, budget);
    request->placement = placement;
    request->count = hold->substitutes;
    request->no_personalization = true;
    request->separate_variants = true; /* another colour is often the best substitute */
    REPLY_EACH(reply, request, cart, hold->n_lines, hold->lines[i]->sku_id);
    request->seeds = (char **)(uintptr_t)&line->sku_id; /* read alone */
    request->n_seeds = 1;
    request->stock = stock;
    stock->location_ids = (char **)(uintptr_t)&line->location_id;
    stock->n_location_ids = line->location_id[0] != '\0';
    stock->channel = hold->channel;
    stock->min_quantity = shortage->requested;
    stock->allow_backorder = hold->allow_backorder;
    request->budget = budget;
    budget->soft = reply_duration_us(reply, (uint64_t)most_ms * 1000);
    return reply->failed ? NULL : request;
}

/* A run for each of the first lines that are short; NULL: nothing can be asked. */
static struct recommend_run *substitutes_runs(struct substitutes *all)
{
    struct edge_one *one = all->one;
    const struct inventory_outcome *outcome = &one->outcome->inventory;
    const Souk__V1__CreateHoldRequest *hold = one->request;
    int64_t most_ms = one->edge.service->settings->deadline_max_ms;
    struct reply reply = {.arena = one->edge.arena};
    struct recommend_run *first = NULL, **last = &first;
    most_ms = most_ms < SUBSTITUTES_MS ? most_ms : SUBSTITUTES_MS;
    for (uint32_t i = 0; i < outcome->shortage_count && all->open < EDGE_NOTES_MAX; i++) {
        const struct inventory_shortage *shortage = &outcome->shortages[i];
        struct substitute_run *line = &all->lines[all->open];
        const Souk__V1__RecommendRequest *request;
        struct problem problem;
        if (shortage->line >= hold->n_lines) {
            continue;
        }
        request = substitutes_question(hold, shortage, &reply, most_ms);
        line->all = all;
        line->run = (struct recommend_run){.edge = one->edge,
                                           .request = request,
                                           .finish = substitutes_found,
                                           .leave = substitutes_leave};
        snprintf(line->key, sizeof line->key, "lines[%u].substitutes", shortage->line);
        if (request == NULL ||
            recommend_intake(&line->run, request, &problem) != STATUS_OK) {
            return first;
        }
        line->run.plan.only_exclusions = true;
        *last = &line->run;
        last = &line->run.next;
        all->open++;
    }
    return first;
}

void hold_substitutes_refuse(struct edge_one *one)
{
    struct substitutes *all = NULL;
    struct recommend_run *first = NULL;
    if (one->outcome->status == STATUS_INSUFFICIENT_STOCK) {
        all = arena_zalloc(one->edge.arena, sizeof *all);
    }
    if (all != NULL) {
        all->one = one;
        first = substitutes_runs(all);
    }
    if (first == NULL) {
        edge_refuse(one);
        return;
    }
    for (unsigned i = 0; i < all->open; i++) {
        rpc_call_ref(one->edge.rpc); /* late answers are written to the runs' memory */
    }
    recommend_run_start(first);
}
