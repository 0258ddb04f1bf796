/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/node.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "proto/rpc/rpc_metrics.h"
#include "proto/rpc/rpc_server.h"
#include "server/access/access.h"
#include "server/access/key_cache.h"
#include "server/admin/admin.h"
#include "server/admin/console.h"
#include "server/coordinator/shard_layout.h"
#include "server/http/http_server.h"
#include "server/node/client_tls.h"
#include "server/node/clock_monitor.h"
#include "server/node/cluster.h"
#include "server/node/config.h"
#include "server/node/crash_log.h"
#include "server/node/descriptors.h"
#include "server/node/disk.h"
#include "server/node/gauges.h"
#include "server/node/gauges_files.h"
#include "server/node/governor.h"
#include "server/node/health.h"
#include "server/node/history.h"
#include "server/node/key_watch.h"
#include "server/node/liveness.h"
#include "server/node/memory_budget.h"
#include "server/node/node_console.h"
#include "server/node/peer_tls.h"
#include "server/node/ports.h"
#include "server/node/splitter.h"
#include "server/node/thread_counts.h"
#include "server/runtime/runtime.h"
#include "server/runtime/scrubber.h"
#include "server/runtime/system_clock.h"
#include "server/service/service.h"
#include "shard/base/assert.h"
#include "shard/base/encode.h"
#include "shard/base/exposition.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/base/rng.h"
#include "shard/inventory/words.h"
#include "shard/recommend/placement.h"
#include "shard/replica/replica_split.h"
#include "shard/storage/folder.h"

enum {
    NODE_PATH_BYTES = 4096 + 256, /* a folder's, and a name in it */
};

struct node {
    struct settings settings;
    struct rpc_tls *tls; /* of clients; NULL: plain text */
    struct access *access;
    struct folder *folder;
    struct store *store;
    struct log_store *log;
    struct shard_map map;
    struct placement_table placements;
    struct rpc_threads *threads; /* of both ports, and of the way to other nodes */
    struct cluster *cluster;
    struct runtime *runtime;
    struct clock_monitor *clock_monitor;
    struct liveness *liveness;
    struct gauges *gauges;
    struct history *history;
    struct memory_budget budget;
    struct governor *governor;
    struct splitter *splitter;
    struct runtime_split_listener splits;
    struct key_cache *keys;
    struct key_watch *key_watch;
    struct scrubber *scrubber;
    struct service *service;
    struct rpc_server *server;
    struct http_server *http; /* NULL: off */
    struct admin *admin;
    struct console *console; /* NULL: off */
    struct health *health;
    _Atomic bool serving;
};

void node_setup_log(const struct settings *settings)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    struct log_options options = {
        .fd = STDERR_FILENO, .level = LOG_INFO, .wall_ms = system_clock_wall_ms};
    for (unsigned i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (strcmp(levels[i], settings->log_level) == 0) {
            options.level = (enum log_level)i;
        }
    }
    options.format =
        strcmp(settings->log_format, "json") == 0 ? LOG_FORMAT_JSON : LOG_FORMAT_LOGFMT;
    log_setup(&options);
}

/* --- The machine ------------------------------------------------------------------- */

static void node_random(void *out, size_t size)
{
    ssize_t drawn = getrandom(out, size, 0);
    ASSERT(drawn == (ssize_t)size);
}

/* --- Storage ----------------------------------------------------------------------- */

/* A number that nobody chose is no contradiction to the folder's. */
static void node_check_shards(const struct settings *settings,
                              const struct folder_identity *identity)
{
    struct settings standard;
    settings_init(&standard);
    if ((settings->sku_shards != identity->sku_shards &&
         settings->sku_shards != standard.sku_shards) ||
        (settings->customer_shards != identity->customer_shards &&
         settings->customer_shards != standard.customer_shards)) {
        log_event(LOG_WARN, "the data folder keeps the shards it was made with",
                  LOG_U64("sku_shards", identity->sku_shards),
                  LOG_U64("customer_shards", identity->customer_shards));
    }
}

