/* SPDX-License-Identifier: Apache-2.0 */
#include "server/access/peer_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

/* An IPv4 address is mapped. All zero if the text is no address. */
static struct in6_addr peer_parse(const char *peer)
{
    char text[INET6_ADDRSTRLEN] = "::ffff:";
    struct in6_addr address;
    bool found = sscanf(peer, "ipv4:%15[0-9.]", text + strlen(text)) == 1 ||
                 sscanf(peer, "ipv6:%%5B%45[0-9a-f:.]", text) == 1 ||
                 sscanf(peer, "ipv6:[%45[0-9a-f:.]", text) == 1;
    return found && inet_pton(AF_INET6, text, &address) == 1 ? address : in6addr_any;
}

bool peer_address_is_loopback(const char *peer)
{
    static const uint8_t mapped[16] = {[10] = 0xff, 0xff, 127, 0, 0, 1};
    struct in6_addr address = peer_parse(peer);
    return IN6_IS_ADDR_LOOPBACK(&address) ||
           memcmp(address.s6_addr, mapped, sizeof mapped) == 0;
}

uint64_t peer_address_network(const char *peer)
{
    struct in6_addr address = peer_parse(peer);
    uint64_t network;
    memcpy(&network, address.s6_addr + (IN6_IS_ADDR_V4MAPPED(&address) ? 8 : 0),
           sizeof network);
    return network;
}
