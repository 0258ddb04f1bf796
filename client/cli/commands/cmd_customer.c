/* SPDX-License-Identifier: Apache-2.0 */
/* A copy of what is stored of somebody, and its erasure. */
#include "client/cli/commands/cmd_customer.h"

#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_segment.h"
#include "client/cli/commands/persona.h"
#include "client/cli/core/text.h"

/* --- Export --------------------------------------------------------------------------- */

/* On a thread of the library, while the main thread waits. */
struct customer_copy {
    struct cli *cli;
    json_t *head;   /* the first part, without its lists */
    json_t *events; /* JSON Lines leave these two empty */
    json_t *redemptions;
};

static void customer_line(const struct customer_copy *copy, json_t *object)
{
    json_dumpf(object, copy->cli->output.data, JSON_COMPACT);
    fputc('\n', copy->cli->output.data);
    json_decref(object);
}

static json_t *customer_head(const struct souk_customer_export_part *part, json_t *shown)
{
    const char *persona = souk_customer_export_persona_json(part);
    const char *triggers = souk_customer_export_triggers_json(part);
    json_t *head =
        json_pack("{s:O*,s:o*,s:o*}", "customer", json_object_get(shown, "customer"),
                  "persona", persona != NULL ? json_loads(persona, 0, NULL) : NULL,
                  "triggers", triggers != NULL ? trigger_rows(triggers) : NULL);
    json_object_update(head, shown);
    json_object_del(head, "events");
    json_object_del(head, "redemptions");
    return head;
}

static bool customer_part(void *context, const struct souk_customer_export_part *part)
{
    struct customer_copy *copy = context;
    struct output *output = &copy->cli->output;
    json_t *response =
        json_loads(souk_customer_export_json(part, CLI_JSON_FORMAT), 0, NULL);
    json_t *shown = view_render(output, &customer_export_view, response);
    json_t *events = json_object_get(shown, "events");
    json_t *redemptions = json_object_get(shown, "redemptions");
    for (size_t i = 0; cli_switch(copy->cli, "visitor") && i < json_array_size(events);
         i++) {
        json_object_del(json_array_get(events, i), "visitor_id");
    }
    if (part->first) {
        copy->head = customer_head(part, shown);
    }
    if (output->format == OUTPUT_JSONL) {
        if (part->first) {
            customer_line(copy, json_incref(copy->head));
        }
        output_rows(output, "events", NULL, json_incref(events), NULL);
        for (size_t i = 0; i < json_array_size(redemptions); i++) {
            customer_line(
                copy, json_pack("{s:O}", "redemption", json_array_get(redemptions, i)));
        }
    } else {
        json_array_extend(copy->events, events);
        json_array_extend(copy->redemptions, redemptions);
    }
    json_decref(shown);
    json_decref(response);
    return ferror(output->data) == 0;
}

static void customer_show(struct cli *cli, const struct customer_copy *copy)
{
    json_t *customer = json_object_get(copy->head, "customer");
    const json_t *persona = json_object_get(copy->head, "persona");
    bool table = cli->output.format == OUTPUT_TABLE;
    if (table && customer != NULL) {
        output_object(&cli->output, json_incref(customer));
    }
    if (table && persona != NULL) {
        persona_print(cli, persona);
    }
    if (table) {
        trigger_print(json_object_get(copy->head, "triggers"));
    }
    if (json_array_size(copy->redemptions) > 0 && table) {
        view_print_rows(&cli->output, &redemption_view, "redemptions",
                        json_incref(copy->redemptions), NULL);
    } else if (json_array_size(copy->redemptions) > 0) {
        json_object_set(copy->head, "redemptions", copy->redemptions);
    }
    if (!table || json_array_size(copy->events) > 0) {
        view_print_rows(&cli->output, &exported_event_view, "events",
                        json_incref(copy->events), json_incref(copy->head));
    }
}

