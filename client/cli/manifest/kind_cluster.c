/* SPDX-License-Identifier: Apache-2.0 */
/* kind: Cluster. The spec is souk.v1.ClusterSpec. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/field.h"
#include "client/cli/core/progress.h"
#include "client/cli/core/text.h"
#include "client/cli/manifest/manifest_cluster.h"
#include "client/cli/manifest/manifest_kind.h"

enum {
    WAIT_POLL_NS = 250 * 1000 * 1000,
    WAIT_LINE_US = 1000 * 1000,    /* between lines of progress, at least */
    WAIT_OUTAGE_US = 60 * 1000000, /* without an answer from any node */
    WAIT_ADDRESSES_BYTES = 8192,
    WAIT_NODES_MAX = SOUK_ADDRESSES_MAX / 2, /* the others are the user's */
    LINE_BYTES = 600,
};

static long long number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static size_t size_of(const json_t *object, const char *key)
{
    return json_array_size(json_object_get(object, key));
}

/* --- Submitting ------------------------------------------------------------------------ */

static enum command_exit cluster_submit(struct cli *cli, const struct manifest *manifest,
                                        bool validate_only, json_t **out_result)
{
    struct problem problem;
    json_t *spec = manifest_cluster_spec(manifest, &problem);
    if (spec == NULL) {
        return manifest_refuse(cli, manifest, problem.field, problem.message);
    }
    enum command_exit result = manifest_rpc(
        cli, manifest, "ClusterService/ApplyClusterSpec",
        json_pack("{s:o,s:b}", "spec", spec, "validate_only", validate_only), out_result);
    if (result == COMMAND_OK) {
        json_object_set_new(*out_result, "differs",
                            json_boolean(field_flag(*out_result, "changed") ||
                                         size_of(*out_result, "steps") > 0 ||
                                         size_of(*out_result, "missing_nodes") > 0));
    }
    return result;
}

/* --- Showing --------------------------------------------------------------------------- */

/* A spec as lines, the keys of an object, so that two can be compared. */
static json_t *cluster_lines(const json_t *spec)
{
    json_t *lines = json_object();
    const json_t *node;
    char line[LINE_BYTES];
    size_t i;
    if (!json_is_object(spec)) {
        return lines;
    }
    (void)snprintf(line, sizeof line, "replicationFactor: %lld",
                   number_of(spec, "replication_factor"));
    json_object_set_new(lines, line, json_true());
    (void)snprintf(line, sizeof line, "deadAfter: %s", field_text(spec, "dead_after"));
    json_object_set_new(lines, line, json_true());
    if (field_flag(spec, "paused")) {
        json_object_set_new(lines, "paused: true", json_true());
    }
    long long bytes = number_of(json_object_get(spec, "shards"), "max_bytes");
    if (bytes != 0) {
        const char *unit = "";
        for (unsigned k = 0; k < MANIFEST_BYTE_UNITS && bytes % 1024 == 0; k++) {
            bytes /= 1024;
            unit = manifest_byte_units[k];
        }
        (void)snprintf(line, sizeof line, "shards.maxBytes: %lld%s", bytes, unit);
        json_object_set_new(lines, line, json_true());
    }
    json_array_foreach(json_object_get(spec, "nodes"), i, node)
    {
        const char *zone = field_text(node, "zone"), *group = field_text(node, "group");
        (void)snprintf(line, sizeof line, "node: {name: %s%s%s%s%s%s%s}",
                       field_text(node, "name"), zone[0] != '\0' ? ", zone: " : "", zone,
                       field_is(node, "role", "reader") ? ", role: reader" : "",
                       group[0] != '\0' ? ", group: " : "", group,
                       field_flag(node, "drain") ? ", drain: true" : "");
        json_object_set_new(lines, line, json_true());
    }
    return lines;
}

static void cluster_show_lines(FILE *out, char sign, json_t *lines, const json_t *except)
{
    const char *line;
    json_t *value;
    json_object_foreach(lines, line, value)
    {
        if (json_object_get(except, line) == NULL) {
            (void)fprintf(out, "%c %s\n", sign, line);
        }
    }
}

static void cluster_show_steps(struct cli *cli, const json_t *result)
{
    static const struct output_column columns[] = {
        {"ACTION", "action", false},  {"SHARD", "shard_id", true},
        {"FROM", "from_node", false}, {"NODE", "node", false},
        {"REASON", "reason", false},  {NULL, NULL, false},
    };
    json_t *steps = json_deep_copy(json_object_get(result, "steps")), *step;
    size_t i;
    json_array_foreach(steps, i, step)
    {
        if (number_of(step, "shard_id") == 0) {
            json_object_del(step, "shard_id");
        }
    }
    (void)fputc('\n', cli->output.data);
    output_rows(&cli->output, "steps", columns, steps, NULL);
    (void)fputc('\n', cli->output.data);
}

