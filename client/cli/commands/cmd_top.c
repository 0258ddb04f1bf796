/* SPDX-License-Identifier: Apache-2.0 */
/* souk top: who is busy with what, second by second. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/commands/top_view.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "shard/base/memory.h"

enum {
    TOP_INTERVAL_MS = 1000,
    TOP_WAIT_MS = 1000, /* for a node's answer; then its row says that it has none */
    TOP_CLUSTER_WAIT_MS = 3000,
    TOP_METHODS_SHOWN = 15,
};

struct top;

/* One node and the way to it. */
struct top_way {
    struct top *top;
    struct top_node *node;
    struct souk_client *client;
    char address[TOP_ADDRESS_BYTES]; /* that the client was opened for */
};

struct top {
    struct cli *cli;
    struct top_node *nodes;
    struct top_way ways[TOP_NODES_MAX];
    size_t count;
    char cluster_id[64];
    pthread_mutex_t lock; /* of `waiting` and the samples, while nodes are asked */
    pthread_cond_t answered;
    size_t waiting;
};

/* --- Asking ---------------------------------------------------------------------------- */

static void top_answered(void *context, const struct souk_json_reply *reply,
                         const struct souk_error *error)
{
    struct top_way *way = context;
    struct top *top = way->top;
    json_t *activity = reply != NULL ? json_loads(reply->json, 0, NULL) : NULL;
    (void)error;
    pthread_mutex_lock(&top->lock);
    /* A node that has taken over the address has another id. */
    if (activity != NULL &&
        (uint64_t)field_number(activity, "node_id") == way->node->node_id) {
        top_sample_take(&way->node->now, activity);
    }
    json_decref(activity);
    top->waiting--;
    pthread_cond_signal(&top->answered);
    pthread_mutex_unlock(&top->lock);
}

/* A lone node is asked by the way it was reached, whatever it calls itself. */
static void top_open_way(struct top *top, struct top_way *way)
{
    struct souk_client_options options = {
        .addresses = way->node->address, .attempts_max = 1, .tls = cli_tls(top->cli)};
    struct souk_error error = SOUK_ERROR_INIT;
    if (top->count == 1) {
        options.addresses = top->cli->address;
    }
    if (way->client != NULL && strcmp(way->address, options.addresses) == 0) {
        return;
    }
    souk_client_close(way->client);
    way->client = NULL;
    snprintf(way->address, sizeof way->address, "%s", options.addresses);
    if (souk_client_open_with_key(&options, top->cli->api_key, &way->client, &error) !=
        SOUK_OK) {
        way->client = NULL; /* it has not told its address yet: no answer */
    }
    souk_error_clear(&error);
}

static void top_ask_nodes(struct top *top)
{
    static const struct souk_json_request request = {
        .method = "ClusterService/GetNodeActivity", .format = CLI_JSON_FORMAT};
    const struct souk_call_options options = {.deadline_ms = TOP_WAIT_MS};
    top->waiting = top->count;
    for (size_t i = 0; i < top->count; i++) {
        struct top_way *way = &top->ways[i];
        way->top = top;
        way->node = &top->nodes[i];
        way->node->before = way->node->now;
        way->node->now.heard = false;
        top_open_way(top, way);
        if (way->client != NULL) {
            souk_json_call_start(way->client, &request, &options, top_answered, way);
        } else {
            static const struct souk_error unknown = SOUK_ERROR_INIT;
            top_answered(way, NULL, &unknown);
        }
    }
    pthread_mutex_lock(&top->lock);
    while (top->waiting > 0) {
        pthread_cond_wait(&top->answered, &top->lock);
    }
    pthread_mutex_unlock(&top->lock);
}

static void top_take_nodes(struct top *top, const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    const json_t *shards = json_object_get(cluster, "shards");
    snprintf(top->cluster_id, sizeof top->cluster_id, "%s",
             field_text(cluster, "cluster_id"));
    top->count =
        json_array_size(nodes) < TOP_NODES_MAX ? json_array_size(nodes) : TOP_NODES_MAX;
    for (size_t i = 0; i < top->count; i++) {
        struct top_node *node = &top->nodes[i];
        int64_t node_id = field_number(json_array_get(nodes, i), "node_id");
        if (node->node_id != (uint64_t)node_id) {
            memset(node, 0, sizeof *node);
        }
        node->node_id = (uint64_t)node_id;
        snprintf(node->address, sizeof node->address, "%s",
                 field_text(json_array_get(nodes, i), "address"));
        node->leads = 0;
        for (size_t s = 0; s < json_array_size(shards); s++) {
            node->leads +=
                field_number(json_array_get(shards, s), "leader_node_id") == node_id;
        }
    }
}

/* Takes a sample of every node. Returns false, with cli->error, if the cluster does not respond. */
static bool top_look(struct top *top)
{
    json_t *cluster = NULL;
    /* Ctrl-C waits for it. The first look may take as long as any command. */
    if (cli_rpc_within(top->cli, "ClusterService/GetCluster",
                       top->count > 0 ? TOP_CLUSTER_WAIT_MS : 0, json_object(),
                       &cluster) != COMMAND_OK) {
        return false;
    }
    top_take_nodes(top, cluster);
    json_decref(cluster);
    top_ask_nodes(top);
    return true;
}

