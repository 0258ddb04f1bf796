/* SPDX-License-Identifier: Apache-2.0 */
/* GetPlacement: compares this node's directory with what the shards' leaders report. Its parts
 * are the data shards by id, then the directory's group, then the directory itself. */
#include <stdio.h>

#include "server/coordinator/shard_layout.h"
#include "server/host/tend.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/cluster/cluster_spec.h"
#include "shard/base/feature_level.h"
#include "shard/placement/plan.h"
#include "shard/placement/rollout.h"
#include "shard/placement/split.h"

enum {
    PLACEMENT_LEADER_WAIT_US = 1000 * 1000,
    PLACEMENT_WAITING_BYTES = 400,
};

struct placement_report {
    const struct edge_many *many;
    const struct directory *directory;
    unsigned shard_count;
    struct reply reply;
    Souk__V1__GetPlacementResponse response;
    /* The first shard of each kind; 0: none. */
    uint64_t leaderless_shard_id;
    uint64_t misled_shard_id;
    uint64_t converting_shard_id; /* its split is committed, and its halves are loading */
    const Souk__V1__NodePlacement *refusing; /* the first whose refusal blocks the spec */
};

static struct placement_group report_group(const struct placement_report *report,
                                           unsigned index)
{
    const struct shard_request *part = report->many->scatter.parts[index];
    struct placement_group group = {.shard_id = part->call.shard_id};
    if (part->call.status == STATUS_OK) {
        tend_see(part->answer.replica, &group);
    }
    return group;
}

static void report_role(struct reply *reply, const struct spec_node *listed,
                        Souk__V1__NodePlacement *node)
{
    node->role = cluster_reply_role(reply, listed);
    node->group = reply_string(reply, listed != NULL ? listed->group : "");
}

static void report_nodes(struct placement_report *report)
{
    const struct directory *directory = report->directory;
    Souk__V1__GetPlacementResponse *response = &report->response;
    struct reply *reply = &report->reply;
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *known = &directory->nodes[i];
        Souk__V1__NodePlacement *node = response->nodes[response->n_nodes++];
        souk__v1__node_placement__init(node);
        node->node_id = known->node_id;
        node->name = cluster_reply_name(reply, directory, known->node_id);
        node->zone = reply_string(reply, directory_zone(directory, known));
        node->state = reply_string(reply, rollout_node_state(directory, known));
        node->address = reply_string(reply, known->client_address);
        node->memory_capacity_bytes = known->capacity.memory_bytes;
        node->disk_capacity_bytes = known->capacity.disk_bytes;
        report_role(reply, directory_listed(directory, known), node);
    }
    for (uint32_t i = 0; i < directory->spec.node_count; i++) {
        const struct spec_node *listed = &directory->spec.nodes[i];
        if (directory_find_name(directory, listed->name) == NULL) {
            Souk__V1__NodePlacement *node = response->nodes[response->n_nodes++];
            souk__v1__node_placement__init(node);
            node->name = reply_string(reply, listed->name);
            node->zone = reply_string(reply, listed->zone);
            node->state = reply_string(reply, "missing");
            report_role(reply, listed, node);
        }
    }
}

static void report_shard(struct placement_report *report, unsigned index)
{
    const struct directory *directory = report->directory;
    Souk__V1__GetPlacementResponse *response = &report->response;
    struct placement_group group = report_group(report, index);
    const struct placement_member *leader =
        placement_find_member(&group, group.leader_replica_id);
    bool sku = index < shard_map_count(report->many->edge.service->map, SHARD_MAP_SKU);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        Souk__V1__NodePlacement *node = response->nodes[i];
        *(sku ? &node->sku_replicas : &node->customer_replicas) +=
            directory_own_place(directory, group.shard_id, node->node_id) != NULL;
        *(sku ? &node->sku_leaders : &node->customer_leaders) +=
            leader != NULL && leader->node_id == node->node_id;
    }
    if (directory->generation == 0) {
        return;
    }
    if (rollout_under_replicated(directory, &group)) {
        response->under_replicated_shard_ids[response->n_under_replicated_shard_ids++] =
            group.shard_id;
    }
    if (leader != NULL && (!plan_converged(directory, &group) ||
                           !plan_readers_converged(directory, &group))) {
        response->changing_shard_ids[response->n_changing_shard_ids++] = group.shard_id;
    }
    if (layout_children(&directory->layout, group.shard_id) != NULL &&
        report->converting_shard_id == 0) {
        report->converting_shard_id = group.shard_id;
    }
    if (leader == NULL && report->leaderless_shard_id == 0) {
        report->leaderless_shard_id = group.shard_id;
    }
    if (rollout_misled(directory, &group) && report->misled_shard_id == 0) {
        report->misled_shard_id = group.shard_id;
    }
}

