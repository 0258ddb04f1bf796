/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ApplyClusterSpec: reads the directory through its log, checks the spec against it, previews
 * the steps on a copy, and stores the spec if the generation is still the one it read.
 */
#include "server/service/cluster/cluster_spec.h"

#include <stdio.h>

#include "server/coordinator/shard_layout.h"
#include "server/service/call/edge.h"
#include "server/service/call/service_private.h"
#include "server/service/convert/reply_fields.h"
#include "shard/base/feature_level.h"
#include "shard/placement/plan.h"
#include "shard/placement/split.h"
#include "shard/replica/command.h"

enum {
    SPEC_FACTOR_DEFAULT = 3,
    REFUSAL_TEXT_BYTES = 512,
    PREVIEW_WORK_MAX = 100000, /* steps times shards, for every 16 nodes */
};
#define SPEC_DEAD_AFTER_MS_MAX (INT64_C(365) * 24 * 60 * 60 * 1000)

struct spec_apply {
    struct edge edge;
    const Souk__V1__ApplyClusterSpecRequest *request;
    struct spec spec;
    struct shard_request proposal;
    struct reply reply;
    Souk__V1__ApplyClusterSpecResponse response;
};

size_t cluster_preview_limit(const struct spec *spec)
{
    return PREVIEW_WORK_MAX / ((size_t)spec->sku_shards + spec->customer_shards + 1) /
           ((spec->node_count + 15) / 16);
}

/* --- Messages -------------------------------------------------------------------------- */

static enum status spec_take_label(char out[static SPEC_LABEL_BYTES_MAX + 1],
                                   const char *text, size_t index, const char *key,
                                   struct problem *problem)
{
    bool required = strcmp(key, "name") == 0;
    if (spec_label_set(out, slice_from_string(text)) && (!required || text[0] != '\0')) {
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_INVALID,
                       FIELD_PATH("spec.nodes[%zu].%s", index, key),
                       "a node's %s is 1 to %d letters, digits, '.', '-' and '_'", key,
                       SPEC_LABEL_BYTES_MAX);
}

static enum status spec_take_node(const Souk__V1__NodeSpec *in, size_t index,
                                  struct spec_node *out, struct problem *problem)
{
    TRY(spec_take_label(out->name, in->name, index, "name", problem));
    TRY(spec_take_label(out->zone, in->zone, index, "zone", problem));
    TRY(spec_take_label(out->group, in->group, index, "group", problem));
    out->drain = in->drain;
    out->reader = strcmp(in->role, "reader") == 0;
    if (out->reader || in->role[0] == '\0' || strcmp(in->role, "voter") == 0) {
        return STATUS_OK;
    }
    return problem_set(problem, STATUS_INVALID, FIELD_PATH("spec.nodes[%zu].role", index),
                       "a node's role is voter or reader");
}

/* With a limit of size, the cluster may have split beyond the manifest's count. */
static uint32_t spec_take_count(bool splits, bool given, uint32_t count, uint32_t present)
{
    return given && (!splits || count > present) ? count : present;
}