/* Whether each of the shards begins at a bucket. */
static bool node_buckets_fit(uint64_t buckets, unsigned shards)
{
    uint64_t last = UINT64_MAX / buckets; /* hash of the first bucket */
    for (unsigned i = 1; i < shards; i++) {
        if ((shard_map_even_start(SHARD_MAP_CUSTOMER, i, shards) & last) != 0) {
            return false;
        }
    }
    return true;
}

/* A bucket lies on one shard. Buckets are made anew from what is stored at every start,
 * but where a folder's shards begin is a matter of their number alone: with all 64 buckets
 * any number of shards will do, with fewer those that divide them. */
static enum status node_check_buckets(const struct settings *settings, int64_t shards,
                                      struct problem *problem)
{
    int64_t buckets = settings->virtual_buckets;
    if ((buckets & (buckets - 1)) != 0) {
        return problem_set(problem, STATUS_INVALID, "virtual_buckets",
                           "virtual_buckets is %lld; it has to be a power of two",
                           (long long)buckets);
    }
    if (!node_buckets_fit((uint64_t)buckets, (unsigned)shards)) {
        return problem_set(problem, STATUS_INVALID, "customer_shards",
                           "%lld customer_shards would split one of %lld "
                           "virtual_buckets; leave those at %d, or take a number that "
                           "divides them",
                           (long long)shards, (long long)buckets,
                           SHARD_MAP_VIRTUAL_BUCKETS);
    }
    return STATUS_OK;
}

/* Customers lie in buckets by a key made of both numbers, so both follow from the setting. */
static void node_draw_identity(const struct settings *settings,
                               struct folder_identity *fresh)
{
    struct rng rng;
    node_random(&fresh->secrets.token, sizeof fresh->secrets.token);
    if (settings->hash_seed == 0) {
        node_random(&fresh->secrets.pseudonym, sizeof fresh->secrets.pseudonym);
        node_random(fresh->cluster_id, sizeof fresh->cluster_id);
        node_random(&fresh->hash_seed, sizeof fresh->hash_seed);
        return;
    }
    rng_init(&rng, (uint64_t)settings->hash_seed);
    for (size_t i = 0; i < sizeof fresh->cluster_id; i += 8) {
        store_le64(fresh->cluster_id + i, rng_next(&rng));
    }
    fresh->hash_seed = rng_next(&rng);
}

static enum status node_open_folder(struct node *node, struct problem *problem)
{
    const struct settings *settings = &node->settings;
    struct folder_identity fresh = {.node_id = 1,
                                    .first_feature_level = FEATURE_LEVEL_NEWEST,
                                    .sku_shards = (uint32_t)settings->sku_shards,
                                    .customer_shards =
                                        (uint32_t)settings->customer_shards};
    if (settings->dir[0] == '\0') {
        return problem_set(problem, STATUS_INVALID, "dir",
                           "no data folder; name one with --dir DIR");
    }
    TRY(node_check_buckets(settings, settings->customer_shards, problem));
    TRY(word_language_check("query_language", settings->query_language, problem));
    placement_table_init(&node->placements);
    TRY(placement_parse(slice_from_string(settings->placements), &node->placements,
                        problem));
    node_draw_identity(settings, &fresh);
    TRY(cluster_configure(node->cluster, problem));
    TRY(cluster_enter(node->cluster, &fresh, problem));
    TRY(folder_open(file_system_posix(), settings->dir, &fresh, problem, &node->folder));
    TRY(cluster_load(node->cluster, node->folder, problem));
    node_check_shards(settings, folder_identity(node->folder));
    return STATUS_OK;
}

/* --- Shards ------------------------------------------------------------------------ */

/* Builds the map, and finishes the splits that this node has not converted yet. `out_known` is
 * the directory with the newest layout that the roster or the store has. */
static enum status node_find_shards(struct node *node, struct directory *out_known,
                                    struct problem *problem)
{
    const struct folder_identity *identity = folder_identity(node->folder);
    directory_copy(out_known, cluster_first_directory(node->cluster));
    enum status status = replica_layout_read(node->store, &out_known->layout);
    if (status == STATUS_OK) {
        status = replica_split_catch_up(
            node->store, node->log, out_known,
            (struct replica_split_node){.node_id = identity->node_id,
                                        .hash_seed = identity->hash_seed});
    }
    if (status != STATUS_OK) {
        return problem_set(problem, status, "dir", "a shard split cannot be finished: %s",
                           status_text(status));
    }
    if (out_known->layout.revision == 0) {
        TRY(node_check_buckets(&node->settings, identity->customer_shards, problem));
        shard_layout_even(&out_known->layout, identity->sku_shards,
                          identity->customer_shards);
    }
    shard_map_init(&node->map, 1, identity->hash_seed);
    node->map.virtual_buckets = (uint32_t)node->settings.virtual_buckets;
    return shard_layout_to_map(&out_known->layout, &node->map, problem);
}

