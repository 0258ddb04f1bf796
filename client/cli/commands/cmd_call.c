/* SPDX-License-Identifier: Apache-2.0 */
/* souk call: any RPC, with JSON requests and responses. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/text.h"
#include "client/cli/formats/line_reader.h"

enum {
    CALL_READ_BYTES = 64 * 1024,
    CALL_REQUEST_BYTES_MAX = 16 << 20, /* of JSON; a node accepts 4 MiB of protobuf */
    CALL_POLL_MS = 100,                /* between checks for the end of a stream */
};

struct call_stream {
    struct cli *cli;
    struct souk_json_stream *stream;
    int64_t remaining;   /* responses until --limit is reached; negative without one */
    char bad_input[640]; /* why the input was not sent to its end */
};

/* Whether the method belongs to `service`, which may lack its package. */
static bool call_in_service(const char *method, const char *service)
{
    size_t end = strcspn(method, "/");
    size_t size = strlen(service);
    return size <= end && strncmp(method + end - size, service, size) == 0 &&
           (size == end || method[end - size - 1] == '.');
}

/* Lists the methods of one service, or of all for NULL. False if there are none. */
static bool call_list(struct cli *cli, const char *service)
{
    static const struct output_column columns[] = {
        {"METHOD", "method", false}, {"KIND", "kind", false}, {NULL, NULL, false}};
    static const char *const kinds[2][2] = {{"unary", "server stream"},
                                            {"client stream", "bidirectional stream"}};
    json_t *rows = json_array();
    struct souk_method method;
    for (size_t i = 0; souk_method_at(i, &method); i++) {
        if (service == NULL || call_in_service(method.name, service)) {
            const char *kind = kinds[method.client_streaming][method.server_streaming];
            json_array_append_new(rows,
                                  json_pack("{ssssssss}", "method", method.name, "kind",
                                            kind, "request", method.request_type,
                                            "response", method.response_type));
        }
    }
    if (json_array_size(rows) == 0) {
        json_decref(rows);
        return false;
    }
    output_rows(&cli->output, "methods", columns, rows, NULL);
    return true;
}

/* Reads stdin into `text` and appends a NUL. */
static enum command_exit call_read_request(struct cli *cli, struct buffer *text)
{
    char piece[CALL_READ_BYTES];
    size_t size = 0;
    while ((size = fread(piece, 1, sizeof piece, stdin)) > 0) {
        if (memchr(piece, '\0', size) != NULL) {
            return cli_usage(cli, "stdin contains a NUL byte; JSON must be UTF-8 text");
        }
        if (text->size + size > CALL_REQUEST_BYTES_MAX) {
            return cli_usage(cli, "the request on stdin is larger than %d MiB",
                             CALL_REQUEST_BYTES_MAX >> 20);
        }
        buffer_append(text, piece, size);
    }
    if (ferror(stdin)) {
        return cli_problem(cli, "cannot read stdin: %s", strerror(errno));
    }
    buffer_append(text, "", 1);
    return COMMAND_OK;
}

/* A request that libsouk rejected without sending it is a usage error. */
static enum command_exit call_failed(struct cli *cli)
{
    if (cli->error.code == SOUK_INVALID_ARGUMENT && cli->error.attempts == 0) {
        return cli_usage(cli, "%s", cli->error.message);
    }
    return cli_failed(cli);
}

static enum command_exit call_unary(struct cli *cli, struct souk_json_request *request)
{
    struct souk_json_reply *reply = NULL;
    if (cli_option(cli, "limit") != NULL) {
        return cli_usage(cli, "--limit applies only to streaming methods");
    }
    if (cli->output.format != OUTPUT_JSONL) {
        request->format |= SOUK_JSON_INDENT;
    }
    if (souk_json_call(cli->client, request, NULL, &reply, &cli->error) != SOUK_OK) {
        return call_failed(cli);
    }
    if (cli->output.syntax == OUTPUT_SYNTAX_JSON) {
        fprintf(cli->output.data, "%s\n", reply->json);
    } else {
        output_object(&cli->output, json_loads(reply->json, 0, NULL));
    }
    if (reply->answer.replayed) {
        fputs("replayed: this request_id had been applied before\n", stderr);
    }
    souk_reply_free(reply);
    return COMMAND_OK;
}

static bool call_print_response(void *context, const char *json)
{
    struct call_stream *call = context;
    (void)fprintf(call->cli->output.data, "%s\n", json);
    return output_flush(&call->cli->output) && --call->remaining != 0;
}

static bool call_reject_line(struct call_stream *call, uint64_t number, const char *why)
{
    snprintf(call->bad_input, sizeof call->bad_input,
             "line %" PRIu64 ": %s; this line and the rest were not sent", number, why);
    return false;
}

static bool call_line_too_long(void *context, uint64_t number)
{
    return call_reject_line(context, number, "longer than 4 MiB");
}

