/* SPDX-License-Identifier: Apache-2.0 */
/* souk rec, souk rec rank and souk rec explain. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/commands/rec.h"
#include "client/cli/commands/rec_words.h"
#include "client/cli/core/text.h"
#include "shard/base/hash.h"
#include "shard/base/memory.h"

enum {
    REC_ASIDE_MS = 1000, /* for names and wording: an answer is shown without, too */
};
_Static_assert(REC_IDS_MAX <= CLI_LIST_MAX, "a list holds all ids of a question");

/* --- Requests ------------------------------------------------------------------------- */

bool bind_diversity(const struct binding_input *input)
{
    const char *text = input->text, *colon = strrchr(text, ':');
    int64_t most;
    if (colon == NULL || colon == text || !text_number(colon + 1, &most) || most < 1 ||
        most > REC_ITEMS_MAX) {
        cli_usage(input->cli,
                  "--diversity is FIELD:N, at most N (1 to %d) items of one value, such "
                  "as brand:2, category:1 or attributes.colour:2",
                  REC_ITEMS_MAX);
        return false;
    }
    return binding_set(input,
                       json_pack("{s:s%,s:I}", "attribute", text, (size_t)(colon - text),
                                 "group_items_max", (json_int_t)most));
}

bool bind_rank_ids(const struct binding_input *input)
{
    const char *ids[REC_RANK_MAX];
    char *copy = memory_string(input->text);
    size_t count = 0,
           before = json_array_size(json_object_get(input->message, input->key));
    bool valid = text_split(copy, ids, REC_RANK_MAX - before, &count);
    for (size_t i = 0; valid && i < count; i++) {
        binding_append(input, json_string(ids[i]));
    }
    free(copy);
    if (!valid) {
        cli_usage(input->cli, "1 to %d SKUs, with commas or blanks between",
                  REC_RANK_MAX);
    }
    return valid;
}

static bool rec_has(const json_t *request, const char *field)
{
    return json_object_get(request, field) != NULL;
}

static bool rec_is_personal(const json_t *request)
{
    return rec_has(request, "customer_id") || rec_has(request, "visitor_id");
}

bool rec_check_actor(struct cli *cli, json_t *request)
{
    bool argument = !rec_has(request, "sku_ids") && cli->line.argument_count > 0;
    if (argument + cli_switch(cli, "customer") + cli_switch(cli, "visitor") > 1) {
        cli_usage(cli, "one of CUSTOMER, --customer and --visitor, not several");
        return false;
    }
    return true;
}

bool rec_check(struct cli *cli, json_t *request)
{
    bool at_hand = rec_has(request, "session_items") || rec_has(request, "seeds");
    if (!rec_check_actor(cli, request)) {
        return false;
    }
    if (cli_switch(cli, "exclude-current") && cli_switch(cli, "include-current")) {
        cli_usage(cli, "either --exclude-current or --include-current");
        return false;
    }
    bool searches = field_text(request, "query")[0] != '\0' ||
                    rec_has(request, "offset") || rec_has(request, "sort") ||
                    rec_has(request, "facets") || field_flag(request, "sold_out_last") ||
                    field_flag(request, "multi_select") ||
                    field_is(request, "placement", "search");
    if (!at_hand && !searches && !rec_has(request, "placement")) {
        if (!rec_is_personal(request) && !rec_has(request, "filter")) {
            cli_usage(cli,
                      "for whom, or from what? a CUSTOMER, --visitor, --session SKU,SKU, "
                      "--seed SKU, --query WORDS, or a --placement that needs none, such "
                      "as trending");
            return false;
        }
        output_text(request, "placement",
                    rec_is_personal(request) ? "for-you" : "search");
    }
    if (at_hand && !searches && !cli_switch(cli, "include-current")) {
        json_object_set_new(request, "exclude_current", json_true());
    }
    return true;
}

/* --- Output --------------------------------------------------------------------------- */

/* For a call that only improves the wording. It waits no longer than the answer's budget, and
 * returns NULL on failure. */
static json_t *rec_aside(struct cli *cli, const char *method, json_t *request)
{
    int64_t ms = REC_ASIDE_MS;
    json_t *response = NULL;
    cli_option_duration(cli, "budget", &ms);
    cli_rpc_within(cli, method, ms < REC_ASIDE_MS ? ms : REC_ASIDE_MS, request,
                   &response);
    souk_error_clear(&cli->error);
    return response;
}