/* Those that serve, with room for one more. */
static struct runtime_shard *node_list_shards(const struct layout *layout,
                                              size_t *out_count)
{
    struct runtime_shard *shards =
        memory_zalloc((layout->shard_count + 1) * sizeof *shards);
    *out_count = 0;
    for (size_t i = 0; i < layout->shard_count; i++) {
        const struct layout_shard *shard = &layout->shards[i];
        if (shard->retired_by == 0) {
            shards[(*out_count)++] = (struct runtime_shard){
                .shard_id = shard->shard_id,
                .kind = shard->table == LAYOUT_SKU ? REPLICA_SKU : REPLICA_CUSTOMER,
                .replica_id = shard->shard_id,
                .range = {.start = shard->start, .end = shard->end},
                .range_epoch = 1};
        }
    }
    return shards;
}

static void node_split(struct runtime_split_listener *listener,
                       const struct runtime_shard children[2])
{
    struct node *node = CONTAINER_OF(listener, struct node, splits);
    service_use_map(node->service, node->server,
                    shard_map_split(&node->map,
                                    children[0].kind == REPLICA_SKU ? SHARD_MAP_SKU
                                                                    : SHARD_MAP_CUSTOMER,
                                    children[1].range.start, children[0].shard_id,
                                    children[1].shard_id));
}

static struct hash128 node_cluster_id(const struct folder_identity *identity)
{
    return (struct hash128){.high = load_be64(identity->cluster_id),
                            .low = load_be64(identity->cluster_id + 8)};
}

static enum status node_start_runtime(struct node *node, struct problem *problem)
{
    const struct folder_identity *identity = folder_identity(node->folder);
    size_t count = identity->sku_shards + identity->customer_shards;
    struct runtime_shard *shards;
    struct directory known;
    enum status status;
    if (count >= RUNTIME_SHARDS_MAX) {
        return problem_set(problem, STATUS_INVALID, "sku_shards",
                           "%zu shards in all; a node takes %d", count,
                           RUNTIME_SHARDS_MAX - 1);
    }
    directory_init(&known);
    status = node_find_shards(node, &known, problem);
    shards = node_list_shards(&known.layout, &count);
    directory_close(&known);
    if (status == STATUS_OK) {
        cluster_place(node->cluster, node->store, node->log, shards, &count);
        struct runtime_options options = {.settings = &node->settings,
                                          .store = node->store,
                                          .log = node->log,
                                          .shards = shards,
                                          .shard_count = count,
                                          .hash_seed = identity->hash_seed,
                                          .cluster_id = node_cluster_id(identity),
                                          .load_threads = thread_counts_cores(),
                                          .first_feature_level =
                                              identity->first_feature_level,
                                          .node_id = identity->node_id,
                                          .network = cluster_network(node->cluster),
                                          .disk_dir = folder_path(node->folder)};
        struct applying crashes[CRASH_LOG_ENTRIES_MAX];
        options.crashes = crashes;
        options.crash_count = crash_log_read(options.disk_dir, crashes);
        node_random(&options.seed, sizeof options.seed);
        status = runtime_start(&options, problem, &node->runtime);
    }
    free(shards);
    return status;
}

/* --- Doors ------------------------------------------------------------------------- */

static bool node_is_ready(void *user)
{
    const struct node *node = user;
    return health_state(node->health) == HEALTH_READY;
}

/* The probe steers new connections, so it also fails while those would be closed. gRPC health
 * does not: whoever asks there has a connection. */
static const char *node_why_unready(void *user)
{
    const struct node *node = user;
    enum health_state state = health_state(node->health);
    if (state != HEALTH_READY) {
        return health_text(state);
    }
    return descriptors_exhausted() ? "too many client connections" : NULL;
}

