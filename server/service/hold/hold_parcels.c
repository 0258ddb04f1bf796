/* SPDX-License-Identifier: Apache-2.0 */
/* The plan is only a preference, so a hold whose stock has changed since is still made. */
#include "server/service/hold/hold_parcels.h"

#include <stdlib.h>
#include <string.h>

#include "server/coordinator/parcel_plan.h"
#include "server/service/call/kit_read.h"
#include "server/service/call/service_private.h"
#include "server/service/hold/hold_change.h"
#include "shard/inventory/kit.h"
#include "shard/inventory/sourcing.h"
#include "shard/query/sku_types.h"
#include "shard/replica/command.h"

struct parcels {
    struct edge_one *one;
    struct edge_many *many;
    struct inventory_command command;
    edge_finish *finish;
    struct inventory_hold_line *lines; /* those without a location, summed by SKU */
    uint32_t line_count;
};

static enum status parcels_fill(struct shard_request *part, void *user)
{
    const struct parcels *parcels = user;
    const struct inventory_hold_create *hold = &parcels->command.hold_create;
    struct inventory_hold_line *lines =
        arena_alloc(part->arena, part->item_count * sizeof *lines);
    if (lines == NULL) {
        return STATUS_TOO_LARGE;
    }
    for (uint32_t i = 0; i < part->item_count; i++) {
        lines[i] = parcels->lines[part->items[i]];
    }
    const struct inventory_command asked = {
        .kind = INVENTORY_HOLD_CREATE,
        .hold_create = {.lines = lines,
                        .line_count = part->item_count,
                        .channel = hold->channel,
                        .near = hold->near,
                        .replaces = hold->replaces,
                        .replace_count = hold->replace_count}};
    SHARD_QUERY(part, SOURCING, NULL);
    return command_encode_sku(&asked, part->arena, &part->query.message.request);
}

static bool parcels_named(const struct inventory_hold_create *hold,
                          struct slice location_id)
{
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (slice_equal(hold->lines[i].location_id, location_id)) {
            return true;
        }
    }
    return false;
}

static struct sourcing_offer *parcels_offers(const struct scatter *scatter,
                                             size_t *out_count)
{
    struct buffer offers = {0};
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const struct sourcing_offers *found = part->response;
        for (size_t i = 0; part->status == STATUS_OK && i < found->count; i++) {
            struct sourcing_offer offer = found->offers[i];
            if (offer.line < part->item_count) {
                offer.line = part->items[offer.line];
                buffer_append(&offers, &offer, sizeof offer);
            }
        }
    }
    struct sourcing_offer *sorted = arena_alloc(scatter->arena, offers.size + 1);
    *out_count = offers.size / sizeof *sorted;
    if (*out_count > 0) {
        memcpy(sorted, offers.data, offers.size);
        qsort(sorted, *out_count, sizeof *sorted, sourcing_compare);
    }
    buffer_close(&offers);
    return sorted;
}

static void parcels_prefer(struct buffer *preferred, struct slice location_id)
{
    buffer_append_slice(preferred, location_id);
    buffer_append(preferred, "", 1);
}

/* A location that a line names sends a parcel anyway, so it takes all the lines that it can. */
static void parcels_plan(const struct parcels *parcels, const struct scatter *scatter,
                         struct buffer *preferred)
{
    size_t count;
    const struct sourcing_offer *offers = parcels_offers(scatter, &count);
    struct slice *ids = arena_alloc(scatter->arena, (count + 1) * sizeof *ids);
    uint32_t *numbers = arena_alloc(scatter->arena, (count + 1) * sizeof *numbers);
    struct parcel_option *options =
        arena_alloc(scatter->arena, (count + 1) * sizeof *options);
    bool *placed = arena_zalloc(scatter->arena, parcels->line_count + 1), named = false;
    struct parcel_problem problem = {.options = options,
                                     .line_count = parcels->line_count};
    uint32_t chosen[INVENTORY_PREFERRED_MAX];
    for (size_t i = 0; i < count; i++) {
        const struct slice id = offers[i].option.location_id;
        if (i == 0 || !slice_equal(id, offers[i - 1].option.location_id)) {
            ids[problem.location_count++] = id;
            named = parcels_named(&parcels->command.hold_create, id);
            if (named) {
                parcels_prefer(preferred, id);
            }
        }
        numbers[i] = problem.location_count - 1;
        placed[offers[i].line] |= named;
    }
    for (size_t i = 0; i < count; i++) {
        if (!placed[offers[i].line]) {
            options[problem.option_count++] =
                (struct parcel_option){numbers[i], offers[i].line};
        }
    }
    count = parcel_plan(&problem, scatter->arena, INVENTORY_PREFERRED_MAX, chosen);
    for (size_t i = 0; i < count; i++) {
        parcels_prefer(preferred, ids[chosen[i]]);
    }
}

