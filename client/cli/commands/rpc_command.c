/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/commands/rpc_command.h"

#include <ctype.h>
#include <string.h>

#include "client/lib/call_json.h"
#include "client/lib/error.h"
#include "shard/base/buffer.h"

/* --- The request ---------------------------------------------------------------------- */

struct request_builder {
    struct cli *cli;
    const struct rpc_command *rpc;
    json_t *request;
    struct buffer mask;       /* a FieldMask in JSON: lowerCamelCase names and commas */
    const char *masked;       /* the field that was added to it last */
    enum command_exit result; /* after the first error, nothing more is bound */
};

static void mask_add(struct request_builder *builder, const char *field)
{
    const char *name = strchr(field, '.');
    if (!builder->rpc->masked || name == NULL || strcmp(++name, "etag") == 0 ||
        (builder->masked != NULL && strcmp(builder->masked, field) == 0)) {
        return;
    }
    if (builder->masked != NULL) {
        buffer_append(&builder->mask, ",", 1);
    }
    builder->masked = field;
    for (; *name != '\0'; name++) {
        *buffer_extend(&builder->mask, 1) =
            (uint8_t)(*name == '_' ? toupper((unsigned char)*++name) : *name);
    }
}

static enum command_exit report_invalid_text(const struct request_builder *builder,
                                             const struct binding_input *input)
{
    struct cli *cli = builder->cli;
    if (!builder->rpc->strict_text) {
        error_set(&cli->error, STATUS_INVALID, input->binding->field,
                  "text is UTF-8 without NUL");
        return cli_failed(cli);
    }
    return input->option != NULL
               ? cli_usage(cli, "--%s is not valid UTF-8", input->option)
               : cli_usage(cli, "an argument is not valid UTF-8");
}

static void builder_bind(struct request_builder *builder, struct binding_input input)
{
    if (builder->result != COMMAND_OK || input.text == NULL || input.binding == NULL ||
        input.binding->field == NULL) {
        return;
    }
    json_t *text = json_string(input.text);
    input.cli = builder->cli;
    if (!binding_apply(input, builder->request)) {
        builder->result = COMMAND_USAGE;
    } else if (text == NULL) {
        builder->result = report_invalid_text(builder, &input);
    }
    mask_add(builder, input.binding->field);
    json_decref(text);
}

static void builder_bind_argument(struct request_builder *builder,
                                  const struct binding *binding, size_t index)
{
    builder_bind(builder,
                 (struct binding_input){.binding = binding,
                                        .index = index,
                                        .text = cli_argument(builder->cli, index)});
}

static void builder_bind_option(struct request_builder *builder,
                                const struct command_option *option)
{
    const struct command_line *line = &builder->cli->line;
    struct binding_input input = {.binding = option->binding, .option = option->name};
    if (option->binding == NULL || !option->binding->repeats) {
        input.text = command_option(line, option->name);
        builder_bind(builder, input);
        return;
    }
    for (size_t i = 0; i < line->option_count; i++) {
        if (strcmp(line->options[i].name, option->name) == 0) {
            input.text = line->options[i].value;
            builder_bind(builder, input);
        }
    }
}

/* The order fixes that of the mask, which a retry must repeat exactly. */
enum command_exit rpc_command_bind(struct cli *cli, const struct rpc_command *rpc,
                                   json_t *request)
{
    struct request_builder builder = {.cli = cli, .rpc = rpc, .request = request};
    size_t index = 0;
    if (rpc->defaults != NULL) {
        json_object_update_new(request, json_loads(rpc->defaults, 0, NULL));
    }
    for (; index < RPC_COMMAND_ARGUMENTS_MAX && rpc->arguments[index].field != NULL;
         index++) {
        builder_bind_argument(&builder, &rpc->arguments[index], index);
    }
    for (const struct command_option *option = cli->line.command->options;
         option->name != NULL; option++) {
        builder_bind_option(&builder, option);
    }
    for (; index < cli->line.argument_count; index++) {
        builder_bind_argument(&builder, &rpc->rest, index);
    }
    if (builder.mask.size > 0) {
        json_object_set_new(
            request, "update_mask",
            json_stringn((const char *)builder.mask.data, builder.mask.size));
    }
    buffer_close(&builder.mask);
    if (builder.result == COMMAND_OK && rpc->check != NULL && !rpc->check(cli, request)) {
        return COMMAND_USAGE;
    }
    return builder.result;
}

/* --- The call and its output ---------------------------------------------------------- */

struct row_renderer {
    const struct output *output;
    const struct view *view;
};

static json_t *row_render(void *context, json_t *message)
{
    const struct row_renderer *renderer = context;
    return view_render(renderer->output, renderer->view, message);
}