/* Joining and replay may take any time; a restart would only begin them again. */
static bool node_is_live(void *user)
{
    const struct node *node = user;
    return !atomic_load(&node->serving) ||
           liveness_good(node->liveness, system_clock_monotonic_us());
}

static enum status node_begin_cluster(void *user, char *out_peer_address, size_t size,
                                      struct problem *problem)
{
    const struct node *node = user;
    return cluster_begin(node->cluster, out_peer_address, size, problem);
}

static bool node_is_connected(void *user, uint64_t node_id)
{
    const struct node *node = user;
    return cluster_connected(node->cluster, node_id);
}

static struct build_info node_build_of(void *user, uint64_t node_id)
{
    const struct node *node = user;
    return cluster_build_of(node->cluster, node_id);
}

static struct node_label node_label_of(void *user, uint64_t node_id)
{
    const struct node *node = user;
    struct node_label label;
    cluster_name_of(node->cluster, node_id, label.text);
    return label;
}

static void node_inspect(void *user, struct service_node_state *out_state)
{
    const struct node *node = user;
    out_state->why_unready = node_why_unready(user);
    out_state->peer_tls_warning = peer_tls_warning(&node->settings);
    out_state->unreachable_count =
        cluster_unreachable(node->cluster, out_state->unreachable_ids);
}

static void node_report_history(void *user, struct shard_call *call, struct slice request)
{
    const struct node *node = user;
    history_serve(node->history, call, request);
}

static void node_make_service(struct node *node)
{
    const struct folder_identity *identity = folder_identity(node->folder);
    struct service_options options = {.settings = &node->settings,
                                      .map = &node->map,
                                      .placements = &node->placements,
                                      .runtime = node->runtime,
                                      .node_id = identity->node_id,
                                      .keys = node->keys,
                                      .scrubber = node->scrubber,
                                      .copy_bytes_max = node->budget.copy_bytes,
                                      .pseudonym_mask = identity->pseudonym_mask,
                                      .secrets = identity->secrets,
                                      .start_ms = system_clock_wall_ms(),
                                      .ready = node_is_ready,
                                      .begin_cluster = node_begin_cluster,
                                      .connected = node_is_connected,
                                      .inspect = node_inspect,
                                      .report_history = node_report_history,
                                      .build_of = node_build_of,
                                      .label_of = node_label_of,
                                      .user = node};
    memcpy(options.cluster_id, identity->cluster_id, sizeof options.cluster_id);
    node->service = service_new(&options);
    cluster_set_desk(node->cluster, service_desk(node->service));
}

static bool node_keys_current(void *user)
{
    const struct node *node = user;
    return health_metadata_seen(node->health);
}

static bool node_allows_origin(void *user, struct slice origin)
{
    const struct node *node = user;
    return key_cache_allows_origin(node->keys, origin);
}

static bool node_trusts(void *user, struct slice authorization, bool has_certificate)
{
    const struct node *node = user;
    return access_trusts(node->access, authorization, has_certificate);
}

static enum status node_start_server(struct node *node, struct problem *problem)
{
    const struct settings *settings = &node->settings;
    struct rpc_server_options options;
    char address[sizeof settings->listen + 16];
    TRY(client_tls_open(settings, &node->tls, problem));
    TRY(access_open(
        &(struct access_options){settings, node->keys, node_keys_current, node,
                                 folder_has_restore_tag(folder_identity(node->folder))},
        &node->access, problem));
    rpc_server_options_init(&options);
    options.guard = access_guard(node->access);
    options.charges_memory = true;
    options.tls = node->tls;
    options.address = settings->listen;
    options.port = (uint16_t)settings->port;
    options.workers = (unsigned)settings->rpc_workers;
    options.threads = node->threads;
    options.message_max_bytes = (uint32_t)settings->message_max_bytes;
    options.metadata_max_bytes = (uint32_t)settings->metadata_max_bytes;
    options.wait_max_ms = (uint32_t)settings->call_wait_max_ms;
    options.connection_age_max_ms = (uint32_t)settings->connection_age_max_s * 1000;
    options.deadline_max_ms = (uint32_t)settings->deadline_max_ms;
    options.items = service_items();
    options.log = service_log_call;
    options.log_user = node->service;
    node->server = rpc_server_new(&options);
    rpc_server_set_ready(node->server, false);
    service_register(node->service, node->server);
    if (rpc_server_start(node->server, problem) != STATUS_OK) {
        return problem_set(
            problem, STATUS_UNREACHABLE, "port",
            "cannot listen on %.100s:%u: it is in use, or not an address of "
            "this machine; choose with --listen and --port (0: any)",
            settings->listen, options.port);
    }
    snprintf(address, sizeof address, "%s:%u", settings->listen,
             rpc_server_port(node->server));
    service_set_address(node->service, address);
    return STATUS_OK;
}

