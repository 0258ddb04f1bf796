/* SPDX-License-Identifier: Apache-2.0 */
/* souk kafka */
#include <stdlib.h>
#include <string.h>

#include "client/cli/kafka/consumer.h"
#include "client/cli/kafka/publisher.h"
#include "client/cli/manifest/manifest_kind.h"
#include "shard/base/memory.h"

enum {
    ONCE_OUTAGE_MS = 60 * 1000,
};

struct connector {
    struct cli *cli;
    struct manifest_file file;
    struct arena arena;
    struct kafka_run run;
    struct kafka_consumer consumer;
    struct kafka_publisher publishers[KAFKA_ROUTES_MAX];
    size_t publisher_count;
};

static enum command_exit connector_read(struct connector *connector)
{
    struct cli *cli = connector->cli;
    const struct manifest *manifest = &connector->file.manifests[0];
    struct problem problem;
    enum command_exit result = manifest_load(cli, cli_argument(cli, 0), &connector->file);
    if (result != COMMAND_OK) {
        return result;
    }
    if (connector->file.count != 1 || strcmp(manifest->kind, KAFKA_DOCUMENT_KIND) != 0) {
        return cli_problem(cli,
                           "%s must have one document, of the kind " KAFKA_DOCUMENT_KIND,
                           cli_argument(cli, 0));
    }
    if (kafka_config_read(manifest->spec, &connector->arena, &connector->run.config,
                          &problem) != STATUS_OK ||
        kafka_properties_read(&connector->run, &problem) != STATUS_OK) {
        struct manifest_position at = manifest_locate(manifest, problem.field);
        return cli_problem(cli, "%s:%zu:%zu: %s", manifest->file_name, at.line, at.column,
                           problem.message);
    }
    if (connector->run.once && connector->run.config.input_count == 0) {
        return cli_usage(cli, "--once runs only inputs, and the document has none");
    }
    return COMMAND_OK;
}

/* The consumer comes first, because it sets the time zone, which no thread may be reading. */
static bool connector_open(struct connector *connector)
{
    struct kafka_run *run = &connector->run;
    bool fine = kafka_consumer_open(&connector->consumer, run, connector->cli);
    while (fine && !run->once && connector->publisher_count < run->config.output_count) {
        size_t i = connector->publisher_count++;
        fine = kafka_publisher_open(&connector->publishers[i], run, connector->cli,
                                    &run->config.outputs[i]);
    }
    return fine;
}

static void *publisher_thread(void *publisher)
{
    kafka_publisher_run(publisher);
    return NULL;
}

static void connector_run(struct connector *connector)
{
    pthread_t threads[KAFKA_ROUTES_MAX];
    size_t started = 0;
    cli_catch_interrupts();
    for (; started < connector->publisher_count; started++) {
        struct kafka_publisher *publisher = &connector->publishers[started];
        int error = pthread_create(&threads[started], NULL, publisher_thread, publisher);
        if (error != 0) {
            (void)kafka_fail(&publisher->task, true, "cannot start a thread: %s",
                             strerror(error));
            atomic_store(&connector->run.stop, true);
            break;
        }
    }
    if (connector->consumer.input_count > 0) {
        kafka_consumer_run(&connector->consumer);
    }
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}

static json_t *route_row(const struct kafka_route *route, const char *direction,
                         uint64_t records)
{
    return json_pack("{s:s,s:s,s:s,s:I}", "topic", route->topic, "direction", direction,
                     "kind", kafka_kind_name(route->kind), "records",
                     (json_int_t)records);
}

static enum command_exit connector_report(struct connector *connector)
{
    static const struct output_column columns[] = {{"TOPIC", "topic", false},
                                                   {"DIRECTION", "direction", false},
                                                   {"KIND", "kind", false},
                                                   {"RECORDS", "records", true},
                                                   {"APPLIED", "applied", true},
                                                   {"DUPLICATES", "duplicates", true},
                                                   {"SUPERSEDED", "superseded", true},
                                                   {"SKIPPED", "skipped", true},
                                                   {"REJECTED", "rejected", true},
                                                   {NULL, NULL, false}};
    const struct kafka_task *failed =
        connector->consumer.task.fatal ? &connector->consumer.task : NULL;
    json_t *rows = json_array();
    for (size_t i = 0; i < connector->consumer.input_count; i++) {
        const struct kafka_input *input = &connector->consumer.inputs[i];
        json_t *row = route_row(input->route, "in", input->counts.read);
        output_number(row, "applied", (int64_t)input->counts.applied);
        output_number(row, "duplicates", (int64_t)input->counts.duplicates);
        output_number(row, "superseded", (int64_t)input->counts.superseded);
        output_number(row, "skipped", (int64_t)input->counts.skipped);
        output_number(row, "rejected", (int64_t)input->counts.rejected);
        json_array_append_new(rows, row);
    }
    for (size_t i = 0; i < connector->publisher_count; i++) {
        const struct kafka_publisher *publisher = &connector->publishers[i];
        json_array_append_new(rows,
                              route_row(publisher->route, "out", publisher->written));
        failed = failed == NULL && publisher->task.fatal ? &publisher->task : failed;
    }
    if (failed != NULL) {
        json_decref(rows);
        return cli_problem(connector->cli, "%s: %s", failed->name, failed->problem);
    }
    output_rows(&connector->cli->output, "topics", columns, rows, NULL);
    return connector->run.once && cli_interrupted() ? COMMAND_FAILED : COMMAND_OK;
}

enum command_exit cli_kafka(struct cli *cli)
{
    struct connector *connector = memory_zalloc(sizeof *connector);
    struct kafka_run *run = &connector->run;
    connector->cli = cli;
    arena_init(&connector->arena, NULL, 0, 0);
    run->once = cli_switch(cli, "once");
    run->skip_deleted = cli_switch(cli, "skip-deleted");
    run->outage_ms = run->once ? ONCE_OUTAGE_MS : 0;
    enum command_exit result = cli_option_duration(cli, "outage", &run->outage_ms)
                                   ? connector_read(connector)
                                   : COMMAND_USAGE;
    if (result == COMMAND_OK && !connector_open(connector)) {
        result = COMMAND_USAGE;
    }
    if (result == COMMAND_OK) {
        connector_run(connector);
        result = connector_report(connector);
    }
    while (connector->publisher_count > 0) {
        kafka_publisher_close(&connector->publishers[--connector->publisher_count]);
    }
    kafka_consumer_close(&connector->consumer);
    json_decref(run->properties);
    manifest_close(&connector->file);
    arena_close(&connector->arena);
    free(connector);
    return result;
}
