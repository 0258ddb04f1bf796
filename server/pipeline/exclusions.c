/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/exclusions.h"

static uint64_t *exclusions_alloc(const struct stage_exclusions *self,
                                  const struct stage_env *env)
{
    const struct stage_history *history = self->history;
    size_t count = (size_t)env->plan->excluded_count + env->plan->session_item_count +
                   history->dismissed.count + history->purchased.count +
                   history->clicks.count + history->action_count + self->seeds->count +
                   stage_page_skus(env->plan).count + 2;
    return arena_alloc(env->arena, count * sizeof(uint64_t));
}

/* Writes what was seen and what is current, newest first, with duplicates. Returns the count. */
static uint32_t collect_seen(const struct stage_exclusions *self,
                             const struct recommend_plan *plan, bool seen, bool current,
                             uint64_t *out)
{
    const struct stage_history *history = self->history;
    uint32_t count = 0;
    if (current && history->clicks.count > 0) {
        out[count++] = history->clicks.hashes[history->clicks.count - 1];
    }
    if (current && plan->seed_count > 0) {
        out[count++] = plan->seeds[0];
    }
    for (uint32_t i = history->clicks.count; seen && i-- > 0;) {
        out[count++] = history->clicks.hashes[i];
    }
    for (uint32_t i = 0; seen && i < self->seeds->count; i++) {
        out[count++] = self->seeds->skus[i];
    }
    for (uint32_t i = history->action_count; seen && i-- > 0;) {
        out[count++] = history->actions[i].sku_hash;
    }
    for (uint32_t i = 0; i < count; i++) {
        out[i] = pooling_sku(self->seeds->pooling, out[i]);
    }
    return count;
}

static bool sibling_was_kept(const struct stage_pooling *pooling, uint64_t returned)
{
    const struct variant_query query = {.product = pooling_item(pooling, returned)};
    const struct variant_order bought = variants_in_order(&pooling->choice, &query);
    bool kept = false;
    for (uint32_t i = 0; bought.restricted && i < bought.skus.count; i++) {
        kept = kept || !hash_list_has(pooling->history->dismissed, bought.skus.hashes[i]);
    }
    return kept;
}

/* Sets `exchanged`, and returns the rest of what was dismissed or returned. */
static struct hash_list exclusions_split_dismissed(struct stage_exclusions *self,
                                                   const struct recommend_plan *plan)
{
    const struct stage_pooling *pooling = self->seeds->pooling;
    const struct hash_list all = self->history->dismissed;
    if (self->history->returned_count == 0 || !plan->by_product ||
        !pooling->choice.repeats_exactly || plan->given_count > 0) {
        return all;
    }
    uint64_t *hashes =
        arena_alloc(pooling->choice.arena, (all.count + 1) * sizeof *hashes);
    uint32_t rest = 0, first_exchanged = all.count;
    for (uint32_t i = 0; i < all.count; i++) {
        const bool exchanged =
            i < self->history->returned_count && sibling_was_kept(pooling, all.hashes[i]);
        hashes[exchanged ? --first_exchanged : rest++] = all.hashes[i];
    }
    self->exchanged = (struct hash_list){hashes + rest, all.count - rest};
    return (struct hash_list){hashes, rest};
}

static enum status exclusions_start(void *stage, struct stage_env *env)
{
    struct stage_exclusions *self = stage;
    const struct recommend_plan *plan = env->plan;
    const struct hash_list lists[] = {
        {plan->excluded, plan->is_search ? 0 : plan->excluded_count},
        stage_page_skus(plan),
        exclusions_split_dismissed(self, plan),
        self->history->purchased};
    uint32_t placement = plan->placement->exclusions;
    uint64_t *hashes = exclusions_alloc(self, env);
    TRY(stage_allocated(hashes));
    uint32_t count = collect_seen(
        self, plan, plan->exclude_seen || (placement & PLACEMENT_EXCLUDE_SEEN) != 0,
        plan->exclude_current || (placement & PLACEMENT_EXCLUDE_CURRENT) != 0, hashes);
    for (size_t l = 0; l < sizeof lists / sizeof lists[0]; l++) {
        for (uint32_t i = 0; i < lists[l].count; i++) {
            hashes[count++] = lists[l].hashes[i];
        }
    }
    /* A request that excludes its own session items is obeyed even without consent. */
    uint32_t session = self->history->clicks.count == 0 ? plan->session_item_count : 0;
    uint32_t newest =
        plan->exclude_seen ? session : stage_min(session, plan->exclude_current);
    for (uint32_t i = session - newest; i < session; i++) {
        hashes[count++] = plan->session_items[i];
    }
    self->skus = hash_list_sort(hashes, count);
    struct sku_set items;
    TRY(pooling_item_set(self->seeds->pooling, (struct sku_set){hashes, self->skus.count},
                         env->arena, &items));
    self->items = (struct hash_list){items.hashes, items.count};
    return STATUS_OK;
}

const struct stage_ops stage_exclusions_ops = {.start = exclusions_start};

/* Linear searches suffice: the lists are short, and this runs only for an empty answer. */
enum status exclusions_optional(const struct stage_exclusions *exclusions,
                                const struct stage_env *env, struct hash_list *out_list)
{
    const struct recommend_plan *plan = env->plan;
    const struct hash_list cart = {plan->excluded, plan->excluded_count};
    uint64_t *hashes = exclusions_alloc(exclusions, env);
    uint64_t *seen = exclusions_alloc(exclusions, env);
    if (hashes == NULL || seen == NULL) {
        return STATUS_TOO_LARGE;
    }
    const struct hash_list requested = {hashes,
                                        collect_seen(exclusions, plan, plan->exclude_seen,
                                                     plan->exclude_current, hashes)};
    struct hash_list kept = {seen, 0};
    uint32_t count = collect_seen(exclusions, plan, true, false, seen);
    for (uint32_t i = 0; i < count; i++) {
        if (hash_list_has_sorted(exclusions->skus, seen[i]) &&
            !hash_list_has(cart, seen[i]) &&
            !hash_list_has(stage_page_skus(plan), seen[i]) &&
            !hash_list_has(exclusions->history->dismissed, seen[i]) &&
            !hash_list_has_sorted(exclusions->history->purchased, seen[i]) &&
            !hash_list_has(requested, seen[i]) && !hash_list_has(kept, seen[i])) {
            seen[kept.count++] = seen[i];
        }
    }
    *out_list = kept;
    return STATUS_OK;
}
