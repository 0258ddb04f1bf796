/* SPDX-License-Identifier: Apache-2.0 */
/*
 * TLS, of two kinds.
 *
 * Mutual, with roles: either side of a connection shows a certificate, signed by an authority
 * that both trust, and bears the role that the other one expects. A role is a DNS name among
 * the certificate's subject alternative names ("peer.souk"), not the machine's: a node keeps
 * its certificate when it moves, and a certificate for another role opens nothing here.
 *
 * As on the web, without a role: the server's certificate is for the name or address that it
 * is called by; whether the client shows one is up to the server, which names an `authority`
 * then.
 *
 * The files are read again every `reload_s`, so certificates are renewed by replacing them;
 * connections that stand go on. Should they be read just when the key is new and the
 * certificate is not, no new connection comes about until they are read again.
 *
 * Made once, before the servers and channels that use it, and freed after them; any thread
 * may open those.
 */
#ifndef SOUK_PROTO_RPC_RPC_TLS_H
#define SOUK_PROTO_RPC_RPC_TLS_H

#include <stdbool.h>
#include <stdint.h>

#include "shard/base/status.h"

struct rpc_tls;

enum {
    RPC_TLS_RELOAD_S = 60,
    RPC_TLS_ROLE_BYTES_MAX = 63,
};

/* Paths of PEM files; NULL or empty: none, which only sides without a role may have. */
struct rpc_tls_options {
    const char
        *authority; /* certificates of who may sign the other side's; a server without
                            * asks callers for none */
    const char *certificate; /* this side's, and what lies between it and its authority */
    const char *key;         /* its private key, without a password */
    const char *role;        /* that this side bears; NULL: none */
    const char *other_role;  /* that the other side has to bear; NULL: the same */
    bool
        admits_anonymous; /* a server with an authority lets callers without a certificate connect */
    uint32_t reload_s; /* 0: RPC_TLS_RELOAD_S */
};

/*
 * Reads and checks the files, so that what is wrong is said at the start instead of by
 * connections that fail: NOT_FOUND (a file cannot be read), INVALID (not PEM, the key of
 * another certificate, a foreign authority, expired or not valid yet, another role, a
 * certificate without its key).
 */
MUST_USE enum status rpc_tls_new(const struct rpc_tls_options *options,
                                 struct rpc_tls **out_tls, struct problem *problem);
void rpc_tls_free(struct rpc_tls *tls); /* NULL is fine */

#endif
