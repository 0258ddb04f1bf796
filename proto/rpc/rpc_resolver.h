/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses between gRPC's two name resolvers, for the whole process.
 *
 * The default, c-ares, also asks DNS for the IPv6 address of a name that /etc/hosts lists, so
 * calls time out where no DNS server answers. The system's resolver stops at that file. But its
 * lookups block a few shared threads, where one slow name delays every other address.
 */
#ifndef SOUK_PROTO_RPC_RPC_RESOLVER_H
#define SOUK_PROTO_RPC_RPC_RESOLVER_H

#include <stdbool.h>

/* Whether the addresses, separated by commas or spaces, name a host other than localhost, and
 * the hosts file at `path` lists every such name. */
bool rpc_resolver_file_suffices(const char *path, const char *addresses);

/* Selects the system's resolver if /etc/hosts suffices, unless GRPC_DNS_RESOLVER is set. It sets
 * that variable, so only a program may call it, before its first thread and its first channel. */
void rpc_resolver_choose(const char *addresses);

#endif