/* Returns the names of the SKUs that the best reasons mention, by id. */
static json_t *rec_names(struct cli *cli, const json_t *items)
{
    json_t *names = json_object(), *ids = json_array(), *response = NULL;
    for (size_t i = 0; i < json_array_size(items) && json_array_size(ids) < REC_ITEMS_MAX;
         i++) {
        const json_t *item = json_array_get(items, i),
                     *after = rec_reason_after_query(item);
        const char *id =
            field_text(after != NULL ? after : rec_best_reason(item), "related_sku_id");
        if (id[0] != '\0' && !rec_has(names, id)) {
            json_object_set_new(names, id, json_null());
            json_array_append_new(ids, json_string(id));
        }
    }
    if (json_array_size(ids) > 0) {
        int64_t stale_ms = cli->read.max_staleness_ms;
        response =
            rec_aside(cli, "CatalogService/BatchGetSkus",
                      json_pack("{s:O,s:{s:o*}}", "sku_ids", ids, "read", "max_staleness",
                                stale_ms > 0 ? binding_duration(stale_ms) : NULL));
    }
    const json_t *skus = json_object_get(response, "skus");
    for (size_t i = 0; i < json_array_size(skus); i++) {
        const json_t *sku = json_array_get(skus, i);
        output_text(names, field_text(sku, "sku_id"), field_text(sku, "name"));
    }
    json_decref(response);
    json_decref(ids);
    return names;
}

void rec_word_items(struct cli *cli, json_t *items, const json_t *why)
{
    json_t *names = rec_names(cli, items);
    for (size_t i = 0; i < json_array_size(items); i++) {
        rec_word_item(json_array_get(items, i), names, why);
    }
    json_decref(names);
}

static void rec_print_facets(FILE *out, const json_t *shown)
{
    const json_t *facets = json_object_get(shown, "facets");
    fprintf(out, "total: %s%lld\n", field_flag(shown, "approximate") ? "about " : "",
            (long long)field_number(shown, "total"));
    for (size_t i = 0; i < json_array_size(facets); i++) {
        const json_t *facet = json_array_get(facets, i),
                     *values = json_object_get(facet, "values");
        fprintf(out, "%s:", field_text(facet, "field"));
        for (size_t n = 0; n < json_array_size(values); n++) {
            char text[TEXT_SHOWN_BYTES];
            text_show(field_text(json_array_get(values, n), "value"), text);
            fprintf(out, "%s %s (%lld)", n > 0 ? "," : "", text,
                    (long long)field_number(json_array_get(values, n), "count"));
        }
        const json_t *ranges = json_object_get(facet, "ranges");
        for (size_t n = 0; n < json_array_size(ranges); n++) {
            const json_t *range = json_array_get(ranges, n);
            fprintf(out, "%s %s to %s %s", n > 0 ? "," : "", field_text(range, "min"),
                    field_text(range, "max"), field_text(range, "currency"));
        }
        fputc('\n', out);
    }
}

void rec_print_items(struct cli *cli, json_t *shown, const json_t *why, bool ranked)
{
    const char *stock = cli_switch(cli, "backorder") ? "WITH BACKORDER" : "IN STOCK";
    const struct output_column columns[][8] = {
        {{"#", "rank", true},
         {"SKU", "sku_id"},
         {"NAME", "name"},
         {"PRICE", "price", true},
         {stock, "available", true},
         {"BECAUSE", "because"}},
        {{"#", "rank", true},
         {"SKU", "sku_id"},
         {"NAME", "name"},
         {"SCORE", "score", true},
         {stock, "available", true},
         {"CAN BE HAD", "sellable"},
         {"BECAUSE", "because"}},
    };
    json_t *items = json_object_get(shown, "items");
    rec_word_items(cli, items, why);
    for (size_t i = 0; cli->output.format == OUTPUT_TABLE && i < json_array_size(items);
         i++) {
        if (field_number(json_array_get(items, i), "available") == INT64_MAX) {
            output_text(json_array_get(items, i), "available", "untracked");
        }
    }
    view_print_member(&cli->output, &(struct view){.columns = columns[ranked]}, "items",
                      shown);
    if (cli->output.format == OUTPUT_TABLE && rec_has(shown, "total")) {
        rec_print_facets(cli->output.data, shown);
    }
}

static double rec_coverage(const json_t *shown)
{
    return json_number_value(json_object_get(shown, "coverage"));
}

static void rec_print_rules(FILE *out, const json_t *why)
{
    const json_t *rules = json_object_get(why, "rules");
    for (size_t i = 0; i < json_array_size(rules); i++) {
        const json_t *rule = json_array_get(rules, i);
        fprintf(out, "%s%s %s %lld", i == 0 ? "rules       " : ", ",
                field_text(rule, "rule"), field_text(rule, "kind"),
                (long long)field_number(rule, "item_count"));
    }
    if (json_array_size(rules) > 0) {
        fprintf(out, " (version %lld)\n",
                (long long)field_number(why, "merchandising_version"));
    }
}