/* --- Drawing --------------------------------------------------------------------------- */

static void top_draw_tables(struct output *output, json_t *nodes, json_t *methods)
{
    static const struct output_column node_columns[] = {
        {"NODE", "node_id", true},
        {"ADDRESS", "address", false},
        {"ANSWERS", "answers", false},
        {"LEADS", "leads", true},
        {"CALLS/S", "calls_per_s", true},
        {"REFUSED/S", "refused_per_s", true},
        {"SLOW/S", "slow_per_s", true},
        {"COMMANDS/S", "commands_per_s", true},
        {"LOG KIB/S", "log_kib_per_s", true},
        {"SYNCS/S", "log_syncs_per_s", true},
        {"SYNC MS", "log_sync_ms", true},
        {"STATE/S", "state_writes_per_s", true},
        {"MEMORY MIB", "memory_mib", true},
        {NULL, NULL, false},
    };
    static const struct output_column method_columns[] = {
        {"METHOD", "method", false},
        {"CALLS/S", "calls_per_s", true},
        {"REFUSED/S", "refused_per_s", true},
        {"MEAN MS", "mean_ms", true},
        {"P50 MS", "p50_ms", true},
        {"P99 MS", "p99_ms", true},
        {NULL, NULL, false},
    };
    output_rows(output, "nodes", node_columns, nodes, NULL);
    if (json_array_size(methods) > 0) {
        fputc('\n', output->data);
        output_rows(output, "methods", method_columns, methods, NULL);
    } else {
        json_decref(methods);
    }
}

/* Written at once, so that a terminal never shows half of it. */
static void top_draw(struct top *top, bool live)
{
    struct output *output = &top->cli->output;
    json_t *nodes = top_nodes(top->nodes, top->count);
    json_t *methods = top_methods(top->nodes, top->count);
    char *text = NULL;
    size_t size = 0;
    if (output->format != OUTPUT_TABLE) {
        json_t *object = json_object();
        output_text(object, "cluster_id", top->cluster_id);
        json_object_set_new(object, "nodes", nodes);
        json_object_set_new(object, "methods", methods);
        output_object(output, object);
        (void)output_flush(output);
        return;
    }
    struct output page = {.format = OUTPUT_TABLE, .data = open_memstream(&text, &size)};
    while (live && json_array_size(methods) > TOP_METHODS_SHOWN) {
        json_array_remove(methods, json_array_size(methods) - 1);
    }
    top_draw_tables(&page, nodes, methods);
    fclose(page.data);
    if (live && isatty(fileno(output->data))) {
        fputs("\033[H\033[2J", output->data);
    } else if (live) {
        fputc('\n', output->data);
    }
    fwrite(text, 1, size, output->data);
    (void)output_flush(output);
    free(text);
}

/* --- The command ------------------------------------------------------------------------ */

static void top_pause(int64_t ms)
{
    const struct timespec pause = {.tv_sec = ms / 1000,
                                   .tv_nsec = (long)(ms % 1000) * 1000000};
    (void)nanosleep(&pause, NULL); /* Ctrl-C ends it */
}

static enum command_exit top_run(struct top *top, int64_t interval_ms, bool once)
{
    struct cli *cli = top->cli;
    if (!top_look(top)) {
        return cli_failed(cli);
    }
    while (!cli_interrupted() && output_check(&cli->output)) {
        top_pause(interval_ms);
        bool seen = !cli_interrupted() && top_look(top);
        if (seen) {
            top_draw(top, !once);
        }
        if (once && !cli_interrupted()) {
            return seen ? COMMAND_OK : cli_failed(cli);
        }
        if (!seen && !cli_interrupted()) {
            (void)cli_failed(cli); /* a cluster comes back */
        }
    }
    return COMMAND_OK;
}

enum command_exit cli_top(struct cli *cli)
{
    int64_t interval_ms = TOP_INTERVAL_MS;
    /* JSON is one object per run. */
    bool once = cli_switch(cli, "once") || cli->output.format == OUTPUT_JSON;
    struct top *top;
    enum command_exit result;
    if (!cli_option_duration(cli, "interval", &interval_ms) || cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    top = memory_zalloc(sizeof *top);
    top->cli = cli;
    top->nodes = memory_zalloc(TOP_NODES_MAX * sizeof *top->nodes);
    pthread_mutex_init(&top->lock, NULL);
    pthread_cond_init(&top->answered, NULL);
    cli_catch_interrupts();
    result = top_run(top, interval_ms, once);
    for (size_t i = 0; i < TOP_NODES_MAX; i++) {
        souk_client_close(top->ways[i].client);
    }
    pthread_cond_destroy(&top->answered);
    pthread_mutex_destroy(&top->lock);
    free(top->nodes);
    free(top);
    return result;
}