/* A listed member that the directory's leader does not hear, and that is not dead yet. */
static const char *report_silent_node(const struct placement_report *report,
                                      const struct placement_group *group)
{
    for (uint32_t i = 0; i < group->member_count; i++) {
        const struct directory_node *node =
            directory_find_node(report->directory, group->members[i].node_id);
        const struct spec_node *listed =
            node != NULL ? directory_listed(report->directory, node) : NULL;
        if (listed != NULL && !listed->drain && !node->dead && group->members[i].silent) {
            return listed->name;
        }
    }
    return NULL;
}

/* A split has ended when this node routes to its halves. */
static uint32_t report_splits(const struct placement_report *report)
{
    const struct directory *directory = report->directory;
    const struct shard_map *map = report->many->edge.service->map;
    const struct spec *spec = &directory->spec;
    struct layout first = {0};
    if (directory->layout.revision == 0) {
        shard_layout_of_map(map, &first);
    }
    uint32_t left = split_count_left(
        directory, directory->layout.revision > 0 ? &directory->layout : &first,
        map->virtual_buckets);
    layout_close(&first);
    bool unrouted = !spec->paused && report->shard_count <
                                         (size_t)spec->sku_shards + spec->customer_shards;
    return left == 0 && unrouted ? 1 : left;
}

/* Until then, the steps that are left are a guess. */
static bool report_awaits_sizes(const struct placement_report *report)
{
    return service_cluster_level(report->many->edge.service) >= FEATURE_LEVEL_3 &&
           report->directory->sizes.count < report->shard_count;
}

/* Names the most important thing that keeps the cluster from its spec; empty: nothing does. */
static void report_waiting(const struct placement_report *report,
                           char out[static PLACEMENT_WAITING_BYTES])
{
    const struct directory *directory = report->directory;
    const Souk__V1__GetPlacementResponse *response = &report->response;
    const struct placement_group group = report_group(report, report->shard_count);
    const char *silent = report_silent_node(report, &group), *what = NULL;
    bool paused = directory->spec.paused;
    uint64_t shard_id = 0;
    struct topology topology;
    topology_init(&topology, directory);
    out[0] = '\0';
    if (report->converting_shard_id != 0) {
        what = "the split of";
        shard_id = report->converting_shard_id;
    } else if (report->leaderless_shard_id != 0 || group.member_count == 0) {
        what = "a leader of";
        shard_id = report->leaderless_shard_id != 0 ? report->leaderless_shard_id
                                                    : (uint64_t)DIRECTORY_SHARD_ID;
    } else if (!paused && topology.missing != NULL) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "node %s to join", topology.missing);
    } else if (!paused && silent != NULL) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES,
                       "node %s to respond, or to count as dead after %llu s", silent,
                       (unsigned long long)directory->spec.dead_after_ms / 1000);
    } else if (response->n_changing_shard_ids > 0) {
        what = "a replica change of";
        shard_id = response->changing_shard_ids[0];
    } else if (report_splits(report) > 0) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "the split of a shard");
    } else if (response->steps_remaining > 0) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "the next step");
    } else if (!paused && report_awaits_sizes(report)) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "the sizes of the shards");
    } else if (report->refusing != NULL) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "room on node %s: %s",
                       report->refusing->name, report->refusing->refusal);
    } else if (!paused && response->n_under_replicated_shard_ids > 0) {
        what = "a node that can hold the missing replica of";
        shard_id = response->under_replicated_shard_ids[0];
    } else if (report->misled_shard_id != 0) {
        what = "the preferred leader to take over";
        shard_id = report->misled_shard_id;
    } else if (!paused && !rollout_directory_settled(directory, &group)) {
        what = "a change of voters in";
        shard_id = DIRECTORY_SHARD_ID;
    } else if (!paused && topology.missing_reader != NULL) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "node %s to join",
                       topology.missing_reader);
    }
    if (what != NULL) {
        (void)snprintf(out, PLACEMENT_WAITING_BYTES, "%s shard %llu", what,
                       (unsigned long long)shard_id);
    }
}