static void rec_print_features(FILE *out, const json_t *response)
{
    const json_t *items = json_object_get(response, "items");
    if (field_number(response, "model_run") == 0) {
        return;
    }
    fprintf(out, "ranker      learned in run %lld; strongest features:\n",
            (long long)field_number(response, "model_run"));
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *names =
            json_object_get(json_array_get(items, i), "strongest_features");
        for (size_t n = 0; n < json_array_size(names); n++) {
            if (n == 0) {
                fprintf(out, "%13zu ", i + 1);
            }
            fprintf(out, "%s%s", json_string_value(json_array_get(names, n)),
                    n + 1 < json_array_size(names) ? ", " : "\n");
        }
    }
}

/* Prints an explanation under a table, or as the last of JSON Lines. */
static void rec_print_why(struct cli *cli, json_t *why, json_t *response)
{
    FILE *out = cli->output.data;
    char words[REC_WORDS_BYTES];
    if (cli->output.format == OUTPUT_JSONL) {
        output_object(&cli->output,
                      json_pack("{s:o}", "why",
                                view_render(&cli->output, &derivation_view, response)));
    }
    if (cli->output.format != OUTPUT_TABLE) {
        return;
    }
    fprintf(out, "\nanswer      %s\nplacement   %s\n", field_text(why, "answer_id"),
            field_text(why, "placement"));
    rec_seed_words(why, words);
    fprintf(out, "found from  %s\n", words);
    fprintf(out, "history     %s\n", rec_personal_words(why));
    rec_dropped_words(why, words);
    fprintf(out, "left out    %s\n", words);
    rec_print_rules(out, why);
    rec_print_features(out, response);
    if (rec_coverage(why) < 1) {
        fprintf(out, "heard       %.1f%% of the key space\n", rec_coverage(why) * 100);
    }
    fputc('\n', out);
    view_print_member(&cli->output, &answer_source_view, "sources", why);
    fputc('\n', out);
    view_print_member(&cli->output, &answer_stage_view, "stages", why);
}

/* Tells on stderr what the answer lacks, and how to go on. */
static void rec_say_next(const struct cli *cli, const json_t *shown)
{
    bool holdout = field_is(shown, "variant", "holdout");
    bool empty = json_array_size(json_object_get(shown, "items")) == 0;
    if (json_is_true(json_object_get(shown, "degraded"))) {
        fputs("degraded: the node is overloaded, so these items are not personal; try: "
              "souk top\n",
              stderr);
    } else if (rec_coverage(shown) < 1) {
        fprintf(stderr,
                "incomplete: coverage %.0f%%; try: a longer --budget, another node, or "
                "souk status\n",
                rec_coverage(shown) * 100);
    }
    const json_t *missing = json_object_get(shown, "missing");
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *range = json_array_get(missing, i);
        fprintf(stderr, "missing: %s shard %lld, %s\n", field_text(range, "table"),
                (long long)field_number(range, "shard_id"), field_text(range, "outcome"));
    }
    const json_t *corrections = json_object_get(shown, "corrections");
    for (size_t i = 0; i < json_array_size(corrections); i++) {
        const json_t *each = json_array_get(corrections, i);
        fprintf(stderr, "searched for '%s' instead of '%s'\n",
                field_text(each, "correction"), field_text(each, "word"));
    }
    if (rec_has(shown, "experiment")) {
        fprintf(stderr, "experiment %s: %s%s\n", field_text(shown, "experiment"),
                field_text(shown, "variant"),
                holdout ? ", which gets no recommendations" : "");
    }
    if (empty && !holdout) {
        fprintf(stderr, "nothing to show; try: the same with --explain, which says what "
                        "was left out and why\n");
    } else if (!empty && cli->output.format == OUTPUT_TABLE) {
        fprintf(stderr, "why: souk rec explain %s\n", field_text(shown, "answer_id"));
    }
}

/* In an incomplete ranking, marks the items whose `found` says nothing. If the node does not
 * tell how SKUs map to shards, that is all which were not found. */
static void rec_mark_unanswered(struct cli *cli, json_t *items, const json_t *coverage)
{
    json_t *routes = NULL, *item;
    size_t index;
    if (cli_rpc_within(cli, "RouteService/GetRoutes", REC_ASIDE_MS, json_object(),
                       &routes) != COMMAND_OK) {
        souk_error_clear(&cli->error);
    }
    uint64_t seed = field_unsigned(routes, "hash_seed");
    json_array_foreach(items, index, item)
    {
        uint64_t key = hash64(slice_from_string(field_text(item, "sku_id")), seed);
        if (!field_flag(item, "found") &&
            (routes == NULL || !rec_shard_responded(coverage, key))) {
            json_object_set_new(item, "unanswered", json_true());
        }
    }
    json_decref(routes);
}

