/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How nodes know each other, from the settings: by certificates of one authority that bear
 * the role `peer.souk`, or, on loopback alone, not at all. And the names under which they
 * reach each other. Main thread, before the peer port is opened.
 */
#ifndef SOUK_SERVER_NODE_PEER_TLS_H
#define SOUK_SERVER_NODE_PEER_TLS_H

#include "proto/rpc/rpc_tls.h"
#include "shard/base/setting.h"

#define PEER_TLS_ROLE "peer.souk"

/* `out_tls` gets NULL where nodes speak plain text. INVALID: other than on loopback, or with
 * require_peer_tls, or some of the three files are not named; and what rpc_tls_new says of them. */
MUST_USE enum status peer_tls_open(const struct settings *settings,
                                   struct rpc_tls **out_tls, struct problem *problem);

/* For settings that authenticate clients but not peers; NULL for all others. Any thread. */
const char *peer_tls_warning(const struct settings *settings);

/* Does nobody but this machine reach what listens there? */
bool peer_tls_is_loopback(const char *listen);
/* Under which name others reach what listens on `listen`; borrowed from the settings. */
const char *peer_tls_host(const struct settings *settings, const char *listen);

#endif
