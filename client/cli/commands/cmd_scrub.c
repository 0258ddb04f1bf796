/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_scrub.h"

#include <string.h>
#include <unistd.h>

#include "client/cli/commands/node_names.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"

enum {
    SCRUB_SILENT_POLLS_MAX = 5, /* in a row, before a node is given up */
    SCRUB_POLL_FIRST_US = 10 * 1000,
    SCRUB_POLL_MAX_US = 500 * 1000,
    MEBIBYTE = 1 << 20,
};

struct scrub {
    struct cli *cli;
    json_t *node_ids;
    json_t *names;
    json_t *nodes; /* of the last response */
};

static void scrub_close(struct scrub *scrub)
{
    json_decref(scrub->node_ids);
    json_decref(scrub->names);
    json_decref(scrub->nodes);
}

/* Begins a line about a node. */
static void scrub_say(const struct scrub *scrub, const json_t *node)
{
    long long node_id = field_number(node, "node_id");
    const char *name = node_names_find(scrub->names, node_id);
    if (name != NULL) {
        (void)fprintf(stderr, "node %s ", name);
    } else {
        (void)fprintf(stderr, "node %lld ", node_id);
    }
}

/* Fails as cli_rpc_try. */
static enum command_exit scrub_ask(struct scrub *scrub, bool start)
{
    json_t *response = NULL;
    enum command_exit result = cli_rpc_try(
        scrub->cli, "ScrubService/Scrub",
        json_pack("{s:b, s:O}", "start", start, "node_ids", scrub->node_ids), &response);
    json_decref(scrub->nodes);
    scrub->nodes = json_incref(json_object_get(response, "nodes"));
    json_decref(response);
    return result;
}

/* True while a node is running. */
static bool scrub_progress(const struct scrub *scrub, bool shows)
{
    bool running = false;
    for (size_t i = 0; i < json_array_size(scrub->nodes); i++) {
        const json_t *node = json_array_get(scrub->nodes, i);
        running = running || field_flag(node, "running");
        if (shows && field_flag(node, "running")) {
            scrub_say(scrub, node);
            (void)fprintf(stderr, "is still being scrubbed: %lld of %lld MiB\n",
                          (long long)field_number(node, "read_bytes") / MEBIBYTE,
                          (long long)field_number(node, "total_bytes") / MEBIBYTE);
        }
    }
    return running;
}

static bool scrub_has_reason(const json_t *node, const char *reason)
{
    return strcmp(field_text(node, "reason"), reason) == 0;
}

/* True if a node that has started is silent now. One that missed the start keeps that reason,
 * because what it reports later is an earlier pass. */
static bool scrub_lost_node(struct scrub *scrub, json_t *started)
{
    bool lost = false;
    for (size_t i = 0; i < json_array_size(scrub->nodes); i++) {
        const json_t *node = json_array_get(scrub->nodes, i);
        json_t *first = field_find(started, "node_id", field_number(node, "node_id"));
        if (first != NULL && field_text(first, "reason")[0] != '\0') {
            json_array_set(scrub->nodes, i, first);
        } else {
            lost = lost || scrub_has_reason(node, "NO_RESPONSE");
        }
    }
    return lost;
}

static enum command_exit scrub_run(struct scrub *scrub)
{
    uint64_t shown_us = progress_now_us();
    enum command_exit result = scrub_ask(scrub, true);
    json_t *started = json_incref(scrub->nodes);
    unsigned silent_polls = 0;
    for (useconds_t pause_us = SCRUB_POLL_FIRST_US; result == COMMAND_OK;) {
        uint64_t now_us = progress_now_us();
        bool shows = now_us - shown_us >= PROGRESS_PLAIN_US;
        silent_polls = scrub_lost_node(scrub, started) ? silent_polls + 1 : 0;
        if (!scrub_progress(scrub, shows) &&
            (silent_polls == 0 || silent_polls >= SCRUB_SILENT_POLLS_MAX)) {
            break;
        }
        shown_us = shows ? now_us : shown_us;
        (void)usleep(pause_us);
        pause_us = pause_us < SCRUB_POLL_MAX_US / 2 ? pause_us * 2 : SCRUB_POLL_MAX_US;
        result = scrub_ask(scrub, false);
    }
    json_decref(started);
    return result;
}

