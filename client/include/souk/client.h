/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of a Souk cluster: connections, threads and defaults. Thread-safe; one per
 * process is enough.
 *
 *     struct souk_client_options options = {.addresses = "127.0.0.1:7400"};
 *     struct souk_client *client = NULL;
 *     struct souk_error error = {0};
 *     if (souk_client_open(&options, &client, &error) != SOUK_OK) { ... }
 */
#ifndef SOUK_CLIENT_H
#define SOUK_CLIENT_H

#include <souk/common.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SOUK_DEADLINE_DEFAULT_MS = 10000,
    SOUK_ATTEMPTS_DEFAULT = 6,
    SOUK_CHANNELS_MAX = 64,
    SOUK_ADDRESSES_MAX = 16,
};

/* Paths of PEM files; read again every minute. The server's certificate has to be for the host
 * name or address by which it is called. */
struct souk_tls {
    const char *authority;   /* who signed the servers' certificates */
    const char *certificate; /* for servers that ask for one; NULL: none is shown */
    const char *key;         /* of that certificate, without a password */
};

struct souk_client_options {
    /* "HOST:PORT", several separated by commas. Calls are spread over them, and one that finds
     * its node unavailable or silent goes to the next. While a node is overloaded, attempts
     * that it would refuse end OVERLOADED without being sent. NULL: 127.0.0.1:7400. */
    const char *addresses;
    int64_t deadline_ms;           /* 0: SOUK_DEADLINE_DEFAULT_MS */
    uint32_t attempts_max;         /* 0: SOUK_ATTEMPTS_DEFAULT; 1: never retry */
    uint32_t channels_per_address; /* 0: 1; load generators take one per core or more */
    uint32_t workers;              /* 0: 1; threads that run callbacks */
    const struct souk_tls *tls;    /* copied; NULL: plain text */
};

/* Connects lazily: an address that nobody serves shows at the first call. Files of `tls` are
 * read at once. */
SOUK_API enum souk_code souk_client_open(const struct souk_client_options *options,
                                         struct souk_client **out_client,
                                         struct souk_error *out_error);
/* As souk_client_open, and every call carries this API key, which is copied; NULL: none. Without
 * `tls`, all addresses must be on loopback. */
SOUK_API enum souk_code
souk_client_open_with_key(const struct souk_client_options *options, const char *api_key,
                          struct souk_client **out_client, struct souk_error *out_error);
/* Ends open calls with CANCELLED, waits for their callbacks, frees. NULL is fine. Never
 * from a callback. */
SOUK_API void souk_client_close(struct souk_client *client);

/* Runs on the thread of a watch that cannot reach a node or a shard, before each pause. The watch
 * keeps trying for its outage_max_ms. `error` is valid until this returns. */
typedef void souk_on_watch_wait(const struct souk_error *error, void *context);
/* Call this before the client's first watch. */
SOUK_API void souk_client_on_watch_wait(struct souk_client *client,
                                        souk_on_watch_wait *on_wait, void *context);

/* "0.5.0" */
SOUK_API const char *souk_version(void);

/* grpc.health.v1: is the server, or one service of it, ready? */
struct souk_health_request {
    const char *service; /* NULL: the whole server */
};

struct souk_health_reply {
    struct souk_answer answer;
    bool serving;
};

SOUK_CALL(health_check, souk_health_request, souk_health_reply);

#ifdef __cplusplus
}
#endif

#endif