static enum status node_start_http(struct node *node, struct problem *problem)
{
    const struct settings *settings = &node->settings;
    if (settings->http_port < 0) {
        return STATUS_OK;
    }
    const struct http_server_options options = {
        .address = settings->listen,
        .port = (uint16_t)settings->http_port,
        .hosts = settings->http_hosts,
        .trusted_proxies = settings->http_trusted_proxies,
        .tls = client_tls_files(settings),
        .policy = {node_allows_origin, node_trusts, node_why_unready, node},
        .connections_max = (unsigned)settings->http_connections_max,
        .idle_ms = (uint32_t)settings->http_idle_s * 1000};
    TRY(http_server_start(&options, node->server, problem, &node->http));
    if (settings->tls_client_authority[0] == '\0' &&
        !peer_tls_is_loopback(settings->listen)) {
        log_event(LOG_WARN, "API keys do not close the gRPC port",
                  LOG_STRING("try", "tls_client_authority"));
    }
    log_event(LOG_INFO, "HTTP port open",
              LOG_U64("http_port", http_server_port(node->http)));
    return STATUS_OK;
}

static bool node_legacy_names(const struct node *node)
{
    return strcmp(node->settings.metrics_legacy_names, "on") == 0;
}

static void node_render_build(const struct node *node, struct buffer *out)
{
    char labels[2 * BUILD_TEXT_BYTES + sizeof "version=\"\",commit=\"\""];
    snprintf(labels, sizeof labels, "version=\"%s\",commit=\"%s\"", build_info()->version,
             build_info()->commit);
    exposition_family(out, "souk_build_info", METRIC_KIND_GAUGE,
                      "Always 1; the labels name this node's version and commit");
    exposition_sample(out, "souk_build_info", labels, 1);
    exposition_family(out, "souk_feature_level", METRIC_KIND_GAUGE,
                      "Feature level of the cluster, as this node knows it");
    exposition_sample(out, "souk_feature_level", "",
                      runtime_cluster_level(node->runtime));
}

/* The admin door opens before the server is there, and closes before it goes. */
static void node_add_metrics(void *user, struct buffer *out)
{
    const struct node *node = user;
    if (atomic_load(&node->serving)) {
        rpc_metrics_render(node->server, node_legacy_names(node), out);
        gauges_render(node->gauges, out);
        node_render_build(node, out);
        gauges_files_render(&node->settings, node->store, node->log, out);
    }
}

static enum status node_start_admin(struct node *node, struct problem *problem)
{
    const struct settings *settings = &node->settings;
    char hosts[sizeof settings->admin_hosts + sizeof settings->peer_advertise];
    node->console = strcmp(settings->console, "on") == 0 ? console_new(NULL) : NULL;
    const struct admin_options admin = {.address = settings->admin_listen,
                                        .hosts = hosts,
                                        .port = (uint16_t)settings->admin_port,
                                        .legacy_names = node_legacy_names(node),
                                        .console = node->console,
                                        .live = node_is_live,
                                        .unready = node_why_unready,
                                        .add_metrics = node_add_metrics,
                                        .user = node};
    snprintf(hosts, sizeof hosts, "%s,%s", settings->admin_hosts,
             settings->peer_advertise);
    TRY(admin_start(&admin, problem, &node->admin));
    descriptors_exempt(DESCRIPTORS_ADMIN, admin_port(node->admin));
    return STATUS_OK;
}

