/* SPDX-License-Identifier: Apache-2.0 */
#include "server/host/reconcile.h"

#include <stdlib.h>
#include <string.h>

#include "server/host/tend.h"
#include "shard/base/memory.h"

void reconcile_close(struct reconcile *reconcile)
{
    free(reconcile->groups);
    memset(reconcile, 0, sizeof *reconcile);
}

/* Every node has a replica of the directory, so its leader hears every living node. */
static void reconcile_listen(struct reconcile *reconcile, const struct replica *replica,
                             const struct directory *directory, uint64_t now_us)
{
    struct reconcile_node nodes[DIRECTORY_NODES_MAX] = {0};
    reconcile->view.heard = 0;
    for (unsigned i = 0; i < directory->node_count; i++) {
        uint64_t node_id = directory->nodes[i].node_id;
        const struct directory_place *place =
            directory_own_place(directory, DIRECTORY_SHARD_ID, node_id);
        bool heard = place != NULL && (place->replica_id == replica_id(replica) ||
                                       replica_hears(replica, place->replica_id));
        nodes[i] = (struct reconcile_node){.node_id = node_id, .heard_us = now_us};
        for (unsigned k = 0; !heard && k < DIRECTORY_NODES_MAX; k++) {
            nodes[i] =
                reconcile->nodes[k].node_id == node_id ? reconcile->nodes[k] : nodes[i];
        }
        reconcile->view.heard |= heard ? node_bit(i) : 0;
        reconcile->view.silent_ms[i] = (now_us - nodes[i].heard_us) / 1000;
    }
    memcpy(reconcile->nodes, nodes, sizeof nodes);
}

/* The highest id of a data shard. The directory's own places are the last. */
static size_t reconcile_last_shard(const struct directory *directory)
{
    size_t first;
    (void)directory_shard_places(directory, DIRECTORY_SHARD_ID, &first);
    return first > 0 ? (size_t)directory->places[first - 1].shard_id : 0;
}

bool reconcile_tick(struct reconcile *reconcile, const struct replica *replica,
                    const struct directory *directory, uint64_t now_us)
{
    struct replica_status status;
    if (directory->generation == 0 || replica_leader(replica) != replica_id(replica)) {
        reconcile_close(reconcile);
        return false;
    }
    replica_status(replica, &status);
    if (status.term != reconcile->term) {
        reconcile_close(reconcile);
        reconcile->term = status.term;
    }
    if (reconcile->groups == NULL ||
        reconcile->view.group_count != reconcile_last_shard(directory)) {
        free(reconcile->groups);
        reconcile->view.group_count = reconcile_last_shard(directory);
        reconcile->groups =
            memory_zalloc((reconcile->view.group_count + 1) * sizeof *reconcile->groups);
        reconcile->view.groups = reconcile->groups;
    }
    reconcile_listen(reconcile, replica, directory, now_us);
    if (reconcile->version != directory->version) {
        if (!reconcile->pending) { /* what the last survey saw may be days old */
            memset(reconcile->groups, 0,
                   reconcile->view.group_count * sizeof *reconcile->groups);
        }
        reconcile->version = directory->version;
        reconcile->pending =
            plan_next(directory, NULL).step.action != DIRECTORY_ACTION_NONE;
    }
    /* A move would abort the split, which ends within seconds. */
    return status.directory_version == directory->version &&
           (directory->layout.splitting_id == 0 || directory->layout.aborting);
}

uint64_t reconcile_next_shard(struct reconcile *reconcile)
{
    return reconcile->pending && reconcile->view.group_count > 0
               ? 1 + reconcile->surveyed++ % reconcile->view.group_count
               : 0;
}

void reconcile_observe(struct reconcile *reconcile, uint64_t shard_id,
                       const struct replica_status *status)
{
    if (shard_id == 0 || shard_id > reconcile->view.group_count) {
        return;
    }
    if (status != NULL) {
        tend_see(status, &reconcile->groups[shard_id - 1]);
    } else {
        reconcile->groups[shard_id - 1].member_count = 0;
    }
}

/*
 * Only leader preferences are proposed together. If the directory changes meanwhile, a later
 * command may meet the version it expects by chance, and a wrong preference does no harm.
 */
void reconcile_plan(struct reconcile *reconcile, const struct directory *directory,
                    struct reconcile_steps *out_steps)
{
    struct directory copy;
    const struct directory *current = directory;
    struct plan_step next = reconcile->pending
                                ? plan_next(directory, &reconcile->view)
                                : plan_liveness(directory, &reconcile->view);
    bool more = next.step.action != DIRECTORY_ACTION_NONE;
    if (next.step.action == DIRECTORY_ACTION_REMOVE) {
        /* Only a new survey shows whether the replica has joined meanwhile, and can be kept. */
        reconcile_observe(reconcile, next.step.shard_id, NULL);
    }
    directory_init(&copy);
    for (out_steps->count = 0; more && out_steps->count < RECONCILE_STEPS_MAX;) {
        const struct directory_command command = {
            .kind = DIRECTORY_STEP, .expected = current->version, .step = next.step};
        out_steps->commands[out_steps->count] = command;
        out_steps->reasons[out_steps->count++] = next.reason;
        if (next.step.action != DIRECTORY_ACTION_PREFER) {
            break;
        }
        directory_copy(&copy, current);
        current = &copy;
        more = directory_try(&copy, &command) == STATUS_OK;
        next = plan_next(&copy, &reconcile->view);
        more = more && next.step.action == DIRECTORY_ACTION_PREFER;
    }
    directory_close(&copy);
}
