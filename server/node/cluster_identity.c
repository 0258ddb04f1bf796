/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who a node is at its start, from the files in its data directory and what its cluster says:
 *
 *     duplicate                   another process had this identity: refuse to start
 *     rejoining                   removed, and joined anew: finish discarding the old data
 *     joining without cluster     goes on joining
 *     cluster                     a member: ask the others whether it still is one, and the only
 *                                 process under its identity
 *     none of these               a standalone node; with seeds, it waits to create their cluster
 */
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/node/cluster_private.h"
#include "server/node/roster.h"
#include "server/runtime/system_clock.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"

#define IDENTITY_DUPLICATE_NAME "duplicate"
#define IDENTITY_REJOINING_NAME "rejoining"

enum {
    IDENTITY_PROBE_MS = 1000, /* what a hanging peer may add to a start */
    IDENTITY_RETRY_US = 10 * 1000 * 1000,
    IDENTITY_OPEN_DIRECTORIES = 8,
};

static bool identity_has(const char *dir, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

bool cluster_joining(const char *dir)
{
    return !identity_has(dir, "identity") ||
           (identity_has(dir, ROSTER_NONCE_NAME) && !identity_has(dir, ROSTER_NAME));
}

static enum status identity_checked(enum status status, const char *dir,
                                    struct problem *problem)
{
    if (status == STATUS_OK) {
        return status;
    }
    return problem_set(
        problem, status, "dir",
        "%.140s cannot be written (%.40s); start this node again, with the "
        "same settings, once it can",
        dir, status_text(status));
}

static void identity_from_folder(struct cluster *cluster)
{
    const struct folder_identity *stored = folder_identity(cluster->folder);
    struct peers_identity *identity = &cluster->identity;
    memcpy(identity->cluster_id, stored->cluster_id, PEERS_CLUSTER_ID_BYTES);
    identity->hash_seed = stored->hash_seed;
    identity->node_id = stored->node_id;
    identity->pseudonym_mask = stored->pseudonym_mask;
    identity->secrets = stored->secrets;
    identity->sku_shards = stored->sku_shards;
    identity->customer_shards = stored->customer_shards;
    identity->first_feature_level = stored->first_feature_level;
    identity->settings_digest = peers_settings_digest(cluster->settings);
}

static struct folder_identity identity_for_folder(const struct peers_identity *identity)
{
    struct folder_identity stored = {.hash_seed = identity->hash_seed,
                                     .node_id = identity->node_id,
                                     .first_feature_level = identity->first_feature_level,
                                     .pseudonym_mask = identity->pseudonym_mask,
                                     .secrets = identity->secrets,
                                     .sku_shards = identity->sku_shards,
                                     .customer_shards = identity->customer_shards};
    memcpy(stored.cluster_id, identity->cluster_id, sizeof stored.cluster_id);
    return stored;
}

enum status cluster_enter(struct cluster *cluster, struct folder_identity *fresh,
                          struct problem *problem)
{
    if (cluster->seeds.count == 0 || identity_has(cluster->settings->dir, "identity")) {
        return STATUS_OK;
    }
    TRY(cluster_search(cluster, PEERS_WAITING_EMPTY, problem));
    if (cluster->joined) {
        *fresh = identity_for_folder(&cluster->identity);
    }
    return STATUS_OK;
}

/* --- After a join ---------------------------------------------------------------------- */

static int identity_remove_entry(const char *path, const struct stat *entry, int type,
                                 struct FTW *walk)
{
    (void)entry;
    (void)type;
    return walk->level == 0 ? 0 : remove(path);
}

/* The directories themselves stay: either may be a mount point or a link. */
static enum status identity_empty_directory(const char *dir)
{
    char path[FILE_PATH_BYTES_MAX];
    snprintf(path, sizeof path, "%s/.", dir);
    if (nftw(path, identity_remove_entry, IDENTITY_OPEN_DIRECTORIES,
             FTW_DEPTH | FTW_PHYS) != 0) {
        return errno == ENOENT ? STATUS_OK : STATUS_IO;
    }
    return file_system_sync_folder(file_system_posix(), dir);
}

static enum status identity_remove(const char *dir, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    enum status status = file_system_remove(file_system_posix(), path);
    return status == STATUS_OK ? file_system_sync_folder(file_system_posix(), dir)
           : status == STATUS_NOT_FOUND ? STATUS_OK
                                        : status;
}

/* Every step may be repeated; the marker stays until the last one is durable. */
static enum status identity_store(struct cluster *cluster)
{
    const char *dir = folder_path(cluster->folder);
    const struct folder_identity fresh = identity_for_folder(&cluster->identity);
    if (identity_has(dir, IDENTITY_REJOINING_NAME)) {
        TRY(identity_empty_directory(folder_log_path(cluster->folder)));
        TRY(identity_empty_directory(folder_state_path(cluster->folder)));
        TRY(identity_remove(dir, "log_identity"));
        TRY(folder_set_identity(cluster->folder, &fresh));
    }
    TRY(roster_write(file_system_posix(), dir, cluster->peer_port, &cluster->directory));
    TRY(identity_remove(dir, IDENTITY_REJOINING_NAME));
    return roster_drop_nonce(file_system_posix(), dir);
}

static enum status identity_settle(struct cluster *cluster, struct problem *problem)
{
    const struct folder_identity *stored = folder_identity(cluster->folder);
    const char *dir = folder_path(cluster->folder);
    if (memcmp(cluster->identity.cluster_id, stored->cluster_id,
               PEERS_CLUSTER_ID_BYTES) != 0 ||
        (cluster->identity.node_id != stored->node_id &&
         !identity_has(dir, IDENTITY_REJOINING_NAME))) {
        return problem_set(problem, STATUS_INVALID, "dir",
                           "%.140s is node %llu, which is not in that cluster any more; "
                           "move the directory aside and join with an empty one",
                           dir, (unsigned long long)stored->node_id);
    }
    return identity_checked(identity_store(cluster), dir, problem);
}

/* --- A member -------------------------------------------------------------------------- */

/* The copy is stale from now on. Were it merely to exit, a supervisor would restart it until
 * the original happened to be down, and it would vote with a log that lacks acknowledged writes. */
static enum status identity_refuse_duplicate(const struct cluster *cluster,
                                             const char *witness, struct problem *problem)
{
    const char *dir = folder_path(cluster->folder);
    const struct directory_node *node =
        directory_find_node(&cluster->directory, cluster->identity.node_id);
    char id[sizeof "18446744073709551615"];
    (void)snprintf(id, sizeof id, "%llu", (unsigned long long)cluster->identity.node_id);
    problem_set(
        problem, STATUS_ALREADY_EXISTS, "dir",
        "node %s is already running, as %.80s reports, so this data directory is a "
        "copy. To add a node, start it on an empty directory",
        node != NULL && node->name[0] != '\0' ? node->name : id, witness);
    enum status status =
        file_system_replace(file_system_posix(), dir, IDENTITY_DUPLICATE_NAME,
                            slice_from_string(problem->message));
    if (status != STATUS_OK) {
        log_event(LOG_WARN, "the copy could not be marked as one", LOG_STRING("dir", dir),
                  LOG_STATUS(status));
    }
    return STATUS_ALREADY_EXISTS;
}

static bool identity_may_rejoin(const struct cluster *cluster,
                                const struct probe_summary *summary)
{
    return cluster->settings->name[0] != '\0' && cluster->seeds.count > 0 &&
           summary->released && !summary->name_in_use;
}

/* The join comes before anything is discarded: its success shows that the directory has a quorum
 * without this node's old vote. If it fails, the node runs on as a removed one. */
static enum status identity_rejoin(struct cluster *cluster, const struct probes *probes,
                                   struct problem *problem)
{
    const char *dir = folder_path(cluster->folder);
    uint64_t old_id = cluster->identity.node_id;
    for (size_t i = 0; i < probes->count; i++) {
        const struct probe *probe = &probes->targets[i];
        const Souk__Internal__V1__ProbeResponse *member =
            probe_of_member(probe, &cluster->identity);
        if (member == NULL || !member->released) {
            continue;
        }
        if (cluster_join_through(cluster, probe->address, problem) != STATUS_OK) {
            log_event(LOG_WARN, "this removed node could not rejoin yet",
                      LOG_STRING("why", problem->message));
            return STATUS_OK;
        }
        log_event(
            LOG_WARN, "this node was removed and has rejoined; its old data is discarded",
            LOG_U64("old_node", old_id), LOG_U64("node", cluster->identity.node_id));
        return identity_checked(file_system_replace(file_system_posix(), dir,
                                                    IDENTITY_REJOINING_NAME,
                                                    slice_of("", 0)),
                                dir, problem);
    }
    return STATUS_OK;
}

static struct probe_summary identity_ask(struct cluster *cluster, struct probes *probes,
                                         struct directory *newest)
{
    probes_clear(probes);
    probes_add_seeds(probes, &cluster->seeds);
    probes_add_nodes(probes, newest);
    probes_run(probes, cluster->peers,
               &(struct probe_options){.identity = &cluster->identity,
                                       .directory_version = newest->version,
                                       .timeout_ms = IDENTITY_PROBE_MS});
    return probes_summarize(probes, &cluster->identity, newest);
}

/* After a restore or a recovery, the old directories would bring the old cluster back beside the new
 * one, and both would sell the same stock. */
static enum status identity_check_seeds(const struct cluster *cluster,
                                        const struct probes *probes,
                                        struct problem *problem)
{
    const char *foreign = NULL;
    for (size_t i = 0; i < cluster->seeds.count && i < probes->count; i++) {
        const struct probe *probe = &probes->targets[i];
        if (probe_of_member(probe, &cluster->identity) != NULL) {
            return STATUS_OK;
        }
        if (probe->response != NULL && probe->response->cluster_id.len > 0) {
            foreign = probe->address;
        }
    }
    if (foreign == NULL) {
        return STATUS_OK;
    }
    return problem_set(
        problem, STATUS_INVALID, "join",
        "%.50s is in another cluster than %.60s. If that cluster was restored or "
        "recovered, join it with an empty directory; else correct --join",
        foreign, folder_path(cluster->folder));
}

/* A predecessor whose host died still counts as connected for one lease. */
static enum status identity_verify(struct cluster *cluster, struct probes *probes,
                                   struct directory *newest, struct problem *problem)
{
    uint64_t end_us = system_clock_monotonic_us() + CLUSTER_PREDECESSOR_US;
    struct probe_summary summary = identity_ask(cluster, probes, newest);
    TRY(identity_check_seeds(cluster, probes, problem));
    while (summary.identity_in_use_at != NULL) {
        if (summary.original_answered || system_clock_monotonic_us() > end_us) {
            return identity_refuse_duplicate(cluster, summary.identity_in_use_at,
                                             problem);
        }
        TRY(cluster_pause(problem));
        summary = identity_ask(cluster, probes, newest);
    }
    if (summary.removed && newest->version > cluster->directory.version) {
        summary = identity_ask(cluster, probes, newest); /* also the nodes that are new */
    }
    if (identity_may_rejoin(cluster, &summary)) {
        cluster->rejoin_after_us = system_clock_monotonic_us() + IDENTITY_RETRY_US;
        TRY(identity_rejoin(cluster, probes, problem));
    }
    cluster->returning = summary.removed && !cluster->joined;
    return STATUS_OK;
}

static enum status identity_check(struct cluster *cluster, struct problem *problem)
{
    struct directory newest;
    TRY(cluster_open_tls(cluster, problem));
    struct probes *probes = memory_zalloc(sizeof *probes);
    directory_init(&newest);
    directory_copy(&newest, &cluster->directory);
    enum status status = identity_verify(cluster, probes, &newest, problem);
    directory_close(&newest);
    probes_clear(probes);
    free(probes);
    return status;
}

/* A node that is removed while it runs stays out, or removing it would mean nothing: until it is
 * restarted, or a manifest lists its name again. */
bool cluster_should_rejoin(const struct cluster *cluster,
                           const struct directory *directory,
                           const struct probe_summary *summary)
{
    const char *name = cluster->settings->name;
    bool wanted = directory->generation > 0 &&
                  spec_find(&directory->spec, name) != NULL &&
                  directory_find_name(directory, name) == NULL;
    return identity_may_rejoin(cluster, summary) && (cluster->returning || wanted) &&
           system_clock_monotonic_us() >= cluster->rejoin_after_us;
}

/* --- The start ------------------------------------------------------------------------- */

static enum status identity_read_roster(struct cluster *cluster, struct problem *problem)
{
    const char *dir = folder_path(cluster->folder);
    enum status status =
        roster_read(file_system_posix(), dir, &cluster->peer_port, &cluster->directory);
    bool standalone = status == STATUS_NOT_FOUND && cluster->identity.node_id == 1;
    if (status != STATUS_OK && !standalone) {
        return problem_set(problem, status, "dir",
                           "%.140s/%s is missing or damaged: this node does not know its "
                           "replicas; move the directory aside and join with an empty "
                           "one, or use --recover if the cluster is lost",
                           dir, ROSTER_NAME);
    }
    TRY(identity_checked(roster_drop_nonce(file_system_posix(), dir), dir, problem));
    if (!standalone) {
        return identity_check(cluster, problem);
    }
    return cluster->seeds.count > 0 && !cluster->creating
               ? cluster_search(cluster, PEERS_WAITING_WITH_STORE, problem)
               : STATUS_OK;
}

static enum status identity_resume(struct cluster *cluster, struct problem *problem)
{
    const char *dir = folder_path(cluster->folder);
    if (identity_has(dir, IDENTITY_DUPLICATE_NAME)) {
        return problem_set(
            problem, STATUS_ALREADY_EXISTS, "dir",
            "%.100s is marked as a stale copy of a running node's data; empty "
            "it. Delete the file '" IDENTITY_DUPLICATE_NAME
            "' only if it holds that node's latest data",
            dir);
    }
    identity_from_folder(cluster);
    if (identity_has(dir, IDENTITY_REJOINING_NAME) ||
        (cluster_joining(dir) && cluster->identity.node_id != 1)) {
        return cluster->seeds.count > 0
                   ? cluster_search(cluster, PEERS_NOT_WAITING, problem)
                   : problem_set(
                         problem, STATUS_NOT_FOUND, "join",
                         "%.160s has not finished joining; start it with --join again",
                         dir);
    }
    return identity_read_roster(cluster, problem);
}

enum status cluster_load(struct cluster *cluster, struct folder *folder,
                         struct problem *problem)
{
    cluster->folder = folder;
    if (!cluster->joined) {
        TRY(identity_resume(cluster, problem));
    }
    return cluster->joined ? identity_settle(cluster, problem) : STATUS_OK;
}
