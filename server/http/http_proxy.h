/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the client behind trusted proxies. IPv4 addresses are mapped into IPv6. Pure. */
#ifndef SOUK_SERVER_HTTP_HTTP_PROXY_H
#define SOUK_SERVER_HTTP_HTTP_PROXY_H

#include <netinet/in.h>

#include "proto/rpc/rpc_inlet.h"

enum {
    HTTP_PROXIES_MAX = 64,
    HTTP_PEER_BYTES = 80,
};

struct http_proxies {
    struct http_network {
        struct in6_addr address;
        unsigned prefix_bits;
    } networks[HTTP_PROXIES_MAX];
    size_t count;
};

/* Parses comma-separated addresses and CIDR ranges. INVALID names the bad entry. */
MUST_USE enum status http_proxies_parse(const char *text,
                                        struct http_proxies *out_proxies,
                                        struct problem *problem);

/* Follows X-Forwarded-For from its end while the sender is a trusted proxy. Anything further
 * left may have been written by the client. An entry that is no address ends the search. */
struct in6_addr http_proxies_client(const struct http_proxies *proxies,
                                    struct in6_addr peer,
                                    const struct rpc_metadatum *headers,
                                    size_t header_count);

struct in6_addr http_address_map(struct in_addr address);
/* Formats an address as gRPC names a peer, so that a caller's rate limit covers both ports. */
void http_peer_format(const struct in6_addr *address, unsigned port,
                      char out_peer[static HTTP_PEER_BYTES]);

#endif
