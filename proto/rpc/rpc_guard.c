/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_guard.h"

#include <grpc/grpc_security.h>
#include <grpc/grpc_security_constants.h>

#include "proto/rpc/rpc_private.h"

enum status rpc_guard_admit(struct rpc_call *call, struct problem *problem)
{
    const struct rpc_guard *guard = call->seat->server->options.guard;
    if (guard == NULL) {
        return STATUS_OK;
    }
    call->pass = (struct rpc_pass){
        .call = call, .rule = call->binding->rule, .now_us = call->worker->now_us};
    return guard->admit(guard->user, &call->pass, problem);
}

enum status rpc_guard_inspect(struct rpc_call *call, const ProtobufCMessage *request,
                              struct problem *problem)
{
    const struct rpc_guard *guard = call->seat->server->options.guard;
    if (guard == NULL) {
        return STATUS_OK;
    }
    call->pass.now_us = call->worker->now_us;
    return guard->inspect(guard->user, &call->pass, request, problem);
}

struct slice rpc_pass_certificate(const struct rpc_pass *pass)
{
    if (pass->call->exchange != NULL) {
        return pass->call->exchange->certificate;
    }
    grpc_auth_context *context = grpc_call_auth_context(pass->call->handle);
    if (context == NULL) {
        return slice_of(NULL, 0);
    }
    grpc_auth_property_iterator found = grpc_auth_context_find_properties_by_name(
        context, GRPC_X509_PEM_CERT_PROPERTY_NAME);
    const grpc_auth_property *pem = grpc_auth_property_iterator_next(&found);
    struct slice bytes =
        pem != NULL ? slice_of(pem->value, pem->value_length) : slice_of(NULL, 0);
    grpc_auth_context_release(context); /* the call holds another reference */
    return bytes;
}

struct slice rpc_pass_header(const struct rpc_pass *pass, const char *key)
{
    return rpc_call_header(pass->call, key);
}

bool rpc_pass_from_inlet(const struct rpc_pass *pass)
{
    return pass->call->exchange != NULL;
}

const char *rpc_pass_proxy(const struct rpc_pass *pass)
{
    return pass->call->exchange != NULL ? pass->call->exchange->proxy : NULL;
}

const void *rpc_call_guard_state(const struct rpc_call *call)
{
    return call->pass.state;
}

const char *rpc_pass_request_id(const struct rpc_pass *pass)
{
    const char *id = atomic_load_explicit(&pass->call->request_id, memory_order_acquire);
    return id != NULL && pass->call->method->kind == RPC_UNARY ? id : "";
}
