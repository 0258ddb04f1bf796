/* SPDX-License-Identifier: Apache-2.0 */
/* souk rec train, evaluate and ranker */
#include <string.h>
#include <time.h>

#include "client/cli/commands/rec.h"
#include "client/cli/core/cli_rpc.h"
#include "client/cli/core/progress.h"
#include "client/cli/views/views.h"

enum {
    TRAIN_TIMEOUT_MS = 3600 * 1000,
    TRAIN_POLL_NS = 200 * 1000 * 1000,
};

static enum command_exit ranker_get(struct cli *cli, json_t **out_response)
{
    return cli_rpc(cli, "RankerService/GetRanker", json_object(), out_response);
}

static json_t *quality_percent(const json_t *quality, const char *measure)
{
    return json_sprintf("%.1f%%",
                        100 * json_number_value(json_object_get(quality, measure)));
}

/* The second table. `shown` has the same evaluations, as rendered. A run of release 0.3 has no rows. */
static void exposure_show(struct cli *cli, const json_t *evaluations, const json_t *shown)
{
    static const char *const rankings[][2] = {{"popularity", "popularity"},
                                              {"hand_set", "hand-set"},
                                              {"previous", "previous"},
                                              {"trained", "trained"}};
    static const struct output_column columns[] = {
        {"TASK", "task", false},
        {"RANKING", "ranking", false},
        {"COVERAGE", "coverage", true},
        {"CONCENTRATION", "concentration", true},
        {NULL, NULL, false}};
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(evaluations); i++) {
        for (size_t r = 0; r < sizeof rankings / sizeof rankings[0]; r++) {
            const json_t *quality =
                json_object_get(json_array_get(evaluations, i), rankings[r][0]);
            if (json_number_value(json_object_get(quality, "coverage")) > 0) {
                json_array_append_new(
                    rows, json_pack("{s:s,s:s,s:o,s:o}", "task",
                                    field_text(json_array_get(shown, i), "task"),
                                    "ranking", rankings[r][1], "coverage",
                                    quality_percent(quality, "coverage"), "concentration",
                                    quality_percent(quality, "concentration")));
            }
        }
    }
    if (json_array_size(rows) > 0) {
        (void)fputc('\n', cli->output.data);
        output_rows(&cli->output, "exposure", columns, json_incref(rows), NULL);
        (void)fputs("coverage: the share of SKUs shown; concentration: the share of "
                    "positions taken by the top 20\n",
                    stderr);
    }
    json_decref(rows);
    for (size_t i = 0; i < json_array_size(shown); i++) {
        const json_t *each = json_array_get(shown, i);
        if (!field_is(each, "reason", "")) {
            (void)fprintf(stderr, "the %s model was not promoted: %s\n",
                          field_text(each, "task"), field_text(each, "reason"));
        }
    }
}

/* Takes the response. */
static enum command_exit evaluation_show(struct cli *cli, json_t *response)
{
    json_t *last = json_object_get(response, "last_training");
    enum command_exit result = COMMAND_OK;
    if (last == NULL) {
        result = cli_problem(cli, "the ranker has not been trained yet; run souk rec "
                                  "train --wait");
    } else if (field_text(last, "failure")[0] != '\0') {
        result =
            cli_problem(cli, "run %lld failed: %s", (long long)field_number(last, "run"),
                        field_text(last, "failure"));
    } else {
        json_t *shown = view_render(&cli->output, &ranker_training_view, last);
        view_print_member(&cli->output, &ranker_evaluation_view, "evaluations", shown);
        if (cli->output.format == OUTPUT_TABLE) {
            exposure_show(cli, json_object_get(last, "evaluations"),
                          json_object_get(shown, "evaluations"));
        }
        json_decref(shown);
    }
    if (result == COMMAND_OK && cli->output.format == OUTPUT_TABLE) {
        (void)fprintf(
            stderr,
            "NDCG@10 on the newest held-out history; run %lld, from %lld events "
            "of %lld actors%s\n",
            (long long)field_number(last, "run"), (long long)field_number(last, "events"),
            (long long)field_number(last, "actors"),
            json_is_true(json_object_get(response, "enabled"))
                ? ""
                : "\nthe ranker is switched off; use it with souk rec ranker on");
    }
    double fraction = json_number_value(json_object_get(last, "sample_fraction"));
    if (result == COMMAND_OK && cli->output.format == OUTPUT_TABLE && fraction < 1) {
        (void)fprintf(stderr,
                      "they are a sample of %.2g%% of all actors; a run takes half of "
                      "the free memory budget, up to 1 GiB\n",
                      100 * fraction);
    }
    json_decref(response);
    return result;
}

static enum command_exit train_wait(struct cli *cli, int64_t run, int64_t timeout_ms)
{
    uint64_t end_us = progress_now_us() + (uint64_t)timeout_ms * 1000;
    uint64_t shown_us = progress_now_us();
    for (;;) {
        json_t *response;
        enum command_exit result = ranker_get(cli, &response);
        if (result != COMMAND_OK) {
            return result;
        }
        if (field_number(json_object_get(response, "last_training"), "run") >= run) {
            return evaluation_show(cli, response);
        }
        if (progress_now_us() - shown_us >= PROGRESS_PLAIN_US) {
            shown_us = progress_now_us();
            (void)fprintf(stderr, "training: %lld%%\n",
                          (long long)field_number(response, "training_percent"));
        }
        json_decref(response);
        if (progress_now_us() >= end_us) {
            return cli_problem(cli, "the run did not finish within --timeout, and goes "
                                    "on; follow it with souk rec ranker");
        }
        nanosleep(&(struct timespec){.tv_nsec = TRAIN_POLL_NS}, NULL);
    }
}

enum command_exit cli_rec_train(struct cli *cli)
{
    int64_t timeout_ms = TRAIN_TIMEOUT_MS;
    json_t *response;
    if (!cli_option_duration(cli, "timeout", &timeout_ms)) {
        return COMMAND_USAGE;
    }
    enum command_exit result =
        cli_rpc(cli, "RankerService/TrainRanker", json_object(), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    int64_t run = field_number(response, "run");
    json_decref(response);
    if (cli_switch(cli, "wait") || cli_option(cli, "timeout") != NULL) {
        return train_wait(cli, run, timeout_ms);
    }
    output_object(&cli->output, json_pack("{s:I}", "run", (json_int_t)run));
    return COMMAND_OK;
}

enum command_exit cli_rec_evaluate(struct cli *cli)
{
    json_t *response;
    enum command_exit result = ranker_get(cli, &response);
    return result == COMMAND_OK ? evaluation_show(cli, response) : result;
}

enum command_exit cli_rec_ranker(struct cli *cli)
{
    const char *word = cli_argument(cli, 0);
    enum command_exit result = COMMAND_OK;
    json_t *response = NULL;
    if (word != NULL && strcmp(word, "on") != 0 && strcmp(word, "off") != 0) {
        return cli_usage(cli, "expected on or off, not '%s'", word);
    }
    if (word != NULL) {
        result =
            cli_rpc(cli, "RankerService/SetRankerEnabled",
                    json_pack("{s:b}", "enabled", strcmp(word, "on") == 0), &response);
        json_decref(response);
    }
    result = result == COMMAND_OK ? ranker_get(cli, &response) : result;
    if (result == COMMAND_OK) {
        output_object(&cli->output, view_render(&cli->output, &ranker_view, response));
        json_decref(response);
    }
    return result;
}
