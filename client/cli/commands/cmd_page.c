/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/cmd_page.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/commands/rec.h"
#include "client/cli/core/text.h"
#include "shard/base/memory.h"

enum {
    PAGE_COUNT_DEFAULT = 10,
};

/* Returns the placements as requests; NULL if the text is malformed. */
static json_t *page_placements(const char *text)
{
    const char *parts[PAGE_PARTS_MAX];
    char *copy = memory_string(text);
    json_t *all = json_array();
    size_t count = 0;
    bool valid = text_split(copy, parts, PAGE_PARTS_MAX, &count);
    for (size_t i = 0; valid && i < count; i++) {
        size_t size = strcspn(parts[i], ":");
        int64_t items = PAGE_COUNT_DEFAULT;
        valid =
            size > 0 &&
            (parts[i][size] == '\0' || text_number(parts[i] + size + 1, &items)) &&
            items >= 1 && items <= REC_ITEMS_MAX &&
            json_array_append_new(all, json_pack("{s:s%,s:I}", "placement", parts[i],
                                                 size, "count", (json_int_t)items)) == 0;
    }
    free(copy);
    if (!valid) {
        json_decref(all);
    }
    return valid ? all : NULL;
}

bool bind_page_placements(const struct binding_input *input)
{
    json_t *placements = page_placements(input->text);
    if (placements == NULL) {
        cli_usage(
            input->cli,
            "--placements is up to %d of PLACEMENT or PLACEMENT:N, with N from 1 to "
            "%d, such as for-you:8,trending",
            PAGE_PARTS_MAX, REC_ITEMS_MAX);
        return false;
    }
    return binding_set(input, placements);
}

/* The placement that gets the query. */
static json_t *page_searched(const json_t *placements)
{
    for (size_t i = 0; i < json_array_size(placements); i++) {
        if (field_is(json_array_get(placements, i), "placement", "search")) {
            return json_array_get(placements, i);
        }
    }
    return json_array_get(placements, 0);
}

/* As in souk rec, the item at hand is left out, except in a search. */
bool page_check(struct cli *cli, json_t *request)
{
    const json_t *placements = json_object_get(request, "placements");
    bool at_hand = cli_switch(cli, "session") || cli_switch(cli, "seed");
    if (placements == NULL && !cli_switch(cli, "content")) {
        cli_usage(cli, "give --placements, --content or both");
        return false;
    }
    const char *query = cli_option(cli, "query"), *language = cli_option(cli, "language");
    json_t *searched = query != NULL ? page_searched(placements) : NULL;
    if (searched == NULL && (query != NULL || language != NULL)) {
        cli_usage(cli, "%s",
                  query != NULL ? "--query needs --placements, such as search:20"
                                : "--language needs --query");
        return false;
    }
    if (searched != NULL) {
        output_text(searched, "query", query);
        output_text(searched, "query_language", language != NULL ? language : "");
    }
    for (size_t i = 0; at_hand && i < json_array_size(placements); i++) {
        json_t *placement = json_array_get(placements, i);
        json_object_set_new(placement, "exclude_current",
                            json_boolean(placement != searched));
    }
    return rec_check_actor(cli, request);
}

enum command_exit page_show(struct cli *cli, json_t *shown, const json_t *response)
{
    json_t *answers = json_object_get(shown, "placements");
    const char *names = cli_option(cli, "placements");
    json_t *asked = names != NULL ? page_placements(names) : NULL;
    bool content = json_array_size(json_object_get(shown, "content")) > 0;
    bool table = cli->output.format == OUTPUT_TABLE;
    (void)response;
    if (table && content) {
        view_print_member(&cli->output, &shown_content_view, "content", shown);
    }
    for (size_t i = 0; i < json_array_size(answers); i++) {
        json_t *answer = json_array_get(answers, i);
        field_copy(answer, json_array_get(asked, i), "placement");
        if (table) {
            (void)fprintf(cli->output.data, "%s%s (%s)\n", i > 0 || content ? "\n" : "",
                          field_text(answer, "placement"),
                          field_text(answer, "answer_id"));
            rec_print_items(cli, answer, NULL, false);
        } else {
            rec_word_items(cli, json_object_get(answer, "items"), NULL);
        }
        if (json_number_value(json_object_get(answer, "coverage")) < 1) {
            (void)fprintf(stderr,
                          "%s is incomplete; try: a longer --budget, or souk status\n",
                          field_text(answer, "placement"));
        }
    }
    if (!table) {
        output_object(&cli->output, json_incref(shown));
    }
    json_decref(asked);
    return COMMAND_OK;
}
