/* SPDX-License-Identifier: Apache-2.0 */
/* Views of RankerService. */
#include <stdio.h>
#include <string.h>

#include "client/cli/views/views.h"

/* The task's name is that of a placement, so it has hyphens. */
static json_t *task_word(const json_t *task)
{
    static const char *const words[][2] = {{"RANKER_TASK_SESSION", "session"},
                                           {"RANKER_TASK_FOR_YOU", "for-you"},
                                           {"RANKER_TASK_DISCOVERY", "discovery"}};
    for (size_t i = 0; json_is_string(task) && i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(json_string_value(task), words[i][0]) == 0) {
            return json_string(words[i][1]);
        }
    }
    return json_string("?");
}

static void format_task(const struct view_cell *cell)
{
    view_set(cell, task_word(cell->value));
}

static void format_tasks(const struct view_cell *cell)
{
    json_t *words = json_array();
    for (size_t i = 0; i < json_array_size(cell->value); i++) {
        json_array_append_new(words, task_word(json_array_get(cell->value, i)));
    }
    view_set(cell, words);
}

/* A table has room for the NDCG alone. */
static void format_quality(const struct view_cell *cell)
{
    char text[16];
    if (cell->output->format != OUTPUT_TABLE || cell->value == NULL) {
        view_optional(cell);
        return;
    }
    snprintf(text, sizeof text, "%.4f",
             json_number_value(json_object_get(cell->value, "ndcg")));
    view_set(cell, json_string(text));
}

/* A run of release 0.3 did not measure exposure. */
static void format_measured(const struct view_cell *cell)
{
    if (json_number_value(cell->value) > 0) {
        view_real(cell);
    }
}

static void format_last_run(const struct view_cell *cell)
{
    if (cell->value != NULL) {
        view_set(cell, json_integer(field_number(cell->value, "run")));
    }
    if (field_text(cell->value, "failure")[0] != '\0') {
        json_object_set(cell->shown, "failure", json_object_get(cell->value, "failure"));
    }
}

/* clang-format off */
static const struct view quality_view = {
    VIEW_FIELDS({"ndcg", view_real}, {"hit_rate", view_real}, {"coverage", format_measured},
                {"concentration", format_measured})};

const struct view ranker_evaluation_view = {
    VIEW_FIELDS(
        {"task", format_task},
        {"training_examples", view_always},
        {"held_out_examples", view_always},
        {"trees", view_value},
        {"popularity", format_quality, .view = &quality_view},
        {"hand_set", format_quality, .view = &quality_view},
        {"previous", format_quality, .view = &quality_view},
        {"trained", format_quality, .view = &quality_view},
        {"reason", view_value},
        {"outcome", view_enum, .text = "RANKER_OUTCOME_"}),
    VIEW_COLUMNS({"TASK", "task"}, {"EXAMPLES", "training_examples", true}, {"HELD OUT", "held_out_examples", true},
                 {"POPULARITY", "popularity", true}, {"HAND-SET", "hand_set", true}, {"PREVIOUS", "previous", true},
                 {"TRAINED", "trained", true}, {"OUTCOME", "outcome"}),
};

const struct view ranker_training_view = {
    VIEW_FIELDS(
        {"evaluations", view_list_always, .view = &ranker_evaluation_view},
        {"run", view_always},
        {"end_time", view_time},
        {"elapsed", view_value},
        {"actors", view_always},
        {"events", view_always},
        {"sample_fraction", view_real},
        {"failure", view_value}),
};

const struct view ranker_view = {
    VIEW_FIELDS(
        {"enabled", view_flag},
        {"tasks", format_tasks},
        {"model_run", view_value},
        {"expire_time", view_time},
        {"training", view_flag},
        {"training_percent", view_value},
        {"last_training", format_last_run, "last_run"}),
};
/* clang-format on */
