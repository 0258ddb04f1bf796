/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/client_tls.h"

#include "server/node/peer_tls.h"
#include "shard/base/log.h"

struct rpc_tls_options client_tls_files(const struct settings *settings)
{
    return (struct rpc_tls_options){.authority = settings->tls_client_authority,
                                    .certificate = settings->tls_certificate,
                                    .key = settings->tls_key,
                                    .admits_anonymous =
                                        true /* they may have an API key */};
}

enum status client_tls_open(const struct settings *settings, struct rpc_tls **out_tls,
                            struct problem *problem)
{
    const struct rpc_tls_options options = client_tls_files(settings);
    bool certified = options.certificate[0] != '\0';
    if (certified != (options.key[0] != '\0')) {
        return problem_set(problem, STATUS_INVALID,
                           certified ? "tls_key" : "tls_certificate",
                           "tls_certificate and tls_key go together; souk cert node "
                           "--host makes both");
    }
    if (certified) {
        return rpc_tls_new(&options, out_tls, problem);
    }
    if (options.authority[0] != '\0') {
        return problem_set(problem, STATUS_INVALID, "tls_certificate",
                           "clients show certificates only to a node that has one: "
                           "tls_client_authority needs tls_certificate and tls_key");
    }
    if (!peer_tls_is_loopback(settings->listen)) {
        log_event(LOG_WARN, "clients speak plain text with this node, beyond loopback",
                  LOG_STRING("listen", settings->listen),
                  LOG_STRING("try", "tls_certificate and tls_key"));
    }
    *out_tls = NULL;
    return STATUS_OK;
}
