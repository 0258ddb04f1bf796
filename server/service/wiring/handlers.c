/* SPDX-License-Identifier: Apache-2.0 */
/* Registers the handler of each row of the RPC table. */
#include <pthread.h>

#include "proto/souk/v1/backup.grpc-c.h"
#include "proto/souk/v1/catalog.grpc-c.h"
#include "proto/souk/v1/cluster.grpc-c.h"
#include "proto/souk/v1/console.grpc-c.h"
#include "proto/souk/v1/customer.grpc-c.h"
#include "proto/souk/v1/delivery.grpc-c.h"
#include "proto/souk/v1/event.grpc-c.h"
#include "proto/souk/v1/evidence.grpc-c.h"
#include "proto/souk/v1/forecast.grpc-c.h"
#include "proto/souk/v1/hold.grpc-c.h"
#include "proto/souk/v1/import.grpc-c.h"
#include "proto/souk/v1/insight.grpc-c.h"
#include "proto/souk/v1/key.grpc-c.h"
#include "proto/souk/v1/limit.grpc-c.h"
#include "proto/souk/v1/location.grpc-c.h"
#include "proto/souk/v1/lot.grpc-c.h"
#include "proto/souk/v1/merchandising.grpc-c.h"
#include "proto/souk/v1/order.grpc-c.h"
#include "proto/souk/v1/outcome.grpc-c.h"
#include "proto/souk/v1/persona.grpc-c.h"
#include "proto/souk/v1/price.grpc-c.h"
#include "proto/souk/v1/purge.grpc-c.h"
#include "proto/souk/v1/ranker.grpc-c.h"
#include "proto/souk/v1/recommend.grpc-c.h"
#include "proto/souk/v1/report.grpc-c.h"
#include "proto/souk/v1/route.grpc-c.h"
#include "proto/souk/v1/scrub.grpc-c.h"
#include "proto/souk/v1/secret.grpc-c.h"
#include "proto/souk/v1/segment.grpc-c.h"
#include "proto/souk/v1/shard.grpc-c.h"
#include "proto/souk/v1/stock.grpc-c.h"
#include "proto/souk/v1/timeline.grpc-c.h"
#include "proto/souk/v1/trigger.grpc-c.h"
#include "proto/souk/v1/upgrade.grpc-c.h"
#include "server/access/rpc_table.h"
#include "server/service/call/service_private.h"

#define MEMBER(Service, name) struct souk__v1__##name##_service__handlers Service;
static struct {
    RPC_TABLE(MEMBER, RPC_TABLE_SKIP, RPC_TABLE_SKIP)
} handlers;

#define ROW(Service, Method, method, ...) __typeof__(handlers.Service.method) Method;
struct rows {
    RPC_TABLE(RPC_TABLE_SKIP, ROW, ROW)
};
_Static_assert(sizeof(struct rows) == sizeof handlers,
               "an RPC has no row in server/access/rpc_table.h");

#define ANY_LEVEL        .level = 0
#define LEVEL_IN_INTAKE  ANY_LEVEL
#define LEVEL(n)         .level = FEATURE_LEVEL_##n
#define FEATURE(n, text) LEVEL(n), .feature = (text)

#define UNARY_ENTRY(Service, Method, method, roles, needs)                               \
    extern const struct handler handler_##Method;                                        \
    static void enter_##method(                                                          \
        struct rpc_call *rpc, const Souk__V1__##Method##Request *request, void *service) \
    {                                                                                    \
        static const struct handler_row row = {                                          \
            .handler = &handler_##Method, .name = #Method, needs};                       \
        handler_serve(&row, service, rpc, request);                                      \
    }
#define STREAM_ENTRY(Service, Method, method, roles)                                     \
    extern const __typeof__(handlers.Service.method) handler_##method;
RPC_TABLE(RPC_TABLE_SKIP, UNARY_ENTRY, STREAM_ENTRY)

#define UNARY_SET(Service, Method, method, ...) handlers.Service.method = enter_##method;
#define STREAM_SET(Service, Method, method, ...)                                         \
    handlers.Service.method = handler_##method;
static void handlers_fill(void)
{
    RPC_TABLE(RPC_TABLE_SKIP, UNARY_SET, STREAM_SET)
}

#define REGISTER(Service, name)                                                          \
    souk__v1__##name##_service__register(server, &handlers.Service, service);
void service_register(struct service *service, struct rpc_server *server)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, handlers_fill);
    service->server = server;
    RPC_TABLE(REGISTER, RPC_TABLE_SKIP, RPC_TABLE_SKIP)
}
