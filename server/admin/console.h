/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The web console: the compiled-in files of web/, and a gateway to a fixed list of read-only
 * RPCs. It is an ordinary libsouk client, so it can read nothing that its connection may not.
 *
 *     GET /                          the page; its other files are beside it
 *     GET /api/METHOD?request=JSON   the response as JSON, or an error as plain text
 *
 * soukd serves it on the admin port, and `souk console` on the operator's machine. Any thread.
 */
#ifndef SOUK_SERVER_ADMIN_CONSOLE_H
#define SOUK_SERVER_ADMIN_CONSOLE_H

#include <stdbool.h>

#include "shard/base/buffer.h"
#include "shard/base/slice.h"

struct console;
struct souk_tls;

struct console_request {
    const char *path;
    struct slice json;  /* the `request` argument, followed by a NUL; may be empty */
    struct slice token; /* the `token` argument; may be empty */
    bool local;         /* from loopback, and neither proxied nor sent by another site */
};

struct console_response {
    unsigned code; /* HTTP status */
    const char *type;
    struct buffer body; /* initialized by the caller */
};

/* If `token` is not NULL, every API request must carry it; it outlives the console. */
struct console *console_new(const char *token);
void console_free(struct console *console); /* NULL is fine */

/* Names the nodes to ask, once. The connection opens with the first API request. `addresses` is
 * copied; `tls` and `api_key` may be NULL and outlive the console. */
void console_connect(struct console *console, const char *addresses,
                     const struct souk_tls *tls, const char *api_key);
/* From now on, API requests fail with 503 and this static text. */
void console_disconnect(struct console *console, const char *reason);

/* False if the path is not the console's. An API request can block for seconds. */
bool console_serve(struct console *console, const struct console_request *request,
                   struct console_response *response);

#endif
