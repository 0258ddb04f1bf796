/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/placements.h"

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/merchandising/compiler.h"

static enum status placement_compile(struct compiler *compiler,
                                     const Souk__V1__NamedPlacement *spec,
                                     struct named_placement *out)
{
    const struct named_placement *base =
        merchandising_placement(compiler->document, spec->extends);
    struct problem problem;
    if (placement_find(slice_from_string(spec->name)) != NULL) {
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
    return STATUS_OK;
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
        entries[PLACEMENTS + i].index = PLACEMENTS + i;
    }
    placements->count += (uint32_t)count; /* only now, so that a base is a built-in one */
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
