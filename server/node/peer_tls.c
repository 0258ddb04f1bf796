/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/peer_tls.h"

#include <string.h>

bool peer_tls_is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strcmp(address, "localhost") == 0 ||
           strcmp(address, "[::1]") == 0;
}

static bool peer_tls_is_everywhere(const char *address)
{
    return strcmp(address, "0.0.0.0") == 0 || strcmp(address, "[::]") == 0;
}

static bool peer_tls_is_required(const struct settings *settings)
{
    return strcmp(settings->require_peer_tls, "true") == 0;
}

const char *peer_tls_warning(const struct settings *settings)
{
    if (settings->tls_client_authority[0] == '\0' ||
        settings->peer_tls_authority[0] != '\0' || peer_tls_is_required(settings)) {
        return NULL;
    }
    return "clients need certificates but peers do not, so in a cluster any local user "
           "can "
           "join a node and read all data; set require_peer_tls and the peer_tls_* "
           "settings";
}

const char *peer_tls_host(const struct settings *settings, const char *listen)
{
    bool own = listen == settings->peer_listen || peer_tls_is_everywhere(listen);
    return own && settings->peer_advertise[0] != '\0' ? settings->peer_advertise : listen;
}

enum status peer_tls_open(const struct settings *settings, struct rpc_tls **out_tls,
                          struct problem *problem)
{
    const struct rpc_tls_options options = {.authority = settings->peer_tls_authority,
                                            .certificate = settings->peer_tls_certificate,
                                            .key = settings->peer_tls_key,
                                            .role = PEER_TLS_ROLE};
    int named = (options.authority[0] != '\0') + (options.certificate[0] != '\0') +
                (options.key[0] != '\0');
    if (peer_tls_is_everywhere(settings->peer_listen) &&
        settings->peer_advertise[0] == '\0') {
        return problem_set(problem, STATUS_INVALID, "peer_advertise",
                           "peer_listen is %.100s: say with peer_advertise under which "
                           "address or name other nodes reach this one",
                           settings->peer_listen);
    }
    if (named == 3) {
        return rpc_tls_new(&options, out_tls, problem);
    }
    if (named != 0) {
        return problem_set(problem, STATUS_INVALID, "peer_tls_authority",
                           "peer_tls_authority, peer_tls_certificate and peer_tls_key go "
                           "together; souk cert makes all three");
    }
    if (peer_tls_is_required(settings)) {
        return problem_set(problem, STATUS_INVALID, "require_peer_tls",
                           "require_peer_tls is true, so this node cannot be part of a "
                           "cluster without peer_tls_authority, peer_tls_certificate and "
                           "peer_tls_key; souk cert makes all three");
    }
    if (!peer_tls_is_loopback(settings->peer_listen)) {
        return problem_set(problem, STATUS_INVALID, "peer_listen",
                           "peer_listen is %.100s: beyond loopback, nodes need "
                           "certificates; souk cert makes them, peer_tls_authority, "
                           "peer_tls_certificate and peer_tls_key name them",
                           settings->peer_listen);
    }
    *out_tls = NULL;
    return STATUS_OK;
}