static bool call_send_line(void *context, uint64_t number, char *text, size_t size)
{
    struct call_stream *call = context;
    struct souk_error error = SOUK_ERROR_INIT;
    if (strlen(text) != size) {
        return call_reject_line(call, number, "contains a NUL byte");
    }
    if (strspn(text, " \t") == size) {
        return true;
    }
    enum souk_code code = souk_json_stream_send(call->stream, text, &error);
    if (code == SOUK_INVALID_ARGUMENT) {
        call_reject_line(call, number, error.message);
    }
    souk_error_clear(&error);
    return code == SOUK_OK;
}

/* Sends the lines of stdin until it ends, a line is invalid or the stream is over. */
static void call_send_stdin(struct call_stream *call, struct line_reader *reader)
{
    char piece[CALL_READ_BYTES];
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    while (!souk_json_stream_wait(call->stream, 0)) {
        if (poll(&input, 1, CALL_POLL_MS) <= 0) {
            continue;
        }
        ssize_t size = read(STDIN_FILENO, piece, sizeof piece);
        if (size < 0) {
            call_reject_line(call, reader->number + 1, strerror(errno));
        } else if (size == 0) {
            line_reader_finish(reader);
        }
        if (size <= 0 || !line_reader_feed(reader, slice_of(piece, (size_t)size))) {
            return;
        }
    }
}

/* Sends the lines of `text`, or of stdin for NULL, then ends the client's side. */
static void call_send(struct call_stream *call, const char *text)
{
    const struct line_callbacks callbacks = {call_send_line, call_line_too_long, call};
    struct line_reader reader;
    line_reader_init(&reader, &callbacks);
    if (text == NULL) {
        call_send_stdin(call, &reader);
    } else if (line_reader_feed(&reader, slice_from_string(text))) {
        line_reader_finish(&reader);
    }
    line_reader_close(&reader);
    souk_json_stream_finish(call->stream);
}

static enum command_exit call_stream(struct cli *cli, const struct souk_method *method,
                                     struct souk_json_request *request)
{
    struct call_stream call = {.cli = cli, .remaining = -1};
    const struct souk_json_stream_options options = {
        .on_response = call_print_response,
        .context = &call,
        .deadline_ms = cli_option(cli, "deadline") != NULL ? cli->deadline_ms : 0,
    };
    const char *lines = request->json;
    if (!cli_option_number(cli, "limit", 1, INT64_MAX, &call.remaining)) {
        return COMMAND_USAGE;
    }
    if (cli->output.syntax != OUTPUT_SYNTAX_JSON) {
        return cli_usage(cli, "a streaming method prints JSON Lines; leave out -o");
    }
    if (cli->output.format == OUTPUT_JSON) {
        cli->output.format = OUTPUT_JSONL; /* an error is one more line */
    }
    if (method->client_streaming) {
        request->json = NULL;
    }
    if (souk_json_stream_open(cli->client, request, &options, &call.stream,
                              &cli->error) != SOUK_OK) {
        return call_failed(cli);
    }
    if (method->client_streaming) {
        call_send(&call, lines);
    }
    while (!souk_json_stream_wait(call.stream, INT32_MAX)) {
    }
    enum souk_code code = souk_json_stream_close(call.stream, &cli->error);
    if (call.bad_input[0] != '\0') {
        return cli_usage(cli, "%s", call.bad_input);
    }
    if (ferror(cli->output.data)) {
        return COMMAND_FAILED;
    }
    return code == SOUK_OK || call.remaining == 0 ? COMMAND_OK : cli_failed(cli);
}

enum command_exit cli_call(struct cli *cli)
{
    struct souk_json_request request = {
        .method = cli_argument(cli, 0),
        .json = cli_argument(cli, 1),
        .format = (cli_switch(cli, "proto-names") ? SOUK_JSON_PROTO_NAMES : 0U) |
                  (cli_switch(cli, "defaults") ? SOUK_JSON_DEFAULTS : 0U),
        .request_id = cli_option(cli, "request-id"),
        .request_time_ms = cli->request_time_ms,
    };
    struct souk_method method;
    struct buffer text = {0};
    enum command_exit result = COMMAND_OK;
    if (request.json == NULL && call_list(cli, request.method)) {
        return COMMAND_OK;
    }
    if (souk_method_find(request.method, &method, &cli->error) != SOUK_OK) {
        char shown[TEXT_SHOWN_BYTES];
        text_show(request.method, shown);
        return cli_usage(cli, "'%s' does not name one method; `souk call` lists them",
                         shown);
    }
    if (cli_client(cli) == NULL) {
        return COMMAND_USAGE;
    }
    if (request.json != NULL && strcmp(request.json, "-") == 0) {
        result = method.client_streaming ? COMMAND_OK : call_read_request(cli, &text);
        request.json = (const char *)text.data;
    }
    if (result == COMMAND_OK) {
        result = method.client_streaming || method.server_streaming
                     ? call_stream(cli, &method, &request)
                     : call_unary(cli, &request);
    }
    buffer_close(&text);
    return result;
}
