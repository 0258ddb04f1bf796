/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How clients know this node, from the settings: by a certificate for its host names, or not at
 * all; and whether they have to show one themselves. Main thread, before the client port is
 * opened.
 */
#ifndef SOUK_SERVER_NODE_CLIENT_TLS_H
#define SOUK_SERVER_NODE_CLIENT_TLS_H

#include "proto/rpc/rpc_tls.h"
#include "shard/base/setting.h"

/* The files of the client port and the HTTP port; borrowed from the settings. */
struct rpc_tls_options client_tls_files(const struct settings *settings);
/* `out_tls` gets NULL where clients speak plain text. INVALID: tls_certificate or tls_key stands
 * alone, or an authority of clients without them; and what rpc_tls_new says of the files. */
MUST_USE enum status client_tls_open(const struct settings *settings,
                                     struct rpc_tls **out_tls, struct problem *problem);

#endif