enum status cluster_take_spec(const struct shard_map *map, bool skus_split,
                              const Souk__V1__ClusterSpec *in, struct spec *out,
                              struct problem *problem)
{
    int64_t dead_after_ms = SPEC_DEAD_AFTER_MS_DEFAULT;
    if (in == NULL) {
        return problem_set(problem, STATUS_INVALID, "spec", "spec is required");
    }
    if (in->n_nodes == 0 || in->n_nodes > SPEC_NODES_MAX) {
        return problem_set(problem, STATUS_INVALID, "spec.nodes",
                           "list 1 to %d nodes, not %zu", SPEC_NODES_MAX, in->n_nodes);
    }
    if (in->dead_after != NULL) {
        TRY(check_duration("spec.dead_after", in->dead_after, SPEC_DEAD_AFTER_MS_MAX,
                           &dead_after_ms, problem));
    }
    const Souk__V1__ShardCounts *shards =
        in->shards != NULL ? in->shards : &(Souk__V1__ShardCounts){0};
    *out = (struct spec){
        .replication_factor =
            in->_replication_factor_case ? in->replication_factor : SPEC_FACTOR_DEFAULT,
        .sku_shards =
            spec_take_count(skus_split || shards->max_bytes != 0, shards->_sku_case != 0,
                            shards->sku, shard_map_count(map, SHARD_MAP_SKU)),
        .customer_shards =
            spec_take_count(shards->max_bytes != 0, shards->_customer_case != 0,
                            shards->customer, shard_map_count(map, SHARD_MAP_CUSTOMER)),
        .shard_max_bytes = shards->max_bytes,
        .dead_after_ms = (uint64_t)dead_after_ms,
        .paused = in->paused,
        .node_count = (uint32_t)in->n_nodes};
    if (out->sku_shards > LAYOUT_PIECES) {
        return problem_set(problem, STATUS_INVALID, "spec.shards.sku",
                           "a cluster has at most %d SKU shards", LAYOUT_PIECES);
    }
    if (out->sku_shards > shard_map_count(map, SHARD_MAP_SKU)) {
        out->sku_shards_before = shard_map_count(map, SHARD_MAP_SKU);
    }
    if (out->customer_shards > map->virtual_buckets) {
        return problem_set(problem, STATUS_INVALID, "spec.shards.customer",
                           "a customer shard holds at least one virtual bucket, and the "
                           "cluster has %u of them",
                           map->virtual_buckets);
    }
    for (size_t i = 0; i < in->n_nodes; i++) {
        TRY(spec_take_node(in->nodes[i], i, &out->nodes[i], problem));
    }
    return STATUS_OK;
}

char *cluster_reply_role(struct reply *reply, const struct spec_node *listed)
{
    return reply_string(reply, listed != NULL && listed->reader ? "reader" : "voter");
}

/* clang-format off */
static REPLY_FIELDS(node_spec_reply, spec_node, NodeSpec, node_spec,
    (STRING, name)
    (STRING, zone)
    (NUMBER, drain)
    (VALUE, role, cluster_reply_role(reply, in))
    (STRING, group))
    /* clang-format on */

    Souk__V1__ClusterSpec *cluster_reply_spec(struct reply *reply,
                                              const struct directory *directory)
{
    const struct spec *spec = &directory->spec;
    if (directory->generation == 0) {
        return NULL;
    }
    REPLY_BEGIN(reply, out, ClusterSpec, cluster_spec);
    REPLY_BEGIN(reply, shards, ShardCounts, shard_counts);
    shards->_sku_case = SOUK__V1__SHARD_COUNTS___SKU_SKU;
    shards->sku = spec->sku_shards;
    shards->_customer_case = SOUK__V1__SHARD_COUNTS___CUSTOMER_CUSTOMER;
    shards->customer = spec->customer_shards;
    shards->max_bytes = spec->shard_max_bytes;
    out->_replication_factor_case =
        SOUK__V1__CLUSTER_SPEC___REPLICATION_FACTOR_REPLICATION_FACTOR;
    out->replication_factor = spec->replication_factor;
    out->shards = shards;
    REPLY_EACH(reply, out, nodes, spec->node_count,
               node_spec_reply(reply, &spec->nodes[i]));
    out->dead_after = reply_duration_us(reply, spec->dead_after_ms * 1000);
    out->paused = spec->paused;
    return out;
}

char *cluster_reply_name(struct reply *reply, const struct directory *directory,
                         uint64_t node_id)
{
    const struct directory_node *node = directory_find_node(directory, node_id);
    char id[sizeof "18446744073709551615"] = "";
    if (node_id != 0) {
        (void)snprintf(id, sizeof id, "%llu", (unsigned long long)node_id);
    }
    return reply_string(reply, node != NULL && node->name[0] != '\0' ? node->name : id);
}