/* A split line also prefers the named locations that have only a part of it. The list is never left
 * empty, because that is how the line's shard knows to make few pieces. */
static void parcels_plan_split(const struct inventory_hold_create *hold,
                               struct buffer *preferred)
{
    for (uint32_t i = 0, named = 0; i < hold->line_count && named < INVENTORY_SPLIT_MAX;
         i++) {
        if (hold->lines[i].location_id.size > 0) {
            parcels_prefer(preferred, hold->lines[i].location_id);
            named++;
        }
    }
    if (preferred->size == 0) {
        parcels_prefer(preferred, slice_from_string(""));
    }
}

static void parcels_answered(struct edge_many *many)
{
    struct parcels *parcels = many->user;
    struct buffer preferred = {0};
    parcels_plan(parcels, &many->scatter, &preferred);
    if (parcels->command.hold_create.allow_split) {
        parcels_plan_split(&parcels->command.hold_create, &preferred);
    }
    parcels->command.hold_create.preferred =
        arena_slice(many->scatter.arena, buffer_slice(&preferred));
    buffer_close(&preferred);
    hold_propose(parcels->one, &parcels->command, parcels->finish);
}

static int line_compare(const void *left, const void *right)
{
    const struct inventory_hold_line *a = left, *b = right;
    return slice_compare(a->sku_id, b->sku_id);
}

static void parcels_sum_lines(struct parcels *parcels, struct arena *arena)
{
    const struct inventory_hold_create *hold = &parcels->command.hold_create;
    struct inventory_hold_line *lines =
        arena_copy(arena, hold->lines, hold->line_count * sizeof *lines);
    uint32_t count = 0;
    qsort(lines, hold->line_count, sizeof *lines, line_compare);
    for (uint32_t i = 0; i < hold->line_count; i++) {
        if (lines[i].location_id.size > 0) {
            continue;
        }
        if (count == 0 || !slice_equal(lines[count - 1].sku_id, lines[i].sku_id)) {
            lines[count++] = lines[i];
        } else if (lines[i].quantity <= INT64_MAX - lines[count - 1].quantity) {
            lines[count - 1].quantity += lines[i].quantity;
        }
    }
    parcels->lines = lines;
    parcels->line_count = count;
}

/* If a read has failed, the hold finds out by itself. */
static void parcels_ask(void *user, enum status status, uint64_t shard_id,
                        const struct slice *kits)
{
    struct parcels *parcels = user;
    struct scatter *scatter = &parcels->many->scatter;
    (void)shard_id;
    if (status == STATUS_OK &&
        kit_expand(&parcels->command, kits, scatter->arena) == STATUS_OK) {
        parcels_sum_lines(parcels, scatter->arena);
    }
    if (parcels->line_count == 0) {
        hold_propose(parcels->one, &parcels->command, parcels->finish);
        return;
    }
    uint64_t *keys = arena_alloc(scatter->arena, parcels->line_count * sizeof *keys);
    for (uint32_t i = 0; i < parcels->line_count; i++) {
        keys[i] =
            hash64(parcels->lines[i].sku_id, scatter->edge->service->map->hash_seed);
    }
    (void)scatter_group(scatter, SHARD_MAP_SKU, keys, parcels->line_count, parcels_fill,
                        parcels);
    edge_many_submit(parcels->many, parcels_answered);
}

void hold_parcels_propose(struct edge_one *one, const struct inventory_command *command,
                          edge_finish *finish)
{
    struct problem problem;
    if (service_check_command(one->edge.service, command, &problem) != STATUS_OK) {
        edge_fail(&one->edge, &problem);
        return;
    }
    struct edge_many *many = edge_many_from(&one->edge, one->request);
    if (many == NULL) {
        return;
    }
    struct parcels *parcels = many->user =
        arena_alloc(many->scatter.arena, sizeof *parcels);
    uint32_t count = 0;
    *parcels =
        (struct parcels){.one = one, .many = many, .command = *command, .finish = finish};
    const struct slice *ids = kit_asked(command, many->scatter.arena, &count);
    kit_read(&one->edge, ids, count, parcels_ask, parcels);
}