enum command_exit cli_customer_export(struct cli *cli)
{
    bool visitor = cli_switch(cli, "visitor");
    struct souk_customer_export_request request = {
        .customer_id = visitor ? NULL : cli_argument(cli, 0),
        .visitor_id = visitor ? cli_argument(cli, 0) : NULL,
    };
    /* As long as it takes, unless somebody said how long. */
    struct souk_call_options options = {
        .deadline_ms = cli_option(cli, "deadline") != NULL ? cli->deadline_ms : 0};
    struct customer_copy copy = {.cli = cli};
    if (cli->output.syntax == OUTPUT_SYNTAX_CSV) {
        return cli_usage(cli,
                         "CSV would hold only the events; use -o json, jsonl or yaml");
    }
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    copy.events = json_array();
    copy.redemptions = json_array();
    enum command_exit result = COMMAND_OK;
    if (souk_customer_export(cli->client, &request, &options, customer_part, &copy,
                             &cli->error) != SOUK_OK) {
        result = cli_failed(cli);
    } else {
        customer_show(cli, &copy);
    }
    json_decref(copy.head);
    json_decref(copy.events);
    json_decref(copy.redemptions);
    return result;
}

/* --- Erasure -------------------------------------------------------------------------- */

bool cli_confirms(FILE *in, FILE *talk, const char *question)
{
    char answer[16] = "";
    fprintf(talk, "%s [y/N] ", question);
    fflush(talk);
    if (fgets(answer, sizeof answer, in) == NULL) {
        fputc('\n', talk);
        return false;
    }
    answer[strcspn(answer, "\r\n")] = '\0';
    return strcmp(answer, "y") == 0 || strcmp(answer, "Y") == 0 ||
           strcmp(answer, "yes") == 0;
}

/* COMMAND_OK: go on. */
static enum command_exit customer_erase_asked(struct cli *cli, bool visitor)
{
    char shown[TEXT_SHOWN_BYTES], question[TEXT_SHOWN_BYTES + 128];
    if (cli_switch(cli, "yes")) {
        return COMMAND_OK;
    }
    if (isatty(STDIN_FILENO) != 1) {
        return cli_usage(cli,
                         "nothing was erased: an erasure is for good, and there is no "
                         "terminal to confirm it on; the same command with --yes erases "
                         "without asking");
    }
    text_show(cli_argument(cli, 0), shown);
    snprintf(question, sizeof question, "Erase %s %s with profile and history, for good?",
             visitor ? "visitor" : "customer", shown);
    return cli_confirms(stdin, stderr, question) ? COMMAND_OK
                                                 : cli_problem(cli, "nothing was erased");
}

enum command_exit cli_customer_erase(struct cli *cli)
{
    enum command_exit result = customer_erase_asked(cli, cli_switch(cli, "visitor"));
    return result == COMMAND_OK ? rpc_command_main(cli) : result;
}

bool bind_actor(const struct binding_input *input)
{
    output_text(input->message,
                cli_switch(input->cli, "visitor") ? "visitor_id" : input->key,
                input->text);
    return true;
}

enum command_exit customer_show_erased(struct cli *cli, json_t *shown,
                                       const json_t *response)
{
    bool visitor = cli_switch(cli, "visitor");
    (void)response;
    if (field_number(shown, "events_removed") == 0 &&
        !field_flag(shown, "profile_removed") && !field_flag(shown, "persona_removed")) {
        fprintf(stderr, "nothing was stored under this %s id%s\n",
                visitor ? "visitor" : "customer",
                visitor ? "" : "; a visitor's goes with --visitor");
    }
    if (!visitor && field_flag(shown, "owner_remains")) {
        fprintf(stderr, "this account was merged into another, which remains with the "
                        "former's devices, "
                        "attributes and preferences; to erase the whole person, erase "
                        "that account too\n");
    }
    output_object(&cli->output, json_incref(shown));
    return COMMAND_OK;
}