static void apply_add_step(void *context, const struct directory *directory,
                           const struct plan_step *planned)
{
    struct spec_apply *apply = context;
    struct reply *reply = &apply->reply;
    Souk__V1__PlacementStep *step = reply_alloc(reply, sizeof *step);
    if (reply->failed) {
        return;
    }
    souk__v1__placement_step__init(step);
    step->action = reply_string(reply, plan_action_name(planned->step.action));
    step->reason = reply_string(reply, plan_reason_name(planned->reason));
    step->shard_id = planned->step.shard_id;
    step->node = cluster_reply_name(reply, directory, planned->step.node_id);
    step->from_node = cluster_reply_name(reply, directory, planned->step.from_node_id);
    apply->response.steps[apply->response.n_steps++] = step;
}

/* Returns true if there are more than `limit`. */
static bool apply_add_splits(struct spec_apply *apply, struct directory *directory,
                             size_t limit)
{
    const struct shard_map *map = apply->edge.service->map;
    struct reply *reply = &apply->reply;
    struct layout first = {0};
    struct split_forecast *splits = reply_alloc(reply, (limit + 1) * sizeof *splits);
    if (reply->failed) {
        return false;
    }
    if (directory->layout.revision == 0) {
        shard_layout_of_map(map, &first);
    }
    runtime_add_sizes(apply->edge.service->runtime, &directory->sizes);
    size_t count = split_preview(
        directory, directory->layout.revision > 0 ? &directory->layout : &first,
        map->virtual_buckets, limit, splits);
    layout_close(&first);
    for (size_t i = 0; i < count && i < limit; i++) {
        Souk__V1__PlacementStep *step = reply_alloc(reply, sizeof *step);
        if (reply->failed) {
            break;
        }
        souk__v1__placement_step__init(step);
        step->action = reply_string(reply, "split_shard");
        step->reason = reply_string(reply, "shards");
        step->shard_id = splits[i].shard_id;
        step->estimated_pause = splits[i].pause_ms != 0
                                    ? reply_duration_us(reply, splits[i].pause_ms * 1000)
                                    : NULL;
        apply->response.steps[apply->response.n_steps++] = step;
    }
    return count > limit;
}

/* --- The call -------------------------------------------------------------------------- */

static void apply_propose(struct spec_apply *apply,
                          const struct directory_command *command,
                          shard_request_done *done)
{
    shard_request_init(&apply->proposal, &apply->edge, to_metadata());
    apply->proposal.status = command_encode_directory(
        command, apply->edge.arena, shard_request_commands(&apply->proposal, 1));
    shard_request_send(&apply->proposal, done);
}

static void apply_stored(struct shard_request *proposal)
{
    struct spec_apply *apply = CONTAINER_OF(proposal, struct spec_apply, proposal);
    if (!edge_failed(&apply->edge, proposal->status)) {
        edge_reply(&apply->edge, NULL, &apply->response.base);
    }
}

/* Of the directory after the last step. */
static void apply_add_refusals(struct spec_apply *apply,
                               const struct directory *directory)
{
    Souk__V1__ApplyClusterSpecResponse *response = &apply->response;
    struct reply *reply = &apply->reply;
    struct plan_room rooms[DIRECTORY_NODES_MAX];
    plan_rooms(directory, rooms);
    REPLY_ROOM(reply, response->refusals, DIRECTORY_NODES_MAX);
    for (uint32_t i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];
        char text[REFUSAL_TEXT_BYTES];
        if (!rooms[i].blocks) {
            continue;
        }
        const char *name = cluster_reply_name(reply, directory, node->node_id);
        const char *why = cluster_reply_refusal(reply, &rooms[i], node->capacity);
        if (!reply->failed) {
            (void)snprintf(text, sizeof text, "node %s is refused a replica: %s", name,
                           why);
            response->refusals[response->n_refusals++] = reply_string(reply, text);
        }
    }
}

