/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ConsoleService. Its row in the table of roles makes the decision. */
#include "proto/souk/v1/console.grpc-c.h"
#include "server/service/call/service_private.h"

static void console_open(struct rpc_call *rpc,
                         const Souk__V1__OpenConsoleRequest *request, void *context)
{
    Souk__V1__OpenConsoleResponse response = SOUK__V1__OPEN_CONSOLE_RESPONSE__INIT;
    (void)request;
    (void)context;
    souk__v1__console_service__open_console__reply(rpc, &response);
}

void console_service_register(struct service *service, struct rpc_server *server)
{
    static const struct souk__v1__console_service__handlers handlers = {.open_console =
                                                                            console_open};
    souk__v1__console_service__register(server, &handlers, service);
}
