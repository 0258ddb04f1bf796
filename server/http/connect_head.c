/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/connect_head.h"

#include <ctype.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "server/http/connect_body.h"
#include "server/http/http_host.h"
#include "shard/base/base64.h"
#include "shard/base/role.h"

enum {
    CONNECT_TIMEOUT_DIGITS_MAX = 10,
};

enum status connect_header_copy(struct rpc_metadatum raw, struct arena *arena,
                                struct rpc_metadatum *out_header, struct problem *problem)
{
    char *key = arena_zalloc(arena, raw.key.size + 1);
    uint8_t *value = arena_zalloc(arena, raw.value.size + 1);
    size_t size = raw.value.size;
    for (size_t i = 0; i < raw.key.size; i++) {
        key[i] = (char)tolower(raw.key.data[i]);
    }
    while (size > 0 && isblank(raw.value.data[size - 1])) {
        size--;
    }
    if (connect_key_is_binary(slice_from_string(key))) {
        if (!base64_decode(slice_of(raw.value.data, size), BASE64_JSON, value, &size)) {
            return problem_set(problem, STATUS_INVALID, "",
                               "the header %.60s must be base64", key);
        }
    } else if (size > 0) {
        memcpy(value, raw.value.data, size);
    }
    *out_header = (struct rpc_metadatum){slice_from_string(key), slice_of(value, size)};
    return STATUS_OK;
}

/* The first value; NULL if there is none. */
static const char *head_value(const struct connect_head *head, const char *key)
{
    for (size_t i = 0; i < head->header_count; i++) {
        if (slice_equal(head->headers[i].key, slice_from_string(key))) {
            return (const char *)head->headers[i].value.data;
        }
    }
    return NULL;
}

/* Either scheme counts, because a proxy may have terminated TLS. */
static bool origin_is_host(const char *origin, const char *host)
{
    const char *authority = strncmp(origin, "http://", 7) == 0    ? origin + 7
                            : strncmp(origin, "https://", 8) == 0 ? origin + 8
                                                                  : NULL;
    return authority != NULL && host != NULL && strcasecmp(authority, host) == 0;
}

static bool head_is_preflight(const struct connect_head *head)
{
    return head->origin_listed && strcmp(head->verb, "OPTIONS") == 0;
}

/* The guard verifies the key, and then ignores any certificate that the browser has added. */
static bool head_has_publishable_key(const struct connect_head *head)
{
    static const char start[] = "Bearer " ROLE_PUBLISHABLE_KEY_PREFIX;
    const char *authorization = head_value(head, "authorization");
    return authorization != NULL && strncmp(authorization, start, strlen(start)) == 0;
}

static enum status head_check_site(const struct connect_head *head,
                                   struct problem *problem)
{
    const char *host = head_value(head, "host");
    const char *origin = head_value(head, "origin");
    if (head->hosts != NULL && !http_host_allowed(host, head->hosts, true)) {
        return problem_set(
            problem, STATUS_PERMISSION_DENIED, "",
            "unknown host name; use an IP address, or add the name to http_hosts");
    }
    if (origin != NULL && !origin_is_host(origin, host) && !head_is_preflight(head) &&
        !(head->origin_listed && head_has_publishable_key(head))) {
        return problem_set(problem, STATUS_PERMISSION_DENIED, "",
                           "a page of another origin needs a publishable key that lists "
                           "its origin; see souk key create");
    }
    return STATUS_OK;
}

/* Whether a Content-Type is `wanted`, alone or with the charset UTF-8. */
static bool type_is(const char *type, const char *wanted)
{
    if (type == NULL || strncasecmp(type, wanted, strlen(wanted)) != 0) {
        return false;
    }
    const char *rest = type + strlen(wanted);
    const char *parameter = rest + strspn(rest, "; \t");
    return rest[0] == '\0' ||
           (parameter != rest && (strcasecmp(parameter, "charset=utf-8") == 0 ||
                                  strcasecmp(parameter, "charset=\"utf-8\"") == 0));
}

static enum status head_check_protocol(const struct connect_head *head,
                                       int64_t *out_timeout_ms, struct problem *problem)
{
    const char *version = head_value(head, "connect-protocol-version");
    const char *encoding = head_value(head, "content-encoding");
    const char *timeout = head_value(head, "connect-timeout-ms");
    if (head_value(head, "transfer-encoding") != NULL &&
        head_value(head, "content-length") != NULL) {
        return problem_set(problem, STATUS_INVALID, "",
                           "send either Content-Length or Transfer-Encoding, not both");
    }
    if (version != NULL && strcmp(version, "1") != 0) {
        return problem_set(problem, STATUS_INVALID, "",
                           "Connect-Protocol-Version must be 1");
    }
    if (encoding != NULL && strcasecmp(encoding, "identity") != 0) {
        return problem_set(problem, STATUS_UNIMPLEMENTED, "",
                           "compressed requests are not supported; send the body without "
                           "Content-Encoding");
    }
    size_t digits = timeout != NULL ? strspn(timeout, "0123456789") : 0;
    int64_t timeout_ms = digits > 0 ? strtoll(timeout, NULL, 10) : 0;
    if (timeout != NULL && (timeout[digits] != '\0' || timeout_ms == 0 ||
                            digits > CONNECT_TIMEOUT_DIGITS_MAX)) {
        return problem_set(problem, STATUS_INVALID, "",
                           "Connect-Timeout-Ms must be a positive integer of at most %d "
                           "digits",
                           CONNECT_TIMEOUT_DIGITS_MAX);
    }
    *out_timeout_ms = timeout_ms;
    return STATUS_OK;
}

unsigned connect_head_check(const struct connect_head *head,
                            struct connect_call *out_call, struct problem *problem)
{
    const char *type = head_value(head, "content-type");
    struct connect_call call = {.json = type_is(type, CONNECT_TYPE_JSON)};
    if (head_check_site(head, problem) != STATUS_OK) {
        return connect_http_status(problem->status);
    }
    if (head_is_preflight(head)) {
        *out_call = (struct connect_call){.preflight = true};
        return 0;
    }
    if (head->method == NULL) {
        problem_set(problem, STATUS_UNIMPLEMENTED, "",
                    "this server has no such method; a path looks like "
                    "/souk.v1.HoldService/CreateHold");
        return MHD_HTTP_NOT_FOUND;
    }
    if (head->method->kind != RPC_UNARY) {
        problem_set(problem, STATUS_UNIMPLEMENTED, "",
                    "%s is a streaming method; call it over gRPC",
                    strrchr(head->method->path, '/') + 1);
        return connect_http_status(problem->status);
    }
    if (strcmp(head->verb, "POST") != 0) {
        problem_set(problem, STATUS_UNIMPLEMENTED, "", "methods are called with POST");
        return MHD_HTTP_METHOD_NOT_ALLOWED;
    }
    /* A browser sends neither type to another origin without a preflight. */
    if (!call.json && !type_is(type, CONNECT_TYPE_PROTO)) {
        problem_set(problem, STATUS_INVALID, "",
                    "Content-Type must be " CONNECT_TYPE_JSON " or " CONNECT_TYPE_PROTO);
        return MHD_HTTP_UNSUPPORTED_MEDIA_TYPE;
    }
    if (head_check_protocol(head, &call.timeout_ms, problem) != STATUS_OK) {
        return connect_http_status(problem->status);
    }
    *out_call = call;
    return 0;
}
