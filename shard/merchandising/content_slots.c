/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/merchandising/content_slots.h"

#include <stdio.h>

#include "proto/souk/v1/merchandising.pb-c.h"
#include "shard/base/identifier.h"
#include "shard/merchandising/compiler.h"

_Static_assert(CONTENT_CHOICES_MAX <= 32, "a bit for each choice");

static enum status choice_compile(struct compiler *compiler,
                                  const Souk__V1__Content *spec,
                                  struct content_choice *out)
{
    const struct targeting_spec targeting = {spec->segments, spec->n_segments, spec->when,
                                             .schedule = spec->schedule};
    const char *const texts[][2] = {{"title", spec->title},
                                    {"body", spec->body},
                                    {"url", spec->url},
                                    {"image_url", spec->image_url}};
    *out = (struct content_choice){.spec = spec,
                                   .featured_sku_id =
                                       slice_from_string(spec->featured_sku_id),
                                   .require_stock = spec->require_stock};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (strlen(texts[i][1]) > CONTENT_TEXT_BYTES_MAX) {
            return compiler_fail(compiler, texts[i][0], "may have at most %d bytes",
                                 CONTENT_TEXT_BYTES_MAX);
        }
    }
    if (out->featured_sku_id.size == 0 && out->require_stock) {
        return compiler_fail(compiler, "require_stock", "needs a featured_sku_id");
    }
    if (out->featured_sku_id.size > 0 && !identifier_valid(out->featured_sku_id)) {
        return compiler_fail(compiler, "featured_sku_id", "must be " IDENTIFIER_RULE);
    }
    return compiler_targeting(compiler, &targeting, &out->targeting);
}

/* An answer id names its slot by a short hash, as it does a placement. */
static enum status slot_check_name(struct compiler *compiler, const char *name)
{
    const struct placements *placements = compiler->document->placements;
    if (merchandising_placement(compiler->document, name) != NULL) {
        return compiler_fail(compiler, "name", "'%s' is the name of a placement", name);
    }
    for (uint32_t i = 0; i < placements->count; i++) {
        const char *other = placements->entries[i].placement.name;
        if (assignment_tag(other) == assignment_tag(name)) {
            return compiler_fail(
                compiler, "name",
                "reports could not tell it from '%s'; choose another name", other);
        }
    }
    return STATUS_OK;
}

static enum status slot_compile(struct compiler *compiler, size_t index,
                                struct content_slot *out)
{
    const Souk__V1__ContentSlot *spec = compiler->spec->content_slots[index];
    char section[COMPILER_PATH_BYTES];
    compiler_at(compiler, "content_slots", index);
    TRY(slot_check_name(compiler, spec->name));
    if (spec->n_content == 0) {
        return compiler_fail(compiler, "content", "expected at least one entry");
    }
    (void)snprintf(section, sizeof section, "content_slots[%zu].content", index);
    TRY(compiler_section(compiler, section, spec->content, spec->n_content,
                         CONTENT_CHOICES_MAX));
    struct content_choice *choices =
        arena_alloc(compiler->arena, spec->n_content * sizeof *choices);
    for (size_t i = 0; i < spec->n_content; i++) {
        compiler_at(compiler, section, i);
        TRY(choice_compile(compiler, spec->content[i], &choices[i]));
    }
    *out = (struct content_slot){spec->name, choices, (uint32_t)spec->n_content};
    return STATUS_OK;
}

enum status content_slots_compile(struct compiler *compiler)
{
    struct merchandising *document = compiler->document;
    size_t count = compiler->spec->n_content_slots;
    if (count == 0) {
        return STATUS_OK;
    }
    TRY(compiler_section(compiler, "content_slots", compiler->spec->content_slots, count,
                         CONTENT_SLOTS_MAX));
    struct content_slot *slots = arena_alloc(compiler->arena, count * sizeof *slots);
    struct placements *placements =
        arena_copy(compiler->arena, document->placements, sizeof *placements);
    struct named_placement *entries =
        arena_alloc(compiler->arena, (placements->count + count) * sizeof *entries);
    placements->entries =
        memcpy(entries, placements->entries, placements->count * sizeof *entries);
    document->placements = placements;
    document->level_3_field = "content_slots";
    for (size_t i = 0; i < count; i++) {
        TRY(slot_compile(compiler, i, &slots[i]));
        entries[placements->count] =
            (struct named_placement){.placement.name = slots[i].name,
                                     .index = placements->count,
                                     .slot = &slots[i]};
        placements->count++;
    }
    return STATUS_OK;
}

const struct content_slot *content_slots_find(const struct merchandising *document,
                                              const char *name)
{
    const struct named_placement *found =
        document != NULL ? merchandising_placement(document, name) : NULL;
    return found != NULL ? found->slot : NULL;
}

uint32_t content_slot_index(const struct content_slot *slot, const char *name)
{
    uint32_t index = 0;
    while (index < slot->count && strcmp(slot->choices[index].spec->name, name) != 0) {
        index++;
    }
    return index;
}

uint32_t content_slot_offered(const struct merchandising *document,
                              const struct content_slot *slot,
                              const struct experiment_arm *arm)
{
    uint32_t offered = UINT32_MAX;
    if (arm != NULL && arm->placement == NULL) {
        return 0;
    }
    for (uint32_t i = 0; i < document->experiments->count; i++) {
        const struct experiment *experiment = &document->experiments->entries[i];
        if (experiment->placement != NULL && experiment->placement->slot == slot) {
            offered &= ~experiment->content;
        }
    }
    return offered | (arm != NULL ? arm->content : 0);
}