static enum status node_start_doors(struct node *node, struct problem *problem)
{
    node->keys = key_cache_new();
    node->key_watch = key_watch_start(node->runtime, node->keys);
    node->history = history_new(&node->settings, node->runtime,
                                folder_identity(node->folder)->node_id);
    node_make_service(node);
    TRY(node_start_server(node, problem));
    history_start(node->history, node->server);
    TRY(node_start_http(node, problem));
    node->splits.split = node_split;
    runtime_listen_to_splits(node->runtime, &node->splits);
    node->splitter =
        splitter_start(node->runtime, &node->map, folder_identity(node->folder)->node_id);
    node_console_connect(node->console, &node->settings, rpc_server_port(node->server));
    cluster_guard(node->cluster, node->server);
    health_start(node->health, &(struct health_options){
                                   .settings = &node->settings,
                                   .runtime = node->runtime,
                                   .cluster = node->cluster,
                                   .server = node->server,
                                   .node_id = folder_identity(node->folder)->node_id});
    atomic_store(&node->serving, true);
    return cluster_serving(
        node->cluster, rpc_server_port(node->server), admin_port(node->admin),
        node->http != NULL ? http_server_port(node->http) : 0, problem);
}

/* --- Life -------------------------------------------------------------------------- */

static enum status node_run(struct node *node, struct problem *problem)
{
    descriptors_init();
    TRY(memory_budget_find(&node->settings, problem, &node->budget));
    thread_counts_derive(&node->settings, thread_counts_cores(), node->budget.bytes);
    TRY(node_start_admin(node, problem));
    node->threads = rpc_threads_new("souk-rpc", (unsigned)node->settings.rpc_workers);
    node->cluster = cluster_new(&node->settings, node->threads,
                                memory_state_bytes(node->budget.bytes));
    TRY(node_open_folder(node, problem));
    ports_remove(node->settings.dir);
    node->clock_monitor = clock_monitor_start(&node->settings, node->cluster);
    TRY(disk_open_within(node->folder,
                         (uint64_t)node->settings.log_segment_bytes / 4096 * 4096,
                         &node->budget, problem, &node->store, &node->log));
    TRY(node_start_runtime(node, problem));
    TRY(cluster_run(node->cluster, node->runtime, problem));
    node->scrubber = scrubber_start(&node->settings, node->store, node->log);
    node->liveness = liveness_start(node->runtime);
    node->gauges =
        gauges_start(node->runtime, &node->map, folder_identity(node->folder)->node_id);
    node->governor = governor_start(
        &(struct governor_options){.runtime = node->runtime,
                                   .map = &node->map,
                                   .settings = &node->settings,
                                   .node_id = folder_identity(node->folder)->node_id,
                                   .budget_bytes = node->budget.bytes});
    return node_start_doors(node, problem);
}

static void node_discard_files(const char *folder)
{
    char path[NODE_PATH_BYTES];
    DIR *listing = opendir(folder);
    const struct dirent *entry;
    while (listing != NULL && (entry = readdir(listing)) != NULL) {
        snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
        (void)unlink(path); /* "." and ".." are no files */
    }
    if (listing != NULL) {
        closedir(listing);
    }
    (void)rmdir(folder);
}

/* What a start made and then could not serve: the next one finds all as it was. `fresh`:
 * the data in it is this start's own, and nobody was ever told of it. */
static void node_discard(const char *dir, bool made, bool fresh)
{
    static const char *const files[] = {"identity", "log_identity",  "ports.json",
                                        "cluster",  CLOCK_FILE_NAME, "LOCK"};
    char path[NODE_PATH_BYTES];
    if (fresh) {
        snprintf(path, sizeof path, "%s/log", dir);
        node_discard_files(path);
        snprintf(path, sizeof path, "%s/state", dir);
        node_discard_files(path);
        for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
            snprintf(path, sizeof path, "%s/%s", dir, files[i]);
            (void)unlink(path);
        }
    }
    if (made) {
        (void)rmdir(dir); /* only if nothing is in it */
    }
}

