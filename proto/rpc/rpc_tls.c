/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_tls.h"

#include <errno.h>
#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <grpc/grpc_security_constants.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/rpc/rpc_private.h"
#include "shard/base/assert.h"
#include "shard/base/memory.h"

struct rpc_tls {
    grpc_tls_certificate_provider *provider;
    bool has_authority;
    bool has_certificate;
    bool admits_anonymous;
    char other_role[RPC_TLS_ROLE_BYTES_MAX + 1]; /* empty: none */
};

static bool tls_named(const char *path)
{
    return path != NULL && path[0] != '\0';
}

/* --- What the files say ---------------------------------------------------------------- */

struct tls_files {
    X509_STORE *authorities;
    X509 *certificate;
    STACK_OF(X509) * between; /* what follows it in its file */
    EVP_PKEY *key;
};

static enum status tls_file_bad(const char *path, const char *wanted,
                                struct problem *problem)
{
    ERR_clear_error();
    return problem_set(problem, STATUS_INVALID, "tls", "%.200s holds no %s in PEM", path,
                       wanted);
}

static enum status tls_open(const char *path, FILE **out_file, struct problem *problem)
{
    *out_file = fopen(path, "re");
    if (*out_file == NULL) {
        return problem_set(
            problem, STATUS_NOT_FOUND, "tls", "%.200s cannot be read: %s%s", path,
            strerror(errno),
            errno == EACCES
                ? "; let this user read it, with chgrp and chmod g+r, or run as its owner"
                : "");
    }
    return STATUS_OK;
}

static enum status tls_read_authorities(const char *path, struct tls_files *files,
                                        struct problem *problem)
{
    FILE *file;
    X509 *one;
    unsigned count = 0;
    TRY(tls_open(path, &file, problem));
    files->authorities = X509_STORE_new();
    ASSERT(files->authorities != NULL);
    while ((one = PEM_read_X509(file, NULL, NULL, NULL)) != NULL) {
        count += X509_STORE_add_cert(files->authorities, one) == 1;
        X509_free(one);
    }
    fclose(file);
    ERR_clear_error(); /* the end of the file is one */
    return count > 0 ? STATUS_OK : tls_file_bad(path, "certificate", problem);
}

static enum status tls_read_certificate(const char *path, struct tls_files *files,
                                        struct problem *problem)
{
    FILE *file;
    X509 *one;
    TRY(tls_open(path, &file, problem));
    files->certificate = PEM_read_X509(file, NULL, NULL, NULL);
    files->between = sk_X509_new_null();
    ASSERT(files->between != NULL);
    while (files->certificate != NULL &&
           (one = PEM_read_X509(file, NULL, NULL, NULL)) != NULL) {
        ASSERT(sk_X509_push(files->between, one) > 0);
    }
    fclose(file);
    ERR_clear_error();
    return files->certificate != NULL ? STATUS_OK
                                      : tls_file_bad(path, "certificate", problem);
}

static enum status tls_read_key(const char *path, struct tls_files *files,
                                struct problem *problem)
{
    static char no_password[] = "";
    FILE *file;
    TRY(tls_open(path, &file, problem));
    files->key = PEM_read_PrivateKey(file, NULL, NULL, no_password);
    fclose(file);
    return files->key != NULL
               ? STATUS_OK
               : tls_file_bad(path, "private key without a password", problem);
}

static void tls_files_close(struct tls_files *files)
{
    X509_STORE_free(files->authorities);
    X509_free(files->certificate);
    sk_X509_pop_free(files->between, X509_free);
    EVP_PKEY_free(files->key);
}

/* As a connection will judge it: signed by the authority, and valid now. */
static int tls_verify(const struct tls_files *files)
{
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    ASSERT(context != NULL);
    ASSERT(X509_STORE_CTX_init(context, files->authorities, files->certificate,
                               files->between) == 1);
    int error =
        X509_verify_cert(context) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(context);
    X509_STORE_CTX_free(context);
    ERR_clear_error();
    return error;
}

/* Who signed it is for the other side to judge. */
static int tls_verify_time(const struct tls_files *files)
{
    if (X509_cmp_current_time(X509_get0_notBefore(files->certificate)) > 0) {
        return X509_V_ERR_CERT_NOT_YET_VALID;
    }
    return X509_cmp_current_time(X509_get0_notAfter(files->certificate)) < 0
               ? X509_V_ERR_CERT_HAS_EXPIRED
               : X509_V_OK;
}

static enum status tls_judge(const struct rpc_tls_options *options,
                             const struct tls_files *files, struct problem *problem)
{
    if (X509_check_private_key(files->certificate, files->key) != 1) {
        ERR_clear_error();
        return problem_set(problem, STATUS_INVALID, "tls",
                           "%.150s is not the key of the certificate in %.150s",
                           options->key, options->certificate);
    }
    int error = options->role != NULL ? tls_verify(files) : tls_verify_time(files);
    if (error != X509_V_OK) {
        return problem_set(problem, STATUS_INVALID, "tls",
                           "the certificate in %.150s %s%.150s: %.100s",
                           options->certificate,
                           options->role != NULL ? "does not pass " : "is of no use",
                           options->role != NULL ? options->authority : "",
                           X509_verify_cert_error_string(error));
    }
    if (options->role == NULL) {
        return STATUS_OK;
    }
    if (X509_check_host(files->certificate, options->role, 0,
                        X509_CHECK_FLAG_NO_WILDCARDS, NULL) != 1) {
        return problem_set(problem, STATUS_INVALID, "tls",
                           "the certificate in %.200s is for another role: it lacks the "
                           "DNS name %.63s",
                           options->certificate, options->role);
    }
    return STATUS_OK;
}

