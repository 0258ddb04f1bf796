/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/http_host.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shard/base/slice.h"

/* IPv4, or IPv6 in brackets. */
static bool address_parse(struct slice text, uint16_t port, union http_address *out)
{
    char plain[INET6_ADDRSTRLEN];
    bool v6 = text.size > 2 && text.data[0] == '[' && text.data[text.size - 1] == ']';
    if (v6) {
        text = slice_of(text.data + 1, text.size - 2);
    }
    if (text.size >= sizeof plain) {
        return false;
    }
    snprintf(plain, sizeof plain, "%.*s", (int)text.size, (const char *)text.data);
    if (v6) {
        out->v6 =
            (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons(port)};
        return inet_pton(AF_INET6, plain, &out->v6.sin6_addr) == 1;
    }
    out->v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port)};
    return inet_pton(AF_INET, plain, &out->v4.sin_addr) == 1;
}

bool http_address_parse(const char *text, uint16_t port, union http_address *out_address)
{
    return address_parse(
        slice_from_string(strcmp(text, "localhost") == 0 ? "127.0.0.1" : text), port,
        out_address);
}

bool http_address_exposed(const union http_address *address)
{
    return address->any.sa_family != AF_INET ||
           address->v4.sin_addr.s_addr != htonl(INADDR_LOOPBACK);
}

static bool host_listed(const char *list, const char *host, size_t size)
{
    while (*(list += strspn(list, ", ")) != '\0') {
        size_t listed = strcspn(list, ", ");
        if (listed == size && strncasecmp(list, host, size) == 0) {
            return true;
        }
        list += listed;
    }
    return false;
}

/* Rebinding needs a name, so an exposed port accepts every IP address. Programs that send no
 * Host are not browsers, and pass. */
bool http_host_allowed(const char *host, const char *names, bool exposed)
{
    union http_address address;
    if (host == NULL) {
        return true;
    }
    const char *colon = strrchr(host, ':');
    size_t size = colon != NULL && strspn(colon + 1, "0123456789") == strlen(colon + 1)
                      ? (size_t)(colon - host)
                      : strlen(host);
    return (exposed && address_parse(slice_of(host, size), 0, &address)) ||
           host_listed("localhost,127.0.0.1,[::1]", host, size) ||
           host_listed(names, host, size);
}