enum status node_start(const struct settings *settings, struct problem *problem,
                       struct node **out_node)
{
    struct node *node = memory_zalloc(sizeof *node);
    enum status status;
    bool made;
    node->settings = *settings;
    config_bracket_addresses(&node->settings);
    node->health = health_new();
    made = access(settings->dir, F_OK) != 0;
    status = node_run(node, problem);
    if (status != STATUS_OK) {
        bool joined = node->cluster != NULL && cluster_has_joined(node->cluster);
        bool fresh = node->folder != NULL && folder_is_fresh(node->folder) && !joined;
        node_stop(node);
        node_discard(settings->dir, made && !joined, fresh);
        return status;
    }
    log_event(LOG_INFO, "memory budget", LOG_U64("bytes", node->budget.bytes),
              LOG_STRING("from", node->budget.source));
    log_event(LOG_INFO, "threads", LOG_U64("cores", thread_counts_cores()),
              LOG_U64("rpc_workers", (uint64_t)node->settings.rpc_workers),
              LOG_U64("shard_loops", (uint64_t)node->settings.shard_loops),
              LOG_U64("search_workers", (uint64_t)node->settings.search_workers));
    log_event(LOG_INFO, "serving", LOG_STRING("listen", settings->listen),
              LOG_U64("port", node_client_port(node)),
              LOG_U64("admin_port", node_admin_port(node)),
              LOG_STRING("dir", settings->dir),
              LOG_STRING("version", build_info()->version),
              LOG_STRING("commit", build_info()->commit));
    *out_node = node;
    return STATUS_OK;
}

uint16_t node_client_port(const struct node *node)
{
    return rpc_server_port(node->server);
}

bool node_wants_restart(const struct node *node)
{
    return cluster_wants_restart(node->cluster);
}

uint16_t node_admin_port(const struct node *node)
{
    return admin_port(node->admin);
}

/* Calls that are on their way while the door closes learn DRAINING; behind a closed door
 * they would only see their stream cut. */
static void node_drain(struct node *node)
{
    int64_t wait_ms = node->settings.stop_grace_ms < NODE_DRAIN_MS
                          ? node->settings.stop_grace_ms
                          : NODE_DRAIN_MS;
    const struct timespec wait = {.tv_nsec = (long)wait_ms * 1000000};
    rpc_server_drain(node->server);
    nanosleep(&wait, NULL);
}

/* The two ports share one grace period. */
static void node_stop_servers(struct node *node)
{
    uint64_t grace_ms = (uint64_t)node->settings.stop_grace_ms;
    uint64_t start_us = system_clock_monotonic_us();
    http_server_stop(node->http, (uint32_t)grace_ms);
    uint64_t used_ms = (system_clock_monotonic_us() - start_us) / 1000;
    rpc_server_stop(node->server,
                    (uint32_t)(used_ms < grace_ms ? grace_ms - used_ms : 0));
}

void node_stop(struct node *node)
{
    if (node == NULL) {
        return;
    }
    if (node->console != NULL) {
        console_disconnect(node->console, "This node is stopping.");
    }
    health_stop(node->health);
    atomic_store(&node->serving, false);
    if (node->server != NULL) {
        cluster_retreat(node->cluster);
        node_drain(node);
        node_stop_servers(node);
    }
    /* Calls that the grace did not see end are still inside: their answers are dropped. */
    if (node->cluster != NULL) {
        cluster_leave(node->cluster);
    }
    if (node->runtime != NULL) {
        liveness_stop(node->liveness);
        gauges_stop(node->gauges);
        history_stop(node->history);
        governor_stop(node->governor);
        service_stop(node->service);
        key_watch_stop(node->key_watch);
        runtime_stop(node->runtime);
    }
    admin_stop(node->admin);
    console_free(node->console);
    health_free(node->health);
    liveness_free(node->liveness);
    gauges_free(node->gauges);
    history_free(node->history);
    governor_free(node->governor);
    splitter_free(node->splitter);
    rpc_server_free(node->server);
    rpc_tls_free(node->tls);
    access_close(node->access);
    service_free(node->service);
    key_watch_free(node->key_watch);
    key_cache_free(node->keys);
    scrubber_stop(node->scrubber);
    clock_monitor_stop(node->clock_monitor);
    cluster_free(node->cluster);
    rpc_threads_free(node->threads);
    log_store_close(node->log);
    store_close(node->store);
    shard_map_close(&node->map);
    if (node->folder != NULL) {
        ports_remove(node->settings.dir);
    }
    folder_close(node->folder);
    free(node);
}