static void cluster_show_pauses(FILE *out, const json_t *result)
{
    const json_t *step;
    size_t i;
    json_array_foreach(json_object_get(result, "steps"), i, step)
    {
        const char *pause = field_text(step, "estimated_pause");
        if (pause[0] != '\0') {
            (void)fprintf(out,
                          "splitting shard %lld pauses its requests for about %.1f s\n",
                          number_of(step, "shard_id"), strtod(pause, NULL));
        }
    }
}

static bool cluster_is_reader(const json_t *spec, const json_t *name)
{
    const json_t *node;
    size_t i;
    json_array_foreach(json_object_get(spec, "nodes"), i, node)
    {
        if (json_equal(json_object_get(node, "name"), name)) {
            return field_is(node, "role", "reader");
        }
    }
    return false;
}

static void cluster_show(struct cli *cli, json_t *result, bool validate_only)
{
    json_t *before = cluster_lines(json_object_get(result, "previous_spec"));
    json_t *after = cluster_lines(json_object_get(result, "spec"));
    FILE *out = cli->output.data;
    size_t steps = size_of(result, "steps"), i;
    const json_t *name;
    cluster_show_lines(out, '-', before, after);
    cluster_show_lines(out, '+', after, before);
    json_decref(before);
    json_decref(after);
    if (validate_only && steps > 0) {
        cluster_show_steps(cli, result);
    }
    (void)fprintf(out, "Cluster %s (generation %lld): %s%zu step%s to take\n",
                  !field_flag(result, "changed") ? "unchanged"
                  : validate_only                ? "would change"
                                                 : "configured",
                  number_of(result, "generation"),
                  field_flag(result, "more_steps") ? "more than " : "", steps,
                  steps == 1 ? "" : "s");
    cluster_show_pauses(out, result);
    if (number_of(result, "advised_shards") > 0) {
        (void)fprintf(
            out,
            "some nodes may hold nothing; raise shards.sku or shards.customer to %lld\n",
            number_of(result, "advised_shards"));
    }
    json_array_foreach(json_object_get(result, "missing_nodes"), i, name)
    {
        (void)fprintf(out, "node %s has not joined%s\n", json_string_value(name),
                      cluster_is_reader(json_object_get(result, "spec"), name)
                          ? ""
                          : "; until it does, replicas move only for repair");
    }
    json_array_foreach(json_object_get(result, "refusals"), i, name)
    {
        (void)fprintf(out, "the steps stop short, because %s\n", json_string_value(name));
    }
}

/* --- Waiting --------------------------------------------------------------------------- */

struct wait {
    uint64_t start_us;
    uint64_t answered_us;
    uint64_t shown_us;
    char shown[LINE_BYTES];
    char addresses[WAIT_ADDRESSES_BYTES]; /* of the serving nodes */
};

static void wait_note(struct wait *wait, const json_t *placement, uint64_t now_us)
{
    const json_t *node;
    char line[LINE_BYTES];
    size_t i, size = 0, count = 0;
    json_array_foreach(json_object_get(placement, "nodes"), i, node)
    {
        if (strcmp(field_text(node, "state"), "serving") == 0 &&
            size < sizeof wait->addresses && count++ < WAIT_NODES_MAX) {
            size += (size_t)snprintf(wait->addresses + size,
                                     sizeof wait->addresses - size, "%s%s",
                                     size > 0 ? "," : "", field_text(node, "address"));
        }
    }
    (void)snprintf(
        line, sizeof line, "steps left: %s%lld, shards changing: %zu; waiting for %s",
        field_flag(placement, "more_steps") ? "more than " : "",
        number_of(placement, "steps_remaining"), size_of(placement, "changing_shard_ids"),
        field_text(placement, "waiting_for"));
    wait->answered_us = now_us;
    /* Empty once it is reached, and from a node that has not learnt of the manifest. */
    if (!field_is(placement, "waiting_for", "") && strcmp(line, wait->shown) != 0 &&
        now_us - wait->shown_us >= WAIT_LINE_US) {
        (void)fprintf(stderr, "%4.0f s  %s\n", (double)(now_us - wait->start_us) / 1e6,
                      line);
        memcpy(wait->shown, line, sizeof line);
        wait->shown_us = now_us;
    }
}

