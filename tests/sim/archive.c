/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/archive.h"

#include <stdlib.h>

#include "shard/base/memory.h"
#include "shard/replica/replica_private.h"
#include "tests/sim/judge.h"
#include "tests/sim/world.h"

enum {
    ARCHIVE_PAGE = 1000,
};

struct archive_row {
    struct inventory_movement movement;
    bool listed;
};

void archive_init(struct sim_archive *archive)
{
    *archive = (struct sim_archive){0};
    arena_init(&archive->arena, NULL, 0, 0);
}

void archive_close(struct sim_archive *archive)
{
    arena_close(&archive->arena);
    free(archive->rows);
}

static void archive_add(struct sim_archive *archive,
                        const struct inventory_movement *movement, bool listed)
{
    memory_reserve((void **)&archive->rows, &archive->capacity, archive->count + 1,
                   sizeof *archive->rows);
    struct archive_row *row = &archive->rows[archive->count++];
    *row = (struct archive_row){*movement, listed};
    row->movement.sku_id = arena_slice(&archive->arena, movement->sku_id);
    row->movement.location_id = arena_slice(&archive->arena, movement->location_id);
    row->movement.to.location_id = arena_slice(&archive->arena, movement->to.location_id);
    row->movement.trace.lot = arena_slice(&archive->arena, movement->trace.lot);
    row->movement.trace.serials = arena_slice(&archive->arena, movement->trace.serials);
}

void archive_list(struct sim_world *world, const struct inventory_movement *movements,
                  uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        archive_add(&world->archive, &movements[i], true);
    }
}

/* --- Looking into replicas --------------------------------------------------------------- */

/* Reads the state machine itself, so that looking changes nothing in the run. */
static const struct inventory_answer *archive_read(const struct replica *replica,
                                                   const struct inventory_query *asked,
                                                   struct arena *arena)
{
    const struct replica_query query = {.kind = REPLICA_QUERY_INVENTORY,
                                        .inventory = *asked};
    struct replica_answer *answer = arena_zalloc(arena, sizeof *answer);
    replica->machine->ops->read(
        replica->machine,
        &(struct replica_read){.query = &query, .answer = answer, .arena = arena}, 0);
    return &answer->inventory;
}

static void archive_copy(struct sim_world *world, const struct replica *replica)
{
    uint64_t shard_id = replica_shard_id(replica),
             applied = replica_applied_index(replica);
    uint64_t *copied = &world->archive.copied[world_shard(world, shard_id)];
    struct inventory_query query = {.kind = INVENTORY_QUERY_FEED,
                                    .from = {shard_id, *copied + 1, 0},
                                    .page_size = ARCHIVE_PAGE};
    struct arena arena;
    if (applied <= *copied) {
        return;
    }
    arena_init(&arena, NULL, 0, 0);
    while (query.from.index != 0) {
        const struct inventory_answer *page = archive_read(replica, &query, &arena);
        if (page->status == STATUS_RESUME_POINT_COMPACTED) {
            world_violation(world, "retention",
                            "shard %llu trimmed its ledger up to index %llu, and no "
                            "replica was seen with the rows after %llu",
                            (unsigned long long)shard_id,
                            (unsigned long long)page->next.index,
                            (unsigned long long)*copied);
        }
        if (page->status != STATUS_OK) {
            break; /* a damaged replica; another one will do */
        }
        for (uint32_t i = 0; i < page->movement_count; i++) {
            archive_add(&world->archive, &page->movements[i], false);
        }
        query.from = page->next;
        *copied = query.from.index == 0 ? applied : *copied;
    }
    arena_close(&arena);
}

void archive_born(struct sim_world *world, unsigned place, uint64_t index)
{
    world->archive.copied[place] = index;
}

