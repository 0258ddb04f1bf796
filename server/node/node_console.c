/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/node_console.h"

#include <stdio.h>
#include <string.h>

#include "server/admin/console.h"

void node_console_connect(struct console *console, const struct settings *settings,
                          uint16_t client_port)
{
    char address[sizeof settings->listen + 16];
    const char *host = settings->listen;
    if (console == NULL) {
        return;
    }
    /* The console has no certificate, and must not be a way around the ones that clients need. */
    if (settings->tls_certificate[0] != '\0') {
        console_disconnect(console,
                           "This node's client port uses TLS. Run `souk console` "
                           "with the TLS options of your other commands.");
        return;
    }
    if (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "[::]") == 0) {
        host = "127.0.0.1"; /* gRPC's wildcard listens on both address families */
    }
    snprintf(address, sizeof address, "%s:%u", host, client_port);
    console_connect(console, address, NULL, NULL);
}