/* The manifest may remove the very node that was asked, so the others are tried as well. */
static void wait_reconnect(struct cli *cli, const struct wait *wait)
{
    char addresses[2 * WAIT_ADDRESSES_BYTES];
    struct souk_client *client = NULL;
    (void)snprintf(addresses, sizeof addresses, "%s,%s", wait->addresses, cli->address);
    const struct souk_client_options options = {
        .addresses = addresses, .deadline_ms = cli->deadline_ms, .tls = cli_tls(cli)};
    if (wait->addresses[0] != '\0' &&
        souk_client_open_with_key(&options, cli->api_key, &client, NULL) == SOUK_OK) {
        souk_client_close(cli->client);
        cli->client = client;
    }
}

void manifest_show_refusals(struct cli *cli, const json_t *placement)
{
    const json_t *node;
    size_t i;
    json_array_foreach(json_object_get(placement, "nodes"), i, node)
    {
        if (!field_is(node, "refusal", "")) {
            (void)fprintf(cli->output.data, "node %s is refused a replica: %s\n",
                          field_text(node, "name"), field_text(node, "refusal"));
        }
    }
}

static void wait_show_nodes(struct cli *cli, const json_t *placement)
{
    static const struct output_column columns[] = {
        {"NAME", "name", false},
        {"ZONE", "zone", false},
        {"ROLE", "role", false},
        {"STATE", "state", false},
        {"SKU REPLICAS", "sku_replicas", true},
        {"SKU LEADERS", "sku_leaders", true},
        {"CUSTOMER REPLICAS", "customer_replicas", true},
        {"CUSTOMER LEADERS", "customer_leaders", true},
        {NULL, NULL, false},
    };
    if (cli->output.format == OUTPUT_TABLE) {
        output_rows(&cli->output, "nodes", columns,
                    json_incref(json_object_get(placement, "nodes")), NULL);
        manifest_show_refusals(cli, placement);
    }
}

/* A split by size raises the generation too, and the manifest stays in force. */
static bool cluster_still_applied(struct cli *cli, const json_t *result)
{
    json_t *response = NULL;
    const bool applied =
        cli_rpc_try(cli, "ClusterService/ApplyClusterSpec",
                    json_pack("{s:O,s:b}", "spec", json_object_get(result, "spec"),
                              "validate_only", true),
                    &response) == COMMAND_OK &&
        !field_flag(response, "changed");
    souk_error_clear(&cli->error);
    json_decref(response);
    return applied;
}

static enum command_exit cluster_wait(struct cli *cli, json_t *result, int64_t timeout_ms)
{
    const struct timespec pause = {.tv_nsec = WAIT_POLL_NS};
    struct wait wait = {.start_us = progress_now_us(), .answered_us = progress_now_us()};
    long long generation = number_of(result, "generation");
    for (;; nanosleep(&pause, NULL)) {
        json_t *placement = NULL;
        bool answered = cli_rpc_try(cli, "ClusterService/GetPlacement", json_object(),
                                    &placement) == COMMAND_OK;
        uint64_t now_us = progress_now_us();
        if (answered) {
            json_object_set_new(result, "placement", placement);
            wait_note(&wait, placement, now_us);
        } else if (now_us - wait.answered_us > WAIT_OUTAGE_US) {
            return cli_failed(cli);
        } else {
            souk_error_clear(&cli->error);
            wait_reconnect(cli, &wait);
        }
        if (number_of(placement, "generation") > generation &&
            cluster_still_applied(cli, result)) {
            generation = number_of(placement, "generation");
        }
        if (number_of(placement, "generation") > generation) {
            return cli_problem(cli,
                               "another manifest was applied meanwhile (generation %lld)",
                               number_of(placement, "generation"));
        }
        if (number_of(placement, "generation") == generation &&
            field_flag(placement, "reached")) {
            (void)fprintf(stderr, "reached after %.1f s\n",
                          (double)(now_us - wait.start_us) / 1e6);
            wait_show_nodes(cli, placement);
            return COMMAND_OK;
        }
        if (timeout_ms != 0 && (now_us - wait.start_us) / 1000 >= (uint64_t)timeout_ms) {
            return cli_problem(
                cli,
                "timed out waiting for %s; the manifest stays applied, and "
                "souk status shows the progress",
                !field_is(placement, "waiting_for", "")
                    ? field_text(placement, "waiting_for")
                    : "a node to answer");
        }
    }
}

const struct manifest_kind manifest_kind_cluster = {.name = "Cluster",
                                                    .submit = cluster_submit,
                                                    .show = cluster_show,
                                                    .wait = cluster_wait};