/* Says so if it is. */
static bool scrub_is_damaged(const struct scrub *scrub, const json_t *node)
{
    const json_t *files = json_object_get(node, "damaged_files");
    if (json_array_size(files) > 0) {
        scrub_say(scrub, node);
        (void)fputs("has damaged files:", stderr);
        for (size_t i = 0; i < json_array_size(files); i++) {
            (void)fprintf(stderr, " %s", json_string_value(json_array_get(files, i)));
        }
        (void)fputs("; replace the node by starting it with an empty data directory or, "
                    "if it has the only copy of a shard, restore a backup\n",
                    stderr);
    }
    return json_array_size(files) > 0;
}

/* Says so if it is. */
static bool scrub_is_unchecked(const struct scrub *scrub, const json_t *node,
                               bool started)
{
    const char *why = field_text(node, "reason");
    if (field_number(node, "unchecked_count") > 0) {
        why = "its log names files that it cannot open";
    } else if (why[0] == '\0' && started && !field_flag(node, "running") &&
               field_number(node, "passes") == 0) {
        why = "it has restarted; run the command again";
    }
    if (why[0] != '\0') {
        scrub_say(scrub, node);
        (void)fprintf(stderr, "was not scrubbed: %s\n", why);
    }
    return why[0] != '\0';
}

enum command_exit cli_cluster_scrub(struct cli *cli)
{
    static const struct output_column columns[] = {{"NODE", "node_id", false},
                                                   {"RUNNING", "running", false},
                                                   {"READ BYTES", "read_bytes", true},
                                                   {"TOTAL BYTES", "total_bytes", true},
                                                   {"DAMAGED", "damaged_count", true},
                                                   {"COMPLETED", "complete_time", false},
                                                   {NULL, NULL, false}};
    struct scrub scrub = {
        .cli = cli, .node_ids = json_array(), .names = node_names_fetch(cli)};
    bool starts = !cli_switch(cli, "status");
    enum command_exit result = starts ? scrub_run(&scrub) : scrub_ask(&scrub, false);
    result = result == COMMAND_FAILED ? cli_failed(cli) : result;
    for (size_t i = 0; i < json_array_size(scrub.nodes); i++) {
        const json_t *node = json_array_get(scrub.nodes, i);
        if (scrub_is_damaged(&scrub, node) || scrub_is_unchecked(&scrub, node, starts)) {
            result = COMMAND_UNHEALTHY;
        }
    }
    if (scrub.nodes != NULL) {
        node_names_add(cli, scrub.names, scrub.nodes);
        output_rows(&cli->output, "nodes", columns, json_incref(scrub.nodes), NULL);
    }
    scrub_close(&scrub);
    return result;
}

bool scrub_replicas(struct cli *cli, json_t *replicas)
{
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        json_object_set_new(json_array_get(replicas, i), "scrubbed", json_false());
    }
    if (cli_switch(cli, "no-scrub")) {
        return true;
    }
    struct scrub scrub = {
        .cli = cli, .node_ids = json_array(), .names = node_names_fetch(cli)};
    bool sound = true;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        json_array_append(scrub.node_ids,
                          json_object_get(json_array_get(replicas, i), "node_id"));
    }
    if (scrub_run(&scrub) != COMMAND_OK) {
        (void)fprintf(stderr, "the files were not scrubbed: %s\n", cli->error.message);
        sound = cli->error.code == SOUK_UNIMPLEMENTED;
        souk_error_clear(&cli->error);
    }
    for (size_t i = 0; i < json_array_size(scrub.nodes); i++) {
        const json_t *node = json_array_get(scrub.nodes, i);
        json_t *row = field_find(replicas, "node_id", field_number(node, "node_id"));
        if (scrub_is_damaged(&scrub, node)) {
            sound = false;
            json_object_set(row, "damaged_files", json_object_get(node, "damaged_files"));
        }
        if (scrub_is_unchecked(&scrub, node, true)) {
            sound = sound && scrub_has_reason(node, "UNIMPLEMENTED");
        } else {
            json_object_set_new(row, "scrubbed", json_true());
        }
    }
    scrub_close(&scrub);
    return sound;
}
