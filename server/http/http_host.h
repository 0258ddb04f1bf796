/* SPDX-License-Identifier: Apache-2.0 */
/* Listen addresses and Host checks, for the HTTP port and the admin port. Pure. */
#ifndef SOUK_SERVER_HTTP_HTTP_HOST_H
#define SOUK_SERVER_HTTP_HTTP_HOST_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

union http_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* IPv4, IPv6 in brackets, or "localhost". */
bool http_address_parse(const char *text, uint16_t port, union http_address *out_address);
/* Whether it is another address than 127.0.0.1. */
bool http_address_exposed(const union http_address *address);

/* Whether a Host header (NULL: none) cannot be a name that a web page has rebound to this port.
 * `names` is a comma-separated list of the names accepted besides localhost. */
bool http_host_allowed(const char *host, const char *names, bool exposed);

#endif
