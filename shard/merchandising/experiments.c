/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/experiments.h"

#include <stdio.h>
#include <string.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/content_slots.h"
#include "shard/merchandising/promotions.h"

#define HOLDOUT "holdout"

static enum status experiment_placement(struct compiler *compiler, const char *name,
                                        const struct named_placement **out)
{
    if (name[0] != '\0' &&
        (*out = merchandising_placement(compiler->document, name)) == NULL) {
        return compiler_fail(compiler, "placement", "there is no placement '%.64s'",
                             name);
    }
    return STATUS_OK;
}

static uint32_t variant_weight(const Souk__V1__ExperimentVariant *variant)
{
    return variant->weight > 0 ? variant->weight : 1;
}

static enum status variant_promotion(struct compiler *compiler,
                                     const Souk__V1__ExperimentVariant *spec,
                                     size_t index, const struct experiment *experiment,
                                     struct promotion_set *promotions)
{
    const char *field = compiler_element(compiler, "promotions", index);
    uint32_t found = promotions_find(compiler->document->promotions,
                                     slice_from_string(spec->promotions[index]));
    if (found == PROMOTIONS_MAX) {
        return compiler_fail(compiler, field, "there is no promotion '%.64s'",
                             spec->promotions[index]);
    }
    for (const struct experiment *other = compiler->document->experiments->entries;
         other < experiment; other++) {
        if (promotion_set_has(&other->promotions, found)) {
            return compiler_fail(compiler, field, "is in the experiment '%s' already",
                                 other->name);
        }
    }
    promotion_set_put(promotions, found, true);
    return STATUS_OK;
}

static enum status variant_content(struct compiler *compiler,
                                   const Souk__V1__ExperimentVariant *spec,
                                   struct experiment *experiment,
                                   struct experiment_arm *arm)
{
    const struct content_slot *slot =
        experiment->placement != NULL ? experiment->placement->slot : NULL;
    if (spec->placement[0] != '\0' && (slot != NULL || arm->placement->slot != NULL)) {
        return compiler_fail(compiler, "placement",
                             "a content slot cannot replace or be replaced; list the "
                             "variant's content instead");
    }
    if (spec->n_content > 0 && slot == NULL) {
        return compiler_fail(compiler, "content",
                             "the experiment's placement must be a content slot");
    }
    for (size_t i = 0; i < spec->n_content; i++) {
        uint32_t index = content_slot_index(slot, spec->content[i]);
        if (index == slot->count) {
            return compiler_fail(compiler, compiler_element(compiler, "content", i),
                                 "the slot '%s' has no content '%.64s'", slot->name,
                                 spec->content[i]);
        }
        arm->content |= 1U << index;
    }
    experiment->content |= arm->content;
    return STATUS_OK;
}

static enum status variant_compile(struct compiler *compiler,
                                   const Souk__V1__ExperimentVariant *spec,
                                   struct experiment *experiment)
{
    uint32_t index = experiment->assignment.variant_count++;
    struct experiment_arm *arm = &experiment->arms[index];
    *arm =
        (struct experiment_arm){.name = spec->name, .placement = experiment->placement};
    experiment->assignment.weights[index] = variant_weight(spec);
    if (strcmp(spec->name, HOLDOUT) == 0) {
        return compiler_fail(compiler, "name",
                             "'" HOLDOUT "' is reserved; set holdout_percent instead");
    }
    if (spec->weight > ASSIGNMENT_WEIGHT_MAX) {
        return compiler_fail(compiler, "weight", "expected 1 to %d",
                             ASSIGNMENT_WEIGHT_MAX);
    }
    if (spec->placement[0] != '\0' && experiment->placement == NULL) {
        return compiler_fail(
            compiler, "placement",
            "the experiment must name the placement that this one replaces");
    }
    for (size_t i = 0; i < spec->n_promotions; i++) {
        TRY(variant_promotion(compiler, spec, i, experiment, &arm->promotions));
    }
    promotion_set_unite(&experiment->promotions, &arm->promotions);
    TRY(experiment_placement(compiler, spec->placement, &arm->placement));
    return variant_content(compiler, spec, experiment, arm);
}