static enum status tls_check(const struct rpc_tls_options *options,
                             struct problem *problem)
{
    struct tls_files files = {0};
    enum status status = STATUS_OK;
    if (tls_named(options->certificate) != tls_named(options->key)) {
        return problem_set(problem, STATUS_INVALID, "tls",
                           "a certificate and its key go together: %s is not named",
                           tls_named(options->key) ? "the certificate" : "the key");
    }
    if (tls_named(options->authority)) {
        status = tls_read_authorities(options->authority, &files, problem);
    }
    if (status == STATUS_OK && tls_named(options->certificate)) {
        status = tls_read_certificate(options->certificate, &files, problem);
        if (status == STATUS_OK) {
            status = tls_read_key(options->key, &files, problem);
        }
        if (status == STATUS_OK) {
            status = tls_judge(options, &files, problem);
        }
    }
    tls_files_close(&files);
    return status;
}

enum status rpc_tls_new(const struct rpc_tls_options *options, struct rpc_tls **out_tls,
                        struct problem *problem)
{
    const char *other_role = options->other_role ? options->other_role
                             : options->role     ? options->role
                                                 : "";
    ASSERT(strlen(other_role) <= RPC_TLS_ROLE_BYTES_MAX);
    ASSERT(tls_named(options->authority) || tls_named(options->certificate));
    ASSERT(options->role == NULL ||
           (tls_named(options->authority) && tls_named(options->certificate)));
    TRY(tls_check(options, problem));
    struct rpc_tls *tls = memory_zalloc(sizeof *tls);
    rpc_runtime_open(); /* the provider has a thread of its own */
    snprintf(tls->other_role, sizeof tls->other_role, "%s", other_role);
    tls->has_authority = tls_named(options->authority);
    tls->has_certificate = tls_named(options->certificate);
    tls->admits_anonymous = options->admits_anonymous;
    tls->provider = grpc_tls_certificate_provider_file_watcher_create(
        tls->has_certificate ? options->key : "",
        tls->has_certificate ? options->certificate : "",
        tls->has_authority ? options->authority : "",
        options->reload_s != 0 ? options->reload_s : RPC_TLS_RELOAD_S);
    ASSERT(tls->provider != NULL);
    *out_tls = tls;
    return STATUS_OK;
}

void rpc_tls_free(struct rpc_tls *tls)
{
    if (tls == NULL) {
        return;
    }
    grpc_tls_certificate_provider_release(tls->provider);
    free(tls);
    grpc_shutdown();
}

/* --- Credentials ----------------------------------------------------------------------- */

static grpc_tls_credentials_options *tls_credentials_options(const struct rpc_tls *tls)
{
    grpc_tls_credentials_options *options = grpc_tls_credentials_options_create();
    grpc_tls_credentials_options_set_certificate_provider(options, tls->provider);
    if (tls->has_authority) {
        grpc_tls_credentials_options_watch_root_certs(options);
    }
    if (tls->has_certificate) {
        grpc_tls_credentials_options_watch_identity_key_cert_pairs(options);
    }
    return options;
}

grpc_channel_credentials *rpc_tls_channel_credentials(const struct rpc_tls *tls)
{
    return tls == NULL ? grpc_insecure_credentials_create()
                       : grpc_tls_credentials_create(tls_credentials_options(tls));
}

const char *rpc_tls_other_role(const struct rpc_tls *tls)
{
    return tls->other_role;
}

static bool tls_bears(const grpc_auth_context *context, const char *role)
{
    size_t size = strlen(role);
    grpc_auth_property_iterator names =
        grpc_auth_context_find_properties_by_name(context, GRPC_PEER_DNS_PROPERTY_NAME);
    for (const grpc_auth_property *name = grpc_auth_property_iterator_next(&names);
         name != NULL; name = grpc_auth_property_iterator_next(&names)) {
        if (name->value_length == size && memcmp(name->value, role, size) == 0) {
            return true;
        }
    }
    return false;
}

/* The handshake has proved the authority; whether the role fits is asked for each call,
 * since a refusal can say why, and a handshake cannot. */
static void tls_judge_caller(void *state, grpc_auth_context *context,
                             const grpc_metadata *metadata, size_t metadata_count,
                             grpc_process_auth_metadata_done_cb done, void *user)
{
    const struct rpc_tls *tls = state;
    (void)metadata;
    (void)metadata_count;
    if (tls_bears(context, tls->other_role)) {
        done(user, NULL, 0, NULL, 0, GRPC_STATUS_OK, NULL);
    } else {
        done(user, NULL, 0, NULL, 0, GRPC_STATUS_PERMISSION_DENIED,
             "the caller's certificate is for another role");
    }
}

grpc_server_credentials *rpc_tls_server_credentials(const struct rpc_tls *tls)
{
    if (tls == NULL) {
        return grpc_insecure_server_credentials_create();
    }
    grpc_tls_credentials_options *options = tls_credentials_options(tls);
    grpc_ssl_client_certificate_request_type request =
        tls->admits_anonymous
            ? GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY
            : GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY;
    grpc_tls_credentials_options_set_cert_request_type(
        options, tls->has_authority ? request : GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE);
    grpc_server_credentials *credentials = grpc_tls_server_credentials_create(options);
    if (tls->other_role[0] == '\0') {
        return credentials;
    }
    const grpc_auth_metadata_processor processor = {.process = tls_judge_caller,
                                                    .state = (void *)(uintptr_t)tls};
    grpc_server_credentials_set_auth_metadata_processor(credentials, processor);
    return credentials;
}
