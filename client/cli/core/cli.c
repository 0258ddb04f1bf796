/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/core/cli.h"

#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/core/issuer.h"
#include "client/cli/core/next_step.h"
#include "client/cli/core/text.h"
#include "shard/base/identifier.h"
#include "shard/base/memory.h"

const struct souk_tls *cli_tls(const struct cli *cli)
{
    return cli->tls.authority != NULL ? &cli->tls : NULL;
}

/* gRPC's own schemes, such as dns:/// and unix://, are valid addresses; a URL is not. */
static bool cli_address_is_url(struct cli *cli)
{
    static const char *const schemes[] = {"http://", "https://", "grpc://", "grpcs://",
                                          "tcp://"};
    for (size_t i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
        const char *url = strcasestr(cli->address, schemes[i]);
        if (url != NULL) {
            const char *host = url + strlen(schemes[i]);
            cli_usage(cli, "%s is HOST:PORT, not a URL: write %.*s%s",
                      cli_switch(cli, "address") ? "--address" : "SOUK_ADDRESS",
                      (int)strcspn(host, "/,"), host,
                      strstr(schemes[i], "s:") != NULL
                          ? ", and --tls-authority FILE for TLS"
                          : "");
            return true;
        }
    }
    return false;
}

/* False if one address has a port that is no port. A Unix socket has none. */
static bool cli_port_is_valid(const char *address)
{
    const char *host = strrchr(address, '/') != NULL ? strrchr(address, '/') : address;
    const char *colon = strchr(strchr(host, ']') != NULL ? strchr(host, ']') : host, ':');
    int64_t port = 0;
    if (strncmp(address, "unix:", 5) == 0 ||
        strncmp(address, "unix-abstract:", 14) == 0 || colon == NULL ||
        strchr(colon + 1, ':') != NULL) {
        return true;
    }
    return text_number(colon + 1, &port) && port >= 1 && port <= UINT16_MAX;
}

static bool cli_ports_are_valid(struct cli *cli)
{
    char *copy = memory_string(cli->address), *rest = copy;
    bool valid = true;
    while (valid && rest != NULL) {
        const char *address = strsep(&rest, ", ");
        valid = cli_port_is_valid(address);
        if (!valid) {
            cli_usage(cli, "%s is HOST:PORT with a port from 1 to 65535, not '%s'",
                      cli_switch(cli, "address") ? "--address" : "SOUK_ADDRESS", address);
        }
    }
    free(copy);
    return valid;
}

struct souk_client *cli_client(struct cli *cli)
{
    if (cli->client == NULL && !cli_address_is_url(cli) && cli_ports_are_valid(cli)) {
        struct souk_client_options options = {
            .addresses = cli->address,
            .deadline_ms = cli->deadline_ms,
            .tls = cli_tls(cli),
        };
        if (souk_client_open_with_key(&options, cli->api_key, &cli->client,
                                      &cli->error) != SOUK_OK) {
            const char *field =
                cli->error.violation_count > 0 ? cli->error.violations[0].field : "";
            cli_usage(cli, "%s: %s",
                      strcmp(field, "tls") == 0       ? "--tls-authority"
                      : strcmp(field, "api_key") == 0 ? "the API key"
                                                      : "--address",
                      cli->error.message);
        }
    }
    return cli->client;
}

const char *cli_argument(const struct cli *cli, size_t index)
{
    return index < cli->line.argument_count ? cli->line.arguments[index] : NULL;
}

const char *cli_option(const struct cli *cli, const char *name)
{
    return command_option(&cli->line, name);
}

bool cli_switch(const struct cli *cli, const char *name)
{
    return cli_option(cli, name) != NULL;
}

bool cli_option_number(struct cli *cli, const char *name, int64_t least, int64_t most,
                       int64_t *out)
{
    const char *text = cli_option(cli, name);
    int64_t number;
    if (text == NULL) {
        return true;
    }
    if (!text_number(text, &number) || number < least || number > most) {
        cli_usage(cli, "--%s wants a whole number from %lld to %lld, not '%s'", name,
                  (long long)least, (long long)most, text);
        return false;
    }
    *out = number;
    return true;
}

bool cli_option_duration(struct cli *cli, const char *name, int64_t *out_ms)
{
    const char *text = cli_option(cli, name);
    if (text != NULL && !text_duration_ms(text, out_ms)) {
        cli_usage(cli, "--%s wants a duration like 90s, 15m or 1h30m, not '%s'", name,
                  text);
        return false;
    }
    return true;
}

