/* SPDX-License-Identifier: Apache-2.0 */
/* souk rec rebuild */
#include <string.h>
#include <time.h>

#include "client/cli/commands/rec.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/progress.h"

enum {
    REBUILD_TIMEOUT_MS = 3600 * 1000,
    REBUILD_POLL_NS = 250 * 1000 * 1000,
    EVICTION_DEADLINE_MS = 1000,
};

/* The plural of an ActorValue; empty for none. */
static const char *value_text(const json_t *shard, const char *key)
{
    static const char *const names[][2] = {
        {"VISITOR", "visitors"}, {"SHOPPER", "shoppers"}, {"BUYER", "buyers"}};
    const char *value = json_string_value(json_object_get(shard, key));
    for (size_t i = 0; value != NULL && i < sizeof names / sizeof names[0]; i++) {
        if (strstr(value, names[i][0]) != NULL) {
            return names[i][1];
        }
    }
    return "";
}

static void rebuild_show_progress(const json_t *shards)
{
    for (size_t i = 0; i < json_array_size(shards); i++) {
        const json_t *shard = json_array_get(shards, i);
        long long id = json_integer_value(json_object_get(shard, "shard_id"));
        if (value_text(shard, "pass")[0] != '\0') {
            (void)fprintf(stderr, "shard %lld: restoring %s, %lld%%\n", id,
                          value_text(shard, "pass"),
                          json_integer_value(json_object_get(shard, "pass_percent")));
        } else if (json_is_true(json_object_get(shard, "rebuilding"))) {
            (void)fprintf(stderr, "shard %lld: waiting to begin\n", id);
        }
    }
}

static void rebuild_use_words(json_t *shards)
{
    for (size_t i = 0; i < json_array_size(shards); i++) {
        json_t *shard = json_array_get(shards, i);
        if (value_text(shard, "pass")[0] == '\0') {
            json_object_del(shard, "pass_percent");
        }
        json_object_set_new(shard, "evicted", json_string(value_text(shard, "evicted")));
        json_object_set_new(shard, "pass", json_string(value_text(shard, "pass")));
    }
}

static bool rebuild_left_out(const json_t *shards)
{
    bool any = false;
    for (size_t i = 0; i < json_array_size(shards); i++) {
        any = any || value_text(json_array_get(shards, i), "evicted")[0] != '\0';
    }
    return any;
}

void rec_print_eviction(struct cli *cli)
{
    json_t *response = NULL;
    size_t evicting = 0, rebuilding = 0;
    bool buyers = false;
    if (cli_rpc_within(cli, "EvidenceService/GetEvidenceStatus", EVICTION_DEADLINE_MS,
                       json_object(), &response) != COMMAND_OK) {
        souk_error_clear(&cli->error); /* an earlier feature level, or a shard is down */
    }
    const json_t *shards = json_object_get(response, "shards");
    for (size_t i = 0; i < json_array_size(shards); i++) {
        const json_t *shard = json_array_get(shards, i);
        evicting += value_text(shard, "evicted")[0] != '\0';
        rebuilding += json_is_true(json_object_get(shard, "rebuilding"));
        buyers = buyers || strcmp(value_text(shard, "evicted"), "buyers") == 0;
    }
    if (evicting > 0) {
        (void)fprintf(cli->output.data,
                      "\nevicted from memory on %zu of %zu customer shards: %s; "
                      "see souk rec rebuild --status\n",
                      evicting, json_array_size(shards),
                      buyers ? "buyers too" : "no buyers");
    }
    if (rebuilding > 0) {
        (void)fprintf(cli->output.data, "customer shards that are rebuilding: %zu\n",
                      rebuilding);
    }
    json_decref(response);
}

/* Asks until no shard is rebuilding or the time is over. */
static enum command_exit rebuild_wait(struct cli *cli, int64_t timeout_ms,
                                      json_t **out_response)
{
    uint64_t shown_us = progress_now_us(),
             end_us = shown_us + (uint64_t)timeout_ms * 1000;
    for (;;) {
        enum command_exit result = cli_rpc(cli, "EvidenceService/GetEvidenceStatus",
                                           json_object(), out_response);
        uint64_t now_us = progress_now_us();
        if (result != COMMAND_OK || now_us >= end_us ||
            !json_is_true(json_object_get(*out_response, "rebuilding"))) {
            return result;
        }
        if (now_us - shown_us >= PROGRESS_PLAIN_US) {
            shown_us = now_us;
            rebuild_show_progress(json_object_get(*out_response, "shards"));
        }
        json_decref(*out_response);
        nanosleep(&(struct timespec){.tv_nsec = REBUILD_POLL_NS}, NULL);
    }
}

enum command_exit cli_rec_rebuild(struct cli *cli)
{
    static const struct output_column columns[] = {
        {"SHARD", "shard_id", false},      {"ACTORS", "actors", true},
        {"EVICTED", "evicted", false},     {"REBUILDING", "pass", false},
        {"PERCENT", "pass_percent", true}, {NULL, NULL, false}};
    const bool starts = !cli_switch(cli, "status");
    int64_t timeout_ms = starts ? REBUILD_TIMEOUT_MS : 0;
    json_t *response = NULL;
    if (!cli_option_duration(cli, "timeout", &timeout_ms)) {
        return COMMAND_USAGE;
    }
    enum command_exit result =
        starts ? cli_rpc(cli, "EvidenceService/RebuildEvidence", json_object(), &response)
               : COMMAND_OK;
    json_decref(response);
    result = result == COMMAND_OK ? rebuild_wait(cli, timeout_ms, &response) : result;
    if (result != COMMAND_OK) {
        return result;
    }
    bool late = timeout_ms > 0 && json_is_true(json_object_get(response, "rebuilding"));
    json_t *shards = json_incref(json_object_get(response, "shards"));
    json_object_del(response, "shards");
    if (starts && !late && rebuild_left_out(shards)) {
        (void)fputs("souk: memory has no room for all evicted actors; raise "
                    "memory_budget_bytes, or add nodes\n",
                    stderr);
    }
    if (cli->output.format == OUTPUT_TABLE) {
        rebuild_use_words(shards);
    }
    output_rows(&cli->output, "shards", columns, shards, response);
    return late ? cli_problem(cli,
                              "the rebuild did not finish within --timeout, and goes on; "
                              "follow it with souk rec rebuild --status")
                : COMMAND_OK;
}