/* Appends the rendered rows of one response that pass the filter, up to `left` of them. */
static int64_t rows_append(struct cli *cli, const struct rpc_command *rpc,
                           const json_t *response, int64_t left, json_t *rows)
{
    const json_t *page = json_object_get(response, rpc->result);
    int64_t count = 0;
    for (size_t i = 0; i < json_array_size(page) && count < left; i++) {
        if (rpc->filter == NULL || rpc->filter(cli, json_array_get(page, i))) {
            json_array_append(rows, json_array_get(page, i));
            count++;
        }
    }
    return count;
}

/* Returns the pager's result. JSON Lines are printed as their page arrives. */
static enum command_exit rows_collect(struct cli_pager *pager,
                                      const struct rpc_command *rpc, json_t *rows)
{
    struct cli *cli = pager->cli;
    int64_t left = INT64_MAX;
    if (rpc->paged && !cli_option_number(cli, "limit", 1, INT64_MAX, &left)) {
        return COMMAND_USAGE;
    }
    const int64_t limit = left;
    while (left > 0 && output_check(&cli->output)) {
        if (rpc->paged) {
            output_number(pager->request, "page_size",
                          rpc->filter == NULL && left < CLI_PAGE_ROWS ? left
                                                                      : CLI_PAGE_ROWS);
        }
        if (!cli_pager_next(pager)) {
            break;
        }
        left -= rows_append(cli, rpc, pager->response, left, rows);
        if (cli->output.format == OUTPUT_JSONL && rpc->show == NULL) {
            view_print_rows(&cli->output, rpc->view, rpc->rows, json_incref(rows), NULL);
            json_array_clear(rows);
        }
    }
    if (pager->result == COMMAND_OK && left == limit && rpc->explain_empty != NULL) {
        rpc->explain_empty(cli);
    }
    return pager->result;
}

static void object_fill(struct cli *cli, const struct rpc_command *rpc, json_t *response,
                        json_t *shown)
{
    json_t *message =
        rpc->result != NULL ? json_object_get(response, rpc->result) : response;
    if (rpc->echo != NULL) {
        output_text(shown, rpc->echo, cli_argument(cli, 0));
    }
    json_object_update_new(shown, view_render(&cli->output, rpc->view, message));
    if (cli->replayed) {
        json_object_set_new(shown, "replayed", json_true());
    }
}

static bool rpc_command_amend(struct cli_pager *pager, const struct rpc_command *rpc)
{
    if (pager->result != COMMAND_FAILED || rpc->amend == NULL ||
        !rpc->amend(pager->cli, pager->request)) {
        return false;
    }
    souk_error_clear(&pager->cli->error);
    return cli_pager_next(pager);
}

static enum command_exit rpc_command_call(struct cli_pager *pager,
                                          const struct rpc_command *rpc)
{
    struct cli *cli = pager->cli;
    json_t *shown = rpc->rows != NULL ? json_array() : json_object();
    enum command_exit result = COMMAND_OK;
    if (rpc->rows != NULL) {
        result = rows_collect(pager, rpc, shown);
    } else if (cli_pager_next(pager) || rpc_command_amend(pager, rpc)) {
        object_fill(cli, rpc, pager->response, shown);
    } else {
        result = pager->result;
    }
    if (result == COMMAND_FAILED) {
        if (rpc->explain != NULL) {
            rpc->explain(cli);
        }
        result = cli_failed(cli);
    } else if (result == COMMAND_OK && rpc->show != NULL) {
        result = rpc->show(cli, shown, pager->response);
    } else if (result == COMMAND_OK && rpc->rows != NULL) {
        view_print_rows(&cli->output, rpc->view, rpc->rows, json_incref(shown), NULL);
    } else if (result == COMMAND_OK) {
        view_print(&cli->output, rpc->view, json_incref(shown));
    }
    json_decref(shown);
    return result;
}

enum command_exit rpc_command_run(struct cli *cli, const struct rpc_command *rpc)
{
    const struct message_json_rows rows = {
        rpc->result, row_render, &(struct row_renderer){&cli->output, rpc->view}};
    struct cli_pager pager = {.cli = cli,
                              .method = rpc->method,
                              .request = json_object(),
                              .rows = rpc->rows != NULL ? &rows : NULL};
    enum command_exit result = rpc_command_bind(cli, rpc, pager.request);
    if (result == COMMAND_OK) {
        result = rpc_command_call(&pager, rpc);
    }
    cli_pager_close(&pager);
    return result;
}

enum command_exit rpc_command_main(struct cli *cli)
{
    return rpc_command_run(cli, cli->line.command->rpc);
}
