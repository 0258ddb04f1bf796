/* SPDX-License-Identifier: Apache-2.0 */
/* souk price codes: any number of single-use codes, in as many calls as that takes. */
#include <string.h>
#include <unistd.h>

#include "client/cli/commands/cmd_price.h"
#include "client/cli/core/progress.h"
#include "client/cli/formats/csv_writer.h"
#include "client/cli/reader/reader_cli.h"

enum {
    CODES_PER_CALL = 10000,
    CODES_NAME_BYTES_MAX = 100, /* leaves room for the number of the call */
};

struct issue {
    struct cli *cli;
    json_t *request;
    json_t *customers; /* empty: anybody may use the codes */
    json_t *rows;      /* not printed yet */
    int64_t count;
    const char *name; /* the stem of the batch ids; may be NULL */
    struct arena arena;
};

static bool customer_row(void *context, struct row *row)
{
    struct issue *issue = context;
    const char *id = NULL;
    if (row->skip != NULL) {
        return true;
    }
    if (row->bad || !row_id(row, "customer_id", true, &id)) {
        (void)cli_problem(issue->cli, "%s: line %llu: %s; no code was issued",
                          cli_option(issue->cli, "customers"),
                          (unsigned long long)row->line, row->message);
        return false;
    }
    json_array_append_new(issue->customers, json_string(id));
    arena_reset(&issue->arena);
    return true;
}

static enum command_exit customers_read(struct issue *issue, const char *path)
{
    static const struct schema schema = {
        .kind = "recipients",
        .headless = true,
        .fields = {{"customer_id", SCHEMA_REQUIRED, "user_id|customer|id|email"}}};
    const struct reader_pass pass = {
        .row = customer_row, .context = issue, .arena = &issue->arena};
    struct file_reader *reader = file_reader_open(issue->cli, &schema);
    struct problem problem = {.message = ""};
    if (reader == NULL) {
        return COMMAND_USAGE;
    }
    enum status status = file_reader_read(reader, strcmp(path, "-") == 0 ? NULL : path,
                                          &pass, NULL, &problem);
    file_reader_free(reader);
    if (status == STATUS_CANCELLED) {
        return COMMAND_FAILED;
    }
    if (status != STATUS_OK || json_array_size(issue->customers) == 0) {
        return cli_problem(issue->cli, "%s: %s", path,
                           status != STATUS_OK ? problem.message
                                               : "it names no customer");
    }
    return COMMAND_OK;
}

static enum command_exit issue_prepare(struct issue *issue)
{
    struct cli *cli = issue->cli;
    if (cli_switch(cli, "count") + cli_switch(cli, "customer") +
            cli_switch(cli, "customers") >
        1) {
        return cli_usage(cli, "give only one of --count, --customer and --customers");
    }
    if (issue->name != NULL &&
        (issue->name[0] == '\0' || strlen(issue->name) > CODES_NAME_BYTES_MAX)) {
        return cli_usage(cli, "--batch has 1 to %d bytes", CODES_NAME_BYTES_MAX);
    }
    if (!cli_option_number(cli, "count", 1, INT32_MAX, &issue->count) ||
        cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    enum command_exit result =
        rpc_command_bind(cli, cli->line.command->rpc, issue->request);
    json_array_extend(issue->customers, json_object_get(issue->request, "customer_ids"));
    if (result == COMMAND_OK && cli_switch(cli, "customers")) {
        result = customers_read(issue, cli_option(cli, "customers"));
    }
    if (json_array_size(issue->customers) > 0) {
        issue->count = (int64_t)json_array_size(issue->customers);
    }
    return result;
}

static enum command_exit issue_call(struct issue *issue, int64_t first, int64_t count)
{
    json_t *request = json_copy(issue->request), *ids = json_array(), *response = NULL;
    for (int64_t i = first; i < first + count && json_array_size(issue->customers) > 0;
         i++) {
        json_array_append(ids, json_array_get(issue->customers, (size_t)i));
    }
    output_number(request, "count", count - (int64_t)json_array_size(ids));
    json_object_set_new(request, "customer_ids", ids);
    if (issue->name != NULL) {
        json_object_set_new(
            request, "batch_id",
            json_sprintf("%s.%lld", issue->name, (long long)(first / CODES_PER_CALL)));
    }
    enum command_exit result =
        cli_rpc(issue->cli, issue->cli->line.command->rpc->method, request, &response);
    const json_t *codes = json_object_get(response, "codes");
    for (size_t i = 0; i < json_array_size(codes); i++) {
        json_t *row =
            view_render(&issue->cli->output, &issued_code_view, json_array_get(codes, i));
        field_copy(row, response, "expire_time");
        json_array_append_new(issue->rows, row);
    }
    json_decref(response);
    return result;
}

static void issue_write_csv(struct issue *issue, bool header)
{
    static const char *const keys[] = {"code", "customer_id", "expire_time"};
    const size_t count = sizeof keys / sizeof keys[0];
    struct buffer text = {0};
    if (header) {
        csv_write_row(&text, keys, count, true);
        buffer_append(&text, "\n", 1);
    }
    for (size_t i = 0; i < json_array_size(issue->rows); i++) {
        const char *cells[sizeof keys / sizeof keys[0]];
        for (size_t k = 0; k < count; k++) {
            cells[k] = field_text(json_array_get(issue->rows, i), keys[k]);
        }
        csv_write_row(&text, cells, count, true);
        buffer_append(&text, "\n", 1);
    }
    (void)fwrite(text.data, 1, text.size, issue->cli->output.data);
    buffer_close(&text);
}

/* A table and a JSON document wait for the last call. */
static void issue_print(struct issue *issue, bool first, bool last)
{
    struct output *output = &issue->cli->output;
    if (output->syntax == OUTPUT_SYNTAX_CSV) {
        issue_write_csv(issue, first);
    } else if (output->format == OUTPUT_JSONL || last) {
        view_print_rows(output, &issued_code_view, "codes", json_incref(issue->rows),
                        NULL);
    } else {
        return;
    }
    json_array_clear(issue->rows);
}

static enum command_exit issue_all(struct issue *issue)
{
    struct progress progress;
    progress_init(&progress, stderr, isatty(STDERR_FILENO) == 1);
    progress_begin(&progress, "codes", (uint64_t)issue->count, progress_now_us());
    for (int64_t done = 0; done < issue->count && output_check(&issue->cli->output);
         done += CODES_PER_CALL) {
        bool last = issue->count - done <= CODES_PER_CALL;
        enum command_exit result =
            issue_call(issue, done, last ? issue->count - done : CODES_PER_CALL);
        if (result != COMMAND_OK) {
            return result;
        }
        if (!last) {
            progress_update(&progress, (uint64_t)done + CODES_PER_CALL,
                            progress_now_us());
        } else if (done > 0) {
            progress_end(&progress, (uint64_t)issue->count, progress_now_us());
        }
        issue_print(issue, done == 0, last);
    }
    return COMMAND_OK;
}

enum command_exit cli_price_codes(struct cli *cli)
{
    struct issue issue = {.cli = cli,
                          .request = json_object(),
                          .customers = json_array(),
                          .rows = json_array(),
                          .count = 1,
                          .name = cli_option(cli, "batch")};
    arena_init(&issue.arena, NULL, 0, 0);
    enum command_exit result = issue_prepare(&issue);
    if (result == COMMAND_OK) {
        result = issue_all(&issue);
    }
    arena_close(&issue.arena);
    json_decref(issue.request);
    json_decref(issue.customers);
    json_decref(issue.rows);
    return result;
}