/* Reports recompute each actor's variant, which must therefore hold for the whole period. */
static enum status experiment_check_change(struct compiler *compiler,
                                           const Souk__V1__Experiment *spec)
{
    for (size_t i = 0;
         compiler->previous != NULL && i < compiler->previous->n_experiments; i++) {
        const Souk__V1__Experiment *before = compiler->previous->experiments[i];
        if (strcmp(before->name, spec->name) != 0 ||
            before->start_time->seconds != spec->start_time->seconds) {
            continue;
        }
        bool same = before->n_variants == spec->n_variants;
        for (size_t v = 0; same && v < spec->n_variants; v++) {
            same =
                strcmp(before->variants[v]->name, spec->variants[v]->name) == 0 &&
                variant_weight(before->variants[v]) == variant_weight(spec->variants[v]);
        }
        if (!same || before->holdout_percent != spec->holdout_percent) {
            return compiler_fail(
                compiler, same ? "holdout_percent" : "variants",
                "this change moves customers between variants; set a new start_time too");
        }
    }
    return STATUS_OK;
}

static enum status experiment_check_rivals(struct compiler *compiler,
                                           const struct experiment *experiment)
{
    for (const struct experiment *other = compiler->document->experiments->entries;
         other < experiment; other++) {
        if (experiment->placement != NULL && other->placement == experiment->placement &&
            other->start_ms < experiment->end_ms &&
            experiment->start_ms < other->end_ms) {
            return compiler_fail(compiler, "placement",
                                 "is in the experiment '%s' at the same time",
                                 other->name);
        }
    }
    return STATUS_OK;
}

static enum status experiment_compile(struct compiler *compiler, size_t index,
                                      struct experiment *out)
{
    const Souk__V1__Experiment *spec = compiler->spec->experiments[index];
    char variants[COMPILER_PATH_BYTES];
    *out = (struct experiment){.name = spec->name,
                               .end_ms = INT64_MAX,
                               .assignment = {.salt = assignment_salt(spec->name),
                                              .holdout_percent = spec->holdout_percent}};
    compiler_at(compiler, "experiments", index);
    if (spec->start_time == NULL) {
        return compiler_fail(compiler, "start_time",
                             "is required, such as 2026-03-01T00:00:00Z");
    }
    TRY(compiler_time(compiler, "start_time", spec->start_time, &out->start_ms));
    TRY(compiler_time(compiler, "end_time", spec->end_time, &out->end_ms));
    if (out->end_ms <= out->start_ms) {
        return compiler_fail(compiler, "end_time", "must be after start_time");
    }
    if (spec->holdout_percent > 99) {
        return compiler_fail(compiler, "holdout_percent", "expected 0 to 99");
    }
    if (spec->n_variants < (spec->holdout_percent > 0 ? 1U : 2U)) {
        return compiler_fail(compiler, "variants",
                             "expected two variants, or one and holdout_percent");
    }
    TRY(experiment_placement(compiler, spec->placement, &out->placement));
    TRY(experiment_check_change(compiler, spec));
    TRY(experiment_check_rivals(compiler, out));
    (void)snprintf(variants, sizeof variants, "experiments[%zu].variants", index);
    TRY(compiler_section(compiler, variants, spec->variants, spec->n_variants,
                         ASSIGNMENT_VARIANTS_MAX));
    for (size_t i = 0; i < spec->n_variants; i++) {
        compiler_at(compiler, variants, i);
        TRY(variant_compile(compiler, spec->variants[i], out));
    }
    out->arms[spec->n_variants].name = HOLDOUT;
    return STATUS_OK;
}

