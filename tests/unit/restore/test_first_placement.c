/* SPDX-License-Identifier: Apache-2.0 */
#include "server/restore/first_placement.h"

#include <stdlib.h>

#include "server/coordinator/shard_layout.h"
#include "shard/base/memory.h"
#include "shard/placement/plan.h"
#include "shard/storage/key.h"
#include "tests/lib/test.h"

struct fixture {
    struct backup_header header;
    struct spec spec;
    struct directory_node nodes[SPEC_NODES_MAX];
    struct directory directory;
};

/* The spec's shards, and its number of nodes in three zones. */
static struct fixture *fixture_new(const struct spec *spec)
{
    struct fixture *fixture = memory_zalloc(sizeof *fixture);
    struct backup_header *header = &fixture->header;
    struct layout layout = {0};
    shard_layout_even(&layout, spec->sku_shards, spec->customer_shards);
    header->shards = memory_zalloc((layout.shard_count + 1) * sizeof *header->shards);
    for (const struct layout_shard *shard = layout.shards;
         shard < layout.shards + layout.shard_count; shard++) {
        header->shards[header->shard_count++] = (struct backup_shard){
            .shard_id = shard->shard_id,
            .table = shard->table == LAYOUT_SKU ? KEY_TABLE_SKU : KEY_TABLE_CUSTOMER,
            .range_start = shard->start,
            .range_end = shard->end};
    }
    header->shards[header->shard_count++] = (struct backup_shard){
        .shard_id = DIRECTORY_SHARD_ID, .table = KEY_TABLE_DIRECTORY};
    layout_close(&layout);
    fixture->spec = *spec;
    fixture->spec.dead_after_ms = SPEC_DEAD_AFTER_MS_DEFAULT;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        struct directory_node *node = &fixture->nodes[i];
        *node =
            (struct directory_node){.peer_address = "peer", .client_address = "client"};
        (void)snprintf(node->name, sizeof node->name, "n%u", i);
        (void)snprintf(node->zone, sizeof node->zone, "z%u", i % 3);
        memcpy(fixture->spec.nodes[i].name, node->name, sizeof node->name);
    }
    directory_init(&fixture->directory);
    return fixture;
}

static void fixture_free(struct fixture *fixture)
{
    directory_close(&fixture->directory);
    backup_header_close(&fixture->header);
    free(fixture);
}

static enum status place(struct fixture *fixture, size_t voters)
{
    struct problem problem;
    return first_placement(&fixture->header, &fixture->spec, fixture->nodes, voters,
                           &fixture->directory, &problem);
}

static size_t replicas_on(const struct directory *directory, uint64_t node_id)
{
    size_t count = 0;
    for (size_t i = 0; i < directory->place_count; i++) {
        count += directory->places[i].node_id == node_id &&
                 directory->places[i].shard_id != DIRECTORY_SHARD_ID;
    }
    return count;
}

TEST(first_placement, spreads_replicas_evenly_and_leaves_the_planner_nothing_to_do)
{
    struct fixture *fixture = fixture_new(&(struct spec){.replication_factor = 3,
                                                         .sku_shards = 56,
                                                         .customer_shards = 14,
                                                         .node_count = 21});
    struct raft_members members;
    EXPECT_OK(place(fixture, 21));
    for (uint64_t node_id = 1; node_id <= 21; node_id++) {
        EXPECT_EQ(replicas_on(&fixture->directory, node_id), 10);
    }
    EXPECT_EQ(plan_next(&fixture->directory, NULL).step.action, DIRECTORY_ACTION_NONE);
    first_members(&fixture->directory, 70, &members);
    EXPECT_EQ(raft_members_voter_count(&members), 3);
    first_members(&fixture->directory, DIRECTORY_SHARD_ID, &members);
    EXPECT_EQ(members.count, 21);
    EXPECT_EQ(raft_members_voter_count(&members), PLACEMENT_VOTERS_MAX);
    fixture_free(fixture);
}

TEST(first_placement, gives_nothing_to_drained_nodes_or_readers_even_if_paused)
{
    struct fixture *fixture = fixture_new(&(struct spec){.replication_factor = 1,
                                                         .sku_shards = 4,
                                                         .customer_shards = 2,
                                                         .node_count = 4,
                                                         .paused = true});
    fixture->spec.nodes[0].drain = true;
    fixture->spec.nodes[3].reader = true;
    EXPECT_OK(place(fixture, 3));
    EXPECT_EQ(fixture->directory.node_count, 3);
    EXPECT_EQ(replicas_on(&fixture->directory, 1), 0);
    EXPECT_EQ(replicas_on(&fixture->directory, 2), 3);
    EXPECT_EQ(replicas_on(&fixture->directory, 3), 3);
    EXPECT(spec_equal(&fixture->directory.spec, &fixture->spec));
    fixture_free(fixture);
}

TEST(first_placement, refuses_fewer_nodes_than_replicas)
{
    struct fixture *fixture = fixture_new(&(struct spec){
        .replication_factor = 3, .sku_shards = 4, .customer_shards = 1, .node_count = 2});
    EXPECT_STATUS(place(fixture, 2), STATUS_INVALID);
    fixture_free(fixture);
}
