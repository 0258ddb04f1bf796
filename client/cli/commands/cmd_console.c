/* SPDX-License-Identifier: Apache-2.0 */
/* souk console */
#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>
#include <time.h>

#include "client/cli/core/cli_rpc.h"
#include "server/admin/admin.h"
#include "server/admin/console.h"
#include "shard/base/assert.h"

/* Reports a wrong address or credential before the browser does. Nodes of release 0.2 admit
 * operators only. */
static enum command_exit console_check_caller(struct cli *cli)
{
    json_t *response = NULL;
    enum command_exit result =
        cli_rpc_try(cli, "ConsoleService/GetCaller", json_object(), &response);
    if (result != COMMAND_OK && cli->error.code != SOUK_UNIMPLEMENTED) {
        return cli_failed(cli);
    }
    if (result != COMMAND_OK) {
        souk_error_clear(&cli->error);
        result = cli_rpc(cli, "ConsoleService/OpenConsole", json_object(), &response);
    }
    json_decref(response);
    return result;
}

enum command_exit cli_console(struct cli *cli)
{
    const struct timespec pause = {.tv_nsec = 100000000};
    struct problem problem;
    struct admin *admin = NULL;
    int64_t port = 0;
    uint64_t secret[2];
    char token[2 * sizeof secret + 1];
    char url[sizeof token + 64];
    if (!cli_option_number(cli, "port", 0, UINT16_MAX, &port)) {
        return COMMAND_USAGE;
    }
    enum command_exit result = console_check_caller(cli);
    if (result != COMMAND_OK) {
        return result;
    }
    /* Other users of this machine can reach the port, but must not borrow the certificate. */
    ssize_t drawn = getrandom(secret, sizeof secret, 0);
    ASSERT(drawn == (ssize_t)sizeof secret);
    snprintf(token, sizeof token, "%016" PRIx64 "%016" PRIx64, secret[0], secret[1]);
    const struct admin_options options = {
        .port = (uint16_t)port, .console = console_new(token), .console_only = true};
    console_connect(options.console, cli->address, cli_tls(cli), cli->api_key);
    cli_catch_interrupts();
    if (admin_start(&options, &problem, &admin) != STATUS_OK) {
        console_free(options.console);
        return cli_problem(cli, "cannot listen on 127.0.0.1:%u; choose another --port",
                           options.port);
    }
    snprintf(url, sizeof url, "http://127.0.0.1:%u/?token=%s", admin_port(admin), token);
    output_object(&cli->output, json_pack("{s:s}", "url", url));
    (void)fflush(stdout);
    (void)fputs("Open this address in a browser. Ctrl-C stops the console.\n", stderr);
    while (!cli_interrupted()) {
        nanosleep(&pause, NULL);
    }
    admin_stop(admin);
    console_free(options.console);
    return COMMAND_OK;
}
