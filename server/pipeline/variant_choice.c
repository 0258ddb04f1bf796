/* SPDX-License-Identifier: Apache-2.0 */
#include "server/pipeline/variant_choice.h"

#include <stdlib.h>

#include "shard/base/assert.h"

#define SIZE_DECAY 0.9F /* per newer action of the kind */

/* A purchase says most about a size. A view often names whichever variant the page opens with. */
enum size_signal {
    SIGNAL_PURCHASE,
    SIGNAL_INTENT,
    SIGNAL_VIEW,
    SIZE_SIGNALS,
};

struct size_learner {
    struct variant_choice *choice;
    float weights[SIZE_SIGNALS];
    uint32_t left[SIZE_SIGNALS]; /* SKUs that are still looked up */
};

static void size_learn(struct size_learner *learner, uint64_t sku_hash,
                       enum size_signal signal)
{
    struct variant_choice *choice = learner->choice;
    struct variant variant;
    if (learner->left[signal] == 0) {
        return;
    }
    learner->left[signal]--;
    if (!product_map_variant(choice->products, sku_hash, &variant) ||
        variant.traits[0] == 0) {
        return;
    }
    for (unsigned t = 0; t < VARIANT_TRAITS && variant.traits[t] != 0; t++) {
        uint32_t at = 0;
        while (at < choice->size_count && choice->sizes[at].trait != variant.traits[t]) {
            at++;
        }
        if (at < VARIANT_SIZES_MAX) {
            choice->size_count += at == choice->size_count;
            choice->sizes[at].trait = variant.traits[t];
            choice->sizes[at].weight += learner->weights[signal];
        }
    }
    learner->weights[signal] *= SIZE_DECAY;
}

enum status variant_choice_init(struct variant_choice *choice,
                                const struct stage_history *history,
                                const struct stage_env *env)
{
    const struct recommend_plan *plan = env->plan;
    const uint32_t sources = tier_sources(plan->placement, 0, UINT32_MAX);
    struct size_learner learner = {choice, {1e6F, 1e3F, 1}, {64, 16, 8}};
    *choice = (struct variant_choice){
        .products = env->tables->products,
        .buyers = env->tables->degrees[RECOMMEND_DEGREES_CUSTOMERS],
        .sessions = env->tables->degrees[RECOMMEND_DEGREES_SESSIONS],
        .arena = arena_child(env->arena, 0),
        .repeats_exactly = (sources & SOURCE_BIT(BUY_AGAIN)) != 0 && !plan->is_search};
    TRY(STAGE_NEW_ZEROED(env, choice->sizes, VARIANT_SIZES_MAX));
    for (uint32_t i = history->consented.action_count; i-- > 0;) {
        const struct customer_action *action = &history->consented.actions[i];
        const bool bought = action->kind == CUSTOMER_EVENT_PURCHASE;
        const bool viewed =
            action->kind == CUSTOMER_EVENT_VIEW || action->kind == CUSTOMER_EVENT_CLICK;
        size_learn(&learner, action->sku_hash,
                   bought   ? SIGNAL_PURCHASE
                   : viewed ? SIGNAL_VIEW
                            : SIGNAL_INTENT);
        if (bought || (sources & SOURCE_BIT(RECENTLY_VIEWED)) != 0) {
            TRY(hash_index_add(&choice->own, action->sku_hash, 2 * (i + 1) + bought,
                               choice->arena));
        }
    }
    choice->personal = choice->size_count > 0;
    learner = (struct size_learner){choice, {0, 1e3F, 10}, {0, 16, 16}};
    for (uint32_t i = 0; i < plan->excluded_count; i++) {
        size_learn(&learner, plan->excluded[i], SIGNAL_INTENT);
    }
    for (uint32_t i = 0; i < plan->seed_count; i++) {
        size_learn(&learner, plan->seeds[i], SIGNAL_VIEW);
    }
    for (uint32_t i = plan->session_item_count > 0 ? history->clicks.count : 0;
         i-- > 0;) {
        size_learn(&learner, history->clicks.hashes[i], SIGNAL_VIEW);
    }
    return STATUS_OK;
}

bool variant_was_bought(const struct variant_choice *choice, uint64_t sku_hash)
{
    uint32_t own = 0;
    return hash_index_find(&choice->own, sku_hash, &own) && own % 2 == 1;
}

/* --- The order ------------------------------------------------------------------------- */

struct scored_variant {
    uint64_t fit; /* preferred, own, size */
    uint64_t sales;
    uint64_t sku_hash;
};

struct scored_variants {
    struct scored_variant *items;
    uint32_t count;
    uint64_t best_fit;
    bool restricted;
};

