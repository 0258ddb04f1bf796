/* SPDX-License-Identifier: Apache-2.0 */
/* A node without a cluster joins the one that its seeds belong to, or creates it. The rules are
 * in server/peer/seeds.h. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "server/node/blocking_call.h"
#include "server/node/cluster_private.h"
#include "server/node/peer_tls.h"
#include "server/node/roster.h"
#include "server/runtime/system_clock.h"
#include "shard/base/assert.h"
#include "shard/base/feature_level.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/replica/command.h"

enum {
    JOIN_PAUSE_MS = 200,
    JOIN_PROBE_MS = 3000,
    JOIN_LOG_GAP_US = 10 * 1000 * 1000,
    /* A node with one seed and no name was started by hand, and gives up after this. */
    JOIN_BY_HAND_US = 30 * 1000 * 1000,
    /* Members redial a missing node at least every two seconds. All seeds must stay reachable
     * and uncontacted for longer than that before a cluster is created. */
    JOIN_LISTEN_US = 2500 * 1000,
    JOIN_CREATE_MS = 60000,
};

struct join_search {
    enum peers_waiting waiting;
    uint64_t began_us;
    uint64_t
        create_us; /* since when it has been this node's turn to create; 0: it is not */
    uint64_t name_taken_us; /* when that was first the answer; 0: it was not */
    uint64_t log_us;
    enum seeds_action logged;
    uint32_t attempt;
    char contact[DIRECTORY_ADDRESS_BYTES_MAX +
                 1]; /* a member, according to an empty seed */
    struct probes probes;
};

enum status cluster_configure(struct cluster *cluster, struct problem *problem)
{
    const struct settings *settings = cluster->settings;
    bool name_valid = spec_label_valid(slice_from_string(settings->name));
    if (!name_valid || !spec_label_valid(slice_from_string(settings->zone))) {
        const char *field = name_valid ? "zone" : "name";
        return problem_set(
            problem, STATUS_INVALID, field,
            "%s is '%.80s'; use at most %d letters, digits, '.', '-' and '_'", field,
            name_valid ? settings->zone : settings->name, SPEC_LABEL_BYTES_MAX);
    }
    const char *warning = peer_tls_warning(settings);
    if (warning != NULL) {
        log_event(LOG_WARN, "the peer port is not authenticated",
                  LOG_STRING("why", warning));
    }
    TRY(seeds_parse(settings->join, &cluster->seeds, problem));
    peers_set_seeds(cluster->peers, &cluster->seeds);
    return STATUS_OK;
}

enum status cluster_pause(struct problem *problem)
{
    const struct timespec pause = {.tv_nsec = JOIN_PAUSE_MS * 1000000L};
    sigset_t pending;
    nanosleep(&pause, NULL);
    /* Signals are blocked, and nobody waits for them before the node runs. */
    if (sigpending(&pending) == 0 &&
        (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1)) {
        return problem_set(problem, STATUS_CANCELLED, "join",
                           "stopped by a signal while waiting to join");
    }
    return STATUS_OK;
}

/* Drawn once per directory: a node that asks again is the same node. */
static enum status join_keep_nonce(const char *dir, struct hash128 *out_nonce,
                                   struct problem *problem)
{
    struct hash128 drawn;
    ssize_t size = getrandom(&drawn, sizeof drawn, 0);
    ASSERT(size == (ssize_t)sizeof drawn);
    enum status status = roster_keep_nonce(file_system_posix(), dir, drawn, out_nonce);
    if (status != STATUS_OK) {
        return problem_set(
            problem, status, "dir",
            "%.160s/%s cannot be written, or is damaged; the parent directory "
            "must exist, and this one must be writable",
            dir, ROSTER_NONCE_NAME);
    }
    return STATUS_OK;
}