char *cluster_reply_refusal(struct reply *reply, const struct plan_room *room,
                            struct node_capacity capacity)
{
    char text[PLACEMENT_WAITING_BYTES];
    bool disk = room->lacks_disk;
    const double mib = 1 << 20;
    (void)snprintf(
        text, sizeof text,
        "shard %llu needs %.0f MiB of %s, and the node's replicas take %.0f of the %.0f "
        "MiB "
        "that it has for them; %s, or add nodes",
        (unsigned long long)room->refused.shard_id,
        (double)(disk ? room->refused.disk_bytes : room->refused.memory_bytes) / mib,
        disk ? "disk" : "memory",
        (double)(disk ? room->used.disk_bytes : room->used.memory_bytes) / mib,
        (double)(disk ? capacity.disk_bytes : capacity.memory_bytes) / mib,
        disk ? "enlarge its disk" : "raise its memory_budget_bytes");
    return reply_string(reply, text);
}

static void report_rooms(struct placement_report *report)
{
    const struct directory *directory = report->directory;
    struct plan_room rooms[DIRECTORY_NODES_MAX];
    plan_rooms(directory, rooms);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        Souk__V1__NodePlacement *node = report->response.nodes[i];
        node->replica_memory_bytes = rooms[i].used.memory_bytes;
        node->replica_disk_bytes = rooms[i].used.disk_bytes;
        if (rooms[i].refused.shard_id != 0) {
            node->refusal = cluster_reply_refusal(&report->reply, &rooms[i],
                                                  directory->nodes[i].capacity);
        }
        if (rooms[i].blocks && report->refusing == NULL && !report->reply.failed) {
            report->refusing = node;
        }
    }
}

static void report_progress(struct placement_report *report)
{
    Souk__V1__GetPlacementResponse *response = &report->response;
    size_t limit = cluster_preview_limit(&report->directory->spec);
    char waiting[PLACEMENT_WAITING_BYTES];
    struct directory copy;
    directory_init(&copy);
    directory_copy(&copy, report->directory);
    size_t steps = plan_preview(&copy, limit, NULL, NULL);
    directory_close(&copy);
    response->more_steps = steps > limit;
    response->steps_remaining =
        (uint32_t)(steps > limit ? limit : steps) + report_splits(report);
    report_rooms(report);
    report_waiting(report, waiting);
    response->reached = waiting[0] == '\0';
    response->waiting_for = reply_string(&report->reply, waiting);
}

static void report_send(struct edge_many *many, const struct directory *directory)
{
    struct placement_report report = {.many = many,
                                      .directory = directory,
                                      .shard_count = many->scatter.part_count - 2,
                                      .reply = {.arena = many->edge.arena},
                                      .response = SOUK__V1__GET_PLACEMENT_RESPONSE__INIT};
    Souk__V1__GetPlacementResponse *response = &report.response;
    struct reply *reply = &report.reply;
    response->generation = directory->generation;
    response->spec = cluster_reply_spec(reply, directory);
    REPLY_ARRAY(reply, response->nodes, DIRECTORY_NODES_MAX + SPEC_NODES_MAX);
    REPLY_ROOM(reply, response->under_replicated_shard_ids, report.shard_count);
    REPLY_ROOM(reply, response->changing_shard_ids, report.shard_count);
    if (!reply->failed) {
        report_nodes(&report);
        for (unsigned i = 0; i < report.shard_count; i++) {
            report_shard(&report, i);
        }
    }
    if (!reply->failed && directory->generation > 0) {
        report_progress(&report);
    }
    edge_reply(&many->edge, reply, &response->base);
}

static void report_gathered(struct edge_many *many)
{
    struct directory directory;
    if (!edge_failed(&many->edge, shard_request_directory(
                                      many->scatter.parts[many->scatter.part_count - 1],
                                      &directory))) {
        report_send(many, &directory);
    }
    directory_close(&directory);
}

RPC_INTAKE(GetPlacement, edge_many, many)
{
    uint64_t wait_us = service_now().monotonic_us + PLACEMENT_LEADER_WAIT_US;
    if (wait_us < edge->deadline_us) {
        edge->deadline_us = wait_us;
    }
    cluster_ask_groups(&many->scatter, true);
    scatter_add(&many->scatter, to_metadata())->query.kind = REPLICA_QUERY_DIRECTORY;
    edge_many_submit(many, report_gathered);
    return STATUS_OK;
}