static uint64_t variant_fit(const struct variant_choice *choice,
                            const struct variant_query *query,
                            const struct variant *variant)
{
    uint32_t own = 0;
    float size = 0;
    (void)hash_index_find(&choice->own, variant->sku_hash, &own);
    for (unsigned t = 0; t < VARIANT_TRAITS && variant->traits[t] != 0; t++) {
        for (uint32_t i = 0; i < choice->size_count; i++) {
            size += choice->sizes[i].trait == variant->traits[t] ? choice->sizes[i].weight
                                                                 : 0;
        }
    }
    const bool preferred =
        query->preferred != NULL && sku_set_has(query->preferred, variant->sku_hash);
    return (uint64_t)preferred << 63 | (uint64_t)own << 40 | (uint64_t)(size * 256);
}

static uint64_t variant_sales(const struct variant_choice *choice, uint64_t sku_hash)
{
    return (uint64_t)degree_table_items(choice->buyers, sku_hash) << 32 |
           (uint32_t)degree_table_items(choice->sessions, sku_hash);
}

/* Leaves the sales at 0. */
static struct scored_variants variants_score(const struct variant_choice *choice,
                                             const struct variant_query *query,
                                             struct arena *arena)
{
    const struct variant_list all =
        product_map_variants(choice->products, query->product, arena);
    struct scored_variants scored = {
        .items = arena_alloc(arena, (all.count + 1) * sizeof *scored.items)};
    const struct variant *model = NULL;
    for (const struct variant *each = all.items;
         all.count > 0 && each < all.items + all.count; each++) {
        scored.restricted |= choice->repeats_exactly && !query->all &&
                             variant_was_bought(choice, each->sku_hash);
        model = each->sku_hash == query->listed ? each : model;
    }
    for (const struct variant *each = all.items;
         all.count > 0 && each < all.items + all.count; each++) {
        const bool alike = model == NULL
                               ? query->listed == 0
                               : !query->keeps_style || each->style == model->style;
        if (alike && (!scored.restricted || variant_was_bought(choice, each->sku_hash))) {
            const uint64_t fit = variant_fit(choice, query, each);
            scored.items[scored.count++] =
                (struct scored_variant){fit, 0, each->sku_hash};
            scored.best_fit = fit > scored.best_fit ? fit : scored.best_fit;
        }
    }
    if (scored.count == 0) {
        scored.items[scored.count++] = (struct scored_variant){
            .sku_hash = query->listed != 0 ? query->listed : query->product};
    }
    return scored;
}

static int scored_variant_compare(const void *left, const void *right)
{
    const struct scored_variant *a = left, *b = right;
    if (a->fit != b->fit) {
        return a->fit > b->fit ? -1 : 1;
    }
    if (a->sales != b->sales) {
        return a->sales > b->sales ? -1 : 1;
    }
    return (a->sku_hash > b->sku_hash) - (a->sku_hash < b->sku_hash);
}

struct variant_order variants_in_order(const struct variant_choice *choice,
                                       const struct variant_query *query)
{
    _Alignas(16) uint8_t block[2048];
    struct arena scratch;
    arena_init(&scratch, block, sizeof block, 0);
    const struct scored_variants scored = variants_score(choice, query, &scratch);
    uint64_t *skus = arena_alloc(choice->arena, scored.count * sizeof *skus);
    for (uint32_t i = 0; i < scored.count; i++) {
        scored.items[i].sales = variant_sales(choice, scored.items[i].sku_hash);
    }
    qsort(scored.items, scored.count, sizeof *scored.items, scored_variant_compare);
    for (uint32_t i = 0; i < scored.count; i++) {
        skus[i] = scored.items[i].sku_hash;
    }
    arena_close(&scratch);
    return (struct variant_order){{skus, scored.count}, scored.restricted};
}

uint64_t variant_best(const struct variant_choice *choice,
                      const struct variant_query *query)
{
    _Alignas(16) uint8_t block[2048];
    struct arena scratch;
    arena_init(&scratch, block, sizeof block, 0);
    const struct scored_variants scored = variants_score(choice, query, &scratch);
    uint32_t ties = 0;
    for (uint32_t i = 0; i < scored.count; i++) {
        scored.items[ties] = scored.items[i];
        ties += scored.items[ties].fit == scored.best_fit;
    }
    ASSERT(ties > 0);
    struct scored_variant best = scored.items[0];
    for (uint32_t i = 0; ties > 1 && i < ties; i++) {
        scored.items[i].sales = variant_sales(choice, scored.items[i].sku_hash);
        best =
            scored_variant_compare(&scored.items[i], &best) < 0 ? scored.items[i] : best;
    }
    arena_close(&scratch);
    return best.sku_hash;
}
