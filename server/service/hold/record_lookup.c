/* SPDX-License-Identifier: Apache-2.0 */
/* The reads that only some orders need before they are recorded. */
#include "server/service/hold/recording.h"

#include "shard/inventory/sourcing.h"
#include "shard/query/sku_types.h"
#include "shard/replica/command.h"

static bool lookup_failed(struct recording *recording)
{
    for (unsigned i = 0; i < recording->scatter.part_count; i++) {
        const struct shard_request *part = recording->scatter.parts[i];
        if (part->status != STATUS_OK) {
            edge_fail_call(&recording->edge, &part->call, part->status);
            return true;
        }
    }
    return false;
}

/* --- GTINs and aliases ----------------------------------------------------------------------- */

static void resolve_rename(struct order_statement *order, struct slice identifier,
                           struct slice sku_id)
{
    for (uint32_t i = 0; i < order->line_count; i++) {
        order->lines[i].sku_id = slice_equal(order->lines[i].sku_id, identifier)
                                     ? sku_id
                                     : order->lines[i].sku_id;
    }
    FACTS_EACH (fact, order->facts) {
        fact->sku_id = slice_equal(fact->sku_id, identifier) ? sku_id : fact->sku_id;
    }
}

static void resolve_got(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    if (lookup_failed(recording)) {
        return;
    }
    for (unsigned i = 0; i < scatter->part_count; i++) {
        const struct inventory_answer *answer = &scatter->parts[i]->answer.inventory;
        if (answer->sku_count > 0 ||
            (answer->has_alias && answer->alias.state == INVENTORY_ALIAS_BOUND)) {
            const struct slice sku_id =
                answer->sku_count > 0 ? answer->skus->sku_id : answer->alias.sku_id;
            resolve_rename(&recording->stated,
                           recording->sku_ids[scatter->parts[i]->items[0]], sku_id);
            record_want_sku(recording, sku_id);
        }
    }
    record_read(recording, recording->id);
}

bool record_resolve(struct recording *recording, const struct inventory_hold *order)
{
    struct scatter *scatter = &recording->scatter;
    bool asks = false;
    for (uint32_t i = 0;
         recording->stated.merges && !recording->resolved && i < recording->sku_count;
         i++) {
        bool known = recording->skus[i] != NULL;
        for (uint32_t k = 0; !known && order != NULL && k < order->line_count; k++) {
            known = slice_equal(order->lines[k].sku_id, recording->sku_ids[i]);
        }
        if (!known) {
            const struct slice id =
                inventory_identifier_canonical(recording->sku_ids[i], scatter->arena);
            struct shard_request *part = scatter_add(
                scatter, to_key(SHARD_MAP_SKU,
                                hash64(id, recording->edge.service->map->hash_seed)));
            part->query = INVENTORY_READ(IDENTIFIER, .identifier = id);
            part->items = arena_copy(scatter->arena, &i, sizeof i);
            asks = true;
        }
    }
    recording->resolved = true;
    if (asks) {
        scatter_run(scatter, resolve_got);
    }
    return asks;
}

/* --- Locations ------------------------------------------------------------------------------- */

static enum status source_fill(struct shard_request *part, void *user)
{
    const struct recording *recording = user;
    struct inventory_hold_line *lines =
        arena_alloc(part->arena, part->item_count * sizeof *lines);
    for (uint32_t i = 0; i < part->item_count; i++) {
        lines[i] = recording->unlocated[part->items[i]];
    }
    const struct inventory_command asked = {
        .kind = INVENTORY_HOLD_CREATE,
        .hold_create = {.lines = lines,
                        .line_count = part->item_count,
                        .channel = recording->stated.channel,
                        .allow_split = true}};
    SHARD_QUERY(part, SOURCING, NULL);
    return command_encode_sku(&asked, part->arena, &part->query.message.request);
}

/* If one location has enough for a new line, the SKU's shard picks it when the order is applied. */
static void source_got(struct scatter *scatter)
{
    struct recording *recording = CONTAINER_OF(scatter, struct recording, scatter);
    if (lookup_failed(recording)) {
        return;
    }
    for (unsigned p = 0; p < scatter->part_count; p++) {
        const struct shard_request *part = scatter->parts[p];
        const struct sourcing_offers *found = part->response;
        for (size_t i = 0; i < found->count && found->offers[i].line < part->item_count;
             i++) {
            const struct sourcing_option *option = &found->offers[i].option;
            const struct inventory_hold_line *line =
                &recording->unlocated[part->items[found->offers[i].line]];
            if (line->location_id.size > 0 || option->units < line->quantity) {
                facts_add(&recording->stated.stock,
                          (struct order_fact){.sku_id = line->sku_id,
                                              .location_id = option->location_id,
                                              .quantity = option->units},
                          scatter->arena);
            }
        }
    }
    record_read(recording, recording->id);
}

bool record_source(struct recording *recording, const struct inventory_hold *order)
{
    struct scatter *scatter = &recording->scatter;
    uint32_t count = 0;
    if (recording->stated.merges && !recording->sourced &&
        !recording->stated.stock_included) {
        recording->unlocated = order_statement_unlocated(&recording->complete, order,
                                                         scatter->arena, &count);
    }
    recording->sourced = true;
    if (count == 0) {
        return false;
    }
    uint64_t *keys = arena_alloc(scatter->arena, count * sizeof *keys);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = hash64(recording->unlocated[i].sku_id,
                         recording->edge.service->map->hash_seed);
    }
    (void)scatter_group(scatter, SHARD_MAP_SKU, keys, count, source_fill, recording);
    scatter_run(scatter, source_got);
    return true;
}