void archive_follow(struct sim_node *node)
{
    for (size_t i = 0; node->world->variant.ledger_retention_ms > 0 &&
                       i < host_replica_count(node->host);
         i++) {
        const struct replica *replica = host_replica_at(node->host, i);
        if (replica_kind(replica) == REPLICA_SKU && !install_freezes(&replica->install)) {
            archive_copy(node->world, replica);
        }
    }
}

/* Of the positions of all movements; the status if they cannot be read. */
static uint64_t archive_digest(const struct replica *replica)
{
    struct inventory_query query = {.kind = INVENTORY_QUERY_LEDGER,
                                    .page_size = ARCHIVE_PAGE};
    uint64_t digest = 0;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    do {
        const struct inventory_answer *page = archive_read(replica, &query, &arena);
        digest += (uint64_t)page->status;
        for (uint32_t i = 0; i < page->movement_count; i++) {
            const struct ledger_position *at = &page->movements[i].position;
            digest = hash_mix(hash_mix(digest + at->index) + at->sub);
        }
        query.page_token = page->next_page_token;
    } while (query.page_token.size > 0);
    arena_close(&arena);
    return digest;
}

void archive_compare(struct sim_world *world, unsigned place)
{
    const struct sim_shard *shard = &world->shards[place];
    uint64_t first = 0;
    for (unsigned i = 0; shard->kind == REPLICA_SKU && i < shard->member_count; i++) {
        uint64_t digest = archive_digest(
            host_replica(world->nodes[shard->members[i]].host, shard->shard_id));
        first = i == 0 ? digest : first;
        if (digest != first) {
            world_violation(world, "agreement",
                            "shard %llu has another ledger on node %u than on %u",
                            (unsigned long long)shard->shard_id, shard->members[i],
                            shard->members[0]);
        }
    }
}

/* --- At the end -------------------------------------------------------------------------- */

static int compare_positions(const struct ledger_position *a,
                             const struct ledger_position *b)
{
    if (a->index != b->index) {
        return a->index < b->index ? -1 : 1;
    }
    if (a->shard_id != b->shard_id) {
        return a->shard_id < b->shard_id ? -1 : 1;
    }
    return a->sub < b->sub ? -1 : a->sub > b->sub;
}

/* Listed rows come before their copies. */
static int compare_rows(const void *a, const void *b)
{
    const struct archive_row *left = a, *right = b;
    int order = compare_positions(&left->movement.position, &right->movement.position);
    return order != 0 ? order : right->listed - left->listed;
}

void archive_finish(struct sim_world *world)
{
    struct sim_archive *archive = &world->archive;
    int64_t young_ms = 0;
    for (unsigned i = 0; i < world->node_count; i++) {
        int64_t from_ms =
            node_now(&world->nodes[i]).wall_ms - world->variant.ledger_retention_ms;
        young_ms = from_ms > young_ms ? from_ms : young_ms;
    }
    if (archive->count > 0) {
        qsort(archive->rows, archive->count, sizeof *archive->rows, compare_rows);
    }
    for (size_t i = 0; i < archive->count; i++) {
        const struct archive_row *row = &archive->rows[i];
        const struct inventory_movement *movement = &row->movement;
        uint64_t owner = world_owner(world->map, SHARD_MAP_SKU,
                                     key_hash(movement->sku_id, SIM_HASH_SEED));
        unsigned place = world_shard(world, owner);
        if (!row->listed &&
            (movement->position.index > world->shards[place].listed_index ||
             (i > 0 &&
              compare_positions(&row[-1].movement.position, &movement->position) == 0))) {
            continue;
        }
        if (!row->listed && movement->log_ms > young_ms) {
            world_violation(world, "retention",
                            "shard %llu has lost its movement at index %llu early",
                            (unsigned long long)owner,
                            (unsigned long long)movement->position.index);
        }
        world->counts.trimmed += !row->listed;
        if (!streamer_row(world, owner, movement) &&
            (world->trade == NULL || !trade_movement(world->trade, movement))) {
            judge_ledger(&world->history, movement, 1);
        }
    }
}
