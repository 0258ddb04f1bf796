/* SPDX-License-Identifier: Apache-2.0 */
/* souk.v1.ConsoleService. */
#include <string.h>

#include "proto/rpc/rpc_server.h"
#include "proto/souk/v1/console.grpc-c.h"
#include "server/access/access.h"
#include "server/access/role_table.h"
#include "server/service/call/service_private.h"

/* Its row in the table of roles makes the decision. */
RPC_INTAKE(OpenConsole, edge_sessionless, local)
{
    Souk__V1__OpenConsoleResponse response = SOUK__V1__OPEN_CONSOLE_RESPONSE__INIT;
    edge_reply(edge, NULL, &response.base);
    return STATUS_OK;
}

static void caller_methods(const struct rpc_server *server,
                           const struct credential *credential, struct reply *reply,
                           Souk__V1__GetCallerResponse *out)
{
    struct rpc_method_count method;
    size_t count = 0;
    while (rpc_server_count(server, count, &method)) {
        count++;
    }
    REPLY_ROOM(reply, out->methods, count);
    for (size_t i = 0; !reply->failed && rpc_server_count(server, i, &method); i++) {
        /* A caller without a role has come this far only if roles are not required. */
        if (credential->role == ROLE_NONE ||
            role_table_allows(role_table_find(method.path), credential)) {
            out->methods[out->n_methods++] = reply_string(reply, method.path + 1);
        }
    }
}

RPC_INTAKE(GetCaller, edge_local, local)
{
    const struct credential *credential = access_credential(edge->rpc);
    const struct buffer *locations = &credential->locations;
    Souk__V1__GetCallerResponse response = SOUK__V1__GET_CALLER_RESPONSE__INIT;
    struct reply reply = {.arena = edge->arena};
    if (credential->role != ROLE_NONE) {
        response.role = reply_string(&reply, role_name(credential->role));
    }
    response.name = reply_string(&reply, credential->name);
    REPLY_ROOM(&reply, response.location_ids, locations->size);
    for (size_t at = 0; at < locations->size && !reply.failed;) {
        const struct slice id = slice_from_string((const char *)locations->data + at);
        response.location_ids[response.n_location_ids++] = reply_text(&reply, id);
        at += id.size + 1;
    }
    caller_methods(service->server, credential, &reply, &response);
    edge_reply(edge, &reply, &response.base);
    return STATUS_OK;
}
