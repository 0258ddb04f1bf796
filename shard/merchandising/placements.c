/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/placements.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"
#include "shard/merchandising/rules.h"

static bool is_search(const char *name)
{
    return strcmp(name, placement_at(PLACEMENT_SEARCH)->name) == 0;
}

static enum status exploration_compile(struct compiler *compiler,
                                       const Souk__V1__Exploration *spec,
                                       struct placement *out)
{
    _Static_assert(RULE_POSITION_MAX <= UINT8_MAX, "a position is a byte");
    bool searches = out->base == PLACEMENT_SEARCH;
    bool valid = spec->n_positions > 0 && spec->n_positions <= PLACEMENT_EXPLORED_MAX;
    for (uint32_t i = 0; i < out->source_count; i++) {
        searches |= out->sources[i].source == RECOMMEND_SOURCE_QUERY;
    }
    if (searches) {
        return compiler_fail(compiler, "exploration",
                             "a search has no exploration slots; boost or pin 'age_days "
                             "< 30' with a rule");
    }
    for (size_t i = 0; valid && i < spec->n_positions; i++) {
        valid = spec->positions[i] > (i > 0 ? spec->positions[i - 1] : 0) &&
                spec->positions[i] <= RULE_POSITION_MAX;
        out->explored[out->explored_count++] = (uint8_t)spec->positions[i];
    }
    compiler->document->level_4_field = "exploration";
    return valid ? STATUS_OK
                 : compiler_fail(
                       compiler, "exploration.positions",
                       "expected 1 to %d ascending positions from 1 to %d, such as [4]",
                       PLACEMENT_EXPLORED_MAX, RULE_POSITION_MAX);
}

static enum status placement_compile(struct compiler *compiler,
                                     const Souk__V1__NamedPlacement *spec,
                                     struct named_placement *out)
{
    const struct named_placement *base =
        merchandising_placement(compiler->document, spec->extends);
    struct problem problem;
    if (placement_find(slice_from_string(spec->name)) != NULL && !is_search(spec->name)) {
        return compiler_fail(compiler, "name", "'%s' is a built-in placement",
                             spec->name);
    }
    if (base == NULL) {
        return compiler_fail(compiler, "extends",
                             "expected a built-in placement, such as for-you or similar");
    }
    *out = *base;
    out->placement.name = spec->name;
    if (spec->sources[0] != '\0' &&
        placement_parse_sources(slice_from_string(spec->sources), &out->placement,
                                &problem) != STATUS_OK) {
        return compiler_fail(compiler, "sources", "%s",
                             problem.message + strlen("placements, "));
    }
    for (uint32_t i = 0; spec->sources[0] != '\0' && i < out->placement.source_count;
         i++) {
        if (out->placement.sources[i].source == RECOMMEND_SOURCE_WORDS ||
            out->placement.sources[i].source == RECOMMEND_SOURCE_QUERY) {
            compiler->document->level_3_field = "the sources words and query";
        }
    }
    return spec->exploration != NULL
               ? exploration_compile(compiler, spec->exploration, &out->placement)
               : STATUS_OK;
}

/* Whether the document refers to the built-in `search`, which earlier releases lack. */
static bool spec_names_search(const Souk__V1__MerchandisingSpec *spec, bool redefined)
{
    bool extended = false, named = false;
    for (size_t i = 0; i < spec->n_placements; i++) {
        extended |= is_search(spec->placements[i]->extends);
    }
    for (size_t i = 0; i < spec->n_rules; i++) {
        for (size_t n = 0; n < spec->rules[i]->n_placements; n++) {
            named |= is_search(spec->rules[i]->placements[n]);
        }
    }
    for (size_t i = 0; i < spec->n_experiments; i++) {
        named |= is_search(spec->experiments[i]->placement);
        for (size_t n = 0; n < spec->experiments[i]->n_variants; n++) {
            named |= is_search(spec->experiments[i]->variants[n]->placement);
        }
    }
    return extended || (named && !redefined);
}

/* A document's own `search` takes the place of the built-in one, which is newer than documents. */
static void placements_add(struct compiler *compiler, struct placements *placements,
                           struct named_placement *entries, uint32_t count)
{
    bool redefined = false;
    for (uint32_t i = 0; i < count; i++) {
        struct named_placement entry = entries[PLACEMENTS + i];
        entry.index =
            is_search(entry.placement.name) ? PLACEMENT_SEARCH : placements->count++;
        entries[entry.index] = entry;
        redefined |= entry.index == PLACEMENT_SEARCH;
    }
    if (spec_names_search(compiler->spec, redefined)) {
        compiler->document->level_3_field = "the placement search";
    }
}

enum status placements_compile(struct compiler *compiler)
{
    size_t count = compiler->spec->n_placements;
    TRY(compiler_section(compiler, "placements", compiler->spec->placements, count,
                         NAMED_PLACEMENTS_MAX));
    struct placements *placements = arena_alloc(compiler->arena, sizeof *placements);
    struct named_placement *entries =
        arena_alloc(compiler->arena, (PLACEMENTS + count) * sizeof *entries);
    for (uint32_t i = 0; i < PLACEMENTS; i++) {
        entries[i] = (struct named_placement){
            .placement = compiler->document->built_in->placements[i], .index = i};
    }
    *placements = (struct placements){.entries = entries, .count = PLACEMENTS};
    compiler->document->placements = placements;
    for (uint32_t i = 0; i < count; i++) {
        compiler_at(compiler, "placements", i);
        TRY(placement_compile(compiler, compiler->spec->placements[i],
                              &entries[PLACEMENTS + i]));
    }
    /* Only now, so that a base is a built-in one. */
    placements_add(compiler, placements, entries, (uint32_t)count);
    return STATUS_OK;
}

const struct named_placement *
merchandising_placement(const struct merchandising *document, const char *name)
{
    const struct placements *placements = document->placements;
    for (uint32_t i = 0; i < placements->count; i++) {
        if (strcmp(placements->entries[i].placement.name, name) == 0) {
            return &placements->entries[i];
        }
    }
    return NULL;
}
