/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client port's TLS files, loaded for GnuTLS, which libmicrohttpd uses. A connection keeps
 * the files that it began with, so each load is counted. One thread at a time.
 */
#ifndef SOUK_SERVER_HTTP_HTTP_TLS_H
#define SOUK_SERVER_HTTP_HTTP_TLS_H

#include "proto/rpc/rpc_tls.h"
#include "shard/base/buffer.h"

struct gnutls_session_int;
struct http_tls;

/* INVALID if a file cannot be used. Roles in the options are not supported. */
MUST_USE enum status http_tls_load(const struct rpc_tls_options *options,
                                   struct http_tls **out_tls, struct problem *problem);
void http_tls_unref(struct http_tls *tls); /* NULL is fine */

/* Before the session's handshake. Returns a reference, to be kept as long as the session is used. */
struct http_tls *http_tls_attach(struct http_tls *tls,
                                 struct gnutls_session_int *session);
/* After the handshake: appends the client's certificate in PEM, if the CA vouches for it. */
void http_tls_client_certificate(const struct http_tls *tls,
                                 struct gnutls_session_int *session, struct buffer *out);

#endif
