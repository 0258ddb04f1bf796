/* SPDX-License-Identifier: Apache-2.0 */
#include "server/http/http_tls.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdlib.h>

#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct http_tls {
    unsigned refs;
    bool has_authority;
    gnutls_certificate_credentials_t credentials;
};

enum status http_tls_load(const struct rpc_tls_options *options,
                          struct http_tls **out_tls, struct problem *problem)
{
    struct http_tls *tls = memory_zalloc(sizeof *tls);
    const char *path = options->certificate;
    ASSERT(options->role == NULL && options->other_role == NULL);
    tls->refs = 1;
    tls->has_authority = options->authority != NULL && options->authority[0] != '\0';
    ASSERT(gnutls_certificate_allocate_credentials(&tls->credentials) == 0);
    int result = gnutls_certificate_set_x509_key_file(tls->credentials, path,
                                                      options->key, GNUTLS_X509_FMT_PEM);
    if (result >= 0 && tls->has_authority) {
        path = options->authority;
        result = gnutls_certificate_set_x509_trust_file(tls->credentials, path,
                                                        GNUTLS_X509_FMT_PEM);
        result = result == 0 ? GNUTLS_E_NO_CERTIFICATE_FOUND : result;
    }
    if (result < 0) {
        http_tls_unref(tls);
        return problem_set(problem, STATUS_INVALID, "tls",
                           "the HTTP port cannot use %.150s: %s", path,
                           gnutls_strerror(result));
    }
    *out_tls = tls;
    return STATUS_OK;
}

void http_tls_unref(struct http_tls *tls)
{
    if (tls != NULL && --tls->refs == 0) {
        gnutls_certificate_free_credentials(tls->credentials);
        free(tls);
    }
}

/* A certificate is requested, not required: an error response can say why it is needed. */
struct http_tls *http_tls_attach(struct http_tls *tls, struct gnutls_session_int *session)
{
    ASSERT(gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, tls->credentials) ==
           0);
    gnutls_certificate_server_set_request(
        session, tls->has_authority ? GNUTLS_CERT_REQUEST : GNUTLS_CERT_IGNORE);
    tls->refs++;
    return tls;
}

void http_tls_client_certificate(const struct http_tls *tls,
                                 struct gnutls_session_int *session, struct buffer *out)
{
    unsigned char client_purpose[] = GNUTLS_KP_TLS_WWW_CLIENT;
    gnutls_typed_vdata_st purpose = {.type = GNUTLS_DT_KEY_PURPOSE_OID,
                                     .data = client_purpose};
    unsigned faults = 0;
    unsigned count = 0;
    gnutls_datum_t pem;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);
    if (tls->has_authority && chain != NULL && count > 0 &&
        gnutls_certificate_verify_peers(session, &purpose, 1, &faults) == 0 &&
        faults == 0 && gnutls_pem_base64_encode2("CERTIFICATE", &chain[0], &pem) == 0) {
        buffer_append(out, pem.data, pem.size);
        gnutls_free(pem.data);
    }
}