bool cli_option_place(struct cli *cli, const char *name, bool *out_given,
                      int32_t *out_latitude_e7, int32_t *out_longitude_e7)
{
    const char *text = cli_option(cli, name);
    *out_given = text != NULL;
    if (text != NULL && !text_place(text, out_latitude_e7, out_longitude_e7)) {
        cli_usage(cli,
                  "--%s is LATITUDE,LONGITUDE in degrees with at most seven decimals, "
                  "as in 52.52,13.40, not '%s'",
                  name, text);
        return false;
    }
    return true;
}

/* "2.55" or "2.55 EUR". */
bool cli_option_list(struct cli *cli, const char *name, size_t least, size_t most,
                     struct cli_list *list)
{
    const char *text = cli_option(cli, name);
    list->count = 0;
    list->copy = NULL;
    if (text == NULL || (text[0] == '\0' && least == 0)) {
        return true;
    }
    list->copy = memory_string(text);
    if (!text_split(list->copy, list->items, most, &list->count)) {
        cli_usage(cli, "--%s wants %zu to %zu ids with commas between", name, least,
                  most);
        return false;
    }
    return true;
}

bool cli_request_options(struct cli *cli, int64_t now_ms)
{
    const char *id = cli_option(cli, "request-id");
    const char *time = cli_option(cli, "request-time");
    bool named = id != NULL || (cli->line.command != NULL &&
                                strcmp(cli->line.command->path, "outcome") == 0);
    int64_t ms;
    if (time != NULL && (!named || !text_time_ms(time, &cli->request_time_ms))) {
        cli_usage(cli,
                  !named ? "--request-time goes with --request-id, not '%s' alone"
                         : "--request-time is UTC like 2025-11-30T08:26:00Z, not '%s'",
                  time);
        return false;
    }
    /* A UUIDv7 says itself when it was made. */
    if (id != NULL && time == NULL && !uuid7_time_ms(slice_from_string(id), &ms)) {
        cli->request_time_ms = now_ms;
    }
    return true;
}

/* --- Interruption ----------------------------------------------------------------- */

static volatile sig_atomic_t cli_was_interrupted;

static void cli_interrupt(int number)
{
    (void)number;
    cli_was_interrupted = 1;
}

void cli_catch_interrupts(void)
{
    struct sigaction action = {.sa_handler = cli_interrupt};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

bool cli_interrupted(void)
{
    return cli_was_interrupted != 0;
}

/* --- What went wrong -------------------------------------------------------------- */

static const char *cli_colour(const char *colour)
{
    return isatty(STDERR_FILENO) && getenv("NO_COLOR") == NULL ? colour : "";
}

static void cli_say(const char *format, va_list arguments)
    __attribute__((format(printf, 1, 0)));

static void cli_say(const char *format, va_list arguments)
{
    fprintf(stderr, "%ssouk:%s ", cli_colour("\x1b[1;31m"), cli_colour("\x1b[0m"));
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
}

/* Scripts that asked for JSON get one object, also for a failure. */
static void cli_error_json(struct cli *cli, const struct souk_error *error)
{
    json_t *object, *metadata, *fields;
    if (cli->output.format == OUTPUT_TABLE || cli->output.syntax == OUTPUT_SYNTAX_CSV) {
        return;
    }
    object = json_object();
    output_text(object, "code", souk_code_name(error->code));
    output_text(object, "reason", error->reason);
    output_text(object, "message", error->message);
    output_text(object, "request_id", error->request_id);
    metadata = json_object();
    for (size_t i = 0; i < error->metadata_count; i++) {
        output_text(metadata, error->metadata[i].key, error->metadata[i].value);
    }
    json_object_set_new(object, "metadata", metadata);
    fields = json_array();
    for (size_t i = 0; i < error->violation_count; i++) {
        json_t *row = json_object();
        output_text(row, "field", error->violations[i].field);
        output_text(row, "description", error->violations[i].description);
        json_array_append_new(fields, row);
    }
    json_object_set_new(object, "fields", fields);
    output_object(&cli->output, json_pack("{s:o}", "error", object));
}

enum command_exit cli_usage(struct cli *cli, const char *format, ...)
{
    const struct command *command = cli->line.command;
    struct souk_error error = {.code = SOUK_INVALID_ARGUMENT};
    va_list arguments;
    va_start(arguments, format);
    cli_say(format, arguments);
    va_end(arguments);
    va_start(arguments, format);
    vsnprintf(error.message, sizeof error.message, format, arguments);
    va_end(arguments);
    fprintf(stderr, "  try: souk %s%s--help\n", command ? command->path : "",
            command ? " " : "");
    cli_error_json(cli, &error);
    return COMMAND_USAGE;
}

enum command_exit cli_problem(struct cli *cli, const char *format, ...)
{
    struct souk_error error = {.code = SOUK_UNKNOWN};
    va_list arguments;
    va_start(arguments, format);
    cli_say(format, arguments);
    va_end(arguments);
    va_start(arguments, format);
    vsnprintf(error.message, sizeof error.message, format, arguments);
    va_end(arguments);
    cli_error_json(cli, &error);
    return COMMAND_FAILED;
}

static enum command_exit cli_exit_code(const struct souk_error *error)
{
    /* The other reasons of this code mean that the node or a shard's leader is out of reach. */
    if (error->code == SOUK_UNAVAILABLE && strcmp(error->reason, "SHARD_MOVING") != 0) {
        return COMMAND_UNREACHABLE;
    }
    return error->code == SOUK_DEADLINE_EXCEEDED ? COMMAND_DEADLINE : COMMAND_FAILED;
}

static void cli_failed_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void cli_failed_say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    cli_say(format, arguments);
    va_end(arguments);
}

