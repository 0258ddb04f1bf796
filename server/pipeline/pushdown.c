/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/pushdown.h"

#include "shard/base/buffer.h"

/* Appends "AND PREFIX(condition)" unless the result is no filter for the SKU shards: it may be too
 * long or too deep, or read the stock. */
static void filter_narrow(struct buffer *text, const char *prefix, struct slice condition)
{
    const struct filter *filter;
    struct problem problem;
    struct arena arena;
    size_t size = text->size;
    buffer_append_slice(text, slice_from_string(size > 0 ? " AND " : ""));
    buffer_append_slice(text, slice_from_string(prefix));
    buffer_append(text, "(", 1);
    buffer_append_slice(text, condition);
    buffer_append(text, ")", 1);
    arena_init(&arena, NULL, 0, 0);
    if (filter_parse_at(buffer_slice(text), FILTER_ANY_TIME, &arena, &filter, &problem) !=
        STATUS_OK) {
        text->size = size;
    }
    arena_close(&arena);
}

static void update_filter(struct stage_pushdown *self, struct arena *arena)
{
    const struct rules *rules = self->targeting->rules;
    const uint32_t *dropped = self->selection->dropped_by_rule;
    struct buffer text = {0};
    buffer_append_slice(&text, self->preferences->filter_text);
    if (self->upsell->filter != NULL) {
        filter_narrow(&text, "", self->upsell->text);
    }
    for (uint32_t i = 0; dropped != NULL && i < rules->count; i++) {
        if (dropped[i] > 0 && rules->entries[i].action == RULE_EXCLUDE) {
            filter_narrow(&text, "NOT ", rules->entries[i].items_text);
        }
    }
    struct slice narrowed = arena_slice(arena, buffer_slice(&text));
    buffer_close(&text);
    self->filter = narrowed.size > 0 ? narrowed : self->filter;
}

static void closed_add(uint64_t *terms, uint32_t *count, uint64_t term)
{
    if (term != 0 && *count < ELIGIBILITY_TERMS_MAX) {
        terms[(*count)++] = term;
    }
}

/* Shown products close once the deferred variants could fill the answer. That stays true, because a
 * further item displaces at most one of them. */
static enum status update_closed(struct stage_pushdown *self, const struct stage_env *env)
{
    const struct shortlist *list = &self->selection->list;
    const struct hash_list excluded = self->products->excluded;
    uint64_t *terms = arena_alloc(env->arena, (2 * (size_t)list->count + excluded.count) *
                                                  sizeof *terms);
    uint32_t count = 0;
    TRY(stage_allocated(terms));
    struct shortlist filled = *list; /* shares the list's unused room */
    selection_fill(self->selection, env->plan, &filled);
    bool products = self->selection->dropped[DROP_VARIANT] > 0 &&
                    (filled.count == env->plan->count || env->plan->page != NULL);
    for (uint32_t i = 0; i < list->count; i++) {
        uint64_t group = list->items[i].group;
        closed_add(terms, &count, products ? list->items[i].product : 0);
        if (group != 0 && shortlist_group_size(list, group, i + 1) ==
                              env->plan->diversity_group_items_max) {
            closed_add(terms, &count, group);
        }
    }
    for (uint32_t i = 0; i < excluded.count; i++) {
        closed_add(terms, &count, excluded.hashes[i]);
    }
    self->closed = (struct hash_list){terms, count};
    return STATUS_OK;
}

/* The versions are sums of counters that only grow. */
static enum status pushdown_start(void *stage, struct stage_env *env)
{
    struct stage_pushdown *self = stage;
    const struct stage_selection *selection = self->selection;
    uint32_t filter = selection->dropping_rules + (self->upsell->filter != NULL);
    uint32_t closed = selection->list.count + selection->dropped[DROP_VARIANT] +
                      self->products->version;
    if (self->filter_version == 0) {
        self->filter = self->preferences->filter_text;
    }
    if (self->filter_version != filter) {
        self->filter_version = filter;
        update_filter(self, env->arena);
    }
    if (self->closed_version == closed) {
        return STATUS_OK;
    }
    self->closed_version = closed;
    return update_closed(self, env);
}

const struct stage_ops stage_pushdown_ops = {.start = pushdown_start};

enum status pushdown_ask(const struct stage_pushdown *pushdown, struct stage_env *env,
                         struct recommend_ask *ask, struct eligibility_query slice)
{
    const struct recommend_plan *plan = env->plan;
    slice.filter = pushdown->filter;
    slice.in_stock = plan->stock != RECOMMEND_STOCK_NONE;
    slice.location_ids = plan->location_ids;
    slice.location_count = plan->location_count;
    slice.demand = plan->demand;
    slice.without = pushdown->closed.hashes;
    slice.without_count = pushdown->closed.count;
    ask->eligibility = arena_copy(env->arena, &slice, sizeof slice);
    return stage_allocated(ask->eligibility);
}
