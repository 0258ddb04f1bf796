/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/first_placement.h"

#include <stdlib.h>

#include "server/coordinator/shard_layout.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"
#include "shard/placement/plan.h"
#include "shard/storage/key.h"

enum {
    FIRST_STEPS_PER_REPLICA = 16, /* the planner takes about two */
};

void first_layout(const struct backup_header *header, struct layout *out_layout)
{
    struct layout even = {0};
    for (size_t i = 0; i < header->shard_count; i++) {
        const struct backup_shard *shard = &header->shards[i];
        if (shard->table != KEY_TABLE_DIRECTORY) {
            layout_add(out_layout,
                       &(struct layout_shard){.shard_id = shard->shard_id,
                                              .table = shard->table == KEY_TABLE_SKU
                                                           ? LAYOUT_SKU
                                                           : LAYOUT_CUSTOMER,
                                              .start = shard->range_start,
                                              .end = shard->range_end});
        }
    }
    shard_layout_even(&even, layout_count(out_layout, LAYOUT_SKU),
                      layout_count(out_layout, LAYOUT_CUSTOMER));
    for (size_t i = 0; i < out_layout->shard_count; i++) {
        const struct layout_shard *usual =
            layout_find(&even, out_layout->shards[i].shard_id);
        out_layout->revision |=
            usual == NULL || usual->start != out_layout->shards[i].start;
    }
    layout_close(&even);
}

/* The first node begins with every shard, as a store does that becomes a cluster. */
static enum status first_join(const struct backup_header *header,
                              const struct directory_node *node,
                              struct directory *directory)
{
    struct directory_command command = {
        .kind = DIRECTORY_JOIN_NAMED,
        .peer_address = slice_from_string(node->peer_address),
        .client_address = slice_from_string(node->client_address),
        .name = slice_from_string(node->name),
        .zone = slice_from_string(node->zone)};
    if (directory->version > 0) {
        return directory_try(directory, &command);
    }
    struct directory_place *places = memory_zalloc(header->shard_count * sizeof *places);
    for (size_t i = 0; i < header->shard_count; i++) {
        places[i].shard_id = places[i].replica_id = header->shards[i].shard_id;
    }
    command.kind = DIRECTORY_INIT;
    command.node_id = 1;
    command.places = places;
    command.place_count = header->shard_count;
    enum status status = directory_try(directory, &command);
    free(places);
    command.kind = DIRECTORY_NAME;
    return status == STATUS_OK ? directory_try(directory, &command) : status;
}

/* Runs the planner to its end, and forgets the replicas that it moved away: they never existed. */
static enum status first_settle(struct directory *directory, size_t shard_count,
                                struct problem *problem)
{
    size_t limit = FIRST_STEPS_PER_REPLICA * shard_count * SPEC_FACTOR_MAX, kept = 0;
    bool paused = directory->spec.paused;
    directory->spec.paused = false;
    size_t steps = plan_preview(directory, limit, NULL, NULL);
    directory->spec.paused = paused;
    for (size_t i = 0; i < directory->place_count; i++) {
        if (!directory->places[i].leaving) {
            directory->places[kept++] = directory->places[i];
        }
    }
    directory->place_count = kept;
    return steps <= limit
               ? STATUS_OK
               : problem_set(problem, STATUS_INVALID, "manifest",
                             "no placement of the shards reaches the manifest");
}

enum status first_placement(const struct backup_header *header, const struct spec *spec,
                            const struct directory_node *nodes, size_t node_count,
                            struct directory *out, struct problem *problem)
{
    struct spec voters = *spec;
    first_layout(header, &out->layout);
    uint32_t sku_shards = layout_count(&out->layout, LAYOUT_SKU);
    uint32_t customer_shards = layout_count(&out->layout, LAYOUT_CUSTOMER);
    if (out->layout.revision == 0) {
        layout_close(&out->layout);
        out->layout = (struct layout){0};
    }
    /* Readers join later, and the preview would invent them. */
    voters.node_count = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        if (!spec->nodes[i].reader) {
            voters.nodes[voters.node_count++] = spec->nodes[i];
        }
    }
    const struct directory_command set_spec = {.kind = DIRECTORY_SET_SPEC,
                                               .spec = &voters};
    for (size_t i = 0; i < node_count; i++) {
        if (first_join(header, &nodes[i], out) != STATUS_OK ||
            directory_try(out, &set_spec) != STATUS_OK) {
            return problem_set(
                problem, STATUS_INVALID, "peer_advertise",
                "node %s has an invalid zone, or an address that others cannot reach",
                nodes[i].name);
        }
    }
    TRY(topology_check_spec(out, spec, sku_shards, customer_shards, problem));
    TRY(first_settle(out, header->shard_count, problem));
    out->spec = *spec;
    return STATUS_OK;
}

void first_members(const struct directory *directory, uint64_t shard_id,
                   struct raft_members *out_members)
{
    struct raft_member members[DIRECTORY_NODES_MAX];
    node_set voters = topology_voters(directory, PLACEMENT_VOTERS_MAX);
    size_t first, count = directory_shard_places(directory, shard_id, &first);
    for (size_t i = 0; i < count; i++) {
        const struct directory_place *place = &directory->places[first + i];
        bool votes = shard_id != DIRECTORY_SHARD_ID ||
                     (voters & topology_node(directory, place->node_id)) != 0;
        members[i] = (struct raft_member){.replica_id = place->replica_id,
                                          .node_id = place->node_id,
                                          .role = votes ? RAFT_VOTER : RAFT_LEARNER};
    }
    enum status status = raft_members_make(out_members, members, (uint32_t)count);
    ASSERT(status == STATUS_OK);
}