/* Fills the response by applying `command` to `directory`, a copy. */
static enum status apply_preview(struct spec_apply *apply, struct directory *directory,
                                 const struct directory_command *command,
                                 struct problem *problem)
{
    const struct shard_map *map = apply->edge.service->map;
    Souk__V1__ApplyClusterSpecResponse *response = &apply->response;
    struct reply *reply = &apply->reply;
    uint64_t generation = directory->generation;
    size_t limit = cluster_preview_limit(&apply->spec);
    if (directory->version == 0) {
        return problem_set(problem, STATUS_NOT_FOUND, "",
                           "this node is standalone; run souk cluster init first");
    }
    TRY(topology_check_spec(directory, &apply->spec, shard_map_count(map, SHARD_MAP_SKU),
                            shard_map_count(map, SHARD_MAP_CUSTOMER), problem));
    response->previous_spec = cluster_reply_spec(reply, directory);
    if (directory_try(directory, command) != STATUS_OK) {
        return problem_set(problem, STATUS_ETAG_MISMATCH, "expected_generation",
                           "the stored spec has generation %llu; read it again",
                           (unsigned long long)generation);
    }
    response->generation = directory->generation;
    response->changed = directory->generation != generation;
    response->spec = cluster_reply_spec(reply, directory);
    response->advised_shards =
        split_advised_count(&apply->spec, shard_map_count(map, SHARD_MAP_SKU),
                            shard_map_count(map, SHARD_MAP_CUSTOMER));
    REPLY_ROOM(reply, response->missing_nodes, SPEC_NODES_MAX);
    REPLY_ROOM(reply, response->steps, 2 * limit);
    for (uint32_t i = 0; i < apply->spec.node_count && !reply->failed; i++) {
        char *name = apply->spec.nodes[i].name;
        if (directory_find_name(directory, name) == NULL && !apply->spec.nodes[i].drain) {
            response->missing_nodes[response->n_missing_nodes++] = name;
        }
    }
    response->more_steps = plan_preview(directory, limit, apply_add_step, apply) > limit;
    if (!response->more_steps) {
        apply_add_refusals(apply, directory);
    }
    response->more_steps |= apply_add_splits(apply, directory, limit);
    return reply->failed ? problem_set(problem, STATUS_TOO_LARGE, "",
                                       "the list of steps does not fit into a response")
                         : STATUS_OK;
}

static void apply_read(struct shard_request *proposal)
{
    struct spec_apply *apply = CONTAINER_OF(proposal, struct spec_apply, proposal);
    const Souk__V1__ApplyClusterSpecRequest *request = apply->request;
    struct directory directory;
    struct problem problem;
    enum status status = shard_request_directory(proposal, &directory);
    if (status != STATUS_OK) {
        directory_close(&directory);
        /* Only a read has failed, whatever became of its log entry. */
        edge_fail_status(&apply->edge,
                         status == STATUS_OUTCOME_UNKNOWN ? STATUS_QUORUM_LOST : status);
        return;
    }
    const struct directory_command command = {
        .kind = DIRECTORY_SET_SPEC,
        .expected = request->_expected_generation_case ? request->expected_generation
                                                       : directory.generation,
        .spec = &apply->spec};
    status = apply_preview(apply, &directory, &command, &problem);
    directory_close(&directory);
    if (status != STATUS_OK) {
        edge_fail(&apply->edge, &problem);
    } else if (request->validate_only || !apply->response.changed) {
        apply_stored(proposal);
    } else {
        apply_propose(apply, &command, apply_stored);
    }
}

RPC_INTAKE(ApplyClusterSpec, spec_apply, apply)
{
    apply->request = request;
    apply->reply.arena = edge->arena;
    souk__v1__apply_cluster_spec_response__init(&apply->response);
    TRY(cluster_take_spec(service->map,
                          split_count_is_minimum(service->settings->sku_shard_max_bytes,
                                                 service->options.splits_by_default),
                          request->spec, &apply->spec, problem));
    if (spec_needs_level_3(&apply->spec) != NULL) {
        TRY(service_require_level(service, FEATURE_LEVEL_3,
                                  spec_needs_level_3(&apply->spec), problem));
    }
    apply_propose(apply, &(struct directory_command){.kind = DIRECTORY_TICK}, apply_read);
    return STATUS_OK;
}