enum command_exit cli_output_failed(struct cli *cli)
{
    if (!cli->output_failure_reported) {
        cli_failed_say("cannot write to standard output: %s",
                       strerror(cli->output.write_errno));
    }
    cli->output_failure_reported = true;
    return COMMAND_FAILED;
}

static void cli_say_retry(const struct cli *cli)
{
    char time[TEXT_TIME_BYTES];
    text_time_format(cli->request_time_ms, time);
    fprintf(stderr,
            "  whether it was applied is not known; repeat the command with --request-id "
            "%s%s%s to apply it at most once\n",
            cli->error.request_id, time[0] != '\0' ? " --request-time " : "", time);
}

/* Replaces the next step if the node has probably rejected the client's certificate. */
static void cli_suspect_certificate(const struct cli *cli, char next[NEXT_STEP_BYTES])
{
    const struct souk_tls *tls = &cli->tls;
    const char *message = cli->error.message;
    /* How the closed connection shows depends on whether the client was reading or writing. */
    bool closed = strstr(message, "Socket closed") != NULL ||
                  strstr(message, "Broken pipe") != NULL ||
                  strstr(message, "Connection reset") != NULL;
    if (closed && tls->certificate != NULL &&
        issuer_differs(tls->authority, tls->certificate)) {
        (void)snprintf(
            next, NEXT_STEP_BYTES,
            "the CA in %.150s did not issue %.150s; copy a certificate and its key from "
            "the "
            "machine that has the cluster's CA, where souk cert client issues them",
            tls->authority, tls->certificate);
    }
}

enum command_exit cli_failed(struct cli *cli)
{
    const struct souk_error *error = &cli->error;
    const char *sentence = next_sentence(&cli->line, error);
    char next[NEXT_STEP_BYTES], advice[TEXT_ADVICE_BYTES];
    cli->error.outcome_unknown = error->outcome_unknown && !next_is_settled(error);
    next_step(&cli->line, error, next);
    cli_suspect_certificate(cli, next);
    text_advice(sentence, advice);
    cli_failed_say(
        "%s: %s", error->reason[0] ? error->reason : souk_code_name(error->code), advice);
    for (size_t i = 0; i < error->violation_count; i++) {
        bool said = strcmp(error->violations[i].description, error->message) == 0;
        fprintf(stderr, "  %s%s%s\n", error->violations[i].field, said ? "" : ": ",
                said ? "" : error->violations[i].description);
    }
    for (size_t i = 0; i < error->metadata_count; i++) {
        fprintf(stderr, "  %s = %s\n", error->metadata[i].key, error->metadata[i].value);
    }
    if (error->code == SOUK_UNAVAILABLE) {
        bool unsent = error->request_id[0] != '\0' && !error->outcome_unknown;
        fprintf(stderr, "  address: %s, after %u attempts%s\n", cli->address,
                error->attempts, unsent ? "; nothing was applied" : "");
    }
    if (error->outcome_unknown) {
        cli_say_retry(cli);
    }
    fprintf(stderr, "  try: %s\n", next);
    if (sentence != error->message) {
        snprintf(cli->error.message, sizeof cli->error.message, "%s", sentence);
    }
    cli_error_json(cli, error);
    return cli_exit_code(error);
}
