/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/http_proxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PROXY_ENTRY_BYTES = 64,
    PROXY_MAPPED_BYTES = 12, /* precede the IPv4 address */
};

struct in6_addr http_address_map(struct in_addr address)
{
    struct in6_addr mapped = {.s6_addr = {[10] = 0xff, 0xff}};
    memcpy(&mapped.s6_addr[PROXY_MAPPED_BYTES], &address, sizeof address);
    return mapped;
}

void http_peer_format(const struct in6_addr *address, unsigned port,
                      char out_peer[static HTTP_PEER_BYTES])
{
    char text[INET6_ADDRSTRLEN];
    bool v4 = IN6_IS_ADDR_V4MAPPED(address);
    inet_ntop(v4 ? AF_INET : AF_INET6, &address->s6_addr[v4 ? PROXY_MAPPED_BYTES : 0],
              text, sizeof text);
    snprintf(out_peer, HTTP_PEER_BYTES, v4 ? "ipv4:%s:%u" : "ipv6:%%5B%s%%5D:%u", text,
             port);
}

/* Returns the width of the address as written: 32, 128, or 0 if it is invalid. */
static unsigned proxy_address_parse(const char *text, struct in6_addr *out_address)
{
    struct in_addr v4;
    if (inet_pton(AF_INET, text, &v4) == 1) {
        *out_address = http_address_map(v4);
        return 32;
    }
    return inet_pton(AF_INET6, text, out_address) == 1 ? 128 : 0;
}

/* Removes the last entry of a list. No valid entry is long enough to be truncated. */
static bool proxy_list_pop(struct slice *list, char out_entry[static PROXY_ENTRY_BYTES])
{
    static const char separators[] = ", \t";
    size_t end = list->size;
    while (end > 0 && strchr(separators, list->data[end - 1]) != NULL) {
        end--;
    }
    if (end == 0) {
        return false;
    }
    list->size = end;
    while (list->size > 0 && strchr(separators, list->data[list->size - 1]) == NULL) {
        list->size--;
    }
    snprintf(out_entry, PROXY_ENTRY_BYTES, "%.*s", (int)(end - list->size),
             (const char *)list->data + list->size);
    return true;
}

static bool proxy_network_parse(const char *entry, struct http_network *out_network)
{
    char address[PROXY_ENTRY_BYTES];
    const char *slash = strchrnul(entry, '/');
    snprintf(address, sizeof address, "%.*s", (int)(slash - entry), entry);
    unsigned width = proxy_address_parse(address, &out_network->address);
    unsigned long bits = width;
    if (*slash == '/') {
        size_t digits = strspn(slash + 1, "0123456789");
        if (digits == 0 || slash[1 + digits] != '\0') {
            return false;
        }
        bits = strtoul(slash + 1, NULL, 10);
    }
    out_network->prefix_bits = 128 - width + (unsigned)bits;
    return width > 0 && bits <= width;
}

enum status http_proxies_parse(const char *text, struct http_proxies *out_proxies,
                               struct problem *problem)
{
    struct slice list = slice_from_string(text);
    char entry[PROXY_ENTRY_BYTES];
    out_proxies->count = 0;
    while (proxy_list_pop(&list, entry)) {
        if (out_proxies->count == HTTP_PROXIES_MAX) {
            return problem_set(
                problem, STATUS_INVALID, "http_trusted_proxies",
                "http_trusted_proxies has more than %d entries; use ranges",
                HTTP_PROXIES_MAX);
        }
        if (!proxy_network_parse(entry, &out_proxies->networks[out_proxies->count++])) {
            return problem_set(
                problem, STATUS_INVALID, "http_trusted_proxies",
                "http_trusted_proxies has '%s'; list IP addresses or ranges, "
                "such as 127.0.0.1,10.0.0.0/8",
                entry);
        }
    }
    return STATUS_OK;
}

static bool proxy_is_trusted(const struct http_proxies *proxies,
                             const struct in6_addr *address)
{
    for (size_t i = 0; i < proxies->count; i++) {
        const uint8_t *network = proxies->networks[i].address.s6_addr;
        unsigned bytes = proxies->networks[i].prefix_bits / 8;
        unsigned bits = proxies->networks[i].prefix_bits % 8;
        if (memcmp(network, address->s6_addr, bytes) == 0 &&
            (bits == 0 ||
             (network[bytes] ^ address->s6_addr[bytes]) >> (8 - bits) == 0)) {
            return true;
        }
    }
    return false;
}

/* Some load balancers add the port: 192.0.2.1:4711 or [2001:db8::1]:4711. */
static const char *proxy_strip_port(char *entry)
{
    if (entry[0] == '[') {
        *strchrnul(entry, ']') = '\0';
        return entry + 1;
    }
    if (strchr(entry, ':') == strrchr(entry, ':')) {
        *strchrnul(entry, ':') = '\0';
    }
    return entry;
}

struct in6_addr http_proxies_client(const struct http_proxies *proxies,
                                    struct in6_addr peer,
                                    const struct rpc_metadatum *headers,
                                    size_t header_count)
{
    for (size_t i = header_count; i-- > 0;) {
        if (!slice_equal(headers[i].key, slice_from_string("x-forwarded-for"))) {
            continue;
        }
        char entry[PROXY_ENTRY_BYTES];
        for (struct slice list = headers[i].value; proxy_list_pop(&list, entry);) {
            struct in6_addr previous;
            if (!proxy_is_trusted(proxies, &peer) ||
                proxy_address_parse(proxy_strip_port(entry), &previous) == 0) {
                return peer;
            }
            peer = previous;
        }
    }
    return peer;
}
