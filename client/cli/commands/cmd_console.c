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

enum command_exit cli_console(struct cli *cli)
{
    const struct timespec pause = {.tv_nsec = 100000000};
    struct problem problem;
    struct admin *admin = NULL;
    json_t *response = NULL;
    int64_t port = 0;
    uint64_t secret[2];
    char token[2 * sizeof secret + 1];
    char url[sizeof token + 64];
    if (!cli_option_number(cli, "port", 0, UINT16_MAX, &port)) {
        return COMMAND_USAGE;
    }
    /* The cluster admits operators only. A wrong address is reported here too. */
    enum command_exit result =
        cli_rpc(cli, "ConsoleService/OpenConsole", json_object(), &response);
    if (result != COMMAND_OK) {
        return result;
    }
    json_decref(response);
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
