/* SPDX-License-Identifier: Apache-2.0 */
/* A caller's address, from the text of rpc_call_peer. Pure. */
#ifndef SOUK_SERVER_ACCESS_PEER_ADDRESS_H
#define SOUK_SERVER_ACCESS_PEER_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

/* 127.0.0.1 or ::1. A service mesh delivers remote traffic from the rest of 127.0.0.0/8. */
bool peer_address_is_loopback(const char *peer);
/* Stands for one subscriber: an IPv4 address, or the first 64 bits of an IPv6 address. */
uint64_t peer_address_network(const char *peer);

#endif
