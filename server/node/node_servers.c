/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a node's gRPC, HTTP and admin servers, and gives them access to its state. */
#include <stdio.h>
#include <string.h>

#include "proto/rpc/rpc_metrics.h"
#include "proto/rpc/rpc_server.h"
#include "server/access/access.h"
#include "server/access/key_cache.h"
#include "server/admin/admin.h"
#include "server/admin/console.h"
#include "server/http/http_server.h"
#include "server/node/client_tls.h"
#include "server/node/cluster.h"
#include "server/node/descriptors.h"
#include "server/node/gauges.h"
#include "server/node/gauges_files.h"
#include "server/node/health.h"
#include "server/node/history.h"
#include "server/node/key_watch.h"
#include "server/node/liveness.h"
#include "server/node/node_console.h"
#include "server/node/node_private.h"
#include "server/node/peer_tls.h"
#include "server/node/splitter.h"
#include "server/runtime/runtime.h"
#include "server/runtime/system_clock.h"
#include "server/service/service.h"
#include "shard/base/exposition.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/placement/split.h"
#include "shard/storage/folder.h"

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
    struct service_options options = {
        .settings = &node->settings,
        .map = &node->map,
        .placements = &node->placements,
        .runtime = node->runtime,
        .node_id = identity->node_id,
        .keys = node->keys,
        .scrubber = node->scrubber,
        .store = node->store,
        .log = node->log,
        .settings_digest = peers_settings_digest(&node->settings),
        .copy_bytes_max = node->budget.copy_bytes,
        .pseudonym_mask = identity->pseudonym_mask,
        .secrets = identity->secrets,
        .splits_by_default =
            split_by_default(identity->sku_shards, identity->first_feature_level),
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

static bool node_awaits_replay(void *user)
{
    const struct node *node = user;
    return service_awaits_replay(node->service);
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
                                 folder_has_restore_tag(folder_identity(node->folder)),
                                 node_awaits_replay},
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
    char labels[(size_t)2 * BUILD_TEXT_BYTES + sizeof "version=\"\",commit=\"\""];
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

/* The admin port opens before the server is there, and closes before it goes. */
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

enum status node_start_admin(struct node *node, struct problem *problem)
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

enum status node_start_servers(struct node *node, struct problem *problem)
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
        splitter_start(node->runtime, &node->map, folder_identity(node->folder)->node_id,
                       node->settings.sku_shard_max_bytes > 0
                           ? (uint64_t)node->settings.sku_shard_max_bytes
                           : 0);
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