enum status cluster_join_through(struct cluster *cluster, const char *address,
                                 struct problem *problem)
{
    const struct settings *settings = cluster->settings;
    char client_address[DIRECTORY_ADDRESS_BYTES_MAX + 1];
    struct peers_identity identity;
    struct peers_joining joining = {.address = address,
                                    .peer_address = cluster->identity.peer_address,
                                    .client_address = client_address,
                                    .name = settings->name,
                                    .zone = settings->zone,
                                    .memory_capacity_bytes =
                                        cluster->memory_capacity_bytes,
                                    .settings_digest = peers_settings_digest(settings)};
    TRY(cluster_open_port(cluster, problem));
    TRY(join_keep_nonce(settings->dir, &joining.nonce, problem));
    joining.tls = cluster->tls;
    /* A port that the system will choose is announced once it is known. */
    snprintf(client_address, sizeof client_address, "%.200s:%lld",
             peer_tls_host(settings, settings->listen), (long long)settings->port);
    TRY(peers_join(&joining, &identity, &cluster->directory, problem));
    memcpy(identity.peer_address, cluster->identity.peer_address,
           sizeof identity.peer_address);
    cluster->identity = identity;
    cluster->joined = true;
    log_event(LOG_INFO, "joined a cluster", LOG_U64("node", identity.node_id),
              LOG_STRING("name", settings->name));
    return STATUS_OK;
}

static struct seeds_verdict join_survey(struct cluster *cluster,
                                        struct join_search *search)
{
    struct probes *probes = &search->probes;
    struct seed_view views[PROBE_TARGETS_MAX];
    probes_clear(probes);
    probes_add_seeds(probes, &cluster->seeds);
    probes_add(probes, search->contact);
    probes_run(probes, cluster->peers,
               &(struct probe_options){.timeout_ms = JOIN_PROBE_MS});
    peers_contact(cluster->peers, search->contact);
    for (size_t i = 0; i < probes->count; i++) {
        views[i] = probe_view(&probes->targets[i]);
        if (views[i].contacted) {
            snprintf(search->contact, sizeof search->contact, "%s",
                     probes->targets[i].response->contacted_from);
        }
    }
    return seeds_decide(&(struct seeds_survey){.seeds = &cluster->seeds,
                                               .views = views,
                                               .view_count = probes->count,
                                               .instance = peers_instance(cluster->peers),
                                               .attempt = search->attempt++});
}

/* UNREACHABLE stands for every reason to wait. */
static enum status join_act(struct cluster *cluster, const struct join_search *search,
                            struct seeds_verdict verdict, bool listened,
                            struct problem *problem)
{
    const struct probe *probe = &search->probes.targets[verdict.view];
    peers_set_waiting(cluster->peers,
                      verdict.action == SEEDS_JOIN ? PEERS_NOT_WAITING : search->waiting);
    if (verdict.action == SEEDS_JOIN && search->waiting == PEERS_WAITING_WITH_STORE) {
        return problem_set(
            problem, STATUS_INVALID, "join",
            "%.80s holds a store of its own, and %.60s belongs to a cluster; "
            "stop that cluster, or join it with an empty folder",
            cluster->settings->dir, probe->address);
    }
    if (verdict.action == SEEDS_JOIN) {
        return cluster_join_through(cluster, probe->address, problem);
    }
    if (verdict.action == SEEDS_CREATE && listened) {
        cluster->creating = true;
        return STATUS_OK;
    }
    if (verdict.action == SEEDS_WAIT_SILENT) {
        return peers_join_problem(
            &(struct peers_joining){.address = probe->address, .tls = cluster->tls},
            STATUS_UNREACHABLE, probe->why, problem);
    }
    return problem_set(problem, STATUS_UNREACHABLE, "join", "%.100s %s", probe->address,
                       seeds_reason(verdict.action));
}

static bool join_goes_on(const struct cluster *cluster, struct join_search *search,
                         enum status status, uint64_t now_us)
{
    if (status == STATUS_ALREADY_EXISTS) {
        search->name_taken_us =
            search->name_taken_us != 0 ? search->name_taken_us : now_us;
        return now_us < search->name_taken_us + CLUSTER_PREDECESSOR_US;
    }
    bool by_hand = cluster->seeds.count == 1 && cluster->settings->name[0] == '\0';
    return (status == STATUS_UNREACHABLE || status == STATUS_DRAINING ||
            status == STATUS_QUORUM_LOST || status == STATUS_OUTCOME_UNKNOWN ||
            status == STATUS_OVERLOADED) &&
           !(by_hand && now_us > search->began_us + JOIN_BY_HAND_US);
}