enum command_exit rec_show_ranking(struct cli *cli, json_t *shown, const json_t *response)
{
    if (rec_coverage(shown) < 1) {
        rec_mark_unanswered(cli, json_object_get(shown, "items"),
                            json_object_get(response, "coverage"));
    }
    rec_print_items(cli, shown, NULL, true);
    rec_say_next(cli, shown);
    return COMMAND_OK;
}

enum command_exit rec_show_explanation(struct cli *cli, json_t *shown,
                                       const json_t *response)
{
    json_t *copy = json_deep_copy(response);
    rec_print_items(cli, shown, shown, false);
    rec_print_why(cli, shown, copy);
    json_decref(copy);
    return COMMAND_OK;
}

/* --- souk rec ------------------------------------------------------------------------- */

static json_t *rec_render(struct cli *cli, const struct view *view, json_t *response)
{
    json_t *shown = response != NULL ? view_render(&cli->output, view, response) : NULL;
    json_decref(response);
    return shown;
}

/* The item at hand is left out by default, so it is shown if nothing else would be. An incomplete
 * answer does not prove that there is nothing else. */
static enum command_exit rec_ask(struct cli *cli, json_t *request, json_t **out_shown)
{
    json_t *response = NULL;
    const char *method = cli->line.command->rpc->method;
    enum command_exit result = cli_rpc(cli, method, json_incref(request), &response);
    *out_shown = rec_render(cli, &answer_view, response);
    if (rec_coverage(*out_shown) >= 1 &&
        field_is_empty(json_object_get(*out_shown, "items")) &&
        !cli_switch(cli, "exclude-current") &&
        json_object_del(request, "exclude_current") == 0) {
        json_decref(*out_shown);
        response = NULL;
        result = cli_rpc(cli, method, json_incref(request), &response);
        *out_shown = rec_render(cli, &answer_view, response);
    }
    return result;
}

/* The explanation's items replace the answer's, because it has counted evidence to the end. */
static enum command_exit rec_print_explained(struct cli *cli, json_t *shown)
{
    json_t *response = NULL;
    enum command_exit result = cli_rpc(
        cli, "RecommendService/ExplainAnswer",
        json_pack("{s:s}", "answer_id", field_text(shown, "answer_id")), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_t *why = view_render(&cli->output, &explanation_view, response);
    json_t *items = json_object_get(why, "items");
    for (size_t i = 0; i < json_array_size(items); i++) {
        static const char *const kept[] = {"rank",           "offer",   "partial_match",
                                           "product_id",     "options", "attributes",
                                           "attribute_lists"};
        for (size_t k = 0; k < sizeof kept / sizeof kept[0]; k++) {
            field_copy(json_array_get(items, i),
                       json_array_get(json_object_get(shown, "items"), i), kept[k]);
        }
    }
    json_object_set(shown, "items", items);
    json_object_set_new(shown, "why",
                        view_render(&cli->output, &derivation_view, response));
    rec_print_items(cli, shown, why, false);
    rec_print_why(cli, why, response);
    json_decref(why);
    json_decref(response);
    return COMMAND_OK;
}

/* If a customer gets only fallbacks, the explanation tells whether consent is the cause. */
static void rec_print(struct cli *cli, json_t *shown, bool personal)
{
    const json_t *items = json_object_get(shown, "items");
    bool fallbacks = personal && json_array_size(items) > 0;
    json_t *why = NULL;
    for (size_t i = 0; i < json_array_size(items); i++) {
        fallbacks = fallbacks &&
                    field_flag(rec_best_reason(json_array_get(items, i)), "fallback");
    }
    if (fallbacks) {
        json_t *request = json_pack("{s:s}", "answer_id", field_text(shown, "answer_id"));
        why = rec_render(cli, &derivation_view,
                         rec_aside(cli, "RecommendService/ExplainAnswer", request));
    }
    rec_print_items(cli, shown, why, false);
    rec_say_next(cli, shown);
    json_decref(why);
}

enum command_exit cli_rec(struct cli *cli)
{
    json_t *request = json_object(), *shown = NULL;
    enum command_exit result = rpc_command_bind(cli, cli->line.command->rpc, request);
    if (result == COMMAND_OK) {
        result = rec_ask(cli, request, &shown);
    }
    if (result == COMMAND_OK && cli_switch(cli, "explain")) {
        result = rec_print_explained(cli, shown);
    } else if (result == COMMAND_OK) {
        rec_print(cli, shown, rec_is_personal(request));
    }
    json_decref(shown);
    json_decref(request);
    return result;
}