/* An answer id names its placement by a short hash. */
static enum status experiments_check_tags(struct compiler *compiler)
{
    const struct placements *placements = compiler->document->placements;
    uint32_t tags[PLACEMENTS + NAMED_PLACEMENTS_MAX + CONTENT_SLOTS_MAX];
    for (uint32_t i = 0; i < placements->count; i++) {
        tags[i] = assignment_tag(placements->entries[i].placement.name);
        for (uint32_t earlier = 0; earlier < i; earlier++) {
            /* Documents from before `search` existed must still compile. */
            if (tags[earlier] == tags[i] && earlier != PLACEMENT_SEARCH) {
                compiler_at(compiler, "placements", i - PLACEMENTS);
                return compiler_fail(
                    compiler, "name",
                    "reports could not tell it from '%s'; choose another name",
                    placements->entries[earlier].placement.name);
            }
        }
    }
    return STATUS_OK;
}

/* A price under test depends on who asks, so it needs consent and is flagged as personalized. */
static void experiments_personalize(struct compiler *compiler,
                                    const struct promotion_set *tested)
{
    struct merchandising *document = compiler->document;
    struct promotions *promotions = arena_copy(
        compiler->arena, document->promotions,
        sizeof *promotions + document->promotions->count * sizeof promotions->all[0]);
    for (uint32_t i = 0; i < promotions->count; i++) {
        promotions->all[i].targeting.personal |= promotion_set_has(tested, i);
    }
    document->promotions = promotions;
    document->personal = true;
    document->facts_used |= UINT64_C(1) << FACT_CUSTOMER_ID;
}

enum status experiments_compile(struct compiler *compiler)
{
    size_t count = compiler->spec->n_experiments;
    struct promotion_set tested = {0};
    TRY(experiments_check_tags(compiler));
    TRY(compiler_section(compiler, "experiments", compiler->spec->experiments, count,
                         EXPERIMENTS_MAX));
    struct experiments *experiments = arena_alloc(compiler->arena, sizeof *experiments);
    struct experiment *entries =
        arena_alloc(compiler->arena, (count + 1) * sizeof *entries);
    *experiments = (struct experiments){.entries = entries, .count = (uint32_t)count};
    compiler->document->experiments = experiments;
    for (size_t i = 0; i < count; i++) {
        TRY(experiment_compile(compiler, i, &entries[i]));
        promotion_set_unite(&tested, &entries[i].promotions);
    }
    if (!promotion_set_empty(&tested)) {
        experiments_personalize(compiler, &tested);
    }
    return STATUS_OK;
}

const struct experiment *experiments_find(const struct merchandising *document,
                                          const char *name)
{
    for (uint32_t i = 0; document != NULL && i < document->experiments->count; i++) {
        if (strcmp(document->experiments->entries[i].name, name) == 0) {
            return &document->experiments->entries[i];
        }
    }
    return NULL;
}

const struct experiment *experiments_on(const struct merchandising *document,
                                        const char *placement, int64_t now_ms)
{
    for (uint32_t i = 0; document != NULL && i < document->experiments->count; i++) {
        const struct experiment *experiment = &document->experiments->entries[i];
        if (experiment->placement != NULL && experiment_runs(experiment, now_ms) &&
            strcmp(experiment->placement->placement.name, placement) == 0) {
            return experiment;
        }
    }
    return NULL;
}

struct promotion_set experiments_withheld(const struct merchandising *document,
                                          uint64_t actor, int64_t now_ms)
{
    struct promotion_set withheld = {0};
    for (uint32_t i = 0; document != NULL && i < document->experiments->count; i++) {
        const struct experiment *experiment = &document->experiments->entries[i];
        promotion_set_unite(&withheld, &experiment->promotions);
        if (!promotion_set_empty(&experiment->promotions) &&
            experiment_runs(experiment, now_ms)) {
            promotion_set_subtract(&withheld,
                                   &experiment_arm(experiment, actor)->promotions);
        }
    }
    return withheld;
}
