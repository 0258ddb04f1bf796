/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/rpc/rpc_resolver.h"
#include "proto/rpc/rpc_server.h"
#include "server/access/access.h"
#include "server/access/key_cache.h"
#include "server/admin/admin.h"
#include "server/admin/console.h"
#include "server/http/http_server.h"
#include "server/node/clock_monitor.h"
#include "server/node/cluster.h"
#include "server/node/config.h"
#include "server/node/descriptors.h"
#include "server/node/disk.h"
#include "server/node/gauges.h"
#include "server/node/governor.h"
#include "server/node/health.h"
#include "server/node/history.h"
#include "server/node/key_watch.h"
#include "server/node/liveness.h"
#include "server/node/memory_budget.h"
#include "server/node/node_private.h"
#include "server/node/permissions.h"
#include "server/node/ports.h"
#include "server/node/splitter.h"
#include "server/node/thread_counts.h"
#include "server/runtime/runtime.h"
#include "server/runtime/scrubber.h"
#include "server/runtime/system_clock.h"
#include "server/service/service.h"
#include "shard/base/log.h"
#include "shard/base/memory.h"
#include "shard/storage/folder.h"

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

void node_setup_resolver(const struct settings *settings)
{
    char addresses[sizeof settings->join + sizeof settings->peer_advertise];
    (void)snprintf(addresses, sizeof addresses, "%s,%s", settings->join,
                   settings->peer_advertise);
    rpc_resolver_choose(addresses);
}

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
    return node_start_servers(node, problem);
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
    *problem = (struct problem){0};
    status = node_run(node, problem);
    if (status != STATUS_OK) {
        permissions_explain(settings->dir, status, problem);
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