static enum status join_search(struct cluster *cluster, struct join_search *search,
                               struct problem *problem)
{
    for (;;) {
        uint64_t asked_us = system_clock_monotonic_us();
        struct seeds_verdict verdict = join_survey(cluster, search);
        if (verdict.action != SEEDS_CREATE || search->create_us == 0) {
            search->create_us =
                verdict.action == SEEDS_CREATE ? system_clock_monotonic_us() : 0;
        }
        bool listened = asked_us > search->create_us + JOIN_LISTEN_US;
        enum status status = join_act(cluster, search, verdict, listened, problem);
        uint64_t now_us = system_clock_monotonic_us();
        if (!join_goes_on(cluster, search, status, now_us)) {
            return status;
        }
        if (now_us >= search->log_us || verdict.action != search->logged) {
            search->log_us = now_us + JOIN_LOG_GAP_US;
            search->logged = verdict.action;
            log_event(LOG_INFO, "waiting to join", LOG_STRING("why", problem->message));
        }
        TRY(cluster_pause(problem));
    }
}

enum status cluster_search(struct cluster *cluster, enum peers_waiting waiting,
                           struct problem *problem)
{
    struct hash128 nonce;
    TRY(cluster_open_port(cluster, problem));
    if (waiting == PEERS_WAITING_EMPTY) {
        /* A directory that cannot be written is reported before the wait. */
        TRY(join_keep_nonce(cluster->settings->dir, &nonce, problem));
    }
    struct join_search *search = memory_zalloc(sizeof *search);
    search->waiting = waiting;
    search->began_us = system_clock_monotonic_us();
    peers_set_waiting(cluster->peers, waiting);
    enum status status = join_search(cluster, search, problem);
    peers_set_waiting(cluster->peers, PEERS_NOT_WAITING);
    probes_clear(&search->probes);
    free(search);
    return status;
}

/* One entry, so that no node can join between the two: the first node has its name from the
 * start, and is replaced under it if it loses its disk. */
enum status cluster_create(struct cluster *cluster, const char *client_address,
                           struct problem *problem)
{
    const struct peers_identity *identity = &cluster->identity;
    size_t count = (size_t)identity->sku_shards + identity->customer_shards + 1;
    struct directory_place *places = memory_zalloc(count * sizeof *places);
    for (size_t i = 0; i < count; i++) {
        places[i].shard_id = i + 1 < count ? i + 1 : (uint64_t)DIRECTORY_SHARD_ID;
        places[i].replica_id = places[i].shard_id;
    }
    const struct directory_command commands[2] = {
        {.kind = DIRECTORY_INIT,
         .node_id = identity->node_id,
         .peer_address = slice_from_string(identity->peer_address),
         .client_address = slice_from_string(client_address),
         .places = places,
         .place_count = count},
        {.kind = DIRECTORY_NAME,
         .node_id = identity->node_id,
         .name = slice_from_string(cluster->settings->name),
         .zone = slice_from_string(cluster->settings->zone)}};
    struct replica_outcome outcomes[2];
    struct slice bytes[2];
    struct shard_call call;
    struct arena arena;
    arena_init(&arena, NULL, 0, 0);
    enum status status = command_encode_directory(&commands[0], &arena, &bytes[0]);
    if (status == STATUS_OK) {
        status = command_encode_directory(&commands[1], &arena, &bytes[1]);
    }
    if (status == STATUS_OK) {
        bool named = runtime_cluster_level(cluster->runtime) >= FEATURE_LEVEL_2;
        shard_call_init_propose(&call, DIRECTORY_SHARD_ID, bytes, named ? 2 : 1,
                                outcomes);
        call.arena = &arena;
        status = blocking_call(cluster->runtime, &call, JOIN_CREATE_MS);
    }
    if (status == STATUS_OK && outcomes[0].status != STATUS_ALREADY_EXISTS) {
        status = outcomes[0].status;
    }
    arena_close(&arena);
    free(places);
    if (status != STATUS_OK) {
        return problem_set(problem, status, "join",
                           "the cluster was not created at %.100s: %s",
                           identity->peer_address, status_text(status));
    }
    log_event(LOG_INFO, "created a cluster", LOG_U64("seeds", cluster->seeds.count));
    return STATUS_OK;
}
