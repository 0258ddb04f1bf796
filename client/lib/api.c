/* SPDX-License-Identifier: Apache-2.0 */
#include "client/lib/api.h"

#include <string.h>

#include "client/lib/error.h"

static bool api_at(size_t index, struct api_method *out_method)
{
    for (size_t file = 0; api_files[file] != NULL; file++) {
        for (const struct rpc_service *const *at = api_files[file]; *at != NULL; at++) {
            if (index < (*at)->method_count) {
                *out_method = (struct api_method){*at, &(*at)->methods[index]};
                return true;
            }
            index -= (*at)->method_count;
        }
    }
    return false;
}

/* Whether `name` is the last whole components of `path`. */
static bool api_matches(const char *path, const char *name)
{
    size_t size = strlen(name);
    if (size >= strlen(path)) {
        return false;
    }
    const char *tail = path + strlen(path) - size;
    for (size_t i = 0; i < size; i++) {
        if (name[i] != tail[i] && !(name[i] == '.' && tail[i] == '/')) {
            return false;
        }
    }
    return tail[-1] == '/' || tail[-1] == '.';
}

enum souk_code api_find(const char *name, struct api_method *out_method,
                        struct souk_error *out_error)
{
    struct api_method found = {0};
    struct api_method method;
    name = name != NULL ? name + (name[0] == '/') : "";
    for (size_t i = 0; api_at(i, &method); i++) {
        if (!api_matches(method.rpc->path, name)) {
            continue;
        }
        if (found.rpc != NULL) {
            return error_set(out_error, STATUS_INVALID, "method",
                             "%s is ambiguous: write %s or %s", name, found.rpc->path + 1,
                             method.rpc->path + 1);
        }
        found = method;
    }
    if (found.rpc == NULL) {
        return error_set(out_error, STATUS_INVALID, "method", "unknown method '%s'",
                         name);
    }
    *out_method = found;
    return SOUK_OK;
}

const char *api_short_name(const struct rpc_method *rpc)
{
    return strrchr(rpc->path, '/') + 1;
}

bool api_client_streams(const struct rpc_method *rpc)
{
    return rpc->kind == RPC_CLIENT_STREAM || rpc->kind == RPC_BIDI_STREAM;
}

static struct souk_method api_describe(const struct rpc_method *rpc)
{
    return (struct souk_method){
        .name = rpc->path + 1,
        .request_type = rpc->request->name,
        .response_type = rpc->response->name,
        .client_streaming = api_client_streams(rpc),
        .server_streaming =
            rpc->kind == RPC_SERVER_STREAM || rpc->kind == RPC_BIDI_STREAM,
    };
}

bool souk_method_at(size_t index, struct souk_method *out_method)
{
    struct api_method method;
    if (!api_at(index, &method)) {
        return false;
    }
    *out_method = api_describe(method.rpc);
    return true;
}

enum souk_code souk_method_find(const char *name, struct souk_method *out_method,
                                struct souk_error *out_error)
{
    struct api_method method = {0};
    enum souk_code code = api_find(name, &method, out_error);
    if (method.rpc != NULL) {
        *out_method = api_describe(method.rpc);
    }
    return code;
}
