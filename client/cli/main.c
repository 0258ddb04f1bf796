/* SPDX-License-Identifier: Apache-2.0 */
/* souk: the command line. */
#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/core/cli.h"
#include "client/cli/core/help.h"
#include "client/lib/world.h"

enum {
    MAIN_MESSAGE_BYTES = 512,
    MAIN_KEY_BYTES = 256,
};

/* As an option says, or a variable that is not empty; else NULL. */
static const char *main_option(const struct cli *cli, const char *name,
                               const char *variable)
{
    const char *option = cli_option(cli, name);
    const char *environment = getenv(variable);
    return option != NULL || environment == NULL || environment[0] == '\0' ? option
                                                                           : environment;
}

/* There is no option for the key itself, because other users can read a command line. */
static bool main_api_key(struct cli *cli)
{
    static char key[MAIN_KEY_BYTES];
    const char *path = main_option(cli, "api-key-file", "SOUK_API_KEY_FILE");
    if (path == NULL) {
        const char *variable = getenv("SOUK_API_KEY");
        cli->api_key = variable != NULL && variable[0] != '\0' ? variable : NULL;
        return true;
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) { /* the path is not repeated, since it may be the key by mistake */
        cli_usage(cli, "--api-key-file cannot be read: %s", strerror(errno));
        return false;
    }
    key[fread(key, 1, sizeof key - 1, file)] = '\0';
    (void)fclose(file);
    key[strcspn(key, "\r\n")] = '\0';
    cli->api_key = key;
    return true;
}

static bool main_globals(struct cli *cli)
{
    const char *format = cli_option(cli, "output");
    const char *address = main_option(cli, "address", "SOUK_ADDRESS");
    struct timespec now;
    cli->address = address != NULL ? address : "127.0.0.1:7400";
    world_rpc_choose_resolver(cli->address);
    cli->tls = (struct souk_tls){
        .authority = main_option(cli, "tls-authority", "SOUK_TLS_AUTHORITY"),
        .certificate = main_option(cli, "tls-certificate", "SOUK_TLS_CERTIFICATE"),
        .key = main_option(cli, "tls-key", "SOUK_TLS_KEY"),
    };
    if (format != NULL && !output_format_parse(format, &cli->output)) {
        cli_usage(cli, "--output is table, json, jsonl, yaml or csv, not '%s'", format);
        return false;
    }
    if (cli->tls.authority == NULL &&
        (cli->tls.certificate != NULL || cli->tls.key != NULL)) {
        cli_usage(cli, "--tls-certificate and --tls-key need --tls-authority, the CA "
                       "certificate of the nodes");
        return false;
    }
    cli->deadline_ms = CLI_DEADLINE_MS;
    clock_gettime(CLOCK_REALTIME, &now);
    return main_api_key(cli) && cli_option_duration(cli, "deadline", &cli->deadline_ms) &&
           cli_request_options(cli, (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000);
}

/* No argument of any command means anything when it is empty; most often it is a variable of
 * a script that was never set. Those of other programs are theirs. */
static bool main_arguments(struct cli *cli)
{
    const char *path = cli->line.command->path;
    if (strcmp(path, "bench") == 0 || strcmp(path, "demo") == 0) {
        return true;
    }
    for (size_t i = 0; i < cli->line.argument_count; i++) {
        if (cli_argument(cli, i)[0] == '\0') {
            cli_usage(cli, "argument %zu is empty: souk %s %s", i + 1, path,
                      cli->line.command->arguments);
            return false;
        }
    }
    return true;
}

/* Finds -o in a line that could not be parsed, so that its error has that format. */
static void main_guess_output(struct cli *cli, int argc, char *argv[])
{
    static const char joined[] = "--output=";
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strncmp(argv[i], joined, strlen(joined)) == 0) {
            (void)output_format_parse(argv[i] + strlen(joined), &cli->output);
        } else if (i + 1 < argc &&
                   (strcmp(argv[i], "-o") == 0 || strcmp(argv[i], "--output") == 0)) {
            (void)output_format_parse(argv[i + 1], &cli->output);
        }
    }
}

static enum command_exit main_run(struct cli *cli, int argc, char *argv[])
{
    const struct command_table *table = command_table();
    const struct command *command;
    char message[MAIN_MESSAGE_BYTES] = "";
    if (!command_parse(table, argc, argv, &cli->line, message, sizeof message)) {
        main_guess_output(cli, argc, argv);
        return cli_usage(cli, "%s", message);
    }
    command = cli->line.command;
    if (cli->line.help || (command == NULL && argc == 1)) {
        command_help(table, command, stdout);
        return COMMAND_OK;
    }
    if (cli_switch(cli, "version")) {
        return main_globals(cli) ? cli_version(cli) : COMMAND_USAGE;
    }
    if (command == NULL || command->run == NULL) {
        command_help(table, command, stderr);
        main_guess_output(cli, argc, argv);
        return cli->output.format == OUTPUT_TABLE
                   ? COMMAND_USAGE
                   : cli_usage(cli, "a command is missing");
    }
    return main_globals(cli) && main_arguments(cli) &&
                   cli_option_duration(cli, "max-staleness", &cli->read.max_staleness_ms)
               ? command->run(cli)
               : COMMAND_USAGE;
}

int main(int argc, char *argv[])
{
    struct cli cli = {.output = {.data = stdout}, .program = argv[0]};
    enum command_exit code;
#ifdef M_MXFAST
    /* Each page of a list frees a tree of small blocks, which glibc's fast bins then merge slowly. */
    mallopt(M_MXFAST, 0);
#endif
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); /* the write fails instead, and that is reported */
    code = main_run(&cli, argc, argv);
    if (!output_flush(&cli.output)) {
        /* A reader that has seen enough, such as head, needs no message. */
        if (cli.output.write_errno != EPIPE) {
            cli_output_failed(&cli);
        }
        code = code == COMMAND_OK ? COMMAND_FAILED : code;
    }
    souk_client_close(cli.client);
    souk_error_clear(&cli.error);
    return (int)code;
}
